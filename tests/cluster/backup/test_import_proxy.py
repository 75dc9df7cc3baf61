"""An import reaches its source as other programs of its user do. The proxy and the source are the test's own."""
import contextlib
import subprocess
import uuid

import caisson
import command
from caches import Upstream
from connections import make_server_certificate
from forward_proxy import ForwardProxy


def test_by_the_proxy_of_the_environment_with_a_private_ca(cluster, tmp_path):
    """The cluster is on this machine, and needs no proxy."""
    make_server_certificate(tmp_path, "DNS:old.test")
    into = "moved-" + uuid.uuid4().hex[:8]
    with Upstream(tls=(tmp_path / "crt.pem", tmp_path / "key.pem")) as old, contextlib.closing(
            ForwardProxy({"old.test": ("127.0.0.1", int(old.url.rsplit(":", 1)[1]))})) as proxy:
        image = old.push("app", "1", [into.encode()])
        env = {name: value for name, value in command.environment(cluster).items()
               if not name.lower().endswith("_proxy")}
        done = subprocess.run(
            [caisson.BINARY, "image", "import", "https://old.test", "--into", into,
             "--source-ca-file", tmp_path / "crt.pem"],
            env={**env, "all_proxy": "http://" + proxy.address}, capture_output=True, text=True, timeout=120,
            check=False)
        assert done.returncode == 0, done
        assert {(method, target) for method, target, _ in proxy.seen} == {("CONNECT", "old.test:443")}
    assert cluster.call(1, f"/v2/{into}/app/manifests/1").headers["Docker-Content-Digest"] == image
