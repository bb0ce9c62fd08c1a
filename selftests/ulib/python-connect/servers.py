# SPDX-License-Identifier: LGPL-2.1-or-later
"""Whole programs: rolling restarts, gevent and gunicorn"""
import itertools
import signal
import socket
import sys
import threading
from http.client import HTTPConnection
from pathlib import Path

from blocking import connect, in_thread
from ktap import equal, until
from rig import MIB, daemon, is_served, program, says, spawn

RESTARTS = 10
BLOCKING = """
    import dmring, signal, time
    with dmring.connect("news", services=["s"], messages=False) as ring:
        signal.signal(signal.SIGTERM, lambda *_: ring.drain())
        for request in ring:
            print(int(request.data[:10]))
            time.sleep(0.01)
            ring.reply(request, request.data)"""
ASYNCIO = """
    import asyncio, signal
    from dmring import aio

    async def handler(data):
        print(int(data[:10]))
        return await asyncio.sleep(0.03, data)

    async def main():
        stop = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
        async with aio.connect("news", messages=False) as ring:
            ring.serve("s", handler)
            await stop.wait()

    asyncio.run(main())"""
GREENLETS = """
    from gevent import monkey
    monkey.patch_all()
    import dmring, gevent, signal

    def serve():
        requests = [server.next() for _ in range(50)]
        for request in reversed(requests):
            server.reply(request, request.data)

    def call_all():
        gevent.spawn(serve)
        calls = [gevent.spawn(ring.call, "s", str(i)) for i in range(50)]
        assert [int(call.get()) for call in calls] == list(range(50))

    def send(first):
        for i in range(first, first + 100):
            ring.send(b"%-30000d" % i, confirm=i % 50 == 0)

    ring = dmring.connect("news")
    server = dmring.connect("news", services=["s"], messages=False)
    with gevent.Timeout(0.05, False):
        ring.next()
    with gevent.Timeout(0.05, False), dmring.connect("flood", process=True) as flooded:
        flooded.send("")
        for _ in flooded:
            flooded.send("")
    print("yields")

    ring.send("unread", confirm=True)
    ring.wake()
    call_all()
    print(ring.next(), ring.next().data)

    readers = [gevent.spawn(lambda: [int(m.data[:9]) for m in ring]) for _ in range(4)]
    senders = [gevent.spawn(send, first) for first in range(0, 400, 100)]
    call_all()
    gevent.joinall(senders, raise_error=True)
    ring.flush()
    signal.signal(signal.SIGTERM, lambda *_: ring.drain())
    print("sent")
    assert sorted(i for reader in readers for i in reader.get()) == list(range(400))
    call_all()

    readers = [gevent.spawn(list, server) for _ in range(4)]
    gevent.sleep(0)
    server.close()
    gevent.joinall(readers, raise_error=True)"""
APPLICATION = """
import dmring

ring = dmring.connect("news", messages=False)

def application(request, start):
    ring.publish("visits", request["PATH_INFO"], confirm=True)
    start("200 OK", [])
    return [ring.call("s", request["PATH_INFO"])]
"""


def test_rolling_restarts_fail_no_call():
    def load(size):
        while not is_over.wait(0.01 + size / MIB / 5):
            data = str(next(numbers)).encode().ljust(size)
            assert client.call("s", data) == data

    def stop(server):
        server.terminate()
        served.extend(server.stdout)
        equal(server.wait(), 0)

    numbers, served, is_over = itertools.count(), [], threading.Event()
    with connect() as client:
        old = program(BLOCKING)
        until(lambda: is_served("s"), "the first server")
        callers = [in_thread(load, size) for size in (10, 10, 10, 50000, MIB)]
        for source in (ASYNCIO, BLOCKING) * (RESTARTS // 2):
            new = program(source)
            served.append(new.stdout.readline())
            stop(old)
            old = new

        is_over.set()
        for caller in callers:
            caller.result()
        stop(old)
    equal(sorted(map(int, served)), list(range(next(numbers))))


def test_greenlets_share_a_ring():
    process = program(GREENLETS)
    for line in "yields", "None b'unread'", "sent":
        says(process, line)
    process.terminate()
    equal(process.wait(), 0)


def get(address, path):
    connection = HTTPConnection(*address)
    connection.request("GET", path)
    return connection.getresponse().read().decode()


def visit(gunicorn, address, count):
    """All requests are in the worker at once when the log is rotated."""
    with connect("s") as server:
        pages = [in_thread(get, address, f"/{i}") for i in range(count)]
        requests = [server.next() for _ in pages]
        gunicorn.send_signal(signal.SIGUSR1)
        equal(server.next(0.1), None)
        for request in requests:
            server.reply(request, request.data)
        equal([page.result() for page in pages], [f"/{i}" for i in range(count)])


def test_gunicorn_survives_signals_and_a_restart():
    Path("/tmp/shop.py").write_text(APPLICATION, "utf-8")
    for options, count in (("--preload", 1), ("--preload --threads 4", 4), ("-k gevent", 20),
                           ("--preload -k gevent", 20)):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            gunicorn = spawn(sys.executable, "-Bm", "gunicorn", *options.split(), "--chdir=/tmp",
                             "--log-level=error", f"--bind=fd://{listener.fileno()}", "shop",
                             pass_fds=[listener.fileno()])
            visit(gunicorn, listener.getsockname(), count)
            daemon.kill()
            daemon.start()
            visit(gunicorn, listener.getsockname(), count)
