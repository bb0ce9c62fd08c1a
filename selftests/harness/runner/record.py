# SPDX-License-Identifier: GPL-2.0-only
"""The record of check-release: for each commit, a folder with the logs and the file "results".

That file only grows. Each line is a result in JSON, and the latest result of a part counts.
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


@dataclass(frozen=True)
class Result:
    part: str
    verdict: str = "pending"  # or "passed", "failed" or "skipped"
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


class Record:
    def __init__(self, records: Path, commit: str) -> None:
        self.commit = commit
        self.folder = records / commit
        self.path = self.folder / "results"
        self.history: dict[str, list[Result]] = defaultdict(list)

    def load(self) -> None:
        for result in read(self.path):
            self.history[result.part].append(result)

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
            self.file.write(json.dumps(asdict(result)) + "\n")
            self.history[result.part].append(result)

        self.file.flush()
        os.fsync(self.file.fileno())

    def last(self, part: str) -> Result:
        return (self.history[part] or [Result(part)])[-1]

    def earlier_failures(self, part: str) -> int:
        """They reveal a part that passes only sometimes."""
        return sum(result.verdict == "failed" for result in self.history[part][:-1])

    def describe(self, part: str, estimate: int) -> str:
        result = self.last(part)
        seconds = f"~{estimate}" if result.verdict == "pending" else result.seconds
        line = f"{part:32} {result.verdict:8} {seconds:>5} s"

        if failures := self.earlier_failures(part):
            line += f"  (earlier failures: {failures})"
        if result.verdict in ("failed", "skipped") and result.log:
            line += f"  {self.folder / result.log}"
        return line
