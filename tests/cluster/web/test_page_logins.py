"""Logins in a browser, on a cluster with TLS: by a real directory over TLS, and by a real OpenID Connect issuer."""
import contextlib
import json
import os
import subprocess

import pytest
from selenium.webdriver.common.keys import Keys

import caisson
import issuer as issuers
import ldap_logins
import ldap_server
import slapd
from browser import OTHER_NAME
from proxy_recipes import Nodes
from sign_on import ACCESS, started

pytestmark = pytest.mark.long


class TlsNodes(Nodes):
    """They may connect to identity providers on this machine, and offer the command line."""

    def __init__(self):
        super().__init__(OTHER_NAME, 3)
        ldap_server.make_certificates(self.dir, f"DNS:{OTHER_NAME}", "DNS:localhost")

    def more_config(self):
        return f"{ldap_logins.EXTRA}cli_dir: {self.dir}\n"

    def page_url(self, node=1):
        return f"https://{self.host}:{self.ports[node - 1]}"

    def call(self, node, path, method="GET", body=None, *_, **__):
        if isinstance(body, dict):
            return self.through(self.ports[node - 1], path, method, json.dumps(body), kind="application/json")
        return super().call(node, path, method, body)


@pytest.fixture(name="nodes", scope="module")
def _nodes(binary):
    assert binary
    with contextlib.closing(TlsNodes()) as nodes:
        nodes.start()
        for repository in ("backend/api", "finance/ledger"):
            push_empty_index(nodes, repository)
        yield nodes


def push_empty_index(nodes, repository):
    kind = "application/vnd.oci.image.index.v1+json"
    body = json.dumps({"schemaVersion": 2, "mediaType": kind, "manifests": []})
    caisson.expect(nodes.through(nodes.ports[0], f"/v2/{repository}/manifests/1.0", "PUT", body, kind=kind), 201)


@pytest.fixture(name="directory", scope="module")
def _directory(nodes):
    with started(slapd.Slapd) as server:
        ldap_logins.put_directory(nodes, "corp", server)
        ldap_logins.map_group(nodes, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull"], "backend/**")
        yield server


@pytest.fixture(name="issuer", scope="module")
def _issuer(nodes):
    with started(issuers.Issuer, [f"{nodes.page_url()}{ACCESS}/callback"]) as issuer:
        issuer.people["sam"] = {"preferred_username": "sam", "groups": ["accountants"]}
        issuer.save()
        settings = {"url": issuer.url, "client_id": issuer.client, "client_secret": issuer.secret}
        caisson.expect(nodes.call(1, "/api/v1/issuers/sso", "PUT", settings), 200)
        ldap_logins.map_group(nodes, "accountants", "sso", "accountants", ["pull"], "finance/**")
        yield issuer


@pytest.fixture(name="follow_link")
def _follow_link(nodes, open_browser):
    """follow_link(address): a browser without a session opens it. It accepts the certificate of the tests' CA."""
    def follow(address, node=1):
        page = open_browser("about:blank#")
        page.debug("Security.setIgnoreCertificateErrors", {"ignore": True})
        page.url = nodes.page_url(node) + "/"
        page.open(address)
        page.until("form[name=login]")
        return page
    return follow


def expect_only(page, allowed, denied):
    page.go("#/images?tab=all", "th", allowed)
    assert denied not in page.text("main") and "Users" not in page.text("#top nav")


@pytest.mark.usefixtures("directory")
def test_a_person_of_the_directory_follows_a_link(follow_link):
    page = follow_link("#/repository/backend/api", node=2)
    page.driver.switch_to.active_element.send_keys("alice", Keys.TAB, "not her password", Keys.ENTER)
    page.until("form[name=login] .refusal", "password")
    assert not page.driver.get_cookies()
    page.driver.switch_to.active_element.send_keys(ldap_logins.ALICE[1], Keys.ENTER)
    page.until("h1", "api")
    assert page.script("return location.hash") == "#/repository/backend/api"
    cookie, = page.driver.get_cookies()
    assert cookie["secure"] and cookie["httpOnly"], cookie
    expect_only(page, "backend/api", "finance/ledger")  # Her group backend is in the group developers.
    page.go("#/account", "main", "developers")
    page.press("#top button", "Log out")
    page.until("form[name=login]")
    assert not page.driver.get_cookies()


def test_the_page_follows_the_directory(follow_link, directory):
    person = ldap_logins.add_developer(directory, "arthur")
    entry = f"uid=arthur,{slapd.PEOPLE}"
    page = follow_link("#/images?tab=all").log_in(person)
    page.until("th", "backend/api")
    directory.change(f"dn: cn=developers,{slapd.GROUPS}\nchangetype: modify\ndelete: member\nmember: {entry}\n")

    def is_denied():
        page.go("#/images?tab=all")
        return "backend/api" not in page.text("main")

    caisson.wait_until(is_denied, 20, "the permission of the group is gone")
    directory.change(f"dn: {entry}\nchangetype: delete\n")
    page.until("form[name=login]", seconds=40)
    assert "arthur" not in page.text("body")


def test_a_directory_that_is_down_is_not_a_wrong_password(follow_link, directory):
    page = follow_link("#/images")
    directory.stop()
    try:
        page.driver.switch_to.active_element.send_keys("bob", Keys.TAB, "bob-secret", Keys.ENTER)
        page.until("form[name=login] .refusal", "directory", 20)
    finally:
        directory.start()


def sign_on(page, person):
    page.press("a", "Log in with sso")
    page.fill("login", person, "form")
    page.fill("password", "any password", "form")
    page.press("button", "Sign-in")
    page.press("button", "Continue")


@pytest.mark.usefixtures("issuer")
def test_a_link_survives_single_sign_on(follow_link):
    page = follow_link("#/repository/finance/ledger")
    sign_on(page, "sam")
    page.until("h1", "ledger")
    page.until("#top .who", "sam")
    assert page.script("return location.hash") == "#/repository/finance/ledger"
    assert all(cookie["secure"] and cookie["httpOnly"] for cookie in page.driver.get_cookies())
    expect_only(page, "finance/ledger", "backend/api")
    page.go("#/audit", "td", "sam logged in to the web UI; method: sso")
    page.press("#top button", "Log out")
    page.until("form[name=login]")


@pytest.mark.usefixtures("issuer")
def test_a_link_survives_a_cancelled_sign_on(follow_link):
    page = follow_link("#/repository/finance/ledger")
    page.press("a", "Log in with sso")
    page.press("a", "Cancel")
    page.press("a", "Cancel")  # The first may have been a refusal of the refresh token, so the node asks without it.
    page.until("form[name=login]")
    page.until("#notice.bad", "sso")
    sign_on(page, "sam")
    page.until("h1", "ledger")
    assert not page.text("#notice")


def test_the_command_line_is_installed_and_logs_in_as_printed(nodes, follow_link, tmp_path):
    """Programs cannot resolve the name that the browser uses, so they get the other one of the certificate."""
    for architecture in ("amd64", "arm64"):
        (nodes.dir / f"caisson-linux-{architecture}").write_text(f'#!/bin/sh\nexec {caisson.BINARY} "$@"\n')
    page = follow_link("#/audit").log_in(nodes.admin)
    page.go("#/cli", "main", "export CURL_CA_BUNDLE and CAISSON_CA_FILE")
    script = " && ".join(page.texts(".copy code")).replace(OTHER_NAME, "localhost")
    script = script.replace("sudo ", "").replace("/usr/local/bin", str(tmp_path))
    done = subprocess.run(["sh", "-c", script], timeout=60, capture_output=True, text=True, check=False, env={
        "PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path), "TMPDIR": str(tmp_path),
        "CURL_CA_BUNDLE": str(nodes.ca), "CAISSON_CA_FILE": str(nodes.ca),
        "CAISSON_USER": nodes.admin[0], "CAISSON_PASSWORD": nodes.admin[1]})
    assert done.returncode == 0, done
    page.go("#/audit?account=admin", "td", "admin added the key admin@")
