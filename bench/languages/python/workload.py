# SPDX-License-Identifier: GPL-2.0-or-later
"""The arguments of an end, its messages, and their checks"""
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import cycle, islice
from typing import NoReturn, Optional

SYSTEM, ADDRESS = sys.argv[1:3]
NUMBER, RECEIVERS, SIZE, IN_FLIGHT = map(int, sys.argv[3:7])
WORK = sys.argv[9]
STEMS = dict(zip(sys.argv[10::2], sys.argv[11::2]))

IS_SENDER = NUMBER == RECEIVERS
HAS_WORKER = WORK in ("jobs", "group")
# The two sides of a row are connected at the same time, so each system has its own topic.
TOPIC = "work" if WORK == "group" else f"bench.{SYSTEM}"    # BENCH_GROUP_TOPIC
SERVICE, ECHO = "bench", f"echo{NUMBER % max(RECEIVERS, 1)}"
TIMEOUT = 10
PROBE_ATTEMPTS, PROBE_PAUSE = 1000, 0.01

KEY = "entry/0000000000"
CACHE_KEYS = [f"entry/{number:010}" for number in range(1000)]
VALUE = b"v" * SIZE

# A message is a line like JSON. Its first byte has its number, modulo the number of messages.
DISTINCT = 16   # BENCH_HEADER_SETS
RECORD = b'{"name": "a product of some kind", "price": 1234.56, "count": 12}, '
Message = tuple[bytes, Optional[dict[str, str]]]
MESSAGES: list[Message] = [
    ((bytes([ord("@") + number]) + RECORD * (SIZE // len(RECORD) + 1))[:SIZE],
     {name: f"{stem}{number:x}" for name, stem in STEMS.items()} or None)
    for number in range(DISTINCT)]


class End:
    """The steps of an end. A receiver has a round only if it must wait for its messages."""

    def __init__(self) -> None:
        self.messages = cycle(MESSAGES)

    def take(self, count: int) -> Iterator[Message]:
        """The next messages to send, or to expect"""
        return islice(self.messages, count)

    def wait(self, read: Callable[[], bytes]) -> bytes:
        """Goes on serving until the next step has been read."""
        return read()

    def open(self) -> None:
        pass

    def connect(self) -> None:
        pass

    def round(self, count: int) -> None:
        raise NotImplementedError

    def close(self) -> None:
        pass


def fail(why: str) -> NoReturn:
    """The libraries catch the exceptions of a handler."""
    print(f"python-end: {SYSTEM}: {why}", file=sys.stderr, flush=True)
    os._exit(1)


def check(data: bytes, headers: Optional[Mapping[str, str]], expected: Message) -> None:
    if data != expected[0]:
        fail("a message is lost, out of order or corrupt")

    if values := expected[1]:
        for name, value in values.items():
            if not headers or headers.get(name) != value:
                fail(f"header {name} is missing or wrong")


def echo(data: bytes, headers: Optional[Mapping[str, str]] = None) -> bytes:
    """An empty request is a probe."""
    if data:
        check(data, headers, MESSAGES[data[0] % DISTINCT])
    return data


class Tally:
    """Checks what a handler gets, and calls `on_round` when a round is complete.

    Jobs may arrive in any order, so the number of each message's arrivals must be right."""

    def __init__(self, on_round: Callable[[], object]) -> None:
        self.on_round = on_round
        self.arrivals = [0] * DISTINCT
        self.count = self.total = 0

    def take(self, data: bytes, headers: Optional[Mapping[str, str]] = None) -> None:
        number = (data[0] if HAS_WORKER else self.count) % DISTINCT
        self.arrivals[number] += 1
        self.count += 1
        is_last = self.count == self.total

        check(data, headers, MESSAGES[number])
        if is_last:
            self.on_round()

    def expect(self, count: int) -> None:
        """A short round may have arrived already."""
        self.total += count
        if self.count == self.total:
            self.on_round()

    def verify(self) -> None:
        if self.arrivals != [len(range(first, self.total, DISTINCT)) for first in range(DISTINCT)]:
            fail("a job is lost or repeated")


class Lookups:
    """The keys of a cache, and its loader"""

    def __init__(self) -> None:
        self.keys = cycle(CACHE_KEYS)
        self.loads = 0

    def load(self, key: str) -> str:
        self.loads += 1
        return key

    def until_cached(self) -> Iterator[Iterable[str]]:
        """A new cache is bypassed until it has a read lease."""
        before = -1
        while before != self.loads:
            before = self.loads
            yield CACHE_KEYS
        self.loads = 0

    def take(self, count: int) -> Iterable[str]:
        return islice(self.keys, count)

    def verify(self) -> None:
        if self.loads:
            fail("a lookup has missed")
