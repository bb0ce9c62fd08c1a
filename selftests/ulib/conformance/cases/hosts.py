# SPDX-License-Identifier: GPL-2.0-only
"""Two hosts, each with a process of the driver

    h1 (10.9.0.1) --- br0 or wire --- h2 (10.9.0.2)
"""
import contextlib
import errno
import tempfile
from pathlib import Path

from cases.messages import ALL_BYTES, numbers
from ktap import ROOT, TIMEOUT, equal, has, sh, until
from protocol import MIB
from testbed import NetworkHost, add_bridge, ip

WIRE = ROOT / "selftests/harness/wire/wire"


def join(host, other, options):
    conf = host.dir / "conf"
    conf.write_text(f"ring news scope network node {host.number} "
                    f"listen 10.9.0.{host.number}:7000 insecure {options}\n"
                    f"peer news node {other.number} addr 10.9.0.{other.number}:7000\n")
    host.ctl(f"up {conf}")


@contextlib.contextmanager
def two_hosts(options="dead 60s", has_wire=False):
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        hosts = [NetworkHost(number, directory / str(number)) for number in (1, 2)]
        if has_wire:
            sh(f"{WIRE} start 1 2> /dev/null")
            stack.callback(sh, f"{WIRE} stop")
        else:
            add_bridge()
            stack.callback(ip, ["link del br0"])

        for host, other in zip(hosts, reversed(hosts)):
            host.create_namespace(f"10.9.0.{host.number}/24", on_bridge=not has_wire)
            stack.callback(host.delete_namespace)
            host.start_daemon()
            join(host, other, options)

        for host in hosts:
            host.ctl(f"ring wait news timeout {TIMEOUT}")
        yield hosts


def test_messages_and_calls_cross_hosts(driver):
    with two_hosts() as hosts:
        client, server = [driver.another(host.enter()).connect() for host in hosts]
        source, requests = server.subscribe("t"), server.serve("s", hold=1)

        client.publish("t", count=200)
        client.publish("t", "last", headers={"a": "1"}, confirm=True)
        equal(source.take(200), numbers(200))
        equal(source.next().headers, {"a": "1"})

        call = client.start_call("s", timeout=3600_000)
        request = requests.next()
        assert 1800_000 < request.left <= 3601_000
        request.end(fail="the card is blocked", errno=errno.ESRCH)
        has(call.fails(kind="handler").text, "the card is blocked")

        payload = ALL_BYTES * (MIB // 256)
        reply = client.call("s", payload)
        equal(reply.data, payload)
        client.call("s", "job", one_way=True)
        equal(requests.take(2), [payload, b"job"])


def test_another_host_finds_a_service_at_once(driver):
    with two_hosts(has_wire=True) as hosts:
        client, server = [driver.another(host.enter()).connect() for host in hosts]
        sh(f"{WIRE} set 1 in delay 20")
        for name in map(str, range(3)):
            server.serve(name)
            equal(client.call(name, "found").data, b"found")

        names = [f"s{number}" for number in range(20)]
        for command in [server.start("serve", service=name) for name in names]:
            command.result()
        equal(client.call(names[-1], "found").data, b"found")


def test_a_call_that_waits_for_a_full_remote_server_is_not_executed(driver):
    with two_hosts() as hosts:
        client, server = [driver.another(host.enter()).connect(max_requests=1) for host in hosts]
        requests = server.serve("s", hold=1)
        client.start_call("s")
        requests.next()

        # On a loaded machine, the other host's verdict can come too late.
        def kinds():
            calls = [client.start_call("s", timeout=50) for _ in range(8)]
            return {call.fails(errno.ETIMEDOUT).kind for call in calls}

        until(lambda: kinds() == {"not_executed"}, "calls that are known not to have run")
        equal(list(requests.events), [])


def test_closing_fails_on_a_host_that_is_cut_off(driver):
    with two_hosts() as hosts:
        process = driver.another(hosts[0].enter())
        early, late = process.connect(), process.connect(close_timeout=50)
        early.publish("t", "confirmed")
        early.close()

        ip(["link set br0 down"])
        late.publish("t", "only accepted")
        has(late.start_close().fails(errno.ETIMEDOUT).text, "not all hosts have confirmed")


def test_a_lost_quorum_is_reported_and_named_by_timeouts(driver):
    with two_hosts("dead 300") as hosts:
        process = driver.another(hosts[0].enter())
        ring = process.connect(send_only=True, watch=True, close_timeout=0)
        ring.serve("stuck", hold=1000)
        client = process.connect(confirms=True)
        until(lambda: ring.do("state").quorum, "the quorum")

        ip(["link set br0 down"])
        until(lambda: not ring.do("state").quorum, "the loss of the quorum")
        task = client.within(client.do("begin"))
        for command in (client.start_call("stuck", timeout=100),
                        task.start("publish", topic="t", confirm=True, timeout=100),
                        task.start("flush", timeout=100)):
            has(command.fails(errno.ETIMEDOUT).text, "no quorum")
        if not process.has("state events"):
            return

        process.logs("no quorum")
        while ring.states.next().quorum:
            pass

        ip(["link set br0 up"])
        while not ring.states.next().quorum:
            pass
        process.logs("has a quorum")
