# SPDX-License-Identifier: GPL-2.0-only
"""member.py HOST ID: broadcasts, serves and probes with default options, and prints its history

    confirmed ID FIRST LAST   these messages of this sender can no longer be lost
    skipped ID FIRST LAST     this reader did not get those, and was told of no gap
    repeated ID NUMBER        this reader got a message twice, or out of order
    sends ID NUMBER           this sender is about to send that message
    got ID NUMBER             this reader has received that message
    did WHAT HOST TIME COUNT  so many operations of that kind succeeded at that time
"""

import contextlib
import itertools
import os
import random
import sys
import threading
import time

import dmring

HOST, ID = sys.argv[1:]
numbers = itertools.count()


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def did(what, count=1):
    say("did", what, HOST, time.clock_gettime(time.CLOCK_BOOTTIME), count)


def broadcast():
    with dmring.Ring("fleet", messages=False) as ring:
        while not time.sleep(0.2):
            batch = list(itertools.islice(numbers, 10))
            for number in batch:
                say("sends", ID, number)
                ring.send(f"{ID} {number}", timeout=2)
            ring.flush(timeout=2)
            say("confirmed", ID, batch[0], batch[-1])
            did("broadcast", len(batch))


def read():
    """Any error ends this function, and with it the expectations."""
    expected = {}
    with dmring.Ring("fleet", services=[f"echo{HOST}"]) as ring:
        for message in ring:
            if message.kind == dmring.Kind.REQUEST:
                ring.reply(message, message.data)
                continue
            sender, number = map(int, message.data.split())
            say("got", sender, number)
            if number > expected.setdefault(sender, number):
                say("skipped", sender, expected[sender], number - 1)
            elif number < expected[sender]:
                say("repeated", sender, number)
            expected[sender] = number + 1


def request():
    with dmring.Ring("fleet", messages=False) as ring:
        while not time.sleep(0.2):
            other = random.choice([host for host in "12345" if host != HOST])
            if ring.call(f"echo{other}", ID, timeout=1) == ID.encode():
                did("request")


def commit():
    with dmring.Table("data", timeout=6) as table:
        while not time.sleep(0.5):
            table.put(f"probe/{HOST}", ID)
            did("commit")


def repeat(work):
    while not time.sleep(0.2):
        with contextlib.suppress(OSError):
            work()


for job in (broadcast, read, request, commit):
    threading.Thread(target=repeat, args=[job]).start()
