"""Pages in Chromium.

Playwright and axe are imported on first use. The quick tier does not install them, and it runs
tests from files that import this one.
"""

import json

import pytest
from conftest import wait_until

BROWSER = "/usr/bin/chromium"


@pytest.fixture(scope="module")
def browser():
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        # Chromium cannot use its sandbox as root.
        yield playwright.chromium.launch(executable_path=BROWSER, args=["--no-sandbox"])


class Page:
    """A tab that records every error, and every request that leaves this machine."""

    def __init__(self, browser, url, **options):
        self.context = browser.new_context(
            viewport={"width": 1280, "height": 800}, reduced_motion="reduce", **options
        )
        self.tab = self.context.new_page()
        self.complaints = []
        self.tab.on(
            "console", lambda line: line.type == "error" and self.complaints.append(line.text)
        )
        self.tab.on("pageerror", lambda error: self.complaints.append(str(error)))
        self.tab.on("request", lambda request: self.note(request.url))
        self.tab.goto(url)

    def note(self, url):
        if not url.startswith(("http://127.0.0.1:", "data:", "file:", "blob:")):
            self.complaints.append(f"asked {url}")

    @property
    def text(self):
        return self.tab.inner_text("body")

    def shows(self, *texts, seconds=20):
        try:
            wait_until(lambda: all(text in self.text for text in texts), seconds, f"{texts}")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.text}\n{self.complaints}") from None

    def button(self, name, within=None):
        return (within or self.tab).get_by_role("button", name=name).first

    def open_all(self):
        """Skips the introduction that a cluster without tables shows."""
        more = self.button("Show nodes, lag and events")
        wait_until(lambda: more.is_visible() or "reads/s" in self.text, 20, "a page")
        if more.is_visible():
            more.click()
        self.shows("reads/s", "Events")

    def check(self):
        """Asserts that there was no error, and that axe finds no violation in either theme."""
        from axe_playwright_python.sync_playwright import Axe

        # Only the rules about color depend on the scheme.
        colors = {"runOnly": ["color-contrast", "link-in-text-block"]}
        for scheme, rules in (("light", {}), ("dark", colors)):
            self.tab.emulate_media(color_scheme=scheme, reduced_motion="reduce")
            options = {"resultTypes": ["violations"], **rules}
            found = Axe().run(self.tab, options=options).response["violations"]
            assert not found, json.dumps(found, indent=1)[:3000]
        assert not self.complaints
