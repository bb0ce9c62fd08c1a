# SPDX-License-Identifier: GPL-2.0-only
"""Connecting, draining and closing"""
import errno

from cases.calls import service_state
from cases.messages import numbers
from ktap import equal, has, until
from rig import ringctl


def state_of(ring):
    state = ring.do("state")
    return bool(state.connected), bool(state.quorum), state.reconnects or 0


def test_connect_waits_for_the_ring(driver):
    has(driver.start("connect", ring="late", timeout=50).fails().text, "late")

    lazy = driver.connect("late", lazy=True)
    equal(state_of(lazy), (False, False, 0))
    source = lazy.start("subscribe", topic="t")
    publish = lazy.start("publish", topic="other")
    connect = driver.start("connect", ring="late")
    assert connect.is_running() and publish.is_running()

    ringctl("ring add late")
    try:
        for command in connect, source, publish:
            command.result()
        equal(state_of(lazy)[:2], (True, True))

        lazy.publish("t", "x")
        equal(next(event.data for event in iter(source.next, None) if not event.is_gap), b"x")
        driver.start("close", conn=connect.id).result()
    finally:
        ringctl("ring del late")


def test_a_connection_survives_the_deletion_of_its_ring(driver):
    ring = driver.connect()
    source = ring.subscribe("t")
    ring.serve("s")
    equal(state_of(ring), (True, True, 0))

    ringctl("ring del news")
    assert source.next().is_gap
    equal(state_of(ring), (False, False, 0))

    ringctl("ring add news")
    assert source.next().is_gap
    equal(state_of(ring), (True, True, 1))

    client = driver.connect()
    client.publish("t", "back")
    equal((source.take(1), client.call("s", "x").data), ([b"back"], b"x"))


def test_a_private_ring_needs_no_daemon(driver):
    process = driver.another("env DMRING_HOST=/nonexistent/dmring")
    client, server = process.connect(private=True), process.connect(private=True)
    source = server.subscribe("t")
    server.serve("s")

    process.connect("other", private=True).publish("t", "elsewhere")
    client.publish("t", "x", headers={"a": "1"}, confirm=True)
    event = source.next()
    equal((event.data, event.headers), (b"x", {"a": "1"}))
    equal(client.call("s", "y").data, b"y")
    client.start_call("absent").fails(errno.ESRCH, "not_executed")

    server.do("drain")
    server.close()
    process.exit()


def test_a_drain_finishes_what_has_arrived(driver):
    client, server = driver.connect(), driver.connect()
    requests, messages = server.serve("s", hold=1), server.subscribe("t", hold=1)
    witness = server.subscribe("t")
    driver.connect().serve("inner")
    call = client.start_call("s")
    client.publish("t", count=5)
    request, message = requests.next(), messages.next()
    witness.take(5)

    drain = server.start("drain")
    until(lambda: not service_state("s")["members"], "the drain to begin")
    client.start_call("s").fails(kind="not_executed")
    request.end(server.within(request).call("inner", "nested").data)
    equal(call.result().data, b"nested")

    assert drain.is_running()
    message.end()
    drain.result()
    equal([event.data for event in messages.events], numbers(5)[1:])


def timed_out_drain(ring):
    report = ring.start("drain", timeout=50).fails()
    assert report.errno in (errno.ETIME, errno.ETIMEDOUT), report
    return report.text


def test_a_drain_times_out_on_a_stuck_handler(driver):
    server = driver.connect()
    requests = server.serve("s", hold=1)
    driver.connect().start_call("s")
    requests.next()
    has(timed_out_drain(server), 'service "s"')


def test_a_drain_names_the_subscription_that_it_waits_for(driver):
    driver.needs("queues")
    ring = driver.connect()
    ring.subscribe("idle")
    messages = ring.subscribe("orders", hold=1)
    ring.publish("orders")
    messages.next()
    has(timed_out_drain(ring), 'topic "orders"')


def test_a_drain_names_the_call_that_it_waits_for(driver):
    driver.needs("queues")
    client, requests = driver.connect(), driver.connect().serve("stuck", hold=1)
    client.start_call("stuck")
    requests.next()
    has(timed_out_drain(client), 'service "stuck"')


def test_a_drain_fails_after_it_has_discarded_messages(driver):
    driver.needs("queues")
    ring = driver.connect()
    ring.serve("s")
    messages, witness = ring.subscribe("orders", hold=1), ring.subscribe("orders")
    ring.publish("orders", count=200)
    held = messages.next()
    witness.take(200)

    drain = ring.start("drain")
    until(lambda: not service_state("s")["members"], "the drain to begin")
    ring.do("unsubscribe", target=messages.id)
    held.end()
    text = drain.fails(errno.ENOMSG).text
    has(text, "199 unread messages")
    has(text, 'topic "orders"')


def reader_of(driver, count, sent):
    """Returns a connection, and the same within a task that has read some messages with next"""
    ring = driver.connect()
    messages, witness = ring.subscribe("orders", manual=True), ring.subscribe("orders")
    ring.publish("orders", count=sent)
    witness.take(sent)

    reader = ring.within(ring.do("begin"))
    equal([reader.do("next", target=messages.id).data for _ in range(count)], numbers(count))
    return ring, reader


def test_a_drain_waits_for_every_reader_but_its_caller(driver):
    driver.needs("queues")
    for count in 1, 5:
        _, reader = reader_of(driver, count, sent=count)
        reader.do("drain", timeout=20_000)

    # The binding has taken the third message together with the second.
    for sent, unread in (3, "1 unread message"), (7, "5 unread messages"):
        _, reader = reader_of(driver, 2, sent=sent)
        has(reader.start("drain", timeout=20_000).fails(errno.ENOMSG).text,
            f'{unread}, first those of topic "orders"')

    # Another task may still be working on its message, however long that takes.
    ring, _ = reader_of(driver, 1, sent=1)
    report = ring.start("drain", timeout=1300).fails()
    assert report.errno in (errno.ETIME, errno.ETIMEDOUT), report
    has(report.text, 'the reader of topic "orders"')


def test_closing_a_server_fails_its_calls(driver):
    server = driver.connect()
    requests = server.serve("s", hold=1)
    call = driver.connect().start_call("s")
    request = requests.next()

    server.close()
    call.fails(kind="unknown")
    request.end("too late")


def test_close_under_use(driver):
    driver.needs("close under use")
    driver.connect().serve("s")
    for _ in range(5):
        ring = driver.connect()
        source = ring.subscribe("t", head=8)
        ring.serve("own")
        busy = [ring.start("publish", topic=topic, count=10**9, size=100) for topic in "ab"]
        ring.publish("t")
        source.next()
        calls = [ring.start_call(service, "x") for service in ("s", "own") * 10]

        for close in ring.start("close"), ring.start("close"):
            close.result()
        for publish in busy:
            publish.fails()
        for call in calls:
            assert call.wait().error or call.report.data == b"x", call.report

        ring.start("publish", topic="t").fails()
        ring.start("subscribe", topic="u").fails()
        ring.start("serve", service="late").fails()
        ring.start_call("s").fails(kind="not_executed")
