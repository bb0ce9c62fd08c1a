# SPDX-License-Identifier: LGPL-2.1-or-later
"""What a Ring has taken from the library, and a reader or a handler has yet to get."""
from __future__ import annotations

import errno
from collections import deque
from time import monotonic
from typing import Any, Callable, Optional, Union

from dmring.base import LOG, Message, has_expired
from dmring.connection import DATA, REQUEST

FULL_COUNT = 1000       # with so many messages or bytes, further ones should stay in the ring
FULL_BYTES = 4 << 20
SHARED_BYTES = 14 << 20     # the same, if that would delay other subscriptions
UNREAD_MAX = 16 << 20   # bytes that are kept if the reader may never come
MESSAGE_COST = 256      # bytes that a message takes besides its data and headers
STUCK_SECONDS = 1       # as the ring's default for a reader that has stopped
DROPPED = "messages were dropped while nothing read them"

Item = Union[Message, OSError]
Key = tuple[bytes, bool]    # of a subscription: its topic, and whether that is a prefix


def _size(message: Message) -> int:
    return len(message.data) + len(message._headers)


class Inbox:
    """A queue of messages, requests and gaps, which drops the oldest beyond UNREAD_MAX"""

    def __init__(self) -> None:
        self.items: deque[Item] = deque()
        self.requests = 0                               # among the items
        self.waiters: list[Callable[[], object]] = []   # each wakes a reader
        self.is_ended = False                           # its subscription is
        self.has_reported_end = False
        self._bytes = 0
        self._has_dropped = False                       # get() has yet to report that
        self._moved_at = 0.0                            # when the first item became the first

    def is_full(self) -> bool:
        """Should the senders wait?"""
        return len(self.items) >= FULL_COUNT or self._bytes >= FULL_BYTES

    def needs_pause(self) -> bool:
        """Should even the other subscriptions wait? They never wait for a reader that is stuck."""
        return self._bytes >= SHARED_BYTES and monotonic() - self._moved_at < STUCK_SECONDS

    def put(self, item: Item) -> None:
        """Append the item"""
        self.items.append(item)
        self._bytes += MESSAGE_COST
        if isinstance(item, Message):
            self._bytes += _size(item)
            self.requests += item.kind is REQUEST

        if len(self.items) == 1:
            self._moved_at = monotonic()
            self.wake()
        elif self._bytes > UNREAD_MAX:
            self._drop_oldest()

    def get(self) -> Optional[Message]:
        """Remove the first item. Raises a gap, and returns None for an expired request."""
        self._moved_at = monotonic()
        if self._has_dropped:
            self._has_dropped = False
            raise OSError(errno.EOVERFLOW, DROPPED)

        item = self._pop()
        if not isinstance(item, Message):
            raise type(item)(*item.args)    # other inboxes have the same object
        return None if item.kind is REQUEST and has_expired(item) else item

    def discard(self, is_unwanted: Callable[[Message], bool]) -> int:
        """Remove such broadcast messages, and return their number"""
        count = len(self.items)
        for _ in range(count):
            item = self.items.popleft()
            if isinstance(item, Message) and item.kind is DATA and is_unwanted(item):
                self._bytes -= MESSAGE_COST + _size(item)
            else:
                self.items.append(item)

        if self._has_dropped and not self.items:    # readers look for an item
            self._has_dropped = False
            self.put(OSError(errno.EOVERFLOW, DROPPED))
        return count - len(self.items)

    def clear(self) -> None:
        """Remove all items"""
        self.items.clear()
        self.requests = self._bytes = 0
        self._has_dropped = False

    def wake(self) -> None:
        """End all waits"""
        for waiter in tuple(self.waiters):
            waiter()

    def _pop(self) -> Item:
        item = self.items.popleft()
        self._bytes -= MESSAGE_COST
        if isinstance(item, Message):
            self._bytes -= _size(item)
            self.requests -= item.kind is REQUEST
        return item

    def _drop_oldest(self) -> None:
        """An older gap becomes part of this one."""
        while self._bytes > UNREAD_MAX:
            self._pop()

        had_dropped, self._has_dropped = self._has_dropped, True
        if not had_dropped:
            self._warn()

    def _warn(self) -> None:
        LOG.warning("dropping the oldest messages because nothing reads this ring; "
                    "read it, or pass messages=False")


class History(Inbox):
    """Copies of the latest messages and gaps"""

    def _warn(self) -> None:
        """Nobody may ever want them."""


class Feed(Inbox):
    """The inbox of one subscription. is_running: its handler has a task or a thread."""

    def __init__(self, key: Key, handler: Any = None, on_gap: Any = None) -> None:
        super().__init__()
        self.key, self.handler, self.on_gap = key, handler, on_gap
        self.is_running = False

    def __str__(self) -> str:
        topic, is_prefix = self.key
        return f'{"prefix" if is_prefix else "topic"} "{topic.decode(errors="backslashreplace")}"'

    def matches(self, item: Item) -> bool:
        """A gap concerns every subscription."""
        if not isinstance(item, Message):
            return True
        topic, is_prefix = self.key
        return item.topic is not None and (item.topic.startswith(topic) if is_prefix
                                           else item.topic == topic)

    def next_call(self) -> tuple[Any, Any]:
        """Remove the first item. Returns the function to call or None, and its argument."""
        try:
            return self.handler, self.get()
        except OSError as gap:
            return self.on_gap, gap

    def _warn(self) -> None:
        LOG.warning("dropping the oldest messages of %s because its %s has stopped", self,
                    "handler" if self.handler else "reader")
