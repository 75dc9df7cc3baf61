"""A pipeline that requires two people for its own changes gets them on every node."""
import json
import re

import caisson
import command
from api import put_json
from pipelines import Guarded, as_file, new_approver, new_pipeline


def test_a_change_waits_for_two_people(cluster, run, tmp_path):
    name = new_pipeline(cluster)
    path = f"/api/v1/pipelines/{name}"
    people = [new_approver(cluster, person + name, f"prod/{name}/**") for person in ("ann", "ben", "cyd")]
    document = cluster.call(1, path).json()
    document.update({"groups": {"owners": [people[0][0], people[1][0]]},
                     "changes": {"group": "owners", "min": 2}})
    assert put_json(cluster, 1, path, document).status == 200
    before = cluster.call(2, path).headers["ETag"]
    assert cluster.call(3, path + "/change").status == 404

    document["stages"][2]["gates"] = [{"id": "size", "type": "size", "maxImage": "1GiB"}]
    file = tmp_path / "pipeline.json"
    file.write_text(json.dumps(as_file(document)))
    done = run("apply", "-f", file, "-o", "json", "--server", cluster.url(2), "--user",
               "admin", env={"CAISSON_PASSWORD": cluster.admin[1]})
    [waiting] = [change["waits"] for change in json.loads(done.stdout)["changes"]]
    assert done.returncode == 3 and waiting["agreed"] == 0, done
    change = cluster.call(3, path + "/change").json()
    assert change["revision"] == waiting["revision"] and change["document"] == document

    def approve(node, person, revision=change["revision"], decision="approve"):
        return put_json(cluster, node, path + "/change",
                        {"decision": decision, "revision": revision}, "POST", auth=person)

    def may(person):
        return cluster.call(2, path + "/change", auth=person).json()["may"]

    assert [may(person) for person in people] == [["approve", "reject"]] * 2 + [[]]
    assert may(True) == ["reject"], "who proposed it can take it back"
    (listed,) = [one for one in cluster.call(2, "/api/v1/pipelines").json()["pipelines"] if one["name"] == name]
    assert listed["change_waits"]
    assert approve(1, people[2]).status == 403
    assert approve(1, people[0], before.strip('"')).status == 409
    assert approve(1, people[0], "nonsense").status == 400
    assert approve(1, people[0]).status == 202
    assert may(people[0]) == ["reject"]
    assert approve(2, people[0]).status == 202
    assert {cluster.call(node, path).headers["ETag"] for node in (1, 2, 3)} == {before}
    done = run("pipeline", "approve", name, "--server", cluster.url(3), "--user", people[1][0],
               env={"CAISSON_PASSWORD": people[1][1]})
    assert done.returncode == 0 and "in force" in done.stdout, done
    for node in (1, 2, 3):
        assert cluster.call(node, path).json() == document
        assert cluster.call(node, path + "/change").status == 404
    listed = cluster.call(2, path + "/revisions").json()["revisions"]
    assert [one["number"] for one in listed] == [3, 2, 1]
    assert listed[0]["revision"] == change["revision"]
    assert listed[0]["by"] == people[1][0]
    assert len(cluster.call(1, path + "/revisions?before=2").json()["revisions"]) == 1
    kinds = [entry["kind"] for entry in
             cluster.call(1, f"/api/v1/audit/entries?pipeline={name}").json()["entries"]]
    assert kinds == ["policy.changed", "policy.changed", "policy.change-proposed",
                     "policy.change-approved", "policy.change-approved", "policy.changed"], kinds


def attach(cluster, repository, seed, image):
    """Attaches a signature to the image of this seed, with an image's config as cosign does."""
    config, _, manifest = cluster.image(f"signature of {seed}")
    layer = json.dumps({"critical": {"image": {"docker-manifest-digest": image}}}).encode()
    for blob in (config, layer):
        cluster.push_blob(1, repository, blob)
    signature = json.loads(manifest)
    signature["layers"] = [{"mediaType": "application/vnd.dev.cosign.simplesigning.v1+json",
                            "digest": caisson.digest_of(layer), "size": len(layer)}]
    signature["subject"] = {"mediaType": signature["mediaType"], "digest": image, "size": len(cluster.image(seed)[2])}
    tag = image.replace(":", "-") + ".sig"
    assert cluster.put_manifest(1, repository, tag, json.dumps(signature).encode()).status == 201


def test_imports_wait_for_them_too(cluster, tmp_path):
    guarded = Guarded(cluster)
    name = guarded.name
    first = f"caisson-import/prod/{name}/web"
    image = cluster.push_image(1, f"{name}/web", "1.0", name)
    cluster.push_image(1, f"{name}/api", "2.0", name + "api")
    attach(cluster, f"{name}/web", name, image)
    cluster.push_image(1, first, "rejected", "left by an earlier run")
    command.run(cluster, "image", "export", f"{name}/**", "--to", str(tmp_path / "old.tar"))
    importing = ("image", "import", str(tmp_path / "old.tar"), "--into", "prod", "--as-release")

    said = command.run(cluster, *importing, code=3)
    assert "0 tags copied" in said and f"caisson pipeline approve {name} --revision sha256:" in said, said
    assert cluster.call(1, f"/v2/prod/{name}/web/manifests/1.0").status == 404
    waiting = set(re.findall(r"--revision (\S+)", said))
    assert set(re.findall(r"--revision (\S+)", command.run(cluster, *importing, code=3))) == waiting
    stranger = new_approver(cluster, "cyd" + name, f"prod/{name}/**")
    assert cluster.call(1, guarded.path + "/change", auth=stranger).status == 404
    assert "2 changes are pending" in command.run(cluster, "pipeline", "approve", name, auth=guarded.people[0], code=64)
    said = guarded.both_approve("--all")
    assert f"import prod/{name}/web" in said and image in said, said
    assert cluster.call(3, f"/v2/prod/{name}/web/tags/list").json()["tags"] == ["1.0", image.replace(":", "-") + ".sig"]
    record = cluster.call(1, f"/api/v1/promotions?pipeline={name}").json()["promotions"][0]
    approvals = cluster.call(1, f"/api/v1/promotions/{record['id']}").json()["approvals"]
    assert [one["actor"] for one in approvals] == [person for person, _ in guarded.people]
    assert "3 the same" in command.run(cluster, *importing)
    assert cluster.call(1, f"/v2/{first}/manifests/1.0").status == 404


def test_retention_waits_for_them_too(cluster, tmp_path):
    guarded = Guarded(cluster)
    name = guarded.name
    rule = {"kind": "retention", "name": name, "repositories": [f"*/{name}/*"], "stages": ["prod"],
            "keep": {"newest": 7}}
    (tmp_path / "rule.yaml").write_text(json.dumps(rule))

    assert "not in effect yet" in command.run(cluster, "apply", "-f", str(tmp_path / "rule.yaml"), code=3)
    assert cluster.call(1, f"/api/v1/retention/{name}").status == 404
    assert "keep" in guarded.both_approve()
    assert cluster.call(1, f"/api/v1/retention/{name}").json()["by"] == "admin"
    command.run(cluster, "retention", "delete", name, code=3)
    command.run(cluster, "pipeline", "reject", name)
    assert cluster.call(1, f"/api/v1/retention/{name}").status == 200

    said = command.run(cluster, "gc", "update", "--untagged", "1d", "--repositories", f"prod/{name}/*", code=3)
    guarded.both_approve("--revision", said.split()[-1])
    assert len([one for one in guarded.audit("setting.added") if name in json.dumps(one)]) == 1

    # A new document and a rule wait side by side; the rest of the files is applied.
    rule["keep"]["newest"] = 1
    guarded.document["stages"][2]["tags"] = {"channels": ["stable"]}
    (tmp_path / "files").mkdir()
    (tmp_path / "files" / "all.yaml").write_text(
        "\n---\n".join(map(json.dumps, [as_file(guarded.document), rule, {"kind": "group", "name": name}])))
    said = command.run(cluster, "apply", "-f", str(tmp_path / "files"), code=3)
    assert "1 change made" in said and said.count("not in effect yet") == 2, said
    guarded.both_approve("--all")
    command.run(cluster, "config", "diff", "-f", str(tmp_path / "files"))
