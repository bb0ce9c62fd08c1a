# SPDX-License-Identifier: LGPL-2.1-or-later
"""A request as its handler sees it, and the deadline that the handler's calls inherit."""
from __future__ import annotations

import errno
import time
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cached_property
from typing import Any, Callable, Iterator, Optional

from dmring._lib import lib
from dmring.base import Data, Headers, Sender, decode_headers, encode_headers, now, topic_in
from dmring.call_errors import ApplicationError, CallNotExecuted, call_error, refusal
from dmring.connection import DEADLINE, HEADERS, ID, PAYLOAD, SENDER, TURN_SECONDS, Record


class Debt:
    """The answer that a server owes to its multiplexer. It keeps no payload or Request alive."""
    __slots__ = "mux", "id", "deadline", "is_open"

    def __init__(self, mux: Any, record: Record) -> None:
        self.mux = mux
        self.id: int = record[ID]
        self.deadline: Optional[float] = record[DEADLINE]
        self.is_open = True

    @property
    def is_one_way(self) -> bool:
        """As dmring_mux_is_one_way()"""
        return bool(self.id >> 60 == lib.DMRING_MUX_ONE_WAY >> 60)

    def has_expired(self) -> bool:
        """Has the client stopped waiting?"""
        return self.deadline is not None and self.deadline <= now()

    def settle(self, answer: Callable[..., None], *args: Any) -> None:
        """Call a method of the multiplexer. If that fails, the request stays unanswered."""
        self.is_open = False
        try:
            answer(self.id, *args)
        except (OSError, TypeError, ValueError, BufferError, OverflowError):
            self.is_open = True
            raise


# A task that a handler starts gets a copy. It may outlast the request, so only an open Debt counts.
SERVING: ContextVar[Optional[Debt]] = ContextVar("dmring.serving", default=None)


def inherited_timeout(service: str, timeout: Optional[float]) -> Optional[float]:
    """Limit the timeout of a call to the time that its handler's own client still waits"""
    debt = SERVING.get()
    if debt is None or not debt.is_open or debt.deadline is None:
        return timeout

    left = debt.deadline - now()
    if left <= 0:
        raise call_error(CallNotExecuted, errno.ETIMEDOUT, f'request to service "{service}" was '
                         "not sent: the deadline of the handler's own request has passed")
    return left if timeout is None else min(timeout, left)


@contextmanager
def awaiting_own_call(mux: Any, is_strict: bool) -> Iterator[None]:
    """The caller's handler does not count against the limit of its service meanwhile.

    A thread without a handler's context may work for any handler. Its call goes beyond the limit,
    unless that is_strict because the program has chosen it."""
    debt = SERVING.get()
    number = debt.id if debt is not None and debt.is_open and debt.mux is mux else 0
    is_counted = (number or not is_strict) and mux.await_own(number, True)
    try:
        yield
    finally:
        if is_counted:
            mux.await_own(number, False)


class RequestBase:
    """What a handler of serve(…, request=True) gets.

    data: the payload.
    headers: a dict of the client's headers.
    service: the name of the service.
    deadline: when the client stops waiting, by time.monotonic(); None for never.
    one_way: the client wants no answer. A job ends with its handler, or fails with refuse().
    topic: that of the message behind a queue group's job; otherwise None.
    sender: None unless the ring has the option "identify"."""

    def __init__(self, record: Record, service: str, debt: Debt) -> None:
        self.data: bytes = record[PAYLOAD]
        self.service = service
        self.deadline = debt.deadline
        self.one_way = debt.is_one_way
        self.sender: Optional[Sender] = record[SENDER]
        self._headers: bytes = record[HEADERS]
        self._debt = debt

    def __repr__(self) -> str:
        return f"Request(service={self.service!r}, data={self.data!r:.200})"

    @cached_property
    def headers(self) -> dict[str, str]:
        """They are decoded only for a handler that wants them."""
        return decode_headers(self._headers)

    @property
    def topic(self) -> Optional[bytes]:
        """It is decoded only for a handler that wants it."""
        return topic_in(self._headers) if self.one_way else None

    def time_left(self) -> Optional[float]:
        """Return the seconds until the deadline, at least 0; None without a deadline"""
        return None if self.deadline is None else max(0.0, self.deadline - now())

    def _reply(self, data: Data, headers: Headers) -> None:
        if self._is_open() and not self.one_way:
            self._debt.settle(self._debt.mux.reply, data, encode_headers(headers))

    def _refuse(self, error: int | ApplicationError, why: str) -> None:
        if self._is_open():
            self._debt.settle(self._debt.mux.fail, *refusal(error, why))

    def _is_unsent(self) -> bool:
        """The multiplexer sends it by itself, but closing would discard it."""
        return bool(self._debt.mux.has_answer(self._debt.id))

    def _is_open(self) -> bool:
        """A one-way request has ended with its handler, and a later answer is no mistake."""
        if not self._debt.is_open and not self.one_way:
            raise OSError(errno.EALREADY,
                          f'the request to service "{self.service}" is already answered')
        return self._debt.is_open


class Request(RequestBase):
    """A request to a blocking Ring. Any thread may answer it, once, also after its handler."""

    def reply(self, data: Data = b"", *, headers: Headers = None) -> None:
        """Send the reply, waiting for buffer space if necessary"""
        self._reply(data, headers)
        self._await_sent()

    def refuse(self, error: int | ApplicationError, why: str = "") -> None:
        """Reject it. The client gets the ApplicationError, or a HandlerError with the errno."""
        self._refuse(error, why)
        self._await_sent()

    def _await_sent(self) -> None:
        while self._is_unsent():
            time.sleep(TURN_SECONDS)
