"""Programs from conda-forge for tests: pinned versions, installed once into build/tools. Raises CannotRun if there
is no micromamba, or if conda-forge does not answer.

Run as a program, it installs those of scripts/test --long (scripts/setup --long does this), or those that are named,
and prints their paths. If a named one is not available, it exits with 77."""
import fcntl
import pathlib
import shutil
import subprocess
import sys

TOOLS = pathlib.Path(__file__).resolve().parents[3] / "build" / "tools"
ACTIONLINT = ("actionlint", "1.7.12", "actionlint")
CPPCHECK = ("cppcheck", "2.20.1", "cppcheck")  # Debian's cannot read C23.
HELM = ("kubernetes-helm", "4.2.0", "helm")
COSIGN = ("cosign", "3.0.4", "cosign")
COSIGN_2 = ("cosign", "2.6.0", "cosign")
KYVERNO = ("kyverno-cli", "1.17.1", "kyverno")
TRIVY = ("trivy", "0.70.0", "trivy")
GRYPE = ("grype", "0.110.0", "grype")
GARAGE = ("garage", "2.2.0", "garage")
SEAWEEDFS = ("seaweedfs", "4.18", "weed")
MINIO = ("minio-server", "2025.01.20.14.49.07", "minio")
KUBERNETES = ("kubernetes-server", "1.34.3", "kube-apiserver")  # With the kubelet and kube-proxy.
KUBECTL = ("kubernetes-client", "1.34.3", "kubectl")
COREDNS = ("coredns", "1.8.4", "coredns")
RCLONE = ("rclone", "1.73.3", "rclone")
# For scripts/test --interop, which installs each when a test first needs it.
HELM_3 = ("kubernetes-helm", "3.19.0", "helm")
PODMAN_5 = ("podman", "5.8.2", "podman")
OPENTOFU = ("opentofu", "1.11.5", "tofu")
ACT = ("act", "0.2.87", "act")
RSYNC = ("rsync", "3.4.1", "rsync")


class CannotRun(Exception):
    """Why the tool is not available here."""


def install(package, version, program):
    """Returns the path of the program."""
    place = TOOLS / f"{package}-{version}"
    path = place / "bin" / program
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / f".{package}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first.
        if path.exists():
            return path
        micromamba = shutil.which("micromamba")
        if micromamba is None:
            raise CannotRun(f"micromamba, which installs {program} from conda-forge, is not installed")
        shutil.rmtree(place, ignore_errors=True)  # Of an interrupted installation.
        try:
            done = subprocess.run([micromamba, "create", "--yes", "--quiet", "--prefix", str(place), "--channel",
                                   "conda-forge", f"{package}={version}"], capture_output=True, text=True, timeout=300,
                                  check=False)
        except subprocess.TimeoutExpired as late:
            raise CannotRun(f"micromamba does not give {package} within {late.timeout} s") from late
        if done.returncode != 0:
            raise CannotRun(f"micromamba does not give {package}: {(done.stderr or done.stdout).strip()[-200:]}")
    return path


if __name__ == "__main__":
    named = [globals()[name] for name in sys.argv[1:]]
    for tool in named or (HELM, COSIGN, COSIGN_2, KYVERNO, TRIVY, GRYPE, GARAGE, SEAWEEDFS, MINIO, KUBERNETES, KUBECTL,
                          COREDNS, RCLONE):
        try:
            print(install(*tool))
        except CannotRun as why:
            print(why, file=sys.stderr)
            if named:
                sys.exit(77)
