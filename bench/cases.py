# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables of bench/compare, and what each of their cells measures"""
from statistics import mean
from typing import Any, NamedTuple

Run = dict[str, Any]    # one line that dmring-bench has printed

NATIVE_UNITS = {
    "time": "µs for each message",
    "work": "µs of CPU time for each",
    "rate": "thousands a second",
    "latency": "median latency / 99th percentile / CPU time for each message, in µs",
    "reads": "mean / 99th percentile, in µs",
    "delay": "median latency / 99th percentile, in ms",
    "cpu": "thousands of messages a second / µs of CPU time for each",
    "all": "µs of CPU time for each message / thousands a second / median latency / "
               "99th percentile, in µs",
    "hops": "link delays: the median / the first message",
    "tail": "link delays: the median / the 99th percentile",
    "bandwidth": "MB/s",
    "percent": "% of a core",
    "memory": "MiB",
}
UNITS = NATIVE_UNITS | {    # These are measured with the module, in a guest.
    "instructions": "instructions for each message",
    "counts": "system calls / context switches for each message",
    "module-memory": "MiB",
}


class Table(NamedTuple):
    """A cell shows the best of its column's transports that support its row's case."""
    unit: str                   # a key of UNITS
    rows: dict[str, str]        # the case of each row
    columns: dict[str, str]     # the comma-separated transports of each column
    ms: int = 200               # the length of a run
    program: str = "bench/dmring-compare"   # or a script with the same arguments and output
    delay: str = ""             # of the network in each direction (ms)
    runs: int = 7               # for each median of a native table


STORES = "bench/stores"
CONNECTED = {"dmring": "connect,connect-call"}
ATTACHED = {"attached": "dmring,dmring-call"}
OURS = CONNECTED | ATTACHED | {"batches": "dmring-batch"}
STYLES = {"dmring": "connect", "event loop": "epoll", "attached": "dmring"}
CALLS = {"dmring": "connect-call", "event loop": "epoll-call"}
ZEROMQ = {"ZeroMQ": "zeromq"}
PEERS = {"ZeroMQ": "zeromq,zeromq-call", "Redis": "redis", "NATS": "nats,nats-call"}
STREAMS = {"broadcast, 64 bytes": "1:2/64", "broadcast, 8 KiB": "1:2/8K",
           "broadcast, 64 KiB": "1:2/64K"}
REQUESTS = {"request": "rt/64", "request, 64 in flight": "rt:64/64", "request, 8 KiB": "rt/8K"}
MAIN = {"1:1": "1:1/64", "1:8": "1:8/64", "round trip": "rt/64",
        "three hosts, broadcast": "hosts3/1:2/64", "three hosts, request": "hosts3/rt/64"}
BROKERLESS = STYLES | ZEROMQ | {"Zenoh": "zenoh", "Cyclone DDS": "cyclone"}
NATS = {"NATS": "nats"}
PATHS = {"1:1": "1:1", "1:4": "1:4", "to two other hosts": "managed3/1:2"}
SIZES = {"64 bytes": "64", "1 KiB": "1K", "64 KiB": "64K"}
TOPICS = {"one topic": "64/topics/1", "1,000 topics": "64/topics/1000"}
MEMBERS = {state: f"memory/{state}" for state in ("attached", "connected", "subscribed")}


def on(ring: str, rows: dict[str, str]) -> dict[str, str]:
    return {title: f"{ring}/{case}" for title, case in rows.items()}


def combine(first: dict[str, str], second: dict[str, str]) -> dict[str, str]:
    return {f"{a}, {b}": f"{first[a]}/{second[b]}" for a in first for b in second}


def rates(*numbers: int) -> dict[str, str]:
    return {f"{rate:,} a second": str(rate) for rate in numbers}


RATES = rates(100, 1000, 10_000, 100_000)
PACED_HOSTS = "managed3/1:2/64/topics/1/poisson"
PACED_LOCAL = on("1:1/64/topics/1", {"Poisson": "poisson", "even": "even"})
LANGUAGES = {language: {"dmring": language, "NATS cluster": f"{language}-nats"}
             for language in ("go", "node")}
LANGUAGE_CASES = on("managed3", {
    "stream": "1:2/64/topics/1", "64 concurrent calls": "rt:64/64", "single calls": "rt/64",
    "paced messages": "1:2/64/topics/1/even/1000"})

# Host 1 is the sequencer, so host 2 has the longest way to it round the ring.
LINK_MS = "10"
HOPS = {f"{hosts} hosts, {title}": f"managed{order}{hosts}/1:{hosts - 1}/64/from/2/{end}"
        for hosts in (8, 32) for title, order, end in (
            ("fifo", "", "lone"), ("total", "total", "lone"), ("safe", "safe", "lone"),
            ("fifo, confirmed", "", "confirmed"), ("total, confirmed", "total", "confirmed"))}
HEALTHY = "1:3/64/poisson/100/from/2"   # to hosts 4, 5 and 1
LOSS = combine({"fifo": "managed5", "total": "managedtotal5"},
               {"no loss": HEALTHY, "5 % loss": f"{HEALTHY}/lossy/3"})

ROUND_TRIPS = {f"round trip of {2 * ms} ms": f"delay/{ms}" for ms in (1, 10, 25)}

TABLES = {
    "topics": Table("cpu", combine(PATHS, TOPICS), BROKERLESS | NATS, 100),
    "paced-hosts": Table("latency", on(PACED_HOSTS, RATES), BROKERLESS | NATS),
    "paced-local": Table("latency", combine(PACED_LOCAL, RATES), BROKERLESS, 150),
    "even": Table("latency", {"20,000 a second": "1:1/64/even/20000"},
                  STYLES | ZEROMQ | {"bare TCP": "tcp"}),
    "subscribers": Table("latency", {
        "20, at 500 a second": "1:20/64/topics/1/poisson/500",
        "200, at 50 a second": "1:200/64/topics/1/poisson/50",
    }, STYLES | ZEROMQ | NATS, 400),
    "calls": Table("cpu", on("managed3", {
        "1 in flight": "rt/1K", "32 in flight": "rt:32/1K", "256 in flight": "rt:256/1K",
    }), CALLS | {"attached": "dmring-call", "ZeroMQ": "zeromq-call", "NATS": "nats-call,nats-asap"},
        400),
    "beside": Table("delay", {"100 a second": "managed5/1:1/64/topics/1/poisson/100/from/4"},
                    {"dmring": "connect"} | NATS, 1000, "bench/beside", delay="0.5"),
    "delayed": Table("latency", on(PACED_HOSTS, rates(100, 1000, 10_000)),
                     STYLES | ZEROMQ | NATS, delay="0.5"),
    "hops": Table("hops", HOPS, ATTACHED | NATS, delay=LINK_MS, runs=1),
    "hops-commits": Table("hops", {
        f"{hosts} hosts": f"managedsafe{hosts}/commit:1/64/from/2/lone" for hosts in (8, 32)
    }, {"dmring": "table"}, delay=LINK_MS, runs=1),
    "loss": Table("tail", LOSS, CONNECTED, 6000, delay=LINK_MS, runs=1),
    "window": Table("bandwidth", {
        f"{hosts} hosts": f"managed{hosts}/1:{hosts - 1}/16K/from/2" for hosts in (8, 16)
    }, ATTACHED, 4000, delay=LINK_MS),
    "large-calls": Table("all", on("managed2/rt/1M", ROUND_TRIPS),
                         {"dmring": "connect-call", "bare TCP": "tcp", "NATS": "nats-call"}, 600,
                         delay="1"),
    "many-calls": Table("all", on("managed2/rt:64/16K", ROUND_TRIPS),
                        {"dmring": "connect-call", "NATS": "nats-call"}, 600, delay="1"),
    "calls-beside": Table("latency", {"64 bytes": "managed2/rt/64"},
                          {"dmring": "connect-call", "NATS": "nats-call"}, 1000, "bench/beside",
                          delay="0.5"),
    "streams": Table("rate", combine(PATHS, SIZES), BROKERLESS, 100),
    "native": Table("time", MAIN | {"three hosts, broadcast of 64 KiB": "hosts3/1:2/64K"},
                    CONNECTED | ATTACHED | PEERS, 100),
    "tls": Table("time", on("encrypted3", {
        "to the other two, 64 bytes": "1:2/64", "to the other two, 64 KiB": "1:2/64K",
        "to all three, 64 bytes": "1:3/64", "to all three, 64 KiB": "1:3/64K", "request": "rt/64",
    }), CONNECTED | ATTACHED | {"NATS": PEERS["NATS"]}, 100),
    **{name: Table("all", LANGUAGE_CASES, columns, 800) for name, columns in LANGUAGES.items()},
    "idle": Table("percent", {
        "2 rings": "managed3/cpu/2", "2 rings with TLS": "encrypted3/cpu/2",
        "50 rings": "managed3/cpu/50", "200 blocking subscribers": "subscribers/blocking",
        "200 subscribers in event loops": "subscribers/epoll",
    }, {name: name for name in ("dmring-host", "ringd", "together")}, 1000, "bench/idle"),
    "memory": Table("memory", MEMBERS, {"dmring-host": "dmring"}, program="bench/idle"),
    "reads": Table("reads", on("managedsafe3", {
        "no commits": "read", "commits to 1,000 keys": "read:1000", "commits to one key": "read:1",
    }), {"C": "table", "C, local reads": "table-local", "Python": "table-python",
         "HTTP": "table-http", "etcd": "etcd"}, 1500, STORES, runs=3),
    "commits": Table("rate", on("managedsafe3", {
        "put, 1 client": "put:1", "put, 32 clients": "put:32",
        "update, 1 client": "update:1", "update, 32 clients": "update:32",
    }), {"dmring": "table", "release 1.4": "table-released", "etcd": "etcd"}, 700, STORES),
    "redis": Table("rate", {
        "1 x 1": "1x1", "1 x 64": "1x64", "1 x 1,024": "1x1024", "50 x 16": "50x16",
    }, {"Redis": "redis", "gateway": "gateway"}, 250, "bench/redis"),

    "module-topics": Table("instructions",
                           combine(PATHS | {"to two other hosts": "hosts3/1:2"}, TOPICS),
                           STYLES | ZEROMQ, 100),
    "local": Table("instructions", {
        "1:1, 64 bytes": "1:1/64", "1:8, 64 bytes": "1:8/64", "8:1, 64 bytes": "8:1/64",
        "1:1, 8 KiB": "1:1/8K", "1:1, 1 MiB": "1:1/1M", "round trip": "rt/64",
        "request, 64 in flight": "rt:64/64",
    }, OURS | {"Unix sockets": "seqpacket", "ZeroMQ": PEERS["ZeroMQ"], "iceoryx": "iceoryx"}, 100),
    "single": Table("instructions", {
        f"{hosts} hosts, order {order}": f"{kind}{hosts}/single/64" for hosts in (3, 8)
        for order, kind in {"fifo": "hosts", "total": "total", "safe": "safe"}.items()
    }, STYLES | {"bare TCP": "tcp"} | PEERS),
    "hosts": Table("instructions", on("hosts3", STREAMS | {"each to all": "3:3/64"} | REQUESTS) |
                   {"request, 8 hosts": "hosts8/rt/64"},
                   OURS | {"bare TCP": "tcp", "TIPC": "tipc-call"} | PEERS),
    "encrypted": Table("instructions", on("encrypted3", STREAMS | REQUESTS),
                       {name: (OURS | PEERS)[name] for name in ("attached", "Redis", "NATS")}),
    "connections": Table("instructions", {"one host": "rt/64", "between hosts": "hosts3/rt/64"},
                         CALLS | {"attached": "dmring-attach"}, 100),
    "counts": Table("counts", MAIN | {"three hosts, single message": "hosts3/single/64"},
                    ATTACHED | PEERS, 60),
    "members": Table("instructions", {
        "1:1, and 4,094 send-only members": "1:1/64/send-only/4094",
        "1:1, and 4,094 idle members": "1:1/64/idle/4094",
        "1:64": "1:64/64", "1:1,023": "1:1023/64",
    }, {"batches": "dmring-batch"}, 60),
    "module-memory": Table("module-memory", MEMBERS, {"module": "dmring"}, program="bench/idle"),
}
GROUPS = {"all-native": [name for name in TABLES if TABLES[name].unit in NATIVE_UNITS],
          "languages": list(LANGUAGES),
          "long-calls": ["large-calls", "many-calls", "calls-beside"],
          "tables": ["reads", "commits"],
          "long-links": [name for name in TABLES if TABLES[name].delay == LINK_MS],
          "all-module": [name for name in TABLES if TABLES[name].unit not in NATIVE_UNITS]}
# These need no server on the real hosts.
REAL = Table("time", on("hosts3", STREAMS | REQUESTS),
             OURS | {"bare TCP": "tcp", "ZeroMQ": PEERS["ZeroMQ"]}, 500)


def cpu_us(run: Run) -> float:
    return float(run["cpu_ns"] / run["messages"] / 1000)


def cost(run: Run, unit: str) -> float:
    """Nanoseconds for each message. With icount they are instructions."""
    if "single" in run["case"]:
        # TCP acknowledges every second message, so a median would show only one kind.
        return float(mean(run["delays"]))
    if unit == "work":
        return float(run["cpu_ns"] / run["messages"])
    # Some alternatives wait for timers, and the clock counts that idle time too.
    waits = unit == "instructions" and run["cpu_ns"] < 0.8 * run["ns"]
    return float(run["cpu_ns" if waits else "ns"] / run["messages"])
