#include "base/bytes.h"
#include "cli/access/grants.h"
#include "cli/account_argument.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/table.h"
#include "store/catalog/access/account_name.h"

#include <string.h>

/* `caisson key ...`: the user's own keys, including those of `caisson login`. */

#define KEYS "/api/v1/access/keys"

static struct {
    const char *expires;
    struct cli_list limits;
} given;

static const char *const add_usage =
    "Usage: caisson key add PLACE [--expires 12h] [--limit ACTIONS:PATTERN]... [CLIENT OPTIONS]\n"
    "\n"
    "Prints a key: a password for programs that expires. PLACE says where it is used;\n"
    "the key replaces an earlier one of the same place.\n"
    "\n"
    "  --expires TIME           time until it expires: 12h by default, 30d at most\n"
    "  --limit ACTIONS:PATTERN  allow no more than that; for images only\n"
    "\n"
    "Example:\n"
    "  caisson key add build --user alice --password-file pw --limit 'pull:dev/**'\n";

static const struct cli_option add_options[] = {
    CLI_OPTION("--expires", given.expires),
    CLI_OPTION("--limit", given.limits),
    {0},
};

static int run_add(const struct cli_args *args)
{
    struct cli_call call = {.method = "POST", .path = KEYS};
    json_t *limits = given.limits.n > 0 ? cli_grants_read(given.limits.items, given.limits.n)
                                        : NULL;

    if (given.limits.n > 0 && limits == NULL) {
        return CLI_USAGE;
    }
    call.body = json_pack("{s:s, s:o*}", "name", args->items[0], "limits", limits);
    cli_add_text(call.body, "expires", given.expires);
    return cli_show_key(args->client, &call, "password");
}

static const char *const remove_usage =
    "Usage: caisson key remove NAME [CLIENT OPTIONS]\n"
    "\n"
    "Ends a key at once, on all nodes. NAME is as `caisson key list` shows it. Administrators\n"
    "may end any key.\n"
    "\n"
    "Example:\n"
    "  caisson key remove alice@laptop --user alice --password-file pw\n";

/* OWNER@LABEL; the server says what is wrong with a single word. */
static bool is_key_name(const char *text)
{
    const char *at = strrchr(text, '@');
    size_t size = at != NULL ? (size_t)(at - text) : strlen(text);

    return text[0] == '\0' || (account_name_is_valid(bytes_of(text, size)) &&
                               (at == NULL || key_label_is_valid(bytes_of_string(at + 1))));
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH(KEYS "/%s", CLI_ENCODED(args->items[0]))};

    return cli_send_and_say(args->client, &call, "%s is revoked", args->items[0]);
}

static const char *const list_usage = "Usage: caisson key list [-o json] [CLIENT OPTIONS]\n"
                                      "\n"
                                      "Lists your own keys; for administrators all keys.\n"
                                      "\n"
                                      "Example:\n"
                                      "  caisson key list --user alice --password-file pw\n";

static void print_keys(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"KEY", "name", .absent = "?"},
        {"MADE", "made", .absent = "?"},
        {"ENDS", "expires", .absent = "?"},
        {"VALID", NULL, cli_cell_valid},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "keys"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, KEYS, print_keys);
}

const struct cli_command cli_key_commands[] = {
    {"key add", CLI_KEPT, "create a key for your programs", add_usage,
     CLI_ACTION(run_add, {1, 1, "name the place of one key, such as 'laptop'"}, add_options)},
    {"key remove", CLI_KEPT, "revoke a key", remove_usage,
     CLI_ACTION(run_remove,
                {1, 1, "name one key as `caisson key list` shows it: alice@laptop", is_key_name})},
    {"key list", CLI_KEPT, "list keys", list_usage, CLI_ACTION(run_list)},
    {0},
};
