# SPDX-License-Identifier: LGPL-2.1-or-later
"""The blocking interface of rings."""
from __future__ import annotations

import errno
import inspect
import itertools
import os
import sys
import time
import weakref
from contextlib import nullcontext
from functools import partial
from typing import Any, Callable, Iterator, Literal, Optional, Union, overload

from dmring import green
from dmring._lib import lib
from dmring.base import (LOG, Data, Event, Headers, Kind, Message, Topic, as_buffer, deadline,
                         encode_headers, failure, milliseconds)
from dmring.call_errors import CallNotExecuted
from dmring.connection import (DRAIN_RESULTS, DRAIN_SECONDS, LOOK_SECONDS, NULL, PENDING,
                               POLL_SECONDS, QUORUM_PAUSE, REPLY, TIMED_OUT, message_of, post,
                               reply_of, request_flags)
from dmring.dispatcher import Dispatcher
from dmring.fork import notice_fork
from dmring.green import READ, WRITE
from dmring.member import Member
from dmring.request import Request, inherited_timeout
from dmring.server import Service
from dmring.subscription import key_of
from dmring.thread_server import Handler, RequestHandler
from dmring.thread_subscription import Subscription
from dmring.threads import in_signal_handler

__all__ = ["Data", "Event", "Kind", "Message", "Request", "Ring", "Subscription", "Topic",
           "connect"]

LOOK_MS = milliseconds(LOOK_SECONDS)
DISPATCHED = 1      # the result of a read if the dispatcher has got what it read


def _check_handlers(*handlers: object) -> None:
    if any(map(inspect.iscoroutinefunction, handlers)):
        raise TypeError("a blocking Ring cannot run a coroutine function; use aio.connect()")


class Ring(Member):
    """A blocking ring member, from connect(). Threads and gevent's greenlets may share it; each
    message goes to one of its readers.

    After fork(), the child attaches again when it first uses the Ring. It serves only once it
    reads. If the parent has subscribed or read, the child's first read reports a gap. The handlers
    run in the child once it reads, adds a handler or calls serve_forever().

    With a handler, or a subscription that is read by itself, a thread of the package reads the
    ring. fileno() is then of no use."""

    def _start(self) -> None:
        self._cookies = itertools.count(1)
        self._green: Optional[green.Waiters] = None
        # drain() waits for the threads of the "for" loops, and for those that serve with next().
        self._loops: weakref.WeakKeyDictionary[object, Any] = weakref.WeakKeyDictionary()
        self._servers: weakref.WeakKeyDictionary[Any, None] = weakref.WeakKeyDictionary()
        self._has_awaited_drain = False
        self._dispatcher: Optional[Dispatcher] = None

    def wait_connected(self, timeout: Optional[float] = None) -> None:
        """Wait until this member is in its ring. A TimeoutError says what is missing."""
        end = deadline(timeout)
        while not self._connection.is_ready(end):
            time.sleep(POLL_SECONDS)

    def send(self, data: Data, timeout: Optional[float] = None, *, confirm: bool = False,
             headers: Headers = None) -> None:
        """Broadcast to all members, waiting for buffer space or the connection if necessary.

        confirm=True also waits until the message can no longer be lost, like flush().
        headers maps names to values, up to 4 KiB together; see Message.headers."""
        connection, data = self._connection, as_buffer(data)
        positions = connection.positions
        if positions.get().open_for is not positions.key and not confirm:
            positions.open(connection.accepted() + 1)

        result = TIMED_OUT if confirm or headers else post(
            connection.pointer or NULL, NULL, 0, data, len(data), 0)
        if result != connection.epoch:
            self._finish_post(result, NULL, data, timeout, confirm, headers)

    def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                confirm: bool = False, headers: Headers = None) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        connection = self._connection
        if type(topic) is not bytes or type(data) is not bytes:     # saves two calls
            topic, data = as_buffer(topic), as_buffer(data)

        positions = connection.positions
        if positions.get().open_for is not positions.key and not confirm:
            positions.open(connection.accepted() + 1)

        result = TIMED_OUT if confirm or headers else post(
            connection.pointer or NULL, topic, len(topic), data, len(data), 0)
        if result != connection.epoch:
            self._finish_post(result, topic, data, timeout, confirm, headers)

    def flush(self, timeout: Optional[float] = None) -> None:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. Each thread or
        greenlet that has sent learns of a loss once, here or by its next send."""
        self._write(deadline(timeout), self._connection.flush_own, self._connection.accepted())

    def subscribe(self, topic: Topic, handler: Optional[Callable[[Message], object]] = None, *,
                  prefix: bool = False,
                  on_gap: Optional[Callable[[OSError], object]] = None) -> Subscription:
        """Receive the topic from now on; with prefix=True, all topics that start with it.

        handler: gets each Message in another thread, one at a time and with no context variables
            set. An exception is logged, and the next message follows.
        on_gap: gets each gap, between the messages. Without it, gaps are logged.

        Without a handler, read either the result or the Ring. Raises FileExistsError if the same
        subscription exists, unless that one has a handler or has been read by itself."""
        notice_fork()
        if handler is not None:
            _check_handlers(handler, on_gap)
            self._dispatch()
        return Subscription(self, key_of(topic, prefix), handler, on_gap)

    def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Return the next message of any kind; None after a timeout, wake(), drain() or close().

        Raises OSError with EOVERFLOW where messages may be missing. Reading may then go on."""
        notice_fork()
        connection = self._connection
        if connection.pointer is None:
            raise connection.failure(-errno.EINVAL)
        if connection.end and timeout and not self._dispatcher:
            raise type(connection.end)(*connection.end.args)    # None would look like a timeout

        if self._has_offered:
            self._servers[green.current_task()] = None
        if not self._green and green.MONKEY in sys.modules:
            self._detect_gevent()
        return self._read(timeout)

    def __iter__(self) -> Iterator[Message]:
        """Iterate over incoming messages until wake(), close() or the end of a drain"""
        notice_fork()
        self._detect_gevent()
        return self._loop(partial(self._read, None))

    def wake(self) -> None:
        """Cancel the current or the next call of next()"""
        if self._dispatcher and not self._connection.closed:
            return self._dispatch().wake()

        self._connection.check(lib.dmring_wake(self._r))
        if self._green:
            self._green.wake(READ)

    @overload
    def serve(self, service: str, handler: Handler, *, request: Literal[False] = False) -> None: ...

    @overload
    def serve(self, service: str, handler: RequestHandler, *, request: Literal[True]) -> None: ...

    def serve(self, service: str, handler: Union[Handler, RequestHandler], *,
              request: bool = False) -> None:
        """Serve the service with handler, in up to max_requests or else 64 threads.

        It returns the reply; None is an empty one. With request=True, it gets a Request instead of
        the payload. None then leaves the answer to the methods of that object. Each request starts
        with no context variables set.

        An exception is logged. The client gets a HandlerError with its text, and with the errno of
        an OSError or else EIO. A reply that is too large gives it EMSGSIZE."""
        _check_handlers(handler)
        self._dispatch()
        self._connection.serve_self()
        self._offer(service, Service(service, handler, request))

    def serve_forever(self) -> None:
        """Let the handlers run until close(), or until a drain and its handlers have ended"""
        dispatcher, connection = self._dispatch(), self._connection
        while not dispatcher.has_ended.wait(LOOK_SECONDS) and not connection.drain_by:
            pass

        if connection.drain_by:
            self._await_drain(connection.drain_by)
        connection.check_end()

    @overload
    def call(self, service: str, data: Data = ..., timeout: Optional[float] = ..., *,
             idempotent: bool = ..., inherit_deadline: bool = ..., one_way: bool = ...,
             each: bool = ..., headers: Headers = ..., reply: Literal[False] = ...) -> bytes: ...

    @overload
    def call(self, service: str, data: Data = ..., timeout: Optional[float] = ..., *,
             idempotent: bool = ..., inherit_deadline: bool = ..., headers: Headers = ...,
             reply: Literal[True]) -> Message: ...

    def call(self, service: str, data: Data = b"", timeout: Optional[float] = None, *,
             idempotent: bool = False, inherit_deadline: bool = True, one_way: bool = False,
             each: bool = False, headers: Headers = None, reply: bool = False) -> Any:
        """Send a request and return the reply (RPC).

        An idempotent request is repeated if its server dies or the connection is lost.
        An exception from a signal handler, such as KeyboardInterrupt, cancels the call.

        In a handler, the call ends no later than the handler's own request, unless
        inherit_deadline is False. Raises CallNotExecuted, CallOutcomeUnknown or HandlerError.

        one_way=True returns b"" as soon as the ring has taken the request, and the timeout applies
        only until then. The request waits for a free server, also after this program has ended.
        With each=True too, it goes to every other server of the service.

        reply=True returns the reply as a Message, which has the server's headers."""
        flags = request_flags(idempotent, one_way, each) if idempotent or one_way or each else 0
        if inherit_deadline:
            timeout = inherited_timeout(service, timeout)

        if one_way:
            self._connection.job_positions.open(self._connection.job_losses() + 1)
        elif service in self._services:
            return self._call_own(flags, service, data, timeout, headers, reply)
        return self._call(flags, service, data, timeout, headers, reply)

    def _call_own(self, flags: int, service: str, *args: Any) -> Any:
        """Call a service that this Ring offers too. Another thread must be there to serve it."""
        dispatcher, has_handler = self._dispatcher, self._services.get(service)
        is_handled = has_handler and dispatcher and dispatcher.pid == os.getpid()
        if not (is_handled or self._readers() - {green.current_task()}):
            return self._call(flags | lib.DMRING_REQUEST_OTHERS, service, *args)

        with dispatcher.places.released() if dispatcher else nullcontext():
            # The dispatcher would take the call although no reader is free, so others come first.
            if dispatcher and not has_handler:
                try:
                    return self._call(flags | lib.DMRING_REQUEST_OTHERS, service, *args)
                except CallNotExecuted as error:
                    if error.errno != errno.ESRCH:
                        raise

            return self._call(flags, service, *args)

    def _call(self, flags: int, service: str, data: Data, timeout: Optional[float],
              headers: Headers, as_message: bool) -> Any:
        cookie = next(self._cookies) if green.is_active() else 0
        ring, call = self._r, None      # ring outlasts the call if another thread closes it
        try:
            call = self._connection.begin_call(service, data, timeout, flags, cookie, headers)
            while self._wait(cookie, deadline(LOOK_SECONDS), lib.dmring_call_wait, call):
                if self._connection.closed and not self._outlasts_close(ring, service, flags):
                    raise self._connection.closed_during_call()

            self._connection.observe()
            if call.error:
                raise self._connection.error_of(call)
            return message_of(call) if as_message else reply_of(call)
        finally:
            if call:
                lib.dmring_call_end(call)
            del ring

    def _outlasts_close(self, ring: Any, service: str, flags: int) -> bool:
        """A closed Ring serves nothing, so a call that it may have got itself would never end."""
        if service in self._services and not flags & lib.DMRING_REQUEST_OTHERS:
            return False
        return bool(lib.dmring_state(ring) == lib.DMRING_STATE_ATTACHED)

    def reply(self, request: Message, data: Data, timeout: Optional[float] = None, *,
              headers: Headers = None) -> None:
        """Reply to a request, once, waiting for buffer space if necessary"""
        self._write(deadline(timeout), self._connection.reply, request, data, headers)

    def refuse(self, request: Message, error: int, why: str = "") -> None:
        """Reject a request. The client gets the errno, and up to 127 bytes of why."""
        self._write(deadline(None), self._connection.refuse, request, error, why)

    def drain(self, timeout: Optional[float] = DRAIN_SECONDS) -> None:
        """Shut down gracefully: take no new requests, finish those that have arrived, and flush.

        In a handler, a signal handler or a reading loop, this returns at once, and the loops end
        after the last request. Elsewhere it waits for them and for the handlers. If nothing reads,
        close() passes the unread requests to other servers. Whatever waits raises TimeoutError
        after the timeout."""
        if not self._connection.closed:
            self._await_drain(self._connection.begin_drain(timeout))

    def close(self) -> None:
        """Leave the ring after the calls in flight, and after a drain that has begun.

        It waits up to close_timeout until all sent messages are confirmed. If something may be
        lost, it raises ConnectionResetError or TimeoutError, unless another method has raised that
        already. The Ring is closed in any case. Calls to its own services fail."""
        connection = self._connection
        try:
            is_drained = self._has_awaited_drain or (connection.end and not self._dispatcher)
            if connection.drain_by and not (is_drained or connection.closed):
                self._await_drain(connection.drain_by, is_closing=True)
        except OSError as error:
            if connection.is_about_sent(error):
                raise
            LOG.warning('cannot drain ring "%s": %s', connection.name, error)
        finally:
            self._leave()

    def _leave(self) -> None:
        closing = self._connection.closing
        self._connection.close()
        try:
            if self._green:
                self._green.wake(READ)
            elif self._dispatcher and self._dispatcher.pid == os.getpid():
                self._dispatcher.join(LOOK_SECONDS)     # its read keeps the member attached

            if green.is_active():
                for pause in closing.pauses():
                    time.sleep(pause)
        except BaseException:
            closing.abort()
            raise
        closing.finish()

    def _loop(self, read: Callable[[], Optional[Message]]) -> Iterator[Message]:
        """read must be a new object, which then lives as long as the loop."""
        self._loops[read] = green.current_task()
        return iter(read, None)

    def _dispatch(self) -> Dispatcher:
        """Return the dispatcher of this process. From its start on, only it reads."""
        notice_fork()
        connection, pid = self._connection, os.getpid()
        with connection.routing:
            if self._dispatcher and self._dispatcher.pid == pid:
                return self._dispatcher
            if self._dispatcher:
                self._router.leave_to_parent()
            self._dispatcher = dispatcher = Dispatcher(connection, self._router, self._handled,
                                                       self._answer, lambda: self._has_offered)

        dispatcher.start(self._read_for_dispatcher)
        return dispatcher

    def _read_for_dispatcher(self, seconds: float) -> None:
        if self._green:
            self._green.take_turns()
        self._wait(READ, deadline(seconds), self._take)

    def _answer(self, attempt: Callable[..., int], *args: Any) -> None:
        """The client may still be waiting when the quorum returns."""
        while (result := self._wait(WRITE, deadline(None), attempt, *args)) == -errno.ENOLINK:
            time.sleep(QUORUM_PAUSE)
        self._connection.check(result)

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
            if type(result) is Message or result not in PENDING:    # saves slow comparisons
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
                     confirm: bool, headers: Headers) -> None:
        if result not in PENDING:
            self._connection.check_post(result)
            self._connection.observe()
            return

        end = deadline(timeout)
        numbers: list[int] = []
        self._write(end, self._connection.post, topic, data, encode_headers(headers), numbers)
        if confirm:
            self._write(end, self._connection.confirm, *numbers)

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

            result = self._take_green(timeout_ms) if self._green else connection.take(timeout_ms)
            return self._sort(result) if self._dispatcher or self._router.unread else result
        finally:
            if is_locked:
                reading.release()

    def _take_green(self, timeout_ms: int) -> Any:
        assert self._green
        self._green.resume()
        if self._dispatcher and (error := self._green.take_drain_result()):
            with self._connection.routing:
                self._dispatcher.accept_end(error)

        result = self._connection.take(timeout_ms)
        while type(result) is Message and result.kind is REPLY:
            self._green.wake(result.ref)
            result = self._connection.take(0)
        return result

    def _sort(self, result: Union[Message, int]) -> Union[Message, int]:
        """A thread that was reading when the dispatcher started gives it the result too."""
        with self._connection.routing:
            if self._dispatcher:
                self._dispatcher.accept(result)
                return result if type(result) is int and result in PENDING else DISPATCHED

            if not isinstance(result, int):
                self._router.remember_message(result)
            elif result == -errno.EOVERFLOW:
                self._router.remember(failure(-errno.EOVERFLOW))
            return result

    def _take_directly(self, timeout_ms: int) -> Any:
        return DISPATCHED if self._dispatcher else self._take(timeout_ms)

    def _read(self, timeout: Optional[float]) -> Optional[Message]:
        if self._green:
            self._green.take_turns()
        if self._dispatcher:
            return self._read_inbox(timeout)

        # The usual read needs no deadline, so a single call can wait for its message.
        result: Message | int = self._take(LOOK_MS if timeout is None and not self._green else 0)
        if not isinstance(result, int):
            return result

        end = deadline(timeout)
        if result in PENDING and timeout != 0:
            self._connection.observe()
            result = self._wait(READ, end, self._take_directly)
        if not isinstance(result, int):
            return result
        if result == DISPATCHED:
            return self._read_inbox(timeout and end - time.monotonic())
        self._check_empty_read(result)
        return None

    def _read_inbox(self, timeout: Optional[float]) -> Optional[Message]:
        message = self._dispatch().next(self._router.inbox, timeout)
        if message is None and self._connection.end:
            self._servers.pop(green.current_task(), None)
        return message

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

        if self._dispatcher and self._dispatcher.pid == os.getpid():
            return self._await_dispatcher(self._dispatcher, end)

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
        self._write(end, connection.flush, connection.accepted())

    def _await_dispatcher(self, dispatcher: Dispatcher, end: float) -> None:
        """If nothing reads the requests of offer(), close() passes them to other servers."""
        connection, caller = self._connection, green.current_task()
        if dispatcher.is_handler():
            return

        self._has_awaited_drain = True
        while not connection.closed and (not (connection.end or self._has_offered)
                                         or dispatcher.is_busy() or self._readers() - {caller}):
            if time.monotonic() > end:
                connection.check_end()
                raise TimeoutError(errno.ETIME,
                                   "the drain has timed out: a handler or a reader is still busy")
            time.sleep(POLL_SECONDS)

        connection.check_end()
        if not connection.closed:
            self._write(end, connection.flush, connection.accepted())

    def _await_replies(self, end: float) -> None:
        """Nothing reads. The end of the stream becomes readable when all requests are answered."""
        result = -errno.ECANCELED
        while result == -errno.ECANCELED:
            result = self._wait(READ, end, self._connection.wait, lib.DMRING_WAIT_READ)

        if time.monotonic() >= end:
            raise TimeoutError(errno.ETIME, "the drain has timed out: requests are unanswered")
        self._connection.check(result)


connect = Ring
