# SPDX-License-Identifier: GPL-2.0-only
"""stream.py publish|subscribe PAUSE: one end of a stream of large messages

It sleeps for PAUSE seconds after each message. The subscriber prints a line for each.
"""

import errno
import sys
import time

import dmring

ROLE, PAUSE = sys.argv[1], float(sys.argv[2])
TOPIC, MESSAGE = "stream", bytes(64 << 10)


def publish() -> None:
    with dmring.connect("fleet", messages=False) as ring:
        while True:
            ring.publish(TOPIC, MESSAGE)
            time.sleep(PAUSE)


def read(ring: dmring.Ring) -> None:
    for message in ring:
        if message.topic:
            print("got")
            time.sleep(PAUSE)


def subscribe() -> None:
    with dmring.connect("fleet") as ring:
        ring.subscribe(TOPIC)
        while True:
            try:
                return read(ring)
            except OSError as error:
                if error.errno != errno.EOVERFLOW:
                    raise
                print("gap")


try:
    {"publish": publish, "subscribe": subscribe}[ROLE]()
except OSError as failure:
    sys.exit(str(failure))
