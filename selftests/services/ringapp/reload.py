# SPDX-License-Identifier: GPL-2.0-only
"""Reloads and restarts under load. "make check-install" has them under the real systemd."""

import contextlib
import fcntl
import socket
import subprocess
import threading

import mock
import resp
import rig
from ktap import TIMEOUT, equal, has, note, until
from services import CHUNKED, is_cut_off, raw

MASTER = "/run/master"
SIZE = 30 << 20
UPGRADE = (b"GET /fleet/shop/socket HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n"
           b"Upgrade: websocket\r\n\r\n")


def keep_asking(gateway, done, keeps_alive):
    """http.client reconnects after "Connection: close", and never repeats a request."""
    connection, count = gateway.connect(), 0
    while not done.wait(0.01):
        connection.request("POST", "/fleet/shop/port", "x")
        response = connection.getresponse()
        equal((response.status, response.read().isdigit()), (200, True))
        count += 1
        if not keeps_alive:
            connection.close()
    return count


@contextlib.contextmanager
def under_load(gateway):
    done = threading.Event()
    download = gateway.open("GET", f"/fleet/shop/big/{SIZE}")
    clients = [rig.later(keep_asking, gateway, done, n % 3) for n in range(9)]
    try:
        yield
    finally:
        done.set()
    note(f"{sum(client.result() for client in clients)} requests, and none failed")
    equal(mock.digest([download.read()]), mock.digest(mock.blocks(SIZE)))


def start_master(guest, more=""):
    """Returns the gateway, and a function that reloads it with further options."""
    port = next(rig.numbers)
    words = f"{MASTER} fleet open listen {guest.addr}:{port}"
    process = guest.start(f"ringapp --master {words} {more}")
    process.prints("is at http")
    return (rig.Client(guest.addr, port, process),
            lambda more, status=0: guest.run(f"ringapp --reload {words} {more}", status))


def test_reloads(w):
    gateway, reload = start_master(w.guests[0], "idle 1000")
    with under_load(gateway), gateway.send(UPGRADE) as sock, sock.makefile("rb") as websocket:
        has(b"".join(iter(websocket.readline, b"\r\n")), b" 101 ")
        for n in range(100):
            reload(f"site s{n}=shop")
        sock.sendall(b" again")
        equal(websocket.read(11), b"hello again")
    until(lambda: len(w.guests[0].run(f"pgrep -P {gateway.process.pid}").split()) == 1)
    gateway.get("/port", headers={"Host": "s99"})
    gateway.get("/port", headers={"Host": "s98"}, status=404)
    gateway.process.stop()


def test_wrong_options_are_rejected(w):
    gateway, reload = start_master(w.guests[0], "site old=shop")
    for more, status, cause in (("sight a=b", 2, "sight"), ("access-log /none/log", 1, "/none/log"),
                                ("redis 192.0.2.1:1", 1, "192.0.2.1"), ("-- true", 1, "run twice")):
        has(reload(more, status), "the old options stay")
        gateway.process.prints(cause)
        gateway.get("/port", headers={"Host": "old"})
    w.guests[0].run(f"chmod 777 {MASTER}; install services/ringapp/ringapp /run/stranger")
    has(w.guests[0].run(f"setpriv --reuid 33 /run/stranger --reload {MASTER} fleet", 1), "as root")
    gateway.process.stop()


def test_reloads_of_a_sidecar(w):
    def visit():
        return gateway.ask("GET", "/fleet/own/port").getheader("Set-Cookie")

    app = mock.Application(work=0.3)
    words = f"offer own at {app.url} sticky health"
    gateway, reload = start_master(w.guests[0], f"{words} /job")
    gateway.sees("own")
    cookie = visit()
    for path, status in (("/job", 0), ("/raw/", 1), ("/job", 0)):
        reload(f"{words} {path}", status)
        equal(visit(), cookie)
    gateway.process.stop()


def test_publish_counts_across_reloads(w):
    def counts():
        return [publisher.call("PUBLISH", "news", "m") for publisher in publishers]

    server = resp.Server((w.guests[0].addr, next(rig.numbers)))
    words = "redis %s:%d" % server.address
    gateway, reload = start_master(w.guests[0], words)
    gateway.process.prints("is at redis")
    publishers, subscribers = [], []
    for name, verb in (("news", "subscribe"), ("n*s", "psubscribe"), ("news", "subscribe")):
        publishers.append(server.connect())
        subscribers.append(server.subscriber(name, "n*x", verb=verb))
        equal(counts(), [len(subscribers)] * len(publishers))
        reload(words)
        until(lambda: w.guests[0].run(f"ss -Hltnp sport {server.address[1]}").count("pid=") == 2,
              "the old worker to close the port")

    # These make the first worker rewrite its journal several times.
    for n in range(100):
        for verb in ("SUBSCRIBE", "UNSUBSCRIBE"):
            publishers[0].call(verb, f"{n:1000}")
        equal(counts(), [3] * 3)
    subscribers.pop().close()
    until(lambda: counts() == [2] * 3)
    w.guests[0].run(f"kill -KILL $(pgrep -oP {gateway.process.pid})")
    del publishers[0]
    until(lambda: counts() == [1] * 2)
    gateway.process.stop()


def test_workers_stop_with_a_killed_master(w):
    gateway, reload = start_master(w.guests[0])
    events = gateway.events()
    reload("")
    gateway.process.signal("KILL")
    equal(events.json("end"), {"why": "the gateway is shutting down"})


def test_signals_reopen_the_log(w):
    def is_logged():
        gateway.get(f"/fleet/shop/{signal}")
        return log.exists() and f"/{signal} " in log.read_text()

    log = rig.OUT / "rotated.log"
    for gateway in (start_master(w.guests[0], f"access-log {log}")[0],
                    w.guests[0].gateway(f"fleet open access-log {log}")):
        for signal in ("HUP", "USR1"):
            log.unlink()
            gateway.process.signal(signal)
            until(is_logged)
        log.unlink()
        log.symlink_to(rig.OUT / "other")
        gateway.process.signal("HUP")
        gateway.process.prints("cannot open the access log")
        gateway.process.stop()


class Supervisor:
    """What the unit makes systemd do: it keeps the master's sockets for the next master."""

    def __init__(self, guest, more=""):
        self.guest, self.port = guest, next(rig.numbers)
        self.inbox = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.inbox.bind(f"{rig.OUT}/notify-{self.port}")
        self.inbox.settimeout(TIMEOUT)
        self.start([], more)

    def receive(self, word):
        """Returns the descriptors of the next message that has the word."""
        messages = (socket.recv_fds(self.inbox, 1000, 1) for _ in range(100))
        return next(fds for text, fds, *_ in messages if word in text)

    def start(self, fds, more):
        high = [fcntl.fcntl(fd, fcntl.F_DUPFD, 100) for fd in fds]
        self.master = subprocess.Popen(self.guest.command(
            f"NOTIFY_SOCKET={self.inbox.getsockname()} LISTEN_PID=$$ LISTEN_FDS={len(fds)} "
            f"exec ringapp --master {MASTER} fleet open listen {self.guest.addr}:{self.port} "
            f"grace 1 {more} >>{rig.OUT}/master.log 2>&1 " +
            " ".join(f"{n}<&{fd}" for n, fd in enumerate(high, 3))), pass_fds=high)
        for fd in fds + high:
            socket.close(fd)
        self.receive(b"READY=1")

    def restart(self, more="", sockets=1):
        self.stop("WINCH", "TERM")
        self.start([self.receive(b"FDSTORE=1")[0] for _ in range(sockets)], more)

    def stop(self, *signals):
        self.guest.run("; ".join(f"kill -{name} {self.master.pid}" for name in signals))
        equal(self.master.wait(TIMEOUT), 0)


def outlast_grace(guest):
    """Returns when a gateway with the same "grace", but without a master, has cut a download."""
    gateway = guest.gateway("fleet open grace 1")
    with gateway.open("GET", f"/fleet/shop/big/{SIZE}"):
        gateway.process.signal("TERM")
        gateway.process.prints("stopped waiting for client requests")


def test_restarts(w):
    unit = Supervisor(w.guests[0])
    with under_load(rig.Client(unit.guest.addr, unit.port)):
        for _ in range(10):
            unit.restart()
        outlast_grace(unit.guest)
    unit.stop("TERM")
    until(lambda: not unit.guest.run(f"ss -Hltn sport {unit.port}"), "the port to close")


def test_stop_ends_the_workers_of_earlier_masters(w):
    unit = Supervisor(w.guests[0])
    downloads, workers = [], []
    for _ in range(2):
        downloads.append(rig.Client(unit.guest.addr, unit.port).open("GET", raw(CHUNKED, "never")))
        workers.append(int(unit.guest.run(f"pgrep -P {unit.master.pid}")))
        unit.restart()
    unit.stop("TERM")
    equal([unit.guest.run(f"cat /proc/{pid}/cmdline 2>/dev/null; :") for pid in workers], ["", ""])
    equal([is_cut_off(download) for download in downloads], [True, True])


def test_a_port_moves_to_and_from_a_wildcard(w):
    def forward(addr):
        return f"forward {addr}:{port} to raw"

    def move_with(change):
        for addr, shown in (("0.0.0.0",) * 2, (guest.addr,) * 2, ("[::]", "*"), ("0.0.0.0",) * 2):
            change(forward(addr))
            until(lambda: guest.run(f"ss -Hltn sport {port}").split()[3::5] == [f"{shown}:{port}"])
            rig.Client(guest.addr, port).get("/port", text=str(w.app.port))
        has(guest.run(f"ringapp fleet open {forward(addr)}", 1), "already in use")

    guest, port = w.guests[0], next(rig.numbers)
    sidecar = w.guests[1].start(f"ringapp fleet offer raw at tcp://{rig.HERE}:{w.app.port}")
    w.one.sees("raw")
    gateway, reload = start_master(guest, forward("127.0.0.1"))
    reload(f"{forward('0.0.0.0')} {forward('127.0.0.1')}", 1)
    move_with(reload)
    gateway.process.stop()
    unit = Supervisor(guest, forward("127.0.0.1"))
    move_with(lambda words: unit.restart(words, 2))
    unit.stop("TERM")
    sidecar.stop()
