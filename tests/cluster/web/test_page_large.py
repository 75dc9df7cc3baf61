"""The web page with much content. The requests and the content of a view do not depend on how much there is;
`scripts/bench growth` measures the same views in a far larger registry."""
import pytest

from browser import DESK, PHONE
from large_page import fill, leave, load, make_large
from releases import id_of, login, page_as

pytestmark = pytest.mark.long


def test_no_view_loads_much(shop, open_browser):
    views = make_large(shop, 400, 1000)
    page = page_as(shop, open_browser, "admin")
    for _, address, css in views:
        leave(page)
        _, requests, size = load(page, address, css)
        most = 60 if address.startswith("#/board?") else 20  # That search asks up to 50 pipelines.
        assert 0 < size < 200_000 and requests <= most, (address, requests, size)


def test_long_names_and_many_parts_stay_readable(shop, open_browser):
    """A name and a tag of maximum length, 30 platforms, and a set of 200 images."""
    name, tag = "wide/" + "a" * 186, "t" * 128  # 200 characters, with dev/shop/ in front.
    digest = shop.push(name, tag, architectures=[f"machine{number}" for number in range(30)])
    names = [f"dev/shop/set-{number}" for number in range(200)]
    fill(shop.cluster, names, [])
    promotion = id_of(shop.cluster.call(1, "/api/v1/promotions", "POST", {
        "pipeline": "shop", "to": "test", "items": [{"repo": one, "tag": "1.0"} for one in names]}, auth=login("ci")))
    for size in (DESK, PHONE):
        page = page_as(shop, open_browser, "alice", size=size)
        for address, css, text in (("#/images?q=wide", "th", name), (f"#/repository/{name}", "th", tag),
                                   (f"#/image/{name}@{digest}", "nav a", "linux/machine29"),
                                   (f"#/promotion/{promotion}", ".services tr", "set-199 none 1.0")):
            page.go(address, css, text)
            wide = page.script("return document.documentElement.scrollWidth - innerWidth")
            assert wide <= 0, (size, address, wide)
