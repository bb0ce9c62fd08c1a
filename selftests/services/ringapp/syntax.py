# SPDX-License-Identifier: GPL-2.0-only
"""HTTP/1.1 as clients send it: large heads, unusual forms, slow uploads and aborts"""

import http.client
import json
import socket
import ssl
import subprocess
import time

import mock
import rig
from ktap import equal, until
from services import CHUNKED, OK, echo, is_cut_off, raw

GET = b"GET /fleet/shop/%s HTTP/1.1\r\nHost: x\r\n"


def response_of(sock, method="GET"):
    response = http.client.HTTPResponse(sock, method=method)
    response.begin()
    response.body = response.read()
    return response


def exchange(w, data):
    with w.one.send(data) as sock:
        return response_of(sock)


def test_heads_that_nginx_accepts(w):
    for count in (200, 250, 1000):
        query = "&".join(f"id={i}" for i in range(count))
        equal(echo(w.one, "GET", "/?" + query)["line"], f"GET /?{query} HTTP/1.1")
    for sent in ({"Cookie": "c=" + "x" * 7000}, {f"X-{i}": "x" * 8100 for i in range(4)},
                 {"Cookie": "; ".join(f"c{i}=1" for i in range(900))},
                 {f"X-{i}": "1" for i in range(90)}):
        assert sent.items() <= dict(echo(w.one, "POST", "/", b"x", sent)["headers"]).items()
    w.app.script("large", OK + b"Connection: close\r\nContent-Length: 0\r\nSet-Cookie: " +
                 b"x" * 30000 + b"\r\n\r\n", None)
    response = w.one.ask("GET", "/fleet/shop/script/large", None, {"Cookie": "c=" + "x" * 30000})
    equal(response.getheader("Set-Cookie"), "x" * 30000)


def test_larger_heads_get_a_response(w):
    for size in (49200, 70000, 3000000):
        for head, status in ((GET % (b"huge?" + b"x" * size), 414),
                             (GET % b"huge" + b"X: " + b"x" * size + b"\r\n", 431),
                             (GET % b"huge" + b"X: 1\r\n" * (size // 6), 431)):
            response = exchange(w, head + b"\r\n")
            equal((response.status, b'"headers"' in response.body), (status, True))
    response = exchange(w, GET % b"huge" + b"X:\n" * 1001 + b"\r\n")
    equal((response.status, b"1000 fields" in response.body), (431, True))
    assert not any("huge" in path for path in w.app.seen)


def test_malformed_heads(w):
    bad = GET % b"malformed"
    for head, status in (
            (bad + b"X: a\r\n b\r\n", 400), (bad + b"X: a\0b\r\n", 400), (bad + b"X : a\r\n", 400),
            (GET % b"malformed\0x", 400), (GET % b"malformed x", 400), (b"GET\r\n", 400),
            (bad + b"Content-Length: +1\r\n", 400), (bad + b"Content-Length: 1, 1\r\n", 400),
            (bad + b"Content-Length: 99999999999999999999\r\n", 400),
            (bad.replace(b": x", b": a/b"), 400), (bad.replace(b": x", b": a b"), 400),
            (bad.replace(b": x", b": a@b"), 400), (bad.replace(b": x", b": a:b"), 400),
            (b"PRI * HTTP/2.0\r\n", 505), (b"CONNECT a:1 HTTP/1.1\r\nHost: a\r\n", 400)):
        with w.one.send(head + b"\r\n") as sock:
            text = sock.makefile("rb").read()
        equal((head, text[:12], text.count(b"HTTP/1.1 4") + text.count(b"HTTP/1.1 5")),
              (head, b"HTTP/1.1 %d" % status, 1))
    equal(exchange(w, b"\x16\x03\x01\x02\x00\x01").status, 400)
    for body in (b"x\r\n", b"1\nx\r\n0\r\n\r\n", b"1\r\nxy\r\n", b"\r\n", b"f" * 17 + b"\r\n",
                 b"1 0\r\nx\r\n0\r\n\r\n"):
        equal(exchange(w, bad + b"Transfer-Encoding: chunked\r\n\r\n" + body).status, 400)
    assert not any("malformed" in path for path in w.app.seen)


def test_unusual_requests(w):
    def seen(data):
        return json.loads(exchange(w, data).body)

    absolute = seen(b"GET http://a.example:81/fleet/shop/x?y HTTP/1.1\r\nHost: other\r\n\r\n")
    equal((absolute["line"], dict(absolute["headers"])["Host"]),
          ("GET /x?y HTTP/1.1", "a.example:81"))
    for rest in (b"Content-Length: 2 \r\n\r\nab", b"content-length:\t2\n\nab",
                 b"Transfer-Encoding: Chunked\r\n\r\n1;x=y\r\na\r\n01\r\nb\r\n0\r\nT: 1\r\n\r\n"):
        equal(seen(b"\r\n" + GET % b"" + rest)["sum"], mock.digest([b"ab"]))
    with w.one.send(GET % b"" + b"Content-Length: 2\r\nExpect: 100-continue\r\n\r\n") as sock:
        equal(sock.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        sock.sendall(b"ab")
        equal(json.loads(response_of(sock).body)["sum"], mock.digest([b"ab"]))
    w.app.script("old", CHUNKED + b"2\r\nab\r\n")
    with w.one.send(b"GET /fleet/shop/script/old HTTP/1.0\r\n\r\n") as sock:
        reader = sock.makefile("rb")
        assert b"chunked" not in b"".join(iter(reader.readline, b"\r\n"))
        w.app.scripts["old"].put(b"0\r\n\r\n")
        equal(reader.read(), b"ab")
    w.app.scripts["old"].put(None)
    folded = w.one.ask("GET", raw(OK + b"X: a\r\n b\r\n\r\n"))
    equal(folded.getheader("X").split(), ["a", "b"])
    equal(exchange(w, b"OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n").status, 200)
    for length in (b"2, 2", b"2\r\nContent-Length: 2"):
        equal(w.one.get(raw(OK + b"Content-Length: %s\r\n\r\nab" % length)), b"ab")


def test_interim_responses(w):
    hint = b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n"
    script = w.app.script("hints", hint)
    with w.one.send(GET % b"script/hints" + b"\r\n") as sock:
        equal(sock.recv(len(hint), socket.MSG_WAITALL), hint)
        script.put(OK + b"Content-Length: 2\r\n\r\nab")
        script.put(None)
        equal(response_of(sock).body, b"ab")
    with w.one.send(b"GET %s HTTP/1.0\r\n\r\n" % raw(hint + OK + b"\r\n").encode()) as sock:
        equal(response_of(sock).status, 200)


def test_pipelining(w):
    requests = [GET % b"big/%d" % size + b"\r\n" for size in (3, 200000, 0, 70000)]
    with w.one.send(b"".join(requests) + b"DELETE /fleet HTTP/1.1\r\nHost: x\r\n"
                    b"Content-Length: 3\r\n\r\nGET" + requests[0]) as sock:
        reader = sock.makefile("rb")
        for status, size in ((200, 3), (200, 200000), (200, 0), (200, 70000), (405, 0), (200, 3)):
            equal(int(reader.readline().split()[1]), status)
            body = reader.read(int(http.client.parse_headers(reader)["Content-Length"]))
            assert status != 200 or body == b"".join(mock.blocks(size))


def test_client_aborts_before_the_response(w):
    """The gateway's timeout is 100 s."""
    for method, reset in ((b"GET", False), (b"POST", True)):
        path = f"/wait/{method.decode()}"
        with w.one.send(method + b" /fleet/shop%s HTTP/1.1\r\nHost: x\r\n\r\n"
                        % path.encode()) as sock:
            until(lambda: w.app.seen[path])
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([reset] + [0] * 7))
        until(lambda: path in w.app.broken, seconds=50)


def test_slow_upload(w):
    """The sidecar forgets an exchange 12 s after its last part. Filling one takes longer here."""
    server = w.guests[1].start(f"ringapp fleet offer patient at {w.app.url} idle 7")
    gateway = w.guests[0].gateway("fleet open buffer 0")
    gateway.sees("patient")
    pieces = [bytes(130000)] + [b"x" * 100] * 28

    def trickle():
        for piece in pieces:
            yield piece
            time.sleep(0.5)

    seen = gateway.ask("PUT", "/fleet/patient/", trickle(), {"Content-Length": 132800})
    equal(json.loads(seen.body)["sum"], mock.digest(pieces))
    rig.together(rig.Process.stop, [server, gateway.process])


def certificate(addr):
    key, cert = rig.OUT / "key.pem", rig.OUT / "cert.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=app",
                    "-addext", f"subjectAltName=IP:{addr}", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    return key, cert


def https_application():
    """Returns its URL and its self-signed certificate."""
    key, cert = certificate(rig.HERE)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cert, key)
    return mock.Application(context).url.replace("http", "https"), cert


def test_https_with_a_private_ca(w):
    url, cert = https_application()
    wary, trusting = rig.together(w.guests[1].start, (
        f"ringapp fleet offer wary at {url}", f"ringapp fleet offer tls at {url} at-ca {cert}"))
    wary.prints("certificate rejected: self-signed certificate")
    w.one.sees("tls")
    data = b"".join(mock.blocks(700000))
    equal(json.loads(w.one.ask("PUT", "/fleet/tls/", data).body)["sum"], mock.digest([data]))
    equal(w.one.get("/fleet/tls/big/700000"), data)
    # The mock closes without TLS's close_notify, so a body without a length may be incomplete.
    cut = w.one.open("GET", raw(OK + b"\r\nhalf").replace("shop", "tls"))
    assert cut.status == 502 or is_cut_off(cut)
    rig.together(rig.Process.stop, [wary, trusting])
