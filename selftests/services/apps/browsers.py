# SPDX-License-Identifier: GPL-2.0-only
"""Django, Socket.IO and Express in Chromium, which resolves *.test to guest 1"""

import contextlib
import json
import os
import shutil
import sqlite3
import sys
from pathlib import Path

from selenium.webdriver.common.by import By

import rig
from browser import Page
from ktap import equal, until
from world import CACHE, output

CONVERSATION = """
    const socket = io({ transports: %s, reconnection: false, forceNew: true, timeout: 100000 });
    const event = (from, name) => new Promise(resolve => from.once(name, resolve));
    const failure = Promise.race(["connect_error", "disconnect"].map(name => event(socket, name)));
    const bytes = Uint8Array.from({ length: 200000 }, (_, n) => n %% 251);
    const numbers = [], echoes = [];

    async function converse() {
        await event(socket, "connect");
        if (socket.io.opts.transports.length > 1 && socket.io.engine.transport.name === "polling")
            await event(socket.io.engine, "upgrade");
        for (let n = 0; n < 10; n++)
            echoes.push(await socket.emitWithAck("echo", n));
        const copy = new Uint8Array(await socket.emitWithAck("echo", bytes));
        socket.on("number", n => numbers.push(n)).emit("count", 100);
        await event(socket, "counted");
        return [socket.io.engine.transport.name, echoes, numbers, copy.join() === bytes.join()];
    }
    return Promise.race([converse(), failure.then(String)]).finally(() => socket.close());"""


def submit(page, button, **fields):
    for name, text in fields.items():
        page.front().find_element(By.NAME, name).send_keys(text)
    page.front().find_element(By.CSS_SELECTOR, button).click()


def arrives(page, url):
    """Waits for the navigation that a click has started."""
    until(lambda: page.front().current_url == url, url)
    until(lambda: page.run("return document.readyState") == "complete", url)


def start_django(w):
    """A new project, as its tutorial begins. Returns its database."""
    home = w.directory()
    manage = sys.executable, home / "manage.py"
    output(sys.executable, "-m", "django", "startproject", "project", home)
    with open(home / "project/settings.py", "a") as settings:
        settings.write("ALLOWED_HOSTS = ['admin.test']\n")
    output(*manage, "migrate")
    output(*manage, "createsuperuser", "--noinput", "--username", "ann", "--email", "a@admin.test",
           env=os.environ | {"DJANGO_SUPERUSER_PASSWORD": "secret"})
    w.offer("django", [w.serve(*manage, "runserver", "--noreload", f"{rig.HERE}:{{port}}")])
    return home / "db.sqlite3"


def test_django_admin(w):
    database, admin = start_django(w), w.url("admin.test") + "/admin"
    page = Page(f"{admin}/auth/group/add")
    arrives(page, f"{admin}/login/?next=/admin/auth/group/add")
    submit(page, "[type=submit]", username="ann", password="secret")
    arrives(page, f"{admin}/auth/group/add/")
    assets = dict(page.run("return performance.getEntriesByType('resource')"
                           ".map(entry => [entry.name, entry.responseStatus])"))
    equal(assets[w.url("admin.test") + "/static/admin/css/forms.css"], 200)
    equal({url for url, status in assets.items() if status != 200 and "favicon" not in url}, set())
    submit(page, "[name=_save]", name="Bäcker & Söhne")
    arrives(page, f"{admin}/auth/group/")
    assert "was added successfully" in page.text(".messagelist")
    with contextlib.closing(sqlite3.connect(database)) as db:
        equal(db.execute("select name from auth_group").fetchall(), [("Bäcker & Söhne",)])
    page.close()


def start_two(w, service, host, *args):
    """Returns the sidecars by port, once clients without a cookie have reached both instances."""
    home = w.directory()
    (home / "node_modules").symlink_to(CACHE / "npm/node_modules")
    script = shutil.copy(Path(__file__).with_name(f"{service}.mjs"), home)
    ports = [w.serve("env", "NODE_PATH=/usr/share/nodejs", os.environ.get("NODE", "node"), script,
                     rig.HERE, "{port}", *args)
             for _ in range(2)]
    sidecars, seen = w.offer(service, ports, "sticky"), set()
    until(lambda: seen.add(json.loads(w.gateway.get("/port", headers={"Host": host}))) or
          seen == set(ports), "both instances")
    return dict(zip(ports, sidecars))


def test_socket_io_with_two_instances(w):
    start_two(w, "chat", "chat0.test")
    # A closed socket still sends requests. On a shared host name, they would replace the cookie.
    for n, transports in enumerate((["websocket"], ["polling"], ["polling", "websocket"])):
        page = Page(w.url(f"chat{n}.test"))
        # So the handshake itself chooses the instance, as for a page from another server.
        page.front().delete_all_cookies()
        equal(page.run(CONVERSATION % json.dumps(transports)),
              [transports[-1], list(range(10)), list(range(100)), True])
        page.close()


def start_shop(w):
    """The API, and the static pages of the other origins"""
    if not hasattr(w, "api"):
        home = w.directory()
        (home / "index.html").write_text(f"""
            <form method=post action={w.url("api.shop.test")}/login>
            <input name=user><button>Log in</button></form>""")
        w.offer("pages", [w.serve(sys.executable, "-m", "http.server", "-b", rig.HERE, "-d", home,
                                  "{port}")])
        w.api = start_two(w, "api", "api.shop.test", w.url("www.shop.test"))
    return w.url("api.shop.test")


def put(page, api, item):
    """The method and the type each need a preflight request."""
    return page.run(f"""return fetch("{api}/api/cart", {{
        method: "PUT", credentials: "include", headers: {{ "Content-Type": "application/json" }},
        body: JSON.stringify({{ item: {item} }}) }}).then(r => r.json(), error => error.name)""")


def test_login_form_of_another_site(w):
    api = start_shop(w)
    page = Page(w.url("login.test"))
    submit(page, "button", user="ann")
    arrives(page, f"{api}/account")
    for _ in range(5):
        equal(page.text(), "ann")
        page.front().refresh()
    page.close()


def test_express_decides_about_origins(w):
    api = start_shop(w)
    shop, stranger = Page(w.url("www.shop.test")), Page(w.url("login.test"))
    equal(put(stranger, api, 0), "TypeError")
    equal(shop.run(f"return fetch('{api}/account').then(r => r.text(), e => e.name)"), "TypeError")
    direct = rig.Client(rig.HERE, min(w.api)).ask("GET", "/port")
    site = w.gateway.ask("GET", "/port", headers={"Host": "api.shop.test"})
    for name in ("Content-Security-Policy", "Cross-Origin-Resource-Policy", "X-Frame-Options",
                 "X-Content-Type-Options", "Strict-Transport-Security"):
        equal(site.headers.get_all(name), [direct.headers[name]])
    shop.close()
    stranger.close()


def test_express_session_stays_and_fails_over(w):
    def fill_cart():
        carts = [put(page, api, item) for item in range(8)]
        port = carts[0]["port"]
        equal(carts, [{"port": port, "cart": list(range(n + 1))} for n in range(8)])
        return port

    api = start_shop(w)
    page = Page(w.url("www.shop.test"))
    w.api.pop(fill_cart()).stop()
    equal([fill_cart()], list(w.api))
    page.close()
