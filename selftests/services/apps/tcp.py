# SPDX-License-Identifier: GPL-2.0-only
"""Protocols that ringapp does not know, through a forwarded port"""

import queue
import random
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import grpc

import ktap
import rig
from ktap import equal
from world import CACHE, output

POSTGRES = CACHE / "postgresql/usr/lib/postgresql/15/bin"
NOBODY = "--reuid", "nobody", "--regid", "nogroup", "--clear-groups"  # PostgreSQL rejects root


def reverse(requests, context):
    total = 0
    for request in requests:
        if request == b"fail":
            context.abort(grpc.StatusCode.OUT_OF_RANGE, "as requested")
        total += len(request)
        yield request[::-1]
    context.set_trailing_metadata([("total", str(total))])
    yield b"bye"


def start_grpc(w):
    port = next(rig.numbers)
    methods = {"Reverse": grpc.stream_stream_rpc_method_handler(reverse)}
    service = grpc.method_handlers_generic_handler("T", methods)
    server = grpc.server(ThreadPoolExecutor(4), [service])
    server.add_insecure_port(f"{rig.HERE}:{port}")
    server.start()
    w.callback(server.stop, None)
    return port


def converse(method, seed):
    """Sends each message only after the previous reply, so both directions are open at once."""
    sizes = 1, 100, 70_000, 1 << 20, 5
    requests, rng = queue.Queue(), random.Random(seed)
    call = method(iter(requests.get, None), timeout=ktap.TIMEOUT)
    try:
        for message in map(rng.randbytes, sizes):
            requests.put(message)
            equal(next(call), message[::-1])
    finally:
        requests.put(None)
    equal(list(call), [b"bye"])
    equal(dict(call.trailing_metadata()), {"total": str(sum(sizes))})


def test_grpc_streams_in_both_directions(w):
    with grpc.insecure_channel(w.forward("grpc", start_grpc(w))) as channel:
        method = channel.stream_stream("/T/Reverse")
        rig.together(lambda seed: converse(method, seed), range(3))
        failed = method(iter([b"fail"]), timeout=ktap.TIMEOUT)
        equal((failed.code(), failed.details()), (grpc.StatusCode.OUT_OF_RANGE, "as requested"))


def start_postgresql(w):
    home = w.directory("nobody")
    (home / "password").write_text("secret\n")
    output("setpriv", *NOBODY, POSTGRES / "initdb", "--no-sync", "--no-locale", "-U", "ann",
           "-A", "scram-sha-256", "--pwfile", home / "password", home / "data", cwd="/")
    (home / "data/pg_hba.conf").write_text("host all all 10.77.0.2/32 scram-sha-256\n")
    port = w.serve(POSTGRES / "postgres", "-D", home / "data", "-F", "-h", rig.HERE, "-p", "{port}",
                   "-k", home, "-c", "jit=off", user=NOBODY, stop=signal.SIGINT)
    ktap.until(lambda: "ready" in (home / "data/postmaster.pid").read_text(), "PostgreSQL")
    return port


def test_psql(w):
    address = w.forward("db", start_postgresql(w))
    psql = POSTGRES / "psql", "-XqAtw", f"postgresql://ann:secret@{address}/postgres"
    rows = "".join(f"{n}\tname {n}\n" for n in range(50_000))

    def query(text, **more):
        return output(*psql, "-c", text, **more)

    query("create table t (n int, name text); copy t from stdin", input=rows)
    equal(query("select count(*), sum(n), inet_client_addr() from t"),
          f"50000|{sum(range(50_000))}|{w.back.addr}\n")
    equal(query("copy (select * from t order by n) to stdout"), rows)

    # Ctrl-C sends its request on a second connection, and waits until the server closes that.
    sleeper = subprocess.Popen([*psql, "-c", "select pg_sleep(600)"], stderr=subprocess.PIPE)
    w.callback(sleeper.kill)
    ktap.until(lambda: query("select 1 from pg_stat_activity where wait_event = 'PgSleep'"))
    sleeper.send_signal(signal.SIGINT)
    assert b"canceling statement due to user" in sleeper.communicate(timeout=ktap.TIMEOUT)[1]
