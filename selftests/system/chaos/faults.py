# SPDX-License-Identifier: GPL-2.0-only
"""The faults of a chaos run. Each is a context: it begins on entry, and is repaired on exit."""

import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from random import Random

import cluster
import exclusions
import ktap
import network
import seeded
import worklog
from cluster import CLOCK_STEP, MEMORY_S, SYNC_DELAY, event, now, send_signal

PROGRAMS = {
    "ringd": "^ringd -c", "the agent": "^[^ ]*ringd-agent", "the keepers": "ringctl.*keep",
    "the lock contenders": "client locks", "the table client": "client data",
    "the idle keeper": "ringctl.*keep idle",
}
LOSSES = [f"{way} loss {percent}" for way in ("in", "out", "both") for percent in (2, 10, 30)]
SLOW_LINKS = ["out delay 100", "both delay 20", "both jitter 30", "both rate 10", "in rate 1"]
FREEZE_S = 0.1
OBSERVE_S = 7  # A pause that lasts so long fails the check of progress.

count = 0


@contextmanager
def power_cut(host, detail):
    host.power_off()
    yield
    host.power_on()


@contextmanager
def shutdown(host, detail):
    done = host.ctl("host drain fleet timeout 10", 12)
    event(f"ACTION drain {host}: status {done.returncode} {done.stderr.strip()}")
    with power_cut(host, detail):
        yield


@contextmanager
def daemon_restart(host, detail):
    """The module has no daemon, so nothing happens there."""
    with host.lock:
        send_signal(host.find(cluster.DAEMON), signal.SIGKILL)
        ktap.until(lambda: not host.find(cluster.DAEMON), f"the daemon of {host} to end")
    yield
    with host.lock:
        if host.is_on:
            host.start_daemon()


@contextmanager
def new_address(host, lag):
    """The name follows `lag` seconds after the start."""
    with host.lock:
        host.power_off()
        host.moves += 1
    yield
    host.power_on()
    time.sleep(lag)
    network.publish(host)


@contextmanager
def empty_disk(host, lag):
    with new_address(host, lag) if lag else power_cut(host, ""):
        host.erase_disk()
        yield


@contextmanager
def bad_link(host, setting):
    complaints = network.impair(host, setting)
    yield
    complaints += network.repair(host, setting)
    if complaints:
        event(complaints.strip())


@contextmanager
def freezes(host, interval):
    def repeat(pids):
        while not is_over.wait(interval):
            send_signal(pids, signal.SIGSTOP)
            time.sleep(FREEZE_S)
            send_signal(pids, signal.SIGCONT)

    is_over = threading.Event()
    thread = threading.Thread(target=repeat, args=[host.pids()], daemon=True)
    thread.start()
    yield
    is_over.set()
    thread.join()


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
    return drop(host, {"input": f"ip saddr & 0.0.0.255 == 0.0.0.{detail} iifname eth0"})


def cut_paths(host, others):
    match = "& 0.0.0.255 == { " + ", ".join(f"0.0.0.{other.number}" for other in others) + " }"
    return drop(host, {"input": f"ip saddr {match} iifname eth0",
                       "output": f"ip daddr {match} oifname eth0"})


@contextmanager
def full_disk(host, detail):
    """Like a runaway log, it also takes the space that a keeper frees from its reserve."""
    filler = host.disk / f"filler{next(cluster.serials)}"
    script = f"exec 2>&- >{filler}; until cat /dev/zero; timeout 0.3 cat; do :; done"
    with subprocess.Popen(script, shell=True, stdin=subprocess.PIPE):
        yield
    filler.unlink(missing_ok=True)


@contextmanager
def slow_disk(host, detail):
    host.set_hardware(SYNC_DELAY, detail)
    yield
    host.set_hardware(SYNC_DELAY, host.usual_sync_ms)


@contextmanager
def clock_step(host, detail):
    host.set_hardware(CLOCK_STEP, detail)
    yield


# Each fault, with the values from which its detail is drawn
FAULTS = [
    (power_cut, [""]), (kill, list(PROGRAMS)), (pause, ["", *PROGRAMS]), (cut, [""]),
    (one_way_loss, range(1, cluster.HOSTS + 1)), (full_disk, [""]), (slow_disk, [100, 1000]),
    (clock_step, [-18000, 0, 18000]), (new_address, [0, 3]), *[(daemon_restart, [""])] * 2,
]
LASTING_FAULTS = [(bad_link, LOSSES), (bad_link, SLOW_LINKS), (freezes, [0.1, 0.4])]


def sickened(fault, detail, victims):
    """The hosts that ringd may exclude for this fault. Either end may be blamed for a cut path."""
    if fault is clock_step or fault in (kill, pause) and detail not in ("", "ringd"):
        return []
    return [*victims, cluster.hosts[detail - 1]] if fault is one_way_loss else victims


def singleton_host():
    nodes = [line.node for line in worklog.starts(cluster.TMP / "solo.log")[-1:]]
    return [host for host in cluster.members() if host.node in nodes]


def lock_holders():
    return [host for host in cluster.members() if cluster.holders(host)]


def blackout():
    event("FAULT blackout: all hosts lose power")
    for step in (cluster.SupervisedHost.power_off, cluster.SupervisedHost.power_on):
        for host in cluster.hosts:
            step(host)


def audit():
    """Compares the verdict of health with a commit. Nothing else may change meanwhile."""
    host = cluster.members()[0]
    if not host.ctl("health").returncode and host.ctl("table put idle probe 1", 10).returncode:
        cluster.lies.append(f"{host} said HEALTHY before a commit that failed")
        event(f"VIOLATION {cluster.lies[-1]}")


@contextmanager
def announced(name):
    global count
    count += 1
    event(f"FAULT {name}")
    yield
    event(f"REPAIRED {name}")


def inject(fault, detail, victims, seconds, climax=None):
    """`climax` is called just before the repair."""
    name = f"{fault.__name__} {detail}".rstrip() + f" on {victims}"
    with announced(name), ExitStack() as repairs:
        linger = MEMORY_S if fault in (bad_link, freezes, new_address, empty_disk) else 0
        for host in sickened(fault, detail, victims):
            repairs.enter_context(host.sick(linger))
        for host in victims:
            if detail == "the keepers":
                repairs.enter_context(host.keeper_faults.record(cluster.REACTION_S))
            repairs.enter_context(fault(host, detail))
        time.sleep(0 if fault in (kill, clock_step) else seconds)
        if climax:
            climax()


def any_fault(random):
    """A single victim is mostly a host with the singleton or a lock, because that finds most."""
    time.sleep(random.uniform(0, 3))
    fault, details = random.choice(FAULTS + LASTING_FAULTS)
    detail, seconds = random.choice(details), random.choice([1, 2, 4, 8, 12])
    victims = random.sample(cluster.hosts, random.choice([1, 1, 1, 1, 2, 3]))
    has_blackout, is_aimed = random.random() < 0.03, len(victims) == 1 and random.random() < 0.7
    if is_aimed:
        victims = [random.choice(singleton_host() + lock_holders() or victims)]
    inject(fault, detail, victims, seconds, blackout if has_blackout else None)


def storm(random):
    with ThreadPoolExecutor() as threads:
        list(threads.map(any_fault, [Random(random.random()) for _ in range(random.randint(1, 4))]))
    return True


def sick_host(kind, random, end):
    """One host is impaired for long enough that ringd may exclude it as slow. It is often the
    host with the lowest ID, which wins ties and so can do most harm."""
    fault, details = LASTING_FAULTS[kind]
    seconds = min(30, max(0, end - now()) / 2)
    candidates = cluster.hosts[:1] * 3 + cluster.hosts
    inject(fault, random.choice(details), [random.choice(candidates)], seconds)
    return True


def await_healthy_hosts(end):
    """Returns them as soon as a majority would survive the loss of one, or after a while."""
    patience = min(end, now() + 2 * MEMORY_S)
    while True:
        healthy = [host for host in cluster.hosts if exclusions.is_healthy(host, now() - 1, now())]
        if len(healthy) - 1 > cluster.HOSTS // 2 or now() > patience:
            return healthy
        time.sleep(0.5)


def lone_failure(fault, random, end):
    """Unlike most storms, this leaves a healthy majority beside the lasting trouble."""
    candidates = random.sample(cluster.hosts, cluster.HOSTS)
    healthy = await_healthy_hosts(end)
    victim = max(candidates, key=lambda host: host in healthy)

    inject(fault, "", [victim], OBSERVE_S)
    return True


def outage(random, end):
    seconds = random.choice([1, 2, 2, 3, 5, 10])
    await_healthy_hosts(end)

    with announced(f"outage of the network for {seconds} s"):
        with cluster.excused.record(), network.outage(spared=seeded.hosts):
            time.sleep(seconds)

    time.sleep(OBSERVE_S)
    return True


def losing_zones(zones, since):
    """The base ring may give up either zone. Only if it gives up none may a follower choose.
    If no ring has chosen, the larger zone must work."""
    def given_up(views):
        return [zone for zone in zones if any(set(zone) - hosts for _, hosts in views)]

    views = [(ring, hosts) for at, _, ring, _, hosts in cluster.views if at > since]
    of_base = [view for view in views if view[0] == "fleet"]
    return given_up(of_base) or given_up(views) or [min(zones, key=len)]


def partial_partition(random, end):
    """The path between two zones fails. The remaining hosts still reach both."""
    hosts = random.sample(cluster.hosts, cluster.HOSTS)
    sizes = [1, cluster.HOSTS // 2, cluster.HOSTS // 2]
    left, right = hosts[:random.choice(sizes)], hosts[-random.choice(sizes):]
    await_healthy_hosts(end)

    since = now()
    with announced(f"partition between {left} and {right}"), ExitStack() as repairs:
        for host in left:
            repairs.enter_context(cut_paths(host, right))
        time.sleep(OBSERVE_S)

    time.sleep(1)  # A view change may be in progress.
    for zone in losing_zones([left, right], since):
        for host in zone:
            host.was_sick(since)
    return True


def await_calm(end):
    """Returns whether the operator has finished the last procedure, and the cluster is healthy."""
    since, patience = now(), min(end, now() + 40)
    while now() < patience:
        ambush()
        if cluster.is_idle.is_set() and any(ok and begin > since
                                            for _, begin, ok, _ in cluster.verdicts[-1:]):
            return True
        time.sleep(0.5)
    return False


def calm_fault(kind, background, random, end):
    """One fault in a healthy cluster. Health is most likely to miss those that end no process.
    A disk may be erased only while the other disks are intact."""
    victims = random.sample(cluster.hosts, random.choice([3, cluster.HOSTS]))
    background.stop()
    cluster.is_calm.set()
    if has_run := await_calm(end):
        inject(*[(pause, "the idle keeper", victims, 2, audit),
                 (pause, "the agent", singleton_host(), 28),
                 (full_disk, "", cluster.hosts, 8, blackout),
                 (empty_disk, random.choice([0, 3]), victims[:1], 2)][kind])
    cluster.is_calm.clear()

    if now() < end:
        background.start()
    return has_run


def ambush():
    """Cuts off a lock holder that a procedure of the operator has not reached yet."""
    while cluster.behind:
        if victims := [host for host in lock_holders() if host in cluster.behind]:
            # A holder that is paused cannot give up its promise early.
            with pause(victims[0], "the lock contenders"):
                inject(cut, "", victims[:1], 10)
        time.sleep(0.5)


def play_rounds(background, random, end):
    """Rounds are dealt like cards, so that no kind is repeated before all have been tried.
    Each returns whether it has run."""
    rounds = [*[partial(storm, random)] * 8,
              *(partial(calm_fault, kind, background, random, end) for kind in range(4)),
              *(partial(sick_host, kind, random, end) for kind in (0, 0, 1, 2)),
              *(partial(lone_failure, fault, random, end) for fault in (shutdown, power_cut, cut)),
              *[partial(outage, random, end), partial(partial_partition, random, end)] * 3]

    # The deck is played from its end. With these rounds, even a short run judges healthy hosts.
    deck = [partial(storm, random), partial(partial_partition, random, end),
            partial(sick_host, 0, random, end), partial(lone_failure, shutdown, random, end),
            partial(outage, random, end)]
    while now() < end:
        deck = deck or random.sample(rounds, len(rounds))
        play = deck.pop()
        if not play():
            event("POSTPONED a fault, because the cluster was not calm and healthy")
            deck.insert(0, play)
        ambush()


def run(background, random, end):
    background.start()
    try:
        play_rounds(background, random, end)
    finally:
        background.stop()
