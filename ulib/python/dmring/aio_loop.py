# SPDX-License-Identifier: LGPL-2.1-or-later
"""The package's use of an event loop.

A loop runs each task and callback in a copy of the context variables of the code that has scheduled
it. Those may belong to a request, so all that outlasts its caller starts with none.
"""
from __future__ import annotations

import asyncio
import sys
from contextvars import Context
from typing import Any, Callable, Coroutine, TypeVar

T = TypeVar("T")
_Task: Any = asyncio.Task


def detached(schedule: Callable[..., T], *args: Any) -> T:
    """Call a method of the loop, such as add_reader(), in a new and empty context"""
    return Context().run(schedule, *args)


def start_task(loop: asyncio.AbstractEventLoop, work: Coroutine[Any, Any, None]) -> Any:
    """Create a task with an empty context. It may take its first step before this returns."""
    if loop.get_task_factory():     # an older one does not take a context
        return detached(loop.create_task, work)
    if sys.version_info >= (3, 12):
        return _Task(work, loop=loop, context=Context(), eager_start=True)
    return _Task(work, loop=loop, context=Context())
