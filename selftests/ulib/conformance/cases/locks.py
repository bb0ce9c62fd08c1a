# SPDX-License-Identifier: GPL-2.0-only
"""Locks, and the writes that they guard"""
import errno

from ktap import equal, has
from table_protocol import (Attempt, Lock, on_both_rings, open_table, repeat_on_real_ring,
                            table_ring)


@on_both_rings
def test_a_lock_has_one_holder(new):
    table, other = new(), new()
    first = table.lock("L", "first")
    equal(other.get("L"), b"first")

    for handle in table, other:
        handle.start("lock", "L", timeout=0).fails(errno.EAGAIN, "conflict")
        timed_out = handle.start("lock", "L", timeout=20).fails()
        assert timed_out.errno in (errno.EAGAIN, errno.ETIMEDOUT)

    for handle in table, other:
        waiting = handle.start("lock", "L")
        assert waiting.is_running() and not waiting.events
        first.release().result()

        second = Lock(handle, waiting)
        assert second.token > first.token
        first = second

    first.release().result()
    equal(table.list(), [])


@on_both_rings
def test_a_lock_has_a_key_of_its_own(new):
    table = new()
    table.put("data", "x")
    table.start("lock", "data").fails(errno.EEXIST, "key_in_use")

    lock = table.lock("L", "old")
    table.start("put", "L").fails(errno.EBUSY, "key_in_use")
    lock.start("update_lock", data="new").result()
    equal(table.get("L"), b"new")

    lock.start("check_lock").result()
    lock.table.put("data", "y")
    lock.release().result()
    equal(table.list(), [(b"data", b"y")])


@on_both_rings
def test_writes_under_a_lost_lock_fail(new):
    table, other = new(), new()
    lock = table.lock("L")
    lock.table.put("k", "held")
    transact = lock.table.start("transact")
    attempt = Attempt(transact)
    attempt.put("k", "late")

    other.do("delete", "L")
    attempt.end()
    transact.fails(errno.ENOLCK, "lock_lost")
    lock.await_loss()

    for handle in table, other:
        for op in "put", "delete", "delete_prefix":
            handle.within(lock.event).start(op, "k").fails(errno.ENOLCK, "lock_lost")
    for op in "check_lock", "update_lock":
        lock.start(op).fails(errno.ENOLCK, "lock_lost")
    equal(other.get("k"), b"held")

    table.put("unguarded")
    successor = other.lock("L", "successor")
    lock.release().fails(errno.ENOLCK, "lock_lost")
    equal(table.get("L"), b"successor")
    successor.release().result()


@on_both_rings
def test_nested_locks_all_guard_a_write(new):
    table, unrelated = new(), new(ring="unrelated", memory=False, private=True)
    outer = table.lock("outer")
    inner = outer.table.lock("inner")
    inner.table.put("k")

    table.do("delete", "outer")
    inner.table.start("put", "k").fails(errno.ENOLCK, "lock_lost")
    unrelated.within(inner.event).put("k")

    inner.release().wait()
    outer.release().fails(errno.ENOLCK, "lock_lost")
    table.lock("inner").release().result()


@on_both_rings
def test_a_failed_block_and_a_cancelled_wait_leave_no_lock(new):
    table, other = new(), new()
    lock = table.lock("L")
    waiting = other.start("lock", "L", cancellable=True)
    other.start("lock", "L", timeout=0).fails()
    other.start("cancel_lock", target=waiting.id).result()
    waiting.fails(errno.ECANCELED)

    has(lock.release(fail="out of stock").fails().text, "out of stock")
    other.lock("L").release().result()


@on_both_rings
def test_closing_a_table_ends_its_locks_and_waits(new):
    table, other = new(), new()
    table.driver.needs("close under use")
    mine, theirs = table.lock("mine"), other.lock("theirs")
    waiting = table.start("lock", "theirs")

    table.close()
    mine.await_loss()
    waiting.fails()
    other.within(mine.event).start("put", "k").fails(errno.ENOLCK, "lock_lost")
    mine.release().fails(errno.ENOLCK, "lock_lost")

    other.lock("mine").release().result()
    theirs.release().result()


def test_the_same_on_a_real_ring(driver):
    repeat_on_real_ring(driver, globals())


def test_a_lock_ends_with_its_process(driver):
    with table_ring(driver):
        table, process = open_table(driver, memory=True), driver.another()
        token = open_table(process).lock("L").token
        waiting = table.start("lock", "L")
        process.kill()

        lock = Lock(table, waiting)
        assert lock.token > token
        lock.release().result()
