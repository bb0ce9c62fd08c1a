# SPDX-License-Identifier: GPL-2.0-only
"""End-to-end tests of functions on three hosts. logic.c has the tests that need no processes."""

import json
import os
import re
import signal
import socket
import sys
from pathlib import Path

import fleet
import rig
import worklog
from fleet import TMP, WORKER, pids, until
from load import Load
from ktap import equal, has, needs_guest, sh, skip_all_without_users

QUICK = "steady 0.2 grace 0.3"
SHOP = "shop count 3 steady 0.5 at http://127.0.0.1:8000 health /up env PORT=8000"
skip_all_without_users()
hosts = one, two, three = fleet.create(3, f"key {TMP}/key dead 1500 quorum dynamic")


def problems(host):
    """The causes in "ringctl health", by subject. A function outranks its service."""
    found = json.loads(host.ctl("-j health", None))["problems"]
    return {p["name"]: p["cause"] for p in sorted(found, key=lambda p: p["kind"] == "function")}


def remove(*functions):
    """Also deletes the workers' logs, which a later function of the same name would continue."""
    for function in functions:
        one.run(f"del {function}")
    one.wait()
    for function in functions:
        (TMP / f"{function}.log").unlink(missing_ok=True)


def test_start_and_usage_errors():
    one.wait_for_agents(3)
    equal(one.run("-j"), one.run("-j show"))
    has(one.ctl("health"), "HEALTHY: 2 rings, 0 problems", "0 functions: 0 of 0 instances")
    has(one.run("stop nobody", 1), 'no function "nobody"')
    has(one.run("shop count 2", 2), "-- COMMAND")
    has(one.ctl("run other show", 1), 'functions are not enabled for ring "other"')
    has(sh("nsenter --net=/run/netns/h1 -S 33 -G 33 ringctl run fleet x -- id", 1), "only root")


def test_root_needs_its_word():
    def users():
        return sh("ps -o user= -p $(pgrep -d, -fx 'sleep 702.')").split()

    has(one.run(f"who {QUICK} -- sleep 7020", 1), '"user root"')
    one.run(f"who count 2 user www-data files 99 {QUICK} -- sleep 7021")
    one.wait()
    has(two.run("who -- sleep 7022", 1), 'lacks "user www-data"')
    one.wait()
    equal(users(), ["www-data"] * 2)

    has(two.run(f"who user root {QUICK} -- sleep 7022 2>&1"), "that it omits: count, files;")
    one.wait()
    equal(users(), ["root"])
    remove("who")


def test_agent_does_not_start_a_new_function_without_user():
    """These are the entries that ringctl of release 1.4 writes."""
    revision = {"command": ["touch", f"{TMP}/as-root"], "start": 9000, "steady": 1, "grace": 1}
    one.ctl("""table put fleet.run function/old '{"count":2,"revision":"a"}'""")
    one.ctl(f"table put fleet.run revision/old/a '{json.dumps(revision)}'")
    has(one.wait("old", 1), "the definition has no user")
    assert not (TMP / "as-root").exists()
    remove("old")


def test_help_and_completion():
    has(sh("ringctl run help"), "ringctl run NAME wait [FUNCTION] [timeout SEC]\n",
        "[cpu PERCENT]", "[sticky]", "[any-origin]", "[env NAME=VALUE]...", " -- COMMAND...\n")
    has(sh("ringctl logs help"), "ringctl logs NAME FUNCTION [lines N] [follow]\n")
    has(sh("ringctl --complete run fleet ''"), "show\n", "rebalance\n")
    has(sh("ringctl --complete run fleet shop count 2 ''"), "hosts\n", "grace\n")
    has(sh("ringctl --complete run fleet shop sticky ''"), "any-origin\n", "hosts\n")


def test_control_links_are_for_root():
    """A silent link that has named the control ring stays open only from a privileged port."""
    address, port = json.loads(two.ctl("-j ring show fleet"))[0]["listen"].rsplit(":", 1)
    (TMP / "link.py").write_text(f"""if True:
        import select, socket, sys
        link = socket.create_connection(("{address.strip('[]')}", {port}),
                                        source_address=("", int(sys.argv[1])))
        link.sendall(b"drngRING" + b"fleet.run".ljust(32, bytes(1)))
        print("closed" if select.select([link], [], [], 3)[0] else "open")""")

    for source, state in (300, "open"), (0, "closed"):
        equal(sh(f"nsenter --net=/run/netns/h1 python3 {TMP}/link.py {source}").strip(), state)


def test_rolling_update_under_load():
    gateway = one.spawn("ringapp listen 10.9.0.1:7780 fleet open", "gateway")
    two.run(f"{SHOP} env ANSWER=old {WORKER}")
    one.wait()
    equal(sorted(one.placement().values()), [1, 2, 3])
    one.wait_for_log("is at", "gateway")
    client = rig.Client("10.9.0.1", 7780)
    load = Load(client, [("GET", "/fleet/shop/"), ("POST", "/fleet/shop/")], 0.03)
    until(lambda: load.results, "a response")
    two.run(f"{SHOP} env ANSWER=new {WORKER}")
    one.wait()
    equal([line.event for line in worklog.read(TMP / "shop.log")][3:], ["end", "start"] * 3)
    two.run(f"{SHOP} start 1 user root -- sleep 1000")
    has(one.wait("shop", 1), "update rolled back: instance 1", "not ready after 1 s")
    until(lambda: len(worklog.starts(TMP / "shop.log")) == 7, "the old revision")
    equal(set(load.stop()), {(200, "old"), (200, "new")})
    shown = json.loads(client.get("/fleet/" + client.status()["functions"]))
    equal((shown["supervisor"], len(shown["instances"]), len(shown["alerts"])), (1, 3, 1))
    assert "ANSWER" not in str(shown)
    gateway.terminate()
    remove("shop")


def test_release_that_answers_500():
    """That is a failure only if the release before it did better."""
    def release(version, status, result=0):
        one.run(f"errs {QUICK} version {version} start {6 if result else 120} "
                f"at http://127.0.0.1:{{port}} user root -- perl {TMP}/errs.pl {status}")
        return one.wait("errs", result)

    (TMP / "errs.pl").write_text(r"""
        use IO::Socket::INET;
        $l = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT}", Listen => 9, Reuse => 1);
        while ($c = $l->accept) { print $c "HTTP/1.0 @ARGV X\r\n\r\nx" if sysread $c, $_, 999 }""")
    for version, status in enumerate((500, 500, 404, 501)):
        release(version, status)
    has(release("bad", 500, 1), "update rolled back", "returned status 500")
    remove("errs")


def test_release_that_fails_after_the_update():
    for word in (7005, 7006):
        one.run(f"late {QUICK} user root -- sleep {word}")
        one.wait()
    for count in range(3):
        until(lambda: one.show("late")[0]["restarts"] == count, "a restart")
        one.wait()
        os.kill(pids("-fx 'sleep 7006'")[0], signal.SIGTERM)

    until(lambda: pids("-fx 'sleep 7005'"), "the old release")
    has(one.wait("late", 1), "update rolled back", "signal 15")
    remove("late")


def test_rollback_verb():
    """The function has nearly the largest definition."""
    def define(word):
        one.run(f"big count 2 hosts 1,{'x' * 1000} alert /{'x' * 1000} {QUICK} "
                f"env PAD={'x' * 8000} user root -- sleep {word}")
        one.wait()

    define(7007)
    has(two.run("rollback big", 1), "no previous definition")
    define(7008)
    two.run("rollback big")
    two.wait()
    equal([len(pids(f"-fx 'sleep {word}'")) for word in (7007, 7008)], [2, 0])
    remove("big")


def test_options_of_offers():
    """The worker speaks HTTP, which a forwarded port passes on like any other protocol."""
    at = f"{QUICK} env ANSWER=yes at %s://127.0.0.1:{{port}} {WORKER}"
    gateway = one.spawn("ringapp listen 10.9.0.1:7781 fleet open", "offers")
    forward = one.spawn("ringapp fleet open forward 10.9.0.1:6432 to db", "offers")
    one.run("db hosts 2 " + at % "tcp")
    one.run("basket hosts 3 sticky any-origin " + at % "http")
    one.wait()
    one.wait_for_log("is at http://10.9.0.1:7781", "offers")
    one.wait_for_log("is at tcp", "offers")
    equal(rig.Client("10.9.0.1", 6432).get("/"), b"yes")
    response = rig.Client("10.9.0.1", 7781).ask("POST", "/fleet/basket/", text="yes",
                                                headers={"Origin": "http://elsewhere.test"})
    has(response.getheader("Set-Cookie", ""), "basket=")
    gateway.terminate()
    forward.terminate()
    remove("db", "basket")


def test_environment_limits_and_logs():
    needs_guest("cgroups")
    two.ctl("ring add notes order safe mode 0666")
    holder = two.spawn("ringctl table hold notes", "holder")
    one.run(f"""talk count 2 hosts 2,3 user www-data dir /tmp env 'A=x y' env B=2 files 77 {QUICK} \
        table notes memory 64M cpu 90 tasks 50 \
        -- sh -c 'cd /sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup)
        echo $(id -un) $OLDPWD $A $B $(ulimit -n) $(nice) $(cat memory.max cpu.max pids.max) $1
        printf "\\033[2J\\377 $DMRING_NODE\\n" >&2; exec sleep 1000' sh -j""")
    follower = three.spawn("ringctl logs fleet talk follow", "follower")
    for node in (2, 3):
        three.wait_for_log(f"@{node} ?[2J\ufffd {node}\n", "follower")
    follower.terminate()
    line = "www-data /tmp x y 2 77 0 67108864 90000 100000 50 -j"
    has(one.ctl("logs fleet talk"), f"talk.1@2 {line}\n", f"talk.2@3 {line}\n")
    equal((three.dir / "follower").read_text().count(line), 2)
    two.wait_for_log(f"fleet/talk.1: {line}")
    url = re.search(r"talk.1: ringapp: .* at (\S+)", (two.dir / "journal").read_text())[1]
    ask = f"busybox wget -Y off -qO- {url}/?status"
    has(sh(f"nsenter --net=/run/netns/h2 -S 33 {ask}"), '"functions"')
    has(sh(f"nsenter --net=/run/netns/h2 -S 65534 {ask}", 1), "401")
    notes = f"nsenter --net=/run/netns/h2 -S 33 busybox wget -Y off -qO- {url}/notes/?table"
    until(lambda: '"entries"' in sh(notes, None), "the table")
    remove("talk")
    holder.terminate()
    two.ctl("ring del notes")
    equal(sh("find /sys/fs/cgroup -name 'fleet-*'"), "")


def test_follower_that_misses_lines_fails():
    """The function prints more than its buffer holds while the follower is stopped."""
    one.run(f"flood hosts 1 count 1 {QUICK} user root -- sh -c 'echo first; "
            f"until [ -e {TMP}/flood ]; do sleep 0.1; done; seq -f %01000g 999; exec sleep 7030'")
    follower = one.spawn("ringctl logs fleet flood follow", "flood")
    one.wait_for_log("first", "flood")
    follower.send_signal(signal.SIGSTOP)
    (TMP / "flood").touch()
    until(lambda: "0999" in one.ctl("logs fleet flood lines 1"), "the last line")

    follower.send_signal(signal.SIGCONT)
    one.wait_for_log("0999", "flood")
    follower.terminate()
    equal(follower.wait(), 1)
    has(one.log("flood"), "its buffer overflowed")
    remove("flood")


def test_names_are_reserved():
    """Host 3 runs no instance. The stranger is a full member: it is in the ring's group."""
    def users(host):
        return [row["user"] for row in json.loads(host.ctl("-j service reserved fleet"))
                if row["service"] == "cart"]

    stranger = "setpriv --reuid 1001 --regid 33 --clear-groups ringctl recv fleet service cart/"
    denied = f"nsenter --net=/run/netns/h3 {stranger} timeout 1"
    cart = f"cart hosts 1 {QUICK} at http://127.0.0.1:{{port}}"
    early = three.spawn(f"{stranger} timeout 60", "stranger")
    until(lambda: "cart/" in one.ctl("service show fleet"), "the stranger")
    one.run(f"{cart} {WORKER}")
    one.wait()
    early.wait()
    has((three.dir / "stranger").read_text(), "evicted", "reserved")
    has(sh(denied, 1), "reserved for another user")
    (TMP / "cart.log").chmod(0o666)
    one.run(f"{cart} user www-data -- worker {TMP}")
    one.wait()
    until(lambda: [users(host) for host in hosts] == [[33]] * 3, "the new user")
    has(two.ctl("service show fleet"), "cart/")
    assert "evicted" not in (one.dir / "journal").read_text()
    # ringd restores the names before the agent runs.
    agent = three.agent()
    os.kill(agent, signal.SIGSTOP)
    three.ctl("ring del fleet")
    until(lambda: '"0660"' in three.ctl("-j ring show fleet", None), "the new ring")
    equal(users(three), [33])
    os.kill(agent, signal.SIGKILL)
    has(sh(denied, 1), "reserved for another user")
    until(lambda: three.agent() != agent, "the next agent")
    one.wait_for_agents(3)
    equal(users(three), [33])
    remove("cart")
    until(lambda: not any(map(users, hosts)), "the release")


def test_lasting_failure_raises_alert():
    monitor = three.spawn("ringctl monitor fleet", "monitor")
    (TMP / "alert").write_text(f'#!/bin/sh\necho "$@" >>{one.dir}/alerts\n')
    (TMP / "alert").chmod(0o755)
    (one.dir / "alerts").touch()
    (one.dir / "bin/rare").symlink_to("/bin/sleep")
    one.run(f"rare count 2 hosts 1,2 alert {TMP}/alert {QUICK} user root -- rare 1000")
    one.run("stranger count 2 user no-such-user -- true")
    message = f"on host 2 ({socket.gethostname()}): no such command"
    one.wait_for_log(f"fleet rare raised instance 2 {message}; it was moved", "alerts")
    two.wait_for_log(f"alert: rare: instance 2 {message}")
    two.wait_for_log("no such command; restarting in 0.4 s")
    one.wait("rare")
    equal([row["host"] for row in one.show("rare")], [1, 1])
    equal((one.dir / "alerts").read_text().count("raised"), 1)
    has(one.wait("stranger", 1), "no such user: no-such-user")
    until(lambda: "no-such-user" in problems(two).get("stranger", ""), "the alert in health")
    has(problems(two)["stranger"], 'function "stranger" has 0 of 2 instances running: instance')
    has(problems(two)["rare"], "has 2 of 2 instances running", message)
    has(one.ctl("host drain fleet timeout 600", 1), "cannot move instance rare/2", message)
    (two.dir / "bin/rare").symlink_to("/bin/sleep")
    one.run("restart rare")
    one.wait("rare")
    three.wait_for_log("alert reason rare: cleared", "monitor")
    one.wait_for_log("fleet rare cleared", "alerts")
    monitor.terminate()
    remove("rare", "stranger")


def test_alert_hook_of_another_user_is_not_run():
    hook = TMP / "foreign-hook"
    hook.write_text(f"#!/bin/sh\ntouch {TMP}/hook-ran\n")
    hook.chmod(0o755)
    os.chown(hook, 33, 33)
    one.run(f"hooked count 2 hosts 1 user www-data alert {hook} -- false")
    one.wait_for_log(f'cannot run the alert hook of "hooked": alert hook {hook} is not safe')
    remove("hooked")
    assert not (TMP / "hook-ran").exists()


def test_failing_singleton_moves():
    """The program disappears from its host only."""
    log = TMP / "job.log"
    for host in hosts:
        (host.dir / "bin/job").symlink_to(TMP / "bin/worker")
    one.run(f"job {QUICK} user root -- job {TMP}")
    one.wait()
    (one.dir / "bin/job").unlink()
    os.kill(pids("-x job")[0], signal.SIGKILL)
    until(lambda: worklog.starts(log)[-1].node == 2, "a successor")
    one.wait()
    three.wait_for_log(f"alert: job: instance 1 on host 1 ({socket.gethostname()}): no such")
    worklog.check_at_most_one(log)
    remove("job")


def test_children_inherit_no_preference():
    """Neither an alert command nor an instance gets what the agent has for itself."""
    needs_guest("real-time priority")
    agent = one.agent()
    sh(f"choom -p {agent} -n -900 && chrt -r -p 1 {agent}")
    (TMP / "report").write_text(f"""#!/bin/sh
        echo "${{3:-instance}}:" $(nice) $(cut -d' ' -f41 /proc/self/stat) $(ulimit -n) \
            $(cat /proc/self/oom_score_adj) $(ls /proc/self/fd) \
            $(sed -n 's/^Sig[BI]..:.0*/0/p' /proc/self/status) \
            "[$NOTIFY_SOCKET$KEPT]" >>{one.dir}/inherited
        exit 1""")
    (TMP / "report").chmod(0o755)
    (one.dir / "inherited").touch()
    one.run(f"heir count 2 hosts 1 alert {TMP}/report user root -- {TMP}/report")
    one.wait_for_log("raised:", "inherited")
    sh(f"chrt -o -p 0 {agent}")
    remove("heir")
    has((one.dir / "inherited").read_text(), "instance: 0 0 1024 0 0 1 2 3 0 0 []\n",
        "raised: 0 0 1024 0 0 1 2 3 0 0 [yes]\n")


def test_no_thread_of_a_manager_keeps_the_priority():
    needs_guest("a negative nice value")
    equal(sh(f"ps -o ni= -p {one.agent()}").split(), ["-10"])
    one.run(f"humble hosts 1 count 2 {QUICK} user root -- sleep 7014")
    one.wait()

    nice = "ps -ewwL -o comm=,ni=,args= | awk '/^log-writer .* 7014$/ { print $2 }'"
    equal(set(until(lambda: sh(nice).split(), "a log thread")), {"0"})
    remove("humble")


def test_memory_limit_forbids_swap():
    needs_guest("cgroups")
    one.run(f"small hosts 1 count 2 memory 64M {QUICK} user root -- sleep 7004")
    one.wait()
    swap = sh("cat /sys/fs/cgroup/fleet-1-small.1/memory.swap.max")
    remove("small")
    equal(swap, "0\n")


def test_manager_of_a_root_function_is_unprivileged():
    one.run(f"admin hosts 1 at http://127.0.0.1:{{port}} {QUICK} {WORKER}")
    one.wait()
    offer, = [m for m in json.loads(one.ctl("-j member show fleet")) if "admin/" in m["services"]]
    program, = pids("-x worker")
    manager, program = (Path(f"/proc/{pid}/status").read_text() for pid in (offer["pid"], program))
    remove("admin")
    has(manager, "Uid:" + "\t65531" * 4, "CapPrm:\t" + "0" * 16, "NoNewPrivs:\t1")
    has(program, "Uid:" + "\t0" * 4, "NoNewPrivs:\t0")


def test_definitions_and_logs_are_for_root():
    """www-data is a member of the ring, but not the function's user."""
    one.run(f"vault hosts 1 env KEY=hunter2 {QUICK} user root "
            "-- sh -c 'echo $KEY; exec sleep 7005'")
    one.wait()
    until(lambda: sh(f"grep -rls hunter2 {one.dir}/state", None), "the keeper")
    www = "nsenter --net=/run/netns/h1 -S 33 -G 33"
    sh(f"chmod 755 {one.dir}/state")
    seen = sh(f"""exec 2>&1; {www} sh -c 'ringctl logs fleet vault; ringctl run fleet show
        ringctl table export fleet.run; echo | ringctl call fleet service @functions
        grep -ras hunter2 {one.dir}/state /proc/[0-9]*/environ -l'; :""")
    remove("vault")
    has(seen, "only root", "permission denied", '"function":"vault"')
    assert "hunter2" not in seen and "/state/" not in seen and "/environ" not in seen, seen


def test_nothing_outlives_its_manager():
    one.run("daemon user root -- setsid -f sleep 7001")
    has(one.wait("daemon", 1), "exit status 0")
    one.run("del daemon")
    one.run(f"deaf {QUICK} user root "
            "-- sh -c 'trap \"\" TERM; setsid -f sleep 7002; exec sleep 7003'")
    for victim in ("ringapp", "ringd-guard"):
        old, = until(lambda: pids("-fx 'sleep 7002'"), "a daemon")
        os.kill(pids(f"-of '^[^ ]*/{victim} .*7003'")[0], signal.SIGKILL)
        until(lambda: set(pids("-fx 'sleep 7002'")) - {old}, "a restart")
        assert not os.path.exists(f"/proc/{old}")
    one.run("stop deaf")
    one.wait()
    equal(pids("-fx 'sleep 700.'"), [])
    equal(one.show(), [{"function": "deaf", "state": "stopped"}])
    remove("deaf")


def test_ringd_restarts_ringd_functions():
    one.run("kept hosts 1 user root -- sleep 7004")
    old, = until(lambda: pids("-fx 'sleep 7004'"), "an instance")
    os.kill(one.agents_parent(), signal.SIGKILL)

    one.wait_for_log("ringd-functions was killed by signal 9")
    until(lambda: set(pids("-fx 'sleep 7004'")) - {old}, "a new instance")
    assert not os.path.exists(f"/proc/{old}")
    remove("kept")


def test_at_most_one_in_a_partition():
    """The supervisor's host is partitioned, and all its processes but the worker are frozen."""
    def owners():
        return [host.node for host in hosts if "10.9.0.9/" in sh(f"ip -n h{host.node} address")]

    needs_guest("/dev/net/tun")
    log = TMP / "single.log"
    one.run(f"single address 10.9.0.9/24 {QUICK} {WORKER}")
    one.wait()
    equal(owners(), [1])
    equal(worklog.starts(log)[-1].node, 1)
    agent = one.agent()
    for pid in [agent] + pids("'ringd-guard|ringd-address|ringapp'"):
        os.kill(pid, signal.SIGSTOP)
    one.set_link("nomaster")
    until(lambda: worklog.starts(log)[-1].node == 2, "a successor")
    two.wait()
    equal((len(pids("-x worker")), owners()), (1, [2]))
    until(lambda: not Path(f"/proc/{agent}").exists(), "the watchdog of the frozen agent")
    one.set_link("master br0")
    one.wait_for_agents(3)
    one.wait()
    equal(one.placement(), {("single", 1): 2})
    worklog.check_at_most_one(log)
    remove("single")


def test_reload_changes_dead():
    """Both rings and the leases follow. No view changes, and the singleton keeps running."""
    def rings(host, field):
        return [ring[field] for ring in json.loads(host.ctl("-j ring show"))]

    def leases():
        return re.findall(r'"lease": ?(\d+)', one.ctl("table get fleet.run lock/leased"))

    one.run(f"leased {QUICK} {WORKER}")
    one.wait()
    views = rings(one, "view")
    for old, new in (1500, 2500), (2500, 1500):
        for host in hosts:
            conf = host.dir / "conf"
            conf.write_text(conf.read_text().replace(f"dead {old}", f"dead {new}"))
            equal(host.spawn(f"ringd -r -d {host.dir}/state", "journal").wait(), 0)
            equal(rings(host, "dead_ms"), [new, new])
        until(lambda lease=2000 + 2 * new: leases() == [str(lease)], "the new lease")
    equal(rings(one, "view"), views)
    equal(len(worklog.starts(TMP / "leased.log")), 1)
    remove("leased")


def test_shutdown_of_all_hosts_keeps_the_voters():
    """The steps of the units, without stopping the daemons. service.sh has a single shutdown."""
    def views():
        return [ring["view"] for ring in json.loads(one.ctl("-j ring show"))]

    before = views()
    has(one.ctl("shutdown rings", 1), "no shutdown was announced")
    announcers = [host.spawn(f"env DMRING_RUN_DIR={host.dir}/state ringctl shutdown announce",
                             "announcer") for host in hosts]
    until(lambda: all(host.ctl("service show fleet").count("@shutdown") == 3
                      for host in hosts), "the announcements")
    for host in hosts:
        has(host.ctl("shutdown rings 2>&1"), "is shutting down too")
    equal(views(), before)
    for announcer in announcers:
        announcer.terminate()
        equal(announcer.wait(), 0)


def test_shutdown_has_a_time_limit():
    one.run("slow hosts 3 steady 0.2 grace 600 user root "
            "-- sh -c 'trap \"\" TERM; exec sleep 7006'")
    one.wait()
    has(three.ctl("shutdown functions timeout 2", 1), "slow/1", "could not move 1 instances")
    one.run("del slow")
    os.kill(pids("-fx 'sleep 7006'")[0], signal.SIGKILL)
    one.wait()


def test_hung_agent_is_named_and_replaced():
    one.run(f"single count 1 {QUICK} {WORKER}")
    one.wait()
    holder = hosts[one.placement()["single", 1] - 1]
    agent, other = holder.agent(), hosts[holder.node % 3]
    os.kill(agent, signal.SIGSTOP)
    has(str(problems(other)), "agent")
    until(lambda: len({line.token for line in worklog.read(TMP / "single.log")}) == 2, "a restart")
    one.wait_for_agents(3)
    remove("single")


def test_definitions_need_disks_but_failover_does_not():
    """A file size limit of 0 makes a keeper's writes fail, as a full disk does."""
    keepers = [pids(f"-P {host.agent()} ringctl")[0] for host in (two, three)]
    for keeper in keepers:
        sh(f"prlimit --pid {keeper} --fsize=0:unlimited")
    has(one.run(f"unsafe count 1 {QUICK} {WORKER}", 1), "a power failure can undo it")
    has(str(problems(one)), "cannot write")
    one.wait()
    for keeper in keepers:
        sh(f"prlimit --pid {keeper} --fsize=unlimited")
    until(lambda: not problems(one), "the keepers")
    remove("unsafe")


def test_files_drain_and_power_failure():
    for host in hosts:
        (host.files / "a.conf").write_text(f"run fleet kept count 3 {QUICK} {WORKER}\n")
        host.ringd.send_signal(signal.SIGHUP)
    until(one.show, "the files")
    one.run(f"typed count 2 hosts 1 {QUICK} {WORKER}")
    one.wait()
    has(one.run("del kept", 1), "functions.d")
    has(two.ctl("host drain fleet node 1", 1), 'no other host can run function "typed"')
    one.ctl("host drain fleet node 3")
    equal([line.node for line in worklog.read(TMP / "kept.log") if line.event == "end"], [3])
    one.wait_for_agents(2)
    one.wait()
    before = one.placement()
    kept = f"table export fleet.run prefix instance/ file {one.dir}/state/fleet.run.db"
    until(lambda: one.ctl(kept) == one.ctl(kept.split(" file")[0]), "the keeper")
    for host in hosts:
        host.set_link("down")
    for host in hosts:
        host.crash()
    until(lambda: not pids("-x worker"), "instances to die with their agents")
    for host in reversed(hosts):
        host.boot()
    one.wait_for_agents(3)
    one.wait()
    equal(one.placement(), before)


def test_clean_shutdown():
    fleet.shut_down(hosts)


sys.exit(fleet.run_tests())
