"""Real clients run the commands that the page prints, and their pulls are counted once."""
import shlex
import uuid

import pytest

import caisson
import conda_tool
import go_tool
from api import get_json, put_json
from artifacts import push_artifact
from client_programs import _short_place, must, tool  # noqa: F401 pylint: disable=unused-import
from clients import Client, Layout, host

pytestmark = pytest.mark.long


def printed(page, start):
    """Returns the words of each command in the view that begins so, also of the folded ones."""
    lines = page.script("return [...document.querySelectorAll('.copy code')].map((one) => one.textContent)")
    found = [shlex.split(line) for line in lines if line.startswith(start)]
    assert found, lines
    return found


def logged_in(cluster, home, program, *login):
    """Returns a function that runs the program with a login."""
    must(program, *login, "--plain-http", "--username", cluster.admin[0], "--password-stdin", host(cluster, 1),
         home=home, text_in=cluster.admin[1])
    return lambda *words: must("env", "-C", home, program, *words, home=home)


@pytest.fixture(name="helm")
def _helm(cluster, tmp_path):
    return logged_in(cluster, tmp_path, tool(conda_tool.install, conda_tool.HELM), "registry", "login")


def push_chart(cluster, helm, path, folder, version):
    """Returns the digest of the chart my_app, whose files all have its version."""
    (path / "my_app" / "templates").mkdir(parents=True, exist_ok=True)
    for file, text in (("Chart.yaml", f"apiVersion: v2\nname: my_app\nversion: {version}"),
                       ("README.md", f"About {version}"), ("values.yaml", f"made: {version}"),
                       ("templates/map.yaml", "kind: ConfigMap\nmade: {{ .Values.made }}")):
        (path / "my_app" / file).write_text(text + "\n")
    helm("package", "my_app")
    helm("push", f"my_app-{version}.tgz", f"oci://{host(cluster, 1)}/{folder}", "--plain-http")
    return get_json(cluster, 1, f"repositories/{folder}/my_app/images/{version.replace('+', '_')}")["digest"]


def pulls_of(cluster, name):
    """Returns the count once the node has reported a later pull from another repository."""
    def count(repository):
        cluster.call(1, "/api/v1/statistics")  # It makes the node report.
        return get_json(cluster, 1, f"repositories?repositories={repository}")["repositories"][0]["pulls"]

    marker = f"marker/{uuid.uuid4().hex}"
    cluster.push_image(1, marker, "1", marker)
    cluster.call(1, f"/v2/{marker}/manifests/1")
    caisson.wait_until(lambda: count(marker) == 1, 30, "the report")
    return count(name)


def test_charts(cluster, open_browser, helm, tmp_path):
    folder = "c" + uuid.uuid4().hex[:8]
    name = f"{folder}/my_app"
    digests = {version: push_chart(cluster, helm, tmp_path, folder, version)
               for version in ("1.0.0", "2.0.0+b7", "3.0.0-rc.1", "1.9.1")}
    for tag, version in (("stable", "1.9.1"), ("latest", "1.0.0")):
        caisson.expect(put_json(cluster, 1, f"/api/v1/repositories/{name}/tags",
                                {"tag": tag, "digest": digests[version]}), 200)
    caisson.expect(cluster.call(1, f"/v2/{name}/manifests/1.0.0", "DELETE"), 202)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)

    for view, version in ((f"repository/{name}", "2.0.0+b7"), (f"image/{name}:stable", "1.9.1"),
                          (f"image/{name}:latest", "1.0.0")):
        page.go(f"#/{view}", ".copy code", "helm install")
        for words in printed(page, "helm install"):  # `template` takes the same arguments, and needs no Kubernetes.
            assert f"made: {version}" in helm("template", *words[2:]), words
        assert f"made: {version}" in helm(*printed(page, "helm show")[0][1:])
        helm(*printed(page, "helm pull")[0][1:])
        page.press(".tabs a", "README")
        page.until(".readme", f"About {version}")
    for digest, status in (("1.0.0", 400), ("sha256:" + "0" * 64, 404)):
        caisson.expect(cluster.call(1, f"/api/v1/repositories/{name}/readme?digest={digest}"), status)


def test_helm_push_is_no_pull(cluster, helm, tmp_path):
    folder = "c" + uuid.uuid4().hex[:8]
    digest = push_chart(cluster, helm, tmp_path, folder, "1.0.0")
    helm("push", "my_app-1.0.0.tgz", f"oci://{host(cluster, 1)}/{folder}", "--plain-http")
    assert pulls_of(cluster, f"{folder}/my_app") == 0
    for reference in (":1.0.0", f"@{digest}"):
        helm("pull", f"oci://{host(cluster, 1)}/{folder}/my_app{reference}", "--plain-http")
    assert pulls_of(cluster, f"{folder}/my_app") == 2


def test_an_index_is_one_pull(cluster, place):
    name, layout, skopeo = f"index/{uuid.uuid4().hex}", Layout(place / "layout"), Client("skopeo", place, cluster.admin)
    image = f"docker://{host(cluster, 1)}/{name}:1"
    skopeo.log_in(cluster, 1)
    skopeo.run("copy", "--all", "--dest-tls-verify=false", f"oci:{layout.path}:all", image)
    for n, options in enumerate((["--all"], []), 1):
        skopeo.run("copy", *options, "--src-tls-verify=false", image, f"oci:{place}/copy{n}:1")
        assert pulls_of(cluster, name) == n


def test_an_image_for_one_other_platform(cluster, open_browser, place):
    name, layout = f"arm/{uuid.uuid4().hex}", Layout(place / "layout")
    images = [layout.add_image([b"\0" * 1024], "arm64")]
    layout.name("arm", layout.add({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": images}, caisson.INDEX))
    (place / "podman").mkdir()
    skopeo, podman = Client("skopeo", place, cluster.admin), Client("podman", place / "podman", cluster.admin)
    for client in (skopeo, podman):
        client.log_in(cluster, 1)
    skopeo.run("copy", "--all", "--dest-tls-verify=false", f"oci:{layout.path}:arm",
               f"docker://{host(cluster, 1)}/{name}:1")
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    for view in (f"repository/{name}", f"image/{name}:1"):
        page.go(f"#/{view}", ".copy code", "docker pull --platform linux/arm64 ")
        podman.run(*printed(page, "podman pull")[0][1:])
    page.until("dl div", "linux/arm64")
    page.go("#/search?q=arm/" + name[4:12] + "*", "section li", name)


def test_an_artifact(cluster, open_browser, tmp_path):
    name, oras = f"files/{uuid.uuid4().hex}", logged_in(cluster, tmp_path, tool(go_tool.install, go_tool.ORAS), "login")
    digest = push_artifact(cluster, name, b"weights", tag="1", artifactType="application/x.model")["digest"]
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/image/{name}:1", ".copy code", "oras pull")
    for words in printed(page, "oras pull"):
        assert digest in oras(*words[1:], "--format", "json")
    page.go(f"#/repository/{name}?tab=readme", ".empty", "oras attach")
    (tmp_path / "README.md").write_text("About the model")
    oras(*printed(page, "oras attach")[0][1:])
    page.open(f"#/repository/{name}?tab=readme")
    page.until(".readme", "About the model")
