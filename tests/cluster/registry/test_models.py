"""Machine-learning models: which artifacts count as one, what is shown of them, and the manual's guide."""
import gzip
import json
import os
import uuid

import pytest

import caisson
import clocks
import command
import conda_tool
import go_tool
import manual
import pipelines
from accounts import ask_by_token, new_user, token_of
from client_programs import Person, tool
from client_programs import _short_place  # noqa: F401 (a fixture)
from clients import host, tar_of
from retention_rules import Retained

EMPTY = "application/vnd.oci.empty.v1+json"
PACK = "application/vnd.cncf.model."
DOCKER = "application/vnd.docker.ai."
PLAIN = "application/vnd.oci.image.layer.v1.tar"
CARD = b"---\nlicense: apache-2.0\ntags:\n- embeddings\n---\n# Tiny embedder\n\nIt maps sentences to vectors.\n"
WEIGHTS = b"GGUF" + bytes(range(256)) * 8
PROGRAM = tar_of({"bin/sh": b"a program"})


def push(cluster, name, config_type, layers, config=None, tag="1.0.0", node=1, **more):
    """layers: (media type, content, the file's name or None). Returns the descriptor."""
    def blob(media_type, content, file=None):
        return {"mediaType": media_type, "size": len(content), "digest": cluster.push_blob(1, name, content),
                **({"annotations": {"org.opencontainers.image.title": file}} if file else {})}

    manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "annotations": {"name": name},
                           "config": blob(config_type, json.dumps(config or {}).encode()),
                           "layers": [blob(*layer) for layer in layers], **more}).encode()
    caisson.expect(cluster.put_manifest(node, name, tag, manifest), 201)
    return {"mediaType": caisson.MANIFEST, "size": len(manifest), "digest": caisson.digest_of(manifest)}


def push_pack(cluster, name, card=(PACK + "doc.v1.raw", CARD)):
    return push(cluster, name, PACK + "config.v1+json",
                [(PACK + "weight.v1.raw", WEIGHTS, "model.gguf"), (*card, "README.md")],
                {"descriptor": {"licenses": ["Apache-2.0"]}}, artifactType=PACK + "manifest.v1+json")


def push_docker(cluster, name, *contents, **more):
    return push(cluster, name, DOCKER + "model.config.v0.1+json",
                [(DOCKER + "gguf.v3", content, None) for content in contents], {"rootfs": {"type": "rootfs"}}, **more)


def push_plain(cluster, name, file="model.safetensors"):
    return push(cluster, name, EMPTY, [(PLAIN, WEIGHTS, file), (PLAIN, CARD, "README.md")],
                artifactType="application/vnd.unknown.artifact.v1")


def kind_of(cluster, name):
    """The lists of tags and of repositories must agree."""
    tag, = cluster.call(2, f"/api/v1/repositories/{name}/tags").json()["tags"]
    listed = cluster.call(3, f"/api/v1/repositories?kind={tag['kind']}&folder={name.rpartition('/')[0]}").json()
    assert name in [one["name"] for one in listed["repositories"]]
    return tag["kind"]


CASES = {
    "modelpack": ("model", push_pack),
    "docker": ("model", lambda cluster, name: push_docker(cluster, name, PROGRAM, WEIGHTS)),
    "oras": ("model", push_plain),
    **{file: (kind, lambda cluster, name, file=file: push_plain(cluster, name, file)) for file, kind in (
        ("A.PKL", "model"), ("pytorch_model-00001-of-00002.bin", "model"), ("firmware.bin", "artifact"))},
    "other-file": ("artifact", lambda cluster, name: push_plain(cluster, name, "notes.txt")),
    "image-with-a-model's-type": ("image", lambda cluster, name: push(
        cluster, name, caisson.CONFIG, [(caisson.LAYER, gzip.compress(PROGRAM), "model.gguf")], {"os": "linux"},
        artifactType=PACK + "manifest.v1+json")),
    # Docker 27 runs these, whatever their media types say.
    "archives-as-docker's-weights": ("image", lambda cluster, name: push_docker(
        cluster, name, PROGRAM, gzip.compress(PROGRAM), bytes(1024) + WEIGHTS)),
}


@pytest.mark.parametrize("case", CASES)
def test_gates_and_lists_agree_on_what_a_model_is(cluster, case):
    expected, push_case = CASES[case]
    team = pipelines.put_pipeline(cluster, pipelines.two_stages(pipelines.new_name(), [
        {"id": kind, "type": "annotations", "appliesTo": [kind], "require": {f"for-{kind}": "*"}}
        for kind in ("image", "model")]))
    push_case(cluster, f"dev/{team}/web")
    assert kind_of(cluster, f"dev/{team}/web") == expected
    shown = command.run(cluster, "promote", f"dev/{team}/web:1.0.0", "--dry-run",
                        code=0 if expected == "artifact" else 2)
    assert ("for-image" in shown) == (expected == "image")
    assert "for-model" in shown or expected != "model"


def test_a_retention_rule_can_select_models(cluster):
    with Retained(cluster) as place:
        for tag, file in (("old-notes", "notes.txt"), ("old-model", "a.gguf"), ("notes", "b.txt"), ("model", "b.gguf")):
            push(cluster, place.web, EMPTY, [(PLAIN, WEIGHTS, file)], tag=tag, artifactType="application/x.any")
        place.push("old-image", "image")
        assert place.put({"newest": 1}, kinds=["model"]) == 1
        place.sweep()
        assert place.tags() == ["image", "model", "notes", "old-image", "old-notes"]


def test_a_node_without_the_weights_reads_their_beginning_from_another(fresh_cluster):
    cluster = fresh_cluster()
    caisson.expect(cluster.call(1, "/api/v1/settings", "PUT", {"repositories": "**", "copies": 1, "write_quorum": 1}),
                   200)
    for node in (1, 2, 3):
        filler = os.urandom(200_000)
        push_docker(cluster, f"ml/model-{node}", WEIGHTS + filler, node=node)
        push_docker(cluster, f"ml/image-{node}", tar_of({"bin/sh": filler}), node=node)
        assert (kind_of(cluster, f"ml/model-{node}"), kind_of(cluster, f"ml/image-{node}")) == ("model", "image")


@pytest.mark.parametrize("card", [
    pytest.param((PACK + "doc.v1.raw", CARD), id="raw"),
    pytest.param((PACK + "doc.v1.raw", b"\xef\xbb\xbf" + CARD.replace(b"\n", b"\r\n")), id="from-windows"),
    pytest.param((PACK + "doc.v1.tar", tar_of({"README.md": CARD})), id="tar"),
    pytest.param((PACK + "doc.v1.tar+gzip", gzip.compress(tar_of({"README.md": CARD}))), id="gzip")])
def test_the_card_the_license_and_the_files_are_shown(cluster, card):
    name = f"ml/{uuid.uuid4().hex}"
    push_pack(cluster, name, card)
    readme = cluster.call(2, f"/api/v1/repositories/{name}/readme").json()
    assert readme["text"].splitlines() == ["# Tiny embedder", "", "It maps sentences to vectors."]
    assert readme["licenses"] == ["apache-2.0"]
    lines = [line.split() for line in command.run(cluster, "image", "show", f"{name}:1.0.0").split("\n")]
    assert ["Kind:", "model"] in lines and ["License:", "Apache-2.0"] in lines
    assert ["model.gguf", "2.0", "KiB"] in [line[:3] for line in lines]
    assert ["#", "Tiny", "embedder"] in lines


def test_a_card_that_cannot_be_read_is_named_with_the_reason(cluster):
    for card, problem in (((PACK + "doc.v1.tar+zstd", b"\x28\xb5\x2f\xfd" + CARD), "not a tar archive"),
                          ((PACK + "doc.v1.raw", b"x" * (2**20 + 1)), "larger than the limit of 1 MiB")):
        name = f"ml/{uuid.uuid4().hex}"
        push_pack(cluster, name, card)
        readme = cluster.call(2, f"/api/v1/repositories/{name}/readme").json()
        assert readme["source"] is None and problem in readme["attachment_problem"]
        assert "model.gguf" in command.run(cluster, "image", "show", f"{name}:1.0.0")


@pytest.mark.long
def test_the_web_ui_shows_a_model(cluster, open_browser):
    push_plain(cluster, "shown/embedder")
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/images/shown", "tbody tr", "Model")
    page.go("#/image/shown/embedder:1.0.0", "section", "It maps sentences to vectors.")
    page.until("tbody tr", "model.safetensors 2.0 KiB")
    page.until("dd", "apache-2.0")
    assert "embeddings" not in " ".join(page.texts("main")), "the front matter is shown"


def bom_of(license_id, component_type="machine-learning-model"):
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.6", "metadata": {"component": {
        "type": component_type, "name": "embedder", "licenses": [{"license": {"id": license_id}}]}}}).encode()


@pytest.mark.parametrize("bom, code, text", [
    pytest.param(bom_of("Apache-2.0"), 0, "", id="allowed"),
    pytest.param(bom_of("CC-BY-NC-4.0"), 2, "CC-BY-NC-4.0", id="denied"),
    pytest.param(bom_of("Apache-2.0", "container"), 2, "lists no package", id="of-an-image")])
def test_a_bom_of_only_the_model_counts(cluster, bom, code, text):
    team = pipelines.put_pipeline(cluster, pipelines.two_stages(pipelines.new_name(), [
        {"id": "bom", "type": "sbom", "signed": False, "denyLicenses": ["CC-BY-NC-*"]}]))
    name, kind = f"dev/{team}/web", "application/vnd.cyclonedx+json"
    push(cluster, name, EMPTY, [(kind, bom, None)], tag="bom", artifactType=kind, subject=push_pack(cluster, name))

    def verdict():
        answer = pipelines.ask(cluster, 1, team, "dev", "test", "1.0.0", wait=1).json()
        return "still to be verified" not in str(answer) and answer
    answer = caisson.wait_until(verdict, 30, "the BOM is read")
    assert text in str(answer)
    assert (cluster.call(1, f"/v2/test/{team}/web/manifests/1.0.0").status == 200) == (code == 0), answer


@pytest.mark.skipif(clocks.faketime() is None, reason="libfaketime is not installed")
def test_an_open_upload_outlasts_its_token_but_not_the_right_to_push(fresh_cluster, tmp_path):
    def send(place):
        return ask_by_token(cluster, 1, token, place, "PATCH", b"weights")

    clocks.set_days(tmp_path / "clock", 0)
    cluster = fresh_cluster(nodes=1, environment=clocks.clock(tmp_path / "clock"))
    token = token_of(cluster, 1, new_user(cluster, "ann", ["pull", "push"], "ml/**"), "repository:ml/large:pull,push")
    first, second = (ask_by_token(cluster, 1, token, "/v2/ml/large/blobs/uploads/", "POST", b"").headers["Location"]
                     for _ in range(2))
    for minutes in range(4, 21, 4):
        (tmp_path / "later").write_text(f"+{minutes}m\n")
        (tmp_path / "later").rename(tmp_path / "clock")
        caisson.expect(send(first), 202)
        caisson.expect(send(second), 202)
    caisson.wait_until(lambda: ask_by_token(cluster, 1, token, "/v2/").status == 401, 30, "the token has expired")
    caisson.expect(ask_by_token(cluster, 1, token, "/v2/ml/large/blobs/uploads/", "POST", b""), 401)
    caisson.expect(ask_by_token(cluster, 1, token, "/v2/ml/large/manifests/1", "PUT", b"{}"), 401)
    caisson.expect(ask_by_token(cluster, 1, token, f"{first}?digest={caisson.digest_of(b'weights' * 5)}", "PUT", b""),
                   201)
    command.run(cluster, "user", "delete", "ann", "--yes", node=1)
    caisson.expect(send(second), 401)


@pytest.mark.long
def test_the_guide_works_with_oras_and_cosign(cluster, place):
    person, server = Person(place, cluster.admin), host(cluster, 1).replace("127.0.0.1", "localhost")
    (place / "bin" / "caisson").symlink_to(caisson.BINARY)
    (place / "bin" / "oras").symlink_to(tool(go_tool.install, go_tool.ORAS))
    (place / "bin" / "cosign").symlink_to(tool(conda_tool.install, conda_tool.COSIGN))
    for file, content in ("model.safetensors", WEIGHTS), ("README.md", CARD), ("bom.json", bom_of("Apache-2.0")):
        (place / file).write_bytes(content)
    keys, guide = ([text for _, language, text in manual.FENCE.findall((caisson.ROOT / "docs/use" / page).read_text())
                    if language == "sh"] for page in ("evidence.md", "models.md"))
    person.log_in(f"http://{server}")
    person.must("bash", "-euc", "\n".join(["cd", keys[0], *guide]).replace("registry.example", server),
                COSIGN_PASSWORD="")
    assert (place / "served" / "model.safetensors").read_bytes() == WEIGHTS
    assert "Tiny embedder" in command.run(cluster, "image", "show", "prod/ml/embedder:1.0.0")


@pytest.mark.interop
@pytest.mark.parametrize("options", ["", "--use-model-pack", "--compression gzip"])
def test_kitops_pushes_and_pulls_a_model(cluster, place, options):
    person, name = Person(place, cluster.admin), f"ml/{uuid.uuid4().hex}"
    program, model = tool(go_tool.install, go_tool.KITOPS), place / "model"

    def kit(home, *arguments, **more):
        (place / home).mkdir(exist_ok=True)
        (place / home / "disable-update-notifications").touch()  # It would ask GitHub.
        person.must(program, *arguments, KITOPS_HOME=str(place / home), **more)

    model.mkdir()
    (model / "Kitfile").write_text("manifestVersion: 1.0.0\npackage: {name: tiny, license: Apache-2.0}\n"
                                   "model: {path: model.gguf}\ndocs: [{path: README.md}]\n")
    (model / "model.gguf").write_bytes(WEIGHTS)
    (model / "README.md").write_bytes(CARD)
    for home, node in ("pusher", 1), ("puller", 2):
        kit(home, "login", host(cluster, node), "--plain-http", "--username", cluster.admin[0], "--password-stdin",
            text=cluster.admin[1])
    kit("pusher", "pack", model, "--tag", f"{host(cluster, 1)}/{name}:1.0.0", *options.split())
    kit("pusher", "push", f"{host(cluster, 1)}/{name}:1.0.0", "--plain-http")
    kit("puller", "unpack", f"{host(cluster, 2)}/{name}:1.0.0", "--plain-http", "--dir", place / "out")
    assert (place / "out" / "model.gguf").read_bytes() == WEIGHTS
    assert kind_of(cluster, name) == "model"
    shown = command.run(cluster, "image", "show", f"{name}:1.0.0")
    assert all(part in shown for part in ("Apache-2.0", "model.gguf", "# Tiny embedder")), shown
