# SPDX-License-Identifier: LGPL-2.1-or-later
"""aio.connect()"""
import asyncio
import errno
import re
import time
from asyncio import create_task, gather

import dmring
from dmring import aio
from ktap import equal, raises
from rig import (MIB, daemon, eventually, fails, in_loop, is_served, logged, program, ringctl,
                 times_out)


def connect(handler=None, **options):
    ring = aio.connect("news", messages=False, **options)
    if handler:
        ring.serve("s", handler)
    return ring


async def echo(data):
    return data


async def read_all(ring):
    return [message.data async for message in ring]


class Gate(asyncio.Event):
    """A handler that notes its requests, and echoes them once it is set"""

    def __init__(self):
        super().__init__()
        self.seen = []

    async def __call__(self, data):
        self.seen.append(data)
        await self.wait()
        return data


@in_loop
async def test_an_eviction_by_hand_is_final_and_logged():
    with aio.connect("news") as ring:
        readers = [create_task(read_all(ring)) for _ in range(4)]
        ringctl("member evict news " + re.findall(r'"id":(\d+)', ringctl("-j member show news"))[0])
        await eventually(lambda: logged("no longer reading"))
        for wait in *readers, ring.call("s"):
            with fails(errno.ENOTCONN):
                await wait


@in_loop
async def test_a_restart_is_survived_and_logged():
    with connect(echo) as server, connect() as client:
        daemon.kill()
        await eventually(lambda: logged("not connected") == 2)

        daemon.start()
        await eventually(lambda: logged("now connected") == 2)
        equal(await client.call("s", "again"), b"again")
        equal(server.reconnects, 1)


@in_loop
async def test_a_server_outlives_its_listener():
    async def listen():
        async for _ in server:
            raise ValueError("a bug in the listener")

    with aio.connect("news") as server, connect() as client:
        server.serve("s", echo)
        listener = create_task(listen())
        await client.send("first")
        await eventually(lambda: logged("has failed"))
        assert listener.done()

        for _ in range(4000):
            await client.send(bytes(10000), timeout=60)
        equal(await client.call("s", "alive", timeout=60), b"alive")


@in_loop
async def test_requests_pass_a_listener_that_is_behind():
    with aio.connect("news") as server, connect() as client:
        server.serve("s", echo)
        messages = server.__aiter__()
        for number in range(3000):
            await client.send(b"%1000d" % number, timeout=60)

        equal(await client.call("s", "first", timeout=60), b"first")
        for number in range(3000):
            equal(int((await messages.__anext__()).data), number)


@in_loop
async def test_a_lossy_member_gets_a_gap():
    with dmring.connect("news", lossy=True) as reader, connect() as sender:
        for _ in range(4000):
            await sender.send(bytes(10000), timeout=60)
        with fails(errno.EOVERFLOW):
            for _ in range(4000):
                reader.next(timeout=60)
        equal(reader.reconnects, 0)


@in_loop
async def test_a_member_can_be_exempt_from_the_limit_on_lag():
    ringctl("ring add jobs log 256K slow block lag 20ms")
    with dmring.connect("jobs", lag_limit=False, backlog=1) as reader, \
            dmring.connect("jobs", messages=False) as sender:
        reader.subscribe("t")
        with raises(TimeoutError, "timed out"):
            for sent in range(4000):
                sender.publish("t", b"%10000d" % sent, timeout=0.5)
        equal([int(reader.next(timeout=60).data) for _ in range(sent)], list(range(sent)))


def is_shown(pattern):
    return re.search(pattern, ringctl("member show news"))


@in_loop
async def test_the_queue_of_a_slow_listener_is_shown():
    with aio.connect("news") as reader, connect() as sender:
        reader.subscribe("t")
        messages = reader.__aiter__()
        for _ in range(80):
            await sender.publish("t", "job")
        await messages.__anext__()
        await eventually(lambda: is_shown("buffered 79 lag_ms [1-9][0-9]{2}"))

        for _ in range(79):
            await messages.__anext__()
        await eventually(lambda: not is_shown("buffered [1-9]"))


async def skip_listener(reader):
    """Fill its queue and the log. Then read a small part of the queue, unless a gap comes."""
    reader.subscribe("t")
    with connect() as sender:
        for _ in range(1000):
            await sender.publish("t", "stale", confirm=True)
        while not is_shown("gaps [1-9]"):
            await sender.publish("t", bytes(MIB // 2), confirm=True)

        messages = reader.__aiter__()
        for _ in range(200):
            message = await messages.__anext__()
            if message.kind is dmring.Kind.EVENT and message.event().text == "gap":
                return
            await asyncio.sleep(0.01)
    raise AssertionError("the gap waits behind the queue")


@in_loop
async def test_a_skip_discards_that_queue():
    with aio.connect("news", lossy=True) as reader, fails(errno.EOVERFLOW):
        await skip_listener(reader)
    with aio.connect("news", lossy=True, events=True) as reader:
        await skip_listener(reader)


@in_loop
async def test_it_waits_for_the_ring():
    ringctl("ring del news")
    async with connect(echo), connect() as client:
        waits = gather(client.call("s", "early"), client.send("", confirm=True))
        with raises(TimeoutError, "no ring"):
            await client.wait_connected(0.05)
        with times_out():
            await client.call("s", timeout=0.05)
        ringctl("ring add news")
        equal(await waits, [b"early", None])


@in_loop
async def test_a_timeout_behind_queued_calls():
    with connect(Gate()), connect() as client:
        queued = gather(*(client.call("s", bytes(100)) for _ in range(10000)),
                        return_exceptions=True)
        await asyncio.sleep(0)
        with times_out():
            await client.call("s", timeout=0.1)
    equal({error.errno for error in await queued}, {errno.ENOTCONN})


@in_loop
async def test_timeouts_with_a_stopped_daemon():
    with connect(echo) as ring, daemon.stopped():
        for wait in ring.call("s", timeout=0.1), ring.send("", 0.1, confirm=True), ring.flush(0.1):
            with times_out():
                await wait
        with times_out():
            for _ in range(100):
                await ring.publish("t", bytes(20000), 0.1)
        with times_out():
            await ring.drain(0.1)


@in_loop
async def test_a_stopped_daemon_does_not_block_the_loop():
    async def main(ring):
        async with ring:
            ring.subscribe("t")
            ring.serve("s", echo)
            ring.withdraw("s")
            await ring.send("unconfirmed")
            await read_all(ring)

    early = aio.connect("news")
    with daemon.stopped():
        with times_out():
            await asyncio.wait_for(main(early), 0.2)
        with times_out():
            await asyncio.wait_for(main(aio.connect("news")), 0.2)
        with times_out():
            late = connect(echo)
            await late.wait_connected(0.1)

    async with late, connect() as client:
        await late.wait_connected()
        equal(await client.call("s", "served"), b"served")


@in_loop
async def test_cancelled_calls_do_not_start():
    with connect(gate := Gate(), max_requests=2), connect() as client:
        calls = gather(*(client.call("s", "cancelled") for _ in range(400)), return_exceptions=True)
        await eventually(lambda: len(gate.seen) >= 2)
        calls.cancel()
        with raises(asyncio.CancelledError):
            await calls
        await client.send("", confirm=True)     # follows the cancellations

        gate.set()
        await client.call("s", "last")
        equal(gate.seen, [b"cancelled", b"cancelled", b"last"])


@in_loop
async def test_expired_requests_are_skipped():
    with connect(gate := Gate()), dmring.connect("news") as pausing, connect() as client:
        for _ in range(5):
            with times_out():
                pausing.call("s", "expired", 0.02)
        gate.set()
        await client.call("s", "fresh")
        equal(gate.seen, [b"fresh"])


@in_loop
async def test_a_loop_that_never_waits_can_be_cancelled():
    async def repeat(function, *args):
        for _ in range(100000):
            await function(*args)

    with aio.connect("news", messages=False) as ring:
        for step in (ring.publish, "t", "", 5), (ring.send, ""), (ring.flush, 5):
            for turns in range(1, 5):
                task = create_task(repeat(*step))
                for _ in range(turns):
                    await asyncio.sleep(0)
                task.cancel()
                with raises(asyncio.CancelledError):
                    await task


@in_loop
async def test_a_timeout_of_zero_tries_once():
    with aio.connect("news") as ring:
        await ring.flush(0)
        await ring.publish("t", "", 0)
        await ring.send("at once", 0)
        equal((await anext(aiter(ring))).data, b"at once")


@in_loop
async def test_close_ends_all_readers_and_writers():
    with aio.connect("news") as ring:
        readers = gather(*(read_all(ring) for _ in range(4)))
        await asyncio.sleep(0)
    equal(await readers, [[]] * 4)

    with aio.connect("missing") as ring:
        writers = [create_task(ring.send("")) for _ in range(4)]
        await asyncio.sleep(0)
    for writer in writers:
        with raises(OSError, "closed"):
            await writer


@in_loop
async def test_a_reader_that_calls_holds_the_sender_back():
    async def stream():
        nonlocal sent
        for sent in range(1000):
            await sender.send(b"%-100000d" % sent)

    async def slow(data):
        await asyncio.sleep(0.002)
        return data

    with connect(slow), connect() as sender, aio.connect("news") as ring:
        sent, messages, task = 0, aiter(ring), create_task(stream())
        for read in range(300):
            equal(int(await ring.call("s", (await anext(messages)).data[:9])), read)
            assert (sent - read) * 100000 < 32 * MIB
        task.cancel()


@in_loop
async def test_a_reader_that_never_waits_is_not_evicted():
    with aio.connect("news") as ring:
        program('import dmring\nring = dmring.connect("news", messages=False)\n'
                'for i in range(2000): ring.send(b"%-10000d" % i)')
        messages = aiter(ring)
        for i in range(2000):
            equal(int((await anext(messages)).data), i)
            if i < 100:
                time.sleep(0.025)


@in_loop
async def test_late_workers_share_the_queue():
    async def work(ring, handler):
        async for request in ring:
            await ring.reply(request, await handler(request.data))

    gate = Gate()
    with connect(gate, max_requests=3), connect(services=["s"]) as serial, connect() as client:
        worker = create_task(work(serial, gate))
        jobs = [create_task(client.call("s", str(i))) for i in range(100)]
        await eventually(lambda: len(gate.seen) >= 4)
        async with connect(echo):
            await eventually(lambda: sum(job.done() for job in jobs) >= 95)
        equal(len(gate.seen), 4)

        gate.set()
        equal([int(reply) for reply in await gather(*jobs)], list(range(100)))
        await serial.drain()
        assert worker.done()


@in_loop
async def test_a_handler_that_blocks_leaves_the_queue():
    worker = program("""
        import asyncio, time
        from dmring import aio

        async def handler(data):
            print(int(data))
            time.sleep(0.005 if int(data) < 40 else 999)

        async def main():
            aio.connect("news", messages=False).serve("s", handler)
            await asyncio.Future()

        asyncio.run(main())""")
    await eventually(lambda: is_served("s"))
    with connect() as client:
        jobs = [create_task(client.call("s", str(i))) for i in range(100)]
        await asyncio.to_thread(any, (int(line) >= 40 for line in worker.stdout))
        with connect(echo):
            await eventually(lambda: sum(job.done() for job in jobs) >= 98)
    await gather(*jobs, return_exceptions=True)


@in_loop
async def test_handlers_run_concurrently_and_are_drained():
    async def release():
        await eventually(lambda: not is_served("s"))
        gate.set()

    with connect() as client:
        async with connect(gate := Gate()):
            calls = gather(*(client.call("s", "done") for _ in range(100)), release())
            await eventually(lambda: len(gate.seen) == 100)
        equal(await calls, [b"done"] * 100 + [None])


@in_loop
async def test_a_reader_can_call_until_it_is_drained():
    async def forward():
        return [int(await ring.call("s", message.data)) async for message in ring]

    async with connect(echo) as sender, aio.connect("news") as ring:
        for i in range(50):
            await sender.send(str(i))
        await sender.flush()
        reader = create_task(forward())
    equal(reader.result(), list(range(50)))


@in_loop
async def test_unread_messages_do_not_delay_a_drain():
    async with aio.connect("news") as ring:
        await ring.send("first")
        async for _ in ring:
            break
        for _ in range(3000):
            await ring.send("unread")


@in_loop
async def test_drain_in_a_handler_and_its_timeout():
    async with connect(lambda _: server.drain()) as server, connect() as client:
        equal(await gather(client.call("s"), read_all(server)), [b"", []])

        with connect(gate := Gate()) as stuck:
            call = create_task(client.call("s"))
            await eventually(lambda: gate.seen)
            with times_out():
                await stuck.drain(0.1)
        with fails(errno.EOWNERDEAD):
            await call
        assert logged("cancels 1 request handlers")
