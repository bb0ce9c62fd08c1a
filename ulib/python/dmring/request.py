# SPDX-License-Identifier: LGPL-2.1-or-later
"""A request as its handler sees it, and the deadline that the handler's calls inherit."""
from __future__ import annotations

import errno
import math
import time
from contextvars import ContextVar
from functools import cached_property
from typing import Any, Callable, Optional

from dmring.base import Data, Headers, Message, decode_headers
from dmring.call_errors import CallNotExecuted, call_error
from dmring.connection import REQUEST, Connection


class Debt:
    """The answer that a server owes. This Address keeps no payload and no Request alive."""
    __slots__ = "ref", "deadline", "is_open"
    kind = REQUEST

    def __init__(self, request: Message) -> None:
        self.ref = request.ref
        self.deadline = request.deadline or math.inf
        self.is_open = True


# A task that a handler starts gets a copy. It may outlast the request, so only an open Debt counts.
SERVING: ContextVar[Optional[Debt]] = ContextVar("dmring.serving", default=None)


def inherited_timeout(service: str, timeout: Optional[float]) -> Optional[float]:
    """Limit the timeout of a call to the time that its handler's own client still waits"""
    debt = SERVING.get()
    if debt is None or not debt.is_open or debt.deadline == math.inf:
        return timeout

    left = debt.deadline - time.monotonic()
    if left <= 0:
        raise call_error(CallNotExecuted, errno.ETIMEDOUT, f'request to service "{service}" was '
                         "not sent: the deadline of the handler's own request has passed")
    return left if timeout is None else min(timeout, left)


class RequestBase:
    """What a handler of serve(…, request=True) gets.

    data: the payload.
    headers: a dict of the client's headers.
    service: the name of the service.
    deadline: when the client stops waiting, by time.monotonic(); None for never.
    one_way: the client wants no answer, so reply() and refuse() send nothing."""

    def __init__(self, message: Message, service: str, connection: Connection,
                 write: Callable[..., Any]) -> None:
        self.data = message.data
        self.service = service
        self.deadline = message.deadline
        self.one_way = not message.ref
        self._headers = message._headers
        self._debt = Debt(message)
        self._connection, self._write = connection, write

    def __repr__(self) -> str:
        return f"Request(service={self.service!r}, data={self.data!r:.200})"

    @cached_property
    def headers(self) -> dict[str, str]:
        """They are decoded only for a handler that wants them."""
        return decode_headers(self._headers)

    def time_left(self) -> Optional[float]:
        """Return the seconds until the deadline, at least 0; None without a deadline"""
        return None if self.deadline is None else max(0.0, self.deadline - time.monotonic())

    def _begin_answer(self) -> None:
        """If the answer then fails, the caller opens the debt again."""
        if not self._debt.is_open and not self.one_way:
            raise OSError(errno.EALREADY,
                          f'the request to service "{self.service}" is already answered')
        self._debt.is_open = False


class Request(RequestBase):
    """A request to a blocking Ring. Any thread may answer it, once, also after its handler."""

    def reply(self, data: Data = b"", *, headers: Headers = None) -> None:
        """Send the reply, waiting for buffer space if necessary"""
        self._answer(self._connection.reply, data, headers)

    def refuse(self, error: int, why: str = "") -> None:
        """Reject it. The client gets a HandlerError with the errno, and up to 127 bytes of why."""
        self._answer(self._connection.refuse, error, why)

    def _answer(self, attempt: Callable[..., int], *args: Any) -> None:
        self._begin_answer()
        try:
            self._write(attempt, self._debt, *args)
        except BaseException:
            self._debt.is_open = True
            raise
