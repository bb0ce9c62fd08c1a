# SPDX-License-Identifier: LGPL-2.1-or-later
"""Entries, and the transactions that read and write them."""
from __future__ import annotations

import abc
import errno
import struct
from typing import Any, Iterator, NamedTuple, Optional, Union

from dmring._lib import ffi, lib
from dmring.errors import NoSuchKey, check
from dmring.resource import Resource
from dmring.base import Data, milliseconds

Text = Union[str, Data]
RECORD = struct.Struct("=QQIIII")       # struct record in queue.h


class Entry(NamedTuple):
    """A key and its value. owner is the session that holds it as a lease, or 0."""
    key: bytes
    value: bytes
    version: int
    owner: int


def encode(text: Text) -> bytes:
    """Convert a key or a value to bytes; a str becomes UTF-8"""
    return text.encode() if isinstance(text, str) else bytes(memoryview(text))


def sized(text: Text) -> tuple[bytes, int]:
    """Convert a key or a value to the library's two arguments"""
    data = encode(text)
    return data, len(data)


def ttl_ms(ttl: float, lease: bool) -> int:
    """Convert a time to live"""
    if lease:
        raise ValueError("an entry cannot have both a ttl and a lease")
    return milliseconds(ttl)


def new_batch() -> Any:
    """Return an empty struct batch, which frees its records"""
    return ffi.gc(ffi.new("struct batch *"), lambda batch, free=lib.free: free(batch.data))


def records(batch: Any) -> Iterator[tuple[Entry, bool, bool]]:
    """Yield each entry of a struct batch, whether it was deleted, and whether more follow"""
    data, end = ffi.buffer(batch.data, batch.len), 0
    while end < batch.len:
        version, owner, key_len, length, deleted, more = RECORD.unpack_from(data, end)
        key = end + RECORD.size
        value = key + key_len
        end = value + length
        yield Entry(data[key:value], data[value:end], version, owner), bool(deleted), bool(more)


class Reader(abc.ABC):
    """The reads that tables and transactions share"""

    # Otherwise, Python would iterate by calling __getitem__() with numbers.
    __iter__ = None

    @abc.abstractmethod
    def entry(self, key: Text) -> Entry:
        """Return the value with its version. Raises NoSuchKey."""

    def __getitem__(self, key: Text) -> bytes:
        """Return the value. Raises NoSuchKey."""
        return self.entry(key).value

    def get(self, key: Text, default: Optional[bytes] = None) -> Optional[bytes]:
        """Return the value, or default if the key does not exist"""
        try:
            return self[key]
        except NoSuchKey:
            return default

    def __contains__(self, key: Text) -> bool:
        return self.get(key) is not None


def found(result: int, key: Text) -> int:
    """Check the result of a read"""
    if result == -errno.ENOENT:
        raise NoSuchKey(errno.ENOENT, f"the key {key!r} does not exist")
    return check(result)


class Transaction(Reader):
    """A snapshot of a table, plus its own writes, for one thread. See Table.transact().

    version is that of the snapshot; after the commit of a write, it is the table's new version."""

    def __init__(self, table: Resource) -> None:
        def begin() -> Any:
            txn = ffi.new("struct dmring_txn **")
            check(lib.dmring_table_begin_local(table.get(), txn))
            return txn[0]

        self._table = table
        self._writes = False
        self._txn = Resource("transaction", begin, lib.dmring_table_abort, table)
        self.version: int = lib.dmring_txn_version(self._txn.get())

    def entry(self, key: Text) -> Entry:
        e, held = ffi.new("struct dmring_entry *"), self._txn.get()
        try:
            found(lib.dmring_txn_get(held, *sized(key), e), key)
            return Entry(encode(key), ffi.buffer(e.value, e.len)[:], e.version, e.owner)
        finally:
            del held

    def get_prefix(self, prefix: Text = b"") -> list[Entry]:
        """Return the entries whose keys start with prefix, in key order"""
        batch = new_batch()
        check(lib.batch_list(batch, self._txn.get(), *sized(prefix)))
        return [entry for entry, _, _ in records(batch)]

    def ttl(self, key: Text) -> Optional[float]:
        """Return the seconds until the entry expires, or None if it does not. Raises NoSuchKey."""
        return found(lib.dmring_txn_ttl(self._txn.get(), *sized(key)), key) / 1000 or None

    def put(self, key: Text, value: Text, *, ttl: Optional[float] = None,
            lease: bool = False) -> None:
        """Write an entry, with the options of Table.put()"""
        entry = *sized(key), *sized(value)
        self._writes = True
        if ttl is None:
            check(lib.dmring_txn_put(self._txn.get(), *entry, lease * lib.DMRING_TABLE_LEASE))
        else:
            check(lib.dmring_txn_put_ttl(self._txn.get(), *entry, ttl_ms(ttl, lease)))

    def delete(self, key: Text) -> None:
        """Delete the key, if it exists"""
        self._writes = True
        check(lib.dmring_txn_del(self._txn.get(), *sized(key)))

    def close(self) -> None:
        """Roll back: end the transaction without committing it"""
        self._txn.close()

    @property
    def closed(self) -> bool:
        """Has it ended?"""
        return self._txn.closed

    def _commit(self, timeout_ms: int) -> int:
        held = self._table.get()
        try:
            # The snapshot has all earlier commits, so without a write nothing can conflict.
            if self._writes:
                self.version = check(lib.dmring_table_commit(self._txn.disown(), timeout_ms))
            return self.version
        finally:
            del held
