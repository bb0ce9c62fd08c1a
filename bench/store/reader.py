# SPDX-License-Identifier: GPL-2.0-or-later
"""reader.py table-python|table-http RING get KEYS RATE MS: as store-bench, for these interfaces"""

import os
import random
import socket
import sys
import time
from collections.abc import Callable

VALUE = bytes(64)
Get = Callable[[bytes], object]


def open_table(ring: str) -> Get:
    import dmring

    return dmring.Table(ring).__getitem__


def open_gateway(ring: str) -> Get:
    """An HTTP library would take longer than the gateway."""
    gateway = socket.create_connection(("127.0.0.1", 7780))
    request = f"GET /{ring}/?table/%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode()

    def get(key: bytes) -> None:
        gateway.sendall(request % key)
        response = gateway.recv(4096)
        assert response.startswith(b"HTTP/1.1 200"), response
        while not response.endswith(VALUE):
            rest = gateway.recv(4096)
            assert rest, response
            response += rest

    return get


def run_back_to_back(get: Get, picks: list[bytes], end: int) -> int:
    count = 0
    while time.monotonic_ns() < end:
        for key in picks[count % len(picks):][:64]:
            get(key)
        count += 64

    return count


def run_paced(get: Get, picks: list[bytes], rate: float, end: int) -> int:
    arrival, finished, late, latencies = time.monotonic_ns(), 0, 0, list[int]()
    while (arrival := arrival + int(1e9 * random.expovariate(rate))) < end:
        key = picks[len(latencies) % len(picks)]
        if arrival + late >= finished:
            time.sleep(max(0, arrival - time.monotonic_ns()) / 1e9)
            late = time.monotonic_ns() - arrival

        get(key)
        finished = time.monotonic_ns()
        latencies.append(finished - arrival - late)

    print(*latencies, end=" ")
    return len(latencies)


def main(store: str, ring: str, _: str, keys: str, rate: str, ms: str) -> None:
    get = {"table-python": open_table, "table-http": open_gateway}[store](ring)
    picks = [b"entry/%010d" % random.randrange(int(keys)) for _ in range(1024)]

    get(picks[0])
    print("ready", flush=True)
    assert os.read(0, 1)

    begin = time.monotonic_ns()
    end = begin + int(ms) * 1_000_000
    if float(rate):
        count = run_paced(get, picks, float(rate), end)
    else:
        count = run_back_to_back(get, picks, end)
    print(count, time.monotonic_ns() - begin, flush=True)
    assert not os.read(0, 1)


main(*sys.argv[1:])
