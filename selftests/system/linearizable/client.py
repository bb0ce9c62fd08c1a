# SPDX-License-Identifier: GPL-2.0-only
"""client.py python|asyncio|http ID PAUSE_US QUIET: as client.c, through another interface

All three interfaces are driven by the same coroutines. Only asyncio needs an event loop for them.
"""

import http.client
import inspect
import json
import os
import random
import sys
import time
import traceback

KEYS = 8  # as in client.c
GENERATION_NS = 4_000_000_000
ABSENT = "", 0


class Failed(Exception):
    """The operation has had no effect."""


class Unknown(Exception):
    """The operation may have had an effect."""


class Log:
    """One operation in the history. `items` has those that are not printed yet."""

    def __init__(self, kind):
        self.start, self.items = f"{kind} {time.monotonic_ns()}", []

    def read(self, key, value, version):
        self.items.append(f"r:{key}:{value}:{version}")

    def listing(self, prefix):
        self.items.append(f"l:{prefix}")

    def print_line(self, start):
        os.write(1, " ".join([start, *self.items]).encode() + b"\n")
        self.start, self.items = None, []

    def send(self, writes):
        """The first line must be in the file before the commit is sent."""
        self.items += [f"w:{key}:{value}" for key, value in writes.items()]
        self.print_line(self.start)

    def end(self, outcome, version=0):
        last = f"{outcome} {time.monotonic_ns()} {version or 0}"
        if self.start:
            self.send({})
        self.print_line(last)


async def result(value):
    return await value if inspect.isawaitable(value) else value


class Python:
    """A dmring.Table or a dmring.aio.Table. Writes return their version."""

    def __init__(self, table):
        import dmring

        self.table, self.no_such_key = table, dmring.NoSuchKey
        self.failures = dmring.ConditionFailed, dmring.Unavailable
        self.doubts = dmring.OutcomeUnknown

    async def read(self, method, argument):
        """An aio.Table has both get() and aget(), except in the last release."""
        names = [name for name in (method, f"a{method}") if hasattr(self.table, name)]
        return await result(getattr(self.table, random.choice(names))(argument))

    async def entry(self, log, key, txn=None):
        try:
            entry = txn.entry(key) if txn else await self.read("entry", key)
            found = entry.value.decode(), entry.version
        except self.no_such_key:
            found = ABSENT

        log.read(key, *found)
        return found[1]

    async def get(self, log, key):
        log.read(key, (await self.read("get", key) or b"").decode(), 0)

    async def list(self, log, prefix):
        log.listing(prefix)
        for entry in await self.read("get_prefix", prefix):
            log.read(entry.key.decode(), entry.value.decode(), entry.version)

    async def write(self, log, key, value, version):
        log.send({key: value})
        if value:
            return await result(self.table.put(key, value, if_version=version))
        return await result(self.table.delete(key, if_version=version))

    async def transact(self, log, keys, writes):
        async def body(txn):
            for key in keys:
                await self.entry(log, key, txn)
            for key, value in writes.items():
                if value:
                    txn.put(key, value)
                else:
                    txn.delete(key)
            log.send(writes)

        block = self.table.transaction()
        if hasattr(block, "__aenter__"):
            async with block as txn:
                await body(txn)
        else:
            with block as txn:
                await body(txn)

        return txn.version if writes else 0


class Http:
    """The gateway of this host. A DELETE returns no version."""

    failures, doubts = Failed, Unknown

    def __init__(self):
        self.connection = http.client.HTTPConnection("127.0.0.1", 7780, timeout=60)

    def request(self, method, query, expected, body=None, headers={}):
        """Returns the status, the ETag's version and the body."""
        try:
            self.connection.request(method, f"/data/?table{query}", body, headers)
            response = self.connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            raise (Failed if isinstance(error, ConnectionRefusedError) else Unknown) from error

        if response.status in (412, 503, 504):
            raise Unknown if response.status == 504 else Failed
        assert response.status in expected, f"{method} {query}: {response.status} {text}"
        return response.status, int(response.getheader("ETag", "0").strip('"')), text

    async def entry(self, log, key):
        status, version, text = self.request("GET", f"/{key}", (200, 404))
        log.read(key, text if status == 200 else "", version)
        return version

    get = entry

    @staticmethod
    def log_entries(log, entries):
        for entry in filter(None, entries):
            log.read(entry["key"], entry["value"] or "", entry["version"])

    async def list(self, log, prefix):
        log.listing(prefix)
        _, _, text = self.request("GET", f"&prefix={prefix}", (200,))
        self.log_entries(log, json.loads(text)["entries"])

    async def write(self, log, key, value, version):
        headers = {} if version is None else \
            {"If-Match": f'"{version}"'} if version else {"If-None-Match": "*"}
        log.send({key: value})

        if value:
            status, new, _ = self.request("PUT", f"/{key}", (201, 204), value, headers)
        else:
            status, new, _ = self.request("DELETE", f"/{key}", (204, 404), None, headers)
        if status != 204:
            log.read(key, *ABSENT)
        return new

    async def transact(self, log, keys, writes):
        ops = [{"op": "get", "key": key} for key in keys]
        ops += [{"op": "put", "key": key, "value": value} if value else {"op": "del", "key": key}
                for key, value in writes.items()]
        log.send(writes)

        _, _, text = self.request("POST", "", (200,), json.dumps(ops),
                                  {"Content-Type": "application/json"})
        self.log_entries(log, json.loads(text)["results"])
        return json.loads(text)["version"] if writes else 0


async def perform(client, log, kind, value):
    """Returns the version of a commit, if the interface reports it."""
    prefix = f"{time.monotonic_ns() // GENERATION_NS}/"
    key, second, third = (f"{prefix}{number}" for number in random.sample(range(KEYS), 3))
    value_or_none = random.choice(["", value, value])

    match kind:
        case "get":
            await random.choice([client.get, client.entry])(log, key)
        case "list":
            await client.list(log, prefix)
        case "snapshot":
            await client.transact(log, [key, second, third], {})
        case "put" | "delete":
            return await client.write(log, key, value if kind == "put" else "", None)
        case "conditional":
            version = await client.entry(log, key)
            return await client.write(log, key, value_or_none if version else value, version)
        case "transaction":
            return await client.transact(log, [key, second], {key: value_or_none, third: value})


async def run(client, sleep):
    name, pause_us, quiet = sys.argv[2:]
    for count in range(sys.maxsize):
        reads = random.random() < 0.5 or os.path.exists(quiet)
        kind = random.choice(["get", "get", "list", "snapshot"] if reads else
                             ["put", "delete", "conditional", "transaction"])

        log = Log(kind)
        try:
            log.end("ok", await perform(client, log, kind, f"{name}.{count}"))
        except client.failures:
            log.end("failed")
        except client.doubts:
            log.end("unknown")
        except Exception:
            traceback.print_exc()
            os._exit(3)

        await result(sleep(random.uniform(0, 2e-6 * int(pause_us))))


def with_python():
    import dmring

    run(Python(dmring.Table("data")), time.sleep).send(None)


def with_asyncio():
    import asyncio
    from dmring import aio

    async def main():
        await run(Python(await aio.Table("data")), asyncio.sleep)

    asyncio.run(main())


def with_http():
    run(Http(), time.sleep).send(None)


{"python": with_python, "asyncio": with_asyncio, "http": with_http}[sys.argv[1]]()
