"""Debian's Chromium, which can reach only this machine."""

import contextlib
from collections.abc import Iterator

from playwright.sync_api import Browser, Page, ViewportSize, expect, sync_playwright

from .endpoint import PASSWORD

DESKTOP: ViewportSize = {"width": 1360, "height": 860}
PHONE: ViewportSize = {"width": 390, "height": 800}

expect.set_options(timeout=30_000)


@contextlib.contextmanager
def chromium(headless_shell: bool = False) -> Iterator[Browser]:
    """The headless shell is the same engine without the browser's own windows, and uses less CPU time."""
    program = "/usr/bin/chromium-headless-shell" if headless_shell else "/usr/bin/chromium"
    rules = "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=program, args=["--no-sandbox", rules])


def log_in(page: Page, url: str, name: str = "admin") -> None:
    """Opens the URL, which leads through the login page."""
    page.goto(url)
    page.get_by_label("Name").fill(name)
    page.get_by_label("Password").fill(PASSWORD)
    page.get_by_role("button", name="Log in").click()
    wait_until_loaded(page)


def wait_until_loaded(page: Page) -> None:
    expect(page.get_by_role("status", name="Connection")).to_have_text("live")
    expect(page.locator(".loading")).to_have_count(0)
