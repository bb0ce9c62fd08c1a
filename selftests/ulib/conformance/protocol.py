# SPDX-License-Identifier: GPL-2.0-only
"""The cases' side of the protocol in README.md: drivers, connections, commands and events"""
import base64
import collections
import contextlib
import itertools
import json
import subprocess
import tempfile
import threading

from ktap import Skip, equal, note

MIB = 1 << 20
timeout = 100   # seconds; detects hangs, before the alarm of rig.fresh_host() does
is_verbose = False


def encode(value):
    return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()


class Report:
    """A result or an event, with the defaults of its missing fields"""

    def __init__(self, driver, fields):
        self.driver, self.fields = driver, fields
        self.topic = base64.b64decode(fields.get("topic") or "")
        self.data = base64.b64decode(fields.get("data") or "")
        self.headers = fields.get("headers") or {}
        self.context = fields.get("context") or ""
        self.is_gap = fields.get("event") == "gap"

        error = fields.get("error") or {}
        self.errno, self.kind, self.text = error.get("errno"), error.get("kind"), error.get("text")

    def __getattr__(self, name):
        return self.fields.get(name)

    def __repr__(self):
        return f"{self.fields!r:.500}"

    def set(self, value):
        """Sets the context variable of this report's task"""
        self.driver.start("set", value=value, **{"in": self.task}).result()

    def start_end(self, data=b"", **fields):
        """Lets this report's task return after its earlier commands"""
        self.driver.tasks.remove(self.task)
        return self.driver.start("return", data=data, **fields, **{"in": self.task})

    def end(self, data=b"", **fields):
        self.start_end(data, **fields).result()


class Command:
    """A command that was sent. Those of subscribe and serve also collect events."""

    def __init__(self, driver, number, text):
        self.driver, self.id, self.text = driver, number, text
        self.report = None
        self.events = collections.deque()

    def wait(self):
        return self.driver.wait(lambda: self.report, f"the result of {self.text}")

    def result(self):
        assert not self.wait().error, f"{self.text} has failed: {self.report}"
        return self.report

    def fails(self, number=None, kind=None):
        """Requires an error, with that errno and of that kind if they are given"""
        report = self.wait()
        assert report.error and report.text, f"{self.text} has no error with a text: {report}"
        assert number in (None, report.errno), f"{self.text}: wanted errno {number}: {report}"
        assert kind in (None, report.kind), f"{self.text}: wanted the kind {kind}: {report}"
        return report

    def is_running(self):
        """The ping lets a result arrive that is already due."""
        self.driver.ping()
        return self.report is None

    def cancel(self):
        self.driver.start("cancel", target=self.id).result()

    def next(self):
        self.driver.wait(lambda: self.events, f"an event of {self.text}")
        return self.events.popleft()

    def take(self, count):
        """Returns the payloads of the next events, none of which may be a gap"""
        events = [self.next() for _ in range(count)]
        assert not any(event.is_gap for event in events), f"{self.text} has got a gap"
        return [event.data for event in events]


class Connection:
    """start() only sends a command. The other methods wait for its success."""

    def __init__(self, driver, fields):
        self.driver, self._fields = driver, fields

    @property
    def states(self):
        """The command that has connected with `watch`, and so collects the events"""
        return self.driver.commands[self._fields["conn"]]

    def within(self, report):
        """The same connection, for commands in the task of that report"""
        return Connection(self.driver, {**self._fields, "in": report.task})

    def start(self, op, **fields):
        return self.driver.start(op, **self._fields, **fields)

    def do(self, op, **fields):
        return self.start(op, **fields).result()

    def publish(self, topic, data=b"", **fields):
        return self.do("publish", topic=topic, data=data, **fields)

    def start_call(self, service, data=b"", **fields):
        return self.start("call", service=service, data=data, **fields)

    def call(self, service, data=b"", **fields):
        return self.start_call(service, data, **fields).result()

    def subscribe(self, topic, **fields):
        return self._add_source("subscribe", topic=topic, **fields)

    def serve(self, service, **fields):
        return self._add_source("serve", service=service, **fields)

    def start_close(self):
        self.driver.connections.pop(self._fields["conn"], None)
        return self.start("close")

    def close(self):
        self.start_close().result()

    def _add_source(self, op, **fields):
        command = self.start(op, **fields)
        command.result()
        return command


class Driver:
    """One process of a driver. A thread reads its output, and holds _changed for each line."""

    def __init__(self, language, enter):
        self.language = language
        self.commands, self.connections, self.tasks, self.log = {}, {}, set(), []
        self._ids, self._changed = itertools.count(1), threading.Condition()
        self._hello = self._end = None

        self._stderr = tempfile.TemporaryFile()
        self.process = subprocess.Popen([*enter.split(), language.program], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=self._stderr)
        threading.Thread(target=self._read, daemon=True).start()

    def has(self, feature):
        lacks = self.wait(lambda: self._hello, "the driver's first line")["lacks"]
        assert self.language.may_lack or feature not in lacks, f"the driver must not lack {feature}"
        return feature not in lacks

    def needs(self, feature):
        if not self.has(feature):
            raise Skip(self._hello["lacks"][feature])

    def another(self, enter=""):
        """Starts a second process, which ends with the case. `enter` leads to its host."""
        return self.language.start_driver(enter)

    def start(self, op, **fields):
        fields = {name: encode(value) if name in ("topic", "data") else value
                  for name, value in fields.items() if value is not None}
        number = next(self._ids)
        line = json.dumps({"id": number, "op": op, **fields})
        command = self.commands[number] = Command(self, number, line[:200])

        self._trace(">", line)
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()
        return command

    def ping(self):
        self.start("ping").result()

    def connect(self, ring="news", **options):
        command = self.start("connect", ring=ring, **options)
        command.result()
        self.connections[command.id] = Connection(self, {"conn": command.id})
        return self.connections[command.id]

    def wait(self, fact, what):
        with self._changed:
            self._changed.wait_for(lambda: fact() or self._end, timeout)
            assert fact(), f"{self._end or 'timed out'} while waiting for {what}"
            return fact()

    def logs(self, text):
        self.wait(lambda: any(text in line for line in self.log), f'"{text}" in the log')

    def exit(self, status=0):
        self.process.stdin.close()
        equal(self.process.wait(timeout), status)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def reset(self):
        """Ends what a case has left. Every command must then have a result."""
        while self.tasks:
            for end in [Report(self, {"task": task}).start_end() for task in list(self.tasks)]:
                end.result()
        for connection in list(self.connections.values()):
            connection.close()

        for command in list(self.commands.values()):
            command.wait()
        self.commands.clear()
        self.log.clear()

    def show_output(self):
        self._stderr.seek(0)
        lines = self.log[-10:] + self._stderr.read().decode(errors="replace").splitlines()[-60:]
        if lines:
            note("\n".join(lines))

    def _trace(self, direction, line):
        if is_verbose:
            note(f"{self.process.pid} {direction} {line[:300]}")

    def _read(self):
        end = "the driver has ended"
        try:
            for line in self.process.stdout:
                self._trace("<", line[:300].decode(errors="replace"))
                with self._changed:
                    self._accept(json.loads(line))
                    self._changed.notify_all()
        except (ValueError, KeyError) as error:
            end = f"the driver has printed {line[:200]}: {error!r}"

        with self._changed:
            self._end = end
            self._changed.notify_all()

    def _accept(self, fields):
        """The events of an earlier case have no command."""
        if fields.get("task"):
            self.tasks.add(fields["task"])

        if "lacks" in fields:
            self._hello = fields
        elif fields.get("event") == "log":
            self.log.append(fields["text"])
        elif not fields.get("event"):
            self.commands[fields["id"]].report = Report(self, fields)
        elif source := self.commands.get(fields["source"]):
            source.events.append(Report(self, fields))


class Language:
    """The processes of one driver. The first serves many cases, because guests start slowly."""

    def __init__(self, program):
        self.program = program
        self.may_lack = program.parent.name == "c++"
        self.has_exit_hook = program.parent.name in ("python", "node")
        self._drivers = []

    def start_driver(self, enter=""):
        self._drivers.append(Driver(self, enter))
        return self._drivers[-1]

    def kill_drivers(self, keep=0):
        while len(self._drivers) > keep:
            self._drivers.pop().kill()

    @contextlib.contextmanager
    def case(self):
        first = self._drivers[0] if self._drivers else self.start_driver()
        try:
            yield first
            self.kill_drivers(keep=1)
            first.reset()
        except Skip:
            self.kill_drivers()
            raise
        except BaseException:
            for driver in self._drivers:
                driver.show_output()
            self.kill_drivers()
            raise
