# SPDX-License-Identifier: LGPL-2.1-or-later
"""Request handlers and their callers: contexts, errors and deadlines"""
import asyncio
from asyncio import gather
from contextvars import ContextVar

from dmring import aio
from dmring.workers import Workers
from event_loop import connect, echo
from ktap import equal
from rig import in_loop, in_uvloop

user = ContextVar("user", default="nobody")


@in_loop
async def test_each_handler_has_a_clean_context():
    async def handler(name):
        found = user.get()
        user.set(name.decode())
        await gather(*(server.call("backend", timeout=60) for _ in range(3)))
        return f"{found} {user.get()}"

    user.set("the creator of the ring")
    with connect(handler) as server, connect(max_requests=2) as backend, connect() as client:
        backend.serve("backend", echo)
        replies = await gather(*(client.call("s", str(i)) for i in range(300)))
    equal(replies, [b"nobody %d" % i for i in range(300)])


def test_each_job_of_a_pool_has_a_clean_context():
    def job():
        found = user.get()
        user.set("an earlier job")
        return found

    workers = Workers()
    equal({workers.run(job) for _ in range(200)}, {"nobody"})


@in_uvloop
async def test_concurrent_calls_on_uvloop():
    with connect(echo) as _, aio.connect("news") as client:
        for _ in range(10):
            calls = [asyncio.create_task(client.call("s", str(i), 60)) for i in range(500)]
            equal([int(reply) for reply in await gather(*calls)], list(range(500)))
