# SPDX-License-Identifier: GPL-2.0-only
"""examples/web/chat.html in Chromium"""

import contextlib

import rig
from browser import Page, in_browser
from dashboard import says
from ktap import equal, until


@contextlib.contextmanager
def chat_gateway(w, words=""):
    """Each gateway has its own port, and so its own six connections in the browser."""
    port = next(rig.numbers)
    application = w.guests[1].start(f"env PORT={port} ringapp fleet offer chat "
                                    f"at http://127.0.0.1:{port} -- examples/web/shop.py")
    gateway = w.guests[0].gateway(f"fleet open {words}")
    gateway.sees("chat")
    try:
        yield gateway
    finally:
        rig.together(rig.Process.stop, [application, gateway.process])
        w.one.sees("chat", 0)


def visit(gateway, room="lobby"):
    return Page(f"{gateway.url}/fleet/chat/?room={room}")


def await_form(page):
    until(lambda: page.run("return !form.hidden"), "the form")
    return page


def say(page, text):
    page.front().find_element("id", "line").send_keys(text + "\n")


def expect_lines(page, *lines):
    says(page, "#lines", lines[-1])
    equal(page.run("return [...lines.children].map(item => item.textContent)"), list(lines))
    until(lambda: not page.text("#pending") + page.text("#notice"), "no pending line or notice")


def warns_before_leaving(page):
    return page.run("return !dispatchEvent(new Event('beforeunload', { cancelable: true }))")


@in_browser
def test_chat_while_offline(w):
    with chat_gateway(w) as gateway:
        page = await_form(visit(gateway))

        gateway.process.signal("STOP")
        try:
            say(page, "first")
            says(page, "#pending", "first (sending…)")
            says(page, "#notice", "Offline")
        finally:
            gateway.process.signal("CONT")
        expect_lines(page, "first")
        assert not warns_before_leaving(page)

        gateway.process.stop()
        says(page, "#notice", "Offline")
        say(page, "second")
        says(page, "#pending", "second (sending…)")
        assert warns_before_leaving(page)
        page.capture("chat-offline", 390, 400)

        gateway.process = w.guests[0].gateway(port=gateway.port).process
        says(page, "#lines", "second")
        until(lambda: not page.text("#pending") + page.text("#notice"), "the page to be online")
        equal(page.text("#lines").count("second"), 1)
        page.close()


@in_browser
def test_chat_in_a_sixth_tab(w):
    with chat_gateway(w) as gateway:
        pages = [await_form(visit(gateway)) for _ in range(5)]
        sixth = visit(gateway)
        says(sixth, "#notice", "only six connections")
        sixth.capture("chat-sixth", 390, 400)

        pages.pop().close()
        say(await_form(sixth), "at last")
        expect_lines(sixth, "at last")

        # A page that gives up must free its connection for the others. Its 30 s pass at once here.
        sixth.follow("/metrics")
        pages.append(await_form(visit(gateway)))
        sixth.front().execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {
            "source": "AbortSignal.timeout = () => AbortSignal.abort()"})
        sixth.follow("/fleet/chat/")
        says(sixth, "#notice", "Cannot enter the room", "only six connections")
        say(pages[-1], "still here")
        expect_lines(pages[-1], "still here")
        for page in (*pages, sixth):
            page.close()


@in_browser
def test_chat_names_other_causes(w):
    with chat_gateway(w, "members 1") as gateway:
        first, second = await_form(visit(gateway)), await_form(visit(gateway))
        says(second, "#lines", 'the "members" limit is reached')
        say(second, "hello")
        expect_lines(first, "hello")

        third = visit(gateway, "x" * 260)
        says(third, "#notice", "Cannot enter the room: a topic must have 1 to 255 bytes, not 265")
        for page in (first, second, third):
            page.close()


@in_browser
def test_chat_on_a_phone(w):
    def publish(*lines):
        for line in lines:
            gateway.ask("POST", "/fleet?topic=chat.phone", line, status=204)
        says(page, "#lines", lines[-1])

    def is_at_end():
        return page.run("return Math.floor(form.getBoundingClientRect().bottom) <= innerHeight")

    with chat_gateway(w) as gateway:
        page = await_form(visit(gateway, "phone"))
        page.resize(390, 400)
        url = "https://example.com/" + "x" * 200

        for text in ("", "  ", url):
            say(page, text)
        expect_lines(page, url)
        equal(page.run("return document.documentElement.scrollWidth"), 390)

        publish(*(f"line {n}" for n in range(30)))
        assert page.run("return scrollY") > 0 and is_at_end()
        page.capture("chat-phone", 390, 400)

        page.run("scrollTo(0, 0)")
        publish("while the reader looks back")
        equal(page.run("return scrollY"), 0)
        page.close()
