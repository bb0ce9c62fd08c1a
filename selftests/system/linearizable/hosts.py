# SPDX-License-Identifier: GPL-2.0-only
"""Three hosts with a table and its clients, and a service manager that keeps them running"""

import itertools
import os
import signal
import struct
import time
from collections import Counter
from pathlib import Path

import ktap
import testbed
from ktap import ON_DAEMON, ROOT, sh

TMP = Path("/run/linearizable")
HERE = Path(__file__).resolve().parent
WIRE = ROOT / "selftests/harness/wire/wire"
RELEASED = ROOT / f"build/released-{(ROOT / 'selftests/released-commit').read_text().strip()}"
MUTANT = os.environ.get("MUTANT")  # a folder with another daemon and another C client
PAUSE_US = 20000 if ON_DAEMON else 100000  # the mean between two operations of a client
RESTART_S = 0.5

SERVERS = ("daemon", "ringd", "keeper", "gateway")
INTERFACES = ("c", "python", "asyncio", "http")
CLIENTS = ("reader", *INTERFACES)  # The reader is a fast C client that never waits for a commit.
CLIENT_BUG = 3  # the exit status after an error that the interface does not document

hosts = []
histories = []
judged = Counter()  # the successes through the current library, by client and kind
crashes = []
events = []
serials = itertools.count(1)


def event(text):
    """The time is that of the histories."""
    events.append(f"{time.monotonic_ns()} {text}")
    if "TIMELINE" in os.environ:
        ktap.note(events[-1])


def wire(setting):
    sh(f"exec {WIRE} set {setting}")


class History:
    """The file of one client process. `is_exempt`: its reads go through the released library."""

    def __init__(self, host, client, is_exempt):
        self.host, self.client, self.is_exempt = host, client, is_exempt
        self.serial, self.offset, self.kind = next(serials), 0, ""
        self.path = TMP / f"history/{client}.h{host.number}.{self.serial}"
        self.path.touch()
        histories.append(self)

    def follow(self):
        """Counts the successes in the new lines. The file is read at once: an iteration would
        yield a line that is being written in two pieces."""
        with open(self.path, encoding="ascii") as file:
            file.seek(self.offset)
            lines = [line for line in file.read().splitlines(True) if line.endswith("\n")]
        self.offset += sum(map(len, lines))

        for line in lines:
            word, _, *rest = line.split(maxsplit=3)
            if word == "ok":
                self.host.successes[self.client] += 1
                self.host.commits += rest[0] != "0"
                judged[self.client, self.kind] += not self.is_exempt
            self.kind = word


class TableHost(testbed.NetworkHost):
    """`services` are those that it has, `held` those that a fault keeps down, and `released` those
    that run the last release. Its clients only read while the file `quiet` exists."""

    def __init__(self, number):
        super().__init__(number, TMP / f"h{number}")
        self.address, self.quiet = f"10.9.0.{number}", self.dir / "quiet"
        self.services = [name for name in SERVERS + CLIENTS if ON_DAEMON or name != "daemon"]
        self.held, self.released, self.keeper_options = Counter(), set(), ""
        self.processes, self.started_at, self.histories = {}, {}, {}
        self.successes, self.commits = Counter(), 0

        self.set_sync_delay(0)
        self.power_on()

    def __repr__(self):
        return f"host {self.number}"

    def set_sync_delay(self, ms):
        """The file is a struct hardware of ../../services/table/hardware.c."""
        descriptor = os.open(self.dir / "hardware", os.O_WRONLY | os.O_CREAT)
        os.write(descriptor, struct.pack("3q", 0, ms, 0))
        os.close(descriptor)

    def power_on(self):
        self.create_namespace(f"{self.address}/24", on_bridge=False)

    def power_off(self):
        self.delete_namespace()
        for name in list(self.processes):
            self.stop(name)

    def has_daemon(self):
        return "@dmring\n" in Path(f"/proc/{self.processes['daemon'].pid}/net/unix").read_text()

    def tree(self, name):
        return RELEASED if name in self.released else ROOT

    def program(self, name, path):
        return f"{MUTANT}/{Path(path).name}" if MUTANT else self.tree(name) / path

    def server_command(self, name):
        tree = self.tree(name)
        return {
            "daemon": f"{self.program(name, 'host/dmring-host')} serve $DMRING_HOST "
                      f">/run/native/logs/$$ 2>&1",
            "ringd": f"{tree}/services/ringd/ringd -c {TMP}/dmring.conf -d {self.run_dir}",
            "keeper": f"env HARDWARE={self.dir}/hardware PATH={tree}/services/tables/cli "
                      f"LD_PRELOAD={ROOT}/selftests/services/table/hardware.so {tree}/ctl/ringctl "
                      f"table keep data {self.dir}/data.db {self.keeper_options}",
            "gateway": f"{tree}/services/ringapp/ringapp fleet listen 127.0.0.1:7780 table data",
        }[name]

    def client_command(self, name, arguments):
        tree = self.tree(name)
        program = f"PYTHONPATH={tree}/ulib/python /usr/bin/python3 {HERE}/client.py {name}"
        if name in ("reader", "c"):
            program = self.program(name, HERE.relative_to(ROOT) / "client")
        return f"env LD_LIBRARY_PATH={tree}/ulib {program} {arguments}"

    def new_history(self, name):
        library_user = "gateway" if name == "http" else name
        self.histories[name] = History(self, name, library_user in self.released)
        return self.histories[name]

    def start(self, name):
        if name in SERVERS:
            command = self.server_command(name)
        else:
            history = self.new_history(name)
            pace = f"{PAUSE_US // 8} /" if name == "reader" else f"{PAUSE_US} {self.quiet}"
            command = self.client_command(name, f"{history.serial} {pace} >>{history.path}")

        self.processes[name] = self.spawn(command, f"{name}.log")
        self.started_at[name] = time.monotonic()

    def send(self, names, number):
        for name in self.processes.keys() & names:
            self.processes[name].send_signal(number)

    def stop(self, name, number=signal.SIGKILL):
        """Another fault may have paused the process."""
        self.send([name], signal.SIGCONT)
        self.send([name], number)
        if process := self.processes.get(name):
            process.wait(ktap.TIMEOUT)
            self.reap(name)

    def reap(self, name):
        status = self.processes.pop(name).returncode
        if status < 0 and -status not in (signal.SIGKILL, signal.SIGTERM) or \
           status == CLIENT_BUG and name in CLIENTS:
            crashes.append(f"{self}: {name}: status {status}: {self.log(f'{name}.log')[-600:]}")

    def supervise(self):
        """Does what systemd does with Restart=always."""
        for name in self.services:
            if name in self.processes and self.processes[name].poll() is not None:
                self.reap(name)
            if name not in self.processes and not self.held[name] and \
               time.monotonic() > self.started_at.get(name, 0) + RESTART_S:
                self.start(name)

        for history in self.histories.values():
            history.follow()

    def list_table(self):
        """Adds a listing of the whole table to the histories. Returns whether that has worked."""
        path = self.new_history("reader").path
        sh(f"{self.enter()} {self.client_command('reader', f'>>{path}')}", None)
        return "\nok " in path.read_text()


def until(fact, what, pause=0.05):
    """All waits go through this function, because it also runs the service manager."""
    def supervised():
        for host in hosts:
            host.supervise()
        return fact()

    return ktap.until(supervised, what, pause=pause)


def wait(seconds, fact=lambda: False, pause=0.05):
    """Waits for that time, or until the fact is true."""
    end = time.monotonic() + seconds
    until(lambda: fact() or time.monotonic() > end, "the time to pass", pause)


def commits_on(some, count):
    """Returns the fact that each of these hosts has made so many more commits."""
    goals = {host: host.commits + count for host in some}
    return lambda: all(host.commits >= goal for host, goal in goals.items())


def successes_on(some, count):
    """Returns the fact that each client of these hosts has had so many more successes."""
    goals = {(host, name): host.successes[name] + count for host in some for name in CLIENTS}
    return lambda: all(host.successes[name] >= goal for (host, name), goal in goals.items())


def await_recovery():
    until(commits_on(hosts, 3), "commits on all hosts")
    until(successes_on(hosts, 3), "successes of all clients")


def create(order, ringctl):
    """The hosts have the file of "ringctl init". They start with the next wait."""
    (TMP / "history").mkdir(parents=True)
    sh(f"{WIRE} start 0.5 2>{TMP}/wire.log")
    hosts.extend(TableHost(number) for number in (1, 2, 3))

    encryption = "encrypt tls" if ON_DAEMON else ""  # The module uses WireGuard.
    sh(f"{ringctl} init fleet {' '.join(host.address for host in hosts)} dir {TMP} {encryption}")
    conf = TMP / "dmring.conf"
    lines = [line for line in conf.read_text().splitlines() if line.startswith(("ring", "peer"))]
    conf.write_text("\n".join([*lines, f"ring data like fleet order {order}\n"]))


def destroy():
    """The daemons end in order, so that they look for leaks."""
    for host in hosts:
        for name in reversed(host.services):
            host.stop(name, signal.SIGTERM if name == "daemon" else signal.SIGKILL)
    sh(f"ip -all netns del; {WIRE} stop")
