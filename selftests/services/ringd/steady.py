#!/usr/bin/python3 -Bu
# SPDX-License-Identifier: GPL-2.0-only
"""steady.py HOST SIZE: a member of the ring "v" that sends 20 messages a second, and reads all

It prints these lines:

    from SENDER NUMBER MS   a message, and its latency
    gap                     the ring has reported that messages may be missing
    no quorum               the host's lease has expired
"""

import errno
import itertools
import os
import struct
import sys
import threading
import time

import dmring

HOST, SIZE = map(int, sys.argv[1:])
HEADER = struct.Struct("IId")
INTERVAL = 0.05


def say(text):
    os.write(1, f"{text}\n".encode())


def send():
    """A message carries the time at which it was due, so a blocked sender hides no delay."""
    began = time.monotonic()
    with dmring.Ring("v", messages=False) as ring:
        for number in itertools.count():
            due = began + number * INTERVAL
            time.sleep(max(0, due - time.monotonic()))
            if not ring.has_quorum():
                say("no quorum")
            ring.send(HEADER.pack(HOST, number, due).ljust(SIZE))


def read(ring):
    try:
        for message in ring:
            sender, number, due = HEADER.unpack_from(message.data)
            say(f"from {sender} {number} {1000 * (time.monotonic() - due):.0f}")
    except OSError as error:
        if error.errno != errno.EOVERFLOW:
            raise
        say("gap")


with dmring.Ring("v") as reader:
    threading.Thread(target=send, daemon=True).start()
    while True:
        read(reader)
