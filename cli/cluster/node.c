#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/members.h"
#include "cli/output.h"
#include "cli/table.h"

/* `caisson node list`, `show` and `delete`. `node move` is in cli/cluster/init.c. */

static struct {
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
    struct cli_column columns[2 * CLI_COLUMNS_MAX] = {{0}};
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

/* --- delete ----------------------------------------------------------------------------------- */

static const char *const delete_usage =
    "Usage: caisson node delete NAME [--force]\n"
    "\n"
    "  --force    delete the node even if some of its blobs have too few copies on\n"
    "             other nodes\n"
    "\n"
    "Permanently removes a failed or unneeded node from the cluster. The command\n"
    "fails if the remaining nodes would have no quorum, or if content would be lost.\n"
    "\n"
    "The node's process exits automatically. Its data directory cannot be reused, but\n"
    "the machine can join again with an empty one (`caisson cluster join`). You do\n"
    "not need to delete a node that you replace with a node of the same name.\n"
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

static int run_remove(const struct cli_args *args)
{
    return delete_node(args, args->items[0], args->items[0]);
}

static const struct cli_option delete_options[] = {CLI_OPTION("--force", given.is_forced), {0}};
static const struct cli_option remove_options[] = {CLI_OPTION("--lose-data", given.is_forced), {0}};

const struct cli_command cli_node_commands[] = {
    {"node list", CLI_NEW, "list the nodes of the cluster", list_usage, CLI_ACTION(run_list)},
    {"node show", CLI_NEW, "show one node", show_usage, CLI_ACTION(run_show, ONE_NODE)},
    {"node delete", CLI_NEW, "remove a node from the cluster", delete_usage,
     CLI_ACTION(run_delete, ONE_NODE, delete_options, .changes = true)},
    CLI_OLD_SPELLING("cluster remove", "node delete", "",
                     CLI_ACTION(run_remove, ONE_NODE, remove_options, .changes = true)),
    {0},
};
