# SPDX-License-Identifier: GPL-2.0-only
"""Every route of httpbin, directly and through a site. The direct response is the correct one.

httpbin echoes the request, so equal responses also show that the requests were equal. Only these
differences are expected:

- A gateway adds the request headers of added(). The direct request gets them too.
- The response headers in UNEQUAL, and those in UNKNOWN_LENGTH if httpbin announces no length.
- httpbin chooses the values in RANDOM for each request. gzip and Last-Modified have the time.
"""

import base64
import contextlib
import gzip
import random
import re
from urllib.parse import unquote

import httpbin

import rig
from ktap import equal
from world import output

HOST = "httpbin.test"
UNEQUAL = {
    "date": "the two requests run at different times",
    "connection": "it describes one connection (RFC 9110 7.6.1)",
}
UNKNOWN_LENGTH = {
    "transfer-encoding": "each connection has its own framing (RFC 9112 6.1)",
    "content-length": "the gateway sends it if the body is complete before the response starts",
    "x-accel-buffering": "it keeps an nginx in front of the gateway from delaying a stream",
}
RANDOM = (rb"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b[0-9a-f]{32,128}\b"  # UUIDs, ETags, nonces
          rb"|(?<=^Last-Modified: ).*")
METHODS = "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE"
STATUSES = (200, 201, 202, 204, 205, 206, 299, 300, 301, 302, 303, 304, 305, 307, 308, 400, 401,
            402, 403, 404, 405, 406, 407, 408, 410, 413, 418, 421, 426, 429, 431, 500, 502, 503,
            504, 599)
BINARY = random.Random(1).randbytes(200_000)
MULTIPART = (b'--b\r\nContent-Disposition: form-data; name="f"; filename="f"\r\n\r\n' + BINARY +
             b'\r\n--b\r\nContent-Disposition: form-data; name="a"\r\n\r\n1\r\n--b--\r\n')
BODIES = (("application/json", b'{"a": [1, "\xc3\xa4"]}'), ("text/plain", b""),
          ("application/x-www-form-urlencoded", b"a=1&a=2&b=%20"),
          ("application/octet-stream", BINARY), ("multipart/form-data; boundary=b", MULTIPART))
PATHS = """/ /html /robots.txt /deny /ip /uuid /headers /headers?show_env=1 /user-agent /get /xml
    /get?a=1&a=2&b&c=%26+%C3%A4 /get? /get?token=mine /get?status /gzip /deflate /brotli
    /anything/a%2Fb/%2e%2e/c%20d;e=1 /anything/a//b/../c /anything/%C3%A4 /anything/%25zz
    /redirect/1 /redirect/3 /redirect/2?absolute=true /relative-redirect/2 /absolute-redirect/2
    /redirect-to?url=http://elsewhere.test/&status_code=307 /stream/1 /stream/100
    /response-headers?A=1&A=2&Set-Cookie=a=1&Set-Cookie=b=2&Empty=&Server=mine
    /cookies /cookies/set?a=1&b=2 /cookies/set/a/1 /cookies/delete?a /forms/post
    /basic-auth/ann/pw /hidden-basic-auth/ann/pw /bearer /digest-auth/auth/ann/pw
    /digest-auth/auth-int/ann/pw/SHA-256 /digest-auth/auth/ann/pw/MD5/2 /delay/0.1
    /drip?duration=0.1&numbytes=5&code=201 /base64/aGVsbG8= /cache /cache/60 /etag/x /encoding/utf8
    /bytes/0 /bytes/102400?seed=1 /stream-bytes/102400?seed=1&chunk_size=999 /range/102400
    /links/3 /links/3/1 /image /image/png /image/jpeg /image/webp /image/svg /static/none
    /missing /metrics /dmring.js /fleet /fleet/?status /fleet/httpbin/get""".split()
BASIC = "Basic " + base64.b64encode(b"ann:pw").decode()
WITH_HEADERS = (
    ("/basic-auth/ann/pw", {"Authorization": BASIC}),
    ("/hidden-basic-auth/ann/pw", {"Authorization": BASIC}),
    ("/bearer", {"Authorization": "Bearer mine"}),
    ("/cookies", {"Cookie": "a=1; b=" + "x" * 7000}),
    ("/headers", {"Empty": "", "lower-case": "a,  b", "Latin": "\xe4", "Accept-Encoding": "br"}),
    ("/get", {"Origin": "http://elsewhere.test", "Sec-Fetch-Site": "cross-site"}),
    ("/get", {"Accept": "text/event-stream"}),
    ("/get?" + "&".join(f"id={n}" for n in range(400)), {}),
    ("/cache", {"If-Modified-Since": "Thu, 01 Jan 2015 00:00:00 GMT"}),
    ("/etag/x", {"If-None-Match": '"x"'}),
    ("/etag/x", {"If-Match": '"y"'}),
    ("/image", {"Accept": "image/webp"}),
    *(("/range/1000", {"Range": f"bytes={part}"}) for part in ("10-19", "-5", "990-", "2000-")),
)


def requests():
    """(method, target, body, headers); a list as the body is sent in chunks."""
    yield from (("GET", path, None, {}) for path in PATHS)
    yield from (("GET", path, None, headers) for path, headers in WITH_HEADERS)
    yield from (("GET", f"/status/{status}", None, {}) for status in STATUSES)
    yield from (("HEAD", path, None, {}) for path in ("/html", "/stream/2", "/status/204"))
    yield from ((method, "/anything", None, {}) for method in (*METHODS, "PROPFIND"))
    for method in ("POST", "PUT", "PATCH", "DELETE"):
        for kind, body in BODIES:
            yield method, "/" + method.lower(), body, {"Content-Type": kind}
    yield "GET", "/anything", b"a body", {}
    yield "POST", "/post", [b"a", BINARY, b"z"], {}
    yield "POST", "/post", gzip.compress(b"text"), {"Content-Encoding": "gzip"}
    yield "POST", "/post", b"a=1", {"Origin": "http://elsewhere.test"}
    yield "POST", "/status/503", b"once", {}
    yield "POST", "/redirect-to?url=/post&status_code=308", b"a", {}
    yield "OPTIONS", "/put", None, {"Origin": "http://elsewhere.test",
                                    "Access-Control-Request-Method": "PUT",
                                    "Access-Control-Request-Headers": "x-mine"}


def added(host, request):
    """The sidecar reuses a connection only for a request that it may repeat."""
    method, _, body, _ = request
    close = {} if method in ("GET", "HEAD") and body is None else {"Connection": "close"}
    return {"X-Forwarded-For": rig.HERE, "X-Forwarded-Host": host, "X-Forwarded-Proto": "http",
            "Via": "1.1 ringapp", **close}


def buffered(request):
    """The gateway buffers a chunked body, and passes it on with Content-Length."""
    method, target, body, headers = request
    return method, target, b"".join(body) if isinstance(body, list) else body, headers


def exchange(connection, request, more):
    method, target, body, headers = request
    connection.request(method, target, body, {"User-Agent": "test", **headers, **more})
    response = connection.getresponse()
    response.body = response.read()
    return response


def comparable(response, ignored):
    body, fields = response.body, response.getheaders()
    if response.getheader("Content-Encoding") == "gzip":
        body = gzip.decompress(body)
    head = [f"{name}: {value}".encode() for name, value in sorted(fields, key=lambda f: f[0])
            if name.lower() not in ignored]
    return [f"{response.status} {response.reason}",
            *(re.sub(RANDOM, b"RANDOM", part) for part in (*head, *body.split(b"\n")))]


def start_httpbin(w):
    if not hasattr(w, "httpbin"):
        port = w.serve("gunicorn", "-b", f"{rig.HERE}:{{port}}", "--threads", "4",
                       "--keep-alive", "600", "httpbin:app")
        w.offer("httpbin", [port])
        w.httpbin = rig.Client(rig.HERE, port)
    return w.httpbin


def test_requests_cover_every_route(w):
    routes = httpbin.app.url_map
    missing = {rule.rule for rule in routes.iter_rules()}
    for method, target, _, _ in requests():
        with httpbin.app.test_request_context(unquote(target.split("?")[0]), method=method) as c:
            missing.discard(c.request.url_rule and c.request.url_rule.rule)
    equal(missing, set())
    print(f"# httpbin has {len(list(routes.iter_rules()))} routes")


def test_httpbin_responds_equally(w):
    """Each way has one connection, so a response with wrong framing also breaks the next."""
    direct, site = start_httpbin(w).connect(), w.gateway.connect()
    host, different = {"Host": f"{HOST}:{w.gateway.port}"}, 0
    for request in requests():
        correct = exchange(direct, buffered(request), host | added(host["Host"], request))
        assert correct.status != 500 or "500" in request[1], f"httpbin fails for {request[1]}"
        ignored = UNEQUAL if correct.getheader("Content-Length") else UNEQUAL | UNKNOWN_LENGTH
        wanted = comparable(correct, ignored)
        got = comparable(exchange(site, request, host), ignored)
        if got != wanted:
            different += 1
            print(f"# {request[0]} {request[1]:.80}:"
                  f" only direct {[part for part in wanted if part not in got]!r:.300},"
                  f" only site {[part for part in got if part not in wanted]!r:.300}")
    print(f"# {len(list(requests()))} requests, {different} different responses")
    equal(different, 0)


def test_curl_follows_redirects_and_challenges(w):
    start_httpbin(w)
    url = w.url(HOST)

    def curl(path, *words):
        return output("curl", "-fsSL", "--connect-to", f"::{w.gateway.addr}:", "--cookie", "",
                      *words, url + path)

    for path in ("/redirect/3", "/relative-redirect/3", "/absolute-redirect/3"):
        assert f'"url":"{url}/get"' in curl(path), path
    equal(curl("/cookies/set?a=1&b=2"), '{"cookies":{"a":"1","b":"2"}}\n')
    assert '"form":{"a":"1"}' in curl("/redirect-to?url=/post&status_code=307", "-d", "a=1")
    assert "x" * 5000 in curl("/post", "-H", "Expect: 100-continue", "-d", "x" * 5000,
                              "--expect100-timeout", "600")
    assert '"gzipped":true' in curl("/gzip", "--compressed")
    for path in ("auth/ann/pw", "auth/ann/pw/SHA-256", "auth/ann/pw/MD5/2"):
        equal(curl(f"/digest-auth/{path}", "--digest", "-u", "ann:pw"),
              '{"authenticated":true,"user":"ann"}\n')


def test_drip_is_not_buffered(w):
    """The second byte would follow after five minutes."""
    start_httpbin(w)
    response = w.gateway.open("GET", "/drip?numbytes=2&duration=600", None, {"Host": HOST})
    with contextlib.closing(response):
        equal((response.status, response.read(1)), (200, b"*"))
