"""A node reads its secrets and CA files for each request, and one that hangs stops nothing else."""
import concurrent.futures
import contextlib
import os
import re
import signal
import subprocess

import pytest

import caisson
from connections import make_server_certificate
from forward_proxy import ForwardProxy
from upstream import Upstream


def certificate(folder, name):
    """Makes a certificate for 127.0.0.1 that is its own CA, and returns its file and that of its key."""
    (folder / name).mkdir()
    make_server_certificate(folder / name, f"IP:127.0.0.1,DNS:{name}.example")
    return folder / name / "crt.pem", folder / name / "key.pem"


def test_the_server_and_the_proxy_each_have_their_current_cas(binary, tmp_path):
    """The node keeps its connection between the pulls, but not beyond a change of the CAs."""
    hub_files, proxy_files = certificate(tmp_path, "hub"), certificate(tmp_path, "proxy")
    hub_ca, proxy_ca = hub_files[0].read_text(), proxy_files[0].read_text()
    with Upstream(tls=hub_files) as hub, contextlib.ExitStack() as stack:
        proxy = stack.enter_context(contextlib.closing(ForwardProxy(
            {"hub.example": ("127.0.0.1", int(hub.url.rsplit(":", 1)[1]))}, tls=proxy_files)))
        for name, text in (("remote.pem", hub_ca), ("proxy.pem", proxy_ca)):
            (tmp_path / name).write_text(text)
        cluster = stack.enter_context(contextlib.closing(caisson.Cluster(nodes=1, extra=f"""
remote_ca: {tmp_path}/remote.pem
outbound_proxy: https://{proxy.address}
outbound_proxy_ca: {tmp_path}/proxy.pem
""")))
        hub.push("library/app", "1.0")
        cases = [(hub_ca, proxy_ca, ""), (hub_ca, proxy_ca, ""), (proxy_ca, proxy_ca + hub_ca, "certificate|SSL"),
                 (hub_ca + proxy_ca, hub_ca, "outbound_proxy_ca"), ("", proxy_ca, "contains no certificate"),
                 (proxy_ca + hub_ca, proxy_ca, "")]
        for number, (for_hub, for_proxy, failure) in enumerate(cases):
            (tmp_path / "remote.pem").write_text(for_hub)
            (tmp_path / "proxy.pem").write_text(for_proxy)
            cluster.call(1, f"/api/v1/remotes/r{number}", "PUT", {"upstream": "https://hub.example"})
            answer = cluster.call(1, f"/v2/r{number}/library/app/manifests/1.0")
            assert re.search(failure, answer.body.decode()) and (answer.status == 200) == (not failure), answer
            assert number != 1 or len(proxy.seen) == 1

        # For a command, --ca-file is the server's alone, and the proxy has the system's CAs.
        plain = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        for option, variable, is_trusted in ((hub_files, proxy_files, True), (proxy_files, proxy_files, False),
                                             (hub_files, hub_files, False)):
            hub.forget()
            subprocess.run([binary, "repo", "list", "--server", "https://hub.example", "--ca-file", option[0]],
                           env={**plain, "https_proxy": f"https://{proxy.address}", "SSL_CERT_FILE": str(variable[0])},
                           capture_output=True, timeout=120, check=False)
            assert (hub.count() > 0) == is_trusted, (option, variable)


@pytest.mark.slow
def test_files_that_hang_fail_only_their_requests(tmp_path):
    """A named pipe stands in for a mount that hangs, because opening it waits for a writer."""
    files, private = certificate(tmp_path, "hub"), tmp_path / "private"
    private.mkdir()
    texts = {private / "hook": "a secret", private / "login": "ann:secret", tmp_path / "ca.pem": files[0].read_text()}
    for path, text in texts.items():
        path.write_text(text)
    with Upstream(tls=files) as safe, Upstream() as hub, contextlib.closing(caisson.Cluster(nodes=1, extra=f"""
workers: 1
remote_networks: [127.0.0.1]
remote_ca: {tmp_path}/ca.pem
remote_credentials: {private}
webhook_networks: [127.0.0.1]
webhook_secrets: {private}
""")) as cluster:
        hub.mood.login, hub.mood.user = "basic", "ann:secret"
        for path, settings in (("remotes/safe", {"upstream": safe.url}),
                               ("remotes/hub", {"upstream": hub.url, "credentials": "login"}),
                               ("webhooks/chat", {"url": hub.url, "secret": "hook"})):
            assert cluster.call(1, f"/api/v1/{path}", "PUT", settings).status == 200
        safe.push("library/app", "1.0")
        for path in texts:
            path.unlink()
            os.mkfifo(path)
        requests = {"hook": ("/api/v1/webhooks/chat/test", "POST"), "login": ("/v2/hub/library/app/manifests/1.0",),
                    "ca.pem": ("/v2/safe/library/app/manifests/1.0",)}
        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            waiting = {name: pool.submit(cluster.call, 1, *request) for name, request in requests.items()}
            cluster.push_image(1, "dev/app", "1.0", "beside the hang")
            for name, answer in waiting.items():
                assert f"{name} takes more than 5 s" in answer.result().body.decode(), answer.result()
        threads = len(os.listdir(f"/proc/{cluster.pid(1)}/task"))
        for _ in range(20):
            assert b"hook takes more than" in cluster.call(1, *requests["hook"]).body
        assert len(os.listdir(f"/proc/{cluster.pid(1)}/task")) < threads + 10

        os.replace(files[0], tmp_path / "ca.pem")  # The read of the pipe never returns.
        caisson.wait_until(lambda: cluster.call(1, *requests["ca.pem"]).status == 200, 60, "the CA file is read again")
        cluster.signal(1, signal.SIGTERM)  # All three reads still hang.
        assert cluster.wait_exit(1) == 0
