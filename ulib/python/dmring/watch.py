# SPDX-License-Identifier: LGPL-2.1-or-later
"""Watches: the changes of a table, in commit order."""
from __future__ import annotations

import errno
import logging
import os
import select
from contextlib import contextmanager
from typing import Any, Iterator, NamedTuple, Optional

from dmring._lib import ffi, lib
from dmring.errors import HistoryLost, Unavailable, check
from dmring.resource import Closing, Resource
from dmring.base import milliseconds, now
from dmring.transaction import Text, encode, new_batch, records

LOG = logging.getLogger("dmring")
UNREAD_MAX = 4 << 20    # bytes


class Change(NamedTuple):
    """value is None for a deletion. more: the next change belongs to the same transaction."""
    key: bytes
    value: Optional[bytes]
    version: int
    more: bool


class WatchBase(Closing):
    """What the blocking and the asyncio watch share. As a context manager, it is closed on exit.

    All changes up to version have been returned; pass it as "since" to resume elsewhere."""

    def __init__(self, table: Resource, prefix: Text, since: int) -> None:
        def create() -> Any:
            queue = lib.queue_new(table.get(), UNREAD_MAX)
            if queue == ffi.NULL:
                raise OSError(ffi.errno, "cannot watch the table: " + os.strerror(ffi.errno))
            return queue

        self.version = since
        self._prefix = encode(prefix)
        self._batch = new_batch()
        self._unread = records(self._batch)
        self._queue = Resource("watch", create, lib.queue_free, table, lib.queue_wake)
        try:
            self._start()
        except OSError:
            self.close()
            raise

    def close(self) -> None:
        """End the watch, and the iteration over it. Any thread may call this."""
        self._queue.close()

    def _start(self) -> None:
        check(lib.queue_start(self._queue.get(), self._prefix, len(self._prefix), self.version))

    def _resume(self) -> None:
        """The queue was full, or the handle was stale. The table may still know the changes."""
        self.version = max(self.version, self._batch.reached)
        try:
            self._start()
        except HistoryLost as lost:
            why = "it was not read fast enough" if self._batch.reached else lost.strerror
            raise HistoryLost(errno.ERANGE, "the watch has missed changes after version "
                              f"{self.version}: {why}") from None

    def _refill(self) -> bool:
        """Fetch the next batch. Returns False if there is nothing new."""
        self._batch = new_batch()
        lib.queue_take(self._queue.get(), self._batch)
        self._unread = records(self._batch)
        if self._batch.merged:
            LOG.warning("the watch of %r was interrupted; for that time, it reports only the last "
                        "change of each key", self._prefix)

        if self._batch.len or self._batch.stopped:
            return True
        if self._batch.stale:
            raise Unavailable(errno.ESTALE, "cannot resume the watch: this handle is stale")
        return False

    def _take(self) -> Optional[Change]:
        """Return the next change, or None if there is none yet"""
        self._queue.get()
        while (record := next(self._unread, None)) is None:
            if self._batch.stopped:
                self._resume()
            if not self._refill():
                return None
        entry, deleted, more = record
        self.version = self.version if more else entry.version
        return Change(entry.key, None if deleted else entry.value, entry.version, more)

    @contextmanager
    def _descriptor(self) -> Iterator[int]:
        """A descriptor that becomes readable when _take() should be called again"""
        held = self._queue.get()
        try:
            yield held.fd
        finally:
            del held

    def _raise_unless_closed(self, error: OSError) -> None:
        if not self._queue.closed or self._queue.inherited:
            raise error


class Watch(WatchBase):
    """A blocking watch, for one reader. See Table.watch_prefix()."""

    def next(self, timeout: Optional[float] = None) -> Optional[Change]:
        """Return the next change; None after a timeout or close().

        Unavailable: this host has no quorum. A later call goes on where this one failed.
        HistoryLost: the watch has missed changes, and cannot go on."""
        began = now()
        try:
            while (change := self._take()) is None:
                left = None if timeout is None else began + timeout - now()
                with self._descriptor() as fd:
                    poll = select.poll()
                    poll.register(fd, select.POLLIN)
                    if not poll.poll(milliseconds(left)):
                        break
            return change
        except OSError as error:
            self._raise_unless_closed(error)
            return None

    def __iter__(self) -> Iterator[Change]:
        """Iterate over the changes until close() is called"""
        return iter(self.next, None)
