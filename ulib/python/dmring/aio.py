# SPDX-License-Identifier: LGPL-2.1-or-later
"""The asyncio interface: connect(…), async for message in ring, await ring.call(…), ring.serve(…).

Table, Watch and Lock are the asyncio versions of the classes in dmring.
"""
from __future__ import annotations

import asyncio
import errno
import itertools
import weakref
from importlib import import_module
from time import monotonic
from typing import TYPE_CHECKING, Any, AsyncIterator, Literal, Optional, Union, overload

from dmring._lib import lib
from dmring.aio_inbox import Inbox
from dmring.aio_lag import LagMeter
from dmring.aio_loop import Timer, detached
from dmring.aio_server import Handler, Request, RequestHandler, Server
from dmring.aio_writer import Writer
from dmring.base import LOG, Data, Kind, Message, Topic, as_buffer, deadline
from dmring.connection import (DATA, DRAIN_SECONDS, DRAINED, NULL, PENDING, POLL_SECONDS, REPLY,
                               REQUEST, TIMED_OUT, TURN_SECONDS, post, reply_of)
from dmring.member import Member
from dmring.request import inherited_timeout
from dmring.server import Service

__all__ = ["Handler", "Kind", "Lock", "Message", "Request", "Ring", "Table", "Watch", "connect"]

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

MESSAGES, REQUESTS = int(lib.DMRING_PAUSE_MESSAGES), int(lib.DMRING_PAUSE_REQUESTS)
READ_BATCH = 64         # messages read before yielding to the event loop
TASKS_MAX = 2 * lib.DMRING_CALLS_MAX    # running handlers; the ring does not count all of them


class Ring(Member):
    """A ring member for asyncio, from connect(). Create, use and close it in one event loop.
    Leaving "async with" drains and closes it.

    Pass messages=False if the program does not read broadcasts. Messages that "async for"
    has not consumed cause backpressure on the ring, but do not delay the handlers of serve().
    A server without a listener keeps the last 16 MiB instead, and reports the gap. So does a
    member without subscriptions, before its first "async for"."""

    def _start(self) -> None:
        self._connection.follows_fork = False
        self._loop = asyncio.get_running_loop()
        self._fd = self.fileno()
        self._inbox = Inbox()
        self._lag = LagMeter(self._connection, self._inbox)
        self._writer = Writer(self._connection, self._fd)
        self._server = Server(self._connection, self._writer)

        self._cookies = itertools.count(1)
        self._calls: dict[int, tuple[Any, asyncio.Future[None]]] = {}   # with their announcements
        # The task of each "async for"
        self._loops: weakref.WeakKeyDictionary[Any, Any] = weakref.WeakKeyDictionary()
        self._listener: Any = None      # the task of the last one, until it is done
        self._has_iterated = False
        self._subscriptions = 0
        self._drainers: set[Any] = set()    # the tasks that wait in drain()

        self._paused = 0        # DMRING_PAUSE_*
        self._yield_at = 0.0
        self._timer = Timer(self._read)
        detached(self._loop.add_reader, self._fd, self._read)

    async def __aenter__(self) -> Ring:
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        # The exception may come from a timeout, which a hopeless drain would delay.
        is_hopeless = kind is not None and self._connection.is_daemon_stopped()
        try:
            await self.drain(0 if is_hopeless else DRAIN_SECONDS)
        except OSError as error:
            if kind is None:
                raise
            LOG.warning('cannot drain ring "%s": %s', self._connection.name, error)
        finally:
            self.close()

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
        if task in self._server.tasks:
            return

        self._drainers.add(task)
        try:
            await self._await_idle(end)
        finally:
            self._drainers.discard(task)

        connection.check_end()
        if not connection.closed:
            await self.flush(end - monotonic())

    def close(self) -> None:
        """Leave the ring at once. "async for" ends, calls fail, and handlers are cancelled."""
        if not self._connection.closed:
            self._stop_reading()
            self._writer.wake()
            while self._calls:
                lib.dmring_call_end(self._calls.popitem()[1][0])

            if self._server.tasks:
                LOG.warning('closing ring "%s" cancels %d request handlers; drain() waits for them',
                            self._connection.name, len(self._server.tasks))
            for task in self._server.tasks:
                task.cancel()
        self._connection.close()

    def offer(self, service: str) -> int:
        number = super().offer(service)
        self._server.services.pop(number, None)     # of a withdrawn service
        return number

    def subscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        super().subscribe(topic, prefix=prefix)
        self._subscriptions += 1

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        super().unsubscribe(topic, prefix=prefix)
        self._subscriptions -= 1
        self._pause(0)

    async def send(self, data: Data, timeout: Optional[float] = None, *,
                   confirm: bool = False) -> None:
        """Broadcast to all members, waiting for buffer space or the connection if necessary.

        confirm=True also waits until the message can no longer be lost, like flush()."""
        data = as_buffer(data)
        result = TIMED_OUT if confirm else post(self._connection.pointer or NULL, NULL, 0,
                                                data, len(data), 0)
        if result < 0 or monotonic() > self._yield_at:
            await self._finish_post(result, NULL, data, timeout, confirm)

    async def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                      confirm: bool = False) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        topic, data = as_buffer(topic), as_buffer(data)
        result = TIMED_OUT if confirm else post(self._connection.pointer or NULL, topic, len(topic),
                                                data, len(data), 0)
        if result < 0 or monotonic() > self._yield_at:
            await self._finish_post(result, topic, data, timeout, confirm)

    async def flush(self, timeout: Optional[float] = None) -> None:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. A loss is reported
        once, here or by the next send. Tasks that share a Ring pass confirm=True instead."""
        connection = self._connection
        await self._writer.write(deadline(timeout), connection.flush, connection.accepted())
        await self._take_turns()

    async def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
                   idempotent: bool = False, *, inherit_deadline: bool = True) -> bytes:
        """Send a request to one server of the service, and return the reply (RPC).

        While all servers are full, the request waits and blocks nothing else. If the call is
        cancelled meanwhile, the request never runs. An idempotent request is repeated if its
        server dies or the connection is lost.

        In a handler, the call ends no later than the handler's own request, unless
        inherit_deadline is False. Raises CallNotExecuted, CallOutcomeUnknown or HandlerError."""
        if inherit_deadline:
            timeout = inherited_timeout(service, timeout)
        began_in = self._connection.membership() if idempotent else None
        cookie, announced = next(self._cookies), self._loop.create_future()
        call = self._connection.begin_call(service, data, timeout, idempotent, cookie)
        self._calls[cookie] = call, announced
        try:
            if not self._connection.end:
                self._set_timer()
                await announced
            # After the end of the stream, the library announces nothing.
            while not self._connection.closed and lib.dmring_call_wait(call, 0):
                await asyncio.sleep(TURN_SECONDS)

            if self._connection.closed:
                raise self._connection.closed_during_call()
            if call.error:
                raise self._connection.error_of(call, began_in, reply_of(call))
            return reply_of(call)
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
        self._server.services[self._offer(service)] = Service(service, handler, request)
        self._pause(0)

    async def reply(self, request: Message, data: Data) -> None:
        """Reply to a request that "async for" has returned, once"""
        await self._writer.answer(self._connection.reply, request, data)

    async def refuse(self, request: Message, error: int, why: str = "") -> None:
        """Reject such a request. The client gets the errno, and up to 127 bytes of why."""
        await self._writer.answer(self._connection.refuse, request, error, why)

    def __aiter__(self) -> AsyncIterator[Message]:
        """Iterate over incoming messages until close() or the end of a drain.

        Raises OSError with EOVERFLOW where messages may be missing. A new loop may then go on."""
        messages = self._messages()
        self._loops[messages] = task = asyncio.current_task(self._loop)
        if task and task is not self._listener:
            self._listener = task
            task.remove_done_callback(self._on_listener_done)
            task.add_done_callback(self._on_listener_done)
        return messages

    async def _messages(self) -> AsyncIterator[Message]:
        connection, inbox = self._connection, self._inbox
        self._has_iterated = True
        while inbox.items or not (connection.end or connection.closed):
            if self._paused:
                self._pause(self._paused_requests())

            if not inbox.items:
                await inbox.wait()
            elif message := inbox.get():
                yield message
                if inbox.items and monotonic() > self._yield_at:
                    await self._take_turns()

        if connection.inherited:
            raise connection.failure(-errno.ENOTCONN)
        connection.check_end()

    async def _take_turns(self) -> None:
        """Let other tasks run, or cancel this one. The ring also sees a slow reader's progress."""
        if monotonic() > self._yield_at:
            await asyncio.sleep(0)
            self._yield_at = monotonic() + TURN_SECONDS

    async def _finish_post(self, result: int, topic: Any, data: Any, timeout: Optional[float],
                           confirm: bool) -> None:
        connection, end = self._connection, deadline(timeout)
        numbers: list[int] = []
        if result in PENDING:
            await self._writer.write(end, connection.post, topic, data, numbers)
        else:
            connection.check(result)

        if confirm:
            await self._writer.write(end, connection.confirm, *numbers)
        await self._take_turns()

    async def _await_idle(self, end: float) -> None:
        """If nothing reads the requests of offer(), close() passes them to other servers."""
        connection, pause = self._connection, TURN_SECONDS
        while not connection.closed and (self._server.tasks or self._calls or self._has_reader()
                                         or not (connection.end or self._has_offered)):
            if monotonic() > end:
                connection.check_end()
                raise TimeoutError(errno.ETIME, "the drain has timed out: a handler, a call or a "
                                   "reader is still busy, or messages are unconfirmed")
            self._pause(0)
            await asyncio.sleep(pause)
            pause = min(2 * pause, POLL_SECONDS)

    def _has_reader(self) -> bool:
        """Is a task in "async for", and not waiting for the drain?"""
        return any(messages.ag_frame and task and not task.done() and task not in self._drainers
                   for messages, task in self._loops.items())

    def _expects_reader(self) -> bool:
        """Otherwise "async for" may never come, and backpressure would stop the ring for good."""
        if self._has_offered:
            return True
        if self._drainers:
            return self._has_reader()
        if self._server.services:
            return self._has_iterated and (bool(self._listener) or self._has_reader())
        return self._has_iterated or bool(self._subscriptions)

    def _on_listener_done(self, task: Any) -> None:
        """Nobody may await the task, and the services go on without it."""
        if self._listener is not task:
            return
        self._listener = None
        if self._connection.closed or not self._server.services:
            return

        self._pause(0)
        if not task.cancelled() and task.exception():
            LOG.error('the task that reads ring "%s" has failed', self._connection.name,
                      exc_info=task.exception())

    def _paused_by_inbox(self) -> int:
        """A request that is taken before a reader wants it cannot go to another server."""
        inbox = self._inbox
        if self._has_offered and self._connection.is_lasting and not self._server.services:
            if inbox.requests or not inbox.waiting:
                return MESSAGES | REQUESTS

        if not (inbox.is_full() and self._expects_reader()):
            return 0
        return MESSAGES if self._server.services and not inbox.requests else MESSAGES | REQUESTS

    def _paused_requests(self) -> int:
        return REQUESTS if len(self._server.tasks) >= TASKS_MAX else 0

    def _pause(self, kinds: int) -> None:
        """Resuming is always safe, because each read decides again."""
        if kinds != self._paused:
            self._paused = kinds
            lib.dmring_pause_only(self._r, kinds)

    def _set_timer(self) -> None:
        """Read again when the library has a deadline, or to see whether handlers have ended"""
        is_overloaded = len(self._server.tasks) >= TASKS_MAX
        seconds = POLL_SECONDS if is_overloaded else lib.dmring_until(self._r) / 1000
        if seconds >= 0 and not self._connection.end:
            self._timer.set(seconds)

    def _read(self) -> None:
        self._pause(self._paused_by_inbox() | self._paused_requests())
        self._read_batch()
        if not self._lag.is_running and self._inbox.items and self._expects_reader():
            self._lag.start()
        self._connection.observe()
        self._set_timer()

    def _read_batch(self) -> None:
        take, tasks = self._connection.take, self._server.tasks
        most_tasks = len(tasks) + self._server.batch_size()
        for _ in range(READ_BATCH):
            result = take(0)
            if type(result) is int:
                return self._on_error(result)
            if result.kind is REPLY:
                self._announce(result.ref)
                continue

            if result.kind is DATA:
                self._inbox.put(result)
            elif result.kind is REQUEST:
                self._on_request(result)
            else:
                self._inbox.put_event(result)
            if len(tasks) >= most_tasks or self._paused_by_inbox() & ~self._paused:
                return

    def _on_request(self, request: Message) -> None:
        if request.service in self._server.services:
            self._server.start(request)
        else:
            self._inbox.put(request)

    def _on_error(self, result: int) -> None:
        connection = self._connection
        if result == -errno.EOVERFLOW:
            self._inbox.put_gap(connection.failure(result))
        elif result not in PENDING:
            connection.end = connection.failure(result)
            self._stop_reading()
            if result != DRAINED:
                LOG.error('no longer reading or serving ring "%s": %s', connection.name,
                          connection.end.strerror)

    def _announce(self, cookie: int) -> None:
        """The call may have been cancelled."""
        if cookie in self._calls and not self._calls[cookie][1].done():
            self._calls[cookie][1].set_result(None)

    def _stop_reading(self) -> None:
        self._loop.remove_reader(self._fd)
        self._timer.cancel()

        self._inbox.wake()
        for cookie in self._calls:
            self._announce(cookie)


connect = Ring.connect
