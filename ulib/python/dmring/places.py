# SPDX-License-Identifier: LGPL-2.1-or-later
"""The places that limit how many handlers run at once.

Each service has max_requests places. The requests from the ring also share that many. An own call
needs none of the shared ones, because their holders may be waiting for it.

A handler lends its places while it waits for own calls, so that a service can call itself. After a
timeout or a cancellation, it goes on without them, or else that would not end on time.
"""
from __future__ import annotations

import threading
from contextvars import ContextVar
from typing import Any, Callable, Iterator, Optional

from dmring._lib import lib
from dmring.base import Message

OWN_CALL = int(lib.DMRING_REQUEST_SELF)


class Claim:
    """The places of one handler. Its tasks or threads share it."""

    def __init__(self, semaphores: list[Any]) -> None:
        self._semaphores = semaphores
        self._lock = threading.Lock()   # protects the rest
        self._held: list[Any] = []
        self._releases = 0              # those without a resume()
        self._is_acquiring = False

    def missing(self) -> Iterator[Any]:
        """Yield the semaphores that the caller must acquire"""
        with self._lock:
            if self._is_acquiring:
                return
            self._is_acquiring = True

        try:
            while (index := len(self._held)) < len(self._semaphores) and not self._releases:
                yield self._semaphores[index]
                self._keep(index)
        finally:
            self._is_acquiring = False

    def _keep(self, index: int) -> None:
        """Another task of the handler may have released the places meanwhile."""
        with self._lock:
            if self._releases or index != len(self._held):
                self._semaphores[index].release()
            else:
                self._held.append(self._semaphores[index])

    def release(self) -> None:
        """The handler has ended, or begins an own call."""
        with self._lock:
            self._releases += 1
            while self._held:
                self._held.pop().release()

    def resume(self, error: Optional[BaseException]) -> Iterator[Any]:
        """That call has ended. Returns what missing() does."""
        with self._lock:
            self._releases -= 1

        is_late = isinstance(error, TimeoutError) or error and not isinstance(error, Exception)
        return iter(()) if is_late else self.missing()

    def __enter__(self) -> None:
        self.release()

    def __exit__(self, kind: object, error: Optional[BaseException], trace: object) -> None:
        for semaphore in self.resume(error):
            semaphore.acquire()

    async def __aenter__(self) -> None:
        self.release()

    async def __aexit__(self, kind: object, error: Optional[BaseException], trace: object) -> None:
        for semaphore in self.resume(error):
            await semaphore.acquire()


# The Places of the caller's handler, and its Claim
_CLAIM: ContextVar[tuple[object, Optional[Claim]]] = ContextVar("dmring.claim",
                                                                default=(None, None))


class Places:
    """The places of one server"""

    def __init__(self, new_semaphore: Callable[[], Any]) -> None:
        self._new_semaphore = new_semaphore
        self._shared = new_semaphore()
        self._of_service: dict[int, Any] = {}

    def claim(self, request: Message) -> Claim:
        """The caller is the request's handler."""
        own = (self._of_service.get(request.service)
               or self._of_service.setdefault(request.service, self._new_semaphore()))
        claim = Claim([own] if request.flags & OWN_CALL else [self._shared, own])
        _CLAIM.set((self, claim))
        return claim

    def lend(self) -> Claim:
        """Return a context manager for the time of an own call"""
        places, claim = _CLAIM.get()
        return claim if claim and places is self else Claim([])
