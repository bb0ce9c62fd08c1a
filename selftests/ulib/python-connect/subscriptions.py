# SPDX-License-Identifier: LGPL-2.1-or-later
"""Subscriptions with their own handlers and iterators, and aio.Ring.next()"""
import asyncio
import errno
import threading
import time
from asyncio import create_task, gather

import dmring
from dmring import aio
from event_loop import Gate, connect, read_all
from handlers import user
from ktap import equal, note, raises, until
from rig import MIB, daemon, eventually, fails, in_loop, logged, ringctl


async def numbers(messages, count):
    messages = aiter(messages)
    return [int((await anext(messages)).data) for _ in range(count)]


def topics():
    return ringctl("topic show news")


@in_loop
async def test_each_subscription_gets_its_own_messages():
    async with aio.connect("news") as ring:
        handled = []
        a, b = await ring.subscribe("a"), await ring.subscribe(bytearray(b"b/"), prefix=True)
        ring.subscribe("plain")
        await ring.subscribe("", lambda message: handled.append(message.topic), prefix=True)
        readers = gather(numbers(a, 300), numbers(b, 300), numbers(ring, 600))
        await asyncio.sleep(0)

        for i in range(300):
            for offset, topic in enumerate(("a", "b/x", "plain", "other")):
                await ring.publish(topic, str(10 * i + offset))
            await ring.send(str(10 * i + 4))
        equal(await readers, [list(range(0, 3000, 10)), list(range(1, 3000, 10)),
                              [i for i in range(3000) if i % 10 in (2, 4)]])
        equal([await each.next(0) for each in (a, b, ring)], [None] * 3)
    equal(handled, [b"a", b"b/x", b"plain", b"other"] * 300)


@in_loop
async def test_the_first_read_of_a_subscription_misses_nothing():
    with aio.connect("news") as ring:
        subscription = ring.subscribe("t")
        for data in "taken", "waiting":
            await ring.publish("t", data)
        await ring.send("broadcast")
        equal((await ring.next()).data, b"taken")

        equal([(await subscription.next()).data for _ in range(2)], [b"taken", b"waiting"])
        equal((await ring.next()).data, b"broadcast")


@in_loop
async def test_a_failing_subscription_harms_no_other():
    async def handle(message):
        seen.append((int(message.data), user.get()))
        user.set("an earlier message")
        raise (ValueError("a bug in the handler"), asyncio.CancelledError())[len(seen) % 2]

    async def read():
        async for _ in held:
            raise ValueError("a bug in the loop")

    seen, stuck = [], Gate()
    user.set("the subscriber")
    with aio.connect("news") as ring, connect() as sender:
        held, healthy = await ring.subscribe("bulk"), await ring.subscribe("t")
        await gather(ring.subscribe("t", handle), ring.subscribe("bulk", stuck))
        broken, reader = create_task(read()), create_task(numbers(healthy, 80))
        await asyncio.sleep(0)

        for i in range(80):
            await sender.publish("bulk", bytes(MIB // 2), confirm=True)
            await sender.publish("t", str(i))
        equal(await reader, list(range(80)))
        await eventually(lambda: len(seen) == 80)
        equal((seen, broken.done()), ([(i, "nobody") for i in range(80)], True))
        with fails(errno.EOVERFLOW):
            await held.next()

        stuck.set()
        await eventually(lambda: logged('topic "bulk", may miss messages'))
    equal([logged(text) for text in ('handler of topic "t" has failed', "reads ring")], [80, 1])


@in_loop
async def test_a_slow_subscription_loses_nothing():
    async def handle(message):
        seen.append(int(message.data))
        await asyncio.sleep(0.005)

    seen = []
    ringctl("ring set news slow block")
    async with aio.connect("news") as ring:
        await ring.subscribe("t", handle)
        with connect() as sender:
            for i in range(100):
                await sender.publish("t", b"%-500000d" % i, confirm=True)
                assert (i - len(seen)) * 500000 < 30 * MIB
    equal(seen, list(range(100)))


@in_loop
async def test_every_subscription_learns_of_a_gap():
    for events in False, True:
        with aio.connect("news", events=events) as ring:
            gaps, before = [], logged("without on_gap")
            await ring.subscribe("t", print, on_gap=gaps.append)
            await ring.subscribe("u", print)
            messages, unread = aiter(ring.subscribe("v")), ring.subscribe("w")
            daemon.kill()
            daemon.start()

            for wait in anext(messages), unread.next():
                with fails(errno.EOVERFLOW):
                    await wait
            await eventually(lambda: gaps and logged("without on_gap") > before)
            equal(gaps[0].errno, errno.EOVERFLOW)

            await eventually(ring.has_quorum)
            await ring.publish("v", "again")
            equal(await first_message(messages), b"again")


async def queue_messages(ring):
    """Returns two subscriptions. The first and the ring then have 600 unread messages each."""
    own, last = ring.subscribe("t"), ring.subscribe("last")
    equal([await each.next(0) for each in (own, last)], [None, None])
    ring.subscribe("t")
    for _ in range(600):
        await ring.publish("t", "stale")

    await ring.publish("last", "")
    await last.next()
    return own, last


@in_loop
async def test_a_lost_connection_discards_the_queues():
    for events in False, True:
        with aio.connect("news", events=events) as ring:
            own, last = await queue_messages(ring)
            daemon.kill()
            daemon.start()
            until(lambda: ring.reconnects, "the new connection")    # the loop reads nothing

            for subscription in last, own:
                with fails(errno.EOVERFLOW):
                    await subscription.next()
            if events:
                while (message := await ring.next(0)) is not None:
                    equal(message.kind, dmring.Kind.EVENT)
            else:
                with fails(errno.EOVERFLOW):
                    await ring.next()


async def first_message(messages):
    while True:
        try:
            return (await anext(messages)).data
        except OSError as error:
            equal(error.errno, errno.EOVERFLOW)


@in_loop
async def test_subscriptions_end_one_by_one():
    with aio.connect("news") as ring:
        first, second = [], []
        async with ring.subscribe("shared", first.append), ring.subscribe("own") as own:
            await ring.subscribe("shared", second.append)
            await own.next(0)
            await ring.publish("own", "arrived")
            await ring.publish("shared", "both")
            await eventually(lambda: first)

        await ring.publish("shared", "one")
        await eventually(lambda: len(second) == 2)
        equal((len(first), await read_all(own), await ring.next(0)), (1, [b"arrived"], None))
        with fails(errno.ESHUTDOWN):
            await own.next(1)

        ring.unsubscribe("shared")
        await ring.subscribe("dropped").next(0)
        await eventually(lambda: not any(each in topics() for each in ("shared", "own", "dropped")))


@in_loop
async def test_invalid_subscriptions():
    with aio.connect("news") as ring:
        with fails(errno.ENAMETOOLONG):
            await ring.subscribe("x" * 256, print)
        with fails(errno.EINVAL):
            await read_all(ring.subscribe("", background=True))
        with fails(errno.ENOENT):
            ring.unsubscribe("t")
        with raises(TypeError, "it has a handler"):
            await (await ring.subscribe("t", print)).next()
        with raises(TypeError, "must be functions"):
            ring.subscribe("t", True)
        with raises(TypeError, "needs a handler"):
            ring.subscribe("t", on_gap=print)


@in_loop
async def test_a_cancelled_wait_loses_nothing():
    async def read(wait):
        """The cancellation comes at each possible moment."""
        for i in range(60):
            task = asyncio.ensure_future(wait())
            await ring.publish("t", str(i))
            for _ in range(i % 6):
                time.sleep(0.001)
                await asyncio.sleep(0)
            task.cancel()
            await asyncio.wait([task])
            equal(int((await wait() if task.cancelled() else task.result()).data), i)

        with raises(TimeoutError):
            await asyncio.wait_for(wait(), 0.01)
        await ring.publish("t", "after the timeout")
        equal((await wait()).data, b"after the timeout")

    with aio.connect("news") as ring:
        for subscribe in lambda: ring.subscribe("t") and ring, lambda: ring.subscribe("t"):
            source = subscribe()
            await read(aiter(source).__anext__)
            await read(source.next)
            equal(await source.next(0.01), None)
            ring.unsubscribe("t")


@in_loop
async def test_next_serves_until_the_drain():
    async def serve():
        while request := await server.next():
            await server.reply(request, await gate(request.data))

    gate = Gate()
    with connect(services="s") as server, connect() as client:
        loop, calls = create_task(serve()), gather(client.call("s", "1"), client.call("s", "2"))
        await eventually(lambda: gate.seen)
        await client.send("", confirm=True)     # follows both requests
        gate.set()
        await server.drain()
        equal((loop.done(), await calls), (True, [b"1", b"2"]))


@in_loop
async def test_subscribing_does_not_block_the_loop():
    seen, threads = [], threading.enumerate()
    with aio.connect("news") as ring:
        ring._connection.set_subscribed = None      # that one waits for the daemon
        began = time.thread_time()
        waits = [ring.subscribe(f"t{i}", seen.append) for i in range(1000)]
        last = ring.subscribe("last", background=True)
        note(f"1,000 subscriptions took the loop {time.thread_time() - began:.3f} s")
        with raises(TimeoutError, "earlier subscriptions"):
            await ring.publish("last", "too early", timeout=0)

        await ring.publish("last", "does not overtake")
        equal((await last.next()).data, b"does not overtake")
        for i, wait in enumerate(waits):
            await ring.publish((await wait).topic, str(i))
        await eventually(lambda: len(seen) == 1000)
        assert set(threading.enumerate()) <= set(threads)
    equal(sorted(int(message.data) for message in seen), list(range(1000)))
