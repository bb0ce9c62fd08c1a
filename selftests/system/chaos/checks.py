# SPDX-License-Identifier: GPL-2.0-only
"""The promises of a chaos run. Each function returns the violations, one line each."""

import bisect
import itertools
import math
import time
from collections import Counter, defaultdict

import causality
import cluster
import seeded
import worklog
from cluster import HISTORY, START
from ktap import ROOT, sh

WINDOW_S = 10  # so long may an operation fail while "ringctl health" says HEALTHY
VERDICT_S = 5
NUMBERED = ("member.*", "*.go.*", "*.node.*")  # the histories that have numbered messages

operations = Counter()


def records(pattern, kind):
    """Yields the words of each line of that kind. A kill may have truncated a file's last line."""
    for path in HISTORY.glob(pattern):
        for line in path.read_text().split("\n")[:-1]:
            if line.startswith(kind):
                yield line.split()[1:]


def has_broadcasts():
    return len({host for _, host, *_ in records("member.*", "did broadcast")}) == cluster.HOSTS


def transactions():
    final = cluster.members()[0].run(f"{cluster.CLIENT} data final >{HISTORY}/txn.final")
    *found, summary = sh(f"{ROOT}/selftests/services/table/check-history 1000 {HISTORY}/txn.* 2>&1",
                         None).splitlines()
    assert not final.returncode and summary.endswith("violations"), final.stderr + summary
    operations["transactions"] = int(summary.split()[0])
    return found + ["no transaction has committed"] * (not operations["transactions"])


def turns(path):
    """A turn lasts as long as was promised, unless the holder gives it up or is killed."""
    found, killed_at = {}, cluster.killed_at.get(path.name, math.inf)
    for token, at, until in records(path.name, "promise"):
        found[token] = [found.get(token, [float(at)])[0], min(float(until), killed_at)]
    for token, at in records(path.name, "release"):
        found[token][1] = min(found[token][1], float(at))
    return [(begin, end, int(token)) for token, (begin, end) in found.items()]


def locks():
    for lock in (*cluster.LOCKS, seeded.LOCK):
        held = sorted(turn for path in HISTORY.glob(f"lock.{lock}.*") for turn in turns(path))
        operations["locks"] += len(held)
        for (_, end, token), (begin, _, following) in itertools.pairwise(held):
            if begin < end:
                yield f"lock {lock} had two holders from {begin - START:.2f} to {end - START:.2f}"
            if following <= token:
                yield f"the token of lock {lock} did not grow at {begin - START:.2f}"
    if not any(records(f"lock.[{''.join(cluster.LOCKS)}].*", "promise")):
        yield "nobody ever got a lock"


def singleton():
    operations["runs of the singleton"] = worklog.check_at_most_one(cluster.TMP / "solo.log")
    return []


def quorums():
    """The operator removes at most one host at a time."""
    seen = {}
    for _, host, ring, number, hosts in cluster.views:
        if seen.setdefault((ring, number), hosts) != hosts:
            yield f"view {number} of {ring} has both {set(seen[ring, number])} and {set(hosts)}"
        if 2 * len(hosts) <= cluster.HOSTS - 1:
            yield f"{host} has entered view {number} of {ring} with only {set(hosts)}"


def numbered(kind):
    return [words for pattern in NUMBERED for words in records(pattern, kind)]


def gaps():
    confirmed = defaultdict(set)
    for sender, first, last in numbered("confirmed"):
        confirmed[sender].update(range(int(first), int(last) + 1))
    for sender, first, last in numbered("skipped"):
        if confirmed[sender].intersection(range(int(first), int(last) + 1)):
            yield f"a reader silently missed messages {first} to {last} of sender {sender}"
    for sender, number in numbered("repeated"):
        yield f"message {number} of sender {sender} arrived twice or late"
    for pattern in NUMBERED:
        if not any(records(pattern, "confirmed")) or not any(records(pattern, "got")):
            yield f"no history {pattern} has a confirmed message, or none has a received one"


def causal_order():
    return causality.violations([path for pattern in NUMBERED for path in HISTORY.glob(pattern)])


def healthy_periods(host):
    """A command that has waited long may have outlasted a fault, so it ends a period."""
    verdicts = [verdict[1:] for verdict in cluster.verdicts if verdict[0] == host]
    for is_healthy, run in itertools.groupby(verdicts, lambda v: v[1] and v[2] - v[0] < VERDICT_S):
        run = list(run)
        if is_healthy:
            yield run[0][2], run[-1][0]


def silences(times, begin, end):
    points = [begin, *times[bisect.bisect(times, begin):bisect.bisect(times, end)], end]
    return [(a, b) for a, b in itertools.pairwise(points) if b - a > WINDOW_S]


def health():
    yield from cluster.lies
    done = defaultdict(list)
    for what, host, at, count in records("member.*", "did"):
        done[what, int(host)].append(float(at))
        operations[what + "s"] += int(count)
    to_boottime = cluster.now() - time.time()
    for host in cluster.hosts:
        done["run of the singleton", host.number] = [
            line.time + to_boottime for line in worklog.read(cluster.TMP / "solo.log")]
        for begin, end in healthy_periods(host.number):
            operations["seconds of health"] += max(0, int(end - begin))
            for what in ("commit", "request", "broadcast", "run of the singleton"):
                for a, b in silences(sorted(done[what, host.number]), begin, end):
                    yield f"{host} said HEALTHY without a {what}: {a - START:.0f}-{b - START:.0f}"
