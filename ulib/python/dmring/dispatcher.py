# SPDX-License-Identifier: LGPL-2.1-or-later
"""The thread that reads a blocking Ring once it has a handler, or a subscription with a reader.

It wakes the readers of the multiplexer's queues, and starts the handlers in two pools. Under
gevent, these threads are greenlets. Connection.routing protects all state.
"""
from __future__ import annotations

import errno
import os
import queue
import select
import threading
from contextlib import suppress
from contextvars import Context
from functools import partial
from typing import Any, Callable, Optional

from dmring import green
from dmring.base import LOG, Message, deadline, milliseconds, now
from dmring.connection import LOOK_SECONDS, Connection
from dmring.server import Services
from dmring.stream import Stream
from dmring.subscription import Subscriptions
from dmring.thread_server import Server
from dmring.threads import start_plain_thread
from dmring.workers import Workers

HANDLER_THREADS = 256   # so many handlers of subscriptions can be stuck before they delay others


class Dispatcher:
    """It belongs to the process pid.

    has_ended: no message will arrive any more, but own calls may follow."""

    def __init__(self, connection: Connection, subscriptions: Subscriptions,
                 services: Services) -> None:
        self.pid = os.getpid()
        self.server = Server(connection, services)
        self.has_ended = threading.Event()
        self._connection, self._subscriptions = connection, subscriptions
        self._thread: Optional[threading.Thread] = None

        self._pool = Workers(HANDLER_THREADS, start_plain_thread)
        self._running: dict[Stream, Any] = {}       # as in Server
        self._deferred: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        subscriptions.defer = self._deferred.put

    def start(self, read: Callable[[], bool], waiters: Optional[green.Waiters]) -> None:
        """Start the thread. read passes on some records, and returns whether there are more."""
        self._thread = start_plain_thread(partial(self._run, read, waiters))

    def join(self, seconds: float) -> None:
        """Wait until the thread has ended"""
        if self._thread:
            self._thread.join(seconds)

    def is_handler(self) -> bool:
        """Is the caller a handler?"""
        return green.current_task() in [*self.server.running.copy().values(),
                                        *self._running.copy().values()]

    def is_busy(self) -> bool:
        """Is a handler running, or about to?"""
        return bool(self.server.running or self._running)

    # The thread

    def _run(self, read: Callable[[], bool], waiters: Optional[green.Waiters]) -> None:
        connection = self._connection
        ring = connection.pointer       # keeps the descriptor open
        try:
            self._read_all(read, waiters if green.is_active() else None)
        except Exception as error:      # such as a thread that cannot start
            if not connection.closed:
                connection.is_over = True
                connection.note_end(OSError(errno.EIO, f"{type(error).__name__}: {error}"))
        finally:
            self.has_ended.set()
            del ring

    def _read_all(self, read: Callable[[], bool], waiters: Optional[green.Waiters]) -> None:
        connection = self._connection
        sleep = self._sleeper(waiters)

        while not (connection.is_over or connection.closed or self.pid != os.getpid()):
            while not self._deferred.empty():
                self._deferred.get()()

            has_more = read()
            if connection.end:
                self.has_ended.set()
            if not (has_more or connection.is_over):
                sleep()
            elif waiters:
                waiters.take_turns()

    def _sleeper(self, waiters: Optional[green.Waiters]) -> Callable[[], object]:
        if waiters:
            return partial(waiters.wait, green.READ, LOOK_SECONDS)

        poller = select.poll()
        poller.register(self._connection.mux.fd(), select.POLLIN)
        return partial(poller.poll, milliseconds(LOOK_SECONDS))

    # The handlers of subscriptions

    def start_handler(self, stream: Stream) -> None:
        """The stream has items again. The caller holds the lock."""
        if not stream.is_running:
            stream.is_running, self._running[stream] = True, None
            self._pool.post(partial(self._handle_all, stream))

    def _handle_all(self, stream: Stream) -> None:
        connection, handler, items = self._connection, stream.handler, stream.items
        self._running[stream] = green.current_task()

        while self._refill(stream):
            with suppress(IndexError):      # unsubscribe() also empties the items
                while connection.pointer is not None:
                    item = items.popleft()
                    try:
                        if type(item) is Message:
                            Context().run(handler, item)
                        elif stream.on_gap:
                            Context().run(stream.on_gap, item)
                        else:
                            self._subscriptions.log_gap(stream, item)
                    except BaseException:       # also SystemExit, and gevent's Timeout
                        LOG.exception("the handler of %s has failed", stream)

    def _refill(self, stream: Stream) -> bool:
        with self._connection.routing:
            if self._connection.pointer is None or not stream.fill():
                stream.is_running = False
                del self._running[stream]
            return stream.is_running

    # Readers

    def next(self, stream: Stream, timeout: Optional[float], is_woken: Callable[[], bool] = bool,
             before_wait: Callable[[], object] = bool) -> Optional[Message]:
        """Return the next item of the stream, or None. Both functions run with the lock held."""
        connection, end = self._connection, deadline(timeout)
        wakeups: queue.SimpleQueue[None] = queue.SimpleQueue()      # safe in a signal handler
        waiter = partial(wakeups.put, None)
        try:
            while True:
                with connection.routing:
                    if waiter not in stream.waiters:
                        stream.waiters.append(waiter)
                    if is_woken():
                        return None
                    if message := stream.get():
                        return message
                    if connection.has_ended(stream):
                        connection.report_end(stream, timeout)
                        return None
                    before_wait()

                if now() >= end:
                    return None
                with suppress(queue.Empty):
                    wakeups.get(timeout=max(0, min(end - now(), LOOK_SECONDS)))
        finally:
            with connection.routing, suppress(ValueError):
                stream.waiters.remove(waiter)
