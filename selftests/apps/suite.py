# SPDX-License-Identifier: GPL-2.0-only
"""ringapp/run 2 ../apps/suite [FILTER...]: the tests with unmodified applications and clients whose
names contain one of the filters. Applications and clients run outside the guests.

    Chromium, curl, litmus --> sites ---+                      +--> Django, Express, Socket.IO,
                                        +== ring == sidecars --+    httpbin, Apache,
    psql, gRPC --------------> forward -+                      +--> PostgreSQL, gRPC
                                guest 1              guest 2
"""

import os
import sys

import browsers
import conformance
import rig
import tcp
import webdav
from world import World

for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
    del os.environ[name]
tests = [test for module in (conformance, webdav, tcp, browsers)
         for name, test in vars(module).items() if name.startswith("test_") and
         any(word in f"{module.__name__}.{name}" for word in sys.argv[1:] or [""])]
with World() as world:
    sys.exit(rig.run_tests(tests, world))
