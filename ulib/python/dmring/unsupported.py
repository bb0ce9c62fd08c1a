# SPDX-License-Identifier: LGPL-2.1-or-later
"""What stands for the extension on other systems than Linux, so that all modules can be imported.

Nothing is ever opened there, because check() fails first."""
from __future__ import annotations

import errno
import sys
from typing import Any

IS_SUPPORTED = sys.platform == "linux"


class Inert(int):
    """Every function and constant of the extension"""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return Inert(hash(name) % 2**31)    # an enum needs distinct values

    def __call__(self, *_: object) -> Inert:
        return Inert()


def check() -> None:
    """Call this before opening anything."""
    if not IS_SUPPORTED:
        raise OSError(errno.ENOTSUP, "dmring cannot work here: it needs Linux, and this is "
                      f"{sys.platform}; run the program in a Linux container, or use the HTTP "
                      "gateway or the Redis gateway; see ringapp(1)")


if not IS_SUPPORTED:
    sys.modules["dmring._lib"] = Inert()    # type: ignore[assignment]
