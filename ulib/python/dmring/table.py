# SPDX-License-Identifier: LGPL-2.1-or-later
"""The blocking interface of tables, and the base class that it shares with aio.Table."""
from __future__ import annotations

import abc
import errno
import random
import threading
import time
import weakref
from contextlib import closing, contextmanager
from functools import partial
from typing import Any, Callable, Iterator, Optional, TypeVar

from dmring import green, private, unsupported
from dmring._lib import ffi, lib
from dmring.catch_up import SharedWaits, Wait, catch_up, recover, timed_out
from dmring.errors import ConditionFailed, TimedOut, check
from dmring.fork import find_uwsgi, notice_fork
from dmring.hold import Claim, Hold, Turns
from dmring.lock import Lock
from dmring.resource import Closing, Renewable, Resource
from dmring.section import guarded, holds_of
from dmring.base import LOG, milliseconds, native, now
from dmring.transaction import Entry, Reader, Text, Transaction, encode, found, sized, ttl_ms
from dmring.watch import Watch
from dmring.workers import Workers

T = TypeVar("T")
Job = Callable[[], int]
ABSENT: int = lib.DMRING_TABLE_ABSENT
PRESENT: int = lib.DMRING_TABLE_PRESENT

# After a fork() in C, the module random gives all children the same numbers.
_dice = random.SystemRandom()


def _condition(version: Optional[int]) -> int:
    return int(lib.DMRING_TABLE_ANY) if version is None else version


def _log_loss(text: Any, _: Any) -> None:
    LOG.error("%s", ffi.string(text).decode(errors="replace"))


def _log_function() -> Any:
    """Without --enable-threads, an idle uWSGI keeps the GIL, which would stall the replica.
    And from the replica's thread, cffi calls only into the main interpreter."""
    uwsgi = find_uwsgi()
    if (uwsgi and not uwsgi.has_threads) or not native.is_main_interpreter():
        return ffi.addressof(lib, "log_to_stderr")
    return lib.table_log


def _time_left(end: Optional[float]) -> Optional[float]:
    if end is None:
        return None

    left = end - now()
    if left <= 0:
        raise TimedOut(errno.ETIMEDOUT, "timed out behind other calls to the table")
    return left


def _recover_unless_lost(holds: list[Hold], table: Resource, timeout_ms: int) -> int:
    """A transaction under a lost lock could not commit, so it need not wait for the table."""
    result = catch_up(table, timeout_ms)
    if result != -errno.ESTALE:
        return result

    for hold in holds:
        hold.check()
    return recover(table, timeout_ms)


ffi.def_extern("table_log")(_log_loss)


class TableBase(Reader, Renewable):
    """The reads of a table, and its writes as jobs for a worker thread"""

    def __init__(self, name: str, *, create: bool = False, timeout: Optional[float] = 30,
                 process: bool = False, stale_ok: bool = False, local_reads: bool = False,
                 memory: bool = False) -> None:
        """Open the table on a ring of order safe or total.

        create=True: wait for the keepers to create the table; with process=True, create it.
        memory=True: without keepers, create a table in memory, which can lose commits.
        timeout: for opening, and for each read and write; it can be changed later.
        process=True: use an in-process ring, which needs no kernel module.
        local_reads=True: reads outside of transactions never wait, and may miss recent commits.
        stale_ok=True: the same, and without quorum they return the last contents."""
        unsupported.check()
        private.check_thread()
        self.name = name
        self.timeout = timeout
        self._is_local = local_reads or stale_ok
        self._opts = ffi.new("struct dmring_table_opts *", {
            "size": ffi.sizeof("struct dmring_table_opts"),
            "flags": (create * lib.DMRING_TABLE_CREATE | stale_ok * lib.DMRING_TABLE_STALE_OK |
                      local_reads * lib.DMRING_TABLE_LOCAL_READS |
                      memory * lib.DMRING_TABLE_MEMORY | lib.DMRING_TABLE_MERGE),
            "scope": lib.DMRING_PROCESS if process else 0, "log": _log_function()})
        self._opened: Optional[Resource] = None
        super().__init__()

    def _start_in_process(self) -> None:
        self._workers = Workers()
        self._waits = SharedWaits()
        self._turns: weakref.WeakValueDictionary[bytes, Turns] = weakref.WeakValueDictionary()
        self._turns_lock = threading.RLock()

    @property
    def version(self) -> int:
        """The table's version, which each change increases"""
        with self._snapshot() as txn:
            return txn.version

    @property
    def losses(self) -> int:
        """How often the table, for lack of a keeper, has or may have lost commits.
        The logger "dmring" reports each time, and names the backup if there is one."""
        return int(self._info().losses)

    def __getitem__(self, key: Text) -> bytes:
        return self._value(key, lib.dmring_table_try_get)

    def _value(self, key: Text, get: Callable[..., int]) -> bytes:
        size = 256
        while True:
            buf = ffi.new("char[]", size)
            length = get(self._table.get(), *sized(key), buf, size, ffi.NULL)
            if 0 <= length <= size:
                return bytes(ffi.buffer(buf, length))

            if length == -errno.EAGAIN:
                self._wait_to_read(encode(key))
            else:
                size = found(length, key)
            get = lib.dmring_table_get_local

    def entry(self, key: Text) -> Entry:
        with self._snapshot(key) as txn:
            return txn.entry(key)

    def get_prefix(self, prefix: Text = b"") -> list[Entry]:
        """Return the entries of one snapshot whose keys start with prefix, in key order"""
        with self._snapshot() as txn:
            return txn.get_prefix(prefix)

    def ttl(self, key: Text) -> Optional[float]:
        """Return the seconds until the entry expires, or None if it does not. Raises NoSuchKey."""
        with self._snapshot(key) as txn:
            return txn.ttl(key)

    def close(self) -> None:
        """End the handle's watches, transactions, leases and locks. Any thread may call this.
        The leases and locks last until the calls in flight have returned."""
        if self._opened:
            self._opened.close()

    @property
    def _table(self) -> Resource:
        notice_fork()
        if not self._opened:
            raise OSError(errno.ENOTCONN, "the table is not open; use \"async with\" or \"await\"")
        if self._opened.is_renewable:
            self._renew(self._deadline())
        return self._opened

    def _lags(self, key: Text = b"") -> bool:
        """Must a read of the key, or of all keys, wait? Raises Unavailable on a stale handle."""
        if self._is_local:
            return False

        result = catch_up(self._table, 0, encode(key))
        return result == -errno.EAGAIN or bool(check(result))

    @abc.abstractmethod
    def _wait_to_read(self, key: bytes) -> None:
        """Block until a local read of the key, or with b"" of all keys, sees all earlier commits"""

    def _snapshot(self, key: Text = b"") -> closing[Transaction]:
        if self._lags(key):
            self._wait_to_read(encode(key))
        return closing(Transaction(self._table))

    def _watch_start(self, since: int) -> int:
        """A version that was seen through another handle may be ahead of this one."""
        if not since:
            return self.version

        if self._info().version < since and self._lags():
            self._wait_to_read(b"")
        return since

    def _deadline(self) -> Optional[float]:
        """Each write and each renewal starts with this call, in the program's own thread."""
        private.check_thread()
        return None if self.timeout is None else now() + self.timeout

    def _renew(self, end: Optional[float]) -> None:
        """Open the table again if it belongs to the parent process. One thread does so for all."""
        opened = self._opened
        if not opened or not opened.is_renewable:
            return

        while not opened.lock.acquire(timeout=_time_left(end) or -1):
            pass        # _time_left() raises the timeout
        try:
            if self._opened is opened:
                self._opened = self._wait_for(partial(self._open, _time_left(end)))
        finally:
            opened.lock.release()

    def _wait_for(self, job: Callable[[], T]) -> T:
        """uWSGI handles signals in C, and needs no worker thread. If one waited for the GIL while
        uWSGI forks, the child would hang."""
        notice_fork()
        return job() if find_uwsgi() else self._workers.run(job)

    def _leave_ring(self) -> None:
        if self._opened and not self._opened.closed:
            self._opened.close()
            self._opened.is_renewable = True

    def _open(self, timeout: Optional[float]) -> Resource:
        if self._opts.scope == lib.DMRING_PROCESS:
            return self._open_with(self._opts, timeout)

        if not private.is_on:
            opened = self._open_with(self._opts, timeout)
            if not private.is_on:
                return opened
            opened.close()      # a test has begun meanwhile

        opts = ffi.new("struct dmring_table_opts *", self._opts[0])
        opts.scope, opts.flags = lib.DMRING_PROCESS, opts.flags | lib.DMRING_TABLE_CREATE
        if self.name not in private.tables:
            private.tables.setdefault(self.name, self._open_with(opts, timeout))
        return self._open_with(opts, timeout)

    def _open_with(self, opts: Any, timeout: Optional[float]) -> Resource:
        def create() -> Any:
            table = ffi.new("struct dmring_table **")
            check(lib.dmring_table_open(table, self.name.encode(), opts, milliseconds(timeout)))
            return table[0]

        return Resource("table", create, lib.dmring_table_close)

    def _info(self) -> Any:
        """The library fills this in even if the handle has ended."""
        info = ffi.new("struct dmring_table_info *")
        lib.dmring_table_stat(self._table.get(), info, ffi.sizeof(info[0]))
        return info

    def _timed(self, call: Callable[[int], int]) -> Job:
        """The timeout includes the wait for a worker, and the opening after fork()."""
        end = self._deadline()

        def job() -> int:
            self._renew(end)
            return check(call(milliseconds(_time_left(end))))

        return job

    def _job(self, function: Callable[..., int], *arguments: object) -> Job:
        return self._timed(lambda ms: function(self._table.get(), *arguments, ms))

    @property
    def _full_name(self) -> object:
        return self.name, self._opts.scope

    def _guarded(self, write: Callable[[int], int]) -> Job:
        """Call this in the program's own context, which has the locks."""
        holds = holds_of(self._full_name)
        if holds:
            write = partial(guarded, holds, write)
        return self._timed(write)

    def _write(self, function: Callable[..., int], *arguments: object) -> Job:
        return self._guarded(lambda ms: function(self._table.get(), *arguments, ms))

    def _put(self, key: Text, value: Text, ttl: Optional[float], lease: bool,
             if_version: Optional[int]) -> Job:
        entry = *sized(key), *sized(value), _condition(if_version)
        if ttl is None:
            return self._write(lib.dmring_table_put_if, *entry, lease * lib.DMRING_TABLE_LEASE)
        return self._write(lib.dmring_table_put_ttl, *entry, ttl_ms(ttl, lease))

    def _delete(self, key: Text, if_version: Optional[int]) -> Job:
        return self._write(lib.dmring_table_del_if, *sized(key), _condition(if_version))

    def _delete_prefix(self, prefix: Text, everything: bool) -> Job:
        if not prefix and not everything:
            raise ValueError("the prefix is empty; pass everything=True to delete every key")
        return self._write(lib.dmring_table_del_prefix, *sized(prefix))

    def _transaction_wait(self) -> Optional[Wait]:
        """A transaction must see all earlier commits, even if it only reads or raises an exception.
        With stale_ok, a stale handle serves its last contents instead."""
        if self._opts.flags & lib.DMRING_TABLE_STALE_OK and not self._info().session:
            return None
        if not catch_up(self._table, 0):
            return None

        holds = holds_of(self._full_name)
        return partial(_recover_unless_lost, holds) if holds else recover

    def _commit(self, txn: Transaction) -> Job:
        """A transaction that was rolled back is left at that, unless the table was closed."""
        if txn.closed and not self._table.closed:
            return lambda: txn.version
        return self._guarded(txn._commit)

    def _pauses(self) -> Iterator[float]:
        """The randomized pauses after conflicts. The first is 0."""
        began, longest = now(), 0.0
        while not longest or self.timeout is None or now() - began < self.timeout:
            yield _dice.uniform(0, longest)
            longest = min(2 * longest or 0.001, 0.1)
        raise ConditionFailed(errno.EAGAIN, "the transaction had conflicts until the timeout")

    def _claim(self, key: Text, value: Text) -> Claim:
        self._table.get()
        with self._turns_lock:
            turns = self._turns.setdefault(encode(key), Turns())
        return Claim(self._table, self._full_name, encode(key), encode(value), turns)


class Table(TableBase, Closing):
    """A replicated key-value store. Threads may share a Table. After fork(), the child opens it
    again when it first uses it. It inherits no lock, lease, watch or transaction.

    Keys and values are bytes; a str is encoded as UTF-8. Writes return the table's new version.
    They raise ConditionFailed, Unavailable or OutcomeUnknown; also LockLost under a lost lock, and
    KeyInUse for a put of a held lock. The outcome of a write that a signal handler interrupts is
    unknown too.

    A read sees all commits that were acknowledged before it began, on any host. It rarely has to
    wait for that. It raises Unavailable on a host without quorum, and after the timeout."""

    def __init__(self, name: str, *, create: bool = False, timeout: Optional[float] = 30,
                 process: bool = False, stale_ok: bool = False, local_reads: bool = False,
                 memory: bool = False) -> None:
        super().__init__(name, create=create, timeout=timeout, process=process, stale_ok=stale_ok,
                         local_reads=local_reads, memory=memory)
        self._opened = self._wait_for(partial(self._open, timeout))

    def _wait_to_read(self, key: bytes) -> None:
        # A wait that greenlets share must cover all keys.
        self._wait(catch_up if green.is_active() else partial(catch_up, key=key))

    def _wait(self, wait: Optional[Wait]) -> None:
        if not wait:
            return

        if not green.is_active():
            self._wait_for(self._timed(partial(wait, self._table)))
        elif not self._waits.run_in_greenlet(wait, self._table, self.timeout):
            raise timed_out(self.name, self.timeout)

    def put(self, key: Text, value: Text, *, ttl: Optional[float] = None, lease: bool = False,
            if_version: Optional[int] = None) -> int:
        """Write an entry.

        ttl: delete it after so many seconds, unless it is written again before.
        lease=True: delete it when this handle is closed, dies or loses its quorum.
        if_version: only if the entry has this version, is ABSENT, or is PRESENT."""
        return self._wait_for(self._put(key, value, ttl, lease, if_version))

    def delete(self, key: Text, *, if_version: Optional[int] = None) -> int:
        """Delete the key, if it exists"""
        return self._wait_for(self._delete(key, if_version))

    def delete_prefix(self, prefix: Text, *, everything: bool = False) -> int:
        """Atomically delete all keys that start with prefix. An empty one needs everything."""
        return self._wait_for(self._delete_prefix(prefix, everything))

    def sync(self) -> int:
        """Make unknown outcomes final, and wait until local reads see all earlier commits"""
        return self._wait_for(self._job(lib.dmring_table_sync))

    @contextmanager
    def transaction(self) -> Iterator[Transaction]:
        """Commit at the end of the block, unless it raises an exception. A block that writes
        raises ConditionFailed if anything that it has read has changed by then."""
        self._wait(self._transaction_wait())
        with closing(Transaction(self._table)) as txn:
            yield txn
            self._wait_for(self._commit(txn))

    def transact(self, function: Callable[[Transaction], T]) -> T:
        """Call function in a new transaction until that commits, and return its result.
        Only conflicts are retried, until the timeout. Any other exception is passed on."""
        self._wait(self._transaction_wait())
        pauses = self._pauses()
        while True:
            time.sleep(next(pauses))
            with closing(Transaction(self._table)) as txn:
                result = function(txn)
                try:
                    self._wait_for(self._commit(txn))
                except ConditionFailed:
                    continue
                return result

    def watch_prefix(self, prefix: Text = b"", *, since: int = 0) -> Watch:
        """Watch the keys that start with prefix, from now on or after the version since, which
        any host may have seen. Raises HistoryLost if the changes are no longer known."""
        return Watch(self._table, prefix, self._watch_start(since))

    def lock(self, key: Text, value: Text = b"", *, timeout: Optional[float] = None,
             on_lost: Optional[Callable[[], object]] = None) -> Lock:
        """Return a lock, for "with" or acquire(). The key has the value while the lock is held.
        Acquiring it raises KeyInUse if the key has data.

        timeout: how long to wait for other holders.
        on_lost: called in another thread when the lock is lost. If this host was cut off, the
        next holder starts 0.4 s later at the earliest."""
        return Lock(self._claim(key, value), lambda call: self._wait_for(self._timed(call)),
                    timeout, on_lost)
