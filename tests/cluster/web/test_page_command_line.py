"""The web page offers the static command line. Any bytes stand in for the program here."""
import hashlib
import os
import shlex
import subprocess

import pytest

import caisson
from browser import DESK, PHONE, axe

pytestmark = pytest.mark.long
GRANT = [{"actions": ["pull"], "repositories": "public/**"}]


def test_the_page_links_to_the_files_that_the_node_has(fresh_cluster, open_browser, tmp_path):
    node = fresh_cluster(nodes=1, extra=f"cli_dir: {tmp_path}\nhttp: {{prefix: /registry/}}\n")
    page = open_browser(f"{node.url(1)}/registry").log_in(node.admin)
    page.press("footer a", "Get the command line")
    page.until(".empty", "caisson-cli")
    for architecture in ("arm64", "amd64"):
        (tmp_path / f"caisson-linux-{architecture}").write_text(architecture)
        page.go("#/cluster")
        page.go("#/cli", "tbody tr", hashlib.sha256(architecture.encode()).hexdigest())
        links = page.script("return [...document.querySelectorAll('tbody th a')].map((a) => a.href)")
        assert [caisson.request(link).body.decode() for link in links] == sorted({"arm64", architecture})
    for size in (DESK, PHONE):
        page.appear(size, False)
        assert page.problems(axe()) == []
    install, log_in = page.texts(".copy code")
    line = install.replace("sudo ", "").replace("/usr/local/bin", str(tmp_path))
    subprocess.run(["sh", "-c", line], check=True, timeout=60, env={**os.environ, "TMPDIR": str(tmp_path)})
    assert (tmp_path / "caisson").read_bytes() in (b"amd64", b"arm64")
    subprocess.run([caisson.BINARY, *shlex.split(log_in)[1:]], check=True, timeout=60, env={
        "HOME": str(tmp_path), "CAISSON_USER": node.admin[0], "CAISSON_PASSWORD": node.admin[1]})
    visitor = open_browser(node.url(1))
    for way_back in ("#top button", "#top nav a"):
        visitor.press(".login a", "Get the command line")
        visitor.until("tbody th", "linux-arm64")
        visitor.press(way_back)
        visitor.until("form[name=login]")
    node.push_image(1, "public/web", "1", "web")
    caisson.expect(node.call(1, "/api/v1/access/subjects/anonymous", "POST", {"grant": GRANT}), 200)
    visitor.driver.refresh()
    visitor.until("main", "public/")
    visitor.press("footer a", "Get the command line")
    visitor.until("tbody th", "linux-arm64")
