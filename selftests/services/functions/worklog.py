# SPDX-License-Identifier: GPL-2.0-only
"""Parser and checker for the log that worker.c writes"""

import itertools
from collections import namedtuple

Line = namedtuple("Line", "event time node instance token run")


def read(path):
    rows = [line.split() for line in path.read_text().split("\n")[:-1]] if path.exists() else []
    return [Line(event, float(time), *map(int, rest)) for event, time, *rest in rows]


def starts(path):
    return [line for line in read(path) if line.event == "start"]


def check_at_most_one(path):
    """Needs no clock: all runs append to one file, so concurrent runs interleave their lines."""
    runs = [run for run, _ in itertools.groupby(read(path), lambda line: (line.token, line.run))]
    tokens = [token for token, _ in runs]
    assert runs and len(runs) == len(set(runs)), f"{path.stem} ran twice: {runs[:9]}"
    assert tokens[0] and tokens == sorted(tokens), f"fencing tokens of {path.stem}: {tokens}"
    return len(runs)
