# SPDX-License-Identifier: GPL-2.0-only
"""The errors of handlers as callers, logs and statistics see them"""
import errno
import json

from ktap import equal, has, until
from rig import ringctl

CUT = "... [truncated]"
HEADERS = {"retry-after": "3", "Trace": "a b"}


def failure(client, requests, service="s", **error):
    call = client.start_call(service)
    requests.next().end(**error)
    return call.fails(kind="handler")


def parts(report):
    """What the caller knows of an application error"""
    error = report.error
    assert error.get("application"), f"this is no application error: {report}"
    assert not report.errno, f"an application error has an errno: {report}"
    return error["code"], error["reason"], error.get("headers") or {}


def test_an_application_error_has_a_code_a_text_and_headers(driver):
    cases = (("NOT_FOUND", "no order 7", {}), ("ENOENT", "", HEADERS),
             ("c" * 63, "é\n" + "t" * 4093, {"a": "v" * 4092}))

    for options in {}, {"private": True}:
        client, server = driver.connect(**options), driver.connect(**options)
        requests = server.serve("s", hold=2 * len(cases))
        for caller in client, server:
            for code, text, headers in cases:
                got = failure(caller, requests, fail=text, code=code, headers=headers)
                equal(parts(got), (code, text, headers))
                has(got.text, code)


def test_an_ordinary_failure_keeps_its_text_and_has_no_code(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=2)
    text = "CODE: " + "the query has failed; " * 150 + "the cause"

    for number in None, errno.ECONNREFUSED:
        got = failure(client, requests, fail=text, errno=number)
        has(got.error["reason"], text)
        equal((got.errno, got.error.get("code") or "", bool(got.error.get("application"))),
              (number or errno.EIO, "", False))


def test_a_text_over_4_kib_is_cut_between_characters_and_marked(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=2)

    for code in None, "LONG":
        text = failure(client, requests, fail="€" * 2000, code=code).error["reason"]
        assert text.endswith("€" + CUT) and 4093 < len(text.encode()) <= 4096, text[-40:]


def test_an_application_error_is_logged_only_if_no_caller_gets_it(driver):
    driver.needs("log")
    client, requests = driver.connect(), driver.connect().serve("s", hold=2)

    failure(client, requests, fail="an expected answer", code="NOT_FOUND")
    client.call("s", one_way=True)
    requests.next().end(fail="a rejected job", code="NOT_FOUND")

    driver.logs("a rejected job")
    equal([line for line in driver.log if "an expected answer" in line], [])


def test_an_application_error_counts_as_a_success(driver):
    def counts():
        rows = json.loads(ringctl("-j -s service show news"))
        calls = next((row.get("stats") for row in rows if row["service"] == "counted"), None) or {}
        return calls.get("succeeded"), calls.get("errors", {}).get("handler")

    client, requests = driver.connect(), driver.connect().serve("counted", hold=4)
    for code in "NOT_FOUND", "NOT_FOUND", "BUSY", None:
        failure(client, requests, "counted", fail="no", code=code)
    until(lambda: counts()[1])
    equal(counts(), (3, 1))


def test_a_nested_application_error_is_a_failure_of_the_outer_handler(driver):
    client, server = driver.connect(), driver.connect()
    outer, inner = server.serve("outer", hold=1), driver.connect().serve("s", hold=1)

    call = client.start_call("outer")
    handler = outer.next()
    parts(failure(server.within(handler), inner, fail="no item", code="NOT_FOUND", headers=HEADERS))
    handler.end(rethrow=True)

    error = call.fails(errno.EREMOTEIO, "handler").error
    equal([error.get(name) or None for name in ("application", "code", "headers")], [None] * 3)
    has(error["reason"], "NOT_FOUND: no item")
    if driver.has("log"):
        driver.logs("no item")


def test_an_invalid_code_fails_the_call(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=4)

    for code in "not found", "a:b", "c" * 64, "é":
        got = failure(client, requests, fail="no", code=code)
        assert not got.error.get("application"), got
        has(got.text, "code")


def test_a_handler_that_gives_up_at_the_deadline_causes_a_timeout(driver):
    for options in {}, {"private": True}:
        client = driver.connect(**options)
        driver.connect(**options).serve("s", expire=True)

        for _ in range(10):
            for call in [client.start_call("s", timeout=10 + i) for i in range(10)]:
                assert call.fails(errno.ETIMEDOUT).kind != "handler", call.report
