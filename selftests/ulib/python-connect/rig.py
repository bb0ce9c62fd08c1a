# SPDX-License-Identifier: LGPL-2.1-or-later
"""Gives each test a dmring-host with the ring "news", programs, and the package's log."""
import asyncio
import contextlib
import errno
import io
import logging
import os
import signal
import subprocess
import sys
import textwrap
import time
from importlib import import_module

import testbed
from ktap import ROOT, TIMEOUT, Skip, equal, note, sh, until

LATE = 5    # seconds after which a timeout of a fraction of a second has not ended on time
MIB = 1 << 20
HAS_UVLOOP = os.environ.get("EVENT_LOOP") == "uvloop"
USE_UVLOOP = "import asyncio, uvloop; asyncio.run = lambda main: " \
             "asyncio.Runner(loop_factory=uvloop.new_event_loop).run(main)\n"
log = io.StringIO()
logging.getLogger("dmring").addHandler(logging.StreamHandler(log))
processes = []


def ringctl(words, status=0):
    return sh(f"{ROOT}/ctl/ringctl {words}", status)


def spawn(*command, **options):
    processes.append(subprocess.Popen(command, text=True, start_new_session=True, **options))
    return processes[-1]


def program(source, uvloop=HAS_UVLOOP):
    source = USE_UVLOOP * (uvloop and "asyncio" in source) + textwrap.dedent(source)
    return spawn(sys.executable, "-uBc", source, stdout=subprocess.PIPE)


def says(process, line):
    equal(process.stdout.readline().strip(), line)


class Daemon:
    def start(self):
        with open("/run/native/logs/python", "a") as output:
            self.process = spawn(os.environ["DMRING_HOST_PROGRAM"], "serve",
                                 os.environ["DMRING_HOST"], stdout=output, stderr=output)
        until(lambda: ringctl("ring add news && echo added", None), "the daemon")

    def kill(self):
        self.process.kill()
        self.process.wait()

    @contextlib.contextmanager
    def stopped(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


daemon = Daemon()


def on_alarm(*_):
    signal.alarm(LATE)      # cleaning up may hang too
    raise AssertionError("the test hangs")


@contextlib.contextmanager
def fresh_host():
    log.seek(0)
    log.truncate()
    signal.signal(signal.SIGALRM, on_alarm)
    signal.alarm(TIMEOUT)
    try:
        daemon.start()
        yield
        testbed.end_daemon(daemon.process)
    finally:
        signal.alarm(0)
        while processes:
            if (process := processes.pop()).poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()


def logged(text):
    return log.getvalue().count(text)


def is_served(service):
    return service in ringctl("service show news").split()


@contextlib.contextmanager
def fails(number):
    try:
        yield
    except OSError as error:
        assert error.errno == number, error
    else:
        raise AssertionError(f"no {errno.errorcode[number]}")


@contextlib.contextmanager
def times_out():
    began = time.monotonic()
    with contextlib.suppress(TimeoutError):
        yield
        raise AssertionError("no TimeoutError")
    took = time.monotonic() - began
    note(f"timed out after {took:.2f} s")
    assert took < LATE


def needs(module):
    try:
        return import_module(module)
    except ImportError:
        raise Skip(f"it needs the Python module {module}") from None


def in_loop(test, uvloop=HAS_UVLOOP):
    """An exception in a callback of the loop fails the test too."""
    def run():
        failures = []
        factory = needs("uvloop").new_event_loop if uvloop else None
        with asyncio.Runner(loop_factory=factory) as runner:
            runner.get_loop().set_exception_handler(lambda _, failure: failures.append(failure))
            runner.run(asyncio.wait_for(test(), TIMEOUT - 1))
        equal([failure for failure in failures if "handle" in failure], [])

    return run


def in_uvloop(test):
    return in_loop(test, uvloop=True)


async def eventually(fact):
    while not fact():
        await asyncio.sleep(0.01)
