"""The data of each release opens with this program: every answer is as it was, and the cluster goes
on from there."""
import base64
import contextlib
import json
import re

import pytest

import caisson
import clocks
import stored
import versions
from restores import blob_file

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(clocks.faketime() is None, reason="libfaketime (Debian's faketime) is not installed")]

# Why a restored cluster answers differently, and the beginning of the lines of stored.differences() that this explains.
CHANGED_BY_A_RESTORE = {
    "the cluster has a new ID":
        r"/api/v1/((audit/entries\S*|cluster|signing-key) /json/cluster|event-log\S* /json/events/\d+/(id|source)|"
        r"webhooks /json/webhooks/\d+/state/cursor):",
    "receipts have that ID, so their signatures differ; is_changed_by_a_restore() compares their content":
        r"/api/v1/promotions/\w+/receipt /json/signatures/\d+/sig:",
    "the members are new, and have no zones, weights or standby site":
        r"/api/v1/(cluster /json/members|settings /json/members:|sites /json/sites(:|/1|/0/nodes:))",
    "the new members hold the content": r"/api/v1/blobs/\S+ /json/holders",
    "they have not proven their copies yet": r"/api/v1/proofs/\w+ /json/(copies|waiting):",
    "a new join token replaces those of the old cluster": r"/api/v1/join-tokens /json/tokens",
    "retention pauses for seven days": r"/api/v1/retention-why\S* /json/waits_until:",
}


@pytest.fixture(autouse=True)
def _own_network():
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(stored.own_network())
        except OSError as error:
            pytest.skip(f"the nodes' ports need a network namespace: {error}")
        yield


@pytest.mark.parametrize("archive", stored.ARCHIVES, ids=stored.name_of)
def test_stored_data_answers_as_then_and_goes_on(archive):
    with contextlib.closing(stored.Stored(archive)) as cluster:
        cluster.start()
        answers = cluster.then["answers"]
        for node in stored.numbers(cluster):
            answers_as_then(cluster, node, answers)
        serves_the_same_tags(cluster)
        cluster.kill_all()
        cluster.forget_catalogs()
        cluster.start()
        # The rebuilt catalogs must be equal, so one node is enough for each question.
        cluster.wait_same_state()
        for node in stored.numbers(cluster):
            answers_as_then(cluster, node, dict(list(answers.items())[node - 1::cluster.nodes]))
        goes_on(cluster)


@pytest.mark.parametrize("archive", stored.BACKUPS, ids=stored.name_of)
def test_a_stored_backup_is_restored_and_goes_on(archive):
    with contextlib.closing(stored.Restored(archive)) as cluster:
        cluster.start()
        cluster.wait_copies()
        caisson.wait_until(lambda: not any(cluster.status(node).get("misplaced") for node in stored.numbers(cluster)),
                           60, "all copies are in their places")
        answers = list(cluster.then["answers"].items())
        different = [line for node in stored.numbers(cluster)
                     for line in stored.differences(cluster, node, dict(answers[node - 1::cluster.nodes]))
                     if not is_changed_by_a_restore(line)]
        assert not different, "\n".join(different)
        serves_the_same_tags(cluster)
        pulls_all_images(cluster)
        goes_on(cluster)


def test_evidence_is_verified_again_when_the_last_node_comes_late():
    """The level then rises, and makes all findings void, after the leader has looked for unverified evidence."""
    archive, = (one for one in stored.ARCHIVES if stored.name_of(one) == "10-killed.tar.xz")
    with contextlib.closing(stored.Stored(archive)) as cluster:
        for node in (1, 2):
            cluster.restart(node)
        caisson.let_pass(3)
        assert cluster.status()["level"] == 10
        cluster.start()
        caisson.wait_until(lambda: cluster.status()["level"] > 10, 30, "the level has risen")
        answers_as_then(cluster, 1, {question: answer for question, answer in cluster.then["answers"].items()
                                     if "/changes?" in question})


def answers_as_then(cluster, node, answers):
    different = list(stored.differences(cluster, node, answers))
    assert not different, f"node {node}:\n" + "\n".join(different)


def serves_the_same_tags(cluster):
    """After the migration to the ledger, all tag lists and the images of all tags are exactly those of then."""
    versions.wait_migrated(cluster)
    then = {question: answer for question, answer in cluster.then["answers"].items()
            if re.fullmatch(r"/v2/.+/(tags/list|manifests/[^:/]+)", question) and answer["status"] == 200}
    assert {question.split("/")[-2] for question in then if "/prod/" in question} == {"tags", "manifests"}
    assert {question: stored.answer(cluster, 2, question) for question in then} == then


def is_changed_by_a_restore(line):
    if payloads := re.fullmatch(r"/api/v1/promotions/\w+/receipt /json/payload: (\S+), was (\S+)", line):
        now, before = (json.loads(base64.b64decode(payload)) for payload in payloads.groups())
        return now == {**before, "predicate": {**before["predicate"], "cluster": now["predicate"]["cluster"]}}
    return any(re.match(pattern, line) for pattern in CHANGED_BY_A_RESTORE.values())


def pulls_all_images(cluster):
    """The config and the layers of each manifest that the release served, from the node that joined last."""
    blobs = {}
    for question, answer in cluster.then["answers"].items():
        if (name := re.fullmatch(r"/v2/(.+)/manifests/[^/]+", question)) and answer["status"] == 200:
            manifest = cluster.call(3, question, headers=stored.ANY).json()
            parts = [manifest["config"], *manifest["layers"]] if "config" in manifest else []
            blobs |= {part["digest"]: name[1] for part in parts}
    assert blobs
    for digest, repository in blobs.items():
        # A cache has one copy, which may have been on the node that `make` wipes.
        if repository == "cache/build" and not blob_file(cluster.dir / "backup", digest).exists():
            continue
        pulled = cluster.call(3, f"/v2/{repository}/blobs/{digest}")
        assert caisson.digest_of(pulled.body) == digest, (repository, pulled)


def goes_on(cluster):
    """Logins, an approval that commits a promotion, a push, a restart."""
    users = cluster.then["users"]
    for user in users.items():
        assert cluster.call(1, "/v2/", auth=user).status == 200, user
    promotions = cluster.call(2, "/api/v1/promotions?n=1000").json()["promotions"]
    half_approved = next(one["id"] for one in promotions
                         if one["state"] == "awaiting_approval" and one["approvals"])
    path = f"/api/v1/promotions/{half_approved}"
    approved = cluster.call(3, f"{path}/approvals", "POST", {"decision": "approve"},
                            auth=("ben", users["ben"]))
    assert approved.status in (200, 202), approved
    committed = cluster.call(1, f"{path}?wait=20").json()
    assert committed["state"] == "committed", committed
    digest = cluster.push_image(2, "late/new", "1", "made by the program of now")
    cluster.kill_all()
    cluster.start()
    for node in stored.numbers(cluster):
        pulled = cluster.call(node, "/v2/late/new/manifests/1", headers=stored.ANY)
        assert caisson.digest_of(pulled.body) == digest, pulled
