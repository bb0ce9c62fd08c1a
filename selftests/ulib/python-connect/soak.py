# SPDX-License-Identifier: LGPL-2.1-or-later
"""A long run through deploys. CALLS=N shortens it.

    the test --calls--> front --> middle --> back       all on uvloop, each replaced in turn
"""
import asyncio
import itertools
import os
import signal
from collections import Counter

from blocking import in_thread
from event_loop import connect
from ktap import TIMEOUT, equal, note
from rig import needs, program, says

CALLS, BURST, CHAIN_DEPLOYS = int(os.environ.get("CALLS", 100000)), 500, 12
CHAIN = {"front": "middle", "middle": "back", "back": None}
# A request is "NUMBER USER", or only a number. Each service adds the user that it has run as.
SERVICE = """
    import asyncio, contextvars, signal
    from dmring import aio

    user, served = contextvars.ContextVar("user", default=b"anonymous"), 0

    async def main():
        async def handler(request):
            global served
            served += 1
            assert request.deadline
            if name := request.data.partition(b" ")[2]:
                user.set(name)
            reply = await ring.call({next!r}, request.data) if {next!r} else request.data
            return reply + b"," + user.get()

        stop = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
        async with aio.connect("news", messages=False) as ring:
            ring.serve({name!r}, handler, request=True)
            print(type(asyncio.get_running_loop()).__module__)
            await stop.wait()
        print(served)

    asyncio.run(main())"""


def made_progress():
    signal.alarm(TIMEOUT)


class Chain:
    def __init__(self):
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
        process = program(SERVICE.format(name=name, next=CHAIN[name]), uvloop=True)
        says(process, "uvloop")
        return process


async def call_chain(client, number):
    name = f"user{number}" if number % 3 else ""
    request = f"{number} {name}".strip()
    reply = await client.call("front", request, TIMEOUT)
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


def test_a_chain_of_three_services():
    with asyncio.Runner(loop_factory=needs("uvloop").new_event_loop) as runner:
        chain = Chain()
        calls = runner.run(load_chain(chain))

    for name in CHAIN:
        chain.stop(name)
    equal(chain.served, dict.fromkeys(CHAIN, calls))
    note(f"{calls} calls through {CHAIN_DEPLOYS} deploys")
