#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""1,000 one-way jobs through 20 deploys of their workers. Start it with "dmring-host cluster 3".

    a sender, which exits --jobs--> a worker on each host: threads, asyncio or "ringctl serve"

Only one worker exists when the jobs are sent. Each worker appends its jobs to a file of its own.
"""
import contextlib
import itertools
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))

from ktap import ROOT, TIMEOUT, equal, has, note, run, select, sh, until  # noqa: E402

JOBS, DEPLOYS, SHARE = 1000, 20, 5
RINGCTL = f"{ROOT}/ctl/ringctl"
os.environ.update(PYTHONPATH=f"{ROOT}/ulib/python", LD_LIBRARY_PATH=f"{ROOT}/ulib")

# The queue must outlast the deploys on a slow machine too. So after its share, a worker is busy
# with one job until its file "go" exists. Jobs take no time once the file "hurry" exists.
WORK = f"""
import itertools, os, signal, time
done = itertools.count()
def work(job):
    is_long = next(done) >= {SHARE}
    while not os.path.exists("hurry"):
        time.sleep(0.1)
        if not is_long or os.path.exists(os.environ["LOG"] + ".go"):
            break
    print(job.decode().strip())
"""
THREADS = WORK + """
import dmring
with dmring.connect("fleet", messages=False, max_requests=1) as ring:
    signal.signal(signal.SIGTERM, lambda *_: ring.drain())
    ring.serve("jobs", work)
    ring.serve_forever()"""
ASYNCIO = WORK + """
import asyncio
from dmring import aio
async def main():
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    async with aio.connect("fleet", messages=False, max_requests=1) as ring:
        ring.serve("jobs", lambda job: asyncio.to_thread(work, job))
        await stop.wait()
asyncio.run(main())"""
SHELL = f"""
read -r job
until [ -e hurry ]; do
    sleep 0.1
    [ "$(wc -l <"$LOG")" -lt {SHARE} ] || [ -e "$LOG.go" ] && break
done
echo "$job" >>"$LOG"
"""
WORKERS = ([sys.executable, "-uBc", THREADS], [sys.executable, "-uBc", ASYNCIO],
           [RINGCTL, "serve", "fleet", "parallel", "1", "service", "jobs", "sh", "-c", SHELL])
SENDER = f"""
import dmring
with dmring.connect("fleet", messages=False) as ring:
    for job in range({JOBS}):
        ring.call("jobs", str(job), one_way=True)"""

# Each job of these workers calls a second service of the workers, while it has their only place.
NESTING = [[sys.executable, "-uBc", re.sub(
    r'( +)ring.serve\("jobs", (.*)',
    r'\1ring.serve("step", \2\n\1ring.serve("jobs", lambda job: ring.call("step", job))', source)]
    for source in (THREADS, ASYNCIO)]


class Worker:
    def __init__(self, directory, number, host, commands):
        self.log = Path(directory, f"worker{number}")
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                ["dmring-host", "on", str(host), *commands[number % len(commands)]],
                cwd=directory, env={**os.environ, "LOG": str(self.log)}, stdout=log)

    def jobs(self):
        return [int(line) for line in self.log.read_text().split()]

    def stop(self):
        self.process.terminate()
        Path(f"{self.log}.go").touch()
        equal(self.process.wait(TIMEOUT), 0)


@contextlib.contextmanager
def fleet(commands):
    workers = []

    def start(host):
        workers.append(Worker(directory, len(workers), host, commands))
        return workers[-1]

    with tempfile.TemporaryDirectory() as directory:
        try:
            yield workers, start, Path(directory, "hurry")
        finally:
            for worker in workers:
                worker.process.kill()
                worker.process.wait()


def check_deploys(sender, **options):
    with fleet(WORKERS) as (workers, start, hurry):
        running = [start(2)]
        until(lambda: "jobs" in sh(f"dmring-host on 1 {RINGCTL} service show fleet"), "a worker")
        subprocess.run(["dmring-host", "on", "1", *sender], check=True, timeout=TIMEOUT, **options)

        for host in itertools.islice(itertools.cycle((1, 3, 2, 2)), DEPLOYS + 1):
            running.append(start(host))
            until(lambda: len(running[-1].jobs()) >= SHARE, "the share of a late worker")
            if len(running) > 2:
                running.pop(0).stop()

        hurry.touch()
        until(lambda: sum(len(worker.jobs()) for worker in workers) >= JOBS, "all jobs",
              10 * TIMEOUT)
        for worker in running:
            worker.stop()

        note(f"jobs of each worker: {[len(worker.jobs()) for worker in workers]}")
        equal(sorted(job for worker in workers for job in worker.jobs()), list(range(JOBS)))
    for host in 1, 2, 3:
        has(sh(f"dmring-host on {host} {RINGCTL} -j ring show fleet"), '"undelivered":0,')


def test_jobs_from_python():
    check_deploys([sys.executable, "-Bc", SENDER])


def test_jobs_from_ringctl():
    check_deploys([RINGCTL, "send", "fleet", "service", "jobs"], text=True,
                  input="".join(f"{job}\n" for job in range(JOBS)))


def test_jobs_that_call_their_workers():
    def done():
        return sorted(job for worker in workers for job in worker.jobs())

    def servers(host):
        return sh(f"dmring-host on {host} {RINGCTL} service show fleet").count("jobs")

    with fleet(NESTING) as (workers, start, hurry):
        for host in 2, 3:
            start(host)
        until(lambda: all(servers(host) == 2 for host in (1, 2, 3)), "both workers")
        subprocess.run(["dmring-host", "on", "1", sys.executable, "-Bc", SENDER], check=True,
                       timeout=TIMEOUT)
        until(lambda: len(done()) >= SHARE, "the first jobs")

        hurry.touch()
        until(lambda: len(done()) >= JOBS // 2, "half of the jobs")
        workers[0].stop()
        until(lambda: len(done()) >= JOBS, "all jobs")
        workers[1].stop()
        equal(done(), list(range(JOBS)))


sys.exit(run(select()))
