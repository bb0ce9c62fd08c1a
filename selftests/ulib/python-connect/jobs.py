# SPDX-License-Identifier: LGPL-2.1-or-later
"""One-way requests, and calls to a ring's own services"""
import asyncio
import errno
import json
import queue
import threading

import dmring
from blocking import in_thread
from dmring import CallNotExecuted, aio
from ktap import TIMEOUT, equal, has, raises, until
from rig import MIB, eventually, fails, in_loop, ringctl

JOBS = [b"%d" % number for number in range(30)]


def connect(module=dmring, **options):
    return module.connect("news", messages=False, **options)


def has_counts(*counts):
    """done, failed, unknown and waiting"""
    rows = json.loads(ringctl("-j -s service show news"))
    stats = next(row["stats"] for row in rows if row["service"] == "s")
    return counts == tuple(stats[f"jobs_{key}"] for key in ("done", "failed", "unknown", "waiting"))


def send(count):
    with connect() as sender:
        for job in JOBS[:count]:
            sender.call("s", job, pipelined=True)


def test_a_busy_thread_leaves_the_queue_to_a_late_worker():
    first, late, go_on = queue.SimpleQueue(), queue.SimpleQueue(), threading.Event()
    with connect(max_requests=1) as busy, connect() as other:
        busy.serve("s", lambda data: first.put(data) or go_on.wait(TIMEOUT) and None)
        with connect() as sender:
            equal({sender.call("s", job, one_way=True) for job in JOBS}, {b""})
        done = [first.get(timeout=TIMEOUT)]

        other.serve("s", late.put)
        done += [late.get(timeout=TIMEOUT) for _ in JOBS[1:]]
        go_on.set()
    equal(sorted(done), sorted(JOBS))


@in_loop
async def test_a_busy_task_leaves_the_queue_to_a_late_worker():
    first, late, go_on = [], [], asyncio.Event()

    async def block(data):
        first.append(data)
        await go_on.wait()

    async def note(data):
        late.append(data)

    async with connect(aio, max_requests=1) as busy, connect(aio) as other:
        busy.serve("s", block)
        async with connect(aio) as sender:
            equal({await sender.call("s", job, one_way=True) for job in JOBS}, {b""})
        await eventually(lambda: first)

        other.serve("s", note)
        await eventually(lambda: len(late) >= len(JOBS) - 1)
        go_on.set()
        await eventually(lambda: len(first + late) >= len(JOBS))
    equal(sorted(first + late), sorted(JOBS))


def test_a_job_ends_when_its_reader_reads_on_drains_or_closes():
    with connect(services="s") as worker:
        send(6)
        equal(worker.next(TIMEOUT).data, b"0")
        until(lambda: has_counts(0, 0, 0, 6), "six waiting jobs")

        worker.refuse(worker.next(TIMEOUT), errno.EIO)
        equal(worker.next(TIMEOUT).data, b"2")
        until(lambda: has_counts(1, 1, 0, 4), "a done job and a failed one")

    with raises(RuntimeError, "a bug"), connect(services="s") as worker:
        equal(worker.next(TIMEOUT).data, b"3")
        raise RuntimeError("a bug")

    with connect(services="s") as worker:
        until(lambda: has_counts(2, 2, 0, 2), "the ends of both blocks")
        equal([worker.next(TIMEOUT).data, worker.next(TIMEOUT).data], [b"4", b"5"])
        in_thread(worker.drain)
        equal(list(worker), [])
    with connect(services="s"):
        until(lambda: has_counts(4, 2, 0, 0), "the last job")


@in_loop
async def test_jobs_that_wait_for_a_reader_go_back_to_the_ring():
    """With a handler, the multiplexer reads on while the Ring's own reader works."""
    async def barrier(_):
        pass

    for first, ending in (0, "drain"), (1, "aclose"):
        worker = connect(aio, services="s")
        worker.serve("barrier", barrier)
        if not first:
            send(5)
        equal((await worker.next(TIMEOUT)).data, JOBS[first])
        async with connect(aio) as client:
            await client.call("barrier")

        await getattr(worker, ending)()
        await worker.aclose()

    with connect(services="s") as worker:
        until(lambda: has_counts(2, 0, 0, 3), "the jobs that were not read")
        equal(sorted(worker.next(TIMEOUT).data for _ in range(3)), JOBS[2:5])


def test_a_handler_can_refuse_a_job():
    with connect() as worker:
        worker.serve("s", lambda job: job.refuse(errno.EIO), request=True)
        send(1)
        until(lambda: has_counts(0, 1, 0, 0), "a failed job")


def test_a_reader_gets_the_topic_of_a_queue_group():
    ringctl("group add news s prefix orders.")
    with connect(services="s") as ring:
        ring.publish("orders.100% ä", "x")
        job = ring.next(TIMEOUT)
        equal((job.kind, job.topic.decode()), (dmring.Kind.REQUEST, "orders.100% ä"))


def test_one_way_errors_and_health():
    with connect() as ring:
        with raises(CallNotExecuted, "nobody serves"):
            ring.call("s", one_way=True)
        with raises(ValueError, "needs one_way"):
            ring.call("s", each=True)
    has(ringctl("health news"), "HEALTHY")

    ringctl("send news service s <<E\njob\nE", None)
    has(ringctl("health news || echo status $?"), "status 1",
        "one-way requests that were dropped in the last few minutes: 1")


@in_loop
async def test_a_large_request_reaches_each_server():
    data, got = bytes(range(256)) * (MIB // 256), []

    async def note(request):
        got.append((request.data == data, request.one_way, request.deadline))

    async with connect(aio) as one, connect(aio) as two, connect(aio) as sender:
        one.serve("s", note, request=True)
        two.serve("s", note, request=True)
        await sender.call("s", data, TIMEOUT, one_way=True, each=True)
        await eventually(lambda: len(got) == 2)
        with connect() as blocking:
            blocking.call("s", data, TIMEOUT, one_way=True, each=True)
        await eventually(lambda: len(got) == 4)
    equal(got, [(True, True, None)] * 4)


def test_threads_call_their_own_ring():
    for limit in None, 1:
        everybody = threading.Barrier(64 if limit is None else 1, timeout=TIMEOUT)
        with connect(max_requests=limit) as ring:
            def outer(data):
                everybody.wait()    # all places are taken
                return ring.call("inner", data, TIMEOUT) + b"!"

            ring.serve("outer", outer)
            ring.serve("inner", lambda data: data * 2)
            calls = [in_thread(ring.call, "outer", str(i)) for i in range(everybody.parties)]
            equal([call.result(TIMEOUT) for call in calls],
                  [b"%d%d!" % (i, i) for i in range(everybody.parties)])
            has(ringctl("-j ring show news"), '"members":1,', '"left":%d,' % (limit or 0))


def test_a_single_thread_does_not_wait_for_itself():
    with connect(services="s") as ring:
        with fails(errno.ESRCH):
            ring.call("s")
        ring.call("s", "job", one_way=True)
        equal(ring.next(TIMEOUT).data, b"job")


@in_loop
async def test_tasks_call_their_own_ring():
    for limit, count in (None, 2100), (1, 20):
        async def outer(data):
            await asyncio.sleep(0.2 if limit is None else 0)
            return await ring.call("inner", data) + b"!"

        async def inner(data):
            return data * 2

        async with connect(aio, max_requests=limit) as ring:
            ring.serve("outer", outer)
            ring.serve("inner", inner)
            equal(await asyncio.gather(*(ring.call("outer", str(i)) for i in range(count))),
                  [b"%d%d!" % (i, i) for i in range(count)])
