# SPDX-License-Identifier: LGPL-2.1-or-later
"""Web servers on a socket of the test, which outlives them"""
import socket
import sys
from contextlib import closing
from http.client import HTTPConnection

from ktap import TIMEOUT

COMMANDS = {
    "gunicorn": f"{sys.executable} -Bm gunicorn --log-level=error --timeout={TIMEOUT} "
                "--bind=fd://{fd} {module}",
    "uvicorn": f"{sys.executable} -Bm uvicorn --log-level=error --lifespan=off "
               "--fd={fd} {module}:asgi",
    "uwsgi": "uwsgi-core --plugin=python3 --master --need-app --die-on-term --disable-logging "
             "--http-socket=fd://{fd} --module={module}",
}


class Site:
    def __init__(self, server):
        """`server` is a key of COMMANDS, followed by further options."""
        self.server = server
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.fd = self.listener.fileno()

    def command(self, module):
        kind, *options = self.server.split()
        return [*COMMANDS[kind].format(fd=self.fd, module=module).split(), *options]

    def get(self, path):
        """Returns the body. Raises TimeoutError if the server hangs."""
        with closing(HTTPConnection(*self.listener.getsockname(), TIMEOUT)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            body = response.read().decode()

        assert response.status == 200, f"{self.server}: {path}: {response.status} {body}"
        return body
