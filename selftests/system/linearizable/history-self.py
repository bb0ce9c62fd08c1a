#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-only
"""Tests of history.py, with small histories and with those of a simulated table. KTAP."""

import random
import sys
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))
import history  # noqa: E402
import ktap  # noqa: E402

A = "put 1 w:x:a;ok 2 10;"
B = A + "put 3 w:x:b;ok 4 11;"

# name: the kind of violation, and the history
CASES = {
    "a read beside a put sees either value": (
        "", A + "put 3 w:x:b;ok 9 11;get 4;ok 5 0 r:x:a:10;get 6;ok 7 0 r:x:b:11"),
    "equal times are concurrent": ("", A + "get 2;ok 3 0 r:x::0"),
    "an unknown put takes effect late": (
        "", A + "put 3 w:x:b;unknown 4 0;get 5;ok 6 0 r:x:a:10;get 7;ok 8 0 r:x:b:11"),
    "an unknown deletion takes effect late": (
        "", "delete 0 w:x:;" + B + "get 5;ok 6 0 r:x:b:0;get 7;ok 8 0 r:x::0"),
    "deleting an absent key repeats a version": ("", A + "delete 3 w:y:;ok 4 10"),
    "two deletions have one version": (
        "", A + "delete 7 w:x:;ok 8 11;delete 3 w:x:;ok 9 11;get 4;ok 5 0 r:x::0"),
    "an overwritten value": ("stale read", B + "get 5;ok 6 0 r:x:a:0"),
    "a missing key": ("stale read", A + "get 3;ok 4 0 r:x::0"),
    "a missing key that is deleted later": (
        "stale read", A + "get 3;ok 4 0 r:x::0;delete 5 w:x:;ok 6 11"),
    "a missing key that was deleted earlier": (
        "stale read", "delete 0 w:x:;ok 0 0;" + A + "get 3;ok 4 0 r:x::0"),
    "a missing key whose deletion has failed": (
        "stale read", A + "delete 3 w:x:;failed 4 0;get 5;ok 6 0 r:x::0"),
    "a deletion that misses its key": ("stale read", A + "delete 3 w:x:;ok 4 0 r:x::0"),
    "a listing without a key": ("stale read", A + "list 3 l:;ok 4 0"),
    "a deleted value": ("stale read", A + "delete 3 w:x:;ok 4 11;get 5;ok 6 0 r:x:a:10"),
    "a value after a deletion without a version": (
        "stale read", A + "delete 3 w:x:;ok 4 0;get 5;ok 6 0 r:x:a:10"),
    "the old value after the new one": (
        "stale read", A + "put 3 w:x:b;get 4;ok 5 0 r:x:b:11;get 6;ok 7 0 r:x:a:10"),
    "the old value after its absence": (
        "stale read", A + "delete 3 w:x:;ok 9 11;get 4;ok 5 0 r:x::0;get 6;ok 7 0 r:x:a:10"),
    "half of an unknown transaction": (
        "stale read", "transaction 1 w:x:a w:y:a;get 2;ok 3 0 r:x:a:10;get 4;ok 5 0 r:y::0"),
    "a torn snapshot": (
        "no snapshot", "transaction 1 w:x:a w:y:a;ok 9 10;snapshot 2;ok 3 0 r:x:a:10 r:y::0"),
    "a lost update": (
        "no snapshot", A + "put_if 3 r:x:a:10 w:x:b;ok 5 11;put_if 3 r:x:a:10 w:x:c;ok 5 12"),
    "write skew": (
        "no snapshot", "transaction 1 r:x::0 w:y:a;ok 3 10;transaction 1 r:y::0 w:x:a;ok 3 11"),
    "a condition on a later commit": (
        "no snapshot", "put 1 w:x:a;ok 5 11;transaction 1 r:x:a:11 w:y:a;ok 5 10"),
    "a version that goes back": ("late commit", A + "put 3 w:y:b;ok 4 9"),
    "a forked table": ("repeated version", A + "put 1 w:y:b;ok 2 10"),
    "a failed put is read": ("aborted read", "put 1 w:x:a;failed 2 0;get 3;ok 4 0 r:x:a:10"),
    "a value from the future": ("early read", "get 0;ok 0 0 r:x:a:10;" + A),
    "a put is applied twice": ("wrong version", A + "get 3;ok 4 0 r:x:a:11"),
    "a value of another key": ("garbage", A + "get 3;ok 4 0 r:y:a:10"),
}


def check(lines):
    return history.violations(history.parse("client", (line + "\n" for line in lines)))


def check_case(wanted, text):
    ktap.equal(" ".join(found.kind for found in check(text.strip(";").split(";"))), wanted)


def simulate(seed, lag):
    """Operation N takes effect at the time 10 N. A read is `lag` operations behind."""
    dice, states, version = random.Random(seed), [{}] * (lag + 1), 1
    for number in range(500):
        begin, end = 10 * number - dice.randrange(30), 10 * number + dice.randrange(30)
        writes = {key: dice.choice(["", f"v{number}", f"v{number}"])
                  for key in dice.sample("xyz", dice.choice([0, 0, 1, 2]))}
        state = states[-1 if writes else -1 - lag]
        reads = [f"r:{key}:{state.get(key, ':0')}" for key in dice.sample("xyz", dice.randrange(3))]
        yield " ".join([f"any {begin}", *reads, *(f"w:{key}:{writes[key]}" for key in writes)])

        outcome = dice.choice(["ok"] * 30 + ["failed", "unknown"]) if writes else "ok"
        applies = outcome == "ok" or outcome == "unknown" and dice.random() < 0.5
        state = states[-1]
        if applies and any(writes[key] or key in state for key in writes):
            version += 1
            state = {key: entry for key, entry in state.items() if key not in writes}
            state |= {key: f"{value}:{version}" for key, value in writes.items() if value}
        states.append(state)

        is_told = outcome == "ok" and (any(writes.values()) or len(writes) == 1 and number % 2)
        yield f"{outcome} {end} {version if is_told else 0}"


def test_a_correct_table_passes():
    for seed in range(30):
        ktap.equal([str(found) for found in check(simulate(seed, 0))], [])


def test_a_lagging_table_fails():
    for seed in range(5):
        ktap.equal({found.kind for found in check(simulate(seed, 5))} & {"stale read"},
                   {"stale read"})


def test_a_report_names_the_operations():
    found, = check((B + "get 5;ok 6 0 r:x:a:0").split(";"))
    ktap.has(str(found), "in: client:5: get 5", "it misses: client:3: put 3 w:x:b -> ok 4 11")


if __name__ == "__main__":
    sys.exit(ktap.run({name: partial(check_case, *case) for name, case in CASES.items()} |
                      ktap.find()))
