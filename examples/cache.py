#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Cache invalidation with a topic. It works like cache.c, and together with it.

cache.py RING DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line"""
import errno
import os
import sys
import threading
import time
from pathlib import Path

import dmring

TOPIC = "cache.invalidate"


class Cache:
    """Caches the files of the current directory"""

    def __init__(self, name: str) -> None:
        self.values: dict[str, str] = {}
        self.lock = threading.RLock()
        self.ring = dmring.connect(name, echo=False)
        self.ring.subscribe(TOPIC)      # before anything is loaded

    def apply_invalidations(self) -> None:
        """Drop the entries that others have changed. After a gap, that may be all of them."""
        with self.lock:
            while True:
                try:
                    message = self.ring.next(timeout=0)
                    if message is None:
                        return
                    self.values.pop(message.data.rstrip(b"\0").decode(errors="replace"), None)
                except OSError as error:
                    if error.errno != errno.EOVERFLOW:
                        raise
                    self.values.clear()

    def get(self, key: str) -> str:
        """Bypass the cache without a quorum. With one, the stream already has any earlier gap."""
        with self.lock:
            has_quorum = self.ring.has_quorum()
            self.apply_invalidations()
            if not has_quorum or key not in self.values:
                self.values[key] = Path(key).read_text("utf-8") if Path(key).exists() else ""
            return self.values[key]

    def set(self, key: str, value: str) -> None:
        """Write the value first. Then repeat the invalidation until it can no longer be lost."""
        new = Path(f".new{os.urandom(8).hex()}")
        new.write_text(value, "utf-8")
        new.rename(key)
        self.values.pop(key, None)
        while True:
            try:
                return self.ring.publish(TOPIC, key + "\0", timeout=1, confirm=True)
            except (TimeoutError, ConnectionResetError):
                time.sleep(0.1)

    def keep_reading(self) -> None:
        """Read the ring even if nobody asks, because unread messages delay the senders."""
        while True:
            self.apply_invalidations()
            time.sleep(0.1)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    os.chdir(sys.argv[2])
    cache = Cache(sys.argv[1])
    threading.Thread(target=cache.keep_reading, daemon=True).start()
    for words in (line.rstrip("\n").split(" ", 2) for line in sys.stdin):
        if words[0] == "set" and len(words) == 3 and words[1].isalnum():
            cache.set(words[1], words[2])
        elif words[0] == "get" and len(words) == 2 and words[1].isalnum():
            print(cache.get(words[1]), flush=True)
        else:
            print('unknown command; use "get KEY" or "set KEY VALUE"', file=sys.stderr)
