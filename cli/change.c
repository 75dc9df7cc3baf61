#include "cli/change.h"

#include "base/assert.h"
#include "base/reason_code.h"
#include "cli/answers.h"
#include "cli/difference.h"
#include "cli/output.h"
#include "cli/prompt.h"
#include "cli/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define API "/api/v1/"

/* --- asking ----------------------------------------------------------------------------------- */

bool cli_asks(const struct cli_args *args)
{
    return !args->is_sure && !args->is_dry_run && isatty(STDIN_FILENO) == 1 &&
           isatty(STDERR_FILENO) == 1;
}

int cli_confirm(const struct cli_args *args, const char *question)
{
    char *answer;
    bool is_yes;

    if (!cli_asks(args)) {
        return CLI_OK;
    }
    (void)fflush(stdout);
    answer = cli_ask(CLI_TEXT_OF("%s [y/N] ", question), false);
    is_yes = answer != NULL && (strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0);
    free(answer);
    return is_yes ? CLI_OK : cli_fail(CLI_FAILED, "nothing was changed");
}

/* --- requests --------------------------------------------------------------------------------- */

static const json_t *first_error(const struct cli_reply *reply)
{
    return json_array_get(json_object_get(reply->body, "errors"), 0);
}

/* Like cli_fetch(), but the call keeps its body. is_stale: as in struct cli_change. */
static int send_call(const struct cli_client *client, const struct cli_call *call, bool *is_stale,
                     json_t **out)
{
    struct cli_reply reply;
    int code;

    json_incref(call->body);
    code = cli_request(client, call, &reply);
    if (code == CLI_OK && is_stale != NULL &&
        strcmp(cli_text(first_error(&reply), "code"), "SETTINGS_CHANGED") == 0) {
        *is_stale = true;
        code = CLI_CONFLICT;
    } else if (code == CLI_OK && reply.why.code == REASON_ROUTE_UNKNOWN) {
        code = cli_fail(CLI_FAILED,
                        "%s runs a version that is too old for this command: upgrade the server, "
                        "or use a caisson program of the same version",
                        client->server);
    } else if (code == CLI_OK) {
        code = cli_reply_check(&reply);
    }
    *out = code == CLI_OK || code == CLI_WAITING ? json_incref(reply.body) : NULL;
    cli_reply_release(&reply);
    return code;
}

static int try_call(const struct cli_client *client, const struct cli_call *call, bool *is_stale,
                    json_t **out)
{
    struct cli_call trial = *call;

    PRE(strncmp(call->path, API, strlen(API)) == 0);
    trial.path = CLI_PATH(API "dry-run/%s", call->path + strlen(API));
    trial.idempotency_key = NULL;
    return send_call(client, &trial, is_stale, out);
}

int cli_dry_run(const struct cli_client *client, const struct cli_call *call, json_t **out)
{
    return try_call(client, call, NULL, out);
}

json_t *cli_preview_warnings(const struct cli_client *client, const struct cli_call *call)
{
    struct cli_call trial = *call;
    struct cli_reply reply;
    json_t *warnings = NULL;

    PRE(strncmp(call->path, API, strlen(API)) == 0);
    trial.path = CLI_PATH(API "dry-run/%s", call->path + strlen(API));
    trial.is_quiet = true;
    json_incref(trial.body);
    if (cli_request(client, &trial, &reply) == CLI_OK) {
        warnings = json_incref(json_object_get(reply.body, "warnings"));
    }
    cli_reply_release(&reply);
    return warnings;
}

/* --- showing ---------------------------------------------------------------------------------- */

static void print_difference(FILE *to, const json_t *trial)
{
    cli_difference_print(to, json_object_get(trial, "changes"));
    if (json_is_true(json_object_get(trial, "more"))) {
        fprintf(to, "... and more\n");
    }
}

void cli_print_warnings(const json_t *warnings)
{
    (void)fflush(stdout);
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *warning = json_string_value(json_array_get(warnings, i));

        cli_note("%s", warning != NULL ? warning : "?");
    }
}

static void print_name(const struct cli_change *change)
{
    if (change->name != NULL) {
        cli_line("%s", change->name);
    }
}

/* Returns true if the dry run found no difference, and the change has a sentence for that. */
static bool is_unchanged(const struct cli_change *change, const json_t *trial)
{
    return change->unchanged != NULL && json_array_size(json_object_get(trial, "changes")) == 0;
}

static void show_dry_run(const struct cli_change *change, json_t *trial)
{
    const json_t *waits = json_object_get(trial, "waits");

    if (cli_wants_data()) {
        json_object_update_missing(trial, change->details);
        json_object_set(trial, "warnings", change->warnings);
        cli_print_data(trial);
    } else if (cli_is_quiet()) {
        print_name(change);
        cli_print_warnings(change->warnings);
    } else {
        if (is_unchanged(change, trial)) {
            cli_line("%s", change->unchanged);
        }
        print_difference(stdout, trial);
        cli_print_warnings(change->warnings);
        if (waits != NULL) {
            cli_line("The change would wait until the pipeline's approvers approve it.");
        }
        cli_line("This was a dry run: nothing was changed.");
    }
}

/* is_shown: the question came with its difference. */
static void show_result(const struct cli_change *change, const json_t *trial, bool is_shown,
                        const json_t *answer)
{
    if (cli_wants_data()) {
        json_t *changes = json_object_get(trial, "changes");
        json_t *made =
            json_pack("{s:o}", "changes", changes != NULL ? json_incref(changes) : json_array());

        cli_print_data(answer != NULL ? answer : made);
        json_decref(made);
    } else if (change->print != NULL && (cli_is_quiet() || !is_unchanged(change, trial))) {
        change->print(answer);
    } else if (cli_is_quiet()) {
        print_name(change);
    } else if (is_unchanged(change, trial)) {
        cli_line("%s", change->unchanged);
    } else {
        if (!is_shown) {
            print_difference(stdout, trial);
        }
        cli_line("%s", change->done != NULL ? change->done : "Done.");
    }
}

/* --- the steps -------------------------------------------------------------------------------- */

/* *is_shown: the difference and the warnings were printed. */
static int ask(const struct cli_args *args, const struct cli_change *change, const json_t *trial,
               bool *is_shown)
{
    static json_t *agreed; /* In an earlier try. */
    json_t *changes = json_object_get(trial, "changes");

    *is_shown = change->question != NULL && cli_asks(args) &&
                (!change->asks_if_removing || cli_difference_removes(changes));
    if (!*is_shown || json_equal(agreed, changes)) {
        return CLI_OK;
    }
    json_decref(agreed);
    agreed = json_incref(changes);
    print_difference(stderr, trial);
    cli_print_warnings(change->warnings);
    return cli_confirm(args, change->question);
}

static int make(const struct cli_args *args, const struct cli_change *change, const json_t *trial)
{
    json_t *answer = NULL;
    bool is_shown;
    int code = ask(args, change, trial, &is_shown);

    code = code != CLI_OK ? code
                          : send_call(args->client, &change->call, change->is_stale, &answer);
    if (code == CLI_OK || (code == CLI_WAITING && cli_wants_data())) {
        show_result(change, trial, is_shown, answer);
    }
    if (code == CLI_OK && !is_shown) {
        cli_print_warnings(change->warnings);
    }
    json_decref(answer);
    return code;
}

int cli_change(const struct cli_args *args, const struct cli_change *change)
{
    json_t *trial = NULL;
    int code = try_call(args->client, &change->call, change->is_stale, &trial);
    json_t *found = json_copy(json_object_get(trial, "warnings"));
    struct cli_change warned = *change;

    if (found != NULL) {
        warned.warnings = found;
        (void)json_array_extend(found, change->warnings);
        json_decref(change->warnings);
    }
    warned.asks_if_removing &= !json_is_true(json_object_get(trial, "destroys"));
    if (code == CLI_OK && args->is_dry_run) {
        show_dry_run(&warned, trial);
    } else if (code == CLI_OK) {
        code = make(args, &warned, trial);
    }
    json_decref(trial);
    json_decref(change->call.body);
    json_decref(warned.warnings);
    return code;
}
