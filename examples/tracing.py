#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Distributed tracing with OpenTelemetry. It needs "pip install opentelemetry-sdk".

tracing.py RING serve SERVICE [NEXT]    serve, and pass each request on to the service NEXT
tracing.py RING call SERVICE            begin a trace with one call

Each process prints its spans. A real program exports them to a collector instead."""
import asyncio
import signal
import sys
from typing import Any, Optional

from opentelemetry import propagate, trace  # type: ignore[import]
from opentelemetry.sdk.trace import TracerProvider, export  # type: ignore[import]

from dmring import aio

tracer = trace.get_tracer("tracing.py")


async def traced_call(ring: aio.Ring, service: str, data: bytes) -> bytes:
    """Send the current span's context with the request"""
    headers: dict[str, str] = {}
    propagate.inject(headers)
    return await ring.call(service, data, timeout=60, headers=headers)


def serve_traced(ring: aio.Ring, service: str, following: Optional[str]) -> None:
    """Run each request in a span whose parent is the caller's"""
    async def handler(request: aio.Request) -> bytes:
        parent = propagate.extract(request.headers)
        with tracer.start_as_current_span(service, parent, trace.SpanKind.SERVER):
            if following:
                return await traced_call(ring, following, request.data)
            return request.data.upper()

    ring.serve(service, handler, request=True)


def describe(span: Any) -> str:
    """Format a finished span as one line"""
    parent = span.parent.span_id if span.parent else 0
    return (f"{span.name}: trace {span.context.trace_id:032x} span {span.context.span_id:016x} "
            f"parent {parent:016x}\n")


async def main(name: str, verb: str, service: str, following: Optional[str] = None) -> None:
    """Make one call, or serve until SIGTERM"""
    provider = TracerProvider()
    exporter = export.ConsoleSpanExporter(formatter=describe)
    provider.add_span_processor(export.SimpleSpanProcessor(exporter))
    trace.set_tracer_provider(provider)

    async with aio.connect(name) as ring:
        if verb == "call":
            with tracer.start_as_current_span("client", kind=trace.SpanKind.CLIENT):
                print((await traced_call(ring, service, b"hello")).decode())
            return

        stop = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
        serve_traced(ring, service, following)
        await stop.wait()


if __name__ == "__main__":
    if (sys.argv[2:3], len(sys.argv)) not in ((["call"], 4), (["serve"], 4), (["serve"], 5)):
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))
