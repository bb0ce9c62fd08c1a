#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests of the Python package on a host's rings: threads, fork, request handlers. KTAP."""
import asyncio
import contextlib
import ctypes
import errno
import logging
import os
import re
import sys
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(TOP / "ulib/python"), str(TOP / "selftests/lib")]
ctypes.CDLL(str(TOP / "ulib/libdmring.so"))
ctypes.CDLL(str(TOP / "ulib/libdmring-table.so"))

import dmring  # noqa: E402
from dmring import aio  # noqa: E402
from ktap import TIMEOUT, equal, has, raises, run, select, sh  # noqa: E402

THREADS = 4


@contextlib.contextmanager
def new_ring():
    sh(f"{TOP}/ctl/ringctl ring add news order total")
    try:
        yield
    finally:
        sh(f"{TOP}/ctl/ringctl ring del news")


def in_child(function):
    child = os.fork()
    if not child:
        try:
            function()
            os._exit(0)
        finally:
            traceback.print_exc()
            os._exit(1)
    equal(os.waitpid(child, 0)[1], 0)


def test_threads_send_and_read():
    count = 500
    with dmring.Ring("news") as ring, ThreadPoolExecutor(2 * THREADS) as pool:
        def send(thread):
            for i in range(count):
                ring.send(f"{thread} {i:03}" + " " * 3000)

        def read():
            return [ring.next(TIMEOUT).data.strip() for _ in range(count)]

        readers = [pool.submit(read) for _ in range(THREADS)]
        list(pool.map(send, range(THREADS)))
        equal(sorted(data for reader in readers for data in reader.result()),
              [b"%d %03d" % (thread, i) for thread in range(THREADS) for i in range(count)])


def test_calls_delay_no_other_thread():
    with dmring.Ring("news", services=["late"], messages=False) as server, \
            dmring.Ring("news") as ring, ThreadPoolExecutor(THREADS) as pool:
        for _ in range(2):
            calls = [pool.submit(ring.call, "late", str(i), TIMEOUT) for i in range(THREADS)]
            requests = [server.next(TIMEOUT) for _ in calls]
            ring.send("meanwhile", TIMEOUT)
            equal(ring.next(TIMEOUT).data, b"meanwhile")
            for request in requests:
                server.reply(request, request.data * 2)
            equal([call.result() for call in calls], [b"00", b"11", b"22", b"33"])
        has(sh(f"{TOP}/ctl/ringctl -j ring show news"), '"members":2,')
        call = pool.submit(ring.call, "late")
        server.refuse(server.next(TIMEOUT), errno.EPERM, "not\nyou")
        with raises(PermissionError, "not you"):
            call.result()
        with raises(ProcessLookupError):
            server.call("late", timeout=TIMEOUT)    # its own request must not reach it
    has(sh(f"{TOP}/ctl/ringctl -j ring show news"), '"members":0,')


def test_close_ends_the_readers():
    with ThreadPoolExecutor(THREADS) as pool, dmring.Ring("news") as ring:
        reading = threading.Barrier(THREADS + 1, timeout=TIMEOUT)

        def read():
            return [reading.wait() for _ in ring]

        readers = [pool.submit(read) for _ in range(THREADS)]
        for _ in readers:
            ring.send("one")
        reading.wait()
        ring.close()
        equal([len(reader.result(TIMEOUT)) for reader in readers], [1] * THREADS)


def test_a_child_attaches_again():
    with dmring.Ring("news") as ring, dmring.Ring("news", services=["s"]) as server:
        ring.subscribe("kept")
        ring.subscribe("ended")
        ring.unsubscribe("ended")

        def child():
            with raises(OSError, "missed"):
                ring.next(0)
            ring.publish("ended", "unwanted")
            ring.publish("kept", "from the child")
            has(repr(ring.next(TIMEOUT)), "topic=b'kept'", "from the child")
            with raises(FileExistsError):
                server.offer("s")
            equal(server.next(0), None)

        in_child(child)
        equal(ring.next(TIMEOUT).data, b"from the child")


def test_a_child_opens_a_table_again():
    with dmring.Table("news", memory=True) as table, table.lock("lock") as lock:
        table.put("key", "parent")

        def child():
            equal(table["key"], b"parent")
            table.put("key", "child")
            assert not table.lock("lock", timeout=0).acquire()
            with table.lock("other"):
                pass

        in_child(child)
        table.sync()
        equal(table["key"], b"child")
        lock.check()


async def _handlers():
    async def handler(data):
        outcome = outcomes[int(data)][0]
        if isinstance(outcome, BaseException):
            raise outcome
        return outcome

    outcomes = [    # of the handler, and the reply or the client's errno and text
        (None, b""), ("é", "é".encode()), (bytes(1 << 20), bytes(1 << 20)),
        (bytes((1 << 20) + 1), errno.EMSGSIZE, "1048576"), (7, errno.EIO, "TypeError"),
        (ValueError("no such\nuser"), errno.EIO, "ValueError: no such user"),
        (KeyError("é" * 200), errno.EIO, "éé"), (OSError("plain"), errno.EIO, "plain"),
        (OSError(errno.EDOM, "unlucky"), errno.EDOM, "unlucky"),
        (asyncio.CancelledError(), errno.ECANCELED, "cancelled")]
    with aio.Ring("news") as server, aio.Ring("news") as client:
        server.serve("s", handler)
        for i, (_, wanted, *text) in enumerate(outcomes):
            try:
                equal(await client.call("s", str(i)), wanted)
            except OSError as error:
                equal(error.errno, wanted)
                has(error.strerror, *text)


def test_every_request_is_answered():
    logging.disable()
    asyncio.run(asyncio.wait_for(_handlers(), TIMEOUT))


async def _late_reader(topic):
    count = 3000
    with aio.Ring("news") as reader, aio.Ring("news", messages=False) as sender:
        if topic:
            reader.subscribe(topic)
            await reader.publish("hello", "")
        for i in range(count):
            await (sender.publish(topic, str(i)) if topic else sender.send(str(i)))
            await asyncio.sleep(0)
        messages = aiter(reader)
        equal([int((await anext(messages)).data) for _ in range(count)], list(range(count)))


def test_a_late_reader_loses_nothing():
    for topic in "t", None:
        asyncio.run(asyncio.wait_for(_late_reader(topic), TIMEOUT))


def test_readme_rpc():
    printed = []
    readme = (TOP / "ulib/python/README.md").read_text("utf-8")
    exec(re.findall(r"## RPC\s+```python\n(.*?)```", readme, re.S)[0], {"print": printed.append})
    equal(printed, [b"HELLO"])


def test_readme_errors():
    printed = []
    readme = (TOP / "ulib/python/README.md").read_text("utf-8")
    exec(re.findall(r"### Errors.*?```python\n(.*?)```", readme, re.S)[0],
         {"print": lambda *words: printed.append(words)})
    equal(printed, [("NOT_FOUND", "no tea", {"retry-after": "3"})])


def test_readme_subscriptions():
    printed = []
    readme = (TOP / "ulib/python/README.md").read_text("utf-8")
    exec(re.findall(r"each subscription\s+```python\n(.*?)```", readme, re.S)[0],
         {"print": lambda *words: printed.append(words)})
    equal(sorted(printed), [("audit", b"order/new"), ("order", b"book")])


sys.exit(run(select(), around=new_ring))
