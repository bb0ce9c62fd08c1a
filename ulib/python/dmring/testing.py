# SPDX-License-Identifier: LGPL-2.1-or-later
"""The pytest plugin, which gives a test private rings. It needs no daemon and no kernel module.

    def test_greeting(dmring_ring):
        with dmring.connect(dmring_ring) as ring:
            ...

pytest finds the plugin if pip has installed the package. Otherwise pass "-p dmring.testing".
"""
from __future__ import annotations

import atexit
import functools
import gc
import inspect
import multiprocessing
import os
import subprocess
import threading
import weakref
from contextlib import ExitStack, nullcontext, suppress
from typing import Any, Callable, Iterator, Optional

import pytest

from dmring import private
from dmring.connection import Connection
from dmring.resource import _roots, renewables

FIXTURE = "dmring_ring"
HOST = "DMRING_HOST"
OPTION = "dmring_private"
REMEDY = f'set "{OPTION} = true" in the configuration of pytest'
NOTICE_SECONDS = 3
# A child process must not reach a real ring. With this path it fails at once, instead of waiting.
NO_HOST = "/dev/null/the-rings-of-this-test-are-private-to-its-process/use-dmring-host-run-instead"


class Rings:
    """The members that this process has opened during a run of pytest"""

    def __init__(self, config: pytest.Config) -> None:
        self.members: weakref.WeakSet[Any] = weakref.WeakSet()
        self._lock = threading.Lock()       # protects _terminal
        capture: Any = config.pluginmanager.getplugin("capturemanager")
        with capture.global_and_fixture_disabled() if capture else nullcontext():
            self._terminal = os.fdopen(os.dup(2), "w")

    def note_open(self, member: Any) -> None:
        """pytest shows the log only after a test, so a test that waits for ever would be silent."""
        if private.is_on and not member._connection.is_process:
            member._connection.close()      # another thread was connecting when the test began
            pytest.fail(_too_early(member._connection), pytrace=False)

        self.members.add(member)
        if not member.connected:
            timer = threading.Timer(NOTICE_SECONDS, self._report_wait, [weakref.ref(member)])
            timer.daemon = True
            timer.start()

    def close(self) -> None:
        """End the reports"""
        with self._lock:
            self._terminal.close()

    def _report_wait(self, reference: weakref.ref[Any]) -> None:
        member = reference()
        if not member or member._connection.closed or member.connected:
            return

        with self._lock:
            if not self._terminal.closed:
                print(f'\ndmring: a connection has waited {NOTICE_SECONDS} s for ring '
                      f'"{member._connection.name}"; create that ring, or use the fixture '
                      f"dmring_ring, or {REMEDY}", file=self._terminal, flush=True)


class Isolation:
    """Rings are private from the set-up of a test with the fixture until that of one without it.

    So they are private also for fixtures of a wider scope, and for threads between two tests."""

    def __init__(self) -> None:
        self._patch: Optional[pytest.MonkeyPatch] = None
        self._real_host = os.environ.get(HOST, "")
        self._real_threads: set[threading.Thread] = set()
        self._real_children: set[Any] = set()
        self._private_children: weakref.WeakSet[Any] = weakref.WeakSet()

    def begin(self) -> None:
        """Make rings private, unless they are. A fixture may have selected another host since."""
        if (host := os.environ.get(HOST, "")) != NO_HOST:
            self._real_host, os.environ[HOST] = host, NO_HOST
        if self._patch:
            return

        self._real_threads = set(threading.enumerate())
        self._real_children = set(multiprocessing.active_children()) - set(self._private_children)
        self._patch = pytest.MonkeyPatch()
        self._patch.setattr(private, "is_on", True)
        self._patch.setattr(subprocess.Popen, "__init__", self._isolated(subprocess.Popen.__init__))

    def end(self) -> None:
        """Make rings real again"""
        if not self._patch:
            return

        # The package's own threads serve objects that later tests may use too.
        private.threads.update(thread for thread in threading.enumerate()
                               if thread not in self._real_threads and thread.name != "dmring")
        self._private_children.update(set(multiprocessing.active_children()) - self._real_children)
        self._patch.undo()
        self._patch = None
        self._restore_host()
        _empty_caches_and_tables()

    def close(self) -> None:
        """The caller of pytest.main() gets real rings, but the tests' exit handlers do not."""
        if self._patch:
            atexit.register(self.begin)
        self.end()

    def prepare_test(self) -> None:
        """Fail if anything that the test may use has a real ring"""
        self.begin()
        _empty_caches_and_tables()

        if _real_connections():
            gc.collect()
        for connection in _real_connections():
            pytest.fail(_too_early(connection), pytrace=False)

        for child in self._real_children.intersection(multiprocessing.active_children()):
            pytest.fail(f'process "{child.name}" was started before this test, so its rings are '
                        f"not private; end it first, or {REMEDY}", pytrace=False)

    def _restore_host(self) -> None:
        if os.environ.get(HOST) != NO_HOST:
            return

        if self._real_host:
            os.environ[HOST] = self._real_host
        else:
            del os.environ[HOST]

    def _isolated(self, start: Callable[..., None]) -> Callable[..., None]:
        """A child with its own environment would use the real host, or the kernel module."""
        signature = inspect.signature(start)

        @functools.wraps(start)
        def start_isolated(*args: Any, **options: Any) -> None:
            call = signature.bind(*args, **options)
            given = call.arguments.get("env")
            env = {os.fsdecode(name): os.fsdecode(value)
                   for name, value in (os.environ if given is None else given).items()}

            if env.get(HOST, "") in ("", self._real_host):
                call.arguments["env"] = {**env, HOST: NO_HOST}
            start(*call.args, **call.kwargs)

        return start_isolated


_runs: dict[pytest.Config, tuple[Rings, Isolation]] = {}


def _start(config: pytest.Config) -> None:
    if config in _runs:
        return

    undo = ExitStack()
    config.add_cleanup(undo.close)
    rings, isolation = _runs[config] = Rings(config), Isolation()
    undo.callback(_runs.pop, config)
    undo.callback(rings.close)
    undo.callback(isolation.close)

    undo.enter_context(pytest.MonkeyPatch.context()).setattr(private, "on_open", rings.note_open)
    if config.getini(OPTION):
        isolation.begin()


def _empty_caches_and_tables() -> None:
    for renewable in list(renewables):
        renewable._leave_ring()
    while private.tables:
        private.tables.popitem()[1].close()


def _real_connections() -> list[Connection]:
    """This includes those that are older than the plugin."""
    return [root for root in list(_roots)
            if isinstance(root, Connection) and not root.closed and not root.is_process]


def _too_early(connection: Connection) -> str:
    """A connection cannot move to another ring. A module has probably opened it on import."""
    return (f'a connection to ring "{connection.name}" was opened before this test, so it is not '
            f'private; close it first, or {REMEDY}, with "-p dmring.testing" in addopts')


def _is_private(item: pytest.Item) -> bool:
    return FIXTURE in getattr(item, "fixturenames", ()) or bool(item.config.getini(OPTION))


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini(OPTION, "give every test private dmring rings, which modules can also connect "
                  "to when they are imported", type="bool", default=False)


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """A conftest.py may import modules that connect."""
    _start(early_config)


def pytest_configure(config: pytest.Config) -> None:
    """The previous hook does not run if a conftest.py names this plugin."""
    _start(config)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """This runs before the fixtures of all scopes."""
    _, isolation = _runs[item.config]
    if _is_private(item):
        isolation.prepare_test()
    else:
        isolation.end()


@pytest.fixture
def dmring_ring(pytestconfig: pytest.Config) -> Iterator[str]:
    """The name of a private ring. During the test, every other name is a private ring too.

    Caches and tables start empty. Connections that the test leaves open are closed. Its queue
    groups and the faults of dmring.inject() end."""
    rings, isolation = _runs[pytestconfig]
    isolation.prepare_test()    # the test may have called getfixturevalue()
    earlier = weakref.WeakSet(rings.members)

    yield "test"

    private.end_faults()
    _empty_caches_and_tables()
    for member in list(rings.members - earlier):
        with suppress(ConnectionResetError):    # jobs are dropped with their servers
            member.close()
    private.clear_private_groups()


@pytest.fixture(autouse=True)
def _dmring_ring_first(request: pytest.FixtureRequest) -> None:
    """The test's other fixtures may connect, whatever their order."""
    if _is_private(request.node):
        request.getfixturevalue(FIXTURE)
