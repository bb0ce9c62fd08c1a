# SPDX-License-Identifier: LGPL-2.1-or-later
"""The asyncio interface: async for message in ring, await ring.call(…), ring.serve(…).

Table, Watch and Lock are the asyncio versions of the classes in dmring.
"""
from __future__ import annotations

import asyncio
import errno
import itertools
import logging
import os
from collections import deque
from importlib import import_module
from typing import TYPE_CHECKING, Any, AsyncIterator, Awaitable, Callable, Iterable, Optional, Union

from dmring._lib import ffi, lib
from dmring.base import (CONFIRM_SLICE, Data, Kind, Message, Topic, check, failure, milliseconds,
                         refusal_text, sized_buffer)
from dmring.member import Handle, Member

__all__ = ["Handler", "Lock", "Ring", "Table", "Watch"]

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

Handler = Callable[[bytes], Awaitable[Optional[Data]]]
LOG = logging.getLogger("dmring")
INBOX_MAX = 1000    # messages buffered for "async for"; further ones stay in the ring
UNREAD_MAX = 16 << 20   # bytes of messages kept if "async for" may never come
MESSAGE_COST = 256  # bytes that one of those takes besides its data
READ_BATCH = 64     # messages read before yielding to the event loop
QUORUM_PAUSE = 0.05     # seconds between attempts to reply while the host has no quorum


class _Call:
    """A request in flight, and the reply parts received so far"""

    def __init__(self) -> None:
        self.end: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.parts: list[bytes] = []


def _reply_error(end: Message) -> OSError:
    """Convert an error reply to an exception"""
    if not end.flags & lib.DMRING_REPLY_RING:
        text = end.data.decode(errors="replace")
        return OSError(end.error,
                       text or "the server refused the request: " + os.strerror(end.error))
    text = ffi.string(lib.dmring_end_str(end.error)).decode()
    if end.flags & lib.DMRING_REPLY_UNKNOWN:
        return OSError(end.error, text + "; the outcome is unknown")
    return OSError(end.error, text)


def _cost(item: object) -> int:
    return MESSAGE_COST + (len(item.data) if isinstance(item, Message) else 0)


def _refusal_for(error: BaseException) -> tuple[int, str]:
    """The errno and the text that a client gets for a handler's exception"""
    if isinstance(error, asyncio.CancelledError):
        return errno.ECANCELED, "the request handler was cancelled"
    if isinstance(error, OSError) and error.errno in errno.errorcode:
        return error.errno, str(error.strerror)
    return errno.EIO, f"{type(error).__name__}: {error}"


class Ring(Member):
    """A ring member for asyncio. Create, use and close it in one event loop.

    Pass messages=False if the program does not read broadcasts. Messages that "async for"
    has not consumed cause backpressure on the ring. Before the first "async for", that holds
    only for a subscriber that serves nothing. Others keep the last 16 MiB, and report the gap."""

    def __init__(self, name: str, *, services: Iterable[str] = (), messages: bool = True,
                 echo: bool = True, events: bool = False, process: bool = False) -> None:
        super().__init__(name, services=services, messages=messages, echo=echo, events=events,
                         process=process)
        self._loop = asyncio.get_running_loop()
        self._cookies = itertools.count(1)
        self._calls: dict[int, _Call] = {}
        self._handlers: dict[int, Handler] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self._inbox: deque[Union[Message, OSError, None]] = deque()
        self._arrived = asyncio.Event()
        self._writable: Optional[asyncio.Future[None]] = None
        self._confirming = asyncio.Lock()
        self._fd = self.fileno()
        self._reading = False
        self._iterating = False     # "async for" has started
        self._unread = 0            # bytes in the inbox before "async for" has started
        self._has_dropped = False   # "async for" has yet to report that
        self._timer: Optional[asyncio.TimerHandle] = None
        self._update_reader()

    def close(self) -> None:
        """Leave the ring. "async for" ends, and pending calls fail."""
        if not self._handle.closed:
            self._loop.remove_reader(self._fd)
            self._on_writable()
            if self._timer:
                self._timer.cancel()
            self._end(OSError(errno.ENOTCONN, "the ring handle was closed"), None)
            for task in self._tasks:
                task.cancel()
        super().close()

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        super().unsubscribe(topic, prefix=prefix)
        self._update_reader()

    async def send(self, data: Data, timeout: Optional[float] = None, *,
                   confirm: bool = False) -> None:
        """Broadcast to all members, waiting for buffer space if necessary.

        confirm=True also waits until the message can no longer be lost, like flush()."""
        await asyncio.wait_for(self._post(
            confirm, lambda: lib.dmring_send(self._r, *sized_buffer(data))), timeout)

    async def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                      confirm: bool = False) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        await asyncio.wait_for(self._post(
            confirm, lambda: lib.dmring_publish(self._r, *sized_buffer(topic),
                                                *sized_buffer(data))), timeout)

    async def flush(self, timeout: Optional[float] = None) -> None:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. A loss is reported
        once, here or by the next send. Tasks that share a Ring pass confirm=True instead."""
        last = lib.dmring_accepted(self._r)

        def attempt() -> Any:
            """Other tasks may keep sending, so a flush of everything might never end."""
            result = lib.dmring_flush(self._r, 0)
            if result != -errno.ETIMEDOUT:
                return result
            return lib.dmring_confirm(self._r, max(last, 1), last, 0)

        await asyncio.wait_for(self._confirm(attempt), timeout)

    async def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
                   idempotent: bool = False) -> bytes:
        """Send a request to one server of the service, and return the reply (RPC).

        While all servers are full, the request is retried on any host and blocks nothing else.
        An idempotent request may be passed to another server if its server dies."""
        cookie, call = next(self._cookies), _Call()
        flags = lib.DMRING_REQUEST_IDEMPOTENT if idempotent else 0
        check(lib.dmring_call_queue(self._r, service.encode(), *sized_buffer(data), cookie, flags,
                                    milliseconds(timeout)))
        self._calls[cookie] = call
        self._update_reader()
        try:
            await call.end
        finally:
            del self._calls[cookie]
        return b"".join(call.parts)

    def serve(self, service: str, handler: Handler) -> None:
        """Serve the service with handler, concurrently. It returns the reply; None is an empty one.

        Any failure rejects the request. The client gets the exception's text, and the errno of an
        OSError or else EIO. A reply over 60 KiB gives it EMSGSIZE."""
        self._handlers[self.offer(service)] = handler
        self._update_reader()

    async def reply(self, request: Message, data: Data) -> None:
        """Reply to a request that "async for" has returned, once"""
        await self._answer(lambda: lib.dmring_reply(self._r, request.ref, *sized_buffer(data)))

    async def refuse(self, request: Message, error: int, why: str = "") -> None:
        """Reject such a request. The client gets the errno, and up to 127 bytes of why."""
        await self._answer(
            lambda: lib.dmring_refuse_why(self._r, request.ref, error, refusal_text(why)))

    async def __aiter__(self) -> AsyncIterator[Message]:
        self._iterating = True
        if self._has_dropped:
            self._has_dropped = False
            raise OSError(errno.EOVERFLOW, "messages were dropped before the first was read")
        while True:
            while not self._inbox:
                self._arrived.clear()
                await self._arrived.wait()
            message = self._inbox.popleft()
            if message is None:
                return
            self._update_reader()
            if isinstance(message, OSError):
                raise message
            yield message

    def _attached(self) -> Handle:
        if self._handle.inherited:
            raise OSError(errno.ENOTCONN, "an aio.Ring belongs to the event loop of the parent "
                          "process; create it after fork()")
        return self._handle

    async def _answer(self, attempt: Callable[[], Any]) -> None:
        """The client may still be waiting when the quorum returns."""
        while True:
            try:
                return await self._retry_when_full(attempt)
            except OSError as error:
                if error.errno != errno.ENOLINK:
                    raise
            await asyncio.sleep(QUORUM_PAUSE)

    async def _post(self, confirm: bool, send: Callable[[], Any]) -> None:
        await self._retry_when_full(send)
        if confirm:
            number = lib.dmring_accepted(self._r)
            await self._confirm(lambda: lib.dmring_confirm(self._r, number, number, 0))

    async def _confirm(self, attempt: Callable[[], Any]) -> None:
        """The descriptor reports one confirmation at a time, so tasks wait in their order."""
        async with self._confirming:
            await self._retry_when_full(attempt, errno.ETIMEDOUT)

    async def _retry_when_full(self, attempt: Callable[[], Any], busy: int = errno.EAGAIN) -> None:
        """Repeat attempt whenever the descriptor is writable, while it fails with busy"""
        while (result := attempt()) == -busy:
            if self._process:
                await asyncio.sleep(0.001)      # process scope does not signal POLLOUT
                continue
            if self._writable is None or self._writable.done():
                self._writable = self._loop.create_future()
                self._loop.add_writer(self._fd, self._on_writable)
            # Another task's failed send makes the descriptor wait for space instead.
            await asyncio.wait([self._writable],
                               timeout=None if busy == errno.EAGAIN else CONFIRM_SLICE)
        check(result)

    def _on_writable(self) -> None:
        self._loop.remove_writer(self._fd)
        if self._writable and not self._writable.done():
            self._writable.set_result(None)

    def _expects_reader(self) -> bool:
        """Otherwise "async for" may never come, and backpressure would stop the ring for good."""
        return (self._iterating or len(self._services) > len(self._handlers)
                or bool(self._subscriptions) and not self._handlers)

    def _update_reader(self) -> None:
        """Pause reading while the inbox is full, unless a call is waiting for its reply"""
        if self._handle.closed:
            return
        wanted = len(self._inbox) < INBOX_MAX or bool(self._calls) or not self._expects_reader()
        if wanted and not self._reading:
            self._loop.add_reader(self._fd, self._read)
        elif self._reading and not wanted:
            self._loop.remove_reader(self._fd)
        self._reading = wanted
        self._set_timer(lib.dmring_until(self._r))

    def _set_timer(self, until_ms: int) -> None:
        """Read again within until_ms; a negative value needs no timer"""
        when = self._loop.time() + until_ms / 1000
        if until_ms < 0 or (self._timer and self._timer.when() <= when):
            return
        if self._timer:
            self._timer.cancel()
        self._timer = self._loop.call_at(when, self._on_timer)

    def _on_timer(self) -> None:
        """Drive retries and deadlines, even if nothing has arrived"""
        self._timer = None
        self._read()

    def _read(self) -> None:
        for _ in range(READ_BATCH):
            result, message = self._take(0)
            if message is None:
                if result == -errno.EOVERFLOW:
                    self._put(failure(result))
                elif result != -errno.ETIMEDOUT:
                    self._loop.remove_reader(self._fd)
                    self._end(failure(result), failure(result))
                    return
                break
            if message.kind == Kind.REPLY:
                self._replied(message)
            elif message.kind == Kind.REQUEST and message.service in self._handlers:
                task = self._loop.create_task(self._serve(message))
                self._tasks.add(task)
                task.add_done_callback(self._tasks.discard)
            else:
                self._put(message)
        self._update_reader()

    def _put(self, item: Union[Message, OSError, None]) -> None:
        self._inbox.append(item)
        self._arrived.set()
        if self._iterating:
            return
        self._unread += _cost(item)
        while self._unread > UNREAD_MAX and len(self._inbox) > 1:
            if not self._has_dropped:
                LOG.warning("dropping the oldest messages because nothing reads this ring; "
                            "read with \"async for\", or pass messages=False")
            self._has_dropped = True
            self._unread -= _cost(self._inbox.popleft())

    def _end(self, error: OSError, last: Optional[OSError]) -> None:
        for call in self._calls.values():
            if not call.end.done():
                call.end.set_exception(error)
        self._put(last)

    def _replied(self, message: Message) -> None:
        call = self._calls.get(message.ref)
        if call is None or call.end.done():
            return      # the caller is no longer waiting
        call.parts.append(message.data)
        if message.error:
            call.end.set_exception(_reply_error(message))
        elif not message.flags & lib.DMRING_REPLY_MORE:
            call.end.set_result(None)

    async def _serve(self, request: Message) -> None:
        try:
            data = await self._handlers[request.service](request.data)
            if request.ref:
                await self.reply(request, b"" if data is None else data)
        except (Exception, asyncio.CancelledError) as error:
            if self._handle.closed:
                return      # the ring tells the client
            if not isinstance(error, OSError) or error.errno == errno.EMSGSIZE:
                LOG.exception("a request handler failed")
            if request.ref:
                await self.refuse(request, *_refusal_for(error))
