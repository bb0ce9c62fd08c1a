# SPDX-License-Identifier: LGPL-2.1-or-later
"""Handlers and subscriptions of a blocking Ring, in threads and under gevent"""
import errno
import multiprocessing
import queue
import signal
import sys
import threading
from itertools import islice

import dmring
from blocking import connect, echo, in_thread
from handlers import fails_as, user
from ktap import TIMEOUT, equal, raises, sh, until
from rig import MIB, daemon, fails, is_served, logged, needs, program, says
from subscriptions import topics

GREENLETS = """
    from gevent import monkey
    monkey.patch_all()
    import contextvars, dmring, gevent, gevent.event, logging, signal

    logging.disable()
    user = contextvars.ContextVar("user", default="nobody")
    handled, all_run = [], gevent.event.Event()

    def handler(name):
        found = user.get()
        user.set(name)
        handled.append(name)
        if len(handled) == 20:
            all_run.set()
        all_run.wait()
        return found + " " + ring.call("left").decode()

    with dmring.connect("news") as ring, dmring.connect("news", messages=False) as other:
        signal.signal(signal.SIGTERM, lambda *_: ring.drain())
        ring.serve("s", handler)
        other.serve("left", lambda request: str(round(request.time_left(), -3)), request=True)
        calls = [gevent.spawn(other.call, "s", str(i), 5000) for i in range(200)]
        print(*{call.get().decode() for call in calls})

        seen = []
        ring.subscribe("a", lambda message: seen.append(int(message.data)) or 1 / len(seen[1:]))
        reader = gevent.spawn(lambda messages: [int(m.data) for m in messages], ring.subscribe("b"))
        for i in range(3000):
            other.publish("ab"[i % 2], str(i))
        other.flush()
        print("sent")
        ring.serve_forever()
        assert (seen, reader.get()) == (list(range(0, 3000, 2)), list(range(1, 3000, 2)))"""


def numbers(messages, count):
    return [int(message.data) for message in islice(messages, count)]


def test_each_subscription_gets_its_own_messages():
    def handle(message):
        handled.append((int(message.data), user.get()))
        user.set("an earlier message")
        sys.exit("a bug in the handler") if len(handled) == 1 else 1 / (len(handled) - 2)

    handled = []
    with dmring.connect("news") as ring, connect() as sender:
        ring.subscribe("plain")
        own = in_thread(numbers, ring, 301)
        a, b = ring.subscribe("a"), ring.subscribe("b/", prefix=True)
        sender.send("-1")
        readers = [in_thread(numbers, iter(each), 300) for each in (a, b)]
        ring.subscribe("a", handle)

        for i in range(900):
            sender.publish(("a", "b/x", "plain")[i % 3], str(i))
        equal([each.result() for each in (*readers, own)],
              [list(range(0, 900, 3)), list(range(1, 900, 3)), [-1, *range(2, 900, 3)]])
        ring.wake()
        equal((ring.next(), a.next(0.01), ring.next(0)), (None, None, None))
        ring.drain()
    equal(handled, [(i, "nobody") for i in range(0, 900, 3)])
    equal(logged('handler of topic "a" has failed'), 2)


def test_the_first_read_of_a_subscription_misses_nothing():
    with dmring.connect("news") as ring:
        with ring.subscribe("own") as subscription:
            for data in "taken", "waiting":
                ring.publish("own", data)
            ring.send("broadcast")
            equal(ring.next().data, b"taken")
            equal([subscription.next().data for _ in range(2)], [b"taken", b"waiting"])
            equal(ring.next().data, b"broadcast")
            reader = in_thread(list, subscription)
        equal((reader.result(), "own" in topics()), ([], False))


def test_a_stuck_subscription_harms_no_other():
    gaps, may_go_on = [], threading.Event()
    with dmring.connect("news") as ring, connect() as sender:
        ring.subscribe("bulk", lambda _: may_go_on.wait(), on_gap=gaps.append)
        reader = in_thread(numbers, iter(ring.subscribe("t")), 80)
        for i in range(80):
            sender.publish("bulk", bytes(MIB // 2), confirm=True)
            sender.publish("t", str(i))
        equal(reader.result(), list(range(80)))

        may_go_on.set()
        ring.drain()
    equal([gap.errno for gap in gaps], [errno.EOVERFLOW])


def test_handlers_survive_a_restart():
    seen = queue.SimpleQueue()
    with dmring.connect("news") as ring, connect() as client:
        ring.subscribe("t", lambda message: seen.put(message.data), on_gap=seen.put)
        ring.serve("s", bytes.upper)
        equal(ring.call("s", "own"), b"OWN")
        subscription = ring.subscribe("t")
        daemon.kill()
        daemon.start()

        with fails(errno.EOVERFLOW):
            subscription.next()
        equal(seen.get().errno, errno.EOVERFLOW)
        until(ring.has_quorum, "the connection")
        equal(client.call("s", "again"), b"AGAIN")
        client.publish("t", "again")
        until(lambda: seen.get() == b"again")


def test_request_handlers():
    def handler(name):
        found = user.get()
        user.set(name.decode())
        all_run.wait()
        return found + " " + server.call("left").decode()

    all_run = threading.Barrier(4, timeout=TIMEOUT)
    with connect() as server, connect() as backend, connect() as client:
        server.serve("s", handler)
        server.serve("nested", lambda _: server.call("missing"))
        backend.serve("left", lambda request: str(round(request.time_left(), -3)), request=True)
        for _ in range(5):
            calls = [in_thread(client.call, "s", str(i), 5000) for i in range(4)]
            equal({call.result() for call in calls}, {b"nobody 5000.0"})

        with fails_as(dmring.HandlerError, OSError, errno.EREMOTEIO, "nobody serves"):
            client.call("nested")
        equal(logged('service "nested" has failed'), 1)
        with raises(TypeError, "coroutine"):
            server.serve("t", dmring.aio.Ring.drain)


def test_the_loop_serves_beside_handlers():
    with connect("echo") as server, connect() as client:
        loop = in_thread(echo, server)
        server.serve("s", bytes.upper)
        equal([client.call(service, "x") for service in ("echo", "s")], [b"x", b"X"])
        server.drain()
        equal(loop.result(), None)


def test_a_request_is_answered_later_and_drained():
    kept = queue.SimpleQueue()
    with connect() as server, connect() as client:
        server.serve("s", kept.put, request=True)
        dropped = in_thread(client.call, "s")
        kept.get()
        with fails_as(dmring.HandlerError, OSError, errno.EIO, "without an answer"):
            dropped.result()

        call, request = in_thread(client.call, "s"), kept.get()
        drain = in_thread(server.drain)
        until(lambda: not is_served("s"), "the withdrawal")
        assert not drain.done()
        request.reply("late")
        equal((call.result(), drain.result()), (b"late", None))


def test_serve_forever_ends_after_a_drain():
    def handler(data):
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
        until(lambda: not is_served("s"), "the withdrawal")
        server.drain()
        handled.append(data)
        return sh("grep SigBlk /proc/self/status")

    handled = []
    signal.signal(signal.SIGUSR1, lambda *_: server.drain())
    with connect() as server, connect() as client:
        server.serve("s", handler)
        call = in_thread(client.call, "s", "last")
        server.serve_forever()
        equal((handled, int(call.result().split()[1], 16)), ([b"last"], 0))


def test_a_child_runs_the_handlers_once_it_serves():
    def child():
        ring.publish("ready", "")
        may_serve.wait()
        ring.serve_forever()

    context = multiprocessing.get_context("fork")
    may_serve = context.Event()
    with dmring.connect("news") as ring, dmring.connect("news") as client:
        ring.serve("s", lambda _: multiprocessing.current_process().name)
        ready = client.subscribe("ready")
        process = context.Process(target=child, daemon=True, name="child")
        process.start()
        ready.next()
        equal({client.call("s") for _ in range(20)}, {b"MainProcess"})

        may_serve.set()
        until(lambda: client.call("s") == b"child", "the child's reply")
        process.kill()


def test_greenlets_run_the_handlers():
    needs("gevent")
    process = program(GREENLETS)
    for line in "nobody 5000.0", "sent":
        says(process, line)
    process.terminate()
    equal(process.wait(), 0)
