#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""losses.py [WORD...]: a reader gets each accepted message of another host, or a gap.

    h1: reader --+-- h2: reader
                 X-- h3: senders; it crashes, is cut off, or is drained and restarted

$FAULTS and $UPGRADES set the number of rounds. $SEED chooses the faults.
"""

import contextlib
import os
import random
import shutil
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
import three_hosts  # noqa: E402

# isort: split
import ktap  # noqa: E402
from ktap import equal, has, until  # noqa: E402
from testbed import add_bridge  # noqa: E402

MEMBER = Path(__file__).with_name("losses-member.py")


class Host(three_hosts.Host):
    @property
    def marker(self):
        return self.run_dir / "v.confirmed"

    def run(self, name, role):
        """Start a member, and wait for its first line."""
        process = self.spawn(f"{MEMBER} {role}", name)
        until(lambda: self.lines(name), f"the first line of {role}")
        assert "Traceback" not in self.log(name), self.log(name)
        return process


class Cluster:
    def __init__(self, hosts):
        self.hosts, self.readers, self.third = hosts, hosts[:2], hosts[2]
        for host in self.readers:
            host.run("read", "read")

    def await_all(self):
        three_hosts.await_view(self.hosts)

    def await_exclusion(self):
        three_hosts.await_view(self.readers)

    def await_progress(self, name):
        """The readers get a message that the third host has yet to send."""
        count = len(self.third.lines(name))
        until(lambda: len(self.third.lines(name)) > count + 20, "the sender to go on")
        last = self.third.lines(name)[-1]
        until(lambda: all(last in host.lines("read") for host in self.readers), last)

    def finish(self):
        """Returns what each reader has got, once the third host is back."""
        self.await_all()
        self.third.send("end")
        until(lambda: all("end" in host.lines("read") for host in self.readers), "the end")
        return [host.lines("read")[1:-1] for host in self.readers]


@contextlib.contextmanager
def cluster(options=""):
    with three_hosts.running(Host, options) as hosts:
        yield Cluster(hosts)


def silent_losses(accepted, got):
    """The accepted messages that @got lacks, without a gap between their neighbours there"""
    place = {message: index for index, message in enumerate(got)}
    silent, missing, start = [], [], 0

    for message in [*accepted, None]:
        if message and message not in place:
            missing.append(message)
            continue

        end = place.get(message, len(got))
        if "gap" not in got[start:end]:
            silent += missing
        missing, start = [], end
    return silent


def test_the_checker_finds_a_silent_loss():
    equal(silent_losses(list("abcd"), ["a", "gap", "c"]), ["d"])
    equal(silent_losses(list("abcd"), ["gap", "a", "d"]), ["b", "c"])


def test_a_sender_that_starts_in_a_cut_causes_one_gap_after_a_crash():
    with cluster() as c:
        c.third.set_link("down")
        c.third.run("once", "once lost")
        until(lambda: not c.third.marker.exists(), "the disk to know of the sender")

        c.third.crash()
        c.third.boot()
        equal(c.finish(), [["gap"], ["gap"]])


def test_confirming_senders_cause_no_gap():
    with cluster() as c:
        c.third.send("first")
        c.third.run("confirm", "confirm second")
        until(lambda: all("second" in host.lines("read") for host in c.readers), "the message")
        until(c.third.marker.exists, "the disk to know that the first sender has left")

        c.third.crash()
        c.third.boot()
        equal(c.finish(), [["first", "second"]] * 2)


def test_a_host_that_returns_without_its_disk_causes_one_gap():
    with cluster() as c:
        c.third.run("stream", "stream a")
        c.await_progress("stream")
        until(lambda: not c.third.marker.exists(), "the disk to know of the sender")
        # The answer follows the report that names the sender.
        for host in c.readers:
            host.ctl("member show v all-hosts")

        c.third.crash()
        shutil.rmtree(c.third.run_dir)
        c.third.boot()
        for got in c.finish():
            equal((got.count("gap"), got[-1]), (1, "gap"))


def test_a_crash_in_a_partition_that_continues_causes_one_gap():
    with cluster("partition continue") as c:
        c.third.set_link("down")
        until(lambda: c.third.view() == 1, "a ring of the third host alone")
        c.third.send("confirmed")
        until(lambda: not c.third.marker.exists(), "the disk to know of the partition")

        c.third.crash()
        c.third.boot()
        equal(c.finish(), [["gap"], ["gap"]])


def test_a_drained_host_accepts_no_messages_until_it_rejoins():
    with cluster() as c:
        c.third.ctl("host drain v")
        has(ktap.sh(f"{c.third.enter()} {MEMBER} try rejected", 1), "this host is drained")

        waiting = c.third.spawn(f"{MEMBER} once late", "once")
        until(lambda: str(waiting.pid) in c.third.ctl("member show v").split(), "the sender")
        c.third.stop_ringd()
        c.third.start_ringd()

        until(lambda: c.third.lines("once"), "the message to be accepted")
        until(lambda: all("late" in host.lines("read") for host in c.readers), "the message")
        equal(c.finish(), [["late"], ["late"]])


def test_a_drained_host_that_the_majority_needs_keeps_sending():
    with cluster() as c:
        c.hosts[1].crash()
        until(lambda: c.third.view() == 2, "a ring of two hosts")
        c.third.ctl("host drain v timeout 1s", 1)

        c.third.send("needed")
        until(lambda: c.hosts[0].lines("read") == ["ready", "needed"], "the message")


def test_planned_upgrades_lose_nothing():
    with cluster() as c:
        sender = c.third.run("stream", "stream a")
        for _ in range(int(os.environ.get("UPGRADES", 2))):
            c.third.ctl("host drain v")
            c.third.stop_ringd()
            c.third.replace_kernel()
            c.third.start_ringd()
            c.await_all()
            c.await_progress("stream")

        sender.terminate()
        equal(sender.wait(ktap.TIMEOUT), 0)
        accepted = c.third.lines("stream")
        ktap.note(f"{len(accepted)} messages")
        for got in c.finish():
            equal(sorted(set(got) ^ set(accepted)), [])
            equal(got, accepted)


def inject(c, rng):
    """Returns the fault's name, when the third host is back."""
    fault = rng.choice(["crash", "cut", "cut and crash"])
    time.sleep(rng.uniform(0, 0.2))

    if "cut" in fault:
        c.third.set_link("down")
        time.sleep(rng.uniform(0, 0.5))
    if "crash" in fault:
        c.third.crash()
    if fault == "cut" or rng.random() < 0.3:
        c.await_exclusion()

    if "crash" in fault:
        c.third.boot()
    else:
        c.third.set_link("up")
    c.await_all()
    return fault


def test_no_fault_loses_a_message_without_a_gap():
    rng = random.Random(int(os.environ.get("SEED", 1)))

    for _ in range(int(os.environ.get("FAULTS", 2))):
        with cluster() as c:
            sender = c.third.run("stream", "stream a")
            fault = inject(c, rng)
            sender.terminate()
            sender.wait(ktap.TIMEOUT)

            accepted = [line for line in c.third.lines("stream") if line != "lost"]
            for got in c.finish():
                equal(silent_losses(accepted, got), [])
                assert got.count("gap") <= 1, f"{got.count('gap')} gaps"
            ktap.note(f"{fault}: {len(set(accepted) - set(got))} of {len(accepted)} lost")


add_bridge()
sys.exit(ktap.run(ktap.select()))
