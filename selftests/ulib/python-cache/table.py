#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""dmring.Cache over a dmring.Table, on "dmring-host cluster 3". KTAP.

    host 1: put, invalidate --> hosts 2 and 3: look the key up all the time, and when they are asked
"""
import os
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))

from ktap import ROOT, equal, run, select, until  # noqa: E402

CHANGES = 300
START = """
import asyncio, sys, threading, time, dmring
table = dmring.Table("config")
cache = dmring.Cache("fleet", "versions", lambda key: int(table.get(key) or 0), ttl=None)
"""
WRITER = START + """
for line in sys.stdin:
    table.put("k", line)
    cache.invalidate("k")
    print(line, end="")
"""
READER = START + """
def keep_loading():
    while True:
        cache.get("k")
        time.sleep(0.0001)

threading.Thread(target=keep_loading, daemon=True).start()
with asyncio.Runner() as runner:
    for line in sys.stdin:
        print(cache.stats.hits if line == "hits\\n" else {})
"""


def start(host, source):
    return subprocess.Popen(
        ["dmring-host", "on", str(host), sys.executable, "-uBc", source], text=True,
        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        env={**os.environ, "PYTHONPATH": f"{ROOT}/ulib/python", "LD_LIBRARY_PATH": f"{ROOT}/ulib"})


def ask(process, line):
    print(line, file=process.stdin, flush=True)
    return int(process.stdout.readline())


def test_no_old_value_stays_cached():
    with start(1, WRITER) as writer, start(2, READER.format('cache.get("k")')) as blocking, \
            start(3, READER.format('runner.run(cache.aget("k"))')) as in_loop:
        readers = blocking, in_loop
        until(lambda: all(ask(reader, "hits") for reader in readers), "hits")

        for version in range(1, CHANGES + 1):
            ask(writer, version)
            equal([ask(reader, "get") for reader in readers], [version, version])


sys.exit(run(select()))
