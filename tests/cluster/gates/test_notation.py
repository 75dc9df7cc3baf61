"""The `notation` command signs an image, a gate accepts the signature, and the command verifies the promoted image."""
import json
import subprocess

import pytest

import command
import debian_tool
from client_programs import must, tool
from client_programs import _short_place  # noqa: F401 (a fixture)
from clients import host
from pipelines import new_name, put_pipeline, two_stages

pytestmark = pytest.mark.interop


@pytest.mark.parametrize("form, is_tagged", [("jws", "true"), ("cose", "false")])
def test_a_signature_passes_a_gate_and_travels_with_the_image(cluster, place, form, is_tagged):
    """By default, notation lists its signatures under a tag, instead of relying on the referrers API."""
    program, name = tool(debian_tool.install, debian_tool.NOTATION), new_name()

    def notation(*words):
        return must("env", f"NOTATION_USERNAME={cluster.admin[0]}", f"NOTATION_PASSWORD={cluster.admin[1]}", program,
                    *words, home=place)

    notation("cert", "generate-test", "--default", "ci")
    key = subprocess.check_output(["openssl", "x509", "-pubkey", "-noout", "-in", place / "notation/localkeys/ci.crt"],
                                  text=True)
    put_pipeline(cluster, two_stages(name, [{"id": "signed", "type": "signature", "keys": ["ci"]}]) |
                 {"keys": {"ci": {"pem": key}}})
    digest = cluster.push_image(1, f"dev/{name}/web", "1", name)
    promote = ["promote", f"dev/{name}/web:1", "--to", "test"]
    assert "signed" in command.run(cluster, *promote, "--dry-run", code=2)
    notation("sign", "--insecure-registry", f"--signature-format={form}", f"--force-referrers-tag={is_tagged}",
             f"{host(cluster, 2)}/dev/{name}/web@{digest}")
    command.run(cluster, *promote, "--wait", "20s")

    (place / "policy.json").write_text(json.dumps({"version": "1.0", "trustPolicies": [
        {"name": "all", "registryScopes": ["*"], "signatureVerification": {"level": "strict"},
         "trustStores": ["ca:ci"], "trustedIdentities": ["*"]}]}))
    notation("policy", "import", place / "policy.json")
    assert digest in notation("verify", "--insecure-registry", f"{host(cluster, 3)}/test/{name}/web:1")
