# SPDX-License-Identifier: GPL-2.0-only
"""/RING/SERVICE/PATH, from a gateway on one host to an application on another"""

import http.client
import http.server
import json
import threading
import urllib.parse

import rig
from mock import Handler, blocks, digest
from ktap import equal, until

OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"


def echo(client, method, path, body=None, headers=None):
    return json.loads(client.ask(method, "/fleet/shop" + path, body, headers).body)


def raw(response, verb="raw"):
    return f"/fleet/shop/{verb}/" + urllib.parse.quote(response)


def is_cut_off(response):
    try:
        response.read()
    except (http.client.IncompleteRead, ConnectionError):
        return True
    return False


def test_request_is_unchanged(w):
    for path in ("/", "/a/../b/./%2e%2e/c%2Fd%00", "//x//", "/q?a=1&b=%20+&a", "/?"):
        equal(echo(w.one, "GET", path)["line"], f"GET {path} HTTP/1.1")
    for method in ("POST", "PUT", "DELETE", "PROPFIND", "GET", "OPTIONS"):
        seen = echo(w.one, method, "/?q" if method == "GET" else "?q", b"body")
        equal((seen["line"], seen["sum"]), (f"{method} /?q HTTP/1.1", digest([b"body"])))
    sent = {"Host": "shop.example", "Cookie": "a=b; c=d", "X-Empty": "", "Accept-Encoding": "br"}
    hops = {"Connection": "close, X-Hop", "X-Hop": "1", "TE": "trailers", "Upgrade": "h2c",
            "X-Forwarded-For": "192.0.2.1", "X-Forwarded-Proto": "https",
            "X_Forwarded_For": "192.0.2.2"}
    equal(dict(echo(w.one, "POST", "/", b"", {**sent, **hops})["headers"]),
          {**sent, "Content-Length": "0", "X-Forwarded-For": rig.HERE, "X-Forwarded-Proto": "http",
           "X-Forwarded-Host": "shop.example", "X-Forwarded-Prefix": "/fleet/shop",
           "Via": "1.1 ringapp", "Connection": "close"})
    assert ["Accept", "a/b"] in echo(w.one, "GET", "/", None, {"Accept": "a/b"})["headers"]


def test_response_is_unchanged(w):
    response = w.one.ask("GET", raw(
        b"HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 418 Tea\r\nSet-Cookie: a=1\r\nX-Empty:\r\n"
        b"Set-Cookie: b=2\r\nConnection: X-Hop\r\nX-Hop: 1\r\nContent-Encoding: gzip\r\n\r\ntea"),
        status=418)
    equal((response.reason, response.body), ("Tea", b"tea"))
    equal([response.getheader(n) for n in ("Set-Cookie", "X-Empty", "X-Hop", "Content-Encoding")],
          ["a=1, b=2", "", None, "gzip"])
    connection = w.one.connect()
    for method, path, status, length in (
            ("HEAD", "/fleet/shop/big/1000000", 200, "1000000"), ("HEAD", raw(CHUNKED), 200, None),
            ("GET", raw(b"HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n"), 304, "9"),
            ("GET", raw(b"HTTP/1.1 304 Same\r\n\r\n"), 304, None),
            ("GET", raw(b"HTTP/1.1 204 Done\r\n\r\n"), 204, None),
            ("GET", "/fleet/shop/big/0", 200, "0")):
        connection.request(method, path)
        response = connection.getresponse()
        equal((response.status, response.getheader("Content-Length")), (status, length))
        response.close()
    for method, path in (("HEAD", raw(CHUNKED)), ("GET", raw(b"HTTP/1.1 304 Same\r\n\r\n"))):
        sock = w.one.send(
            f"{method} {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".encode())
        equal(sock.makefile("rb").read().partition(b"\r\n\r\n")[2], b"")


def test_sizes_around_part_limit(w):
    for size in (1, 61000, 61300, 61416, 61417, 61440, 61441, 122880, 122881):
        data = b"".join(blocks(size))
        equal(echo(w.one, "PUT", "/", data)["sum"], digest([data]))
        equal(echo(w.one, "PUT", "/", blocks(size))["sum"], digest([data]))
        equal(w.one.get(f"/fleet/shop/big/{size}"), data)


def test_large_bodies_in_bounded_memory(w):
    size = 1 << (30 if w.full else 23)
    processes = (w.one.process, w.shop)
    before = [process.memory() for process in processes]
    download = w.one.open("GET", f"/fleet/shop/big/{size}")
    equal(digest(iter(lambda: download.read(65536), b"")), digest(blocks(size)))
    # meanwhile another client stalls its download
    with w.one.open("GET", f"/fleet/shop/big/{1 << 40}"):
        equal(echo(w.one, "POST", "/", blocks(size), {"Content-Length": size})["sum"],
              digest(blocks(size)))
    until(lambda: f"/big/{1 << 40}" in w.app.broken, seconds=50)
    growth = [process.memory() - was for process, was in zip(processes, before)]
    print(f"# {size >> 20} MiB each way: gateway and server grew by {growth} KiB")
    assert max(growth) < 4096


def test_response_is_streamed(w):
    script = w.app.script("stream", CHUNKED)
    response = w.one.open("GET", "/fleet/shop/script/stream")
    for word in (b"one", b"two"):
        script.put(b"3\r\n" + word + b"\r\n")
        equal(response.read(3), word)
    script.put(b"garbage\r\n")
    assert is_cut_off(response)


def test_many_slow_requests_at_once(w):
    w.app.barrier = threading.Barrier(150)
    lines = rig.together(lambda i: echo(w.one, "GET", f"/meet/{i}")["line"], range(150))
    equal(lines, [f"GET /meet/{i} HTTP/1.1" for i in range(150)])


def test_only_idempotent_requests_are_retried(w):
    for method, headers, status, runs in (
            ("GET", {}, 200, 3), ("HEAD", {}, 200, 3), ("POST", {"Idempotency-Key": "k"}, 200, 3),
            ("POST", {}, 502, 1), ("PUT", {}, 502, 1), ("DELETE", {}, 502, 1)):
        path = f"/dies/2/{method}{runs}"
        w.one.ask(method, "/fleet/shop" + path, None, headers, status)
        equal(w.app.seen[path], runs)
    w.one.get("/fleet/shop/dies/99", status=502, text="disconnected during the request")
    equal(w.app.seen["/dies/99"], 4)
    # an idle connection must not make a request run twice either
    echo(w.one, "GET", "/")
    w.one.ask("DELETE", raw(b""), status=502)
    equal(w.app.seen["/raw/"], 1)


def test_invalid_responses(w):
    for response in (b"SSH-2.0\r\n\r\n", b"HTTP/1.1 999 X\r\n\r\n", b"HTTP/1.1 101 Up\r\n\r\n",
                     OK + b"X: a\x01b\r\n\r\n", OK + b"X Y: a\r\n\r\n", OK + b"X: a\rb\r\n\r\n",
                     OK + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab"):
        w.one.get(raw(response), status=502, text='service "shop": ')
    w.app.script("wide", OK + b"Content-Length: 0\r\nX: " + b"x" * 400000 + b"\r\n\r\n", None)
    w.one.get("/fleet/shop/script/wide", status=502, text="headers exceed")
    equal(w.app.seen["/script/wide"], 1)
    short = w.one.open("GET", raw(OK + b"Content-Length: 9\r\n\r\nshort"))
    assert short.status == 502 or is_cut_off(short)


def test_duplicate_response(w):
    """A second response is waiting in the pooled connection when the next request starts."""
    server = w.guests[1].start(f"ringapp fleet offer twice at {w.app.url}")
    w.one.sees("twice")
    script = w.app.script("twice", OK + b"Content-Length: 5\r\n\r\nfirst")
    equal(w.one.get("/fleet/twice/script/twice"), b"first")
    script.put(OK + b"Content-Length: 6\r\n\r\nsecond")
    script.join()
    script.put(None)
    w.guests[1].run("true")
    w.one.get("/fleet/twice/next", text="GET /next ")
    server.stop()


def test_server_that_takes_one_connection_at_a_time(w):
    """An idle connection to it would block the next one."""
    app = http.server.HTTPServer((rig.HERE, 0), Handler)
    app.seen = w.app.seen
    threading.Thread(target=app.serve_forever, daemon=True).start()
    server = w.guests[1].start(f"ringapp fleet offer single at http://{rig.HERE}:{app.server_port}")
    w.one.sees("single")
    for method in ("GET", "POST", "GET", "GET", "POST"):
        w.one.ask(method, "/fleet/single/x", text=f"{method} /x ")
    server.stop()


def test_response_before_body_is_read(w):
    w.one.ask("POST", raw(b"HTTP/1.1 403 No\r\nContent-Length: 2\r\n\r\nno", "never"),
              bytes(3 << 20), status=403, text="no")
    data = b"".join(blocks(9000000))
    equal(digest([w.one.ask("POST", "/fleet/shop/mirror", data).body]), digest([data]))
    w.app.script("early", OK + b"Content-Length: 100000\r\nConnection: close\r\n\r\n",
                 data[:100000])
    equal(w.one.ask("POST", "/fleet/shop/script/early", data).body, data[:100000])
    w.app.scripts["early"].put(None)


def test_client_disconnects(w):
    with w.one.send(b"PUT /fleet/shop/half HTTP/1.1\r\nHost: x\r\nContent-Length: 99000000\r\n"
                    b"\r\n" + bytes(150000)):
        until(lambda: w.app.seen["/half"])
    until(lambda: "/half" in w.app.broken, seconds=50)
    events = w.one.events()
    w.one.send(b"POST /fleet HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nhalf").close()
    w.one.send(b"POST /fleet HTTP/1.1\r\nHo").close()
    w.one.post("whole")
    events.expect("whole")


def test_time_and_size_limits(w):
    ready = urllib.parse.quote(OK + b"Content-Length: 0\r\n\r\n")
    server = w.guests[1].start(
        f"ringapp fleet offer brisk at {w.app.url}/never idle 1 health /{ready}")
    gateway, short_idle = rig.together(w.guests[0].gateway, (
        "fleet open timeout 1 body 100K", "fleet open idle 2"))
    silent = short_idle.send(b"GET /fle")
    until(lambda: gateway.get("/fleet/shop/never", status=504,
                              text="no reply before the deadline") and
          w.app.seen["/never"])
    until(lambda: "/never" in w.app.broken)
    w.one.sees("brisk")
    assert is_cut_off(w.one.open("GET", "/fleet/brisk/" + urllib.parse.quote(CHUNKED)))
    equal(silent.recv(100), b"")
    for path in ("/fleet", "/fleet/shop"):
        gateway.ask("POST", path, None, {"Content-Length": 102401}, 413, "102400 bytes")
    gateway.ask("POST", "/fleet", blocks(200000), status=413)
    rig.together(rig.Process.stop, [server, gateway.process, short_idle.process])


def test_stream_limit_on_a_large_ring(w):
    """The limit does not shrink with 71 hosts (only this one is up)."""
    guest, conf = w.guests[0], rig.OUT / "wide.conf"
    conf.write_text("ring wide scope network insecure node 1\n" + "".join(
        f"peer wide node {n} addr 127.0.0.1:{7000 + n}\n" for n in range(1, 72)))
    guest.run(f"ringctl up {conf}")
    gateway = guest.gateway(f"wide open timeout 100 offer shop at {w.app.url}")
    gateway.sees("shop")
    path = "/wide/shop/never/" + urllib.parse.quote(CHUNKED)
    streams = [gateway.open("GET", path) for _ in range(4)]
    equal([stream.status for stream in streams], [200] * 4)
    guest.run(f"kill -9 {gateway.process.pid}; ringctl ring del wide")


def test_plain_servers(w):
    server = w.guests[1].start("ringctl serve fleet service sh sh")
    w.one.sees("sh")
    response = w.one.ask("POST", "/fleet/sh/any", "echo '<b>hi'")
    equal((response.body.strip(), response.getheader("Content-Type")),
          (b"<b>hi", "text/plain; charset=utf-8"))
    equal(w.one.ask("POST", "/fleet/sh", "seq 30000").body.split()[-1], b"30000")
    w.one.ask("POST", "/fleet/sh", "exit 3", status=502, text="3")
    w.two.ask("POST", "/fleet/sh", bytes(70000), status=413, text="is not an HTTP application")
    w.one.get("/fleet/sh", headers={"Sec-Fetch-Site": "cross-site"}, status=403)
    w.one.get("/fleet/shop/", headers={"Sec-Fetch-Site": "cross-site"})
    w.one.get("/fleet/none/", status=503,
              text="nobody serves this service; services on the ring: sh, shop")
    w.one.get("/other/shop", status=404, text="serves: fleet")
    w.one.ask("POST", "/fleet/sh", f"kill -9 {server.pid}", status=502,
              text="the server left the ring")


def test_long_service_names(w):
    full, short = "shop.orders.v1.OrderService.Create", "shop.orders~bPezMAUA~ice.Create"
    server = w.guests[1].start(f"ringctl serve fleet service {full} cat")
    w.one.sees(short)

    for name in full, short:
        equal(w.one.ask("POST", f"/fleet/{name}/any", "hello").body.strip(), b"hello")
    w.one.get(f"/fleet/{'x' * 127}", status=503, text=f'service "{"x" * 127}": nobody serves')
    counted = [line.split()[-1] for line in w.one.get("/metrics").decode().splitlines()
               if line.startswith("ringapp_service_requests_total") and short in line]
    equal(counted, ["2"])
    server.stop()


def test_services_get_the_trace_context(w):
    trace = {"traceparent": "00-ab", "tracestate": "a=b"}
    server = w.guests[1].start("ringctl serve fleet service env sh -c 'printenv DMRING_HEADERS'")
    w.one.sees("env")

    w.one.ask("POST", "/fleet/env", "", trace, text="\ntraceparent: 00-ab\ntracestate: a=b\n")
    equal(w.one.ask("POST", "/fleet/env", bytes(60 << 10), trace).body.strip(), b"")
    assert ["traceparent", "00-ab"] in echo(w.one, "GET", "/", None, trace)["headers"]
    server.stop()


def test_plain_clients(w):
    seen = json.loads(w.guests[0].run("echo hi | ringctl call fleet service shop/ timeout 100"))
    equal((seen["line"], seen["sum"]), ("POST / HTTP/1.1", digest([b"hi"])))
    # the exact text, because gateways compare it
    assert ('this service speaks HTTP: put "/" behind its name, or ask a gateway' in
            w.guests[0].run("echo hi | ringctl call fleet service shop", 1))
