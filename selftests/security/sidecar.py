#!/usr/bin/python3 -Bu
# SPDX-License-Identifier: GPL-2.0-only
"""sidecar.py [FILTER...]: ringapp's privileges, the listener behind "at", and the path of "at"

    this script --> gateway (started by root) == ring "r" == managers --> sidecar-app
                                                                 '--x--> sidecar-app of a stranger
"""

import array
import contextlib
import ctypes
import errno
import fcntl
import json
import os
import pty
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name)
             for name in ("lib", "services/ringapp")]
import ktap  # noqa: E402
import rig  # noqa: E402
import testbed  # noqa: E402
from ktap import ROOT, TIMEOUT, equal, sh, until  # noqa: E402

TMP = Path("/run/sidecar")
WWW, STRANGER = 33, 65534
running = []


class Process:
    def __init__(self, command, user=0, **env):
        self.log = TMP / f"{next(rig.numbers)}.log"
        with open(self.log, "a") as log:
            self.child = subprocess.Popen(command.split(), user=user, group=user, extra_groups=[4],
                                          stdout=log, stderr=log, env=os.environ | env, cwd=TMP)
        self.pid = self.child.pid
        running.append(self)

    def output(self):
        return self.log.read_text(errors="replace")

    def prints(self, pattern):
        return until(lambda: re.search(pattern, self.output()), f"{pattern} in {self.log}")

    def stop(self):
        self.child.terminate()
        return self.child.wait(TIMEOUT)


def app(steps, user):
    process = Process(f"sidecar-app {steps}", user)
    process.prints("listening")
    return process


def fields(pid):
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return {name: value.split() for name, _, value in (line.partition(":") for line in lines)}


def check_unprivileged(pid):
    status = fields(pid)
    assert "0" not in status["Uid"] + status["Gid"], status["Uid"]
    for name in ("CapInh", "CapPrm", "CapEff", "CapAmb"):
        equal((name, int(status[name][0], 16)), (name, 0))
    equal(status["NoNewPrivs"], ["1"])
    return status


def check_left_root(pid):
    equal(check_unprivileged(pid)["Groups"], [])
    # the files of a process that is not dumpable belong to root
    equal(os.stat(f"/proc/{pid}/mem").st_uid, 0)
    equal(os.readlink(f"/proc/{pid}/cwd"), "/")


def status_shows(text):
    until(lambda: any(text in s["text"] for s in gateway.status()["status"]), text)


def test_root_gateway_drops_privileges():
    """The ring's mode, the port, the table's ring and the token are all for root only."""
    sh("ringctl ring add own && ringctl ring add notes order safe && "
       f"umask 077 && echo secret >{TMP}/private/token")
    notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notify.bind(f"{TMP}/private/notify")
    notify.settimeout(TIMEOUT)
    process = Process("ringapp own listen 127.0.0.1:80 memory-table notes token private/token "
                      "grace 500",
                      NOTIFY_SOCKET=f"{TMP}/private/notify")
    equal(notify.recv(100), b"READY=1")
    check_left_root(process.pid)
    client = rig.Client("127.0.0.1", 80)
    client.post("hello", "own?token=secret")
    until(lambda: re.search(rb"dmring_messages_total\S* 1\n", client.get("/metrics?token=secret")),
          "the counters that only root can read")
    client.ask("PUT", "/notes/?table/key&token=secret", "value", status=None)
    equal(client.get("/notes/?table/key&token=secret"), b"value")
    sh("ringctl ring del own && ringctl ring add own")
    until(lambda: client.ask("POST", "/own?token=secret", "x", status=None).status == 204, "a send")
    members = json.loads(client.get("/?status&token=secret"))["members"]
    equal({(m["pid"], m["comm"]) for m in members}, {(process.pid, "ringapp")})
    equal(process.stop(), 0)
    equal([notify.recv(100), notify.recv(100)], [b"STOPPING=1", b"EXTEND_TIMEOUT_USEC=505000000"])


def test_table_of_an_unreadable_configuration():
    """An empty table must not take the place of one whose keeper has not started yet."""
    sh("umask 077 && printf 'ring kept order safe\\ntable kept keep /kept.db\\n' "
       f">{TMP}/private/kept && ringctl up {TMP}/private/kept")
    Process("ringapp kept listen 127.0.0.1:81 memory-table kept timeout 0.3").prints("is at")
    response = rig.Client("127.0.0.1", 81).ask("PUT", "/kept/?table/key", "value", status=None)
    assert response.status >= 500, response.status


def test_root_manager_drops_privileges():
    """Both Unix sockets are in a directory of root's. The program stays root, and is restarted."""
    manager = Process("ringapp r listen private/gateway offer root at unix:private/app -- "
                      "sidecar-app unix=private/app")
    program = int(manager.prints(r"listening as (\d+)")[1])
    gateway.sees("root")
    check_left_root(manager.pid)
    equal((fields(program)["Uid"], fields(program)["NoNewPrivs"]), (["0"] * 4, ["0"]))
    gateway.get("/r/root/first", text="GET /first ")
    os.unlink(TMP / "private/app")
    os.kill(program, signal.SIGKILL)
    manager.prints(r"(?s)signal 9.*serving")
    gateway.get("/r/root/second", text="GET /second ")
    equal(manager.stop(), 0)
    assert not (TMP / "private/gateway").exists()


def test_capabilities_are_dropped():
    process = Process(f"setpriv --reuid {WWW} --regid {WWW} --clear-groups --inh-caps "
                      "+net_bind_service --ambient-caps +net_bind_service "
                      "ringapp r listen 127.0.0.1:82 open")
    process.prints("is at")
    equal(check_unprivileged(process.pid)["Uid"], [str(WWW)] * 4)
    rig.Client("127.0.0.1", 82).post("hello", "r")


def test_terminal_and_descriptors_are_given_up():
    """Ctrl-C reaches ringapp and its monitor, and must count as one signal."""
    shell, terminal = pty.fork()
    if not shell:
        os.execvp("sh", ["sh", "-c", f"trap : INT; ringapp r -- sleep 999 9<{TMP}/private; exit"])
    try:
        status_shows("sleep: serving")
        pid = int(sh(f"pgrep -P {shell}"))
        controlling_terminal = Path(f"/proc/{pid}/stat").read_text().split()[6]
        descriptors = sh(f"ls -l /proc/{pid}/fd")
    finally:
        os.write(terminal, b"\x03")
        equal(os.waitpid(shell, 0)[1], 0)
        os.close(terminal)
    equal((controlling_terminal, "private" in descriptors), ("0", False))


def test_root_of_a_user_namespace():
    """There is no other user to switch to."""
    ktap.needs_guest("the module's rings in a new namespace")
    (TMP / "inside").write_text("ringctl ring add r && exec ringapp r -- sleep 999")
    process = Process("unshare -Urn sh inside", WWW)
    process.prints("serving")
    assert "retrying" not in process.output(), process.output()
    check_unprivileged(process.pid)


def test_program_group_dies_with_the_manager():
    """A survivor would send its token to the next user of the gateway's port."""
    (TMP / "parent").write_text("sleep 999 & echo child $!; wait")
    manager = Process("ringapp r -- sh parent", WWW)
    child = manager.prints(r"child (\d+)")[1]
    check_unprivileged(manager.pid)
    equal(fields(child)["NoNewPrivs"], ["0"])
    manager.child.kill()
    until(lambda: not re.search(r"State:\s[^Z]", sh(f"cat /proc/{child}/status 2>&1; :")), "exit")


def channel_of(pid):
    """A copy of ringapp's socket to its monitor"""
    pidfd_getfd = 438
    pidfd = os.pidfd_open(pid)
    for fd in os.listdir(f"/proc/{pid}/fd"):
        if os.readlink(f"/proc/{pid}/fd/{fd}").startswith("socket:"):
            sock = socket.socket(fileno=ctypes.CDLL(None).syscall(pidfd_getfd, pidfd, int(fd), 0))
            if sock.type == socket.SOCK_SEQPACKET:
                return sock
    raise AssertionError("ringapp has no monitor")


def attach_args(ring):
    return struct.pack("II32s200x", 3, 0, ring.encode())


def test_monitor_rejects_other_requests():
    """Sends what a compromised ringapp might; see monitor/internal.h."""
    ktap.needs_guest("the device")
    attach, dump, _, connect, unlink, start, kill = range(7)
    sh("ringctl ring add other")
    manager = Process("ringapp r -- sleep 999")
    manager.prints("serving")
    manager.child.send_signal(signal.SIGSTOP)
    until(lambda: fields(manager.pid)["State"][0] == "T", "the stop")
    monitor = int(sh(f"pgrep -P {manager.pid}"))
    until(lambda: fields(monitor)["State"][0] == "S", "an idle monitor")
    with channel_of(manager.pid) as channel:
        def ask(op, value=0, ring="", path=None):
            fds = array.array("i", [os.open(path, os.O_RDWR)] if path else [])
            socket.send_fds(channel, [struct.pack("Ii", op, value) + attach_args(ring)], fds)
            for fd in fds:
                os.close(fd)
            return -struct.unpack_from("Ii", channel.recv(1000))[1]

        try:
            equal(ask(attach, 0, "r", "/dev/dmring"), 0)
            equal(ask(attach, 0, "r"), errno.EBADF)
            denied = [(attach, 0, "other", "/dev/dmring"), (attach, 0, "r", "/dev/null"),
                      *((dump, cmd, "other") for cmd in range(-1, 32)), (dump, 1, "r"), (connect,),
                      (unlink,), (start,), (kill, signal.SIGSEGV), (99,)]
            equal([request for request in denied if ask(*request) != errno.EPERM], [])
        finally:
            manager.child.send_signal(signal.SIGCONT)
    os.kill(monitor, signal.SIGKILL)
    equal(manager.child.wait(TIMEOUT), 1)


def test_attaching_for_the_opener_is_privileged():
    ktap.needs_guest("the device")
    attach_opener = 0xc0f0da0d
    with open("/dev/dmring", "r+b", buffering=0) as device:
        os.seteuid(WWW)
        try:
            fcntl.ioctl(device, attach_opener, bytearray(attach_args("r")))
            raise AssertionError("attached")
        except OSError as error:
            equal(error.errno, errno.EPERM)
        finally:
            os.seteuid(0)


def test_stranger_listens_first():
    """The managers run as root and as www-data in turn."""
    cases = [
        ("tcp=127.0.0.1,8001", "http://127.0.0.1:8001"),
        ("reuseport defer tcp=0.0.0.0,8002", "http://0.0.0.0:8002"),
        ("tcp=::,8003", "http://[::ffff:10.1.0.2]:8003"),
        ("device=br0 tcp=10.1.0.2,8004", "http://10.1.0.2:8004"),
        ("v6only device=br0 tcp=fd00::1,8005", "http://[fd00::1]:8005"),
        ("tcp=::1,8006", "http://localhost:8006"),
        ("unix=public/socket", "unix:public/socket"),
    ]
    strangers = [app(steps, STRANGER) for steps, _ in cases]
    managers = [Process(f"ringapp r offer s{i} at {url} health /up -- sleep 999", WWW * (i % 2))
                for i, (_, url) in enumerate(cases)]
    for i, manager in enumerate(managers):
        assert "uid" in manager.prints(r"serving|uid 65534")[0], f"{cases[i]} is served"
        status_shows(f"s{i}: starting: another user (uid 65534) listens")
        gateway.get(f"/r/s{i}/", status=503)
        equal(manager.stop(), 0)
    assert not any("GET" in stranger.output() for stranger in strangers)


def test_stranger_makes_the_program_fail():
    app("tcp=127.0.0.1,8010", STRANGER)
    late = Process("ringapp r offer a at http://127.0.0.1:8010 -- sidecar-app tcp=127.0.0.1,8010")
    late.prints(r"restarting: another user \(uid 65534\) listens at \S+; exit status 1")


def test_stranger_takes_over_between_probes():
    """The manager is stopped during the swap, so it still takes the program to be up."""
    (TMP / "wrapper").write_text("sidecar-app tcp=127.0.0.1,8020; exec sleep 999")
    manager = Process("ringapp r offer swap at http://127.0.0.1:8020 -- sh wrapper", WWW)
    program = int(manager.prints(r"listening as (\d+)")[1])
    gateway.sees("swap")
    gateway.get("/r/swap/before", text="GET /before ")
    manager.child.send_signal(signal.SIGSTOP)
    os.kill(program, signal.SIGKILL)
    until(lambda: not os.path.exists(f"/proc/{program}"), "the program's exit")
    stranger = app("tcp=127.0.0.1,8020", STRANGER)
    login = gateway.connect()
    login.request("POST", "/r/swap/login", b"password")
    gateway.status()  # the gateway has one thread, so it has now forwarded the request
    manager.child.send_signal(signal.SIGCONT)
    equal(login.getresponse().status, 503)
    status_shows("swap: down: another user (uid 65534) listens")
    assert "login" not in stranger.output()


def test_own_listeners_are_used():
    """A stranger's socket on the same port, but for IPv6 only, is no obstacle."""
    app("v6only tcp=::,8031", STRANGER)
    cases = [
        (0, f"defer tcp=0.0.0.0,8031 uid={WWW}", "http://127.0.0.1:8031"),
        (0, f"fork uid={WWW} reuseport tcp=::,8032", "http://10.1.0.2:8032"),
        (0, f"uid={WWW} unix=public/own", "unix:public/own"),
        (WWW, "defer device=br0 tcp=fd00::1,8034", "http://[fd00::1]:8034"),
    ]
    managers = [Process(f"ringapp r offer own{i} at {url} -- sidecar-app {steps}", user)
                for i, (user, steps, url) in enumerate(cases)]
    for i, manager in enumerate(managers):
        gateway.sees(f"own{i}")
        for _ in range(10):
            gateway.get(f"/r/own{i}/page", text="GET /page ")
    os.kill(int(managers[1].prints(r"listening as (\d+)")[1]), signal.SIGKILL)


def test_at_user_without_a_command():
    """Root's listener is trusted, whoever accepts its connections."""
    app(f"tcp=127.0.0.1,8041 uid={STRANGER}", 0)
    Process("ringapp r offer handed at http://127.0.0.1:8041 at-user 0")
    gateway.sees("handed")
    for _ in range(10):
        gateway.get("/r/handed/")
    app("tcp=127.0.0.1,8040", STRANGER)
    Process("ringapp r offer right at http://127.0.0.1:8040 at-user nobody")
    Process("ringapp r offer wrong at http://127.0.0.1:8040 at-user www-data")
    status_shows("wrong: down: another user (uid 65534) listens")
    gateway.sees("right")
    Process("ringapp r offer x at unix:x at-user no-one").prints("no such user: no-one")


def test_first_listener_decides_the_user():
    """The user outlasts a reload. The URL's password appears in no message."""
    words = "master r offer pinned at http://a:secret@127.0.0.1:8045"
    server, sidecar = app("tcp=127.0.0.1,8045", WWW), Process(f"ringapp --master {words}")
    gateway.sees("pinned")
    equal(Process(f"ringapp --reload {words}").child.wait(TIMEOUT), 0)
    server.stop()
    stranger = app("tcp=127.0.0.1,8045", STRANGER)
    gateway.get("/r/pinned/login", status=503)
    sidecar.prints(r'another user \(uid 65534\) listens at 127.0.0.1:8045; .* set "at-user"')
    equal(Process(f"ringapp --reload {words}").child.wait(TIMEOUT), 1)
    assert "GET" not in stranger.output() and "secret" not in sidecar.output()

    stranger.stop()
    app("tcp=127.0.0.1,8045", WWW)
    gateway.sees("pinned")
    gateway.get("/r/pinned/login", text="GET /login ")
    equal(sidecar.stop(), 0)


ESCAPES = """
    /.. /../private /a/../../private /..?query /%2e%2e/private /.%2E/private /..%2fprivate
    /%2e%2e%2Fprivate /a%2f..%2f..%2fprivate /..\\private /..%5cprivate //../private /..;/private
    /..;a=b/private /..%3b/private /..%00/private /..%20/private /.%09./private /..#/private
    /a#/../../private /%252e%252e/private /%25%32%65./private /%2525252525252e./private
    /%u002e%u002e/private /%c0%ae%c0%ae/private /..%c0%afprivate /%ef%bc%8e%ef%bc%8e/private
    """.split()
HARMLESS = "/ //a /./a /a..b /... /..a/b.. /a%2fb /a;b=c /100% /%25 /%c3%a9/%e9 /a?b=/../c".split()


def test_requests_stay_below_the_path():
    server = app("tcp=127.0.0.1,8050", WWW)
    Process("ringapp r offer part at http://127.0.0.1:8050/public")
    Process("ringapp r offer whole at http://127.0.0.1:8050/")
    gateway.sees("part")
    gateway.sees("whole")
    for path in ESCAPES:
        gateway.get(f"/r/part{path}", status=400, text='"part" is confined to a path')
    for header in ({"X-Original-URL": "/private"}, {"x_rewrite_url": "/private"}, {"Host": "a/b?"}):
        gateway.get("/r/part/", headers=header, status=400)
    assert "GET" not in server.output()
    for path in HARMLESS:
        gateway.get(f"/r/part{path}", text=f"GET /public{path} ")
    gateway.ask("GET", "/r/part/", "GET /private HTTP/1.1\r\n\r\n", status=None)
    server.prints("Connection: close")
    for path in ESCAPES:
        gateway.get(f"/r/whole{path}", text=f"GET {path} ")


def test_log_has_no_control_characters():
    manager = Process("ringapp r -- /run/a\x1b[2J\u009b2J")
    manager.prints("no such command")
    assert "a?[2J??2J: restarting" in manager.output(), ascii(manager.output())


def test_no_redirects_or_proxies():
    proxy, server = app("tcp=127.0.0.1,8060", STRANGER), app("tcp=127.0.0.1,8061", WWW)
    Process("ringapp r offer direct at http://127.0.0.1:8061 health /redirect",
            http_proxy="http://127.0.0.1:8060", ALL_PROXY="http://127.0.0.1:8060", no_proxy="")
    gateway.sees("direct")
    gateway.get("/r/direct/redirect", status=302)
    assert "GET" not in proxy.output() and "/private" not in server.output()


def set_up():
    for name, mode in (("", 0o755), ("bin", 0o755), ("private", 0o700), ("public", 0o1777)):
        (TMP / name).mkdir()
        (TMP / name).chmod(mode)
    for program in ("ctl/ringctl", "services/ringapp/ringapp", "selftests/security/sidecar-app"):
        shutil.copy(ROOT / program, TMP / "bin")
    os.environ["PATH"] = f"{TMP}/bin:/usr/sbin:/usr/bin"
    sh(f"""set -e; {ROOT}/selftests/services/functions/preload {TMP}/bin/ringapp
        ringctl ring add r group www-data mode 0660
        ip link set lo up""")
    testbed.add_bridge("10.1.0.1/24", "10.1.0.2/24", "fd00::1/64")
    Process("ringapp r listen 127.0.0.1:7780 open wait 0.1").prints("is at")
    return rig.Client("127.0.0.1", 7780)


def stop_all(keep):
    while len(running) > keep:
        process = running.pop()
        process.child.kill()
        process.child.wait()


@contextlib.contextmanager
def isolated():
    """Stops the processes of a test. If the test fails, it first prints their output."""
    try:
        yield
    except Exception:
        for process in running[1:]:
            ktap.note(f"{process.child.args}\n{process.output()[-400:]}")
        raise
    finally:
        stop_all(keep=1)


ktap.skip_all_without_users()
gateway = set_up()
failed = ktap.run(ktap.select(), around=isolated)
stop_all(keep=0)
until(lambda: not sh("pgrep -r R,S,D ringapp; :"), "the monitors' exit")
sys.exit(failed)
