#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""An ordinary web application, unaware of dmring. The page that it serves joins the ring.

    ringapp fleet offer shop at http://127.0.0.1:8000 -- examples/web/shop.py
    ringapp fleet    # on any host; then open http://127.0.0.1:7780/fleet/shop/
"""

import html
import os
import socket
from pathlib import Path
from wsgiref.simple_server import make_server
from wsgiref.types import StartResponse, WSGIEnvironment

PAGE = Path(__file__).with_name("chat.html").read_text(encoding="utf-8")


def app(environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    server = html.escape(f"process {os.getpid()} on {socket.gethostname()}")
    body = PAGE.replace("{server}", server).encode()
    start_response("200 OK", [("Content-Type", "text/html; charset=utf-8"),
                              ("Content-Length", str(len(body)))])
    return [body]


if __name__ == "__main__":
    make_server("127.0.0.1", int(os.environ.get("PORT", 8000)), app).serve_forever()
