# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the multiplexer must not hide from a Ring's own reader, and the clock of its deadlines"""
import asyncio
import errno
import os
import queue
import select
import threading
import time
import weakref
from itertools import islice
from unittest import mock

import dmring
from blocking import connect, in_thread
from dmring import aio
from ktap import TIMEOUT, equal, raises
from rig import MIB, daemon, eventually, fails, in_loop, logged, ringctl, times_out


def send_numbers(ring, count, topic=None):
    for number in range(count):
        ring.publish(topic, str(number)) if topic else ring.send(str(number))
    ring.flush()


def test_select_sees_every_unread_message():
    with dmring.connect("news") as ring, connect() as sender:
        fd = ring.fileno()
        send_numbers(sender, 2000)
        for number in range(2000):
            equal(select.select([fd], [], [], TIMEOUT)[0], [fd])
            equal(int(ring.next().data), number)


def test_a_blocking_reader_needs_no_thread():
    before = set(threading.enumerate())
    with dmring.connect("news", services="s") as ring:
        ring.subscribe("t")
        ring.publish("t", "first")
        ring.call("s", "second", one_way=True)
        ring.send("third")
        equal([ring.next().data for _ in range(3)], [b"first", b"second", b"third"])
        assert set(threading.enumerate()) <= before


def test_a_child_does_not_get_what_its_parent_has_read_ahead():
    with dmring.connect("news") as ring, connect() as sender:
        send_numbers(sender, 2000)
        equal([int(message.data) for message in islice(ring, 1000)], list(range(1000)))

        if not (child := os.fork()):
            try:
                ring.next(TIMEOUT)
            except OSError as error:
                os._exit(error.errno != errno.EOVERFLOW)
            finally:
                os._exit(1)
        equal(os.waitpid(child, 0)[1], 0)
        equal([int(message.data) for message in islice(ring, 1000)], list(range(1000, 2000)))


def test_a_loop_that_ends_early_takes_no_job():
    jobs = queue.SimpleQueue()
    with dmring.connect("news", services="s") as early, connect() as other, connect() as sender:
        send_numbers(sender, 1000)
        sender.call("s", "job", one_way=True)
        other.serve("s", jobs.put)
        equal(len(list(islice(early, 1000))), 1000)

        early.close()
        equal(jobs.get(timeout=TIMEOUT), b"job")


def test_a_server_needs_no_flag_and_its_late_reader_gets_the_rest():
    ringctl("ring set news slow block")
    with dmring.connect("news") as server, connect() as client:
        server.serve("s", bytes.upper)
        client.send("early", confirm=True)
        equal((client.call("s", "x"), in_thread(server.next).result().data), (b"X", b"early"))

        for number in range(80):
            client.send(b"%-1000000d" % number)
        equal(client.call("s", "y"), b"Y")

        with fails(errno.EOVERFLOW):
            server.next()
        first = int(server.next().data)
        equal([int(server.next().data) for _ in range(first + 1, 80)], list(range(first + 1, 80)))


@in_loop
async def test_a_drain_reports_what_an_abandoned_subscription_has_left():
    async def leave_unread(ring):
        orders = await ring.subscribe("orders")
        for number in range(50):
            await ring.publish("orders", str(number))
        equal((await orders.next()).data, b"0")
        return orders

    with aio.connect("news") as ring:
        orders = await leave_unread(ring)
        with raises(OSError, '49 unread messages, first those of topic "orders"'):
            await ring.drain()
        equal(int((await orders.next()).data), 1)

    async with aio.connect("news") as ring:
        orders = await leave_unread(ring)
    assert logged("49 unread messages")


def test_a_blocking_drain_waits_for_a_reader_and_names_it():
    def read_one():
        has_read.put(orders.next())
        may_end.wait()

    has_read, may_end = queue.SimpleQueue(), threading.Event()
    with dmring.connect("news") as ring:
        orders = ring.subscribe("orders")
        send_numbers(ring, 50, "orders")
        in_thread(read_one)
        has_read.get()
        with raises(TimeoutError, 'topic "orders"'):
            ring.drain(0.2)
        may_end.set()


def test_a_drain_without_handlers_waits_for_the_call_of_another_thread():
    with connect("s") as server, dmring.connect("news") as ring:
        in_thread(ring.call, "s")
        request = server.next()
        with raises(TimeoutError, 'a call to service "s"'):
            ring.drain(0.2)
        server.reply(request, "")


@in_loop
async def test_a_drained_ring_still_sends_and_calls():
    async with aio.connect("news") as other, aio.connect("news") as ring:
        other.serve("s", lambda data: asyncio.sleep(0, data))
        await ring.drain()
        await ring.send("last words", confirm=True)
        await ring.flush()
        equal((await ring.call("s", "x"), (await other.next()).data), (b"x", b"last words"))


@in_loop
async def test_a_reply_that_waits_for_space_precedes_the_close():
    kept = []
    with dmring.connect("news") as client, aio.connect("news") as server:
        server.serve("s", lambda request: asyncio.sleep(0, kept.append(request)), request=True)
        calls = [in_thread(client.call, "s") for _ in range(8)]
        await eventually(lambda: len(kept) == 8)

        with daemon.stopped():
            replies = asyncio.gather(*(request.reply(bytes(MIB)) for request in kept))
            await asyncio.sleep(0)
        await replies
        server.close()
        equal([len(call.result()) for call in calls], [MIB] * 8)


def test_deadlines_ignore_a_frozen_clock():
    real = time.monotonic
    for frozen in 0.0, real() + 1e9:
        with dmring.connect("news") as ring, mock.patch("time.monotonic", lambda: frozen):
            ring.serve("inner", lambda request: str(round(request.time_left(), -3)), request=True)
            ring.serve("outer", lambda _: ring.call("inner"))
            equal(ring.call("outer", timeout=5000), b"5000.0")
            with times_out():
                raise TimeoutError(ring.next(0.05))


@in_loop
async def test_a_task_that_has_ended_does_not_keep_its_subscription():
    async def read_once():
        subscription = await ring.subscribe("dropped")
        await subscription.next(0)
        return subscription

    async with aio.connect("news") as ring:
        await asyncio.create_task(read_once())
        await eventually(lambda: "dropped" not in ringctl("topic show news"))


@in_loop
async def test_the_cancellation_of_one_message_handler_hits_no_other():
    async def handle(message):
        if message.data == b"keeps its task":
            kept.append(keep(asyncio.current_task()))
        elif message.data == b"waits":
            if task := kept.pop()():
                task.cancel()
            try:
                await asyncio.sleep(0)
            finally:
                cancellations.append(asyncio.current_task().cancelling())

    kept, cancellations = [], []
    async with aio.connect("news") as ring:
        await ring.subscribe("t", handle)
        for keep in weakref.ref, lambda task: lambda: task:
            with connect() as sender:       # it blocks the loop, so the messages come in batches
                for data in ("other", "keeps its task", "waits") * 20:
                    sender.publish("t", data)
            await eventually(lambda: len(cancellations) == 20)
            equal(cancellations, [0] * 20)
            cancellations.clear()


@in_loop
async def test_confirm_takes_any_truth_value():
    async with aio.connect("news") as ring:
        for confirm in None, "yes":
            await ring.send(str(confirm), confirm=confirm)
            equal((await ring.next()).data.decode(), str(confirm))


@in_loop
async def test_a_drain_does_not_count_a_subscription_that_had_ended_before():
    with aio.connect("news") as ring:
        async with ring.subscribe("orders") as orders:
            for data in "one", "two", "three":
                await ring.publish("orders", data)
            await ring.send("last")
            equal(((await orders.next()).data, (await ring.next()).data), (b"one", b"last"))

        await ring.drain()
        equal((await orders.next()).data, b"two")


def test_a_drain_does_not_count_a_subscription_that_was_dropped_before():
    with dmring.connect("news") as ring:
        orders = ring.subscribe("orders")
        for data in "one", "two", "three":
            ring.publish("orders", data)
        ring.send("last")
        equal((orders.next().data, ring.next().data), (b"one", b"last"))

        del orders
        ring.drain()


def test_the_late_reader_of_a_subscription_gets_all_that_has_filled_the_queues():
    handled, count = queue.SimpleQueue(), 17
    with dmring.connect("news") as ring, connect() as sender:
        late = ring.subscribe("t")
        ring.subscribe("t", handled.put)
        in_thread(lambda: [sender.publish("t", bytes([number]) * MIB) for number in range(count)])
        for _ in range(count):
            handled.get(timeout=TIMEOUT)
        equal([late.next().data[0] for _ in range(count)], list(range(count)))
