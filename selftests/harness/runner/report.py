# SPDX-License-Identifier: GPL-2.0-only
"""The runner's output: a line for each suite, the details of failures, and the sums."""

import re
import shutil
import subprocess
import tempfile
import textwrap
import time
from pathlib import Path

from . import settings
from .processes import TURN_RESULT, Process
from .table import Suite

FAILURE = re.compile(r" *(not ok(?!.*# *(TODO|XFAIL))|Bail out!|# \d+ of \d+ results|# it ended)")
CONTEXT_LINES = 45  # before each failure
EXCERPT_LINES = 200


def print_names(title: str, suites: list[Suite]) -> None:
    if suites:
        text = f"{title}: {' '.join(suite.name for suite in suites)}"
        print(textwrap.fill(text, 100, initial_indent="# ", subsequent_indent="#   ",
                            break_on_hyphens=False))


def excerpt(lines: list[str]) -> list[str]:
    wanted: set[int] = set()
    for number, line in enumerate(lines):
        if FAILURE.match(line):
            wanted.update(range(max(0, number - CONTEXT_LINES), number + 1))
    return [lines[number] for number in sorted(wanted)[:EXCERPT_LINES]]


class Report:
    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="dmring-check."))
        self.started = time.monotonic()
        self.suites = self.passed = self.failed = self.skipped = 0
        self.details: list[str] = []
        self.missed: list[Suite] = []
        print("KTAP version 1", flush=True)

    def verdict(self, suite: Suite, passed: bool, text: str) -> None:
        self.suites += 1
        print("ok" if passed else "not ok", self.suites, f"{suite.name}: {text}", flush=True)

    def not_run(self, suites: list[Suite], reason: str) -> None:
        self.missed += suites
        self.failed += len(suites)
        for suite in suites:
            self.verdict(suite, False, f"did not run: {reason}")

    def count(self, suite: Suite, output: str, status: int | None, remark: str) -> None:
        command = ["awk", "-v", f"status={status}", "-f", "selftests/harness/runner/count.awk"]
        *lines, sums = subprocess.check_output(command, input=output, encoding="utf-8").splitlines()
        passed, failed, skipped = map(int, sums.split())

        self.passed += passed
        self.failed += failed
        self.skipped += skipped
        if failed:
            self.details += [f"failed: {suite.name}", *excerpt(lines)]
        elif not passed:
            reasons = sorted(set(re.findall(r"# *SKIP *(.*)", output)))
            self.details.append(f"skipped entirely: {suite.name}: {'; '.join(reasons)}")

        if settings.VERBOSE:
            print(f"  # Subtest: {suite.name}", *lines, sep="\n")
        self.verdict(suite, not failed,
                     f"{passed} passed, {failed} failed, {skipped} skipped {remark}")

    def count_turns(self, turns: list[Suite], output: str) -> str:
        """Reports each suite of a shared guest. Returns the output that is the guest's own."""
        output = re.sub(r"(?m)^(KTAP version 1|1\.\.\d+)\n", "", output)
        for number, suite in enumerate(turns):
            result = TURN_RESULT.search(output)
            if not result:
                self.count(suite, f"{output}\nBail out! its guest has ended", 1, "(unfinished)")
                self.not_run(turns[number + 1:], "its guest has ended")
                return "not ok 1 the guest did not run all of its suites\n"

            self.count(suite, output[:result.start()], int(bool(result[1])), f"in {result[2]} s")
            output = output[result.end() + 1:]
        return f"ok 1 the guest ran all of its suites\n{output}"

    def ended(self, process: Process) -> None:
        output = process.output()
        if process.job.turns:
            output = self.count_turns(process.job.turns, output)

        seconds = time.monotonic() - process.started
        remark = f"in {seconds:.0f} s ({process.cpu_seconds:.0f} s of CPU time)"
        if process.stop_reason:
            output += f"\nBail out! {process.stop_reason}"
            remark += f"; {process.stop_reason}"
        self.count(process.job.suite, output, process.status, remark)

    def finish(self) -> int:
        """Prints the summary, and returns the exit status."""
        print(f"1..{self.suites}")
        for line in self.details:
            print("#", line)
        print_names("did not run", self.missed)

        if self.failed or settings.KEEP:
            print(f"# the output of every suite is in {self.folder}")
        else:
            shutil.rmtree(self.folder)

        print(f"# {time.monotonic() - self.started:.0f} s")
        print(f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped")
        return 1 if self.failed else 0
