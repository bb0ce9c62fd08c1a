# SPDX-License-Identifier: GPL-2.0-only
"""Fixture: hosts on dmring-host that can lose their power, and the failover of their instances"""

import json
import time

import fleet
import worklog
from fleet import TMP, until


class Machine(fleet.AgentHost):
    def boot(self):
        self.ringd = self.spawn(f"ringd -c {self.dir}/conf -d {self.dir}/state", "journal")

    def disconnect(self):
        """Returns the time from which the host is silent."""
        self.set_link("nomaster")
        return time.time()

    def reconnect(self):
        self.set_link("master br0")

    def power_off(self):
        """Like disconnect(). All processes end too."""
        silent_since = self.disconnect()

        self.delete_namespace()
        self.ringd.wait()
        return silent_since

    def power_on(self):
        self.plug_in()
        self.boot()

    def timeouts(self):
        """The ring's "dead" and the fence time, in seconds"""
        ring = json.loads(self.ctl("-j ring show fleet"))[0]
        agent = json.loads(self.run("-j hosts"))[0]
        return ring["dead_ms"] / 1000, agent["fence_ms"] / 1000


def starts():
    """All starts of workers, as (function, line). Their times are by the machine's real clock."""
    return {(log.stem, line) for log in TMP.glob("*.log") for line in worklog.starts(log)}


def placement():
    """The node ID on which each (function, instance) has started last"""
    return {(name, line.instance): line.node
            for name, line in sorted(starts(), key=lambda start: start[1].time)}


def wait_for_failover(victim):
    until(lambda: victim.node not in placement().values(), f"the instances of host {victim.node}")
