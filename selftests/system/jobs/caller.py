# SPDX-License-Identifier: GPL-2.0-only
"""caller.py SERVICE LOOPS [SECONDS...]: calls the service with each line of stdin.

So many loops call at once, and take the timeouts in turn. It prints "OUTCOME ID" for each call.
"""

import asyncio
import itertools
import sys

import dmring
from dmring import aio

service, loops = sys.argv[1], int(sys.argv[2])
timeouts = itertools.cycle([float(word) for word in sys.argv[3:]] or [None])


async def call(ring: aio.Ring, request: str) -> str:
    try:
        await ring.call(service, request, next(timeouts))
    except dmring.CallError as error:
        return type(error).__name__
    return "replied"


async def main() -> None:
    async def loop() -> None:
        for request in requests:
            print(await call(ring, request), request.split()[0], flush=True)

    async with aio.connect("fleet") as ring:
        print("ready", flush=True)
        requests = iter(sys.stdin.readlines())
        await asyncio.gather(*(loop() for _ in range(loops)))


asyncio.run(main())
