# SPDX-License-Identifier: LGPL-2.1-or-later
"""The waits for the invalidations of a Cache, which a thread of the library sends."""
from __future__ import annotations

import _thread
import math
import os
import time
from collections import deque
from concurrent.futures import Future
from types import BuiltinFunctionType
from typing import Any, Optional

from dmring import linger
from dmring.base import LOG, milliseconds, now
from dmring.threads import start_thread

STEP_SECONDS = 0.1      # signal handlers run between the steps of a wait
POLL_SECONDS = 0.001


def wait(core: Any, number: int, timeout: Optional[float]) -> None:
    """Wait until the invalidation has taken effect. Under gevent, only time.sleep() may block."""
    end = math.inf if timeout is None else now() + timeout
    may_block = isinstance(time.sleep, BuiltinFunctionType)

    while True:
        try:
            core.wait(number, milliseconds(min(end - now(), STEP_SECONDS)) if may_block else 0)
            return
        except TimeoutError:
            if now() >= end:
                raise
        if not may_block:
            time.sleep(POLL_SECONDS)


class Outbox:
    """The invalidations of one process for which no thread of the program waits.

    Its thread keeps the library's cache alive until they have ended."""

    def __init__(self) -> None:
        self._pid = os.getpid()
        # The last one whose caller has not seen a timeout, as a native cache and a number
        self.unreported: Optional[tuple[Any, int]] = None
        linger.senders.add(self)

        self._lock = getattr(_thread, "RLock")()    # protects the next two; gevent leaves it alone
        self._watched: deque[tuple[Any, int, Future[None]]] = deque()
        self._is_running = False

    def watch(self, core: Any, number: int) -> Future[None]:
        """Return its outcome at once. If the future is cancelled, a failure is logged."""
        future = Future[None]()
        with self._lock:
            self._watched.append((core, number, future))
            must_start, self._is_running = not self._is_running, True

        if must_start:
            self._start()
        return future

    def linger(self, began: float) -> None:
        """Raise OSError if the invalidation of an interrupted caller stays unconfirmed"""
        unreported, self.unreported = self.unreported, None
        if unreported and self._pid == os.getpid():
            wait(*unreported, began + linger.CLOSE_SECONDS - now())

    def _start(self) -> None:
        try:
            start_thread(self._run)
        except BaseException:
            self._is_running = False    # the next watch() tries again
            raise

    def _run(self) -> None:
        while True:
            with self._lock:
                if not self._watched:
                    self._is_running = False
                    return
                watched = self._watched.popleft()
            self._settle(*watched)

    def _settle(self, core: Any, number: int, future: Future[None]) -> None:
        error = None
        try:
            wait(core, number, None)
        except OSError as failure:
            error = failure

        if self.unreported == (core, number):
            self.unreported = None
        if not future.set_running_or_notify_cancel():
            if error:
                LOG.error("%s", error.strerror)
        elif error:
            future.set_exception(error)
        else:
            future.set_result(None)
