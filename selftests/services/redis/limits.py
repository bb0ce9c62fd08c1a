# SPDX-License-Identifier: GPL-2.0-only
"""Sizes, slow clients, and a ring that is full, absent or skips the gateway"""

import json
import random
import re
import socket

import rig
from resp import CLOSED, encode
from ktap import equal, needs_guest, until


def local(w, name, ring_words, words=""):
    """A gateway on a ring of its own"""
    w.guests[0].run(f"ringctl ring add {name} {ring_words}")
    return w.guests[0].redis(f"{name} open {words}")


def publish_all(client, channel, messages):
    writer = rig.later(client.write, b"".join(encode("PUBLISH", channel, m) for m in messages))
    replies = [client.read() for _ in messages]
    writer.result()
    assert all(isinstance(reply, int) for reply in replies), set(replies)


def test_names_and_sizes(w):
    client, subscriber = w.one.connect(), w.two.subscriber("size")
    for name in "", "x" * 8193:
        client.fails("1 to 8192 bytes", "PUBLISH", name, "m")
        for verb in ("SUBSCRIBE", "PSUBSCRIBE"):
            client.fails("1 to 8192 bytes", verb, "valid", name)
    equal(client.call("PUBSUB", "NUMSUB", "valid"), [b"valid", 0])
    most = 1 << 20
    client.fails("too large", "PUBLISH", "size", b"x" * (most + 1))
    huge = encode("PUBLISH", "size", b"x" * (3 << 20), "more")
    client.write(huge[:100])
    client.fails("too large")
    client.write(huge[100:])
    messages = [bytes([n]) * most for n in range(8)]
    reader = rig.later(lambda: [subscriber.read()[2] for _ in messages])
    publish_all(client, "size", messages)
    assert reader.result() == messages
    client.write(b"*2000000000\r\n")
    client.fails("too large")
    subscriber.close()


def test_100000_subscriptions(w):
    names = [b"user.%06d" % n for n in range(100000)]
    server = w.guests[1].redis("fleet open timeout 1000 idle 1000")
    client, asker = server.connect(), w.one.connect()
    client.sock.settimeout(900)
    other = server.connect()

    def channels():
        return int(re.search(rb"pubsub_channels:(\d+)", other.call("INFO"))[1])

    client.write(encode("SUBSCRIBE", *names))
    assert until(channels, pause=0) < len(names), "the command has stalled the other clients"
    assert [client.read()[1:] for _ in names] == [[name, n + 1] for n, name in enumerate(names)]
    print(f"# the gateway uses {server.process.memory() // 1024} MiB")
    assert server.process.memory() < 100 << 10
    asker.call("PUBLISH", names[77777], "m")
    equal(client.read(), [b"message", names[77777], b"m"])
    assert asker.call("PUBSUB", "CHANNELS", "user.00*") == names[:10000]
    assert asker.call("PUBSUB", "NUMSUB", *names[:10000])[1::2] == [1] * 10000
    client.close()
    until(lambda: asker.call("PUBSUB", "NUMSUB", names[-1])[1] == 0)
    again = server.subscriber(names[-1])        # its topic may not have been freed yet
    until(lambda: len(json.loads(w.guests[1].run("ringctl -j topic show fleet"))) == 1, pause=1)
    asker.call("PUBLISH", names[-1], "m")
    equal((again.read()[2], channels()), (b"m", 1))
    server.process.stop()


def test_too_many_subscriptions(w):
    """The confirmations exceed the buffer, which is not the client's fault."""
    server = local(w, "greedy", "", "redis-buffer 4M idle 1000")
    client = server.subscriber(*(b"*%x" % n for n in range(262144)), verb="psubscribe")
    client.fails("a client may have 262144 subscriptions", "SUBSCRIBE", "one more")
    equal(client.call("PING"), [b"pong", b""])
    server.process.signal("KILL")


def test_user_memory_limits_subscriptions(w):
    needs_guest("the module's limit on the memory of a user")
    limit = "/sys/module/dmring/parameters/user_memory_mib"
    w.guests[0].run(f"echo 1 >{limit}")
    w.guests[0].run("ringctl ring add frugal mode 0666; cp $(which ringapp) /run")
    process = w.guests[0].start(
        "setpriv --reuid 4001 --regid 4001 --clear-groups"
        f" /run/ringapp frugal open redis {w.guests[0].addr}:6379")
    process.prints("is at")
    client = rig.resp.Server((w.guests[0].addr, 6379)).subscriber("kept")
    client.fails("memory limit", "SUBSCRIBE", "kept", *(b"%0255d" % n for n in range(3000)))
    equal(client.call("SUBSCRIBE", "next"), [b"subscribe", b"next", 2])
    process.stop()
    w.guests[0].run(f"echo 0 >{limit}")


def test_slow_subscriber_delays_nobody(w):
    server = local(w, "brisk", "slow block", "redis-buffer 2M")
    slow, fast = server.subscriber("c"), server.subscriber("c")
    slow.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    messages, publisher = [b"%050000d" % n for n in range(200)], server.connect()
    for message in messages:
        publisher.call("PUBLISH", "c", message)
        assert fast.read()[2] == message
    server.process.prints('its output exceeds "redis-buffer"')
    got = slow.payloads()
    assert 0 < len(got) < len(messages) and got == messages[:len(got)], len(got)

    deaf = server.connect()
    try:
        deaf.write(encode("ECHO", "x" * 50000) * 2000)
    except ConnectionError:
        pass
    server.process.prints('its output exceeds "redis-buffer"', 2)
    assert server.process.memory() < 32 << 10, server.process.memory()
    server.process.stop()


def test_large_messages_keep_their_order(w):
    """Sizes around the gateway's blocks. One socket takes each message at once, the other parts."""
    server = local(w, "bulky", "log 16M slow block", "redis-buffer 64M")
    late, prompt, publisher = server.subscriber("c"), server.subscriber("c"), server.connect()
    sizes = [65400, 65536, 7, 131000, 131072, 1000000, 0, 262144, 70000] * 6
    messages = [random.Random(n).randbytes(size) for n, size in enumerate(sizes)]

    publisher.write(b"".join(encode("PUBLISH", "c", message) for message in messages[:27]))
    equal([publisher.read() for _ in messages[:27]], [2] * 27)
    assert [prompt.read()[2] for _ in messages[:27]] == messages[:27]
    for message in messages[27:]:
        equal(publisher.call("PUBLISH", "c", message), 2)
        assert prompt.read()[2] == message

    assert [late.read()[2] for _ in messages] == messages
    server.process.stop()


def test_all_buffers_are_bounded(w):
    server = local(w, "crowd", "", "redis-buffer 2M idle 3000")
    half = b"*3\r\n" + b"$1000000\r\n" + b"x" * 1000000 + b"\r\n$1000000\r\n" + b"x" * 900000
    subscriber, clients = server.subscriber("c"), [server.connect() for _ in range(60)]
    for client in clients:
        client.write(half)
    server.process.prints("used up the gateway's buffers")
    equal(server.connect().call("PUBLISH", "c", "m"), 1)
    equal(subscriber.read()[2], b"m")
    assert server.process.memory() < 90 << 10, server.process.memory()
    server.process.stop()


def test_replies_do_not_pile_up_before_auth(w):
    token = w.guests[0].secret("secret\n")
    server = w.guests[0].redis(f"fleet token {token}")
    clients = [server.connect() for _ in range(20)]
    for client in clients:
        client.fails("NOAUTH", "PING")
    server.process.signal("STOP")
    for client in clients:
        client.write(b"x\n" * 20000)
    server.process.signal("CONT")
    server.process.prints("disconnected the Redis client", len(clients))
    assert server.process.memory() < 12 << 10, server.process.memory()
    server.process.stop()


def test_gateway_does_not_overrun_itself(w):
    server = local(w, "lossy", "slow drop log 64K")
    subscriber, messages = server.subscriber("c"), [b"%d" % n for n in range(20000)]
    reader = rig.later(lambda: [subscriber.read()[-1] for _ in messages])
    publish_all(server.connect(), "c", messages)
    assert reader.result() == messages, server.process.output()
    server.process.stop()


def test_timeouts_and_connections(w):
    server = local(w, "strict", "", "idle 1 connections 2")
    idle, half = server.subscriber("c"), server.connect()
    server.connect().fails("max number of clients")
    half.write(b"*2\r\n$4\r\nECHO")
    half.fails("the rest of a command")
    equal((half.read(), idle.call("PING")), (CLOSED, [b"pong", b""]))
    server.process.stop()
    equal(idle.read(), CLOSED)


def is_full(server):
    """Messages that still fit are not confirmed in time, which ends their connection."""
    client = server.connect()
    rig.later(client.write, encode("PUBLISH", "d", "x" * 8000) * 200)
    return "the ring is full" in str(client.read())


def test_full_ring_blocks_publishers(w):
    server = local(w, "full", "slow block log 64K", "timeout 1000")
    hasty = w.guests[0].redis("full open timeout 1")
    stuck = w.guests[0].reader("full topic c count 2001")
    until(lambda: "c" in w.guests[0].run("ringctl topic show full").split())
    stuck.signal("STOP")
    batches = [[b"%s%04d" % (name, n) + b"." * 500 for n in range(1000)] for name in (b"a", b"b")]
    publishers = [rig.later(publish_all, server.connect(), "c", batch) for batch in batches]
    until(lambda: is_full(hasty))
    client = hasty.connect()
    client.write(b"multi\npublish d %s\necho later\nexec\n" % (b"x" * 8000))
    late, later = [client.read() for _ in range(4)][-1]
    equal(("the ring is full" in late, later), (True, b"later"))
    equal((client.call("PING"), server.connect().call("PING")), ("PONG", "PONG"))
    stuck.signal("CONT")
    for publisher in publishers:
        publisher.result()
    server.connect().call("PUBLISH", "c", "end")
    equal(stuck.number("status"), 0)
    by_publisher = sorted(stuck.output().encode().split(), key=lambda message: message[0])
    assert by_publisher == batches[0] + batches[1] + [b"end"]
    rig.together(rig.Process.stop, [server.process, hasty.process])


def test_subscriber_never_misses_silently(w):
    for name, policy in (("skips", "drop"), ("evicts", "evict 100")):
        server = local(w, name, f"slow {policy} log 64K")
        subscriber, publisher = server.subscriber("c"), server.connect()
        publisher.call("PUBLISH", "c", "%01000d" % 0)
        equal(int(subscriber.read()[2]), 0)
        server.process.signal("STOP")
        w.guests[0].run(f"seq -f %01000.0f 1000 | ringctl send {name} topic c")
        server.process.signal("CONT")
        equal(subscriber.payloads(), [])
        server.process.prints("disconnected 1 Redis subscribers")
        subscriber = server.subscriber("c")
        equal((publisher.call("PUBLISH", "c", "again"), subscriber.read()[2]), (1, b"again"))
        server.process.stop()


def test_ring_comes_and_goes(w):
    server = w.guests[0].redis("later open")
    for _ in range(2):
        until(lambda: not server.is_up())
        w.guests[0].run("ringctl ring add later")
        until(server.is_up)
        subscriber, client = server.subscriber("c"), server.connect()
        equal(client.call("PUBSUB", "NUMSUB", "c"), [b"c", 1])
        equal((client.call("PUBLISH", "c", "m"), subscriber.read()[2]), (1, b"m"))
        w.guests[0].run("ringctl ring del later")
        equal(subscriber.read(), CLOSED)
        client.fails("later", "PUBLISH", "c", "m")
        client.fails("LOADING", "SUBSCRIBE", "c")
        equal(client.read(), CLOSED)
    server.process.stop()
