# SPDX-License-Identifier: GPL-2.0-only
"""dmring.js and the dashboard, in Chromium"""

import email
import hashlib
import json

import ktap
import rig
from balancer import Balancer
from browser import Page, in_browser
from ktap import equal, until


def member(url):
    page = Page(url + "/metrics")
    page.run("""
        window.attach = (await import("/dmring.js")).attach;
        Object.assign(window, { ring: await attach("fleet"), got: [], reconnects: 0 });
        ring.on("message", data => got.push(typeof data == "string" ? data : [...data]));
        ring.on("missed", () => got.push("missed"));
        ring.on("open", () => reconnects++);""")
    return page


def nginx(guest):
    return guest.nginx(f"include {ktap.ROOT}/examples/web/nginx.conf;")


@in_browser
def test_a_page_is_a_member(w):
    balancer = Balancer([w.one, w.two])
    server, client = member(balancer.url), member(w.one.url)
    server.run("""
        await ring.offer("upper", async text => text.toUpperCase());
        await ring.offer("moody", () => { throw new Error("not today"); });
        await ring.status("<img src=x> reading", { state: 7, progress: 42 });
        await Promise.all(["a\\r\\nb", "", { n: 1 }, new Uint8Array([255, 0]), "x".repeat(70000)]
            .map(data => ring.send(data)));""")
    until(lambda: client.run("return got.length >= 5"))
    equal(client.run("return got"), ["a\r\nb", "", '{"n":1}', [255, 0], "x" * 70000])
    equal(client.run("return ring.call('upper', 'grüß')"), "GRÜSS")
    equal(w.guests[1].run("echo c | ringctl call fleet service upper timeout 100"), "C\n")
    assert "GET /p " in client.run("return ring.call('shop', undefined, {method:'GET', path:'p'})")
    for call, text in (("ring.call('moody')", "not today"), ("attach('none')", "serves: fleet"),
                       ("ring.offer('shop/', () => 1)", "invalid service name"),
                       ("ring.send('x'.repeat(2e6))", "")):
        assert text in client.run(f"return {call}.then(() => null, error => error.message)"), call

    name = "shop.orders.v1.OrderService.Create"
    server.run(f"await ring.offer('{name}', text => text + '!')")
    equal(client.run(f"return ring.call('{name}', 'long')"), "long!")

    balancer.cut()
    until(lambda: server.run("return reconnects"))
    server.run("await ring.withdraw('moody')")
    w.one.sees("moody", 0)
    until(lambda: w.one.ask("POST", "/fleet/upper", "back", status=None).body == b"BACK")
    dashboard = Page(w.one.url)
    until(lambda: "7\t42\t<img src=x> reading" in dashboard.text("#status"))
    dashboard.screenshot(rig.OUT / "phone.png", 360)
    equal(dashboard.run("return document.documentElement.scrollWidth"), 360)
    server.close()
    until(lambda: "reading" not in dashboard.text("#status"))
    w.one.sees("upper", 0)
    dashboard.close()
    client.close()


@in_browser
def test_a_page_throws_and_gets_application_errors(w):
    page = member(w.one.url)
    page.run("""
        const { ApplicationError } = await import("/dmring.js");
        await ring.offer("inner", text => {
            throw new ApplicationError("NOT_FOUND", text, { headers: { Tenant: "7" } });
        });
        await ring.offer("outer", text => ring.call("inner", text));
        window.fail = (...args) => ring.call(...args).catch(
            e => [e.name, e.status, e.code, e.message, e.headers]);""")

    equal(page.run("return fail('inner', ' no item ')"),
          ["ApplicationError", 404, "NOT_FOUND", " no item ", {"tenant": "7"}])
    equal(page.run("return fail('inner', '€'.repeat(2000))")[3], "€" * 1360 + "... [truncated]")
    equal(page.run("return fail('outer', 'no')"),
          ["RingError", 502, None, 'service "outer": a nested call failed: NOT_FOUND: no', {}])

    for call in "attach('fleet', { tokn: 1 })", "ring.subscribe('t', () => 1, { queue: 'a' })":
        assert "unknown option" in page.run(f"return {call}.catch(error => error.message)"), call
    page.close()
    w.one.sees("inner", 0)


@in_browser
def test_cached_pages_hold_no_connection(w):
    """A browser has six connections for a site, and keeps six pages in its cache."""
    gateway = w.guests[1].gateway()
    page = Page(gateway.url + "/fleet/shop/")  # the gateway's own pages are never cached
    for n in range(7):
        page.follow(f"?{n}")
        page.run('await (await import("/dmring.js")).attach("fleet")')
        until(lambda: gateway.metric("ringapp_streams") == 1, f"one stream on page {n}", 40)
    page.close()
    gateway.process.stop()


@in_browser
def test_back_forward_cache(w):
    """A cached page gives up its service, and gets the messages that it missed when it returns."""
    gateway, holder = w.guests[1].gateway(), member(w.one.url)
    holder.run("await ring.subscribe('left', text => got.push(text))")
    page = Page(gateway.url + "/fleet/shop/")
    for n in range(2):
        page.follow(f"?{n}")
        page.run(f"""
            const ring = await (await import("/dmring.js")).attach("fleet");
            window.got = [];
            for (const type of ["message", "missed", "error"])
                ring.on(type, what => got.push(String(what)));
            await ring.subscribe("cached", text => got.push(text));
            if ({n} == 0)
                await ring.offer("cached", () => "page {n}");
            addEventListener("pagehide", () => ring.publish("left", "page {n}"));""")
        until(lambda: gateway.metric("ringapp_streams") == 1, "one stream", 40)
    w.one.sees("cached", 0)
    until(lambda: holder.run("return got.includes('page 0')"))
    holder.run("await Promise.all([ring.send('one'), ring.publish('cached', 'two')])")
    until(lambda: page.run("return got") == ["one", "two"])
    page.front().back()
    holder.run("await ring.send('three')")
    until(lambda: page.run("return got.includes('three')"))
    equal(page.run("return [location.search, got]"), ["?0", ["one", "two", "three"]])
    until(lambda: w.one.ask("POST", "/fleet/cached/", status=None).body == b"page 0")
    page.close()
    holder.close()
    gateway.process.stop()


@in_browser
def test_cached_page_stops_waiting_for_a_lock(w):
    page = Page(w.one.url + "/metrics")
    page.run("""
        window.waits = [];
        window.fetch = (url, { signal }) => new Promise((_, reject) => {
            waits.push(signal);
            signal.onabort = () => reject(signal.reason);
        });
        (await import("/dmring.js")).withLock("config", "key", () => 0);""")
    page.follow("?next")
    page.front().back()
    until(lambda: page.run("return waits.map(signal => signal.aborted)") == [True, False])
    page.close()


BODIES = """
    const bytes = new TextEncoder().encode("<bytes>"), form = new FormData();
    const frame = document.body.appendChild(document.createElement("iframe")).contentWindow;
    form.append("file", new File(["content"], "a.txt"));
    const bodies = [new Blob(["blob"], { type: "image/png" }), "text", new File(["file"], "f"),
        new URLSearchParams({ a: "b c" }), bytes.buffer, new DataView(bytes.buffer, 1, 5),
        { n: [1] }, new frame.Blob(["frame"]), new Blob(["stream"]).stream(), form];"""
SENT = [("blob", "image/png"), ("text", "text/plain;charset=UTF-8"), ("file", None),
        ("a=b+c", "application/x-www-form-urlencoded;charset=UTF-8"), ("<bytes>", None),
        ("bytes", None), ('{"n":[1]}', "application/json"), ("frame", None), ("stream", None)]


@in_browser
def test_messages_of_every_body_type(w):
    page = member(w.one.url)
    results = page.run(BODIES + """
        const broken = new ReadableStream({ pull: stream => stream.error(new Error("broken")) });
        const sent = [...bodies, broken, "end"].map(body => ring.send(body));
        bytes.fill(0);
        form.delete("file");
        return (await Promise.allSettled(sent)).map(result => result.status);""")
    equal(results, ["fulfilled"] * 10 + ["rejected", "fulfilled"])
    until(lambda: page.run("return got.includes('end')"))
    *got, form, _ = page.run("return got")
    equal(got, [text for text, _ in SENT])
    assert 'filename="a.txt"' in form and "\r\n\r\ncontent\r\n" in form, form
    page.run("await ring.offer('blob', text => new Blob([text, '!']))")
    equal(page.run("return ring.call('blob', new Blob(['reply']))"), "reply!")
    page.close()


@in_browser
def test_calls_of_every_body_type(w):
    page = member(w.one.url)
    *echoes, own, empty = map(json.loads, page.run(BODIES + """
        const headers = new Headers({ "content-type": "application/ld+json" });
        return Promise.all([...bodies.slice(0, -1).map(body => ring.call("shop", body)),
            ring.call("shop", {}, { headers }), ring.call("shop", null, { method: "GET" })]);"""))
    for echo, (text, kind) in zip([*echoes, own, empty],
                                  [*SENT, ("{}", "application/ld+json"), ("", None)], strict=True):
        headers = {name.lower(): value for name, value in echo["headers"]}
        equal((text, echo["sum"], headers.get("content-type")),
              (text, hashlib.sha1(text.encode()).hexdigest(), kind))
    form = email.message_from_string(
        page.run(BODIES + "return ring.call('shop', form, { path: 'mime' })"))
    equal([(part.get_filename(), part.get_payload()) for part in form.get_payload()],
          [("a.txt", "content")])
    page.close()


def test_bad_commands(w):
    events = w.one.events("/fleet?page")
    page = events.json("page")
    for command in ("", "[1]", {"op": "status", "page": "1"}, {"op": "what", "page": page["page"]},
                    {"op": "send", "sender": "s", "lengths": [2, 2 ** 64 - 1]},
                    {"op": "send", "sender": "s", "lengths": 1}):
        w.one.ask("POST", "/fleet/" + page["gateway"], json.dumps(command) + "\nx", status=502)
    w.one.post("nothing else")
    events.expect("nothing else")


def command_body(page, args, data=""):
    return json.dumps({"page": page["page"], **args}) + "\n" + data


def command_of(gateway, events, ring="fleet"):
    """Returns a function that sends a command of the page, and returns the reply."""
    page = events.json("page")

    def command(args, data="", **expected):
        body = command_body(page, args, data)
        return gateway.ask("POST", f"/{ring}/{page['gateway']}", body, **expected).body
    return command


def test_frozen_page_loses_its_services(w):
    gateway = w.guests[0].gateway("fleet open timeout 1")
    events = gateway.events("/fleet?page")
    page = events.json("page")
    for n in range(17):
        command = {"op": "offer", "page": page["page"], "service": f"frozen{n}"}
        w.one.ask("POST", "/fleet/" + page["gateway"], json.dumps(command),
                  status=200 if n < 16 else 502)
    w.one.ask("POST", "/fleet/frozen0", status=502, text="the server left the ring")
    equal(events.json("request")["service"], "frozen0")
    assert "missed requests" in events.json("end")["why"]
    gateway.process.stop()


@in_browser
def test_behind_nginx(w):
    gateway, front = w.guests[0].start("ringapp fleet check-clients"), nginx(w.guests[0])
    gateway.prints("is at")
    page = member(front.url)
    page.run("await ring.send('unbuffered')")
    until(lambda: page.run("return got") == ["unbuffered"])
    front.get("/fleet/shop/a/../b%2Fc", text="GET /a/../b%2Fc ")
    front.get("/fleet/shop/", text=f"{rig.HERE}, 127.0.0.1")
    page.close()
    rig.together(rig.Process.stop, [gateway, front.process])


@in_browser
def test_forced_reconnects(w):
    """All connections are cut each time a gateway acknowledges a page's messages."""
    rounds, each = (50, 667) if w.full else (5, 200)
    guest, balancer = w.guests[1], Balancer([w.one, w.two])
    reader = guest.reader(f"fleet count {3 * rounds * each}")
    until(lambda: reader.pid in [m["pid"] for m in w.two.status()["members"]])
    pages = {"a": member(balancer.url), "b": member(balancer.url)}
    pages["a"].run("""
        Object.assign(window, { source: new EventSource("/fleet"), native: [] });
        source.onmessage = event => native.push(event.data);
        await new Promise(resolve => source.onopen = resolve);
        await ring.status();""")
    for turn in range(rounds):
        first = turn * each
        sender = rig.later(guest.run,
                           f"seq -f c%.0f {first} {first + each - 1} | ringctl send fleet")
        balancer.drop_response.set()
        for name, page in pages.items():
            page.run(f"window.sent = Promise.all(Array.from({{ length: {each} }},"
                     f"(_, i) => ring.send('{name}' + ({first} + i))))")
        for page in pages.values():
            until(lambda: page.run("await sent; return reconnects") > turn)
        sender.result()

    equal(reader.number("status"), 0)
    order = reader.output().split()
    for name in "abc":
        equal([m for m in order if m[0] == name], [f"{name}{i}" for i in range(rounds * each)])
    w.one.post("end")
    for page, messages in ((pages["a"], "got"), (pages["b"], "got"), (pages["a"], "native")):
        until(lambda: page.run(f"return {messages}.includes('end')"))
        equal(page.run(f"return {messages}"), order + ["end"])
    print(f"# {len(order)} messages, {pages['b'].run('return reconnects')} reconnects of each "
          "page: 0 lost, 0 duplicated, one order")
    for page in pages.values():
        page.close()
