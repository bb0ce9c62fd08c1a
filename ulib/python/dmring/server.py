# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the blocking and the asyncio server have in common: services, and unanswered requests."""
from __future__ import annotations

import errno
import os
import time
import weakref
from functools import partial
from itertools import filterfalse
from typing import Any, Callable, NamedTuple, Optional

from dmring.base import LOG
from dmring.connection import PENDING, POLL_SECONDS, Connection
from dmring.request import Debt, RequestBase
from dmring.workers import Workers

DROPPED = "the server has dropped the request without an answer"
_retries = Workers()


class Service(NamedTuple):
    """The arguments of serve()"""
    name: str
    handler: Callable[[Any], Any]
    wants_request: bool


class Services(dict[int, Service]):
    """The services that have a handler, by number. A withdrawn one stays for its unread requests.

    has_served: there is or was one"""

    def __init__(self) -> None:
        super().__init__()
        self.has_served = False
        self._withdrawn: set[int] = set()

    def assign(self, number: int, service: Optional[Service]) -> None:
        """Note an offer, which may have the number of a withdrawn service"""
        self._withdrawn.discard(number)
        if service:
            self[number] = service
            self.has_served = True
        else:
            self.pop(number, None)

    def withdraw(self, name: str, has_request: Callable[[int], bool]) -> None:
        """Note a withdrawal, and forget the withdrawn services that no request needs"""
        self._withdrawn.update(number for number, service in self.items() if service.name == name)
        for number in list(filterfalse(has_request, self._withdrawn)):
            self._withdrawn.remove(number)
            del self[number]


class ServerBase:
    """The handlers of a ring, and the requests that they have left for a later answer"""

    def __init__(self, connection: Connection, services: Services) -> None:
        self.services = services
        self._connection = connection
        self._one_way = 0   # one-way requests that are taken and not finished

    def _leave(self, request: RequestBase) -> None:
        """The handler has ended. Its client must not wait for a request that nobody has kept."""
        if request.one_way:
            request._debt.is_open = False
        elif request._debt.is_open:
            finalizer = weakref.finalize(request, self._on_dropped, request._debt, request.service,
                                         os.getpid())
            finalizer.atexit = False

    def _on_dropped(self, debt: Debt, service: str, pid: int) -> None:
        """The garbage collector calls this in any thread, so it must not wait."""
        was_open, debt.is_open = debt.is_open, False
        if not was_open or self._connection.closed or pid != os.getpid():
            return
        if debt.deadline <= time.monotonic():
            return

        LOG.error('a request to service "%s" was dropped without an answer; return the reply, or '
                  "call reply() or refuse()", service)
        refuse = partial(self._connection.refuse, debt, errno.EIO, DROPPED, 0)
        if refuse() in PENDING:
            _retries.submit(partial(_repeat, refuse))


def _repeat(attempt: Callable[[], int]) -> None:
    while attempt() in PENDING:
        time.sleep(POLL_SECONDS)
