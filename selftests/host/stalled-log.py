#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""A host whose stdout and stderr are a full pipe. The hosts are those of up.py."""

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from up import PEERS, RING, TABLE, Up, fresh_directory, has, hosts, ktap, ready, stop, until

RINGD = Path(__file__).resolve().parents[2] / "services/ringd/ringd"
EXIT_USAGE = 2
EXIT_NO_DAEMON = 3


def voter(number: int) -> Up:
    return Up(number, f"{RING} node {number} quorum majority functions\n{PEERS}{TABLE}")


@contextlib.contextmanager
def stalled_log(host: Up) -> Iterator[None]:
    """Starts the host. Its output reaches its journal only after the host has ended."""
    reader, writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writer, b"\n" * 4096)
    os.set_blocking(reader, True)
    os.set_blocking(writer, True)

    host.process = subprocess.Popen(f"exec {host.enter()} {host.command}", shell=True,
                                    stdout=writer, stderr=writer)
    hosts.append(host)
    try:
        yield
        assert os.get_blocking(writer)
    finally:
        host.process.kill()
        os.close(writer)
        with open(reader) as pipe:
            (host.dir / "journal").write_text(pipe.read().lstrip())


def test_host_works_and_stops() -> None:
    one, two, three = voter(1), voter(2).start(), voter(3).start()
    one.port = 9001  # the control ring has the usual one
    one.command += f" --gateway fleet listen 127.0.0.1:{one.port} open access-log -"

    with stalled_log(one):
        ready(one, two, three)
        one.ctl("run fleet job count 3 user root -- sh -c 'echo started; exec sleep 1234'")
        one.ctl(f"run fleet wait job timeout {ktap.TIMEOUT}")

        three.process.kill()
        until(lambda: two.view() == two.view("config") == [1, 2], "the exclusion")
        two.ctl(f"table put config key value timeout {ktap.TIMEOUT}")
        until(lambda: one.http("/?ready") == 200, "the gateway")

        ready(three.start())
        stop(one)

    has(one.log(), "all programs have started", "this host has left the ring", ": started",
        "ringapp: warning", "GET /?ready")


def test_programs_are_restarted() -> None:
    host = Up(1, f"{RING} node 1 listen 127.0.0.1:7001\n{TABLE}")

    with stalled_log(host):
        ready(host)
        old = host.child("ringd")
        os.kill(host.child("dmring-host serve"), signal.SIGKILL)
        until(lambda: host.child("ringd") not in (0, old), "a new ringd")
        ready(host)
        host.ctl("table put config key value")

    has(host.log(), "ringd: dmring-host has ended")


def test_invalid_file_ends_it() -> None:
    host = Up(1, "ring fleet colour\n")

    with stalled_log(host):
        ktap.equal(host.process.wait(ktap.TIMEOUT), EXIT_USAGE)

    has(host.log(), "colour")


def test_first_process_of_a_container_exits() -> None:
    """It cannot leave its error message to a child, because that would end with it."""
    host = Up(1, "ring fleet\n")
    host.command = f"unshare --pid --kill-child {RINGD} -c {host.dir}/conf -d {host.dir}"

    with stalled_log(host):
        ktap.equal(host.process.wait(ktap.TIMEOUT), EXIT_NO_DAEMON)


sys.exit(ktap.run(ktap.select(), around=fresh_directory))
