#include "base/json.h"
#include "cli/account_argument.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/login/issuer_trial.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

/* `caisson directory ...` and `caisson access test`: the company's directory. */

static struct {
    const char *directory, *issuer, *id, *token_file;
} given;

/* --- put -------------------------------------------------------------------------------------- */

static const char *const put_usage =
    "Usage: caisson directory put FILE.yaml [CLIENT OPTIONS]\n"
    "\n"
    "Lets users of a company's directory (LDAP, Active Directory) log in with their password.\n"
    "The file:\n"
    "\n"
    "  directory: corp                              its name here\n"
    "  url: ldaps://dc1.example.com, ldaps://dc2.example.com    ldap:// stands for StartTLS\n"
    "  user: svc-caisson@example.com                account for searches; needs only to read\n"
    "  password_file: /etc/caisson/ldap-password    of this user\n"
    "  ca_file: /etc/caisson/corp-ca.pem            unless the system knows the CA\n"
    "  base: dc=example,dc=com                      unless the server says it\n"
    "  group_base: ou=groups,dc=example,dc=com      unless the groups are below base\n"
    "  login_attribute: mail                        instead of uid or sAMAccountName\n"
    "  user_filter: (employeeType=staff)            only these people have access\n"
    "  recheck: 15m                                 how often users are looked up again\n"
    "  offline: 4h                                  how long passwords work while it is down\n"
    "\n"
    "Both files are read on this machine, and their content is sent to the cluster. If the\n"
    "directory has a private address, the nodes' configuration must allow it: access_networks.\n"
    "\n"
    "Examples:\n"
    "  caisson directory put corp.yaml\n"
    "  caisson access test corp alice\n"
    "  caisson group add developers --directory 'corp:CN=Developers,OU=Groups,DC=example,DC=com'\n";

typedef bool (*add_file)(json_t *body, const char *key, const char *path);

/* Replace the name of a file by the file's content, under another key. False: after a message. */
static bool take_file(json_t *body, const char *from, const char *to, add_file add)
{
    const char *path = json_member_string(body, from);
    bool is_added = path == NULL || add(body, to, path);

    (void)json_object_del(body, from);
    return is_added;
}

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .body = cli_read_yaml(args->items[0])};
    const char *named = json_member_string(call.body, "directory");
    char name[65];

    if (call.body == NULL) {
        return CLI_USAGE;
    }
    if (named == NULL || !cli_is_name(named)) {
        json_decref(call.body);
        return cli_fail(CLI_USAGE,
                        "%s: \"directory\" is its name here: letters, digits, '.', '_' "
                        "and '-', such as corp",
                        args->items[0]);
    }
    snprintf(name, sizeof name, "%s", named);
    call.path = CLI_PATH("/api/v1/directories/%s", name);
    json_object_del(call.body, "directory");
    if (!take_file(call.body, "password_file", "password", cli_add_secret) ||
        !take_file(call.body, "ca_file", "ca", cli_add_pem)) {
        json_decref(call.body);
        return CLI_USAGE;
    }
    return cli_send_and_say(args->client, &call,
                            "The directory %s is set. Try it: caisson access test %s USER", name,
                            name);
}

/* --- list, remove ----------------------------------------------------------------------------- */

static void print_directories(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"DIRECTORY", "name", .absent = "-"},
        {"STATE", "state", .absent = "-"},
        {"SERVERS", "url", .absent = "-"},
        {"SEARCHES AS", "user", .absent = "-"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "directories"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/directories", print_directories);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/directories/%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "removed");
}

/* --- test ------------------------------------------------------------------------------------- */

static void time_cell(struct cli_table *table, const json_t *ms)
{
    cli_table_cell(table, "%.1f ms", json_number_value(ms));
}

static void print_test(const json_t *reply)
{
    static const struct cli_column columns[] = {
        {"STEP", "step", .absent = "?"},
        {"TIME", "ms", time_cell},
        {"RESULT", "result"},
        {0},
    };
    const char *problem = json_member_string(reply, "problem");
    const char *user = json_member_string(reply, "user");
    const char *account = json_member_string(reply, "account");
    const char *refusal = json_member_string(reply, "refusal");
    json_t *item;
    size_t i;

    cli_table_list(columns, json_object_get(reply, "steps"));
    printf("\n");
    json_array_foreach(json_object_get(reply, "groups"), i, item)
    {
        const char *group = json_member_string(item, "group"),
                   *through = json_member_string(item, "through");

        cli_line("in group %s, by %s", group != NULL ? group : "?",
                 through != NULL ? through : "?");
    }
    if (user != NULL) {
        cli_line("The account here is called %s. There it is: %s", user,
                 account != NULL ? account : "?");
    }
    if (problem != NULL) {
        cli_line("It does not work: %s", problem);
    } else if (refusal != NULL) {
        cli_line("For now, %s", refusal);
    }
    json_array_foreach(json_object_get(reply, "warnings"), i, item)
    {
        cli_line("Warning: %s", json_is_string(item) ? json_string_value(item) : "?");
    }
}

static int judge_test(const json_t *reply)
{
    return json_is_true(json_object_get(reply, "works")) &&
                   json_array_size(json_object_get(reply, "warnings")) == 0
               ? CLI_OK
               : CLI_FAILED;
}

static int test_directory(const struct cli_args *args)
{
    const struct cli_call call = {.method = "POST",
                                  .path = CLI_PATH("/api/v1/directories/%s/test", args->items[0]),
                                  .body = json_pack("{s:s}", "user", args->items[1])};

    if (call.body == NULL) {
        return cli_fail(CLI_USAGE, "the name is not UTF-8");
    }
    return cli_show(args->client, &call, print_test, judge_test);
}

static const struct cli_option test_options[] = {
    CLI_OPTION("--token-file", given.token_file),
    {0},
};

static int run_test(const struct cli_args *args)
{
    if (args->n == 1) {
        return issuer_trial_run(args->client, args->items[0], given.token_file);
    }
    return given.token_file == NULL ? test_directory(args) : cli_usage(args);
}

/* --- links of users --------------------------------------------------------------------------- */

#define ONE_USER {1, 1, "name one user, and --directory or --issuer"}

static const struct cli_option link_options[] = {
    CLI_OPTION("--directory", given.directory),
    CLI_OPTION("--issuer", given.issuer),
    CLI_OPTION("--id", given.id),
    {0},
};

static int link_user(const struct cli_args *args, const char *method)
{
    const char *provider = given.directory != NULL ? given.directory : given.issuer;
    struct cli_call call = {.method = method};

    if (provider == NULL || (given.directory != NULL && given.issuer != NULL) ||
        !cli_is_name(provider)) {
        return cli_usage(args);
    }
    if (cli_account_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    if (given.issuer != NULL && given.id == NULL && strcmp(method, "PUT") == 0) {
        return cli_fail(CLI_USAGE, "--id is needed: what does %s call this user?", given.issuer);
    }
    call.path = CLI_PATH("/api/v1/users/%s/sources/%s", CLI_ENCODED(args->items[0]), provider);
    if (strcmp(method, "PUT") == 0 && given.id != NULL) {
        call.body = json_pack("{s:s}", "id", given.id);
        return call.body != NULL ? cli_send_and_say(args->client, &call, "%s is linked to %s at %s",
                                                    args->items[0], given.id, provider)
                                 : cli_fail(CLI_USAGE, "the id is not UTF-8");
    }
    if (strcmp(method, "PUT") == 0) {
        call.body = json_object();
        return cli_send_and_say(args->client, &call,
                                "%s logs in with the password of the directory %s", args->items[0],
                                provider);
    }
    return cli_send_and_say(args->client, &call, "%s is no longer linked to %s", args->items[0],
                            provider);
}

static int run_link(const struct cli_args *args)
{
    return link_user(args, "PUT");
}

static int run_unlink(const struct cli_args *args)
{
    return link_user(args, "DELETE");
}

const struct cli_command cli_directory_commands[] = {
    {"directory put", CLI_KEPT, "let users of a company's directory log in", put_usage,
     CLI_ACTION(run_put, {1, 1, "name one file"})},
    {"directory list", CLI_KEPT, "list directories, and whether they answer",
     "Usage: caisson directory list [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson directory list\n",
     CLI_ACTION(run_list)},
    {"directory remove", CLI_KEPT, "remove a directory; accounts stay, but cannot log in",
     "Usage: caisson directory remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson directory remove corp\n",
     CLI_ACTION(run_remove, {1, 1, "name one directory", cli_is_name})},
    {"access test", CLI_KEPT, "try a login at a directory or issuer, step by step",
     "Usage: caisson access test DIRECTORY USER [-o json] [CLIENT OPTIONS]\n"
     "       caisson access test ISSUER [--token-file F] [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "Shows the time and the result of each step: the connection, the search, the groups. It\n"
     "takes the path of a login, but needs no password of the user. It also checks all mapped\n"
     "groups, and what the account for searches may read. Exit code 1: a step failed, the login\n"
     "would be refused, or there is a warning.\n"
     "\n"
     "For an issuer, the steps are its keys, its document, the client's secret and its page for\n"
     "logins. F has a person's ID token, or the token endpoint's whole answer: the test then\n"
     "shows their account and groups.\n"
     "\n"
     "Examples:\n"
     "  caisson access test corp alice\n"
     "  caisson access test okta\n",
     CLI_ACTION(run_test, {1, 2, "name a directory and a user there, or an issuer", cli_is_name},
                test_options)},
    {"user link", CLI_KEPT, "link a user to a person in a directory or at an issuer",
     "Usage: caisson user link NAME --directory DIRECTORY [CLIENT OPTIONS]\n"
     "       caisson user link NAME --issuer ISSUER --id ID [CLIENT OPTIONS]\n"
     "\n"
     "A user of this name here keeps all grants, and from the next login on also has the\n"
     "password and the groups of the person with the same name in the directory. Without a\n"
     "link, nobody in a directory can take over the name of a user here.\n"
     "\n"
     "Example:\n"
     "  caisson user link alice --directory corp\n"
     "  caisson user link alice --issuer github --id 583231\n",
     CLI_ACTION(run_link, ONE_USER, link_options)},
    {"user unlink", CLI_KEPT, "remove such a link; the user stays",
     "Usage: caisson user unlink NAME --directory DIRECTORY | --issuer ISSUER\n"
     "                           [CLIENT OPTIONS]\n"
     "\n"
     "Example:\n"
     "  caisson user unlink alice --directory corp\n",
     CLI_ACTION(run_unlink, ONE_USER, link_options)},
    {0},
};
