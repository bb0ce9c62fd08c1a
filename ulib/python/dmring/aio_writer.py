# SPDX-License-Identifier: LGPL-2.1-or-later
"""The tasks of an aio.Ring that wait for buffer space or for a confirmation."""
from __future__ import annotations

import asyncio
import errno
import math
import time
from collections import defaultdict
from contextlib import suppress
from typing import Any, Callable

from dmring.aio_loop import Timer, detached
from dmring.connection import PENDING, QUORUM_PAUSE, RETRY_SECONDS, TIMED_OUT, Connection


class Writer:
    """Repeats attempts of a Connection whenever its descriptor is writable"""

    def __init__(self, connection: Connection, fd: int) -> None:
        self._connection, self._fd = connection, fd
        self._loop = asyncio.get_running_loop()
        self._writable = asyncio.Event()
        self._timer = Timer(self._retry)    # set while the descriptor is watched
        # Tasks with the same kind of attempt form a line, so that only the first has to wake up.
        self._lines: defaultdict[object, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def write(self, end: float, attempt: Callable[..., int], *args: Any) -> None:
        """Repeat the attempt until the deadline, and raise its error"""
        result = attempt(*args, 0)
        if result in PENDING:
            with suppress(TimeoutError):
                seconds = None if end == math.inf else end - time.monotonic()
                async with asyncio.timeout(seconds), self._lines[attempt]:
                    while (result := attempt(*args, 0)) in PENDING:
                        await self._wait()

        if result in PENDING:
            result = attempt(*args, 0)      # other tasks have replaced its error message
        self._connection.check(TIMED_OUT if result in PENDING else result)

    async def answer(self, attempt: Callable[..., int], *args: Any) -> None:
        """Like write(), for a reply. The client may still be waiting when the quorum returns."""
        while True:
            try:
                return await self.write(math.inf, attempt, *args)
            except OSError as error:
                if error.errno != errno.ENOLINK:
                    raise
            await asyncio.sleep(QUORUM_PAUSE)

    def wake(self) -> None:
        """Stop watching the descriptor, and let the tasks try again"""
        if self._timer.is_set:
            self._timer.cancel()
            self._retry()

    def _retry(self) -> None:
        self._loop.remove_writer(self._fd)
        self._writable.set()

    async def _wait(self) -> None:
        if not self._timer.is_set:
            self._writable.clear()
            self._timer.set(RETRY_SECONDS)
            detached(self._loop.add_writer, self._fd, self.wake)
        await self._writable.wait()
