# SPDX-License-Identifier: LGPL-2.1-or-later
"""A lookup of a Cache that has missed, and the load that other callers may share with it."""
from __future__ import annotations

import errno
from concurrent.futures import Future
from contextlib import contextmanager
from typing import Any, Iterator, Optional

from dmring.base import now
from dmring.request import SERVING

HIT, LOAD, JOIN, BYPASS, WAIT = range(5)    # the results of dmring_cache_lookup()


class Load:
    """One attempt of a lookup. Call finish() whatever happens.

    owner: the thread's ID or the task that runs the loader.
    entry, error: once it is done, it has one of these, unless its owner was interrupted."""

    def __init__(self, core: Any, key: Any, owner: object, reloads: bool) -> None:
        self.key, self.owner = key, owner
        self.entry: Optional[tuple[Any, Any]] = None
        self.error: Optional[Exception] = None
        self.done: Future[None] = Future()
        self.done.set_running_or_notify_cancel()    # a cancelled waiter must not cancel it
        self._core, self._state, self._reloads = core, bytearray(), reloads

    def look_up(self) -> tuple[int, Any, float]:
        """Return the library's result, the entry or load that it has found, and a time to wait"""
        result, found, seconds = self._core.look_up(self.key, self, self._state, self._reloads)

        # Different keys can have one text, such as 7 and "7". They share only their invalidations.
        if (result == HIT and found[0] != self.key) or (result == JOIN and not self._fits(found)):
            self._reloads = True
            return self.look_up()
        return result, found, seconds

    def _fits(self, other: Load) -> bool:
        """A blocking caller may run in the thread of the owner's event loop, and stop that."""
        if isinstance(self.owner, int) and not isinstance(other.owner, int):
            return False
        return bool(other.key == self.key and other.owner != self.owner)

    @contextmanager
    def running(self) -> Iterator[None]:
        """The block sets the entry. Others may join, so it inherits no handler's deadline."""
        undo = SERVING.set(None)
        try:
            yield
        except Exception as error:
            self.error = error
            raise
        finally:
            SERVING.reset(undo)

    def finish(self, *_: object) -> None:
        """Store the entry if the library allows that, and wake the callers that have joined"""
        try:
            self._core.finish(self, self._state, self.entry)
        finally:
            self.done.set_result(None)

    def outcome(self) -> Optional[tuple[Any, Any]]:
        """Raise its error. None: it was interrupted or is too slow, so try again."""
        if self.error:
            raise self.error
        return self.entry


def time_to_wait(key: Any, seconds: Optional[float]) -> Optional[float]:
    """Limit a wait for a load to the caller's own deadline. Raises TimeoutError after that."""
    debt = SERVING.get()
    if debt is None or not debt.is_open or debt.deadline is None:
        return seconds

    left = debt.deadline - now()
    if left <= 0:
        raise TimeoutError(errno.ETIMEDOUT, f"the cache has not loaded key {key!r:.100} yet, and "
                           "the deadline of the handler's own request has passed")
    return left if seconds is None else min(seconds, left)
