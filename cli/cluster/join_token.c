#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/id_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

/* `caisson join-token`: the secrets with which nodes join. */

static struct {
    const char *life, *uses;
    struct cli_list nodes;
} given = {.life = "24h"};

#define TOKENS "/api/v1/join-tokens"

static const char *const list_usage =
    "Usage: caisson join-token list\n"
    "\n"
    "Lists the join tokens that are still valid. Their secrets are not stored.\n"
    "\n"
    "Example:\n"
    "  caisson join-token list\n";

static const char *const show_usage =
    "Usage: caisson join-token show ID\n"
    "\n"
    "Shows a token without its secret. You can specify a prefix of the ID.\n"
    "\n"
    "Example:\n"
    "  caisson join-token show 3f9a\n";

static const char *const create_usage =
    "Usage: caisson join-token create [--node NAME]... [--uses N] [--for DURATION]\n"
    "\n"
    "  --node NAME       admit only a node with this name, even in place of an\n"
    "                    existing one; repeatable (default: any new name)\n"
    "  --uses N          how many joins it allows (default: 1, or one for each\n"
    "                    --node)\n"
    "  --for DURATION    lifetime of the token, such as 30m or 7d (default 24h)\n"
    "\n"
    "Creates a join token and prints it on stdout. The token is shown only once. Keep\n"
    "it secret: anyone who has it can add a node, which gets all data. The token is\n"
    "valid only while you are an administrator.\n"
    "\n"
    "Examples:\n"
    "  caisson join-token create --for 30m > token\n"
    "  caisson join-token create --node node-2\n";

static const char *const delete_usage =
    "Usage: caisson join-token delete ID\n"
    "\n"
    "Revokes a join token. Nodes that have already joined are not affected. You can\n"
    "specify a prefix of the ID.\n"
    "\n"
    "Example:\n"
    "  caisson join-token delete 3f9a\n";

/* The first token of a cluster from before version 0.12 begins with 2^32 - 1 uses. */
static void uses_cell(struct cli_table *table, const json_t *uses)
{
    if (json_integer_value(uses) > INT32_MAX) {
        cli_table_cell(table, "any");
    } else {
        cli_cell_number(table, uses);
    }
}

static void nodes_cell(struct cli_table *table, const json_t *nodes)
{
    if (json_array_size(nodes) > 0) {
        cli_cell_list(table, nodes);
    } else {
        cli_table_cell(table, json_is_array(nodes) ? "new" : "any");
    }
}

static const struct cli_column columns[] = {
    {"ID", "id"},
    {"EXPIRES", "expires", cli_cell_age},
    {"USES LEFT", "uses", uses_cell},
    {"CREATOR", "creator", .absent = "-"},
    {"NODES", "nodes", nodes_cell, .absent = "any"},
    {},
};

static void print_list(const json_t *body)
{
    cli_table_list(columns, json_object_get(body, "tokens"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, TOKENS, print_list);
}

/* Pass the token that the argument names to the next step. */
static int with_token(const struct cli_args *args,
                      int (*next)(const struct cli_args *args, const json_t *token))
{
    static const struct cli_id_kind kind = {"join token", "join-token list", "id", {"expires"}};
    json_t *body, *token = NULL;
    int code = cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = TOKENS}, &body);

    code = code != CLI_OK
               ? code
               : cli_id_find(&kind, json_object_get(body, "tokens"), args->items[0], &token);
    code = code != CLI_OK ? code : next(args, token);
    json_decref(body);
    return code;
}

static int show(const struct cli_args *, const json_t *token)
{
    if (cli_wants_data()) {
        cli_print_data(token);
    } else {
        cli_fields_print(columns, token);
    }
    return CLI_OK;
}

static int run_show(const struct cli_args *args)
{
    return with_token(args, show);
}

static void print_token(const json_t *body)
{
    cli_line("%s", cli_text(body, "token"));
}

static int run_create(const struct cli_args *args)
{
    struct cli_change change = {.call = {.method = "POST", .path = TOKENS}, .print = print_token};
    struct reason why = {""};
    uint64_t life_ms, n = given.nodes.n > 0 ? given.nodes.n : 1;

    if (cli_parse_duration(given.life, &life_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (given.uses != NULL &&
        (bytes_to_uint(bytes_of_string(given.uses), &n) != OK || n > UINT32_MAX)) {
        return cli_fail(CLI_USAGE, "--uses must be a number of at least 1, not '%s'", given.uses);
    }
    change.call.body =
        json_pack("{s:I, s:I}", "ttl_ms", (json_int_t)life_ms, "uses", (json_int_t)n);
    if (given.nodes.n > 0) {
        json_t *nodes = json_array();

        for (size_t i = 0; i < given.nodes.n; i++) {
            json_array_append_new(nodes, json_of_text(bytes_of_string(given.nodes.items[i])));
        }
        json_object_set_new(change.call.body, "nodes", nodes);
    }
    return cli_change(args, &change);
}

static int delete_token(const struct cli_args *args, const json_t *token)
{
    const char *id = cli_text(token, "id");
    const struct cli_change change = {
        .call = {.method = "DELETE", .path = CLI_PATH(TOKENS "/%s", CLI_ENCODED(id))},
        .name = id,
        .done = CLI_TEXT_OF("Deleted the join token %s.", id),
        .question = CLI_TEXT_OF("Delete the join token %s?", id)};

    return cli_change(args, &change);
}

static int run_delete(const struct cli_args *args)
{
    return with_token(args, delete_token);
}

/* A whole token is refused here, and not repeated in a message or a log. */
static bool is_id(const char *text)
{
    return cli_is_plain(text, "", 12) && text[strspn(text, "0123456789abcdef")] == '\0';
}

#define ONE_TOKEN {1, 1, "specify one token ID: see `caisson join-token list`", is_id}

static const struct cli_option create_options[] = {
    CLI_DURATION_OPTION("--for", given.life),
    CLI_OPTION("--node", given.nodes),
    CLI_OPTION("--uses", given.uses),
    {},
};

const struct cli_command cli_join_token_commands[] = {
    {"join-token list", "list the valid join tokens", list_usage, CLI_ACTION(run_list)},
    {"join-token show", "show when a token expires", show_usage, CLI_ACTION(run_show, ONE_TOKEN)},
    {"join-token create", "create a token that lets a node join", create_usage,
     CLI_ACTION(run_create, .options = create_options, .changes = true)},
    {"join-token delete", "revoke a token", delete_usage,
     CLI_ACTION(run_delete, ONE_TOKEN, .changes = true)},
    {},
};
