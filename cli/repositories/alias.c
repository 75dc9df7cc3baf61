/* `caisson alias`: old names of repositories that still work. */

#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/table.h"
#include "store/catalog/name.h"

static void print_aliases(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"OLD NAME", "name"},
        {"REPOSITORY", "repository"},
        {"UNTIL", "until", cli_cell_time, .absent = "-"},
        {},
    };

    cli_table_list(columns, json_object_get(body, "aliases"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/aliases", print_aliases);
}

static int run_delete(const struct cli_args *args)
{
    const char *name = args->items[0];

    return cli_change(
        args, &(struct cli_change){
                  .call = {.method = "DELETE", .path = CLI_PATH("/api/v1/aliases?name=%s", name)},
                  .name = name,
                  .question = CLI_TEXT_OF(
                      "Delete the alias %s, so that pulls and pushes with this name fail?", name),
                  .done = CLI_TEXT_OF("The name %s no longer works.", name)});
}

static bool is_plain(const char *text)
{
    return cli_is_plain(text, "*/", NAME_MAX_SIZE);
}

const struct cli_command cli_alias_commands[] = {
    {"alias list", "list the old names of renamed repositories",
     "Usage: caisson alias list\n"
     "\n"
     "`caisson repository rename --for` keeps the old name as an alias.\n"
     "\n"
     "Example:\n  caisson alias list\n",
     CLI_ACTION(run_list)},
    {"alias delete", "delete an alias, but not its repository",
     "Usage: caisson alias delete NAME\n\nExample:\n  caisson alias delete dev/web\n",
     CLI_ACTION(run_delete, {1, 1, "specify one alias: see caisson alias list", is_plain},
                .changes = true)},
    {},
};
