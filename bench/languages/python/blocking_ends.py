# SPDX-License-Identifier: GPL-2.0-or-later
"""Ends in blocking Python: dmring with a read loop or a handler, pyzmq and cachetools"""
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module
from typing import Any

from workload import (ADDRESS, ECHO, HAS_WORKER, IN_FLIGHT, IS_SENDER, KEY, PROBE_ATTEMPTS,
                      PROBE_PAUSE, RECEIVERS, SERVICE, STEMS, SYSTEM, TIMEOUT, TOPIC, VALUE, WORK,
                      End, Lookups, Tally, check, echo)

library: Any = import_module({"pyzmq": "zmq", "cachetools": "cachetools"}.get(SYSTEM, "dmring"))


class Connected(End):
    def open(self) -> None:
        self.ring = library.connect(ADDRESS)

    def close(self) -> None:
        self.ring.close()


class Publisher(Connected):
    def round(self, count: int) -> None:
        ring, confirm = self.ring, WORK == "confirmed"
        for data, headers in self.take(count):
            ring.publish(TOPIC, data, confirm=confirm, headers=headers)
        ring.flush()


class Reader(Connected):
    def connect(self) -> None:
        self.ring.subscribe(TOPIC)

    def round(self, count: int) -> None:
        for expected, message in zip(self.take(count), self.ring):
            check(message.data, message.headers if STEMS else None, expected)


class Client(Publisher):
    """Calls in flight are threads."""

    def connect(self) -> None:
        self.threads = ThreadPoolExecutor(max(IN_FLIGHT, 1))
        for attempt in reversed(range(PROBE_ATTEMPTS)):
            try:
                self.ring.call(ECHO, b"", TIMEOUT)
                return
            except OSError:
                if not attempt:
                    raise
            time.sleep(PROBE_PAUSE)

    def round(self, count: int) -> None:
        def call() -> None:
            for data, headers in messages:
                assert self.ring.call(ECHO, data, TIMEOUT, headers=headers) == data

        if WORK == "group":
            return super().round(count)

        messages = self.take(count)
        if WORK == "jobs":
            for data, headers in messages:
                self.ring.call(SERVICE, data, pipelined=True, headers=headers)
            self.ring.flush()

        for caller in [self.threads.submit(call) for _ in range(IN_FLIGHT)]:
            caller.result()


class Handlers(Connected):
    def connect(self) -> None:
        self.done = threading.Event()
        self.tally = tally = Tally(self.done.set)

        if not HAS_WORKER and not IN_FLIGHT:
            self.ring.subscribe(TOPIC, lambda message: tally.take(
                message.data, message.headers if STEMS else None))
        elif STEMS:
            self.ring.serve(SERVICE, self.do_job, request=True)
            self.ring.serve(ECHO, lambda request: echo(request.data, request.headers), request=True)
        else:
            self.ring.serve(SERVICE, tally.take)
            self.ring.serve(ECHO, echo)

    def do_job(self, job: Any) -> bytes:
        self.tally.take(job.data, job.headers)
        return b""

    def round(self, count: int) -> None:
        if IN_FLIGHT:
            return

        self.tally.expect(count)
        while self.tally.count < self.tally.total:
            self.done.wait()
            self.done.clear()
        self.tally.verify()


class Connects(End):
    def round(self, count: int) -> None:
        for _ in range(count):
            with library.connect(ADDRESS) as ring:
                ring.subscribe(TOPIC)


class Table(End):
    def open(self) -> None:
        self.table = library.Table(ADDRESS)
        self.table.put(KEY, VALUE)

    def round(self, count: int) -> None:
        if WORK == "put":
            for data, _ in self.take(count):
                self.table.put(KEY, data)
        else:
            for _number in range(count):
                assert self.table[KEY] == VALUE

    def close(self) -> None:
        self.table.close()


class Cache(End):
    """Both caches have a size limit and a ttl. That of cachetools gets no invalidations."""

    def open(self) -> None:
        self.lookups = Lookups()
        if SYSTEM == "cachetools":
            memoize = library.cached(library.TTLCache(10_000, 300), lock=threading.Lock())
            self.get = memoize(self.lookups.load)
        else:
            self.get = library.Cache(ADDRESS, "hits", self.lookups.load).get

        for keys in self.lookups.until_cached():
            for key in keys:
                self.get(key)

    def round(self, count: int) -> None:
        get = self.get
        for key in self.lookups.take(count):
            assert get(key) is key
        self.lookups.verify()


class ZeroMQ(End):
    """The sockets of peers/zeromq.c for a stream, but without a topic; REQ and REP for calls"""

    def open(self) -> None:
        kinds = (library.REP, library.REQ) if IN_FLIGHT else (library.SUB, library.XPUB)
        self.socket = library.Context().socket(kinds[IS_SENDER])
        self.socket.hwm = 10_000

        if IS_SENDER and not IN_FLIGHT:
            self.socket.xpub_nodrop = self.socket.xpub_verbose = 1
        if IS_SENDER:
            self.socket.bind(ADDRESS)

    def connect(self) -> None:
        if not IS_SENDER:
            self.socket.connect(ADDRESS)
        if IN_FLIGHT:
            return

        if not IS_SENDER:
            self.socket.subscribe(b"")
        for _ in range(RECEIVERS * IS_SENDER):
            self.socket.recv()

    def round(self, count: int) -> None:
        socket = self.socket
        for expected in self.take(count):
            if IS_SENDER:
                socket.send(expected[0])
            if IN_FLIGHT or not IS_SENDER:
                check(socket.recv(), None, expected)
            if IN_FLIGHT and not IS_SENDER:
                socket.send(expected[0])


def new_end() -> End:
    if SYSTEM == "pyzmq":
        return ZeroMQ()
    if not RECEIVERS:
        return {"connect": Connects, "get": Table, "put": Table, "hit": Cache}[WORK]()
    if IN_FLIGHT or HAS_WORKER:
        return Client() if IS_SENDER else Handlers()
    if IS_SENDER:
        return Publisher()
    return Handlers() if SYSTEM == "handler" else Reader()
