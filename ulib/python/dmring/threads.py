# SPDX-License-Identifier: LGPL-2.1-or-later
"""The package's own threads, as distinct from those of the program."""
import signal
import threading
from typing import Callable

NAME = "dmring"


def start_thread(work: Callable[[], None]) -> None:
    """Start a thread that takes no signals, and does not delay the program's exit"""
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())
    try:
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        threading.Thread(target=work, name=NAME, daemon=True).start()
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


def is_only_thread() -> bool:
    """Has the program no thread besides the calling one?"""
    caller = threading.current_thread()
    return all(thread is caller or thread.name == NAME for thread in threading.enumerate())
