#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
""""ringctl top" and the option "all-hosts". Run it through selftests/harness/native/run:

    dmring-host cluster 5 -- selftests/ctl/top.py

Host 1 looks, and the hosts 2 to 5 have the troubles.
"""

import contextlib
import fcntl
import json
import os
import pty
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import termios
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
import ktap  # noqa: E402
from ktap import equal, has, sh, until  # noqa: E402

LIBRARY = f"""
import ctypes, resource, signal
lib = ctypes.CDLL("{ktap.ROOT}/ulib/libdmring.so")
size = ctypes.c_size_t
NO_ECHO, SEND_ONLY, LOSSY = 1, 2, 0x1000000
class Options(ctypes.Structure):
    _fields_ = [("size", size), ("flags", ctypes.c_uint32), ("rest", ctypes.c_char * 52)]
def allow_many_members():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
def attach(flags=0):
    handle, options = ctypes.c_void_p(), Options(ctypes.sizeof(Options), flags)
    assert not lib.dmring_attach(ctypes.byref(handle), b"fleet", ctypes.byref(options))
    return handle
def publish(r, topic):
    assert not lib.dmring_publish_wait(r, topic, size(len(topic)), b"x", size(1), -1)
def subscribe(r, topic):
    assert not lib.dmring_subscribe(r, topic, size(len(topic)), 0)
"""
LEAVE_SCREEN = "\033[?25h\033[?1049l"
children = []


def start(host, command, **options):
    child = subprocess.Popen(["dmring-host", "on", str(host), "sh", "-c", command],
                             start_new_session=True,
                             **{"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL,
                                **options})
    children.append(child)
    return child


def program(host, source):
    return start(host, 'exec python3 -c "$SOURCE"', stderr=None,
                 env={**os.environ, "SOURCE": LIBRARY + source})


def on(host, args, status=0):
    return sh(f"dmring-host on {host} ringctl {args}", status)


def top(prefix=""):
    return json.loads(sh(f"{prefix} ringctl -j top fleet"))


def survey(what, prefix="", ring="fleet"):
    return json.loads(sh(f"{prefix} ringctl -j {what} show {ring} all-hosts", None))["hosts"]


def members(host):
    return json.loads(on(host, "-j member show fleet"))


def ringd_of(host):
    with socket.socket(socket.AF_UNIX) as s:
        s.connect(sh(f"dmring-host on {host} printenv DMRING_RUN_DIR").strip() + "/ringd.sock")
        return struct.unpack("3i", s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]


def peak_kib(pid):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1])


def serve(name, command, ring="fleet"):
    start(3, f"exec ringctl serve {ring} parallel 2 service {name} {command}")
    until(lambda: name in on(4, f"service show {ring}"), "the offer")
    start(4, f"while :; do echo | ringctl call {ring} service {name}; sleep 0.05; done")


def stopped_reader(host, topic):
    reader = start(host, f"exec ringctl recv fleet topic {topic}")
    until(lambda: topic in on(host, "topic show fleet"), "the subscription")
    reader.send_signal(signal.SIGSTOP)
    until(lambda: sh(f"ps -o state= -p {reader.pid}").strip() == "T", "the stop")
    sh(f"echo | ringctl send fleet topic {topic}")
    return reader


@contextlib.contextmanager
def clean_ring():
    try:
        yield
    finally:
        while children:
            child = children.pop()
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGKILL)
            child.wait()
        until(lambda: all(h["answered"] and not h["members"] for h in survey("member")),
              "an empty ring")


class Screen:
    """A command on a terminal"""

    def __init__(self, command="exec ringctl top fleet"):
        self.master, self.tty = pty.openpty()
        self.resize(40)
        self.mode, self.output = termios.tcgetattr(self.tty), b""
        self.child = start(1, command, stdin=self.tty, stdout=self.tty, stderr=self.tty,
                           env={**os.environ, "TERM": "xterm"},
                           preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))

    def resize(self, rows):
        fcntl.ioctl(self.tty, termios.TIOCSWINSZ, struct.pack("4H", rows, 80, 0, 0))

    def type(self, keys):
        self.output = b""
        os.write(self.master, keys.encode())

    def read(self):
        while select.select([self.master], [], [], 0)[0]:
            self.output += os.read(self.master, 65536)
        return self.output.decode(errors="replace")

    def frame(self):
        """The last complete one, without escape sequences"""
        frames = re.findall(r"\033\[H(.*?)(?:\033\[J|(?=\033\[H))", self.read(), re.S)
        return re.sub(r"\033\[[0-9;]*[mK]| ?\r", "", frames[-1] if frames else "")

    def shows(self, pattern):
        began = time.monotonic()
        until(lambda: re.search(pattern, self.frame(), re.M), pattern)
        return time.monotonic() - began

    def is_restored(self):
        return LEAVE_SCREEN in self.read() and termios.tcgetattr(self.tty) == self.mode

    def ends(self):
        equal(self.child.wait(ktap.TIMEOUT), 0)
        assert self.is_restored(), self.output[-200:]


def test_troubles_appear():
    screen = Screen()
    screen.shows(r"^ +5  in ")
    serve("good", "cat")
    screen.shows(r"^ok .* good$")

    program(2, "r = attach()\nwhile True: publish(r, b'flood')")
    seconds = [screen.shows(r"TOPIC *\n.*\dk .*  flood$")]
    serve("slow", "sleep 0.3")
    seconds.append(screen.shows(r"SERVICE *\nslow +1 .*  slow$"))
    serve("broken", "false")
    seconds.append(screen.shows(r"SERVICE *\nfailing +1 .*  broken \(handler\)\nslow "))

    # The flood would soon get the stopped reader evicted.
    flood = next(m for m in members(2))
    os.kill(flood["pid"], signal.SIGKILL)
    reader = stopped_reader(5, "news")
    seconds.append(screen.shows(rf"READER *\n +5 +\d+ +{reader.pid} .*  ringctl$"))
    ktap.note("seconds until each appears: " + " ".join(f"{s:.1f}" for s in seconds))

    report = top()
    equal([s["service"] for s in report["services"]], ["broken", "slow", "good"])
    broken, slow, good = report["services"]
    assert broken["errors_per_s"] == broken["calls_per_s"] and not good["errors_per_s"], report
    equal([(r["node"], r["pid"]) for r in report["readers"]], [(5, reader.pid)])

    text = sh("ringctl top fleet")
    has(text, "broken (handler)", "LAGGING READER")
    assert "\033" not in text, text
    has(sh("ringctl -s service show fleet all-hosts"), "3     fleet  slow", "service broken\n")


def test_every_host_notices_a_reader_with_gaps():
    """The reader on host 2 is as slow, but has chosen to be lossy."""
    slowly = "while read -r line; do sleep 0.1; done"
    start(2, f"ringctl recv fleet topic orders lossy | {slowly}")
    slow = start(3, f"ringctl recv fleet topic orders | {slowly}")
    until(lambda: sh("ringctl topic show fleet all-hosts").count("orders") == 2, "the readers")
    start(4, "while seq -f %01000.0f 1000; do sleep 0.05; done | ringctl send fleet topic orders")

    def notices(host):
        report = json.loads(on(host, "-j health fleet", None))
        texts = [n["text"].split(";")[0] for n in report["notices"] if "on lag" in n["text"]]
        return report["health"], texts

    for host, where in (1, "host 3"), (2, "host 3"), (3, "this host"):
        text = f"readers on {where} that are over the limit on lag and miss messages: 1"
        until(lambda: notices(host) == ("healthy", [text]), f"the notice on host {host}")
    until(lambda: [(r["node"], r["lossy"]) for r in top()["readers"]] == [(3, True)], "top")

    os.killpg(slow.pid, signal.SIGTERM)
    until(lambda: notices(1) == ("healthy", []), "the end of the notice")


def test_idle_cache_hides_no_reader():
    """Like caches between lookups, the first readers are lossy and have the most lag."""
    program(2, "allow_many_members()\n"
               "for _ in range(1200): subscribe(attach(LOSSY), b'keys')\n"
               "publish(attach(SEND_ONLY), b'keys')\nsignal.pause()")
    until(lambda: sum(m["lag_ms"] > 250 for m in members(2)) == 1200, "the lag of the caches",
          pause=1)
    reader = stopped_reader(2, "news")

    report = until(lambda: (report := top())["readers"] and report, "a lagging reader")
    equal([(r["pid"], r["lossy"]) for r in report["readers"]], [(reader.pid, False)])
    has(str(report["notes"]), "The list of members is cut")


def test_services_are_sorted():
    offers = [("tax", 4), ("tax", 2), ("cart", 5), ("mail", 1), ("cart", 3)]

    for count, (name, host) in enumerate(offers, 1):
        start(host, f"exec ringctl serve fleet service {name} cat")
        until(lambda: sh("ringctl service show fleet").count("\nfleet ") == count, "the offer")

    def rows(command):
        found = re.findall(r"^(?:\d +)?fleet +(\w+) +(\d) ", sh(f"ringctl {command}"), re.M)
        return [(name, int(node)) for name, node in found]

    for command in "service show", "-s service show fleet", "service show fleet all-hosts":
        until(lambda: len(rows(command)) == len(offers), "all offers")
        equal(rows(command), sorted(offers))
    listed = json.loads(sh("ringctl -j service show fleet"))
    equal([(row["service"], row["node"]) for row in listed], sorted(offers))


def test_rare_delay_is_not_slow():
    """The dashboard has the same rule: the 99th percentile may reach a second."""
    start(3, "exec ringctl serve fleet service uneven sh -c 'read n; sleep $n'")
    until(lambda: "uneven" in on(4, "service show fleet"), "the offer")
    start(4, "while :; do for n in 0 0 0 0 0.15; do "
             "echo $n | ringctl call fleet service uneven; done; done")

    until(lambda: [s for s in top()["services"] if s["service"] == "uneven" and
                   s["state"] == "ok" and s.get("p99_us", 0) >= 100000], "an ok service")


def test_cancelled_calls_fail():
    """asyncio.wait_for() ends a call to a hung service in this way."""
    start(3, "exec ringctl serve fleet service hung sleep 1000")
    until(lambda: "hung" in on(4, "service show fleet"), "the offer")
    program(4, "import time\nr = ctypes.c_void_p()\n"
               "lib.dmring_call_begin.restype = ctypes.c_void_p\n"
               "assert not lib.dmring_connect(ctypes.byref(r), b'fleet', None, -1)\n"
               "while True:\n"
               "    call = lib.dmring_call_begin(r, b'hung', b'', size(0), size(0), 0, -1)\n"
               "    time.sleep(0.1)\n"
               "    lib.dmring_call_end(ctypes.c_void_p(call))")

    until(lambda: [s for s in top()["services"] if (s["service"], s["state"], s.get("error")) ==
                   ("hung", "failing", "cancelled")], "a failing service")
    until(lambda: 'service "hung" failed' in sh("ringctl health fleet", None), "the problem")


def test_bidirectional_controls_are_not_printed():
    """U+202E would show the rest of its line backwards."""
    controls = "\u061c\u200e\u200f\u2028\u202a\u202e\u2066\u2069"
    start(3, f"exec ringctl serve fleet service 'a{controls}\u05d0' false")
    start(4, f"while sleep 0.05; do echo | ringctl call fleet service 'a{controls}\u05d0'; "
             "echo | ringctl send fleet topic 'b\u202e\u05d0'; done")

    service = "a" + "?" * len(controls.encode()) + "\u05d0"
    for command, texts in (("top fleet", [service, "b\\xe2\\x80\\xae\u05d0"]),
                           ("health fleet", [service]), ("service show fleet", [service]),
                           ("-s service show fleet all-hosts", [service])):
        def output():
            text = on(4, command, None)
            assert not set(text) & set(controls), (command, ascii(text))
            return text

        until(lambda: all(text in output() for text in texts), command)


def test_no_color():
    serve("broken", "false")
    for value, has_colour in ("", True), ("1", False):
        screen = Screen(f"NO_COLOR={value} exec ringctl top fleet")
        screen.shows(r"^failing ")
        equal(bool(re.search(r"\033\[(\d+;)*3\dm", screen.read())), has_colour)


def test_all_hosts():
    for host in range(1, 6):
        sh(f"dmring-host on {host} sh -c 'echo ring spare like fleet >>$DMRING_RUN_DIR/dmring.conf;"
           "ringd -r'")
    on(4, "ring wait spare timeout 60")

    reader = start(4, "exec ringctl recv spare topic 'a b'")
    until(lambda: "a b" in on(4, "topic show spare"), "the subscription")
    until(lambda: "4     spare  1        false   a b" in on(1, "topic show spare all-hosts"))
    has(on(1, "peer show spare all-hosts"), "host 5 ring spare node 1 ")
    until(lambda: f"host 4 ring spare id 0 pid {reader.pid} " in
          on(2, "member show spare all-hosts"))

    equal(survey("topic", ring="spare")[3]["subscriptions"],
          json.loads(on(4, "-j topic show spare")))
    equal(list(survey("member", ring="spare")[3]["members"][0]),
          list(json.loads(on(4, "-s -j member show spare"))[0]))

    equal(sh("ringctl topic show spare 2>&1"), "ring  members  prefix  topic\n")
    screen = Screen("exec ringctl topic show spare")
    until(lambda: "ringctl topic show spare all-hosts" in screen.read(), "the hint")
    has(on(1, "member show none all-hosts", 1), 'no ring "none"')
    has(on(1, "top none", 1), 'no ring "none"')


def test_silent_host():
    ringd = ringd_of(3)
    os.kill(ringd, signal.SIGSTOP)
    try:
        until(lambda: [(h["node"], h["why"]) for h in top()["hosts"] if not h["answered"]] ==
              [(3, "silent")], "the silent host")
        has(sh("ringctl top fleet"), "(its ringd does not answer)")
        has(on(1, "member show fleet all-hosts", 1), "cannot show host 3")
    finally:
        os.kill(ringd, signal.SIGCONT)


def test_stopped_top_slows_nobody():
    stopped, blocked = Screen(), Screen()
    stopped.shows("TOPIC")
    blocked.shows("TOPIC")
    equal([(m["lossy"], m["willing"]) for m in members(1)], [(True, False)] * 2)
    stopped.child.send_signal(signal.SIGSTOP)
    termios.tcflow(blocked.tty, termios.TCOOFF)

    # This is several times the log. The ring would stall, or evict a lossless reader.
    before = json.loads(on(1, "-s -j ring show fleet"))[0]["stats"]["evicted"]
    on(2, "send fleet topic bulk count 2000 size 32K")
    until(lambda: any(m["lag_ms"] > 500 for m in members(1)), "a lag")
    stats = json.loads(on(1, "-s -j ring show fleet"))[0]["stats"]
    equal((stats["evicted"], stats["lagging"], stats["max_lag_ms"]), (before, 0, 0))
    equal(json.loads(on(2, "-j top fleet"))["readers"], [])

    stopped.child.send_signal(signal.SIGCONT)
    stopped.shows("top has skipped")
    blocked.child.terminate()
    equal(blocked.child.wait(ktap.TIMEOUT), 0)
    equal(termios.tcgetattr(blocked.tty), blocked.mode)


def test_million_topics():
    """A table of all topics would need more memory than the limit."""
    screen = Screen("ulimit -s 1024; ulimit -d 20000; exec ringctl top fleet")
    screen.shows("TOPIC")
    sender = program(1, "r = attach()\nfor i in range(1000000):\n"
                        "    publish(r, b'customers/%032d' % i)\n"
                        "    i % 10 or publish(r, b'heavy')")
    screen.shows(r"TOPIC.*\n.* (8|9|10)\.\d  heavy$")
    until(lambda: screen.read() and sender.poll() is not None, "the last topic")
    equal(sender.returncode, 0)

    ktap.note(f"peak memory of top, with the ring's log: {peak_kib(screen.child.pid)} KiB")
    screen.type("q")
    screen.ends()


def test_long_lists_are_cut():
    """MEMBERS and TOPICS in the environment make the lists longer."""
    count, topics = int(os.environ.get("MEMBERS", 1200)), int(os.environ.get("TOPICS", 5000))
    program(2, "allow_many_members()\n"
               f"senders = [attach(SEND_ONLY) for _ in range({count - 1})]\nr = attach()\n"
               f"for i in range({topics}): subscribe(r, b'topic/%d' % i)\nsignal.pause()")
    until(lambda: survey("topic")[1].get("totals") == {"subscriptions": topics}, "all topics",
          pause=1)
    reader = stopped_reader(2, "late")

    # These clients never read their responses.
    with contextlib.ExitStack() as stack:
        for _ in range(100):
            client = stack.enter_context(socket.socket(socket.AF_UNIX))
            client.connect(os.environ["DMRING_RUN_DIR"] + "/ringd.sock")
            client.sendall(b'{"do":"survey","ring":"fleet"}\n')
        until(lambda: reader.pid in [r["pid"] for r in top()["readers"]], "the reader")

    host = until(lambda: next((h for h in survey("member")[1:2] if h["answered"]), None))
    equal((host["cut"], host["totals"]), (["members"], {"members": count + 1}))
    assert 100 < len(host["members"]) < count, len(host["members"])
    has(sh("ringctl topic show fleet all-hosts >/dev/null", 1), f"of {topics + 1} subscr")
    has(sh("ringctl top fleet"), "The list of members is cut on 1 host")
    ktap.note(f"peak memory of ringd: {peak_kib(ringd_of(1))} and {peak_kib(ringd_of(2))} KiB")


def test_names_stay_text():
    program(2, "r = attach()\n"
               "while True: publish(r, b'\\033[2J\\xff\\xc2\\x9b\\n\\xc3\\xa9')")
    escaped = "\\x1b[2J\\xff\\xc2\\x9b\\x0a\u00e9"
    until(lambda: [t["topic"] for t in top()["topics"]] == [escaped], "the topic")
    Screen().shows(re.escape(escaped))


def test_terminal():
    screen = Screen("exec bash --norc --noediting -i")
    screen.type("ringctl top fleet\n")
    screen.shows(r"^ +5  in ")
    assert termios.tcgetattr(screen.tty) != screen.mode

    screen.resize(14)
    screen.shows(r"ADDRESS \(3 more\)")
    screen.type("\x1a")
    until(lambda: "Stopped" in screen.read() and screen.is_restored(), "the suspension")
    until(lambda: not members(1), "the detach")

    screen.type("fg\n")
    screen.shows("LAGGING READER")
    until(lambda: members(1), "the attach")
    screen.type("\x03")
    until(screen.is_restored, "the end")
    screen.type("exit\n")
    equal(screen.child.wait(ktap.TIMEOUT), 0)


def test_without_ringd():
    prefix = "DMRING_RUN_DIR=/nonexistent"
    report = top(prefix)
    equal([h["node"] for h in report["hosts"]], [1])
    has(report["notes"][0], "Only this host is shown", "ringd is not running")
    has(sh(f"{prefix} ringctl member show fleet all-hosts", 1), "showing only this host")


def test_permissions():
    ktap.needs_users()
    sh('chmod a+x "$DMRING_RUN_DIR" "$DMRING_RUN_DIR/.."')
    sh('dmring-host on 3 sh -c \'chmod a+x "$DMRING_RUN_DIR"\'')
    owner, reader, stranger = (f"setpriv --reuid={uid} --regid={uid} --groups={groups}"
                               for uid, groups in ((1000, 1000), (1001, 2000), (1002, 1002)))
    for host in 1, 3:
        on(host, "ring set fleet owner 1000 group 2000 mode 0640")
    serve("cart", "cat")
    stopped = [(host, stopped_reader(host, f"secret{host}").pid) for host in (2, 3)]

    # Its lag would tell that it has not sent the message.
    deaf = program(4, "r = attach(NO_ECHO)\nsubscribe(r, b'deaf')\nsignal.pause()")
    until(lambda: "deaf" in on(4, "topic show fleet"), "the subscription")
    sh("echo | ringctl send fleet topic deaf")
    until(lambda: deaf.pid in [r["pid"] for r in top()["readers"]], "root to see that reader")

    for command in "top fleet", "member show fleet all-hosts", "top config":
        has(sh(f"{stranger} ringctl {command}", 1), "permission denied")

    # Host 2 has another owner.
    until(lambda: [len(h["subscriptions"]) for h in survey("topic", owner)] == [0, 0, 1, 0, 0])
    equal([h["hidden"] for h in survey("topic", reader)], [["subscriptions"]] * 5)

    for user in owner, reader:
        for what, name in ("member", "members"), ("peer", "links"), ("service", "services"):
            there = json.loads(sh(f"dmring-host on 3 {user} ringctl -s -j {what} show fleet"))
            here = survey(what, user)[2][name]
            equal([[(k, v is None) for k, v in o.items()] for o in here],
                  [[(k, v is None) for k, v in o.items()] for o in there])
        assert all(s["members"] for s in survey("service", user)[3]["services"])

        report = until(lambda: (r := top(user)) and any(
            s["service"] == "cart" and s.get("calls_per_s") for s in r["services"]) and r, "calls")
        equal(bool(report["topics_error"]), user == reader)

        # ringd itself must hide the rest.
        for readers in report["readers"], sum((h["lagging"] for h in survey("member", user)), []):
            equal(sorted((r["node"], r["pid"]) for r in readers), stopped)
            for r in readers:
                equal(sorted(r), ["comm", "id", "lag_ms", "lossy", "no_echo", "node", "pid"])
                assert r["lag_ms"] in [250 << n for n in range(12)], r

    has(sh(f"DMRING_RUN_DIR=/nonexistent {owner} ringctl top fleet"), "only root sees them")
    for flags in "-s", "-s -j":
        has(sh(f"{reader} ringctl {flags} service show fleet 2>&1 >/dev/null"),
            '"ringctl -s service show fleet all-hosts"')
    has(sh(f"{reader} ringctl -s service show fleet all-hosts"), "service cart\n    calls ")
    equal(sh("ringctl -s service show fleet 2>&1 >/dev/null"), "")


sys.exit(ktap.run(ktap.select(), around=clean_ring))
