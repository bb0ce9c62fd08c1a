# SPDX-License-Identifier: GPL-2.0-only
"""The operator of a chaos run, who follows Documentation/user/operations.rst and ignores faults"""

import json
import signal
import time

import cluster
import fleet
import programs
from cluster import DEFAULT_DEAD, KEY, TABLES, TMP, event, members, now
from ktap import sh

LONG_DEAD = 4000


class Operator:
    def __init__(self, random):
        self.random, self.count, self.found = random, 0, []
        self.defined, self.deleted = [], []  # the functions whose last command has succeeded
        self.last_node = cluster.HOSTS

    def any_host(self):
        return self.random.choice(members())

    def attempt(self, arguments, host=None, seconds=8):
        host = host or self.any_host()
        done = host.ctl(arguments, seconds)
        event(f"ACTION on {host}: {arguments}: status {done.returncode} {done.stderr.strip()}")
        return done

    def insist(self, arguments):
        """A procedure that has begun is finished, however long the faults last."""
        fleet.until(lambda: self.attempt(arguments, seconds=20).returncode == 0, arguments)

    def reload_all(self, delay=0):
        """A minority gets the file only after `delay`, as from an operator who is busy."""
        hosts = self.random.sample(members(), len(members()))
        for host in hosts:
            if delay and host is hosts[len(hosts) // 2 + 1]:
                cluster.behind.extend(hosts[len(hosts) // 2 + 1:])
                time.sleep(delay)
                cluster.behind.clear()
            host.configure()
            command = f"ringd -r -d {host.disk}"
            fleet.until(lambda: not host.is_on or not host.run(command, 8).returncode,
                        f"the reload of {host}")
            event(f"ACTION reloaded {host}")

    def set_up(self):
        self.insist("table put data bank/0 1000")
        self.insist(f"run fleet solo steady 0.2 {fleet.WORKER}")

    def evict(self):
        host = self.random.choice([h for h in members() if cluster.holders(h)] or members())
        pids = cluster.holders(host)
        ring = "locks" if pids else self.random.choice(["fleet", "data"])
        shown = json.loads(host.ctl(f"-j member show {ring}", 8).stdout or "[]")

        # An eviction is final, and the ordinary programs must never end.
        ordinary = host.find(programs.PATTERN)
        shown = [m for m in shown if m["pid"] not in ordinary]
        for member in [m for m in shown if m["pid"] in pids or not pids][:1]:
            self.attempt(f"member evict {ring} {member['id']}", host)

    def restart_ringd(self):
        host = self.any_host()
        with host.sick():
            self.attempt("host drain fleet timeout 6", host)
            event(f"ACTION restart ringd on {host}")
            cluster.send_signal(host.find("^ringd -c"), signal.SIGTERM)

    def upgrade(self):
        """A host that is up to date only reboots."""
        host = self.random.choice([h for h in members() if h.is_old] or members())
        with host.sick():
            self.attempt("host drain fleet timeout 6", host)
            event(f"ACTION {'upgrade and ' * host.is_old}reboot {host}")
            with host.lock:
                host.power_off()
                host.is_old = False
                host.configure()
                host.power_on()

    def set_dead(self, dead, delay):
        event(f"ACTION change dead to {dead}")
        cluster.settings["options"] = f"dead {dead}"
        self.reload_all(delay)

    def change_dead(self):
        """A ring keeps its value if the option is just deleted, so the default is written once."""
        cluster.settings["longest dead"] = LONG_DEAD
        with cluster.excused.record():
            self.set_dead(LONG_DEAD, 1)
            time.sleep(self.random.uniform(1, 5))
            self.set_dead(DEFAULT_DEAD, self.random.choice([0, 20]))

        cluster.settings.update({"options": "", "longest dead": DEFAULT_DEAD})

    def rotate_key(self):
        event("ACTION rotate the key")
        old, new = KEY.read_text(), sh("ringctl key")
        for keys in (old + new, new + old, new):
            (TMP / "new-key").touch(0o600)
            (TMP / "new-key").write_text(keys)
            (TMP / "new-key").rename(KEY)
            self.reload_all()

    def remove_and_add_host(self):
        """The host returns soon. Of four hosts, a trouble and a fault leave no healthy majority."""
        host = cluster.hosts[-1]
        self.remove_host(host)
        time.sleep(self.random.uniform(0, 10))
        self.add_host(host)

    def remove_host(self, host):
        """The host keeps running until the others have reloaded."""
        node, host.node = host.node, 0
        event(f"ACTION remove {host}, node {node}")
        with host.sick():
            self.reload_all()
            host.power_off()
        for table in TABLES:
            fleet.until(lambda: "no keeper" in (done := self.attempt(
                f"table forget {table} node {node}")).stderr or not done.returncode, "forget")

    def add_host(self, host):
        host.erase_disk()
        with host.lock:
            self.last_node += 1
            host.node = self.last_node
            event(f"ACTION add {host} as node {host.node}")
            host.configure()
        self.reload_all()
        host.power_on()

    def restore(self):
        """A restore brings an entry back, and leaves the table's locks alone."""
        host, value = self.any_host(), str(next(cluster.serials))
        steps = [f"put locks mark {value}", f"backup locks {TMP}/backup", "put locks mark changed",
                 f"restore locks {TMP}/backup", "get locks mark"]
        for step in steps:
            done = self.attempt(f"table {step}", host)
            if done.returncode:
                return
        if done.stdout.strip() != value:
            self.found.append(f"the restore of {value} left {done.stdout}")

    def update_function(self):
        self.attempt(f"run fleet solo steady 0.2 version {next(cluster.serials)} {fleet.WORKER}")

    def define_or_delete(self):
        """Each name is used once, so a command with an unknown outcome confuses no later one."""
        if len(self.defined) > 2:
            name = self.defined.pop(0)
            done = self.attempt(f"run fleet del {name}")
            self.deleted += [name] * (not done.returncode)
            self.found += [f"the definition of {name} is lost"] * ("no function" in done.stderr)
        else:
            name = f"job{next(cluster.serials)}"
            done = self.attempt(f"run fleet {name} count 2 steady 0.2 user root -- sleep infinity")
            self.defined += [name] * (not done.returncode)

    def run(self, end):
        actions = [self.evict, self.evict, self.restart_ringd, self.upgrade, self.restore,
                   self.change_dead, self.rotate_key, self.remove_and_add_host,
                   self.reload_all, self.update_function, *[self.define_or_delete] * 3]
        actions += [self.upgrade for host in members() if host.is_old]
        deck = [self.rotate_key]  # Even the shortest run rotates the key.
        while now() < end:
            if cluster.is_calm.is_set():
                cluster.is_idle.set()
                self.define_or_delete()
            else:
                cluster.is_idle.clear()
                deck = deck or self.random.sample(actions, len(actions))
                deck.pop()()
            self.count += 1
            time.sleep(self.random.uniform(0, 3))

    def problems(self):
        rows = json.loads(members()[0].ctl("-j run fleet show").stdout)
        names = {row["function"] for row in rows}
        yield from self.found
        yield from (f"the definition of {name} is lost" for name in {*self.defined, "solo"} - names)
        yield from (f"the deleted {name} is back" for name in names.intersection(self.deleted))
