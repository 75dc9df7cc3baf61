"""The result of `cmake --install`: the files, and completion in real shells."""
import os
import pathlib
import re
import subprocess

import pytest

import caisson
import manual
from terminal import SHELLS, completer

BUILD = caisson.BUILD


def install(prefix, *options, **environment):
    subprocess.run(["cmake", "--install", BUILD, "--prefix", prefix, *options], check=True,
                   capture_output=True, timeout=120, env={**os.environ, **environment})


def files(root):
    return {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()}


@pytest.fixture(scope="module")
def installed(binary, tmp_path_factory):
    caisson.built(BUILD / "cmake_install.cmake")
    prefix = tmp_path_factory.mktemp("installed") / "usr local"
    install(prefix, "--strip")
    return prefix


def test_everything_is_in_its_place_and_works_there(installed, tmp_path):
    found = files(installed)
    documents = {name for name in found if re.match(r"share/doc/caisson/(\w+\.md|docs/.*\.(md|png|svg|yaml))$", name)}
    assert found - documents == {
        "bin/caisson", "bin/docker-credential-caisson", "share/man/man1/caisson.1",
        "share/man/man1/docker-credential-caisson.1",
        "bin/caisson-credential-provider", "share/man/man1/caisson-credential-provider.1",
        "lib/systemd/system/caisson.service", "lib/systemd/system/caisson-scan-worker@.service",
        "lib/systemd/system/caisson-backup.service", "lib/systemd/system/caisson-backup.timer",
        "share/bash-completion/completions/caisson", "share/zsh/vendor-completions/_caisson",
        "share/fish/vendor_completions.d/caisson.fish",
        "share/doc/caisson/docs/caisson.schema.json",
        "share/doc/caisson/examples/caisson.yaml", "share/doc/caisson/examples/logrotate",
        "share/doc/caisson/examples/monitoring/caisson.rules.yml",
        "share/doc/caisson/examples/monitoring/dashboard.json"}
    pages = {name for name in documents if name.endswith(".md")}
    assert pages == {f"share/doc/caisson/{page.relative_to(caisson.ROOT)}" for page in manual.pages()}
    for name in pages:
        page = installed / name
        for link in re.findall(r"\]\((?!https?:|#)([^)#\s]+)", page.read_text()):
            assert (page.parent / link).exists(), f"{name}: {link} is not installed"

    program = installed / "bin/caisson"
    assert program.stat().st_size < caisson.BINARY.stat().st_size, "--strip strips"
    page = subprocess.run([program, "help", "--man"], check=True, capture_output=True, timeout=30)
    assert page.stdout == (installed / "share/man/man1/caisson.1").read_bytes()
    unit = (installed / "lib/systemd/system/caisson.service").read_text()
    assert f"{program} serve " in unit and "@PROGRAM@" not in unit

    example = (installed / "share/doc/caisson/examples/caisson.yaml").read_text()
    example, changed = re.subn("(?m)^data_dir: .*$", f"data_dir: {tmp_path}/data", example)
    (tmp_path / "data").mkdir()
    (tmp_path / "caisson.yaml").write_text(example)
    assert changed == 1
    subprocess.run([program, "serve", "--check", "--config", tmp_path / "caisson.yaml"], check=True,
                   timeout=30)


def test_a_package_is_made_below_destdir(installed, tmp_path):
    """The paths inside the files are the final ones."""
    install("/opt/caisson", DESTDIR=str(tmp_path))
    assert files(tmp_path / "opt/caisson") == files(installed)
    unit = (tmp_path / "opt/caisson/lib/systemd/system/caisson.service").read_text()
    assert "/opt/caisson/bin/caisson serve" in unit and str(tmp_path) not in unit
    for path in tmp_path.rglob("*"):
        assert path.stat().st_mode & 0o044 == 0o044, f"{path} is for everybody to read"


def test_a_build_knows_its_commit(tmp_path):
    """Tests the step before each link (cmake/commit.cmake)."""
    tree, output = tmp_path / "tree", tmp_path / "commit.c"

    def git(*arguments):
        return subprocess.run(["git", "-C", tree, "-c", "user.name=t", "-c", "user.email=t@t",
                               *arguments], check=True, capture_output=True, text=True).stdout

    def commit():
        subprocess.run(["cmake", f"-DSOURCE={tree}", f"-DOUTPUT={output}", "-P",
                        caisson.ROOT / "cmake/commit.cmake"], check=True, timeout=60)
        return re.search('build_commit\\[\\] = "(.*)";', output.read_text()).group(1)
    tree.mkdir()
    (tree / "file").write_text("1")
    assert commit() == "", "a tree from a tarball"
    git("init", "-q")
    git("add", "file")
    git("commit", "-qm", "one")
    git("tag", "-am", "v1", "v1")
    head = git("rev-parse", "HEAD")[:12]
    assert commit() == head
    written = output.stat().st_mtime_ns
    assert commit() == head and output.stat().st_mtime_ns == written, "nothing is built again"
    (tree / "file").write_text("2")
    assert commit() == head + ", modified"


# --- completion -----------------------------------------------------------------------------------

@pytest.fixture(scope="module", params=SHELLS)
def complete(request, installed, tmp_path_factory):
    with completer(request.param, installed, tmp_path_factory.mktemp("home")) as offered:
        yield offered


@pytest.mark.parametrize("line, offered", [
    ("caisson ser", {"serve"}),
    ("caisson scrub ", {"run", "show"}),
    ("caisson help quo", {"quota"}),
    ("caisson help quota ", {"list", "show", "create", "update", "delete"}),
    ("caisson completion ", {"bash", "zsh", "fish"}),
    ("caisson undel", set()),
    ("caisson drill run --local k", {"kill-leader"}),
    ("caisson serve --l", {"--listen", "--log-level"}),
    ("caisson gc run --dr", {"--dry-run"}),
    ("caisson drill run --no-r", {"--no-record"}),
    ("caisson gc update --unt", {"--untagged"}),
    ("caisson login --ex", set()),
    ("caisson serve --log-level ", {"debug", "info", "warn", "error"}),
    ("caisson stage lockfile prod --format ku", {"kustomize"}),
    ("caisson promotion list --state a", {"awaiting_approval"}),
    ("caisson hold list -o ", {"json", "table", "wide", "yaml"}),
])
def test_a_partial_line_is_completed(complete, line, offered):
    words = set(complete(line))
    if not offered:
        assert words <= {line.split()[-1]}, "nothing is offered"
    else:
        assert words == offered


def test_files_and_directories_are_offered_where_they_belong(complete, tmp_path):
    (tmp_path / "a file.yaml").touch()
    (tmp_path / "afolder").mkdir()
    files_offered = complete(f"caisson login --password-file {tmp_path}/a")
    assert len(files_offered) > 1 and "afolder" in " ".join(files_offered)
    folder = complete(f"caisson serve --data-dir {tmp_path}/a")
    assert [pathlib.Path(one).name for one in folder] == ["afolder"]
