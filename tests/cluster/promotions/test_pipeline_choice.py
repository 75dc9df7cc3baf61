"""Without --pipeline, another team's pipeline does not change what a command does."""
import datetime
import json

import pytest

import caisson
import command
from migration import apply

TEAMS = ("shop", "base", "open", "pay")


@pytest.fixture(scope="module")
def company(binary):
    """Everybody may pull the stage prod of the team `open`."""
    cluster = caisson.Cluster()
    apply(cluster, *({"kind": "pipeline", "name": team, "stages": [
        {"name": stage, "repositories": f"{stage}/{team}/*"} for stage in ("dev", "prod")]} for team in TEAMS))
    for team in TEAMS:
        cluster.push_image(1, f"dev/{team}/{team}-app", "1.0.0", team)
        command.run(cluster, "promote", f"dev/{team}/{team}-app:1.0.0", "--wait", "30s")
    command.run(cluster, "access", "grant", "anonymous", "pull:prod/open/**")
    yield cluster
    cluster.close()


def robot(cluster, name, *options):
    made = command.run(cluster, "robot", "create", name, "--person", "admin", *options, "-q")
    return name, made.split()[0]


def pinned(cluster, auth, *options):
    lockfile = command.run(cluster, "stage", "lockfile", "prod", *options, auth=auth)
    return [one["name"] for one in json.loads(lockfile)["images"]]


def test_a_public_stage_does_not_count(company):
    job = robot(company, "deploy", "--grant=pull:prod/shop/**", "--grant=lease:**")
    assert pinned(company, job) == ["shop-app"]
    assert pinned(company, job, "--pipeline", "open") == ["open-app"]
    shown = command.run(company, "stage", "show", "prod", auth=job)
    assert "shop-app" in shown and "open-app" not in shown and "--pipeline" in shown
    assert pinned(company, robot(company, "visitor", "--grant=pull:elsewhere")) == ["open-app"]


def test_base_images_do_not_count(company):
    job = robot(company, "release", "--grant=pull,push:dev/shop/**", "--grant=admin:prod/shop/**",
                "--grant=pull:*/base/**")
    assert pinned(company, job) == ["shop-app"]
    company.push_image(1, "dev/shop/shop-app", "1.1.0", "newer")
    command.run(company, "promote", "--all-from", "dev", "--wait", "30s", auth=job)
    assert company.call(1, "/v2/prod/shop/shop-app/manifests/1.1.0").status == 200
    command.run(company, "stage", "freeze", "prod", "--reason", "holidays", auth=job)
    assert [one["pipeline"] for one in company.call(1, "/api/v1/holds").json()["holds"]] == ["shop"]
    command.run(company, "stage", "unfreeze", "prod", auth=job)


def test_a_job_that_only_pulls_is_known_by_its_owner(company):
    job = robot(company, "owned", "--grant=pull:prod/shop/**", "--owner", "*/shop/**")
    apply(company, {"kind": "group", "name": "base-users", "members": ["owned"], "grants": ["pull:prod/base/**"]})
    assert pinned(company, job, "--pipeline", "base") == ["base-app"]
    assert pinned(company, job) == ["shop-app"]


def test_a_pipeline_whose_stage_is_closed_to_the_job_is_not_read(company):
    job = robot(company, "helper", "--grant=pull:prod/shop/**", "--grant=pull,push:dev/pay/**")
    assert pinned(company, job) == ["shop-app"]


def test_equal_rights_are_not_guessed(company):
    job = robot(company, "both", "--grant=pull:prod/shop/**", "--grant=pull:prod/pay/**")
    assert "--pipeline: pay, shop" in command.run(company, "stage", "lockfile", "prod", auth=job, code=64)


def test_another_teams_exception_does_not_count(company):
    until = str(datetime.date.today() + datetime.timedelta(days=7))
    for team in ("shop", "base"):
        command.run(company, "exception", "create", "CVE-2026-1111", "--repositories", f"prod/{team}/**",
                    "--until", until, "--reason", f"accepted by {team}", "--owner", f"*/{team}/**")
    job = robot(company, "lead", "--grant=admin:*/shop/**", "--grant=pull:prod/base/**")
    assert "accepted by shop" in command.run(company, "exception", "show", "CVE-2026-1111", auth=job)
