#!/usr/bin/python3 -Bu
# SPDX-License-Identifier: GPL-2.0-only
"""peer.py blocking|asyncio RING ROLE NAME: the programs of peer.c, in Python"""

import errno
import itertools
import signal
import sys
import time
from contextlib import contextmanager

import dmring

KIND, RING, ROLE, NAME = sys.argv[1:]
PAUSE, TIMEOUT, ID_SIZE = 0.5, 30, 10
REQUEST = b"request of peer.py"
services = itertools.cycle(NAME.split(","))
is_draining = False


def say(text):
    sys.stdout.write(text + "\n")


def ok(data=b"-"):
    say(f"ok {time.clock_gettime(time.CLOCK_BOOTTIME):.3f} {data[:ID_SIZE].decode()}")


@contextmanager
def reported():
    try:
        yield
        ok()
    except OSError as error:
        say(f"failed {error}")


@contextmanager
def gaps():
    try:
        yield
    except OSError as error:
        if error.errno != errno.EOVERFLOW:
            raise
        say("gap")


def start(ring):
    if ROLE == "subscriber":
        ring.subscribe(NAME)
    signal.signal(signal.SIGUSR1, lambda *_: None)
    say("started")


def drain(ring):
    global is_draining
    is_draining = True
    return ring.drain()


def send(ring):
    while not is_draining:
        with reported():
            if ROLE == "client":
                assert ring.call(next(services), REQUEST, TIMEOUT) == REQUEST
            else:
                ring.publish(NAME, "news", TIMEOUT)
        time.sleep(PAUSE)


def receive(ring):
    while True:
        with gaps():
            for message in ring:
                if message.kind == dmring.Kind.REQUEST:
                    ring.reply(message, message.data)
                if message.ref or message.topic:
                    ok(message.data)
            return


def run_blocking():
    with dmring.connect(RING, messages=ROLE == "subscriber",
                        services=[NAME] * (ROLE == "server")) as ring:
        signal.signal(signal.SIGTERM, lambda *_: drain(ring))
        start(ring)
        (send if ROLE in ("client", "publisher") else receive)(ring)


async def send_async(ring):
    while True:
        with reported():
            if ROLE == "client":
                assert await ring.call(next(services), REQUEST, TIMEOUT) == REQUEST
            else:
                await ring.publish(NAME, "news", TIMEOUT)
        await asyncio.sleep(PAUSE)


async def receive_async(ring):
    while True:
        with gaps():
            async for message in ring:
                if message.topic:
                    ok()
            return


async def echo(data):
    ok(data)
    return data


async def run_async():
    async with aio.connect(RING, messages=ROLE == "subscriber") as ring:
        if ROLE == "server":
            ring.serve(NAME, echo)
        work = asyncio.create_task(
            (send_async if ROLE in ("client", "publisher") else receive_async)(ring))
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, work.cancel)
        start(ring)

        try:
            await work
        except asyncio.CancelledError:
            await drain(ring)


try:
    if KIND == "blocking":
        run_blocking()
    else:
        import asyncio
        from dmring import aio
        asyncio.run(run_async())
except OSError as failure:
    print(failure, file=sys.stderr)
    sys.exit(3 if is_draining else 1)
