# SPDX-License-Identifier: GPL-2.0-or-later
"""The results of dmring-compare and dmring-bench, as medians."""
from statistics import median
from typing import Any, Iterable

Raw = list[dict[str, Any]]


class Cell:
    """A case on one transport. Times are nanoseconds, or with icount instructions."""

    def __init__(self, raw: dict[str, Any]) -> None:
        times = [run["ns"] / run["messages"] for run in raw["runs"]]
        self.case: str = raw["case"]
        self.transport: str = raw["transport"]
        self.runs = len(times)
        self.time: float = median(times)
        self.rate = 1e9 / self.time
        self.spread: float = (max(times) - min(times)) / self.time
        self.cpu: float = median(run["cpu_ns"] / run["messages"] for run in raw["runs"])
        self.delays: list[int | None] = [raw[f"p{p}_ns"] for p in (50, 99, 999)]


class Results(dict[str, dict[str, Cell]]):
    """Cells, indexed by case and transport."""

    def __init__(self, raw: Raw) -> None:
        super().__init__()
        self.failed = [(cell["case"], cell["transport"]) for cell in raw if not cell["runs"]]
        for cell in raw:
            if cell["runs"]:
                self.setdefault(cell["case"], {})[cell["transport"]] = Cell(cell)

    def ranked(self, case: str, transports: Iterable[str]) -> list[Cell]:
        """The cells of those `transports` that have results, fastest first."""
        cells = self[case]
        return sorted((cells[t] for t in transports if t in cells), key=lambda cell: cell.time)

    def curve(self, cases: dict[int, str]) -> dict[int, float]:
        return {x: self[case]["dmring"].time for x, case in cases.items()}
