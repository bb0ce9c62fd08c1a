# SPDX-License-Identifier: GPL-2.0-only
"""peer.py URL: like peer.mjs, with redis-py"""

import contextlib
import sys
import threading

import redis


def listen():
    pubsub = client.pubsub()
    pubsub.subscribe("load")
    with contextlib.suppress(redis.ConnectionError):
        for message in pubsub.listen():
            print("ready" if message["type"] == "subscribe" else message["data"], flush=True)


client = redis.Redis.from_url(sys.argv[1], decode_responses=True)
threading.Thread(target=listen, daemon=True).start()
for line in sys.stdin:
    try:
        client.pipeline().publish("load", line.strip()).execute()
    except redis.ConnectionError:
        print("failed", flush=True)
