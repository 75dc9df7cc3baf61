#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/members.h"
#include "cli/cluster/sites.h"
#include "cli/cluster/status_tls.h"
#include "cli/doctor/ask.h"
#include "cli/doctor/bucket.h"
#include "cli/doctor/cluster.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/gc_waiting.h"
#include "cli/doctor/jobs.h"
#include "cli/doctor/remotes.h"
#include "cli/member_labels.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"
#include "cli/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson status`, answered by a running node. */

constexpr unsigned UNREADABLE_LISTED = 10;

#define STATUS_TEXT                                                                                \
    "Shows a health summary, the nodes, the leader, and whether you can safely take a\n"           \
    "node down. For suggested fixes, run `caisson doctor`.\n"

static const char *const short_usage =
    "Usage: caisson status\n"
    "\n" STATUS_TEXT "\n"
    "`caisson cluster status` also shows details of the Raft log.\n"
    "\n"
    "Unlike `caisson cluster status`, this command exits with 0 for a healthy single\n"
    "node.\n"
    "\n"
    "Exit codes: 0 if the cluster can tolerate the loss of a node, or is a healthy\n"
    "single node; 1 if not (the output shows why); 5 if there is no quorum or no\n"
    "response. Warnings about a standby site do not change the exit code, so use\n"
    "`caisson doctor` to check that site in a script.\n"
    "\n"
    "Example:\n"
    "  caisson status\n";

static const char *const long_usage =
    "Usage: caisson cluster status\n"
    "\n" STATUS_TEXT "\n"
    "The exit code reports whether you can take a node down, so a single node exits\n"
    "with 1 even if it is healthy. To check its health, use `caisson status`.\n"
    "\n"
    "Exit codes: 0 if the cluster can tolerate the loss of a node; 1 if not (the last\n"
    "line shows why); 5 if there is no quorum or no response.\n"
    "\n"
    "Example:\n"
    "  caisson cluster status --server https://10.0.0.2:5000\n";

static bool is_single(const json_t *cluster)
{
    return json_array_size(json_object_get(cluster, "members")) == 1;
}

static void print_details(const json_t *cluster)
{
    const json_t *node = json_object_get(cluster, "node");

    cli_table_list(cli_member_columns, json_object_get(cluster, "members"));
    cli_member_table(cli_member_report_columns, json_object_get(cluster, "members"));
    cli_line("term %" PRId64 ", leader %s", json_member_int(cluster, "term", 0),
             cli_text_or(cluster, "leader", "none"));
    printf("log sync latency on this node: p50 %.1f ms, p99 %.1f ms; %" PRId64
           " blob%s under-replicated\n",
           (double)json_member_int(node, "fsync_p50_us", 0) / 1000,
           (double)json_member_int(node, "fsync_p99_us", 0) / 1000,
           json_member_int(cluster, "under_replicated", 0),
           cli_plural(json_member_int(cluster, "under_replicated", 0)));
}

static void print_unreadable(int64_t n, const json_t *objects)
{
    size_t i;

    cli_line("UNREADABLE: the bucket does not return %" PRId64 " object%s", n, cli_plural(n));
    for (i = 0; i < json_array_size(objects) && i < UNREADABLE_LISTED; i++) {
        const json_t *object = json_array_get(objects, i);

        cli_line("  %s: %s: %s", cli_text(object, "key"), cli_text(object, "cause"),
                 cli_text(object, "reason"));
    }
    if (i > 0 && (int64_t)i < n) {
        cli_line("  and more, which caisson bucket verify lists");
    }
    cli_line("  " BUCKET_UNREADABLE_REMEDY);
}

/* Only administrators may see the affected images and keys; others get only the numbers. */
static void print_lost(const struct cli_client *client, const json_t *cluster)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/lost"};
    int64_t lost = json_member_int(json_object_get(cluster, "repair"), "lost_blobs", 0);
    int64_t unreadable =
        json_member_int(json_object_get(cluster, "bucket"), "unreadable_objects", 0);
    struct cli_reply reply = {};
    const json_t *details;

    if (lost == 0 && unreadable == 0 && !cluster_has_problem(cluster, "lost_content")) {
        return;
    }
    details = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200 ? reply.body
                                                                                  : NULL;
    lost = json_member_int(details, "blobs", lost); /* The repair's number may be older. */
    if (lost > 0) {
        printf("LOST: %" PRId64 " blob%s no intact copy on any node: push %s again, "
               "or run caisson backup repair PLACE\n",
               lost, lost == 1 ? " has" : "s have", lost == 1 ? "it" : "them");
        cli_lost_print(json_object_get(details, "images"));
        cli_lost_receipts_print(json_object_get(details, "receipts"));
        if (details == NULL) {
            printf("  log in as an administrator to see the affected images\n");
        } else if (json_is_false(json_object_get(details, "is_complete"))) {
            printf("  more images may be affected: there are too many to list\n");
        }
    }
    if (unreadable > 0) {
        print_unreadable(unreadable, json_object_get(details, "unreadable"));
    }
    cli_reply_release(&reply);
}

/* Content that the answering node still has to fetch; prints nothing if there is none. */
static void print_repair(const json_t *repair)
{
    int64_t missing = json_member_int(repair, "missing_blobs", 0);
    int64_t moving = json_member_int(repair, "moving_blobs", 0);
    int64_t left = json_member_int(repair, "seconds_left", -1);

    if (missing > 0) {
        printf("repair: this node is missing %" PRId64 " blob%s, %s", missing, cli_plural(missing),
               CLI_SIZE((uint64_t)json_member_int(repair, "missing_bytes", 0)));
        if (left >= 0) {
            printf(", about %s left", CLI_DURATION((uint64_t)left * 1000));
        }
        printf("\n");
    }
    if (moving > 0) {
        printf("rebalancing: %" PRId64 " blob%s, %s still to be moved to this node\n", moving,
               cli_plural(moving), CLI_SIZE((uint64_t)json_member_int(repair, "moving_bytes", 0)));
    }
}

/* While another node is away, the witness's disk decides how long pushes go on. */
static void print_witness(const json_t *member)
{
    int64_t held = json_member_int(member, "held_blobs", 0);
    int64_t room = json_member_int(member, "free_bytes", 0) -
                   json_member_int(member, "kept_free_bytes", 0);
    char holds[80] = "no content", takes[120] = "";

    if (held > 0) {
        snprintf(holds, sizeof holds, "%" PRId64 " blob%s, %s, for other nodes", held,
                 cli_plural(held), CLI_SIZE((uint64_t)json_member_int(member, "held_bytes", 0)));
    }
    if (json_is_true(json_object_get(member, "reachable")) &&
        json_object_get(member, "free_bytes") != NULL) {
        snprintf(takes, sizeof takes, "; it has room for %s of pushes while a node is down",
                 CLI_SIZE((uint64_t)(room > 0 ? room : 0)));
    }
    cli_line("witness: %s holds %s%s", cli_text_or(member, "name", "?"), holds, takes);
}

static void print_collection(const json_t *collection)
{
    const json_t *last = json_object_get(collection, "last");
    const char *state = json_member_string(collection, "state");
    const char *why = json_member_string(collection, "why");
    int64_t due = json_member_int(collection, "due_leases", 0);
    int64_t starts_in = json_member_int(collection, "starts_in_seconds", 0);

    printf("garbage collection: %s", why == NULL ? "?" : why);
    if (due > 0) {
        printf("; %" PRId64 " lease%s expired", due, due == 1 ? " is" : "s are");
    }
    if (state != NULL && strcmp(state, "waiting") == 0 && starts_in > 0) {
        printf(", starting in %s", CLI_DURATION((uint64_t)starts_in * 1000));
    }
    if (json_is_object(last)) {
        printf("; last run removed %" PRId64 " blob%s, %s, %s", json_member_int(last, "blobs", 0),
               cli_plural(json_member_int(last, "blobs", 0)),
               CLI_SIZE((uint64_t)json_member_int(last, "bytes", 0)),
               CLI_AGE(cli_time_of(json_object_get(last, "ended"))));
    }
    printf("\n");
}

/* Only those who may see the cluster's totals are told the stored bytes. */
static void print_bucket(const json_t *bucket)
{
    int64_t stored = json_member_int(bucket, "stored_bytes", -1);

    if (bucket != NULL) {
        cli_line("bucket: %s; %s%s%s to upload; this node caches %s of %s",
                 cli_text(bucket, "condition"), stored >= 0 ? CLI_SIZE((uint64_t)stored) : "",
                 stored >= 0 ? " stored, " : "",
                 CLI_SIZE((uint64_t)json_member_int(bucket, "waiting_bytes", 0)),
                 CLI_SIZE((uint64_t)json_member_int(bucket, "cache_bytes", 0)),
                 CLI_SIZE((uint64_t)json_member_int(bucket, "cache_limit_bytes", 0)));
    }
}

static void print_space(const json_t *space)
{
    int64_t copies = json_member_int(space, "copies", 0);

    if (json_object_get(space, "usable_bytes") == NULL) {
        cli_line("usable space: unknown, because a node has not reported its disk");
        return;
    }
    cli_line("usable space: %s with %" PRId64 " cop%s, on %s of disks; %s fills first",
             CLI_SIZE((uint64_t)json_member_int(space, "usable_bytes", 0)), copies,
             copies == 1 ? "y" : "ies", CLI_SIZE((uint64_t)json_member_int(space, "disk_bytes", 0)),
             cli_text(space, "limited_by"));
}

static void print_zone_health(const json_t *health)
{
    const char *answer = cli_text(health, "answer");

    cli_line("%s: %s",
             strcmp(answer, "yes") == 0  ? "The cluster can lose any one zone"
             : strcmp(answer, "no") == 0 ? "The cluster cannot lose a zone"
                                         : "It is not known whether the cluster can lose a zone",
             cli_text(health, "why"));
}

static bool is_bad(const struct findings *found)
{
    const struct doctor_finding *worst = findings_worst(found);

    return worst != NULL && worst->level == FINDING_BAD;
}

static bool has_failing_job(const json_t *cluster)
{
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        if (json_is_true(json_object_get(member, "has_failing_job"))) {
            return true;
        }
    }
    return false;
}

/* The first line sums up the status. More is requested only if nothing is bad already, because
 * that takes seconds if a node is sick or does not answer. */
static void print_sentence(const struct cli_client *client, const json_t *cluster)
{
    static const struct doctor_check frozen = {"/api/v1/read-only", frozen_find,
                                               .is_filtered = true},
                                     remotes = {"/api/v1/remotes?nodes=all", remotes_find};
    struct findings *found = memory_zero(sizeof *found);

    cluster_find(cluster, found);
    if (!is_bad(found) && has_failing_job(cluster)) {
        background_jobs_ask(client, cluster, found);
    }
    if (!is_bad(found) && findings_ask(client, &frozen, found) && !is_bad(found)) {
        findings_ask(client, &remotes, found);
    }
    if (!is_bad(found)) {
        status_tls_find(client, cluster, found);
    }
    findings_print_sentence(found, ".");
    free(found);
}

/* The last line has one of them already. */
static void print_problems(const json_t *cluster, const char *last)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(json_object_get(cluster, "problems"), i, problem)
    {
        const char *text = cli_text(problem, "text");

        if (last == NULL || strcmp(text, last) != 0) {
            cli_line("problem: %s", text);
        }
    }
}

static void print_status(const struct cli_args *args, const json_t *cluster, bool is_brief)
{
    json_t *health = json_object_get(cluster, "can_lose_a_node");
    const char *why = json_member_string(health, "why");
    bool can_lose = json_is_true(json_object_get(health, "yes"));
    char advice[FINDING_TEXT_MAX];
    json_t *member;
    size_t i;

    print_sentence(args->client, cluster);
    if (is_brief) {
        cli_member_table(cli_member_brief_columns, json_object_get(cluster, "members"));
    } else {
        print_details(cluster);
    }
    if (json_object_get(cluster, "sites") != NULL) {
        cli_table_list(cli_site_columns, json_object_get(cluster, "sites"));
    }
    print_repair(json_object_get(cluster, "repair"));
    print_lost(args->client, cluster);
    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        if (json_is_true(json_object_get(member, "witness"))) {
            print_witness(member);
        }
    }
    if (cli_members_have_labels(json_object_get(cluster, "members")) &&
        json_object_get(cluster, "space") != NULL) {
        print_space(json_object_get(cluster, "space"));
    }
    print_collection(json_object_get(cluster, "collection"));
    gc_waiting_print_if_full(args->client, cluster);
    print_bucket(json_object_get(cluster, "bucket"));
    if (!is_single(cluster)) {
        bucket_print_members(cluster);
    }
    json_array_foreach(json_object_get(cluster, "warnings"), i, member)
    {
        cli_line("WARNING: %s", json_string_value(member));
    }
    print_problems(cluster, why);
    if (cluster_advise_without_quorum(cluster, advice)) {
        cli_line("%s", advice);
    }
    if (json_object_get(cluster, "can_lose_a_zone") != NULL) {
        print_zone_health(json_object_get(cluster, "can_lose_a_zone"));
    }
    if (cluster_has_problem(cluster, "old_level")) {
        printf("Stop the nodes that are not upgraded yet, upgrade them, and start them.\n");
    } else if (is_single(cluster)) {
        printf("This is the only node. With three nodes, you could take any one of them down.\n");
    } else if (cluster_count_active(cluster) == 1 &&
               json_array_size(json_object_get(cluster, "problems")) == 0) {
        printf("The active site has only one node. With three, you could take any one of them "
               "down.\n");
    } else {
        cli_line("%s%s%s",
                 can_lose ? "You can take any one node down" : "Do not take a node down now",
                 why == NULL ? "." : ": ", why == NULL ? "" : why);
    }
}

static void print_joining(const json_t *cluster)
{
    struct findings *found = memory_zero(sizeof *found);

    cluster_find(cluster, found);
    findings_print_sentence(found, ".");
    cli_line("%s", found->list[0].fix);
    cli_line("Do not take a node down now.");
    free(found);
}

static bool is_healthy(const json_t *cluster)
{
    struct findings *found = memory_zero(sizeof *found);
    bool is_good;

    cluster_find(cluster, found);
    is_good = !is_bad(found) && !cluster_has_problem(cluster, "unknown");
    free(found);
    return is_good;
}

static int judge_status(const json_t *cluster, bool accepts_one_node)
{
    if (cluster_is_joining(cluster)) {
        return json_member_string(cluster, "leader") == NULL ? CLI_NO_QUORUM : CLI_FAILED;
    }
    if (json_is_true(json_object_get(json_object_get(cluster, "can_lose_a_node"), "yes"))) {
        return CLI_OK;
    }
    if (json_member_string(cluster, "leader") == NULL) {
        return CLI_NO_QUORUM;
    }
    return accepts_one_node && cluster_count_active(cluster) == 1 && is_healthy(cluster)
               ? CLI_OK
               : CLI_FAILED;
}

static int show_status(const struct cli_args *args, bool is_brief)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster"};
    struct cli_reply reply;
    int code = cli_send(args->client, &call, &reply);

    if (code == CLI_OK) {
        cluster_await_reports(args->client, &reply);
    }
    if (code == CLI_OK && cli_wants_data()) {
        cli_reply_print(&reply);
    } else if (code == CLI_OK && cli_is_quiet()) {
        cli_table_list(cli_member_columns, json_object_get(reply.body, "members"));
    } else if (code == CLI_OK && cluster_is_joining(reply.body)) {
        print_joining(reply.body);
    } else if (code == CLI_OK) {
        print_status(args, reply.body, is_brief);
    }
    code = code == CLI_OK ? judge_status(reply.body, is_brief) : code;
    cli_reply_release(&reply);
    return code;
}

/* `status` asks whether all is well, which a single node can be. */
static int run_status(const struct cli_args *args)
{
    return show_status(args, true);
}

/* `cluster status` asks whether a node can be taken down, which a single node cannot. */
static int run_cluster_status(const struct cli_args *args)
{
    return show_status(args, false);
}

const struct cli_command cli_status_commands[] = {
    {"status", "show the health of the cluster", short_usage, CLI_ACTION(run_status)},
    {"cluster status", "show the nodes and whether one can be taken down", long_usage,
     CLI_ACTION(run_cluster_status)},
    {},
};
