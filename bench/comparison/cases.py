# SPDX-License-Identifier: GPL-2.0-or-later
"""The cases and transports to measure."""
from typing import NamedTuple

CALL = "dmring-call"
CALL_PEERS = ["tipc-call", "zeromq-call", "nats-call"]
OURS = ["dmring", "dmring-send", "dmring-poll", CALL]
ALTERNATIVES = ["seqpacket", "seqpacket-mmsg", "zeromq-ipc", "zeromq-tcp", "iceoryx",
                "iceoryx-spin", "tipc", "redis", "nats", *CALL_PEERS]
LIMIT = "tcp-relay"
TRANSPORTS = OURS + ALTERNATIVES + [LIMIT]

Plan = dict[str, list[str]]     # the transports of each case


class Headline(NamedTuple):
    """`ours` is compared with the fastest of `rivals`; `also_shown` does not affect the ratio."""
    case: str
    ours: str
    rivals: list[str]
    also_shown: list[str] = []


LOCAL = ["zeromq-ipc", "iceoryx-spin"]
NETWORK = ["zeromq-tcp", "redis", "nats", "tipc"]
OVER_TCP = ["zeromq-tcp", "zeromq-call", "redis", "nats", "nats-call"]
HEADLINES = [
    Headline("1:1/64", "dmring", LOCAL),
    Headline("1:8/64", "dmring", LOCAL, ["dmring-poll"]),
    Headline("rt/64", "dmring", ["seqpacket"], ["iceoryx-spin"]),
    Headline("rt/64", "dmring-send", ["seqpacket"]),
    Headline("rt/64", "dmring-poll", ["dmring", "dmring-send"]),
]
HOST_HEADLINES = [
    Headline("hosts/rt/64", CALL, OVER_TCP),
    Headline("hosts/rt/64", CALL, ["tipc", "tipc-call"], [LIMIT, "dmring"]),
    Headline("hosts/1:2/64", "dmring", NETWORK, [LIMIT]),
    Headline("hosts/1:2/8K", "dmring", NETWORK, [LIMIT]),
    Headline("hosts/1:2/64K", "dmring", NETWORK, [LIMIT]),
]

MATRIX = """rt/64 1:1/64 1:1/8K 1:1/64K 1:1/1M 1:8/64 8:1/64 4:4/64
    hosts/rt/64 hosts/1:2/64 hosts/1:2/8K hosts/1:2/64K hosts/1:2/1M hosts/2:1/64 hosts/3:3/64
    """.split()

# The rows and columns of "requests"
REQUESTS = {"hosts/rt/64": "one at a time", "hosts/rt:64/64": "64 in flight",
            "hosts/rt/8K": "8 KiB"}
RING_SIZES = [2, 3, 8, 16, 32]

# The rows of "encryption"
ENCRYPTION = {"1:2/64": "broadcast, 64 bytes", "1:2/8K": "broadcast, 8 KiB",
              "rt/64": "request, one at a time", "rt:64/64": "request, 64 in flight",
              "rt/8K": "request, 8 KiB"}

# The curves of "scale": the case at each point. A ring has 4,096 members at most.
ALONE = "1:1/64"
MEMBER_COUNTS = (4, 16, 64, 256, 1024, 4096)
SEND_ONLY = {2: ALONE} | {n: f"{ALONE}/send-only/{n - 2}" for n in MEMBER_COUNTS}
IDLE = {2: ALONE} | {n: f"{ALONE}/idle/{n - 2}" for n in MEMBER_COUNTS}
READERS = {n: f"1:{n - 1}/64" for n in (2, *MEMBER_COUNTS[:-1])}    # more take too long to start
SENDERS = {n: f"{n}:1/64" for n in (1, 2, 4, 8)}


def headline(rows: list[Headline]) -> Plan:
    plan: Plan = {}
    for row in rows:
        names = [*plan.get(row.case, []), row.ours, *row.rivals, *row.also_shown]
        plan[row.case] = list(dict.fromkeys(names))
    return plan


def encryption() -> Plan:
    return {f"{ring}/{case}": [CALL if is_round_trip(case) else "dmring"]
            for case in ENCRYPTION for ring in ("hosts", "encrypted")}


def dmring_alone(*curves: dict[int, str]) -> Plan:
    return {case: ["dmring"] for curve in curves for case in curve.values()}


def on_hosts(case: str) -> bool:
    return case.startswith(("hosts/", "encrypted/"))


def is_round_trip(case: str) -> bool:
    return any(part.startswith("rt") for part in case.split("/"))
