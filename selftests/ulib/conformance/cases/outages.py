# SPDX-License-Identifier: GPL-2.0-only
"""A daemon that is stopped, dies or returns"""
import errno

from cases.lifetime import state_of
from ktap import equal, until
from protocol import MIB
from rig import daemon


def await_reconnect(ring):
    until(lambda: state_of(ring) == (True, True, 1), "the new connection")


def test_a_gap_comes_when_the_outage_begins(driver):
    ring = driver.connect()
    sources = ring.subscribe("t"), ring.subscribe("t", poll=True), ring.subscribe(None)

    daemon.kill()
    assert all(source.next().is_gap for source in sources)
    equal(state_of(ring), (False, False, 0))

    daemon.start()
    assert all(source.next().is_gap for source in sources)
    equal(state_of(ring), (True, True, 1))
    ring.publish("t", "back")
    ring.publish(None, "back")
    equal([source.take(1) for source in sources], [[b"back"]] * 3)


def test_an_outage_is_logged(driver):
    driver.needs("log")
    ring = driver.connect()
    ring.subscribe("t")
    driver.log.clear()

    daemon.kill()
    driver.logs("news")


def test_each_task_learns_of_its_own_loss(driver):
    ring = driver.connect(send_only=True)
    tasks = [ring.within(ring.do("begin")) for _ in range(3)]
    with daemon.stopped():
        for task in tasks:
            task.publish("t", "lost")
        daemon.kill()
    daemon.start()
    await_reconnect(ring)

    for task in tasks:
        task.start("flush").fails(errno.ECONNRESET)

    # A task that begins now has lost nothing. The connection may tell its next sender, once.
    ring.start("publish", topic="t").wait()
    task = ring.within(ring.do("begin"))
    task.publish("t", "confirmed")
    task.do("flush")


def test_a_confirmation_waits_for_the_ring(driver):
    ring = driver.connect(send_only=True)
    task = ring.within(ring.do("begin"))
    with daemon.stopped():
        ring.start("publish", topic="t", confirm=True, timeout=50).fails(errno.ETIMEDOUT)
        task.publish("t")
        task.start("flush", timeout=50).fails(errno.ETIMEDOUT)
        flush = task.start("flush")
        assert flush.is_running()
    flush.result()


def test_a_flush_reports_lost_jobs(driver):
    ring = driver.connect(send_only=True)
    jobs = driver.connect(max_requests=1).serve("s", hold=1)
    tasks = [ring.within(ring.do("begin")) for _ in range(2)]
    for task in tasks * 5:
        task.call("s", one_way=True)
    jobs.next()

    daemon.kill()
    daemon.start()
    await_reconnect(ring)
    for task in tasks:
        task.start("flush").fails(errno.ECONNRESET)


def test_calls_in_flight_and_during_an_outage(driver):
    ring, other = driver.connect(), driver.connect()
    requests = other.serve("s", hold=1)
    in_flight = ring.start_call("s")
    requests.next()

    daemon.kill()
    in_flight.fails(errno.ECONNRESET, "unknown")
    ring.start_call("s", timeout=50).fails(errno.ETIMEDOUT, "not_executed")
    publish = ring.start("publish", topic="t")
    assert publish.is_running()

    daemon.start()
    publish.result()
    await_reconnect(other)
    equal(ring.call("s", "back").data, b"back")


def test_a_stopped_daemon_blocks_no_other_task(driver):
    ring, private = driver.connect(), driver.connect(private=True)
    sender = driver.connect(send_only=True)     # those of `ring` may wait for its subscriptions
    private.serve("s")
    with daemon.stopped():
        source = ring.start("subscribe", topic="t", count=10_000, head=8)
        publish = sender.start("publish", topic="big", count=8, size=MIB)
        call = sender.start_call("absent", bytes(MIB))
        for _ in range(20):
            equal(private.call("s", "x").data, b"x")
        assert publish.is_running()

    source.result()
    publish.result()
    call.fails(errno.ESRCH)
    for topic in b"t0", b"t9999":
        # A subscription that has not waited for the daemon begins later, with a gap.
        until(lambda: ring.publish(topic) and any(e.topic == topic for e in source.events.copy()),
              f"a message of {topic}")


def test_input_over_a_limit_does_not_wait_for_the_daemon(driver):
    ring = driver.connect()
    with daemon.stopped():
        ring.start("publish", topic="big", count=8, size=MIB, timeout=50).fails(errno.ETIMEDOUT)
        ring.start("publish", topic="t", count=1, size=2 * MIB).fails(errno.EMSGSIZE)
        ring.start("publish", topic="t" * 256).fails(errno.ENAMETOOLONG)
        ring.start_call("s", bytes(MIB + 1)).fails(errno.EMSGSIZE, "not_executed")


def test_a_program_exits_while_the_daemon_is_stopped(driver):
    for closes in False, True:
        process = driver.another()
        ring = process.connect(close_timeout=50)
        ring.subscribe("t")
        ring.serve("s")

        with daemon.stopped():
            ring.publish("t", "unconfirmed")
            if closes:
                ring.start_close().fails(errno.ETIMEDOUT)
            else:
                assert ring.start("publish", topic="t", count=8, size=MIB).is_running()
            process.exit(int(driver.language.has_exit_hook and not closes))


def test_a_full_service_stays_full_through_an_outage(driver):
    driver.needs("places")
    client, server = driver.connect(), driver.connect()
    mail = server.serve("mail", hold=1, max_requests=1)
    server.serve("stock")
    lost = client.start_call("mail", "before")
    held = mail.next()

    daemon.kill()
    lost.fails(kind="unknown")
    daemon.start()
    await_reconnect(client)
    await_reconnect(server)

    client.call("mail", "after", one_way=True)
    equal(client.call("stock", "x").data, b"x")
    equal(list(mail.events), [])
    held.end("too late")
    equal(mail.take(1), [b"after"])
