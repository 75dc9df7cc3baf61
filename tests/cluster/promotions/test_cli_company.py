"""The command line of a company with three pipelines. A terminal shows what is current or changes, and a pipe gets
everything. Commands that only read need no --pipeline."""
import json
import subprocess

import pytest

import caisson
import command
from accounts import new_user
from pipelines import PROMOTIONS, put_pipeline, stages
from scan_worker import ScanWorker
from terminal import Terminal
from three_teams import REVIEW, SERVICES, Company

MORE = "caisson: only the first 30 rows are shown: to see all, add -o wide"


@pytest.fixture(scope="module", name="company")
def _company():
    """Every service has had two releases. Tests must not change this registry."""
    cluster = caisson.Cluster(nodes=1)
    company = Company(cluster)
    company.waiting = {}
    for name in SERVICES:
        for version in ("1.0.0", "1.1.0"):
            company.release(name, version)
    company.waiting["shop"] = company.request("shop", "1.2.0", ["mail", "web"])
    company.waiting["billing"] = company.request("billing", "1.2.0", ["web"])
    company.piped("stage", "freeze", "prod", "--pipeline", "billing", "--reason", "year end")
    company.build("shop", "1.3.0", ["cart"])
    for number in range(31):
        company.build("data", f"2.0.{number}")
        company.promote("data", "dev", "test")
    company.newcomer = new_user(cluster, "newcomer", ["pull"], "*/data/*", "*/shop/new")  # Sees no service of shop.
    company.outsider = new_user(cluster, "outsider", ["pull"], "*/data/*")
    yield company
    cluster.close()


def data(company, *words, auth=None):
    done = subprocess.run([caisson.BINARY, *words, "-o", "json"], env=command.environment(company.cluster, auth, 1),
                          capture_output=True, text=True, timeout=60, check=True)
    return json.loads(done.stdout)


def section(lines, title):
    """The rows of the table below a title."""
    rest = lines[lines.index(title) + 1:] + [""]
    return [line for line in rest[:rest.index("")] if not line.startswith(("PROMOTION ", "SERVICE "))]


# --- the board ----------------------------------------------------------------------------------------------------

def test_the_board_has_all_pipelines(company):
    lines = company.at_terminal("stage", "show", auth=company.alice)
    assert [row.split()[1:-3] for row in section(lines, "Waiting for you")] == [
        ["billing", "prod/billing/web:1.2.0", "freeze,", "review"],
        ["shop", "prod/shop/mail:1.2.0", "+1", "only", "your", "approval"]]
    assert "Blocked" not in lines, "it is among the tasks already"
    assert section(lines, "Pipeline billing") == [
        "prod is frozen by admin: year end", "web 1.2.0 1.2.0 1.1.0 -> 1.2.0 (frozen)", "invoices 1.1.0 1.1.0 1.1.0"]
    assert section(lines, "Pipeline data") == ["etl 2.0.30 2.0.30 1.1.0 (behind test)"]
    shop = section(lines, "Pipeline shop")
    assert shop[:4] == ["mail 1.2.0 1.2.0 1.1.0 -> 1.2.0 (0 of 1 approval)",
                        "web 1.2.0 1.2.0 1.1.0 -> 1.2.0 (0 of 1 approval)",
                        "api 1.1.0 1.1.0 1.1.0", "cart 1.3.0 1.1.0 (behind dev) 1.1.0"] and len(shop) == 15


def test_the_board_is_that_of_its_reader(company):
    lines = company.at_terminal("stage", "show")
    assert "Waiting for you" not in lines and [row.split()[1] for row in section(lines, "Blocked")] == ["billing"]
    assert company.at_terminal("stage", "show", auth=company.outsider) == [
        "Pipeline data", "SERVICE dev test prod", "etl 2.0.30 2.0.30 1.1.0 (behind test)"]
    board = data(company, "stage", "show", "--pipeline", "shop", auth=company.alice)
    assert [one["id"] for one in board["waiting_for_you"]] == [company.waiting["shop"]] and board["blocked"] == []
    assert [(one["pipeline"], len(one["services"])) for one in board["pipelines"]] == [("shop", 15)]
    company.piped("stage", "show", "--pipeline", "shop", auth=company.outsider, code=1)
    assert "no service" in company.piped("stage", "show", "--pipeline", "shop", auth=company.newcomer)
    company.piped("stage", "show", "--pipeline", "none", code=1)


def test_the_board_has_warnings_and_does_not_call_a_hidden_stage_empty(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    company.release("data", "1.0.0")
    put_pipeline(company.cluster, stages("data", [REVIEW, *(
        {"id": name, "type": "size", "maxImage": most, "mode": "warn"}
        for name, most in (("tiny", "1B"), ("large", "1GiB"), ("small", "2B")))]))
    company.request("data", "1.1.0")
    lines = company.at_terminal("stage", "show", auth=company.alice)
    assert "only your approval; warning from tiny, small" in section(lines, "Waiting for you")[0]
    assert lines[-1] == "etl 1.1.0 1.1.0 1.0.0 -> 1.1.0 (0 of 1 approval; warning from tiny, small)"
    lines = company.at_terminal("stage", "show", auth=new_user(company.cluster, "server", ["pull"], "prod/**"))
    assert lines[-1].startswith("etl (no permission) (no permission) 1.0.0")


def test_the_board_of_many_stages_and_services(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    document = stages("wide", [])
    document["stages"] += [{"name": f"r{number}", "repos": f"r{number}/wide/*", "write": "promotion-only",
                            "from": "test"} for number in range(13)]
    put_pipeline(company.cluster, document)
    for number in range(32):
        company.cluster.push_image(1, f"dev/wide/s{number:02}", "1.0", "any")
    lines = company.at_terminal("stage", "show")
    assert [word for line in lines if line.startswith("SERVICE") for word in line.split()[1:]] == [
        stage["name"] for stage in document["stages"]]
    assert lines[-1] == MORE and lines[-2].startswith("s29")
    assert company.piped("stage", "show").splitlines()[-1].startswith("s31")


# --- across pipelines ---------------------------------------------------------------------------------------------

@pytest.mark.parametrize("words, key", [
    ("stage show prod", "repositories"), ("stage history prod", "revisions"), ("candidate list", "candidates"),
    ("stage diff test prod", "differences"), ("stage diff test prod --services", "services"),
    ("image list --stage prod", "images")])
def test_a_list_has_the_items_of_every_pipeline(company, words, key):
    def sort(items):
        return sorted(items, key=lambda item: json.dumps(item, sort_keys=True))

    alone = {name: data(company, *words.split(), "--pipeline", name) for name in SERVICES}
    together = data(company, *words.split())
    assert all(one[key] and "pipelines" not in one for one in alone.values())
    assert sort(together[key]) == sort(item | {"pipeline": name} for name in alone for item in alone[name][key])
    assert together.get("pipeline") is None and [one["pipeline"] for one in together["pipelines"]] == list(SERVICES)
    own = data(company, *words.split(), auth=company.outsider)
    assert "pipelines" not in own and len(own[key]) == len(alone["data"][key])


def test_totals_are_added_up(company):
    document = data(company, "image", "list", "--stage", "prod")
    assert [one["totals"]["unknown"] for one in document["pipelines"]] == [2, 1, 15]
    assert document["totals"]["unknown"] == 18
    assert data(company, "stage", "diff", "test", "prod", "--services", auth=company.newcomer)["has_hidden"] is True


def test_a_pipeline_without_evidence_gates_does_not_seem_to_pass(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    for name in ("billing", "data"):
        company.release(name, "1.0.0")
    worker = ScanWorker(company.cluster, "**")
    failing = ("image", "list", "--stage", "prod", "--failing")
    assert "has no evidence gates" in company.piped(*failing, code=1)
    for name, other in (("billing", "data"), ("data", "billing")):
        put_pipeline(company.cluster, stages(name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}])
                     | {"keys": {"registry": {"scanner": worker.name}}})
        put_pipeline(company.cluster, stages(other, []))
        text = company.piped(*failing)
        assert f"prod/{name}/" in text and text.count("no evidence gates") == 1, text
        assert f"stage prod of {other} has no evidence gates" in text


def test_histories_are_merged_newest_first(company):
    lines = company.at_terminal("stage", "history", "prod", "-n", "3")
    assert [line.split()[:2] for line in lines if line[0].isdigit()] == [["2", "shop"], ["1", "shop"], ["2", "data"]]
    assert lines[-1] == "caisson: to see older revisions, use --pipeline or a larger -n"
    assert "older revisions" not in company.piped("stage", "history", "prod", "-n", "6")


def test_a_candidate_is_found_in_any_pipeline(company):
    for name in ("billing", "shop"):
        wanted = data(company, "candidate", "list", "--pipeline", name)["candidates"][0]["id"]
        for text in (wanted, wanted[7:19]):
            assert data(company, "candidate", "show", text)["id"] == wanted


@pytest.mark.parametrize("words", [
    "stage show prod --revision 1", "stage history prod --before 2", "stage diff test prod --repository web",
    "stage lockfile prod", "stage freeze prod --reason any"])
def test_some_things_belong_to_one_pipeline(company, words):
    assert "specify one with --pipeline: billing, data, shop" in company.piped(*words.split(), code=64)


# --- what is current ----------------------------------------------------------------------------------------------

def test_a_stage_shows_its_current_releases(company):
    lines = company.at_terminal("stage", "show", "prod")
    assert [line.split()[:4] for line in lines[1:19]] == [
        [f"prod/{name}/{service}", "1.1.0", "stable", "current"] for name in SERVICES for service in SERVICES[name]]
    assert lines[19:] == [*(f"stage prod of {name} is at revision 2 now" for name in SERVICES),
                          "caisson: to see 18 replaced or withdrawn releases too, add -o wide"]
    assert sum("replaced by 1.1.0" in line for line in company.at_terminal("stage", "show", "prod", "-o", "wide")) == 18
    assert company.piped("stage", "show", "prod").count("sha256:") == 3 * 18
    assert company.at_terminal("stage", "show", "prod", auth=company.outsider)[2:-1] == [
        "stage prod is at revision 2 now"]


def test_a_channel_on_a_withdrawn_release_stays_in_sight(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    for version, tags in (("1.0", []), ("1.1", []), ("0.9", ["--tag", "canary"])):
        company.build("data", version)
        company.piped("promote", f"dev/data/etl:{version}", "--tag", version, *tags, "--wait", "1m")
    company.piped("rollback", "test/data/etl", "--to-revision", "1", "--wait", "1m")
    lines = company.at_terminal("stage", "show", "test")
    assert [line.split()[1:4] for line in lines[1:3]] == [["0.9", "canary", "withdrawn"], ["1.0", "-", "current"]]
    assert "to see 1 replaced or withdrawn release too" in lines[-1]


def test_open_promotions_come_before_newer_ones(company):
    lines = company.at_terminal("promotion", "list")
    assert [line.split()[1] for line in lines[1:4]] == [
        "prod/billing/web:1.2.0", "prod/shop/mail:1.2.0", "test/data/etl:2.0.30"]
    assert len(lines) == 32 and lines[-1] == MORE
    assert "etl:2.0.30" in company.at_terminal("promotion", "list", "--limit", "1")[1]
    assert company.piped("promotion", "list").splitlines()[1].split()[1:3] == ["test/billing/invoices:1.0.0", "+1"]


@pytest.mark.parametrize("words, newest", [
    ("tag list dev/data/etl", "2.0.30"), ("image list dev/data/etl", "2.0.30"), ("candidate list", "dev/data/etl"),
    ("tag history test/data/etl:stable", "created"), ("audit list", "outsider"), ("event list", "outsider")])
def test_a_long_list_begins_with_the_newest(company, words, newest):
    lines = company.at_terminal(*words.split())
    assert newest in lines[1] and lines[-1] == MORE, lines
    everything = company.at_terminal(*words.split(), "-o", "wide")
    assert MORE not in everything and len(everything) == len(company.piped(*words.split()).splitlines()) > 32


@pytest.mark.parametrize("words", ["tag list dev/data/etl", "audit list", "promotion list"])
def test_a_limit_replaces_that_of_the_terminal(company, words):
    lines = company.at_terminal(*words.split(), "--limit", "32")
    assert len(lines) == 33 and MORE not in lines


# --- what changes -------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("words", ["promotion show", "approve --dry-run"])
def test_a_release_of_15_services_shows_its_two_changes(company, words):
    words = [*words.split(), company.waiting["shop"]]
    lines = company.at_terminal(*words, auth=company.alice)
    assert "13 unchanged images are not shown: to see all, add -o wide" in lines
    assert [line for line in lines if line.endswith("upgrade")] == [
        "mail 1.1.0 1.2.0 upgrade", "web 1.1.0 1.2.0 upgrade"]
    assert "prod/shop/web stable: 1.1.0 -> 1.2.0" in lines and "cart" not in " ".join(lines)
    assert "prod/shop/cart" in " ".join(company.at_terminal(*words, "-o", "wide", auth=company.alice))
    assert "prod/shop/cart" in company.piped(*words, auth=company.alice)


@pytest.mark.parametrize("returning, staying", [("invoices", "web"), ("web", "invoices")])
def test_a_release_that_returns_is_a_change_although_no_tag_moves(fresh_cluster, returning, staying):
    company = Company(fresh_cluster(nodes=1))
    put_pipeline(company.cluster, {**stages("billing", [REVIEW]), "forwardOnly": False})
    company.build("billing", "1.0.0")
    both = [f"dev/billing/{name}:1.0.0" for name in SERVICES["billing"]]
    company.piped("promote", *both, "--wait", "1m")
    company.build("billing", "1.1.0", [returning])
    company.piped("promote", f"dev/billing/{returning}:1.1.0", "--wait", "1m")
    company.piped("rollback", f"test/billing/{returning}:1.1.0", "--wait", "1m", "--yes")
    again = ["promote", f"dev/billing/{returning}:1.1.0", f"dev/billing/{staying}:1.0.0", "--dry-run"]
    assert [item["target"] for item in data(company, *again)["items"] if item.get("is_unchanged")] == [
        f"test/billing/{staying}"]
    stranger = new_user(company.cluster, "stranger", ["pull", "push"], "dev/**")
    seen = data(company, *again, auth=stranger)
    assert [item.get("is_unchanged") for item in seen["items"]] == [None, None]
    assert (len(data(company, *again)["releases"]), seen["releases"]) == (2, [])


def test_a_new_tag_is_a_change_and_a_single_image_is_never_left_out(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    company.release("billing", "1.0.0")

    def unchanged(**tags):
        items = [{"repo": f"test/billing/{name}", "tag": "1.0.0", "tags": its} for name, its in tags.items()]
        plan = company.cluster.call(1, PROMOTIONS, "POST", {
            "pipeline": "billing", "to": "prod", "items": items, "dry_run": True}).json()
        return [item["target"] for item in plan["items"] if item.get("is_unchanged")]

    for new in ("0-first", "z-last"):
        assert unchanged(invoices=["stable"], web=sorted(["stable", new])) == ["prod/billing/invoices"]
    company.build("billing", "1.0.0", ["alone"])
    company.piped("promote", "dev/billing/alone:1.0.0", "--wait", "1m")
    assert "is_unchanged" not in data(company, "promote", "dev/billing/alone:1.0.0", "--dry-run")["items"][0]


def test_a_revision_counts_its_unchanged_tags(company):
    words = ("stage", "history", "test", "--pipeline", "shop", "-n", "1")
    text = " ".join(company.at_terminal(*words))
    assert "test/shop/mail:stable=1.2.0" in text and "(26 unchanged)" in text and "cart" not in text
    assert "test/shop/cart:1.1.0" in company.piped(*words)


def test_a_command_that_changed_nothing_says_only_that(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    company.release("data", "1.0.0")
    released, waiting = company.release("data", "1.1.0"), company.request("billing", "1.0.0")
    for words, auth in ((["promote", "dev/data/etl:1.1.0", "--tag", "1.1.0", "--tag", "stable"], None),
                        (["approve", released], company.alice), (["promotion", "cancel", waiting], None),
                        (["rollback", "test/data/etl", "--to-revision", "1", "--wait", "1m", "--yes"], None)):
        company.piped(*words, auth=auth)
        lines = company.at_terminal(*words, auth=auth)
        assert len(lines) == 1 and "nothing" in lines[0], lines


def test_linked_stages_that_have_the_release_get_one_sentence_each(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    document = stages("data", [REVIEW])
    document["stages"].append(document["stages"][2] | {"name": "us", "repos": "us/data/*"})
    put_pipeline(company.cluster, document)
    company.release("data", "1.0.0")
    both = ["promote", "test/data/etl:1.0.0", "--to", "prod,us"]
    lines = company.at_terminal(*both, code=3)
    assert "nothing changed: stage prod" in lines[0] and not [line for line in lines if "prod/data" in line], lines
    company.build("data", "1.1.0")
    company.promote("data", "dev", "test")
    both[1] = "test/data/etl:1.1.0"
    ids = company.piped(*both, "-q", code=3).split()
    company.piped("approve", ids[0], auth=company.alice)
    company.piped(*both, "--wait", "1m")
    assert [line.split(":")[1] for line in company.at_terminal(*both)] == [" nothing changed"] * 2
    assert len(company.at_terminal("approve", ids[0], auth=company.alice)) == 1


def test_a_history_keeps_its_images_at_a_narrow_terminal(company):
    with Terminal("stage", "history", "prod", env=command.environment(company.cluster, node=1), columns=50) as terminal:
        assert "prod/shop/api:1.1.0" in terminal.wait()


def test_nothing_has_taken_the_place_of_an_open_promotion(fresh_cluster):
    company = Company(fresh_cluster(nodes=1))
    earlier = company.request("data", "1.0.0")
    company.request("data", "1.1.0")
    with Terminal("approve", "test/data/etl:1.1.0", env=command.environment(company.cluster, company.alice, 1)) as one:
        text = one.expect("[y/N]")
    assert f"The earlier promotion {earlier} " in text and "taken the place" not in text
