"""The tools that are not from Debian: what scripts/setup says about them, scripts/install-tools, and the check that
nothing of the compiler is shipped."""
import pathlib
import shutil
import subprocess

import pytest

import caisson

SCRIPTS = caisson.ROOT / "scripts"
CURRENT = {"gcc": "16.1.0", "cmake": "cmake version 4.4.0", "python3": "Python 3.15.0", "node": "v26.0.0",
           "npm": "11.0.0", "micromamba": "2.0.0", "go": "go version go1.27.0 linux/amd64"}


def run(*command: str | pathlib.Path, path: pathlib.Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=600, check=False,
                          env={"PATH": str(path)} if path else None)


def make_path(place: pathlib.Path, **versions: str | None) -> pathlib.Path:
    """Returns a folder for PATH, with tools that only print their versions. It has nothing that installs packages."""
    folder = place / "path"
    folder.mkdir()
    for name in ("bash", "dirname", "realpath", "readlink", "sed", "sort", "uname"):
        (folder / name).symlink_to(str(shutil.which(name)))
    for name, version in {**CURRENT, **versions}.items():
        if version is not None:
            (folder / name).write_text(f"#!/bin/sh\necho '{version}'\n")
            (folder / name).chmod(0o755)
    return folder


def problems(done: subprocess.CompletedProcess[str]) -> list[str]:
    return [line.removeprefix("  - ") for line in done.stderr.splitlines() if line.startswith("  - ")]


@pytest.mark.parametrize("versions", [{}, {"gcc": "17.0.1", "cmake": "cmake version 4.10.0", "node": "v100.1.0",
                                           "python3": "Python 3.15.12", "go": "go version go1.100 linux/arm64"}])
def test_current_and_newer_tools_pass(tmp_path: pathlib.Path, versions: dict[str, str]) -> None:
    done = run(SCRIPTS / "check-tools", "--long", path=make_path(tmp_path, **versions))
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


@pytest.mark.parametrize("options", [(), ("--check",)])
def test_setup_names_all_problems_before_it_installs(tmp_path: pathlib.Path, options: tuple[str, ...]) -> None:
    path = make_path(tmp_path, gcc="9.5.0", cmake=None, python3="Python 3.11.2", node="v20.20.2", micromamba="broken",
                     go="go version go1.9.7 linux/amd64")
    done = run(SCRIPTS / "setup", "--bench", *options, path=path)
    assert (done.returncode, done.stdout) == (1, "")
    assert [problem.partition(". It is available from https://")[0] for problem in problems(done)] == [
        f"GCC 16 or newer is needed, but {path}/gcc is version 9.5.0",
        "CMake 4.4 or newer is needed, but PATH has no cmake",
        f"Python 3.15 is needed, but {path}/python3 is version 3.11.2",
        f"Node.js 26 or newer is needed, but {path}/node is version 20.20.2",
        "micromamba 2 or newer is needed, but 'micromamba --version' fails or prints no version",
        f"Go 1.27 or newer is needed, but {path}/go is version 1.9.7"]
    assert "scripts/install-tools --node " in done.stderr and "not found" not in done.stderr


def test_a_build_with_an_old_cmake_names_the_version(tmp_path: pathlib.Path) -> None:
    path = make_path(tmp_path, micromamba=None)
    (path / "cmake").write_text("#!/bin/sh\necho 'cmake version 3.25.1'\n[ \"$1\" = --version ]\n")
    for name in ("flock", "mkdir", "mktemp", "rm", "tail"):
        (path / name).symlink_to(str(shutil.which(name)))
    tree = tmp_path / "tree"
    shutil.copytree(SCRIPTS, tree / "scripts")
    shutil.copy(caisson.ROOT / ".python-version", tree)
    done = run(tree / "scripts" / "build", "release", path=path)
    assert done.returncode == 1 and f"CMake 4.4 or newer is needed, but {path}/cmake is version 3.25.1" in done.stderr
    assert "needs micromamba, so install it first" in done.stderr and "Compiling" not in done.stdout


def test_a_later_python_is_refused(tmp_path: pathlib.Path) -> None:
    done = run(SCRIPTS / "check-tools", path=make_path(tmp_path, python3="Python 3.16.0"))
    assert done.returncode == 1 and len(problems(done)) == 1 and "scripts/install-tools ~" in done.stderr


def test_each_option_asks_only_for_its_tools(tmp_path: pathlib.Path) -> None:
    path = make_path(tmp_path, npm=None, micromamba=None, go=None)
    for options, missing in {(): [], ("--tests",): [], ("--clang",): ["npm", "micromamba"],
                             ("--long",): ["npm", "micromamba", "Go"]}.items():
        done = run(SCRIPTS / "check-tools", *options, path=path)
        assert [problem.split()[0] for problem in problems(done)] == missing and done.returncode == bool(missing)
    assert run(SCRIPTS / "check-tools", "--short", path=path).returncode == 64


def test_the_installation_needs_micromamba(tmp_path: pathlib.Path) -> None:
    done = run(SCRIPTS / "install-tools", tmp_path / "tools", path=make_path(tmp_path, micromamba=None))
    assert done.returncode == 1 and "PATH has no micromamba" in done.stderr and not (tmp_path / "tools").exists()


def test_the_installation_refuses_a_path_that_cmake_cannot_use(tmp_path: pathlib.Path) -> None:
    done = run(SCRIPTS / "install-tools", tmp_path / "my tools", path=make_path(tmp_path))
    assert done.returncode == 1 and "has a space" in done.stderr and not (tmp_path / "my tools").exists()


def test_the_installation_replaces_no_other_program(tmp_path: pathlib.Path) -> None:
    own = tmp_path / "tools" / "bin" / "cmake"
    own.parent.mkdir(parents=True)
    own.write_text("mine")
    done = run(SCRIPTS / "install-tools", tmp_path / "tools", path=make_path(tmp_path))
    assert done.returncode == 1 and f"{own} exists" in done.stderr and own.read_text() == "mine"


def test_a_program_with_something_of_the_compiler_is_refused(tmp_path: pathlib.Path) -> None:
    source, program = tmp_path / "main.c", tmp_path / "program"
    source.write_text("const char text[] = TEXT;\nint main() {}\n")
    library = run("gcc", "-print-libgcc-file-name").stdout.strip()
    for text, options, reason in (("", ["-s"], ""), ("", ["-s", "-Wl,-rpath,/own"], "search path for libraries: /own"),
                                  ("", ["-s", "-Wl,--no-as-needed", "-lgcc_s"], "of the compiler: libgcc_s.so.1"),
                                  ("", ["-g", "-gz"], "debug information"),
                                  (library, ["-s"], "a path of the compiler")):
        assert run("gcc", f'-DTEXT="{text}"', "-o", program, source, *options).returncode == 0
        done = run(SCRIPTS / "packaging" / "check-portable", program)
        assert done.returncode == bool(reason) and reason in done.stderr, done
    assert run(SCRIPTS / "packaging" / "check-portable", source).returncode == 1
