# SPDX-License-Identifier: LGPL-2.1-or-later
"""The locks that guard the writes of the running thread, task or greenlet.

The library ties a lock's section to a thread, but writes run in worker threads. So a context
variable has the sections, and a worker enters them for the time of one write.
"""
from __future__ import annotations

import errno
import sys
import threading
from concurrent.futures import Future
from contextvars import Context, ContextVar
from typing import Any, Callable

from dmring._lib import lib
from dmring.errors import LockLost, check
from dmring.hold import Hold

_sections: ContextVar[tuple[Section, ...]] = ContextVar("dmring_sections", default=())


class Section:
    """From its creation, this guards the current context and the tasks that start in it.

    is_block: a "with" statement will end it. Otherwise the program may never release the lock, so
    the section also ends when the table is closed, or when the context takes the lock again."""

    def __init__(self, hold: Hold, is_block: bool) -> None:
        self.hold = hold
        self._is_block = is_block
        self._is_over = False       # also for the tasks that have inherited it
        _follow_greenlets()

        others = (s for s in _sections.get() if s.is_active and not s._gives_way_to(hold))
        self._undo = _sections.set((*others, self))

    @property
    def is_active(self) -> bool:
        """A child process inherits no lock."""
        table = self.hold.table
        return not (self._is_over or table.inherited or (table.closed and not self._is_block))

    def _gives_way_to(self, new: Hold) -> bool:
        return not self._is_block and (self.hold.name, self.hold.key) == (new.name, new.key)

    def leave(self) -> bool:
        """End the section for the current context. Returns False if another one has begun it."""
        others = tuple(s for s in _sections.get() if s is not self)
        try:
            _sections.reset(self._undo)
        except ValueError:
            return False
        finally:
            _sections.set(others)
        return True

    def end(self) -> None:
        """Call this before the release. Tasks that outlive a lost lock stay guarded."""
        if not self.leave():
            self._is_over = True
        elif self.hold.is_held():
            self._is_over = True
            self.hold.released.add_done_callback(self._resume_if_lost)

    def _resume_if_lost(self, released: Future[None]) -> None:
        self._is_over = not isinstance(released.exception(), LockLost)


def holds_of(name: object) -> list[Hold]:
    """Return the locks that guard the current context's writes to the table with that name"""
    return [s.hold for s in _sections.get() if s.hold.name == name and s.is_active]


def guarded(holds: list[Hold], write: Callable[[int], int], timeout_ms: int) -> int:
    """Call write in the library's sections of these locks"""
    entered: list[tuple[Any, bytes, int, int]] = []     # also keeps the tables open
    try:
        for hold in holds:
            entered.append((_table_of(hold), hold.key, len(hold.key), hold.token))
            check(lib.dmring_table_lock_enter(*entered[-1]))
        return write(timeout_ms)
    finally:
        while entered:
            lib.dmring_table_lock_leave(*entered.pop())


def _table_of(hold: Hold) -> Any:
    try:
        return hold.table.get()
    except OSError as error:
        raise LockLost(errno.ENOLCK, f"the lock is lost: {error.strerror}") from None


def _follow_greenlets() -> None:
    """Unlike a task, a greenlet starts with an empty context. gevent keeps each callback once."""
    if gevent := sys.modules.get("gevent"):
        gevent.Greenlet.add_spawn_callback(_pass_on)


def _pass_on(greenlet: Any) -> None:
    """A patched thread inherits nothing, like a real one: it may be a pool's, and serve others."""
    runs_for = getattr(getattr(greenlet, "_run", None), "__self__", None)
    if not _sections.get() or isinstance(runs_for, threading.Thread):
        return

    context = greenlet.gr_context.copy() if greenlet.gr_context else Context()
    context.run(_sections.set, _sections.get())
    greenlet.gr_context = context
