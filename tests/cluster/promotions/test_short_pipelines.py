"""Pipelines that omit `write` and `from`: the commands and the web UI read them as the nodes do."""
import contextlib
import functools
import json

import pytest

import caisson
import command
from pipelines import new_name


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        yield cluster


@pytest.fixture
def cli(node):
    return functools.partial(command.run, node, node=1)


@pytest.fixture
def name(cli):
    made = "p" + new_name()
    cli("pipeline", "create", made)
    return made


def sources(cli, name):
    stages = json.loads(cli("stage", "list", "-o", "json"))["stages"]
    return {one["name"]: one["from"] for one in stages if one["pipeline"] == name}


def test_create_gives_three_stages_in_a_row(node, cli, name):
    assert sources(cli, name) == {"dev": None, "test": "dev", "prod": "test"}
    digest = node.push_image(1, f"dev/{name}/web", "1.0.0", name)
    for stage in ("test", "prod"):
        assert node.call(1, f"/v2/{stage}/{name}/web/blobs/uploads/", "POST", b"").status == 403
    cli("promote", f"dev/{name}/web:1.0.0", "--wait", "20s")
    cli("promote", "--all-from", "test", "--pipeline", name, "--yes", "--wait", "20s")
    assert node.call(1, f"/v2/prod/{name}/web/manifests/1.0.0").headers["Docker-Content-Digest"] == digest
    assert "already exists" in cli("pipeline", "create", name, code=4)


def test_create_needs_a_name_for_repositories(cli):
    assert "-f FILE" in cli("pipeline", "create", "shop-", code=64)
    cli("pipeline", "create", code=64)
    cli("pipeline", "create", "tried", "--dry-run")
    assert "tried" not in cli("pipeline", "list")


@pytest.mark.parametrize("setting", ["", "forward_only: false\n"])
def test_a_file_stays_short(cli, name, tmp_path, setting):
    file = tmp_path / "shop.yaml"
    file.write_text(cli("pipeline", "show", name, "-o", "yaml") +
                    f"- {{name: demo, repositories: demo/{name}/*, from: dev}}\n"
                    f"- {{name: vendor, repositories: vendor/{name}/*, write: open}}\n{setting}")
    assert cli("config", "lint", "-f", file).splitlines() == [
        *(f"warning: pipeline {name}, stage {stage} is the final stage, but requires no approval"
          for stage in ("prod", "demo")), "The files are valid: 2 warnings."]
    cli("pipeline", "update", "-f", file, "--yes")
    assert sources(cli, name) == {"dev": None, "test": "dev", "prod": "test", "demo": "dev", "vendor": None}
    shown = cli("pipeline", "show", name, "-o", "yaml")
    assert shown.count("from:") == shown.count("write:") == 1 and ("forward_only: false" in shown) == bool(setting)
    cli("config", "export", "--to", tmp_path / "export")
    cli("config", "diff", "-f", tmp_path / "export")


@pytest.mark.parametrize("stages, warning", [
    (["test", "prod"], "stage test will accept pushes"),
    (["dev", "prod"], "stage prod will take images from dev instead of test"),
    (["dev", "test", "prod", "public"], None)])
def test_a_change_of_the_order_is_pointed_out(cli, name, stages, warning):
    document = {"kind": "pipeline", "name": name,
                "stages": [{"name": stage, "repositories": f"{stage}/{name}/*"} for stage in stages]}
    said = cli("apply", "-f", "-", "--dry-run", stdin=json.dumps(document))
    assert warning in said if warning else " will " not in said


@pytest.mark.long
def test_the_page_knows_the_defaults(node, cli, name, open_browser):
    digest = node.push_image(1, f"dev/{name}/web", "1.0.0", name)
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go(f"#/board/{name}", ".board th", "Promoted from test")
    assert "Open to pushes" in page.text(".board thead")
    page.go(f"#/board/{name}?tab=graph", "ul[aria-label='After test'] h3", "prod")
    page.go(f"#/image/dev/{name}/web@{digest}", "main a, main button", "to test")
    cli("promote", f"dev/{name}/web:1.0.0", "--wait", "20s")
    page.go(f"#/image/test/{name}/web@{digest}", "main button", "Withdraw")
