# SPDX-License-Identifier: GPL-2.0-only
"""Three hosts with ringd and the ring "v", which can crash and be upgraded. Import this first."""

import contextlib
import json
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TOP / "selftests/lib"))
os.environ.update(PATH=f"{TOP}/ctl:{os.environ['PATH']}", PYTHONPATH=str(TOP / "ulib/python"),
                  LD_LIBRARY_PATH=str(TOP / "ulib"))

import ktap  # noqa: E402
from ktap import ON_DAEMON, equal, until  # noqa: E402
from testbed import NetworkHost, send_signal  # noqa: E402

DEAD_MS = 2000 if ON_DAEMON else 10000
WORK = Path(tempfile.gettempdir()) / f"three-hosts.{os.getpid()}"
PEERS = "".join(f"peer v node {node} addr 10.9.0.{node}\n" for node in (1, 2, 3))


class Host(NetworkHost):
    def __init__(self, number: int) -> None:
        super().__init__(number, WORK / str(number))
        self.boot()

    def boot(self) -> None:
        self.create_namespace(f"10.9.0.{self.number}/24")
        self.start_daemon()
        self.start_ringd()

    def start_ringd(self) -> None:
        command = f"{TOP}/services/ringd/ringd -c {WORK}/conf -d {self.run_dir}"
        self.ringd = self.spawn(command, "journal")

    def stop_ringd(self) -> None:
        self.ringd.terminate()
        equal(self.ringd.wait(ktap.TIMEOUT), 0)

    def crash(self) -> None:
        self.delete_namespace()
        self.kill_children()

    def replace_kernel(self) -> None:
        """What an upgrade does to the ring, while the programs keep running"""
        if not ON_DAEMON:
            self.ctl("ring del v")
            return

        programs = {child.pid for child in self.children}
        send_signal(set(self.pids()) - programs, signal.SIGTERM)
        until(lambda: set(self.pids()) <= programs, "the daemon to end")
        self.start_daemon()

    def view(self) -> int | None:
        shown = json.loads(self.ctl("-j ring show v", None) or "[{}]")[0]
        return shown.get("hosts") if shown.get("state") == "closed" else None

    def lines(self, name: str) -> list[str]:
        return self.log(name).split("\n")[:-1]

    def send(self, text: str) -> None:
        ktap.sh(f"echo {text} | {self.enter()} ringctl send v")


def await_view(hosts: list[Host]) -> None:
    until(lambda: all(host.view() == len(hosts) for host in hosts), f"a ring of {len(hosts)} hosts")


@contextlib.contextmanager
def running(kind: type[Host], options: str = "", lines: str = "") -> Iterator[list[Host]]:
    """`options` are those of "v", and `lines` end the configuration file."""
    WORK.mkdir()
    (WORK / "conf").write_text(f"ring v insecure dead {DEAD_MS} {options}\n{PEERS}{lines}")
    hosts = [kind(number) for number in (1, 2, 3)]
    try:
        await_view(hosts)
        yield hosts
    except BaseException:
        for host in hosts:
            ktap.note(f"host {host.number}:\n{host.log()}")
        raise
    finally:
        for host in hosts:
            if Path(f"/run/netns/h{host.number}").exists():
                host.crash()
        shutil.rmtree(WORK)
