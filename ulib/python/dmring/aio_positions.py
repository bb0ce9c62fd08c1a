# SPDX-License-Identifier: LGPL-2.1-or-later
"""The flush positions of an aio.Ring, where a task may send or flush on behalf of another.

Nothing says which task waits for which. So if a sender has ended, or another task has flushed for
it, its loss is reported once to each task that exists then. Each of those may flush in a new task,
as wait_for() does before Python 3.12, so as many new tasks are told too. Further ones are not, or
no flush would ever succeed again.
"""
from __future__ import annotations

import asyncio
import inspect
import math
import sys
from contextvars import ContextVar
from typing import Any, Callable, TypeVar
from weakref import WeakKeyDictionary

from dmring.positions import Position, Positions

F = TypeVar("F", bound=Callable[..., Any])
# The task that has called flush(). Another one may run the coroutine.
FLUSHER: ContextVar[Any] = ContextVar("dmring.flusher", default=None)


def calling_task() -> Any:
    """Like asyncio.current_task(), but None outside an event loop"""
    try:
        return asyncio.current_task()
    except RuntimeError:
        return None


def returns_coroutine(function: F) -> F:
    """Let mocks and frameworks see that the function's result must be awaited"""
    if sys.version_info >= (3, 12):
        return inspect.markcoroutinefunction(function)
    setattr(function, "_is_coroutine", getattr(asyncio.coroutines, "_is_coroutine"))
    return function


class TaskPositions(Positions):
    """Use it only in the event loop.

    newest: returns the number of the last message. is_lost: tests a range of numbers."""

    def __init__(self, newest: Callable[[], int], is_lost: Callable[[int, int], bool],
                 stays_open: bool = False) -> None:
        super().__init__(stays_open)
        self._newest, self._is_lost = newest, is_lost

        # Each of these is the first message that a flush answers for.
        self._for_all = math.inf
        self._for_task: WeakKeyDictionary[Any, float] = WeakKeyDictionary()
        self._for_heirs: WeakKeyDictionary[Position, int] = WeakKeyDictionary()
        self._for_new_tasks: list[float] = []

    def adopt(self, first: int) -> None:
        self._for_all = min(self._for_all, first)

    def first_unflushed(self, last: int) -> int:
        first = self._first_inherited() if self._is_heir() else super().first_unflushed(last)
        return int(min(first, last + 1, self._for_all, self._first_for_caller()))

    def settle(self, last: int) -> None:
        if self._is_heir():
            self._settle_inherited(last)
        else:
            super().settle(last)

        if self._for_all <= last:
            if self._is_lost(int(self._for_all), last):
                self._tell_all(self._for_all)
            self._for_all = last + 1 if self._stays_open or self._newest() > last else math.inf

        if self._first_for_caller() <= last:
            self._for_task[self._caller()] = math.inf

    def _settle_inherited(self, last: int) -> None:
        """The owner has learned nothing. A loop around wait_for(flush()) must end nevertheless."""
        first = self._first_inherited()
        if first <= last:
            self._for_heirs[self._own()] = last + 1
            if self._is_lost(first, last):
                self._tell_all(first)

    def _tell_all(self, first: float) -> None:
        tasks = asyncio.all_tasks()
        for task in tasks:
            self._for_task[task] = min(self._for_task.get(task, math.inf), first)
        self._for_new_tasks = [first] * len(tasks - {self._caller(), asyncio.current_task()})

    def _first_for_caller(self) -> float:
        """A new task that has sent flushes for itself."""
        task = self._caller()
        if self._for_new_tasks and task not in self._for_task and self._own().owner is not task:
            self._for_task[task] = self._for_new_tasks.pop()
        return self._for_task.get(task, math.inf)

    def _first_inherited(self) -> int:
        position = self._own()
        return max(position.first, self._for_heirs.get(position, 1))

    def _is_heir(self) -> bool:
        position = self._own()
        return bool(position.open_for) and position.owner is not asyncio.current_task()

    @staticmethod
    def _caller() -> Any:
        return FLUSHER.get() or asyncio.current_task()
