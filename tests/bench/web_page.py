"""The section `page` of scripts/bench: every view of the web page in a large registry, in a real browser."""
import contextlib
import gzip

import caisson
import large_page as large
import releases
import rivals
from distribution import table

REPOSITORIES, TAGS = 10_000, 50_000


def bench_page(options, say):
    rivals.need("chromedriver", "chromium-driver")
    import browser  # It needs what few machines have.
    with contextlib.closing(caisson.Cluster()) as cluster:
        shop = releases.Releases(cluster)
        shop.waiting = shop.tell()
        views = large.make_large(shop, REPOSITORIES, TAGS)
        document = cluster.call(1, "/", headers={"Accept": "text/html", "Accept-Encoding": "gzip"}).body
        with contextlib.closing(browser.Browser()) as page:
            page.begin(cluster.url(1)).log_in(cluster.admin)
            results = [(name, *large.measure(page, address, css)) for name, address, css in views]
    say("## The web page of a large registry")
    say()
    say(f"{large.PIPELINES} pipelines, {REPOSITORIES:,} repositories, {TAGS:,} tags in one of them, "
        f"{large.PROMOTIONS} open promotions. Three nodes and Chromium share the machine; {options.busy()}. "
        "The time is from the new address to the first rows, the best of three; the size is that of all answers until "
        "then. The aim is 300 ms and 200 kB. The document itself "
        f"has {len(document) / 1000:.0f} kB, compressed; unpacked, {len(gzip.decompress(document)) / 1000:.0f} kB.")
    say()
    table(say, ["view", "ms", "requests", "kB"],
          [[name, f"{ms:.0f}", str(requests), f"{size / 1000:.0f}"] for name, ms, requests, size in results])
