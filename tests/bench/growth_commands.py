"""What `scripts/bench growth` runs. Each command of `caisson help --all` needs a line in a story, or one in EXCUSED."""
import dataclasses
import functools
import json
import shlex
import subprocess
from collections.abc import Callable
from typing import Any

import caisson
import command
import company_fill
import growth_fill
from caisson import digest_of
from company_calls import begin_upload, push_trial
from company_fill import API, APPROVER, BIG, COMMON_CVE, RARE_CVE, USER
from company_site import SERVICE, Site

type Names = dict[str, Any]
type Preparation = Callable[[Site, Names], Names | None]

# A noun stands for all its commands that no story has.
EXCUSED = {name: why for why, names in {
    "it is a short form of a command that is timed": "promote, approve, reject, why, rollback, status",
    "it does not ask a registry": "completion, config schema, config lint",
    "it runs until it is stopped": "serve, scan worker",
    "it manages logins, and reads no content": "login, logout, key, directory, issuer, trust, user import, user link, "
                                               "user unlink, user reinstate",
    "it manages the cluster itself": "cluster, node, site, ca, join-token, drill, signing-key",
    "it needs an S3 server; see `scripts/bench bucket`": "bucket",
    "it reads every blob; see `scripts/bench backup` and `scrub`": "backup, scrub run",
    "it needs content that every node has lost": "gc forget",
}.items() for name in names.split(", ")}


@dataclasses.dataclass(frozen=True)
class Run:
    """One timed command. line: its arguments, with {names}. who: a key of Site.logins."""
    line: str
    codes: tuple[int, ...] = (0,)
    who: str = "admin"
    stdin: Callable[[Site, Names], str] | None = None

    @property
    def name(self) -> str:
        return self.line + f" (as {self.who})" * (self.who != "admin")

    @property
    def command(self) -> str:
        words = self.line.split()
        return " ".join(words[:2]) if " ".join(words[:2]) in offered() else words[0]

    def arguments(self, names: Names) -> list[str]:
        return shlex.split(self.line.format_map(names)) + ["--yes"] * takes_yes(self.command)


class Story:
    """Steps that leave the registry as they found it, or work on new names with {n} in them. A text is a Run.
    is_about_one: the objects that it names are the same in both registries."""

    def __init__(self, *steps: str | Run | Preparation, is_about_one: bool = True, **names: str):
        self.steps = [Run(one) if isinstance(one, str) else one for one in steps]
        self.runs = [one for one in self.steps if isinstance(one, Run)]
        self.is_about_one, self.names = is_about_one, names


def help_text(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([caisson.BINARY, *words], capture_output=True, text=True, check=True)


@functools.cache
def offered() -> list[str]:
    return command.offered(help_text)


@functools.cache
def takes_yes(name: str) -> bool:
    return "\n  -y, --yes " in help_text("help", *name.split()).stdout


def unaccounted() -> list[str]:
    """The commands that are neither timed nor excused, and the excuses that no command needs."""
    left = set(offered()) - {run.command for story in stories() for run in story.runs}
    excuses = {name: name if name in EXCUSED else name.split()[0] for name in left}
    return sorted({name for name in left if excuses[name] not in EXCUSED} | (set(EXCUSED) - set(excuses.values())))


# --- reads ----------------------------------------------------------------------------------------

def reads_of_one() -> list[Story]:
    image, released = f"{SERVICE}:1.0.0", "prod/team0/svc0:1.0.0"
    lines: list[str | Run] = [
        f"repository show {SERVICE}", "repository list 'dev/team0/**' --usage", f"tag list {SERVICE}",
        f"tag list {SERVICE} --deleted", f"tag list {SERVICE} --expiring", f"tag show {image}", f"tag history {image}",
        f"tag show {BIG}:1.0.0", f"tag list {BIG} --limit 10", f"repository show {BIG}", f"image show {BIG}:1.0.0",
        "tag list prod/train/s0", "tag history prod/train/s0:stable", "image show prod/train/s0:stable",
        "image show prod/train/long:stable", f"image list {SERVICE}", f"image list {SERVICE} --untagged",
        f"image show {image}", "image show {prefix}", f"image verify {image}",
        f"image list {SERVICE} --cve {COMMON_CVE}", "image list --stage prod --pipeline team0 --severity critical",
        f"image export {image} --to {{place}}/{{n}}.tar", f"scan show {image}", f"check list {image}",
        f"gc why {image}", f"retention why {image}", "lease list prod/team0/svc0",
        f"lease show {released} --holder cluster/eu", "virtual why all/team0/svc0", "search {prefix}",
        f"access list {USER}", f"access list {SERVICE}", f"access why {USER} push {SERVICE}", Run("whoami", who="user"),
        "pipeline show team0", "pipeline history team0", "promotion list --pipeline team0", "promotion show {waiting}",
        "promotion show {promotion}", "promotion receipt {promotion}", Run("promotion why {waiting}", (2, 3)),
        Run("promotion why test/shop/web:1.4.2", (2, 3)), Run("promotion why test/team0/svc0:1.1.0", (2, 3)),
        "candidate list --pipeline team0", "candidate show {candidate} --pipeline team0",
        "stage list --pipeline team0", "stage show prod --pipeline team0", "stage history prod --pipeline team0",
        "stage show prod --pipeline team0 --revision 5", "stage diff test prod --pipeline team0",
        "stage lockfile prod --pipeline team0", "stage diff test prod --pipeline shop --repository web",
        "stage history prod --pipeline train -n 10", "stage rollback prod/train/s0 --dry-run",
        "statistics show --pipeline team0", "audit list --limit 20", "audit show 42", f"audit list --object {SERVICE}",
        f"event list --repositories {SERVICE}", "quota show 'dev/team0/**'", "cache show 'cache/**'",
        "retention show team0", "exception show cve", "webhook show team0", "scanner show trivy", "remote show hub",
        "remote tags hub --refused", "remote test hub/library/app:1.0", "remote refresh hub/library/app:1.0",
        "remote client-config containerd", "mirror show mirrored", "mirror test mirrored", "mirror run mirrored",
        "virtual show all", f"user show {USER}", "group show team0", "robot show t0-ci", "health",
        *(Run(f"{noun} list", who="lead") for noun in ("group", "robot", "webhook", "retention", "pipeline")),
        Run("config export", who="lead"), Run("config diff --prune -f -", (1,), "lead", lead_file),
        Run("apply --prune -f -", who="lead", stdin=lead_file)]
    report = "{place}/{n}.json"
    return [*map(Story, lines),
            Story(f"stage report prod --pipeline team0 --since 30d --file {report}", public_key,
                  f"stage verify {report} --public-key {{place}}/cluster.pub"),
            Story(request_id, "request show {request}")]


def reads_of_all() -> list[Story]:
    lines: list[str | Run] = [
        *(f"{noun} list" for noun in (
            "access alias cache candidate exception group hold lease mirror pipeline promotion quota read-only remote "
            "replication repository retention robot scan scanner stage upload user virtual webhook").split()),
        Run("repository list", who="user"), "repository list --usage", "lease list --holders", "tag list --expiring",
        f"tag list {BIG}", f"tag list {BIG} --order version", f"tag list {BIG} --search 99", f"image list {BIG}",
        f"image list --cve {COMMON_CVE}", f"image list --cve {RARE_CVE}", "image list --package libssl3",
        "image list --stage prod --severity critical", Run("search svc1", (0, 1)), f"search {RARE_CVE}",
        "promotion list --state open", "stage show", "stage show dev --pipeline shop",
        "stage show prod --pipeline train", "stage diff dev prod --pipeline train",
        "stage lockfile prod --pipeline train --tag stable", "tag history prod/train/long:canary",
        "stage rollback prod/train/long --dry-run", "stage rollback prod --pipeline train --to-revision 9 --dry-run",
        "stage report prod --pipeline train --since 30d --file {place}/{n}.json",
        "gc show", "gc run --dry-run", "retention run --dry-run", "scrub show", "statistics show", "config export",
        Run("cluster status", (0, 1)), Run("doctor", (0, 1))]
    return [Story(one, is_about_one=False) for one in lines]


def lead_file(_: Site, names: Names) -> str:
    """Each file changes the retention rule."""
    return growth_fill.stream(growth_fill.owned_settings(0, 50 + names["n"]))


def public_key(site: Site, _: Names) -> None:
    (site.place / "cluster.pub").write_text(command.run(site.cluster, "signing-key", "show", node=1))


def request_id(site: Site, _: Names) -> Names:
    return {"request": site.call("/v2/").headers["X-Request-Id"]}


# --- changes --------------------------------------------------------------------------------------

def setting(noun: str, name: str, created: str, updated: str, *between: str) -> Story:
    return Story(f"{noun} create {name} {created}", f"{noun} update {name} {updated}", *between,
                 f"{noun} delete {name}")


def scanner_key(site: Site, _: Names) -> None:
    (site.place / "scanner.pub").write_text(site.signer.pem)


def settings() -> list[Story]:
    own, grant = "'dev/team0/svc1/**'", "'pull:dev/team1/**'"
    return [
        setting("quota", own, "--bytes 1TiB", "--tags 10000"),
        setting("cache", "'trial/cache/**'", "--bytes 1TiB", "--bytes 2TiB"),
        setting("read-only", own, "--reason moving", "--reason moved", f"read-only show {own}"),
        setting("replication", own, "--copies 1 --write-quorum 1", "--copies 2", f"replication show {own}"),
        setting("retention", "trial", "--repositories 'prod/team0/**' --keep-within 300d", "--keep-newest 9"),
        setting("exception", RARE_CVE, "--repositories 'prod/team0/**' --until 2099-01-01 --reason unused",
                "--until 2099-02-01"),
        setting("virtual", "trial", "--member prod", "--add-member hub"),
        setting("webhook", "trial", "--url {receiver}", "--add-events 'promotion.*'", "webhook test trial",
                "webhook resend trial --after now"),
        setting("remote", "r{n}", "--upstream {hub}", "--keep-unused 90d", "remote freeze r{n}",
                "remote unfreeze r{n}", "remote block r{n} {digest}", "remote unblock r{n} {digest}",
                "mirror create m{n} --remote r{n} --repositories library/app", "mirror update m{n} --every 2h",
                "mirror delete m{n}"),
        setting("group", "trial", f"--member {USER}", f"--add-grant {grant}"),
        setting("robot", "bot{n}", f"--person {USER}", f"--add-grant {grant}", "robot rotate bot{n}"),
        Story(scanner_key, "robot create scan{n} --person admin",
              "scanner create scan{n} --tool trivy --database db/trivy:2 --repositories 'other/group0/**' "
              "--key-file {place}/scanner.pub", "scanner update scan{n} --database-max-age 7d",
              "scanner delete scan{n}"),
        Story(Run("user create u{n} --new-password-file -", stdin=lambda *_: company_fill.PASSWORD),
              f"user update u{{n}} --add-grant {grant}", "user delete u{n}"),
        Story(f"access grant {USER} {grant}", f"access revoke {USER} {grant}", f"access deny {USER} {grant}",
              f"access revoke {USER} {grant} --deny"),
        Story(f"gc update --untagged 300d --repositories {own}", f"gc update --unset untagged --repositories {own}")]


def newest_hold(site: Site, _: Names) -> Names:
    return {"hold": max(one["id"] for one in site.call(f"{API}/holds").json()["holds"])}


def pods(_: Site, names: Names) -> str:
    container = {"name": "web", "image": f"registry.example/{SERVICE}:1.0.0"}
    status = container | {"imageID": f"registry.example/{SERVICE}@{names['digest']}"}
    return json.dumps({"kind": "List", "items": [{"kind": "Pod", "spec": {"containers": [container]},
                                                  "status": {"phase": "Running", "containerStatuses": [status]}}]})


def content() -> list[Story]:
    image, other = "{repository}:1.0.0", f"{SERVICE}:1.1.0"
    return [
        Story(f"tag create {SERVICE}:t{{n}} --image {other}", f"tag update {SERVICE}:t{{n}} --image {SERVICE}:1.2.0",
              f"tag expire {SERVICE}:t{{n}} --for 14d", f"tag delete {SERVICE}:t{{n}}"),
        Story(f"tag create {BIG}:t{{n}} --image {BIG}:1.0.0", f"tag delete {BIG}:t{{n}}", f"tag restore {BIG}:t{{n}}"),
        Story(push_trial, f"check create {image} --context e2e --state success", "image delete {repository}@{digest}",
              f"tag restore {image}", "repository rename {repository} {repository}-new --for 1d",
              "alias delete {repository}", "repository delete {repository}-new", repository="trial/app{n}"),
        Story(f"lease create {other} --holder me", f"lease update {other} --holder me --for 7d",
              f"lease delete {other} --holder me"),
        Story(Run("lease sync --holder h{n} --registry registry.example", stdin=pods), "lease forget h{n}"),
        Story(f"image quarantine {other} --reason leak", f"image unquarantine {other}"),
        Story("hold create --pipeline team0 --reason incident", newest_hold, "hold show {hold}", "hold delete {hold}"),
        Story("stage freeze prod --pipeline team0 --reason incident", "stage unfreeze prod --pipeline team0"),
        Story(f"image export {other} --to {{place}}/{{n}}.tar", "image import {place}/{n}.tar --into copy{n}"),
        Story(push_trial, Run(f"scan run {image} --wait 0", (0, 3)), repository="scanned/app{n}"),
        Story(begin_upload, "upload delete {id}", repository=SERVICE),
        Story("gc run", "retention run", is_about_one=False)]


def trial_pipeline(minimum: int, **more: Any) -> Callable[[Site, Names], str]:
    def text(_: Site, names: Names) -> str:
        name = f"p{names['n']}"
        return json.dumps({"kind": "pipeline", "name": name, "groups": {"sre": [APPROVER, USER]}, **more, "stages": [
            {"name": "dev", "repositories": f"dev/{name}/*"},
            {"name": "prod", "repositories": f"prod/{name}/*", "override": {"group": "sre", "min": 2, "ttl": "1h"},
             "gates": [{"id": "people", "type": "approvals", "rules": [{"min": minimum}]}]}]})
    return text


def open_promotion(site: Site, names: Names) -> Names:
    return {"id": site.call(f"{API}/promotions?pipeline=p{names['n']}&state=open").json()["promotions"][0]["id"]}


def push_release(site: Site, names: Names) -> None:
    """The next version of s1, with a manifest that needs no new blob."""
    body = company_fill.manifest("dev/train/s1", 5 * (1000 + names["n"]))
    with site.many() as admin:
        admin.all([("PUT", f"/v2/dev/train/s1/manifests/{tag}", body, caisson.MANIFEST)
                   for tag in (digest_of(body), f"2.{names['n']}.0")])


def promotions() -> list[Story]:
    def ask(note: str) -> tuple[Run, Preparation]:
        return Run(f"promotion create {{repository}}:1.0.0 --reason {note}", (3,)), open_promotion

    guarded = {"changes": {"users": [APPROVER], "min": 1}}
    return [
        Story(push_trial, Run("pipeline create -f -", stdin=trial_pipeline(2)),
              Run("pipeline update -f -", stdin=trial_pipeline(1)), *ask("first"), "promotion cancel {id}",
              *ask("second"), Run("promotion override {id} --gate people --reason incident", (0, 3), "approver"),
              Run("promotion reject {id}", who="approver"), *ask("third"),
              Run("promotion approve {id}", (0, 3), "approver"), "pipeline delete p{n}", repository="dev/p{n}/web"),
        Story(Run("pipeline create p{n} -f -", stdin=trial_pipeline(1, **guarded)),
              Run("pipeline update p{n} -f -", (3,), stdin=trial_pipeline(2, **guarded)),
              Run("pipeline reject p{n} --all", who="approver"),
              Run("apply -f -", (3,), stdin=trial_pipeline(3, **guarded)),
              Run("pipeline approve p{n} --all", who="approver")),
        Story(push_release, "promotion create dev/train/s1:2.{n}.0 --tag 2.{n}.0 --tag stable --wait 1m",
              "stage rollback prod/train/s1:2.{n}.0 --wait 1m"),
        Story(push_release, "promotion create dev/train/s1:2.{n}.0 --wait 1m",
              "image withdraw prod/train/s1:2.{n}.0 --delete-tags --wait 1m"),
        Story(Run("promotion create --all-from test --pipeline team0 --dry-run", (0, 2, 3)))]


def stories() -> list[Story]:
    return [*reads_of_one(), *reads_of_all(), *settings(), *content(), *promotions()]
