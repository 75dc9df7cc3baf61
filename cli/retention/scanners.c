/* `caisson scanner`: accounts whose pulls do not count as use. */

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/options.h"
#include "cli/table.h"

#include <jansson.h>

#define PATH "/api/v1/scanners"

static struct {
    bool is_undone;
} given;

static const struct cli_column columns[] = {{"SCANNER", "name"}, {0}};

static void print_scanner(const json_t *scanner)
{
    cli_fields_print(columns, scanner);
}

static void print_scanners(const json_t *body)
{
    cli_table_list(columns, json_object_get(body, "scanners"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_scanners);
}

static int prepare(struct setting_call *call)
{
    call->change.question = NULL;
    edit_done(call, "Pulls by %s %s as use.", call->name,
              call->verb == SETTING_DELETE ? "count" : "no longer count");
    return CLI_OK;
}

static const struct cli_setting scanner = {
    "scanner", PATH, "scanners", "name", .prepare = prepare, .print = print_scanner};

static int run_ignore(const struct cli_args *args)
{
    if (args->n == 0) {
        return given.is_undone ? cli_usage(args) : run_list(args);
    }
    return given.is_undone ? cli_setting_delete(args) : cli_setting_put(args);
}

#define ONE_ACCOUNT CLI_ONE_NAME("user or robot")

static const struct cli_option ignore_options[] = {CLI_OPTION("--undo", given.is_undone), {0}};

const struct cli_command cli_scanner_commands[] = {
    {"scanner list", CLI_NEW, "list the accounts whose pulls do not count as use",
     "Usage: caisson scanner list\n\nExample:\n  caisson scanner list\n", CLI_ACTION(run_list)},
    {"scanner show", CLI_NEW, "show that an account is a scanner",
     "Usage: caisson scanner show ACCOUNT\n\nExample:\n  caisson scanner show trivy\n",
     CLI_SETTING_SHOW(scanner, ONE_ACCOUNT)},
    {"scanner create", CLI_NEW, "do not count the pulls of a user or robot as use",
     "Usage: caisson scanner create ACCOUNT\n"
     "\n"
     "Its pulls then keep no image from retention rules, or in a cache.\n"
     "\n"
     "Example:\n  caisson scanner create trivy\n",
     CLI_SETTING(create, scanner, ONE_ACCOUNT)},
    {"scanner delete", CLI_NEW, "count the pulls of an account again",
     "Usage: caisson scanner delete ACCOUNT\n"
     "\n"
     "The account stays.\n"
     "\n"
     "Example:\n  caisson scanner delete trivy\n",
     CLI_SETTING(delete, scanner, ONE_ACCOUNT)},
    CLI_OLD_SPELLING("retention ignore", "scanner create", "",
                     CLI_ACTION(run_ignore, {0, 1, "name one user or robot"}, ignore_options,
                                .changes = true, .setting = &scanner)),
    {0},
};
