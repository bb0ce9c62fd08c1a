# SPDX-License-Identifier: LGPL-2.1-or-later
"""A cache in each process, with invalidation across the cluster.

The library has the keys and the rules; see dmring_cache_open(3). native/cache.c has the values."""
from __future__ import annotations

import asyncio
import datetime
import errno
import inspect
import math
import threading
import time
import uuid
from concurrent import futures
from contextlib import suppress
from types import SimpleNamespace
from typing import Any, Awaitable, Callable, Generic, NamedTuple, Optional, TypeVar, overload

from dmring import private
from dmring.aio_loop import sleep
from dmring.base import LOG, encode_name, native, now
from dmring.cache_load import BYPASS, HIT, JOIN, LOAD, WAIT, Load, time_to_wait
from dmring.cache_outbox import Outbox, wait
from dmring.fork import notice_fork
from dmring.linger import Confirming, logged
from dmring.resource import Renewable

K = TypeVar("K")
V = TypeVar("V")
TOPIC_MAX = 255         # bytes
ENTRIES_MAX = 1 << 30
ALL_KEYS = b""
ORPHAN_SECONDS = 5      # nobody waits for a load so long after its first caller has left

_loading: set[asyncio.Task[None]] = set()   # an event loop keeps only weak references


class CacheStats(NamedTuple):
    """The counts of one process. A bypass is a lookup while the entries could not be trusted."""
    hits: int
    misses: int
    bypasses: int
    size: int


class Cache(Confirming, Renewable, Generic[K, V]):
    """A bounded cache in each process, whose keys any process on any host can invalidate.

        users = dmring.Cache("fleet", "users", load_user)
        user = users.get(7)         # in asyncio: await users.aget(7)
        users.invalidate(7)         # after the change is committed; or await users.ainvalidate(7)

    Threads, greenlets and event loops may share a Cache. A child of fork() starts with an empty
    one. It empties itself where invalidations may be missing. While its host cannot know that it
    gets all of them, each lookup calls the loader."""

    @overload
    def __init__(self, ring: str, topic: str, loader: Callable[[K], Awaitable[V]], *,
                 maxsize: int = ..., ttl: Optional[float] = ...,
                 timeout: Optional[float] = ...) -> None: ...

    @overload
    def __init__(self, ring: str, topic: str, loader: Callable[[K], V], *, maxsize: int = ...,
                 ttl: Optional[float] = ..., timeout: Optional[float] = ...) -> None: ...

    def __init__(self, ring: str, topic: str, loader: Callable[[K], Any], *, maxsize: int = 10000,
                 ttl: Optional[float] = 300, timeout: Optional[float] = 10) -> None:
        """This does not wait. Each process connects when it first uses the cache.

        topic: carries the invalidations. All caches of the same data have the same topic.
        loader: returns the value of a key; it may be a coroutine function. A key is a str, bytes,
            int, UUID, None or a tuple of these.
        maxsize: the most entries. The least recently used one makes room.
        ttl: the seconds for which a value is used, from the start of its load. This limits the
            harm of a writer that dies before it has invalidated. None is no limit.
        timeout: the seconds that an invalidation waits until it takes effect."""
        if not 1 <= len(topic.encode()) <= TOPIC_MAX:
            raise ValueError(f"the topic of a cache must have 1 to {TOPIC_MAX} bytes")
        if not callable(loader):
            raise TypeError("the loader of a cache must be a function that takes a key")
        if maxsize < 1:
            raise ValueError("maxsize must be at least 1")
        if ttl is not None and not ttl > 0:
            raise ValueError("ttl must be a positive number of seconds, or None")

        self.timeout = timeout
        self._ring, self._topic, self._loader = ring, topic, loader
        self._maxsize = int(min(maxsize, ENTRIES_MAX))
        self._ttl_ns = -1 if ttl is None or ttl >= 2**63 // 10**9 else math.ceil(ttl * 10**9)
        self._is_closed = False
        self._opened: dict[None, Any] = {}      # has the native cache, from the first use on
        self._hit: Callable[[K], Any] = _no_hit
        super().__init__()

    def get(self, key: K) -> V:
        """Return the cached value, or that of the loader. Do not modify it: callers share it.

        Concurrent lookups of a key share one call of the loader, and its exception, for the first
        5 s of that call. A value is not stored if its key was invalidated during the load.

        A shared call inherits no handler's deadline. A handler that waits for it keeps its own."""
        entry = self._hit(key)
        while not entry:
            entry = self._miss(Load(self._core(), key, threading.get_ident(), entry is False))
        value: V = entry[1]
        return value

    async def aget(self, key: K) -> V:
        """Like get(), for asyncio. A loader that is no coroutine function runs in a thread.

        A shared call has a task of its own, so it goes on if one of its callers is cancelled."""
        entry = self._hit(key)
        while not entry:
            entry = await self._amiss(Load(self._core(), key, asyncio.current_task(),
                                           entry is False))
        value: V = entry[1]
        return value

    def invalidate(self, key: K) -> None:
        """Remove the key from all caches with this topic. Commit the change of its value first.

        No lookup that starts after this has returned gets the old value, in any process on any
        host. If a host has just failed, this waits until that host has stopped using its entries.

        After TimeoutError or an interruption, this cache has dropped the key, but others may keep
        it. A thread then goes on sending the invalidation, until close() or the process's end."""
        self._invalidate(key)

    def invalidate_all(self) -> None:
        """Like invalidate(), for all keys"""
        self._invalidate(ALL_KEYS)

    async def ainvalidate(self, key: K) -> None:
        """Like invalidate(), for asyncio. The invalidation goes on if the task is cancelled."""
        await self._ainvalidate(key)

    async def ainvalidate_all(self) -> None:
        """Like ainvalidate(), for all keys"""
        await self._ainvalidate(ALL_KEYS)

    @property
    def stats(self) -> CacheStats:
        """The counts of this process"""
        core = self._opened.get(None)
        return CacheStats(*core.stats()) if core else CacheStats(0, 0, 0, 0)

    def close(self) -> None:
        """Leave the ring, and free the entries. Later calls raise OSError.

        It waits up to 5 s for an invalidation whose caller was interrupted or cancelled, and then
        raises TimeoutError. The end of the program waits too."""
        self._close(now())

    def _abort(self) -> None:
        with logged():
            self._close(-math.inf)

    def _close(self, began: float) -> None:
        notice_fork()
        self._is_closed = True
        try:
            self._outbox.linger(began)
        finally:
            if core := self._opened.get(None):
                core.close()

    def _start_in_process(self) -> None:
        self._outbox = Outbox()

    def _leave_ring(self) -> None:
        self._hit = _no_hit
        if core := self._opened.pop(None, None):
            core.close()

    def _core(self) -> Any:
        """A module creates its caches before a test makes the rings private."""
        notice_fork()
        if self._is_closed:
            raise OSError(errno.ENOTCONN, f'cache "{self._topic}" on ring "{self._ring}" is closed')
        if core := self._opened.get(None):
            return core

        opts = SimpleNamespace(scope=0)
        private.redirect(opts)
        core = self._opened.setdefault(None, native.Cache(
            encode_name(self._ring), self._topic.encode(), self._maxsize, self._ttl_ns, opts.scope,
            _text_of, _fake_now, _warn))

        self._hit = core.hit
        if self._is_closed:     # by another thread
            core.close()
        return core

    def _miss(self, load: Load) -> Any:
        """Return an entry, or None for another attempt"""
        try:
            result, found, seconds = load.look_up()
            while result == WAIT:
                time.sleep(seconds)
                result, found, seconds = load.look_up()

            if result == LOAD:
                with load.running():
                    load.entry = self._load(load.key)
                return load.entry
        finally:
            load.finish()

        if result == JOIN:
            futures.wait([found.done], time_to_wait(load.key, seconds))
            return _joined(found)
        return found if result == HIT else self._load(load.key)

    async def _amiss(self, load: Load) -> Any:
        task = None
        try:
            result, found, seconds = load.look_up()
            while result == WAIT:
                await sleep(seconds)
                result, found, seconds = load.look_up()

            if result == LOAD:
                task = load.owner = asyncio.create_task(self._run(load))
                task.add_done_callback(load.finish)
        finally:
            if not task:
                load.finish()

        if task:
            return await _await_own(load, task)
        if result == JOIN:
            return await _await_other(found, time_to_wait(load.key, seconds))
        return await self._aload(load.key) if result == BYPASS else found

    async def _run(self, load: Load) -> None:
        with suppress(Exception), load.running():       # the load keeps the exception
            load.entry = await self._aload(load.key)

    def _load(self, key: K) -> tuple[K, Any]:
        value = self._loader(key)
        if inspect.iscoroutine(value):
            value.close()
            raise TypeError('the loader of this cache is asynchronous; use "await cache.aget(key)"')
        return key, value

    async def _aload(self, key: K) -> tuple[K, Any]:
        if inspect.iscoroutinefunction(self._loader):
            return key, await self._loader(key)

        value = await asyncio.to_thread(self._loader, key)
        return key, await value if inspect.isawaitable(value) else value

    def _invalidate(self, key: object) -> None:
        core = self._core()
        number = core.invalidate(key)
        try:
            wait(core, number, self.timeout)
        except TimeoutError:
            self._outbox.watch(core, number).cancel()
            raise
        except OSError:
            raise
        except BaseException:
            self._outbox.unreported = core, number
            self._outbox.watch(core, number).cancel()
            raise

    async def _ainvalidate(self, key: object) -> None:
        core = self._core()
        outbox, number = self._outbox, core.invalidate(key)

        outbox.unreported = core, number
        with suppress(TimeoutError):
            async with asyncio.timeout(self.timeout):
                return await asyncio.wrap_future(outbox.watch(core, number))

        if outbox.unreported == (core, number):
            outbox.unreported = None
        wait(core, number, 0)


def _no_hit(_: object) -> None:
    """A cache has no entries before its first use."""


def _joined(load: Load) -> Any:
    """Return the entry, or None if the caller has time for another attempt"""
    entry = load.outcome()
    if not entry:
        time_to_wait(load.key, None)
    return entry


async def _await_other(load: Load, seconds: Optional[float]) -> Any:
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await asyncio.wrap_future(load.done)
    return _joined(load)


async def _await_own(load: Load, task: asyncio.Task[None]) -> Any:
    """A load that has lost its first caller may hang, so it gets a limit."""
    _loading.add(task)
    task.add_done_callback(_loading.discard)
    try:
        while not task.done():
            await asyncio.wait([task], timeout=time_to_wait(load.key, None))
    finally:
        if not task.done() and not task.get_loop().is_closed():
            task.get_loop().call_later(ORPHAN_SECONDS, task.cancel)

    task.result()
    return load.outcome()


def _text_of(key: object) -> bytes:
    """Return the key as invalidations carry it"""
    if isinstance(key, str):
        return key.encode(errors="surrogatepass")
    if isinstance(key, bytes):
        return key
    if isinstance(key, int):
        return b"%d" % key
    if isinstance(key, uuid.UUID):
        return str(key).encode()
    if isinstance(key, tuple):
        return b":".join(map(_text_of, key))
    if key is None:
        return b"None"

    raise TypeError("a cache key must be a str, bytes, int, UUID, None or a tuple of these, "
                    f"not {type(key).__name__}")


def _fake_now() -> int:
    """Return a test's time (ns). freezegun's time.monotonic() is real for some callers."""
    if datetime.datetime.__module__ != "datetime":
        return round(datetime.datetime.now(datetime.UTC).timestamp() * 10**6) * 1000
    return round(time.monotonic() * 10**9)


def _warn(notice: bytes) -> None:
    LOG.warning("%s", notice.decode(errors="replace"))
