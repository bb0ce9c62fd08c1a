# SPDX-License-Identifier: GPL-2.0-only
"""The roles of python.sh. Arguments: the role, and a file that the holder creates when it stops."""
import asyncio
import os
import signal
import sys
import threading
import time
from pathlib import Path

import dmring
from dmring import aio


def fails(kind, call, *arguments):
    try:
        result = call(*arguments)
    except kind:
        return
    sys.exit(f"{call.__name__} returned {result} instead of raising {kind.__name__}")


async def fails_without_lock(*tables):
    """The host stays cut off, so a write that waited for its return would time out."""
    for table in tables:
        try:
            sys.exit(f"a write without the lock returned {await table.put('token', '0')}")
        except dmring.LockLost:
            pass


async def holder():
    async with aio.Table("v", timeout=120) as table, aio.Table("v", stale_ok=True) as stale:
        watch = table.watch_prefix("none")
        try:
            async with table.lock("lock") as lock:
                await table.put("token", str(lock.token))
                try:
                    await asyncio.Event().wait()
                finally:
                    stopped.touch()
                    await fails_without_lock(table, stale)
        except dmring.LockLost:
            pass
        try:
            sys.exit(f"the watch returned {await anext(watch)}")
        except dmring.Unavailable:
            fails(dmring.Unavailable, table.get, "token")
            assert stale.get("none") is None


def successor():
    signal.signal(signal.SIGINT, signal.default_int_handler)    # ignored in background jobs
    table = dmring.Table("v", timeout=120)
    with table.watch_prefix("token") as watch:
        token = int(table.get("token") or watch.next().value)
    print("waiting")
    lock = table.lock("lock")
    assert lock.acquire() and stopped.exists() and lock.token > token
    print("ready for the keepers to fail")
    signal.sigwait({signal.SIGUSR1})
    table.timeout = 2
    fails(dmring.OutcomeUnknown, table.put, "k", "v")
    table.timeout = None
    threading.Timer(0.2, os.kill, [os.getpid(), signal.SIGINT]).start()
    fails(KeyboardInterrupt, table.put, "k", "v")
    # It exits with that write in flight. Its child must not keep the lock alive.
    if not os.fork():
        while stopped.exists():
            time.sleep(0.1)


stopped = Path(sys.argv[2])
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR1})
print("started")
signal.sigwait({signal.SIGUSR1})
if sys.argv[1] == "holder":
    asyncio.run(holder())
else:
    successor()
