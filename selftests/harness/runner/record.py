# SPDX-License-Identifier: GPL-2.0-only
"""The record of check-release: a folder with the logs and the file "results".

That file only grows. Each line is a result in JSON, and the latest result of a part counts.
SAVED has the same format and is in git, so that a run can continue on another machine.
"""

import fcntl
import json
import os
from collections import defaultdict
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from datetime import datetime, timezone
from pathlib import Path

from .settings import die

SAVED = Path("selftests/release-results")


@dataclass(frozen=True)
class Result:
    part: str
    verdict: str = "pending"  # or "passed", "failed" or "skipped"
    commit: str = ""
    seconds: int = 0
    log: str = ""             # a file in the record's folder
    time: str = ""            # when it was recorded, in UTC


def read(path: Path) -> list[Result]:
    results = []
    text = path.read_text("utf-8") if path.exists() else ""
    for line in text.splitlines():
        # A power cut can leave a partial line. Its part then runs again.
        with suppress(json.JSONDecodeError):
            results.append(Result(**json.loads(line)))
    return results


def as_line(result: Result) -> str:
    return json.dumps(asdict(result)) + "\n"


class Record:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.path = folder / "results"
        self.history: dict[str, list[Result]] = defaultdict(list)

    def load(self) -> None:
        """Of a result that is in both files, only the local copy has a log."""
        merged = {(result.time, result.part): result for result in read(SAVED) + read(self.path)}
        for _, result in sorted(merged.items()):
            self.history[result.part].append(result)

    def save(self, parts: list[str]) -> None:
        """Writes SAVED. Earlier failures at the commit of a part's last result are kept too."""
        results = [replace(result, log="") for part in sorted(parts)
                   for result in self.earlier_failures(part) + self.history[part][-1:]]
        SAVED.write_text("".join(map(as_line, results)), "utf-8")

    def lock(self) -> None:
        """Required for add(). The lock ends with this process."""
        try:
            self.folder.mkdir(parents=True, exist_ok=True)
            self.file = self.path.open("a", encoding="utf-8")
            fcntl.flock(self.file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            die(f"another run is using {self.folder}; wait for its end, or interrupt it")
        except OSError as error:
            die(f"cannot write {self.path}: {error.strerror}; RELEASE_RECORD names another folder")

        if self.path.read_bytes()[-1:] not in (b"", b"\n"):
            self.file.write("\n")

    def add(self, *results: Result) -> None:
        now = datetime.now(timezone.utc).isoformat(timespec="microseconds")
        for result in (replace(result, time=now) for result in results):
            self.file.write(as_line(result))
            self.history[result.part].append(result)

        self.file.flush()
        os.fsync(self.file.fileno())

    def last(self, part: str) -> Result:
        return (self.history[part] or [Result(part)])[-1]

    def earlier_failures(self, part: str) -> list[Result]:
        """At the commit of the last result. They reveal a part that passes only sometimes."""
        commit = self.last(part).commit
        return [result for result in self.history[part][:-1]
                if result.verdict == "failed" and result.commit == commit]

    def describe(self, part: str, estimate: int) -> str:
        result = self.last(part)
        seconds = f"~{estimate}" if result.verdict == "pending" else result.seconds
        line = f"{part:32} {result.verdict:8} {result.commit:10} {seconds:>5} s"

        if failures := len(self.earlier_failures(part)):
            line += f"  (earlier failures at this commit: {failures})"
        if result.verdict in ("failed", "skipped") and result.log:
            line += f"  {self.folder / result.log}"
        return line
