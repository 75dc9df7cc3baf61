"""A node on a small disk of its own."""
import contextlib
import subprocess

import pytest

import caisson
import rights


@contextlib.contextmanager
def small_disk(cluster, room):
    """Restarts the only node on a disk with about that many free bytes."""
    rights.need_namespaces()
    script = ('mount -t tmpfs tmpfs "$1" || exit 99; cp -a "$2/." "$1"; '
              'mount -o remount,size=$(($(du -sB1 "$1" | cut -f1) + $3)) "$1"; mount --bind "$1" "$2"; '
              'exec "$4" serve --config "$2.yaml"')
    cluster.kill(1)
    (cluster.dir / "small").mkdir()
    with open(cluster.data_dir(1) / "caisson.log", "ab") as log, subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec", script, "-", cluster.dir / "small", cluster.data_dir(1), str(room),
             caisson.BINARY], stderr=log) as node:
        try:
            caisson.wait_until(lambda: node.poll() is not None or cluster.is_ready(1), 30, "the node is ready")
            if node.poll() == 99:
                pytest.skip("mount namespaces are not allowed here")
            yield
        finally:
            node.kill()
