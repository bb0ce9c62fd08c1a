# SPDX-License-Identifier: LGPL-2.1-or-later
"""dmring.connect()"""
import errno
import multiprocessing
import os
import re
import signal
import threading
import time
from concurrent.futures import Future

import dmring
from dmring.workers import settle
from ktap import ROOT, TIMEOUT, equal, raises, sh, until
from rig import MIB, daemon, fails, is_served, logged, program, ringctl, says, times_out


def in_thread(function, *args, **options):
    """Unlike those of a pool, this thread does not keep a failed test from ending."""
    future = Future()
    threading.Thread(target=settle, args=[future, lambda: function(*args, **options)],
                     daemon=True).start()
    return future


def connect(*services):
    return dmring.connect("news", services=services, messages=False)


def echo(ring):
    for request in ring:
        ring.reply(request, request.data)


def test_the_readme_loop_survives_a_pause():
    readme = (ROOT / "ulib/python/README.md").read_text("utf-8")
    reader = program('import dmring, errno\nring = dmring.connect("news")\n'
                     'def load_state(): print("loaded")\n'
                     'def apply(message): message.data == b"last" and ring.drain()\n'
                     + re.findall(r"## Gaps.*?```python\n(.*?)```", readme, re.S)[0])
    says(reader, "loaded")
    with connect() as ring:
        reader.send_signal(signal.SIGSTOP)
        for _ in range(24):
            ring.send(bytes(MIB))
        ring.flush()

        reader.send_signal(signal.SIGCONT)
        says(reader, "loaded")
        ring.send("last")
    equal(reader.wait(), 0)


def test_a_thread_calls_the_service_of_its_own_ring():
    with dmring.connect("news", services=["echo"]) as ring, connect() as client:
        with fails(errno.ESRCH):
            ring.call("echo")

        in_thread(echo, ring)
        equal(client.call("echo", "the thread reads"), b"the thread reads")
        equal(ring.call("echo", "own"), b"own")


def test_a_thread_serves_the_call_of_its_own_ring_beside_a_handler():
    def count_members():
        for request in ring:
            ring.reply(request, str(ringctl("-j member show news").count('"id":')))

    with connect("members") as ring:
        ring.serve("upper", bytes.upper)
        in_thread(count_members)
        with connect() as client:
            equal(client.call("members"), b"2")
        equal(ring.call("members"), b"1")


def test_the_constructor_connects():
    with dmring.Ring("late", services=["echo"]) as server, dmring.Ring("late") as client:
        in_thread(echo, server)
        ringctl("ring add late")
        server.wait_connected()
        data = os.urandom(MIB)
        equal(client.call("echo", data), data)


def test_a_restart_is_survived_and_logged():
    with connect("echo") as server, connect() as client, dmring.connect("news") as reader:
        reader.subscribe("topic")
        in_thread(echo, server)
        daemon.kill()
        until(lambda: logged("not connected"), "the idle server's warning")
        assert not server.connected

        daemon.start()
        with fails(errno.EOVERFLOW):
            reader.next()
        client.publish("topic", "again")
        equal(reader.next().data, b"again")
        equal(client.call("echo", "again"), b"again")
        until(lambda: logged("now connected") == 3, "a line from each")
        equal((server.connected, server.reconnects), (True, 1))


def test_it_waits_for_the_daemon():
    daemon.kill()
    with connect("echo") as server, connect() as client:
        equal(logged("not connected"), 2)
        with raises(TimeoutError, "dmring-host"):
            client.wait_connected(0.05)
        with raises(TimeoutError, "dmring-host"):
            client.send("early", 0.05)

        in_thread(echo, server)
        call = in_thread(client.call, "echo", "early")
        daemon.start()
        client.wait_connected()
        equal(call.result(), b"early")


def test_close_ends_the_waits_for_a_missing_ring():
    with dmring.connect("missing") as ring:
        waits = [in_thread(ring.send, ""), in_thread(ring.call, "s"),
                 in_thread(ring.wait_connected)]
        equal(ring.next(0.1), None)
    for wait in waits:
        with raises(OSError, "closed"):
            wait.result()


def test_an_eviction_by_hand_is_final():
    with connect() as ring:
        ringctl("member evict news " + re.findall(r'"id":(\d+)', ringctl("-j member show news"))[0])
        for function in ring.next, ring.wait_connected, lambda: ring.call("s"):
            with fails(errno.ENOTCONN):
                function()


def test_timeouts_with_a_stopped_daemon():
    with dmring.connect("news") as ring, daemon.stopped():
        equal(ring.next(0.1), None)
        with times_out():
            ring.call("s", timeout=0.1)
        with times_out():
            ring.send("", 0.1, confirm=True)
        with times_out():
            ring.flush(0.1)
        with times_out():
            for _ in range(100):
                ring.publish("t", bytes(20000), 0.1)
        with times_out():
            ring.drain(0.1)


def test_a_program_starts_and_ends_with_a_stopped_daemon():
    with daemon.stopped(), times_out(), dmring.connect("news", services=["s"]) as ring:
        ring.subscribe("t")
        ring.wait_connected(0.1)
    equal(logged("does not answer"), 1)


def test_a_signal_loses_no_call_and_ctrl_c_ends_it():
    with connect("s") as server:
        client = program("""
            import dmring, signal
            signal.signal(signal.SIGUSR1, lambda *_: print("rotated"))
            signal.signal(signal.SIGINT, signal.default_int_handler)
            ring = dmring.connect("news")
            print(ring.call("s").decode())
            try:
                ring.call("s")
            except KeyboardInterrupt:
                print(ring.call("s").decode())""")
        request = server.next()
        for _ in range(3):
            client.send_signal(signal.SIGUSR1)
            says(client, "rotated")
        server.reply(request, "first")
        says(client, "first")

        interrupted = server.next()
        client.send_signal(signal.SIGINT)
        request = server.next()
        server.reply(interrupted, "second")
        server.reply(request, "third")
        says(client, "third")


def test_a_child_that_publishes_does_not_serve():
    def child():
        server.publish("t", "from the child")
        time.sleep(TIMEOUT)

    with dmring.connect("news", services=["echo"]) as server, dmring.connect("news") as client:
        client.subscribe("t")
        in_thread(echo, server)
        process = multiprocessing.get_context("fork").Process(target=child, daemon=True)
        process.start()
        equal(client.next().data, b"from the child")
        equal([int(client.call("echo", str(i))) for i in range(20)], list(range(20)))
        process.kill()
        server.drain()


def test_large_requests_and_replies():
    with connect("echo") as server, connect() as client:
        in_thread(echo, server)
        data = os.urandom(MIB)
        equal(client.call("echo", data, float("inf")), data)
        with fails(errno.EMSGSIZE):
            client.call("echo", data + b"!")


def test_expired_requests_are_skipped():
    with connect("s") as server, connect() as client:
        for _ in range(5):
            with times_out():
                client.call("s", "expired", 0.02)
        in_thread(client.call, "s", "fresh")
        equal(server.next().data, b"fresh")


def test_withdraw():
    with connect("s") as server, connect() as client:
        call = in_thread(client.call, "s")
        request = server.next()
        server.withdraw("s")
        with fails(errno.ESRCH):
            client.call("s")
        with fails(errno.ENOENT):
            server.withdraw("s")
        server.reply(request, "late")
        equal(call.result(), b"late")


def test_drain_waits_for_another_thread():
    def serve(requests):
        for request in requests():
            has_begun.set()
            may_reply.wait()
            server.reply(request, "done")

    for requests in lambda: server, lambda: iter(server.next, None):
        has_begun, may_reply = threading.Event(), threading.Event()
        with connect("s") as server, connect() as client:
            loop, call = in_thread(serve, requests), in_thread(client.call, "s")
            has_begun.wait()
            drain = in_thread(server.drain)
            until(lambda: not is_served("s"), "the withdrawal")
            assert not drain.done()

            may_reply.set()
            equal([each.result() for each in (drain, loop, call)], [None, None, b"done"])
            with fails(errno.ESHUTDOWN):
                server.next(1)


def test_drain_after_the_loop_waits_for_the_replies():
    def reply_late():
        until(lambda: not is_served("s"), "the withdrawal")
        server.reply(request, "done")

    with connect("s") as server, connect() as client:
        call = in_thread(client.call, "s")
        request = next(iter(server))
        in_thread(reply_late)
        server.drain()
        server.close()
        equal(call.result(), b"done")


def test_drain_in_a_signal_handler_does_not_wait():
    for handler in lambda *_: server.drain(), lambda number, frame: server.drain():
        signal.signal(signal.SIGUSR1, handler)
        with connect("s") as server, connect() as client:
            call = in_thread(client.call, "s")
            request = next(iter(server))
            signal.raise_signal(signal.SIGUSR1)
            server.reply(request, "done")
            equal((list(server), call.result()), ([], b"done"))


def test_a_drain_times_out():
    with connect("s") as server, connect() as client:
        in_thread(client.call, "s")
        with raises(TimeoutError, "drain has timed out"):
            for _ in server:
                server.drain(0.1)


def test_a_str_is_one_service():
    with dmring.connect("news", services="mail"):
        equal([name for name in ("mail", *"mail") if is_served(name)], ["mail"])


def test_a_request_has_its_deadline():
    with connect("s") as server, connect() as client:
        began = time.monotonic()
        in_thread(client.call, "s", timeout=100)
        assert began + 99.9 < server.next().deadline < time.monotonic() + 100.1
        in_thread(client.call, "s")
        equal(server.next().deadline, None)
        server.close()


def test_the_answer_to_a_one_way_request_is_dropped():
    with connect("s") as server:
        sh(f"echo job | {ROOT}/ctl/ringctl send news service s")
        request = server.next()
        equal((request.data.strip(), request.ref), (b"job", 0))
        server.reply(request, "unwanted")
        server.refuse(request, errno.EPERM)
