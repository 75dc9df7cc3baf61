#include "cli/doctor/cluster.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/doctor/ask.h"
#include "cli/doctor/findings.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"
#include "cli/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson cluster status` and `token create`, answered by a running node. */

static struct {
    const char *ttl, *uses;
} given;

static const char *const status_usage =
    "Usage: caisson cluster status [CLIENT OPTIONS]\n"
    "\n"
    "The first line sums up the status. Then come the members, the leader, and whether the\n"
    "cluster can lose a node now. For remedies, run caisson doctor. Exit code 0: it can lose a\n"
    "node; 1: it cannot (the last line says why); 5: no quorum, or no answer.\n"
    "\n"
    "Example:\n"
    "  caisson cluster status --server http://10.0.0.2:5000\n";

/* A rounded size such as "12.3G". */
static void size_cell(struct cli_table *table, const json_t *bytes)
{
    static const char units[] = "BKMGTP";
    double size = json_is_integer(bytes) ? (double)json_integer_value(bytes) : -1;
    size_t i = 0;

    while (size >= 1000 && i + 2 < sizeof units) {
        size /= 1024;
        i++;
    }
    if (size < 0) {
        cli_table_cell(table, "-");
    } else {
        cli_table_cell(table, i == 0 ? "%.0f%c" : "%.1f%c", size, units[i]);
    }
}

static void up_cell(struct cli_table *table, const json_t *is_reachable)
{
    cli_table_cell(table, "%s", json_is_true(is_reachable) ? "yes" : "NO");
}

/* A node knows only the URL scheme of its own clients. */
static void clients_cell(struct cli_table *table, const json_t *member)
{
    cli_table_cell(table, "%s", cli_text_or(member, "url", cli_text_or(member, "address", "-")));
}

static const struct cli_column member_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ID", "id", .absent = "-"},
    {"ROLE", "role", .absent = "-"},
    {"UP", "reachable", up_cell},
    {"TERM", "term", cli_cell_number, .absent = "-"},
    {"COMMIT", "commit_index", cli_cell_number, .absent = "-"},
    {"APPLIED", "applied_index", cli_cell_number, .absent = "-"},
    {"FREE", "free_bytes", size_cell},
    {"VERSION", "version", .absent = "-"},
    {"BUILD", "build", .absent = "-"},
    {"CLIENTS", .cell = clients_cell},
    {0},
};

static void trip_cell(struct cli_table *table, const json_t *us)
{
    if (json_integer_value(us) == 0) {
        cli_table_cell(table, "-");
    } else {
        cli_table_cell(table, "%.2f ms", (double)json_integer_value(us) / 1000);
    }
}

static void skew_cell(struct cli_table *table, const json_t *ms)
{
    cli_table_cell(table, "%+" JSON_INTEGER_FORMAT " ms", json_integer_value(ms));
}

/* Values outside of the log that members report: distance from the answering node, clocks, file
 * sizes. */
static const struct cli_column reported_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ROUND TRIP", "round_trip_us", trip_cell},
    {"CLOCK", "clock_skew_ms", skew_cell, .absent = "-"},
    {"LOG", "log_bytes", size_cell},
    {"SNAPSHOT", "snapshot_bytes", size_cell},
    {0},
};

static void print_node(const json_t *cluster)
{
    const json_t *node = json_object_get(cluster, "node");

    printf("syncs of this node's log: p50 %.1f ms, p99 %.1f ms; %" PRId64
           " blob%s under-replicated\n",
           (double)json_member_int(node, "fsync_p50_us", 0) / 1000,
           (double)json_member_int(node, "fsync_p99_us", 0) / 1000,
           json_member_int(cluster, "under_replicated", 0),
           cli_plural(json_member_int(cluster, "under_replicated", 0)));
}

/* Only administrators may see the affected images; others get only the number. */
static void print_lost(const struct cli_client *client, int64_t lost)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/lost"};
    struct cli_reply reply = {0};

    printf("LOST: %" PRId64 " blob%s no good copy on any node: push %s again\n", lost,
           lost == 1 ? " has" : "s have", lost == 1 ? "it" : "them");
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        cli_lost_print(json_object_get(reply.body, "images"));
        if (json_is_false(json_object_get(reply.body, "is_complete"))) {
            printf("  and perhaps more: there are too many to list all\n");
        }
    } else {
        printf("  an administrator sees here which images need them\n");
    }
    cli_reply_release(&reply);
}

/* Content that the answering node still has to fetch; prints nothing if there is none. */
static void print_repair(const struct cli_client *client, const json_t *repair)
{
    int64_t missing = json_member_int(repair, "missing_blobs", 0);
    int64_t lost = json_member_int(repair, "lost_blobs", 0);
    int64_t moving = json_member_int(repair, "moving_blobs", 0);
    int64_t left = json_member_int(repair, "seconds_left", -1);

    if (missing > 0) {
        printf("repair: this node lacks %" PRId64 " blob%s, %" PRId64 " bytes", missing,
               cli_plural(missing), json_member_int(repair, "missing_bytes", 0));
        if (left >= 0) {
            printf(", about %" PRId64 " s left", left);
        }
        printf("\n");
    }
    if (moving > 0) {
        printf("rebalancing: %" PRId64 " blob%s, %" PRId64 " bytes still move to this node\n",
               moving, cli_plural(moving), json_member_int(repair, "moving_bytes", 0));
    }
    if (lost > 0) {
        print_lost(client, lost);
    }
}

static void print_collection(const json_t *collection)
{
    const json_t *last = json_object_get(collection, "last");
    const char *state = json_member_string(collection, "state");
    const char *why = json_member_string(collection, "why");
    int64_t due = json_member_int(collection, "due_leases", 0);
    int64_t starts_in = json_member_int(collection, "starts_in_seconds", 0);

    printf("collection: %s", why == NULL ? "?" : why);
    if (due > 0) {
        printf("; %" PRId64 " lease%s over", due, due == 1 ? " is" : "s are");
    }
    if (state != NULL && strcmp(state, "waiting") == 0 && starts_in > 0) {
        printf(", taken in %" PRId64 " s", starts_in);
    }
    if (json_is_object(last)) {
        printf("; last %" PRId64 " blob%s, %" PRId64 " bytes, %s",
               json_member_int(last, "blobs", 0), cli_plural(json_member_int(last, "blobs", 0)),
               json_member_int(last, "bytes", 0), json_member_string(last, "ended"));
    }
    printf("\n");
}

static bool is_bad(const struct findings *found)
{
    const struct finding *worst = findings_worst(found);

    return worst != NULL && worst->level == FINDING_BAD;
}

/* The first line sums up the status. The remotes are requested last, and only if nothing is already
 * as bad: all nodes are asked, which takes seconds if one does not answer. */
static void print_sentence(const struct cli_client *client, const json_t *cluster)
{
    struct findings *found = memory_zero(sizeof *found);

    cluster_find(cluster, found);
    if (findings_ask(client, "/api/v1/read-only", frozen_find, found) && !is_bad(found)) {
        findings_ask(client, "/api/v1/remotes?nodes=all", remotes_find, found);
    }
    findings_print_sentence(found, json_array_size(json_object_get(cluster, "members")) > 1
                                       ? "."
                                       : ", but no node may be lost.");
    free(found);
}

static void print_status(const struct cli_client *client, const json_t *cluster)
{
    json_t *verdict = json_object_get(cluster, "can_lose_a_node");
    const char *why = json_member_string(verdict, "why");
    const char *leader = json_member_string(cluster, "leader");
    bool can_lose = json_is_true(json_object_get(verdict, "yes"));
    json_t *member;
    size_t i;

    print_sentence(client, cluster);
    cli_table_list(member_columns, json_object_get(cluster, "members"));
    cli_table_list(reported_columns, json_object_get(cluster, "members"));
    printf("term %" PRId64 ", leader %s\n", json_member_int(cluster, "term", 0),
           leader == NULL ? "none" : leader);
    print_node(cluster);
    print_repair(client, json_object_get(cluster, "repair"));
    print_collection(json_object_get(cluster, "collection"));
    json_array_foreach(json_object_get(cluster, "warnings"), i, member)
    {
        cli_line("WARNING: %s", json_string_value(member));
    }
    printf("A node may %sbe lost now%s%s\n", can_lose ? "" : "not ", why == NULL ? "." : ": ",
           why == NULL ? "" : why);
}

static int judge_status(const json_t *cluster)
{
    if (json_is_true(json_object_get(json_object_get(cluster, "can_lose_a_node"), "yes"))) {
        return CLI_OK;
    }
    return json_member_string(cluster, "leader") == NULL ? CLI_NO_QUORUM : CLI_FAILED;
}

static int run_status(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster"};
    struct cli_reply reply;
    int code = cli_send(args->client, &call, &reply);

    if (code == CLI_OK && cli_wants_data()) {
        cli_reply_print(&reply);
    } else if (code == CLI_OK) {
        print_status(args->client, reply.body);
    }
    code = code == CLI_OK ? judge_status(reply.body) : code;
    cli_reply_release(&reply);
    return code;
}

static const char *const token_usage =
    "Usage: caisson cluster token create [--ttl DURATION] [--uses N] [CLIENT OPTIONS]\n"
    "\n"
    "  --ttl DURATION    30m, 24h (the default), 7d\n"
    "  --uses N          how many nodes may join with it (default 1)\n"
    "\n"
    "Prints only the token on stdout. Anyone who has it can add a member, or replace one by\n"
    "taking its name, so keep it secret.\n"
    "\n"
    "Example:\n"
    "  caisson cluster token create --ttl 30m --user admin --password-file pw > token\n";

static json_t *token_body(const char *ttl, const char *uses, struct reason *why)
{
    uint64_t ttl_ms, n = 1;

    if (cli_parse_duration(ttl == NULL ? "24h" : ttl, &ttl_ms, why) != OK) {
        return NULL;
    }
    if (uses != NULL && (bytes_to_uint(bytes_of_string(uses), &n) != OK || n > UINT32_MAX)) {
        (void)fail(why, ERROR_INVALID, "--uses is a number from 1 on, not '%s'", uses);
        return NULL;
    }
    return json_pack("{s:I, s:I}", "ttl_ms", (json_int_t)ttl_ms, "uses", (json_int_t)n);
}

static void print_token(const json_t *body)
{
    printf("%s\n", cli_text(body, "token"));
}

static bool is_create(const char *word)
{
    return strcmp(word, "create") == 0;
}

static const struct cli_option token_options[] = {
    CLI_OPTION("--ttl", given.ttl),
    CLI_OPTION("--uses", given.uses),
    {0},
};

static int run_token(const struct cli_args *args)
{
    struct reason why = {""};
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/join-tokens",
                                  .body = token_body(given.ttl, given.uses, &why)};

    return call.body == NULL ? cli_fail(CLI_USAGE, "%s", why.text)
                             : cli_show(args->client, &call, print_token, NULL);
}

const struct cli_command cli_cluster_commands[] = {
    {"cluster status", CLI_KEPT, "show the members, and whether the cluster can lose one",
     status_usage, CLI_ACTION(run_status)},
    {"cluster token", CLI_KEPT, "create a token that lets a node join", token_usage,
     CLI_ACTION(run_token, {1, 1, "it is `caisson cluster token create`", is_create},
                token_options)},
    {0},
};
