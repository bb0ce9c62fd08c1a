# SPDX-License-Identifier: LGPL-2.1-or-later
"""Pub/sub, RPC, tables and locks over a cluster message ring: a wrapper of libdmring(3).

Ring and Table are the blocking interface. Give each thread its own Ring; threads may share a
Table. aio.Ring and aio.Table are for asyncio.
Payloads and topics are bytes; a str topic is encoded as UTF-8. Timeouts are in seconds, and None
waits forever. Failures raise OSError with the library's error message; timeouts raise TimeoutError.
"""
from dmring.errors import (ConditionFailed, HistoryLost, LockLost, NoSuchKey, OutcomeUnknown,
                           TableError, Unavailable)
from dmring.lock import Lock
from dmring.ring import Event, Kind, Message, Ring
from dmring.table import ABSENT, PRESENT, Table
from dmring.transaction import Entry, Transaction
from dmring.watch import Change, Watch

__all__ = ["ABSENT", "PRESENT", "Change", "ConditionFailed", "Entry", "Event", "HistoryLost",
           "Kind", "Lock", "LockLost", "Message", "NoSuchKey", "OutcomeUnknown", "Ring", "Table",
           "TableError", "Transaction", "Unavailable", "Watch"]
