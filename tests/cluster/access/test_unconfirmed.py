"""With default settings, logins ask for a refresh token, and access that nobody confirms lapses after a day."""
import contextlib
import itertools
import subprocess
import time
import urllib.parse

import pytest

import caisson
import clocks
import slapd
from caisson import wait_until
from ldap_logins import EXTRA, add_developer, map_group, put_directory
from sign_on import ACCESS, started
from tokens import Issuer, Key
from versions import _released  # noqa: F401 (a fixture)
from versions import binary as version
from versions import run_version, wait_announced

pytestmark = [pytest.mark.long, pytest.mark.skipif(not clocks.faketime(), reason="faketime is not installed")]
NUMBERS = itertools.count()
PLAIN = "openid profile email"


class Site:
    """One node whose clock can be set ahead."""

    def __init__(self, fresh_cluster, place):
        self.clock, self.hours = place / "clock", 0
        self.clock.write_text("+0\n")
        self.cluster = fresh_cluster(nodes=1, extra=EXTRA, environment=clocks.clock(self.clock))

    def go_to(self, hours):
        self.hours = hours
        self.clock.with_suffix(".new").write_text(f"+{hours}h\n")
        self.clock.with_suffix(".new").rename(self.clock)
        caisson.let_pass(4)  # The node adopts the time, and a pass that is due runs.

    def admits(self, login):
        return self.cluster.call(1, "/v2/", auth=login).status == 200

    def wait_lapse(self, login):
        wait_until(lambda: not self.admits(login), 30, f"the access of {login[0]} lapses")


class Provider(Issuer):
    """refuses: {step: (scope, error)}, as Keycloak does at the token endpoint, and others before. Its codes are the
    requested scopes. asked_for: those of each attempt."""

    def __init__(self, site, place, name="sso", **settings):
        super().__init__([Key(place, name, "ES256")])
        self.site, self.name, self.refuses, self.asked_for, self.person = site, name, {}, [], "ann"
        self.left, self.refreshed, self.nonce = set(), [], None
        self.document = {f"{path}_endpoint": f"{self.url}/{path}" for path in
                         ("authorization", "device_authorization", "token")}
        self.document["scopes_supported"] = ["openid", "groups", "offline_access"]
        self.answers = {"/token": self.token, "/device_authorization": self.codes}
        self.put(**settings)
        map_group(site.cluster, name, name, "team", ["pull"], "dev/**")

    def put(self, **more):
        settings = {"url": self.url, "client_id": "caisson", "client_secret": "secret", **more}
        caisson.expect(self.site.cluster.call(1, f"/api/v1/issuers/{self.name}", "PUT", settings), 200)

    def refusal(self, step, scopes):
        scope, error = self.refuses.get(step, (None, None))
        return {"error": error} if scope in scopes.split() else None

    def codes(self, _, form):
        self.asked_for.append(form["scope"])
        refusal = self.refusal("start", form["scope"])
        codes = {"device_code": form["scope"], "user_code": f"u{len(self.asked_for)}", "interval": 1,
                 "verification_uri": "https://sso.example/device"}
        return (400, refusal) if refusal else (200, codes)

    def token(self, _, form):
        person, scopes = form.get("refresh_token", self.person), form.get("device_code") or form.get("code", "")
        if "refresh_token" in form:
            self.refreshed.append(person)
        refusal = {"error": "invalid_grant"} if person in self.left else self.refusal("token", scopes)
        now = int(time.time()) + 3600 * self.site.hours
        claims = self.claims(sub=person, preferred_username=person, groups=["team"], iat=now, nbf=now, exp=now + 300,
                             nonce=self.nonce if "code" in form else None)
        tokens = {"access_token": "a", "id_token": self.keys[0].token(claims)}
        return (400, refusal) if refusal else (200, tokens | ({"refresh_token": person} if "offline" in scopes else {}))

    def enter(self, person):
        """Logs in on another device; returns a key for 30 days."""
        self.person = person
        begun = self.site.cluster.call(1, f"{ACCESS}/device", "POST", {"source": self.name}, auth=None).json()
        body = {"device": begun["device"], "name": f"key{next(NUMBERS)}", "expires": "30d"}
        return person, self.site.cluster.call(1, f"{ACCESS}/device", "POST", body, auth=None).json()["password"]

    def browse(self):
        """Follows a login as a browser does; returns the registry's last answer."""
        answer = self.site.cluster.call(1, f"{ACCESS}/start?source={self.name}", auth=None)
        while answer.status == 302 and answer.headers["Location"].startswith(self.url):
            sent = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(answer.headers["Location"]).query))
            assert ("prompt" in sent) == ("offline_access" in sent["scope"]) and len(self.asked_for) < 4
            self.asked_for.append(sent["scope"])
            self.nonce = sent["nonce"]
            back = {"state": sent["state"], **(self.refusal("start", sent["scope"]) or {"code": sent["scope"]})}
            answer = self.site.cluster.call(1, f"{ACCESS}/callback?{urllib.parse.urlencode(back)}", auth=None,
                                            headers={"Cookie": answer.headers["Set-Cookie"].partition(";")[0]})
        return answer


@pytest.fixture(name="site")
def _site(fresh_cluster, tmp_path):
    return Site(fresh_cluster, tmp_path)


@pytest.fixture(name="sso")
def _sso(site, tmp_path):
    with contextlib.closing(Provider(site, tmp_path)) as sso:
        yield sso


def test_deleting_an_issuer_leaves_no_access_that_nobody_checks(site, sso):
    def change(method, path, body=None):
        assert site.cluster.call(1, f"/api/v1/{path}", method, body).status in (200, 204)

    wait_announced(site.cluster)
    sso.put(recheck="1s")
    ann, _, _, _ = (sso.enter(person) for person in ("ann", "bob", "cat", "dan"))
    for name in ("bob", "cat"):
        change("PUT", f"users/{name}", {"password": f"the password of {name}", "bindings": []})
    bob, cat = ((name, f"the password of {name}") for name in ("bob", "cat"))
    sso.left.add("cat")
    site.wait_lapse(cat)
    assert site.admits(ann)
    change("DELETE", "groups/sso")
    change("DELETE", "issuers/sso")
    assert [site.admits(login) for login in (ann, bob, cat)] == [False, True, False]
    change("PUT", "users/ann", {"password": "the password of ann", "bindings": []})
    assert site.admits(("ann", "the password of ann")) and not site.admits(ann)


def test_a_login_goes_on_without_what_the_issuer_refuses(site, sso, tmp_path):
    command = [caisson.BINARY, "key", "create", "--server", site.cluster.url(1), "--source", "sso"]
    for refuses, attempts in (
            ({}, [" groups offline_access"]),
            ({"start": ("groups", "invalid_scope")}, [" groups offline_access", " offline_access"]),
            ({"start": ("offline_access", "invalid_scope")}, [" groups offline_access", " offline_access", " groups"]),
            ({"start": ("offline_access", "access_denied")}, [" groups offline_access", " groups"]),
            ({"token": ("offline_access", "not_allowed")}, [" groups offline_access", " groups"]),
            ({"start": ("groups", "invalid_scope"), "token": ("offline_access", "not_allowed")},
             [" groups offline_access", " offline_access", ""])):
        sso.refuses, sso.asked_for, wanted = refuses, [], [PLAIN + more for more in attempts]
        assert sso.browse().headers["Location"] == "/" and sso.asked_for == wanted, refuses
        sso.asked_for = []
        done = subprocess.run([*command, f"key{next(NUMBERS)}"], env={"HOME": str(tmp_path)}, capture_output=True,
                              text=True, timeout=60, check=False)
        assert done.returncode == 0 and sso.asked_for == wanted and f"enter u{len(wanted)}" in done.stderr, done

    sso.refuses, sso.asked_for = {"start": ("openid", "access_denied")}, []
    assert sso.browse().status == 403 and len(sso.asked_for) == 2, "a refusal of the person stands"


def test_a_leaver_loses_every_credential_at_the_next_pass(site, sso):
    stays, key = sso.enter("bea"), sso.enter("ann")
    cookie = next(value for name, value in sso.browse().headers.items() if value.startswith("caisson="))
    token = site.cluster.call(1, "/token?service=caisson&scope=repository:dev/a:pull", auth=key).json()["token"]

    def statuses():
        return [site.cluster.call(1, "/v2/dev/a/tags/list", auth=key).status,
                site.cluster.call(1, "/v2/dev/a/tags/list", headers={"Authorization": f"Bearer {token}"},
                                  auth=None).status,
                site.cluster.call(1, "/api/v1/session", headers={"Cookie": cookie.partition(";")[0]}, auth=None).status]

    assert statuses() == [404, 404, 200]
    sso.left.add("ann")
    sso.put()  # New settings start a pass.
    wait_until(lambda: statuses() == [401] * 3, 30, "the end of access")
    assert site.admits(stays)


def test_an_issuer_that_cannot_be_asked_is_trusted_for_a_day(site, sso, tmp_path):
    with contextlib.closing(Provider(site, tmp_path, "patient", lapse="7d")) as patient:
        sso.refuses = {"start": ("offline_access", "invalid_scope")}
        without_token, stated = sso.enter("ann"), patient.enter("bea")
        sso.refuses, patient.is_silent = {}, True
        with_token = sso.enter("cid")
        site.go_to(23)
        assert site.admits(without_token)
        site.go_to(25)
        site.wait_lapse(without_token)
        wait_until(lambda: "cid" in sso.refreshed, 30, "a recheck")
        sso.is_silent = True
        site.go_to(48)
        assert site.admits(with_token), "an outage ends nothing within a day of the confirmation"
        site.go_to(50)
        site.wait_lapse(with_token)
        assert site.admits(stated)
        sso.is_silent = False
        sso.enter("ann")
        assert site.admits(without_token), "a login restores the keys"


def key_of(site, login):
    return login[0], site.cluster.call(1, f"{ACCESS}/keys", "POST", {"name": "k", "expires": "30d"},
                                       auth=login).json()["password"]


def connect(site, server):
    put_directory(site.cluster, "corp", server)
    map_group(site.cluster, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull"], "dev/**")


def test_a_directory_that_does_not_confirm_is_trusted_for_a_day(site):
    with started(slapd.Slapd, policy=True) as server:
        connect(site, server)
        hidden, shown = (key_of(site, add_developer(server, name)) for name in ("pia", "rob"))
        server.hide("pwdAccountLockedTime", entry=f"uid=pia,{slapd.PEOPLE}")
        site.go_to(23)
        server.change(f"dn: cn=developers,{slapd.GROUPS}\nchangetype: modify\ndelete: member\n"
                      f"member: uid=pia,{slapd.PEOPLE}\n")
        wait_until(lambda: site.cluster.call(1, "/v2/dev/a/tags/list", auth=hidden).status == 403, 30, "the group goes")
        site.go_to(25)
        site.wait_lapse(hidden)

        server.hide("objectClass")  # An outage.
        site.go_to(48)
        put_directory(site.cluster, "corp", server, offline="1h")  # This does not start the day again.
        assert site.cluster.call(1, "/v2/dev/a/tags/list", auth=shown).status == 404
        site.go_to(50)
        site.wait_lapse(shown)
        server.hide()
        wait_until(lambda: site.admits(hidden) and site.admits(shown), 30, "the directory restores them")


def test_the_day_begins_with_the_upgrade(fresh_cluster, released, tmp_path):
    with version(released):
        site = Site(fresh_cluster, tmp_path)
    wait_announced(site.cluster)
    with contextlib.closing(Provider(site, tmp_path)) as sso, started(slapd.Slapd, policy=True) as server:
        connect(site, server)
        keys = [sso.enter("ann"), key_of(site, add_developer(server, "rob"))]
        server.hide("objectClass")
        site.go_to(72)
        run_version(site.cluster, 1, caisson.BINARY)
        wait_until(lambda: site.cluster.status()["level"] >= 12, 30, "the level rises")
        caisson.let_pass(4)
        site.go_to(95)
        assert all(map(site.admits, keys))
        site.go_to(97)
        for key in keys:
            site.wait_lapse(key)
