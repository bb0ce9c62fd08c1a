# SPDX-License-Identifier: GPL-2.0-only
"""The hosts of a chaos run: network namespaces on a switch, each with a small disk of its own"""

import contextlib
import itertools
import math
import os
import re
import shutil
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

import fleet
import network
import testbed
from ktap import ON_DAEMON, ROOT, sh

TMP = fleet.TMP
HISTORY = TMP / "history"
# The file of three hosts that has only a key and the peers, instead of that of "ringctl init"
IS_SHORT = os.environ.get("CONF") == "short"
HOSTS = 3 if IS_SHORT else 5
PORT = "" if IS_SHORT else ":7700"
TABLES = ("data", "locks", "idle")  # nothing but faults.audit() writes to the last one
ORDER = os.environ.get("ORDER", "safe")  # of the tables' rings
DAEMON = "^[^ ]*dmring-host serve"
LOCKS = ("a", "b")
LOAD = ("client", "member", *LOCKS)
CLIENT = ROOT / "selftests/services/table/client"
# On the module, the hosts start with the programs of the last release.
RELEASED = ROOT / f"build/released-{(ROOT / 'selftests/released-commit').read_text().strip()}"
ENCRYPT = "encrypt tls" if ON_DAEMON else ""  # The module uses WireGuard.
KEY = TMP / "dmring.key"
DEFAULT_DEAD = int(re.findall(r"define DMRING_DEFAULT_DEAD_MS\s+(\d+)",
                              (ROOT / "include/uapi/linux/dmring_netlink.h").read_text())[0])
REACTION_S = 4  # A fault may cause an exclusion so long after its end, plus twice "dead".
MEMORY_S = 10  # for so long, ringd remembers a bad link, a slow disk or an old address
CLOCK_STEP, SYNC_DELAY = range(2)  # struct hardware in ../../services/table/hardware.c
PYTHON = f"env PYTHONPATH={ROOT}/ulib/python LD_LIBRARY_PATH={ROOT}/ulib python3 -Bu"

hosts = []
machines = []  # these hosts, and those of seeded.py
nodes = {}  # the host of each node ID that was ever configured
behind = []  # the hosts that the operator has not reloaded yet, unlike the others
settings = {"options": "", "longest dead": DEFAULT_DEAD}
views = []  # (time, the host that logged it, ring, number, its hosts)
proposed_at = {}  # by ring and number: when the first change to that view began
killed_at = {}  # by the name of the process's history
paused = set()  # the IDs of the processes that a fault has stopped
signal_lock = threading.Lock()  # protects that set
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


class Periods(list):
    """Pairs of a beginning and an end"""

    def overlap(self, begin, end):
        return any(a <= end and begin < b for a, b in self)

    @contextlib.contextmanager
    def record(self, linger=0):
        period = [now(), math.inf]
        self.append(period)
        yield
        period[1] = now() + linger


START = now()
excused = Periods()  # in which even healthy hosts need not make progress


def event(text):
    events.append((now(), text))


def timeline():
    return "\n".join(f"{at - START:7.2f} {text}" for at, text in sorted(events))


def members():
    return [host for host in hosts if host.node]


def holders(host):
    """The IDs of the processes on `host` that hold a lock, as far as their histories say"""
    found = []
    for lock in LOCKS:
        pid = host.services[lock].pid if lock in host.services else 0
        with contextlib.suppress(OSError):
            last = Path(f"/proc/{pid}/fd/1").read_bytes().splitlines()[-1:]
            found += [pid for line in last if line.startswith(b"promise")]
    return found


def fill_pipe(reader):
    """A new open file is used, so that the pipe's other writers still block."""
    writer = os.open(f"/proc/self/fd/{reader.fileno()}", os.O_WRONLY | os.O_NONBLOCK)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writer, b"\n".rjust(os.sysconf("SC_PAGESIZE")))
    os.close(writer)


def note_kill(pid):
    # While a process exits, only root may read its descriptors.
    with contextlib.suppress(FileNotFoundError, ProcessLookupError, PermissionError):
        killed_at.setdefault(Path(f"/proc/{pid}/fd/1").readlink().name, now())


def send_signal(pids, number):
    with signal_lock:
        if number == signal.SIGSTOP:
            paused.update(pids)
        elif number in (signal.SIGCONT, signal.SIGKILL):
            paused.difference_update(pids)

    for pid in pids:
        if number == signal.SIGKILL:
            note_kill(pid)
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class SupervisedHost(testbed.NetworkHost):
    """`lock` protects `is_on`, `services` and `extras`. `node` is 0 for a removed host.

    `vital` has the IDs of the processes that keep the host in the ring. `sickness` has the periods
    in which the host may be excluded, and `keeper_faults` those in which it need not commit.
    `starvation` has those in which it was short of CPU time, or may still be blamed for that.
    `moves` counts its changes of address. `programs` has those of programs.py, and `extras` the
    commands of troubles.py, by name. Until `log_late_until`, its log may deliver old lines.
    """

    def __init__(self, number, is_old):
        super().__init__(number, TMP / f"h{number}")
        self.node = number
        self.disk, self.is_on, self.services = self.dir / "disk", False, {}
        self.lock = threading.RLock()
        self.is_old, self.name, self.moves = is_old, f"host-{number}", 0
        self.vital, self.sickness, self.downtime = {}, Periods(), contextlib.ExitStack()
        self.programs, self.extras = {}, {}
        self.keeper_faults, self.starvation, self.usual_sync_ms = Periods(), Periods(), 0
        self.log_is_read, self.log_late_until = threading.Event(), 0
        self.log_is_read.set()

        self.disk.mkdir(parents=True)
        sh(f"mount -t tmpfs -o size=32m,mode=700 disk {self.disk}")
        (self.dir / "hardware").write_bytes(bytes(24))
        network.publish(self)
        machines.append(self)

    def __repr__(self):
        return f"host {self.number}"

    def enter(self):
        old = f"env PATH={TMP}/released:$PATH " if self.is_old else ""
        return old + super().enter()

    @property
    def address(self):
        return f"10.9.{self.moves % 256}.{self.number}"

    def was_sick(self, since, linger=0):
        reaction = REACTION_S + 2 * settings["longest dead"] / 1000
        self.sickness.append((since, now() + linger + reaction))

    @contextlib.contextmanager
    def sick(self, linger=0):
        with self.sickness.record():
            yield
            self.was_sick(now(), linger)

    def erase_disk(self):
        for path in self.disk.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink(missing_ok=True)

    def set_hardware(self, index, value):
        """Sets a member of struct hardware in ../../services/table/hardware.c."""
        with open(self.dir / "hardware", "r+b") as file:
            os.pwrite(file.fileno(), struct.pack("q", value), 8 * index)

    def configure(self):
        """The peers do not come last, because release 1.4 could not confirm their removal."""
        line, = re.findall("(?m)^ring .*", (TMP / "dmring.conf").read_text())
        if IS_SHORT:
            line = f"ring fleet key {KEY} {ENCRYPT}"

        nodes[self.node] = self
        (self.dir / "new").write_text(
            f"{line} functions {settings['options']}\n" +
            "".join(f"peer fleet node {h.node} addr {h.name}{PORT}\n" for h in members()) +
            "".join(f"ring {table} like fleet order {ORDER}\n" for table in TABLES))
        (self.dir / "new").rename(self.dir / "conf")

    def install(self):
        self.configure()
        self.power_on()
        threading.Thread(target=self.supervise, daemon=True).start()

    def find(self, pattern):
        return sorted(set(fleet.pids(f"-f '{pattern}'")) & set(self.pids()))

    def start_daemon(self):
        if ON_DAEMON and not self.find(DAEMON):
            super().start_daemon()
            self.vital["daemon"], = self.find(DAEMON)

    def power_on(self):
        with self.lock:
            if self.is_on or not self.node:
                return
            self.create_namespace(f"{self.address}/16", on_bridge=False)
            self.start_daemon()
            self.is_on = True
            self.downtime.close()

    def power_off(self):
        with self.lock:
            if not self.is_on:
                return
            self.is_on = False
            self.downtime.enter_context(self.sick())
            self.delete_namespace(send_signal)
            for process in self.services.values():
                process.wait()
            self.services.clear()

    def commands(self):
        serial = next(serials)
        yield "ringd", f"ringd -c {self.dir}/conf -d {self.disk}"
        for table in TABLES:
            yield table, f"ringctl table keep {table} {self.disk}/{table}.db"
        if has_load.is_set():
            yield "client", (f"env PAUSE_US=150000 client data run {serial} /dev/null "
                             f">{HISTORY}/txn.{serial}")
            yield "member", (f"{PYTHON} {ROOT}/selftests/system/chaos/member.py "
                             f"{self.number} {serial} {HOSTS} "
                             f">{HISTORY}/member.{serial}")
            for lock in LOCKS:
                yield lock, f"client locks hold {lock} >{HISTORY}/lock.{lock}.{serial}"
            for name, program in self.programs.items():
                yield name, program.command(serial)
            yield from self.extras.items()

    def start(self, name, command):
        process = subprocess.Popen(
            f"HARDWARE={self.dir}/hardware LD_PRELOAD={ROOT}/selftests/services/table/hardware.so "
            f"exec {self.enter()} {command}", shell=True, stderr=subprocess.PIPE, errors="replace")
        threading.Thread(target=self.log, args=[name, process.stderr], daemon=True).start()
        self.services[name] = process
        if name == "ringd":
            self.vital[name] = process.pid
            self.was_sick(now())

    def stop(self, name):
        """The caller holds the lock."""
        if process := self.services.pop(name, None):
            send_signal([process.pid], signal.SIGKILL)
            process.wait()

    def note_view(self, line):
        if now() < self.log_late_until:
            return

        if match := re.search(r"(\S+): starting the change to view (\d+)", line):
            proposed_at.setdefault((match[1], int(match[2])), now())

        if match := re.search(r"(\S+): view (\d+): hosts? (\d+(?:, \d+)*)", line):
            listed = frozenset(nodes[int(node)] for node in match[3].split(","))
            views.append((now(), self, match[1], int(match[2]), listed))

    def log(self, name, lines):
        with lines:
            for line in filter(str.strip, lines):
                event(f"    {self} {name}: {line.rstrip()}")
                self.note_view(line)
                if re.search(r"killed by signal (4|6|7|8|11)\b", line):
                    crashes.append(f"{self}: {line}")

                if name in ("ringd", *TABLES) and not self.log_is_read.is_set():
                    fill_pipe(lines)
                    self.log_is_read.wait()

    def supervise(self):
        """Does what systemd does with Restart=always."""
        while not time.sleep(0.5):
            with self.lock:
                for name, command in self.commands() if self.is_on else ():
                    status = self.services[name].poll() if name in self.services else 0
                    if status is not None and status < 0 and -status not in (9, 15):
                        crashes.append(f"{self}: {name} ended with signal {-status}")
                    if status is not None and name in self.programs.keys() & self.services:
                        self.programs[name].has_exited(self.services[name].pid, status)
                    if status is not None:
                        self.start(name, command)

    def watch_health(self):
        last = None
        while has_load.is_set():
            begin, done = now(), self.ctl("health")
            verdicts.append((self.number, begin, done.returncode == 0, now()))
            problems = re.findall("(?m)^(?:HEALTHY|degraded|unavailable|unknown).*",
                                  done.stdout)[:1]
            if problems != last:
                event(f"    {self} health: {''.join(problems) or 'no answer'}")
            last = problems

            # On a busy machine, these commands must leave CPU time for the hosts.
            time.sleep(max(2, now() - begin))

    def run(self, command, seconds=30):
        """Returns a CompletedProcess. On a host that is off or hangs, the command fails."""
        return subprocess.run(
            f"DMRING_RUN_DIR={self.disk} exec timeout -s KILL {seconds} {self.enter()} {command}",
            shell=True, capture_output=True, errors="replace")

    def ctl(self, arguments, seconds=30):
        return self.run(f"ringctl {arguments}", seconds)


def create():
    """Returns the process ID of the switch."""
    fleet.install()
    sh(f"cp {CLIENT} {TMP}/bin")
    if not ON_DAEMON:
        network.pin_firewall_hooks()
        sh(f"""set -e; mkdir {TMP}/released; cd {RELEASED}
            cp {CLIENT.relative_to(ROOT)} ctl/ringctl services/ringd/ringd \
                services/ringapp/ringapp services/tables/cli/ringctl-table \
                $(find services/functions -type f -executable) {TMP}/released""")
    HISTORY.mkdir()

    switch = network.create()
    hosts.extend(SupervisedHost(number, is_old=not ON_DAEMON) for number in range(1, HOSTS + 1))
    ringctl = "ringctl" if ON_DAEMON else TMP / "released/ringctl"
    sh(f"{ringctl} init fleet {' '.join(host.name for host in hosts)} dir {TMP} {ENCRYPT}")
    for host in hosts:
        host.install()
    return switch


def start_load():
    has_load.set()
    for host in hosts:
        threading.Thread(target=host.watch_health, daemon=True).start()


def stop_load():
    has_load.clear()
    for host in hosts:
        with host.lock:
            for name in (*LOAD, *host.programs):
                host.stop(name)


def destroy():
    for host in machines:
        host.power_off()
        sh(f"umount {host.disk}")

    event(f"END {network.destroy()}")
