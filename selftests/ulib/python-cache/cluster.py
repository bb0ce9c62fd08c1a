#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""dmring.Cache under web servers on three hosts, through deploys, restarts, cuts and pauses. KTAP.

    readers and writers --HTTP--> gunicorn, uWSGI and uvicorn on each host --> files with versions

Start it with "dmring-host cluster 3". No answer may be older than a change that had returned.
A key changes twice in a row, so that the second invalidation overlaps the loads after the first.
It then rests for some seconds, so that a later change cannot hide a stale entry.
"""
import contextlib
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(str(HERE.parents[1] / "lib"))

from ktap import ROOT, TIMEOUT, equal, note, run, select, sh, until  # noqa: E402
from web import Site  # noqa: E402

LEASE = 3.4     # the quorum lease in seconds, with the default "dead"
RETURN = 400    # seconds; ringd delays the return of a host that has failed often
KEYS = [f"k{number}" for number in range(8)]
READERS, WRITERS = 2, 2     # for each server, and in all
SERVERS = {
    1: ["gunicorn --threads=4", "uwsgi --processes=2", "uvicorn"],
    2: ["gunicorn --threads=4 --preload --workers=2", "uwsgi --threads=4", "uvicorn"],
    3: ["gunicorn --worker-class=gevent --preload", "uwsgi --processes=2 --threads=2", "uvicorn"],
}
releases = itertools.count()
failures = []   # of the readers and writers


def wait_for(fact, what):
    result = until(lambda: failures or fact(), what, RETURN)
    if failures:
        raise failures[0]
    return result


class Server(Site):
    def __init__(self, host, server, environment):
        super().__init__(server)
        self.host, self.environment = host, environment
        self.log = f"{environment['VALUES']}/log{self.fd}"
        self.processes = []
        self.deploys = 0        # odd while one is in progress
        self.answers = []       # of "/get"

    def __str__(self):
        return f"{self.server} on host {self.host}"

    def start(self):
        self.release = str(next(releases))
        with open(self.log, "a") as log:
            self.processes.append(subprocess.Popen(
                ["dmring-host", "on", str(self.host), *self.command("application")], cwd=HERE,
                env={**os.environ, **self.environment, "RELEASE": self.release}, stdout=log,
                stderr=log, pass_fds=[self.fd], start_new_session=True))

    def deploy(self):
        self.deploys += 1
        self.start()
        self.expect(lambda answer: answer["release"] == self.release, "the new release")

        self.processes[0].terminate()
        self.processes.pop(0).wait(TIMEOUT)
        self.deploys += 1

    def signal(self, number):
        for process in self.processes:
            os.killpg(process.pid, number)

    def ask(self, path):
        """Returns None if the old server of a deploy has dropped the request."""
        deploys = self.deploys
        try:
            return json.loads(self.get(path))
        except (ConnectionError, HTTPException):
            if deploys == self.deploys and not deploys % 2:
                raise
        return None

    def expect(self, is_wanted, what):
        since = len(self.answers)
        wait_for(lambda: any(map(is_wanted, self.answers[since:])), f"{what} of {self}")

    def expect_more(self, count):
        """Waits until that count of the cache grows in some worker."""
        first = {}
        self.expect(lambda answer: answer[count] > first.setdefault(answer["pid"], answer[count]),
                    f"more {count}")


class Checker:
    """Reads from all servers and writes through them, and compares what they answer"""

    def __init__(self, servers):
        self.servers = servers
        self.confirmed = {key: [] for key in KEYS}      # when, for each version from 1 on
        self.stale = []
        self.slowest = 0.0
        self.is_over = threading.Event()

    def read(self, server):
        while not self.is_over.wait(random.uniform(0, 0.2)):
            asked = time.monotonic()
            if not (answer := server.ask("/get")):
                continue

            self.slowest = max(self.slowest, time.monotonic() - asked)
            for key, version in answer["versions"].items():
                self.judge(server, key, version, asked)
            server.answers.append(answer)

    def judge(self, server, key, version, asked):
        age = asked - next(iter(self.confirmed[key][version:]), asked)
        if age > 0:
            self.stale.append(f"{server}: version {version} of {key}, {age:.3f} s too old")

    def write(self, keys):
        for key in itertools.cycle(keys):
            for pause in random.uniform(0, 0.1), 2 * LEASE / len(keys):
                self.change(key)
                if self.is_over.wait(pause):
                    return

    def change(self, key):
        path = f"/set/{key}/{len(self.confirmed[key]) + 1}"
        while not self.is_over.is_set():
            if random.choice(self.servers).ask(path):
                self.confirmed[key].append(time.monotonic())
                return

    def await_changes(self):
        """Waits until each key has changed, and a stale entry would have been seen."""
        began = time.monotonic()
        wait_for(lambda: all(times and times[-1] > began for times in self.confirmed.values()),
                 "changes")
        time.sleep(LEASE)
        for server in self.servers:
            server.expect_more("hits")

    @contextlib.contextmanager
    def running(self):
        def on_end(work):
            if work.exception():
                failures.append(work.exception())

        failures.clear()
        with ThreadPoolExecutor(READERS * len(self.servers) + WRITERS) as pool:
            works = [pool.submit(self.read, server) for server in self.servers * READERS]
            works += [pool.submit(self.write, KEYS[first::WRITERS]) for first in range(WRITERS)]
            for work in works:
                work.add_done_callback(on_end)
            try:
                yield
            finally:
                self.is_over.set()

        for work in works:
            work.result()
        note(f"{sum(len(server.answers) for server in self.servers) * len(KEYS)} reads, "
             f"{sum(map(len, self.confirmed.values()))} changes; "
             f"the slowest request took {self.slowest:.1f} s")


@contextlib.contextmanager
def checked_servers(**environment):
    values = Path(tempfile.mkdtemp())
    for key in KEYS:
        (values / key).write_text("0")
    environment.update(VALUES=str(values), PYTHONPATH=f"{ROOT}/ulib/python",
                       LD_LIBRARY_PATH=f"{ROOT}/ulib", PYTHONDONTWRITEBYTECODE="1")
    servers = [Server(host, kind, environment) for host in SERVERS for kind in SERVERS[host]]

    try:
        for server in servers:
            server.start()
            server.ask("/get")
        with (checker := Checker(servers)).running():
            yield checker
    except Exception:
        note(sh(f"tail -n 15 {' '.join(server.log for server in servers)}", None))
        raise
    finally:
        for server in servers:
            server.signal(signal.SIGKILL)


def deploy(host, servers):
    for server in servers:
        server.deploy()


def outage(host, servers, begin, end):
    sh(f"dmring-host {begin} {host}")
    for server in servers:
        server.expect_more("bypasses")
    time.sleep(LEASE)       # the other hosts change keys meanwhile
    sh(f"dmring-host {end} {host}")


def restart(host, servers):
    outage(host, servers, "kill", "start")


def cut(host, servers):
    outage(host, servers, "cut", "heal")


def pause(host, servers):
    for number, seconds in (signal.SIGSTOP, 1.5 * LEASE), (signal.SIGCONT, 0):
        for server in servers:
            server.signal(number)
        time.sleep(seconds)


def test_no_stale_read_and_no_hang():
    with checked_servers() as checker:
        checker.await_changes()
        for fault, host in itertools.product((deploy, cut, restart, pause), SERVERS):
            fault(host, [server for server in checker.servers if server.host == host])
            checker.await_changes()
            note(f"after {fault.__name__} of host {host}: {len(checker.stale)} stale reads")
    equal(checker.stale[:10], [])


def test_checker_catches_a_planted_race():
    with checked_servers(PLANTED_RACE="1") as checker:
        note(wait_for(lambda: checker.stale, "a stale read")[0])


sys.exit(run(select()))
