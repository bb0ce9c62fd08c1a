# SPDX-License-Identifier: GPL-2.0-only
"""What a slow reader delays, and what it must not delay"""
import contextlib
import errno

from cases.messages import numbers
from ktap import equal
from protocol import MIB
from rig import ringctl

SIZE = 1 << 16
FLOOD = 128 * MIB // SIZE   # messages; more than the ring and any binding may buffer


@contextlib.contextmanager
def small_ring():
    """Its log is soon full. It evicts no reader, however long a loaded machine takes."""
    ringctl("ring add small log 1M slow block")
    try:
        yield "small"
    finally:
        ringctl("ring del small")


def fill(sender, source):
    """Publishes until the held reader stops that. Returns its first event, and the count."""
    sender.publish("t", "first")
    first = source.next()

    sent = 0
    while True:
        more = sender.start("publish", topic="t", count=FLOOD, size=SIZE, timeout=100)
        count = more.fails(errno.ETIMEDOUT).sent or 0
        sent += count
        assert sent < FLOOD, "the reader buffers without a limit"
        if sent and not count:
            return first, sent


def test_a_slow_reader_slows_the_sender_and_loses_nothing(driver):
    with small_ring() as name:
        sender = driver.connect(name, send_only=True)
        source = driver.connect(name, backlog=MIB).subscribe("t", hold=1, head=8)
        first, sent = fill(sender, source)

        waiting = sender.start("publish", topic="t", count=200, size=SIZE)
        assert waiting.is_running()
        first.end()

        source.take(sent)
        equal([data.strip() for data in source.take(200)], numbers(200))
        equal(waiting.result().sent, 200)


def test_a_slow_reader_of_a_few_messages_delays_nobody(driver):
    with small_ring() as name:
        sender, worker = driver.connect(name, send_only=True), driver.connect(name)
        slow = worker.subscribe("jobs", hold=1)
        others = [ring.subscribe("t", head=8) for ring in (worker, driver.connect(name))]
        sender.publish("jobs", count=80)
        first = slow.next()

        sender.publish("t", count=100, size=SIZE)
        for source in others:
            equal([data.strip() for data in source.take(100)], numbers(100))

        equal(list(slow.events), [])
        first.end()
        equal([first.data, *slow.take(79)], numbers(80))


def test_a_lossy_reader_gets_a_gap_and_slows_nobody(driver):
    with small_ring() as name:
        sender = driver.connect(name, send_only=True)
        source = driver.connect(name, lossy=True, backlog=MIB).subscribe("t", hold=1, head=8)
        sender.publish("t", "-1")
        first = source.next()

        sender.publish("t", count=FLOOD // 2, size=SIZE)
        first.end()

        # The newest messages may be lost too, so only one after a gap is sure to arrive.
        last, gaps, is_after_gap = -1, 0, False
        while (event := source.next()).data != b"end":
            if event.is_gap:
                sender.publish("t", "end")
            else:
                number = int(event.data)
                assert number == last + 1 or number > last and is_after_gap, (last, number)
                last = number
            gaps, is_after_gap = gaps + event.is_gap, event.is_gap
        assert gaps


def test_requests_and_replies_overtake_unread_messages(driver):
    with small_ring() as name:
        sender, both = driver.connect(name, send_only=True), driver.connect(name, backlog=MIB)
        client = driver.connect(name, send_only=True)
        both.serve("s")
        client.serve("back")
        source = both.subscribe("t", hold=1, head=8)
        sender.publish("t")
        held = source.next()

        # A binding may end the backpressure with a gap, because the connection has other work.
        sender.start("publish", topic="t", count=FLOOD, size=SIZE, timeout=200).wait()
        for payload in numbers(20):
            equal(client.call("s", payload).data, payload)
            equal(both.call("back", payload).data, payload)

        held.end()
        sender.close()


def test_messages_overtake_waiting_requests(driver):
    for one_way in False, True:
        client, both = driver.connect(), driver.connect(max_requests=1)
        requests, source = both.serve("s", hold=1), both.subscribe("t")
        calls = [client.start_call("s", payload, one_way=one_way) for payload in numbers(20)]
        first = requests.next()

        client.publish("t", count=100)
        equal(source.take(100), numbers(100))

        first.end(first.data)
        equal(sorted([first.data, *requests.take(19)]), sorted(numbers(20)))
        for call in calls:
            call.result()

        # A job is lost if its server closes too early. This call waits for the job's end.
        equal(client.call("s", "next").data, b"next")
        both.close()
