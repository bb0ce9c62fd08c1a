# SPDX-License-Identifier: GPL-2.0-only
"""A worker or a sender with default options. peers.py describes its arguments and its output."""

import os
import signal
import sys
import time

import dmring


def say(*words: str) -> None:
    """One write keeps the lines of different threads apart."""
    os.write(1, f"{' '.join(words)}\n".encode())


def work(ring: dmring.Ring, service: str, ms: str, mode: str) -> None:
    def handle(data: bytes) -> None:
        nonlocal mode
        job, action = data[:64].decode().split()[:2]
        say("start", job)

        if action == "hang":
            mode = action
        while mode == "hang" and not os.path.exists(os.environ["GATE"]):
            time.sleep(0.02)
        if ms != "0":
            time.sleep(int(ms) / 1000)

        if "fail" in (action, mode):
            say("fail", job)
            raise RuntimeError("broken")
        say("end", job)
        if mode == "missing":
            raise dmring.ApplicationError("NOT_FOUND")

    signal.signal(signal.SIGTERM, lambda *_: ring.drain())
    ring.serve(service, handle)
    say("ready")
    ring.serve_forever()


def send_one(ring: dmring.Ring, name: str, kind: str, job: str) -> str:
    try:
        if kind == "publish":
            ring.publish(name, job)
        elif kind == "pipelined":
            ring.call(name, job, pipelined=True)
        else:
            ring.call(name, job, one_way=True, idempotent=kind == "idempotent")
    except OSError as error:
        print(error, file=sys.stderr)
        return "refused" if isinstance(error, dmring.CallNotExecuted) else "doubt"
    return "sent"


def send(ring: dmring.Ring, name: str, kind: str) -> None:
    say("ready")
    for line in sys.stdin:
        say(send_one(ring, name, kind, line.rstrip()), line[:line.index(" ")])

    for step, success in (ring.flush, "flushed"), (ring.close, "closed"):
        try:
            step()
        except ConnectionResetError:
            say("lost")
        else:
            say(success)


with dmring.connect("fleet") as connection:
    if sys.argv[1] == "work":
        work(connection, *sys.argv[2:])
    else:
        send(connection, *sys.argv[2:])
