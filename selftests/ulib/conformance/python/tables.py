# SPDX-License-Identifier: GPL-2.0-only
"""The commands of tables and locks. Each driver passes in its functions for tasks."""
import asyncio
import base64
import contextlib
import errno
import inspect
import time

import dmring
from common import POLL_SECONDS, emit, objects
from dmring import aio


def key_of(command):
    return base64.b64decode(command.key or "")


def table_of(command):
    return objects[command.table]


def seconds(ms):
    return None if ms is None else ms / 1000


def write_options(command):
    options = {"ttl": seconds(command.ttl), "lease": command.lease,
               "if_version": dmring.PRESENT if command.if_version == -1 else command.if_version}
    return {name: value for name, value in options.items() if value is not None}


def new_table(command, module):
    return module.Table(command.ring, timeout=command.timeout, process=bool(command.private),
                        create=bool(command.private), memory=bool(command.memory),
                        local_reads=bool(command.local_reads))


def note_table(command, table):
    table.timeout = seconds(command.each_timeout)
    objects[command.id] = table


def add_one(key):
    return lambda txn: txn.put(key, str(int(txn.get(key, b"0")) + 1))


def new_watch(command):
    objects[command.id] = table_of(command).watch_prefix(key_of(command), since=command.since or 0)
    return objects[command.id]


def emit_change(command, change):
    emit(event="change", source=command.id, key=change.key, data=change.value,
         deleted=change.value is None, version=change.version, more=bool(change.more))


@contextlib.contextmanager
def reporting_end(command):
    try:
        yield
    except OSError as error:
        emit(event="end", source=command.id, error={"text": repr(error), "errno": error.errno})
    else:
        emit(event="end", source=command.id)


class Commands:
    """What both classes do alike. The result of a method may have to be awaited."""

    def __init__(self, start, new_task, run_task):
        self._start, self._new_task, self._run_task = start, new_task, run_task

    def ops(self):
        return {name[3:]: getattr(self, name) for name in dir(self) if name.startswith("do_")}

    def _steer(self, command, subject, **event):
        objects[command.id], task = subject, self._new_task()
        emit(source=command.id, task=task, **event)
        return self._run_task(task)

    def do_get(self, command):
        return self._read(command, "entry", lambda entry: {
            "data": entry.value, "version": entry.version, "found": True})

    def do_list(self, command):
        return self._read(command, "get_prefix", lambda entries: {"entries": [
            {"key": entry.key, "data": entry.value} for entry in entries]})

    def do_time_to_live(self, command):
        return self._read(command, "ttl", lambda left: {"left": left and left * 1000})

    def do_put(self, command):
        return self._write(command, table_of(command).put(key_of(command), command.data,
                                                          **write_options(command)))

    def do_delete(self, command):
        return self._write(command,
                           table_of(command).delete(key_of(command), **write_options(command)))

    def do_delete_prefix(self, command):
        return self._write(command, table_of(command).delete_prefix(key_of(command)))

    def do_transact(self, command):
        return table_of(command).transact(lambda txn: self._steer(command, txn, event="attempt"))

    def do_watch(self, command):
        self._start(self._follow, command, new_watch(command))

    def do_unwatch(self, command):
        objects[command.target].close()

    def do_check_lock(self, command):
        objects[command.target].check()

    def do_update_lock(self, command):
        return objects[command.target].update(command.data)


class Blocking(Commands):
    def _read(self, command, method, convert):
        with contextlib.suppress(dmring.NoSuchKey):
            command.result = convert(getattr(table_of(command), method)(key_of(command)))

    def _write(self, command, version):
        command.result["version"] = version

    def _follow(self, command, watch):
        with reporting_end(command):
            while True:
                try:
                    for change in watch:
                        emit_change(command, change)
                    return
                except dmring.Unavailable:
                    emit(event="stale", source=command.id)
                    time.sleep(POLL_SECONDS)

    def do_open_table(self, command):
        note_table(command, new_table(command, dmring))

    def do_close_table(self, command):
        table_of(command).close()

    def do_increment(self, command):
        for _ in range(command.count):
            table_of(command).transact(add_one(key_of(command)))

    def do_lock(self, command):
        with table_of(command).lock(key_of(command), command.data, timeout=command.timeout,
                                    on_lost=lambda: emit(event="lost", source=command.id)) as lock:
            self._steer(command, lock, event="locked", token=lock.token)


async def settled(result):
    """The methods of a transaction are no coroutines."""
    return await result if inspect.isawaitable(result) else result


class InLoop(Commands):
    async def _read(self, command, method, convert):
        table = table_of(command)
        read = getattr(table, "a" + method if isinstance(table, aio.Table) else method)
        with contextlib.suppress(dmring.NoSuchKey):
            command.result = convert(await settled(read(key_of(command))))

    async def _write(self, command, version):
        command.result["version"] = await settled(version)

    async def _follow(self, command, watch):
        with reporting_end(command):
            while True:
                try:
                    async for change in watch:
                        emit_change(command, change)
                    return
                except dmring.Unavailable:
                    emit(event="stale", source=command.id)
                    await asyncio.sleep(POLL_SECONDS)

    async def do_open_table(self, command):
        note_table(command, await new_table(command, aio))

    def do_close_table(self, command):
        return table_of(command).aclose()

    async def do_increment(self, command):
        for _ in range(command.count):
            await table_of(command).transact(add_one(key_of(command)))

    async def do_lock(self, command):
        lock = table_of(command).lock(key_of(command), command.data, timeout=command.timeout)
        objects[command.id] = asyncio.current_task()
        try:
            async with lock:
                await self._hold(command, lock)
        except asyncio.CancelledError:
            raise OSError(errno.ECANCELED, "the task was cancelled") from None

    async def _hold(self, command, lock):
        """A loss cancels the block. The case steers a child task, which goes on."""
        child = asyncio.create_task(self._steer(command, lock, event="locked", token=lock.token))
        try:
            await asyncio.shield(child)
        except asyncio.CancelledError:
            emit(event="lost", source=command.id)
            await child
            raise
