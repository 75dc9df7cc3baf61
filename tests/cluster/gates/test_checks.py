"""A check counts for its stage, and a platform's failure blocks its index. Each refusal prints a command that helps."""
import json
import re
import shlex

import caisson
import command
from accounts import new_user
from api import expect
from pipelines import new_name

INDEX = "application/vnd.oci.image.index.v1+json"


def push_index(cluster, repository):
    """Returns the digests of the platforms."""
    digests = {name: cluster.push_image(1, repository, name, repository + name) for name in ("amd64", "arm64")}
    entries = [{"mediaType": caisson.MANIFEST, "digest": digest, "platform": {"os": "linux", "architecture": name},
                "size": len(cluster.call(1, f"/v2/{repository}/manifests/{digest}",
                                         headers={"Accept": caisson.MANIFEST}).body)}
               for name, digest in digests.items()]
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": entries}).encode()
    expect(cluster.call(1, f"/v2/{repository}/manifests/1.0", "PUT", index, headers={"Content-Type": INDEX}), 201)
    return digests


def test_the_printed_commands_lead_to_prod(cluster, tmp_path):
    name = new_name()
    ci = new_user(cluster, f"{name}-ci", ["pull"], f"*/{name}/*")
    gates = [{"id": "smoke", "type": "status", "contexts": [{"name": "smoke", "reporter": ci[0]}]}]
    stages = [{"name": stage, "repositories": f"{stage}/{name}/*", **({} if stage == "dev" else {"gates": gates})}
              for stage in ("dev", "test", "prod")]
    file = tmp_path / "pipeline.json"
    file.write_text(json.dumps({"kind": "pipeline", "name": name, "stages": stages}))
    command.run(cluster, "apply", "-f", file)
    arm = push_index(cluster, f"dev/{name}/web")["arm64"]

    def report(image, *words):
        command.run(cluster, "check", "create", image, "--context", "smoke", "--state", *words, auth=ci)

    def follow_advice(source, target, code, cause):
        said = command.run(cluster, "promote", f"{source}/{name}/web:1.0", "--wait", "1s", code=code)
        assert cause in " ".join(said.split())
        command.run(cluster, *shlex.split(re.search(r"caisson (check create .* --state success)", said)[1]), auth=ci)
        caisson.wait_until(
            lambda: cluster.call(1, f"/v2/{target}/{name}/web/manifests/1.0", headers={"Accept": INDEX}).status == 200,
            20, "the report wakes the promotion")

    report(f"dev/{name}/web@{arm}", "failure", "--reason", "port 80 is closed")
    report(f"dev/{name}/web:1.0", "success")
    listed = command.run(cluster, "check", "list", f"dev/{name}/web:1.0").splitlines()
    assert [(row.split()[1], row.split()[-1]) for row in listed] == [
        ("STATE", "PLATFORM"), ("success", "index"), ("failure", "linux/arm64")]
    assert "PLATFORM" not in command.run(cluster, "check", "list", f"dev/{name}/web@{arm}")
    shown = command.run(cluster, "image", "show", f"dev/{name}/web:1.0")
    assert f"check smoke of its image {arm[:19]} for linux/arm64: failure" in " ".join(shown.split())
    index = cluster.call(1, f"/v2/dev/{name}/web/manifests/1.0", headers={"Accept": INDEX})
    path = f"/api/v1/statuses?digest={index.headers['Docker-Content-Digest']}"
    stranger = new_user(cluster, f"{name}-other", ["pull"], "elsewhere/*")
    assert [len(cluster.call(1, path, auth=user).json()["platform_statuses"]) for user in (ci, stranger)] == [1, 0]
    follow_advice("dev", "test", 2, f"(linux/arm64) was reported as failure by {ci[0]}: port 80 is closed")
    follow_advice("test", "prod", 3, "has not been reported yet in stage test")


def test_the_checks_of_a_large_index_are_cut_and_say_so(cluster):
    repository = f"dev/{new_name()}/web"
    amd = push_index(cluster, repository)["amd64"]
    for context in "smoke", "load":
        command.run(cluster, "check", "create", f"{repository}@{amd}", "--context", context, "--state", "success")
    index = cluster.call(1, f"/v2/{repository}/manifests/1.0", headers={"Accept": INDEX}).json()
    entry = index["manifests"][0]
    for n, is_cut in (500, False), (501, True):
        entries = [entry | {"platform": entry["platform"] | {"variant": f"v{i}"}} for i in range(n)]
        body = json.dumps(index | {"manifests": entries}).encode()
        expect(cluster.put_manifest(1, repository, "all", body, INDEX), 201)
        for path in "statuses?digest=", "digests/":
            found = cluster.call(1, f"/api/v1/{path}{caisson.digest_of(body)}").json()
            assert (len(found["platform_statuses"]), found["is_platform_statuses_cut"]) == (1000, is_cut)
        assert ("may be omitted" in command.run(cluster, "image", "show", f"{repository}:all", node=1)) == is_cut
