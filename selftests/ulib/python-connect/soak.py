# SPDX-License-Identifier: LGPL-2.1-or-later
"""A long run through deploys. CALLS=N shortens it.

    the test --calls--> front --> middle --> back       all on uvloop, each replaced in turn
"""
import asyncio
import itertools
import os
import signal
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import dmring
from blocking import in_thread
from event_loop import connect
from ktap import ROOT, TIMEOUT, Skip, equal, note, until
from rig import is_served, needs, program, says, spawn

CALLS, BURST, CHAIN_DEPLOYS = int(os.environ.get("CALLS", 100000)), 500, 12
ROOT_SPAN = "f" * 16
CHAIN = {"front": "middle", "middle": "back", "back": None}
# A request is "NUMBER USER", or only a number. Each service adds the user that it has run as.
# It also writes a span to its file: trace, service, own ID and parent's ID. Three of four calls
# begin a trace.
SERVICE = """
    import asyncio, contextvars, os, signal
    from dmring import aio

    user, served = contextvars.ContextVar("user", default=b"anonymous"), 0
    context = contextvars.ContextVar("headers", default=None)
    spans = open(f"{spans}/{{os.getpid()}}", "w")

    def begin_span(headers):
        if "traceparent" in headers:
            _, trace, parent, _ = headers["traceparent"].split("-")
            span = f"{{os.getpid():08x}}{{served:08x}}"
            context.set({{"traceparent": f"00-{{trace}}-{{span}}-01"}})
            print(trace, {name!r}, span, parent, file=spans)

    async def call_next(ring, data):
        await asyncio.sleep(0)      # other requests set their contexts meanwhile
        return await ring.call({next!r}, data, headers=context.get())

    async def main():
        async def handler(request):
            global served
            served += 1
            assert request.deadline
            begin_span(request.headers)
            if name := request.data.partition(b" ")[2]:
                user.set(name)
            reply = await call_next(ring, request.data) if {next!r} else request.data
            return reply + b"," + user.get()

        stop = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
        async with aio.connect("news", messages=False) as ring:
            ring.serve({name!r}, handler, request=True)
            print(type(asyncio.get_running_loop()).__module__)
            await stop.wait()
        spans.close()
        print(served)

    asyncio.run(main())"""


def made_progress():
    signal.alarm(TIMEOUT)


class Chain:
    def __init__(self):
        self.spans = Path(tempfile.mkdtemp())
        self.processes = {name: self._start(name) for name in CHAIN}
        self.served = Counter()

    def deploy(self, name):
        new = self._start(name)
        self.stop(name)
        self.processes[name] = new

    def stop(self, name):
        self.processes[name].terminate()
        self.served[name] += int(self.processes[name].stdout.readline())
        equal(self.processes[name].wait(), 0)

    def _start(self, name):
        process = program(SERVICE.format(name=name, next=CHAIN[name], spans=self.spans),
                          uvloop=True)
        says(process, "uvloop")
        return process


async def call_chain(client, number):
    name = f"user{number}" if number % 3 else ""
    request = f"{number} {name}".strip()
    headers = {"traceparent": f"00-{number:032x}-{ROOT_SPAN}-01"} if number % 4 else None
    reply = await client.call("front", request, TIMEOUT, headers=headers)
    equal(reply.decode(), request + f",{name or 'anonymous'}" * len(CHAIN))


async def load_chain(chain):
    """Bursts go on during each deploy, and until there were enough of both. Returns their calls."""
    calls, names = 0, itertools.cycle(CHAIN)
    async with connect() as client:
        for deploys in range(1, CHAIN_DEPLOYS + 1):
            deploy = in_thread(chain.deploy, next(names))
            while not deploy.done() or calls < CALLS * deploys / CHAIN_DEPLOYS:
                await asyncio.gather(*(call_chain(client, calls + i) for i in range(BURST)))
                calls += BURST
                made_progress()
            deploy.result()
    return calls


def expect_chained(spans, parent):
    """spans: (service, ID, parent's ID) of one trace, in any order"""
    equal(sorted(span[0] for span in spans), sorted(CHAIN))
    for name in CHAIN:
        _, own, found = next(span for span in spans if span[0] == name)
        equal(found, parent)
        parent = own


def expect_traces(chain, calls):
    traces = defaultdict(list)
    for path in chain.spans.iterdir():
        for trace, *span in map(str.split, path.read_text().splitlines()):
            traces[int(trace, 16)].append(span)

    equal(traces.keys() ^ {number for number in range(calls) if number % 4}, set())
    for spans in traces.values():
        expect_chained(spans, ROOT_SPAN)
    return len(traces)


def test_a_chain_of_three_services():
    with asyncio.Runner(loop_factory=needs("uvloop").new_event_loop) as runner:
        chain = Chain()
        calls = runner.run(load_chain(chain))

    for name in CHAIN:
        chain.stop(name)
    equal(chain.served, dict.fromkeys(CHAIN, calls))
    made_progress()
    traces = expect_traces(chain, calls)
    note(f"{calls} calls through {CHAIN_DEPLOYS} deploys, and {traces} traces of three spans")


def test_the_opentelemetry_example():
    packages = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring"), "opentelemetry")
    if not packages.exists():
        raise Skip(f"{packages} is missing; run tools/setup check-all")

    def example(*words):
        return spawn(sys.executable, "-B", ROOT / "examples/tracing.py", "news", *words,
                     env={**os.environ, "PYTHONPATH": f"{os.environ['PYTHONPATH']}:{packages}"},
                     stdout=subprocess.PIPE)

    servers = [example("serve", *filter(None, names)) for names in CHAIN.items()]
    until(lambda: all(map(is_served, CHAIN)), "the services")
    client = example("call", "front")
    says(client, "HELLO")

    root, *spans = (process.stdout.readline().split() for process in (client, *servers))
    equal({span[2] for span in spans}, {root[2]})
    expect_chained([(span[0].rstrip(":"), span[4], span[6]) for span in spans], root[4])

    for server in servers:
        server.terminate()
    equal([process.wait() for process in (client, *servers)], [0] * 4)


def test_a_limited_service_survives_own_calls_without_context_and_deadline():
    def handle(data):
        return pool.submit(ring.call, "s", "nested").result() if data == b"outer" else data

    for of_connection, of_service in (1, None), (None, 1):
        with (ThreadPoolExecutor() as pool, dmring.connect("news") as client,
              dmring.connect("news", max_requests=of_connection) as ring):
            ring.serve("s", handle, max_requests=of_service)
            equal(in_thread(client.call, "s", "outer").result(10 + TIMEOUT), b"nested")
