# SPDX-License-Identifier: LGPL-2.1-or-later
"""Services and subscriptions that have ended free their handlers, unless a request needs them"""
import asyncio
import gc
import queue
import weakref
from typing import Any, Callable

import blocking
import dmring
import event_loop
from ktap import TIMEOUT, equal
from rig import in_loop

ROUNDS = 50


def count_kept(use: Callable[[str, Any], object]) -> int:
    """Use many names and handlers, and return how many handlers are still alive"""
    handlers: weakref.WeakSet[Any] = weakref.WeakSet()
    for i in range(ROUNDS):
        def handler(_: object) -> None:
            pass

        handlers.add(handler)
        use(f"name-{i // 2}", handler)
        del handler

    gc.collect()
    return len(handlers)


def count_kept_services(ring: Any) -> int:
    def use(name: str, handler: Any) -> None:
        ring.serve(name, handler)
        ring.withdraw(name)

    return count_kept(use)


def test_a_withdrawn_service_frees_its_handler() -> None:
    for process in False, True:
        with dmring.connect("news", process=process) as ring:
            equal(count_kept_services(ring), 0)


def test_an_ended_subscription_frees_its_handler() -> None:
    with dmring.connect("news") as ring:
        equal(count_kept(lambda name, handler: ring.subscribe(name, handler).unsubscribe()), 0)


def test_a_request_that_is_not_dispatched_keeps_its_withdrawn_handler() -> None:
    jobs: queue.SimpleQueue[bytes] = queue.SimpleQueue()
    with blocking.connect() as server, blocking.connect() as client:
        server.serve("s", jobs.put)
        with server._connection.routing:    # the dispatcher can read one request, and no more
            client.call("s", "first", one_way=True)
            client.call("s", "second", one_way=True)
            server.withdraw("s")
            equal(count_kept_services(server), 0)

        equal({jobs.get(timeout=TIMEOUT) for _ in range(2)}, {b"first", b"second"})


@in_loop
async def test_an_own_call_keeps_its_withdrawn_handler_until_it_ends() -> None:
    async def old(data: bytes) -> bytes:
        return b"old " + data

    with event_loop.connect(old) as ring:
        kept = weakref.ref(old)
        del old
        call = asyncio.create_task(ring.call("s", "request"))
        await asyncio.sleep(0)

        ring.withdraw("s")
        equal(count_kept_services(ring), 0)
        equal(await call, b"old request")
        ring.serve("s", event_loop.echo)
        equal(await ring.call("s", "new"), b"new")

        equal((count_kept_services(ring), kept()), (0, None))
        equal(await ring.call("s", "still served"), b"still served")
