# SPDX-License-Identifier: GPL-2.0-only
"""What the handlers of requests and messages see, and how they run"""
import errno

from cases.calls import time_out_in_handler
from cases.messages import numbers
from ktap import equal

HOUR = 3600_000


def test_requests_are_answered_later_in_any_order(driver):
    client, server = driver.connect(), driver.connect(max_requests=8)
    for service, keep in ("held", False), ("kept", True):
        requests = server.serve(service, hold=8, keep=keep)
        calls = [client.start_call(service, payload) for payload in numbers(8)]

        for request in reversed([requests.next() for _ in calls]):
            request.end(request.data + b"!")
        equal([call.result().data for call in calls], [payload + b"!" for payload in numbers(8)])


def test_handlers_run_concurrently_by_default(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=20)
    for payload in numbers(20):
        client.start_call("s", payload)
    equal(sorted(requests.take(20)), sorted(numbers(20)))


def test_max_requests_leaves_further_calls_to_other_servers(driver):
    client, busy = driver.connect(), driver.connect(max_requests=2).serve("s", hold=10)
    calls = [client.start_call("s", payload) for payload in numbers(10)]
    held = [busy.next(), busy.next()]

    rest = driver.connect().serve("s").take(8)
    equal(list(busy.events), [])
    for request in held:
        request.end(request.data)
    equal(sorted(rest + [request.data for request in held]), numbers(10))
    equal([call.result().data for call in calls], numbers(10))


def test_a_handler_sees_the_deadline(driver):
    client, requests = driver.connect(), driver.connect().serve("s")
    client.call("s", timeout=HOUR)
    assert HOUR / 2 < requests.next().left <= HOUR + 1000

    client.call("s")
    equal(requests.next().left, None)


def test_a_nested_call_inherits_the_deadline(driver):
    client, server = driver.connect(), driver.connect()
    outer, inner = server.serve("outer", hold=1), driver.connect().serve("inner")
    call = client.start_call("outer", timeout=HOUR)
    request = outer.next()

    for timeout, limit in (None, HOUR), (10 * HOUR, HOUR), (HOUR // 4, HOUR // 4):
        server.within(request).call("inner", timeout=timeout)
        assert limit / 2 < inner.next().left <= limit + 1000

    # A call outside the handler inherits nothing.
    server.call("inner")
    equal(inner.next().left, None)
    request.end()
    call.result()


def test_a_nested_call_ends_with_the_deadline(driver):
    client, server = driver.connect(), driver.connect()
    outer = server.serve("outer", hold=1000)
    driver.connect().serve("stuck", hold=1000)

    _, request = time_out_in_handler(client, "outer", outer)
    server.within(request).start_call("stuck").fails(errno.ETIMEDOUT)


def test_no_context_leaks_between_handlers(driver):
    driver.needs("context")
    client, server = driver.connect(), driver.connect()
    requests, messages = server.serve("s", hold=10), server.subscribe("t", hold=1)
    driver.connect(max_requests=1).serve("stuck", hold=1)
    client.start_call("stuck")

    for _ in range(10):
        client.start_call("s")
    client.publish("t")
    held = [requests.next() for _ in range(10)] + [messages.next()]
    for handler in held:
        handler.set("a user")

    # The timers and callbacks of nested calls can capture the context. They must run while
    # requests arrive, so another process sends those.
    sender = driver.another().connect()
    for _ in range(30):
        for handler in held:
            server.within(handler).start_call("stuck", timeout=1)
    for _ in range(500):
        sender.start_call("s")
    equal({requests.next().context for _ in range(500)}, {""})

    held[-1].start_end()
    client.publish("t")
    equal(messages.next().context, "")


def test_handlers_do_not_inherit_the_context_of_their_setup(driver):
    driver.needs("context")
    client = driver.connect()
    task = client.do("begin")
    task.set("the first user")

    server = driver.connect(**{"in": task.task}).within(task)
    requests, messages = server.serve("s"), server.subscribe("t")
    for ring in client, server:
        ring.call("s")
        ring.publish("t")
        equal((requests.next().context, messages.next().context), ("", ""))


def test_the_error_of_a_request_handler_is_logged(driver):
    driver.needs("log")
    client, requests = driver.connect(), driver.connect().serve("s", hold=3)

    for text, number, one_way in (("a bug", None, False),
                                  ("no database", errno.ECONNREFUSED, False),
                                  ("a failed job", errno.ECONNREFUSED, True)):
        call = client.start_call("s", one_way=one_way)
        requests.next().end(fail=text, errno=number)
        call.wait()
        driver.logs(text)


def test_the_error_of_a_message_handler_is_logged_and_stops_nothing(driver):
    driver.needs("log")
    client, both = driver.connect(), driver.connect()
    messages = both.subscribe("t", hold=1)
    both.serve("s")

    client.publish("t", count=2)
    messages.next().end(fail="a bad message")
    driver.logs("a bad message")
    equal(messages.take(1), [b"1"])
    equal(client.call("s", "x").data, b"x")
