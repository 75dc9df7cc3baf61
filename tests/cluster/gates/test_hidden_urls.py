"""Nothing shows the URL of a webhook gate beyond its host, and an export that is applied keeps the URL."""
import json

import caisson
import command
from accounts import new_user

HOST = "http://127.0.0.1:9"
HIDDEN = f"{HOST}/ (hidden)"


def pipeline(first="/s3cret-1", second="?s3cret-2", stage="prod", name="shop", **more):
    def gate(url):
        return {"id": "change", "type": "webhook", "url": HOST + url, "secret": "key", "retries": 0}

    either = {"id": "either", "type": "any", "gates": [gate(second), {"id": "soak", "type": "soak", "min": "1d"}]}
    return {"kind": "pipeline", "name": name, **more, "stages": [
        {"name": "dev", "repositories": f"{name}-dev/*", "write": "open"},
        {"name": "test", "repositories": f"{name}-test/*", "write": "promotion-only", "from": "dev",
         "gates": [gate(first)]},
        {"name": stage, "repositories": f"{name}-prod/*", "write": "promotion-only", "from": "test",
         "gates": [either]}]}


def test_the_url_is_hidden_and_kept(fresh_cluster, tmp_path):
    (tmp_path / "key").write_text("whsec_" + "a" * 32)
    node = fresh_cluster(nodes=1, extra=f"webhook_networks: [127.0.0.1]\nwebhook_secrets: {tmp_path}\n")
    file = tmp_path / "pipeline.json"

    def run(line, document=None, **options):
        file.write_text(json.dumps(document))
        said = command.run(node, *line.split(), *(["-f", str(file)] if document else []), node=1, **options)
        assert "s3cret" not in said, said
        return said

    def get(path):
        answer = node.call(1, f"/api/v1/{path}")
        assert answer.status == 200 and b"s3cret" not in answer.body, answer
        return answer.json()

    new_user(node, "ann", ["pull"], "**")
    vote = {"changes": {"users": ["admin", "ann"], "min": 2}}
    for line in ("apply --dry-run", "apply --dry-run -o json", "apply --yes"):
        assert HIDDEN in run(line, pipeline(**vote))
    before = get("pipelines?yaml=shop")
    assert HIDDEN in run("pipeline show shop -o yaml")
    run(f"config export --to {tmp_path}/export")
    assert "s3cret" not in "".join(one.read_text() for one in (tmp_path / "export").iterdir())
    run(f"config lint -f {tmp_path}/export")
    assert "already match" in run(f"apply -f {tmp_path}/export")
    assert "already match" in run("apply", pipeline(**vote))
    assert node.call(1, "/api/v1/pipelines/shop", "PUT", get("pipelines/shop")).status == 200
    assert get("pipelines?yaml=shop") == before

    hidden = {"first": "/ (hidden)", "second": "/ (hidden)", **vote}
    for unknown in ({"name": "other"}, {"second": "0/ (hidden)"}, {"stage": "live"}):
        assert "whole URL" in run("apply --yes", pipeline(**{**hidden, **unknown}), code=64)

    changed = pipeline(**{**hidden, "second": "/s3cret-3"})
    assert run("config diff", changed, code=1).count("(new)") == 1
    run("apply --yes", changed, code=3)
    assert run("pipeline show shop --pending").count("(new)") == 1
    revision = get("pipelines/shop/change")["revision"]
    run(f"pipeline approve shop --revision {revision}", auth=("ann", "a long password of ann"))
    assert "already match" in run("config diff", pipeline(second="/s3cret-3", **vote))
    get("pipelines/shop?number=1")

    node.push_image(1, "shop-dev/web", "1", "a")
    run("promote shop-dev/web:1 --to test", code=3)
    caisson.wait_until(lambda: "WEBHOOK_FAILED" in json.dumps(get("promotions")) + run("promotion list"), 20, "a try")
    for line in ("audit list -o json", "event list -o json"):
        run(line)
    assert "s3cret" not in node.log(1)
