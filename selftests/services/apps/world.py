# SPDX-License-Identifier: GPL-2.0-only
"""Fixture: applications on this machine, their sidecars in guest 2, and gateways in guest 1"""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path

import ktap
import rig

CACHE = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring"))
SITES = {"admin.test": "django", "api.shop.test": "api", "www.shop.test": "pages",
         "login.test": "pages", "httpbin.test": "httpbin",
         **{f"chat{n}.test": "chat" for n in range(3)}}


def output(*command, **more):
    """Runs a command on this machine, and expects status 0."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=ktap.TIMEOUT, **more)
    assert done.returncode == 0, f"{command}: status {done.returncode}: {done.stderr[-1000:]}"
    return done.stdout


def listens(port):
    with socket.socket() as sock:
        return sock.connect_ex((rig.HERE, port)) == 0


class World(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.front, self.back = rig.Guest(1), rig.Guest(2)
        rig.ring("fleet", [self.front, self.back])
        sites = " ".join(f"site {host}={service}" for host, service in SITES.items())
        self.gateway = self.front.gateway(f"fleet open timeout 100 {sites}")

    def url(self, host):
        return f"http://{host}:{self.gateway.port}"

    def directory(self, owner="root"):
        path = Path(self.enter_context(tempfile.TemporaryDirectory()))
        shutil.chown(path, owner)
        return path

    def serve(self, *command, user=(), stop=signal.SIGKILL):
        """Starts a server until the suite ends, and returns the port that replaces "{port}"."""
        port = next(rig.numbers)
        log = rig.OUT / f"{port}.log"
        words = [str(word).replace("{port}", str(port)) for word in command]
        # Apache signals its whole process group.
        with log.open("w") as file:
            process = subprocess.Popen(["setpriv", *user, "--pdeathsig", "TERM", *words], cwd="/",
                                       stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                                       start_new_session=True)
        ktap.until(lambda: listens(port) or process.poll() is not None, words[0])
        assert process.poll() is None, log.read_text()[-1000:]
        self.callback(process.wait)
        self.callback(os.killpg, process.pid, stop)
        return port

    def offer(self, service, ports, options="", scheme="http"):
        """Starts a sidecar for each port, and returns them once the gateway sees them all."""
        sidecars = [self.back.start(f"ringapp fleet offer {service} timeout 100 {options}"
                                    f" at {scheme}://{rig.HERE}:{port}") for port in ports]
        for sidecar in sidecars:
            sidecar.prints("serving")
        self.gateway.sees(service, len(ports))
        return sidecars

    def forward(self, service, port):
        """Returns the address in guest 1 that leads to the port."""
        address = f"{self.front.addr}:{next(rig.numbers)}"
        process = self.front.start(f"ringapp fleet open forward {address} to {service}")
        self.offer(service, [port], scheme="tcp")
        process.prints("is at tcp")
        return address

    def only_site(self, service):
        """Starts a gateway that has the service at "/" of any host name."""
        return self.front.gateway(f"fleet open timeout 100 site '*={service}'")
