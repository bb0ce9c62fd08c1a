# SPDX-License-Identifier: GPL-2.0-only
"""A member.py on each pod, and the check of their histories"""

import json
import statistics
import time
from collections import defaultdict, namedtuple
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from engine import background
from ktap import ROOT, equal, note, until

Event = namedtuple("Event", "began ended text")


class Member:
    """Runs until its pod is gone. Nothing may fail until the pod is told to stop."""

    def __init__(self, pod):
        self.path = Path(f"{pod.network.port}.history")
        self.path.touch()
        self.events, self.offset = defaultdict(list), 0
        self.until = float("inf")
        self.process = background(
            f"{pod.network.enter} setpriv --reuid 7700 --regid 7700 --clear-groups env "
            f"DMRING_HOST={pod.volumes['run']}/host.sock PYTHONPATH={ROOT}/ulib/python "
            f"LD_LIBRARY_PATH={ROOT}/ulib python3 -B {Path(__file__).with_name('member.py')} "
            f"{pod.network.port} >{self.path}")

    def history(self):
        events = self.events
        for line in self.path.read_text()[self.offset:].split("\n")[:-1]:
            self.offset += len(line) + 1
            what, began, ended, text = line.split(" ", 3)
            events[what].append(Event(float(began), float(ended), text))

        equal([(self.path, event) for event in events["failed"] if event.ended < self.until], [])
        return events

    def has_worked_since(self, moment):
        history = self.history()
        return all(history[what] and history[what][-1].began > moment
                   for what in ("confirmed", "committed"))


class Load:
    def __init__(self, pods):
        self.running, self.members, self.stops = {}, [], []
        self.add(*pods)

    def await_progress(self):
        now = time.monotonic()
        for member in self.running.values():
            until(lambda: member.has_worked_since(now), f"progress in {member.path}", pause=0.3)

    def add(self, *pods):
        for pod in [pod.wait_ready() for pod in pods]:
            self.running[pod] = Member(pod)
            self.members.append(self.running[pod])
        self.await_progress()

    def delete(self, *pods):
        """Stops the pods at the same time."""
        began, members = time.monotonic(), [self.running.pop(pod) for pod in pods]
        with ThreadPoolExecutor(len(pods)) as threads:
            list(threads.map(lambda pod: pod.delete(), pods))

        for member in members:
            member.until = began
            member.process.kill()
        self.await_progress()
        self.stops.append((began, time.monotonic(), list(self.running.values())))

    def check(self):
        end = time.monotonic()
        self.await_progress()
        histories = {member: member.history() for member in self.members}
        confirmed = [event for history in histories.values() for event in history["confirmed"]]
        committed = {event.text for history in histories.values() for event in history["committed"]}

        for member, history in histories.items():
            due = {event.text for event in confirmed if history["attached"][0].ended < event.began
                   if event.ended < min(member.until, end)}
            assert due
            until(lambda: due <= {event.text for event in member.history()["received"]},
                  f"all confirmed messages in {member.path}", pause=1)
            equal(len({event.text for event in history["received"]}), len(history["received"]))

        for pod in self.running:
            pod.host.run("ringctl table put config end end")
            entries = json.loads(pod.host.run("ringctl -j table list config"))
            equal(committed - {entry["value"] for entry in entries}, set())

        note(f"{len(confirmed)} confirmed messages, {len(committed)} commits")
        for what in "confirmed", "committed":
            self.note_pauses(histories, what)

    def note_pauses(self, histories, what):
        pauses = [max(event.ended - event.began for member in others
                      for event in histories[member][what] if began < event.ended < ended)
                  for began, ended, others in self.stops]
        note(f"longest wait until {what}, on the other hosts during each of {len(pauses)} stops: "
             f"median {statistics.median(pauses):.3f} s, maximum {max(pauses):.3f} s")
