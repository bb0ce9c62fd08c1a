#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
""""dmring-host up" and the probes. Run it through selftests/harness/native/run.

    up 1 ... up N        on 127.0.0.1, each with its own directory
     |- daemon, ringd    port 7000 + N
     |- keepers
     '- ringapp          port 8000 + N
"""

import contextlib
import http.client
import json
import os
import signal
import socket
import sqlite3
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
import ktap  # noqa: E402
import testbed  # noqa: E402
from ktap import equal, has, sh, until  # noqa: E402

RING = "ring fleet scope network key {key} insecure dead 3000"
TABLE = "ring config like fleet order safe\ntable config keep {dir}/config.db\n"
LOCAL = "ring fleet\nring config order safe\ntable config keep {dir}/config.db\n"
PEERS = "".join(f"peer fleet node {n} addr 127.0.0.1:{7000 + n}\n" for n in (1, 2, 3))
hosts = []


class Up(testbed.Host):
    def __init__(self, number, conf, gateway=False):
        super().__init__(Path.cwd() / str(number))
        self.port = 8000 + number
        self.env = f"DMRING_HOST={self.dir}/socket DMRING_RUN_DIR={self.dir}"
        self.command = f"dmring-host up -c {self.dir}/conf -d {self.dir}"
        if gateway:
            self.command += f" --gateway fleet listen 127.0.0.1:{self.port} table config token key"
        self.configure(conf)

    def configure(self, conf):
        (self.dir / "conf").write_text(conf.format(dir=self.dir, key=Path.cwd() / "key"))

    def enter(self):
        return f"env {self.env}"

    def start(self):
        self.process = self.spawn(self.command, "journal")
        hosts.append(self)
        return self

    def fails(self, options="", status=1):
        return sh(f"{self.env} timeout {ktap.TIMEOUT} {self.command} {options}", status)

    def http(self, path, method="GET", body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as client:
            token = {"X-Dmring-Token": Path("key").read_text().strip()} if body else {}
            with contextlib.suppress(ConnectionError):
                client.request(method, path, body, token)
                return client.getresponse().status

    def child(self, pattern):
        return int(sh(f"pgrep -P {self.process.pid} -f '^{pattern}'", None) or 0)

    def view(self, ring="fleet"):
        shown = json.loads(self.ctl(f"-j host show {ring}"))
        return [host["node"] for host in shown if host["state"] == "in"]


def ready(*some):
    for host in some:
        host.ctl(f"host ready timeout {ktap.TIMEOUT}")
        if "--gateway" in host.command:
            until(lambda: host.http("/?ready") == 200, "the gateway")
    return some


def stop(*some):
    for host in some:
        host.process.terminate()
    for host in some:
        equal(host.process.wait(ktap.TIMEOUT), 0)


def voters(options="quorum majority", more=TABLE, gateway=True):
    return ready(*(Up(n, f"{RING} node {n} {options}\n{PEERS}{more}", gateway and n == 1).start()
                   for n in (1, 2, 3)))


def no_programs_run():
    return not sh("pgrep -r R,S,D,T '^(dmring-host|ring)'", None)


def test_rolling_restart_adds_a_table():
    three = voters(more="", gateway=False)
    for number, host in enumerate(three, 1):
        stop(host)
        host.configure(f"{RING} node {number} quorum majority\n{PEERS}{TABLE}")
        ready(host.start())
    three[0].ctl(f"table put config first done timeout {ktap.TIMEOUT}")


def test_restarts_each_program():
    host, = ready(Up(1, LOCAL, gateway=True).start())
    host.ctl("table put config first kept")

    for program in "ringd", "ringapp", ".*table up", "dmring-host serve":
        old = until(lambda: host.child(program))
        os.kill(old, signal.SIGKILL)
        until(lambda: host.child(program) not in (0, old), f"a new {program}")
        ready(host)
        until(lambda: host.http("/config/?table/last", "PUT", program) in (201, 204), "a commit")
        equal(host.ctl("table get config last").strip(), program)

    equal(host.ctl("table get config first").strip(), "kept")
    has(host.fails(), "another \"dmring-host up\"")
    host.process.kill()
    until(no_programs_run, "the end of all programs")
    stop(*ready(host.start()))
    until(no_programs_run, "the end of all programs")


def test_reloads():
    host, = ready(Up(1, "ring fleet\n").start())
    host.configure("ring fleet bogus\n")
    host.process.send_signal(signal.SIGHUP)
    until(lambda: "the old configuration stays" in host.log())
    host.ctl("host ready")

    host.configure(LOCAL)
    host.process.send_signal(signal.SIGHUP)
    host.ctl(f"host ready ring config timeout {ktap.TIMEOUT}")
    host.ctl("table put config colour magenta")
    stop(host)
    assert b"magenta" in (host.dir / "config.db").read_bytes()


def test_truncated_file_stops_nothing():
    conf = f"{RING} node 1 listen 127.0.0.1:7001 functions\n{TABLE}"
    host, = ready(Up(1, conf).start())
    host.ctl(f"table put config colour magenta timeout {ktap.TIMEOUT}")
    whole = (host.dir / "conf").read_text()

    def children():
        """The keeper and the agent"""
        parents = host.child(".*table up"), host.child("ringd-functions")
        return [int(sh(f"pgrep -P {parent}")) for parent in parents]

    def is_rejected(text, pid, message):
        count = host.log().count(message)
        (host.dir / "conf").write_text(text)
        os.kill(pid, signal.SIGHUP)
        until(lambda: host.log().count(message) > count, f"the rejection of {text!r}")

    until(lambda: sh("pgrep ^ringd-agent", None), "the agent")
    before = children()
    for text in "", whole[:-3], whole[:whole.index("table")], whole[:whole.index(" functions")]:
        is_rejected(text, host.process.pid, "the old configuration stays")
        is_rejected(text, host.child(".*table up"), "keeping the current keepers")
        is_rejected(text, host.child("ringd-functions"), "keeping the current agents")
    equal(children(), before)
    equal(host.ctl("table get config colour").strip(), "magenta")

    host.configure(f"{conf.splitlines()[0]}\nend\n")
    host.process.send_signal(signal.SIGHUP)
    until(lambda: "ring config" not in host.ctl("ring show"), "the deletion of the ring")


def test_unusable_configuration_ends_it():
    alone = f"{RING} node 1 listen 127.0.0.1:7001\n"
    cases = {
        "": "defines no ring",
        alone.replace("{key}", "/tmp/none"): "cannot open key file /tmp/none",
        alone.replace("{key}", "{dir}/conf"): "accessible to all users",
        alone: "in use",
        f"{RING}\npeer fleet node 1 addr 192.0.2.1:7001\n": "no peer of ring",
        "ring fleet log 5000\n": "power of two",
        "ring fleet\ntable other keep {dir}/db\n": "has no \"ring\" line",
        LOCAL.replace("{dir}", "/tmp/none"): "cannot store table",
    }
    with socket.create_server(("127.0.0.1", 7001)):
        for conf, message in cases.items():
            output = Up(1, conf).fails()
            has(output, message)
            assert "fleet.state" not in output, output
        has(Up(1, LOCAL).fails("--gateway fleet listen 127.0.0.1:7001"), "ringapp has failed")

    has(Up(1, "ring fleet bogus\n").fails(status=2), "conf:1", "bogus")
    has(Up(1, LOCAL).fails("--bogus", status=2), "--bogus")
    has(Up(1, LOCAL).fails("-d /proc/none"), "cannot write to /proc/none")
    until(no_programs_run, "the end of all programs")


def test_gateway_needs_its_rings():
    for words in "flet", "ring flet", "fleet check-clients table config,flet":
        has(Up(1, LOCAL).fails(f"--gateway {words}"), 'defines no ring "flet"')

    host, = ready(Up(1, LOCAL, gateway=True).start())
    host.configure("ring fleet\nend\n")
    host.process.send_signal(signal.SIGHUP)
    until(lambda: "the old configuration stays" in host.log())
    equal(host.http("/?ready"), 200)


def test_gateway_needs_its_sockets():
    ktap.needs_users()
    host = Up(1, LOCAL, gateway=True)
    sh("mkdir -p closed/open && chmod 750 closed")
    for variable in "DMRING_HOST=closed/open/socket", "DMRING_RUN_DIR=closed/open":
        has(sh(f"{host.env} {variable} timeout {ktap.TIMEOUT} {host.command}", 1),
            "cannot reach a socket in closed/open")

    host.env = f"DMRING_HOST={host.dir}/new/socket DMRING_RUN_DIR={host.dir}/new"
    host.command = host.command.replace(" --gateway", "/new --gateway")
    stop(*ready(host.start()))


def test_tables_need_their_own_files():
    def is_rejected(name):
        host = Up(1, f"{LOCAL}ring other order safe\ntable other keep {{dir}}/{name}\n")
        has(host.fails(), "conf:5", 'also the file of table "config"')

    sh("mkdir 1 && ln -s . 1/here && ln -s config.db 1/soft && ln -s $PWD/1/soft 1/far")
    for name in "/config.db", "../1/config.db", "here/config.db", "soft", "far":
        is_rejected(name)

    sh("touch 1/config.db && ln 1/config.db 1/hard")
    is_rejected("hard")


def test_rejected_reload_degrades_health():
    conf = f"{RING} node 1 listen 127.0.0.1:7001\nring local\n"
    host, = ready(Up(1, conf).start())

    for old, new, hint in (("insecure", "encrypt tls", 'cannot change the option "encrypt"'),
                           ("insecure", "insecure order safe", "ringd's log"),
                           ("ring local", "ring local order total", "ringd's log")):
        host.configure(conf.replace(old, new))
        host.process.send_signal(signal.SIGHUP)
        until(lambda: "does not run as the configuration" in host.ctl("health", None), new)
        has(host.ctl("health", None), "DEGRADED", hint)
        host.ctl("host ready")

        host.configure(conf)
        host.process.send_signal(signal.SIGHUP)
        until(lambda: host.ctl("health", None).startswith("HEALTHY"), "health")


def test_foreign_table_file_ends_it():
    host, = ready(Up(1, LOCAL).start())
    host.ctl("table put config key value")
    stop(host)
    renamed = LOCAL.replace("config ", "other ")
    has(Up(1, renamed).fails(), "it holds table config, not other", "conf:3")

    host, file = Up(1, LOCAL), host.dir / "config.db"
    damaged = file.read_bytes()[:20]
    file.write_text("a shopping list")
    has(host.fails(), "it is not a table's file")
    equal(file.read_text(), "a shopping list")

    file.unlink()
    with contextlib.closing(sqlite3.connect(file)) as database:
        database.execute("CREATE TABLE orders (id)")
    has(host.fails(), "the database of another program")

    file.write_bytes(damaged)
    host.start()
    until(lambda: "waiting for a copy from another replica" in host.log())


def test_key_on_read_only_mount():
    host = Up(1, f"{RING} node 1 listen 127.0.0.1:7001\n".replace("{key}", "{dir}/secret/key"))
    sh("mkdir source 1/secret && install -m 644 key source && mount --bind -o ro source 1/secret")
    has(sh("timeout 30 dmring-host run -- ringd -c 1/conf -d 1", 1), "defaultMode: 0440")
    has(host.fails(), "read-only mount", "defaultMode: 0440", "rootless engine")

    sh("chmod 440 source/key && mkdir -m 777 source/inner && cp -p source/key source/inner")
    sh("sed s,secret/key,secret/inner/key, 1/conf >1/inner.conf")
    has(sh("timeout 30 dmring-host run -- ringd -c 1/inner.conf -d 1", 1), "rootless engine")

    stop(*ready(host.start()))


def test_hung_program_is_not_live():
    host, = ready(Up(1, LOCAL, gateway=True).start())
    host.ctl("host live")
    equal((host.http("/?live"), host.http("/?status")), (200, 401))
    has(host.ctl("host ready ring other", 1), "does not exist")

    os.kill(host.child("ringd"), signal.SIGSTOP)
    equal((host.http("/?live"), host.http("/?ready")), (503, 503))
    os.kill(host.child("dmring-host serve"), signal.SIGSTOP)
    has(host.ctl("host live", 1), "does not answer")


def test_not_ready_while_ringd_is_silent():
    """The ring that exists must not hide the one that still waits for its address."""
    host = Up(1, f"ring local\n{RING}\npeer fleet node 1 addr absent.invalid:7001\n").start()
    host.ctl(f"host ready ring local timeout {ktap.TIMEOUT}")
    has(host.ctl("host ready", 1), '"fleet" does not exist')

    host.process.send_signal(signal.SIGSTOP)
    for number in signal.SIGSTOP, signal.SIGKILL:
        os.kill(host.child("ringd"), number)
        has(host.ctl("host ready", 1), "ringd does not respond")


def test_ready_depends_on_this_host():
    one, two, three = voters()
    three.process.kill()
    until(lambda: equal(one.http("/?ready"), 200) or one.view() == [1, 2], "the exclusion")
    one.ctl("host ready")

    stop(two)
    has(two.log(), "stops without leaving the ring")
    until(lambda: one.http("/?ready") == 503, "the end of the lease")
    has(one.ctl("host ready", 1), "no quorum")
    one.ctl("host live")
    equal(one.http("/?live"), 200)

    ready(two.start(), one)
    one.ctl("host drain fleet timeout 0", None)
    has(one.ctl("host ready", 1), "drained")


def test_stop_finishes_the_jobs_of_a_local_ring():
    """Their handler writes to a table, so the keeper must stop later."""
    host, = ready(Up(1, LOCAL).start())
    script = "read job; until [ -e open ]; do sleep 0.05; done; ringctl table put config $job done"
    host.spawn(f"ringctl serve fleet parallel 1 service mail sh -c '{script}'", "worker")
    until(lambda: "mail" in host.ctl("service show fleet"), "the worker")
    sh(f"seq 5 | {host.enter()} ringctl send fleet service mail")

    host.process.terminate()
    until(lambda: 'service "mail": 5 waiting' in host.log(), "the stop to wait")
    Path("open").touch()
    equal(host.process.wait(ktap.TIMEOUT), 0)
    host.kill_children()

    ready(host.start())
    equal([host.ctl(f"table get config {job}").strip() for job in range(1, 6)], ["done"] * 5)


def test_stop_is_no_failure():
    one, two, three = voters(gateway=False)
    for number in range(3):
        three.ctl(f"table put config key {number}")
        stop(three)
        until(lambda: one.view() == one.view("config") == [1, 2], "the new views")
        has(one.ctl("ring show fleet"), "excluded host 3 (drained)")
        ready(three.start())

    stop(one, two, three)
    ready(two.start(), three.start())
    equal(two.ctl("table get config key").strip(), "2")


def test_most_hosts_stop_at_once():
    """With dynamic quorum. On loopback, the unlisted hosts need their IDs from the file."""
    line = f"{RING} quorum dynamic join 127.0.0.1:7001"
    listed = voters("quorum dynamic join 127.0.0.1:7001", "", gateway=False)
    others = [Up(n, f"{line} node {1000 + n} listen 127.0.0.1:{7000 + n}\n{PEERS}")
              for n in (4, 5, 6, 7)]
    stop(*ready(*(host.start() for host in others)))
    until(lambda: listed[0].view() == [1, 2, 3], "a view of the listed hosts")
    sh(f"echo hello | {listed[0].env} ringctl send fleet")

    stop(*listed, *ready(*(host.start() for host in others)))
    ready(*(host.start() for host in listed))


def test_functions_move_before_the_stop():
    every = voters("quorum majority functions", "", gateway=False)
    every[0].ctl("run fleet job count 1 user root -- sleep 1234")
    every[0].ctl(f"run fleet wait job timeout {ktap.TIMEOUT}")
    old = until(lambda: sh("pgrep -xf 'sleep 1234'", None)).strip()
    environment = Path(f"/proc/{old}/environ").read_text()

    stop(next(host for host in every if f"{host.dir}/socket" in environment))
    until(lambda: sh("pgrep -xf 'sleep 1234'", None).strip() not in ("", old), "a new instance")


@contextlib.contextmanager
def fresh_directory():
    os.chdir(tempfile.mkdtemp())
    sh("chmod 755 . && umask 077 && ringctl key >key")
    try:
        yield
        equal(sh("grep -s 'BUG: ' */journal", None), "")
    except Exception:
        ktap.note(sh("tail -n 30 */journal", None))
        raise
    finally:
        while hosts:
            process = hosts.pop().process
            process.kill()
            process.wait()
        until(no_programs_run, "the end of all programs")


os.environ["PATH"] = f"{ktap.ROOT}/host:{ktap.ROOT}/ctl:{os.environ['PATH']}"
os.umask(0o022)
if __name__ == "__main__":
    sys.exit(ktap.run(ktap.select(), around=fresh_directory))
