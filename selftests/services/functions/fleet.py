# SPDX-License-Identifier: GPL-2.0-only
"""Fixture: hosts with ringd and functions, as network namespaces"""

import json
import os
import shutil
import signal
from functools import partial
from pathlib import Path

import ktap
import testbed
from ktap import ON_DAEMON, ROOT, sh

TMP = Path("/run/functions")
PROGRAMS = ("ctl/ringctl services/tables/cli/ringctl-table "
            "services/ringd/ringd services/ringapp/ringapp "
            "services/functions/ringd-functions "
            "services/functions/ringd-agent services/functions/ringd-guard "
            "services/functions/ringctl-run selftests/services/functions/worker")
WORKER = f"user root -- worker {TMP}"
# Most conditions start a process, which takes CPU time from the hosts.
until = partial(ktap.until, seconds=180, pause=0.4)


def pids(pattern):
    return [int(pid) for pid in sh(f"exec pgrep {pattern}", None).split()]


class AgentHost(testbed.NetworkHost):
    def __init__(self, node, conf):
        super().__init__(node, TMP / f"h{node}")
        self.node = node
        self.files = self.dir / "dmring/functions.d"
        self.files.mkdir(parents=True)
        (self.dir / "bin").mkdir()
        (self.dir / "conf").write_text(conf)
        self.plug_in()

    def plug_in(self):
        self.create_namespace(f"10.9.0.{self.node}/24")
        self.start_daemon()

    def boot(self):
        """The hosts' CLOCK_BOOTTIME values differ by days.

        In Linux 6.1, exec does not enter the new time namespace, and a process cannot start
        threads until it has entered. nsenter does that without a fork.
        """
        self.set_link("up")
        self.ringd = self.spawn(f"env NOTIFY_SOCKET=@none KEPT=yes "
                                f"unshare --time --boottime {self.node * 100000} "
                                f"nsenter --time=/proc/self/ns/time_for_children "
                                f"ringd -c {self.dir}/conf -d {self.dir}/state", "journal")

    def agents_parent(self):
        return until(lambda: pids(f"-P {self.ringd.pid}"), "ringd-functions")[0]

    def agent(self):
        return until(lambda: pids(f"-P {self.agents_parent()}"), "an agent")[0]

    def crash(self):
        self.set_link("down")
        parent, agent = self.agents_parent(), self.agent()
        self.ringd.send_signal(signal.SIGSTOP)
        os.kill(parent, signal.SIGSTOP)
        os.kill(agent, signal.SIGKILL)
        os.kill(parent, signal.SIGKILL)
        self.ringd.kill()
        self.ringd.wait()
        self.ctl("ring del fleet")
        self.ctl("ring del fleet.run")

    def run(self, args, status=0):
        return self.ctl(f"run fleet {args}", status)

    def wait(self, function="", status=0):
        return self.run(f"wait {function} timeout 600", status)

    def show(self, function=""):
        return json.loads(self.run(f"-j show {function}"))

    def placement(self):
        return {(row["function"], row.get("instance")): row.get("host") for row in self.show()}

    def wait_for_agents(self, count):
        until(lambda: len(json.loads(self.run("-j hosts", None) or "[]")) == count,
              f"{count} agents", seconds=600)

    def wait_for_log(self, text, name="journal"):
        until(lambda: text in self.log(name), f"'{text}' in {name} {self.node}")


def install():
    """Copies programs and libraries into memory: the guest's slow root would distort timings."""
    (TMP / "bin").mkdir(parents=True)
    for program in PROGRAMS.split():
        shutil.copy(ROOT / program, TMP / "bin")
    os.environ["PATH"] = f"{TMP}/bin:/usr/sbin:/usr/bin"
    sh(f"{ROOT}/selftests/services/functions/preload {TMP}/bin/ringapp")


def create(count, options, kind=AgentHost):
    install()
    sh(f"umask 077; ringctl key >{TMP}/key")
    testbed.add_bridge("10.9.0.254/24")
    if not ON_DAEMON:
        sh("""modprobe tun
            sysctl net.core.netdev_max_backlog=100000 net.ipv4.neigh.default.gc_thresh3=8192""")
    elif "insecure" not in options:
        options += " insecure"  # The machine's own kernel may lack WireGuard.
    nodes = range(1, count + 1)
    conf = f"ring fleet scope network functions group www-data mode 0660 {options}\n" + \
        "".join(f"peer fleet node {node} addr 10.9.0.{node}:7700\n" for node in nodes)
    hosts = [kind(node, conf) for node in nodes]
    for host in hosts:
        host.boot()
    return hosts


def shut_down(hosts):
    for host in hosts:
        host.ringd.terminate()
    assert [host.ringd.wait(300) for host in hosts] == [0] * len(hosts)
    assert not pids("'^(ringd|worker)'")
    sh("ip -all netns del")


def run_tests():
    """Runs the script's first and last test, and those that the command line selects."""
    first, *others, last = ktap.find().items()
    status = ktap.run(dict([first, *(test for test in others if test[0] in ktap.select()), last]))
    if status:
        ktap.note(sh(f"tail -n 70 {TMP}/h*/journal"))
    return status
