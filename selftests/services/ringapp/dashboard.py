# SPDX-License-Identifier: GPL-2.0-only
"""What the dashboard says in each state. outage.py has the states that need ringd."""

import json

import rig
from browser import Page, in_browser
from metrics import answer_with
from ktap import equal, until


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
    equal(links(page)["shop"], f"http://shop.example.org:{gateway.port}/")
    page.close()
    gateway.process.stop()


@in_browser
def test_links_work_after_login(w):
    w.guests[0].run("umask 077; echo s3cret+/ >/run/board-token")
    gateway = w.guests[0].gateway("fleet token /run/board-token")
    page = Page(gateway.url)
    until(lambda: page.run("return !login.hidden"), "the form")
    page.front().find_element("id", "token").send_keys("s3cret+/\n")
    until(lambda: page.front().find_elements("link text", "shop"), "the link")
    assert "s3cret" not in page.front().current_url
    page.front().get(links(page)["shop"])
    says(page, "body", "GET / HTTP/1.1")
    page.close()
    gateway.process.stop()
