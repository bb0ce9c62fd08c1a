#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The memory that a member or a client has caused returns to the system when it dies.

    a greedy program --> daemon, ringd and gateway of up.py <-- a bystander, which stays
"""

import os
import re
import socket
import sys
from pathlib import Path

from up import LOCAL, Up, equal, fresh_directory, ktap, ready, sh, until, voters

GROWTH_KIB = 4096
SURVEY_GROWTH_KIB = 2048  # surveys keep about 3 MiB
SLACK_KIB = 1536
DAEMON = "dmring-host serve"
REDIS = ("127.0.0.1", 6379)
PROGRAM = """
import dmring, sys
ring = dmring.connect("fleet")
ring.wait_connected()
{}
print("done", flush=True)
sys.stdin.read()
"""


def heap_kib(host, pattern):
    pid = host.child(pattern)
    family = [pid, *sh(f"pgrep -P {pid}", None).split()]
    return sum(int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{p}/status").read_text())[1])
               for p in family)


def start_program(host, code):
    program = host.spawn(f"/usr/bin/python3 -B -c '{PROGRAM.format(code)}'")
    equal(program.stdout.readline(), "done\n")
    return program


def expect_growth(host, pattern, before):
    peak = heap_kib(host, pattern)
    assert peak > before + GROWTH_KIB, f"the heap has only grown from {before} to {peak} KiB"


def expect_return(host, pattern, before):
    until(lambda: heap_kib(host, pattern) < before + SLACK_KIB, "the return of the memory", 40)
    ktap.note(f"{heap_kib(host, pattern)} KiB, after {before} KiB at the start")


def expect_return_by_daemon(code):
    """The bystander's allocations lie above those of the program, where free() returns none."""
    host, = ready(Up(1, "ring fleet\n").start())
    start_program(host, 'ring.subscribe("news")')
    before = heap_kib(host, DAEMON)

    program = start_program(host, code)
    start_program(host, 'ring.subscribe("later")')
    expect_growth(host, DAEMON, before)

    program.kill()
    expect_return(host, DAEMON, before)


def test_subscriptions():
    expect_return_by_daemon('kept = [ring.subscribe(f"topic.{n}") for n in range(20000)]')


def test_connections():
    expect_return_by_daemon('kept = [dmring.connect("fleet") for n in range(400)]\n'
                            'for one in kept: one.wait_connected()')


def test_redis_subscriptions():
    host = Up(1, LOCAL, gateway=True)
    host.command += f" redis {REDIS[0]}:{REDIS[1]}"
    ready(host.start())
    before = heap_kib(host, "ringapp")

    def subscribe(count):
        client = socket.create_connection(REDIS)
        replies = client.makefile("rb")
        client.sendall(f"AUTH {Path('key').read_text().strip()}\r\n".encode())
        equal(replies.readline(), b"+OK\r\n")
        for first in range(0, count, 500):
            names = " ".join(f"channel.{n}" for n in range(first, first + 500))
            client.sendall(f"SUBSCRIBE {names}\r\n".encode())
            while (line := replies.readline()) != b":%d\r\n" % (first + 500):
                assert line and not line.startswith(b"-"), line
        return client

    greedy = subscribe(20000)
    with subscribe(500):
        expect_growth(host, "ringapp", before)
        greedy.close()
        expect_return(host, "ringapp", before)


def test_surveys_of_services():
    hosts = voters(more="", gateway=False)
    before = heap_kib(hosts[0], "ringd")
    for host in hosts:
        start_program(host, 'for n in range(1000): ring.serve(f"s{n}", print)')

    def has_grown():
        hosts[0].ctl("health", None)
        return heap_kib(hosts[0], "ringd") > before + SURVEY_GROWTH_KIB

    until(has_grown, "the growth of ringd")
    expect_return(hosts[0], "ringd", before)


os.environ.update(PYTHONPATH=f"{ktap.ROOT}/ulib/python", LD_LIBRARY_PATH=f"{ktap.ROOT}/ulib")
sys.exit(ktap.run(ktap.select(), around=fresh_directory))
