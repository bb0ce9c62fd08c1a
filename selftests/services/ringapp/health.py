# SPDX-License-Identifier: GPL-2.0-only
"""Readiness and health checks. ../functions/deploys.py has them with real servers."""

import socket
import time

import mock
import rig
from ktap import TIMEOUT, equal, has, until
from relays import EVENTS
from services import OK


def start_instances(w, name, words, work=0):
    apps = [mock.Application(work=work) for _ in range(3)]
    managers = [guest.start(f"ringapp fleet offer {name} at {app.url} {words}")
                for guest, app in zip(w.guests, apps)]
    w.one.sees(name, 3)
    return apps, managers


def test_ready_means_answering(w):
    """The gateway holds a request for the whole start, although that is longer than "wait"."""
    gateway = w.guests[0].gateway("fleet open wait 1")
    old = w.guests[1].start(f"ringapp fleet offer late at {w.app.url}")
    gateway.sees("late")
    gateway.get("/fleet/late/")
    old.stop()

    listener = socket.create_server((rig.HERE, 0))
    listener.settimeout(TIMEOUT)
    new = w.guests[1].start("ringapp fleet offer late at http://%s:%d health-timeout 100 "
                            "-- sleep 999" % listener.getsockname())
    with listener, listener.accept()[0] as probe:
        has(probe.recv(999), b"OPTIONS / ")
        held = rig.later(gateway.get, "/fleet/late/")
        time.sleep(2)  # It must not be offered meanwhile.
        equal((gateway.servers("late"), held.done()), (0, False))
        probe.sendall(b"HTTP/1.1 501 No\r\nContent-Length: 0\r\n\r\n")
        served = until(lambda: (sock := listener.accept()[0]).recv(999) and sock)
        served.sendall(OK + b"Content-Length: 3\r\n\r\nnew")
        equal(held.result(), b"new")
    rig.together(rig.Process.stop, [new, gateway.process])


def test_a_server_that_answers_only_get_becomes_ready(w):
    """Python's websockets drops other requests, and a hand-written server may ignore them."""
    def answer_get():
        probe = listener.accept()[0]
        probes.append(probe)
        if probe.recv(999).startswith(b"GET / "):
            probe.sendall(b"HTTP/1.1 426 Upgrade Required\r\nContent-Length: 0\r\n\r\n")
        elif drops:
            probe.close()
        return w.one.servers("picky")

    for drops in (True, False):
        with socket.create_server((rig.HERE, 0)) as listener:
            listener.settimeout(TIMEOUT)
            probes, url = [], "http://%s:%d" % listener.getsockname()
            manager = w.guests[1].start(f"ringapp fleet offer picky at {url} health-timeout 0.5")
            until(answer_get)
            manager.stop()
            w.one.sees("picky", 0)


def test_busy_is_not_down(w):
    """Each probe waits behind 1.5 s of requests."""
    apps, managers = start_instances(w, "busy", "health /job health-timeout 0.5", 0.15)
    rig.together(lambda _: [w.one.get("/fleet/busy/job") for _ in range(4)], range(30))
    for manager in managers:
        assert ": down" not in manager.output().partition(": serving")[2], manager.output()
    with apps[0].hanging():
        w.one.sees("busy", 2)
    rig.together(rig.Process.stop, managers)


def test_heartbeats_are_no_answer(w):
    def is_down():
        script.put(b"2\r\n:\n\r\n")
        return ": down" in manager.output().partition(": serving")[2]

    app = mock.Application()
    script = app.script("beats", EVENTS)
    manager = w.guests[1].start(f"ringapp fleet offer beats at {app.url} health /job "
                                "health-timeout 0.7 grace 0.1")
    w.one.sees("beats")
    with w.one.open("GET", "/fleet/beats/script/beats"):
        probes = app.seen["/job"]
        until(lambda: app.seen["/job"] > probes + 2)
        with app.hanging():
            until(is_down, pause=0.05)
    manager.stop()


def test_the_last_instances_that_answer_stay(w):
    def is_down(manager):
        w.one.get("/fleet/last/")
        return ": down" in manager.output()

    apps, managers = start_instances(w, "last", "health /health start 3 -- sleep 999")
    for app in apps:
        app.healthy = False
    until(lambda: all(map(is_down, managers)))
    for _ in range(40):
        time.sleep(0.1)
        port = int(w.one.get("/fleet/last/port"))

    # Which instances stay depends on the order in which their checks failed.
    last = [app.port for app in apps].index(port)
    assert "killing" not in managers[last].output()

    other = apps[(last + 1) % len(apps)]
    other.healthy = True
    until(lambda: int(w.one.get("/fleet/last/port")) == other.port, "the healthy instance")
    rig.together(rig.Process.stop, managers)


def test_restarts_take_turns(w):
    def killed():
        return [n for n, manager in enumerate(managers) if "killing" in manager.output()]

    apps, managers = start_instances(w, "turns", "health /health start 5 -- sleep 999")
    for app in apps:
        app.healthy = False
    until(killed)
    time.sleep(1.5)  # The others are overdue by now.
    equal(killed(), [0])
    apps[0].healthy = True
    until(lambda: killed() == [0, 1])
    rig.together(rig.Process.stop, managers)
