# SPDX-License-Identifier: LGPL-2.1-or-later
"""What an aio.Ring has taken from the library, and "async for" has yet to return."""
from __future__ import annotations

import asyncio
import errno
from collections import deque
from contextlib import suppress
from typing import Optional, Union

from dmring._lib import ffi, lib
from dmring.base import LOG, Message, has_expired
from dmring.connection import DATA, REQUEST

FULL_COUNT = 1000       # with so many messages or bytes, further ones should stay in the ring
FULL_BYTES = 4 << 20
UNREAD_MAX = 16 << 20   # bytes that are kept if "async for" may never come
MESSAGE_COST = 256      # bytes that a message takes besides its data
SKIPPED = ffi.string(lib.dmring_gap_str(lib.DMRING_GAP_SLOW)).decode()


class Inbox:
    """A queue of messages, requests and gaps, which drops the oldest beyond UNREAD_MAX"""

    def __init__(self) -> None:
        self.items: deque[Union[Message, OSError]] = deque()
        self.requests = 0                           # among the items
        self.waiting = 0                            # readers in wait()
        self._bytes = 0
        self._has_dropped = False                   # get() has yet to report that
        self._changed = asyncio.Event()

    def is_full(self) -> bool:
        """Should the senders wait?"""
        return len(self.items) >= FULL_COUNT or self._bytes >= FULL_BYTES

    def put(self, item: Union[Message, OSError]) -> None:
        """Append the item"""
        if not self.items:
            self.wake()
        self.items.append(item)
        self._bytes += MESSAGE_COST
        if isinstance(item, Message):
            self._bytes += len(item.data)
            self.requests += item.kind is REQUEST

        while self._bytes > UNREAD_MAX:
            if not self._has_dropped:
                LOG.warning("dropping the oldest messages because nothing reads this ring; "
                            "read with \"async for\", or pass messages=False")
            self._has_dropped = False
            with suppress(OSError):     # an older gap becomes part of this one
                self.get()
            self._has_dropped = True

    def put_gap(self, gap: OSError) -> None:
        """Append a gap"""
        if gap.strerror == SKIPPED:
            self._discard_messages()
        self.put(gap)

    def put_event(self, message: Message) -> None:
        """Append an event, which may be a gap"""
        data = bytearray(message.data)
        event = ffi.from_buffer("struct dmring_ev *", data)
        if event.what == lib.DMRING_EV_GAP and event.reason == lib.DMRING_GAP_SLOW:
            event.arg += self._discard_messages()
        self.put(message._replace(data=bytes(data)))

    def _discard_messages(self) -> int:
        """A slow listener would get its gap minutes late. Returns the number of messages."""
        count = len(self.items)
        for _ in range(count):
            item = self.items.popleft()
            if isinstance(item, Message) and item.kind is DATA:
                self._bytes -= MESSAGE_COST + len(item.data)
            else:
                self.items.append(item)
        return count - len(self.items)

    def get(self) -> Optional[Message]:
        """Remove the first item. Raises a gap, and returns None for an expired request."""
        if self._has_dropped:
            self._has_dropped = False
            raise OSError(errno.EOVERFLOW, "messages were dropped while nothing read them")

        item = self.items.popleft()
        if not isinstance(item, Message):
            self._bytes -= MESSAGE_COST
            raise item

        self._bytes -= MESSAGE_COST + len(item.data)
        if item.kind is not REQUEST:
            return item
        self.requests -= 1
        return None if has_expired(item) else item

    async def wait(self) -> None:
        """Wait for the first item, or for wake()"""
        self._changed.clear()
        self.waiting += 1
        try:
            await self._changed.wait()
        finally:
            self.waiting -= 1

    def wake(self) -> None:
        """End all waits"""
        self._changed.set()
