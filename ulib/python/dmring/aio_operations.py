# SPDX-License-Identifier: LGPL-2.1-or-later
"""The tasks of an aio.Ring that wait for operations of the multiplexer.

A drained multiplexer takes no operation, but the program may still send and call. Those few
attempts are repeated on the connection itself.
"""
from __future__ import annotations

import asyncio
import errno
import math
from contextlib import suppress
from functools import partial
from typing import Any, Callable, Optional

from dmring._lib import lib
from dmring.aio_loop import call_later, sleep
from dmring.base import Data, Headers, failure, now
from dmring.connection import (ERROR, ID, PAYLOAD, PENDING, POLL_SECONDS, QUORUM_PAUSE, RESULT,
                               TIMED_OUT, TURN_SECONDS, Connection, Mark, Record)
from dmring.stream import Key
from dmring.subscription import Subscriptions


def error_of(result: Record) -> OSError:
    """Convert the result of a failed operation that is no call"""
    return failure(result[ERROR], result[PAYLOAD].decode(errors="replace"))


class Operations:
    """waiting: the future of each pending operation, by ID. Its result is the record."""

    def __init__(self, connection: Connection, subscriptions: Subscriptions) -> None:
        self.waiting: dict[int, asyncio.Future[Record]] = {}
        self.is_open = True     # the multiplexer takes operations
        self._connection, self._subscriptions = connection, subscriptions
        self._loop = asyncio.get_running_loop()

    def finish(self, result: Record) -> None:
        """Take a result. Its task may have been cancelled."""
        future = self.waiting.pop(result[ID], None)
        if future is not None and not future.done():
            future.set_result(result)

    def end(self) -> None:
        """The Ring is closed or has ended, so no further result will be read."""
        self.is_open = False
        why = f'ring "{self._connection.name}" is closed'.encode()
        for number in list(self.waiting):
            self.finish((RESULT, number, -errno.ENOTCONN, lib.DMRING_OUTCOME_UNKNOWN, b"", b"",
                         why))

    def cancel(self, number: int) -> None:
        """Its task no longer waits for it."""
        if self.waiting.pop(number, None):
            self._connection.mux.cancel(number)

    async def wait(self, number: int, end: float) -> None:
        """Wait for a pending operation until the deadline, and raise its error"""
        future = self.waiting[number] = self._loop.create_future()
        expire, timer = self._connection.mux.expire, None
        if end <= now():
            expire(number)
        elif end < math.inf:
            timer = call_later(self._loop, end - now(), expire, number)

        try:
            result = await future
        finally:
            self.cancel(number)
            if timer:
                timer.cancel()

        if result[ERROR]:
            raise error_of(result)

    async def repeat(self, end: float, attempt: Callable[..., int], *args: Any) -> None:
        """Repeat an attempt of the Connection until the deadline, and raise its error"""
        pause = TURN_SECONDS
        while (result := attempt(*args, 0)) in PENDING and now() < end:
            await sleep(pause)
            pause = min(2 * pause, POLL_SECONDS)
        self._connection.check(TIMED_OUT if result in PENDING else result)

    async def answer(self, attempt: Callable[..., int], *args: Any) -> None:
        """Like repeat(), for a reply. The client may still be waiting when the quorum returns."""
        while True:
            try:
                return await self.repeat(math.inf, attempt, *args)
            except OSError as error:
                if error.errno != errno.ENOLINK:
                    raise
            await sleep(QUORUM_PAUSE)

    async def flush(self, end: float, attempt: Callable[..., int], mark: Mark) -> None:
        """Wait until the mark is decided. Only attempt knows which losses concern this task."""
        if mark.last and self.is_open:
            with suppress(OSError):
                if number := self._connection.mux.flush(next(self._connection.ids), mark.last):
                    await self.wait(number, end)
        await self.repeat(end, attempt, mark)

    async def call_directly(self, service: str, data: Data, timeout: Optional[float], flags: int,
                            headers: Headers, as_message: bool) -> Any:
        """Make a call without the multiplexer. Even a pipelined job waits for the ring then."""
        connection = self._connection
        ring, call = connection.pointer, None       # ring outlasts the call
        try:
            call = connection.begin_call(service, data, timeout, flags, 0, headers)
            while lib.dmring_call_wait(call, 0):
                if connection.closed:
                    raise connection.closed_during_call()
                await sleep(TURN_SECONDS)
            return connection.result_of(call, as_message)
        finally:
            if call:
                lib.dmring_call_end(call)
            del ring

    def offers_known(self) -> asyncio.Future[None]:
        """Return a future for the wait until all hosts know the services. It never fails."""
        known: asyncio.Future[None] = self._loop.create_future()
        number = self.is_open and self._connection.mux.offer_wait(next(self._connection.ids))
        if not number:
            known.set_result(None)
            return known

        def finish(_: object) -> None:
            if not known.cancelled():
                known.set_result(None)

        self.waiting[number] = self._loop.create_future()
        self.waiting[number].add_done_callback(finish)
        return known

    def change(self, key: Key,
               on_failure: Optional[Callable[[], object]] = None) -> asyncio.Future[None]:
        """Make the ring agree with the Ring about the key. asyncio logs an unawaited error."""
        applied: asyncio.Future[None] = self._loop.create_future()
        finish = partial(self._finish_change, key, applied, on_failure)
        if not self.is_open:
            finish(None)
            return applied

        try:
            number = self._connection.mux.change(next(self._connection.ids), *key,
                                                 self._subscriptions.wants(key))
        except OSError:
            finish(None)
        else:
            self.waiting[number] = self._loop.create_future()
            self.waiting[number].add_done_callback(finish)
        return applied

    def _finish_change(self, key: Key, applied: asyncio.Future[None],
                       on_failure: Optional[Callable[[], object]], done: Any) -> None:
        try:
            if not (done and self.is_open):
                self._subscriptions.apply_unless_closed(key)
            elif done.result()[ERROR]:
                raise error_of(done.result())
        except OSError as error:
            applied.set_exception(error)
            if on_failure:
                on_failure()
        else:
            applied.set_result(None)
