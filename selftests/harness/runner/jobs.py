# SPDX-License-Identifier: GPL-2.0-only
"""Jobs: the commands that run suites. A job runs one suite, or a guest that suites share."""

import subprocess
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from . import settings
from .table import SANITIZERS, Suite

LANES_PER_CPU = 2
FEW_SUITES = 5  # do not justify booting a second guest


@dataclass
class Job:
    suite: Suite
    command: list[str]
    lanes: int = LANES_PER_CPU                        # how much of the machine it needs
    turns: list[Suite] = field(default_factory=list)  # the suites of a shared guest, in order


def build(suites: list[Suite]) -> Job:
    daemons = [f"daemon-{name}" for platform, name in SANITIZERS.items()
               if any(suite.platform == platform for suite in suites)]
    quick = ["QUICK=1"] if all(suite.tier in ("quick", "module") for suite in suites) else []

    # "make check" does not build the module. The targets for other kernels build their own.
    needs_module = not settings.KERNEL and any(suite.platform == "module" for suite in suites)
    goal = "programs" if needs_module else "test-programs"

    script = f"make -s -C selftests {goal} {' '.join(quick + daemons)} && echo ok 1 test programs"
    return Job(Suite("build", script, seconds=120), ["sh", "-c", script])


@cache
def namespace_error() -> str:
    status, output = subprocess.getstatusoutput("unshare --map-root-user --mount --net true")
    return f"status {status}: {output}" if status else ""


def native_command(suite: Suite) -> list[str]:
    if error := namespace_error():
        return ["echo", f"not ok 1 the suites on dmring-host need user namespaces: {error}"]

    command = ["selftests/harness/native/run"]
    if "--load" in suite.options:
        command.append("--load")
    if suite.platform in SANITIZERS:
        command = ["env", f"DMRING_SLOWER={settings.SLOWER or 3}", *command,
                   "--sanitize", SANITIZERS[suite.platform]]
    return [*command, "--", *suite.command.split()]


def guest_command(suite: Suite) -> list[str]:
    """The runner detects hangs, so the guest's own timeout is a day."""
    options = suite.options.replace("--load", f"--load {settings.MODULE}").split()
    return ["selftests/harness/vm/run", "--name", suite.name, "--cpus", "2", "--timeout", "86400",
            *options, "--", *suite.command.split()]


def cpus(suite: Suite) -> int:
    return 1 if suite.kind == "side" or "--cpus 1" in suite.options else 2


def single(suite: Suite) -> Job:
    if suite.kind == "native":
        # These suites mostly wait for timeouts.
        return Job(suite, native_command(suite), lanes=1)

    command = guest_command(suite) if suite.kind in ("turn", "guest") else suite.command.split()
    return Job(suite, command, LANES_PER_CPU * cpus(suite))


def shared_guest(name: str, turns: list[Suite], folder: Path) -> Job:
    listing = folder / f"{name}.list"
    with listing.open("w", encoding="utf-8") as file:
        for turn in turns:
            load = "load" if "--load" in turn.options else "-"
            print(turn.seconds, turn.name, load, turn.command, file=file)

    options = (f"--mem 2048 --cpus {max(map(cpus, turns))} --env LIMIT "
               f"--env DMRING_SLOWER={settings.SLOWER or 1}")
    command = f"selftests/harness/vm/in-turn {settings.MODULE}"
    job = single(Suite(name, command, options, kind="guest"))
    job.command.append(str(listing))
    job.turns = turns

    # The suites of this tier seldom use the second CPU.
    if all(turn.tier == "module" for turn in turns):
        job.lanes = LANES_PER_CPU
    return job


def longest_first(suites: list[Suite]) -> list[Suite]:
    return sorted(suites, key=lambda suite: -suite.seconds)


def balance(suites: list[Suite], guests: int) -> list[list[Suite]]:
    groups: list[list[Suite]] = [[] for _ in range(guests if len(suites) > FEW_SUITES else 1)]
    for suite in longest_first(suites):
        shortest = min(groups, key=lambda group: sum(member.seconds for member in group))
        shortest.append(suite)
    return [group for group in groups if group]


def balance_by_cpus(suites: list[Suite], wide: int, narrow: int) -> list[list[Suite]]:
    """At most `wide` guests with two CPUs, and `narrow` guests with one"""
    return (balance([suite for suite in suites if cpus(suite) == 2], wide) +
            balance([suite for suite in suites if cpus(suite) == 1], narrow))


def group_turns(turns: list[Suite], tiers: list[str]) -> list[list[Suite]]:
    """The suites of each shared guest"""
    if settings.ON_DEBUG:
        return balance_by_cpus(turns, wide=1, narrow=1)
    if "full" in tiers:
        return balance_by_cpus(turns, wide=2, narrow=4)

    short = [suite for suite in turns if suite.tier == "module"]
    others = [suite for suite in turns if suite.tier != "module"]
    return balance_by_cpus(others, wide=1, narrow=2) + balance(short, 1)


def plan(suites: list[Suite], tiers: list[str], named: bool, folder: Path) -> list[Job]:
    """The jobs in the order of their start. Shared guests take longest, so they are first."""
    shares_guests = settings.ON_DEBUG or not named
    turns = [suite for suite in suites if suite.kind == "turn" and shares_guests]
    natives = longest_first([suite for suite in suites if suite.kind == "native"])
    others = [suite for suite in suites if suite not in turns + natives]

    guests = [shared_guest(f"guest-{number}", group, folder)
              for number, group in enumerate(group_turns(turns, tiers), 1)]
    return guests + [single(suite) for suite in natives + others]
