# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests of shop.py. Run them with "pytest"; they need only the Python package of dmring."""
import asyncio

import dmring
import shop
from dmring import aio


def test_new_price_is_announced(dmring_ring: str) -> None:
    with dmring.connect("fleet") as ring:
        ring.subscribe("offers")
        shop.set_price("tea", 4)

        message = ring.next(timeout=10)
        assert message and message.data == b"tea costs 4"


def test_quote_follows_the_price(dmring_ring: str) -> None:
    async def quotes() -> list[bytes]:
        async with aio.connect("fleet") as server, aio.connect("fleet") as client:
            shop.serve_quotes(server)
            before = await client.call("quote", "tea", timeout=10)
            await asyncio.to_thread(shop.set_price, "tea", 6)
            return [before, await client.call("quote", "tea", timeout=10)]

    shop.database["tea"] = 5    # each test starts with an empty cache
    assert asyncio.run(quotes()) == [b"5", b"6"]
