"""Headers of all answers for browsers, and the document of the web page."""
import base64
import contextlib
import hashlib
import http.client
import re

import pytest

import caisson
import round_robin
from openapi import changing
from versions import NEXT, run_version

BROWSER = {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8"}
REGISTRY = ["/v2/", "/v2/_catalog", "/v2/headers/web/manifests/1.0", "/v2/headers/web/tags/list", "/v2/headers/none/x",
            "/mirror/v2/", "/nowhere", "/token"]


def headers_of(cluster, node, method, path, headers):
    """Returns the headers of an answer that may never end."""
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.base_port + node, timeout=60)) as line:
        line.request(method, path, headers={"Authorization": f"Basic {login}", **headers})
        return line.getresponse().headers


def test_no_answer_may_be_guessed_at_or_framed(cluster):
    """For any route, with and without an error."""
    cluster.push_image(1, "headers/web", "1.0", "headers")
    document = cluster.call(1, "/api/v1/openapi.json").json()
    reads = [re.sub(r"\{\w+\}", "x", path) for path, methods in document["paths"].items() if "get" in methods]
    cases = [("GET", path, {}) for path in reads + REGISTRY] + [("GET", "/", BROWSER)]
    cases += [(method, path, {"Sec-Fetch-Site": "cross-site"}) for method, path in changing(cluster)]
    assert len(cases) > 100, cases
    for number, (method, path, headers) in enumerate(cases):
        got = headers_of(cluster, 1 + number % 3, method, path, headers)
        assert got["X-Content-Type-Options"] == "nosniff", (method, path, got.items())
        assert "frame-ancestors 'none'" in got["Content-Security-Policy"], (method, path, got.items())


def check_page(answer):
    """The policy belongs to this document."""
    assert answer.status == 200 and answer.headers["Content-Type"].startswith("text/html"), answer
    policy = answer.headers["Content-Security-Policy"]
    for kind, begin in (("script", b'<script type="module">'), ("style", b"<style>")):
        text = answer.body.partition(begin)[2].partition(f"</{kind}>".encode())[0]
        assert len(text) > 1000
        assert base64.b64encode(hashlib.sha256(text).digest()).decode() in policy, (kind, policy)


def test_the_root_is_for_browsers_and_for_balancers(cluster):
    for node in (1, 2, 3):
        check_page(cluster.call(node, "/", headers=BROWSER, auth=None))
        for headers in ({}, {"Accept": "*/*"}):
            answer = cluster.call(node, "/", headers=headers, auth=None)
            assert (answer.status, answer.body) == (200, b"ready\n"), answer


@pytest.mark.slow
def test_nodes_of_two_versions_never_mix_their_pages(fresh_cluster):
    """One of the nodes is caisson-next, behind the same address as the others."""
    cluster = fresh_cluster()
    run_version(cluster, 3, NEXT)
    with round_robin.RoundRobin([url.removeprefix("http://") for url in cluster.urls]) as balancer:
        for _ in range(100):
            check_page(caisson.request(f"http://{balancer.address}/", headers=BROWSER))
        assert min(balancer.used) > 10
