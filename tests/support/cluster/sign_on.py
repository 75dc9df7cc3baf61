"""Connects a cluster to an OpenID Connect issuer, and logs people in as a browser or `caisson login` does."""
import base64
import hashlib
import re
import secrets
import subprocess
import time
import urllib.parse

import pytest

import caisson
import ldap_server
import npm_tool
from caisson import request

ACCESS = "/api/v1/access"
CALLBACK = "http://127.0.0.1:9/api/v1/access/callback"  # Never contacted.


class Place:
    """A cluster with an issuer, and a group that contains one of the issuer's groups."""

    def __init__(self, cluster, issuer):
        self.cluster, self.issuer = cluster, issuer
        settings = {"url": issuer.url, "client_id": issuer.client, "client_secret": issuer.secret}
        made = cluster.call(1, "/api/v1/issuers/sso", "PUT", settings)
        assert made.status in (200, 201), made
        group = {"bindings": [{"repositories": "sso/**", "actions": ["pull"]}],
                 "outside": ["sso:backend"]}
        made = cluster.call(1, "/api/v1/groups/sso-backend", "PUT", group)
        assert made.status in (200, 201), made

    def start(self, node=1, **query):
        """Returns the start of a login in a browser: the issuer's address, and a cookie."""
        answer = self.call(node, f"{ACCESS}/start?" + urllib.parse.urlencode({"source": "sso", **query}))
        assert answer.status == 302, answer
        return answer.headers["Location"], {"Cookie": answer.headers["Set-Cookie"].partition(";")[0]}

    def call(self, node, path, **headers):
        """Sends a request with the Host that the issuer knows, to any node."""
        host = self.cluster.url(1).removeprefix("http://")
        return request(self.cluster.url(node) + path, headers={"Host": host, **headers})

    def back(self, node, address, cookie):
        return self.call(node, address.removeprefix(self.cluster.url(1)), **cookie)

    def check_trials(self):
        """Asserts that the trial of `issuer test` and `doctor` passes the right secret, and only that."""
        settings = {"url": self.issuer.url, "client_id": self.issuer.client}
        callback = {"callback": self.cluster.url(1) + f"{ACCESS}/callback"}
        for secret, body in (("wrong", callback), (self.issuer.secret, callback), (self.issuer.secret, {})):
            self.cluster.call(1, "/api/v1/issuers/sso", "PUT", {**settings, "client_secret": secret})
            trial = self.cluster.call(2, "/api/v1/issuers/sso/test", "POST", body).json()
            wanted = (False, "client") if secret == "wrong" else (True, "access")
            assert (trial["works"], trial["steps"][-1]["step"]) == wanted, trial

    def session(self, answer):
        cookie = next(value for name, value in answer.headers.items()
                      if name == "Set-Cookie" and value.startswith("caisson="))
        return {"Cookie": cookie.partition(";")[0]}


def log_in(place, person, claims):
    place.issuer.people[person] = {"preferred_username": person, **claims}
    place.issuer.save()
    address, cookie = place.start()
    return place.back(1, place.issuer.login(address, person), cookie)


def start_login(place, person, *options, **environment):
    return subprocess.Popen([caisson.BINARY, "login", place.cluster.url(1), "--source", "sso", *options],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                            env={**person.environment, **environment})


def read_until(process, pattern):
    end, seen = time.monotonic() + 60, ""
    while time.monotonic() < end:
        seen += process.stderr.readline()
        found = re.search(pattern, seen)
        if found:
            return found.group(1)
    raise AssertionError(seen)


def started(make, *arguments, **options):
    try:
        return make(*arguments, **options)
    except (ldap_server.CannotRun, npm_tool.CannotRun) as why:
        pytest.skip(str(why))


def sign_in(issuer, person):
    """Logs in like a server for its users; returns the answer with the tokens, and the request for them."""
    places = issuer.get("/.well-known/openid-configuration")
    assert places["issuer"] == issuer.url
    verifier = secrets.token_urlsafe(48)
    challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).decode().rstrip("=")
    begin = places["authorization_endpoint"] + "?" + urllib.parse.urlencode({
        "client_id": issuer.client, "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid email groups",
        "state": "s1", "nonce": "n1", "code_challenge": challenge, "code_challenge_method": "S256"})
    back = issuer.login(begin, person)
    assert back.startswith(CALLBACK + "?"), back
    said = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(back).query))
    assert (said["state"], said["iss"]) == ("s1", issuer.url)
    ask = {"grant_type": "authorization_code", "code": said["code"], "redirect_uri": CALLBACK,
           "client_id": issuer.client, "client_secret": issuer.secret, "code_verifier": verifier}
    return issuer.post("/token", **ask).json(), ask
