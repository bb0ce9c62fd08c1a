# SPDX-License-Identifier: LGPL-2.1-or-later
"""Messages, and conversions between Python's values and the library's."""
from __future__ import annotations

import enum
import errno
import logging
import math
import os
import re
from dataclasses import dataclass, field
from importlib.machinery import ExtensionFileLoader, ModuleSpec
from importlib.util import module_from_spec
from typing import Any, Callable, Mapping, NamedTuple, Optional, Union

from dmring import _lib, unsupported
from dmring._lib import ffi, lib

Data = Union[str, bytes, bytearray, memoryview]
Topic = Data
Headers = Optional[Mapping[str, str]]
NO_MESSAGE = (errno.EAGAIN, errno.EINTR, errno.ECANCELED)
TOPIC_HEADER = b"dmring-topic: "
LOG = logging.getLogger("dmring")


def _load_native() -> Any:
    """It is in the file of _lib, because a wheel has its only copy of the C library there."""
    name = "dmring._native"
    loader = ExtensionFileLoader(name, _lib.__file__)
    module = module_from_spec(ModuleSpec(name, loader, origin=_lib.__file__))
    loader.exec_module(module)
    return module


native: Any = _load_native() if unsupported.IS_SUPPORTED else _lib
# The library's clock, in seconds. It agrees with time.monotonic(), which a test may freeze.
now: Callable[[], float] = native.now
# These convert to and from the library's text. The first raises OSError with EINVAL or EMSGSIZE.
encode_headers: Callable[[Headers], bytes] = native.join_headers
decode_headers: Callable[[bytes], dict[str, str]] = native.parse_headers


class Kind(enum.IntEnum):
    """The type of a message"""
    DATA = lib.DMRING_REC_DATA
    EVENT = lib.DMRING_REC_EVENT
    REQUEST = lib.DMRING_REC_REQUEST
    REPLY = lib.DMRING_REC_REPLY


class Event(NamedTuple):
    """A struct dmring_ev; text is the event's name"""
    text: str
    what: int
    reason: int
    node: int
    arg: int
    arg2: int


class Sender(NamedTuple):
    """Who has sent a message or a request, as the kernel says. node is the ID of the host."""
    pid: int
    uid: int
    gid: int
    node: int


@dataclass(frozen=True, slots=True)
class Message:
    """A copy of a struct dmring_msg. It is immutable, because subscriptions share it.

    ref: in a request, the capability for the reply.
    service: in a request, the number from offer().
    topic: None unless the message was sent with publish(), or is a queue group's job.
    deadline: when the client of a request stops waiting, by time.monotonic(); None for never.
    sender: None unless the ring has the option "identify"."""
    # native/records.c fills in these fields by their names.
    kind: Kind
    data: bytes
    ref: int = 0
    service: int = 0
    flags: int = 0
    error: int = 0
    topic: Optional[bytes] = None
    deadline: Optional[float] = None
    _headers: bytes = field(default=b"", repr=False)
    sender: Optional[Sender] = None
    _job: int = field(default=0, repr=False, compare=False)

    @property
    def headers(self) -> dict[str, str]:
        """A new dict of the sender's headers"""
        return decode_headers(self._headers)

    def event(self) -> Event:
        """Decode a message of kind EVENT"""
        e = ffi.cast("struct dmring_ev *", ffi.from_buffer(self.data))
        text = ffi.string(lib.dmring_event_str(e.what)).decode()
        return Event(text, e.what, e.reason, e.node, e.arg, e.arg2)


native.bind(Message, Sender, Kind.DATA, Kind.EVENT, Kind.REQUEST)


def failure(err: int, text: str = "") -> OSError:
    """Convert a negative result of the library to an exception"""
    if not text and -err not in NO_MESSAGE:
        text = ffi.string(lib.dmring_why()).decode(errors="replace")
    kind = TimeoutError if err == -errno.ETIME else OSError
    return kind(-err, text or os.strerror(-err))


def check(result: int) -> int:
    """Return the result, or raise OSError if it is negative"""
    if result < 0:
        raise failure(result)
    return result


def milliseconds(seconds: Optional[float]) -> int:
    """Convert a timeout to the library's milliseconds, rounding up"""
    return -1 if seconds is None else max(0, -int(-seconds * 1000 // 1))


def time_limit(seconds: Optional[float]) -> int:
    """Like milliseconds(), but a time that does not fit an int is no limit"""
    return -1 if seconds is None or seconds >= 2**31 // 1000 else milliseconds(seconds)


def deadline(seconds: Optional[float]) -> float:
    """Convert a timeout to a time of now()"""
    return math.inf if seconds is None else now() + seconds


def as_buffer(data: Data) -> Any:
    """Convert a topic or a payload for the library; len() then counts bytes"""
    if type(data) is bytes:
        return data
    return data.encode() if isinstance(data, str) else ffi.from_buffer(data)


def encode_name(name: str) -> bytes:
    """Convert the name of a ring or a service. The library would read only up to a NUL."""
    if "\0" in name:
        raise OSError(errno.EINVAL, f"the name {name!r} has a NUL character")
    return name.encode()


def topic_in(headers: bytes) -> Optional[bytes]:
    """Return the topic of a queue group's job, or None. The ring puts that header first."""
    if not headers.startswith(TOPIC_HEADER):
        return None

    text = headers[len(TOPIC_HEADER):headers.index(b"\n")]
    return re.sub(rb"%([0-9A-Fa-f]{2})", lambda match: bytes([int(match[1], 16)]), text)
