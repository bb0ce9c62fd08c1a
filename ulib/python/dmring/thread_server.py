# SPDX-License-Identifier: LGPL-2.1-or-later
"""The request handlers of a blocking Ring."""
from __future__ import annotations

import sys
from functools import partial
from typing import Any, Callable, Optional

from dmring import green
from dmring.base import Data
from dmring.connection import NAME, PAYLOAD, Connection, Record
from dmring.request import SERVING, Debt, Request
from dmring.server import EXPIRED, ServerBase, Service, Services
from dmring.threads import start_plain_thread
from dmring.workers import Workers

Handler = Callable[[bytes], Optional[Data]]
RequestHandler = Callable[[Request], Optional[Data]]
THREADS = 64    # for each service, unless max_requests says otherwise


class Server(ServerBase):
    """Runs each request in a thread of a pool, and answers with its outcome.

    running: the thread or greenlet of each request that has started and not ended; None at first"""

    def __init__(self, connection: Connection, services: Services) -> None:
        super().__init__(connection, services)
        self.running: dict[Debt, Any] = {}
        self._pool = Workers(sys.maxsize, start_plain_thread)   # the multiplexer limits it

    def start(self, record: Record) -> None:
        """Start the handler of the request's service"""
        debt = Debt(self._mux, record)
        self.running[debt] = None
        self._pool.post(partial(self._run, self._services[record[NAME]], record, debt))

    def _run(self, service: Service, record: Record, debt: Debt) -> None:
        self.running[debt] = green.current_task()
        SERVING.set(debt)
        try:
            if debt.has_expired() or self._connection.closed:
                self._refuse(debt, EXPIRED)
            elif service.wants_request:
                self._serve(service, Request(record, service.name, debt))
            else:
                debt.settle(self._mux.reply, service.handler(record[PAYLOAD]), b"")
        except BaseException as error:      # also SystemExit, and gevent's Timeout
            self._on_error(service, debt, error)
        finally:
            del self.running[debt]

    def _serve(self, service: Service, request: Request) -> None:
        if (data := service.handler(request)) is not None:
            request._reply(data, None)
        self._leave(request)
