#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Formats tables, and writes them into the pages that show them.

As a command, "page.py [NAME]" formats and publishes the table on stdin, with "|" between its cells.
"""
import re
import sys
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PAGE = ROOT / "Documentation/user/benchmarks.rst"
PAGES = (PAGE, ROOT / "bench/results.rst", ROOT / "README.md")


def figure(value: float, digits: int = 3) -> str:
    """A further digit would be noise."""
    rounded = float(f"{value:.{digits}g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


def rst_table(lines: Sequence[Sequence[str]]) -> str:
    """The first line has the titles. The result is also readable on a terminal."""
    columns: list[list[str]] = []
    for title, *cells in zip(*lines):
        rule = "=" * max(map(len, (title, *cells)))
        align = str.rjust if columns else str.ljust
        columns.append([align(text, len(rule)) for text in (rule, title, rule, *cells, rule)])
    return "".join(" ".join(line).rstrip() + "\n" for line in zip(*columns))


def markdown_table(lines: Sequence[Sequence[str]]) -> str:
    rule = ["---"] * len(lines[0])
    return "".join(f"| {' | '.join(line)} |\n" for line in (lines[0], rule, *lines[1:]))


def find(page: str, name: str) -> "re.Match[str] | None":
    """The first group is the text between the comments "NAME begins" and "NAME ends"."""
    begins, ends = (rf"^(?:\.\.|<!--) {re.escape(name)} {word}\b[^\n]*\n"
                    for word in ("begins", "ends"))
    return re.search(f"{begins}(.*?){ends}", page, re.MULTILINE | re.DOTALL)


def publish(name: str, text: str) -> None:
    """Replaces that text in the page that has it."""
    for path in PAGES:
        page = path.read_text("utf-8")
        if old := find(page, name):
            path.write_text(f"{page[:old.start(1)]}\n{text}\n{page[old.end(1):]}", "utf-8")
            return
    sys.exit(f"cannot publish the table '{name}': no page has '{name} begins' and '{name} ends'")


if __name__ == "__main__":
    table = rst_table([line.split("|") for line in sys.stdin.read().splitlines()])
    print(table, end="")
    for table_name in sys.argv[1:]:
        publish(table_name, table)
