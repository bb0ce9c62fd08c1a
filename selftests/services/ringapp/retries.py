# SPDX-License-Identifier: GPL-2.0-only
"""Commands of a page that are repeated, delayed or lost"""

import json

import rig
from balancer import Balancer
from browser import in_browser
from ktap import equal, until
from pages import command_of, member


def test_all_copies_of_a_batch_get_the_result(w):
    """The firewall delays the confirmation. Each copy has one more message, to show its arrival."""
    guest, text, copies = w.guests[0], "abcdefghi", []
    rig.ring("copies", w.guests, "order fifo")
    gateway = guest.gateway("copies open")
    events = gateway.events("/copies?page")
    command = command_of(gateway, events, "copies")

    with guest.firewall(f"ip saddr {w.guests[1].addr} drop"):
        for count, message in enumerate(text, 1):
            batch = {"op": "send", "sender": "s", "first": 0, "lengths": [1] * count}
            copies.append(rig.later(command, batch, text[:count], status=None))
            events.expect(message)

    assert b"too often" in copies[0].result()
    equal([copy.result() for copy in copies[1:]], [b"9"] * 8)
    gateway.process.stop()
    rig.together(lambda g: g.run("ringctl ring del copies"), w.guests)


def test_copies_of_a_change_succeed_until_the_next_change(w):
    events = w.one.events("/fleet?page")
    command = command_of(w.one, events)
    rig.together(command, [{"op": "offer", "service": "copied", "change": 1}] * 4)

    command({"op": "unsubscribe", "change": 2}, "topic=late")
    command({"op": "subscribe", "change": 3}, "topic=late")
    command({"op": "unsubscribe", "change": 2}, "topic=late", status=502, text="overtaken")
    w.one.post("still subscribed", "fleet?topic=late")
    events.expect("still subscribed")
    command({"op": "withdraw", "service": "copied"})


@in_browser
def test_late_copies_of_real_commands_have_no_effect(w):
    """The copy of the batch has one more message, like one that did not fit the first time."""
    page = member(w.one.url)
    (path, unsubscribe), _, (_, batch) = page.run("""
        const unsubscribe = await ring.subscribe("late", () => {}), original = fetch, sent = [];
        window.fetch = async (url, init) => {
            sent.push([new URL(url).pathname, await init.body.text()]);
            return original(url, init);
        };
        await unsubscribe();
        await ring.subscribe("late", data => got.push(data));
        await ring.send("a");
        return sent;""")

    w.one.ask("POST", path, unsubscribe, status=502, text="overtaken")
    longer = json.loads(batch.splitlines()[0]) | {"lengths": [1, 1]}
    equal(w.one.ask("POST", path, json.dumps(longer) + "\nab").body, b"1")

    w.one.post("end", "fleet?topic=late")
    until(lambda: page.run("return got.includes('end')"))
    equal(page.run("return got"), ["a", "end"])
    page.close()


def test_each_copy_of_a_failed_batch_gets_the_error(w):
    """The second message has an empty topic. The first succeeds all the same."""
    events = w.one.events("/fleet?page&topic=t")
    command = command_of(w.one, events)
    publish = {"op": "publish", "sender": "failing"}

    whole = publish | {"batch": 1, "first": 0, "lengths": [2, 1], "topics": [1, 0]}
    equal([command(whole, "tab") for _ in range(2)], [b"1", b"1"])
    events.expect("a")

    rest = publish | {"batch": 2, "first": 1, "lengths": [1], "topics": [0]}
    for _ in range(2):
        command(rest, "b", status=502, text="topic")


@in_browser
def test_a_denied_retry_of_a_batch_causes_no_duplicate(w):
    """The batch runs. The page sees only a denial, and its stream has moved by then."""
    balancer = Balancer([w.one, w.two])
    page = member(balancer.url)
    first_gateway = page.run("""
        const original = fetch;
        window.fetch = async (url, init) => {
            window.fetch = original;
            await original(url, init);
            await new Promise(resolve => window.deny = resolve);
            return new Response("denied", { status: 403 });
        };
        window.sent = Promise.all([ring.send("a"), ring.send("b")]);
        return ring._session.gateway;""")
    until(lambda: page.run("return window.deny && got.length == 2"))

    def move_stream():
        before = page.run("return reconnects")
        balancer.cut()
        until(lambda: page.run("return reconnects") > before)
        return page.run("return ring._session.gateway") != first_gateway

    until(move_stream)
    page.run('deny(); await sent; await ring.send("end")')
    until(lambda: page.run("return got.includes('end')"))
    equal(page.run("return got"), ["a", "b", "end"])
    page.close()


@in_browser
def test_a_denied_batch_ends_with_an_outage_or_a_detach(w):
    page = member(w.one.url)
    outage, detached = page.run("""
        async function send(afterDenial) {
            let posts = 0;
            window.fetch = async () => {
                if (posts++)
                    return new Response("outage", { status: 503 });
                afterDenial();
                return new Response("denied", { status: 403 });
            };
            const results = await Promise.allSettled([..."abcd"].map(data => ring.send(data)));
            return [posts, results.map(result => result.reason.message)];
        }
        return [await send(() => {}), await send(() => ring.detach())];""")

    equal(outage, [3, ["outage"] * 4])  # the batch, and two tries of its first message
    equal(detached, [1, ["the page is detached from the ring"] * 4])
    page.close()


def fail_offer(page, service, lost_op):
    """The commands with lost_op fail without arriving. Returns the path and body of the offer."""
    error, offer = page.run(f"const service = {service!r}, lost = /{lost_op}/;" + """
        const original = fetch, sent = [];
        window.fetch = async (url, init) => {
            const body = await init.body?.text();
            if (!body || !lost.test(JSON.parse(body).op))
                return original(url, init);
            sent.push([new URL(url).pathname, body]);
            return new Response("upstream timed out", { status: 504 });
        };
        const error = await ring.offer(service, () => "new").catch(error => error.message);
        window.fetch = original;
        return [error, sent[0]];""")

    equal(error, "upstream timed out")
    return offer


@in_browser
def test_a_failed_offer_cannot_take_effect_later(w):
    page = member(w.one.url)
    page.run('await ring.offer("kept", () => "old")')

    w.one.ask("POST", *fail_offer(page, "failed", "offer"), status=502, text="overtaken")
    fail_offer(page, "kept", "offer")
    equal(page.run('return [await ring.call("kept"), reconnects]'), ["old", 0])

    offer = fail_offer(page, "failed", "offer|withdraw")
    until(lambda: b"stream has ended" in w.one.ask("POST", *offer, status=None).body)
    until(lambda: w.one.ask("POST", "/fleet/kept", "", status=None).body == b"old")
    w.one.sees("failed", 0)
    page.close()


@in_browser
def test_an_offer_whose_response_is_lost_is_withdrawn(w):
    page = member(w.one.url)
    status = page.run("""
        const original = fetch;
        window.fetch = async (url, init) => {
            const response = await original(url, init), { op } = JSON.parse(await init.body.text());
            return op == "offer" && response.ok ? new Response("", { status: 504 }) : response;
        };
        return ring.offer("unanswered", () => "").catch(error => error.status);""")

    equal(status, 504)
    assert "unanswered" not in w.guests[0].run("ringctl service show fleet")
    page.close()


def test_a_withdrawal_needs_no_slot(w):
    gateway = w.guests[0].gateway("fleet open members 1")
    streams = [gateway.events("/fleet?page") for _ in range(2)]
    first, second = (command_of(gateway, events) for events in streams)

    first({"op": "status", "text": "has the only slot"})
    second({"op": "offer", "service": "extra"}, status=502, text="too many pages")
    second({"op": "withdraw", "service": "extra"})
    gateway.process.stop()


@in_browser
def test_a_retried_restore_repeats_only_the_failed_offers(w):
    balancer = Balancer([w.one])
    page = member(balancer.url)
    page.run("""
        await ring.offer("accepted", () => "");
        await ring.offer("failing", () => "");
        const original = fetch;
        window.counts = { accepted: 0, failures: 0 };
        window.fetch = async (url, init) => {
            const command = await init.body?.text();

            counts.accepted += /accepted/.test(command);
            return /failing/.test(command) ?
                new Response("", { status: 504 }) : original(url, init);
        };
        ring.on("error", error => counts.failures += error.status == 504);""")

    balancer.cut()
    until(lambda: page.run("return counts.failures") >= 2)
    equal(page.run("return counts.accepted"), 1)
    page.close()


@in_browser
def test_services_return_although_their_restore_fails_at_first(w):
    """The service that comes first keeps failing."""
    balancer = Balancer([w.one])
    page = member(balancer.url)
    page.run("""
        await ring.offer("rejected", () => "");
        await ring.offer("restored", () => `stream ${reconnects}`);
        const original = fetch;
        let failing = /offer/;
        window.fetch = async (url, init) => failing.test(await init.body?.text()) ?
            new Response("", { status: 504 }) : original(url, init);
        ring.on("error", error => {
            if (error.status == 504)
                failing = /rejected/;
        });""")

    balancer.cut()
    until(lambda: page.run("return reconnects"))
    until(lambda: w.one.ask("POST", "/fleet/restored", "", status=None).body == b"stream 1")
    page.close()
