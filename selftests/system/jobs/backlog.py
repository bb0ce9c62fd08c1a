# SPDX-License-Identifier: GPL-2.0-only
"""Jobs wait on their sender's host while the workers are busy."""

import time

from hosts import await_jobs, hosts
from ktap import equal, note, until
from peers import LANGUAGES, Sender, Worker, await_ready, check_once, closed_gate

PROGRAMS = 14
PROGRAM_BYTES, JOB_OVERHEAD = 3_060_000, 512    # as much as 5,000 jobs of 100 bytes cost
LARGE, LARGE_SENDERS, HUNG_WORKERS = 1_000_000, 12, 12
SAMPLES = 10


def exited_senders(jobs: int) -> None:
    """Fourteen programs in turn send so many jobs. Fewer jobs are larger, and cost the same."""
    worker, senders = Worker(hosts[1], "c", "busy", mode="hang"), []

    with closed_gate():
        worker.await_ready()
        for turn in range(PROGRAMS):
            senders.append(Sender(hosts[0], LANGUAGES[turn % len(LANGUAGES)], "busy",
                                  "pipelined" if turn % 3 else "plain"))
            senders[-1].feed(["ok"] * jobs, PROGRAM_BYTES // jobs - JOB_OVERHEAD)
            senders[-1].finish()
        equal(hosts[0].counters("busy")["jobs_waiting"], PROGRAMS * jobs)

    counters = await_jobs("busy")
    worker.stop()
    equal(counters["jobs_done"], check_once([worker], senders))
    note(f"all {counters['jobs_done']} jobs of {PROGRAMS} programs have run after their exit")


def large_jobs(jobs: int) -> None:
    """Hosts 1 and 3 send so many jobs of 1 MB to hung workers on host 2."""
    def memory() -> int:
        """That of the ring, without its members"""
        time.sleep(0.05)
        return int(two.ring()["mem_ring"])

    one, two, three = hosts
    workers = [Worker(two, "c", "large", mode="hang") for _ in range(HUNG_WORKERS)]

    with closed_gate():
        await_ready(workers)
        senders = [Sender(host, "c", "large", "plain")
                   for host in (one, three) * (LARGE_SENDERS // 2)]
        for sender in senders:
            sender.feed(["ok"] * (jobs // LARGE_SENDERS), LARGE)
        for sender in senders:
            sender.finish()

        until(lambda: two.stats("large").get("jobs_held", 0) >= HUNG_WORKERS, "jobs on host 2")
        most = max(memory() for _ in range(SAMPLES))

    counters = await_jobs("large")
    stored, log = most - memory(), two.ring()["log"]
    note(f"host 2 has stored at most {stored >> 20} MiB of {jobs} MB; its log has {log >> 20} MiB")
    assert stored <= log + LARGE

    for worker in workers:
        worker.stop()
    equal(counters["jobs_done"], check_once(workers, senders))
