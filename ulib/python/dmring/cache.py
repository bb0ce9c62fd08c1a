# SPDX-License-Identifier: LGPL-2.1-or-later
"""A cache in each process, with invalidation across the cluster."""
from __future__ import annotations

import _thread
import asyncio
import inspect
import math
import threading
import time
from concurrent import futures
from contextlib import contextmanager, suppress
from typing import (Any, Awaitable, Callable, Generic, Iterator, NamedTuple, Optional, TypeVar,
                    Union, cast, overload)

from dmring.cache_link import PENDING, TRUSTED, Link, Lookup, Outbox, unconfirmed
from dmring.cache_store import EVERYTHING, Entry, Load, Store, tag_of
from dmring.fork import notice_fork
from dmring.linger import Confirming, logged
from dmring.resource import Renewable

K = TypeVar("K")
V = TypeVar("V")
TOPIC_MAX = 255     # bytes
TURN_PAUSE = 0.0002     # seconds between the attempts of a lookup that gets PENDING


class CacheStats(NamedTuple):
    """The counts of one process. A bypass is a lookup while the entries could not be trusted."""
    hits: int
    misses: int
    bypasses: int
    size: int


class _Local:
    """What one process has of a Cache"""

    def __init__(self, link: Link, store: Store) -> None:
        self.link = link
        self.outbox = Outbox(link)
        # Protects the rest. gevent does not replace this lock, and no loader runs under it.
        self._lock = getattr(_thread, "RLock")()
        self._store = store
        self._hits = self._misses = self._bypasses = 0

    def look_up(self, key: Any, caller: object,
                lookup: Lookup) -> tuple[Union[Entry, Load, None], bool]:
        """Return an entry or a load, and whether the caller must run that load.

        After None, the caller must pause and try again."""
        tag = tag_of(key)
        self.link.check_open()

        with self._lock:
            trust = self.link.catch_up(self._store.drop, lookup)
            if trust is PENDING:
                return None, False
            if trust is not TRUSTED:
                self._bypasses += 1
                return self._store.begin(tag, key, caller, may_store=False), True

            found = self._store.find(tag, key) or self._store.find_load(tag, key, caller)
            if found:
                self._hits += 1
                return found, False

            self._misses += 1
            return self._store.begin(tag, key, caller, may_store=True), True

    @contextmanager
    def loading(self, load: Load) -> Iterator[None]:
        """The block sets the load's entry."""
        try:
            yield
        except Exception as error:
            load.error = error
            raise
        finally:
            with self._lock:
                self._store.end(load)
            load.done.set_result(None)

    def drop(self, tag: bytes) -> None:
        """Apply an invalidation of this process"""
        self.link.check_open()
        with self._lock:
            self._store.drop(tag)

    def close(self) -> None:
        """Leave the ring, and free the entries"""
        self.link.close()
        with self._lock:
            self._store.drop(EVERYTHING)

    def stats(self) -> CacheStats:
        """Return the counts"""
        with self._lock:
            return CacheStats(self._hits, self._misses, self._bypasses, len(self._store))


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
        self._maxsize, self._ttl = maxsize, ttl
        self._is_closed = False
        super().__init__()

    def get(self, key: K) -> V:
        """Return the cached value, or that of the loader. Do not modify it: callers share it.

        Concurrent lookups of a key share one call of the loader, and its exception, for the first
        5 s of that call. A value is not stored if its key was invalidated during the load."""
        local, lookup = self._local, Lookup()
        if local.link.must_connect():
            local.link.connect()

        while True:
            found, must_load = local.look_up(key, threading.get_ident(), lookup)
            if isinstance(found, Entry):
                return cast(V, found.value)
            if found is None:
                time.sleep(TURN_PAUSE)
                continue

            if must_load:
                with local.loading(found):
                    found.entry = Entry(key, self._load(key), found.expires)
            else:
                futures.wait([found.done], found.patience())
            if entry := _outcome(found):
                return cast(V, entry.value)

    async def aget(self, key: K) -> V:
        """Like get(), for asyncio. A loader that is no coroutine function runs in a thread."""
        local, lookup = self._local, Lookup()
        if local.link.must_connect():
            await asyncio.to_thread(local.link.connect)

        while True:
            found, must_load = local.look_up(key, asyncio.current_task(), lookup)
            if isinstance(found, Entry):
                return cast(V, found.value)
            if found is None:
                await asyncio.sleep(TURN_PAUSE)
                continue

            if must_load:
                with local.loading(found):
                    found.entry = Entry(key, await self._aload(key), found.expires)
            else:
                with suppress(TimeoutError):
                    async with asyncio.timeout(found.patience()):
                        await asyncio.wrap_future(found.done)
            if entry := _outcome(found):
                return cast(V, entry.value)

    def invalidate(self, key: K) -> None:
        """Remove the key from all caches with this topic. Commit the change of its value first.

        No lookup that starts after this has returned gets the old value, in any process on any
        host. If a host has just failed, this waits until that host has stopped using its entries.

        After TimeoutError or an interruption, this cache has dropped the key, but others may keep
        it. A thread then goes on sending the invalidation, until close() or the process's end."""
        self._invalidate(tag_of(key))

    def invalidate_all(self) -> None:
        """Like invalidate(), for all keys"""
        self._invalidate(EVERYTHING)

    async def ainvalidate(self, key: K) -> None:
        """Like invalidate(), for asyncio. The invalidation goes on if the task is cancelled."""
        await self._ainvalidate(tag_of(key))

    async def ainvalidate_all(self) -> None:
        """Like ainvalidate(), for all keys"""
        await self._ainvalidate(EVERYTHING)

    @property
    def stats(self) -> CacheStats:
        """The counts of this process"""
        return self._local.stats()

    def close(self) -> None:
        """Leave the ring, and free the entries. Later calls raise OSError.

        It waits up to 5 s for an invalidation whose caller was interrupted or cancelled, and then
        raises TimeoutError. The end of the program waits too."""
        self._close(time.monotonic())

    def _abort(self) -> None:
        with logged():
            self._close(-math.inf)

    def _close(self, began: float) -> None:
        self._is_closed = True
        try:
            self._local.outbox.linger(began)
        finally:
            self._local.close()

    @property
    def _local(self) -> _Local:
        notice_fork()
        return self._own

    def _start_in_process(self) -> None:
        self._own = _Local(Link(self._ring, self._topic), Store(self._maxsize, self._ttl))
        if self._is_closed:
            self._own.close()

    def _leave_ring(self) -> None:
        self._local.close()
        self._start_in_process()

    def _load(self, key: K) -> Any:
        value = self._loader(key)
        if inspect.iscoroutine(value):
            value.close()
            raise TypeError('the loader of this cache is asynchronous; use "await cache.aget(key)"')
        return value

    async def _aload(self, key: K) -> Any:
        if inspect.iscoroutinefunction(self._loader):
            return await self._loader(key)

        value = await asyncio.to_thread(self._loader, key)
        return await value if inspect.isawaitable(value) else value

    def _invalidate(self, tag: bytes) -> None:
        local = self._local
        local.drop(tag)

        try:
            local.link.send([tag], self.timeout)
        except TimeoutError as error:
            local.outbox.add(tag)
            raise unconfirmed(local.link, error.strerror) from None
        except OSError:
            raise       # another attempt would fail too
        except BaseException:
            local.outbox.unreported = local.outbox.add(tag)
            raise

    async def _ainvalidate(self, tag: bytes) -> None:
        local = self._local
        local.drop(tag)

        sent = local.outbox.unreported = local.outbox.add(tag)
        try:
            async with asyncio.timeout(self.timeout):
                await asyncio.wrap_future(sent)
        except TimeoutError:
            if local.outbox.unreported is sent:
                local.outbox.unreported = None
            raise unconfirmed(local.link, 'see "ringctl health"') from None


def _outcome(load: Load) -> Optional[Entry]:
    """Raise the load's error. None: it was interrupted or is too slow, so try again."""
    if load.error:
        raise load.error
    return load.entry
