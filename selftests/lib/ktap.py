# SPDX-License-Identifier: GPL-2.0-only
"""The harness of all tests in Python: assertions, waiting, selection of tests and KTAP output.

A test is a function whose name starts with "test_". It fails by raising an exception. A script ends
with sys.exit(run(select(...))). Words on its command line select the tests whose names have one.
"""

import contextlib
import os
import re
import subprocess
import sys
import time
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from types import ModuleType
from typing import ContextManager, TypeVar

ROOT = Path(__file__).resolve().parents[2]
TIMEOUT = 120  # seconds; detects hangs, not slowness
ON_DAEMON = bool(os.environ.get("DMRING_HOST"))  # harness/native/run has started the script

Test = Callable[..., object]
Result = TypeVar("Result")


class Skip(Exception):
    """Ends a test that cannot run here. The argument is the reason."""


def needs_guest(what: str) -> None:
    """Skips the test on dmring-host. `what` is what only a guest is sure to have."""
    if ON_DAEMON:
        raise Skip(f"it needs {what}, and runs in a guest")


def has_users() -> bool:
    """Only real root can give a user namespace more than one ID."""
    return Path("/proc/self/uid_map").read_text("ascii").split()[2] != "1"


def needs_users() -> None:
    if not has_users():
        needs_guest("a second user")


def unlock_etc(*names: str) -> None:
    """The root of a user namespace cannot write to the machine's files in /etc."""
    for name in names if ON_DAEMON else ():
        sh(f"cp /etc/{name} /run/{name} && mount --bind /run/{name} /etc/{name}")


def skip_all_without_users() -> None:
    if not has_users():
        sys.exit(run({Path(sys.argv[0]).stem: needs_users}))


def equal(got: object, wanted: object) -> None:
    assert got == wanted, f"got {got!r:.600}, wanted {wanted!r:.600}"


def has(text: str, *parts: str) -> None:
    assert all(part in text for part in parts), f"{parts} not in {text}"


@contextlib.contextmanager
def raises(kind: type[BaseException], text: str = "") -> Iterator[None]:
    try:
        yield
    except kind as error:
        has(str(error), text)
    else:
        raise AssertionError(f"no {kind.__name__}")


def until(fact: Callable[[], Result | None], what: object = "a condition", seconds: float = TIMEOUT,
          pause: float = 0.05) -> Result:
    """Polls until fact() is true, and returns its result. It polls once more after the timeout,
    because the machine may have stalled for all that time."""
    end = time.monotonic() + seconds
    while True:
        late = time.monotonic() > end
        if result := fact():
            return result
        assert not late, f"timed out waiting for {what}"
        time.sleep(pause)


def sh(script: str, status: int | None = 0) -> str:
    """Requires that exit status, or none. Returns stdout, or stderr if the script has to fail."""
    done = subprocess.run(script, shell=True, capture_output=True, text=True)
    assert status in (None, done.returncode), f"{script}: {done.returncode}: {done.stderr}"
    return done.stderr if status else done.stdout


def note(text: str) -> None:
    print(re.sub("(?m)^", "# ", text.rstrip()), flush=True)


def find(*modules: ModuleType) -> dict[str, Test]:
    """The tests of the modules, or else of the script, in source order, by FILE.NAME"""
    return {f"{Path(str(module.__file__)).stem}.{name.removeprefix('test_')}": test
            for module in modules or [sys.modules["__main__"]]
            for name, test in vars(module).items() if name.startswith("test_")}


def select(*modules: ModuleType) -> dict[str, Test]:
    """Like find(), but only the tests that the command line selects"""
    return {name: test for name, test in find(*modules).items()
            if any(word in name for word in sys.argv[1:] or [""])}


def run(tests: Mapping[str, Test], *args: object,
        around: Callable[[], ContextManager[object]] = contextlib.nullcontext) -> int:
    """Calls each test with `args`, inside the context around(). Returns the exit status."""
    failed = not tests
    print(f"KTAP version 1\n1..{len(tests)}", flush=True)
    for number, (name, test) in enumerate(tests.items(), 1):
        began, result, skip = time.monotonic(), "ok", ""
        try:
            with around():
                test(*args)
        except Skip as reason:
            skip = f" # SKIP {reason}"
        except Exception:
            note("\n".join(line[:1500] for line in traceback.format_exc().splitlines()))
            failed, result = True, "not ok"
        print(f"{result} {number} {name} ({time.monotonic() - began:.1f} s){skip}", flush=True)
    return int(failed)


def run_checks(checks: Mapping[str, Callable[[], Iterable[str]]]) -> int:
    """Like run(), for functions that return the problems that they find, one line each"""
    def as_test(check: Callable[[], Iterable[str]]) -> Test:
        def test() -> None:
            problems = list(check())
            assert not problems, "\n".join([f"{len(problems)} problems:", *problems])
        return test

    return run({name: as_test(check) for name, check in checks.items()})
