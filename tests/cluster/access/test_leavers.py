"""Access ends when a person leaves a real issuer, and only then."""
import contextlib
import re

import pytest

import caisson
import issuer as issuers
import npm_tool
from command import admin_env
from sign_on import ACCESS, Place, log_in

pytestmark = pytest.mark.long


@contextlib.contextmanager
def open_place(**options):
    with contextlib.closing(caisson.Cluster(nodes=1, extra="access_networks: [127.0.0.0/8]\n")) as cluster:
        try:
            made = issuers.Issuer([cluster.url(1) + f"{ACCESS}/callback"], **options)
        except npm_tool.CannotRun as why:
            pytest.skip(str(why))
        with made as issuer:
            yield Place(cluster, issuer)


@pytest.fixture(name="place", scope="module")
def _place(binary):  # pylint: disable=unused-argument
    with open_place() as place:
        yield place


def configure(place, **more):
    issuer = place.issuer
    settings = {"url": issuer.url, "client_id": issuer.client, "client_secret": issuer.secret, **more}
    return place.cluster.call(1, "/api/v1/issuers/sso", "PUT", settings)


def enter(place, name):
    """Logs in; returns the session."""
    return place.session(log_in(place, name, {"groups": ["backend"]}))


def change(place, name, **claims):
    place.issuer.people[name] = {"preferred_username": name, **claims}
    place.issuer.save()


def groups(place, session):
    """None: the session has ended."""
    answer = place.cluster.call(1, "/api/v1/session", headers=session, auth=None)
    return answer.json()["groups"] if answer.status == 200 else None


def wait_for_failure(place, kind):
    def count():
        failures = place.cluster.call(1, f"{ACCESS}/failures").json()["failures"]
        return sum(failure["count"] for failure in failures if failure["kind"] == kind)

    before = count()
    caisson.wait_until(lambda: count() > before, 120, f"a failure of the kind {kind}")


def test_only_a_refusal_ends_access(place, run):
    cluster = place.cluster
    assert configure(place, recheck="1s").status == 200
    session = enter(place, "lea")
    made = cluster.call(1, f"{ACCESS}/keys", "POST", {"name": "laptop"}, auth=None,
                        headers={**session, "Sec-Fetch-Site": "same-origin"})
    key = ("lea", made.json()["password"])

    assert configure(place, recheck="1s", client_secret="a wrong secret").status == 200
    wait_for_failure(place, "setup")
    place.issuer.set_trouble("down")
    wait_for_failure(place, "silent")
    assert groups(place, session) == ["sso-backend"] and cluster.call(1, "/v2/", auth=key).status == 200
    assert configure(place, recheck="1s").status == 200
    place.issuer.set_trouble(None)

    change(place, "lea", groups=[])
    caisson.wait_until(lambda: groups(place, session) == [], 120, "the end of the group")
    change(place, "lea", has_left=True)  # The issuer has replaced the token of the login by now.
    caisson.wait_until(lambda: groups(place, session) is None, 120, "the end of the session")
    refused = cluster.call(1, "/v2/", auth=key)
    assert refused.status == 401 and "disabled" in refused.error()[1], refused
    assert re.search(r"lea +nothing \(disabled\)", run("user", "list", env=admin_env(cluster, 1)).stdout)
    assert re.search(r"lea@laptop .* no  ", run("key", "list", env=admin_env(cluster, 1)).stdout)
    assert groups(place, enter(place, "lea")) == ["sso-backend"], "a login restores the account"
    assert re.search(r"lea@laptop .* yes  ", run("key", "list", env=admin_env(cluster, 1)).stdout)

    told = cluster.log(1) + "".join(run(*command, env=admin_env(cluster, 1)).stdout
                                    for command in (("audit", "list", "-o", "json"), ("config", "export")))
    tokens = place.issuer.refresh_tokens()
    assert "link.changed" in told and len(tokens) > 2 and not any(token in told for token in tokens)
    assert cluster.call(1, "/api/v1/users/lea", "DELETE").status in (200, 204)


def test_a_lost_rotation_is_not_taken_for_leaving(place):
    assert configure(place, recheck="1s").status == 200
    session = enter(place, "lou")
    place.issuer.set_trouble("loses answers")
    wait_for_failure(place, "silent")
    place.issuer.set_trouble(None)
    caisson.wait_until(lambda: "lou must log in again within a day" in place.cluster.log(1), 120, "the refusal")
    assert groups(place, session) == ["sso-backend"]


def test_a_wrong_name_claim_takes_no_groups(place):
    assert configure(place, recheck="1s").status == 200
    session = enter(place, "liv")
    change(place, "liv", groups=[])
    caisson.wait_until(lambda: groups(place, session) == [], 120, "the end of the group")
    assert configure(place, recheck="1s", name_claim="mistyped").status == 200
    change(place, "liv", groups=["backend"])
    caisson.wait_until(lambda: groups(place, session) == ["sso-backend"], 120, "the group")


def test_a_failing_userinfo_endpoint_takes_no_groups(binary):  # pylint: disable=unused-argument
    with open_place(thin=True) as place:
        assert configure(place, recheck="1s").status == 200
        session = enter(place, "len")
        place.issuer.set_trouble("no userinfo")
        wait_for_failure(place, "silent")
        assert groups(place, session) == ["sso-backend"]
        change(place, "len", groups=[])
        place.issuer.set_trouble(None)
        caisson.wait_until(lambda: groups(place, session) == [], 120, "the end of the group")


def test_while_the_issuer_is_down_access_lapses(place):
    assert configure(place).status == 200
    assert "offline_access" in place.start()[0]
    assert place.cluster.call(1, "/api/v1/users/lee", "PUT", {"password": "long enough"}).status in (200, 201)
    assert place.cluster.call(1, "/api/v1/users/lee/sources/sso", "PUT", {}).status in (200, 201, 204)
    sessions = [enter(place, name) for name in ("lin", "lee")]
    place.issuer.set_trouble("down")
    assert configure(place, lapse="2s").status == 400, "it would lapse between two rechecks"
    assert configure(place, recheck="1s", lapse="2s").status == 200
    caisson.wait_until(lambda: [groups(place, session) for session in sessions] == [None, []], 120,
                       "the end of one account, and of the groups of the one with a password")
    place.issuer.set_trouble(None)
