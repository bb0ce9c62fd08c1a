# SPDX-License-Identifier: GPL-2.0-only
"""Access control, malformed requests and invalid command lines"""

import json
import re
import subprocess

import ktap
import rig
from ktap import equal


def test_bad_framing(w):
    for fields in (b"", b"Host: a\r\nHost: b\r\n", b"Host: a\r\nX: a\x01b\r\n",
                   b"Host: a\r\nX Y: b\r\n", b"Host: a\r\nTransfer-Encoding: gzip\r\n",
                   b"Host: a\r\nContent-Length: 1\r\nContent-Length: 2\r\n",
                   b"Host: a\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n"):
        sock = w.one.send(b"POST /fleet/shop/framing HTTP/1.1\r\n" + fields + b"\r\n")
        equal((fields, sock.makefile("rb").read()[:12]), (fields, b"HTTP/1.1 400"))
    equal(w.app.seen["/framing"], 0)
    for path in ("/fleet/shop%2F", "/fleet//x", "/fleet/%0a", "/fleet/" + "x" * 128):
        w.one.get(path, status=400, text="invalid service name")
    w.one.ask("DELETE", "/fleet", status=405)
    w.one.get("/fleet", status=406, text="text/event-stream")


def test_credentials_in_url(w):
    sidecar = w.guests[1].start("ringapp fleet offer guarded at " +
                                w.app.url.replace("://", "://ann:pw%3F%3E@"))
    w.one.sees("guarded")
    w.one.get("/fleet/guarded/", text='["Authorization", "Basic YW5uOnB3Pz4="]')
    sidecar.stop()


def test_token_and_origins(w):
    path = w.guests[0].secret("# ours\r\n s3cret+/=\r\n", "utf-16")
    gateway = w.guests[0].gateway(f"fleet token {path} origin https://friend.example/")
    token = {"Authorization": "Bearer s3cret+/="}
    for path in ("/", "/?status", "/metrics", "/fleet", "/fleet/shop/", "/fleet?token=s3cret+/x"):
        gateway.get(path, status=401)
    gateway.get("/dmring.js", text="export")
    events = gateway.events("/fleet?token=s3cret%2B/=")
    gateway.ask("POST", "/fleet", "no", status=401)
    for origin in ("https://foe.example", "null", "http://friend.example"):
        gateway.ask("POST", "/fleet", "no", {**token, "Origin": origin}, 403, origin)
    friend = {"Origin": "https://friend.example"}
    response = gateway.ask("GET", "/dmring.js", None, friend)
    equal(response.getheader("Access-Control-Allow-Origin"), friend["Origin"])
    for method, more in (("OPTIONS", {"Access-Control-Request-Method": "POST"}), ("POST", token)):
        response = gateway.ask(method, "/fleet", "friend", {**friend, **more}, 204)
        equal(response.getheader("Access-Control-Allow-Origin"), friend["Origin"])
    gateway.ask("POST", "/fleet", "own", {**token, "Origin": gateway.url}, 204)
    events.expect("friend", "own")

    seen = gateway.get("/fleet/shop/?a&token=s3cret+/=&b", headers=token, text="GET /?a&b ")
    assert b"s3cret" not in seen
    seen = gateway.get("/fleet/shop/", text="Basic theirs",
                       headers={"X-Dmring-Token": "s3cret+/=", "Authorization": "Basic theirs"})
    assert b"s3cret" not in seen

    seen = gateway.get("/fleet/shop/?token=s3cret+/=&token=theirs&token=s3cret%2B/=",
                       headers={"Authorization": "Bearer  s3cret+/="}, text="GET /?token=theirs ")
    assert b"s3cret" not in seen
    for second in ("s3cret+/=", "other"):
        gateway.ask("POST", f"/fleet?token=s3cret+/=&token={second}", "no", status=400,
                    text='"token" is given twice')
    gateway.process.stop()


def test_proxy_that_replaces_host(w):
    page = {"Origin": "http://shop.example"}
    response = w.one.ask("GET", "/dmring.js", None, page, text="export")
    equal(response.getheader("Access-Control-Allow-Origin"), None)
    w.one.ask("POST", "/fleet/shop/", "x", page, 403, "X-Forwarded-Host")
    w.one.ask("POST", "/fleet/shop/", "x", {**page, "X-Forwarded-Host": "shop.example"})


def test_permission_on_the_ring(w):
    w.guests[0].run("ringctl ring add drop mode 0602; cp $(type -p ringapp) /run")
    gateway = w.guests[0].gateway(
        "drop open", before="PATH=/run:/usr/bin setpriv --reuid 65534 --regid 65534 --clear-groups")
    gateway.post("anybody may write", "drop")
    gateway.get("/drop", headers={"Accept": "text/event-stream"}, status=403)
    gateway.process.stop()


def test_check_clients_leaves_other_hosts_to_open(w):
    gateway = w.guests[0].gateway("fleet check-clients open")
    gateway.post("from another host")
    assert "permission denied: user 4001" in w.guests[0].run(
        f"setpriv --reuid 4001 --regid 4001 --clear-groups curl -sd local {gateway.url}/fleet")
    gateway.process.stop()


def test_command_lines(w):
    """These are rejected before ringapp needs the module."""
    for args, error in (("", "no ring name"), ("fleet listen 10.77.0.1:80", '"token FILE"'),
                        ("fleet offer a", "must be used together"), ("fleet tokn x", '"tokn"'),
                        ("fleet offer a at 127.0.0.1:80", 'invalid URL "127.0.0.1:80"'),
                        ("fleet timeout --help", "timeout"),
                        ("fleet listen 10.77.0.1:80 site a=x expose-ring", '"token FILE"'),
                        ("fleet --", "command"), ("fleet offer a/b at http://x", 'name "a/b"'),
                        ("fleet body much", "much"), ("fleet origin example.org", "SCHEME"),
                        ("fleet token /dev/null", "0 words"), ("fleet site shop", "HOST=SERVICE"),
                        ("fleet site http://a.example=shop", "without a scheme"),
                        ("fleet site a=x,b=y", "repeat the option"),
                        ("fleet site A=x site a.=y", "given twice"),
                        ("fleet site a=x redis 10.77.0.1:1", '"token FILE"'),
                        ("fleet forward 127.0.0.1:1 db", "to SERVICE"),
                        ("forward 127.0.0.1:1 to db open-port 1,x fleet", "has port x"),
                        ("forward 10.77.0.1:1 to db fleet", 'add "open-port 1"'),
                        ("fleet forward 127.0.0.1:1 to db token /dev/null", "cannot send a token"),
                        ("fleet offer a at tcp://x", "invalid URL"),
                        ("fleet offer a at tcp://x:1 health /", "HTTP application"),
                        ("fleet offer a at http://x at-ca /dev/null", "https"),
                        (f"fleet offer {'a' * 22} at http://x sticky", "1 to 21 bytes")):
        done = subprocess.run(["ringapp", *args.split()], capture_output=True, text=True,
                              timeout=ktap.TIMEOUT)
        assert done.returncode == 2 and error in done.stderr, done


def test_help_matches_the_manual(w):
    usage = subprocess.check_output(["ringapp", "--help"], text=True)
    page = (ktap.ROOT / "Documentation/man/ringapp.1").read_text().partition(".SH OPTIONS")[2]
    equal(sorted(re.findall(r"^  ([a-z][a-z-]*) ", usage, re.M)),
          sorted(re.findall(r"^\.TP\n\.BI? ([a-z-]+)", page.replace("\\-", "-"), re.M)))
    defaults = dict(re.findall(r"^\.B ([a-z]+) (\d\w*)$", page, re.M))
    equal(dict(re.findall(r"^  ([a-z]+) .*\(default (\d\w*)\)$", usage, re.M)), defaults)


def test_loopback_and_manual_examples(w):
    guest = w.guests[0]
    gateways = [guest.start("ringapp fleet table config") for _ in range(2)]
    for gateway in gateways:
        gateway.prints("is at http://127.0.0.1:7780")
    assert "gateway of ring fleet" in guest.run("timeout 100 ringapp config 2>&1", 1)
    page = (ktap.ROOT / "Documentation/man/ringapp.1").read_text().replace("\\-", "-")
    lines = re.findall(r"^curl.*7780.*", page.replace("\\(aq", "'"), re.M)
    stream = guest.start(lines[0])
    stream.prints("id: ")
    outputs = [guest.run(line + " -fsS") for line in lines[1:]]
    stream.prints("data: hello")
    equal(json.loads(outputs[1])["line"], "PUT /cart/7?size=2 HTTP/1.1")
    texts = ('"hosts"', "dmring_up", "<html", "", '"entries"', '"results"')
    for output, text in zip(outputs[2:], texts, strict=True):
        assert text in output, output
    assert "rebound.example" in guest.run(
        "curl -s -H 'Host: rebound.example' -H 'Accept-Language: en' http://127.0.0.1:7780/metrics")
    rig.together(rig.Process.stop, gateways)
