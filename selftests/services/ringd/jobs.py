#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""jobs.py [WORD...]: a host's jobs survive its drain, and the operator learns of all others.

    h1: senders, the operator --+-- h2: workers
                                X-- h3: senders and workers; it is drained, stops or crashes

A worker runs one job at a time, and finishes it when the test opens its gate.
$DRAINS sets the number of drains under load.
"""

import contextlib
import fcntl
import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

sys.dont_write_bytecode = True
import three_hosts  # noqa: E402
from three_hosts import WORK, await_view  # noqa: E402

# isort: split
import ktap  # noqa: E402
from ktap import TIMEOUT, equal, has, sh, until  # noqa: E402
from testbed import add_bridge  # noqa: E402

LOST = "jobs may be lost: host 3 has failed"


class Host(three_hosts.Host):
    def start(self, command: str, log: str) -> "subprocess.Popen[str]":
        return self.spawn(f"env DMRING_RUN_DIR={self.run_dir} ringctl {command}", log)

    def serve(self, service: str, then: str = "true") -> "subprocess.Popen[str]":
        script = (f"read job; echo $job >>{WORK}/started; flock -s {WORK}/gate true; "
                  f"{then} && echo $job >>{WORK}/done")
        return self.start(f"serve v parallel 1 service {service} sh -c '{script}'", "workers")

    def await_servers(self, service: str, count: int) -> None:
        def servers() -> int:
            rows = json.loads(self.ctl("-j service show v"))
            return sum(row["members"] for row in rows if row["service"] == service)

        until(lambda: servers() == count, f"{count} servers of {service}")

    def send_jobs(self, service: str, count: int) -> None:
        """The sender has exited afterwards."""
        sh(f"seq {count} | {self.enter()} ringctl send v service {service}")

    def stats(self, service: str) -> dict[str, Any]:
        rows = json.loads(self.ctl("-s -j service show v"))
        return next(row["stats"] for row in rows if row["service"] == service and "stats" in row)

    def outcomes(self, service: str) -> dict[str, int]:
        stats = self.stats(service)
        names = "jobs_done", "jobs_failed", "jobs_unknown", "jobs_waiting", "dropped"
        return {name: stats[name] for name in names if stats[name]}

    def health(self) -> str:
        return self.ctl("health 2>&1", None)

    def await_health(self, *parts: str) -> None:
        def has_all() -> bool:
            report = self.health()
            return all(part in report for part in parts)

        until(has_all, parts)

    def top(self, service: str) -> dict[str, Any]:
        rows = json.loads(self.ctl("-j top v"))["services"]
        return next(row for row in rows if row["service"] == service)


@contextlib.contextmanager
def cluster(lines: str = "") -> Iterator[list[Any]]:
    with three_hosts.running(Host, lines=lines) as hosts:
        for name in "gate", "started", "done":
            (WORK / name).touch()
        yield hosts


@contextlib.contextmanager
def closed_gate() -> Iterator[None]:
    with open(WORK / "gate") as gate:
        fcntl.flock(gate, fcntl.LOCK_EX)
        yield


def jobs(state: str) -> list[int]:
    return sorted(map(int, (WORK / state).read_text().split()))


def first(count: int) -> list[int]:
    return list(range(1, count + 1))


def queue_jobs(sender: Host, worker: Host, count: int) -> "subprocess.Popen[str]":
    """Call it behind a closed gate. The worker has started one job afterwards."""
    process = worker.serve("mail")
    sender.await_servers("mail", 1)
    sender.send_jobs("mail", count)
    until(lambda: jobs("started"), "the first job")
    return process


def test_a_drain_finishes_the_jobs_of_a_sender_that_has_exited() -> None:
    with cluster() as (one, two, three):
        with closed_gate():
            queue_jobs(three, two, 100)
            drain = three.start("host drain v", "drain")
            one.await_health("host 3 is being drained, and waits for jobs")
            three.send("messages still work")

        equal(drain.wait(TIMEOUT), 0)
        equal(three.outcomes("mail"), {"jobs_done": 100})
        three.crash()
        equal(jobs("done"), first(100))

        three.boot()
        await_view([one, two, three])
        for host in one, three:
            until(lambda: "HEALTHY" in host.health(), "health")


def test_hosts_that_drain_at_once_finish_their_jobs() -> None:
    with cluster() as (one, two, three):
        with closed_gate():
            for host in two, three:
                host.serve("mail")
            for host in two, three:
                host.await_servers("mail", 2)
                host.send_jobs("mail", 40)
            for host in two, three:
                host.start("host drain v timeout 3600", "drain")
                one.await_health(f"host {host.number} is being drained, and waits for jobs")

        until(lambda: len(jobs("done")) == 80, "the jobs")
        equal(jobs("done"), sorted(2 * first(40)))


def test_a_stop_of_ringd_finishes_the_jobs() -> None:
    with cluster() as (one, two, three):
        with closed_gate():
            queue_jobs(three, two, 10)
            three.ringd.send_signal(signal.SIGUSR1)
            until(lambda: "accepts no new jobs" in three.ctl("ring show v"), "the drain")

        equal(three.ringd.wait(TIMEOUT), 0)
        equal(three.outcomes("mail"), {"jobs_done": 10})
        has(three.log(), "this host has left the ring")


def test_the_workers_of_a_drained_host_finish_and_may_publish() -> None:
    with cluster("ring w like v\n") as (one, two, three):
        for host in one, three:
            host.ctl(f"ring wait w timeout {TIMEOUT}")
        with closed_gate():
            three.serve("mail", "echo $job | ringctl send w")
            one.await_servers("mail", 1)
            one.send_jobs("mail", 30)
            until(lambda: jobs("started"), "the first job")
            two.serve("mail")

            has(one.ctl("host drain v node 3 timeout 2", 1), 'service "mail": ', " running")
            until(lambda: "HEALTHY" in one.health(), "the end of that drain")
            drain = one.start("host drain v node 3", "drain")
            one.await_health("host 3 is being drained, and waits for jobs")

        equal(drain.wait(TIMEOUT), 0)
        three.crash()
        until(lambda: not one.stats("mail")["jobs_waiting"], "the jobs")
        equal(one.outcomes("mail"), {"jobs_done": 30})
        equal((jobs("started"), jobs("done")), (first(30), first(30)))


def test_drains_under_load_lose_no_job() -> None:
    with cluster() as (one, two, three):
        two.start("serve v service mail true", "workers")
        three.start("serve v service mail sleep 0.5", "workers")
        one.await_servers("mail", 2)
        loop = f"until [ -e {WORK}/end ]; do seq 3; sleep 0.05; done | ringctl send v service mail"
        sender = one.spawn(f"sh -c '{loop}'", "sender")

        for _ in range(int(os.environ.get("DRAINS", 2))):
            until(lambda: three.stats("mail")["jobs_held"], "a job on the third host")
            three.ctl(f"host drain v timeout {TIMEOUT}")
            three.stop_ringd()
            three.start_ringd()
            await_view([one, two, three])

        (WORK / "end").touch()
        equal(sender.wait(TIMEOUT), 0)
        until(lambda: not one.stats("mail")["jobs_waiting"], "the jobs")
        equal(one.outcomes("mail"), {"jobs_done": one.stats("mail")["one_way"]})
        ktap.note(str(one.outcomes("mail")))


def test_a_host_that_the_majority_needs_takes_jobs_and_leaves_after_them() -> None:
    with cluster() as (one, two, three):
        two.crash()
        await_view([one, three])
        has(three.ctl("host drain v timeout 1", 1), "continues in the background")
        until(lambda: "accepts no" not in three.ctl("ring show v"), "the host to work")

        with closed_gate():
            queue_jobs(three, one, 10)
            one.await_health("host 3 is being drained, and waits for jobs")
            two.boot()
            await_view([one, two, three])

        await_view([one, two])
        equal(three.outcomes("mail"), {"jobs_done": 10})


def test_jobs_without_a_worker_fail_the_drain_until_they_are_purged() -> None:
    with cluster() as (one, two, three), closed_gate():
        queue_jobs(three, two, 600).kill()
        unknown = until(lambda: three.stats("mail")["jobs_unknown"], "the worker's death")
        left = 600 - unknown
        one.await_health(f'service "mail" has {unknown} job', "with an unknown outcome",
                         f'service "mail" has no worker, and {left} jobs wait on host 3',
                         '"ringctl service purge v mail"')

        has(three.ctl("host drain v timeout 0.5", 1), f'service "mail": {left} waiting',
            "stays in service", "start a worker", "purge", "force")
        two.serve("other")
        three.await_servers("other", 1)
        three.send_jobs("other", 1)
        three.ctl("host ready")

        equal(one.ctl("service purge v mail"), "purged 0\n")
        equal(json.loads(three.ctl("-j service purge v mail")), {"purged": left})
        equal(three.outcomes("mail"), {"jobs_unknown": unknown, "dropped": left})
        assert "were dropped" not in three.ctl("health v", None)
        assert 'service "mail" failed' not in three.ctl("health v", None)
        has(one.ctl("-s service show v all-hosts"),
            f"jobs_done 0 jobs_failed 0 jobs_unknown {unknown} jobs_waiting 0")

        has(three.ctl("host drain v force 2>&1"), 'service "other": 1 waiting')
        has(three.log(), 'without its jobs, which may be lost: service "other": 1 waiting')


def test_a_drain_ends_although_a_queue_group_keeps_making_jobs() -> None:
    with cluster("group v billing topic orders\n") as (one, two, three):
        with closed_gate():
            two.serve("billing")
            three.serve("idle")
            one.await_servers("idle", 1)
            loop = "while sleep 0.05; do echo 1; done | ringctl send v topic orders"
            three.spawn(f"sh -c '{loop}'", "orders")
            until(lambda: jobs("started") and three.stats("billing")["jobs_waiting"] > 3, "jobs")
            drain = three.start("host drain v", "drain")
            until(lambda: "accepts no messages" in three.ctl("ring show v"), "the senders to stop")
            one.await_servers("idle", 0)

        equal(drain.wait(TIMEOUT), 0)
        equal(three.outcomes("billing"), {"jobs_done": len(jobs("done"))})


def test_health_reports_a_crash_with_jobs() -> None:
    with cluster() as (one, two, three), closed_gate():
        queue_jobs(three, two, 5)
        until((three.run_dir / "v.jobs").exists, "the disk to know of the jobs")
        three.stop_ringd()
        three.start_ringd()
        until(lambda: "HEALTHY" in three.health() and "HEALTHY" in one.health(), "health")

        three.crash()
        one.await_health(LOST)
        three.boot()
        await_view([one, two, three])
        for host in one, three:
            host.await_health(LOST)

        until((three.run_dir / "v.lost").exists, "the disk to know of the loss")
        three.stop_ringd()
        three.start_ringd()
        three.await_health(LOST)


def test_a_crash_after_the_last_job_is_no_loss() -> None:
    with cluster() as (one, two, three):
        marker = three.run_dir / "v.jobs"
        with closed_gate():
            queue_jobs(three, two, 5)
            until(marker.exists, "the disk to know of the jobs")
        until(lambda: not marker.exists(), "the disk to know of their end")

        three.crash()
        three.boot()
        await_view([one, two, three])
        for host in one, three:
            until(lambda: "HEALTHY" in host.health(), "health")


def test_top_shows_failing_and_stuck_jobs() -> None:
    with cluster() as (one, two, three), closed_gate():
        queue_jobs(three, two, 1)
        two.start("serve v service broken false", "workers")
        three.await_servers("broken", 1)
        loop = "while sleep 0.05; do echo 1; done | ringctl send v service broken"
        three.spawn(f"sh -c '{loop}'", "broken")

        def is_failing() -> bool:
            row = one.top("broken")
            return (row["state"] == "failing" and row.get("error") == "handler"
                    and row["errors_per_s"] > 0)

        until(is_failing, "a failing service")
        until(lambda: one.top("mail")["state"] == "stuck", "a stuck service")
        equal(one.top("mail")["backlog"], 1)
        one.await_health('service "broken" failed', "in the last few seconds")


add_bridge()
sys.exit(ktap.run(ktap.select()))
