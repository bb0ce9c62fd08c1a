# SPDX-License-Identifier: LGPL-2.1-or-later
"""The switch that moves all rings into this process. dmring.testing sets it."""
from __future__ import annotations

import errno
import threading
import weakref
from typing import Any, Callable, Optional

from dmring._lib import lib

# A member's queue holds as much as the default log of a real ring.
QUEUE_BYTES = 16 << 20
QUEUE_LEN = 1 << 20

is_on = False
on_open: Optional[Callable[[Any], None]] = None     # gets each new Ring and aio.Ring
tables: dict[str, Any] = {}     # a Resource for each table, which replaces its keepers
threads: weakref.WeakSet[threading.Thread] = weakref.WeakSet()  # have outlived the private rings


def check_thread() -> None:
    """Keep a thread that a test with private rings has left behind from using a real ring"""
    if threads and not is_on and threading.current_thread() in threads:
        raise OSError(errno.EPERM, f'thread "{threading.current_thread().name}" cannot use a real '
                      "ring, because a test with the fixture dmring_ring has started it; end the "
                      "thread in that test")


def redirect(opts: Any) -> bool:
    """Change a struct dmring_opts if rings are private. Returns whether its scope is process."""
    if opts.scope == lib.DMRING_PROCESS:
        return True
    if not is_on:
        check_thread()
        return False

    opts.scope, opts.out_size, opts.queue_len = lib.DMRING_PROCESS, QUEUE_BYTES, QUEUE_LEN
    return True


def note_open(member: object) -> None:
    """Show a new member to the tests"""
    if on_open:
        on_open(member)
