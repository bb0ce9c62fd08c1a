# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the blocking and the asyncio server have in common: services, and the ends of handlers."""
from __future__ import annotations

import errno
import os
import weakref
from typing import Any, Callable, ContextManager, NamedTuple, Optional

from dmring._lib import lib
from dmring.base import LOG, encode_name
from dmring.call_errors import Failure, failure_for, is_expected, refusal
from dmring.connection import Connection
from dmring.request import Debt, RequestBase, awaiting_own_call

DROPPED = refusal(errno.EIO, "the server has dropped the request without an answer")
EXPIRED = refusal(errno.ETIMEDOUT, "the request has expired")


def check_limit(max_requests: Optional[int]) -> None:
    """Raise ValueError unless the library takes it"""
    if max_requests is not None and not 1 <= max_requests <= lib.DMRING_CALLS_MAX:
        raise ValueError(f"max_requests must be from 1 to {lib.DMRING_CALLS_MAX}, or None")


class Service(NamedTuple):
    """The arguments of serve()"""
    name: str
    handler: Callable[[Any], Any]
    wants_request: bool
    max_requests: Optional[int]


class Services:
    """The services that have a handler. Connection.changing protects them.

    by_name: by the name in a record. A withdrawn one stays for its unread requests.
    offered: those that are not withdrawn.
    has_served: there is or was one."""

    def __init__(self, connection: Connection) -> None:
        self.by_name: dict[bytes, Service] = {}
        self.offered: dict[str, Service] = {}
        self.has_served = False
        self._connection = connection

    def offer(self, service: Service) -> None:
        """The caller keeps requests from being read meanwhile."""
        check_limit(service.max_requests)
        with self._connection.changing:
            self._connection.on_services(lib.dmring_mux_offer_with, service.name,
                                         service.max_requests or 0)
            self.by_name[encode_name(service.name)] = service
            self.offered[service.name] = service
            self.has_served = True

    def awaiting(self, name: str) -> ContextManager[None]:
        """Return a context manager for the time of a call to that own service"""
        service, connection = self.offered.get(name), self._connection
        return awaiting_own_call(connection.mux,
                                 bool(connection.max_requests or service and service.max_requests))

    def withdraw(self, name: str) -> None:
        """Also forget the withdrawn services that no request needs"""
        connection = self._connection
        with connection.routing, connection.changing:
            connection.on_services(lib.dmring_mux_withdraw, name)
            self.offered.pop(name, None)
            if connection.records:      # they may include requests
                return

            for key, service in list(self.by_name.items()):
                if not (service.name in self.offered
                        or connection.on_services(lib.dmring_mux_has_service, service.name)):
                    del self.by_name[key]


class ServerBase:
    """Answers the requests that their handlers have left unanswered"""

    def __init__(self, connection: Connection, services: Services) -> None:
        self._connection, self._mux = connection, connection.mux
        self._services = services.by_name

    def _on_error(self, service: Service, debt: Debt, error: BaseException) -> None:
        """The handler has raised the error, or its reply has."""
        if self._connection.closed:
            return      # the ring tells the client

        # Nobody else sees the error of a job, or one that follows the answer.
        if not (is_expected(error) and debt.is_open and not debt.is_one_way):
            LOG.error('the handler of service "%s" has failed', service.name, exc_info=error)
        if not debt.is_open:
            return

        try:
            debt.settle(self._mux.fail, *self._failure_for(error))
        except (OSError, TypeError) as invalid:
            LOG.error('the handler of service "%s" has raised an invalid ApplicationError: %s',
                      service.name, invalid)
            self._refuse(debt, refusal(errno.EINVAL, f"{error}; this error is invalid: {invalid}"))

    def _failure_for(self, error: BaseException) -> Failure:
        return failure_for(error)

    def _refuse(self, debt: Debt, how: Failure) -> None:
        if debt.is_open:
            debt.settle(self._mux.refuse, how.error, how.text)

    def _leave(self, request: RequestBase) -> None:
        """The handler has returned. Its client must not wait for a request that nobody has kept."""
        debt = request._debt
        if debt.is_open and request.one_way:
            debt.settle(self._mux.reply, b"", b"")
        elif debt.is_open:
            finalizer = weakref.finalize(request, self._on_dropped, debt, request.service,
                                         os.getpid())
            finalizer.atexit = False

    def _on_dropped(self, debt: Debt, service: str, pid: int) -> None:
        """The garbage collector calls this in any thread."""
        if not debt.is_open or self._connection.closed or pid != os.getpid():
            return

        if not debt.has_expired():
            LOG.error('a request to service "%s" was dropped without an answer; return the reply, '
                      "or call reply() or refuse()", service)
        self._refuse(debt, DROPPED)
