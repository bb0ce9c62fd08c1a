# SPDX-License-Identifier: GPL-2.0-only
"""run 3 gaps [FILTER...]: no message is lost silently, with default options, in any interface.

Host 3 is cut off from the others, but not from the clients.
"""

import contextlib
import itertools
import json
import sys
from types import SimpleNamespace

import ktap
import rig
from resp import CLOSED, encode
from ktap import equal, has, until

MIB = 1 << 20
DEAD_MS = 2000 if ktap.ON_DAEMON else 10000
PYTHON = f"env PYTHONPATH={ktap.ROOT}/ulib/python LD_LIBRARY_PATH={ktap.ROOT}/ulib python3 -u"
READER = """
import dmring, errno, sys
ring = dmring.Ring(sys.argv[1])
print("ready")
while True:
    try:
        print(ring.next().data.decode())
    except OSError as error:
        print(errno.errorcode[error.errno], error.strerror)
"""
NO_QUORUM = "messages may be missing because this host has no quorum"
REJOINED = "messages may be missing because this host was not in the ring"
OTHERS = "messages may be missing because their host failed or was cut off"
# Python logs these beside the stream, in no fixed order with its gaps.
QUORUM_LOG = [line.format(ring) for ring in ("fleet", "split") for line in (
    'this host has no quorum on ring "{}"; see "ringctl health"',
    'this host has a quorum again on ring "{}"')]


def python(guest, source, ring="fleet"):
    path = rig.OUT / f"{next(rig.numbers)}.py"
    path.write_text(source)
    process = guest.start(f"{PYTHON} {path} {ring}")
    process.prints("ready")
    return process


def hosts_in(guest, name):
    ring = json.loads(guest.run(f"ringctl -j ring show {name}"))[0]
    return ring["hosts"] if ring["state"] == "closed" else 0


def wait_for_ring(w):
    until(lambda: all(hosts_in(g, name) == 3 for g in w.guests for name in ("fleet", "split")),
          "the rings")


@contextlib.contextmanager
def cut(w):
    w.guests[2].run("""nft 'table ip cut {
        chain in { type filter hook input priority 0; ip saddr { 10.77.0.1, 10.77.0.2 } drop; };
        chain out { type filter hook output priority 0; ip daddr { 10.77.0.1, 10.77.0.2 } drop; };
        }'""")
    try:
        yield
        until(lambda: hosts_in(w.guests[0], "fleet") == 2, "the exclusion")
    finally:
        w.guests[2].run("nft delete table ip cut")
        wait_for_ring(w)


def send(guest, text, words="fleet"):
    guest.run(f"echo {text} | ringctl send {words}")


def without_quorum_log(process):
    return [line for line in process.output().splitlines() if line not in QUORUM_LOG]


def stream_of(reader, last):
    """Stops the reader when it has got the last message, and returns its messages and gaps.
    Whether ringctl also reports the state of the ring depends on the timing."""
    reader.prints(last)
    reader.signal("KILL")
    return [line.removeprefix("EOVERFLOW ").removeprefix("ringctl: ")
            for line in without_quorum_log(reader)
            if line != "ready" and not line.startswith('ringctl: ring "')]


def test_readers_of_a_cut_off_host_are_told(w):
    """The other readers get no gap, because the host has sent nothing."""
    one, two, three = w.guests
    near, far = python(two, READER), python(three, READER)
    subscriber = three.start("ringctl recv fleet topic t")
    until(lambda: "t" in three.run("ringctl topic show fleet").split())
    gateway = three.gateway()
    events = gateway.events()

    def send_both(text):
        send(one, text)
        send(one, text, "fleet topic t")

    send_both("before")
    with cut(w):
        send_both("missed")
        far.prints(NO_QUORUM)
        far.prints(QUORUM_LOG[0])
        subscriber.prints(NO_QUORUM)
        events.expect("before")
        equal(events.json("view")["quorum"], False)
        equal(gateway.events().json("view")["quorum"], False)
    send_both("after")
    equal(stream_of(near, "after"), ["before", "missed", "after"])
    for reader in far, subscriber:
        equal(stream_of(reader, "after"), ["before", NO_QUORUM, REJOINED, "after"])
    equal(events.json("missed"), {"count": None})
    equal(events.json("view")["quorum"], True)
    events.expect("after")
    gateway.process.stop()


def test_a_host_failure_does_not_evict_a_reader_that_is_behind(w):
    reader = python(w.guests[1], READER)
    reader.signal("STOP")
    send(w.guests[0], "before")
    with cut(w):
        send(w.guests[0], "during")
    send(w.guests[2], "after")
    reader.signal("CONT")
    equal(stream_of(reader, "after"), ["before", "during", "after"])


SENDER = """
import asyncio, dmring, time
from dmring import aio

def attempt(name, call):
    try:
        call()
        print(name, "ok")
    except OSError as error:
        print(name, type(error).__name__)

async def confirm_twice():
    with aio.Ring("fleet", messages=False) as ring:
        sends = asyncio.gather(*(ring.send("lost", confirm=True) for _ in range(2)),
                               return_exceptions=True)
        await asyncio.sleep(0.01)
        print("sent")
        print("aio", *(type(error).__name__ for error in await sends))
        await asyncio.gather(ring.flush(), return_exceptions=True)
        await ring.send("last")
        await ring.flush()

patient, careless = (dmring.Ring("fleet", messages=False) for _ in range(2))
attempt("ready", lambda: patient.send("before", confirm=True))
while patient.has_quorum():
    time.sleep(0.05)
careless.send("lost")
attempt("confirm", lambda: patient.send("lost", timeout=0.2, confirm=True))
asyncio.run(confirm_twice())
for name, call in ("flush", patient.flush), ("send", lambda: careless.send("again", confirm=True)):
    attempt(name, call)
    attempt(name, call)
"""


def test_senders_and_readers_learn_of_a_loss(w):
    reader, gateway = python(w.guests[1], READER), w.guests[1].gateway()
    events, sender = gateway.events(), python(w.guests[2], SENDER)
    with cut(w):
        tool = w.guests[2].start("sh -c 'echo lost | ringctl send fleet'")
        sender.prints("sent")
        equal(tool.number("status"), 1)
        has(tool.output(), "no quorum")
    equal(sender.number("status"), 0)
    equal(without_quorum_log(sender), [
        "ready ok", "confirm TimeoutError", "sent", "aio ConnectionResetError ConnectionResetError",
        "flush ConnectionResetError", "flush ok", "send ConnectionResetError", "send ok"])
    equal(stream_of(reader, "again"), ["before", OTHERS, "last", "again"])
    kinds = [kind for kind, _ in iter(events.next, ("message", "last"))]
    equal([kind for kind in kinds if kind != "view"], ["message", "missed"])
    gateway.process.stop()


def test_gateways_reply_only_to_safe_messages(w):
    """So their losses need not disconnect the subscribers of other hosts."""
    near, far, gateway = w.guests[1].redis(), w.guests[2].redis(), w.guests[2].gateway()
    subscriber, publisher = near.subscriber("c"), far.connect()

    def publish():
        for first in itertools.count(0, 10):
            publisher.write(b"".join(encode("PUBLISH", "c", first + n) for n in range(10)))
            for n in range(10):
                if not isinstance(publisher.read(), int):
                    return first + n
        return None

    answered = rig.later(publish)
    equal(subscriber.read()[2], b"0")
    with cut(w):
        post = rig.later(gateway.ask, "POST", "/fleet", "lost", status=None)
        answered.result()
    assert post.result().status in (204, 504), post.result().body
    until(far.is_up)
    equal(far.connect().call("PUBLISH", "c", "end"), 0)
    got = [int(message[2]) for message in iter(subscriber.read, [b"message", b"c", b"end"])]
    equal(got, list(range(1, max(len(got) + 1, answered.result()))))
    rig.together(rig.Process.stop, [near.process, far.process, gateway.process])


def test_unconfirmed_messages_get_no_reply(w):
    """A static ring waits for its hosts."""
    rig.ring("static", w.guests)
    guest = w.guests[2]
    assert "remove the word" in guest.run("timeout 60 ringapp static open redis-early-reply", 2)
    strict = guest.redis("static open timeout 1")
    gateway, client = guest.gateway("static open timeout 1"), strict.connect()
    with guest.firewall("ip saddr { 10.77.0.1, 10.77.0.2 } drop"):
        client.write(encode("ECHO", "first") + encode("PUBLISH", "c", "m") + encode("ECHO", "last"))
        equal((client.read(), client.read()), (b"first", CLOSED))
        gateway.ask("POST", "/static", "m", status=504, text="outcome is unknown")
    rig.together(rig.Process.stop, [strict.process, gateway.process])
    rig.together(lambda g: g.run("ringctl ring del static"), w.guests)


def test_both_sides_of_a_partition_are_told(w):
    readers = [python(guest, READER, "split") for guest in w.guests[1:]]
    with cut(w):
        until(lambda: [hosts_in(g, "split") for g in w.guests] == [2, 2, 1], "the partitions")
        send(w.guests[0], "left", "split")
        send(w.guests[2], "right", "split")
    for guest in w.guests:
        send(guest, f"after{guest.node}", "split")
    for reader, own in zip(readers, ("left", "right")):
        reader.prints("after3")
        stream = [item for item in stream_of(reader, "after3") if item != NO_QUORUM]
        equal((stream[0], stream[1] in (REJOINED, OTHERS)), (own, True))
        equal([item for item in stream[1:] if " " not in item], ["after1", "after2", "after3"])


LARGE = """
import dmring
with dmring.Ring("fleet", messages=False) as ring:
    ring.send(b"p" * (1 << 20), confirm=True)
    ring.publish(b"t" * 255, b"p" * (1 << 20), confirm=True)
    try:
        ring.send(b"p" * (1 + (1 << 20)))
    except OSError as error:
        print(f"ready {error}")
"""


def test_one_mebibyte_fits_every_interface(w):
    one, two, _ = w.guests
    topic, limit = "t" * 255, (str(MIB), '"log"')
    gateway, server, far = one.gateway(), one.redis(), two.redis()
    events, subscriber = gateway.events(), far.subscriber(topic)
    reader = two.reader(f"fleet topic {topic} count 4 raw")
    until(lambda: [2] == [t["members"] for t in json.loads(two.run("ringctl -j topic show fleet"))
                          if t["topic"] == topic])

    def line(size):
        return f"head -c {size} /dev/zero | tr '\\0' c | ringctl send fleet"

    one.run(f"{line(MIB)} && {line(MIB)} topic {topic}")
    has(one.run(line(MIB + 1), status=1), *limit)
    has(python(one, LARGE).output(), *limit)
    for query in "", f"?topic={topic}":
        gateway.ask("POST", f"/fleet{query}", b"h" * MIB, status=204)
    has(gateway.ask("POST", "/fleet", None, {"Content-Length": MIB + 1}, 413).body.decode(), *limit)
    equal(server.connect().call("PUBLISH", topic, b"r" * MIB), 0)
    has(server.connect().call("PUBLISH", topic, b"r" * (MIB + 1)), *limit)
    events.expect(*(letter * MIB for letter in "cph"))
    equal([subscriber.read()[2] for _ in range(4)], [bytes([n]) * MIB for n in b"cphr"])
    equal((reader.number("status"), reader.output()), (0, "".join(c * MIB for c in "cphr")))
    rig.together(rig.Process.stop, [gateway.process, server.process, far.process])


def test_a_restarted_host_costs_the_others_nothing(w):
    near = python(w.guests[1], READER)
    rig.order("power_off 3")
    send(w.guests[0], "missed")
    rig.order("boot 3")
    with cut(w):
        w.guests[2].start(f"ringd -c {w.conf}")
        w.guests[2].run("until ringctl ring show fleet; do sleep 0.1; done")
        far = python(w.guests[2], READER)
    send(w.guests[2], "after")
    equal(stream_of(near, "after"), ["missed", "after"])
    equal(stream_of(far, "after"), [REJOINED, "after"])


def set_up():
    w = SimpleNamespace(guests=[rig.Guest(node) for node in (1, 2, 3)], conf=rig.OUT / "gaps.conf")
    w.conf.write_text("".join(
        f"ring {name} scope network insecure dead {DEAD_MS} {words}\n" +
        "".join(f"peer {name} node {g.node} addr {g.addr}:{port}\n" for g in w.guests)
        for name, port, words in (("fleet", 7700, "quorum majority"),
                                  ("split", 7710, "partition continue"))))
    rig.together(lambda g: g.start(f"ringd -c {w.conf}"), w.guests)
    until(lambda: all("split" in g.run("ringctl ring show") for g in w.guests))
    wait_for_ring(w)
    return w


sys.exit(ktap.run(ktap.select(), set_up()))
