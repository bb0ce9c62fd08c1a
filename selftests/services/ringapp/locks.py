# SPDX-License-Identifier: GPL-2.0-only
"""Locks over HTTP, and the keeper behind a gateway

    clients, Chromium --> gateways (guest 1) == ring "jobs" == keeper, on a small tmpfs
"""

import functools
import json
import re
import time

import rig
from browser import Page, in_browser
from ktap import equal, has, until

JOBS = "/jobs/?table"


@functools.cache
def set_up(guest):
    """Returns the keeper, a gateway of root and one of www-data. The last test ends them."""
    guest.run("ringctl ring add jobs order safe group 33 mode 0660 && mkdir /run/jobs && "
              "mount -t tmpfs -o size=1m none /run/jobs && "
              "install -Dt /run/www services/ringapp/ringapp ctl/ringctl "
              "services/tables/cli/ringctl-table")
    keeper = guest.start("ringctl table keep jobs /run/jobs/db")
    keeper.prints("kept in")
    return keeper, gateway(guest), gateway(
        guest, before="PATH=/run/www:/usr/bin setpriv --reuid 33 --regid 33 --clear-groups")


def gateway(guest, timeout=100, before=""):
    return guest.gateway(f"jobs open timeout {timeout}", before=before)


def ask(client, query, status=200, body=None, text=""):
    return client.ask("POST", f"{JOBS}/{query}", body, status=status, text=text)


def lock(client, key, more="ttl=1000", body=None):
    """Returns the token, and the time until which the lock is certainly held."""
    sent = time.monotonic()
    granted = json.loads(ask(client, f"{key}&lock&{more}", body=body).body)
    return granted["token"], sent + granted["held"]


def test_a_lock_works_through_any_gateway(w):
    _, a, b = set_up(w.guests[0])
    first = lock(a, "job", body="alice")[0]
    equal(b.get(JOBS + "/job&sync").decode(), f"token={first} ttl_ms=1000000 alice")
    ask(b, "job&lock&wait=0", 409, text="held by somebody else")
    ask(a, "job&lock&wait=0.2", 409)
    gone = a.send(f"POST {JOBS}/job&lock&ttl=1000 HTTP/1.0\r\n\r\n".encode())
    waiting = rig.later(lock, a, "job")
    equal(json.loads(ask(b, f"job&renew={first}").body), {"token": first, "held": 1000})
    guarded = [{"op": "get", "key": "job", "lock": first}, {"op": "put", "key": "k", "value": "1"}]
    b.ask("POST", JOBS, json.dumps(guarded))
    gone.close()
    assert not waiting.done()
    ask(b, f"job&unlock={first}", 204)
    second = waiting.result()[0]
    assert second > first
    ask(a, f"job&renew={first}", 412)
    ask(a, f"job&unlock={first}", 412)
    guarded[1]["value"] = "2"
    a.ask("POST", JOBS, json.dumps(guarded), status=412)
    equal(a.get(JOBS + "/k&sync"), b"1")
    command = w.guests[0].start("ringctl table lock jobs job -- sh -c 'echo held; exec sleep 900'")
    ask(a, f"job&renew={second}")
    assert "held" not in command.output()
    ask(a, f"job&unlock={second}", 204)
    command.prints("held")
    ask(a, "job&lock&wait=0", 409)
    command.signal("TERM")
    lock(a, "job")
    w.one.ask("POST", "/config/?table/job&lock", status=501, text="keeper")


def test_a_lock_guards_the_writes_that_name_it(w):
    def writes(held, status=None):
        for client, method, target, body in (
                (a, "PUT", "/count", "1"), (b, "PUT", "/count&ttl=1000", "1"),
                (a, "POST", "", json.dumps([{"op": "put", "key": "count/2", "value": "1"}])),
                (b, "DELETE", "/count", None), (a, "DELETE", "&prefix=count", None)):
            response = client.ask(method, f"{JOBS}{target}{held}", body, status=status)
            assert response.status < 300 or b"is lost" in response.body, response.body
            equal(response.status < 300, not status)

    _, a, b = set_up(w.guests[0])
    outer, inner = lock(a, "out%26er")[0], lock(b, "inner")[0]
    both = f"&held={outer}:out%26er&held={inner}:inner"
    ask(a, f"inner&renew={inner}")
    writes(both)

    b.ask("DELETE", JOBS + "/out%26er", status=204)
    successor = lock(b, "out%26er")[0]
    b.ask("PUT", f"{JOBS}/count&held={successor}:out%26er", "10", status=201)
    writes(both, 412)
    writes(f"&held={successor + 2 ** 40}:inner", 412)
    equal(a.get(JOBS + "/count"), b"10")
    writes("")

    for bad in "held=5", "held=5:", "held=0:k", "held=:k", "&".join(["held=5:k"] * 9):
        a.ask("PUT", f"{JOBS}/count&{bad}", "1", status=400, text="TOKEN:KEY")


def test_locks_and_data_do_not_share_a_key(w):
    _, a, b = set_up(w.guests[0])
    token = lock(a, "order", body="alice")[0]
    b.ask("PUT", JOBS + "/order", "paid", status=423, text="is a held lock")
    ask(b, f"order&renew={token}", body="bob")
    equal(a.get(JOBS + "/order").decode(), f"token={token} ttl_ms=1000000 bob")
    ask(a, f"order&unlock={token}", 204)

    a.ask("PUT", JOBS + "/order", "paid", status=201)
    ask(b, "order&lock&wait=1000", 422, text="the key has data")
    ask(a, f"order&unlock={token}", 412)
    equal(b.get(JOBS + "/order"), b"paid")


@in_browser
def test_a_page_writes_under_its_locks(w):
    _, a, _ = set_up(w.guests[0])
    page = Page(a.url + "/metrics")
    statuses = page.run("""
        const { withLock } = await import("/dmring.js"), statuses = [];
        const all = lock => [
            () => lock.put("p/1", "1"), () => lock.put("p/2", "2", { ttl: 1000 }),
            () => lock.delete("p/1"), () => lock.deletePrefix("p/2"),
            () => lock.transact([{ op: "put", key: "p/3", value: `${statuses.length}` }]),
        ];

        await withLock("jobs", "p&outer", outer => withLock("jobs", "p&inner", async inner => {
            await inner.update("bob");
            for (const write of all(inner))
                statuses.push(await write().then(() => 0));
            await outer.delete("p&outer");
            for (const write of all(inner))
                statuses.push(await write().catch(error => error.status));
        }, { ttl: 1000, within: outer }), { ttl: 1000 });
        return statuses;""")
    equal(statuses, [0] * 5 + [412] * 5)
    equal([(e["key"], e["value"]) for e in json.loads(a.get(JOBS + "&prefix=p/"))["entries"]],
          [("p/3", "4")])
    page.close()


def test_holders_take_turns(w):
    holders = []

    def hold(client):
        for _ in range(3):
            token = lock(client, "turn")[0]
            holders.append(token)
            ask(client, f"turn&renew={token}")
            holders.append(token)
            ask(client, f"turn&unlock={token}", 204)

    rig.together(hold, set_up(w.guests[0])[1:] * 3)
    equal(holders, sorted(2 * list(set(holders))))
    equal(len(holders), 36)


def test_waiters_keep_their_order_across_gateways(w):
    def version():
        return json.loads(clients[0].get(JOBS + "&sync"))["version"]

    def wait(place):
        token = lock(clients[place % 2], "queue")[0]
        ask(clients[0], f"queue&unlock={token}", 204)
        return token

    clients, waiters = set_up(w.guests[0])[1:], []
    first = lock(clients[0], "queue")[0]
    before = version()
    for place in range(6):
        waiters.append(rig.later(wait, place))
        until(lambda: version() == before + len(waiters), "the commit of the waiter's ticket")
    ask(clients[0], f"queue&unlock={first}", 204)
    tokens = [waiter.result() for waiter in waiters]
    equal(tokens, sorted(tokens))


def test_a_lock_outlives_its_gateway(w):
    other, doomed = set_up(w.guests[0])[1], gateway(w.guests[0])
    kept = lock(doomed, "kept")[0]
    token, held_until = lock(doomed, "orphan", "ttl=3")
    doomed.process.signal("KILL")
    assert lock(other, "orphan")[0] > token
    assert time.monotonic() > held_until
    ask(other, f"kept&renew={kept}")


@in_browser
def test_a_page_stops_before_the_next_holder(w):
    _, a, b = set_up(w.guests[0])
    page = Page(a.url + "/metrics")
    page.run("window.withLock = (await import('/dmring.js')).withLock")
    token = page.run("return withLock('jobs', 'a&b', lock => lock.token, { ttl: 1000 })")
    assert lock(b, "a%26b", "wait=0&ttl=1000")[0] > token
    equal(page.run("return withLock('jobs', 'a&b', () => 0, { wait: 0 }).catch(e => e.status)"),
          409)

    def outlasts_its_ttl():
        """False if the machine has stalled"""
        return page.run("""return new Promise(resolve => {
            window.outcome = withLock("jobs", "page", lock => new Promise(stop => {
                window.lock = lock;
                lock.signal.onabort = stop;
                setTimeout(() => lock.held && resolve(true), 3500);
            }), { ttl: 3 }).catch(error => resolve(false) || error.message); })""")

    until(outlasts_its_ttl)
    a.process.signal("STOP")
    lock(b, "page")
    held = page.run("return lock.held")
    a.process.signal("CONT")
    equal(held, False)
    assert "lock is lost" in page.run("return outcome")
    page.close()


def test_the_gateway_reads_the_keepers_memory(w):
    keeper, *gateways = set_up(w.guests[0])

    def arenas(process):
        maps = w.guests[0].run(f"cat /proc/{process.pid}/maps").splitlines()
        return {(line.split()[1], line.split()[4]) for line in maps if "dmring-table" in line}

    for client in gateways:
        client.get(JOBS)
        until(lambda: arenas(client.process) & {("r--s", inode) for _, inode in arenas(keeper)})


def test_an_unknown_outcome_leaves_no_lock(w):
    keeper, a, _ = set_up(w.guests[0])
    hasty = gateway(w.guests[0], 1)

    def times_out():
        """False if the machine has stalled, and the gateway has sent nothing"""
        until(lambda: hasty.ask("GET", JOBS + "&sync", status=None).status == 200)
        keeper.signal("STOP")
        status = ask(hasty, "unsure&lock&ttl=1000", None).status
        keeper.signal("CONT")
        return status == 504

    until(times_out)
    a.get(JOBS + "&sync")
    lock(a, "unsure")
    hasty.process.stop()


def test_failing_keepers_are_named(w):
    guest = w.guests[0]
    keeper, a, b = set_up(guest)
    guest.run("cat /dev/zero >/run/jobs/filler 2>/dev/null", 1)
    until(lambda: a.ask("PUT", JOBS + "/big", "x" * 10000, status=None).status == 507)
    a.ask("PUT", JOBS + "/more", "v", status=507, text="No space left")
    has(str(a.status()["health"]["problems"]), "No space left")
    until(lambda: "the keeper on host 0 cannot write" in str(b.status()["health"]["problems"]))
    a.get(JOBS + "/more", status=404)
    guest.run("rm /run/jobs/filler")
    until(lambda: a.ask("PUT", JOBS + "/more", "v", status=None).status < 300)

    lock(a, "last")
    waiting = b.send(f"POST {JOBS}/last&lock&wait=1000 HTTP/1.0\r\n\r\n".encode())
    ask(b, "last&lock&wait=0", 409)
    b.process.stop()
    assert b"shutting down" in waiting.makefile("rb").read()

    hasty = gateway(guest, 1)
    until(lambda: hasty.ask("GET", JOBS + "/more", status=None).status == 200)
    keeper.stop()
    until(lambda: re.search(b"keeper.* host 0",
                            hasty.ask("PUT", JOBS + "/more", "v", status=503).body))
    for client in (a, hasty):
        client.process.stop()
