# SPDX-License-Identifier: LGPL-2.1-or-later
"""The exceptions of calls, and the refusal that a handler's exception becomes."""
from __future__ import annotations

import errno
from functools import cache
from typing import Any, Optional, cast


class CallError(OSError):
    """A call has failed. The subclass says whether the request has run, and errno says why.

    Each is also an instance of Python's class for its errno, such as TimeoutError."""

    def __reduce__(self) -> tuple[Any, ...]:
        """pickle cannot find a class of _combine() by its name."""
        kind = vars(type(self)).get("_kind", type(self))
        return call_error, (kind, *self.args), vars(self)


class CallNotExecuted(CallError):
    """The request has not run and never will, so it is safe to repeat."""


class CallOutcomeUnknown(CallError):
    """The request may have run, or may still run. Its reply is lost."""


class HandlerError(CallError):
    """The server has rejected the request, or its handler has failed. It may have done a part."""


@cache
def _combine(kind: type, builtin: type) -> type[CallError]:
    if builtin is OSError:
        return cast(type[CallError], kind)
    return type(kind.__name__, (kind, builtin), {"__module__": __name__, "_kind": kind})


def call_error(kind: type[CallError], *args: Any) -> CallError:
    """Create an exception of that kind, with the arguments of OSError"""
    builtin: type = type(OSError(*args))
    if args[:1] == (errno.ETIME,):      # as in base.failure()
        builtin = TimeoutError
    return _combine(cast(type, kind), builtin)(*args)


def _says_not_executed(error: OSError) -> bool:
    """Does its errno come from a nested call, and tell a client that nothing has run?

    A C client sees only the errno. A timeout promises nothing, so it passes."""
    cause: Optional[BaseException] = error
    seen = set()
    while cause is not None and id(cause) not in seen:
        if isinstance(cause, CallError) and cause.errno == error.errno != errno.ETIMEDOUT:
            return isinstance(cause, CallNotExecuted) or cause.errno == errno.ESRCH
        seen.add(id(cause))
        cause = cause.__cause__ or cause.__context__
    return False


def refusal_for(error: BaseException) -> tuple[int, str]:
    """Return the errno and the text that a client gets for a handler's exception"""
    if not isinstance(error, OSError) or error.errno not in errno.errorcode:
        return errno.EIO, f"{type(error).__name__}: {error}"
    if _says_not_executed(error):
        return errno.EREMOTEIO, f"a nested call failed: {error.strerror}"
    return error.errno, str(error.strerror)
