# SPDX-License-Identifier: GPL-2.0-only
"""A TCP load balancer that picks a random gateway and can cut all connections"""

import contextlib
import random
import socket
import threading

from rig import HERE


def shut(*sockets):
    for sock in sockets:
        with contextlib.suppress(OSError):
            sock.shutdown(socket.SHUT_RDWR)


class Balancer:
    def __init__(self, gateways):
        self.gateways = gateways
        self.listener = socket.create_server((HERE, 0))
        self.url = f"http://{HERE}:{self.listener.getsockname()[1]}"
        self.clients = []
        self.drop_response = threading.Event()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        rng = random.Random(1)
        while True:
            client, gateway = self.listener.accept()[0], rng.choice(self.gateways)
            server = socket.create_connection((gateway.addr, gateway.port))
            self.clients.append(client)
            for pair in ((client, server), (server, client)):
                threading.Thread(target=self.copy, args=pair, daemon=True).start()

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if self.drop_response.is_set() and b"Content-Type: text/plain" in data:
                    self.cut()
                    self.drop_response.clear()
                    break
                sink.sendall(data)
        shut(source, sink)

    def cut(self):
        clients, self.clients = self.clients, []
        shut(*clients)
