# SPDX-License-Identifier: GPL-2.0-only
"""The faults of a chaos run. Each is a context: it begins on entry, and is repaired on exit."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from random import Random

import cluster
import worklog
from cluster import event, now, send_signal
from ktap import sh

CLOCK_STEP, SYNC_DELAY = range(2)  # the members of struct hardware in ../table/hardware.c
PROGRAMS = {
    "ringd": "^ringd -c", "the agent": "^[^ ]*ringd-agent", "the keepers": "ringctl.*keep",
    "the lock contenders": "client locks", "the table client": "client data",
}

count = 0


@contextmanager
def power_cut(host, detail):
    host.power_off()
    yield
    host.power_on()


@contextmanager
def kill(host, detail):
    send_signal(host.find(PROGRAMS[detail]), signal.SIGKILL)
    yield


@contextmanager
def pause(host, detail):
    pids = host.find(PROGRAMS[detail]) if detail else host.pids()
    send_signal(pids, signal.SIGSTOP)
    yield
    send_signal(pids, signal.SIGCONT)


@contextmanager
def drop(host, rules):
    """A power cut removes the rules, so the commands may fail."""
    table = f"inet cut{next(cluster.serials)}"
    chains = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; {match} drop; }}; "
                     for hook, match in rules.items())
    done = host.run(f"nft 'table {table} {{ {chains} }}'")
    assert "syntax" not in done.stderr, done.stderr
    yield
    while table in host.run("nft list tables").stdout:
        host.run(f"nft delete table {table}")


def cut(host, detail):
    return drop(host, {"input": "iifname eth0", "output": "oifname eth0"})


def one_way_loss(host, detail):
    return drop(host, {"input": f"ip saddr 10.9.0.{detail} iifname eth0"})


@contextmanager
def full_disk(host, detail):
    filler = host.disk / f"filler{next(cluster.serials)}"
    sh(f"cat /dev/zero >{filler}", None)
    yield
    filler.unlink(missing_ok=True)


@contextmanager
def slow_disk(host, detail):
    host.set_hardware(SYNC_DELAY, detail)
    yield
    host.set_hardware(SYNC_DELAY, 0)


@contextmanager
def clock_step(host, detail):
    host.set_hardware(CLOCK_STEP, detail)
    yield


# Each fault, with the values from which its parameter is drawn
FAULTS = [
    (power_cut, [""]), (kill, list(PROGRAMS)), (pause, ["", *PROGRAMS]),
    (pause, ["the agent", "the keepers"]), (cut, [""]), (cut, [""]), (one_way_loss, range(1, 6)),
    (full_disk, [""]), (slow_disk, [100, 1000]), (clock_step, [-18000, 0, 18000]),
]


def hosts_that_matter():
    """The hosts of the singleton and of the lock holders. Their faults find the most."""
    nodes = [line.node for line in worklog.starts(cluster.TMP / "solo.log")[-1:]]
    holders = [host for host in cluster.members() if cluster.holders(host)]
    return [host for host in cluster.members() if host.node in nodes] + holders


def choose_victims(random):
    size, is_aimed, draw = random.choice([1, 1, 1, 1, 2, 3, 3]), random.random(), random.random()
    hosts = random.sample(cluster.hosts, len(cluster.hosts))
    aimed = hosts_that_matter() if size == 1 and is_aimed < 0.7 else []
    return [aimed[int(draw * len(aimed))]] if aimed else hosts[:size]


def blackout():
    event("FAULT blackout: all hosts lose power")
    for step in (cluster.Host.power_off, cluster.Host.power_on):
        for host in cluster.hosts:
            step(host)


def inject(random, end, delay):
    global count
    time.sleep(delay)
    count += 1
    fault, values = random.choice(FAULTS)
    detail, victims = random.choice(values), choose_victims(random)
    name = f"{fault.__name__} {detail}".rstrip() + f" on {victims}"
    seconds = 0 if fault in (kill, clock_step) else random.choice([1, 2, 4, 8, 15])
    has_blackout = random.random() < (0.5 if fault is full_disk else 0.02)
    event(f"FAULT {name}")
    with ExitStack() as repairs:
        for host in victims:
            repairs.enter_context(fault(host, detail))
        time.sleep(max(0, min(seconds, end - now())))
        if has_blackout:
            blackout()
    event(f"REPAIRED {name}")


def run(random, end):
    """Each episode has up to three faults. Half of them begin when the cluster has recovered."""
    while now() < end:
        patience = min(end, now() + random.choice([1, 30]))
        while now() < patience and not any(ok for _, _, ok, _ in cluster.verdicts[-1:]):
            time.sleep(0.5)
        with ThreadPoolExecutor() as threads:
            for job in [threads.submit(inject, Random(random.random()), end, random.uniform(0, 3))
                        for _ in range(random.choice([1, 2, 2, 3]))]:
                job.result()
