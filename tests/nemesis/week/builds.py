"""Content that may be evicted: build caches, and a remote with a mirror and a virtual repository before it. A pull
through the remote must work, since its upstream is up."""
import upstream

from . import images
from .actor import Actor, operation


class Builds(Actor):
    def __init__(self, week):
        super().__init__(week, "builds")
        self.hub = week.exits.enter_context(upstream.Upstream())
        self.digests = {(f"library/u{i % 3}", f"v{i}"): [] for i in range(6)}  # All that each tag has had there.
        for name in self.digests:
            self.move_upstream(name)

    def settings(self, rng):
        mirror = {"name": "base", "remote": "hub", "repositories": ["library/u0"], "every": "1h"}
        return {"cache": [{"name": "cache/**", "max_bytes": rng.choice([400_000, 800_000])}],
                "remote": [{"name": "hub", "upstream": self.hub.url, "fresh": "1s",
                            "keep": {"bytes": rng.choice([300_000, 600_000])}}],
                "mirror": [mirror] * rng.randrange(2),
                "virtual": [{"name": "all", "members": ["apps", "hub"], "push": "apps"}]}

    def some_cache(self):
        return f"cache/c{self.rng.randrange(3)}", f"b{self.rng.randrange(6)}"

    @operation(8)
    def push_cache(self):
        answer = images.push(self.week, self.rng, *self.some_cache(), images.image(self.week, self.rng))
        assert answer.status == 201, answer

    @operation(6)
    def pull_cache(self):
        """Content of a cache may be gone, but is never wrong."""
        wrong = images.flaw(self.week, *self.some_cache(), patience=0)
        assert not wrong or "Answer(200" not in wrong, wrong

    @operation(4)
    def move_upstream(self, name=None):
        name = name or self.rng.choice(list(self.digests))
        if self.rng.random() < 0.7:
            digest = self.hub.push(*name, images.layers(self.week, self.rng))
        else:
            digest, _ = self.hub.push_index(*name, {platform: images.layers(self.week, self.rng)
                                                    for platform in ("linux/amd64", "linux/arm64")})
        self.digests[name].append(digest)

    @operation(10)
    def pull_remote(self):
        repository, tag = name = self.rng.choice(list(self.digests))
        wrong = images.flaw(self.week, self.rng.choice(["hub/", "all/"]) + repository, tag, self.digests[name])
        assert not wrong, wrong

    @operation(1)
    def run_mirror(self):
        assert (answer := self.week.ask("POST", "/api/v1/mirrors/base/run", {})).status in (204, 404), answer

    def check(self, node):
        for repository in (f"cache/c{i}" for i in range(3)):
            for tag in images.tags(self.week, repository, node):
                answer = self.week.ask("GET", f"/v2/{repository}/manifests/{tag}", node=node, patience=15)
                assert answer.status in (200, 404), (repository, tag, answer)

    def clear_up(self):
        self.week.ask("DELETE", "/api/v1/mirrors/base")
        self.week.cli("virtual", "delete", "all")
        self.week.cli("remote", "delete", "hub")
