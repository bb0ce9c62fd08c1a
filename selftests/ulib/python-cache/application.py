# SPDX-License-Identifier: LGPL-2.1-or-later
"""The application of cluster.py, for WSGI and ASGI. Its database is the directory $VALUES.

    /get            returns the cached version of each key, and the cache's counts
    /set/KEY/N      writes that version; returns whether the invalidation was confirmed
"""
import asyncio
import json
import logging
import os
import random
import time
from pathlib import Path

import dmring
from dmring.cache_load import Load

VALUES = Path(os.environ["VALUES"])
KEYS = sorted(path.name for path in VALUES.glob("k*"))
LOAD_SECONDS = 0.1      # the longest time between reading a value and returning it


def store_in_any_case(load, *_, finish=Load.finish):
    """A load is stored although it overlaps an invalidation."""
    finish(load)
    if load.entry:
        again = Load(load._core, load.key, load.owner, reloads=True)
        again.look_up()
        again.entry = load.entry
        finish(again)


if os.environ.get("PLANTED_RACE"):
    Load.finish = store_in_any_case


def load(key):
    version = int((VALUES / key).read_text())
    time.sleep(random.uniform(0, LOAD_SECONDS))
    return version


async def load_in_loop(key):
    version = int((VALUES / key).read_text())
    await asyncio.sleep(random.uniform(0, LOAD_SECONDS))
    return version


def write(key, version):
    new = VALUES / f".{os.urandom(8).hex()}"
    new.write_text(version)
    new.rename(VALUES / key)


def report(used, versions):
    return {"versions": dict(zip(KEYS, versions)), "release": os.environ["RELEASE"],
            "pid": os.getpid(), **used.stats._asdict()}


def answer(path):
    if path == "/get":
        return report(cache, [cache.get(key) for key in KEYS])

    key, version = path.split("/")[2:]
    write(key, version)
    try:
        cache.invalidate(key)
    except TimeoutError:
        return False
    return True


async def answer_in_loop(path):
    if path == "/get":
        return report(loop_cache, await asyncio.gather(*map(loop_cache.aget, KEYS)))

    key, version = path.split("/")[2:]
    write(key, version)
    try:
        await loop_cache.ainvalidate(key)
    except TimeoutError:
        return False
    return True


def application(request, start):
    body = json.dumps(answer(request["PATH_INFO"])).encode()
    start("200 OK", [("Content-Length", str(len(body)))])
    return [body]


async def asgi(scope, receive, send):
    body = json.dumps(await answer_in_loop(scope["path"])).encode()
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": body})


logging.basicConfig()
cache = dmring.Cache("fleet", "versions", load, ttl=None, timeout=2)
loop_cache = dmring.Cache("fleet", "versions", load_in_loop, ttl=None, timeout=2)
cache.get(KEYS[0])      # a server that forks later passes on a cache that is in use
