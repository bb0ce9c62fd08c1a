# SPDX-License-Identifier: GPL-2.0-only
"""run 3 outage [DIRECTORY]: the dashboard of a ring with ringd and functions, while things fail.
A screenshot of each state is saved in DIRECTORY.

    Chromium --> gateway (vm1) == ring "fleet" == vm2: shop, search
                                               == vm3: shop, billing, the function "mailer"
"""

import json
import sys
from pathlib import Path
from types import SimpleNamespace

import mock
import ktap
import rig
from browser import Page
from dashboard import colour, says
from metrics import answer_with
from ktap import equal, until
from rig import OUT

RUN_DIR = "env DMRING_RUN_DIR=/run/dmring"


def start_ringd(guest):
    """Functions need a configuration file that only root can replace."""
    guest.run(f"""set -e; mkdir -p /run/bin /run/dmring /run/state
        install -m 644 {OUT}/conf /run/fleet.conf
        cp ctl/ringctl services/ringd/ringd services/ringapp/ringapp /run/bin
        cp services/tables/cli/ringctl-table /run/bin
        cd services/functions; cp ringctl-run ringd-functions ringd-agent ringd-guard /run/bin""")
    return guest.start(f"{RUN_DIR} /run/bin/ringd -c /run/fleet.conf -d /run/state")


def ringctl(w, words):
    return w.hosts[0].run(f"/run/bin/ringctl {words}")


def set_up():
    w = SimpleNamespace(hosts=[rig.Guest(node) for node in (1, 2, 3)], app=mock.Application())
    (OUT / "conf").write_text(
        "ring fleet scope network insecure order total functions quorum dynamic dead 10000\n" +
        "".join(f"peer fleet node {g.node} addr {g.addr}:7700\n" for g in w.hosts))
    w.ringds = rig.together(start_ringd, w.hosts)
    until(lambda: ringctl(w, "run fleet -j hosts 2>&1; :").count('"role"') == 3, "agents", 600)
    ringctl(w, "run fleet mailer hosts 3 user root -- sleep 9999")
    for node, name in ((3, "shop"), (3, "billing"), (2, "shop"), (2, "search")):
        w.hosts[node - 1].start(f"ringapp fleet offer {name} at {w.app.url}").prints("serving")
    w.gateway = w.hosts[0].gateway()
    w.page = Page(w.gateway.url)
    return w


def capture(w, name):
    if len(sys.argv) > 1:
        Path(sys.argv[1]).mkdir(parents=True, exist_ok=True)
        w.page.screenshot(Path(sys.argv[1], f"{name}-phone.png"), 380, 1500, "dark")
        w.page.screenshot(Path(sys.argv[1], f"{name}.png"), 1200, 1350)


def agrees_with_ringctl(w, verdict):
    """The dashboard has the verdict and each problem of "ringctl health"."""
    def agrees():
        report = json.loads(ringctl(w, "-j health fleet; :"))
        shown = w.gateway.status()["health"]
        subjects = [{(p["kind"], p["name"].replace("host ", "vm")) for p in each["problems"]}
                    for each in (report, shown)]
        return report["health"] == shown["health"] == verdict and subjects[0] <= subjects[1]

    until(agrees, f"ringctl and the dashboard to say {verdict}")
    says(w.page, "#verdict", verdict.capitalize())


def test_healthy(w):
    says(w.page, "#health", "Healthy", "3 of 3 hosts up", "3 of 3 services serving")
    for name in ("shop", "search", "shop", "billing") * 10:
        w.gateway.get(f"/fleet/{name}/")
    says(w.page, "#services", "shop\tserving\tvm2, vm3\t", "\t20\t0%")
    says(w.page, "#instances", "mailer\t1\tvm3\trunning")
    agrees_with_ringctl(w, "healthy")
    until(lambda: w.gateway.status()["health"]["unchecked"] == [], "all checks to run")
    assert "fleet.run" not in json.dumps(w.gateway.status())
    capture(w, "healthy")


def sees_crash_loop(gateway):
    return "crash loop" in json.dumps(gateway.status()["health"]["problems"])


def test_crash_loop(w):
    """This program serves most of the time, so a single status rarely shows its loop."""
    manager = w.hosts[1].start("ringapp fleet offer reports at http://127.0.0.1:8000 -- "
                               "timeout 3 busybox httpd -f -p 127.0.0.1:8000")
    says(w.page, "#health", "Degraded", '"reports" is in a crash loop on vm2')
    capture(w, "crash-loop")
    late = w.hosts[0].gateway()  # it has not seen the first restarts
    until(lambda: sees_crash_loop(late))
    for _ in range(2):
        manager.prints("reports: serving", manager.output().count("reports: serving") + 1)
        equal([sees_crash_loop(w.gateway), sees_crash_loop(late)], [True, True])
    late.process.stop()
    manager.stop()
    ringctl(w, "run fleet broken user root -- false")
    says(w.page, "#health", 'function "broken" has', "exit status 1")
    capture(w, "function-crash-loop")
    ringctl(w, "run fleet del broken")
    agrees_with_ringctl(w, "healthy")


def test_dead_host(w):
    """No page is open when the host dies."""
    w.page.close()
    rig.order("power_off 3")
    until(lambda: '"state":"away"' in ringctl(w, "-j health fleet; :"), "ringd to notice")
    w.page = Page(w.gateway.url)
    says(w.page, "#health", "vm3 is dead", "2 of 3 hosts up",
         'service "billing" is missing: it was lost with vm3',
         'function "mailer" has 0 of 1 instances running')
    says(w.page, "#services", "billing\tmissing\tvm3 (lost)", "shop\treduced\tvm2, vm3 (lost)")
    says(w.page, "#hosts", "vm3\tdead")
    assert b'dmring_host_problem{ring="fleet",node="3"} 1' in w.gateway.get("/metrics")
    equal([colour(w.page, "#hosts", "dead"), colour(w.page, "#services", "missing")], ["red"] * 2)
    agrees_with_ringctl(w, "unavailable")
    says(w.page, "#instances", "pending")
    capture(w, "missing-function")
    ringctl(w, "run fleet mailer user root -- sleep 9999")
    says(w.page, "#instances", "running")
    agrees_with_ringctl(w, "degraded")
    capture(w, "dead-host")


def test_host_returns_without_its_services(w):
    rig.order("boot 3")
    start_ringd(w.hosts[2])
    says(w.page, "#health", "3 of 3 hosts up", 'service "billing" is missing')
    until(lambda: "vm3 is" not in w.page.text("#health") and "agent" not in w.page.text("#health"))
    capture(w, "missing-service")
    for name in ("billing", "shop"):
        w.hosts[0].start(f"ringapp fleet offer {name} at {w.app.url}")
    says(w.page, "#services", "billing\tserving\tvm1\t", "shop\tserving\tvm1, vm2\t")
    agrees_with_ringctl(w, "healthy")


def test_ringd_hangs(w):
    w.ringds[0].signal("STOP")
    says(w.page, "#health", "this host cannot take part in a view change")
    w.gateway.get("/fleet/billing/")
    w.ringds[0].signal("CONT")


def test_failing_requests(w):
    for status in (200, 200, 200, 503) * 25:
        answer_with(w.gateway, status, "/fleet/search")
    says(w.page, "#health", "Degraded", 'service "search" failed 25 of')
    equal(colour(w.page, "#services", "failing"), "red")
    capture(w, "failing")


sys.exit(ktap.run(ktap.find(), set_up()))
