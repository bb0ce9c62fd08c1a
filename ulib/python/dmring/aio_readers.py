# SPDX-License-Identifier: LGPL-2.1-or-later
"""The tasks that read an aio.Ring or its subscriptions, and those that run their handlers."""
from __future__ import annotations

import asyncio
import inspect
import weakref
from contextvars import Context
from functools import partial
from typing import Any, Awaitable, Callable, Optional

from dmring.aio_loop import detached
from dmring.base import LOG, Message
from dmring.connection import POLL_SECONDS, Connection
from dmring.inbox import Feed, Inbox


async def wait(inbox: Inbox, seconds: Optional[float]) -> None:
    """Sleep until the inbox wakes its readers, or for that long"""
    def wake() -> None:
        if not woken.done():
            woken.set_result(None)

    loop = asyncio.get_running_loop()
    woken = loop.create_future()
    timer = None if seconds is None else loop.call_later(seconds, wake)
    inbox.waiters.append(wake)
    try:
        await woken
    finally:
        inbox.waiters.remove(wake)
        if timer:
            timer.cancel()


class Iterator:
    """The iterator of "async for". Unlike a generator, it outlasts a cancellation and a gap.

    is_active: its task is expected to ask for another message."""

    def __init__(self, inbox: Inbox, read: Callable[[], Awaitable[Optional[Message]]]) -> None:
        self.inbox, self._read = inbox, read
        self.is_active = True

    def __aiter__(self) -> Iterator:
        return self

    async def __anext__(self) -> Message:
        self.is_active, message = True, None
        try:
            message = await self._read()
        finally:
            self.is_active = message is not None

        if message is None:
            raise StopAsyncIteration
        return message

    async def aclose(self) -> None:
        """For contextlib.aclosing()"""
        self.is_active = False


class Readers:
    """The tasks that a drain waits for, and whose failure may otherwise go unnoticed"""

    def __init__(self, on_done: Callable[[Any], object]) -> None:
        self.listener: Any = None       # the last task that has read the Ring itself, until done
        self.loops: weakref.WeakKeyDictionary[Iterator, Any] = weakref.WeakKeyDictionary()
        self.servers: set[Any] = set()      # that wait in next(), or have got a request from it
        self.drainers: set[Any] = set()     # that wait in drain()
        self._watched: weakref.WeakSet[Any] = weakref.WeakSet()
        self._on_done = on_done

    def is_caller(self) -> bool:
        """Does the current task read the Ring? It cannot do so while it waits for a call."""
        task = asyncio.current_task()
        return task in self.servers or task in self.loops.values()

    def watch(self, task: Any) -> None:
        """Call on_done once at the end of the task"""
        if task and task not in self._watched:
            self._watched.add(task)
            task.add_done_callback(self._forget, context=Context())

    def has_any(self, inbox: Optional[Inbox] = None) -> bool:
        """Will a task that does not wait for the drain read on, from that inbox or from any?"""
        if inbox is None and self.servers - self.drainers:
            return True
        return any(iterator.is_active and inbox in (None, iterator.inbox)
                   and task and not task.done() and task not in self.drainers
                   for iterator, task in self.loops.items())

    def _forget(self, task: Any) -> None:
        self.servers.discard(task)
        if self.listener is task:
            self.listener = None
        self._on_done(task)


class Handlers:
    """Runs the handlers of subscriptions. Each message gets a task, and so a context of its own."""

    def __init__(self, connection: Connection) -> None:
        self.tasks: set[Any] = set()
        self._connection = connection

    def start(self, feed: Feed) -> None:
        """Pass the first item to its handler, and then the others"""
        feed.is_running = bool(feed.items) and not self._connection.closed
        if feed.is_running:
            task = detached(asyncio.create_task, self._run(feed))
            self.tasks.add(task)
            task.add_done_callback(partial(self._go_on, feed), context=Context())

    def _go_on(self, feed: Feed, task: asyncio.Task[None]) -> None:
        self.tasks.discard(task)
        if task.cancelled():    # a loop that shuts down would not await another task
            task.get_loop().call_later(POLL_SECONDS, self.start, feed)
        else:
            self.start(feed)

    async def _run(self, feed: Feed) -> None:
        task: Any = asyncio.current_task()
        self.tasks.add(task)    # an eager task runs before start() knows it
        function, argument = feed.next_call() if feed.items else (None, None)
        try:
            if function and inspect.isawaitable(result := function(argument)):
                await result
        except (Exception, asyncio.CancelledError) as error:
            if task.cancelling() and isinstance(error, asyncio.CancelledError):
                raise
            LOG.exception("the handler of %s has failed", feed)
