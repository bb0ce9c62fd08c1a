# SPDX-License-Identifier: GPL-2.0-only
"""What the dashboard says in each state. outage.py has the states that need ringd."""

import contextlib
import json

import rig
from browser import Page, driver, in_browser
from metrics import answer_with
from ktap import equal, has, until


def says(page, selector, *texts):
    try:
        until(lambda: all(text in page.text(selector) for text in texts))
    except AssertionError:
        raise AssertionError(f"{selector} lacks {texts}: {page.text(selector)}") from None


def colour(page, selector, text):
    """The strongest channel in the colour of the innermost element with that text"""
    red, green, blue = page.run(f"""
        const element = [...document.querySelectorAll("{selector} *")].findLast(
            element => element.textContent === {json.dumps(text)});
        return getComputedStyle(element).color.match(/\\d+/g).map(Number)""")
    return "green" if green > red else "amber" if green > 2 * blue + 10 else "red"


def links(page):
    return dict(page.run("return [...document.links].map(a => [a.textContent, a.href])"))


@in_browser
def test_services(w):
    """Has its own ring, so that what other tests have left behind is not in the verdict."""
    one, two = w.guests
    rig.ring("board", w.guests)
    gateway = one.gateway("board open wait 0")
    shop = two.start(f"ringapp board offer shop at {w.app.url}")
    page = Page(gateway.url)
    says(page, "#health", "Healthy", "2 of 2 hosts up", "1 of 1 service serving")
    says(page, "#services", "shop\tserving\tvm2\t0\t–")
    says(page, "#hosts", "vm1 (this host)\tup", "vm2\tup")
    says(page, "#links", "vm1\tvm2\tup", "vm2\tvm1\tup")
    until(lambda: page.text("#links").count(" ms\t") == 2, "the round trips of both hosts")
    equal(colour(page, "#health", "Healthy"), "green")
    equal(links(page), {"shop": f"{gateway.url}/board/shop/"})
    assert "10.77." not in page.text("#hosts")

    for status in (200, 404, 200, 500) * 3:
        answer_with(gateway, status, "/board/shop")
    says(page, "#health", "Degraded", 'service "shop" failed 3 of 12 requests')
    says(page, "#services", "shop\tfailing\tvm2\t12\t25%")
    equal([colour(page, "#health", "Degraded"), colour(page, "#services", "25%")], ["amber", "red"])

    cart = two.start(f"ringapp board offer cart at {w.app.url}")
    says(page, "#services", "cart\tserving")
    gateway.get("/board/cart/")
    cart.stop()
    says(page, "#services", "cart\tgone")
    assert "cart" not in page.text("#health")
    for _ in range(3):
        gateway.get("/board/cart/", status=503)
    says(page, "#health", 'service "cart" is missing: clients call it')

    crasher = two.start("ringapp board offer '<i>x' at unix:/run/none -- sh -c 'exit 7'")
    says(page, "#health", '"<i>x" is in a crash loop on vm2', "restarts: exit status 7")
    equal(colour(page, "#services", "crash loop"), "red")
    until(lambda: "is in a crash loop on host 2" in one.run("ringctl health board; :"))
    crasher.stop()
    until(lambda: "crash loop" not in page.text())
    page.close()

    shop.signal("STOP")
    two.run("ringctl ring del board")
    page = Page(gateway.url)
    says(page, "#health", "Unavailable", "the ring is interrupted", "1 of 2 hosts up")
    says(page, "#hosts", "vm2\tunreachable")
    says(page, "#events", "A link to vm2 went down", "The ring is interrupted")
    says(page, "#services", "shop\tmissing\tvm2 (lost)")
    equal(colour(page, "#health", "Unavailable"), "red")
    assert '"cart" is missing: it was lost' not in page.text("#health")
    shop.signal("KILL")
    gateway.process.stop()
    says(page, "#health", "Unknown", "Cannot read the status")
    page.close()
    one.run("ringctl ring del board")


@in_browser
def test_equal_names_long_events_and_earlier_rates(w):
    name = "a-host-from-the-same-image"
    rig.ring("twins", w.guests)
    named = f"unshare --uts sh -c 'hostname {name}; exec \"$@\"' sh"
    gateway = w.guests[0].gateway("twins open", before=named)
    shop = w.guests[1].start(f"{named} ringapp twins offer shop at {w.app.url}")
    gateway.sees("shop")
    gateway.get("/twins/shop/")

    page = Page(gateway.url)
    says(page, "#plots", "requests/s\npeak 1")
    says(page, "#hosts", f"1\t{name} #1 (this host)\tup", f"2\t{name} #2\tup")
    says(page, "#services", f"shop\tserving\t{name} #2")
    w.guests[1].run("ringctl ring del twins")
    says(page, "#events", f"A link to {name} #2 went down")
    for width in (1280, 1000):
        page.screenshot(rig.OUT / f"twins-{width}.png", width)
        equal(page.run("""return [...document.querySelectorAll("section")]
            .filter(s => s.scrollWidth > s.clientWidth).map(s => s.innerText)"""), [])
    page.close()
    rig.together(rig.Process.stop, [shop, gateway.process])
    w.guests[0].run("ringctl ring del twins")


@in_browser
def test_sites(w):
    """A wildcard has no name to link to."""
    gateway = w.guests[0].gateway("fleet open site '*.example.com=shop' site shop.example.org=shop "
                                  "site blog.example.org=blog")
    page = Page(gateway.url)
    says(page, "#health", 'service "blog" is missing: a site leads to it')
    until(lambda: "shop" in links(page), "the link")
    equal(links(page)["shop"], f"http://shop.example.org:{gateway.port}/")
    assert "blog" not in links(page)
    page.close()
    gateway.process.stop()


def enter_token(page, token):
    until(lambda: page.run("return !login.hidden"), "the form")
    page.run(f"token.value = {json.dumps(token)}; rejection.textContent = ''")
    page.front().find_element("css selector", "#login button").click()


@in_browser
def test_wrong_tokens(w):
    gateway = w.guests[0].gateway(f"fleet token {w.guests[0].secret('right+/')}")
    page = Page(gateway.url)

    for token in ("wrong", "“right+/”", "100%", "right+/&x", " ", "\ud83d"):
        enter_token(page, token)
        says(page, "#login", "That token is wrong")
    page.capture("wrong-token", 390, 400)

    page.front().refresh()
    until(lambda: page.run("return !login.hidden"), "the form after a reload")
    equal(page.text("#rejection"), "")

    for query in ("100%", "%ff", "%E2%80%9Cx", ""):
        page.follow(f"/?token={query}")
        until(lambda: page.run("return !login.hidden"), f"the form after {query}")
        says(page, "#login", "That token is wrong")
        equal(page.front().current_url, f"{gateway.url}/")

    page.follow("/?token=right+/")
    says(page, "#services", "shop")
    page.front().refresh()
    says(page, "#services", "shop")
    equal(page.run("return [login.hidden, rejection.textContent]"), [True, ""])
    page.close()
    gateway.process.stop()


@in_browser
def test_links_work_after_login(w):
    w.guests[0].run("umask 077; echo s3cret+/ >/run/board-token")
    gateway = w.guests[0].gateway("fleet token /run/board-token")
    page = Page(gateway.url)
    enter_token(page, " s3cret+/ ")
    until(lambda: page.front().find_elements("link text", "shop"), "the link")
    assert "s3cret" not in page.front().current_url
    page.front().get(links(page)["shop"])
    says(page, "body", "GET / HTTP/1.1")
    page.close()
    gateway.process.stop()


@contextlib.contextmanager
def own_ring(w, name, words=""):
    """Yields a gateway whose verdict has nothing that other tests have left behind."""
    rig.ring(name, w.guests)
    gateway = w.guests[0].gateway(f"{name} open {words}")
    yield gateway
    gateway.process.stop()
    rig.together(lambda guest: guest.run(f"ringctl ring del {name}"), w.guests)


@in_browser
def test_only_applications_have_links(w):
    """A request would run the command, also through a site."""
    with own_ring(w, "looks", "site backup.example.org=backup") as gateway:
        servers = [w.guests[1].start(f"ringapp looks offer shop at {w.app.url}")]
        servers += [w.guests[1].start(f"ringctl serve looks service {name} touch /run/has-run")
                    for name in ("wipe", "backup")]
        page = Page(gateway.url)
        says(page, "#services", "wipe\tserving", "backup\tserving")
        until(lambda: links(page), "the application's link")

        equal(links(page), {"shop": f"{gateway.url}/looks/shop/"})
        w.guests[1].run("test ! -e /run/has-run")
        page.close()
        rig.together(rig.Process.stop, servers)


def title_of(page):
    """Does not bring the page to the front."""
    targets = driver().execute_cdp_cmd("Target.getTargets", {})["targetInfos"]
    return next(target["title"] for target in targets if target["targetId"] == page.window)


@in_browser
def test_no_stale_verdict(w):
    with own_ring(w, "stale") as gateway:
        page = Page(gateway.url)
        says(page, "#health", "Healthy")

        # Only the page's own limit can end the wait, because its requests never time out here.
        page.run("""AbortSignal.timeout = () => undefined;
            const original = fetch;
            await new Promise(resolve => {
                window.fetch = (...args) => (resolve(), original(...args)); })""")
        gateway.process.signal("STOP")
        try:
            says(page, "#health", "Unknown", "the gateway does not answer")
            equal(title_of(page), "Unknown – stale")
            equal(page.run("return main.className.includes('stale')"), True)
            page.capture("stale")
        finally:
            gateway.process.signal("CONT")
        says(page, "#health", "Healthy")

        page.run("""document.onvisibilitychange = () => { window.wasHidden ||= document.hidden; };
            window.requestAnimationFrame = () => 0""")
        driver().switch_to.new_window("tab")
        crasher = w.guests[1].start("ringapp stale offer x at unix:/run/none -- false")
        until(lambda: title_of(page) == "Degraded – stale", "the title of the hidden tab")
        driver().close()
        assert page.run("return window.wasHidden")
        crasher.stop()

        says(page, "#health", "Healthy")
        equal(page.run("document.dispatchEvent(new Event('freeze')); return document.title"),
              "Unknown – stale")
        page.close()


@in_browser
def test_a_status_is_no_report(w):
    with own_ring(w, "texts") as gateway:
        member, page = Page(f"{gateway.url}/metrics"), Page(gateway.url)
        member.run("""window.ring = await (await import("/dmring.js")).attach("texts");
            await ring.status("backup: down to 3 files", { state: 3, progress: 50 })""")
        says(page, "#status", "\t3\t50\tbackup: down to 3 files")
        says(page, "#health", "Healthy", "no services")

        shop = w.guests[1].start(f"ringapp texts offer shop at {w.app.url}")
        says(page, "#status", "\tserving\t0 restarts\tshop: serving")
        assert "backup" not in page.text("#services") + page.text("#health")
        member.close()
        page.close()
        shop.stop()


def overflowing(page):
    return page.run("""return [document.documentElement, ...document.querySelectorAll("section")]
        .filter(box => box.scrollWidth > box.clientWidth).map(box => box.innerText)""")


@in_browser
def test_long_names_on_a_phone(w):
    names, plain = ("W" * 30, "a"), "inventory_reservation_service_2"
    named = f"unshare --uts sh -c 'hostname {'h' * 60}; exec \"$@\"' sh"

    with own_ring(w, "phone") as gateway:
        servers = [w.guests[1].start(f"{named} ringapp phone offer {name} at {w.app.url}")
                   for name in names]
        servers += [w.guests[1].start(f"ringctl serve phone service {plain} cat")]
        page = Page(gateway.url)
        page.run("document.querySelectorAll('details').forEach(d => { d.open = true; })")
        for name in names:
            gateway.sees(name)
            for _ in range(12):
                answer_with(gateway, 500, f"/phone/{name}")
        says(page, "#services", *(f"{name}\tfailing" for name in names), plain)
        has(page.text("#hosts"), "h" * 60)

        for width in (1200, 700, 390, 360):
            page.resize(width, 1500)
            page.capture(f"long-names-{width}", width, 1500)
            equal((width, overflowing(page)), (width, []))
        page.close()
        rig.together(rig.Process.stop, servers)
