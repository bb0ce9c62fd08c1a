# SPDX-License-Identifier: GPL-2.0-only
"""Three hosts with the file of "ringctl init", and the operator's procedures for them"""

import json
import os
import signal
import tempfile
from collections import Counter
from pathlib import Path
from typing import Any

from ktap import ON_DAEMON, ROOT, TIMEOUT, equal, sh, until
from testbed import NetworkHost, add_bridge, send_signal

WORK = Path(tempfile.gettempdir()) / f"jobs.{os.getpid()}"
OUTCOMES = "jobs_done", "jobs_failed", "jobs_unknown", "dropped", "jobs_waiting"
GROUPS = """
group fleet billing prefix orders.
group fleet audit topic orders.new
group fleet absent topic flood
"""


class Host(NetworkHost):
    """`earlier` has the counters from before the host's last restart, by service."""

    def __init__(self, number: int) -> None:
        super().__init__(number, WORK / str(number))
        self.earlier: dict[str, Counter[str]] = {}
        self.create_namespace(f"10.9.0.{number}/24")
        self.start_daemon()
        self.start_ringd()

    def __repr__(self) -> str:
        return f"host {self.number}"

    def start_ringd(self) -> None:
        command = f"{ROOT}/services/ringd/ringd -c {WORK}/dmring.conf -d {self.run_dir}"
        self.ringd = self.spawn(command, "journal")

    def ring(self) -> dict[str, Any]:
        shown: dict[str, Any] = json.loads(self.ctl("-s -j ring show fleet", None) or "[{}]")[0]
        return shown

    def services(self) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = json.loads(self.ctl("-s -j service show fleet"))
        return rows

    def stats(self, service: str) -> dict[str, Any]:
        return next((row["stats"] for row in self.services()
                     if row["service"] == service and "stats" in row), {})

    def totals(self) -> dict[str, Counter[str]]:
        """The counters of the jobs that this host has ever accepted, by service"""
        totals = dict(self.earlier)
        for row in self.services():
            if "stats" in row:
                now = Counter({name: row["stats"][name] for name in ("one_way", *OUTCOMES)})
                totals[row["service"]] = totals.get(row["service"], Counter()) + now
        return totals

    def counters(self, service: str) -> Counter[str]:
        return self.totals().get(service, Counter())

    def purge(self) -> None:
        """The jobs that a failed scenario has left would block the drains of the next one."""
        for row in self.services():
            if row.get("stats", {}).get("jobs_waiting"):
                self.ctl(f"service purge fleet {row['service']}")

    def replace_kernel(self) -> None:
        """The hosts of a guest share the module, so there it loses only this host's ring."""
        if not ON_DAEMON:
            self.ctl("ring del fleet")
            return

        programs = {child.pid for child in self.children}
        send_signal(set(self.pids()) - programs, signal.SIGTERM)
        until(lambda: set(self.pids()) <= programs, "the daemon to end")
        self.start_daemon()

    def drain(self) -> None:
        self.ctl(f"host drain fleet timeout {TIMEOUT}")

    def restart(self) -> None:
        """The step of upgrading.rst that follows the drain. The programs keep running."""
        self.earlier = self.totals()
        self.ringd.terminate()
        equal(self.ringd.wait(TIMEOUT), 0)
        self.replace_kernel()
        self.start_ringd()
        await_ring()


hosts: list[Host] = []


def await_ring() -> None:
    def is_whole(host: Host) -> bool:
        ring = host.ring()
        return (ring.get("state"), ring.get("hosts")) == ("closed", len(hosts))

    until(lambda: all(map(is_whole, hosts)), "a ring of all hosts")


def await_jobs(service: str) -> Counter[str]:
    """Returns the sum of all hosts' counters, once no job is left."""
    for host in hosts:
        until(lambda: not host.counters(service)["jobs_waiting"], f"the jobs of {host}")
    return sum((host.counters(service) for host in hosts), Counter())


def create() -> None:
    """$OPTIONS are further options of the ring."""
    encrypt = "tls" if ON_DAEMON else "wireguard"
    sh(f"ringctl init fleet 10.9.0.1 10.9.0.2 10.9.0.3 dir {WORK} encrypt {encrypt}")
    conf = WORK / "dmring.conf"
    conf.write_text(conf.read_text().replace(
        "\nring fleet ", f"\nring fleet {os.environ.get('OPTIONS', '')} ") + GROUPS)

    add_bridge()
    hosts.extend(Host(number) for number in (1, 2, 3))
    await_ring()


def destroy() -> None:
    for host in hosts:
        host.kill_children()
