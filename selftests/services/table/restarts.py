#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""Open tables while dmring-host restarts or is stopped. KTAP. Run it without a daemon.

    handles of this process, ringctl <--> dmring-host, with the ring "t" <--> a keeper, or none
"""
import asyncio
import contextlib
import contextvars
import ctypes
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path[:0] = [str(TOP / "ulib/python"), str(TOP / "selftests/lib")]
os.environ.update(PATH=f"{TOP}/ctl:{os.environ['PATH']}", PYTHONPATH=sys.path[0],
                  LD_LIBRARY_PATH=str(TOP / "ulib"))
ctypes.CDLL(str(TOP / "ulib/libdmring.so"))
ctypes.CDLL(str(TOP / "ulib/libdmring-table.so"))

import dmring  # noqa: E402
import testbed  # noqa: E402
from dmring import aio  # noqa: E402
from ktap import TIMEOUT, equal, has, note, raises, run, select, sh, until  # noqa: E402

LATE = 5    # seconds after which a timeout of at most one second has certainly been missed


class TableHost(testbed.Host):
    def __init__(self):
        super().__init__(Path(tempfile.mkdtemp()))

    def start(self):
        self.daemon = self.spawn("$DMRING_HOST_PROGRAM serve >/run/native/logs/$$ 2>&1")
        until(lambda: sh("ringctl ring add t order safe log 1M && echo added", None), "the ring")

    def restart(self, how=signal.SIGKILL):
        self.daemon.send_signal(how)
        self.daemon.wait()
        self.start()

    def keep(self):
        keeper = self.spawn(f"ringctl table keep t {self.dir}/t.db")
        assert any("kept in" in line for line in keeper.stdout)
        return keeper

    def python(self, script):
        """Runs script with the open table t, and returns after its first line of output."""
        child = self.spawn(f"python3 -Buc 'import dmring; t = dmring.Table(\"t\")\n{script}'")
        equal(child.stdout.readline(), "ready\n")
        return child

    @contextlib.contextmanager
    def running(self):
        self.dir = Path(tempfile.mkdtemp())
        os.environ["STATE_DIRECTORY"] = str(self.dir)
        try:
            self.start()
            yield
            testbed.end_daemon(self.daemon)
        finally:
            self.kill_children()


@contextlib.contextmanager
def stopped(child):
    child.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, child.pid, os.WSTOPPED)
    try:
        yield
    finally:
        child.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def in_time(what):
    began = time.monotonic()
    yield
    took = time.monotonic() - began
    note(f"{what}: {took:.2f} s")
    assert took < LATE, what


def recreate():
    sh("ringctl ring del t && ringctl ring add t order safe")


def write_until(table, prefix, done, acknowledged):
    while not done.wait(0.01):
        key = f"{prefix}{time.monotonic_ns()}".encode()
        with contextlib.suppress(dmring.OutcomeUnknown):
            table.put(key, key)
            acknowledged.append(key)


def survive_under_load(host):
    done, keys = threading.Event(), []
    with dmring.Table("t", memory=True) as a, dmring.Table("t") as b, ThreadPoolExecutor() as pool:
        watch = b.watch_prefix()
        watched = pool.submit(lambda: list(iter(lambda: watch.next(TIMEOUT).key, b"end")))
        writers = [pool.submit(write_until, t, n, done, keys) for n, t in enumerate([a, a, b])]
        try:
            for fault in host.restart, recreate, lambda: host.restart(signal.SIGTERM):
                goal = len(keys) + 10
                until(lambda: len(keys) > goal or writers[0].done(), "commits")
                fault()
                # A new process must wait for the handles that return.
                equal(sh(f"ringctl table get t {keys[0].decode()}").strip(), keys[0].decode())
        finally:
            done.set()
        equal([writer.result() for writer in writers], [None] * 3)

        a.put("end", "")
        stored = [entry.key for entry in a.get_prefix()]
        equal(set(keys) - set(stored), set())
        equal(sorted([*watched.result(), b"end"]), stored)
        return a.losses


def test_kept_table_survives(host):
    keeper = host.keep()
    equal(survive_under_load(host), 0)
    assert "notice" not in sh("ringctl health t")
    has(sh(f"ringctl table export t file {host.dir}/t.db"), '"end"')
    equal(keeper.poll(), None)


def test_table_in_memory_survives(host):
    assert survive_under_load(host) > 0


def test_writes_under_a_lock_fail_through_a_restart(host):
    def add_ten(txn):
        txn.put("count", str(int(txn["count"]) + 10))

    host.keep()
    with dmring.Table("t", timeout=None) as table, dmring.Table("t", timeout=None) as second, \
            ThreadPoolExecutor(1) as pool:
        with raises(dmring.LockLost), table.lock("L") as lock:
            table.put("count", "0")
            host.daemon.kill()
            host.daemon.wait()
            lock.wait_lost()
            unrelated = contextvars.Context().run(pool.submit, table.transact, add_ten)
            for handle in table, second:
                with raises(dmring.LockLost):
                    handle.put("count", "1")
                with raises(dmring.LockLost):
                    handle.transact(add_ten)

            host.start()
            unrelated.result()
            with raises(dmring.LockLost):
                table.put("count", "1")
        equal(table["count"], b"10")


def test_a_thread_locks_after_the_main_thread_has_ended(host):
    host.keep()
    program = """if True:
        import dmring, threading

        def work():
            threading.main_thread().join()
            with dmring.Table("t") as table, table.lock("L"):
                table.put("k", "late")

        threading.Thread(target=work).start()"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=TIMEOUT)

    with dmring.Table("t") as table:
        equal(table["k"], b"late")


def test_lock_of_a_paused_holder_is_fenced(host):
    host.keep()
    holder = host.python('with t.lock("L") as lock: print("ready"), input(), lock.check()')
    with dmring.Table("t") as table:
        token = table.entry("L").version
        with stopped(holder):
            promised = time.monotonic() + 3.4
            host.restart()
            lock = table.lock("L")
            assert lock.acquire() and lock.token > token and time.monotonic() > promised
        has(holder.communicate("\n")[0], "LockLost")
        lock.release()


def test_late_handle_saves_its_commits(host):
    with dmring.Table("t", memory=True) as table:
        table.put("old", "1")
        behind, ahead = (host.python('print("ready")\nwhile 1: print(t.put(input(), ""))')
                         for _ in range(2))
    with contextlib.ExitStack() as late:
        with stopped(behind):
            print("newest", file=ahead.stdin, flush=True)
            assert int(ahead.stdout.readline())
            late.enter_context(stopped(ahead))
            recreate()
        equal(sh("ringctl table get t old timeout 60").strip(), "1")
    backup = until(lambda: next(host.dir.glob("*/t.superseded-1"), None), "the backup", 30)
    has(sh(f"ringctl table export t file {backup}"), "newest")
    has(ahead.stdout.readline(), "has lost commits", str(backup))


def test_handle_learns_that_its_table_was_created_again(host):
    with dmring.Table("t", memory=True) as table:
        table.put("old", "1")
        holder = host.python('print("ready"), input(); import time\n'
                             'while not t.losses: time.sleep(0.01)\n'
                             't.sync(), print(t.losses, t.get("old"))')
    with stopped(holder):
        host.restart()
        new = dmring.Table("t", memory=True)
        new.put("new", "1")     # an empty table would give way
    with new:
        has(holder.communicate("\n", TIMEOUT)[0], "has lost commits", "t.superseded-1", "1 None")
        equal(new.losses, 0)


def test_commit_of_an_exited_writer_is_reported_as_lost(host):
    with dmring.Table("t", memory=True) as table:
        table.put("old", "1")
        reader = host.python('print("ready"), input(); t.sync(), print(t.losses, t.get("old"))')
    with stopped(reader):
        host.restart()
        with dmring.Table("t", memory=True) as writer:
            writer.put("new", "1")
    has(reader.stdout.readline(), 'table "t" may have lost commits', "ringctl table keep t FILE")
    has(sh("ringctl health t"), "notice: t: no keeper stores this table")
    equal(reader.communicate("\n", TIMEOUT)[0], "1 b'1'\n")


def test_evicted_watch_catches_up(host):
    with dmring.Table("t", memory=True) as table:
        table.put("k/gone", "1")
        watcher = host.python('w = t.watch_prefix("k/"); print("ready")\n'
                              'print([w.next()[:2] for _ in range(3)])')
        with stopped(watcher):
            while not json.loads(sh("ringctl -j -s ring show t"))[0]["stats"]["evicted"]:
                table.put("filler", bytes(100000))
            table.put("k/b", "1")
            table.put("k/a", "2")
            table.delete("k/gone")
        has(watcher.communicate(timeout=TIMEOUT)[0], "was interrupted",
            "[(b'k/b', b'1'), (b'k/a', b'2'), (b'k/gone', None)]")


def test_transactions_that_only_read_are_fresh(host):
    async def check(writer, reader):
        async with aio.Table("t") as other:
            for n in range(200):
                writer.put("k", str(n))
                if n % 2:
                    equal(int(reader.transact(lambda txn: txn["k"])), n)
                async with other.transaction() as txn:
                    equal(int(txn["k"]), n)

    with dmring.Table("t", memory=True) as writer, dmring.Table("t") as reader:
        asyncio.run(check(writer, reader))
        reader.sync()
        with stopped(host.daemon):
            equal(reader.transact(lambda txn: txn["k"]), b"199")


def test_functions_time_out(host):
    with dmring.Table("t", memory=True) as table, ThreadPoolExecutor() as pool:
        calls = {
            "open": lambda: dmring.Table("t", timeout=0.3),
            "put": lambda: table.put("k", "v"),
            "lease": lambda: table.put("k", "v", lease=True),
            "lock": table.lock("L", timeout=0.3).acquire,
            "try": table.lock("M", timeout=0).acquire,
            "long lock": table.lock("N", timeout=0.7).acquire,
            "ttl": lambda: table.put("k", "v", ttl=9),
            "delete": lambda: table.delete("k"),
            "prefix": lambda: table.delete_prefix("k"),
            "large": lambda: table.put("k", bytes(100000)),
            "filling": lambda: table.put("k", bytes(20000)),
            "full": lambda: table.put("k", bytes(20000)),
            "sync": table.sync,
        }
        table.timeout, other = 0.3, dmring.Table("t")
        watch = other.watch_prefix()
        with stopped(host.daemon):
            for name, call in calls.items():
                with in_time(name):
                    assert isinstance(pool.submit(call).exception(LATE), dmring.TableError)
            with in_time("watch"):
                equal(watch.next(0.3), None)
            with in_time("close"):
                other.close()
        table.timeout = TIMEOUT
        table.put("k", "last")
        equal(table["k"], b"last")


def test_commands_time_out(host):
    host.keep()
    sh("ringctl ring add r")
    running = [host.spawn("ringctl recv r timeout 5"),
               host.spawn("ringctl call r service s timeout 3")]
    server = host.spawn("ringctl serve r service other cat")
    until(lambda: '"members":3' in sh("ringctl -j ring show r"), "the members")
    until(lambda: "other" in sh("ringctl service show r"), "the service")

    def gives_up(child, status=1):
        has(child.communicate("request\n", TIMEOUT)[0], "dmring-host does not answer")
        equal(child.returncode, status)

    with stopped(host.daemon):
        with in_time("serve"):
            server.terminate()
            gives_up(server)
        for command in ("recv r {}", "call r service s {}", "ring wait r {}", "run r wait {}",
                        "table get t k {}", "table put t k v {}", "table del t k {}",
                        "table show t {}", "table hold t {}", "table lock t L {} -- true",
                        "host ready {}", "shutdown rings {}"):
            with in_time(command := command.format("timeout 0.3")):
                gives_up(host.spawn("ringctl " + command), 82 if "table" in command else 1)
        for child in running:
            gives_up(child)


def test_slow_daemon_is_not_stopped(host):
    """This process is the daemon. It computes or sleeps, and then closes its socket."""
    name = f"{host.dir}/slow"
    for is_busy in True, False:
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
            listener.bind(name)
            listener.listen()
            child = host.spawn(f"env DMRING_HOST={name} ringctl recv r timeout 0.1")
            with listener.accept()[0]:
                end = time.monotonic() + 1
                while is_busy and time.monotonic() < end:
                    os.sched_yield()
                if not is_busy:
                    child.wait(LATE)
        os.unlink(name)
        equal("does not answer" in child.communicate(timeout=LATE)[0], not is_busy)


if __name__ == "__main__":
    HOST = TableHost()
    sys.exit(run(select(), HOST, around=HOST.running))
