# SPDX-License-Identifier: GPL-2.0-only
"""run 2 bypass [FILTER...]: bulk transfers, which leave the ring for their own TCP connection"""

import contextlib
import hashlib
import itertools
import re
import socket
import sys
from concurrent.futures import wait
from types import SimpleNamespace

import ktap
import rig
from mock import Application, blocks, digest
from relays import Server, abort, is_reset, read_all, websocket
from ktap import TIMEOUT, equal, needs_guest, until
from rig import HERE
from syntax import https_application

BULK = 3 << 20


def set_up():
    guests = [rig.Guest(1), rig.Guest(2)]
    return SimpleNamespace(guests=guests, ring_port=rig.ring("fleet", guests),
                           one=guests[0].gateway("fleet open timeout 100"))


def sockets(process, state="established", carried=0):
    """The local addresses of the process's TCP sockets, except those of clients and applications"""
    lines = process.guest.run(f"ss -HOtnpi state {state}").splitlines()
    return [line.split()[2] for line in lines
            if f"pid={process.pid}," in line and HERE not in line and
            sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", line))) >= carried]


class Transfer:
    """One direction of a connection. It checks the contents at the end."""

    def __init__(self, sender, receiver):
        self.sender, self.sent = sender, hashlib.sha1()
        self.blocks = blocks(1 << 40)
        self.received = rig.later(digest, read_all(receiver))

    def send(self, count):
        for block in itertools.islice(self.blocks, count):
            self.sender.sendall(block)
            self.sent.update(block)

    def during(self, function, *args):
        """Keeps sending: a command in a guest can take so long that an idle bypass would close."""
        call = rig.later(function, *args)
        while not wait([call], 0.5).done:
            self.send(1)
        return call.result()

    def until(self, fact):
        def step():
            self.send(16)
            return self.during(fact)
        return until(step)

    def until_bypassed(self, process):
        """Returns the local address of the process's bypass, when data has passed through it."""
        return self.until(lambda: sockets(process, carried=1 << 20))[0]

    def end(self):
        self.sender.shutdown(socket.SHUT_WR)
        equal(self.received.result(), self.sent.hexdigest())


def stop(server):
    rig.together(rig.Process.stop, [server.port, server.sidecar])


def test_comes_and_goes(w):
    server = Server(w.guests[1], w.guests[0], w.one, "bulk")
    client, app = server.connect()
    up, down = Transfer(client, app), Transfer(app, client)
    up.until_bypassed(server.sidecar)
    until(lambda: not sockets(server.sidecar) + sockets(server.port), "the idle bypass to close")
    # the end of one direction on the ring, while the other has a bypass
    down.until_bypassed(server.sidecar)
    up.send(1)
    up.end()
    down.until_bypassed(server.sidecar)
    # splice() stops at an urgent byte, which is not part of the stream
    app.send(b"!", socket.MSG_OOB)
    down.send(8)
    down.end()
    until(lambda: not sockets(server.sidecar) + sockets(server.port), "all bypasses to close")
    equal(server.port.output().count("reset"), 0)
    stop(server)


def test_on_one_host(w):
    server = Server(w.guests[0], w.guests[0], w.one, "near")
    transfer = Transfer(*server.connect())
    assert transfer.until_bypassed(server.sidecar).startswith("127.0.0.1:")
    transfer.end()
    stop(server)


def test_websocket(w):
    """The application echoes. With TLS, the sidecar copies instead of splicing."""
    for name, at in (("plain", Application().url), ("tls", "%s at-ca %s" % https_application())):
        sidecar = w.guests[1].start(f"ringapp fleet timeout 100 offer {name} at {at}")
        w.one.sees(name)
        sock, _ = websocket(w.one, name)
        echo = Transfer(sock, sock)
        echo.until(lambda: len(sockets(sidecar, carried=1 << 20)) == 2)
        echo.sent.update(b"bye")
        echo.end()
        sidecar.stop()


def test_follows_the_device(w):
    rig.ring("moved", w.guests)
    watcher = w.guests[0].gateway("moved open")
    server = Server(w.guests[1], w.guests[0], watcher, "mover", "moved")
    transfer = Transfer(*server.connect())
    assert "%" not in transfer.until_bypassed(server.port)
    for guest in w.guests:
        device = guest.run(f"ip -o addr show to {guest.addr}").split()[1]
        # A pause would close the bypass anyway.
        change = rig.later(guest.run, f"ringctl ring set moved dev {device}")
        transfer.until(change.done)
        change.result()
    until(lambda: "%" in transfer.until_bypassed(server.port), "a bypass on the device")
    transfer.end()
    rig.together(rig.Process.stop, [server.port, server.sidecar, watcher.process])


def test_failures_reset_the_connection(w):
    server = Server(w.guests[1], w.guests[0], w.one, "frail", silence=5)
    for verdict, process, result in (("reject with tcp reset", server.port, "failed"),
                                     ("drop", server.sidecar, "stalled")):
        # The rule names no port, because a pause replaces the bypass with another one.
        with w.guests[0].firewall(f"ip saddr {w.guests[1].addr} tcp sport 27700-27763 "
                                  f"quota over 2 mbytes {verdict}"):
            client, app = server.connect()
            down = Transfer(app, client)
            with contextlib.suppress(ConnectionError):
                down.until(down.received.done)
            assert isinstance(down.received.exception(), ConnectionResetError)
        process.prints(f"reset a connection: its bypass to the other ringapp has {result}")
    client, app = server.connect()
    down = Transfer(app, client)
    down.until_bypassed(server.sidecar)
    server.sidecar.signal("KILL")
    assert isinstance(down.received.exception(), ConnectionResetError)
    server.port.stop()


def test_rejected_upload_on_a_slow_ring(w):
    """The application's reset reaches the sender on the bypass, long before its last data."""
    server = Server(w.guests[1], w.guests[0], w.one, "picky")
    logged = server.port.output()
    client, app = server.connect()
    up = Transfer(client, app)
    up.until_bypassed(server.sidecar)
    wall = w.guests[0].firewall(f"tcp sport {w.ring_port} drop; tcp dport {w.ring_port} drop")
    with contextlib.ExitStack() as stack:
        up.during(stack.enter_context, wall)
        app.sendall(b"too large")
        app.shutdown(socket.SHUT_RD)
        up.received.result()
        abort(app)
        until(lambda: re.search(r"rto:([3-9]\d{3}|\d{5})", w.guests[1].run("ss -ti")),
              "a retransmission back-off of 3 s")
    equal(client.recv(100), b"too large")
    assert is_reset(client)
    equal(server.port.output(), logged)
    stop(server)


def test_firewall_and_stranger(w):
    """Neither gets in the way of the data, and the stranger gets none of it."""
    for stranger in (False, True):
        server = Server(w.guests[1], w.guests[0], w.one, f"walled{stranger:d}")
        client, app = server.connect()
        down = Transfer(app, client)
        with w.guests[1].firewall(f"ip saddr {w.guests[0].addr} tcp dport 27700-27763 "
                                  "tcp flags & (syn | ack) == syn drop"):
            if stranger:
                addr, port = down.until(lambda: sockets(server.sidecar, "listening"))[0].split(":")
                with socket.create_connection((addr, port), TIMEOUT) as sock:
                    greeting = sock.makefile("rb").read(16384)
                    sock.sendall(greeting[:16])
                    with contextlib.suppress(ConnectionResetError):
                        equal(sock.recv(1), b"")
            down.until(lambda: sockets(server.sidecar, "listening") or
                       "cannot open a bypass" in server.sidecar.output())
            server.sidecar.prints("the handshake has failed" if stranger else "does the firewall")
            if not stranger:
                until(lambda: "ringapp on host 2 sends bulk data over the ring" in
                      w.guests[0].run("ringctl health fleet; :"), "a notice")
            until(lambda: not sockets(server.port, "syn-sent"), "the receiver to give up", 60)
            down.send(BULK >> 16)
            down.end()
        stop(server)


def test_stays_in_the_tunnel(w):
    conf, port = rig.OUT / "sealed.conf", next(rig.numbers)
    needs_guest("WireGuard")
    conf.write_text("ring sealed scope network key /run/sealed.key quorum dynamic dead 30000\n" +
                    "".join(f"peer sealed node {g.node} addr {g.addr}:{port}\n" for g in w.guests))
    rig.together(lambda g: g.run(f"umask 077; echo {'A' * 42}E= >/run/sealed.key"), w.guests)
    daemons = rig.together(lambda g: g.start(f"ringd -c {conf}"), w.guests)
    watcher = w.guests[0].gateway("sealed open")
    until(lambda: watcher.metric("dmring_up") and watcher.metric("dmring_hosts") == 2)
    server = Server(w.guests[1], w.guests[0], watcher, "secret", "sealed")
    transfer = Transfer(*server.connect())
    for process in (server.port, server.sidecar):
        device = process.guest.run("wg show interfaces").strip()
        assert f"%{device}:" in transfer.until_bypassed(process)
    transfer.end()
    rig.together(rig.Process.stop, [server.port, server.sidecar, watcher.process])
    rig.together(lambda daemon: daemon.signal("KILL"), daemons)
    rig.together(lambda guest: guest.run("ringctl ring del sealed"), w.guests)


sys.exit(ktap.run(ktap.select(), set_up()))
