# SPDX-License-Identifier: LGPL-2.1-or-later
"""The subscriptions of an aio.Ring."""
from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING, Any, AsyncIterator, Generator, Optional

from dmring.base import Message
from dmring.inbox import Feed, Key
from dmring.subscription import SubscriptionBase

if TYPE_CHECKING:
    from dmring.aio import Ring


class Subscription(SubscriptionBase):
    """The result of aio.Ring.subscribe(). Awaiting it waits until it is in effect, and raises its
    error. "async with" awaits it, and ends it on exit.

    Without a handler, read it with "async for" or next(). Its messages then no longer go to the
    Ring's own reader, and it ends when the program drops this object."""

    def __init__(self, ring: Ring, key: Key, handler: Any, on_gap: Any, background: bool) -> None:
        super().__init__(ring._router, key, handler, on_gap)
        self._ring = ring
        self._started: Optional[asyncio.Future[None]] = None
        if background:
            self._started = ring._changes.start(key, on_failure=self._remove)
        else:
            self._router.start(key, self._route)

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
        feed = self._feed()
        return self._ring._iterate(feed, partial(self._next, feed, None))

    async def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Like Ring.next(), for this subscription's messages and for gaps"""
        feed = self._feed()
        self._ring._watch(feed)
        return await self._next(feed, timeout)

    def unsubscribe(self) -> asyncio.Future[None]:
        """End it, unless it has ended. Await the result to wait until the ring knows.

        Its handler gets no further message. A reader still gets those that have arrived."""
        return asyncio.shield(self._end())

    async def _next(self, feed: Feed, timeout: Optional[float]) -> Optional[Message]:
        message = await self._ring._next(feed, timeout)
        if message is None and self._started and self._started.done():
            self._started.result()      # its error has ended the feed
        return message

    def _end(self) -> asyncio.Future[None]:
        self._remove()
        return self._ring._changes.start(self._key)

    def _remove(self) -> None:
        self._router.remove(self._key, self._route)
