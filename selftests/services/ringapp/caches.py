# SPDX-License-Identifier: GPL-2.0-only
"""run 3 caches [FAULTS [SEED]]: caches under cuts, kills, stops and pauses.

There is a ring of each order. On each ring, each host runs caches in several languages, and one
more cache that writes. As soon as a write has returned, all caches are asked for its key. They are
also asked for all keys again and again. No answer may be older than a write that had returned.

The caches are the examples, and the workers of selftests/ulib/cache-workers. All take the commands
"get KEY" and "set KEY VALUE". A worker also has "touch KEY": a lookup in the background, whose
loader reads the value and then sleeps. Some writes come during such loads.

MUTANT names a libdmring with a planted fault, which the caches then use.

One ring also has the cache for redis-py, which only has a bound in seconds. Each key changes less
often than that, so a later update cannot hide a missed one.
"""

import itertools
import os
import queue
import random
import signal
import subprocess
import sys
import threading
import time

import ktap
import rig
import testbed
from ktap import note, until

FAULTS, SEED = [int(word) for word in sys.argv[1:]] + [18, 1][len(sys.argv) - 1:]
QUORUM_LEASE = 3.4  # seconds, with the default "dead"
EXAMPLES = ktap.ROOT / "examples"
WORKERS = ktap.ROOT / "selftests/ulib/cache-workers"
NODE = os.environ["NODE"]
ENV = f"env PYTHONPATH={ktap.ROOT}/ulib/python LD_LIBRARY_PATH={ktap.ROOT}/ulib"
if "MUTANT" in os.environ:
    ENV += f" LD_PRELOAD={ktap.ROOT / os.environ['MUTANT']}"
# The command of each kind, and how old an answer may be if it reads or writes
KINDS = {"C example": (f"{EXAMPLES}/cache {{}}", 0),
         "Python example": (f"{EXAMPLES}/cache.py {{}}", 0),
         "Node.js example": (f"{NODE} {EXAMPLES}/cache.mjs {{}}", 0),
         "redis-py": (f"{EXAMPLES}/redis/cache.py redis://127.0.0.1", QUORUM_LEASE + 1),
         "Python": (f"{WORKERS}/worker.py {{}}", 0), "Go": (f"{WORKERS}/worker {{}}", 0),
         "Node.js": (f"{NODE} {WORKERS}/worker.mjs {{}}", 0)}
# The kinds of cache on each ring, which is named after its order. Host N writes with the Nth kind.
RINGS = {"fifo": ["C example", "Go", "redis-py", "Python", "Node.js"],
         "total": ["Python example", "Node.js example", "Go"],
         "safe": ["Node.js", "C example", "Python", "Go"]}
KEYS = {node: [f"h{node}k{n}" for n in range(50)] for node in (1, 2, 3)}
WRITE_PAUSE, READ_PAUSE = 0.15, 0.5
RACE_SHARE, RACE_PAUSE = 1 / 3, 0.05    # the writes that come during a load, and after how long

stale = []
counts = dict.fromkeys(("answers", "updates", "races"), 0)
is_writing = True


class Values:
    """The files that the caches of one ring share"""

    def __init__(self, ring):
        self.ring, self.directory = ring, rig.OUT / ring
        self.written = {key: 0 for keys in KEYS.values() for key in keys}
        # For each "set" that has returned: its value, that time, and the bound of its writer
        self.confirmed = {key: [(0, 0, 0)] for key in self.written}
        self.readers = []

        ktap.sh(f"mkdir -m 777 {self.directory}")
        for key in self.written:
            (self.directory / key).write_text("0")

    def is_confirmed(self, key):
        return self.confirmed[key][-1][0] == self.written[key]

    def change_silently(self):
        for key in self.written:
            self.written[key] += 1
            (self.directory / key).write_text(str(self.written[key]))


class Cache:
    def __init__(self, guest, kind, values):
        self.name, self.values = f"{kind} on host {guest.node} of ring {values.ring}", values
        program, self.bound = KINDS[kind]
        self.can_touch = str(WORKERS) in program
        command = guest.command(f"exec {ENV} {program.format(values.ring)} "
                                f"{values.directory} <&3 2>>{rig.OUT}/errors")
        self.process = subprocess.Popen(["sh", "-c", 'exec "$@" 3<&0', "sh", *command], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.changed = queue.SimpleQueue()      # what to do at once: a method, and its keys
        self.sweeps, self.sweep_at = 0, 0.0
        self.is_current = False

    def get(self, keys, before=""):
        """Raises ValueError or BrokenPipeError if the cache was killed."""
        print(before + "\n".join(f"get {key}" for key in keys), file=self.process.stdin, flush=True)
        return [int(self.process.stdout.readline()) for _ in keys]

    def touch(self, keys):
        print("\n".join(f"touch {key}" for key in keys), file=self.process.stdin, flush=True)

    def check(self, keys):
        asked = time.monotonic()
        answers = dict(zip(keys, self.get(keys)))
        for key, value in answers.items():
            for newer, at, bound in self.values.confirmed[key]:
                if newer > value and asked - at > max(bound, self.bound):
                    stale.append(f"{self.name}: {key} is {value}, {asked - at:.4f} s after {newer}")
        counts["answers"] += len(keys)
        return answers

    def read(self):
        if time.monotonic() >= self.sweep_at:
            self.is_current = self.check(list(self.values.written)) == self.values.written
            self.sweeps, self.sweep_at = self.sweeps + 1, time.monotonic() + READ_PAUSE

        try:
            method, keys = self.changed.get(timeout=max(self.sweep_at - time.monotonic(), 0))
        except queue.Empty:
            return
        method(keys)

    def set(self, key):
        values = self.values
        values.written[key] += 1
        self.get([key], f"set {key} {values.written[key]}\n")
        values.confirmed[key].append((values.written[key], time.monotonic(), self.bound))
        counts["updates"] += 1

    def start_slow_loads(self, key):
        self.set(key)
        for reader in self.values.readers:
            if reader.can_touch:
                reader.changed.put((reader.touch, [key]))
        counts["races"] += 1
        time.sleep(RACE_PAUSE)

    def write(self, keys):
        """The oldest key is next. So a new writer first repeats what a killed one has left."""
        values = self.values
        key = min(keys, key=lambda key: values.confirmed[key][-1][1])
        if is_writing or not values.is_confirmed(key):
            if is_writing and random.random() < RACE_SHARE:
                self.start_slow_loads(key)
            self.set(key)
            for reader in values.readers:
                reader.changed.put((reader.check, [key]))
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
    def __init__(self, node, all_values):
        super().__init__(node)
        self.all_values = all_values

    def start_ringd(self):
        self.ringd = self.start(f"ringd -c {rig.OUT}/caches.conf")

    def restart_ringd(self):
        self.ringd.stop()
        self.start_ringd()

    def start_all(self):
        self.start_ringd()
        self.start("ringapp fifo open redis 127.0.0.1:6379")
        self.readers = []
        for values in self.all_values:
            self.start_caches(values, RINGS[values.ring])

    def start_caches(self, values, kinds):
        for kind in kinds:
            reader = Cache(self, kind, values)
            self.readers.append(reader)
            values.readers.append(reader)
            reader.repeat(reader.read)

        writer = Cache(self, kinds[(self.node - 1) % len(kinds)], values)
        writer.repeat(writer.write, KEYS[self.node])

    def is_in_rings(self):
        shown = self.run("ringctl -j ring show || true")
        return shown.count('"closed"') == shown.count('"hosts":3') == len(RINGS)

    def await_sweeps(self):
        """Waits until each cache has been asked for all keys, from now on."""
        sweeps = {cache: cache.sweeps for cache in self.readers}
        until(lambda: all(cache.sweeps > before + 1 for cache, before in sweeps.items()), "answers")

    def cut(self, seconds):
        with self.firewall("ip saddr 10.77.0.0/29 drop"):
            time.sleep(seconds)

    def reset(self, seconds):
        """The other hosts learn of this cut at once, and exclude the host while it has a lease."""
        with self.firewall("ip saddr 10.77.0.0/29 meta l4proto tcp reject with tcp reset; "
                           "ip saddr 10.77.0.0/29 reject"):
            time.sleep(seconds)

    def kill(self, seconds):
        rig.order(f"power_off {self.node}")
        time.sleep(seconds / 4)
        rig.order(f"boot {self.node}")
        self.start_all()

    def drain(self, seconds):
        rig.together(lambda ring: self.run(f"ringctl host drain {ring}"), RINGS)
        time.sleep(seconds)
        self.restart_ringd()

    def pause(self, seconds, pattern="."):
        named = map(int, ktap.sh(f"pgrep '{pattern}'").split())
        pids = sorted(set(named) & set(testbed.Namespace(self.node).pids()))

        testbed.send_signal(pids, signal.SIGSTOP)
        time.sleep(seconds)
        testbed.send_signal(pids, signal.SIGCONT)

    def pause_ring(self, seconds):
        self.pause(seconds, "dmring-host|ringapp")


def start_hosts(all_values):
    hosts = [CacheGuest(node, all_values) for node in KEYS]
    (rig.OUT / "caches.conf").write_text("".join(
        f"ring {ring} scope network insecure quorum majority order {ring}\n" +
        "".join(f"peer {ring} node {h.node} addr {h.addr}:{port}\n" for h in hosts)
        for port, ring in enumerate(RINGS, 7700)))
    rig.together(CacheGuest.start_all, hosts)
    return hosts


def cause_faults(hosts):
    """The first faults are short, and have a fixed order."""
    dice = random.Random(SEED)
    faults = [CacheGuest.reset, CacheGuest.pause_ring, CacheGuest.cut, CacheGuest.drain,
              CacheGuest.pause, CacheGuest.kill]
    fixed = zip(faults, itertools.cycle(reversed(hosts)), itertools.repeat(1.5))
    for number in range(FAULTS):
        fault, host, seconds = next(fixed, None) or (dice.choice(faults), dice.choice(hosts),
                                                     dice.uniform(0.1, QUORUM_LEASE + 1.7))
        # From its third failure on, ringd delays the return of a host, for up to 5 minutes.
        if number % 5 == 4:
            rig.together(CacheGuest.restart_ringd, hosts)
        for each in hosts:
            until(each.is_in_rings, "the rings")
        host.await_sweeps()

        fault(host, seconds)
        note(f"{fault.__name__} of host {host.node} for {seconds:.1f} s: {len(stale)} stale")


def test_no_lookup_is_stale():
    global is_writing
    all_values = [Values(ring) for ring in RINGS]
    hosts = start_hosts(all_values)
    cause_faults(hosts)

    for host in hosts:
        until(host.is_in_rings, "the rings")
    is_writing = False
    until(lambda: all(each.is_confirmed(key) for each in all_values for key in each.written),
          "the last updates")
    rig.together(CacheGuest.await_sweeps, hosts)
    note(f"{FAULTS} faults, {counts}")
    assert not stale, f"{len(stale)} stale answers: {stale[:10]}"

    caches = [cache for host in hosts for cache in host.readers]
    until(lambda: all(cache.is_current for cache in caches), "current values")

    # A cache that always reads the file would pass too. Without an invalidation, it must not.
    for values in all_values:
        values.change_silently()
    rig.together(CacheGuest.await_sweeps, hosts)
    until(lambda: not any(cache.is_current for cache in caches), "hits")


sys.exit(ktap.run(ktap.find()))
