# SPDX-License-Identifier: GPL-2.0-only
"""What the two drivers for Python share: the lines of the protocol, and the arguments"""
import base64
import contextvars
import errno
import itertools
import json
import logging
import os
import threading

import dmring

POLL_SECONDS = 0.02
KINDS = {dmring.CallNotExecuted: "not_executed", dmring.CallOutcomeUnknown: "unknown",
         dmring.HandlerError: "handler", dmring.ConditionFailed: "conflict",
         dmring.Unavailable: "unavailable", dmring.OutcomeUnknown: "unknown",
         dmring.LockLost: "lock_lost", dmring.KeyInUse: "key_in_use",
         dmring.HistoryLost: "history_lost"}
CONTEXT = contextvars.ContextVar("context", default="")
task_numbers = itertools.count(1)
objects = {}    # connections and subscriptions, by the ID of their command
_printing = threading.Lock()


def emit(**fields):
    line = memoryview(json.dumps(fields, default=lambda data: base64.b64encode(data).decode())
                      .encode() + b"\n")
    with _printing:
        while line:
            line = line[os.write(1, line):]


class Log(logging.Handler):
    def emit(self, record):
        emit(event="log", text=self.format(record))


def greet():
    logging.getLogger("dmring").addHandler(Log())
    logging.getLogger("dmring").setLevel(logging.INFO)
    emit(lacks={})


class Command:
    """A missing field is None. The result is collected in `result`."""

    def __init__(self, line):
        self.fields = fields = json.loads(line)
        self.task = fields.get("in")
        self.topic = base64.b64decode(fields["topic"]) if "topic" in fields else None
        self.data = base64.b64decode(fields.get("data", ""))
        self.timeout = fields["timeout"] / 1000 if "timeout" in fields else None
        self.result = {}
        self._events = itertools.count()

    def __getattr__(self, name):
        return self.fields.get(name)

    @property
    def member(self):
        return objects[self.conn]

    def finish(self, error=None):
        if error:
            number = getattr(error, "errno", None) or 0
            self.result["error"] = {
                "text": repr(error),
                "errno": errno.ETIMEDOUT if isinstance(error, TimeoutError) else number,
                "kind": next((KINDS[kind] for kind in KINDS if isinstance(error, kind)), "")}
        if isinstance(error, dmring.HandlerError):
            self.result["error"].update(code=error.code, reason=error.text, headers=error.headers,
                                        application=isinstance(error, dmring.ApplicationError))
        emit(id=self.id, **self.result)

    def connect(self, module):
        bound = {} if self.close_timeout is None else {"close_timeout": self.close_timeout / 1000}
        objects[self.id] = module.connect(
            self.ring, messages=not self.send_only, echo=not self.no_echo, lossy=bool(self.lossy),
            max_requests=self.max_requests, backlog=self.backlog, process=bool(self.private),
            confirms=bool(self.confirms), events=bool(self.watch), **bound)
        return objects[self.id]

    def note_state(self):
        ring = self.member
        self.result.update(connected=ring.connected, reconnects=ring.reconnects,
                           quorum=ring.connected and ring.has_quorum())

    def sends(self):
        """Yields the arguments of each send, and counts it when the caller comes back"""
        self.result["sent"] = 0
        for i in range(self.count or 1):
            yield (b"%d" % i).ljust(self.size or 0) if self.count else self.data, self.timeout
            self.result["sent"] += 1

    def send_options(self):
        return {"confirm": bool(self.confirm), "headers": self.headers}

    def call_options(self):
        return {"idempotent": bool(self.idempotent), "one_way": bool(self.one_way),
                "each": bool(self.each), "pipelined": bool(self.pipelined), "headers": self.headers,
                "reply": not (self.one_way or self.pipelined)}

    def note_reply(self, reply):
        if not (self.one_way or self.pipelined):
            self.result.update(data=reply.data, headers=reply.headers)

    def topics(self):
        return [self.topic + b"%d" % i for i in range(self.count)] if self.count else [self.topic]

    def holds_next(self):
        return 0 <= next(self._events) - (self.skip or 0) < (self.hold or 0)

    def emit_message(self, message, task=None):
        emit(event="message", source=self.id, topic=message.topic, data=message.data[:self.head],
             headers=message.headers, context=CONTEXT.get(), task=task,
             sender=message.sender and message.sender._asdict())

    def emit_gap(self, _):
        emit(event="gap", source=self.id)

    def emit_request(self, request, task=None):
        left = request.time_left()
        emit(event="request", source=self.id, data=request.data, headers=request.headers,
             left=left and left * 1000, context=CONTEXT.get(), task=task, topic=request.topic,
             sender=request.sender and request.sender._asdict())

    def emit_state(self, message):
        if message.kind is dmring.Kind.EVENT and "quorum" in (text := message.event().text):
            emit(event="state", source=self.id, quorum=text != "no quorum")

    def raise_failure(self, last_error):
        """For a return command"""
        if self.rethrow:
            raise last_error
        if self.code:
            raise dmring.ApplicationError(self.code, self.fail or "", self.headers)
        if self.fail:
            raise OSError(self.errno, self.fail) if self.errno else RuntimeError(self.fail)
