# SPDX-License-Identifier: LGPL-2.1-or-later
"""The base class of dmring.Ring and aio.Ring: connecting, services and subscriptions."""
from __future__ import annotations

import errno
from typing import Any, Callable, Collection, Iterable, Optional

from dmring import private
from dmring._lib import ffi, lib
from dmring.base import Topic, encode_name, now
from dmring.connection import MESSAGES, REQUESTS, Connection
from dmring.linger import CLOSE_SECONDS, Confirming, is_failure, logged
from dmring.server import Services, check_limit
from dmring.stream import INBOX, Stream
from dmring.subscription import Subscriptions, key_of

GRACE_SECONDS = 1   # after a drain's deadline, for the multiplexer to report it


def _flags(messages: bool, echo: bool, events: bool, lossy: bool, lag_limit: bool,
           confirms: bool) -> int:
    return int((0 if messages else lib.DMRING_SEND_ONLY)
               | (0 if echo or not messages else lib.DMRING_NO_ECHO)
               | (lib.DMRING_EVENTS if events else 0)
               | (lib.DMRING_LOSSY if lossy else 0)
               | (lib.DMRING_CONFIRMS if confirms else 0)
               | (0 if lag_limit else lib.DMRING_NO_LAG_LIMIT))


class Member(Confirming):
    """A member of a ring. As a context manager, it is closed on exit.

    If an exception leaves the block, a failure of close() is only logged. After a TimeoutError,
    close() does not wait. A member that is never closed waits for its confirmations when it is
    collected, or when the program ends. A failure is then logged, and the exit status is 1."""

    _has_offered = False    # the program itself reads requests

    def __init__(self, name: str, *, services: Iterable[str] = (), messages: bool = True,
                 echo: bool = True, events: bool = False, process: bool = False,
                 max_requests: Optional[int] = None, lossy: bool = False,
                 backlog: Optional[int] = None, lag_limit: bool = True, confirms: bool = False,
                 close_timeout: Optional[float] = CLOSE_SECONDS,
                 on_quorum: Optional[Callable[[bool], object]] = None) -> None:
        """Join a ring, and stay in it through evictions and restarts.

        If the ring or its daemon is missing, this logs a warning and returns. Sends and calls
        wait until it is there; so does wait_connected().

        services: offer these at once; a str is one name.
        messages=False: receive only requests, replies and events; never delay senders. A Ring that
            has a handler needs no such flag.
        echo=False: do not receive own messages.
        events=True: receive events among the messages. A gap is then an event too.
        process=True: use an in-process ring, which needs no kernel module.
        max_requests: the most requests in progress in each service; further ones wait for any
            free server. By default, it is 16 for jobs, and for calls it follows how many the
            program works on at once.
        lossy=True: get a gap instead of slowing any sender.
        lag_limit=False: the ring's option "lag" does not apply; this member may slow all senders.
        backlog: the most memory in bytes for unread messages, before they slow the senders.
            The default is from 1 to 8 MiB, and less with more members on this host.
        confirms=True: promise to treat no message as sent until confirm=True or flush() has
            confirmed it. A crash of this host then causes no gap elsewhere for this member's sake,
            and only those two report a lost message.
        close_timeout: how long close() waits for confirmations; None is no limit.
        on_quorum: gets False when this host loses its quorum, and True when that is back. It runs
            as a handler does."""
        if backlog is not None and backlog < 1:
            raise ValueError("backlog must be a positive number of bytes, or None")
        if on_quorum is not None and not callable(on_quorum):
            raise TypeError("on_quorum must be a function")
        check_limit(max_requests)

        flags = _flags(messages, echo, events, lossy, lag_limit, confirms)
        self._connection = Connection(name, flags, process, max_requests or 0, backlog or 0,
                                      close_timeout)
        self._subscriptions = Subscriptions(self._connection)
        self._handled = Services(self._connection)
        self._offered: dict[str, int] = {}      # the services without a handler, and their numbers

        try:
            for service in [services] if isinstance(services, str) else services:
                Member.offer(self, service)
            self._start()
            if on_quorum is not None:
                self._watch_quorum(on_quorum)
        except BaseException:
            self._connection.close()
            self._connection.closing.finish()
            raise
        private.note_open(self)

    def _start(self) -> None:
        """Initialize the subclass"""
        raise NotImplementedError

    def _watch_quorum(self, handler: Callable[[bool], object]) -> None:
        raise NotImplementedError

    def __exit__(self, kind: object = None, error: object = None, *rest: object) -> None:
        self._fail_job(error)
        super().__exit__(kind, error, *rest)

    def _fail_job(self, error: object) -> None:
        """An exception that leaves the block has interrupted the reader's job."""
        if is_failure(error):
            self._connection.inbox.end_job(error)

    def _abort(self) -> None:
        self._connection.closing.seconds = 0
        with logged():
            self.close()

    @property
    def connected(self) -> bool:
        """Is this member in its ring at the moment?"""
        self._connection.observe()
        return bool(self._connection.state() == lib.DMRING_STATE_ATTACHED)

    @property
    def reconnects(self) -> int:
        """How often it has attached again, which it also does after fork()"""
        return int(lib.dmring_reconnects(self._r))

    def offer(self, service: str) -> int:
        """Start serving the service. Returns the number that requests carry in Message.service."""
        connection, number = self._connection, ffi.new("uint32_t *")
        with connection.routing:    # the first request must find its way to the inbox
            connection.check(lib.dmring_offer_start(self._r, encode_name(service), number))
            connection.mux.queue_requests(number[0])
            self._offered[service], self._has_offered = number[0], True
        return int(number[0])

    def withdraw(self, service: str) -> None:
        """Stop serving the service, or raise FileNotFoundError.

        Requests that have arrived are still delivered, and need a reply."""
        if service not in self._offered:
            return self._handled.withdraw(service)

        self._connection.check(lib.dmring_withdraw(self._r, encode_name(service)))
        self._offered.pop(service, None)

    def unsubscribe(self, topic: Topic, *, prefix: bool = False) -> None:
        """End all subscriptions with the same arguments, or raise FileNotFoundError.

        Messages that have arrived stay readable."""
        table, key = self._subscriptions, key_of(topic, prefix)
        is_known = table.wants(key)
        table.remove(key)
        table.apply(key)
        if not is_known:
            raise OSError(errno.ENOENT, "this member has no such subscription")

    def has_quorum(self) -> bool:
        """Return False if the other hosts may have continued without this member"""
        result = lib.dmring_quorum_get(self._r, ffi.NULL)
        return result != -errno.ENOLINK and not self._connection.check(result)

    def fileno(self) -> int:
        """Return the file descriptor, for select() or poll(). It never changes.

        An asyncio Ring reads by itself, so its descriptor does not show messages."""
        return self._connection.check(lib.dmring_fd(self._r))

    def _hold_for_reader(self) -> None:
        """A request that is taken before a reader wants it cannot go to another server."""
        if not self._has_offered:
            return

        connection, kinds = self._connection, 0
        if not (self._handled.has_served or connection.inbox.waiters):
            kinds = REQUESTS if self._subscriptions.queued else MESSAGES | REQUESTS
        connection.mux.hold(kinds)

    def _attend_only(self, looped: Collection[Stream], goes_on: Callable[[Any], bool]) -> None:
        """A drain waits for a subscription only if its loop, or its last reader, goes on."""
        for stream in list(self._connection.streams.values()):
            if stream.handler is None and stream.id != INBOX:
                reader = stream.reader and stream.reader()
                is_read = stream in looped or reader is not None and goes_on(reader)
                if is_read or stream.waiters:
                    self._connection.mux.attend(stream.id, True)
                else:
                    self._connection.mux.leave(stream.id, stream.count_messages())

    def _check_drain_time(self, end: float, looped: Collection[Stream]) -> None:
        """The multiplexer knows best what it waits for, but a reader may outlast it."""
        if now() > end + (0 if self._connection.is_over else GRACE_SECONDS):
            self._connection.check_end()
            raise TimeoutError(errno.ETIME, "the drain has timed out: the reader of "
                               f"{next(iter(looped), self._connection.inbox)} has not finished")

    @property
    def _r(self) -> Any:
        """The library's handle; see Resource"""
        return self._connection.pointer or ffi.NULL
