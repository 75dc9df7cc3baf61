"""Programs from Maven Central for tests: pinned by version and checksum, and installed into build/tools when a test
first needs them. Raises CannotRun if Maven or Java is missing, or if the repository does not answer."""
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess

TOOLS = pathlib.Path(__file__).resolve().parents[3] / "build" / "tools"
COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy"
QUICK_JAVA = "-Xms128m -Xmx768m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.net.preferIPv4Stack=true"
KEYCLOAK = ("org.keycloak", "keycloak-quarkus-dist", "26.7.3",
            "77657f30b7e90d70f727712ce1c967f430fd6a5e9f458d32d8c6df0635345f47", ("bin/kc.sh", "build", "--db=dev-file"))


class CannotRun(Exception):
    """Why the tool is not available here."""


def download(artifact, place):
    try:
        done = subprocess.run(["mvn", "--batch-mode", "--quiet", COPY, f"-Dartifact={artifact}",
                               f"-DoutputDirectory={place}"], cwd=place, capture_output=True, text=True, timeout=600,
                              check=False)
    except subprocess.TimeoutExpired as late:
        raise CannotRun(f"Maven does not give {artifact} within {late.timeout} s") from late
    if done.returncode != 0:
        raise CannotRun(f"Maven does not give {artifact}: {(done.stdout or done.stderr).strip()[:300]}")


def install(group, name, version, sha256, prepare):
    """Returns the directory of the unpacked tar.gz, in which the command `prepare` has run."""
    place, new = TOOLS / f"{name}-{version}", TOOLS / f"{name}-{version}.new"
    if shutil.which("java") is None:
        raise CannotRun(f"Java, which runs {name}, is not installed")
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / f".{name}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first.
        if place.exists():
            return place
        if shutil.which("mvn") is None:
            raise CannotRun(f"Maven, which installs {name}, is not installed")
        shutil.rmtree(new, ignore_errors=True)  # Of an interrupted installation.
        new.mkdir()
        download(f"{group}:{name}:{version}:tar.gz", new)
        archive = new / f"{name}-{version}.tar.gz"
        found = hashlib.sha256(archive.read_bytes()).hexdigest()
        assert found == sha256, f"{archive} has the checksum {found}, not {sha256}"
        subprocess.run(["tar", "-xzf", archive, "--strip-components=1", "--no-same-owner"], cwd=new, timeout=600,
                       check=True)
        archive.unlink()
        subprocess.run(prepare, cwd=new, env={**os.environ, "JAVA_OPTS": QUICK_JAVA}, timeout=900, check=True)
        new.rename(place)
    return place
