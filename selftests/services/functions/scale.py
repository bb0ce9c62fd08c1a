# SPDX-License-Identifier: GPL-2.0-only
"""run scale [HOSTS INSTANCES]: placement of many instances while a host fails and returns"""

import sys
import time
from collections import Counter

import fleet
from fleet import pids, until
from ktap import equal

count, instances = map(int, sys.argv[1:] or (32, 1000))
lost, host, *others = fleet.create(count, "insecure dead 20000 quorum dynamic")


def settled(what, hosts):
    began = time.monotonic()
    host.wait_for_agents(hosts)
    host.run("wait timeout 3000")
    until(lambda: len(pids("-fx 'sleep infinity'")) == instances, "the processes")
    placement = host.placement()
    loads = Counter(placement.values()).values()
    print(f"{what}: {len(placement)} instances on {len(loads)} hosts, {min(loads)} to {max(loads)}"
          f" each, after {time.monotonic() - began:.0f} s")
    assert all(abs(load * len(loads) / instances - 1) <= 0.1 for load in loads)
    return placement, set(pids("-fx 'sleep infinity'"))


host.wait_for_agents(count)
for number, percent in enumerate((50, 25, 15, 7, 3)):
    host.run(f"f{number} count {instances * percent // 100} start 3000 user root -- sleep infinity")
    host.run("wait timeout 3000")
before, old = settled("placed", count)
lost.crash()
after, new = settled("the supervisor's host is lost", count - 1)
moved = [key for key in before if before[key] != after[key]]
print(f"{len(moved)} instances moved, {len(new - old)} processes are new")
equal(moved, [key for key in before if before[key] == lost.node])
equal(len(new - old), len(moved))
lost.boot()
equal(settled("that host is back", count), (after, new))
print("nothing moved")
fleet.shut_down([lost, host, *others])
