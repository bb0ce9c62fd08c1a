# SPDX-License-Identifier: GPL-2.0-only
"""?topic= on POST and on event streams, and the topics of pages"""

import rig
from balancer import Balancer
from browser import Page, in_browser
from pages import command_of, member
from ktap import equal, until


def publish(gateway, topic, text, name="fleet"):
    gateway.post(text, f"{name}?topic={topic}")


def expect(events, *wanted):
    equal([(events.next()[1], events.topic) for _ in wanted], list(wanted))


def test_streams_get_exactly_their_topics(w):
    plain, page = w.two.events(), w.two.events("/fleet?page&topic=a")
    some = w.two.events("/fleet?topic=a&topic=a&prefix=room.&prefix=room.1&topic=%00%FF+%0A")
    every = w.two.events("/fleet?prefix=")
    page.json("page")
    sent = [("1", "a"), ("2", "ab"), ("3", "room"), ("4", "room.12"), ("5", "%00%FF%20%0A"),
            ("6", "x" * 255)]
    for text, topic in sent:
        publish(w.one, topic, text)
    w.one.post("plain")
    publish(w.one, "a", b"\xff")
    expect(some, sent[0], sent[3], sent[4])
    equal((some.next(), some.topic), (("binary", "/w=="), "a"))
    expect(every, *sent, ("/w==", "a"))
    expect(page, sent[0], ("plain", None), ("/w==", "a"))
    w.one.post("end")
    expect(plain, ("plain", None), ("end", None))


def test_event_ids_have_the_standard_crc32(w):
    """Gateways compare each other's IDs. The sum covers the topic, and then the payload."""
    plain, topical = w.one.events(), w.one.events("/fleet?topic=1234")
    for text, crc in (("123456789", "cbf43926"), ("", "1"), ("a" * 100000, "1be2fa87")):
        w.one.post(text)
        plain.expect(text)
        equal(plain.id.split("-")[3], crc)

    for text, crc in (("56789", "cbf43926"), ("", "9be3e0a3")):
        w.one.post(text, "fleet?topic=1234")
        topical.expect(text)
        equal(topical.id.split("-")[5], crc)


def test_a_posted_message_keeps_its_trace_context(w):
    reader = w.guests[1].reader("fleet topic traced headers count 4")
    until(lambda: "traced" in w.guests[1].run("ringctl topic show fleet"), "the subscription")
    most = "x" * (1 << 20)
    for body, more in (("1", {"TraceState": "a=b", "Cookie": "secret"}),
                       ("2", {"tracestate": "a=" + "b" * 4090}), (most, {})):
        w.one.ask("POST", "/fleet?topic=traced", body, {"Traceparent": "00-ab", **more}, 204)
    publish(w.one, "traced", "3")

    equal(reader.number("status"), 0)
    equal(reader.output().replace(most, "most"),
          "traceparent: 00-ab\ntracestate: a=b\n\n1\ntraceparent: 00-ab\n\n2\n\nmost\n\n3\n")


def test_invalid_topics(w):
    events = w.one.events("/fleet?page&prefix=")
    command = command_of(w.one, events)
    for query, text in (("topic=", "empty"), ("topic", "empty"), ("topic=%4", "hexadecimal"),
                        ("topic=" + "x" * 256, "255 bytes"), ("prefix=" + "x" * 256, "255 bytes")):
        w.one.ask("POST", f"/fleet?{query}", "x", status=400, text=text)
        w.one.get(f"/fleet?{query}", headers={"Accept": "text/event-stream"}, status=400, text=text)
    for query in ("topic=a&topic=b", "prefix=a"):
        w.one.ask("POST", f"/fleet?{query}", "x", status=400, text="at most one")
    most = 1 << 20
    w.one.ask("POST", "/fleet?topic=a", b"x" * (most + 1), status=413, text=f"{most} bytes")
    for args, data, text in (
            ({"op": "subscribe"}, "&".join(f"topic={n}" for n in range(4096)), "use prefixes"),
            ({"op": "publish", "sender": "t", "lengths": [1]}, "x", "lengths"),
            ({"op": "publish", "sender": "t", "lengths": [1], "topics": [2]}, "x", "lengths"),
            ({"op": "publish", "sender": "t", "lengths": [1], "topics": [0]}, "x", "empty")):
        command(args, data, status=502, text=text)
    publish(w.one, "a", "x" * most)
    expect(events, ("x" * most, "a"))


def test_resumes_on_any_gateway(w):
    """All messages are equal, so that only their count tells the positions apart."""
    events, plain = w.one.events("/fleet?prefix=a"), w.one.events()
    w.one.post("p")
    plain.expect("p")
    for topic in ("a1", "b", "a2"):
        publish(w.one, topic, "m")
    expect(events, ("m", "a1"))
    early = events.id
    expect(events, ("m", "a2"))
    expect(w.two.events("/fleet?prefix=a", early), ("m", "a2"))

    young = w.guests[0].gateway()
    behind, exact = (young.events("/fleet?prefix=a", last) for last in (early, events.id))
    unaffected = young.events(last=plain.id)
    equal(behind.json("missed"), {"count": None})
    publish(w.one, "a3", "m")
    w.one.post("q")
    for stream in (events, behind, exact):
        expect(stream, ("m", "a3"))
    publish(w.one, "a4", "m")
    expect(w.two.events("/fleet?prefix=a", exact.id), ("m", "a4"))
    unaffected.expect("q")
    young.process.stop()


def test_quiet_topic_keeps_its_position(w):
    w.guests[0].run("ringctl ring add noisy slow block")
    gateway = w.guests[0].gateway("noisy open backlog 64K")
    quiet, plain = gateway.events("/noisy?topic=quiet"), gateway.events("/noisy")
    publish(gateway, "quiet", "1", "noisy")
    gateway.post("p", "noisy")
    quiet.expect("1")
    plain.expect("p")
    w.guests[0].run("seq 2000 | ringctl send noisy topic loud")
    until(lambda: gateway.status()["gateway"]["messages"] == 2002)
    equal(gateway.events("/noisy?topic=quiet", quiet.id).json("missed"), {"count": None})
    # the ID follows the next keep-alive comment
    fresh = next(line for line in quiet.response if line.startswith(b"id: ") and b"-2001-" in line)
    resumed = gateway.events("/noisy?topic=quiet", fresh[4:-1].decode())
    plain_again = gateway.events("/noisy", plain.id)
    publish(gateway, "quiet", "2", "noisy")
    gateway.post("q", "noisy")
    for stream, text in ((quiet, "2"), (resumed, "2"), (plain, "q"), (plain_again, "q")):
        stream.expect(text)
    w.guests[0].run("seq 2000 | ringctl send noisy")
    until(lambda: gateway.status()["gateway"]["messages"] == 4004)
    only_plain_is_gone = gateway.events("/noisy?topic=quiet", quiet.id)
    publish(gateway, "quiet", "3", "noisy")
    for stream in (quiet, only_plain_is_gone):
        stream.expect("3")
    w.guests[0].run("ringctl ring del noisy")
    assert "deleted" in quiet.json("end")["why"]
    gateway.process.stop()


def test_private_gateway_subscribes_on_demand(w):
    """It has read only the messages without a topic, and must say so."""
    script = rig.OUT / "private.sh"
    script.write_text("""
        get() { curl -sN --noproxy '*' -H 'Accept: text/event-stream' "$DMRING_URL/fleet$1"; }
        get | while read -r name id; do
            [ "$name" = id: ] || continue
            echo unseen | ringctl send fleet topic late
            get "?topic=late&after=$id"
        done""")
    manager = w.guests[0].start(f"ringapp fleet grace 1 -- sh {script}")
    manager.prints("event: missed")
    publish(w.one, "late", "seen")
    manager.prints("data: seen")
    manager.signal("KILL")


@in_browser
def test_pages_subscribe_through_reconnects(w):
    balancer = Balancer([w.one, w.two])
    page = member(balancer.url)
    page.run("""
        window.take = (data, topic) => got.push([topic, data].map(
            part => typeof part == "string" ? part : [...part]));
        window.leave = await ring.subscribe("grüß &", take);
        await ring.subscribe("grüß &", () => { throw new Error("a faulty subscriber"); });
        await ring.subscribe("room.", take, { prefix: true });
        await ring.subscribe(new Uint8Array([255]), take);
        await Promise.all([ring.publish("grüß &", "1"), ring.send("2"), ring.publish("room", "no"),
            ring.publish("room.7", "x".repeat(70000)),
            ring.publish(new Uint8Array([255]), { n: 3 })]);""")
    until(lambda: page.run("return got.length >= 4"))
    equal(page.run("return got.splice(0)"),
          [["grüß &", "1"], "2", ["room.7", "x" * 70000], [[255], '{"n":3}']])
    for call, text in (("publish('', 1)", "1 to 255"), ("subscribe('é'.repeat(128), take)", "256"),
                       ("subscribe(7, take)", "string")):
        assert text in page.run(f"return ring.{call}.then(() => '', error => error.message)"), call

    page.run("await leave()")
    for turn in range(3):
        sender = rig.later(w.guests[1].run, f"seq 200 | ringctl send fleet topic room.{turn}")
        until(lambda: page.run("return got.length") > 200 * turn)
        balancer.cut()
        publish(w.one, "gr%C3%BC%C3%9F+%26", "left")
        sender.result()
        until(lambda: page.run("return reconnects") > turn)
    publish(w.two, "room.end", "")
    until(lambda: page.run("return got.at(-1)[0]") == "room.end")
    equal(page.run("return got")[:-1],
          [[f"room.{turn}", str(n)] for turn in range(3) for n in range(1, 201)])
    page.close()


def test_paused_page_misses_nothing(w):
    events = w.one.events("/fleet?topic=a")
    for text in "12":
        publish(w.one, "a", text)
    events.expect("1")
    w.one.post("3")
    again = w.two.events("/fleet?page&paused", events.id)
    command = command_of(w.one, again)

    command({"op": "subscribe"}, "topic=a&prefix=b")
    command({"op": "resume"})
    again.expect("2", "3")
    command({"op": "unsubscribe"}, "topic=a&topic=b")
    publish(w.one, "a", "4")
    publish(w.one, "b", "5")
    again.expect("5")


@in_browser
def test_chat_with_redis_and_ringctl(w):
    """A page, a Redis client and ringctl share the topic of a room."""
    shop = w.guests[0].start("env PORT=8077 ringapp fleet offer chat at http://127.0.0.1:8077"
                             " -- examples/web/shop.py")
    redis = w.guests[1].redis()
    w.one.sees("chat")
    page, client = Page(w.one.url + "/fleet/chat/?room=<b>"), redis.subscriber("chat.<b>")
    until(lambda: page.run("return !form.hidden"))
    page.front().find_element("id", "line").send_keys("from the page\n")
    equal(client.read(), [b"message", b"chat.<b>", b"from the page"])
    w.guests[0].run("echo no | ringctl send fleet topic chat.lobby;"
                    "echo from ringctl | ringctl send fleet topic 'chat.<b>'")
    equal(client.read()[2], b"from ringctl")
    equal(redis.connect().call("PUBLISH", "chat.<b>", "from Redis"), 1)
    until(lambda: "Redis" in page.text("#lines"))
    equal(page.text("#lines").splitlines(), ["from the page", "from ringctl", "from Redis"])
    equal(page.text("#room"), "<b>")
    page.close()
    rig.together(rig.Process.stop, [shop, redis.process])
