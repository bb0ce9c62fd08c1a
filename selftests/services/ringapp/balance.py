# SPDX-License-Identifier: GPL-2.0-only
"""Load balancing over three hosts, whose instances serve one request at a time

The tests judge the instances' shares. Rates and latencies are only printed.
"""

import collections
import contextlib
import functools
import itertools
import json
import select
import socket
import time
from urllib.parse import quote

import mock
import rig
from ktap import ROOT, equal, note, until

CLIENTS = 30
WORK = 0.02  # seconds for a request
ERROR = "HTTP/1.0 500 Broken\r\n\r\nbroken"
PYTHON = f"env PYTHONPATH={ROOT}/ulib/python LD_LIBRARY_PATH={ROOT}/ulib python3 -u -c"
SERVER = """
import dmring, sys, time
with dmring.Ring("fleet") as ring:
    ring.offer("plain")
    for request in ring:
        time.sleep(float(sys.argv[2]))
        ring.reply(request, sys.argv[1])"""
CALLERS = f"""
import concurrent.futures, dmring, json, time
def call(_):
    began = time.monotonic()
    return ring.call("plain", "", 100).decode(), began, time.monotonic()
with dmring.Ring("fleet") as ring:
    print(json.dumps(list(concurrent.futures.ThreadPoolExecutor({CLIENTS}).map(call, range(600)))))
"""


@contextlib.contextmanager
def instances(w, *seconds):
    apps = [mock.Application(work=each) for each in seconds]
    sidecars = [guest.start(f"ringapp fleet offer pool at {app.url}")
                for guest, app in zip(w.guests, apps)]
    w.one.sees("pool", len(apps))
    yield apps
    rig.together(rig.Process.stop, sidecars)
    w.one.sees("pool", 0)


def visit(client, path="/fleet/pool/job", body=None):
    """Returns the instance's port or else None, and when the request began and ended."""
    began = time.monotonic()
    response = client.ask("GET", path, body, status=None)
    assert response.status in (200, 504), response.body
    return int(response.body) if response.status == 200 else None, began, time.monotonic()


def load(visit_once, each=20):
    return sum(rig.together(lambda _: [visit_once() for _ in range(each)], range(CLIENTS)), [])


def shares(what, visits):
    """Returns the instances' fractions of the requests, in ascending order."""
    names, starts, ends = zip(*visits)
    times = sorted(end - start for start, end in zip(starts, ends))
    counts = sorted(collections.Counter(names).values())
    note(f"{what}: {counts}, {len(times) / (max(ends) - min(starts)):.0f} requests/s, "
         f"p99 {times[len(times) * 99 // 100]:.3f} s")
    return [count / len(visits) for count in counts]


def test_equal_instances(w):
    with instances(w, WORK):
        shares("one instance", load(lambda: visit(w.one), 10))
    with instances(w, WORK, WORK, WORK) as apps:
        fractions = shares("three instances", load(lambda: visit(w.one)))
        assert len(fractions) == 3 and fractions[0] >= 0.25
        equal({visit(w.one)[0] for _ in range(10)}, {apps[0].port})


def test_slow_instance(w):
    with instances(w, 10 * WORK, WORK, WORK) as apps:
        visits = load(lambda: visit(w.one))
        shares("ringapp", visits)
        assert sum(port == apps[0].port for port, *_ in visits) < 0.2 * len(visits)
        servers = "".join(f"server {rig.HERE}:{app.port};" for app in apps)
        front = w.guests[0].nginx(f"upstream all {{ least_conn; {servers} }}"
                                  "server { listen 80; location / { proxy_pass http://all; } }")
        shares("nginx with least_conn", load(lambda: visit(front, "/job")))
        front.process.stop()


def test_dmring_call(w):
    for seconds, lowest in (([WORK], (1, 1)), ([WORK] * 3, (0.25, 0.34)),
                            ([10 * WORK, WORK, WORK], (0, 0.2))):
        servers = [guest.start(f"{PYTHON} '{SERVER}' {guest.node} {each}")
                   for guest, each in zip(w.guests, seconds)]
        w.one.sees("plain", len(servers))
        visits = json.loads(w.guests[0].run(f"{PYTHON} '{CALLERS}'"))
        fractions = shares(f"servers that take {seconds} s", visits)
        assert len(fractions) == len(servers) and lowest[0] <= fractions[0] <= lowest[1]
        rig.together(lambda server: server.signal("KILL"), servers)
        w.one.sees("plain", 0)


def hang_and_recover(gateway, app, body):
    def has_its_share():
        return sum(port == app.port for port, *_ in load(once, 5)) >= CLIENTS * 5 / 4

    def is_probed_twice():
        visits.extend(load(once, 10))
        failures = sorted((start, end) for port, start, end in visits if not port)
        probes[:] = [f for f in failures if f[0] > min(end for _, end in failures)]
        return len(probes) >= 2

    once, visits, probes = functools.partial(visit, gateway, body=body), [], []
    with app.hanging():
        until(is_probed_twice)
    assert all(first[1] <= second[0] for first, second in zip(probes, probes[1:])), probes
    recovered = time.monotonic()
    until(has_its_share)
    note(f"{sum(not port for port, *_ in visits)} of {len(visits)} requests failed, {len(probes)} "
         f"of them probes; it had its share {time.monotonic() - recovered:.1f} s after recovering")


def test_hanging_instance(w):
    gateway = w.guests[0].gateway("fleet open timeout 3")
    with instances(w, WORK, WORK, WORK) as apps:
        for app, body in zip(apps, (None, None, bytes(100000))):
            hang_and_recover(gateway, app, body)
    with instances(w, WORK) as (last,):
        with last.hanging():
            equal(visit(gateway)[0], None)
        equal(visit(gateway)[0], last.port)
    gateway.process.stop()


def test_clients_that_give_up(w):
    """None waits for the gateway's timeout. The local instance would win each tie."""
    def is_avoided():
        with w.one.send(b"GET /fleet/pool/job HTTP/1.1\r\nHost: x\r\n\r\n") as sock:
            is_served = select.select([sock], [], [], 1.5)[0]
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1] + [0] * 7))
        served.append(bool(is_served))
        return served[-10:] == [True] * 10

    served = []
    with instances(w, WORK, WORK) as apps, apps[0].hanging():
        until(is_avoided)
    assert not all(served)


def test_instance_that_fails_fast(w):
    """Local or remote, with an error or without a response, and for uploads and HTTP/1.0"""
    def status():
        with w.one.send(b"POST /fleet/pool/job HTTP/1.%d\r\nHost: x\r\nConnection: close\r\n"
                        b"Content-Length: %d\r\n\r\n%s" % (minor, size, bytes(size))) as sock:
            response = sock.makefile("rb").read()
        assert b" 500 " not in response or b"broken" in response, response
        return int(response.split()[1])

    for index, failure, minor, size in ((0, ERROR, 1, 0), (1, ERROR, 0, 100000), (2, "", 1, 0)):
        with instances(w, WORK, WORK, WORK) as apps:
            apps[index].failure = failure
            results = sum(rig.together(lambda _: [status() for _ in range(30)], range(6)), [])
            equal(set(results), {200, 500 if failure else 502})
            assert results.count(200) >= 0.9 * len(results), collections.Counter(results)
            assert min(app.seen["/job"] for app in apps if app.failure is None) >= len(results) / 5
            apps[index].failure = None
            until(lambda: apps[index].port in {port for port, *_ in load(lambda: visit(w.one), 1)})


def test_tcp_instance_that_fails_fast(w):
    """It is on the gateway's host, so it would win each tie."""
    def served_by():
        with contextlib.suppress(ConnectionError):
            return visit(client, "/job")[0]

    apps, port = [mock.Application() for _ in w.guests], next(rig.numbers)
    sidecars = [guest.start(f"ringapp fleet offer db at tcp://{rig.HERE}:{app.port} grace 0.1")
                for guest, app in zip(w.guests, apps)]
    gateway = w.guests[0].gateway(f"fleet open grace 0.1 forward {w.one.addr}:{port} to db")
    gateway.sees("db", 3)
    client = rig.Client(w.one.addr, port)

    apps[0].failure = ""
    results = [served_by() for _ in range(100)]
    assert 0 < results.count(None) <= 10, results
    apps[0].failure = None
    until(lambda: [served_by() for _ in range(5)] == [apps[0].port] * 5)
    rig.together(rig.Process.stop, [*sidecars, gateway.process])


def test_bad_urls_with_ids_are_one_url(w):
    """So each other instance confirms the digest with its first error."""
    with instances(w, WORK):
        for n in range(5):
            w.one.get(f"/fleet/pool/raw/{quote(ERROR)}/f{n}?id={'x' * n}", status=500)
        digest = until(lambda: w.guests[0].run("ringctl status fleet").partition("errors ")[2])
        # Other sidecars compare this value, which comes from the CRC-32 of "GET/raw/HTTP//".
        assert digest.startswith("2c5a"), digest


def test_bad_urls_exclude_nobody(w):
    def visit_after_errors():
        for _ in range(4):
            w.one.get(f"/fleet/pool/raw/{quote(ERROR)}/{varies * next(numbers) * 'x'}", status=500)
        return visit(w.one)

    numbers = itertools.count()
    for varies in (False, True):
        with instances(w, *[5 * WORK] * 3):
            load(visit_after_errors, 2)
            fractions = shares("beside bad URLs", load(visit_after_errors, 3))
            assert len(fractions) == 3 and fractions[0] >= 0.15
