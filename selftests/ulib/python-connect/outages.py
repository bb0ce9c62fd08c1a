# SPDX-License-Identifier: LGPL-2.1-or-later
"""What readers and senders learn when the daemon dies"""
import errno
import queue
import re

import dmring
from blocking import in_thread
from dmring import aio
from ktap import ROOT, TIMEOUT, equal
from rig import daemon, fails, in_loop


def test_the_loop_of_the_readme_learns_of_an_outage_and_of_its_end():
    with open(f"{ROOT}/ulib/python/README.md") as readme:
        loop = re.search(r"python\n(while True:.*?)```", readme.read(), re.S)[1]

    steps = queue.SimpleQueue()
    with dmring.connect("news") as ring:
        reader = in_thread(exec, loop, {
            "ring": ring, "errno": errno, "apply": lambda m: steps.put(m.data),
            "load_state": lambda: steps.put(ring.has_quorum())})
        equal(steps.get(timeout=TIMEOUT), True)

        daemon.kill()
        equal(steps.get(timeout=TIMEOUT), False)

        daemon.start()
        equal(steps.get(timeout=TIMEOUT), True)
        ring.send("back")
        equal(steps.get(timeout=TIMEOUT), b"back")
        ring.wake()
        reader.result(TIMEOUT)


@in_loop
async def test_a_task_gets_a_gap_during_an_outage():
    with aio.connect("news") as ring:
        daemon.kill()
        with fails(errno.EOVERFLOW):
            await ring.next()
        assert not ring.has_quorum()

        daemon.start()
        with fails(errno.EOVERFLOW):
            await ring.next()
        await ring.send("back")
        equal((await ring.next()).data, b"back")
