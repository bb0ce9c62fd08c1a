# SPDX-License-Identifier: LGPL-2.1-or-later
"""The asyncio interface: connect(…), async for message in ring, await ring.call(…), ring.serve(…).

Table, Watch and Lock are the asyncio versions of the classes in dmring.
"""
from __future__ import annotations

import asyncio
import errno
from contextlib import nullcontext
from contextvars import Context
from functools import partial
from importlib import import_module
from typing import (TYPE_CHECKING, Any, AsyncIterator, Awaitable, Callable, Coroutine, Literal,
                    Optional, Union, overload)

from dmring._lib import lib
from dmring.aio_loop import detached, sleep
from dmring.aio_operations import Operations
from dmring.aio_positions import FLUSHER, TaskPositions, calling_task, returns_coroutine
from dmring.aio_readers import Handlers, Iterator, Readers, wait
from dmring.aio_server import Handler, Request, RequestHandler, Server
from dmring.aio_subscription import Subscription
from dmring.base import (LOG, Data, Headers, Kind, Message, Topic, as_buffer, deadline,
                         encode_headers, now)
from dmring.call_errors import ApplicationError, CallNotExecuted, call_error, refusal, result_error
from dmring.connection import (CALLED, DRAIN_SECONDS, ERROR, HEADERS, ID, NAME, NULL, PAYLOAD,
                               PIPELINED, POLL_SECONDS, READY, REPLY, REQUEST, RESULT, TURN_SECONDS,
                               TYPE, VALUE, request_flags)
from dmring.linger import is_failure, logged
from dmring.member import Member
from dmring.request import inherited_timeout
from dmring.server import Service
from dmring.stream import INBOX, Stream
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


def _defer(loop: asyncio.AbstractEventLoop, job: Callable[[], None]) -> None:
    if not loop.is_closed():
        loop.call_soon_threadsafe(job, context=Context())


class Ring(Member):
    """A ring member for asyncio, from connect(). Create, use and close it in one event loop.
    Leaving "async with" drains and closes it.

    Messages that "async for" has not consumed cause backpressure on the ring, but do not delay the
    handlers of serve(). A server without a listener keeps the last 16 MiB instead, and reports the
    gap. So does a member without subscriptions, before its first "async for"."""

    def _start(self) -> None:
        connection = self._connection
        connection.follows_fork = False
        connection.positions = TaskPositions(
            connection.accepted, lambda first, last: connection.confirm(first, last, 0) != 0)
        connection.job_positions = TaskPositions(connection.job_losses, lambda *_: True,
                                                 stays_open=True)

        self._loop = asyncio.get_running_loop()
        self._mux, self._ids, self._inbox = connection.mux, connection.ids, connection.inbox
        self._operations = Operations(connection, self._subscriptions)
        self._server = Server(connection, self._handled)
        self._handlers = Handlers(connection, self._subscriptions)
        self._subscriptions.defer = partial(_defer, self._loop)

        self._readers = Readers(self._on_reader_done)
        self._has_iterated = self._is_attended = self._is_read_due = False
        self._yield_at = 0.0
        self._review()

        self._fd = self._mux.fd()
        detached(self._loop.add_reader, self._fd, self._read)

    def _watch_quorum(self, handler: Callable[[bool], object]) -> None:
        self._connection.on_quorum = partial(self._handlers.start_in_order, handler, asyncio.Lock())

    async def __aenter__(self) -> Ring:
        if self._offered:
            try:
                await self._operations.offers_known()
            except BaseException:
                self._abort()
                raise
        return self

    async def __aexit__(self, _: object, cause: object, *__: object) -> None:
        self._fail_job(cause)

        # The exception may come from a timeout, which a hopeless drain would delay.
        is_hopeless = cause is not None and self._connection.is_daemon_stopped()
        try:
            await self.drain(0 if is_hopeless else DRAIN_SECONDS)
        except BaseException as error:
            self._abort()
            # Leaving the block ends the program's reading, so unread messages are no surprise.
            if not (isinstance(error, OSError)
                    and (is_failure(cause) or error.errno == errno.ENOMSG)):
                raise
            LOG.warning('cannot drain ring "%s": %s', self._connection.name, error)

        with logged() if is_failure(cause) else nullcontext():
            await self.aclose()

    async def wait_connected(self, timeout: Optional[float] = None) -> None:
        """Wait until this member is in its ring. A TimeoutError says what is missing."""
        end = deadline(timeout)
        while not self._connection.is_ready(end):
            await sleep(POLL_SECONDS)

    async def drain(self, timeout: Optional[float] = DRAIN_SECONDS) -> None:
        """Shut down gracefully: take no new requests, finish those that have arrived, and flush.

        This waits for the handlers, for own calls, and for "async for" in other tasks, which ends
        after what has arrived. In a handler, it returns at once."""
        connection, task = self._connection, asyncio.current_task()
        if connection.closed:
            return
        end = connection.begin_drain(timeout)
        if self._server.is_handler(task) or task in self._handlers.tasks:
            return

        self._readers.drainers.add(task)
        try:
            await self._await_idle(end)
        finally:
            self._readers.drainers.discard(task)

        connection.check_end()
        if not connection.closed:
            await self._operations.flush(end, connection.flush, connection.mark())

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
                await sleep(pause)
        except BaseException:
            closing.abort()
            raise
        closing.finish()

    def _leave(self) -> None:
        if not self._connection.closed:
            self._stop_reading()
            if self._server.running:
                LOG.warning('closing ring "%s" cancels %d request handlers; drain() waits for them',
                            self._connection.name, len(self._server.running))
            for task in {*self._server.running.values(), *self._handlers.tasks} - {None}:
                task.cancel()
        self._connection.close()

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
        self._review()
        return subscription

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        super().unsubscribe(topic, prefix=prefix)
        self._review()

    def offer(self, service: str) -> int:
        number = super().offer(service)
        self._review()
        return number

    async def send(self, data: Data, timeout: Optional[float] = None, *,
                   confirm: bool = False, headers: Headers = None) -> None:
        """Broadcast to all members, waiting for buffer space or the connection if necessary.

        confirm=True also waits until the message can no longer be lost, like flush().
        headers maps names to values, up to 4 KiB together; see Message.headers."""
        if (number := self._post(None, data, confirm, headers)) or now() > self._yield_at:
            await self._finish_post(number, None, data, timeout, confirm, headers)

    async def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                      confirm: bool = False, headers: Headers = None) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        if topic is None:
            raise TypeError("the topic must be bytes or a str; send() needs none")
        if (number := self._post(topic, data, confirm, headers)) or now() > self._yield_at:
            await self._finish_post(number, topic, data, timeout, confirm, headers)

    @returns_coroutine
    def flush(self, timeout: Optional[float] = None) -> Coroutine[Any, Any, None]:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. Each task that has
        sent learns of a loss once, here or by its next send. If a sender has ended without a flush,
        as those of gather() do, each other task learns of the loss once."""
        return self._flush(timeout, calling_task())

    async def _flush(self, timeout: Optional[float], caller: Any) -> None:
        connection, mark = self._connection, self._connection.mark()
        await asyncio.sleep(0)      # a task that has just ended leaves its messages in a callback

        FLUSHER.set(caller)
        try:
            await self._operations.flush(deadline(timeout), connection.flush_own, mark)
        finally:
            FLUSHER.set(None)
        await self._take_turns()

    @overload
    async def call(self, service: str, data: Data = ..., timeout: Optional[float] = ...,
                   idempotent: bool = ..., *, inherit_deadline: bool = ..., one_way: bool = ...,
                   pipelined: bool = ..., each: bool = ..., headers: Headers = ...,
                   reply: Literal[False] = ...) -> bytes: ...

    @overload
    async def call(self, service: str, data: Data = ..., timeout: Optional[float] = ...,
                   idempotent: bool = ..., *, inherit_deadline: bool = ..., headers: Headers = ...,
                   reply: Literal[True]) -> Message: ...

    async def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
                   idempotent: bool = False, *, inherit_deadline: bool = True,
                   one_way: bool = False, pipelined: bool = False, each: bool = False,
                   headers: Headers = None, reply: bool = False) -> Any:
        """Send a request to one server of the service, and return the reply (RPC).

        While all servers are full, the request waits and blocks nothing else. If the call is
        cancelled meanwhile, the request never runs. An idempotent request is repeated if its
        server dies or the connection is lost.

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

        operations, connection = self._operations, self._connection
        if one_way:
            connection.note_job(asyncio.current_task(self._loop))
        elif service in self._offered and self._readers.is_caller():
            flags |= lib.DMRING_REQUEST_OTHERS
        if not operations.is_open:
            return await operations.call_directly(service, data, timeout, flags, headers, reply)

        try:
            number = self._mux.call(next(self._ids), service, data,
                                    encode_headers(headers) if headers else b"",
                                    flags | PIPELINED if pipelined else flags, timeout)
        except OSError as error:
            raise call_error(CallNotExecuted, *error.args) from None

        if not number:
            if now() > self._yield_at:
                await self._take_turns()
            return b""

        future = operations.waiting[number] = self._loop.create_future()
        try:
            if one_way or service not in self._handled.offered:
                result = await future
            else:
                with self._handled.awaiting(service):
                    result = await future
        except BaseException:
            operations.cancel(number)
            raise

        if result[ERROR]:
            raise result_error(result[VALUE], -result[ERROR], *result[NAME:PAYLOAD + 1])
        if reply:
            return Message(REPLY, result[PAYLOAD], _headers=result[HEADERS])
        return result[PAYLOAD]

    @overload
    def serve(self, service: str, handler: Handler, *, request: Literal[False] = False,
              max_requests: Optional[int] = None) -> Awaitable[None]: ...

    @overload
    def serve(self, service: str, handler: RequestHandler, *, request: Literal[True],
              max_requests: Optional[int] = None) -> Awaitable[None]: ...

    def serve(self, service: str, handler: Union[Handler, RequestHandler], *,
              request: bool = False, max_requests: Optional[int] = None) -> Awaitable[None]:
        """Serve the service with handler, concurrently. It returns the reply; None is an empty one.

        This host's callers find the service at once. Await the result to wait until those of all
        hosts do. That takes a lap of the ring, which any number of services can share.

        With request=True, it gets a Request instead of the payload. None then leaves the answer to
        the methods of that object. Each request starts with no context variables set.

        max_requests limits the handlers of this service, and replaces the limit of connect().
        Without either, at most 16 jobs run at once.

        The client gets an ApplicationError as it is. Any other exception is logged, and the client
        gets a HandlerError with its text, and with the errno of a system error or else EIO. A reply
        that is too large gives it EMSGSIZE."""
        self._handled.offer(Service(service, handler, request, max_requests))
        self._review()
        return self._operations.offers_known()

    async def reply(self, request: Message, data: Data, *, headers: Headers = None) -> None:
        """Reply to a request that "async for" has returned, once"""
        await self._operations.answer(self._connection.reply, request, data, headers)

    async def refuse(self, request: Message, error: int | ApplicationError, why: str = "") -> None:
        """Reject such a request. The client gets the ApplicationError, or the errno and why."""
        await self._operations.answer(self._connection.refuse, request, refusal(error, why))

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

    def _watch(self, stream: Stream) -> Any:
        """Note that the current task reads the stream, and return the task"""
        task = asyncio.current_task(self._loop)
        self._readers.watch(task)
        if task and stream is self._inbox:
            self._readers.listener = task
        return task

    def _iterate(self, stream: Stream,
                 read: Callable[[], Awaitable[Optional[Message]]]) -> Iterator:
        iterator = Iterator(stream, read)
        self._readers.loops[iterator] = self._watch(stream)
        return iterator

    async def _next(self, stream: Stream, timeout: Optional[float]) -> Optional[Message]:
        """Nothing is awaited after a message has left the stream."""
        if stream is self._inbox and not (self._is_attended and self._has_iterated):
            self._has_iterated = self._is_attended = True
            self._mux.attend(INBOX, True)
        if now() > self._yield_at and stream.fill():
            await self._take_turns()
        if message := stream.pop():
            return message

        end, may_wait = None if timeout is None else deadline(timeout), True
        while not (message := stream.get()) and may_wait:
            if self._connection.has_ended(stream):
                self._connection.report_end(stream, timeout)
                break
            await wait(stream, None if end is None else min(end - now(), LONGEST_WAIT),
                       self._hold_for_reader)
            may_wait = end is None or now() < end
        return message

    async def _take_turns(self) -> None:
        """Let other tasks run, or cancel this one. The ring also sees a slow reader's progress."""
        if now() > self._yield_at:
            await asyncio.sleep(0)
            self._yield_at = now() + TURN_SECONDS

    def _post(self, topic: Optional[Topic], data: Data, confirm: bool, headers: Headers) -> int:
        """Returns 0 if it is done, the ID of a pending operation, or -1 without a multiplexer"""
        connection = self._connection
        if not confirm:
            positions, task = connection.positions, asyncio.current_task(self._loop)
            position = positions.get()
            if position.open_for is not positions.key or position.owner is not task:
                positions.open(connection.accepted() + 1, task)
        if not self._operations.is_open:
            return -1

        try:
            number: int = self._mux.publish(next(self._ids), topic, data,
                                            encode_headers(headers) if headers else b"",
                                            1 if confirm else 0)
        except ConnectionResetError:    # this task has learned of its loss
            connection.positions.settle(connection.accepted())
            raise
        return number

    async def _finish_post(self, number: int, topic: Optional[Topic], data: Data,
                           timeout: Optional[float], confirm: bool, headers: Headers) -> None:
        connection, operations, end = self._connection, self._operations, deadline(timeout)
        if number > 0:
            try:
                return await operations.wait(number, end)
            except ConnectionResetError:
                if not confirm:
                    connection.positions.settle(connection.accepted())
                raise

        if number:
            numbers: list[int] = []
            name = NULL if topic is None else as_buffer(topic)
            await operations.repeat(end, connection.post, name, as_buffer(data),
                                    encode_headers(headers), numbers)
            if confirm:
                await operations.repeat(end, connection.confirm, *numbers)
        await self._take_turns()

    async def _await_idle(self, end: float) -> None:
        pause = TURN_SECONDS
        while not self._connection.closed and not self._is_drained():
            self._check_drain_time(end, self._readers.streams())
            await sleep(pause)
            pause = min(2 * pause, POLL_SECONDS)

    def _is_drained(self) -> bool:
        """If nothing reads the requests of offer(), close() passes them to other servers."""
        connection = self._connection
        if not self._readers.has_any():
            self._inbox.end_job()
        if connection.is_over:
            connection.check_end()
            return not self._readers.has_any()

        self._server.sweep()
        self._review()
        self._attend_only(self._readers.streams(),
                          lambda task: not task.done() and task not in self._readers.drainers)
        return self._has_offered and not (self._readers.has_any() or self._server.running
                                          or self._handlers.tasks or self._operations.waiting)

    def _review(self) -> None:
        """Tell the multiplexer what the Ring's own reader is doing"""
        self._is_attended = self._expects_reader()
        self._mux.attend(INBOX, self._is_attended)
        self._hold_for_reader()

    def _expects_reader(self) -> bool:
        """Otherwise "async for" may never come, and backpressure would stop the ring for good."""
        readers = self._readers
        if self._has_offered or self._inbox.waiters:
            return True
        if readers.drainers:
            return self._inbox in readers.streams()
        if self._handled.has_served:
            return self._has_iterated and (bool(readers.listener)
                                           or self._inbox in readers.streams())
        return self._has_iterated or bool(self._subscriptions.plain)

    def _on_reader_done(self, task: Any) -> None:
        """Nobody may await the task, and the services and subscriptions go on without it."""
        has_other_work = self._handled.has_served or self._subscriptions.has_queued
        if self._connection.closed or not has_other_work:
            return

        self._review()
        if not task.cancelled() and task.exception():
            LOG.error('a task that reads ring "%s" has failed', self._connection.name,
                      exc_info=task.exception())

    def _read(self) -> None:
        """The descriptor is readable. A read that is due comes after the handlers have started."""
        if self._is_read_due:
            return
        if self._has_offered:
            self._hold_for_reader()

        records, start_handler = self._connection.records, self._server.start
        has_more = self._connection.read()
        while records:
            record = records.popleft()
            kind = record[TYPE]
            if kind == RESULT:
                self._operations.finish(record)
            elif kind == CALLED:
                start_handler(record)
            elif kind == READY:
                self._on_ready(record[ID])
            else:
                self._connection.accept(record)

        if self._connection.is_over:
            self._stop_reading()
        elif has_more:
            self._is_read_due = True
            self._loop.call_soon(self._read_again)

    def _read_again(self) -> None:
        self._is_read_due = False
        self._read()

    def _on_ready(self, number: int) -> None:
        if stream := self._connection.streams.get(number):
            if stream.handler is not None and not stream.is_running:
                self._handlers.start(stream)
            stream.wake()

    def _stop_reading(self) -> None:
        if self._operations.is_open:
            self._loop.remove_reader(self._fd)
            self._operations.end()


connect = Ring
