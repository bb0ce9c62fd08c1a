# SPDX-License-Identifier: GPL-2.0-only
"""The processes of jobs: their start, their time limits, and the end of all their descendants."""

import ctypes
import os
import re
import signal
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from .jobs import Job

PR_SET_CHILD_SUBREAPER = 36
POLL_SECONDS = 0.1
GRACE_SECONDS = 10  # between SIGTERM and SIGKILL, in which guests remove their files
# The line with which vm/in-turn ends a suite
TURN_RESULT = re.compile(r"^(not )?ok \d+ \S+ in (\d+) s$", re.M)


class Process:
    """A running job. It leads a process group."""

    def __init__(self, job: Job, folder: Path, low_priority: bool) -> None:
        self.job = job
        self.low_priority = low_priority
        self.log = folder / f"{job.suite.name}.out"
        self.started = time.monotonic()
        self.status: int | None = None
        self.cpu_seconds = 0.0
        self.stop_reason = ""
        self.stopped = 0.0
        self.log_size = 0
        self.turn = 0
        self.turn_started = self.started

        command = ["nice", "-n", "10" if low_priority else "0", *job.command]
        files = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
                 (os.POSIX_SPAWN_OPEN, 1, str(self.log), os.O_WRONLY | os.O_CREAT, 0o644),
                 (os.POSIX_SPAWN_DUP2, 1, 2)]
        # Python ignores the first two signals, and a shell's background job ignores the third.
        self.pid = os.posix_spawnp("nice", command, os.environ, file_actions=files, setpgroup=0,
                                   setsigdef=[signal.SIGPIPE, signal.SIGXFSZ, signal.SIGQUIT])

    def output(self) -> str:
        return self.log.read_text("utf-8", errors="replace")

    def kill(self, number: int) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.pid, number)

    def stop(self, reason: str) -> None:
        """Fails the job. Call it repeatedly until the process has ended."""
        if not self.stop_reason:
            self.stop_reason = reason
            self.stopped = time.monotonic()
            self.kill(signal.SIGTERM)
        elif time.monotonic() > self.stopped + GRACE_SECONDS:
            self.kill(signal.SIGKILL)

    def follow_turns(self) -> None:
        size = self.log.stat().st_size
        if size == self.log_size:
            return

        self.log_size = size
        turn = len(TURN_RESULT.findall(self.output()))
        if turn != self.turn:
            self.turn = turn
            self.turn_started = time.monotonic()

    def stop_if_hung(self) -> None:
        """A shared guest ends a hung suite itself. It is stopped only if it fails to do so."""
        limit = self.job.suite.limit
        if self.job.turns and not self.stop_reason:
            self.follow_turns()
            if self.turn < len(self.job.turns):
                limit += self.job.turns[self.turn].limit

        if time.monotonic() > self.turn_started + limit:
            self.stop(f"it hung: it did not end within {limit} s")


def reap(running: list[Process]) -> list[Process]:
    """Removes the processes that have ended from the list, and returns them. Also reaps orphans."""
    by_pid = {process.pid: process for process in running}
    ended = []
    while running:
        pid, status, usage = os.wait4(-1, os.WNOHANG)
        if not pid:
            break

        if process := by_pid.get(pid):
            process.status = os.waitstatus_to_exitcode(status)
            process.cpu_seconds = usage.ru_utime + usage.ru_stime
            process.kill(signal.SIGKILL)
            running.remove(process)
            ended.append(process)
    return ended


def children() -> Iterator[int]:
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        # The process may have ended, or be hidden from this user.
        with suppress(OSError):
            if b"\nPPid:\t%d\n" % os.getpid() in Path(f"/proc/{pid}/status").read_bytes():
                yield int(pid)


def kill_orphans() -> None:
    end = time.monotonic() + GRACE_SECONDS
    while orphans := list(children()):
        if time.monotonic() > end:
            print(f"run-all: cannot kill the processes {orphans}", file=sys.stderr)
            return

        for pid in orphans:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, os.WNOHANG)
        time.sleep(POLL_SECONDS)


@contextmanager
def supervision() -> Iterator[None]:
    """No process that starts in this context outlives it, even if it leaves its process group."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        raise OSError(ctypes.get_errno(), "cannot adopt the orphans of suites")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))

    try:
        yield
    finally:
        kill_orphans()
