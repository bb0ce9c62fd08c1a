# SPDX-License-Identifier: GPL-2.0-only
"""Containers of the images, their network and their name server, made of namespaces"""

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
IMAGES = {name: json.loads((BUILD / f"{name}.json").read_text())["OCIv1"]["config"]
          for name in ("dmring", "dmring-echo")}
FILES = Path("/tmp/images")
SWITCH = "nsenter --net=/run/netns/sw"
OWN_PORT = 250
IPV4, IPV6 = "10.9.0.", "fd00:9::"
SUFFIX = {IPV4: "/24", IPV6: "/64 nodad"}

cleanup = contextlib.ExitStack()
ports = itertools.count(1)


def background(command):
    """Starts a process that ends with the test."""
    process = subprocess.Popen(f"exec {command}", shell=True, start_new_session=True)
    cleanup.callback(process.wait)
    cleanup.callback(process.kill)
    return process


class DelayQueue:
    """Runs actions in the order of the calls. Two timers alone may fire in either order."""

    def __init__(self):
        self.last = None

    def add(self, seconds, action):
        def run(previous):
            if previous:
                previous.join()
            action()

        self.last = threading.Timer(seconds, run, [self.last])
        cleanup.callback(self.last.cancel)
        self.last.start()


def plug(port, netns, prefixes, enter=""):
    addresses = "".join(f"addr add {net}{port}{SUFFIX[net]} dev eth0\n" for net in prefixes)
    sh(f"{SWITCH} ip link add p{port} up type veth peer name eth0 netns {netns}")
    sh(f"{enter} ip -batch - <<E\nlink set lo up\nlink set eth0 up\n{addresses}E")


def unpack(image):
    root = FILES / image
    sh(f"mkdir -p {root} && tar -C {root} --numeric-owner -xf {BUILD}/{image}.tar")
    (root / "etc/resolv.conf").write_text(f"nameserver {IPV4}{OWN_PORT}\n"
                                          f"nameserver {IPV6}{OWN_PORT}\n")
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")


def start():
    for image in IMAGES:
        unpack(image)
    subprocess.run(f"ip netns add sw && {SWITCH} {ROOT}/selftests/harness/wire/wire start 0.5",
                   shell=True, check=True)
    plug(OWN_PORT, os.getpid(), [IPV4, IPV6])


class Network:
    """A network namespace, with an address that no earlier one had"""

    def __init__(self, prefixes):
        self.port = next(ports)
        self.address = f"{prefixes[0]}{self.port}"
        self.enter = f"nsenter --net=/run/netns/h{self.port}"
        sh(f"ip netns add h{self.port}")
        plug(self.port, f"h{self.port}", prefixes, self.enter)

    def remove(self):
        sh(f"{SWITCH} ip link del p{self.port} && ip netns del h{self.port}")


class NameServer:
    def __init__(self):
        self.lag = 4  # seconds
        self.records = {}
        self.updates = DelayQueue()
        self.dir = Path("names").absolute()
        self.dir.mkdir()
        self.process = background(f"dnsmasq -d -C /dev/null --no-resolv --no-hosts --local=/#/ "
                                  f"--addn-hosts={self.dir} 2>dnsmasq.out")
        until(lambda: "started" in sh("cat dnsmasq.out", None), "the name server")

    def set(self, address, names):
        """Takes effect after the lag."""
        def apply():
            (self.dir / address).write_text("".join(f"{address} {name}\n" for name in names))
            self.process.send_signal(signal.SIGHUP)
            self.records[address] = names

        self.updates.add(self.lag, apply)

    def lookup(self, name):
        return {address for address, names in self.records.copy().items() if name in names}


def mount_command(root, source, target, read_only):
    point = Path(f"{root}{target}")
    (point if source.is_dir() else point.parent).mkdir(parents=True, exist_ok=True)
    point.touch()
    return f"mount --bind {'-o ro' * read_only} {source} {point}"


class Container:
    """Has its own processes and mounts, a read-only root, and no capabilities."""

    def __init__(self, name, image, enter, mounts, command=None, user=None, env=None):
        root, config = FILES / image, IMAGES[image]
        uid, gid = (user or config["User"]).split(":")
        variables = [*config["Env"], *map("=".join, (env or {}).items())]
        self.confine = (f"chroot {root} setpriv --reuid {uid} --regid {gid} --clear-groups "
                        f"--bounding-set -all --no-new-privs env -i {shlex.join(variables)}")
        devices = [(Path(device), device, False) for device in ("/dev/null", "/dev/urandom")]
        steps = [f"mount --bind -o ro {root} {root}", f"mount -t proc proc {root}/proc",
                 *(mount_command(root, *mount) for mount in devices + mounts),
                 f"exec {self.confine} {shlex.join(command or config['Cmd'])}"]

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
