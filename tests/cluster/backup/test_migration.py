"""A migration keeps names and digests, can be repeated, and has a dry run that fails where it would."""
import itertools
import json
import re
import subprocess

import pytest

import caisson
import command
from accounts import new_user
from api import put_json
from docker_registry import PROGRAM, DockerRegistry
from importing import check_content, digest, import_json, referrers, tags
from migration import OldRegistry, apply, move, pipeline
from pipelines import new_approver
from upstream import Upstream

numbers = itertools.count(1)


@pytest.fixture
def old():
    with Upstream() as made:
        yield made


@pytest.fixture
def team(cluster):
    name = f"team{next(numbers)}"
    apply(cluster, pipeline(name))
    return name


def both(cluster, old, *options, fails_with=None):
    """The dry run and then the import must agree."""
    results = [import_json(cluster, old.url, *options, *more, code=1 if fails_with else 0)
               for more in (["--dry-run"], [])]
    assert len({(one["copied"], one["same"]) for one in results}) == 1, results
    for result in results:
        reasons = " ".join(row["reason"] for row in result["left_out"] if row["is_failure"])
        assert (fails_with or "") in reasons, reasons


def leading(cluster, team):
    lockfile = json.loads(command.run(cluster, "stage", "lockfile", "prod", "--pipeline", team))
    return {one["name"]: one["digest"] for one in lockfile["images"]}


def count_revisions(cluster, team):
    return len(cluster.call(1, f"/api/v1/promotions?pipeline={team}").json()["promotions"])


def signature_tag(image):
    return image.replace(":", "-") + ".sig"


def test_a_stage_follows_the_old_registry_until_its_first_promotion(cluster, old, team):
    web = f"{team}/web"
    first = old.push(web, "1.0.0", [b"first"])
    old.push(web, "latest", [b"first"])
    old.push(f"tools-{team}", "1", [b"in no pipeline"])
    both(cluster, old, "--as-release")
    assert digest(cluster, f"tools-{team}", "1") is not None

    rebuilt = old.push(web, "1.0.0", [b"pushed again"])
    index, platforms = old.push_index(web, "1.1.0", {"linux/amd64": [b"1"], "linux/arm64": [b"2"]})
    old.repository(web).tags["latest"] = index
    both(cluster, old, "--as-release")
    old.push(web, "pr-17", [b"branch"])
    old.push(web, "1.0.1", [b"backport"])
    both(cluster, old, "--as-release")
    assert tags(cluster, web) == old.repository(web).tags
    for image in (first, rebuilt, index, *platforms.values()):
        check_content(cluster, web, image)
    assert leading(cluster, team) == {"web": index}
    assert move(cluster, old.url)["copied"] == 0 and count_revisions(cluster, team) == 3
    assert "caisson-import" not in command.run(cluster, "repository", "list")

    released = cluster.push_image(1, f"{team}/dev/web", "1.2.0", team)
    command.run(cluster, "promote", f"{team}/dev/web:1.2.0", "--wait", "30s")
    both(cluster, old, "--as-release")
    old.push(web, "1.3.0", [b"too late"])
    both(cluster, old, "--as-release", fails_with="first promotion")
    assert digest(cluster, web, "1.3.0") is None and leading(cluster, team) == {"web": released}


def test_a_rollback_returns_to_an_earlier_import_and_is_not_undone(cluster, old, team):
    good = old.push(f"{team}/web", "1.0.0", [b"good"])
    move(cluster, old.url)
    old.push(f"{team}/web", "1.1.0", [b"bad"])
    move(cluster, old.url)
    command.run(cluster, "rollback", f"{team}/web:1.1.0", "--reason", "bad", "--wait", "30s")
    old.push(f"{team}/web", "1.1.0", [b"bad again"])
    both(cluster, old, "--as-release", fails_with="first promotion")
    assert leading(cluster, team) == {"web": good}


def test_the_main_channel_follows_the_old_registry_backward_too(cluster, old, team):
    document = pipeline(team)
    document["stages"][1]["channel"] = "stable"
    apply(cluster, document)
    images = [old.push(f"{team}/web", version, [version.encode()]) for version in ("1.0.0", "1.1.0")]
    for image in (images[0], images[1], images[0]):
        old.repository(f"{team}/web").tags["stable"] = image
        move(cluster, old.url)
        assert leading(cluster, team) == {"web": image} and digest(cluster, f"{team}/web", "stable") == image


def test_a_pipeline_may_be_created_between_two_imports(cluster, old):
    team = f"team{next(numbers)}"
    release = old.push(f"{team}/web", "1.1.0", [b"release"])
    import_json(cluster, old.url)
    apply(cluster, pipeline(team))
    old.push(f"{team}/web", "pr-17", [b"branch"])
    both(cluster, old, fails_with="promotion")
    both(cluster, old, "--as-release")
    assert leading(cluster, team) == {"web": release} and digest(cluster, f"{team}/web", "pr-17") is not None


def test_an_import_without_as_release_names_that_option_once(cluster, old, team):
    for name, tag in itertools.product(("web", "api"), ("1.0.0", "1.1.0")):
        old.push(f"{team}/{name}", tag, [f"{name} {tag}".encode()])
    for more in (["--dry-run"], []):
        said = command.run(cluster, "image", "import", old.url, *more, code=1)
        assert (said.count("--as-release"), said.count("left out: ")) == (1, 2) and "caisson promote" not in said, said
    both(cluster, old, "--as-release")
    assert "--as-release" not in command.run(cluster, "image", "import", old.url)

    cluster.push_image(1, f"{team}/dev/web", "1.2.0", team)
    command.run(cluster, "promote", f"{team}/dev/web:1.2.0", "--wait", "30s")
    old.push(f"{team}/web", "1.3.0", [b"too late"])
    said = command.run(cluster, "image", "import", old.url, code=1)
    assert "first promotion" in said and "--as-release" not in said, said


def check_nested_release(cluster, old, team, owner, dev):
    """The old names are closed to pushes, and the team's lead releases to them."""
    both(cluster, old, "--as-release")
    lead = new_user(cluster, f"lead-{team}", ["admin"], owner)
    for name in ("web", "tools/lint", "tools/go/vet"):
        prod = f"{team}/{name}"
        assert tags(cluster, prod) == old.repository(prod).tags
        assert cluster.call(1, f"/v2/{prod}/blobs/uploads/", "POST", auth=lead).status == 403
        built = cluster.push_image(1, f"{dev}/{name}", "2.0.0", prod, lead)
        command.run(cluster, "promote", f"{dev}/{name}:2.0.0", "--wait", "30s", auth=lead)
        assert digest(cluster, prod, "2.0.0") == built


@pytest.fixture
def nested(old):
    team = f"nest{next(numbers)}x"
    for name in ("web", "tools/lint", "tools/go/vet"):
        for tag in ("1.0.0", "1.1.0"):
            old.push(f"{team}/{name}", tag, [f"{name} {tag}".encode()])
    return team


def test_the_advice_for_a_nested_name_keeps_it(cluster, old, nested):
    document = pipeline(nested, owner=f"{nested}/**")
    apply(cluster, document)
    for more in (["--dry-run"], []):
        said = command.run(cluster, "image", "import", old.url, "--as-release", *more, code=1)
        advised = re.findall(r"a copy of that pipeline that has (\S+) in place of \*", said)
        assert sorted(advised) == ["tools/*", "tools/go/*"], said
    for i, pattern in enumerate(advised):
        stages = [one | {"repositories": one["repositories"].replace("*", pattern)} for one in document["stages"]]
        apply(cluster, document | {"name": f"{nested}-{i}", "stages": stages})
    check_nested_release(cluster, old, nested, f"{nested}/**", f"{nested}/dev")


def test_one_pipeline_keeps_names_of_any_depth(cluster, old, nested):
    owner = f"{nested}*/**"
    apply(cluster, {"kind": "pipeline", "name": nested, "owner": owner, "stages": [
        {"name": "dev", "repositories": f"{nested}-dev/**"}, {"name": "prod", "repositories": f"{nested}/**"}]})
    check_nested_release(cluster, old, nested, owner, f"{nested}-dev")
    command.run(cluster, "group", "create", nested, "--grant", f"pull:{nested}/**", "--grant", f"push:{nested}-dev/**",
                auth=new_user(cluster, f"other-lead-{nested}", ["admin"], owner))
    assert len(leading(cluster, nested)) == 3


def test_attachments_that_come_later_arrive(cluster, old, team):
    web = f"{team}/web"
    index, platforms = old.push_index(web, "1.0.0", {"linux/amd64": [b"1"]})
    move(cluster, old.url)
    referrer = old.push(web, None, [b"sbom"], subject=platforms["linux/amd64"])
    both(cluster, old, "--as-release")
    assert referrers(cluster, web, platforms["linux/amd64"]) == [referrer]
    for content in (b"signed", b"signed with another key"):
        signature = old.push(web, None, [content], subject=index)
        old.repository(web).tags[signature_tag(index)] = signature
        old.repository(web).tags[signature_tag("sha256:" + "0" * 64)] = signature
        both(cluster, old, "--as-release")
        assert tags(cluster, web) == old.repository(web).tags
    assert leading(cluster, team) == {"web": index}


def test_each_import_needs_the_vote_and_keeps_what_waited(cluster, old, team, tmp_path):
    web, voter = f"{team}/web", new_approver(cluster, f"voter-{team}", "none")
    apply(cluster, pipeline(team, changes={"users": [voter[0]], "min": 1}))
    first = old.push(web, "latest", [b"first"])
    assert "would wait for the vote" in json.dumps(move(cluster, old.url, "--dry-run"))
    move(cluster, old.url, code=3)
    second = old.push(web, "latest", [b"second"])
    for _ in range(2):
        assert move(cluster, old.url, code=3)["waiting"] == 2
    assert first in command.run(cluster, "pipeline", "approve", team, auth=voter)
    assert (digest(cluster, web, first), digest(cluster, web, "latest")) == (first, second)
    move(cluster, old.url)

    pinned = old.push(web, None, [b"pinned"])
    (tmp_path / "pinned").write_text(f"{web}@{pinned}\n")
    move(cluster, old.url, "--pinned", str(tmp_path / "pinned"), code=3)
    assert digest(cluster, web, pinned) is None
    command.run(cluster, "pipeline", "approve", team, auth=voter)
    check_content(cluster, web, pinned)


def test_temporary_copies_that_stay_are_named(fresh_cluster, old):
    cluster, remove = fresh_cluster(nodes=1), "caisson repository delete caisson-import/shop/web"
    voter = new_approver(cluster, "voter", "none")

    def run(*arguments, **more):
        return command.run(cluster, *arguments, node=1, **more)

    def notes():
        done = subprocess.run([caisson.BINARY, "doctor", "-o", "json"], env=command.environment(cluster, node=1),
                              capture_output=True, timeout=60, check=False)
        return [one for one in json.loads(done.stdout)["findings"] if one["about"] == "import"]

    run("apply", "-f", "-", stdin=json.dumps(pipeline("shop", changes={"users": [voter[0]], "min": 1})))
    old.push("shop/web", "1.0.0", [b"one"])
    assert "caisson-import/" in run("image", "import", old.url, "--as-release", code=3)
    assert remove in run("pipeline", "reject", "shop", auth=voter)
    [note] = notes()
    assert note["is_note"] and note["level"] == "good" and note["fix"].endswith(remove)

    run("image", "import", old.url, "--as-release", code=3)
    assert "will stay in caisson-import/shop/web" in run("pipeline", "delete", "shop", "--dry-run")
    run("pipeline", "delete", "shop", code=3)
    said = run("pipeline", "show", "shop", "--pending", auth=voter)
    assert "will stay in caisson-import/shop/web" in said
    deletion = re.search(r"deletion of pipeline shop, revision (\S+)", said)[1]
    assert "will stay in" in run("pipeline", "approve", "shop", "--revision", deletion, auth=voter)
    assert notes()
    run(*remove.split()[1:])
    assert not notes()


def test_a_dry_run_meets_holds_and_the_rules_for_tags(cluster, old, team):
    web, document = f"{team}/web", pipeline(team)
    document["stages"][1]["tags"] = {"version": "semver"}
    apply(cluster, document)
    index, platforms = old.push_index(web, "1.2.4", {"linux/amd64": [team.encode()]})
    old.repository(web).tags.update({"1.2": index, "pr-17": index})
    both(cluster, old, "--as-release", fails_with="tag pr-17")
    old.delete_tag(web, "pr-17")

    command.run(cluster, "stage", "freeze", "prod", "--pipeline", team, "--reason", "holidays")
    both(cluster, old, "--as-release", fails_with="frozen")
    command.run(cluster, "stage", "unfreeze", "prod", "--pipeline", team)
    both(cluster, old, "--as-release")
    assert tags(cluster, web) == {"1.2": index, "1.2.4": index}

    command.run(cluster, "image", "quarantine", f"{web}@{platforms['linux/amd64']}", "--reason", "malware")
    old.push_index(f"{team}/api", "1.0.0", {"linux/amd64": [team.encode()], "linux/arm64": [b"other"]})
    both(cluster, old, "--as-release", "--repositories", f"{team}/api", fails_with="quarantined")


def test_a_dry_run_meets_rights_and_incomplete_indexes(cluster, old, team):
    name = f"tools-{team}"
    old.push(name, "1", [b"one"])
    reader = new_approver(cluster, f"reader-{team}", name)
    for options in ([], ["--dry-run"], ["--as-release"], ["--as-release", "--dry-run"]):
        command.run(cluster, "image", "import", old.url, *options, auth=reader, code=1)
    _, platforms = old.push_index(name, "2", {"linux/amd64": [b"1"], "linux/arm64": [b"2"]})
    del old.repository(name).manifests[platforms["linux/arm64"]]
    both(cluster, old, fails_with="linux/arm64")


def test_a_dry_run_sees_an_image_that_is_attached_to_another(cluster, old, team):
    image = old.push(f"{team}/web", "1.0.0", [b"one"])
    old.push(f"{team}/web", signature_tag(image), [b"a program"])
    both(cluster, old, "--as-release", fails_with="runnable")
    old.delete_tag(f"{team}/web", signature_tag(image))
    both(cluster, old, "--as-release")
    assert tags(cluster, f"{team}/web") == {"1.0.0": image}


def test_a_time_limit_for_untagged_images_is_named(cluster, old, team):
    old.push(f"{team}/web", "1.0.0", [b"one"])
    assert "deletes an untagged image" not in json.dumps(move(cluster, old.url))
    command.run(cluster, "gc", "update", "--untagged", "30d", "--repositories", f"{team}/**")
    assert "nobody has pulled for 30d" in json.dumps(move(cluster, old.url))


def test_malformed_lists_of_images_are_refused(cluster, team):
    image = cluster.push_image(1, f"{team}/dev/web", "1.0.0", team)
    request = {"repository": f"{team}/web"}
    for more in ({"tags": []}, {"tags": {"a/b": image}}, {"tags": {"1": 7}}, {"digests": {}}, {"digests": ["x"]},
                 {"as_release": 1}):
        assert put_json(cluster, 1, "/api/v1/imports/check", request | more, "POST").status == 400, more
    request["from"] = f"{team}/dev/web"
    for untagged in ("x", [None], [image] * 1001):
        assert put_json(cluster, 1, "/api/v1/imports", request | {"untagged": untagged}, "POST").status == 400
    missing = request | {"untagged": ["sha256:" + "0" * 64]}
    assert put_json(cluster, 1, "/api/v1/imports", missing, "POST").status == 404
    assert [put_json(cluster, 1, "/api/v1/imports", request, "POST").status for _ in range(2)] == [201, 200]


@pytest.mark.long
@pytest.mark.skipif(PROGRAM is None, reason="docker-registry is not installed")
def test_200_repositories_move_while_builds_go_on(fresh_cluster):
    cluster, teams = fresh_cluster(), ("shop", "pay", "data")
    apply(cluster, *map(pipeline, teams))
    with DockerRegistry() as registry:
        old = OldRegistry(registry.url, registry.directory / "data")
        old.fill([*teams, "library"])
        with old.building():
            move(cluster, old.url)
        # Only the directory has the images whose tags moved before an import saw them.
        last = move(cluster, old.directory)
        assert last["copied"] > 0 and not last["left_out"], last["left_out"]
        old.check_moved(cluster)
        again = move(cluster, old.url)
        assert (again["copied"], again["bytes"]) == (0, 0)
    lockfile = json.loads(command.run(cluster, "stage", "lockfile", "prod", "--pipeline", "shop"))
    assert len(lockfile["images"]) == 50 and all(one["tag"].startswith("1.") for one in lockfile["images"])
    assert "caisson-import" not in command.run(cluster, "repository", "list")
