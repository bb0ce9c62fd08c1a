# SPDX-License-Identifier: GPL-2.0-only
"""Caches

    cache --- ring "news" --- other caches
      |
    loader --- a private ring --- the service "db", whose requests are the loads
"""
import errno
import itertools
import os
import signal

from ktap import equal, has, until

TOPIC = "users"
_databases = itertools.count()


class Cache:
    """The first `hold` loads wait for the case. The value of any other load is its key."""

    def __init__(self, driver, hold=0, topic=TOPIC, timeout=3600_000, **options):
        database = f"db{next(_databases)}"
        self.driver = driver
        self.loads = driver.connect(database, private=True).serve("db", hold=hold)
        client = driver.start("connect", ring=database, private=True)
        client.result()

        self._client = client.id
        self._id = driver.start("cache", ring="news", topic=topic, conn=client.id, service="db",
                                timeout=timeout, **options).result().id
        driver.connections[self._id] = self

    def start(self, op, key=None, **fields):
        return self.driver.start(f"cache_{op}", cache=self._id, cache_key=key, **fields)

    def get(self, key):
        return self.start("get", key=key).result().data

    def invalidate(self, key=None):
        self.start("invalidate", key=key).result()

    def stats(self):
        report = self.start("stats").result()
        return report.hits, report.misses, report.bypasses, report.size

    def loaded(self, *keys):
        """Looks up the keys, and returns those that were loaded"""
        self.loads.events.clear()
        for key in keys:
            self.get(key)
        return [self.loads.next().data.decode() for _ in list(self.loads.events)]

    def fill(self, *keys):
        until(lambda: not self.loaded(*keys), "hits")

    def join(self, key):
        """Starts a lookup, and waits until it shares the running load"""
        hits = self.stats()[0]
        lookup = self.start("get", key=key)
        until(lambda: self.stats()[0] > hits or lookup.report or self.loads.events, "the lookup")
        return lookup

    def close(self):
        self.driver.connections.pop(self._id)
        self.start("close").result()
        self.driver.start("close", conn=self._client).result()


def test_a_cache_loads_once_and_counts(driver):
    cache = Cache(driver)
    equal([cache.get(key) for key in ("a", "b", "a", "a")], [b"a", b"b", b"a", b"a"])
    equal(cache.loads.take(2), [b"a", b"b"])
    equal(cache.stats(), (2, 2, 0, 2))


def test_a_cache_evicts_the_least_recently_used_key(driver):
    cache = Cache(driver, max_size=2)
    equal(cache.loaded(*"abacab"), list("abcb"))
    equal(cache.stats()[3], 2)


def test_a_cached_value_expires(driver):
    cache = Cache(driver, max_age=50)
    cache.get("a")
    until(lambda: cache.loaded("a"), "the expiry")


def test_an_invalidation_reaches_the_caches_of_its_topic(driver):
    long_key = "\u00e9" * 1000
    own, other, unrelated = Cache(driver), Cache(driver.another()), Cache(driver, topic="user")
    keys = "a", "b", long_key
    for cache in own, other, unrelated:
        cache.fill(*keys)

    for key, dropped in ("a", ["a"]), (long_key, [long_key]), (None, list(keys)):
        own.invalidate(key)
        equal([cache.loaded(*keys) for cache in (own, other, unrelated)], [dropped, dropped, []])


def test_a_message_invalidates_a_cached_key(driver):
    cache, ring = Cache(driver), driver.connect()
    cache.fill("a", "b")
    ring.publish(TOPIC, b"a\0", confirm=True)
    equal(cache.loaded("a", "b"), ["a"])

    source = ring.subscribe(TOPIC)
    cache.invalidate("b")
    cache.invalidate()
    equal(source.take(2), [b"b", b""])


def test_a_cache_is_current_after_a_pause(driver):
    """The lookup is waiting when the process goes on, so no reader can be ahead of it."""
    process = driver.another()
    writer, cache = Cache(driver), Cache(process)

    for _ in range(10):
        cache.fill("a")
        process.process.send_signal(signal.SIGSTOP)
        os.waitpid(process.process.pid, os.WUNTRACED)
        writer.invalidate("a")
        lookup = cache.start("get", key="a")
        process.process.send_signal(signal.SIGCONT)

        lookup.result()
        equal([event.data for event in cache.loads.events], [b"a"])


def test_lookups_of_a_cache_share_a_load_and_its_error(driver):
    cache = Cache(driver, hold=2)

    first, load = cache.start("get", key="a"), cache.loads.next()
    second = cache.join("a")
    load.end(fail="the database is down")
    for lookup in first, second:
        has(lookup.fails(kind="handler").text, "the database is down")

    first, load = cache.start("get", key="a"), cache.loads.next()
    second = cache.join("a")
    equal(cache.loaded("b"), ["b"])
    load.end("value")
    equal([first.result().data, second.result().data, cache.get("a")], [b"value"] * 3)


def test_a_cache_lookup_outlasts_a_load_that_hangs(driver):
    """A load is shared for 5 s, or for the ttl."""
    cache = Cache(driver, hold=1, max_age=300)
    first, load = cache.start("get", key="a"), cache.loads.next()

    equal(cache.get("a"), b"a")
    assert first.is_running()
    load.end("late")
    equal(first.result().data, b"late")


def test_a_cache_load_has_no_callers_deadline(driver):
    cache, client = Cache(driver, hold=1), driver.connect()
    requests = driver.connect().serve("s", hold=1)
    call = client.start_call("s", timeout=3600_000)
    handler = requests.next()

    first, load = cache.start("get", key="a", **{"in": handler.task}), cache.loads.next()
    equal(load.left, None)
    load.end("value")
    equal(first.result().data, b"value")

    # The handler still has its deadline.
    nested = driver.connect().serve("nested")
    client.within(handler).call("nested")
    assert 1800_000 < nested.next().left <= 3601_000
    handler.end()
    call.result()


def test_a_cancelled_cache_lookup_fails_no_other(driver):
    """A language may run the loader in its first caller. The second then loads again."""
    driver.needs("cancelled lookups")
    cache = Cache(driver, hold=1)
    first, load = cache.start("get", key="a", cancellable=True), cache.loads.next()
    second = cache.join("a")

    first.cancel()
    first.fails(errno.ECANCELED)
    load.end("a")
    equal(second.result().data, b"a")


def test_a_cache_keeps_no_value_that_was_invalidated_during_its_load(driver):
    other = Cache(driver.another())

    for is_own, key in itertools.product((True, False), ("a", None)):
        cache = Cache(driver, hold=1)
        early, load = cache.start("get", key="a"), cache.loads.next()
        (cache if is_own else other).invalidate(key)
        load.end("old")

        equal(early.result().data, b"old")
        equal(cache.get("a"), b"a")


def test_a_cache_shares_no_load_that_was_invalidated(driver):
    cache = Cache(driver, hold=1)
    early, load = cache.start("get", key="a"), cache.loads.next()
    Cache(driver).invalidate("a")

    late = cache.join("a")
    equal(cache.loads.take(1), [b"a"])
    equal(late.result().data, b"a")

    # The old value must not replace the new one.
    load.end("old")
    early.result()
    equal((cache.get("a"), list(cache.loads.events)), (b"a", []))


def test_unrelated_messages_do_not_affect_a_cache(driver):
    cache, ring = Cache(driver), driver.connect(send_only=True)
    cache.fill("a")

    for topic in None, "other":
        for count, size in (1500, 0), (300, 50_000):
            ring.publish(topic, count=count, size=size)
            ring.publish(topic, confirm=True)
            equal(cache.loaded("a"), [])


def test_a_cache_is_empty_after_a_gap_and_works_at_once(driver):
    """The cache is idle, so the floods overwrite the invalidation between them."""
    cache, ring = Cache(driver), driver.connect(send_only=True)
    cache.fill("a", "b")

    ring.publish(TOPIC, count=300, size=50_000)
    ring.publish(TOPIC, "a")
    ring.publish(TOPIC, count=300, size=50_000)
    ring.publish(TOPIC, "last", confirm=True)
    equal(cache.loaded("a", "b", "a", "b"), ["a", "b"])


def test_a_closed_cache_fails(driver):
    driver.needs("close under use")
    cache = Cache(driver)
    cache.fill("a")
    cache.close()

    cache.start("get", key="a").fails(errno.ENOTCONN)
    cache.start("invalidate", key="a").fails(errno.ENOTCONN)
    cache.start("close").result()
