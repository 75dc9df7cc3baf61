"""Every kind of credential ends with the steps of docs/access/runbooks.md, which these tests run as printed."""
import contextlib
import hashlib
import re
import secrets
import subprocess
import urllib.parse

import pytest

import caisson
import command
import ldap_logins
import manual
import slapd
from accounts import begin_session, grant, new_user
from api import change, get_json
from membership import Joining
from restores import _restored  # noqa: F401 (a fixture)
from scan_worker import ScanWorker
from sign_on import ACCESS, started
from tokens import Issuer, Key, encoded

PAGE = caisson.ROOT / "docs/access/runbooks.md"
ALICE = ("alice", "a long password of alice")
BOB = ("bob", "a long password of bob")
ADMIN = [{"repositories": "**", "actions": ["admin"]}]
SECRET_NAME = re.compile(r"(^|_)(token|key|password|secret|cookie)$")
# The operations that may_issue() finds, but that issue no credential of a kind of its own.
NO_CREDENTIALS = {
    "getRoot", "getHealth", "getReadiness", "getCommandLine", "getAcmeChallenge", "getMetrics", "getOpenapi",
    "getManual", "getManualFile", "getCluster", "getMemberProof", "listSignOnSources", "endSession", "listSites",
    "getSite", "getCaCertificate",
    "answerGate",  # Its token depends on a file in webhook_secrets, which the operator replaces.
    # These return a public key, the key of an object in the bucket, or only the name of a secret.
    "getSigningKey", "listSigningKeys", "getScanner", "getScanners", "getProof", "listProofs", "getBucket", "putBucket",
    "getBucketRun", "pruneBucket", "takeBucketOver", "verifyBucket", "getBlob", "getDigest", "getLost", "getWebhook",
    "listWebhooks", "putWebhook", "resendWebhook", "prepareSigningKey", "rotateSigningKey",
}
KINDS = {}  # By the operation that issues them: functions that obtain credentials at a cluster.


def issued_by(*operations):
    """Registers a function that takes a cluster and the World. It yields the name of each credential, and a function
    that tells whether another cluster accepts it."""
    def register(obtain):
        KINDS.update(dict.fromkeys(operations, obtain))
        return obtain
    return register


def logs_in(auth=None, headers=None):
    path = "/api/v1/session" if headers and "Cookie" in headers else "/v2/"
    return lambda real: accepts(real.call(1, path, auth=auth, headers=headers))


def accepts(answer):
    assert answer.status in (200, 201, 400, 401, 403, 404), answer
    return answer.status < 400


def post(cluster, path, body, auth=None):
    return change(cluster, "POST", f"/api/v1/{path}", body, auth=auth).json()


class World:
    """A cluster with administrators who are local (alice and bob), from a directory, and from an issuer (uma)."""

    def __init__(self, cluster, directory, issuer):
        self.issuer, self.is_uma_disabled = issuer, False
        issuer.document = {name: f"{issuer.url}/{name}" for name in
                           ("authorization_endpoint", "device_authorization_endpoint", "token_endpoint")}
        issuer.answers = {
            "/device_authorization_endpoint": (200, {"device_code": "d", "user_code": "u", "verification_uri": "v"}),
            "/token_endpoint": self.give_tokens}
        caisson.wait_until(lambda: get_json(cluster, 1, "cluster/ca")["rotates_keys"], 30, "the level is reached")
        for name, _ in (ALICE, BOB):
            new_user(cluster, name, ["admin"], "**")
        self.dora = ldap_logins.add_developer(directory, "dora")
        ldap_logins.put_directory(cluster, "corp", directory)
        change(cluster, "PUT", "/api/v1/issuers/sso", {"url": issuer.url, "client_id": "caisson", "client_secret": "s"})
        change(cluster, "PUT", "/api/v1/groups/admins",
               {"bindings": ADMIN, "outside": ["sso:admins", f"corp:cn=developers,{slapd.GROUPS}"]})
        change(cluster, "PUT", "/api/v1/trust/job", {"issuer": "sso", "claims": {"repository_id": "456"},
                                                     "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]})
        change(cluster, "PUT", "/api/v1/robots/ci", {"person": "alice", "bindings": []}, auth=ALICE)

    def give_tokens(self, _, form):
        """The tests send the nonce as the code."""
        if self.is_uma_disabled:
            return 400, {"error": "access_denied"}
        claims = self.issuer.claims(sub="7", repository_id=None, preferred_username="uma", groups=["admins"],
                                    nonce=form.get("code"))
        return 200, {"id_token": self.issuer.keys[0].token(claims), "access_token": "a"}


def obtain_all(cluster, world):
    return {name: is_accepted for obtain in dict.fromkeys(KINDS.values())
            for name, is_accepted in obtain(cluster, world)}


def accepted(cluster, credentials):
    return {name for name, is_accepted in credentials.items() if is_accepted(cluster)}


# The steps do not change bob's password, so only the new keys of the cluster can end his logins.

@issued_by("beginSession")
def sessions(cluster, world):
    for login in (BOB, world.dora):
        yield f"session of {login[0]}", logs_in(headers=begin_session(cluster, login)[0])


@issued_by("getToken", "postToken")
def tokens(cluster, _):
    given = change(cluster, "GET", "/token?offline_token=true", auth=BOB).json()
    form = urllib.parse.urlencode({"grant_type": "refresh_token", "refresh_token": given["refresh_token"]})
    yield "bearer token", logs_in(headers={"Authorization": f"Bearer {given['token']}"})
    yield "refresh token", lambda real: accepts(real.call(
        1, "/token", "POST", form, {"Content-Type": "application/x-www-form-urlencoded"}, None))


@issued_by("createKey")
def personal_key(cluster, _):
    made = post(cluster, "access/keys", {"name": secrets.token_hex(4)}, BOB)
    yield "personal key", logs_in((made["username"], made["password"]))


@issued_by("putRobot", "rotateRobotKey")
def robot_key(cluster, _):
    yield "robot key", logs_in(("ci", post(cluster, "robots/ci/keys", {}, ALICE)["key"]))


@issued_by("exchangeToken")
def job_key(cluster, world):
    token = world.issuer.keys[0].token(world.issuer.claims())
    made = change(cluster, "POST", f"{ACCESS}/exchange", b"", auth=None, headers={"Authorization": f"Bearer {token}"})
    yield "job key", logs_in((made.json()["username"], made.json()["password"]))


@issued_by("createJoinToken")
def join_token(cluster, _):
    made = post(cluster, "join-tokens", {}, BOB)
    yield "join token", lambda real: made["id"] in [one["id"] for one in get_json(real, 1, "join-tokens")["tokens"]]


@issued_by("postScansNext")
def scan_key(cluster, _):
    name = "s" + secrets.token_hex(4)
    worker = ScanWorker(cluster, f"{name}/*", name=name)
    digest = cluster.push_image(1, f"{name}/web", "1", name)
    header = {"Authorization": f"Bearer {caisson.wait_until(worker.next, 30, 'there is a job')[0]['key']}"}
    yield "scan key", lambda real: accepts(
        real.call(1, f"/v2/{name}/web/manifests/{digest}", headers=header, auth=None))


def query_of(answer):
    assert answer.status == 302, answer
    return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(answer.headers["Location"]).query))


def begin_sign_on(cluster, query=""):
    """Returns a function that finishes the login at a cluster."""
    begun = cluster.call(1, f"{ACCESS}/start?source=sso{query}", auth=None)
    asked, cookie = query_of(begun), {"Cookie": begun.headers["Set-Cookie"].partition(";")[0]}
    return lambda at: at.call(1, f"{ACCESS}/callback?state={asked['state']}&code={asked['nonce']}", headers=cookie,
                              auth=None)


def session_in(answer):
    cookies = (one.partition(";")[0] for one in answer.headers.get_all("Set-Cookie", []))
    return next((one for one in cookies if one.startswith("caisson=")), None)


@issued_by("startSignOn", "finishSignOn")
def browser_sign_on(cluster, _):
    finish = begin_sign_on(cluster)
    yield "session of uma", logs_in(headers={"Cookie": session_in(finish(cluster))})
    yield "sign-on cookie", lambda real: session_in(finish(real)) is not None


@issued_by("redeemSignOnCode")
def sign_on_code(cluster, _):
    finish = begin_sign_on(cluster, f"&port=9&state=s&challenge={encoded(hashlib.sha256(b'v').digest())}")
    body = {"code": query_of(finish(cluster))["code"], "verifier": "v", "name": secrets.token_hex(4)}
    yield "sign-on code", lambda real: accepts(real.call(1, f"{ACCESS}/code", "POST", body, auth=None))


@issued_by("signOnDevice")
def device_sign_on(cluster, _):
    used, device = (post(cluster, "access/device", {"source": "sso"})["device"] for _ in range(2))
    made = post(cluster, "access/device", {"device": used, "name": secrets.token_hex(4)})
    yield "key of uma", logs_in((made["username"], made["password"]))
    yield "device note", lambda real: accepts(
        real.call(1, f"{ACCESS}/device", "POST", {"device": device, "name": secrets.token_hex(4)}, auth=None))


def may_issue(document, operation):
    """Everything that works without a login may be a way to log in. So may a response with a text that is named like a
    secret."""
    def has_secret(part):
        while "$ref" in part:
            kind, name = part["$ref"].split("/")[2:]
            part = document["components"][kind][name]
        inner = [*part.get("allOf", []), *part.get("oneOf", []), *part.get("properties", {}).values(),
                 *([part["items"]] if "items" in part else []),
                 *(one["schema"] for one in part.get("content", {}).values() if "schema" in one)]
        return any(map(has_secret, inner)) or any(SECRET_NAME.search(name) and field.get("type") == "string"
                                                  for name, field in part.get("properties", {}).items())
    return operation["x-caisson-right"] == "none" or any(
        has_secret(response) for status, response in operation["responses"].items() if status.startswith("2"))


def test_every_operation_that_issues_a_credential_is_covered(fresh_cluster):
    document = get_json(fresh_cluster(nodes=1), 1, "openapi.json")
    found = {operation["operationId"] for methods in document["paths"].values()
             for method, operation in methods.items() if method != "parameters" and may_issue(document, operation)}
    new = sorted(found - KINDS.keys() - NO_CREDENTIALS)
    assert not new, f"obtain the credentials of {new} with @issued_by, or list them in NO_CREDENTIALS"
    assert found >= KINDS.keys(), "may_issue() no longer finds the known kinds"


@pytest.fixture(name="scene")
def _scene(fresh_cluster, tmp_path):
    cluster = fresh_cluster(nodes=1, extra=ldap_logins.EXTRA)
    with started(slapd.Slapd) as directory, contextlib.closing(Issuer([Key(tmp_path, "one", "ES256")])) as issuer:
        yield cluster, World(cluster, directory, issuer)


def follow(cluster, heading, tmp_path, name="alice"):
    """Runs the commands of a section, for the user with this name. It waits where the page says so."""
    section = PAGE.read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    blocks = [block[3] for block in manual.FENCE.finditer(section) if block[2] == "sh"]
    variables = command.environment(cluster, node=1)
    variables["PATH"] = f"{caisson.BINARY.parent}:{variables['PATH']}"
    (tmp_path / "new-password").write_text("another long password\n")
    (tmp_path / "own-password").write_text("the new password of the admin\n")
    assert blocks
    for block in blocks:
        if "ca forget" in block:
            caisson.wait_until(lambda: cluster.call(1, "/api/v1/dry-run/cluster/ca/former", "DELETE").status == 200,
                               60, "the node has a new certificate")
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", block.replace("alice", name)], env=variables,
                              cwd=tmp_path, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0 and "too old" not in done.stderr, done
        if "own-password" in block:
            cluster.admin = ("admin", "the new password of the admin")
            variables["CAISSON_PASSWORD"] = cluster.admin[1]


@pytest.mark.slow
def test_nothing_from_a_lost_backup_gets_in(scene, restored, tmp_path):
    cluster, world = scene
    control = obtain_all(cluster, world)
    assert control.keys() - accepted(cluster, control) == set()
    command.run(cluster, "backup", "create", tmp_path / "backup", node=1)
    copy = restored(tmp_path / "backup", tmp_path / "copy")
    assert "Revocations and quarantines from after the backup" in copy.done.stdout, copy.done
    (tmp_path / "copy.yaml").write_text(ldap_logins.EXTRA)
    copy.admin = cluster.admin
    copy.serve(options=("--config", tmp_path / "copy.yaml"))
    assert accepted(copy, control) == {"personal key", "key of uma", "robot key"}, "the backup has their hashes"
    # These logins need the stored secrets of the directory and the issuer.
    control = obtain_all(copy, world)
    assert accepted(copy, control) == control.keys() and not accepted(cluster, control)
    own = obtain_all(cluster, world)
    follow(cluster, "A backup or disk is lost", tmp_path)
    assert not accepted(cluster, own)
    # New logins work, which needs the stored secrets of the directory and the issuer.
    change(cluster, "PUT", "/api/v1/users/alice", {"password": ALICE[1], "bindings": ADMIN})
    fresh = obtain_all(cluster, world)
    assert fresh.keys() - accepted(cluster, fresh) == set()


@pytest.mark.slow
def test_nothing_of_an_administrator_who_left_gets_in(scene, tmp_path):
    cluster, world = scene
    credentials = obtain_all(cluster, world)
    world.is_uma_disabled = True
    for name in ("alice", "bob", "dora", "uma"):
        follow(cluster, "An administrator leaves", tmp_path, name)
    assert accepted(cluster, credentials) == {"job key", "scan key"}, "only these belong to no person"


@pytest.mark.slow
def test_a_join_token_needs_its_creator(fresh_cluster, binary, tmp_path):
    cluster = fresh_cluster(nodes=2)
    caisson.wait_until(lambda: get_json(cluster, 1, "cluster/ca")["rotates_keys"], 30, "the level is reached")
    joining = Joining(cluster, binary, uses=1)
    new_user(cluster, "alice", ["admin"], "**")
    new_user(cluster, "bob", ["pull"], "**")
    change(cluster, "PUT", "/api/v1/groups/admins", {"bindings": ADMIN, "members": ["bob"]})

    def creators():
        return {token["creator"] for token in get_json(cluster, 2, "join-tokens")["tokens"]}

    def make_again():
        change(cluster, "DELETE", "/api/v1/users/alice")
        new_user(cluster, "alice", ["admin"], "**")

    for login, withdraw in ((ALICE, make_again), (ALICE, lambda: grant(cluster, "alice", "revoke", ["admin"], "**")),
                            (BOB, lambda: change(cluster, "DELETE", "/api/v1/groups/admins"))):
        joining.token = post(cluster, "join-tokens", {}, login)["token"]
        assert creators() == {None, "admin", login[0]} and login[0] in command.run(cluster, "join-token", "list")
        withdraw()
        assert creators() == {None, "admin"}
        refused = joining.run(tmp_path / secrets.token_hex(4))
        assert refused.returncode != 0 and "no longer an administrator" in refused.stderr, refused
