# SPDX-License-Identifier: LGPL-2.1-or-later
"""The request handlers of an aio.Ring."""
from __future__ import annotations

import asyncio
import errno
import time
from contextlib import nullcontext
from functools import partial
from typing import Any, Awaitable, Callable, Optional

from dmring._lib import lib
from dmring.aio_loop import detached
from dmring.aio_writer import Writer
from dmring.base import LOG, Data, Headers, Message, has_expired
from dmring.call_errors import refusal_for
from dmring.connection import REQUESTS, TURN_SECONDS, Connection
from dmring.places import Places
from dmring.request import SERVING, RequestBase
from dmring.server import ServerBase, Service, Services

QUICK_BATCH = 16
TASKS_MAX = 2 * lib.DMRING_CALLS_MAX    # running handlers; the ring does not count all of them
CANCELLED = errno.ECANCELED, "the request handler was cancelled"


class Request(RequestBase):
    """A request to an aio.Ring. Any task may answer it, once, also after its handler."""

    async def reply(self, data: Data = b"", *, headers: Headers = None) -> None:
        """Send the reply, waiting for buffer space if necessary"""
        await self._answer(self._connection.reply, data, headers)

    async def refuse(self, error: int, why: str = "") -> None:
        """Reject it. The client gets a HandlerError with the errno, and up to 127 bytes of why."""
        await self._answer(self._connection.refuse, error, why)

    async def _answer(self, attempt: Callable[..., int], *args: Any) -> None:
        self._begin_answer()
        try:
            await self._write(attempt, self._debt, *args)
        except BaseException:
            self._debt.is_open = True
            raise


Handler = Callable[[bytes], Awaitable[Optional[Data]]]
RequestHandler = Callable[[Request], Awaitable[Optional[Data]]]


class Server(ServerBase):
    """Runs a task for each request, and answers with its outcome"""

    def __init__(self, connection: Connection, services: Services,
                 writer: Writer) -> None:
        super().__init__(connection, services)
        self.tasks: set[Any] = set()
        self._writer = writer
        self._quick = 0     # requests in a row that took less than TURN_SECONDS

        # The ring counts neither one-way requests nor those that have expired in their handler.
        self.places: Optional[Places] = None
        if connection.max_requests:
            self.places = Places(partial(asyncio.Semaphore, connection.max_requests),
                                 self._pause_if_full)

    def is_full(self) -> bool:
        """A request that is taken can no longer go to another server."""
        is_limited = self.places and (self._one_way or self.places.is_nesting)
        return bool(len(self.tasks) >= (self._connection.max_requests if is_limited else TASKS_MAX))

    def _pause_if_full(self) -> None:
        if self.is_full():
            self._connection.pause(self._connection.paused | REQUESTS)

    def _end(self, is_one_way: bool, task: object) -> None:
        self.tasks.discard(task)    # it may be cancelled before it runs
        self._one_way -= is_one_way
        if self._connection.paused and not self.is_full():
            self._connection.pause(self._connection.paused & ~REQUESTS)

    def batch_size(self) -> int:
        """Return how many requests to take at once.

        A handler that blocks the event loop gets one, so that other servers get the rest."""
        return max(len(self.tasks) + 1, min(self._quick, QUICK_BATCH))

    def start(self, message: Message) -> None:
        """Start the handler of the request's service"""
        task = detached(asyncio.create_task, self._run(self.services[message.service], message))
        self.tasks.add(task)
        self._one_way += not message.ref
        task.add_done_callback(partial(self._end, not message.ref))
        self._pause_if_full()

    async def _run(self, service: Service, message: Message) -> None:
        task = asyncio.current_task()
        self.tasks.add(task)    # an eager task runs before start() knows it
        claim = self.places and self.places.claim(message)
        try:
            async with self.places.shared(message) if self.places else nullcontext():
                if claim:
                    await claim.semaphore.acquire()
                    claim.keep()

                began = time.monotonic()
                if not has_expired(message):
                    await self._serve(service, message)
                    self._quick = self._quick + 1 if time.monotonic() - began < TURN_SECONDS else 0
        except OSError as error:
            LOG.warning('cannot answer a request on ring "%s": %s', self._connection.name, error)
        finally:
            if claim:
                claim.release()
            self.tasks.discard(task)    # before the next read, which the callback would follow

    async def _serve(self, service: Service, message: Message) -> None:
        request = Request(message, service.name, self._connection, self._writer.answer)
        SERVING.set(request._debt)
        try:
            data = await service.handler(request if service.wants_request else request.data)
            if data is not None or not service.wants_request:
                await request.reply(b"" if data is None else data)
        except (Exception, asyncio.CancelledError) as error:
            if self._connection.closed:
                return      # the ring tells the client
            LOG.exception('the handler of service "%s" has failed', service.name)
            if request._debt.is_open:
                await request.refuse(*refusal_for(error) if isinstance(error, Exception)
                                     else CANCELLED)
        finally:
            self._leave(request)
