# SPDX-License-Identifier: LGPL-2.1-or-later
"""The reader's end of one queue of the multiplexer."""
from __future__ import annotations

import errno
from collections import deque
from dataclasses import replace
from typing import Any, Callable, Optional

from dmring._lib import lib
from dmring.base import Message, now, topic_in

INBOX = int(lib.DMRING_MUX_INBOX)   # the queue of the Ring's own reader
Key = tuple[bytes, bool]            # of a subscription: its topic, and whether that is a prefix


class Stream:
    """The messages of a subscription, or those of the Ring itself.

    items: what is left of the last batch, which is about a millisecond of work.
    waiters: each wakes a reader.
    since: for a plain subscription, its position in the inbox's history; otherwise None.
    reader: a weak reference to the last task or thread that has called Subscription.next().
    job: the ID of the job that its reader works on, or 0.
    is_running: its handler has a task or a thread."""

    def __init__(self, mux: Any, number: int, key: Key = (b"", False), handler: Any = None,
                 on_gap: Any = None) -> None:
        self.id, self.key, self.handler, self.on_gap = number, key, handler, on_gap
        self.items: deque[Any] = deque()    # each a Message, or the OSError of a gap
        self.waiters: list[Callable[[], object]] = []
        self.since: Optional[int] = None
        self.reader: Any = None
        self.job = 0
        self.is_running = self.is_ended = self.has_reported_end = False
        self._mux = mux

    def __str__(self) -> str:
        if self.id == INBOX:
            return "the Ring itself"

        topic, is_prefix = self.key
        return f'{"prefix" if is_prefix else "topic"} "{topic.decode(errors="backslashreplace")}"'

    def fill(self) -> bool:
        """Return whether it has items. After False, the multiplexer announces the next one."""
        return bool(self.items or self._mux.take(self.id, self.items))

    def pop(self) -> Optional[Message]:
        """Return the next of the items, or None. Raises a gap, and skips expired requests."""
        if self.job:
            self.end_job()

        try:
            while type(item := self.items.popleft()) is Message:
                if item._job:
                    if self._mux.start_job(item._job):
                        return self._begin_job(item)
                elif item.deadline is None or item.deadline > now():
                    return item     # type: ignore[no-any-return]
        except IndexError:
            return None
        raise item

    def _begin_job(self, job: Message) -> Message:
        """Another reader may have begun one meanwhile."""
        earlier, self.job = self.job, job._job
        if earlier:
            self._mux.end_job(earlier)

        topic = topic_in(job._headers)
        return job if topic is None else replace(job, topic=topic)

    def end_job(self, error: object = None) -> None:
        """The reader has finished its job, if any, or has failed with that exception."""
        job, self.job = self.job, 0
        if job and error:
            self._mux.refuse(job, errno.EIO, f"the reader has raised {type(error).__name__}")
        elif job:
            self._mux.end_job(job)

    def get(self) -> Optional[Message]:
        """Like pop(), but None only if the queue is empty too"""
        self.end_job()
        while self.fill():
            if message := self.pop():
                return message
        return None

    def count_messages(self) -> int:
        """Return how many of the items are no gaps"""
        return sum(type(item) is Message for item in self.items.copy())

    def wake(self) -> None:
        """End all waits"""
        waiters, self.waiters = self.waiters, []
        for waiter in waiters:
            waiter()

    def leave_to_parent(self) -> None:
        """In a child process. The parent reads what has arrived, and the child gets a gap."""
        self.items.clear()
        self.waiters, self.is_running, self.job = [], False, 0
