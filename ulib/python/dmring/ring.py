# SPDX-License-Identifier: LGPL-2.1-or-later
"""The blocking interface of rings."""
from __future__ import annotations

import errno
import inspect
import os
import time
import weakref
from contextlib import suppress
from functools import partial
from typing import Any, Callable, Iterator, Literal, Optional, Union, overload

from dmring import green
from dmring._lib import lib
from dmring.base import (LOG, Data, Event, Headers, Kind, Message, Topic, as_buffer, deadline,
                         encode_headers, encode_name, milliseconds, now)
from dmring.call_errors import ApplicationError, CallNotExecuted, call_error, refusal
from dmring.connection import (CALLED, DRAIN_SECONDS, ID, LOOK_SECONDS, MESSAGES, NULL, PENDING,
                               POLL_SECONDS, READY, REQUESTS, RESULT, TIMED_OUT,
                               TURN_SECONDS, TYPE, Record, post_job, request_flags)
from dmring.dispatcher import Dispatcher
from dmring.fork import notice_fork
from dmring.green import READ, WRITE
from dmring.member import Member
from dmring.request import Request, inherited_timeout
from dmring.server import Service
from dmring.stream import INBOX, Stream
from dmring.subscription import key_of
from dmring.thread_server import THREADS, Handler, RequestHandler
from dmring.thread_subscription import Subscription
from dmring.threads import in_signal_handler, start_plain_thread
from dmring.workers import Workers

__all__ = ["Data", "Event", "Kind", "Message", "Request", "Ring", "Subscription", "Topic",
           "connect"]

READ_AHEAD = 256    # the most messages that a fast reader takes from the connection at once
OFFER_SECONDS = 2   # the library's longest wait for offers; a greenlet's polls could outlast it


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
        self._green: Optional[green.Waiters] = None
        # drain() waits for the threads of the "for" loops, and for those that serve with next().
        self._loops: weakref.WeakKeyDictionary[object, Any] = weakref.WeakKeyDictionary()
        self._servers: weakref.WeakKeyDictionary[Any, None] = weakref.WeakKeyDictionary()
        self._has_awaited_drain = False
        self._dispatcher: Optional[Dispatcher] = None
        self._reader: Any = None    # the last thread that has read the inbox of the dispatcher
        self._is_woken = False      # for the next read of the inbox
        self._has_shown_fd = False
        self._connection.mux.attend(INBOX, True)
        self._connection.mux.limit_calls(THREADS)
        if self._offered:
            self._await_offers()

    def _watch_quorum(self, handler: Callable[[bool], object]) -> None:
        def run(has_quorum: bool) -> None:
            try:
                handler(has_quorum)
            except BaseException:       # also SystemExit, and gevent's Timeout
                LOG.exception("on_quorum has failed")

        _check_handlers(handler)
        in_order = Workers(1, start_plain_thread)
        self._connection.on_quorum = lambda has_quorum: in_order.post(partial(run, has_quorum))
        self._dispatch()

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
        connection = self._connection
        positions = connection.positions
        if positions.get().open_for is not positions.key and not confirm:
            positions.open(connection.accepted() + 1)

        result = TIMED_OUT if confirm else connection.mux.post(
            None, data, encode_headers(headers) if headers else None)
        if result != connection.epoch:
            self._finish_post(result, None, data, timeout, confirm, headers)

    def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                confirm: bool = False, headers: Headers = None) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        if topic is None:
            raise TypeError("the topic must be bytes or a str; send() needs none")

        connection = self._connection
        positions = connection.positions
        if positions.get().open_for is not positions.key and not confirm:
            positions.open(connection.accepted() + 1)

        result = TIMED_OUT if confirm else connection.mux.post(
            topic, data, encode_headers(headers) if headers else None)
        if result != connection.epoch:
            self._finish_post(result, topic, data, timeout, confirm, headers)

    def flush(self, timeout: Optional[float] = None) -> None:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. Each thread or
        greenlet that has sent learns of a loss once, here or by its next send."""
        self._write(deadline(timeout), self._connection.flush_own, self._connection.mark())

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

        if self._has_offered:
            self._servers[green.current_task()] = None
        return self._read(timeout)

    def __iter__(self) -> Iterator[Message]:
        """Iterate over incoming messages until wake(), close() or the end of a drain"""
        notice_fork()
        return self._loop(partial(self._read, None), self._connection.inbox)

    def wake(self) -> None:
        """Cancel the current or the next call of next()"""
        self._is_woken = True
        self._connection.check(lib.dmring_wake(self._r))
        self._connection.inbox.wake()
        if self._green:
            self._green.wake(READ)

    def fileno(self) -> int:
        """Return the file descriptor, for select() or poll(). It never changes."""
        self._has_shown_fd = True
        return super().fileno()

    @overload
    def serve(self, service: str, handler: Handler, *, request: Literal[False] = False,
              max_requests: Optional[int] = None) -> None: ...

    @overload
    def serve(self, service: str, handler: RequestHandler, *, request: Literal[True],
              max_requests: Optional[int] = None) -> None: ...

    def serve(self, service: str, handler: Union[Handler, RequestHandler], *,
              request: bool = False, max_requests: Optional[int] = None) -> None:
        """Serve the service with handler, in up to max_requests or else 64 threads.

        It returns the reply; None is an empty one. With request=True, it gets a Request instead of
        the payload. None then leaves the answer to the methods of that object. Each request starts
        with no context variables set.

        When serve() has returned, callers on all hosts find the service.

        max_requests limits the handlers of this service, and replaces the limit of connect().
        Without either, at most 16 jobs run at once.

        The client gets an ApplicationError as it is. Any other exception is logged, and the client
        gets a HandlerError with its text, and with the errno of a system error or else EIO. A reply
        that is too large gives it EMSGSIZE."""
        _check_handlers(handler)
        self._dispatch()
        with self._connection.routing:      # the first request must find its handler
            self._handled.offer(Service(service, handler, request, max_requests))
            self._review()
        self._await_offers()

    def offer(self, service: str) -> int:
        number = super().offer(service)
        self._await_offers()
        return number

    def _await_offers(self) -> None:
        """Wait until all hosts know the services. If that fails, they are offered nevertheless."""
        step_ms, end = 0 if green.is_active() else -1, now() + OFFER_SECONDS
        while lib.dmring_offer_wait(self._r, step_ms) == -errno.EAGAIN and now() < end:
            time.sleep(TURN_SECONDS)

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
             pipelined: bool = ..., each: bool = ..., headers: Headers = ...,
             reply: Literal[False] = ...) -> bytes: ...

    @overload
    def call(self, service: str, data: Data = ..., timeout: Optional[float] = ..., *,
             idempotent: bool = ..., inherit_deadline: bool = ..., headers: Headers = ...,
             reply: Literal[True]) -> Message: ...

    def call(self, service: str, data: Data = b"", timeout: Optional[float] = None, *,
             idempotent: bool = False, inherit_deadline: bool = True, one_way: bool = False,
             pipelined: bool = False, each: bool = False, headers: Headers = None,
             reply: bool = False) -> Any:
        """Send a request and return the reply (RPC).

        An idempotent request is repeated if its server dies or the connection is lost.
        An exception from a signal handler, such as KeyboardInterrupt, cancels the call.

        In a handler, the call ends no later than the handler's own request, unless
        inherit_deadline is False. Raises CallNotExecuted, CallOutcomeUnknown or HandlerError.

        one_way=True returns b"" as soon as the ring has taken the request, and the timeout applies
        only until then. The request waits for a free server, also after this program has ended.
        With each=True too, it goes to every other server of the service.

        pipelined=True is like one_way=True, but waits only for buffer space. flush() and closing
        wait until the ring has taken the job, and raise ConnectionResetError if it was refused.

        reply=True returns the reply as a Message, which has the server's headers."""
        one_way = one_way or pipelined
        flags = (request_flags(idempotent, one_way, each, pipelined)
                 if idempotent or one_way or each else 0)
        if inherit_deadline:
            timeout = inherited_timeout(service, timeout)

        if one_way:
            self._connection.note_job()
            if pipelined:
                return self._post_job(flags, service, data, timeout, headers)
        elif service in self._offered or service in self._handled.offered:
            return self._call_own(flags, service, data, timeout, headers, reply)
        return self._call(flags, service, data, timeout, headers, reply)

    def _post_job(self, flags: int, service: str, data: Data, timeout: Optional[float],
                  headers: Headers) -> bytes:
        connection = self._connection
        try:
            name, data = encode_name(service), as_buffer(data)
            text = encode_headers(headers) if headers else NULL
            result = post_job(connection.pointer or NULL, name, data, len(data), flags, text)
            if result in PENDING:
                self._write(deadline(timeout), connection.post_job, name, data, flags, text)
            elif result != connection.epoch:
                connection.check(result)
                connection.observe()
        except OSError as error:
            raise call_error(CallNotExecuted, *error.args) from None
        return b""

    def _call_own(self, flags: int, service: str, *args: Any) -> Any:
        """Call a service that this Ring offers too. Another thread must be there to serve it."""
        dispatcher, has_handler = self._dispatcher, service in self._handled.offered
        is_handled = has_handler and dispatcher and dispatcher.pid == os.getpid()
        if not (is_handled or self._readers() - {green.current_task()}):
            return self._call(flags | lib.DMRING_REQUEST_OTHERS, service, *args)

        # The dispatcher would take the call although no reader is free, so others come first.
        if dispatcher and not has_handler:
            try:
                return self._call(flags | lib.DMRING_REQUEST_OTHERS, service, *args)
            except CallNotExecuted as error:
                if error.errno != errno.ESRCH:
                    raise

        with self._handled.awaiting(service):
            return self._call(flags, service, *args)

    def _call(self, flags: int, service: str, data: Data, timeout: Optional[float],
              headers: Headers, as_message: bool) -> Any:
        cookie = next(self._connection.ids) if green.is_active() else 0
        ring, call = self._r, None      # ring outlasts the call if another thread closes it
        try:
            call = self._connection.begin_call(service, data, timeout, flags, cookie, headers)
            while self._wait(cookie, deadline(LOOK_SECONDS), lib.dmring_call_wait, call):
                if self._connection.closed and not self._outlasts_close(ring, service, flags):
                    raise self._connection.closed_during_call()

            self._connection.observe()
            return self._connection.result_of(call, as_message)
        finally:
            if call:
                lib.dmring_call_end(call)
            del ring

    def _outlasts_close(self, ring: Any, service: str, flags: int) -> bool:
        """A closed Ring serves nothing, so a call that it may have got itself would never end."""
        is_own = service in self._offered or service in self._handled.offered
        if is_own and not flags & lib.DMRING_REQUEST_OTHERS:
            return False
        return bool(lib.dmring_state(ring) == lib.DMRING_STATE_ATTACHED)

    def reply(self, request: Message, data: Data, timeout: Optional[float] = None, *,
              headers: Headers = None) -> None:
        """Reply to a request, once, waiting for buffer space if necessary"""
        self._write(deadline(timeout), self._connection.reply, request, data, headers)

    def refuse(self, request: Message, error: int | ApplicationError, why: str = "") -> None:
        """Reject a request. The client gets the ApplicationError, or the errno and why."""
        self._write(deadline(None), self._connection.refuse, request, refusal(error, why))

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
        try:
            self._connection.close()
            if self._green:
                self._green.wake(READ)
            elif self._dispatcher and self._dispatcher.pid == os.getpid():
                self._dispatcher.join(LOOK_SECONDS)     # its read keeps the member attached

            if green.is_active():
                for pause in closing.pauses():
                    time.sleep(pause)
            closing.finish()
        except BaseException:       # a signal handler can raise at any point
            closing.abort()
            raise

    def _loop(self, read: Callable[[], Optional[Message]], stream: Stream) -> Iterator[Message]:
        """read must be a new object, which then lives as long as the loop."""
        setattr(read, "stream", stream)
        self._loops[read] = green.current_task()
        return iter(read, None)

    def _dispatch(self) -> Dispatcher:
        """Return the dispatcher of this process. From its start on, only it reads."""
        notice_fork()
        connection, pid = self._connection, os.getpid()
        with connection.routing:
            if self._dispatcher and self._dispatcher.pid == pid:
                return self._dispatcher
            self._dispatcher = dispatcher = Dispatcher(connection, self._subscriptions,
                                                       self._handled)
            self._reader = None
            connection.mux.pace_by_inbox(0)
            connection.mux.hold(0)

            # In a child, the handlers have yet to ask for their queues.
            for stream in connection.streams.values():
                if stream.handler is not None:
                    stream.fill()

        # A reader may be asleep in the ring, and would then keep the dispatcher's wake-ups.
        lib.dmring_wake(self._r)
        self._detect_gevent()
        if self._green:
            self._green.wake(READ)
        dispatcher.start(self._read_for_dispatcher, self._green)
        return dispatcher

    def _read_for_dispatcher(self) -> bool:
        with self._connection.routing:
            self._review()
            return self._read_records()

    def _review(self) -> None:
        """Tell the multiplexer what the Ring's own reader is doing. The caller holds the lock."""
        self._connection.mux.attend(INBOX, self._expects_reader())
        self._hold_for_reader()

    def _expects_reader(self) -> bool:
        """Otherwise the Ring's reader may never come, and backpressure would stop the ring."""
        connection = self._connection
        if self._has_offered or connection.inbox.waiters:
            return True
        if connection.drain_by:
            return self._reader in self._readers()
        if self._reader is not None:
            return green.is_alive(self._reader)
        return bool(self._subscriptions.plain)

    def _read_records(self) -> bool:
        """Returns whether there may be more. The caller holds the lock."""
        records = self._connection.records
        has_more = self._connection.read()
        with suppress(IndexError):      # close() empties them too
            while records:
                self._accept(records[0])
                records.popleft()       # only now, in case of KeyboardInterrupt
        return has_more

    def _accept(self, record: Record) -> None:
        kind, dispatcher = record[TYPE], self._dispatcher
        if kind == READY and (stream := self._connection.streams.get(record[ID])):
            if dispatcher and stream.handler is not None:
                dispatcher.start_handler(stream)
            stream.wake()
        elif kind == CALLED and dispatcher:
            dispatcher.server.start(record)
        elif kind == RESULT and self._green:
            self._green.wake(record[ID])
        else:
            self._connection.accept(record)

    def _take_replies(self, is_wanted: bool) -> bool:
        """For gevent's hub. Messages and requests stay in the connection until somebody reads."""
        connection = self._connection
        with connection.routing:
            if self._dispatcher and self._dispatcher.pid == os.getpid():
                return False
            connection.mux.hold(MESSAGES | REQUESTS if is_wanted else 0)
            return is_wanted and self._read_records()

    def _detect_gevent(self) -> bool:
        if not green.is_active():
            return False
        self._green = self._green or green.Waiters(self._connection, self._take_replies)
        return True

    def _wait(self, need: int, end: float, attempt: Callable[..., Any], *args: Any) -> Any:
        """Repeat an attempt of the Connection until the deadline, and return its last result"""
        yields, look_at = self._detect_gevent(), now() + LOOK_SECONDS / 2
        while True:
            seconds = min(end - now(), LOOK_SECONDS)
            result = attempt(*args, 0 if yields else milliseconds(seconds))
            if result not in PENDING:
                return result
            if seconds <= 0:
                return TIMED_OUT

            if yields and self._green:
                self._green.wait(need, seconds)
            self._connection.observe()
            if now() > look_at:
                look_at = deadline(LOOK_SECONDS)
                self._connection.observe_quorum()

    def _write(self, end: float, attempt: Callable[..., int], *args: Any) -> None:
        self._connection.check(self._wait(WRITE, end, attempt, *args))
        self._connection.observe()

    def _finish_post(self, result: int, topic: Optional[Topic], data: Data,
                     timeout: Optional[float], confirm: bool, headers: Headers) -> None:
        if result not in PENDING:
            self._connection.check_post(result)
            self._connection.observe()
            return

        end = deadline(timeout)
        numbers: list[int] = []
        name = NULL if topic is None else as_buffer(topic)
        self._write(end, self._connection.post, name, as_buffer(data), encode_headers(headers),
                    numbers)
        if confirm:
            self._write(end, self._connection.confirm, *numbers)

    def _read(self, timeout: Optional[float]) -> Optional[Message]:
        if self._green:
            self._green.take_turns()
        if not self._is_woken and (message := self._connection.inbox.pop()):
            return message

        end = deadline(timeout)
        while not self._dispatcher:
            is_done, message = self._read_in_turn(timeout, min(end - now(), LOOK_SECONDS))
            if is_done or now() >= end:
                return message
        return self._read_beside_dispatcher(timeout and max(end - now(), 0))

    def _read_in_turn(self, timeout: Optional[float], seconds: float) -> tuple[bool, Any]:
        """Without a dispatcher, one reader at a time reads the multiplexer, and sleeps in the ring.

        Returns whether the read has ended, and its result."""
        if self._detect_gevent() and self._green:
            if not (outcome := self._try_read(timeout))[0] and seconds > 0:
                self._green.wait(READ, seconds)
            return outcome

        reading, end = self._connection.reading, deadline(seconds)
        is_locked = True    # before the call, because KeyboardInterrupt can follow it at once
        try:
            if not reading.acquire(False):
                is_locked = False
                is_locked = reading.acquire(timeout=max(seconds, 0))
            if not is_locked:
                return False, None

            if not (outcome := self._try_read(timeout))[0] and seconds > 0 and not self._dispatcher:
                self._connection.wait(lib.DMRING_WAIT_READ, milliseconds(end - now()))
                self._connection.observe()
            return outcome
        finally:
            if is_locked:
                reading.release()

    def _try_read(self, timeout: Optional[float]) -> tuple[bool, Any]:
        connection, inbox = self._connection, self._connection.inbox
        message, has_more = None, True
        with connection.routing:
            if self._dispatcher:
                return False, None

            # What is read ahead is hidden from select(), and cannot go to another server.
            is_exact = self._has_shown_fd or self._has_offered
            connection.mux.pace_by_inbox(1 if is_exact else READ_AHEAD)
            connection.mux.hold(0)
            while not (self._was_woken() or (message := inbox.get())):
                if connection.has_ended(inbox):
                    connection.report_end(inbox, timeout)
                    return True, None
                if not has_more:
                    return False, None
                has_more = self._read_records()
            return True, message

    def _was_woken(self) -> bool:
        if not self._is_woken:
            return False
        self._is_woken = False
        return True

    def _read_beside_dispatcher(self, timeout: Optional[float]) -> Optional[Message]:
        connection, dispatcher = self._connection, self._dispatch()
        self._reader = green.current_task()
        connection.mux.attend(INBOX, True)

        message = dispatcher.next(connection.inbox, timeout, self._was_woken, self._review)
        if message is None and connection.end:
            self._servers.pop(green.current_task(), None)
        return message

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
            if now() > end:
                raise TimeoutError(errno.ETIME, "the drain has timed out: a thread that reads the "
                                   "Ring itself has not finished")
            time.sleep(POLL_SECONDS)

        connection.inbox.end_job()
        connection.check_end()
        if connection.end or connection.closed:
            return
        if not self._has_offered:
            self._read_until_drained()
        elif not is_closing:
            self._await_replies(end)
        if not connection.closed:
            self._write(end, connection.flush, connection.mark())

    def _read_until_drained(self) -> None:
        """No reader does it. The multiplexer ends by the deadline, and keeps what is unread."""
        connection, pause = self._connection, TURN_SECONDS
        connection.mux.attend(INBOX, False)

        while not (connection.is_over or connection.closed):
            with connection.routing:
                connection.mux.pace_by_inbox(0)
                connection.mux.hold(0)
                has_more = self._read_records()
            if not (has_more or connection.is_over):
                time.sleep(pause)
                pause = min(2 * pause, POLL_SECONDS)
        connection.check_end()

    def _await_dispatcher(self, dispatcher: Dispatcher, end: float) -> None:
        """If nothing reads the requests of offer(), close() passes them to other servers."""
        connection, caller = self._connection, green.current_task()
        if dispatcher.is_handler():
            return

        self._has_awaited_drain = True
        while not connection.closed and not self._is_drained(dispatcher, caller):
            self._check_drain_time(end, [stream for _, stream in self._read_by_loops()])
            time.sleep(POLL_SECONDS)

        connection.check_end()
        if not connection.closed:
            self._write(end, connection.flush, connection.mark())

    def _is_drained(self, dispatcher: Dispatcher, caller: Any) -> bool:
        connection, others = self._connection, self._readers() - {caller}
        if not others:
            connection.inbox.end_job()
        if connection.is_over:
            connection.check_end()
            return not others

        self._attend_only({stream for loop, stream in self._read_by_loops()
                           if self._loops.get(loop) in others},
                          lambda task: task is not caller and green.is_alive(task))
        return self._has_offered and not others and not dispatcher.is_busy()

    def _read_by_loops(self) -> list[tuple[Any, Stream]]:
        loops = [loop() for loop in self._loops.keyrefs()]
        return [(loop, getattr(loop, "stream")) for loop in loops if hasattr(loop, "stream")]

    def _await_replies(self, end: float) -> None:
        """Nothing reads. The end of the stream becomes readable when all requests are answered."""
        while True:
            step_ms = 0 if green.is_active() else milliseconds(min(end - now(), LOOK_SECONDS))
            result = self._connection.wait(lib.DMRING_WAIT_READ, step_ms)
            if result not in (*PENDING, -errno.ECANCELED) or now() >= end:
                break
            time.sleep(0 if step_ms else POLL_SECONDS)

        if now() >= end:
            raise TimeoutError(errno.ETIME, "the drain has timed out: requests are unanswered")
        self._connection.check(result)


connect = Ring
