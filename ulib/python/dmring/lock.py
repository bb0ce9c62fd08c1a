# SPDX-License-Identifier: LGPL-2.1-or-later
"""Locks across hosts, with fencing tokens."""
from __future__ import annotations

import errno
from concurrent.futures import Future, wait
from contextlib import contextmanager
from contextvars import Context
from functools import partial
from typing import Any, Callable, Iterator, Optional

from dmring.errors import ConditionFailed, LockLost
from dmring.hold import Claim, Hold
from dmring.section import Section
from dmring.threads import start_thread
from dmring.transaction import Text, encode

UNWIND_SECONDS = 1      # how long an exception waits for the release
# Runs a call of the library as the table runs its writes; for asyncio, it returns a coroutine
Runner = Callable[[Callable[[int], int]], Any]


class LockBase:
    """What the blocking and the asyncio lock share. Give each thread or task its own.

    While the lock is held, the writes of its thread or task to the table commit only under the
    lock, and raise LockLost once it is lost. So do those of the threads, tasks and greenlets that
    it starts, and of the jobs that it submits to a ThreadPoolExecutor.

    token is the fencing token of the last acquisition. Pass it to the guarded resource, which
    must reject lower tokens: a process that is stopped cannot learn of a loss in time."""

    def __init__(self, claim: Claim, run: Runner, timeout: Optional[float]) -> None:
        self.token = 0
        self._run = run
        self._claim = claim
        self._timeout = timeout
        self._hold: Optional[Hold] = None
        self._section: Optional[Section] = None

    def check(self) -> None:
        """Raise LockLost unless the lock is held at this moment. Makes no system call."""
        self._held().check()

    @contextmanager
    def guard(self) -> Iterator[None]:
        """Guard the writes of this block too. Use it in older threads that do the lock's work."""
        section = Section(self._held(), is_block=True)
        try:
            yield
        finally:
            section.leave()

    def _update(self, value: Text) -> Any:
        return self._run(partial(self._held().update, encode(value)))

    def _held(self) -> Hold:
        if not self._hold:
            raise RuntimeError("the lock is not acquired")
        return self._hold

    @contextmanager
    def _acquiring(self, on_lost: Optional[Callable[[], object]],
                   is_block: bool = True) -> Iterator[Future[int]]:
        """The block waits for the future. Raises ConditionFailed if the lock stays held."""
        self._claim.table.get()
        if self._hold:
            raise RuntimeError("the lock object is in use; give each thread or task its own")
        hold = self._hold = Hold(self._claim, self._timeout, on_lost)
        try:
            Context().run(start_thread, hold.run)       # on_lost is in no section
            yield hold.acquired
            self.token = hold.acquired.result()
            if not self.token:
                raise ConditionFailed(errno.EAGAIN, "the lock is held by somebody else")
            hold.check()
            self._section = Section(hold, is_block)
        except BaseException:
            hold.let_go()
            self._hold = None
            raise

    def _let_go(self) -> Future[None]:
        hold, self._hold = self._held(), None
        if self._section:
            self._section.end()
            self._section = None

        if self._claim.table.inherited:
            hold.released = Future()
            hold.released.set_exception(
                LockLost(errno.ENOLCK, "the lock belongs to the parent process"))
        else:
            hold.let_go()
        return hold.released


class Lock(LockBase):
    """A blocking lock; see Table.lock(). As a context manager, it raises ConditionFailed if the
    timeout passes, and LockLost at the end of a block during which it was lost."""

    def __init__(self, claim: Claim, run: Runner, timeout: Optional[float],
                 on_lost: Optional[Callable[[], object]]) -> None:
        super().__init__(claim, run, timeout)
        self._on_lost = on_lost

    def acquire(self) -> bool:
        """Wait for the lock. Returns False if it is still held when the timeout passes."""
        try:
            with self._acquiring(self._on_lost, is_block=False) as acquired:
                acquired.result()
        except ConditionFailed:
            return False
        return True

    def release(self) -> None:
        """Raises LockLost if the lock was lost. After other errors, a thread keeps trying."""
        self._let_go().result()

    def update(self, value: Text) -> None:
        """Change the value of the lock's key. The token stays. Raises LockLost."""
        self._update(value)

    def wait_lost(self, timeout: Optional[float] = None) -> bool:
        """Sleep until the lock is lost. Returns False if the timeout passes first."""
        return self._claim.table.inherited or self._held().lost.wait(timeout)

    def __enter__(self) -> Lock:
        with self._acquiring(self._on_lost) as acquired:
            acquired.result()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        if kind:
            wait([self._let_go()], UNWIND_SECONDS)
        else:
            self.release()
