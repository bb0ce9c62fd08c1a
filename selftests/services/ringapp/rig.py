# SPDX-License-Identifier: GPL-2.0-only
"""Fixtures for the scripts that "run" starts: guest commands and HTTP clients."""

import contextlib
import http.client
import itertools
import json
import os
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import resp
from ktap import ON_DAEMON, ROOT, TIMEOUT, equal, until

OUT = Path(os.environ.get("VM_OUT", "/tmp"))
HERE = "10.77.0.254"
numbers = itertools.count(8100)


def together(function, things):
    things = list(things)
    with ThreadPoolExecutor(len(things)) as pool:
        return list(pool.map(function, things))


def later(function, *args, **kwargs):
    """Runs the function in a thread and returns a future."""
    return ThreadPoolExecutor(1).submit(function, *args, **kwargs)


def order(command):
    """Runs a command in the shell of "run": boot N, power_off N, vm_cut A B or vm_heal A B."""
    Path(os.environ["VM_DIR"], "orders").write_text(command + "\n")
    equal(Path(os.environ["VM_DIR"], "results").read_text(), "0\n")


class Guest:
    def __init__(self, node):
        self.node = node
        self.addr = f"10.77.0.{node}"

    def command(self, script):
        place = Path(os.environ["VM_DIR"], str(self.node))
        if ON_DAEMON:
            return ["nsenter", "--target", place.read_text().strip(), "--net", "--mount", "--uts",
                    "bash", "-c", f"exec </dev/null 2>&1; cd {ROOT}; {script}"]
        return [ROOT / "selftests/harness/vm/exec", place, "900", "eval", f"cd $VM_CWD; {script}"]

    def run(self, script, status=0):
        done = subprocess.run(self.command(script), stdout=subprocess.PIPE, errors="replace")
        assert done.returncode == status, f"{script}: status {done.returncode}: {done.stdout}"
        return done.stdout

    def start(self, command):
        return Process(self, command)

    @contextlib.contextmanager
    def firewall(self, rules):
        """Applies nftables rules to the guest's input."""
        self.run("nft 'table inet wall { chain in { type filter hook input priority 0; " +
                 rules + "; }; }'")
        try:
            yield
        finally:
            self.run("nft delete table inet wall")

    def secret(self, text, encoding="utf-8"):
        """Returns the path of a new file that only root can read or replace."""
        name = f"secret-{next(numbers)}"
        (OUT / name).write_text(text, encoding)
        self.run(f"install -m 600 {OUT / name} /run")
        return f"/run/{name}"

    def reader(self, words):
        """Starts a receiver whose output has only messages; stall notices go to another file."""
        return self.start(f"sh -c 'exec ringctl recv {words} 2>>{OUT}/readers.err'")

    def gateway(self, words="fleet open", port=None, before=""):
        port = port or next(numbers)
        process = self.start(f"{before} ringapp listen {self.addr}:{port} {words}")
        process.prints("is at http")
        return Client(self.addr, port, process)

    def nginx(self, http):
        (OUT / "nginx.conf").write_text(f"""
            daemon off; user root; pid /run/nginx.pid; error_log stderr notice; events {{ }}
            http {{ access_log off; {http} }}""")
        process = self.start(f"nginx -c {OUT}/nginx.conf")
        process.prints("start worker process")
        return Client(self.addr, 80, process)

    def redis(self, words="fleet open"):
        port = next(numbers)
        process = self.start(f"ringapp {words} redis {self.addr}:{port}")
        process.prints("is at redis")
        return resp.Server((self.addr, port), process)


class Process:
    def __init__(self, guest, command):
        self.guest = guest
        self.log = OUT / f"{next(numbers)}.log"
        self.log.write_text("")
        guest.run(f"({command} >>{self.log} 2>&1 & echo $! >{self.log}.pid; wait $!;"
                  f"echo $? >{self.log}.status) >/dev/null 2>&1 &")
        self.pid = self.number("pid")

    def number(self, kind):
        path = Path(f"{self.log}.{kind}")
        return int(until(lambda: path.exists() and path.read_text(), path))

    def output(self):
        return self.log.read_text(errors="replace")

    def prints(self, text, times=1):
        ended = Path(f"{self.log}.status").exists
        until(lambda: ended() or self.output().count(text) >= times, f"'{text}' in {self.log}")
        assert self.output().count(text) >= times, self.output()

    def signal(self, name):
        self.guest.run(f"kill -{name} {self.pid}")

    def stop(self):
        self.signal("TERM")
        assert self.number("status") == 0, self.output()

    def memory(self, kind="VmHWM"):
        """KiB"""
        return int(self.guest.run(f"grep {kind} /proc/{self.pid}/status").split()[1])


def ring(name, guests, words="order total", dead=30000):
    """Creates a static ring, and returns its port. The default timeout tolerates stalls."""
    port = next(numbers)
    conf = OUT / f"{name}.conf"
    conf.write_text(f"ring {name} scope network insecure dead {dead} slow block {words}\n" +
                    "".join(f"peer {name} node {g.node} addr {g.addr}:{port}\n" for g in guests))
    together(lambda g: g.run(f"ringctl up {conf} && ringctl ring wait {name} timeout 600"), guests)
    return port


class Client:
    def __init__(self, addr, port, process=None):
        self.addr, self.port, self.process = addr, port, process
        self.url = f"http://{addr}:{port}"

    def connect(self):
        return http.client.HTTPConnection(self.addr, self.port, timeout=TIMEOUT)

    def open(self, method, path, body=None, headers=None):
        connection = self.connect()
        connection.request(method, path, body, {"Connection": "close", **(headers or {})})
        return connection.getresponse()

    def ask(self, method, path, body=None, headers=None, status=200, text=""):
        with self.open(method, path, body, headers) as response:
            response.body = response.read()
        assert status in (None, response.status) and text.encode() in response.body, \
            f"{method} {path:.80}: {response.status} {response.body[:400]}; wanted {status} {text}"
        return response

    def get(self, path, **more):
        return self.ask("GET", path, **more).body

    def post(self, message, name="fleet"):
        self.ask("POST", f"/{name}", message, status=204)

    def send(self, data):
        sock = socket.create_connection((self.addr, self.port), TIMEOUT)
        sock.sendall(data)
        return sock

    def status(self):
        return json.loads(self.get("/?status"))

    def servers(self, service):
        return sum(s["members"] for s in self.status()["services"] if s["service"] == service)

    def sees(self, service, count=1):
        until(lambda: self.servers(service) == count, f"{count} servers of {service}")

    def metric(self, name):
        lines = self.get("/metrics").decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name + "{"))

    def events(self, path="/fleet", last=None):
        headers = {"Accept": "text/event-stream", **({"Last-Event-ID": last} if last else {})}
        return Events(self.open("GET", path, None, headers))


class Events:
    def __init__(self, response):
        assert response.status == 200, response.read()
        self.response = response
        self.id = None
        self.topic = None  # of the last event, percent-encoded
        self.close = response.close

    def next(self):
        """Returns the next event's type and data, or None at the end of the stream."""
        kind, data, end = "message", [], time.monotonic() + TIMEOUT
        self.topic = None
        for line in self.response:
            assert time.monotonic() < end, "the stream sends only comments"
            name, _, value = line[:-1].decode().partition(": ")
            if name == "data":
                data.append(value)
            elif name == "event":
                kind = value
            elif name == "id":
                self.id = value
            elif name == "topic":
                self.topic = value
            elif line == b"\n" and data:
                return kind, "\n".join(data)
        return None

    def json(self, kind):
        event = self.next()
        equal(event[0], kind)
        return json.loads(event[1])

    def expect(self, *messages):
        equal([self.next() for _ in messages], [("message", text) for text in messages])
