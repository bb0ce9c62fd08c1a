# SPDX-License-Identifier: GPL-2.0-only
"""The hosts of a chaos run: network namespaces on a bridge, each with a small disk of its own"""

import contextlib
import itertools
import os
import re
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

import fleet
from ktap import ON_DAEMON, ROOT, sh

TMP = fleet.TMP
HISTORY = TMP / "history"
HOSTS = 5
TABLES = ("data", "locks", "idle")  # nothing but faults.audit() writes to the last one
ORDER = os.environ.get("ORDER", "safe")  # of the tables' rings
LOCKS = ("a", "b")
LOAD = ("client", "member", *LOCKS)
CLIENT = ROOT / "selftests/table/client"
# On the module, the hosts start with the last release, whose programs cannot use dmring-host.
RELEASED = ROOT / "build/compat-7715ffd4"
PYTHON = f"env PYTHONPATH={ROOT}/ulib/python LD_LIBRARY_PATH={ROOT}/ulib python3 -Bu"

hosts = []
behind = []  # the hosts that the operator has not reloaded yet, unlike the others
settings = {"dead": 1000}
killed_at = {}  # by the name of the process's history
crashes = []
verdicts = []  # (host, begin, whether "ringctl health" said HEALTHY, end)
lies = []  # verdicts that a commit has disproved
events = []
serials = itertools.count(1)
has_load = threading.Event()
is_calm = threading.Event()  # the operator is to leave the hosts alone
is_idle = threading.Event()  # the operator has begun to leave them alone


def now():
    """The clock of the promises that lock holders get"""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


START = now()


def event(text):
    events.append((now(), text))


def timeline():
    return "\n".join(f"{at - START:7.2f} {text}" for at, text in sorted(events))


def members():
    return [host for host in hosts if host.node]


def is_upgraded():
    """Verdicts of health count only then, because it cannot see the last release's hangs."""
    return not any(host.is_old for host in hosts)


def holders(host):
    """The IDs of the processes on `host` that hold a lock, as far as their histories say"""
    found = []
    for lock in LOCKS:
        pid = host.services[lock].pid if lock in host.services else 0
        with contextlib.suppress(OSError):
            last = Path(f"/proc/{pid}/fd/1").read_text("ascii").splitlines()[-1:]
            found += [pid for line in last if line.startswith("promise")]
    return found


def send_signal(pids, number):
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if number == signal.SIGKILL:
                killed_at.setdefault(Path(f"/proc/{pid}/fd/1").resolve().name, now())
            os.kill(pid, number)


class Host:
    """`lock` protects `is_on` and `services`. `node` is 0 while the host is not in the ring."""

    def __init__(self, number):
        self.number, self.node, self.dir = number, number, TMP / f"h{number}"
        self.disk, self.is_on, self.services = self.dir / "disk", False, {}
        self.lock = threading.RLock()
        self.is_old = not ON_DAEMON
        self.disk.mkdir(parents=True)
        sh(f"mount -t tmpfs -o size=32m,mode=700 disk {self.disk}")
        (self.dir / "hardware").write_bytes(bytes(24))

    def __repr__(self):
        return f"host {self.number}"

    @property
    def enter(self):
        old = f"env PATH={TMP}/released:$PATH " if self.is_old else ""
        return f"{old}nsenter --net=/run/netns/h{self.number}"

    def set_hardware(self, index, value):
        """Sets a member of struct hardware in ../table/hardware.c."""
        with open(self.dir / "hardware", "r+b") as file:
            os.pwrite(file.fileno(), struct.pack("q", value), 8 * index)

    def configure(self):
        insecure = "insecure" if ON_DAEMON else ""  # The machine's kernel may lack WireGuard.
        (self.dir / "new").write_text(
            f"ring fleet scope network key {TMP}/key {insecure} quorum majority functions log 1M "
            f"dead {settings['dead']}\n" +
            "".join(f"ring {table} like fleet order {ORDER} log 1M\n" for table in TABLES) +
            "".join(f"peer fleet node {h.node} addr 10.9.0.{h.number}:7700\n" for h in members()))
        (self.dir / "new").rename(self.dir / "conf")

    def pids(self):
        return [int(pid) for pid in sh(f"ip netns pids h{self.number}", None).split()]

    def find(self, pattern):
        return sorted(set(fleet.pids(f"-f '{pattern}'")) & set(self.pids()))

    def power_on(self):
        with self.lock:
            if self.is_on or not self.node:
                return
            n = self.number
            sh(f"""set -e; ip netns add h{n}
                ip link add p{n} up master br0 type veth peer name eth0 netns h{n} \
                    address 2:0:0:0:0:{n}
                printf 'link set lo up\naddr add 10.9.0.{n}/24 dev eth0\nlink set eth0 up\n' |
                ip -n h{n} -batch -""")
            if ON_DAEMON:
                sh(f"{self.enter} {ROOT}/selftests/native/daemon")
            self.is_on = True

    def power_off(self):
        """Stops all processes first, so that none sees another one end."""
        with self.lock:
            if not self.is_on:
                return
            self.is_on = False
            send_signal(self.pids(), signal.SIGSTOP)
            sh(f"ip link del p{self.number}")
            fleet.until(lambda: not (pids := self.pids()) or send_signal(pids, signal.SIGKILL),
                        f"the processes of {self} to end", pause=0.05)
            for process in self.services.values():
                process.wait()
            self.services.clear()
            sh(f"ip netns del h{self.number}")

    def commands(self):
        serial = next(serials)
        yield "ringd", f"ringd -c {self.dir}/conf -d {self.disk}"
        for table in TABLES:
            yield table, f"ringctl table keep {table} {self.disk}/{table}.db"
        if has_load.is_set():
            yield "client", (f"env PAUSE_US=30000 client data run {serial} /dev/null "
                             f">{HISTORY}/txn.{serial}")
            yield "member", (f"{PYTHON} {ROOT}/selftests/chaos/member.py {self.number} {serial} "
                             f">{HISTORY}/member.{serial}")
            for lock in LOCKS:
                yield lock, f"client locks hold {lock} >{HISTORY}/lock.{lock}.{serial}"

    def start(self, name, command):
        process = subprocess.Popen(
            f"HARDWARE={self.dir}/hardware LD_PRELOAD={ROOT}/selftests/table/hardware.so "
            f"exec {self.enter} {command}", shell=True, stderr=subprocess.PIPE, errors="replace")
        threading.Thread(target=self.log, args=[name, process.stderr], daemon=True).start()
        self.services[name] = process

    def log(self, name, lines):
        with lines:
            for line in lines:
                event(f"    {self} {name}: {line.rstrip()}")
                if re.search(r"killed by signal (4|6|7|8|11)\b", line):
                    crashes.append(f"{self}: {line}")

    def supervise(self):
        """Does what systemd does with Restart=always."""
        while not time.sleep(0.5):
            with self.lock:
                for name, command in self.commands() if self.is_on else ():
                    status = self.services[name].poll() if name in self.services else 0
                    if status is not None and status < 0 and -status not in (9, 15):
                        crashes.append(f"{self}: {name} ended with signal {-status}")
                    if status is not None:
                        self.start(name, command)

    def watch_health(self):
        last = None
        while has_load.is_set():
            begin, counts, done = now(), is_upgraded(), self.ctl("health")
            verdicts.append((self.number, begin, counts and done.returncode == 0, now()))
            problems = re.findall("(?m)^(?:HEALTHY|degraded|unavailable).*", done.stdout)[:1]
            if problems != last:
                event(f"    {self} health: {''.join(problems) or 'no answer'}")
            last = problems
            time.sleep(2)

    def run(self, command, seconds=30):
        """Returns a CompletedProcess. On a host that is off or hangs, the command fails."""
        return subprocess.run(
            f"DMRING_RUN_DIR={self.disk} exec timeout -s KILL {seconds} {self.enter} {command}",
            shell=True, capture_output=True, errors="replace")

    def ctl(self, arguments, seconds=30):
        return self.run(f"ringctl {arguments}", seconds)


def create():
    fleet.install()
    sh(f"cp {CLIENT} {TMP}/bin")
    if not ON_DAEMON:
        sh(f"""set -e; mkdir {TMP}/released; cd {RELEASED}
            cp linked/client ctl/ringctl services/ringd/ringd services/ringapp/ringapp \
                $(find services/functions -type f -executable) {TMP}/released""")
    HISTORY.mkdir()
    sh(f"umask 077; ringctl key >{TMP}/key; ip link add br0 up type bridge forward_delay 0")
    hosts.extend(Host(number) for number in range(1, HOSTS + 1))
    for host in hosts:
        host.configure()
        host.power_on()
        threading.Thread(target=host.supervise, daemon=True).start()


def start_load():
    has_load.set()
    for host in hosts:
        threading.Thread(target=host.watch_health, daemon=True).start()


def stop_load():
    has_load.clear()
    for host in hosts:
        with host.lock:
            for process in filter(None, (host.services.pop(name, None) for name in LOAD)):
                send_signal([process.pid], signal.SIGKILL)
                process.wait()


def destroy():
    for host in hosts:
        host.power_off()
        sh(f"umount {host.disk}")
