# SPDX-License-Identifier: LGPL-2.1-or-later
"""The package's use of an event loop.

A loop runs each task and callback in a copy of the context variables of the code that has scheduled
it. Those may belong to a request, so all that outlasts its caller starts with none.
"""
from __future__ import annotations

import asyncio
import math
from contextvars import Context
from typing import Any, Callable, TypeVar

T = TypeVar("T")


def detached(schedule: Callable[..., T], *args: Any) -> T:
    """Call a method of the loop, such as create_task(), in a new and empty context"""
    return Context().run(schedule, *args)


class Timer:
    """A callback that is scheduled at most once at a time"""

    def __init__(self, callback: Callable[[], object]) -> None:
        self._loop = asyncio.get_running_loop()
        self._callback = callback
        self._handle: Any = None
        self._when = math.inf       # uvloop's handle has no when() if it is due at once

    @property
    def is_set(self) -> bool:
        return self._handle is not None

    def set(self, seconds: float) -> None:
        """Run the callback after that time, unless it is due earlier"""
        when = self._loop.time() + seconds
        if when < self._when:
            self.cancel()
            self._handle, self._when = detached(self._loop.call_at, when, self._fire), when

    def cancel(self) -> None:
        if self._handle is not None:
            self._handle.cancel()
        self._handle, self._when = None, math.inf

    def _fire(self) -> None:
        self._handle, self._when = None, math.inf
        self._callback()
