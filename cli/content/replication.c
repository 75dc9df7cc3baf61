/* `caisson replication`: how many nodes store each blob, in the cluster and for patterns. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/filtered_list.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#define PATH "/api/v1/settings"

static struct {
    const char *copies, *quorum, *store;
    bool is_forced;
} given;

/* --- showing ---------------------------------------------------------------------------------- */

/* The row of the cluster's default is the top level of the answer. There, "repositories" is the
 * list of the other rows and not a pattern, so its cell shows the text for a blank. */
static const struct cli_column columns[] = {
    {"REPOSITORIES", "repositories", .blank = "(all others)"},
    {"COPIES", "copies", cli_cell_number},
    {"WRITE QUORUM", "write_quorum", cli_cell_number},
    {"STORE", "store", .blank = "disk"},
    {},
};

static void print_notice(const json_t *body)
{
    if (json_member_string(body, "notice") != NULL && !cli_is_quiet()) {
        cli_line("Note: %s", cli_text(body, "notice"));
    }
}

static void print_all(const json_t *body)
{
    const json_t *list = json_object_get(body, "repositories");
    struct cli_table table;

    cli_table_open(&table, columns);
    if (!cli_is_quiet()) {
        cli_table_row(&table, columns, body);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        cli_table_row(&table, columns, json_array_get(list, i));
    }
    cli_table_print(&table);
    print_notice(body);
}

static void print_one(const json_t *setting)
{
    cli_fields_print(columns, setting);
    print_notice(setting);
}

static int run_list(const struct cli_args *args)
{
    return cli_filtered_list_get(args->client, PATH, print_all);
}

/* --- changing --------------------------------------------------------------------------------- */

static int find(const struct cli_client *client, const char *name, json_t **out, uint64_t *seen)
{
    struct cli_reply reply;
    int code = cli_send(client, &(struct cli_call){.method = "GET", .path = PATH}, &reply);
    size_t i;
    json_t *one;

    if (code != CLI_OK) {
        return code;
    }
    *seen = reply.index;
    *out = name[0] == '\0' ? json_incref(reply.body) : NULL;
    json_array_foreach(json_object_get(reply.body, "repositories"), i, one)
    {
        if (*out == NULL && strcmp(cli_text(one, "repositories"), name) == 0) {
            *out = json_incref(one);
        }
    }
    code = *out == NULL ? cli_filtered_list_check(reply.body) : CLI_OK;
    cli_reply_release(&reply);
    return code;
}

/* The server keeps what a request leaves out. */
static int prepare(struct setting_call *call)
{
    const struct edit_member members[] = {
        {"copies", "copies", &given.copies, EDIT_NUMBER, .is_needed = given.store == NULL},
        {"store", "store", &given.store, EDIT_TEXT},
        {"write-quorum", "write_quorum", &given.quorum, EDIT_NUMBER},
        {},
    };
    json_t *body = call->change.call.body;
    int code = edit_by_pattern(call);

    if (code != CLI_OK || call->verb == SETTING_DELETE) {
        return code;
    }
    code = edit_apply(call, members);
    cli_add_force(body, given.is_forced);
    return code;
}

static const struct cli_setting replication = {"replication", PATH, .find = find,
                                               .prepare = prepare, .print = print_one};

#define OPTIONS                                                                                    \
    CLI_OPTION("--copies", given.copies), CLI_OPTION("--write-quorum", given.quorum),              \
        CLI_OPTION("--store", given.store), CLI_OPTION("--force", given.is_forced)
#define OPTIONS_HELP                                                                               \
    "  --copies N         the number of nodes that store the content\n"                            \
    "  --write-quorum N   the number of durable copies before a push succeeds\n"                   \
    "  --store WHERE      disk, both (disks and the bucket), or bucket (the disks are\n"           \
    "                     only a cache); see `caisson bucket create`\n"                            \
    "  --force            accept a write quorum above the number of live nodes,\n"                 \
    "                     or a change of --store that would overfill the disks\n"
#define ONE_PATTERN {1, 1, "specify one repository pattern, such as 'scratch/**'"}
#define ONE_OR_NONE {0, 1, "specify one repository pattern, or none for the cluster"}

static const struct cli_option options[] = {OPTIONS, {}};

const struct cli_command cli_replication_commands[] = {
    {"replication list", "list how many nodes store each blob",
     "Usage: caisson replication list\n\nExample:\n  caisson replication list\n",
     CLI_ACTION(run_list)},
    {"replication show", "show the replication of a pattern or the cluster",
     "Usage: caisson replication show [PATTERN]\n\nExample:\n"
     "  caisson replication show 'scratch/**'\n",
     CLI_SETTING_SHOW(replication, ONE_OR_NONE)},
    {"replication create", "set the number of copies for some repositories",
     "Usage: caisson replication create PATTERN --copies N [OPTIONS]\n"
     "\n" OPTIONS_HELP "\n"
     "The most specific pattern applies, unless a longer one is safer.\n"
     "\n"
     "Example:\n  caisson replication create 'scratch/**' --copies 2\n",
     CLI_SETTING(create, replication, ONE_PATTERN, options)},
    {"replication update", "change the replication of a pattern or the cluster",
     "Usage: caisson replication update [PATTERN] [OPTIONS]\n"
     "\n" OPTIONS_HELP "\n"
     "Without PATTERN, the command changes the default for all other repositories. The\n"
     "initial default is 3 copies and a write quorum of 2.\n"
     "\n"
     "Example:\n  caisson replication update --copies 5 --write-quorum 3\n",
     CLI_SETTING(update, replication, ONE_OR_NONE, options)},
    {"replication delete", "delete the replication setting of a pattern",
     "Usage: caisson replication delete PATTERN\n\nExample:\n"
     "  caisson replication delete 'scratch/**'\n",
     CLI_SETTING(delete, replication, ONE_PATTERN)},
    {},
};
