# SPDX-License-Identifier: LGPL-2.1-or-later
"""Request handlers and their callers: contexts, errors and deadlines"""
import asyncio
import contextlib
import errno
import pickle
import threading
import time
from asyncio import create_task, gather, to_thread
from contextvars import ContextVar

import dmring
from dmring import CallNotExecuted, CallOutcomeUnknown, HandlerError, aio
from dmring.workers import Workers
from event_loop import Gate, connect, echo
from ktap import TIMEOUT, equal, has
from rig import MIB, daemon, eventually, fails, in_loop, in_uvloop, is_served, logged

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


def test_a_job_of_a_pool_that_blocks_delays_no_other():
    workers, meeting = Workers(), threading.Barrier(32)
    for _ in range(20):     # after the first round, all threads exist and must be woken
        jobs = [workers.submit(lambda: meeting.wait(TIMEOUT)) for _ in range(32)]
        equal(sorted(job.result(TIMEOUT) for job in jobs), list(range(32)))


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
    with connect(gate := Gate()), connect() as client, connect() as closed:
        lost, ended = create_task(client.call("s")), create_task(closed.call("s"))
        await eventually(lambda: len(gate.seen) == 2)
        closed.close()
        with fails_as(CallOutcomeUnknown, OSError, errno.ENOTCONN):
            await ended
        with fails_as(CallNotExecuted, OSError, errno.EINVAL, "closed"):
            await closed.call("s")

        daemon.kill()
        with fails_as(CallOutcomeUnknown, ConnectionResetError, errno.ECONNRESET):
            await lost
    daemon.start()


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


@in_loop
async def test_a_request_is_answered_later_and_drained():
    with connect() as server, connect() as client:
        kept = asyncio.Queue()
        server.serve("s", kept.put, request=True)
        began = time.monotonic()
        calls = create_task(client.call("s", "one", 100)), create_task(client.call("s", "two"))
        one, two = await kept.get(), await kept.get()
        equal((one.service, one.data, one.one_way), ("s", b"one", False))
        equal((two.deadline, two.time_left()), (None, None))
        assert began + 99.9 < one.deadline < time.monotonic() + 100.1 and one.time_left() <= 100.1

        drain = create_task(server.drain())
        await eventually(lambda: not is_served("s"))
        await two.refuse(errno.EPERM, "not you")
        with fails_as(HandlerError, PermissionError, errno.EPERM, "not you"):
            await calls[1]
        assert not drain.done()

        await one.reply("late")
        with fails(errno.EALREADY):
            await one.reply("again")
        equal(await gather(calls[0], drain), [b"late", None])


@in_loop
async def test_a_request_object_is_always_answered():
    async def handler(request):
        if request.data == b"fails later":
            await request.reply("replied")
        return {b"returns": "returned", b"forgets": None}[request.data]

    with connect() as server, connect() as client:
        server.serve("s", handler, request=True)
        equal(await client.call("s", "returns"), b"returned")
        equal(await client.call("s", "fails later"), b"replied")
        for data, text in ("forgets", "without an answer"), ("fails", "KeyError"):
            with fails_as(HandlerError, OSError, errno.EIO, text):
                await client.call("s", data)
    equal((logged("has failed"), logged("was dropped")), (2, 1))


async def time_left(request):
    return str(request.time_left() and round(request.time_left(), -3))


@in_loop
async def test_a_call_inherits_the_deadline():
    async def outlast():
        await is_answered.wait()
        return await server.call("left")

    async def handler(_):
        tasks.append(create_task(outlast()))
        return b" ".join(await gather(
            server.call("left"), server.call("left", timeout=9000),
            server.call("left", timeout=2000), server.call("left", inherit_deadline=False)))

    tasks, is_answered = [], asyncio.Event()
    with connect(handler) as server, connect() as backend, connect() as client:
        backend.serve("left", time_left, request=True)
        equal(await client.call("s", timeout=5000), b"5000.0 5000.0 2000.0 None")
        equal(await client.call("s"), b"None 9000.0 2000.0 None")
        is_answered.set()
        equal(await gather(*tasks), [b"None", b"None"])


@in_loop
async def test_no_call_starts_after_the_inherited_deadline():
    async def handler(request):
        await eventually(lambda: not request.time_left())
        try:
            await server.call("backend")
        except OSError as error:
            errors.append(error)

    errors = []
    with connect() as server, connect() as backend, connect() as client:
        server.serve("s", handler, request=True)
        backend.serve("backend", gate := Gate())
        while not errors:       # on a busy machine, the request may expire before its handler
            with contextlib.suppress(TimeoutError):
                await client.call("s", timeout=0.1)
        with fails_as(CallNotExecuted, TimeoutError, errno.ETIMEDOUT, "handler's own request"):
            raise errors[0]
        equal(gate.seen, [])
