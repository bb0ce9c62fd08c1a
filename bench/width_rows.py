# SPDX-License-Identifier: GPL-2.0-or-later
"""The rows of bench/width: each feature through each interface, and its peers"""
from collections.abc import Iterator, Sequence
from fnmatch import fnmatch
from typing import NamedTuple


class Side(NamedTuple):
    """A case of "bench/compare -h" on a transport of src/main.c or src/languages.c"""
    case: str
    transport: str


class Row(NamedTuple):
    """`name` is INTERFACE/FEATURE[/SIZE][/headers]. The row's peer is the cheapest of `peers`."""
    name: str
    ours: Side
    peers: list[Side]
    cluster: str    # Rows with the same cluster share their hosts and servers.


class Feature(NamedTuple):
    """`case` has {} for the size. With `peer_case`, the peers run that one."""
    case: str
    has_headers: bool = True
    has_sizes: bool = True
    cluster: str = "messages"
    peer_case: str = ""


# A queue group makes other publishing dearer, and etcd is never idle, so both have own clusters.
FEATURES = {
    "stream": Feature("managed3/1:2/{}/topics/1"),
    "handler": Feature("managed3/1:2/{}/topics/1"),
    "local": Feature("1:1/{}/topics/1", cluster="local"),
    "paced": Feature("managed3/1:2/{}/topics/1/poisson/1000", False, False),
    "confirmed": Feature("managed3/1:2/{}/topics/1/each-confirmed"),
    "call": Feature("managed3/rt/{}"),
    "calls": Feature("managed3/rt:64/{}"),
    # A host keeps each job until its worker has ended it. The closest in NATS is a request.
    "jobs": Feature("managed3/jobs/{}", peer_case="managed3/rt:64/{}"),
    "group": Feature("managed3/group/{}", cluster="groups"),
    "connect": Feature("managed3/connect/{}", False, False),
    "get": Feature("managedsafe3/get/{}", False, cluster="tables"),
    "put": Feature("managedsafe3/commit:1/{}", False, cluster="tables"),
    "hit": Feature("managed3/hit/{}", False, False),
    "json": Feature("managed3/1:1/{}/topics/1"),
    "pipelined": Feature("managed3/1:1/{}/topics/1", False),
    "publish": Feature("managed3/1:1/{}/topics/1/each-confirmed", False),
}
# These also get a size near the limit of all systems.
HUGE, HUGE_FEATURES = "1000000", ("json", "pipelined", "publish")
SMALL = "64"
# These rows get their limit instead of a larger size.
LARGEST = {"ringctl/jobs": "56K", "*/get": "128K", "*/put": "128K"}

# The names of the peers. Only the first kind has headers.
WITH_HEADERS = {"nats": "NATS", "nats-call": "NATS", "go-nats": "NATS", "node-nats": "NATS",
                "asyncio-nats": "NATS", "nginx": "nginx", "recv": "plain recv"}
PEERS = WITH_HEADERS | {
    "nats-connect": "NATS", "zeromq": "ZeroMQ", "zeromq-call": "ZeroMQ", "pyzmq": "ZeroMQ",
    "cyclone": "Cyclone DDS", "redis": "Redis", "redis-get": "Redis", "redis-cli": "redis-cli",
    "etcd": "etcd", "cachetools": "cachetools"}


def package(ours: str, nats: str, cache: str) -> dict[str, str]:
    features = ("stream", "confirmed", "call", "calls", "jobs", "group", "connect")
    return {**{feature: f"{ours} {nats}" for feature in features},
            "get": f"{ours} etcd", "put": f"{ours} etcd", "hit": f"{ours} {cache}"}


# For each feature: dmring's transport, and then those of its peers
C = {
    "stream": "connect zeromq redis nats", "confirmed": "connect redis nats",
    "call": "connect-call zeromq-call nats-call", "calls": "connect-call zeromq-call nats-call",
    "jobs": "connect-job nats-call", "group": "connect-job nats",
    "connect": "reconnect nats-connect", "hit": "cache redis-get",
}
INTERFACES = {
    "c": C | {"local": "connect zeromq nats", "paced": "connect zeromq cyclone nats",
              "get": "table etcd", "put": "table etcd"},
    "c++": {feature: f"c++ {sides.partition(' ')[2]}" for feature, sides in C.items()},
    "python": package("python", "asyncio-nats", "cachetools") | {
        "stream": "python pyzmq asyncio-nats", "handler": "python-handler pyzmq asyncio-nats",
        "call": "python pyzmq asyncio-nats"},
    "asyncio": package("asyncio", "asyncio-nats", "cachetools"),
    "go": package("go", "go-nats", "redis-get"),
    "node": package("node", "node-nats", "redis-get"),
    "ringctl": {"stream": "ringctl redis-cli", "call": "ringctl redis-cli",
                "jobs": "ringctl nats-call", "json": "recv-json recv"},
    "http": {"call": "http nginx", "calls": "http nginx", "publish": "http-events redis nats",
             "get": "table-http etcd", "put": "table-http etcd"},
    "redis": {"pipelined": "gateway redis", "publish": "gateway redis"},
}
# Gateways read the ring's messages, so other rows must not run beside them.
GATEWAYS = ("http", "gateway", "http-events")


def new_row(name: str, feature: Feature, transports: str, size: str, suffix: str) -> Row:
    """If no peer has headers, dmring with headers stands against the peers without."""
    ours, *peers = transports.split()
    peer_case = (feature.peer_case or feature.case).format(size)
    if able := [peer for peer in peers if suffix and peer in WITH_HEADERS]:
        peers, peer_case = able, peer_case + suffix

    return Row(name + f"/{size}" * feature.has_sizes + suffix,
               Side(feature.case.format(size) + suffix, ours),
               [Side(peer_case, peer) for peer in peers],
               ours if ours in GATEWAYS else feature.cluster)


def bytes_of(size: str) -> int:
    return int(size.rstrip("KM")) << {"K": 10, "M": 20}.get(size[-1], 0)


def possible(name: str, sizes: Sequence[str]) -> list[str]:
    limits = [limit for pattern, limit in LARGEST.items() if fnmatch(name, pattern)]
    return list(dict.fromkeys(min([size, *limits], key=bytes_of) for size in sizes))


def all_rows(sizes: Sequence[str], huge: Sequence[str]) -> Iterator[Row]:
    for interface, features in INTERFACES.items():
        for name, transports in features.items():
            feature = FEATURES[name]
            own_sizes = [*sizes, *(huge if name in HUGE_FEATURES else ())]
            own_sizes = possible(f"{interface}/{name}", own_sizes)

            for size in own_sizes if feature.has_sizes else [SMALL]:
                for suffix in ("", "/headers")[:1 + feature.has_headers]:
                    yield new_row(f"{interface}/{name}", feature, transports, size, suffix)
