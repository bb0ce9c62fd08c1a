# SPDX-License-Identifier: LGPL-2.1-or-later
"""Threads that share two connections, a cache and a table. Without the GIL, they run at once."""
import queue
from concurrent.futures import ThreadPoolExecutor

import dmring
from dmring import private

THREADS, ROUNDS = 8, 500

private.is_on = True
client, server = (dmring.connect("crowd") for _ in range(2))
cache = dmring.Cache("crowd", "c", str.upper, maxsize=20)
table = dmring.Table("crowd-table", memory=True)
received = queue.SimpleQueue()


def work(thread):
    for number in range(ROUNDS):
        text, key = f"{thread} {number}", f"k{number % 30}"
        assert client.call("echo", text, timeout=120) == text.encode()
        client.publish("t", text, confirm=number % 10 == 0)
        assert cache.get(key) == key.upper()

        if number % 25 == 0:
            cache.invalidate(key)
            client.subscribe(text).unsubscribe()
            with table.lock("lock"):
                table.put("count", str(int(table.get("count") or 0) + 1))


server.serve("echo", lambda data: data)
server.subscribe("t", handler=lambda message: received.put(message.data.split()))
with ThreadPoolExecutor(THREADS) as pool:
    list(pool.map(work, range(THREADS)))

messages = [received.get(timeout=120) for _ in range(THREADS * ROUNDS)]
for sender in range(THREADS):
    assert [int(number) for name, number in messages if int(name) == sender] == list(range(ROUNDS))
assert int(table["count"]) == THREADS * ROUNDS // 25
print(THREADS * ROUNDS, "calls")
