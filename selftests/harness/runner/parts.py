# SPDX-License-Identifier: GPL-2.0-only
"""The reader of the parts of check-release. selftests/release-parts describes the format."""

import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

from .settings import die


@dataclass(frozen=True)
class Group:
    """A line of the table"""
    name: str
    seconds: int
    preparation: str
    command: str
    variables: tuple[str, ...] = ()  # for run-all


@dataclass(frozen=True)
class Part:
    group: Group
    word: str       # the name within the group; a suite's name may end with @PLATFORM
    seconds: int    # the estimated duration
    kind: str = ""  # of a suite, as in table.py; empty for other parts
    cpus: int = 0   # of a suite's guest

    @property
    def name(self) -> str:
        return f"{self.group.name}/{self.word}"


def suites(group: Group, omitted: list[str]) -> Iterator[Part]:
    done = subprocess.run(["env", *group.variables, "selftests/run-all", "--estimates"],
                          stdout=subprocess.PIPE, encoding="utf-8")
    if done.returncode:
        die(f"cannot list the suites of the group {group.name}")

    rows = [line.split() for line in done.stdout.splitlines()]
    for name in set(omitted) - {row[0] for row in rows}:
        die(f"the group {group.name} omits the suite {name}, which does not exist")

    for name, kind, seconds, cpus in rows:
        start = 0 if kind in ("native", "side") else group.seconds
        if name not in omitted:
            yield Part(group, name, start + int(seconds), kind, int(cpus))


def expand(word: str) -> list[str]:
    if limits := re.fullmatch(r"(\d+)\.\.(\d+)", word):
        return [str(number) for number in range(int(limits[1]), int(limits[2]) + 1)]
    return [word]


def parse(line: str) -> list[Part]:
    columns = [column.strip() for column in line.split("|", 4)]
    if len(columns) != 5 or not columns[1].isdecimal() or not columns[2] or not columns[4]:
        die(f"the group {columns[0]} needs 5 columns: name, seconds, parts, preparation, command")

    name, seconds, listed, preparation, command = columns
    words = listed.split()
    variables = tuple(word for word in words if "=" in word)
    group = Group(name, int(seconds), preparation, command, variables)
    if words[0] == "suites":
        return list(suites(group, [word[1:] for word in words if word.startswith("-")]))
    return [Part(group, each, group.seconds) for word in words for each in expand(word)]


def read() -> list[Part]:
    text = Path(os.environ.get("RELEASE_PARTS") or "selftests/release-parts").read_text("utf-8")
    lines = [line for line in text.splitlines() if line.strip() and not line.startswith("#")]
    parts = [part for line in lines for part in parse(line)]

    names = [part.name for part in parts]
    for name in names:
        if names.count(name) > 1:
            die(f"two parts have the name {name}")
    return parts


def matches(part: Part, pattern: str) -> bool:
    """GROUP/SUITE selects the suite on every platform, and GROUP/SUITE@module on that one."""
    names = [part.name, part.group.name, part.name.partition("@")[0]]
    if part.kind not in ("", "native", "side"):
        names.append(f"{part.name}@module")
    return any(fnmatchcase(name, pattern) for name in names)


def select(parts: list[Part], patterns: list[str]) -> list[Part]:
    """An empty list of patterns selects all."""
    for pattern in patterns:
        if not any(matches(part, pattern) for part in parts):
            die(f'no part matches "{pattern}"; see "selftests/check-release --list"')

    return [part for part in parts if any(matches(part, pattern) for pattern in patterns or ["*"])]
