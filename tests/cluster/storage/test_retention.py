"""The tags that rules remove, and those that stay although a rule would remove them; tags that expire; undeletion."""
import json

import pytest

import command
import versions
from api import API, expect_json
from caisson import BINARY, CONFIG, LAYER, MANIFEST, digest_of, expect, wait_until
from pipelines import new_pipeline
from retention_rules import Retained
from versions import _released  # noqa: F401 (a fixture)


# --- rules --------------------------------------------------------------------------------------------------------

def test_a_rule_removes_what_it_does_not_keep(cluster, tmp_path):
    with Retained(cluster) as place:
        place.push(*(f"b{i}" for i in range(8)))
        place.push("release")
        rule = tmp_path / "builds.yaml"
        rule.write_text(f"kind: retention\nname: {place.name}\nrepositories: {place.name}/**\ntags: b*\n"
                        "keep:\n  newest: 5\n")
        assert "3 tags will be removed" in command.run(cluster, "apply", "-f", str(rule))
        assert place.name in command.run(cluster, "retention", "list")
        expected = ["b3", "b4", "b5", "b6", "b7", "release"]
        assert wait_until(lambda: place.tags() == expected, 60, "the rule is in force by itself")
        assert f"{place.name} applies" in command.run(cluster, "retention", "why", f"{place.web}:b5")
        command.run(cluster, "retention", "delete", place.name)
        assert "no rule" in command.run(cluster, "retention", "why", f"{place.web}:b5")
        assert "has no tag b0" in command.run(cluster, "retention", "why", f"{place.web}:b0", code=1)


def test_a_dry_run_lists_what_a_run_removes(cluster):
    with Retained(cluster) as place:
        place.push("1", "2", "3", "4")
        assert place.put({"all": True}) == 0
        assert place.put({"newest": 2}) == 2
        for arguments in (["--dry-run"], []):
            shown = json.loads(command.run(cluster, "retention", "run", *arguments, "-o", "json"))
            ours = {row["tag"] for row in shown["remove"] if row["repository"] == place.web}
            # On a busy machine, the leader may have removed them already.
            assert ours in ({"1", "2"}, set()) and shown["is_complete"], shown
            assert shown["bytes"] > 0 or not ours, shown
        assert place.tags() == ["3", "4"]


def test_a_rule_can_be_tried_before_it_is_in_force(cluster):
    with Retained(cluster) as place:
        tags = ["1.0.0", "1.1.0", "1.2.0", "4815162", "a1b2c3d", "latest", "pr-1"]
        place.push(*tags)
        place.push("1.0.1", "2.0.0", "3.0.0", repository=f"{place.name}/worker")
        place.put({"all": True})  # The draft has the same name, and replaces it.
        exempt = f"{API}/retention/{place.name}-prs"
        names = [f"{place.name}/**"]
        expect(cluster.call(1, exempt, "PUT", {"repositories": names, "tags": ["pr-*"], "keep": {"all": True}}), 200)
        try:
            draft = {"retention": place.name, "repositories": names, "keep": {"versions": 2}}
            shown = command.run(cluster, "retention", "update", place.name, "--unset", "keep-all",
                                "--keep-versions", "2", "--dry-run")
            assert shown.count(f", by the rule {place.name}\n") == 2, shown

            path = f"{API}/retention-preview?retention={place.name}&n=1"
            pages = [expect_json(cluster.call(2, path, "POST", draft))]
            while pages[-1]["last"]:
                pages.append(expect_json(cluster.call(3, f"{path}&last={pages[-1]['last']}", "POST", draft)))
        finally:
            cluster.call(1, exempt, "DELETE")
        assert [(row["repository"], row["tag"], "is_unranked" in row) for page in pages for row in page["remove"]] == [
            (place.web, "1.0.0", False), (f"{place.name}/worker", "1.0.1", False)]
        assert pages[0]["tags"] == 2 and pages[0]["bytes"] > 0 and pages[0]["is_complete"], pages[0]
        assert expect_json(cluster.call(1, f"{API}/retention/{place.name}"))["keep"]["all"]
        assert place.tags() == tags

        for wrong in ({"keep": {"newest": 0}}, {"retention": "No"}, {"kinds": ["helm"]}, {"stages": ["prdo"]},
                      {"keep": {"newest": 1, "images": 1}}):
            expect(cluster.call(1, path, "POST", draft | wrong), 400)
        expect(cluster.call(1, f"{path}&last=0:a:b", "POST", draft), 400)

        place.put({"versions": 9})
        shown = command.run(cluster, "retention", "run", "--dry-run")
        assert f"{place.web}:4815162 is not a version, and is kept" in shown
        assert f"{place.web}:latest is not a version, and is kept" in shown


def test_many_rules_are_previewed_in_one_request(cluster, tmp_path):
    with Retained(cluster) as place:
        place.push("1", "2", "3")
        drafts = [{"retention": f"{place.name}-{newest}", "repositories": [place.web], "keep": {"newest": newest}}
                  for newest in (1, 2)]
        drafts.insert(1, drafts[0] | {"retention": f"{place.name}-1x", "stages": ["prdo"]})
        path = f"{API}/retention-preview/batch"
        answer = expect_json(cluster.call(2, path, "POST", {"retention": drafts}))
        first, refused, second = answer["previews"]
        assert (first["tags"], refused, second["tags"]) == (2, None, 1)
        assert second["remove"] == [{"repository": place.web, "tag": "1", "retention": f"{place.name}-2"}]
        for wrong in ([], drafts[0], drafts[:1] * 501, [*drafts, 7]):
            expect(cluster.call(1, path, "POST", {"retention": wrong}), 400)

        (tmp_path / "retention.yaml").write_text("\n---\n".join(
            json.dumps({"kind": "retention", "name": draft.pop("retention"), **draft}) for draft in drafts))
        shown = command.run(cluster, "apply", "-f", str(tmp_path), "--dry-run")
        # The two rules are equally specific, so a tag stays if either keeps it.
        assert f"rule {place.name}-1, 1 tag will be removed: {place.web}:1" in shown
        assert f"rule {place.name}-2, 1 tag will be removed: {place.web}:1" in shown
        assert f"{place.name}-1x removes cannot be shown in advance: no pipeline has a stage prdo" in shown


def test_apply_previews_the_state_after_all_changes_of_rules(fresh_cluster, tmp_path):
    cluster = fresh_cluster()
    with Retained(cluster) as place:
        place.push("1", "2", "3")
        wide = {"kind": "retention", "name": "wide", "repositories": f"{place.name}/**", "keep": {"newest": 1}}
        guard = {"kind": "retention", "name": "guard", "repositories": place.web, "keep": "all"}
        removal = f"2 tags will be removed: {place.web}:1, {place.web}:2"

        def apply(rules, *options):
            (tmp_path / "retention.yaml").write_text("\n---\n".join(map(json.dumps, rules)))
            return command.run(cluster, "apply", "-f", str(tmp_path / "retention.yaml"), *options)

        assert "will be removed" not in apply([wide, guard], "--dry-run")
        apply([guard])
        assert f"with the retention rule wide, {removal}" in apply(
            [wide, guard | {"repositories": "other/web"}], "--dry-run")
        assert f"with the retention rule wide, {removal}" in apply([wide], "--prune", "--dry-run")
        apply([wide, guard])
        assert f"without the retention rule guard, {removal}" in apply([wide], "--prune", "--dry-run")


def test_files_of_settings_take_one_value_for_a_list(cluster, tmp_path):
    with Retained(cluster) as place:
        (tmp_path / "retention.yaml").write_text(
            f"kind: retention\nname: {place.name}\nrepositories: {place.name}/**\ntags: pr-*\n"
            "kinds: chart\nkeep: {images: 3}\n")
        command.run(cluster, "apply", "-f", str(tmp_path))
        rule = expect_json(cluster.call(2, f"{API}/retention/{place.name}"))
        assert (rule["tags"], rule["kinds"], rule["keep"]) == (["pr-*"], ["chart"], {"images": 3})
        assert place.name not in command.run(cluster, "apply", "-f", str(tmp_path))


def test_a_rule_that_keeps_nothing_is_refused(cluster):
    body = {"repositories": ["nowhere/**"], "keep": {"newest": 0}}
    answer = cluster.call(1, f"{API}/retention/nothing", "PUT", body)
    assert answer.status == 400 and "would remove everything" in answer.error()[1], answer
    assert cluster.call(2, f"{API}/retention/nothing").status == 404
    body = {"repositories": ["nowhere/**"], "stages": ["prdo"], "keep": {"newest": 1}}
    answer = cluster.call(3, f"{API}/retention/nothing", "PUT", body)
    assert answer.status == 400 and "no pipeline has a stage prdo" in answer.error()[1], answer


def test_what_is_needed_stays(cluster):
    """Whatever a rule says: a running image, and a promoted one."""
    name = new_pipeline(cluster)
    web = f"dev/{name}/web"
    with Retained(cluster) as place:
        runs = place.push("runs", "promoted", "old", "new", repository=web)[0]
        command.run(cluster, "lease", "create", f"{web}@{runs}", "--holder", "cluster/eu", "--for", "1h")
        command.run(cluster, "promote", f"{web}:promoted", "--to", "test")
        body = {"repositories": [web], "keep": {"newest": 1}}
        assert expect_json(cluster.call(1, f"{API}/retention/{place.name}", "PUT", body))["removes"] == 1
        place.sweep()
        assert place.tags(repository=web) == ["new", "promoted", "runs"]
        assert "cluster/eu" in command.run(cluster, "retention", "why", f"{web}:runs")
        assert "stage test" in command.run(cluster, "retention", "why", f"{web}:promoted")
        command.run(cluster, "lease", "delete", f"{web}@{runs}", "--holder", "cluster/eu")
        place.sweep()
        assert place.tags(repository=web) == ["new", "promoted"]


@pytest.mark.long
def test_a_leader_that_dies_in_the_middle_takes_nothing_along(fresh_cluster):
    cluster = fresh_cluster()
    place = Retained(cluster)
    place.push(*(f"b{i:03}" for i in range(150)))
    assert place.put({"newest": 5}) == 145
    leader = cluster.leader()
    cluster.kill(leader)
    other = leader % 3 + 1
    wait_until(lambda: cluster.push_image(other, place.web, "pushed", "meanwhile"), 30, "pushes go on")
    expected = ["b146", "b147", "b148", "b149", "pushed"]
    assert wait_until(lambda: place.tags(other) == expected, 120, "the next leader goes on")
    cluster.start()
    for node in (1, 2, 3):
        assert place.tags(node) == expected


@pytest.mark.slow
def test_a_run_spares_what_each_node_has_just_served(cluster):
    with Retained(cluster) as place:
        place.push("b1", "b2", "b3", "b4", "b5")
        place.put({"newest": 1})
        for node in (1, 2, 3):
            expect(cluster.call(node, f"/v2/{place.web}/manifests/b{node}"), 200)
        place.sweep()
        assert place.tags() == ["b1", "b2", "b3", "b5"]
        assert "pulled" in command.run(cluster, "retention", "why", f"{place.web}:b2")


@pytest.mark.slow
def test_a_pull_counts_for_any_repository(cluster):
    with Retained(cluster) as place:
        place.push("1.0")
        place.put({"newest": 0, "pulled": "90d"})
        why = f"{API}/retention-why?repository={place.web}&tag=1.0"
        before = expect_json(cluster.call(1, why))
        assert before["stays"] and "pulled" in before["why"], before
        assert cluster.call(2, f"/v2/{place.web}/manifests/1.0").status == 200
        wait_until(lambda: cluster.call(3, why).json()["until"] > before["until"], 40, "the log knows of the pull")


# --- expiry ---------------------------------------------------------------------------------------

def push_labelled(cluster, repository, tag, labels=None, annotations=None):
    config = json.dumps({"architecture": "amd64", "os": "linux", "config": {"Labels": labels or {}},
                         "rootfs": {"type": "layers", "diff_ids": []}, "created_by": repository + tag}).encode()
    layer = (repository + tag).encode()
    manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "annotations": annotations or {},
                "config": {"mediaType": CONFIG, "digest": digest_of(config), "size": len(config)},
                "layers": [{"mediaType": LAYER, "digest": digest_of(layer), "size": len(layer)}]}
    cluster.push_blob(1, repository, config)
    cluster.push_blob(1, repository, layer)
    expect(cluster.put_manifest(1, repository, tag, json.dumps(manifest).encode()), 201)


def ends(cluster, repository):
    answer = expect_json(cluster.call(2, f"{API}/tag-ends?repository={repository}"))
    return {row["tag"]: row["ends"] for row in answer["ends"]}


def test_a_tag_ends_by_itself(cluster):
    with Retained(cluster) as place:
        place.push("pr-1", "pr-2", "pr-3")
        assert "expires at" in command.run(cluster, "tag", "expire", f"{place.web}:pr-1", "--for", "1s")
        command.run(cluster, "tag", "expire", f"{place.web}:pr-2", "--for", "2w")
        command.run(cluster, "tag", "expire", f"{place.web}:pr-3", "--for", "14d")
        command.run(cluster, "tag", "expire", f"{place.web}:pr-3", "--never")
        assert wait_until(lambda: place.tags() == ["pr-2", "pr-3"], 30, "the tag has ended")
        assert list(ends(cluster, place.web)) == ["pr-2"]
        assert "pr-2" in command.run(cluster, "tag", "list", place.web, "--expiring")


def test_builds_say_when_their_tags_end(cluster):
    with Retained(cluster) as place:
        push_labelled(cluster, place.web, "before-the-rule", labels={"quay.expires-after": "2w"})
        place.put({"newest": 9})
        assert place.tags(1) == ["before-the-rule"]
        push_labelled(cluster, place.web, "label", labels={"quay.expires-after": "2w"})
        push_labelled(cluster, place.web, "annotation", annotations={"quay.expires-after": "1h"})
        push_labelled(cluster, place.web, "never", labels={"quay.expires-after": "never"})
        push_labelled(cluster, place.web, "none")
        assert wait_until(lambda: len(ends(cluster, place.web)) == 2, 10, "both ends are known")
        shown = ends(cluster, place.web)
        assert shown.keys() == {"label", "annotation"} and shown["annotation"] < shown["label"]
        place.put({"all": True})
        assert ends(cluster, place.web) == {}


@pytest.mark.slow
def test_a_label_spares_a_tag_that_was_just_pulled(cluster):
    with Retained(cluster) as place:
        place.put({"newest": 9})
        assert place.tags(1) == []
        for tag in ("pr-1", "pr-2"):
            push_labelled(cluster, place.web, tag, labels={"quay.expires-after": "1s"})
            if tag == "pr-1":
                expect(cluster.call(3, f"/v2/{place.web}/manifests/{tag}"), 200)
        wait_until(lambda: "pr-2" not in place.tags(), 30, "the label acts")
        assert place.tags() == ["pr-1"]


@pytest.mark.long
def test_an_upgrade_ends_labels_without_a_rule_but_not_stated_expiries(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    place = Retained(cluster)
    place.put({"newest": 9}, tags=["pr-*"])
    for tag in ("1.4.2", "pr-1"):
        push_labelled(cluster, place.web, tag, labels={"quay.expires-after": "60s"})
    push_labelled(cluster, place.web, "1.4.3", annotations={"quay.expires-after": "60s"})
    push_labelled(cluster, place.web, "stated")
    expect(cluster.call(1, f"{API}/tag-ends", "PUT", {"repository": place.web, "tag": "stated", "in": "60s"}), 200)
    for node in (1, 2, 3):
        versions.run_version(cluster, node, BINARY)
    wait_until(lambda: (versions.own_level(cluster) or 0) >= 12, 30, "the level has risen")
    assert len(ends(cluster, place.web)) == 4
    wait_until(lambda: not ends(cluster, place.web), 90, "all expiries were due")
    assert place.tags() == ["1.4.2", "1.4.3"]
    cluster.wait_same_state()


def test_a_promotion_lifts_the_end(cluster):
    name = new_pipeline(cluster, [])
    web = f"dev/{name}/web"
    cluster.push_image(1, web, "pr-1", name)
    command.run(cluster, "tag", "expire", f"{web}:pr-1", "--for", "1h")
    command.run(cluster, "promote", f"{web}:pr-1", "--to", "test")
    assert ends(cluster, web) == {}


# --- undeletion ---------------------------------------------------------------------------------------------------

def test_what_was_deleted_comes_back(cluster):
    with Retained(cluster) as place:
        one, two, three = place.push("1.0", "2.0", "3.0")
        four = digest_of(cluster.image(f"{place.name}4.0")[2])
        cluster.push_image(1, place.web, four, f"{place.name}4.0")
        for node, reference in ((1, "1.0"), (2, two), (1, "3.0"), (1, three)):
            expect(cluster.call(node, f"/v2/{place.web}/manifests/{reference}", "DELETE"), 202)
        assert place.tags() == []
        listed = command.run(cluster, "tag", "list", place.web, "--deleted")
        assert [listed.count(digest) for digest in (one, two, three, four)] == [1, 1, 1, 0], listed
        command.run(cluster, "tag", "restore", f"{place.web}:1.0")
        command.run(cluster, "tag", "restore", f"{place.web}@{two}")
        assert place.tags() == ["1.0", "2.0"]
        layer = digest_of(cluster.image(f"{place.name}2.0")[1])
        assert cluster.call(3, f"/v2/{place.web}/blobs/{layer}").status == 200


def test_a_repository_comes_back_as_a_whole(cluster):
    with Retained(cluster) as place:
        for digest in place.push("1.0", "2.0", "3.0"):
            expect(cluster.call(1, f"/v2/{place.web}/manifests/{digest}", "DELETE"), 202)
        assert cluster.call(2, f"/v2/{place.web}/tags/list").status in (200, 404)
        command.run(cluster, "tag", "restore", place.web)
        assert place.tags() == ["1.0", "2.0", "3.0"]


def test_what_a_rule_removed_comes_back(cluster):
    with Retained(cluster) as place:
        place.push("1.0", "2.0")
        place.put({"newest": 1})
        place.sweep()
        assert place.tags() == ["2.0"]
        expect(cluster.call(1, f"{API}/retention/{place.name}", "DELETE"), 204)
        command.run(cluster, "tag", "restore", f"{place.web}:1.0")
        assert place.tags() == ["1.0", "2.0"]


# --- rights -------------------------------------------------------------------------------------------------------

def test_only_who_may_changes_what_stays(cluster):
    with Retained(cluster) as place:
        digest, = place.push("1.0")
        reader = (f"reader-{place.name}", "long enough")
        answer = cluster.call(1, f"{API}/users/{reader[0]}", "PUT", {
            "password": reader[1], "bindings": [{"repositories": place.web, "actions": ["pull"]}]})
        assert answer.status in (200, 201), answer
        why = f"{API}/retention-why?repository={place.web}&tag=1.0"
        assert cluster.call(2, why, auth=reader).status == 200
        assert cluster.call(2, why.replace(place.web, f"{place.name}/other"), auth=reader).status in (403, 404)
        for path, method, body in (("retention", "GET", None), ("retention-runs", "POST", None),
                                   ("retention-preview", "GET", None),
                                   ("retention/x", "PUT", {"repositories": ["**"], "keep": {"newest": 1}}),
                                   ("tag-ends", "PUT", {"repository": place.web, "tag": "1.0", "in": "1s"}),
                                   ("undelete", "POST", {"repository": place.web, "digest": digest})):
            answer = cluster.call(3, f"{API}/{path}", method, body, auth=reader)
            assert answer.status == 403, (path, answer)
        assert place.tags() == ["1.0"]


def test_a_digest_of_another_repository_does_not_come_back(cluster):
    """Otherwise users could read content without the right to."""
    with Retained(cluster) as place:
        digest, = place.push("1.0", repository=f"{place.name}/secret")
        place.push("2.0")
        body = {"repository": place.web, "digest": digest}
        answer = cluster.call(2, f"{API}/undelete", "POST", body)
        assert answer.status == 404, answer
        assert cluster.call(3, f"/v2/{place.web}/manifests/{digest}").status == 404
