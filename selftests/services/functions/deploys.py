# SPDX-License-Identifier: GPL-2.0-only
"""Updates, bad releases and overload, with unmodified servers and default options

    clients --> gateway, host 1 == ring "fleet" == hosts 1 to 3: gunicorn, uvicorn, npm, gRPC
            '-> nginx --------------------------> gunicorn, for comparison

UPDATES and OVERLOAD (seconds) set the lengths.
"""

import json
import os
import shutil
import signal
import sys
import time

import fleet
import grpc
import rig
from fleet import TMP, pids, until
from ktap import ROOT, equal, has, note, skip_all_without_users
from load import Load

UPDATES = int(os.environ.get("UPDATES", 10))
OVERLOAD = int(os.environ.get("OVERLOAD", 300))
AT = f"user root dir {TMP}/servers at http://127.0.0.1:{{port}}"
GUNICORN = "-- gunicorn -b 127.0.0.1:{port} shop:wsgi"
DONE = (200, "done")
skip_all_without_users()
hosts = one, two, three = fleet.create(3, "")
gateway = one.spawn("ringapp fleet open listen 10.9.0.1:7780 forward 10.9.0.1:7781 to calls",
                    "gateway")
client = rig.Client("10.9.0.1", 7780)


def deploy(name, words):
    one.run(f"{name} {words}")
    one.wait(name)


def remove(*names):
    for name in names:
        one.run(f"del {name}")
    one.wait()


def restarts(name):
    return [row["restarts"] for row in one.show(name)]


def failures(what, results, good=(DONE,)):
    bad = {result: count for result, count in results.items() if result not in good}
    note(f"{what}: {sum(bad.values())} of {results.total()} requests failed {bad or ''}")
    assert all(results[result] for result in good)
    return sum(bad.values())


def test_start():
    shutil.copytree(ROOT / "selftests/services/functions/servers", TMP / "servers")
    (TMP / "servers/package.json").write_text(json.dumps({"scripts": {"start": "node shop.mjs"}}))
    (TMP / "servers/.npmrc").write_text(f"update-notifier=false\ncache={TMP}/npm\n")
    one.wait_for_agents(3)
    one.wait_for_log("is at http", "gateway")


class Calls(Load):
    """Like Load, for gRPC calls that share one channel"""

    def send(self, channel, method, count, pause):
        while not self.stopping.wait(pause):
            try:
                result = len(list(channel.unary_stream(method)(b"%d" % count)))
            except grpc.RpcError as error:
                result = error.details()
            with self.lock:
                self.results[result] += 1


def start_load(name):
    """Returns short requests and streams of 6 or 8 s, and their correct results."""
    if name == "calls":
        channel = grpc.insecure_channel("10.9.0.1:7781", [("grpc.enable_http_proxy", 0)])
        return Calls(channel, [("/T/Tokens", n) for n in (0, 1, 16)], 0.3), (0, 1, 16)

    requests = [("POST", f"/fleet/{name}/{path}") for path in ("work/0", "work/0.5", "tokens/12")]
    return Load(client, requests, 0.3), (DONE, (200, "data: x\n\n" * 12))


def update_under_load(server):
    name, words = server
    deploy(name, f"count 3 {words}")
    load, good = start_load(name)
    for version in range(UPDATES):
        deploy(name, f"count 3 version {version} {words}")
    return failures(f"{UPDATES} updates of {name}", load.stop(), good)


def test_updates():
    servers = {"gunicorn": f"{AT} {GUNICORN}",
               "uvicorn": f"{AT} -- uvicorn --port {{port}} shop:asgi",
               "npm": f"{AT} -- npm start",
               "naive": f"{AT} env NAIVE=1 -- npm start",
               "calls": f"{AT.replace('http', 'tcp')} -- python3 calls.py"}
    failed = rig.together(update_under_load, servers.items())
    saved = one.ctl("logs fleet npm").count("state saved")
    remove(*servers)
    equal((failed, saved), ([0] * 5, 3 * UPDATES))


def survive_releases(kind):
    """gunicorn itself would kill a worker that loads for more than 30 s."""
    fault, count = kind
    name, words = f"{fault}-{count}", f"count {count} {AT} {GUNICORN} --timeout 300"
    deploy(name, words)
    load = Load(client, [("POST", f"/fleet/{name}/work/0.2")] * 2, 0.5)
    for seconds in (1, 14, 60):
        one.run(f"{name} env FAULT={fault} env AFTER={seconds} {words}")
        cause = one.wait(name, 1)
        has(cause, "update rolled back")
        note(f"after {seconds} s: {cause}")
        until(lambda: client.servers(name) == count, "the old release", pause=2)
        one.run(f"rollback {name}")
        one.wait(name)
        equal(client.get(f"/fleet/{name}/"), b"done")
    return failures(name, load.stop())


def test_bad_releases():
    kinds = [(fault, count) for count in (3, 1) for fault in ("raise", "exit", "hang")]
    failed = rig.together(survive_releases, kinds)
    remove(*(f"{fault}-{count}" for fault, count in kinds))
    equal(failed[:3], [0] * 3)


def survive_late_crashes(kind):
    """Gateways repeat a GET that a crash has interrupted."""
    seconds, count = kind
    name, words = f"late-{seconds}-{count}", f"count {count} {AT} -- node shop.mjs"
    deploy(name, words)
    equal(client.get(f"/fleet/{name}/"), b"done")
    load, began = Load(client, [("GET", f"/fleet/{name}/work/0.2")] * 2, 0.5), time.monotonic()
    one.run(f"{name} env CRASH={seconds} {words}")
    until(lambda: f"{name}: update rolled back" in one.log(), "a rollback", seconds=400)
    note(f"{name} was rolled back after {time.monotonic() - began:.0f} s")
    until(lambda: "still have" not in one.wait(name, 1), "the old release", pause=2)
    failed = failures(name, load.stop())
    one.run(f"del {name}")
    return failed


def test_releases_that_serve_and_then_crash():
    kinds = [(seconds, count) for count in (3, 1) for seconds in (1, 14, 60)]
    failed = rig.together(survive_late_crashes, kinds)
    one.wait()
    equal(failed[:3], [0] * 3)


def start_nginx(port):
    servers = "".join(f"server 10.9.0.{host.node}:{port};" for host in hosts)
    paths = "".join(f"{kind}_temp_path {TMP}/{kind};"
                    for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (TMP / "nginx.conf").write_text(f"""
        daemon off; user root; pid {TMP}/nginx.pid; error_log stderr notice; events {{ }}
        http {{ access_log off; {paths} upstream all {{ {servers} }}
                server {{ listen 80; location / {{ proxy_pass http://all; }} }} }}""")
    nginx = one.spawn(f"nginx -c {TMP}/nginx.conf", "nginx")
    one.wait_for_log("start worker process", "nginx")
    return nginx


def test_overload():
    deploy("peak", f"count 3 health /up {AT} {GUNICORN}")
    deploy("rival", f"count 3 {AT} -- gunicorn -b 0.0.0.0:{{port}} shop:wsgi"
           .replace("{port}", "8000"))
    nginx = start_nginx(8000)
    loads = [Load(client, [("POST", "/fleet/peak/work/1")] * 21, 0.01),
             Load(rig.Client("10.9.0.1", 80), [("POST", "/work/1")] * 21, 0.01)]
    time.sleep(OVERLOAD)

    ours, theirs = map(failures, ("ringapp", "nginx"), rig.together(Load.stop, loads))
    killed, log = restarts("peak"), one.ctl("logs fleet peak")
    nginx.terminate()
    remove("peak", "rival")
    equal((killed, log.count("peak: down")), ([0] * 3, 0))
    assert ours <= theirs


def test_hung_instances_are_replaced_in_turn():
    def is_replaced():
        states = [row["state"] for row in one.show("hung")]
        assert len([state for state in states if state not in ("running", "down")]) <= 1, states
        times.setdefault(sum(restarts("hung")), round(time.monotonic() - began, 1))
        return 3 in times

    deploy("hung", f"count 3 health /up recover 3 env AFTER=2 {AT} {GUNICORN} --name hung")
    for pid in pids("-f '^[^ ]*python.* --name hung'"):
        os.kill(pid, signal.SIGSTOP)
    began, times = time.monotonic(), {}
    try:
        until(is_replaced, "three restarts")
    finally:
        note(f"seconds until each restart: {times}; {time.monotonic() - began:.1f} in all")
        remove("hung")


def test_one_instance_answers_500():
    """Once on each host, so also on that of the gateway"""
    def share_failed(name):
        deploy(name, f"count 3 env BROKEN={name[-1]} {AT} {GUNICORN}")
        load = Load(client, [("POST", f"/fleet/{name}/work/0.2")] * 6, 0.05)
        time.sleep(60)
        return failures(name, load.stop()) / load.results.total()

    names = ["broken-1", "broken-2", "broken-3"]
    shares = rig.together(share_failed, names)
    remove(*names)
    assert max(shares) <= 0.05


def test_clean_shutdown():
    gateway.kill()
    fleet.shut_down(hosts)


sys.exit(fleet.run_tests())
