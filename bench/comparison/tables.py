# SPDX-License-Identifier: GPL-2.0-or-later
"""Result tables in reStructuredText, which is also readable on a terminal."""
import re

from . import cases
from .results import Cell, Results


def figure(value: float) -> str:
    """Three digits: the fourth would be noise."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:#.3g}"


def table(head: list[str], rows: list[list[str]]) -> str:
    columns = []
    for title, *cells in zip(head, *rows):
        width = max(map(len, [title, *cells]))
        numeric = all(re.fullmatch(r"[-+\d,. %]*(µs|/s)?", cell) for cell in cells)
        align, rule = str.rjust if numeric else str.ljust, "=" * width
        columns.append([align(text, width) for text in (rule, title, rule, *cells, rule)])
    return "".join(" ".join(line).rstrip() + "\n" for line in zip(*columns))


def speed(cell: Cell) -> str:
    if cases.is_round_trip(cell.case):
        return f"{figure(cell.time / 1e3)} µs"
    return f"{figure(cell.rate)}/s"


def named(cells: list[Cell]) -> str:
    return ", ".join(f"{cell.transport} {speed(cell)}" for cell in cells)


def microseconds(cell: Cell) -> list[str]:
    return ["" if ns is None else figure(ns / 1e3) for ns in (*cell.delays, cell.cpu)]


def runs_note(results: Results) -> str:
    runs = min(cell.runs for cells in results.values() for cell in cells.values())
    failed = "".join(f" {name} failed in {case}." for case, name in results.failed)
    return f"\nRuns for each figure: {runs}.{failed}\n"


def headline(results: Results, headlines: list[cases.Headline]) -> str:
    rows = []
    for row in headlines:
        ours = results[row.case][row.ours]
        best, *others = results.ranked(row.case, row.rivals)
        rows.append([row.case, named([ours]), named([best]), figure(best.time / ours.time),
                     named(others + results.ranked(row.case, row.also_shown))])
    return table(["case", "dmring", "compared with", "ratio", "others"], rows)


def summary_row(results: Results, case: str, transport: str) -> list[str]:
    ours, rivals = results[case][transport], results.ranked(case, cases.ALTERNATIVES)
    faster = sum(rival.time < ours.time for rival in rivals)
    limit = results[case].get(cases.LIMIT)
    return [case + ", request" * (transport == cases.CALL),
            speed(ours), speed(limit) if limit else "",
            named(rivals[:1]), figure(rivals[0].time / ours.time),
            f"**{faster} of {len(rivals)}**" if faster else "none"]


def summary(results: Results) -> str:
    head = ["case", "dmring", "bare TCP", "best alternative", "ratio", "slower than"]
    return table(head, [summary_row(results, case, transport) for case in cases.MATRIX
                        for transport in ("dmring", cases.CALL) if transport in results[case]])


def details(results: Results) -> str:
    rows = [[case, cell.transport, speed(cell), f"{cell.spread * 100:.0f}", *microseconds(cell)]
            for case in results for cell in results.ranked(case, cases.TRANSPORTS)]
    return table(["case", "transport", "speed", "spread", "p50", "p99", "p99.9", "CPU"], rows)


def members(icount: Results) -> str:
    readers = icount.curve(cases.READERS)
    send_only, idle = icount.curve(cases.SEND_ONLY), icount.curve(cases.IDLE)
    alone = icount[cases.ALONE]["dmring"].time
    rows = [[f"{n:,}", *(f"{(c[n] / alone - 1) * 100:+.1f} %" for c in (send_only, idle)),
             *(figure(readers[n] / by) if n in readers else "" for by in (1, n - 1))] for n in idle]
    return table(["members", "send-only", "idle", "reading", "per reader"], rows)


def senders(icount: Results) -> str:
    rows = [[str(n), figure(cost)] for n, cost in icount.curve(cases.SENDERS).items()]
    return table(["senders", "instructions"], rows)


def instructions(cell: Cell) -> float:
    """Some alternatives wait for timers, and the clock counts that idle time too."""
    return min(cell.time, cell.cpu) if cell.transport in cases.ALTERNATIVES else cell.time


def requests_row(results: Results, transport: str, hosts: int) -> list[str]:
    """Each cost is followed by its ratio to bare TCP in the same run."""
    row = [transport, str(hosts)]
    for case in cases.REQUESTS:
        cell, limit = (results.get(case, {}).get(name) for name in (transport, cases.LIMIT))
        row += [figure(instructions(cell)) if cell else "",
                f"{instructions(cell) / limit.time:.2f}" if cell and limit else ""]
    return row


def requests(runs: list[tuple[int, Results]]) -> str:
    """`runs` has the results for each ring size. Only dmring gets a row for every size."""
    rows: dict[tuple[str, int], list[str]] = {}
    for name in [cases.LIMIT, *cases.OURS, *cases.ALTERNATIVES]:
        for hosts, results in runs:
            if any(name in cells for cells in results.values()):
                rows.setdefault((name, hosts * (name in cases.OURS)),
                                requests_row(results, name, hosts))
    titles = [text for title in cases.REQUESTS.values() for text in (title, "ratio")]
    return table(["transport", "hosts", *titles], list(rows.values()))


def encryption(results: Results) -> str:
    rows = []
    for case, title in cases.ENCRYPTION.items():
        plain, encrypted = (results.ranked(f"{ring}/{case}", cases.OURS)[0].time
                            for ring in ("hosts", "encrypted"))
        rows.append([title, figure(plain), figure(encrypted), f"{encrypted / plain:.2f}"])
    return table(["case", "insecure", "encrypted", "ratio"], rows)
