# SPDX-License-Identifier: GPL-2.0-only
"""Calls as the client sees them"""
import errno
import json

from cases.messages import ALL_BYTES, numbers
from ktap import equal, has, until
from protocol import MIB
from rig import ringctl


def service_state(name):
    """What the ring knows of the service"""
    rows = json.loads(ringctl("-j -s service show news"))
    return next((row for row in rows if row["service"] == name), {"members": 0})


def time_out_in_handler(client, service, requests):
    """Returns the error of a call, and its held request. On a loaded machine, a request can
    expire before a handler has it."""
    for timeout in (100 << doubling for doubling in range(9)):
        error = client.start_call(service, str(timeout), timeout=timeout).fails(errno.ETIMEDOUT)
        while requests.events:
            if int((request := requests.next()).data) == timeout:
                return error, request
            request.end()
    raise AssertionError("no request has reached its handler")


def test_concurrent_calls_get_their_own_replies(driver):
    client = driver.connect()
    driver.connect().serve("s")

    calls = [client.start_call("s", payload) for payload in numbers(300)]
    equal([call.result().data for call in calls], numbers(300))


def test_requests_and_replies_have_from_0_bytes_to_1_mib(driver):
    client = driver.connect()
    driver.connect().serve("s")
    for payload in b"", ALL_BYTES, ALL_BYTES * (MIB // 256):
        equal(client.call("s", payload).data, payload)


def test_input_over_a_limit_is_not_executed(driver):
    client, server = driver.connect(), driver.connect()
    requests = server.serve("s")

    client.start_call("s", bytes(MIB + 1)).fails(errno.EMSGSIZE, "not_executed")
    client.start_call("s" * 128).fails(errno.ENAMETOOLONG, "not_executed")
    client.start_call("s", headers={"a": "1\nb: 2"}).fails(errno.EINVAL)
    server.start("serve", service="s" * 128).fails(errno.ENAMETOOLONG)
    server.start("serve", service="s").fails(errno.EEXIST)

    client.call("s", "valid")
    equal(requests.take(1), [b"valid"])


def test_service_names_have_up_to_127_bytes(driver):
    create, update = (f"shop.orders.v1.{verb}OrderService.Handle" for verb in ("Create", "Update"))
    longest = "ä" * 63 + "s"
    for private in False, True:
        client, server = driver.connect(private=private), driver.connect(private=private)
        requests = {name: server.serve(name) for name in (create, update, longest)}

        for name, source in requests.items():
            equal(client.call(name, "call").data, b"call")
            equal(server.call(name, "own").data, b"own")
            client.call(name, "job", one_way=True)
            equal(source.take(3), [b"call", b"own", b"job"])

        has(server.start("serve", service=create).fails(errno.EEXIST).text, create)
        has(client.start_call("x" * 127).fails(errno.ESRCH, "not_executed").text, "x" * 127)

        client.serve("shop.orders.v1.OrderService.Create")
        equal(server.call("shop.orders~bPezMAUA~ice.Create", "pasted").data, b"pasted")


def test_a_name_is_not_cut_at_a_nul(driver):
    driver.needs("NUL in names")
    ring = driver.connect()
    driver.connect().serve("s")

    ring.start_call("s\0other").fails(errno.EINVAL, "not_executed")
    ring.start("serve", service="t\0other").fails(errno.EINVAL)
    driver.start("connect", ring="news\0other").fails(errno.EINVAL)


def test_a_reply_over_the_limit_fails_the_call(driver):
    requests = driver.connect().serve("s", hold=1)
    call = driver.connect().start_call("s")
    requests.next().end(bytes(MIB + 1))
    call.fails(errno.EMSGSIZE, "handler")


def test_requests_and_replies_have_headers(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=1)
    call = client.start_call("s", headers={"tenant": "7", "Name": "grüße"})
    request = requests.next()
    equal(request.headers, {"tenant": "7", "Name": "grüße"})

    request.end("x", headers={"cost": "3"})
    equal((call.result().headers, call.result().data), ({"cost": "3"}, b"x"))
    equal((client.call("s").headers, requests.next().headers), ({}, {}))


def test_a_call_without_a_server_is_not_executed(driver):
    error = driver.connect().start_call("absent").fails(errno.ESRCH, "not_executed")
    has(error.text, "absent")


def test_the_outcome_is_unknown_after_a_timeout(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=1000)
    error, request = time_out_in_handler(client, "s", requests)
    equal(error.kind, "unknown")

    # The late reply must not answer the next call.
    call = client.start_call("s", "next")
    while request.data != b"next":
        request.end("late")
        request = requests.next()
    request.end("in time")
    equal(call.result().data, b"in time")


def test_only_an_idempotent_call_survives_its_server(driver):
    client, process = driver.connect(), driver.another()
    dying = process.connect().serve("s", hold=2)
    plain, idempotent = client.start_call("s", "once"), client.start_call("s", "x", idempotent=True)
    dying.take(2)

    survivor = driver.connect().serve("s")
    process.kill()
    plain.fails(kind="unknown")
    equal(idempotent.result().data, b"x")

    client.call("s", "last")
    equal(survivor.take(2), [b"x", b"last"])


def test_an_error_of_the_handler_is_its_own_kind(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=4)

    # The ring itself uses the first two for "not executed" and "outcome unknown".
    for number in errno.ESRCH, errno.ETIMEDOUT, errno.ECONNREFUSED, None:
        call = client.start_call("s")
        requests.next().end(fail="the card is blocked", errno=number)
        has(call.fails(kind="handler").text, "the card is blocked")
    equal(client.call("s", "goes on").data, b"goes on")


def test_a_failed_nested_call_is_an_error_of_the_handler(driver):
    client, server = driver.connect(), driver.connect()
    requests = server.serve("charge", hold=2)
    driver.connect().serve("stuck", hold=1)

    for service, timeout, number in ("absent", None, errno.ESRCH), ("stuck", 50, errno.ETIMEDOUT):
        call = client.start_call("charge")
        request = requests.next()
        server.within(request).start_call(service, timeout=timeout).fails(number)
        request.end(rethrow=True)
        call.fails(kind="handler")


def test_an_expired_deadline_times_out(driver):
    client = driver.connect()
    driver.connect().serve("stuck", hold=3)
    for timeout in -3, -1000, 0:
        client.start_call("stuck", timeout=timeout).fails(errno.ETIMEDOUT)


def test_a_cancelled_call_that_is_queued_never_runs(driver):
    client, server = driver.connect(), driver.connect(max_requests=1)
    requests = server.serve("s", hold=1)
    driver.connect().serve("barrier")
    first = client.start_call("s", "first")
    request = requests.next()

    queued = client.start_call("s", "cancelled", cancellable=True)
    until(lambda: service_state("s")["stats"]["backlog"], "the call to be queued")
    queued.cancel()
    queued.fails(errno.ECANCELED)

    # The ring has the cancellation once it has a later request of the same client.
    client.call("barrier")
    request.end()
    first.result()
    client.call("s", "last")
    equal(requests.take(1), [b"last"])


def test_a_cancelled_call_ends_while_its_handler_runs(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=1)
    call = client.start_call("s", cancellable=True)
    request = requests.next()

    call.cancel()
    assert call.fails(errno.ECANCELED).kind != "not_executed"
    request.end("late")
    equal(client.call("s", "next").data, b"next")


def test_a_connection_calls_its_own_service(driver):
    for limit in None, 1:
        ring = driver.connect(max_requests=limit)
        outer = ring.serve("outer", hold=3)
        ring.serve("inner")

        calls = [ring.start_call("outer", payload) for payload in numbers(3)]

        # A binding may start the next handler while one waits, and let that one go on first.
        nested = []
        for _ in calls:
            request = outer.next()
            nested.append(ring.within(request).start_call("inner", request.data))
            request.start_end(request.data + b"!")

        equal(sorted(call.result().data for call in nested), numbers(3))
        equal([call.result().data for call in calls], [b"0!", b"1!", b"2!"])
        ring.close()


def test_a_full_server_calls_its_own_service(driver):
    for one_way in False, True:
        server = driver.connect(max_requests=1)
        requests = server.serve("s", hold=1)
        call = driver.connect().start_call("s", one_way=one_way)

        request = requests.next()
        equal(server.within(request).call("s", "nested").data, b"nested")
        request.end()
        call.result()

        # A job is lost if its server closes too early. This call waits for the job's end.
        equal(driver.connect().call("s", "next").data, b"next")
        server.close()


def test_full_replicas_that_call_their_service_do_not_deadlock(driver):
    client, held = driver.connect(), []
    for _ in range(2):
        replica = driver.connect(max_requests=1)
        requests = replica.serve("s", hold=1)
        client.start_call("s")
        held.append(replica.within(requests.next()))

    calls = [task.start_call("s", payload) for task, payload in zip(held, numbers(2))]
    equal([call.result().data for call in calls], numbers(2))
