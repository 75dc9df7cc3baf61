"""A model whose layers are larger than a node's memory limit (tests/support/cluster/large_image.py)."""
import pytest

import large_image

from clients import need

pytestmark = pytest.mark.long


def test_a_node_needs_little_memory_for_large_layers(fresh_cluster, tmp_path):
    need("skopeo")
    cluster = fresh_cluster()
    model = large_image.Model(cluster, layers=1, mib=120, directory=tmp_path)
    for what, work in model.life():
        with large_image.Watch(cluster) as watch:
            work()
        assert 0 < max(watch.most) < large_image.MEMORY_MOST, (what, watch.most)
