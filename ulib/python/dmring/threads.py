# SPDX-License-Identifier: LGPL-2.1-or-later
"""The package's own threads, and the program's signal handlers."""
import signal
import sys
import threading
from typing import Callable


def start_thread(work: Callable[[], None]) -> None:
    """Start a thread that takes no signals, and does not delay the program's exit"""
    monkey = sys.modules.get("gevent.monkey")
    if monkey and monkey.is_module_patched("threading"):    # greenlets share one signal mask
        start_plain_thread(work)
        return

    mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())
    try:
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        threading.Thread(target=work, name="dmring", daemon=True).start()
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


def start_plain_thread(work: Callable[[], None]) -> threading.Thread:
    """Like start_thread(), for the program's code. Its child processes inherit the signal mask."""
    thread = threading.Thread(target=work, name="dmring", daemon=True)
    thread.start()
    return thread


def in_signal_handler() -> bool:
    """Python has no flag for this, but it passes a handler the frame that it has interrupted."""
    frame = sys._getframe(1)
    while interrupted := frame.f_back:
        code = frame.f_code
        for name in code.co_varnames[:code.co_argcount + code.co_kwonlyargcount + 1]:
            value = frame.f_locals.get(name)
            last = value[-1] if type(value) is tuple and value else value      # of *args
            if last is interrupted:
                return True
        frame = interrupted
    return False
