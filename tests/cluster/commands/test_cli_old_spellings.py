"""The old two-word spellings still do their work. The tests of each feature call today's spellings.

A script here is a list of lines. A line is a command that must succeed. After it, `=> TEXT` is text that the command
must print, and `=> not TEXT` is text that it must not print."""
import contextlib
import json

import pytest

import caisson
import command
from connections import make_server_certificate
from pipelines import two_stages

SCRIPTS = {
    "accounts": """
        user add ann --new-password-file {password} --grant pull:dev/**
        user passwd ann --new-password-file {password}
        group add team --member ann
        group show team => ann
        group add team --add-member admin --remove-member ann
        group show team => not ann
        robot add builder --person ann --expires 1d => cai_
        key add laptop => cai_
        key remove admin@laptop
        key list => not laptop
        robot remove builder
        robot list => not builder
        group remove team
        group list => not team
        user remove ann
        user list => not ann""",
    "issuers": """
        issuer put mesh --certificate-ca-file {certificate} => mesh: 1 certificate
        trust add jobs --issuer mesh --claim uri=spiffe://example.org/web --grant pull:dev/**
        trust list => jobs
        trust remove jobs
        issuer remove mesh
        issuer list => not mesh""",
    "limits": """
        quota set limited/** --tags 7
        quota set limited/** --tags 4321
        quota list -o json => 4321
        cache put layers/** --bytes 2MiB
        cache put layers/** --bytes 3MiB
        cache list => 3.0 MiB
        cache remove layers/**
        cache list => not layers/""",
    "collection": """
        gc settings --tag-history 90d
        gc settings => history of tags: 90d
        lease put dev/shop/web {digest} --holder cluster/eu --for 1h
        lease list => cluster/eu
        lease end dev/shop/web {digest} --holder cluster/eu
        lease list => not cluster/eu
        retention put {rule}
        retention list => builds
        retention remove builds
        retention list => not builds
        retention ignore admin
        retention ignore => admin
        retention ignore admin --undo
        retention ignore => not admin""",
    "settings": """
        settings set --copies 2 --write-quorum 1 --repositories scratch/**
        settings show => scratch/**
        settings reset scratch/**
        settings show => not scratch/**
        settings read-only on --repositories still/** --text moving
        settings read-only => moving
        settings read-only off --repositories still/**
        settings read-only => nothing is read-only""",
    "remotes": """
        remote put hub --upstream {hub} --serves hub.example => pull:hub/**
        remote put hub --fresh 7m
        remote show hub -o json => "7m"
        remote check hub library/app:1.0 => manifest
        remote mirror-config podman => hub.example
        mirror put {mirror}
        mirror status nightly -o json => looks
        mirror remove nightly => removed nightly
        virtual put all --members dev,hub
        virtual explain all/shop/web => dev
        virtual remove all => removed
        remote remove hub => removed""",
    "aliases": """
        repository rename before/web after/web --for 1h
        repository aliases => before/web
        repository unalias before/web
        repository aliases => not before/web""",
    "cluster": """
        scrub start --rate 1MiB
        scrub status => This node holds
        cluster token create --ttl 30m
        signing-key add branch {key}
        signing-key list => branch
        signing-key remove branch
        signing-key list => not branch
        cluster ca replace""",
}


@pytest.fixture(name="node", scope="module")
def _node(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(nodes=1, extra="remote_networks: [127.0.0.0/8]\n")) as node:
        node.digest = node.push_image(1, "dev/shop/web", "1", "one")
        node.push_image(1, "before/web", "1", "two")
        yield node


def say(node, line, code=0):
    return command.run(node, *line.split(), code=code, node=1)


@pytest.mark.parametrize("subject", SCRIPTS)
def test_a_script_with_old_spellings_works(node, hub, tmp_path, subject):
    make_server_certificate(tmp_path, "DNS:ca.example")
    values = {"digest": node.digest, "hub": hub.url, "certificate": tmp_path / "crt.pem"}
    for name, text in {"password": "a long password of ann", "key": say(node, "signing-key"),
                       "rule": "retention: builds\nrepositories: builds/**\nkeep: {newest: 5}\n",
                       "mirror": "mirror: nightly\nremote: hub\nrepositories: [library/app]\n"}.items():
        values[name] = tmp_path / name
        values[name].write_text(text)
    for line in SCRIPTS[subject].format(**values).strip().splitlines():
        words, _, expected = line.partition(" => ")
        output = say(node, words)
        assert (expected.removeprefix("not ") in output) != expected.startswith("not "), (line, output)


def test_holds_are_lifted(node, tmp_path):
    def holds():
        return [hold["id"] for hold in node.call(1, "/api/v1/holds").json()["holds"]]

    (tmp_path / "shop.json").write_text(json.dumps(two_stages("shop")))
    say(node, f"pipeline apply -f {tmp_path}/shop.json")
    for noun, target in (("freeze", "test --pipeline shop"), ("quarantine", "dev/shop/web:1")):
        say(node, f"{noun} {target} --reason incident")
        (hold,) = holds()
        say(node, f"{noun} lift {hold}")
        assert holds() == []


def test_a_refusal_by_the_server_exits_with_1(node):
    """Today's spellings exit with 64 for invalid values, and look for unknown names themselves."""
    node.push_image(1, "used/web", "1", "three")
    for line, why in (("gc settings --lease 1s", "at least 10m"),
                      ("quota set small/** --bytes 500", "give --bytes a unit"),
                      ("cache put used/** --bytes 1GiB", "--force"), ("signing-key remove missing", "is known"),
                      ("cluster remove missing", "missing"), ("access test missing alice", "no such directory"),
                      ("directory remove missing", "NOT_FOUND")):
        assert why in say(node, line, code=1), line
