# SPDX-License-Identifier: GPL-2.0-only
"""A shutdown lets all kinds of work finish within "grace", and then ends the rest visibly."""

import select
import socket
import time

import rig
from resp import CLOSED, encode
from ktap import TIMEOUT, equal
from relays import EVENTS, Server, event_stream, is_reset, websocket
from services import OK, is_cut_off

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
# It has no signal handler. It begins a response that only a close can end.
NAIVE = """
import socket, sys
listener, kept = socket.create_server(("127.0.0.1", int(sys.argv[1]))), []
while True:
    client = listener.accept()[0]
    request = client.recv(9999)
    if request:
        client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\nbegun")
    kept.append(client) if request.startswith(b"GET") else client.close()"""


def start_pair(w, name, grace):
    sidecar = w.guests[1].start(f"ringapp fleet offer {name} at {w.app.url} grace {grace}")
    gateway = w.guests[0].gateway(f"fleet open grace {grace}")
    gateway.sees(name)
    return sidecar, gateway


def receive(sock, end):
    data = b""
    while not data.endswith(end):
        data += (byte := sock.recv(1))
        assert byte, data
    return data


def test_work_finishes_within_grace(w):
    sidecar, gateway = start_pair(w, "live", 100)
    server = Server(w.guests[1], w.guests[0], w.one, "calls")
    script = w.app.script("tokens", EVENTS)
    events = gateway.open("POST", "/fleet/live/script/tokens")
    (sock, reader), (client, served) = websocket(gateway, "live"), server.connect()
    processes = [sidecar, gateway.process, server.sidecar, server.port]
    rig.together(lambda process: process.signal("TERM"), processes)
    time.sleep(2.5)  # Nothing may end meanwhile.

    script.put(b"4\r\nlast\r\n0\r\n\r\n")
    script.put(None)
    sock.sendall(b"echo")
    served.sendall(b"!")
    equal((events.read(), reader.read(4), client.recv(1)), (b":\nlast", b"echo", b"!"))
    for each in (reader, sock, client, served):
        each.close()
    equal([process.number("status") for process in processes], [0] * 4)


def test_endless_streams_are_cut_visibly(w):
    for order in (1, -1):
        sidecar, gateway = start_pair(w, "endless", 0.2)
        events, (sock, _) = event_stream(gateway, "endless"), websocket(gateway, "endless")
        first, second = (sidecar, gateway.process)[::order]
        first.stop()
        equal((is_cut_off(events), is_reset(sock)), (True, True))
        second.stop()


def test_gateway_exits_during_a_body_without_framing(w):
    """nginx speaks HTTP/1.0 to its upstream servers by default."""
    for signal in ("TERM", "KILL"):
        gateway = w.guests[0].gateway("fleet open grace 0.2")
        script = w.app.script(signal, OK + b"\r\nbegun")
        old = gateway.send(f"GET /fleet/shop/script/{signal} HTTP/1.0\r\n\r\n".encode())
        sock, reader = websocket(gateway)
        receive(old, b"begun")

        # The sidecar notices the gateway's death only once a relay carries the response.
        script.put(b"relayed")
        sock.sendall(b"echo")
        equal((receive(old, b"relayed"), reader.read(4)), (b"relayed", b"echo"))

        gateway.process.signal(signal)
        equal((is_reset(old), is_reset(sock)), (True, True))
        script.put(None)


def test_program_dies_of_the_signal(w):
    port, forwarded = next(rig.numbers), next(rig.numbers)
    gateway = w.guests[0].gateway(f"fleet open forward {w.one.addr}:{forwarded} to naive")
    for scheme, client in (("http", gateway), ("tcp", rig.Client(w.one.addr, forwarded))):
        manager = w.guests[1].start(f"ringapp fleet offer naive at {scheme}://127.0.0.1:{port} "
                                    f"grace 0.3 -- python3 -Sc '{NAIVE}' {port}")
        gateway.sees("naive")
        response = client.open("GET", "/fleet/naive/")
        equal(response.read(5), b"begun")
        manager.signal("TERM")
        assert is_cut_off(response), scheme
        manager.number("status")
    gateway.process.stop()


def test_idle_connection_does_not_delay_the_last_instance(w):
    port, forwarded = next(rig.numbers), next(rig.numbers)
    gateway = w.guests[0].gateway(f"fleet open forward {w.one.addr}:{forwarded} to only")
    manager = w.guests[1].start(f"ringapp fleet offer only at tcp://127.0.0.1:{port} "
                                f"grace 1000 -- python3 -Sc '{NAIVE}' {port}")
    gateway.sees("only")
    idle, waiting = (rig.Client(w.one.addr, forwarded).send(b"GET") for _ in range(2))
    receive(idle, b"begun")
    receive(waiting, b"begun")
    idle.sendall(b"\x8a\x80pong")
    waiting.sendall(b"unanswered")

    manager.signal("TERM")
    equal(select.select([idle, waiting], [], [], 3)[0], [])
    waiting.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1] + [0] * 7))
    waiting.close()
    equal((is_reset(idle), manager.number("status")), (True, 0))
    gateway.process.stop()


def test_connection_gets_no_second_grace(w):
    port, forwarded = next(rig.numbers), next(rig.numbers)
    stubborn = f"import signal; signal.signal(signal.SIGTERM, signal.SIG_IGN){NAIVE}"
    gateway = w.guests[0].gateway(f"fleet open forward {w.one.addr}:{forwarded} to idle")
    manager = w.guests[1].start(f"ringapp fleet offer idle at tcp://127.0.0.1:{port} "
                                f"grace 1000 -- python3 -Sc '{stubborn}' {port}")
    gateway.sees("idle")
    client = rig.Client(w.one.addr, forwarded).send(b"GET")
    receive(client, b"begun")
    client.sendall(b"unanswered")

    # The second signal ends the first "grace".
    manager.signal("TERM")
    gateway.sees("idle", 0)
    manager.signal("TERM")
    assert is_reset(client)

    manager.signal("TERM")
    manager.number("status")
    gateway.process.stop()


def frame(kind, payload=b"", flags=0):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, 0]) + payload


class Http2Server(Server):
    def greet(self, sock):
        sock.settimeout(TIMEOUT)
        if sock.recv(1):
            self.accepted.put(sock)

    def begin(self, greeting, response):
        client = rig.Client(*self.address).send(greeting)
        served = self.accepted.get(timeout=TIMEOUT)
        receive(served, greeting[1:])
        served.sendall(response)
        receive(client, response)
        return client, served


def test_http2_clients_are_sent_away(w):
    """The frame must not split the header fields, and no other protocol may get it."""
    goaway = frame(7, b"\x7f\xff\xff\xff\0\0\0\0")
    fields, data = frame(4) + frame(1, b"first") + frame(9, b"last", 4), frame(0, b"data")
    for order in (1, -1):
        server = Http2Server(w.guests[1], w.guests[0], w.one, "h2")
        idle = server.begin(PREFACE, frame(4))
        busy, other = (server.begin(hello, fields[:20]) for hello in (PREFACE, PREFACE.lower()))
        first, second = (server.sidecar, server.port)[::order]
        first.signal("TERM")
        equal(receive(idle[0], goaway), goaway)
        for (client, served), inserted in ((busy, goaway), (other, b"")):
            served.sendall(fields[20:] + data)
            equal(receive(client, data), fields[20:] + inserted + data)
        for sock in idle + busy + other:
            sock.close()
        equal(first.number("status"), 0)
        second.stop()


def test_redis_publishers_get_their_replies(w):
    """The signal comes while the message waits for its confirmation."""
    rig.ring("late", w.guests)
    guest = w.guests[0]
    server = guest.redis("late open timeout 100")
    publisher, subscriber, idle = server.connect(), server.subscriber("c"), server.connect()
    with guest.firewall("ip saddr 10.77.0.2 drop"):
        publisher.write(encode("ECHO", "read") + encode("PUBLISH", "c", "last"))
        equal((publisher.read(), idle.call("PING")), (b"read", "PONG"))
        server.process.signal("TERM")
        equal(idle.read(), CLOSED)

    equal((publisher.read(), publisher.read()), (1, CLOSED))
    equal((subscriber.payloads(), server.process.number("status")), ([b"last"], 0))
    rig.together(lambda g: g.run("ringctl ring del late"), w.guests)


def test_the_loss_of_a_table_without_a_keeper_is_logged(w):
    w.guests[0].run("ringctl ring add unkept order safe")
    gateway = w.guests[0].gateway("unkept open memory-table unkept")
    gateway.ask("PUT", "/unkept/?table/key", "value", status=201)
    gateway.process.stop()

    gateway.process.prints('table "unkept" has no keeper, so its entries are lost;')
    w.guests[0].run("ringctl ring del unkept")
