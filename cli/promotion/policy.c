#include "base/json.h"
#include "base/text/field_name.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/files.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/api/forms/form.h"
#include "node/api/lint.h"

#include <stdio.h>
#include <string.h>

/* The old spellings for the file of one pipeline. They print the answers of the pipeline's own
 * route, and so cannot go by /api/v1/config as `caisson apply` does. */

static struct {
    const char *file;
    struct cli_client unused; /* `policy lint` accepts the options of `policy test`. */
} given;

/* The file comes with -f, or as the argument. */
static int take_file(const struct cli_args *args)
{
    if ((args->n == 1) == (given.file != NULL)) {
        return cli_usage(args);
    }
    given.file = args->n == 1 ? args->items[0] : given.file;
    return CLI_OK;
}

/* NULL after a message. */
static json_t *read_pipeline(const struct cli_args *args)
{
    json_t *document = take_file(args) == CLI_OK ? config_file_as("pipeline", given.file) : NULL;

    if (document != NULL && !cli_is_pipeline_name(cli_text(document, "pipeline"))) {
        (void)cli_fail(CLI_USAGE, "%s: the pipeline needs a name of " PIPELINE_NAME_CHARACTERS,
                       given.file);
        json_decref(document);
        return NULL;
    }
    return document;
}

/* --- lint ------------------------------------------------------------------------------------- */

static void print_lint(const json_t *document, json_t *warnings)
{
    size_t n = json_array_size(warnings),
           n_stages = json_array_size(json_object_get(document, "stages"));
    json_t *result = json_pack("{s:b, s:O}", "valid", 1, "warnings", warnings);

    if (cli_wants_data()) {
        cli_print_data(result);
    } else {
        for (size_t i = 0; i < n; i++) {
            cli_line("warning: %s", json_string_value(json_array_get(warnings, i)));
        }
        cli_line("pipeline %s is valid: %zu stage%s, %zu warning%s", cli_text(document, "pipeline"),
                 n_stages, cli_plural((int64_t)n_stages), n, cli_plural((int64_t)n));
    }
    json_decref(result);
}

static int run_lint(const struct cli_args *args)
{
    struct config_single written;
    json_t *document, *warnings;
    struct reason why = {""};
    enum error error;

    if (take_file(args) != CLI_OK) {
        return CLI_USAGE;
    }
    if (!config_single_read(given.file, &written)) {
        config_single_release(&written);
        return CLI_USAGE;
    }
    warnings = json_array();
    error = config_single_as("pipeline", &written, &document, &why);
    if (error == OK) {
        bool has_kind = json_object_get(written.document, "kind") != NULL;
        field_spelling previous = field_spelling_use(has_kind ? form_pipeline_spelling : NULL);

        error = lint_pipeline(document, warnings, &why);
        field_spelling_use(previous);
    }
    if (error == OK) {
        print_lint(document, warnings);
    }
    config_single_release(&written);
    json_decref(document);
    json_decref(warnings);
    return error == OK ? CLI_OK : cli_fail(CLI_BLOCKED, "%s: %s", given.file, why.text);
}

/* --- test ------------------------------------------------------------------------------------- */

static void print_test(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"PROMOTION", "id"}, {"TO", "to"}, {"NOW", "now"}, {"THEN", "then"}, {"WHY", "code"}, {},
    };
    const json_t *list = json_object_get(body, "open");

    printf("the document is valid; its revision would be %s\n", cli_text(body, "revision"));
    cli_print_warnings(json_object_get(body, "warnings"));
    if (json_array_size(list) == 0) {
        printf("the pipeline has no open promotions\n");
        return;
    }
    cli_table_list(columns, list);
}

static int run_test(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .body = read_pipeline(args)};

    if (call.body == NULL) {
        return CLI_USAGE;
    }
    call.path = CLI_PATH("/api/v1/pipelines/%s?dry_run=1", cli_text(call.body, "pipeline"));
    return cli_show(args->client, &call, print_test, NULL);
}

/* --- apply ------------------------------------------------------------------------------------ */

/* The number of the document in force; 0: there is none, or the request failed. */
static long long number_in_force(const struct cli_client *client, const char *name)
{
    char path[160];
    struct cli_call call = {.method = "GET", .path = path, .is_repeated = true, .most = 1};
    struct cli_reply reply;
    long long number = 0;

    snprintf(path, sizeof path, "/api/v1/pipelines/%s/revisions", name);
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        const json_t *newest = json_array_get(json_object_get(reply.body, "revisions"), 0);

        number = json_member_int(newest, "number", 0);
    }
    cli_reply_release(&reply);
    return number;
}

static void print_applied(const char *name, const json_t *body, long long number_before)
{
    long long number = json_member_int(body, "number", 0);
    if (strcmp(cli_text(body, "state"), "waiting") == 0) {
        printf("the change of pipeline %s is pending: %lld of %lld approvals\n"
               "ask the approvers to run: caisson pipeline approve %s --revision %s\n",
               name, (long long)json_member_int(body, "agreed", 0),
               (long long)json_member_int(body, "wanted", 0), name, cli_text(body, "revision"));
    } else {
        printf("pipeline %s%s: number %lld, revision %s\n", name,
               number == number_before ? " already has this document" : "", number,
               cli_text(body, "revision"));
    }
}

static int run_apply(const struct cli_args *args)
{
    json_t *document = read_pipeline(args), *warnings;
    const char *name = cli_text(document, "pipeline");
    struct cli_call call = {.method = "PUT"};
    struct cli_reply reply;
    long long number = 0;
    int code;

    if (document == NULL) {
        return CLI_USAGE;
    }
    if (!args->is_dry_run && !cli_wants_data()) {
        number = number_in_force(args->client, name);
    }
    call.path = CLI_PATH("/api/v1/pipelines/%s", name);
    call.body = json_incref(document);
    warnings = cli_preview_warnings(args->client, &call);
    cli_print_warnings(warnings);
    json_decref(warnings);
    call.path = CLI_PATH("/api/v1/pipelines/%s%s", name, args->is_dry_run ? "?dry_run=1" : "");
    code = cli_send(args->client, &call, &reply);
    if (code != CLI_OK) {
        json_decref(document);
        return code;
    }
    if (cli_wants_data()) {
        cli_reply_print(&reply);
    } else if (args->is_dry_run) {
        printf("the document is valid; its revision would be %s\n",
               cli_text(reply.body, "revision"));
    } else {
        print_applied(name, reply.body, number);
    }
    code = !args->is_dry_run && strcmp(cli_text(reply.body, "state"), "waiting") == 0 ? CLI_WAITING
                                                                                      : CLI_OK;
    cli_reply_release(&reply);
    json_decref(document);
    return code;
}

static const struct cli_option lint_options[] = {
    CLI_CLIENT_OPTIONS(given.unused),
    CLI_OPTION("-f", given.file),
    CLI_OPTION("--file", given.file),
    {},
};

static const struct cli_option file_options[] = {
    CLI_OPTION("-f", given.file),
    CLI_OPTION("--file", given.file),
    {},
};

#define ONE_FILE {0, 1, "specify exactly one file"}

static const struct cli_action apply_action = {run_apply, ONE_FILE, file_options, .changes = true};

const struct cli_command cli_pipeline_commands[] = {
    CLI_OLD_SPELLING("pipeline apply", "apply", "", &apply_action),
    CLI_OLD_SPELLING("policy apply", "apply", "", &apply_action),
    CLI_OLD_SPELLING("policy test", "apply", "", CLI_ACTION(run_test, ONE_FILE, file_options)),
    CLI_OLD_SPELLING("policy lint", "config lint", "Exit codes: 0 valid, 2 invalid.\n",
                     CLI_ACTION(run_lint, ONE_FILE, lint_options, .is_standalone = true)),
    {},
};
