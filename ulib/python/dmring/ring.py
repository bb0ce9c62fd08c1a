# SPDX-License-Identifier: LGPL-2.1-or-later
"""The blocking interface, and the base class that it shares with aio.Ring."""
from __future__ import annotations

import enum
import errno
import os
from types import TracebackType
from typing import Any, Iterable, Iterator, NamedTuple, Optional, Type, TypeVar, Union

from dmring._lib import ffi, lib

Data = Union[bytes, bytearray, memoryview]
Topic = Union[str, Data]
Self = TypeVar("Self", bound="Member")
NO_MESSAGE = (errno.EAGAIN, errno.EINTR, errno.ECANCELED)

# Without liburcu's hooks, a child could wait forever for a reader that was not forked.
os.register_at_fork(before=lib.urcu_bp_before_fork, after_in_parent=lib.urcu_bp_after_fork_parent,
                    after_in_child=lib.urcu_bp_after_fork_child)


class Kind(enum.IntEnum):
    """The type of a message"""
    DATA = lib.DMRING_REC_DATA
    EVENT = lib.DMRING_REC_EVENT
    REQUEST = lib.DMRING_REC_REQUEST
    REPLY = lib.DMRING_REC_REPLY


class Event(NamedTuple):
    """A struct dmring_ev; text is the event's name"""
    text: str
    what: int
    reason: int
    node: int
    arg: int
    arg2: int


class Message(NamedTuple):
    """A copy of a struct dmring_msg; in a request, ref is the capability for the reply"""
    kind: Kind
    data: bytes
    ref: int = 0
    service: int = 0
    flags: int = 0
    error: int = 0
    own: bool = False

    @property
    def topic(self) -> Optional[bytes]:
        """None unless the message was sent with publish()"""
        return None

    def event(self) -> Event:
        """Decode a message of kind EVENT"""
        e = ffi.cast("struct dmring_ev *", ffi.from_buffer(self.data))
        text = ffi.string(lib.dmring_event_str(e.what)).decode()
        return Event(text, e.what, e.reason, e.node, e.arg, e.arg2)


class TopicMessage(Message):
    """Keeps the topic outside the tuple, because programs unpack seven fields"""
    _topic: bytes

    @property
    def topic(self) -> bytes:
        return self._topic


def failure(err: int, text: str = "") -> OSError:
    """Convert a negative result of the library to an exception"""
    if not text and -err not in NO_MESSAGE:
        text = ffi.string(lib.dmring_why()).decode(errors="replace")
    return OSError(-err, text or os.strerror(-err))


def check(result: int) -> int:
    """Return the result, or raise OSError if it is negative"""
    if result < 0:
        raise failure(result)
    return result


def milliseconds(seconds: Optional[float]) -> int:
    """Convert a timeout to the library's milliseconds, rounding up"""
    return -1 if seconds is None else max(0, -int(-seconds * 1000 // 1))


def sized_buffer(data: Topic) -> tuple[Any, int]:
    """Convert a topic or a payload to the library's two arguments; a str becomes UTF-8"""
    buffer = ffi.from_buffer(data.encode() if isinstance(data, str) else data)
    return buffer, len(buffer)


class Member:
    """A ring handle. As a context manager, it is closed on exit."""

    def __init__(self, name: str, *, services: Iterable[str] = (), messages: bool = True,
                 echo: bool = True, events: bool = False, process: bool = False) -> None:
        """Attach to a ring.

        messages=False: receive only requests, replies and events; never delay senders.
        echo=False: do not receive own messages.
        process=True: use an in-process ring, which needs no kernel module."""
        opts = ffi.new("struct dmring_opts *")
        opts.size = ffi.sizeof("struct dmring_opts")
        opts.scope = lib.DMRING_PROCESS if process else 0
        opts.flags = (lib.DMRING_CALLS | (0 if messages else lib.DMRING_SEND_ONLY)
                      | (0 if echo or not messages else lib.DMRING_NO_ECHO)
                      | (lib.DMRING_EVENTS if events else 0))
        opts.in_size = 0 if process else 65536      # fits the largest request
        handle = ffi.new("struct dmring **")
        self._r: Any = ffi.NULL
        check(lib.dmring_attach(handle, name.encode(), opts))
        self._r = handle[0]
        self._next = ffi.new("const struct dmring_msg **")
        self._topic_len = ffi.new("size_t *")
        for service in services:
            self.offer(service)

    def offer(self, service: str) -> int:
        """Start serving the service. Returns the number that requests carry in Message.service."""
        number = ffi.new("uint32_t *")
        check(lib.dmring_offer(self._r, service.encode(), number))
        return int(number[0])

    def subscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        """Receive the topic from now on; with prefix=True, all topics that start with it.

        Any thread may call this. Raises FileExistsError if the subscription exists."""
        check(lib.dmring_subscribe(self._r, *sized_buffer(topic),
                                   lib.DMRING_PREFIX if prefix else 0))

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        """End the subscription with the same arguments, or raise FileNotFoundError.

        Messages that have arrived stay readable."""
        check(lib.dmring_unsubscribe(self._r, *sized_buffer(topic),
                                     lib.DMRING_PREFIX if prefix else 0))

    def has_quorum(self) -> bool:
        """Return False if the other hosts may have continued without this one"""
        result = lib.dmring_quorum_get(self._r, ffi.NULL)
        return result != -errno.ENOLINK and not check(result)

    def fileno(self) -> int:
        """Return the file descriptor, for select() or poll()"""
        return check(lib.dmring_fd(self._r))

    def close(self) -> None:
        """Leave the ring. Messages that were sent are still delivered."""
        handle, self._r = self._r, ffi.NULL
        if handle != ffi.NULL:
            check(lib.dmring_detach(handle))

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, kind: Optional[Type[BaseException]], error: Optional[BaseException],
                 where: Optional[TracebackType]) -> None:
        self.close()

    def __del__(self) -> None:
        if getattr(self, "_r", ffi.NULL) != ffi.NULL:
            self.close()

    def _take(self, timeout_ms: int) -> tuple[int, Optional[Message]]:
        """Return the result of dmring_next(), and a copy of the message if it stayed intact"""
        result = lib.dmring_next(self._r, self._next, timeout_ms)
        if result:
            return result, None
        message = self._copy(self._next[0])
        result = lib.dmring_release(self._r)
        return result, None if result else message

    def _copy(self, m: Any) -> Message:
        kind, data = Kind(m.type), bytes(ffi.buffer(m.data, m.len))
        # In a message, service belongs to dmring_topic().
        if kind != Kind.DATA or not m.service:
            return Message(kind, data, m.ref, m.service, m.flags, -m.error, bool(m.own))
        message = TopicMessage(kind, data, own=bool(m.own))
        message._topic = ffi.unpack(lib.dmring_topic(m, self._topic_len), self._topic_len[0])
        return message


class Ring(Member):
    """A blocking ring member. One thread may send while another reads; any may call wake()."""

    def send(self, data: Data, timeout: Optional[float] = None) -> None:
        """Broadcast to all members, waiting for buffer space if necessary"""
        result = -errno.EINTR
        while result == -errno.EINTR:       # retry after Python's signal handler has run
            result = lib.dmring_send_wait(self._r, ffi.from_buffer(data), len(data),
                                          milliseconds(timeout))
        check(result)

    def publish(self, topic: Topic, data: Data, timeout: Optional[float] = None) -> None:
        """Send to the subscribers of the topic, waiting for buffer space if necessary"""
        result = -errno.EINTR
        while result == -errno.EINTR:
            result = lib.dmring_publish_wait(self._r, *sized_buffer(topic), *sized_buffer(data),
                                             milliseconds(timeout))
        check(result)

    def next(self, timeout: Optional[float] = None) -> Optional[Message]:
        """Return the next message of any kind; None after a timeout or wake()"""
        result, message = self._take(milliseconds(timeout))
        while result == -errno.EINTR:
            result, message = self._take(milliseconds(timeout))
        if result not in (0, -errno.ETIMEDOUT, -errno.ECANCELED):
            raise failure(result)
        return message

    def __iter__(self) -> Iterator[Message]:
        """Iterate over incoming messages until wake() is called"""
        return iter(self.next, None)

    def wake(self) -> None:
        """Cancel the current or the next call of next(), from any thread"""
        check(lib.dmring_wake(self._r))

    def call(self, service: str, data: Data = b"", timeout: Optional[float] = None,
             size: int = 1 << 16) -> bytes:
        """Send a request and return the reply (RPC). A reply over size bytes raises EMSGSIZE."""
        buf = ffi.new("char[]", size)
        n = check(lib.dmring_call(self._r, service.encode(), ffi.from_buffer(data), len(data),
                                  buf, size, milliseconds(timeout)))
        if n > size:
            raise OSError(errno.EMSGSIZE, f"the reply has {n} bytes, which exceeds size={size}")
        return bytes(ffi.buffer(buf, n))

    def reply(self, request: Message, data: Data, timeout: Optional[float] = None) -> None:
        """Reply to a request, once, waiting for buffer space if necessary"""
        check(lib.dmring_reply_wait(self._r, request.ref, ffi.from_buffer(data), len(data),
                                    milliseconds(timeout)))

    def refuse(self, request: Message, error: int) -> None:
        """Reject a request; the client gets the errno"""
        check(lib.dmring_refuse(self._r, request.ref, error))
