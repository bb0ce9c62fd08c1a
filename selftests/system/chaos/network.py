# SPDX-License-Identifier: GPL-2.0-only
"""The network of a chaos run: a switch with delay, and host names that only a private file knows"""

import contextlib
import os

import fleet
from fleet import TMP
from ktap import ROOT, sh

WIRE = ROOT / "selftests/harness/wire/wire"
DELAY_MS = 0.5
LINE = 32  # bytes of each host in the hosts file, so that one write changes its address
ETC = {"hosts": "127.0.0.1 localhost".ljust(LINE - 1) + "\n",
       "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n"}

usual = {}  # the settings of all links, where they are not 0


def create():
    """Returns the process ID of the switch."""
    for name, text in ETC.items():
        (TMP / name).write_text(text)
        sh(f"mount --bind {TMP}/{name} /etc/{name}")

    sh(f"{WIRE} start {DELAY_MS} 2>{TMP}/wire.log")
    return fleet.pids("-nx wire")[0]


def pin_firewall_hooks():
    """Keeps the hooks of faults.drop() in use until the guest ends. Call it before any traffic.

    The kernel patches its packet path when a hook gets its first chain or loses its last one, in
    any namespace. QEMU 7.2 can miss a patch of code that another CPU runs, and the guest locks up.
    """
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; }}; "
                     for hook in ("input", "output"))
    sh(f"nft 'table inet pinned {{ {chains} }}'")


def destroy():
    """Returns the switch's complaints."""
    for name in ETC:
        sh(f"umount /etc/{name}")

    return sh(f"{WIRE} stop 2>&1; cat {TMP}/wire.log")


def publish(host):
    """Makes the host's name resolve to its current address."""
    line = f"{host.address} {host.name}".ljust(LINE - 1) + "\n"
    with open(TMP / "hosts", "r+b") as file:
        os.pwrite(file.fileno(), line.encode(), LINE * host.number)


def impair(host, setting):
    """Returns the switch's complaint if it has lost frames by itself."""
    return sh(f"{WIRE} set {host.number} {setting} 2>&1")


def repair(host, setting):
    """Undoes impair(), and returns the same."""
    direction, name, _ = setting.split()
    return impair(host, f"{direction} {name} {usual.get(name, 0)}")


def limit_rate(mbit):
    usual["rate"] = mbit
    sh(f"{WIRE} set all both rate {mbit}")


@contextlib.contextmanager
def outage(spared):
    """One command covers all hosts, because a host that is cut off alone is rightly excluded."""
    sh(" && ".join([f"{WIRE} set all in loss 100",
                    *(f"{WIRE} set {host.number} in loss 0" for host in spared)]))
    yield
    sh(f"{WIRE} set all in loss 0")
