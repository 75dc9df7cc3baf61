"""The manual as a site (scripts/manual), in a real browser that cannot reach the internet."""
import functools
import html
import http.server
import importlib.util
import posixpath
import re
import subprocess
import threading

import pytest

import caisson
import manual

pytestmark = [pytest.mark.long, pytest.mark.skipif(not importlib.util.find_spec("mkdocs"),
                                                   reason="MkDocs is not installed (scripts/setup --clang)")]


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


def test_the_search_finds_pages_for_users(site, open_browser):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=site)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            page = open_browser(f"http://127.0.0.1:{server.server_port}")
            page.driver.get(page.url + "docs/install/checklist.html")
            page.until("article li", "Open port 5000 to clients")
            page.fill("query", "stranded", within="header")
            page.until(".md-search-result__link", "Nodes: maintenance", seconds=30)
            found = page.script("return [...document.querySelectorAll('.md-search-result__link')].map((a) => a.href)")
            assert not [link for link in found if "/decisions/" in link]
            assert page.errors() == []
        finally:
            server.shutdown()
