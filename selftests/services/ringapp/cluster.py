# SPDX-License-Identifier: GPL-2.0-only
"""run 5 cluster [FILTER...]: what a gateway shows of the whole ring.
BROWSER_TESTS=only or none selects by the use of Chromium. SCREENSHOTS=DIRECTORY saves pictures.

    Chromium --> gateway (vm1) == ring "fleet" == vm2: a second gateway, callers
                                               == vm3: servers
                                               == vm4: callers
                                               == vm5: readers

Each host runs ringd. No ringapp runs on vm3 to vm5, and all calls are native unless noted.
"""

import contextlib
import json
import os
import re
import shlex
import subprocess
import sys
import time
import urllib.parse
from pathlib import Path
from types import SimpleNamespace

import browser
import ktap
import mock
import rig
from browser import Page, in_browser
from dashboard import colour, overflowing, says
from ktap import equal, has, note, until
from rig import OUT

PROMTOOL = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring"), "prometheus/usr/bin/promtool")
TOKEN = {"X-Dmring-Token": "secret"}
HOSTILE = '<img>"\\}&amp;'
ONE_IN_FOUR = "sh -c 'read n; [ $((n % 4)) = 0 ]'"
IDLE_CACHE = """import dmring, signal
prices = dmring.Cache("fleet", "prices", lambda item: "3")
prices.get("tea")
print("loaded", flush=True)
signal.pause()"""


def start_ringd(guest):
    guest.run("mkdir -p /run/dmring /run/state; umask 077; echo secret >/run/token")
    return guest.start(f"env DMRING_RUN_DIR=/run/dmring ringd -c {OUT}/conf -d /run/state")


def set_up():
    w = SimpleNamespace(hosts={node: rig.Guest(node) for node in range(1, 6)})
    (OUT / "conf").write_text(
        "ring fleet scope network insecure dead 30000 owner 4001 group 4100 mode 0662\n" +
        "".join(f"peer fleet node {g.node} addr {g.addr}:7700\n" for g in w.hosts.values()))
    w.ringds = dict(zip(w.hosts, rig.together(start_ringd, w.hosts.values())))
    for host in w.hosts.values():
        until(lambda: '"hosts":5' in host.run("ringctl -j ring show fleet; :"), "five hosts")

    w.one, w.two = (w.hosts[node].gateway("fleet token /run/token") for node in (1, 2))
    return w


@contextlib.contextmanager
def running(w, node, command):
    process = w.hosts[node].start(command)
    try:
        yield process
    finally:
        w.hosts[node].run(f"kill -KILL {process.pid}")


@contextlib.contextmanager
def serving(w, name, command):
    with running(w, 3, f"ringctl serve fleet parallel 1 service {shlex.quote(name)} {command}"):
        for host in w.hosts.values():
            until(lambda: name in [s["service"] for s in json.loads(
                host.run("ringctl -j service show fleet"))], f"the offer of {name}")
        yield


def calling(w, node, name):
    """Each call carries its number."""
    return running(w, node, "sh -c 'n=0; while sleep 0.05; do n=$((n + 1)); echo $n | "
                   f"ringctl call fleet service \"$0\"; done' {shlex.quote(name)}")


def call(w, node, name, count, words=""):
    """Returns the number of calls that have succeeded."""
    return w.hosts[node].run(f"""for n in $(seq {count}); do
        echo $n | ringctl call fleet service {shlex.quote(name)} {words} >/dev/null 2>&1 && echo ok
        done; :""").count("ok")


@contextlib.contextmanager
def subscribed(w, topic, words=""):
    def topics():
        return json.loads(w.hosts[5].run("ringctl -j topic show fleet"))

    until(lambda: not topics(), "the previous reader to leave")
    with running(w, 5, f"ringctl recv fleet topic {shlex.quote(topic)} {words}") as reader:
        until(topics, "the subscription")
        yield reader


def make_lag(w, reader, topic):
    reader.signal("STOP")
    w.hosts[4].run(f"seq 100 | ringctl send fleet topic {shlex.quote(topic)}")


def status(gateway):
    return json.loads(gateway.get("/?status", headers=TOKEN))


def service(all_, name):
    return next((s for s in all_["health"]["services"] if s["service"] == name), {})


def calls(gateway, name):
    return service(status(gateway), name).get("calls", {})


def host(all_, node):
    return next((h for h in (all_["cluster"] or {}).get("hosts", []) if h["node"] == node), {})


def total(gateways, metric, name, prefix="dmring_service", **wanted):
    """Like sum() in Prometheus"""
    result = 0
    for gateway in gateways:
        text = gateway.get("/metrics", headers=TOKEN).decode()
        for labels, value in re.findall(rf"^{prefix}_{metric}{{(.*)}} (\S+)$", text, re.M):
            found = {key: re.sub(r"\\(.)", r"\1", quoted)
                     for key, quoted in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels)}
            if found.items() >= {"service": name, **wanted}.items():
                result += float(value)
    return result


def check_metrics(gateway):
    assert PROMTOOL.exists(), f"{PROMTOOL} is missing; run, as root: tools/setup check-all"
    done = subprocess.run([PROMTOOL, "check", "metrics"], capture_output=True,
                          input=gateway.get("/metrics", headers=TOKEN))
    equal((done.returncode, done.stdout + done.stderr), (0, b""))


def test_metrics_equal_the_callers_counts(w):
    both = w.one, w.two
    with serving(w, "quarter", ONE_IN_FOUR), serving(w, "sleepy", "sleep 60"):
        equal([call(w, 1, "quarter", 8), call(w, 2, "quarter", 12)], [2, 3])
        equal([call(w, 2, "sleepy", 2, "timeout 100ms"), call(w, 1, "nobody", 1)], [0, 0])

    equal([total([gateway], "calls_total", "quarter") for gateway in both], [8, 12])
    equal(total(both, "errors_total", "quarter"), 15)
    equal(total(both, "errors_total", "quarter", kind="handler"), 15)
    equal(total(both, "latency_seconds_count", "quarter"), 20)
    equal(total(both, "latency_seconds_bucket", "quarter", le="+Inf"), 20)
    equal(total(both, "latency_seconds_bucket", "quarter", le="8e-06"), 0)
    assert 20 * 8e-6 < total(both, "latency_seconds_sum", "quarter") < 20 * 10

    equal(total(both, "timeouts_total", "sleepy"), 2)
    equal(total(both, "errors_total", "nobody", kind="no_server"), 1)


def test_invented_names_add_no_series(w):
    """More names than a host's table holds, of which the last is too long for an application"""
    def services(gateway):
        text = gateway.get("/metrics", headers=TOKEN).decode()
        names = set(re.findall(r'^dmring_\w*service_.*[{,]service="([^"]*)"', text, re.M))
        equal([name for name in names if name.endswith(".php") or name == "@other"], [])
        return names

    ktap.needs_users()
    ringwide = w.hosts[2].gateway(before="setpriv --reuid 4002 --regid 4100 --clear-groups")
    for name in [f"a{n}.php" for n in range(150)] + ["a" * 27 + ".php"]:
        w.one.get(f"/fleet/{name}/", headers=TOKEN, status=503)

    # A program's mistake is still named. It also shows that the survey is recent.
    call(w, 1, "misspelt", 5)
    for gateway in w.one, ringwide:
        until(lambda: "misspelt" in services(gateway), "the name of that call")

    rows = json.loads(w.hosts[1].run("ringctl -j top fleet"))["services"]
    equal([r for r in rows if ".php" in r["service"] or not r["service"]], [])
    ringwide.process.stop()


def test_a_service_that_is_down_fails_although_only_a_gateway_calls_it(w):
    with serving(w, "departed", "cat"):
        pass
    until(lambda: "departed" not in w.hosts[1].run("ringctl service show fleet"), "its end")

    for _ in range(3):
        w.one.get("/fleet/departed/", headers=TOKEN, status=503)
    equal(total([w.one], "errors_total", "departed", kind="no_server"), 3)


def test_http_requests_are_no_failed_calls(w):
    """A gateway looks for an HTTP application before it calls a native server."""
    with serving(w, "plain", "cat"), \
            running(w, 2, f"ringapp fleet offer app at {mock.Application().url}"):
        until(lambda: service(status(w.one), "app").get("state") == "serving")
        for name in ("plain", "app") * 10:
            w.one.get(f"/fleet/{name}/", headers=TOKEN)

        for name, protocol in (("plain", "native"), ("app", "http")):
            equal(total([w.one], "calls_total", name), 10)
            equal(total([w.one], "calls_total", name, protocol=protocol), 10)
            equal(total([w.one], "errors_total", name), 0)

        until(lambda: w.one.get("/fleet/plain/", headers=TOKEN) == b"" and
              calls(w.one, "plain").get("calls", 0) > 5)
        equal(calls(w.one, "plain")["failures"], 0)

        with running(w, 1, "sh -c 'while sleep 0.05; do curl -s --noproxy \"*\" "
                           f"-H \"X-Dmring-Token: secret\" {w.one.url}/fleet/plain/; done'"):
            def rows():
                report = json.loads(w.hosts[1].run("ringctl -j top fleet"))
                found = [s for s in report["services"] if s["service"].startswith("plain")]
                return any(s.get("calls_per_s", 0) >= 3 for s in found) and found

            equal([(s["service"], s.get("error")) for s in until(rows)], [("plain", None)])
            equal(re.findall(r'service "plain.*', w.hosts[1].run("ringctl health; :")), [])


def test_promtool_accepts_hostile_names(w):
    with serving(w, HOSTILE, "cat"):
        equal(call(w, 1, HOSTILE, 3), 3)
        w.one.get(f"/fleet/{urllib.parse.quote(HOSTILE)}/", headers=TOKEN)
        equal(total([w.one], "calls_total", HOSTILE), 4)

        check_metrics(w.one)


def test_failing_service(w):
    with serving(w, "flaky", ONE_IN_FOUR), calling(w, 4, "flaky"):
        def failing():
            now = status(w.one)
            return service(now, "flaky").get("calls", {}).get("rate") and \
                service(now, "flaky")["state"] == "failing" and now

        now = until(failing)
        equal(now["health"]["health"], "degraded")
        has(str(now["health"]["problems"]), 'service "flaky" failed')
        assert service(now, "flaky")["calls"]["errors"]["handler"] > 0
        equal(w.one.get("/?ready"), b"ready\n")


def test_slow_service(w):
    with serving(w, "slow", "sleep 0.3"), calling(w, 2, "slow"), calling(w, 4, "slow"):
        def slow():
            now = calls(w.one, "slow")
            return now.get("slow") and now["pending"] == 2 and "p50_us" in now and now

        now = until(slow)
        assert 262144 <= now["p50_us"] <= now["p99_us"] and 0 < now["rate"] < 7, now
        equal((now["failing"], now["failures"]), (False, 0))


def test_service_queue(w):
    with serving(w, "stuck", "sleep 60"):
        w.hosts[2].run("seq 500 | ringctl send fleet service stuck")
        until(lambda: 0 < calls(w.one, "stuck").get("backlog", 0) < 500)
        equal(total([w.two], "one_way_total", "stuck"), 500)
        equal(total([w.two], "jobs_waiting", "stuck"), 500)
        until(lambda: calls(w.one, "stuck").get("jobs_waiting") == 500)


def test_lists_of_a_host_without_ringapp(w):
    with subscribed(w, HOSTILE) as reader:
        five = until(lambda: (h := host(status(w.one), 5)).get("subscriptions") and h)
        equal([(s["topic"][:5], s["members"]) for s in five["subscriptions"]], [("<img>", 1)])
        assert reader.pid in [member["pid"] for member in five["members"]], five
        assert [link["node"] for link in five["links"] if link["out"] == "up"] == [1], five
        equal(re.findall(r'"(incarnation|have|carried\w*|sent|held|stats)":', json.dumps(five)), [])

        make_lag(w, reader, HOSTILE)
        lagging = until(lambda: status(w.one)["cluster"]["lagging"])
        assert (5, reader.pid) in [(m["node"], m["pid"]) for m in lagging], lagging


def test_stopped_top_is_no_lagging_reader(w):
    def lags():
        now = status(w.one)
        return [m["lag_ms"] for m in host(now, 4).get("members", [])
                if m["comm"] == "ringctl-top" and m["lag_ms"] > 1000] and now

    with running(w, 4, "env TERM=xterm script -qc 'exec ringctl top fleet' /dev/null"):
        pid = until(lambda: [m["pid"] for m in json.loads(w.hosts[4].run(
            "ringctl -j member show fleet")) if m["comm"] == "ringctl-top"])[0]
        try:
            w.hosts[4].run(f"kill -STOP {pid}")
            until(lambda: w.hosts[4].run("echo | ringctl send fleet topic any") == "" and lags())
            equal([m for m in until(lags)["cluster"]["lagging"] if m["node"] == 4], [])
        finally:
            w.hosts[4].run(f"kill -KILL {pid}")


def test_clients_see_only_what_they_may(w):
    """The users are the ring's owner, one of its group, and one who may only write."""
    ktap.needs_users()

    def get(uid, gid, path):
        return w.hosts[1].run(f"setpriv --reuid {uid} --regid {gid} --clear-groups "
                              f"curl -sf --noproxy '*' --unix-socket /run/checked http://x{path}")

    def seen_by(uid, gid):
        now = json.loads(get(uid, gid, "/?status"))
        lists = [host(now, node) for node in (1, 5)] if "cluster" in now else [{}, {}]
        lagging = (now.get("cluster") or {}).get("lagging", [])
        metrics = get(uid, gid, "/metrics")
        return {
            "members": "members" in lists[1],
            "own topics": "subscriptions" in lists[0],
            "other topics": "subscriptions" in lists[1],
            "lag": any(m["lag_ms"] is not None for m in lists[1].get("members", [])),
            "lagging": bool(lagging),
            "gaps": any("gaps" in reader for reader in lagging),
            "sums": "calls" in service(now, "guarded"),
            "metrics": bool(re.search(r"^dmring_\w*service_calls.*guarded", metrics, re.M)),
            "one host's calls": bool(re.search(r"^dmring_service_.*guarded", metrics, re.M)),
        }

    command = "sh -c 'umask 0; exec ringapp fleet check-clients listen /run/checked'"
    with running(w, 1, command) as gateway, serving(w, "guarded", "cat"), \
            subscribed(w, "news") as reader:
        make_lag(w, reader, "news")
        gateway.prints("is at")
        call(w, 1, "guarded", 1)
        until(lambda: all(seen_by(0, 0).values()), "root to see everything")

        shared = ["lagging", "sums", "metrics"]
        for uid, gid, wanted in ((4001, 4001, ["members", "own topics", *shared]),
                                 (4002, 4100, ["members", *shared]), (4003, 4003, [])):
            until(lambda: seen_by(0, 0)["members"])
            equal([what for what, seen in seen_by(uid, gid).items() if seen], wanted)


def test_unprivileged_gateway_has_the_sums(w):
    ktap.needs_users()
    gateway = w.hosts[1].gateway(before="setpriv --reuid 4002 --regid 4100 --clear-groups")

    with serving(w, "shaky", ONE_IN_FOUR), calling(w, 4, "shaky"):
        now = until(lambda: (c := calls(gateway, "shaky")).get("failing") and c.get("rate") and c)
        assert now["rate"] < 25 and now["errors"]["handler"] > 0, now
    equal(gateway.metric("dmring_service_stats_available"), 0)

    with subscribed(w, "news") as reader:
        make_lag(w, reader, "news")
        row = until(lambda: [m for m in status(gateway)["cluster"]["lagging"]
                             if (m["node"], m["pid"]) == (5, reader.pid)])[0]
        assert row["lag_ms"] in [250 << n for n in range(12)] and "backlog" not in row, row
    gateway.process.stop()


def test_unprivileged_gateway_has_ringwide_metrics(w):
    """The counters must not fall or jump when a host stops answering and returns."""
    ktap.needs_users()

    def count(metric="calls_total"):
        return total([gateway], metric, "wide", prefix="dmring_ringwide_service")

    with serving(w, "wide", ONE_IN_FOUR):
        gateway = w.hosts[1].gateway(before="setpriv --reuid 4002 --regid 4100 --clear-groups")
        equal([call(w, 2, "wide", 4), call(w, 4, "wide", 8)], [1, 2])
        until(lambda: count() == 12, "the calls of both hosts")
        equal((count("errors_total"), count("latency_seconds_count")), (9, 12))
        equal(total([gateway], "calls_total", "wide"), 0)
        check_metrics(gateway)

        with silent(w, 4):
            until(lambda: host(status(gateway), 4).get("answered") is False)
            equal(count(), 12)
        until(lambda: host(status(gateway), 4).get("answered"))
        equal(count(), 12)

        call(w, 4, "wide", 1)
        until(lambda: count() == 13, "a further call")
    gateway.process.stop()


def test_only_a_look_asks_other_hosts(w):
    """A rate needs two surveys. ringd would answer one of the first gateway before a later one."""
    gateway = w.hosts[1].gateway("fleet token /run/token")
    gateway.get("/metrics", headers=TOKEN)
    gateway.get("/?ready")

    with serving(w, "counted", "cat"):
        equal(call(w, 2, "counted", 1), 1)
        later = w.hosts[1].gateway("fleet token /run/token")
        until(lambda: "rate" in calls(later, "counted"))
        later.process.stop()

        assert "rate" not in calls(gateway, "counted")
        until(lambda: "rate" in calls(gateway, "counted"))
    gateway.process.stop()


@contextlib.contextmanager
def silent(w, node):
    w.ringds[node].signal("STOP")
    try:
        yield
    finally:
        w.ringds[node].signal("CONT")


def test_silent_host(w):
    with silent(w, 4):
        now = until(lambda: host(now := status(w.one), 4).get("answered") is False and now)
        equal((host(now, 4)["why"], "members" in host(now, 4)), ("silent", False))
    until(lambda: host(status(w.one), 4).get("answered"))


def capture(page, name):
    page.run("document.documentElement.style.overflow = 'hidden'")
    page.capture(f"{name}-phone", 380, 1500, "dark")
    page.capture(name, 1200, 1032)


@contextlib.contextmanager
def timing(what):
    began = time.monotonic()
    yield
    note(f"{what} is on the page after {time.monotonic() - began:.1f} s")


def open_page(w):
    page = Page(f"{w.one.url}/?token=secret")
    says(page, "#sources", "calls from all hosts")
    return page


@in_browser
def test_page_is_calm_at_first(w):
    """A new gateway has not run any check yet."""
    gateway = w.hosts[1].gateway("fleet token /run/token")
    page = Page(f"{gateway.url}/dmring.js")
    page.front().execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": """
        window.seen = "";
        new MutationObserver(() => { seen += document.getElementById("health")?.innerText; })
            .observe(document, { subtree: true, childList: true, attributes: true })"""})
    page.follow("/?token=secret")
    says(page, "#sources", "calls from all hosts")

    has(page.run("return seen"), "5 of 5 hosts up")
    assert "Not checked" not in page.run("return seen"), page.run("return seen")
    assert "proxy" not in page.text("#events").replace("is now this host's proxy", "")
    page.close()
    gateway.process.stop()


@in_browser
def test_page_shows_each_trouble(w):
    """Both services work well under load at first. Files on their host then change that."""
    search = "sh -c '[ ! -e /run/slow ] || sleep 0.3'"
    billing = "sh -c 'read n; [ ! -e /run/fail ] || [ $((n % 4)) = 0 ]'"
    page = open_page(w)

    with serving(w, "search", search), serving(w, "billing", billing), calling(w, 4, "search"), \
            calling(w, 2, "billing"), subscribed(w, "orders") as reader:
        says(page, "#health", "Healthy")
        until(lambda: all(re.search(rf"{name}\tserving\t[^\t]+\t[1-9][\d.]*\t0%",
                                    page.text("#services")) for name in ("search", "billing")))
        until(lambda: page.text("#links").count(" ms\t") == 5, "the round trips of all hosts")
        assert "–" not in page.text("#hosts"), page.text("#hosts")
        capture(page, "calm")

        with timing("the slow service"):
            w.hosts[3].run("touch /run/slow")
            says(page, "#services", "search\tslow")
        until(lambda: colour(page, "#services", "slow") == "amber")

        with timing("the failing service"):
            w.hosts[3].run("touch /run/fail")
            says(page, "#services", "billing\tfailing")
        says(page, "#health", "Degraded", 'service "billing" failed', "1 slow service")
        equal(colour(page, "#services", "failing"), "red")

        with timing("the lagging reader"):
            make_lag(w, reader, "orders")
            says(page, "#lagging", f"host 5\tringctl\t{reader.pid}")
        says(page, "#health", "1 lagging reader")
        capture(page, "trouble")

        with silent(w, 4):
            # ringd soon reports that host as dead.
            until(lambda: re.search(r"host 4\t(no answer|dead)\t0\t–", page.text("#hosts")))
            says(page, "#sources", "calls from 4 of 5 hosts")
            capture(page, "silent")
    page.close()


@in_browser
def test_page_lists_a_stuck_reader_but_no_idle_cache(w):
    """The cache's messages are the older ones, so it would be listed before the reader."""
    page = open_page(w)
    python = f"env PYTHONPATH={ktap.ROOT}/ulib/python LD_LIBRARY_PATH={ktap.ROOT}/ulib python3"

    with running(w, 3, f"{python} -c {shlex.quote(IDLE_CACHE)}") as cache:
        cache.prints("loaded")
        w.hosts[4].run("for t in prices other; do echo tea | ringctl send fleet topic $t; done")

        w.hosts[5].run("ringctl ring set fleet lag 500")
        with subscribed(w, "bulk") as reader:
            reader.signal("STOP")
            w.hosts[4].run("seq -f %060000g 300 | ringctl send fleet topic bulk")
            says(page, "#lagging", f"host 5\tringctl (misses messages)\t{reader.pid}")
            assert "python" not in page.text("#lagging"), page.text("#lagging")
            says(page, "#warnings", "1 lagging reader")
            capture(page, "stuck-reader")
        w.hosts[5].run("ringctl ring set fleet lag 0")

        until(lambda: page.run("return readers.hidden"), "no lagging reader")
        assert "lagging" not in page.text("#health"), page.text("#health")
    page.close()


@in_browser
def test_page_shows_a_service_with_a_slash(w):
    page = open_page(w)

    with serving(w, "orders/create", "false"), calling(w, 4, "orders/create"):
        says(page, "#services", "orders/create\tfailing")
        says(page, "#health", "Degraded", 'service "orders/create" failed')
        equal(page.run("return document.links.length"), 0)
    page.close()


@in_browser
def test_page_keeps_the_figures_in_view(w):
    name = "inventory_reservation_service_2"
    page = open_page(w)
    page.resize(390, 1500)

    with serving(w, name, ONE_IN_FOUR), calling(w, 4, name):
        says(page, "#services", f"{name}\tfailing", "calls/s", "p99")
        equal(overflowing(page), [])
        capture(page, "long-name")
    page.close()


@in_browser
def test_page_shows_rare_failures_steadily(w):
    """The pause between the calls is the input: it exceeds the window of the rates."""
    def fail_after(*pauses):
        for pause in pauses:
            time.sleep(pause)
            equal(call(w, 4, "rare", 1), 0)

    page = open_page(w)

    with serving(w, "rare", "false"):
        fail_after(0, 3, 3)
        says(page, "#services", "rare\tfailing")
        page.run("""window.seen = new Set();
            setInterval(() => seen.add(byName().cells[1].textContent), 100);
            const byName = () => [...document.querySelector("#services").rows].find(
                row => row.cells[0].textContent === "rare")""")

        fail_after(2, 2, 3, 5)
        equal(page.run("return [...seen]"), ["failing"])
        says(page, "#health", "Degraded", 'service "rare" failed')
    page.close()


@in_browser
def test_page_keeps_names_as_text(w):
    page = open_page(w)
    page.run("document.querySelectorAll('details').forEach(d => { d.open = true; })")

    with serving(w, HOSTILE, "false"), calling(w, 4, HOSTILE), subscribed(w, "<img src=x>&lt;"):
        says(page, "#services", f"{HOSTILE}\tfailing")
        says(page, "#problems", f'service "{HOSTILE}" failed')
        says(page, "#members", HOSTILE)
        says(page, "#subscriptions", "host 5\t1\ttopic\t<img src=x>&lt;")
        equal(page.run("return document.querySelectorAll('img').length"), 0)
        capture(page, "names")
    page.close()


if __name__ == "__main__":
    tests = {name: test for name, test in ktap.select().items() if browser.is_wanted(test)}
    sys.exit(ktap.run(tests, set_up()))
