# SPDX-License-Identifier: LGPL-2.1-or-later
"""Handlers that call their own Ring: beside a replica, in a drain, and in parallel"""
import asyncio
import contextlib
import itertools
import os
import queue
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from blocking import in_thread
from dmring import aio
from jobs import connect
from ktap import TIMEOUT, equal, until
from rig import eventually, in_loop, needs, program, says, times_out

JOBS = [b"%02d" % number for number in range(12)]
BOTH = False, True
WORK = 0.02     # seconds in which too many handlers would overlap


class Gauge:
    """Counts the handlers that are inside it at once"""

    def __init__(self):
        self.inside, self.counts = [], []

    def __enter__(self):
        self.inside.append(None)
        self.counts.append(len(self.inside))

    def __exit__(self, *_):
        self.inside.pop()


def test_threads_of_two_full_replicas_call_their_services():
    def replica():
        def outer(data):
            with gauge:
                if len(gauge.counts) == 1:
                    are_full.wait()
                done.put(ring.call("inner", data))

        ring, gauge = stack.enter_context(connect(max_requests=1, process=process)), Gauge()
        ring.serve("outer", outer)
        ring.serve("inner", bytes)
        return gauge

    for process, one_way in itertools.product(BOTH, BOTH):
        done, are_full = queue.SimpleQueue(), threading.Barrier(2, timeout=TIMEOUT)
        with connect(process=process) as client, contextlib.ExitStack() as stack:
            gauges = replica(), replica()
            for call in [in_thread(client.call, "outer", job, one_way=one_way) for job in JOBS]:
                call.result(TIMEOUT)
            equal(sorted(done.get(timeout=TIMEOUT) for _ in JOBS), JOBS)
        equal([max(gauge.counts) for gauge in gauges], [1, 1])


async def echo(data):
    return data


@in_loop
async def test_tasks_of_two_full_replicas_call_their_services():
    def replica():
        async def outer(data):
            with gauge:
                if len(gauge.counts) == 1:
                    await are_full.wait()
                done.append(await ring.call("inner", data))

        ring, gauge = stack.enter_context(connect(aio, max_requests=1, process=process)), Gauge()
        ring.serve("outer", outer)
        ring.serve("inner", echo)
        return gauge

    for process, one_way in itertools.product(BOTH, BOTH):
        done, are_full = [], asyncio.Barrier(2)
        with connect(aio, process=process) as client, contextlib.ExitStack() as stack:
            gauges = replica(), replica()
            await asyncio.gather(*(client.call("outer", job, one_way=one_way) for job in JOBS))
            await eventually(lambda: len(done) == len(JOBS))
        equal((sorted(done), [max(gauge.counts) for gauge in gauges]), (JOBS, [1, 1]))


def test_the_last_jobs_of_threads_call_a_drained_service():
    """Only a request that the ring does not track can outlast the stream."""
    def outer(data):
        if data == JOBS[-1]:
            equal(list(ring), [])   # the stream has ended
        is_draining.wait(TIMEOUT)
        ring.call("note", ring.call("inner", data), one_way=True)

    for process in BOTH:
        done, is_draining = [], threading.Event()
        with connect(process=process) as client, connect(process=process) as ring:
            ring.serve("outer", outer)
            ring.serve("inner", bytes)
            ring.serve("note", done.append)
            for job in JOBS:
                client.call("outer", job, one_way=True, each=not process)

            drain = in_thread(ring.drain)
            until(lambda: ring._connection.drain_by, "the drain")
            is_draining.set()
            drain.result(TIMEOUT)
        equal(sorted(done), JOBS)


@in_loop
async def test_the_last_jobs_of_tasks_call_a_drained_service():
    async def outer(data):
        await is_draining.wait()
        if data == JOBS[-1]:
            equal([message async for message in ring], [])
        await ring.call("note", await ring.call("inner", data), one_way=True)

    async def note(data):
        done.append(data)

    for process, limit in itertools.product(BOTH, (None, 2)):
        done, is_draining = [], asyncio.Event()
        async with connect(aio, process=process, max_requests=limit) as ring:
            for name, handler in ("outer", outer), ("inner", echo), ("note", note):
                ring.serve(name, handler)
            with connect(process=process) as client:
                for job in JOBS:
                    client.call("outer", job, one_way=True, each=not process)
            is_draining.set()
        equal(sorted(done), JOBS)


def test_parallel_own_calls_of_threads_keep_the_limit():
    def outer(_):
        return b"".join(call.result() for call in [in_thread(ring.call, "inner", job)
                                                   for job in JOBS])

    def inner(data):
        with gauge:
            time.sleep(WORK)
        return data

    for process in BOTH:
        gauge = Gauge()
        with connect(max_requests=1, process=process) as ring:
            ring.serve("outer", outer)
            ring.serve("inner", inner)
            equal((ring.call("outer"), max(gauge.counts)), (b"".join(JOBS), 1))


@in_loop
async def test_parallel_own_calls_of_tasks_keep_the_limit():
    async def call_later(job):
        await asyncio.sleep(int(job) * WORK / 8)
        return await ring.call("inner", job)

    async def outer(_):
        return b"".join(await asyncio.gather(*map(call_later, JOBS)))

    async def inner(data):
        with gauge:
            await eventually(lambda: len(gauge.counts) > 1)
            await asyncio.sleep(WORK)
        return data

    for process in BOTH:
        gauge = Gauge()
        async with connect(aio, max_requests=2, process=process) as ring:
            ring.serve("outer", outer)
            ring.serve("inner", inner)
            equal((await ring.call("outer"), max(gauge.counts)), (b"".join(JOBS), 2))


def test_threads_recurse_beyond_the_limit():
    with connect(max_requests=1) as ring:
        ring.serve("reverse", lambda data: data and ring.call("reverse", data[1:]) + data[:1])
        equal(ring.call("reverse", "abcdef"), b"fedcba")


def test_a_job_does_not_take_the_place_of_a_waiting_handler():
    def outer(data):
        if data == b"job":
            return steps.put("job")

        client.call("outer", "job", one_way=True)
        time.sleep(10 * WORK)
        ring.call("inner")
        steps.put("outer")

    steps = queue.SimpleQueue()
    with connect(max_requests=1) as ring, connect() as client:
        ring.serve("outer", outer)
        ring.serve("inner", lambda _: time.sleep(WORK))
        client.call("outer")
        equal([steps.get(timeout=TIMEOUT) for _ in range(2)], ["outer", "job"])


def test_an_expired_handler_is_not_called_back():
    def outer(request):
        until(lambda: has_expired.is_set() and not request.time_left(), "the deadline")
        done.put(in_thread(one.call, "middle", "late").result())

    done, has_expired = queue.SimpleQueue(), threading.Event()
    with connect(max_requests=1) as one, connect(max_requests=1) as two, connect() as client:
        one.serve("outer", outer, request=True)
        for ring in one, two:
            ring.serve("middle", lambda data, ring=ring: ring.call("inner", data))
            ring.serve("inner", bytes)

        with times_out():
            client.call("outer", timeout=1)
        has_expired.set()
        equal(done.get(timeout=TIMEOUT), b"late")


@in_loop
async def test_an_own_call_times_out_while_its_handler_has_the_place():
    async def handle(is_nested):
        if not is_nested:
            with times_out():
                await ring.call("s", "nested", timeout=0.2)
            has_timed_out.set()
        await has_timed_out.wait()

    has_timed_out = asyncio.Event()
    async with connect(aio, max_requests=1) as ring:
        ring.serve("s", handle)
        await ring.call("s")


def test_calls_from_a_pool_without_a_context_do_not_deadlock():
    def handle(is_nested):
        if not is_nested:
            are_full.wait()
            return pool.submit(ring.call, "s", "nested").result()
        return "done"

    are_full = threading.Barrier(64, timeout=TIMEOUT)
    with ThreadPoolExecutor(8) as pool, connect() as ring, connect() as client:
        ring.serve("s", handle)
        calls = [in_thread(client.call, "s") for _ in range(2 * are_full.parties)]
        equal({call.result(TIMEOUT) for call in calls}, {b"done"})


def test_an_expired_handler_frees_the_place_that_its_pool_needs():
    def handle(data):
        if data == b"outer":
            done.put(pool.submit(ring.call, "s", "nested").result())
        return data

    done = queue.SimpleQueue()
    with ThreadPoolExecutor() as pool, connect(max_requests=1) as ring, connect() as client:
        ring.serve("s", handle)
        with contextlib.suppress(TimeoutError):     # the reply comes at the deadline
            client.call("s", "outer", timeout=1)
        equal((done.get(timeout=TIMEOUT), client.call("s", "next")), (b"nested", b"next"))


def test_greenlets_call_their_services_like_threads():
    needs("gevent")
    here = os.path.dirname(__file__)
    says(program(f"""
        from gevent import monkey; monkey.patch_all()
        import sys
        sys.path += ["{here}", "{here}/../../lib"]
        import own_calls

        own_calls.test_threads_of_two_full_replicas_call_their_services()
        own_calls.test_the_last_jobs_of_threads_call_a_drained_service()
        own_calls.test_parallel_own_calls_of_threads_keep_the_limit()
        own_calls.test_threads_recurse_beyond_the_limit()

        # The dispatcher now yields before each read, so the hub often reads the end of the drain.
        import dmring.green, gevent
        dmring.green.Waiters.take_turns = lambda _: gevent.sleep(0.001)
        for _ in range(3):
            own_calls.test_the_last_jobs_of_threads_call_a_drained_service()
        print("passed")
        """), "passed")
