# SPDX-License-Identifier: LGPL-2.1-or-later
"""The flush positions of an aio.Ring, where a task may send or flush on behalf of another.

Nothing says which task waits for which. So if a sender has ended, or another task has flushed for
it, its loss is reported once to each task that exists then. Each of those may flush in a new task,
as wait_for() does before Python 3.12, so the first of its new tasks that flushes is told too.
Further ones are not, or no flush would ever succeed again.
"""
from __future__ import annotations

import asyncio
import gc
import inspect
import math
import sys
from contextlib import suppress
from contextvars import Context, ContextVar
from typing import Any, Callable, TypeVar
from weakref import WeakKeyDictionary

from dmring.positions import Position, Positions

F = TypeVar("F", bound=Callable[..., Any])
# The task that has called flush(). Another one may run the coroutine.
FLUSHER: ContextVar[Any] = ContextVar("dmring.flusher", default=None)
# For each Positions.key, what the first new task of this context that flushes answers for
_BEQUESTS: ContextVar[dict[object, list[float]]] = ContextVar("dmring.bequests", default={})


def _context_of(task: Any) -> Context:
    if sys.version_info >= (3, 12):
        context: Context = task.get_context()
        return context
    candidates = getattr(task, "_context", None), *gc.get_referents(task)
    return next((each for each in candidates if isinstance(each, Context)), Context())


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
        self._bequests: WeakKeyDictionary[Any, list[float]] = WeakKeyDictionary()
        self._for_strangers: list[float] = []   # new tasks whose context has no bequest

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
            self._bequests.pop(self._caller(), []).clear()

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
            self._bequeath(task)
        self._for_strangers = [first] * len(tasks - {self._caller(), asyncio.current_task()})

    def _bequeath(self, task: Any) -> None:
        """The tasks that it creates from now on get a copy of its context."""
        def note() -> None:
            _BEQUESTS.set({**_BEQUESTS.get(), self.key: bequest})

        self._bequests[task] = bequest = [self._for_task[task]]
        if task is asyncio.current_task():
            return note()
        with suppress(RuntimeError):    # it is running too, as the creator of an eager task
            _context_of(task).run(note)

    def _first_for_caller(self) -> float:
        """A new task that has sent flushes for itself."""
        task, owed = self._caller(), _BEQUESTS.get().get(self.key, self._for_strangers)
        if owed and task not in self._for_task and self._own().owner is not task:
            self._for_task[task] = owed.pop()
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
