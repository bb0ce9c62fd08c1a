# SPDX-License-Identifier: GPL-2.0-only
"""Floating addresses: reachable, announced, and never on two hosts

      h1 ---.                       Each host has 10.9.0.N and fd09::N. The functions "v4" and
      h2 ---+--- br0: the client    "v6" have 10.9.0.9 and fd09::9, and serve their node ID.
      h3 ---'                       h2 has arp_ignore set.

One netlink socket receives the address events of all hosts, so their order needs no clock.
"""

import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
from contextlib import suppress

import fleet
from fleet import TMP, pids, until
from ktap import equal, has, sh

FLOATING = {"v4": "10.9.0.9/24", "v6": "fd09::9/64"}
IPS = [prefix.split("/")[0] for prefix in FLOATING.values()]
QUICK = "steady 0.2 grace 0.3"
hosts = one, two, three = fleet.create(3, f"key {TMP}/key dead 1000 quorum dynamic")
watcher = subprocess.Popen(f"exec ip -o monitor address all-nsid >{TMP}/events", shell=True)


def inside(host, command, status=0):
    return sh(f"nsenter --net=/run/netns/h{host.node} {command}", status)


def define(function, options):
    one.run(f"{function} {options} {QUICK} user root -- {TMP}/serve")


def place(host):
    """Moves both functions to `host`. Afterwards they may run anywhere."""
    for where in (host.node, "1,2,3"):
        for function, prefix in FLOATING.items():
            define(function, f"address {prefix} hosts {where}")
        one.wait()
    assert_served_by(host)


def owners(ip):
    """The hosts that have had `ip`, in order, and None if none has it now. Fails on an overlap."""
    history = [None]
    pattern = rf"^\[nsid (\d+)\](Deleted )?\d+: \S+ +inet6? {re.escape(ip)}/(?:32|128) "
    for nsid, deleted in re.findall(pattern, (TMP / "events").read_text(), re.M):
        owner = by_nsid[int(nsid)]
        assert history[-1] in (None, owner), f"{ip} is on hosts {history[-1].node} and {owner.node}"
        if deleted or not history[-1]:
            history.append(None if deleted else owner)
    return history


def neighbour(ip):
    return sh(f"ip neigh show {ip} dev br0")


def mac(host):
    return json.loads(inside(host, "ip -j link show eth0"))[0]["address"]


def resolve(ip):
    """Only a solicited reply makes an entry REACHABLE. An announcement does not."""
    sh(f"ip neigh flush to {ip}")
    with socket.socket(socket.AF_INET6 if ":" in ip else socket.AF_INET, socket.SOCK_DGRAM) as s:
        until(lambda: s.sendto(b"", (ip, 9)) or "REACHABLE" in neighbour(ip), f"a reply for {ip}")


def fetch(ip):
    connection = http.client.HTTPConnection(ip, 80, timeout=60)
    with suppress(ConnectionRefusedError):
        connection.request("GET", "/")
        return int(connection.getresponse().read())


def assert_served_by(host, ips=IPS):
    for ip in ips:
        until(lambda ip=ip: owners(ip)[-1] is host, f"{ip} on host {host.node}")
        resolve(ip)
        has(neighbour(ip), mac(host))
        equal(until(lambda ip=ip: fetch(ip), f"a response from {ip}"), host.node)


def assert_taken_over(old):
    """The client sends nothing, so only an announcement can change its neighbour table."""
    for ip in IPS:
        until(lambda ip=ip: owners(ip)[-1] not in (None, old), f"a successor for {ip}")
        new = owners(ip)[-1]
        until(lambda ip=ip, new=new: mac(new) in neighbour(ip), f"the announcement of {ip}")
    for ip in IPS:
        assert_served_by(owners(ip)[-1], [ip])


def processes(host, name="."):
    return pids(f"--ns {host.ringd.pid} --nslist net '{name}'")


def kill(victims, signo):
    for pid in victims:
        with suppress(ProcessLookupError):
            os.kill(pid, signo)


def test_start():
    (TMP / "serve").write_text(f"""#!/bin/sh
        mkdir -p {TMP}/www$DMRING_NODE && cd {TMP}/www$DMRING_NODE && echo $DMRING_NODE >index.html
        case $DMRING_ADDRESS in *:*) DMRING_ADDRESS=[$DMRING_ADDRESS] ;; esac
        exec busybox httpd -f -p ${{DMRING_ADDRESS:-127.0.0.1}}:80""")
    (TMP / "serve").chmod(0o755)
    # A bridge takes the lowest MAC address of its ports, unless it has its own.
    sh("ip link set br0 address 02:00:00:00:00:fe; ip addr add fd09::fe/64 dev br0 nodad")
    for host in hosts:
        inside(host, f"ip addr add fd09::{host.node}/64 dev eth0 nodad")
    inside(two, "sysctl net.ipv4.conf.eth0.arp_ignore=1")
    one.wait_for_agents(3)
    place(one)
    equal([(row["address"], row["restarts"]) for row in one.show()],
          [(prefix, 0) for prefix in FLOATING.values()])
    has(one.run("show"), " address ", " fd09::9/64 ")


def test_address_is_no_source():
    """Not even on a device that has no address of its own"""
    inside(one, "sh -c 'ip link add bare up type veth; ip link set veth0 up; "
           "ip route add 10.9.0.8 dev bare; ip route add fd09::8 dev bare'")
    for target, source in (("10.9.0.8", "10.9.0.1"), ("10.9.0.11", "10.9.0.1"),
                           ("fd09::8", "fd09::1"), ("fd09::b", "fd09::1")):
        has(inside(one, f"ip route get {target}"), f" src {source} ")
    inside(one, "ip link del bare")


def test_taken_addresses_are_rejected():
    has(one.run("other address 10.9.0.9/25 user root -- true", 1), 'function "v4" has it')
    has(one.run("other address FD09:0::9/64 user root -- true", 1), 'function "v6" has it')
    has(one.run("other address 10.9.0.2/24 user root -- true", 1), "it is configured on host 2")
    has(one.run("other address 10.9.0.7/24 count 2 user root -- true", 2), 'requires "count 1"')


def test_address_of_another_machine_is_left_alone():
    for ip, bits in (("10.9.0.77", 24), ("fd09::77", 64)):
        sh(f"ip addr add {ip}/{bits} dev br0 {'nodad' * (bits == 64)}")
        define("thief", f"address {ip}/{bits} hosts 1")
        text = f"cannot add address {ip}/{bits}: another machine has it"
        until(lambda ip=ip, text=text: any(owners(ip)) or text in one.log(), "the probe")
        one.run("del thief")
        sh(f"ip addr del {ip}/{bits} dev br0")
        assert not any(owners(ip)), f"{ip} was taken from the client"


def test_hung_server_is_replaced_within_seconds():
    for option, timeout, seconds in (("", 5, 3), ("health-timeout 2 recover 1", 2, 1)):
        one.run("hangs address 10.9.0.10/24 hosts 1 at http://127.0.0.1:8100 health /up "
                f"env PORT=8100 {option} {QUICK} {fleet.WORKER}")
        one.wait()
        before = len(owners("10.9.0.10"))
        kill(processes(one, "^worker"), signal.SIGSTOP)
        until(lambda b=before: len(owners("10.9.0.10")) >= b + 2, "another server")
        equal(re.findall(r"not ready after \d+ s", one.log())[-1], f"not ready after {seconds} s")
        assert f"timed out after {timeout} s" in one.ctl("logs fleet hangs")
        one.run("del hangs")
        one.wait()


def test_server_that_keeps_dying_is_reported():
    one.run(f"dies hosts 1 {QUICK} {fleet.WORKER}")
    one.wait()
    for restarts in (1, 2, 3):
        kill(processes(one, "^worker"), signal.SIGKILL)
        until(lambda n=restarts: (s := json.loads(one.ctl("table get fleet.run state/1/dies/1")))
              .get("restarts") == n and not s.get("failures"), "a recovery")
    has(one.ctl("health", None), "it keeps failing after it recovers")
    one.run("del dies")


def test_address_is_defended():
    """The client claims both addresses, and announces that. Host 1 has long ceased to announce."""
    for ip in IPS:
        inside(three, f"ip neigh replace {ip} dev eth0 lladdr 02:00:00:00:00:fd nud stale")
    sh("sysctl net.ipv4.conf.br0.arp_notify=1 net.ipv6.conf.br0.ndisc_notify=1")
    sh("""ip addr add 10.9.0.9/32 dev br0; ip addr add fd09::9/128 dev br0 nodad
        ip link set br0 address 02:00:00:00:00:fd""")
    for ip in IPS:
        one.wait_for_log(f"also claims the address {ip};")
        until(lambda ip=ip: mac(one) in inside(three, f"ip neigh show {ip}"), "the defence")
    sh("ip addr del 10.9.0.9/32 dev br0; ip addr del fd09::9/128 dev br0")
    assert_served_by(one)


def test_planned_move():
    """Host 2 also answers the unicast probes with which a neighbour checks its entry."""
    for function, prefix in FLOATING.items():
        define(function, f"address {prefix} hosts 2")
    assert_taken_over(one)
    for ip in IPS:
        sh(f"ip neigh change {ip} dev br0 lladdr {mac(two)} nud probe")
        until(lambda ip=ip: "PROBE" not in neighbour(ip), "the end of the probe")
        has(neighbour(ip), "REACHABLE")


def test_each_process_is_killed():
    for name in ("ringd-address", "ringd-guard", "ringapp", "ringd-agent"):
        before = {ip: len(owners(ip)) for ip in IPS}
        kill(processes(two, name), signal.SIGKILL)
        until(lambda b=before: all(len(owners(ip)) >= b[ip] + 2 for ip in IPS), f"a new {name}")
        one.wait()
        # Three failures in a row would make "wait" fail.
        for function in FLOATING:
            one.run(f"restart {function}")
        one.wait()
        assert_served_by(two)
    two.wait_for_log("(ringd-address) was killed")


def test_host_is_cut_off():
    """The second time, all its processes are stopped, so only the kernel can remove the address."""
    for frozen in (False, True):
        place(three)
        victims = processes(three) if frozen else []
        kill(victims, signal.SIGSTOP)
        three.set_link("nomaster")
        assert_taken_over(three)
        kill(victims, signal.SIGCONT)
        three.set_link("master br0")
        one.wait_for_agents(3)


def test_two_hosts_and_a_witness():
    """Host 3 is the witness. The address stays while the standby is away, and then moves to it."""
    place(one)
    for function, prefix in FLOATING.items():
        define(function, f"address {prefix} hosts 1,2")
    before = owners(IPS[0])
    two.set_link("nomaster")
    one.wait_for_agents(2)
    has(one.ctl("health", None), "warning: only two hosts")
    has(one.run(f"v4 address {FLOATING['v4']} hosts 1,2 {QUICK} user root -- {TMP}/serve 2>&1"),
        "witness")
    equal(owners(IPS[0]), before)
    two.set_link("master br0")
    one.wait_for_agents(3)
    one.set_link("nomaster")
    assert_taken_over(one)
    assert_served_by(two)
    for prefix in FLOATING.values():
        assert pids(f"-f 'address={prefix} --takeover'"), "a probe has delayed the takeover"
    one.set_link("master br0")
    two.wait_for_agents(3)


def test_all_processes_are_killed():
    place(three)
    victims = processes(three)
    kill(victims, signal.SIGSTOP)
    kill(victims, signal.SIGKILL)
    three.ringd.wait()
    assert_taken_over(three)
    three.boot()
    one.wait_for_agents(3)


def test_address_passes_to_another_function():
    """The old function loses its own lock to a higher count, and is slow to stop."""
    one.run("del v4")
    one.run("slow address 10.9.0.9/24 hosts 2 steady 0.2 grace 600 "
            "-- sh -c 'trap \"\" TERM; exec sleep 7001'")
    one.wait()
    one.run(f"slow count 2 hosts 2 {QUICK} user root -- sleep 7002")
    one.run("del slow")
    for host in (two, one):
        define("v4", f"address 10.9.0.9/24 hosts {host.node}")
        until(lambda host=host: any(row["host"] == host.node and "release the floating address"
                                    in row.get("detail", "") for row in one.show("v4")
                                    if "host" in row), "a wait for the address")
    assert owners(IPS[0])[-1] is two
    kill(pids("-fx 'sleep 7001'"), signal.SIGKILL)
    assert_served_by(one, IPS[:1])


def test_unsuitable_hosts_are_left():
    """Host 1 lacks the subnet. On host 2, the administrator has configured the address."""
    inside(two, "ip addr add 10.8.0.9/24 dev eth0")
    inside(three, "ip addr add 10.8.0.3/24 dev eth0 label eth0:1")
    for function in FLOATING:
        one.run(f"del {function}")
    one.wait()
    define("v4", "address 10.8.0.9/24")
    one.wait_for_log("cannot add address 10.8.0.9/24: no Ethernet device of this host is up")
    two.wait_for_log("cannot add address 10.8.0.9/24: it is already configured on device eth0")
    has(inside(two, "ip addr show eth0"), "10.8.0.9/24")
    inside(two, "ip addr del 10.8.0.9/24 dev eth0")
    until(lambda: owners("10.8.0.9")[-1] is three, "the third host")
    inside(three, "ip link del dmip0")
    three.wait_for_log("lost address 10.8.0.9/24: another program has removed it")
    until(lambda: len(owners("10.8.0.9")) == 4, "a restart")
    inside(three, "ip addr del 10.8.0.3/24 dev eth0")
    three.wait_for_log("lost address 10.8.0.9/24: no Ethernet device")
    one.run("del v4")
    one.wait()


def test_drain_and_stop():
    place(three)
    one.ctl("host drain fleet node 3")
    assert_taken_over(three)
    for function in FLOATING:
        one.run(f"stop {function}")
    one.wait()
    for host in hosts:
        assert "dmip" not in inside(host, "ip link")


def test_clean_shutdown():
    fleet.shut_down(hosts)


by_nsid = {row["id"]: hosts[int(row["name"][1:]) - 1] for row in json.loads(sh("ip -j netns"))}
status = fleet.run_tests()
watcher.terminate()
sys.exit(status)
