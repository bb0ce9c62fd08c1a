# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the blocking and the asyncio class have in common about subscriptions.

A subscription is *plain* while its messages go to the Ring's own inbox. It has a queue of its own
if it has a handler, or from the first read of its Subscription object. The multiplexer matches and
queues the messages; see dmring_mux_open_inbox(3).
"""
from __future__ import annotations

import errno
import weakref
from contextlib import suppress
from functools import partial
from typing import Any, Callable, Optional

from dmring.base import LOG, Message, Topic, now
from dmring.connection import Connection
from dmring.stream import Key, Stream

GAP_LOG_SECONDS = 1     # one gap can reach thousands of handlers


def key_of(topic: Topic, prefix: bool) -> Key:
    """Convert the arguments of subscribe()"""
    return topic.encode() if isinstance(topic, str) else bytes(memoryview(topic)), bool(prefix)


class Subscriptions:
    """The subscriptions of one Ring. Connection.routing protects them.

    A change takes effect here at once, and in the ring with apply()."""

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.plain: dict[Key, Stream] = {}
        self.queued: dict[Key, list[Stream]] = {}       # no list is empty
        self.has_queued = False                         # there is or was such a subscription
        self.defer: Callable[[Callable[[], None]], object] = lambda _: None     # see _on_dropped()
        self._unread: set[weakref.ref[Any]] = set()     # Subscriptions that may need the history
        self._logged_gap: tuple[Optional[str], float] = None, 0.0

    def add(self, key: Key, owner: object, handler: Any, on_gap: Any) -> Stream:
        """A plain subscription keeps a history for as long as the program keeps its owner."""
        connection, mux = self.connection, self.connection.mux
        stream = Stream(mux, next(connection.ids), key, handler, on_gap)

        with connection.routing:
            if handler is not None:
                self._add_queue(stream)
                stream.fill()
            elif key in self.plain:
                raise OSError(errno.EEXIST, "this member already has that subscription")
            else:
                mux.route_inbox(*key, True)
                self.plain[key] = stream
                self._unread.add(weakref.ref(owner, self._forget))
                stream.since = mux.remember(True)
        return stream

    def separate(self, stream: Stream, owner: object) -> None:
        """Give the subscription a queue with its messages so far, unless it has one"""
        connection, mux = self.connection, self.connection.mux
        with connection.routing:
            since, stream.since = stream.since, None
            if since is None or connection.closed:
                return

            if not stream.is_ended:
                del self.plain[stream.key]
                mux.route_inbox(*stream.key, False)
            self._add_queue(stream)
            mux.replay(stream.id, since)
            self._forget(weakref.ref(owner))

            if stream.is_ended:
                self._end_queue(stream)
            else:
                self._sift_inbox(*stream.key)
        weakref.finalize(owner, self._on_dropped, stream).atexit = False

    def remove(self, key: Key, which: Optional[Stream] = None) -> None:
        """End that subscription, unless it has ended; with None, all that have the key"""
        with self.connection.routing:
            if key in self.plain and which in (None, self.plain[key]):
                self.plain.pop(key).is_ended = True
                self.connection.mux.route_inbox(*key, False)

            for stream in list(self.queued.get(key, ())):
                if which in (None, stream):
                    self._end_queue(stream)

    def wants(self, key: Key) -> bool:
        """Has the key a subscription?"""
        return key in self.plain or key in self.queued

    def apply(self, key: Key) -> None:
        """Make the ring agree with the present state of the key. This waits for dmring-host."""
        with self.connection.changing:
            self.connection.set_subscribed(*key, self.wants(key))

    def apply_unless_closed(self, key: Key) -> None:
        """Closing has ended every subscription, so only a new one fails."""
        if not self.connection.closed or self.wants(key):
            self.apply(key)

    def start(self, stream: Stream) -> None:
        """Like apply(), for a new subscription, which ends if that fails"""
        try:
            self.apply(stream.key)
        except OSError:
            self.remove(stream.key, stream)
            raise

    def log_gap(self, stream: Stream, gap: OSError) -> None:
        """The stream's handler has no on_gap."""
        text, at = self._logged_gap
        if text != gap.strerror or now() > at + GAP_LOG_SECONDS:
            self._logged_gap = gap.strerror, now()
            LOG.warning('handlers without on_gap, such as that of %s, may miss messages of ring '
                        '"%s": %s', stream, self.connection.name, gap.strerror)

    def _add_queue(self, stream: Stream) -> None:
        self.connection.mux.route(stream.id, *stream.key)
        self.connection.streams[stream.id] = stream
        self.queued.setdefault(stream.key, []).append(stream)
        self.has_queued = True

    def _end_queue(self, stream: Stream) -> None:
        """A reader still gets what has arrived."""
        self.queued[stream.key].remove(stream)
        if not self.queued[stream.key]:
            del self.queued[stream.key]

        stream.is_ended = True
        self.connection.mux.unroute(stream.id)
        if stream.handler is not None:
            self.connection.free_queue(stream)
        stream.wake()

    def _sift_inbox(self, topic: bytes, is_prefix: bool) -> None:
        """The multiplexer has done the same for the messages that it still has."""
        items = self.connection.inbox.items
        for item in list(items):
            if not isinstance(item, Message) or item.topic is None:
                continue
            is_match = item.topic.startswith(topic) if is_prefix else item.topic == topic
            if is_match and not self.connection.mux.inbox_wants(item.topic):
                with suppress(ValueError):      # another thread has read it
                    items.remove(item)

    def _forget(self, owner: weakref.ref[Any]) -> None:
        """The garbage collector calls this in any thread."""
        self._unread.discard(owner)
        if not self._unread:
            self.connection.mux.remember(False)

    def _on_dropped(self, stream: Stream) -> None:
        """The garbage collector calls this in any thread, so the ring's reader does the work."""
        if not self.connection.closed:
            self.connection.mux.unroute(stream.id)      # a drain may begin before that
            self.defer(partial(self._abandon, stream))

    def _abandon(self, stream: Stream) -> None:
        was_ended = stream.is_ended
        self.remove(stream.key, stream)
        self.connection.free_queue(stream)

        with self.connection.changing:
            if not (was_ended or self.wants(stream.key)):
                self.connection.start_unsubscribing(*stream.key)


class SubscriptionBase:
    """The result of subscribe(). topic and prefix are its arguments; the topic is in bytes."""

    def __init__(self, table: Subscriptions, key: Key, handler: Any, on_gap: Any) -> None:
        if handler is None and on_gap is not None:
            raise TypeError("on_gap needs a handler; without one, reading raises the gap")
        if not all(each is None or callable(each) for each in (handler, on_gap)):
            raise TypeError("handler and on_gap must be functions")

        self.topic, self.prefix = self._key = key
        self._table = table
        self._stream = table.add(key, self, handler, on_gap)

    def __repr__(self) -> str:
        return f"Subscription({self.topic!r}, prefix={self.prefix})"

    def _readable(self) -> Stream:
        """Return the stream to read. From now on, the Ring's own reader gets no such message."""
        stream = self._stream
        if stream.handler is not None:
            raise TypeError(f"cannot read the subscription to {stream}: it has a handler")
        if stream.since is not None:
            self._table.separate(stream, self)
        return stream
