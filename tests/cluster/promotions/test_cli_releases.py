"""Promotions, stages, holds and checks at the command line: it takes the names that it prints, and asks for
--pipeline and --to only where there is a choice."""
import json
import os
import re
import uuid

import pytest

from accounts import new_user
from api import put_json
from pipelines import new_approver
from terminal import Terminal


class Shop:
    """A pipeline whose stages have names that no other has."""

    def __init__(self, cluster, run, gates=(), more=()):
        self.cluster, self.run, self.name = cluster, run, "p" + uuid.uuid4().hex[:6]
        self.dev, self.prod = "dev" + self.name, "prod" + self.name
        self.env = {**os.environ, "CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0],
                    "CAISSON_PASSWORD": cluster.admin[1]}
        stages = [{"name": self.dev, "repos": f"{self.dev}/*", "write": "open"}]
        stages += [{"name": name, "repos": f"{name}/*", "write": "promotion-only", "from": self.dev,
                    "gates": list(gates)} for name in (self.prod, *(one + self.name for one in more))]
        answer = put_json(cluster, 1, f"/api/v1/pipelines/{self.name}", {"pipeline": self.name, "stages": stages})
        assert answer.status == 200, answer

    def __call__(self, *words, code=0, user=None):
        login = {"CAISSON_USER": user[0], "CAISSON_PASSWORD": user[1]} if user else {}
        done = self.run(*words, env={**self.env, **login})
        assert done.returncode == code, done
        return done

    def json(self, *words, **how):
        return json.loads(self(*words, "-o", "json", **how).stdout)

    def push(self, image, tag):
        return self.cluster.push_image(1, f"{self.dev}/{image}", tag, self.name + image + tag)

    def release(self, image, tag):
        digest = self.push(image, tag)
        self("promote", f"{self.dev}/{image}:{tag}", "--tag", tag, "--tag", "stable", "--wait", "5m")
        return digest

    def stable(self):
        return {one["repository"].split("/")[1]: one["digest"]
                for one in self.json("stage", "lockfile", self.prod, "--tag", "stable")["images"]}

    def at_terminal(self, *words):
        """The lines that a terminal of 80 columns shows."""
        with Terminal(*words, env=self.env) as terminal:
            return terminal.wait().splitlines()


@pytest.fixture
def new_shop(cluster, run):
    return lambda **how: Shop(cluster, run, **how)


def test_a_release_needs_no_id_and_no_digest(cluster, new_shop):
    shop = new_shop(gates=[{"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": cluster.admin[0]}]},
                           {"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    ann = new_approver(cluster, "ann" + shop.name, f"*{shop.name}/**")
    digest, image = shop.push("web", "1.0"), f"{shop.dev}/web:1.0"
    assert "no open promotion" in shop("approve", image, code=1, user=ann).stderr
    asked = shop("promotion", "create", image, "--tag", "stable", "-q", code=3).stdout.strip()
    assert re.fullmatch("[0-9A-Z]{26}", asked)
    for name in (image, f"{shop.prod}/web:stable", digest[7:19], asked[:14]):
        shown = shop("why", name, code=3).stdout
        assert asked in shown and shown.count("has not been reported yet") == 1, shown
        assert shown.endswith("waits for e2e, 4eyes\n"), shown

    lines = shop.at_terminal("promotion", "list", "--pipeline", shop.name)
    assert max(map(len, lines)) <= 80 and asked[:14] in " ".join(lines).split(), lines
    assert lines[0].split() == ["PROMOTION", "IMAGE", "STATE", "AGE"] and "4eyes)" in "".join(lines), lines
    assert shop.at_terminal("promotion", "show", asked)[0].split() == ["Promotion:", asked]
    lines = shop.at_terminal("audit", "list", "--object", asked)
    assert max(map(len, lines)) <= 80, lines
    assert f"requested that web 1.0 enter {shop.prod}" in lines[1], lines
    row = shop("promotion", "list", "--pipeline", shop.name).stdout.splitlines()[1]
    assert re.match(rf"{asked} +{shop.prod}/web:1.0 +\w+ +.* e2e, 4eyes", row), row

    with Terminal("promote", image, "--tag", "other", "--wait", "5m", env=shop.env, columns=40) as terminal:
        terminal.expect("waiting for")
        shop("promotion", "cancel", f"{shop.prod}/web:other")
        assert "waiting for" not in terminal.wait(2) and max(map(len, terminal.progress)) <= 40, terminal.text

    report = ("check", "create", image, "--context", "e2e", "--state", "success")
    shop(*report, "--dry-run")
    assert shop("check", "list", image, "-q").stdout == ""
    shop(*report[:-1], "failure")
    assert shop("why", image, code=2).stdout.endswith("blocked: it still needs to pass e2e, 4eyes\n")
    shop(*report, "--for", "1h")
    assert shop("check", "list", digest[:19], "-q").stdout == "e2e\n"
    shop("approve", image, "--dry-run", code=2)
    shop("promotion", "cancel", image, "--reason", "x" * 5000, "--dry-run", code=64)
    shop("promotion", "cancel", image, "--dry-run")
    assert "which would commit the promotion" in shop("promotion", "approve", image, "--dry-run", user=ann).stdout
    assert shop.json("promotion", "show", image)["approvals"] == []
    shop("promotion", "approve", image, "--reason", "read it", user=ann)
    assert cluster.call(1, f"/api/v1/promotions/{asked}?wait=60").json()["approvals"][0]["comment"] == "read it"
    assert "committed as revision 1" in shop("why", f"{shop.prod}/web:stable").stdout
    assert "cancelled" in shop("why", image, code=2).stdout
    assert "payload" in shop.json("promotion", "receipt", asked[:14])


def test_a_pipe_gets_the_sentences_of_a_terminal(cluster, new_shop):
    shop = new_shop(gates=[{"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": cluster.admin[0]}]},
                           {"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    shop.push("web", "1.0")
    cluster.wait_copies()  # A sentence counts them.
    cluster.wait_same_state()
    promote = ("promote", f"{shop.dev}/web:1.0", "--tag", "1.0", "--tag", "stable")
    asked = shop(*promote, "-q", code=3).stdout.strip()
    hold = shop("stage", "freeze", shop.prod, "--reason", "audit", "-q").stdout.strip()

    def sentences(text):
        """Tables have other headings at a terminal, and stderr has a prefix."""
        lines = (" ".join(line.removeprefix("caisson: ").split()) for line in text.splitlines())
        return sorted(line for line in lines if not line.isupper())

    for words, sentence in (((*promote, "--dry-run"), "stable: absent -> 1.0"),
                            (("promotion", "show", asked), "has not been reported yet"),
                            (("why", asked), "the requester admin cannot approve"),
                            (("stage", "unfreeze", shop.prod, "--dry-run"), f"freeze {hold} would be lifted")):
        piped = shop.run(*words, env=shop.env)
        with Terminal(*words, "-o", "wide", env=shop.env, columns=200) as terminal:
            shown = terminal.wait(piped.returncode)
        assert sentence in shown and sentences(piped.stdout + piped.stderr) == sentences(shown), words
    shop("stage", "unfreeze", shop.prod)
    assert shop("why", asked, code=3).stdout.startswith(f"{asked} is waiting for approval\n")
    shop("promotion", "cancel", asked)


def test_a_terminal_shows_only_what_moves_and_what_is_missing(cluster, new_shop):
    shop = new_shop(gates=[{"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": cluster.admin[0]}]},
                           {"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    ann = new_approver(cluster, "ann" + shop.name, f"*{shop.name}/**")
    digest, image = shop.push("web", "1.0"), f"{shop.dev}/web:1.0"
    shop("check", "create", image, "--context", "e2e", "--state", "success")
    move = f"{shop.prod}/web 1.0: absent -> {digest[:19]}"

    def shown(*words, code=0, env=shop.env):
        with Terminal(*words, env=env, columns=200) as terminal:
            return terminal.wait(code).splitlines()

    def gates(lines):
        return [found[1] for line in lines if (found := re.match(r"(\S+) +(pass|pending) ", line))]

    assert gates(shown("promote", image, "--dry-run", code=3)) == ["e2e", "4eyes"]
    lines = shown("promote", image, code=3)
    asked = shop.json("promotion", "show", image)
    assert lines[:2] == [f"promotion {asked['id']} from {shop.dev} to {shop.prod}", move] and len(lines) <= 8, lines
    assert gates(lines) == ["4eyes"] and lines[-2].startswith("-> 4eyes: ") and lines[-1] == "waits for 4eyes", lines
    whole = shown("promotion", "show", image)
    assert gates(whole) == ["tags", "replicated", "e2e", "4eyes"] and f"plan {asked['plan_hash']}" in whole, whole
    assert "ADDS" in " ".join(shown("promotion", "show", image, "-o", "wide"))
    lines = shown("approve", image, env={**shop.env, "CAISSON_USER": ann[0], "CAISSON_PASSWORD": ann[1]})
    assert lines[0] == move and asked["plan_hash"] not in " ".join(lines), lines
    assert ["SERVICE", "WAS", "BECOMES", "CHANGE"] in [line.split() for line in lines], lines


def test_a_set_names_each_service_once_with_all_that_it_lacks(cluster, new_shop):
    checks = [{"name": name, "reporter": cluster.admin[0]} for name in ("e2e", "load")]
    shop = new_shop(gates=[{"id": "tests", "type": "status", "contexts": checks},
                           {"id": "size", "type": "size", "maxImage": "1GiB"},
                           {"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    reports = {"api": {"e2e": "success", "load": "success"}, "cart": {"e2e": "success"}, "mail": {},
               "till": {"load": "failure"}, "web": {"load": "success"}}
    lacks = {"api": [], "cart": ["load"], "mail": ["e2e", "load"], "till": ["e2e", "load"], "web": ["e2e"]}
    for service, states in reports.items():
        shop.push(service, "1.0")
        for check, state in states.items():
            shop("check", "create", f"{shop.dev}/{service}:1.0", "--context", check, "--state", state)
    words = ["promote", *(f"{shop.dev}/{service}:1.0" for service in reports), "--tag", "1.0", "--tag", "stable"]
    outputs = [shop(*words, "--dry-run", code=2).stdout, shop(*words, code=2).stdout]
    with Terminal(*words, env=shop.env) as terminal:
        outputs.append(terminal.wait(2))
    for text in outputs:
        assert [text.count(f"/{service}") for service in reports] == [1] * 5, text
        blocks = dict(re.findall(rf"^{shop.prod}/(\w+).*\n((?:  .*\n)+)", text, re.M))
        assert {service: re.findall(r"check (\w+)", block) for service, block in blocks.items()} == lacks, text
        assert all("stable: absent -> 1.0" in block for block in blocks.values()) and "-> 4eyes: " in text, text
    asked = shop.json(*words, code=2)
    assert f"caisson why {asked['id']}" in outputs[1]
    assert shop("why", asked["id"], code=2).stdout.count("--context") == 5
    assert "BECOMES" in shop(*words, "-o", "wide", code=2).stdout

    # Whoever sees only some of the images learns nothing about the others.
    reader = new_user(cluster, "reader" + shop.name, ["pull"], f"{shop.dev}/web")
    seen = cluster.call(1, f"/api/v1/promotions/{asked['id']}", auth=reader)
    assert seen.status == 200 and b"/web" in seen.body and b"/till" not in seen.body, seen
    shop("promotion", "cancel", asked["id"])


def test_a_repeated_request_follows_the_open_promotion(cluster, new_shop):
    shop = new_shop(gates=[{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    ann = new_approver(cluster, "ann" + shop.name, f"{shop.prod}/*")

    def request_twice(*words):
        first, second = (shop(*words, "-q", "--yes", *wait, code=3) for wait in ([], ["--wait", "100ms"]))
        assert second.stdout == first.stdout and f"promotion {first.stdout.strip()} is still open" in second.stderr
        return first.stdout.strip()

    for version in ("1.0", "1.1"):
        shop.push("web", version)
        request_twice("promote", f"{shop.dev}/web:{version}", "--tag", version, "--tag", "stable")
        shop("approve", f"{shop.prod}/web:{version}", "--yes", user=ann)
    shop("promotion", "cancel", request_twice("rollback", f"{shop.prod}/web"))


@pytest.mark.parametrize("difference, is_twin", [(["--tag", "b"], False), (["--reason", "CHG-2"], True)])
def test_a_different_request_opens_another_promotion(new_shop, difference, is_twin):
    shop = new_shop(gates=[{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    shop.push("web", "1.0")
    first, second = (shop("promote", f"{shop.dev}/web:1.0", "-q", *more, code=3) for more in ([], difference))
    assert second.stdout != first.stdout
    assert (f"already open: {first.stdout.strip()}" in second.stderr) == is_twin
    for one in (first, second):
        shop("promotion", "cancel", one.stdout.strip())


def test_a_release_file_takes_one_value_for_a_list(new_shop, tmp_path):
    shop, path = new_shop(), tmp_path / "release.yaml"
    shop.push("web", "1.0")
    item = f"{{repo: {shop.dev}/web, tag: '1.0', tags: v1, channels: stable}}"
    for images, tags in ((f"{shop.dev}/web:1.0", ["1.0"]), (f"[{item}]", ["1.0", "stable", "v1"])):
        path.write_text(f"images: {images}")
        assert sorted(tag["name"] for tag in shop.json("promote", "-f", path, "--dry-run")["items"][0]["tags"]) == tags
    path.write_text(f"pipeline: SHOP\nimages: [{item}]")
    assert '"pipeline" must be a name of' in shop("promote", "-f", path, "--to", shop.prod, code=64).stderr


def test_a_choice_is_listed_and_never_guessed(cluster, new_shop):
    shop = new_shop(gates=[{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}], more=["edge"])
    shop.push("web", "1.0")
    image, edge = f"{shop.dev}/web:1.0", "edge" + shop.name
    assert f"--to: {shop.prod}, {edge}" in shop("promote", image, code=64).stderr
    ids = [shop("promote", image, "--to", to, "-q", code=3).stdout.strip() for to in (shop.prod, edge)]
    several = shop("promotion", "cancel", image, code=64).stderr
    assert all(one in several for one in ids), several
    assert "several promotions" in shop("why", os.path.commonprefix(ids), code=64).stderr
    # A prefix counts only among those that the caller may see.
    edgar = new_approver(cluster, "edgar" + shop.name, f"{edge}/**")
    assert "there is no promotion" in shop("why", ids[0][:14], code=1, user=edgar).stderr
    for one in ids:
        assert shop("promotion", "cancel", one[:14], "-q").stdout == one + "\n"

    twin = {"pipeline": "twin" + shop.name, "stages": [
        {"name": shop.dev, "repos": f"twin{shop.dev}/*", "write": "open"},
        {"name": shop.prod, "repos": f"twin{shop.prod}/*", "write": "promotion-only", "from": shop.dev}]}
    assert put_json(cluster, 1, f"/api/v1/pipelines/{twin['pipeline']}", twin).status == 200
    for verb in ("lockfile", "rollback", "unfreeze"):
        assert f"--pipeline: {shop.name}, twin{shop.name}" in shop("stage", verb, shop.prod, code=64).stderr
    shop("stage", "show", edge)
    shop("stage", "show", "no" + shop.name, code=1)
    assert shop("stage", "list", "--pipeline", shop.name, "-q").stdout.split() == [shop.dev, shop.prod, edge]


def test_one_image_goes_back_to_the_revision_before_its_last_change(new_shop):
    shop = new_shop()
    web = shop.release("web", "1.0")
    assert "no earlier revision" in shop("stage", "rollback", shop.prod, code=1).stderr
    api, _, newest = (shop.release(*one) for one in (("web-api", "2.0"), ("web", "1.1"), ("web-api", "2.1")))
    assert f"{shop.prod}/web:stable=1.1" in shop("stage", "history", shop.prod).stdout.splitlines()[2]
    before = shop.stable()
    back = ("stage", "rollback", shop.prod, "--wait", "5m")
    shop(*back, "--dry-run")
    with Terminal("rollback", shop.prod, env=shop.env) as terminal:
        terminal.expect("[y/N]")
        terminal.answer("n")
        assert f"{shop.prod}/web-api stable: 2.1 -> 2.0" in terminal.wait(1)
    assert shop.stable() == before
    assert "rolling back to 2" in shop(*back, "--repository", f"{shop.prod}/web", "--dry-run").stderr
    shop("rollback", f"{shop.prod}/web:stable", "--to-revision", 1, code=64)
    shop("rollback", f"{shop.prod}/web", "--repository", f"{shop.prod}/web-api", code=64)
    assert "rolling back to 2" in shop("rollback", f"{shop.prod}/web", "--wait", "5m").stderr
    assert shop.stable() == {"web": web, "web-api": newest}
    assert shop.json(*back, "--to-revision", 2)["state"] == "committed"
    assert shop.stable() == {"web": web, "web-api": api}
    assert shop.json(*back, "--to-revision", 2)["repositories"] == []

    assert shop("stage", "show", shop.prod, "--at", "2020-01-01", "-q").stdout == ""
    assert f"{shop.prod}/web:stable" in shop("stage", "show", shop.prod, "-q").stdout.split()
    shop("stage", "show", shop.prod, "--at", "tuesday", code=64)
    listed = re.search(r"sha256:\w{12}\b", " ".join(shop.at_terminal("candidate", "list", "--pipeline", shop.name)))[0]
    assert shop.json("candidate", "show", listed, "--pipeline", shop.name)["id"].startswith(listed)


@pytest.mark.parametrize("scope, code", [
    (("--repositories", "{prod}/**"), 2), (("--repositories", "{prod}/web"), 2), (("--repositories", "{dev}/*"), 2),
    (("--stage", "{prod}", "--repositories", "*/web"), 2), (("--pipeline", "{name}"), 2), (("--all",), 2),
    (("--repositories", "other{name}/**"), 0), (("--repositories", "{prod}/web/*"), 0),
    (("--stage", "{dev}", "--repositories", "{prod}/**"), 0)])
def test_unfreeze_succeeds_only_if_promotions_can_enter(new_shop, scope, code):
    shop = new_shop()
    shop.push("web", "1.0")
    create = ("hold", "create", "--reason", "sales week", "--yes")
    holds = [shop.json(*create, *(word.format(**vars(shop)) for word in scope))["id"]]
    try:
        holds.append(shop.json(*create, "--repositories", f"far{shop.name}/*")["id"])
        shop("stage", "freeze", shop.prod, "--reason", "incident")
        for more in (("--dry-run",), (), ()):
            said = shop("stage", "unfreeze", shop.prod, *more, code=code).stderr
            assert [hold in said for hold in holds] == [code == 2, False], said
        shop("promote", f"{shop.dev}/web:1.0", "--dry-run", code=code)
    finally:
        for hold in holds:
            shop("hold", "delete", hold)


def test_the_freeze_of_a_deleted_stage_can_be_lifted(cluster, new_shop):
    shop = new_shop(more=["extra"])
    extra = "extra" + shop.name
    hold = shop.json("stage", "freeze", extra, "--reason", "incident")["id"]
    stages = [{"name": shop.dev, "repos": f"{shop.dev}/*", "write": "open"},
              {"name": shop.prod, "repos": f"{shop.prod}/*", "write": "promotion-only", "from": shop.dev}]
    answer = put_json(cluster, 1, f"/api/v1/pipelines/{shop.name}", {"pipeline": shop.name, "stages": stages})
    assert answer.status == 200, answer
    assert hold in shop("hold", "list").stdout
    shop("stage", "unfreeze", extra, "--pipeline", shop.name)
    assert hold not in shop("hold", "list").stdout


def test_holds_end_by_the_names_that_made_them(new_shop):
    shop = new_shop()
    digest, image = shop.push("web", "1.0"), f"{shop.dev}/web:1.0"
    promote = ("promote", image, "--dry-run")
    freeze = ("stage", "freeze", shop.prod, "--reason", "incident")
    shop(*freeze, "--dry-run")
    shop(*freeze, "--until", "tuesday", code=64)
    assert "nothing changed" in shop("stage", "unfreeze", shop.prod).stderr
    own = shop(*freeze, "--until", "2099-12-24 18:00", "-q").stdout.strip()
    shop("hold", "create", "--pipeline", shop.name, "--stage", shop.prod, "--reason", "a second freeze")
    wide = shop.json("hold", "create", "--pipeline", shop.name, "--reason", "holidays")["id"]
    held = shop.json("hold", "show", own[:14])
    assert (held["pipeline"], held["until"]) == (shop.name, "2099-12-24T18:00:00.000Z"), held
    assert "several holds" in shop("hold", "delete", os.path.commonprefix([own, wide]), code=64).stderr
    shop("stage", "unfreeze", shop.prod, "--dry-run", code=2)
    done = shop("stage", "unfreeze", shop.prod, "-o", "json", code=2)
    assert len(json.loads(done.stdout)["changes"]) == 2 and wide in done.stderr, done
    assert f"caisson hold delete {wide}" in shop(*promote, code=2).stdout
    shop("hold", "delete", wide[:14], "--reason", "over & done")
    shop(*promote)

    for name in (image, digest[7:19]):
        shop("image", "quarantine", name, "--reason", "CVE-2026-1111")
        shop(*promote, code=2)
        shop("image", "unquarantine", name)
    shop(*promote)
