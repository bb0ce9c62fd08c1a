# SPDX-License-Identifier: GPL-2.0-only
"""run 3 production [FILTER...]: ringapp under load, with gunicorn behind it and nginx before it"""

import sys
from types import SimpleNamespace

import balance
import health
import ktap
import mock
import reload
import rig
import slow_clients

world = SimpleNamespace(guests=[rig.Guest(node) for node in (1, 2, 3)], app=mock.Application())
ktap.skip_all_without_users()
rig.ring("fleet", world.guests)
world.guests[1].start(f"ringapp fleet offer shop at {world.app.url}")
world.one = world.guests[0].gateway()
world.one.sees("shop")
sys.exit(ktap.run(ktap.select(balance, health, reload, slow_clients), world))
