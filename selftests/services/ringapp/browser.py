# SPDX-License-Identifier: GPL-2.0-only
"""Headless Chromium"""

import atexit
import functools
import os
import shutil
from urllib.parse import urljoin

WANTED = os.environ.get("BROWSER_TESTS")  # "only", "none", or unset for all tests


def in_browser(test):
    """Marks a test that opens a page."""
    test.needs_browser = True
    return test


def is_wanted(test):
    return WANTED != ("none" if hasattr(test, "needs_browser") else "only")


@functools.cache
def driver():
    assert WANTED != "none", "this test opens a page; mark it with @in_browser"
    # "make check" installs neither Selenium nor Chromium.
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service

    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-sync",
                 "disable-background-networking", "disable-component-update",
                 "disable-dev-shm-usage", "disable-background-timer-throttling",
                 "host-resolver-rules=MAP *.test 10.77.0.1",
                 *(["no-sandbox"] if os.geteuid() == 0 else [])):
        options.add_argument("--" + flag)
    chromium = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
    chromium.set_script_timeout(300)
    atexit.register(chromium.quit)
    return chromium


class Page:
    def __init__(self, url):
        driver().switch_to.window(driver().window_handles[0])
        driver().switch_to.new_window("window")
        self.window = driver().current_window_handle
        driver().get(url)

    def front(self):
        driver().switch_to.window(self.window)
        return driver()

    def run(self, script):
        """The body of an async function"""
        return self.front().execute_script(f"return (async () => {{ {script} }})()")

    def follow(self, path):
        """Navigates within the site, which puts the current page into the back/forward cache."""
        self.front().get(urljoin(driver().current_url, path))

    def text(self, selector="body"):
        return self.run(f"return document.querySelector('{selector}').innerText")

    def resize(self, width, height):
        self.front().execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600})

    def screenshot(self, path, width=1200, height=1000, scheme="light"):
        self.resize(width, height)
        chromium = self.front()
        chromium.execute_cdp_cmd("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": scheme}]})
        assert chromium.save_screenshot(str(path))

    def capture(self, name, *view):
        """Saves a screenshot if SCREENSHOTS names a directory."""
        if directory := os.environ.get("SCREENSHOTS"):
            self.screenshot(f"{directory}/{name}.png", *view)

    def close(self):
        self.front().close()
