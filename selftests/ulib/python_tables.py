#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests of the Python package's tables in process scope. KTAP.

    handle a <--> in-process ring <--> handle b

../services/table/python.sh has the cases that need keepers and several hosts.
"""
import asyncio
import contextlib
import contextvars
import faulthandler
import gc
import importlib.util
import itertools
import os
import signal
import subprocess
import sys
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[2] / "ulib/python"
sys.path.insert(0, str(PACKAGE))
sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))

import dmring  # noqa: E402
import ktap  # noqa: E402
from dmring import aio  # noqa: E402
from ktap import raises  # noqa: E402

names = (f"t{i}" for i in itertools.count())


@contextlib.contextmanager
def two_handles():
    with dmring.Table(next(names), create=True, process=True) as a, \
            dmring.Table(a.name, process=True) as b:
        yield a, b


def in_asyncio(test):
    async def run():
        async with aio.Table(next(names), create=True, process=True) as a, \
                await aio.Table(a.name, process=True) as b:
            await test(a, b)

    def start():
        asyncio.run(run())

    return start


def add_one(txn):
    count = int(txn.get("count", b"0")) + 1
    txn.put("count", str(count))
    return count


def elsewhere(call, *arguments):
    """Call it in a thread that is in no lock's block"""
    with ThreadPoolExecutor(1) as pool:
        return contextvars.Context().run(pool.submit, call, *arguments).result()


def refuses_writes(table):
    for write in (lambda: table.put("count", "1"), lambda: table.put("count", "1", ttl=100),
                  lambda: table.delete("count"), lambda: table.delete_prefix("c"),
                  lambda: table.transact(add_one)):
        with raises(dmring.LockLost):
            write()


def test_entries():
    """put, get, conditions, prefixes, and an exception for each kind of failure"""
    with raises(dmring.Unavailable):
        dmring.Table("missing", process=True)
    with two_handles() as (a, b):
        first = a.put("k/ä", "one", if_version=dmring.ABSENT)
        with raises(dmring.ConditionFailed):
            b.put("k/ä", "two", if_version=dmring.ABSENT)
        assert b.entry("k/ä") == ("k/ä".encode(), b"one", first, 0)
        large = bytes(range(256)) * 512
        second = b.put(b"k/\0", memoryview(large))
        a.put("l", b"")
        assert (a[b"k/\0"], a.get("l"), a.get("m"), a.get("m", b"x")) == (large, b"", None, b"x")
        assert [(e.value, e.version) for e in a.get_prefix("k/")] == \
            [(large, second), (b"one", first)]
        with raises(dmring.ConditionFailed):
            a.delete("l", if_version=first)
        with raises(ValueError, "everything"):
            a.delete_prefix("")
        assert a.delete_prefix("k/") == b.sync() == b.version
        assert [e.key for e in b.get_prefix()] == [b"l"] and "l" in b
        b.delete("l", if_version=dmring.PRESENT)
        for kind in dmring.NoSuchKey, KeyError:
            with raises(kind, "'l' does not exist"):
                b["l"]
        with raises(OSError, "too large"):
            a.put("k", large + b"x")
        with raises(TypeError):
            a.put("k", 5)
    with raises(OSError, "closed"):
        a.get("l")


def test_expiry():
    """an entry ends with its time to live, and a lease with its handle"""
    with two_handles() as (a, b), a.watch_prefix() as watch:
        a.put("long", "", ttl=1000)
        b.put("lease", "", lease=True)
        assert 900 < a.ttl("long") < 1002 and b.ttl("lease") is None and b.entry("lease").owner
        with a.transaction() as txn:
            txn.put("short", "", ttl=0.01)
        assert [watch.next().value for _ in range(3)] == [b""] * 3
        assert watch.next()[:2] == (b"short", None)
        b.close()
        assert watch.next()[:2] == (b"lease", None)


def test_transactions():
    """transactions commit, conflict and roll back; transact() loses no update"""
    with two_handles() as (a, b):
        with a.transaction() as txn:
            txn.put("x", "1")
            txn.put("y", "2")
            txn.delete("y")
            assert [e[:2] for e in txn.get_prefix()] == [(b"x", b"1")] and "x" not in a
        assert a.entry("x").version == txn.version
        with raises(dmring.ConditionFailed), a.transaction() as txn:
            txn.put("y", txn["x"])
            b.put("x", "3")
        with a.transaction() as txn:    # without a write, it cannot conflict
            b.put("x", txn["x"])
        assert a.transact(lambda txn: b.put("x", txn["x"]) and "read only") == "read only"
        with raises(dmring.NoSuchKey), a.transaction() as txn:
            txn.put("y", "")
            txn["z"]
        with a.transaction() as txn:
            txn.put("y", "")
            txn.close()
        assert a.sync() and "y" not in a
        with ThreadPoolExecutor(4) as pool:
            counts = pool.map(lambda table: table.transact(add_one), [a, b] * 50)
            assert sorted(counts) == list(range(1, 101))
        with raises(OSError, "closed"), a.transaction() as txn:
            txn.put("y", "")
            a.close()


def test_watches():
    """a watch reports whole transactions in order, resumes, and ends with close()"""
    with two_handles() as (a, b):
        with a.watch_prefix("w/") as watch:
            assert watch.next(0) is None
            b.put("other", "")
            first = b.put("w/1", "one")
            with b.transaction() as txn:
                txn.delete("w/1")
                txn.put("w/2", "two")
            rest = [(b"w/1", None, txn.version, True), (b"w/2", b"two", txn.version, False)]
            assert [watch.next(), watch.next()] == [(b"w/1", b"one", first, False), rest[0]]
        with b.watch_prefix("w/", since=watch.version) as watch:
            assert [watch.next(), watch.next()] == rest and watch.version == txn.version
            threading.Timer(0.05, b.close).start()
            assert not list(watch)
        with raises(dmring.HistoryLost):
            a.watch_prefix(since=txn.version + 1000)


def test_unread_watch():
    """a watch that is not read catches up while it can; then it stays small, and says so"""
    def write(count):
        return [a.put("k", bytes(100000)) for _ in range(count)]

    with two_handles() as (a, _), a.watch_prefix() as watch:
        versions = write(46)        # a little more than the watch keeps
        assert [watch.next().version for _ in versions] == versions
        versions, got = write(300), []
        with raises(dmring.HistoryLost, "not read fast enough"):
            got.extend(change.version for change in itertools.islice(watch, 300))
        assert got == versions[:42], len(got)


def test_locks():
    """a lock excludes threads and handles, and its tokens increase"""
    def work(table):
        with table.lock("lock") as lock:
            tokens.append(lock.token)
            table.put("count", str(int(table.get("count", b"0")) + 1))

    tokens = []
    with two_handles() as (a, b), ThreadPoolExecutor(4) as pool:
        list(pool.map(work, [a, b] * 10))
        assert a.sync() and a["count"] == b"20" and tokens == sorted(set(tokens))
        with a.lock("lock", "me", timeout=0):
            assert a["lock"] == b"me" and not b.lock("lock", timeout=0.01).acquire()
            with raises(dmring.ConditionFailed), a.lock("lock", timeout=0):
                pass
        with raises(ZeroDivisionError), a.lock("lock", timeout=0):
            1 / 0
        assert b.lock("lock").acquire()


def test_lost_locks():
    """a holder learns that its key was deleted, or that its table is being closed"""
    with two_handles() as (a, b):
        told = threading.Event()
        with raises(dmring.LockLost, "deleted"), a.lock("lock", on_lost=told.set) as lock:
            assert not lock.wait_lost(0)
            elsewhere(b.delete, "lock")
            assert lock.wait_lost() and told.wait()
            with raises(dmring.LockLost):
                a.put("lock", "late")
        assert a.put("lock", "ordinary") and a.delete("lock")
        seen = []
        lock = a.lock("lock", on_lost=lambda: seen.append("lock" in a))
        assert lock.acquire()
        a.close()
        assert seen == [True] and b.lock("lock").acquire()
        with raises(dmring.LockLost, "closed"):
            lock.check()


def test_guarded_writes():
    """all writes in the block of a lost lock fail, through any handle of its table; others work"""
    def helper():
        with lock.guard():
            refuses_writes(a)
        return a.put("helper", "")

    with two_handles() as (a, b), two_handles() as (other, _):
        with raises(dmring.LockLost), a.lock("lock") as lock:
            assert a.transact(add_one) == 1 and b.transact(add_one) == 2
            elsewhere(b.delete, "lock")
            elsewhere(a.put, "count", "10")
            refuses_writes(a)
            refuses_writes(b)
            with a.lock("inner"):
                refuses_writes(a)
            assert "inner" not in a and elsewhere(helper) and other.put("count", "1")
            with b.lock("lock"):
                assert b.transact(add_one) == 11
                refuses_writes(a)
        assert a.transact(add_one) == 12


def test_guarded_threads():
    """the threads and jobs that a block starts are guarded; a pool's other jobs are not"""
    def write_late():
        go.wait()
        refuses_writes(a)
        refused.set()

    go, refused = threading.Event(), threading.Event()
    with two_handles() as (a, b), ThreadPoolExecutor(1) as old, ThreadPoolExecutor(1) as new:
        assert old.submit(a.put, "count", "10").result()
        with raises(dmring.LockLost), a.lock("lock"):
            thread = threading.Thread(target=write_late, daemon=True)
            thread.start()
            elsewhere(b.delete, "lock")
            jobs = [pool.submit(refuses_writes, a) for pool in (old, new)]
            assert [job.exception() for job in jobs] == [None, None]

        go.set()
        thread.join()
        assert refused.is_set()
        assert [pool.submit(a.transact, add_one).result() for pool in (old, new)] == [11, 12]


def test_locks_without_a_block():
    """acquire() guards until a release in any thread, the next acquisition or the table's close"""
    with two_handles() as (a, b):
        for end in (lambda: elsewhere(release), lambda: a.lock("lock").acquire(), a.close):
            def release():
                with raises(dmring.LockLost):
                    lock.release()

            elsewhere(b.delete, "lock")
            lock = a.lock("lock")
            assert lock.acquire() and elsewhere(b.delete, "lock")
            refuses_writes(b)
            end()
            assert b.put("count", "1")


def test_locks_and_data():
    """nobody puts a held lock, its value changes through the lock, and data cannot be locked"""
    with two_handles() as (a, b):
        with a.lock("order/7") as lock:
            for put in a.put, lambda *entry: elsewhere(b.put, *entry):
                with raises(dmring.KeyInUse, "is a held lock"):
                    put("order/7", "paid")
            with raises(dmring.KeyInUse):
                a.transact(lambda txn: txn.put("order/7", txn["order/7"] + b"paid"))
            lock.update("busy")
            assert b["order/7"] == b"busy" and a.put("count", "1")
        assert "order/7" not in b and a.put("order/7", "paid")
        with raises(dmring.KeyInUse, "has data"):
            b.lock("order/7").acquire()
        assert a["order/7"] == b"paid"


def test_greenlets():
    """gevent: a lost lock fails the greenlets of its block, and no others"""
    if not importlib.util.find_spec("gevent"):
        raise ktap.Skip("gevent is not installed")
    done = subprocess.run([sys.executable, "-c", """if True:
        from gevent import monkey
        monkey.patch_all()
        from concurrent.futures import ThreadPoolExecutor
        import gevent, gevent.event, dmring

        def put(key):
            lost.wait()
            try:
                return t.put(key, "") and key
            except dmring.LockLost:
                return "lost"

        t, lost = dmring.Table("t", create=True, process=True), gevent.event.Event()
        lock, before = t.lock("lock"), gevent.spawn(put, "before")
        lock.acquire()
        inside, thread = gevent.spawn(put, "inside"), ThreadPoolExecutor().submit(put, "thread")
        t.delete("lock")
        lost.set()
        print(before.get(), inside.get(), thread.result(), put("holder"))
        """], env=os.environ | {"PYTHONPATH": str(PACKAGE)}, capture_output=True, check=False)
    assert (done.stdout, done.stderr) == (b"before lost lost lost\n", b""), done


def test_readme_recipes():
    """the README's leaders take turns, and its mirror follows them"""
    recipes, values = {}, {}
    exec((PACKAGE / "README.md").read_text("utf-8").split("```python")[-1].split("```")[0], recipes)
    with ThreadPoolExecutor(3) as pool, two_handles() as (a, b):
        first = pool.submit(recipes["lead"], a, "a")
        ktap.until(lambda: b.get("leader") == b"a")
        pool.submit(recipes["mirror"], b, "lead", values)
        pool.submit(recipes["lead"], b, "b")
        ktap.until(lambda: values == {b"leader": b"a"})
        a.close()
        ktap.until(lambda: values == {b"leader": b"b"})
        assert isinstance(first.exception(), dmring.LockLost)


def test_interrupts():
    """Ctrl-C ends the waits for a lock and a change, and leaves no lock behind"""
    with two_handles() as (a, b):
        with b.lock("lock"), a.watch_prefix("none") as watch:
            for wait in a.lock("lock").acquire, watch.next:
                with raises(KeyboardInterrupt):
                    threading.Timer(0.1, os.kill, [os.getpid(), signal.SIGINT]).start()
                    wait()
        assert a.lock("lock").acquire()


def test_forks():
    """a child has none of its parent's watches and locks, harms none, and can open a table"""
    with two_handles() as (a, _), a.watch_prefix("k") as watch, a.lock("lock") as lock:
        a.put("k", "parent")
        child = os.fork()
        if not child:
            try:
                for use in watch.next, lock.check, lock.release:
                    with raises(OSError, "parent process"):
                        use()
                a.close()
                with raises(OSError, "parent process"):
                    a.sync()
                with two_handles() as (own, _), own.lock("lock"):
                    own.put("k", "child")
                os._exit(0)
            finally:
                traceback.print_exc()
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0 and watch.next().value == b"parent"


def test_endings():
    """garbage closes its table; a program exits with writers, watches and locks at work"""
    with dmring.Table(next(names), create=True, process=True) as a, a.watch_prefix() as watch:
        b = dmring.Table(a.name, process=True)
        b.put("lease", "", lease=True)
        b.cycle = [b, b.watch_prefix()]
        del b
        assert watch.next().value == b""
        while not watch.next(0.01):
            gc.collect()
    done = subprocess.run([sys.executable, "-c", """if True:
        import threading, dmring
        t = dmring.Table("t", create=True, process=True)
        watch, unread = t.watch_prefix(), t.watch_prefix()
        t.lock("lock").acquire()
        for work in lambda: list(iter(lambda: t.put("k", ""), 0)), t.lock("lock").acquire:
            threading.Thread(target=work, daemon=True).start()
        print(len([watch.next() for _ in range(100)]))
        """], env=os.environ | {"PYTHONPATH": str(PACKAGE)}, capture_output=True, check=False)
    assert (done.returncode, done.stdout, done.stderr) == (0, b"100\n", b""), done


@in_asyncio
async def test_asyncio_writes(a, b):
    """asyncio: concurrent writes and transactions, and a watch that sees them all"""
    async def slowly(txn):
        await asyncio.sleep(0)
        return add_one(txn)

    async def follow():
        return [change[:2] async for change in watch if change.key != b"end" or watch.close()]

    watch = b.watch_prefix()
    follower = asyncio.create_task(follow())
    assert len(set(await asyncio.gather(*(a.put(f"k{i}", "v") for i in range(300))))) == 300
    counts = await asyncio.gather(*(t.transact(f) for t, f in [(a, slowly), (b, add_one)] * 10))
    assert sorted(counts) == list(range(1, 21))
    with raises(dmring.ConditionFailed):
        async with a.transaction() as txn:
            txn.put("count", txn["k0"])
            await b.delete("k0")
    await a.delete_prefix("k")
    await a.put("end", "")
    keys = [b"k%d" % i for i in range(300)]
    assert set(await follower) == {(key, value) for key in keys for value in (b"v", None)} | \
        {(b"count", b"%d" % count) for count in counts}


@in_asyncio
async def test_asyncio_locks(a, b):
    """asyncio: a loss cancels the holder's block; a cancelled task leaves no lock behind"""
    async def hold(table):
        async with table.lock("lock"):
            inside.set()
            await asyncio.Event().wait()

    inside = asyncio.Event()
    holder = asyncio.create_task(hold(a))
    await inside.wait()
    with raises(TimeoutError):
        await asyncio.wait_for(hold(b), 0.05)
    await b.delete("lock")
    with raises(dmring.LockLost):
        await holder
    inside.clear()
    holder = asyncio.create_task(hold(b))
    await inside.wait()
    holder.cancel()
    async with a.lock("lock") as lock:
        assert a.entry("lock").version == lock.token
    with raises(asyncio.CancelledError):
        await holder


@in_asyncio
async def test_asyncio_guarded_writes(a, b):
    """asyncio: the tasks of a block fail after its lock is lost, but not after it is released"""
    async def put_later(key):
        await go.wait()
        return await b.put(key, "")

    async def hold():
        async with a.lock("lock") as lock:
            await lock.update("busy")
            tasks.append(asyncio.create_task(put_later("orphan")))
            inside.set()
            await asyncio.Event().wait()

    go, inside = asyncio.Event(), asyncio.Event()
    async with a.lock("lock"):
        tasks = [asyncio.create_task(put_later("background"))]
    holder = asyncio.create_task(hold())
    await inside.wait()
    assert await b.aget("lock") == b"busy" and await a.delete("lock")
    with raises(dmring.LockLost):
        await holder

    go.set()
    assert await tasks[0] and await put_later("unrelated")
    with raises(dmring.LockLost):
        await tasks[1]
    assert [entry.key for entry in await a.aget_prefix()] == [b"background", b"unrelated"]


@in_asyncio
async def test_asyncio_writes_beside_a_release(a, b):
    """asyncio: a release fails no write that a task of the block has in flight"""
    for turn in range(30):
        async with a.lock("lock"):
            puts = [asyncio.create_task(b.put(f"{turn}/{i}", "")) for i in range(20)]
            await asyncio.sleep(0)
        await asyncio.gather(*puts)
    assert len(await a.aget_prefix()) == 600


@contextlib.contextmanager
def watchdog():
    faulthandler.dump_traceback_later(ktap.TIMEOUT, exit=True)
    yield


signal.signal(signal.SIGINT, signal.default_int_handler)    # ignored in background jobs
sys.exit(ktap.run(ktap.select(), around=watchdog))
