# SPDX-License-Identifier: GPL-2.0-only
"""The runner's environment variables, which "run-all --help" describes."""

import os
import sys
from typing import NoReturn


def die(message: str) -> NoReturn:
    print(f"{os.path.basename(sys.argv[0])}: {message}", file=sys.stderr)
    sys.exit(2)


def number(name: str) -> int:
    """0 if the variable is not set"""
    value = os.environ.get(name) or "0"
    if not value.isdecimal():
        die(f'{name} is "{value}"; expected a whole number')
    return int(value)


VERBOSE = os.environ.get("V") == "1"
KEEP = os.environ.get("KEEP") == "1"
LONG = os.environ.get("LONG") == "1"
PLATFORM = os.environ.get("PLATFORM", "")
KERNEL = os.environ.get("KERNEL", "")
OTHER_TABLE = os.environ.get("SUITES", "")
JOBS = number("JOBS")
LIMIT = number("LIMIT")
UNTIL = number("UNTIL")

ON_DEBUG = KERNEL == "debug"
SLOWER = 6 if ON_DEBUG else number("DMRING_SLOWER")
MODULE = f"build/{KERNEL}/kmod/dmring.ko" if KERNEL in ("debug", "kcsan") else "kmod/dmring.ko"


def export() -> None:
    """Sets the environment that the suites inherit."""
    # Some suites start this runner. Only selftests/harness/native/run may set DMRING_HOST.
    for name in ("UNTIL", "PLATFORM", "DMRING_HOST"):
        os.environ.pop(name, None)

    os.environ.update(LC_ALL="C", DMRING_MODULE=os.path.abspath(MODULE))
    if KERNEL:
        os.environ["VM_KERNEL"] = KERNEL
    if SLOWER:
        os.environ["DMRING_SLOWER"] = str(SLOWER)
