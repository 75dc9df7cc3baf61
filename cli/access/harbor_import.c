#include "cli/access/harbor_import.h"

#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/grants.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/transfer/harbor.h"
#include "cli/transfer/import.h"

#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int PASSWORD_SIZE = 16; /* Random bytes of an initial password. */

static bool is_kind(const json_t *row, const char *kind)
{
    return strcmp(json_member_string(row, "kind"), kind) == 0;
}

/* --- printing --------------------------------------------------------------------------------- */

static void print_rows(const json_t *rows)
{
    static const char *const headings[] = {"WHO", "NAME", "GETS", "NOTE"};
    struct cli_table table;
    json_t *row, *grant;
    size_t i, j;

    cli_table_init(&table, 4, headings);
    json_array_foreach(rows, i, row)
    {
        const char *problem = json_member_string(row, "problem");

        json_array_foreach(json_object_get(row, "grants"), j, grant)
        {
            cli_table_cell(&table, "%s", json_member_string(row, "kind"));
            cli_table_cell(&table, "%s", json_member_string(row, "name"));
            cli_table_cell(&table, "%s", json_string_value(grant));
            cli_table_cell(&table, "%s", problem != NULL ? problem : "-");
        }
        if (is_kind(row, "quota")) {
            cli_table_cell(&table, "quota");
            cli_table_cell(&table, "%s", json_member_string(row, "name"));
            cli_table_cell(&table, "%s", CLI_SIZE((uint64_t)json_member_int(row, "max_bytes", 0)));
            cli_table_cell(&table, "-");
        }
    }
    cli_table_print(&table);
}

/* --- creating --------------------------------------------------------------------------------- */

static json_t *bindings_of(const json_t *row)
{
    const json_t *grants = json_object_get(row, "grants");
    size_t n = json_array_size(grants);
    const char **texts = memory_zero_array(n + 1, sizeof *texts);
    json_t *bindings;

    for (size_t i = 0; i < n; i++) {
        texts[i] = json_string_value(json_array_get(grants, i));
    }
    bindings = cli_grants_read(texts, n);
    free(texts);
    return bindings != NULL ? bindings : json_array();
}

/* Send one request. *status: of the answer; *secret: its member "key", owned by the caller, or
 * NULL. */
static int ask(const struct cli_client *client, const char *method, const char *path, json_t *body,
               long *status, char **secret)
{
    const struct cli_call call = {.method = method, .path = path, .body = body};
    struct cli_reply reply = {};
    int code = cli_request(client, &call, &reply);
    const char *key = json_member_string(reply.body, "key");

    *status = reply.status;
    if (secret != NULL) {
        *secret = key != NULL ? memory_string(key) : NULL;
    }
    if (code == CLI_OK && reply.status != 404) {
        code = cli_reply_check(&reply);
    }
    cli_reply_release(&reply);
    return code;
}

/* Create the user with an initial password, for `caisson user update --password` to change. */
static int make_user(const struct cli_client *client, json_t *row)
{
    uint8_t random[PASSWORD_SIZE];
    char password[2 * PASSWORD_SIZE + 1], path[160];
    long status;
    int code;

    random_bytes(random, sizeof random);
    hex_format(bytes_of(random, sizeof random), password);
    snprintf(path, sizeof path, "/api/v1/users/%s", json_member_string(row, "name"));
    code = ask(client, "PUT", path,
               json_pack("{s:s, s:o}", "password", password, "bindings", bindings_of(row)), &status,
               NULL);
    if (code == CLI_OK) {
        json_object_set_new(row, "password", json_string(password));
    }
    memory_wipe(password, sizeof password);
    return code;
}

static int make_subject(const struct cli_client *client, json_t *row)
{
    const char *name = json_member_string(row, "name");
    char path[192];
    long status;
    int code;

    snprintf(path, sizeof path, "/api/v1/access/subjects/%s%s",
             is_kind(row, "group") ? "group:" : "", name);
    code = ask(client, "POST", path, json_pack("{s:o}", "grant", bindings_of(row)), &status, NULL);
    if (code != CLI_OK || status != 404) {
        return code;
    }
    if (is_kind(row, "user") && json_is_true(json_object_get(row, "is_local"))) {
        return make_user(client, row);
    }
    return cli_fail(CLI_FAILED,
                    "the %s %s does not exist in this cluster yet: %s, then run this command again",
                    json_member_string(row, "kind"), name,
                    is_kind(row, "group") ? "create it with `caisson group create`"
                                          : "connect the directory that Harbor used");
}

/* Only the server knows the account behind the name that the caller has typed. */
static void add_own_person(const struct cli_client *client, json_t *body)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/session", .is_repeated = true};
    struct cli_reply reply;

    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        json_object_set(body, "person", json_object_get(reply.body, "person"));
    }
    cli_reply_release(&reply);
}

static int make_robot(const struct cli_client *client, json_t *row)
{
    const char *name = json_member_string(row, "name");
    char path[160], *key = NULL;
    json_t *body = json_pack("{s:o}", "bindings", bindings_of(row));
    long status;
    int code;

    add_own_person(client, body);
    snprintf(path, sizeof path, "/api/v1/robots/%s", name);
    code = ask(client, "PUT", path, body, &status, &key);
    if (code == CLI_OK && key != NULL) {
        json_object_set_new(row, "key", json_string(key));
        memory_wipe(key, strlen(key));
    }
    free(key);
    return code;
}

static int make_row(const struct cli_client *client, json_t *row)
{
    long status;

    if (json_object_get(row, "problem") != NULL) {
        return CLI_OK; /* It was shown already. */
    }
    if (is_kind(row, "quota")) {
        return ask(client, "PUT", "/api/v1/quotas",
                   json_pack("{s:s, s:I}", "repositories", json_member_string(row, "name"),
                             "max_bytes", (json_int_t)json_member_int(row, "max_bytes", 0)),
                   &status, NULL);
    }
    return is_kind(row, "robot") ? make_robot(client, row) : make_subject(client, row);
}

/* Also with -q: they are not shown again. */
static void print_secrets(const json_t *rows)
{
    json_t *row;
    size_t i;

    json_array_foreach(rows, i, row)
    {
        const char *name = json_member_string(row, "name");
        const char *key = json_member_string(row, "key");
        const char *password = json_member_string(row, "password");

        if (key != NULL) {
            cli_line("robot %s has the key %s", name, key);
        }
        if (password != NULL) {
            cli_line("created the user %s with the password %s", name, password);
        }
    }
}

static int make_rows(const struct cli_client *client, json_t *rows)
{
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        int one = make_row(client, json_array_get(rows, i));

        code = code == CLI_OK ? one : code;
    }
    return code;
}

static int report_left_out(const json_t *rows)
{
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *problem = json_member_string(row, "problem");

        if (problem != NULL) {
            code = cli_fail(CLI_FAILED, "the %s %s was skipped: %s",
                            json_member_string(row, "kind"), json_member_string(row, "name"),
                            problem);
        }
    }
    return code;
}

static int read_rows(const struct import_order *order, json_t **rows)
{
    struct reason why = {""};
    struct names names;
    enum error error = names_read(&order->map, &order->only, order->into, &names, &why);
    int code = error == OK ? import_check_source(&order->from)
                           : cli_fail(CLI_USAGE, "%s", why.text);

    if (code != CLI_OK) {
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN); /* libcurl reports connections that were cut. */
    error = harbor_read(&order->from, &names, rows, &why);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

int harbor_import(const struct cli_args *args, const struct import_order *order)
{
    json_t *rows = NULL;
    int code = read_rows(order, &rows);

    if (code != CLI_OK) {
        return code;
    }
    if (!cli_wants_data() && !cli_is_quiet()) {
        print_rows(rows);
    }
    if (!args->is_dry_run) {
        code = cli_confirm(args, "Import Harbor's accounts, permissions and quotas?");
        code = code == CLI_OK ? make_rows(args->client, rows) : code;
    } else {
        fprintf(stderr, "Nothing was changed: this was a dry run.\n");
    }
    if (cli_wants_data()) {
        cli_print_data(rows);
    } else {
        print_secrets(rows);
    }
    if (code == CLI_OK) {
        code = report_left_out(rows);
    }
    json_decref(rows);
    return code;
}
