#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Draws the chart at the start of Documentation/user/benchmarks.rst from that page's tables.

Each bar compares dmring with the best alternative in one row of a table. The tables come from
several machines, so only the figures of one row can be compared.
"""
import re
from html import escape
from math import log2
from typing import NamedTuple

from page import PAGE

FILE = PAGE.with_name("benchmarks.svg")
OWN_COLUMNS = ("case", "dmring", "event loop", "attached")

WIDTH, TOP, LINE = 860, 64, 24          # pixels
AXIS, DOUBLING = 470, 48                # the position of a tie, and the length of a factor of two
TICKS = (-3, -2, -1, 0, 1, 2, 3)        # powers of two
TIE = 1.05                              # A smaller factor counts as even.
# The chart has its own background, because an image cannot know the colour of its page.
PAPER, INK, GRID = "#ffffff", "#1f2328", "#d0d7de"
WIN, LOSS, EVEN = "#0969da", "#bc4c00", "#6e7781"


class Row(NamedTuple):
    """The first figure of each cell in the row `case` of `table`"""
    label: str
    table: str
    case: str


class Group(NamedTuple):
    title: str
    higher_is_better: bool
    rows: list[Row]


GROUPS = [
    Group("Throughput", True, [
        Row("stream to one reader", "topics", "1:1, one topic"),
        Row("stream to four readers", "topics", "1:4, one topic"),
        Row("stream to two other hosts", "topics", "to two other hosts, one topic"),
        Row("stream of 64 KiB messages to one reader", "streams", "1:1, 64 KiB"),
        Row("stream to one reader, in Python", "python", "1:1, one topic"),
        Row("calls between hosts, one at a time", "calls", "1 in flight"),
        Row("calls between hosts, 256 in flight", "calls", "256 in flight")]),
    Group("Median latency", False, [
        Row("one host, 1,000 a second", "paced-local", "Poisson, 1,000 a second"),
        Row("one host, 100,000 a second", "paced-local", "Poisson, 100,000 a second"),
        Row("one host, 200 subscribers", "subscribers", "200, at 50 a second"),
        Row("two other hosts, 1,000 a second", "paced-hosts", "1,000 a second"),
        Row("two other hosts, 100,000 a second", "paced-hosts", "100,000 a second"),
        Row("beside a stream that fills the links", "beside", "100 a second")]),
]


def figures(page: str, row: Row) -> dict[str, float]:
    """The row's figures by column, without the empty cells"""
    table = page.partition(f".. {row.table} begins\n")[2].partition(f".. {row.table} ends\n")[0]
    lines = table.strip().splitlines()
    columns = [slice(*rule.span()) for rule in re.finditer("=+", "".join(lines[:1]))]

    for line in lines[3:-1]:
        cells = {lines[1][column].strip(): line[column].strip() for column in columns}
        if cells.pop("case") == row.case:
            return {title: float(cell.split()[0].replace(",", ""))
                    for title, cell in cells.items() if cell}
    raise ValueError(f"cannot draw the chart: the table '{row.table}' has no row '{row.case}'")


def advantage(cells: dict[str, float], higher_is_better: bool) -> tuple[float, str]:
    """How many times better dmring is than the best alternative, and that alternative"""
    factors = {title: cells["dmring"] / value if higher_is_better else value / cells["dmring"]
               for title, value in cells.items() if title not in OWN_COLUMNS}
    best = min(factors, key=lambda title: factors[title])
    return factors[best], best


def text(x: float, y: float, words: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{" " if style else ""}{style}>{escape(words)}</text>'


def bar(y: int, label: str, factor: float, rival: str) -> list[str]:
    """A bar ends at the last tick, so only its caption is exact."""
    length = min(abs(log2(factor)), TICKS[-1]) * DOUBLING
    is_ahead = factor >= 1
    size = max(factor, 1 / factor)

    if size < TIE:
        colour, caption = EVEN, f"about even with {rival}"
    elif is_ahead:
        colour, caption = WIN, f"{size:.1f}× better than {rival}"
    else:
        colour, caption = LOSS, f"{size:.1f}× worse than {rival}"

    return [text(28, y, label),
            f'<rect x="{AXIS if is_ahead else AXIS - length:.1f}" y="{y - 12}" '
            f'width="{length:.1f}" height="15" fill="{colour}"/>',
            text(AXIS + (TICKS[-1] + 0.5) * DOUBLING, y, caption, f'fill="{colour}"')]


def scale(bottom: int) -> list[str]:
    parts = [text(AXIS - 10, 26, "dmring is worse", f'text-anchor="end" fill="{LOSS}"'),
             text(AXIS + 10, 26, "dmring is better", f'fill="{WIN}"')]
    for tick in TICKS:
        x = AXIS + tick * DOUBLING
        parts += [f'<path d="M{x} {TOP - 8}V{bottom}" stroke="{GRID if tick else INK}"/>',
                  text(x, TOP - 14, f"{2 ** abs(tick)}×", 'text-anchor="middle"')]
    return parts


def draw(page: str) -> str:
    """The SVG document for the text of the page"""
    parts, y = [], TOP - LINE // 2
    for group in GROUPS:
        y += LINE + 6
        parts.append(text(16, y, group.title, 'font-weight="bold"'))
        for row in group.rows:
            y += LINE
            parts += bar(y, row.label, *advantage(figures(page, row), group.higher_is_better))

    height = y + LINE
    return "\n".join([
        "<!-- SPDX-License-Identifier: GPL-2.0-only -->",
        "<!-- Generated by bench/chart.py -->",
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
        f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13" fill="{INK}">',
        f'<rect width="{WIDTH}" height="{height}" rx="6" fill="{PAPER}"/>',
        text(16, 26, "dmring and the best alternative", 'font-weight="bold" font-size="15"'),
        *scale(y + LINE // 2), *parts, "</svg>\n"])


def redraw() -> None:
    FILE.write_text(draw(PAGE.read_text("utf-8")), "utf-8")


if __name__ == "__main__":
    redraw()
