"""The pipelines of docs/use/keyless.md let only main through. tests/manual/docs/use/keyless.steps runs its jobs."""
import itertools
import json
import re

import pytest
import yaml

import caisson
import command
import manual
import sigstore
import versions
from api import put_json
from pipelines import PROMOTIONS, new_name
from signer import Attacher
from sigstore import github_job, gitlab_job
from versions import _released  # noqa: F401 (a fixture)

PAGE = caisson.ROOT / "docs/use/keyless.md"
TEST_RESULT = "https://in-toto.io/attestation/test-result/v0.1"
WORKFLOW = github_job()["job_workflow_ref"]
MAIN = {"github": github_job(), "gitlab": gitlab_job()}
ELSEWHERE = {"repository_id": "999", "repository_owner_id": "998"}
# The claims of a job, and the settings that it does not match. A refusal must name one of them.
REFUSED = {
    "github": {
        "a fork": (github_job("mallory/web", **ELSEWHERE), "subject repository repository_id"),
        "a pull request": (github_job(ref="refs/pull/7/merge", event_name="pull_request"), "subject ref trigger"),
        "pull_request_target": (github_job(event_name="pull_request_target"), "trigger"),
        "workflow_run": (github_job(event_name="workflow_run"), "trigger"),
        "another branch": (github_job(ref="refs/heads/feature"), "subject ref"),
        "a tag named main": (github_job(ref="refs/tags/main"), "subject ref"),
        "a call from a fork": (github_job("mallory/web", job_workflow_ref=WORKFLOW, **ELSEWHERE),
                               "repository repository_id"),
        "a call from the same owner": (github_job("example/web-2", job_workflow_ref=WORKFLOW, repository_id="999"),
                                       "repository repository_id"),
        "a call from another branch": (github_job(ref="refs/heads/feature", job_workflow_ref=WORKFLOW), "ref"),
        "another workflow": (github_job(job_workflow_ref=WORKFLOW.replace("build", "lint")), "subject"),
        "a new repository of that name": (github_job(**ELSEWHERE), "repository_id"),
    },
    "gitlab": {
        "a fork": (gitlab_job("mallory/web", project_id="99", namespace_id="98"), "repository repository_id"),
        "a merge request": (gitlab_job(ref="feature", pipeline_source="merge_request_event"), "ref trigger"),
        # Before GitLab 18.4, such a job has the claims of the project that runs it.
        "a merge request from a fork's main": (gitlab_job(pipeline_source="merge_request_event"), "trigger"),
        "another branch": (gitlab_job(ref="feature"), "ref"),
        "a tag named main": (gitlab_job(ref_type="tag"), "ref"),
        "a project that includes the file": (gitlab_job("example/web-2", project_id="99"), "repository repository_id"),
        "a new project of that name": (gitlab_job(project_id="99"), "repository_id"),
        "GitHub": (github_job(repository_id="20"), "issuer"),
    },
}


def shown(words):
    return yaml.safe_load(manual.find(manual.blocks(PAGE), words).text)


def recipe(system):
    """Returns shop.yaml, as the page describes it for this CI system."""
    document = shown("kind: pipeline")
    if system == "gitlab":
        document.update(shown("issuer: https://gitlab.com"))
        gates = document["stages"][1]["gates"]
        gates[:] = [gate for gate in gates if gate["id"] != "built"]
    return document


class Shop:
    """A pipeline of the page under a name of its own, with its Sigstore instance."""

    def __init__(self, cluster, folder, document):
        self.cluster, self.folder, self.name = cluster, folder, new_name()
        self.instance, self.document = sigstore.Instance(), {**document, "name": self.name}
        for stage in document["stages"]:
            stage["repositories"] = stage["repositories"].replace("shop", self.name)
        self.gates = [gate["id"] for gate in document["stages"][1]["gates"]]
        self.repository, self.builds = f"dev/{self.name}/web", 0

    def apply(self):
        (self.folder / "trusted_root.json").write_text(json.dumps(self.instance.trusted_root()))
        (self.folder / "shop.yaml").write_text(yaml.safe_dump(self.document))
        return command.run(self.cluster, "apply", "-f", str(self.folder / "shop.yaml"))

    def build(self, job, claimed=None, change=lambda bundle: None):
        """Pushes and signs an image like the job, and returns its tag. The provenance describes the job `claimed`."""
        self.builds += 1
        tag = f"1.{self.builds}.0"
        digest = self.cluster.push_image(1, self.repository, tag, self.name + tag)
        bundles = [self.instance.bundle(job, digest)]
        if "built" in self.gates:
            provenance = sigstore.github_provenance(claimed or job)
            bundles.append(self.instance.bundle(job, digest, sigstore.PROVENANCE, provenance))
        for bundle in bundles:
            change(bundle)
            Attacher(self.cluster).attach(1, self.repository, digest, sigstore.BUNDLE, json.dumps(bundle).encode())
        return tag

    def ask(self, tag, node=1, **more):
        return put_json(self.cluster, node, PROMOTIONS, {"pipeline": self.name, "to": "test", "wait": 0, **more,
                                                         "items": [{"repo": self.repository, "tag": tag}]}, "POST")

    def failures(self, tag, node=1):
        """Returns the messages of the gates that fail, by their IDs, once the evidence is verified."""
        def decided():
            answer = self.ask(tag, node, dry_run=True).json()
            gates = (answer if "gates" in answer else answer["errors"][0]["detail"])["gates"]
            gates = [gate for gate in gates if gate["id"] in self.gates]
            return all(gate.get("code") != "EVIDENCE_UNVERIFIED" for gate in gates) and gates

        return {gate["id"]: gate["detail"] for gate in caisson.wait_until(decided, 30, "the evidence is verified")
                if gate["result"] != "pass"}

    def is_in_test(self, tag):
        return self.cluster.call(1, f"/v2/test/{self.name}/web/manifests/{tag}",
                                 headers={"Accept": caisson.MANIFEST}).status == 200

    def promote(self, tag):
        command.run(self.cluster, "promote", f"{self.repository}:{tag}", "--to", "test", "--wait", "30s")
        assert self.is_in_test(tag)


@pytest.mark.parametrize("system", MAIN)
def test_only_main_passes(cluster, tmp_path, system):
    shop = Shop(cluster, tmp_path, recipe(system))
    assert not re.search("warning.*identity", shop.apply())
    tags = {case: shop.build(job) for case, (job, _) in REFUSED[system].items()}
    shop.promote(shop.build(MAIN[system]))
    for case, tag in tags.items():
        assert list(shop.failures(tag)) == shop.gates, case


@pytest.mark.parametrize("system", MAIN)
def test_a_refusal_names_the_setting(cluster, tmp_path, system):
    shop = Shop(cluster, tmp_path, recipe(system))
    shop.apply()
    unexplained = []
    for case, (job, settings) in REFUSED[system].items():
        message = shop.failures(shop.build(job))["signed"]
        if not set(settings.split()) & set(re.findall(r"\w+", message)):
            unexplained.append(f"{case}: {message}")
    assert not unexplained, "\n".join(unexplained)


@pytest.mark.parametrize("system", MAIN)
def test_a_subject_alone_means_its_repository_and_ref(cluster, tmp_path, system):
    document = recipe(system)
    identity = document["identities"]["ci"]
    identity.setdefault("subject", "https://gitlab.com/example/web//.gitlab-ci.yml@refs/heads/main")
    for setting in ("repository", "repository_id", "ref"):
        identity.pop(setting, None)
    shop = Shop(cluster, tmp_path, document)
    assert not re.search("warning.*identity", shop.apply())
    shop.promote(shop.build(MAIN[system]))
    for case, (job, settings) in REFUSED[system].items():
        assert bool(shop.failures(shop.build(job))) == (settings != "repository_id"), case


def test_a_second_signer_is_refused_until_the_gate_names_its_own(cluster, tmp_path):
    document = recipe("github")
    gate = {"id": "signed", "type": "signature"}
    document["stages"][1]["gates"] = [gate]
    shop = Shop(cluster, tmp_path, document)
    shop.apply()
    ci = document["identities"]["ci"]
    document["identities"]["scan"] = {**ci, "subject": ci["subject"].replace("build", "scan")}
    file = tmp_path / "shop.yaml"
    file.write_text(yaml.safe_dump(shop.document))
    for words in (("apply", "-f", str(file)), ("config", "lint", "-f", str(file))):
        assert "as in keys: [" in command.run(cluster, *words, code=64)
    gate["keys"] = ["ci"]
    shop.apply()
    assert shop.failures(shop.build(github_job(job_workflow_ref=WORKFLOW.replace("build", "scan"))))
    shop.promote(shop.build(MAIN["github"]))


def test_a_reusable_workflow_signs_only_for_its_caller(cluster, tmp_path):
    shared = "example/workflows/.github/workflows/image.yml@refs/tags/v1"
    document, url = recipe("github"), f"https://github.com/{shared}"
    document["identities"]["ci"].update(subject=url, builders=[url], ref="refs/heads/main")
    document["stages"][1]["gates"][1]["builder_ids"] = [url]
    shop = Shop(cluster, tmp_path, document)
    shop.apply()
    for caller in (github_job("mallory/web", **ELSEWHERE), github_job(ref="refs/heads/feature")):
        assert list(shop.failures(shop.build({**caller, "job_workflow_ref": shared}))) == shop.gates, caller
    shop.promote(shop.build(github_job(job_workflow_ref=shared)))


def test_a_new_trusted_root_releases_the_waiting_promotion(cluster, tmp_path):
    shop = Shop(cluster, tmp_path, recipe("github"))
    shop.apply()
    earlier = shop.build(MAIN["github"])
    shop.instance.rotate()
    later = shop.build(MAIN["github"])
    failures = shop.failures(later)
    assert list(failures) == shop.gates and all("trusted_root" in message for message in failures.values()), failures
    shop.ask(later)
    assert not shop.is_in_test(later)
    shop.apply()
    caisson.wait_until(lambda: shop.is_in_test(later), 30, "the promotion commits")
    assert not shop.failures(earlier)


@pytest.mark.parametrize("job, blocks", [(MAIN["github"], True), (github_job("mallory/web", **ELSEWHERE), False)],
                         ids=["of main", "of a fork"])
def test_a_result_that_an_old_trusted_root_cannot_verify(cluster, tmp_path, job, blocks):
    document = recipe("github")
    document["stages"][1]["gates"] = [{"id": "tested", "type": "test-result"}]
    shop = Shop(cluster, tmp_path, document)
    shop.apply()
    digest = cluster.push_image(1, shop.repository, "1.0.0", shop.name)

    def report(instance, by, result):
        bundle = instance.bundle(by, digest, TEST_RESULT, {"result": result, "url": new_name()})
        Attacher(cluster).attach(1, shop.repository, digest, sigstore.BUNDLE, json.dumps(bundle).encode())
        return shop.failures("1.0.0").get("tested", "")

    assert not report(shop.instance, MAIN["github"], "PASSED")
    assert ("trusted_root" in report(sigstore.Instance(), job, "FAILED")) == blocks
    assert not report(shop.instance, MAIN["github"], "PASSED")


def test_a_gate_names_the_provenance_that_contradicts_its_certificate(cluster, tmp_path):
    shop = Shop(cluster, tmp_path, recipe("github"))
    shop.apply()
    failures = shop.failures(shop.build(MAIN["github"], claimed=github_job(sha="3e" * 20)))
    assert list(failures) == ["built"] and "commit" in failures["built"], failures


def spell_out_stages(document):
    """Earlier versions have no defaults for these settings."""
    document["stages"][0]["write"] = "open"
    for source, stage in itertools.pairwise(document["stages"]):
        stage.update({"write": "promotion-only", "from": source["name"]})


def spoil_proof(bundle):
    bundle["verificationMaterial"]["tlogEntries"][0]["inclusionProof"]["hashes"].reverse()


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-10"], indirect=True)
@pytest.mark.parametrize("fault", [{"claimed": github_job(sha="3e" * 20)}, {"change": spoil_proof}],
                         ids=["provenance of another commit", "a wrong inclusion proof"])
def test_an_upgrade_verifies_evidence_again(fresh_cluster, tmp_path, released, fault):
    """0.10 accepts both faults."""
    with versions.binary(released):
        cluster = fresh_cluster()
    document = recipe("github")
    del document["identities"]["ci"]["repository_id"]
    spell_out_stages(document)
    shop = Shop(cluster, tmp_path, document)
    shop.apply()
    promoted, bad, good = (shop.build(MAIN["github"], **faults) for faults in (fault, fault, {}))
    shop.promote(promoted)
    assert not shop.failures(bad) and not shop.failures(good)
    versions.upgrade_all(cluster)
    shop.ask(bad)  # At once, so that a result of 0.10 would still be there.
    assert "built" in shop.failures(bad)
    assert not shop.is_in_test(bad)
    shop.promote(good)
    assert shop.is_in_test(promoted)
    cluster.wait_same_state()


@pytest.mark.long
def test_a_forks_signature_counts_until_all_nodes_are_upgraded(fresh_cluster, tmp_path, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    document = recipe("github")
    del document["identities"]["ci"]["repository_id"]
    document["stages"][1]["gates"] = [{"id": "signed", "type": "signature"}]
    document["identities"]["scan"] = {**document["identities"]["ci"], "subject": "https://github.com/example/scan/**"}
    spell_out_stages(document)
    shop = Shop(cluster, tmp_path, document)
    shop.apply()
    fork = github_job("mallory/web", job_workflow_ref=WORKFLOW, **ELSEWHERE)
    bad, good = shop.build(fork), shop.build(MAIN["github"])
    assert not shop.failures(bad) and not shop.failures(good)
    for node in (1, 2):
        versions.run_version(cluster, node, caisson.BINARY)
    for node in (1, 3):  # The new version does not keep the old one from storing its findings.
        assert not shop.failures(shop.build(fork), node)
    versions.run_version(cluster, 3, caisson.BINARY)
    versions.wait_migrated(cluster)
    shop.ask(bad)  # At once, so that a result of 0.11 would still be there.
    assert "repository" in shop.failures(bad)["signed"]
    assert not shop.is_in_test(bad)
    shop.apply()
    assert "does not say which" in " ".join(command.run(cluster, "doctor", code=1).split())
    shop.promote(good)
    cluster.wait_same_state()
