"""The question `release` of scripts/bench: push a new version of each service, promote all of them with their
signatures through two stages, and pull them. Caisson and its peer get the same images from the same clients."""
import collections
import contextlib
import itertools
import json
import os
import pathlib
import resource
import shutil
import statistics
import tempfile
import time

import balancer
import beside
import caisson
import conda_tool
import crane_push
import distribution
import docker_push
import network
import peers
import release_site
import report
import rivals
import signer
from release_site import CLIENTS, PIPELINE, STAGES

SERVICES, PULLERS = 20, 50
# Deployed machines usually have the base layers, but crane has no such cache. A small base keeps their share low.
BASE_BYTES, TOP_BYTES = 1_000_000, 2_500_000
SLOW_SYNC_US = 2000
AIMS = {"": (2, 1.1, None), balancer.BEHIND: (1.7, 1, 1)}  # By setup: for the release, its pushes and its pulls.
EXIT_BLOCKED = 2
OURS = "Caisson"
PUSH, PROMOTE, PULL, PULL_AT_ONE = "push", "promote", "pull", "pull at one node"

# What a phase took, in seconds: elapsed, CPU time of the servers, and CPU time of the clients and HAProxy.
Cost = collections.namedtuple("Cost", "seconds servers clients")


class Artifact:
    """An image or a signature, as an OCI layout for crane. blobs: pairs of data and digest."""

    def __init__(self, layout, tag, blobs, manifest):
        self.layout, self.tag, self.digest = layout, tag, caisson.digest_of(manifest)
        self.blob_digests = [digest for _, digest in blobs]
        crane_push.write_layout(layout, blobs, manifest)


def signature_of(layout, image, key):
    """As `cosign sign` stores it. cosign itself would spend more time on decrypting its key than on the push."""
    payload, annotations = key.signature(image.digest)
    blobs, manifest = distribution.image_of([(payload, caisson.digest_of(payload))])
    manifest = json.loads(manifest)
    manifest["layers"][0] |= {"mediaType": signer.SIMPLE_SIGNING, "annotations": annotations}
    return Artifact(layout, image.digest.replace(":", "-") + ".sig", blobs, json.dumps(manifest).encode())


class Release:
    """The job, and the evidence that a registry has done all of it. prepare() makes the next version."""

    def __init__(self, options, directory):
        self.directory, self.crane = directory, crane_push.Crane(directory).program
        try:
            self.cosign = conda_tool.install(*conda_tool.COSIGN_2)
        except conda_tool.CannotRun as why:
            raise rivals.Missing(f"no cosign: {why}") from why
        self.n_services, self.n_pullers, self.shrink = (3, 4, 100) if options.quick else (SERVICES, PULLERS, 1)
        self.key, self.numbers = signer.Signer(directory), itertools.count()
        self.base = docker_push.fresh(BASE_BYTES // self.shrink)
        self.tag, self.services = None, []  # For each service, its image and its signature.

    def new_image(self, name):
        layers = [self.base, docker_push.fresh(TOP_BYTES // self.shrink)]
        return Artifact(self.directory / name, self.tag, *distribution.image_of(layers))

    def prepare(self):
        self.tag = f"1.{next(self.numbers)}.0"
        images = [self.new_image(f"image-{number}") for number in range(self.n_services)]
        self.services = [(image, signature_of(self.directory / f"signature-{number}", image, self.key))
                         for number, image in enumerate(images)]

    # --- the phases ---

    def push(self, registry):
        registry.run_jobs(self.n_services, lambda number, host: [
            (self.crane, "push", one.layout, f"{host}/{STAGES[0]}/s{number}:{one.tag}")
            for one in self.services[number]])

    def request_promotion(self, registry, source, target, names, code=0):
        return json.loads(registry.run(
            CLIENTS[0], caisson.BINARY, "promote", *(f"{source}/{name}:{self.tag}" for name in names),
            "--pipeline", PIPELINE, "--to", target, "-o", "json", code=code))

    def promote(self, registry):
        """For a peer, one crane for each service copies the new tags, which are the image's and the signature's. It
        mounts their blobs. That is faster than one crane for each tag."""
        for source, target in zip(STAGES, STAGES[1:]):
            if registry.name == OURS:
                done = self.request_promotion(registry, source, target, (f"s{n}" for n in range(self.n_services)))
                assert (done["state"], [gate["result"] for gate in done["gates"] if gate["id"] == "signed"]) == (
                    "committed", ["pass"]), done
            else:
                registry.run_jobs(self.n_services, lambda number, host, source=source, target=target: [
                    (self.crane, "copy", "--all-tags", "--no-clobber", f"{host}/{source}/s{number}",
                     f"{host}/{target}/s{number}")])

    def pull(self, registry, hosts=None):
        registry.run_jobs(self.n_pullers, lambda number, host: [
            (self.crane, "pull", "--format", "oci", f"{host}/{STAGES[-1]}/s{number % self.n_services}:{self.tag}",
             self.directory / "pulled" / str(number))], hosts)

    # --- the evidence ---

    def check_pulls(self):
        """Each client has every byte of its image. Removes the files."""
        for number in range(self.n_pullers):
            image = self.services[number % self.n_services][0]
            files = (self.directory / "pulled" / str(number) / "blobs" / "sha256").iterdir()
            found = {caisson.digest_of(path.read_bytes()) for path in files}
            assert found == {image.digest, *image.blob_digests}, f"client {number} has pulled {found}"
        shutil.rmtree(self.directory / "pulled")

    def check_stages(self, registry):
        """Both later stages have each image and its signature under their tags."""
        wanted = {f"/v2/{stage}/s{number}/manifests/{one.tag}": one.digest for stage in STAGES[1:]
                  for number, artifacts in enumerate(self.services) for one in artifacts}
        for (path, digest), manifest in zip(wanted.items(), registry.read(*wanted), strict=True):
            assert caisson.digest_of(manifest) == digest, f"{registry.name}: {path} is not {digest}"

    def check_with_cosign(self, registry):
        (self.directory / "cosign.pub").write_text(self.key.pem)
        said = registry.run(CLIENTS[0], self.cosign, "verify", "--key", self.directory / "cosign.pub",
                            "--insecure-ignore-tlog", *(f"{registry.hosts[0]}/{STAGES[-1]}/s{number}:{self.tag}"
                                                        for number in range(self.n_services)))
        verified = [claim["critical"]["image"]["docker-manifest-digest"]
                    for line in said.splitlines() if line for claim in json.loads(line)]
        assert verified == [image.digest for image, _ in self.services], f"{registry.name}: cosign says {said}"

    def check_gate(self, registry):
        """The gate blocks an image without a signature."""
        registry.run(CLIENTS[0], self.crane, "push", self.new_image("unsigned").layout,
                     f"{registry.hosts[0]}/{STAGES[0]}/unsigned:{self.tag}")
        done = self.request_promotion(registry, *STAGES[:2], ["unsigned"], EXIT_BLOCKED)
        assert [gate["id"] for gate in done["gates"] if gate["result"] == "fail"] == ["signed"], done


# --- rounds and rows ------------------------------------------------------------------------------

def cost_of(registry, phase):
    def clocks():
        clients = resource.getrusage(resource.RUSAGE_CHILDREN)
        haproxy = registry.haproxy.cpu_seconds() if registry.haproxy else 0
        return time.perf_counter(), registry.cpu_seconds(), clients.ru_utime + clients.ru_stime + haproxy
    before = clocks()
    phase(registry)
    return Cost(*(end - start for start, end in zip(before, clocks())))


def measure(options, release, registries, sync_us=0, also_at_one=False):
    """Returns {registry's name: {phase: a Cost for each round}}. also_at_one: adds Caisson's pulls from one node."""
    costs = {registry.name: collections.defaultdict(list) for registry in registries}

    def one_round(registry):
        syncs, phases = registry.delayed_syncs(), costs[registry.name]
        is_warm_up = not phases
        phases[PUSH].append(cost_of(registry, release.push))
        phases[PROMOTE].append(cost_of(registry, release.promote))
        if is_warm_up:  # It creates the repositories. Pulls leave nothing that a later round would use.
            return
        phases[PULL].append(cost_of(registry, release.pull))
        assert not sync_us or registry.delayed_syncs() > syncs, f"no sync of {registry.name} was delayed"
        release.check_pulls()
        release.check_stages(registry)
        if registry.name == OURS and also_at_one:
            time.sleep(peers.TRUST_SECONDS)
            phases[PULL_AT_ONE].append(cost_of(registry, lambda ours: release.pull(ours, ours.hosts[:1])))
            release.check_pulls()
    beside.by_turns(options, {registry.name: (lambda _, registry=registry: one_round(registry), registry)
                              for registry in registries}, release.prepare)
    for registry in registries:
        release.check_with_cosign(registry)
    release.check_gate(registries[0])
    return {name: {phase: rounds[-options.turns:] for phase, rounds in phases.items()}
            for name, phases in costs.items()}


def add_row(answer, work, ours, peer, theirs, link_seconds, aim=None):
    """ours and theirs: a Cost for each round. link_seconds: what Caisson's links alone would need."""
    cores = os.cpu_count()
    found = {OURS: beside.Times([cost.seconds for cost in ours], [cost.servers for cost in ours]),
             peer: beside.Times([cost.seconds for cost in theirs], [cost.servers for cost in theirs]),
             "the clients' CPU": beside.Times([cost.clients / cores for cost in ours]),
             report.ALL_CORES: beside.Times([(cost.clients + cost.servers) / cores for cost in ours])}
    if link_seconds:
        found["the links alone"] = beside.Times([link_seconds] * len(ours))
    answer.compared(work, found, OURS, peer, aim, limits=list(found)[2:])


def add_rows(answer, release, costs, byte_seconds, suffix, aims):
    (_, ours), (peer, theirs) = costs.items()
    nodes = len(release_site.NODES)
    whole_aim, push_aim, pull_aim = aims
    # Each pushed byte must arrive at two nodes before the response.
    links = {PUSH: 2 * release.n_services * TOP_BYTES / release.shrink * byte_seconds / nodes, PROMOTE: 0,
             PULL: release.n_pullers * (BASE_BYTES + TOP_BYTES) / release.shrink * byte_seconds / nodes}

    def whole(phases):
        return [Cost(*map(sum, zip(*parts))) for parts in zip(*(phases[name] for name in links))]
    add_row(answer, f"a release of {SERVICES} services{suffix}", whole(ours), peer, whole(theirs), sum(links.values()),
            whole_aim)
    for name, work, aim in ((PUSH, f"its {SERVICES} pushes", push_aim),
                            (PROMOTE, "its promotion through two stages", None),
                            (PULL, f"its {PULLERS} pulls", pull_aim)):
        add_row(answer, work + suffix, ours[name], peer, theirs[name], links[name], aim)
    if PULL_AT_ONE in ours:
        add_row(answer, "the same pulls from only one node", ours[PULL_AT_ONE], peer, theirs[PULL], links[PULL] * nodes)


def seconds_for_a_byte(site):
    """On one of its links."""
    probe = bytes(20 * beside.MB)
    return statistics.median(beside.send_bare(site, probe) for _ in range(3)) / len(probe)


def ask_release(options, answer, enter):
    if lacks := network.lacks():
        raise rivals.Missing(lacks)
    directory = pathlib.Path(enter(tempfile.TemporaryDirectory(prefix="caisson-bench.")))
    release, site = Release(options, directory), enter(contextlib.closing(release_site.Site(directory)))
    site.open()
    byte_seconds = seconds_for_a_byte(site)
    setups = {"": 0, balancer.BEHIND: 0, f", with syncs of {SLOW_SYNC_US // 1000} ms": SLOW_SYNC_US}
    # A profile watches only one cluster. Each setup gets new registries, because zot slows down with more tags.
    for suffix, sync_us in list(setups.items())[:1 if options.profile else None]:
        with contextlib.ExitStack() as stack:
            registries = [stack.enter_context(release_site.nodes(site, OURS, release.key.pem, sync_us)),
                          stack.enter_context(release_site.zot(site, sync_us))]
            if suffix == balancer.BEHIND:
                for registry in registries:
                    stack.enter_context(registry.behind_haproxy())
            costs = measure(options, release, registries, sync_us, also_at_one=not suffix)
            add_rows(answer, release, costs, byte_seconds, suffix, AIMS.get(suffix, (None, None, None)))
