/* `caisson read-only`: repositories that refuse all changes for a while. */

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/filtered_list.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

#define PATH "/api/v1/read-only"

static struct {
    const char *reason;
} given;

/* --- showing ---------------------------------------------------------------------------------- */

static const struct cli_column columns[] = {
    {"REPOSITORIES", "repositories", .blank = "-"},
    {"SINCE", "since", cli_cell_time},
    {"BY", "by", .blank = "-"},
    {"REASON", "text", .blank = "-"},
    {},
};

static void print_one(const json_t *mode)
{
    cli_fields_print(columns, mode);
}

static void print_all(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "read_only");

    if (json_array_size(list) == 0 && !cli_is_quiet()) {
        cli_line("nothing is read-only");
    } else {
        cli_table_list(columns, list);
    }
}

static int run_list(const struct cli_args *args)
{
    return cli_filtered_list_get(args->client, PATH, print_all);
}

/* --- changing --------------------------------------------------------------------------------- */

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {"reason", "text", &given.reason, .is_fixed = true}, {}};
    int code = edit_by_pattern(call);

    if (code != CLI_OK || call->verb == SETTING_DELETE) {
        call->change.question = NULL;
        edit_done(call, "%s is no longer read-only.", call->name);
        return code;
    }
    edit_done(call, "%s is read-only: pulls still work, and all changes are rejected.",
              strcmp(call->name, "**") == 0 ? "every repository" : call->name);
    return edit_apply(call, members);
}

static const struct cli_setting read_only = {
    "read-only",          PATH, "read_only", "repositories", .prepare = prepare, .print = print_one,
    .is_in_no_file = true};

static void print_rest(const json_t *answer)
{
    if (json_array_size(json_object_get(answer, "read_only")) > 0) {
        cli_line("Still read-only:");
        print_all(answer);
    }
}

/* Each pattern is switched on and off separately, so others may remain. */
static int run_delete(const struct cli_args *args)
{
    int code = cli_setting_delete(args);

    return code != CLI_OK || cli_wants_data() || cli_is_quiet() || args->is_dry_run
               ? code
               : cli_get(args->client, PATH, print_rest);
}

#define ONE_PATTERN {1, 1, "specify one repository pattern, such as 'dev/**', or '**' for all"}
#define REASON_HELP "  --reason TEXT   the error message for clients\n"

static const struct cli_option options[] = {CLI_OPTION("--reason", given.reason), {}};

const struct cli_command cli_read_only_commands[] = {
    {"read-only list", "list the repositories that are read-only",
     "Usage: caisson read-only list\n\nExample:\n  caisson read-only list\n", CLI_ACTION(run_list)},
    {"read-only show", "show why and since when repositories are read-only",
     "Usage: caisson read-only show PATTERN\n\nExample:\n  caisson read-only show '**'\n",
     CLI_SETTING_SHOW(read_only, ONE_PATTERN)},
    {"read-only create", "make repositories read-only",
     "Usage: caisson read-only create PATTERN [OPTIONS]\n"
     "\n" REASON_HELP "\n"
     "Use this during a migration. Pulls still work, but pushes, deletions and\n"
     "promotions are rejected, even for administrators. Remotes still cache images.\n"
     "The pattern '**' matches all repositories.\n"
     "\n"
     "Example:\n  caisson read-only create '**' --reason 'We are moving, back at 9'\n",
     CLI_SETTING(create, read_only, ONE_PATTERN, options)},
    {"read-only update", "change the error message for clients",
     "Usage: caisson read-only update PATTERN --reason TEXT\n"
     "\n" REASON_HELP "\n"
     "Example:\n  caisson read-only update '**' --reason 'We are moving, back at 10'\n",
     CLI_SETTING(update, read_only, ONE_PATTERN, options)},
    {"read-only delete", "make repositories writable again",
     "Usage: caisson read-only delete PATTERN\n\nExample:\n  caisson read-only delete '**'\n",
     CLI_ACTION(run_delete, ONE_PATTERN, .changes = true, .setting = &read_only)},
    {},
};
