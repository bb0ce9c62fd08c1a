# SPDX-License-Identifier: LGPL-2.1-or-later
"""Python's exceptions in handlers. ../conformance/cases/errors.py has the rules of all bindings."""
import asyncio
import errno
import pickle
import socket
import ssl

import dmring
from blocking import connect, in_thread
from dmring import ApplicationError, HandlerError, aio
from ktap import equal, has, raises
from rig import fails, in_loop, logged


class OutOfStock(ApplicationError):
    def __init__(self, item):
        super().__init__("OUT_OF_STOCK", f"no {item}\nis left", {"item": item})


def parts(error):
    return type(error), error.code, error.text, error.headers, error.errno


def error_of(call, *args):
    try:
        return call(*args)
    except HandlerError as error:
        return error


def raising(error):
    def handler(_):
        raise error

    return handler


def test_an_application_error_survives_a_subclass_and_pickle():
    wanted = "OUT_OF_STOCK", "no tea\nis left", {"item": "tea"}, None
    with connect() as ring:
        ring.serve("s", raising(OutOfStock("tea")))
        got = error_of(ring.call, "s")

    equal((parts(got), str(got)), ((ApplicationError, *wanted), "OUT_OF_STOCK: no tea is left"))
    for error in got, OutOfStock("tea"):
        copy = pickle.loads(pickle.dumps(error))
        equal((parts(copy), str(copy)), ((type(error), *wanted), str(error)))
    equal(logged("has failed"), 0)


def test_only_a_system_error_has_its_errno():
    class Unprintable(Exception):
        def __str__(self):
            raise ValueError("no text")

    cases = ((ConnectionRefusedError(errno.ECONNREFUSED, "no"), errno.ECONNREFUSED, "no"),
             (ssl.SSLError(1, "bad certificate"), errno.EIO, "SSLError"),
             (socket.herror(2, "try again"), errno.EIO, "herror"),
             (OSError([], "a list"), errno.EIO, "a list"),
             (ValueError("a\0b \udcff"), errno.EIO, "a b \\udcff"),
             (Unprintable(), errno.EIO, "Unprintable"),
             (ApplicationError("OK", headers={"a b": ""}), errno.EINVAL, "invalid header"))

    with connect() as ring:
        for number, (error, wanted, text) in enumerate(cases):
            ring.serve(f"s{number}", raising(error))
            got = error_of(ring.call, f"s{number}")
            equal((got.errno, got.code, isinstance(got, ApplicationError)), (wanted, None, False))
            has(got.text, text)


def test_a_loop_and_a_kept_request_refuse_with_an_application_error():
    wanted = (ApplicationError, *parts(OutOfStock("tea"))[1:])
    with connect("loop") as server, connect() as client:
        call = in_thread(error_of, client.call, "loop")
        server.refuse(server.next(), OutOfStock("tea"))
        equal(parts(call.result()), wanted)

        server.serve("kept", lambda request: request.refuse(OutOfStock("tea")), request=True)
        equal(parts(error_of(client.call, "kept")), wanted)

    with raises(TypeError, "must be str"):
        ApplicationError(404)


@in_loop
async def test_a_handler_forwards_an_application_error_by_raising_a_new_one():
    async def stock(_):
        raise OutOfStock("tea")

    async def order(_):
        try:
            await ring.call("stock")
        except dmring.ApplicationError as error:
            raise ApplicationError(error.code, error.text) from error

    async with aio.connect("news") as ring:
        ring.serve("stock", stock)
        ring.serve("order", order)
        error, = await asyncio.gather(ring.call("order"), return_exceptions=True)
    equal((error.code, logged("has failed")), ("OUT_OF_STOCK", 0))


def test_the_message_of_a_blocking_call_names_the_service_and_loses_no_text():
    with connect() as ring:
        ring.serve("s", lambda data: {}[data.decode()])
        equal(error_of(ring.call, "s", "tea").strerror,
              "service \"s\" refused the request: KeyError: 'tea'")
        has(error_of(ring.call, "s", "t" * 1000 + "the cause").strerror, "the cause")


def test_a_handler_forwards_an_errno_by_raising_a_new_error():
    def order(how):
        try:
            ring.call("stock")
        except HandlerError as error:
            raise error if how == b"passes" else OSError(error.errno, error.text)

    with connect() as ring:
        ring.serve("stock", lambda _: open("/no/such/file"))
        ring.serve("order", order)
        for how, number in ("passes", errno.EREMOTEIO), ("forwards", errno.ENOENT):
            with fails(number):
                ring.call("order", how)
