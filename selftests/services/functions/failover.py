# SPDX-License-Identifier: GPL-2.0-only
"""run failover [POWER-OFFS]: functions fail over under HTTP load while clocks are days apart

                     h1         h2         h3        each: dmring-host, ringd, an agent, a gateway
    wall clock     +3 days    +6 days    +9 days     These signs change whenever a host boots.
    other clocks   -3 days    -6 days    -9 days     They count from 10 days of uptime.

Five functions have ten instances. Hosts lose power, one is cut off, and a function is updated.

Without an argument, this short test asserts only what also holds on a busy machine. With a number,
it is a soak test for an idle machine. It then also limits failed requests and failover times.
"""

import itertools
import json
import math
import random
import sys
import time
from collections import Counter
from pathlib import Path

import fleet
import ktap
import machine
import rig
import testbed
import worklog
from fleet import TMP, WORKER, until
from ktap import ROOT, equal, has, note, sh
from load import Load

DAY = 86400
SLACK = 1  # seconds that a failover may take beyond the timeouts
COUNTS = {"shop": 3, "cart": 3, "search": 2, "scheduler": 1, "mailer": 1}
PATHS = [f"/fleet/{name}/" for name, count in COUNTS.items() if count > 1]
IS_SOAK = len(sys.argv) > 1
POWER_OFFS = int(sys.argv[1]) if IS_SOAK else 2
CLOCKS = time.CLOCK_REALTIME, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME

responses, update_responses = Counter(), Counter()
delays = {"count above 1": [], "count 1": []}
needless_starts = []


class SkewedMachine(machine.Machine):
    sign = 1

    def offsets(self):
        """Of CLOCKS, in seconds"""
        skew = self.sign * self.node * 3 * DAY
        return skew, 10 * DAY - skew, 11 * DAY - skew

    def enter(self):
        wall, monotonic, boottime = self.offsets()
        return (f"{super().enter()} unshare --time --fork --monotonic {monotonic} "
                f"--boottime {boottime} env WALL_CLOCK_OFFSET={wall} "
                f"LD_PRELOAD={ROOT}/selftests/services/functions/wall-clock.so")

    def boot(self):
        super().boot()
        self.spawn(f"ringapp listen 10.9.0.{self.node}:7780 fleet open", "gateway")
        self.client = rig.Client(f"10.9.0.{self.node}", 7780)

    def power_on(self):
        self.sign = -self.sign
        super().power_on()

    def answers(self, path, answer):
        try:
            return self.client.get(path, status=None) == answer.encode()
        except ConnectionError:
            return False

    def wait_for_answers(self, paths=PATHS, answer="1"):
        for path in paths:
            until(lambda: self.answers(path, answer), f"{path} through host {self.node}")

    def start_load(self):
        self.wait_for_answers()
        self.load = Load(self.client, [("GET", path) for path in PATHS], 0.1)

    def command(self, args):
        """Repeats the command, because a busy host can lose its quorum for a moment."""
        until(lambda: self.run(f"{args} && echo done", None).endswith("done\n"), args)

    def ctl(self, args, status=0):
        """ringctl needs the clocks of its host too."""
        return testbed.Host.ctl(self, args, status)


def define(name, answer):
    at = "at 'http://127.0.0.1:{port}'" if COUNTS[name] > 1 else ""
    hosts[0].command(f"{name} count {COUNTS[name]} {at} steady 0.5 env ANSWER={answer} {WORKER}")


def settle(host):
    host.command("wait timeout 60")


def host_of(function):
    return hosts[machine.placement()[function, 1] - 1]


def fail_over(victim, fault, repair):
    """The victim's own gateway is not counted: a load balancer would remove it, too."""
    survivors = [host for host in hosts if host is not victim]
    responses.update(victim.load.stop())
    time.sleep(random.random())  # varies the phase of the heartbeats
    before = machine.starts()
    orphans = Counter(key for key, node in machine.placement().items() if node == victim.node)

    failed_at = fault()
    machine.wait_for_failover(victim)
    settle(survivors[0])
    for host in survivors:
        host.wait_for_answers()
    record_delays(f"{fault.__name__} {victim.node}", machine.starts() - before, failed_at)

    repair()
    victim.wait_for_agents(3)
    victim.start_load()
    started = Counter((name, line.instance) for name, line in machine.starts() - before)
    needless_starts.extend(started - orphans)

    survivors[0].command("rebalance")
    settle(survivors[0])


def record_delays(event, starts, failed_at):
    for _, line in starts:
        delays["count 1" if line.token else "count above 1"].append(line.time - failed_at)
    note(f"{event}: " + ", ".join(f"{name} {line.time - failed_at:.2f} s" for name, line in starts))


def check_processes(host):
    """Each of the product's programs on the host has the host's clocks."""
    wall, monotonic, boottime = host.offsets()
    for program in "dmring-host", "ringd", "ringd-agent", "ringapp":
        found = until(lambda: set(fleet.pids(f"-x {program}")) & set(host.pids()), program)
        process = Path(f"/proc/{min(found)}")

        has((process / "maps").read_text(), "wall-clock.so")
        has((process / "environ").read_text(), f"WALL_CLOCK_OFFSET={wall}\0")
        equal((process / "timens_offsets").read_text().split()[1::3],
              [str(monotonic), str(boottime)])


def read_clocks(host):
    script = f"import time; print([time.clock_gettime(clock) for clock in {CLOCKS}])"
    return json.loads(sh(f"{host.enter()} python3 -c '{script}'"))


def check_clocks():
    for host in hosts:
        check_processes(host)

    for one, other in itertools.combinations(map(read_clocks, hosts), 2):
        assert all(abs(a - b) > 2 * DAY for a, b in zip(one, other)), f"clocks {one} and {other}"


def test_functions_start_with_clocks_days_apart():
    hosts[0].wait_for_agents(3)
    for name in COUNTS:
        define(name, 1)
    settle(hosts[0])
    until(lambda: len(machine.placement()) == sum(COUNTS.values()), "all instances")

    for host in hosts:
        host.start_load()
    check_clocks()


def test_power_offs():
    for number in range(POWER_OFFS):
        victim = hosts[number % 3] if number % 2 else host_of("scheduler")
        fail_over(victim, victim.power_off, victim.power_on)
    check_clocks()


def test_partition():
    """The singleton keeps running on the isolated host, until that host's own clock ends it."""
    victim = host_of("mailer")
    fail_over(victim, victim.disconnect, victim.reconnect)


def test_no_response_is_wrong():
    for host in hosts:
        responses.update(host.load.stop())

    note(f"{responses.total()} GETs: {dict(responses)}")
    equal({body for status, body in responses if status == 200}, {"1"})


def test_rolling_updates():
    requests = [("GET", "/fleet/shop/"), ("POST", "/fleet/shop/")]
    loads = [Load(host.client, requests, 0.01) for host in hosts]
    for answer in "23":
        define("shop", answer)
        settle(hosts[0])
        for host in hosts:
            host.wait_for_answers(["/fleet/shop/"], answer)

    for load in loads:
        update_responses.update(load.stop())
    note(f"requests during the updates: {dict(update_responses)}")


def test_singletons_never_run_twice():
    for name in "scheduler", "mailer":
        runs = worklog.check_at_most_one(TMP / f"{name}.log")
        note(f"{name}: {runs} runs")
        assert runs > 1, f"{name} has never moved"


def test_soak_requests_succeed():
    assert responses[200, "1"] >= 0.999 * responses.total() > 0, responses
    equal(set(update_responses), {(200, answer) for answer in "123"})


def test_soak_only_lost_instances_restart():
    equal(needless_starts, [])


def test_soak_failover_is_bounded():
    dead, fence = hosts[0].timeouts()
    limits = {"count above 1": dead + SLACK, "count 1": dead + fence + SLACK}

    late = []
    for kind, times in delays.items():
        p50, p99 = (sorted(times)[math.ceil(len(times) * share) - 1] for share in (0.5, 0.99))
        note(f"{kind}: {len(times)} moved, p50 {p50:.2f} s, p99 {p99:.2f} s, "
             f"limit {limits[kind]} s")
        if p99 > limits[kind]:
            late.append(kind)
    equal(late, [])


if not ktap.ON_DAEMON:
    sys.exit("failover: the module has only one clock; "
             "start this test with selftests/harness/native/run")
ktap.skip_all_without_users()
random.seed(1)
hosts = fleet.create(3, f"key {TMP}/key quorum majority", SkewedMachine)

failed = ktap.run({name: test for name, test in ktap.find().items()
                   if IS_SOAK or ".soak_" not in name})
if failed:
    note(sh(f"tail -n 70 {TMP}/h*/journal"))
sys.exit(failed)
