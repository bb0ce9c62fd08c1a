# SPDX-License-Identifier: GPL-2.0-only
"""A mock HTTP application. The path /VERB/ARGUMENT selects its behaviour."""

import collections
import contextlib
import hashlib
import json
import queue
import random
import ssl
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from ktap import TIMEOUT
from rig import HERE

BLOCK = random.Random(1).randbytes(65521)


def blocks(size):
    """Yields `size` bytes in blocks that are all different."""
    for at in range(0, size, len(BLOCK)):
        yield (at.to_bytes(8, "big") + BLOCK[8:])[:size - at]


def digest(pieces):
    total = hashlib.sha1()
    for piece in pieces:
        total.update(piece)
    return total.hexdigest()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *args):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            super().handle()

    def __getattr__(self, name):
        if name.startswith("do_"):
            return self.dispatch
        raise AttributeError(name)

    def dispatch(self):
        verb, _, self.argument = self.path[1:].partition("/")
        self.server.seen[self.path] += 1
        try:
            getattr(self, f"on_{verb}", self.on_echo)()
        except (ConnectionError, EOFError):
            self.close_connection = True
            self.server.broken.add(self.path)

    def exactly(self, size):
        while size:
            piece = self.rfile.read(min(size, 65536))
            if not piece:
                raise EOFError
            size -= len(piece)
            yield piece

    def body(self):
        yield from self.exactly(int(self.headers.get("Content-Length", 0)))
        size = "Transfer-Encoding" in self.headers
        while size:
            size = int(self.rfile.readline() or "1", 16)
            yield from self.exactly(size)
            self.rfile.readline()

    def answer(self, pieces, length, status=200):
        self.send_response(status)
        self.send_header("Content-Length", length)
        self.end_headers()
        for piece in pieces if self.command != "HEAD" else []:
            self.wfile.write(piece)

    def on_echo(self):
        text = json.dumps({"line": self.requestline, "headers": self.headers.items(),
                           "sum": digest(self.body())}).encode()
        self.answer([text], len(text))

    def on_mime(self):
        text = f"Content-Type: {self.headers['Content-Type']}\n\n".encode() + b"".join(self.body())
        self.answer([text], len(text))

    def on_big(self):
        self.answer(blocks(int(self.argument)), self.argument)

    def on_health(self):
        is_allowed = self.server.host in (None, self.headers["Host"])
        self.answer([], 0, 200 if self.server.healthy and is_allowed else 500)

    def on_raw(self):
        self.wfile.write(urllib.parse.unquote_to_bytes(self.argument))
        self.close_connection = True

    def on_dies(self):
        """Disconnects on the first ARGUMENT requests to this path."""
        if self.server.seen[self.path] > int(self.argument.split("/")[0]):
            return self.on_echo()
        digest(self.body())
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-")
        self.close_connection = True

    def on_script(self):
        """Writes what the test puts into the queue, until it reads None."""
        script = self.server.scripts[self.argument]
        for piece in iter(lambda: script.get(timeout=10 * TIMEOUT), None):
            self.wfile.write(piece)
            script.task_done()

    def on_never(self):
        self.wfile.write(urllib.parse.unquote_to_bytes(self.argument))
        self.on_wait()

    def on_wait(self):
        self.rfile.read()
        raise EOFError

    def on_socket(self):
        """Switches protocols if asked to, greets, and then echoes until the client half-closes."""
        if self.headers.get("Upgrade") != "websocket":
            return self.answer([], 0, 426)
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
                         b"Upgrade: websocket\r\nSec-WebSocket-Accept: ok\r\n\r\nhello")
        while data := self.rfile.read1(1 << 16):
            self.wfile.write(data)
        self.wfile.write(b"bye")
        self.close_connection = True

    def on_port(self):
        digest(self.body())
        text = str(self.server.port).encode()
        self.answer([text], len(text))

    def on_job(self):
        if self.server.failure is not None:
            digest(self.body())
            self.argument = self.server.failure
            return self.on_raw()
        self.server.turn.submit(time.sleep, self.server.work).result()
        self.on_port()

    def on_mirror(self):
        self.answer(self.body(), self.headers["Content-Length"])

    def on_meet(self):
        self.server.barrier.wait(TIMEOUT)
        self.on_echo()


class Application(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, tls=None, work=0):
        super().__init__((HERE, 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        self.port = self.server_address[1]
        self.url = f"http://{HERE}:{self.port}"
        self.work, self.turn = work, ThreadPoolExecutor(1)  # for /job: seconds, and its queue
        self.seen = collections.Counter()
        self.broken = set()
        self.scripts = {}
        self.healthy = True
        self.failure = None  # what /job sends at once, in place of its response
        self.host = None  # the only name that /health accepts
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self):
        """Binds without the reverse DNS lookup of the base class."""
        self.socket.bind(self.server_address)
        self.server_address = self.socket.getsockname()

    @contextlib.contextmanager
    def hanging(self):
        awake = threading.Event()
        self.turn.submit(awake.wait, 10 * TIMEOUT)
        yield
        awake.set()

    def script(self, name, *pieces):
        self.scripts[name] = queue.Queue()
        for piece in pieces:
            self.scripts[name].put(piece)
        return self.scripts[name]
