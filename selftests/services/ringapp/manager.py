# SPDX-License-Identifier: GPL-2.0-only
"""Managed programs: ringapp ... -- COMMAND"""

import re

import rig
from ktap import equal, until


def shows(w, text):
    return until(lambda: [s for s in w.one.status()["status"] if s["text"].startswith(text)], text)


def is_gone(guest, pid):
    until(lambda: not re.search(r"State:\s[^Z]", guest.run(f"cat /proc/{pid}/status; :")))


def test_program_lifecycle(w):
    (rig.OUT / "program").write_text("""
        trap 'echo got HUP' HUP
        trap 'echo got TERM; curl -sS $DMRING_URL/$DMRING_RING/shop/farewell; exit' TERM
        sleep 9999 &
        echo "program $$ worker $! socket ${NOTIFY_SOCKET:-none}"
        while :; do wait; done""")
    guest = w.guests[1]
    w.app.healthy = False
    manager = guest.start(f"NOTIFY_SOCKET=/none ringapp fleet offer kept at {w.app.url} "
                          f"health /health grace 100 -- sh {rig.OUT}/program")
    shows(w, "kept: starting")
    until(lambda: w.app.seen["/health"] > 2)
    w.one.get("/fleet/kept", status=503)
    w.app.healthy = True
    w.one.sees("kept")
    manager.prints("socket none")
    manager.signal("HUP")
    manager.prints("got HUP")

    program, worker = re.search(r"program (\d+) worker (\d+)", manager.output()).groups()
    guest.run(f"kill -9 {program}")
    manager.prints("socket none", 2)
    is_gone(guest, worker)
    until(lambda: shows(w, "kept: serving")[0]["progress"] == 1)
    for w.app.healthy in (False, True):
        w.one.sees("kept", int(w.app.healthy))

    script = w.app.script("in-flight")
    in_flight = rig.later(w.one.ask, "POST", "/fleet/kept/script/in-flight")
    until(lambda: w.app.seen["/script/in-flight"])
    manager.signal("TERM")
    w.one.sees("kept", 0)
    guest.run("sleep 0.3")
    assert "got TERM" not in manager.output()
    script.put(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ndone")
    equal(in_flight.result().body, b"done")
    equal(manager.number("status"), 0)
    manager.prints("GET /farewell")


def test_restarts_with_backoff(w):
    guest = w.guests[1]
    manager = guest.start("ringapp fleet listen /run/gateway.sock -- /run/later")
    manager.prints("next start in 0.4 s")
    equal(re.findall(r"no such command; next start in (\S+)", manager.output())[:4],
          ["0.05", "0.1", "0.2", "0.4"])
    (rig.OUT / "later").write_text(
        "#!/bin/sh\necho pid $$; curl -sS --unix-socket ${DMRING_URL#unix:} "
        "http://localhost/fleet/shop/unix; exec sleep 9999\n")
    guest.run(f"install {rig.OUT}/later /run/new; mv /run/new /run/later")
    manager.prints("GET /unix")
    manager.signal("KILL")
    is_gone(guest, re.search(r"pid (\d+)", manager.output())[1])

    # reuses the socket file that the killed manager left behind
    manager = guest.start("ringapp fleet listen /run/gateway.sock grace 0.2 -- "
                          "sh -c 'trap \"\" TERM; echo deaf; exec sleep 9999'")
    manager.prints("deaf")
    manager.signal("TERM")
    equal(manager.number("status"), 1)
    manager.prints("stopped waiting for the program to exit")


def test_program_that_never_answers(w):
    manager = w.guests[1].start("ringapp fleet offer mute at unix:/run/none start 0.2 -- sleep 999")
    manager.prints("killed by signal 9", 2)
    assert "serving" not in manager.output()
    manager.stop()


def test_children_of_a_wrapper_get_the_signal_and_time(w):
    """The wrapper dies at once. The server cleans up until the test lets it finish."""
    gate, server = rig.OUT / "gate", rig.OUT / "server"
    server.write_text(f"""
        trap 'echo got TERM; until rm {gate} 2>/dev/null; do sleep 0.1; done; echo saved; exit' TERM
        echo server of $PPID
        for second in $(seq 999); do sleep 1; done""")
    for wrapper, signal in (("sh %s; :", "TERM"), ("setsid sh %s; :", "TERM"),
                            ("trap exit TERM; setsid sh %s & wait", "TERM"),
                            ("sh %s & wait", "INT")):
        manager = w.guests[1].start(f"ringapp fleet grace 100 -- sh -c '{wrapper % server}'")
        manager.prints("server of")
        manager.signal(signal)
        manager.prints("got TERM")
        is_gone(w.guests[1], re.search(r"server of (\d+)", manager.output())[1])
        gate.touch()
        equal((manager.number("status"), manager.output().count("saved")), (0, 1))


def test_a_program_that_handles_the_signal_finishes_its_jobs(w):
    gate = rig.OUT / "job-gate"
    job = f"echo began >&2; until rm {gate} 2>/dev/null; do sleep 0.1; done; echo finished"
    serve = f"ringctl serve fleet service jobs sh -c '{job}'"
    for command in (serve, f'sh -c "{serve}; :"'):
        manager = w.guests[1].start(f"ringapp fleet grace 100 -- {command}")
        w.one.sees("jobs")
        reply = rig.later(w.one.ask, "POST", "/fleet/jobs", "x")
        manager.prints("began")
        manager.signal("TERM")
        w.one.sees("jobs", 0)
        gate.touch()
        reply.result()
        equal(manager.number("status"), 0)
