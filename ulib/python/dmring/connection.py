# SPDX-License-Identifier: LGPL-2.1-or-later
"""The library's multiplexer and its connection, as the blocking and the asyncio class use them.

The multiplexer does all the reading. Any thread may use it, because native.Mux serializes the
calls. A thread that may block sends and calls on the connection itself.

A method whose last argument is timeout_ms makes one attempt. It returns a result of the library,
which is in PENDING if the attempt has to be repeated.
"""
from __future__ import annotations

import _thread
import errno
import itertools
import threading
from collections import deque
from typing import Any, Callable, NamedTuple, Optional

from dmring import linger, private
from dmring._lib import ffi, lib
from dmring.base import (LOG, Data, Headers, Kind, Message, as_buffer, check, deadline,
                         encode_headers, encode_name, failure, native, time_limit)
from dmring.call_errors import (CallError, CallNotExecuted, CallOutcomeUnknown, Failure, call_error,
                                result_error)
from dmring.fork import notice_fork
from dmring.positions import Positions
from dmring.resource import Resource
from dmring.stream import INBOX, Stream

TIMED_OUT = -errno.ETIMEDOUT
PENDING = (TIMED_OUT, -errno.EAGAIN, -errno.EINTR)
LOST = -errno.ECONNRESET
DRAINED = -errno.ESHUTDOWN
DRAIN_SECONDS = 30
CUT_MARK = b"... [truncated]"   # DMRING_CUT_MARK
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
IDEMPOTENT, ONE_WAY = int(lib.DMRING_REQUEST_IDEMPOTENT), int(lib.DMRING_REQUEST_ONE_WAY)
EACH, PIPELINED = int(lib.DMRING_REQUEST_EACH), int(lib.DMRING_MUX_PIPELINED)
post_job = lib.ring_post_job

# A record of Mux.read() is a tuple of these. The last two are None except in a request.
Record = tuple[Any, ...]
TYPE, ID, ERROR, VALUE, NAME, HEADERS, PAYLOAD, DEADLINE, SENDER = range(9)
READY, RESULT, CALLED = lib.DMRING_MUX_READY, lib.DMRING_MUX_RESULT, lib.DMRING_MUX_REQUEST


class Mark(NamedTuple):
    """last: the number of the last message. jobs: the result of Mux.untaken()."""
    last: int
    jobs: int


def reply_of(call: Any) -> bytes:
    """Copy the data of a struct dmring_result"""
    data: bytes = ffi.buffer(call.data, call.len)[:]
    return data


def message_of(call: Any) -> Message:
    """Copy the data and the headers of a struct dmring_result"""
    return Message(REPLY, reply_of(call), _headers=ffi.string(call.headers))


def request_flags(idempotent: bool, one_way: bool, each: bool, pipelined: bool) -> int:
    """Convert the options of call() to DMRING_REQUEST_*"""
    if each and pipelined:
        raise ValueError("cannot pipeline a request to each server")
    if each and not one_way:
        raise ValueError("each=True needs one_way=True, because a call has only one reply")
    return (IDEMPOTENT if idempotent else 0) | (ONE_WAY if one_way else 0) | (EACH if each else 0)


class Connection(Resource):
    """pointer is the struct dmring. The library rejects the NULL of a closed one."""

    def __init__(self, name: str, flags: int, process: bool, max_requests: int,
                 backlog: int, close_timeout: Optional[float]) -> None:
        opts = ffi.new("struct dmring_opts *", {
            "size": ffi.sizeof("struct dmring_opts"),
            "flags": flags | lib.DMRING_INTERRUPT,
            "scope": lib.DMRING_PROCESS if process else 0, "max_requests": max_requests,
            "backlog": backlog})
        process = private.redirect(opts)

        notice_fork()
        handle = ffi.new("struct dmring_mux **")
        check(lib.dmring_mux_open_inbox(handle, encode_name(name), opts))
        self.mux = native.Mux(int(ffi.cast("uintptr_t", handle[0])), name)
        self._raw_mux = handle[0]       # valid as long as pointer

        self.name = name
        self.is_process = process
        self.max_requests = max_requests
        self.follows_fork = True
        self.on_quorum: Callable[[bool], object] = bool     # gets each change
        self.ids = itertools.count(INBOX + 1)       # of queues, operations and cookies
        self.inbox = Stream(self.mux, INBOX)
        self.streams = {INBOX: self.inbox}          # all that have a queue, by ID
        self.has_sent_jobs = False
        self.closing = linger.Linger(close_timeout, self.mux.close)
        self._start_in_process()
        super().__init__("ring", lambda: lib.dmring_mux_connection(handle[0]), self.closing.free,
                         wake=lib.dmring_wake)
        linger.senders.add(self)
        self.observe()

    def _start_in_process(self) -> None:
        # gevent does not replace these locks. A greenlet never waits while it holds one.
        self.reading: threading.RLock = getattr(_thread, "RLock")()
        self.routing: threading.RLock = getattr(_thread, "RLock")()     # streams and their readers
        self.changing: threading.RLock = getattr(_thread, "RLock")()    # subscriptions and services
        self.records: deque[Record] = deque()   # read from the multiplexer, and not yet passed on
        self.epoch: Optional[int] = None        # ring_epoch() when it was last seen attached
        self._is_lost = self._lacks_quorum = False      # the log says so
        self.positions, self.job_positions = Positions(), Positions(stays_open=True)
        self.drain_by: Optional[float] = None   # the deadline of a drain that has begun
        self.end: Optional[OSError] = None      # why nothing more can be read
        self.is_over = False                    # the multiplexer has had its last record
        self._is_end_unraised = False           # only the log has that error

    def leave_to_parent(self) -> None:
        """The library gives the child a member of its own."""
        if self.follows_fork:
            self.lock = threading.RLock()
            self._start_in_process()
            self.mux.forked()
            for stream in self.streams.values():
                stream.leave_to_parent()
        else:
            self.mux.shut(False)
            super().leave_to_parent()

    def close(self) -> None:
        """Fail all further calls. closing.finish() must follow."""
        if (self.has_sent_jobs or self.accepted()) and not self.closed:
            self.closing.begin(self.pointer)
        self.inbox.end_job()
        self.mux.shut(True)
        super().close()

        self.records.clear()
        for stream in list(self.streams.values()):
            stream.items.clear()
            stream.wake()

    def linger(self, began: float) -> None:
        """The program ends. Its other threads may still use the connection."""
        self.check_drain()
        if not self.closed:
            self.closing.wait(self.pointer, began)

    def is_about_sent(self, error: OSError) -> bool:
        """Does this error of a drain mean that sent messages may be lost?"""
        last = self.accepted()
        if error.errno in (errno.ETIME, errno.ETIMEDOUT):
            return bool(self.mux.untaken(0) or last and self.confirm(last, last, 0))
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

    def observe_quorum(self) -> None:
        """For a program that waits, and so may not be reading. It may need a system call."""
        if self.epoch is not None:
            self._note_quorum(lib.dmring_quorum_get(self.pointer or NULL, NULL) != -errno.ENOLINK)

    def _note_quorum(self, has_quorum: bool) -> None:
        with self.routing:
            lacked, self._lacks_quorum = self._lacks_quorum, not has_quorum
            if lacked != has_quorum:
                return
            self.on_quorum(has_quorum)

        if has_quorum:
            LOG.warning('this host has a quorum again on ring "%s"', self.name)
        else:
            LOG.warning('this host has no quorum on ring "%s"; see "ringctl health"', self.name)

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

    # Reading

    def read(self) -> bool:
        """Add to the records, and return whether there may be more. A lack of memory is final."""
        try:
            return bool(self.mux.read(self.records))
        except (OSError, MemoryError):
            self.is_over = True
            self.note_end(OSError(errno.ENOMEM, "cannot read: out of memory"))
            return False

    def accept(self, record: Record) -> None:
        """Take a record about the connection's state"""
        if record[TYPE] == lib.DMRING_MUX_STATE:
            self.observe()
            if record[VALUE] == lib.DMRING_STATE_ATTACHED:
                self._note_quorum(not record[ERROR])
        elif record[TYPE] == lib.DMRING_MUX_DRAINED:
            self.note_end(OSError(-DRAINED, "the connection is drained"))
        elif record[TYPE] == lib.DMRING_MUX_END:
            self.is_over = True
            self.note_end(failure(record[ERROR] or DRAINED, record[PAYLOAD].decode(errors="replace")
                                  or "the connection is drained"))

    def has_ended(self, stream: Stream) -> bool:
        """Will it get no further item?"""
        return bool(self.end or stream.is_ended or self.closed)

    def report_end(self, stream: Stream, timeout: Optional[float]) -> None:
        """Raise the cause, if any. With a timeout, a second None would look like that timeout."""
        if self.inherited:
            raise self.failure(-errno.ENOTCONN)
        if stream.is_ended:
            self.free_queue(stream)
        self.check_end()

        if stream.has_reported_end and timeout is not None:
            raise OSError(errno.ESHUTDOWN, "no further message will arrive: the subscription has "
                          "ended, or the ring is drained or closed")
        stream.has_reported_end = True

    def free_queue(self, stream: Stream) -> None:
        """Discard what an ended subscription still has"""
        self.streams.pop(stream.id, None)
        self.mux.discard(stream.id, stream.count_messages())
        stream.items.clear()

    def _wake_readers(self) -> None:
        for stream in list(self.streams.values()):
            stream.wake()

    # Subscriptions and services

    def set_subscribed(self, topic: bytes, is_prefix: bool, is_wanted: bool) -> None:
        """Subscribe or unsubscribe, unless that is the case already"""
        change = lib.dmring_subscribe if is_wanted else lib.dmring_unsubscribe
        result = change(self.pointer or NULL, topic, len(topic), is_prefix * lib.DMRING_PREFIX)
        if result != (-errno.EEXIST if is_wanted else -errno.ENOENT):
            self.check(result)

    def start_unsubscribing(self, topic: bytes, is_prefix: bool) -> None:
        """Nobody waits for the result. After a failure, messages still arrive, and get no queue."""
        lib.dmring_unsubscribe_start(self.pointer or NULL, topic, len(topic),
                                     is_prefix * lib.DMRING_PREFIX, 0)

    def on_services(self, function: Any, name: str, *args: int) -> int:
        """Call dmring_mux_offer() or a relative. They may block, so they bypass native.Mux."""
        ring = self.pointer     # keeps the handle valid if another thread closes the ring
        try:
            return self.check(function(self._raw_mux, encode_name(name), *args) if ring else
                              -errno.EINVAL)
        finally:
            del ring

    # Sending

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

    def post_job(self, service: bytes, data: Any, flags: int, headers: Any, timeout_ms: int) -> int:
        """Send a pipelined job"""
        result: int = post_job(self.pointer or NULL, service, data, len(data), flags, headers)
        if result == -errno.EAGAIN and timeout_ms:
            lib.dmring_wait(self.pointer or NULL, lib.DMRING_WAIT_WRITE, len(data), timeout_ms)
        return min(result, 0)

    def mark(self) -> Mark:
        """Return what a flush has to wait for"""
        return Mark(self.accepted(), self.mux.untaken(0))

    def flush(self, mark: Mark, timeout_ms: int) -> int:
        """Flush at least up to the mark. Others may keep sending between the attempts."""
        result: int = lib.dmring_flush(self.pointer or NULL, timeout_ms)
        if result != TIMED_OUT or mark.jobs and self.mux.untaken(mark.jobs):
            return result
        return self.confirm(max(mark.last, 1), mark.last, 0)

    def flush_own(self, mark: Mark, timeout_ms: int) -> int:
        """Like flush(), and report a loss of the caller's messages even if another caller has"""
        last = mark.last
        result = (self.flush(mark, timeout_ms)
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

    def note_job(self, task: Any = None) -> None:
        """The caller is about to send a one-way request, and its flushes answer for that."""
        positions = self.job_positions
        position = positions.get()
        if position.open_for is not positions.key or position.owner is not task:
            self.has_sent_jobs = True
            positions.open(self.job_losses() + 1, task)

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

    def reply(self, request: Message, data: Data, headers: Headers, timeout_ms: int) -> int:
        """Reply to the request, unless it is one-way. A job ends when its reader goes on."""
        if request.kind is REQUEST and not request.ref:
            return 0

        data = as_buffer(data)
        return int(lib.dmring_reply_with(self.pointer or NULL, request.ref, data, len(data),
                                         timeout_ms, encode_headers(headers) if headers else NULL))

    def refuse(self, request: Message, how: Failure, timeout_ms: int) -> int:
        """Reject the request, or fail the job"""
        if request._job:
            self.mux.fail(request._job, *how)
        if request.kind is REQUEST and not request.ref:
            return 0
        return int(lib.dmring_refuse_with(self.pointer or NULL, request.ref, how.error, how.code,
                                          how.text, timeout_ms, how.headers))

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

        call = lib.dmring_call_begin_with(self.pointer or NULL, name, data, len(data), cookie,
                                          flags, time_limit(timeout), text)
        if not call:
            raise CallNotExecuted(errno.ENOMEM, "cannot send the request: out of memory")
        return call

    def result_of(self, call: Any, as_message: bool) -> Any:
        """Return the reply in a struct dmring_result, or raise its error"""
        if not call.error:
            return message_of(call) if as_message else reply_of(call)

        outcome = lib.dmring_outcome(call.error, call.flags)
        has_text = outcome == lib.DMRING_HANDLER_FAILED and (call.len or ffi.string(call.code))
        why = ffi.string(call.why)
        raise result_error(outcome, -call.error, ffi.string(call.code), ffi.string(call.headers),
                           reply_of(call) if has_text else why,
                           b"" if why.endswith(CUT_MARK) else why)

    def closed_during_call(self) -> CallError:
        """Return the exception of a call that close() has ended"""
        return call_error(CallOutcomeUnknown, *self.failure(-errno.ENOTCONN).args)

    # The end

    def begin_drain(self, timeout: Optional[float]) -> float:
        """Return the deadline, which is that of the first call"""
        if self.drain_by is None:
            self.drain_by = deadline(timeout)
            self.mux.drain(timeout)
        return self.drain_by

    def note_end(self, error: OSError) -> None:
        """The stream has ended. No reader may be there to raise the error, so it is logged."""
        if self.end and self.end.errno != -DRAINED:
            return

        self.end, self._is_end_unraised = error, True
        self._wake_readers()
        if error.errno != -DRAINED:
            LOG.error('no longer reading or serving ring "%s": %s', self.name, error.strerror)

    def check_end(self) -> None:
        """Raise the error that has ended the stream, if any"""
        if self.end and self.end.errno != -DRAINED:
            self._is_end_unraised = False
            raise type(self.end)(*self.end.args)
