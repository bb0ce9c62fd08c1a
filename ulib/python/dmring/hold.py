# SPDX-License-Identifier: LGPL-2.1-or-later
"""The thread that takes a lock, checks that it is still held, and releases it.

A caller that is interrupted or cancelled only sets a flag, so it never leaves a lock behind.
"""
from __future__ import annotations

import errno
import logging
import math
import threading
import time
from concurrent.futures import Future, wait
from contextlib import closing, contextmanager
from typing import Any, Callable, Iterator, NamedTuple, Optional

from dmring._lib import ffi, lib
from dmring.errors import ConditionFailed, LockLost, OutcomeUnknown, Unavailable, check
from dmring.resource import Resource
from dmring.base import milliseconds, now
from dmring.transaction import Transaction

LOG = logging.getLogger("dmring")
# A holder that is cut off has 0.5 s to stop; see DMRING_FENCE_MS.
CHECK_SECONDS = 0.05
SLICE_SECONDS = 0.25
RELEASE_MS = 5000


class Turns:
    """Admits one Hold of a table handle to a key at a time, in the order of their requests"""

    def __init__(self) -> None:
        self._changed = threading.Condition()   # protects _holds
        self._holds: list[Hold] = []

    def enter(self, hold: Hold) -> None:
        with self._changed:
            self._holds.append(hold)

    def wait(self, hold: Hold, timeout: float) -> bool:
        with self._changed:
            return self._changed.wait_for(lambda: self._holds[0] is hold, timeout)

    def leave(self, hold: Hold) -> None:
        with self._changed:
            self._holds.remove(hold)
            self._changed.notify_all()


class Claim(NamedTuple):
    """What to lock. name is equal for all handles of one table."""
    table: Resource
    name: object
    key: bytes
    value: bytes
    turns: Turns


class Hold:
    """One acquisition of a lock. acquired gets the fencing token, or 0 if the lock stayed held."""

    def __init__(self, claim: Claim, timeout: Optional[float],
                 on_lost: Optional[Callable[[], object]]) -> None:
        self.acquired: Future[int] = Future()
        self.released: Future[None] = Future()
        self.lost = threading.Event()
        self._unwanted = threading.Event()
        self._cancelled = ffi.new("int *")      # the same flag, for the library
        # A caller that is cancelled must not cancel the work.
        self.acquired.set_running_or_notify_cancel()
        self.released.set_running_or_notify_cancel()
        self.table, self.name, self.key, self._value, self._turns = claim
        self._deadline = now() + (float("inf") if timeout is None else timeout)
        self._on_lost = on_lost
        self.token = 0
        self._why: Optional[str] = None
        self._lock = threading.RLock()      # protects _why, and is held while on_lost runs
        self._writes = 0                    # those in flight that the release waits for
        self._writes_changed = threading.Condition()    # protects _writes
        self.table.add(self)

    def check(self) -> None:
        """Raise LockLost unless the lock is held now"""
        try:
            check(lib.dmring_table_lock_until(self.table.get(), self.key, len(self.key),
                                              self.token))
        except LockLost:
            raise
        except OSError as error:
            raise LockLost(errno.ENOLCK, f"the lock is lost: {error.strerror}") from None
        if self._why:
            raise LockLost(errno.ENOLCK, self._why)

    @contextmanager
    def writing(self, timeout_ms: int) -> Iterator[bool]:
        """Keep a write of another thread or task from overlapping the release, which would fail it.
        The value says whether the lock still guards the write."""
        with self._writes_changed:
            is_first = not self._unwanted.is_set()
            self._writes += is_first

        if not is_first:
            wait([self.released], None if timeout_ms < 0 else timeout_ms / 1000)
            yield not self.released.done() or bool(self.released.exception())
            return

        try:
            yield True
        finally:
            with self._writes_changed:
                self._writes -= 1
                self._writes_changed.notify()

    def update(self, value: bytes, timeout_ms: int) -> int:
        """Change the lock's value, and return the library's result"""
        self.check()
        return int(lib.dmring_table_lock_update(self.table.get(), self.key, len(self.key),
                                                self.token, value, len(value), timeout_ms))

    def let_go(self) -> None:
        """End the wait for the lock, or release it"""
        self._unwanted.set()
        self._cancelled[0] = 1

    def close(self) -> None:
        """The table is about to be closed, which passes the lock on"""
        self._cancelled[0] = 1
        self._lose("the lock is lost: the table is closed")

    def run(self) -> None:
        """The thread"""
        self._turns.enter(self)
        while not self._turns.wait(self, self._slice()):
            if self._gives_up():
                self._turns.leave(self)
                self.acquired.set_result(0)
                return
        try:
            self.token = self._acquire()
        except Exception as error:      # pylint: disable=broad-except
            self._fail(self.acquired, error)
            return
        if not self.token:
            self._turns.leave(self)
        self.acquired.set_result(self.token)
        if self.token:
            self._monitor()
            self._release()

    def _slice(self) -> float:
        return max(0, min(SLICE_SECONDS, self._deadline - now()))

    def _gives_up(self) -> bool:
        return self._unwanted.is_set() or now() >= self._deadline

    def _fail(self, future: Future[Any], error: Exception) -> None:
        unsure = bool(self.token) or isinstance(error, OutcomeUnknown)
        if unsure and not self.token:
            error = Unavailable(errno.ENOLINK, f"cannot take the lock: {error.args[1]}")
        future.set_exception(error)
        try:
            while unsure and not self._clean_up():
                time.sleep(SLICE_SECONDS)
        finally:
            self._turns.leave(self)

    def _acquire(self) -> int:
        left = None if math.isinf(self._deadline) else max(0, self._deadline - now())
        try:
            token = check(lib.dmring_table_lock_unless(
                self.table.get(), self.key, len(self.key), self._value, len(self._value),
                milliseconds(left), self._cancelled))
        except OSError as error:
            if error.errno not in (errno.EAGAIN, errno.ECANCELED):
                raise
            if error.errno == errno.ECANCELED and not self._unwanted.is_set():
                raise OSError(errno.ENOTCONN, "the table is closed") from None
            return 0

        # The section belongs to the caller. Under gevent, all greenlets share this thread.
        lib.dmring_table_lock_leave(self.table.pointer or ffi.NULL, self.key, len(self.key), token)
        return token

    def _monitor(self) -> None:
        try:
            self.check()
            while not self._unwanted.wait(CHECK_SECONDS):
                self.check()
        except LockLost as error:
            self._lose(error.strerror)

    def _lose(self, why: str) -> None:
        with self._lock:
            if self._why or not self.token or self._unwanted.is_set():
                return
            self._why = why
            self.lost.set()
            try:
                if self._on_lost:
                    self._on_lost()
            except Exception:       # pylint: disable=broad-except
                LOG.exception("on_lost of the lock %r failed", self.key)

    def _delete(self, version: int) -> None:
        check(lib.dmring_table_del_if(self.table.get(), self.key, len(self.key), version,
                                      RELEASE_MS))

    def _release(self) -> None:
        try:
            self.check()
            with self._writes_changed:
                self._writes_changed.wait_for(lambda: not self._writes, RELEASE_MS / 1000)
            self._delete(self.token)
        except ConditionFailed:
            self._fail(self.released, LockLost(
                errno.ENOLCK, "the lock is lost: its key was deleted or replaced"))
        except OSError as error:
            self._fail(self.released, error)
        else:
            self._turns.leave(self)
            self.released.set_result(None)

    def _clean_up(self) -> bool:
        """After a failure, the handle may own the key, which nobody else would ever delete.
        Returns False to be called again."""
        info = ffi.new("struct dmring_table_info *")
        try:
            check(lib.dmring_table_stat(self.table.get(), info, ffi.sizeof(info[0])))
            if not info.session:
                return True
            if not self.token:
                check(lib.dmring_table_sync(self.table.get(), RELEASE_MS))
            with closing(Transaction(self.table)) as txn:
                entry = txn.entry(self.key)
            if entry.owner == info.session:
                self._delete(entry.version)
        except OSError as error:
            return error.errno in (errno.ENOENT, errno.ENOTCONN)
        return True
