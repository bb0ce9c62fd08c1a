#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""gateway.py [FILTER...]: what local users and pages can do through ringapp. Runs as root.

    owner, member, stranger --TCP or Unix--> gateway (root) ==+== ring ==+== manager --> application
    page <--------------------- events ----- gateway =========+          '== ringctl serve
"""

import base64
import contextlib
import hmac
import http.client
import http.server
import itertools
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest.mock
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name)
             for name in ("lib", "services/ringapp")]
import ktap  # noqa: E402
import resp  # noqa: E402
from ktap import ROOT, TIMEOUT, equal, has, until  # noqa: E402

TMP = Path(tempfile.mkdtemp())
GROUP = 4100
# uid, gid, supplementary groups. The user database agrees, and lacks NAMELESS.
ADMIN, OWNER, PRIMARY = (0, 0, []), (4001, 4001, []), (4002, GROUP, [])
MEMBER, STRANGER, NAMELESS = (4003, 4003, [GROUP]), (4004, 4004, []), (4005, 4005, [])
EVENTS = {"Accept": "text/event-stream"}
UPGRADED = b"HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
numbers = itertools.count(8100)
processes = []


def ringctl(words):
    return subprocess.check_output([ROOT / "ctl/ringctl", *words.split()], text=True)


def new_ring(mode="0660", words=""):
    name = f"r{next(numbers)}"
    ringctl(f"ring add {name} owner {OWNER[0]} group {GROUP} mode {mode} {words}")
    return name


def start(*command, user=ADMIN):
    log = TMP / f"{next(numbers)}.log"
    with log.open("w") as out:
        process = subprocess.Popen(command, stdout=out, stderr=out, umask=0,
                                   user=user[0], group=user[1], extra_groups=user[2])
    process.output = log.read_text
    processes.append(process)
    return process


@contextlib.contextmanager
def acting_as(user):
    os.setgroups(user[2])
    os.setegid(user[1])
    os.seteuid(user[0])
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)
        os.setgroups([])


class Gateway:
    def __init__(self, ring, words="", listen="127.0.0.1:", command=(), master=False, user=ADMIN):
        """The port or file name is appended to listen. None selects a manager's own gateway."""
        self.ring = ring
        words += f" listen {listen}{next(numbers)}" if listen else ""
        self.words = [ring, *words.split(), *command]
        self.master = TMP / f"master-{next(numbers)}"
        self.process = start(TMP / "ringapp", *["--master", self.master] * master, *self.words,
                             user=user)
        address = re.compile(r" is at (?:unix:(.*)|http://\[?(.*?)\]?:(\d+))$", re.M)
        until(lambda: address.search(self.process.output()) or self.process.poll() is not None)
        found = address.search(self.process.output())
        assert found, self.process.output()
        self.address = found[1] or (found[2], int(found[3]))

    def reload(self, *without):
        words = [word for word in self.words if word not in without]
        subprocess.run([TMP / "ringapp", "--reload", self.master, *words], check=True)

    def connect(self, user=ADMIN):
        family = (socket.AF_UNIX if isinstance(self.address, str) else
                  socket.AF_INET6 if ":" in self.address[0] else socket.AF_INET)
        connection = http.client.HTTPConnection("localhost")
        with acting_as(user):
            connection.sock = socket.socket(family)
            connection.sock.settimeout(TIMEOUT)
            connection.sock.connect(self.address)
        return connection

    def open(self, method, path, body=None, headers=None, user=ADMIN):
        connection = self.connect(user)
        connection.request(method, path.replace("RING", self.ring), body,
                           {"Connection": "close", **(headers or {})})
        return connection.getresponse()

    def code(self, *args, **more):
        with self.open(*args, **more) as response:
            return response.status

    def ask(self, *args, **more):
        with self.open(*args, **more) as response:
            return response.status, response.read().decode()

    def status(self, user=ADMIN):
        return json.loads(self.ask("GET", "/?status", user=user)[1])


def next_event(stream):
    """The type and data of the next event"""
    kind = "message"
    for line in stream:
        name, _, value = line.decode().rstrip("\n").partition(": ")
        if name == "event":
            kind = value
        elif name == "data":
            return kind, value
    return None


class Page:
    def __init__(self, gateway):
        self.gateway = gateway
        self.stream = gateway.open("GET", "/RING?page", None, EVENTS)
        self.session = json.loads(next_event(self.stream)[1])
        self.requests = []
        threading.Thread(target=self.serve, daemon=True).start()

    def command(self, op, data="", **args):
        line = json.dumps({"op": op, "page": self.session["page"], **args})
        return self.gateway.ask("POST", "/RING/" + self.session["gateway"], f"{line}\n{data}")

    def serve(self):
        with contextlib.suppress(OSError, http.client.HTTPException):
            while event := next_event(self.stream):
                if event[0] == "request":
                    request = json.loads(event[1])
                    self.requests.append(request["service"])
                    if request["request"] != "0":
                        self.command("reply", "from the page", request=request["request"])


class Application(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 3\r\n\r\napp")

    def do_GET(self):
        """An event stream or a WebSocket, which lasts until its client leaves"""
        self.wfile.write(UPGRADED if self.headers["Upgrade"] else
                         b"HTTP/1.0 200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata: hi\n\n")
        with contextlib.suppress(ConnectionResetError):
            for line in self.rfile:
                self.wfile.write(line)


def start_application(ring):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Application)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    server.manager = start(TMP / "ringapp", ring, "offer", "shop", "at",
                           f"http://127.0.0.1:{server.server_port}")
    return server


# what a route needs, the request, and its status if it is permitted
ROUTES = (("any", ("GET", "/"), 200), ("any", ("GET", "/?status"), 200),
          ("any", ("GET", "/RING/?status"), 200), ("any", ("GET", "/metrics"), 200),
          ("any", ("GET", "/dmring.js"), 200), ("any", ("GET", "/other"), 404),
          ("w", ("POST", "/RING", "message"), 204), ("w", ("POST", "/RING/none/x"), 503),
          ("w", ("GET", "/RING/@host-9"), 503), ("w", ("POST", "/RING/@0123", "{}"), 503),
          ("rw", ("GET", "/RING", None, EVENTS), 200),
          ("rw", ("GET", "/RING/?page", None, EVENTS), 200),
          ("rw", ("PUT", "/RING/?table/k", "v"), 201), ("rw", ("GET", "/RING/?table/k"), 200),
          ("rw", ("GET", "/RING/?table"), 200), ("rw", ("GET", "/RING?table", None, EVENTS), 200),
          ("rw", ("POST", "/RING/?table", "[]"), 200),
          ("rw", ("DELETE", "/RING/?table/k"), 204))


def rights(gateway, user):
    """Probes one route of each kind."""
    codes = (gateway.code("GET", "/dmring.js", user=user),
             gateway.code("POST", "/RING", "m", user=user),
             gateway.code("GET", "/RING", None, EVENTS, user=user))
    return {(403, 403, 403): "", (200, 403, 403): "r", (200, 204, 403): "w",
            (200, 204, 200): "rw"}.get(codes, codes)


def test_every_route_follows_the_mode():
    ring = new_ring(words="order safe")
    gateway = Gateway(ring, f"memory-table {ring}")
    for mode, allowed in (("0660", ()), ("0664", ("any",)), ("0662", ("any", "w")),
                          ("0666", ("any", "w", "rw")), ("0600", ())):
        ringctl(f"ring set {ring} mode {mode}")
        equal([(mode, args[:2], gateway.code(*args, user=STRANGER)) for _, args, _ in ROUTES],
              [(mode, args[:2], code if need in allowed else 403) for need, args, code in ROUTES])
    assert "warning" not in gateway.process.output(), gateway.process.output()


def test_owner_and_groups_on_each_socket():
    ring = new_ring()
    ipv4, unix = Gateway(ring), Gateway(ring, "", f"{TMP}/")
    both = Gateway(ring, "check-clients open", "[::]:")
    port = both.address[1]
    for gateway, address in ((ipv4, ipv4.address), (unix, unix.address), (both, ("::1", port)),
                             (both, ("127.0.0.1", port)), (both, ("::ffff:127.0.0.1", port)),
                             (both, ("192.0.2.1", port))):
        gateway.address = address
        equal((address, [gateway.code("POST", "/RING", "m", user=user)
                         for user in (ADMIN, OWNER, PRIMARY, MEMBER, STRANGER, NAMELESS)]),
              (address, [204, 204, 204, 204, 403, 403]))
    # only the first class that matches counts, and a user without known groups may be in the group
    ringctl(f"ring set {ring} mode 0026")
    equal([rights(ipv4, user) for user in (ADMIN, OWNER, MEMBER, STRANGER, NAMELESS)],
          ["rw", "", "w", "rw", "w"])
    equal([rights(unix, user) for user in (NAMELESS, (4005, 4005, [GROUP]))], ["rw", "w"])


def test_table_ring_has_its_own_mode():
    ring, table = new_ring("0606"), new_ring("0660", "order safe")
    gateway = Gateway(ring, f"memory-table {table}")
    equal([gateway.code("PUT", f"/{table}/?table/k", "v", user=user)
           for user in (MEMBER, STRANGER)], [201, 403])
    equal(gateway.code("GET", f"/{table}/?table/k", user=STRANGER), 403)


def test_mode_change_reaches_open_connections():
    ring = new_ring()
    gateway = Gateway(ring)
    revoked, kept = (gateway.open("GET", "/RING", None, EVENTS, user) for user in (MEMBER, OWNER))
    connection = gateway.connect(MEMBER)
    for change, code in (("mode 0660", 204), ("group 4101", 403)):
        ringctl(f"ring set {ring} {change}")
        connection.request("POST", f"/{ring}", "")
        response = connection.getresponse()
        equal((response.status, bool(response.read())), (code, code == 403))
    equal(next_event(revoked), ("message", ""))
    assert "permission denied" in next_event(revoked)[1]
    gateway.code("POST", "/RING", "later")
    equal([next_event(kept)[1] for _ in range(2)], ["", "later"])
    ringctl(f"ring del {ring}")
    equal(gateway.code("POST", "/RING", "m", user=OWNER), 404)
    assert re.search(r"^dmring_up.* 0$", gateway.ask("GET", "/metrics")[1], re.M)


def test_closed_client_is_denied():
    """The kernel shows root as the owner of a closed socket."""
    gateway = Gateway(new_ring(), "check-clients open", "0.0.0.0:")
    stream = gateway.open("GET", "/RING", None, EVENTS)
    gateway.process.send_signal(signal.SIGSTOP)
    for host, reset in itertools.product(("127.0.0.1", "192.0.2.1"), (0, 1)):
        gateway.address = (host, gateway.address[1])
        connection = gateway.connect(STRANGER)
        connection.request("POST", f"/{gateway.ring}", "closed")
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", reset, 0))
        connection.close()
    gateway.process.send_signal(signal.SIGCONT)
    until(lambda: re.search(r'code="403"\} [2-4]$', gateway.ask("GET", "/metrics")[1], re.M))
    gateway.code("POST", "/RING", "open")
    equal(next_event(stream), ("message", "open"))


def survives_a_lingering_socket(gateway, address):
    """A client passes the last reference to a TCP socket whose close() sleeps for an hour."""
    with socket.create_server(("127.0.0.1", 0)) as server, socket.socket(socket.AF_UNIX) as client:
        tcp = socket.create_connection(server.getsockname())
        tcp.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            for _ in range(10000):
                tcp.send(bytes(65536))
        tcp.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 3600))
        gateway.process.send_signal(signal.SIGSTOP)
        os.waitpid(gateway.process.pid, os.WUNTRACED)
        with acting_as(STRANGER):
            client.connect(address)
        socket.send_fds(client, [b"GET / HTTP/1.0\r\n\r\n"], [tcp.fileno()])
        tcp.close()
        gateway.process.send_signal(signal.SIGCONT)
        client.settimeout(TIMEOUT)
        with contextlib.suppress(ConnectionResetError):
            client.recv(1)
        equal(gateway.code("POST", "/RING", "m"), 204)


def test_lingering_socket_in_a_request():
    gateway = Gateway(new_ring(), "", f"{TMP}/")
    survives_a_lingering_socket(gateway, gateway.address)


def test_lingering_socket_at_the_claim_of_a_port():
    gateway = Gateway(new_ring())
    sockets = Path("/proc/net/unix").read_text()
    claim = re.search(f"@(dmring/port/.*/{gateway.ring})$", sockets, re.M)
    survives_a_lingering_socket(gateway, "\0" + claim[1])


def test_program_gateway_is_private():
    token = TMP / "program-token"
    gateway = Gateway(new_ring("0600", "order safe"), "", None, (
        "--", "sh", "-c", f"echo token $DMRING_TOKEN. >{token}; exec sleep 1000"))
    for _, args, _ in ROUTES:
        if args[1] != "/dmring.js":
            equal((args, gateway.code(*args, user=STRANGER)), (args, 401))
    equal(gateway.code("POST", "/RING", "own user"), 204)
    header = {"X-Dmring-Token": until(lambda: token.exists() and token.read_text())[6:-2]}
    equal(gateway.code("POST", "/RING", "token", header, STRANGER), 204)
    browser = {"Host": "rebound.example", "Accept-Language": "en"}
    equal([gateway.code("POST", "/RING", "m", {**browser, **more}) for more in ({}, header)],
          [403, 204])


def secret_file(text, mode=0o600, path=None):
    path = path or TMP / f"secret-{next(numbers)}"
    path.write_text(text + "\n")
    path.chmod(mode)
    return path


def test_wider_access_warns():
    ring, token = new_ring(), secret_file("secret", 0o640)
    for words, listen, warning, access in (
            ("open", "127.0.0.1:", "every local user", "rw"),
            ("open", f"{TMP}/", "every local user", "rw"),
            ("open check-clients", "0.0.0.0:", "every host", ""),
            ("check-clients", "127.0.0.1:", "", ""),
            (f"token {token} check-clients", "127.0.0.1:", "", (200, 401, 401))):
        gateway = Gateway(ring, words, listen)
        warnings = re.findall("warning: .*", gateway.process.output())
        equal([warning in line for line in warnings], [True] if warning else [])
        equal(rights(gateway, STRANGER), access)
    # A reverse proxy's user has permission on the ring, so that must not replace the token.
    equal(gateway.code("POST", "/RING", "m", user=OWNER), 401)
    equal(gateway.code("POST", "/RING?token=secret", "m", user=STRANGER), 204)


def test_denial_names_the_remedy():
    ring, port = new_ring("0600"), next(numbers)
    gateway = Gateway(ring, f"forward 127.0.0.1:{port} to db")
    has(gateway.ask("POST", "/RING", "m", user=STRANGER)[1], '"token FILE" or "open"')
    with acting_as(STRANGER), contextlib.suppress(ConnectionResetError):
        socket.create_connection(("127.0.0.1", port), TIMEOUT).recv(1)
    until(lambda: f'"db": permission denied: user {STRANGER[0]} ' in gateway.process.output())


def test_own_user_without_an_account_has_the_gateways_groups():
    user = (NAMELESS[0], NAMELESS[1], [GROUP])
    gateway = Gateway(new_ring(), user=user)
    equal([rights(gateway, client) for client in (user, (4006, 4006, [GROUP]))], ["rw", ""])


def test_secret_files_are_private():
    (TMP / "shared").mkdir()
    (TMP / "shared").chmod(0o777)
    foreign = secret_file("s" * 32)
    os.chown(foreign, *STRANGER[:2])
    for path, remedy in ((secret_file("s" * 32, 0o644), "chmod o="), (foreign, "chown 0"),
                         (secret_file("s" * 32, 0o660), "chmod go-w"),
                         (secret_file("s" * 32, path=TMP / "shared/secret"), "chmod go-w")):
        for option in ("token", "ticket-key"):
            process = start(TMP / "ringapp", "r", option, path)
            until(process.output)
            has(process.output(), f"{option} file {path} is ")
            has(process.output(), remedy)
            equal(process.wait(TIMEOUT), 2)


def start_shop(ring, words, **more):
    start_application(ring)
    gateway = Gateway(ring, f"site shop.example=shop {words}", **more)
    until(lambda: gateway.code("POST", "/", "x", {"Host": "shop.example"}) == 200)
    return gateway


def test_visitors_reach_only_sites():
    ring = new_ring(words="order safe")
    for listen in ("127.0.0.1:", f"{TMP}/"):
        gateway = start_shop(ring, "", listen=listen)
        equal(rights(gateway, ADMIN), "rw")
        # A proxy that leaves no trace
        for _, args, _ in ROUTES:
            status, text = gateway.ask(*args, user=MEMBER)
            equal((args, status, '"expose-ring"' in text), (args, 404, True))
        for name in ("X-Forwarded-For", "x-forwarded-proto", "Forwarded", "X-Real-IP", "Via"):
            for host in ("127.0.0.1", "shop.localhost", "none.localhost"):
                equal(gateway.code("POST", "/RING", "m", {"Host": host, name: "1.1 a"}), 404)
        with gateway.connect().sock as sock:
            sock.sendall(b"GET /?status HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n")
            has(sock.recv(100), b" 404 ")

    proxied = {"X-Forwarded-For": "192.0.2.7"}
    gateway = start_shop(ring, "expose-ring")
    equal([gateway.code("POST", "/RING", "m", proxied, user) for user in (MEMBER, STRANGER)],
          [204, 403])
    gateway = start_shop(ring, f"token {secret_file('secret')}")
    equal([gateway.code("POST", path, "m", proxied) for path in ("/RING?token=secret", "/RING")],
          [204, 401])


def test_visitors_of_a_missing_application_reach_no_ring():
    gateway, host = Gateway(new_ring(), "wait 0"), {"Host": "shop.localhost"}
    equal([gateway.code("POST", "/RING", "m", {**host, **more})
           for more in ({}, {"X-Forwarded-For": "192.0.2.7"})], [204, 503])


def ticket_header(key):
    def encode(data):
        return base64.urlsafe_b64encode(data).decode().rstrip("=")

    claims = {"exp": time.time() + 3600, "read": ["news"], "call": ["shop"]}
    text = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims))
    signature = encode(hmac.digest(key.encode(), text.encode(), "sha256"))
    return {"X-Dmring-Ticket": f"{text}.{signature}"}


class Streams:
    """An application's event stream and WebSocket"""

    def __init__(self, gateway, path, headers, user=ADMIN):
        self.events = gateway.open("GET", path, None, {**EVENTS, **headers}, user)
        equal(next_event(self.events), ("message", "hi"))
        connection = gateway.connect(user)
        connection.request("GET", path.replace("RING", gateway.ring), None,
                           {"Connection": "Upgrade", "Upgrade": "websocket", **headers})
        self.socket = connection.sock.makefile("rwb")
        has(b"".join(iter(self.socket.readline, b"\r\n")), b" 101 ")

    def are_open(self):
        self.socket.write(b"echo\n")
        self.socket.flush()
        equal(self.socket.readline(), b"echo\n")

    def have_ended(self):
        for stream in (self.events, self.socket):
            with contextlib.suppress(ConnectionResetError, http.client.IncompleteRead):
                stream.read()
                raise AssertionError(f"{stream} has ended without an error")


def test_replaced_secrets_end_their_streams():
    ring, token, key = new_ring(words="order safe"), secret_file("old"), secret_file("k" * 32)
    redis = resp.Server(("127.0.0.1", next(numbers)))
    gateway = start_shop(ring, f"memory-table {ring} token {token} ticket-key {key} "
                         "redis %s:%d" % redis.address, master=True)
    old, new, ticket = {"X-Dmring-Token": "old"}, {"X-Dmring-Token": "new"}, ticket_header("k" * 32)
    equal(gateway.code("PUT", "/RING/?table/k", "v", old), 201)
    news, ticket_news = (gateway.open("GET", "/RING?topic=news", None, {**EVENTS, **headers})
                         for headers in (old, ticket))
    watch = gateway.open("GET", "/RING?table", None, {**EVENTS, **old})
    with_token, with_ticket = (Streams(gateway, "/RING/shop/", h) for h in (old, ticket))
    visitor = Streams(gateway, "/", {"Host": "shop.example"})
    idle, fresh = gateway.connect(), gateway.connect()
    idle.request("POST", f"/{ring}", "", old)
    equal(idle.getresponse().read(), b"")
    subscriber, publisher = redis.connect(), redis.connect()
    equal([client.call("AUTH", "old") for client in (subscriber, publisher)], ["OK", "OK"])
    subscriber.call("SUBSCRIBE", "news")

    gateway.reload()
    gateway.code("POST", "/RING?topic=news", "before", old)
    lines = b"".join(iter(news.readline, b"data: before\n")).decode()
    position = re.findall("^id: (.*)", lines, re.M)[-1]
    equal(news.readline(), b"\n")
    equal(next_event(ticket_news), ("message", "before"))
    equal(subscriber.read(), [b"message", b"news", b"before"])
    with_token.are_open()

    secret_file("new", path=token)
    gateway.reload()
    equal(gateway.code("POST", "/RING?topic=news", "after", new), 204)
    has(next_event(news)[1], "token or access options were replaced")
    has(watch.read(), b"token or access options were replaced")
    with_token.have_ended()
    equal([subscriber.read(), publisher.read(), idle.sock.recv(1)], [resp.CLOSED] * 2 + [b""])
    fresh.request("POST", f"/{ring}", "", old)
    equal(fresh.getresponse().status, 503)
    resumed = gateway.open("GET", "/RING?topic=news", None,
                           {**EVENTS, **new, "Last-Event-ID": position})
    equal([next_event(stream) for stream in (resumed, ticket_news)], [("message", "after")] * 2)
    with_ticket.are_open()

    secret_file("n" * 32, path=key)
    gateway.reload()
    has(next_event(ticket_news)[1], "ticket key was replaced")
    with_ticket.have_ended()
    visitor.are_open()


def test_next_master_ends_the_streams_of_a_replaced_token():
    """The signals are those of "systemctl restart". The workers would wait for "grace"."""
    ring, token = new_ring(), secret_file("old")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd, \
            unittest.mock.patch.dict(os.environ, NOTIFY_SOCKET=f"{TMP}/notify"):
        systemd.bind(f"{TMP}/notify")
        gateway = start_shop(ring, f"token {token} grace 1000", master=True)
        streams = Streams(gateway, "/RING/shop/", {"X-Dmring-Token": "old"})
        gateway.process.send_signal(signal.SIGWINCH)
        gateway.process.terminate()
        equal(gateway.process.wait(TIMEOUT), 0)

    streams.are_open()
    secret_file("new", path=token)
    start(TMP / "ringapp", "--master", gateway.master, *gateway.words)
    streams.have_ended()


def test_closing_a_gateway_ends_its_streams():
    gateway = start_shop(new_ring(), "open", master=True)
    stranger = Streams(gateway, "/RING/shop/", {}, STRANGER)
    gateway.reload("open")
    stranger.have_ended()


def test_mode_change_ends_an_applications_streams():
    gateway = start_shop(new_ring(), "expose-ring")
    member, owner = (Streams(gateway, "/RING/shop/", {}, user) for user in (MEMBER, OWNER))
    ringctl(f"ring set {gateway.ring} mode 0600")
    member.have_ended()
    owner.are_open()


def test_control_ring_is_never_served():
    ringctl("ring add fleet.run")
    for words in (["fleet.run"], ["ring", "fleet.run", "--", "sleep", "1000"],
                  ["fleet.run", "offer", "a", "at", "http://127.0.0.1:1"],
                  ["fleet", "table", "config, fleet.run"]):
        process = start(TMP / "ringapp", *words)
        until(process.output)
        assert "control ring" in process.output(), process.output()
        equal(process.wait(TIMEOUT), 2)


def test_counters_are_as_private_as_in_the_kernel():
    gateway = Gateway(new_ring("0666"), "open")
    gateway.code("POST", "/RING", "counted")
    for user, stats, backlog in ((STRANGER, False, False), (OWNER, True, False),
                                 (ADMIN, True, True)):
        status = gateway.status(user)
        equal({value is not None for value in status["rings"][0]["stats"].values()}, {stats})
        equal({m[field] is not None for m in status["members"] for field in ("backlog", "dropped")},
              {backlog})
        equal(re.findall(r'"(incarnation|carried\w*|held|file)":', json.dumps(status)), [])
    gateway = Gateway(gateway.ring)
    equal(["dmring_messages_total" in gateway.ask("GET", "/metrics", user=user)[1]
           for user in (STRANGER, OWNER)], [False, True])


def test_names_need_read_permission():
    gateway = Gateway(new_ring("0662"))
    start_application(gateway.ring)
    until(lambda: gateway.code("POST", "/RING/shop/", "x") == 200)
    for path in ("/?status", "/metrics"):
        until(lambda: "shop" in gateway.ask("GET", path, user=MEMBER)[1])
        status, text = gateway.ask("GET", path, user=STRANGER)
        equal((status, re.findall(".{0,40}shop", text)), (200, []))


def test_page_gets_no_request_with_a_path():
    """No gateway has ever seen an application of this name."""
    ring = new_ring()
    page, other = Page(Gateway(ring, "wait 0")), Gateway(ring, "wait 0")
    equal(page.command("offer", service="shop")[0], 200)
    for gateway in (page.gateway, other):
        for path in ("/RING/shop/login", "/RING/shop/?login", "/RING/sh%6fp//"):
            equal(gateway.code("POST", path, "password"), 503)
    equal(page.requests, [])
    for path in ("/RING/shop", "/RING/shop/"):
        equal(other.ask("POST", path, "call"), (200, "from the page"))
    page.command("withdraw", service="shop")
    start(ROOT / "ctl/ringctl", "serve", ring, "service", "shop", "cat")
    until(lambda: other.ask("POST", "/RING/shop/login", "plain") == (200, "plain"))


def test_page_gets_no_request_while_the_application_is_down():
    ring = new_ring()
    page, caller = Page(Gateway(ring, "wait 0")), Gateway(ring, "wait 0")
    equal([page.command("offer", service=name)[0] for name in ("shop", "last")], [200, 200])
    application = start_application(ring)
    until(lambda: "shop: serving" in application.manager.output())
    equal(caller.ask("POST", "/RING/shop/", "password"), (200, "app"))
    application.shutdown()
    application.server_close()
    until(lambda: "shop: down" in application.manager.output())
    # the page's gateway knows the manager
    equal(page.gateway.code("POST", "/RING/shop/", "password"), 503)
    for words in (f"call {ring} service shop", f"send {ring} service shop each"):
        subprocess.run([ROOT / "ctl/ringctl", *words.split()], input=b"x\n", capture_output=True)
    assert "HTTP application" in Page(page.gateway).command("offer", service="shop")[1]
    equal(caller.ask("POST", "/RING/last", ""), (200, "from the page"))
    # the calling gateway remembers the application
    application.manager.terminate()
    application.manager.wait(TIMEOUT)
    equal(caller.code("POST", "/RING/shop/", "password"), 503)
    equal(page.requests, ["last"])


def test_page_cannot_race_for_a_request():
    gateway = Gateway(new_ring(), "wait 0")
    page = Page(gateway)

    def toggle():
        for op in ("offer", "withdraw") * 5:
            equal(page.command(op, service="shop")[0], 200)

    with ThreadPoolExecutor(1) as pool:
        done = pool.submit(toggle)
        while not done.done():
            equal(gateway.code("POST", "/RING/shop/login", "password"), 503)
    done.result()
    equal(page.requests, [])


def test_page_gets_no_reserved_name():
    """The names are reserved for the gateway's own user."""
    ring = new_ring()
    ringctl(f"service reserve {ring} mine user 0")
    page = Page(Gateway(ring, "wait 0"))
    assert "reserved" in page.command("offer", service="mine")[1]
    for name in ("@functions", "@host-1", "mine/", "/mine"):
        assert "invalid service name" in page.command("offer", service=name)[1], name
    assert "u0000" in page.command("offer", service="later\0")[1]
    equal(page.command("offer", service="later")[0], 200)
    ringctl(f"service reserve {ring} later user 0")
    assert page.gateway.code("POST", "/RING/later", "password") in (502, 503)
    equal(page.requests, [])


def redis_gateway(ring, words, address):
    process = start(TMP / "ringapp", ring, "redis",
                    address if isinstance(address, str) else f"{address[0]}:{address[1]}",
                    *words.split())
    until(lambda: re.search(" is at (redis|unix):", process.output()) or process.poll() is not None)
    return resp.Server(address, process)


def redis_rights(server, user):
    """The first word of the reply to each kind of command, on a new connection"""
    def word(*command):
        with acting_as(user):
            client = server.connect()
        reply = client.call(*command)
        client.close()
        return reply.split()[0] if isinstance(reply, resp.Error) else "ok"

    return " ".join(word(*command) for command in (
        ["PING"], ["PUBLISH", "a", "m"], ["SUBSCRIBE", "a"], ["PSUBSCRIBE", "*"],
        ["SSUBSCRIBE", "a"], ["PUBSUB", "CHANNELS"]))


def test_redis_follows_the_mode():
    ring = new_ring()
    for address in (("127.0.0.1", next(numbers)), f"{TMP}/redis"):
        server = redis_gateway(ring, "", address)
        for mode, allowed in (("0660", 0), ("0664", 1), ("0662", 2), ("0666", 6)):
            ringctl(f"ring set {ring} mode {mode}")
            equal((mode, redis_rights(server, STRANGER).split()),
                  (mode, ["ok"] * allowed + ["NOPERM"] * (6 - allowed)))
        with acting_as(STRANGER):
            stranger, publisher = server.subscriber("a"), server.connect()
        with acting_as(MEMBER):
            member = server.subscriber("a")
        equal(publisher.call("PUBLISH", "b", "m"), 0)
        ringctl(f"ring set {ring} mode 0660")
        assert "needs write permission" in publisher.call("PUBLISH", "a", "forged")
        equal(stranger.read(), resp.CLOSED)
        equal(member.call("PING"), [b"pong", b""])
        assert "warning" not in server.process.output(), server.process.output()
        server.process.terminate()
        equal(server.process.wait(), 0)
    assert not os.path.exists(address)
    server = redis_gateway(ring, "open-port 6379", ("127.0.0.1", 6379))
    has(server.process.output(), "every local user")
    equal(set(redis_rights(server, STRANGER).split()), {"ok"})


def test_redis_users_manage_only_their_connections():
    server = redis_gateway(new_ring("0666"), "", ("127.0.0.1", next(numbers)))
    with acting_as(MEMBER):
        member = server.subscriber("a")
    with acting_as(STRANGER):
        stranger = server.connect()
    equal([stranger.call("CLIENT", verb, "TYPE", "pubsub") for verb in ("LIST", "KILL")], [b"", 0])
    equal(server.connect().call("CLIENT", "KILL", "TYPE", "pubsub"), 1)
    equal(member.read(), resp.CLOSED)


def test_redis_of_a_manager_admits_only_its_user():
    server = redis_gateway(new_ring("0666"), "-- sleep 1000", ("127.0.0.1", next(numbers)))
    equal(set(redis_rights(server, STRANGER).split()), {"NOAUTH"})
    equal(set(redis_rights(server, ADMIN).split()), {"ok"})


def set_up():
    TMP.chmod(0o755)
    shutil.copy(ROOT / "services/ringapp/ringapp", TMP)
    subprocess.run("ip link set lo up; ip addr add 192.0.2.1/32 dev lo", shell=True, check=True)
    ktap.unlock_etc("passwd", "group")
    with open("/etc/passwd", "a") as passwd, open("/etc/group", "a") as group:
        for uid, gid, _ in (OWNER, PRIMARY, MEMBER, STRANGER):
            print(f"user{uid}:x:{uid}:{gid}::/:/bin/false", file=passwd)
        print(f"ring:x:{GROUP}:user{MEMBER[0]}", file=group)


@contextlib.contextmanager
def killing_processes():
    try:
        yield
    finally:
        while processes:
            processes[-1].kill()
            processes.pop().wait()


ktap.skip_all_without_users()
set_up()
failed = ktap.run(ktap.select(), around=killing_processes)
for left in json.loads(ringctl("-j ring show")):
    ringctl(f"ring del {left['name']}")
sys.exit(failed)
