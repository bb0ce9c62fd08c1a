# SPDX-License-Identifier: GPL-2.0-or-later
"""The figures of bench/width, and its tables"""
import json
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import NamedTuple

from cases import Run, cpu_us
from page import figure, rst_table
from width_rows import PEERS, Row, Side

LEGEND = "dmring's CPU time / the peer's; CPU time and elapsed time for each operation, in µs"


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


def publish_all(results: list[Result]) -> None:
    pass
