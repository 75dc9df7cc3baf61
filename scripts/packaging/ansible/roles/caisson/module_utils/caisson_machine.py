"""How the role's modules run commands on a machine."""
import contextlib
import json
import os
import re
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

CONFIGURATION = "/etc/caisson/caisson.yaml"
# The contents of the files `certificate` and `key`. Ansible hides an option in the journal only if the whole option has
# no_log, because it does not recognize a value with line breaks inside another option.
TLS_OPTION = {"type": "dict", "default": {}, "no_log": True}


def run(*argv: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    """The command never gets the terminal that Ansible allocates without pipelining, so it asks no question."""
    try:
        return subprocess.run(argv, input=stdin, capture_output=True, encoding="utf-8", errors="replace", cwd="/",
                              check=False)
    except FileNotFoundError:
        return subprocess.CompletedProcess(argv, 127, "", f"{argv[0]} is not installed")


def answer_of(done: subprocess.CompletedProcess[str]) -> Any:
    """Returns the JSON that a command has printed, or an empty object."""
    try:
        return json.loads(done.stdout)
    except ValueError:
        return {}


def read(path: str | os.PathLike[str]) -> str:
    """Returns the text of a file, or "" if there is none."""
    try:
        with open(path, encoding="utf-8", errors="surrogateescape") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def has_key(configuration: str, key: str) -> bool:
    """The machines need no parser for YAML, so this looks for the key in any section."""
    return re.search(rf"""(?m)^([^#\n]*[\s{{,.])?["']?{key}(\.\w+)?["']?:""", configuration) is not None


@contextlib.contextmanager
def tls_options(tls: dict[str, str]) -> Iterator[list[str]]:
    """Yields the options that pass a certificate to `caisson`. The files exist only meanwhile, and only in memory."""
    if not tls:
        yield []
        return
    with tempfile.TemporaryDirectory(prefix="caisson-ansible.", dir="/run") as folder:
        options = []
        for name in ("certificate", "key"):
            path = os.path.join(folder, name)
            with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
                file.write(tls[name].encode(errors="surrogateescape"))
            options += [f"--tls-{name}", path]
        yield options


def changed(module: Any, lines: list[str], **result: object) -> None:
    """Ends the module. --diff shows the lines, and without lines nothing has changed."""
    module.exit_json(changed=bool(lines), diff={"prepared": "".join(f"{line}\n" for line in lines)}, **result)
