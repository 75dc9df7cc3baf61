#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/grants.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/access/robots.h"

#include <stdio.h>
#include <string.h>

/* `caisson robot ...`: accounts of programs, and their keys. */

#define ONE_ROBOT CLI_ONE_NAME("robot")

static struct {
    struct cli_list grants, more, less;
    const char *person, *life, *overlap;
} given;

/* --- the setting ------------------------------------------------------------------------------ */

/* Alone, so that it can go to a file. */
static void print_key(const json_t *answer)
{
    cli_line("%s", cli_text(answer, "key"));
}

static int read_robot(const struct setting_call *, json_t *body)
{
    cli_add_text(body, "person", given.person);
    cli_add_text(body, "expires", given.life);
    return cli_add_grants(body, "bindings", &given.grants);
}

static int prepare_robot(struct setting_call *call)
{
    struct cli_change *change = &call->change;
    int code;

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    code = edit_apply_owner(call);
    change->question = given.less.n > 0 ? change->question : NULL;
    if (code != CLI_OK || call->verb == SETTING_CREATE) {
        change->print = print_key;
        return code;
    }
    /* A PUT of the robots' route only creates. That of the users knows no owners, but the last
     * release has no PATCH. */
    if (json_object_get(call->current, "owner") != NULL ||
        json_object_get(change->call.body, "owner") != NULL) {
        change->call.method = "PATCH";
    } else {
        cli_path(call->path, "/api/v1/users/%s", call->name);
    }
    return cli_grants_edit(change->call.body, call->current, &given.more, &given.less);
}

static void key_cell(struct cli_table *table, const json_t *key)
{
    const char *name = cli_text_or(key, "name", "?");

    cli_table_cell(table, "%s%s", name, strcmp(name, ROBOT_KEY_NONE) != 0 ? "..." : "");
}

static void print_robot(const json_t *robot)
{
    static const struct cli_column fields[] = {
        {"Robot", "name"},
        {"Owner", "owner"},
        {"Person", NULL, cli_cell_person},
        {"Last used", NULL, cli_cell_last_use},
        {"Grants", "bindings", cli_cell_grants, .blank = "none"},
        {"Refusals", "deny", cli_cell_grants},
        {"Inherited grants", "grants", cli_cell_grants, "inherited"},
        {"Inherited refusals", "deny", cli_cell_grants, "inherited"},
        {},
    };
    static const struct cli_column keys[] = {
        {"KEY", NULL, key_cell},
        {"CREATED", "made", cli_cell_time},
        {"EXPIRES", "expires", cli_cell_time},
        {"VALID", NULL, cli_cell_valid},
        {"LAST USED", NULL, cli_cell_last_use},
        {"RECEIVED BY", "receiver"},
        {},
    };

    cli_fields_print(fields, robot);
    printf("\n");
    cli_table_list(keys, json_object_get(robot, "keys"));
}

static const struct cli_setting robot_setting = {"robot", "/api/v1/robots", .read = read_robot,
                                                 .prepare = prepare_robot, .print = print_robot};

/* --- commands --------------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson robot create NAME --person USER [OPTIONS]\n"
    "\n"
    "  --person USER            the responsible user, who cannot approve images\n"
    "                           that the robot pushed; robots never approve\n"
    "  --grant ACTIONS:PATTERN  grant permissions to the robot; see\n"
    "                           `caisson help user create`\n"
    "  --for DURATION           how long the key is valid; default: 90d, which is\n"
    "                           the most for a team's lead\n"
    "  --owner PATTERN          the team that manages it: '*/shop/**'\n"
    "\n"
    "Prints the key, which is shown only once. Clients log in with the robot's name\n"
    "and this key.\n"
    "\n"
    "Example:\n"
    "  caisson robot create ci --person admin --grant 'pull,push:dev/**'\n";

static const struct cli_option create_options[] = {
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--person", given.person),
    CLI_DURATION_OPTION("--for", given.life),
    EDIT_OWNER_OPTION,
    {},
};

static int run_create(const struct cli_args *args)
{
    return given.person != NULL
               ? cli_setting_create(args)
               : cli_fail(
                     CLI_USAGE,
                     "--person is required: specify the user who is responsible for the robot");
}

static const char update_usage[] =
    "Usage: caisson robot update NAME [OPTIONS]\n"
    "\n"
    "  --add-grant GRANT     add a grant, in the form ACTIONS:PATTERN\n"
    "  --remove-grant GRANT  remove actions from a pattern's grant\n"
    "  --person USER         change the responsible user\n"
    "  --owner PATTERN       the team that manages it: '*/shop/**'\n"
    "  --unset owner         leave it to the cluster's administrators\n"
    "\n"
    "Changes only the options that you specify. Existing keys remain valid. To create\n"
    "a new key, use `caisson robot rotate`.\n"
    "\n"
    "Example:\n"
    "  caisson robot update ci --add-grant 'pull:base/**'\n";

static const struct cli_option update_options[] = {
    CLI_OPTION("--add-grant", given.more),
    CLI_OPTION("--remove-grant", given.less),
    CLI_OPTION("--person", given.person),
    EDIT_OWNER_OPTION,
    EDIT_UNSET_OPTION,
    {},
};

static const char rotate_usage[] =
    "Usage: caisson robot rotate NAME [OPTIONS]\n"
    "\n"
    "  --overlap DURATION  how long the old key remains valid; 0 revokes it\n"
    "                      immediately; default: 24h\n"
    "  --for DURATION      how long the new key is valid; default: as long as the old\n"
    "                      key; for a team's lead at most 90d\n"
    "  --person USER       also change the responsible user\n"
    "\n"
    "Prints a new key for the robot. The old key keeps working for a while, so that\n"
    "you have time to replace it.\n"
    "\n"
    "Neither the responsible user nor a lead who receives the key can approve what is\n"
    "pushed or requested with it. To rule out only yourself, add --person with your\n"
    "name. If that lead leaves the team, the key stops writing, and must be replaced.\n"
    "\n"
    "Example:\n"
    "  caisson robot rotate ci --overlap 2h\n";

static const struct cli_option rotate_options[] = {
    CLI_DURATION_OPTION("--overlap", given.overlap),
    CLI_DURATION_OPTION("--for", given.life),
    CLI_OPTION("--person", given.person),
    {},
};

static int run_rotate(const struct cli_args *args)
{
    const struct cli_change change = {
        {"POST", CLI_PATH("/api/v1/robots/%s/keys", args->items[0]), json_object()},
        args->items[0],
        .print = print_key};

    cli_add_text(change.call.body, "overlap", given.overlap);
    cli_add_text(change.call.body, "expires", given.life);
    cli_add_text(change.call.body, "person", given.person);
    return cli_change(args, &change);
}

static void print_robots(const json_t *reply)
{
    const char *const headings[] = {"ROBOT",   "PERSON", "KEY",       "CREATED",
                                    "EXPIRES", "VALID",  "LAST USED", "OWNER"};
    bool has_owners = cli_list_has_key(json_object_get(reply, "robots"), "owner");
    struct cli_table table;
    json_t *robot, *key;
    size_t i, k;

    if (cli_print_only_names(json_object_get(reply, "robots"))) {
        return;
    }
    cli_table_init(&table, has_owners ? 8 : 7, headings);
    json_array_foreach(json_object_get(reply, "robots"), i, robot)
    {
        json_array_foreach(json_object_get(robot, "keys"), k, key)
        {
            cli_table_cell(&table, "%s", cli_text_or(robot, "name", "?"));
            cli_cell_person(&table, robot);
            key_cell(&table, key);
            cli_cell_time(&table, json_object_get(key, "made"));
            cli_cell_time(&table, json_object_get(key, "expires"));
            cli_cell_valid(&table, key);
            cli_cell_last_use(&table, key);
            if (has_owners) {
                cli_table_cell(&table, "%s", cli_text_or(robot, "owner", "-"));
            }
        }
    }
    cli_table_print(&table);
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/robots", print_robots);
}

#define CHANGE(run, options)                                                                       \
    CLI_ACTION(run, ONE_ROBOT, options, .changes = true, .setting = &robot_setting)

const struct cli_command cli_robot_commands[] = {
    {"robot list", "list robots and their keys",
     "Usage: caisson robot list\n"
     "\n"
     "Example:\n"
     "  caisson robot list\n",
     CLI_ACTION(run_list)},
    {"robot show", "show the permissions and keys of a robot",
     "Usage: caisson robot show NAME\n"
     "\n"
     "Example:\n"
     "  caisson robot show ci\n",
     CLI_SETTING_SHOW(robot_setting, ONE_ROBOT)},
    {"robot create", "create an account for a program, with a key", create_usage,
     CHANGE(run_create, create_options)},
    {"robot update", "change a robot's permissions or responsible user", update_usage,
     CHANGE(cli_setting_update, update_options)},
    {"robot delete", "delete a robot and revoke its keys",
     "Usage: caisson robot delete NAME\n"
     "\n"
     "Lists the gates that can no longer pass without the robot's reports.\n"
     "\n"
     "Example:\n"
     "  caisson robot delete ci\n",
     CHANGE(cli_setting_delete, NULL)},
    {"robot rotate", "create a new key for a robot", rotate_usage,
     CLI_ACTION(run_rotate, ONE_ROBOT, rotate_options, .changes = true)},
    {},
};
