# SPDX-License-Identifier: LGPL-2.1-or-later
"""The marks of an aio.Ring, where a task may send or flush on behalf of another.

Nothing says which task has started one that ends without a flush. So a loss of its messages is
reported once to each task that exists when the loss is first reported. Later tasks are not told,
or no flush would ever succeed again.
"""
from __future__ import annotations

import asyncio
import math
import weakref
from typing import Any

from dmring.marks import Marks


class TaskMarks(Marks):
    """Use it only in the event loop."""

    def __init__(self) -> None:
        super().__init__()
        self._unreported = math.inf     # like orphaned, but every flush answers for it
        self._untold: weakref.WeakKeyDictionary[Any, float] = weakref.WeakKeyDictionary()

    def adopt(self, first: int) -> None:
        super().adopt(first)
        self._unreported = min(self._unreported, first)

    def first_unflushed(self, last: int) -> int:
        first = super().first_unflushed(last)
        if self._is_inherited():
            first = max(first, self._own().first_for_heirs)
        return int(min(first, last + 1, self._unreported, self._first_untold()))

    def settle(self, last: int, is_lost: bool, accepted: int) -> None:
        if self._unreported <= last:
            for task in asyncio.all_tasks() if is_lost else ():
                self._untold[task] = min(self._untold.get(task, math.inf), self._unreported)
            self._unreported = last + 1 if accepted > last else math.inf

        if self._first_untold() <= last:
            del self._untold[asyncio.current_task()]

        # The owner has learned nothing. A loop around wait_for(flush()) must end nevertheless.
        if self._is_inherited():
            self._own().first_for_heirs = last + 1
        else:
            super().settle(last, is_lost, accepted)

    def _first_untold(self) -> float:
        task = asyncio.current_task()
        return self._untold.get(task, math.inf) if task else math.inf

    def _is_inherited(self) -> bool:
        mark = self._own()
        return bool(mark.open_for) and mark.owner is not asyncio.current_task()
