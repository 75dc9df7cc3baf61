"""The alert rules and the dashboard: sound to promtool, about metrics that nodes have, and right when something breaks.
A real Prometheus watches a cluster of its own; both listen on loopback only.

Each alert is also caused by something that breaks: here, in test_tls.py, in test_delivery.py,
in test_bucket_cache.py, or in tests/nemesis, where nodes can have bad disks and clocks
(test_diagnosis.py, test_divergence.py, test_years.py)."""
import contextlib
import json
import re
import subprocess
import time
import urllib.parse

import pytest

import caisson
from alerts import EXPRESSIONS, MONITORING, RULES, case, fires, judge, names_in, program, promtool, samples_of
from alerts import with_instance
from artifacts import damage
from metrics_format import parse_metrics
from upstream import Mood, Upstream

REQUESTS, SECONDS = "caisson_http_requests_total", "caisson_http_request_duration_seconds_bucket"
FSYNC = "caisson_raft_fsync_seconds_bucket"

COMPLETE, PARTIAL, EXPIRY = (f"caisson_backup_{name}_timestamp_seconds"
                             for name in ("last", "partial_last", "partial_expiry"))
# By alert: series that cause it within half an hour, and the same series in a healthy cluster. The value "0+5x40" is
# 0, plus 5 each minute, for 40 minutes.
CASES = {
    "CaissonNoQuorum": ({"caisson_raft_has_quorum": "0x40"}, {"caisson_raft_has_quorum": "1x40"}),
    "CaissonRequestsFail": (
        {REQUESTS + '{kind="push_blob",code="500"}': "0+10x40", REQUESTS + '{kind="push_blob",code="201"}': "0+90x40"},
        {REQUESTS + '{kind="push_blob",code="500"}': "0+1x40", REQUESTS + '{kind="push_blob",code="201"}': "0+90x40",
         REQUESTS + '{kind="health",code="503"}': "0+90x40"}),
    "CaissonMetricsIncomplete": ({"caisson_metrics_complete": "0x40", 'up{job="caisson"}': "1x40"},
                                 {"caisson_metrics_complete": "1x40", 'up{job="caisson"}': "1x40"}),
    "CaissonContentLost": ({"caisson_lost_blobs": "1x40"}, {"caisson_lost_blobs": "0x40"}),
    "CaissonBucketDown": ({"caisson_bucket_up": "0x40"}, {"caisson_bucket_up": "1x40"}),
    "CaissonBucketLate": ({"caisson_bucket_waiting_bytes": "5x40", "caisson_bucket_stored_bytes": "9x40"},
                          {"caisson_bucket_waiting_bytes": "5x40", "caisson_bucket_stored_bytes": "9+1x40"}),
    "CaissonBucketLostObjects": ({"caisson_bucket_missing_objects": "1x40"},
                                 {"caisson_bucket_missing_objects": "0x40"}),
    "CaissonBucketUnreadableObjects": ({"caisson_bucket_unreadable_objects": "1x40"},
                                       {"caisson_bucket_unreadable_objects": "0x40"}),
    "CaissonStatesDiffer": ({"caisson_raft_states_differ": "1x40"}, {"caisson_raft_states_differ": "0x40"}),
    "CaissonTooFewDisks": ({'caisson_cluster_problems{kind="too_few_disks"}': "1x40"},
                           {'caisson_cluster_problems{kind="too_few_disks"}': "0x40",
                            'caisson_cluster_problems{kind="sick"}': "1x40"}),
    "CaissonCloneRuns": ({'caisson_cluster_problems{kind="clone"}': "1x40"},
                         {'caisson_cluster_problems{kind="clone"}': "0x40",
                          'caisson_cluster_problems{kind="sick"}': "1x40"}),
    "CaissonLinkBroken": ({'caisson_cluster_problems{kind="content_link"}': "2x40"},
                          {'caisson_cluster_problems{kind="log_link"}': "0x40",
                           'caisson_cluster_problems{kind="unreachable"}': "1x40"}),
    "CaissonNodeSick": ({'caisson_member_health{member="b",state="disk_hangs"}': "1x40"},
                        {'caisson_member_health{member="b",state="disk_hangs"}': "0x40",
                         'caisson_member_health{member="b",state="unknown"}': "1x40"}),
    "CaissonNodeDown": ({'up{job="caisson"}': "0x40"}, {'up{job="caisson"}': "1x40", 'up{job="other"}': "0x40"}),
    "CaissonCannotLoseANode": ({"caisson_can_lose_a_node": "0x40", "caisson_members": "3x40"},
                               {"caisson_can_lose_a_node": "0x40", "caisson_members": "1x40"}),
    "CaissonCannotLoseAZone": ({"caisson_can_lose_a_zone": "0x40", "caisson_zones": "3x40"},
                               {"caisson_can_lose_a_zone": "0x40", "caisson_zones": "2x40"}),
    "CaissonSiteBehind": ({'caisson_site_lag_seconds{site="dr"}': "0+60x40"},
                          {'caisson_site_lag_seconds{site="dr"}': "50x40"}),
    "CaissonDiskNearlyFull": ({"caisson_disk_free_bytes": "9x40", "caisson_disk_total_bytes": "100x40"},
                              {"caisson_disk_free_bytes": "11x40", "caisson_disk_total_bytes": "100x40"}),
    "CaissonQuotaNearlyFull": ({"caisson_quotas_nearly_full": "1x40"}, {"caisson_quotas_nearly_full": "0x40"}),
    "CaissonSlowAnswers": (
        {SECONDS + '{kind="check",le="1"}': "0+90x40", SECONDS + '{kind="check",le="2.5"}': "0+100x40",
         SECONDS + '{kind="check",le="+Inf"}': "0+100x40"},
        {SECONDS + '{kind="check",le="1"}': "0+100x40", SECONDS + '{kind="check",le="+Inf"}': "0+100x40",
         SECONDS + '{kind="pull_blob",le="1"}': "0x40", SECONDS + '{kind="pull_blob",le="+Inf"}': "0+100x40"}),
    "CaissonSlowLog": ({FSYNC + '{le="0.1"}': "0+90x40", FSYNC + '{le="1"}': "0+100x40",
                        FSYNC + '{le="+Inf"}': "0+100x40"},
                       {FSYNC + '{le="0.1"}': "0+100x40", FSYNC + '{le="+Inf"}': "0+100x40"}),
    "CaissonLoopStalls": ({'caisson_loop_turn_seconds_count{loop="control"}': "0+100x40",
                           'caisson_loop_turn_seconds_bucket{loop="control",le="0.5"}': "0+99x40"},
                          {'caisson_loop_turn_seconds_count{loop="control"}': "3+100x40",
                           'caisson_loop_turn_seconds_bucket{loop="control",le="0.5"}': "0+100x40",
                           'caisson_loop_longest_turn_seconds{loop="control",cause="other"}': "2x40"}),
    "CaissonDamagedCopies": ({"caisson_quarantined_blobs_total": "0x10 1x30"},
                             {"caisson_quarantined_blobs_total": "7x40"}),
    "CaissonClockOff": ({'caisson_member_clock_skew_seconds{member="b"}': "-6x40"},
                        {'caisson_member_clock_skew_seconds{member="b"}': "-4x40"}),
    "CaissonCertificateEnds": (
        {'caisson_certificate_expiry_seconds{member="a",kind="clients"}': "14000x40",
         'caisson_certificate_lifetime_seconds{member="a",kind="clients"}': "86400x40"},
        {'caisson_certificate_expiry_seconds{member="a",kind="clients"}': "1300000x40",
         'caisson_certificate_lifetime_seconds{member="a",kind="clients"}': "31536000x40",
         'caisson_certificate_expiry_seconds{member="b",kind="clients"}': "15000x40",
         'caisson_certificate_lifetime_seconds{member="b",kind="clients"}': "86400x40",
         'caisson_certificate_expiry_seconds{member="a",kind="peers"}': "40000000x40"}),
    "CaissonRemoteDown": ({'caisson_remote_up{remote="hub"}': "0x40"}, {'caisson_remote_up{remote="hub"}': "1x40"}),
    "CaissonMirrorLate": ({'caisson_mirror_lag_seconds{mirror="base"}': "180000x40"},
                          {'caisson_mirror_lag_seconds{mirror="base"}': "90000x40"}),
    "CaissonJobFailing": ({'caisson_job_failing{name="scrub"}': "1x40"},
                          {'caisson_job_failing{name="scrub"}': "0x20 1x10 0x10"}),
    "CaissonWebhookLate": ({'caisson_webhook_lag_seconds{webhook="chat"}': "0+60x40"},
                           {'caisson_webhook_lag_seconds{webhook="chat"}': "500x40"}),
    "CaissonScannerAbsent": ({'caisson_scan_workers{scanner="trivy"}': "0x40"},
                             {'caisson_scan_workers{scanner="trivy"}': "1x40"}),
    "CaissonScanDatabaseOld": ({'caisson_scan_database_age_seconds{scanner="trivy"}': "4000x40",
                                'caisson_scan_database_max_age_seconds{scanner="trivy"}': "3600x40"},
                               {'caisson_scan_database_age_seconds{scanner="trivy"}': "3000x40",
                                'caisson_scan_database_max_age_seconds{scanner="trivy"}': "3600x40"}),
    "CaissonReceiptsPending": ({"caisson_receipts_pending": "2x40"}, {"caisson_receipts_pending": "2x3 0x37"}),
    "CaissonScansLate": ({'caisson_scan_oldest_wait_seconds{scanner="trivy"}': "90000x40"},
                         {'caisson_scan_oldest_wait_seconds{scanner="trivy"}': "80000x40"}),
    "CaissonDirectorySilent": ({'caisson_source_logins_total{source="ad",result="silent"}': "0+1x40"},
                               {'caisson_source_logins_total{source="ad",result="silent"}': "5x40",
                                'caisson_source_logins_total{source="ad",result="wrong"}': "0+1x40"}),
    "CaissonKeysEnd": ({'caisson_keys_ending{owner="robot"}': "1x40"},
                       {'caisson_keys_ending{owner="robot"}': "0x40", 'caisson_keys_ending{owner="person"}': "3x40"}),
    "CaissonLeaseHolderSilent": ({"caisson_lease_holders_silent": "1x40"}, {"caisson_lease_holders_silent": "0x40"}),
    "CaissonDirectoryNotRead": ({'caisson_directory_recheck_age_seconds{source="ad"}': "3700x40"},
                                {'caisson_directory_recheck_age_seconds{source="ad"}': "3500x40"}),
    "CaissonCollectionLate": ({"caisson_collection_lag_seconds": "90000x40"},
                              {"caisson_collection_lag_seconds": "80000x40"}),
    "CaissonBackupOld": ({"caisson_backup_last_timestamp_seconds": "-200000x40"},  # The tests begin at time 0.
                         {"caisson_backup_last_timestamp_seconds": "0x40"}),
    "CaissonBackupOnlyPartial": ({COMPLETE: "0x40", PARTIAL: "-9x40"}, {COMPLETE: "-99x40", PARTIAL: "-9x40"}),
    "CaissonPartialBackupOld": ({COMPLETE: "-300000x40", PARTIAL: "-200000x40"},
                                {COMPLETE: "-9x40", PARTIAL: "-200000x40"}),
    "CaissonBackupExpired": ({COMPLETE: "-999x40", PARTIAL: "-99x40", EXPIRY: "-9x40"},
                             {COMPLETE: "-999x40", PARTIAL: "-99x40", EXPIRY: "90000x40"}),
    "CaissonWrongPasswords": ({'caisson_logins_total{result="wrong"}': "0+90x40"},
                              {'caisson_logins_total{result="wrong"}': "0+30x40",
                               'caisson_logins_total{result="right"}': "0+900x40"}),
    "CaissonAccessLogLosesLines": ({"caisson_access_log_lost_lines_total": "0+1x40"},
                                   {"caisson_access_log_lost_lines_total": "9x40"}),
}


@pytest.mark.long
def test_each_rule_fires_when_it_should_and_only_then():
    assert set(CASES) == set(EXPRESSIONS) == set(re.findall(r"- alert: (\w+)", RULES.read_text()))
    checked = promtool("check", "rules", RULES)
    assert checked.returncode == 0, checked
    assert judge([case(alert, {with_instance(name): values for name, values in series.items()}, is_firing)
                  for alert, (bad, good) in CASES.items() for series, is_firing in ((bad, True), (good, False))]) == ""


@pytest.mark.long
def test_partial_backups_do_not_hide_that_complete_ones_have_stopped():
    def after(days):
        return {with_instance(COMPLETE): f"-{days * 86400}x40", with_instance(PARTIAL): "-9x40"}
    assert judge([case("CaissonBackupOld", after(6), False), case("CaissonBackupOld", after(9), True)]) == ""


@pytest.mark.long
def test_a_cluster_without_a_backup_counts_from_its_creation(fresh_cluster):
    def fires_after(days):
        samples = samples_of(cluster.call(1, "/metrics").body.decode())
        return fires("CaissonBackupOld", samples, samples, time.time() + days * 86400)

    cluster = fresh_cluster(nodes=1)
    assert [fires_after(1.9), fires_after(2.1)] == [False, True]
    old = {with_instance("caisson_cluster_created_timestamp_seconds"): "-9000000x40"}
    assert judge([case("CaissonBackupOld", old | {with_instance(COMPLETE): "-9x40"}, False),
                  case("CaissonBackupOld", old | {with_instance(COMPLETE, "behind"): "0x40",
                                                  with_instance(COMPLETE): "-9x40"}, False)]) == ""


@pytest.mark.long
def test_nodes_that_nobody_scrapes_cause_an_alert():
    assert judge([case("CaissonMetricsIncomplete", {with_instance('up{job="other"}'): "1x40"}, True)]) == ""


@pytest.mark.long
def test_a_standby_site_that_is_cut_off_causes_only_its_own_alert():
    def node(instance, **values):
        return {with_instance(f"caisson_{name}", instance): " ".join([str(value)] * 40)
                for name, value in values.items()}
    active = node("a", is_standby=0, raft_has_quorum=1, can_lose_a_node=1, can_lose_a_zone=1, zones=3, members=4,
                  standby_members=1, site_lag_seconds="Inf")
    cut_off = node("b", is_standby=1, raft_has_quorum=0, can_lose_a_node=0, can_lose_a_zone=0)
    single = node("a", is_standby=0, can_lose_a_node=0, members=2, standby_members=1)
    assert judge([case("CaissonSiteBehind", active | cut_off, True),
                  case("CaissonSiteBehind", active | node("b", site_lag_seconds=0), False),
                  case("CaissonNoQuorum", active | cut_off, False),
                  case("CaissonNoQuorum", cut_off, True),
                  case("CaissonCannotLoseANode", active | cut_off, False),
                  case("CaissonCannotLoseAZone", active | cut_off, False),
                  case("CaissonCannotLoseANode", single, False)]) == ""


@pytest.mark.long
def test_a_standby_node_that_is_cut_off_raises_an_alarm_only_if_clients_fail():
    idle = {with_instance(name): values for name, values in {
        "caisson_is_standby": "1x40", "caisson_raft_has_quorum": "0x40",
        REQUESTS + '{kind="health",code="503"}': "0+90x40", REQUESTS + '{kind="api",code="200"}': "0+4x40"}.items()}
    used = idle | {with_instance(REQUESTS + '{kind="pull_manifest",code="503"}'): "0+10x40"}
    assert judge([case("CaissonRequestsFail", idle, False), case("CaissonRequestsFail", used, True)]) == ""


def test_rules_and_dashboard_use_metrics_that_exist(cluster, run):
    families = parse_metrics(cluster.call(1, "/metrics").body.decode())
    dashboard = json.loads((MONITORING / "dashboard.json").read_text())
    asked = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
    for text in [*EXPRESSIONS.values(), *asked]:
        assert names_in(text) <= set(families), names_in(text) - set(families)
    assert {kind for kind in re.findall(r'kind="(\w+)"', "".join(asked))} <= {
        re.search(r'kind="(\w+)"', labels)[1] for _, labels, _ in families["caisson_http_response_bytes_total"][1]}
    for command in set(re.findall(r"caisson ((?:cluster|quota|remote) \w+|explain)", RULES.read_text())):
        assert run(*command.split(), "--help").returncode == 0, command


# --- a run ------------------------------------------------------------------------------------------------------------


def impatient(rules):
    """The same rules without waiting times, and with rates over seconds."""
    return re.sub(r"\[\d+[mh]\]", "[15s]", re.sub(r"(?m)^ +for: .*\n", "", rules))


class Prometheus:
    def __init__(self, place, cluster):
        self.port = caisson.free_base_port(1) + 1
        place.mkdir()
        robot = {"person": "admin", "bindings": [{"repositories": "**", "actions": ["audit"]}]}
        key = cluster.call(1, "/api/v1/robots/prometheus", "PUT", robot).json()["key"]
        (place / "rules.yml").write_text(impatient(RULES.read_text()))
        (place / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["rules.yml"],
            "scrape_configs": [{"job_name": "caisson", "basic_auth": {"username": "prometheus", "password": key},
                                "static_configs": [
                {"targets": [urllib.parse.urlsplit(url).netloc for url in cluster.urls]}]}]}))
        self.log = open(place / "log", "wb")  # pylint: disable=consider-using-with
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            [program("prometheus"), f"--config.file={place}/prometheus.yml", f"--storage.tsdb.path={place}/data",
             f"--web.listen-address=127.0.0.1:{self.port}"], stdout=self.log, stderr=self.log, cwd=place)

    def firing(self):
        """Returns {alert: its summaries}."""
        found = {}
        answer = caisson.request(f"http://127.0.0.1:{self.port}/api/v1/alerts", timeout=10)
        caisson.expect(answer, 200)
        for alert in answer.json()["data"]["alerts"]:
            if alert["state"] == "firing":
                found.setdefault(alert["labels"]["alertname"], []).append(alert["annotations"]["summary"])
        return found

    def close(self):
        self.process.kill()
        self.process.wait(20)
        self.log.close()
        caisson.release_base_port(self.port - 1)


@pytest.fixture
def watched(fresh_cluster, tmp_path):
    """A cluster whose access log has no disk space, and Prometheus."""
    program("prometheus")
    cluster = fresh_cluster(extra="access_log: /dev/full\nremote_networks: [127.0.0.1]\n")
    with contextlib.closing(Prometheus(tmp_path / "prometheus", cluster)) as prometheus:
        yield cluster, prometheus


def expect_alert(prometheus, alert, words="", cause=lambda: None):
    def is_firing():
        cause()
        return any(words in summary for summary in prometheus.firing().get(alert, []))
    caisson.wait_until(is_firing, 60, f"{alert} fires")


def wrong_logins(cluster):
    """Of many users, because after a few for one user the node no longer checks them."""
    for i in range(40):
        assert cluster.call(1, "/v2/", auth=(f"nobody{i}", "wrong")).status in (401, 429)


@pytest.mark.long
def test_what_breaks_causes_its_alert(watched):
    cluster, prometheus = watched
    cluster.push_image(1, "watched/app", "one", "watched")
    expect_alert(prometheus, "CaissonAccessLogLosesLines", cause=lambda: cluster.call(1, "/v2/"))

    quota = {"repositories": "watched/**", "max_tags": 1}
    assert cluster.call(1, "/api/v1/quotas", "PUT", quota).status == 200
    expect_alert(prometheus, "CaissonQuotaNearlyFull", "1 quotas")
    expect_alert(prometheus, "CaissonWrongPasswords", cause=lambda: wrong_logins(cluster))

    with Upstream() as hub:
        assert cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url}).status == 200
        hub.mood = Mood(fail=503)
        expect_alert(prometheus, "CaissonRemoteDown", "hub",
                     lambda: cluster.call(1, "/v2/hub/library/app/manifests/1.0"))

    blob = b"damaged " * 1000
    digest = cluster.push_blob(1, "watched/app", blob)
    cluster.wait_copies()
    damage(cluster, 1, digest)
    assert cluster.call(1, f"/v2/watched/app/blobs/{digest}").body == blob
    expect_alert(prometheus, "CaissonDamagedCopies")

    cluster.kill(3)
    expect_alert(prometheus, "CaissonNodeDown", cluster.url(3).rpartition("/")[2])
    expect_alert(prometheus, "CaissonCannotLoseANode")
    cluster.kill(2)
    expect_alert(prometheus, "CaissonNoQuorum")

    def pull():
        assert cluster.call(1, "/v2/watched/app/manifests/one").status == 503
    expect_alert(prometheus, "CaissonRequestsFail", cause=pull)
    expect_alert(prometheus, "CaissonSlowAnswers", cause=pull)
