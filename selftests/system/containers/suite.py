#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The images, with the commands and the configuration of examples/containers. See ./run.

    dmring-0  dmring-1  dmring-2   echo-0 ... echo-6     this script, and a name server that lags
       '---------'---------'----------'---------'-----------'
                    selftests/harness/wire, 0.5 ms
"""

import contextlib
import os
import re
import shlex
import sys
import tempfile
from pathlib import Path

import yaml

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))
import engine  # noqa: E402
import ktap  # noqa: E402
from ktap import equal, has, sh, until  # noqa: E402
from load import Load  # noqa: E402
from pods import EXAMPLES, Cluster, http_status, new_key, objects  # noqa: E402

PAYLOADS = {"secret-message", "secret-request", "secret-commit", "secret-upload", "secret-download"}


def start_voters(cluster):
    return [cluster.voter(index) for index in range(3)]


def await_echo(container, text):
    until(lambda: text in container.run(f"echo {text} | ringctl call fleet service echo", None),
          "a reply", pause=0.5)


def send_payloads(cluster, client, server):
    """The HTTP client uses loopback, so that the bodies cross the network only in the ring."""
    Path("file").write_text("secret-download\n" * 200_000)
    engine.background(f"{server.network.enter} python3 -m http.server -b 127.0.0.1 >web.out 2>&1")
    for command in ("ringctl serve fleet service echo cat", "ringctl recv fleet",
                    "ringapp fleet offer web at http://127.0.0.1:8000"):
        engine.background(f"{server.host.inside(command)} >>server.log 2>&1")

    await_echo(client.host, "secret-request")
    until(lambda: client.host.run("echo secret-message | ringctl send fleet") or
          "secret-message" in Path("server.log").read_text(), "the message")
    client.host.run("ringctl table put config key secret-commit")
    has(server.host.run("ringctl table get config key"), "secret-commit")

    curl = (f"{client.network.enter} curl -sf --oauth2-bearer {cluster.secrets['token']} "
            "http://127.0.0.1:7780/fleet")
    equal(sh(f"{curl}/echo -d secret-upload"), "secret-upload")
    until(lambda: sh(f"{curl}/web/file", None) == Path("file").read_text(), "the file", pause=0.5)


def captured_payloads(cluster):
    dump = engine.background(f"{engine.SWITCH} tcpdump -Z root -i any -Q in -B 65536 -U "
                             "-w capture 2>tcpdump.log")
    until(lambda: "listening" in sh("cat tcpdump.log", None), "tcpdump")
    first, second, _ = [pod.wait_ready() for pod in start_voters(cluster)]
    has(first.host.status(), "CapEff:\t" + "0" * 16, "CapBnd:\t" + "0" * 16)
    has(first.host.run("touch /tmp/file", 1), "Read-only")
    send_payloads(cluster, first, second)

    sh(f"curl -s http://{first.network.address}:7780/end-of-capture")
    until(lambda: b"end-of-capture" in Path("capture").read_bytes(), "the end of the capture")
    dump.terminate()
    dump.wait()
    has(Path("tcpdump.log").read_text(), "\n0 packets dropped by kernel")

    capture = Path("capture").read_bytes()
    assert len(capture) > Path("file").stat().st_size
    return {payload for payload in PAYLOADS if payload.encode() in capture}


def test_links_hide_all_payloads(cluster):
    equal(captured_payloads(cluster), set())


def test_capture_shows_unencrypted_payloads(cluster):
    for name, text in cluster.files.items():
        cluster.files[name] = text.replace("encrypt tls", "insecure")
    equal(captured_payloads(cluster), PAYLOADS)


def test_voters_have_the_recommended_options(cluster):
    sh(f"{ktap.ROOT}/ctl/ringctl init fleet 10.9.0.1 10.9.0.2 10.9.0.3 dir .")
    options = re.search(r"(?m)^ring fleet key \S+ (.*)", Path("dmring.conf").read_text())[1]
    has((EXAMPLES / "dmring.conf").read_text(), options)
    for index in range(3):
        has(cluster.files[f"dmring-{index}.conf"], options)


def test_wrong_key_is_named_and_founds_no_ring(cluster):
    first, _, last = [pod.wait_ready() for pod in start_voters(cluster)]
    last.delete()
    sh(f"rm -r {last.volumes['state']} {last.host.log}")
    cluster.secrets["key"] = new_key()
    last, other = cluster.voter(2), cluster.application(0)

    until(lambda: "dmring-2.dmring-voters uses a different key" in
          first.host.run("ringctl health", None), "the diagnosis", pause=1)
    has(last.host.run("ringctl host ready timeout 15", 1), "no quorum")
    has(other.host.run("ringctl host ready", 1), "no quorum")
    has(last.host.log.read_text(), "uses an unknown key")
    assert first.passes("readiness") and last.passes("liveness") and not last.passes("readiness")


def start_tools(pod):
    """A container with the application's rights, and with ringctl"""
    env = [{"name": "DMRING_HOST", "value": "/run/dmring-apps/socket"}]
    return pod.start(pod.specs[1] | {"image": "dmring", "command": ["sleep", "inf"], "env": env})


def test_all_pods_start_and_stop_at_once(cluster):
    for _ in range(2):
        pods = [*start_voters(cluster), cluster.application(0), cluster.application(1)]
        load = Load(pods)
        await_echo(pods[0].host, "hello")
        equal(pods[-1].host.run("ls /etc/dmring").split(), ["key"])
        pods[-1].containers[1].run("ringctl --version", 127)
        tools = start_tools(pods[-1])
        tools.run("ringctl ring del fleet", 1)
        tools.run(f"ringctl table put config start/{new_key()} yes")
        stored = pods[0].host.run("ringctl table list config")
        load.delete(*pods)
    equal(stored.count("start/"), 2)


def assert_only_drains():
    equal(set(re.findall(r"not responding|without leaving|restarting it", sh("cat *.log"))), set())


def test_rolling_restarts(cluster):
    """Each replaces all voters, one after the other."""
    voters = start_voters(cluster)
    load = Load(voters)
    for index in [2, 1, 0] * int(os.environ.get("ROLLOUTS", 10)):
        load.delete(voters[index])
        voters[index] = cluster.voter(index)
        load.add(voters[index])

    load.check()
    assert_only_drains()


def test_rollout_does_not_outrun_dns(cluster):
    voters = [pod.wait_ready() for pod in start_voters(cluster)]
    seeds = re.search(r"join (\S+)", cluster.files["application.conf"])[1]
    until(lambda: len(cluster.names.lookup(seeds)) == 3, "the names")
    cluster.names.lag, cluster.has_delays = 30, True

    for index in 2, 1, 0:
        voters[index].delete()
        equal({http_status(at, 7780, "/?live") for at in cluster.backends("dmring")}, {200})
        voters[index] = cluster.voter(index)
        assert cluster.names.lookup(seeds) & {pod.network.address for pod in voters}
        voters[index].wait_ready()


def add_table(cluster):
    """Copies the lines of the table "config" in each file."""
    for name, text in cluster.files.items():
        lines = re.findall(r"(?m)^\w+ config .*\n", text)
        cluster.files[name] += "".join(lines).replace("config", "jobs")
    cluster.voter_container["command"][-1] += ",jobs"


def test_rollout_adds_a_table(cluster):
    """One application keeps its old file, and another starts with the new one."""
    *voters, _ = [pod.wait_ready() for pod in [*start_voters(cluster), cluster.application(0)]]
    add_table(cluster)
    application = cluster.application(1)
    for index in 2, 1, 0:
        voters[index].delete()
        voters[index] = cluster.voter(index).wait_ready()
        voters[index].host.run(f"ringctl host ready timeout {ktap.TIMEOUT}")

    application.wait_ready().host.run("ringctl table put jobs first done")
    for pod in voters:
        until(lambda: "done" in sh(f"curl -s --oauth2-bearer {cluster.secrets['token']} "
                                   f"{pod.network.address}:7780/jobs/?table/first"), "the entry")


def test_table_that_lacks_a_keeper_is_not_ready(cluster):
    """No rollout is in progress, because only a host without a vote lacks the table's ring."""
    for name, line in ("dmring-2.conf", "table config"), ("application.conf", "ring config"):
        cluster.files[name] = cluster.files[name].replace(line, "#")
    first, *_ = start_voters(cluster)
    cluster.application(0).wait_ready()

    until(lambda: first.host.run("ringctl host show config", None).split().count("in") == 3,
          "the ring", pause=0.5)
    has(first.host.run("ringctl host ready timeout 10", 1), "is not loaded")
    first.host.run(f"ringctl host ready ring fleet timeout {ktap.TIMEOUT}")
    until(lambda: first.passes("liveness"), "the gateway")
    assert not first.passes("readiness")


def assert_cluster_works(cluster):
    first, *_ = [pod.wait_ready() for pod in [*start_voters(cluster), cluster.application(0)]]
    await_echo(first.host, "hello")
    until(lambda: first.host.succeeds(["ringctl", "health"]), "a healthy ring", pause=1)


def test_only_ipv6(cluster):
    cluster.prefixes = [engine.IPV6]
    assert_cluster_works(cluster)


def test_dual_stack_with_ipv4_names(cluster):
    cluster.prefixes = [engine.IPV4, engine.IPV6]
    assert_cluster_works(cluster)


def test_dual_stack_with_ipv6_names(cluster):
    cluster.prefixes = [engine.IPV6, engine.IPV4]
    assert_cluster_works(cluster)


def test_kernel_without_ipv6(cluster):
    source = ktap.ROOT / "selftests/system/containers/no-ipv6.c"
    sh(f"cc -shared -fPIC -o {engine.FILES}/dmring/no-ipv6.so {source}")
    cluster.voter_container["env"].append({"name": "LD_PRELOAD", "value": "/no-ipv6.so"})
    assert_cluster_works(cluster)


def test_pods_suit_quotas_and_tainted_nodes(cluster):
    for owner in objects("StatefulSet") + objects("Deployment"):
        pod = owner["spec"]["template"]["spec"]
        for container in pod.get("initContainers", []) + pod["containers"]:
            equal(set(container["resources"]["requests"]), {"cpu", "memory"})
        for constraint in pod.get("topologySpreadConstraints", []):
            equal(constraint["nodeTaintsPolicy"], "Honor")


def count_hosts(pod):
    return pod.host.run("ringctl host show fleet").split().count("in")


def test_scaling(cluster):
    voters = start_voters(cluster)
    load = Load(voters)
    for batch in 7, 1:
        others = [cluster.application(index) for index in range(7)]
        load.add(*others)
        equal(count_hosts(voters[0]), 10)
        for first in range(0, 7, batch):
            load.delete(*others[first:first + batch])
        equal(count_hosts(voters[0]), 3)

    load.check()
    assert_only_drains()
    until(lambda: voters[0].host.succeeds(["ringctl", "health"]), "a healthy ring", pause=1)


def compose_mounts(service):
    """Like Docker, it gives a new volume the owner and mode that the image has there."""
    for name, target, *options in (volume.split(":") for volume in service["volumes"]):
        sh(f"test -e {name} || cp -a {engine.FILES / service['image']}{target} {name}")
        yield Path(name).absolute(), target, "ro" in "".join(options)
    for target, mode in (tmpfs.split(":mode=") for tmpfs in service.get("tmpfs", [])):
        path = Path(tempfile.mkdtemp())
        path.chmod(int(mode, 8))
        yield path, target, False


def compose_start(name, service, enter="unshare --net", command=None):
    return engine.Container(name, service["image"], enter, list(compose_mounts(service)), command)


def create_key(service):
    """Only a container touches the key, so an engine's mapping of users does not matter."""
    container = compose_start("key", service, command=["sleep", "inf"])
    script = f"{shlex.join(service['command'])} && cat /etc/dmring/key"
    equal(container.run(script), container.run(script))


def test_compose(cluster):
    services = yaml.safe_load((EXAMPLES / "compose.yaml").read_text())["services"]
    echo, hosts = services.pop("echo"), {}
    sh(f"cp {EXAMPLES}/dmring.conf .")
    create_key(services.pop("key"))

    for name, service in services.items():
        network = engine.Network(cluster.prefixes)
        cluster.names.set(network.address, [name])
        hosts[name] = compose_start(name, service, network.enter)
    for name, service in services.items():
        until(lambda: hosts[name].succeeds(service["healthcheck"]["test"][1:]), name, pause=0.5)

    compose_start("echo", echo)
    await_echo(hosts["host-2"], "hello")
    hosts["host-3"].run("ringctl table put config motd hello")


def with_cluster(test):
    return lambda: test(Cluster())


@contextlib.contextmanager
def fresh_directory():
    os.chdir(tempfile.mkdtemp())
    os.chmod(".", 0o755)
    with engine.cleanup:
        try:
            yield
        except Exception:
            ktap.note(sh("tail -n 40 *.log", None))
            raise


engine.start()
tests = {name: with_cluster(test) for name, test in ktap.select().items()}
sys.exit(ktap.run(tests, around=fresh_directory))
