#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The driver of dmring.aio.Ring. Each command has an asyncio task.

With EVENT_LOOP=uvloop, it uses uvloop.
"""
import asyncio
import errno
import inspect
import os
from functools import partial

import caches
from common import CONTEXT, POLL_SECONDS, Command, greet, objects, task_numbers
from dmring import aio
from tables import InLoop

mailboxes = {}
running = set()     # the event loop has only weak references to tasks


def in_task(coroutine):
    task = asyncio.create_task(coroutine)
    running.add(task)
    task.add_done_callback(running.discard)
    return task


def new_task():
    number = next(task_numbers)
    mailboxes[number] = asyncio.Queue()
    return number


async def run_task(number):
    """Executes the task's commands, and returns the one that ends it. close() cancels handlers."""
    last_error = None
    while True:
        try:
            command = await mailboxes[number].get()
        except asyncio.CancelledError:
            if number not in mailboxes:
                raise
            continue

        if command.op == "return":
            break
        last_error = await execute(command) or last_error

    del mailboxes[number]
    command.finish()
    command.raise_failure(last_error)
    return command


async def on_message(command, message):
    task = new_task() if command.holds_next() else None
    command.emit_message(message, task)
    if task:
        await run_task(task)


async def read(command, source):
    iterator, seconds = aiter(source), POLL_SECONDS if command.poll else None
    while True:
        try:
            message = await asyncio.wait_for(anext(iterator), seconds)
        except StopAsyncIteration:
            return
        except TimeoutError:
            continue
        except OSError as error:
            if error.errno != errno.EOVERFLOW:
                return
            command.emit_gap(error)
        else:
            await on_message(command, message)


async def answer(request, task):
    end = await run_task(task)
    await request.reply(end.data, headers=end.headers)


async def on_request(command, request):
    if command.expire:
        await asyncio.sleep(request.time_left())
        raise RuntimeError("the deadline has passed")

    task = new_task() if command.holds_next() else None
    command.emit_request(request, task)
    if not task:
        await request.reply(request.data, headers=request.headers)
    elif command.keep:
        in_task(answer(request, task))
    else:
        await answer(request, task)


async def do_connect(command):
    ring = command.connect(aio)
    try:
        if not command.lazy:
            await ring.wait_connected(command.timeout)
    except OSError:
        ring.close()
        raise

    if command.watch:
        in_task(watch_state(command, ring))


async def watch_state(command, ring):
    async for message in ring:
        command.emit_state(message)


async def do_publish(command):
    ring = command.member
    send = ring.send if command.topic is None else partial(ring.publish, command.topic)
    for args in command.sends():
        await send(*args, **command.send_options())


async def do_subscribe(command):
    ring, prefix = command.member, bool(command.prefix)
    if command.topic is None:
        in_task(read(command, ring))
    elif command.manual:
        objects[command.id] = [await ring.subscribe(command.topic, prefix=prefix)]
    elif command.poll:
        objects[command.id] = [await ring.subscribe(command.topic, prefix=prefix, background=True)]
        in_task(read(command, *objects[command.id]))
    else:
        objects[command.id] = [ring.subscribe(topic, partial(on_message, command), prefix=prefix,
                                              on_gap=command.emit_gap)
                               for topic in command.topics()]
        for subscription in objects[command.id]:
            await subscription


async def do_unsubscribe(command):
    for subscription in objects.pop(command.target):
        await subscription.unsubscribe()


async def do_next(command):
    command.result["data"] = (await objects[command.target][0].next()).data


async def do_call(command):
    objects[command.id] = asyncio.current_task()
    try:
        command.note_reply(await command.member.call(command.service, command.data, command.timeout,
                                                     **command.call_options()))
    except asyncio.CancelledError:
        raise OSError(errno.ECANCELED, "the task was cancelled") from None
    finally:
        del objects[command.id]


def do_begin(command):
    command.result["task"] = task = new_task()
    in_task(run_task(task))


OPS = {
    "ping": lambda _: None,
    "connect": do_connect,
    "state": Command.note_state,
    "publish": do_publish,
    "subscribe": do_subscribe,
    "unsubscribe": do_unsubscribe,
    "next": do_next,
    "serve": lambda c: c.member.serve(c.service, partial(on_request, c), request=True,
                                      max_requests=c.max_requests),
    "call": do_call,
    "cancel": lambda c: objects[c.target].cancel(),
    "drain": lambda c: c.member.drain(c.timeout),
    "close": lambda c: c.member.aclose(),
    "begin": do_begin,
    **caches.IN_LOOP,
    "set": lambda c: CONTEXT.set(c.value),
    "flush": lambda c: c.member.flush(c.timeout),
    **InLoop(lambda work, *args: in_task(work(*args)), new_task, run_task).ops(),
    "cancel_lock": lambda c: OPS["cancel"](c),
}


async def execute(command):
    try:
        if inspect.isawaitable(work := OPS[command.op](command)):
            await work
    except Exception as error:
        command.finish(error)
        return error
    return command.finish()


async def main():
    lines = asyncio.StreamReader(limit=4 << 20)
    await asyncio.get_running_loop().connect_read_pipe(
        lambda: asyncio.StreamReaderProtocol(lines), open(0, "rb"))
    greet()

    async for line in lines:
        command = Command(line)
        if command.task:
            mailboxes[command.task].put_nowait(command)
        else:
            in_task(execute(command))
    mailboxes.clear()


if os.environ.get("EVENT_LOOP") == "uvloop":
    import uvloop
    uvloop.install()
asyncio.run(main())
