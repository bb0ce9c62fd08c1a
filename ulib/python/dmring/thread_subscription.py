# SPDX-License-Identifier: LGPL-2.1-or-later
"""The subscriptions of a blocking Ring."""
from __future__ import annotations

import weakref
from functools import partial
from typing import TYPE_CHECKING, Any, Iterator, Optional

from dmring import green
from dmring.base import Message
from dmring.dispatcher import Dispatcher
from dmring.fork import notice_fork
from dmring.stream import Key, Stream
from dmring.subscription import SubscriptionBase

if TYPE_CHECKING:
    from dmring.ring import Ring


class Subscription(SubscriptionBase):
    """The result of Ring.subscribe(). Leaving "with" ends it.

    Without a handler, read it with "for" or next(). Its messages then no longer go to the Ring's
    own reader, and it ends when the program drops this object."""

    def __init__(self, ring: Ring, key: Key, handler: Any, on_gap: Any) -> None:
        super().__init__(ring._subscriptions, key, handler, on_gap)
        self._ring = ring
        self._table.start(self._stream)

    def __iter__(self) -> Iterator[Message]:
        """Iterate over its messages until unsubscribe(), close() or the end of a drain"""
        return self._ring._loop(partial(self._next, None), self._open()[1])

    def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Like Ring.next(), for this subscription's messages and for gaps"""
        self._stream.reader = weakref.ref(green.current_task())
        return self._next(timeout)

    def _next(self, timeout: Optional[float]) -> Optional[Message]:
        notice_fork()
        if self._stream.handler is None and (message := self._stream.pop()):
            return message

        dispatcher, stream = self._open()
        return dispatcher.next(stream, timeout)

    def unsubscribe(self) -> None:
        """End it, unless it has ended.

        Its handler gets no further message. A reader still gets those that have arrived."""
        self._table.remove(self._key, self._stream)
        self._table.apply_unless_closed(self._key)

    def __enter__(self) -> Subscription:
        return self

    def __exit__(self, *_: object) -> None:
        self.unsubscribe()

    def _open(self) -> tuple[Dispatcher, Stream]:
        return self._ring._dispatch(), self._readable()
