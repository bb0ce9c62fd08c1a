# SPDX-License-Identifier: GPL-2.0-or-later
"""Ends in asyncio. dmring and nats-py run the same loops, and receive with handlers."""
import asyncio
from collections.abc import Callable, Iterable
from importlib import import_module
from typing import Any, Optional

from workload import (ADDRESS, ECHO, HAS_WORKER, IN_FLIGHT, IS_SENDER, KEY, PROBE_ATTEMPTS,
                      PROBE_PAUSE, RECEIVERS, SERVICE, STEMS, SYSTEM, TIMEOUT, TOPIC, VALUE, WORK,
                      End, Lookups, Message, Tally, echo)

library: Any = import_module("nats" if SYSTEM == "nats" else "dmring.aio")
Headers = Optional[dict[str, str]]


class Dmring:
    async def open(self) -> None:
        self.client = library.connect(ADDRESS)

    async def close(self) -> None:
        await self.client.aclose()

    async def send(self, messages: Iterable[Message]) -> None:
        ring, confirm = self.client, WORK == "confirmed"
        if WORK == "jobs":
            for data, headers in messages:
                await ring.call(SERVICE, data, pipelined=True, headers=headers)
        else:
            for data, headers in messages:
                await ring.publish(TOPIC, data, confirm=confirm, headers=headers)

    async def call(self, service: str, data: bytes, headers: Headers) -> Any:
        return await self.client.call(service, data, TIMEOUT, headers=headers)

    async def subscribe(self, tally: Tally) -> None:
        async def take(message: Any) -> None:
            tally.take(message.data, message.headers if STEMS else None)

        async def take_data(data: bytes) -> None:
            tally.take(data)

        async def take_job(job: Any) -> bytes:
            tally.take(job.data, job.headers)
            return b""

        if HAS_WORKER:
            await self.client.serve(SERVICE, take_job if STEMS else take_data, request=bool(STEMS))
        else:
            await self.client.subscribe(TOPIC, take)

    async def serve(self) -> None:
        async def answer(request: Any) -> bytes:
            return echo(request.data, request.headers)

        async def answer_data(data: bytes) -> bytes:
            return echo(data)

        await self.client.serve(ECHO, answer if STEMS else answer_data, request=bool(STEMS))


class Nats:
    async def open(self) -> None:
        self.client = await library.connect(ADDRESS)

    async def close(self) -> None:
        await self.client.close()

    async def send(self, messages: Iterable[Message]) -> None:
        nats, confirm = self.client, WORK == "confirmed"
        for data, headers in messages:
            await nats.publish(TOPIC, data, headers=headers)
            if confirm:
                await nats.flush()

    async def call(self, service: str, data: bytes, headers: Headers) -> Any:
        return (await self.client.request(service, data, TIMEOUT, headers=headers)).data

    async def subscribe(self, tally: Tally) -> None:
        async def take(message: Any) -> None:
            tally.take(message.data, message.headers)

        # With the default limits, a subscriber that is behind drops messages.
        await self.client.subscribe(TOPIC, SERVICE * HAS_WORKER, take,
                                    pending_msgs_limit=0, pending_bytes_limit=0)
        await self.client.flush()

    async def serve(self) -> None:
        """Message.respond() would send the request's headers back."""
        async def answer(request: Any) -> None:
            await self.client.publish(request.reply, echo(request.data, request.headers))

        await self.client.subscribe(ECHO, cb=answer)
        await self.client.flush()


class InLoop(End):
    """An end whose steps are coroutines"""

    def __init__(self) -> None:
        super().__init__()
        self.run = asyncio.Runner().run
        self.system: Dmring | Nats = Nats() if SYSTEM == "nats" else Dmring()

    def wait(self, read: Callable[[], bytes]) -> bytes:
        return self.run(asyncio.to_thread(read))

    def round(self, count: int) -> None:
        self.run(self.run_round(count))

    async def run_round(self, count: int) -> None:
        raise NotImplementedError


class Connected(InLoop):
    def open(self) -> None:
        self.run(self.system.open())

    def close(self) -> None:
        self.run(self.system.close())


class Sender(Connected):
    def connect(self) -> None:
        for receiver in range(RECEIVERS):
            self.run(self.probe(f"echo{receiver}"))

    async def probe(self, service: str) -> None:
        """Waits until this host knows the service, and so its receiver's earlier subscription."""
        for attempt in reversed(range(PROBE_ATTEMPTS)):
            try:
                await self.system.call(service, b"", None)
                return
            except Exception:
                if not attempt:
                    raise
            await asyncio.sleep(PROBE_PAUSE)

    async def run_round(self, count: int) -> None:
        async def call() -> None:
            for data, headers in messages:
                assert await self.system.call(ECHO, data, headers) == data

        messages = self.take(count)
        if IN_FLIGHT:
            await asyncio.gather(*(call() for _ in range(IN_FLIGHT)))
        else:
            await self.system.send(messages)
            await self.system.client.flush()


class Receiver(Connected):
    def connect(self) -> None:
        self.done = asyncio.Event()
        self.tally = Tally(self.done.set)

        if not IN_FLIGHT:
            self.run(self.system.subscribe(self.tally))
        self.run(self.system.serve())

    async def run_round(self, count: int) -> None:
        if IN_FLIGHT:
            return

        self.tally.expect(count)
        await self.done.wait()
        self.done.clear()
        self.tally.verify()


class Connects(InLoop):
    async def run_round(self, count: int) -> None:
        tally = Tally(lambda: None)
        for _ in range(count):
            await self.system.open()
            await self.system.subscribe(tally)
            await self.system.close()


class Table(InLoop):
    def open(self) -> None:
        self.run(self.fill())

    async def fill(self) -> None:
        self.table = await library.Table(ADDRESS)
        await self.table.put(KEY, VALUE)

    async def run_round(self, count: int) -> None:
        if WORK == "put":
            for data, _ in self.take(count):
                await self.table.put(KEY, data)
        else:
            for _number in range(count):
                assert await self.table.aget(KEY) == VALUE

    def close(self) -> None:
        self.run(self.table.aclose())


class Cache(InLoop):
    def open(self) -> None:
        self.lookups = Lookups()
        self.cache = import_module("dmring").Cache(ADDRESS, "hits", self.lookups.load)

        for keys in self.lookups.until_cached():
            self.run(self.look_up(keys))

    async def look_up(self, keys: Iterable[str]) -> None:
        get = self.cache.aget
        for key in keys:
            assert await get(key) is key

    async def run_round(self, count: int) -> None:
        await self.look_up(self.lookups.take(count))
        self.lookups.verify()


def new_end() -> End:
    if not RECEIVERS:
        return {"connect": Connects, "get": Table, "put": Table, "hit": Cache}[WORK]()
    return Sender() if IS_SENDER else Receiver()
