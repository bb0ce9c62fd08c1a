# SPDX-License-Identifier: GPL-2.0-only
"""One-way requests, and how jobs end"""
import errno

import protocol
from cases.calls import service_state
from cases.messages import ALL_BYTES, numbers
from ktap import equal, until
from protocol import MIB
from rig import ringctl

DEFAULT_LIMIT = 16
ALL = 1_000_000     # for `hold`


def send(sender, count, service="s", **options):
    calls = [sender.start_call(service, payload, **options or {"one_way": True})
             for payload in numbers(count)]
    for call in calls:
        call.result()


def await_counts(done=0, failed=0, unknown=0, waiting=0):
    wanted = {"jobs_done": done, "jobs_failed": failed, "jobs_unknown": unknown,
              "jobs_waiting": waiting}
    until(lambda: wanted.items() <= service_state("s").get("stats", {}).items(), str(wanted),
          protocol.timeout)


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

    late = driver.connect(max_requests=1).serve("s")
    done = [running.data, *late.take(59)]
    equal(list(jobs.events), [])

    drain = old.start("drain")
    assert drain.is_running()
    running.end()
    drain.result()
    old.close()

    equal(sorted(done), sorted(numbers(60)))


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


def test_a_deploy_with_default_options_shares_the_jobs_and_loses_none(driver):
    sender, old = driver.connect(), driver.connect()
    jobs = old.serve("s", hold=ALL)
    send(sender, 200)
    running = [jobs.next() for _ in range(DEFAULT_LIMIT)]

    done = driver.connect().serve("s").take(200 - DEFAULT_LIMIT)
    drain = old.start("drain")
    assert drain.is_running()
    for job in running:
        job.end()
    drain.result()
    old.close()

    equal(sorted(done + [job.data for job in running]), sorted(numbers(200)))
    await_counts(done=200)


def test_a_private_ring_has_the_default_limit_too(driver):
    driver.needs("places")
    sender, worker = driver.connect(private=True), driver.connect(private=True)
    jobs = worker.serve("s", hold=DEFAULT_LIMIT)
    worker.serve("barrier")
    send(sender, 40)
    running = [jobs.next() for _ in range(DEFAULT_LIMIT)]

    sender.call("barrier")
    equal(list(jobs.events), [])
    for job in running:
        job.end()
    equal(sorted([job.data for job in running] + jobs.take(24)), sorted(numbers(40)))


def test_jobs_at_the_default_limit_leave_room_for_calls(driver):
    sender, jobs = driver.connect(), driver.connect().serve("s", hold=DEFAULT_LIMIT)
    send(sender, DEFAULT_LIMIT)
    jobs.take(DEFAULT_LIMIT)
    equal(sender.call("s", "x").data, b"x")


def test_the_end_of_its_handler_decides_how_a_job_counts(driver):
    sender, jobs = driver.connect(), driver.connect().serve("s", hold=ALL)
    send(sender, 5)
    running = [jobs.next() for _ in range(5)]
    await_counts(waiting=5)

    running.pop().end(fail="a bug")
    running.pop().end(fail="no database", errno=errno.ECONNREFUSED)
    await_counts(failed=2, waiting=3)
    running.pop().end(fail="no such user", code="NOT_FOUND")
    await_counts(done=1, failed=2, waiting=2)
    running.pop().end(bytes(MIB + 1))
    running.pop().end()
    await_counts(done=3, failed=2)


def test_the_flush_reports_the_jobs_of_a_killed_worker(driver):
    sender, process = driver.connect(), driver.another()
    task = sender.within(sender.do("begin"))
    dying = process.connect(max_requests=4).serve("s", hold=ALL)
    send(task, 20)
    started = dying.take(4)

    process.kill()
    equal(sorted(started + driver.connect().serve("s").take(16)), sorted(numbers(20)))
    await_counts(done=16, unknown=4)
    task.start("flush").fails(errno.ECONNRESET)


def test_a_job_whose_handler_outlasts_the_connection_is_not_done(driver):
    sender, worker = driver.connect(), driver.connect(max_requests=1)
    task, jobs = sender.within(sender.do("begin")), worker.serve("s", hold=1)
    send(task, 3)
    running = jobs.next()

    worker.close()
    running.end()
    equal(sorted(driver.connect().serve("s").take(2)), [b"1", b"2"])
    await_counts(done=2, unknown=1)
    task.start("flush").fails(errno.ECONNRESET)


def test_an_idempotent_job_survives_its_worker(driver):
    sender, process = driver.connect(), driver.another()
    task, dying = sender.within(sender.do("begin")), process.connect().serve("s", hold=ALL)
    task.call("s", "plain", one_way=True, idempotent=True)
    task.call("s", "pipelined", pipelined=True, idempotent=True)
    dying.take(2)

    process.kill()
    equal(sorted(driver.connect().serve("s").take(2)), [b"pipelined", b"plain"])
    await_counts(done=2)
    task.do("flush")


def test_the_limit_of_the_connection_applies_to_each_service(driver):
    for options in {"one_way": True}, {"timeout": 3600_000}:
        client, server = driver.connect(), driver.connect(max_requests=4)
        mail, stock = server.serve("mail", hold=4), server.serve("stock", hold=4)
        calls = [client.start_call("mail", payload, **options) for payload in numbers(40)]
        held = [mail.next() for _ in range(4)]

        calls += [client.start_call("stock") for _ in range(4)]
        for request in [stock.next() for _ in range(4)]:
            request.end()
        client.call("stock")
        equal(list(mail.events), [])

        for request in held:
            request.end()
        equal(sorted([request.data for request in held] + mail.take(36)), sorted(numbers(40)))
        for call in calls:
            call.result()
        server.do("drain")


def test_a_fast_worker_that_hangs_strands_only_its_limit(driver):
    sender = driver.connect()
    for service, option, limit in ("a", 1, 1), ("b", None, DEFAULT_LIMIT):
        hung = driver.connect(max_requests=option).serve(service, skip=200, hold=ALL)
        send(sender, 400, service, pipelined=True)
        started = hung.take(200 + limit)

        rest = driver.connect().serve(service).take(200 - limit)
        equal(sorted(started + rest), sorted(numbers(400)))


def test_a_flush_waits_until_the_ring_has_taken_the_pipelined_jobs(driver):
    sender, jobs = driver.connect(), driver.connect(max_requests=1).serve("s", hold=1)
    task = sender.within(sender.do("begin"))
    task.call("s", "first", pipelined=True, headers={"a": "1"}, timeout=3600_000)
    running = jobs.next()
    equal((running.data, running.headers, running.left), (b"first", {"a": "1"}, None))

    # The ring takes 8 MiB from one sender, and the buffer has room for the rest.
    large = bytes(MIB // 4)
    count = 1
    while (call := task.start_call("s", large, pipelined=True, timeout=200)).wait().error is None:
        count += 1
        assert count < 1000, "the sender never waits"
    call.fails(errno.ETIMEDOUT, "not_executed")
    task.start("flush", timeout=50).fails(errno.ETIMEDOUT)

    last, flush = task.start_call("s", "last", pipelined=True), task.start("flush")
    assert flush.is_running()
    running.end()
    last.result()
    flush.result()
    equal(sorted(jobs.take(count)), [large] * (count - 1) + [b"last"])
    await_counts(done=count + 1)


def test_closing_waits_for_pipelined_jobs(driver):
    sender, jobs = driver.connect(), driver.connect().serve("s")
    send(sender, 100, pipelined=True)
    sender.close()
    equal(sorted(jobs.take(100)), sorted(numbers(100)))


def test_a_private_ring_takes_pipelined_jobs_also_for_the_sender_itself(driver):
    worker = driver.connect(private=True)
    jobs = worker.serve("s")
    for ring in driver.connect(private=True), worker:
        task = ring.within(ring.do("begin"))
        send(task, 100, pipelined=True)
        task.do("flush")
        equal(sorted(jobs.take(100)), sorted(numbers(100)))


def test_a_pipelined_job_cannot_go_to_each_server(driver):
    sender = driver.connect()
    driver.connect().serve("s")
    sender.start_call("s", pipelined=True, one_way=True, each=True).fails()


def test_the_flush_and_closing_report_a_refused_pipelined_job(driver):
    sender = driver.connect()
    task = sender.within(sender.do("begin"))
    task.start_call("s", bytes(MIB + 1), pipelined=True).fails(errno.EMSGSIZE, "not_executed")
    task.do("flush")

    task.call("absent", pipelined=True)
    task.start("flush").fails(errno.ECONNRESET)

    other = driver.connect()
    other.call("absent", pipelined=True)
    other.start_close().fails(errno.ECONNRESET)


def test_the_job_of_a_queue_group_has_its_topic(driver):
    ringctl("group add news s prefix orders.")
    sender, jobs = driver.connect(), driver.connect().serve("s")

    for topic in b"orders.new", "orders.grüße 100%41+".encode(), b"orders.\0\n\xff":
        sender.publish(topic, "x", headers={"a": "1"})
        job = jobs.next()
        equal((job.topic, job.data, job.headers["a"]), (topic, b"x", "1"))

    # A handler may pass its headers on to a call.
    sender.call("s", headers=job.headers)
    sender.call("s", one_way=True)
    equal([jobs.next().topic, jobs.next().topic], [b"", b""])
