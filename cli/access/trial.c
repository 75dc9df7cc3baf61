#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/services.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson issuer test` and `caisson directory test`: the steps of a login, one by one. */

constexpr size_t TOKEN_FILE_MAX = 1024 * 1024;

static struct {
    const char *token_file;
} given;

static void time_cell(struct cli_table *table, const json_t *ms)
{
    cli_table_cell(table, "%.1f ms", json_number_value(ms));
}

static void print_steps(const json_t *trial)
{
    static const struct cli_column columns[] = {
        {"STEP", "step"},
        {"TIME", "ms", time_cell},
        {"RESULT", "result"},
        {},
    };
    const json_t *group;
    size_t i;

    cli_table_list(columns, json_object_get(trial, "steps"));
    printf("\n");
    json_array_foreach(json_object_get(trial, "groups"), i, group)
    {
        cli_line("in group %s, by %s", cli_text(group, "group"), cli_text(group, "through"));
    }
}

/* A trial takes its steps on one node, and works if another can take them in its place. */
static void print_cut_off_nodes(const struct cli_client *client, const char *source)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/cluster/services?source=%s", source),
                                  .is_quiet = true};
    struct findings *findings = memory_zero(sizeof *findings);
    struct cli_reply reply;

    if (cli_request(client, &call, &reply) == CLI_OK) {
        services_find(reply.body, findings);
    }
    for (size_t i = 0; i < findings->n; i++) {
        cli_line("Note: %s. %s", findings->list[i].what, findings->list[i].fix);
    }
    cli_reply_release(&reply);
    free(findings);
}

/* --- an issuer -------------------------------------------------------------------------------- */

static int add_tokens(json_t *body, const char *path)
{
    struct buffer text;
    json_t *tokens = NULL;
    int code = cli_read_file(path, TOKEN_FILE_MAX, &text);

    if (code == CLI_OK && json_parse(buffer_view(&text), TOKEN_FILE_MAX, &tokens, NULL) == OK) {
        json_object_set(body, "id_token", json_object_get(tokens, "id_token"));
        json_object_set(body, "access_token", json_object_get(tokens, "access_token"));
    } else if (code == CLI_OK) {
        const char *token = buffer_string(&text) + strspn(buffer_string(&text), " \t\r\n");

        json_object_set_new(body, "id_token", json_stringn(token, strcspn(token, " \t\r\n")));
    }
    json_decref(tokens);
    memory_wipe(text.data, text.size);
    buffer_release(&text);
    return code != CLI_OK || json_member_bytes(body, "id_token").size > 0
               ? code
               : cli_fail(CLI_USAGE, "%s does not contain an ID token", path);
}

static void print_trial(const json_t *trial)
{
    print_steps(trial);
    if (json_object_get(trial, "user") != NULL) {
        cli_line("The account name in Caisson is %s.", cli_text(trial, "user"));
    }
    if (json_object_get(trial, "problem") != NULL) {
        cli_line("The test failed: %s", cli_text(trial, "problem"));
    } else if (json_object_get(trial, "user") == NULL) {
        cli_line("These steps succeeded. Token claims were not tested. To test them, use "
                 "--token-file, or `caisson trust test` for a job.");
    }
}

/* Real logins meet what a trial cannot. */
static void print_failures(const struct cli_client *client, const char *issuer)
{
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/access/failures", .is_quiet = true};
    struct cli_reply reply;
    const json_t *failure;
    size_t i;

    if (cli_request(client, &call, &reply) == CLI_OK) {
        json_array_foreach(json_object_get(reply.body, "failures"), i, failure)
        {
            if (strcmp(cli_text(failure, "source"), issuer) == 0 &&
                !json_is_true(json_object_get(failure, "is_over"))) {
                cli_line("No login has succeeded since one failed at %s: %s",
                         CLI_TIME(cli_time_of(json_object_get(failure, "time"))),
                         cli_text(failure, "reason"));
            }
        }
    }
    cli_reply_release(&reply);
}

static int judge_trial(const json_t *trial)
{
    return json_is_true(json_object_get(trial, "works")) ? CLI_OK : CLI_FAILED;
}

static int test_issuer(const struct cli_args *args)
{
    const struct cli_client *client = args->client;
    const char *issuer = args->items[0];
    const struct cli_call call = {.method = "POST",
                                  .path = CLI_PATH("/api/v1/issuers/%s/test", issuer),
                                  .body = json_object()};
    int code = given.token_file != NULL ? add_tokens(call.body, given.token_file) : CLI_OK;
    size_t size = strlen(client->server);

    if (code != CLI_OK) {
        json_decref(call.body);
        return code;
    }
    size -= size > 0 && client->server[size - 1] == '/';
    json_object_set_new(call.body, "callback",
                        json_sprintf("%.*s/api/v1/access/callback", (int)size, client->server));
    code = cli_show(client, &call, print_trial, judge_trial);
    if ((code == CLI_OK || code == CLI_FAILED) && !cli_wants_data()) {
        print_failures(client, issuer);
        print_cut_off_nodes(client, issuer);
    }
    return code;
}

/* --- a directory ------------------------------------------------------------------------------ */

static void print_test(const json_t *reply)
{
    const char *problem = json_member_string(reply, "problem");
    const char *user = json_member_string(reply, "user");
    const char *account = json_member_string(reply, "account");
    const char *refusal = json_member_string(reply, "refusal");
    json_t *item;
    size_t i;

    print_steps(reply);
    if (user != NULL) {
        cli_line("The account name in Caisson is %s. The directory entry is: %s", user,
                 account != NULL ? account : "?");
    }
    if (problem != NULL) {
        cli_line("The test failed: %s", problem);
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
    int code;

    if (call.body == NULL) {
        return cli_fail(CLI_USAGE, "the name is not valid UTF-8");
    }
    code = cli_show(args->client, &call, print_test, judge_test);
    /* After a failure, the other nodes' logins could lock the search account. */
    if (code == CLI_OK && !cli_wants_data()) {
        print_cut_off_nodes(args->client, args->items[0]);
    }
    return code;
}

static const struct cli_option test_options[] = {
    CLI_OPTION("--token-file", given.token_file),
    {},
};

const struct cli_command cli_trial_commands[] = {
    {"directory test", "test the lookup of a user in a directory",
     "Usage: caisson directory test DIRECTORY USER\n"
     "\n"
     "Shows the duration and result of each step: the connection, the user search and\n"
     "the group lookup. The test follows the same steps as a login, but does not need\n"
     "the user's password. It also checks all mapped groups, and what the search\n"
     "account can read.\n"
     "\n"
     "Exit codes: 1 a step failed, the login would be refused, or there is a warning\n"
     "\n"
     "Example:\n"
     "  caisson directory test corp alice\n",
     CLI_ACTION(test_directory,
                {2, 2, "specify a directory and a user in that directory", cli_is_name})},
    {"issuer test", "test the login settings of an issuer",
     "Usage: caisson issuer test NAME [OPTIONS]\n"
     "\n"
     "  --token-file FILE  also show the account and groups for this ID token, or for\n"
     "                     a full response of the token endpoint\n"
     "\n"
     "Checks the issuer's keys, its discovery document, the client secret and the\n"
     "login page. To test the token of a job, use `caisson trust test`.\n"
     "\n"
     "Exit codes: 1 a step failed\n"
     "\n"
     "Example:\n"
     "  caisson issuer test okta\n",
     CLI_ACTION(test_issuer, CLI_ONE_NAME("issuer"), test_options)},
    {},
};
