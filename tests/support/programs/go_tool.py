"""Clients that Debian lacks, built from Go modules: pinned versions, built once into build/tools. Raises CannotRun
without Go or a module proxy.

Run as a program, it builds the clients that the end-to-end tests use: scripts/test --long does this while
the first tests run."""
import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

TOOLS = pathlib.Path(__file__).resolve().parents[3] / "build" / "tools"
CONFORMANCE = ("github.com/opencontainers/distribution-spec/conformance", "v0.0.0-20260831232431-97274622c111")
ORAS = ("oras.land/oras", "v1.3.6", "cmd/oras")
CRANE = ("github.com/google/go-containerregistry", "v0.22.1", "cmd/crane")
KITOPS = ("github.com/kitops-ml/kitops", "v1.17.0")
PEBBLE = ("github.com/letsencrypt/pebble/v2", "v2.10.3", "cmd/pebble")
FLUX = ("github.com/fluxcd/image-reflector-controller", "v1.1.1")
FLUX_SOURCE = ("github.com/fluxcd/source-controller", "v1.10.3")
TIMEOUT = 1800  # Building takes minutes on a busy machine.


class CannotRun(Exception):
    """Why the tool is not available here."""


def _run(command, **options):
    try:
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIMEOUT,
                              cwd=tempfile.gettempdir(), **options)
    except subprocess.TimeoutExpired as late:
        raise CannotRun(f"not within {TIMEOUT} s: {' '.join(command)}") from late


def is_there(go, path, module, version):
    done = subprocess.run([go, "version", "-m", str(path)], capture_output=True, text=True,
                          check=False)
    return f"\t{module}\t{version}\t" in done.stdout


def install(module, version, package=""):
    """Returns the path of the program that module/package builds."""
    go = shutil.which("go")
    if go is None:
        raise CannotRun("Go is not installed (1.27 or newer)")
    source = f"{module}/{package}".rstrip("/")
    path = TOOLS / source.rsplit("/", 1)[-1]
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / f".{path.name}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first build.
        if path.exists() and is_there(go, path, module, version):
            return path
        # Outside of any module, and only from the module proxy. Inlining and data for debuggers only cost time.
        done = _run([go, "install", "-gcflags=all=-l -dwarf=false", "-ldflags=-w", f"{source}@{version}"],
                    env={**os.environ, "GOBIN": str(TOOLS), "GOGC": "400"})
    if done.returncode != 0:
        last = (done.stderr.strip().splitlines() or ["no reason given"])[-1]
        raise CannotRun(f"go install {source}@{version}: {last}")
    return path


def build(folder):
    """Returns the path of the program that one of the project's own Go modules builds."""
    if shutil.which("go") is None:
        raise CannotRun("Go is not installed")
    done = _run(["go", "build", "-C", str(folder), "-o", str(TOOLS / folder.name), "."])
    if done.returncode != 0:
        raise CannotRun(f"go build {folder.name}: {done.stderr.strip()[-300:]}")
    return TOOLS / folder.name


def source(module, version):
    """Returns the directory with the module's files."""
    go = shutil.which("go")
    if go is None:
        raise CannotRun("Go is not installed")
    done = _run([go, "mod", "download", "-json", f"{module}@{version}"])
    answer = json.loads(done.stdout or "{}")
    if "Dir" not in answer:
        raise CannotRun(f"go mod download {module}@{version}: {answer.get('Error', done.stderr)[-200:]}")
    return pathlib.Path(answer["Dir"])


def build_in_tree(module, version):
    """Returns the path of a program that `go install` refuses to build, because its go.mod replaces the module of its
    API by a folder. The folder is not in the module, so the published API module is used. These programs are large:
    they are built without optimization, and only by the tests that need them."""
    path = TOOLS / f"{module.rsplit('/', 1)[-1]}-{version}"
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / f".{path.name}.lock", "w", encoding="utf-8") as lock, tempfile.TemporaryDirectory() as folder:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if path.exists():
            return path
        tree, partial = source(module, version), path.with_name(f".{path.name}.new")
        lines = (tree / "go.mod").read_text().splitlines(keepends=True)
        pathlib.Path(folder, "go.mod").write_text("".join(line for line in lines if "=> ./api" not in line))
        shutil.copyfile(tree / "go.sum", f"{folder}/go.sum")
        done = _run(["go", "build", "-C", str(tree), f"-modfile={folder}/go.mod", "-mod=mod", "-gcflags=all=-N -l",
                     "-ldflags=-w", "-o", str(partial), "."], env={**os.environ, "GOGC": "400"})
        if done.returncode != 0:
            raise CannotRun(f"go build {module}@{version}: {done.stderr.strip()[-300:]}")
        return partial.rename(path)


if __name__ == "__main__":
    for tool in (CONFORMANCE, ORAS, CRANE, PEBBLE):
        try:
            print(install(*tool))
        except CannotRun as why:
            print(why)
