# SPDX-License-Identifier: GPL-2.0-only
"""POST /RING, the event stream, status and metrics"""

import base64
import json
import re
import resource

import rig
from ktap import equal, until


def test_text_and_binary_messages(w):
    events = w.two.events()
    texts = ["hello", "", " two\n\nid: 1\n", "\ufeffgrüße \u2028", "x" * 100000]
    for text in texts:
        w.one.post(text.encode())
    events.expect(*texts)
    for data in (b"a\rb", b"\0", b"\xff\xfe"):
        w.one.post(data)
        equal(events.next(), ("binary", base64.b64encode(data).decode()))
    w.one.post(iter([b"chun", b"ked"]))
    events.expect("chunked")


def test_resumes_on_any_gateway(w):
    events = w.one.events()
    w.guests[0].run("seq 5 | ringctl send fleet")
    events.expect("1", "2")
    w.two.events(last=events.id).expect("3", "4", "5")
    w.one.events(f"/fleet?after={events.id}").expect("3")

    young = w.guests[1].gateway()
    behind = young.events(last=events.id)
    equal(behind.json("missed"), {"count": 3})
    events.expect("3", "4", "5")
    exact = young.events(last=events.id)
    w.one.post("6")
    for stream in (events, behind, exact):
        stream.expect("6")
    equal(behind.id, events.id)
    young.process.stop()


def test_unknown_event_ids(w):
    events = w.one.events()
    w.one.post("a")
    events.expect("a")
    view, count, epoch, crc = events.id.split("-")
    wrong = [w.one.events(last=last) for last in
             ("rubbish", f"{view}-{count}-1-{crc}", f"{view}-{count}-{epoch}-1")]
    for stream in wrong:
        equal(stream.json("missed"), {"count": None})
    ahead = w.one.events(last=f"{view}-{int(count) + 1}-{epoch}-0")
    # the wait for a future view times out, but the wait for a future message does not
    wrong.append(w.one.events(last=f"{int(view) + 1}-0-{epoch}-0"))
    equal(wrong[-1].json("missed"), {"count": None})
    w.one.post("b")
    w.one.post("c")
    ahead.expect("c")
    for stream in wrong:
        stream.expect("b", "c")


def test_resumes_across_a_view(w):
    conf = rig.OUT / "managed.conf"
    conf.write_text("ring managed scope network order total insecure quorum dynamic dead 30000\n" +
                    "".join(f"peer managed node {g.node} addr {g.addr}:7700\n" for g in w.guests))
    daemons = rig.together(lambda g: g.start(f"ringd -c {conf}"), w.guests)
    old = w.guests[0].gateway("managed open keep 3000")
    until(lambda: old.metric("dmring_up") and old.metric("dmring_hosts") == 2)
    events = old.events("/managed")
    old.post("before", "managed")
    until(lambda: events.next() == ("message", "before"))
    last = events.id
    w.guests[1].run("ringctl host drain managed")
    view = events.json("view")
    old.post("after", "managed")
    events.expect("after")
    again = old.events("/managed", last)
    equal(again.json("view"), view)
    again.expect("after")
    young = w.guests[0].gateway("managed open")
    moved = young.events("/managed", events.id)
    old.post("later", "managed")
    moved.expect("later")
    assert view["view"] in [event.get("view") for event in old.status()["events"]]
    rig.together(rig.Process.stop, daemons + [old.process, young.process])
    rig.together(lambda g: g.run("ringctl ring del managed"), w.guests)


def test_slow_client_and_deleted_ring(w):
    guest = w.guests[0]
    add = "ringctl ring add brief slow block"
    gateway = guest.gateway("brief open backlog 1M idle 3000")
    gateway.ask("POST", "/brief", "x", status=404, text="brief")
    guest.run(add)
    slow, got, missed = gateway.events("/brief"), 0, 0
    guest.run("yes $(printf %020000d 0) | head -n 1000 | ringctl send brief")
    while got + missed < 1000:
        kind, data = slow.next()
        got += kind == "message"
        missed += json.loads(data)["count"] if kind == "missed" else 0
    assert missed and got + missed == 1000, (got, missed)

    guest.run("ringctl ring del brief")
    assert "deleted" in slow.json("end")["why"]
    equal(slow.next(), None)
    gateway.get("/brief/?status", status=404)
    guest.run(add)
    again = gateway.events("/brief", slow.id)
    equal(again.json("missed"), {"count": None})
    gateway.post("again", "brief")
    again.expect("again")
    gateway.process.stop()


def test_slow_gateway_reports_gap(w):
    w.guests[0].run("ringctl ring add hasty slow drop log 64K")
    gateway = w.guests[0].gateway("hasty open")
    events = gateway.events("/hasty")
    gateway.post("first", "hasty")
    events.expect("first")
    gateway.process.signal("STOP")
    w.guests[0].run("ringctl send hasty count 500 size 1000")
    gateway.process.signal("CONT")
    equal(events.json("missed"), {"count": 500})
    gateway.post("next", "hasty")
    events.expect("next")
    gateway.process.stop()


def test_full_ring(w):
    w.guests[0].run("ringctl ring add tight slow block log 64K")
    reader = w.guests[0].reader("tight")
    gateway = w.guests[0].gateway("tight open timeout 1")
    until(lambda: gateway.post("-", "tight") or reader.output())
    reader.signal("STOP")
    accepted = []

    def post():
        """With status 504, the message waits in the input space without a confirmation."""
        text = f"{len(accepted):08000}"
        response = gateway.ask("POST", "/tight", text, status=None)
        if response.status in (204, 504):
            accepted.append(text)
        return response

    until(lambda: b'ring "tight" was full' in post().body)
    woken = rig.later(reader.signal, "CONT")
    until(lambda: post().status == 204)
    woken.result()
    reader.prints(accepted[-1] + "\n")
    equal(reader.output().replace("-", "").split(), accepted)
    rig.together(rig.Process.stop, [reader, gateway.process])


def test_link_figures(w):
    link, = json.loads(w.one.get("/fleet/@host-2"))["links"]
    equal(sorted(link), ["backlog", "node", "retransmits", "rtt_us"])
    assert link["node"] == 1 and link["rtt_us"] > 0, link

    assert 0 < w.one.metric("dmring_link_rtt_seconds") < 5
    text = w.one.get("/metrics").decode()
    for line in ("# TYPE dmring_link_rtt_seconds gauge",
                 'dmring_link_retransmits_total{ring="fleet",node="2"} ',
                 'dmring_link_backlog_bytes{ring="fleet",node="2"} ',
                 "# TYPE dmring_gaps_total counter",
                 'dmring_backlog_messages{ring="fleet"} ',
                 'dmring_max_lag_seconds{ring="fleet"} ',
                 'dmring_lagging_readers{ring="fleet"} 0',
                 'dmring_host_problem{ring="fleet",node="2"} 0'):
        assert line in text, line


def test_status_and_metrics(w):
    status = json.loads(w.one.get("/fleet/?status"))
    equal([ring["name"] for ring in status["rings"]], ["fleet"])
    equal(sorted((h["node"], h["in_view"]) for h in status["hosts"]), [(1, True), (2, True)])
    assert w.one.process.pid in [member["pid"] for member in status["members"]]
    assert "incarnation" not in json.dumps(status)
    equal(re.findall(r'"(have|stable|carried\w*|sent)":', json.dumps(
        [{**status["rings"][0], "stats": None}, status["hosts"], status["members"]])), [])
    equal(json.loads(w.one.get("/fleet/@host-2"))["proxy"],
          w.two.status()["rings"][0]["proxy"]["pid"])
    before = w.one.metric("ringapp_posted_total")
    w.one.post("counted")
    equal(w.one.metric("ringapp_posted_total"), before + 1)
    equal(w.one.metric("dmring_link_up"), 2)
    for line in w.one.get("/metrics").decode().splitlines():
        assert re.fullmatch(r'# (HELP|TYPE) \w+ .+|\w+\{(\w+="[^"]*",?)+\} [0-9.e+-]+', line), line


def test_idle_pages(w):
    count = 10000 if w.full else 300
    files = count + 700
    # In a user namespace, a hard limit cannot be raised again.
    hard = max(files, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, hard))
    gateway = w.guests[0].gateway(before=f"prlimit --nofile={files + count}")
    before = gateway.process.memory("RssAnon")
    streams = sum(rig.together(
        lambda _: [gateway.events("/fleet?page") for _ in range(count // 50)], range(50)), [])
    gateway.post("to all")
    for stream in streams:
        stream.json("page")
        stream.expect("to all")
    each = (gateway.process.memory("RssAnon") - before) / count
    print(f"# {count} idle pages: {each:.1f} KiB each, {gateway.process.memory() >> 10} MiB in all")
    assert each < 22
    for stream in streams:
        stream.close()
    until(lambda: gateway.metric("ringapp_streams") == 0)
    gateway.process.stop()
