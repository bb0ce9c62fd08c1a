# SPDX-License-Identifier: GPL-2.0-or-later
"""A sender or receiver in Python. bench/src/languages.c describes its arguments and its steps."""
import os
import sys
from importlib import import_module
from pathlib import Path

from workload import SYSTEM, End

# The steps of bench/src/timed.c. A positive number is a round of so many messages.
STEP_OPEN, STEP_CONNECT = -1, -2
MODULES = {"blocking_ends": ("blocking", "handler", "pyzmq", "cachetools"),
           "asyncio_ends": ("asyncio", "nats"),
           "tool_ends": ("ringctl", "recv", "recv-json", "redis-cli")}

module = next(name for name, systems in MODULES.items() if SYSTEM in systems)
end: End = import_module(module).new_end()

# bench/src/cpu.c finds the process by this name.
if module != "tool_ends":
    Path("/proc/self/comm").write_text("python-end")

while step := int.from_bytes(end.wait(lambda: sys.stdin.buffer.read(8)), "little", signed=True):
    if step == STEP_OPEN:
        end.open()
    elif step == STEP_CONNECT:
        end.connect()
    else:
        end.round(step)
    # No latencies follow a round.
    os.write(1, bytes(9 if step > 0 else 1))

end.close()
os.write(1, bytes(1))
