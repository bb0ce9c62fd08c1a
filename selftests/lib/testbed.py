# SPDX-License-Identifier: GPL-2.0-only
"""The hosts of all tests in Python. A suite's subclass adds the programs that its hosts run.

    h1: eth0 --- p1 --+
    h2: eth0 --- p2 --+-- br0, or harness/wire, in the test's own network namespace
"""

import contextlib
import os
import signal
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path

from ktap import ON_DAEMON, ROOT, TIMEOUT, sh, until


def ip(commands: Iterable[str], options: str = "") -> None:
    """One process runs all commands, because each new one is slow in a guest."""
    subprocess.run(["ip", *options.split(), "-batch", "-"], check=True, text=True,
                   input="".join(f"{command}\n" for command in commands))


def address_commands(device: str, addresses: Iterable[str]) -> list[str]:
    return [f"addr add {address} dev {device} {'nodad' if ':' in address else ''}"
            for address in addresses]


def add_bridge(*addresses: str) -> None:
    """The test itself gets these addresses."""
    ip(["link add br0 up type bridge", *address_commands("br0", addresses)])


def send_signal(pids: Iterable[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def end_daemon(daemon: "subprocess.Popen[str]") -> None:
    """dmring-host looks for leaks only if it ends in order."""
    # A later SIGCONT could cancel the stop for which LeakSanitizer waits without a limit.
    daemon.send_signal(signal.SIGCONT)
    daemon.terminate()
    daemon.wait(TIMEOUT)


class Host:
    """A directory for a host's files, and the way to run commands on that host"""

    def __init__(self, directory: Path) -> None:
        self.dir, self.run_dir = directory, directory / "state"
        self.dir.mkdir(parents=True, exist_ok=True)
        self.children: list[subprocess.Popen[str]] = []

    def enter(self) -> str:
        """The start of a command line that runs on this host"""
        return ""

    def spawn(self, command: str, log: str = "") -> "subprocess.Popen[str]":
        """Appends the output to the file `log`. Without one, input and output are pipes."""
        line = f"PATH={self.dir}/bin:$PATH exec {self.enter()} {command}"

        if log:
            with open(self.dir / log, "a") as file:
                child = subprocess.Popen(line, shell=True, text=True, stdout=file, stderr=file)
        else:
            child = subprocess.Popen(line, shell=True, text=True, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

        self.children.append(child)
        return child

    def kill_children(self) -> None:
        for child in self.children:
            child.kill()
            child.wait()
        self.children.clear()

    def ctl(self, args: str, status: int | None = 0) -> str:
        return sh(f"DMRING_RUN_DIR={self.run_dir} {self.enter()} ringctl {args}", status)

    def log(self, name: str = "journal") -> str:
        return (self.dir / name).read_text()


class Namespace:
    """The network and the processes of host `number`"""

    def __init__(self, number: int) -> None:
        self.number = number

    def enter(self) -> str:
        return f"nsenter --net=/run/netns/h{self.number}"

    def create_namespace(self, *addresses: str, on_bridge: bool = True, mac: int = 0) -> None:
        """`mac` is the last byte of the hardware address, by default the host's number."""
        name, master = f"h{self.number}", "master br0" if on_bridge else ""

        ip([f"netns add {name}",
            f"link add p{self.number} up {master} type veth peer name eth0 netns {name} "
            f"address 02:00:00:00:00:{mac or self.number:02x}"])
        ip(["link set lo up", *address_commands("eth0", addresses), "link set eth0 up"],
           f"-n {name}")

    def delete_namespace(self, kill: Callable[[list[int], int], None] = send_signal) -> None:
        """A power cut: no process sees another one end, and no other host gets a reset."""
        def is_empty() -> bool:
            left = self.pids()
            kill(left, signal.SIGKILL)
            return not left

        kill(self.pids(), signal.SIGSTOP)
        ip([f"link del p{self.number}"])

        until(is_empty, f"the processes of host {self.number} to end")
        ip([f"netns del h{self.number}"])

    def start_daemon(self) -> None:
        if ON_DAEMON:
            sh(f"{self.enter()} {ROOT}/selftests/harness/native/daemon")

    def set_link(self, state: str) -> None:
        ip([f"link set p{self.number} {state}"])

    def pids(self) -> list[int]:
        """A host that is off has none."""
        return [int(pid) for pid in sh(f"ip netns pids h{self.number}", None).split()]


class NetworkHost(Namespace, Host):
    """A host with a network namespace of its own"""

    def __init__(self, number: int, directory: Path) -> None:
        Namespace.__init__(self, number)
        Host.__init__(self, directory)

    def ctl(self, args: str, status: int | None = 0) -> str:
        """ringctl enters the namespace itself, which saves a process."""
        return sh(f"DMRING_RUN_DIR={self.run_dir} exec ringctl -n h{self.number} {args}", status)
