# SPDX-License-Identifier: GPL-2.0-only
"""Publishing and subscribing"""
import errno
import os

from ktap import equal
from protocol import MIB
from rig import ringctl

ALL_BYTES = bytes(range(256))


def numbers(count):
    """The payloads of a publish with that count"""
    return [b"%d" % i for i in range(count)]


def test_messages_keep_their_order(driver):
    sender = driver.connect()
    own, other = sender.subscribe("t"), driver.connect().subscribe("t")

    equal(sender.publish("t", count=1000).sent, 1000)
    equal(own.take(1000), numbers(1000))
    equal(other.take(1000), numbers(1000))


def test_each_subscription_gets_what_it_matches(driver):
    sender, reader = driver.connect(), driver.connect()
    wanted = {reader.subscribe("a.b"): [b"a.b"],
              reader.subscribe("a.", prefix=True): [b"a.", b"a.bc", b"a.b"],
              reader.subscribe("", prefix=True): [b"a", b"a.", b"a.bc", b"b", b"a.b"],
              reader.subscribe(None): [b""]}

    for payload in b"first", b"second":
        for topic in "a", "a.", None, "a.bc", "b", "a.b":
            sender.publish(topic, payload)

    for source, topics in wanted.items():
        events = [source.next() for _ in topics * 2]
        equal([(event.data, event.topic) for event in events],
              [(payload, topic) for payload in (b"first", b"second") for topic in topics])


def test_two_subscriptions_to_one_topic_are_independent(driver):
    ring = driver.connect()
    first, second = ring.subscribe("t"), ring.subscribe("t")
    ring.publish("t", "both")
    equal((first.take(1), second.take(1)), ([b"both"], [b"both"]))

    ring.do("unsubscribe", target=first.id)
    ring.publish("t", "one")
    equal(second.take(1), [b"one"])

    ring.do("unsubscribe", target=second.id)
    ring.publish("t", "none", confirm=True)
    third = ring.subscribe("t")
    ring.publish("t", "again")
    assert b"again" in (third.next().data for _ in range(2))
    equal((*first.events, *second.events), ())


def test_two_loops_steal_nothing_and_survive_timeouts(driver):
    ring, server = driver.connect(), driver.connect()
    loops = {topic: ring.subscribe(topic, poll=True) for topic in (b"a", b"b")}

    # Both loops time out while this call does.
    server.serve("stuck", hold=1)
    ring.start_call("stuck", timeout=100).fails(errno.ETIMEDOUT)

    for topic in loops:
        ring.start("publish", topic=topic, count=200)
    for topic, loop in loops.items():
        events = [loop.next() for _ in range(200)]
        equal([(event.topic, event.data) for event in events], [(topic, n) for n in numbers(200)])


def test_topics_and_payloads_are_bytes(driver):
    ring = driver.connect()
    # Pairs that differ only after a NUL, or only in invalid UTF-8
    topics = b"a\0b", b"a\0c", b"\xff", b"\xfe", "grüße".encode(), ALL_BYTES[:255]
    sources = [ring.subscribe(topic) for topic in topics]

    for topic in topics:
        ring.publish(topic, ALL_BYTES + topic)
    for topic, source in zip(topics, sources):
        event = source.next()
        equal((event.topic, event.data), (topic, ALL_BYTES + topic))


def test_payloads_have_from_0_bytes_to_1_mib(driver):
    sender, reader = driver.connect(send_only=True), driver.connect()
    for topic in "t", None:
        source = reader.subscribe(topic)
        for payload in b"", ALL_BYTES * (MIB // 256), b"x":
            sender.publish(topic, payload)
            equal(source.take(1), [payload])


def test_input_over_a_limit_is_rejected(driver):
    ring = driver.connect()
    source = ring.subscribe("", prefix=True)

    ring.start("publish", topic="t", count=1, size=2 * MIB).fails(errno.EMSGSIZE)
    ring.start("publish", count=1, size=MIB + 1).fails(errno.EMSGSIZE)
    ring.start("publish", topic="t" * 256).fails(errno.ENAMETOOLONG)
    ring.start("subscribe", topic="t" * 256).fails(errno.ENAMETOOLONG)
    ring.start("publish", topic="t", headers={"a": "x" * 4096}).fails(errno.EMSGSIZE)
    for headers in {"a": "1\nadmin: yes"}, {"a: b": "1"}, {"a": "1\0"}, {"": "1"}:
        ring.start("publish", topic="t", headers=headers).fails(errno.EINVAL)

    ring.publish("t", "valid")
    equal(source.take(1), [b"valid"])


def test_messages_have_headers(driver):
    ring = driver.connect()
    headers = {"traceparent": "00-4bf9-01", "Name": "grüße: 1", "name": "", "__proto__": "x"}
    for topic in "t", None:
        source = ring.subscribe(topic)
        for sent in headers, {}:
            ring.publish(topic, "x", headers=sent)
            event = source.next()
            equal((event.headers, event.data), (sent, b"x"))


def test_no_echo_and_send_only(driver):
    quiet, sender = driver.connect(no_echo=True), driver.connect(send_only=True)
    source = quiet.subscribe("t")

    quiet.publish("t", "own", confirm=True)
    sender.publish("t", "foreign")
    equal(source.take(1), [b"foreign"])
    sender.start("subscribe", topic="t").fails(errno.EOPNOTSUPP)


def test_confirmed_messages_outlast_their_sender(driver):
    source = driver.connect().subscribe("t")
    process = driver.another()
    ring = process.connect()

    ring.publish("t", "confirmed", confirm=True)
    task = ring.within(ring.do("begin"))
    task.do("flush")
    task.publish("t", count=100)
    task.do("flush")

    process.kill()
    equal(source.take(101), [b"confirmed", *numbers(100)])


def test_only_a_ring_with_identify_shows_the_sender(driver):
    other = driver.another()
    sender = {"pid": other.process.pid, "uid": os.getuid(), "gid": os.getgid(), "node": 0}
    ringctl("ring add known identify")
    try:
        for name in "news", "known":
            server, client = driver.connect(name), other.connect(name)
            messages, requests = server.subscribe("t"), server.serve("s")
            for size in range(9):
                client.publish("t", b"x" * size)
                client.call("s", b"x" * size)
                for event in messages.next(), requests.next():
                    equal(event.data, b"x" * size)
                    equal(event.sender, sender if name == "known" else None)
            server.close()
            client.close()
    finally:
        ringctl("ring del known")
