# SPDX-License-Identifier: GPL-2.0-or-later
"""The figures of bench/width, and its tables"""
import json
import os
import re
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import NamedTuple

import chart
from cases import Run, cpu_us
from page import figure, markdown_table, publish, rst_table
from width_rows import FEATURES, INTERFACES, PEERS, Row, Side

LEGEND = "dmring's CPU time / the peer's; CPU time and elapsed time for each operation, in µs"
WORST = 10
HEADLINE = {
    "c/local/64": "C, stream on one host",
    "c/stream/64": "C, stream to two other hosts",
    "c/stream/64/headers": "C, stream with three headers",
    "c/stream/64K": "C, stream of 64 KiB messages",
    "c/paced": "C, 1,000 messages a second",
    "c/call/64": "C, single calls",
    "c/calls/64": "C, 64 calls in flight",
    "c/group/64": "C, queue group",
    "asyncio/stream/64": "Python with asyncio, stream",
    "go/stream/64": "Go, stream",
    "node/stream/64": "Node.js, stream",
}


def elapsed_us(run: Run) -> float:
    """At a steady rate, it is the median latency."""
    return float(run["p50_ns"] if "poisson" in run["case"] else run["ns"] / run["messages"]) / 1000


class Result(NamedTuple):
    row: Row
    runs: list[Run]

    def runs_of(self, side: Side) -> list[Run]:
        return [run for run in self.runs if (run["case"], run["transport"]) == side]

    def middle(self, side: Side, value: Callable[[Run], float] = cpu_us) -> float:
        return median(map(value, self.runs_of(side)))

    @property
    def peer(self) -> Side:
        return min(self.row.peers, key=self.middle)

    @property
    def ratios(self) -> list[float]:
        """Each compares two runs that were close in time."""
        return [cpu_us(ours) / cpu_us(theirs)
                for ours, theirs in zip(self.runs_of(self.row.ours), self.runs_of(self.peer))]

    @property
    def ratio(self) -> float:
        return median(self.ratios)

    def both(self, value: Callable[[Run], float]) -> list[str]:
        return [figure(self.middle(side, value)) for side in (self.row.ours, self.peer)]


def ratio_text(ratio: float) -> str:
    return f"{ratio:.2f}" if ratio >= 0.01 else f"{float(f'{ratio:.1g}'):f}".rstrip("0")


def ranking(results: list[Result]) -> str:
    lines = [["row", "ratio", "range", "peer", "CPU", "peer's CPU", "time", "peer's time"]]
    for result in sorted(results, key=lambda result: -result.ratio):
        spread = f"{ratio_text(min(result.ratios))} to {ratio_text(max(result.ratios))}"
        lines.append([result.row.name, ratio_text(result.ratio), spread,
                      PEERS[result.peer.transport], *result.both(cpu_us), *result.both(elapsed_us)])
    return rst_table(lines)


def save(results: list[Result]) -> None:
    Path("bench/out").mkdir(exist_ok=True)
    Path("bench/out/width.json").write_text("".join(
        json.dumps({"row": result.row.name, "runs": result.runs}) + "\n" for result in results))


def headline(results: list[Result]) -> list[list[str]]:
    by_name = {result.row.name: result for result in results}
    lines = [["case", "peer", "CPU", "peer's CPU", "time", "peer's time"]]
    for name, title in HEADLINE.items():
        result = by_name[name]
        lines.append([title, PEERS[result.peer.transport], *result.both(cpu_us),
                      *result.both(elapsed_us)])
    return lines


def matrix(results: list[Result]) -> str:
    """A cell has the ratios of all sizes."""
    def cell(start: str, has_headers: bool) -> str:
        return " ".join(ratio_text(result.ratio) for result in results
                        if f"{result.row.name}/".startswith(start)
                        and result.row.name.endswith("/headers") == has_headers)

    lines = [["feature", *INTERFACES]]
    for name, feature in FEATURES.items():
        for has_headers in (False, True)[:1 + feature.has_headers]:
            lines.append([name + ", headers" * has_headers,
                          *(cell(f"{interface}/{name}/", has_headers) for interface in INTERFACES)])
    return rst_table(lines)


def machine() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return (f"All figures of ``bench/width`` come from one run on {os.cpu_count()} CPUs "
            f"({model[1] if model else os.uname().machine}).\n"
            f"The load average at its end was {os.getloadavg()[1]:.1f}, including the run.\n")


def publish_all(results: list[Result]) -> None:
    """Needs the default rows."""
    publish("width", ranking(results))
    publish("machine", machine())
    publish("main", rst_table(headline(results)))
    publish("headline", markdown_table(headline(results)))
    publish("matrix", matrix(results))
    publish("worst", ranking(sorted(results, key=lambda result: result.ratio)[-WORST:]))
    chart.redraw()
