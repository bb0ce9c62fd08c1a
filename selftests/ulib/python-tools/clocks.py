# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests of a user that freeze the clock with freezegun, in the past and in the future"""
import os
from pathlib import Path

from ktap import Skip, has
from plugin import run_pytest

FREEZEGUN = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring")) / "freezegun"
FROZEN = """
import asyncio, pytest, dmring
from dmring import aio
from freezegun import freeze_time

@pytest.fixture(autouse=True, params=["2020-01-01", "2090-01-01"])
def clock(request, dmring_ring):
    with freeze_time(request.param) as frozen:
        yield frozen

def test_nested_call():
    client, outer, inner = (dmring.connect("news", messages=False) for _ in range(3))
    inner.serve("inner", lambda data: data.upper())
    outer.serve("outer", lambda data: outer.call("inner", data))
    assert client.call("outer", "a", timeout=60) == b"A"

def test_waits_end():
    ring, table = dmring.connect("news"), dmring.Table("config")
    assert ring.next(timeout=0.02) is None
    assert ring.subscribe("t").next(timeout=0.02) is None
    with dmring.Table("config").lock("l"):
        assert not table.lock("l", timeout=0.02).acquire()
    assert table.watch_prefix("none").next(timeout=0.02) is None

def test_asyncio():
    async def upper(data):
        return data.upper()

    async def main():
        async with aio.connect("news") as server, aio.connect("news") as client:
            server.serve("upper", upper)
            assert await client.call("upper", "a", timeout=60) == b"A"
            assert await client.next(timeout=0.02) is None
            dmring.inject("news", "no-quorum")
            with pytest.raises(TimeoutError):
                await client.call("upper", timeout=0.02)
            with pytest.raises(TimeoutError):
                await client.send("", confirm=True, timeout=0.02)
            dmring.inject("news", "recovery")

    asyncio.run(main())

def test_ttl_of_a_cache(clock):
    cache = dmring.Cache("news", "c", lambda key: object(), ttl=3600)
    first = cache.get("k")
    clock.tick(3000)
    assert cache.get("k") is first
    clock.tick(601)
    assert cache.get("k") is not first
"""


def test_a_frozen_clock_changes_no_timeout():
    if not FREEZEGUN.exists():
        raise Skip(f"{FREEZEGUN} is missing; run tools/setup check-all")

    conftest = f"import sys; sys.path.insert(0, '{FREEZEGUN}')"
    has(run_pytest(conftest=conftest, test_frozen=FROZEN), "\n8 passed in")
