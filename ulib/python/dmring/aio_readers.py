# SPDX-License-Identifier: LGPL-2.1-or-later
"""The tasks that read an aio.Ring or its subscriptions, and those that run their handlers."""
from __future__ import annotations

import asyncio
import inspect
import sys
import types
import weakref
from contextvars import Context
from functools import partial
from typing import Any, Awaitable, Callable, Generator, Optional

from dmring.aio_loop import call_later, detached
from dmring.base import LOG, Message, now
from dmring.connection import POLL_SECONDS, TURN_SECONDS, Connection
from dmring.stream import Stream
from dmring.subscription import Subscriptions


async def wait(stream: Stream, seconds: Optional[float], before: Callable[[], object]) -> None:
    """Sleep until the stream wakes its readers, or for that long. before sees the new waiter."""
    def wake() -> None:
        if not woken.done():
            woken.set_result(None)

    loop = asyncio.get_running_loop()
    woken = loop.create_future()
    timer = None if seconds is None else call_later(loop, seconds, wake)
    stream.waiters.append(wake)
    try:
        before()
        await woken
    finally:
        if wake in stream.waiters:
            stream.waiters.remove(wake)
        if timer:
            timer.cancel()


class Iterator:
    """The iterator of "async for". Unlike a generator, it outlasts a cancellation and a gap.

    is_active: its task is expected to ask for another message."""

    def __init__(self, stream: Stream, read: Callable[[], Awaitable[Optional[Message]]]) -> None:
        self.stream, self._read = stream, read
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

    def streams(self) -> set[Stream]:
        """Return those whose loop will go on, in a task that does not wait for the drain"""
        return {iterator.stream for iterator, task in self.loops.items()
                if iterator.is_active and task and not task.done() and task not in self.drainers}

    def has_any(self) -> bool:
        """Will such a task read on?"""
        return bool(self.servers - self.drainers or self.streams())

    def _forget(self, task: Any) -> None:
        self.servers.discard(task)
        if self.listener is task:
            self.listener = None
        self._on_done(task)


@types.coroutine
def _resume_in(context: Context, steps: Any, waited: Any) -> Generator[Any, Any, None]:
    """Like "await", for a coroutine that has yielded waited. Each step runs in the context."""
    while True:
        try:
            step, value = steps.send, (yield waited)
        except BaseException as error:
            step, value = steps.throw, error

        try:
            waited = context.run(step, value)
        except StopIteration:
            return


async def _await(awaitable: Awaitable[object]) -> None:
    await awaitable


class Handlers:
    """Runs the handlers of subscriptions. Each message gets a context of its own.

    A task costs more than most handlers, so it serves the messages of one turn. A handler that
    waits, or that leaves a reference to the task anywhere, is the last one of its task. So its
    cancellation cannot hit the next one, and neither can the state that it keeps for its task."""

    def __init__(self, connection: Connection, subscriptions: Subscriptions) -> None:
        self.tasks: set[Any] = set()
        self._connection, self._subscriptions = connection, subscriptions

    def start(self, stream: Stream) -> None:
        """Pass its items to its handler"""
        stream.is_running = self._connection.pointer is not None and stream.fill()
        if stream.is_running:
            task = detached(asyncio.create_task, self._run(stream))
            self.tasks.add(task)
            task.add_done_callback(partial(self._go_on, stream), context=Context())

    def start_in_order(self, handler: Callable[[Any], object], turn: asyncio.Lock,
                       argument: object) -> None:
        """Call a handler of the Ring's state, after its earlier calls"""
        async def run() -> None:
            try:
                async with turn:
                    if inspect.isawaitable(result := handler(argument)):
                        await result
            except Exception:
                LOG.exception("on_quorum has failed")

        task = detached(asyncio.create_task, run())
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    def _go_on(self, stream: Stream, task: asyncio.Task[None]) -> None:
        self.tasks.discard(task)
        if task.cancelled():    # a loop that shuts down would not await another task
            call_later(task.get_loop(), POLL_SECONDS, self.start, stream)
        else:
            self.start(stream)

    async def _run(self, stream: Stream) -> None:
        task: Any = asyncio.current_task()
        self.tasks.add(task)    # an eager task runs before start() knows it
        try:
            if waiting := self._run_until_wait(stream, task):
                await _resume_in(*waiting)
        except (Exception, asyncio.CancelledError) as error:
            if task.cancelling() and isinstance(error, asyncio.CancelledError):
                raise
            LOG.exception("the handler of %s has failed", stream)

    def _run_until_wait(self, stream: Stream, task: Any) -> Optional[tuple[Context, Any, Any]]:
        """Returns the arguments of _resume_in() if a handler waits"""
        items, handler, end = stream.items, stream.handler, now() + TURN_SECONDS
        count, count_weak = sys.getrefcount, weakref.getweakrefcount
        references = count(task) + count_weak(task)

        while items and not task.cancelling():
            item, context = items.popleft(), Context()
            steps = context.run(handler if type(item) is Message else self._on_gap(stream), item)
            if not isinstance(steps, types.CoroutineType):
                steps = _await(steps) if steps is not None and inspect.isawaitable(steps) else None

            try:
                if steps:
                    return context, steps, context.run(steps.send, None)
            except StopIteration:
                pass

            # The Position of a handler that has sent refers to the task too, but never cancels it.
            if count(task) + count_weak(task) != references:
                references += context.run(self._connection.positions.get).owner is task
                if count(task) + count_weak(task) != references:
                    break
            if now() > end:
                break
        return None

    def _on_gap(self, stream: Stream) -> Any:
        return stream.on_gap or partial(self._subscriptions.log_gap, stream)
