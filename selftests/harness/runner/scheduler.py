# SPDX-License-Identifier: GPL-2.0-only
"""The choice of the jobs that run at a time.

Jobs start in order while enough lanes are free. They wait a lot, so one more job runs at a low
priority: first each "side" suite, and then the suites from the end of the table.
"""

import os
import time

from . import settings
from .jobs import LANES_PER_CPU, Job
from .processes import POLL_SECONDS, Process, reap
from .report import Report

CPUS = len(os.sched_getaffinity(0))


def fits(job: Job, running: list[Process]) -> bool:
    """A job that is too wide for the machine runs alone."""
    busy = [process.job.lanes for process in running if not process.low_priority]
    if settings.JOBS or settings.ON_DEBUG:
        return len(busy) < (settings.JOBS or CPUS)
    return not busy or sum(busy) + job.lanes <= LANES_PER_CPU * CPUS


def start_some(waiting: list[Job], running: list[Process], report: Report, spare: bool) -> None:
    """`spare` allows the job at a low priority."""
    while waiting and fits(waiting[0], running):
        running.append(Process(waiting.pop(0), report.folder, low_priority=False))

    if not spare or not waiting or any(process.low_priority for process in running):
        return

    job = next((job for job in waiting if job.suite.kind == "side"), waiting[-1])
    # At a low priority, the hosts of a native ring would miss their timeouts.
    if job.suite.kind != "native":
        waiting.remove(job)
        running.append(Process(job, report.folder, low_priority=True))


def stop_all(running: list[Process], reason: str) -> list[Process]:
    ended = reap(running)
    while running:
        for process in running:
            process.stop(reason)
        time.sleep(POLL_SECONDS)
        ended += reap(running)
    return ended


def run(jobs: list[Job], report: Report) -> None:
    waiting = sorted(jobs, key=lambda job: job.suite.kind == "side")
    spare = any(job.suite.kind == "side" for job in jobs)
    running: list[Process] = []
    try:
        while (waiting or running) and not 0 < settings.UNTIL <= time.time():
            start_some(waiting, running, report, spare)
            time.sleep(POLL_SECONDS)

            for process in reap(running):
                report.ended(process)
            for process in running:
                process.stop_if_hung()
    finally:
        late = stop_all(running, "it was still running at the deadline")

    for process in late:
        report.ended(process)
    for job in waiting:
        report.not_run(job.turns or [job.suite], "the deadline has passed")
