# SPDX-License-Identifier: GPL-2.0-or-later
"""Ends that feed ringctl or redis-cli through a pipe, and check what they print.

A command gives the same headers to all its messages. The systems "recv" and "recv-json" measure
only the receiver, so their sender is the Python package. So is the server of "ringctl call".
"""
import fcntl
import json
import subprocess
import time
from collections.abc import Iterator
from importlib import import_module
from itertools import cycle, islice
from typing import Any

from workload import (ADDRESS, DISTINCT, ECHO, IN_FLIGHT, IS_SENDER, MESSAGES, PROBE_PAUSE, SERVICE,
                      STEMS, SYSTEM, TOPIC, WORK, End, check, echo)

HEADERS = MESSAGES[0][1] or {}
MESSAGES[:] = [(data, HEADERS) for data, _ in MESSAGES]
PAYLOADS = [data for data, _ in MESSAGES]
HEADER_WORDS = [word for name, value in HEADERS.items() for word in ("header", f"{name}:{value}")]
SOURCE = ["service", SERVICE] if WORK == "jobs" else ["topic", TOPIC]
REDIS_CLI = ["redis-cli", "-h", ADDRESS, "--raw"]
PIPE_BYTES = 1 << 20


class Tool(End):
    """For each message, it writes one of `inputs` and expects one of `outputs`."""

    def __init__(self, command: list[str], inputs: list[bytes], outputs: list[bytes]) -> None:
        super().__init__()
        self.command = command
        self.inputs, self.outputs = cycle(inputs), cycle(outputs)
        self.batch = 1 if IN_FLIGHT else max(PIPE_BYTES // 16 // len(PAYLOADS[0]), 1)

    def open(self) -> None:
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.process.stdin and self.process.stdout
        self.stdin, self.stdout = self.process.stdin, self.process.stdout

        # Otherwise the tool would mostly wait for this slower process.
        for pipe in self.stdin, self.stdout:
            fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, PIPE_BYTES)

    def batches(self, count: int) -> Iterator[int]:
        return (min(self.batch, count - done) for done in range(0, count, self.batch))

    def round(self, count: int) -> None:
        for batch in self.batches(count):
            if text := b"".join(islice(self.inputs, batch)):
                self.stdin.write(text)
                self.stdin.flush()

            expected = b"".join(islice(self.outputs, batch))
            check(self.stdout.read(len(expected)), None, (expected, None))

    def close(self) -> None:
        self.stdin.close()
        if not IS_SENDER:
            self.process.terminate()
        self.process.wait()


def await_listed(noun: str, name: str) -> None:
    """Waits until this host has the subscription or the service."""
    while name.encode() not in subprocess.check_output(["ctl/ringctl", noun, "show", ADDRESS]):
        time.sleep(PROBE_PAUSE)


class Recv(Tool):
    def open(self) -> None:
        super().open()
        await_listed(*SOURCE)


class Client(Tool):
    def connect(self) -> None:
        await_listed("service", ECHO if IN_FLIGHT else SERVICE)


class RedisSubscriber(Tool):
    def open(self) -> None:
        super().open()
        assert [self.stdout.readline() for _ in range(3)][0] == b"subscribe\n"


class Package(End):
    def open(self) -> None:
        self.ring: Any = import_module("dmring").connect(ADDRESS)
        if IN_FLIGHT:
            self.ring.serve(ECHO, lambda request: echo(request.data, request.headers), request=True)

    def round(self, count: int) -> None:
        for data, headers in self.take(0 if IN_FLIGHT else count):
            self.ring.publish(TOPIC, data, headers=headers)

    def close(self) -> None:
        self.ring.close()


class Idle(End):
    """Redis itself answers ECHO."""

    def round(self, count: int) -> None:
        pass


def lines(form: bytes) -> list[bytes]:
    return [form % data for data in PAYLOADS]


def json_line(data: bytes) -> bytes:
    """Parsing each line would make this reader slower than that of plain output."""
    headers = [{"name": name, "value": value} for name, value in HEADERS.items()]
    message = {"topic": TOPIC, "headers": headers, "data": data.decode()}
    return json.dumps(message, separators=(",", ":")).encode() + b"\n"


def redis_end() -> End:
    none = [b""] * DISTINCT
    if IN_FLIGHT:
        return Tool(REDIS_CLI, lines(b"ECHO '%s'\n"), lines(b"%s\n")) if IS_SENDER else Idle()

    topic = TOPIC.encode()
    if not IS_SENDER:
        return RedisSubscriber([*REDIS_CLI, "subscribe", TOPIC], none,
                               lines(b"message\n" + topic + b"\n%s\n"))

    head = b"*3\r\n$7\r\nPUBLISH\r\n$%d\r\n%s\r\n$%d\r\n" % (len(topic), topic, len(PAYLOADS[0]))
    return Tool([*REDIS_CLI, "--pipe"], lines(head + b"%s\r\n"), none)


def ringctl_end() -> End:
    none, plain = [b""] * DISTINCT, lines(b"%s\n")
    if IN_FLIGHT:
        call = ["ctl/ringctl", "call", ADDRESS, "service", ECHO, *HEADER_WORDS]
        return Client(call, plain, plain) if IS_SENDER else Package()
    if IS_SENDER and SYSTEM != "ringctl":
        return Package()
    if IS_SENDER:
        send = ["ctl/ringctl", "send", ADDRESS, *SOURCE, *HEADER_WORDS]
        return (Client if WORK == "jobs" else Tool)(send, plain, none)

    recv = ["ctl/ringctl", "recv", ADDRESS, *SOURCE]
    if SYSTEM == "recv-json":
        return Recv([*recv, "json"], none, list(map(json_line, PAYLOADS)))
    if not STEMS:
        return Recv(recv, none, plain)

    text = "".join(f"{name}: {value}\n" for name, value in HEADERS.items()).encode()
    return Recv([*recv, "headers"], none, lines(text + b"\n%s\n"))


def new_end() -> End:
    return redis_end() if SYSTEM == "redis-cli" else ringctl_end()
