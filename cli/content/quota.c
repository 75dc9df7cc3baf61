/* `caisson quota`: limits on the size and the tags of repositories. */

#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/filtered_list.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#define PATH "/api/v1/quotas"

static struct {
    const char *bytes, *tags;
    bool is_forced;
} given;

/* --- showing ---------------------------------------------------------------------------------- */

static const struct cli_column columns[] = {
    {"REPOSITORIES", "repositories"},
    {"SIZE", "bytes", cli_cell_size, .absent = "-"},
    {"MAX SIZE", "max_bytes", cli_cell_size, .absent = "-"},
    {"TAGS", "tags", cli_cell_number, .absent = "-"},
    {"MAX TAGS", "max_tags", cli_cell_number, .absent = "-"},
    {},
};

static bool is_over(const json_t *quota)
{
    return json_member_int(quota, "bytes", 0) > json_member_int(quota, "max_bytes", INT64_MAX);
}

static void explain_size(bool is_needed)
{
    if (is_needed && !cli_is_quiet()) {
        cli_line("The size includes all stored content. Content that no manifest refers to does "
                 "not count toward the quota, and is removed automatically.");
    }
}

static void print_quota(const json_t *quota)
{
    cli_fields_print(columns, quota);
    explain_size(is_over(quota));
}

static void print_quotas(const json_t *body)
{
    const json_t *list = json_object_get(body, "quotas");
    bool is_any_over = false;

    if (json_array_size(list) == 0 && !cli_is_quiet()) {
        cli_line("there are no quotas");
        return;
    }
    cli_table_list(columns, list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        is_any_over = is_any_over || is_over(json_array_get(list, i));
    }
    explain_size(is_any_over);
}

static int run_list(const struct cli_args *args)
{
    return cli_filtered_list_get(args->client, PATH, print_quotas);
}

static int run_show(const struct cli_args *args)
{
    return args->n == 0 ? run_list(args) : cli_setting_show(args);
}

/* --- changing --------------------------------------------------------------------------------- */

static const struct edit_member members[] = {
    {"bytes", "max_bytes", &given.bytes, EDIT_SIZE},
    {"tags", "max_tags", &given.tags, EDIT_NUMBER},
    {},
};

static int prepare(struct setting_call *call)
{
    json_t *body = call->change.call.body;
    int code = edit_by_pattern(call);

    if (code != CLI_OK || call->verb == SETTING_DELETE) {
        return code;
    }
    edit_keep_members(call, members);
    code = edit_apply(call, members);
    if (code == CLI_OK && json_object_get(body, "max_bytes") == NULL &&
        json_object_get(body, "max_tags") == NULL) {
        return cli_fail(CLI_USAGE, "a quota requires --bytes, --tags or both; to remove all "
                                   "limits, use `caisson quota delete`");
    }
    cli_add_force(body, given.is_forced);
    return code;
}

static const struct cli_setting quota = {
    "quota", PATH, "quotas", "repositories", .prepare = prepare, .print = print_quota};

#define OPTIONS                                                                                    \
    CLI_OPTION("--bytes", given.bytes), CLI_OPTION("--tags", given.tags),                          \
        CLI_OPTION("--force", given.is_forced)
#define OPTIONS_HELP                                                                               \
    "  --bytes SIZE   the maximum total size, such as 500GiB\n"                                    \
    "  --tags N       the maximum number of tags\n"                                                \
    "  --force        accept a quota that is too small for any image\n"
#define ONE_PATTERN {1, 1, "specify one repository pattern, such as 'dev/**'"}

static const struct cli_option create_options[] = {OPTIONS, {}};
static const struct cli_option update_options[] = {OPTIONS, EDIT_UNSET_OPTION, {}};

const struct cli_command cli_quota_commands[] = {
    {"quota list", "list quotas and their usage",
     "Usage: caisson quota list\n\nExample:\n  caisson quota list\n", CLI_ACTION(run_list)},
    {"quota show", "show a quota and its usage",
     "Usage: caisson quota show [PATTERN]\n"
     "\n"
     "Without PATTERN, the command lists all quotas.\n"
     "\n"
     "Example:\n  caisson quota show 'dev/**'\n",
     CLI_ACTION(run_show, {0, 1, "specify one pattern: see caisson quota list"},
                .setting = &quota)},
    {"quota create", "limit the storage and the tags of repositories",
     "Usage: caisson quota create PATTERN [OPTIONS]\n"
     "\n" OPTIONS_HELP "\n"
     "Content is counted once in each repository, even if several images share it.\n"
     "\n"
     "Example:\n  caisson quota create 'dev/**' --bytes 500GiB --tags 10000\n",
     CLI_SETTING(create, quota, ONE_PATTERN, create_options)},
    {"quota update", "change the limits of a quota",
     "Usage: caisson quota update PATTERN [OPTIONS]\n"
     "\n" OPTIONS_HELP "  --unset NAME   remove one limit: bytes or tags\n"
     "\n"
     "Example:\n  caisson quota update 'dev/**' --bytes 1TiB --unset tags\n",
     CLI_SETTING(update, quota, ONE_PATTERN, update_options)},
    {"quota delete", "delete a quota",
     "Usage: caisson quota delete PATTERN\n\nExample:\n  caisson quota delete 'dev/**'\n",
     CLI_SETTING(delete, quota, ONE_PATTERN)},
    {},
};
