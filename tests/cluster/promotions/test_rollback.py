"""The present, earlier and restored content of a stage: environments, differences, rollbacks, on every node."""
import pytest

from api import put_json
from caisson import wait_until
from command import admin_env
from pipelines import ask, new_approver, new_pipeline

API = "/api/v1"


def environment(cluster, node, name, stage, query=""):
    answer = cluster.call(node, f"{API}/environments/{stage}?pipeline={name}{query}")
    assert answer.status == 200, answer
    return {f"{repository['name']}:{tag['name']}": tag["digest"]
            for repository in answer.json()["repositories"] for tag in repository["tags"]}


def log_time(cluster, digest):
    """Returns the time of the newest log entry, which may differ from this machine's by milliseconds."""
    report = {"digest": digest, "context": "time", "state": "success"}
    assert put_json(cluster, 1, f"{API}/statuses", report, "POST").status == 201
    return cluster.call(1, f"{API}/statuses?digest={digest}").json()["statuses"][0]["time"]


def promote(cluster, name, tag, seed):
    """Pushes an image to dev and promotes it to prod; returns its digest."""
    digest = cluster.push_image(1, f"dev/{name}/web", tag, seed)
    for source, to in (("dev", "test"), ("test", "prod")):
        done = ask(cluster, 2, name, source, to, tag)
        assert done.status == 200, done
    return digest


def test_prod_goes_back_to_a_revision_and_history_keeps_all_of_it(cluster, run):
    name = new_pipeline(cluster)
    image = f"prod/{name}/web:stable"
    one = promote(cluster, name, "stable", name + "1")
    past = cluster.call(1, f"{API}/environments/prod/history?pipeline={name}").json()["revisions"]
    wait_until(lambda: log_time(cluster, one) > past[0]["time"], 10, "a later moment in the log")
    two = promote(cluster, name, "stable", name + "2")
    extra = promote(cluster, name, "extra", name + "3")
    assert environment(cluster, 3, name, "prod")[image] == two
    assert environment(cluster, 2, name, "prod", "&revision=1") == {image: one}
    assert environment(cluster, 3, name, "prod", "&revision=1&changed=true") == {image: one}
    assert environment(cluster, 1, name, "prod", "&revision=2&changed=true") == {}
    assert environment(cluster, 1, name, "prod", f"&at={past[0]['time']}") == {image: one}

    back = run("rollback", "prod", "--pipeline", name, "--to-revision", 1, "--reason", "incident",
               "--wait", "20s", env=admin_env(cluster, 3))
    assert back.returncode == 0 and "rollback" in back.stdout, (back.stdout, back.stderr)
    for node in (1, 2, 3):
        # The channel extra has nothing earlier, so it follows the main channel.
        assert environment(cluster, node, name, "prod") == {image: one, f"prod/{name}/web:extra": one}
    assert environment(cluster, 1, name, "prod", "&revision=2") == {image: two}
    again = run("rollback", "prod", "--pipeline", name, "--to-revision", 1, env=admin_env(cluster, 1))
    assert again.returncode == 0 and "nothing to roll back" in again.stdout, again.stdout
    assert "remains unchanged" not in back.stdout, back.stdout

    shown = run("stage", "diff", "test", "prod", "--pipeline", name, env=admin_env(cluster, 2))
    assert two[:19] in shown.stdout and one[:19] in shown.stdout and extra[:19] in shown.stdout
    same = run("stage", "diff", "dev", "test", "--pipeline", name, env=admin_env(cluster, 2))
    assert "same tags" in same.stdout, same.stdout


def release(cluster, name, repository, seed, tags):
    """Promotes a new image to test; returns its digest."""
    digest = cluster.push_image(1, f"dev/{name}/{repository}", "new", name + seed)
    body = {"pipeline": name, "to": "test", "wait": 20,
            "items": [{"repo": f"dev/{name}/{repository}", "digest": digest, "tags": tags}]}
    assert put_json(cluster, 1, f"{API}/promotions", body, "POST").status == 200
    return digest


@pytest.mark.slow
def test_a_rollback_undoes_promotions_and_not_retention(cluster, run):
    name = new_pipeline(cluster)
    web, rule = f"test/{name}/web", f"{API}/retention/{name}"
    digests = [release(cluster, name, "web", str(n), [f"1.{n}", "stable"]) for n in range(1, 24)]
    body = {"repositories": [web], "stages": ["test"], "keep": {"newest": 1}, "undo": "1s"}
    assert put_json(cluster, 1, rule, body).status in (200, 201)
    assert run("retention", "run", env=admin_env(cluster, 1)).returncode == 0
    assert cluster.call(1, rule, "DELETE").status == 204
    before = environment(cluster, 1, name, "test")
    assert f"{web}:1.1" not in before
    back = run("rollback", "test", "--pipeline", name, "--to-revision", 22, "--wait", "20s", env=admin_env(cluster, 2))
    assert back.returncode == 0 and f"after revision 22 and remain unchanged: {web}:1.1, {web}:1.2" in back.stdout, back
    assert environment(cluster, 3, name, "test") == {**before, f"{web}:stable": digests[21]}


def test_a_rollback_of_one_image_with_more_tags_than_an_item_holds(cluster, run):
    name = new_pipeline(cluster)
    for seed in ("good", "bad"):
        before = environment(cluster, 1, name, "test")
        release(cluster, name, "api", seed, ["stable"])
        for group in "ab":
            release(cluster, name, "web", seed, [group + letter for letter in "ghijklmnopqrstuv"])
    bad = environment(cluster, 1, name, "test")
    back = ("rollback", "test", "--pipeline", name, "--to-revision", 3, "--wait", "20s")
    for wrong in (f"dev/{name}/web", f"test/{name}/wep"):
        done = run(*back, "--repository", wrong, env=admin_env(cluster, 1))
        assert done.returncode == 1 and f"has no repository {wrong}" in done.stderr, done
    user, password = new_approver(cluster, "otto" + name, f"prod/{name}/**")
    blind = run(*back, env={**admin_env(cluster, 1), "CAISSON_USER": user, "CAISSON_PASSWORD": password})
    assert (blind.returncode, blind.stdout) == (2, "") and "you cannot read" in blind.stderr, blind
    done = run(*back, "--repository", f"test/{name}/web", env=admin_env(cluster, 2))
    assert done.returncode == 0, done
    api = f"test/{name}/api:stable"
    assert environment(cluster, 3, name, "test") == {**before, api: bad[api]} != bad


def test_a_tag_that_may_no_longer_move_stops_no_rollback(cluster, run):
    name = new_pipeline(cluster)
    good, bad = (release(cluster, name, "web", seed, ["latest", "stable"]) for seed in ("good", "bad"))
    document = cluster.call(1, f"{API}/pipelines/{name}").json()
    document["stages"][1]["tags"] = {"channels": ["stable"]}
    assert put_json(cluster, 1, f"{API}/pipelines/{name}", document).status == 200
    for code in (0, 2):
        back = run("rollback", "test", "--pipeline", name, "--to-revision", 1, "--wait", "20s",
                   env=admin_env(cluster, 1))
        assert back.returncode == code, back
        assert f"revision 1 and remains unchanged: test/{name}/web:latest" in back.stdout, back
    assert environment(cluster, 1, name, "test") == {f"test/{name}/web:stable": good, f"test/{name}/web:latest": bad}


def test_the_past_has_repositories_that_are_gone(cluster):
    name = new_pipeline(cluster)
    web = f"dev/{name}/web"
    digest = cluster.push_image(1, web, "1.0", name)
    index = cluster.call(1, f"{API}/environments/dev?pipeline={name}").json()["raft_index"]
    manifest = cluster.call(1, f"/v2/{web}/manifests/1.0").json()
    blobs = [f"blobs/{one['digest']}" for one in (manifest["config"], *manifest["layers"])]
    for part in (f"manifests/{digest}", *blobs):
        assert cluster.call(1, f"/v2/{web}/{part}", "DELETE").status == 202
    assert cluster.call(1, f"/v2/{web}/tags/list").status == 404
    assert environment(cluster, 1, name, "dev") == {}
    assert environment(cluster, 1, name, "dev", f"&index={index}") == {f"{web}:1.0": digest}


def test_later_pages_show_the_stage_as_the_first_did(cluster):
    name = new_pipeline(cluster)
    old = release(cluster, name, "web", "old", ["a", "b"])
    last = cluster.call(1, f"{API}/environments/test?pipeline={name}&n=1").json()["last"]
    release(cluster, name, "web", "new", ["a", "b", "c"])
    assert environment(cluster, 2, name, "test", f"&n=9&last={last}") == {f"test/{name}/web:b": old}


def test_a_rollback_is_for_those_who_may_and_only_to_what_was_there(cluster):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    reader = new_approver(cluster, "rita" + name, f"test/{name}/**")
    approver = new_approver(cluster, "ann" + name, f"prod/{name}/**")
    never = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
    body = {"pipeline": name, "to": "test", "kind": "rollback",
            "items": [{"repo": f"test/{name}/web", "digest": never, "tags": ["1.0"]}]}
    done = put_json(cluster, 2, f"{API}/promotions", body, "POST")
    assert done.status == 202 or done.status == 200, done
    body["to"] = "prod"
    body["items"][0]["repo"] = f"prod/{name}/web"
    refused = put_json(cluster, 3, f"{API}/promotions", body, "POST", auth=reader)
    assert refused.status == 403, refused
    for auth in (True, approver):
        refused = put_json(cluster, 3, f"{API}/promotions", body, "POST", auth=auth)
        assert refused.status == 400 and "never promoted" in str(refused.json()), refused


def test_bad_moments_are_told_what_is_wrong(cluster):
    name = new_pipeline(cluster)
    for query, status in (("&revision=1", 404), ("&revision=x", 400), ("&at=tuesday", 400),
                          ("&index=-1", 400)):
        answer = cluster.call(1, f"{API}/environments/prod?pipeline={name}{query}")
        assert answer.status == status and answer.error(), (query, answer)
    assert cluster.call(1, f"{API}/environments/nowhere?pipeline={name}").status == 404
    assert cluster.call(1, f"{API}/diff?pipeline={name}&from=dev&to=nowhere").status == 404
    assert cluster.call(1, f"{API}/diff?pipeline={name}").status == 404
    assert cluster.call(1, f"{API}/diff").status == 400
