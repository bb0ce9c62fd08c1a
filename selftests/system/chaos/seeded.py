# SPDX-License-Identifier: GPL-2.0-only
"""Three further hosts, whose ring has "join" with one seed. The seed is replaced again and again.

They have a table and contend for a lock. The other faults spare them, because such a ring is not
safe if a new seed starts in a partition.
"""

import json
import time

import cluster
import fleet
import network
from cluster import ENCRYPT, HISTORY, TMP, event, now
from ktap import sh

LOCK = "seeded"

hosts = []
acknowledged = []  # the key that each seed has committed
failures = []


class JoiningHost(cluster.SupervisedHost):
    def configure(self):
        (self.dir / "conf").write_text(f"ring seeded scope network key {TMP}/seeded.key {ENCRYPT} "
                                       f"order safe bootstrap auto join {hosts[0].name}\n")

    def commands(self):
        yield "ringd", f"ringd -c {self.dir}/conf -d {self.disk}"
        yield "keeper", f"ringctl table keep seeded {self.disk}/seeded.db"
        if cluster.has_load.is_set():
            yield LOCK, f"client seeded hold {LOCK} >{HISTORY}/lock.{LOCK}.{next(cluster.serials)}"

    def note_view(self, line):
        """The check of exclusions is about the other five hosts."""


def create():
    sh(f"umask 077; ringctl key >{TMP}/seeded.key")
    hosts.extend(JoiningHost(cluster.HOSTS + number, is_old=False) for number in (1, 2, 3))
    for host in hosts:
        host.install()


def keepers(state):
    """The node IDs of the keepers that are in this state"""
    report = json.loads(hosts[0].ctl("-j health seeded").stdout or "{}")
    return [keeper["node"] for ring in report.get("rings", [])
            for keeper in ring.get("table", {}).get("keeper_states", [])
            if keeper["state"] == state]


def await_whole():
    """A seed whose name lags may join with a new node ID. Its old keeper is then forgotten."""
    fleet.until(lambda: len(keepers("ok")) == len(hosts), "the keepers of the seed's ring", pause=1)
    for node in keepers("stopped"):
        done = hosts[0].ctl(f"table forget seeded node {node}")
        event(f"ACTION forget the keeper of the old seed: status {done.returncode} {done.stderr}")


def replace_seed(random):
    """The new seed commits as early as it can."""
    seed, key = hosts[0], f"seed/{len(acknowledged)}"
    moves, downtime, lag = random.random() < 0.8, random.choice([0, 2, 8]), random.choice([0, 0, 3])
    event(f"FAULT replace the seed, {seed}; new address: {moves}, down: {downtime}, lag: {lag}")

    seed.power_off()
    seed.erase_disk()
    seed.moves += moves
    time.sleep(downtime)

    seed.power_on()
    time.sleep(lag)
    network.publish(seed)

    # "put" fails until the table exists.
    fleet.until(lambda: any(file.stat().st_size for file in seed.disk.glob("seeded.db.floor")),
                "a table on the new seed", pause=0.05)
    fleet.until(lambda: not seed.ctl(f"table put seeded {key} 1").returncode, "the seed's commit")
    acknowledged.append(key)

    await_whole()
    event(f"REPAIRED the seed, which has committed {key}")


def run(random, end):
    try:
        while now() < end:
            await_whole()  # with another host outside, losing the seed rightly costs the quorum
            replace_seed(random)
            time.sleep(max(0, min(random.uniform(5, 30), end - now())))
    except AssertionError as timeout:
        failures.append(str(timeout))


def problems():
    yield from failures
    for key in acknowledged:
        done = hosts[1].ctl(f"table get seeded {key}")
        if done.returncode:
            yield f"the acknowledged commit of {key} is lost: {done.stderr.strip()}"
