"""A company's old registry, on which builds go on while its images move to a cluster. From a shell, with the URL and
the rootdirectory of a running docker-registry:

    migration.py URL DIRECTORY fill PREFIX...   makes 200 repositories, such as PREFIX/app7
    migration.py URL DIRECTORY build            pushes until SIGTERM
    migration.py URL DIRECTORY check            compares it with CAISSON_URL, as CAISSON_USER
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import threading

import caisson
import command
from caisson import INDEX, MANIFEST, digest_of
from importing import Client, check_content

ACCEPT = {"Accept": f"{INDEX}, {MANIFEST}"}


def pipeline(team, **more):
    """Returns a pipeline in which the team's old names, such as shop/web, are the stage prod."""
    return {"kind": "pipeline", "name": team, **more, "stages": [
        {"name": "dev", "repositories": f"{team}/dev/*"}, {"name": "prod", "repositories": f"{team}/*"}]}


def apply(cluster, *documents):
    command.run(cluster, "apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)))


def move(cluster, source, *options, code=0):
    """Runs an import with --as-release, and returns its result. It may take minutes."""
    done = subprocess.run([caisson.BINARY, "image", "import", str(source), "--as-release", *options, "-o", "json"],
                          env=command.environment(cluster), capture_output=True, text=True, timeout=900, check=False)
    assert done.returncode == code, (options, done.stderr, done.stdout[-3000:])
    return json.loads(done.stdout)


class OldRegistry:
    """A running docker-registry."""

    def __init__(self, url, directory):
        self.url, self.directory = url, pathlib.Path(directory)
        self.client = Client(url)
        self.n_builds = 0

    def names(self):
        return self.client.call(1, "/v2/_catalog?n=1000").json()["repositories"]

    def digests(self, name):
        """Returns those of all manifests that the repository ever got. Its API has no such list."""
        folder = self.directory / "docker/registry/v2/repositories" / name / "_manifests/revisions/sha256"
        return ["sha256:" + one.name for one in folder.iterdir()]

    def push(self, name, seed, *tags):
        image = self.client.push(name, tags[0], seed)
        for tag in tags[1:]:
            caisson.expect(self.client.put_manifest(1, name, tag, self.client.image(seed)[2]), 201)
        return image

    def push_index(self, name, seed, tag):
        children = []
        for platform in ("amd64", "arm64"):
            manifest = self.client.image(seed + platform)[2]
            children.append((platform, self.push(name, seed + platform, digest_of(manifest)), len(manifest)))
        self.client.push_index(name, tag, children)

    def sign(self, name, image):
        """Attaches a manifest with the media types of cosign's signatures."""
        def blob(media_type, content):
            return {"mediaType": media_type, "size": len(content), "digest": self.client.push_blob(1, name, content)}

        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": blob(caisson.CONFIG, b"{}"),
                    "layers": [blob("application/vnd.dev.cosign.simplesigning.v1+json", json.dumps([image]).encode())]}
        tag = image.replace(":", "-") + ".sig"
        caisson.expect(self.client.put_manifest(1, name, tag, json.dumps(manifest).encode()), 201)

    def fill(self, prefixes):
        """Makes 200 repositories with the release 1.0.0. Some also get a signature, an index or a moved tag."""
        def fill_one(number):
            name = f"{prefixes[number % len(prefixes)]}/app{number // len(prefixes)}"
            if number % 5 == 0:
                self.push(name, f"{name} forgotten", "latest")
            image = self.push(name, f"{name} 1.0.0", "1.0.0", "latest")
            if number % 10 == 1:
                self.sign(name, image)
            if number % 10 == 2:
                self.push_index(name, f"{name} index", "0.9.0")

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(fill_one, range(200)))

    def build(self, names):
        """Pushes a new version, a branch build or only `latest` to one of the repositories."""
        number = self.n_builds
        name = names[number * 7 % len(names)]
        self.push(name, f"{name} build {number}", *[(f"1.1.{number}", "latest"), (f"pr-{number}",),
                                                    ("latest",)][number % 3])
        self.n_builds += 1

    @contextlib.contextmanager
    def building(self):
        """Builds go on during the block, and at least one follows it."""
        stop, names = threading.Event(), self.names()

        def run():
            while not stop.wait(0.25):
                self.build(names)
            self.build(names)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            builds = pool.submit(run)
            try:
                yield
            finally:
                stop.set()
            builds.result()

    def check_moved(self, cluster):
        """Checks that the cluster serves the same bytes for every tag and digest, and has no other tags."""
        def check_one(name):
            tags = self.client.call(1, f"/v2/{name}/tags/list").json()["tags"]
            assert sorted(cluster.call(1, f"/v2/{name}/tags/list").json()["tags"]) == sorted(tags), name
            for reference in (*tags, *self.digests(name)):
                path = f"/v2/{name}/manifests/{reference}"
                old, new = self.client.call(1, path, headers=ACCEPT), cluster.call(1, path, headers=ACCEPT)
                assert (old.status, new.status, new.body) == (200, 200, old.body), path
            for image in self.digests(name):
                check_content(cluster, name, image)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            n_checked = len(list(pool.map(check_one, self.names())))
        assert n_checked == 200


class ClusterOfEnvironment:
    @staticmethod
    def call(_node, path, headers=None):
        login = os.environ["CAISSON_USER"], os.environ["CAISSON_PASSWORD"]
        return caisson.request(os.environ["CAISSON_URL"] + path, "GET", None, headers, login)


def main(url, directory, action, *prefixes):
    old = OldRegistry(url, directory)
    if action == "fill":
        old.fill(prefixes)
    elif action == "build":
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        with old.building():
            signal.sigwait([signal.SIGTERM])
    elif action == "check":
        old.check_moved(ClusterOfEnvironment)
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(*sys.argv[1:])
