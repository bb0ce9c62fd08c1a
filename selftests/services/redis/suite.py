# SPDX-License-Identifier: GPL-2.0-only
"""ringapp/run 3 ../redis/suite [FILTER...]: the tests of the Redis gateway whose names contain one
of the filters. The clients run outside the guests.

    clients --> gateway, ringd      gateway, ringd      gateway, ringd <-- clients
                   guest 1 ============ guest 2 ============ guest 3
"""

import sys
from types import SimpleNamespace

import ktap
import libraries
import limits
import protocol
import rig


def set_up():
    guests = [rig.Guest(node) for node in (1, 2, 3)]
    conf = rig.OUT / "fleet.conf"
    conf.write_text("ring fleet scope network order total insecure quorum majority dead 10000"
                    " slow block\n" +
                    "".join(f"peer fleet node {g.node} addr {g.addr}:7700\n" for g in guests))
    rig.together(lambda g: g.start(f"ringd -c {conf}"), guests)
    world = SimpleNamespace(guests=guests)
    world.servers = rig.together(lambda g: g.redis("fleet open timeout 300"), guests)
    world.one, world.two, world.three = world.servers
    libraries.wait_for_hosts(guests)
    ktap.until(lambda: all(server.is_up() for server in world.servers))
    return world


sys.exit(ktap.run(ktap.select(protocol, limits, libraries), set_up()))
