"""Each example on the page of gates passes `caisson config lint`. unit/node_gates_page holds that none is missing."""
import subprocess
import textwrap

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


def test_examples_pass_lint(binary):
    assert EXAMPLES, "the test found nothing to check"
    faults = []
    for example in EXAMPLES:
        done = subprocess.run([binary, "config", "lint", "-f", "-"], capture_output=True, text=True, timeout=60,
                              input=PIPELINE + textwrap.indent(example.text, "  "))
        if done.returncode != 0:
            faults.append(f"line {example.line}: {done.stdout}{done.stderr}")
    assert not faults, "\n".join(faults)
