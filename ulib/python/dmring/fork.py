# SPDX-License-Identifier: LGPL-2.1-or-later
"""Detection of fork(), also when a server such as uWSGI calls it in C, without Python's hooks."""
from __future__ import annotations

import _thread
import mmap
import os
import sys
from typing import Any, Callable

from dmring.unsupported import IS_SUPPORTED

MADV_WIPEONFORK = 18

# The kernel clears this byte in a child. Reading it needs no system call, unlike getpid().
_is_noticed = mmap.mmap(-1, 1, mmap.MAP_PRIVATE)
if IS_SUPPORTED:
    _is_noticed.madvise(MADV_WIPEONFORK)
_is_noticed[0] = True

_hooks: list[Callable[[], None]] = []
_locks: dict[int, Any] = {}     # by process ID, because a thread of the parent may hold its lock
_running_in = 0                 # the process whose hooks are running; protected by its lock


def on_fork(hook: Callable[[], None]) -> None:
    """Call hook once in each child, at the latest in its first notice_fork()"""
    _hooks.append(hook)


def notice_fork() -> None:
    """Call this before using anything that a hook resets."""
    if not _is_noticed[0]:
        _run_hooks()


def _run_hooks() -> None:
    global _running_in
    pid = os.getpid()

    with _locks.setdefault(pid, getattr(_thread, "RLock")()):
        if _is_noticed[0] or _running_in == pid:
            return

        _running_in = pid
        try:
            for hook in _hooks:
                hook()
            _is_noticed[0] = True
        finally:
            _running_in = 0


def find_uwsgi() -> Any:
    """Return the module of uWSGI if that runs this program, or else None"""
    module = sys.modules.get("uwsgi")
    return module if hasattr(module, "worker_id") else None


os.register_at_fork(after_in_child=notice_fork)
