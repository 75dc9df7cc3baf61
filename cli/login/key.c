#include "base/bytes.h"
#include "base/error.h"
#include "base/text/duration.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/grants.h"
#include "cli/id_argument.h"
#include "cli/login/login_sign_on.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/keys.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* `caisson key ...`: the user's own keys, including those of `caisson login`. A key cannot be
 * changed, so that a copy of it never gains time or rights. */

#define KEYS       "/api/v1/access/keys"
#define ONE_PLACE  {1, 1, "specify where the key will be used, such as 'laptop'"}
#define NAME_A_KEY "specify one key as `caisson key list` shows it: alice@laptop"

static struct {
    const char *life, *provider;
    bool is_elsewhere, replaces;
    struct cli_list limits;
} given;

/* --- finding ---------------------------------------------------------------------------------- */

static bool is_by_sign_on(void)
{
    return given.provider != NULL || given.is_elsewhere;
}

/* *keys: those that the caller may see. *own: the one of them that is called text, or is the
 * caller's key of this place; NULL: none. */
static int fetch_keys(const struct cli_client *client, const char *text, json_t **keys,
                      json_t **own)
{
    json_t *body, *session = NULL;
    int code = cli_fetch(client, &(struct cli_call){"GET", KEYS}, &body);
    const char *whole;

    if (code == CLI_OK) {
        code = cli_fetch(client, &(struct cli_call){"GET", "/api/v1/session"}, &session);
    }
    whole = CLI_TEXT_OF("%s@%s", cli_text(session, "name"), text);
    *keys = code == CLI_OK ? json_incref(json_object_get(body, "keys")) : NULL;
    *own = NULL;
    for (size_t i = 0; i < json_array_size(*keys); i++) {
        const char *name = cli_text(json_array_get(*keys, i), "name");

        if (strcmp(name, text) == 0 || (*own == NULL && strcmp(name, whole) == 0)) {
            *own = json_array_get(*keys, i);
        }
    }
    json_decref(session);
    json_decref(body);
    return code;
}

static const struct cli_id_kind key_ids = {"key", "key list", "name"};

/* --- list, show ------------------------------------------------------------------------------- */

#define COLUMNS                                                                                    \
    {"KEY", "name", .absent = "?"}, {"CREATED", "made", cli_cell_time},                            \
        {"EXPIRES", "expires", cli_cell_time}, {"VALID", NULL, cli_cell_valid},                    \
    {                                                                                              \
        "LAST USED", NULL, cli_cell_last_use                                                       \
    }

static void print_keys(const json_t *body)
{
    static const struct cli_column columns[] = {COLUMNS, {}};

    cli_table_list(columns, json_object_get(body, "keys"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, KEYS, print_keys);
}

static int run_show(const struct cli_args *args)
{
    static const struct cli_column fields[] = {COLUMNS, {"Limits", "limits", cli_cell_grants}, {}};
    json_t *keys, *key;
    int code = fetch_keys(args->client, args->items[0], &keys, &key);

    if (code == CLI_OK && key == NULL) {
        code = cli_id_find(&key_ids, keys, args->items[0], &key);
    }
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(key);
    } else if (code == CLI_OK) {
        cli_fields_print(fields, key);
    }
    json_decref(keys);
    return code;
}

/* --- create, delete --------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson key create PLACE [OPTIONS]\n"
    "\n"
    "  --for DURATION           how long it is valid: 12h by default, 30d at most\n"
    "  --limit ACTIONS:PATTERN  give the key only this subset of your permissions\n"
    "  --source PROVIDER        authenticate with this single sign-on provider\n"
    "  --device                 use single sign-on with a browser on another device\n"
    "  --replace                revoke the valid key of this place, if there is one\n"
    "\n"
    "Prints a key, which is an expiring password for your programs. PLACE is a name\n"
    "for where you use the key, and each place can have one valid key. The key from\n"
    "`caisson login` cannot create other keys, so authenticate with --user and your\n"
    "password, or with --source.\n"
    "\n"
    "Example:\n"
    "  caisson key create build --for 7d --limit 'pull:dev/**'\n";

static const struct cli_option create_options[] = {
    CLI_DURATION_OPTION("--for", given.life), CLI_OPTION("--limit", given.limits),
    CLI_OPTION("--source", given.provider),   CLI_OPTION("--device", given.is_elsewhere),
    CLI_OPTION("--replace", given.replaces),  {}};

/* Alone, so that it can go to a file. */
static void print_secret(const json_t *answer)
{
    cli_line("%s", cli_text(answer, "password"));
}

/* The node would refuse these only after the person has logged in. */
static int check_before_sign_on(const struct cli_args *args)
{
    struct reason why;
    uint64_t life_ms;

    if (args->is_dry_run) {
        return cli_fail(CLI_USAGE, "--dry-run cannot be used with single sign-on");
    }
    if (given.life != NULL && (duration_parse(bytes_of_string(given.life), &life_ms, &why) != OK ||
                               life_ms > KEY_LIFE_MAX)) {
        return cli_fail(CLI_USAGE,
                        "--for must be a duration of at most %" PRIu64 "d, such as 12h or 7d",
                        KEY_LIFE_MAX / (24 * 3600 * 1000));
    }
    return CLI_OK;
}

/* A new login at the provider proves what a password would. Takes over request. */
static int create_by_sign_on(const struct cli_args *args, json_t *request)
{
    struct cli_client client = *args->client;
    char *provider = NULL;
    json_t *made = NULL;
    int code = check_before_sign_on(args);

    client.user = NULL;
    client.ignores_login = true;
    code = code != CLI_OK ? code : login_find_provider(&client, given.provider, &provider);
    if (code == CLI_OK) {
        code = provider != NULL
                   ? login_by_sign_on(&client, provider, given.is_elsewhere,
                                      &(struct key_request){request, given.replaces}, &made)
                   : cli_fail(CLI_USAGE, "this registry has no single sign-on: use --user");
    }
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(made);
    } else if (code == CLI_OK) {
        /* The browser may have been logged in as somebody else. */
        cli_note("created the key %s for the user %s", cli_text(made, "name"),
                 cli_text(made, "username"));
        print_secret(made);
    }
    json_decref(made);
    json_decref(request);
    free(provider);
    return code;
}

static int run_create(const struct cli_args *args)
{
    const struct cli_change change = {
        {"POST", given.replaces ? KEYS "?replace=true" : KEYS, json_object()},
        args->items[0],
        .print = print_secret};

    cli_add_text(change.call.body, "name", args->items[0]);
    cli_add_text(change.call.body, "expires", given.life);
    if (cli_add_grants(change.call.body, "limits", &given.limits) != CLI_OK) {
        json_decref(change.call.body);
        return CLI_USAGE;
    }
    return is_by_sign_on() ? create_by_sign_on(args, change.call.body) : cli_change(args, &change);
}

/* OWNER@LABEL; the server says what is wrong with a single word. */
static bool is_key_name(const char *text)
{
    const char *at = strrchr(text, '@');
    size_t size = at != NULL ? (size_t)(at - text) : strlen(text);

    return text[0] == '\0' || (account_name_is_valid(bytes_of(text, size)) &&
                               (at == NULL || key_label_is_valid(bytes_of_string(at + 1))));
}

static int delete_key(const struct cli_args *args, const char *name)
{
    const struct cli_change change = {{"DELETE", CLI_PATH(KEYS "/%s", CLI_ENCODED(name))},
                                      name,
                                      CLI_TEXT_OF("The key %s is revoked.", name),
                                      CLI_TEXT_OF("Revoke the key %s?", name)};

    return cli_change(args, &change);
}

/* Only by the whole name, which people choose: a script that names a key that is gone must not end
 * another one, whose name begins so. */
static int run_delete(const struct cli_args *args)
{
    json_t *keys, *key;
    int code = fetch_keys(args->client, args->items[0], &keys, &key);

    if (code == CLI_OK && key == NULL) {
        code = cli_id_check(&key_ids, args->items[0], NULL);
    } else if (code == CLI_OK) {
        code = is_key_name(cli_text(key, "name"))
                   ? delete_key(args, cli_text(key, "name"))
                   : cli_fail(CLI_FAILED, "the response contains an invalid key name");
    }
    json_decref(keys);
    return code;
}

const struct cli_command cli_key_commands[] = {
    {"key list", "list your keys (administrators see all keys)",
     "Usage: caisson key list\n"
     "\n"
     "To see the keys of robots, use `caisson robot list`.\n"
     "\n"
     "Example:\n"
     "  caisson key list\n",
     CLI_ACTION(run_list)},
    {"key show", "show when a key expires, and its limits",
     "Usage: caisson key show KEY\n"
     "\n"
     "KEY is a name from `caisson key list`, or a unique prefix of that name. For your\n"
     "own keys, the place (such as laptop) is enough.\n"
     "\n"
     "Example:\n"
     "  caisson key show alice@laptop\n",
     CLI_ACTION(run_show, {1, 1, NAME_A_KEY})},
    {"key create", "create a key for your programs", create_usage,
     CLI_ACTION(run_create, ONE_PLACE, create_options, .changes = true)},
    {"key delete", "revoke a key",
     "Usage: caisson key delete KEY\n"
     "\n"
     "Revokes a key immediately on all nodes. KEY is the full name of the key. For\n"
     "your own keys, the place (such as laptop) is enough. Administrators can revoke\n"
     "any key.\n"
     "\n"
     "Example:\n"
     "  caisson key delete alice@laptop\n",
     CLI_ACTION(run_delete, {1, 1, NAME_A_KEY}, .changes = true)},
    {},
};
