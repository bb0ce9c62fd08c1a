# SPDX-License-Identifier: GPL-2.0-only
"""Planned changes lose no job and repeat none."""

import itertools
import time

from hosts import Host, await_jobs, hosts
from ktap import ON_DAEMON, TIMEOUT, equal, has, note, until
from peers import JOB_KINDS, LANGUAGES, Sender, Worker, await_ready, check_once

ROUND = 500         # jobs for each deploy
JOB_MS = 50
GROUPS = "billing", "audit"
REPLICAS = 3
FLOOD_SIZE = 32768      # 2,048 such messages fill the queue of a group
STALL_SECONDS = 4 if ON_DAEMON else TIMEOUT


class Fleet:
    """The workers of one service. Each new one has the next language and the next host."""

    def __init__(self, service: str, count: int, ms: int = 0, first: int = 0) -> None:
        self.service, self.ms, self.turns = service, ms, itertools.count(first)
        self.all: list[Worker] = []
        self.running = [self.start() for _ in range(count)]
        await_ready(self.running)

    def start(self) -> Worker:
        turn = next(self.turns)
        self.all.append(Worker(hosts[turn % len(hosts)], LANGUAGES[turn % len(LANGUAGES)],
                               self.service, self.ms))
        return self.all[-1]

    def add(self) -> None:
        self.running.append(self.start())
        self.running[-1].await_ready()

    def stop_oldest(self) -> None:
        self.running.pop(0).stop()

    def finish(self, senders: list[Sender]) -> int:
        """Each job must have run once, and count as done. Returns their number."""
        counters = await_jobs(self.service)
        while self.running:
            self.stop_oldest()

        count = check_once(self.all, senders)
        equal(dict(counters), {"one_way": count, "jobs_done": count})
        return count


def feed(senders: list[Sender], count: int) -> None:
    """Returns when the requests have begun to flow."""
    before = [sender.out.stat().st_size for sender in senders]
    for number, sender in enumerate(senders):
        sender.feed(["ok"] * len(range(number, count, len(senders))))

    until(lambda: [sender.out.stat().st_size for sender in senders] != before, "the senders",
          pause=0.002)


def upgrade(host: Host, senders: list[Sender], count: int) -> None:
    """Half of the requests meet the drain. The others come later, and wait for the restart."""
    feed(senders, count // 2)
    host.drain()
    feed(senders, count - count // 2)
    host.restart()


def deploys(jobs: int) -> None:
    """A deploy follows each 500 jobs, and the drain and restart of a host each 1,000."""
    fleet, rounds = Fleet("mail", len(LANGUAGES), JOB_MS), jobs // ROUND
    senders = [Sender(hosts[turn % len(hosts)], language, "mail", kind) for turn, (language, kind)
               in enumerate(zip(LANGUAGES * 2, ["plain"] * 4 + ["pipelined"] * 4))]
    exited: list[Sender] = []
    await_ready(senders)

    for turn in range(rounds):
        fleet.add()
        feed(senders, ROUND // 4 if turn % 2 else ROUND)
        fleet.stop_oldest()
        if not turn % 2:
            continue

        # The host also has the jobs of a sender that has exited.
        drain = turn // 2
        host = hosts[drain % len(hosts)]
        exited.append(Sender(host, LANGUAGES[drain % len(LANGUAGES)], "mail",
                             JOB_KINDS[drain // len(LANGUAGES) % len(JOB_KINDS)]))
        exited[-1].feed(["ok"] * (ROUND // 2))
        exited[-1].finish()
        upgrade(host, senders, ROUND // 4)

    for sender in senders:
        sender.finish()
    note(f"{fleet.finish(senders + exited)} jobs have run once each, through {rounds} deploys and "
         f"{len(exited)} drains; {sum(bool(worker.ids('end')) for worker in fleet.all)} of "
         f"{len(fleet.all)} workers had some")


def groups(events: int) -> None:
    """Each replica of two queue groups is replaced, and each host is upgraded."""
    fleets = [Fleet(name, REPLICAS, first=turn) for turn, name in enumerate(GROUPS)]
    senders = [Sender(hosts[turn % len(hosts)], language, "orders.new", "publish")
               for turn, language in enumerate(LANGUAGES)]
    shares = (len(range(turn, events, 2 * len(hosts))) for turn in itertools.count())
    await_ready(senders)

    for host in hosts:
        for fleet in fleets:
            fleet.add()
        feed(senders, next(shares))
        for fleet in fleets:
            fleet.stop_oldest()

        upgrade(host, senders, next(shares))

    for sender in senders:
        sender.finish()
    for fleet in fleets:
        equal(fleet.finish(senders), events)
        note(f'"{fleet.service}" has handled {events} events once each; its replicas had '
             f"{[len(worker.ids('end')) for worker in fleet.all]}")


def stall(count: int) -> None:
    """A group without members fills up, while a subscriber reads the same messages."""
    one, two, _ = hosts
    reader = two.spawn(f"ringctl recv fleet topic flood count {count} timeout {TIMEOUT}")
    until(lambda: "flood" in two.ctl("topic show fleet"), "the subscription")
    sender = one.spawn(f"ringctl send fleet topic flood count {count} size {FLOOD_SIZE}")

    assert reader.stdout
    got, times = zip(*((int(line[:line.index(" ")]), time.monotonic()) for line in reader.stdout))
    pause = max(after - before for before, after in itertools.pairwise(times))
    dropped = one.counters("absent")["dropped"]
    note(f"the subscriber has waited at most {pause:.2f} s; the group has lost {dropped} jobs")

    equal(got, tuple(range(count)))
    assert pause < STALL_SECONDS and dropped
    has(sender.communicate(timeout=TIMEOUT)[0], f"a full queue group has lost {dropped} jobs")
    equal(one.ctl("service purge fleet absent"), f"purged {count - dropped}\n")
