/* `caisson cache`: repositories for content that builds can make again. */

#include "base/json.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/quantity.h"
#include "cli/table.h"

#define PATH "/api/v1/caches"

static struct {
    const char *size;
    bool is_forced;
} given;

/* --- showing ---------------------------------------------------------------------------------- */

static const struct cli_column columns[] = {
    {"REPOSITORIES", "repositories"},
    {"SIZE", "bytes", cli_cell_size, .absent = "-"},
    {"MAX SIZE", "max_bytes", cli_cell_size, .absent = "-"},
    {"TAGS", "tags", cli_cell_number},
    {},
};

static void print_cache(const json_t *cache)
{
    cli_fields_print(columns, cache);
}

static void print_caches(const json_t *body)
{
    cli_table_list(columns, json_object_get(body, "caches"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_caches);
}

/* --- changing --------------------------------------------------------------------------------- */

/* The server refuses existing repositories unless forced. A person's yes to its warnings counts as
 * that. */
static void ask_instead_of_force(struct setting_call *call)
{
    struct cli_call forced = call->change.call;
    json_t *warnings;

    forced.body = json_copy(forced.body);
    cli_add_force(forced.body, true);
    warnings = cli_preview_warnings(call->args->client, &forced);
    if (json_array_size(warnings) > 0) {
        cli_add_force(call->change.call.body, true);
        call->change.asks_if_removing = false;
    }
    json_decref(warnings);
    json_decref(forced.body);
}

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {"bytes", "max_bytes", &given.size, EDIT_SIZE, .is_needed = true},
        {},
    };
    json_t *body = call->change.call.body;
    int code = edit_by_pattern(call);

    if (code != CLI_OK || call->verb == SETTING_DELETE) {
        edit_done(call, "%s is no longer a cache; its images are kept.", call->name);
        return code;
    }
    code = edit_apply(call, members);
    cli_add_force(body, given.is_forced);
    edit_done(call, "The cache %s holds at most %s.", call->name,
              CLI_SIZE((uint64_t)json_member_int(body, "max_bytes", 0)));
    if (code == CLI_OK && call->verb == SETTING_CREATE && cli_asks(call->args)) {
        ask_instead_of_force(call);
    }
    return code;
}

static const struct cli_setting cache = {
    "cache", PATH, "caches", "repositories", .prepare = prepare, .print = print_cache};

#define ONE_PATTERN {1, 1, "specify one repository pattern, such as 'cache/**'"}
#define BYTES_HELP  "  --bytes SIZE   the maximum total size, such as 200GiB\n"

static const struct cli_option create_options[] = {
    CLI_OPTION("--bytes", given.size), CLI_OPTION("--force", given.is_forced), {}};
static const struct cli_option update_options[] = {CLI_OPTION("--bytes", given.size), {}};

const struct cli_command cli_cache_commands[] = {
    {"cache list", "list the caches and their sizes",
     "Usage: caisson cache list\n\nExample:\n  caisson cache list\n", CLI_ACTION(run_list)},
    {"cache show", "show a cache and its size",
     "Usage: caisson cache show PATTERN\n\nExample:\n  caisson cache show 'cache/**'\n",
     CLI_SETTING_SHOW(cache, ONE_PATTERN)},
    {"cache create", "turn repositories into a build cache",
     "Usage: caisson cache create PATTERN --bytes SIZE [OPTIONS]\n"
     "\n" BYTES_HELP
     "  --force        include existing repositories, whose images may then be deleted\n"
     "\n"
     "A cache stores one copy of its content. When it is full, the least recently used\n"
     "images are deleted.\n"
     "\n"
     "Example:\n  caisson cache create 'cache/**' --bytes 200GiB\n",
     CLI_SETTING(create, cache, ONE_PATTERN, create_options)},
    {"cache update", "change the size of a cache",
     "Usage: caisson cache update PATTERN --bytes SIZE\n"
     "\n" BYTES_HELP "\n"
     "Example:\n  caisson cache update 'cache/**' --bytes 500GiB\n",
     CLI_SETTING(update, cache, ONE_PATTERN, update_options)},
    {"cache delete", "turn a cache back into ordinary repositories",
     "Usage: caisson cache delete PATTERN\n"
     "\n"
     "The images in the repositories are kept.\n"
     "\n"
     "Example:\n  caisson cache delete 'cache/**'\n",
     CLI_SETTING(delete, cache, ONE_PATTERN)},
    {},
};
