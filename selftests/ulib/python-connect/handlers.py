# SPDX-License-Identifier: LGPL-2.1-or-later
"""Request handlers and their callers: contexts, errors and deadlines"""
import asyncio
import contextlib
import errno
import pickle
from asyncio import create_task, gather, to_thread
from contextvars import ContextVar

import dmring
from dmring import CallNotExecuted, CallOutcomeUnknown, HandlerError, aio
from dmring.workers import Workers
from event_loop import Gate, connect, echo
from ktap import equal, has
from rig import MIB, daemon, eventually, in_loop, in_uvloop, logged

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
            calls = [create_task(client.call("s", str(i), 60)) for i in range(500)]
            equal([int(reply) for reply in await gather(*calls)], list(range(500)))


@contextlib.contextmanager
def fails_as(kind, builtin, number, text=""):
    try:
        yield
    except builtin as error:
        for each in error, pickle.loads(pickle.dumps(error)):
            kinds = CallNotExecuted, CallOutcomeUnknown, HandlerError
            equal([found for found in kinds if isinstance(each, found)], [kind])
            equal((isinstance(each, builtin), each.errno), (True, number))
            has(each.strerror, text)
    else:
        raise AssertionError(f"no {kind.__name__}")


def callers():
    """The call() of each class, as a coroutine function"""
    with connect() as ring:
        yield ring.call
    with dmring.connect("news", messages=False) as ring:
        yield lambda *args, **options: to_thread(ring.call, *args, **options)


@in_loop
async def test_three_kinds_of_errors():
    async def fail(number):
        raise OSError(int(number), "the database says no")

    for call in callers():
        with fails_as(CallNotExecuted, ProcessLookupError, errno.ESRCH, "nobody serves"):
            await call("missing")
        with fails_as(CallNotExecuted, OSError, errno.EMSGSIZE):
            await call("s", bytes(MIB + 1))

        with connect(fail):
            for builtin, number in (ConnectionError, errno.ECONNREFUSED), (OSError, errno.ESRCH):
                with fails_as(HandlerError, builtin, number, "the database says no"):
                    await call("s", str(number))

        with connect(gate := Gate(), max_requests=1):
            running = create_task(call("s", "first"))
            await eventually(lambda: gate.seen)
            with fails_as(CallNotExecuted, TimeoutError, errno.ETIMEDOUT):
                await call("s", "queued", 0.05)
        with fails_as(CallOutcomeUnknown, OSError, errno.EOWNERDEAD):
            await running
        equal(gate.seen, [b"first"])
    equal(logged("ConnectionRefusedError: [Errno 111] the database says no"), 2)


@in_loop
async def test_a_call_that_was_sent_has_an_unknown_outcome():
    with connect(gate := Gate()) as server, connect() as client, connect() as closed:
        lost, ended = create_task(client.call("s")), create_task(closed.call("s"))
        repeated = create_task(client.call("s", idempotent=True))
        await eventually(lambda: len(gate.seen) == 3)
        closed.close()
        with fails_as(CallOutcomeUnknown, OSError, errno.ENOTCONN):
            await ended
        with fails_as(CallNotExecuted, OSError, errno.EINVAL, "closed"):
            await closed.call("s")

        daemon.kill()
        with fails_as(CallOutcomeUnknown, ConnectionResetError, errno.ECONNRESET):
            await lost
        server.close()
        daemon.start()
        with fails_as(CallOutcomeUnknown, OSError, errno.ESRCH):
            await repeated


@in_loop
async def test_a_nested_error_never_says_not_executed():
    async def charge(how):
        try:
            await server.call("missing")
        except OSError as error:
            raise error if how == b"passes" else OSError(error.errno, error.strerror)

    with connect(charge) as server:
        for call in callers():
            for how in "passes", "wraps":
                with fails_as(HandlerError, OSError, errno.EREMOTEIO, 'service "missing"'):
                    await call("s", how)
