#include "cli/access/password.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

/* `caisson directory ...`: the company's directory of people. */

#define ONE_DIRECTORY {1, 1, "specify one directory", cli_is_name}

static struct {
    struct edit_list urls;
    const char *user, *password_file, *ca_file, *base, *group_base, *login_attribute, *user_filter;
    const char *recheck, *offline, *tls;
    bool asks_password;
} given;

/* The server keeps the password. */
static const struct edit_member members[] = {
    {"search-user", "user", &given.user},
    {"base", "base", &given.base},
    {"group-base", "group_base", &given.group_base},
    {"login-attribute", "login_attribute", &given.login_attribute},
    {"user-filter", "user_filter", &given.user_filter},
    {"recheck", "recheck", &given.recheck},
    {"offline", "offline", &given.offline},
    {"tls", "tls", &given.tls, EDIT_YES_NO},
    {"directory-ca-file", "ca", &given.ca_file, EDIT_FILE},
    {.key = "url"},
    {},
};

/* --- the setting ------------------------------------------------------------------------------ */

static bool names_urls(void)
{
    return given.urls.added.n + given.urls.removed.n > 0;
}

/* The API has the servers in one text: "ldaps://a, ldaps://b". */
static int edit_urls(json_t *body, const json_t *current)
{
    json_t *urls = json_array();
    char text[CLI_URL_MAX];
    int code;

    for (const char *at = cli_text(current, "url"); *(at += strspn(at, ", ")) != '\0';) {
        size_t size = strcspn(at, ", ");

        json_array_append_new(urls, json_stringn(at, size));
        at += size;
    }
    code = edit_list_apply(urls, &given.urls);
    cli_join(urls, ", ", text, sizeof text);
    cli_add_text(body, "url", text);
    json_decref(urls);
    return code;
}

/* The stored password is never sent to another server, or for another user. */
static bool needs_password(const char *user)
{
    return given.asks_password || given.password_file != NULL ||
           (user[0] != '\0' &&
            (names_urls() || given.user != NULL || given.ca_file != NULL || given.tls != NULL ||
             edit_unsets("directory-ca-file") || edit_unsets("tls")));
}

static int read_directory(const struct setting_call *call, json_t *body)
{
    const char *user = edit_unsets("search-user") ? ""
                       : given.user != NULL       ? given.user
                                                  : cli_text(call->current, "user");
    const struct cli_password password = {user, "--search-password-file", given.password_file,
                                          false};

    if (given.ca_file != NULL && !cli_add_pem(body, "ca", given.ca_file)) {
        return CLI_USAGE;
    }
    if (!needs_password(user)) {
        return CLI_OK;
    }
    return user[0] != '\0' ? cli_add_password(call->args, body, &password)
                           : cli_fail(CLI_USAGE, "a search password requires --search-user");
}

static int prepare_directory(struct setting_call *call)
{
    int code;

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    edit_done(call, "%s To test it, run: caisson directory test %s USER", call->change.done,
              call->name);
    edit_keep_members(call, members);
    code = edit_apply(call, members);
    return code == CLI_OK && names_urls() ? edit_urls(call->change.call.body, call->current) : code;
}

/* The server says "answers" until a lookup of known people fails, also if it has never asked. */
static void state_cell(struct cli_table *table, const json_t *value)
{
    const char *state = json_is_string(value) ? json_string_value(value) : "-";

    cli_table_cell(table, "%s", strcmp(state, "answers") == 0 ? "no failure seen" : state);
}

static void ca_cell(struct cli_table *table, const json_t *ca)
{
    cli_table_cell(table, "%s", ca != NULL ? "its own" : "those of the system");
}

static void print_directory(const json_t *directory)
{
    static const struct cli_column rows[] = {
        {"Directory", "name"},
        {"State", "state", state_cell},
        {"Silent since", "silent_since", cli_cell_time, .absent = ""},
        {"Servers", "url"},
        {"Uses TLS", "tls", cli_cell_yes, .absent = "yes"},
        {"Trusted CAs", "ca", ca_cell},
        {"Searches as", "user", .absent = "anonymous"},
        {"Base", "base"},
        {"Group base", "group_base"},
        {"Login attribute", "login_attribute"},
        {"User filter", "user_filter"},
        {"Recheck", "recheck"},
        {"Offline", "offline"},
        {},
    };

    cli_fields_print(rows, directory);
}

static const struct cli_setting directory_setting = {
    "directory", "/api/v1/directories", .read = read_directory, .prepare = prepare_directory,
    .print = print_directory};

/* --- commands --------------------------------------------------------------------------------- */

#define OPTIONS_HELP                                                                               \
    "  --search-user USER           the service account for searches, which needs\n"               \
    "                               only read access\n"                                            \
    "  --search-password-file FILE  read its password from FILE instead of prompting\n"            \
    "  --directory-ca-file FILE     the servers' CA; default: the system's CAs\n"                  \
    "  --base DN                    the search base for users; default: the one that\n"            \
    "                               the server reports\n"                                          \
    "  --group-base DN              the search base for groups; default: --base\n"                 \
    "  --login-attribute NAME       the attribute with the login name, such as mail;\n"            \
    "                               default: uid or sAMAccountName\n"                              \
    "  --user-filter FILTER         allow only users who match this LDAP filter, such\n"           \
    "                               as (employeeType=staff)\n"                                     \
    "  --recheck DURATION           how often users are looked up again (default 5m)\n"            \
    "  --offline DURATION           how long cached passwords are accepted while the\n"            \
    "                               directory is down (default 4h)\n"                              \
    "  --tls yes|no                 with no, ldap:// sends passwords unencrypted\n"

#define OPTIONS                                                                                    \
    CLI_OPTION("--search-user", given.user),                                                       \
        CLI_OPTION("--search-password-file", given.password_file),                                 \
        CLI_OPTION("--directory-ca-file", given.ca_file), CLI_OPTION("--base", given.base),        \
        CLI_OPTION("--group-base", given.group_base),                                              \
        CLI_OPTION("--login-attribute", given.login_attribute),                                    \
        CLI_OPTION("--user-filter", given.user_filter),                                            \
        CLI_DURATION_OPTION("--recheck", given.recheck),                                           \
        CLI_DURATION_OPTION("--offline", given.offline), CLI_OPTION("--tls", given.tls)

static const char create_usage[] =
    "Usage: caisson directory create NAME --url URL... [OPTIONS]\n"
    "\n"
    "  --url URL                    a server URL: ldaps://, or ldap:// for StartTLS\n" OPTIONS_HELP
    "\n"
    "Lets users of an LDAP or Active Directory server log in with their password. If\n"
    "the server has a private address, allow it with access_networks in the\n"
    "configuration of each node. To grant permissions to its groups, use\n"
    "`caisson group create`.\n"
    "\n"
    "Example:\n"
    "  caisson directory create corp --url ldaps://dc1.example.com \\\n"
    "      --search-user svc-caisson@example.com\n";

static const struct cli_option create_options[] = {
    CLI_OPTION("--url", given.urls.added), OPTIONS, {}};

static int run_create(const struct cli_args *args)
{
    return names_urls() ? cli_setting_create(args)
                        : cli_fail(CLI_USAGE, "--url is required, such as ldaps://dc1.example.com");
}

static const char update_usage[] =
    "Usage: caisson directory update NAME [OPTIONS]\n"
    "\n"
    "  --add-url URL                add a server\n"
    "  --remove-url URL             remove a server\n"
    "  --search-password            prompt for a new password for the search user\n" OPTIONS_HELP
    "  --unset NAME                 reset an option to its default, such as base\n"
    "\n"
    "Changes only the options that you specify. The stored password is kept, but you\n"
    "must enter it again if you change the servers, --tls, the CA or the search user.\n"
    "\n"
    "Example:\n"
    "  caisson directory update corp --offline 1h --unset user-filter\n";

static const struct cli_option update_options[] = {
    EDIT_LIST_OPTIONS("url", given.urls),
    EDIT_UNSET_OPTION,
    CLI_OPTION("--search-password", given.asks_password),
    OPTIONS,
    {},
};

static void print_directories(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"DIRECTORY", "name", .absent = "-"},
        {"STATE", "state", state_cell},
        {"SERVERS", "url", .absent = "-"},
        {"SEARCH USER", "user", .absent = "-", .is_minor = true},
        {},
    };

    cli_table_list(columns, json_object_get(body, "directories"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/directories", print_directories);
}

#define CHANGE(run, ...)                                                                           \
    CLI_ACTION(run, __VA_ARGS__, .changes = true, .setting = &directory_setting)

const struct cli_command cli_directory_commands[] = {
    {"directory list", "list directories and their status",
     "Usage: caisson directory list\n"
     "\n"
     "Example:\n"
     "  caisson directory list\n",
     CLI_ACTION(run_list)},
    {"directory show", "show the settings and the state of a directory",
     "Usage: caisson directory show NAME\n"
     "\n"
     "Example:\n"
     "  caisson directory show corp\n",
     CLI_SETTING_SHOW(directory_setting, ONE_DIRECTORY)},
    {"directory create", "let users of an LDAP directory log in", create_usage,
     CHANGE(run_create, ONE_DIRECTORY, create_options)},
    {"directory update", "change the settings of a directory", update_usage,
     CHANGE(cli_setting_update, ONE_DIRECTORY, update_options)},
    {"directory delete", "delete a directory, so its users cannot log in",
     "Usage: caisson directory delete NAME\n"
     "\n"
     "Users who can log in no other way are disabled, with their keys, until you link\n"
     "them again or give them a password.\n"
     "\n"
     "Example:\n"
     "  caisson directory delete corp\n",
     CHANGE(cli_setting_delete, ONE_DIRECTORY)},
    {},
};
