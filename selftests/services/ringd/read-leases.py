#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""read-leases.py [WORD...]: an exclusion waits for a read lease only where a member asks for it.

    h1: member --+-- h2: member, which may ask
                 X-- h3: member; the host fails or leaves

All hosts have the same clock, so the tests compare the times in their group pages. A test that
expects no wait has a lease of 20 s. A wait is then certain to show, however slow the machine is.
"""

import contextlib
import json
import os
import signal
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace

TOP = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOP / "selftests/lib"))
os.environ.update(PATH=f"{TOP}/ctl:{os.environ['PATH']}")

import ktap  # noqa: E402
from ktap import ON_DAEMON, equal, until  # noqa: E402
from testbed import NetworkHost, add_bridge  # noqa: E402

SHORT_DEAD_MS = 4000 if ON_DAEMON else 10000
LONG_DEAD_MS = 60000
PEERS = "".join(f"peer v node {node} addr 10.9.0.{node}\n" for node in (1, 2, 3))


class Member:
    def __init__(self, host, asks):
        program = Path(__file__).with_name("lease-member")
        self.process = host.spawn(f"{program} v {'ask' if asks else ''}")

    def page(self):
        print(file=self.process.stdin, flush=True)
        return SimpleNamespace(**json.loads(self.process.stdout.readline()))

    def await_page(self, fact, what):
        return until(lambda: fact(page := self.page()) and page, what)

    def await_promise(self):
        self.await_page(lambda page: page.now < page.read == page.current, "the promise")

    def await_exclusion(self):
        return self.await_page(lambda page: page.hosts == 2, "a view of two hosts")


class Host(NetworkHost):
    def __init__(self, number, work):
        super().__init__(number, work / str(number))
        self.create_namespace(f"10.9.0.{number}/24")
        self.start_daemon()
        self.ringd = self.spawn(f"{TOP}/services/ringd/ringd -c {work}/conf -d {self.run_dir}",
                                "journal")

    def await_ring(self):
        def is_closed():
            shown = json.loads(self.ctl("-j ring show v", None) or "[{}]")[0]
            return (shown.get("state"), shown.get("hosts")) == ("closed", 3)

        until(is_closed, "a ring of three hosts")

    def lose_ring(self):
        """The other hosts notice that at once. ringd creates the ring again, and joins."""
        self.ctl("ring del v")
        self.ringd.send_signal(signal.SIGHUP)


@contextlib.contextmanager
def cluster(dead_ms, asks):
    """Yields the hosts and their members, once the third host has its lease."""
    with tempfile.TemporaryDirectory() as work:
        Path(work, "conf").write_text(f"ring v insecure order safe dead {dead_ms}\n{PEERS}")
        hosts = [Host(number, Path(work)) for number in (1, 2, 3)]
        try:
            for host in hosts:
                host.await_ring()
            members = [Member(host, asks and host.number == 2) for host in hosts]
            members[2].await_page(lambda page: page.now < page.current, "a lease")
            for member in members if asks else ():
                member.await_promise()

            yield hosts, members
        finally:
            for host in hosts:
                host.delete_namespace()
                host.kill_children()


def fail(host):
    host.ringd.kill()
    host.ctl("ring del v")


def test_an_exclusion_waits_if_a_member_asks():
    with cluster(SHORT_DEAD_MS, asks=True) as (hosts, members):
        fail(hosts[2])

        for member in members[:2]:
            assert member.await_exclusion().hosts_at >= members[2].page().last_read
        for member in members[:2]:
            member.await_promise()


def test_a_restarted_host_does_not_give_up_its_old_lease():
    with cluster(SHORT_DEAD_MS, asks=True) as (hosts, members):
        def view():
            return json.loads(hosts[0].ctl("-j ring show v"))[0]["view"]

        before = view()
        hosts[2].lose_ring()

        until(lambda: view() > before, "a new view")
        assert members[0].page().now >= members[2].page().last_read


def test_an_exclusion_does_not_wait_if_no_member_asks():
    with cluster(LONG_DEAD_MS, asks=False) as (hosts, members):
        fail(hosts[2])

        for member in members[:2]:
            page = member.await_exclusion()
            assert page.hosts_at < members[2].page().last_current <= page.excluded, page
            equal(page.last_read, 0)


def test_a_host_that_leaves_gives_up_its_lease():
    with cluster(LONG_DEAD_MS, asks=True) as (hosts, members):
        hosts[2].ringd.send_signal(signal.SIGUSR1)

        for member in members[:2]:
            page, leaver = member.await_exclusion(), members[2].page()
            equal((leaver.current, leaver.read), (0, 0))
            assert max(page.hosts_at, page.excluded) < leaver.last_read, page


def test_the_promise_ends_with_the_last_member_that_asks():
    with cluster(SHORT_DEAD_MS, asks=True) as (_, members):
        members[1].process.kill()
        members[0].await_page(lambda page: page.now < page.current and not page.read, "its end")


add_bridge()
sys.exit(ktap.run(ktap.select()))
