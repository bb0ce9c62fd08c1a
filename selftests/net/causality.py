#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-only
"""causality.py HISTORY…: a broadcast never arrives before one that its sender had already received

Each file is the history of one process. Only two kinds of lines count:

    got SENDER NUMBER     written after the process has received that message
    sends SENDER NUMBER   written before the process sends that message

A message that never arrives is no violation here. The checks for gaps cover that.
"""

import sys
from pathlib import Path


def steps(path):
    """A kill may have truncated the last line."""
    for line in path.read_text().split("\n")[:-1]:
        if line.startswith(("got ", "sends ")):
            verb, sender, number = line.split()
            yield verb, int(sender), int(number)


def causes_in(path):
    """Yields each sent message, with the last number of each sender since the previous one.

    The sender's own order implies the earlier causes."""
    latest = {}
    for verb, sender, number in steps(path):
        if verb == "sends":
            yield (sender, number), latest
            latest = {}
        latest[sender] = max(number, latest.get(sender, 0))


def late_arrivals(path, causes):
    passed = {}  # by sender: the last message of which an effect has arrived, and that effect
    for verb, sender, number in steps(path):
        if verb != "got":
            continue

        last, effect = passed.get(sender, (-1, ""))
        if number <= last:
            yield f"{path.name}: message {effect} arrived before its cause, {number} of {sender}"
        for origin, cause in causes.get((sender, number), {}).items():
            passed[origin] = max(passed.get(origin, ()), (cause, f"{number} of {sender}"))


def violations(paths):
    causes = {message: latest for path in paths for message, latest in causes_in(path)}
    if not any(latest.keys() - {sender} for (sender, _), latest in causes.items()):
        yield "no message depends on another sender: the check is inconclusive"

    for path in paths:
        yield from late_arrivals(path, causes)


if __name__ == "__main__":
    sys.exit("\n".join(list(violations([Path(name) for name in sys.argv[1:]]))[:20]) or 0)
