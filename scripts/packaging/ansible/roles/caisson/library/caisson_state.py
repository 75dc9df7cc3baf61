"""Reports everything by which the role decides about a machine. It changes nothing, and returns no secret.

The node's configuration and the environment of its service may have secrets, so neither leaves the machine."""
import os
import pathlib
import pwd
import re
import socket
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore[import-untyped]
from ansible.module_utils.caisson_machine import (  # type: ignore[import-untyped]
    CONFIGURATION, TLS_OPTION, answer_of, has_key, read, run, tls_options)

Facts = dict[str, Any]
OPTIONS = {
    "name": {"required": True},  # The machine's name in the inventory.
    "address": {"default": ""},  # The address that the inventory states.
    "main_address": {"default": ""},
    "witness": {"type": "bool", "default": False},
    "zone": {"default": ""},
    "versions": {"type": "dict", "required": True},  # The version of each package that the machine should have.
    "tls": TLS_OPTION,
    "tls_name": {"default": ""},
    "backup_place": {"default": ""},
    "timer_mark": {"required": True},
    "wait": {"type": "bool", "default": False},  # Gives a node that was just started time to become ready.
}


def first_match(pattern: str, text: str) -> str:
    found = re.search(pattern, text, re.M)
    return found[1] if found else ""


def is_loopback(host: str) -> bool:
    return host.startswith("127.") or host in ("[::1]", "localhost")


def is_own_address(host: str) -> bool:
    try:
        with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_DGRAM) as trial:
            trial.bind((host.strip("[]"), 0))
        return True
    except OSError:
        return False


def unit_state(unit: str) -> tuple[str, bool]:
    shown = run("systemctl", "show", "--property=ActiveState,UnitFileState", unit).stdout
    return first_match(r"^ActiveState=(.*)", shown), first_match(r"^UnitFileState=(.*)", shown) == "enabled"


def packages(versions: dict[str, str]) -> Facts:
    outdated, later = [], []
    for name, wanted in versions.items():
        shown = run("dpkg-query", "--show", "--showformat=${db:Status-Status} ${Version}", name).stdout
        installed = first_match(r"^installed (.*)", shown)
        if installed != wanted:
            outdated.append({"name": name, "change": f"{name}: {installed or 'not installed'} -> {wanted}"})
        if installed and run("dpkg", "--compare-versions", installed, "gt", wanted).returncode == 0:
            later.append(f"{name} {installed}")
    return {"outdated": outdated, "later": later}


def choose_host(params: Facts, identity: str) -> Facts:
    """Unless the inventory states an address, a node keeps the one that it has, for as long as that one works."""
    stored, listener = (first_match(rf'"{key}": *"([^"]+):\d+"', identity) for key in ("data_address", "data_listen"))
    is_name = re.fullmatch(r"\[.*|[\d.]+", stored) is None
    works = is_name or listener == "[::]" or is_own_address(listener or stored)
    can_stay = stored and not is_loopback(stored) and works
    host = params["address"] or (stored if can_stay else params["main_address"])
    return {"host": f"[{host.strip('[]')}]" if ":" in host else host, "stored_host": stored, "can_listen": works}


def judge(host: str, stored_host: str, can_listen: bool) -> Facts:
    """A machine counts as empty only if `cluster init` would create a new registry there. Any doubt counts as data."""
    trial = run("caisson", "cluster", "init", "--dry-run", "--address", host, "-o", "json")
    changes = answer_of(trial).get("changes", []) if trial.returncode == 0 else []
    is_empty = [change["action"] for change in changes] == ["add"]
    # A copy of a disk, or a node that has never reached its cluster, cannot move. It must join instead. `cluster init`
    # takes a node that keeps failing to start for the latter, so it is not asked about one that cannot listen.
    has_moved = (not is_empty and stored_host not in ("", host) and not is_loopback(stored_host)
                 and (not can_listen or trial.returncode == 0 or "caisson node move" in trial.stderr)
                 and run("caisson", "node", "move", "--dry-run", "--address", host).returncode == 0)
    return {"is_empty": is_empty, "is_refused": trial.returncode != 0, "has_moved": has_moved,
            "lacks_configuration": any("configuration" in change["after"] for change in changes)}


def judge_without_program(data: pathlib.Path) -> Facts:
    is_empty = not data.is_dir() or set(os.listdir(data)) <= {"lost+found"}
    return {"is_empty": is_empty, "is_refused": False, "has_moved": False, "lacks_configuration": False}


def compare_certificate(params: Facts) -> Facts:
    """On a node of a cluster, `cluster init` only checks and installs the certificate."""
    with tls_options(params["tls"]) as options:
        names = ["--tls-name", params["tls_name"]] if params["tls_name"] else []
        trial = run("caisson", "cluster", "init", "--dry-run", *options, *names, "-o", "json")
    if trial.returncode != 0:
        return {"tls_refusal": trial.stderr.strip(), "tls_changes": []}
    return {"tls_changes": [key for change in answer_of(trial)["changes"] for key in change["after"]]}


def ask_node(status: Facts) -> Facts:
    own: Facts = next((one for one in status.get("members", []) if one["id"] == status["node"]["id"]), {})
    url = answer_of(run("caisson", "health", "-o", "json")).get("server", "") if own else ""
    program = run("caisson", "--version").stdout.strip()
    return {
        "has_quorum": status.get("has_quorum", False),
        "members": [{"name": member["name"], "address": member["address"], "zone": member.get("zone", ""),
                     "is_witness": member.get("witness", False), "is_leader": member["role"] == "leader"}
                    for member in status.get("members", [])],
        "program": program,
        "version": own.get("version", ""),
        "runs_program": own.get("version", "") in program and own.get("build", "") in program,
        "is_plain": url.startswith("http:"),
    }


def look_at_backups(place: str, mark: str) -> Facts:
    state, is_enabled = unit_state("caisson-backup.timer")
    earlier = pathlib.Path(place, "partial")
    is_directory = place.startswith("/") and os.path.isdir(place)
    has_earlier = is_directory and earlier.exists()
    try:
        is_owned = has_earlier and earlier.stat().st_uid == pwd.getpwnam("caisson").pw_uid
    except KeyError:
        is_owned = False
    return {
        "directory": first_match(r"^PLACE=['\"]?(/[^'\"\n]*)", read("/etc/caisson/backup.env")),
        "has_other_files": is_directory and not has_earlier and bool(set(os.listdir(place)) - {"lost+found"}),
        "has_other_owner": has_earlier and not is_owned,
        "has_failed": unit_state("caisson-backup.service")[0] == "failed",
        "has_timer": state == "active" and is_enabled,
        "has_mark": os.path.exists(mark),
    }


def main() -> None:
    module = AnsibleModule(OPTIONS, supports_check_mode=True)
    params = module.params
    configuration = read(CONFIGURATION)
    data = pathlib.Path(first_match(r"^data_dir: *['\"]?([^'\"\s]+)", configuration) or "/var/lib/caisson")
    identity = read(data / "node.json")  # The file may be damaged, so it is not parsed as JSON.
    has_program = os.path.exists("/usr/bin/caisson")
    state, is_enabled = unit_state("caisson.service")
    is_started = state in ("active", "activating", "reloading")
    if params["wait"] and is_started:
        run("caisson", "health", "--wait", "30s")
    status = answer_of(run("caisson", "status", "-o", "json"))
    names = (first_match(r"^name: *.??([\w.-]+)", configuration), first_match(r'"name": *"([^"]+)"', identity),
             os.uname().nodename)
    machine: Facts = {
        "name": params["name"], "wants_witness": params["witness"], "zone": params["zone"], "host_name": names[2],
        # The names under which `cluster join` may ask to join.
        "nodes": [name for name in dict.fromkeys(names) if name],
        "cluster": status.get("cluster") or first_match(r'"cluster": *"([0-9a-f]{32})"', identity),
        "has_program": has_program, "is_started": is_started, "is_enabled": is_enabled,
        "has_acme": has_key(configuration, "acme"), "has_certificate": has_key(configuration, "certificate"),
        "tls_changes": [], "tls_refusal": "",
        "ca": read(data / "tls/ca.crt"),
        "backup": look_at_backups(params["backup_place"], params["timer_mark"]),
        **packages(params["versions"]), **choose_host(params, identity), **ask_node(status),
    }
    machine |= (judge(machine["host"], machine["stored_host"], machine["can_listen"]) if has_program
                else judge_without_program(data))
    machine["node"] = (names[0] or names[2]) if machine["is_empty"] else machine["nodes"][0]
    # `cluster init` refuses names for the cluster's CA if the node has another certificate. The role explains that.
    is_comparable = params["tls"] or (params["tls_name"] and not machine["has_certificate"])
    if is_comparable and len(machine["members"]) > 1 and not machine["is_refused"] and not machine["has_acme"]:
        machine |= compare_certificate(params)
    module.exit_json(changed=False, machine=machine)


if __name__ == "__main__":
    main()
