# SPDX-License-Identifier: GPL-2.0-only
"""/RING/?table, through a gateway on each host"""

import json
from urllib.parse import quote, urlencode

import ktap
import rig
from ktap import equal

TABLE = "/config/?table"


def put(gateway, key, value, headers=None, status=201):
    return gateway.ask("PUT", f"{TABLE}/{key}", value, headers, status).getheader("ETag")


def run(gateway, *ops, status=200):
    return json.loads(gateway.ask("POST", TABLE, json.dumps(ops), status=status).body)


def contents(listing):
    return [(entry["key"], entry["value"]) for entry in listing["entries"]]


def test_entries(w):
    first = put(w.one, "greeting", "hello", {"If-None-Match": "*"})
    equal(put(w.two, "greeting", "other", {"If-None-Match": "*"}, 412), first)
    w.two.get(TABLE + "/greeting", headers={"If-None-Match": first}, status=304)
    second = put(w.two, "greeting", "bye", {"If-Match": first}, 204)
    put(w.one, "greeting", "late", {"If-Match": first}, 412)
    equal(w.one.get(TABLE + "/greeting&sync"), b"bye")
    equal(w.guests[0].run("ringctl table get config greeting").strip(), "bye")
    w.one.ask("DELETE", TABLE + "/greeting", None, {"If-Match": first}, 412)
    w.one.ask("DELETE", TABLE + "/greeting", None, {"If-Match": second}, 204)
    w.two.ask("DELETE", TABLE + "/greeting", status=404)
    w.two.get(TABLE + "/greeting", status=404)
    put(w.one, "%00%ff", b"\xff")
    equal(contents(json.loads(w.one.get(TABLE + "&prefix=%00"))),
          [("base64:AP8=", {"base64": "/w=="})])
    run(w.one, {"op": "put", "key": "base64:AP8=", "value": {"base64": "/g=="}})
    equal(w.one.get(TABLE + "/%00%ff"), b"\xfe")


def test_bad_input(w):
    for key in ("", "%", "k" * 1025):
        put(w.one, key, "v", status=400)
    put(w.one, "k", None, {"Content-Length": 131073}, 413)
    good = {"op": "put", "key": "untouched", "value": "v"}
    for op in (1, {**good, "op": "set"}, {**good, "value": 1}, {**good, "vesrion": 1},
               {**good, "version": "1"}, {**good, "value": {"base64": "!"}},
               {**good, "ttl": 0}, {**good, "ttl": "1"}, {"op": "del", "key": "k", "ttl": 1}):
        w.one.ask("POST", TABLE, json.dumps([good, op]), status=400, text="operation 1")
    for body in ("", "{}", json.dumps([good]) + "]"):
        w.one.ask("POST", TABLE, body, status=400)
    w.one.get(TABLE + "/untouched&sync", status=404)
    w.one.ask("POST", "/config", "not a table request", status=404)


def test_nothing_is_ignored(w):
    put(w.one, "whole", "value")
    for method, query, text in (
            ("PUT", "/whole&lease", '"lease"'), ("PUT", "/whole&tll=2", '"tll"'),
            ("PUT", "/whole&ttl=1&ttl=2", "twice"), ("PUT", "/whole&prefix=w", '"prefix"'),
            *(("PUT", f"/whole&ttl={bad}", '"ttl"') for bad in ("", 0, -1, "2s", "1e3", 10 ** 30)),
            ("GET", "/whole&ttl=1", '"ttl"'), ("GET", "&prefx=w", '"prefx"'),
            ("GET", "&after=1", '"after"'), ("GET", "=whole", "?table/KEY"),
            ("DELETE", "&prefix=", "empty"), ("POST", "/whole&lock=1", '"lock"'),
            ("POST", "/whole&renew=", '"renew"'), ("PUT", "/whole?ttl=2", "&ttl=")):
        w.one.ask(method, TABLE + query, "x" * (method == "PUT"), status=400, text=text)
    put(w.one, "whole", "al", {"Content-Range": "bytes 1-2/5"}, 400)
    w.one.ask("DELETE", TABLE + "&prefix=w", None, {"If-None-Match": "*"}, 400)
    w.one.ask("DELETE", TABLE, status=405)
    equal(w.one.get(TABLE + "=&sync=&&prefix=whole&").count(b'"value":"value"'), 1)


def test_one_put_creates(w):
    responses = rig.together(lambda g: g.ask("PUT", TABLE + "/new", "v", status=None),
                             [w.one, w.two] * 4)
    equal(sorted(response.status for response in responses), [201] + [204] * 7)


def test_time_to_live(w):
    events = w.two.events(TABLE + "&prefix=ttl/")
    events.json("table")
    put(w.one, "ttl/long&ttl=1000", "v")
    assert 800 < int(w.two.ask("GET", TABLE + "/ttl/long&sync").getheader("X-Dmring-TTL")) <= 1000
    assert 800 < json.loads(w.two.get(TABLE + "&prefix=ttl/"))["entries"][0]["ttl"] <= 1000
    assert 800 < run(w.two, {"op": "get", "key": "ttl/long"})["results"][0]["ttl"] <= 1000
    put(w.one, "ttl/long", "v", status=204)
    equal(w.one.ask("GET", TABLE + "/ttl/long").getheader("X-Dmring-TTL"), None)
    put(w.one, "ttl/a&ttl=0.2", "v")
    run(w.one, {"op": "put", "key": "ttl/b", "value": "v", "ttl": 0.2})
    seen = []
    ktap.until(lambda: seen.extend(contents(events.json("change"))) or len(seen) == 6)
    equal([key for key, value in seen if value is None], ["ttl/a", "ttl/b"])


def test_parameters_as_libraries_encode_them(w):
    def keys(prefix):
        listing = json.loads(w.one.get(f"{TABLE}&{urlencode({'prefix': prefix})}"))
        return [key for key, _ in contents(listing)]

    for key in ("form/a b/c", "form/a+b", "form/a%20b", "form/a&b=é"):
        put(w.one, quote(key), "v")
        equal(keys(key), [key])
    w.one.ask("DELETE", f"{TABLE}&{urlencode({'prefix': 'form/a b'})}", status=204)
    equal(keys("form/"), ["form/a%20b", "form/a&b=é", "form/a+b"])
    equal(w.one.get(TABLE + "/form/a+b"), b"v")
    put(w.one, "form/ttl&%74tl=900%2E5", "v")
    put(w.one, "form/ttl&ttl=9%00", "v", status=400)


def test_a_quiet_stream_resumes(w):
    def watch(gateway, name, last=None):
        return gateway.events(f"{TABLE}&sync&prefix=quiet/{name}", last)

    w.two.get(TABLE + "&sync&prefix=quiet/")
    for name in ("same", "written", "deleted"):
        put(w.one, f"quiet/{name}", "v")
    connected = watch(w.one, "same")
    start = str(connected.json("table")["version"])
    put(w.one, "quiet/written", "w", status=204)
    w.one.ask("DELETE", TABLE + "/quiet/deleted", status=204)
    for _ in range(200):
        put(w.one, "noise", "v" * 100000, status=None)
    w.one.ask("DELETE", TABLE + "/noise", status=204)

    for name in ("written", "deleted"):
        watch(w.one, name, start).json("missed")
    resumed = [watch(gateway, "same", start) for gateway in (w.one, w.two)]
    for events in resumed:
        events.json("resumed")
    line = next(line for line in connected.response if line.startswith(b"id: "))
    assert int(line.split()[1]) > int(start)
    put(w.one, "quiet/same", "w", status=204)
    for events in (connected, *resumed):
        equal(contents(events.json("change")), [("quiet/same", "w")])


def test_a_stream_resumes(w):
    """Without a keeper, a gateway knows only the changes since it opened the table."""
    watch = TABLE + "&prefix=r/"
    w.two.get(watch)
    events = w.one.events(watch + "&sync")
    start = events.json("table")["version"]
    equal(events.id, str(start))
    for key in ("r/a", "r", "r/b"):
        put(w.one, key, "v")
    events.json("change")
    events.close()
    w.one.ask("DELETE", watch, status=204)
    equal(w.one.get(TABLE + "/r"), b"v")
    missed = [[("r/b", "v")], [("r/a", None), ("r/b", None)]]
    for resumed, wanted in ((w.two.events(f"{watch}&sync&after={start}", events.id), missed),
                            (w.one.events(f"{watch}&after={start}"), [[("r/a", "v")], *missed])):
        equal([contents(resumed.json("change")) for _ in wanted], wanted)
        resumed.json("resumed")
    put(w.two, "r/c", "v")
    equal(contents(resumed.json("change")), [("r/c", "v")])

    for status in [201] + [204] * 10:
        put(w.one, "r/large", "v" * 100000, status=status)
    w.one.ask("DELETE", TABLE + "/r/large", status=204)
    for after, why in ((1, "no longer known"), (2 ** 53, "not reached"), (start, "cannot resume")):
        events = w.one.events(f"{watch}&after={after}")
        assert why in events.json("missed")["why"]
        equal(contents(events.json("table")), [("r/c", "v")])
    w.one.get(watch, headers={"Accept": "text/event-stream", "Last-Event-ID": "x"}, status=400)


def test_a_host_without_quorum_says_so(w):
    """A stalled machine also ends this ring's short lease, so the set-up is repeated."""
    port, table = rig.ring("cut", w.guests, "order safe", dead=1000), "/cut/?table"
    gateway = w.guests[0].gateway("cut open memory-table cut timeout 1000")

    def is_served():
        return gateway.ask("PUT", table + "/k", "v", status=None).status < 300

    ktap.until(is_served)
    events = gateway.events(table)
    ktap.until(lambda: events.next()[0] == "table")
    with w.guests[1].firewall(f"th dport {port} drop; th sport {port} drop"):
        ktap.until(lambda: gateway.ask("GET", table + "/k", status=None).status == 503, seconds=60)
        for method, query in (("GET", "/k"), ("GET", ""), ("PUT", "/k"), ("POST", "/job&lock")):
            ktap.until(lambda: b"no quorum" in gateway.ask(method, table + query, status=None).body)
        assert "no quorum" in events.json("stale")["why"]
        late = gateway.events(table)
        assert "no quorum" in late.json("stale")["why"]
    for stream in (events, late):
        ktap.until(lambda: stream.next()[0] == "table")
    ktap.until(lambda: gateway.ask("GET", table + "/k", status=None).body == b"v")
    gateway.process.stop()
    rig.together(lambda guest: guest.run("ringctl ring del cut"), w.guests)


def test_json_is_exact(w):
    """json-c by itself turns these surrogate pairs into U+FFFD, and accepts the bodies below."""
    entries = [("json/\U0001d800", "\U0010dfff"), ("json/\U0002d800", "\\ud876"),
               ("json/\U0002d801", "\U0001f600")]
    run(w.one, *({"op": "put", "key": key, "value": value} for key, value in entries))
    equal(contents(json.loads(w.one.get(TABLE + "&prefix=json/"))), entries)
    run(w.one, {"op": "put", "key": "json/\0", "value": "a\0b"})
    equal(w.one.get(TABLE + "/json/%00"), b"a\0b")
    for members, text in ((rb'"op":"del","key":"\ud876"', "unpaired surrogate"),
                          (rb'"op":"del","key":"\udc00\ud876"', "unpaired surrogate"),
                          (b'"op":"del","key":"\xc0\x80"', "not valid UTF-8"),
                          (b'"op":"del","key":"\xed\xa0\x80"', "not valid UTF-8"),
                          (rb'"op":"del","key":"a","k\u0065y":"b"', "the same name"),
                          (rb'"op":"del","key\u0000x" :"a"', "u0000"),
                          (rb'"op":"del\u0000x","key":"a"', '"op" must be'),
                          (b",".join(b'"%d":0' % i for i in range(257)), "too many members")):
        w.one.ask("POST", TABLE, b"[{" + members + b"}]", status=400, text=text)


def test_transfers_and_their_stream(w):
    run(w.one, *({"op": "put", "key": f"bank/{k}", "value": "0", "version": 0} for k in "ab"))
    w.two.get(TABLE + "&sync")
    events = w.two.events(TABLE + "&prefix=bank/")
    equal(contents(events.json("table")), [("bank/a", "0"), ("bank/b", "0")])

    def transfer(gateway):
        read = run(gateway, *({"op": "get", "key": f"bank/{k}"} for k in "ab"))["results"]
        writes = [{**e, "op": "put", "value": str(int(e["value"]) + by)}
                  for e, by in zip(read, (-1, 1))]
        return "failed" not in run(gateway, {"op": "del", "key": "else"}, *writes, status=None)

    rig.together(lambda gateway: [ktap.until(lambda: transfer(gateway)) for _ in range(10)],
                 [w.one, w.two] * 2)
    for n in range(1, 41):
        equal(contents(events.json("change")), [("bank/a", str(-n)), ("bank/b", str(n))])
    w.one.ask("DELETE", TABLE + "/bank/a", status=204)
    equal(contents(events.json("change")), [("bank/a", None)])

    w.guests[1].run("ringctl ring del config")
    ktap.until(lambda: events.next()[0] == "end")
    w.two.get(TABLE, status=503)
