# SPDX-License-Identifier: LGPL-2.1-or-later
"""The asyncio interface: connect(…), async for message in ring, await ring.call(…), ring.serve(…).

Table, Watch and Lock are the asyncio versions of the classes in dmring.
"""
from __future__ import annotations

import asyncio
import errno
import itertools
from contextlib import nullcontext
from functools import partial
from importlib import import_module
from time import monotonic
from typing import (TYPE_CHECKING, Any, AsyncIterator, Awaitable, Callable, Coroutine, Literal,
                    Optional, Union, overload)

from dmring._lib import lib
from dmring.aio_changes import Changes
from dmring.aio_loop import Timer, detached
from dmring.aio_positions import FLUSHER, TaskPositions, calling_task, returns_coroutine
from dmring.aio_readers import Handlers, Iterator, Readers, wait
from dmring.aio_server import Handler, Request, RequestHandler, Server
from dmring.aio_subscription import Subscription
from dmring.aio_writer import Writer
from dmring.base import (LOG, Data, Headers, Kind, Message, Topic, as_buffer, deadline,
                         encode_headers)
from dmring.call_errors import CallNotExecuted, call_error
from dmring.connection import (DATA, DRAIN_RESULTS, DRAIN_SECONDS, MESSAGES, NULL, PENDING,
                               POLL_SECONDS, REPLY, REQUEST, REQUESTS, TIMED_OUT, TURN_SECONDS,
                               message_of, post, reply_of, request_flags)
from dmring.inbox import Inbox
from dmring.lag import SAMPLE_SECONDS, LagMeter
from dmring.linger import is_failure, logged
from dmring.member import Member
from dmring.request import inherited_timeout
from dmring.server import Service
from dmring.subscription import key_of

__all__ = ["Handler", "Kind", "Lock", "Message", "Request", "Ring", "Subscription", "Table",
           "Watch", "connect"]

if TYPE_CHECKING:
    from dmring.aio_table import Lock, Table, Watch
else:
    def __getattr__(name: str) -> object:
        """Import the table classes when one of them is first used"""
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module("dmring.aio_table"), name)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})

LONGEST_WAIT = 3600     # seconds; a timer cannot be infinite
READ_BATCH = 64         # messages read before yielding to the event loop


class Ring(Member):
    """A ring member for asyncio, from connect(). Create, use and close it in one event loop.
    Leaving "async with" drains and closes it.

    Pass messages=False if the program does not read broadcasts. Messages that "async for"
    has not consumed cause backpressure on the ring, but do not delay the handlers of serve().
    A server without a listener keeps the last 16 MiB instead, and reports the gap. So does a
    member without subscriptions, before its first "async for"."""

    def _start(self) -> None:
        connection = self._connection
        connection.follows_fork = False
        connection.positions = TaskPositions(
            connection.accepted, lambda first, last: connection.confirm(first, last, 0) != 0)
        connection.job_positions = TaskPositions(connection.job_losses, lambda *_: True,
                                                 stays_open=True)

        self._loop = asyncio.get_running_loop()
        self._fd = self._connection.check(lib.dmring_read_fd(self._r))
        self._inbox = self._router.inbox
        self._lag, self._lag_timer = LagMeter(self._connection), Timer(self._sample_lag)
        self._writer = Writer(self._connection, self.fileno())
        self._server = Server(self._connection, self._handled, self._writer)
        self._handlers = Handlers(self._connection)
        self._router.run_handler = self._handlers.start

        self._cookies = itertools.count(1)
        self._calls: dict[int, tuple[Any, asyncio.Future[None]]] = {}   # with their announcements
        self._readers = Readers(self._on_reader_done)
        self._has_iterated = False
        self._changes = Changes(self._connection, self._router, self._cookies)

        self._yield_at = 0.0
        self._timer = Timer(self._read)
        self._is_reading = True
        detached(self._loop.add_reader, self._fd, self._read)

    async def __aenter__(self) -> Ring:
        return self

    async def __aexit__(self, _: object, cause: object, *__: object) -> None:
        # The exception may come from a timeout, which a hopeless drain would delay.
        is_hopeless = cause is not None and self._connection.is_daemon_stopped()
        try:
            await self.drain(0 if is_hopeless else DRAIN_SECONDS)
        except BaseException as error:
            self._abort()
            if not (isinstance(error, OSError) and is_failure(cause)):
                raise
            LOG.warning('cannot drain ring "%s": %s', self._connection.name, error)

        with logged() if is_failure(cause) else nullcontext():
            await self.aclose()

    async def wait_connected(self, timeout: Optional[float] = None) -> None:
        """Wait until this member is in its ring. A TimeoutError says what is missing."""
        end = deadline(timeout)
        while not self._connection.is_ready(end):
            await asyncio.sleep(POLL_SECONDS)

    async def drain(self, timeout: Optional[float] = DRAIN_SECONDS) -> None:
        """Shut down gracefully: take no new requests, finish those that have arrived, and flush.

        This waits for the handlers, for own calls, and for "async for" in other tasks, which ends
        after what has arrived. In a handler, it returns at once."""
        connection, task = self._connection, asyncio.current_task()
        if connection.closed:
            return
        end = connection.begin_drain(timeout)
        self._set_timer()
        if task in self._server.tasks or task in self._handlers.tasks:
            return

        self._readers.drainers.add(task)
        try:
            await self._await_idle(end)
        finally:
            self._readers.drainers.discard(task)

        connection.check_end()
        if not connection.closed:
            await self._writer.write(end, connection.flush, connection.accepted())

    async def aclose(self) -> None:
        """Leave the ring without a drain. "async for" ends, calls fail, and handlers are cancelled.

        It waits up to close_timeout until all sent messages are confirmed. If something may be
        lost, it raises ConnectionResetError or TimeoutError, unless another method has raised that
        already. The Ring is closed in any case."""
        try:
            self._connection.check_drain()
        finally:
            self._leave()
            await self._linger()

    def close(self) -> None:
        """Like aclose(), but the event loop is blocked while messages are unconfirmed"""
        try:
            self._connection.check_drain()
        finally:
            self._leave()
            self._connection.closing.finish()

    async def _linger(self) -> None:
        closing = self._connection.closing
        try:
            for pause in closing.pauses():
                await asyncio.sleep(pause)
        except BaseException:
            closing.abort()
            raise
        closing.finish()

    def _leave(self) -> None:
        if not self._connection.closed:
            self._stop_reading()
            self._writer.wake()
            while self._calls:
                lib.dmring_call_end(self._calls.popitem()[1][0])

            if self._server.tasks:
                LOG.warning('closing ring "%s" cancels %d request handlers; drain() waits for them',
                            self._connection.name, len(self._server.tasks))
            for task in self._server.tasks | self._handlers.tasks:
                task.cancel()
        self._connection.close()
        self._changes.end()

    def subscribe(self, topic: Topic, handler: Optional[Callable[[Message], object]] = None, *,
                  prefix: bool = False, on_gap: Optional[Callable[[OSError], object]] = None,
                  background: bool = False) -> Subscription:
        """Receive the topic; with prefix=True, all topics that start with it.

        handler: gets each Message, one at a time and with no context variables set. It may be a
            coroutine function. An exception is logged, and the next message follows.
        on_gap: gets each gap, between the messages. Without it, gaps are logged.
        background: do not wait for the ring, as is always done with a handler. Await the result
            before other members publish; this Ring's own sends and calls wait for it. Otherwise
            the subscription is in effect on return, which takes one exchange with the ring.

        Without a handler, read either the result or the Ring. Raises FileExistsError if the same
        subscription exists, unless that one has a handler or has been read by itself."""
        subscription = Subscription(self, key_of(topic, prefix), handler, on_gap,
                                    background or handler is not None)
        self._connection.pause(self._paused_requests())
        return subscription

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        super().unsubscribe(topic, prefix=prefix)
        self._connection.pause(self._paused_requests())

    async def send(self, data: Data, timeout: Optional[float] = None, *,
                   confirm: bool = False, headers: Headers = None) -> None:
        """Broadcast to all members, waiting for buffer space or the connection if necessary.

        confirm=True also waits until the message can no longer be lost, like flush().
        headers maps names to values, up to 4 KiB together; see Message.headers."""
        data = as_buffer(data)
        if not confirm:
            self._open_position()

        result = TIMED_OUT if confirm or headers or self._changes.last else post(
            self._connection.pointer or NULL, NULL, 0, data, len(data), 0)
        if result < 0 or monotonic() > self._yield_at:
            await self._finish_post(result, NULL, data, timeout, confirm, headers)

    async def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                      confirm: bool = False, headers: Headers = None) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        topic, data = as_buffer(topic), as_buffer(data)
        if not confirm:
            self._open_position()

        result = TIMED_OUT if confirm or headers or self._changes.last else post(
            self._connection.pointer or NULL, topic, len(topic), data, len(data), 0)
        if result < 0 or monotonic() > self._yield_at:
            await self._finish_post(result, topic, data, timeout, confirm, headers)

    @returns_coroutine
    def flush(self, timeout: Optional[float] = None) -> Coroutine[Any, Any, None]:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. Each task that has
        sent learns of a loss once, here or by its next send. If a sender has ended without a flush,
        as those of gather() do, each other task learns of the loss once."""
        return self._flush(timeout, calling_task())

    async def _flush(self, timeout: Optional[float], caller: Any) -> None:
        connection, last = self._connection, self._connection.accepted()
        await asyncio.sleep(0)      # a task that has just ended leaves its messages in a callback

        FLUSHER.set(caller)
        try:
            await self._writer.write(deadline(timeout), connection.flush_own, last)
        finally:
            FLUSHER.set(None)
        await self._take_turns()

    @overload
    async def call(self, service: str, data: Data = ..., timeout: Optional[float] = ...,
                   idempotent: bool = ..., *, inherit_deadline: bool = ..., one_way: bool = ...,
                   each: bool = ..., headers: Headers = ...,
                   reply: Literal[False] = ...) -> bytes: ...

    @overload
    async def call(self, service: str, data: Data = ..., timeout: Optional[float] = ...,
                   idempotent: bool = ..., *, inherit_deadline: bool = ..., headers: Headers = ...,
                   reply: Literal[True]) -> Message: ...

    async def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
                   idempotent: bool = False, *, inherit_deadline: bool = True,
                   one_way: bool = False, each: bool = False, headers: Headers = None,
                   reply: bool = False) -> Any:
        """Send a request to one server of the service, and return the reply (RPC).

        While all servers are full, the request waits and blocks nothing else. If the call is
        cancelled meanwhile, the request never runs. An idempotent request is repeated if its
        server dies or the connection is lost.

        In a handler, the call ends no later than the handler's own request, unless
        inherit_deadline is False. Raises CallNotExecuted, CallOutcomeUnknown or HandlerError.

        one_way=True returns b"" as soon as the ring has taken the request, and the timeout applies
        only until then. The request waits for a free server, also after this program has ended.
        With each=True too, it goes to every other server of the service.

        reply=True returns the reply as a Message, which has the server's headers."""
        flags = request_flags(idempotent, one_way, each) if idempotent or one_way or each else 0
        if self._changes.last:
            end = deadline(timeout)
            try:
                await self._changes.wait(end)
            except TimeoutError as error:
                raise call_error(CallNotExecuted, *error.args) from None
            timeout = timeout and end - monotonic()
        if inherit_deadline:
            timeout = inherited_timeout(service, timeout)

        if one_way:
            connection = self._connection
            connection.job_positions.open(connection.job_losses() + 1, asyncio.current_task())
        elif service in self._services:
            if self._services[service] and self._server.places:
                async with self._server.places.released():
                    return await self._call(service, data, timeout, flags, headers, reply)
            if not self._services[service] and self._readers.is_caller():
                flags |= lib.DMRING_REQUEST_OTHERS
        return await self._call(service, data, timeout, flags, headers, reply)

    async def _call(self, service: str, data: Data, timeout: Optional[float], flags: int,
                    headers: Headers, as_message: bool) -> Any:
        cookie, announced = next(self._cookies), self._loop.create_future()
        call = self._connection.begin_call(service, data, timeout, flags, cookie, headers)
        self._calls[cookie] = call, announced
        try:
            if self._is_reading:
                self._set_timer()
                await announced
            # After the end of the stream, the library announces nothing.
            while not self._connection.closed and lib.dmring_call_wait(call, 0):
                await asyncio.sleep(TURN_SECONDS)

            if self._connection.closed:
                raise self._connection.closed_during_call()
            if call.error:
                raise self._connection.error_of(call, reply_of(call))
            return message_of(call) if as_message else reply_of(call)
        finally:
            if self._calls.pop(cookie, None) and not self._connection.closed:
                lib.dmring_call_end(call)

    @overload
    def serve(self, service: str, handler: Handler, *, request: Literal[False] = False) -> None: ...

    @overload
    def serve(self, service: str, handler: RequestHandler, *, request: Literal[True]) -> None: ...

    def serve(self, service: str, handler: Union[Handler, RequestHandler], *,
              request: bool = False) -> None:
        """Serve the service with handler, concurrently. It returns the reply; None is an empty one.

        With request=True, it gets a Request instead of the payload. None then leaves the answer to
        the methods of that object. Each request starts with no context variables set.

        An exception is logged. The client gets a HandlerError with its text, and with the errno of
        an OSError or else EIO. A reply that is too large gives it EMSGSIZE."""
        self._offer(service, Service(service, handler, request))
        self._connection.serve_self()
        self._connection.pause(self._paused_requests())

    async def reply(self, request: Message, data: Data, *, headers: Headers = None) -> None:
        """Reply to a request that "async for" has returned, once"""
        await self._writer.answer(self._connection.reply, request, data, headers)

    async def refuse(self, request: Message, error: int, why: str = "") -> None:
        """Reject such a request. The client gets the errno, and up to 127 bytes of why."""
        await self._writer.answer(self._connection.refuse, request, error, why)

    def __aiter__(self) -> AsyncIterator[Message]:
        """Iterate over incoming messages until close() or the end of a drain.

        Raises OSError with EOVERFLOW where messages may be missing. The iterator can go on after
        that, and after a cancellation, which loses no message."""
        return self._iterate(self._inbox, partial(self._next, self._inbox, None))

    async def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Return the next message of any kind; None after the timeout, drain() or close().

        Raises OSError with EOVERFLOW where messages may be missing. Reading may then go on.
        A cancellation loses no message."""
        readers, task = self._readers, self._watch(self._inbox)
        readers.servers.add(task)
        message = None
        try:
            message = await self._next(self._inbox, timeout)
        finally:
            if message is None or message.kind is not REQUEST:
                readers.servers.discard(task)
        return message

    def _watch(self, inbox: Inbox) -> Any:
        """Note that the current task reads the inbox, and return the task"""
        task = asyncio.current_task(self._loop)
        self._readers.watch(task)
        if task and inbox is self._inbox:
            self._readers.listener = task
        return task

    def _iterate(self, inbox: Inbox, read: Callable[[], Awaitable[Optional[Message]]]) -> Iterator:
        iterator = Iterator(inbox, read)
        self._readers.loops[iterator] = self._watch(inbox)
        return iterator

    async def _next(self, inbox: Inbox, timeout: Optional[float]) -> Optional[Message]:
        """Nothing is awaited after a message has left the inbox."""
        self._has_iterated |= inbox is self._inbox
        if inbox.items and monotonic() > self._yield_at:
            await self._take_turns()

        end, may_wait = None if timeout is None else deadline(timeout), True
        while inbox.items or not self._router.is_over(inbox):
            if self._connection.paused:
                self._connection.pause(self._paused_requests())

            if inbox.items:
                if message := inbox.get():
                    return message
            elif may_wait:
                await wait(inbox, None if end is None else min(end - monotonic(), LONGEST_WAIT))
                may_wait = end is None or monotonic() < end
            else:
                return None

        self._router.report_end(inbox, timeout)
        return None

    async def _take_turns(self) -> None:
        """Let other tasks run, or cancel this one. The ring also sees a slow reader's progress."""
        if monotonic() > self._yield_at:
            await asyncio.sleep(0)
            self._yield_at = monotonic() + TURN_SECONDS

    def _open_position(self) -> None:
        """The current task is about to send."""
        positions, task = self._connection.positions, asyncio.current_task(self._loop)
        position = positions.get()
        if position.open_for is not positions.key or position.owner is not task:
            positions.open(self._connection.accepted() + 1, task)

    async def _finish_post(self, result: int, topic: Any, data: Any, timeout: Optional[float],
                           confirm: bool, headers: Headers) -> None:
        connection, end = self._connection, deadline(timeout)
        numbers: list[int] = []
        if result in PENDING:
            text = encode_headers(headers)
            await self._changes.wait(end)
            await self._writer.write(end, connection.post, topic, data, text, numbers)
        else:
            connection.check_post(result)

        if confirm:
            await self._writer.write(end, connection.confirm, *numbers)
        await self._take_turns()

    async def _await_idle(self, end: float) -> None:
        """If nothing reads the requests of offer(), close() passes them to other servers."""
        connection, pause = self._connection, TURN_SECONDS
        while not connection.closed and (self._server.tasks or self._handlers.tasks or self._calls
                                         or self._readers.has_any()
                                         or not (connection.end or self._has_offered)):
            if monotonic() > end:
                connection.check_end()
                raise TimeoutError(errno.ETIME, "the drain has timed out: a handler, a call or a "
                                   "reader is still busy, or messages are unconfirmed")
            self._connection.pause(self._paused_requests())
            await asyncio.sleep(pause)
            pause = min(2 * pause, POLL_SECONDS)

    def _expects_reader(self) -> bool:
        """Otherwise "async for" may never come, and backpressure would stop the ring for good."""
        readers = self._readers
        if self._has_offered:
            return True
        if readers.drainers:
            return readers.has_any(self._inbox)
        if self._handled.has_served:
            return self._has_iterated and (bool(readers.listener) or readers.has_any(self._inbox))
        return self._has_iterated or bool(self._router.plain)

    def _on_reader_done(self, task: Any) -> None:
        """Nobody may await the task, and the services and subscriptions go on without it."""
        if self._connection.closed or not (self._handled.has_served or self._router.has_fed):
            return

        self._connection.pause(self._paused_requests())
        if not task.cancelled() and task.exception():
            LOG.error('a task that reads ring "%s" has failed', self._connection.name,
                      exc_info=task.exception())

    def _paused_by_inbox(self) -> int:
        return self._router.paused_kinds(self._has_offered, self._handled.has_served,
                                         self._expects_reader)

    def _paused_requests(self) -> int:
        return REQUESTS if self._server.is_full() else 0

    def _set_timer(self) -> None:
        """Read again when the library has a deadline, or to see whether handlers have ended"""
        awaits_feeds = self._connection.paused & MESSAGES and self._router.has_fed
        is_overloaded = awaits_feeds or self._paused_requests()
        seconds = POLL_SECONDS if is_overloaded else lib.dmring_until(self._r) / 1000
        if seconds >= 0 and self._is_reading:
            self._timer.set(seconds)

    def _read(self) -> None:
        self._connection.pause(self._paused_by_inbox() | self._paused_requests())
        self._read_batch()
        if not self._lag_timer.is_set and (self._router.feeds
                                           or self._inbox.items and self._expects_reader()):
            self._lag_timer.set(SAMPLE_SECONDS)
        self._connection.observe()
        self._set_timer()

    def _sample_lag(self) -> None:
        inboxes = self._router.read_inboxes(self._expects_reader())
        if not self._connection.closed and self._lag.sample(inboxes):
            self._lag_timer.set(SAMPLE_SECONDS)

    def _read_batch(self) -> None:
        take, tasks = self._connection.take, self._server.tasks
        most_tasks = len(tasks) + self._server.batch_size()
        for _ in range(READ_BATCH):
            result = take(0)
            if type(result) is int:
                return self._on_error(result)
            if result.kind is REPLY:
                self._announce(result.ref)
                self._changes.announce(result)
                continue

            if result.kind is DATA:
                self._router.put(result)
            elif result.kind is REQUEST:
                self._on_request(result)
            else:
                self._router.put_event(result)
            if len(tasks) >= most_tasks or self._paused_by_inbox() & ~self._connection.paused:
                return

    def _on_request(self, request: Message) -> None:
        if request.service in self._handled:
            self._server.start(request)
        else:
            self._inbox.put(request)

    def _on_error(self, result: int) -> None:
        if result == -errno.EOVERFLOW:
            self._router.put_gap(self._connection.failure(result))
        elif result not in PENDING and not self._connection.closed:
            is_last = (self._connection.end or not self._handled.has_served
                       or result not in DRAIN_RESULTS)
            self._connection.note_end(self._connection.failure(result))
            self._router.wake_all()
            if is_last:     # otherwise the last handlers may still call each other
                self._stop_reading()
            self._changes.end()

    def _announce(self, cookie: int) -> None:
        """The call may have been cancelled."""
        if cookie in self._calls and not self._calls[cookie][1].done():
            self._calls[cookie][1].set_result(None)

    def _stop_reading(self) -> None:
        self._is_reading = False
        self._loop.remove_reader(self._fd)
        self._timer.cancel()

        self._router.wake_all()
        for cookie in self._calls:
            self._announce(cookie)


connect = Ring
