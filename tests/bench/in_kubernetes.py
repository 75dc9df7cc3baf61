"""The section `kubernetes` of scripts/bench: the time from `helm install` to the first push, and what pushes notice of
a rolling upgrade, a drain and a deleted pod."""
import json
import time

import caisson
import conda_tool
import kubernetes
import pushers
import rivals


def first_push(k, namespace):
    """Returns a new release, and the seconds until a push was acknowledged and until all pods were ready."""
    begun = time.monotonic()
    release = kubernetes.install(k, namespace, wait=False)
    release.kubectl("wait", "--for=create", f"secret/{release.full_name}-identity", "--timeout=5m")
    with pushers.Pushers(release):
        pushed = time.monotonic() - begun
    release.wait_ready()
    return release, pushed, time.monotonic() - begun


def leader(release):
    status = release.caisson("cluster", "status", "-o", "json", check=False)  # Not 0 while a copy is missing.
    members = json.loads(status.stdout)["members"]
    return next(member["name"] for member in members if member["role"] == "leader")


def upgrade(release):
    release.upgrade({"image": {"tag": "newer"}})


def drain(release):
    machine = release.k.get("pod", leader(release), release.namespace)["spec"]["nodeName"]
    release.kubectl("drain", machine, "--delete-emptydir-data", "--timeout=5m")
    release.kubectl("uncordon", machine)


def delete(release):
    release.kubectl("delete", "pod", leader(release), "--timeout=5m")


def under_pushes(release, change):
    """Returns the cells of a row."""
    with pushers.Pushers(release) as pushes:
        begun = time.monotonic()
        change(release)
        release.wait_ready()
        seconds = time.monotonic() - begun
        pushes.wait_for_more()
    print(*pushes.failed, sep="\n", end="\n" if pushes.failed else "")
    return (f"{seconds:.0f} | {len(pushes.pushed) + len(pushes.failed)} | {len(pushes.failed)} | "
            f"{len(pushes.lost())} | {pushes.longest:.1f}")


def bench_kubernetes(options, say):
    say("## Kubernetes")
    say()
    try:
        k = kubernetes.Cluster()
    except conda_tool.CannotRun as why:
        raise rivals.Missing(str(why)) from why
    with k, k.namespace() as namespace:
        k.load_image(caisson.BINARY, "registry.example/caisson:newer")
        release, pushed, ready = first_push(k, namespace)
        say(f"The chart with its defaults in Kubernetes {conda_tool.KUBERNETES[1]}. Its three machines share this one, "
            f"have the image already, and each has its own DNS cache; {options.busy()}. After `helm install`, three "
            f"clients had each pushed an image within {pushed:.0f} s (the aim is 60), and all pods were ready within "
            f"{ready:.0f} s. These clients, one of them skopeo, then push through the service without retries:")
        say()
        say("| during | s until all are ready | pushes | failed | lost | longest push, s |")
        say("|---|---|---|---|---|---|")
        for label, change in (("a rolling upgrade", upgrade), ("a drain of the leader's machine", drain),
                              ("the deletion of the leader's pod", delete)):
            say(f"| {label} | {under_pushes(release, change)} |")
    say()
