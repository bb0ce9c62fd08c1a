# SPDX-License-Identifier: LGPL-2.1-or-later
"""The thread that reads a blocking Ring once it has a handler, or a subscription with a reader.

    library --> the thread --+--> the Ring's inbox --> next(), "for"
                             +--> a Feed ------------> its reader, or its handler in a pool
                             +--> the handler of a service, in another pool

Under gevent, these threads are greenlets. Connection.routing protects all state.
"""
from __future__ import annotations

import errno
import os
import queue
import threading
import weakref
from contextlib import suppress
from contextvars import Context
from functools import partial
from time import monotonic
from typing import Any, Callable, Optional, Union

from dmring import green
from dmring.base import LOG, Message, deadline
from dmring.connection import (DATA, LOOK_SECONDS, PENDING, POLL_SECONDS, REPLY, REQUEST,
                               REQUESTS, Connection)
from dmring.inbox import Feed, Inbox
from dmring.lag import SAMPLE_SECONDS, LagMeter
from dmring.router import Router
from dmring.server import Services
from dmring.thread_server import Server
from dmring.threads import start_plain_thread
from dmring.workers import Workers

FEED_THREADS = 256      # so many handlers of subscriptions can be stuck before they delay others


class Dispatcher:
    """Takes what the thread reads, and passes it on. It belongs to the process pid."""

    def __init__(self, connection: Connection, router: Router, services: Services,
                 write: Callable[..., Any], has_offered: Callable[[], bool]) -> None:
        self.pid = os.getpid()
        self._connection, self._router, self._has_offered = connection, router, has_offered
        self._server = Server(connection, services, write, self._update_pause)
        self.places = self._server.places
        self.has_ended = threading.Event()      # the stream, but own calls may follow
        self._is_reading = True
        self._thread: Optional[threading.Thread] = None

        self._pool = Workers(FEED_THREADS, start_plain_thread)
        self._running_feeds = 0
        self._handlers: weakref.WeakSet[Any] = weakref.WeakSet()    # the threads of both pools
        router.run_handler = self._start_handler
        self._deferred: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        router.defer = self._deferred.put

        self._reader: Any = None    # the last thread that has read the Ring's own inbox
        self._is_woken = False      # for the next read of that inbox

    def start(self, read: Callable[[float], object]) -> None:
        """Start the thread. read waits up to so many seconds, and gives its result to accept()."""
        self._thread = start_plain_thread(partial(self._run, read))

    def join(self, seconds: float) -> None:
        """Wait until the thread has ended"""
        if self._thread:
            self._thread.join(seconds)

    def is_handler(self) -> bool:
        """Is the caller a handler?"""
        return green.current_task() in self._handlers

    def is_busy(self) -> bool:
        """Is a handler running, or about to?"""
        return bool(self._server.running or self._running_feeds)

    # The thread

    def accept(self, result: Union[Message, int]) -> None:
        """Pass on a result of Connection.take(), with the lock held"""
        connection = self._connection
        if not isinstance(result, int):
            self._accept_message(result)
        elif result == -errno.ECANCELED:
            self.wake()
        elif result == -errno.EOVERFLOW:
            self._router.put_gap(connection.failure(result))
        elif result not in PENDING and not connection.closed:
            self.accept_end(connection.failure(result))

    def accept_end(self, error: OSError) -> None:
        """End the stream, with the lock held. Own calls can follow the first end."""
        self._is_reading = not self._connection.end
        self._connection.note_end(error)
        self._announce_end()

    def _announce_end(self) -> None:
        self._router.wake_all()
        self.has_ended.set()

    def _accept_message(self, message: Message) -> None:
        if message.kind is DATA:
            return self._router.put(message)
        if message.kind is REPLY:   # to the end of an abandoned subscription
            return None
        if message.kind is not REQUEST:
            return self._router.put_event(message)

        with self._connection.changing:     # serve() may be about to register the handler
            if message.service in self._server.services:
                self._server.start(message, self._enter)
            else:
                self._router.inbox.put(message)

    def _run(self, read: Callable[[float], object]) -> None:
        try:
            self._read_all(read)
        except Exception as error:      # such as a thread that cannot start
            self._connection.note_end(OSError(errno.EIO, f"{type(error).__name__}: {error}"))
        finally:
            with self._connection.routing:
                self._announce_end()

    def _read_all(self, read: Callable[[float], object]) -> None:
        connection, lag, sample_at = self._connection, LagMeter(self._connection), 0.0
        while self._is_reading and not connection.closed:
            while not self._deferred.empty():
                self._deferred.get()()

            with connection.routing:
                self._update_pause()
                if monotonic() > sample_at:
                    sample_at = deadline(SAMPLE_SECONDS)
                    lag.sample(self._router.read_inboxes(self._expects_reader()))

            # Readers do not end a pause, because that would cost each message two system calls.
            read(POLL_SECONDS if connection.paused else LOOK_SECONDS)

    def _update_pause(self) -> None:
        kinds = self._router.paused_kinds(self._has_offered(), self._server.services.has_served,
                                          self._expects_reader)
        self._connection.pause(kinds | (REQUESTS if self._server.is_full() else 0))

    def _expects_reader(self) -> bool:
        """Otherwise the Ring's reader may never come, and backpressure would stop the ring."""
        if self._has_offered():
            return True
        if self._reader is not None:
            return green.is_alive(self._reader)
        return bool(self._router.plain) and not self._connection.drain_by

    # The handlers of subscriptions

    def _enter(self) -> None:
        self._handlers.add(green.current_task())

    def _start_handler(self, feed: Feed) -> None:
        feed.is_running = True
        self._running_feeds += 1
        self._pool.submit(partial(self._handle_all, feed))

    def _handle_all(self, feed: Feed) -> None:
        self._enter()
        while True:
            with self._connection.routing:
                if not feed.items or self._connection.closed:
                    feed.is_running = False
                    self._running_feeds -= 1
                    return
                function, argument = feed.next_call()

            try:
                if function:
                    Context().run(function, argument)
            except BaseException:       # also SystemExit, and gevent's Timeout
                LOG.exception("the handler of %s has failed", feed)

    # Readers

    def wake(self) -> None:
        """Cancel the current or the next read of the Ring's own inbox"""
        with self._connection.routing:
            self._is_woken = True
            self._router.inbox.wake()

    def next(self, inbox: Inbox, timeout: Optional[float]) -> Optional[Message]:
        """Return the next item of the inbox, or None"""
        end = deadline(timeout)
        wakeups: queue.SimpleQueue[None] = queue.SimpleQueue()      # safe in a signal handler
        waiter = partial(wakeups.put, None)
        try:
            while True:
                with self._connection.routing:
                    is_done, message = self._try_next(inbox, timeout, waiter)
                if is_done or monotonic() >= end:
                    return message
                with suppress(queue.Empty):
                    wakeups.get(timeout=max(0, min(end - monotonic(), LOOK_SECONDS)))
        finally:
            with self._connection.routing:
                if waiter in inbox.waiters:
                    inbox.waiters.remove(waiter)

    def _try_next(self, inbox: Inbox, timeout: Optional[float],
                  waiter: Callable[[], None]) -> tuple[bool, Optional[Message]]:
        if inbox is self._router.inbox:
            self._reader = green.current_task()
            was_woken, self._is_woken = self._is_woken, False
            if was_woken:
                return True, None

        while inbox.items:
            if message := inbox.get():
                return True, message
        if self._router.is_over(inbox):
            self._router.report_end(inbox, timeout)
            return True, None

        if waiter not in inbox.waiters:
            inbox.waiters.append(waiter)
            self._update_pause()
        return False, None
