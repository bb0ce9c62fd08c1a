#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-only
"""The network emulator, measured with plain sockets. Start it through selftests/harness/native/run.

    h1 --- p1 --+
    h2 --- p2 --+-- wire        host N has the addresses 10.9.0.N and fd09::N
    h3 --- p3 --+

A busy machine only adds time. So each time has a lower bound, and only a minimum has an upper one.
"""

import contextlib
import ctypes
import random
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))
import ktap  # noqa: E402
import testbed  # noqa: E402
from ktap import equal, has, sh  # noqa: E402

BASE_MS = 2
PORT = 7000


def wire(arguments, status=0):
    return sh(f"{ktap.ROOT}/selftests/harness/wire/wire {arguments}", status)


def add_host(host, number):
    testbed.Namespace(host).create_namespace(f"10.9.0.{number}/24", f"fd09::{number}/64",
                                             on_bridge=False, mac=number)


def remove_host(host):
    sh(f"ip link del p{host}; ip netns del h{host}")


@contextlib.contextmanager
def network():
    wire(f"start {BASE_MS} 2>>/tmp/wire.log")
    for host in 1, 2, 3:
        add_host(host, host)
    try:
        yield
    finally:
        for host in 1, 2, 3:
            remove_host(host)
        wire("stop")
        ktap.until(lambda: "dmring-wire" not in sh("cat /proc/net/unix"), "the switch to end")


def socket_on(host, family=socket.AF_INET, kind=socket.SOCK_DGRAM):
    """A socket stays in the namespace of the thread that has created it."""
    def create():
        with open(f"/run/netns/h{host}") as namespace:
            equal(ctypes.CDLL(None).setns(namespace.fileno(), 0), 0)
        return socket.socket(family, kind)

    with ThreadPoolExecutor() as thread:
        return thread.submit(create).result()


@contextlib.contextmanager
def path(source, target, number=None):
    """Yields a sender and its receiver, after address resolution."""
    with socket_on(source) as sender, socket_on(target) as receiver:
        receiver.bind(("", PORT))
        sender.connect((f"10.9.0.{number or target}", PORT))
        one_way_ms(sender, receiver)
        yield sender, receiver


def one_way_ms(sender, receiver):
    began = time.monotonic()
    sender.send(b"ping")
    equal(receiver.recv(100), b"ping")
    return 1000 * (time.monotonic() - began)


def expect_delay(source, target, ms):
    with path(source, target) as ends:
        assert min(one_way_ms(*ends) for _ in range(5)) >= ms
        ktap.until(lambda: one_way_ms(*ends) < ms + 10, f"a delay of about {ms} ms")


def arrivals(sender, receiver, count=100):
    """Sends numbers, and returns those that arrive. They fit into the receiver's buffer."""
    found, end = [], random.randbytes(8)
    for number in range(count):
        sender.send(bytes([number]))
    for _ in range(30):
        sender.send(end)

    while (data := receiver.recv(100)) != end:
        if len(data) == 1:
            found += data
    return found


def transfer(family, address, size):
    """Sends a TCP stream from host 1 to host 2. Returns its duration in seconds."""
    data = random.Random(size).randbytes(size)
    with (socket_on(2, family, socket.SOCK_STREAM) as listener,
          socket_on(1, family, socket.SOCK_STREAM) as sender, ThreadPoolExecutor() as thread):
        listener.listen()
        sender.connect((address, listener.getsockname()[1]))

        began = time.monotonic()
        thread.submit(sender.sendall, data)
        with listener.accept()[0] as receiver:
            assert receiver.makefile("rb").read(size) == data
        return time.monotonic() - began


def tcp_counter(host, name):
    names, values = sh(f"ip netns exec h{host} grep ^Tcp: /proc/net/snmp").splitlines()
    return int(values.split()[names.split().index(name)])


def test_delay_for_each_host_and_direction():
    wire("set 1 out delay 20")
    wire("set 2 in delay 40")
    for source, target, ms in (1, 2, 60), (1, 3, 20), (3, 2, 40), (2, 1, 0):
        expect_delay(source, target, BASE_MS + ms)

    wire("set all both delay 0")
    expect_delay(1, 2, BASE_MS)


def test_jitter_keeps_the_order():
    wire("set 1 out jitter 40")
    with path(1, 2) as ends:
        assert sum(one_way_ms(*ends) > 20 for _ in range(50)) >= 10
        ktap.until(lambda: one_way_ms(*ends) < 15, "a short delay")
        equal(arrivals(*ends), list(range(100)))


def test_loss_in_one_direction():
    with path(1, 2) as there, path(2, 1) as back:
        wire("set 2 in loss 30")
        count = sum(len(arrivals(*there)) for _ in range(20))
        assert 1280 < count < 1520, f"{count} of 2000 packets arrived"
        equal(arrivals(*back), list(range(100)))


def test_tcp_loses_single_segments():
    wire("set 1 out loss 2")
    transfer(socket.AF_INET, "10.9.0.2", 500000)
    transfer(socket.AF_INET6, "fd09::2", 500000)
    assert tcp_counter(1, "RetransSegs") > 0
    assert tcp_counter(2, "InSegs") > 1000000 / 1500
    equal(tcp_counter(2, "InErrs"), 0)


def test_loss_of_tcp_only():
    wire("set 1 out tcp-loss 5")
    for family, address in (socket.AF_INET, "10.9.0.2"), (socket.AF_INET6, "fd09::2"):
        before = tcp_counter(1, "RetransSegs")
        transfer(family, address, 500000)
        assert tcp_counter(1, "RetransSegs") > before + 3

    wire("set 1 out tcp-loss 100")
    with path(1, 2) as ends:
        equal(arrivals(*ends), list(range(100)))


def test_rate_limit():
    for link in "1 out", "2 in":
        wire(f"set {link} rate 8")
        assert transfer(socket.AF_INET, "10.9.0.2", 1000000) > 1
        wire(f"set {link} rate 0")
    ktap.until(lambda: transfer(socket.AF_INET, "10.9.0.2", 1000000) < 1, "full speed")


def test_host_returns_with_another_address():
    wire("set 2 in delay 30")
    expect_delay(1, 2, BASE_MS + 30)

    remove_host(2)
    add_host(2, 77)
    with path(1, 2, 77) as ends:
        assert one_way_ms(*ends) > BASE_MS + 30


def test_bad_commands_are_rejected():
    for arguments, message in (("0 in loss 1", "invalid host"), ("1 up loss 1", "direction"),
                               ("1 in loss 101", "0 to 100"), ("1 in delay nan", "invalid delay"),
                               ("1 in lag 1", "unknown setting"), ("1 in loss", "usage")):
        has(wire(f"set {arguments}", 2), message)
    has(wire("start 1", 1), "already running")


socket.setdefaulttimeout(ktap.TIMEOUT)
sys.exit(ktap.run(ktap.select(), around=network))
