# SPDX-License-Identifier: GPL-2.0-only
"""Routing by host name, origin policies, sticky sessions, the token's cookie, and logs"""

import json
import re

import mock
import rig
from ktap import equal, until

FOREIGN = {"Origin": "https://other.example", "Accept-Language": "en"}
PREFLIGHT = {**FOREIGN, "Access-Control-Request-Method": "PUT"}


def seen(client, method, path, headers):
    """The request line and the headers that reach the application, which adds no CORS headers"""
    response = client.ask(method, path, None, headers)
    equal([name for name, _ in response.getheaders() if name.startswith(("Access-", "Vary"))], [])
    echoed = json.loads(response.body)
    return echoed["line"], dict(echoed["headers"])


def token_file(w):
    return w.guests[0].secret("s3cret")


def test_public_site(w):
    plain = w.guests[1].start("ringctl serve fleet service cat cat")
    gateway = w.guests[0].gateway("fleet site Shop.Example=shop site '*.shop.example=shop' "
                                  "site plain.shop.example=cat origin '*'")
    w.one.sees("cat")
    for host in ("shop.example", "SHOP.example.:8080", "a.b.shop.example"):
        for path in ("/", "/?status", "/metrics", "/dmring.js", "/fleet", "/fleet/cat/"):
            line, headers = seen(gateway, "GET", path, {"Host": host, "X-Forwarded-Prefix": "/x"})
            equal((line, headers["Host"], headers.get("X-Forwarded-Prefix")),
                  (f"GET {path} HTTP/1.1", host, None))
    for method, more in (("OPTIONS", PREFLIGHT), ("POST", FOREIGN)):
        equal(seen(gateway, method, "/", {"Host": "shop.example", **more})[0],
              f"{method} / HTTP/1.1")
    for host in (gateway.addr, "localhost", "shop.localhost", "myshop.example"):
        for path in ("/", "/fleet/shop/", "/?status", "/dmring.js"):
            gateway.get(path, headers={"Host": host}, status=404, text="no site")
    equal(gateway.ask("POST", "/", "x", {"Host": "plain.shop.example"}, 503).body,
          b"the application is not available\n")
    gateway.process.prints('POST plain.shop.example/: 503 service "cat": nobody serves')
    w.guests[1].run(f"kill {plain.pid}")
    gateway.process.stop()


def test_visitors_behind_nginx(w):
    """nginx runs as root here, and adds no header."""
    guest = w.guests[0]
    gateway = guest.start("ringapp fleet listen 127.0.0.1:7782 site shop.example=shop")
    gateway.prints("is at http")
    front = guest.nginx("""server { listen 80; proxy_set_header Host $host;
                           location / { proxy_pass http://127.0.0.1:7782; } }""")
    front.get("/x", headers={"Host": "shop.example"}, text="GET /x ")
    for path in ("/?status", "/metrics", "/fleet/shop/", "/fleet/?table"):
        front.get(path, headers={"Host": "127.0.0.1"}, status=404, text="no site")
    assert "dmring_up" in guest.run("curl -s http://127.0.0.1:7782/metrics")
    rig.together(rig.Process.stop, [front.process, gateway])


def test_default_site(w):
    gateway = w.guests[0].gateway(f"fleet site '*=shop' token {token_file(w)}")
    for host in ("anything", "other.localhost", "[::1]:80"):
        equal(seen(gateway, "GET", "/metrics", {"Host": host})[0], "GET /metrics HTTP/1.1")
    with gateway.send(b"GET /old HTTP/1.0\r\n\r\n") as sock:
        assert b"GET /old HTTP/1.1" in sock.makefile("rb").read()
    gateway.process.stop()


def test_localhost_and_redirect(w):
    host = {"Host": "shop.localhost:7780"}
    equal(seen(w.one, "OPTIONS", "/fleet", {**host, **PREFLIGHT})[0], "OPTIONS /fleet HTTP/1.1")
    assert b"shop" not in w.one.get("/", headers={"Host": "none.localhost"}, status=503)
    w.one.get("/fleet/shop/x", headers={"Host": "gateway.localhost"}, text="GET /x ")
    for path, location in (("", "/"), ("?a=%20&b", "/?a=%20&b")):
        equal(w.one.ask("GET", "/fleet/shop" + path, status=308).getheader("Location"),
              "/fleet/shop" + location)
    w.one.ask("POST", "/fleet/shop", "x", text="POST / ")
    # only loopback protects this gateway, and any page can make a browser connect to loopback
    local = w.guests[0].start("ringapp fleet listen 127.0.0.1:7781")
    local.prints("is at http")
    for origin, text in (("http://app.localhost:3000", "POST / "), ("null", "other machines"),
                         ("http://localhost.example", "other machines")):
        assert text in w.guests[0].run(f"curl -sd x -H 'Origin: {origin}' -H 'Accept-Language: en'"
                                       " http://shop.localhost:7781/")
    local.stop()


def test_any_origin(w):
    server = w.guests[1].start(f"ringapp fleet offer api at {w.app.url} any-origin")
    gateway = w.guests[0].gateway(f"fleet token {token_file(w)} origin https://other.example")
    w.one.sees("api")
    token = {"X-Dmring-Token": "s3cret"}
    for client in (w.one, gateway):
        equal(seen(client, "OPTIONS", "/fleet/api/x", PREFLIGHT)[0], "OPTIONS /x HTTP/1.1")
        equal(seen(client, "PUT", "/fleet/api/x", {**FOREIGN, **token})[0], "PUT /x HTTP/1.1")
    gateway.ask("PUT", "/fleet/api/x", None, PREFLIGHT, 401)
    gateway.ask("OPTIONS", "/fleet/api/x", "body", PREFLIGHT, 401)
    for path in ("/fleet", "/fleet/shop/", "/fleet/api%2F/", "/config/?table"):
        w.one.ask("POST", path, "x", FOREIGN, 403)
    rig.together(rig.Process.stop, [server, gateway.process])


def test_sticky_sessions(w):
    apps = [mock.Application() for _ in range(3)]
    servers = {app.url.rpartition(":")[2]: w.guests[1].start(
        f"ringapp fleet offer cart at {app.url} sticky") for app in apps}
    w.one.sees("cart", 3)

    def visit(cookie, client=w.one, method="GET"):
        response = client.ask(method, "/fleet/cart/port", None, {"Cookie": f"a=b; {cookie}"})
        return response.body.decode(), (response.getheader("Set-Cookie") or "").split(";")[0]

    cookies = dict(visit("") for _ in range(9))
    equal((sorted(cookies), len(set(cookies.values()))), (sorted(servers), 3))
    for port, cookie in cookies.items():
        equal([visit(cookie, client) for client in (w.one, w.two) * 2], [(port, "")] * 4)
    # the cookie cannot select a server of another service
    w.one.get("/fleet/shop/port", text=w.app.url.rpartition(":")[2],
              headers={"Cookie": cookie.replace("cart", "shop")})
    for signal in ("KILL", "TERM"):
        servers.pop(port).signal(signal)
        w.one.sees("cart", len(servers))
        port, cookie = visit(cookie, method="POST")
        equal((port in servers, cookie), (True, cookies[port]))
    equal(visit("dmring-instance-cart=../../x"), (port, cookie))
    servers[port].stop()


def test_token_cookie(w):
    gateway = w.guests[0].gateway(f"fleet token {token_file(w)} origin '*'")
    header = gateway.ask("GET", "/fleet/shop/?token=s3cret").getheader("Set-Cookie")
    cookie, *attributes = header.split("; ")
    assert "s3cret" not in header and {"HttpOnly", "SameSite=Strict"} <= set(attributes)
    style = gateway.get("/fleet/shop/style.css", headers={"Cookie": f"a=1; {cookie}; b=2"})
    equal(dict(json.loads(style)["headers"])["Cookie"], "a=1; b=2")
    for headers in ({}, {"Cookie": cookie[:-1]}, {"Cookie": cookie, **FOREIGN},
                    {"Cookie": cookie, "Sec-Fetch-Site": "same-site"}, {"Host": "shop.localhost"},
                    {"Cookie": cookie, "Referer": f"http://{gateway.addr}:1/"}):
        gateway.get("/fleet/shop/style.css", headers=headers, status=401)
    # an image on another port can leave out the Referer, and must not call a plain server
    gateway.get("/fleet/plain", headers={"Cookie": cookie}, status=403)
    gateway.get("/fleet/plain", headers={"Cookie": cookie, "Referer": gateway.url + "/x"},
                status=503)
    equal(gateway.ask("GET", "/?token=wrong", status=401).getheader("Set-Cookie"), None)
    gateway.process.stop()


def test_proxies_and_via(w):
    """The gateway's IPv6 socket sees this IPv4 client as ::ffff:10.77.0.254."""
    port, path = next(rig.numbers), rig.OUT / "proxies.log"
    process = w.guests[0].start(f"ringapp fleet listen [::]:{port} site a=shop no-via access-log "
                                f"{path} trusted-proxies 2001:db8::/32,10.77.0.128/25,192.0.2.1")
    process.prints("is at http")
    chains = {"": rig.HERE, "192.0.2.7": "192.0.2.7", "::2, 2001:db8::1": "::2",
              "192.0.2.6, 192.0.2.7, 192.0.2.1": "192.0.2.7", "192.0.2.7, junk": rig.HERE,
              "192.0.2.8:4711, 192.0.2.1:80": "192.0.2.8", "[::3]:4711, [2001:db8::1]": "::3"}
    for chain in chains:
        headers = seen(rig.Client(w.one.addr, port), "GET", "/", {
            "Host": "a", "X-Forwarded-Proto": "https", "X-Forwarded-For": chain})[1]
        equal((headers["X-Forwarded-Proto"], headers.get("Via")), ("https", None))
    process.stop()
    equal([line.split()[0] for line in path.read_text().splitlines()], list(chains.values()))
    for wrong in ("proxy.example", "10.0.0.0/33", "10.0.0.1,"):
        assert "trusted-proxies" in w.guests[0].run(f"ringapp fleet trusted-proxies {wrong}", 2)


def test_only_a_proxy_may_name_the_client(w):
    names = {"Forwarded", "X-Real-IP", "True-Client-IP", "CF-Connecting-IP"}
    claims = dict.fromkeys(names | {"Client_IP", "Forwarded-Mail"}, "192.0.2.7")
    trusting = w.guests[0].gateway(f"fleet open trusted-proxies {rig.HERE}")
    for gateway, kept in ((w.one, set()), (trusting, names)):
        headers = seen(gateway, "GET", "/fleet/shop/", claims)[1]
        equal(set(claims) & set(headers), kept | {"Forwarded-Mail"})
    trusting.process.stop()


def test_host_of_the_health_check(w):
    app = mock.Application()
    app.host = "shop.example"
    server = w.guests[1].start(
        f"ringapp fleet offer strict at {app.url} health /health health-host {app.host}")
    w.one.sees("strict")
    server.stop()


def test_logs(w):
    path = rig.OUT / "access.log"
    gateway = w.guests[0].gateway(f"fleet token {token_file(w)} access-log {path} site a=shop")
    gateway.get("/big/5", headers={
        "Host": "a", "User-Agent": 'b"\xff', "Referer": "http://c/?token=s3cret"})
    gateway.get("/fleet/none/?a&token=s3cret", status=503)
    gateway.get("/metrics?token=s3cret2", status=401)
    with gateway.send(b"GET /wait/log HTTP/1.1\r\nHost: a\r\n\r\n"):
        until(lambda: w.app.seen["/wait/log"])
    until(lambda: "/wait/log" in w.app.broken)
    gateway.process.stop()
    host = f"{gateway.addr}:{gateway.port}"
    lines = re.findall(rf"^{rig.HERE} - - \[\d\d/\w+/[\d:]+ \+0000\] (.*) \d+\.\d\d\d$",
                       path.read_text(), re.M)
    equal([re.sub(r" (401|503) \d+", r" \1 N", line) for line in lines], [
        r'"GET /big/5 HTTP/1.1" 200 5 "http://c/" "b\x22\xFF" "a" "shop"',
        f'"GET /fleet/none/?a HTTP/1.1" 503 N "-" "-" "{host}" "none"',
        f'"GET /metrics?token= HTTP/1.1" 401 N "-" "-" "{host}" "-"',
        '"GET /wait/log HTTP/1.1" 499 0 "-" "-" "a" "shop"'])
    log = gateway.process.output()
    assert f'{rig.HERE} GET {host}/fleet/none/: 503 service "none"' in log, log
    assert "/metrics: 401 missing or wrong token" in log and "s3cret" not in log, log
