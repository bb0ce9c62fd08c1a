#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The cache of ../cache.c with redis-py. Nothing in it is specific to dmring.

cache.py URL DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line"""
import os
import sys
import threading
import time
from pathlib import Path

import redis

CHANNEL = "cache.invalidate"
TRUST = 1   # seconds for which an answered PING proves that no invalidation is missing


class Cache:
    """Caches the files of the current directory"""

    def __init__(self, url: str) -> None:
        self.client = redis.Redis.from_url(url, socket_timeout=5)
        self.values: dict[str, str] = {}
        self.lock = threading.Lock()
        self.trusted_until = 0.0

    def listen(self) -> None:
        """Apply the invalidations. A PONG follows all messages that came before its PING."""
        with self.client.pubsub() as pubsub:
            pubsub.subscribe(CHANNEL)
            pinged = 0.0
            while True:
                if time.monotonic() > pinged + TRUST / 4:
                    pinged = time.monotonic()
                    pubsub.ping(str(pinged))
                message = pubsub.get_message(timeout=TRUST / 4) or {"type": None}
                with self.lock:
                    if message["type"] == "subscribe":      # also after each reconnect
                        self.values.clear()
                    elif message["type"] == "pong":
                        self.trusted_until = float(message["data"]) + TRUST
                    elif message["type"] == "message":
                        self.values.pop(message["data"].rstrip(b"\0").decode(errors="replace"), "")

    def keep_listening(self) -> None:
        """Subscribe again after each failure"""
        while True:
            try:
                self.listen()
            except redis.RedisError:
                time.sleep(0.2)

    def get(self, key: str) -> str:
        """Bypass the cache while the server does not answer"""
        with self.lock:
            if time.monotonic() > self.trusted_until or key not in self.values:
                self.values[key] = Path(key).read_text("utf-8") if Path(key).exists() else ""
            return self.values[key]

    def set(self, key: str, value: str) -> None:
        """Write the value first. Then repeat the invalidation until the server has answered."""
        new = Path(f".new{os.urandom(8).hex()}")
        new.write_text(value, "utf-8")
        new.rename(key)
        with self.lock:
            self.values.pop(key, None)
        while True:
            try:
                self.client.publish(CHANNEL, key + "\0")
                return
            except redis.RedisError:
                time.sleep(0.1)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    os.chdir(sys.argv[2])
    cache = Cache(sys.argv[1])
    threading.Thread(target=cache.keep_listening, daemon=True).start()
    for words in (line.rstrip("\n").split(" ", 2) for line in sys.stdin):
        if words[0] == "set" and len(words) == 3 and words[1].isalnum():
            cache.set(words[1], words[2])
        elif words[0] == "get" and len(words) == 2 and words[1].isalnum():
            print(cache.get(words[1]), flush=True)
        else:
            print('unknown command; use "get KEY" or "set KEY VALUE"', file=sys.stderr)
