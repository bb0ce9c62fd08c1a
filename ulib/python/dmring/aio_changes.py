# SPDX-License-Identifier: LGPL-2.1-or-later
"""The changes of an aio.Ring's subscriptions that the library has yet to apply."""
from __future__ import annotations

import asyncio
import errno
import math
from contextvars import Context
from time import monotonic
from typing import Callable, Iterator, NamedTuple, Optional

from dmring.base import Message
from dmring.connection import Connection
from dmring.inbox import Key
from dmring.router import Router


class Change(NamedTuple):
    """asyncio logs the error of a future that nobody awaits."""
    key: Key
    future: asyncio.Future[None]
    on_failure: Optional[Callable[[], object]]


class Changes:
    """The library applies them in their order, and announces each with a reply.

    last: the future of the last one, until that is applied"""

    def __init__(self, connection: Connection, router: Router, cookies: Iterator[int]) -> None:
        self.last: Optional[asyncio.Future[None]] = None
        self._connection, self._router, self._cookies = connection, router, cookies
        self._loop = asyncio.get_running_loop()
        self._pending: dict[int, Change] = {}       # by cookie
        router.defer = self._defer

    def start(self, key: Key,
              on_failure: Optional[Callable[[], object]] = None) -> asyncio.Future[None]:
        """Make the ring agree with the router about the key"""
        connection, cookie = self._connection, next(self._cookies)
        change = Change(key, self._loop.create_future(), on_failure)
        if connection.end or connection.closed:
            self._apply_now(change)
        elif result := connection.start_change(*key, self._router.wants(key), cookie):
            self._finish(change, connection.failure(result))
        else:
            self._pending[cookie], self.last = change, change.future
        return change.future

    def announce(self, reply: Message) -> None:
        """Take a reply, which need not be for a change. The ring may have agreed already."""
        if change := self._pending.pop(reply.ref, None):
            is_applied = reply.error in (0, errno.EEXIST, errno.ENOENT)
            why = reply.data.decode(errors="replace")
            self._finish(change, None if is_applied else OSError(reply.error, why))

    def end(self) -> None:
        """No further reply will be read."""
        pending, self._pending = self._pending, {}
        for change in pending.values():
            self._apply_now(change)

    async def wait(self, end: float) -> None:
        """What follows a subscription must not overtake it."""
        if self.last:
            seconds = None if end == math.inf else end - monotonic()
            if not (await asyncio.wait([self.last], timeout=seconds))[0]:
                raise TimeoutError(errno.ETIMEDOUT, "timed out waiting for earlier subscriptions")

    def _apply_now(self, change: Change) -> None:
        try:
            self._router.apply_unless_closed(change.key)
        except OSError as error:
            return self._finish(change, error)
        self._finish(change, None)

    def _finish(self, change: Change, error: Optional[OSError]) -> None:
        if self.last is change.future:
            self.last = None

        if error is None:
            change.future.set_result(None)
            return

        change.future.set_exception(error)
        if change.on_failure:
            change.on_failure()

    def _defer(self, job: Callable[[], None]) -> None:
        if not self._loop.is_closed():
            self._loop.call_soon_threadsafe(job, context=Context())
