# SPDX-License-Identifier: GPL-2.0-only
"""A gRPC server without a signal handler. /T/Tokens streams as many replies as the request says."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import grpc


def tokens(request, context):
    for _ in range(int(request)):
        time.sleep(0.5)
        yield b"x"


methods = {"Tokens": grpc.unary_stream_rpc_method_handler(tokens)}
server = grpc.server(ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("T", methods)])
server.add_insecure_port(f"127.0.0.1:{os.environ['PORT']}")
server.start()
server.wait_for_termination()
