"""Repository patterns in settings: a change warns of likely mistakes, and a protective one must be able to match."""
import json
import subprocess

import pytest

import caisson
import command
from caisson import Cluster, expect

PASSWORD = "long-enough"


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    cluster = Cluster(nodes=1)
    for name in ("prod/web", "prod/shop/api", "production"):
        cluster.push_image(1, name, "1", name)
    yield cluster
    cluster.close()


def call(node, method, path, body=None, **more):
    return node.call(1, f"/api/v1/{path}", method, body, **more)


def run(node, *words, code=0):
    """Returns stdout and stderr."""
    done = subprocess.run([caisson.BINARY, *words], env=command.environment(node, node=1), capture_output=True,
                          text=True, timeout=60, check=False)
    assert done.returncode == code, done
    return done.stdout, done.stderr


def rights(glob):
    return [{"repositories": glob, "actions": ["pull"]}]


def note(answer):
    assert answer.status in (200, 201), answer
    return json.loads(answer.headers["X-Pattern"])


@pytest.mark.parametrize("method, path, body", [
    ("POST", "access/subjects/anonymous", {"deny": rights("prod/")}),
    ("PUT", "users/eve", {"password": PASSWORD, "deny": rights("prod/")}),
    ("PUT", "groups/web", {"members": [], "deny": rights("/prod/**")}),
    ("PUT", "trust/ci", {"issuer": "ci", "claims": {"sub": "a"}, "deny": rights("prod/")}),
    ("POST", "holds", {"repositories": "prod/", "reason": "a test"}),
    ("PUT", "read-only", {"repositories": "prod//**"}),
    ("PUT", "dry-run/quotas", {"repositories": "prod/", "max_tags": 1}),
    ("PUT", "settings", {"repositories": "prod/", "copies": 1}),
    ("PUT", "gc/settings", {"repositories": "prod/", "untagged": "forever"}),
    ("PUT", "retention/releases", {"repositories": ["dev/**", "prod/"], "keep": {"all": True}}),
    ("PUT", "scanners/trivy", {"repositories": ["prod//**"]}),
    ("PUT", "remotes/hub", {"upstream": "https://registry.invalid", "deny": ["prod/"]}),
    ("PUT", "virtuals/both", {"members": ["a", "b"], "claims": {"a": ["prod/"]}}),
    ("POST", "config", {"settings": {"robots": [{"name": "ci", "deny": rights("prod/")}]}}),
])
def test_a_protective_setting_that_can_never_match_is_refused(node, method, path, body):
    answer = call(node, method, path, body)
    assert answer.status == 400 and "did you mean prod/**?" in answer.error()[1], answer


def test_a_change_warns_only_of_likely_mistakes(node):
    def try_quota(glob):
        return call(node, "PUT", "dry-run/quotas", {"repositories": glob, "max_tags": 9})

    for glob in ("prod/**", "prod*", "**/api", "new", "new/**", "prod/web"):
        answer = try_quota(glob)
        assert answer.status == 200 and "X-Pattern" not in answer.headers, glob
    for glob in ("prod", "prod/s*"):
        said = note(try_quota(glob))
        assert (said["pattern"], said["matches"], said["warning"]) == (glob, 0, True)
    assert run(node, "quota", "create", "prod/**", "--tags", "9")[1] == ""
    assert "did you mean prod/**?" in run(node, "access", "deny", "anonymous", "pull:prod", "--yes", "-q")[1]


def test_only_repositories_that_the_caller_can_see_count(node):
    def new_key(name, glob):
        return call(node, "POST", "access/keys", {"name": name, "limits": rights(glob)}, auth=("ann", PASSWORD))

    expect(call(node, "PUT", "users/ann", {"password": PASSWORD, "bindings": rights("prod/web")}), 201)
    assert "did you mean prod/**?" in note(new_key("a", "prod"))["message"]
    answer = new_key("b", "prod/shop")
    assert answer.status == 201 and "X-Pattern" not in answer.headers


def test_a_harmless_setting_gets_a_warning(node, tmp_path):
    expect(call(node, "PUT", "virtuals/all", {"members": ["prod"]}), 200)
    (tmp_path / "password").write_text(PASSWORD)
    err = run(node, "user", "create", "bob", "--new-password-file", tmp_path / "password", "--grant", "pull:all/**",
              "--grant", "pull:prod/")[1]
    assert "warning: all/** matches no repository" in err and "did you mean prod/**?" in err
    assert len(call(node, "GET", "users/bob").json()["bindings"]) == 2
    assert note(call(node, "PUT", "caches", {"repositories": "all/**", "max_bytes": "1GiB"}))["warning"]
    many = [grant for i in range(100) for grant in rights(f"team{i}/")]
    answer = call(node, "PUT", "groups/many", {"members": [], "bindings": many})
    assert answer.status == 200 and len(str(answer.headers)) < 4096 and "more patterns" in str(answer.headers)
    expect(call(node, "DELETE", "groups/many"), 204)


def test_files(node, tmp_path):
    file = tmp_path / "settings.yaml"
    for text, remedy in (("kind: quota\nname: prod/\nmax_tags: 1\n", "did you mean prod/**?"),
                         ("kind: virtual\nname: new\nmembers: [prod]\n---\n"
                          "kind: group\nname: web\ndeny: ['pull:new/**']\n", "its members")):
        file.write_text(text)
        for words in (["config", "lint"], ["apply"]):
            assert remedy in run(node, *words, "-f", file, code=64)[1]
    file.write_text("kind: group\nname: lax\ngrants: ['pull:prod/', 'pull:prod/**']\n")
    assert "did you mean prod/**?" in run(node, "config", "lint", "-f", file)[0]
    err = run(node, "apply", "-f", file)[1]
    assert "did you mean prod/**?" in err and err.count("\n") == 1


def test_stored_patterns_block_no_other_change_and_doctor_lists_them(node, tmp_path):
    def findings():
        done = subprocess.run([caisson.BINARY, "doctor", "-o", "json"], env=command.environment(node, node=1),
                              capture_output=True, text=True, timeout=60, check=False)
        return [(one["level"], one["what"]) for one in json.loads(done.stdout)["findings"]
                if one["about"] == "patterns" and "late/" in one["what"]]

    expect(call(node, "PUT", "groups/old", {"members": [], "deny": rights("late/**")}), 200)
    expect(call(node, "PUT", "quotas", {"repositories": "late/a/**", "max_bytes": "1GiB"}), 200)
    assert not findings()

    expect(call(node, "PUT", "virtuals/late", {"members": ["prod"]}), 200)  # Now they can never match.
    found = findings()
    assert [level for level, _ in found] == ["bad", "bad"] and "the deny rule of the group old" in found[0][1]
    assert note(call(node, "PUT", "groups/old", {"members": ["admin"], "deny": rights("late/**")}))["warning"]
    expect(call(node, "PUT", "groups/old", {"members": [], "deny": rights("late/**") + rights("late/b")}), 400)
    file = tmp_path / "settings.yaml"
    file.write_text("kind: group\nname: old\ndeny: ['pull:late/**']\n---\n"
                    "kind: quota\nname: late/a/**\nmax_bytes: 1GiB\n")
    assert "1 change made" in run(node, "apply", "-f", file)[0]

    run(node, "access", "revoke", "group:old", "pull:late/**", "--deny")
    run(node, "quota", "delete", "late/a/**")
    assert not findings()
