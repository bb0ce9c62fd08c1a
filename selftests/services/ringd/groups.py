#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""groups.py [WORD...]: each message becomes one job for each queue group that it matches.

    h1: publishers, a gateway --+-- h2: workers
                                +-- h3: workers

The three rings differ in their order. All tests share them, and each has its own topics and
services. $LAG sets the limit on lag.
"""

import itertools
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOP / "selftests/lib"))
os.environ.update(PATH=f"{TOP}/ctl:{os.environ['PATH']}", LD_LIBRARY_PATH=str(TOP / "ulib"))

import ktap  # noqa: E402
from ktap import ON_DAEMON, equal, has, until  # noqa: E402
from testbed import NetworkHost, add_bridge  # noqa: E402

WORK = Path(tempfile.gettempdir()) / f"groups.{os.getpid()}"
RINGS = "fifo", "total", "safe"
BURST = 5000 if ON_DAEMON else 500
STALL_SECONDS = 4 if ON_DAEMON else ktap.TIMEOUT
# An emulated guest can delay a working reader by more than a second, which would cause a gap.
LAG = os.environ.get("LAG", "1s" if ON_DAEMON else "10s")

CONF = f"""
ring fifo insecure quorum majority dead 20s lag {LAG} mode 0666
peer fifo node 1 addr 10.9.0.1
peer fifo node 2 addr 10.9.0.2
peer fifo node 3 addr 10.9.0.3
ring total like fifo order total
ring safe like fifo order safe

group fifo billing prefix orders.
group fifo billing topic orders.new topic refund
group fifo audit topic orders.new
group fifo web topic form
group fifo late prefix late.
group fifo absent topic flood
group fifo present topic flood
""" + "".join(f"group {ring} {service} {binding}\n" for ring in RINGS for service, binding in (
    ("left", "prefix burst"), ("right", "topic burst"), ("large", r"prefix \xff")))

serials = itertools.count()


class Host(NetworkHost):
    def __init__(self, number: int) -> None:
        super().__init__(number, WORK / str(number))
        self.create_namespace(f"10.9.0.{number}/24")
        self.start_daemon()

        self.conf = self.dir / "conf"
        self.conf.write_text(CONF)
        self.ringd = self.spawn(f"{TOP}/services/ringd/ringd -c {self.conf} -d {self.run_dir}",
                                "journal")

    def is_ready(self) -> bool:
        shown = json.loads(self.ctl("-j ring show", None) or "[]")
        return [(ring["state"], ring["hosts"]) for ring in shown] == [("closed", 3)] * len(RINGS)

    def topics(self, service: str) -> list[str]:
        return [row["topic"] for row in json.loads(self.ctl("-j group show fifo"))
                if row["service"] == service]

    def reload(self, topics: list[str]) -> None:
        """Give the group "new" these topics in the file."""
        lines = "".join(f"group fifo new topic {topic}\n" for topic in topics)
        self.conf.write_text(f"{CONF}{lines}end\n")
        self.ringd.send_signal(signal.SIGHUP)
        until(lambda: self.topics("new") == topics, "the reload")

    def send(self, ring: str, topic: bytes, lines: list[str], *more: str) -> None:
        subprocess.run([*self.enter().split(), "ringctl", "send", ring, "topic", topic, *more],
                       input="".join(f"{line}\n" for line in lines), text=True, check=True,
                       timeout=ktap.TIMEOUT)

    def stats(self, service: str) -> Any:
        return next(row["stats"] for row in json.loads(self.ctl("-s -j service show fifo"))
                    if row["service"] == service and row.get("stats"))


class Worker:
    """A member of a group"""

    def __init__(self, host: Host, service: str, ring: str = "fifo") -> None:
        self.host, self.name = host, f"{service}.{next(serials)}"
        self.process = host.spawn(f"ringctl recv {ring} service {service} json", self.name)

        until(lambda: any((row["service"], row["node"]) == (service, host.number) and row["members"]
                          for row in json.loads(one.ctl(f"-j service show {ring}"))), service)

    def count(self) -> int:
        return self.host.log(self.name).count("\n")

    def jobs(self) -> list[Any]:
        jobs = [json.loads(line) for line in self.host.log(self.name).split("\n")[:-1]]
        return [{**job, "headers": {header["name"]: header["value"] for header in job["headers"]}}
                for job in jobs]

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(ktap.TIMEOUT)


def finish(count: int, *workers: Worker) -> list[str]:
    """Wait for so many jobs, and stop the workers. Returns a sorted "TOPIC DATA" for each job."""
    until(lambda: sum(worker.count() for worker in workers) >= count, f"{count} jobs")
    for worker in workers:
        worker.stop()

    return sorted(f"{job['headers']['dmring-topic']} {job['data']}"
                  for worker in workers for job in worker.jobs())


def problems(host: Host) -> list[str]:
    report = json.loads(host.ctl("-j health fifo", None))
    return [problem["cause"] for problem in report["problems"] if problem["kind"] == "group"]


def test_each_matching_service_gets_one_job() -> None:
    billing, audit = [Worker(two, "billing"), Worker(three, "billing")], Worker(one, "audit")

    for topic in b"orders", b"refunds", b"orders.new.x", b"refund", b"orders.new":
        one.send("fifo", topic, ["1"])
    two.send("fifo", b"orders.new", ["2"])

    equal(finish(4, *billing), ["orders.new 1", "orders.new 2", "orders.new.x 1", "refund 1"])
    equal(finish(2, audit), ["orders.new 1", "orders.new 2"])
    equal((one.stats("billing")["one_way"], one.stats("audit")["one_way"]), (3, 1))


def test_a_burst_reaches_two_groups_and_a_subscriber_in_each_order() -> None:
    lines = [f"{number:05}" for number in range(BURST)]

    for ring in RINGS:
        groups = [[Worker(host, name, ring) for host in hosts[1:]] for name in ("left", "right")]
        reader = three.spawn(f"ringctl recv {ring} topic burst count {BURST}", f"burst.{ring}")
        until(lambda: "burst" in three.ctl(f"topic show {ring}"), "the subscription")

        one.send(ring, b"burst", lines)
        for workers in groups:
            equal(finish(BURST, *workers), [f"burst {line}" for line in lines])
        equal((reader.wait(ktap.TIMEOUT), three.log(f"burst.{ring}").split()), (0, lines))


def test_the_largest_message_arrives_whole() -> None:
    topic = b"\xff% " + bytes(range(0x80, 0x100)) + (bytes(range(1, 0x20)) * 4)
    value, data = "v" * (4096 - len("x: \n")), "0123456789abcdef" * ((1 << 16) - 256)
    equal(len(topic), 255)

    for ring, host in zip(RINGS, (two, three, one)):
        worker = Worker(host, "large", ring)
        one.send(ring, topic, [data], "header", f"x:{value}")
        finish(1, worker)

        job, = worker.jobs()
        equal(urllib.parse.unquote_to_bytes(job["headers"]["dmring-topic"]), topic)
        equal((job["headers"]["x"], job["data"]), (value, data))


def test_the_gateway_publishes_jobs() -> None:
    post = ("import urllib.request; "
            "print(urllib.request.urlopen('http://127.0.0.1:7780/fifo?topic=form', b'hi').status)")
    worker = Worker(two, "web")
    gateway = one.spawn(f"{TOP}/services/ringapp/ringapp fifo", "gateway")

    until(lambda: ktap.sh(f'{one.enter()} python3 -c "{post}"', None), "the gateway")
    equal(finish(1, worker), ["form hi"])
    gateway.terminate()


def test_jobs_wait_for_a_member() -> None:
    one.send("fifo", b"late.a", ["1", "2"])
    equal(finish(2, Worker(two, "late")), ["late.a 1", "late.a 2"])

    one.send("fifo", b"late.b", ["3"])
    three.send("fifo", b"late.b", ["4"])
    equal(finish(2, Worker(three, "late")), ["late.b 3", "late.b 4"])


def test_a_reload_adds_and_removes_lines() -> None:
    worker = Worker(two, "new")
    for number, topics in enumerate([[], ["a"], ["b"], [], ["a", "b"]]):
        one.reload(topics)
        one.send("fifo", b"a", [str(number)])
        one.send("fifo", b"b", [str(number)])

    equal(finish(4, worker), ["a 1", "a 4", "b 2", "b 4"])
    one.reload([])


def test_health_names_the_hosts_that_lack_a_group() -> None:
    equal(problems(one), [])

    two.reload(["a"])
    until(lambda: problems(one), "the difference")
    equal(problems(one), ['messages that are published on host 1, host 3 create no jobs for the '
                          'group "new topic a", which host 2 has'])

    one.reload(["a"])
    until(lambda: "on host 3 create" in "".join(problems(two)), "one host to differ")
    three.ctl("group add fifo new topic a")
    until(lambda: not problems(one), "the hosts to agree")

    three.ctl("group del fifo new")
    for host in one, two:
        host.reload([])


def numbers_of(output: "subprocess.Popen[str]") -> Iterator[int]:
    """The numbers at the start of the messages of "ringctl send count N" """
    assert output.stdout
    return (int(line[:line.index(" ")]) for line in output.stdout)


def test_a_young_queue_holds_its_publisher_back() -> None:
    count, size = 1000, 32768
    one.ctl("ring add patient lag 10m")
    one.ctl("group add patient billing topic order")

    def waiting() -> int:
        shown = json.loads(one.ctl("-j -s service show patient"))
        return sum(int(entry.get("stats", {}).get("jobs_waiting", 0)) for entry in shown)

    sender = one.spawn(f"ringctl send patient topic order count {count} size {size}")
    until(lambda: waiting() >= 200, "a queue of 8 MiB")
    one.ctl("send patient topic other count 1 size 16")
    assert waiting() < 300

    worker = one.spawn(f"ringctl recv patient service billing count {count}")
    equal(list(numbers_of(worker)), list(range(count)))
    equal(sender.wait(ktap.TIMEOUT), 0)
    one.ctl("ring del patient")


def test_a_hung_member_makes_the_others_lose_nothing() -> None:
    count, size = 2400, 32768       # over 64 MiB
    one.ctl("ring add hung lag 3s")
    one.ctl("group add hung billing topic order")

    hangs = WORK / "hangs"
    script = f"sleep 4; touch {hangs}; while [ -e {hangs} ]; do sleep 0.2; done"
    one.spawn(f"ringctl serve hung parallel 1 service billing sh -c '{script}'", "hung")
    one.ctl("send hung topic order count 1 size 16")
    until(hangs.exists, "a job that is older than the lag")

    # The hung member takes one more job. Reading the counters makes this one the slower side.
    worker = one.spawn(f"ringctl recv hung service billing count {count - 1} timeout 120")
    sender = one.spawn(f"ringctl send hung topic order count {count} size {size}")
    for number in numbers_of(worker):
        if number % 50 == 0:
            rows = json.loads(one.ctl("-j -s service show hung"))
            equal([row["stats"]["dropped"] for row in rows if row.get("stats")], [0])

    equal((sender.wait(ktap.TIMEOUT), worker.wait(ktap.TIMEOUT)), (0, 0))
    hangs.unlink()
    one.ctl("ring del hung")


def test_a_full_group_stalls_nobody_and_reports_its_drops() -> None:
    count, size = 2400, 32768       # over 64 MiB
    reader = two.spawn(f"ringctl recv fifo topic flood count {count} timeout {ktap.TIMEOUT}")
    present = three.spawn(f"ringctl recv fifo service present count {count} > /dev/null")
    until(lambda: "flood" in two.ctl("topic show fifo"), "the subscription")
    until(lambda: "present" in one.ctl("service show fifo"), "the worker")

    sender = one.spawn(f"ringctl send fifo topic flood count {count} size {size}", "flood")
    got, times = zip(*((number, time.monotonic()) for number in numbers_of(reader)))
    pause = max(after - before for before, after in itertools.pairwise(times))
    ktap.note(f"the reader has waited at most {pause:.2f} s")
    equal(got, tuple(range(count)))
    assert pause < STALL_SECONDS

    equal((sender.wait(ktap.TIMEOUT), present.wait(ktap.TIMEOUT)), (1, 0))
    dropped = one.stats("absent")["dropped"]
    has(one.log("flood"), f"a full queue group has lost {dropped} jobs")
    has(one.ctl("health fifo", None), "DEGRADED", "dropped", f": {dropped}")

    late = two.spawn(f"ringctl recv fifo service absent count {count - dropped}")
    equal(sorted(numbers_of(late)), list(range(count - dropped)))


add_bridge()
hosts = one, two, three = [Host(number) for number in (1, 2, 3)]
try:
    until(lambda: all(host.is_ready() for host in hosts), "three rings of three hosts")
    sys.exit(ktap.run(ktap.select()))
finally:
    for each in hosts:
        each.ringd.kill()
        each.kill_children()
