# SPDX-License-Identifier: GPL-2.0-only
"""The cases' side of the commands for tables and locks, and the rings that those cases need"""
import base64
import contextlib
import functools

from ktap import Skip
from protocol import Connection, encode
from rig import ringctl

ABSENT, PRESENT = 0, -1


def key_of(report):
    return base64.b64decode(report.key)


class Table(Connection):
    """A table, or the current attempt of a transaction"""

    def within(self, report):
        return Table(self.driver, {**self._fields, "in": report.task})

    def start(self, op, key=None, data=None, **fields):
        return super().start(op, key=None if key is None else encode(key), data=data, **fields)

    def do(self, op, key=None, data=None, **fields):
        return self.start(op, key, data, **fields).result()

    def get(self, key):
        """Returns None for an absent key"""
        report = self.do("get", key)
        return report.data if report.version or report.found else None

    def put(self, key, data=b"", **fields):
        return self.do("put", key, data, **fields).version

    def list(self, prefix=""):
        return [(base64.b64decode(entry["key"]), base64.b64decode(entry.get("data") or ""))
                for entry in self.do("list", prefix).entries or []]

    def watch(self, prefix="", **fields):
        return self._add_source("watch", key=prefix, **fields)

    def lock(self, key, data=b"", **fields):
        return Lock(self, self.start("lock", key, data, **fields))

    def start_close(self):
        self.driver.connections.pop(self._fields["table"], None)
        return self.start("close_table")


class Attempt(Table):
    """The next attempt of the command `transact`"""

    def __init__(self, transact):
        self.event = transact.next()
        super().__init__(transact.driver, {"table": transact.id, "in": self.event.task})

    def end(self, **fields):
        self.event.end(**fields)


class Lock:
    """Waits until the command `lock` holds it. The writes of `table` are under the lock."""

    def __init__(self, table, command):
        self.command, self.event = command, command.next()
        self.token, self.table = self.event.token, table.within(self.event)

    def start(self, op, **fields):
        return self.table.start(op, target=self.command.id, **fields)

    def await_loss(self):
        assert self.command.next().event == "lost"

    def release(self, **fields):
        self.event.end(**fields)
        return self.command


def open_table(driver, ring="config", **options):
    command = driver.start("open_table", ring=ring, **options)
    command.result()
    driver.connections[command.id] = Table(driver, {"table": command.id})
    return driver.connections[command.id]


def changes(watch, count):
    """The next changes as pairs; the value of a deletion is None"""
    events = [watch.next() for _ in range(count)]
    assert all(event.event == "change" for event in events), events
    return [(key_of(event), None if event.deleted else event.data) for event in events]


@contextlib.contextmanager
def table_ring(driver):
    ringctl("ring add config order safe")
    try:
        yield
        driver.reset()
    finally:
        ringctl("ring del config")


def on_both_rings(case):
    """The case gets a function that opens a handle. It runs on a private ring, and again in
    repeat_on_real_ring()."""
    @functools.wraps(case)
    def run(driver):
        case(functools.partial(open_table, driver, private=True))

    return run


def repeat_on_real_ring(driver, names):
    """The cases share one ring, because the first table of a new ring takes a while."""
    with table_ring(driver):
        for name, test in names.items():
            if name.startswith("test_") and hasattr(test, "__wrapped__"):
                with contextlib.suppress(Skip):
                    test.__wrapped__(functools.partial(open_table, driver, memory=True))
                driver.reset()
