"""Controls of promotions other than gates: status checks, freezes and quarantines, on every node."""
import json
import shlex

import pytest

from api import put_json
from caisson import wait_until
from command import admin_env
from pipelines import ask, new_approver, new_pipeline

API = "/api/v1"


def gate(answer, code):
    """Returns the gate of a promotion that reported this code."""
    body = answer.json()
    promotion = body["errors"][0]["detail"] if "errors" in body else body
    return next(gate for gate in promotion["gates"] if gate.get("code") == code)


def digest_at(cluster, repository, tag):
    answer = cluster.call(1, f"/v2/{repository}/manifests/{tag}", "HEAD",
                          headers={"Accept": "*/*"})
    return answer.headers["Docker-Content-Digest"]


def test_a_check_that_is_reported_at_one_node_opens_the_gate_at_another(cluster, run):
    name = new_pipeline(cluster, [{"id": "e2e", "type": "status", "contexts": [
        {"name": "e2e", "reporter": cluster.env()["CAISSON_ADMIN_USER"]}]}])
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
    digest = digest_at(cluster, f"dev/{name}/web", "1.0")
    waiting = ask(cluster, 2, name, "test", "prod", "1.0", wait=0)
    missing = gate(waiting, "STATUS_MISSING")
    assert "caisson check create" in missing["fix"], missing

    done = run("check", "create", digest, "--context", "e2e", "--state", "failure",
               "--url", "https://ci.example/1", env=admin_env(cluster, 3))
    assert done.returncode == 0, done.stderr
    blocked = cluster.call(1, f"{API}/promotions/{waiting.json()['id']}")
    assert "https://ci.example/1" in gate(blocked, "STATUS_FAILED")["detail"], blocked
    good = put_json(cluster, 2, f"{API}/statuses",
                    {"digest": digest, "context": "e2e", "state": "success"}, "POST")
    assert good.status == 201 and int(good.headers["X-Raft-Index"]) > 0, good
    done = cluster.call(3, f"{API}/promotions/{waiting.json()['id']}?wait=20")
    assert done.json()["state"] == "committed", done
    listed = run("check", "list", digest, env=admin_env(cluster, 1))
    assert "e2e" in listed.stdout and "success" in listed.stdout, listed.stdout


def test_a_check_about_a_part_of_an_image_is_told_the_digest_that_was_meant(cluster):
    name = new_pipeline(cluster, [{"id": "e2e", "type": "status", "contexts": [
        {"name": "e2e", "reporter": cluster.admin[0]}]}])
    repository = f"dev/{name}/web"
    image = cluster.push_image(1, repository, "amd64", name)
    manifest = cluster.call(1, f"/v2/{repository}/manifests/{image}")
    config, layer = manifest.json()["config"]["digest"], manifest.json()["layers"][0]["digest"]

    def report(digest, auth=True):
        return cluster.call(1, f"{API}/statuses", "POST", json.dumps(
            {"digest": digest, "context": "e2e", "state": "success"}).encode(), auth=auth)

    for answer in (report(config), report(layer),
                   put_json(cluster, 1, f"{API}/leases", {"repository": repository, "digest": config, "holder": "a"}),
                   put_json(cluster, 1, f"{API}/proofs", {"repository": repository, "digest": config}, "POST"),
                   put_json(cluster, 1, f"{API}/promotions", {
                       "pipeline": name, "to": "test", "items": [{"repo": repository, "digest": config}]}, "POST")):
        assert answer.status == 404 and f"{image} in {repository}" in answer.error()[1], answer

    # A job that pushed the same layer elsewhere learns nothing about this repository.
    user = {"password": "a long password", "bindings": [{"repositories": f"{name}/**", "actions": ["pull", "push"]}]}
    assert put_json(cluster, 1, f"{API}/users/{name}", user).status in (200, 201)
    cluster.push_blob(1, f"{name}/other", cluster.call(1, f"/v2/{repository}/blobs/{layer}").body)
    answer = report(layer, (name, user["password"]))
    assert answer.status == 404 and "layer" in answer.error()[1], answer
    assert image not in answer.error()[1] and repository not in answer.error()[1], answer

    index_type = "application/vnd.oci.image.index.v1+json"
    index = cluster.put_manifest(1, repository, "1.0", json.dumps({
        "schemaVersion": 2, "mediaType": index_type, "manifests": [
            {"mediaType": manifest.headers["Content-Type"], "digest": image, "size": len(manifest.body),
             "platform": {"os": "linux", "architecture": "amd64"}}]}).encode(), index_type)
    assert f"the index {index.headers['Docker-Content-Digest']}" in report(config).error()[1]
    assert report(image).status == 201
    assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
    assert "for the index" in gate(ask(cluster, 1, name, "test", "prod", "1.0", wait=0), "STATUS_MISSING")["detail"]
    view = cluster.call(1, f"{API}/repositories/{repository}/images/1.0?platform=linux/x86_64/v1")
    assert view.status == 200 and view.json()["platform"] == "linux/amd64", view


def test_a_long_reason_is_whole_and_a_digest_lifts_all_its_quarantines(cluster, run):
    name = new_pipeline(cluster)
    image = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    reason = "see the incident " * 29 + "to its end"
    for _ in range(2):
        assert put_json(cluster, 1, f"{API}/quarantines", {"digest": image, "reason": reason}, "POST").status == 201
    stopped = ask(cluster, 1, name, "dev", "test", "1.0", wait=0)
    promotion, whole = stopped.json()["errors"][0]["detail"], f"{reason}; {gate(stopped, 'QUARANTINED')['fix']}"
    remedy = gate(stopped, "QUARANTINED")["fix"]
    assert f"{reason}; {remedy}" in stopped.error()[1] and whole in promotion["summary"], stopped
    shown = run("why", promotion["id"], env=admin_env(cluster, 2)).stdout
    assert shown.count(reason) == 1 and remedy in shown, shown

    done = run("image", "unquarantine", image, env=admin_env(cluster, 2))
    assert done.returncode == 0 and done.stdout.count("is lifted") == 2, done
    assert cluster.call(3, f"{API}/promotions/{promotion['id']}?wait=20").json()["state"] == "committed"
    done = run("image", "unquarantine", image, env=admin_env(cluster, 2))
    assert done.returncode == 1 and "not quarantined" in done.stderr, done


@pytest.mark.parametrize("is_part", [False, True])
def test_why_names_every_image_that_misses_a_check(cluster, run, is_part):
    gate_of_checks = {"id": "e2e", "type": "status", "contexts": [
        {"name": "e2e", "reporter": cluster.env()["CAISSON_ADMIN_USER"]}]}
    name = new_pipeline(cluster, [gate_of_checks] if not is_part else [{"id": "one", "type": "any", "gates": [
        gate_of_checks, {"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}]}])
    digests = {part: cluster.push_image(1, f"dev/{name}/{part}", "1.0", name + part)
               for part in ("api", "db", "web")}

    def promote(source, to, wait):
        body = {"pipeline": name, "to": to, "wait": wait,
                "items": [{"repo": f"{source}/{name}/{part}", "tag": "1.0"} for part in digests]}
        return put_json(cluster, 2, f"{API}/promotions", body, "POST").json()

    assert promote("dev", "test", 20)["state"] == "committed"
    promotion = promote("test", "prod", 0)["id"]
    gates = cluster.call(1, f"{API}/promotions/{promotion}").json()["gates"]
    assert "e2e has not reported" in [one["short"] for one in gates], gates

    def commands():
        shown = run("why", promotion, env=admin_env(cluster, 3)).stdout
        return [shlex.split(line.split("has to run: caisson ")[1])
                for line in shown.splitlines() if "-> " in line]

    images = {part: f"test/{name}/{part}@{digest}" for part, digest in digests.items()}
    assert [command[2] for command in commands()] == list(images.values())
    assert run(*commands()[1], env=admin_env(cluster, 1)).returncode == 0
    assert [command[2] for command in commands()] == [images["api"], images["web"]]
    for command in commands():
        assert run(*command, env=admin_env(cluster, 1)).returncode == 0
    done = cluster.call(3, f"{API}/promotions/{promotion}?wait=20")
    assert done.json()["state"] == "committed", done


def test_reports_are_for_those_who_may_use_the_content(cluster):
    name = new_pipeline(cluster)
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    report = {"digest": digest_at(cluster, f"dev/{name}/web", "1.0"), "context": "e2e",
              "state": "success"}
    reader = new_approver(cluster, "reader" + name, f"dev/{name}/**")
    stranger = new_approver(cluster, "stranger" + name, f"dev/other-{name}/**")
    path = f"{API}/statuses?digest={report['digest']}"
    for node in (1, 2, 3):
        assert put_json(cluster, node, f"{API}/statuses", report, "POST",
                        auth=reader).status == 201
        assert put_json(cluster, node, f"{API}/statuses", report, "POST",
                        auth=stranger).status == 404
        assert len(cluster.call(node, path, auth=reader).json()["statuses"]) == 1
        assert cluster.call(node, path, auth=stranger).json()["statuses"] == []


def test_a_freeze_stops_at_every_node_until_it_is_lifted(cluster, run):
    name = new_pipeline(cluster)
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert run("stage", "freeze", "test", "--pipeline", name, env=admin_env(cluster, 1)).returncode == 64
    mistyped = run("stage", "freeze", "tset", "--pipeline", name, "--reason", "x", env=admin_env(cluster, 1))
    assert mistyped.returncode != 0 and "test" in mistyped.stderr, mistyped
    frozen = run("stage", "freeze", "test", "--pipeline", name, "--reason", "incident 7", "--for", "1h",
                 env=admin_env(cluster, 2))
    assert frozen.returncode == 0, frozen.stderr
    hold = frozen.stdout.split()[1]
    waiting = ask(cluster, 3, name, "dev", "test", "1.0", wait=0)
    assert waiting.status == 423 and waiting.error()[0] == "FROZEN", waiting
    assert "incident 7" in gate(waiting, "FROZEN")["detail"], waiting
    assert hold in run("hold", "list", env=admin_env(cluster, 3)).stdout
    lifted = run("hold", "delete", hold, env=admin_env(cluster, 1))
    assert lifted.returncode == 0, lifted.stderr
    done = cluster.call(2, waiting.headers["Location"] + "?wait=20")
    assert done.json()["state"] == "committed", done
    assert run("hold", "delete", hold, env=admin_env(cluster, 1)).returncode == 1
    kinds = [entry["kind"] for entry in cluster.call(
        1, f"{API}/audit/entries?n=1000&pipeline={name}").json()["entries"]]
    assert "freeze.opened" in kinds and "freeze.closed" in kinds, kinds


def test_bad_reports_and_freezes_are_told_what_is_wrong(cluster):
    good = {"digest": "sha256:" + "0" * 64, "context": "e2e", "state": "success"}
    for change, word in (({"digest": "sha256:0"}, "digest"), ({"context": "a\nb"}, "context"),
                         ({"state": "green"}, "state"), ({"ttl": "soon"}, "ttl"),
                         ({"url": "javascript:alert(1)"}, "url"), ({"url": "ci.example/7"}, "url"),
                         ({"url": "data:text/html,x"}, "url"), ({"url": "file:///etc/passwd"}, "url"),
                         ({"url": "https://"}, "url"), ({"url": "https:///7"}, "url"),
                         ({"url": "https://ci.example/\n7"}, "url"), ({"url": ["https://a"]}, "url"),
                         ({"description": 7}, "description"),
                         ({"description": "x" * 513}, "description must be at most"),
                         ({"url": "https://ci.example/" + "7" * 1024}, "url must be at most"),
                         ({"extra": 1}, "extra")):
        answer = put_json(cluster, 1, f"{API}/statuses", {**good, **change}, "POST")
        assert answer.status == 400 and word in str(answer.json()), (change, answer)
    # CI sends this if a variable is not set.
    unknown = put_json(cluster, 1, f"{API}/statuses", {**good, "url": "", "description": None}, "POST")
    assert unknown.status == 404, unknown
    assert cluster.call(1, f"{API}/statuses").status == 400
    for body, word in (({"stage": "prod"}, "reason"), ({"reason": "x" * 513}, "reason must be at most"),
                       ({"reason": "x", "until": "2001-01-01T00:00:00Z"}, "until"),
                       ({"reason": "x", "stage": "../.."}, "stage")):
        answer = put_json(cluster, 1, f"{API}/holds", body, "POST")
        assert answer.status == 400 and word in str(answer.json()), (body, answer)
    answer = put_json(cluster, 1, f"{API}/quarantines", {"reason": "x"}, "POST")
    assert answer.status == 400 and "digest" in str(answer.json()), answer
    assert cluster.call(1, f"{API}/holds/{'0' * 26}", "DELETE").status == 404
    assert cluster.call(1, f"{API}/holds/{'0' * 26}?reason={'x' * 513}", "DELETE").status == 400


def test_what_is_quarantined_is_not_served_by_any_node(cluster, run):
    name = new_pipeline(cluster)
    repository = f"dev/{name}/web"
    image = cluster.push_image(1, repository, "1.0", name)
    layer = cluster.call(1, f"/v2/{repository}/manifests/1.0").json()["layers"][0]["digest"]
    other = cluster.push_image(1, repository, "2.0", name + "other")
    done = run("image", "quarantine", layer, "--reason", "CVE-2026-1111",
               env=admin_env(cluster, 2))
    assert done.returncode == 0, done.stderr
    hold = done.stdout.split()[1]
    for node in (1, 2, 3):
        wait_until(lambda node=node: cluster.call(
            node, f"/v2/{repository}/blobs/{layer}").status == 403, 10, "the quarantine")
        for path in (f"manifests/{image}", "manifests/1.0", f"blobs/{layer}"):
            answer = cluster.call(node, f"/v2/{repository}/{path}")
            assert answer.status == 403 and answer.error()[0] == "DENIED", (node, path, answer)
            assert "CVE-2026-1111" in str(answer.json()), answer
            head = cluster.call(node, f"/v2/{repository}/{path}", "HEAD")
            assert head.status == 403, (node, path, head)
        assert cluster.call(node, f"/v2/{repository}/manifests/{other}").status == 200
    stopped = ask(cluster, 3, name, "dev", "test", "1.0", wait=0)
    assert stopped.status == 412 and "CVE-2026-1111" in str(stopped.json()), stopped
    assert run("hold", "delete", hold, env=admin_env(cluster, 3)).returncode == 0
    for node in (1, 2, 3):
        wait_until(lambda node=node: cluster.call(
            node, f"/v2/{repository}/manifests/1.0").status == 200, 10, "its end")
