"""The main flow of the web page in Debian's Firefox. Debian has no geckodriver, so the test speaks Firefox's own
protocol, Marionette, in which each message is a length, a colon and a JSON array."""
import contextlib
import json
import os
import shutil
import socket
import subprocess

import pytest

import caisson
from releases import login

pytestmark = pytest.mark.interop
FIREFOX = shutil.which("firefox-esr")
# Firefox chooses a free port. Without DNS, it cannot reach its maker's services.
PREFERENCES = 'user_pref("marionette.port", 0);\nuser_pref("network.dns.disabled", true);\n'
FIND = ("return [...document.querySelectorAll(arguments[0])]"
        ".find((one) => one.checkVisibility() && one.innerText.replace(/\\s+/g, ' ').includes(arguments[1])) ?? null")


class Firefox:
    def __init__(self, stream):
        self.stream = stream
        self.receive()  # The greeting.
        self.send("NewSession")

    def receive(self):
        size = b"".join(iter(lambda: self.stream.read(1) or b":", b":"))
        return json.loads(self.stream.read(int(size)))

    def send(self, command, **arguments):
        message = json.dumps([0, 1, f"WebDriver:{command}", arguments]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.receive()
        assert error is None, error
        return result.get("value")

    def until(self, css, text=""):
        """Returns the id of the first visible element that matches and has the text; waits for it."""
        found = caisson.wait_until(lambda: self.send("ExecuteScript", script=FIND, args=[css, text]), 20,
                                   f"{css} with {text!r}")
        return next(iter(found.values()))

    def press(self, css, text=""):
        self.send("ElementClick", id=self.until(css, text))

    def fill(self, css, text):
        self.send("ElementSendKeys", id=self.until(css), text=text)


@pytest.fixture
def firefox(tmp_path):
    if not FIREFOX:
        pytest.skip("Debian's firefox-esr is not installed (scripts/setup --long)")
    (tmp_path / "user.js").write_text(PREFERENCES)
    port = tmp_path / "MarionetteActivePort"
    with contextlib.ExitStack() as stack:
        process = stack.enter_context(subprocess.Popen(
            [FIREFOX, "--headless", "--marionette", "--no-remote", "--profile", tmp_path],
            env={**os.environ, "HOME": str(tmp_path)}))
        stack.callback(process.kill)
        caisson.wait_until(lambda: port.exists() and port.read_text(), 60, "Firefox listens")
        connection = stack.enter_context(
            socket.create_connection(("127.0.0.1", int(port.read_text())), 60 * caisson.BUSY))
        yield Firefox(stack.enter_context(connection.makefile("rwb")))


def test_an_approver_logs_in_and_approves_from_the_board(shop, firefox):
    name, password = login("bob")
    firefox.send("Navigate", url=shop.cluster.url(1))
    firefox.fill("form[name=login] input", name)
    firefox.fill("form[name=login] [type=password]", password)
    firefox.press("form[name=login] button")
    firefox.until(".board .behind", "behind test")
    firefox.press(".todo a", "web 1.4.2")
    firefox.until(".services .moves", "stable: 1.4.1 → 1.4.2")
    firefox.fill("[name=comment]", "read in Firefox")
    firefox.press("button", "Approve for prod")
    firefox.until(".lead", "Done")
    approval = shop.do("GET", f"/promotions/{shop.waiting}")["approvals"][-1]
    assert (approval["actor"], approval["comment"]) == ("bob", "read in Firefox")
