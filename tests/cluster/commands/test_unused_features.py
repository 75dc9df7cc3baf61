"""People do not see features that their cluster does not use. Piped columns and JSON still show everything."""
import contextlib

import pytest

import caisson
import command
from pipelines import put_pipeline, two_stages
from terminal import Terminal

DIFF = ("stage", "diff", "dev", "test", "--pipeline", "shop")


@pytest.fixture(scope="module")
def node(binary):
    """Of its own, because it must have no scanner."""
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        put_pipeline(cluster, two_stages("shop"))
        for repository in ("dev/shop/web", "caisson/drill"):
            cluster.push_image(1, repository, "1.0", repository)
        yield cluster


def seen(node, *arguments):
    with Terminal(*arguments, env=command.environment(node, node=1), columns=120) as terminal:
        return terminal.wait()


def test_lists_leave_out_the_repository_of_drills(node):
    shown = seen(node, "repository", "list")
    assert "dev/shop/web" in shown and "caisson/drill" not in shown
    for shown in (seen(node, "repository", "list", "caisson/*"), seen(node, "repository", "list", "-o", "json"),
                  command.run(node, "repository", "list", node=1)):
        assert "caisson/drill" in shown


@pytest.mark.long
def test_the_web_ui_leaves_out_the_same(node, open_browser):
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/images?tab=all", "th", "dev/shop/web")
    assert "caisson/drill" not in page.text("main")
    page.go("#/images?tab=all&q=drill", "th", "caisson/drill")
    page.go("#/diff/shop/dev/test", ".services", "web")
    assert "not scanned" not in page.text("main")
    page.go("#/diff/shop/dev/test?repository=dev/shop/web", "a", "All services")
    assert "unknown" not in page.text("main")
    page.go("#/usage", "main a", "dev/shop/web")
    assert "caisson/drill" not in page.text("main")


def test_images_are_called_not_scanned_only_if_there_is_a_scanner(node):
    shown = seen(node, *DIFF)
    assert "web" in shown and "not scanned" not in shown
    assert "is not scanned" in seen(node, *DIFF, "--services", "-o", "json")
    command.run(node, "scanner", "create", "eye", "--tool", "trivy", "--repositories", "dev/**",
                "--database", "db/trivy:2", "--person", node.admin[0], "--worker-file", node.dir / "worker", node=1)
    assert "is not scanned" in seen(node, *DIFF)
    command.run(node, "scanner", "delete", "eye", "--yes", node=1)
