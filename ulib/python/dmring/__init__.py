# SPDX-License-Identifier: LGPL-2.1-or-later
"""Pub/sub, RPC, tables and locks over a cluster message ring: a wrapper of libdmring(3).

connect() returns a Ring. Ring and Table are the blocking interface. Threads may share them, and a
child process may use those of its parent. aio.connect() and aio.Table are for asyncio.
Payloads and topics are bytes; a str is encoded as UTF-8. Timeouts are in seconds, and None
waits forever. Failures raise OSError with the library's error message; timeouts raise TimeoutError.
"""
from importlib import import_module
from typing import TYPE_CHECKING

from dmring import unsupported  # noqa: F401; it may replace the extension, so it comes first
from dmring.base import Sender
from dmring.call_errors import (ApplicationError, CallError, CallNotExecuted, CallOutcomeUnknown,
                                HandlerError)
from dmring.private import clear_private_groups, declare_private_group, inject
from dmring.ring import Event, Kind, Message, Request, Ring, Subscription, connect

__all__ = ["ABSENT", "PRESENT", "Change", "ConditionFailed", "Entry", "Event", "HistoryLost",
           "Kind", "Lock", "LockLost", "Message", "NoSuchKey", "OutcomeUnknown", "Ring", "Table",
           "TableError", "Transaction", "Unavailable", "Watch", "connect"]
__all__ += ["CallError", "CallNotExecuted", "CallOutcomeUnknown", "HandlerError", "Request",
            "Subscription", "KeyInUse", "ApplicationError", "Sender", "inject"]
_TABLE_MODULES = ("errors", "lock", "table", "transaction", "watch", "hold", "resource", "workers")
__all__ += ["clear_private_groups", "declare_private_group"]
__all__ += ["Cache", "CacheStats"]

if TYPE_CHECKING:
    from dmring.cache import Cache, CacheStats
    from dmring.errors import (ConditionFailed, HistoryLost, KeyInUse, LockLost, NoSuchKey,
                               OutcomeUnknown, TableError, Unavailable)
    from dmring.lock import Lock
    from dmring.table import ABSENT, PRESENT, Table
    from dmring.transaction import Entry, Transaction
    from dmring.watch import Change, Watch
else:
    def __getattr__(name: str) -> object:
        """Import the table modules when one of their names is first used"""
        if name in ("Cache", "CacheStats"):
            return getattr(import_module("dmring.cache"), name)
        if name not in (*__all__, *_TABLE_MODULES):
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        for module in _TABLE_MODULES:
            found = vars(import_module(f"dmring.{module}"))
            globals().update({key: found[key] for key in __all__ if key in found})
        return globals()[name]

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
