#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-only
"""The driver of dmring.Ring. Each command has a thread.

Only a signal can cancel a blocking call, so cancellable calls run in the main thread.
"""
import errno
import queue
import signal
import threading
import time
from functools import partial

import caches
import dmring
from common import CONTEXT, POLL_SECONDS, Command, greet, objects, task_numbers
from tables import Blocking

mailboxes = {}
for_main_thread = queue.SimpleQueue()


def in_thread(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


def new_task():
    number = next(task_numbers)
    mailboxes[number] = queue.SimpleQueue()
    return number


def run_task(number):
    """Executes the task's commands, and returns the one that ends it"""
    last_error = None
    while (command := mailboxes[number].get()).op != "return":
        last_error = execute(command) or last_error

    del mailboxes[number]
    command.finish()
    command.raise_failure(last_error)
    return command


def on_message(command, message):
    task = new_task() if command.holds_next() else None
    command.emit_message(message, task)
    if task:
        run_task(task)


def read(command, source):
    while True:
        try:
            message = source.next(POLL_SECONDS if command.poll else None)
        except OSError as error:
            if error.errno != errno.EOVERFLOW:
                return
            command.emit_gap(error)
            continue

        if message:
            on_message(command, message)
        elif not command.poll:
            return


def answer(request, task):
    end = run_task(task)
    request.reply(end.data, headers=end.headers)


def on_request(command, request):
    if command.expire:
        time.sleep(request.time_left())
        raise RuntimeError("the deadline has passed")

    task = new_task() if command.holds_next() else None
    command.emit_request(request, task)
    if not task:
        request.reply(request.data, headers=request.headers)
    elif command.keep:
        in_thread(answer, request, task)
    else:
        answer(request, task)


def do_connect(command):
    ring = command.connect(dmring)
    try:
        if not command.lazy:
            ring.wait_connected(command.timeout)
    except OSError:
        ring.close()
        raise

    if command.watch:
        in_thread(watch_state, command, ring)


def watch_state(command, ring):
    for message in ring:
        command.emit_state(message)


def do_publish(command):
    ring = command.member
    send = ring.send if command.topic is None else partial(ring.publish, command.topic)
    for args in command.sends():
        send(*args, **command.send_options())


def do_subscribe(command):
    ring, prefix = command.member, bool(command.prefix)
    if command.topic is None:
        in_thread(read, command, ring)
    elif command.manual:
        objects[command.id] = [ring.subscribe(command.topic, prefix=prefix)]
    elif command.poll:
        objects[command.id] = [ring.subscribe(command.topic, prefix=prefix)]
        in_thread(read, command, *objects[command.id])
    else:
        objects[command.id] = [ring.subscribe(topic, partial(on_message, command), prefix=prefix,
                                              on_gap=command.emit_gap)
                               for topic in command.topics()]


def do_unsubscribe(command):
    for subscription in objects.pop(command.target):
        subscription.unsubscribe()


def do_call(command):
    command.note_reply(command.member.call(command.service, command.data, command.timeout,
                                           **command.call_options()))


def do_begin(command):
    command.result["task"] = task = new_task()
    in_thread(run_task, task)


OPS = {
    "ping": lambda _: None,
    "connect": do_connect,
    "state": Command.note_state,
    "publish": do_publish,
    "subscribe": do_subscribe,
    "unsubscribe": do_unsubscribe,
    "next": lambda c: c.result.update(data=objects[c.target][0].next().data),
    "serve": lambda c: c.member.serve(c.service, partial(on_request, c), request=True,
                                      max_requests=c.max_requests),
    "call": do_call,
    "cancel": lambda _: signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1),
    "drain": lambda c: c.member.drain(c.timeout),
    "close": lambda c: c.member.close(),
    "begin": do_begin,
    **caches.BLOCKING,
    "set": lambda c: CONTEXT.set(c.value),
    "flush": lambda c: c.member.flush(c.timeout),
    **Blocking(in_thread, new_task, run_task).ops(),
    "cancel_lock": lambda c: OPS["cancel"](c),
}


def execute(command, op=None):
    try:
        (op or OPS[command.op])(command)
    except Exception as error:
        command.finish(error)
        return error
    return command.finish()


def on_signal(*_):
    raise OSError(errno.ECANCELED, "a signal has cancelled the call")


def call_until_signal(command):
    try:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGUSR1])
        OPS[command.op](command)
    finally:
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])


def read_commands():
    for command in map(Command, open(0, "rb")):
        if command.task:
            mailboxes[command.task].put(command)
        elif command.cancellable:
            for_main_thread.put(command)
        else:
            in_thread(execute, command)
    for_main_thread.put(None)


signal.signal(signal.SIGUSR1, on_signal)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
greet()
in_thread(read_commands)
for cancellable in iter(for_main_thread.get, None):
    execute(cancellable, call_until_signal)
