# SPDX-License-Identifier: GPL-2.0-only
"""One-way requests"""
import errno

from cases.messages import ALL_BYTES, numbers
from ktap import equal, until
from protocol import MIB


def test_an_ordinary_server_takes_a_one_way_request(driver):
    client, requests = driver.connect(), driver.connect().serve("s", hold=1)

    # The call ends before the handler does, and its timeout is no deadline of the job.
    client.call("s", "job", one_way=True, headers={"a": "1"}, timeout=3600_000)
    job = requests.next()
    equal((job.data, job.headers, job.left), (b"job", {"a": "1"}, None))

    job.end("a reply that nobody wants")
    equal(client.call("s", "goes on").data, b"goes on")


def test_a_one_way_request_without_a_server_is_not_executed(driver):
    driver.connect().start_call("absent", one_way=True).fails(errno.ESRCH, "not_executed")


def test_a_large_one_way_request_reaches_each_server(driver):
    client = driver.connect()
    servers = [driver.connect().serve("s") for _ in range(2)]
    for payload in b"", bytes(61441), ALL_BYTES * (MIB // 256):
        client.call("s", payload, one_way=True, each=True)
        equal([server.take(1) for server in servers], [[payload]] * 2)


def test_the_queue_is_shared_and_survives_a_deploy(driver):
    sender, old = driver.connect(), driver.connect(max_requests=1)
    jobs = old.serve("s", hold=1)
    for payload in numbers(60):
        sender.call("s", payload, one_way=True)
    sender.close()
    running = jobs.next()

    # A new worker takes the queued jobs, except for the few that the old one has fetched.
    late = driver.connect(max_requests=1).serve("s")
    done = [running.data, *late.take(55)]
    equal(list(jobs.events), [])

    drain = old.start("drain")
    assert drain.is_running()
    running.end()
    drain.result()
    old.close()

    until(lambda: len(done) + len(jobs.events) + len(late.events) >= 60, "the last jobs")
    equal(sorted(done + [job.data for job in (*jobs.events, *late.events)]), sorted(numbers(60)))


def test_a_deploy_of_the_only_worker_loses_no_job(driver):
    sender, old = driver.connect(), driver.connect(max_requests=1)
    jobs = old.serve("s", hold=1)
    for payload in numbers(30):
        sender.call("s", payload, one_way=True)
    running = jobs.next()

    drain = old.start("drain")
    assert drain.is_running()
    running.end()
    drain.result()
    old.close()

    # On a slow machine, the drain leaves some jobs to the successor.
    done = [running.data, *(job.data for job in jobs.events)]
    done += driver.connect().serve("s").take(30 - len(done))
    equal(sorted(done), sorted(numbers(30)))
