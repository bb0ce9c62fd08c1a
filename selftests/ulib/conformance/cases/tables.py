# SPDX-License-Identifier: GPL-2.0-only
"""Reads, writes, transactions and watches"""
import errno

from cases.messages import ALL_BYTES
from ktap import equal, has, until
from table_protocol import (ABSENT, PRESENT, Attempt, changes, on_both_rings, open_table,
                            repeat_on_real_ring, table_ring)

KEY_MAX, VALUE_MAX = 1024, 128 << 10


@on_both_rings
def test_a_read_sees_each_write_of_another_handle(new):
    writer, reader = new(), new()
    equal(reader.get("k"), None)

    for number in range(20):
        version = writer.put("k", str(number))
        entry = reader.do("get", "k")
        equal((entry.data, entry.version), (b"%d" % number, version))

    assert writer.do("delete", "k").version > version
    equal(reader.get("k"), None)
    writer.do("delete", "k")


@on_both_rings
def test_keys_and_values_are_any_bytes_within_the_limits(new):
    table = new()
    entries = {ALL_BYTES[1:] + b"\0": ALL_BYTES, b"empty": b"",
               b"k" * KEY_MAX: ALL_BYTES * (VALUE_MAX // 256)}
    for key, value in entries.items():
        table.put(key, value)
        equal(table.get(key), value)

    table.start("put", "").fails(errno.EINVAL)
    table.start("get", "").fails(errno.EINVAL)
    table.start("put", "k" * (KEY_MAX + 1)).fails(errno.ENAMETOOLONG)
    table.start("put", "k", bytes(VALUE_MAX + 1)).fails(errno.EMSGSIZE)
    equal(table.list(), sorted(entries.items()))


@on_both_rings
def test_a_list_has_the_prefix_in_key_order(new):
    writer, reader = new(), new()
    entries = [(b"a/%d" % number, ALL_BYTES * 20 * number) for number in range(20)]
    for put in [writer.start("put", *entry) for entry in [*entries, ("a", "x"), ("b/1", "y")]]:
        put.result()

    equal(reader.list("a/"), sorted(entries))
    equal(reader.list("c"), [])
    writer.do("delete_prefix", "a/")
    equal(reader.list(), [(b"a", b"x"), (b"b/1", b"y")])


@on_both_rings
def test_a_failed_condition_changes_nothing(new):
    table = new()
    table.start("put", "k", if_version=PRESENT).fails(errno.EAGAIN, "conflict")
    first = table.put("k", "1", if_version=ABSENT)
    table.start("put", "k", if_version=ABSENT).fails(errno.EAGAIN, "conflict")

    table.put("k", "2", if_version=first)
    table.start("put", "k", if_version=first).fails(errno.EAGAIN, "conflict")
    table.start("delete", "k", if_version=first).fails(errno.EAGAIN, "conflict")
    equal(table.get("k"), b"2")

    table.do("delete", "k", if_version=table.put("k", "3", if_version=PRESENT))
    equal(table.get("k"), None)


@on_both_rings
def test_entries_end_with_their_time_or_their_handle(new):
    table, owner = new(), new()
    table.put("hour", ttl=3600_000)
    table.put("ever")
    assert 1800_000 < table.do("time_to_live", "hour").left <= 3601_000
    assert not table.do("time_to_live", "ever").left
    table.start("put", "k", ttl=0).fails(errno.EINVAL)

    owner.put("lease", "x", lease=True)
    equal(table.get("lease"), b"x")
    watch = table.watch("lease")
    owner.close()
    equal(changes(watch, 1), [(b"lease", None)])

    table.put("moment", ttl=1)
    until(lambda: table.get("moment") is None, "the expiry", pause=0.005)
    equal(table.list(), [(b"ever", b""), (b"hour", b"")])


@on_both_rings
def test_a_transaction_is_repeated_after_a_conflict(new):
    table, other = new(), new()
    other.put("k", "1")
    transact = table.start("transact")

    first = Attempt(transact)
    equal(first.get("k"), b"1")
    first.put("from/first", "x")
    other.put("k", "2")
    equal((first.get("k"), first.list("from/")), (b"1", [(b"from/first", b"x")]))
    first.end()

    second = Attempt(transact)
    equal(second.list(), [(b"k", b"2")])
    second.put("from/second")
    other.put("new")
    second.end()

    third = Attempt(transact)
    third.put("from/third", "y", ttl=3600_000)
    third.do("delete", "k")
    equal((third.get("from/third"), third.get("k"), other.get("from/third")), (b"y", None, None))
    third.end()

    transact.result()
    equal(other.list(), [(b"from/third", b"y"), (b"new", b"")])
    assert other.do("time_to_live", "from/third").left


@on_both_rings
def test_a_failed_transaction_writes_nothing(new):
    table = new()
    transact = table.start("transact")
    attempt = Attempt(transact)
    attempt.put("k")
    attempt.end(fail="out of stock")
    has(transact.fails().text, "out of stock")

    # The program ignores the error of one write.
    transact = table.start("transact")
    attempt = Attempt(transact)
    attempt.put("k")
    attempt.start("put", "large", bytes(VALUE_MAX + 1)).fails(errno.EMSGSIZE)
    attempt.end()
    transact.fails(errno.EMSGSIZE)
    equal(table.list(), [])


@on_both_rings
def test_concurrent_transactions_lose_no_update(new):
    tables = new(), new()
    for command in [table.start("increment", "n", count=10) for table in tables * 3]:
        command.result()
    equal(tables[0].get("n"), b"60")


@on_both_rings
def test_a_watch_reports_whole_transactions_in_order(new):
    writer, reader = new(), new()
    start = writer.put("a/old")
    watch = reader.watch("a/")
    writer.put("b")
    version = writer.put("a/1", ALL_BYTES)
    event = watch.next()
    equal((event.data, event.version, bool(event.more)), (ALL_BYTES, version, False))

    transact = writer.start("transact")
    attempt = Attempt(transact)
    attempt.put("a/2")
    attempt.do("delete", "a/1")
    attempt.end()
    transact.result()
    events = watch.next(), watch.next()
    equal([bool(event.more) for event in events], [True, False])
    equal(sorted(bool(event.deleted) for event in events), [False, True])

    resumed = reader.watch("a/", since=start)
    equal(changes(resumed, 1), [(b"a/1", ALL_BYTES)])
    equal(dict(changes(resumed, 2)), {b"a/1": None, b"a/2": b""})

    reader.start("unwatch", target=watch.id).result()
    equal(watch.next().event, "end")
    writer.put("a/3")
    equal(changes(resumed, 1), [(b"a/3", b"")])


@on_both_rings
def test_a_watch_cannot_resume_at_an_unknown_version(new):
    table = new()
    table.start("watch", "", since=table.put("k") + (1 << 40)).fails(errno.ERANGE, "history_lost")


@on_both_rings
def test_close_under_use(new):
    table = new()
    table.driver.needs("close under use")
    watch = table.watch()
    transact = table.start("transact")
    attempt = Attempt(transact)
    attempt.put("k")
    busy = [table.start("increment", key, count=10**9) for key in "ab"]
    watch.next()

    for close in table.start("close_table"), table.start("close_table"):
        close.result()
    attempt.start("get", "a").fails()
    attempt.end()
    for command in transact, *busy:
        command.fails()
    until(lambda: watch.next().event == "end", "the end of the watch", pause=0)

    for op in "get", "list", "put", "delete", "watch", "lock", "transact":
        table.start(op, "k").fails()


def test_the_same_on_a_real_ring(driver):
    repeat_on_real_ring(driver, globals())


def test_a_missing_table_is_not_created(driver):
    with table_ring(driver):
        has(driver.start("open_table", ring="config", timeout=60_000).fails(errno.ESRCH).text,
            "config")
    driver.start("open_table", ring="news", memory=True).fails(errno.EPROTOTYPE)


def test_a_private_table_needs_no_daemon(driver):
    process = driver.another("env DMRING_HOST=/nonexistent/dmring")
    table, other = open_table(process, private=True), open_table(process, private=True)
    watch = other.watch("k")

    lock = table.lock("L")
    lock.table.put("k", "v")
    other.start("lock", "L", timeout=0).fails(errno.EAGAIN, "conflict")
    lock.release().result()

    equal(changes(watch, 1), [(b"k", b"v")])
    equal(open_table(process, "other", private=True).list(), [])
    process.exit()
