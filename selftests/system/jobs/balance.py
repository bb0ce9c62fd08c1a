# SPDX-License-Identifier: GPL-2.0-only
"""Requests avoid a server that hangs or fails, and a call that never ran says so."""

from hosts import await_jobs, hosts
from ktap import equal, note, until
from peers import (LANGUAGES, Caller, Sender, Worker, await_ready, check_once, closed_gate, logged)

JOB_LIMIT = 16
SEQUENTIAL_LIMIT = 2
LOOPS, CALL_MS = 8, 20
CONCURRENT = "python", "go", "node"


def with_a_hang(count: int) -> list[str]:
    """The worker has been fast by then."""
    return ["hang" if number == count // 2 else "ok" for number in range(count)]


def stop(workers: list[Worker]) -> None:
    for worker in workers:
        worker.stop()


def hung_worker(language: str, jobs: int) -> None:
    service, limit = f"hung-{language}", SEQUENTIAL_LIMIT if language == "c" else JOB_LIMIT
    workers = [Worker(host, language, service) for host in hosts[1:]]
    await_ready(workers)

    with closed_gate():
        sender = Sender(hosts[0], language, service, "pipelined")
        sender.feed(with_a_hang(jobs))
        sender.finish()
        until(lambda: hosts[0].counters(service)["jobs_waiting"] <= limit, service, pause=0.2)
        stranded = hosts[0].counters(service)["jobs_waiting"]
        note(f"a hung worker in {language} strands {stranded} of {jobs} jobs")
        assert stranded

    await_jobs(service)
    stop(workers)
    check_once(workers, [sender])


def hung_server(calls: int) -> None:
    """The other server is never idle."""
    workers = [Worker(host, "c", "hung", 1) for host in hosts[1:]]
    await_ready(workers)

    with closed_gate():
        caller = Caller(hosts[0], "hung", with_a_hang(calls), 200)
        until(lambda: len(caller.ids("replied")) >= calls - SEQUENTIAL_LIMIT, "the other calls")
        note(f"a hung server strands {calls - len(caller.ids('replied'))} of {calls} calls")

    caller.await_exit()
    stop(workers)
    check_once(workers, [caller])


def call_three(service: str, modes: list[str], calls: int) -> tuple[Caller, list[int]]:
    """The servers have these modes, and the first is on the caller's host. Returns their shares."""
    workers = [Worker(host, language, service, 0 if mode == "fail" else CALL_MS, mode)
               for host, language, mode in zip(hosts, CONCURRENT, modes)]
    await_ready(workers)

    caller = Caller(hosts[0], service, ["ok"] * calls, LOOPS)
    caller.await_exit()
    stop(workers)
    return caller, [len(worker.ids("start")) for worker in workers]


def broken_server(place: int, calls: int) -> None:
    modes = ["fail" if turn == place else "ok" for turn in range(len(hosts))]
    caller, _ = call_three(f"broken-{place}", modes, calls)
    failed = len(caller.ids("HandlerError"))

    note(f"a broken server on {hosts[place]} fails {failed} of {calls} calls")
    equal(len(caller.ids("replied")), calls - failed)
    assert 0 < failed < 0.15 * calls


def application_errors(modes: list[str], calls: int) -> None:
    """An avoided server would get a few dozen calls."""
    service = f"missing-{modes.count('missing')}"
    caller, shares = call_three(service, modes, calls)

    note(f"servers with the modes {modes} get {shares} of {calls} calls")
    equal(len(caller.ids("ApplicationError")),
          sum(share for share, mode in zip(shares, modes) if mode == "missing"))
    assert min(shares) > 0.15 * calls


def overload(calls: int) -> None:
    workers = [Worker(host, "c", "overload", 2) for host in hosts[1:]]
    await_ready(workers)

    caller = Caller(hosts[0], "overload", ["ok"] * calls, min(calls // 4, 8000), 0.005, 0.05, 0.5)
    caller.await_exit()
    stop(workers)

    started = set(logged(workers, "start"))
    safe, unknown = set(caller.ids("CallNotExecuted")), set(caller.ids("CallOutcomeUnknown"))
    note(f"of {calls} calls to overloaded servers, {calls - len(started)} never ran: "
         f"{len(safe)} say so, and {len(unknown - started)} have an unknown outcome")
    equal(safe & started, set())
    assert len(unknown - started) < len(safe) / 4


def hangs(jobs: int) -> None:
    for language in LANGUAGES:
        hung_worker(language, jobs)
    hung_server(max(jobs // 10, 600))


def failures(calls: int) -> None:
    for place in 0, 2:
        broken_server(place, calls)
    application_errors(["ok", "missing", "ok"], calls)
    application_errors(["missing"] * 3, calls)
