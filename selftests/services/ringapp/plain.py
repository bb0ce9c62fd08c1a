# SPDX-License-Identifier: GPL-2.0-only
"""A plain server gets each part of an HTTP request, or the client is told why it cannot."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import rig
from ktap import equal, has, until
from pages import command_of

FULL = 60 << 10


@contextlib.contextmanager
def serving(w, name):
    """The server logs each run, and replies with its headers. The body "die" kills it."""
    runs, script = rig.OUT / f"{name}.runs", rig.OUT / f"{name}.sh"
    runs.write_text("")
    script.write_text(f'echo >>{runs}; grep -qx die && kill -9 $PPID; printf %s "$DMRING_HEADERS"')
    server = w.guests[1].start(f"ringctl serve fleet service {name} sh {script}")
    w.one.sees(name)
    yield lambda: len(runs.read_text())
    w.guests[1].run(f"kill {server.pid} 2>/dev/null || true")
    w.one.sees(name, 0)


def headers_of(response):
    return dict(line.split(": ", 1) for line in response.body.decode().splitlines())


def test_the_parts_arrive_as_headers(w):
    sent = {"Baggage": "user=7", "Idempotency-Key": "k", "Content-Type": "text/csv",
            "If-Match": '"3"', "X-Tenant": "a", "traceparent": "00-ab", "tracestate": "a=b"}
    for name in ("parts", "too-long-for-an-application-xyz"):
        with serving(w, name):
            seen = headers_of(w.one.ask("PUT", f"/fleet/{name}/user/a%2Fb?dry-run=1&x", "", sent))
            wanted = {"@method": "PUT", "@path": "/user/a%2Fb", "@query": "dry-run=1&x",
                      "x-forwarded-for": rig.HERE, **{n.lower(): v for n, v in sent.items()}}
            equal({n: seen.get(n) for n in wanted}, wanted)

            seen = headers_of(w.one.ask("GET", f"/fleet/{name}"))
            equal((seen["@method"], seen["@path"], seen.get("@query")), ("GET", "/", None))


def test_repeated_headers_are_joined_and_the_token_is_removed(w):
    token = w.guests[0].secret("s3cret")
    gateway = w.guests[0].gateway(f"fleet token {token}")
    with serving(w, "joined"), gateway.send(
            b"POST /fleet/joined?a&token=s3cret HTTP/1.0\r\nbaggage: a=1\r\nBaggage: b=2\r\n"
            b"Authorization: Bearer s3cret\r\nX-Dmring-Token: s3cret\r\n\r\n") as sock:
        body = sock.makefile("rb").read().partition(b"\r\n\r\n")[2]
    has(body, b"@query: a\nbaggage: a=1, b=2\n")
    assert b"s3cret" not in body, body
    gateway.process.stop()


def test_what_cannot_arrive_is_rejected(w):
    websocket = {"Connection": "Upgrade", "Upgrade": "websocket"}
    for name in ("strict", "too-long-for-an-application-abc"):
        with serving(w, name) as runs:
            url = f"/fleet/{name}"
            w.one.ask("POST", url)
            has(w.one.ask("HEAD", url, status=405).getheader("Allow"), "POST")
            w.one.ask("OPTIONS", url, status=405, text="OPTIONS would run its handler")
            w.one.ask("GET", url, None, websocket, 400, "no WebSocket")
            w.one.ask("GET", url + "?" + "q" * 4096, status=431, text='"@query"')
            w.one.ask("POST", url, "", {"baggage": "b" * 4096}, 431, '"baggage"')
            w.one.ask("POST", url + "/path", bytes(FULL), status=413, text='"@path"')
            w.one.ask("PUT", url, bytes(FULL), status=413, text='"@method"')
            w.one.ask("POST", url, bytes(FULL), {"X-Tenant": "a"}, 413, '"x-tenant"')
            equal(runs(), 1)
    w.one.ask("HEAD", "/fleet/nobody", status=503)


def test_automatic_headers_give_way_and_are_named(w):
    with serving(w, "full"):
        response = w.one.ask("POST", "/fleet/full/x", "", {"Cookie": "c" * 5000})
        equal((headers_of(response)["@path"], response.getheader("X-Dmring-Omitted")),
              ("/x", "cookie"))

        response = w.one.ask("POST", "/fleet/full", bytes(FULL), {"traceparent": "00-ab"})
        equal(response.body, b"")
        has(response.getheader("X-Dmring-Omitted"), "@method, @path, traceparent")


def test_a_post_runs_once_although_it_has_a_key(w):
    with serving(w, "once") as runs:
        spare = w.guests[1].start(f"ringctl serve fleet service once sh {rig.OUT}/once.sh")
        w.one.sees("once", 2)
        w.one.ask("POST", "/fleet/once", "die", {"Idempotency-Key": "k"}, 502,
                  "only the client may repeat")
        equal(runs(), 1)
        w.guests[1].run(f"kill {spare.pid} 2>/dev/null || true")


def test_headers_of_an_unlisted_proxy_are_reported(w):
    gateway = w.guests[0].gateway()
    with serving(w, "proxied"):
        response = gateway.ask("GET", "/fleet/proxied", None, {"X-Forwarded-Proto": "https"})
    equal(headers_of(response)["x-forwarded-proto"], "http")
    gateway.process.prints(f"ignoring the X-Forwarded-* headers of {rig.HERE}")
    gateway.process.stop()


def test_a_page_gets_no_method_that_it_cannot_see(w):
    events = w.one.events("/fleet?page")
    command_of(w.one, events)({"op": "offer", "service": "blind"})
    w.one.ask("DELETE", "/fleet/blind", status=503, text="only GET and POST")
    events.close()
    w.one.sees("blind", 0)


def test_a_message_keeps_its_baggage_and_key(w):
    reader = w.guests[1].reader("fleet topic laden headers count 2")
    until(lambda: "laden" in w.guests[1].run("ringctl topic show fleet"), "the subscription")
    url = "/fleet?topic=laden"
    w.one.ask("POST", url, "no", {"baggage": "b" * 4096}, 431, '"baggage"')
    w.one.ask("POST", url, bytes(1 << 20), {"baggage": "a=1"}, 413, '"baggage"')
    w.one.ask("POST", url, "1", {"Baggage": "a=1", "Idempotency-Key": "k", "Cookie": "c"}, 204)
    response = w.one.ask("POST", url, "2", {"tracestate": "s" * 4096}, 204)

    equal(response.getheader("X-Dmring-Omitted"), "tracestate")
    equal(reader.number("status"), 0)
    equal(reader.output(), "baggage: a=1\nidempotency-key: k\n\n1\n\n2\n")


def test_a_message_keeps_the_context_of_any_tracer(w):
    context = {"b3": "1-2-1", "Sentry-Trace": "3-4", "uber-trace-id": "5:6:0:1",
               "uberctx-user": "7", "X-Amzn-Trace-Id": "Root=8", "X-B3-TraceId": "9",
               "X-Datadog-Trace-Id": "10", "X-Request-Id": "11"}
    reader = w.guests[1].reader("fleet topic traced headers count 1")
    until(lambda: "traced" in w.guests[1].run("ringctl topic show fleet"), "the subscription")
    response = w.one.ask("POST", "/fleet?topic=traced", "1",
                         {**context, "X-Api-Key": "secret", "uberctx-large": "v" * 4096}, 204)

    equal(response.getheader("X-Dmring-Omitted"), "uberctx-large")
    equal(reader.number("status"), 0)
    equal(reader.output(), "".join(f"{n.lower()}: {v}\n" for n, v in context.items()) + "\n1\n")


def test_the_error_of_a_handler_reaches_http_and_ringctl(w):
    """A page is the server, so each error passes the gateway in both directions."""
    events = w.one.events("/fleet?page")
    command = command_of(w.one, events)
    command({"op": "offer", "service": "picky"})
    w.one.sees("picky")
    text = "<b>no</b> item\n" + "x" * 4000

    def fail(start, **error):
        with ThreadPoolExecutor() as pool:
            result = pool.submit(start)
            request = events.json("request")["request"]
            command({"op": "refuse", "request": request, **error}, text)
            return result.result()

    def post():
        return w.one.ask("POST", "/fleet/picky", status=None)

    for code, status in ("NOT_FOUND", 404), ("OUT_OF_STOCK", 422), ("402", 402), ("503", 422):
        got = fail(post, application=True, code=code, headers="retry-after: 3\nSet-Cookie: a\n")
        equal((got.status, got.getheader("X-Dmring-Error"), got.body.decode()),
              (status, code, text))
        has(got.getheader("Content-Type"), "text/plain")
        equal([got.getheader(name) for name in ("Retry-After", "X-Dmring-Header-Set-Cookie",
                                                "Set-Cookie")], ["3", "a", None])

    got = fail(post, code="ER_DUP_ENTRY")
    equal((got.status, got.getheader("X-Dmring-Error")), (502, "ER_DUP_ENTRY"))
    has(got.body.decode(), "x" * 4000)
    has(fail(post, application=True, code="no code").body.decode(), "invalid code")

    call = "echo | ringctl call fleet service picky headers timeout 100 2>&1 || echo status $?"
    has(fail(lambda: w.guests[1].run(call), application=True, code="NOT_FOUND", headers="a: 1\n"),
        "a: 1\n", "NOT_FOUND: <b>no</b> item", "x" * 4000, "status 1")
    events.close()
    w.one.sees("picky", 0)
