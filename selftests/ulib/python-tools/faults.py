# SPDX-License-Identifier: LGPL-2.1-or-later
"""Injected faults and queue groups, in the tests of a user"""
from ktap import has
from plugin import run_pytest

FAULTS = """
import asyncio, errno, time, pytest, dmring
from dmring import aio

def is_gap(reader):
    with pytest.raises(OSError) as error:
        reader.next(timeout=60)
    return error.value.errno == errno.EOVERFLOW

def test_gap(dmring_ring):
    with pytest.raises(FileNotFoundError, match="connect first"):
        dmring.inject("news", "gap")
    with pytest.raises(ValueError, match="no-quorum"):
        dmring.inject("news", "fire")

    ring = dmring.connect("news")
    ring.send("1")
    dmring.inject("news", "gap")
    ring.send("2")
    assert ring.next(60).data == b"1" and is_gap(ring) and ring.next(60).data == b"2"

def test_lost_message(dmring_ring):
    ring = dmring.connect("news")
    dmring.inject("news", "lost-message")
    with pytest.raises(ConnectionResetError):
        ring.send("lost", confirm=True)
    ring.send("next", confirm=True)
    assert is_gap(ring) and ring.next(60).data == b"next"

def test_quorum(dmring_ring, caplog):
    ring, server = dmring.connect("news"), dmring.connect("news", messages=False)
    server.serve("echo", lambda data: data)
    dmring.inject("news", "no-quorum")
    assert not ring.has_quorum() and is_gap(ring)
    with pytest.raises(TimeoutError, match="no quorum"):
        ring.send("late", confirm=True, timeout=0.02)
    with pytest.raises(TimeoutError, match="no quorum"):
        ring.call("echo", timeout=0.02)
    assert "quorum" in caplog.text

    dmring.inject("news", "recovery")
    assert ring.has_quorum() and ring.next(60).data == b"late"
    assert ring.call("echo", "x", timeout=60) == b"x"

def test_asyncio(dmring_ring):
    async def main():
        async with aio.connect("news") as ring:
            dmring.inject("news", "no-quorum")
            sent = asyncio.ensure_future(ring.send("late", confirm=True))
            with pytest.raises(OSError, match="no quorum"):
                await ring.next(60)
            assert not sent.done()
            dmring.inject("news", "recovery")
            await sent
            assert (await ring.next(60)).data == b"late"

    asyncio.run(main())

def test_cache(dmring_ring):
    cache = dmring.Cache("news", "c", lambda key: object())
    first = cache.get("k")
    assert cache.get("k") is first
    dmring.inject("news", "gap")
    assert cache.get("k") is not first
    dmring.inject("news", "no-quorum")
    assert cache.get("k") is not cache.get("k")

def test_table(dmring_ring):
    table = dmring.Table("config", timeout=0.2)
    table.put("k", "1")
    lock = table.lock("leader")
    lock.acquire()
    dmring.inject("config", "no-quorum")
    assert lock.wait_lost(60)
    with pytest.raises(dmring.TableError, match="quorum"):
        for _ in range(6000):       # the table's thread notices it
            table.get("k")
            time.sleep(0.01)

    dmring.inject("config", "recovery")
    table.timeout = 60
    with pytest.raises(dmring.LockLost):
        lock.release()
    with table.lock("leader"):
        table.put("j", "2")
    assert (table["k"], table["j"]) == (b"1", b"2")

    dmring.inject("config", "gap")
    table.put("j", "3")
    assert (table["k"], table["j"]) == (b"1", b"3")

@pytest.fixture(scope="module")
def shared():
    with dmring.connect("shared", messages=False) as ring:
        yield ring

@pytest.mark.parametrize("fault", ["no-quorum", "lost-message", "gap"])
def test_a_fault_ends_with_its_test(shared, dmring_ring, fault):
    shared.send("", confirm=True, timeout=60)
    dmring.inject("shared", fault)
"""


def test_faults_can_be_injected():
    has(run_pytest(test_faults=FAULTS), "\n9 passed in")


GROUPS = """
import queue, pytest, dmring

@pytest.mark.parametrize("run", ["first", "second"])
def test_group(dmring_ring, run):
    dmring.declare_private_group("shop", "billing", "orders.", prefix=True)
    dmring.declare_private_group("shop", "billing", b"refund")
    with dmring.connect("shop") as ring:
        for topic in "orders.new", "refunds", "refund":
            ring.publish(topic, run)

    jobs, worker = queue.Queue(), dmring.connect("shop")
    worker.serve("billing", lambda job: jobs.put((job.headers["dmring-topic"], job.data.decode())),
                 request=True, max_requests=1)
    assert [jobs.get(timeout=60) for _ in range(2)] == [("orders.new", run), ("refund", run)]

    worker.close()
    dmring.connect("shop").publish("refund", "left over")

def test_closing_leaves_the_unstarted_jobs(dmring_ring):
    dmring.declare_private_group("shop", "billing", "t")
    jobs, ring, first = queue.Queue(), dmring.connect("shop"), dmring.connect("shop")
    for number in range(50):
        ring.publish("t", str(number))

    def close_in_the_first_job(data):
        ring.call("ping", timeout=60)       # the worker has now read the other jobs
        first.close()
        jobs.put(int(data))

    first.serve("ping", lambda data: data)
    first.serve("billing", close_in_the_first_job, max_requests=1)
    got = [jobs.get(timeout=60)]
    dmring.connect("shop").serve("billing", lambda data: jobs.put(int(data)))
    got += [jobs.get(timeout=20) for _ in range(49)]
    assert sorted(got) == list(range(50))
"""


def test_queue_groups_and_their_jobs_end_with_their_test():
    has(run_pytest(test_groups=GROUPS), "\n3 passed in")
