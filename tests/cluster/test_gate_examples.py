"""Each example on the page of gates passes `caisson config lint`. unit/node_gates_page holds that none is missing."""
import subprocess
import textwrap

import pytest

import caisson
import manual

KEY = ("-----BEGIN PUBLIC KEY-----\\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEvS86ECLpGSvwqgvvvjG89a12VFP6\\n"
       "qq5bXI4dTtiQXyO0rCkzjmzTBguMGp9c1zbp8NbOJQXLLTSoXk2dFZddpQ==\\n-----END PUBLIC KEY-----\\n")
OTHER_KEY = ("-----BEGIN PUBLIC KEY-----\\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEV/G4S3iu7EhZaL370C1UJon7yNhE\\n"
             "fOFYOuZHOStiJI5VwuUZadCK8fl8Ns0uwCG9tbqQK7aS4hr3OoLg6VMJ7g==\\n-----END PUBLIC KEY-----\\n")
PIPELINE = f"""\
kind: pipeline
name: shop
groups: {{operations: [alice, bob]}}
keys:
  ci-2026: {{pem: "{KEY}", builders: ["https://ci.example/runner/v2"], verifiers: ["https://verifier.example"]}}
  security: {{pem: "{OTHER_KEY}"}}
stages:
- {{name: dev, repositories: "dev/*", write: open}}
- name: prod
  repositories: "prod/*"
  write: promotion-only
  from: dev
  gates:
"""
EXAMPLES = manual.blocks(caisson.ROOT / "docs/reference/gates.md")


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda block: f"line {block.line}")
def test_example_passes_lint(example, binary):
    done = subprocess.run([binary, "config", "lint", "-f", "-"], input=PIPELINE + textwrap.indent(example.text, "  "),
                          capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
