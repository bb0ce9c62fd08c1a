# SPDX-License-Identifier: GPL-2.0-or-later
"""The ends of bench/python-costs.

    python_ends.py ROLE RING|URL COUNT

A receiver prints a line when it is ready. Each end then does a tenth of COUNT operations to warm
up, and prints its microseconds of CPU time for each of COUNT further ones.
"""
import asyncio
import sys
import threading
import time
from contextlib import asynccontextmanager
from importlib import import_module
from typing import Any, AsyncIterator, Callable

DATA = bytes(range(64))
TOPIC = "bench"
IN_FLIGHT = 64

role, address, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
is_nats = address.startswith("nats:")
warm_up = count // 10 // IN_FLIGHT * IN_FLIGHT


def report(began: float) -> None:
    print((time.process_time() - began) / count * 1e6)


def new_meter(on_end: Callable[[], object]) -> Callable[[bytes], bytes]:
    """Return the function that a receiver calls with each payload"""
    left, began = warm_up + count, 0.0

    def take(data: bytes) -> bytes:
        nonlocal left, began
        assert data == DATA
        left -= 1
        if left == count:
            began = time.process_time()
        elif not left:
            report(began)
            on_end()
        return data

    return take


@asynccontextmanager
async def connected(receives: bool = False) -> AsyncIterator[Any]:
    if is_nats:
        client = await import_module("nats").connect(address)
        yield client
        await client.drain()
    else:
        async with import_module("dmring.aio").connect(address, messages=receives) as ring:
            yield ring


async def until(client: Any, done: asyncio.Event) -> None:
    await client.flush()
    print("ready")
    await done.wait()


async def handle() -> None:
    async def handler(message: Any) -> None:
        take(message.data)

    take = new_meter((done := asyncio.Event()).set)
    async with connected(receives=True) as client:
        await client.subscribe(TOPIC, **{"cb" if is_nats else "handler": handler})
        await until(client, done)


async def publish() -> None:
    async with connected() as client:
        for operations in warm_up, count:
            began = time.process_time()
            for _ in range(operations):
                await client.publish(TOPIC, DATA)
            await client.flush()
        report(began)


async def serve() -> None:
    async def respond(message: Any) -> None:
        await message.respond(take(message.data))

    async def handler(data: bytes) -> bytes:
        return take(data)

    take = new_meter((done := asyncio.Event()).set)
    async with connected() as client:
        if is_nats:
            await client.subscribe(TOPIC, queue=TOPIC, cb=respond)
        else:
            client.serve(TOPIC, handler)
        await until(client, done)


async def call_from(tasks: int) -> None:
    async def repeat(calls: int) -> None:
        for _ in range(calls):
            if is_nats:
                assert (await client.request(TOPIC, DATA, timeout=60)).data == DATA
            else:
                assert await client.call(TOPIC, DATA, timeout=60) == DATA

    async with connected() as client:
        for operations in warm_up, count:
            began = time.process_time()
            await asyncio.gather(*(repeat(operations // tasks) for _ in range(tasks)))
        report(began)


def connect(receives: bool = False) -> Any:
    return import_module("dmring").connect(address, messages=receives)


def thread_publish() -> None:
    with connect() as ring:
        for operations in warm_up, count:
            began = time.process_time()
            for _ in range(operations):
                ring.publish(TOPIC, DATA)
            ring.flush()
        report(began)


def thread_read() -> None:
    with connect(receives=True) as ring:
        take = new_meter(ring.wake)
        ring.subscribe(TOPIC)
        print("ready")
        for message in ring:
            take(message.data)


def thread_handle() -> None:
    take = new_meter((done := threading.Event()).set)
    with connect(receives=True) as ring:
        ring.subscribe(TOPIC, lambda message: take(message.data))
        print("ready")
        done.wait()


def thread_serve() -> None:
    with connect() as ring:
        ring.serve(TOPIC, new_meter(ring.drain))
        print("ready")
        ring.serve_forever()


def thread_call() -> None:
    with connect() as ring:
        for operations in warm_up, count:
            began = time.process_time()
            for _ in range(operations):
                assert ring.call(TOPIC, DATA, timeout=60) == DATA
        report(began)


ROLES: dict[str, Callable[[], Any]] = {
    "call_many": lambda: call_from(IN_FLIGHT), "call_one": lambda: call_from(1),
    **{end.__name__: end for end in (handle, publish, serve, thread_publish, thread_read,
                                     thread_handle, thread_serve, thread_call)},
}

if work := ROLES[role]():
    asyncio.run(work)
