# SPDX-License-Identifier: LGPL-2.1-or-later
"""Showing the inbox of a slow reader in "ringctl member show" and the metrics."""
from __future__ import annotations

from time import monotonic

from dmring._lib import lib
from dmring.connection import NULL, Connection
from dmring.inbox import Inbox

SAMPLE_SECONDS = 0.25


class LagMeter:
    """Estimates the age of the oldest item. A time in each item would slow every reader down."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._seen_at: dict[int, tuple[float, object]] = {}     # by id(); the item keeps it unique

    def sample(self, inboxes: list[Inbox]) -> bool:
        """Report the longest of these. Returns True if it has items, and needs another sample."""
        items, now = max((inbox.items for inbox in inboxes), key=len, default=()), monotonic()
        self._seen_at = {key: self._seen_at[key] for key in self._seen_at.keys() & map(id, items)}
        if items:
            self._seen_at.setdefault(id(items[-1]), (now, items[-1]))

        age = now - min((at for at, _ in self._seen_at.values()), default=now)
        lib.dmring_buffered_set(self._connection.pointer or NULL, len(items), int(age * 1000))
        return bool(items)
