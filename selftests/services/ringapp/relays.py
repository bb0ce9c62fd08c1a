# SPDX-License-Identifier: GPL-2.0-only
"""TCP connections, WebSockets and long responses, and the limits of each service"""

import contextlib
import http.client
import queue
import socket
import struct
import threading

import rig
from mock import blocks, digest
from ktap import TIMEOUT, equal, until
from rig import HERE
from services import CHUNKED, OK, is_cut_off, raw

EVENTS = OK + b"Content-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n:\n\r\n"
UPGRADE = b"Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"


class Server:
    """A TCP service on one guest, and a port that forwards to it on another"""

    def __init__(self, offering, forwarding, watcher, name, ring="fleet", silence=100):
        self.listener = socket.create_server((HERE, 0))
        self.accepted = queue.Queue()
        threading.Thread(target=self.accept, daemon=True).start()
        self.sidecar = offering.start(
            f"ringapp {ring} timeout {silence} "
            f"offer {name} at tcp://{HERE}:{self.listener.getsockname()[1]}")
        self.address = forwarding.addr, next(rig.numbers)
        self.port = forwarding.start(
            f"ringapp {ring} open timeout 1000 forward {'%s:%d' % self.address} to {name}")
        self.port.prints(f"service {name} is at tcp://")
        watcher.sees(name)

    def accept(self):
        while True:
            threading.Thread(target=self.greet, args=self.listener.accept()[:1]).start()

    def greet(self, sock):
        """The server speaks first. A health check does not answer."""
        sock.settimeout(TIMEOUT)
        with contextlib.suppress(OSError):
            sock.sendall(b"?")
            if sock.recv(1):
                self.accepted.put(sock)

    def connect(self):
        client = socket.create_connection(self.address, TIMEOUT)
        equal(client.recv(1), b"?")
        client.sendall(b"!")
        return client, self.accepted.get(timeout=TIMEOUT)


def read_all(sock):
    return iter(lambda: sock.recv(1 << 16), b"")


def send_all(sock, pieces):
    for piece in pieces:
        sock.sendall(piece)
    sock.shutdown(socket.SHUT_WR)


def is_reset(sock):
    try:
        digest(read_all(sock))
    except ConnectionResetError:
        return True
    return False


def abort(sock):
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    sock.close()


def websocket(client, service="shop", early=b""):
    sock = client.send(b"GET /fleet/%s/socket HTTP/1.1\r\nHost: x\r\n%s\r\n%s"
                       % (service.encode(), UPGRADE, early))
    reader = sock.makefile("rb")
    equal(reader.readline(), b"HTTP/1.1 101 Switching Protocols\r\n")
    headers = http.client.parse_headers(reader)
    equal([headers[name] for name in ("Upgrade", "Sec-WebSocket-Accept", "Content-Length")],
          ["websocket", "ok", None])
    equal(reader.read(5), b"hello")
    return sock, reader


def event_stream(client, service="shop", headers=None):
    response = client.open("GET", raw(EVENTS, "never").replace("shop", service), None, headers)
    equal((response.status, response.read(2)), (200, b":\n"))
    return response


def test_tcp(w):
    server = Server(w.guests[1], w.guests[0], w.one, "db")
    size = 1 << (28 if w.full else 21)
    # both directions at once; then one direction after the other has ended
    for at_once in (True, False):
        pair = server.connect()
        sums = [rig.later(digest, read_all(sock)) for sock in pair]
        first = rig.later(send_all, pair[0], blocks(size))
        if not at_once:
            sums[1].result()
        send_all(pair[1], blocks(size + 1))
        equal([first.result()] + [each.result() for each in sums],
              [None, digest(blocks(size + 1)), digest(blocks(size))])
    for end in (0, 1):
        pair = server.connect()
        abort(pair[end])
        assert is_reset(pair[1 - end])
    pair = server.connect()
    pair[0].shutdown(socket.SHUT_WR)
    equal(pair[1].recv(1), b"")
    abort(pair[0])
    until(lambda: pair[1].getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), "a late reset")
    w.one.get("/fleet/db/", status=502, text="it is a TCP service")
    pair = server.connect()
    server.sidecar.signal("KILL")
    assert is_reset(pair[0])
    server.port.prints('service "db": reset a connection')
    assert is_reset(socket.create_connection(server.address, TIMEOUT))
    server.port.prints('cannot forward a connection to service "db": nobody serves')
    server.port.stop()


def test_backpressure(w):
    server = Server(w.guests[1], w.guests[0], w.one, "sink")
    processes = (server.port, server.sidecar)
    stalled, other = server.connect(), server.connect()
    before = [process.memory() for process in processes]
    stalled[0].settimeout(2)
    sent = 0
    with contextlib.suppress(TimeoutError):
        while sent < 1 << 28:
            sent += stalled[0].send(bytes(1 << 16))
    assert sent < 1 << 26, sent
    send_all(other[0], [b"passes"])
    equal(b"".join(read_all(other[1])), b"passes")
    stalled[0].shutdown(socket.SHUT_WR)
    equal(sum(map(len, read_all(stalled[1]))), sent)
    assert max(process.memory() - was for process, was in zip(processes, before)) < 4096
    server.port.signal("KILL")
    until(lambda: other[1].getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), "a reset")
    server.sidecar.stop()


def test_forward_needs_a_tcp_service_and_permission(w):
    guest, port = w.guests[0], next(rig.numbers)
    process = guest.start(f"ringapp fleet check-clients forward 127.0.0.1:{port} to shop")
    process.prints("is at tcp")
    for user, reason in ((0, '"forward" needs "at tcp://"'), (4001, "permission denied: user")):
        guest.run(f"setpriv --reuid {user} --regid {user} --clear-groups "
                  f"curl -s http://127.0.0.1:{port}/raw-access || true")
        process.prints(reason)
    equal(w.app.seen["/raw-access"], 0)
    assert "Address already in use" in guest.run(
        f"timeout 100 ringapp fleet forward 127.0.0.1:{port} to other 2>&1", 1)
    process.stop()


def test_open_port_leaves_a_public_site_closed(w):
    guest, site, port = w.guests[0], next(rig.numbers), next(rig.numbers)
    words = f"ringapp fleet listen 0.0.0.0:{site} site shop.test=shop forward 0.0.0.0:{port} to x"
    assert f"open-port {port}" in guest.run(f"{words} 2>&1", 2)
    process = guest.start(f"{words} open-port {port}")
    process.prints("is at tcp")
    client = rig.Client(guest.addr, site)
    client.get("/port", headers={"Host": "shop.test"})
    assert client.ask("POST", "/fleet", "hello", status=None).status >= 400
    process.stop()


def test_websocket(w):
    sock, reader = websocket(w.one, early=b"early")
    equal(reader.read(5), b"early")
    sender = rig.later(send_all, sock, blocks(1000000))
    equal(digest([reader.read()]), digest([*blocks(1000000), b"bye"]))
    sender.result()
    # if the application declines, the connection must not become a tunnel to it
    with w.one.send(b"GET /fleet/shop/port HTTP/1.1\r\nHost: x\r\n" + UPGRADE + b"\r\n"
                    b"GET /smuggled HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n") as sock:
        assert b"unknown ring" in b"".join(read_all(sock))
    w.one.get("/fleet/shop/socket", status=426)
    w.one.get("/fleet/shop/socket", status=403, headers={
        "Connection": "Upgrade", "Upgrade": "websocket", "Origin": "https://other.example"})


def test_upgrade_with_an_empty_body(w):
    """Java 17's WebSocket client sends this."""
    head = b"GET /fleet/shop/socket HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n" + UPGRADE
    with w.one.send(head + b"\r\n") as sock, sock.makefile("rb") as reader:
        equal(reader.readline(), b"HTTP/1.1 101 Switching Protocols\r\n")


def test_slow_response_with_a_large_rest(w):
    script = w.app.script("rest", CHUNKED)
    response = w.one.open("GET", "/fleet/shop/script/rest")
    for piece in blocks(2000000):
        script.put(b"%x\r\n%s\r\n" % (len(piece), piece))
    script.put(b"0\r\n\r\n")
    script.put(None)
    equal(digest([response.read()]), digest(blocks(2000000)))
    event_stream(w.one, headers={"X-Leaves": "1"}).close()
    until(lambda: raw(EVENTS, "never").removeprefix("/fleet/shop") in w.app.broken, seconds=50)


def test_limits_are_per_service(w):
    """A server can hold 1,024 calls, so the full size shows that streams hold none."""
    count = 1100 if w.full else 150
    other = w.guests[1].start(f"ringapp fleet offer other at {w.app.url}")
    gateway = w.guests[0].gateway(f"fleet open timeout 100 streams {count}")
    gateway.sees("other")
    streams = [stream for _ in range(count // 50)
               for stream in rig.together(lambda i: event_stream(gateway), range(50))]
    runs = sum(w.app.seen.values())
    for headers in ({"Accept": "text/event-stream"},
                    {"Connection": "Upgrade", "Upgrade": "websocket"}):
        gateway.get("/fleet/shop/", headers=headers, status=503, text='limit "streams"')
    equal(sum(w.app.seen.values()), runs)
    websocket(gateway, "other")
    for service in ("shop", "other"):
        script = w.app.script(service, CHUNKED)
        response = gateway.open("POST", f"/fleet/{service}/script/{service}")
        script.put(b"4\r\ngzip\r\n0\r\n\r\n")
        script.put(None)
        equal((response.status, response.read()), (200, b"gzip"))
    streams.pop().close()
    until(lambda: gateway.ask("GET", "/fleet/shop/", None, {"Accept": "text/event-stream"},
                              None).status == 200)
    rig.together(rig.Process.stop, [other, gateway.process])


def test_one_service_cannot_take_all_connections(w):
    gateway = w.guests[0].gateway("fleet open timeout 100 connections 8")
    waiting = [gateway.send(b"GET /fleet/shop/wait/share HTTP/1.1\r\nHost: x\r\n\r\n")
               for _ in range(6)]
    until(lambda: w.app.seen["/wait/share"] == 6)
    gateway.ask("POST", "/fleet/shop/wait/share", status=503, text="whole share")
    gateway.get("/fleet/none/", status=503, text="nobody serves")
    equal(w.app.seen["/wait/share"], 6)
    for sock in waiting:
        abort(sock)
    gateway.process.stop()


def test_shutdown_with_unread_requests(w):
    sidecar = w.guests[1].start(f"ringapp fleet offer burst at {w.app.url} grace 100")
    w.one.sees("burst")
    sidecar.signal("STOP")
    clients = [w.one.connect() for _ in range(4)]
    for client in clients:
        client.request("GET", "/fleet/burst/")
    w.one.get("/fleet/shop/")  # it follows them on the link
    sidecar.signal("TERM")
    sidecar.signal("CONT")
    equal([client.getresponse().status for client in clients], [200] * 4)
    equal(sidecar.number("status"), 0)


def test_host_is_cut_off(w):
    """Host 1 keeps the quorum, and resets at the view change. Host 2 notices only the silence."""
    conf, port = rig.OUT / "frail.conf", next(rig.numbers)
    conf.write_text("ring frail scope network insecure quorum dynamic dead 10000\n" +
                    "".join(f"peer frail node {g.node} addr {g.addr}:{port}\n" for g in w.guests))
    daemons = rig.together(lambda g: g.start(f"ringd -c {conf}"), w.guests)
    watcher = w.guests[0].gateway("frail open")
    until(lambda: watcher.metric("dmring_up") and watcher.metric("dmring_hosts") == 2)
    server = Server(w.guests[1], w.guests[0], watcher, "far", "frail", silence=15)
    pair = server.connect()
    with w.guests[1].firewall(f"meta l4proto {{ tcp, udp }} th dport {port} drop; "
                              f"tcp sport {port} drop"):
        assert all(map(is_reset, pair))
    rig.together(rig.Process.stop, [server.port, server.sidecar, watcher.process])
    rig.together(lambda daemon: daemon.signal("KILL"), daemons)
    rig.together(lambda guest: guest.run("ringctl ring del frail"), w.guests)


def test_many_applications_on_one_host(w):
    names = [f"app{i}" for i in range(200 if w.full else 25)]
    pids = w.guests[1].run(f"for name in {' '.join(names)}; do ringapp fleet offer $name "
                           f"at {w.app.url} grace 0.2 >/dev/null 2>&1 & echo $!; done").split()
    until(lambda: set(names) <= {s["service"] for s in w.one.status()["services"]}, seconds=600)
    for name in names:
        equal(w.one.get(f"/fleet/{name}/big/200000"), b"".join(blocks(200000)))
    streams = [event_stream(w.one, name) for name in names]
    w.guests[1].run(f"kill {' '.join(pids)}")
    assert all(map(is_cut_off, streams))
    until(lambda: not set(names) & {s["service"] for s in w.one.status()["services"]})
