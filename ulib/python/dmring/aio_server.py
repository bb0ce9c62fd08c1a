# SPDX-License-Identifier: LGPL-2.1-or-later
"""The request handlers of an aio.Ring."""
from __future__ import annotations

import asyncio
import errno
import sys
from contextvars import Context
from typing import Any, Awaitable, Callable, Optional

from dmring.aio_loop import detached, sleep
from dmring.base import Data, Headers, now
from dmring.call_errors import ApplicationError, Failure, refusal
from dmring.connection import NAME, PAYLOAD, TURN_SECONDS, Connection, Record
from dmring.request import SERVING, Debt, RequestBase
from dmring.server import EXPIRED, ServerBase, Service, Services

CANCELLED = refusal(errno.ECANCELED, "the request handler was cancelled")
HAS_EAGER_TASKS = sys.version_info >= (3, 12)
_Task: Any = asyncio.Task


class Request(RequestBase):
    """A request to an aio.Ring. Any task may answer it, once, also after its handler."""

    async def reply(self, data: Data = b"", *, headers: Headers = None) -> None:
        """Send the reply, waiting for buffer space if necessary"""
        self._reply(data, headers)
        await self._await_sent()

    async def refuse(self, error: int | ApplicationError, why: str = "") -> None:
        """Reject it. The client gets the ApplicationError, or a HandlerError with the errno."""
        self._refuse(error, why)
        await self._await_sent()

    async def _await_sent(self) -> None:
        while self._is_unsent():
            await sleep(TURN_SECONDS)


Handler = Callable[[bytes], Awaitable[Optional[Data]]]
RequestHandler = Callable[[Request], Awaitable[Optional[Data]]]


class Server(ServerBase):
    """Runs a task for each request, and answers with its outcome.

    running: the task of each request that has started and not ended; None in an eager first step"""

    def __init__(self, connection: Connection, services: Services) -> None:
        super().__init__(connection, services)
        self.running: dict[Debt, Any] = {}
        self._loop = asyncio.get_running_loop()

    def start(self, record: Record) -> None:
        """Start the handler in an empty context. It may take its first step before this returns."""
        debt, loop, running = Debt(self._mux, record), self._loop, self.running
        work = self._run(self._services[record[NAME]], record, debt)
        running[debt] = None

        if loop.get_task_factory():     # an older one does not take a context
            task = detached(loop.create_task, work)
        elif HAS_EAGER_TASKS:
            task = _Task(work, loop=loop, context=Context(), eager_start=True)
        else:
            task = _Task(work, loop=loop, context=Context())
        if debt in running:
            running[debt] = task

    def is_handler(self, task: Any) -> bool:
        """Is the current task, which is passed, a handler?"""
        debt = SERVING.get()
        return debt is not None and self.running.get(debt, False) in (task, None)

    def sweep(self) -> None:
        """Answer for tasks that were cancelled before they ran. A callback for each costs more."""
        for debt, task in list(self.running.items()):
            if task and task.done():
                del self.running[debt]
                self._refuse(debt, CANCELLED)

    async def _run(self, service: Service, record: Record, debt: Debt) -> None:
        SERVING.set(debt)
        try:
            if debt.deadline is not None and debt.deadline <= now():
                self._refuse(debt, EXPIRED)
            elif service.wants_request:
                await self._serve(service, Request(record, service.name, debt))
            else:
                self._mux.reply(debt.id, await service.handler(record[PAYLOAD]), b"")
                debt.is_open = False
        except (Exception, asyncio.CancelledError) as error:
            self._on_error(service, debt, error)
        except (KeyboardInterrupt, SystemExit):     # the drain that follows must not wait for it
            self._refuse(debt, CANCELLED)
            raise
        finally:
            del self.running[debt]

    async def _serve(self, service: Service, request: Request) -> None:
        if (data := await service.handler(request)) is not None:
            request._reply(data, None)
        self._leave(request)

    def _failure_for(self, error: BaseException) -> Failure:
        return super()._failure_for(error) if isinstance(error, Exception) else CANCELLED
