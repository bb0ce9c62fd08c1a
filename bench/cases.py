# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables of Documentation/user/benchmarks.rst, and what each of their cells measures"""
from pathlib import Path
from statistics import mean
from typing import Any, NamedTuple

PAGE = Path(__file__).resolve().parents[1] / "Documentation/user/benchmarks.rst"
Run = dict[str, Any]    # one line that dmring-bench has printed


class Table(NamedTuple):
    """A cell shows the best of its column's transports that support its row's case."""
    unit: str   # "instructions", "counts" (system calls and context switches) or "time"
    rows: dict[str, str]        # the case of each row
    columns: dict[str, str]     # the comma-separated transports of each column
    ms: int = 200               # the length of a run


OURS = {"dmring": "dmring,dmring-call", "batches": "dmring-batch"}
PEERS = {"ZeroMQ": "zeromq,zeromq-call", "Redis": "redis", "NATS": "nats,nats-call"}
STREAMS = {"broadcast, 64 bytes": "1:2/64", "broadcast, 8 KiB": "1:2/8K",
           "broadcast, 64 KiB": "1:2/64K"}
REQUESTS = {"request": "rt/64", "request, 64 in flight": "rt:64/64", "request, 8 KiB": "rt/8K"}
MAIN = {"1:1": "1:1/64", "1:8": "1:8/64", "round trip": "rt/64",
        "three hosts, broadcast": "hosts3/1:2/64", "three hosts, request": "hosts3/rt/64"}


def on(ring: str, rows: dict[str, str]) -> dict[str, str]:
    return {title: f"{ring}/{case}" for title, case in rows.items()}


TABLES = {
    "local": Table("instructions", {
        "1:1, 64 bytes": "1:1/64", "1:8, 64 bytes": "1:8/64", "8:1, 64 bytes": "8:1/64",
        "1:1, 8 KiB": "1:1/8K", "1:1, 1 MiB": "1:1/1M", "round trip": "rt/64",
        "request, 64 in flight": "rt:64/64",
    }, OURS | {"Unix sockets": "seqpacket", "ZeroMQ": PEERS["ZeroMQ"], "iceoryx": "iceoryx"}, 100),
    "single": Table("instructions", {
        f"{hosts} hosts, order {order}": f"{kind}{hosts}/single/64" for hosts in (3, 8)
        for order, kind in {"fifo": "hosts", "total": "total", "safe": "safe"}.items()
    }, {"dmring": "dmring", "bare TCP": "tcp"} | PEERS),
    "hosts": Table("instructions", on("hosts3", STREAMS | {"each to all": "3:3/64"} | REQUESTS) |
                   {"request, 8 hosts": "hosts8/rt/64"},
                   OURS | {"bare TCP": "tcp", "TIPC": "tipc-call"} | PEERS),
    "encrypted": Table("instructions", on("encrypted3", STREAMS | REQUESTS),
                       {name: (OURS | PEERS)[name] for name in ("dmring", "Redis", "NATS")}),
    "connections": Table("instructions", {"one host": "rt/64", "between hosts": "hosts3/rt/64"},
                         {"attached": "dmring-attach", "connected": "dmring-connect"}, 100),
    "counts": Table("counts", MAIN | {"three hosts, single message": "hosts3/single/64"},
                    {"dmring": OURS["dmring"]} | PEERS, 60),
    "members": Table("instructions", {
        "1:1, and 4,094 send-only members": "1:1/64/send-only/4094",
        "1:1, and 4,094 idle members": "1:1/64/idle/4094",
        "1:64": "1:64/64", "1:1,023": "1:1023/64",
    }, {"batches": "dmring-batch"}, 60),
    "native": Table("time", MAIN | {"three hosts, broadcast of 64 KiB": "hosts3/1:2/64K"},
                    {"dmring": OURS["dmring"]} | PEERS),
    "tls": Table("time", on("encrypted3", {
        "to the other two, 64 bytes": "1:2/64", "to the other two, 64 KiB": "1:2/64K",
        "to all three, 64 bytes": "1:3/64", "to all three, 64 KiB": "1:3/64K", "request": "rt/64",
    }), {"dmring": OURS["dmring"], "NATS": PEERS["NATS"]}),
}
# These need no server on the real hosts.
REAL = Table("time", on("hosts3", STREAMS | REQUESTS),
             OURS | {"bare TCP": "tcp", "ZeroMQ": PEERS["ZeroMQ"]}, 500)


def cost(run: Run, unit: str) -> float:
    """Nanoseconds for each message. With icount they are instructions."""
    if "single" in run["case"]:
        # TCP acknowledges every second message, so a median would show only one kind.
        return float(mean(run["delays"]))
    # Some alternatives wait for timers, and the clock counts that idle time too.
    waits = unit == "instructions" and run["cpu_ns"] < 0.8 * run["ns"]
    return float(run["cpu_ns" if waits else "ns"] / run["messages"])
