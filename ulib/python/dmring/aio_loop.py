# SPDX-License-Identifier: LGPL-2.1-or-later
"""The package's use of an event loop.

A loop runs each task and callback in a copy of the context variables of the code that has scheduled
it. Those may belong to a request, so all that outlasts its caller starts with none.
"""
from __future__ import annotations

import asyncio
import time
from contextlib import suppress
from contextvars import Context
from types import BuiltinFunctionType
from typing import Any, Callable, TypeVar

from dmring.threads import start_thread

T = TypeVar("T")


def detached(schedule: Callable[..., T], *args: Any) -> T:
    """Call a method of the loop, such as add_reader(), in a new and empty context"""
    return Context().run(schedule, *args)


def has_real_clock() -> bool:
    """A test may have frozen time.monotonic(), and with it the timers of the loop."""
    return isinstance(time.monotonic, BuiltinFunctionType)


def call_later(loop: asyncio.AbstractEventLoop, seconds: float, callback: Callable[..., object],
               *args: Any) -> asyncio.TimerHandle:
    """Like the loop's method, but real time also counts if a test has frozen the clock"""
    if has_real_clock():
        return loop.call_later(seconds, callback, *args)

    def call_once() -> None:
        if not timer.cancelled():
            timer.cancel()
            callback(*args)

    def wait() -> None:
        time.sleep(max(seconds, 0))
        with suppress(RuntimeError):    # the loop is closed
            loop.call_soon_threadsafe(call_once)

    timer = loop.call_later(seconds, call_once)
    start_thread(wait)
    return timer


async def sleep(seconds: float) -> None:
    """Like asyncio.sleep(), with the timer of call_later()"""
    if has_real_clock():
        return await asyncio.sleep(seconds)

    woken = asyncio.Event()
    timer = call_later(asyncio.get_running_loop(), seconds, woken.set)
    try:
        await woken.wait()
    finally:
        timer.cancel()
