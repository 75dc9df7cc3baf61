"""The setting `store`: on the command line, in files, and for disks that are too small."""
import pytest

import buckets
from buckets import must
from caisson import wait_until

pytestmark = pytest.mark.long


def test_store_is_set_exported_and_refused_without_room(bucket, fresh_cluster, tmp_path):
    def refused(*arguments):
        done = buckets.run(cluster, *arguments)
        assert done.returncode != 0
        return done.stderr

    def patterns():
        return cluster.call(1, "/api/v1/settings").json()["repositories"]

    cluster = fresh_cluster(nodes=1, extra=bucket.node_keys)
    assert "has no bucket" in refused("replication", "update", "--store", "both")
    bucket.give_to(cluster)
    assert "disk, both or bucket" in refused("replication", "update", "--store", "tape")
    must(cluster, "replication", "create", "cold/**", "--store", "bucket")
    must(cluster, "replication", "update", "cold/**", "--copies", "2")
    wanted = [{"repositories": "cold/**", "copies": 2, "write_quorum": 2, "store": "bucket"}]
    assert patterns() == wanted
    assert [row.split()[-1] for row in must(cluster, "replication", "list").splitlines()[:3]] == [
        "STORE", "disk", "bucket"]
    must(cluster, "config", "export", "--to", tmp_path / "settings")
    must(cluster, "replication", "update", "cold/**", "--store", "disk")
    assert "store" not in patterns()[0]
    must(cluster, "apply", "-f", tmp_path / "settings", "--yes")
    assert patterns() == wanted

    cluster.push_blob(1, "cold/a", bytes(100_000))
    wait_until(lambda: cluster.status(1)["bucket"]["cache_bytes"] > 0, 60, "it has an object")
    cluster.kill(1)
    with open(cluster.dir / "node-1.yaml", "a") as config:
        config.write("free_space_mark: 1000TiB\n")
    cluster.restart(1)
    cluster.wait_ready()
    wait_until(lambda: cluster.status(1)["bucket"]["cache_bytes"] == 0, 60, "it is evicted")
    assert "room for only 0" in refused("replication", "update", "cold/**", "--store", "disk")
    must(cluster, "replication", "update", "cold/**", "--store", "disk", "--force")
