# SPDX-License-Identifier: GPL-2.0-only
"""What the handlers of requests and messages see, and how they run"""
import errno

from cases.calls import service_state, time_out_in_handler
from cases.messages import numbers
from ktap import equal, until
from protocol import MIB
from rig import ringctl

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


def test_a_full_service_starves_no_other_one(driver):
    driver.needs("places")
    for one_way in False, True:
        client, server = driver.connect(), driver.connect()
        mail = server.serve("mail", hold=2, max_requests=2)
        server.serve("stock")
        calls = [client.start_call("mail", payload, one_way=one_way) for payload in numbers(40)]
        held = [mail.next(), mail.next()]

        for payload in numbers(5):
            equal(client.call("stock", payload).data, payload)
        equal(list(mail.events), [])

        for request in held:
            request.end()
        equal(sorted([request.data for request in held] + mail.take(38)), sorted(numbers(40)))
        for call in calls:
            call.result()
        server.do("drain")


def test_a_full_service_leaves_its_requests_to_other_servers(driver):
    driver.needs("places")
    client, busy = driver.connect(), driver.connect()
    busy.serve("idle")

    for service, one_way in ("calls", False), ("jobs", True):
        requests = busy.serve(service, hold=1, max_requests=1)
        calls = [client.start_call(service, payload, one_way=one_way) for payload in numbers(50)]
        held = requests.next()
        for call in calls if one_way else ():
            call.result()

        late = driver.connect().serve(service)
        done = [held.data, *late.take(49)]
        equal(list(requests.events), [])

        held.end()
        equal(sorted(done), sorted(numbers(50)))


def test_a_private_ring_keeps_the_limit_of_a_service(driver):
    driver.needs("places")
    client, server = driver.connect(private=True), driver.connect(private=True)
    mail = server.serve("mail", hold=5, max_requests=1)
    server.serve("stock")
    calls = [client.start_call("mail") for _ in range(5)]

    for _ in calls:
        request = mail.next()
        client.call("stock")
        equal(list(mail.events), [])
        request.end("sent")
    equal([call.result().data for call in calls], [b"sent"] * 5)


def test_a_drain_of_a_full_service_loses_nothing(driver):
    driver.needs("places")
    client, server = driver.connect(), driver.connect()
    requests, jobs = (server.serve(name, hold=1, max_requests=1) for name in ("s", "jobs"))
    server.serve("idle")
    calls = [client.start_call("s", payload) for payload in numbers(20)]
    for payload in numbers(20):
        client.call("jobs", payload, one_way=True)
    held = [requests.next(), jobs.next()]

    drain = server.start("drain")
    until(lambda: not service_state("idle")["members"], "the drain to begin")
    equal((list(requests.events), list(jobs.events)), ([], []))
    for request in held:
        request.end(request.data)
    drain.result()
    server.close()
    equal([call.result().data for call in calls], numbers(20))

    # On a slow machine, the drain leaves some jobs to the successor.
    done = [held[1].data, *(job.data for job in jobs.events)]
    done += driver.connect().serve("jobs").take(20 - len(done))
    equal(sorted(done), sorted(numbers(20)))


def test_a_full_service_can_call_itself(driver):
    driver.needs("places")
    client, server = driver.connect(), driver.connect()
    requests = server.serve("s", hold=1, max_requests=1)
    server.serve("idle")
    call = client.start_call("s")

    request = requests.next()
    request.end(server.within(request).call("s", "nested").data)
    equal(call.result().data, b"nested")


def test_full_replicas_do_not_wait_for_each_other(driver):
    """No call has a deadline. A private ring knows no limits of services, like a host of 1.4."""
    driver.needs("places")
    for private in False, True:
        client, held = driver.connect(private=private), []
        for _ in range(2):
            server = driver.connect(private=private)
            server.serve("idle")
            held.append((server, server.serve("s", hold=1, max_requests=1)))

        calls = [client.start_call("s") for _ in held]
        held = [(server, requests.next()) for server, requests in held]
        nested = [server.within(request).start_call("s", "nested") for server, request in held]
        for (_, request), call in zip(held, nested):
            request.end(call.result().data)
        equal([call.result().data for call in calls], [b"nested"] * 2)


def test_an_expired_handler_frees_its_place(driver):
    driver.needs("places")
    client = driver.connect()
    for service, of_connection, of_service in ("a", 1, None), ("b", None, 1):
        server = driver.connect(max_requests=of_connection)
        requests = server.serve(service, hold=1000, max_requests=of_service)
        time_out_in_handler(client, service, requests)

        call = client.start_call(service, "next")
        next(event for event in iter(requests.next, None) if event.data == b"next").end("done")
        equal(call.result().data, b"done")


def test_handlers_need_no_flag_for_messages_without_a_topic(driver):
    sender, server = driver.connect(send_only=True), driver.connect()
    messages = server.subscribe("t")
    server.serve("s")

    # That is more than the log, the backlog and the queues hold.
    equal(sender.do("publish", count=80, size=MIB - 1024).sent, 80)
    sender.publish("t", "after")
    equal(next(event.data for event in iter(messages.next, None) if not event.is_gap), b"after")
    equal(sender.call("s", "x").data, b"x")
    server.do("drain")


def test_a_mere_server_blocks_no_sender_of_messages_without_a_topic(driver):
    """This ring skips no reader, so a server that kept the messages would stop the sender."""
    ringctl("ring add patient slow block")
    try:
        sender, server = driver.connect("patient", send_only=True), driver.connect("patient")
        server.serve("s")
        equal(sender.do("publish", count=80, size=MIB - 1024).sent, 80)
        equal(sender.call("s", "x").data, b"x")
        for ring in sender, server:
            ring.close()
    finally:
        ringctl("ring del patient")
