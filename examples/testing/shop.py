# SPDX-License-Identifier: GPL-2.0-or-later
"""A small application, which test_shop.py tests. Nothing in it is specific to tests."""
import dmring
from dmring import aio

database = {"tea": 3}
prices = dmring.Cache("fleet", "prices", database.__getitem__)


def set_price(item: str, price: int) -> None:
    """Change a price, and announce that"""
    database[item] = price
    prices.invalidate(item)

    with dmring.connect("fleet") as ring:
        ring.publish("offers", f"{item} costs {price}", confirm=True)


def serve_quotes(ring: aio.Ring) -> None:
    """Offer the service "quote", which returns the price of an item"""
    async def quote(item: bytes) -> str:
        return str(await prices.aget(item.decode()))

    ring.serve("quote", quote)
