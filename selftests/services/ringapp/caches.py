# SPDX-License-Identifier: GPL-2.0-only
"""run 3 caches [FAULTS [SEED]]: the example caches under random cuts, kills and pauses.

Each host runs the caches in C, in Python and for redis-py, and one more cache that writes. All are
asked for all keys again and again. No answer may be older than the bound of the manual allows.
Each key changes less often than that bound, so a later update cannot hide a missed one.
"""

import random
import signal
import subprocess
import sys
import threading
import time

import ktap
import rig
import testbed
from ktap import equal, note, until

FAULTS, SEED = [int(word) for word in sys.argv[1:]] + [12, 1][len(sys.argv) - 1:]
LEASE = 3.4  # seconds, with the default "dead"
EXAMPLES, VALUES = ktap.ROOT / "examples", rig.OUT / "values"
ENV = f"env PYTHONPATH={ktap.ROOT}/ulib/python LD_LIBRARY_PATH={ktap.ROOT}/ulib"
# The command and the bound of each kind
KINDS = {"C": (f"{EXAMPLES}/cache fleet", LEASE), "Python": (f"{EXAMPLES}/cache.py fleet", LEASE),
         "redis-py": (f"{EXAMPLES}/redis/cache.py redis://127.0.0.1", LEASE + 1)}
KEYS = {node: [f"h{node}k{n}" for n in range(50)] for node in (1, 2, 3)}
WRITE_PAUSE, READ_PAUSE = 0.15, 0.4

written = {key: 0 for keys in KEYS.values() for key in keys}
confirmed = {key: [] for key in written}  # the values whose "set" has returned, with that time
stalest = dict.fromkeys(KINDS, 0.0)
counts = dict.fromkeys(("answers", "updates"), 0)
is_writing = True


class Cache:
    def __init__(self, guest, kind):
        self.kind = kind
        command = guest.command(f"exec {ENV} {KINDS[kind][0]} {VALUES} <&3 2>>{rig.OUT}/errors")
        self.process = subprocess.Popen(["sh", "-c", 'exec "$@" 3<&0', "sh", *command], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.is_current = False

    def get(self, keys, before=""):
        """Raises ValueError or BrokenPipeError if the cache was killed."""
        print(before + "\n".join(f"get {key}" for key in keys), file=self.process.stdin, flush=True)
        return [int(self.process.stdout.readline()) for _ in keys]

    def read(self):
        asked = time.monotonic()
        values = dict(zip(written, self.get(written)))
        for key, value in values.items():
            outdated = next((at for newer, at in confirmed[key] if newer > value), asked)
            stalest[self.kind] = max(stalest[self.kind], asked - outdated)
        counts["answers"] += len(values)
        self.is_current = values == written
        time.sleep(READ_PAUSE)

    def write(self, keys):
        if is_writing:
            key = min(keys, key=lambda key: confirmed[key][-1:] and confirmed[key][-1][1] or 0)
            written[key] += 1
            self.get([key], f"set {key} {written[key]}\n")
            confirmed[key].append((written[key], time.monotonic()))
            counts["updates"] += 1
        time.sleep(WRITE_PAUSE)

    def repeat(self, step, *args):
        def loop():
            try:
                while True:
                    step(*args)
            except (ValueError, BrokenPipeError):
                self.process.wait()

        threading.Thread(target=loop, daemon=True).start()


class CacheGuest(rig.Guest):
    def start_ringd(self):
        self.ringd = self.start(f"ringd -c {rig.OUT}/caches.conf")

    def forget_failures(self):
        """From its third failure on, ringd delays the return of a host, for up to 5 minutes."""
        self.ringd.stop()
        self.start_ringd()

    def start_all(self):
        self.start_ringd()
        self.start("ringapp fleet open redis 127.0.0.1:6379")
        self.readers = [Cache(self, kind) for kind in KINDS]
        for cache in self.readers:
            cache.repeat(cache.read)
        writer = Cache(self, list(KINDS)[self.node - 1])
        writer.repeat(writer.write, KEYS[self.node])

    def is_in_ring(self):
        return '"hosts":3' in self.run("ringctl -j ring show | grep '\"closed\"' || true")

    def cut(self, seconds):
        with self.firewall("ip saddr 10.77.0.0/29 drop"):
            time.sleep(seconds)

    def kill(self, seconds):
        rig.order(f"power_off {self.node}")
        time.sleep(seconds / 4)
        rig.order(f"boot {self.node}")
        self.start_all()

    def pause(self, seconds, pattern="."):
        named = map(int, ktap.sh(f"pgrep '{pattern}'").split())
        pids = sorted(set(named) & set(testbed.Namespace(self.node).pids()))

        testbed.send_signal(pids, signal.SIGSTOP)
        time.sleep(seconds)
        testbed.send_signal(pids, signal.SIGCONT)

    def pause_ring(self, seconds):
        self.pause(seconds, "dmring-host|ringapp")


def test_no_cache_stays_stale():
    global is_writing
    ktap.sh(f"mkdir -m 777 {VALUES}")
    for key in written:
        (VALUES / key).write_text("0")
    hosts, dice = [CacheGuest(node) for node in KEYS], random.Random(SEED)
    (rig.OUT / "caches.conf").write_text(
        "ring fleet scope network insecure quorum majority\n" +
        "".join(f"peer fleet node {h.node} addr {h.addr}:7700\n" for h in hosts))
    rig.together(CacheGuest.start_all, hosts)
    for fault in range(1, FAULTS + 1):
        host = dice.choice(hosts)
        if fault % 5 == 0:
            rig.together(CacheGuest.forget_failures, hosts)
        until(host.is_in_ring, "the ring")
        time.sleep(dice.uniform(0, 1))
        dice.choice([host.cut, host.cut, host.kill, host.pause, host.pause_ring])(
            dice.uniform(0.1, LEASE + 1.7))
    calm = time.monotonic()
    until(lambda: all(times and times[-1][1] > calm for times in confirmed.values()), "updates")
    is_writing = False
    caches = [cache for host in hosts for cache in host.readers]
    until(lambda: all(cache.is_current for cache in caches), "current values")
    note(f"{FAULTS} faults, {counts}; the stalest answers (s): {stalest}")
    equal([kind for kind in KINDS if stalest[kind] > KINDS[kind][1]], [])

    # A cache that always reads the file would pass too. Without an invalidation, it must not.
    for key in written:
        written[key] += 1
        (VALUES / key).write_text(str(written[key]))
    before = counts["answers"]
    until(lambda: counts["answers"] > before + 3 * len(caches) * len(written))
    equal({cache.kind for cache in caches if not cache.is_current}, set(KINDS))


sys.exit(ktap.run(ktap.find()))
