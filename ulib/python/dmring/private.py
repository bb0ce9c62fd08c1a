# SPDX-License-Identifier: LGPL-2.1-or-later
"""Private rings: their faults and groups, and the switch that makes all rings private."""
from __future__ import annotations

import errno
import threading
import weakref
from typing import Any, Callable, Literal, Optional

from dmring import unsupported
from dmring._lib import lib
from dmring.base import Topic, check, encode_name

# A member's queue holds as much as the default log of a real ring.
QUEUE_BYTES = 16 << 20
QUEUE_LEN = 1 << 20

Fault = Literal["gap", "lost-message", "no-quorum", "recovery"]
FAULTS = {"gap": lib.DMRING_FAULT_GAP, "lost-message": lib.DMRING_FAULT_LOST_MESSAGE,
          "no-quorum": lib.DMRING_FAULT_NO_QUORUM, "recovery": lib.DMRING_FAULT_RECOVERY}

is_on = False
on_open: Optional[Callable[[Any], None]] = None     # gets each new Ring and aio.Ring
tables: dict[str, Any] = {}     # a Resource for each table, which replaces its keepers
threads: weakref.WeakSet[threading.Thread] = weakref.WeakSet()  # have outlived the private rings
faulty: set[str] = set()        # the rings into which inject() has put a fault
grouped: set[str] = set()       # the rings that have queue groups


def inject(ring: str, fault: Fault) -> None:
    """Cause a fault in a private ring, which must have a connection. Any thread may call this.

    "gap": each reader gets a gap.
    "lost-message": the next message reaches nobody. Readers get a gap, and its sender an error.
    "no-quorum": messages and requests are accepted, but neither delivered nor confirmed.
    "recovery": the quorum returns, and what has waited is delivered."""
    if fault not in FAULTS:
        raise ValueError(f"unknown fault {fault!r}; use one of {', '.join(FAULTS)}")
    unsupported.check()

    check(lib.dmring_inject(encode_name(ring), FAULTS[fault]))
    faulty.add(ring)


def declare_private_group(ring: str, service: str, topic: Topic, *, prefix: bool = False) -> None:
    """Give a private ring a queue group, like a "group" line in dmring.conf.

    Each message with the topic becomes one job for the service; with prefix=True, each message
    whose topic starts with it. The fixture dmring_ring removes the group after the test."""
    unsupported.check()
    text = topic.encode() if isinstance(topic, str) else bytes(memoryview(topic))

    check(lib.dmring_declare_group(encode_name(ring), encode_name(service), text, len(text),
                                   lib.DMRING_PREFIX if prefix else 0))
    grouped.add(ring)


def clear_private_groups() -> None:
    """Remove the queue groups of all private rings, and discard their waiting jobs"""
    while grouped:
        lib.dmring_clear_groups(encode_name(grouped.pop()))


def end_faults() -> None:
    """A ring of a module or of a fixture with a wider scope outlives its test."""
    for ring in list(faulty):
        inject(ring, "recovery")
    faulty.clear()


def check_thread() -> None:
    """Keep a thread that a test with private rings has left behind from using a real ring"""
    if threads and not is_on and threading.current_thread() in threads:
        raise OSError(errno.EPERM, f'thread "{threading.current_thread().name}" cannot use a real '
                      "ring, because a test with the fixture dmring_ring has started it; end the "
                      "thread in that test")


def redirect(opts: Any) -> bool:
    """Change a struct dmring_opts if rings are private. Returns whether its scope is process."""
    unsupported.check()
    if opts.scope == lib.DMRING_PROCESS:
        return True
    if not is_on:
        check_thread()
        return False

    opts.scope, opts.out_size, opts.queue_len = lib.DMRING_PROCESS, QUEUE_BYTES, QUEUE_LEN
    return True


def note_open(member: object) -> None:
    """Show a new member to the tests"""
    if on_open:
        on_open(member)
