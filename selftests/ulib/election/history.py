# SPDX-License-Identifier: GPL-2.0-only
"""The check of the file to which all candidates append. Its order is that of real time.

    ready 0 PID             the candidate has opened the table
    elected TOKEN PID       the candidate has got the lock
    asking TOKEN PID        it is about to check its lock
    held TOKEN PID          that check has succeeded
    wrote TOKEN PID VERSION a write under the lock has committed
    told TOKEN PID          the binding has announced the loss

A leader can be paused at any point. So only a check that *began* after the next election counts.
"""
import bisect
import collections

Event = collections.namedtuple("Event", "what token pid version", defaults=[0])


def parse(lines):
    return [Event(what, *map(int, numbers)) for what, *numbers in map(str.split, lines)]


def overlaps(events):
    """Yields a text for each proof that two candidates have led at once"""
    holders, newest, newest_when_asking = {}, 0, {}
    tokens = sorted(event.token for event in events if event.what == "elected")

    for event in events:
        if event.what == "elected":
            if event.token in holders:
                yield f"{event} has the token of process {holders[event.token]}"
            holders[event.token], newest = event.pid, max(newest, event.token)
        elif event.what == "asking":
            newest_when_asking[event.token] = newest
        elif event.what == "held" and newest_when_asking[event.token] > event.token:
            yield f"{event} follows the election of {newest_when_asking[event.token]}"
        elif event.what == "wrote":
            # A token is the version of the commit that took the lock.
            term = tokens[bisect.bisect(tokens, event.version) - 1]
            if term != event.token:
                yield f"{event} is in the term of {term}"


def told_late(events):
    """The tokens whose holders were told of the loss only after the next election"""
    newest = 0
    for event in events:
        if event.what == "elected":
            newest = max(newest, event.token)
        elif event.what == "told" and newest > event.token:
            yield event.token
