# SPDX-License-Identifier: GPL-2.0-only
"""A Redis client that shows the exact replies, and never reconnects"""

import socket

TIMEOUT = 120  # seconds; detects hangs, not slowness
CLOSED = "closed"


class Error(str):
    pass


class Push(list):
    pass


def encode(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


class Connection:
    def __init__(self, address):
        self.sock = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.sock.settimeout(TIMEOUT)
        self.sock.connect(address)
        self.file = self.sock.makefile("rb")
        self.write = self.sock.sendall

    def close(self):
        self.file.close()
        self.sock.close()

    def value(self):
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionResetError
        kind, text = line[:1], line[1:-2].decode()
        if kind == b"_" or line == b"$-1\r\n":
            return None
        if kind == b"$":
            data = self.file.read(int(text) + 2)
            if len(data) < int(text) + 2:
                raise ConnectionResetError
            return data[:-2]
        if kind == b"%":
            return dict((self.value(), self.value()) for _ in range(int(text)))
        if kind in b"*>":
            return (Push if kind == b">" else list)(self.value() for _ in range(int(text)))
        return {b"+": str, b"-": Error, b":": int}[kind](text)

    def read(self):
        try:
            return self.value()
        except ConnectionResetError:
            return CLOSED

    def call(self, *words):
        self.write(encode(*words))
        return self.read()

    def fails(self, text, *words):
        reply = self.call(*words) if words else self.read()
        assert isinstance(reply, Error) and text in reply, f"got {reply!r:.300}, wanted {text}"

    def payloads(self):
        """Reads messages until the connection is closed."""
        return [message[-1] for message in iter(self.read, CLOSED)]


class Server:
    def __init__(self, address, process=None):
        self.address, self.process = address, process
        self.url = "redis://%s:%s" % address if isinstance(address, tuple) else None

    def connect(self):
        return Connection(self.address)

    def is_up(self):
        try:
            self.connect().close()
        except (ConnectionRefusedError, ConnectionResetError):
            return False
        return True

    def subscriber(self, *names, verb="subscribe"):
        client = self.connect()
        client.write(encode(verb, *names))
        for _ in names:
            reply = client.read()
            assert reply[0] == verb.encode(), reply
        return client
