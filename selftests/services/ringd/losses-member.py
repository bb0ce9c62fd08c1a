#!/usr/bin/python3 -Bu
# SPDX-License-Identifier: GPL-2.0-only
"""losses-member.py ROLE [ARGUMENT...]: the programs of losses.py, on the ring "v"

    read            prints "ready", and then each message, or "gap"
    stream NAME     sends NAME:1, NAME:2, ... and prints each that is accepted, or "lost"
    once TEXT       sends one message, prints it, and stays
    confirm TEXT    the same, with the promise to confirm its messages
    try TEXT        sends one message with a short timeout
"""

import errno
import itertools
import logging
import signal
import sys
import time

import dmring

INTERVAL = 0.001


def read():
    ring = dmring.connect("v")
    ring.wait_connected()
    print("ready")

    while True:
        try:
            print(ring.next().data.decode())
        except OSError as error:
            if error.errno != errno.EOVERFLOW:
                raise
            print("gap")


def stream(name):
    stopped = []
    signal.signal(signal.SIGTERM, lambda *_: stopped.append(True))
    ring = dmring.connect("v", messages=False)

    for number in itertools.takewhile(lambda _: not stopped, itertools.count(1)):
        try:
            ring.send(f"{name}:{number}")
            print(f"{name}:{number}")
        except ConnectionResetError:
            print("lost")
        time.sleep(INTERVAL)

    try:
        ring.flush()
    except ConnectionResetError:
        print("lost")


def once(text, **options):
    ring = dmring.connect("v", messages=False, **options)
    ring.send(text)
    print(text)
    signal.pause()


def attempt(text):
    ring = dmring.connect("v")
    ring.wait_connected()
    ring.send(text, timeout=0.3)


ROLES = {"read": read, "stream": stream, "once": once,
         "confirm": lambda text: once(text, confirms=True), "try": attempt}
logging.disable()
ROLES[sys.argv[1]](*sys.argv[2:])
