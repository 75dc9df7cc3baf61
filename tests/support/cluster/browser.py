"""A real browser for the web page: Debian's Chromium, driven by Selenium. It can reach only this machine. If it is
missing, the tests that import this are skipped."""
import contextlib
import os
import pathlib
import tempfile

import pytest
from selenium import webdriver
from selenium.common.exceptions import TimeoutException, WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import WebDriverWait

import caisson
import npm_tool

# Selenium's manager would download drivers and send statistics. It does not run while we name the driver ourselves.
os.environ.update(SE_OFFLINE="true", SE_AVOID_STATS="true")
CHROMIUM, DRIVER = pathlib.Path("/usr/bin/chromium"), pathlib.Path("/usr/bin/chromedriver")
if not (CHROMIUM.exists() and DRIVER.exists()):
    pytest.skip("Debian's chromium and chromium-driver are not installed (scripts/setup --tests)",
                allow_module_level=True)
OTHER_NAME = "registry.test"  # Leads to this machine, but looks like another to the browser and the nodes.
FLAGS = ["headless=new", "disable-gpu", "disable-dev-shm-usage", "no-first-run", "disable-background-networking",
         "disable-component-update", "disable-default-apps", "disable-sync", "disable-quic",
         # Fewer processes, and no pages of the address bar, which nobody sees here.
         "in-process-gpu", "disable-site-isolation-trials", "process-per-site", "disable-back-forward-cache",
         "enable-features=NetworkServiceInProcess2",
         "disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,"
         "SpareRendererForSitePerProcess,RenderDocument",
         f"host-resolver-rules=MAP {OTHER_NAME} 127.0.0.1 , MAP * ~NOTFOUND , EXCLUDE 127.0.0.1 , EXCLUDE localhost"]
DESK, PHONE = (1440, 900), (390, 844)
# Looks for up to a second inside the page: each call of the driver passes through three processes.
WAIT = """
const [css, text, done] = arguments, end = performance.now() + 1000;
const plain = (words) => words.replace(/\\s+/g, " ");
const has = (one) => plain(one.innerText ?? one.textContent).includes(plain(text));
const isShown = (one) => (one.closest("select") ?? one)
    .checkVisibility({opacityProperty: true, visibilityProperty: true});
(function look() {
    const found = [...document.querySelectorAll(css)].find((one) => isShown(one) && has(one));
    if (found || performance.now() > end) done(found); else setTimeout(look, 30);
})();
"""
# Empties the page only once it has left the previous view, which may draw itself until then.
GO = """
const [address, done] = arguments;
addEventListener("hashchange", () => done(document.querySelector("main").replaceChildren()), {once: true});
location.hash = address;
"""


def axe():
    """Returns the source of axe-core, which finds accessibility problems."""
    try:
        place = npm_tool.install(*npm_tool.AXE_CORE)
    except npm_tool.CannotRun as why:
        pytest.skip(str(why))
    return (place / "node_modules" / "axe-core" / "axe.min.js").read_text(encoding="utf-8")


class Browser:
    """A browser with its own profile. Finds elements by CSS and by their text; waits only for expected elements,
    never for a fixed time."""

    def __init__(self):
        self.url = ""
        self.profile = tempfile.TemporaryDirectory(prefix="caisson-browser.", ignore_cleanup_errors=True)
        options = webdriver.ChromeOptions()
        options.binary_location = str(CHROMIUM)
        for flag in FLAGS + ["user-data-dir=" + self.profile.name] + ["no-sandbox"] * (os.geteuid() == 0):
            options.add_argument("--" + flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        options.set_capability("unhandledPromptBehavior", "ignore")
        self.driver = webdriver.Chrome(service=Service(str(DRIVER)), options=options)
        self.driver.set_page_load_timeout(30 * caisson.BUSY)
        self.driver.set_script_timeout(30 * caisson.BUSY)

    def begin(self, url, size=DESK, is_dark=False):
        """Opens url in a clean state: one tab without a history, and no cookies."""
        before = self.driver.window_handles
        fresh = self.new_tab()
        for handle in before:
            self.driver.switch_to.window(handle)
            self.driver.close()
        self.driver.switch_to.window(fresh)
        self.debug("Network.clearBrowserCookies", {})
        self.errors()
        self.appear(size, is_dark)
        self.url = url.rstrip("/") + "/"
        self.driver.get(self.url)
        return self

    def appear(self, size, is_dark):
        """Sets the size of the window and the light or dark mode, without a reload."""
        self.debug("Emulation.setDeviceMetricsOverride",
                   {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False})
        self.debug("Emulation.setEmulatedMedia", {"features": [
            {"name": "prefers-color-scheme", "value": "dark" if is_dark else "light"}]})

    def close(self):
        with contextlib.suppress(WebDriverException):
            self.driver.quit()
        self.profile.cleanup()

    def debug(self, command, arguments):
        return self.driver.execute_cdp_cmd(command, arguments)

    def new_tab(self):
        """Opens a tab in front of the others."""
        self.driver.switch_to.new_window("tab")
        self.debug("Page.bringToFront", {})
        return self.driver.current_window_handle

    def show_tab(self, handle):
        self.driver.switch_to.window(handle)
        self.debug("Page.bringToFront", {})

    # --- content ---

    def until(self, css, text="", seconds=10):
        """Returns the first visible element that matches and has the text; waits for it."""
        def look(_):
            return self.driver.execute_async_script(WAIT, css, text)
        try:
            return WebDriverWait(self.driver, seconds * caisson.BUSY, 0.05, [WebDriverException]).until(look)
        except TimeoutException:
            raise AssertionError(f"no {css} with {text!r} within {seconds * caisson.BUSY} s; there is:\n"
                                 f"{self.text('body')}\n{self.errors()}") from None

    def until_gone(self, css, text="", seconds=10):
        caisson.wait_until(lambda: not any(text in one for one in self.texts(css)), seconds, f"no {css} with {text!r}")

    def texts(self, css):
        """Reads all texts at once, because the page may redraw the elements."""
        return self.script("return [...document.querySelectorAll(arguments[0])].map((one) => one.innerText)", css)

    def text(self, css):
        return "\n".join(self.texts(css))

    def script(self, code, *arguments):
        return self.driver.execute_script(code, *arguments)

    def errors(self):
        """Returns the console's errors since the last call, including requests that a node refused."""
        return [one["message"] for one in self.driver.get_log("browser") if one["level"] == "SEVERE"]

    # --- actions ---

    def open(self, address=""):
        """Opens a link like one that somebody sent, with a reload."""
        self.driver.get("about:blank")
        self.driver.get(self.url + address)

    def go(self, address, css="main h1", text=""):
        """Switches to another view of the page. Errors of the previous view are ignored."""
        if self.script("return location.hash") == address:
            self.open(address)
            return self.until(css, text)
        self.driver.execute_async_script(GO, address)
        return self.until(css, text)

    def press(self, css, text=""):
        """Scrolls first, because a fixed bar may cover the element. Tries again if it was redrawn in between."""
        def click(_):
            element = self.until(css, text)
            self.driver.execute_script("arguments[0].scrollIntoView({block: 'center'})", element)
            element.click()
            return True
        WebDriverWait(self.driver, 10 * caisson.BUSY, 0.05, [WebDriverException]).until(click)

    def fill(self, name, text, within="main"):
        field = self.until(f"{within} [name='{name}']")
        field.clear()
        field.send_keys(text)

    def log_in(self, login):
        """Logs in with the keyboard only."""
        if self.until("form[name=login], #top .who:not(:has(a)) button").tag_name == "button":  # Public images.
            self.press("#top button", "Log in")
            self.until("form[name=login]")
        self.driver.switch_to.active_element.send_keys(login[0], Keys.TAB, login[1], Keys.ENTER)
        self.until("#top .who", login[0])
        return self

    # --- problems ---

    def problems(self, axe_text):
        """Returns axe's findings in the view, and elements that are wider than the window."""
        if not self.script("return 'axe' in window"):
            self.debug("Runtime.evaluate", {"expression": axe_text})  # Debuggers may bypass the page's policy.
        found = self.driver.execute_async_script(
            "const done = arguments[0];"
            "axe.run({resultTypes: ['violations']}).then((result) => done(result.violations.map("
            "(one) => `${one.id}: ${one.nodes[0].target} ${one.nodes[0].failureSummary}`)))")
        wide = self.script("return document.documentElement.scrollWidth - innerWidth")
        return found + [f"{wide} px wider than the window"] * (wide > 0)
