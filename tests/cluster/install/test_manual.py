"""The commands in the manual work as printed: see manual.py."""
import shutil
import subprocess

import jsonschema
import pytest

import caisson
import conda_tool
import go_tool
import manual
import rights

# after_demo.py runs the README, because its example needs the cluster of the demo. test_production.py runs the
# pages that need the cluster of the checklist, and test_ansible.py runs the playbook.
ELSEWHERE = {caisson.ROOT / page for page in ("README.md", "docs/install/ansible.md", *manual.PRODUCTION)}
# A page whose steps skip every command would pass without checking anything. Its steps say which test covers it.
PAGES = [str(page.relative_to(caisson.ROOT)) for page in manual.pages()
         if manual.steps_of(page).exists() and page not in ELSEWHERE
         and any(block.kind in ("sh", "exit", "service", "hidden") for block in manual.with_steps(page)[0])]
FIRST_STEPS = ("docs/start/quick-start.md", "docs/start/tutorial.md")
# Steps find these programs in the variables of their names.
PROGRAMS = {"COSIGN_2": conda_tool.COSIGN_2, "COSIGN_3": conda_tool.COSIGN, "KYVERNO": conda_tool.KYVERNO,
            "TRIVY": conda_tool.TRIVY, "GARAGE": conda_tool.GARAGE}


@rights.needs_namespaces
@pytest.mark.parametrize("page", [pytest.param(page, marks=() if page in FIRST_STEPS else pytest.mark.long)
                                  for page in PAGES])
def test_commands_work_as_printed(page, binary, tmp_path, monkeypatch):
    steps = manual.steps_of(caisson.ROOT / page).read_text()
    try:
        for name, tool in PROGRAMS.items():
            if f"${name}" in steps:
                monkeypatch.setenv(name, str(conda_tool.install(*tool)))
    except conda_tool.CannotRun as why:
        pytest.skip(str(why))
    place = tmp_path / "place"
    place.mkdir()
    manual.run(caisson.ROOT / page, place)


@pytest.mark.interop
@rights.needs_namespaces
@pytest.mark.skipif(not shutil.which("busybox"), reason="Debian's busybox-static is not installed (scripts/setup)")
def test_a_recipe_runs_with_only_busybox_and_curl(binary, tmp_path, monkeypatch):
    subprocess.run([caisson.ROOT / "scripts" / "static"], check=True, timeout=1100)
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    monkeypatch.setenv("CAISSON_STATIC", str(caisson.ROOT / "build" / "out" / f"caisson-linux-{architecture}"))
    monkeypatch.setattr(manual, "steps_of", lambda _: manual.STEPS / "machines" / "busybox-job.steps")
    place = tmp_path / "place"
    place.mkdir()
    manual.run(caisson.ROOT / "docs/ci/gitlab-ci.md", place)


def strict(schema):
    """Returns the schema with unknown fields forbidden, as the API server does for kubectl."""
    if isinstance(schema, dict):
        if "properties" in schema:
            schema.setdefault("additionalProperties", False)
        for inner in schema.values():
            strict(inner)
    elif isinstance(schema, list):
        for inner in schema:
            strict(inner)
    return schema


@pytest.mark.long
def test_flux_knows_the_documents_of_its_recipe():
    try:
        definitions = go_tool.source(*go_tool.FLUX) / "config" / "crd" / "bases"
    except go_tool.CannotRun as why:
        pytest.skip(str(why))
    from ruamel.yaml import YAML  # pylint: disable=import-outside-toplevel
    yaml = YAML(typ="safe", pure=True)
    kinds = {}
    for path in definitions.iterdir():
        spec = yaml.load(path.read_text())["spec"]
        kinds.update({(spec["names"]["kind"], f"{spec['group']}/{version['name']}"): version
                      for version in spec["versions"]})
    block = manual.find(manual.blocks(caisson.ROOT / "docs/ci/flux.md"), "kind: ImagePolicy")
    documents = list(yaml.load_all(block.text))
    assert [document["kind"] for document in documents] == ["ImageRepository", "ImagePolicy"]
    for document in documents:
        version = kinds[document["kind"], document["apiVersion"]]
        assert not version.get("deprecated"), document
        schema = strict(version["schema"]["openAPIV3Schema"])
        schema["properties"]["metadata"] = {"type": "object"}
        jsonschema.validate(document, schema)
