# SPDX-License-Identifier: LGPL-2.1-or-later
"""Objects that a child inherits from fork() in C, which runs none of Python's hooks"""
import contextlib
import os
import signal
import subprocess
import textwrap
from pathlib import Path

import dmring
from ktap import equal, has, until
from rig import daemon, program, ringctl, says, spawn
from web import Site

PRELUDE = """
import asyncio, ctypes, os, threading, time, dmring
from dmring import aio, workers

workers.IDLE_SECONDS = 1000

def in_child(fork, check):
    if not (pid := fork()):
        try:
            print(check())
        except BaseException as error:
            print(repr(error))
        os._exit(0)
    os.waitpid(pid, 0)

def is_awake(thread):
    with open(f"/proc/self/task/{thread.native_id}/stat") as stat:
        return stat.read().split()[2] != "S"

def fork_in_c():
    # Another thread that waits for the GIL would make Python itself hang in the child.
    for _ in range(3):
        while any(map(is_awake, threading.enumerate()[1:])):
            time.sleep(0.01)
        time.sleep(0.01)
    return ctypes.PyDLL(None).fork()

def error_of(call):
    try:
        call()
    except OSError as error:
        return error.strerror
"""
APPLICATION = """
import os, dmring

ring = dmring.connect("news", messages=False)
table = dmring.Table("t", memory=True)
table.put("started", "yes")
cache = dmring.Cache("news", "values", table.get)
cache.get("started")

def application(request, start):
    verb, key, *value = request["PATH_INFO"].split("/")[1:]
    if verb == "put":
        table.put(key, *value)
        cache.invalidate(key)
    elif verb == "hurry":
        table.timeout = 0.2
        try:
            table.put(key, "")
        except dmring.TableError:
            key = "started"
        table.timeout = 100

    start("200 OK", [])
    value = cache.get(key) if verb == "put" else table[key]
    return [b"%d %d %s" % (os.getpid(), table.losses, value)]
"""


def forking(source):
    ringctl("ring add t order safe")
    return program(PRELUDE + textwrap.dedent(source))


def test_tables_are_opened_again():
    process = forking("""
        async def open_table():
            return await aio.Table("t")

        def from_threads():
            threads = [threading.Thread(target=table.put, args=(f"k{i}", "")) for i in range(8)]
            for step in threading.Thread.start, threading.Thread.join:
                list(map(step, threads))
            return len(table.get_prefix("k"))

        def grandchild():
            table.put("depth", "2")
            in_child(os.fork, lambda: table["depth"])
            return table["depth"]

        table, other = dmring.Table("t", memory=True), asyncio.run(open_table())
        table.put("a", "1")
        watch = table.watch_prefix()
        for check in (lambda: table["a"], lambda: table.put("a", "2") and table["a"],
                      lambda: asyncio.run(other.put("a", "3")) and other["a"],
                      lambda: table.lock("L").acquire(), from_threads, grandchild,
                      lambda: error_of(watch.next), lambda: dmring.Table("t")["a"]):
            in_child(fork_in_c, check)
        print(watch.next().value)""")

    for line in ("b'1'", "b'2'", "b'3'", "True", "8", "b'2'", "b'2'",
                 "the watch belongs to the parent process; create it after fork()", "b'3'", "b'2'"):
        says(process, line)


def test_ring_is_read_although_a_thread_of_the_parent_was_reading():
    process = forking("""
        def echo():
            assert error_of(lambda: ring.next(60)), "no gap"
            while not ring.has_quorum():
                time.sleep(0.01)
            ring.send("hello")
            while error_of(lambda: messages.append(ring.next(60))):
                pass
            return messages[0].data

        ring, messages = dmring.connect("news"), []
        ring.next(0)
        reader = threading.Thread(target=ring._connection.reading.acquire)
        reader.start()
        reader.join()
        in_child(fork_in_c, echo)""")
    says(process, "b'hello'")


def test_ring_serves_and_subscribes_although_a_thread_of_the_parent_was_routing():
    process = forking("""
        ring = dmring.connect("news")
        router = threading.Thread(target=ring._connection.routing.acquire)
        router.start()
        router.join()
        in_child(fork_in_c, lambda: ring.serve("s", bytes) or "serves")
        in_child(fork_in_c, lambda: ring.subscribe("t") and "subscribes")""")
    says(process, "serves")
    says(process, "subscribes")


def test_cache_starts_empty_and_gets_invalidations():
    process = forking("""
        def check():
            assert cache.stats == (0, 0, 0, 0), cache.stats
            before = cache.get("k"), cache.get("k")
            dmring.Cache("news", "c", str).invalidate("k")
            return before[0] == before[1] != parents, cache.get("k") != before[0]

        cache = dmring.Cache("news", "c", lambda key: os.urandom(8))
        for fork in os.fork, fork_in_c:
            parents = cache.get("k")
            in_child(fork, check)
            print(cache.get("k") != parents)""")

    for line in ["(True, True)", "True"] * 2:
        says(process, line)


def ask(site, path):
    pid, losses, value = site.get(path).split()
    return int(pid), int(losses), value


def is_restored():
    with contextlib.suppress(dmring.Unavailable), dmring.Table("t") as table:
        return table["started"] == b"yes"
    return False


def test_uwsgi():
    Path("/tmp/shop.py").write_text(APPLICATION, "utf-8")
    for options in "", "--threads=2":
        ringctl("ring add t order safe")
        site = Site(f"uwsgi --chdir=/tmp {options}")
        server = spawn(*site.command("shop"), pass_fds=[site.fd], stderr=subprocess.PIPE)

        equal(ask(site, "/get/started")[2], "yes")
        equal([ask(site, f"/put/k/{value}")[2] for value in "ab"], ["a", "b"])
        with daemon.stopped():
            equal(ask(site, "/hurry/late")[2], "yes")

        # The idle processes must restore the table, and the master must still be able to fork.
        daemon.kill()
        daemon.start()
        ringctl("ring add t order safe")
        until(is_restored, "the table")
        worker, losses, _ = ask(site, "/put/k/c")
        assert losses
        os.kill(worker, signal.SIGKILL)
        until(lambda: not Path(f"/proc/{worker}").exists(), "the worker's end")
        equal(ask(site, "/put/k/d")[2], "d")

        server.terminate()
        has(server.communicate()[1], 'table "t" may have lost commits')
        ringctl("ring del t")
