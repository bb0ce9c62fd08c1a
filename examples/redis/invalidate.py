#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Cache invalidation with redis-py. Nothing in it is specific to dmring.

    invalidate.py           prints what a cache has to drop
    invalidate.py KEY...    tells all caches to drop these keys
"""

import os
import sys
import time

import redis

client = redis.Redis.from_url(os.environ.get("REDIS_URL", "redis://127.0.0.1:6379"))


def listen() -> None:
    with client.pubsub() as pubsub:
        pubsub.subscribe("invalidate")
        while True:
            message = pubsub.get_message(timeout=60)
            # Messages may have been missed before each confirmation, also after a reconnect.
            if message and message["type"] == "subscribe":
                print("drop everything", flush=True)
            elif message:
                print("drop", message["data"].decode(errors="replace"), flush=True)


for key in sys.argv[1:]:
    client.publish("invalidate", key)
while not sys.argv[1:]:
    try:
        listen()
    except redis.ConnectionError as error:
        print(f"Redis: {error}", file=sys.stderr)
        time.sleep(1)
