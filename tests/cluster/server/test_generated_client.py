"""A client that openapi-python-client generates from docs/openapi.yaml can call every operation, and read the
answers."""
import importlib
import inspect
import io
import json
import socket
import subprocess
import sys
import typing

import pytest

import answer_check
import caisson
from openapi import DIGEST, GOOD, PLACES, operations
from signer import Attacher, spdx

pytestmark = pytest.mark.long
PACKAGE = "caisson_client"
REPOSITORY = "dev/shop/web"
# Settings are created before they are read, and deleted last.
METHODS = ("PUT", "GET", "POST", "PATCH", "DELETE")
ENDLESS = "followChanges"
# Their answers have vulnerabilities and attachments, whose schemas are nested most deeply.
NESTED = {"listTags", "getImage", "listAttachments", "getAttachment", "getEnvironmentChanges", "getPromotionChanges"}


@pytest.fixture(name="modules", scope="module")
def _modules(tmp_path_factory):
    """The generated module of each operation, by its operationId."""
    place = tmp_path_factory.mktemp("generated")
    (place / "config.yaml").write_text("post_hooks: []")  # They only format the code.
    done = subprocess.run(
        [sys.executable, "-m", "openapi_python_client", "generate", "--fail-on-warning", "--meta", "none",
         "--path", caisson.ROOT / "docs/openapi.yaml", "--config", place / "config.yaml",
         "--output-path", place / PACKAGE], capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stdout + done.stderr  # It warns of everything that it skips.
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(place)
        made = {path.stem.replace("_", ""): importlib.import_module(f"{PACKAGE}.api.{path.parent.name}.{path.stem}")
                for path in (place / PACKAGE / "api").glob("*/[a-z]*.py")}
        yield {name: made[name.lower()] for name in operations(answer_check.document())}


@pytest.fixture(name="nobody")
def _nobody():
    """An address that refuses connections, for the settings that name another server."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield "%s:%d" % reserved.getsockname()


def typed(annotation, value):
    """Converts plain data to the first type of a parameter that the generator has made."""
    kind = next(iter(typing.get_args(annotation)), annotation)
    if kind.__name__ == "File":
        return kind(payload=io.BytesIO(b"content"))
    return kind.from_dict(value) if hasattr(kind, "from_dict") else kind(value)


def arguments(function, values):
    """Returns the body and the required parameters."""
    return {name: typed(one.annotation, values.get(name, "x"))
            for name, one in inspect.signature(function).parameters.items()
            if name != "client" and (one.default is one.empty or name == "body")}


def requests_for(shop, nobody):
    """Returns the values of all parameters, and the body of each operation, for the objects of the story."""
    index = shop.cluster.call(1, f"/v2/{REPOSITORY}/manifests/1.4.2", headers={"Accept": caisson.INDEX})
    digest = caisson.digest_of(index.body)
    Attacher(shop.cluster).attach(1, REPOSITORY, digest, "application/spdx+json", spdx(2))
    attachments = shop.do("GET", f"/repositories/{REPOSITORY}/images/{digest}/attachments")["attachments"]
    values = PLACES | {
        "name": REPOSITORY, "repository": REPOSITORY, "repositories": "dev/**", "digest": digest, "tag": "1.4.2",
        "id": shop.waiting, "attachment": attachments[0]["id"], "stage": "prod", "from_": "test", "to": "prod",
        "node": "node-1", "robot": "builder", "holder": "me", "q": "web", "prefix": digest[:19]}
    bodies = json.dumps(GOOD | {
        "putPipeline": shop.pipeline, "putWebhook": {"url": f"http://{nobody}"},
        "createPromotion": {"pipeline": "shop", "to": "test", "items": [{"repo": REPOSITORY, "tag": "1.5.0"}],
                            "dry_run": True},
        "decidePromotion": {"decision": "reject", "comment": "not today"}})
    for example, real in ((DIGEST, digest), ('"dev/a"', f'"{REPOSITORY}"'), ('"me"]', '"alice"]'),
                          ('"tag": "1"', '"tag": "1.4.2"'), ('127.0.0.1:1"', f'{nobody}"'), ("issuer.example", nobody)):
        bodies = bodies.replace(example, real)
    return values, json.loads(bodies)


def test_every_operation_can_be_called(modules, shop, nobody):
    values, bodies = requests_for(shop, nobody)
    client = importlib.import_module(PACKAGE).Client(
        shop.cluster.url(1), raise_on_unexpected_status=True,
        httpx_args={"auth": shop.cluster.admin, "trust_env": False})
    described = operations(answer_check.document())
    answers, problems = {}, []
    for name in (name for method in METHODS for name in described if described[name][0] == method and name != ENDLESS):
        call = modules[name].sync_detailed
        try:
            answers[name] = call(client=client, **arguments(call, values | {"body": bodies.get(name, {})}))
        except Exception as error:  # The client cannot write the request, or read the answer.
            problems.append(f"{name}: {error!r}")
    assert not problems, "\n".join(problems)

    # Some operations are refused, because they need a bucket, another site or the like.
    succeeded = {name for name, answer in answers.items() if answer.status_code < 300}
    assert NESTED <= succeeded and len(succeeded) > len(described) * 0.6, sorted(answers.keys() - succeeded)
    assert answers["getImage"].parsed.digest == values["digest"]
    with client.get_httpx_client().stream(**modules[ENDLESS]._get_kwargs()) as stream:
        assert stream.status_code == 200 and any(line.startswith("data:") for line in stream.iter_lines())
