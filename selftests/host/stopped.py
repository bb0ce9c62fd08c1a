#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The option "timeout" of ringctl while dmring-host is stopped.

The hosts are those of up.py. ringd hangs in its next request to a stopped daemon, so some tests
stop it too, which saves waiting for that request.
"""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from up import LOCAL, RING, Up, equal, fresh_directory, has, ktap, ready, until

CAUSE = "dmring-host does not answer"
LATE = 1.5  # seconds; each other limit of a command is at least 2 s
UNAVAILABLE = 82


def start_host(conf: str = LOCAL) -> Up:
    return ready(Up(1, conf).start())[0]


def signal_daemon(host: Up, number: int = signal.SIGSTOP) -> None:
    os.kill(host.child("dmring-host serve"), number)


def gives_up(child: subprocess.Popen, status: int = 1) -> str:
    output = child.communicate(timeout=ktap.TIMEOUT)[0]
    has(output, CAUSE)
    equal(child.returncode, status)
    return output


def ends_on_time(host: Up, command: str, status: int = 1) -> None:
    """On a busy machine, one of several attempts must be on time."""
    def is_on_time() -> bool:
        began = time.monotonic()
        gives_up(host.spawn(f"ringctl {command} timeout 0.3"), status)
        assert time.monotonic() - began >= 0.3, f"{command} has ended early"
        return time.monotonic() - began < 0.3 + LATE

    assert any(is_on_time() for _ in range(3)), f"{command} is late"


def await_members(host: Up, count: int) -> None:
    until(lambda: f'"members":{count}' in host.ctl("-j ring show fleet"), "the members")


def test_commands_end_on_time() -> None:
    host = start_host(f"{RING} node 1 listen 127.0.0.1:7001 functions\n")
    signal_daemon(host)
    os.kill(host.child("ringd -R"), signal.SIGSTOP)

    for command in ("recv fleet", "recv fleet json", "call fleet service s", "bench fleet",
                    "ring wait fleet", "ring bootstrap fleet", "host ready", "host drain fleet",
                    "run fleet wait", "shutdown rings", "shutdown functions"):
        ends_on_time(host, command)


def test_table_commands_exit_as_unavailable() -> None:
    host = start_host()
    signal_daemon(host)

    for command in "get config k", "put config k v", "show config", "list config":
        ends_on_time(host, f"table {command} exitcodes", UNAVAILABLE)


def test_stop_after_the_start() -> None:
    host = start_host()
    receiver = host.spawn("ringctl recv fleet timeout 4")
    bench = host.spawn("ringctl bench fleet timeout 4")
    caller = host.spawn("ringctl call fleet service s timeout 2")
    await_members(host, 3)

    signal_daemon(host)
    caller.stdin.write("x" * 200000 + "\n")
    for child in caller, receiver, bench:
        gives_up(child)


def test_stop_during_a_netlink_request() -> None:
    """The ring never forms, so the command repeats its query on an open socket."""
    host = start_host()
    Path("forming").write_text("ring n scope network order safe insecure node 1 "
                               "listen 127.0.0.1:7100\npeer n node 2 addr 127.0.0.2:7100\n")
    host.ctl("up forming")
    waiter = host.spawn("ringctl ring wait n timeout 5")
    has(waiter.stdout.readline(), "is forming")

    signal_daemon(host)
    has(gives_up(waiter), "timed out")


def test_commands_outlast_a_shorter_stop() -> None:
    host = start_host()
    signal_daemon(host)
    waiting = [host.spawn(f"ringctl {command}") for command in
               ("ring show fleet", f"ring wait fleet timeout {ktap.TIMEOUT}",
                f"table put config k v timeout {ktap.TIMEOUT}")]
    ends_on_time(host, "ring wait fleet")

    signal_daemon(host, signal.SIGCONT)
    equal([child.wait(ktap.TIMEOUT) for child in waiting], [0, 0, 0])
    equal(host.ctl("table get config k").strip(), "v")
    host.ctl("ring wait fleet timeout 0")


sys.exit(ktap.run(ktap.select(), around=fresh_directory))
