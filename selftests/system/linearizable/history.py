# SPDX-License-Identifier: GPL-2.0-only
"""The histories of a table's clients, and the check that together they are linearizable

A history has two lines for each operation. A kill may leave only the first one, and the outcome is
then unknown. Times are CLOCK_MONOTONIC in ns. A version of 0 was not reported to the client.

    KIND BEGIN ITEM...
    ok|failed|unknown END VERSION ITEM...      VERSION is that of the commit

    r:KEY:VALUE:VERSION    the key had this entry. An empty value means that it was absent
    w:KEY:VALUE            a put of a value that is never used again. An empty value deletes the key
    l:PREFIX               a listing: keys with this prefix that have no item "r" were absent

The versions of the commits are their order, so no search is needed. They also give the table's
contents at each version. The check goes through the operations by time, and keeps a *floor*: the
highest version that a finished operation proves to have been visible. A commit must get a version
above the floor of its beginning. A read must match the contents at some version from that floor on,
and the lowest such version is what it proves. That takes O(n log n) time.

Where the history does not tell, the check assumes what permits most, so each report is a violation:

* A put with an unknown outcome has taken effect only if a read has returned it with its version.
* A deletion without a version may have come at any time between its beginning and its end. With an
  unknown outcome it has no end. The clients keep moving to new keys, which limits that doubt.
"""

import math
from bisect import bisect_left, bisect_right
from collections import defaultdict
from itertools import accumulate
from operator import attrgetter

OUTCOMES = ("ok", "failed", "unknown")
VERSION = attrgetter("version")


class Operation:
    """`reads` has pairs of a value and a version. `floor` is the operation that had proved the
    highest version when this one began, and `proves` is the version that this one proves."""

    __slots__ = ("where", "lines", "kind", "begin", "end", "outcome", "version", "reads", "writes",
                 "listed", "floor", "proves")

    def __init__(self, where, line):
        self.kind, begin, *items = line.split()
        self.where, self.lines, self.begin = where, line.rstrip(), int(begin)
        self.outcome, self.end, self.version, self.proves = "unknown", math.inf, 0, 0
        self.reads, self.writes, self.listed, self.floor = {}, {}, None, None
        self.add_items(items)

    def add_items(self, items):
        for item in items:
            match item.split(":"):
                case "r", key, value, version:
                    self.reads[key] = value, int(version)
                case "w", key, value:
                    self.writes[key] = value
                case "l", prefix:
                    self.listed = prefix
                case _:
                    raise ValueError(f"{self.where}: unknown item {item}")

    def finish(self, line):
        self.outcome, end, version, *items = line.split()
        self.lines += f" -> {line.rstrip()}"
        self.version = int(version)
        self.add_items(items)
        if self.outcome != "unknown":
            self.end = int(end)

        # A deletion that has found no entry is only a read.
        if self.outcome == "ok" and not self.version:
            self.writes = {key: value for key, value in self.writes.items()
                           if self.reads.get(key) != ("", 0)}

    def __str__(self):
        return f"{self.where}: {self.lines:.400}"


START = Operation("the start", "create 0")


def parse(name, lines):
    """Returns the operations of one client. A kill may have truncated its last line."""
    operations = []
    for number, line in enumerate(lines, 1):
        if not line.endswith("\n"):
            break
        if line.startswith(OUTCOMES):
            operations[-1].finish(line)
        else:
            operations.append(Operation(f"{name}:{number}", line))

    return operations


class Violation(Exception):
    """`evidence` maps a role, such as "written_by", to the operation that has it."""

    def __init__(self, kind, text, operation, **evidence):
        lines = [f"  {role.replace('_', ' ')}: {other}" for role, other in evidence.items()]
        super().__init__("\n".join([f"{kind}: {text}", f"  in: {operation}", *lines]))
        self.kind = kind


class Key:
    """The writes of one key. `commits` and `deletions` have versions, and `vague` deletions have
    none. `deleted_by` is the finished one of the latter with the highest floor."""

    def __init__(self, name, writes):
        self.name = name
        # Of the deletions with one version, only one had an effect. It may be the earliest.
        self.commits = sorted(filter(VERSION, writes), key=attrgetter("version", "begin"))
        self.deletions = [write for write in self.commits if not write.writes[name]]
        self.deleted_by = None

        vague = [write for write in writes if not write.version and not write.writes[name]]
        vague.sort(key=attrgetter("begin"))
        self.vague_begins = [write.begin for write in vague]
        self.vague_ends = [-1, *accumulate((write.end for write in vague), max)]

    def put_at(self, version):
        """The commit whose value the key has at that version, or None"""
        index = bisect_right(self.commits, version, key=VERSION)
        return self.commits[index - 1] if index and self.commits[index - 1].writes[self.name] \
            else None

    def commit_after(self, version):
        return self.commits[bisect_right(self.commits, version, key=VERSION)]

    def absent_from(self, version, time):
        """The first version from `version` on at which the key may be absent by `time`, or None"""
        put = self.put_at(version)
        if not put or self.vague_ends[bisect_right(self.vague_begins, time)] >= put.begin:
            return version

        index = bisect_left(self.deletions, version, key=VERSION)
        if index < len(self.deletions) and self.deletions[index].begin <= time:
            return self.deletions[index].version
        return None


class Checker:
    """`puts` has the writer of each pair of a key and a value."""

    def __init__(self, operations):
        self.operations, self.violations = operations, []
        self.puts = {item: op for op in operations for item in op.writes.items() if item[1]}
        self.keys = {}

    def attempt(self, step, op):
        """Returns whether the step has found nothing wrong."""
        try:
            step(op)
        except Violation as violation:
            self.violations.append(violation)
            return False
        return True

    def trace_values(self, op):
        """Finds the put of each value, which thereby learns its version."""
        for key, (value, version) in op.reads.items():
            if not value:
                continue

            put = self.puts.get((key, value))
            if not put:
                raise Violation("garbage", f"nobody has written {value} to {key}", op)
            if put.outcome == "failed":
                raise Violation("aborted read", f"the put of {key} has failed", op, written_by=put)
            if put.begin > op.end:
                raise Violation("early read", f"the put of {key} began later", op, written_by=put)

            put.version = put.version or version
            if version not in (0, put.version):
                raise Violation("wrong version", f"{value} has two versions", op, written_by=put)

    def index_writes(self):
        writes, by_version = defaultdict(list), {}
        for op in self.operations:
            for key in op.writes if op.outcome != "failed" else ():
                writes[key].append(op)

            # Deleting an absent key changes nothing, and so returns another commit's version.
            if op.version and any(op.writes.values()):
                if (other := by_version.setdefault(op.version, op)) is not op:
                    self.violations.append(Violation(
                        "repeated version", f"two commits have {op.version}", op, also_in=other))

        self.keys = {name: Key(name, its_writes) for name, its_writes in writes.items()}

    def complete_listings(self):
        names = sorted(self.keys)
        for op in self.operations:
            if op.listed is None:
                continue
            first, end = bisect_left(names, op.listed), bisect_left(names, op.listed + "\x7f")
            for name in names[first:end]:
                op.reads.setdefault(name, ("", 0))

    def observations(self, op):
        """Returns the puts that `op` has read, by key, and the keys that it has found absent."""
        seen = {self.keys[name]: self.puts[name, value]
                for name, (value, _) in op.reads.items() if value}
        absent = [self.keys[name]
                  for name, (value, _) in op.reads.items() if not value and name in self.keys]
        return {key: put for key, put in seen.items() if put.version}, absent

    def lowest_version(self, op):
        """No lower version can have the contents that `op` has read."""
        seen, absent = self.observations(op)
        version, before = max([op.floor.proves, *map(VERSION, seen.values())]), None
        while version != before:
            before = version
            for key in absent:
                version = key.absent_from(version, op.end) or version

        return version

    def check_reads(self, op, version):
        def fail(key, missed):
            if missed.version <= op.floor.proves:
                raise Violation("stale read", f"{key.name} lacks a commit that was visible before",
                                op, it_misses=missed, visible_since=op.floor)
            raise Violation("no snapshot", f"{key.name} does not fit version {version}", op,
                            it_misses=missed)

        seen, absent = self.observations(op)
        for key, put in seen.items():
            if put.version > version:
                fail(key, put)
            if key.put_at(version) is not put:
                fail(key, key.commit_after(put.version))
            if key.deleted_by and key.deleted_by.floor.proves >= put.version:
                raise Violation("stale read", f"{key.name} was deleted before", op,
                                it_misses=key.deleted_by, written_by=put)

        for key in absent:
            if key.absent_from(version, op.end) != version:
                fail(key, key.put_at(version))

    def check_commit(self, op):
        """A deletion has changed the table for sure only if it has read the entry."""
        changes = any(value or op.reads.get(key, [""])[0] for key, value in op.writes.items())
        before = op.version - 1 if changes else op.version
        if before < op.floor.proves:
            raise Violation("late commit", f"version {op.floor.proves} was visible before", op,
                            visible_since=op.floor)

        self.check_reads(op, before)
        op.proves = op.version

    def check_operation(self, op):
        if op.version and op.writes:
            self.check_commit(op)
        else:
            version = self.lowest_version(op)
            self.check_reads(op, version)
            op.proves = version

    def note_deletions(self, op):
        """Later reads must not return the puts that were visible when the deletion began."""
        for name in op.writes if not op.version else ():
            key = self.keys[name]
            if not key.deleted_by or op.floor.proves > key.deleted_by.floor.proves:
                key.deleted_by = op

    def check_by_time(self, operations):
        """At the same time, a beginning comes first, so that the two operations are concurrent."""
        events = [(op.begin, False, op) for op in operations]
        events += [(op.end, True, op) for op in operations if op.outcome == "ok"]

        floor = START
        for _, ends, op in sorted(events, key=lambda event: event[:2]):
            if ends:
                floor = max(floor, op, key=attrgetter("proves"))
                self.note_deletions(op)
            else:
                op.floor = floor
                self.attempt(self.check_operation, op)

    def run(self):
        traced = [op for op in self.operations if self.attempt(self.trace_values, op)]
        self.index_writes()
        self.complete_listings()
        self.check_by_time([op for op in traced if op.outcome == "ok" or op.version])
        return self.violations


def violations(operations):
    """Returns a list of Violation. Those of the order are sorted by time."""
    return Checker(operations).run()
