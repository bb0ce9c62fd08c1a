# SPDX-License-Identifier: LGPL-2.1-or-later
"""The places that limit how many handlers run at once.

Each service has max_requests places. The requests from the ring also share that many. An own call
needs none of the shared ones, because their holders may be waiting for it.

A handler releases the place of its service while it waits for own calls, so that a service can call
itself. After a timeout or a cancellation, it goes on without that place, to be on time.
"""
from __future__ import annotations

import threading
from contextlib import nullcontext
from contextvars import ContextVar
from typing import Any, Callable, Optional

from dmring._lib import lib
from dmring.base import Message

OWN_CALL = int(lib.DMRING_REQUEST_SELF)


class Claim:
    """One handler's place in its service. As a context manager, it releases that place."""

    def __init__(self, semaphore: Any) -> None:
        self.semaphore = semaphore
        self._lock = threading.Lock()   # protects the rest; the handler's tasks share them
        self._is_held = self._is_awaited = False
        self._releases = 0              # the own calls in flight, and the handler's end

    def keep(self) -> None:
        """The caller has acquired the semaphore. The place may be released again by now."""
        with self._lock:
            self._is_held, self._is_awaited = not self._releases, False
            if not self._is_held:
                self.semaphore.release()

    def release(self) -> None:
        """The handler has ended, or begins an own call."""
        with self._lock:
            self._releases += 1
            if self._is_held:
                self._is_held = False
                self.semaphore.release()

    def _end_call(self, error: Optional[BaseException]) -> bool:
        """Returns True if the caller must acquire the semaphore"""
        is_late = isinstance(error, TimeoutError) or error and not isinstance(error, Exception)
        with self._lock:
            self._releases -= 1
            must_acquire = not (is_late or self._releases or self._is_awaited)
            self._is_awaited |= must_acquire
        return must_acquire

    def __enter__(self) -> None:
        self.release()

    def __exit__(self, kind: object, error: Optional[BaseException], trace: object) -> None:
        if self._end_call(error):
            self.semaphore.acquire()
            self.keep()

    async def __aenter__(self) -> None:
        self.release()

    async def __aexit__(self, kind: object, error: Optional[BaseException], trace: object) -> None:
        if self._end_call(error):
            await self.semaphore.acquire()
            self.keep()


# The Places of the caller's handler, and its Claim
_CLAIM: ContextVar[tuple[object, Optional[Claim]]] = ContextVar("dmring.claim",
                                                                default=(None, None))


class Places:
    """The places of one server.

    is_nesting: it has made an own call. A replica may call back for that, and must not wait for a
    shared place. So the server pauses whenever they are all taken, which on_nesting() begins."""

    def __init__(self, new_semaphore: Callable[[], Any], on_nesting: Callable[[], None]) -> None:
        self.is_nesting = False
        self._new_semaphore, self._on_nesting = new_semaphore, on_nesting
        self._shared = new_semaphore()
        self._of_service: dict[int, Any] = {}

    def shared(self, request: Message) -> Any:
        """Return a context manager for the request's shared place"""
        return nullcontext() if request.flags & OWN_CALL else self._shared

    def claim(self, request: Message) -> Claim:
        """The caller is the request's handler."""
        claim = Claim(self._of_service.get(request.service)
                      or self._of_service.setdefault(request.service, self._new_semaphore()))
        _CLAIM.set((self, claim))
        return claim

    def released(self) -> Any:
        """Return a context manager for the time of an own call"""
        self.is_nesting = True
        self._on_nesting()
        places, claim = _CLAIM.get()
        return claim if places is self else nullcontext()
