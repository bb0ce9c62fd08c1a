# SPDX-License-Identifier: GPL-2.0-only
"""The workers and senders in four languages, and their logs

A request is "ID ACTION [PADDING]". The action is "ok", "fail" or "hang". The last one makes its
worker hang in this and in all later requests, until the file $GATE exists.

    peer work SERVICE MS MODE
        Prints "start ID", and so many ms later "end ID" or "fail ID". With the mode "fail" or
        "hang", each request has that action. With "missing", it ends in an application error.
        SIGTERM drains the worker.
    peer send NAME KIND
        Sends each line of stdin as a "plain", "idempotent" or "pipelined" job, or does a "publish".
        Prints "sent ID", "refused ID" or "doubt ID". At the end, prints "flushed" or "lost", and
        then "closed" or "lost".

Both first print "ready".
"""

import contextlib
import itertools
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts import WORK, Host, hosts
from ktap import TIMEOUT, equal, note, until

HERE = Path(__file__).resolve().parent
GATE = WORK / "gate"
COMMANDS = {"c": [f"{HERE}/peer"], "python": [sys.executable, "-B", f"{HERE}/peer.py"],
            "go": [f"{HERE}/go/peer"], "node": ["node", f"{HERE}/peer.mjs"]}
LANGUAGES = tuple(COMMANDS)
JOB_KINDS = "plain", "idempotent", "pipelined"

serials, ids = itertools.count(), itertools.count()


class Peer:
    def __init__(self, host: Host, command: list[str]) -> None:
        self.host, self.name = host, f"{' '.join(command).replace(f'{HERE}/', '')} on {host}"
        self.out = host.dir / f"peer{next(serials)}"
        self.err = self.out.with_suffix(".err")

        with self.out.open("a") as out, self.err.open("a") as err:
            self.process = subprocess.Popen(
                [*host.enter().split(), *command], stdin=subprocess.PIPE, stdout=out, stderr=err,
                text=True, env={**os.environ, "GATE": str(GATE)})
        host.children.append(self.process)
        peers.append(self)

    def __repr__(self) -> str:
        return self.name

    def await_ready(self) -> None:
        def is_ready() -> bool:
            assert self.process.poll() in (None, 0), f"{self}: {self.errors()}"
            return self.said("ready")

        until(is_ready, self, pause=0.01)

    def said(self, line: str) -> bool:
        return f"\n{line}\n" in f"\n{self.out.read_text()}"

    def ids(self, word: str) -> list[int]:
        lines = (line.partition(" ") for line in self.out.read_text().split("\n")[:-1])
        return [int(rest) for first, _, rest in lines if first == word]

    def errors(self) -> str:
        return self.err.read_text()[-1000:]

    def await_exit(self) -> None:
        status = self.process.wait(TIMEOUT)
        assert not status, f"{self} has exited with {status}: {self.errors()}"


peers: list[Peer] = []


class Worker(Peer):
    def __init__(self, host: Host, language: str, service: str, ms: int = 0,
                 mode: str = "ok") -> None:
        super().__init__(host, [*COMMANDS[language], "work", service, str(ms), mode])

    def stop(self) -> None:
        self.process.terminate()
        self.await_exit()


class Client(Peer):
    """A peer that reads requests. Its thread feeds them, because the peer may have to wait."""

    def __init__(self, host: Host, command: list[str]) -> None:
        super().__init__(host, command)
        self.feeder = ThreadPoolExecutor(1)
        self.given: list[int] = []

    def feed(self, actions: Sequence[str], size: int = 0) -> None:
        """Each request is padded to `size` bytes."""
        def write(numbers: list[int]) -> None:
            assert self.process.stdin
            self.process.stdin.writelines(f"{number} {action} x".ljust(size, "x") + "\n"
                                          for number, action in zip(numbers, actions))
            self.process.stdin.flush()

        numbers = list(itertools.islice(ids, len(actions)))
        self.given += numbers
        self.feeder.submit(write, numbers)

    def close(self) -> None:
        assert self.process.stdin
        self.feeder.submit(self.process.stdin.close)


class Sender(Client):
    def __init__(self, host: Host, language: str, name: str, kind: str) -> None:
        super().__init__(host, [*COMMANDS[language], "send", name, kind])
        self.kind = kind

    def finish(self) -> None:
        """Each send, the flush and closing must succeed."""
        self.close()
        self.await_exit()

        sent = self.ids("sent")
        assert sent == self.given, f"{self}: {len(sent)} of {len(self.given)}: {self.errors()}"
        assert not self.said("lost"), f"{self} has reported a loss"


class Caller(Client):
    """See caller.py."""

    def __init__(self, host: Host, service: str, actions: Sequence[str], loops: int,
                 *timeouts: float) -> None:
        super().__init__(host, [sys.executable, "-B", f"{HERE}/caller.py", service,
                                *map(str, (loops, *timeouts))])
        self.feed(actions)
        self.close()


def await_ready(some: Iterable[Peer]) -> None:
    for peer in some:
        peer.await_ready()


def logged(some: Iterable[Peer], word: str) -> Counter[int]:
    """How often the peers have printed each ID after that word"""
    return Counter(number for peer in some for number in peer.ids(word))


def check_once(workers: Sequence[Worker], senders: Iterable[Client]) -> int:
    """Each request must have started and ended once. Returns their number."""
    given = Counter(number for sender in senders for number in sender.given)

    for word in "start", "end":
        got = logged(workers, word)
        equal((word, "missing", sorted(given - got), "repeated", sorted(got - given)),
              (word, "missing", [], "repeated", []))
    return len(given)


@contextlib.contextmanager
def closed_gate() -> Iterator[None]:
    GATE.unlink(missing_ok=True)
    yield
    GATE.touch()


@contextlib.contextmanager
def cleaned_up() -> Iterator[None]:
    """Ends the peers of a scenario. After a failure, it shows what they have complained about."""
    try:
        yield
    except Exception:
        for peer in peers:
            if (errors := peer.errors()) and "broken" not in errors:
                note(f"{peer}: {errors}")
        raise
    finally:
        for peer in peers:
            peer.process.kill()
            peer.process.wait()
        peers.clear()
        for host in hosts:
            host.purge()
