#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""A fake predecessor for links.sh, written from Documentation/internals/protocol.rst.

    impostor.py RING-JSON VIEW-JSON NODE KEY-FILE WAY...

It poses as host NODE to the host that printed the JSON, and connects from a port below 1024.
It tries each WAY on a new connection, and prints "WAY: admitted" or "WAY: ERRNO".

    plain     HELLO without authentication
    guess     proofs with a random key
    key       proofs with the real key; the frames are recorded
    replay    the recorded frames, from the same port
    relay     proofs with the real key that were made for another connection
    reset     the first proof with the real key, and a reset before the host can accept

With "direct-" before a WAY, it opens a direct link instead of the ring's.
Only "key", "relay" and "reset" read KEY-FILE.
"""

import base64
import errno
import hashlib
import json
import os
import socket
import struct
import sys

HELLO, REFUSE, AUTH, OPEN = 1, 2, 7, 32
PROTOCOL = 10
PORT = 600

ring, view = (json.loads(text)[0] for text in sys.argv[1:3])
node = int(sys.argv[3])
name = ring["name"].encode()
recorded = []


class Refused(Exception):
    pass


def frame(kind, body):
    return struct.pack("<IBxxx", 8 + len(body), kind) + body


def hello():
    hosts = {h["node"]: (int(h["incarnation"], 16), h["have"]) for h in view["hosts"]}
    hosts[node] = (hosts[node][0], hosts[node][1] | PROTOCOL << 48)
    order = ["fifo", "total", "safe"].index(ring["order"])
    body = struct.pack("<4sHH32sIIQBBxxIIIQI4x", b"drng", 5, len(hosts), name, node, view["view"],
                       hosts[node][0], order, ring["identify"], ring["dead_ms"], ring["log"], 64,
                       view.get("ordered") or 0, 0)
    return frame(HELLO, body + b"".join(struct.pack("<I4xQQ", n, *h) for n, h in hosts.items()))


def open_direct():
    incarnation = next(int(h["incarnation"], 16) for h in view["hosts"] if h["node"] == node)
    return frame(OPEN, struct.pack("<IIQII32s", node, view["view"], incarnation, ring["node"],
                                   ring["dead_ms"], name))


def link_key():
    with open(sys.argv[4], encoding="ascii") as file:
        secret = base64.b64decode(file.readline())
    return hashlib.blake2b(bytes([len(name)]) + name + bytes(4), digest_size=32, key=secret,
                           person=b"dmring 1 link").digest()


def receive(conn, kind):
    length, got = struct.unpack("<IBxxx", conn.recv(8, socket.MSG_WAITALL))
    body = conn.recv(length - 8, socket.MSG_WAITALL)
    if got == REFUSE:
        raise Refused(errno.errorcode[struct.unpack_from("<I", body)[0]])
    assert got == kind, got
    return body


def endpoint(address, shift=0):
    return socket.inet_pton(socket.AF_INET6, address[0]) + struct.pack("!H", address[1] + shift)


def authenticate(conn, key, shift=0, gives_up=False):
    ends = endpoint(conn.getsockname(), shift) + endpoint(conn.getpeername())
    own = struct.pack("<I", node) + os.urandom(32)

    def proof(step, peer):
        return hashlib.blake2s(struct.pack("14sBB32s", b"dmring 6 link", step, 1, name) +
                               own + peer + ends, key=key).digest()

    def send(step, peer):
        recorded.append(frame(AUTH, struct.pack("BBxx", step, 1) + own + proof(step, peer)))
        conn.sendall(recorded[-1])

    recorded.clear()
    send(1, bytes(36))
    if gives_up:
        raise Refused("sent")
    reply = receive(conn, AUTH)
    assert reply[40:] == proof(2, reply[4:40]), "the host's proof is wrong"
    send(3, reply[4:40])


def replay(conn):
    conn.sendall(recorded[0])
    receive(conn, AUTH)
    conn.sendall(recorded[1])


WAYS = {
    "plain": lambda conn: None,
    "guess": lambda conn: authenticate(conn, os.urandom(32)),
    "key": lambda conn: authenticate(conn, link_key()),
    "replay": replay,
    "relay": lambda conn: authenticate(conn, link_key(), 1),
    "reset": lambda conn: authenticate(conn, link_key(), gives_up=True),
}


def attempt(way):
    address, port = ring["listen"].rsplit(":", 1)
    with socket.socket(socket.AF_INET6) as conn:
        # A reset leaves no TIME_WAIT, so the next attempt can use the same port.
        conn.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        conn.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, ring["dev"].encode())
        conn.bind(("::", PORT))
        conn.connect((address.strip("[]"), int(port)))
        try:
            if ring.get("like"):
                conn.sendall(b"drngRING" + name.ljust(32, b"\0"))
            direct = way.startswith("direct-")
            conn.sendall(b"drngLINK" if direct else b"")
            WAYS[way.removeprefix("direct-")](conn)
            conn.sendall(open_direct() if direct else hello())
            receive(conn, OPEN if direct else HELLO)
        except Refused as refusal:
            return refusal
    return "admitted"


for way in sys.argv[5:]:
    print(f"{way}: {attempt(way)}")
