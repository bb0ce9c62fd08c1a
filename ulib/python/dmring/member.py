# SPDX-License-Identifier: LGPL-2.1-or-later
"""The base class of dmring.Ring and aio.Ring: attaching, services and subscriptions."""
from __future__ import annotations

import errno
import threading
from typing import Any, Iterable, Optional

from dmring._lib import ffi, lib
from dmring.base import Kind, Message, Topic, TopicMessage, check, sized_buffer
from dmring.resource import Closing, Resource


class Handle(Resource):
    """A struct dmring, with a lock for each of its two sides. A signal handler may take them."""

    def __init__(self, name: str, flags: int, process: bool) -> None:
        opts = ffi.new("struct dmring_opts *", {
            "size": ffi.sizeof("struct dmring_opts"),
            "flags": flags | lib.DMRING_CALLS,
            "scope": lib.DMRING_PROCESS if process else 0,
            "in_size": 0 if process else 65536})        # fits the largest request

        def attach() -> Any:
            handle = ffi.new("struct dmring **")
            check(lib.dmring_attach(handle, name.encode(), opts))
            return handle[0]

        super().__init__("ring", attach, lib.dmring_detach, wake=lib.dmring_wake)
        self.sending = threading.RLock()
        self.reading = threading.RLock()
        self.spares: list[Handle] = []      # idle handles for Ring.call(); pop() is atomic


class Member(Closing):
    """A member of a ring. As a context manager, it is closed on exit."""

    def __init__(self, name: str, *, services: Iterable[str] = (), messages: bool = True,
                 echo: bool = True, events: bool = False, process: bool = False) -> None:
        """Attach to a ring.

        messages=False: receive only requests, replies and events; never delay senders.
        echo=False: do not receive own messages.
        process=True: use an in-process ring, which needs no kernel module."""
        self._name, self._process = name, process
        self._flags = ((0 if messages else lib.DMRING_SEND_ONLY)
                       | (0 if echo or not messages else lib.DMRING_NO_ECHO)
                       | (lib.DMRING_EVENTS if events else 0))
        self._services: list[str] = []
        self._subscriptions: set[tuple[bytes, int]] = set()     # topic and flags
        self._next = ffi.new("const struct dmring_msg **")
        self._topic_len = ffi.new("size_t *")
        self._handle = Handle(name, self._flags, process)
        for service in services:
            self.offer(service)

    def offer(self, service: str) -> int:
        """Start serving the service. Returns the number that requests carry in Message.service."""
        number = ffi.new("uint32_t *")
        check(lib.dmring_offer(self._r, service.encode(), number))
        self._services.append(service)
        return int(number[0])

    def subscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        """Receive the topic from now on; with prefix=True, all topics that start with it.

        Raises FileExistsError if the subscription exists."""
        name, flags = bytes(ffi.buffer(*sized_buffer(topic))), prefix * lib.DMRING_PREFIX
        check(lib.dmring_subscribe(self._r, name, len(name), flags))
        self._subscriptions.add((name, flags))

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        """End the subscription with the same arguments, or raise FileNotFoundError.

        Messages that have arrived stay readable."""
        name, flags = bytes(ffi.buffer(*sized_buffer(topic))), prefix * lib.DMRING_PREFIX
        check(lib.dmring_unsubscribe(self._r, name, len(name), flags))
        self._subscriptions.discard((name, flags))

    def has_quorum(self) -> bool:
        """Return False if the other hosts may have continued without this one"""
        result = lib.dmring_quorum_get(self._r, ffi.NULL)
        return result != -errno.ENOLINK and not check(result)

    def fileno(self) -> int:
        """Return the file descriptor, for select() or poll()"""
        return check(lib.dmring_fd(self._r))

    def close(self) -> None:
        """Leave the ring when the calls in flight have returned. Sent messages are delivered."""
        self._handle.close()

    def _attached(self) -> Handle:
        """Return the handle of this process"""
        return self._handle

    @property
    def _r(self) -> Any:
        """The library's handle; see Resource. It rejects the NULL of a closed ring."""
        return self._attached().pointer or ffi.NULL

    def _take(self, timeout_ms: int) -> tuple[int, Optional[Message]]:
        """Return the result of dmring_next(), and a copy of the message if it stayed intact"""
        ring = self._r      # keeps the message mapped if another thread closes the ring
        try:
            result = lib.dmring_next(ring, self._next, timeout_ms)
            if result:
                return result, None
            message = self._copy(self._next[0])
            result = lib.dmring_release(ring)
            return result, None if result else message
        finally:
            del ring

    def _copy(self, m: Any) -> Message:
        kind, data = Kind(m.type), bytes(ffi.buffer(m.data, m.len))
        # In a message, service belongs to dmring_topic().
        if kind != Kind.DATA or not m.service:
            return Message(kind, data, m.ref, m.service, m.flags, -m.error, bool(m.own))
        message = TopicMessage(kind, data, own=bool(m.own))
        message._topic = ffi.unpack(lib.dmring_topic(m, self._topic_len), self._topic_len[0])
        return message
