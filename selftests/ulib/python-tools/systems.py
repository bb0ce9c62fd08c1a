# SPDX-License-Identifier: LGPL-2.1-or-later
"""The package on macOS, where it has no extension"""
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from ktap import ROOT, has

# The standard library must have seen the real system, or it would look for parts of macOS.
PYTEST_ON_MACOS = """
import asyncio, errno, multiprocessing, os, select, sys, sysconfig, time, pytest
sysconfig.get_config_vars()
sys.platform = "darwin"
del errno.EREMOTEIO, os.eventfd, select.epoll, time.CLOCK_BOOTTIME
sys.exit(pytest.main(["-q", "-p", "dmring.testing", "-p", "no:cacheprovider"]))
"""
TESTS = """
import asyncio, errno, importlib, pkgutil, pytest, dmring
from dmring import *
from dmring import aio

async def open_in_loop(create):
    async with create("news"):
        pass

def test_every_module_can_be_imported():
    for module in pkgutil.iter_modules(dmring.__path__):
        importlib.import_module(f"dmring.{module.name}")
    assert len(dmring.Kind) == 4

@pytest.mark.parametrize("use", [
    lambda: connect("news"), lambda: connect("news", process=True), lambda: Table("config")["k"],
    lambda: Cache("news", "c", str).get("k"), lambda: inject("news", "gap"),
    lambda: asyncio.run(open_in_loop(aio.connect)), lambda: asyncio.run(open_in_loop(aio.Table))])
def test_use(use, dmring_ring):
    with pytest.raises(OSError, match="needs Linux, and this is darwin.*gateway") as error:
        use()
    assert error.value.errno == errno.ENOTSUP
"""


def test_macos_imports_and_says_why_it_cannot_connect():
    directory = Path(tempfile.mkdtemp())
    shutil.copytree(ROOT / "ulib/python/dmring", directory / "dmring",
                    ignore=shutil.ignore_patterns("*.so"))
    (directory / "test_macos.py").write_text(TESTS, "utf-8")

    done = subprocess.run([sys.executable, "-Bc", PYTEST_ON_MACOS], cwd=directory, text=True,
                          env={"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}, capture_output=True)
    has(done.stdout + done.stderr, "\n8 passed in")
