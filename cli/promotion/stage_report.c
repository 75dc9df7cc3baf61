/* `caisson stage report` and `stage verify`. Both pass every page through the same verification,
 * and make the HTML and the summary only from what is signed. */

#include "node/api/promotion/stage_report.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/promotion/stage_report_chain.h"
#include "cli/promotion/stage_report_file.h"
#include "cli/report.h"
#include "cli/transfer/signed_list.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define RECEIPT_TYPE "urn:caisson:promotion:v1"

static struct {
    const char *pipeline, *since, *until, *file, *html, *public_key;
    bool allows_incomplete;
} given;

struct run {
    struct report_chain chain;
    struct report_output json, html;
    struct signed_key trusted[SIGNED_KEYS_MAX]; /* For `stage verify`. */
    size_t n_trusted;
    struct reason why;
};

/* --- pages ------------------------------------------------------------------------------------ */

static bool read_named_key(const json_t *envelope, struct signed_key *out)
{
    const json_t *signature = json_array_get(json_object_get(envelope, "signatures"), 0);

    return hex_parse(json_member_bytes(signature, "keyid"), out->bytes, sizeof out->bytes);
}

static enum error take_page(struct run *run, const json_t *envelope)
{
    const struct signed_key *key = &run->chain.key;
    json_t *page = NULL;
    struct buffer text;
    enum error error = report_chain_add(&run->chain, envelope, &page, &run->why);

    buffer_init(&text, STAGE_REPORT_HTML_MAX);
    if (error == OK && run->json.file != NULL) {
        buffer_append_string(&text, run->chain.n_pages == 1 ? "[\n" : ",\n");
        json_write(&text, envelope);
        buffer_append_string(&text, run->chain.totals != NULL ? "\n]\n" : "");
        error = report_output_write(&run->json, buffer_view(&text), &run->why);
        buffer_clear(&text);
    }
    if (error == OK && run->html.file != NULL) {
        stage_report_html(page, bytes_of(key->bytes, sizeof key->bytes), &text);
        error = buffer_status(&text) == OK
                    ? report_output_write(&run->html, buffer_view(&text), &run->why)
                    : fail(&run->why, ERROR_TOO_LARGE, "a release is too large for --html");
    }
    buffer_release(&text);
    json_decref(page);
    return error;
}

static enum error publish(struct run *run)
{
    enum error error = report_output_sync(&run->json, &run->why);

    error = error != OK ? error : report_output_sync(&run->html, &run->why);
    error = error != OK ? error : report_output_publish(&run->html, &run->why);
    return error != OK ? error : report_output_publish(&run->json, &run->why);
}

static void run_release(struct run *run)
{
    report_output_release(&run->json);
    report_output_release(&run->html);
    report_chain_release(&run->chain);
}

/* --- what a report covers --------------------------------------------------------------------- */

[[gnu::format(printf, 1, 2)]]
typedef void (*line_printer)(const char *format, ...);

static long long number(const json_t *object, const char *key)
{
    return json_member_int(object, key, 0);
}

static void print_coverage(const struct report_chain *chain, line_printer print)
{
    const json_t *report = chain->report, *totals = chain->totals, *gap;
    long long first = number(report, "first_revision"), last = number(report, "last_revision");
    long long n = number(totals, "releases"), n_unlisted = last - first + 1 - n;
    size_t i;

    print("Stage:      %s of pipeline %s", cli_text(report, "stage"), cli_text(report, "pipeline"));
    print("Cluster:    %s", cli_text(report, "cluster"));
    print("Period:     from %s until before %s", cli_text(report, "since"),
          cli_text(report, "until"));
    if (json_member_string(report, "pipeline_created") != NULL) {
        print("            The pipeline was created at %s.", cli_text(report, "pipeline_created"));
    }
    print("Exported:   by %s at %s", cli_text(report, "created_by"), cli_text(report, "created"));
    if (first > last) {
        print("Revisions:  none in this period");
    } else {
        print("Revisions:  %lld to %lld", first, last);
    }
    json_array_foreach(chain->gaps, i, gap)
    {
        n_unlisted -= number(gap, "last_revision") - number(gap, "first_revision") + 1;
        print("Missing:    revisions %lld to %lld, %s", number(gap, "first_revision"),
              number(gap, "last_revision"),
              strcmp(cli_text(gap, "reason"), "cut") == 0
                  ? "removed from the history"
                  : "with images that the exporting user may not see");
    }
    if (n_unlisted > 0) {
        print("Missing:    %lld more revision%s", n_unlisted, cli_plural(n_unlisted));
    }
    json_array_foreach(json_object_get(report, "unguarded"), i, gap)
    {
        print("Unguarded:  from %s until %s, %s", cli_text(gap, "since"), cli_text(gap, "until"),
              stage_report_describe_period(gap));
    }
    if (number(totals, "abridged") > 0) {
        print("Abridged:   %lld of the releases may lack evidence", number(totals, "abridged"));
    }
    if (number(totals, "checks_lost") > 0) {
        print("Missing:    the reporter and link of %lld check%s", number(totals, "checks_lost"),
              cli_plural(number(totals, "checks_lost")));
    }
    if (stage_report_missing_changes(report, totals) != 0) {
        print("Missing:    changes to the pipeline");
    }
    if (number(totals, "pipeline_changes") > 0) {
        print("Pipeline:   %lld change%s in this period", number(totals, "pipeline_changes"),
              cli_plural(number(totals, "pipeline_changes")));
    }
    print("Coverage:   %s, %lld release%s",
          stage_report_is_complete(report, totals) ? "complete" : "INCOMPLETE", n, cli_plural(n));
}

static int conclude(const struct run *run)
{
    const struct report_chain *chain = &run->chain;

    if (run->json.file == stdout) {
        print_coverage(chain, cli_note);
    } else if (cli_wants_data()) {
        json_t *summary = json_pack("{s:O, s:O, s:O}", "report", chain->report, "totals",
                                    chain->totals, "gaps", chain->gaps);

        cli_print_data(summary);
        json_decref(summary);
    } else if (!cli_is_quiet()) {
        print_coverage(chain, cli_line);
    }
    if (stage_report_is_complete(chain->report, chain->totals) || given.allows_incomplete) {
        return CLI_OK;
    }
    if (report_chain_has_all_releases(chain)) {
        return cli_fail(CLI_BLOCKED,
                        "the report lists every release, but is incomplete, because %s, or accept "
                        "that with --allow-incomplete",
                        number(chain->totals, "checks_lost") > 0
                            ? "the reports of some checks were not kept. Export a later period"
                            : "it lacks changes to the pipeline. Export it again when all nodes "
                              "are upgraded");
    }
    if (json_array_size(chain->gaps) == 0) {
        return cli_fail(CLI_BLOCKED,
                        "the report is incomplete, because images may have entered the stage "
                        "without a promotion. Export a period in which the stage accepted only "
                        "promotions, or accept the gaps with --allow-incomplete");
    }
    return cli_fail(CLI_BLOCKED,
                    "the report is incomplete (releases removed from the history: %lld; hidden "
                    "from %s: %lld). Export a later period, or as a user who may pull all images "
                    "of the stage, or accept the gaps with --allow-incomplete",
                    number(chain->totals, "cut"), cli_text(chain->report, "created_by"),
                    number(chain->totals, "hidden"));
}

/* --- stage report ----------------------------------------------------------------------------- */

/* An export only checks that the pages fit together, so it takes the key that they name. */
static enum error take_answer(struct run *run, const json_t *answer)
{
    const json_t *envelope = json_object_get(answer, "page");
    enum error error;

    if (run->chain.n_pages == 0 && !read_named_key(envelope, &run->chain.key)) {
        return fail(&run->why, ERROR_CORRUPT, "the server sent a page without a signature");
    }
    error = take_page(run, envelope);
    if (error == OK && run->chain.totals == NULL && json_member_string(answer, "next") == NULL) {
        return fail(&run->why, ERROR_CORRUPT, "the server ended the report before its last page");
    }
    return error;
}

static int fetch_pages(struct run *run, const struct cli_args *args, const char *pipeline)
{
    json_t *answer = NULL;
    struct buffer path;
    int code = CLI_OK;

    buffer_init(&path, CLI_URL_MAX);
    while (code == CLI_OK && run->chain.totals == NULL) {
        buffer_clear(&path);
        buffer_print(&path, "/api/v1/environments/%s/report?pipeline=%s", args->items[0], pipeline);
        escape_parameter(&path, "since", answer == NULL ? given.since : NULL);
        escape_parameter(&path, "until", answer == NULL ? given.until : NULL);
        escape_parameter(&path, "after", json_member_string(answer, "next"));
        json_decref(answer);
        code = cli_fetch(args->client,
                         &(struct cli_call){.method = "GET", .path = buffer_string(&path)},
                         &answer);
        if (code == CLI_OK && take_answer(run, answer) != OK) {
            code = cli_fail(CLI_FAILED, "the export failed: %s", run->why.text);
        }
    }
    json_decref(answer);
    buffer_release(&path);
    return code;
}

static int check_time(const char *option, const char *text)
{
    struct reason why = {""};
    uint64_t unused;

    return text == NULL || instant_parse(bytes_of_string(text), 0, &unused, &why) == OK
               ? CLI_OK
               : cli_fail(CLI_USAGE, "%s: %s", option, why.text);
}

static int check_report_options(void)
{
    int code = check_time("--since", given.since);

    if (given.since == NULL) {
        return cli_fail(CLI_USAGE, "specify the start of the period, such as --since 2026-11-01");
    }
    if (given.file != NULL && given.html != NULL && report_paths_are_same(given.file, given.html)) {
        return cli_fail(CLI_USAGE, "--file and --html must name different files");
    }
    if (given.file == NULL && given.html == NULL && cli_wants_yaml()) {
        return cli_fail(CLI_USAGE, "the signed report is always JSON: omit -o yaml, or add --file");
    }
    return code != CLI_OK ? code : check_time("--until", given.until);
}

static int run_report(const struct cli_args *args)
{
    struct run run = {.why = {""}};
    char pipeline[CLI_NAME_MAX];
    enum error error = OK;
    int code = check_report_options();

    if (code == CLI_OK) {
        code = cli_pipeline_find(args->client, given.pipeline, args->items[0], NULL, CLI_STAGE_READ,
                                 pipeline);
    }
    if (code != CLI_OK) {
        return code;
    }
    if (given.file != NULL || given.html == NULL) {
        error = report_output_open(&run.json, given.file, &run.why);
    }
    if (error == OK && given.html != NULL) {
        error = report_output_open(&run.html, given.html, &run.why);
    }
    code = error == OK ? fetch_pages(&run, args, pipeline)
                       : cli_fail(CLI_USAGE, "%s", run.why.text);
    if (code == CLI_OK) {
        code = publish(&run) == OK ? conclude(&run)
                                   : cli_fail(CLI_FAILED, "the export failed: %s", run.why.text);
    }
    run_release(&run);
    return code;
}

/* --- stage verify ----------------------------------------------------------------------------- */

/* Chooses the trusted key that the first envelope names, which must then have signed all of them.
 * If it names none of the keys, the verification with the first one fails and says so. */
static void choose_key(struct run *run, const json_t *envelope)
{
    struct signed_key named;

    run->chain.key = run->trusted[0];
    if (!read_named_key(envelope, &named)) {
        return;
    }
    for (size_t i = 0; i < run->n_trusted; i++) {
        if (memcmp(named.bytes, run->trusted[i].bytes, sizeof named.bytes) == 0) {
            run->chain.key = run->trusted[i];
        }
    }
}

static enum error check_end(FILE *file, struct reason *why)
{
    return report_input_peek(file) == EOF && !ferror(file)
               ? OK
               : fail(why, ERROR_CORRUPT, "something follows the end of the signed data");
}

/* The file is a JSON list of envelopes, whose opening bracket is next. */
static enum error read_pages(struct run *run, FILE *file)
{
    enum error error = OK;
    int separator = ',';

    (void)getc(file);
    while (error == OK && separator == ',') {
        json_t *envelope = NULL;

        error = report_input_read(file, &envelope, &run->why);
        if (error == OK && run->chain.n_pages == 0) {
            choose_key(run, envelope);
        }
        error = error != OK ? error : take_page(run, envelope);
        json_decref(envelope);
        (void)report_input_peek(file);
        separator = getc(file);
    }
    if (error == OK && (separator != ']' || run->chain.totals == NULL)) {
        return fail(&run->why, ERROR_CORRUPT, "it ends too early, after page %lld",
                    (long long)run->chain.n_pages);
    }
    return error != OK ? error : check_end(file, &run->why);
}

static int fail_to_verify(const char *path, const struct run *run)
{
    return cli_fail(CLI_FAILED, "%s is NOT verified: %s", path, run->why.text);
}

static void print_signature(const struct signed_key *key)
{
    char hex[2 * sizeof key->bytes + 1];

    hex_format(bytes_of(key->bytes, sizeof key->bytes), hex);
    if (!cli_wants_data() && !cli_is_quiet()) {
        cli_line("Signature:  valid, by the key %s", hex);
    }
}

static int verify_report(struct run *run, const char *path, FILE *file)
{
    if (given.html != NULL && report_output_open(&run->html, given.html, &run->why) != OK) {
        return cli_fail(CLI_USAGE, "%s", run->why.text);
    }
    if (read_pages(run, file) != OK || publish(run) != OK) {
        return fail_to_verify(path, run);
    }
    print_signature(&run->chain.key);
    return conclude(run);
}

static void print_receipt(const json_t *promotion)
{
    const json_t *item;
    size_t i;

    cli_line("Receipt:    of promotion %s", cli_text(promotion, "id"));
    cli_line("Stage:      %s of pipeline %s", cli_text(promotion, "to"),
             cli_text(promotion, "pipeline"));
    cli_line("Cluster:    %s", cli_text(promotion, "cluster"));
    cli_line("Committed:  as revision %lld at %s", number(promotion, "revision"),
             cli_text(promotion, "committed"));
    json_array_foreach(json_object_get(promotion, "items"), i, item)
    {
        cli_line("Image:      %s@%s", cli_text(item, "target"), cli_text(item, "digest"));
    }
}

static int verify_receipt(struct run *run, const char *path, FILE *file)
{
    json_t *envelope = NULL, *promotion = NULL;
    struct digest unused;
    enum error error = report_input_read(file, &envelope, &run->why);

    error = error != OK ? error : check_end(file, &run->why);
    if (error == OK) {
        choose_key(run, envelope);
        error = report_envelope_read(envelope, &run->chain.key, RECEIPT_TYPE, &promotion, &unused,
                                     &run->why);
    }
    json_decref(envelope);
    if (error != OK) {
        return fail_to_verify(path, run);
    }
    if (given.html != NULL) {
        json_decref(promotion);
        return cli_fail(CLI_USAGE, "%s is a receipt, but --html requires a report", path);
    }
    print_signature(&run->chain.key);
    if (cli_wants_data()) {
        cli_print_data(promotion);
    } else if (!cli_is_quiet()) {
        print_receipt(promotion);
    }
    json_decref(promotion);
    return CLI_OK;
}

static int run_verify(const struct cli_args *args)
{
    const char *path = args->items[0];
    struct run run = {.why = {""}};
    FILE *file;
    int code;

    if (given.public_key == NULL) {
        return cli_fail(CLI_USAGE,
                        "specify the cluster's key with --public-key FILE. Get it separately from "
                        "the report, from someone you trust: `caisson signing-key show` prints it");
    }
    if (given.html != NULL && report_paths_are_same(path, given.html)) {
        return cli_fail(CLI_USAGE, "--html must not name the report itself");
    }
    if (signed_keys_read(given.public_key, run.trusted, &run.n_trusted, &run.why) != OK) {
        return cli_fail(CLI_USAGE, "%s", run.why.text);
    }
    file = fopen(path, "re");
    if (file == NULL) {
        return cli_fail(CLI_USAGE, "cannot read %s: %s", path, strerror(errno));
    }
    code = report_input_peek(file) == '[' ? verify_report(&run, path, file)
                                          : verify_receipt(&run, path, file);
    (void)fclose(file);
    run_release(&run);
    return code;
}

/* --- the commands ----------------------------------------------------------------------------- */

static const struct cli_option report_options[] = {
    CLI_DURATION_OPTION("--since", given.since),
    CLI_DURATION_OPTION("--until", given.until),
    CLI_OPTION("--file", given.file),
    CLI_OPTION("--html", given.html),
    CLI_OPTION("--allow-incomplete", given.allows_incomplete),
    CLI_OPTION("--pipeline", given.pipeline),
    {},
};
static const struct cli_option verify_options[] = {
    CLI_OPTION("--public-key", given.public_key),
    CLI_OPTION("--html", given.html),
    CLI_OPTION("--allow-incomplete", given.allows_incomplete),
    {},
};

const struct cli_command cli_stage_report_commands[] = {
    {"stage report", "export the releases of a period as signed evidence",
     "Usage: caisson stage report STAGE --since TIME [OPTIONS]\n"
     "\n"
     "  --since TIME         the start: a date in UTC, a time, or a duration ago\n"
     "  --until TIME         list only releases before this time; default: now\n"
     "  --file FILE          write the signed JSON to this file\n"
     "  --html FILE          write a readable version to this file\n"
     "  --allow-incomplete   exit with 0 even if the report is incomplete\n"
     "  --pipeline NAME      required if several pipelines have this stage\n"
     "\n"
     "Exports each promotion, rollback, import and sync, with its requester,\n"
     "approvals, gates, checks, scans, exceptions and overrides, and each change to\n"
     "the pipeline. Without --file and --html, the JSON goes to standard output.\n"
     "`caisson stage verify` verifies it.\n"
     "\n"
     "Exit codes: 0 if the report is complete; 2 if it was written, but is incomplete.\n"
     "For example, releases were removed from the history or are hidden from you, a\n"
     "check's report is missing, or images could enter the stage without a promotion.\n"
     "\n"
     "Example:\n"
     "  caisson stage report prod --since 2026-11-01 --file prod.json --html prod.html\n",
     CLI_ACTION(run_report, ONE_STAGE, report_options)},
    {"stage verify", "verify a stage's report or a receipt, offline",
     "Usage: caisson stage verify FILE --public-key FILE [OPTIONS]\n"
     "\n"
     "  --public-key FILE    the output of `caisson signing-key show`; add --all to\n"
     "                       that command if the key was rotated since the signing\n"
     "  --html FILE          write a readable version of the verified report\n"
     "  --allow-incomplete   exit with 0 even if the report is incomplete\n"
     "\n"
     "Verifies the JSON from `caisson stage report` or `caisson promotion receipt`,\n"
     "and shows what it covers. It needs no server. Get the key separately from the\n"
     "file, because whoever can replace both can forge a report.\n"
     "\n"
     "Exit codes: 0 if the file is authentic and complete; 1 if any part was changed,\n"
     "removed, added or signed with another key; 2 if the report is authentic, but\n"
     "says that it is incomplete.\n"
     "\n"
     "Example:\n"
     "  caisson stage verify prod.json --public-key cluster.pub\n",
     CLI_ACTION(run_verify, {1, 1, "specify one file with a report or a receipt"}, verify_options,
                .is_standalone = true)},
    {},
};
