# SPDX-License-Identifier: GPL-2.0-only
"""Slow clients at a gunicorn with its default of one worker, and nginx with TLS before a gateway"""

import functools
import http.client
import json
import re
import ssl
import textwrap
import time

import mock
import rig
from ktap import ROOT, equal, note, until
from services import OK
from syntax import certificate, response_of

UPLOAD, DOWNLOAD = 900000, 6000000
APPLICATION = f"""
import mock
def app(environ, start):
    start("200 OK", [])
    if environ["PATH_INFO"] == "/big":
        return mock.blocks({DOWNLOAD})
    size = int(environ.get("CONTENT_LENGTH", 0))
    return [mock.digest([environ["wsgi.input"].read(size)]).encode()]"""


@functools.cache
def start_gunicorn(guest, gateway):
    (rig.OUT / "wsgi.py").write_text(APPLICATION)
    guest.start("ringapp fleet offer wsgi at http://127.0.0.1:8000 -- gunicorn wsgi:app "
                f"--pythonpath {rig.OUT},{ROOT}/selftests/services/ringapp,{ROOT}/selftests/lib")
    gateway.sees("wsgi")


def spooled(process):
    """The total size of its unnamed files"""
    files = f"find /proc/{process.pid}/fd -lname '*/ringapp-* (deleted)'"
    return sum(map(int, process.guest.run(files + " -exec stat -Lc %s {} +").split()))


def test_another_visitor_is_served(w):
    start_gunicorn(w.guests[1], w.one)
    data, before = b"".join(mock.blocks(UPLOAD)), w.one.process.memory()
    head = b"PUT /fleet/wsgi/ HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n" % UPLOAD
    uploads = [w.one.send(head + data[:-1000]) for _ in range(50)]
    downloads = [w.one.open("GET", "/fleet/wsgi/big") for _ in range(50)]
    began = time.monotonic()
    w.one.get("/fleet/wsgi/", text=mock.digest([]))
    growth = w.one.process.memory() - before
    note(f"served in {time.monotonic() - began:.3f} s; the gateway grew by {growth} KiB, and has "
         f"{spooled(w.one.process) >> 20} MiB in files")
    assert growth < 100 * 256
    for sock in uploads:
        sock.sendall(data[-1000:])
        equal(response_of(sock).body.decode(), mock.digest([data]))
    equal({mock.digest([r.read()]) for r in downloads}, {mock.digest(mock.blocks(DOWNLOAD))})
    until(lambda: not spooled(w.one.process))


def test_chunked_upload_gets_a_length(w):
    start_gunicorn(w.guests[1], w.one)
    for size in (5, UPLOAD):
        w.one.ask("POST", "/fleet/wsgi/", mock.blocks(size), text=mock.digest(mock.blocks(size)))


def test_bodies_stream_beyond_the_limits(w):
    gateway = w.guests[0].gateway("fleet open buffer 1M buffer-total 3M")
    size, expected = 20 << 20, mock.digest(mock.blocks(20 << 20))
    downloads = [gateway.open("GET", f"/fleet/shop/big/{size}") for _ in range(5)]
    gateway.process.prints('"buffer-total" is reached')
    assert 2 << 20 < spooled(gateway.process) <= 3 << 20
    equal({mock.digest([r.read()]) for r in downloads}, {expected})
    gateway.ask("PUT", "/fleet/shop/", mock.blocks(size), text=expected)
    gateway.process.stop()


def test_a_full_buffer_is_refilled_as_the_client_reads(w):
    """Otherwise the application would time out while the client reads all of "buffer"."""
    gateway = w.guests[0].gateway("fleet open buffer 40M")
    size = 70 << 20
    script = w.app.script("refill", OK + b"Content-Length: %d\r\n\r\n" % size, *mock.blocks(size))
    download = gateway.open("GET", "/fleet/shop/script/refill")
    until(lambda: spooled(gateway.process) > 39 << 20)
    first = download.read(32 << 20)
    until(lambda: not script.unfinished_tasks, "the application to send the rest")
    script.put(None)
    equal(mock.digest([first, download.read()]), mock.digest(mock.blocks(size)))
    gateway.process.stop()


def test_the_guides_nginx_with_tls(w):
    """The client forges its address. nginx is on another host than the gateway."""
    (key, cert), log = certificate(w.guests[2].addr), rig.OUT / "proxied.log"
    guide = (ROOT / "Documentation/user/http.rst").read_text()
    conf = textwrap.dedent(re.search(r"(?ms)^    server \{.*?^    \}", guide)[0])
    words = re.search(r'OPTIONS="listen \S+ (.*trusted-proxies) ', guide)[1]
    gateway = w.guests[0].gateway(f"fleet {words} {w.guests[2].addr}/31 access-log {log}")
    conf = re.sub(r"http://[\d.:]+", gateway.url, conf)
    front = w.guests[2].nginx(re.sub(r"/\S+\.key", str(key), re.sub(r"/\S+\.pem", str(cert), conf)))
    forged = {"Host": "shop.example.com", "X-Forwarded-For": "192.0.2.9"}
    context = ssl.create_default_context(cafile=cert)
    client = http.client.HTTPSConnection(front.addr, context=context)
    client.request("GET", "/", None, forged)
    headers = dict(json.load(client.getresponse())["headers"])
    equal((headers["X-Forwarded-Proto"], headers["X-Forwarded-For"].split(", ")[0]),
          ("https", rig.HERE))
    gateway.get("/", headers={**forged, "X-Forwarded-Proto": "https"}, text='Proto", "http"')
    rig.together(rig.Process.stop, [front.process, gateway.process])
    equal([line.split()[0] for line in log.read_text().splitlines()], [rig.HERE] * 2)
