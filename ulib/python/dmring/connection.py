# SPDX-License-Identifier: LGPL-2.1-or-later
"""The library's connection, as the blocking and the asyncio class use it.

A method whose last argument is timeout_ms makes one attempt. It returns a result of the library,
which is in PENDING if the attempt has to be repeated.
"""
from __future__ import annotations

import _thread
import errno
import threading
from dataclasses import fields
from typing import Any, Optional, Protocol

from dmring import _lib, linger, private
from dmring._lib import ffi, lib
from dmring.base import (LOG, Data, Headers, Kind, Message, as_buffer, check, deadline,
                         encode_headers, encode_name, failure, refusal_text, time_limit)
from dmring.call_errors import (CallError, CallNotExecuted, CallOutcomeUnknown, HandlerError,
                                call_error)
from dmring.positions import Positions
from dmring.resource import Resource

TIMED_OUT = -errno.ETIMEDOUT
PENDING = (TIMED_OUT, -errno.EAGAIN, -errno.EINTR)
LOST = -errno.ECONNRESET
DRAINED = -errno.ESHUTDOWN
DRAIN_RESULTS = (DRAINED, -errno.ETIME, -errno.ECONNRESET)
DRAIN_SECONDS = 30
TURN_SECONDS = 0.001    # a task or greenlet that never has to wait for the ring yields this often
POLL_SECONDS = 0.01     # between tests of what the descriptor does not report
QUORUM_PAUSE = 0.05     # seconds between attempts to reply while the host has no quorum
# The descriptor can miss a waiting sender's turn when another one fails right then.
RETRY_SECONDS = 0.1
# A blocking wait returns to Python this often. It then logs a lost connection, and runs the handler
# of a signal that came just before the sleep.
LOOK_SECONDS = 0.5

# These save lookups for each message.
NULL, DATA, REQUEST, REPLY = ffi.NULL, Kind.DATA, Kind.REQUEST, Kind.REPLY
MESSAGES, REQUESTS = int(lib.DMRING_PAUSE_MESSAGES), int(lib.DMRING_PAUSE_REQUESTS)
post = lib.ring_post

lib.ring_add_functions()
_KINDS = {kind.value: kind for kind in Kind}
_lib.bind(Message, tuple(field.name for field in fields(Message)),
          tuple(map(_KINDS.get, range(max(Kind) + 1))))
_receive = _lib.receive


class Address(Protocol):
    """What the answer to a request needs of it"""

    @property
    def kind(self) -> Kind: ...

    @property
    def ref(self) -> int: ...


def reply_of(call: Any) -> bytes:
    """Copy the data of a struct dmring_result"""
    data: bytes = ffi.buffer(call.data, call.len)[:]
    return data


def message_of(call: Any) -> Message:
    """Copy the data and the headers of a struct dmring_result"""
    return Message(REPLY, reply_of(call), _headers=ffi.string(call.headers))


def request_flags(idempotent: bool, one_way: bool, each: bool) -> int:
    """Convert the options of call() to DMRING_REQUEST_*"""
    if each and not one_way:
        raise ValueError("each=True needs one_way=True, because a call has only one reply")
    return int((lib.DMRING_REQUEST_IDEMPOTENT if idempotent else 0)
               | (lib.DMRING_REQUEST_ONE_WAY if one_way else 0)
               | (lib.DMRING_REQUEST_EACH if each else 0))


class Connection(Resource):
    """A struct dmring of dmring_connect(). The library rejects the NULL of a closed one."""

    def __init__(self, name: str, flags: int, process: bool, max_requests: int,
                 backlog: int, close_timeout: Optional[float]) -> None:
        opts = ffi.new("struct dmring_opts *", {
            "size": ffi.sizeof("struct dmring_opts"),
            "flags": flags | lib.DMRING_LAZY | lib.DMRING_INTERRUPT,
            "scope": lib.DMRING_PROCESS if process else 0, "max_requests": max_requests,
            "backlog": backlog})
        process = private.redirect(opts)

        def connect() -> Any:
            handle = ffi.new("struct dmring **")
            check(lib.dmring_connect(handle, encode_name(name), opts, 0))
            return handle[0]

        self.name = name
        self.is_process = process
        self.max_requests = max_requests
        self.follows_fork = True
        self.paused = 0     # DMRING_PAUSE_*
        self._has_sent_jobs = False
        self.closing = linger.Linger(close_timeout)
        self._start_in_process()
        super().__init__("ring", connect, self.closing.free, wake=lib.dmring_wake)
        linger.senders.add(self)
        self._address = int(ffi.cast("uintptr_t", self.pointer))
        self.observe()

    def _start_in_process(self) -> None:
        # gevent does not replace these locks. A greenlet never waits while it holds one.
        self.reading: threading.RLock = getattr(_thread, "RLock")()
        self.routing: threading.RLock = getattr(_thread, "RLock")()     # see router.py
        self.changing: threading.RLock = getattr(_thread, "RLock")()    # subscriptions and services
        self.epoch: Optional[int] = None        # ring_epoch() when it was last seen attached
        self._is_lost = False                   # the log says so
        self.positions, self.job_positions = Positions(), Positions(stays_open=True)
        self.drain_by: Optional[float] = None   # the deadline of a drain that has begun
        self.end: Optional[OSError] = None      # why nothing more can be read
        self._is_end_unraised = False           # only the log has that error

    def leave_to_parent(self) -> None:
        """The library gives the child a member of its own."""
        if self.follows_fork:
            self.lock = threading.RLock()
            self._start_in_process()
        else:
            super().leave_to_parent()

    def close(self) -> None:
        """Fail all further calls. closing.finish() must follow."""
        if (self._has_sent_jobs or self.accepted()) and not self.closed:
            self.closing.begin(self.pointer)
        super().close()

    def linger(self, began: float) -> None:
        """The program ends. Its other threads may still use the connection."""
        self.check_drain()
        if not self.closed:
            self.closing.wait(self.pointer, began)

    def is_about_sent(self, error: OSError) -> bool:
        """Does this error of a drain mean that sent messages may be lost?"""
        last = self.accepted()
        if error.errno in (errno.ETIME, errno.ETIMEDOUT):
            return bool(last and self.confirm(last, last, 0))
        return error.errno == -LOST

    def check_drain(self) -> None:
        """Raise such an error if nobody has got it. The library does not report it again."""
        if self._is_end_unraised and self.end and not self.closed and self.is_about_sent(self.end):
            self.check_end()

    def failure(self, result: int) -> OSError:
        """Convert the result of this thread's last call to an exception"""
        if self.inherited:
            return OSError(errno.ENOTCONN, "an aio.Ring belongs to the event loop of the parent "
                           "process; create it after fork()")
        if self.pointer is None:
            return failure(result, f'ring "{self.name}" is closed')

        error = failure(result)
        self.observe()
        return error

    def check(self, result: int) -> int:
        """Return the result, or raise OSError if it is negative"""
        if result < 0:
            raise self.failure(result)
        return result

    def state(self) -> int:
        """Return DMRING_STATE_*. Unless it is attached, this thread's error message says why."""
        return int(lib.dmring_state(self.pointer or NULL))

    def is_daemon_stopped(self) -> bool:
        """Does dmring-host fail to answer?"""
        return not self.is_process and bool(lib.dmring_host_stopped(lib.dmring_host()))

    def observe(self) -> None:
        """Log a loss or a recovery since the last call. A final loss raises exceptions instead."""
        if lib.ring_epoch(self.pointer or NULL) == self.epoch:
            return

        state = self.state()
        if state == lib.DMRING_STATE_ATTACHED:
            self._note_attached(lib.dmring_reconnects(self.pointer or NULL))
        elif state == lib.DMRING_STATE_CONNECTING and not self._is_lost:
            self._is_lost, self.epoch = True, None
            LOG.warning('not connected to ring "%s", and trying again: %s', self.name,
                        failure(-errno.ENOTCONN).strerror)

    def _note_attached(self, epoch: int) -> None:
        was_lost, self._is_lost = self._is_lost, False
        last, self.epoch = self.epoch, epoch

        if was_lost:
            LOG.warning('now connected to ring "%s"', self.name)
        elif last not in (None, epoch):
            LOG.warning('now connected to ring "%s", after a loss of the connection', self.name)

    def is_ready(self, end: float) -> bool:
        """Is it attached? Raises OSError if it never will be, or if the deadline has passed."""
        self.observe()
        state = self.state()
        if state == lib.DMRING_STATE_ATTACHED:
            return True
        if state == lib.DMRING_STATE_CONNECTING and deadline(0) < end:
            return False
        raise self.failure(TIMED_OUT if state == lib.DMRING_STATE_CONNECTING else -errno.ENOTCONN)

    def take(self, timeout_ms: int) -> Any:
        """Return the next Message, or a negative int. Only one thread at a time may do so."""
        ring = self.pointer     # keeps the handle valid if another thread closes the ring
        try:
            return _receive(0 if ring is None else self._address, timeout_ms)
        finally:
            del ring

    def pause(self, kinds: int) -> None:
        """Pause these DMRING_PAUSE_*. Resuming is always safe, because each read decides again."""
        if kinds != self.paused:
            self.paused = kinds
            lib.dmring_pause_only(self.pointer or NULL, kinds)

    def set_subscribed(self, topic: bytes, is_prefix: bool, is_wanted: bool) -> None:
        """Subscribe or unsubscribe, unless that is the case already"""
        change = lib.dmring_subscribe if is_wanted else lib.dmring_unsubscribe
        result = change(self.pointer or NULL, topic, len(topic), is_prefix * lib.DMRING_PREFIX)
        if result != (-errno.EEXIST if is_wanted else -errno.ENOENT):
            self.check(result)

    def start_change(self, topic: bytes, is_prefix: bool, is_wanted: bool, cookie: int) -> int:
        """Like set_subscribed(), without waiting. A reply with the cookie has the result."""
        start = lib.dmring_subscribe_start if is_wanted else lib.dmring_unsubscribe_start
        return int(start(self.pointer or NULL, topic, len(topic), is_prefix * lib.DMRING_PREFIX,
                         cookie))

    def post(self, topic: Any, data: Any, headers: bytes, numbers: list[int],
             timeout_ms: int) -> int:
        """Send, and set numbers for confirm(). They may include messages of other threads."""
        first = self.accepted() + 1
        result: int = lib.dmring_publish_with(
            self.pointer or NULL, topic, 0 if topic is NULL else len(topic), data, len(data),
            timeout_ms, headers)
        if result >= 0:
            numbers[:] = first, self.accepted()
        elif result == LOST:
            self.check_post(result)
        return result

    def accepted(self) -> int:
        """Return the number of the last message"""
        return int(lib.dmring_accepted(self.pointer or NULL))

    def confirm(self, first: int, last: int, timeout_ms: int) -> int:
        """Wait until these messages cannot be lost"""
        return int(lib.dmring_confirm(self.pointer or NULL, first, last, timeout_ms))

    def flush(self, last: int, timeout_ms: int) -> int:
        """Flush at least up to message last. Others may keep sending between the attempts."""
        result: int = lib.dmring_flush(self.pointer or NULL, timeout_ms)
        return self.confirm(max(last, 1), last, 0) if result == TIMED_OUT else result

    def flush_own(self, last: int, timeout_ms: int) -> int:
        """Like flush(), and report a loss of the caller's messages even if another caller has"""
        result = (self.flush(last, timeout_ms)
                  or self.confirm(self.positions.first_unflushed(last), last, 0))
        if result not in (0, LOST):
            return result

        error = self.failure(result) if result else None    # settling replaces its message
        self.positions.settle(last)
        losses = self.job_losses()
        if losses and self.job_positions.first_unflushed(losses) <= losses:
            self.job_positions.settle(losses)
            raise error or OSError(-LOST, "one-way requests may be lost: no server has taken them, "
                                   "or the connection was lost")
        if error:
            raise error
        return 0

    def job_losses(self) -> int:
        """Return a number that rises whenever one-way requests may be lost"""
        return int(lib.dmring_one_way_losses(self.pointer or NULL))

    def check_post(self, result: int) -> None:
        """Like check(). A send may tell the caller that its earlier messages are lost."""
        if result >= 0:
            return

        error = self.failure(result)
        if result == LOST:
            self.positions.settle(self.accepted())
        raise error

    def reply(self, request: Address, data: Data, headers: Headers, timeout_ms: int) -> int:
        """Reply to the request, unless it is one-way"""
        if request.kind is REQUEST and not request.ref:
            return 0

        data = as_buffer(data)
        return int(lib.dmring_reply_with(self.pointer or NULL, request.ref, data, len(data),
                                         timeout_ms, encode_headers(headers) if headers else NULL))

    def refuse(self, request: Address, error: int, why: str, timeout_ms: int) -> int:
        """Reject the request, unless it is one-way"""
        if request.kind is REQUEST and not request.ref:
            return 0
        result = lib.dmring_refuse_why(self.pointer or NULL, request.ref, error, refusal_text(why))
        if result == -errno.EAGAIN:
            return self.wait(lib.DMRING_WAIT_WRITE, timeout_ms) or -errno.EAGAIN
        return int(result)

    def wait(self, what: int, timeout_ms: int) -> int:
        """Wait for DMRING_WAIT_*"""
        return int(lib.dmring_wait(self.pointer or NULL, what, 0, timeout_ms))

    def begin_call(self, service: str, data: Data, timeout: Optional[float], flags: int,
                   cookie: int, headers: Headers) -> Any:
        """Return a struct dmring_result. End it before the connection is freed."""
        try:
            if self.pointer is None:
                raise self.failure(-errno.EINVAL)
            name, data = encode_name(service), as_buffer(data)
            text = encode_headers(headers) if headers else NULL
        except OSError as error:
            raise call_error(CallNotExecuted, *error.args) from None

        if flags and flags & lib.DMRING_REQUEST_ONE_WAY:
            self._has_sent_jobs = True

        call = lib.dmring_call_begin_with(self.pointer or NULL, name, data, len(data), cookie,
                                          flags, time_limit(timeout), text)
        if not call:
            raise CallNotExecuted(errno.ENOMEM, "cannot send the request: out of memory")
        return call

    def error_of(self, call: Any, text: bytes = b"") -> CallError:
        """Convert a failed struct dmring_result to an exception"""
        kind: type[CallError] = CallNotExecuted
        if not call.flags & lib.DMRING_REPLY_RING:
            kind = HandlerError
        elif call.flags & lib.DMRING_REPLY_UNKNOWN:
            kind = CallOutcomeUnknown
        why = (text or ffi.string(call.why)).decode(errors="replace")
        return call_error(kind, -call.error, why)

    def closed_during_call(self) -> CallError:
        """Return the exception of a call that close() has ended"""
        return call_error(CallOutcomeUnknown, *self.failure(-errno.ENOTCONN).args)

    def serve_self(self) -> None:
        """A reader then gets the end of a drain twice, and own calls in between."""
        self.check(lib.dmring_serve_self(self.pointer or NULL))

    def has_request(self, number: int) -> bool:
        """Does a request need the withdrawn service? That of take() counts until the next one."""
        return bool(lib.dmring_has_request(self.pointer or NULL, number))

    def begin_drain(self, timeout: Optional[float]) -> float:
        """Return the deadline, which is that of the first call"""
        if self.drain_by is None:
            self.drain_by = deadline(timeout)
            lib.dmring_drain(self.pointer or NULL, time_limit(timeout))
        return self.drain_by

    def note_end(self, error: OSError) -> None:
        """The stream has ended. No reader may be there to raise the error, so it is logged."""
        if self.end:
            return
        self.end, self._is_end_unraised = error, True
        if error.errno != -DRAINED:
            LOG.error('no longer reading or serving ring "%s": %s', self.name, error.strerror)

    def check_end(self) -> None:
        """Raise the error that has ended the stream, if any"""
        if self.end and self.end.errno != -DRAINED:
            self._is_end_unraised = False
            raise type(self.end)(*self.end.args)
