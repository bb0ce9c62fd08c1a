# SPDX-License-Identifier: GPL-2.0-only
"""The lasting troubles, of which a chaos run keeps one in the background of its faults

A trouble outlasts the restarts of its host. Only a slow disk or CPU makes that host sick.
"""

import math
import signal
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from random import Random

import checks
import cluster
import network
import testbed
from cluster import HISTORY, MEMORY_S, SYNC_DELAY, SupervisedHost, event, now
from ktap import ROOT, until

PERIOD_S = 0.1  # the default of a cgroup's cpu.max
STREAM_PAUSE_S = 0.03  # gives 2 MiB/s, which fill a reader's backlog and the log in 10 s


@contextmanager
def slow_disk(host: SupervisedHost, sync_ms: int) -> Iterator[None]:
    with host.sick(MEMORY_S):
        host.usual_sync_ms = sync_ms
        host.set_hardware(SYNC_DELAY, sync_ms)
        yield
        host.usual_sync_ms = 0
        host.set_hardware(SYNC_DELAY, 0)


@contextmanager
def stream_end(host: SupervisedHost, role: str, pause: float) -> Iterator[None]:
    with host.lock:
        host.extras[role] = (f"{cluster.PYTHON} {ROOT}/selftests/system/chaos/stream.py "
                             f"{role} {pause} >>{HISTORY}/stream")
    yield
    with host.lock:
        del host.extras[role]
        host.stop(role)


@contextmanager
def stream(reader: SupervisedHost, send_pause: float, read_pause: float) -> Iterator[None]:
    def count(kind: str) -> int:
        return len(list(checks.records("stream", kind)))

    sender = next(host for host in cluster.hosts if host is not reader)
    with stream_end(reader, "subscribe", read_pause), stream_end(sender, "publish", send_pause):
        until(lambda: count("got"), "the first message of the stream", pause=0.5)
        yield

    checks.operations["messages of the stream"] = count("got")
    checks.operations["gaps in the stream"] = count("gap")


@contextmanager
def slow_reader(host: SupervisedHost, pause_ms: int) -> Iterator[None]:
    with stream(host, STREAM_PAUSE_S, pause_ms / 1000):
        yield


@contextmanager
def bulk_stream(host: SupervisedHost, mbit: int) -> Iterator[None]:
    """The stream saturates the links instead of the test machine's CPUs."""
    network.limit_rate(mbit)
    with stream(host, 0, 0):
        yield
    network.limit_rate(0)


@contextmanager
def blocked_log(host: SupervisedHost, detail: str) -> Iterator[None]:
    host.log_late_until = math.inf
    host.log_is_read.clear()
    yield
    host.log_is_read.set()
    host.log_late_until = now() + cluster.REACTION_S


def throttle(host: SupervisedHost, percent: int, is_over: threading.Event) -> None:
    """Does what cpu.max does to a busy cgroup. A user namespace cannot set that limit."""
    while not is_over.is_set():
        pids = set(host.pids())
        for _ in range(10):
            testbed.send_signal(pids, signal.SIGSTOP)
            time.sleep(PERIOD_S * (100 - percent) / 100)

            with cluster.signal_lock:
                testbed.send_signal(pids - cluster.paused, signal.SIGCONT)
            time.sleep(PERIOD_S * percent / 100)


@contextmanager
def throttled_cpu(host: SupervisedHost, percent: int) -> Iterator[None]:
    is_over = threading.Event()
    with host.sick(MEMORY_S), ThreadPoolExecutor() as threads:
        throttling = threads.submit(throttle, host, percent, is_over)
        try:
            yield
        finally:
            is_over.set()
        throttling.result()


# Each trouble, with the values from which its detail is drawn
TROUBLES = [(slow_disk, [350, 600, 100, 2000]), (slow_reader, [200, 800]), (blocked_log, [""]),
            (bulk_stream, [10]), (throttled_cpu, [20, 50])]


class Background:
    """Consecutive seeds take the troubles in turn. Each start draws a new host and detail."""

    def __init__(self, seed: int) -> None:
        self.trouble, self.details = TROUBLES[(seed - 1) % len(TROUBLES)]
        self.random, self.repairs = Random(f"{seed} trouble"), ExitStack()

    def start(self) -> None:
        """It spares the last host, which the operator may remove."""
        host, detail = self.random.choice(cluster.hosts[:-1]), self.random.choice(self.details)
        name = f"{self.trouble.__name__} {detail}".rstrip() + f" on {host}"

        event(f"TROUBLE {name}")
        self.repairs.callback(event, f"REPAIRED {name}")
        self.repairs.enter_context(self.trouble(host, detail))

    def stop(self) -> None:
        self.repairs.close()
