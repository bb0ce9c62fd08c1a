# SPDX-License-Identifier: LGPL-2.1-or-later
"""dmring.Cache on one host. Two caches with one topic stand for two processes."""
import asyncio
import contextlib
import errno
import gc
import json
import os
import queue
import sys
import threading
import time
import uuid
import weakref
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import dmring
from dmring import aio
from ktap import ROOT, TIMEOUT, Skip, equal, has, raises, sh, until
from rig import LATE, daemon, eventually, fails, in_loop, logged, program, ringctl, says, times_out

FREEZEGUN = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring")) / "freezegun"
GREENLETS = """
    import dmring
    cache = dmring.Cache("news", "c", lambda key: load(key))    # as with --preload
    from gevent import monkey
    monkey.patch_all()
    import gevent, gevent.queue

    def load(key):
        started.put(key)
        return values.get()

    started, values = gevent.queue.Queue(), gevent.queue.Queue()
    early = [gevent.spawn(cache.get, "k") for _ in range(20)]
    started.get()
    with gevent.Timeout(60):
        while cache.stats.hits < 19:    # the others may still sleep until the cache is connected
            gevent.sleep(0.001)
    gevent.wait([gevent.spawn(cache.invalidate, key) for key in "abck"])
    values.put("old")
    values.put("new")
    print({each.get() for each in early}, cache.get("k"), cache.get("k"))

    with gevent.Timeout(0.01, False):
        cache.get("slow")
    values.put("again")
    print(cache.get("slow"))"""


class Source:
    """Each load returns a new number."""

    def __init__(self):
        self.loads = []

    def __call__(self, key):
        self.loads.append(key)
        return len(self.loads)


class Gate:
    """A loader that returns or raises what the test gives it"""

    def __init__(self):
        self.started = queue.SimpleQueue()

    def __call__(self, key):
        self.started.put(outcome := queue.SimpleQueue())
        if isinstance(value := outcome.get(timeout=TIMEOUT), Exception):
            raise value
        return value

    def next_load(self):
        return self.started.get(timeout=TIMEOUT)


@contextlib.contextmanager
def two_caches(loader, **options):
    with dmring.Cache("news", "c", loader, **options) as a, \
            dmring.Cache("news", "c", loader, **options) as b:
        yield a, b


@contextlib.contextmanager
def clock():
    """Append seconds to the list to move time.monotonic() on."""
    steps, real = [], time.monotonic
    with mock.patch("time.monotonic", lambda: real() + sum(steps)):
        yield steps


def is_cached(cache, key="probe"):
    return cache.get(key) == cache.get(key)


def test_invalidations_reach_all_caches_of_the_topic():
    keys = ["ä", b"\xff", 7, uuid.UUID(int=1), ("a", 1, None), "long" * 500000]
    with two_caches(Source()) as (a, b), dmring.Cache("news", "other", Source()) as other:
        for key in keys:
            before = a.get(key), b.get(key), b.get("kept"), other.get(key)
            equal((a.get(key), b.get(key)), before[:2])
            a.invalidate(key)
            assert a.get(key) > before[0] and b.get(key) > before[1]
            equal((b.get("kept"), other.get(key)), before[2:])

        before = b.get(7)
        sh(f"echo 7 | {ROOT}/ctl/ringctl send news topic c")
        assert b.get(7) > before
        assert b.get(("a:b", "c")) != b.get(("a", "b:c"))

        a.invalidate_all()
        b.get("last")
        equal((a.stats.size, b.stats.size), (0, 1))


def test_bad_arguments():
    for kind, topic, loader, options in ((ValueError, "", str, {}), (TypeError, "c", None, {}),
                                         (ValueError, "c" * 256, str, {}),
                                         (ValueError, "c", str, {"maxsize": 0}),
                                         (ValueError, "c", str, {"ttl": 0})):
        with raises(kind):
            dmring.Cache("news", topic, loader, **options)

    with dmring.Cache("news", "c", asyncio.sleep) as cache:
        with raises(TypeError, "not float"):
            cache.get(1.5)
        with raises(TypeError, "aget"):
            cache.get(0)
    for use in cache.get, cache.invalidate:
        with raises(OSError, "closed"):
            use(0)

    with dmring.Cache("long" * 10, "c", Source()) as cache:
        equal((cache.get(1), cache.get(1), logged("is bypassed")), (1, 2, 1))
        with fails(errno.ENAMETOOLONG):
            cache.invalidate(1)


def test_size_and_age_are_bounded():
    with two_caches(source := Source(), maxsize=2, ttl=1000) as (cache, _), clock() as steps:
        for key in "abacab":
            cache.get(key)
        equal((source.loads, cache.stats), (list("abcb"), (2, 4, 0, 2)))

        steps.append(1000)
        equal([cache.get("b"), cache.get("b")], [5, 5])


def test_ttl_follows_freezegun():
    if not FREEZEGUN.exists():
        raise Skip("freezegun is missing; run tools/setup check-all")
    with mock.patch("sys.path", [str(FREEZEGUN), *sys.path]):
        from freezegun import freeze_time

    async def get(cache):
        return await cache.aget("k")

    with freeze_time("2020-01-01") as frozen, ThreadPoolExecutor() as pool, \
            dmring.Cache("news", "c", Source(), ttl=60) as cache:
        equal(asyncio.run(get(cache)), 1)
        frozen.tick(59)
        equal((cache.get("k"), pool.submit(cache.get, "k").result()), (1, 1))
        frozen.tick(1)
        equal((cache.get("k"), cache.get("k")), (2, 2))
        asyncio.run(cache.ainvalidate("k"))
        equal(cache.get("k"), 3)


def test_keys_have_the_text_of_release_1_4():
    texts = {"ä": "ä".encode(), "\ud800": b"\xed\xa0\x80", b"\xff": b"\xff", 0: b"0", -7: b"-7",
             2**63 - 1: b"%d" % (2**63 - 1), 2**70: b"%d" % 2**70, True: b"1", None: b"None",
             ("a", 10, b"c"): b"a:10:c", ("a", (1, None)): b"a:1:None", "x" * 257: b"x" * 257,
             ("x" * 256, ""): b"x" * 256 + b":", uuid.UUID(int=0): str(uuid.UUID(int=0)).encode()}
    with dmring.Cache("news", "c", Source()) as cache, dmring.connect("news") as ring:
        ring.subscribe("c")
        for key, text in texts.items():
            cache.invalidate(key)
            equal(ring.next(TIMEOUT).data, text)

        equal([cache.get(key) for key in (7, "7", "7", 7)], [1, 2, 2, 3])
        equal(cache.stats, (1, 3, 0, 1))


def test_values_and_caches_are_freed():
    class Value:
        def __init__(self, key):
            self.cycle = cache

    cache = dmring.Cache("news", "c", Value, maxsize=2)
    evicted, invalidated, last = (weakref.ref(cache.get(key)) for key in "abc")
    dmring.Cache("news", "c", str).invalidate("b")
    cache.get("c")
    equal((evicted(), invalidated(), bool(last())), (None, None, True))

    cache = None
    gc.collect()
    equal(last(), None)
    until(lambda: "c" not in ringctl("topic show news").split(), "the end of the subscription")


def test_unrelated_messages_do_not_affect_a_cache():
    with dmring.Cache("news", "c", Source()) as cache, \
            dmring.connect("news", messages=False) as ring:
        cache.get("k")
        for _ in range(3):
            for _ in range(6000):
                ring.send(bytes(1000), timeout=TIMEOUT)
            ring.flush()
            cache.get("k")
        equal(cache.stats, (3, 1, 0, 1))


def test_loader_may_use_its_own_cache():
    def load(key):
        return cache.get(key) + 1 if next(depths) == 0 else 1

    depths = iter(range(2))
    with dmring.Cache("news", "c", load) as cache:
        equal((cache.get("k"), cache.get("k"), cache.stats), (2, 2, (1, 2, 0, 1)))


def test_load_that_overlaps_an_invalidation_is_not_stored():
    def gap():
        daemon.kill()
        daemon.start()
        until(lambda: "c" in ringctl("topic show news").split(), "the subscription")

    with ThreadPoolExecutor() as pool, two_caches(gate := Gate()) as (a, b):
        for key, disturb in enumerate([lambda: a.invalidate(0), lambda: b.invalidate(1),
                                       b.invalidate_all, gap]):
            early, early_load = pool.submit(a.get, key), gate.next_load()
            disturb()
            late, late_load = pool.submit(a.get, key), gate.next_load()

            late_load.put(OSError("the source is down"))
            assert late.exception()
            early_load.put("old")
            equal(early.result(), "old")

            again = pool.submit(a.get, key)
            until(lambda: again.done() or not gate.started.empty())
            assert not again.done(), again.result()
            gate.next_load().put("new")
            equal(again.result(), "new")


def test_threads_share_a_load_unless_it_hangs():
    with ThreadPoolExecutor(8) as pool, two_caches(gate := Gate()) as (cache, _):
        for outcome in KeyError("missing"), "value":
            hits = cache.stats.hits
            gets = [pool.submit(cache.get, "k") for _ in range(8)]
            until(lambda: cache.stats.hits == hits + 7, "the waiters")
            gate.next_load().put(outcome)
            equal([get.exception() or get.result() for get in gets], [outcome] * 8)

        first, hanging = pool.submit(cache.get, "slow"), gate.next_load()
        second = pool.submit(cache.get, "slow")
        gate.next_load().put("second")
        equal((second.result(), cache.get("slow"), first.done()), ("second", "second", False))
        hanging.put("first")


def test_shared_load_outlasts_the_deadline_of_its_first_caller():
    def load(key):
        return server.call("db", key, timeout=TIMEOUT)

    def get(key):
        try:
            return cache.get(key)
        except TimeoutError as error:
            timeouts.put(error.strerror)
            raise

    gate, timeouts = Gate(), queue.SimpleQueue()
    with ThreadPoolExecutor() as pool, dmring.Cache("news", "c", load) as cache, \
            dmring.connect("news") as db, dmring.connect("news") as server, \
            dmring.connect("news") as client:
        db.serve("db", gate)
        server.serve("get", get)
        until(lambda: impatient(client) and cache.stats.misses, "the first handler")
        loading = gate.next_load()

        until(lambda: impatient(client) and not timeouts.empty(), "a handler that waits")
        has(timeouts.get(), "deadline of the handler's own request")
        patient = pool.submit(client.call, "get", "k", timeout=TIMEOUT)
        loading.put(b"value")
        equal((patient.result(), cache.stats.misses), (b"value", 1))


def impatient(client):
    with raises(TimeoutError):
        client.call("get", "k", timeout=0.1)
    return True


@in_loop
async def test_shared_load_of_tasks_outlasts_the_deadline_of_its_first_caller():
    async def load(key):
        return await server.call("db", key, timeout=TIMEOUT)

    async def get(key):
        try:
            return await cache.aget(key)
        finally:
            ended.append(key)

    async def query(key):
        await may_answer.wait()
        return b"value"

    may_answer, ended = asyncio.Event(), []
    async with aio.connect("news") as db, aio.connect("news") as server, \
            aio.connect("news") as client:
        with dmring.Cache("news", "c", load) as cache:
            db.serve("db", query)
            server.serve("get", get)
            while not cache.stats.misses:
                with raises(TimeoutError):
                    await client.call("get", "k", timeout=0.1)
            await eventually(lambda: ended)

            patient = asyncio.create_task(client.call("get", "k", timeout=TIMEOUT))
            await eventually(lambda: cache.stats.hits)
            may_answer.set()
            equal((await patient, cache.stats.misses), (b"value", 1))


@in_loop
async def test_load_without_callers_ends():
    async def hang(key):
        loads.append(asyncio.current_task())
        await asyncio.Event().wait()

    loads = []
    with dmring.Cache("news", "c", hang) as cache, mock.patch("dmring.cache.ORPHAN_SECONDS", 0.01):
        caller = asyncio.create_task(cache.aget("k"))
        await eventually(lambda: loads)
        caller.cancel()
        await eventually(loads[0].cancelled)


def test_greenlets():
    process = program(GREENLETS)
    says(process, "{'old'} new new")
    says(process, "again")


def test_bypass_without_a_daemon():
    daemon.kill()
    with two_caches(Source(), timeout=0.2) as (a, _):
        for _ in range(2):
            assert not is_cached(a, "k") and not a.stats.size
            with times_out():
                a.invalidate("k")

            daemon.start()
            until(lambda: is_cached(a, "k"), "the cache")
            daemon.kill()
        equal((logged("is bypassed"), logged("is in use again")), (2, 2))
    daemon.start()


def test_view_change_only_bypasses():
    ringctl("ring add wide scope network insecure node 1 listen 127.0.0.1:7000")
    with dmring.Cache("wide", "c", Source()) as cache:
        until(lambda: is_cached(cache, "k"), "the cache")
        before = cache.get("k")

        host = json.loads(ringctl("-j view prepare wide number 2 attempt 1"))[0]["hosts"][0]
        assert not is_cached(cache, "k")

        ringctl(f"view fill wide number 2 attempt 1 prev 1 hosts 1:{host['incarnation']}:stays "
                f"cut 1:{host['have']} quorum")
        ringctl("view install wide number 2 attempt 1")
        until(lambda: cache.get("k") == before, "the old entry")
        equal(logged("is bypassed"), 0)


def test_dead_daemon_ends_the_hits_of_an_idle_cache():
    with two_caches(Source()) as (a, b):
        before = a.get("k")
        daemon.kill()
        daemon.start()
        b.invalidate("k")
        assert a.get("k") > before


def test_failed_invalidation_is_sent_later():
    with two_caches(Source(), timeout=0.1) as (a, b):
        before = b.get("first"), b.get("second")
        with daemon.stopped():      # a is not attached yet, so the ring accepts nothing
            with times_out():
                a.invalidate("first")
            with times_out():
                asyncio.run(a.ainvalidate("second"))

        until(lambda: b.get("first") > before[0] and b.get("second") > before[1], "both keys")


def test_idle_cache_delays_no_sender():
    ringctl("ring add small log 1M slow block")
    with dmring.Cache("small", "c", Source()) as cache, \
            dmring.connect("small", messages=False) as ring:
        before = cache.get("k")
        ring.publish("c", "k")
        for _ in range(10000):
            ring.publish("c", bytes(500) + b"other", timeout=TIMEOUT)
        ring.flush()

        assert cache.get("k") > before
        until(lambda: is_cached(cache), "the cache", pause=0)


def test_lookup_does_not_skip_unread_invalidations():
    with two_caches(Source()) as (cache, _), dmring.connect("news", messages=False) as ring:
        before = cache.get("k")
        for key in *range(10000), "k":
            ring.publish("c", str(key))
        ring.flush()

        assert all(cache.get("k") > before for _ in range(4))


@in_loop
async def test_tasks_share_a_load_and_survive_a_cancellation():
    async def load(key):
        outcomes.append(asyncio.get_running_loop().create_future())
        return await outcomes[-1]

    outcomes = []
    with two_caches(load) as (a, b):
        owner = asyncio.create_task(a.aget("k"))
        await eventually(lambda: outcomes)
        quitter, *waiters = (asyncio.create_task(a.aget("k")) for _ in range(10))
        await eventually(lambda: a.stats.hits == 10)
        quitter.cancel()
        owner.cancel()

        await asyncio.gather(*(b.ainvalidate(key) for key in (*range(100), "k")))
        late = asyncio.create_task(a.aget("k"))
        await eventually(lambda: len(outcomes) == 2)
        outcomes[1].set_result("new")
        outcomes[0].set_result("old")
        equal(await asyncio.gather(*waiters, late), ["old"] * 9 + ["new"])
        equal(await a.aget("k"), "new")


@in_loop
async def test_event_loop_never_waits():
    gate = Gate()
    with two_caches(gate, timeout=TIMEOUT) as (a, b):
        get = asyncio.create_task(a.aget("k"))
        (await asyncio.to_thread(gate.next_load)).put("old")
        equal(await get, "old")

        with daemon.stopped():
            began = time.monotonic()
            invalidation = asyncio.create_task(b.ainvalidate("k"))
            await asyncio.sleep(0.2)
            equal((await a.aget("k"), invalidation.done()), ("old", False))
            assert time.monotonic() - began < LATE
            invalidation.cancel()

        threading.Thread(target=lambda: gate.next_load().put("new")).start()
        while await a.aget("k") == "old":
            await asyncio.sleep(0.01)


@in_loop
async def test_closing_reports_a_cancelled_invalidation():
    cancelled, timed_out = (dmring.Cache("news", "c", str, timeout=0.05) for _ in range(2))
    equal((cancelled.get(1), timed_out.get(1)), ("1", "1"))

    with daemon.stopped():
        task = asyncio.create_task(cancelled.ainvalidate(1))
        await asyncio.sleep(0)
        task.cancel()
        with mock.patch("dmring.linger.CLOSE_SECONDS", 0.05), raises(TimeoutError, "old value"):
            cancelled.close()

        with raises(TimeoutError):
            await timed_out.ainvalidate(1)
        timed_out.close()
