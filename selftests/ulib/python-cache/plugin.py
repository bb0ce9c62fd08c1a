# SPDX-License-Identifier: LGPL-2.1-or-later
"""The pytest plugin. The real ring "news" exists, and no test with the fixture may reach it."""
import subprocess
import sys
import tempfile
from pathlib import Path

import dmring
from ktap import ROOT, equal, has
from rig import ringctl, spawn

ISOLATION = """
import asyncio, errno, subprocess, sys, pytest, dmring
from dmring import aio

cache = dmring.Cache("news", "c", lambda key: object())
left_open = []

@pytest.fixture
def server():
    left_open.append(dmring.connect("news", services=["s"]))

def test_leave_things_behind(server, dmring_ring):
    left_open.append(cache.get("k"))
    assert cache.get("k") is left_open[1]
    dmring.Cache("news", "c", str).invalidate("k")
    assert cache.get("k") is not left_open[1]
    left_open[1] = cache.get("k")

    with dmring.Table("config") as table:
        table.put("k", "v")
    left_open.append(dmring.Table("config"))
    assert left_open[2]["k"] == b"v"

def test_find_nothing(dmring_ring):
    assert cache.get("k") is not left_open[1]
    assert "k" not in left_open[2] and "k" not in dmring.Table("config")
    with pytest.raises(OSError) as error:
        dmring.connect("news").call("s", timeout=100)
    assert error.value.errno == errno.ESRCH

def test_unread_messages_wait(dmring_ring):
    ring, other = dmring.connect("news"), dmring.connect(dmring_ring)
    for number in range(5000):
        ring.send(b"%-1000d" % number, timeout=0)
    ring.flush()
    assert [int(ring.next(0).data) for _ in range(5000)] == list(range(5000))
    assert ring.has_quorum() and other.next(0) is None

def test_services(dmring_ring):
    async def echo(data):
        if not data:
            raise ValueError("empty")
        return data

    async def main():
        async with aio.connect("news") as server, aio.connect("news") as client:
            server.serve("echo", echo)
            sent = [bytes(1 << 20), *(b"%d" % number for number in range(500))]
            assert await asyncio.gather(*(client.call("echo", data) for data in sent)) == sent
            with pytest.raises(OSError, match="empty"):
                await client.call("echo")
            server.serve("slow", lambda data: asyncio.sleep(0.5))
            with pytest.raises(TimeoutError):
                await client.call("slow", timeout=0.01)
        left_open.append(aio.connect("news"))

    asyncio.run(main())

def test_child_reaches_no_ring(dmring_ring):
    source = "import dmring; dmring.connect('news').send('')"
    child = subprocess.run([sys.executable, "-Bc", source], capture_output=True, text=True)
    assert child.returncode and "private-to-its-process" in child.stderr

def test_without_the_fixture():
    dmring.connect("news").send("real", confirm=True)
"""
CONFTEST = """
import dmring

ring = dmring.connect("missing")
table = dmring.Table("config", process=not ring.connected, memory=True)
"""
ON_IMPORT = """
import pytest
from conftest import ring, table

@pytest.mark.parametrize("number", "12")
def test_module_level(dmring_ring, number):
    ring.send(number)
    assert ring.next().data == number.encode() and "k" not in table
    table.put("k", "")
"""
APP = """
import dmring

ring = dmring.connect("news")
"""
USES_APP = """
import pytest, app

@pytest.fixture(scope="module")
def seeded():
    app.ring.send("leak")

def test_it(seeded, dmring_ring):
    app.ring.send("leak")
"""
WIDER_SCOPE = """
import atexit, pytest, dmring

table, cache = dmring.Table("ledger", memory=True), dmring.Cache("news", "c", str)
cache.get("k")
atexit.register(lambda: dmring.connect("news").send("leak", confirm=True))

@pytest.fixture(scope="session")
def ring():
    table.put("leak", "")
    cache.invalidate("leak")
    with dmring.connect("news") as ring:
        yield ring
    dmring.connect("news").send("leak", confirm=True)

@pytest.mark.parametrize("number", "12")
def test_it(ring, dmring_ring, number):
    ring.send(number)
    assert ring.next(10).data == number.encode()
"""
LATE_THREAD = """
import concurrent.futures, pytest, dmring

pool = concurrent.futures.ThreadPoolExecutor(1)
tables = []

def test_starts_the_thread(dmring_ring):
    pool.submit(lambda: dmring.connect("news").send("leak")).result()
    tables.append(dmring.Table("ledger"))

@pytest.mark.parametrize("job", [
    lambda: dmring.connect("news").send("leak", confirm=True),
    lambda: dmring.Table("ledger", memory=True).put("leak", ""),
    lambda: tables[0].put("leak", "")])
def test_thread_goes_on(job):
    with pytest.raises(PermissionError, match="end the thread in that test"):
        pool.submit(job).result()
"""
CHILDREN = """
import asyncio, multiprocessing, os, subprocess, sys, pytest, dmring

ENV = dict(os.environ)
SOURCE = "import dmring; dmring.connect('news').send('leak', confirm=True)"

@pytest.mark.parametrize("env", [ENV, {k: v for k, v in ENV.items() if k != "DMRING_HOST"}])
def test_own_environment(dmring_ring, env):
    async def run():
        child = await asyncio.create_subprocess_exec(sys.executable, "-Bc", SOURCE, env=env,
                                                     stderr=subprocess.PIPE)
        return (await child.communicate())[1]

    assert b"use-dmring-host-run" in asyncio.run(run())

def test_fork(dmring_ring):
    with multiprocessing.get_context("fork").Pool(1) as pool:
        pool.apply(exec, [SOURCE])
"""
EARLY_POOL = """
import multiprocessing

pool = multiprocessing.get_context("fork").Pool(1)

def test_it(dmring_ring):
    pool.apply(exec, ["import dmring; dmring.connect('news').send('leak', confirm=True)"])
"""


def start_pytest(*options, **files):
    directory = Path(tempfile.mkdtemp())
    for name, text in files.items():
        (directory / f"{name}.py").write_text(text, "utf-8")

    return spawn("env", "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", sys.executable, "-Bm", "pytest", "-q",
                 "-p", "dmring.testing", "-p", "no:cacheprovider", *options, cwd=directory,
                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run_pytest(*options, **files):
    return start_pytest(*options, **files).communicate()[0]


def test_each_test_has_its_own_rings():
    with dmring.connect("news") as real:
        output = run_pytest(".", f"{ROOT}/examples/testing", test_isolation=ISOLATION)
        has(output, "\n8 passed in")
        equal((real.next(0).data, real.next(0)), (b"real", None))


def test_connections_of_modules_need_the_option():
    files = {"conftest": CONFTEST, "test_on_import": ON_IMPORT}
    has(run_pytest(**files), "2 errors", '"missing" was opened before', "dmring_private = true")
    has(run_pytest("-o", "dmring_private=true", **files), "\n2 passed in")


def isolated(*expected, **files):
    """Neither the real ring nor its table may see anything of the tests."""
    ringctl("ring add ledger order safe")
    with dmring.Table("ledger", memory=True) as table, dmring.connect("news") as real:
        has(run_pytest(**files), *expected)
        equal((real.next(0), table.get_prefix()), (None, []))


def test_earlier_connection_to_a_real_ring_fails_the_test():
    isolated("1 error", '"news" was opened before', "dmring_private = true", app=APP,
             test_app=USES_APP)


def test_wider_fixtures_and_exit_handlers_are_private():
    isolated("\n2 passed in", test_scope=WIDER_SCOPE)


def test_thread_that_outlives_its_test_gets_no_real_ring():
    isolated("\n4 passed in", test_thread=LATE_THREAD)


def test_children_get_no_real_ring():
    isolated("\n3 passed in", test_children=CHILDREN)


def test_earlier_pool_fails_the_test():
    isolated("1 error", "was started before this test", "dmring_private", test_pool=EARLY_POOL)


def test_waiting_test_says_so():
    process = start_pytest(test_wait="import dmring\n"
                           "def test_wait(): dmring.connect('missing').send('')")
    has(next(line for line in process.stdout if line.strip()),
        'has waited 3 s for ring "missing"', "dmring_ring")
