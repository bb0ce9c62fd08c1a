# SPDX-License-Identifier: GPL-2.0-only
"""The commands of caches, for both drivers"""
import asyncio
import errno

import dmring
from common import objects


def _open(command, loader):
    options = {"maxsize": command.max_size, "ttl": command.max_age and command.max_age / 1000,
               "timeout": command.timeout}
    objects[command.id] = dmring.Cache(command.ring, command.topic.decode(), loader,
                                       **{name: value for name, value in options.items() if value})


def _open_blocking(command):
    def load(key):
        try:
            return command.member.call(command.service, key.encode())
        except OSError as error:
            # A program's lookup is interrupted by no Exception, which would be the loader's error.
            raise KeyboardInterrupt if error.errno == errno.ECANCELED else error

    _open(command, load)


def _get(command):
    try:
        for _ in range(command.count or 1):
            command.result["data"] = objects[command.cache].get(command.cache_key)
    except KeyboardInterrupt:
        raise OSError(errno.ECANCELED, "a signal has interrupted the lookup") from None


def _invalidate(command):
    cache = objects[command.cache]
    key = command.cache_key
    return cache.invalidate_all() if key is None else cache.invalidate(key)


def _open_in_loop(command):
    async def load(key):
        return await command.member.call(command.service, key.encode())

    _open(command, load)


async def _aget(command):
    objects[command.id] = asyncio.current_task()
    try:
        for _ in range(command.count or 1):
            command.result["data"] = await objects[command.cache].aget(command.cache_key)
    except asyncio.CancelledError:
        raise OSError(errno.ECANCELED, "the task was cancelled") from None
    finally:
        del objects[command.id]


def _ainvalidate(command):
    cache = objects[command.cache]
    key = command.cache_key
    return cache.ainvalidate_all() if key is None else cache.ainvalidate(key)


BLOCKING = {
    "cache": _open_blocking,
    "cache_get": _get,
    "cache_invalidate": _invalidate,
    "cache_stats": lambda c: c.result.update(objects[c.cache].stats._asdict()),
    "cache_close": lambda c: objects[c.cache].close(),
}
IN_LOOP = {**BLOCKING, "cache": _open_in_loop, "cache_get": _aget, "cache_invalidate": _ainvalidate}
