# SPDX-License-Identifier: LGPL-2.1-or-later
"""Web servers that run each application in a subinterpreter: uWSGI's mounts, and mod_wsgi"""
import os
import subprocess
import tempfile
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

from ktap import ROOT, TIMEOUT, Skip, equal, needs_users, until
from rig import daemon, ringctl, spawn

PORT = 8000     # in the test's own network namespace
MODULES = Path("/usr/lib/apache2/modules")
APPLICATION = """
import asyncio, uuid, dmring
from dmring import aio

name = uuid.uuid4().hex[:16]
ring = dmring.connect("news")
table = dmring.Table("t", memory=True)
cache = dmring.Cache("news", "c", str.upper)

loop = asyncio.new_event_loop()     # asyncio.run() would replace uWSGI's handler of SIGINT

async def call():
    async with aio.connect("news", messages=False) as client:
        return await client.call(name, "reply", timeout=60)

def application(request, start):
    if request["QUERY_STRING"]:
        answer = str(table.losses)
    else:
        with dmring.connect("news", messages=False) as server, ring.subscribe(name) as topic:
            server.serve(name, lambda data: data.upper())
            ring.publish(name, "message")
            message = topic.next(60)
            table.put(name, message.data)
            cache.invalidate("key")
            answer = (f"{type(message) is dmring.Message} {table[name]} {cache.get('key')} "
                      f"{loop.run_until_complete(call())}")

    start("200 OK", [])
    return [answer.encode()]
"""
APACHE = """
LoadModule mpm_event_module {modules}/mod_mpm_event.so
LoadModule authz_core_module {modules}/mod_authz_core.so
LoadModule wsgi_module {modules}/mod_wsgi.so
ServerName localhost
Listen 127.0.0.1:{port}
User nobody
Group nogroup
ServerLimit 1
MaxRequestWorkers 25
PidFile {directory}/pid
ErrorLog {directory}/log
# Otherwise, any application that imports "threading" hangs at its end.
WSGIDestroyInterpreter Off
WSGIPythonPath {root}/ulib/python
WSGIScriptAlias /a {directory}/a.py
WSGIScriptAlias /b {directory}/b.py
"""


def get(path):
    try:
        return build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{PORT}{path}",
                                                   timeout=TIMEOUT).read().decode()
    except OSError as error:
        return error


def open_rings():
    ringctl("ring set news mode 0666")
    ringctl("ring add t order safe mode 0666")


def applications():
    directory = Path(tempfile.mkdtemp())
    directory.chmod(0o755)
    for name in "ab":
        (directory / f"{name}.py").write_text(APPLICATION, "utf-8")

    open_rings()
    return directory


def check_both(server, log):
    try:
        until(lambda: not isinstance(getattr(get("/a?losses"), "reason", 0), OSError), "a server")
        for path in "/a", "/b", "/a", "/b":
            equal(get(path), "True b'message' KEY b'REPLY'")

        # The table's own thread logs its loss, and has no interpreter.
        daemon.kill()
        daemon.start()
        open_rings()
        until(lambda: get("/a?losses") == get("/b?losses") == "1", "the losses")
        until(lambda: log.read_text().count('table "t" may have lost commits') >= 2, "the log")
    except AssertionError as error:
        raise AssertionError(f"{error}\n{log.read_text()}") from error

    server.terminate()
    equal(server.wait(), 0)
    for forced in "NO MERCY", "SIGKILL", "Fatal", "exit signal":
        assert forced not in log.read_text(), log.read_text()


def test_uwsgi_with_two_mounts():
    directory = applications()
    with open(directory / "log", "w") as log:
        server = spawn("uwsgi-core", "--plugin=python3", "--master", "--need-app", "--die-on-term",
                       "--enable-threads", "--disable-logging",
                       f"--http-socket=127.0.0.1:{PORT}",
                       "--manage-script-name", "--mount=/a=a.py", "--mount=/b=b.py",
                       "--skip-atexit-teardown",    # uWSGI cannot finalize two interpreters
                       cwd=directory, stdout=log, stderr=subprocess.STDOUT)
    check_both(server, directory / "log")


def test_mod_wsgi_with_two_applications():
    if not (MODULES / "mod_wsgi.so").exists():
        raise Skip("mod_wsgi is missing; run tools/setup check-all")
    needs_users()

    directory = applications()
    (directory / "conf").write_text(APACHE.format(modules=MODULES, port=PORT, root=ROOT,
                                                  directory=directory), "utf-8")
    server = spawn("apache2", "-DFOREGROUND", "-f", str(directory / "conf"),
                   env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"})
    check_both(server, directory / "log")
