# SPDX-License-Identifier: LGPL-2.1-or-later
"""The wait of a read for a replica that may lack an acknowledged commit."""
from __future__ import annotations

import errno
from concurrent.futures import Future
from importlib import import_module
from typing import Any, Callable, Optional

from dmring._lib import lib
from dmring.base import now, time_limit
from dmring.errors import TimedOut, check
from dmring.resource import Resource
from dmring.workers import Workers, settle

# Takes a table and the library's timeout, and returns the library's result
Wait = Callable[[Resource, int], int]


def catch_up(table: Resource, timeout_ms: int, key: bytes = b"") -> int:
    """The Wait of a read. It fails if the handle is stale."""
    return int(lib.dmring_table_catch_up(table.get(), key, len(key), timeout_ms))


def recover(table: Resource, timeout_ms: int) -> int:
    """The Wait of a transaction. Like a write, it outlasts a time in which the handle is stale."""
    began = now()
    result = catch_up(table, timeout_ms)
    if result != -errno.ESTALE:
        return result

    if timeout_ms > 0:
        timeout_ms = max(1, timeout_ms - time_limit(now() - began))
    return int(lib.dmring_table_sync(table.get(), timeout_ms))


def timed_out(name: str, seconds: Optional[float], hint: str = 'see "ringctl health"') -> TimedOut:
    """Return the exception of a read that has waited for so long"""
    return TimedOut(errno.ETIMEDOUT, f'cannot read table "{name}": this host has not caught up '
                    f"with its commits in {seconds} s; {hint}")


class SharedWaits:
    """Runs the waits of tasks and greenlets in one thread, one after another.

    A wait also serves all reads that had arrived when it began. It gets the whole timeout: under
    load, the rest of the oldest read's time would be too short. So each read keeps its own time."""

    def __init__(self) -> None:
        self._worker = Workers(limit=1)
        self._turn: Any = None      # of the greenlets
        self._reached = 0.0        # when the last successful wait began; belongs to the thread

    def submit(self, wait: Wait, table: Resource, timeout: Optional[float]) -> Future[None]:
        """Queue the wait. Cancel the future to withdraw it."""
        return self._worker.submit(self._job(wait, table, timeout))

    def run_in_greenlet(self, wait: Wait, table: Resource, timeout: Optional[float]) -> bool:
        """Sleep in gevent's hub. Returns False if the timeout passes.

        Under gevent, the threads of Workers are greenlets, so this takes a thread of the hub."""
        gevent = import_module("gevent")
        self._turn = self._turn or import_module("gevent.lock").Semaphore()
        job, future = self._job(wait, table, timeout), Future[None]()

        def take_turn() -> None:
            with self._turn:
                settle(future, lambda: _apply(gevent.get_hub().threadpool, job))

        try:
            gevent.spawn(take_turn).join(timeout)
            if not future.done():
                return False
            future.result()
            return True
        finally:
            future.cancel()

    def _job(self, wait: Wait, table: Resource, timeout: Optional[float]) -> Callable[[], None]:
        arrived = now()

        def job() -> None:
            began = now()
            if self._reached <= arrived:
                check(wait(table, time_limit(timeout)))
                self._reached = began

        return job


def _apply(pool: Any, job: Callable[[], None]) -> None:
    """gevent would print an exception that leaves a thread of its pool."""
    def catch() -> Optional[OSError]:
        try:
            job()
        except OSError as error:
            return error
        return None

    if error := pool.apply(catch):
        raise error
