#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The Python programs of unprivileged.sh: unprivileged.py ROLE [ARGUMENT]

The roles "blocking" and "asynchronous" use the ring r and the table t. They then print "waiting",
and read the ring until it ends."""
import asyncio
import http.server
import socket
import sys

import dmring
from dmring import aio

UPGRADE = b"Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
FLOOD = 3000    # messages of 1 KiB: more than the slot and the log hold


def blocking():
    """Send, call, write and lock"""
    with dmring.Ring("r") as ring, dmring.Table("t") as table:
        ring.send(b"own")
        print(ring.next().data.decode(), ring.call("upper", b"call").decode())
        with table.lock("blocking"):
            table.put("key", "value")
        print(table["key"].decode(), "waiting", sep="\n")
        for _ in ring:
            pass


async def count(ring, wanted):
    """Read that many messages"""
    async for _ in ring:
        wanted -= 1
        if not wanted:
            return


async def asynchronous():
    """The same, and a flood that must wait for room"""
    with aio.Ring("r") as ring:
        reader = asyncio.create_task(count(ring, FLOOD))
        for _ in range(FLOOD):
            await ring.send(bytes(1024))
        await reader
        async with aio.Table("t") as table, table.lock("asynchronous"):
            await table.put("key", await ring.call("upper", b"call"))
            print(table["key"].decode(), "waiting", sep="\n")
        await count(ring, -1)


class Application(http.server.BaseHTTPRequestHandler):
    """Answers with the path. After an upgrade to a WebSocket, it echoes one line."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):   # pylint: disable=invalid-name
        """Handle one request"""
        self.close_connection = True
        if self.headers["Upgrade"]:
            self.wfile.write(b"HTTP/1.1 101 OK\r\n" + UPGRADE)
            self.wfile.write(self.rfile.readline())
        else:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\nserved " + self.path.encode())


def application(port):
    """Serve HTTP"""
    http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Application).serve_forever()


def websocket(path):
    """Print the gateway's status line, and the application's echo"""
    with socket.create_connection(("127.0.0.1", 7780), 60) as sock, sock.makefile("rb") as reader:
        sock.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:7780\r\n".encode() + UPGRADE)
        status = reader.readline()
        while reader.readline().strip():
            pass
        sock.sendall(b"echo\n")
        print(status.split()[1].decode(), reader.readline().decode().strip())


ROLES = {"blocking": blocking, "asynchronous": lambda: asyncio.run(asynchronous()),
         "application": application, "websocket": websocket}

if __name__ == "__main__":
    ROLES[sys.argv[1]](*sys.argv[2:])
