/* The cluster's problems, and whether a node may go, from the members' reports. */

#include "node/api/cluster/cluster_health.h"
#include "node/api/cluster/cluster_view.h"
#include "node/core/control/troubles.h"
#include "store/catalog/level.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "tests/lib/site_fixture.h"
#include "tests/lib/test.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cluster_view view;

/* The log lists the members in the reverse order of the catalog. */
static struct member_status *told(size_t node)
{
    return &view.log.members[view.log.n_members - node];
}

static uint32_t bit(size_t node)
{
    return 1u << (view.log.n_members - node);
}

/* Nodes n1, n2, ..., as n1 sees them when all is well. */
static void begin(size_t n)
{
    memset(&view, 0, sizeof view);
    view.n_members = view.log.n_members = n;
    view.log.id = view.log.leader = 1;
    view.log.has_quorum = true;
    view.log.health = HEALTH_GOOD;
    view.write_quorum = 2;
    view.level = LEVEL_FLOOR;
    for (size_t node = 1; node <= n; node++) {
        struct member_view *member = &view.members[node - 1];

        *member = (struct member_view){
            .id = node, .role = "follower", .reachable = true, .data_address = "host:5200"};
        snprintf(member->name, sizeof member->name, "n%zu", node);
        *told(node) = (struct member_status){.member = {node, "host:5100"},
                                             .role = MEMBER_VOTER,
                                             .connected = true,
                                             .has_told = true,
                                             .free_bytes = 100,
                                             .kept_free = 10,
                                             .health = HEALTH_GOOD,
                                             .hears = (1u << n) - 1,
                                             .has_report = true,
                                             .reaches = (1u << n) - 1};
    }
}

static void silence(size_t node, enum member_health health)
{
    told(node)->health = health;
    told(node)->hears = told(node)->reaches = 0;
    told(node)->has_report = false;
}

static void cut(size_t one, size_t other)
{
    told(one)->hears &= ~bit(other);
    told(other)->hears &= ~bit(one);
}

static void check(enum health_answer answer, size_t n_problems, const char *why)
{
    cluster_health_judge(&view, &view.health);
    if (view.health.can_lose_a_node != answer || view.health.n_problems != n_problems ||
        strstr(view.health.why, why) == NULL) {
        fail_msg("wanted '%s', got %s with %zu problems: %s", why,
                 health_answer_name(view.health.can_lose_a_node), view.health.n_problems,
                 view.health.why);
    }
}

static void test_health__three_healthy_nodes_are_needed(void **)
{
    begin(3);
    check(HEALTH_ANSWER_YES, 0, "all 3 voters are healthy");
    view.log.has_quorum = false;
    check(HEALTH_ANSWER_NO, 1, "no quorum now");
    view.log.id = 4;
    check(HEALTH_ANSWER_NO, 1, "is still joining");
    view.log.has_quorum = true;
    check(HEALTH_ANSWER_NO, 1, "is still joining");
    begin(2);
    check(HEALTH_ANSWER_NO, 0, "2 voting nodes");
    begin(3);
    told(2)->is_leaving = true;
    check(HEALTH_ANSWER_NO, 1, "n2 is stopping");
    for (enum member_health health = HEALTH_DISK_SLOW; health < HEALTH_N; health++) {
        begin(3);
        told(3)->health = health;
        check(HEALTH_ANSWER_NO, 1, "n3");
    }
}

static void test_health__changes_need_a_majority_of_working_disks(void **)
{
    begin(3);
    told(2)->health = HEALTH_DISK_HANGS;
    told(3)->health = HEALTH_STUCK;
    check(HEALTH_ANSWER_NO, 3,
          "changes are refused: 1 of 3 nodes can store them, and 2 are needed");
    begin(5);
    told(2)->health = told(3)->health = HEALTH_DISK_HANGS;
    check(HEALTH_ANSWER_NO, 2, "n2 is not ready");
    told(4)->health = HEALTH_DISK_FAILS;
    check(HEALTH_ANSWER_NO, 4, "2 of 5 nodes");
}

static void test_health__without_fresh_reports_it_is_unknown(void **)
{
    begin(3);
    silence(2, HEALTH_UNKNOWN);
    check(HEALTH_ANSWER_UNKNOWN, 1, "n2 has not reported its health");
    begin(3);
    told(3)->reported_ms_ago = CLUSTER_HEALTH_REPORT_COUNTS_MS + 1;
    check(HEALTH_ANSWER_UNKNOWN, 1, "n3 has not recently reported");
    begin(3);
    told(3)->reaches &= ~bit(2);
    check(HEALTH_ANSWER_UNKNOWN, 1, "n3 has not reported yet whether it reaches n2");
    view.single = 1;
    check(HEALTH_ANSWER_NO, 1, "on one node only");
}

static void test_health__a_broken_link_is_the_same_at_every_node(void **)
{
    for (size_t asked = 1; asked <= 3; asked++) {
        begin(3);
        view.log.id = asked;
        told(3)->reaches &= ~bit(2);
        told(3)->troubles = TROUBLE_PROBE_FAILS;
        check(HEALTH_ANSWER_NO, 1, "n3 cannot reach n2 on port 5200");
        cut(2, 3);
        if (asked > 1) {
            view.members[4 - asked].reachable = false;
            silence(5 - asked, HEALTH_UNKNOWN);
        }
        check(HEALTH_ANSWER_NO, 1, "n2 and n3 cannot reach each other on port 5100,");
        assert_null(cluster_health_link_problem(&view.health, 1));
        assert_non_null(cluster_health_link_problem(&view.health, 2));
        assert_non_null(cluster_health_link_problem(&view.health, 3));
    }
}

static void test_health__a_link_has_its_port_and_its_error(void **)
{
    static const char *const texts[] = {
        [PORT_DATA] = "n3 cannot reach n2 on port 5200, which carries content: the error",
        [PORT_LOG] = "n3 cannot reach n2 on port 5100, which carries the Raft log: the error",
        [PORT_CLIENTS] = "n3 cannot reach the client port of n2 at the error"};

    for (enum port port = PORT_DATA; port <= PORT_CLIENTS; port++) {
        begin(3);
        snprintf(view.members[1].client_address, MEMBER_ADDRESS_MAX, "host:5000");
        told(3)->fault = (struct link_fault){2, port, "the error"};
        if (port != PORT_CLIENTS) {
            told(3)->reaches &= ~bit(2);
            told(3)->troubles = TROUBLE_PROBE_FAILS;
        }
        check(HEALTH_ANSWER_NO, 1, texts[port]);
        assert_true((cluster_health_link_problem(&view.health, 2) == NULL) ==
                    (port == PORT_CLIENTS));
    }
    told(3)->fault.port = PORT_LOG;
    cut(2, 3);
    check(HEALTH_ANSWER_NO, 1, "each other on port 5100, which carries the Raft log: the error");
    cut(1, 3);
    snprintf(told(3)->link_error, sizeof told(3)->link_error, "no such name");
    check(HEALTH_ANSWER_NO, 1, "n3 is not reachable at host:5100: no such name");
    begin(3);
    silence(2, HEALTH_UNKNOWN);
    told(2)->is_one_way = true;
    check(HEALTH_ANSWER_NO, 1, "n2 cannot connect to the Raft port");
}

/* Otherwise a healthy node would wait for them before it is safe. */
static void test_health__absent_and_sick_nodes_have_no_broken_links(void **)
{
    begin(3);
    cut(1, 3);
    cut(2, 3);
    check(HEALTH_ANSWER_NO, 1, "n3 is not reachable at host:5100");
    view.members[2].role = "learner";
    check(HEALTH_ANSWER_NO, 1, "n3 has joined, but has not started yet");
    begin(3);
    told(3)->health = HEALTH_DISK_HANGS;
    told(1)->reaches &= ~bit(3);
    told(1)->troubles = TROUBLE_PROBE_FAILS;
    check(HEALTH_ANSWER_NO, 1, "n3 is not ready: its disk hangs");
    assert_null(cluster_health_link_problem(&view.health, 1));
}

static void test_health__troubles_of_other_nodes_count(void **)
{
    begin(3);
    told(2)->troubles = TROUBLE_SEES_CLONE | TROUBLE_ABOUT(3);
    check(HEALTH_ANSWER_NO, 1, "two processes are running as n3");
    told(2)->troubles = TROUBLE_CANNOT_WRITE;
    check(HEALTH_ANSWER_NO, 1, "n2 cannot store copies");
    told(2)->troubles = TROUBLE_STATES_DIFFER;
    check(HEALTH_ANSWER_NO, 1, "different metadata");
    told(2)->troubles = TROUBLE_BAD_SNAPSHOT;
    check(HEALTH_ANSWER_NO, 1, "the newest snapshot of n2 is damaged");
    told(2)->troubles = TROUBLE_NO_INODES;
    check(HEALTH_ANSWER_NO, 1, "no space on n2");
    begin(4);
    told(2)->free_bytes = 9;
    check(HEALTH_ANSWER_YES, 1, "all 4 voters");
    view.write_quorum = 3;
    check(HEALTH_ANSWER_NO, 1, "a push waits for 3 copies, and 2 nodes would be left");
}

static void test_health__only_new_content_may_lack_a_copy(void **)
{
    begin(3);
    view.under_replicated = 5;
    view.under_replicated_ms = 60000;
    check(HEALTH_ANSWER_YES, 0, "only new blobs are waiting");
    view.under_replicated = 5000;
    check(HEALTH_ANSWER_NO, 1, "5000 blobs have too few copies");
    view.under_replicated_ms = 2000;
    check(HEALTH_ANSWER_YES, 0, "only new blobs are waiting");
    told(3)->troubles = TROUBLE_REPAIR_BACKLOG;
    check(HEALTH_ANSWER_NO, 1, "too few copies");
    told(3)->troubles = TROUBLE_REPAIR_FULL;
    check(HEALTH_ANSWER_NO, 2, "too few copies");
}

static void test_health__each_blob_belongs_to_one_problem(void **)
{
    for (unsigned lost = 1; lost <= 3; lost++) {
        for (unsigned few = 0; few <= 3; few++) {
            begin(3);
            view.lost = lost;
            view.under_replicated = lost + few;
            check(HEALTH_ANSWER_NO, few > 0 ? 2 : 1, "no intact copy");
            assert_int_equal(strtoul(view.health.problems[0].text, NULL, 10), lost);
            assert_int_equal(strtoul(view.health.problems[1].text, NULL, 10), few);
        }
    }
}

static void test_health__a_node_counts_only_with_its_files(void **)
{
    begin(3);
    told(2)->troubles = TROUBLE_BLOBS_UNCHECKED;
    check(HEALTH_ANSWER_UNKNOWN, 1, "is still checking that its files are there");
    told(2)->troubles = TROUBLE_BLOBS_UNCHECKED | TROUBLE_BLOBS_MISSING;
    check(HEALTH_ANSWER_NO, 1, "blob files are missing");
    told(2)->troubles = TROUBLE_LOST_FILES;
    check(HEALTH_ANSWER_NO, 1, "has lost files of its Raft log");
    told(2)->troubles = 0;
    view.repair.files.is_unchecked = true;
    check(HEALTH_ANSWER_UNKNOWN, 1, "is still checking that its files are there");
    view.repair.files = (struct file_findings){.n_missing = 1};
    check(HEALTH_ANSWER_NO, 1, "blob files are missing");
}

static void test_health__problems_beyond_the_list_count(void **)
{
    begin(CONSENSUS_MEMBERS_MAX);
    for (size_t node = 1; node <= CONSENSUS_MEMBERS_MAX; node++) {
        told(node)->reaches = bit(node);
    }
    check(HEALTH_ANSWER_UNKNOWN, CLUSTER_HEALTH_PROBLEMS_MAX, "n1 has not reported yet whether");
    cut(15, 16);
    check(HEALTH_ANSWER_NO, CLUSTER_HEALTH_PROBLEMS_MAX, "n15 and n16");
    assert_int_equal(view.health.counts[PROBLEM_LOG_LINK], 1);
}

/* --- storage nodes and zones ------------------------------------------------------------------ */

/* One character for each node: the letter of its zone, a capital for a storage node in that zone,
 * '-' for a voter without a zone, and '_' for a storage node without one. */
static void begin_layout(const char *layout)
{
    struct member_record records[MEMBERS_MAX];
    size_t n = strlen(layout);

    begin(n);
    view.copies = 3;
    for (size_t i = 0; i < n; i++) {
        struct member_view *member = &view.members[i];

        member->level = 1;
        if (isalpha((unsigned char)layout[i])) {
            member->zone[0] = (char)tolower((unsigned char)layout[i]);
        }
        if (isupper((unsigned char)layout[i]) || layout[i] == '_') {
            member->is_nonvoting = true;
            member->role = "learner";
            told(i + 1)->role = MEMBER_LEARNER;
        }
        records[i] = (struct member_record){.id = member->id,
                                            .name = bytes_of_string(member->name),
                                            .labels.zone = bytes_of_string(member->zone)};
    }
    placement_make(records, n, NULL, 0, &view.placement);
}

static void stop(size_t node)
{
    for (size_t other = 1; other <= view.n_members; other++) {
        cut(node, other);
    }
    view.members[node - 1].reachable = false;
    silence(node, HEALTH_UNKNOWN);
}

static void check_zones(enum health_answer answer, const char *why)
{
    const struct zone_health *zones = &view.health.zones;

    cluster_health_judge(&view, &view.health);
    if (zones->can_lose_a_zone != answer || strstr(zones->why, why) == NULL) {
        fail_msg("wanted '%s', got %s: %s", why, health_answer_name(zones->can_lose_a_zone),
                 zones->why);
    }
}

static void test_health__storage_nodes_count_for_copies_but_not_for_the_quorum(void **)
{
    begin_layout("---__");
    check(HEALTH_ANSWER_YES, 0, "all 3 voters and 2 storage nodes are healthy");
    assert_int_equal(view.health.zones.n, 0);
    view.write_quorum = 4;
    check(HEALTH_ANSWER_YES, 0, "all 3 voters");
    view.write_quorum = 5;
    check(HEALTH_ANSWER_NO, 0, "4 nodes would be left");
    begin_layout("--___");
    check(HEALTH_ANSWER_NO, 0, "2 voting nodes");
    begin_layout("-__");
    check(HEALTH_ANSWER_NO, 0, "n1 is the only voter");
    told(1)->health = HEALTH_DISK_HANGS;
    check(HEALTH_ANSWER_NO, 2, "0 of 1 voters can store them");
    begin_layout("---__");
    told(3)->health = told(4)->health = told(5)->health = HEALTH_DISK_HANGS;
    check(HEALTH_ANSWER_NO, 3, "n3 is not ready");
}

static void test_health__a_storage_node_is_judged_like_any_other(void **)
{
    begin_layout("---_");
    told(1)->progress.commit_index = told(1)->progress.applied_index = 20000;
    told(2)->progress.applied_index = told(3)->progress.applied_index = 20000;
    check(HEALTH_ANSWER_NO, 1, "n4 is 20000 log entries behind");
    begin_layout("---_");
    silence(4, HEALTH_UNKNOWN);
    check(HEALTH_ANSWER_UNKNOWN, 1, "n4 has not reported its health");
    stop(4);
    check(HEALTH_ANSWER_NO, 1, "n4 is not reachable at");
    view.members[3].level = 0;
    check(HEALTH_ANSWER_NO, 1, "n4 has joined, but has not started yet");
    assert_null(strstr(view.health.why, "delete"));
    begin_layout("---_");
    view.members[3].level = 0;
    check(HEALTH_ANSWER_NO, 1, "n4 is still catching up");
    assert_null(strstr(view.health.why, "delete"));
}

static void test_health__a_pending_change_of_a_vote_is_a_problem(void **)
{
    begin_layout("abcA");
    view.members[3].is_nonvoting = false;
    check(HEALTH_ANSWER_NO, 1, "n4 is to become a voter");
    begin_layout("abca");
    view.members[3].is_nonvoting = true;
    check(HEALTH_ANSWER_NO, 1, "n4 is to become a storage node");
    check_zones(HEALTH_ANSWER_NO, "n4 is to become a storage node");
}

static void test_zones__the_layout_does_not_change_the_answer_for_a_node(void **)
{
    static const struct {
        const char *layout, *why;
        enum health_answer answer;
    } cases[] = {
        {"abc", "any one of the 3 zones", HEALTH_ANSWER_YES},
        {"abcab", "any one of the 3 zones", HEALTH_ANSWER_YES},
        {"abcAAA", "any one of the 3 zones", HEALTH_ANSWER_YES},
        {"aaa", "all nodes are in zone a", HEALTH_ANSWER_NO},
        {"abab", "is also acknowledged with copies in one", HEALTH_ANSWER_NO},
        {"abcb", "zone b has 2 of 4 votes", HEALTH_ANSWER_NO},
        {"aabC", "zone a has 2 of 3 votes", HEALTH_ANSWER_NO},
        {"aa--", "zone a has 2 of 4 votes", HEALTH_ANSWER_NO},
        {"ab-", "n3 has no zone", HEALTH_ANSWER_UNKNOWN},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin_layout(cases[i].layout);
        check_zones(cases[i].answer, cases[i].why);
        check(HEALTH_ANSWER_YES, 0, "healthy");
    }
    begin_layout("abc");
    view.members[1].is_witness = view.members[2].is_witness = true;
    check_zones(HEALTH_ANSWER_NO, "only one zone stores content");
}

static void test_zones__all_content_must_be_in_two(void **)
{
    begin_layout("abcab");
    view.in_one_zone = 7;
    check_zones(HEALTH_ANSWER_NO, "7 blobs are in only one zone: `caisson replication list`");
    view.misplaced = 7;
    check_zones(HEALTH_ANSWER_NO, "7 blobs are in only one zone, and the nodes are still copying");
    check(HEALTH_ANSWER_YES, 0, "healthy");
    view.copies = 1;
    check_zones(HEALTH_ANSWER_NO, "copies is 1");
}

static void test_zones__the_rest_must_take_a_push(void **)
{
    begin_layout("abcab");
    view.write_quorum = 4;
    check_zones(HEALTH_ANSWER_NO, "without zone a, 3 nodes with free space");
    view.write_quorum = 2;
    told(4)->free_bytes = 0;
    check_zones(HEALTH_ANSWER_YES, "room for pushes");
    told(4)->free_bytes = 100;
    told(3)->free_bytes = 0;
    check_zones(HEALTH_ANSWER_NO, "without zone a, only one zone would have free space");
}

static void test_zones__yes_needs_fresh_reports_and_all_links(void **)
{
    begin_layout("abcAB");
    told(5)->reported_ms_ago = CLUSTER_HEALTH_REPORT_COUNTS_MS + 1;
    check_zones(HEALTH_ANSWER_UNKNOWN, "n5 has not recently reported");
    begin_layout("abcAB");
    cut(2, 3);
    check_zones(HEALTH_ANSWER_NO, "n2 and n3 cannot reach each other");
    begin_layout("abcAB");
    stop(4);
    check_zones(HEALTH_ANSWER_NO, "n4 is not reachable");
    assert_int_equal(view.health.zones.list[0].n_members, 2);
    assert_int_equal(view.health.zones.list[0].n_running, 1);
}

/* --- the standby site ------------------------------------------------------------------------- */

/* n1 to n3 are the site main, and the rest is the site dr, which is in step. */
static void begin_sites(size_t n_standby)
{
    begin(3 + n_standby);
    view.sites = (struct sites_view){.active = {.name = "main"},
                                     .standby = {.name = "dr", .n_nodes = n_standby},
                                     .has_standby = true};
    for (size_t i = 3; i < view.n_members; i++) {
        view.members[i].is_standby = true;
        view.members[i].role = "learner";
        view.members[i].level = 1;
    }
}

/* The active site can still lose a node, and the first problem is this one. */
static void check_standby(size_t n_problems, enum problem_kind kind, const char *text)
{
    check(HEALTH_ANSWER_YES, n_problems, "all 3 voters are healthy");
    assert_int_equal(view.health.problems[0].kind, kind);
    assert_non_null(strstr(view.health.problems[0].text, text));
    assert_null(cluster_health_link_problem(&view.health, 1));
}

static void test_standby__a_long_or_unknown_lag_is_a_problem(void **)
{
    begin_sites(2);
    view.sites.standby.lag_ms = SITE_LAG_TOLERATED_MS;
    check(HEALTH_ANSWER_YES, 0, "all 3 voters are healthy");
    view.sites.standby.lag_ms++;
    check_standby(1, PROBLEM_SITE_BEHIND, "behind");
    view.sites.standby.lag_ms = SITE_LAG_UNKNOWN;
    check_standby(1, PROBLEM_SITE_BEHIND, "is unknown");
    begin_sites(0);
    check_standby(1, PROBLEM_SITE_BEHIND, "has no nodes");
}

static void test_standby__its_nodes_and_links_are_judged_apart(void **)
{
    begin_sites(2);
    stop(4);
    stop(5);
    check_standby(2, PROBLEM_STANDBY_NODE, "n4 of the standby site is not reachable");
    begin_sites(2);
    told(5)->health = HEALTH_DISK_FAILS;
    check_standby(1, PROBLEM_STANDBY_NODE, "n5 is not ready");
    begin_sites(2);
    cut(1, 5);
    view.members[4].reachable = false;
    silence(5, HEALTH_UNKNOWN);
    check_standby(1, PROBLEM_STANDBY_NODE, "n5 and n1 cannot reach each other");
    begin_sites(2);
    told(4)->reaches = bit(4) | bit(5);
    told(4)->troubles = TROUBLE_PROBE_FAILS;
    check_standby(1, PROBLEM_STANDBY_NODE, "carries content");
}

static void test_standby__a_node_that_is_cut_off_says_so(void **)
{
    begin_sites(1);
    view.log.id = 4;
    view.log.has_quorum = false;
    for (size_t node = 1; node <= 3; node++) {
        stop(node);
    }
    check(HEALTH_ANSWER_NO, 4, "standby site dr cannot reach a quorum of the active site main");
}

/* The site main has all its new votes, and the two nodes of dr have not lost theirs yet. */
static void begin_switch_over(void)
{
    begin_sites(2);
    view.members[3].role = view.members[4].role = "follower";
    view.sites.active.n_voters = 3;
    view.sites.standby.n_voters = 2;
}

static void test_standby__its_votes_count_during_a_switch_over(void **)
{
    begin_switch_over();
    check(HEALTH_ANSWER_NO, 1, "the site dr still has 2 of the 5 votes");
    told(2)->health = told(3)->health = HEALTH_DISK_FAILS;
    check(HEALTH_ANSWER_NO, 3, "n2 is not ready");
    begin_switch_over();
    told(3)->health = told(4)->health = told(5)->health = HEALTH_DISK_FAILS;
    check(HEALTH_ANSWER_NO, 5, "2 of 5 voters can store them, and 3 are needed");
    begin_switch_over();
    stop(5);
    check(HEALTH_ANSWER_NO, 2, "the switch-over to main has not ended");
    assert_int_equal(view.health.counts[PROBLEM_UNREACHABLE], 1);
}

/* --- the lag ---------------------------------------------------------------------------------- */

static uint64_t lag_at(struct catalog_fixture *fixture, uint64_t now_ms)
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    sites_view_of(&txn, &view.log, now_ms, &view.sites);
    catalog_read_end(&txn);
    return view.sites.standby.lag_ms;
}

static void test_lag__is_the_age_of_the_oldest_missing_entry_or_blob(void **)
{
    const struct digest digest = digest_of_text("a layer");
    struct catalog_fixture fixture;
    uint64_t pushed_ms;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_8);
    assert_int_equal(site_create(&fixture, "dr", 0), OK);
    begin_sites(2);
    assert_true(lag_at(&fixture, 0) == SITE_LAG_UNKNOWN);
    site_join(&fixture, 2, (struct label_change){.site = ""});
    site_join(&fixture, 4, (struct label_change){.site = "dr"});
    site_join(&fixture, 5, (struct label_change){.site = "dr"});
    told(4)->current_ms_ago = told(5)->current_ms_ago = UINT64_MAX;
    assert_true(lag_at(&fixture, 0) == SITE_LAG_UNKNOWN);

    /* The best member counts. A recent proof means no lag only while nothing is known to lack. */
    told(5)->current_ms_ago = 700;
    assert_int_equal(lag_at(&fixture, 0), 0);
    told(2)->progress.commit_index = 9;
    assert_int_equal(lag_at(&fixture, 0), 700);
    assert_int_equal(view.sites.standby.lag_entries, 9);
    told(5)->progress.applied_index = 9;
    view.log.has_quorum = false;
    assert_int_equal(lag_at(&fixture, 0), 700);
    view.log.has_quorum = true;
    told(5)->current_ms_ago = 90000;
    assert_int_equal(lag_at(&fixture, 0), 90000);

    told(5)->current_ms_ago = 700;
    assert_int_equal(site_push(&fixture, "a layer", IDS(1, 2)), OK);
    (void)lag_at(&fixture, 0);
    pushed_ms = view.sites.standby.content.oldest_missing_ms;
    assert_int_equal(lag_at(&fixture, pushed_ms + 5000), 5000);
    site_hold(&fixture, 4, &digest, true);
    assert_int_equal(lag_at(&fixture, pushed_ms + 5000), 0);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_health__three_healthy_nodes_are_needed),
        cmocka_unit_test(test_health__changes_need_a_majority_of_working_disks),
        cmocka_unit_test(test_health__without_fresh_reports_it_is_unknown),
        cmocka_unit_test(test_health__a_broken_link_is_the_same_at_every_node),
        cmocka_unit_test(test_health__a_link_has_its_port_and_its_error),
        cmocka_unit_test(test_health__absent_and_sick_nodes_have_no_broken_links),
        cmocka_unit_test(test_health__troubles_of_other_nodes_count),
        cmocka_unit_test(test_health__only_new_content_may_lack_a_copy),
        cmocka_unit_test(test_health__each_blob_belongs_to_one_problem),
        cmocka_unit_test(test_health__a_node_counts_only_with_its_files),
        cmocka_unit_test(test_health__problems_beyond_the_list_count),
        cmocka_unit_test(test_health__storage_nodes_count_for_copies_but_not_for_the_quorum),
        cmocka_unit_test(test_health__a_storage_node_is_judged_like_any_other),
        cmocka_unit_test(test_health__a_pending_change_of_a_vote_is_a_problem),
        cmocka_unit_test(test_zones__the_layout_does_not_change_the_answer_for_a_node),
        cmocka_unit_test(test_zones__all_content_must_be_in_two),
        cmocka_unit_test(test_zones__the_rest_must_take_a_push),
        cmocka_unit_test(test_zones__yes_needs_fresh_reports_and_all_links),
        cmocka_unit_test(test_standby__a_long_or_unknown_lag_is_a_problem),
        cmocka_unit_test(test_standby__its_nodes_and_links_are_judged_apart),
        cmocka_unit_test(test_standby__a_node_that_is_cut_off_says_so),
        cmocka_unit_test(test_standby__its_votes_count_during_a_switch_over),
        cmocka_unit_test(test_lag__is_the_age_of_the_oldest_missing_entry_or_blob),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
