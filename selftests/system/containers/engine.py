# SPDX-License-Identifier: GPL-2.0-only
"""Containers of the image, their network and their name server, made of namespaces"""

import contextlib
import itertools
import json
import os
import shlex
import signal
import subprocess
import threading
from pathlib import Path

from ktap import ROOT, TIMEOUT, sh, until

BUILD = ROOT / "build/containers"
IMAGE = json.loads((BUILD / "image.json").read_text())["OCIv1"]["config"]
FILES = Path("/tmp/image")
SWITCH = "nsenter --net=/run/netns/sw"
OWN_PORT = 250
DNS_LAG = 4  # seconds

cleanup = contextlib.ExitStack()
ports = itertools.count(1)


def background(command):
    """Starts a process that ends with the test."""
    process = subprocess.Popen(f"exec {command}", shell=True, start_new_session=True)
    cleanup.callback(process.wait)
    cleanup.callback(process.kill)
    return process


def plug(port, netns, enter=""):
    sh(f"{SWITCH} ip link add p{port} up type veth peer name eth0 netns {netns}")
    sh(f"{enter} ip -batch - <<E\nlink set lo up\nlink set eth0 up\n"
       f"addr add 10.9.0.{port}/24 dev eth0\nE")


def start():
    sh(f"mkdir {FILES} && tar -C {FILES} --numeric-owner -xf {BUILD}/root.tar")
    (FILES / "etc/resolv.conf").write_text(f"nameserver 10.9.0.{OWN_PORT}\n")
    (FILES / "etc/hosts").write_text("127.0.0.1 localhost\n")
    subprocess.run(f"ip netns add sw && {SWITCH} {ROOT}/selftests/harness/wire/wire start 0.5",
                   shell=True, check=True)
    plug(OWN_PORT, os.getpid())


class Network:
    """A network namespace, with an address that no earlier one had"""

    def __init__(self):
        self.port = next(ports)
        self.address = f"10.9.0.{self.port}"
        self.enter = f"nsenter --net=/run/netns/h{self.port}"
        sh(f"ip netns add h{self.port}")
        plug(self.port, f"h{self.port}", self.enter)

    def remove(self):
        sh(f"{SWITCH} ip link del p{self.port} && ip netns del h{self.port}")


class NameServer:
    def __init__(self):
        self.dir = Path("names").absolute()
        self.dir.mkdir()
        self.process = background(f"dnsmasq -d -C /dev/null --no-resolv --no-hosts --local=/#/ "
                                  f"--addn-hosts={self.dir} 2>dnsmasq.out")
        until(lambda: "started" in sh("cat dnsmasq.out", None), "the name server")

    def set(self, address, names):
        """Takes effect after DNS_LAG."""
        def apply():
            (self.dir / address).write_text("".join(f"{address} {name}\n" for name in names))
            self.process.send_signal(signal.SIGHUP)

        timer = threading.Timer(DNS_LAG, apply)
        cleanup.callback(timer.cancel)
        timer.start()


def mount_command(source, target, read_only):
    point = Path(f"{FILES}{target}")
    (point if source.is_dir() else point.parent).mkdir(parents=True, exist_ok=True)
    point.touch()
    return f"mount --bind {'-o ro' * read_only} {source} {point}"


class Container:
    """Has its own processes and mounts, a read-only root, and no capabilities."""

    def __init__(self, name, enter, mounts, command=None, user=None, env=None):
        uid, gid = (user or IMAGE["User"]).split(":")
        variables = [*IMAGE["Env"], *map("=".join, (env or {}).items())]
        self.confine = (f"chroot {FILES} setpriv --reuid {uid} --regid {gid} --clear-groups "
                        f"--bounding-set -all --no-new-privs env -i {shlex.join(variables)}")
        devices = [(Path(device), device, False) for device in ("/dev/null", "/dev/urandom")]
        steps = [f"mount --bind -o ro {FILES} {FILES}", f"mount -t proc proc {FILES}/proc",
                 *(mount_command(*mount) for mount in devices + mounts),
                 f"exec {self.confine} {shlex.join(command or IMAGE['Cmd'])}"]

        self.log = Path(f"{name}.log")
        self.process = background(f"{enter} unshare --mount --ipc --pid --fork "
                                  f"sh -ec {shlex.quote('; '.join(steps))} >>{self.log} 2>&1")
        self.pid = int(until(lambda: sh(f"pgrep -P {self.process.pid}", None), name))
        cleanup.callback(self.signal, signal.SIGKILL)
        until(lambda: f"Uid:\t{uid}" in self.status(), name)

    def status(self):
        return Path(f"/proc/{self.pid}/status").read_text()

    def inside(self, command):
        return f"nsenter -t {self.pid} -m -n -p -i {self.confine} sh -c {shlex.quote(command)}"

    def run(self, command, status=0):
        return sh(self.inside(command), status)

    def succeeds(self, words):
        assert self.process.poll() is None, f"the container of {self.log} has ended"
        return "yes" in self.run(f"{shlex.join(words)} && echo yes", None)

    def signal(self, number):
        if self.process.poll() is None:
            os.kill(self.pid, number)

    def stop(self):
        self.signal(signal.SIGTERM)
        status = self.process.wait(TIMEOUT)
        assert status == 0, f"the container of {self.log} has ended with status {status}"
