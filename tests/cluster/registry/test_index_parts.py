"""The ways in which Docker 26 and BuildKit 0.35 push: each part of an index under the tag, and attestations whose
subject other builds share."""
import json
import os

import pytest

import caisson
import command
from accounts import new_user
from artifacts import attach
from caisson import wait_until
from pipelines import ask, new_approver, new_pipeline

API = "/api/v1"
ATTESTATION = "application/vnd.docker.attestation.manifest.v1+json"
UNKNOWN = {"platform": {"os": "unknown", "architecture": "unknown"}}


class Builder:
    """Pushes to the first stage of a new pipeline."""

    def __init__(self, cluster, **stages):
        self.cluster, self.name = cluster, new_pipeline(cluster, **stages)
        self.repository, self.bodies = f"dev/{self.name}/web", {}
        self.login = True

    def blob(self, media_type, data):
        return {"mediaType": media_type, "digest": self.cluster.push_blob(1, self.repository, data), "size": len(data)}

    def make(self, media_type, **members):
        body = json.dumps({"schemaVersion": 2, "mediaType": media_type, **members}).encode()
        self.bodies[caisson.digest_of(body)] = body
        return {"mediaType": media_type, "digest": caisson.digest_of(body), "size": len(body)}

    def put(self, tag, *manifests, status=201):
        for one in manifests:
            answer = self.cluster.put_manifest(1, self.repository, tag or one["digest"], self.bodies[one["digest"]],
                                               one["mediaType"], self.login)
            assert answer.status == status, answer
        return answer

    def image(self):
        return self.make(caisson.MANIFEST, config=self.blob(caisson.CONFIG, b'{"os": "linux"}'),
                         layers=[self.blob(caisson.LAYER, os.urandom(8))])

    def attestation(self, subject=None):
        layers = [self.blob("application/vnd.in-toto+json", os.urandom(8).hex().encode())
                  | {"annotations": {"in-toto.io/predicate-type": "https://slsa.dev/provenance/v1"}}]
        if subject is None:
            config = self.blob(caisson.CONFIG, b'{"os": "unknown"}')
            return self.make(caisson.MANIFEST, layers=layers, config=config) | UNKNOWN
        return self.make(caisson.MANIFEST, layers=layers, config=self.blob("application/vnd.oci.empty.v1+json", b"{}"),
                         artifactType=ATTESTATION, subject=subject) | UNKNOWN

    def push(self, tag, *parts, tags_parts=True):
        index = self.make(caisson.INDEX, manifests=parts)
        self.put(tag if tags_parts else None, *parts)
        self.put(tag, index)
        return index["digest"]

    def history(self, tag):
        path = f"{API}/repositories/{self.repository}/tags?tag={tag}&history=true"
        return self.cluster.call(1, path).json()["history"]

    def promotions(self):
        return self.cluster.call(1, f"{API}/promotions?pipeline={self.name}").json()["promotions"]

    def gate(self, promotion, name):
        gates = self.cluster.call(1, f"{API}/promotions/{promotion['id']}").json()["gates"]
        return next(gate for gate in gates if gate["id"] == name)


def test_parts_leave_no_trace_in_the_history_of_the_tag(cluster):
    builder = Builder(cluster)
    image, alone = builder.image(), builder.image()
    first = builder.push("latest", image, builder.attestation())
    builder.put("latest", alone)
    second = builder.push("latest", builder.attestation(image), builder.image(), image)
    history = builder.history("latest")
    assert [one["digest"] for one in history] == [second, alone["digest"], first]
    assert [(one["until"], one["deleted_by"]) for one in history[1:]] == [(one["since"], None) for one in history[:-1]]


def test_who_may_not_move_tags_can_push_an_image_with_its_attestation(cluster):
    builder = Builder(cluster)
    image, other, attestation = builder.image(), builder.image(), builder.attestation()
    builder.put("theirs", image)
    builder.put(None, other)
    builder.login = new_user(cluster, "ci" + builder.name, ["pull", "add"], builder.repository)
    for tag, parts in ("1", [image, attestation]), ("2", [builder.attestation(image), image]):
        index = builder.push(tag, *parts)
        assert [one["digest"] for one in builder.history(tag)] == [index]
    assert "stored without the tag" in builder.put("3", image, attestation).headers["Warning"]
    assert b"that image keeps the tag" in builder.put("3", other, status=403).body
    reordered = builder.make(caisson.INDEX, manifests=[attestation, image])
    builder.put("1", builder.attestation(), reordered, status=403)
    builder.put("theirs", attestation, reordered, status=403)


def test_who_may_not_move_tags_can_push_twice_as_buildx_does(cluster):
    builder = Builder(cluster)
    parts, other = [builder.image(), builder.image(), builder.attestation()], builder.image()
    builder.push("theirs", *parts, tags_parts=False)
    builder.login = new_user(cluster, "ci" + builder.name, ["pull", "add"], builder.repository)
    index = builder.push("1", *parts, tags_parts=False)
    assert builder.push("1", *parts) == index
    assert "stored without the tag" in builder.put("1", parts[0]).headers["Warning"]
    builder.put("1", other, status=403)
    builder.put("theirs", *parts, status=403)
    assert [one["digest"] for one in builder.history("1")] == [index]


def test_a_tag_that_has_moved_is_no_version_after_a_second_push(cluster):
    builder = Builder(cluster)
    parts = builder.image(), builder.attestation()
    builder.put("7", builder.image())
    for tag, tags_parts in ("7", False), ("7", True), ("b12", False):
        index = builder.push(tag, *parts, tags_parts=tags_parts)
    assert cluster.call(1, f"{API}/repositories/{builder.repository}/images/{index}").json()["version"] == "b12"


def test_who_may_not_move_tags_cannot_change_what_a_new_tag_runs(cluster):
    builder = Builder(cluster)
    image, other, attestation = builder.image(), builder.image(), builder.attestation()
    linux = {"platform": {"os": "linux", "architecture": "amd64"}}
    nested = builder.make(caisson.INDEX, manifests=[other | linux], artifactType=ATTESTATION)
    builder.put(None, other, attestation, nested)
    builder.login = new_user(cluster, "ci" + builder.name, ["pull", "add"], builder.repository)
    builder.put("1", image)
    for entry in other | UNKNOWN, nested | linux, nested | UNKNOWN, attestation | linux:
        builder.put("1", builder.make(caisson.INDEX, manifests=[entry, image]), status=403)
    builder.put("1", builder.make(caisson.INDEX, manifests=[attestation, image], artifactType="text/x"), status=403)
    builder.put("1", builder.make(caisson.INDEX, manifests=[attestation, image]))


@pytest.mark.parametrize("has_subject", [False, True])
def test_an_attestation_is_not_promoted_as_an_image(cluster, has_subject):
    builder = Builder(cluster)
    builder.put("1.0.0", builder.attestation(builder.image() if has_subject else None))
    answer = ask(cluster, 1, builder.name, "dev", "test", "1.0.0", wait=2)
    assert answer.status == 400 and "is an attestation of BuildKit" in answer.body.decode(), answer


@pytest.mark.slow
def test_a_push_that_stopped_half_way_is_left_out(cluster):
    builder = Builder(cluster, test={"auto": "newest"})
    builder.put("latest", builder.attestation(), builder.image())
    trail = f"{API}/audit/entries?pipeline={builder.name}"
    wait_until(lambda: b"PUSH_INCOMPLETE" in cluster.call(1, trail).body, 15, "the record")
    assert builder.promotions() == []


@pytest.mark.slow
def test_a_version_whose_push_pauses_is_kept_for_the_index_or_says_why_not(cluster):
    builder = Builder(cluster, test={"auto": "newest", "tags": {"version": "semver"}})
    amd, arm, plain = builder.image(), builder.image(), builder.image()
    amended = builder.make(caisson.MANIFEST, **{"annotations": {"a": "b"}} | {
        key: json.loads(builder.bodies[plain["digest"]])[key] for key in ("config", "layers")})
    builder.put("1.0.0", amd, arm)
    builder.put("2.0.0", plain, amended)
    (alone,) = wait_until(lambda: [one for one in builder.promotions() if one["state"] == "committed"], 20, "2.0.0")
    assert alone["items"][0]["digest"] == amended["digest"]
    assert b"PUSH_INCOMPLETE" in cluster.call(1, f"{API}/audit/entries?pipeline={builder.name}").body

    index = builder.push("1.0.0", amd, arm, tags_parts=False)
    wait_until(lambda: any(one["state"] == "committed" and one["items"][0]["digest"] == index
                           for one in builder.promotions()), 10, "the promotion of the index")

    builder.push("2.0.0", amended, arm, tags_parts=False)
    wait_until(lambda: any(one["code"] == "VERSION_TAKEN" for one in builder.promotions()), 10, "the refusal")
    said = command.run(cluster, "why", f"test/{builder.name}/web:2.0.0", code=4)
    assert "a part of this index that was promoted before" in " ".join(str(said).split())


def test_rebuilds_keep_the_approvals_and_the_soak_time(cluster):
    ann = "ann" + os.urandom(4).hex()
    login = new_approver(cluster, ann, "**")
    builder = Builder(cluster, test={"auto": "newest", "gates": [
        {"id": "soak", "type": "soak", "min": "2h"}, {"id": "ok", "type": "approvals", "rules": [{"users": [ann]}]}]})
    image = builder.image()
    parts = image, builder.attestation(image)
    index = builder.push("1.0", *parts)
    (release,) = wait_until(builder.promotions, 10, "the promotion")
    assert release["items"][0]["digest"] == index
    answer = cluster.call(1, f"{API}/promotions/{release['id']}/approvals", "POST", b'{"decision": "approve"}',
                          {"Content-Type": "application/json"}, login)
    assert answer.status == 202, answer
    ready_at = builder.gate(release, "soak")["ready_at"]

    builder.push("1.0", *parts)
    builder.push("pr-1", image, builder.attestation(image), tags_parts=False)
    wait_until(lambda: len(builder.promotions()) > 1, 10, "the promotion of pr-1")
    assert sorted(one["items"][0]["tags"][0]["name"] for one in builder.promotions()) == ["1.0", "pr-1"]
    assert builder.gate(release, "ok")["result"] == "pass"
    assert builder.gate(release, "soak")["ready_at"] == ready_at

    signature = attach(cluster, 1, builder.repository, image["digest"], image["size"])
    said = str(builder.gate(release, "ok"))
    assert f"since then, {signature[:19]} was attached in {builder.repository} by admin" in said


def test_the_base_gate_names_compression_as_a_cause(cluster):
    builder = Builder(cluster, test={"gates": [{"id": "base", "type": "base-image", "bases": ["base/debian:13"]}]})
    builder.put("1", builder.image())
    ask(cluster, 1, builder.name, "dev", "test", "1", wait=0)
    assert "without force-compression=true" in builder.gate(builder.promotions()[0], "base")["fix"]
