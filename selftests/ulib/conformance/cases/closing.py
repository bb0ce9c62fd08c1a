# SPDX-License-Identifier: GPL-2.0-only
"""Closing confirms what was sent. A close that must not wait has a bound that would hang it."""
import errno

from cases.messages import numbers
from cases.outages import await_reconnect
from ktap import equal, has
from rig import daemon

HOUR = 3600_000


def test_closing_waits_for_the_confirmation(driver):
    source = driver.connect().subscribe("t")
    ring, impatient = driver.connect(close_timeout=HOUR), driver.connect(close_timeout=200)
    with daemon.stopped():
        ring.publish("t", count=3)
        close = ring.start_close()

        impatient.publish("other")
        impatient.start_close().fails(errno.ETIMEDOUT)
        assert close.is_running()
    close.result()
    equal(source.take(3), numbers(3))


def test_closing_reports_a_timeout(driver):
    ring = driver.connect(close_timeout=0)
    with daemon.stopped():
        ring.publish("t")
        has(ring.start_close().fails(errno.ETIMEDOUT).text, "outcome is unknown")
    ring.start("publish", topic="t").fails()


def test_closing_reports_a_loss(driver):
    early, late = driver.connect(close_timeout=HOUR), driver.connect(close_timeout=HOUR)
    with daemon.stopped():
        early.publish("t")
        late.publish("t")
        close = early.start_close()
        daemon.kill()
    has(close.fails(errno.ECONNRESET).text, "may be lost")

    daemon.start()
    await_reconnect(late)
    has(late.start_close().fails(errno.ECONNRESET).text, "may be lost")


def test_closing_reports_lost_jobs(driver):
    ring = driver.connect(send_only=True)
    jobs = driver.connect(max_requests=1).serve("s", hold=1)
    for _ in range(10):
        ring.call("s", one_way=True)
    jobs.next()

    daemon.kill()
    daemon.start()
    await_reconnect(ring)
    has(ring.start_close().fails(errno.ECONNRESET).text, "one-way requests")


def test_closing_skips_what_the_program_knows(driver):
    idle, flushed, confirmed, drained = [driver.connect(close_timeout=HOUR) for _ in range(4)]
    promised = driver.connect(close_timeout=HOUR, confirms=True)
    task = flushed.within(flushed.do("begin"))
    with daemon.stopped():
        for ring in task, drained, promised:
            ring.publish("t")
        task.start("flush", timeout=50).fails(errno.ETIMEDOUT)
        confirmed.start("publish", topic="t", confirm=True, timeout=50).fails(errno.ETIMEDOUT)
        drained.start("drain", timeout=50).fails()

        for close in [ring.start_close() for ring in (idle, flushed, confirmed, drained, promised)]:
            close.result()


def test_a_timeout_of_one_message_does_not_hide_earlier_ones(driver):
    ring = driver.connect(close_timeout=50)
    with daemon.stopped():
        ring.publish("t", "nobody has asked for this one")
        ring.start("publish", topic="t", confirm=True, timeout=50).fails(errno.ETIMEDOUT)
        ring.start_close().fails(errno.ETIMEDOUT)


def test_an_exit_without_closing_confirms_too(driver):
    processes = confirmed, lost = driver.another(), driver.another()
    rings = [process.connect(close_timeout=HOUR) for process in processes]
    rings[0].publish("t")
    confirmed.exit()

    with daemon.stopped():
        rings[1].publish("t")
        daemon.kill()
    lost.exit(int(driver.language.has_exit_hook))
    if driver.language.has_exit_hook:
        lost.logs("may be lost")
    daemon.start()
