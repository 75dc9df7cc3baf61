"""Commands that a CI job runs again, or whose response a proxy loses."""
import concurrent.futures
import http.client
import http.server
import json
import subprocess
import threading

import pytest

import caisson
import command
from api import get_json
from pipelines import new_approver, new_name, put_pipeline


class Shop:
    """A pipeline from dev to eu and us, with an image. Both need an approval: ann's in eu, and bob's in us."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, new_name()
        self.image = f"{self.name}/dev/web:1.0.0"
        self.ann, self.bob = (new_approver(cluster, who + self.name, f"{self.name}/**") for who in ("ann", "bob"))
        put_pipeline(cluster, {"pipeline": self.name, "stages": [
            {"name": "dev", "repos": f"{self.name}/dev/*", "write": "open"},
            *({"name": to, "repos": f"{self.name}/{to}/*", "write": "promotion-only", "from": "dev",
               "gates": [{"id": "ok", "type": "approvals", "rules": [{"users": [who[0]], "min": 1}]}]}
              for to, who in (("eu", self.ann), ("us", self.bob)))]})
        self.push("web", "1.0.0")

    def push(self, service, version):
        self.cluster.push_image(1, f"{self.name}/dev/{service}", version, self.name + service + version)

    def run(self, *arguments, **more):
        return command.run(self.cluster, *arguments, **more)

    def twice(self, *arguments, **more):
        first, second = (self.run(*arguments, **more) for _ in range(2))
        assert "nothing changed" not in first and "nothing changed" in second, (first, second)

    def promotions(self):
        return get_json(self.cluster, 1, f"promotions?pipeline={self.name}")["promotions"]

    def states(self):
        return [one["state"] for one in self.promotions()]


@pytest.fixture(name="shop")
def _shop(cluster):
    return Shop(cluster)


def test_a_release_to_two_regions_can_be_repeated_at_every_step(shop):
    ask = ("promote", "--all-from", "dev", "--pipeline", shop.name, "--to", "eu,us")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: shop.run(*ask, "--idempotency-key", f"{shop.name}{node}", node=node, code=3),
                      (1, 2, 3)))
    eu, us = (one["id"] for one in shop.promotions())
    shop.twice("approve", shop.image, auth=shop.ann)
    assert "nothing changed" in shop.run("approve", eu, auth=shop.ann)
    shop.run("approve", eu, auth=shop.bob, code=4)
    said = shop.run(*ask, code=3)
    assert "stage eu already has" in said and f"{us} is still open" in said
    shop.twice("approve", shop.image, auth=shop.bob)
    assert "nothing changed" in shop.run("approve", shop.image, auth=shop.ann)
    assert "no open promotion" in shop.run("reject", shop.image, auth=shop.ann, code=1)
    assert "nothing to promote" in shop.run(*ask)
    assert "nothing changed" in shop.run("promote", shop.image, "--to", "eu,us", "--wait", "20s")
    assert "nothing would change" in shop.run("promote", shop.image, "--to", "us", "--dry-run")
    answer = json.loads(shop.run("promote", shop.image, "--to", "us", "-o", "json").split("caisson: nothing")[0])
    assert (answer["id"], answer["is_repeat"], answer["repetition"]) == (us, True, "achieved")
    assert shop.states() == ["committed", "committed"]


def test_other_achieved_states_succeed(shop):
    for verb, auth in ((["reject"], shop.ann), (["promotion", "cancel"], None)):
        shop.run("promote", shop.image, "--to", "eu", code=3)
        shop.twice(*verb, shop.image, auth=auth)
    # The rejection is no longer the last word on the image.
    shop.run("reject", shop.image, auth=shop.ann, code=1)

    ask = ("promote", "--all-from", "dev", "--pipeline", shop.name, "--to", "eu", "--partial")
    shop.run(*ask, code=2)
    shop.push("api", "1.0.0")
    shop.run(*ask, code=3)
    shop.run("approve", f"{shop.name}/dev/api:1.0.0", auth=shop.ann)
    assert "nothing to promote" in shop.run(*ask)
    shop.run(*ask[:-1], code=2)

    lease = ("lease", "create", shop.image, "--holder", "cluster/eu", "--for")
    shop.twice(*lease, "1h")
    shop.run(*lease, "7d", code=4)
    shop.run("stage", "freeze", "eu", "--pipeline", shop.name, "--for", "1h", "--reason", "incident")
    shop.twice("stage", "unfreeze", "eu", "--pipeline", shop.name)


def test_a_response_that_a_proxy_loses_is_requested_again(cluster, shop):
    keys, losses = [], [504, 502]

    class Proxy(http.server.BaseHTTPRequestHandler):
        """Forwards everything, but loses the response to every other POST."""

        def forward(self):
            node = http.client.HTTPConnection(cluster.url(1).split("//")[1], timeout=30)
            node.request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))),
                         dict(self.headers))
            answer = node.getresponse()
            status, body = answer.status, answer.read()
            node.close()
            if self.command == "POST":
                keys.append(self.headers.get("Idempotency-Key"))
                status, body = (losses.pop(), b"<h1>Gateway</h1>") if len(keys) % 2 else (status, body)
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = forward

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            server = ("--server", f"http://127.0.0.1:{proxy.server_port}")
            shop.run("promote", shop.image, "--to", "eu", *server, code=3)
            assert "nothing changed" not in shop.run("approve", shop.image, *server, auth=shop.ann)
        finally:
            proxy.shutdown()
    assert keys[0] == keys[1] is not None and not losses and shop.states() == ["committed"]


def test_the_log_of_a_cancelled_job_has_the_id(cluster, shop):
    with subprocess.Popen([caisson.BINARY, "promote", shop.image, "--to", "eu", "--wait", "30s"], text=True,
                          env=command.environment(cluster), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as job:
        line = job.stderr.readline()
        job.terminate()
    assert f"waiting for promotion {shop.promotions()[0]['id']}" in line
