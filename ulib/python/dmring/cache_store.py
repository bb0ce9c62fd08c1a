# SPDX-License-Identifier: LGPL-2.1-or-later
"""The entries of a Cache in one process, and the loads that will become entries."""
from __future__ import annotations

import hashlib
import math
import time
import uuid
from collections import OrderedDict
from concurrent.futures import Future
from typing import Any, NamedTuple, Optional

EVERYTHING = b""    # the tag that invalidates all keys
TAG_MAX = 1024      # bytes; a longer tag is replaced by its hash
SHARE_SECONDS = 5   # an older load may hang, so no further caller relies on it


def _text_of(key: object) -> bytes:
    if isinstance(key, str):
        return key.encode(errors="surrogatepass")
    if isinstance(key, bytes):
        return key
    if isinstance(key, int):
        return b"%d" % key
    if isinstance(key, uuid.UUID):
        return str(key).encode()
    if isinstance(key, tuple):
        return b":".join(map(_text_of, key))
    if key is None:
        return b"None"

    raise TypeError("a cache key must be a str, bytes, int, UUID, None or a tuple of these, "
                    f"not {type(key).__name__}")


def tag_of(key: object) -> bytes:
    """Return the key as invalidations carry it. Programs in C may append a NUL.

    Different keys can have one tag, such as 7 and "7". They then share their invalidations."""
    text = _text_of(key).rstrip(b"\0")
    return text if len(text) <= TAG_MAX else hashlib.sha256(text).hexdigest().encode()


def _now() -> float:
    """This clock also runs while the host is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Entry(NamedTuple):
    """A cached value"""
    key: Any
    value: Any
    expires: float


class Load:
    """One call of the loader. Its owner is a thread's ID or a task, and others may wait for it.

    Once it is done, it has an entry or an error, unless its owner was interrupted."""

    def __init__(self, tag: bytes, key: Any, owner: object, ttl: float) -> None:
        self.tag, self.key, self.owner = tag, key, owner
        self.expires = _now() + ttl
        self._shared_until = _now() + min(ttl, SHARE_SECONDS)
        self.entry: Optional[Entry] = None
        self.error: Optional[Exception] = None
        self.done: Future[None] = Future()
        self.done.set_running_or_notify_cancel()    # a cancelled waiter must not cancel it

    def patience(self) -> float:
        """Return the seconds for which others may still wait for it"""
        return max(self._shared_until - _now(), 0)

    def can_serve(self, key: Any, caller: object) -> bool:
        """A blocking caller may run in the thread of the owner's event loop, and stop that."""
        if isinstance(caller, int) and not isinstance(self.owner, int):
            return False
        return self.key == key and self.owner != caller and self.patience() > 0


class Store:
    """A map with LRU eviction. The caller serializes all calls."""

    def __init__(self, maxsize: int, ttl: Optional[float]) -> None:
        self._maxsize = maxsize
        self._ttl = math.inf if ttl is None else ttl
        self._entries: OrderedDict[bytes, Entry] = OrderedDict()    # the least recent is first
        self._loads: dict[bytes, list[Load]] = {}   # those that no invalidation has overlapped

    def __len__(self) -> int:
        return len(self._entries)

    def find(self, tag: bytes, key: Any) -> Optional[Entry]:
        """Return the key's entry, unless it has expired"""
        entry = self._entries.get(tag)
        if entry is None or entry.key != key or entry.expires <= _now():
            return None

        self._entries.move_to_end(tag)
        return entry

    def find_load(self, tag: bytes, key: Any, caller: object) -> Optional[Load]:
        """Return a load that the caller can wait for"""
        loads = self._loads.get(tag, ())
        return next((load for load in loads if load.can_serve(key, caller)), None)

    def begin(self, tag: bytes, key: Any, owner: object, may_store: bool) -> Load:
        """Return a new load. Pass it to end() whatever happens."""
        load = Load(tag, key, owner, self._ttl)
        if may_store:
            self._loads.setdefault(tag, []).append(load)
        return load

    def end(self, load: Load) -> None:
        """Keep the load's entry, unless its key was invalidated since begin()"""
        loads = self._loads.get(load.tag, [])
        if load not in loads:
            return

        loads.remove(load)
        if not loads:
            del self._loads[load.tag]

        if load.entry:
            self._entries[load.tag] = load.entry
            self._entries.move_to_end(load.tag)
        if len(self._entries) > self._maxsize:
            self._entries.popitem(last=False)

    def drop(self, tag: bytes) -> None:
        """Apply an invalidation"""
        if tag == EVERYTHING:
            self._loads.clear()
            self._entries.clear()
        else:
            self._loads.pop(tag, None)
            self._entries.pop(tag, None)
