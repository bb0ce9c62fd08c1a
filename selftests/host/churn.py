#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""churn.py COUNT: that many hosts join a ring and leave it. Run it through harness/native/run.

    voters 1, 2, 3       stay
    hosts 4 ...          come in batches, each with a new node ID and a new port

The time of each batch is printed. The test checks what would slow a batch down: the number of
departed hosts that the others still know.
"""

import json
import shutil
import sys
import time

from up import PEERS, RING, Up, fresh_directory, ktap, ready, stop, voters

BATCH = 8
FIRST = 4
ABSENT_MAX = 16  # as in services/ringd/ring/prune.c
OPTIONS = "quorum majority join 127.0.0.1:7001"
FOLLOWER = "ring config like fleet order safe\n"


def known(host: Up) -> set[int]:
    return {other["node"] for other in json.loads(host.ctl("-j host show fleet"))}


def start(number: int) -> Up:
    identity = f"node {1000 + number} listen 127.0.0.1:{7000 + number}"
    return Up(number, f"{RING} {OPTIONS} {identity}\n{PEERS}{FOLLOWER}").start()


def run_batch(numbers: range, voter: Up) -> None:
    began = time.monotonic()
    batch = ready(*map(start, numbers))
    joined = time.monotonic()
    passed_on = known(batch[0]) & set(range(1000, 1000 + numbers[0] - BATCH))

    stop(*batch)
    ktap.until(lambda: voter.view() == voter.view("config") == [1, 2, 3], "a view of the voters")
    ktap.note(f"{numbers.stop - FIRST} hosts: joined in {joined - began:.2f} s, left in "
              f"{time.monotonic() - joined:.2f} s; a voter knows {len(known(voter))} hosts")

    ktap.equal(passed_on, set())
    ktap.equal(ktap.sh("grep 'ring is full' */journal", None), "")
    ktap.equal(ktap.sh("grep 'BUG: ' */journal", None), "")
    for host in batch:
        shutil.rmtree(host.dir)


def test_departed_hosts_make_room(count: int) -> None:
    staying = voters(OPTIONS, FOLLOWER, gateway=False)
    numbers = range(FIRST, FIRST + count)

    for at in range(0, count, BATCH):
        run_batch(numbers[at:at + BATCH], staying[0])

    for host in staying:
        ktap.until(lambda: len(known(host)) <= len(staying) + ABSENT_MAX,
                   "departed hosts to be forgotten")


sys.exit(ktap.run(ktap.find(), int(sys.argv[1]), around=fresh_directory))
