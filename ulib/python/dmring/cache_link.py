# SPDX-License-Identifier: LGPL-2.1-or-later
"""The connection of a Cache in one process, which receives and sends the invalidations.

No thread reads it: each lookup applies what has arrived. So a lookup is also right after a pause,
and under a server that runs no threads between requests. The member is lossy, and an idle process
therefore gets a gap instead of delaying the senders.
"""
from __future__ import annotations

import _thread
import errno
import os
import time
from concurrent.futures import Future, wait
from contextlib import suppress
from typing import Callable, Collection, Optional

from dmring import linger
from dmring.base import LOG
from dmring.cache_store import EVERYTHING, tag_of
from dmring.ring import Ring
from dmring.threads import start_thread

READ_MAX = 1000         # messages that one lookup reads; it must end also during a flood
BACKLOG = 256 << 10     # bytes
OWED_MAX = 1000         # more unsent keys are replaced by one invalidation of all keys
CONNECT_PAUSE = 1       # seconds between attempts after an error such as EACCES
RESEND_PAUSE = 0.05


def _time_left(end: Optional[float]) -> Optional[float]:
    return None if end is None else max(end - time.monotonic(), 0)


class Link:
    """Connects when it is first used. Any thread may call any method, except as noted."""

    def __init__(self, ring: str, topic: str) -> None:
        self.name = f'cache "{topic}" on ring "{ring}"'
        self.is_closed = False
        self._ring_name, self._topic = ring, topic.encode()
        self._is_bypassed = False       # the log says so

        # Protects the next three. gevent does not replace this lock.
        self._lock = getattr(_thread, "RLock")()
        self._ring: Optional[Ring] = None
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

    def catch_up(self, drop: Callable[[bytes], None]) -> bool:
        """Pass the tags that have arrived to drop. Returns False if the entries may be outdated.

        This never waits. The caller serializes the calls."""
        try:
            ring = self._connected()
            # Ask first. If the host has a quorum now, the stream already has any earlier gap.
            has_quorum = ring.has_quorum()
            is_current = self._read(ring, drop)
        except OSError as error:
            return self._bypass(drop, error.strerror)
        except BaseException:
            drop(EVERYTHING)    # KeyboardInterrupt, for example, may have swallowed a message
            raise

        if not has_quorum:
            return self._bypass(drop, "this host has no quorum, or the ring is missing")
        if self._is_bypassed:
            self._is_bypassed = False
            LOG.warning("%s is in use again", self.name)
        return is_current

    def send(self, tags: Collection[bytes], timeout: Optional[float]) -> None:
        """Repeat the invalidations until they can no longer be lost"""
        end = None if timeout is None else time.monotonic() + timeout
        self.connect()

        while True:
            try:
                return self._publish(self._connected(), tags, end)
            except ConnectionResetError as error:
                if _time_left(end) == 0:
                    raise TimeoutError(errno.ETIMEDOUT, error.strerror) from None
            time.sleep(RESEND_PAUSE)

    def _subscribe(self) -> Ring:
        ring = Ring(self._ring_name, echo=False, lossy=True, backlog=BACKLOG, close_timeout=0)
        try:
            ring.subscribe(self._topic)
        except BaseException:
            ring.close()
            raise
        return ring

    def _connected(self) -> Ring:
        self.check_open()
        if not self._ring:
            raise OSError(*self._error.args)
        return self._ring

    def _read(self, ring: Ring, drop: Callable[[bytes], None]) -> bool:
        for _ in range(READ_MAX):
            try:
                message = ring.next(timeout=0)
            except OSError as error:
                if error.errno != errno.EOVERFLOW:
                    raise
                drop(EVERYTHING)
                continue

            if message is None:
                return True
            if message.topic == self._topic:
                drop(tag_of(message.data))
        return False

    def _bypass(self, drop: Callable[[bytes], None], why: Optional[str]) -> bool:
        drop(EVERYTHING)
        if not self._is_bypassed:
            self._is_bypassed = True
            LOG.warning("%s is bypassed: %s", self.name, why)
        return False

    def _publish(self, ring: Ring, tags: Collection[bytes], end: Optional[float]) -> None:
        is_single = len(tags) == 1
        for tag in tags:
            ring.publish(self._topic, tag, _time_left(end), confirm=is_single)
        if not is_single:
            ring.flush(_time_left(end))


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

        if wait([sent], _time_left(began + linger.CLOSE_SECONDS)).not_done:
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
