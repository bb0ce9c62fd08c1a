# SPDX-License-Identifier: LGPL-2.1-or-later
"""Showing the inbox of a slow "async for" in "ringctl member show" and the metrics."""
from __future__ import annotations

from time import monotonic

from dmring._lib import lib
from dmring.aio_inbox import Inbox
from dmring.aio_loop import Timer
from dmring.connection import NULL, Connection

SAMPLE_SECONDS = 0.25


class LagMeter:
    """Samples an inbox until it is empty. A time in each item would slow every listener down."""

    def __init__(self, connection: Connection, inbox: Inbox) -> None:
        self.is_running = False
        self._connection = connection
        self._inbox = inbox
        self._timer = Timer(self._sample)
        self._seen_at: dict[int, tuple[float, object]] = {}     # by id(); the item keeps it unique

    def start(self) -> None:
        """Schedule the next sample"""
        self.is_running = True
        self._timer.set(SAMPLE_SECONDS)

    def _sample(self) -> None:
        items, now = self._inbox.items, monotonic()
        self.is_running = False
        if self._connection.closed:
            return

        self._seen_at = {key: self._seen_at[key] for key in self._seen_at.keys() & map(id, items)}
        if items:
            self._seen_at.setdefault(id(items[-1]), (now, items[-1]))
            self.start()

        age = now - min((at for at, _ in self._seen_at.values()), default=now)
        lib.dmring_buffered_set(self._connection.pointer or NULL, len(items), int(age * 1000))
