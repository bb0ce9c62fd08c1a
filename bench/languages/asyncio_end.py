# SPDX-License-Identifier: GPL-2.0-or-later
"""An end of the table "jobs" of bench/compare, on dmring or on NATS.

bench/src/languages.c describes its arguments and its steps. It reports no latencies.
"""
import asyncio
import os
import struct
import sys
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any, Callable

STEP_OPEN, STEP_CONNECT = -1, -2
SERVICE, TOPIC = "bench", "work"
TIMEOUT = 10
PROBE_ATTEMPTS, PROBE_PAUSE = 1000, 0.01
# The jobs of all rounds including this one, and the jobs before this one
HEAD = struct.Struct("<QQ")

name, address = sys.argv[1:3]
number, receivers, size, in_flight, _, warm_up = map(int, sys.argv[3:9])
work = sys.argv[9]
REST = bytes(size - HEAD.size)


class Dmring:
    async def open(self) -> None:
        self.ring = import_module("dmring.aio").connect(address, messages=False)
        self.publish, self.flush, self.close = self.ring.publish, self.ring.flush, self.ring.aclose
        self.queue = partial(self.ring.call, pipelined=True)

    async def call(self, data: bytes) -> Any:
        return await self.ring.call("echo", data, timeout=TIMEOUT)

    async def serve(self, handle: Callable[[bytes], None]) -> None:
        async def do_job(data: bytes) -> None:
            handle(data)

        async def echo(data: bytes) -> bytes:
            return data

        await self.ring.serve(SERVICE, do_job)
        await self.ring.serve("echo", echo)


class Nats:
    async def open(self) -> None:
        self.nats = await import_module("nats").connect(address)
        self.publish, self.flush, self.close = self.nats.publish, self.nats.flush, self.nats.close
        self.queue = self.publish

    async def call(self, data: bytes) -> Any:
        return (await self.nats.request("echo", data, timeout=TIMEOUT)).data

    async def serve(self, handle: Callable[[bytes], None]) -> None:
        async def do_job(message: Any) -> None:
            handle(message.data)

        async def echo(message: Any) -> None:
            await message.respond(message.data)

        await self.nats.subscribe(TOPIC, queue=SERVICE, cb=do_job)
        await self.nats.subscribe("echo", cb=echo)
        await self.flush()


class End:
    def __init__(self, system: Dmring | Nats) -> None:
        self.system = system
        self.count = self.sum = 0
        self.rounds: asyncio.Queue[bool] = asyncio.Queue()

    def do_job(self, data: bytes) -> None:
        total, seq = HEAD.unpack_from(data)
        self.count += 1
        self.sum += seq
        if self.count >= total:
            self.rounds.put_nowait(self.sum == total * (total - 1) // 2)

    async def send_jobs(self, count: int) -> None:
        send, to = (self.system.publish, TOPIC) if work == "group" else (self.system.queue, SERVICE)
        first, self.count = self.count, self.count + count

        for seq in range(first, self.count):
            await send(to, HEAD.pack(self.count, seq) + REST)
        await self.system.flush()

    async def call(self, count: int) -> None:
        async def caller() -> None:
            for seq in numbers:
                data = HEAD.pack(count, seq) + REST
                assert await self.system.call(data) == data

        numbers = iter(range(count))
        await asyncio.gather(*(caller() for _ in range(in_flight)))

    async def probe(self) -> None:
        """Wait until this host knows the receiver's last service."""
        for attempt in reversed(range(PROBE_ATTEMPTS)):
            try:
                await self.system.call(b"")
                return
            except Exception:
                if not attempt:
                    raise
            await asyncio.sleep(PROBE_PAUSE)

    async def round(self, count: int) -> None:
        if number == receivers:
            await (self.call(count) if in_flight else self.send_jobs(count))
        elif not in_flight:
            assert await self.rounds.get(), "a job is lost or repeated"

    async def take(self, step: int) -> None:
        if step == STEP_OPEN and number < receivers:
            await self.system.serve(self.do_job)
        if step == STEP_CONNECT and number == receivers:
            await self.probe()
        if step != STEP_OPEN:
            await self.round(warm_up if step == STEP_CONNECT else step)


async def main() -> None:
    end = End(Nats() if name == "nats" else Dmring())
    await end.system.open()

    while step := int.from_bytes(await asyncio.to_thread(os.read, 0, 8), "little", signed=True):
        await end.take(step)
        os.write(1, bytes(9 if step > 0 else 1))

    await end.system.close()
    os.write(1, bytes(1))


# bench/src/cpu.c finds the process by this name.
Path("/proc/self/comm").write_text("asyncio-end")
asyncio.run(main())
