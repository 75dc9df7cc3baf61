"""Files of policies and release sets on the command line: config lint, apply and promote -f."""
import json

import caisson
from api import put_json
from pipelines import ask, new_pipeline, stages

GOOD = """kind: pipeline
name: {name}
stages:
- {{name: dev, repositories: "dev/{name}/*", write: open}}
- {{name: test, repositories: "test/{name}/*", write: promotion-only, from: dev}}
- name: prod
  repositories: "prod/{name}/*"
  write: promotion-only
  from: test
  gates:
  - {{id: size, type: size, max_image: {size}, mode: {mode}}}
"""


def test_lint_says_what_is_wrong_without_a_server(run, tmp_path):
    path = tmp_path / "shop.yaml"
    path.write_text(GOOD.format(name="shop", size="1GiB", mode="warn"))
    done = run("config", "lint", "-f", path)
    assert done.returncode == 0 and "2 warnings" in done.stdout, done
    assert "requires no approval" in done.stdout and "does not block promotions" in done.stdout, done
    path.write_text(GOOD.format(name="shop", size="1GiB", mode="perhaps"))
    done = run("config", "lint", "-f", path)
    assert done.returncode == 64 and "stage prod, gate size" in done.stderr, done
    assert run("config", "lint", "-f", tmp_path / "none").returncode == 64
    assert run("config", "lint").returncode == run("config", "lint", "-f", path, "-f", path).returncode == 64


def test_lint_refuses_rules_that_list_too_few_people(run, tmp_path):
    def lint(*gates):
        path = tmp_path / "shop.json"
        path.write_text(json.dumps({"kind": "pipeline", "name": "shop", "stages": [
            {"name": "dev", "repositories": "dev/*", "write": "open"},
            {"name": "prod", "repositories": "prod/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": f"g{i}", "type": "approvals", **gate} for i, gate in enumerate(gates)]}]}))
        done = run("config", "lint", "-f", path)
        assert done.returncode == (64 if "can never pass" in done.stderr else 0), done
        return done.stdout + done.stderr

    ops, ann = {"users": ["ann", "ben"]}, {"users": ["ann"]}
    for other in ops, {"min": 1}, {"users": ["group:security"]}:
        assert "0 warnings" in lint({"rules": [ann, other]})
    assert "gate g0 can never pass" in lint({"rules": [ann, ann]})
    assert "gate g0 can never pass" in lint({"rules": [ann]}, {"rules": [ann]})
    assert "0 warnings" in lint({"rules": [ann, ann], "distinct": False})


def test_a_policy_is_tried_on_what_is_open_and_a_set_is_promoted(cluster, run, tmp_path):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    for image in ("web", "api"):
        cluster.push_image(1, f"dev/{name}/{image}", "1.0", name + image)
    login = ["--server", cluster.url(2), "--user", cluster.admin[0]]
    env = {"CAISSON_PASSWORD": cluster.admin[1]}
    release = tmp_path / "release.yaml"
    release.write_text(f"pipeline: {name}\nreason: CHG-7\nimages:\n- dev/{name}/web:1.0\n"
                       f"- {{repo: dev/{name}/api, tag: \"1.0\", channels: [stable]}}\n")
    done = run("promote", "-f", release, "--to", "test", "--wait", "30s", "-o", "json", *login,
               env=env)
    assert done.returncode == 0, done
    promotion = json.loads(done.stdout)
    assert promotion["state"] == "committed" and promotion["reason"] == "CHG-7", promotion
    assert sorted(promotion["moved"]) == [f"test/{name}/{tag}" for tag in ("api:1.0", "api:stable", "web:1.0")]
    both = run("promote", f"dev/{name}/web:1.0", "-f", release, "--to", "test", *login, env=env)
    assert both.returncode == 64, both
    release.write_text("images: []\n")
    assert run("promote", "-f", release, "--to", "test", *login, env=env).returncode == 64
    release.write_text(f"image: [dev/{name}/web:1.0]\n")
    done = run("promote", "-f", release, "--to", "test", *login, env=env)
    assert done.returncode == 64 and "image" in done.stderr, done

    waiting = ask(cluster, 1, name, "test", "prod", "1.0", wait=0)
    assert waiting.status == 202, waiting
    policy = tmp_path / "shop.yaml"
    before = cluster.call(3, f"/api/v1/pipelines/{name}").headers["ETag"]
    for size, verdict in (("1GiB", "ready"), ("1B", "blocked")):
        policy.write_text(GOOD.format(name=name, size=size, mode="enforce"))
        answer = put_json(cluster, 2, f"/api/v1/pipelines/{name}?dry_run=1",
                          stages(name, [{"id": "size", "type": "size", "maxImage": size}]))
        assert [(one["id"], one["now"], one["then"]) for one in answer.json()["open"]] == [
            (waiting.json()["id"], "awaiting_approval", verdict)], answer
        done = run("apply", "-f", policy, "--dry-run", *login, env=env)
        assert done.returncode == 0 and f"is awaiting_approval, and would be {verdict}" in done.stderr, done
    assert cluster.call(3, f"/api/v1/pipelines/{name}").headers["ETag"] == before
    policy.write_text(GOOD.format(name=name, size="1GiB", mode="enforce"))
    assert run("apply", "-f", policy, *login, env=env).returncode == 0
    done = cluster.call(1, f"/api/v1/promotions/{waiting.json()['id']}?wait=30").json()
    assert done["state"] == "committed", done
    assert put_json(cluster, 1, f"/v2/prod/{name}/web/manifests/x", {}).status == 403
    answer = cluster.call(2, f"/v2/prod/{name}/web/manifests/1.0", "HEAD",
                          headers={"Accept": caisson.MANIFEST})
    assert answer.status == 200, answer
