# SPDX-License-Identifier: LGPL-2.1-or-later
"""The blocking interface of rings."""
from __future__ import annotations

import errno
import itertools
import sys
import time
import weakref
from functools import partial
from typing import Any, Callable, Iterator, Optional

from dmring import green
from dmring._lib import lib
from dmring.base import LOG, Data, Event, Kind, Message, Topic, as_buffer, deadline, milliseconds
from dmring.call_errors import CallOutcomeUnknown
from dmring.connection import (DRAIN_RESULTS, DRAIN_SECONDS, NULL, PENDING, POLL_SECONDS, REPLY,
                               TIMED_OUT, post, reply_of)
from dmring.green import READ, WRITE
from dmring.member import Member
from dmring.subscription import key_of
from dmring.threads import in_signal_handler

__all__ = ["Data", "Event", "Kind", "Message", "Ring", "Topic", "connect"]

# A wait returns to Python this often. It then logs a lost connection, and runs the handler of a
# signal that came just before the sleep.
LOOK_SECONDS = 0.5
LOOK_MS = milliseconds(LOOK_SECONDS)


class Ring(Member):
    """A blocking ring member, from connect(). Threads and gevent's greenlets may share it; each
    message goes to one of its readers.

    After fork(), the child attaches again when it first uses the Ring. It serves only once it
    reads. If the parent has subscribed or read, the child's first read reports a gap."""

    def _start(self) -> None:
        self._cookies = itertools.count(1)
        self._green: Optional[green.Waiters] = None
        # drain() waits for the threads of the "for" loops, and for those that serve with next().
        self._loops: weakref.WeakKeyDictionary[object, Any] = weakref.WeakKeyDictionary()
        self._servers: weakref.WeakKeyDictionary[Any, None] = weakref.WeakKeyDictionary()
        self._has_awaited_drain = False

    def wait_connected(self, timeout: Optional[float] = None) -> None:
        """Wait until this member is in its ring. A TimeoutError says what is missing."""
        end = deadline(timeout)
        while not self._connection.is_ready(end):
            time.sleep(POLL_SECONDS)

    def send(self, data: Data, timeout: Optional[float] = None, *, confirm: bool = False) -> None:
        """Broadcast to all members, waiting for buffer space or the connection if necessary.

        confirm=True also waits until the message can no longer be lost, like flush()."""
        connection, data = self._connection, as_buffer(data)
        result = TIMED_OUT if confirm else post(connection.pointer or NULL, NULL, 0,
                                                data, len(data), 0)
        if result != connection.epoch:
            self._finish_post(result, NULL, data, timeout, confirm)

    def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                confirm: bool = False) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        connection = self._connection
        if type(topic) is not bytes or type(data) is not bytes:     # saves two calls
            topic, data = as_buffer(topic), as_buffer(data)

        result = TIMED_OUT if confirm else post(connection.pointer or NULL, topic, len(topic),
                                                data, len(data), 0)
        if result != connection.epoch:
            self._finish_post(result, topic, data, timeout, confirm)

    def flush(self, timeout: Optional[float] = None) -> None:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. A loss is reported
        once, here or by the next send. Threads that share a Ring pass confirm=True instead."""
        self._write(deadline(timeout), self._connection.flush, self._connection.accepted())

    def subscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        """Receive the topic from now on; with prefix=True, all topics that start with it.

        Raises FileExistsError if the subscription exists."""
        key = key_of(topic, prefix)
        self._router.start(key, self._router.add_plain(key, lambda: None))

    def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Return the next message of any kind; None after a timeout, wake(), drain() or close().

        Raises OSError with EOVERFLOW where messages may be missing. Reading may then go on."""
        connection = self._connection
        if connection.pointer is None:
            raise connection.failure(-errno.EINVAL)
        if connection.end and timeout:      # another None would look like a timeout
            raise type(connection.end)(*connection.end.args)

        if self._has_offered:
            self._servers[green.current_task()] = None
        if not self._green and green.MONKEY in sys.modules:
            self._detect_gevent()
        return self._read(timeout)

    def __iter__(self) -> Iterator[Message]:
        """Iterate over incoming messages until wake(), close() or the end of a drain"""
        self._detect_gevent()
        read = partial(self._read, None)    # lives as long as the loop
        self._loops[read] = green.current_task()
        return iter(read, None)

    def wake(self) -> None:
        """Cancel the current or the next call of next()"""
        self._connection.check(lib.dmring_wake(self._r))
        if self._green:
            self._green.wake(READ)

    def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
             size: Optional[int] = None, *, idempotent: bool = False) -> bytes:
        """Send a request and return the reply (RPC). A reply over size bytes raises EMSGSIZE.

        An idempotent request is repeated if its server dies or the connection is lost.
        An exception from a signal handler, such as KeyboardInterrupt, cancels the call.

        Raises CallNotExecuted, CallOutcomeUnknown or HandlerError."""
        began_in = self._connection.membership() if idempotent else None
        cookie = next(self._cookies) if green.is_active() else 0
        ring, call = self._r, None      # ring outlasts the call if another thread closes it
        try:
            call = self._connection.begin_call(service, data, timeout, idempotent, cookie)
            while self._wait(cookie, deadline(LOOK_SECONDS), lib.dmring_call_wait, call):
                if self._connection.closed and lib.dmring_state(ring) != lib.DMRING_STATE_ATTACHED:
                    raise self._connection.closed_during_call()
            if not self._is_only_served_here(service, call):
                return self._result(call, began_in, size)
        finally:
            if call:
                lib.dmring_call_end(call)
            del ring

        # A member never gets its own requests.
        with Ring.connect(self._connection.name, messages=False,
                          process=self._connection.is_process) as other:
            return other.call(service, data, timeout, size, idempotent=idempotent)

    def reply(self, request: Message, data: Data, timeout: Optional[float] = None) -> None:
        """Reply to a request, once, waiting for buffer space if necessary"""
        self._write(deadline(timeout), self._connection.reply, request, data)

    def refuse(self, request: Message, error: int, why: str = "") -> None:
        """Reject a request. The client gets the errno, and up to 127 bytes of why."""
        self._write(deadline(None), self._connection.refuse, request, error, why)

    def drain(self, timeout: Optional[float] = DRAIN_SECONDS) -> None:
        """Shut down gracefully: take no new requests, finish those that have arrived, and flush.

        In a signal handler or in the reading loop, this returns at once, and the loop ends after
        the last request. Elsewhere it waits for that. If nothing reads, close() passes the unread
        requests to other servers. Whatever waits raises TimeoutError after the timeout."""
        if not self._connection.closed:
            self._await_drain(self._connection.begin_drain(timeout))

    def close(self) -> None:
        """Leave the ring after the calls in flight, and after a drain that has begun.

        Sent messages are delivered."""
        connection = self._connection
        try:
            if connection.drain_by and not (connection.end or connection.closed
                                            or self._has_awaited_drain):
                self._await_drain(connection.drain_by, is_closing=True)
        except OSError as error:
            LOG.warning('cannot drain ring "%s": %s', connection.name, error)
        finally:
            connection.close()
            if self._green:
                self._green.wake(READ)

    def _detect_gevent(self) -> bool:
        if not green.is_active():
            return False
        self._green = self._green or green.Waiters(self._connection)
        return True

    def _wait(self, need: int, end: float, attempt: Callable[..., Any], *args: Any) -> Any:
        """Repeat an attempt of the Connection until the deadline, and return its last result"""
        yields = self._detect_gevent()
        while True:
            seconds = min(end - time.monotonic(), LOOK_SECONDS)
            result = attempt(*args, 0 if yields else milliseconds(seconds))
            if result not in PENDING:
                return result
            if seconds <= 0:
                return TIMED_OUT

            if yields and self._green:
                self._green.wait(need, seconds)
            self._connection.observe()

    def _write(self, end: float, attempt: Callable[..., int], *args: Any) -> None:
        self._connection.check(self._wait(WRITE, end, attempt, *args))
        self._connection.observe()

    def _finish_post(self, result: int, topic: Any, data: Any, timeout: Optional[float],
                     confirm: bool) -> None:
        if result not in PENDING:
            self._connection.check(result)
            self._connection.observe()
            return

        end = deadline(timeout)
        numbers: list[int] = []
        self._write(end, self._connection.post, topic, data, numbers)
        if confirm:
            self._write(end, self._connection.confirm, *numbers)

    def _is_only_served_here(self, service: str, call: Any) -> bool:
        """Has the call found no server, although another thread serves it on this Ring?"""
        if call.error != -errno.ESRCH or not call.flags & lib.DMRING_REPLY_RING:
            return False
        return service in self._services and bool(self._readers() - {green.current_task()})

    def _result(self, call: Any, began_in: object, size: Optional[int]) -> bytes:
        self._connection.observe()
        if call.error:
            raise self._connection.error_of(call, began_in)
        if size is not None and call.len > size:
            raise CallOutcomeUnknown(errno.EMSGSIZE,
                                     f"the reply has {call.len} bytes, which exceeds size={size}")
        return reply_of(call)

    def _take(self, timeout_ms: int) -> Any:
        connection = self._connection
        reading = connection.reading
        is_locked = True    # before the call, because KeyboardInterrupt can follow it at once
        try:
            if not reading.acquire(False):
                is_locked, began = False, time.monotonic()
                is_locked = reading.acquire(timeout=timeout_ms / 1000)
                if not is_locked:
                    return TIMED_OUT
                timeout_ms = milliseconds(began + timeout_ms / 1000 - time.monotonic())

            if not self._green:
                return connection.take(timeout_ms)

            self._green.resume()
            result = connection.take(timeout_ms)
            while type(result) is Message and result.kind is REPLY:
                self._green.wake(result.ref)
                result = connection.take(0)
            return result
        finally:
            if is_locked:
                reading.release()

    def _read(self, timeout: Optional[float]) -> Optional[Message]:
        if self._green:
            self._green.take_turns()

        # The usual read needs no deadline, so a single call can wait for its message.
        result: Message | int = self._take(LOOK_MS if timeout is None and not self._green else 0)
        if not isinstance(result, int):
            return result

        if result in PENDING and timeout != 0:
            self._connection.observe()
            result = self._wait(READ, deadline(timeout), self._take)
        if not isinstance(result, int):
            return result
        self._check_empty_read(result)
        return None

    def _check_empty_read(self, result: int) -> None:
        connection = self._connection
        if result in (TIMED_OUT, -errno.ECANCELED) or connection.closed:
            connection.observe()
        elif result in DRAIN_RESULTS:
            connection.end = connection.failure(result)
            connection.check_end()
        else:
            raise connection.failure(result)

    def _readers(self) -> set[Any]:
        """Other threads may change the dictionaries, and keyrefs() is atomic."""
        tasks = {self._loops.get(loop() or self) for loop in self._loops.keyrefs()}
        tasks.update(server() for server in self._servers.keyrefs())
        return {task for task in tasks if task is not None and green.is_alive(task)}

    def _await_drain(self, end: float, is_closing: bool = False) -> None:
        connection, caller = self._connection, green.current_task()
        if in_signal_handler() or (caller in self._readers() and not is_closing):
            return

        self._has_awaited_drain = True
        while self._readers() - {caller} and not (connection.end or connection.closed):
            if time.monotonic() > end:
                raise TimeoutError(errno.ETIME, "the drain has timed out: a reader is still busy")
            time.sleep(POLL_SECONDS)

        connection.check_end()
        if connection.end or connection.closed:
            return
        if self._has_offered and not is_closing:
            self._await_replies(end)
        self.flush(end - time.monotonic())

    def _await_replies(self, end: float) -> None:
        """Nothing reads. The end of the stream becomes readable when all requests are answered."""
        result = -errno.ECANCELED
        while result == -errno.ECANCELED:
            result = self._wait(READ, end, self._connection.wait, lib.DMRING_WAIT_READ)

        if time.monotonic() >= end:
            raise TimeoutError(errno.ETIME, "the drain has timed out: requests are unanswered")
        self._connection.check(result)


connect = Ring.connect
