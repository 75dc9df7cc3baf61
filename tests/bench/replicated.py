"""The question `replicated` of scripts/bench: Caisson beside another registry that survives the loss of a machine. Both
have three machines in network namespaces, and require TLS and a password. Each row uses the store that was faster for
its kind of work: Garage for many clients, and MinIO for the pushes of one."""
import argparse
import contextlib
import pathlib
import tempfile
import time
from collections.abc import Iterator

import beside
import crane_push
import distribution
import docker_push
import network
import questions
import release
import release_site
import replicated_peer
import report
import rivals
import rollout
import sick_disks
import signer
from release import OURS
from release_site import CLIENTS, Registry, Site
from replicated_peer import Garage, Machines, MinIO

AIM = 3
MOST_TURNS = 3  # A round of the peer takes up to half a minute.


@contextlib.contextmanager
def new_site(has_links: bool) -> Iterator[Site]:
    with tempfile.TemporaryDirectory(prefix="caisson-bench.") as at, contextlib.closing(Site(pathlib.Path(at))) as site:
        site.open(has_links)
        yield site


@contextlib.contextmanager
def both(site: Site, store: type[Machines], key: signer.Signer | None = None) -> Iterator[list[Registry]]:
    """Caisson and the peer. key: the one that Caisson's gates trust."""
    with replicated_peer.running(site, store) as peer, \
            release_site.nodes(site, OURS, (key or signer.Signer(site.directory)).pem, 0) as ours:
        yield [ours, peer]


def rows_of_release(options: argparse.Namespace, answer: report.Answer) -> None:
    with new_site(has_links=True) as site:
        job, byte_seconds = release.Release(options, site.directory), release.seconds_for_a_byte(site)
        with both(site, Garage, job.key) as registries:
            costs = release.measure(options, job, registries)
        release.add_rows(answer, job, costs, byte_seconds, "", (AIM, None, None))


def rows_of_rollout(options: argparse.Namespace, answer: report.Answer) -> None:
    with new_site(has_links=False) as site, both(site, Garage) as registries:
        job, crane = rollout.Rollout(options, site.directory), crane_push.Crane(site.directory)
        crane_push.write_layout(crane.layout, job.blobs, job.manifest)
        for registry in registries:
            registry.run(CLIENTS[0], crane.program, "push", crane.layout, f"{registry.hosts[0]}/{rollout.REPOSITORY}:1")
        rollout.add_comparison(options, answer, job, *registries, AIM)


def rows_of_one_client(options: argparse.Namespace, answer: report.Answer) -> None:
    with new_site(has_links=False) as site, both(site, MinIO) as registries:
        crane, peer = crane_push.Crane(site.directory), registries[1].name

        def push(registry: Registry) -> float:
            begun = time.perf_counter()
            registry.run(CLIENTS[0], crane.program, "push", crane.layout,
                         f"{registry.hosts[0]}/{distribution.REPOSITORY}:{crane_push.TAG}")
            return time.perf_counter() - begun

        def small_image() -> None:
            crane.prepare([docker_push.fresh(questions.scaled(options, release.TOP_BYTES))])

        def push_after_kill(registry: Registry) -> float:
            def is_pushed() -> bool:
                try:
                    return bool(push(registry))
                except AssertionError as failure:
                    raise OSError from failure
            with registry.killed():
                took, = sick_disks.seconds_until(is_pushed)
            assert took, f"{registry.name} takes no push for {sick_disks.PATIENCE} s after the kill"
            registry.settle()
            return took

        for work, prepare, aim in (
                ("push of 100 MB with TLS and a login", lambda: questions.new_image(options, crane), AIM),
                ("push of an image of 2.5 MB", small_image, None)):
            answer.compared(work, questions.turns_of(options, registries, push, prepare), OURS, peer, aim)
        # The CPU time is left out, because that of a killed process is lost.
        found = beside.by_turns(options, {one.name: (lambda _, one=one: push_after_kill(one), None)
                                          for one in registries}, small_image)
        answer.compared("the first push after a machine is killed", found, OURS, peer, AIM)


def ask_replicated(options: argparse.Namespace, answer: report.Answer, _enter: object) -> None:
    if lacks := network.lacks():
        raise rivals.Missing(lacks)
    options = argparse.Namespace(**vars(options) | {"turns": min(options.turns, MOST_TURNS)})
    for add_rows in (rows_of_release, rows_of_rollout, rows_of_one_client):
        add_rows(options, answer)
