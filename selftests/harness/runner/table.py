# SPDX-License-Identifier: GPL-2.0-only
"""The reader of the table of suites. selftests/suites describes the format."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from . import settings
from .settings import die

TIERS = ["quick", "module", "style", "ci", "full"]
KINDS = ["turn", "guest", "boots", "side", "debug"]
SANITIZERS = {"asan": "address", "tsan": "thread"}


@dataclass(frozen=True)
class Suite:
    """A line of the table on one platform"""
    name: str
    command: str
    options: str = ""
    tier: str = ""
    kind: str = ""      # one of KINDS, or "native" on dmring-host
    platform: str = ""  # empty for the kind "side"
    seconds: int = 0

    @property
    def limit(self) -> int:
        """Seconds after which the suite has hung. vm/in-turn has the same rule."""
        return settings.LIMIT or 300 * (settings.SLOWER or 1) + 10 * self.seconds


def lines() -> list[str]:
    text = Path(settings.OTHER_TABLE or "selftests/suites").read_text("utf-8")
    return [line for line in text.splitlines() if line.strip() and not line.startswith("#")]


def one_of(row: Suite, what: str, word: str, choices: list[str]) -> str:
    if word not in choices:
        die(f'suite {row.name} has the {what} "{word}"; expected one of: {", ".join(choices)}')
    return word


def duration(row: Suite, words: list[str]) -> int:
    if not words or not words[0].isdecimal():
        die(f"suite {row.name} has no duration")
    return int(words[0])


def on_module(row: Suite, words: list[str]) -> Suite:
    seconds = duration(row, words[2:])
    kind = one_of(row, "kind", words[1], KINDS)
    return replace(row, tier=one_of(row, "tier", words[0], TIERS), kind=kind, seconds=seconds,
                   platform="" if kind == "side" else "module")


def on_debug_kernel(suite: Suite, column: str, named: bool) -> Iterator[Suite]:
    words = column.removeprefix("long ").split()
    if column.startswith("long ") and not settings.LONG and not named:
        return

    # This kernel takes a minute to boot, so suites share a guest wherever they can.
    kind = "turn" if suite.kind in ("turn", "guest") else "boots"
    yield replace(suite, kind=kind, seconds=duration(suite, words),
                  command=" ".join(words[1:]) or suite.command)


def on_daemon(row: Suite, words: list[str], named: bool) -> Iterator[Suite]:
    seconds = duration(row, words[1:])
    tiers = {"host": words[0]}
    for word in words[2:]:
        sanitizer, _, tier = word.partition(":")
        tiers[one_of(row, "sanitizer", sanitizer, list(SANITIZERS))] = tier or "full"

    # Any suite runs under a sanitizer on request.
    if named and settings.PLATFORM in SANITIZERS:
        tiers.setdefault(settings.PLATFORM, "full")

    for platform, tier in tiers.items():
        yield replace(row, name=f"{row.name}@{platform}", tier=one_of(row, "tier", tier, TIERS),
                      kind="native", platform=platform,
                      seconds=2 * seconds if platform in SANITIZERS else seconds)


def parse(line: str, named: bool) -> Iterator[Suite]:
    columns = [column.strip() for column in line.split("|")]
    if len(columns) not in (5, 6) or not columns[4]:
        die(f"suite {columns[0]} needs 5 or 6 columns, with a command in the fifth")

    name, module, daemon, options, command, debug = (*columns, "")[:6]
    row = Suite(name, command, options)
    if not module and not daemon:
        die(f"suite {name} has no platform")

    if module:
        suite = on_module(row, module.split())
        if settings.ON_DEBUG and debug:
            yield from on_debug_kernel(suite, debug, named)
        elif not settings.ON_DEBUG and suite.kind != "debug":
            yield suite

    if daemon and not settings.ON_DEBUG:
        yield from on_daemon(row, daemon.split(), named)


def lines_named(names: list[str]) -> list[str]:
    by_name = {}
    for line in lines():
        name = line.partition("|")[0].strip()
        if name in by_name:
            die(f"two suites have the name {name}")
        by_name[name] = line

    for name in names:
        if name not in by_name:
            die(f'there is no suite "{name}"; see "run-all --list"')
    return [line for name, line in by_name.items() if name in names or not names]


def select(tiers: list[str], names: list[str]) -> list[Suite]:
    """The suites of the tiers on PLATFORM. An empty list of names selects all."""
    if settings.PLATFORM not in ("", "module", "host", *SANITIZERS):
        die("PLATFORM is module, host, asan or tsan")

    suites = (suite for line in lines_named(names) for suite in parse(line, bool(names)))
    return [suite for suite in suites if suite.tier in tiers and
            (settings.PLATFORM in ("", suite.platform) or names and suite.kind == "side")]
