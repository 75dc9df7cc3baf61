"""Long lists accept --limit, the audit trail is readable at a terminal, and settings say what they mean."""
import json
import uuid

from api import put_json
from command import environment
from terminal import Terminal


class Shop:
    """A pipeline of two stages, and the command line of an administrator."""

    def __init__(self, cluster, run):
        self.cluster, self.run, self.name = cluster, run, "p" + uuid.uuid4().hex[:6]
        self.dev, self.prod, self.env = "dev" + self.name, "prod" + self.name, environment(cluster, node=1)
        stages = [{"name": self.dev, "repos": f"{self.dev}/*", "write": "open"},
                  {"name": self.prod, "repos": f"{self.prod}/*", "write": "promotion-only", "from": self.dev}]
        answer = put_json(cluster, 1, f"/api/v1/pipelines/{self.name}", {"pipeline": self.name, "stages": stages})
        assert answer.status == 200, answer

    def __call__(self, *words, code=0):
        done = self.run(*words, env=self.env)
        assert done.returncode == code, done
        return done

    def json(self, *words):
        return json.loads(self(*words, "-o", "json").stdout)

    def release(self, image, tag):
        digest = self.cluster.push_image(1, f"{self.dev}/{image}", tag, self.name + tag)
        self("promote", f"{self.dev}/{image}:{tag}", "--wait", "1m")
        return digest


def test_limit_keeps_the_newest_rows(cluster, run):
    shop = Shop(cluster, run)
    digests = [shop.release("web", tag) for tag in ("1.0", "1.1", "1.2")]
    repository = f"{shop.dev}/web"

    assert shop("tag", "list", repository, "--limit", "2", "-q").stdout.split() == ["1.2", "1.1"]
    images = shop.json("image", "list", repository, "--limit", "1")["images"]
    assert [one["digest"] for one in images] == digests[-1:]

    promotions = ("promotion", "list", "--pipeline", shop.name)
    ids = [one["id"] for one in shop.json(*promotions)["promotions"]]
    assert [one["id"] for one in shop.json(*promotions, "--limit", "2")["promotions"]] == [ids[2], ids[1]]

    audit = ("audit", "list", "--action", "promotion.committed")
    assert [one["object"] for one in shop.json(*audit, "--limit", "2")["entries"]] == ids[1:]
    assert shop.json(*audit, "--limit", "100000") == shop.json(*audit)

    for words in (("tag", "list", repository), promotions, audit):
        assert "--limit must be" in shop(*words, "--limit", "0", code=64).stderr
    shop("tag", "list", repository, "--deleted", "--limit", "1", code=64)


def test_the_audit_trail_has_sentences_only_in_its_table(cluster, run):
    shop = Shop(cluster, run)
    shop.release("web", "1.0")
    words = ("audit", "list", "--action", "promotion.requested", "--limit", "1")

    with Terminal(*words, env=shop.env, columns=200) as terminal:
        shown = terminal.wait()
    assert "closure_hash" not in shown and shop.prod in shown and "1.0" in shown, shown
    assert f"requested that web 1.0 enter {shop.prod}" in shop(*words).stdout
    assert "sentence" not in shop.json(*words)["entries"][0]


def test_keeping_untagged_images_forever_is_reported_as_a_change(cluster, run):
    shop = Shop(cluster, run)
    words = ("gc", "update", "--untagged", "forever", "--repositories", f"{shop.prod}/**")

    first = shop(*words).stdout
    assert "Nothing changed" not in first and "forever" in first, first
    assert "Nothing changed" in shop(*words).stdout
