"""zot, another registry: the installed program, or a mock with the same answers, because building zot takes
minutes. If the program is installed, tests/cluster/backup/test_import.py compares the two."""
import json
import pathlib
import re
import shutil
import urllib.parse
import uuid

import go_tool
from docker_registry import Registry
from upstream import INDEX, MANIFEST, Handler, Repository, Upstream, digest_of

PATHS = re.compile(r"/v2/(.+)/(manifests|blobs/uploads)/([^/]*)")


def find():
    """Returns the path of the program, or None. `scripts/bench --get zot` builds it."""
    return shutil.which("zot") or shutil.which(go_tool.TOOLS / "zot")


def configure(directory, host, port, **storage):
    """Writes the configuration, and returns its path. storage: more settings of that section."""
    path = pathlib.Path(directory) / "zot.json"
    path.write_text(json.dumps({
        "distSpecVersion": "1.1.1",
        "storage": {"rootDirectory": f"{directory}/data", "gc": False, "dedupe": True, **storage},
        "http": {"address": host, "port": str(port)}, "log": {"level": "error"}}))
    return path


class Zot(Registry):
    name = "zot"

    def command(self):
        return [find(), "serve", str(configure(self.directory, *self.address.split(":")))]


class ZotHandler(Handler):
    """Also accepts pushes, so that the same clients work with both."""

    def do_POST(self):
        found = PATHS.fullmatch(urllib.parse.urlsplit(self.path).path)
        if found is None:
            super().do_POST()
            return
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.hub.repository(found[1])
        self.answer(202, Location=f"/v2/{found[1]}/blobs/uploads/{uuid.uuid4()}")

    def do_PUT(self):
        name, kind, reference = PATHS.fullmatch(urllib.parse.urlsplit(self.path).path).groups()
        body = self.rfile.read(int(self.headers["Content-Length"]))
        digest, media_type = digest_of(body), self.headers["Content-Type"]
        if kind != "manifests":
            self.hub.repository(name).blobs[digest] = body
        elif media_type in (MANIFEST, INDEX):
            self.forget(self.hub.repository(name), reference, digest)
            self.hub.add_manifest(name, body, None if ":" in reference else reference, media_type)
        else:
            self.refuse(415, "MANIFEST_INVALID")
            return
        self.answer(201, Docker_Content_Digest=digest)

    @staticmethod
    def forget(repository, tag, digest):
        """Removes an image when its last tag moves."""
        old = repository.tags.get(tag, digest)
        if old != digest and list(repository.tags.values()).count(old) == 1:
            del repository.manifests[old]

    def serve_repository(self, kind, repository, reference, seen, url):
        if kind == "referrers" and repository is None:
            repository = Repository()
        super().serve_repository(kind, repository, reference, seen, url)

    def answer_page(self, key, names, first, url, **more):
        """Answers with as many names as the client wants, starting at the index first."""
        wanted = int(dict(urllib.parse.parse_qsl(url.query)).get("n", len(names)))
        end, headers = first + min(wanted, self.hub.mood.page), {}
        if end < len(names):
            headers["Link"] = f'<{url.path}?n={end - first}&last={names[end - 1]}>; rel="next"'
        self.answer_json({**more, key: names[first:end]}, **headers)

    def serve_catalog(self, url):
        names, last = sorted(self.hub.repositories), dict(urllib.parse.parse_qsl(url.query)).get("last", "")
        self.answer_page("repositories", names, sum(name <= last for name in names), url)

    def serve_tags(self, repository, url):
        tags, last = sorted(repository.tags), dict(urllib.parse.parse_qsl(url.query)).get("last")
        if self.hub.needs_last and last is not None and last not in tags:
            self.answer(404)
            return
        for tag in self.hub.short_lived:
            repository.tags.pop(tag, None)
        self.answer_page("tags", tags, sum(tag <= (last or "") for tag in tags), url,
                         name=url.path.removeprefix("/v2/").removesuffix("/tags/list"))


class LikeZot(Upstream):
    """short_lived: tags that are deleted after they were listed. needs_last: as in older versions, a deleted tag
    has no next page."""
    handler = ZotHandler
    short_lived = ()
    needs_last = False
