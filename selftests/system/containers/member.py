# SPDX-License-Identifier: GPL-2.0-only
"""member.py ID: sends, reads and commits, and prints lines of "WHAT BEGAN ENDED TEXT"

WHAT is attached, confirmed, received, committed or failed. Nothing is retried.
"""

import itertools
import os
import sys
import threading
import time

import dmring


def say(what, began, text=""):
    os.write(1, f"{what} {began} {time.monotonic()} {text}\n".encode())


def repeat(what, action, pause):
    for number in itertools.count():
        began, text = time.monotonic(), f"{sys.argv[1]}/{number}"
        action(text)
        say(what, began, text)
        time.sleep(pause)


def send():
    with dmring.Ring("fleet", messages=False) as ring:
        repeat("confirmed", lambda text: ring.send(text, confirm=True), 0.05)


def commit():
    with dmring.Table("config") as table:
        repeat("committed", lambda text: table.put(text, text), 0.2)


def read():
    """A gap raises an error, and so does the loss of the quorum."""
    with dmring.Ring("fleet") as ring:
        ring.wait_connected()
        say("attached", 0)
        for message in ring:
            say("received", 0, message.data.decode())


threading.excepthook = lambda failure: say("failed", 0, repr(failure.exc_value))
for job in send, commit, read:
    threading.Thread(target=job).start()
