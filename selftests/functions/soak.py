# SPDX-License-Identifier: GPL-2.0-only
"""ringapp/run 3 ../functions/soak ROUNDS DIRECTORY: failover soak test under HTTP load

Five functions with ten instances run on three guests whose wall clocks are days apart. Each round
kills and reboots one guest. Then one guest is partitioned, and a function gets rolling updates.
A screenshot of the dashboard is saved in DIRECTORY.

A failover time is measured on the guest that takes over, from the moment it learns of the failure.
"""

import json
import math
import random
import sys
import time
from collections import Counter
from pathlib import Path

import rig
import worklog
from browser import Page
from load import Load
from ktap import ROOT, equal, until
from rig import OUT, order

COUNTS = {"shop": 3, "cart": 3, "search": 2, "scheduler": 1, "mailer": 1}
GETS = [("GET", f"/fleet/{name}/") for name, count in COUNTS.items() if count > 1]
results = Counter()
delays = {"count above 1": [], "count 1": []}


class Host(rig.Guest):
    def set_up(self):
        self.run(f"""set -e; mkdir -p /run/bin /run/dmring; date -s '{self.node * 3} days ago'
            cp services/tables/cli/ringctl-table /run/bin
            cp ctl/ringctl services/ringd/ringd services/ringapp/ringapp /run/bin
            cp services/tables/cli/ringctl-table /run/bin
            cp services/functions/ringctl-run services/functions/ringd-[ag]* /run/bin
            cp selftests/functions/worker /run/bin; selftests/functions/preload /run/bin/ringapp
            ln -sf /run/table.db {OUT}/disk{self.node}/fleet.run.db
            cd /run; /run/bin/ringctl -j monitor >/run/monitor 2>&1 &""")
        self.client = self.gateway()
        self.ringd = self.start(f"env DMRING_RUN_DIR=/run/dmring /run/bin/ringd -c {OUT}/conf "
                                f"-d {OUT}/disk{self.node}")

    def ctl(self, args):
        return self.run(f"/run/bin/ringctl run fleet {args}")

    def wait_for_agents(self, count):
        until(lambda: self.ctl("-j hosts || :").count('"role"') == count, f"{count} agents", 600)

    def begin_load(self):
        until(lambda: len({s["node"] for s in self.client.status()["services"]}) > 1, "services")
        self.load = Load(self.client, GETS, 0.1)

    def last_view(self):
        events = map(json.loads, self.run("""grep '"event":"view"' /run/monitor""").splitlines())
        return min({event["ring"]: event["time"] for event in events}.values())


def define(name, answer):
    at = "at 'http://127.0.0.1:{port}'" if COUNTS[name] > 1 else ""
    hosts[0].ctl(f"{name} count {COUNTS[name]} {at} steady 0.5 env ANSWER={answer} "
                 f"-- /run/bin/worker {OUT}")


def starts():
    return {(name, line) for name in COUNTS for line in worklog.starts(OUT / f"{name}.log")}


def fail_over(victim, fault, repair):
    """The victim's own gateway is not counted: a load balancer would remove it, too."""
    others = {host.node: host for host in hosts if host is not victim}
    other = next(iter(others.values()))
    orphans = sorted((row["function"], row["instance"]) for row in json.loads(other.ctl("-j show"))
                     if row["host"] == victim.node)
    before = starts()
    results.update(victim.load.stop())
    time.sleep(random.random())
    for command in fault:
        order(command)
    until(lambda: time.sleep(1) or len(starts() - before) >= len(orphans), "the instances")
    other.ctl("wait timeout 300")
    new, known = starts() - before, {node: host.last_view() for node, host in others.items()}
    for name, line in new:
        delays["count 1" if line.token else "count above 1"].append(line.time - known[line.node])
    print(fault[0], *(f"{name} {line.time - known[line.node]:.2f} s" for name, line in new),
          sep=", ")
    repair()
    other.wait_for_agents(3)
    victim.begin_load()
    equal(sorted((name, line.instance) for name, line in starts() - before), orphans)
    other.ctl("rebalance")
    other.ctl("wait timeout 300")


def kill(victim):
    fail_over(victim, [f"power_off {victim.node}"],
              lambda: (order(f"boot {victim.node}"), victim.set_up()))


def partition():
    """Never partitions guest 1, because the test reaches the other guests through its bridge."""
    hosts[0].ctl(f"scheduler hosts 2,3 -- /run/bin/worker {OUT}")
    hosts[0].ctl("wait timeout 300")
    node = json.loads(hosts[0].ctl("-j show scheduler"))[0]["host"]
    wires = [f"{node} {host.node}" for host in hosts if host.node != node]
    fail_over(hosts[node - 1], [f"vm_cut {wire}" for wire in wires],
              lambda: [order(f"vm_heal {wire}") for wire in wires])


def rolling_updates():
    requests = [(method, "/fleet/shop/") for method in ("GET", "POST")] * 2
    loads = [Load(host.client, requests, 0) for host in hosts]
    for answer in "23":
        define("shop", answer)
        hosts[0].ctl("wait timeout 300")
    seen = sum((load.stop() for load in loads), Counter())
    print(f"two rolling updates: {dict(seen)}")
    return set(seen) == {(200, answer) for answer in "123"}


def check_dashboard(to):
    hosts[0].ctl("'report' user '<b>nobody</b>' -- true")
    page = Page(hosts[0].client.url)
    until(lambda: "no such user: <b>nobody</b>" in page.text("#alerts"), "the alert")
    equal(page.text("#instances").count("running"), 10)
    to.mkdir(parents=True, exist_ok=True)
    page.screenshot(to / "functions.png", 1200, 1300)


def report():
    fence = json.loads(hosts[0].ctl("-j hosts"))[0]["fence_ms"] / 1000
    good = sum(n for (status, _), n in results.items() if status == 200) / results.total()
    print(f"{results.total()} GETs, {100 * good:.3f} % successful: {dict(results)}")
    met = good >= 0.999
    for (kind, times), limit in zip(delays.items(), (1, fence + 1)):
        p50, p99 = (sorted(times)[math.ceil(len(times) * p) - 1] for p in (0.5, 0.99))
        print(f"{kind}: {len(times)} moved, p50 {p50:.2f} s, p99 {p99:.2f} s, limit {limit} s")
        met &= p99 <= limit
    for name in ("scheduler", "mailer"):
        runs = worklog.check_at_most_one(OUT / f"{name}.log")
        print(f"{name}: {runs} runs, never two at once")
    return met


random.seed(1)
hosts = [Host(node) for node in (1, 2, 3)]
(OUT / "conf").write_text("ring fleet scope network insecure functions dead 1500\n" + "".join(
    f"peer fleet node {host.node} addr {host.addr}:7700\n" for host in hosts))
for host in hosts:
    (OUT / f"disk{host.node}").mkdir()
rig.together(Host.set_up, hosts)
hosts[0].wait_for_agents(3)
for function in COUNTS:
    define(function, 1)
hosts[0].ctl("wait timeout 300")
rig.together(Host.begin_load, hosts)
for number in range(int(sys.argv[1])):
    kill(hosts[number % 3])
partition()
for host in hosts:
    results.update(host.load.stop())
passed = report() & rolling_updates()
check_dashboard(ROOT / Path(sys.argv[2]))
rig.together(lambda host: (host.client.process.stop(), host.ringd.stop()), hosts)
sys.exit(not passed)
