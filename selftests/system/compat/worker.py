#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""worker.py HOST NEXT PAUSE_MS: what worker.c and ledger.c do, in one Python program

It offers "python-HOST", and calls worker.c on the host NEXT. SIGUSR1 ends its publishing, calls and
commits, with the line "done"."""
import os
import signal
import sys
from functools import partial
from itertools import count

import dmring

TIMEOUT = 30


def record(line: str) -> None:
    """One write keeps the lines of two threads apart."""
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


def publish(ring: dmring.Ring, text: str) -> str:
    ring.publish("python", text, TIMEOUT, confirm=True)
    return f"confirmed {text}"


def call(ring: dmring.Ring, service: str, text: str) -> str:
    reply = ring.call(service, text, TIMEOUT)
    assert reply == text.encode(), f"the reply to {text!r} is {reply!r}"
    return f"called {text}"


def commit(table: dmring.Table, key: str) -> str:
    return f'committed {table.put(key, key)} "{key}" "{key}"'


def main(host: str, next_host: str, pause_ms: str) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    ring, table = dmring.connect("fleet"), dmring.Table("config", timeout=None)
    ring.serve(f"python-{host}", lambda data: data)
    ring.subscribe("python", lambda message: record(f"received {message.data.decode()}"),
                   on_gap=lambda _: record("gap"))

    for number in count(1):
        key = f"python-{host}/{number}"
        for step in (partial(publish, ring, f"{host} {number}"),
                     partial(call, ring, f"c-{next_host}", key), partial(commit, table, key)):
            try:
                record(step())
            except OSError as error:
                record(f"failed to {step.func.__name__}: {error}")

        if signal.sigtimedwait([signal.SIGUSR1], int(pause_ms) / 1000):
            break

    record("done")
    signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
