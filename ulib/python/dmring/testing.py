# SPDX-License-Identifier: LGPL-2.1-or-later
"""The pytest plugin, which gives a test private rings. It needs no daemon and no kernel module.

    def test_greeting(dmring_ring):
        with dmring.connect(dmring_ring) as ring:
            ...

pytest finds the plugin if pip has installed the package. Otherwise pass "-p dmring.testing".
"""
from __future__ import annotations

import gc
import os
import threading
import warnings
import weakref
from contextlib import ExitStack, contextmanager, nullcontext
from typing import Any, Iterator

import pytest

from dmring import private
from dmring.resource import renewables

OPTION = "dmring_private"
REMEDY = f'set "{OPTION} = true" in the configuration of pytest'
NOTICE_SECONDS = 3
# A child process must not reach a real ring. With this path it fails at once, instead of waiting.
NO_HOST = "/dev/null/the-rings-of-this-test-are-private-to-its-process"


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


_runs: dict[pytest.Config, Rings] = {}


@contextmanager
def _private_rings() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(private, "is_on", True)
        patch.setenv("DMRING_HOST", NO_HOST)
        yield


def _start(config: pytest.Config) -> None:
    if config in _runs:
        return

    undo = ExitStack()
    config.add_cleanup(undo.close)
    rings = _runs[config] = Rings(config)
    undo.callback(_runs.pop, config)
    undo.callback(rings.close)

    undo.enter_context(pytest.MonkeyPatch.context()).setattr(private, "on_open", rings.note_open)
    if config.getini(OPTION):
        undo.enter_context(_private_rings())


def _empty_caches_and_tables() -> None:
    for renewable in list(renewables):
        renewable._leave_ring()
    while private.tables:
        private.tables.popitem()[1].close()


def _real_members(rings: Rings) -> list[Any]:
    return [member for member in list(rings.members)
            if not member._connection.closed and not member._connection.is_process]


def _check_earlier_members(rings: Rings) -> None:
    """A connection cannot move to another ring. A module has probably opened it on import."""
    if _real_members(rings):
        gc.collect()

    for member in _real_members(rings):
        text = (f'a connection to ring "{member._connection.name}" was opened before this test, '
                f"so it is not private; {REMEDY}")
        if not member.connected:
            pytest.fail(text, pytrace=False)
        warnings.warn(text, pytest.PytestWarning)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini(OPTION, "give every test private dmring rings, which modules can also connect "
                  "to when they are imported", type="bool", default=False)


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """A conftest.py may import modules that connect."""
    _start(early_config)


def pytest_configure(config: pytest.Config) -> None:
    """The previous hook does not run if a conftest.py names this plugin."""
    _start(config)


@pytest.fixture
def dmring_ring(pytestconfig: pytest.Config) -> Iterator[str]:
    """The name of a private ring. During the test, every other name is a private ring too.

    Caches and tables start empty. Connections that the test leaves open are closed."""
    rings = _runs[pytestconfig]
    _empty_caches_and_tables()
    _check_earlier_members(rings)
    earlier = weakref.WeakSet(rings.members)

    with _private_rings():
        yield "test"

        _empty_caches_and_tables()
        for member in list(rings.members - earlier):
            member.close()


@pytest.fixture(autouse=True)
def _dmring_ring_first(request: pytest.FixtureRequest) -> None:
    """The test's other fixtures may connect, whatever their order."""
    if "dmring_ring" in request.fixturenames or request.config.getini(OPTION):
        request.getfixturevalue("dmring_ring")
