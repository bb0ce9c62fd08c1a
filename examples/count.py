#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Distributed word count with asyncio.

count.py RING          serve word counts, and print the results that clients publish
count.py RING FILE…    count the words of all files concurrently, on the ring's servers"""
import asyncio
import signal
import sys
from contextlib import suppress

from dmring import CallOutcomeUnknown, aio


async def count(text: bytes) -> bytes:
    """The request handler"""
    return b"%d" % len(text.split())


def show(message: aio.Message) -> None:
    """The handler of the topic"""
    print(message.data.decode(), flush=True)


async def serve(name: str) -> None:
    """Serve until SIGTERM. Leaving "async with" finishes the requests that have arrived."""
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)

    async with aio.connect(name) as ring:
        await ring.subscribe("results", show)
        ring.serve("count", count)
        await stop.wait()


async def ask(ring: aio.Ring, text: bytes) -> int:
    """Call the service. Counting twice does no harm, so a lost reply is worth another try."""
    while True:
        with suppress(CallOutcomeUnknown):
            return int(await ring.call("count", text, idempotent=True))


async def words(ring: aio.Ring, path: str) -> None:
    """Count one file in chunks of whole lines"""
    pieces = []
    with open(path, "rb") as file:
        while lines := file.readlines(30000):
            pieces.append(ask(ring, b"".join(lines)))
    result = f"{sum(await asyncio.gather(*pieces))} {path}"
    print(result)
    await ring.publish("results", result)


async def main(name: str, paths: list[str]) -> None:
    """Run as a server if no files are given"""
    if not paths:
        return await serve(name)

    async with aio.connect(name) as ring:
        await asyncio.gather(*(words(ring, path) for path in paths))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    try:
        asyncio.run(main(sys.argv[1], sys.argv[2:]))
    except OSError as error:
        sys.exit(f"count.py: {error}")
