"""Creates users and their rights, keys, sessions and tokens, and checks what a login may do."""
import urllib.parse

from api import NODES, change

KEYS = "/api/v1/access/keys"
SESSION = "/api/v1/session"


def new_user(cluster, name, actions, *repositories):
    user = {"password": "a long password of " + name,
            "bindings": [{"repositories": one, "actions": actions} for one in repositories]}
    answer = cluster.call(1, f"/api/v1/users/{name}", "PUT", user)
    assert answer.status in (200, 201), answer
    return (name, user["password"])


def grant(cluster, subject, kind, actions, repositories):
    change(cluster, "POST", f"/api/v1/access/subjects/{subject}",
           {kind: [{"actions": actions, "repositories": repositories}]})


def statuses(cluster, login, path="/v2/"):
    return [cluster.call(node, path, auth=login).status for node in NODES]


def new_key(cluster, login, name, node=2, **more):
    made = cluster.call(node, KEYS, "POST", {"name": name, **more}, auth=login)
    assert made.status == 201, made
    return made.json()


def key_names(cluster, login, query=""):
    return [key["name"] for key in cluster.call(3, KEYS + query, auth=login).json()["keys"]]


def begin_session(cluster, login, node=1, **headers):
    answer = cluster.call(node, SESSION, "POST", {"name": login[0], "password": login[1]}, headers, None)
    assert answer.status == 200, answer
    return {"Cookie": answer.headers["Set-Cookie"].partition(";")[0]}, answer


def token_of(cluster, node, login, *scopes):
    query = urllib.parse.urlencode([("service", "caisson")] + [("scope", one) for one in scopes])
    answer = cluster.call(node, f"/token?{query}", auth=login)
    assert answer.status == 200, answer
    got = answer.json()
    assert got["token"] == got["access_token"] and got["expires_in"] >= 300, got
    return got["token"]


def ask_by_token(cluster, node, token, path, method="GET", body=None):
    return cluster.call(node, path, method, body, {"Authorization": f"Bearer {token}"}, None)


def may_push(cluster, node, login, repository):
    return cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"", auth=login).status == 202


def login_records(cluster, account):
    """Returns the audit records of the account's logins and wrong passwords, oldest first."""
    entries = cluster.call(1, f"/api/v1/audit/entries?object={account}").json()["entries"]
    return [entry for entry in entries if entry["action"].startswith("login.")]
