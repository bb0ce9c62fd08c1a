# SPDX-License-Identifier: GPL-2.0-only
"""The faults of a run. Each is a context for one host: it begins on entry, and ends on exit."""

import signal
from contextlib import ExitStack, contextmanager
from functools import partial

import hosts
import ktap
from hosts import CLIENTS, SERVERS, event, wire
from ktap import ON_DAEMON, ROOT, sh

EXCLUSION_S = 5  # Without commits on the other hosts, a fault ends after this time.


@contextmanager
def paused(names, host):
    host.send(names, signal.SIGSTOP)
    yield
    host.send(names, signal.SIGCONT)


@contextmanager
def stopped(names, host, number=signal.SIGKILL):
    host.held.update(names)
    for name in names:
        host.stop(name, number)
    yield
    host.held.subtract(names)


@contextmanager
def impaired(setting, host):
    wire(f"{host.number} {setting}")
    yield
    wire(f"{host.number} {setting.rpartition(' ')[0]} 0")


@contextmanager
def firewall(verdict, host):
    """The host's own packets are dropped, except for the resets of the verdict."""
    sh(f"""{host.enter()} nft 'table inet fault {{
        chain input {{ type filter hook input priority 0; iifname eth0 {verdict}; }}
        chain output {{ type filter hook output priority 0; oifname eth0 jump outside; }}
        chain outside {{ tcp flags rst accept; meta l4proto icmp accept; drop; }}
        }}'""")
    yield
    sh(f"{host.enter()} nft delete table inet fault")


@contextmanager
def one_path(host):
    """Only the packets to one other host are lost."""
    neighbour = f"{hosts.hosts[host.number % 3].address} dev eth0"
    sh(f"ip -n h{host.number} neigh replace {neighbour} lladdr 02:00:00:00:00:ff")
    yield
    sh(f"ip -n h{host.number} neigh del {neighbour}")


@contextmanager
def slow_disk(host):
    host.set_sync_delay(100)
    yield
    host.set_sync_delay(0)


@contextmanager
def power_cut(host):
    host.power_off()
    with stopped(SERVERS + CLIENTS, host):
        yield
        host.power_on()


@contextmanager
def planned_stop(host):
    """The clients keep reading on the drained host. ringd's restart ends the drain."""
    sh(f"DMRING_RUN_DIR={host.run_dir} {host.enter()} {ROOT}/ctl/ringctl "
       "host drain fleet timeout 10", None)
    yield
    host.stop("ringd", signal.SIGTERM)


@contextmanager
def behind_paused_clients(host):
    """The clients return with mappings of a daemon and a keeper that have been replaced."""
    with paused([*CLIENTS, "gateway"], host):
        host.stop("daemon")
        host.stop("keeper")
        yield


@contextmanager
def quick_restart(host):
    """The new daemon lets the other hosts commit before the old one's read lease has ended. The
    clients return at that moment, and read before their library has noticed the restart."""
    with paused([*CLIENTS, "gateway", "keeper"], host):
        host.stop("ringd")
        host.stop("daemon")
        host.start("daemon")
        ktap.until(host.has_daemon, "the new daemon", pause=0.001)

        hosts.wait(0)
        others = set(hosts.hosts) - {host}
        hosts.wait(EXCLUSION_S, hosts.commits_on(others, 1), pause=0.002)
    yield


@contextmanager
def silenced(some):
    loud = [host for host in some if not host.quiet.exists()]
    for host in loud:
        host.quiet.touch()
    yield
    for host in loud:
        host.quiet.unlink()


@contextmanager
def while_idle(fault, host):
    """A commit in flight would make the host's reads wait, and a write would block its client.
    Without either, only the read lease keeps the host from serving what it has."""
    with silenced([host]), ExitStack() as repairs:
        with silenced(set(hosts.hosts) - {host}):
            hosts.wait(EXCLUSION_S, hosts.successes_on(hosts.hosts, 3))
            repairs.enter_context(fault(host))
        yield


cut = partial(impaired, "both loss 100")
# The others take the resets for a crash, and exclude the host long before its read lease ends.
resets = partial(firewall, "meta l4proto tcp reject with tcp reset; iifname eth0 reject")

FAULTS = {
    "pause-keeper": partial(paused, ["keeper"]),
    "idle-cut": partial(while_idle, cut),
    "idle-resets": partial(while_idle, resets),
    "kill-keeper": partial(stopped, ["keeper"]),
    "planned-stop": partial(while_idle, planned_stop),
    "replace-servers": behind_paused_clients,
    "slow-link": partial(impaired, "in delay 50"),
    "cut": cut,
    "cut-in": partial(impaired, "in loss 100"),
    "cut-out": partial(impaired, "out loss 100"),
    "cut-path": one_path,
    "slow-disk": slow_disk,
    "power-cut": power_cut,
    "pause-clients": partial(paused, CLIENTS),
    "pause-gateway": partial(paused, ["gateway"]),
    "pause-ringd": partial(paused, ["ringd"]),
    "pause-host": partial(paused, SERVERS + CLIENTS),
    "kill-clients": partial(stopped, CLIENTS),
    "kill-gateway": partial(stopped, ["gateway"]),
    "kill-ringd": partial(stopped, ["ringd"]),
    "stop-keeper": partial(stopped, ["keeper"], number=signal.SIGTERM),
}
if ON_DAEMON:
    FAULTS |= {
        "pause-daemon": partial(while_idle, partial(paused, ["daemon"])),
        "quick-restart": quick_restart,
        "kill-daemon": partial(stopped, ["daemon"]),
        "stop-daemon": partial(stopped, ["daemon"], number=signal.SIGTERM),
    }


def inject(victims, seconds):
    """`victims` has the name of a fault for each of one or two hosts. The faults last until the
    other hosts have committed, because only then can a victim be stale, and `seconds` longer."""
    with ExitStack() as repairs:
        for host, name in victims.items():
            event(f"FAULT {name} on {host}")
            repairs.enter_context(FAULTS[name](host))

        hosts.wait(0)
        hosts.wait(EXCLUSION_S, hosts.commits_on(set(hosts.hosts) - set(victims), 5))
        hosts.wait(seconds)
        event("REPAIR")

    hosts.await_recovery()
    event("RECOVERED")
