/* `caisson repository`. */

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/name.h"

static struct {
    const char *alias_for;
} given;

/* Can the name or pattern stand in a query without encoding? */
static bool is_plain(const char *text)
{
    return cli_is_plain(text, "*/", NAME_MAX_SIZE);
}

static void print_rename(const json_t *body)
{
    cli_line("renamed %s to %s", cli_text(body, "from"), cli_text(body, "to"));
}

static const struct cli_option rename_options[] = {CLI_OPTION("--alias-for", given.alias_for), {0}};

static int run_rename(const struct cli_args *args)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/renames",
                                  .body = json_pack("{s:s, s:s, s:s*}", "from", args->items[0],
                                                    "to", args->items[1], "alias_for",
                                                    given.alias_for)};

    return cli_show(args->client, &call, print_rename, NULL);
}

static void print_aliases(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"OLD NAME", "name"},
        {"REPOSITORY", "repository"},
        {"UNTIL", "until", cli_cell_minute, .absent = "-"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "aliases"));
}

static int run_aliases(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/aliases", print_aliases);
}

static int run_unalias(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/aliases?name=%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "%s no longer works", args->items[0]);
}

const struct cli_command cli_repository_commands[] = {
    {"repository rename", CLI_KEPT, "rename a repository",
     "Usage: caisson repository rename FROM TO [--alias-for TIME] [CLIENT OPTIONS]\n"
     "\n"
     "Its tags, their history and its images move at once.\n"
     "\n"
     "  --alias-for TIME   how long the old name still works, with a warning, such as 90d\n"
     "\n"
     "Example:\n  caisson repository rename dev/web dev/site --alias-for 90d\n",
     CLI_ACTION(run_rename, {2, 2, "name the repository, then its new name"}, rename_options)},
    {"repository aliases", CLI_KEPT, "list old names that still work",
     "Usage: caisson repository aliases [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson repository aliases\n",
     CLI_ACTION(run_aliases)},
    {"repository unalias", CLI_KEPT, "remove an old name",
     "Usage: caisson repository unalias NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson repository unalias dev/web\n",
     CLI_ACTION(run_unalias,
                {1, 1, "name one old name: see caisson repository aliases", is_plain})},
    {0},
};
