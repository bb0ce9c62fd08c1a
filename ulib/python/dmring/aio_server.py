# SPDX-License-Identifier: LGPL-2.1-or-later
"""The request handlers of an aio.Ring."""
from __future__ import annotations

import asyncio
import errno
import time
from contextlib import nullcontext
from typing import Any, AsyncContextManager, Awaitable, Callable, Optional

from dmring.aio_loop import detached
from dmring.aio_writer import Writer
from dmring.base import LOG, Data, Message
from dmring.call_errors import refusal_for
from dmring.connection import TURN_SECONDS, Connection

Handler = Callable[[bytes], Awaitable[Optional[Data]]]
QUICK_BATCH = 16
CANCELLED = errno.ECANCELED, "the request handler was cancelled"


class Server:
    """Runs a task for each request, and answers with its outcome"""

    def __init__(self, connection: Connection, writer: Writer) -> None:
        self.handlers: dict[int, Handler] = {}      # by service number, also after withdraw()
        self.tasks: set[Any] = set()
        self._connection, self._writer = connection, writer
        self._quick = 0     # requests in a row that took less than TURN_SECONDS

        # The ring counts neither one-way requests nor those that have expired in their handler.
        self._limit: AsyncContextManager[None] = nullcontext()
        if connection.is_lasting and connection.max_requests:
            self._limit = asyncio.Semaphore(connection.max_requests)

    def batch_size(self) -> int:
        """Return how many requests to take at once.

        A handler that blocks the event loop gets one, so that other servers get the rest."""
        return max(len(self.tasks) + 1, min(self._quick, QUICK_BATCH))

    def start(self, request: Message, deadline: float) -> None:
        """Start the handler of the request's service"""
        work = self._run(self.handlers[request.service], request, deadline)
        task = detached(asyncio.create_task, work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)      # it may be cancelled before it runs

    async def _run(self, handler: Handler, request: Message, deadline: float) -> None:
        task = asyncio.current_task()
        try:
            async with self._limit:
                began = time.monotonic()
                if began < deadline:
                    await self._serve(handler, request)
                    self._quick = self._quick + 1 if time.monotonic() - began < TURN_SECONDS else 0
        except OSError as error:
            LOG.warning('cannot answer a request on ring "%s": %s', self._connection.name, error)
        finally:
            self.tasks.discard(task)    # before the next read, which the callback would follow

    async def _serve(self, handler: Handler, request: Message) -> None:
        connection = self._connection
        try:
            data = await handler(request.data)
            if request.ref:
                await self._writer.answer(connection.reply, request, b"" if data is None else data)
        except (Exception, asyncio.CancelledError) as error:
            if connection.closed:
                return      # the ring tells the client
            LOG.exception("a request handler failed")
            if request.ref:
                refusal = refusal_for(error) if isinstance(error, Exception) else CANCELLED
                await self._writer.answer(connection.refuse, request, *refusal)
