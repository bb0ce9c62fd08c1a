#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cache of the files in a directory that all hosts share. It works together with cache.c.

cache.py RING DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line"""
import os
import sys
from pathlib import Path

import dmring


def read_value(key: str) -> str:
    """A key without a file has the empty value."""
    return Path(key).read_text("utf-8") if Path(key).exists() else ""


def write_value(key: str, value: str) -> None:
    """The rename keeps readers from seeing half a value."""
    new = Path(f".new{os.urandom(8).hex()}")
    new.write_text(value, "utf-8")
    new.rename(key)


def main(ring: str) -> None:
    """Without a timeout, "set" waits until no cache can return the old value."""
    cache = dmring.Cache(ring, "cache.invalidate", read_value, timeout=None)

    for words in (line.rstrip("\n").split(" ", 2) for line in sys.stdin):
        if words[0] == "set" and len(words) == 3 and words[1].isalnum():
            write_value(words[1], words[2])
            cache.invalidate(words[1])
        elif words[0] == "get" and len(words) == 2 and words[1].isalnum():
            print(cache.get(words[1]), flush=True)
        else:
            print('unknown command; use "get KEY" or "set KEY VALUE"', file=sys.stderr)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    os.chdir(sys.argv[2])
    main(sys.argv[1])
