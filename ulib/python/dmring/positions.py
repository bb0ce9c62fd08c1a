# SPDX-License-Identifier: LGPL-2.1-or-later
"""Flush positions: which messages the flush of each task, greenlet or thread answers for.

The library reports a loss once for each thread, and tasks share threads. So each context notes the
number of its first message, and its flush also asks about the messages from there on.

A task may end without a flush, as those of gather() do. The next flush of a context that has sent
nothing then answers for those messages.

One-way requests have Positions of their own, whose numbers are those of dmring_one_way_losses().
Such a request can be lost after a flush, so its sender's Position stays open.
"""
from __future__ import annotations

import math
import weakref
from contextvars import ContextVar
from typing import Any, Optional


class Position:
    """The state of one context.

    first: the number of its first message since its last flush; or else of the next message.
    open_for: its Positions.key while it has such messages, or else None.
    owner: its asyncio task, or None. A new task inherits the Position until it sends.
    """
    __slots__ = "key", "open_for", "first", "owner", "__weakref__"

    def __init__(self, key: Optional[weakref.ref[Positions]], owner: Any = None) -> None:
        self.key, self.first, self.owner = key, 1, owner
        self.open_for: Optional[weakref.ref[Positions]] = None

    def abandon(self, _: object = None) -> None:
        """Its task or its context has ended."""
        if self.open_for and (positions := self.open_for()):
            positions.adopt(self.first)
        self.open_for = self.owner = None

    __del__ = abandon


UNSET = Position(None)
# A context never forgets a variable, so those of ended connections are used again.
_spare_variables: list[ContextVar[Position]] = []


class Positions:
    """The positions for one connection.

    get: returns the caller's Position, which may be that of an earlier connection.
    orphaned: the number of the first message whose sender has ended without a flush."""

    def __init__(self, stays_open: bool = False) -> None:
        self._stays_open = stays_open
        try:
            self._variable = _spare_variables.pop()
        except IndexError:
            self._variable = ContextVar("dmring.position", default=UNSET)
        weakref.finalize(self, _spare_variables.append, self._variable).atexit = False

        self.get = self._variable.get
        self.key = weakref.ref(self)
        self.orphaned = math.inf

    def open(self, first: int, task: Any = None) -> None:
        """The caller is about to send the message with that number. An open Position is kept."""
        position = self._own()
        if position is UNSET or position.owner is not task:
            position = Position(self.key, task)
            self._variable.set(position)
            if task:
                task.add_done_callback(position.abandon)
        if not position.open_for:
            position.open_for, position.first = self.key, first

    def adopt(self, first: int) -> None:
        """The sender of that message has ended without a flush."""
        self.orphaned = min(self.orphaned, first)

    def first_unflushed(self, last: int) -> int:
        """Return the first message that the caller's flush answers for; last + 1 for none"""
        position = self._own()
        first = position.first if position.open_for else max(position.first, self.orphaned)
        return int(min(first, last + 1))

    def settle(self, last: int) -> None:
        """The caller has learned the outcome of its messages up to last."""
        position = self._own()
        if not position.open_for and self.orphaned <= last:
            self.orphaned = math.inf
        if position is not UNSET:
            position.first = last + 1
        if not self._stays_open:
            position.open_for = None

    def _own(self) -> Position:
        position = self.get()
        return position if position.key is self.key else UNSET
