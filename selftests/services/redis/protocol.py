# SPDX-License-Identifier: GPL-2.0-only
"""The commands and their exact replies"""

import socket

import rig
from resp import CLOSED, Push, encode
from ktap import equal, until


def test_channels_and_patterns(w):
    client, publisher = w.two.connect(), w.one.connect()
    binary = b"\0\xff\r\n" + b"x" * 251
    client.write(encode("subscribe", "a", binary, "a") + encode("PSUBSCRIBE", "a*", "*[0-9]") +
                 encode("SSUBSCRIBE", "s"))
    equal([client.read() for _ in range(6)],
          [[b"subscribe", b"a", 1], [b"subscribe", binary, 2], [b"subscribe", b"a", 2],
           [b"psubscribe", b"a*", 3], [b"psubscribe", b"*[0-9]", 4], [b"ssubscribe", b"s", 1]])
    for channel, message in (("a", ""), ("b", "no"), (binary, binary), ("b7", "7")):
        equal(publisher.call("PUBLISH", channel, message), 0)
    equal(publisher.call("SPUBLISH", "s", "shard"), 0)
    equal([client.read() for _ in range(5)],
          [[b"message", b"a", b""], [b"pmessage", b"a*", b"a", b""], [b"message", binary, binary],
           [b"pmessage", b"*[0-9]", b"b7", b"7"], [b"smessage", b"s", b"shard"]])

    client.fails("subscribed RESP2 connection", "PUBLISH", "a", "x")
    equal(client.call("PING", "p"), [b"pong", b"p"])
    equal(client.call("UNSUBSCRIBE", "never"), [b"unsubscribe", b"never", 4])
    equal(client.call("UNSUBSCRIBE", "a"), [b"unsubscribe", b"a", 3])
    equal(w.two.connect().call("PUBLISH", "a", "pattern only"), 1)
    equal(client.read(), [b"pmessage", b"a*", b"a", b"pattern only"])
    client.write(encode("PUNSUBSCRIBE") * 2 + encode("UNSUBSCRIBE") + encode("SUNSUBSCRIBE"))
    equal([client.read() for _ in range(5)],
          [[b"punsubscribe", b"*[0-9]", 2], [b"punsubscribe", b"a*", 1], [b"punsubscribe", None, 1],
           [b"unsubscribe", binary, 0], [b"sunsubscribe", b"s", 0]])
    equal(client.call("PING"), "PONG")
    until(lambda: w.guests[1].run("ringctl -j topic show fleet").strip() == "[]")


def test_long_channels_and_shard_channels(w):
    head, publisher = b"room:" + b"x" * 300, w.one.connect()
    lookalike = b"a\0RESP\2\0\1" + bytes(8)   # the topic of the shard channel "a"
    names = [head[:239], head[:255], head[:256], head + b"1", head.ljust(8192, b"\0"), lookalike]
    exact, shard = w.two.subscriber(*names), w.two.subscriber("a", *names, verb="ssubscribe")
    patterns = w.three.subscriber(head + b"[12]", "a*", verb="psubscribe")
    for name in names + [head + b"2"]:
        publisher.call("PUBLISH", name, name[-3:])
        publisher.call("SPUBLISH", name, "")
    publisher.call("SPUBLISH", "a", "shard")
    publisher.call("PUBLISH", "a", "plain")
    equal([exact.read() for _ in names], [[b"message", name, name[-3:]] for name in names])
    equal([shard.read()[1:] for _ in range(7)], [[n, b""] for n in names] + [[b"a", b"shard"]])
    equal([patterns.read()[2:] for _ in range(4)],
          [[n, n[-3:]] for n in (head + b"1", lookalike, head + b"2")] + [[b"a", b"plain"]])
    equal(exact.call("PING"), [b"pong", b""])
    equal(w.two.connect().call("PUBLISH", names[3], ""), 1)
    equal(publisher.call("PUBSUB", "NUMSUB", *names[3:], head)[1::2], [1, 1, 1, 0])
    equal(publisher.call("PUBSUB", "CHANNELS", head + b"*"), [names[4], names[3]])
    for text in (b"clients:2", b"channels:6\r\npubsub_patterns:0\r\npubsubshard_channels:7"):
        assert b"\npubsub_%s\r" % text in w.two.connect().call("INFO")
    for client in exact, shard, patterns:
        client.close()


def test_transactions(w):
    client, subscriber = w.one.connect(), w.one.subscriber("t")

    def transaction(*commands, end="EXEC"):
        client.write(b"".join(encode(*words) for words in (["MULTI"], *commands, [end])))
        return [client.read() for _ in range(len(commands) + 2)][1:]

    equal(transaction(["PUBLISH", "t", "discarded"], end="DISCARD"), ["QUEUED", "OK"])
    for wrong in (["GET", "k"], ["PUBLISH", "t"], ["PUBLISH", "t", "x" * (2 << 20)],
                  ["PUBLISH", "t" * 300, "x" * (1 << 20)], ["PUBLISH", "", ""],
                  ["CLIENT", "REPLY", "ON"]):
        assert transaction(["PUBLISH", "t", "aborted"], wrong)[-1].startswith("EXECABORT")
    equal(transaction(), [[]])
    equal(transaction(["PUBLISH", "t", 1], ["MULTI"], ["PUBSUB", "NUMSUB", "t"], ["SELECT", "x"],
                      ["PUBLISH", "t", 2])[-1],
          [1, [b"t", 1], "ERR the database must be a number", 1])
    equal([subscriber.read()[2] for _ in range(2)], [b"1", b"2"])
    client.fails("without MULTI", "EXEC")
    client.fails("without MULTI", "DISCARD")
    equal(transaction(["PUBLISH", "t", "reset"], end="RESET"), ["QUEUED", "RESET"])

    # A client's own messages follow the reply.
    equal(transaction(["SUBSCRIBE", "own"], *[["PUBLISH", "own", "x" * 20000]] * 5)[-1],
          [[b"subscribe", b"own", 1]] + [1] * 5)
    equal([client.read() for _ in range(5)], [[b"message", b"own", b"x" * 20000]] * 5)
    equal(subscriber.call("PING"), [b"pong", b""])
    client.close()
    subscriber.close()


def test_laravels_script(w):
    script = "for i = 2, #ARGV do\r\n  redis.call('publish', ARGV[i], ARGV[1])\r\nend"
    client, subscriber = w.one.connect(), w.two.subscriber("orders", "private-7")
    client.fails("Lua", "EVAL", script + " return 1", 0, "no", "orders")
    client.fails("Lua", "EVAL", script, 1, "key", "no", "orders")
    client.fails("NOTPUBLISHED", "EVAL", script, 0, "x" * (1 << 20), "o" * 300)
    equal(client.call("EVAL", script, 0, "event", "orders", "other", "private-7"), None)
    equal([subscriber.read()[1:] for _ in range(2)],
          [[b"orders", b"event"], [b"private-7", b"event"]])
    subscriber.close()


def test_client_reply(w):
    client = w.one.connect()
    client.write(b"client reply skip\necho 1\necho 2\nclient reply off\necho 3\nget k\n"
                 b"multi\necho 4\nexec\nsubscribe c\nunsubscribe\nclient reply on\necho 5\n")
    equal([client.read() for _ in range(5)],
          [b"2", [b"subscribe", b"c", 1], [b"unsubscribe", b"c", 0], "OK", b"5"])


def test_resp3(w):
    client = w.one.connect()
    client.fails("NOPROTO", "HELLO", "4")
    client.fails("Syntax", "HELLO", "3", "AUTH", "x")
    equal(client.call("HELLO")[4:6], [b"proto", 2])
    hello = client.call("HELLO", "3", "SETNAME", "mine")
    equal((hello[b"proto"], hello[b"id"]), (3, client.call("CLIENT", "ID")))
    equal(client.call("CLIENT", "GETNAME"), b"mine")
    old = w.one.subscriber("three")
    replies = [client.call("SUBSCRIBE", "three"), client.call("PING"),
               client.call("PUBLISH", "three", "m"), client.read(), old.read()]
    equal(replies, [[b"subscribe", b"three", 1], "PONG", 2] + [[b"message", b"three", b"m"]] * 2)
    equal([type(reply) for reply in replies], [Push, str, int, Push, list])
    equal(client.call("RESET"), "RESET")
    client.write(encode("CLIENT", "GETNAME") + encode("PUBLISH", "three", "m"))
    equal(client.file.read(9), b"$-1\r\n:1\r\n")
    old.close()


def test_other_commands(w):
    client = w.one.connect()
    for command in (["SELECT", 3], ["CLIENT", "SETINFO", "lib-name", "x"], ["AUTH", "unneeded"],
                    ["client", "setname", "n"]):
        equal(client.call(*command), "OK")
    assert b"\r\nloading:0\r\n" in client.call("INFO")
    for command in (["GET", "k"], ["CLIENT", "PAUSE"], ["PUBSUB", "X"], [b"\r\n+OK\xff"]):
        client.fails("only publish/subscribe is supported", *command)
    for command in (["PUBLISH", "a"], ["SUBSCRIBE"], ["PUBSUB", "NUMPAT", "x"], ["PING", 1, 2]):
        client.fails("wrong number of arguments", *command)
    client.fails("number", "SELECT", "x")
    client.fails("without spaces", "CLIENT", "SETNAME", "a b")
    client.write(encode("QUIT") + encode("PING"))
    equal((client.read(), client.read()), ("OK", CLOSED))


def test_inline_and_split_commands(w):
    client = w.one.connect()
    client.write(b"\r\n*0\r\nping\n  ECHO \"a \\x00\\n\\\"\"\r\necho 'it\\'s \\n'\necho \"\"\n")
    equal([client.read() for _ in range(4)], ["PONG", b'a \0\n"', b"it's \\n", b""])
    client.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    other = w.one.connect()
    for byte in encode("ECHO", "split"):
        client.write(bytes([byte]))
        equal(other.call("PING"), "PONG")
    equal(client.read(), b"split")
    client.write(encode("PUBSUB", "NUMSUB") + encode("ECHO", "last") + b"*2\r\n$4\r\nEC")
    client.sock.shutdown(socket.SHUT_WR)
    equal([client.read() for _ in range(3)], [[], b"last", CLOSED])
    for text in (b"*x\r\n", b"*1\r\n:1\r\n", b"*1\r\n$-1\r\n", b"*1\r\n$1\r\nab\r\n", b'echo "a\n',
                 b"*99999999999\r\n", b"x" * 70000):
        client = w.one.connect()
        client.write(text)
        client.fails("Protocol error")
        equal(client.read(), CLOSED)


def test_connections_are_served_in_arrival_order(w):
    """redis-py's subscribe() does not wait for the confirmation."""
    clients = [w.one.connect(), w.one.connect()]
    for subscriber, publisher in (clients, reversed(clients)):
        equal([client.call("RESET") for client in clients], ["RESET"] * 2)
        w.one.process.signal("STOP")
        subscriber.write(encode("SUBSCRIBE", "hasty"))
        publisher.write(encode("PUBLISH", "hasty", "m"))
        w.one.process.signal("CONT")
        equal(publisher.read(), 1)
        equal([subscriber.read()[0] for _ in range(2)], [b"subscribe", b"message"])
    subscriber.close()


def test_a_web_page_cannot_publish(w):
    subscriber = w.one.subscriber("web")
    for method in (b"POST", b"PUT"):
        client = w.one.connect()
        client.write(method + b" / HTTP/1.1\r\nHost: x\r\n\r\nPUBLISH web forged\r\n")
        assert "not HTTP" in list(iter(client.read, CLOSED))[-1]
    w.one.connect().call("PUBLISH", "web", "real")
    equal(subscriber.read()[2], b"real")
    subscriber.close()


def test_pubsub_counts_the_whole_ring(w):
    extra = w.guests[0].redis()
    servers = w.servers + [extra]
    clients = [server.subscriber("n.all", f"n.{i}") for i, server in enumerate(servers)]
    clients += [server.subscriber("n.*", verb="psubscribe") for server in servers]
    clients += [w.two.subscriber("n.?", verb="psubscribe"),
                w.two.subscriber("n.all", verb="ssubscribe")]
    asker = w.three.connect()
    until(lambda: asker.call("PUBSUB", "NUMSUB", "n.all")[1] == 4)
    equal(asker.call("PUBSUB", "NUMSUB", "n.1", "none", "n.all", "n.1", "", "x" * 300),
          [b"n.1", 1, b"none", 0, b"n.all", 4, b"n.1", 1, b"", 0, b"x" * 300, 0])
    equal(asker.call("PUBSUB", "CHANNELS", "n.[^0]*"), [b"n.1", b"n.2", b"n.3", b"n.all"])
    equal(asker.call("PUBSUB", "NUMPAT"), 2)
    equal(asker.call("PUBSUB", "SHARDCHANNELS"), [b"n.all"])
    equal(asker.call("PUBSUB", "SHARDNUMSUB", "n.all"), [b"n.all", 1])

    def subscribe_and_count(n):
        clients.append(w.one.subscriber(f"new{n}"))
        client = w.two.connect()
        client.write((encode("PUBSUB", "NUMSUB", f"new{n}") + encode("ECHO", n)) * 2)
        return [client.read() for _ in range(4)]

    equal(rig.together(subscribe_and_count, range(8)),
          [[[b"new%d" % n, 1], b"%d" % n] * 2 for n in range(8)])
    extra.process.signal("STOP")
    equal([asker.call("PUBSUB", "NUMSUB", "n.all")[1] for _ in range(3)], [3] * 3)
    until(lambda: "does not answer" in w.three.process.output())
    equal(w.three.process.output().count("does not answer"), 1)
    extra.process.signal("CONT")
    until(lambda: asker.call("PUBSUB", "NUMSUB", "n.all")[1] == 4)
    extra.process.signal("STOP")
    asker.write(encode("PUBSUB", "NUMSUB", "n.all"))
    extra.process.signal("KILL")
    equal(asker.read(), [b"n.all", 3])
    for client in clients:
        client.close()
    until(lambda: asker.call("PUBSUB", "CHANNELS") == [])


def test_token(w):
    token = w.guests[0].secret("secret\n")
    server = w.guests[0].redis(f"fleet token {token} idle 3000")
    client = server.connect()
    for command in (["PING"], ["PUBLISH", "a", "m"], ["SUBSCRIBE", "a"], ["PUBSUB", "NUMPAT"],
                    ["INFO"], ["HELLO", "3"]):
        client.fails("NOAUTH", *command)
    for command in (["AUTH", "secre"], ["AUTH", "secret\0"], ["AUTH", "secret", "x"],
                    ["HELLO", "3", "AUTH", "default", ""]):
        client.fails("WRONGPASS", *command)
        client.fails("NOAUTH", "PING")
    for command in (["AUTH", "secret"], ["AUTH", "anyone", "secret"],
                    ["HELLO", "3", "AUTH", "default", "secret"]):
        client.write(encode(*command) + encode("PUBLISH", "a", "x" * 20000) + encode("RESET"))
        equal([client.read() for _ in range(3)][1:], [0, "RESET"])
        client.fails("NOAUTH", "PING")
    client.write(b"*2\r\n$4\r\nAUTH\r\n$1000000\r\n")
    client.fails("NOAUTH")
    equal(client.read(), CLOSED)
    server.process.stop()


def test_command_line(w):
    guest, address = w.guests[0], "%s:%d" % w.one.address
    for words, status, text in (
            (f"fleet redis {guest.addr}:1", 2, 'add "token FILE"'),
            ("fleet redis 127.0.0.1:1 redis-buffer 1M", 2, "between 2M and 1G"),
            (f"other open redis {address}", 1, "a gateway of ring fleet (Redis) uses it"),
            (f"fleet open listen {address}", 1, "a gateway of ring fleet (Redis) uses it")):
        assert text in guest.run(f"ringapp {words} 2>&1", status), words
    gateway = guest.gateway("ring redis open")
    assert "ring redis is at http" in gateway.process.output()
    gateway.process.stop()


def test_client_list_and_kill(w):
    def listed(*words):
        return [dict(field.split("=") for field in line.split())
                for line in admin.call("CLIENT", *words).decode().splitlines()]

    server = w.guests[0].redis()
    reader, other, admin = server.subscriber("a", "b"), server.subscriber("c"), server.connect()
    first, second = listed("LIST", "TYPE", "pubsub")
    equal([first[name] for name in ("addr", "cmd", "sub", "flags")],
          ["%s:%d" % reader.sock.getsockname(), "subscribe", "2", "P"])
    equal(int(listed("INFO")[0]["id"]), admin.call("CLIENT", "ID"))
    equal([len(listed("LIST", *words)) for words in ([], ["ID", first["id"], 99])], [3, 1])
    for wrong in (["ID", "x"], ["TYPE", "x"], ["USER", "x"], ["TYPE", "pubsub", "ID"]):
        admin.fails("syntax error", "CLIENT", "KILL", *wrong)

    equal((admin.call("CLIENT", "KILL", "ID", first["id"]), reader.read()), (1, CLOSED))
    admin.fails("No such client", "CLIENT", "KILL", first["addr"])
    equal((admin.call("CLIENT", "KILL", second["addr"]), other.read()), ("OK", CLOSED))
    equal(admin.call("CLIENT", "KILL", "TYPE", "normal"), 0)
    equal((admin.call("CLIENT", "KILL", "SKIPME", "no"), admin.read()), (1, CLOSED))
    server.process.stop()
