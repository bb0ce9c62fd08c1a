# SPDX-License-Identifier: GPL-2.0-only
"""Ordinary programs, which are paused, signalled and deployed during all other faults

There is a subscriber, a publisher, a server and a client of each kind. None has recovery code.
Those in C, in blocking Python and with asyncio are in ../../ulib/connect.

Those in Go and Node.js take the same arguments and print the same lines. Their publishers also send
and confirm numbered messages, which these publishers and subscribers read. For those messages, they
print the history that member.py describes.
"""

import contextlib
import itertools
import re
import signal
import threading
import time
from pathlib import Path

import checks
import cluster
from cluster import HISTORY, START, event, now, send_signal
from ktap import ROOT

KINDS = ("c", "blocking", "asyncio", "go", "node")
ROLES = ("subscriber", "publisher", "server", "client")
PEER = ROOT / "selftests/ulib/connect/peer"
HERE = Path(__file__).resolve().parent
STARTS = {"c": PEER, "go": f"env LD_LIBRARY_PATH={ROOT}/ulib {HERE}/go/peer",
          "node": f"node {HERE}/peer.mjs"}
PATTERN = "selftests/(ulib/connect|system/chaos|system/chaos/go)/peer"  # of all command lines
INTERVAL_S = 1
SILENCE_S = 40  # A call to a host that has failed can take its whole timeout of 30 s.
GROWTH_KIB = 16 << 10
INCOMPLETE_DRAIN = 3

programs = []
problems = []


class Program:
    """Its host starts it, and restarts it after any exit."""

    def __init__(self, host, role, kind):
        self.host, self.role, self.kind, self.name = host, role, kind, f"{role}.{kind}"
        self.deployed, self.first_sizes = set(), {}  # by process ID
        host.programs[self.name] = self

    def __repr__(self):
        return f"the {self.name} on {self.host}"

    def command(self, serial):
        start = STARTS.get(self.kind, f"{cluster.PYTHON} {PEER}.py {self.kind}")
        name = {"server": self.kind, "client": ",".join(KINDS)}.get(self.role, "news")

        # Everything that a host starts at once has the same serial number.
        return (f"env SENDER={next(cluster.serials)} {start} fleet {self.role} {name} "
                f">{HISTORY}/{self.name}.{serial}")

    def has_exited(self, pid, status):
        allowed = (0, INCOMPLETE_DRAIN) if pid in self.deployed else ()
        if status not in allowed:
            problems.append(f"{self} ended with status {status} at {now() - START:.2f}")

    def started_pid(self):
        """None until it has installed its signal handlers"""
        with contextlib.suppress(KeyError, OSError):
            pid = self.host.services[self.name].pid
            output = Path(f"/proc/{pid}/fd/1").resolve()
            if output.parent == HISTORY and output.stat().st_size and pid not in self.deployed:
                return pid
        return None

    def check_memory(self, pid):
        with contextlib.suppress(OSError, IndexError):
            size = int(re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0])
            growth = size - self.first_sizes.setdefault(pid, size)
            checks.operations["KiB of growth"] = max(checks.operations["KiB of growth"], growth)
            if growth > GROWTH_KIB:
                problems.append(f"{self} has grown by {growth} KiB")

    def successes(self):
        return sorted(float(words[0]) for words in checks.records(f"{self.name}.*", "ok"))


def create():
    """The programs of a role are on different hosts, and so are those of a kind."""
    assert (HERE / "go/peer").exists(), 'the Go and Node.js programs are missing; run "make chaos"'

    for (i, role), (j, kind) in itertools.product(enumerate(ROLES), enumerate(KINDS)):
        programs.append(Program(cluster.hosts[(i + j) % cluster.HOSTS], role, kind))


def pause(program, pid, seconds):
    send_signal([pid], signal.SIGSTOP)
    threading.Timer(seconds, send_signal, [[pid], signal.SIGCONT]).start()


def interrupt(program, pid, seconds):
    send_signal([pid], signal.SIGUSR1)


def deploy(program, pid, seconds):
    program.deployed.add(pid)
    send_signal([pid], signal.SIGTERM)


def run(random, end):
    while now() < end:
        time.sleep(INTERVAL_S)
        disturb, = random.choices([pause, interrupt, deploy], [4, 4, 1])
        seconds = random.choice([0.2, 2, 3])

        for program in random.sample(programs, len(programs)):
            if pid := program.started_pid():
                event(f"PROGRAM {disturb.__name__} {program}")
                checks.operations["disturbances"] += 1
                program.check_memory(pid)
                disturb(program, pid, seconds)
                break


def await_work():
    """After the last fault, each program must succeed again."""
    since, silent = now(), [program for program in programs if program.host.node]
    while silent and now() < since + 2 * SILENCE_S:
        time.sleep(1)
        silent = [program for program in silent if max(program.successes(), default=0) < since]

    problems.extend(f"{program} is deaf after the last fault" for program in silent)


def check():
    yield from problems
    for program in programs:
        times = program.successes()
        for begin, end in checks.healthy_periods(program.host.number):
            for a, b in checks.silences(times, begin, end):
                if b - a > SILENCE_S:
                    yield f"{program} was deaf from {a - START:.0f} to {b - START:.0f}"
