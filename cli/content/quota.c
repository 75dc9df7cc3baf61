/* `caisson settings` and `caisson quota`. */

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct {
    const char *glob, *copies, *quorum, *bytes, *tags;
    bool is_forced;
} given;

/* Add a whole number under key, if text is not NULL. False: it is none. */
static bool add_number(json_t *body, const char *key, const char *text)
{
    uint64_t number = 0;

    if (text == NULL) {
        return true;
    }
    if (bytes_to_uint(bytes_of_string(text), &number) != OK || number > INT64_MAX) {
        return false;
    }
    json_object_set_new(body, key, json_integer((json_int_t)number));
    return true;
}

/* The only special character of a pattern is '*', which needs no encoding in a query. */
static bool glob_is_plain(const char *glob)
{
    return glob[0] != '\0' &&
           glob[strspn(glob, "abcdefghijklmnopqrstuvwxyz0123456789*/._-")] == '\0';
}

static void print_set(const json_t *body)
{
    const char *notice = json_string_value(json_object_get(body, "notice"));

    printf("set\n");
    if (notice != NULL) {
        cli_line("Note: %s", notice);
    }
}

static int forget(const struct cli_args *args, const char *kind)
{
    const struct cli_call call = {
        .method = "DELETE",
        .path = CLI_PATH("/api/v1/%s?repositories=%.300s", kind, args->items[0])};

    if (!glob_is_plain(args->items[0])) {
        return cli_fail(CLI_USAGE, "name a pattern of repositories such as dev/**");
    }
    return cli_send_and_say(args->client, &call, "removed");
}

/* --- settings --------------------------------------------------------------------------------- */

static void print_settings(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORIES", "repositories", .blank = "(all others)"},
        {"COPIES", "copies", cli_cell_number},
        {"WRITE QUORUM", "write_quorum", cli_cell_number},
        {0},
    };
    const json_t *list = json_object_get(body, "repositories");
    const char *notice = json_string_value(json_object_get(body, "notice"));
    struct cli_table table;

    cli_table_open(&table, columns);
    cli_table_row(&table, columns, body); /* Its "repositories" are no text. */
    for (size_t i = 0; i < json_array_size(list); i++) {
        cli_table_row(&table, columns, json_array_get(list, i));
    }
    cli_table_print(&table);
    if (notice != NULL) {
        cli_line("Note: %s", notice);
    }
}

static int run_settings_show(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/settings", print_settings);
}

static const struct cli_option settings_options[] = {
    CLI_OPTION("--repositories", given.glob),
    CLI_OPTION("--copies", given.copies),
    CLI_OPTION("--write-quorum", given.quorum),
    CLI_OPTION("--force", given.is_forced),
    {0},
};

static int run_settings_set(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = "/api/v1/settings"};

    if (given.copies == NULL && given.quorum == NULL) {
        return cli_usage(args);
    }
    call.body = json_pack("{s:s*}", "repositories", given.glob);
    cli_add_force(call.body, given.is_forced);
    if (!add_number(call.body, "copies", given.copies) ||
        !add_number(call.body, "write_quorum", given.quorum)) {
        json_decref(call.body);
        return cli_fail(CLI_USAGE, "--copies and --write-quorum are whole numbers");
    }
    return cli_show(args->client, &call, print_set, NULL);
}

static int run_settings_reset(const struct cli_args *args)
{
    return forget(args, "settings");
}

/* --- quotas ----------------------------------------------------------------------------------- */

static void print_quotas(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORIES", "repositories"},
        {"BYTES", "bytes", cli_cell_number, .absent = "-"},
        {"MAX BYTES", "max_bytes", cli_cell_number, .absent = "-"},
        {"TAGS", "tags", cli_cell_number, .absent = "-"},
        {"MAX TAGS", "max_tags", cli_cell_number, .absent = "-"},
        {0},
    };
    const json_t *list = json_object_get(body, "quotas");
    bool is_over = false;

    if (json_array_size(list) == 0) {
        printf("there are no quotas\n");
        return;
    }
    cli_table_list(columns, list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);

        is_over = is_over ||
                  (json_is_integer(json_object_get(row, "max_bytes")) &&
                   json_member_int(row, "bytes", 0) > json_member_int(row, "max_bytes", 0));
    }
    if (is_over) {
        printf("BYTES is all that is stored. What no manifest names does not count, and goes by "
               "itself.\n");
    }
}

static int run_quota_show(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/quotas", print_quotas);
}

static const struct cli_option quota_options[] = {
    CLI_OPTION("--bytes", given.bytes),
    CLI_OPTION("--tags", given.tags),
    CLI_OPTION("--force", given.is_forced),
    {0},
};

static int run_quota_set(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = "/api/v1/quotas"};

    if (given.bytes == NULL && given.tags == NULL) {
        return cli_usage(args);
    }
    call.body = json_pack("{s:s}", "repositories", args->items[0]);
    cli_add_force(call.body, given.is_forced);
    if (!add_number(call.body, "max_tags", given.tags)) {
        json_decref(call.body);
        return cli_fail(CLI_USAGE, "--tags is a whole number");
    }
    if (given.bytes != NULL) {
        struct reason why;
        uint64_t bytes;

        if (byte_size_parse(bytes_of_string(given.bytes), INT64_MAX, &bytes, &why) != OK) {
            json_decref(call.body);
            return cli_fail(CLI_USAGE, "--bytes: %s", why.text);
        }
        json_object_set_new(call.body, "max_bytes", json_integer((json_int_t)bytes));
    }
    return cli_show(args->client, &call, print_set, NULL);
}

static int run_quota_delete(const struct cli_args *args)
{
    return forget(args, "quotas");
}

const struct cli_command cli_quota_commands[] = {
    {"settings show", CLI_KEPT, "show how many nodes store each blob",
     "Usage: caisson settings show\n\nExample:\n  caisson settings show -o json\n",
     CLI_ACTION(run_settings_show)},
    {"settings set", CLI_KEPT, "set how many nodes store each blob",
     "Usage: caisson settings set [--repositories GLOB] [--copies N] [--write-quorum N] [--force]\n"
     "\n"
     "  --repositories GLOB  only for these (the longest matching pattern applies)\n"
     "  --copies N           nodes that hold the content (3)\n"
     "  --write-quorum N     durable copies before a push is answered (2)\n"
     "  --force              accept a write quorum above the number of nodes that are up\n"
     "\n"
     "Example:\n  caisson settings set --repositories 'scratch/**' --copies 2\n",
     CLI_ACTION(run_settings_set, {0, 0, "say --copies, --write-quorum or both"},
                settings_options)},
    {"settings reset", CLI_KEPT, "remove the setting of a pattern",
     "Usage: caisson settings reset GLOB\n\nExample:\n  caisson settings reset 'scratch/**'\n",
     CLI_ACTION(run_settings_reset, {1, 1, "name the pattern: see caisson settings show"})},
    {"quota show", CLI_KEPT, "list quotas and their usage",
     "Usage: caisson quota show\n\nExample:\n  caisson quota show\n", CLI_ACTION(run_quota_show)},
    {"quota set", CLI_KEPT, "limit the size and the tags of repositories",
     "Usage: caisson quota set GLOB [--bytes SIZE] [--tags N] [--force]\n"
     "\n"
     "Content counts once in each repository, even if several images share it. This replaces the\n"
     "quota of the pattern: an omitted limit no longer applies. A quota that is too small for\n"
     "any image needs --force.\n"
     "\n"
     "Example:\n  caisson quota set 'dev/**' --bytes 500GiB --tags 10000\n",
     CLI_ACTION(run_quota_set,
                {1, 1, "name a pattern of repositories, and --bytes, --tags or both"},
                quota_options)},
    {"quota delete", CLI_KEPT, "remove a quota",
     "Usage: caisson quota delete GLOB\n\nExample:\n  caisson quota delete 'dev/**'\n",
     CLI_ACTION(run_quota_delete, {1, 1, "name the pattern: see caisson quota show"})},
    {0},
};
