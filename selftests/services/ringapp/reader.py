# SPDX-License-Identifier: GPL-2.0-only
"""reader.py ROLE [GATEWAY PORT KEEPER]: the programs that reads.py runs on its hosts.

GATEWAY is the URL of another host's gateway, PORT that of the ring "total", and KEEPER the process
ID of this host's keeper.
"""
import sys

if sys.argv[1] == "gevent_waits":
    from gevent import monkey
    monkey.patch_all()

import asyncio  # noqa: E402
import contextlib  # noqa: E402
import http.client  # noqa: E402
import os  # noqa: E402
import signal  # noqa: E402
import threading  # noqa: E402
from functools import partial  # noqa: E402

import dmring  # noqa: E402
from dmring import aio, aio_table  # noqa: E402
from ktap import TIMEOUT, equal, has, raises, sh  # noqa: E402

WAITING = 200   # reads; more than a table has workers


def put_elsewhere(key, value):
    """Returns the entry's version."""
    with contextlib.closing(http.client.HTTPConnection(sys.argv[2].split("/")[2])) as gateway:
        gateway.request("PUT", f"/kept/?table/{key}", value)
        return int(gateway.getresponse().getheader("ETag").strip('"'))


@contextlib.contextmanager
def cut():
    sh("nft 'table inet wall { chain in { type filter hook input priority 0; "
       f"th dport {sys.argv[3]} drop; th sport {sys.argv[3]} drop; }}; }}'")
    try:
        yield
    finally:
        sh("nft delete table inet wall")


def commands():
    for n, words in enumerate(["get kept ctl", "list kept prefix ctl", "export kept prefix ctl",
                               "backup kept /run/b && ringctl table export kept file /run/b"] * 5):
        put_elsewhere("ctl", f"value{n}")
        has(sh(f"ringctl table {words}"), f"value{n}")

    version = put_elsewhere("ctl", "last")
    has(sh(f"ringctl table watch kept from {version - 1} count 1"), f'{version} put "ctl" "last"')


def every_read():
    def watch_version(table, since):
        with table.watch_prefix("none", since=since) as watch:
            return watch.version

    def plain_reads(table):
        return [lambda key, _: table[key] == b"v",
                lambda key, _: key in table,
                lambda key, version: table.entry(key).version == version,
                lambda key, _: table.get_prefix(key),
                lambda key, _: table.ttl(key) is None,
                lambda _, version: table.version >= version,
                lambda _, version: watch_version(table, 0) >= version,
                lambda _, version: watch_version(table, version) == version]

    def check(name, reads):
        for n, read in enumerate(reads * 10):
            key = f"{name}/{n}."
            assert read(key, put_elsewhere(key, "v")), f"read {n % len(reads)} of {name}"

    with dmring.Table("kept") as table, dmring.Table("kept", local_reads=True) as local:
        check("blocking", [*plain_reads(table),
                           lambda key, _: table.transact(lambda txn: txn[key]),
                           lambda key, _: local.transact(lambda txn: txn[key])])

    with asyncio.Runner() as runner, contextlib.closing(aio.Table("kept")) as table:
        runner.run(table.__aenter__())
        check("asyncio", [*plain_reads(table),
                          lambda key, _: runner.run(table.aget(key)) == b"v",
                          lambda key, version: runner.run(table.aentry(key)).version == version,
                          lambda key, _: runner.run(table.aget_prefix(key)),
                          lambda key, _: runner.run(table.attl(key)) is None,
                          lambda key, _: runner.run(table.transact(lambda txn: txn[key]))])
        equal(runner.run(table.aget("none", b"default")), b"default")


def server():
    with dmring.Table("kept") as table, dmring.connect("fleet", messages=False) as ring:
        ring.serve("read", lambda key: table.get(key, b"missing"))
        ring.serve_forever()


def caller():
    with dmring.Table("kept") as table, dmring.connect("fleet", messages=False) as ring:
        for n in range(300):
            table.put(f"called/{n}", "v")
            equal(ring.call("read", f"called/{n}", timeout=TIMEOUT), b"v")


def blocking_waits():
    signal.signal(signal.SIGINT, signal.default_int_handler)    # ignored in background jobs
    with dmring.Table("total") as table, dmring.Table("total", local_reads=True) as local:
        with cut():
            equal((local["k"], local.entry("k").value), (b"blue", b"blue"))
            table.timeout = 0.05
            for read in table.get, table.entry, table.get_prefix, table.ttl, table.watch_prefix:
                with raises(dmring.Unavailable, "cannot read"):
                    read("k")

            table.timeout = None
            with raises(KeyboardInterrupt):
                threading.Timer(0.1, os.kill, [os.getpid(), signal.SIGINT]).start()
                table.get("k")
        equal(table["k"], b"blue")


async def heartbeats():
    for _ in range(10):
        await asyncio.sleep(0.005)


async def asyncio_waits():
    async with aio.Table("total", timeout=TIMEOUT) as table:
        with cut():
            reads = [asyncio.create_task(read) for _ in range(WAITING // 2)
                     for read in (table.aget("k"), table.transact(lambda txn: txn["k"]))]
            await heartbeats()
            reads.pop(0).cancel()
            assert threading.active_count() < 10

            # Only the first waits. Otherwise these would take longer than the test may.
            for _ in range(1000):
                with raises(dmring.Unavailable, "await table.aget()"):
                    table.get("k")

            table.timeout = 0.05
            for read in table.aget, table.aentry, partial(asyncio.to_thread, table.get):
                with raises(dmring.Unavailable, "in 0.05 s"):
                    await read("k")
            assert not any(read.done() for read in reads)

        equal(set(await asyncio.gather(*reads)), {b"blue"})

        # A plain read waits in the loop again. A busy machine must not end that wait.
        table.timeout, aio_table.PLAIN_SECONDS = None, TIMEOUT
        equal(await table.aget("k"), b"blue")
        equal(table["k"], b"blue")


async def asyncio_paused_keeper():
    async with aio.Table("kept", timeout=TIMEOUT) as table:
        await table.put("aio", "before")
        os.kill(int(sys.argv[4]), signal.SIGSTOP)
        try:
            put_elsewhere("aio", "meanwhile")
            reads = asyncio.gather(*(table.aget("aio") for _ in range(WAITING)))
            await heartbeats()
            with contextlib.suppress(dmring.Unavailable):
                equal(table["aio"], b"meanwhile")
        finally:
            os.kill(int(sys.argv[4]), signal.SIGCONT)
        equal(set(await reads), {b"meanwhile"})


def gevent_waits():
    import gevent

    with dmring.Table("total", timeout=TIMEOUT) as table:
        with cut():
            reads = [gevent.spawn(table.get, "k") for _ in range(WAITING)]
            reads.append(gevent.spawn(table.transact, lambda txn: txn["k"]))
            gevent.sleep(0.05)
            reads.pop(0).kill()
            equal(gevent.get_hub().threadpool.apply(str, [1]), "1")

            table.timeout = 0.05
            with raises(dmring.Unavailable, "in 0.05 s"):
                table.get("k")
            assert not any(read.ready() for read in reads)

        equal({read.get() for read in reads}, {b"blue"})


if started := globals()[sys.argv[1]]():
    asyncio.run(started)
