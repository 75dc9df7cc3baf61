"""What the tests of `caisson cluster recover` share."""
import os
import subprocess

import caisson

REPOSITORY = "dev/web"


def start_recover(cluster, node, *options, plan=None):
    variables = dict(os.environ)
    if plan:
        variables["CAISSON_FAILPOINTS"] = str(plan)
    return subprocess.Popen(  # pylint: disable=consider-using-with
        [str(cluster.binary), "cluster", "recover", "--data-dir", str(cluster.data_dir(node)), *options],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=variables)


def recover(cluster, node, *options, plan=None):
    """(exit code, standard output, standard error)"""
    process = start_recover(cluster, node, *options, plan=plan)
    out, errors = process.communicate(timeout=120)
    return process.returncode, out, errors


def pull(cluster, node, tag, query=""):
    """The digest of a tag whose content is readable there; None: it is not."""
    answer = cluster.call(node, f"/v2/{REPOSITORY}/manifests/{tag}{query}", headers={"Accept": caisson.MANIFEST})
    if answer.status != 200:
        return None
    for part in (answer.json()["config"], *answer.json()["layers"]):
        blob = cluster.call(node, f"/v2/{REPOSITORY}/blobs/{part['digest']}")
        if blob.status != 200 or caisson.digest_of(blob.body) != part["digest"]:
            return None
    return caisson.digest_of(answer.body)


def start_alone(cluster, node):
    cluster.launch(node)
    cluster.wait_answering(node)
    cluster.wait_ready([node])
