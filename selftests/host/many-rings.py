#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The time that a host's death and its return take with many TLS rings. It needs an idle machine.

    h1 --- h2 --- ... --- hN     each runs "dmring-host up" with the file of "ringctl init",
                                 and 60 idle rings that are like "fleet"

    selftests/harness/native/run -- selftests/host/many-rings.py [WORD...]

The last ring of five hosts has no limit: it mostly shows how many CPUs those hosts share.
The state files are in memory, unless STATE_DIR names a directory that all users can write to.
"""

import contextlib
import json
import math
import os
import signal
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path

from up import ktap, sh, testbed, until

RINGS = ["fleet", *(f"r{number}" for number in range(60))]
BASE_LIMIT, LAST_LIMIT = 1, 2  # seconds


class Host(testbed.NetworkHost):
    def boot(self):
        self.create_namespace(f"10.9.0.{self.number}/24")
        self.spawn(f"dmring-host up -c dmring.conf -d {self.dir}", "journal")
        until(lambda: self.ctl("ring show fleet", None), "the daemon")

        self.stopped, self.resumed = {}, {}
        monitor = self.spawn("ringctl -j monitor")
        threading.Thread(target=self.record, args=[monitor], daemon=True).start()

    def enter(self):
        return f"env DMRING_RUN_DIR={self.dir} {super().enter()}"

    def record(self, monitor):
        """Notes when each ring's latest view change began, and when its links were up again."""
        for event in (json.loads(line) for line in monitor.stdout if line.startswith("{")):
            ring = event["ring"]
            if event["event"] == "view":
                self.stopped[ring] = event["time"] - event["duration_ms"] / 1000
                self.resumed.pop(ring, None)
            elif event["event"] == "closed" and ring in self.stopped:
                self.resumed.setdefault(ring, event["time"])

    def has_resumed(self):
        return len(self.resumed) == len(RINGS)

    def runs_with(self, count):
        shown = [(ring["state"], ring["hosts"]) for ring in json.loads(self.ctl("-j ring show"))]
        return shown == [("closed", count)] * len(RINGS)

    def kill(self):
        """The machine stays up, and refuses connections."""
        testbed.send_signal(self.pids(), signal.SIGKILL)

    def unplug(self):
        self.set_link("nomaster")


def change_views(hosts, count, action):
    """Returns the time of the action, once all rings of `hosts` run with `count` hosts."""
    for host in hosts:
        host.stopped.clear()
        host.resumed.clear()
    began = time.time()
    action()

    # Asking the daemons any earlier would slow them down.
    until(lambda: all(host.has_resumed() for host in hosts), "the new views")
    until(lambda: all(host.runs_with(count) and host.has_resumed() for host in hosts),
          f"{count} hosts in all rings")
    return began


def pauses(hosts, since=None):
    """The pauses of the base ring and of the slowest ring (s). By default, a change starts them."""
    longest = [max(host.resumed[ring] - (since or host.stopped[ring]) for host in hosts)
               for ring in RINGS]
    return longest[0], max(longest)


@contextlib.contextmanager
def cluster(count):
    with tempfile.TemporaryDirectory(dir=os.environ.get("STATE_DIR")) as directory:
        os.chdir(directory)
        hosts = [Host(number, Path(directory, str(number))) for number in range(1, count + 1)]
        addresses = " ".join(f"10.9.0.{host.number}" for host in hosts)
        sh(f"ringctl init fleet {addresses} encrypt tls")
        with open("dmring.conf", "a") as file:
            file.writelines(f"ring {name} like fleet\n" for name in RINGS[1:])

        try:
            for host in hosts:
                host.boot()
            until(lambda: all(host.runs_with(count) for host in hosts), "all rings", pause=0.5)
            yield hosts
        finally:
            for host in hosts:
                host.delete_namespace()
                host.kill_children()


def report(what, samples):
    """Returns the medians."""
    for ring, times in zip(("base ring", "last ring"), zip(*samples)):
        ktap.note(f"{what}, {ring}: {' '.join(f'{seconds:.2f}' for seconds in times)} s")
    return map(statistics.median, zip(*samples))


def fail_and_return(count, fail, last_limit):
    """Each round has another victim, because ringd delays a host that fails repeatedly."""
    deaths, returns = [], []

    with cluster(count) as hosts:
        for victim in hosts[0], hosts[count // 2], hosts[-1]:
            survivors = [host for host in hosts if host is not victim]
            time.sleep(2)  # idle rings begin to share their heartbeats
            began = change_views(survivors, count - 1, lambda: fail(victim))
            deaths.append(pauses(survivors, began))

            victim.delete_namespace()
            change_views(survivors, count, victim.boot)
            returns.append(pauses(survivors))
            until(lambda: victim.runs_with(count), "the victim's rings")

    report("return", returns)
    base, last = report("death", deaths)
    assert base <= BASE_LIMIT and last <= last_limit, f"the load average is {os.getloadavg()[0]}"


def test_three_killed():
    fail_and_return(3, Host.kill, LAST_LIMIT)


def test_three_silent():
    fail_and_return(3, Host.unplug, LAST_LIMIT)


def test_five_killed():
    fail_and_return(5, Host.kill, math.inf)


def test_five_silent():
    fail_and_return(5, Host.unplug, math.inf)


if __name__ == "__main__":
    testbed.add_bridge()
    sys.exit(ktap.run(ktap.select()))
