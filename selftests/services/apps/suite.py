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
import ktap
import tcp
import webdav
from world import World

for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
    del os.environ[name]
with World() as world:
    sys.exit(ktap.run(ktap.select(conformance, webdav, tcp, browsers), world))
