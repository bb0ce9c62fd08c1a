# SPDX-License-Identifier: LGPL-2.1-or-later
"""What readers and senders learn when the daemon dies"""
import asyncio
import contextvars
import errno
import os
import queue
import re
import signal

import dmring
from blocking import in_thread
from dmring import aio
from ktap import ROOT, TIMEOUT, equal, until
from rig import daemon, eventually, fails, in_loop


def test_the_loop_of_the_readme_learns_of_an_outage_and_of_its_end():
    with open(f"{ROOT}/ulib/python/README.md") as readme:
        loop = re.search(r"python\n(while True:.*?)```", readme.read(), re.S)[1]

    steps = queue.SimpleQueue()
    with dmring.connect("news") as ring:
        reader = in_thread(exec, loop, {
            "ring": ring, "errno": errno, "apply": lambda m: steps.put(m.data),
            "load_state": lambda: steps.put(ring.has_quorum())})
        equal(steps.get(timeout=TIMEOUT), True)

        daemon.kill()
        equal(steps.get(timeout=TIMEOUT), False)

        daemon.start()
        equal(steps.get(timeout=TIMEOUT), True)
        ring.send("back")
        equal(steps.get(timeout=TIMEOUT), b"back")
        ring.wake()
        reader.result(TIMEOUT)


@in_loop
async def test_a_task_gets_a_gap_during_an_outage():
    with aio.connect("news") as ring:
        daemon.kill()
        with fails(errno.EOVERFLOW):
            await ring.next()
        assert not ring.has_quorum()

        daemon.start()
        with fails(errno.EOVERFLOW):
            await ring.next()
        await ring.send("back")
        equal((await ring.next()).data, b"back")


def restart(ring):
    before = ring.reconnects
    daemon.kill()
    daemon.start()
    until(lambda: ring.reconnects > before, "the new connection")


def stop_daemon():
    daemon.process.send_signal(signal.SIGSTOP)
    os.waitpid(daemon.process.pid, os.WUNTRACED)


@in_loop
async def test_each_task_learns_of_its_loss_once():
    async def lose_one(sent):
        await ring.publish("t", "lost")
        sent.set()
        await is_back.wait()
        with fails(errno.ECONNRESET):
            await ring.flush(TIMEOUT)
        await confirm_one()

    async def confirm_one():
        await ring.flush()
        await ring.publish("t", "confirmed")
        await ring.flush()

    async def publish_and_flush():
        await ring.publish("t", "confirmed")
        await ring.flush()

    async with aio.connect("news", messages=False) as ring:
        await ring.publish("t", "the tasks inherit this context")
        stop_daemon()
        is_back, events = asyncio.Event(), [asyncio.Event() for _ in range(10)]
        tasks = [asyncio.create_task(lose_one(sent)) for sent in events]
        for sent in events:
            await sent.wait()

        restart(ring)
        is_back.set()
        await asyncio.gather(*tasks)
        await asyncio.create_task(publish_and_flush())


@in_loop
async def test_a_flush_answers_for_the_tasks_that_have_ended():
    async def take_the_error():
        with fails(errno.ECONNRESET):
            await ring.publish("t", "not sent")

    async with aio.connect("news", messages=False) as ring:
        stop_daemon()
        await asyncio.gather(ring.publish("t", "lost"), ring.publish("t", "lost"))
        restart(ring)

        await asyncio.create_task(take_the_error())
        with fails(errno.ECONNRESET):
            await ring.flush()
        await ring.flush()


@in_loop
async def test_each_task_learns_of_the_loss_of_its_children():
    async def lose(start, sends_too):
        await start(ring.publish("t", "lost"))
        sent.append(start)
        await is_back.wait()
        if sends_too:
            await ring.publish("t", "confirmed")
        with fails(errno.ECONNRESET):
            await ring.flush()
        await ring.flush()

    starters = asyncio.gather, asyncio.create_task, lambda send: asyncio.wait_for(send, TIMEOUT)
    async with aio.connect("news", messages=False) as ring:
        stop_daemon()
        sent, is_back = [], asyncio.Event()
        tasks = [asyncio.create_task(lose(start, sends_too))
                 for sends_too in (False, True) for start in starters]
        await eventually(lambda: len(sent) == len(tasks))

        restart(ring)
        with fails(errno.ECONNRESET):
            await ring.publish("t", "not sent")
        is_back.set()
        await asyncio.gather(*tasks)
        await asyncio.create_task(ring.flush())


@in_loop
async def test_the_flush_of_a_child_does_not_hide_a_loss():
    async with aio.connect("news", messages=False) as ring:
        stop_daemon()
        await ring.publish("t", "lost")
        restart(ring)

        with fails(errno.ECONNRESET):
            await asyncio.create_task(ring.flush())
        await asyncio.create_task(ring.flush())
        with fails(errno.ECONNRESET):
            await ring.flush()
        await ring.flush()


def test_each_context_learns_of_its_loss_in_any_thread():
    contexts = [contextvars.Context() for _ in range(4)]
    with dmring.connect("news", messages=False) as ring:
        stop_daemon()
        for context in contexts:
            context.run(ring.publish, "t", "lost")
        restart(ring)

        for number, context in enumerate(contexts):
            with fails(errno.ECONNRESET):
                if number % 2:
                    in_thread(context.run, ring.flush).result(TIMEOUT)
                else:
                    context.run(ring.flush)
            in_thread(context.run, ring.flush).result(TIMEOUT)


def test_a_flush_reports_the_jobs_that_were_lost_in_the_queue():
    with dmring.connect("news", messages=False, services="s", max_requests=1) as server, \
            dmring.connect("news", messages=False, services="stuck", max_requests=1), \
            dmring.connect("news", messages=False) as served, \
            dmring.connect("news", messages=False) as queued:
        for _ in range(5):
            served.call("s", "served", one_way=True)
        equal([server.next(TIMEOUT).data for _ in range(5)], [b"served"] * 5)
        equal(server.next(0), None)     # this ends the last job
        for _ in range(5):
            queued.call("stuck", "queued", one_way=True)
        queued.flush()

        restart(queued)
        with fails(errno.ECONNRESET):
            queued.flush()
        queued.flush()
        until(lambda: served.reconnects, "the other sender")
        served.flush()


async def flush_in_a_helper(ring):
    await ring.flush()


@in_loop
async def test_a_flush_in_wait_for_reports_what_another_task_has_reported():
    for start in lambda send: send, asyncio.gather:
        for flush in aio.Ring.flush, flush_in_a_helper:
            with aio.connect("news", messages=False) as ring:
                stop_daemon()
                await start(ring.publish("t", "lost"))
                restart(ring)

                with fails(errno.ECONNRESET):
                    await asyncio.create_task(flush_in_a_helper(ring))
                with fails(errno.ECONNRESET):
                    await asyncio.wait_for(flush(ring), TIMEOUT)
                if flush is aio.Ring.flush:
                    await asyncio.wait_for(ring.flush(), TIMEOUT)


@in_loop
async def test_each_task_learns_of_its_lost_jobs():
    async def lose(start):
        await start(ring.call("stuck", one_way=True))
        await ring.flush()
        await step.wait()
        await step.wait()
        with fails(errno.ECONNRESET):
            await start(ring.flush())
        await start(ring.flush())

    starters = [lambda awaitable: awaitable, asyncio.gather] * 3
    with dmring.connect("news", messages=False, services="stuck", max_requests=1), \
            aio.connect("news", messages=False) as ring:
        step = asyncio.Barrier(len(starters) + 1)
        tasks = asyncio.gather(*map(lose, starters))
        await step.wait()
        restart(ring)
        await step.wait()
        await tasks


def test_each_context_learns_of_its_lost_jobs():
    contexts = [contextvars.Context() for _ in range(4)]
    with dmring.connect("news", messages=False, services="stuck", max_requests=1), \
            dmring.connect("news", messages=False) as ring:
        for context in contexts:
            context.run(ring.call, "stuck", one_way=True)
            context.run(ring.flush)
        restart(ring)

        for context in contexts:
            with fails(errno.ECONNRESET):
                context.run(ring.flush)
            context.run(ring.flush)


@in_loop
async def test_no_number_of_other_flushes_hides_a_loss_from_a_new_task():
    async def lose():
        await asyncio.create_task(ring.publish("t", "lost"))    # as wait_for() does in Python 3.11
        await step.wait()
        await step.wait()
        with fails(errno.ECONNRESET):
            await asyncio.create_task(flush_in_a_helper(ring))
        await asyncio.create_task(flush_in_a_helper(ring))

    with aio.connect("news", messages=False) as ring:
        stop_daemon()
        step, sender = asyncio.Barrier(2), asyncio.create_task(lose())
        await step.wait()
        restart(ring)

        outcomes = [(await asyncio.gather(flush_in_a_helper(ring), return_exceptions=True))[0]
                    for _ in range(20)]
        equal((type(outcomes[0]), outcomes[-1]), (ConnectionResetError, None))
        await step.wait()
        await sender
