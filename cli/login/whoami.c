#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/grants.h"
#include "cli/output.h"
#include "cli/own_keys.h"
#include "cli/quantity.h"
#include "cli/table.h"

#include <stdio.h>

/* `caisson whoami`: the server that commands go to, and who they are there. */

static void cell_end(struct cli_table *table, const json_t *value)
{
    uint64_t ends_ms = cli_time_of(value);

    if (ends_ms == 0) {
        cli_table_cell(table, "%s", "");
    } else {
        cli_table_cell(table, "%s (%s)", CLI_TIME(ends_ms), CLI_AGE(ends_ms));
    }
}

static void print_rights(struct cli_table *table, const json_t *list, const char *says)
{
    const json_t *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        const char *through = json_member_string(item, "through");

        cli_table_cell(table, "%s", says);
        cli_grant_cells(table, "", item);
        cli_table_cell(table, "%s", through != NULL ? through : "-");
    }
}

static void print_person(const json_t *person)
{
    static const struct cli_column columns[] = {
        {.heading = "USER", .key = "name"},
        {.heading = "SERVER", .key = "server"},
        {.heading = "LOGIN", .key = "login"},
        {.heading = "KEY", .key = "name", .in = "key", .absent = ""},
        {.heading = "EXPIRES", .key = "expires", .cell = cell_end},
        {.heading = "GROUPS", .key = "groups", .cell = cli_cell_list},
        {.heading = "ADMINISTRATOR", .key = "administrator", .cell = cli_cell_yes},
        {},
    };
    static const char *const headings[] = {"GRANT", "ACTIONS", "WHERE", "THROUGH"};
    const json_t *grants = json_object_get(person, "grants");
    struct cli_table table;

    cli_fields_print(columns, person);
    if (cli_is_quiet() || grants == NULL) {
        return;
    }
    if (json_array_size(grants) == 0) {
        printf("\n%s\n", json_is_true(json_object_get(person, "administrator"))
                             ? "This registry is open: anyone can do everything except approve."
                             : "You have no permissions yet; an administrator can grant them.");
        return;
    }
    printf("\n");
    cli_table_init(&table, 4, headings);
    print_rights(&table, grants, "allow");
    print_rights(&table, json_object_get(person, "deny"), "deny");
    print_rights(&table, json_object_get(json_object_get(person, "key"), "limits"), "limit");
    cli_table_print(&table);
}

static void add_login(const struct cli_client *client, json_t *person)
{
    const json_t *key = json_object_get(person, "key");
    struct own_key own = {.server = NULL};
    bool is_own = client->user == NULL && own_key_find_at(client->server, &own);

    cli_add_text(person, "server", client->server);
    cli_add_text(person, "login",
                 json_object_get(person, "job") != NULL ? "job"
                 : key != NULL || is_own                ? "key"
                 : client->user != NULL                 ? "password"
                                                        : "none");
    cli_add_text(person, "expires",
                 is_own && own.expires[0] != '\0' ? own.expires
                                                  : json_member_string(key, "expires"));
    own_key_release(&own);
}

/* The local administrator has no account, so it gets 404. */
static int add_rights(const struct cli_client *client, json_t *person)
{
    json_t *rights;
    int code = cli_fetch_or_new(client, "/api/v1/access/own", &rights);

    json_object_set(person, "grants", json_object_get(rights, "grants"));
    json_object_set(person, "deny", json_object_get(rights, "deny"));
    json_decref(rights);
    return code;
}

static int run_whoami(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/session"};
    json_t *person;
    int code = cli_fetch(args->client, &call, &person);

    if (code == CLI_OK) {
        add_login(args->client, person);
        code = add_rights(args->client, person);
    }
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(person);
    } else if (code == CLI_OK) {
        print_person(person);
    }
    json_decref(person);
    return code;
}

const struct cli_command cli_whoami_commands[] = {
    {"whoami", "show your server, your user and your permissions",
     "Usage: caisson whoami\n"
     "\n"
     "Shows the server that commands connect to, your user, when your login expires,\n"
     "and your groups and permissions. Exits with 1 if you need to log in.\n"
     "\n"
     "Example:\n"
     "  caisson whoami\n",
     CLI_ACTION(run_whoami, CLI_NONE("whoami"))},
    {},
};
