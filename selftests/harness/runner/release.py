# SPDX-License-Identifier: GPL-2.0-only
"""The execution of the parts of check-release.

Parts run in batches, one batch at a time. A batch is one command. It has several parts only where
that saves much time: for suites that need no guest, and for a guest of the debug kernel.
"""

import re
import subprocess
import time
from collections.abc import Callable
from datetime import datetime

from .jobs import Job
from .parts import Group, Part
from .processes import POLL_SECONDS, Process, reap, supervision
from .record import Record, Result
from .scheduler import stop_all
from .settings import die
from .table import Suite

# Limits for the sum of a batch's estimates. An interruption loses all suites of a shared guest.
PARALLEL_SECONDS = 1800
SHARED_SECONDS = 1000
PREPARATION_SECONDS = 600  # an estimate; it may build a kernel
BUILD_SECONDS = 120        # with which run-all starts
SUITE_RESULT = re.compile(r"^(not )?ok \d+ (\S+): (\d+) passed, .* skipped in (\d+) s.*\n", re.M)


def git(*arguments: str) -> str:
    """Another user may own the checkout."""
    done = subprocess.run(["git", "--no-optional-locks", "-c", "safe.directory=*", *arguments],
                          stdout=subprocess.PIPE, encoding="utf-8")
    if done.returncode:
        die("cannot read the commit of this tree; the release checks need a git checkout")
    return done.stdout.rstrip()


def head() -> str:
    return git("rev-parse", "HEAD")[:10]


def require_unchanged(commit: str) -> None:
    """Untracked files count, because the build uses every source file that it finds."""
    if changes := git("status", "--porcelain", "--untracked-files=normal"):
        die(f"cannot record results for {commit}, because the tree differs from it; "
            f"commit or remove these changes, and run this again:\n{changes}")
    if head() != commit:
        die(f"cannot record results for {commit}, because HEAD has moved; run this again")


def is_parallel(part: Part) -> bool:
    return part.kind in ("native", "side")


def shares_guest(part: Part) -> bool:
    """This kernel takes minutes to boot, and to scan for leaks at the end."""
    return part.kind == "turn" and "KERNEL=debug" in part.group.variables


def platform(part: Part) -> str:
    return part.word.partition("@")[2] or "module"


def has_room(batch: list[Part], part: Part) -> bool:
    first = batch[0]
    if (first.group, first.kind, platform(first)) != (part.group, part.kind, platform(part)):
        return False

    if is_parallel(part):
        return sum(each.seconds for each in [*batch, part]) <= PARALLEL_SECONDS

    # run-all would start two guests for different numbers of CPUs.
    seconds = sum(each.seconds - each.group.seconds for each in [*batch, part])
    return shares_guest(part) and first.cpus == part.cpus and seconds <= SHARED_SECONDS


def batches(parts: list[Part], record: Record) -> list[list[Part]]:
    """A part that has failed runs last, so that it delays no other, and alone."""
    failed = [part for part in parts if record.last(part.name).verdict == "failed"]
    planned: list[list[Part]] = []
    for part in (part for part in parts if part not in failed):
        batch = next((batch for batch in planned if has_room(batch, part)), None)
        if batch is None:
            planned.append([part])
        else:
            batch.append(part)
    return planned + [[part] for part in failed]


def command(batch: list[Part]) -> list[str]:
    first = batch[0]
    variables = [*first.group.variables, f"PLATFORM={platform(first)}"] if first.kind else []
    words = [part.word.partition("@")[0] for part in batch]
    return ["env", *variables, "sh", "-c", first.group.command, "sh", *words]


def succeeded(process: Process) -> bool:
    return process.status == 0 and not process.stop_reason


def reported(process: Process) -> dict[str, tuple[str, int]]:
    """The verdict and the seconds of each suite that run-all has reported"""
    return {name: ("failed" if failed else "passed" if int(passed) else "skipped", int(seconds))
            for failed, name, passed, seconds in SUITE_RESULT.findall(process.output())}


class Run:
    def __init__(self, record: Record) -> None:
        self.record = record
        self.preparations: dict[str, Process] = {}
        self.unrecorded: list[Part] = []  # of the current batch

    def execute(self, name: str, words: list[str], seconds: int,
                on_output: Callable[[Process], None] | None = None) -> Process:
        """Each attempt has its own log, so that the log of a failure outlasts a repetition."""
        stem = f"{datetime.now():%Y%m%d-%H%M%S.%f}-{name.replace('/', '-')}"
        job = Job(Suite(stem, "", seconds=seconds), words)
        with supervision():
            process = Process(job, self.record.folder, low_priority=False)
            running = [process]
            size = 0
            try:
                while not reap(running):
                    process.stop_if_hung()
                    if on_output and process.log.stat().st_size != size:
                        size = process.log.stat().st_size
                        on_output(process)
                    time.sleep(POLL_SECONDS)
            finally:
                stop_all(running, "it was interrupted")

        if process.stop_reason:
            with process.log.open("a", encoding="utf-8") as log:
                print(f"check-release: {process.stop_reason}", file=log)
        return process

    def add(self, part: Part, verdict: str, seconds: int, process: Process) -> None:
        require_unchanged(self.record.commit)
        self.record.add(Result(part.name, verdict, seconds, process.log.name))
        self.unrecorded.remove(part)
        print(self.record.describe(part.name, part.seconds), flush=True)

    def add_reported(self, process: Process) -> None:
        results = reported(process)
        for part in [part for part in self.unrecorded if part.word in results]:
            self.add(part, *results[part.word], process)

    def failed_preparation(self, group: Group) -> Process | None:
        """Groups with the same preparation share one attempt."""
        if not group.preparation:
            return None

        if group.preparation not in self.preparations:
            print(f"# preparing: {group.preparation}", flush=True)
            self.preparations[group.preparation] = self.execute(
                f"prepare-{group.name}", ["sh", "-c", group.preparation], PREPARATION_SECONDS)

        process = self.preparations[group.preparation]
        return None if succeeded(process) else process

    def run_batch(self, batch: list[Part]) -> None:
        first = batch[0]
        self.unrecorded = list(batch)
        require_unchanged(self.record.commit)
        if process := self.failed_preparation(first.group):
            for part in batch:
                self.add(part, "failed", 0, process)
            return

        print(f"# {datetime.now():%H:%M} running:", *(part.name for part in batch), flush=True)
        estimate = BUILD_SECONDS + sum(part.seconds for part in batch)
        process = self.execute(first.name, command(batch), estimate,
                               self.add_reported if is_parallel(first) else None)
        seconds = round(time.monotonic() - process.started)

        # A leak that a shared guest finds at its end may be from any of its suites.
        if not first.kind:
            self.add(first, "passed" if succeeded(process) else "failed", seconds, process)
        elif is_parallel(first) or succeeded(process):
            self.add_reported(process)
        for part in list(self.unrecorded):
            self.add(part, "failed", seconds, process)
