# SPDX-License-Identifier: GPL-2.0-or-later
"""Plots as plain SVG, small enough to be kept in git."""
import math
from typing import Iterable, Iterator

from . import cases
from .results import Results

BLUE, ORANGE, GREEN, GREY = "#1b6ca8", "#c0561f", "#3b8f4e", "#999"
Curves = dict[str, dict[int, float]]


class Axis:
    """Logarithmic, from pixel `begin` to `end`, with a tick at each power of `base`."""

    def __init__(self, values: list[float], base: int, begin: int, end: int) -> None:
        powers = [round(math.log(value, base), 6) for value in values]
        low = math.floor(min(powers))
        high = max(math.ceil(max(powers)), low + 1)
        self.ticks: list[float] = [base ** power for power in range(low, high + 1)]
        self.begin, self.end = begin, end

    def at(self, value: float) -> int:
        share = math.log(value / self.ticks[0], self.ticks[-1] / self.ticks[0])
        return round(self.begin + share * (self.end - self.begin))


def text(x: int, y: int, words: str, anchor: str = "start", colour: str = "#222") -> str:
    return f'<text x="{x}" y="{y + 4}" text-anchor="{anchor}" fill="{colour}">{words}</text>'


def line(points: list[tuple[int, int]], colour: str = "#ddd") -> str:
    path = " ".join(f"{x},{y}" for x, y in points)
    return f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="1.5"/>'


def dot(x: int, y: int, colour: str, title: str) -> str:
    return f'<circle cx="{x}" cy="{y}" r="4" fill="{colour}"><title>{title}</title></circle>'


def svg(width: int, height: int, parts: Iterable[str]) -> str:
    return "\n".join([
        "<!-- SPDX-License-Identifier: GPL-2.0-only -->",
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        'font-family="sans-serif" font-size="12">',
        '<rect width="100%" height="100%" fill="white"/>', *parts, "</svg>\n"])


def vertical_grid(x: Axis, top: int, bottom: int) -> Iterator[str]:
    for tick in x.ticks:
        yield line([(x.at(tick), top), (x.at(tick), bottom)])
        yield text(x.at(tick), bottom + 14, f"{tick:,}", "middle")


def case_row(results: Results, case: str, x: Axis, y: int) -> Iterator[str]:
    best, *others = results.ranked(case, cases.ALTERNATIVES)
    yield text(x.begin - 10, y, case, "end")
    yield line([(x.begin, y), (x.end, y)])
    yield text(x.end + 10, y, best.transport, colour=ORANGE)
    for cells, colour in ((others, GREY), (results.ranked(case, [cases.LIMIT]), GREEN),
                          ([best], ORANGE),
                          (results.ranked(case, ["dmring", cases.CALL]), BLUE)):
        yield from (dot(x.at(cell.rate), y, colour, cell.transport) for cell in cells)


def alternatives(results: Results) -> str:
    x = Axis([cell.rate for cells in results.values() for cell in cells.values()], 10, 120, 740)
    bottom = 40 + 24 * len(results)
    legend = {"dmring": BLUE, "best alternative": ORANGE, "other alternatives": GREY,
              "bare TCP": GREEN}
    parts = [*vertical_grid(x, 36, bottom),
             text(430, bottom + 34, "messages or round trips per second", "middle")]
    for i, (name, colour) in enumerate(legend.items()):
        parts += [dot(200 + 140 * i, 18, colour, name), text(210 + 140 * i, 18, name)]
    for i, case in enumerate(results):
        parts += case_row(results, case, x, 50 + 24 * i)
    return svg(870, bottom + 50, parts)


def panel(left: int, title: str, across: str, base: int, curves: Curves) -> Iterator[str]:
    x = Axis([n for curve in curves.values() for n in curve], base, left, left + 330)
    y = Axis([value for curve in curves.values() for value in curve.values()], 2, 280, 56)
    yield text(left, 16, title)
    yield text(left + 165, y.begin + 34, across, "middle")
    yield from vertical_grid(x, y.end, y.begin)
    for tick in y.ticks:
        yield line([(x.begin, y.at(tick)), (x.end, y.at(tick))])
        yield text(left - 8, y.at(tick), f"{tick:,}", "end")
    for i, (name, colour) in enumerate(zip(curves, (BLUE, ORANGE, GREEN))):
        points = [(x.at(n), y.at(value)) for n, value in curves[name].items()]
        yield text(left + 100 * i, 38, name, colour=colour)
        yield line(points, colour)
        yield from (dot(*point, colour, name) for point in points)


def scale(icount: Results, wall: Results) -> str:
    members = {"send-only": icount.curve(cases.SEND_ONLY), "idle": icount.curve(cases.IDLE),
               "per reader": {n: cost / (n - 1)
                              for n, cost in icount.curve(cases.READERS).items()}}
    times = {"icount": icount.curve(cases.SENDERS), "wall clock": wall.curve(cases.SENDERS)}
    speeds = {name: {n: time[1] / time[n] for n in time} for name, time in times.items()}
    return svg(870, 330, [*panel(70, "instructions per message", "members", 4, members),
                          *panel(500, "total rate, relative to one sender", "senders", 2, speeds)])
