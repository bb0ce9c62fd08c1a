#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
""""ringctl health" when it cannot ask every program, or needs other hosts.

The hosts are those of up.py.
"""

import contextlib
import json
import os
import signal
import socket
import socketserver
import sys
import threading
import time
from collections.abc import Iterator

from up import LOCAL, RING, TABLE, Up, equal, fresh_directory, has, ktap, ready, sh, until, voters

ALONE = f"{RING} node 1 listen 127.0.0.1:7001\n{TABLE}"
MISSING = 'service "nobody" is missing: clients call it'
# The test harness may have mounted the programs below /run.
PRIVATE_RUN = ("mount -n --mkdir -t tmpfs none run; "
               "mount -n --mkdir --rbind /run/checkout run/checkout; mount -n --rbind run /run")


def health(enter: str, status: int, options: str = "") -> str:
    output = sh(f"{enter} timeout {ktap.TIMEOUT} ringctl health {options}; echo $?")
    assert output.endswith(f"\n{status}\n"), output
    return output[:-2]


def test_stopped_daemon() -> None:
    host, = ready(Up(1, LOCAL).start())
    os.kill(host.child("dmring-host serve"), signal.SIGSTOP)

    has(health(host.enter(), 2), "UNAVAILABLE", "dmring-host does not answer")
    equal(json.loads(health(host.enter(), 2, "-j"))["problems"][0]["name"], "dmring-host")
    has(health(host.enter(), 0, "--metrics"), "\ndmring_health 2\n")


def test_stopped_daemon_is_why_the_host_is_not_ready() -> None:
    """ringd hangs in its next request to the daemon. The second signal saves waiting for that."""
    host, = ready(Up(1, LOCAL).start())
    os.kill(host.child("dmring-host serve"), signal.SIGSTOP)
    os.kill(host.child("ringd"), signal.SIGSTOP)
    has(host.ctl("host ready", 1), "dmring-host does not answer")


def test_stopped_ringd() -> None:
    host, = ready(Up(1, LOCAL).start())
    os.kill(host.child("ringd"), signal.SIGSTOP)
    has(health(host.enter(), 1), "ringd does not answer")


def test_stopped_sole_keeper() -> None:
    host, = ready(Up(1, ALONE).start())
    keeper, = {member["pid"] for member in json.loads(host.ctl("-j member show config"))}

    os.kill(keeper, signal.SIGSTOP)
    until(lambda: sh(f"ps -o state= -p {keeper}").strip() == "T", "the stop")
    has(health(host.enter(), 2), f'the only keeper of table "config" is stopped (process {keeper})')

    os.kill(keeper, signal.SIGCONT)
    health(host.enter(), 0)


def test_silent_ringd_is_asked_once() -> None:
    host, = ready(Up(1, ALONE).start())

    with socket.create_server("ringd.sock", family=socket.AF_UNIX) as silent:
        has(health(f"{host.enter()} DMRING_RUN_DIR=.", 1), "view change: ringd does not answer")

        silent.setblocking(False)
        silent.accept()[0].close()
        with ktap.raises(BlockingIOError):
            silent.accept()


def test_container_does_not_see_ringd() -> None:
    host = Up(1, ALONE)
    host.command += f" --app-socket {os.getcwd()}/apps/socket"
    ready(host.start())

    def container(set_up: str) -> str:
        return ("env -u DMRING_RUN_DIR DMRING_HOST=apps/socket unshare -mnpf --mount-proc sh -ec "
                f"'{PRIVATE_RUN}; mount -t tmpfs none /var/lib; {set_up}; \"$@\"' -")

    for files in "true", "mkdir /run/dmring /var/lib/dmring":
        has(health(container(files), 0), "not checked, needs ringd's socket")

    stopped = "mkdir /var/lib/dmring; touch /var/lib/dmring/fleet.state"
    has(health(container(stopped), 1), "ringd is not running")


def test_absent_keeper() -> None:
    one, _, three = voters(gateway=False)
    one.ctl("table put config key value")
    until(lambda: one.ctl("health", None).count(": ok") == 3, "three keepers")

    three.process.send_signal(signal.SIGSTOP)
    os.kill(three.child(".*table up"), signal.SIGTERM)
    until(lambda: "keeper on host 3 is not running" in one.ctl("health", None), "the keeper's end")

    three.process.send_signal(signal.SIGCONT)
    ready(three)
    three.ctl("host drain fleet")
    until(lambda: one.view("config") == [1, 2], "the exclusion")
    until(lambda: "the keeper on host 3 is" in one.ctl("health", None), "the keeper's absence")
    has(one.ctl("health", None), "keeper on host 3 is unreachable", "keeper on host 3: unreachable")


def test_exclusion_during_the_checks() -> None:
    """The check of the table waits for the view change."""
    one, _, three = voters(gateway=False)
    until(lambda: one.ctl("health", None).count(": ok") == 3, "three keepers")

    os.kill(three.child("dmring-host serve"), signal.SIGSTOP)
    report = one.ctl("health", None)
    assert not report.startswith("HEALTHY") and "is not running" not in report, report


def test_failing_calls_of_another_host() -> None:
    one, two, _ = voters(gateway=False)
    until(lambda: one.ctl("health", None).startswith("HEALTHY"), "a healthy ring")

    def has_problem() -> bool:
        has(sh(f"echo job | {two.enter()} ringctl call fleet service nobody", 1), "nobody")
        return MISSING in one.ctl("health", None)

    until(has_problem, "the problem")
    until(lambda: one.ctl("health", None).startswith("HEALTHY"), "the end of the problem")


@contextlib.contextmanager
def ringd_relay(host: Up, delay: float, error: str = "") -> Iterator[list[str]]:
    """Relays ./ringd.sock to the host's ringd, delaying or failing surveys. Lists their rings."""
    surveyed = []

    class Relay(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            line = self.rfile.readline()
            request = json.loads(line)
            if request["do"] == "survey":
                surveyed.append(request["ring"])
                time.sleep(delay)
                if error:
                    self.wfile.write(json.dumps({"error": error}).encode() + b"\n")
                    return

            with socket.socket(socket.AF_UNIX) as ringd:
                ringd.connect(f"{host.dir}/ringd.sock")
                ringd.sendall(line)
                self.wfile.write(ringd.makefile("rb").readline())

    with socketserver.UnixStreamServer("ringd.sock", Relay) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield surveyed
        finally:
            server.shutdown()
            os.unlink("ringd.sock")


def test_surveys_end_after_a_second() -> None:
    """That limit applies only once the verdict is not healthy anyway."""
    conf = f"{RING} node 1 listen 127.0.0.1:7001\nring jobs like fleet\nring news like fleet\n"
    host, = ready(Up(1, conf).start())

    def check(delay: float, options: str = "") -> tuple[str, list[str]]:
        with ringd_relay(host, delay) as surveyed:
            return sh(f"{host.enter()} DMRING_RUN_DIR=. ringctl health {options}", None), surveyed

    first, _, last = until(lambda: len(rings := check(0)[1]) == 3 and rings, "three surveys")
    until(lambda: check(0)[0].startswith("HEALTHY"), "health")
    metrics, surveyed = check(0.6, "--metrics")
    has(metrics, "\ndmring_health 0\n")
    equal(len(surveyed), 3)

    def has_own_calls() -> bool:
        for ring in (first, last) * 3:
            has(sh(f"echo job | {host.enter()} ringctl call {ring} service nobody", 1), "nobody")
        report, surveyed = check(1)
        return surveyed == [first] and f"{last}: {MISSING}" in report and \
            f"unknown: {last}: no time was left" in report

    until(has_own_calls, "the problem of a ring without a survey")


def test_failed_surveys_make_the_health_unknown() -> None:
    host, = ready(Up(1, f"{RING} node 1 listen 127.0.0.1:7001\n").start())
    enter = f"{host.enter()} DMRING_RUN_DIR=."
    until(lambda: host.ctl("health", None).startswith("HEALTHY"), "health")

    with ringd_relay(host, 0, "out of memory"):
        has(health(enter, 3), "UNKNOWN: 1 ring, 0 problems", "ring fleet: unknown",
            "unknown: fleet: cannot check the calls of other hosts: out of memory")
        has(health(enter, 0, "--metrics"), "\ndmring_health 3\n")


sys.exit(ktap.run(ktap.select(), around=fresh_directory))
