# SPDX-License-Identifier: GPL-2.0-only
"""Tables while the daemon is stopped, dies or returns"""
import contextlib
import errno
import subprocess
import tempfile

from ktap import ROOT, equal, until
from rig import daemon, ringctl, spawn
from table_protocol import changes, open_table


@contextlib.contextmanager
def kept_table():
    ringctl("ring add config order safe")
    with tempfile.TemporaryDirectory() as directory:
        keeper = spawn(f"{ROOT}/ctl/ringctl", "table", "keep", "config", f"{directory}/config.db",
                       stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert any("kept in" in line for line in keeper.stdout)
        yield
        keeper.kill()
        keeper.wait()


def test_a_stopped_daemon_blocks_no_other_task(driver):
    with kept_table():
        table, hasty = open_table(driver), open_table(driver, each_timeout=200)
        private = open_table(driver, private=True)
        with daemon.stopped():
            puts = [table.start("put", f"k{number}") for number in range(50)]
            lock = table.start("lock", "L")
            # On a busy machine, the time can pass before the write is sent.
            until(lambda: hasty.start("put", "x").fails().kind == "unknown", "an unknown outcome")

            private.put("k", "v")
            equal(private.get("k"), b"v")
            assert all(put.is_running() for put in puts)

        for put in puts:
            put.result()
        lock.next().end()
        lock.result()
        equal(len(table.list("k")), 50)
        driver.reset()


def test_a_restart_ends_locks_but_no_handle_or_watch(driver):
    with kept_table():
        table, hasty = open_table(driver), open_table(driver, each_timeout=50)
        watch, lock = table.watch("k"), table.lock("L")
        table.put("k", "before")
        equal(changes(watch, 1), [(b"k", b"before")])

        daemon.kill()
        lock.await_loss()
        lock.table.start("put", "k", "late").fails(errno.ENOLCK, "lock_lost")
        table.start("get", "k").fails(kind="unavailable")
        assert hasty.start("put", "other").fails().kind in ("unavailable", "unknown")
        put = table.start("put", "k", "after")
        assert put.is_running()

        daemon.start()
        ringctl("ring add config order safe")
        put.result()
        change = next(event for event in iter(watch.next, None) if event.event != "stale")
        equal((change.event, change.data), ("change", b"after"))
        lock.release().fails(errno.ENOLCK, "lock_lost")
        driver.reset()


def test_a_program_exits_with_open_tables(driver):
    with kept_table():
        process = driver.another()
        table = open_table(process)
        table.watch()
        table.lock("L")
        table.start("lock", "L")
        with daemon.stopped():
            assert table.start("put", "k").is_running()
            process.exit()
