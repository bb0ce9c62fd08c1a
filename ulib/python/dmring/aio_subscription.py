# SPDX-License-Identifier: LGPL-2.1-or-later
"""The subscriptions of an aio.Ring."""
from __future__ import annotations

import asyncio
import weakref
from functools import partial
from typing import TYPE_CHECKING, Any, AsyncIterator, Generator, Optional

from dmring.base import Message
from dmring.stream import Key, Stream
from dmring.subscription import SubscriptionBase

if TYPE_CHECKING:
    from dmring.aio import Ring


class Subscription(SubscriptionBase):
    """The result of aio.Ring.subscribe(). Awaiting it waits until it is in effect, and raises its
    error. "async with" awaits it, and ends it on exit.

    Without a handler, read it with "async for" or next(). Its messages then no longer go to the
    Ring's own reader, and it ends when the program drops this object."""

    def __init__(self, ring: Ring, key: Key, handler: Any, on_gap: Any, background: bool) -> None:
        super().__init__(ring._subscriptions, key, handler, on_gap)
        self._ring = ring
        self._started: Optional[asyncio.Future[None]] = None
        if background:
            self._started = ring._operations.change(key, on_failure=self._remove)
        else:
            self._table.start(self._stream)

    def __await__(self) -> Generator[Any, None, Subscription]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Subscription:
        try:
            if self._started:
                await asyncio.shield(self._started)
            await self._ring._take_turns()
        except asyncio.CancelledError:      # the caller does not get this object
            self._end()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.unsubscribe()

    def __aiter__(self) -> AsyncIterator[Message]:
        """Like that of the Ring, for this subscription's messages and for gaps"""
        stream = self._readable()
        return self._ring._iterate(stream, partial(self._next, stream, None))

    async def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Like Ring.next(), for this subscription's messages and for gaps"""
        stream = self._readable()
        task = self._ring._watch(stream)
        stream.reader = task and weakref.ref(task)
        return await self._next(stream, timeout)

    def unsubscribe(self) -> asyncio.Future[None]:
        """End it, unless it has ended. Await the result to wait until the ring knows.

        Its handler gets no further message. A reader still gets those that have arrived."""
        return asyncio.shield(self._end())

    async def _next(self, stream: Stream, timeout: Optional[float]) -> Optional[Message]:
        message = await self._ring._next(stream, timeout)
        if message is None and self._started and self._started.done():
            self._started.result()      # its error has ended the stream
        return message

    def _readable(self) -> Stream:
        if self._stream.since is not None:
            super()._readable()
            self._ring._review()
        return super()._readable()

    def _end(self) -> asyncio.Future[None]:
        self._remove()
        return self._ring._operations.change(self._key)

    def _remove(self) -> None:
        self._table.remove(self._key, self._stream)
        self._ring._review()
