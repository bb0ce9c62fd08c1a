# SPDX-License-Identifier: GPL-2.0-only
"""Fixture: hosts on dmring-host that can lose their power, and the failover of their instances"""

import contextlib
import json
import os
import signal
import time

import fleet
import worklog
from fleet import TMP, until
from ktap import sh


class Machine(fleet.Host):
    def boot(self):
        self.ringd = self.start(f"ringd -c {self.dir}/conf -d {self.dir}/state", "journal")

    def processes(self):
        return [int(pid) for pid in sh(f"ip netns pids h{self.node}").split()]

    def signal_all(self, number):
        """Returns whether the host had any process."""
        processes = self.processes()
        for pid in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return bool(processes)

    def disconnect(self):
        """Returns the time from which the host is silent."""
        sh(f"ip link set p{self.node} nomaster")
        return time.time()

    def reconnect(self):
        sh(f"ip link set p{self.node} master br0")

    def power_off(self):
        """Like disconnect(). All processes stop first, so that none sees another one end."""
        silent_since = self.disconnect()

        self.signal_all(signal.SIGSTOP)
        until(lambda: not self.signal_all(signal.SIGKILL), "the end of all processes", pause=0.01)
        self.ringd.wait()

        sh(f"ip link del p{self.node} && ip netns del h{self.node}")
        return silent_since

    def power_on(self):
        self.create_namespace()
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
