# SPDX-License-Identifier: LGPL-2.1-or-later
"""The waits of a blocking Ring under gevent: greenlets sleep in the hub, not in the library."""
from __future__ import annotations

import errno
import os
import sys
import threading
import time
from importlib import import_module
from typing import Any, Optional

from dmring._lib import lib
from dmring.connection import (DRAIN_RESULTS, NULL, POLL_SECONDS, RETRY_SECONDS, TIMED_OUT,
                               TURN_SECONDS, Connection)

MONKEY = "gevent.monkey"
READ, WRITE = -1, -2    # what a greenlet waits for, unless that is the cookie of its call


def is_active() -> bool:
    """A server may patch after it has loaded the program. The threads of a pool may block."""
    monkey = sys.modules.get(MONKEY)
    return (monkey is not None and monkey.is_module_patched("socket")
            and threading.get_native_id() == os.getpid())


def current_task() -> Any:
    """Return the calling greenlet or thread"""
    return sys.modules["gevent"].getcurrent() if is_active() else threading.current_thread()


def is_alive(task: Any) -> bool:
    """Test a result of current_task()"""
    return task in threading.enumerate() if isinstance(task, threading.Thread) else not task.dead


class Waiters:
    """The greenlets that wait for one connection.

    Readers pass on the replies that they come across. While no reader waits, the connection is
    paused, and the hub takes the replies."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._gevent = import_module("gevent")
        self._new_event = import_module("gevent.event").Event
        self._events: dict[int, list[Any]] = {}     # by what they wait for; no list is empty
        self._watchers: dict[bool, Any] = {}        # by whether they are for writing
        self._is_paused = False
        self._yield_at = 0.0
        self._has_ended = False     # the descriptor stays readable, and announces no replies
        self._drain_result: Optional[OSError] = None    # if the hub has read it

    def wait(self, need: int, seconds: float) -> None:
        """Sleep until another attempt is worthwhile, or for that long"""
        ring, event = self._connection.pointer, self._new_event()   # ring keeps the descriptor open
        self._events.setdefault(need, []).append(event)
        try:
            self._update_watchers()
            event.wait(min(seconds, self._longest_sleep(need)))
        finally:
            self._events[need].remove(event)
            if not self._events[need]:
                del self._events[need]
            self._update_watchers()
            self._yield_at = time.monotonic() + TURN_SECONDS
            del ring

    def take_turns(self) -> None:
        """Let other greenlets run, although the caller may always have something to read"""
        if time.monotonic() > self._yield_at and is_active():
            if self._gevent.getcurrent() is not self._gevent.get_hub():
                self._gevent.sleep(0)
            self._yield_at = time.monotonic() + TURN_SECONDS

    def wake(self, need: int) -> None:
        """End the waits for that; any thread may do so"""
        for event in list(self._events.get(need, ())):
            event.set()

    def resume(self) -> None:
        """Let the connection return messages and requests again"""
        if self._is_paused:
            self._is_paused = False
            lib.dmring_pause_only(self._connection.pointer or NULL, self._connection.paused)

    def take_drain_result(self) -> Optional[OSError]:
        """A connection that serves its own calls returns that only once, perhaps to the hub."""
        result, self._drain_result = self._drain_result, None
        return result

    def _longest_sleep(self, need: int) -> float:
        if self._has_ended or self._connection.pointer is None:
            return POLL_SECONDS
        if need == WRITE:
            return RETRY_SECONDS

        until_ms: int = lib.dmring_until(self._connection.pointer or NULL)
        return float("inf") if until_ms < 0 else max(until_ms / 1000, POLL_SECONDS)

    def _update_watchers(self) -> None:
        writes = WRITE in self._events
        reads = len(self._events) > writes and not self._has_ended
        self._watch(True, writes)
        self._watch(False, reads)
        if not reads:
            self.resume()

    def _watch(self, writes: bool, is_wanted: bool) -> None:
        is_wanted = is_wanted and self._connection.pointer is not None
        if is_wanted and writes not in self._watchers:
            get_fd = lib.dmring_fd if writes else lib.dmring_read_fd
            fd = self._connection.check(get_fd(self._connection.pointer or NULL))
            self._watchers[writes] = self._gevent.get_hub().loop.io(fd, 2 if writes else 1)
            self._watchers[writes].start(self._on_ready, writes)
        elif not is_wanted and writes in self._watchers:
            self._watchers[writes].stop()
            self._watchers.pop(writes).close()

    def _on_ready(self, writes: bool) -> None:
        if writes:
            self.wake(WRITE)
        elif READ in self._events:
            self._events[READ][0].set()
        elif self._connection.reading.acquire(blocking=False):
            try:
                self._take_replies()
            finally:
                self._connection.reading.release()

    def _take_replies(self) -> None:
        connection, was_woken = self._connection, False
        self._is_paused = True
        lib.dmring_pause(connection.pointer or NULL, True)

        while (result := connection.take(0)) != TIMED_OUT:
            if result == -errno.ECANCELED:
                was_woken = True
            elif isinstance(result, int):
                self._end(result)
                break
            else:
                self.wake(result.ref)

        if was_woken:       # that was meant for the next reader
            lib.dmring_wake(connection.pointer or NULL)

    def _end(self, result: int) -> None:
        if result in DRAIN_RESULTS:
            self._drain_result = self._connection.failure(result)
        self._has_ended = True
        for need in self._events:
            self.wake(need)
