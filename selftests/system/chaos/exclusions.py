# SPDX-License-Identifier: GPL-2.0-only
"""The check that no healthy host is excluded while the healthy hosts are a majority

A host is sick while a fault or the operator affects its links, its ringd or its disk, and until the
other hosts have had time to react. It is also sick if the test machine has stalled it.
An outage of the whole network makes no host sick.
"""

import contextlib
import os
import time

import cluster
import progress
from cluster import START, event, now

SAMPLE_S = 0.1
STALL_S = 0.35  # half of the default "dead"; the pause between two heartbeats adds to a stall
STARVED = 0.8  # A thread that waits for a CPU for this part of a second cannot keep up.


def cpu_waits(pid):
    """Yields each thread's ID, and for how many seconds in all it has waited for a CPU."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/schedstat", "rb", buffering=0) as file:
                yield thread, int(file.read(99).split()[1]) / 1e9


def note_stall(hosts, seconds):
    if seconds >= STALL_S:
        event(f"STALL of {seconds:.2f} s on {hosts}")
        for host in hosts:
            host.was_sick(now() - seconds - SAMPLE_S)


def waits_since(totals, switch):
    """Yields the hosts that each vital thread serves, and its wait since the last call."""
    affected = {pid: [host] for host in cluster.hosts for pid in list(host.vital.values())}
    for pid, hosts in {**affected, switch: cluster.hosts}.items():
        for thread, total in cpu_waits(pid):
            yield hosts, total - totals.get(thread, total)
            totals[thread] = total


def watch_starvation(switch):
    """Many short waits are no stall, but can delay ringd's calls to its daemon by seconds."""
    totals = {}
    while cluster.has_load.is_set():
        begin = now()
        time.sleep(1)
        starved = [host for hosts, wait in waits_since(totals, switch) if wait >= STARVED
                   for host in hosts]

        if starved:
            event(f"STARVED {starved}")
            cluster.excused.append((begin, now()))
        for host in starved:
            host.starvation.append((begin, now() + cluster.REACTION_S))


def watch_stalls(switch):
    """The kernel adds up a wait when it ends, so one sample has all of a long one. A stall of the
    whole machine shows only in that this thread is late."""
    totals, sampled_at = {}, now()
    while cluster.has_load.is_set():
        for hosts, wait in waits_since(totals, switch):
            note_stall(hosts, wait)

        time.sleep(SAMPLE_S)
        before, sampled_at = sampled_at, now()
        note_stall(cluster.hosts, sampled_at - before - SAMPLE_S)


def is_healthy(host, begin, end):
    return not host.sickness.overlap(begin, end)


def healthy_majority(hosts, begin, end):
    """Those of `hosts` that are healthy all that time, or none if they are no majority"""
    healthy = {host for host in hosts if is_healthy(host, begin, end)}
    return healthy if len(healthy) > cluster.HOSTS // 2 else set()


def innocent(excluded, history, last_view_at, proposed_at, at):
    """On a busy machine, ringd may react long after a fault. So a host must have been healthy since
    the ring last worked, as a view, a verdict of health or the ring's `history` shows."""
    verdicts = [begin for _, begin, ok, end in cluster.verdicts if ok and end < at]
    for host in excluded:
        if host.starvation.overlap(proposed_at, at):
            continue

        success = history.last_success(host, proposed_at) if history else START
        if is_healthy(host, max([last_view_at, success, *verdicts]), at):
            yield host


def check(begin, end, counts):
    """Only a healthy host's log counts: a sick one may well end up in a view of its own."""
    judged, last = {}, {}
    histories = {"fleet": progress.History("message"), "data": progress.History("commit")}
    for at, witness, ring, number, hosts in cluster.views:
        last_at, last_hosts = last.get((witness, ring), (at, ()))
        last[witness, ring] = at, hosts

        proposed_at = min(at, cluster.proposed_at.get((ring, number), at))
        healthy = healthy_majority(last_hosts, proposed_at, at)
        if begin <= at <= end and witness in healthy:
            excluded = innocent(healthy - hosts, histories.get(ring), last_at, proposed_at, at)
            judged.setdefault((ring, number, hosts), (at, list(excluded)))

    counts["seconds under load"] = int(end) - int(begin)
    counts["seconds judged"] = sum(bool(healthy_majority(cluster.hosts, second, second + 1))
                                   for second in range(int(begin), int(end)))
    counts["views judged"] = len(judged)

    if not last:
        yield "no view was found in the logs of ringd"
    for (ring, number, _), (at, excluded) in judged.items():
        for host in excluded:
            yield f"view {number} of {ring} excluded the healthy {host} at {at - START:.2f}"
