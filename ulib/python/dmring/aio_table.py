# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tables for asyncio; import them from dmring.aio."""
from __future__ import annotations

import asyncio
import inspect
from concurrent import futures
from contextlib import asynccontextmanager, closing, suppress
from functools import partial
from typing import (Any, AsyncIterator, Awaitable, Callable, Generator, Optional, TypeVar, Union,
                    cast)

from dmring._lib import lib
from dmring.aio_loop import sleep
from dmring.catch_up import Wait, catch_up, timed_out
from dmring.errors import ConditionFailed, NoSuchKey, TimedOut
from dmring.fork import notice_fork
from dmring.lock import UNWIND_SECONDS, LockBase
from dmring.table import TableBase
from dmring.transaction import Entry, Text, Transaction
from dmring.watch import Change, WatchBase

T = TypeVar("T")
READ_BATCH = 64     # changes returned before yielding to the event loop
PLAIN_SECONDS = 0.25    # the longest wait of a plain read; it outlasts the planned stop of a host
PLAIN_HINT = "a plain read must not block the event loop for longer; use \"await table.aget()\""


def _in_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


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

    async def update(self, value: Text) -> None:
        """As dmring.Lock.update()"""
        await self._update(value)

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
    """dmring.Table for asyncio. Open it with "async with" or "await". The outcome of a write
    that is cancelled is unknown.

    aget(), aentry(), aget_prefix(), attl() and transactions let the loop run while they wait. The
    plain reads see the same commits. If they must wait, they hold up the loop for at most 0.25 s,
    and then raise Unavailable until the replica has caught up. With local_reads, they never wait.
    """

    def _start_in_process(self) -> None:
        super()._start_in_process()
        self._overdue: Optional[futures.Future[None]] = None    # the wait of a failed plain read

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
        result = await asyncio.wrap_future(self._workers.submit(job))
        self._overdue = None    # the table works again, even if that wait has yet to return
        return result

    def _wait_to_read(self, key: bytes) -> None:
        seconds = self.timeout
        is_limited = _in_event_loop() and (seconds is None or seconds > PLAIN_SECONDS)
        if is_limited and self._overdue and not self._overdue.done():
            raise timed_out(self.name, PLAIN_SECONDS, PLAIN_HINT)

        future = self._waits.submit(catch_up, self._table, seconds)
        if futures.wait([future], PLAIN_SECONDS if is_limited else seconds).done:
            future.result()
        elif is_limited:
            self._overdue = future
            raise timed_out(self.name, PLAIN_SECONDS, PLAIN_HINT)
        else:
            future.cancel()
            raise timed_out(self.name, seconds)

    async def _wait(self, wait: Optional[Wait]) -> None:
        if not wait:
            return

        seconds = self.timeout
        try:
            async with asyncio.timeout(seconds):
                await asyncio.wrap_future(self._waits.submit(wait, self._table, seconds))
        except TimedOut:
            raise
        except TimeoutError:
            raise timed_out(self.name, seconds) from None

    async def aget(self, key: Text, default: Optional[bytes] = None) -> Optional[bytes]:
        """Return the value, or default if the key does not exist"""
        await self._wait_if_lagging(key)
        try:
            return self._value(key, lib.dmring_table_get_local)
        except NoSuchKey:
            return default

    async def aentry(self, key: Text) -> Entry:
        """Return the value with its version. Raises NoSuchKey."""
        await self._wait_if_lagging(key)
        with closing(Transaction(self._table)) as txn:
            return txn.entry(key)

    async def aget_prefix(self, prefix: Text = b"") -> list[Entry]:
        """Return the entries of one snapshot whose keys start with prefix, in key order"""
        await self._wait_if_lagging(b"")
        with closing(Transaction(self._table)) as txn:
            return txn.get_prefix(prefix)

    async def attl(self, key: Text) -> Optional[float]:
        """Return the seconds until the entry expires, or None if it does not. Raises NoSuchKey."""
        await self._wait_if_lagging(key)
        with closing(Transaction(self._table)) as txn:
            return txn.ttl(key)

    async def _wait_if_lagging(self, key: Text) -> None:
        if self._lags(key):
            await self._wait(catch_up)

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
        """As dmring.Table.sync()"""
        return await self._run(self._job(lib.dmring_table_sync))

    @asynccontextmanager
    async def transaction(self) -> AsyncIterator[Transaction]:
        """As dmring.Table.transaction()"""
        await self._wait(self._transaction_wait())
        with closing(Transaction(self._table)) as txn:
            yield txn
            await self._run(self._commit(txn))

    async def transact(self, function: Callable[[Transaction], Union[Awaitable[T], T]]) -> T:
        """As dmring.Table.transact(); function may be a coroutine function"""
        await self._wait(self._transaction_wait())
        pauses = self._pauses()
        while True:
            await sleep(next(pauses))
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
        """As dmring.Table.watch_prefix(); a plain read, unless the handle has reached since"""
        return Watch(self._table, prefix, self._watch_start(since))

    def lock(self, key: Text, value: Text = b"", *, timeout: Optional[float] = None) -> Lock:
        """Return a lock for "async with". timeout: how long to wait for other holders."""
        return Lock(self._claim(key, value), lambda call: self._run(self._timed(call)), timeout)
