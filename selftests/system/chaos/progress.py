# SPDX-License-Identifier: GPL-2.0-only
"""The check that messages, calls and commits between healthy hosts never pause for long

exclusions.py says when a host is healthy. ringd may delay the return of a host that was sick, so a
host counts here only from its next success. The hosts that count must be a majority.
"""

import bisect
import itertools
from collections import Counter, defaultdict
from collections.abc import Iterator

import checks
import cluster
from cluster import START, SupervisedHost
from ktap import Skip

PAUSE_S = 5
PROBE_S = 0.5  # member.py sleeps so long between two operations
WINDOW_S = PAUSE_S + PROBE_S
NOTABLE_S = [tenths / 10 for tenths in range(10 * PAUSE_S, 9, -1)]  # pauses for the timeline


class History:
    """The times at which one kind of operation has succeeded, by pair of hosts and by host"""

    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.of_pair: dict[tuple[SupervisedHost, ...], list[float]] = defaultdict(list)
        self.of_host: dict[SupervisedHost, list[float]] = defaultdict(list)

        records = checks.records("member.*", f"passed {kind}")
        for at, numbers in sorted((float(at), numbers) for _, at, *numbers in records):
            pair = tuple(cluster.hosts[int(number) - 1] for number in numbers)
            self.of_pair[pair].append(at)
            for host in pair:
                self.of_host[host].append(at)

    def last_success(self, host: SupervisedHost, before: float) -> float:
        index = bisect.bisect(self.of_host[host], before)
        return self.of_host[host][index - 1] if index else START

    def is_fit(self, host: SupervisedHost, begin: float, end: float) -> bool:
        if self.kind == "commit" and host.keeper_faults.overlap(begin, end):
            return False
        return not host.sickness.overlap(begin, end)

    def is_judged(self, begin: float, end: float) -> bool:
        fit = [host for host in cluster.hosts
               if self.is_fit(host, self.last_success(host, begin), end)]
        return len(fit) > cluster.HOSTS // 2 and not cluster.excused.overlap(begin, end)

    def exceeds(self, seconds: float, pair: tuple[SupervisedHost, ...],
                last: float, following: float) -> bool:
        """The time starts again at the end of an excuse."""
        for begin in [last, *sorted(end for _, end in cluster.excused if last < end < following)]:
            end = begin + seconds + PROBE_S
            if end < following and self.is_judged(begin, end):
                return all(self.is_fit(host, last, end) for host in pair)
        return False

    def pauses(self, end: float) -> Iterator[tuple[float, float, str]]:
        """Yields the beginning of each notable pause, its judged length, and a description."""
        for pair, times in self.of_pair.items():
            for a, b in itertools.pairwise([*times, end]):
                if judged := next((s for s in NOTABLE_S if self.exceeds(s, pair, a, b)), 0):
                    yield a, judged, (f"no {self.kind} from {' to '.join(map(str, pair))} "
                                      f"for {b - a:.1f} s after {a - START:.2f}")


def check(begin: float, end: float, counts: Counter[str]) -> list[str]:
    problems, has_judged = [], False
    for kind in ("message", "call", "commit"):
        history = History(kind)
        seconds = sum(history.is_judged(at, at + WINDOW_S) for at in range(int(begin), int(end)))
        counts[f"seconds of {kind}s judged"] = seconds
        has_judged |= seconds > 0

        if not history.of_pair:
            problems.append(f"no {kind} has ever succeeded")
        for at, judged, text in history.pauses(end):
            cluster.events.append((at, f"PAUSE of over {judged} s: {text}"))
            counts |= Counter({"ms in the longest pause": round(1000 * judged)})
            if judged >= PAUSE_S:
                problems.append(text)

    if not problems and not has_judged:
        raise Skip("no majority was healthy and had enough CPU time")
    return problems
