"""What the role works out on the workstation, so that it can do so before it changes a machine, and with --check."""
import datetime
import io
import ipaddress
import re
import shlex
import tarfile
from collections.abc import Iterable
from typing import Any

from ansible.errors import AnsibleFilterError  # type: ignore[import-untyped]
from cryptography import x509  # Ansible itself depends on this package.
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization

Machine = dict[str, Any]
AR_MAGIC = b"!<arch>\n"
AR_HEADER_SIZE = 60


def package_file(path: str, archive: str, name: str) -> str:
    """Returns a file from the archive `control` or `data` of a Debian package. The workstation may lack dpkg."""
    try:
        with open(path, "rb") as package:
            is_package = package.read(len(AR_MAGIC)) == AR_MAGIC
            while is_package and (header := package.read(AR_HEADER_SIZE)):
                size = int(header[48:58])
                if header.startswith(f"{archive}.tar".encode()):
                    with tarfile.open(fileobj=io.BytesIO(package.read(size))) as files:
                        # The archive is compressed, so this stops at the file instead of listing all of them.
                        file = next((files.extractfile(entry) for entry in files if entry.name == name), None)
                        if file is None:
                            raise ValueError(f"it lacks {name}")
                        return file.read().decode()
                package.seek(size + size % 2, io.SEEK_CUR)
    except (OSError, ValueError, EOFError, tarfile.TarError) as error:
        raise AnsibleFilterError(f"{path} is not a complete package of Caisson ({error}). Copy it again.") from None
    raise AnsibleFilterError(f"{path} is not a Debian package. Copy it again.")


def package_versions(paths: list[str]) -> dict[str, str]:
    """Returns the version of each package by its name."""
    controls = (package_file(path, "control", "./control") for path in paths)
    return dict(re.findall(r"(?ms)^Package: (\S+).*?^Version: (\S+)", "".join(controls)))


def is_for(certificate: x509.Certificate, name: str) -> bool:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return False
    try:
        return ipaddress.ip_address(name) in names.get_values_for_type(x509.IPAddress)
    except ValueError:
        hosts = [host.lower() for host in names.get_values_for_type(x509.DNSName)]
        return name.lower() in hosts or "*." + name.lower().partition(".")[2] in hosts


def certificate_problem(tls: dict[str, str], name: str) -> str:
    """Returns why the nodes cannot use the certificate and the key, or "". It never quotes the files."""
    try:
        certificate = x509.load_pem_x509_certificate(tls["certificate"].encode(errors="replace"))
    except ValueError:
        return "it is not in PEM format"
    try:
        key = serialization.load_pem_private_key(tls["key"].encode(errors="replace"), None)
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return "caisson_key is not a private key in PEM format, or has a passphrase"
    form = (serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    if key.public_key().public_bytes(*form) != certificate.public_key().public_bytes(*form):
        return "caisson_key is the key of another certificate"
    utc = datetime.timezone.utc
    end = getattr(certificate, "not_valid_after_utc", None) or certificate.not_valid_after.replace(tzinfo=utc)
    if end < datetime.datetime.now(utc):
        return "it has expired"
    return "" if is_for(certificate, name) else f"it is not valid for {name}"


def names_of(machines: Iterable[Machine]) -> list[str]:
    return [machine["name"] for machine in machines]


def move_command(machine: Machine, moved: list[Machine], machines: list[Machine]) -> str:
    """If several addresses have changed, a node may not know where any other node is."""
    peers = [" --peer " + shlex.quote(f"{other['host']}:5200") for other in machines
             if other is not machine and len(moved) > 1]
    return f"caisson node move --address {shlex.quote(machine['host'])}{''.join(peers)}"


def survey(machines: list[Machine], is_check: bool) -> dict[str, Any]:
    """Compares the machines, as the module caisson_state describes them in the order of the inventory."""
    with_data = [machine for machine in machines if not machine["is_empty"]]
    working = [machine for machine in with_data if machine["has_quorum"]]
    clusters = {machine["cluster"] for machine in with_data} - {""}
    running_clusters = {machine["cluster"] for machine in working}
    members = {member["name"]: member for machine in working or with_data for member in machine["members"]}
    witnesses = names_of(machine for machine in machines
                         if machine["wants_witness"] or members.get(machine["node"], {}).get("is_witness"))
    # A witness has no layers, so it neither creates the cluster nor joins before the servers. Machines with data join
    # first, because their refusal may show that the working cluster is the wrong one.
    ordered = sorted(machines, key=lambda one: (one not in working, one["is_empty"], one["name"] in witnesses))
    # After a recovery, stopped nodes of the old cluster could form a quorum again, and accept pushes that are then
    # lost. If machines have the data of different clusters, a stopped node starts only when it has joined.
    to_start = [machine for machine in machines
                if machine["has_program"] and (machine["is_empty"] or len(clusters) <= 1)
                and not (machine["is_started"] and machine["is_enabled"])]
    # --check starts and installs nothing, so it cannot ask these nodes.
    unknown = [machine for machine in with_data if is_check and not machine["is_refused"]
               and (not machine["has_program"] or (machine in to_start and not machine["is_started"]))]
    # A node of another cluster gets its new address when it joins.
    moved = [machine for machine in with_data
             if machine["has_moved"] and (len(clusters) <= 1 or machine["cluster"] in running_clusters)]
    joining = [machine for machine in ordered[1:] if machine not in working and machine not in unknown]
    targets = {machine["node"]: f"{machine['host']}:5000" for machine in machines}
    targets |= {name: member["address"] for name, member in members.items() if len(members) > 1}
    leader = next((name for name, member in members.items() if member["is_leader"]), None)
    host_names = [machine["host_name"] for machine in machines]
    return {
        "shared_host_names": [name for name in host_names if host_names.count(name) > 1],
        "first": ordered[0],
        "members": members,
        "targets": [address for _, address in sorted(targets.items())],
        "servers": [name for name in names_of(machines) if name not in witnesses],
        "working": names_of(working),
        "to_start": names_of(to_start),
        # Nodes of a cluster are upgraded later, one at a time. A node that does not answer may be one of them.
        "to_install": names_of(machine for machine in machines if machine["outdated"]
                               and (not machine["has_program"] or machine["is_empty"] or len(machine["members"]) == 1)),
        "unknown": names_of(unknown),
        "moves": {machine["name"]: move_command(machine, moved, with_data) for machine in moved},
        "joining": names_of(joining),
        "unconfigured": names_of(machine for machine in working
                                 if machine["lacks_configuration"] and len(machine["members"]) > 1),
        "outdated": names_of(machine for machine in with_data if machine["outdated"] and machine["has_program"]
                             and len(machine["members"]) != 1),
        "new_certificate": names_of(machine for machine in working if not machine["lacks_configuration"]
                                    and (machine["tls_changes"] or machine["tls_refusal"])),
        "new_zone": [{"node": machine["node"], "zone": machine["zone"]} for machine in with_data
                     if machine["zone"] and machine not in joining and len(members) > 1
                     and members.get(machine["node"], machine)["zone"] != machine["zone"]],
        "leader_last": names_of(sorted(machines, key=lambda machine: machine["node"] == leader)),
        "has_program": any(machine["has_program"] for machine in machines),
        "has_acme": any(machine["has_acme"] for machine in machines),
        "needs_decision": bool(with_data) and len(running_clusters) != 1,
        "is_complete": len(working) == len(machines) and len(members) > 1,
    }


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"caisson_package_file": package_file, "caisson_package_versions": package_versions,
                "caisson_certificate_problem": certificate_problem, "caisson_survey": survey}
