/* What the answers of a cluster tell `caisson doctor` and the first line of `cluster status`. */

#include "cli/doctor/cluster.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/member_tls.h"
#include "cli/doctor/remotes.h"
#include "cli/doctor/webhooks.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMBER(name, more)                                                                         \
    "{\"name\": \"" name "\", \"reachable\": true, \"version\": \"1.0\", \"free_bytes\": 500000, " \
    "\"total_bytes\": 1000000" more "}"
#define CLUSTER(members, more)                                                                     \
    "{\"has_quorum\": true, \"can_lose_a_node\": {\"yes\": true, \"why\": \"\"}, \"members\": "    \
    "[" members "], \"problems\": []" more "}"

static struct findings *find(const char *text, void (*look)(const json_t *, struct findings *))
{
    struct findings *found = calloc(1, sizeof *found);
    json_t *json = json_loads(text, 0, NULL);

    assert_non_null(json);
    assert_non_null(found);
    look(json, found);
    json_decref(json);
    return found;
}

/* The worst finding has this text; NULL: all is well. */
static void check_worst(const char *text, const char *what)
{
    struct findings *found = find(text, cluster_find);
    const struct doctor_finding *worst = findings_worst(found);

    if (what == NULL) {
        assert_null(worst);
    } else if (worst == NULL || strstr(worst->what, what) == NULL) {
        fail_msg("'%s' is not in '%s'", what, worst != NULL ? worst->what : "all is well");
    }
    free(found);
}

static void test_cluster__the_cause_comes_first(void **)
{
    check_worst(CLUSTER(MEMBER("n1", "") "," MEMBER("n2", ""), ""), NULL);
    check_worst(
        CLUSTER(MEMBER("n1", "") ",{\"name\": \"n2\", \"reachable\": false}",
                ", \"problems\": [{\"kind\": \"unreachable\", \"text\": \"n2 is not reachable\"}]"),
        "n2 is not reachable");
    check_worst(CLUSTER(MEMBER("n1", "") "," MEMBER("n2", ", \"clock_skew_ms\": 3600000"), ""),
                "n2 is 3600 s ahead");
    check_worst(CLUSTER(MEMBER("n1", "") "," MEMBER("n2", ", \"clock_skew_ms\": -9000"), ""),
                "n2 is 9 s behind");
    check_worst(CLUSTER(MEMBER("n1", "") "," MEMBER("n2", ", \"fsync_p99_us\": 900000"), ""),
                "n2 is slow: its p99 write latency is 900 ms");
    check_worst(CLUSTER("{\"name\": \"n1\", \"reachable\": true, \"free_bytes\": 10000, "
                        "\"total_bytes\": 1000000}",
                        ""),
                "n1 is nearly full");
    check_worst(CLUSTER(MEMBER("n1", ", \"kept_free_bytes\": 600000"), ""),
                "n1 is full: it rejects uploads");
    check_worst(CLUSTER("{\"name\": \"n1\", \"reachable\": true}", ""), NULL);
    check_worst(
        CLUSTER(MEMBER("n1", ""), ", \"warnings\": [\"the certificate of n1 has expired\"]"),
        "of n1 has expired");
}

static void find_time(const json_t *cluster, struct findings *out)
{
    cluster_time_find(cluster, 1000000000000u, out); /* 2001-09-09T01:46:40Z */
}

static void test_cluster__its_time_is_compared_with_this_machine(void **)
{
    static const struct {
        const char *time, *cleanup_time, *what;
        enum finding_level level;
    } cases[] = {
        {"2001-09-09T01:50", "2001-09-09T01:49", NULL, FINDING_GOOD},
        {"2001-09-09T01:46", "2001-09-01T01:46", "moved ahead by 8d", FINDING_GOOD},
        {"2001-09-19T01:46", "2001-09-09T01:46", "10d ahead of", FINDING_SOON},
        {"2001-09-07T01:46", "2001-09-07T01:46", "2d behind", FINDING_SOON},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct findings *found;
        char text[160];

        snprintf(text, sizeof text,
                 "{\"node\": {\"time\": \"%s:40Z\", \"cleanup_time\": \"%s:40Z\"}}", cases[i].time,
                 cases[i].cleanup_time);
        found = find(text, find_time);
        assert_int_equal(found->n, cases[i].what != NULL);
        if (found->n > 0) {
            assert_non_null(strstr(found->list[0].what, cases[i].what));
            assert_int_equal(found->list[0].level, cases[i].level);
        }
        free(found);
    }
}

/* The one that is asked may be the one with the wrong clock. */
static void test_cluster__the_clock_of_the_fewest_is_wrong(void **)
{
    const char *text = CLUSTER(
        MEMBER("n1", ", \"clock_skew_ms\": -3600010") "," MEMBER(
            "n2", ", \"clock_skew_ms\": 0") "," MEMBER("n3", ", \"clock_skew_ms\": -3600000"),
        "");
    struct findings *found = find(text, cluster_find);

    assert_int_equal(findings_count(found), 1);
    assert_non_null(strstr(findings_worst(found)->what, "n2 is 3600 s ahead"));
    free(found);
}

static void test_cluster__no_quorum_is_worse_than_a_node(void **)
{
    check_worst("{\"has_quorum\": false, \"members\": [" MEMBER(
                    "n1", "") ",{\"name\": \"n2\", \"reachable\": false},{\"name\": \"n3\", "
                              "\"reachable\": false}]}",
                "of 3 nodes, n2, n3 cannot be reached");
}

#define LEADERLESS(others) LEADERLESS_WITH(others, "")
#define N3_GONE            "{\"kind\": \"unreachable\", \"text\": \"n3 is not reachable\"}"
#define LEADERLESS_WITH(others, problems)                                                          \
    "{\"has_quorum\": false, \"leader\": null, \"members\": [" MEMBER(                             \
        "n1", "") "," others "], \"problems\": [" problems "]}"
#define GONE_AS(name, more) "{\"name\": \"" name "\", \"reachable\": false" more "}"
#define GONE(name)          GONE_AS(name, "")

/* Nobody should give up a cluster that works again in a second. */
static void test_cluster__an_election_is_no_loss(void **)
{
    struct findings *found;

    check_worst(LEADERLESS(MEMBER("n2", "") "," MEMBER("n3", "")),
                "the nodes are electing a leader");
    /* The cause comes first. */
    check_worst(LEADERLESS_WITH(MEMBER("n2", "") "," GONE("n3"), N3_GONE), "n3 is not reachable");
    found = find(LEADERLESS_WITH(MEMBER("n2", "") "," GONE("n3"), N3_GONE), cluster_find);
    assert_non_null(strstr(found->list[1].what, "the nodes are electing a leader"));
    for (size_t i = 0; i < found->n; i++) {
        assert_null(strstr(found->list[i].fix, "recover"));
    }
    free(found);
    /* Who only learns has no vote. */
    check_worst(LEADERLESS(MEMBER("n2", ", \"role\": \"learner\"") "," GONE("n3")), "no quorum");
    check_worst(LEADERLESS(GONE("n2")), "no quorum");
}

#define PROBLEM(kind, urgent)                                                                      \
    ", \"problems\": [{\"kind\": \"" kind "\", \"urgent\": " urgent ", \"text\": \"it is " kind    \
    "\"}]"

#define LEARNER ", \"role\": \"learner\", \"votes\": true"
#define STANDBY ", \"standby\": true, \"votes\": false"

/* n1 and n2 have their new votes, n3 has none yet, and the old site still has its own. */
static void test_cluster__a_switch_over_has_voters_at_both_sites(void **)
{
    check_worst(LEADERLESS(MEMBER("n2", "") "," MEMBER("n3", LEARNER) "," GONE_AS("n4", STANDBY) //
                           "," GONE_AS("n5", STANDBY)),
                "of 4 voters, n4, n5 cannot be reached");
}

static void test_cluster__a_warning_has_its_own_subject(void **)
{
    struct findings *found =
        find(CLUSTER(MEMBER("n1", ""),
                     ", \"unfenced\": [{\"name\": \"old\", \"address\": \"host:5200\"}], "
                     "\"warnings\": [\"the certificate of n1 has expired\", "
                     "\"old of the old cluster is not fenced yet\"]"),
             cluster_find);

    assert_int_equal(findings_count(found), 2);
    assert_string_equal(found->list[1].about, "certificate");
    assert_string_equal(found->list[2].about, "fence");
    assert_non_null(strstr(found->list[2].fix, "host:5200"));
    assert_non_null(strstr(found->list[2].fix, "caisson site forget old"));
    free(found);
}

static void test_cluster__a_warning_is_known_by_its_code(void **)
{
    struct findings *found =
        find(CLUSTER(MEMBER("n1", ""),
                     ", \"warning_codes\": [\"fence\", \"certificate\", \"later\"], "
                     "\"warnings\": [\"one\", \"two\", \"a certificate is not fenced\"]"),
             cluster_find);

    assert_int_equal(findings_count(found), 2);
    assert_string_equal(found->list[1].about, "certificate");
    assert_string_equal(found->list[2].about, "cluster");
    free(found);
}

static void test_cluster__a_full_standby_disk_is_only_a_warning(void **)
{
    struct findings *found =
        find(CLUSTER(MEMBER("n1", "") "," MEMBER("n2", STANDBY ", \"out_of_inodes\": true"), ""),
             cluster_find);

    assert_int_equal(findings_worst(found)->level, FINDING_SOON);
    free(found);
}

#define SHORT(n)                                                                                   \
    "{\"has_quorum\": true, \"can_lose_a_node\": {\"yes\": false, \"why\": \"few copies\"}, "      \
    "\"under_replicated\": " n ", \"members\": [" MEMBER("n1", "") "," MEMBER("n2", "") "]}"

static void test_cluster__the_health_decides(void **)
{
    check_worst(CLUSTER(MEMBER("n1", ""), PROBLEM("content_link", "true")), "it is content_link");
    check_worst(CLUSTER(MEMBER("n1", ""), PROBLEM("unknown", "false")), "it is unknown");
    check_worst(CLUSTER(MEMBER("n1", ""), PROBLEM("of_a_later_version", "true")), "later_version");
    check_worst(SHORT("20000, \"problems\": []"), "cannot lose a node now");
    check_worst(CLUSTER(MEMBER("n1", ""), ", \"under_replicated\": 20000, \"problems\": []"), NULL);
    check_worst(SHORT("3" PROBLEM("few_copies", "false")), "it is few_copies");
    check_worst(CLUSTER(MEMBER("n1", ", \"out_of_inodes\": true"), PROBLEM("no_room", "true")),
                "n1 has no free inodes");
    check_worst("{\"has_quorum\": true, \"members\": [" MEMBER("n1", "") "]}", "too old");
}

static void test_cluster__one_node_alone_is_no_fault(void **)
{
    check_worst(
        "{\"has_quorum\": true, \"can_lose_a_node\": {\"yes\": false, \"why\": \"it is the only "
        "one\"}, \"problems\": [], \"members\": [" MEMBER("n1", "") "]}",
        NULL);
    check_worst(
        "{\"has_quorum\": true, \"can_lose_a_node\": {\"yes\": false, \"why\": \"n2 catches "
        "up\"}, \"problems\": [], \"members\": [" MEMBER("n1", "") "," MEMBER("n2", "") "]}",
        "n2 catches up");
}

static void test_others__what_does_not_answer_is_named(void **)
{
    struct findings *found;

    found = find("{\"read_only\": [{\"repositories\": \"dev/**\", \"since\": \"2026-12-24\"}]}",
                 frozen_find);
    assert_non_null(strstr(findings_worst(found)->what, "dev/** is read-only since"));
    free(found);
    found =
        find("{\"quotas\": [{\"repositories\": \"full/**\", \"max_bytes\": null, \"bytes\": 99, "
             "\"max_tags\": 3, \"tags\": 3}]}",
             quotas_find);
    assert_non_null(strstr(findings_worst(found)->what, "quota of full/** is full"));
    free(found);
    found = find("{\"quotas\": [{\"repositories\": \"dev/**\", \"max_bytes\": 100, \"bytes\": 99, "
                 "\"max_tags\": null, \"tags\": 3},"
                 "{\"repositories\": \"no/**\", \"bytes\": 0, \"tags\": 0}]}",
                 quotas_find);
    assert_int_equal(findings_count(found), 1);
    assert_non_null(strstr(findings_worst(found)->what, "quota of dev/** is nearly full"));
    free(found);
    found =
        find("{\"directories\": [{\"name\": \"corp\", \"state\": \"silent\"}]}", directories_find);
    assert_non_null(strstr(findings_worst(found)->what, "corp: it does not respond"));
    free(found);
    found = find("{\"directories\": [{\"name\": \"corp\", \"state\": \"answers\", \"problem\": "
                 "\"the password is wrong\"}]}",
                 directories_find);
    assert_non_null(strstr(findings_worst(found)->what, "corp: the password is wrong"));
    free(found);
    found =
        find("{\"remotes\": [{\"name\": \"ok\", \"state\": {\"up\": true}}, {\"name\": \"hub\", "
             "\"state\": {\"up\": false, \"trouble\": \"401 for the login\"}}]}",
             remotes_find);
    assert_int_equal(findings_count(found), 1);
    assert_non_null(strstr(findings_worst(found)->what, "hub: 401 for the login"));
    free(found);
    found =
        find("{\"remotes\": [{\"name\": \"new\", \"state\": {}}, {\"name\": \"off\", \"offline\": "
             "true, \"state\": {\"up\": false, \"trouble\": \"the remote is offline\"}}]}",
             remotes_find);
    assert_null(findings_worst(found));
    free(found);
}

#define WEBHOOK(state) "{\"webhooks\": [{\"name\": \"argo\", \"state\": {" state "}}]}"
#define LONG_AGO       "\"2020-01-01T00:00:00Z\""

static void test_webhooks__are_bad_once_they_fail_for_long(void **)
{
    static const struct {
        const char *answer;
        enum finding_level level;
    } cases[] = {
        {WEBHOOK("\"skipped\": [{\"time\": " LONG_AGO "}]"), FINDING_GOOD},
        {WEBHOOK("\"condition\": \"paused\", \"oldest\": " LONG_AGO), FINDING_GOOD},
        {WEBHOOK("\"condition\": \"paused\", \"recovered\": true"), FINDING_SOON},
        {WEBHOOK("\"condition\": \"sending\", \"oldest\": " LONG_AGO), FINDING_SOON},
        {WEBHOOK("\"skipped\": [{\"time\": \"2999-01-01T00:00:00Z\"}]"), FINDING_SOON},
        {WEBHOOK("\"condition\": \"failing\""), FINDING_SOON},
        {WEBHOOK("\"condition\": \"failing\", \"failing_since\": " LONG_AGO), FINDING_BAD},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct findings *found = find(cases[i].answer, webhooks_find);

        assert_int_equal(found->n, 1);
        assert_int_equal(found->list[0].level, cases[i].level);
        free(found);
    }
}

static void test_webhooks__of_a_team_are_no_fault_of_the_cluster(void **)
{
    struct findings *found = find("{\"webhooks\": [{\"name\": \"fine\", \"owner\": \"shop/**\"}, "
                                  "{\"name\": \"argo\", \"owner\": \"pay/**\", \"state\": "
                                  "{\"condition\": \"failing\", \"failing_since\": " LONG_AGO
                                  "}}]}",
                                  webhooks_find);

    assert_null(findings_worst(found));
    assert_int_equal(found->n, 1);
    assert_true(found->list[0].is_note);
    assert_non_null(strstr(found->list[0].what, "argo of the team pay/** has failed"));
    assert_non_null(strstr(found->list[0].fix, "caisson webhook test argo"));
    free(found);
}

static void test_member_tls__one_common_host_is_enough(void **)
{
    static const struct {
        const char *cluster, *member, *cause;
    } cases[] = {
        {"", "", NULL},
        {"", "a.example", NULL},
        {"a.example", "", "no certificate"},
        {"a.example", "A.Example", NULL},
        {"a.example", "a.example.org", "is for a.example.org"},
        {"n1.example a.example", "n2.example a.example", NULL},
        {"*.example.org", "a.example.org", NULL},
        {"a.example.org", "*.example.org", NULL},
        {"*.example.org", "*.example.org", NULL},
        {"a.b.example.org", "*.example.org", "is for *.example.org"},
        {"a.example", "*.example", "is for *.example"}, /* libcurl refuses it, too. */
        {"a.example [fd00::1]", "[fd00::1]", NULL},
        {"a.example 10.0.0.1", "10.0.0.1", NULL},
        {"a.example localhost [::1]", "b.example localhost [::1]", "is for b.example"},
        {"localhost", "localhost", NULL},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct findings *found = calloc(1, sizeof *found);

        assert_non_null(found);
        member_tls_compare(cases[i].cluster, "n2", cases[i].member, found);
        assert_int_equal(found->n, cases[i].cause != NULL);
        assert_true(cases[i].cause == NULL || strstr(found->list[0].what, cases[i].cause) != NULL);
        free(found);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cluster__the_cause_comes_first),
        cmocka_unit_test(test_cluster__the_clock_of_the_fewest_is_wrong),
        cmocka_unit_test(test_cluster__its_time_is_compared_with_this_machine),
        cmocka_unit_test(test_cluster__no_quorum_is_worse_than_a_node),
        cmocka_unit_test(test_cluster__an_election_is_no_loss),
        cmocka_unit_test(test_cluster__a_switch_over_has_voters_at_both_sites),
        cmocka_unit_test(test_cluster__a_warning_has_its_own_subject),
        cmocka_unit_test(test_cluster__a_warning_is_known_by_its_code),
        cmocka_unit_test(test_cluster__a_full_standby_disk_is_only_a_warning),
        cmocka_unit_test(test_cluster__the_health_decides),
        cmocka_unit_test(test_cluster__one_node_alone_is_no_fault),
        cmocka_unit_test(test_others__what_does_not_answer_is_named),
        cmocka_unit_test(test_member_tls__one_common_host_is_enough),
        cmocka_unit_test(test_webhooks__are_bad_once_they_fail_for_long),
        cmocka_unit_test(test_webhooks__of_a_team_are_no_fault_of_the_cluster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
