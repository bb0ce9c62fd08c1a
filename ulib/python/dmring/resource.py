# SPDX-License-Identifier: LGPL-2.1-or-later
"""The lifetimes of the library's rings, tables, transactions and watches."""
from __future__ import annotations

import errno
import threading
import weakref
from typing import Any, Callable, Optional, TypeVar

from dmring._lib import ffi, lib
from dmring.base import check
from dmring.fork import notice_fork, on_fork

_roots: weakref.WeakSet[Resource] = weakref.WeakSet()
renewables: weakref.WeakSet[Renewable] = weakref.WeakSet()

Self = TypeVar("Self", bound="Closing")


class Closing:
    """A base class whose objects are closed at the end of a "with" statement"""

    def close(self) -> None:
        raise NotImplementedError

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Renewable:
    """A base class whose objects return to their ring by themselves, when they are next used"""

    def __init__(self) -> None:
        notice_fork()
        self._start_in_process()
        renewables.add(self)

    def _start_in_process(self) -> None:
        """Also called after fork(). It must take no lock, which a thread of the parent may hold."""
        raise NotImplementedError

    def _leave_ring(self) -> None:
        """Between tests: close what is open, but stay usable"""
        raise NotImplementedError


class Resource:
    """A C object that any thread may close at any time.

    The object is freed with the last reference to the pointer that get() returns. So it outlasts
    the calls in flight, and a table outlasts its children. Do not keep that pointer in a local
    variable, because the traceback of an exception would keep it too."""

    def __init__(self, what: str, create: Callable[[], Any], free: Callable[[Any], object],
                 parent: Optional[Resource] = None,
                 wake: Optional[Callable[[Any], object]] = None) -> None:
        """close() calls wake, which ends the waits for the object"""
        notice_fork()       # or else this object would later count as inherited
        self._wake = wake
        self._forked = False
        self.is_renewable = False           # it was open at fork(), and the child has not closed it
        self._what = what
        self._parent = parent
        self.lock = threading.RLock()       # protects _dependants, and the renewal
        self._dependants: weakref.WeakSet[Any] = weakref.WeakSet()
        held = [parent.get()] if parent else []
        try:
            raw = create()
            self.pointer: Any = ffi.cast(ffi.typeof(raw), raw)
            # Unlike __del__, this keeps the order in garbage cycles, and never runs at exit.
            self._free = weakref.finalize(self.pointer, lambda *_: free(raw), *held)
            self._free.atexit = False
        finally:
            held.clear()
        if parent:
            parent.add(self)
        else:
            _roots.add(self)

    @property
    def inherited(self) -> bool:
        """Does it belong to the parent process?"""
        notice_fork()
        return (self._parent or self)._forked

    @property
    def closed(self) -> bool:
        """Does get() fail?"""
        return self.inherited or self.pointer is None or not self._free.alive

    def get(self) -> Any:
        """Return the pointer"""
        pointer = self.pointer
        if pointer is not None and not self.closed:
            return pointer
        del pointer
        raise OSError(errno.ENOTCONN,
                      f"the {self._what} belongs to the parent process; create it after fork()"
                      if self.inherited else f"the {self._what} is closed")

    def add(self, dependant: Any) -> None:
        """Call dependant.close() before this object is closed"""
        with self.lock:
            self._dependants.add(dependant)

    def disown(self) -> Any:
        """Return the pointer to a caller that frees the object and keeps its parent open"""
        raw = ffi.cast(ffi.typeof(self.get()), self.get())
        if not self._free.detach():
            self.get()
        return raw

    def close(self) -> None:
        """Free the object as soon as no call uses it"""
        notice_fork()
        self.is_renewable = False
        if self.inherited:
            return
        with self.lock:
            dependants = list(self._dependants)
        for dependant in dependants:
            dependant.close()
        held, self.pointer = self.pointer, None
        if self._wake and held is not None and self._free.alive:
            self._wake(held)

    def leave_to_parent(self) -> None:
        """In a child process. Its descriptors would keep the locks of a dead parent alive."""
        self.is_renewable |= not self.closed
        self._forked = True
        self.lock = threading.RLock()       # a thread of the parent may have held it
        self._free()
        self.pointer = None


def _after_fork() -> None:
    for root in list(_roots):
        root.leave_to_parent()
    for renewable in list(renewables):
        renewable._start_in_process()


check(-lib.add_fork_hooks())
on_fork(_after_fork)
