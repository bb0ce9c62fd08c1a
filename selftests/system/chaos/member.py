# SPDX-License-Identifier: GPL-2.0-only
"""member.py HOST ID HOSTS: broadcasts, serves and probes with default options; prints its history

    confirmed ID FIRST LAST   these messages of this sender can no longer be lost
    skipped ID FIRST LAST     this reader did not get those, and was told of no gap
    repeated ID NUMBER        this reader got a message twice, or out of order
    sends ID NUMBER           this sender is about to send that message
    got ID NUMBER             this reader has received that message
    did WHAT HOST TIME COUNT  so many operations of that kind succeeded at that time
    passed WHAT TIME HOST...  a message or call between these hosts, or a commit, has succeeded
"""

import contextlib
import itertools
import os
import sys
import threading
import time
from functools import partial

import dmring

HOST, ID, HOSTS = sys.argv[1:]
BATCH = 10
numbers = itertools.count()


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def did(what, count=1):
    say("did", what, HOST, time.clock_gettime(time.CLOCK_BOOTTIME), count)


def passed(what, *hosts):
    say("passed", what, time.clock_gettime(time.CLOCK_BOOTTIME), *hosts)


def broadcast():
    with dmring.Ring("fleet", messages=False) as ring:
        while not time.sleep(0.5):
            batch = list(itertools.islice(numbers, BATCH))
            for number in batch:
                say("sends", ID, number)
                ring.send(f"{HOST} {ID} {number}", timeout=2)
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
            host, sender, number = map(int, message.data.split())
            say("got", sender, number)
            if host != int(HOST) and number % BATCH == 0:
                passed("message", host, HOST)

            if number > expected.setdefault(sender, number):
                say("skipped", sender, expected[sender], number - 1)
            elif number < expected[sender]:
                say("repeated", sender, number)
            expected[sender] = number + 1


def request(other):
    """Each other host has its own thread, so that a sick one delays no call to a healthy one."""
    with dmring.Ring("fleet", messages=False) as ring:
        while not time.sleep(0.5):
            if ring.call(f"echo{other}", ID, timeout=5) == ID.encode():
                did("request")
                passed("call", HOST, other)


def commit():
    with dmring.Table("data", timeout=6) as table:
        while not time.sleep(0.5):
            table.put(f"probe/{HOST}", ID)
            did("commit")
            passed("commit", HOST)


def repeat(work):
    while not time.sleep(0.2):
        with contextlib.suppress(OSError):
            work()


requests = [partial(request, other) for other in range(1, int(HOSTS) + 1) if other != int(HOST)]
for job in (broadcast, read, commit, *requests):
    threading.Thread(target=repeat, args=[job]).start()
