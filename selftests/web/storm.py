# SPDX-License-Identifier: GPL-2.0-only
"""Requests while one of four applications is killed every 200 ms: two hosts, each every 400"""

import collections
import time

import rig
from rig import equal

CLIENTS = 16
KILLER = f"""bash -c '. {rig.ROOT}/selftests/nap.sh; trap "exit 0" TERM
    while :; do for port in 9001 9002; do
        nap 0.4; read -r pid </run/$port.pid && : >/run/$port.pid && kill -9 $pid
    done; done'"""


def ask(gateway, numbers):
    connection, results = gateway.connect(), []
    for number in numbers:
        method = "POST" if number % 5 == 0 else "GET"
        connection.request(method, f"/fleet/storm/{number}")
        response = connection.getresponse()
        text = response.read().decode()
        if response.status == 200:
            equal(text, f"{method} /{number} HTTP/1.1\r\n")
        else:
            assert response.status in (502, 503, 504) and text.startswith('service "storm": '), text
        results.append((method, response.status, number))
    return results


def test_applications_are_killed(w):
    total = 100000 if w.full else 600
    managers = [g.start(f"ringapp fleet offer storm at http://127.0.0.1:{port} -- tiny-app {port}")
                for g in w.guests for port in (9001, 9002)]
    gateways = [w.one, w.two]
    w.one.sees("storm", 4)
    killers = rig.together(lambda g: g.start(KILLER), w.guests)
    managers[0].says("signal 9")
    began = time.monotonic()
    results = sum(rig.together(lambda i: ask(gateways[i % 2], range(i, total, CLIENTS)),
                               range(CLIENTS)), [])
    took = time.monotonic() - began
    rig.together(rig.Process.stop, killers + managers)

    kills = sum(manager.output().count("signal 9") for manager in managers)
    counts = collections.Counter(f"{method} {status}" for method, status, _ in results)
    print(f"# {len(results)} requests in {took:.0f} s, {kills} kills: {dict(counts)}")
    runs = collections.Counter(word for g in w.guests for word in g.run("cat /run/posts").split())
    for method, status, number in results:
        if method == "POST":
            assert runs[f"/{number}"] in {200: [1], 503: [0]}.get(status, [0, 1]), (status, number)
    # the share depends on the machine's speed, and a short run has to pass on any
    assert kills and counts["GET 200"] >= (0.999 * total * 4 / 5 if w.full else 1)
