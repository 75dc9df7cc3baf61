"""Common parts of the tests of remotes: a registry on loopback, a remote or a mirror for it, and pulls."""
import datetime
import itertools
import re
import time

import caisson
from caisson import digest_of, wait_until
from pipelines import put_pipeline
from upstream import Mood, Upstream  # noqa: F401 pylint: disable=unused-import

NODES = (1, 2, 3)
APP = "library/app"
numbers = itertools.count(1)


class Remote:
    """A remote for one test, and pulls through it."""

    def __init__(self, cluster, hub, **settings):
        self.cluster, self.hub, self.name = cluster, hub, f"r{next(numbers)}"
        self.put(**{"fresh": "1s", **settings})

    def put(self, **settings):
        answer = self.api("", "PUT", {"upstream": self.hub.url, **settings})
        assert answer.status == 200, answer
        return answer.json()

    def api(self, end, method="GET", body=None, node=1):
        return self.cluster.call(node, f"/api/v1/remotes/{self.name}{end}", method, body)

    def get(self, path, node=1, method="GET", repository=APP, **more):
        return self.cluster.call(node, f"/v2/{self.name}/{repository}/{path}", method, **more)

    def digest(self, tag="1.0", node=1, method="GET"):
        answer = self.get(f"manifests/{tag}", node, method)
        assert answer.status == 200, answer
        return answer.headers["Docker-Content-Digest"]

    def blob(self, data, node=1):
        return self.get(f"blobs/{digest_of(data)}", node)


def pause_for(seconds):
    """For times that a setting defines."""
    caisson.let_pass(seconds + 0.2)


def pages(cluster, path, auth=True, key="tags"):
    """Returns the names on all pages, by following the links like a client."""
    found = []
    while path:
        answer = cluster.call(1, path, auth=auth)
        assert answer.status == 200, answer
        found += answer.json()[key]
        link = answer.headers["Link"]
        path = re.fullmatch(r'<(.*)>; rel="next"', link)[1] if link else None
    return found


def remote_pipeline(cluster, remote, settings=None, **stage):
    """Creates a pipeline from hub/library/* to base-N/*; returns the target's prefix. settings: the pipeline's."""
    base = f"base-{remote.name}"
    return put_pipeline(cluster, {"pipeline": base, **(settings or {}), "stages": [
        {"name": "upstream", "repos": f"{remote.name}/library/*", "write": "remote"},
        {"name": "approved", "repos": f"{base}/*", "write": "promotion-only", "from": "upstream", **stage}]})


def promote(cluster, remote, base, tag, wait=50, node=2):
    body = {"pipeline": base, "to": "approved", "wait": wait, "items": [{"repo": f"{remote.name}/{APP}", "tag": tag}]}

    def done():
        answer = cluster.call(node, "/api/v1/promotions", "POST", body)
        assert answer.status != 503 or answer.error()[0] == "FETCHING", answer
        return answer.status != 503 and answer
    return wait_until(done, 60, "the promotion")


class Mirror:
    """A mirror for one test."""

    def __init__(self, cluster, **settings):
        self.cluster, self.name = cluster, f"m{next(numbers)}"
        self.put(**settings)

    def put(self, **settings):
        answer = self.api("", "PUT", {"every": "5s", **settings})
        assert answer.status == 200, answer
        return answer.json()

    def api(self, end="", method="GET", body=None, node=1):
        return self.cluster.call(node, f"/api/v1/mirrors/{self.name}{end}", method, body)

    def looks(self):
        """Returns the last look at each repository, by name; None stands for the registry's list of repositories."""
        return {look["repository"]: look for look in self.api("/status", node=2).json()["looks"]}

    def settle(self, seconds=60):
        """Waits until the cluster has the present content of the registry."""
        begin = time.time()
        assert self.api("/run", "POST").status == 204

        def is_settled():
            looks = self.looks()
            return all(look["complete"] and at(look["complete"]) >= begin for look in looks.values()) and looks
        return wait_until(is_settled, seconds, f"the mirror is complete: {self.looks()}")

    def trouble(self, words, seconds=60):
        """Waits until a look fails with these words."""
        return wait_until(lambda: [one for one in self.looks().values() if words in (one["trouble"] or "")], seconds,
                          f"{words}: {self.looks()}")


def at(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()
