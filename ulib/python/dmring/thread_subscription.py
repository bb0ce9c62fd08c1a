# SPDX-License-Identifier: LGPL-2.1-or-later
"""The subscriptions of a blocking Ring."""
from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, Iterator, Optional

from dmring.base import Message
from dmring.dispatcher import Dispatcher
from dmring.inbox import Feed, Key
from dmring.subscription import SubscriptionBase

if TYPE_CHECKING:
    from dmring.ring import Ring


class Subscription(SubscriptionBase):
    """The result of Ring.subscribe(). Leaving "with" ends it.

    Without a handler, read it with "for" or next(). Its messages then no longer go to the Ring's
    own reader, and it ends when the program drops this object."""

    def __init__(self, ring: Ring, key: Key, handler: Any, on_gap: Any) -> None:
        super().__init__(ring._router, key, handler, on_gap)
        self._ring = ring
        self._router.start(key, self._route)

    def __iter__(self) -> Iterator[Message]:
        """Iterate over its messages until unsubscribe(), close() or the end of a drain"""
        self._open()
        return self._ring._loop(partial(self.next))

    def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Like Ring.next(), for this subscription's messages and for gaps"""
        dispatcher, feed = self._open()
        return dispatcher.next(feed, timeout)

    def unsubscribe(self) -> None:
        """End it, unless it has ended.

        Its handler gets no further message. A reader still gets those that have arrived."""
        self._router.remove(self._key, self._route)
        self._router.apply_unless_closed(self._key)

    def __enter__(self) -> Subscription:
        return self

    def __exit__(self, *_: object) -> None:
        self.unsubscribe()

    def _open(self) -> tuple[Dispatcher, Feed]:
        dispatcher = self._ring._dispatch()
        with self._ring._connection.routing:
            return dispatcher, self._feed()
