# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tables for asyncio; import them from dmring.aio."""
from __future__ import annotations

import asyncio
import inspect
from contextlib import asynccontextmanager, closing, suppress
from functools import partial
from typing import (Any, AsyncIterator, Awaitable, Callable, Generator, Optional, TypeVar, Union,
                    cast)

from dmring._lib import lib
from dmring.errors import ConditionFailed
from dmring.fork import notice_fork
from dmring.lock import UNWIND_SECONDS, LockBase
from dmring.table import TableBase
from dmring.transaction import Text, Transaction
from dmring.watch import Change, WatchBase

T = TypeVar("T")
READ_BATCH = 64     # changes returned before yielding to the event loop


class Watch(WatchBase):
    """A watch for "async for", with the exceptions of dmring.Watch.next(). After Unavailable,
    another loop goes on where that one failed."""

    _returned = 0

    def __aiter__(self) -> Watch:
        return self

    async def __anext__(self) -> Change:
        self._returned += 1
        if not self._returned % READ_BATCH:
            await asyncio.sleep(0)
        try:
            while (change := self._take()) is None:
                await self._readable()
            return change
        except OSError as error:
            self._raise_unless_closed(error)
            raise StopAsyncIteration from None

    async def _readable(self) -> None:
        loop, readable = asyncio.get_running_loop(), asyncio.Event()
        with self._descriptor() as fd:
            loop.add_reader(fd, readable.set)
            try:
                await readable.wait()
            finally:
                loop.remove_reader(fd)


class Lock(LockBase):
    """A lock for "async with"; see Table.lock(). If the lock is lost, the block is cancelled, and
    the statement raises LockLost. It raises ConditionFailed if the timeout passes."""

    _task: Optional[asyncio.Task[Any]] = None   # that is inside the block
    _cancelled = False
    _earlier_cancels = 0

    async def __aenter__(self) -> Lock:
        loop = asyncio.get_running_loop()
        with self._acquiring(lambda: loop.call_soon_threadsafe(self._cancel)) as acquired:
            await asyncio.wrap_future(acquired)
        self._task, self._cancelled = asyncio.current_task(), False
        self._earlier_cancels = self._task.cancelling() if self._task else 0
        return self

    def _cancel(self) -> None:
        if self._task and self._held().lost.is_set() and not self._cancelled:
            self._cancelled = self._task.cancel()

    async def __aexit__(self, kind: object, *_: object) -> None:
        task, self._task = self._task, None
        released = asyncio.wrap_future(self._let_go())
        only_ours = self._cancelled and task and task.uncancel() <= self._earlier_cancels
        if not kind or (only_ours and kind is asyncio.CancelledError):
            await released
            return
        with suppress(OSError):
            await asyncio.wait_for(released, UNWIND_SECONDS)


class Table(TableBase):
    """dmring.Table for asyncio. Open it with "async with" or "await". Reads never wait, so they
    are plain methods. The outcome of a write that is cancelled is unknown."""

    def __await__(self) -> Generator[Any, None, Table]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Table:
        self._opened = self._opened or await self._run(partial(self._open, self.timeout))
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """As close(), which blocks while another process copies the table from this one"""
        await asyncio.shield(asyncio.to_thread(self.close))

    async def _run(self, job: Callable[[], T]) -> T:
        notice_fork()
        return await asyncio.wrap_future(self._workers.submit(job))

    async def put(self, key: Text, value: Text, *, ttl: Optional[float] = None,
                  lease: bool = False, if_version: Optional[int] = None) -> int:
        """As dmring.Table.put()"""
        return await self._run(self._put(key, value, ttl, lease, if_version))

    async def delete(self, key: Text, *, if_version: Optional[int] = None) -> int:
        """Delete the key, if it exists"""
        return await self._run(self._delete(key, if_version))

    async def delete_prefix(self, prefix: Text, *, everything: bool = False) -> int:
        """Atomically delete all keys that start with prefix. An empty one needs everything."""
        return await self._run(self._delete_prefix(prefix, everything))

    async def sync(self) -> int:
        """Wait until reads see all that was committed anywhere before this call"""
        return await self._run(self._job(lib.dmring_table_sync))

    @asynccontextmanager
    async def transaction(self) -> AsyncIterator[Transaction]:
        """As dmring.Table.transaction()"""
        await self._run(self._catch_up())
        with closing(Transaction(self._table)) as txn:
            yield txn
            await self._run(self._commit(txn))

    async def transact(self, function: Callable[[Transaction], Union[Awaitable[T], T]]) -> T:
        """As dmring.Table.transact(); function may be a coroutine function"""
        await self._run(self._catch_up())
        pauses = self._pauses()
        while True:
            await asyncio.sleep(next(pauses))
            with closing(Transaction(self._table)) as txn:
                result = function(txn)
                if inspect.isawaitable(result):
                    result = await result
                try:
                    await self._run(self._commit(txn))
                except ConditionFailed:
                    continue
                return cast(T, result)

    def watch_prefix(self, prefix: Text = b"", *, since: int = 0) -> Watch:
        """As dmring.Table.watch_prefix()"""
        return Watch(self._table, prefix, since or self.version)

    def lock(self, key: Text, value: Text = b"", *, timeout: Optional[float] = None) -> Lock:
        """Return a lock for "async with". timeout: how long to wait for other holders."""
        return Lock(self._claim(key, value), timeout)
