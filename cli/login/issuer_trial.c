#include "cli/login/issuer_trial.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

#define TOKEN_FILE_MAX ((size_t)1024 * 1024)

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
               : cli_fail(CLI_USAGE, "%s holds no ID token", path);
}

static void time_cell(struct cli_table *table, const json_t *ms)
{
    cli_table_cell(table, "%.1f ms", json_number_value(ms));
}

static void print_trial(const json_t *trial)
{
    static const struct cli_column columns[] = {
        {"STEP", "step"},
        {"TIME", "ms", time_cell},
        {"RESULT", "result"},
        {0},
    };
    const json_t *group;
    size_t i;

    cli_table_list(columns, json_object_get(trial, "steps"));
    printf("\n");
    json_array_foreach(json_object_get(trial, "groups"), i, group)
    {
        cli_line("in group %s, by %s", cli_text(group, "group"), cli_text(group, "through"));
    }
    if (json_object_get(trial, "user") != NULL) {
        cli_line("The account here is called %s.", cli_text(trial, "user"));
    }
    if (json_object_get(trial, "problem") != NULL) {
        cli_line("It does not work: %s", cli_text(trial, "problem"));
    } else if (json_object_get(trial, "user") == NULL) {
        cli_line("These steps work. Not tested: the claims of tokens. For that, use --token-file, "
                 "or `caisson trust test` for a job.");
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
                         cli_text(failure, "time"), cli_text(failure, "reason"));
            }
        }
    }
    cli_reply_release(&reply);
}

static int judge_trial(const json_t *trial)
{
    return json_is_true(json_object_get(trial, "works")) ? CLI_OK : CLI_FAILED;
}

int issuer_trial_run(const struct cli_client *client, const char *issuer, const char *token_file)
{
    const struct cli_call call = {.method = "POST",
                                  .path = CLI_PATH("/api/v1/issuers/%s/test", issuer),
                                  .body = json_object()};
    int code = token_file != NULL ? add_tokens(call.body, token_file) : CLI_OK;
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
    }
    return code;
}
