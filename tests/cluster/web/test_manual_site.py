"""The manual as a site (scripts/manual), in a real browser that cannot reach the internet."""
import html
import posixpath
import re
import subprocess

import pytest

import caisson
import manual
from browser import DESK, PHONE, axe

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    subprocess.run([caisson.ROOT / "scripts/manual", folder], check=True, timeout=300)
    return folder


def test_every_page_is_in_the_menu_and_every_link_has_its_target(site):
    pages = {str(path.relative_to(site)): path.read_text() for path in site.rglob("*.html") if path.name != "404.html"}
    anchors = {name: set(re.findall(r' id="([^"]*)"', text)) | {""} for name, text in pages.items()}
    assert len(pages) == len(manual.pages())
    assert {link.removeprefix("./") for link in re.findall(r'href="([^"#]*\.html)"', pages["index.html"])} == set(pages)
    for name, text in pages.items():
        for link in map(html.unescape, re.findall(r'<[a-z]+ [^>]*(?:href|src)="([^":]*)"', text)):
            path, _, anchor = link.partition("#")
            target = posixpath.normpath(posixpath.join(posixpath.dirname(name), path)) if path else name
            assert (site / target).exists() and (not anchor or anchor in anchors[target]), (name, link)


def test_the_web_ui_links_to_the_site_and_its_search_finds_pages_for_users(site, fresh_cluster, open_browser, tmp_path):
    node = fresh_cluster(nodes=1, extra=f"manual_dir: {tmp_path}/manual\nhttp: {{prefix: /registry/}}\n")
    page = open_browser(f"{node.url(1)}/registry").log_in(node.admin)
    page.until("footer a", "Get the command line")
    assert page.script("return document.querySelector('#manual').checkVisibility()") is False
    (tmp_path / "manual").symlink_to(site)
    page.open()
    page.until("footer a", "Manual")
    assert page.problems(axe()) == []
    page.errors()  # Those from before the login.
    page.press("footer a", "Manual")
    page.until("article h1", "The Caisson manual")
    page.press("article a", "checklist")
    page.until("article li", "Open port 5000 to clients")
    for size, is_dark in ((PHONE, True), (DESK, True), (DESK, False)):
        page.appear(size, is_dark)
        page.driver.refresh()
        assert page.problems(axe()) == []
    page.fill("query", "stranded", within="header")
    page.until(".md-search-result__link", "Nodes: maintenance", seconds=30)
    found = page.script("return [...document.querySelectorAll('.md-search-result__link')].map((a) => a.href)")
    assert not [link for link in found if "/decisions/" in link]
    assert page.errors() == []


def test_a_node_serves_every_file_that_a_page_names(site, fresh_cluster):
    node = fresh_cluster(nodes=1, extra=f"manual_dir: {site}\n")
    for path in site.rglob("*.*"):
        if path.suffix != ".map" and not path.name.startswith("sitemap."):
            assert node.call(1, f"/manual/{path.relative_to(site)}").body == path.read_bytes(), path
