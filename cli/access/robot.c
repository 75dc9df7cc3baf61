#include "cli/access/grants.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

/* `caisson robot ...`: accounts of programs, and their keys. */

static struct {
    struct cli_list grants;
    const char *person, *expires, *overlap;
} given;

/* --- add -------------------------------------------------------------------------------------- */

static const char *const add_usage =
    "Usage: caisson robot add NAME --person USER [--expires TIME]\n"
    "                         [--grant ACTIONS:PATTERN]... [CLIENT OPTIONS]\n"
    "\n"
    "Creates an account for a program, and prints its key, which is shown only once. Clients log\n"
    "in with the robot's name and this key.\n"
    "\n"
    "  --person USER            the responsible user: robots cannot approve, and this user\n"
    "                           cannot approve images that the robot pushed\n"
    "  --expires TIME           how long the key is valid, such as 90d (the default)\n"
    "  --grant ACTIONS:PATTERN  as for `caisson user add`, which also changes a\n"
    "                           robot's grants\n"
    "\n"
    "Example:\n"
    "  caisson robot add ci --person alice --expires 90d --grant 'pull,push:dev/**' >key\n";

static const struct cli_option add_options[] = {
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--person", given.person),
    CLI_OPTION("--expires", given.expires),
    {0},
};

static int run_add(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = CLI_PATH("/api/v1/robots/%s", args->items[0])};
    json_t *bindings;

    if (given.person == NULL) {
        return cli_fail(CLI_USAGE, "--person is needed: the user who is responsible for the robot");
    }
    bindings = cli_grants_read(given.grants.items, given.grants.n);
    if (bindings == NULL) {
        return CLI_USAGE;
    }
    call.body = json_pack("{s:o}", "bindings", bindings);
    cli_add_text(call.body, "person", given.person);
    cli_add_text(call.body, "expires", given.expires);
    return cli_show_key(args->client, &call, "key");
}

/* --- rotate ----------------------------------------------------------------------------------- */

static const char *const rotate_usage =
    "Usage: caisson robot rotate NAME [--overlap TIME] [--expires TIME]\n"
    "                            [CLIENT OPTIONS]\n"
    "\n"
    "Prints a new key for the robot. The old one keeps working for a while, so that you have\n"
    "time to replace it.\n"
    "\n"
    "  --overlap TIME  how long the old key works; 24h by default, 0 ends it now\n"
    "  --expires TIME  how long the new key is valid; by default, as long as the old one was\n"
    "\n"
    "Example:\n"
    "  caisson robot rotate ci --overlap 2h >key\n";

static const struct cli_option rotate_options[] = {
    CLI_OPTION("--overlap", given.overlap),
    CLI_OPTION("--expires", given.expires),
    {0},
};

static int run_rotate(const struct cli_args *args)
{
    const struct cli_call call = {.method = "POST",
                                  .path = CLI_PATH("/api/v1/robots/%s/keys", args->items[0]),
                                  .body = json_object()};

    cli_add_text(call.body, "overlap", given.overlap);
    cli_add_text(call.body, "expires", given.expires);
    return cli_show_key(args->client, &call, "key");
}

/* --- remove, list ----------------------------------------------------------------------------- */

static const char *const remove_usage = "Usage: caisson robot remove NAME [CLIENT OPTIONS]\n"
                                        "\n"
                                        "Its keys stop working at once.\n"
                                        "\n"
                                        "Example:\n"
                                        "  caisson robot remove ci\n";

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/robots/%s", args->items[0])};

    return cli_fetch(args->client, &call, NULL);
}

static const char *const list_usage = "Usage: caisson robot list [-o json] [CLIENT OPTIONS]\n"
                                      "\n"
                                      "Example:\n"
                                      "  caisson robot list\n";

static void print_robots(const json_t *reply)
{
    static const char *const headings[] = {"ROBOT", "PERSON", "KEY", "MADE", "ENDS", "VALID"};
    struct cli_table table;
    json_t *robot, *key;
    size_t i, k;

    cli_table_init(&table, 6, headings);
    json_array_foreach(json_object_get(reply, "robots"), i, robot)
    {
        json_array_foreach(json_object_get(robot, "keys"), k, key)
        {
            cli_table_cell(&table, "%s", cli_text_or(robot, "name", "?"));
            cli_cell_person(&table, robot);
            cli_table_cell(&table, "%s...", cli_text_or(key, "name", "?"));
            cli_table_cell(&table, "%s", cli_text_or(key, "made", "?"));
            cli_table_cell(&table, "%s", cli_text_or(key, "expires", "?"));
            cli_cell_valid(&table, key);
        }
    }
    cli_table_print(&table);
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/robots", print_robots);
}

const struct cli_command cli_robot_commands[] = {
    {"robot add", CLI_KEPT, "create an account for a program, with a key", add_usage,
     CLI_ACTION(run_add, CLI_ONE_NAME("robot"), add_options)},
    {"robot rotate", CLI_KEPT, "give a robot a new key", rotate_usage,
     CLI_ACTION(run_rotate, CLI_ONE_NAME("robot"), rotate_options)},
    {"robot remove", CLI_KEPT, "remove a robot", remove_usage,
     CLI_ACTION(run_remove, CLI_ONE_NAME("robot"))},
    {"robot list", CLI_KEPT, "list robots and their keys", list_usage, CLI_ACTION(run_list)},
    {0},
};
