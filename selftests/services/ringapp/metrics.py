# SPDX-License-Identifier: GPL-2.0-only
"""The metrics of each service"""

import re
import urllib.parse

import rig
from ktap import equal, has, until
from services import CHUNKED, is_cut_off


def samples(gateway, name):
    """Returns the labels and the value of each sample."""
    return [(dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)) for labels, value
            in re.findall(rf"^{name}{{(.*)}} (\S+)$", gateway.get("/metrics").decode(), re.M)]


def requests(gateway):
    return {(labels["service"], labels["code"]): value
            for labels, value in samples(gateway, "ringapp_service_requests_total")}


def answer_with(gateway, status, service="/fleet/shop"):
    head = urllib.parse.quote(
        f"HTTP/1.1 {status} X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n", safe="")
    gateway.get(f"{service}/raw/{head}", status=status)


def test_requests_and_latency(w):
    gateway = w.guests[0].gateway()
    for status in (200, 200, 404, 500):
        answer_with(gateway, status)
    for number in range(5):
        gateway.get(f"/fleet/invented{number}/", status=503)
    gateway.get("/fleet/@host-2")
    equal(requests(gateway), {("shop", "200"): 2, ("shop", "404"): 1, ("shop", "500"): 1,
                              ("@unknown", "503"): 5})
    buckets = {float(labels["le"]): value for labels, value in samples(
        gateway, "ringapp_service_latency_seconds_bucket") if labels["service"] == "shop"}
    equal(list(buckets.values()), sorted(buckets.values()))
    equal((buckets[30], buckets[float("inf")]), (4, 4))
    total, = (value for labels, value in samples(gateway, "ringapp_service_latency_seconds_sum")
              if labels["service"] == "shop")
    assert max([0] + [le for le in buckets if buckets[le] < 4]) < total, (buckets, total)
    assert total <= 4 * min(le for le in buckets if buckets[le] == 4), (buckets, total)

    for status in range(430, 460):
        answer_with(gateway, status)
    codes = {code: n for (service, code), n in requests(gateway).items() if service == "shop"}
    equal((len(codes), codes["4xx"], sum(codes.values())), (25, 9, 34))
    gateway.process.stop()


def test_truncated_responses_are_errors(w):
    gateway = w.guests[0].gateway()
    for n in range(12):
        script = w.app.script(f"cut{n}", CHUNKED)
        response = gateway.open("GET", f"/fleet/shop/script/cut{n}")
        script.put(b"garbage\r\n")
        script.put(None)
        assert is_cut_off(response)
    has(str(gateway.status()["health"]["problems"]), "failed 12 of 12 requests")
    gateway.process.stop()


def test_gateways_that_share_a_port(w):
    first = w.guests[0].gateway()
    processes = [first.process, w.guests[0].gateway(port=first.port).process]
    seen = set()
    until(lambda: seen.add(samples(first, "ringapp_posted_total")[0][0]["pid"]) or len(seen) == 2)
    equal(seen, {str(process.pid) for process in processes})
    equal(samples(first, "dmring_up"), [({"ring": "fleet"}, 1)])
    rig.together(rig.Process.stop, processes)
