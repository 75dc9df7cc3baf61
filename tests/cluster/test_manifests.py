"""The manifests for Kubernetes: they fit the API's schemas, and three nodes become a cluster that way. Nothing here is
a kubelet: each "pod" is a process with the arguments, files, user, name and network that the manifests give it."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import pytest

import caisson
import network
import pip_tool

pytestmark = pytest.mark.long
FOLDER = caisson.ROOT / "scripts" / "packaging" / "kubernetes"
FILES = ("volumes.yaml", "init.yaml", "caisson.yaml")
# What a pod sees, before its program runs as the user of the manifest.
POD = """
name=$0 home=$1 user=$2
shift 2
mount --bind "$home/etc" /etc
mount -t tmpfs tmpfs /var/lib
mkdir /var/lib/caisson
mount --bind "$home/data" /var/lib/caisson
mount -t tmpfs tmpfs /run
mkdir -p /run/secrets/caisson
if [ -e "$home/token" ]; then install -m 644 "$home/token" /run/secrets/caisson/token; fi
hostname "$name"
exec setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs "$home/caisson" "$@"
"""


@pytest.fixture(name="documents")
def read_documents(monkeypatch):
    """(kind, name) -> document."""
    try:
        monkeypatch.syspath_prepend(str(pip_tool.install(*pip_tool.KUBERNETES_VALIDATE)))
    except pip_tool.CannotRun as why:
        pytest.skip(str(why))
    import yaml  # pylint: disable=import-outside-toplevel # It comes with that package.
    found = {}
    for name in FILES:
        for document in yaml.safe_load_all((FOLDER / name).read_text()):
            found[document["kind"], document["metadata"]["name"]] = document
    return found


def test_kubernetes__the_manifests_fit_the_schemas(documents):
    tool = pip_tool.install(*pip_tool.KUBERNETES_VALIDATE)
    done = subprocess.run([sys.executable, "-m", "kubernetes_validate", "--strict", *(FOLDER / name for name in FILES)],
                          capture_output=True, text=True, timeout=120, check=False,
                          env={**os.environ, "PYTHONPATH": str(tool)})
    assert done.returncode == 0, done.stdout + done.stderr
    # A kind without a schema would only be a warning.
    assert done.stdout.count(" passed for resource ") == len(documents), done.stdout + done.stderr


def test_kubernetes__the_manifests_fit_each_other(documents):
    nodes = documents["StatefulSet", "caisson"]["spec"]
    labels = nodes["template"]["metadata"]["labels"]
    assert documents["Service", nodes["serviceName"]]["spec"]["clusterIP"] == "None"
    for document in (documents["Service", "caisson"], documents["Service", "caisson-nodes"]):
        assert document["spec"]["selector"].items() <= labels.items()
    claim, template = documents["PersistentVolumeClaim", "data-caisson-0"], nodes["volumeClaimTemplates"][0]
    assert claim["metadata"]["name"] == f"{template['metadata']['name']}-caisson-0"
    assert claim["spec"] == template["spec"]
    init = documents["Pod", "caisson-init"]["spec"]
    assert init["securityContext"] == nodes["template"]["spec"]["securityContext"]
    assert init["containers"][0]["image"] == nodes["template"]["spec"]["containers"][0]["image"]
    volumes = [document for (kind, _), document in documents.items() if kind == "PersistentVolume"]
    assert len(volumes) == nodes["replicas"]
    assert {volume["spec"]["storageClassName"] for volume in volumes} == {claim["spec"]["storageClassName"]}


class Pods(caisson.Cluster):  # pylint: disable=super-init-not-called
    """Node 1 is the pod caisson-0, and so on."""

    def __init__(self, documents):
        self.documents = documents
        self.spec = documents["StatefulSet", "caisson"]["spec"]
        self.nodes = self.spec["replicas"]
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="caisson-pods."))
        self.dir.chmod(0o711)
        self.user = self.spec["template"]["spec"]["securityContext"]["runAsUser"]
        self.processes, self.addresses, self.admin = {}, {}, None
        self.network = network.Network(self.nodes)
        try:
            for node in self.all():
                self.make_place(node)
                self.take_address(node, node)
        except BaseException:
            self.close()
            raise

    def all(self):
        return range(1, self.nodes + 1)

    def name(self, node):
        return f"caisson-{node - 1}"

    def home(self, node):
        return self.dir / self.name(node)

    def log(self, node):
        return (self.home(node) / "log").read_text(errors="replace")

    def url(self, node):
        return f"http://{self.addresses[node]}:5000"

    def make_place(self, node):
        home = self.home(node)
        (home / "etc" / "caisson").mkdir(parents=True)
        for name in ("passwd", "group", "ld.so.cache"):
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(f"/etc/{name}", home / "etc" / name)
        (home / "etc" / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        for name, text in self.documents["ConfigMap", "caisson"]["data"].items():
            (home / "etc" / "caisson" / name).write_text(text)
        shutil.copy(caisson.BINARY, home / "caisson")
        (home / "log").touch()
        (home / "data").mkdir(mode=0o700)
        os.chown(home / "data", self.user, self.user)

    def take_address(self, node, number):
        """A pod that is made anew has another one, and the headless service says so."""
        new = str(self.network.net[number])
        old = self.addresses.get(node)
        if old:
            change = f"ip addr del {old}/24 dev eth0 && ip addr add {new}/24 dev eth0"
            subprocess.run([*self.network.inside(node), "sh", "-c", change], check=True)
        self.addresses[node] = new
        service = self.spec["serviceName"]
        lines = "".join(f"{address} {self.name(i)}.{service}\n" for i, address in self.addresses.items())
        for i in self.all():
            if self.home(i).exists():
                (self.home(i) / "etc" / "hosts").write_text(f"127.0.0.1 localhost\n{lines}")

    def command(self, node, container):
        arguments = [word.replace("$(POD_NAME)", self.name(node)) for word in container["args"]]
        return [*self.network.inside(node), "unshare", "--mount", "--uts", "--propagation", "private", "sh", "-ec", POD,
                self.name(node), str(self.home(node)), str(self.user), *arguments]

    def init(self):
        """The pod caisson-init, and the secret that is made of what it says."""
        container = self.documents["Pod", "caisson-init"]["spec"]["containers"][0]
        done = subprocess.run(self.command(1, container), capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done
        self.admin = "admin", re.search(r"^Admin password: *(\S+)", done.stdout, re.M)[1]
        for node in self.all():
            (self.home(node) / "token").write_text(re.search(r"^Join token: *(\S+)", done.stdout, re.M)[1] + "\n")

    def launch(self, node):
        container = self.spec["template"]["spec"]["containers"][0]
        with open(self.home(node) / "log", "ab") as log:
            self.processes[node] = subprocess.Popen(  # pylint: disable=consider-using-with
                self.command(node, container), stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def end(self, node, number):
        self.processes[node].send_signal(number)
        return self.processes[node].wait(60)

    def wait_whole(self):
        caisson.wait_until(self.is_whole, 90, f"all pods\n{self.logs()}")

    def logs(self, lines=15):
        return "\n".join(f"--- {self.name(node)}\n" + "\n".join(self.log(node).splitlines()[-lines:])
                         for node in self.all())

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait(20)
        self.network.close()
        shutil.rmtree(self.dir, ignore_errors=True)


@pytest.mark.skipif(bool(network.lacks()), reason=network.lacks() or "-")
def test_kubernetes__pods_find_each_other_wherever_they_are(documents):
    pods = Pods(documents)
    with contextlib.closing(pods):
        pods.init()
        for node in pods.all():
            pods.launch(node)
        pods.wait_whole()
        assert {member["name"] for member in pods.status()["members"]} == {pods.name(node) for node in pods.all()}
        digest = pods.push_image(2, "dev/app", "1.0", "x")

        for node in pods.all():  # A rolling update: each pod comes back with another address.
            assert pods.end(node, signal.SIGTERM) == 0
            pods.take_address(node, 100 + node)
            pods.launch(node)
            pods.wait_whole()
        for node in pods.all():  # A power cut.
            pods.end(node, signal.SIGKILL)
            pods.take_address(node, 200 + node)
        for node in pods.all():
            pods.launch(node)
        pods.wait_whole()
        for node in pods.all():
            answer = pods.call(node, "/v2/dev/app/manifests/1.0", headers={"Accept": caisson.MANIFEST})
            assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == digest, answer
