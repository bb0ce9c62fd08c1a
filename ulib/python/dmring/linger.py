# SPDX-License-Identifier: LGPL-2.1-or-later
"""The wait for confirmations when a connection is closed, is collected, or the program ends."""
from __future__ import annotations

import atexit
import errno
import math
import weakref
from contextlib import contextmanager, nullcontext
from typing import Any, Callable, ContextManager, Iterator, Optional, Protocol

from dmring._lib import ffi, lib
from dmring.base import LOG, check, milliseconds, now, time_limit
from dmring.resource import Closing

CLOSE_SECONDS: float = lib.DMRING_LINGER_MS / 1000
STEP_SECONDS = 0.1      # with a stopped daemon, a signal does not end the library's wait
FIRST_PAUSE, LAST_PAUSE = 0.0005, 0.01


class Sender(Protocol):
    """An object whose messages the end of the program waits for"""

    def linger(self, began: float) -> None:
        """Wait, with a bound that counts from began. Raises OSError if something may be lost."""


senders: weakref.WeakSet[Sender] = weakref.WeakSet()


class Linger:
    """The wait of one struct dmring, which outlasts its Connection while calls are in flight.

    seconds: its bound. close: frees the handle, with the result of dmring_detach()."""

    def __init__(self, seconds: Optional[float], close: Callable[[], int]) -> None:
        self._close = close
        self.seconds = math.inf if seconds is None else seconds
        self._closed_at: Optional[float] = None
        self._handle: Any = None    # keeps the member attached from begin() to finish()

    def wait(self, ring: Any, began: float) -> None:
        """Raise OSError if something may be lost. Signal handlers run meanwhile."""
        result = -errno.EINTR
        try:
            while result == -errno.EINTR:
                if not self._poll(ring, began, STEP_SECONDS):
                    # Another thread may have sent since then.
                    result = lib.dmring_linger(ring, time_limit(self._time_left(began)))
            check(result)
        except BaseException:
            self.seconds = 0    # free() must not delay the exception
            raise
        finally:
            del ring

    def begin(self, ring: Any) -> None:
        """The program closes the connection."""
        self._closed_at, self._handle = now(), ring

    def pauses(self) -> Iterator[float]:
        """A task or greenlet sleeps for each of these seconds. Then finish() does not block."""
        pause = FIRST_PAUSE
        while self._poll(self._handle or ffi.NULL, self._closed_at or 0, 0):
            yield pause
            pause = min(2 * pause, LAST_PAUSE)

    def finish(self) -> None:
        """Like wait(), and release the handle of begin()"""
        ring, self._handle = self._handle, None
        try:
            if ring:
                self.wait(ring, self._closed_at or 0)
        finally:
            del ring

    def abort(self) -> None:
        """Like finish(), for an exception: do not wait, and only log a failure"""
        self.seconds = 0
        with logged():
            self.finish()

    def free(self, ring: Any) -> None:
        """Nothing refers to the handle any more. Another thread may have sent during close()."""
        try:
            if lib.dmring_linger_poll(ring, 0):
                with self._unattended():
                    self.wait(ring, now())
        finally:
            if result := self._close():
                with self._unattended():
                    check(result)

    def _unattended(self) -> ContextManager[None]:
        return logged() if self._closed_at else _failing_the_program()

    def _time_left(self, began: float) -> float:
        return began + self.seconds - now()

    def _poll(self, ring: Any, began: float, step: float) -> bool:
        left = self._time_left(began)
        try:
            return left > 0 and bool(lib.dmring_linger_poll(ring, milliseconds(min(left, step))))
        finally:
            del ring


class Confirming(Closing):
    """A base class whose close() raises OSError if something may be lost"""

    def _abort(self) -> None:
        """Close without waiting for confirmations, and only log a failure"""
        raise NotImplementedError

    def __exit__(self, _: object = None, error: object = None, *__: object) -> None:
        if isinstance(error, TimeoutError):     # a timeout ends on time
            return self._abort()

        with logged() if is_failure(error) else nullcontext():
            self.close()


def is_failure(error: object) -> bool:
    """Is an exception on its way that no other one may replace?"""
    return bool(error.code) if isinstance(error, SystemExit) else error is not None


@contextmanager
def logged() -> Iterator[None]:
    """Log an OSError of closing instead of raising it"""
    try:
        yield
    except OSError as error:
        LOG.error("%s", error.strerror)


@contextmanager
def _failing_the_program() -> Iterator[None]:
    """There is no caller that could get the exception."""
    try:
        yield
    except OSError as error:
        LOG.error("%s; the exit status will be 1. Call close() to handle this error",
                  error.strerror)
        check(lib.ring_fail_at_exit())


@atexit.register
def _linger_at_exit() -> None:
    began = now()
    for sender in list(senders):
        with _failing_the_program():
            sender.linger(began)
