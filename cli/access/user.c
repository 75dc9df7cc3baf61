#include "cli/access/grants.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

/* `caisson user ...`: users and their grants. */

#define ONE_USER {1, 1, "name one user"}

static struct {
    struct cli_list grants;
    const char *new_password_file, *person;
} given;

static const struct cli_option options[] = {
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--new-password-file", given.new_password_file),
    CLI_OPTION("--person", given.person),
    {0},
};

/* --- add -------------------------------------------------------------------------------------- */

static const char *const add_usage =
    "Usage: caisson user add NAME [--new-password-file F] [--grant ACTIONS:PATTERN]...\n"
    "                        [--person NAME] [CLIENT OPTIONS]\n"
    "\n"
    "  --new-password-file F    the user's password, first line ('-': standard input)\n"
    "  --grant ACTIONS:PATTERN  actions or roles, joined by commas, on the repositories of the\n"
    "                           pattern ('*': within a path component, '**': across them)\n"
    "  --person NAME            the owner, if a person has several accounts: approvals count\n"
    "                           people, not accounts ('': no other owner)\n"
    "\n"
    "An existing user keeps every setting that is not given. Actions: pull, push, approve,\n"
    "admin, and the narrower add, retag, delete, attach, promote and audit. Roles: reader,\n"
    "developer, approver and auditor. To add or take back single grants: caisson access.\n"
    "\n"
    "Examples:\n"
    "  caisson user add ci --new-password-file pw --grant 'pull,push:dev/**' --grant 'pull:**'\n"
    "  caisson user add alice --new-password-file pw --grant 'pull,approve:prod/**'\n"
    "  caisson user add alice-ci --person alice\n";

/* The body of the request; NULL after a message. */
static json_t *add_body(void)
{
    json_t *body = json_object();

    if (given.grants.n > 0) {
        json_t *bindings = cli_grants_read(given.grants.items, given.grants.n);

        if (bindings == NULL) {
            json_decref(body);
            return NULL;
        }
        json_object_set_new(body, "bindings", bindings);
    }
    cli_add_text(body, "person", given.person);
    if (given.new_password_file != NULL &&
        !cli_add_secret(body, "password", given.new_password_file)) {
        json_decref(body);
        return NULL;
    }
    return body;
}

static int run_add(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT"};

    if (cli_account_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    call.path = CLI_PATH("/api/v1/users/%s", CLI_ENCODED(args->items[0]));
    call.body = add_body();
    return call.body == NULL ? CLI_USAGE : cli_show(args->client, &call, NULL, NULL);
}

/* --- passwd, remove, list --------------------------------------------------------------------- */

static const char *const passwd_usage =
    "Usage: caisson user passwd NAME --new-password-file F [CLIENT OPTIONS]\n"
    "\n"
    "Changes your own password or, for administrators, anybody's. The old one stops working on\n"
    "this node at once, and on the others within moments.\n"
    "\n"
    "Example:\n"
    "  caisson user passwd alice --user alice --password-file old --new-password-file new\n";

static int run_passwd(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT"};

    if (cli_account_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    if (given.new_password_file == NULL) {
        return cli_fail(CLI_USAGE, "--new-password-file is needed");
    }
    call.path = CLI_PATH("/api/v1/users/%s/password", CLI_ENCODED(args->items[0]));
    call.body = json_object();
    if (!cli_add_secret(call.body, "password", given.new_password_file)) {
        json_decref(call.body);
        return CLI_FAILED;
    }
    return cli_show(args->client, &call, NULL, NULL);
}

static const char *const remove_usage =
    "Usage: caisson user remove NAME [CLIENT OPTIONS]\n"
    "\n"
    "Somebody whom a directory or single sign-on still admits gets a new account at the next\n"
    "login, with the rights of their groups: disable them there first.\n"
    "\n"
    "Example:\n"
    "  caisson user remove bob --user admin "
    "--password-file pw\n";

static int run_remove(const struct cli_args *args)
{
    struct cli_call call = {.method = "DELETE"};

    if (cli_account_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    call.path = CLI_PATH("/api/v1/users/%s", CLI_ENCODED(args->items[0]));
    return cli_show(args->client, &call, NULL, NULL);
}

static const char *const list_usage = "Usage: caisson user list [-o json] [CLIENT OPTIONS]\n"
                                      "\n"
                                      "Example:\n"
                                      "  caisson user list --user admin --password-file pw\n";

/* A row for each grant of the list. prefix: before its actions. */
static void grant_rows(struct cli_table *table, const json_t *user, const json_t *grants,
                       const char *prefix)
{
    json_t *grant;
    size_t i;

    json_array_foreach(grants, i, grant)
    {
        cli_table_cell(table, "%s", cli_text_or(user, "name", "?"));
        cli_grant_cells(table, prefix, grant);
        cli_cell_person(table, user);
        cli_table_cell(table, "%s", cli_text_or(grant, "through", "-"));
    }
}

static void user_rows(struct cli_table *table, const json_t *user)
{
    const json_t *own = json_object_get(user, "bindings");
    const json_t *inherited = json_object_get(user, "inherited");
    bool is_disabled = json_is_true(json_object_get(user, "disabled"));

    if (is_disabled ||
        json_array_size(own) + json_array_size(json_object_get(inherited, "grants")) == 0) {
        cli_table_cell(table, "%s", cli_text_or(user, "name", "?"));
        cli_table_cell(table, "nothing%s", is_disabled ? " (disabled)" : "");
        cli_table_cell(table, "-");
        cli_cell_person(table, user);
        cli_table_cell(table, "-");
        return;
    }
    grant_rows(table, user, own, "");
    grant_rows(table, user, json_object_get(inherited, "grants"), "");
    grant_rows(table, user, json_object_get(user, "deny"), "not ");
    grant_rows(table, user, json_object_get(inherited, "deny"), "not ");
}

static void print_users(const json_t *reply)
{
    static const char *const headings[] = {"USER", "MAY", "WHERE", "PERSON", "THROUGH"};
    struct cli_table table;
    json_t *user;
    size_t i;

    cli_table_init(&table, 5, headings);
    json_array_foreach(json_object_get(reply, "users"), i, user)
    {
        user_rows(&table, user);
    }
    cli_table_print(&table);
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/users", print_users);
}

const struct cli_command cli_user_commands[] = {
    {"user add", CLI_KEPT, "create or change a user and their rights", add_usage,
     CLI_ACTION(run_add, ONE_USER, options)},
    {"user passwd", CLI_KEPT, "change a password", passwd_usage,
     CLI_ACTION(run_passwd, ONE_USER, options)},
    {"user remove", CLI_KEPT, "remove a user", remove_usage,
     CLI_ACTION(run_remove, ONE_USER, options)},
    {"user list", CLI_KEPT, "list users and their permissions", list_usage, CLI_ACTION(run_list)},
    {0},
};
