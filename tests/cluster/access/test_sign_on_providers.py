"""Single sign-on with the variants that providers have, and what is told when it fails."""
import base64
import contextlib
import hashlib
import itertools
import subprocess
import types
import urllib.parse

import pytest

import caisson
from caisson import request
from sign_on import ACCESS, read_until
from tokens import Issuer, Key, encoded

SECRET = "a b+c:d/e%f"
NUMBERS = itertools.count()
EXPIRED = (401, {"error": "invalid_client", "error_description": f"E77 {SECRET} has expired\r\nTrace ID: 1"})
CODES = {"device_code": "d", "user_code": "u", "verification_url": "https://sso.example/device"}


@pytest.fixture(name="cluster", scope="module")
def _cluster(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(nodes=1, extra="access_networks: [127.0.0.0/8]\n")) as cluster:
        yield cluster


@pytest.fixture(name="signer", scope="module")
def _signer(tmp_path_factory):
    return Key(tmp_path_factory.mktemp("signer"), "sso")


class Provider(Issuer):
    """An issuer that the cluster knows, with a group for its group `team`."""

    def __init__(self, cluster, signer):
        super().__init__([signer])
        self.cluster, self.signer, self.name = cluster, signer, f"sso{next(NUMBERS)}"
        self.document = {f"{name}_endpoint": f"{self.url}/{name}" for name in
                         ("authorization", "device_authorization", "token", "userinfo")}
        self.answers = {"/device_authorization": (200, CODES), "/userinfo": (200, {"sub": self.name})}
        self.paths = {f"trust/{self.name}-job"}
        self.put()
        self.map("team")

    def put(self, **more):
        settings = {"url": self.url, "client_id": "caisson", "client_secret": SECRET, **more}
        settings = {key: value for key, value in settings.items() if value is not None}
        caisson.expect(self.cluster.call(1, f"/api/v1/issuers/{self.name}", "PUT", settings), 200)

    def map(self, *groups, name=None):
        group = {"bindings": [], "outside": [f"{self.name}:{group}" for group in groups]}
        self.paths.add(f"groups/{name or self.name}")
        made = self.cluster.call(1, f"/api/v1/groups/{name or self.name}", "PUT", group)
        assert made.status in (200, 201), made

    def tokens(self, **claims):
        claims = {"sub": self.name, "preferred_username": self.name, "groups": ["team"], **claims}
        token = self.signer.token(self.claims(**claims))
        return 200, {"id_token": token, "access_token": token[:30000]}

    def log_in(self, answer):
        """Returns the answer to the first poll of a device, for this answer of the token endpoint."""
        self.answers["/token"] = answer
        begun = self.cluster.call(1, f"{ACCESS}/device", "POST", {"source": self.name}, auth=None).json()
        assert begun["verification_uri"] == CODES["verification_url"]
        body = {"device": begun["device"], "name": f"key{next(NUMBERS)}"}
        return self.cluster.call(1, f"{ACCESS}/device", "POST", body, auth=None)

    def who(self, answer):
        made = self.log_in(answer)
        assert made.status == 201, made
        person = self.cluster.call(1, "/api/v1/session", auth=(made.json()["username"], made.json()["password"]))
        return person.json()["name"], person.json()["groups"]


@pytest.fixture(name="sso")
def _sso(cluster, signer):
    with contextlib.closing(Provider(cluster, signer)) as sso:
        yield sso
    for path in (*sso.paths, f"issuers/{sso.name}"):
        cluster.call(1, f"/api/v1/{path}", "DELETE")


def login_of(headers, form):
    if "Authorization" not in headers:
        return "post" if "client_secret" in form else "none", form["client_id"], form.get("client_secret")
    assert "client_secret" not in form
    return "basic", *map(urllib.parse.unquote_plus, base64.b64decode(headers["Authorization"][6:]).decode().split(":"))


@pytest.mark.parametrize("listed, settings, ways", (
    (None, {}, ["basic"]),
    (["client_secret_basic", "client_secret_post"], {}, ["post", "basic"]),
    (["client_secret_post"], {}, ["post", "basic", "none"]),
    (["client_secret_post"], {"client_auth": "basic"}, ["basic"]),
    (["client_secret_post"], {"preset": "entra"}, ["none"])))
def test_how_the_secret_is_sent(sso, listed, settings, ways):
    seen, tokens = [], sso.tokens()

    def answer(headers, form):
        seen.append(login_of(headers, form))
        return tokens if seen[-1][0] == ways[-1] else EXPIRED

    sso.document["token_endpoint_auth_methods_supported"] = listed
    sso.put(**settings)
    assert sso.log_in(answer).status == 201
    assert seen == [(way, "caisson", None if way == "none" else SECRET) for way in ways]


@pytest.mark.parametrize("description, body, works", [
    ("client is not authorized", {}, True), ("unexpected redirect URI", {}, True), ("invalid client secret", {}, False),
    ("unexpected redirect URI", {"callback": "https://other.example/"}, False)])
def test_gitea_has_one_error_code_for_the_secret_and_the_code(cluster, sso, description, body, works):
    sso.answers["/token"] = (400, {"error": "unauthorized_client", "error_description": description})
    trial = cluster.call(1, f"/api/v1/issuers/{sso.name}/test", "POST", body).json()
    result = next(step["result"] for step in trial["steps"] if step["step"] == "client")
    assert trial["works"] == works and result.startswith("not tested" if works else "failed"), trial


def test_a_second_client_for_devices(sso):
    tokens = sso.tokens(aud="tv")
    sso.put(device_client_id="tv", device_client_secret="of the tv")
    sso.put(device_client_id="tv", client_secret="renewed")
    assert sso.log_in(lambda *sent: tokens if login_of(*sent)[1:] == ("tv", "of the tv") else EXPIRED).status == 201
    assert sso.log_in(sso.tokens()).status == 400, "a token of the other client"
    for status, error, slower in ((428, "authorization_pending", 0), (403, "slow_down", 5), (429, "slow_down", 5)):
        assert sso.log_in((status, {"error": error})).json() == {"slower": slower}
    sso.put(device_client_id="other", client_secret=None)
    tokens = sso.tokens(aud="other")
    assert sso.log_in(lambda *sent: tokens if login_of(*sent) == ("none", "other", None) else EXPIRED).status == 201


@pytest.mark.parametrize("claim, claims, userinfo", (
    ("realm_access.roles", {"realm_access": {"roles": ["team"]}}, {}),
    ("realm_access.roles", {"realm_access": {}}, {"realm_access": {"roles": ["team"]}}),
    ("https://corp.example/v1.0/groups", {"https://corp.example/v1.0/groups": "team"}, {}),
    ("urn:roles", {"urn:roles": {"team": {"1": "corp"}}}, {}),
    (None, {"groups_direct": ["parent"]}, {"groups": ["parent", "team"]}),
    (None, {"roles": ["employee"]}, {"groups": ["team"]})))
def test_where_name_and_groups_are(sso, claim, claims, userinfo):
    sso.put(name_claim="upn", groups_claim=claim)
    sso.answers["/userinfo"][1].update(userinfo)
    tokens = sso.tokens(upn=f"{sso.name}@corp.example", groups=None, **claims)
    assert sso.who(tokens) == (f"{sso.name}@corp.example", [sso.name])


def test_a_thousand_groups(sso, cluster):
    groups = [f"CN=Project {i} members,OU=Groups,OU=Engineering,DC=corp,DC=example,DC=com" for i in range(1000)]
    ours = [f"{sso.name}-{i}" for i in range(3)]
    for i, name in enumerate(ours):
        sso.map(*groups[i * 100:i * 100 + 100], name=name)
    assert sorted(sso.who(sso.tokens(groups=groups))[1]) == ours
    rule = {"issuer": sso.name, "claims": {"repository_id": "456"}, "bindings": []}
    assert cluster.call(1, f"/api/v1/trust/{sso.name}-job", "PUT", rule).status < 300
    token = sso.tokens(groups=groups)[1]["id_token"]
    form = urllib.parse.urlencode({"grant_type": "password", "username": "job", "password": token}).encode()
    caisson.expect(cluster.call(1, "/api/v1/session", auth=("job", token)), 200)
    caisson.expect(cluster.call(1, "/token", "POST", form, auth=None), 200)
    assert cluster.call(1, "/api/v1/trust", "POST", {"token": token}).json()["rule"] == f"{sso.name}-job"


def test_of_two_issuers_with_one_url_the_meant_one_refuses(sso, cluster):
    for name in ("a-jobs", "z-jobs"):
        caisson.expect(cluster.call(1, f"/api/v1/issuers/{name}", "PUT", {"url": sso.url, "audience": "jobs"}), 200)
        for claims, words in (({"aud": "jobs", "exp": 1}, "expired"), ({"aud": "others"}, "the audience jobs")):
            token = sso.tokens(**claims)[1]["id_token"]
            assert words in cluster.call(1, "/api/v1/trust", "POST", {"token": token}).json()["problem"]
        caisson.expect(cluster.call(1, f"/api/v1/issuers/{name}", "DELETE"), 204)


def command(cluster, tmp_path, *arguments):
    env = cluster.env()
    done = subprocess.run([caisson.BINARY, *arguments], capture_output=True, text=True, timeout=120, check=False, env={
        "HOME": str(tmp_path), "CAISSON_URL": cluster.url(1), "CAISSON_USER": env["CAISSON_ADMIN_USER"],
        "CAISSON_PASSWORD": env["CAISSON_ADMIN_PASSWORD"]})
    return types.SimpleNamespace(code=done.returncode, text=done.stdout + done.stderr)


@pytest.mark.parametrize("back, kind", (("code=c", "setup"), ("error=access_denied&error_description=E77", "person")))
def test_the_reason_reaches_everybody(sso, cluster, tmp_path, back, kind):
    sso.answers["/token"] = EXPIRED if kind == "setup" else (400, {"error": "invalid_grant"})
    with subprocess.Popen([caisson.BINARY, "login", "--store", "--source", sso.name, cluster.url(1)], text=True,
                          stderr=subprocess.PIPE, env={"HOME": str(tmp_path), "BROWSER": "/bin/true"}) as login:
        try:
            first = request(read_until(login, r"open\n  (http\S+)\n"))
            state = urllib.parse.parse_qs(first.headers["Location"])["state"][0]
            second = request(f"{cluster.url(1)}{ACCESS}/callback?state={state}&{back}",
                             headers={"Cookie": first.headers["Set-Cookie"].partition(";")[0]})
            told = [request(second.headers["Location"]).body.decode(), login.communicate(timeout=60)[1]]
        finally:
            login.kill()
    assert login.returncode == 1
    told += [command(cluster, tmp_path, "doctor").text, cluster.log(1)]
    assert all("E77" in text and SECRET not in text and "Trace" not in text for text in told), told
    metrics = cluster.call(1, "/metrics").body.decode()
    assert f'caisson_source_failures_total{{source="{sso.name}",kind="{kind}"}} 1' in metrics
    assert sso.log_in(sso.tokens()).status == 201
    assert [failure["is_over"] for failure in cluster.call(1, f"{ACCESS}/failures").json()["failures"]] == [True]


def test_access_test_finds_what_a_login_would(sso, cluster, tmp_path):
    def expect(code, words, **claims):
        (tmp_path / "token").write_text(sso.tokens(**claims)[1]["id_token"] + "\n")
        done = command(cluster, tmp_path, "issuer", "test", sso.name,
                       *(("--token-file", tmp_path / "token") if claims else ()))
        assert done.code == code and words in done.text, done

    sso.answers["/token"] = EXPIRED
    expect(1, "E77")
    assert "E77" in command(cluster, tmp_path, "doctor").text, "before anybody has tried"
    sso.answers["/token"] = (400, {"error": "invalid_grant"})
    expect(0, "claims were not tested")
    expect(0, "name in Caisson is ann", preferred_username="Ann")
    assert cluster.call(1, "/api/v1/users/ann").status == 404
    expect(1, "belongs to another", preferred_username="admin")
    expect(1, "no groups claim", groups=None)
    expect(1, "another service", aud="other")
    sso.map()
    expect(1, "no group is mapped")
    sso.put(device_client_id="tv")
    expect(1, "invalid_grant")
    sso.answers["/authorization"] = (400, {})
    expect(1, "redirect URIs")
    sso.answers["/keys"] = (404, {})
    expect(1, "keys cannot be fetched")


def test_a_device_with_pkce_and_a_key_by_sign_on(sso, cluster, tmp_path):
    challenges, tokens = [], sso.tokens()

    def codes(_, form):
        challenges.append(form.get("code_challenge"))
        return (200, {**CODES, "interval": 1}) if challenges[-1] else (400, {"error": "invalid_request"})

    def redeem(_, form):
        is_right = encoded(hashlib.sha256(form["code_verifier"].encode()).digest()) == challenges[-1]
        return tokens if is_right else (400, {"error": "invalid_grant"})

    sso.answers["/device_authorization"] = codes
    env = {"HOME": str(tmp_path), "CAISSON_URL": cluster.url(1), "CAISSON_USER": sso.name,
           "CAISSON_PASSWORD": sso.log_in(redeem).json()["password"]}
    refused, made = (subprocess.run([caisson.BINARY, "key", "create", "build", "--limit", "pull:a", *more], env=env,
                                    capture_output=True, text=True, timeout=60, check=False)
                     for more in ((), ("--source", sso.name)))
    assert refused.returncode != 0 and f"add --source {sso.name} " in refused.stderr, refused
    assert made.returncode == 0 and cluster.call(1, "/v2/", auth=(sso.name, made.stdout.strip())).status == 200, made
    assert "pull" in command(cluster, tmp_path, "key", "show", f"{sso.name}@build").text
    del env["CAISSON_USER"], env["CAISSON_PASSWORD"]
    too_long, made = (subprocess.run([caisson.BINARY, "key", "create", "new", "--source", sso.name, "--for", life],
                                     env=env, capture_output=True, text=True, timeout=60, check=False)
                      for life in ("31d", "30d"))
    assert too_long.returncode == 64 and "at most 30d" in too_long.stderr, too_long
    assert made.returncode == 0 and f"{sso.name}@new for the user {sso.name}" in made.stderr, made


def test_refusals_give_what_the_remedy_needs(sso):
    sso.who(sso.tokens())
    assert f"--issuer {sso.name} --id anew" in sso.log_in(sso.tokens(sub="anew")).error()[1]
    assert "'HS256'" in sso.log_in((200, {"id_token": sso.signer.token(sso.claims(), alg="HS256")})).error()[1]


@pytest.mark.slow
def test_an_outage_is_not_taken_for_leaving(sso, cluster, tmp_path):
    names = [f"{sso.name}{letter}" for letter in "abc"]
    refusal, answers, asked = (400, {"error": "invalid_grant"}), {}, []

    def refresh(_, form):
        asked.append(form.get("refresh_token"))
        return answers.get(asked[-1], answers.get("others", refusal))

    def enter(name, token):
        answers[token] = (200, {"access_token": "a"})
        tokens = {**sso.tokens(sub=name, preferred_username=name)[1], "refresh_token": token}
        made = sso.log_in(lambda *sent: (200, tokens) if "device_code" in sent[1] else refresh(*sent))
        return name, made.json()["password"]

    def after_a_pass():
        """Returns who has access, and the problem of `issuer test`. New settings start a pass."""
        for _ in range(2):  # The second pass begins when the first has ended.
            asked.clear()
            sso.put(recheck="1h")
            caisson.wait_until(lambda: names[0] in asked, 30, "a recheck")
        trial = cluster.call(1, f"/api/v1/issuers/{sso.name}/test", "POST", {}).json()
        return [cluster.call(1, "/v2/", auth=key).status == 200 for key in keys], trial.get("problem", "")

    keys = [enter(name, name) for name in names]
    answers.clear()
    answers["others"] = (403, {"error": "access_denied", "error_description": "Realm not enabled"})
    access, problem = after_a_pass()
    assert all(access) and "Realm not enabled" in problem

    answers.clear()  # It has lost its sessions. The others stay when somebody logs in again.
    access, problem = after_a_pass()
    assert all(access) and "unconfirmed: 3" in problem
    answers["others"] = (403, {"error": "access_denied", "error_description": "Realm not enabled"})
    problem = cluster.call(1, f"/api/v1/issuers/{sso.name}/test", "POST", {}).json()["problem"]
    assert "Realm not enabled" in problem and "unconfirmed: 3" in problem
    answers.clear()
    enter(names[1], "new")
    answers[names[2]] = answers["new"]
    access, problem = after_a_pass()
    assert all(access) and f"unconfirmed: 1 ({names[0]})" in problem
    assert "looks like an outage" in command(cluster, tmp_path, "doctor").text

    del answers[names[2]]  # One person leaves.
    sso.put(recheck="1h")
    caisson.wait_until(lambda: cluster.call(1, "/v2/", auth=keys[2]).status == 401, 30, "the end of access")
    assert [cluster.call(1, "/v2/", auth=key).status for key in keys[:2]] == [200, 200]
    sso.put(recheck="1s", lapse="2s")
    caisson.wait_until(lambda: cluster.call(1, "/v2/", auth=keys[0]).status == 401, 30, "the lapse")
