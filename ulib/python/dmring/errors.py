# SPDX-License-Identifier: LGPL-2.1-or-later
"""The exceptions of tables. Other failures, such as an invalid key, are plain OSErrors."""
from __future__ import annotations

import errno

from dmring.base import failure


class TableError(OSError):
    """The base class of the exceptions of tables"""


class NoSuchKey(TableError, KeyError):
    """The key does not exist."""


class ConditionFailed(TableError):
    """Nothing was changed: a version differs, a transaction conflicts, or a lock is held."""


class Unavailable(TableError):
    """Nothing was changed: this host has no quorum, or the keepers are missing or failing."""


class TimedOut(Unavailable, TimeoutError):
    """The table stayed unavailable until the timeout."""


class OutcomeUnknown(TableError):
    """The change may have taken effect, may do so later, or never."""


class LockLost(TableError):
    """The lock is no longer held. Stop the work that it guards."""


class KeyInUse(TableError):
    """Nothing was changed: the key of a put is a held lock, or that of a lock has data."""


class HistoryLost(TableError):
    """A watch has missed changes. Read the keys again, and start a new watch."""


CLASSES: dict[int, type[TableError]] = {
    errno.EAGAIN: ConditionFailed,
    errno.EBUSY: KeyInUse,
    errno.EEXIST: KeyInUse,
    errno.EINPROGRESS: OutcomeUnknown,
    errno.ENOLCK: LockLost,
    errno.ENOLINK: Unavailable,
    errno.ERANGE: HistoryLost,
    errno.EROFS: Unavailable,
    errno.ESRCH: Unavailable,
    errno.ESTALE: Unavailable,
    errno.ETIMEDOUT: TimedOut,
}


def check(result: int) -> int:
    """Return the result of a table function, or raise its exception if it is negative"""
    if result >= 0:
        return result
    text = "a condition failed: a key has changed" if result == -errno.EAGAIN else ""
    raise CLASSES.get(-result, OSError)(*failure(result, text).args)
