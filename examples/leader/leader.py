# SPDX-License-Identifier: GPL-2.0-or-later
"""A cache, a watched flag and an elected leader. README.md shows how to run it."""
import threading
import time
from contextlib import suppress

import dmring

table = dmring.Table("config")
prices = dmring.Cache("fleet", "prices", table.get)


def follow_flag() -> None:
    while True:
        with suppress(dmring.TableError), table.watch_prefix("flags/sale") as watch:
            while True:
                sale, price = table.get("flags/sale") or b"", prices.get("price/tea") or b""
                print(f"sale: {sale.decode()}, price: {price.decode()}", flush=True)
                watch.next()
        time.sleep(1)   # until the table is available again


threading.Thread(target=follow_flag, daemon=True).start()
while True:
    with suppress(dmring.LockLost, dmring.Unavailable, TimeoutError), table.lock("leader") as lock:
        prices.invalidate_all()
        print("leading", flush=True)
        lock.wait_lost()
