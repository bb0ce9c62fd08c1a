#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Distributed word count with asyncio.

count.py RING          serve word counts, and print the results that clients publish
count.py RING FILE…    count the words of all files concurrently, on the ring's servers"""
import asyncio
import errno
import signal
import sys

from dmring import aio


async def count(text: bytes) -> bytes:
    """The request handler"""
    return b"%d" % len(text.split())


async def serve(name: str) -> None:
    """Serve until SIGTERM, and finish the requests that have arrived"""
    async with aio.connect(name) as ring:
        loop = asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGTERM, lambda: loop.create_task(ring.drain()))
        ring.serve("count", count)

        while True:
            try:
                async for message in ring:
                    print(message.data.decode(), flush=True)
                return
            except OSError as gap:
                if gap.errno != errno.EOVERFLOW:
                    raise
                print(gap.strerror, file=sys.stderr)


async def ask(ring: aio.Ring, text: bytes) -> int:
    """Call the service, and retry if the server dies"""
    while True:
        try:
            return int(await ring.call("count", text, idempotent=True))
        except OSError as failed:
            if failed.errno not in (errno.EOWNERDEAD, errno.EHOSTDOWN):
                raise


async def words(ring: aio.Ring, path: str) -> None:
    """Count one file in chunks of whole lines"""
    pieces = []
    with open(path, "rb") as file:
        while lines := file.readlines(30000):
            pieces.append(ask(ring, b"".join(lines)))
    result = f"{sum(await asyncio.gather(*pieces))} {path}"
    print(result)
    await ring.send(result.encode())


async def main(name: str, paths: list[str]) -> None:
    """Run as a server if no files are given"""
    if not paths:
        return await serve(name)

    async with aio.connect(name, messages=False) as ring:
        await asyncio.gather(*(words(ring, path) for path in paths))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    try:
        asyncio.run(main(sys.argv[1], sys.argv[2:]))
    except OSError as error:
        sys.exit(f"count.py: {error}")
