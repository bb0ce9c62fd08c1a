# SPDX-License-Identifier: GPL-2.0-only
"""run 5 monitoring [FILTER...]: "ringctl health", "ringctl top", the dashboard and the metrics
agree, at the limits and with any bytes. The hosts are those of cluster.py.

SEED chooses the bytes. With WITHIN=10, a failing service must be named within 10 s.
"""

import contextlib
import json
import os
import random
import re
import shlex
import subprocess
import sys
import time
import unicodedata
import urllib.parse
from collections.abc import Callable, Iterator
from types import SimpleNamespace as World
from typing import Any

import ktap
import rig
from cluster import (TOKEN, call, calling, check_metrics, make_lag, running, service, serving,
                     set_up, silent, status, subscribed, total)
from ktap import equal, has, note, until
from pages import command_of

PYTHON = f"env PYTHONPATH={ktap.ROOT}/ulib/python LD_LIBRARY_PATH={ktap.ROOT}/ulib python3 -u"
READER = "setpriv --reuid 4002 --regid 4100 --clear-groups"
SERVICES_MAX = 1024
BIDI_CONTROLS = set("\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069")
# Pieces that some format treats specially. The kernel rejects the ASCII controls in names.
PIECES = [text.encode() for text in (
    '"', "\\", "\\n", "'", "<script>", "</td>", "&amp;", "{", "}", ",", "#", " ", "%s", "%n", "/",
    "@", ": ", "\u009b", "\u0085", "\u2028", "\u202e", "\u2066", "\ufeff", "é", "\U0001f600")]
PIECES += [b"\xff", b"\x9b", b"\xc3", b"\xe2\x80", b"\xc0\xaf", b"\xed\xa0\x80",
           b"\xf4\x90\x80\x80"]
ASCII_CONTROLS = [b"\x1b[2J", b"\n", b"\r", b"\x07", b"\x7f", b"\0"]


@contextlib.contextmanager
def program(w: World, node: int, source: str) -> Iterator[rig.Process]:
    """Runs @source with the connection "ring", and then keeps that open."""
    path = rig.OUT / f"program-{next(rig.numbers)}.py"
    path.write_text(f"import dmring, signal, time\nring = dmring.connect('fleet')\n{source}\n"
                    "print('ready')\nsignal.pause()\n")
    with running(w, node, f"{PYTHON} {path}") as process:
        yield process


def serve_and_call(prefix: str, count: int) -> str:
    """Each offer waits for all hosts, so threads make many at once."""
    return f"""
from concurrent.futures import ThreadPoolExecutor
names = [f'{prefix}-{{n}}' for n in range({count})]
with ThreadPoolExecutor(64) as pool:
    list(pool.map(lambda name: ring.serve(name, lambda data: data), names))
    list(pool.map(lambda name: ring.call(name, b''), names))"""


def call_in_vain(name: str, count: int) -> str:
    return f"""
for _ in range({count}):
    try:
        ring.call({name!r}, b'', timeout=0.2)
    except OSError:
        continue
    raise SystemExit('a call has succeeded')"""


def health(w: World, prefix: str = "") -> dict[str, Any]:
    return json.loads(w.hosts[1].run(f"{prefix} ringctl -j health fleet; :"))


def top(w: World, prefix: str = "") -> dict[str, Any]:
    return json.loads(w.hosts[1].run(f"{prefix} ringctl -j top fleet"))


def troubled(report: dict[str, Any]) -> list[str]:
    return [problem["name"] for problem in report["problems"] if problem["kind"] == "service"]


def views(w: World) -> dict[str, Callable[[], list[str]]]:
    """For each way to look, a function that returns the failing services"""
    return {
        "health": lambda: troubled(health(w)),
        "health --metrics": lambda: re.findall(r'^dmring_problem{.*"service",name="(.*)"} 1$',
                                               w.hosts[1].run("ringctl health --metrics"), re.M),
        "top": lambda: [s["service"] for s in top(w)["services"] if s["state"] == "failing"],
        "the dashboard": lambda: troubled(status(w.one)["health"]),
    }


def await_healthy(w: World) -> None:
    until(lambda: health(w)["health"] == status(w.one)["health"]["health"] == "healthy", "health")


def series(gateway: rig.Client) -> set[str]:
    lines = gateway.get("/metrics", headers=TOKEN).decode().splitlines()
    return {line.rpartition(" ")[0] for line in lines if not line.startswith("#")}


def test_first_look_has_the_whole_verdict(w: World) -> None:
    gateway = w.hosts[1].gateway("fleet token /run/token")
    now = status(gateway)
    equal((len(now["cluster"]["hosts"]), now["health"]["unchecked"]), (5, []))
    equal([event for event in now["events"] if event["event"] == "proxy" and
           not event.get("member")], [])
    gateway.process.stop()


def test_any_name_can_fail(w: World) -> None:
    """ringapp's internal names also have a "/" or an "@". None of these is an application."""
    names = ["/orders", "@orders", "orders/create"]
    source = f"""
for name in {names}:
    ring.serve(name, lambda data: 1 / 0)
while not time.sleep(0.2):
    for name in {names}:
        try:
            ring.call(name, b'')
        except dmring.HandlerError:
            pass"""

    with program(w, 3, "import logging\nlogging.disable()" + source):
        for view, failing in views(w).items():
            until(lambda: sorted(failing()) == names, view)

        rows = status(w.one)["health"]["services"]
        equal([(row["service"], row["label"], row["tone"], row["http"]) for row in rows[:3]],
              [(name, "failing", "bad", False) for name in names])
        has(w.hosts[1].run("ringctl health fleet", 1), "DEGRADED", 'service "orders/create" failed')
    await_healthy(w)


def test_rare_failures_are_steady(w: World) -> None:
    """Two hosts take turns, 3.1 s apart, so the last 6 s never have three calls."""
    began = time.monotonic()
    looks = []

    with serving(w, "rare", "test -e /run/repaired"):
        for number in range(5):
            time.sleep(max(0.0, began + 3.1 * number - time.monotonic()))
            equal(call(w, 2 + number % 2 * 2, "rare", 1), 0)
            if number == 2:
                for view, failing in views(w).items():
                    until(lambda: failing() == ["rare"], view)
            while number >= 2 and time.monotonic() < began + 3.1 * number + 2:
                looks += [views(w)[view]() for view in ("health", "the dashboard")]
                time.sleep(0.3)

        equal([look for look in looks + [views(w)["top"]()] if look != ["rare"]], [])
        has(health(w)["problems"][0]["cause"], 'service "rare" failed')

        # A success on any host ends the run of failures.
        w.hosts[3].run("touch /run/repaired")
        equal(call(w, 5, "rare", 1), 1)
        await_healthy(w)


def sum_of(w: World, counter: str) -> int:
    rows = json.loads(w.hosts[1].run("ringctl -s -j service show fleet"))
    return sum(row["stats"][counter] for row in rows if row.get("stats"))


def test_cancelled_calls_blame_no_server(w: World) -> None:
    callers = """
import threading
for _ in range(3):
    threading.Thread(target=ring.call, args=('patient', b''), kwargs={'timeout': 600}).start()"""

    with program(w, 3, "ring.serve('patient', lambda data: time.sleep(600))") as server:
        server.prints("ready")
        with program(w, 1, callers):
            until(lambda: sum_of(w, "pending") == 3, "three calls")
        until(lambda: sum_of(w, "recent_failures") == 3, "their cancellation")
        await_healthy(w)


def test_failures_outlast_a_pause(w: World) -> None:
    """Bursts of calls are too short for a run of failures. "late" has only lacked a server."""
    with program(w, 1, call_in_vain("late", 3)) as caller:
        caller.prints("ready")

    with serving(w, "late", "cat"), serving(w, "nightly", "false"):
        with program(w, 1, call_in_vain("nightly", 3)) as caller:
            caller.prints("ready")
        until(lambda: not sum_of(w, "recent_calls"), "the calls to be no longer recent", pause=0.5)

        for view, failing in views(w).items():
            until(lambda: failing() == ["nightly"], view)
        equal([total([w.one], "failing", name) for name in ("late", "nightly")], [0, 1])

    await_healthy(w)
    equal(views(w)["top"](), [])


def test_gateway_metrics_have_the_judgement(w: World) -> None:
    with serving(w, "broken", "false"), serving(w, "working", "cat"):
        until(lambda: call(w, 1, "broken", 3) == 0 and total([w.one], "failing", "broken"))
        equal((call(w, 1, "working", 1), total([w.one], "failing", "working")), (1, 0))
    until(lambda: not total([w.one], "failing", "broken"), "the end of the failure")


def test_idle_cache_is_no_problem(w: World) -> None:
    def lag_of_cache() -> int:
        members = json.loads(w.hosts[5].run("ringctl -j member show fleet"))
        return max(m["lag_ms"] for m in members if m["pid"] == cache.pid)

    def lagging() -> list[list[int]]:
        return [[reader["pid"] for reader in readers]
                for readers in (top(w)["readers"], status(w.one)["cluster"]["lagging"])]

    with subscribed(w, "keys", "lossy") as cache, \
            running(w, 5, "ringctl recv fleet topic later") as stuck:
        until(lambda: "later" in w.hosts[5].run("ringctl topic show fleet"), "the subscription")
        make_lag(w, cache, "keys")
        until(lambda: lag_of_cache() > 250, "the cache's lag")

        make_lag(w, stuck, "later")
        until(lambda: lagging() == [[stuck.pid]] * 2, "only the stuck reader")
        equal(status(w.one)["health"]["warnings"], ["1 lagging reader"])


def test_status_text_is_no_report(w: World) -> None:
    source = """
import ctypes
lib, member = ctypes.CDLL('libdmring.so'), ctypes.c_void_p()
assert not lib.dmring_attach(ctypes.byref(member), b'fleet', None)
assert not lib.dmring_status_set(member, 3, 50, b'backup: down to 3 files')"""

    await_healthy(w)
    with program(w, 3, source), running(w, 3, "ringapp fleet offer shop at http://127.0.0.1:1"):
        now = until(lambda: len((now := status(w.one))["status"]) == 2 and now, "both statuses")
        equal({row["text"].partition(":")[0]: "manager" in row for row in now["status"]},
              {"backup": False, "shop": True})
        equal(service(now, "backup"), {})
        assert "backup" not in troubled(now["health"]) + troubled(health(w))
    until(lambda: not status(w.one)["status"], "the end of both statuses")


def test_status_text_hides_no_failure(w: World) -> None:
    """The text has the form of a sidecar's report."""
    source = """
import ctypes
lib, member = ctypes.CDLL('libdmring.so'), ctypes.c_void_p()
assert not lib.dmring_attach(ctypes.byref(member), b'fleet', None)
assert not lib.dmring_status_set(member, 1, 0, b'ledger: starting')"""

    with program(w, 3, source):
        until(lambda: service(status(w.one), "ledger").get("state") == "starting", "the status")
        with calling(w, 2, "ledger"):
            for view, failing in views(w).items():
                until(lambda: failing() == ["ledger"], view)
    await_healthy(w)


def test_page_cannot_report_as_a_sidecar(w: World) -> None:
    gateway = w.hosts[1].gateway()
    command = command_of(gateway, events := gateway.events("/fleet?page"))

    command({"op": "status", "state": 3, "progress": 50, "text": "backup: down to 3 files"})
    command({"op": "status", "state": 3, "text": "backup: down: no disk"}, status=None,
            text="reserved for a sidecar's report")
    equal([row["text"] for row in gateway.status()["status"] if "backup" in row["text"]],
          ["backup: down to 3 files"])
    events.close()
    gateway.process.stop()


def test_silent_host_is_never_healthy(w: World) -> None:
    """ringd reports the host as a problem only after a while."""
    await_healthy(w)
    with silent(w, 4):
        for look in (lambda: health(w), lambda: status(w.one)["health"]):
            report = until(lambda: (report := look())["unknown"] and report, "the failed check")
            equal(report["health"], "degraded" if report["problems"] else "unknown")
            has(report["unknown"][0]["text"], "cannot check the calls and readers of")
    await_healthy(w)


def hostile(rng: random.Random, pieces: list[bytes], size: int) -> bytes:
    """It may end within a character."""
    return b"".join(rng.choice(pieces) if rng.random() < 0.8 else bytes([rng.randrange(128, 256)])
                    for _ in range(rng.randint(2, size // 2)))[:size]


def check_text(what: str, output: bytes) -> str:
    text = output.decode()
    equal((what, [c for c in text if c in BIDI_CONTROLS or
                  (unicodedata.category(c) in ("Cc", "Zl", "Zp") and c != "\n")]), (what, []))
    return text


def check_json(what: str, output: bytes) -> Any:
    """A program that prints a decoded string is safe too."""
    value = json.loads(check_text(what, output))
    equal((what, re.findall(r"\\[bfnrtu]", json.dumps(value, ensure_ascii=False).replace(
        "\\\\", ""))), (what, []))
    return value


def ringctl(w: World, words: str, node: int = 1) -> bytes:
    return subprocess.run(w.hosts[node].command(f"ringctl {words}"), stdout=subprocess.PIPE).stdout


def check_every_format(w: World, names: list[bytes]) -> None:
    for words in ("health", "top fleet", "status fleet", "-s service show fleet",
                  "-s service show fleet all-hosts", "member show fleet all-hosts",
                  "topic show fleet all-hosts"):
        check_text(words, ringctl(w, words))
        check_json(words, ringctl(w, f"-j {words} 2>/dev/null"))

    check_json("?status", w.one.get("/?status", headers=TOKEN))
    for metrics in w.one.get("/metrics", headers=TOKEN), ringctl(w, "health --metrics"):
        samples = [line.rpartition(" ")[0] for line in check_text("metrics", metrics).splitlines()
                   if not line.startswith("#")]
        equal(len(samples), len(set(samples)))
        check_metrics(World(get=lambda *_, **__: metrics))

    # The only HTML is the dashboard's constant page. A response that quotes a name is never HTML.
    for name in names:
        path = f"/fleet/{urllib.parse.quote(b'no' + name[:20], safe='')}/"
        response = w.one.ask("GET", path, headers=TOKEN, status=None)
        has(response.headers["Content-Type"], "text/plain")
        check_text(path, response.body)


def test_any_bytes_stay_text(w: World) -> None:
    """Some names differ only in unprintable bytes, so they have the same text."""
    seed = int(os.environ.get("SEED", 1))
    rng = random.Random(seed)
    note(f"SEED={seed}")
    names = list({b"s" + hostile(rng, PIECES, rng.choice((12, 30, 60))) for _ in range(40)})
    topics = [hostile(rng, PIECES + ASCII_CONTROLS, 60) for _ in range(20)]
    statuses = [hostile(rng, PIECES, 20) + b": restarting: " + hostile(rng, PIECES, 25)
                for _ in range(5)]
    headers = b"".join(b"h%d: a%sz\n" % (n, hostile(rng, PIECES, 40)) for n in range(10))

    # A server that never reads makes each call fail at its timeout.
    source = f"""
import ctypes
from ctypes import byref, c_size_t as size
lib = ctypes.CDLL('libdmring.so')
def attach():
    member = ctypes.c_void_p()
    assert not lib.dmring_connect(byref(member), b'fleet', None, -1)
    return member
ctypes.CDLL(None).prctl(15, {hostile(rng, PIECES + ASCII_CONTROLS[:-1], 15)!r})
server, client = attach(), attach()
for name in {names}:
    assert not lib.dmring_offer(server, name, byref(ctypes.c_uint32())), name
for topic in {topics}:
    assert not lib.dmring_subscribe(server, topic, size(len(topic)), 0), topic
for text in {statuses}:
    assert not lib.dmring_status_set(attach(), 4, 9, text), text
print('ready')
while True:
    for name in {names}:
        lib.dmring_call(client, name, b'', size(0), None, size(0), 1)
    for topic in {topics}:
        assert not lib.dmring_publish_with(client, topic, size(len(topic)), b'x', size(1), -1,
                                           {headers!r})
    time.sleep(0.3)"""

    twin = "ringctl serve fleet service $'twin\\x{}' false"
    with program(w, 1, source) as process, running(w, 3, twin.format("fe")), \
            running(w, 3, twin.format("ff")):
        process.prints("ready")
        until(lambda: w.one.ask("GET", "/fleet/twin%FE/", headers=TOKEN, status=None) and
              w.one.ask("GET", "/fleet/twin%FF/", headers=TOKEN, status=None) and
              service(status(w.one), "twin?").get("servers") == 2, "both servers")
        until(lambda: len(views(w)["top"]()) > len(names) / 2, "the failures")
        check_every_format(w, names)

        check_text("recv", ringctl(w, "recv fleet prefix '' label headers count 20", 2)
                   .replace(b"\tx\n", b"\n"))
        for line in ringctl(w, "recv fleet prefix '' json count 20", 2).splitlines():
            equal(len(json.loads(line.decode())["headers"]), 10)


def test_limits(w: World) -> None:
    """Each service has been called, and ringapp has one name on each of two hosts."""
    def fill(node: int) -> str:
        return serve_and_call(f"service-{node}", SERVICES_MAX - (node <= 3))

    def seconds_until_named(view: str) -> float:
        until(lambda: looks[view]() == ["planted"], view, pause=0.5)
        return time.monotonic() - began

    await_healthy(w)
    looks = {view: look for view, look in views(w).items() if view != "health --metrics"}
    with contextlib.ExitStack() as stack:
        for process in [stack.enter_context(program(w, node, fill(node))) for node in w.hosts]:
            process.prints("ready")
        stack.enter_context(serving(w, "planted", "false"))
        has(w.hosts[3].run("ringctl serve fleet service more cat", 1), str(SERVICES_MAX))
        await_healthy(w)

        loop = "while sleep 0.2; do echo | ringctl call fleet service planted; done"
        began = time.monotonic()
        stack.enter_context(running(w, 2, f"sh -c {shlex.quote(loop)}"))
        times = rig.together(seconds_until_named, looks)
        for view, seconds in zip(looks, times):
            note(f"{view} names the service after {seconds:.1f} s")

        count = 5 * SERVICES_MAX - 2
        report = until(lambda: (r := top(w)) and all(h["answered"] for h in r["hosts"]) and r)
        equal((sum(s["servers"] for s in report["services"]), report["notes"]), (count, []))
        has(status(w.one)["health"]["tally"], f"{count - 1} of {count} services serving")
        until(lambda: w.hosts[1].run("ringctl service show fleet all-hosts; :").count(" service-")
              == count - 1, "the lists of all hosts")

        ktap.needs_users()
        until(lambda: troubled(health(w, READER)) == ["planted"], "the verdict for a reader")
    assert max(times) <= float(os.environ.get("WITHIN", "inf")), times


def test_metrics_return_to_their_size(w: World) -> None:
    """The second gateway has the ring-wide metrics. Names of earlier tests may leave too."""
    def ask_for_unknown_paths(numbers: range) -> None:
        with contextlib.closing(w.one.connect()) as connection:
            for number in numbers:
                connection.request("GET", f"/fleet/a{number}.php/", headers=TOKEN)
                response = connection.getresponse()
                equal((response.status, bool(response.read())), (503, True))

    def new_series(gateway: rig.Client) -> set[str]:
        return {name for name in series(gateway) - before[gateway] if "service=" in name}

    ktap.needs_users()
    wide = w.hosts[2].gateway(before=READER)
    ask_for_unknown_paths(range(1))
    before = {gateway: series(gateway) for gateway in (w.one, wide)}

    rig.together(ask_for_unknown_paths, [range(n, 10000, 8) for n in range(8)])
    for gateway in before:
        equal(new_series(gateway), set())
        check_metrics(gateway)

    for batch in range(4):
        with program(w, 1, serve_and_call(f"brief-{batch}", 1000)) as process:
            process.prints("ready")
            w.one.get(f"/fleet/brief-{batch}-0/", headers=TOKEN)
        until(lambda: "brief" not in w.hosts[1].run("ringctl service show fleet"), "the withdrawal")

    for gateway in before:
        grown = len(until(lambda: new_series(gateway), "the recent names"))
        check_metrics(gateway)
        note(f"{len(before[gateway])} series, and {grown} more after the calls")

    # The scrapes are large until the names have been idle for 66 s.
    for gateway in before:
        until(lambda: not new_series(gateway), "the names to leave", 66 + ktap.TIMEOUT, pause=10)
        check_metrics(gateway)
        note(f"{len(series(gateway))} series in the end")
    wide.process.stop()


sys.exit(ktap.run(ktap.select(), set_up()))
