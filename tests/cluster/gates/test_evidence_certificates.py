"""Signers with certificates of a CA, on three nodes: accepted by the name in the certificate,
until a revocation list contains it."""
import json
import pathlib
import uuid

import authority
import caisson
from signer import Attacher, Signer


class Certified(Signer):
    """Signs like `cosign sign --certificate`."""

    def __init__(self, ca, name):  # pylint: disable=super-init-not-called
        ca.make(name, section="signer")
        self.key, self.certificate = ca.place / f"{name}.key", ca.pem(name)

    def signature(self, digest, annotations=None):
        payload, beside = super().signature(digest, annotations)
        return payload, {**beside, "dev.sigstore.cosign/certificate": self.certificate}


class Shop:
    """A pipeline whose prod requires signatures of this CA's signers, named by mail address."""

    def __init__(self, cluster, ca):
        self.cluster, self.ca = cluster, ca
        self.name = "c" + uuid.uuid4().hex[:8]
        self.repository = f"dev/{self.name}/web"
        self.set_root({"pem": ca.pem("root")})
        self.digest = cluster.push_image(1, self.repository, "1.0", self.name)

    def call(self, node, path, method, document):
        return self.cluster.call(node, path, method, json.dumps(document).encode(),
                                 {"Content-Type": "application/json"})

    def set_root(self, root):
        answer = self.call(2, f"/api/v1/pipelines/{self.name}", "PUT", {
            "pipeline": self.name, "roots": {"acme": root},
            "identities": {"release": {"root": "acme", "subject": "ci@acme.example"}},
            "stages": [{"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
                       {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only",
                        "from": "dev",
                        "gates": [{"id": "sig", "type": "signature", "keys": ["release"]}]}]})
        assert answer.status == 200, answer

    def gate(self, node):
        answer = self.call(node, "/api/v1/promotions", "POST", {
            "pipeline": self.name, "to": "prod", "wait": 0, "dry_run": True,
            "items": [{"repo": self.repository, "tag": "1.0"}]}).json()
        answer = answer if "gates" in answer else answer["errors"][0]["detail"]
        return next(gate for gate in answer["gates"] if gate["id"] == "sig")

    def wait_gate(self, node, wanted):
        """Waits until the gate has this result, or these words in its detail."""
        caisson.wait_until(lambda: wanted in (gate := self.gate(node))["result"] or
                           wanted in gate.get("detail", ""), 30, f"a gate that says {wanted}")


def test_a_certificate_counts_until_it_is_revoked(cluster, tmp_path):
    ca = authority.Authority(pathlib.Path(tmp_path))
    ci, shop = Certified(ca, "ci"), Shop(cluster, ca)
    gate = shop.gate(1)
    assert gate["code"] == "SIGNATURE_MISSING", gate
    Attacher(cluster).sign(2, shop.repository, shop.digest, [ci])
    shop.wait_gate(3, "pass")
    shop.set_root({"pem": ca.pem("root"), "crls": ca.revoke()})
    shop.wait_gate(1, "pass")
    shop.set_root({"pem": ca.pem("root"), "crls": ca.revoke("ci")})
    shop.wait_gate(2, "was revoked")


def test_a_certificate_of_another_ca_does_not_count(cluster, tmp_path):
    places = [tmp_path / name for name in ("ours", "theirs")]
    for place in places:
        place.mkdir()
    ours, theirs = (authority.Authority(place) for place in places)
    shop = Shop(cluster, ours)
    Attacher(cluster).sign(1, shop.repository, shop.digest, [Certified(theirs, "ci")])
    shop.wait_gate(2, "does not chain to a trusted root")
