"""Pictures of the web page for the README and the manual, of a cluster that it starts:

    build/python/bin/python3 tests/support/cluster/pictures.py docs/pictures
    pngquant --force --ext .png --strip docs/pictures/*.png     # Debian's: a third of the size
"""
import base64
import contextlib
import pathlib
import sys

import caisson
from browser import Browser
from releases import Releases, login

SIZE = (1240, 1200)  # Wide enough for the menu on one line.
SCALE = 1.5  # Sharp on high-resolution screens, and still small files.
BELOW = 28   # px under the last line.


def views(waiting):
    """(name of the file, address, CSS selector and text that show that the view is complete, is it dark mode?)"""
    yield "board", "#/board/shop", ".todo li", "web 1.4.2", False
    yield "graph", "#/board/shop?tab=graph", ".graph-stage", "1.4.1", False
    yield "promotion", f"#/promotion/{waiting}", "button", "Approve for prod", False
    yield "images", "#/images/prod/shop", "tbody th", "web", False
    yield "image", "#/image/test/shop/api:2.1.0?tab=vulnerabilities", "tbody th", "CVE-2026-1111", False
    yield "usage", "#/usage?period=day", ".plot", "prod/shop/web", False
    yield "cluster", "#/cluster", "h1", "node", True


def fill(story):
    """Pushes enough images for a board; returns the id of the promotion that waits for people."""
    for name, tag, to in (("mail", "1.1.0", "prod"), ("search", "3.2.1", "prod"), ("search", "3.3.0", "test")):
        story.bring(name, tag, to, [tag, "stable"])
    story.push("dev/shop/worker", "0.9.4")
    waiting = story.tell()
    pull(story.cluster, {"web": 140, "api": 85, "search": 32, "mail": 12})
    return waiting


def pull(cluster, times):
    """Pulls each image of prod so many times, and waits until the statistics have it."""
    for name, count in times.items():
        repository = f"prod/shop/{name}"
        for _ in range(count):
            answer = cluster.call(1, f"/v2/{repository}/manifests/stable", headers={"Accept": caisson.INDEX})
            caisson.expect(answer, 200)
    caisson.wait_until(lambda: sum(cluster.call(1, "/api/v1/statistics").json()["series"]["pulls"])
                       >= sum(times.values()), 90, "the pulls are counted")


def take(page, file):
    """Takes a picture of the view, down to its last content."""
    height = page.script("document.activeElement.blur();"
                         "return document.querySelector('main').lastElementChild.getBoundingClientRect().bottom")
    shot = page.debug("Page.captureScreenshot", {
        "clip": {"x": 0, "y": 0, "width": SIZE[0], "height": round(height) + BELOW, "scale": SCALE}})
    file.write_bytes(base64.b64decode(shot["data"]))


def main():
    folder = pathlib.Path(sys.argv[1])
    folder.mkdir(parents=True, exist_ok=True)
    with contextlib.closing(caisson.Cluster()) as cluster, contextlib.closing(Browser()) as page:
        for name, address, css, text, is_dark in views(fill(Releases(cluster))):
            page.begin(cluster.url(1), SIZE, is_dark).log_in(cluster.admin if name == "usage" else login("bob"))
            page.go(address, css, text)
            take(page, folder / f"{name}.png")


if __name__ == "__main__":
    main()
