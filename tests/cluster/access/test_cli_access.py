"""`caisson user`, `group`, `robot`, `key`, `directory`, `issuer`, `trust`, `access` and `audit`."""
import json
import os
import subprocess
import uuid

import pytest

import caisson
import command
from api import put_json
from pipelines import new_approver, stages
from terminal import Terminal
from tokens import Issuer, Key


@pytest.fixture(name="node", scope="module")
def _node(binary):
    assert binary
    node = caisson.Cluster(nodes=1, extra="access_networks: [127.0.0.0/8]\n")
    yield node
    node.close()


@pytest.fixture(name="name")
def _name():
    return "n" + uuid.uuid4().hex[:8]


@pytest.fixture(name="secret")
def _secret(tmp_path):
    (tmp_path / "secret").write_text("a long password\n")
    return str(tmp_path / "secret")


def run(node, *arguments, **options):
    return command.run(node, *arguments, node=1, **options)


def shown(node, noun, name):
    return json.loads(run(node, noun, "show", name, "-o", "json"))


def grants(node, noun, name):
    return [",".join(grant["actions"]) + ":" + grant["repositories"] for grant in shown(node, noun, name)["bindings"]]


def at_terminal(node, *arguments, auth=None):
    return Terminal(*arguments, env=command.environment(node, auth, 1))


def stderr_of(node, *arguments):
    return subprocess.run([caisson.BINARY, *arguments], env=command.environment(node, node=1), capture_output=True,
                          text=True, timeout=60, check=True).stderr


def test_a_user_changes_only_as_named(node, name, secret):
    create = ("user", "create", name, "--new-password-file", secret, "--grant", "pull,push:dev/**")
    assert "dry run" in run(node, *create, "--dry-run")
    assert "there is no user" in run(node, "user", "show", name, code=1)
    run(node, *create)
    assert "already exists" in run(node, *create, code=4)
    assert "specify what to change" in run(node, "user", "update", name, code=64)
    assert "+ grants: approve:prod/**" in run(node, "user", "update", name, "--add-grant", "approve:prod/**")
    assert "no such grant" in run(node, "user", "update", name, "--remove-grant", "pull,admin:dev/**", code=1)
    run(node, "user", "update", name, "--remove-grant", "push:dev/**")
    assert grants(node, "user", name) == ["pull:dev/**", "approve:prod/**"]
    assert run(node, "user", "list", "-q").split().count(name) == 1

    own = (name, "a long password")
    assert "prod/**" in run(node, "access", "list", auth=own)
    run(node, "access", "why", "pull", "dev/web", auth=own)
    run(node, "access", "why", name, "push", "dev/web", code=2)

    run(node, "user", "update", name, "--remove-grant", "approve:prod/**", "--add-grant", "developer:dev/**")
    entry = run(node, "audit", "list", "--object", name, "-q").split()[-1]
    assert "Before:" in run(node, "audit", "show", entry)
    table = run(node, "audit", "list", "--object", name)
    assert "lost pull:dev/**, approve:prod/**" in table and "{" not in table
    assert len(json.loads(run(node, "audit", "list", "--object", name, "-o", "json"))["entries"]) == 4


def test_passwords_are_asked_for(node, name, tmp_path):
    def type_twice(terminal, first, second):
        terminal.expect(f"New password for {name}: ")
        terminal.answer(first)
        terminal.expect("Once more: ")
        terminal.answer(second)

    done = subprocess.run([caisson.BINARY, "user", "create", name], env=command.environment(node, node=1),
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 64 and "--new-password-file" in done.stderr
    for second, code in (("mistyped", 1), ("first password", 0)):
        with at_terminal(node, "user", "create", name) as terminal:
            type_twice(terminal, "first password", second)
            assert "first password" not in terminal.wait(code)
    with at_terminal(node, "user", "update", name, "--password", auth=(name, "first password")) as terminal:
        type_twice(terminal, "second password", "second password")
        terminal.wait()

    # The key of a login cannot change a password.
    home = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    subprocess.run([caisson.BINARY, "login", node.url(1), "--user", name], timeout=60, check=True,
                   env={**home, "CAISSON_PASSWORD": "second password"})
    with Terminal("user", "update", name, "--password", env=home) as terminal:
        terminal.expect("Your current password: ")
        terminal.answer("second password")
        type_twice(terminal, "third password", "third password")
        terminal.wait()
    run(node, "access", "list", auth=(name, "third password"))


def test_removing_people_names_the_gates_that_need_them(node, name):
    ann, bob = (new_approver(node, who + name, f"prod/{name}/**")[0] for who in ("ann", "bob"))
    run(node, "robot", "create", "ci" + name, "--person", ann)
    run(node, "group", "create", name, "--member", ann, "--member", bob)
    document = stages(name, [{"id": "eyes", "type": "approvals", "rules": [{"users": [f"group:{name}"], "min": 2}]},
                             {"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": "ci" + name}]}])
    changes = {"users": [bob], "min": 1}
    assert put_json(node, 1, f"/api/v1/pipelines/{name}", {**document, "changes": changes}).status == 200
    eyes, vote = "the gate eyes of stage prod can no longer pass", "the vote on changes can no longer pass"

    for change in (("group", "delete", name), ("group", "update", name, "--remove-member", bob),
                   ("access", "deny", bob, "approve:prod/**"),
                   ("user", "update", bob, "--remove-grant", f"approve:prod/{name}/**")):
        said = run(node, *change, "--dry-run")
        assert eyes in said and vote not in said, change
    assert "the gate e2e" in run(node, "robot", "delete", "ci" + name, "--dry-run")
    assert "pass" not in run(node, "user", "update", bob, "--remove-grant", f"pull:prod/{name}/**", "--dry-run")
    with at_terminal(node, "user", "delete", bob) as terminal:
        said = terminal.expect("[y/N]")
        terminal.answer("n")
        terminal.wait(1)
    assert eyes in said and vote in said

    assert name not in json.dumps(node.call(1, "/api/v1/access/shortfalls").json())
    assert eyes in run(node, "user", "delete", bob)
    assert "the gate eyes of stage prod cannot pass" in run(node, "doctor", code=1)
    assert "pass" not in run(node, "group", "delete", name), "it was lost before"


def test_patterns_with_a_star_in_the_middle_count_exactly_for_approvers(node, name):
    ann = new_approver(node, "ann" + name, f"prod/{name}/**")[0]
    document = stages(name, [{"id": "eyes", "type": "approvals", "rules": [{"users": [ann]}]}])
    assert put_json(node, 1, f"/api/v1/pipelines/{name}", document).status == 200
    for change in (("access", "deny", ann, f"approve:*/{name}/*"),
                   ("user", "update", ann, "--remove-grant", f"approve:prod/{name}/**",
                    "--add-grant", "approve:*/other/*")):
        assert "can no longer pass" in run(node, *change, "--dry-run"), change


def test_approvers_count_as_different_people(node, name):
    ann, bob = (new_approver(node, who + name, "prod/**")[0] for who in ("ann", "bob"))
    distinct = {"type": "approvals", "distinct": True, "rules": [{"users": [ann]}, {"users": [ann, bob]}]}
    either = {"id": "either", "type": "any", "gates": [{"id": who, "type": "approvals", "rules": [{"users": [who]}],
                                                        "distinct": False} for who in (ann, bob)]}
    document = stages(name, [{"id": "two", **distinct}, either])
    assert put_json(node, 1, f"/api/v1/pipelines/{name}", document).status == 200
    assert name not in json.dumps(node.call(1, "/api/v1/access/shortfalls").json())
    for change in (("update", bob, "--person", ann), ("delete", bob)):
        said = run(node, "user", *change, "--dry-run")
        assert "the gate two" in said and "the gate either" not in said
    run(node, "user", "update", bob, "--person", ann)
    run(node, "user", "update", bob, "--unset", "person")
    assert shown(node, "user", bob).get("person") != ann


def test_groups_and_robots(node, name):
    admin = node.admin[0]
    key = run(node, "robot", "create", name, "--person", admin, "--for", "1d", "--grant", "pull:a/**").strip()
    run(node, "robot", "update", name, "--add-grant", "pull:b/**")
    assert "b/**" in run(node, "access", "list", auth=(name, key))
    run(node, "group", "create", name, "--member", admin, "--grant", "pull:c/**")
    run(node, "group", "update", name, "--add-member", name, "--add-grant", "push:c/**")
    assert shown(node, "group", name)["members"] == [admin, name] and grants(node, "group", name) == ["pull,push:c/**"]
    assert f"pull,push:c/** (group:{name})" in run(node, "robot", "show", name)
    assert "o~27~brien" in run(node, "group", "update", name, "--add-member", "o'brien", code=1)
    assert "not in the list" in run(node, "group", "update", name, "--remove-claim", "sso:x", code=1)


def test_keys_by_name_place_or_prefix(node, name):
    own = new_approver(node, name, "a/**")
    for place in ("laptop", "lab"):
        run(node, "key", "create", place, "--for", "1h", auth=own)
    assert "already exists" in run(node, "key", "create", "lab", auth=own, code=4)
    assert run(node, "key", "show", "lab", "-q", auth=own) == f"{name}@lab\n"
    assert "several keys" in run(node, "key", "show", f"{name}@la", code=64)
    assert run(node, "key", "show", f"{name}@lap", "-q") == f"{name}@laptop\n"
    run(node, "key", "delete", f"{name}@lap", code=1)  # It may be the name of one that is gone.
    run(node, "key", "delete", f"{name}@laptop")
    assert run(node, "key", "list", "-q", auth=own) == f"{name}@lab\n"


def test_a_directory_from_options_keeps_its_password(node, name, secret):
    first, second = "ldaps://127.0.0.1:1", "ldaps://127.0.0.1:2"
    run(node, "directory", "create", name, "--url", first, "--search-user", "cn=svc", "--search-password-file", secret,
        "--user-filter", "(a=b)")
    assert "--unset user-filter" in run(node, "directory", "update", name, "--user-filter", "", code=64)
    run(node, "directory", "update", name, "--base", "dc=example", "--unset", "user-filter")
    run(node, "directory", "update", name, "--add-url", second, "--search-password-file", secret)
    assert "no failure seen" in run(node, "directory", "show", name)
    with at_terminal(node, "directory", "list") as terminal:
        assert "answers" not in terminal.wait(), "it was never reached"
    assert "no failure seen" in run(node, "directory", "list")
    directory = shown(node, "directory", name)
    assert directory["has_password"] and "user_filter" not in directory
    assert (directory["url"], directory["base"]) == (f"{first}, {second}", "dc=example")
    assert "{" not in run(node, "audit", "list", "--object", name)

    new_approver(node, name, "a/**")
    run(node, "user", "link", name, "--directory", name)
    assert "recreates the account" in run(node, "user", "delete", name)
    run(node, "directory", "delete", name)


def test_issuers_and_rules_keep_what_is_not_named(node, name, secret, tmp_path):
    issuer = Issuer([Key(tmp_path, "one", "ES256")])
    try:
        run(node, "issuer", "create", name, "--url", issuer.url, "--preset", "github", "--client-id", "caisson",
            "--client-secret-file", secret, "--name-claim", "upn")
        before = shown(node, "issuer", name)
        run(node, "issuer", "update", name, "--unset", "name-claim", "--lapse", "7d")
        del before["name_claim"]
        assert shown(node, "issuer", name) == {**before, "lapse": "7d"} and before["has_secret"]
        assert "--client-secret-file" in run(node, "issuer", "update", name, "--url", issuer.url + "/x", code=64)

        run(node, "trust", "create", name, "--issuer", name, "--claim", "repository_owner_id=1",
            "--claim", "ref=a", "--grant", "pull:a/**", "--for", "2h")
        run(node, "access", "deny", name, "pull:a/secret")
        before = shown(node, "trust", name)
        run(node, "trust", "update", name, "--remove-claim", "ref", "--add-claim", "environment=prod")
        claims = {"repository_owner_id": "1", "environment": "prod"}
        assert shown(node, "trust", name) == {**before, "claims": claims}
        assert before["deny"]
        assert run(node, "user", "show", name, "-o", "yaml") == run(node, "trust", "show", name, "-o", "yaml")
        run(node, "trust", "delete", name)
        run(node, "issuer", "delete", name)
    finally:
        issuer.close()


def test_apply_warns_of_a_new_issuer_without_its_secret(node, name, secret, tmp_path):
    def warns(more):
        (tmp_path / "issuer.yaml").write_text(f"{{kind: issuer, name: {name}, url: 'https://127.0.0.1:9', {more}}}")
        return "--client-secret-file" in stderr_of(node, "apply", "-f", tmp_path / "issuer.yaml", "--dry-run")
    assert warns("client_id: caisson")
    assert not warns(f"client_id: caisson, client_secret_file: {secret}") and not warns("audience: caisson")
