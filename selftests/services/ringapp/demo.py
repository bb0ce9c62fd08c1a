# SPDX-License-Identifier: GPL-2.0-only
"""run 3 demo DIRECTORY: the scenario of "make demo-web". Screenshots go to DIRECTORY.

    Chromium --> nginx --> gateway == ring "fleet" == ringapp --> shop.py (host 2)
                     (host 1)                      == ringctl serve, examples/hello (host 3)
"""

import json
import re
import sys
import time
from pathlib import Path

import rig
from browser import Page
from pages import nginx
from ktap import equal, until


class Demo:
    def __init__(self):
        self.hosts = one, two, three = [rig.Guest(node) for node in (1, 2, 3)]
        rig.ring("fleet", self.hosts)
        self.gateway = one.start("ringapp fleet check-clients")
        two.start("ringapp fleet offer shop at http://127.0.0.1:8000 -- examples/web/shop.py")
        three.start("ringctl serve fleet service hello echo hi")
        self.front = nginx(one)
        self.gateway.prints("is at")
        self.front.sees("shop")
        self.front.sees("hello")
        self.dashboard = Page(self.front.url)
        self.sent = []

    def talk(self, *lines):
        for page, line in zip(self.pages, lines):
            page.front().find_element("id", "line").send_keys(line + "\n")
            self.sent.append(line)
            self.program.prints(line)
        for page in self.pages:
            until(lambda: self.sent[-1] in page.text("#lines"), "the line in both pages")
            equal(page.text("#lines").splitlines(), self.sent)
        equal(self.program.output().splitlines(), self.sent[1:])
        return f"all three have the same {len(self.sent)} lines"

    def page_is_loaded(self):
        """a page, through nginx, from Python on host 2"""
        self.pages = [Page(self.front.url + "/fleet/shop/") for _ in range(2)]
        for page in self.pages:
            until(lambda: page.run("return !form.hidden"), "the page to attach")
            assert page.text("#server").endswith("on vm2")
        return self.pages[0].text("#server")

    def plain_server(self):
        """a reply from "ringctl serve" on host 3"""
        response = self.front.ask("GET", "/fleet/hello/", text="hi")
        return f"{response.body.decode().strip()}, as {response.getheader('Content-Type')}"

    def conversation(self):
        """two pages and a C++ program on host 3 talk"""
        self.hosts[2].run("mkfifo /run/keyboard")
        self.program = self.hosts[2].start("examples/chat fleet C++ <>/run/keyboard")
        self.hosts[2].run("echo hello >/run/keyboard")
        self.sent.append("C++: hello")
        until(lambda: self.sent[0] in self.pages[0].text("#lines"), "the program's line")
        return self.talk("Hello, C++. This is the first page.", "And this is the <second> one.")

    def application_dies(self):
        """the application is killed"""
        old = re.search(r"process (\d+)", self.pages[0].text("#server"))[1]
        self.hosts[1].run(f"kill -9 {old}")
        began = time.monotonic()
        new = until(lambda: re.search(rb"process (\d+)",
                                      self.front.get("/fleet/shop/", status=None)))
        assert new[1].decode() != old
        return f"process {new[1].decode()} serves after {time.monotonic() - began:.1f} s"

    def gateway_dies(self):
        """the pages' gateway is killed; another shares its port"""
        self.hosts[0].start("ringapp fleet check-clients").prints("is at")
        self.sent.append("Sent while the gateway was down.")
        self.hosts[0].run(f"kill -STOP {self.gateway.pid}; echo '{self.sent[-1]}' |"
                          f"ringctl send fleet topic chat.lobby; kill -9 {self.gateway.pid}")
        self.program.prints(self.sent[-1])
        self.talk()
        return self.talk("The first page is still here.", "So is the second.")

    def proxy_dies(self):
        """the proxy of host 3 is killed"""
        def proxy():
            return json.loads(self.hosts[2].run("ringctl -j ring show fleet"))[0]["proxy"]

        old = proxy()
        assert old["pid"] != self.program.pid
        self.hosts[2].run(f"kill -9 {old['pid']}")
        until(lambda: proxy()["pid"] == self.program.pid, "the election")
        return "the program is elected; " + self.talk("Who is the proxy now?", "Nothing is lost.")

    def screenshots(self):
        """the dashboard shows hosts, services and the pages"""
        self.hosts[2].start("ringapp fleet -- ringctl serve fleet service hello echo hi")
        for host in self.hosts[1:]:
            host.start("ringctl serve fleet service clock date")
        until(lambda: "clock\tserving\tvm2, vm3" in self.dashboard.text("#services") and
              "hello" in self.dashboard.text("#services"), "the services")
        until(lambda: "3 of 3 hosts up" in self.dashboard.text("#health"), "the hosts")
        until(lambda: self.dashboard.text("#status").count("chatting") == 2, "the pages' status")
        until(lambda: "election" in self.dashboard.text("#events"), "the election")
        to = Path(sys.argv[1])
        to.mkdir(parents=True, exist_ok=True)
        self.pages[0].screenshot(to / "chat.png", 700, 480)
        self.dashboard.screenshot(to / "dashboard.png", 1200, 1250)
        self.dashboard.screenshot(to / "dashboard-phone-dark.png", 380, 1900, "dark")
        return f"screenshots are in {to}"


print("Three guests boot and form the ring \"fleet\".\n")
demo = Demo()
print(f"{'checked':55}{'result':8}seen")
for step in (demo.page_is_loaded, demo.plain_server, demo.conversation, demo.application_dies,
             demo.gateway_dies, demo.proxy_dies, demo.screenshots):
    try:
        print(f"{step.__doc__:55}{'ok':8}{step()}")
    except Exception:
        print(f"{step.__doc__:55}FAILED")
        raise
