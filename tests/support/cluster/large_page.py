"""Fills a large registry, and measures the views of the web page in it: for tests and for scripts/bench."""
import base64
import concurrent.futures
import http.client
import json

import caisson
from releases import login

WORKERS = 12
EMPTY = b"{}"
# From the navigation to the first rows, in ms.
UNTIL_ROWS = """
    const [address, css, done] = arguments, begun = performance.now();
    const look = () => (document.querySelector(css) ? done(performance.now() - begun) : requestAnimationFrame(look));
    document.querySelector('main').replaceChildren();
    performance.clearResourceTimings();
    location.hash = address;
    look();
"""
# The requests and bytes of one load. A view loads again after each change, so each address counts once.
LOADED = """
    const sizes = new Map(performance.getEntriesByType('resource').map((one) => [one.name, one.encodedBodySize]));
    return [sizes.size, [...sizes.values()].reduce((sum, size) => sum + size, 0)];
"""


class Line:
    """A connection that stays open, for many small requests."""

    def __init__(self, cluster, number):
        port = cluster.base_port + 1 + number % cluster.nodes
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        name, password = login("ci")
        self.headers = {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()}

    def send(self, method, path, body=b"", media_type="application/octet-stream"):
        self.connection.request(method, path, body, {**self.headers, "Content-Type": media_type})
        answer = self.connection.getresponse()
        text = answer.read()
        assert answer.status == 201, (path, answer.status, text)


def fill(cluster, repositories, tags):
    """Pushes an image without layers to each repository, and under each tag of the first one."""
    digest = cluster.push_blob(1, repositories[0], EMPTY, login("ci"))
    manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": [], "config": {
        "mediaType": caisson.CONFIG, "size": len(EMPTY), "digest": digest}}).encode()

    def work(number):
        line = Line(cluster, number)
        for name in repositories[number::WORKERS]:
            line.send("POST", f"/v2/{name}/blobs/uploads/?mount={digest}&from={repositories[0]}")
            line.send("PUT", f"/v2/{name}/manifests/1.0", manifest, caisson.MANIFEST)
        for tag in tags[number::WORKERS]:
            line.send("PUT", f"/v2/{repositories[0]}/manifests/{tag}", manifest, caisson.MANIFEST)
        line.connection.close()

    with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
        list(pool.map(work, range(WORKERS)))


def make_large(shop, repositories, tags, pipelines=50, promotions=200):
    """Fills the registry. Returns every view: (what it is, its address, CSS of its first rows)."""
    names = [f"dev/shop/many-{number:05}" for number in range(repositories)]
    fill(shop.cluster, names, [f"t{number}" for number in range(tags)])
    for name in names[:promotions]:
        shop.ask(name.removeprefix("dev/shop/"), "1.0", "test")
    teams = [f"team-{number:02}" for number in range(1, pipelines)]
    for team in teams:
        shop.do("PUT", f"/pipelines/{team}", {"pipeline": team, "stages": [
            {"name": stage, "repos": f"{stage}/{team}/*"} for stage in ("dev", "test", "prod")]})
    fill(shop.cluster, [f"dev/{team}/{service}" for team in teams for service in ("api", "web", f"of-{team}")], [])
    big, row, title = names[0], "main tbody th", "main h1"
    digest = shop.push(big, "own")
    pushed = shop.do("GET", f"/repositories/{big}/tags?tag=own")["tags"][0]["since"]
    return [
        ("all pipelines", "#/board", ".board td"),
        ("a service of the last one", f"#/board?q=of-{teams[-1]}", ".overview"),
        ("releases", "#/board/shop", ".board td"),
        ("their graph", "#/board/shop?tab=graph", title),
        ("their statistics", "#/board/shop?tab=statistics", title),
        ("a pipeline", "#/pipeline/shop", title),
        ("its editor", "#/edit/shop", "main textarea"),
        ("a promotion", f"#/promotion/{shop.waiting}", title),
        ("a request for one", f"#/ask/shop/test/{big}:own", "main form"),
        ("a rollback", "#/rollback/shop/prod/1", title),
        ("a stage with all repositories", "#/stage/shop/dev", row),
        ("the same stage at an earlier time", f"#/stage/shop/dev?at={pushed}", row),
        ("the top folders", "#/images", row),
        ("the folder with all repositories", "#/images/dev/shop", row),
        ("its images, by size", "#/images/dev/shop?kind=image&order=size", row),
        ("all repositories", "#/images?tab=all", row),
        ("the repository with most tags", f"#/repository/{big}", row),
        ("its tags by version", f"#/repository/{big}?order=version", row),
        ("its channels", f"#/repository/{big}?tab=channels", title),
        ("its README", f"#/repository/{big}?tab=readme", title),
        ("the history of a tag", f"#/history/{big}:own", row),
        ("what was deleted from it", f"#/deleted/{big}", title),
        ("an image in it", f"#/image/{big}@{digest}", title),
        *((f"an image's {tab}", f"#/image/test/shop/api:2.1.0?tab={tab}", title)
          for tab in ("vulnerabilities", "packages", "provenance", "signatures")),
        ("a search that finds most repositories", "#/search?q=many-0", "section li"),
        ("a search for a part of a tag", f"#/search?q={tags - 1}", row),
        ("deleted repositories", "#/deleted", title),
        ("scans", "#/scans", title),
        ("usage", "#/usage", title),
        ("the cluster", "#/cluster", row),
        ("settings", "#/settings", title),
        ("the form of a setting", "#/setting/retention", title),
        ("people", "#/people", row),
        ("a person", "#/person/alice", title),
        ("one's own account", "#/account", title),
        ("the audit trail", "#/audit", row)]


def leave(page):
    """Goes to a view that costs little, so that the next one is loaded anew."""
    page.go("#/person/dave", "h1", "dave")


def load(page, address, css):
    """(The time to the first rows in ms, the requests and the bytes until then)"""
    return page.driver.execute_async_script(UNTIL_ROWS, address, css), *page.script(LOADED)
