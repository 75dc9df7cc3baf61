#include "cli/doctor/cluster.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "cli/doctor/bucket.h"
#include "cli/doctor/findings.h"
#include "cli/member_labels.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned APART_MOST_MS = 3600 *
                                   1000; /* The clock of an operator's machine may be inexact. */
constexpr int SKEW_MOST_MS = 5000;       /* Tokens and certificates depend on clocks. */
constexpr int SLOW_SYNC_US = 200000;
constexpr int DISK_SOON_PART = 10; /* Percent of free space. */
constexpr int DISK_BAD_PART = 3;
constexpr int MEMBERS_MAX = 64;

static const char *name_of(const json_t *object)
{
    const char *name = json_member_string(object, "name");

    return name != NULL ? name : "a node";
}

/* Write a list such as "node-2, node-3". Returns the number of names. */
static size_t list_unreachable(const json_t *members, char *out, size_t size)
{
    size_t n = 0, i;
    json_t *member;

    out[0] = '\0';
    json_array_foreach(members, i, member)
    {
        if (json_is_false(json_object_get(member, "reachable"))) {
            size_t used = strlen(out);

            snprintf(out + used, size - used, "%s%s", n > 0 ? ", " : "", name_of(member));
            n++;
        }
    }
    return n;
}

/* The role is the one in the log. During a switch-over, the labels say otherwise. */
static bool has_vote(const json_t *member)
{
    return !bytes_equal_string(json_member_bytes(member, "role"), "learner");
}

/* Are most voters reachable? Then only a leader is missing, and they will elect one. */
static bool has_majority(const json_t *members)
{
    size_t n_voters = 0, n_reached = 0, i;
    json_t *member;

    json_array_foreach(members, i, member)
    {
        if (has_vote(member)) {
            n_voters++;
            n_reached += json_is_true(json_object_get(member, "reachable"));
        }
    }
    return n_reached > n_voters / 2;
}

/* Returns NULL if the node that answered is not among the members. */
static const json_t *answering_member(const json_t *cluster)
{
    struct bytes id = json_member_bytes(json_object_get(cluster, "node"), "id");
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        if (bytes_equal(json_member_bytes(member, "id"), id)) {
            return member;
        }
    }
    return NULL;
}

bool cluster_is_joining(const json_t *cluster)
{
    return json_member_string(json_object_get(cluster, "node"), "id") != NULL &&
           answering_member(cluster) == NULL;
}

/* --- the cluster's own list of problems (node/api/cluster/cluster_health.h)
 * -------------------------- */

static bool is_of_kind(const json_t *problem, const char *kind)
{
    return bytes_equal_string(json_member_bytes(problem, "kind"), kind);
}

static size_t count_problems(const json_t *cluster, const char *kind)
{
    const json_t *problem;
    size_t n = 0, i;

    json_array_foreach(json_object_get(cluster, "problems"), i, problem)
    {
        n += is_of_kind(problem, kind);
    }
    return n;
}

bool cluster_has_problem(const json_t *cluster, const char *kind)
{
    return count_problems(cluster, kind) > 0;
}

size_t cluster_count_active(const json_t *cluster)
{
    const json_t *member;
    size_t n = 0, i;

    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        n += !cli_member_is_standby(member);
    }
    return n;
}

bool cluster_is_settling(const json_t *cluster)
{
    size_t n = count_problems(cluster, "unknown") + count_problems(cluster, "log_link");

    return cluster_is_joining(cluster) ||
           (n > 0 && n + count_problems(cluster, "few_copies") ==
                         json_array_size(json_object_get(cluster, "problems")));
}

/* NULL: another check tells it, with more details. */
static const char *subject_of(const json_t *problem)
{
    static const struct {
        const char *kind, *subject;
    } subjects[] = {
        {"no_quorum", NULL},          {"no_room", NULL},
        {"few_copies", "content"},    {"slow_disk", "disk"},
        {"log_link", "network"},      {"content_link", "network"},
        {"cannot_write", "content"},  {"no_room_for_copies", "content"},
        {"lost_content", "content"},  {"standby_node", "standby"},
        {"site_behind", "standby"},   {"lost_files", "disk"},
        {"missing_blobs", "content"}, {"client_port", "network"},
    };

    for (size_t i = 0; i < sizeof subjects / sizeof subjects[0]; i++) {
        if (is_of_kind(problem, subjects[i].kind)) {
            return subjects[i].subject;
        }
    }
    return "members";
}

static void find_problems(const json_t *cluster, struct findings *out)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(json_object_get(cluster, "problems"), i, problem)
    {
        const char *subject = subject_of(problem);
        const char *remedy = json_member_string(problem, "remedy");

        if (subject == NULL) {
            continue;
        }
        findings_add(out,
                     json_is_false(json_object_get(problem, "urgent")) ? FINDING_SOON : FINDING_BAD,
                     subject, BYTES_FMT, BYTES_ARG(json_member_bytes(problem, "text")));
        if (remedy != NULL) {
            findings_fix(out, "%s", remedy);
        }
    }
}

/* --- the rest of its answer ------------------------------------------------------------------- */

static bool is_answer_of_standby(const json_t *cluster)
{
    const json_t *self = answering_member(cluster);

    return self != NULL && cli_member_is_standby(self);
}

/* A node cannot tell a cluster that has gone on at other addresses from an outage. */
#define REJOIN                                                                                     \
    "If the cluster was recovered without this node, run caisson cluster join --keep-content "     \
    "here. "

static bool sees_other_cluster(const json_t *cluster)
{
    const json_t *code;
    size_t i;

    json_array_foreach(json_object_get(cluster, "warning_codes"), i, code)
    {
        if (json_is_string(code) && strcmp(json_string_value(code), "other-cluster") == 0) {
            return true;
        }
    }
    return false;
}

bool cluster_advise_without_quorum(const json_t *cluster, char out[FINDING_TEXT_MAX])
{
    const json_t *standby = json_array_get(json_object_get(cluster, "sites"), 1);

    if (!json_is_false(json_object_get(cluster, "has_quorum")) || cluster_is_joining(cluster) ||
        has_majority(json_object_get(cluster, "members"))) {
        return false;
    }
    if (sees_other_cluster(cluster)) {
        snprintf(out, FINDING_TEXT_MAX, "Follow the advice in the warning about the other cluster");
        return true;
    }
    if (json_member_int(standby, "nodes", 0) == 0) {
        snprintf(out, FINDING_TEXT_MAX,
                 "Start the nodes that are down, or repair the network. " REJOIN
                 "If the other nodes are permanently lost, see caisson cluster recover --help");
        return true;
    }
    /* In a switch-over, the other site still has votes, and whichever site remains takes over. */
    if (json_member_int(standby, "voters", 0) > 0) {
        snprintf(
            out, FINDING_TEXT_MAX,
            "Start the nodes that are down, or repair the network. Only if one site is "
            "permanently lost, let the other one take over: see caisson site take-over --help");
        return true;
    }
    snprintf(
        out, FINDING_TEXT_MAX,
        "Start the nodes that are down, or repair the network. Run caisson status at both "
        "sites, because the active one may still be working. " REJOIN
        "Only if most of the active site's nodes are "
        "permanently lost: if one of them still has its disk, see caisson cluster recover --help. "
        "Otherwise run caisson site take-over %.63s --dry-run at a node of the standby site",
        name_of(standby));
    return true;
}

static void find_cut_off(const json_t *cluster, struct findings *out)
{
    const json_t *sites = json_object_get(cluster, "sites");
    const char *stale_for = json_member_string(json_array_get(sites, 1), "stale_for");

    findings_add(out, FINDING_BAD, "standby",
                 "this standby node cannot reach a quorum of the active site %s, so it refuses "
                 "pushes and %s%s%s",
                 name_of(json_array_get(sites, 0)),
                 stale_for != NULL ? "serves old tags for at most " : "pulls by tag",
                 stale_for != NULL ? stale_for : "",
                 stale_for != NULL ? " after the last contact" : "");
}

/* Members without a vote are no part of the quorum, so starting one would not help. */
static void find_no_quorum(const json_t *members, struct findings *out)
{
    json_t *voters = json_array(), *member;
    char names[160];
    size_t i, n;

    json_array_foreach(members, i, member)
    {
        if (has_vote(member)) {
            json_array_append(voters, member);
        }
    }
    n = json_array_size(voters);
    findings_add(out, FINDING_BAD, "members",
                 "no quorum, so pushes are refused: of %zu %s%s, %s cannot be reached", n,
                 n < json_array_size(members) ? "voter" : "node", cli_plural((int64_t)n),
                 list_unreachable(voters, names, sizeof names) > 0 ? names : "too many");
    json_decref(voters);
}

static void find_members(const json_t *cluster, struct findings *out)
{
    const json_t *members = json_object_get(cluster, "members");
    bool has_quorum = !json_is_false(json_object_get(cluster, "has_quorum"));
    size_t n_all = json_array_size(members), n_before = findings_count(out), n;
    char names[160], advice[FINDING_TEXT_MAX];

    n = list_unreachable(members, names, sizeof names);
    if (cluster_advise_without_quorum(cluster, advice)) {
        if (is_answer_of_standby(cluster)) {
            find_cut_off(cluster, out);
        } else {
            find_no_quorum(members, out);
        }
        findings_fix(out, "%s", advice);
    }
    find_problems(cluster, out);
    if (n == 0 && findings_count(out) == n_before) {
        findings_add(out, FINDING_GOOD, "members", "%zu, %s", n_all,
                     n_all == 1 ? "this node has not joined any other" : "all reachable");
    }
    if (!has_quorum && has_majority(members)) {
        findings_add(out, FINDING_BAD, "members",
                     "the nodes are electing a leader, and pushes wait for it");
        findings_fix(out, "This usually takes a few seconds. If it continues, check the log of "
                          "each node: journalctl -u caisson.");
    }
}

static int compare_skews(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

/* The median skew of all clocks, relative to the answering node, whose own clock may be the wrong
 * one. With two members, nobody can tell which clock is wrong: assume the other one. */
static int64_t usual_skew(const json_t *members)
{
    int64_t skews[MEMBERS_MAX];
    size_t n = 0, i;
    json_t *member;

    json_array_foreach(members, i, member)
    {
        if (n < MEMBERS_MAX && json_object_get(member, "clock_skew_ms") != NULL) {
            skews[n++] = json_member_int(member, "clock_skew_ms", 0);
        }
    }
    if (n < 3) {
        return 0;
    }
    qsort(skews, n, sizeof skews[0], compare_skews);
    return skews[n / 2];
}

static void find_clock(const json_t *member, int64_t usual_ms, struct findings *out)
{
    int64_t skew_ms = json_member_int(member, "clock_skew_ms", usual_ms) - usual_ms;

    if (llabs(skew_ms) > SKEW_MOST_MS) {
        findings_add(out, FINDING_BAD, "clock", "the clock of %s is %" PRId64 " s %s",
                     name_of(member), (int64_t)(llabs(skew_ms) / 1000),
                     skew_ms > 0 ? "ahead" : "behind");
        findings_fix(out, "Enable time synchronization on every node: timedatectl set-ntp true.");
    }
}

void cluster_time_find(const json_t *cluster, uint64_t now_ms, struct findings *out)
{
    const json_t *node = json_object_get(cluster, "node");
    uint64_t time_ms = cli_time_of(json_object_get(node, "time"));
    uint64_t cleanup_ms = cli_time_of(json_object_get(node, "cleanup_time"));
    uint64_t apart_ms = time_ms > now_ms ? time_ms - now_ms : now_ms - time_ms;
    char text[DURATION_TEXT_MAX];

    if (time_ms == 0) {
        return;
    }
    if (apart_ms > APART_MOST_MS) {
        duration_format(apart_ms, text);
        findings_add(out, FINDING_SOON, "clock", "the cluster's time is %s %s this machine's", text,
                     time_ms > now_ms ? "ahead of" : "behind");
        findings_fix(out, time_ms > now_ms
                              ? "If the nodes' clocks are wrong, correct them before you restart "
                                "a node."
                              : "If the nodes' clocks are wrong, stop cleanup with caisson hold "
                                "create --all, and then correct them.");
    } else if (time_ms > cleanup_ms + APART_MOST_MS) {
        duration_format(time_ms - cleanup_ms, text);
        findings_add(out, FINDING_GOOD, "clock",
                     "the time moved ahead by %s, which cleanup ignores for up to a day", text);
    }
}

#define FULL_DISK_FIX                                                                              \
    "Delete images and run `caisson gc run --now`, or use a larger disk (free_space_mark is the "  \
    "limit)."

/* A member that has not reported yet has no sizes. */
static void find_disk(const json_t *member, struct findings *out)
{
    int64_t total = json_member_int(member, "total_bytes", 0);
    int64_t free_bytes = json_member_int(member, "free_bytes", total);
    int64_t part = total > 0 ? free_bytes / (total / 100 + 1) : 100;
    bool is_full = total > 0 && free_bytes < json_member_int(member, "kept_free_bytes", 0);
    /* No push waits for a disk of the standby site. */
    enum finding_level worst = cli_member_is_standby(member) ? FINDING_SOON : FINDING_BAD;

    if (json_is_true(json_object_get(member, "out_of_inodes"))) {
        findings_add(
            out, worst, "disk", "the disk of %s has no free inodes: it %s", name_of(member),
            cli_member_is_standby(member) ? "stores no further copies" : "rejects uploads");
        findings_fix(out, "Remove files from that file system (see df -i), or move the data to a "
                          "file system with more inodes, such as XFS.");
    } else if (json_is_true(json_object_get(member, "witness")) &&
               (is_full || part < DISK_SOON_PART)) {
        findings_add(out, is_full ? FINDING_BAD : FINDING_SOON, "disk",
                     "the disk of the witness %s is %s: pushes %s while another node is down",
                     name_of(member), is_full ? "full" : "nearly full",
                     is_full ? "fail" : "will soon fail");
        findings_fix(out, "Start all nodes, so that the witness can hand its copies back. If it "
                          "holds none, free some space, or use a larger disk.");
    } else if (is_full && cli_member_is_standby(member)) {
        findings_add(out, FINDING_SOON, "disk",
                     "the disk of the standby node %s is full: it stores no further copies",
                     name_of(member));
        findings_fix(out, FULL_DISK_FIX);
    } else if (is_full) {
        findings_add(out, FINDING_BAD, "disk",
                     "the disk of %s is full: it rejects uploads with %" PRId64 " MiB left",
                     name_of(member), free_bytes >> 20);
        findings_fix(out, FULL_DISK_FIX);
    } else if (part < DISK_SOON_PART) {
        findings_add(out, part < DISK_BAD_PART ? worst : FINDING_SOON, "disk",
                     "the disk of %s is nearly full: %" PRId64 "%% (%" PRId64 " MiB) free",
                     name_of(member), part, free_bytes >> 20);
        findings_fix(
            out, "Run caisson quota list to see the usage. Delete images, or use a larger disk.");
    }
}

static void find_versions(const json_t *members, struct findings *out)
{
    const json_t *first = json_array_get(members, 0);
    json_t *member;
    size_t i;

    json_array_foreach(members, i, member)
    {
        const char *a = json_member_string(first, "version");
        const char *b = json_member_string(member, "version");

        if (a != NULL && b != NULL && strcmp(a, b) != 0) {
            findings_add(out, FINDING_SOON, "versions", "%s runs %s, and %s runs %s",
                         name_of(first), a, name_of(member), b);
            findings_fix(
                out, "Upgrade the older nodes. New features require the new version on all nodes.");
            return;
        }
    }
}

static void find_slow_disk(const json_t *member, struct findings *out)
{
    int64_t sync_us = json_member_int(member, "fsync_p99_us", 0);

    if (sync_us > SLOW_SYNC_US) {
        findings_add(out, FINDING_SOON, "disk",
                     "the disk of %s is slow: its p99 write latency is %" PRId64 " ms",
                     name_of(member), sync_us / 1000);
        findings_fix(out, "%s Use an SSD, or check for other programs that write to it.",
                     cli_member_is_standby(member)
                         ? "This disk adds to the lag of the standby site."
                         : "Every push waits for this disk.");
    }
}

static const char *warning_code(const json_t *cluster, size_t i)
{
    const char *code =
        json_string_value(json_array_get(json_object_get(cluster, "warning_codes"), i));
    size_t n_warnings = json_array_size(json_object_get(cluster, "warnings"));
    size_t n_unfenced = json_array_size(json_object_get(cluster, "unfenced"));

    if (code != NULL) {
        return code;
    }
    /* A server below feature level 9 sends no codes. It warns of certificates, and then of each
     * node that is not fenced. */
    return i + n_unfenced < n_warnings ? "certificate" : "fence";
}

/* The cluster's own warnings are plain sentences. Those about certificates include their remedy,
 * and find_unfenced() reports those about the fence. */
static void find_warnings(const json_t *cluster, struct findings *out)
{
    json_t *warning;
    size_t i;

    json_array_foreach(json_object_get(cluster, "warnings"), i, warning)
    {
        const char *text = json_string_value(warning), *code = warning_code(cluster, i);

        if (text != NULL && strcmp(code, "fence") != 0) {
            findings_add(out, FINDING_SOON,
                         strcmp(code, "certificate") == 0 ? "certificate" : "cluster", "%s", text);
        }
    }
}

static void find_unfenced(const json_t *nodes, struct findings *out)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        findings_add(out, FINDING_SOON, "fence",
                     "%s of the old cluster is not fenced yet, and may still serve clients",
                     name_of(node));
        findings_fix(
            out,
            "Keep clients away from it. It is fenced once this cluster reaches it at " BYTES_FMT
            ". If it is gone for good, run caisson site forget %s.",
            BYTES_ARG(json_member_bytes(node, "address")), name_of(node));
    }
}

static void find_joining(const json_t *cluster, struct findings *out)
{
    findings_add(out, FINDING_SOON, "members",
                 "%s is still joining the cluster, and does not know its state yet",
                 name_of(json_object_get(cluster, "node")));
    findings_fix(out, "Try again in a moment, or ask another node. If this continues, check that "
                      "the other nodes can reach this node's cluster ports, and read its log: "
                      "journalctl -u caisson.");
}

/* Among findings of the same level, the worst come first. */
void cluster_find(const json_t *cluster, struct findings *out)
{
    const json_t *members = json_object_get(cluster, "members");
    const json_t *redundancy = json_object_get(cluster, "can_lose_a_node");
    const char *why = json_member_string(redundancy, "why");
    int64_t usual_ms = usual_skew(members);
    json_t *member;
    size_t i, n_before = findings_count(out);

    if (cluster_is_joining(cluster)) {
        find_joining(cluster, out);
        return;
    }
    find_members(cluster, out);
    if (json_object_get(cluster, "problems") == NULL) {
        findings_add(out, FINDING_SOON, "versions", "this node's version is too old to be checked");
        findings_fix(out, "Upgrade all nodes.");
    }
    json_array_foreach(members, i, member)
    {
        find_disk(member, out);
        find_clock(member, usual_ms, out);
        find_slow_disk(member, out);
    }
    find_versions(members, out);
    find_warnings(cluster, out);
    find_unfenced(json_object_get(cluster, "unfenced"), out);
    /* A single node is a choice, not a problem. */
    if (json_is_false(json_object_get(redundancy, "yes")) && cluster_count_active(cluster) > 1 &&
        findings_count(out) == n_before) {
        findings_add(out, FINDING_SOON, "members", "the cluster cannot lose a node now: %s",
                     why != NULL ? why : "see caisson cluster status");
    }
    bucket_find(cluster, out);
}

/* A reminder: read-only mode does not end by itself. */
void frozen_find(const json_t *answer, struct findings *out)
{
    json_t *item;
    size_t i;

    json_array_foreach(json_object_get(answer, "read_only"), i, item)
    {
        const char *glob = json_member_string(item, "repositories");
        bool is_all = glob == NULL || strcmp(glob, "**") == 0;

        findings_add(out, FINDING_SOON, "read-only", "%s %s read-only since %s",
                     is_all ? "all repositories" : glob, is_all ? "are" : "is",
                     CLI_TIME(cli_time_of(json_object_get(item, "since"))));
        findings_fix(out, "To allow writes, run caisson read-only delete '%s'.",
                     glob != NULL ? glob : "**");
    }
}

static bool is_used_up(const json_t *quota, const char *used, const char *most)
{
    return json_is_integer(json_object_get(quota, most)) &&
           json_member_int(quota, used, 0) >= json_member_int(quota, most, 0);
}

/* The answer lists only quotas that are nearly full. */
void quotas_find(const json_t *answer, struct findings *out)
{
    json_t *quota;
    size_t i;

    json_array_foreach(json_object_get(answer, "quotas"), i, quota)
    {
        const char *glob = json_member_string(quota, "repositories");
        bool is_full;

        if (json_member_int(quota, "bytes", 0) == 0 && json_member_int(quota, "tags", 0) == 0) {
            continue; /* A quota of 0 forbids pushes on purpose. */
        }
        is_full = is_used_up(quota, "bytes", "max_bytes") || is_used_up(quota, "tags", "max_tags");
        findings_add(out, FINDING_SOON, "quota", "the quota of %s is %s", glob != NULL ? glob : "?",
                     is_full ? "full" : "nearly full");
        findings_fix(out, "Run caisson quota list to see the usage. Delete images, or raise the "
                          "quota with caisson quota update.");
    }
}

void directories_find(const json_t *answer, struct findings *out)
{
    json_t *directory;
    size_t i;

    json_array_foreach(json_object_get(answer, "directories"), i, directory)
    {
        const char *state = json_member_string(directory, "state");
        const char *problem = json_member_string(directory, "problem");
        const json_t *warnings = json_object_get(directory, "warnings"), *warning;
        size_t k;

        json_array_foreach(warnings, k, warning)
        {
            findings_add(out, FINDING_BAD, "directory", "the directory %s: %s", name_of(directory),
                         json_is_string(warning) ? json_string_value(warning) : "?");
        }
        if (problem != NULL || (state != NULL && strcmp(state, "answers") != 0)) {
            findings_add(out, FINDING_BAD, "directory", "the directory %s: %s", name_of(directory),
                         problem != NULL ? problem : "it does not respond");
            findings_fix(out, "caisson directory test %s USER shows the failing step.",
                         name_of(directory));
        } else if (json_array_size(warnings) == 0) {
            findings_add(out, FINDING_GOOD, "directory", "%s answers", name_of(directory));
        }
    }
}

static void advise_login_test(const json_t *directories, struct bytes source, struct findings *out)
{
    const json_t *directory;
    bool is_directory = false;
    size_t i;

    json_array_foreach(directories, i, directory)
    {
        is_directory |= bytes_equal(json_member_bytes(directory, "name"), source);
    }
    findings_fix(out, "caisson %s test " BYTES_FMT "%s shows the failing step.",
                 is_directory ? "directory" : "issuer", BYTES_ARG(source),
                 is_directory ? " USER" : "");
}

/* Anyone can make a login fail for one user, so such a failure is not a warning. */
void failures_find(const json_t *answer, const json_t *directories, struct findings *out)
{
    json_t *failure;
    size_t i;

    json_array_foreach(json_object_get(answer, "failures"), i, failure)
    {
        struct bytes kind = json_member_bytes(failure, "kind");
        bool is_person = bytes_equal_string(kind, "person");

        if (json_is_true(json_object_get(failure, "is_over")) && !is_person) {
            continue;
        }
        findings_add(out,
                     is_person                           ? FINDING_GOOD
                     : bytes_equal_string(kind, "setup") ? FINDING_BAD
                                                         : FINDING_SOON,
                     "logins", "%s at " BYTES_FMT ": " BYTES_FMT,
                     is_person ? "the last rejection was" : "none has succeeded since a failure",
                     BYTES_ARG(json_member_bytes(failure, "time")),
                     BYTES_ARG(json_member_bytes(failure, "reason")));
        if (!is_person) {
            advise_login_test(directories, json_member_bytes(failure, "source"), out);
        }
    }
}

void mirrors_find(const json_t *answer, struct findings *out)
{
    json_t *mirror;
    size_t i;

    json_array_foreach(json_object_get(answer, "mirrors"), i, mirror)
    {
        const json_t *state = json_object_get(mirror, "state");

        if (json_member_int(state, "failed", 0) > 0) {
            findings_add(out, FINDING_SOON, "mirror", "the mirror %s %s", name_of(mirror),
                         json_member_int(state, "tags", 0) == 0 ? "chose nothing"
                                                                : "is incomplete");
            findings_fix(out, "Run caisson mirror show %s for the cause.", name_of(mirror));
        }
    }
}

void robots_find(const json_t *answer, struct findings *out)
{
    const json_t *first = NULL, *robot;
    size_t i, n = 0;

    json_array_foreach(json_object_get(answer, "robots"), i, robot)
    {
        if (json_is_true(json_object_get(robot, "person_removed")) && n++ == 0) {
            first = robot;
        }
    }
    if (n > 0) {
        findings_add(out, FINDING_SOON, "robots",
                     "%zu robot%s whose responsible user was removed, such as " BYTES_FMT, n,
                     n == 1 ? "" : "s", BYTES_ARG(json_member_bytes(first, "name")));
        findings_fix(out,
                     "caisson robot list marks them. Reassign each robot with caisson robot update "
                     "ROBOT --person NAME, or delete it with caisson robot delete ROBOT.");
    }
}
