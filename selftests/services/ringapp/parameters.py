# SPDX-License-Identifier: GPL-2.0-only
"""The gateways reject the parts of a request that would have no effect."""

import json

from ktap import equal
from pages import command_of
from resp import CLOSED

EVENTS = {"Accept": "text/event-stream"}
ROUTES = (("POST", "/fleet?topic=a", {}), ("POST", "/fleet?", {}), ("GET", "/fleet?", EVENTS),
          ("GET", "/fleet?page", EVENTS), ("GET", "/fleet/?status", {}), ("GET", "/?status", {}),
          ("GET", "/?", {}), ("HEAD", "/?", {}), ("GET", "/metrics?", {}), ("GET", "/?live", {}),
          ("GET", "/?ready", {}), ("GET", "/dmring.js?", {}), ("GET", "/config/?table", {}),
          ("GET", "/config/?table", EVENTS), ("PUT", "/config/?table/stray", {}))


def test_unknown_repeated_and_malformed_parameters(w):
    events = w.one.events("/fleet?page&prefix=")
    events.json("page")
    for method, target, headers in ROUTES:
        for more, text in (("Topic=user.7", 'unknown parameter "Topic"'),
                           ("=x", 'unknown parameter ""'), ("STATUS", 'parameter "STATUS"'),
                           ("token=a&token=b", '"token" is given twice'),
                           ("token=%z", '"token" must be percent-encoded')):
            w.one.ask(method, f"{target}&{more}", None, headers, 400, text * (method != "HEAD"))

    w.one.post("only this", "fleet?&token=unused&")
    events.expect("only this")
    events.close()
    w.one.get("/config/?table/stray", status=404)


def test_parameters_of_another_route_or_with_a_wrong_value(w):
    for method, target, headers, text in (
            ("POST", "/fleet?status", {}, 'unknown parameter "status"'),
            ("POST", "/fleet?topic=a&table", {}, 'unknown parameter "table"'),
            ("GET", "/fleet?status&topic=a", EVENTS, 'unknown parameter "topic"'),
            ("GET", "/metrics?status", {}, 'unknown parameter "status"'),
            ("GET", "/?live&ready", {}, 'unknown parameter "live"'),
            ("GET", "/?status&status", {}, '"status" is given twice'),
            ("GET", "/fleet?after=&after=", EVENTS, '"after" is given twice'),
            ("GET", "/fleet?after=7", EVENTS, '"after" must be the ID of an event'),
            ("GET", "/fleet?page=2", EVENTS, '"page" must be given without a value'),
            ("GET", "/fleet?paused", EVENTS, '"paused" requires "page"'),
            ("GET", "/config/?table&sync=false", {}, '"sync" must be given without a value')):
        w.one.ask(method, target, None, headers, 400, text)

    for value in ("", "=", "=1", "=True"):
        assert "hosts" in json.loads(w.one.get(f"/?status{value}"))


def test_subscriptions_of_a_page_follow_the_same_rule(w):
    events = w.one.events("/fleet?page")
    command = command_of(w.one, events)
    for op in ("subscribe", "unsubscribe"):
        command({"op": op}, "Topic=a", status=502, text='unknown parameter "Topic"')
        command({"op": op}, "topic=a\0&topic=b", status=502, text="NUL")
    events.close()


def test_headers_and_bodies_without_an_effect(w):
    key = "/config/?table/kept"
    w.one.ask("PUT", key, "old", status=201)
    for method, target, name in (
            ("POST", "/fleet", "If-Match"), ("POST", "/fleet", "Content-Range"),
            ("PUT", key, "Content-Encoding"), ("PUT", key, "X-Dmring-TTL")):
        w.one.ask(method, target, "new", {name: "1"}, 400, name)
    w.one.ask("DELETE", key, '{"version": 1}', status=413, text="0 bytes")

    equal(w.one.get(key), b"old")
    w.one.ask("DELETE", key, status=204)


def test_a_redis_client_without_replies_notices_a_failure(w):
    server = w.guests[0].redis()
    for commands in (b'client reply off\npublish "" m\n', b"client reply skip\npublish c\n",
                     b'client reply off\nmulti\npublish c m\nget k\nexec\n'):
        client = server.connect()
        client.write(commands + b"client reply on\n")
        equal(client.read(), CLOSED)
    server.process.prints("has turned replies off", 3)

    client = server.connect()
    client.fails("LIB-NAME", "CLIENT", "SETINFO", "colour", "red")
    client.fails("each once", "CLIENT", "KILL", "ID", 1, "ID", 2)
    server.process.stop()
