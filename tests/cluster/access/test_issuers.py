"""Jobs log in with the token of their issuer: which tokens are accepted, for how long, and by which rule."""
import base64
import contextlib
import datetime
import json
import time

import pytest

import issuer as issuers
from accounts import may_push
from caisson import MANIFEST, digest_of
from command import admin_env
from leads import Team, bindings
from pipelines import new_pipeline
from sign_on import CALLBACK, sign_in, started
from tokens import Issuer, Key, encoded

RULE = ("--claim", "repository_id=456", "--claim", "repository_owner_id=123")


@pytest.fixture(name="trusting", scope="module")
def _trusting(binary):
    from caisson import Cluster
    cluster = Cluster(extra="access_networks: [127.0.0.0/8]\n")
    yield cluster
    cluster.close()


@pytest.fixture(name="issuer", scope="module")
def _issuer(trusting, binary, tmp_path_factory):
    place = tmp_path_factory.mktemp("keys")
    issuer = Issuer([Key(place, "one"), Key(place, "two", "ES256"), Key(place, "three", "PS256")])
    issuer.place = place
    put = trusting.call(1, "/api/v1/issuers/github", "PUT", {"url": issuer.url, "client_id": "caisson"})
    assert put.status == 200 and put.json()["keys"] == 3 and "problem" not in put.json(), put
    rule = {"issuer": "github", "claims": {"repository_id": "456", "repository_owner_id": "123"},
            "bindings": [{"repositories": "dev/**", "actions": ["pull", "push"]}]}
    put = trusting.call(2, "/api/v1/trust/web-ci", "PUT", rule)
    assert put.status == 204, put
    yield issuer
    issuer.close()


def exchange(cluster, node, token, query=""):
    return cluster.call(node, "/api/v1/access/exchange" + query, "POST", b"", auth=None,
                        headers={"Authorization": f"Bearer {token}"})


def test_a_token_becomes_a_login_everywhere(trusting, issuer):
    for key in issuer.keys:
        token = key.token(issuer.claims())
        answer = exchange(trusting, 3, token)
        assert answer.status == 200, answer
        login = (answer.json()["username"], answer.json()["password"])
        assert login[0] == "web-ci"
        trusting.push_image(1, "dev/app", key.kid, key.kid, login)
        # The token also works as a password, with any name.
        for node in (1, 2, 3):
            for auth in (login, ("anybody", token)):
                assert trusting.call(node, "/v2/dev/app/tags/list", auth=auth).status == 200
                assert trusting.call(node, "/v2/prod/app/tags/list", auth=auth).status == 403
                assert trusting.call(node, "/token?scope=repository:dev/app:push", auth=auth).status == 200
        for name, password in (login, ("anybody", token)):  # Keys that they create would outlast them.
            session = trusting.call(1, "/api/v1/session", "POST", {"name": name, "password": password}, auth=None)
            assert session.status == 403 and "Set-Cookie" not in session.headers, session
            key = trusting.call(1, "/api/v1/access/keys", "POST", {"name": "more"}, auth=(name, password))
            assert key.status >= 400, key
            granted = trusting.call(1, "/token?offline_token=true", auth=(name, password)).json()
            assert "refresh_token" not in granted, granted
    again = exchange(trusting, 1, login[1])
    assert again.status == 403, "a key would renew itself for ever"
    assert exchange(trusting, 1, token, "?hours=7").status == 400
    ends = datetime.datetime.fromisoformat(exchange(trusting, 1, token, "?hours=6").json()["expires"])
    left = ends - datetime.datetime.now(datetime.timezone.utc)
    assert left <= datetime.timedelta(hours=1, minutes=1), "the rule has the last word"


def test_a_job_leads_the_team_on_which_its_rule_has_admin(trusting, issuer):
    team, ids = Team(trusting), {"repository_id": "789", "repository_owner_id": "123"}
    rule = {"issuer": "github", "claims": ids, "bindings": bindings("admin", team.pattern)}
    assert trusting.call(1, f"/api/v1/trust/{team.name}-gitops", "PUT", rule).status == 204
    token = issuer.keys[0].token(issuer.claims(**ids))
    exchanged = exchange(trusting, 1, token).json()
    for name, job in (("ci", (exchanged["username"], exchanged["password"])), ("cd", ("anybody", token))):
        robot = team.new_robot(job, name)
        shown = trusting.call(1, f"/api/v1/robots/{robot[0]}", auth=job).json()
        assert (shown["owner"], shown["keys"][0]["receiver"]) == (team.pattern, f"{team.name}-gitops")
        team.push(name, robot)
        for group, pattern in ((f"{team.name}-wide", "dev/**"), (f"{team.name}-leads", team.pattern)):
            refused = trusting.call(1, f"/api/v1/groups/{group}", "PUT", {"bindings": bindings("pull", pattern)},
                                    auth=job)
            assert refused.status == 403, refused
    assert trusting.call(1, f"/api/v1/trust/{team.name}-gitops", "DELETE").status < 300
    assert not may_push(trusting, 1, robot, team.dev), "the key ends with its receiver"


def test_one_thing_wrong_at_a_time(trusting, issuer, tmp_path):
    key, now = issuer.keys[0], int(time.time())
    good = issuer.claims()
    foreign = Key(tmp_path, "one")
    head, body, signature = key.token(good).split(".")
    tokens = {
        "no audience": key.token(issuer.claims(aud=None)),
        "another audience": key.token(issuer.claims(aud="https://github.com/org")),
        "two audiences": key.token(issuer.claims(aud=["caisson", "other"])),
        "no end": key.token(issuer.claims(exp=None)),
        "ended": key.token(issuer.claims(iat=now - 600, nbf=now - 600, exp=now - 61)),
        "not yet": key.token(issuer.claims(nbf=now + 120)),
        "another issuer": key.token(issuer.claims(iss=issuer.url + "/")),
        "a foreign key": foreign.token(good),
        "another algorithm": key.token(good, alg="PS256"),
        "a critical extension": key.token(good, crit=["b64"]),
        "no signature": f"{encoded({'alg': 'none', 'kid': 'one'})}.{body}.",
        "changed": f"{head}.{encoded(issuer.claims(ref='refs/heads/other'))}.{signature}",
        "another repository": key.token(issuer.claims(repository_id="4567")),
        "another owner": key.token(issuer.claims(repository_owner_id="124")),
        "too long": key.token(issuer.claims(more="x" * 180 * 1024)),
    }
    for wrong, token in tokens.items():
        assert exchange(trusting, 2, token).status == 401, wrong
        assert trusting.call(2, "/v2/", auth=("job", token)).status == 401, wrong
    assert "expired" in trusting.call(2, "/v2/", auth=("job", tokens["ended"])).error()[1]
    assert "is wrong" in trusting.call(2, "/v2/", auth=("job", tokens["another issuer"])).error()[1]
    assert exchange(trusting, 2, key.token(good)).status == 200


def test_ids_outlive_names(trusting, issuer):
    """Both formats of GitHub's sub, and a repository that was renamed."""
    for claims in ({"sub": "repo:org@123/app@456:ref:refs/heads/main"},
                   {"sub": "repo:org/new:ref:refs/heads/main", "repository": "org/new"}):
        assert exchange(trusting, 1, issuer.keys[0].token(issuer.claims(**claims))).status == 200


def test_keys_rotate(trusting, issuer):
    """A new key is accepted at once, even just after a fetch, but unknown ones cause only a few requests."""
    for name in ("new", "newer"):
        new = Key(issuer.place, name)
        issuer.keys.append(new)
        assert [exchange(trusting, node, new.token(issuer.claims())).status for node in (1, 3)] == [200, 200]
    before, begun = issuer.asked, time.monotonic()
    refusals = [trusting.call(1, "/v2/", auth=("job", new.token(issuer.claims(), kid=f"random-{number}")))
                for number in range(8)]
    assert issuer.asked - before <= 5 + (time.monotonic() - begun) / 10, "each unknown key caused a fetch"
    assert all(refusal.status == 401 and "known key" in refusal.error()[1] for refusal in refusals), refusals
    assert any("try again in 10 seconds" in refusal.error()[1] for refusal in refusals)


@pytest.mark.parametrize("path", ("/keys", "/.well-known/openid-configuration"))
def test_a_fetch_of_keys_survives_one_error_and_quotes_the_next(fresh_cluster, tmp_path, path):
    cluster = fresh_cluster(nodes=1, extra="access_networks: [127.0.0.0/8]\n")
    with contextlib.closing(Issuer([Key(tmp_path, "first", "ES256")])) as own:
        def put():
            return cluster.call(1, "/api/v1/issuers/own", "PUT", {"url": own.url, "client_id": "caisson"}).json()

        def fail_once(*_):
            del own.answers[path]
            return 503, {}

        own.answers[path] = fail_once
        assert put()["keys"] == 1 and not own.answers
        own.answers[path] = 503, {"message": "down for repairs"}
        assert "503: down for repairs" in put()["problem"]


def test_outdated_keys_from_a_file_are_explained(trusting, issuer, run, tmp_path):
    old, new = Key(tmp_path, "week-1", "ES256"), Key(tmp_path, "week-2", "ES256")
    url, env = "https://cluster.example", admin_env(trusting, 1)
    settings = {"url": url, "audience": "caisson", "jwks": {"keys": [old.public()]}}
    assert trusting.call(1, "/api/v1/issuers/pinned", "PUT", settings).status == 200
    token = new.token(issuer.claims(iss=url))
    (tmp_path / "token").write_text(token)
    for refusal in (trusting.call(2, "/v2/", auth=("job", token)), exchange(trusting, 2, token)):
        assert refusal.status == 401 and "issuer pinned got from --jwks-file" in refusal.error()[1], refusal
    foreign = new.token(issuer.claims(iss=url, aud="another service"))
    assert "is wrong" in trusting.call(2, "/v2/", auth=("job", foreign)).error()[1]
    for command, text in ((("trust", "test", str(tmp_path / "token")), "got from --jwks-file"),
                          (("doctor",), "got from --jwks-file"), (("issuer", "test", "pinned"), "from --jwks-file")):
        done = run(*command, env=env)
        assert text in " ".join((done.stdout + done.stderr).split()), done
    assert trusting.call(1, "/api/v1/issuers/pinned", "DELETE").status == 204


def test_issuers_of_one_name_have_their_own_rules(trusting, issuer, tmp_path):
    """Many Kubernetes clusters have the same issuer URL, so the keys distinguish them."""
    url = "https://kubernetes.default.svc.cluster.local"
    keys = {name: Key(tmp_path, name, "ES256") for name in ("cluster-a", "cluster-b")}
    subject = "system:serviceaccount:shop:web"
    for name, key in keys.items():
        put = trusting.call(1, f"/api/v1/issuers/{name}", "PUT",
                            {"url": url, "preset": "kubernetes", "audience": "caisson",
                             "jwks": {"keys": [key.public()]}})
        assert put.status == 200 and put.json()["keys"] == 1, put
    rule = {"issuer": "cluster-a", "claims": {"sub": subject}, "bindings": []}
    assert trusting.call(1, "/api/v1/trust/pods", "PUT", rule).status == 204
    tokens = [key.token(issuer.claims(iss=url, sub=subject)) for key in keys.values()]
    assert [exchange(trusting, 3, token).status for token in tokens] == [200, 401]
    removed = trusting.call(1, "/api/v1/issuers/cluster-a", "DELETE")
    assert removed.status == 409 and "pods" in removed.error()[1], removed
    assert trusting.call(1, "/api/v1/trust/pods", "DELETE").status == 204
    assert exchange(trusting, 3, tokens[0]).status == 401
    for name in keys:
        assert trusting.call(1, f"/api/v1/issuers/{name}", "DELETE").status == 204


def test_rules_that_let_strangers_in_are_refused(trusting, issuer, run):
    assert issuer.keys
    env = admin_env(trusting, 2)
    for claims, danger in ((("repository=org/app",), "other users of"),
                           (("repository_owner_id=123", "repository=org/*"), "would admit anyone"),
                           (("ref=refs/heads/main",), "other users of")):
        options = [text for claim in claims for text in ("--claim", claim)]
        refused = run("trust", "create", "loose", "--issuer", "github", *options, env=env)
        assert refused.returncode == 64 and danger in refused.stderr, refused
    assert "loose" not in run("trust", "list", env=env).stdout
    taken = run("trust", "create", "admin", "--issuer", "github", *RULE, env=env)
    assert taken.returncode == 4 and "already" in taken.stderr, taken


def test_trust_test_says_which_and_why(trusting, issuer, run, tmp_path):
    env = admin_env(trusting, 3)
    added = run("trust", "create", "web-tags", "--issuer", "github", *RULE, "--claim", "ref=refs/tags/*", env=env)
    assert added.returncode == 0, added
    (tmp_path / "token").write_text(issuer.keys[0].token(issuer.claims()) + "\n")
    told = run("trust", "test", tmp_path / "token", env=env)
    assert told.returncode == 0 and "web-ci: matches" in told.stdout, told
    assert "web-tags: does not match: ref is 'refs/heads/main'" in told.stdout, told
    (tmp_path / "token").write_text(issuer.keys[0].token(issuer.claims(ref="refs/tags/v1")))
    told = run("trust", "test", tmp_path / "token", "-o", "json", env=env)
    assert json.loads(told.stdout)["rule"] == "web-tags", "the rule with most claims counts"
    (tmp_path / "token").write_text(issuer.keys[0].token(issuer.claims(repository_id="1")))
    told = run("trust", "test", tmp_path / "token", env=env)
    assert told.returncode == 2 and "refused" in told.stdout, told
    assert run("trust", "delete", "web-tags", env=env).returncode == 0


def test_an_issuer_that_is_not_what_it_says(trusting, issuer, run):
    """A wrong name, a wrong address or a missing answer is reported when it is set."""
    with_slash = Issuer([])
    env = admin_env(trusting, 1)
    try:
        put = run("issuer", "create", "slash", "--url", with_slash.url + "/", "--client-id", "caisson", env=env)
        assert put.returncode == 1 and "identifies itself as" in put.stderr, put
        put = run("issuer", "create", "empty", "--url", with_slash.url, "--client-id", "caisson", env=env)
        assert put.returncode == 1 and "no usable key" in put.stderr, put
        answer = exchange(trusting, 1, issuer.keys[0].token(issuer.claims(iss=with_slash.url)))
        assert answer.status == 503 and "empty" in answer.error()[1], "401 would make people try again"
        own = f"http://127.0.0.1:{trusting.base_port + 1}"
        put = run("issuer", "create", "own", "--url", own, "--client-id", "caisson", env=env)
        assert put.returncode == 1 and "port of this cluster" in put.stderr, put
    finally:
        with_slash.close()
    assert "slash" in run("issuer", "list", env=env).stdout
    for name in ("slash", "empty", "own"):
        assert run("issuer", "delete", name, env=env).returncode == 0


def test_a_job_logs_docker_in(trusting, issuer, run, tmp_path):
    """Without a password, and without a credential helper."""
    address = trusting.url(2).removeprefix("http://")
    plain = {"PATH": "/usr/bin:/bin", "HOME": str(tmp_path), "DOCKER_CONFIG": str(tmp_path)}
    given = {**plain, "CAISSON_ID_TOKEN": issuer.keys[0].token(issuer.claims())}
    done = run("login", "--ci", address, env=given)
    assert done.returncode == 0 and "as web-ci" in done.stdout, done
    stored = json.loads((tmp_path / "config.json").read_text())["auths"][address]["auth"]
    login = tuple(base64.b64decode(stored).decode().split(":", 1))
    assert trusting.call(3, "/v2/dev/app/tags/list", auth=login).status in (200, 404)
    refused = run("login", "--ci", address, env=plain)
    assert refused.returncode == 1 and "CAISSON_ID_TOKEN" in refused.stderr, refused


def test_what_a_job_pushes_says_so(trusting, issuer, run):
    """With its token, with a key, and with the token that docker gets for a key."""
    token = issuer.keys[0].token(issuer.claims())
    key = exchange(trusting, 1, token).json()["password"]
    scope = trusting.call(2, "/token?scope=repository:dev/from:pull,push&offline_token=true", auth=("x", key)).json()
    assert "refresh_token" not in scope, "it would outlast the job"
    for method, path in (("POST", "access/keys"), ("POST", "session"), ("PUT", "users/web-ci/password")):
        made = trusting.call(2, f"/api/v1/{path}", method, {"name": "web-ci", "password": key}, auth=("x", key))
        assert made.status == 403, (path, made)
    bearer = {"Authorization": f"Bearer {scope['token']}"}
    wanted = {"issuer": "github", "rule": "web-ci", "repository": "org/app", "repository_id": "456", "run": "789",
              "commit": "c" * 40, "ref": "refs/heads/main"}
    digests = [trusting.push_image(node, "dev/from", f"v{node}", f"from {node}", ("x", password))
               for node, password in ((1, token), (2, key))]
    config, layer, manifest = trusting.image("from 3")
    for blob in (config, layer):
        trusting.push_blob(3, "dev/from", blob, ("x", key))
    put = trusting.call(3, "/v2/dev/from/manifests/v3", "PUT", manifest, {"Content-Type": MANIFEST, **bearer}, None)
    assert put.status == 201, put
    for digest in (*digests, digest_of(manifest)):
        assert trusting.call(1, f"/api/v1/digests/{digest}").json()["origins"] == [wanted]
    by_hand = trusting.push_image(1, "dev/from", "hand", "by hand")
    assert trusting.call(2, f"/api/v1/digests/{by_hand}").json()["origins"] == []
    told = run("image", "show", digests[0], env=admin_env(trusting, 3))
    assert "pushed by a job of github, from org/app, ref refs/heads/main" in told.stdout, told
    assert trusting.call(2, "/v2/dev/from/manifests/v1", "DELETE", auth=("x", key)).status == 202
    entries = trusting.call(2, "/api/v1/audit/entries?object=dev/from:v1&action=tag.removed").json()["entries"]
    assert [entry["origin"] for entry in entries] == [wanted]


def test_what_a_job_sets_says_so(trusting, issuer):
    rule = {"issuer": "github", "claims": {"repository_id": "457", "repository_owner_id": "123"},
            "bindings": [{"repositories": "**", "actions": ["admin"]}]}
    assert trusting.call(1, "/api/v1/trust/settings-ci", "PUT", rule).status == 204
    job = ("x", issuer.keys[0].token(issuer.claims(repository_id="457")))
    settings = {"settings": {"quotas": [{"repositories": "by-job/**", "max_tags": 5}]}}
    for method, path, body in (("PUT", "remotes/by-job", {"upstream": "https://127.0.0.1:1", "offline": True}),
                               ("PUT", "virtuals/all-by-job", {"members": ["by-job"]}),
                               ("PUT", "groups/by-job", {"members": []}),
                               ("DELETE", "groups/by-job", None),
                               ("DELETE", "virtuals/all-by-job", None),
                               ("DELETE", "remotes/by-job", None)):
        answer = trusting.call(2, f"/api/v1/{path}", method, body, auth=job)
        assert answer.status in (200, 204), (path, answer)
    settings["revision"] = trusting.call(2, "/api/v1/config", "POST", settings, auth=job).json()["revision"]
    assert trusting.call(2, "/api/v1/config", "POST", settings, auth=job).status == 200
    entries = trusting.call(1, "/api/v1/audit/entries?actor=settings-ci").json()["entries"]
    assert {entry["action"].split(".")[0] for entry in entries} >= {"remote", "virtual", "group", "quota"}, entries
    assert [entry for entry in entries if (entry["origin"] or {}).get("rule") != "settings-ci"] == []
    assert trusting.call(1, "/api/v1/trust/settings-ci", "DELETE").status == 204


@pytest.mark.long
def test_what_a_job_decides_says_so(trusting, issuer):
    name = new_pipeline(trusting, [{"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": "admin"}]}])
    rule = {"issuer": "github", "claims": {"repository_id": "458", "repository_owner_id": "123"},
            "bindings": [{"repositories": "**", "actions": ["admin"]}]}
    assert trusting.call(1, "/api/v1/trust/release-ci", "PUT", rule).status == 204
    job = ("x", issuer.keys[0].token(issuer.claims(repository_id="458")))
    trusting.push_image(1, f"dev/{name}/web", "1.0", name)
    for source, to, wait, status in (("dev", "test", 20, 200), ("test", "prod", 0, 202)):
        body = {"pipeline": name, "to": to, "wait": wait, "items": [{"repo": f"{source}/{name}/web", "tag": "1.0"}]}
        asked = trusting.call(1, "/api/v1/promotions", "POST", body, auth=job)
        assert asked.status == status, asked
    assert trusting.call(1, asked.headers["Location"] + "/cancel", "POST", {"reason": "no"}, auth=job).status == 200
    entries = trusting.call(1, "/api/v1/audit/entries?actor=release-ci").json()["entries"]
    assert any(entry["action"].startswith("promotion.cancel") for entry in entries), entries
    assert [entry for entry in entries if (entry["origin"] or {}).get("rule") != "release-ci"] == []
    assert trusting.call(1, "/api/v1/trust/release-ci", "DELETE").status == 204


@pytest.mark.long
def test_a_real_issuer(trusting):
    with started(issuers.Issuer, [CALLBACK]) as real:
        put = trusting.call(1, "/api/v1/issuers/real", "PUT", {"url": real.url, "client_id": real.client})
        assert put.status == 200 and put.json()["keys"] == 3, put
        rule = {"issuer": "real", "claims": {"sub": "alice"}, "bindings": []}
        assert trusting.call(1, "/api/v1/trust/alices", "PUT", rule).status == 204
        old, other = (sign_in(real, person)[0]["id_token"] for person in ("alice", "bob"))
        assert [exchange(trusting, 3, token).status for token in (old, other)] == [200, 401]
        real.stop()  # It has new keys afterwards.
        real.start()
        assert exchange(trusting, 2, sign_in(real, "alice")[0]["id_token"]).status == 200
        assert exchange(trusting, 3, old).status == 401, "its key was withdrawn"
    for path in ("trust/alices", "issuers/real"):
        assert trusting.call(1, f"/api/v1/{path}", "DELETE").status == 204


def test_a_key_names_the_person_behind_the_job(trusting, issuer, run):
    env = admin_env(trusting, 1)
    assert trusting.call(1, "/api/v1/users/issuers-ann", "PUT", {"password": "a long password"}).status == 201
    linked = run("user", "link", "issuers-ann", "--issuer", "github", "--id", "583231", env=env)
    assert linked.returncode == 0, linked
    added = run("trust", "create", "by-person", "--issuer", "github", *RULE, "--claim", "ref=refs/heads/people",
                env=env)
    assert added.returncode == 0 and "caisson user link USER --issuer github --id ID" in added.stderr, added
    for actor, person in (("583231", "issuers-ann"), ("1", None)):
        key = exchange(trusting, 2, issuer.keys[0].token(issuer.claims(ref="refs/heads/people", actor_id=actor))).json()
        claims = key["password"].split(".")[1]
        job = json.loads(base64.urlsafe_b64decode(claims + "=" * (-len(claims) % 4)))["job"]
        assert (key["username"], job.get("person")) == ("by-person", person)
        assert job["starter_id"] == actor
        assert (job["repository_id"], job["run"], job["commit"]) == ("456", "789", "c" * 40)


def test_an_event_of_outsiders_needs_a_rule_that_names_it(trusting, issuer, run):
    def log_in(event):
        return exchange(trusting, 1, issuer.keys[0].token(issuer.claims(event_name=event)))

    env = admin_env(trusting, 1)
    refused = log_in("pull_request_target")
    assert log_in("push").status == 200 and refused.status == 401, refused
    added = run("trust", "create", "previews", "--issuer", "github", *RULE, "--claim", "event_name=pull_request_target",
                env=env)
    assert added.returncode == 0, added
    assert log_in("pull_request_target").json()["username"] == "previews"
    assert log_in("issue_comment").status == 401
    assert run("trust", "delete", "previews", "--yes", env=env).returncode == 0


@pytest.mark.slow
def test_a_token_as_a_password_waits_for_the_issuers_new_key(fresh_cluster, tmp_path):
    cluster = fresh_cluster(extra="access_networks: [127.0.0.0/8]\n")
    with contextlib.closing(Issuer([Key(tmp_path, "old", "ES256")])) as issuer:
        assert cluster.call(1, "/api/v1/issuers/ci", "PUT", {"url": issuer.url, "client_id": "caisson"}).status == 200
        rule = {"issuer": "ci", "claims": {"repository_id": "456", "repository_owner_id": "123"},
                "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]}
        assert cluster.call(1, "/api/v1/trust/web-ci", "PUT", rule).status == 204
        cluster.wait_same_state()
        key = Key(tmp_path, "new", "ES256")
        login = ("web-ci", key.token(issuer.claims()))
        # Two nodes, because each asks the issuer only once a minute.
        assert cluster.call(2, "/v2/", auth=login).status == 401
        issuer.keys.append(key)
        assert cluster.call(3, "/v2/dev/none/tags/list", auth=login).status == 404
        assert cluster.call(3, "/v2/prod/none/tags/list", auth=login).status == 403
