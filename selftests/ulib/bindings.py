#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests of the Python package in process scope: messages, topics, requests, asyncio. KTAP."""
import asyncio
import contextlib
import dataclasses
import errno
import io
import logging
import os
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "ulib/python"))
sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))

import dmring  # noqa: E402
import ktap  # noqa: E402
from dmring import aio  # noqa: E402


def test_messages() -> None:
    """messages of any length, and timeouts"""
    with dmring.Ring("m", process=True) as a, dmring.Ring("m", process=True, echo=False) as b:
        a.send(b"one")
        b.send(memoryview(b"two" * 100000))
        got = [a.next(0), a.next(), b.next(), b.next(0.01)]
        assert [m and m.data for m in got] == [b"one", b"two" * 100000, b"one", None]
        b.wake()
        assert not list(b)
    try:
        a.send(b"")
    except OSError as failed:
        assert failed.errno == errno.EINVAL
    else:
        raise AssertionError("a closed ring accepted a message")


def errno_of(function, *args, **options) -> int:
    """Return the errno that the call raises, or 0"""
    try:
        function(*args, **options)
    except OSError as failed:
        return failed.errno
    return 0


def test_topics() -> None:
    """exact topics, prefixes, binary topics and their errors"""
    with dmring.Ring("t", process=True) as a, dmring.Ring("t", process=True) as b:
        a.subscribe("é")
        a.subscribe(b"\0", prefix=True)
        b.publish("é".encode(), b"1")
        b.publish("éé", b"unwanted")
        b.publish(bytearray(b"\0\xff\0"), memoryview(b"2345").cast("I"))
        b.send(b"6")
        assert errno_of(a.subscribe, "é") == errno.EEXIST
        assert errno_of(a.unsubscribe, "é", prefix=True) == errno.ENOENT
        assert errno_of(b.publish, "", b"") == errno.EINVAL
        assert errno_of(b.publish, "é" * 128, b"") == errno.ENAMETOOLONG
        a.unsubscribe(b"\0", prefix=True)
        b.publish(b"\0", b"late")
        data = dmring.Kind.DATA
        assert list(iter(lambda: a.next(0), None)) == [
            dmring.Message(data, b"1", topic="é".encode()),
            dmring.Message(data, b"2345", topic=b"\0\xff\0"), dmring.Message(data, b"6")]
        assert [b.next(0), b.next(0)] == [dmring.Message(data, b"6"), None]


def test_message_fields() -> None:
    """a request has each value in its own field; a copy keeps them, and none can be changed"""
    with dmring.Ring("f", process=True) as server, dmring.Ring("f", process=True) as client, \
            ThreadPoolExecutor() as pool:
        number = [server.offer(name) for name in "abc"][-1]
        began = time.monotonic()
        call = pool.submit(client.call, "c", "text", 100, headers={"a": "1"})
        request = server.next()
        server.reply(request, "")
        call.result()

    for m in request, dataclasses.replace(request, ref=1):
        assert type(m) is dmring.Message and m.kind is dmring.Kind.REQUEST and m.ref
        assert (m.data, m.service, m.error, m.topic) == (b"text", number, 0, None)
        assert m.headers == {"a": "1"} and began + 99 < m.deadline < time.monotonic() + 101
    with ktap.raises(AttributeError):
        request.data = b""


def test_requests() -> None:
    """requests to a server in another thread"""
    with dmring.Ring("r", process=True, services=["twice"]) as server, \
            dmring.Ring("r", process=True) as client:
        def serve() -> None:
            for m in server:
                if m.data == b"no":
                    server.refuse(m, errno.EPERM)
                else:
                    server.reply(m, m.data * 2)
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            assert client.call("twice", b"abc", 10) == b"abcabc"
            try:
                client.call("twice", b"no", 10)
            except PermissionError as failed:
                assert "refused" in failed.strerror
            else:
                raise AssertionError("not refused")
        finally:
            server.wake()
            thread.join()
        assert errno_of(client.call, "none") == errno.ESRCH
        assert errno_of(client.call, "none", bytes((1 << 20) + 1)) == errno.EMSGSIZE


async def _many() -> None:
    async def twice(data: bytes) -> bytes:
        await asyncio.sleep(0.001 if data[-1:] in b"05" else 0)
        if data == b"13":
            raise OSError(errno.EDOM, "unlucky")
        return data * 2

    with aio.Ring("a", process=True) as server, aio.Ring("a", process=True) as client:
        server.serve("twice", twice)
        server.offer("never")
        # more requests than may be in flight
        asked = [client.call("twice", b"%d" % i, 30) for i in range(3000)]
        replies = await asyncio.gather(*asked, return_exceptions=True)
        for i, reply in enumerate(replies):
            if i == 13:
                assert isinstance(reply, OSError) and reply.errno == errno.EDOM, reply
            else:
                assert reply == b"%d" % i * 2, (i, reply)
        try:
            await client.call("never", b"", 0.05)
        except TimeoutError:
            pass
        else:
            raise AssertionError("no deadline")
        try:
            await client.call("none")
        except ProcessLookupError as failed:
            assert "nobody serves" in failed.strerror
        else:
            raise AssertionError("a call without a server succeeded")


async def _stream() -> None:
    count = 5000        # more than the queues can hold

    async def talk(ring: aio.Ring) -> None:
        for i in range(count):
            await ring.send(b"%d" % i)

    with aio.Ring("s", process=True) as reader, \
            aio.Ring("s", process=True, messages=False) as sender:
        task = asyncio.create_task(talk(sender))
        want = 0
        async for message in reader:
            assert message.data == b"%d" % want, (want, message)
            want += 1
            if want == count:
                reader.close()
        await task


async def _topics() -> None:
    count = 3000        # more than the queues can hold

    async def talk(ring: aio.Ring) -> None:
        for i in range(count):
            await ring.publish("other", b"unwanted")
            await ring.publish(f"n/{i}", b"%d" % i)

    with aio.Ring("at", process=True) as reader, \
            aio.Ring("at", process=True, messages=False) as sender:
        reader.subscribe("n/", prefix=True)
        task = asyncio.create_task(talk(sender))
        got = []
        async for message in reader:
            got.append((message.topic, message.data))
            if len(got) == count:
                reader.close()
        await task
        assert got == [(b"n/%d" % i, b"%d" % i) for i in range(count)]


async def _unread() -> None:
    """A server that never reads its broadcast messages"""
    async def echo(data: bytes) -> bytes:
        return data

    with aio.Ring("d", process=True) as server, aio.Ring("d", process=True) as client:
        server.serve("echo", echo)
        for i in range(3000):
            await client.send(bytes(8000))
            await asyncio.sleep(0)
        assert await client.call("echo", b"still there", 10) == b"still there"
        with ktap.raises(OSError, "dropped"):
            await anext(aiter(server))
        assert (await anext(aiter(server))).data == bytes(8000)


def test_asyncio_unread() -> None:
    """asyncio: unread messages do not block senders, and a late reader is told of the gap"""
    with contextlib.redirect_stderr(io.StringIO()) as log:
        logging.basicConfig(stream=log, force=True)
        asyncio.run(asyncio.wait_for(_unread(), 60))
    ktap.equal(log.getvalue(), "")


def test_asyncio_requests() -> None:
    """asyncio: thousands of requests at once, each with its own reply"""
    asyncio.run(asyncio.wait_for(_many(), 60))


def test_asyncio_messages() -> None:
    """asyncio: messages arrive in order until close()"""
    asyncio.run(asyncio.wait_for(_stream(), 60))


def test_asyncio_topics() -> None:
    """asyncio: a subscriber gets its topics in order, and the publisher waits for it"""
    asyncio.run(asyncio.wait_for(_topics(), 60))


def test_signals() -> None:
    """no thread of the library takes a signal that the program blocks later"""
    with dmring.Ring("signals", process=True):
        signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
        os.kill(os.getpid(), signal.SIGTERM)
        assert signal.sigtimedwait({signal.SIGTERM}, 60)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGTERM})


sys.exit(ktap.run(ktap.select()))
