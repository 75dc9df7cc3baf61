"""Writes the keys for ACME into a node's configuration, and keeps its other lines.

The restart belongs to the same step. Otherwise, the next run after an interruption would find nothing to do."""
import json
import os
import re
import shutil
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore[import-untyped]
from ansible.module_utils.caisson_machine import (  # type: ignore[import-untyped]
    CONFIGURATION, changed, has_key, read, run)

OPTIONS = {
    "acme": {"type": "dict", "required": True},  # The section of the configuration, without the keys for files.
    "ca": {"default": ""},
    "eab_key": {"default": "", "no_log": True},
    "access_networks": {"type": "list", "elements": "str", "default": []},
    "restart": {"type": "bool", "default": True},
    "compare": {"type": "bool", "default": False},  # Only returns `differs`.
}
FILES = {"ca": ("ca_file", "/etc/caisson/acme-ca.crt"), "eab_key": ("eab_key_file", "/etc/caisson/acme-eab.key")}
DRAFT = CONFIGURATION + ".ansible"


def without(text: str, key: str) -> str:
    """Removes a key of the top level, with the indented lines and list items that belong to it."""
    return re.sub(rf"""(?m)^["']?{key}(\.\w+)?["']?:.*\n(((#.*)?\n)*[ -].*\n)*""", "", text)


def edit(text: str, keys: dict[str, Any]) -> tuple[str, list[str]]:
    """Returns the new text, and what has changed. JSON is valid YAML."""
    changes = []
    text = text if text.endswith("\n") else text + "\n"
    if has_key(text, "certificate"):
        text = without(text, "tls")
        changes.append("-tls")
    for key, value in keys.items():
        line = f"{key}: {json.dumps(value, sort_keys=True)}"
        if line not in text.splitlines():
            text = without(text, key) + line + "\n"
            changes.append(f"+{line}")
    return text, changes


def write(path: str, text: str, like: str = "") -> None:
    """The file has the owner and mode of the file `like`. By default, only root and the node can read it."""
    new = path + ".new"
    with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
        file.write(text.encode(errors="surrogateescape"))
        file.flush()
        os.fsync(file.fileno())
    model = os.stat(like) if like else None
    shutil.chown(new, model.st_uid if model else 0, model.st_gid if model else "caisson")
    os.chmod(new, model.st_mode if model else 0o640)
    os.replace(new, path)


def restart() -> bool:
    """A node that cannot start would block `systemctl restart` forever."""
    run("systemctl", "stop", "caisson")
    run("systemctl", "start", "--no-block", "caisson")
    for _ in range(30):
        if run("caisson", "health", "--wait", "2s").returncode == 0:
            return True
        if run("systemctl", "show", "--property=NRestarts", "--value", "caisson").stdout.strip() != "0":
            break
    return False


def configure(module: Any, old: str, new: str) -> None:
    write(DRAFT, new, like=CONFIGURATION)
    check = run("runuser", "-u", "caisson", "--", "caisson", "serve", "--check", "--config", DRAFT)
    os.remove(DRAFT)
    # A node that has yet to join may fail the check for other reasons, and `cluster join` checks it anyway.
    if check.returncode != 0 and module.params["restart"]:
        module.fail_json(msg=f"The node rejects caisson_acme, so its configuration was not changed. {check.stderr}")
    path = os.path.realpath(CONFIGURATION)
    write(path, new, like=path)
    if module.params["restart"] and not restart():
        log = run("journalctl", "--unit", "caisson", "--lines", "10", "--output", "cat").stdout
        write(path, old, like=path)
        restart()
        module.fail_json(msg=f"The node did not start with caisson_acme, so it has its old configuration again.\n{log}")


def main() -> None:
    module = AnsibleModule(OPTIONS, supports_check_mode=True)
    params = module.params
    files = {path: params[option] for option, (_, path) in FILES.items() if params[option]}
    keys = {"acme": params["acme"] | {key: path for key, path in FILES.values() if path in files}}
    if params["access_networks"]:
        keys["access_networks"] = params["access_networks"]
    old = read(CONFIGURATION)
    new, changes = edit(old, keys)
    outdated = [path for path, text in files.items() if read(path).split() != text.split()]
    if params["compare"]:
        module.exit_json(changed=False, differs=bool(outdated or changes))
    if not module.check_mode:
        for path in outdated:  # The node reads these files again without a restart.
            write(path, files[path])
        if changes:
            configure(module, old, new)
    restarts = ["restart the node"] if changes and params["restart"] else []
    changed(module, [*(f"write {path}" for path in outdated), *changes, *restarts])


if __name__ == "__main__":
    main()
