"""Replacing the cluster's signing key. The steps of docs/use/admission.md do it with cosign and Kyverno."""
import contextlib
import json

import pytest

import command
from caisson import wait_until
from receipts import Shop
from restores import Restored
from versions import wait_announced


def keys(cluster):
    return cluster.call(1, "/api/v1/signing-key").json()


def signers(shop, cluster=None):
    return {envelope["signatures"][0]["keyid"] for envelope in shop.envelopes(cluster)}


def test_what_was_signed_verifies_until_its_key_is_forgotten(fresh_cluster, tmp_path):
    shop = Shop(fresh_cluster(nodes=1))
    cluster, bundle, trusted = shop.cluster, tmp_path / "bundle.tar", tmp_path / "all.pub"
    promotion = json.loads(shop.run("promote", f"dev/{shop.name}/web:1.0", "--wait", "50s", "-o", "json"))["id"]
    first = keys(cluster)
    (tmp_path / "receipt").write_text(shop.run("promotion", "receipt", promotion))
    shop.run("stage", "report", "test", "--since", "1h", "--file", tmp_path / "report", "--allow-incomplete")
    shop.run("image", "export", f"dev/{shop.name}/web:1.0", "--to", bundle)

    def verify(is_trusted):
        trusted.write_text(shop.run("signing-key", "show", "--all"))
        for name in ("receipt", "report"):
            shop.run("stage", "verify", tmp_path / name, "--public-key", trusted, "--allow-incomplete",
                     code=0 if is_trusted else 1)
        for options in ((), ("--trust", trusted)):
            shop.run("image", "import", bundle, *options, code=0 if is_trusted else 2)

    assert "--prepare" in shop.run("signing-key", "rotate", code=4)
    assert "rotate" in shop.run("signing-key", "forget", code=1)
    prepared = shop.run("signing-key", "rotate", "--prepare", "-q")
    shop.run("signing-key", "rotate", "--dry-run")
    assert shop.run("signing-key", "show") == first["pem"] and signers(shop) == {first["key"]}

    shop.run("signing-key", "rotate")
    second = keys(cluster)
    assert signers(shop) == {second["key"]} and "next" not in second
    assert shop.run("signing-key", "show") == prepared != first["pem"]
    assert second["key"] in shop.run("promotion", "receipt", promotion)
    verify(True)
    assert "only the first" in shop.run("signing-key", "create", "self", "--key-file", trusted)

    shop.run("signing-key", "forget")
    verify(False)
    entries = json.loads(shop.run("audit", "list", "-o", "json"))["entries"]
    assert {entry["action"]: entry["details"] for entry in entries if "signing-key" in entry["action"]} == {
        "signing-key.prepared": {"key": second["key"]},
        "signing-key.replaced": {"key": second["key"], "former": first["key"]},
        "signing-key.forgotten": {"keys": [first["key"]]}}


@pytest.mark.long
def test_receipts_that_cannot_be_replaced_stay_and_are_reported(fresh_cluster):
    shop = Shop(fresh_cluster(nodes=1))
    shop.promote()
    first = signers(shop)
    shop.run("quota", "create", shop.receipts, "--bytes", "1", "--force")
    shop.run("signing-key", "rotate", "--prepare")
    assert "still needed for 3 receipts" in shop.run("signing-key", "rotate", code=3)
    assert signers(shop) == first
    assert shop.cluster.call(1, "/api/v1/signing-key/former", "DELETE").status == 204
    shop.run("quota", "delete", shop.receipts, "--yes")
    wait_until(lambda: signers(shop) == {keys(shop.cluster)["key"]}, 60, "the new receipts")


@pytest.mark.slow
def test_a_proof_names_the_key_that_signed_it(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    wait_announced(cluster)
    command.run(cluster, "signing-key", "rotate", node=1)  # The cluster has never signed anything.
    signer = keys(cluster)["key"]
    cluster.push_image(1, "web", "1.0", "web")
    path = cluster.call(1, "/api/v1/proofs", "POST", {"repository": "web", "tag": "1.0"}).headers["Location"]
    wait_until(lambda: cluster.call(1, path).json()["statements"], 60, "the statement")
    for verb, key in (("rotate", signer), ("forget", "")):
        command.run(cluster, "signing-key", verb, node=1)
        proof = cluster.call(1, path).json()
        assert proof["key"] == proof["statements"][0]["key"] == key


@pytest.mark.slow
def test_other_clusters_and_backups_get_the_new_keys(fresh_cluster, run, tmp_path):
    shop, other = Shop(fresh_cluster(nodes=1)), fresh_cluster(nodes=1)
    shop.promote()

    def transfer(name, *options):
        shop.run("image", "export", "test/**", f"{shop.name}/**", "--to", tmp_path / f"{name}.tar")
        (tmp_path / name).write_text(shop.run("signing-key", "show"))
        command.run(other, "signing-key", "create", name, "--key-file", tmp_path / name, node=1)
        command.run(other, "image", "import", tmp_path / f"{name}.tar", *options, node=1)
        assert signers(shop, other) == {keys(shop.cluster)["key"]}

    transfer("first")
    shop.run("signing-key", "rotate", "--prepare")
    shop.run("signing-key", "rotate")
    transfer("second", "--force")

    shop.run("signing-key", "rotate", "--prepare")
    before = keys(shop.cluster)
    wait_until(lambda: shop.cluster.call(1, "/api/v1/cluster/ca", "POST").status == 201, 60, "a new CA")
    shop.run("ca", "forget", "--force")
    shop.run("backup", "create", tmp_path / "backup")
    with contextlib.closing(Restored(run, tmp_path / "backup", tmp_path / "restored")) as restored:
        restored.serve()
        restored.admin = shop.cluster.admin
        assert keys(restored) | {"cluster": before["cluster"]} == before
        assert restored.call(1, "/api/v1/signing-key/receipts").json() == {"outdated": 0}
        wait_until(lambda: restored.call(1, "/api/v1/signing-key", "POST").status == 200, 60, "the rotation")
        wait_until(lambda: signers(shop, restored) == {before["next"]["key"]}, 60, "the new receipts")
