#include "cli/repositories/stage_images.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/across_pipelines.h"
#include "cli/promotion/stage_argument.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/table.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <string.h>

/* For print_images(), which only gets the response. */
static const struct cli_stage_images *options;

/* --- cells ------------------------------------------------------------------------------------ */

/* A name that other commands accept. The version may be a tag of another stage. */
static const char *name_of(const json_t *image, char text[CLI_URL_MAX])
{
    const json_t *tags = json_object_get(image, "tags"), *tag = json_array_get(tags, 0);

    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (json_equal(json_array_get(tags, i), json_object_get(image, "version"))) {
            tag = json_array_get(tags, i);
        }
    }
    return tag != NULL
               ? cli_path(text, "%s:%s", cli_text(image, "repository"), json_string_value(tag))
               : cli_path(text, "%s@%.19s", cli_text(image, "repository"),
                          cli_text(image, "digest"));
}

static void name_cell(struct cli_table *table, const json_t *image)
{
    char name[CLI_URL_MAX];

    cli_table_cell(table, "%s", name_of(image, name));
}

/* NULL: the state of the image is known. */
static const char *unknown_of(const json_t *image)
{
    static const char *const texts[][2] = {
        {"not_scanned", "not scanned"},        {"incomplete", "incomplete scan"},
        {"unreadable", "unreadable findings"}, {"unverified", "unverified evidence"},
        {"outdated", "outdated scan"},         {"undecided", "undecided gate"}};
    const char *code = json_member_string(image, "unknown");

    for (size_t i = 0; code != NULL && i < sizeof texts / sizeof texts[0]; i++) {
        if (strcmp(code, texts[i][0]) == 0) {
            return texts[i][1];
        }
    }
    return code;
}

static void counts_cell(struct cli_table *table, const json_t *image)
{
    const json_t *counts = json_object_get(image, "counts");
    const char *unknown = unknown_of(image);
    json_t *parts = json_array();

    for (size_t i = 0; i < SEVERITIES; i++) {
        long long n = json_member_int(counts, severity_names[i], 0);

        if (n > 0) {
            json_array_append_new(
                parts,
                json_sprintf("%lld %s", n, i == SEVERITY_UNKNOWN ? "unrated" : severity_names[i]));
        }
    }
    if (unknown != NULL) {
        json_array_append_new(parts, json_sprintf("unknown (%s)", unknown));
    } else if (json_array_size(parts) == 0) {
        json_array_append_new(
            parts, json_string(json_is_object(counts) ? "none reported" : "not an image"));
    }
    cli_cell_list(table, parts);
    json_decref(parts);
}

static void result_cell(struct cli_table *table, const json_t *image)
{
    const char *result = cli_text(image, "verdict");
    bool has_warning = strcmp(result, "pass") == 0 &&
                       json_array_size(json_object_get(image, "gates")) > 0;

    cli_table_cell(table, "%s",
                   has_warning                        ? "warn"
                   : strcmp(result, "unchecked") == 0 ? "-"
                                                      : result);
}

/* Each id appears once. It is marked only if exceptions cover it in all of its packages. */
static void ids_cell(struct cli_table *table, const json_t *image)
{
    json_t *is_excepted = json_object(), *ids = json_array(), *value;
    const char *id;
    size_t i;

    json_array_foreach(json_object_get(image, "findings"), i, value)
    {
        id = cli_text(value, "vulnerability");
        json_object_set_new(is_excepted, id,
                            json_boolean(json_is_object(json_object_get(value, "exception")) &&
                                         !json_is_false(json_object_get(is_excepted, id))));
    }
    json_object_foreach(is_excepted, id, value)
    {
        json_array_append_new(ids,
                              json_sprintf("%s%s", id, json_is_true(value) ? " (exception)" : ""));
    }
    if (json_is_true(json_object_get(image, "is_cut"))) {
        json_array_append_new(ids, json_string("(list cut)"));
    }
    cli_cell_list(table, ids);
    json_decref(ids);
    json_decref(is_excepted);
}

/* --- tables ----------------------------------------------------------------------------------- */

/* Adds a row for each gate that does not pass, or one that says why the image is unknown. */
static void add_gate_rows(json_t *rows, json_t *image)
{
    json_t *gates = json_incref(json_object_get(image, "gates")), *gate;
    size_t i;

    if (json_array_size(gates) == 0) {
        json_decref(gates);
        gates = json_pack("[{s:s, s:s?}]", "result", "unknown", "detail", unknown_of(image));
    }
    json_array_foreach(gates, i, gate)
    {
        json_t *row = json_copy(image);

        json_object_update(row, gate);
        json_array_append_new(rows, row);
        if (cli_is_quiet()) {
            break;
        }
    }
    json_decref(gates);
}

static void print_failing(const json_t *images)
{
    struct cli_column columns[] = {
        {"IMAGE", NULL, name_cell},
        {"GATE", "id", .blank = "-"},
        {"RESULT", "result"},
        {"DETAIL", "detail"},
        {},
        {},
    };
    json_t *rows = json_array();

    if (options->severity != NULL) {
        columns[4] = (struct cli_column){"IDS", NULL, ids_cell, .blank = "-"};
    }
    for (size_t i = 0; i < json_array_size(images); i++) {
        add_gate_rows(rows, json_array_get(images, i));
    }
    cli_table_list(columns, rows);
    json_decref(rows);
}

static void print_images(const json_t *document)
{
    struct cli_column columns[] = {
        {"IMAGE", NULL, name_cell},
        {"TAGS", "tags", cli_cell_words, .blank = "-", .is_minor = true},
        {"RUNS IN", "runs_in", cli_cell_words, .blank = "-", .is_minor = true},
        {"GATES", NULL, result_cell},
        {"VULNERABILITIES", NULL, counts_cell},
        {},
        {},
    };

    if (options->is_failing) {
        print_failing(json_object_get(document, "images"));
        return;
    }
    if (options->severity != NULL) {
        columns[5] = (struct cli_column){"IDS", NULL, ids_cell, .blank = "-"};
    }
    cli_table_list(columns, json_object_get(document, "images"));
}

/* --- the command ------------------------------------------------------------------------------ */

static bool has_gates(const json_t *answer)
{
    return json_array_size(json_object_get(answer, "evidence_gates")) > 0;
}

static bool has_any_gates(const json_t *document)
{
    const json_t *answer;

    for (size_t i = 0; (answer = cli_pipelines_answer(document, i)) != NULL; i++) {
        if (has_gates(answer)) {
            return true;
        }
    }
    return false;
}

/* Next to a pipeline with gates, the images of one without any must not seem to have passed. */
static void note_without_gates(const json_t *document)
{
    const json_t *answer;

    for (size_t i = 0; (answer = cli_pipelines_answer(document, i)) != NULL; i++) {
        if (!has_gates(answer) &&
            json_member_int(json_object_get(answer, "totals"), "images", 0) > 0) {
            cli_note("stage %s of %s has no evidence gates, so its images cannot fail any",
                     options->stage, cli_text(answer, "pipeline"));
        }
    }
}

/* Say what the list does not cover. */
static void note_omitted(const json_t *totals)
{
    long long n_unrated = json_member_int(totals, "unrated", 0);
    long long n_others = json_member_int(totals, "not_checked", 0);
    long long n_incomplete = json_member_int(totals, "incomplete", 0);
    bool is_verbose = !cli_wants_data() && !cli_is_quiet();

    if (is_verbose && n_unrated > 0) {
        cli_note("found unrated vulnerabilities in %lld other image%s: to list them, use "
                 "--severity unknown",
                 n_unrated, cli_plural(n_unrated));
    }
    if (is_verbose && n_others > 0) {
        cli_note("did not check %lld other tagged image%s: to check all, add --all", n_others,
                 cli_plural(n_others));
    }
    if (n_incomplete > 0 && !options->is_all) {
        cli_note("the list of current releases is incomplete for %lld repositor%s with too many "
                 "releases or channels, so every tagged image there was checked",
                 n_incomplete, n_incomplete == 1 ? "y" : "ies");
    }
    if (json_member_int(totals, "hidden", 0) > 0) {
        cli_note("repositories of %s that you do not have permission to pull were left out",
                 options->stage);
    }
}

/* An empty list must not look like a clean stage. Returns the exit code. */
static int note_totals(const json_t *document)
{
    const json_t *totals = json_object_get(document, "totals");
    long long n = json_member_int(totals, "images", 0);
    long long unknown = json_member_int(totals, "unknown", 0);
    long long unreadable = json_member_int(totals, "unreadable", 0);
    long long warned = json_member_int(totals, "warned", 0);
    char failing[80] = "no evidence gates", severe[64] = "critical vulnerabilities";

    if (options->severity != NULL && strcmp(options->severity, "unknown") == 0) {
        snprintf(severe, sizeof severe, "vulnerabilities");
    } else if (options->severity != NULL && strcmp(options->severity, "critical") != 0) {
        snprintf(severe, sizeof severe, "vulnerabilities of severity %s or higher",
                 options->severity);
    }
    if (has_any_gates(document)) {
        snprintf(failing, sizeof failing, "%lld failing%s",
                 (long long)json_member_int(totals, "failing", 0),
                 warned > 0 ? CLI_PATH(", %lld with warnings", warned) : "");
    }
    if (!cli_wants_data() && (!cli_is_quiet() || unknown > 0)) {
        cli_note("checked %lld %simage%s in %s: %lld with %s, %s, %lld unknown", n,
                 options->is_all ? "" : "current ", cli_plural(n), options->stage,
                 (long long)json_member_int(
                     totals, options->severity != NULL ? "severe" : "with_critical", 0),
                 severe, failing, unknown);
    }
    if (has_any_gates(document) &&
        (options->is_failing || (!cli_wants_data() && !cli_is_quiet()))) {
        note_without_gates(document);
    }
    note_omitted(totals);
    if (unreadable == 0) {
        return CLI_OK;
    }
    return cli_fail(CLI_FAILED,
                    "the findings of %lld image%s could not be read: see `caisson cluster status`, "
                    "or scan again with `caisson scan run`",
                    unreadable, cli_plural(unreadable));
}

static int check_options(const struct cli_stage_images *given)
{
    size_t i = 0;

    if (given->stage == NULL) {
        return cli_fail(CLI_USAGE, "--severity, --failing, --all and --pipeline require --stage");
    }
    if (!pipeline_name_is_valid(bytes_of_string(given->stage))) {
        return cli_fail(CLI_USAGE, "--stage requires the name of a stage: see caisson stage list");
    }
    while (given->severity != NULL && i < SEVERITIES &&
           strcmp(given->severity, severity_names[i]) != 0) {
        i++;
    }
    return i < SEVERITIES
               ? CLI_OK
               : cli_fail(CLI_USAGE, "--severity must be critical, high, medium, low or unknown");
}

int cli_stage_images_list(const struct cli_client *client, const struct cli_stage_images *given)
{
    struct cli_call call = {.method = "GET"};
    char path[CLI_URL_MAX];
    json_t *names, *document;
    int code = check_options(given);

    code = code != CLI_OK ? code
                          : cli_pipelines_find(client, given->pipeline, given->stage, NULL, &names);
    if (code != CLI_OK) {
        return code;
    }
    call.path = cli_path(path, "/api/v1/environments/%s/images?all=%s&failing=%s%s%s", given->stage,
                         given->is_all ? "true" : "false", given->is_failing ? "true" : "false",
                         given->severity != NULL ? "&severity=" : "",
                         given->severity != NULL ? given->severity : "");
    code = cli_pipelines_fetch(client, names, &call, &document);
    json_decref(names);
    if (code != CLI_OK) {
        return code;
    }
    if (given->is_failing && !has_any_gates(document)) {
        code = cli_fail(CLI_FAILED,
                        "stage %s has no evidence gates, so --failing has nothing to check: add a "
                        "gate such as vulnerabilities or signature, or omit --failing",
                        given->stage);
    } else {
        options = given;
        cli_list_print(document, print_images);
        code = note_totals(document);
    }
    json_decref(document);
    return code;
}
