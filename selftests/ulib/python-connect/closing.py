# SPDX-License-Identifier: LGPL-2.1-or-later
"""Python's ways to end a connection. ../conformance/cases/closing.py tests close() itself."""
import asyncio
import signal
import subprocess
import sys
from contextlib import suppress

import dmring
from dmring import aio
from ktap import equal, has, raises
from rig import daemon, in_loop, logged, needs, says, spawn

# Each program sends while the daemon is stopped.
START = """
import sys
def send(ring):
    print("connected")
    sys.stdin.readline()
    ring.send("unconfirmed")
    print("sent")
import dmring
"""
GREENLETS = """
from gevent import monkey, spawn_later
monkey.patch_all()
with dmring.connect("news", close_timeout=None) as ring:
    send(ring)
    spawn_later(0.01, print, "the hub runs")
"""


def start(source):
    process = spawn(sys.executable, "-uBc", START + source, stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    says(process, "connected")
    return process


def let_send(process):
    print(file=process.stdin, flush=True)
    says(process, "sent")


def ends(process, status, *texts):
    errors = process.stderr.read()
    equal((process.wait(), errors.count("closing ring")), (status, 1))
    for text in texts:
        has(errors, text)


def test_a_loss_fails_the_program_however_it_ends():
    connect = 'dmring.connect("news", close_timeout=0.05)'
    block = f"with {connect} as ring: send(ring)"
    processes = {
        start(block): (1, "TimeoutError: [Errno 110] closing ring"),
        start(f"{block}; sys.exit(0)"): (1, "TimeoutError"),
        start(f"{block}; sys.exit(3)"): (3, "outcome is unknown"),
        start(f"{block}; raise KeyError('mine')"): (1, "outcome is unknown", "KeyError: 'mine'"),
        start(f"ring = {connect}; send(ring)"): (1, "the exit status will be 1"),
        start(f"send({connect})"): (1, "the exit status will be 1"),
    }
    with daemon.stopped():
        for process, end in processes.items():
            let_send(process)
            ends(process, *end)


def test_a_thread_that_keeps_sending_does_not_fail_the_exit():
    process = start("import threading\n"
                    'ring = dmring.connect("news", messages=False, close_timeout=None)\n'
                    "def flood():\n"
                    "    while True: ring.send('more')\n"
                    "threading.Thread(target=flood, daemon=True).start()\n"
                    "send(ring)")
    let_send(process)
    equal((process.stderr.read(), process.wait()), ("", 0))


def test_a_child_does_not_inherit_the_failure():
    process = start("import gc, os\n"
                    'send(dmring.connect("news", close_timeout=0)); gc.collect()\n'
                    "if os.fork(): print('child', os.wait()[1])")
    with daemon.stopped():
        let_send(process)
        says(process, "child 0")
        ends(process, 1)


def test_a_timeout_leaves_the_block_on_time():
    ring = dmring.connect("news", close_timeout=None)
    with daemon.stopped(), raises(TimeoutError), ring:
        ring.send("unconfirmed")
        raise TimeoutError()
    equal(logged("outcome is unknown"), 1)


def test_a_signal_ends_the_wait():
    # Python restores the default action while it exits, unless the signal is ignored.
    process = start("import signal\n"
                    "def leave(*_):\n"
                    "    if not ring._connection.pointer:\n"
                    "        signal.signal(signal.SIGUSR1, signal.SIG_IGN)\n"
                    "        sys.exit(7)\n"
                    "signal.signal(signal.SIGUSR1, leave)\n"
                    'with dmring.connect("news", close_timeout=None) as ring: send(ring)')
    with daemon.stopped():
        let_send(process)
        while process.poll() is None:
            process.send_signal(signal.SIGUSR1)
            with suppress(subprocess.TimeoutExpired):
                process.wait(0.5)
        ends(process, 7, "outcome is unknown")


def test_other_greenlets_run_during_the_wait():
    needs("gevent")
    process = start(GREENLETS)
    with daemon.stopped():
        let_send(process)
        says(process, "the hub runs")
        daemon.kill()
    ends(process, 1, "ConnectionResetError")
    daemon.start()


def test_a_loss_in_an_unawaited_drain_is_raised():
    ring = dmring.connect("news")
    ring.subscribe("t", lambda _: None)
    with daemon.stopped():
        ring.send("unconfirmed")
        ring._connection.begin_drain(0.05)      # as in a signal handler
        with raises(TimeoutError):
            ring.close()


@in_loop
async def test_a_cancelled_close_logs_its_failure():
    ring = aio.connect("news", close_timeout=None)
    with daemon.stopped():
        await ring.send("unconfirmed")
        with raises(TimeoutError):
            await asyncio.wait_for(ring.aclose(), 0.05)
    equal(logged("outcome is unknown"), 1)


@in_loop
async def test_the_plain_close_of_asyncio_raises_too():
    ring = aio.connect("news", close_timeout=0)
    with daemon.stopped():
        await ring.send("unconfirmed")
        with raises(TimeoutError):
            ring.close()
