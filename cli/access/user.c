#include "base/memory.h"
#include "cli/access/password.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/grants.h"
#include "cli/prompt.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* `caisson user ...`: users and their grants. */

#define ONE_USER {1, 1, "specify one user"}
#define USERS    "/api/v1/users"

static struct {
    struct cli_list grants, more, less;
    const char *password_file, *person;
    bool asks_password;
} given;

/* --- the setting ------------------------------------------------------------------------------ */

/* Add what others say about the user: groups, their grants, directories and issuers. */
static int add_surroundings(const struct cli_client *client, const char *name, json_t *user)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/access/subjects/%s?account=1", CLI_ENCODED(name))};
    json_t *subject, *inherited = json_pack("{s:[], s:[]}", "grants", "deny"), *list;
    int code = cli_fetch(client, &call, &subject);
    const char *key;

    json_object_foreach(inherited, key, list)
    {
        const json_t *all = json_object_get(subject, key);

        for (size_t i = 0; i < json_array_size(all); i++) {
            if (json_object_get(json_array_get(all, i), "through") != NULL) {
                json_array_append(list, json_array_get(all, i));
            }
        }
    }
    json_object_set_new(user, "inherited", inherited);
    json_object_update(user, json_object_get(subject, "account"));
    json_decref(subject);
    return code;
}

static int find_user(const struct cli_client *client, const char *name, json_t **out,
                     uint64_t *seen)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH(USERS "/%s", CLI_ENCODED(name))};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    if (code == CLI_OK && reply.status != 404) {
        code = cli_reply_check(&reply);
        code = code != CLI_OK ? code : add_surroundings(client, name, reply.body);
    }
    *out = code == CLI_OK && reply.status != 404 ? json_incref(reply.body) : NULL;
    *seen = reply.index;
    cli_reply_release(&reply);
    return code;
}

static int add_password(const struct cli_args *args, json_t *body)
{
    const struct cli_password password = {args->items[0], "--new-password-file",
                                          given.password_file, true};

    return cli_add_password(args, body, &password);
}

static int read_user(const struct setting_call *call, json_t *body)
{
    int code = cli_add_grants(body, "bindings", &given.grants);

    if (code == CLI_OK &&
        (call->verb == SETTING_CREATE || given.asks_password || given.password_file != NULL)) {
        code = add_password(call->args, body);
    }
    return code;
}

static int prepare_user(struct setting_call *call)
{
    static const struct edit_member members[] = {{"person", "person", &given.person}, {}};
    struct cli_change *change = &call->change;

    cli_path(call->path, USERS "/%s", CLI_ENCODED(call->name));
    if (call->verb != SETTING_DELETE) {
        int code = edit_apply(call, members);

        /* The server keeps what a request leaves out. */
        cli_add_text(change->call.body, "person", edit_unsets("person") ? "" : NULL);
        change->question = given.less.n > 0 ? change->question : NULL;
        return code != CLI_OK
                   ? code
                   : cli_grants_edit(change->call.body, call->current, &given.more, &given.less);
    }
    return CLI_OK;
}

static void disabled_cell(struct cli_table *table, const json_t *is_disabled)
{
    cli_table_cell(table, "%s", json_is_true(is_disabled) ? "yes, by its directory or issuer" : "");
}

static void print_user(const json_t *user)
{
    static const struct cli_column fields[] = {
        {"User", "name"},
        {"Person", "person"},
        {"Linked to", "sources", cli_cell_list},
        {"Disabled", "disabled", disabled_cell},
        {"Last used", NULL, cli_cell_last_use},
        {"Groups", "groups", cli_cell_list},
        {"Grants", "bindings", cli_cell_grants, .blank = "none"},
        {"Refusals", "deny", cli_cell_grants},
        {"Inherited grants", "grants", cli_cell_grants, "inherited"},
        {"Inherited refusals", "deny", cli_cell_grants, "inherited"},
        {},
    };

    cli_fields_print(fields, user);
}

static const struct cli_setting user_setting = {"user",
                                                USERS,
                                                .find = find_user,
                                                .read = read_user,
                                                .prepare = prepare_user,
                                                .print = print_user};

/* --- a password alone ------------------------------------------------------------------------- */

/* This route is open to the user, too. */
static int set_password(const struct cli_args *args)
{
    const char *name = args->items[0];
    const struct cli_change change = {
        {"PUT", CLI_PATH(USERS "/%s/password", CLI_ENCODED(name)), json_object()},
        name,
        CLI_TEXT_OF("Changed the password of %s.", name)};
    int code = add_password(args, change.call.body);

    if (code != CLI_OK) {
        json_decref(change.call.body);
        return code;
    }
    return cli_change(args, &change);
}

/* `caisson login` stores a key, which cannot change its owner's password. */
static bool needs_old_password(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/session", .is_quiet = true};
    struct cli_reply reply;
    bool needs;

    if (args->client->user != NULL || isatty(STDIN_FILENO) != 1) {
        return false;
    }
    needs = cli_request(args->client, &call, &reply) == CLI_OK &&
            strcmp(cli_text(reply.body, "name"), args->items[0]) == 0;
    cli_reply_release(&reply);
    return needs;
}

static int update_password(const struct cli_args *args)
{
    struct cli_client client = *args->client;
    struct cli_args own = *args;
    char *old;
    int code;

    if (!needs_old_password(args)) {
        return set_password(args);
    }
    old = cli_ask("Your current password: ", true);
    if (old == NULL) {
        return cli_fail(CLI_FAILED, "no password was entered, so nothing was changed");
    }
    client.user = args->items[0];
    client.password = old;
    client.is_same_machine = false; /* The password goes only to a server that was verified. */
    own.client = &client;
    code = set_password(&own);
    memory_wipe(old, strlen(old));
    free(old);
    return code;
}

/* --- commands --------------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson user create NAME [OPTIONS]\n"
    "\n"
    "  --grant ACTIONS:PATTERN   grant permissions; may be repeated\n"
    "  --new-password-file FILE  read the password from the first line of FILE ('-'\n"
    "                            for standard input) instead of prompting\n"
    "  --person NAME             the person who owns the account; all accounts of one\n"
    "                            person count as one approver\n"
    "\n"
    "ACTIONS is a comma-separated list of pull, push, approve and admin, the narrower\n"
    "actions add, retag, delete, attach, promote, audit and lease, or the roles\n"
    "reader, developer, approver and auditor. PATTERN selects repositories: '*'\n"
    "matches within one path component, and '**' matches across components.\n"
    "\n"
    "Example:\n"
    "  caisson user create alice --grant 'pull,push:dev/**' --grant 'pull:**'\n";

static const struct cli_option create_options[] = {
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--new-password-file", given.password_file),
    CLI_OPTION("--person", given.person),
    {},
};

static const char update_usage[] =
    "Usage: caisson user update NAME [OPTIONS]\n"
    "\n"
    "  --add-grant GRANT         add a grant, in the form ACTIONS:PATTERN\n"
    "  --remove-grant GRANT      remove actions from a pattern's grant\n"
    "  --password                prompt for a new password\n"
    "  --new-password-file FILE  read it from FILE ('-' for standard input)\n"
    "  --person NAME             the person who owns the account\n"
    "  --unset NAME              use --unset person to remove the owner\n"
    "\n"
    "Changes only the options that you specify. All users can change their own\n"
    "password. Other changes require an administrator.\n"
    "\n"
    "Examples:\n"
    "  caisson user update alice --add-grant 'approve:prod/**'\n"
    "  caisson user update alice --password\n";

static const struct cli_option update_options[] = {
    CLI_OPTION("--add-grant", given.more),
    CLI_OPTION("--remove-grant", given.less),
    CLI_OPTION("--password", given.asks_password),
    CLI_OPTION("--new-password-file", given.password_file),
    CLI_OPTION("--person", given.person),
    EDIT_UNSET_OPTION,
    {},
};

static int run_show(const struct cli_args *args)
{
    return cli_account_check(args) == CLI_OK ? cli_setting_show(args) : CLI_USAGE;
}

static int run_create(const struct cli_args *args)
{
    return cli_account_check(args) == CLI_OK ? cli_setting_create(args) : CLI_USAGE;
}

static int run_delete(const struct cli_args *args)
{
    return cli_account_check(args) == CLI_OK ? cli_setting_delete(args) : CLI_USAGE;
}

static int run_update(const struct cli_args *args)
{
    size_t n_password = (size_t)given.asks_password + (given.password_file != NULL);

    if (cli_account_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    return n_password > 0 && n_password == args->n_options ? update_password(args)
                                                           : cli_setting_update(args);
}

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
        cli_cell_last_use(table, user);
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
        cli_cell_last_use(table, user);
        return;
    }
    grant_rows(table, user, own, "");
    grant_rows(table, user, json_object_get(inherited, "grants"), "");
    grant_rows(table, user, json_object_get(user, "deny"), "not ");
    grant_rows(table, user, json_object_get(inherited, "deny"), "not ");
}

static void print_users(const json_t *reply)
{
    static const char *const headings[] = {"USER",   "MAY",     "WHERE",
                                           "PERSON", "THROUGH", "LAST USED"};
    struct cli_table table;
    json_t *user;
    size_t i;

    if (cli_print_only_names(json_object_get(reply, "users"))) {
        return;
    }
    cli_table_init(&table, 6, headings);
    json_array_foreach(json_object_get(reply, "users"), i, user)
    {
        user_rows(&table, user);
    }
    cli_table_print(&table);
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, USERS, print_users);
}

#define CHANGE(run, options)                                                                       \
    CLI_ACTION(run, ONE_USER, options, .changes = true, .setting = &user_setting)

const struct cli_command cli_user_commands[] = {
    {"user list", "list users and their permissions",
     "Usage: caisson user list\n"
     "\n"
     "Example:\n"
     "  caisson user list\n",
     CLI_ACTION(run_list)},
    {"user show", "show a user's groups and permissions",
     "Usage: caisson user show NAME\n"
     "\n"
     "Example:\n"
     "  caisson user show alice\n",
     CLI_ACTION(run_show, ONE_USER, .setting = &user_setting)},
    {"user create", "create a user with a password", create_usage,
     CHANGE(run_create, create_options)},
    {"user update", "change a user's permissions or password", update_usage,
     CHANGE(run_update, update_options)},
    {"user delete", "delete a user",
     "Usage: caisson user delete NAME\n"
     "\n"
     "Warns if the deletion leaves a gate or pipeline change with too few approvers.\n"
     "If a directory or an issuer still accepts the user, the next login creates a new\n"
     "account with the permissions of their groups. To prevent this, disable the user\n"
     "there first.\n"
     "\n"
     "Example:\n"
     "  caisson user delete bob\n",
     CHANGE(run_delete, NULL)},
    {},
};
