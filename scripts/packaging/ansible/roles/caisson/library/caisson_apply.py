"""Applies a folder of settings, or previews that with --check. It names the settings that change, but not their values,
which may be secret."""
import re

from ansible.module_utils.basic import AnsibleModule  # type: ignore[import-untyped]
from ansible.module_utils.caisson_machine import (  # type: ignore[import-untyped]
    answer_of, changed, run)

OPTIONS = {
    "folder": {"type": "path", "required": True},
    # With --check, the cluster may not exist yet, or may be too old for the settings.
    "cluster": {"choices": ["ready", "missing", "outdated"], "default": "ready"},
}


def without_secrets(message: str) -> str:
    """A refusal may quote a URL, whose login, path or query is often a credential."""
    return re.sub(r"""(\w+://)(?:[^/\s]*@)?([^/?\s'"]*)[^\s'"]*""", r"\1\2/ (hidden)", message)


def main() -> None:
    module = AnsibleModule(OPTIONS, supports_check_mode=True)
    folder, cluster = module.params["folder"], module.params["cluster"]
    if module.check_mode and cluster == "missing":
        changed(module, ["apply all settings"])
    done = run("caisson", "apply", "-f", folder, "--dry-run" if module.check_mode else "--yes", "-o", "json")
    if done.returncode != 0 and module.check_mode and cluster == "outdated":
        changed(module, ["apply the settings, which the installed version cannot preview"])
    if done.returncode != 0:
        message = without_secrets(done.stderr.replace(f"{folder}/", ""))
        module.fail_json(msg=f"{message}caisson apply has exited with {done.returncode}.")
    changed(module, [f"{change['action']} {change['kind']} {change['name']}" for change in answer_of(done)["changes"]])


if __name__ == "__main__":
    main()
