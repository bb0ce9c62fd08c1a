# SPDX-License-Identifier: LGPL-2.1-or-later
"""dmring.Cache on one host. Two caches with one topic stand for two processes."""
import asyncio
import contextlib
import errno
import json
import queue
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import dmring
from dmring import cache_link, cache_store
from ktap import ROOT, TIMEOUT, equal, raises, sh, until
from rig import LATE, daemon, eventually, fails, in_loop, logged, program, ringctl, says, times_out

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
    with two_caches(source := Source(), maxsize=2, ttl=1000) as (cache, _):
        for key in "abacab":
            cache.get(key)
        equal((source.loads, cache.stats), (list("abcb"), (2, 4, 0, 2)))

        with mock.patch.object(cache_store, "_now", return_value=cache_store._now() + 1000):
            equal([cache.get("b"), cache.get("b")], [5, 5])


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
    with ThreadPoolExecutor(8) as pool, two_caches(gate := Gate()) as (cache, _), \
            mock.patch.object(cache_store, "SHARE_SECONDS", TIMEOUT):
        for outcome in KeyError("missing"), "value":
            hits = cache.stats.hits
            gets = [pool.submit(cache.get, "k") for _ in range(8)]
            until(lambda: cache.stats.hits == hits + 7, "the waiters")
            gate.next_load().put(outcome)
            equal([get.exception() or get.result() for get in gets], [outcome] * 8)

        cache_store.SHARE_SECONDS = 0.1
        first, hanging = pool.submit(cache.get, "slow"), gate.next_load()
        second = pool.submit(cache.get, "slow")
        gate.next_load().put("second")
        equal((second.result(), cache.get("slow"), first.done()), ("second", "second", False))
        hanging.put("first")


def test_greenlets():
    process = program(GREENLETS)
    says(process, "{'old'} new new")
    says(process, "again")


def test_bypass_without_a_daemon():
    daemon.kill()
    with two_caches(Source(), timeout=0.2) as (a, _):
        for is_first in True, False:
            assert not is_cached(a, "k") and not a.stats.size
            with times_out():
                a.invalidate("k")
            if is_first:
                equal(logged('not connected to ring "news"'), 1)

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
        for key in *range(2500), "k":
            ring.publish("c", str(key))
        ring.flush()

        assert all(cache.get("k") > before for _ in range(4))
        equal(cache.stats.bypasses, 2)


@in_loop
async def test_tasks_share_a_load_and_survive_a_cancellation():
    async def load(key):
        outcomes.append(asyncio.get_running_loop().create_future())
        return await outcomes[-1]

    outcomes = []
    with two_caches(load) as (a, b), mock.patch.object(cache_store, "SHARE_SECONDS", TIMEOUT):
        owner = asyncio.create_task(a.aget("k"))
        await eventually(lambda: outcomes)
        quitter, *waiters = (asyncio.create_task(a.aget("k")) for _ in range(10))
        await eventually(lambda: a.stats.hits == 10)
        quitter.cancel()
        owner.cancel()

        await eventually(lambda: len(outcomes) == 2)
        await asyncio.gather(*(b.ainvalidate(key) for key in (*range(100), "k")))
        late = asyncio.create_task(a.aget("k"))
        await eventually(lambda: len(outcomes) == 3)
        outcomes[2].set_result("new")
        outcomes[1].set_result("old")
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
async def test_lookup_waits_for_the_turn_of_an_invalidation():
    def undelivered():
        return mock.patch.object(cache_link._CacheRing, "caught_up", return_value=-errno.EAGAIN)

    with two_caches(Source()) as (a, _):
        before = await a.aget("k")
        with mock.patch.object(cache_link, "TURN_SECONDS", TIMEOUT), undelivered() as asked:
            waiting = asyncio.create_task(a.aget("k"))
            await eventually(lambda: asked.call_count > 10)
            assert not waiting.done()
        equal(await waiting, before)

        with undelivered():
            assert a.get("k") > before
        equal((a.get("k"), a.stats.bypasses, logged("is bypassed")), (before, 1, 0))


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
