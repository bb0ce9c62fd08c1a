# SPDX-License-Identifier: GPL-2.0-only
"""Tickets: clients with limited rights

    holders of tickets --> gateway "a" (guest 1: ticket-key, token) == ring "fleet" == "shop"
                       '-> gateway "b" (guest 2: ticket-key) ==========='
"""

import base64
import contextlib
import functools
import hmac
import http.client
import json
import time
import zlib

import jwt

import ktap
import rig
from balancer import Balancer
from browser import Page, in_browser
from ktap import equal, until
from pages import command_body

KEY = "the/key+of/the/tickets+in/these/tests="
TOKEN = {"X-Dmring-Token": "s3cret"}
EVENTS = {"Accept": "text/event-stream"}
RIGHTS = {"read": ["news", {"prefix": "room."}], "write": ["inbox", {"prefix": "room.1"}],
          "call": ["shop", "absent"]}
DENIED = "the ticket does not allow "


def set_up(w):
    """Returns the two gateways. The last test stops them."""
    return start_gateways(*w.guests, w.one.url)


@functools.cache
def start_gateways(one, two, origin):
    def start(guest, words):
        key = guest.secret(f"# for tickets\n{KEY}\n")
        return guest.gateway(f"fleet ticket-key {key} origin {origin} table config keep 3000 "
                             f"timeout 100 {words}")

    token = one.secret(TOKEN["X-Dmring-Token"])
    return rig.together(lambda pair: start(*pair), [
        (one, f"token {token} access-log {rig.OUT}/ticket-access.log "
              "site shop.example=shop"),
        (two, "check-clients")])


def sign(seconds=3000, key=KEY, algorithm="HS256", headers=None, **claims):
    return jwt.encode({"exp": time.time() + seconds, **RIGHTS, **claims}, key, algorithm, headers)


def held(ticket=None, **more):
    return {"X-Dmring-Ticket": ticket or sign(), **more}


def sign_text(header, claims, tail=b""):
    """Signs what no JWT library would. The tail follows the base64 of the claims."""
    def coded(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    text = coded(header.encode()) + b"." + coded(claims.encode()) + tail
    return (text + b"." + coded(hmac.digest(KEY.encode(), text, "sha256"))).decode()


def publish(gateway, topic, text):
    gateway.ask("POST", f"/fleet?topic={topic}", text, status=204)


def test_invalid_tickets(w):
    a, b = set_up(w)
    head, _, signature = sign().split(".")
    exp = json.dumps({"exp": time.time() + 3000})
    for ticket, text in (
            (sign(key=KEY + "x"), "HS256"), (sign(algorithm="HS512"), "HS256"),
            (sign(key=None, algorithm="none"), "not a signed JWT"), ("..", "not a signed JWT"),
            (sign(key=None, algorithm="none") + "AA", "HS256"),
            (sign_text('{"alg":"none"}', exp), "HS256"),
            (sign_text('{"alg":"RS256"}', exp), "HS256"),
            (sign_text('{"alg":"HS256"}', "[1]"), "not a JSON object"),
            (f"{head}.{sign(read=[{'prefix': ''}]).split('.')[1]}.{signature}", "HS256"),
            (sign_text('{"alg":"HS256"}', '{"exp":NaN}'), "HS256"), (sign()[:-1], "HS256"),
            (sign(headers={"typ": "at+jwt"}), "HS256"), (sign(large=2**64), "HS256"),
            (sign(small=-2**63 - 1), "HS256"), (sign(float("inf")), "HS256"),
            (sign_text('{"alg":"HS256"}', '{"exp":1e999}'), "HS256"),
            (sign_text('{"alg":"HS256"}', exp + "\0x"), "HS256"),
            (sign_text('{"alg":"HS256"}', exp.ljust(60), tail=b"A"), "HS256"),
            (sign() + "=", "not a signed JWT"), (sign(long="x" * 8192), "not a signed JWT"),
            (sign(headers={"crit": ["x"]}), "HS256"), (sign(read=["a\0b"]), "HS256"),
            (jwt.encode(RIGHTS, KEY), "no expiry"), (sign(exp="never"), "no expiry"),
            (sign(-60), "has expired"), (sign(exp=int(time.time() * 1000)), "24 hours"),
            (sign(nbf=time.time() + 2000), "not valid yet"), (sign(aud="other"), "another ring"),
            (sign(read="news"), '"read"'), (sign(write=[""]), '"write"'),
            (sign(read=[{"prefix": "a", "b": 1}]), '"read"'),
            (sign(call=["@host-1"]), '"call"'), (sign(call=[{"prefix": ""}]), '"call"')):
        response = a.ask("GET", "/fleet/shop/invalid", None, held(ticket, **TOKEN), 401, text)
        equal(response.getheader("WWW-Authenticate"), "Dmring-Ticket")
    w.one.get("/fleet/shop/invalid", headers=held(), status=401, text='no "ticket-key"')
    equal(w.app.seen["/invalid"], 0)
    b.get("/fleet/shop/", headers=held(sign(aud=["x", "fleet"], nbf=1, sub="alice")))
    b.get("/fleet/shop/", headers=held(sign(large=2**64 - 1, small=-2**63, fraction=1e30)))
    repeated = json.dumps({"exp": time.time() + 3000, **RIGHTS}).replace("{", '{"exp":1,', 1)
    b.get("/fleet/shop/", headers=held(sign_text('{"alg":"hs256"}', repeated)))


def test_nobody_else_is_admitted(w):
    a, b = set_up(w)
    for gateway in (a, b):
        gateway.get("/fleet/shop/", status=401, text="ticket")
        gateway.get("/dmring.js", text="export")
    equal(w.guests[1].run(f"curl -so /dev/null -w %{{http_code}} {b.url}/metrics"), "401")
    a.get("/metrics", headers=TOKEN, text="dmring_up")
    a.get("/metrics", headers=held(**TOKEN), status=403)
    origin = {"Origin": w.one.url}
    b.ask("OPTIONS", "/fleet/", None, {**origin, "Access-Control-Request-Method": "POST"}, 204)
    response = b.ask("GET", "/fleet/shop/", None, held(**origin))
    equal(response.getheader("Access-Control-Allow-Origin"), origin["Origin"])


def test_command_lines(w):
    guest = w.guests[0]
    key = f"ticket-key {guest.secret(KEY)}"
    for args, error in ((f"ticket-key {guest.secret('short')}", "at least 32"),
                        ("ticket-key /dev/null", "0 words"), (f"{key} open", "together"),
                        (f"{key} token {guest.secret(KEY)}", "must differ"),
                        (f"{key} listen 127.0.0.1:1 redis 127.0.0.1:2", '"token FILE"'),
                        (f"{key} listen 127.0.0.1:1 forward 127.0.0.1:2 to db", "TCP client"),
                        (f"{key} -- true", '"listen"')):
        ktap.has(guest.run(f"timeout 100 ringapp fleet {args} 2>&1", 2), error)


def test_other_routes_are_denied(w):
    a, _ = set_up(w)
    everything = held(sign(read=[{"prefix": ""}], write=[{"prefix": ""}]))
    for request in ("GET /", "GET /?status", "GET /metrics", "GET /fleet/?status", "GET /fleet",
                    "GET /config/?table", "PUT /config/?table/a", "POST /fleet/?table&topic=a",
                    "POST /fleet", "GET /other/shop/", "POST /fleet/@host-1/", "GET /fleet/shop2/",
                    "POST /fleet/%40host-1/", "POST /fleet/sho/", "POST /fleet/shop%2F/",
                    "GET /fleet/@0123456789abcdef/"):
        for more in ({}, EVENTS):
            body = a.ask(*request.split(), None, {**everything, **more}, 403, DENIED).body
            assert b"config" not in body, body
    for path in ("/fleet/?table&topic=a", "/fleet/?status&topic=a"):
        a.get(path, headers={**everything, **EVENTS}, status=403)


def test_topics(w):
    a, b = set_up(w)
    for query in ("topic=inbox", "topic=news2", "prefix=news", "prefix=room", "prefix=",
                  "topic=news&topic=x", "topic=news%00", "page&prefix=r"):
        a.get(f"/fleet?{query}", headers=held(**EVENTS), status=403, text=DENIED + "reading")
    for topic in ("news", "room.2", "inbox2", "room."):
        a.ask("POST", f"/fleet?topic={topic}", "no", held(), 403, f'to the topic "{topic}"')
    events = a.events(f"/fleet?topic=news&dmring-ticket={sign()}&prefix=room.1")
    publish(w.one, "news", "first")
    events.expect("first")
    events.close()
    unmasked = w.one.events("/fleet?topic=room.12")
    w.one.post("1234")
    publish(w.one, "secret", "5678")
    b.ask("POST", "/fleet?topic=room.12", "mine", held(), 204)
    replay = b.events(f"/fleet?page&prefix=room.&topic=news&dmring-ticket={sign()}", events.id)
    replay.json("page")
    replay.expect("mine")
    assert f"-{zlib.crc32(b'1234'):x}-" not in replay.id, replay.id
    assert not replay.id.endswith(f"-{zlib.crc32(b'room.12mine'):x}"), replay.id
    replay.close()
    unmasked.expect("mine")
    assert unmasked.id.endswith(f"-{zlib.crc32(b'room.12mine'):x}"), unmasked.id
    unmasked.close()

    # The encrypted checksum still tells a gateway that the client has seen another message.
    diverged = a.events(f"/fleet?topic=news&dmring-ticket={sign()}",
                        events.id.rpartition("-")[0] + "-1")
    equal(diverged.json("missed"), {"count": None})
    diverged.close()


def test_page_commands(w):
    """The commands pass through another gateway than the one with the stream."""
    a, b = set_up(w)
    watcher, events = w.one.events("/fleet?page&prefix="), a.events(
        f"/fleet?page&dmring-ticket={sign()}")
    page, trusted = events.json("page"), watcher.json("page")

    def command(op, data="", status=403, to=page, ticket=None, **args):
        body = command_body(to, {"op": op, "sender": "t", **args}, data)
        return b.ask("POST", f"/fleet/{to['gateway']}/", body, held(ticket), status,
                     DENIED if status in (403, 502) else "")

    until(lambda: command("resume", status=None).status == 200)
    for to in (page, trusted):
        for op in ("offer", "withdraw", "status", "reply", "refuse", "other"):
            command(op, to=to, service="mine", text="mine")
        command("send", "x", to=to, lengths=[1])
        command("publish", "inboxxnewsx", to=to, lengths=[6, 5], topics=[5, 4])
        command("publish", "inboxxx", to=to, lengths=[6, 1], topics=[5])
        command("subscribe", "topic=news&prefix=", to=to)
    b.ask("POST", f"/fleet/{page['gateway']}/", b"\0dmh\1" + bytes(19), held(), 403)
    command("subscribe", "topic=secret", 502, ticket=sign(read=["secret"]))
    command("subscribe", "prefix=room.", 200)
    w.one.post("plain")
    publish(w.one, "secret", "secret")
    watcher.expect("plain", "secret")
    command("publish", "room.1ok", 200, lengths=[8], topics=[6])
    for stream in (watcher, events):
        stream.expect("ok")
        stream.close()


def test_senders_are_limited_for_each_ticket(w):
    a, _ = set_up(w)
    greedy, other = sign(sub="greedy"), sign(sub="other")
    events = a.events(f"/fleet?page&dmring-ticket={other}")
    gateway = events.json("page")["gateway"]

    def send(sender, ticket, status=None):
        body = json.dumps({"op": "publish", "sender": f"s{sender}", "lengths": [6], "topics": [5]})
        return a.ask("POST", f"/fleet/{gateway}/", body + "\ninboxx", held(ticket), status).status

    until(lambda: send(0, greedy) == 200)
    equal(next(n for n in range(1, 3000) if send(n, greedy) != 200), 2000)
    send(0, greedy, 200)
    send(2000, other, 200)
    events.close()


def test_repeated_credentials(w):
    a, _ = set_up(w)
    a.ask("POST", f"/fleet?topic=inbox&dmring-ticket=stale&dmring-ticket={sign()}", "no",
          status=400, text='"dmring-ticket" is given twice')
    a.get("/config/?table&token=s3cret&token=other", status=400, text='"token" is given twice')


def test_calls(w):
    a, _ = set_up(w)
    ticket = sign()
    query = f"?a&dmring-ticket={ticket}&ticket=theirs&dmring-ticket={ticket}"
    seen = a.get(f"/fleet/shop/{query}", text="GET /?a&ticket=theirs ", headers=held(ticket, **{
        "Referer": f"{a.url}/fleet/shop/{query}", "Authorization": "Bearer theirs",
        "X-Forwarded-For": "forged", "X-Forwarded-Host": "forged"})).decode()
    assert "Bearer theirs" in seen and "forged" not in seen, seen
    seen += a.get(f"/{query}", headers=held(ticket, Host="shop.example")).decode()
    a.get("/fleet/shop/", headers={**TOKEN, "X-Forwarded-For": "proxied"}, text="proxied")
    absent = a.get("/fleet/absent/", headers=held(), status=503)
    assert b"shop" not in absent, absent
    a.get("/x", headers=held(Host="shop.localhost"), text="GET /x ")
    a.get("/x", headers=held(sign(call=[]), Host="shop.localhost"), status=403)
    a.get(f"/fleet/denied/?last&dmring-ticket={ticket}", status=403)
    log = rig.OUT / "ticket-access.log"
    until(lambda: "/fleet/denied/?last" in log.read_text())
    for text in (seen, log.read_text(), a.process.output()):
        assert ticket.split(".")[2] not in text, text


def short_lived(attempt):
    """Returns the first true result of attempt(ticket). A busy machine needs longer tickets."""
    for seconds in (2, 8, 30, 100):
        if result := attempt(sign(seconds)):
            return result
    raise AssertionError("each ticket expired before its request was answered")


def test_streams_end_with_the_ticket(w):
    a, _ = set_up(w)
    heads = {"events": b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n:\n",
             "socket": b"HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n",
             "finite": b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\na"}
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket"}

    def open_all(ticket):
        name = next(rig.numbers)
        scripts = [w.app.script(f"{kind}{name}", head) for kind, head in heads.items()]
        responses = [a.open("GET", f"/fleet/shop/script/{kind}{name}", None,
                            held(ticket, **upgrade if kind == "socket" else {})) for kind in heads]
        responses.append(a.open("GET", "/fleet?topic=news", None, held(ticket, **EVENTS)))
        return [r.status for r in responses] == [200, 101, 200, 200] and (scripts, responses)

    scripts, (events, socket, finite, topic) = short_lived(open_all)
    topic = rig.Events(topic)
    equal(topic.json("end"), {"why": "the ticket has expired", "expired": True})
    equal(topic.next(), None)
    for stream in (events, socket.fp):
        with contextlib.suppress(ConnectionResetError, http.client.IncompleteRead):
            stream.read()
    scripts[2].put(b"b")
    equal(finite.read(), b"ab")
    for script in scripts:
        script.put(None)


def holder(w, *tickets):
    """Attaches a page of another origin, which takes its tickets from window.tickets."""
    page, url = Page(w.one.url + "/metrics"), Balancer(set_up(w)).url
    page.run(f"""
        Object.assign(window, {{ tickets: {json.dumps(tickets)}, got: [], asked: 0 }});
        window.attach = (await import("{url}/dmring.js")).attach;
        window.ticket = async () => {{
            for (asked++; !tickets.length;)
                await new Promise(resolve => setTimeout(resolve, 20));
            return tickets.shift();
        }};
        window.ring = await attach("fleet", {{ ticket }});
        window.failure = promise => promise.then(() => null, e => `${{e.status}} ${{e.message}}`);
        for (const type of ["message", "missed", "error", "denied"])
            ring.on(type, what => got.push([type, what.message || what]));""")
    return page


@in_browser
def test_the_manuals_page_takes_no_error_for_a_ticket(w):
    manual = (ktap.ROOT / "Documentation/man/ringapp-js.7").read_text()
    example = manual.split("Tickets in a page\n.EX\n")[1].split("const ring")[0]
    page = Page(w.one.url + "/metrics")
    equal(page.run(example + "return ticket().catch(error => error.message)"),
          "no ticket: status 404")
    page.close()


@in_browser
def test_a_page_reports_denials(w):
    page = holder(w, sign(-60), sign())
    page.run("await ring.subscribe('room.', text => got.push(text), { prefix: true })")
    denied = f"403 permission denied: {DENIED}"
    for call, text in (("subscribe('x', () => 0)", 'reading the topic "x"'),
                       ("subscribe('r', () => 0, {prefix: true})", 'reading the topic prefix "r"'),
                       ("send('x')", "messages without a topic"),
                       ("publish('x', 'x'.repeat(70000))", 'writing to the topic "x"'),
                       ("call('other')", 'calling the service "other"'),
                       ("offer('x', () => 0)", "this command"), ("status('x')", "this command")):
        failure = page.run(f"return failure(ring.{call})")
        assert failure.startswith(denied + text), failure
    equal(page.run("""return Promise.all(["room.1", "room.1", "news", "room.1"].map((topic, i) =>
                                             failure(ring.publish(topic, String(i)))))"""),
          [None, None, denied + 'writing to the topic "news"', None])
    until(lambda: page.run("return got") == ["0", "1", "3"])
    assert "POST / " in page.run("return ring.call('shop', 'x')")
    equal(page.run(f"return failure(attach('fleet', {{ ticket: '{sign(-60)}' }}))"),
          "401 the ticket has expired")
    page.close()


@in_browser
def test_a_page_renews_its_ticket_without_loss(w):
    page = holder(w, sign())
    page.run("""for (const topic of ["news", "room.1", "room.2"])
                    await ring.subscribe(topic, text => got.push(text));""")
    page.run(f"tickets.push('{sign(3)}'); await ring.refresh()")
    sent = []

    def send_one():
        sent.append(str(len(sent)))
        publish(w.one, "news", sent[-1])
        return page.run("return asked") == 3

    until(send_one, "the ticket to expire")
    for topic in ("room.2", "room.1"):
        publish(w.one, topic, topic)
    page.run(f"""const sent = ring.publish("room.1", "meanwhile");
                 tickets.push("{sign(read=['news', 'room.1', 'more'])}");
                 await sent;
                 await ring.subscribe("more", text => got.push(text));""")
    publish(w.one, "more", "end")
    until(lambda: page.run("return got.includes('end') && got.includes('meanwhile')"))
    got = page.run("return got")
    got.remove("meanwhile")
    equal([text for text in got if isinstance(text, str)], [*sent, "room.1", "end"])
    equal([event for event in got if not isinstance(event, str)], [["denied", {
        "topic": "room.2", "prefix": False,
        "why": f'permission denied: {DENIED}reading the topic "room.2"'}]])
    page.close()


@in_browser
def test_a_fixed_ticket_detaches_the_page(w):
    page = holder(w, sign())

    def attach(ticket):
        return not page.run(f"""
            return failure(attach("fleet", {{ ticket: "{ticket}" }}).then(ring => {{
                window.fixed = ring;
                window.ended = new Promise(resolve => ring.on("error", e => resolve(e.message)));
            }}));""")

    short_lived(attach)
    equal(page.run("return ended"), "the ticket has expired")
    assert "detached" in page.run("return failure(fixed.publish('inbox', 'late'))")
    page.close()
    rig.together(lambda gateway: gateway.process.stop(), set_up(w))
