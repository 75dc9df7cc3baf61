"""Runs commands that change a machine or the cluster. With --check, it only reports them as a change.

Ansible's module `command` would be skipped instead, and would show what the commands print, such as join tokens."""
import shlex

from ansible.module_utils.basic import AnsibleModule  # type: ignore[import-untyped]
from ansible.module_utils.caisson_machine import (  # type: ignore[import-untyped]
    TLS_OPTION, changed, run, tls_options)

OPTIONS = {
    "commands": {"type": "list", "elements": "str", "required": True},
    "changes": {"type": "list", "elements": "str"},  # What --diff shows, by default the commands.
    "tls": TLS_OPTION,
    "stdin": {"default": "", "no_log": True},
    "returns_output": {"type": "bool", "default": False},  # The task then needs no_log.
}


def main() -> None:
    module = AnsibleModule(OPTIONS, supports_check_mode=True)
    commands = [shlex.split(command) for command in module.params["commands"]]
    changes = module.params["changes"] or [shlex.join(command) for command in commands]
    if module.check_mode:
        changed(module, changes, rc=0, output="", notes=[])
    with tls_options(module.params["tls"]) as options:
        for command in commands:
            done = run(*command, *options, stdin=module.params["stdin"])
            if done.returncode != 0:
                module.fail_json(rc=done.returncode, msg=done.stderr.strip()
                                 or f"`{shlex.join(command)}` has exited with {done.returncode}.")
    changed(module, changes, rc=0, output=done.stdout.strip() if module.params["returns_output"] else "",
            notes=done.stderr.splitlines())


if __name__ == "__main__":
    main()
