# SPDX-License-Identifier: GPL-2.0-only
"""Unmodified clients and the guide's examples on three hosts. The last test kills a host."""

import contextlib
import itertools
import json
import os
import shutil
import subprocess
import sys
import threading
from pathlib import Path

import ktap
import rig
from resp import CLOSED
from ktap import equal, until

HERE, EXAMPLES = Path(__file__).parent, ktap.ROOT / "examples/redis"
PACKAGES = Path(os.environ.get("DMRING_CACHE", "/var/cache/dmring"), "npm/node_modules")
NODE = os.environ.get("NODE", "node")
PYTHON = os.environ.get("PYTHON", sys.executable)
# Unlike vm_cut, this leaves the way to the clients open.
CUT = """nft 'table ip cut { chain in { type filter hook input priority 0;
    ip saddr { 10.77.0.1, 10.77.0.2 } drop; }; }'"""
SOCKET_IO = "socket.io-request#/#"  # each server subscribes to this
ROUNDS = 100  # before and after the kill


def wait_for_hosts(guests):
    def has_all(guest):
        rings = json.loads(guest.run("ringctl -j ring show"))
        return any(ring["name"] == "fleet" and ring["state"] == "closed" and
                   ring["hosts"] == len(guests) for ring in rings)

    until(lambda: all(map(has_all, guests)), "the ring", 300)


class Program:
    """A client on this machine"""

    def __init__(self, stack, *command, **env):
        self.lines = []
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=stack.enter_context(open(rig.OUT / "errors", "a")),
                                        env=os.environ | env, text=True, bufsize=1)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line.strip())

    def say(self, line):
        print(line, file=self.process.stdin)

    def prints(self, line, times=1):
        until(lambda: self.lines.count(line) >= times or self.process.poll() is not None,
              f"{line} from {self.process.args}")
        assert self.lines.count(line) >= times, (rig.OUT / "errors").read_text()[-1000:]


class Cli(Program):
    """redis-cli needs one process to subscribe, and another to publish."""

    def __init__(self, stack, url):
        super().__init__(stack, "redis-cli", "-3", "-u", url, "subscribe", "load")
        self.publisher = Program(stack, "redis-cli", "-u", url)

    def read(self):
        for kind, _, text in zip(*[self.process.stdout] * 3):
            self.lines.append("ready" if kind == "subscribe\n" else text.strip())

    def say(self, line):
        self.publisher.say(f"publish load {line}")


def script(path):
    """Node.js looks for packages beside the script."""
    with contextlib.suppress(FileExistsError):
        (rig.OUT / "node_modules").symlink_to(PACKAGES)
    copy = rig.OUT / path.name
    return copy if copy.exists() else shutil.copy(path, copy)


def start_user(stack, server):
    """Starts the Socket.IO example, and returns a user of it."""
    port = next(rig.numbers)
    Program(stack, NODE, script(EXAMPLES / "socketio.mjs"), REDIS_URL=server.url, PORT=str(port))
    return Program(stack, NODE, script(HERE / "peer.mjs"), "socket.io", f"http://127.0.0.1:{port}")


@contextlib.contextmanager
def third_host_cut_off(w):
    w.guests[2].run(CUT)
    try:
        yield
    finally:
        w.guests[2].run("nft delete table ip cut")
    wait_for_hosts(w.guests)


def test_frameworks_through_a_loss_of_quorum(w):
    """On the host that is cut off, each one behaves as if Redis had stopped."""
    with contextlib.ExitStack() as stack:
        near, far = (Program(stack, "ruby", HERE / "peer.rb", s.url) for s in (w.two, w.three))
        laravel = Program(stack, "php", HERE / "peer.php", w.three.url)
        pipeline = Program(stack, PYTHON, HERE / "peer.py", w.three.url)

        def all_send(text):
            raw = w.one.subscriber("private-7", "load")
            for cable in near, far:
                cable.prints("ready")
            far.say(text)
            near.prints(text)
            pipeline.say(text)
            equal(raw.read()[2].decode(), text)
            laravel.say(text)
            equal(json.loads(raw.read()[2])["event"], text)
            raw.close()

        all_send("before")
        with third_host_cut_off(w):
            for sender in laravel, pipeline:
                sender.say("unconfirmed")
                sender.prints("failed")
            until(lambda: far.process.poll(), "the end of ActionCable 6, which never reconnects")
        until(w.three.is_up)
        far = Program(stack, "ruby", HERE / "peer.rb", w.three.url)
        all_send("after")
        equal(near.lines, ["ready", "before", "after"])


def test_cut_off_host_disconnects_its_subscribers(w):
    """The examples recover from that, and the subscribers of the other hosts notice nothing."""
    example = [PYTHON, EXAMPLES / "invalidate.py"]
    with contextlib.ExitStack() as stack:
        near, far = (Program(stack, *example, REDIS_URL=s.url) for s in (w.two, w.three))
        raw, publisher = w.three.subscriber("invalidate"), w.three.connect()

        def invalidate(key):
            subprocess.run(example + [key], env={"REDIS_URL": w.one.url}, check=True)
            near.prints(f"drop {key}")

        users = [start_user(stack, server) for server in (w.two, w.three)]
        hasty = Program(stack, NODE, script(HERE / "peer.mjs"), "ioredis-unchecked", w.three.url)
        for user in *users, hasty:
            user.prints("ready")
        near.prints("drop everything")
        far.prints("drop everything")
        invalidate("before")
        far.prints("drop before")
        with third_host_cut_off(w):
            invalidate("missed")
            equal((raw.read()[2], raw.read()), (b"before", CLOSED))
            equal(publisher.read(), CLOSED)
            users[1].say("without quorum")
            users[1].prints("without quorum")
            assert not w.three.is_up()
        until(lambda: w.one.connect().call("PUBSUB", "NUMSUB", "invalidate")[1] == 2)
        invalidate("after")
        far.prints("drop after")
        until(lambda: w.one.connect().call("PUBSUB", "NUMSUB", SOCKET_IO)[1] == 2)
        until(lambda: users[1].say("back") or "back" in users[0].lines)
        until(lambda: hasty.say("heard") or "heard" in hasty.lines)
        equal(users[1].lines.count("ready"), 1)
        equal(near.lines, ["drop everything", "drop before", "drop missed", "drop after"])
        equal([line for line, _ in itertools.groupby(far.lines)],
              ["drop everything", "drop before", "drop everything", "drop after"])


def start_host(stack, server):
    """Returns the clients of the channel "load", and a user of Socket.IO."""
    clients = [Program(stack, NODE, script(HERE / "peer.mjs"), library, server.url)
               for library in ("node-redis2", "node-redis3", "ioredis")]
    clients += [Program(stack, PYTHON, HERE / "peer.py", server.url), Cli(stack, server.url)]
    return clients, start_user(stack, server)


def talk(groups, turns):
    """Each client sends a line in each turn. Returns before the last ones have arrived."""
    for turn in turns:
        for group in groups:
            for name, client in group.items():
                client.say(f"{name}:{turn}")
        yield turn


def check(group, survivors, turns):
    """Survivors have all lines of survivors, and a gapless start of the others' lines."""
    for reader in survivors:
        for name in survivors:
            group[reader].prints(f"{name}:{turns - 1}")
        lines = group[reader].lines
        equal(lines.count("ready"), 1)
        for name in group:
            got = [int(line.split(":")[1]) for line in lines if line.startswith(f"{name}:")]
            equal(got, list(range(turns if name in survivors else len(got))))


def test_clients_survive_a_killed_host(w):
    """Host 1 orders the messages, and is killed."""
    with contextlib.ExitStack() as stack:
        hosts = [start_host(stack, server) for server in w.servers]
        redis = {f"{h}.{n}": client for h, host in enumerate(hosts, 1)
                 for n, client in enumerate(host[0])}
        users = {f"{h}.user": host[1] for h, host in enumerate(hosts, 1)}
        for client in (redis | users).values():
            client.prints("ready")
        asker = w.two.connect()
        until(lambda: asker.call("PUBSUB", "NUMSUB", SOCKET_IO)[1] == 3)
        users["2.user"].say("?")
        users["2.user"].prints("users 3")
        for _ in talk([redis, users], range(ROUNDS)):
            pass
        for group in (redis, users):
            check(group, list(group), ROUNDS)

        connections = [server.connect().call("CLIENT", "ID") for server in w.servers[1:]]
        killer = None
        for turn in talk([redis, users], range(ROUNDS, 2 * ROUNDS)):
            redis["1.0"].prints(f"1.0:{ROUNDS}")
            killer = killer or turn > ROUNDS * 1.5 and rig.later(rig.order, "power_off 1")
        killer.result()
        redis_left, users_left = ({name: client for name, client in group.items() if name[0] != "1"}
                                  for group in (redis, users))
        for _ in talk([redis_left, users_left], range(2 * ROUNDS, 3 * ROUNDS)):
            pass
        check(redis, list(redis_left), 3 * ROUNDS)
        check(users, list(users_left), 3 * ROUNDS)
        users["2.user"].say("?")
        users["2.user"].prints("users 2")
        equal([server.connect().call("CLIENT", "ID") - 1 for server in w.servers[1:]], connections)
        equal(len({tuple(client.lines) for client in redis_left.values()}), 1)
        print(f"# {len(redis_left)} Redis clients received {len(redis['2.0'].lines) - 1} messages "
              f"each, {len(users_left)} Socket.IO users {len(users['3.user'].lines) - 1}; "
              "0 lost, 0 reconnects")
        rig.order("boot 1")
