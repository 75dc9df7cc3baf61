"""A real OpenID Connect issuer on loopback: node's oidc-provider, with code + PKCE, the device flow and three keys.

    with Issuer([callback]) as issuer:    # issuer.url, issuer.client, issuer.secret
        back = issuer.login(address_that_the_browser_was_sent_to, "alice")

Clients: `caisson` with the secret, and `caisson-cli` without one, for the device flow only. Any password is right."""
import html.parser
import http.cookiejar
import json
import pathlib
import secrets
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request

import caisson
import npm_tool

HERE = pathlib.Path(__file__).resolve().parent
PEOPLE = {
    "alice": {"preferred_username": "alice", "email": "alice@example.com", "email_verified": True,
              "name": "Alice Able", "groups": ["backend", "developers"]},
    "bob": {"preferred_username": "bob", "email": "bob@example.com", "email_verified": True, "name": "Bob Baker",
            "groups": ["operators"]},
    "carol": {"email": "carol@example.com", "email_verified": True, "name": "Carol Carter"},  # No groups claim.
}


class Form(html.parser.HTMLParser):
    """Returns the first form of a page: action (None without a form) and fields."""

    def __init__(self, page):
        super().__init__()
        self.action = None
        self.fields = {}
        self.is_over = False
        self.feed(page)

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        if self.is_over:
            return
        if tag == "form":
            self.action = attributes["action"]
        elif tag == "input" and self.action is not None and "name" in attributes:
            self.fields[attributes["name"]] = attributes.get("value") or ""

    def handle_endtag(self, tag):
        self.is_over = self.is_over or tag == "form"


class Browser(urllib.request.HTTPRedirectHandler):
    """Keeps cookies, and follows redirects as long as they stay at the issuer."""

    def __init__(self, home):
        self.home, self.cookies = home, http.cookiejar.CookieJar()
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(self.cookies), self)

    def redirect_request(self, req, fp, code, msg, headers, newurl):
        if newurl.startswith(self.home + "/"):
            return super().redirect_request(req, fp, code, msg, headers, newurl)
        return None

    def open(self, url, fields=None):
        """Returns (address, page); the page is None if the address is not the issuer's."""
        data = None if fields is None else urllib.parse.urlencode(fields).encode()
        try:
            with self.opener.open(url, data, timeout=60) as answer:
                return answer.geturl(), answer.read().decode()
        except urllib.error.HTTPError as error:
            if error.code in (302, 303):
                error.close()
                return error.headers["Location"], None
            raise AssertionError(f"{url}: {error.code} {error.read().decode(errors='replace')[:2000]}") from error


class Issuer:
    """redirects: the addresses to which browsers may return. algorithm: ES256, RS256 or EdDSA. thin: the ID token
    of a code contains only the identity, and the userinfo endpoint the rest, with groups only for the scope
    `groups`, like Okta without a custom authorization server. people: claims by `sub`; call save() after a change."""
    client = "caisson"
    public_client = "caisson-cli"

    def __init__(self, redirects, algorithm="ES256", thin=False):
        self.package = npm_tool.install(*npm_tool.OIDC_PROVIDER)
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="issuer-test."))
        self.base_port = caisson.free_base_port(1)
        self.url = f"http://127.0.0.1:{self.base_port + 1}"
        self.secret = secrets.token_hex(16)
        self.people = json.loads(json.dumps(PEOPLE))
        self.process = None
        self.save()
        (self.directory / "settings").write_text(json.dumps({
            "url": self.url, "port": self.base_port + 1, "secret": self.secret, "redirects": list(redirects),
            "algorithm": algorithm, "thin": thin, "people": str(self.directory / "people")}))

    def save(self):
        """Applies changes of `people` to all further logins."""
        new = self.directory / "people.new"
        new.write_text(json.dumps(self.people))
        new.rename(self.directory / "people")

    def set_trouble(self, trouble):
        """None; "down"; "loses answers": it issues tokens, but a proxy answers with 502; or "no userinfo": only that
        endpoint answers with 502."""
        self.people[""] = {"trouble": trouble}
        self.save()

    def refresh_tokens(self):
        """Returns all that were issued."""
        return (self.directory / "people.tokens").read_text().split()

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *exception):
        self.close()

    def start(self):
        """Starts again after stop(), with new keys and without the earlier sessions."""
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(["node", str(HERE / "issuer.mjs"), str(self.package),
                                             str(self.directory / "settings")], stdout=log, stderr=log)
        end = time.monotonic() + 60
        while True:
            try:
                self.get("/.well-known/openid-configuration")
                return
            except OSError:
                if time.monotonic() > end or self.process.poll() is not None:
                    text = (self.directory / "log").read_text()[-2000:]
                    raise RuntimeError(f"the issuer does not start: {text}") from None
                time.sleep(0.1)

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def close(self):
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)
        caisson.release_base_port(self.base_port)

    def get(self, path):
        return caisson.request(self.url + path).json()

    def post(self, path, **fields):
        """Sends a client's request; returns the Answer."""
        return caisson.request(self.url + path, "POST", urllib.parse.urlencode(fields).encode(),
                               {"Content-Type": "application/x-www-form-urlencoded"})

    def login(self, url, person, browser=None):
        """Acts like a person whose browser is sent to url: fills in each form, and agrees to everything. Returns
        the address to which the issuer sends the browser back or, at the end of a device flow, the address of
        the last page."""
        browser = browser or Browser(self.url)
        address, page = browser.open(url)
        for _ in range(8):
            form = Form(page or "")
            if form.action is None:
                return address
            fields = form.fields
            if "login" in fields:
                fields.update(login=person, password="any")
            address, page = browser.open(urllib.parse.urljoin(address, form.action), fields)
        raise AssertionError(f"still a form after 8: {page}")
