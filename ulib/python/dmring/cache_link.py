# SPDX-License-Identifier: LGPL-2.1-or-later
"""The connection of a Cache in one process, which receives and sends the invalidations.

No thread reads it: each lookup applies what has arrived. So a lookup is also right after a pause,
and under a server that runs no threads between requests. The member is lossy, and an idle process
therefore gets a gap instead of delaying the senders.

dmring_caught_up(3) has the rules that make an invalidation take effect before its call returns.
"""
from __future__ import annotations

import _thread
import enum
import errno
import os
import time
from concurrent.futures import Future, wait
from contextlib import suppress
from typing import Callable, Collection, Optional

from dmring import linger
from dmring._lib import ffi, lib
from dmring.base import LOG, deadline
from dmring.cache_store import EVERYTHING, tag_of
from dmring.connection import NULL, POLL_SECONDS, TIMED_OUT
from dmring.ring import Ring
from dmring.threads import start_thread

READ_MAX = 1000         # messages that one lookup reads; it must end also during a flood
BACKLOG = 256 << 10     # bytes
OWED_MAX = 1000         # more unsent keys are replaced by one invalidation of all keys
CONNECT_PAUSE = 1       # seconds between attempts after an error such as EACCES
RESEND_PAUSE = 0.05
TURN_SECONDS = 0.1      # how long a lookup waits for an invalidation's place in a total order


class Trust(enum.Enum):
    """May a lookup use the entries?"""
    TRUSTED = enum.auto()
    UNTRUSTED = enum.auto()
    PENDING = enum.auto()   # an invalidation has arrived, and waits for its turn


# These save slow lookups in each hit.
TRUSTED, UNTRUSTED, PENDING = Trust.TRUSTED, Trust.UNTRUSTED, Trust.PENDING


class Lookup:
    """What the attempts of one lookup share"""
    mark = 0                # for dmring_caught_up()
    _gives_up_at: Optional[float] = None

    def may_wait(self) -> bool:
        """The time runs from the first call."""
        if self._gives_up_at is None:
            self._gives_up_at = deadline(TURN_SECONDS)
        return time.monotonic() < self._gives_up_at


class _CacheRing(Ring):
    """A Ring with the library's two functions for caches"""

    def _start(self) -> None:
        super()._start()
        self._has_shown_fd = True       # dmring_caught_up() does not see what is read ahead
        self._mark = ffi.new("unsigned long long *")

    def caught_up(self, topic: bytes, lookup: Lookup) -> int:
        """Return 0, -EAGAIN or -ENOLINK. The caller serializes the calls."""
        connection, mark = self._connection, self._mark
        mark[0] = lookup.mark
        result: int = lib.dmring_caught_up(connection.pointer or NULL, topic, len(topic), mark)
        lookup.mark = mark[0]

        if result and result not in (-errno.EAGAIN, -errno.ENOLINK):
            raise connection.failure(result)
        return result

    def publish_visibly(self, topic: bytes, tags: Collection[bytes], end: float) -> None:
        """Return when no subscriber can be caught up without these messages"""
        connection = self._connection
        first, numbers = connection.accepted() + 1, [0, 0]
        for tag in tags:
            self._write(end, connection.post, topic, tag, b"", numbers)
        self._write(end, connection.confirm, first, numbers[1])

        # No descriptor reports the end of this wait, and a greenlet must not sleep in the library.
        while True:
            result = lib.dmring_confirm_visible(connection.pointer or NULL, first, numbers[1], 0)
            if result != TIMED_OUT or time.monotonic() >= end:
                break
            time.sleep(POLL_SECONDS)
        connection.check(result)


class Link:
    """Connects when it is first used. Any thread may call any method, except as noted."""

    def __init__(self, ring: str, topic: str) -> None:
        self.name = f'cache "{topic}" on ring "{ring}"'
        self.is_closed = False
        self._ring_name, self._topic = ring, topic.encode()
        self._is_bypassed = False       # the log says so

        # Protects the next three. gevent does not replace this lock.
        self._lock = getattr(_thread, "RLock")()
        self._ring: Optional[_CacheRing] = None
        self._error = OSError(errno.ENOTCONN, "it is not connected yet")
        self._retry_at = 0.0

    def must_connect(self) -> bool:
        """Has connect() anything to do?"""
        return not self._ring and self._retry_at <= time.monotonic()

    def connect(self) -> None:
        """This waits for a busy daemon. The library attaches later if the ring is missing."""
        with self._lock:
            if self.is_closed or not self.must_connect():
                return

            try:
                ring = self._subscribe()
            except OSError as error:
                self._error, self._retry_at = error, time.monotonic() + CONNECT_PAUSE
                return

            if self._ring or self.is_closed:    # the lock does not keep out other greenlets
                ring.close()
            else:
                self._ring = ring

    def close(self) -> None:
        """Leave the ring for good. Each send() reports its own outcome."""
        with self._lock, suppress(ConnectionResetError, TimeoutError):
            self.is_closed = True
            if self._ring:
                self._ring.close()

    def check_open(self) -> None:
        """Raise OSError after close()"""
        if self.is_closed:
            raise OSError(errno.ENOTCONN, f"{self.name} is closed")

    def catch_up(self, drop: Callable[[bytes], None], lookup: Lookup) -> Trust:
        """Pass the tags that have arrived to drop.

        This never waits. The caller serializes the calls."""
        try:
            ring = self._connected()
            trust = self._read(ring, drop, lookup)
            # The read lease also lapses in each view change, which is no outage.
            if trust is UNTRUSTED and not ring.has_quorum():
                return self._bypass(drop, "this host has no quorum, or the ring is missing")
        except OSError as error:
            return self._bypass(drop, error.strerror)
        except BaseException:
            drop(EVERYTHING)    # KeyboardInterrupt, for example, may have swallowed a message
            raise

        if self._is_bypassed and trust is TRUSTED:
            self._is_bypassed = False
            LOG.warning("%s is in use again", self.name)
        return trust

    def send(self, tags: Collection[bytes], timeout: Optional[float]) -> None:
        """Repeat the invalidations until no lookup can miss them"""
        end = deadline(timeout)
        self.connect()

        while True:
            try:
                return self._connected().publish_visibly(self._topic, tags, end)
            except ConnectionResetError as error:
                if time.monotonic() >= end:
                    raise TimeoutError(errno.ETIMEDOUT, error.strerror) from None
            time.sleep(RESEND_PAUSE)

    def _subscribe(self) -> _CacheRing:
        ring = _CacheRing(self._ring_name, echo=False, lossy=True, backlog=BACKLOG, close_timeout=0)
        try:
            ring.subscribe(self._topic)
        except BaseException:
            ring.close()
            raise
        return ring

    def _connected(self) -> _CacheRing:
        self.check_open()
        if not self._ring:
            raise OSError(*self._error.args)
        return self._ring

    def _read(self, ring: _CacheRing, drop: Callable[[bytes], None], lookup: Lookup) -> Trust:
        empty_reads = 0
        for _ in range(READ_MAX):
            result = ring.caught_up(self._topic, lookup)
            if not result:
                return TRUSTED

            # A read that returns nothing may still have passed events, so one does not suffice.
            empty_reads = 0 if self._apply_next(ring, drop) else empty_reads + 1
            if empty_reads == 2:
                return PENDING if result == -errno.EAGAIN and lookup.may_wait() else UNTRUSTED
        return UNTRUSTED

    def _apply_next(self, ring: Ring, drop: Callable[[bytes], None]) -> bool:
        """Returns False if there was nothing to read."""
        try:
            message = ring.next(timeout=0)
        except OSError as error:
            if error.errno != errno.EOVERFLOW:
                raise
            drop(EVERYTHING)
            return True

        if message is not None and message.topic == self._topic:
            drop(tag_of(message.data))
        return message is not None

    def _bypass(self, drop: Callable[[bytes], None], why: Optional[str]) -> Trust:
        drop(EVERYTHING)
        if not self._is_bypassed:
            self._is_bypassed = True
            LOG.warning("%s is bypassed: %s", self.name, why)
        return UNTRUSTED


def unconfirmed(link: Link, why: Optional[str]) -> TimeoutError:
    """Return the exception for an invalidation that has timed out"""
    return TimeoutError(errno.ETIMEDOUT, f"an invalidation of {link.name} is not confirmed yet, "
                        f"so other processes may keep the old value; {why}")


class Outbox:
    """Invalidations that a thread sends until they are confirmed. It ends when there are none."""

    def __init__(self, link: Link) -> None:
        self._link, self._pid = link, os.getpid()
        self.unreported: Optional[Future[None]] = None      # the last that no caller has seen fail
        linger.senders.add(self)

        self._lock = getattr(_thread, "RLock")()    # protects the next three
        self._owed: set[bytes] = set()
        self._sent: Optional[Future[None]] = None   # the outcome of _owed
        self._is_running = False

    def add(self, tag: bytes) -> Future[None]:
        """Return at once. The future is done when the invalidation is confirmed, or cannot be."""
        with self._lock:
            self._owed.add(tag)
            if len(self._owed) > OWED_MAX or EVERYTHING in self._owed:
                self._owed = {EVERYTHING}

            if not self._sent:
                self._sent = Future()
                self._sent.set_running_or_notify_cancel()
            sent, must_start = self._sent, not self._is_running
            self._is_running = True

        if must_start:
            self._start()
        return sent

    def linger(self, began: float) -> None:
        """Raise TimeoutError if the invalidation of an interrupted caller stays unconfirmed"""
        sent, self.unreported = self.unreported, None
        if not sent or self._pid != os.getpid():
            return

        if wait([sent], max(began + linger.CLOSE_SECONDS - time.monotonic(), 0)).not_done:
            raise unconfirmed(self._link, 'see "ringctl health"')

    def _start(self) -> None:
        try:
            start_thread(self._run)
        except BaseException:
            self._is_running = False    # the next add() tries again
            raise

    def _run(self) -> None:
        while True:
            with self._lock:
                tags, sent = self._owed, self._sent
                self._owed, self._sent = set(), None
                if not sent:
                    self._is_running = False
                    return

            try:
                self._link.send(tags, None)
            except Exception as error:      # pylint: disable=broad-except
                LOG.error("%s cannot send %d invalidations, so other processes may keep old "
                          "values: %s", self._link.name, len(tags), error)
                sent.set_exception(error)
            else:
                sent.set_result(None)
