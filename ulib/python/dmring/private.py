# SPDX-License-Identifier: LGPL-2.1-or-later
"""The switch that moves all rings into this process. dmring.testing sets it."""
from __future__ import annotations

from typing import Any, Callable, Optional

from dmring._lib import lib

# A member's queue holds as much as the default log of a real ring.
QUEUE_BYTES = 16 << 20
QUEUE_LEN = 1 << 20

is_on = False
on_open: Optional[Callable[[Any], None]] = None     # gets each new Ring and aio.Ring
tables: dict[str, Any] = {}     # a Resource for each table, which replaces its keepers


def redirect(opts: Any) -> bool:
    """Change a struct dmring_opts if rings are private. Returns whether its scope is process."""
    if is_on and opts.scope != lib.DMRING_PROCESS:
        opts.scope, opts.out_size, opts.queue_len = lib.DMRING_PROCESS, QUEUE_BYTES, QUEUE_LEN
    return bool(opts.scope == lib.DMRING_PROCESS)


def note_open(member: object) -> None:
    """Show a new member to the tests"""
    if on_open:
        on_open(member)
