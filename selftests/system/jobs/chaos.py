# SPDX-License-Identifier: GPL-2.0-only
"""Whatever fails, each accepted job is accounted for.

The seed decides the sequence of faults. How they meet the jobs depends on timing.
"""

import os
import random
import signal
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from hosts import OUTCOMES, Host, await_jobs, await_ring, hosts
from ktap import equal, note
from peers import JOB_KINDS, LANGUAGES, Sender, Worker, await_ready, logged

SEED = int(os.environ.get("SEED", 1))
SERVICE = "chaos"
JOB_MS = 50
BATCH, BATCH_SECONDS = 10, 0.1      # of each sender
FAILING_SHARE = 0.05
RUNS_MAX = 4                        # of an idempotent job


class Chaos:
    """`lock` protects `sending`, which a thread feeds."""

    def __init__(self) -> None:
        self.random, self.lock = random.Random(SEED), threading.Lock()
        self.workers: list[Worker] = []
        self.senders: list[Sender] = []
        self.faults: Counter[str] = Counter()

        self.working = [self.start_worker(language) for language in LANGUAGES]
        self.sending = [self.start_sender(*choice)
                        for choice in zip(hosts * 2, LANGUAGES, JOB_KINDS * 2)]
        await_ready(self.sending)

    def start_worker(self, language: str) -> Worker:
        self.workers.append(Worker(self.random.choice(hosts), language, SERVICE, JOB_MS))
        self.workers[-1].await_ready()
        return self.workers[-1]

    def start_sender(self, host: Host, language: str, kind: str) -> Sender:
        self.senders.append(Sender(host, language, SERVICE, kind))
        return self.senders[-1]

    def feed(self, has_ended: threading.Event) -> None:
        dice = random.Random(SEED)
        while not has_ended.wait(BATCH_SECONDS):
            with self.lock:
                for sender in self.sending:
                    sender.feed(["fail" if dice.random() < FAILING_SHARE else "ok"
                                 for _ in range(BATCH)])

    def replace_worker(self) -> Worker:
        """Returns the old one, which still runs."""
        place = self.random.randrange(len(LANGUAGES))
        old, self.working[place] = self.working[place], self.start_worker(LANGUAGES[place])
        return old

    def kill(self) -> None:
        self.replace_worker().process.kill()

    def deploy(self) -> None:
        self.replace_worker().stop()

    def pause(self) -> None:
        worker = self.random.choice(self.working)
        worker.process.send_signal(signal.SIGSTOP)
        time.sleep(self.random.uniform(0.1, 1.5))
        worker.process.send_signal(signal.SIGCONT)

    def exit(self) -> None:
        place = self.random.randrange(len(LANGUAGES))
        with self.lock:
            self.sending[place].close()
            self.sending[place] = self.start_sender(self.random.choice(hosts), LANGUAGES[place],
                                                    self.random.choice(JOB_KINDS))

    def cut(self) -> None:
        """The longer ones exclude the host."""
        host = self.random.choice(hosts)
        host.set_link("down")
        time.sleep(self.random.uniform(0.1, 2.5))
        host.set_link("up")
        await_ring()

    def drain(self) -> None:
        host = self.random.choice(hosts)
        host.drain()
        host.restart()

    def torment(self, seconds: int) -> None:
        """Each kind of fault comes at least once."""
        end = time.monotonic() + seconds
        faults = [self.kill, self.kill, self.deploy, self.pause, self.exit, self.cut, self.drain]

        while not self.faults or time.monotonic() < end:
            for fault in self.random.sample(faults, len(faults)):
                time.sleep(self.random.uniform(0, 0.2))
                self.faults[fault.__name__] += 1
                fault()

    def finish(self) -> None:
        for sender in self.sending:
            sender.close()
        for sender in self.senders:
            sender.await_exit()

        await_jobs(SERVICE)
        for worker in self.working:
            worker.stop()

    def check_runs(self) -> Iterator[str]:
        runs = logged(self.workers, "start")

        for sender in self.senders:
            most, refused = RUNS_MAX if sender.kind == "idempotent" else 1, sender.ids("refused")
            if too_often := [job for job in sender.given if runs[job] > most]:
                yield f"{sender}: jobs have run too often: {too_often}"
            if ran := [job for job in refused if runs[job]]:
                yield f"{sender}: refused jobs have run: {ran}"

    def check_host(self, host: Host) -> Iterator[str]:
        senders = [sender for sender in self.senders if sender.host is host]
        given = {job for sender in senders for job in sender.given}
        started, ended, failed = (len(given & set(logged(self.workers, word)))
                                  for word in ("start", "end", "fail"))

        # Only its flush says that the ring has accepted a pipelined job.
        certain = logged((sender for sender in senders
                          if sender.kind != "pipelined" or sender.said("flushed")), "sent")
        refused = len(logged(senders, "refused"))

        count = host.counters(SERVICE)
        accepted, unfinished = count["one_way"], sum(count[name] for name in OUTCOMES[2:])
        note(f"{host}: accepted {accepted}, " +
             ", ".join(f"{name} {count[name]}" for name in OUTCOMES) +
             f"; in the logs, {started} have started, {ended} ended and {failed} failed")

        promises = {
            "each accepted job has one outcome": accepted == sum(count[name] for name in OUTCOMES),
            "the senders know what was accepted": len(certain) <= accepted <= len(given),
            "refused jobs count as dropped": refused <= count["dropped"],
            "only accepted jobs run": started <= accepted,
            "done jobs have ended": count["jobs_done"] <= ended,
            "failed jobs have failed": count["jobs_failed"] <= failed,
            "jobs that never ran are counted as such": accepted - started <= unfinished,
        }
        yield from (f"{host}: not true: {promise}" for promise, holds in promises.items()
                    if not holds)


def chaos(seconds: int) -> None:
    run, has_ended = Chaos(), threading.Event()
    with ThreadPoolExecutor() as threads:
        feeding = threads.submit(run.feed, has_ended)
        try:
            run.torment(seconds)
        finally:
            has_ended.set()
        feeding.result()
    run.finish()

    repeated = Counter(runs for runs in logged(run.workers, "start").values() if runs > 1)
    note(f"seed {SEED}: {dict(run.faults)}; jobs by their number of runs, if above 1: "
         f"{dict(repeated)}")
    equal([*run.check_runs(), *(problem for host in hosts for problem in run.check_host(host))], [])
