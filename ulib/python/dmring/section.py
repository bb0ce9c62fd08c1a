# SPDX-License-Identifier: LGPL-2.1-or-later
"""The locks that guard the writes of the running thread, task or greenlet.

The library ties a lock's section to a thread, but writes run in worker threads. So a context
variable has the sections, and a worker enters them for the time of one write.

Only a task inherits the context by itself. From the first lock on, this module also passes the
sections on to new threads, to the jobs of executors, and to greenlets.
"""
from __future__ import annotations

import errno
import sys
import threading
from concurrent.futures import Future
from contextlib import ExitStack
from contextvars import Context, ContextVar
from functools import cache, partial, wraps
from typing import Any, Callable

from dmring._lib import lib
from dmring.errors import LockLost, check
from dmring.hold import Hold

_sections: ContextVar[tuple[Section, ...]] = ContextVar("dmring_sections", default=())


class Section:
    """From its creation, this guards the current context and all work that starts in it.

    is_block: a "with" statement will end it. Otherwise the program may never release the lock, so
    the section also ends when the table is closed, or when the context takes the lock again."""

    def __init__(self, hold: Hold, is_block: bool) -> None:
        self.hold = hold
        self._is_block = is_block
        self._is_over = False       # also for the work that has inherited it
        _follow_threads()
        _follow_executors()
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
        """Call this before the release. Work that outlives the block stays guarded, unless the
        release succeeds."""
        if self.leave():
            self.hold.released.add_done_callback(self._end_if_released)
        else:
            self._is_over = True

    def _end_if_released(self, released: Future[None]) -> None:
        self._is_over = not released.exception()


def holds_of(name: object) -> list[Hold]:
    """Return the locks that guard the current context's writes to the table with that name"""
    return [s.hold for s in _sections.get() if s.hold.name == name and s.is_active]


def guarded(holds: list[Hold], write: Callable[[int], int], timeout_ms: int) -> int:
    """Call write in the library's sections of these locks"""
    with ExitStack() as stack:
        for hold in holds:
            if not stack.enter_context(hold.writing(timeout_ms)):
                continue

            lock = _table_of(hold), hold.key, len(hold.key), hold.token     # keeps the table open
            check(lib.dmring_table_lock_enter(*lock))
            stack.callback(lib.dmring_table_lock_leave, *lock)
        result = write(timeout_ms)
    return result


def _table_of(hold: Hold) -> Any:
    try:
        return hold.table.get()
    except OSError as error:
        raise LockLost(errno.ENOLCK, f"the lock is lost: {error.strerror}") from None


def _run_in(sections: tuple[Section, ...], work: Callable[..., Any], /, *args: Any,
            **kwargs: Any) -> Any:
    undo = _sections.set(sections)
    try:
        return work(*args, **kwargs)
    finally:
        _sections.reset(undo)


@cache
def _follow_threads() -> None:
    """Python has no hook for this. Outside of sections, a thread starts as before."""
    start = threading.Thread.start

    @wraps(start)
    def start_in_sections(thread: threading.Thread) -> None:
        if sections := _sections.get():
            setattr(thread, "run", partial(_run_in, sections, thread.run))
        start(thread)

    setattr(threading.Thread, "start", start_in_sections)


@cache
def _follow_executors() -> None:
    try:
        from concurrent.futures import ThreadPoolExecutor
    except RuntimeError:
        return      # The main thread has ended, so the program cannot have an executor either.

    submit = ThreadPoolExecutor.submit

    @wraps(submit)
    def submit_in_sections(pool: ThreadPoolExecutor, work: Any, /, *args: Any,
                           **kwargs: Any) -> Any:
        if sections := _sections.get():
            work = partial(_run_in, sections, work)
        # A thread that the pool starts now will also serve others.
        return _run_in((), submit, pool, work, *args, **kwargs)

    setattr(ThreadPoolExecutor, "submit", submit_in_sections)


def _follow_greenlets() -> None:
    """Unlike a task, a greenlet starts with an empty context. gevent keeps each callback once."""
    if gevent := sys.modules.get("gevent"):
        gevent.Greenlet.add_spawn_callback(_pass_on)


def _pass_on(greenlet: Any) -> None:
    if not _sections.get():
        return

    context = greenlet.gr_context.copy() if greenlet.gr_context else Context()
    context.run(_sections.set, _sections.get())
    greenlet.gr_context = context
