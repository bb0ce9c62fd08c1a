# SPDX-License-Identifier: GPL-2.0-only
"""run 2 suite [FILTER...]: the ringapp tests whose names contain one of the filters.
FULL=1 selects sizes that take minutes. BROWSER_TESTS=only or none selects by the use of Chromium.

    clients, Chromium --> gateway "one" (guest 1) == ring "fleet" == gateway "two" (guest 2)
                                                                     ringapp "shop" --> mock.py
"""

import os
import sys
from types import SimpleNamespace

import access
import browser
import chat
import dashboard
import ktap
import locks
import manager
import messages
import metrics
import mock
import pages
import parameters
import plain
import relays
import retries
import rig
import services
import sites
import stopping
import syntax
import tables
import tickets
import topics


def set_up():
    world = SimpleNamespace(guests=[rig.Guest(1), rig.Guest(2)], app=mock.Application(),
                            full=bool(os.environ.get("FULL")))
    rig.ring("fleet", world.guests)
    rig.ring("config", world.guests, "order safe")
    world.shop = world.guests[1].start(f"ringapp fleet offer shop at {world.app.url}")
    world.one, world.two = rig.together(
        lambda g: g.gateway("fleet open memory-table config timeout 100 keep 3000"), world.guests)
    world.one.sees("shop")
    return world


def test_graceful_shutdown(w):
    events = w.one.events()
    for process in (w.shop, w.one.process, w.two.process):
        process.stop()
    ktap.equal(events.json("end"), {"why": "the gateway is shutting down"})


modules = [messages, topics, parameters, services, plain, syntax, sites, relays, access, manager,
           locks, tables, pages, retries, tickets, metrics, dashboard, chat, stopping]
ktap.skip_all_without_users()
tests = {name: test for name, test in ktap.select(*modules).items() if browser.is_wanted(test)}
sys.exit(ktap.run(tests | ktap.find(), set_up()))
