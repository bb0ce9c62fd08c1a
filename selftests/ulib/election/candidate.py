# SPDX-License-Identifier: GPL-2.0-only
"""The candidate in Python. history.py describes its output."""
import os
import threading
import time
from contextlib import suppress

import dmring


def say(what, token, more=""):
    os.write(1, f"{what} {token} {os.getpid()} {more}\n".encode())


def write(table, token):
    """Only the library stops these writes."""
    with suppress(dmring.LockLost):
        while True:
            with suppress(dmring.Unavailable, dmring.OutcomeUnknown):
                say("wrote", token, table.put("work", ""))
            time.sleep(0.05)


def lead(table, lock):
    say("elected", lock.token)
    threading.Thread(target=write, args=(table, lock.token)).start()

    while True:
        say("asking", lock.token)
        with suppress(dmring.LockLost):
            lock.check()
            say("held", lock.token)
        if lock.wait_lost(0.01):
            return say("told", lock.token)


with dmring.Table("config", timeout=None) as table:
    say("ready", 0)
    while True:
        with suppress(dmring.LockLost, dmring.Unavailable), table.lock("leader") as lock:
            lead(table, lock)
