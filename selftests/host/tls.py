# SPDX-License-Identifier: GPL-2.0-only
"""The programs of tls.sh: tls.py FUNCTION ARGUMENT..."""

import base64
import contextlib
import hashlib
import http.server
import itertools
import socket
import socketserver
import struct
import sys
import threading
import time
from pathlib import Path


def psk(ring, key):
    """Prints the options of "openssl s_client". It follows the manual, not the product's code."""
    link = hashlib.blake2b(bytes([len(ring)]) + ring.encode() + bytes(4), digest_size=32,
                           key=base64.b64decode(key), person=b"dmring 1 link").digest()
    secret, identity = (hashlib.blake2b(digest_size=size, key=link, person=b"dmr1 tls",
                                        salt=struct.pack("<Q", number)).hexdigest()
                        for number, size in ((1, 32), (2, 16)))
    print("-psk", secret, "-psk_identity", identity)


class Echo(http.server.BaseHTTPRequestHandler):
    """Returns the body of a POST. Any GET is a health check."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST


def serve(server):
    print("ready", flush=True)
    server.serve_forever()


def application(port):
    serve(http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Echo))


def copy(source, sink, damaged_piece=None):
    """Splits records at odd places, and flips a bit at the end of one piece."""
    with contextlib.suppress(OSError):
        for number in itertools.count():
            piece = bytearray(source.recv(3001))
            if not piece:
                break
            piece[-1] ^= number == damaged_piece
            sink.sendall(piece)

    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def faulty_nat(port, to_host, to_port):
    """Forwards connections from another address, and damages each after some data."""
    def forward(client, *_):
        with socket.create_connection((to_host, int(to_port))) as server:
            threading.Thread(target=copy, args=(server, client)).start()
            copy(client, server, 100)

    serve(socketserver.ThreadingTCPServer(("127.0.0.1", int(port)), forward))


def datagrams_sent():
    return Path("/proc/net/snmp").read_text().split("Udp:")[2].split()[3]


def slow_daemon(path, log, count):
    """Forwards to the daemon. Once `log` shows a reload, it delays `count` requests. For each, it
    prints "+" if this host has sent a datagram since the previous one, and otherwise a dot."""
    seen = []

    def delay():
        if len(seen) < int(count) and "reloading" in Path(log).read_text():
            seen.append(datagrams_sent())
            print("." if seen[-1] in seen[:-1] else "+", end="end\n" * (len(seen) == int(count)),
                  flush=True)
            time.sleep(0.04)

    def relay(source, sink, before):
        with contextlib.suppress(OSError):
            while packet := source.recv(1 << 16):
                before()
                sink.send(packet)

    def forward(client, *_):
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as daemon:
            daemon.connect("\0dmring")
            threading.Thread(target=relay, args=(daemon, client, lambda: None)).start()
            relay(client, daemon, delay)

    class Server(socketserver.ThreadingUnixStreamServer):
        socket_type = socket.SOCK_SEQPACKET

    serve(Server(path, forward))


globals()[sys.argv[1]](*sys.argv[2:])
