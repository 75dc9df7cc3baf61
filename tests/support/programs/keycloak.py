"""A real Keycloak on loopback, with a realm that is set up as docs/access/single-sign-on.md says.

    with Keycloak([callback]) as provider:    # provider.url, provider.client, provider.secret
        provider.add_person("alice", ["/developers/web"])
        back = provider.login(address_that_the_browser_was_sent_to, "alice")

Its client requires PKCE. Keycloak needs up to two minutes to start."""
import http.cookiejar
import json
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
import tempfile
import urllib.parse

import caisson
import maven_tool
from issuer import Browser, Form

PASSWORD = "a password of the test"


def mapper(name, kind, config):
    return {"name": name, "protocol": "openid-connect", "protocolMapper": kind, "config": config}


class Keycloak:
    client = "caisson"

    def __init__(self, redirects):
        self.installed = maven_tool.install(*maven_tool.KEYCLOAK)
        self.redirects = list(redirects)
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="keycloak-test."))
        self.base_port = caisson.free_base_port(1)
        self.home = f"http://127.0.0.1:{self.base_port + 1}"
        self.url = f"{self.home}/realms/company"
        self.secret = secrets.token_hex(16)
        self.process = self.client_path = None

    def __enter__(self):
        try:
            self.start()
            self.set_up()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *exception):
        if self.process is not None and self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)
        caisson.release_base_port(self.base_port)

    def log(self):
        return (self.directory / "log").read_text()[-3000:]

    def start(self):
        own = self.directory / "keycloak"  # It writes its database below its own directory.
        shutil.copytree(self.installed, own)
        env = {**os.environ, "JAVA_OPTS": maven_tool.QUICK_JAVA, "KC_BOOTSTRAP_ADMIN_USERNAME": "admin",
               "KC_BOOTSTRAP_ADMIN_PASSWORD": PASSWORD}
        with open(self.directory / "log", "wb") as log:
            self.process = subprocess.Popen(
                [own / "bin" / "kc.sh", "start", "--optimized", "--cache=local", "--http-enabled=true",
                 "--http-host=127.0.0.1", f"--http-port={self.base_port + 1}", f"--hostname={self.home}"],
                env=env, stdout=log, stderr=log, start_new_session=True)

        def is_ready():
            assert self.process.poll() is None, self.log()
            try:
                return self.admin_token().status == 200
            except OSError:
                return False

        caisson.wait_until(is_ready, 600, "the start of Keycloak")

    def token(self, realm, **fields):
        return caisson.request(f"{self.home}/realms/{realm}/protocol/openid-connect/token", "POST",
                               urllib.parse.urlencode(fields).encode(),
                               {"Content-Type": "application/x-www-form-urlencoded"})

    def admin_token(self):
        return self.token("master", grant_type="password", client_id="admin-cli", username="admin", password=PASSWORD)

    def admin(self, method, path, body=None):
        """Calls the admin API below /admin/realms; returns the path of what was created, or the answer's JSON."""
        headers = {"Authorization": f"Bearer {self.admin_token().json()['access_token']}",
                   "Content-Type": "application/json"}
        answer = caisson.request(f"{self.home}/admin/realms{path}", method,
                                 None if body is None else json.dumps(body).encode(), headers)
        assert answer.status < 300, (method, path, answer)
        if answer.status == 201:
            return answer.headers["Location"].partition("/admin/realms")[2]
        return answer.json() if answer.body else None

    def set_up(self):
        self.admin("POST", "", {"realm": "company", "enabled": True, "oauth2DevicePollingInterval": 1,
                                "groups": [{"name": "developers", "subGroups": [{"name": "web"}]}]})
        groups = mapper("groups", "oidc-group-membership-mapper",
                        {"claim.name": "groups", "full.path": "true", "id.token.claim": "true"})
        self.client_path = self.admin("POST", "/company/clients", {
            "clientId": self.client, "secret": self.secret, "publicClient": False, "standardFlowEnabled": True,
            "redirectUris": self.redirects, "protocolMappers": [groups],
            "attributes": {"oauth2.device.authorization.grant.enabled": "true", "pkce.code.challenge.method": "S256"}})

    def add_person(self, name, groups):
        """Returns the person's path in the admin API, which ends with their `sub`."""
        return self.admin("POST", "/company/users", {
            "username": name, "enabled": True, "email": f"{name}@example.com", "emailVerified": True, "firstName": name,
            "lastName": "Test", "groups": groups, "credentials": [{"type": "password", "value": PASSWORD}]})

    def service_token(self, client, audience):
        """Creates a service account as the manual says, and returns its access token."""
        added = mapper("audience", "oidc-audience-mapper",
                       {"included.custom.audience": audience, "access.token.claim": "true"})
        self.admin("POST", "/company/clients", {
            "clientId": client, "secret": self.secret, "publicClient": False, "serviceAccountsEnabled": True,
            "standardFlowEnabled": False, "fullScopeAllowed": False, "protocolMappers": [added]})
        answer = self.token("company", grant_type="client_credentials", client_id=client, client_secret=self.secret)
        return answer.json()["access_token"]

    def login(self, url, person):
        """As Issuer.login()."""
        browser = Browser(self.home)
        # Keycloak marks its cookies as secure on loopback, where browsers send them over plain HTTP, too.
        browser.cookies.set_policy(http.cookiejar.DefaultCookiePolicy(secure_protocols=("http",)))
        address, page = browser.open(url)
        for _ in range(4):
            form = Form(page or "")
            if form.action is None:
                return address
            if "username" in form.fields:
                form.fields.update(username=person, password=PASSWORD)
            form.fields.pop("cancel", None)
            address, page = browser.open(urllib.parse.urljoin(address, form.action), form.fields)
        raise AssertionError(f"still a form after 4: {page}")
