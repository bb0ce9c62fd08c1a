# SPDX-License-Identifier: LGPL-2.1-or-later
"""Threads for blocking calls, such as those of tables, which signals do not interrupt.

ThreadPoolExecutor would delay the program's exit until all its calls have returned.
"""
from __future__ import annotations

import os
import queue
import threading
import weakref
from collections import deque
from concurrent.futures import Future
from contextvars import Context
from functools import partial
from typing import Callable, Optional, TypeVar

from dmring.threads import start_thread

T = TypeVar("T")
WORKERS_MAX = 64    # for each table; further calls wait for their turn
IDLE_SECONDS = 5
_pools: weakref.WeakSet[Workers] = weakref.WeakSet()


def settle(future: Future[T], job: Callable[[], T]) -> None:
    """Give the future the job's outcome, unless it was cancelled"""
    if future.set_running_or_notify_cancel():
        try:
            future.set_result(job())
        except Exception as error:      # pylint: disable=broad-except
            future.set_exception(error)


class Workers:
    """A pool that grows on demand, and shrinks to nothing when it is idle.

    Waking a thread costs more than most jobs. So only one thread is woken at a time, and that one
    wakes the next if it leaves jobs behind. A job that blocks thus delays no other one."""

    def __init__(self, limit: int = WORKERS_MAX,
                 start: Callable[[Callable[[], None]], object] = start_thread) -> None:
        self._limit, self._start = limit, start
        self._reset()
        _pools.add(self)

    def _reset(self) -> None:
        self._wakeups: queue.SimpleQueue[None] = queue.SimpleQueue()
        self._lock = threading.RLock()      # protects the rest
        self._jobs: deque[Callable[[], object]] = deque()
        self._is_waking = False     # no thread has acted on the last wake-up yet
        self._threads = 0
        self._unfinished = 0

    def submit(self, job: Callable[[], T]) -> Future[T]:
        """Run the job in a thread of the pool, with no context variables set"""
        future: Future[T] = Future()
        self.post(partial(settle, future, job))
        return future

    def post(self, job: Callable[[], object]) -> None:
        """Like submit(), for a job that has no result and raises nothing"""
        with self._lock:
            self._unfinished += 1
            self._jobs.append(job)
            self._wake_one()
            if self._threads < min(self._unfinished, self._limit):
                self._start(self._work)
                self._threads += 1

    def run(self, job: Callable[[], T]) -> T:
        """Wait for the job, while signal handlers can run. Only the main thread has them."""
        if threading.current_thread() is not threading.main_thread():
            return job()
        future = self.submit(job)
        try:
            return future.result()
        finally:
            future.cancel()

    def _wake_one(self) -> None:
        """The caller holds the lock. The flag comes last, in case of KeyboardInterrupt."""
        if not self._is_waking:
            self._wakeups.put(None)
            self._is_waking = True

    def _take(self) -> Optional[Callable[[], object]]:
        """The caller holds the lock."""
        job = self._jobs.popleft() if self._jobs else None
        if self._jobs:
            self._wake_one()
        return job

    def _await_job(self) -> Optional[Callable[[], object]]:
        """None ends the thread."""
        while True:
            try:
                self._wakeups.get(timeout=IDLE_SECONDS)
            except queue.Empty:
                with self._lock:
                    if not self._jobs:
                        self._threads -= 1
                    return self._take()

            with self._lock:
                self._is_waking = False
                if self._jobs:
                    return self._take()

    def _work(self) -> None:
        job = self._await_job()
        while job is not None:
            Context().run(job)
            del job     # it must not keep its arguments alive while the thread is idle

            with self._lock:
                self._unfinished -= 1
                job = self._take()
            if job is None:
                job = self._await_job()


def _after_fork() -> None:
    """The threads are gone, and their jobs belong to the parent."""
    for pool in list(_pools):
        pool._reset()


os.register_at_fork(after_in_child=_after_fork)
