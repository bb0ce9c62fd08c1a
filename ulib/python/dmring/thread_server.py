# SPDX-License-Identifier: LGPL-2.1-or-later
"""The request handlers of a blocking Ring."""
from __future__ import annotations

import sys
import threading
from functools import partial
from typing import Any, Callable, Optional

from dmring.base import LOG, Data, Message, has_expired
from dmring.call_errors import refusal_for
from dmring.connection import Connection
from dmring.places import Places
from dmring.request import SERVING, Request
from dmring.server import ServerBase, Service, Services
from dmring.threads import start_plain_thread
from dmring.workers import Workers

Handler = Callable[[bytes], Optional[Data]]
RequestHandler = Callable[[Request], Optional[Data]]
THREADS = 64    # unless max_requests says otherwise


class Server(ServerBase):
    """Runs each request in a thread of a pool, and answers with its outcome.

    running: how many have started and not ended; protected by Connection.routing"""

    def __init__(self, connection: Connection, services: Services,
                 write: Callable[..., Any], on_change: Callable[[], None]) -> None:
        super().__init__(connection, services)
        self.running = 0
        self._write, self._on_change = write, on_change
        self._limit = connection.max_requests or THREADS
        self.places = Places(partial(threading.Semaphore, self._limit), self._pause_if_full)
        self._pool = Workers(sys.maxsize, start_plain_thread)   # is_full() limits it

    def is_full(self) -> bool:
        """For calls, the ring keeps max_requests by itself. A pause is needed only beyond that."""
        is_kept = self._limit == self._connection.max_requests and not self._one_way
        return self.running >= self._limit + (is_kept and not self.places.is_nesting)

    def _pause_if_full(self) -> None:
        with self._connection.routing:
            if self.is_full():
                self._on_change()

    def start(self, message: Message, enter: Callable[[], None]) -> None:
        """Start the handler of the request's service. Its thread first calls enter."""
        self.running += 1
        self._one_way += not message.ref
        self._pause_if_full()
        self._pool.submit(partial(self._run, self.services[message.service], message, enter))

    def _run(self, service: Service, message: Message, enter: Callable[[], None]) -> None:
        enter()
        claim = self.places.claim(message)
        try:
            with self.places.shared(message):
                claim.semaphore.acquire()
                claim.keep()
                if not has_expired(message) and not self._connection.closed:
                    self._serve(service, message)
        except OSError as error:
            LOG.warning('cannot answer a request on ring "%s": %s', self._connection.name, error)
        finally:
            claim.release()
            with self._connection.routing:
                self.running -= 1
                self._one_way -= not message.ref
                self._on_change()

    def _serve(self, service: Service, message: Message) -> None:
        request = Request(message, service.name, self._connection, self._write)
        SERVING.set(request._debt)
        try:
            data = service.handler(request if service.wants_request else request.data)
            if data is not None or not service.wants_request:
                request.reply(b"" if data is None else data)
        except BaseException as error:      # also SystemExit, and gevent's Timeout
            if self._connection.closed:
                return      # the ring tells the client
            LOG.exception('the handler of service "%s" has failed', service.name)
            if request._debt.is_open:
                request.refuse(*refusal_for(error))
        finally:
            self._leave(request)
