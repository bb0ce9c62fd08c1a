# SPDX-License-Identifier: LGPL-2.1-or-later
"""The exceptions of calls, and the failure that a handler's exception becomes."""
from __future__ import annotations

import errno
import sys
from functools import cache
from typing import Any, NamedTuple, Optional, cast

from dmring._lib import lib
from dmring.base import Headers, decode_headers, encode_headers

EAPPLICATION = int(lib.DMRING_EAPPLICATION)
# These subclasses of OSError keep another kind of number in errno.
FOREIGN_ERRNOS = ("ssl", "SSLError"), ("socket", "gaierror"), ("socket", "herror")


def _one_line(text: str) -> str:
    """An exception's message often goes into a log."""
    return text if text.isprintable() else "".join(c if c.isprintable() else " " for c in text)


class CallError(OSError):
    """A call has failed. The subclass says whether the request has run, and errno says why.

    Each is also an instance of Python's class for its errno, such as TimeoutError."""

    _is_received = False    # a call has raised it, not the program

    def __reduce__(self) -> tuple[Any, ...]:
        """pickle cannot find a class of _combine() by its name."""
        kind = vars(type(self)).get("_kind", type(self))
        return call_error, (kind, *self.args), vars(self)


class CallNotExecuted(CallError):
    """The request has not run and never will, so it is safe to repeat."""


class CallOutcomeUnknown(CallError):
    """The request may have run, or may still run. Its reply is lost."""


class HandlerError(CallError):
    """The server has rejected the request, or its handler has failed. It may have done a part.

    code: the handler's own name for the error, or None. An error with a code has no errno.
    text: what the handler has said, up to 4 KiB. A longer text ends with "... [truncated]".
    headers: a dict of the handler's headers."""

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.code: Optional[str] = None
        self.text: str = self.strerror or ""
        self.headers: dict[str, str] = {}


class ApplicationError(HandlerError):
    """An expected answer, such as "not found". A handler raises it, and the caller gets it.

    It is not logged, and does not count as a failure of the service. The code has 1 to 63 printable
    ASCII characters, without spaces and colons."""

    code: str

    def __init__(self, code: str, text: str = "", headers: Headers = None) -> None:
        if not isinstance(code, str) or not isinstance(text, str):
            raise TypeError("the code and the text of an ApplicationError must be str")
        super().__init__(f"{code}: {_one_line(text)}" if text else code)
        self.code, self.text, self.headers = code, text, dict(headers or {})

    def __reduce__(self) -> tuple[Any, ...]:
        """A subclass may take other arguments."""
        return _restore, (type(self), self.args), vars(self)


def _restore(kind: type[ApplicationError], args: tuple[Any, ...]) -> ApplicationError:
    error = kind.__new__(kind)
    error.args = args
    return error


@cache
def _combine(kind: type, builtin: type) -> type[CallError]:
    if builtin is OSError:
        return cast(type[CallError], kind)
    return type(kind.__name__, (kind, builtin), {"__module__": __name__, "_kind": kind})


def call_error(kind: type[CallError], *args: Any) -> CallError:
    """Create the exception of a call, with the arguments of OSError"""
    builtin: type = type(OSError(*args))
    if args[:1] == (errno.ETIME,):      # as in base.failure()
        builtin = TimeoutError

    error = _combine(cast(type, kind), builtin)(*args)
    error._is_received = True
    return error


def result_error(outcome: int, number: int, code: bytes, headers: bytes, data: bytes,
                 why: bytes = b"") -> CallError:
    """Convert the result of a failed call. outcome is from dmring_outcome(); number is an errno.

    why: the library's message, if it names the service and has the whole text."""
    text = data.decode(errors="replace")
    if outcome == lib.DMRING_NOT_EXECUTED:
        return call_error(CallNotExecuted, number, text)
    if outcome == lib.DMRING_OUTCOME_UNKNOWN:
        return call_error(CallOutcomeUnknown, number, text)

    name = code.decode(errors="replace")
    if number == EAPPLICATION:
        error: Any = ApplicationError(name, text)
    elif name:
        error = HandlerError(f"{name}: {_one_line(text)}")
    else:
        error = call_error(HandlerError, number, _one_line(why.decode(errors="replace") or text))

    error.code, error.text, error.headers = name or None, text, decode_headers(headers)
    error._is_received = True
    return cast(CallError, error)


class Failure(NamedTuple):
    """The arguments of dmring_mux_fail()"""
    error: int
    code: bytes
    text: bytes
    headers: bytes = b""
    is_nested: bool = False


def _c_string(text: str) -> bytes:
    return text.replace("\0", " ").encode(errors="backslashreplace")


def refusal(error: int | ApplicationError, why: str = "") -> Failure:
    """Convert the arguments of refuse(). Raises OSError for invalid headers."""
    if isinstance(error, ApplicationError):
        return Failure(EAPPLICATION, _c_string(error.code), _c_string(error.text),
                       encode_headers(error.headers))
    return Failure(error, b"", _c_string(why))


def is_expected(error: BaseException) -> bool:
    """Is it the handler's own answer? That of a nested call is a failure like any other."""
    return isinstance(error, ApplicationError) and not error._is_received


def _is_system_error(error: OSError) -> bool:
    if any(isinstance(error, getattr(sys.modules.get(module), name, ()))
           for module, name in FOREIGN_ERRNOS):
        return False
    return isinstance(error.errno, int) and error.errno in errno.errorcode


def _is_nested(error: OSError) -> bool:
    """Does it come from a call, perhaps wrapped in another exception with the same errno?

    A wrapped HandlerError is the handler's own answer, unless it would look like no server."""
    cause: Optional[BaseException] = error
    seen = set()
    while cause is not None and id(cause) not in seen:
        if isinstance(cause, CallError) and cause._is_received and cause.errno == error.errno:
            is_forwarded = isinstance(cause, HandlerError) and error.errno != errno.ESRCH
            return cause is error or not is_forwarded
        seen.add(id(cause))
        cause = cause.__cause__ or cause.__context__
    return False


def _describe(error: BaseException) -> str:
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:       # the request must be answered nevertheless
        return type(error).__name__


def failure_for(error: BaseException) -> Failure:
    """Return what a client gets for a handler's exception. Raises as refusal() does."""
    if isinstance(error, ApplicationError) and is_expected(error):
        return refusal(error)

    if isinstance(error, OSError) and _is_nested(error):
        text = f"a nested call failed: {error.strerror or error}"
        return Failure(error.errno or errno.EIO, b"", _c_string(text), is_nested=True)
    if isinstance(error, OSError) and _is_system_error(error):
        return refusal(error.errno or errno.EIO, str(error.strerror))
    return refusal(errno.EIO, _describe(error))
