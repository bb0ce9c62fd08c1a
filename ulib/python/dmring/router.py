# SPDX-License-Identifier: LGPL-2.1-or-later
"""The subscriptions of a Ring, and the inboxes that get each message.

A subscription is *plain* while its messages go to the Ring's own inbox. It has a Feed instead if it
has a handler, or from the first read of its Subscription object. Until then, the history keeps
copies, so that this read misses nothing that the Ring's own reader has taken.

Threads: changes of subscriptions lock Connection.routing themselves. For the other methods, a
blocking Ring holds that lock, and an aio.Ring is in its event loop.
"""
from __future__ import annotations

import errno
import weakref
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import Any, Callable, Optional

from dmring._lib import ffi, lib
from dmring.base import LOG, Kind, Message
from dmring.connection import MESSAGES, REQUESTS, Connection
from dmring.inbox import DROPPED, Feed, History, Inbox, Item, Key


def _gap_text(reason: int) -> str:
    return str(ffi.string(lib.dmring_gap_str(reason)).decode())


SKIPPED = _gap_text(lib.DMRING_GAP_SLOW)
# At a gap with one of these causes, the library empties its backlog.
DISCARDING = (1 << lib.DMRING_GAP_SLOW | 1 << lib.DMRING_GAP_DISCONNECTED
              | 1 << lib.DMRING_GAP_RECONNECTED)


def gap_of(message: Message) -> Optional[OSError]:
    """With events=True, a gap is an event. Subscriptions still get it as an exception."""
    event = message.event()
    if event.what == lib.DMRING_EV_GAP:
        return OSError(errno.EOVERFLOW, _gap_text(event.reason))
    if event.what in (lib.DMRING_EV_NO_QUORUM, lib.DMRING_EV_DISCONNECTED):
        return OSError(errno.EOVERFLOW, f"messages may be missing: {event.text}")
    return None


class Plain:
    """A plain subscription. since: how many items the history had got before it."""
    __slots__ = ("since",)

    def __init__(self, since: int) -> None:
        self.since = since


class Router:
    """Sorts the messages and gaps of one connection into inboxes"""

    def __init__(self, connection: Connection) -> None:
        self.inbox = Inbox()
        self.plain: dict[Key, Plain] = {}
        self.feeds: dict[Key, tuple[Feed, ...]] = {}    # no tuple is empty
        self.unread: set[weakref.ref[Any]] = set()      # Subscriptions that may yet get a Feed
        self.has_fed = False                            # there is or was a Feed
        self.run_handler: Callable[[Feed], object] = lambda _: None     # it has a new item
        self.defer: Callable[[Callable[[], None]], object] = lambda _: None     # see abandon()
        self._connection = connection

        self._prefix_lengths: frozenset[int] = frozenset()
        self._full: set[Feed] = set()                   # includes all that are full
        self._history, self._remembered = History(), 0
        self._has_ended_plain = False

    # Changes. Each takes effect here at once, and in the ring with apply().

    def add_plain(self, key: Key, subscription: object) -> Plain:
        """Keep copies for the subscription, as long as the program keeps that object"""
        with self._connection.routing:
            if key in self.plain:
                raise OSError(errno.EEXIST, "this member already has that subscription")
            self._note_prefix(key)
            self.plain[key] = plain = Plain(self._remembered)
            self.unread.add(weakref.ref(subscription, self._forget))
        return plain

    def add_feed(self, feed: Feed) -> None:
        with self._connection.routing:
            self._note_prefix(feed.key)
            self.has_fed = True
            self.feeds[feed.key] = *self.feeds.get(feed.key, ()), feed

    def separate(self, feed: Feed, plain: Plain, subscription: object) -> None:
        """Replace the plain subscription by the feed, which gets the messages so far"""
        with self._connection.routing:
            self._replay(feed, self._remembered - plain.since)
            self._forget(weakref.ref(subscription))
            if self.plain.get(feed.key) is not plain:
                feed.is_ended = True
                return

            self.add_feed(feed)
            del self.plain[feed.key]
            self.inbox.discard(lambda message: feed.matches(message) and
                               self.plain.keys().isdisjoint(self._keys(message.topic or b"")))

    def remove(self, key: Key, which: Feed | Plain | None = None) -> None:
        """End that subscription, unless it has ended; with None, all that have the key"""
        with self._connection.routing:
            if key in self.plain and which in (None, self.plain[key]):
                self._has_ended_plain = True
                del self.plain[key]

            feeds = self.feeds.get(key, ())
            if remaining := tuple(feed for feed in feeds if which not in (None, feed)):
                self.feeds[key] = remaining
            else:
                self.feeds.pop(key, None)
            for feed in set(feeds).difference(remaining):
                self._end(feed)

    def wants(self, key: Key) -> bool:
        """Has the key a subscription?"""
        return key in self.plain or key in self.feeds

    def apply(self, key: Key) -> None:
        """Make the ring agree with the present state of the key. This waits for dmring-host."""
        with self._connection.changing:
            self._connection.set_subscribed(*key, self.wants(key))

    def start(self, key: Key, which: Feed | Plain) -> None:
        """Like apply(), for a new subscription, which ends if that fails"""
        try:
            self.apply(key)
        except OSError:
            self.remove(key, which)
            raise

    def abandon(self, feed: Feed) -> None:
        """End a subscription that the program can no longer read.

        The garbage collector calls this in any thread, so the reader of the ring does the work."""
        if not (feed.is_ended or self._connection.closed):
            self.defer(partial(self._end_abandoned, feed))

    def _end_abandoned(self, feed: Feed) -> None:
        """Nobody waits for the result, which the cookie 0 names."""
        self.remove(feed.key, feed)
        with self._connection.changing:
            if not self.wants(feed.key):
                self._connection.start_change(*feed.key, False, 0)

    def apply_unless_closed(self, key: Key) -> None:
        """Closing has ended every subscription, so only a new one fails."""
        if not self._connection.closed or self.wants(key):
            self.apply(key)

    def _note_prefix(self, key: Key) -> None:
        if key[1]:
            self._prefix_lengths |= {len(key[0])}

    def _end(self, feed: Feed) -> None:
        feed.is_ended = True
        if feed.handler:
            feed.clear()
        feed.wake()

    # The history

    def remember(self, item: Item) -> None:
        """Keep a message or a gap that has gone to the Ring's own reader"""
        if self.unread:
            self._history.put(item)
            self._remembered += 1

    def remember_message(self, message: Message) -> None:
        """Like remember(), for anything that the library returns"""
        if message.topic is not None:
            self.remember(message)
        elif message.kind is Kind.EVENT and (gap := gap_of(message)):
            self.remember(gap)

    def _replay(self, feed: Feed, count: int) -> None:
        items = self._history.items
        if count > len(items):
            feed.put(OSError(errno.EOVERFLOW, DROPPED))
        for item in filter(feed.matches, islice(items, max(len(items) - count, 0), None)):
            feed.put(item)

    def _forget(self, subscription: weakref.ref[Any]) -> None:
        """The garbage collector calls this in any thread."""
        self.unread.discard(subscription)
        if not self.unread and self._history.items:
            self._history = History()

    # Delivery

    def put(self, message: Message) -> None:
        """Deliver a broadcast message"""
        if not (self.has_fed or self.unread) or (topic := message.topic) is None:
            return self.inbox.put(message)

        keys = self._keys(topic)
        feeds = [feed for key in keys for feed in self.feeds.get(key, ())]
        # Without any match, the message was on its way when its subscription ended.
        if not self.plain.keys().isdisjoint(keys) or (self._has_ended_plain and not feeds):
            self.remember(message)
            self.inbox.put(message)
        for feed in feeds:
            self._feed(feed, message)

    def put_gap(self, gap: OSError) -> None:
        """Deliver a gap"""
        self._discard_before_gap()
        self.inbox.put(gap)
        self._spread(gap)

    def put_event(self, message: Message) -> None:
        """Deliver an event, which may be a gap"""
        gap = gap_of(message)
        discarded = self._discard_before_gap() if gap else 0
        if gap and gap.strerror == SKIPPED:     # the size of any other gap is unknown
            data = bytearray(message.data)
            ffi.from_buffer("struct dmring_ev *", data).arg += discarded
            message = replace(message, data=bytes(data))

        self.inbox.put(message)
        if gap:
            self._spread(gap)

    def leave_to_parent(self) -> None:
        """In a child process. The parent reads what has arrived, and the child gets a gap."""
        for inbox in self.inbox, *self.all_feeds():
            inbox.clear()
            inbox.waiters.clear()
        for feed in self.all_feeds():
            feed.is_running = False

    def all_feeds(self) -> list[Feed]:
        return [feed for feeds in list(self.feeds.values()) for feed in feeds]

    def read_inboxes(self, expects_reader: bool) -> list[Inbox]:
        """Return those that somebody is going to read"""
        return [*self.all_feeds(), *[self.inbox] * expects_reader]

    def wake_all(self) -> None:
        """Let all readers notice the end of the stream"""
        for inbox in self.inbox, *self.all_feeds():
            inbox.wake()

    def _keys(self, topic: bytes) -> list[Key]:
        return [(topic, False), *[(topic[:length], True) for length in self._prefix_lengths
                                  if length <= len(topic)]]

    def _feed(self, feed: Feed, item: Item) -> None:
        feed.put(item)
        if feed.is_full():
            self._full.add(feed)
        if feed.handler and not feed.is_running:
            self.run_handler(feed)

    def _discard_before_gap(self) -> int:
        """Empty the queues where the library empties its backlog, or the gap would wait for them.

        Returns how many messages the Ring's own inbox had."""
        if not lib.dmring_gap_causes(self._connection.pointer or ffi.NULL) & DISCARDING:
            return 0

        for feed in self.all_feeds():
            feed.discard(bool)
        return self.inbox.discard(bool)

    def _spread(self, gap: OSError) -> None:
        self.remember(gap)
        is_untold = False
        for feed in self.all_feeds():
            if feed.handler and not feed.on_gap:
                is_untold = True
            else:
                self._feed(feed, gap)

        if is_untold:
            LOG.warning('handlers without on_gap may miss messages of ring "%s": %s',
                        self._connection.name, gap.strerror)

    # Reading

    def is_over(self, inbox: Inbox) -> bool:
        """Will it get no further item?"""
        return bool(self._connection.end or self._connection.closed or inbox.is_ended)

    def report_end(self, inbox: Inbox, timeout: Optional[float]) -> None:
        """Raise the cause, if any. With a timeout, a second None would look like that timeout."""
        if self._connection.inherited:
            raise self._connection.failure(-errno.ENOTCONN)
        self._connection.check_end()

        if inbox.has_reported_end and timeout is not None:
            raise OSError(errno.ESHUTDOWN, "no further message will arrive: the subscription has "
                          "ended, or the ring is drained or closed")
        inbox.has_reported_end = True

    def paused_kinds(self, has_offered: bool, has_handlers: bool,
                     expects_reader: Callable[[], bool]) -> int:
        """Return the DMRING_PAUSE_* that the inboxes need.

        has_offered: the Ring's own reader gets requests. has_handlers: serve() was called."""
        inbox, kinds = self.inbox, 0
        # A request that is taken before a reader wants it cannot go to another server.
        if has_offered and not has_handlers:
            if inbox.requests or not inbox.waiters:
                kinds = REQUESTS if self.feeds else MESSAGES | REQUESTS

        if inbox.is_full() and expects_reader():
            kinds |= REQUESTS if inbox.requests or not has_handlers else 0
            kinds |= MESSAGES if not self.feeds or inbox.needs_pause() else 0
        if self._full and self._must_feeds_pause(has_handlers or expects_reader()):
            kinds |= MESSAGES
        return kinds

    def _must_feeds_pause(self, has_other_work: bool) -> bool:
        self._full = {feed for feed in self._full if feed.is_full() and not feed.is_ended}
        is_shared = has_other_work or self._connection.drain_by or len(self.feeds) > 1
        return any(feed.needs_pause() or not (is_shared or len(self.feeds.get(feed.key, ())) > 1)
                   for feed in self._full)
