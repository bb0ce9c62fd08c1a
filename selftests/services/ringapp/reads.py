# SPDX-License-Identifier: GPL-2.0-only
"""run 3 reads [FILTER...]: table reads through HTTP, ringctl and Python see every earlier commit.

          host 1                 host 2                        host 3
    keeper, gateway      keeper, gateway, reader.py      keeper, gateway       table "kept"
            gateway              gateway, reader.py                            table "total"

Each read of "total" needs a round trip, so it waits for as long as a test cuts that ring.
"""

import contextlib
import json
import select
import sys
from types import SimpleNamespace

import ktap
import rig
from ktap import ROOT, equal, has, until

KEPT, TOTAL = "/kept/?table", "/total/?table"
READER = (f"env PYTHONPATH={ROOT}/ulib/python:{ROOT}/selftests/lib LD_LIBRARY_PATH={ROOT}/ulib "
          "/usr/bin/python3 -Bu selftests/services/ringapp/reader.py")
WAITING = 200   # reads; more than the gateway has workers for commits


def set_up():
    w = SimpleNamespace(hosts=[rig.Guest(node) for node in (1, 2, 3)])
    rig.ring("fleet", w.hosts)
    rig.ring("kept", w.hosts, "order safe")
    w.port = rig.ring("total", w.hosts[:2])

    w.keepers = [host.start("ringctl table keep kept /run/kept.db") for host in w.hosts[:2]]
    conf = w.hosts[2].secret("ring kept order safe\ntable kept keep /run/kept.db local-reads\n")
    w.keepers.append(w.hosts[2].start(f"ringctl table up {conf}"))
    for keeper in w.keepers:
        keeper.prints("kept in")
    w.hosts[0].start("ringctl table hold total local-reads").prints("holding")
    w.hosts[0].run("ringctl table put total k blue")

    w.one, w.two, w.three = rig.together(
        lambda host: host.gateway("fleet open table kept,total timeout 100"), w.hosts)
    return w


def put(gateway, key, value):
    """Returns the entry's ETag."""
    response = gateway.ask("PUT", f"{KEPT}/{key}", value, status=None)
    assert response.status in (201, 204), response.body
    return response.getheader("ETag")


def cut(w):
    return w.hosts[1].firewall(f"th dport {w.port} drop; th sport {w.port} drop")


@contextlib.contextmanager
def paused(process):
    process.signal("STOP")
    try:
        yield
    finally:
        process.signal("CONT")


def begin(gateway, method, path, body="", header="Accept: */*"):
    """Sends a request, and returns its socket."""
    return gateway.send(f"{method} {path} HTTP/1.0\r\n{header}\r\n"
                        f"Content-Length: {len(body)}\r\n\r\n{body}".encode())


def response_of(sock):
    with sock, sock.makefile() as stream:
        return stream.read()


def begin_reads(gateway, table, key):
    """Begins reads of each kind."""
    kinds = [("GET", f"{table}/{key}"), ("GET", f"{table}&prefix={key}"),
             ("GET", f"{table}/{key}&sync"),
             ("POST", table, json.dumps([{"op": "get", "key": key}]))]
    return [begin(gateway, *kinds[n % len(kinds)]) for n in range(WAITING)]


def first_event(gateway, query, kind):
    with contextlib.closing(gateway.events(KEPT + query)) as events:
        return events.json(kind)


def test_a_new_key_exists_on_every_host(w):
    for n in range(300):
        w.one.ask("PUT", f"{KEPT}/new/{n}", str(n), status=201)
        equal(int((w.two, w.three)[n % 2].get(f"{KEPT}/new/{n}")), n)


def test_every_kind_of_read_is_current(w):
    def values(entries):
        return [entry["value"] for entry in entries]

    def conditional(value, old, new):
        equal(w.two.get(KEPT + "/kind", headers={"If-None-Match": old}).decode(), value)

    def unchanged(value, old, new):
        w.two.get(KEPT + "/kind", headers={"If-None-Match": new}, status=304)

    def head(value, old, new):
        equal(w.two.ask("HEAD", KEPT + "/kind").getheader("ETag"), new)

    def listing(value, old, new):
        equal(values(json.loads(w.two.get(KEPT + "&prefix=kind"))["entries"]), [value])

    def transaction(value, old, new):
        ops = [{"op": "get", "key": "kind", "version": int(new.strip('"'))}]
        result = json.loads(w.two.ask("POST", KEPT, json.dumps(ops)).body)
        equal(values(result["results"]), [value])
        assert result["version"] >= ops[0]["version"]

    def condition(value, old, new):
        w.two.ask("PUT", KEPT + "/kind", "next", {"If-Match": new}, 204)

    def snapshot(value, old, new):
        equal(values(first_event(w.two, "&prefix=kind", "table")["entries"]), [value])

    def resumption(value, old, new):
        first_event(w.two, "&prefix=kind&after=" + new.strip('"'), "resumed")

    new = put(w.one, "kind", "first")
    for n, read in enumerate(
            [conditional, unchanged, head, listing, transaction, condition, snapshot,
             resumption] * 20):
        old, new = new, put(w.one, "kind", str(n))
        read(str(n), old, new)


def test_many_waiting_reads_delay_no_other_request(w):
    equal(w.two.get(TOTAL + "/k"), b"blue")
    with cut(w):
        waiting = begin_reads(w.two, TOTAL, "k")
        begin(w.two, "GET", TOTAL + "/k").close()
        put(w.two, "other", "table")
        equal(w.two.get(KEPT + "/other"), b"table")
        equal(w.two.get(TOTAL + "/k&local-reads"), b"blue")
        has(w.two.get(TOTAL + "&local-reads").decode(), '"value":"blue"')
        with contextlib.closing(w.two.events(TOTAL + "&local-reads")) as events:
            equal(events.json("table")["entries"][0]["value"], "blue")
        equal(select.select(waiting, [], [], 0)[0], [])

    for sock in waiting:
        has(response_of(sock), " 200 ", "blue")


def test_a_paused_keeper_serves_no_old_value(w):
    put(w.two, "paused", "before")
    with paused(w.keepers[1]):
        put(w.one, "paused", "meanwhile")
        waiting = begin_reads(w.two, KEPT, "paused")
        w.two.post("unrelated")
        equal(w.two.get(TOTAL + "/k"), b"blue")

    for sock in waiting:
        has(response_of(sock), " 200 ", "meanwhile")


def test_reads_time_out(w):
    gateway = w.hosts[1].gateway("total open timeout 0.3")
    until(lambda: gateway.ask("GET", TOTAL + "/k", status=None).status == 200)
    with cut(w):
        stream = begin(gateway, "GET", TOTAL, header="Accept: text/event-stream")
        for _ in range(2):
            for sock in begin_reads(gateway, TOTAL, "k"):
                has(response_of(sock), " 503 ", "the read timed out", "ringctl health")
        events = stream.recv(4096).decode()
        has(events, "event: stale", "the read timed out")
        assert "event: table" not in events, events

    with stream, stream.makefile() as lines:
        assert "event: table\n" in lines
    until(lambda: gateway.ask("GET", TOTAL + "/k", status=None).body == b"blue")
    gateway.process.stop()


def test_local_reads_applies_only_to_reads(w):
    w.one.ask("PUT", KEPT + "/k&local-reads", "v", status=400, text="does not apply")
    w.one.get(KEPT + "/k&local-reads&sync", status=400, text="exclude each other")


def run_reader(w, role):
    w.hosts[1].run(f"{READER} {role} {w.one.url} {w.port} {w.keepers[1].pid}")


def test_ringctl_is_current(w):
    run_reader(w, "commands")


def test_python_is_current(w):
    run_reader(w, "every_read")


def test_a_service_sees_the_commit_of_its_caller(w):
    server = w.hosts[1].start(f"{READER} server")
    w.one.sees("read")
    w.hosts[0].run(f"{READER} caller")
    server.signal("TERM")


def test_python_waits_are_interruptible(w):
    run_reader(w, "blocking_waits")


def test_asyncio_runs_while_reads_wait(w):
    run_reader(w, "asyncio_waits")


def test_asyncio_runs_beside_a_paused_keeper(w):
    run_reader(w, "asyncio_paused_keeper")


def test_greenlets_run_while_reads_wait(w):
    if w.hosts[1].run("/usr/bin/python3 -c 'import gevent' 2>&1; :"):
        raise ktap.Skip("gevent is not installed")
    run_reader(w, "gevent_waits")


sys.exit(ktap.run(ktap.select(), set_up()))
