# SPDX-License-Identifier: GPL-2.0-only
"""Caches while the daemon is stopped or dead, and under strace"""
import errno
import tempfile

from cases.caches import Cache
from ktap import equal, has, note, until
from rig import daemon


def test_a_cache_is_bypassed_during_an_outage_and_empty_after_it(driver):
    cache = Cache(driver)
    cache.fill("a", "b")

    daemon.kill()
    until(lambda: cache.loaded("a"), "a bypass")
    equal(cache.loaded("a", "a"), ["a", "a"])
    assert cache.stats()[2] >= 2

    daemon.start()
    cache.fill("a")
    equal(cache.loaded("b", "b"), ["b"])


def test_the_bypass_of_a_cache_is_logged(driver):
    driver.needs("log")
    cache = Cache(driver)
    cache.fill("a")

    daemon.kill()
    until(lambda: cache.get("a") and any("is bypassed" in line for line in driver.log), "the log")
    daemon.start()
    cache.fill("a")
    driver.logs("is in use again")


def test_a_cache_invalidation_goes_on_after_its_timeout(driver):
    writer, reader = Cache(driver, timeout=50), Cache(driver.another())
    for cache in writer, reader:
        cache.fill("a")

    with daemon.stopped():
        late = writer.start("invalidate", key="a").fails(errno.ETIMEDOUT)
        has(late.text, "not confirmed")

    equal(writer.loaded("a"), ["a"])
    until(lambda: reader.loaded("a"), "the invalidation")


def test_a_cache_invalidation_is_repeated_after_a_crash(driver):
    cache = Cache(driver)
    cache.fill("a")

    with daemon.stopped():
        waiting = cache.start("invalidate", key="a")
        assert waiting.is_running()
        daemon.kill()
    assert waiting.is_running()

    daemon.start()
    waiting.result()


def test_a_cache_hit_makes_no_system_call(driver):
    """The count includes the start of the driver. A machine may have no clock in its vDSO."""
    hits = 50_000
    with tempfile.NamedTemporaryFile("r") as summary:
        process = driver.another(f"strace -f -c -U calls -e trace=!clock_gettime -o {summary.name}")
        cache = Cache(process)
        cache.fill("a")
        cache.start("get", key="a", count=hits).result()
        assert cache.stats()[0] >= hits
        process.exit()

        calls = int(summary.readlines()[-1].split()[0])
    note(f"{calls} system calls in a process with {hits} hits")
    assert calls < hits / 2
