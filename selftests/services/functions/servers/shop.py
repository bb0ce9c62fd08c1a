# SPDX-License-Identifier: GPL-2.0-only
"""A WSGI and an ASGI application. /work/SEC takes that long, and /tokens/N streams N events.

$FAULT makes the import fail after $AFTER seconds. The instance $BROKEN answers 500 at once.
"""

import os
import time

time.sleep(float(os.environ.get("AFTER", 0)))
if os.environ.get("FAULT") == "raise":
    raise RuntimeError("a bad release")
if os.environ.get("FAULT") == "exit":
    os._exit(3)
if os.environ.get("FAULT") == "hang":
    time.sleep(9999)


def plan(path):
    """Returns the content type, and the pieces of the body with the pause before each."""
    verb, _, number = path[1:].partition("/")
    if verb == "tokens":
        return "text/event-stream", [(0.5, b"data: x\n\n")] * int(number)
    return "text/plain", [(float(number or 0), b"done")]


def wsgi(environ, start_response):
    if os.environ.get("BROKEN") == os.environ["DMRING_INSTANCE"]:
        start_response("500 Broken", [])
        return

    kind, pieces = plan(environ["PATH_INFO"])
    start_response("200 OK", [("Content-Type", kind)])
    for pause, piece in pieces:
        time.sleep(pause)
        yield piece


async def asgi(scope, receive, send):
    import asyncio  # It would slow down each start of gunicorn.

    if scope["type"] != "http":
        return

    kind, pieces = plan(scope["path"])
    await send({"type": "http.response.start", "status": 200,
                "headers": [(b"content-type", kind.encode())]})
    for pause, piece in pieces:
        await asyncio.sleep(pause)
        await send({"type": "http.response.body", "body": piece, "more_body": True})
    await send({"type": "http.response.body"})
