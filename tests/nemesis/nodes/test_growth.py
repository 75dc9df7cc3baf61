"""From one machine to three: a registry that was installed for one machine gets two more, and keeps what it has."""
import contextlib
import json
import re
import socket

import pytest

import caisson
import harness
import ldap_server
import machines
from machines import join_line

pytestmark = pytest.mark.skipif(bool(machines.lacks()), reason=machines.lacks() or "-")

IMAGES = range(4)


def push_all(them, node):
    return [them.push_image(node, "team/app", f"v{i}", i) for i in IMAGES]


def check_all(them, node, digests):
    for i, digest in zip(IMAGES, digests):
        answer = them.call(node, f"/v2/team/app/manifests/v{i}", headers={"Accept": caisson.MANIFEST})
        assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == digest, answer
        layer = answer.json()["layers"][0]["digest"]
        blob = them.call(node, f"/v2/team/app/blobs/{layer}")
        assert blob.status == 200 and caisson.digest_of(blob.body) == layer


def owners(path):
    found = set()
    for entry in [path, *path.rglob("*")]:
        with contextlib.suppress(FileNotFoundError):  # The node works meanwhile.
            found.add(entry.lstat().st_uid)
    return found


def test_growth__one_machine_becomes_three(made):
    them = made()
    digests = push_all(them, 1)
    printed = them.run(1, "caisson cluster init").stdout
    assert "admin-password" in printed, printed
    check_all(them, 1, digests)  # From the machine itself, as before.
    them.run(1, join_line(printed))  # By mistake on the first machine: it is a member, and stays as it is.
    for node in (2, 3):
        them.run(node, join_line(printed))
        them.passwords[node] = them.passwords[1]
        assert not (them.home(node) / "etc" / "caisson" / "admin-password").exists()
    assert (them.home(1) / "etc" / "caisson" / "admin-password").read_text() == them.passwords[1]
    them.step_outside()
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    assert them.call(1, "/v2/team/app/tags/list", auth=None).status == 401

    members = {member["name"]: member for member in them.status()["members"]}
    assert sorted(members) == ["host-1", "host-2", "host-3"]
    assert them.host(1) in str(members["host-1"]) and "127.0.0.1" not in str(members), members
    for node in them.all():
        assert owners(them.data_dir(node)) == {machines.USER}
        config = them.config(node).read_text()
        assert "open: true" not in config
        assert "# a disk of its own\n" in config and '# Where clients connect.\nlisten: "[::]:5000"\n' in config

    caisson.wait_until(lambda: them.status()["can_lose_a_node"]["yes"], 60, f"copies of all\n{them.logs()}")
    them.wait_copies(seconds=60)
    leader = int(next(m["name"] for m in members.values() if m["id"] == them.status()["leader"])[-1])
    them.kill(leader)
    left = [node for node in them.all() if node != leader]
    caisson.wait_until(lambda: them.push_image(left[0], "team/app", "later", "later"), 30, "a push after the kill")
    for node in left:
        check_all(them, node, digests)
    them.run(leader, "systemctl start caisson.service")
    them.wait_ready()
    check_all(them, leader, digests)

    # One of three gets another address.
    new = str(them.network.net[102])
    them.run(2, f"ip addr del {them.host(2)}/24 dev eth0 && ip addr add {new}/24 dev eth0")
    assert new in them.run(2, "caisson node move").stdout
    them.urls[1] = f"http://{new}:5000"
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    caisson.wait_until(lambda: them.host(2) not in str(them.status(1)["members"]), 30, "its new address everywhere")
    check_all(them, 2, digests)


def open_steps(them, node, options=""):
    done = them.run(node, f"caisson doctor -o json {options}", check=False)
    return {one["about"] for one in json.loads(done.stdout)["findings"] if one.get("is_note")}


@pytest.mark.long
def test_growth__with_a_certificate(made):
    them = made(4)
    ldap_server.make_certificates(them.dir, "DNS:registry.example")
    assert open_steps(them, 1) == set(), "a single node on loopback is only a trial"

    before = them.pid(1), them.config(1).read_text()
    init = f"cd {them.dir} && caisson cluster init --tls-certificate server.pem"
    for rest, code, text in (("", 64, "together"), ("--tls-key ca.key", 1, "ca.key"), ("--tls-key lost", 1, "lost"),
                             ("--tls-key server.key --data-dir new --name new", 64, "installed node"),
                             ("--tls-key server.key --dry-run", 0, "would serve HTTPS")):
        done = them.run(1, f"{init} {rest}", check=False)
        assert done.returncode == code and text in done.stderr, done
    of_ca = them.run(1, f"{init.replace('server.pem', 'ca.pem')} --tls-key ca.key", check=False)
    assert of_ca.returncode == 1 and "not valid for any host name" in of_ca.stderr, of_ca
    assert (them.pid(1), them.config(1).read_text()) == before

    them.run(1, f"{init} --tls-key server.key")
    line = join_line(them.run(1, f"umask 077 && {init} --tls-key server.key").stdout)  # It can be repeated.
    assert "nodes" in open_steps(them, 1)
    assert "server.pem" in them.run(2, f"cd / && {line}", check=False).stderr, "no join without the files"
    (them.dir / "other").mkdir()
    ldap_server.make_certificates(them.dir / "other", "DNS:other.example")
    assert "warning" not in them.run(2, f"cd {them.dir} && {line}").stderr
    for node, command, cause in ((3, line.partition(" --tls-certificate")[0], "it has no certificate"),
                                 (4, them.invite(4, line), "its certificate is for other.example")):
        said = them.run(node, f"cd {them.dir}/other && {command}").stderr
        assert f"warning: clients of https://registry.example cannot use host-{node}: {cause}" in said, said
        them.run(node, f"cd {them.dir} && {line}")  # As the warning advises.
    for node in them.all():
        key = (them.config(node).parent / "tls.key").stat()
        assert (key.st_uid, key.st_gid, key.st_mode & 0o777) == (0, machines.USER, 0o640)
        assert them.run(node, "caisson health --wait 60s").stdout == "https://127.0.0.1:5000 is ready\n"
    assert open_steps(them, 2) >= {"users", "pipelines", "retention", "backup", "drill"}
    assert not open_steps(them, 2) & {"tls", "metrics", "nodes"}

    # Commands find the node of their machine, also at another port, and know it by its certificate file.
    them.run(1, "sed -i '/^listen:/s/:5000/:8443/' /etc/caisson/caisson.yaml && systemctl stop && systemctl start")
    them.run(1, "caisson health --wait 60s")
    assert f"clients reach this node as {them.host(1)}:8443" in them.run(1, "caisson doctor", check=False).stdout
    login = "--user admin --password-file /etc/caisson/admin-password"
    them.run(1, f"caisson user create alice --new-password-file /etc/caisson/admin-password {login}")
    them.run(1, f"caisson backup create {them.dir}/backups")
    caisson.wait_until(lambda: not open_steps(them, 1, login) & {"users", "backup"}, 10, "two steps are done")
    for server in ("", "localhost:8443", f"{them.host(1)}:8443"):
        assert "caisson login registry.example:8443\n" in them.run(1, f"caisson login {server}", check=False).stderr

    # A user who may read none of the node's files, and then only its configuration and its certificate.
    doctor = "setpriv --reuid=1234 --regid=1234 --clear-groups caisson doctor"
    said = them.run(1, f"{doctor} --config /etc/caisson/caisson.yaml", check=False)
    assert said.returncode == 1 and said.stdout.startswith("Incomplete: this machine was not checked"), said
    them.config(1).chmod(0o644)
    said = them.run(1, doctor, check=False)
    assert said.returncode == 1 and not said.stdout.startswith(("Healthy", "UNHEALTHY")), said
    for part in ("the data directory was not checked", "key was not checked", "tls.crt is valid", "all reachable"):
        assert part in said.stdout, said

    ldap_server.make_certificates(them.dir / "other", "DNS:registry.example")
    them.run(1, f"cp {them.dir}/other/server.pem /etc/caisson/tls.crt")  # Without its key, the node keeps the old one.
    refused = them.run(1, f"caisson user list {login}", check=False)
    assert refused.returncode == 1 and "certificate" in refused.stderr, refused


@pytest.mark.long
def test_growth__machines_that_are_known_by_name(made):
    """Their IP addresses come from DHCP, say."""
    them = made(3)
    addresses = {node: them.host(node) for node in them.all()}

    def tell_names():
        lines = "".join(f"{address} host-{node}.test\n" for node, address in addresses.items())
        for node in them.all():
            (them.home(node) / "etc" / "hosts").write_text(f"127.0.0.1 localhost\n{lines}")

    tell_names()
    digests = push_all(them, 1)
    line = join_line(them.run(1, "caisson cluster init --address host-1.test").stdout)
    assert "--peer host-1.test:5200" in line
    for node in (2, 3):
        them.run(node, f"{line} --address host-{node}.test")
        them.passwords[node] = them.passwords[1]
    them.step_outside()
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    for node in them.all():
        config = them.config(node).read_text()
        assert f"address: host-{node}.test\n" in config and 'listen: "[::]:5000"\n' in config, config

    # All get new ones while the nodes run, one of them twice.
    for node, number in ((1, 101), (2, 102), (3, 103), (2, 104)):
        new = str(them.network.net[number])
        them.run(node, f"ip addr del {addresses[node]}/24 dev eth0 && ip addr add {new}/24 dev eth0")
        addresses[node] = new
        them.urls[node - 1] = f"http://{new}:5000"
        tell_names()
        caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    for node in them.all():  # Its connections to the address that was last may still be open, for seconds.
        caisson.wait_until(lambda node=node: them.call(node, "/v2/team/app/tags/list").status == 200, 20, "an answer")
        check_all(them, node, digests)
    assert "host-2.test" in them.run(2, "caisson node move").stdout  # Not needed, and it harms nothing.
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")


@pytest.mark.long
def test_growth__refusals_change_nothing(made):
    them = made(2)
    line = join_line(them.run(1, "caisson cluster init").stdout)
    config = them.config(2).read_text()
    token = line.split()[1]
    refused = them.run(2, line.replace(token, token[:-1] + ("0" if token[-1] != "0" else "1")), check=False)
    assert refused.returncode == 2 and "token is unknown" in refused.stderr, refused
    caisson.wait_until(lambda: them.is_ready(2), 30, "its own registry again")
    assert them.config(2).read_text() == config
    password = them.home(2) / "etc" / "caisson" / "admin-password"
    assert password.read_text() == them.passwords[2]
    push_all(them, 2)
    before = them.pid(2), them.config(2).read_text()
    refused = them.run(2, line, check=False)
    assert refused.returncode == 4 and "is in use (1 repository," in refused.stderr, refused
    assert "caisson cluster init" in refused.stderr
    assert (them.pid(2), them.config(2).read_text()) == before and them.is_ready(2)

    for command, code, text in ((line.replace("caisson-join-1.", "caisson-join-1.0"), 1, "mistyped"),
                                ("caisson cluster init --address 10.0.0.300", 64, "--address"),
                                ("caisson cluster init --config /x.yaml --data-dir /x --name y", 64, "--config"),
                                ("caisson cluster init --config /nowhere.yaml", 1, "/nowhere.yaml")):
        refused = them.run(2, command, check=False)
        assert refused.returncode == code and text in refused.stderr, (command, refused)
    them.run(2, "ip addr add 10.77.0.1/24 dev eth0")
    refused = them.run(2, "caisson cluster init", check=False)
    assert "several addresses" in refused.stderr and "10.77.0.1 (eth0)" in refused.stderr, refused
    assert (them.pid(2), them.config(2).read_text()) == before


@pytest.mark.long
def test_growth__addresses_that_the_machines_do_not_have(made):
    them = made(2)
    digests = push_all(them, 1)
    typo, public = (str(them.network.net[number]) for number in (111, 112))
    them.run(1, "caisson cluster init --address " + typo)
    before = them.config(2).read_text()
    with them.network.entered(2), socket.create_server((them.host(2), 5100)):
        line = join_line(them.run(1, "caisson cluster init --address " + them.host(1)).stdout)
        refused = them.run(2, line, check=False)
    assert refused.returncode == 1 and "nothing was changed" in refused.stderr and ":5100" in refused.stderr, refused
    assert them.config(2).read_text() == before and len(them.status(1)["members"]) == 1

    them.wait_ready([2])
    failed = them.run(2, f"{line} --address {typo}", check=False)
    assert failed.returncode == 5 and "repeat this command with the right --address" in failed.stderr, failed
    harness.command(*them.network.inside(1), "iptables", "-w", "-t", "nat", "-A", "OUTPUT", "-d", public, "-j", "DNAT",
                    "--to", them.host(2))
    assert "`caisson join-token create --node host-2`" in failed.stderr, failed
    assert "behind NAT" in them.run(2, f"{them.invite(2, line)} --address {public}").stderr
    them.passwords[2] = them.passwords[1]
    assert them.is_ready(2), "a join succeeds only when the node is ready"
    caisson.wait_until(them.is_whole, 60, f"two voters\n{them.logs()}")
    assert typo not in str(them.status(1)["members"])
    check_all(them, 2, digests)


@pytest.mark.long
def test_growth__a_restore_onto_the_package(made):
    them = made(3)
    digests = push_all(them, 1)
    them.run(2, join_line(them.run(1, "caisson cluster init").stdout))
    backup = f"{them.dir}/backups"
    them.run(1, f"umask 077 && caisson backup create {backup}")
    before = them.pid(3), them.config(3).read_text()
    assert "would become a new cluster" in them.run(3, f"caisson backup restore {backup} --dry-run").stdout
    assert them.run(3, f"caisson backup restore {them.dir}", check=False).returncode == 1
    assert (them.pid(3), them.config(3).read_text()) == before

    line = join_line(them.run(3, f"caisson backup restore {backup}").stdout)
    them.passwords = dict.fromkeys(them.all(), them.passwords[1])
    them.step_outside()
    check_all(them, 3, digests)
    assert owners(them.data_dir(3)) == {machines.USER}
    assert not (them.config(3).parent / "admin-password").exists()
    for node, command in ((3, f"caisson backup restore {backup}"), (2, line), (2, line + " --keep-content")):
        refused = them.run(node, command, check=False)
        assert refused.returncode != 0 and "add --force" in refused.stderr, refused

    line = join_line(them.run(3, f"caisson backup restore {backup} --force").stdout)
    for node in (1, 2):
        them.run(node, line + " --force")
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    for node in them.all():
        check_all(them, node, digests)


@pytest.mark.long
def test_growth__machines_from_one_image_and_a_new_disk(made):
    them = made(4)
    for node in them.all():
        them.run(node, "systemctl stop")
        them.passwords[node] = them.passwords[1]
    for node in (2, 3):
        them.run(node, f"rm -r {them.data_dir(node)} && cp -a {them.data_dir(1)} {them.data_dir(node)}")
    them.run(4, f"echo caisson:x:{machines.USER}:{machines.USER}::/:/bin/false >>/etc/passwd && "
                f"rm -r {them.data_dir(4)} && mkdir {them.data_dir(4)}")
    them.run(2, "systemctl start")  # Machine 3 stays stopped.
    them.wait_ready([2])
    line = join_line(them.run(1, "caisson cluster init").stdout)
    assert "+ node host-2" in them.run(2, line + " --dry-run").stdout
    for node in (2, 3):
        them.run(node, line)
    them.run(4, them.invite(4, line))
    assert sorted(member["name"] for member in them.status(1)["members"]) == [f"host-{node}" for node in them.all()]
    assert owners(them.data_dir(4)) == {machines.USER}


@pytest.mark.long
def test_growth__a_single_node_with_a_damaged_vote_is_recovered(made):
    them = made(1)
    digests = push_all(them, 1)
    them.run(1, f"systemctl stop && head -c 8192 /dev/urandom >{them.data_dir(1)}/log/vote && systemctl start")
    them.wait_exit(1)
    assert "caisson cluster recover" in them.log(1).splitlines()[-1]
    them.run(1, f"caisson cluster recover --data-dir {them.data_dir(1)} && systemctl start")
    them.wait_ready()
    check_all(them, 1, digests)


@pytest.mark.long
def test_growth__a_lost_disk(made):
    """The manual's line `join:` is enough for a node to return under its name, and `init` starts over."""
    them = made(3)
    digests = push_all(them, 1)
    line = join_line(them.run(1, "caisson cluster init").stdout)
    for node in (2, 3):
        them.run(node, f"{line} --name node-{node}")
        them.passwords[node] = them.passwords[1]
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    plain = them.config(3).read_text()
    token = them.run(1, "caisson join-token create --node node-3").stdout.strip()
    joining = plain + f"join: {{token: {token}, peers: [{them.host(1)}:5200]}}\n"
    them.config(3).write_text(joining.replace("name: node-3\n", ""))
    assert "`name: node-3`" in them.run(3, "caisson serve --check --config /etc/caisson/caisson.yaml").stderr
    lose = f"systemctl stop && find {them.data_dir(3)} -mindepth 1 -delete"
    them.config(3).write_text(joining)
    them.run(3, f"{lose} && systemctl start")
    caisson.wait_until(them.is_whole, 60, f"three voters\n{them.logs()}")
    assert len(them.status(1)["members"]) == 3
    check_all(them, 3, digests)

    them.config(3).write_text(plain)
    assert "new, empty registry" in them.run(3, f"{lose} && caisson cluster init").stdout
    them.passwords[3] = (them.config(3).parent / "admin-password").read_text()
    assert them.call(3, "/api/v1/users").status == 200 and owners(them.data_dir(3)) == {machines.USER}


@pytest.mark.long
def test_growth__root_checks_as_the_user_of_the_service(made):
    them = made(1)
    ldap_server.make_certificates(them.dir, "DNS:registry.example")
    them.run(1, f"cd {them.dir} && caisson cluster init --tls-certificate server.pem --tls-key server.key")
    check = "caisson serve --check --config /etc/caisson/caisson.yaml"
    for before in ("true", "systemctl stop"):
        them.run(1, f"{before} && {check} && chmod 600 /etc/caisson/tls.key")
        for command in (check, "caisson doctor"):
            done = them.run(1, command, check=False)
            assert done.returncode != 0 and re.search(r"tls\.key.*Permission", done.stdout + done.stderr), done
        them.run(1, "chmod 640 /etc/caisson/tls.key")


@pytest.mark.long
def test_growth__a_node_that_runs_without_systemd(made):
    them = made(1)
    digests = push_all(them, 1)
    command = "rm -r /run/systemd; caisson cluster init"
    refused = them.run(1, command, check=False)
    assert refused.returncode == 1 and "stop it, repeat this" in refused.stderr, refused
    them.run(1, "systemctl stop caisson.service")
    printed = them.run(1, "caisson cluster init").stdout
    assert "caisson serve --config /etc/caisson/caisson.yaml" in printed and join_line(printed), printed
    them.run(1, "systemctl start caisson.service")
    them.step_outside()
    them.wait_ready()
    check_all(them, 1, digests)


def crash(them, node, command, point):
    """The command dies at that point, the node starts as it is then, and the command does the rest."""
    plan = them.home(node) / "failpoints"
    plan.write_text(f"{point}\n")
    died = them.run(node, command, check=False, CAISSON_FAILPOINTS=str(plan))
    assert died.returncode != 0 and "failpoint" in died.stderr, (point, died)
    return died


@pytest.mark.long
def test_growth__a_crash_at_any_step(made):
    them = made(3, binary=harness.DEBUG)
    digests = push_all(them, 1)
    for node in (1, 2):
        them.run(node, "systemctl stop caisson.service")
        them.save(node)
    # Four files are written: the token for the log and for a repeat, the configuration and the identity.
    for point in [f"durable.{when}_rename kill {n}" for n in (1, 2, 3, 4) for when in ("before", "after")]:
        them.restore(1)
        crash(them, 1, "caisson cluster init", point)
        them.run(1, "systemctl start caisson.service")
        them.wait_ready([1])
        check_all(them, 1, digests)
        line = join_line(them.run(1, "caisson cluster init").stdout)
    them.run(3, line)  # With it, the others have a quorum while node 2 is down.
    them.passwords = dict.fromkeys(them.all(), them.passwords[1])
    for point in ("join.after_keep", "join.after_answer", "given_up.after_mark", "given_up.after_clear",
                  "identity.before_write", "identity.after_write", "join.before_forget"):
        them.restore(2)
        line = them.invite(2, line)
        crash(them, 2, line, f"{point} kill")
        them.run(2, line)
        caisson.wait_until(them.is_whole, 60, f"three voters after {point}\n{them.logs()}")
        check_all(them, 2, digests)
    assert owners(them.data_dir(2)) == {machines.USER}
    assert {path.name for path in them.config(2).parent.iterdir()} == {"caisson.yaml"}
