# SPDX-License-Identifier: LGPL-2.1-or-later
"""The waits of a blocking Ring under gevent: greenlets sleep in the hub, not in the library."""
from __future__ import annotations

import os
import sys
import threading
from importlib import import_module
from typing import Any, Callable

from dmring._lib import lib
from dmring.base import now
from dmring.connection import NULL, POLL_SECONDS, RETRY_SECONDS, TURN_SECONDS, Connection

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

    Readers pass on the replies that they come across. While no reader waits, the hub calls
    take_replies(True), which returns whether it must be called again. False ends that mode."""

    def __init__(self, connection: Connection, take_replies: Callable[[bool], bool]) -> None:
        self._connection, self._take_replies = connection, take_replies
        self._gevent = import_module("gevent")
        self._new_event = import_module("gevent.event").Event
        self._events: dict[int, list[Any]] = {}     # by what they wait for; no list is empty
        self._watchers: dict[bool, Any] = {}        # by whether they are for writing
        self._yield_at = 0.0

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
            self._yield_at = now() + TURN_SECONDS
            del ring

    def take_turns(self) -> None:
        """Let other greenlets run, although the caller may always have something to read"""
        if now() > self._yield_at and is_active():
            if self._gevent.getcurrent() is not self._gevent.get_hub():
                self._gevent.sleep(0)
            self._yield_at = now() + TURN_SECONDS

    def wake(self, need: int) -> None:
        """End the waits for that; any thread may do so"""
        for event in list(self._events.get(need, ())):
            event.set()

    def _longest_sleep(self, need: int) -> float:
        """At the end, the descriptor stays readable, and announces no replies."""
        if self._connection.is_over or self._connection.pointer is None:
            return POLL_SECONDS
        return RETRY_SECONDS if need == WRITE else float("inf")

    def _update_watchers(self) -> None:
        writes = WRITE in self._events
        reads = len(self._events) > writes and not self._connection.is_over
        self._watch(True, writes)
        self._watch(False, reads)
        if not reads:
            self._take_replies(False)

    def _watch(self, writes: bool, is_wanted: bool) -> None:
        is_wanted = is_wanted and self._connection.pointer is not None
        if is_wanted and writes not in self._watchers:
            connection = self._connection
            fd = (connection.check(lib.dmring_fd(connection.pointer or NULL)) if writes else
                  connection.mux.fd())
            self._watchers[writes] = self._gevent.get_hub().loop.io(fd, 2 if writes else 1)
            self._watchers[writes].start(self._on_ready, writes)
        elif not is_wanted and writes in self._watchers:
            self._watchers[writes].stop()
            self._watchers.pop(writes).close()

    def _on_ready(self, writes: bool) -> None:
        if writes:
            self.wake(WRITE)
        elif READ in self._events:
            self.wake(READ)
        else:
            while self._take_replies(True):
                pass

        if self._connection.is_over:
            for need in list(self._events):
                self.wake(need)
