#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""worker.py RING DIR: a cache for services/ringapp/caches.py, which describes the commands."""
import contextvars
import os
import sys
import threading
import time
from pathlib import Path

import dmring

SLOW_LOAD = 0.3     # seconds
is_slow = contextvars.ContextVar("is_slow", default=False)


def load(key):
    value = Path(key).read_text()
    if is_slow.get():
        time.sleep(SLOW_LOAD)
    return value


def touch(key):
    is_slow.set(True)
    cache.get(key)


os.chdir(sys.argv[2])
cache = dmring.Cache(sys.argv[1], "cache.invalidate", load, timeout=None)

for command, key, *value in map(str.split, sys.stdin):
    if command == "get":
        print(cache.get(key), flush=True)
    elif command == "touch":
        threading.Thread(target=touch, args=[key]).start()
    else:
        new = Path(f".new{os.urandom(8).hex()}")
        new.write_text(*value)
        new.rename(key)
        cache.invalidate(key)
