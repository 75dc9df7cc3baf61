#include "base/clock.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/members.h"
#include "cli/member_labels.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/cluster/label_json.h"
#include "store/catalog/member_labels.h"

#include <string.h>
#include <uv.h>

/* `caisson node list`, `show`, `update` and `delete`. `node move` is in cli/cluster/init.c. */

constexpr int VOTE_WAIT_MS = 60000;
constexpr int VOTE_POLL_MS = 100;

static struct {
    struct cli_labels labels;
    const char *timeout;
    bool is_forced;
} given;

static const struct cli_call read_cluster = {.method = "GET", .path = "/api/v1/cluster"};

#define ONE_NODE {1, 1, "specify one node: see `caisson node list`"}

/* --- list and show ---------------------------------------------------------------------------- */

static const char *const list_usage =
    "Usage: caisson node list\n"
    "\n"
    "Lists the nodes of the cluster, as seen by the node that responds.\n"
    "\n"
    "Example:\n"
    "  caisson node list\n";

static const char *const show_usage =
    "Usage: caisson node show NAME\n"
    "\n"
    "Shows one node. NAME can also be the node's ID or a prefix of the ID.\n"
    "\n"
    "Example:\n"
    "  caisson node show node-2\n";

static int run_list(const struct cli_args *args)
{
    json_t *cluster;
    int code = cli_fetch(args->client, &read_cluster, &cluster);
    json_t *list = json_pack("{s:O*}", "members", json_object_get(cluster, "members"));

    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(list);
    } else if (code == CLI_OK) {
        cli_member_table(cli_member_brief_columns, json_object_get(list, "members"));
    }
    json_decref(list);
    json_decref(cluster);
    return code;
}

static void print_member(const json_t *cluster, const json_t *member)
{
    struct cli_column columns[2 * CLI_COLUMNS_MAX] = {};
    size_t n = 0;

    for (const struct cli_column *column = cli_member_columns; column->heading != NULL; column++) {
        columns[n++] = *column;
    }
    /* Both begin with the name. */
    for (const struct cli_column *column = cli_member_report_columns + 1; column->heading != NULL;
         column++) {
        columns[n++] = *column;
    }
    cli_member_add_label_columns(json_object_get(cluster, "members"), columns);
    cli_fields_print(columns, member);
}

static int run_show(const struct cli_args *args)
{
    json_t *cluster, *member = NULL;
    int code = cli_fetch(args->client, &read_cluster, &cluster);

    code = code != CLI_OK ? code : cli_member_find(cluster, args->items[0], &member);
    if (member != NULL && cli_wants_data()) {
        cli_print_data(member);
    } else if (member != NULL) {
        print_member(cluster, member);
    }
    json_decref(cluster);
    return code;
}

/* --- update ----------------------------------------------------------------------------------- */

static const char *const update_usage =
    "Usage: caisson node update NAME [--zone ZONE] [--weight N] [--votes yes|no]\n"
    "                                [--timeout DURATION]\n"
    "\n"
    "  --zone ZONE           the nodes of one zone may fail together, such as those\n"
    "                        in one rack; \"\" removes the zone\n"
    "  --weight N            the node's share of the content, from 1 to 100\n"
    "  --votes yes|no        whether the node is part of the quorum and can lead\n"
    "  --timeout DURATION    how long to wait for the vote to change (default: 1m)\n"
    "\n"
    "Changes the zone, weight or vote of a node while it serves clients. The command\n"
    "reports how much content will move, and warns if the change reduces fault\n"
    "tolerance. It fails if the voting nodes would have no quorum.\n"
    "\n"
    "Exit codes: 0 if the change has taken effect; 3 if the vote has not changed yet.\n"
    "In that case, the cluster keeps trying. Content moves in the background.\n"
    "\n"
    "Example:\n"
    "  caisson node update node-4 --zone b --votes no --dry-run\n";

static const json_t *member_with_id(const json_t *cluster, const char *id)
{
    json_t *member;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        if (strcmp(cli_text(member, "id"), id) == 0) {
            return member;
        }
    }
    return NULL;
}

/* Returns why the member's role in the log is not the wanted one, or NULL if it is. */
static const char *vote_obstacle(const json_t *cluster, const char *id, bool should_vote)
{
    const json_t *member = member_with_id(cluster, id);
    bool leads = strcmp(cli_text(member, "role"), "leader") == 0;
    bool votes = leads || strcmp(cli_text(member, "role"), "follower") == 0;

    if (!json_is_true(json_object_get(cluster, "has_quorum"))) {
        return "the cluster has no quorum";
    }
    if (member == NULL) {
        return "it is no longer a member";
    }
    if (json_is_true(json_object_get(member, "votes")) != should_vote) {
        return "the node that responds does not show this change";
    }
    if (votes == should_vote) {
        return NULL;
    }
    if (should_vote) {
        return json_is_true(json_object_get(member, "reachable"))
                   ? "it has not caught up with the log"
                   : "it is unreachable";
    }
    return leads ? "it must first hand the leadership to another voting node"
                 : "the leader has not changed its role, perhaps because a voting node is down";
}

static int wait_for_vote(const struct cli_args *args, const json_t *member, bool should_vote,
                         uint64_t timeout_ms)
{
    const char *name = cli_text(member, "name"), *verb = should_vote ? "gain" : "lose", *obstacle;
    uint64_t began_ms = clock_monotonic_ms();
    int code;

    for (;;) {
        json_t *cluster;

        code = cli_fetch(args->client, &read_cluster, &cluster);
        obstacle = vote_obstacle(cluster, cli_text(member, "id"), should_vote);
        json_decref(cluster);
        if (code != CLI_OK || obstacle == NULL || clock_monotonic_ms() - began_ms >= timeout_ms) {
            break;
        }
        progress_wait(began_ms, "waiting for %s to %s its vote: %s", name, verb, obstacle);
        uv_sleep(VOTE_POLL_MS);
    }
    progress_wait_end();
    if (code != CLI_OK || obstacle != NULL) {
        return cli_fail(CLI_WAITING,
                        "%s has yet to %s its vote: %s. The cluster keeps trying; run this "
                        "command again to wait for it",
                        name, verb, code == CLI_OK ? obstacle : "its role could not be read");
    }
    if (!cli_wants_data() && !cli_is_quiet()) {
        cli_line(should_vote ? "%s votes now." : "%s does not vote now.", name);
    }
    return CLI_OK;
}

/* Returns a list with the sentence on the content that will move, which the caller owns. */
static json_t *tell_of_moves(const json_t *trial)
{
    const json_t *moves = json_object_get(trial, "moves");
    json_int_t copies = json_integer_value(json_object_get(moves, "copies"));
    json_int_t bytes = json_integer_value(json_object_get(moves, "bytes"));

    if (copies == 0) {
        return json_pack("[s]", "this change moves no content");
    }
    return json_pack("[o]", json_sprintf("this change moves about %s (%lld %s) between the nodes",
                                         CLI_SIZE((uint64_t)bytes), (long long)copies,
                                         copies == 1 ? "copy" : "copies"));
}

static int update_node(const struct cli_args *args, const json_t *member,
                       const struct label_change *labels)
{
    const char *name = cli_text(member, "name");
    struct cli_change change = {
        .call = {.method = "PATCH",
                 .path = CLI_PATH("/api/v1/cluster/members/%.64s", cli_text(member, "id")),
                 .body = label_change_json(labels)},
        .name = name,
        .done = CLI_TEXT_OF("Updated the node %s.", name),
        .unchanged = CLI_TEXT_OF("The node %s already has these settings.", name)};
    json_t *trial;
    int code = cli_dry_run(args->client, &change.call, &trial);

    if (code != CLI_OK) {
        json_decref(change.call.body);
        return code;
    }
    change.warnings = labels->has_zone || labels->weight > 0 ? tell_of_moves(trial) : NULL;
    json_decref(trial);
    return cli_change(args, &change);
}

static int run_update(const struct cli_args *args)
{
    struct label_change labels = {.votes = VOTES_KEEP};
    uint64_t timeout_ms = VOTE_WAIT_MS;
    json_t *cluster, *member = NULL;
    struct reason why;
    int code;

    if (cli_labels_read(&given.labels, &labels, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (label_change_is_empty(&labels)) {
        return cli_fail(CLI_USAGE, "specify at least one of --zone, --weight and --votes");
    }
    if (given.timeout != NULL && cli_parse_duration(given.timeout, &timeout_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--timeout: %s", why.text);
    }
    code = cli_fetch(args->client, &read_cluster, &cluster);
    code = code != CLI_OK ? code : cli_member_find(cluster, args->items[0], &member);
    code = code != CLI_OK ? code : update_node(args, member, &labels);
    if (code == CLI_OK && labels.votes != VOTES_KEEP && !args->is_dry_run &&
        !cli_member_is_standby(member)) {
        code = wait_for_vote(args, member, labels.votes == VOTES_YES, timeout_ms);
    }
    json_decref(cluster);
    return code;
}

static const struct cli_option update_options[] = {
    CLI_LABEL_OPTIONS(given.labels), CLI_DURATION_OPTION("--timeout", given.timeout), {}};

/* --- delete ----------------------------------------------------------------------------------- */

static const char *const delete_usage =
    "Usage: caisson node delete NAME [--force]\n"
    "\n"
    "  --force    delete the node even if some of its blobs have too few copies on\n"
    "             other nodes\n"
    "\n"
    "Permanently removes a failed or unneeded node from the cluster. The command\n"
    "fails if the remaining nodes would have no quorum, or if content would be lost.\n"
    "Clients can keep pushing: the command waits until recent blobs are copied.\n"
    "\n"
    "The node's process exits automatically. The machine can come back with `caisson\n"
    "cluster join --keep-content`. You do not need to delete a node that you replace\n"
    "with a node of the same name.\n"
    "\n"
    "Example:\n"
    "  caisson node delete node-4\n";

/* key: the node's name or id. */
static int delete_node(const struct cli_args *args, const char *key, const char *name)
{
    const struct cli_change change = {
        .call = {.method = "DELETE",
                 .path = CLI_PATH("/api/v1/cluster/members/%.64s%s", key,
                                  given.is_forced ? "?lose_data=true" : ""),
                 .timeout_ms = 6 * 3600 * 1000}, /* The nodes first read the other copies. */
        .name = name,
        .done = CLI_TEXT_OF("%s was removed from the cluster.", name),
        .question = CLI_TEXT_OF("Permanently delete the node %s%s?", name,
                                given.is_forced ? ", even if content is lost" : "")};

    return cli_change(args, &change);
}

/* By its id: a node that joins under the name during the question is another one. */
static int run_delete(const struct cli_args *args)
{
    json_t *cluster, *member = NULL;
    int code = cli_fetch(args->client, &read_cluster, &cluster);

    code = code != CLI_OK ? code : cli_member_find(cluster, args->items[0], &member);
    if (code == CLI_OK) {
        code = delete_node(args, cli_text(member, "id"), cli_text(member, "name"));
    }
    json_decref(cluster);
    return code;
}

static const struct cli_option delete_options[] = {CLI_OPTION("--force", given.is_forced), {}};

const struct cli_command cli_node_commands[] = {
    {"node list", "list the nodes of the cluster", list_usage, CLI_ACTION(run_list)},
    {"node show", "show one node", show_usage, CLI_ACTION(run_show, ONE_NODE)},
    {"node update", "change the zone, weight or vote of a node", update_usage,
     CLI_ACTION(run_update, ONE_NODE, update_options, .changes = true)},
    {"node delete", "remove a node from the cluster", delete_usage,
     CLI_ACTION(run_delete, ONE_NODE, delete_options, .changes = true)},
    {},
};
