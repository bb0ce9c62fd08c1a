# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the blocking and the asyncio Subscription have in common."""
from __future__ import annotations

import weakref
from typing import Any

from dmring.base import Topic
from dmring.inbox import Feed, Key
from dmring.router import Plain, Router


def key_of(topic: Topic, prefix: bool) -> Key:
    """Convert the arguments of subscribe()"""
    return topic.encode() if isinstance(topic, str) else bytes(memoryview(topic)), bool(prefix)


class SubscriptionBase:
    """The result of subscribe(). topic and prefix are its arguments; the topic is in bytes."""

    def __init__(self, router: Router, key: Key, handler: Any, on_gap: Any) -> None:
        if handler is None and on_gap is not None:
            raise TypeError("on_gap needs a handler; without one, reading raises the gap")
        if not all(each is None or callable(each) for each in (handler, on_gap)):
            raise TypeError("handler and on_gap must be functions")

        self.topic, self.prefix = self._key = key
        self._router = router
        self._route: Feed | Plain
        if handler is None:
            self._route = router.add_plain(key, self)
        else:
            self._route = Feed(key, handler, on_gap)
            router.add_feed(self._route)

    def __repr__(self) -> str:
        return f"Subscription({self.topic!r}, prefix={self.prefix})"

    def _feed(self) -> Feed:
        """Return the inbox to read. From now on, the Ring's own reader gets no such message."""
        route = self._route
        if isinstance(route, Plain):
            self._route = feed = Feed(self._key)
            self._router.separate(feed, route, self)
            weakref.finalize(self, self._router.abandon, feed).atexit = False
            return feed

        if route.handler:
            raise TypeError(f"cannot read the subscription to {route}: it has a handler")
        return route
