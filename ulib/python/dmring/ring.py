# SPDX-License-Identifier: LGPL-2.1-or-later
"""The blocking interface of rings."""
from __future__ import annotations

import errno
import math
import threading
import time
from contextlib import contextmanager, suppress
from typing import Any, Callable, Iterator, Optional

from dmring._lib import ffi, lib
from dmring.base import (CONFIRM_SLICE, Data, Event, Kind, Message, Topic, check, failure,
                         milliseconds, refusal_text, sized_buffer)
from dmring.member import Handle, Member
from dmring.threads import is_only_thread

__all__ = ["Data", "Event", "Kind", "Message", "Ring", "Topic"]


def _in_turn(side: threading.RLock, timeout: Optional[float], attempt: Callable[[int], Any]) -> int:
    """Call attempt with the milliseconds that are left, while no other thread uses that side.

    It is repeated after a signal, when Python's handler has run."""
    end = None if timeout is None or timeout > threading.TIMEOUT_MAX else time.monotonic() + timeout
    if not side.acquire(timeout=-1 if end is None else max(0, end - time.monotonic())):
        lib.dmring_why_clear()
        return -errno.ETIMEDOUT
    try:
        while True:
            result: int = attempt(-1 if end is None else milliseconds(end - time.monotonic()))
            if result != -errno.EINTR:
                return result
    finally:
        side.release()


class Ring(Member):
    """A blocking ring member. Threads may share it; each message goes to one of its readers.

    After fork(), the child attaches again when it first uses the Ring, with the same services and
    subscriptions. If the parent has subscribed or read, the child's first read reports a gap."""

    _reader: Optional[int] = None       # the thread that called next() last
    _has_gap = False

    def send(self, data: Data, timeout: Optional[float] = None, *, confirm: bool = False) -> None:
        """Broadcast to all members, waiting for buffer space if necessary.

        confirm=True also waits until the message can no longer be lost, like flush()."""
        self._post(timeout, confirm,
                   lambda ms: lib.dmring_send_wait(self._r, *sized_buffer(data), ms))

    def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None, *,
                confirm: bool = False) -> None:
        """Like send(), but only the subscribers of the topic receive the message"""
        self._post(timeout, confirm, lambda ms: lib.dmring_publish_wait(
            self._r, *sized_buffer(topic), *sized_buffer(data), ms))

    def flush(self, timeout: Optional[float] = None) -> None:
        """Wait until every host has the messages sent so far, so that they cannot be lost.

        After TimeoutError or ConnectionResetError, their outcome is unknown. A loss is reported
        once, here or by the next send. Threads that share a Ring pass confirm=True instead."""
        self._confirm(timeout, lambda ms: lib.dmring_flush(self._r, ms))

    def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Return the next message of any kind; None if a timeout, wake() or close() ends the wait.

        Raises OSError with EOVERFLOW where messages may be missing. Reading may then go on."""
        return self._read(timeout, ends_on_close=not self._attached().closed)

    def __iter__(self) -> Iterator[Message]:
        """Iterate over incoming messages until wake() or close() is called"""
        return iter(lambda: self._read(None, ends_on_close=True), None)

    def wake(self) -> None:
        """Cancel the current or the next call of next()"""
        check(lib.dmring_wake(self._r))

    def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
             size: int = 1 << 16) -> bytes:
        """Send a request and return the reply (RPC). A reply over size bytes raises EMSGSIZE."""
        buf = ffi.new("char[]", size)
        with self._handle_for_call() as handle:
            # A request that a signal has interrupted stays in flight, and must not be repeated.
            n = check(_in_turn(handle.sending, timeout, lambda ms: check(lib.dmring_call(
                handle.pointer or ffi.NULL, service.encode(), *sized_buffer(data), buf, size, ms))))
        if n > size:
            raise OSError(errno.EMSGSIZE, f"the reply has {n} bytes, which exceeds size={size}")
        return bytes(ffi.buffer(buf, n))

    def reply(self, request: Message, data: Data, timeout: Optional[float] = None) -> None:
        """Reply to a request, once, waiting for buffer space if necessary"""
        self._send(timeout, lambda ms: lib.dmring_reply_wait(self._r, request.ref,
                                                             *sized_buffer(data), ms))

    def refuse(self, request: Message, error: int, why: str = "") -> None:
        """Reject a request. The client gets the errno, and up to 127 bytes of why."""
        def attempt(timeout_ms: int) -> int:
            while True:
                result = lib.dmring_refuse_why(self._r, request.ref, error, refusal_text(why))
                if result != -errno.EAGAIN:
                    return int(result)
                if result := lib.dmring_wait(self._r, lib.DMRING_WAIT_WRITE, 0, timeout_ms):
                    return int(result)

        self._send(None, attempt)

    def _read(self, timeout: Optional[float], ends_on_close: bool) -> Optional[Message]:
        message = None

        def read(timeout_ms: int) -> int:
            nonlocal message
            self._reader = threading.get_ident()
            if self._has_gap:
                self._has_gap = False
                raise failure(-errno.EOVERFLOW, "messages may have been missed since fork()")
            result, message = self._take(timeout_ms)
            return result

        result = _in_turn(self._attached().reading, timeout, read)
        has_ended = ends_on_close and self._handle.closed
        if has_ended or result in (0, -errno.ETIMEDOUT, -errno.ECANCELED):
            return message
        raise failure(result)

    def _send(self, timeout: Optional[float], attempt: Callable[[int], Any]) -> None:
        check(_in_turn(self._attached().sending, timeout, attempt))

    def _post(self, timeout: Optional[float], confirm: bool, send: Callable[[int], Any]) -> None:
        number, start = 0, time.monotonic()

        def send_and_count(timeout_ms: int) -> int:
            nonlocal number
            result: int = send(timeout_ms)
            if not result:
                number = lib.dmring_accepted(self._r)
            return result

        self._send(timeout, send_and_count if confirm else send)
        if confirm:
            self._confirm(None if timeout is None else timeout - (time.monotonic() - start),
                          lambda ms: lib.dmring_confirm(self._r, number, number, ms))

    def _confirm(self, timeout: Optional[float], wait: Callable[[int], Any]) -> None:
        """Wait in slices, so that other threads can send during an outage"""
        end = time.monotonic() + (math.inf if timeout is None else timeout)
        while True:
            left = end - time.monotonic()
            result = _in_turn(self._attached().sending, min(left, CONFIRM_SLICE), wait)
            if result != -errno.ETIMEDOUT or left <= CONFIRM_SLICE:
                check(result)
                return
            time.sleep(CONFIRM_SLICE / 10)      # a lock is not fair

    def _attached(self) -> Handle:
        handle = self._handle
        if handle.is_renewable:
            with handle.lock:
                if self._handle is handle:
                    self._handle = self._attach_again()
        return self._handle

    def _attach_again(self) -> Handle:
        handle = Handle(self._name, self._flags, self._process)
        for topic, flags in list(self._subscriptions):
            check(lib.dmring_subscribe(handle.get(), topic, len(topic), flags))
        for service in self._services:
            check(lib.dmring_offer(handle.get(), service.encode(), ffi.NULL))
        self._has_gap = self._reader is not None or bool(self._subscriptions)
        return handle

    def _needs_no_spare(self) -> bool:
        """The reader of a server must not use a spare: its request could go to itself."""
        return (is_only_thread() or self._handle.closed
                or bool(self._services) and self._reader in (None, threading.get_ident()))

    def _take_spare(self, own: Handle) -> Handle:
        with suppress(IndexError):
            return own.spares.pop()
        spare = Handle(self._name, lib.DMRING_SEND_ONLY | lib.DMRING_UNWILLING, self._process)
        own.add(spare)
        return spare

    def _borrow(self, own: Handle) -> Handle:
        """Return a spare handle, or else the own one with its receive side locked"""
        if self._needs_no_spare() and own.reading.acquire(blocking=False):
            return own
        try:
            return self._take_spare(own)
        except OSError:     # the program may have dropped its privileges
            if own.reading.acquire(blocking=False):
                return own
            raise

    @contextmanager
    def _handle_for_call(self) -> Iterator[Handle]:
        """A call occupies a whole handle. With spare ones, the other threads can go on."""
        own = self._attached()
        handle = self._borrow(own)
        try:
            yield handle
        finally:
            if handle is own:
                own.reading.release()
            else:
                own.spares.append(handle)
