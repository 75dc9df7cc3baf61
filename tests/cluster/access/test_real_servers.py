"""The directories and the issuer of other tests: the real servers behave as their modules say."""
import base64
import json

import pytest

import caisson
import issuer as issuers
import samba
import slapd
from sign_on import CALLBACK, sign_in, started

pytestmark = pytest.mark.interop


def test_openldap():
    with started(slapd.Slapd, policy=True, people=3) as server:
        assert f"memberOf: cn=backend,{slapd.GROUPS}" in server.search("(uid=alice)", "memberOf")
        assert f"member: cn=backend,{slapd.GROUPS}" in server.search("(cn=developers)", "member")
        assert len(server.search("(objectClass=inetOrgPerson)", "1.1")) == 4 + 3
        alice = f"uid=alice,{slapd.PEOPLE}"
        for login, code in ((server.reader, 0), ((alice, "alice-secret"), 0), ((alice, "wrong"), 49),
                            ((rf"uid=o\2Cbrien (x)*,{slapd.PEOPLE}", "obrien-secret"), 0)):
            found = server.ldap("ldapsearch", "-b", "", "-s", "base", "1.1", login=login)
            assert found.returncode == code, found
        # The policy: after four more, even the right password is refused.
        for password in ("wrong", "wronger", "wrong", "wronger", "alice-secret"):
            assert server.ldap("ldapsearch", "-b", "", "-s", "base", login=(alice, password)).returncode == 49
        server.stop()
        assert server.ldap("ldapsearch", "-b", "", "-s", "base").returncode != 0
        server.start()
        assert server.search("(cn=loop-b)", "member") == [
            f"dn: cn=loop-b,{slapd.GROUPS}", f"member: cn=loop-a,{slapd.GROUPS}"]


def test_active_directory():
    """The states of accounts, from the controller's diagnostic text."""
    with started(samba.Samba) as server:
        def bind(name, password=None):
            login = (f"{name}@corp.example.com", password or samba.password(name))
            done = server.ldap("ldapsearch", "-b", "", "-s", "base", "1.1", login=login)
            return done.returncode, done.stderr

        assert bind("alice")[0] == 0, (server.directory / "log").read_text()
        for name, state in (("carol", "533"), ("dave", "701"), ("erin", "773")):
            code, text = bind(name)
            assert code == 49 and f"data {state}" in text, (name, text)
        assert [bind("frank", "wrong")[0] for _ in range(3)] == [49] * 3
        assert "data 775" in bind("frank")[1]
        alice, bob = (server.search(f"(sAMAccountName={name})", "1.1")[0].removeprefix("dn: ")
                      for name in ("alice", "bob"))
        # Backend, Developers and Domain Users; a user is not a `member` of their primary group.
        assert len(server.search("(objectClass=user)", "tokenGroups", entry=alice)) >= 1 + 3
        assert server.search("(cn=Operators)", "member")[1:] == []
        assert server.search("(objectClass=user)", "memberOf", entry=bob)[1:] == [
            f"memberOf: CN=Domain Users,CN=Users,{samba.BASE}"]


def claims_of(token):
    body = token.split(".")[1]
    return json.loads(base64.urlsafe_b64decode(body + "=" * (-len(body) % 4)))


def test_issuer_code():
    with started(issuers.Issuer, [CALLBACK]) as issuer:
        answer, ask = sign_in(issuer, "alice")
        claims = claims_of(answer["id_token"])
        assert (claims["sub"], claims["nonce"], claims["aud"]) == ("alice", "n1", issuer.client)
        assert claims["groups"] == ["backend", "developers"] and claims["email_verified"] is True
        twice = issuer.post("/token", **ask)
        assert (twice.status, twice.json()["error"]) == (400, "invalid_grant")
        before = {key["kid"] for key in issuer.get("/jwks")["keys"]}
        issuer.stop()
        issuer.start()
        assert len(before) == 3 and before.isdisjoint(key["kid"] for key in issuer.get("/jwks")["keys"])


def test_issuer_with_thin_tokens():
    with started(issuers.Issuer, [CALLBACK], algorithm="RS256", thin=True) as issuer:
        answer, _ = sign_in(issuer, "alice")
        claims = claims_of(answer["id_token"])
        assert claims["sub"] == "alice" and "groups" not in claims and "email" not in claims, claims
        more = caisson.request(issuer.url + "/me", headers={"Authorization": "Bearer " + answer["access_token"]}).json()
        assert (more["groups"], more["email"]) == (["backend", "developers"], "alice@example.com")


def test_issuer_device():
    with started(issuers.Issuer, [CALLBACK]) as issuer:
        issuer.people["bob"]["groups"] = "one-group"
        issuer.save()
        begun = issuer.post("/device/auth", client_id=issuer.public_client, scope="openid").json()
        ask = {"grant_type": "urn:ietf:params:oauth:grant-type:device_code", "device_code": begun["device_code"],
               "client_id": issuer.public_client}
        assert issuer.post("/token", **ask).json()["error"] == "authorization_pending"
        issuer.login(begun["verification_uri_complete"], "bob")
        claims = claims_of(issuer.post("/token", **ask).json()["id_token"])
        assert (claims["sub"], claims["groups"], claims["aud"]) == ("bob", "one-group", issuer.public_client)
