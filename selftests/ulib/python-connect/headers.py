# SPDX-License-Identifier: LGPL-2.1-or-later
"""Headers in both classes of rings"""
import asyncio
import errno
import pickle
import queue
from types import MappingProxyType

import dmring
from blocking import in_thread
from dmring import aio
from ktap import TIMEOUT, equal, raises
from rig import fails, in_loop

TRACE = {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "empty": "",
         "Name": " é: \udcff\t"}
LONGEST = {"x": "y" * (4096 - len("x: \n"))}


def test_messages_have_headers():
    with dmring.connect("news") as ring:
        ring.subscribe("t")
        ring.send("1", headers=TRACE)
        ring.publish("t", "2", headers=LONGEST, confirm=True)
        ring.publish("t", "3", headers={})
        ring.send("4")
        got = [ring.next(TIMEOUT) for _ in range(4)]

    equal([(m.data, m.topic, m.headers) for m in got],
          [(b"1", None, TRACE), (b"2", b"t", LONGEST), (b"3", b"t", {}), (b"4", None, {})])
    equal(got[3], dmring.Message(dmring.Kind.DATA, b"4"))
    equal(pickle.loads(pickle.dumps(got[0])).headers, TRACE)


def test_headers_may_be_any_mapping():
    with dmring.connect("news") as ring:
        ring.send("", headers=MappingProxyType(TRACE))
        equal(ring.next(TIMEOUT).headers, TRACE)


def test_each_subscription_has_its_own_copy_of_the_headers():
    popped = queue.Queue()
    with dmring.connect("news") as ring:
        for _ in range(2):
            ring.subscribe("t", lambda message: popped.put(message.headers.pop("a")))
        ring.publish("t", "", headers={"a": "1"})
        equal([popped.get(timeout=TIMEOUT) for _ in range(2)], ["1", "1"])


def test_invalid_headers_send_nothing():
    with dmring.connect("news") as ring:
        for headers in {"a b": ""}, {"": ""}, {"é": ""}, {"a": "1\nb: 2"}, {"a": "1\0"}:
            with fails(errno.EINVAL):
                ring.send("bad", headers=headers)
        with fails(errno.EMSGSIZE):
            ring.publish("t", "bad", headers={**LONGEST, "a": ""})
        with raises(TypeError, "must be str"):
            ring.send("bad", headers={"a": 1})

        ring.send("good")
        equal(ring.next(TIMEOUT).data, b"good")


@in_loop
async def test_messages_have_headers_in_asyncio():
    async with aio.connect("news") as ring:
        handled = asyncio.Queue()
        ring.subscribe("t", handled.put_nowait)
        await ring.publish("t", "1", headers=TRACE)
        await ring.send("2", headers=LONGEST, confirm=True)

        equal([(m.data, m.headers) for m in (await handled.get(), await ring.next())],
              [(b"1", TRACE), (b"2", LONGEST)])


def mirror(request):
    """Returns what answers the request: None, or something to await."""
    return request.reply(request.data, headers={"seen": str(len(request.headers)),
                                                **request.headers})


def test_requests_and_replies_have_headers():
    with dmring.connect("news") as server, dmring.connect("news") as ring:
        server.serve("s", mirror, request=True)
        for data in b"small", bytes(200000):
            reply = ring.call("s", data, headers=TRACE, reply=True)
            equal((reply.data, reply.headers), (data, {"seen": "3", **TRACE}))

        equal(ring.call("s", "only data", headers=TRACE), b"only data")
        equal(server.call("s", headers={"a": "1"}, reply=True).headers, {"seen": "1", "a": "1"})
        with raises(dmring.CallNotExecuted, "invalid header name"):
            ring.call("s", headers={"": ""})
        with raises(dmring.HandlerError, "too long"):
            ring.call("s", headers=LONGEST)


def test_a_loop_gets_and_sends_headers():
    with dmring.connect("news", services=["s"]) as server, dmring.connect("news") as ring:
        ring.call("s", "job", one_way=True, headers=TRACE)
        equal(server.next(TIMEOUT).headers, TRACE)

        call = in_thread(lambda: ring.call("s", timeout=TIMEOUT, headers=LONGEST, reply=True))
        request = server.next(TIMEOUT)
        equal((request.headers, bool(request.deadline)), (LONGEST, True))
        server.reply(request, "", headers=TRACE)
        equal(call.result().headers, TRACE)


@in_loop
async def test_requests_and_replies_have_headers_in_asyncio():
    async with aio.connect("news", services=["loop"]) as server, aio.connect("news") as ring:
        server.serve("s", mirror, request=True)
        replies = await asyncio.gather(*(ring.call("s", headers={"n": str(n)}, reply=True)
                                         for n in range(200)))
        equal([r.headers for r in replies], [{"seen": "1", "n": str(n)} for n in range(200)])

        call = asyncio.ensure_future(ring.call("loop", "data", headers=TRACE, reply=True))
        request = await server.next()
        await server.reply(request, request.data, headers=request.headers)
        equal(((await call).data, (await call).headers), (b"data", TRACE))
