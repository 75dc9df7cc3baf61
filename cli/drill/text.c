#include "cli/drill/report.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/table.h"
#include "cli/terminal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

constexpr int STEP_COLUMNS = 8;
constexpr int STEP_CELL = 140;
constexpr int STEPS_WIDTH =
    110; /* The table of steps needs this many columns with its fixed widths. */
#define STEP_FORMAT "%-16s %-14s %-24s %10s %10s %8s %9s  %s\n"

const char *drill_reason_shown(const char *stored, struct reason *shown)
{
    static const char *const phrases[][2] = {
        {"is not well after", "is not healthy after"},
        {"was not mended after", "was not repaired after"},
        {"was away, but", "was down, but"},
        {"does not list the members", "does not list the nodes"},
        {"names a leader", "reports a leader"},
        {"handed over (an administrator may)", "transferred (this requires an administrator)"},
        {"too long to be judged", "too long to be checked"},
    };

    for (size_t i = 0; stored != NULL && i < sizeof phrases / sizeof phrases[0]; i++) {
        const char *at = strstr(stored, phrases[i][0]);

        if (at != NULL) {
            snprintf(shown->text, sizeof shown->text, "%.*s%s%s", (int)(at - stored), stored,
                     phrases[i][1], at + strlen(phrases[i][0]));
            return shown->text;
        }
    }
    return stored;
}

static void describe_zone(const json_t *step, const char *zone, char out[DRILL_SENTENCE_SIZE])
{
    int64_t layers = json_member_int(step, "layers_verified", 0);
    char nodes[DRILL_SENTENCE_SIZE - 256];

    cli_join(json_object_get(step, "nodes"), ", ", nodes, sizeof nodes);
    if (layers > 0 && json_member_string(step, "observed") != NULL) {
        snprintf(out, DRILL_SENTENCE_SIZE,
                 "While zone %.64s (%s) was down, all other nodes accepted pushes and returned all "
                 "%" PRId64 " acknowledged layers.",
                 zone, nodes, layers);
    } else {
        snprintf(out, DRILL_SENTENCE_SIZE,
                 "The drill did not prove that the cluster works without zone %.64s (%s).", zone,
                 nodes);
    }
}

static void describe_standby(const json_t *step, const char *site, char out[DRILL_SENTENCE_SIZE])
{
    if (json_member_int(step, "rehearsed_recovery_ms", -1) < 0) {
        snprintf(out, DRILL_SENTENCE_SIZE,
                 "The site %.64s was up to %" PRId64 " ms behind while the drill watched it. A "
                 "recovery was not rehearsed to its end.",
                 site, json_member_int(step, "lag_seen_ms", 0));
        return;
    }
    snprintf(out, DRILL_SENTENCE_SIZE,
             "All %" PRId64
             " test images arrived whole at the site %.64s. On %.64s, the dry run of a "
             "recovery took %" PRId64 " ms, and the start %" PRId64 " ms.",
             json_member_int(step, "images_arrived", 0), site, cli_text(step, "node"),
             json_member_int(step, "dry_run_ms", 0), json_member_int(step, "start_ms", 0));
}

static void describe_switch(const json_t *step, const char *site, char out[DRILL_SENTENCE_SIZE])
{
    if (json_member_int(step, "switch_back_ms", -1) < 0) {
        snprintf(out, DRILL_SENTENCE_SIZE,
                 "The drill did not prove a switch-over to the site %.64s and back.", site);
        return;
    }
    snprintf(out, DRILL_SENTENCE_SIZE,
             "The switch-over to the site %.64s, where %.64s led, took %" PRId64
             " ms, and the way back %" PRId64 " ms.",
             site, cli_text(step, "leader_between"), json_member_int(step, "switch_ms", 0),
             json_member_int(step, "switch_back_ms", 0));
}

static void describe_take_over(const json_t *step, const char *site, char out[DRILL_SENTENCE_SIZE])
{
    if (json_member_int(step, "recovery_ms", -1) < 0) {
        snprintf(out, DRILL_SENTENCE_SIZE, "The drill did not prove a take-over by the site %.64s.",
                 site);
        return;
    }
    snprintf(out, DRILL_SENTENCE_SIZE,
             "The site %.64s took over, and lacks %" PRId64 " of the %" PRId64
             " images that were acknowledged in the seconds before the active site was killed.",
             site, json_member_int(step, "images_missing", 0), json_member_int(step, "images", 0));
}

bool drill_step_describe(const json_t *step, char out[DRILL_SENTENCE_SIZE])
{
    const char *kind = cli_text(step, "kind");

    if (json_member_string(step, "zone") != NULL) {
        describe_zone(step, cli_text(step, "zone"), out);
    } else if (strcmp(kind, "standby") == 0) {
        describe_standby(step, cli_text(step, "site"), out);
    } else if (strcmp(kind, "switch-over") == 0) {
        describe_switch(step, cli_text(step, "site"), out);
    } else if (strcmp(kind, "take-over") == 0) {
        describe_take_over(step, cli_text(step, "site"), out);
    } else {
        return false;
    }
    controls_hide(out);
    return true;
}

bool drill_promotions_describe(const json_t *report, char out[DRILL_SENTENCE_SIZE])
{
    const json_t *promotions = json_object_get(report, "promotions");

    if (json_member_string(promotions, "refusal") != NULL) {
        snprintf(out, DRILL_SENTENCE_SIZE, "NOT TESTED: %.500s", cli_text(promotions, "refusal"));
    } else {
        snprintf(out, DRILL_SENTENCE_SIZE, "%" PRId64 ", with %" PRId64 " during a failure",
                 json_member_int(promotions, "committed", 0),
                 json_member_int(promotions, "during_failures", 0));
    }
    controls_hide(out);
    return promotions != NULL;
}

static const struct cli_column step_columns[STEP_COLUMNS + 1] = {
    {"DRILL"},    {"NODE"},   {"LEADER", .is_minor = true},   {"WRITE GAP"},
    {"READ GAP"}, {"ERRORS"}, {"EXPECTED", .is_minor = true}, {"OBSERVED"},
    {},
};

static void fill_cells(const json_t *report, const json_t *step,
                       char cells[STEP_COLUMNS][STEP_CELL])
{
    bool is_new = drill_report_has_proof_fields(report);
    bool is_zone = json_object_get(step, "zone") != NULL;

    snprintf(cells[0], STEP_CELL, "%.40s", cli_text_or(step, "kind", "-"));
    snprintf(cells[1], STEP_CELL, "%s%.64s", is_zone ? "zone " : "",
             is_zone ? cli_text(step, "zone") : cli_text_or(step, "node", "-"));
    snprintf(cells[2], STEP_CELL, "%.64s -> %.64s", cli_text_or(step, "leader_before", "-"),
             cli_text_or(step, "leader_after", "-"));
    snprintf(cells[3], STEP_CELL, "%" PRId64 " ms", json_member_int(step, "write_gap_ms", 0));
    snprintf(cells[4], STEP_CELL, "%" PRId64 " ms", json_member_int(step, "read_gap_ms", 0));
    snprintf(cells[5], STEP_CELL, "%" PRId64,
             json_member_int(step, is_new ? "unexpected_errors" : "errors", 0));
    snprintf(cells[6], STEP_CELL, "%" PRId64, json_member_int(step, "expected_errors", 0));
    snprintf(cells[7], STEP_CELL, "%.20s",
             cli_text_or(step, "observed", is_new ? "NO" : "unknown"));
}

static void write_steps(const json_t *report, struct buffer *out)
{
    const struct cli_column *columns = step_columns;
    char cells[STEP_COLUMNS][STEP_CELL];
    const json_t *step;
    size_t i;

    buffer_print(out, STEP_FORMAT, columns[0].heading, columns[1].heading, columns[2].heading,
                 columns[3].heading, columns[4].heading, columns[5].heading, columns[6].heading,
                 columns[7].heading);
    json_array_foreach(json_object_get(report, "steps"), i, step)
    {
        fill_cells(report, step, cells);
        buffer_print(out, STEP_FORMAT, cells[0], cells[1], cells[2], cells[3], cells[4], cells[5],
                     cells[6], cells[7]);
    }
}

/* Print the steps as a table that fits the terminal. */
static void print_steps(const json_t *report)
{
    char cells[STEP_COLUMNS][STEP_CELL];
    struct cli_table table;
    const json_t *step;
    size_t i;

    cli_table_open(&table, step_columns);
    json_array_foreach(json_object_get(report, "steps"), i, step)
    {
        fill_cells(report, step, cells);
        for (size_t k = 0; k < STEP_COLUMNS; k++) {
            cli_table_cell(&table, "%s", cells[k]);
        }
    }
    cli_table_print(&table);
}

static void write_sentences(const json_t *report, struct buffer *out)
{
    const json_t *step;
    size_t i;

    json_array_foreach(json_object_get(report, "steps"), i, step)
    {
        char sentence[DRILL_SENTENCE_SIZE];

        if (drill_step_describe(step, sentence)) {
            buffer_print(out, "\n%s\n", sentence);
        }
    }
}

static void write_limit(const json_t *report, const char *key, const char *unit, struct buffer *out)
{
    const json_t *limit = json_object_get(json_object_get(report, "limits"), key);

    if (json_is_integer(limit)) {
        buffer_print(out, " (limit %" JSON_INTEGER_FORMAT "%s)", json_integer_value(limit), unit);
    }
    buffer_append_byte(out, '\n');
}

/* Writes nothing unless a kind of the drill measures this figure. */
static void write_recovery(const json_t *report, const char *key, const char *label,
                           struct buffer *out)
{
    const json_t *value = json_object_get(report, key);

    if (value == NULL) {
        return;
    }
    if (json_is_integer(value)) {
        buffer_print(out, "%-26s%" JSON_INTEGER_FORMAT " ms", label, json_integer_value(value));
    } else {
        buffer_print(out, "%-26sunknown", label);
    }
    write_limit(report, key, " ms", out);
}

static void write_figures(const json_t *report, struct buffer *out)
{
    const json_t *operations = json_object_get(report, "operations");
    const json_t *layers = json_object_get(report, "layers"), *count;
    bool is_new = drill_report_has_proof_fields(report);
    char promotions[DRILL_SENTENCE_SIZE];
    const char *name;

    buffer_append_byte(out, '\n');
    if (json_member_string(report, "balancer") != NULL) {
        buffer_print(
            out, "Measured through          %.280s\nSlowest request there     %" PRId64 " ms\n",
            cli_text(report, "balancer"), json_member_int(report, "balancer_slowest_ms", 0));
    }
    write_recovery(report, "recovery_point_ms", "Recovery point", out);
    write_recovery(report, "rehearsed_recovery_ms", "Recovery time, rehearsed", out);
    write_recovery(report, "recovery_ms", "Recovery time", out);
    buffer_print(out, "Longest without a write   %" PRId64 " ms",
                 json_member_int(report, "write_gap_ms", 0));
    write_limit(report, "write_gap_ms", " ms", out);
    buffer_print(out, "Longest without a read    %" PRId64 " ms",
                 json_member_int(report, "read_gap_ms", 0));
    write_limit(report, "read_gap_ms", " ms", out);
    buffer_print(out, "Errors seen               %" PRId64,
                 json_member_int(report, is_new ? "unexpected_errors" : "errors", 0));
    write_limit(report, "errors", "", out);
    json_object_foreach(
        json_object_get(report, is_new ? "unexpected_error_classes" : "error_classes"), name, count)
    {
        buffer_print(out, "  %8" JSON_INTEGER_FORMAT " x  %.64s\n", json_integer_value(count),
                     name);
    }
    if (is_new) {
        buffer_print(out,
                     "Expected at broken nodes  %" PRId64 "\nLayers                    %" PRId64
                     " pushed, %" PRId64 " pulled and verified\n",
                     json_member_int(report, "expected_errors", 0),
                     json_member_int(layers, "pushed", 0), json_member_int(layers, "pulled", 0));
    }
    if (drill_promotions_describe(report, promotions)) {
        buffer_print(out, "Promotions                %s\n", promotions);
    }
    buffer_print(out,
                 "Acknowledged writes lost  %" PRId64 "\nStale reads               %" PRId64 "\n",
                 json_member_int(report, "lost", 0), json_member_int(report, "stale", 0));
    buffer_print(out, "Linearizable              %s\n",
                 json_member_int(report, "not_linearizable", 1) == 0 ? "yes" : "NO");
    buffer_print(
        out, "Operations                %" PRId64 " writes, %" PRId64 " reads, %" PRId64 " lists\n",
        json_member_int(operations, "writes", 0), json_member_int(operations, "reads", 0),
        json_member_int(operations, "lists", 0));
}

static void write_title(const json_t *report, struct buffer *out)
{
    buffer_print(
        out,
        "Failover drill %.40s\nCluster %.40s, %zu nodes, started %.40s, %" PRId64 ".%" PRId64
        " s\n\n",
        cli_text_or(report, "id", cli_text_or(report, "run", "-")),
        cli_text_or(report, "cluster", "-"), json_array_size(json_object_get(report, "nodes")),
        cli_text_or(report, "started", "-"), json_member_int(report, "duration_ms", 0) / 1000,
        json_member_int(report, "duration_ms", 0) / 100 % 10);
}

static void write_results(const json_t *report, struct buffer *out)
{
    const char *finding = cli_text(report, "finding");
    struct reason shown;
    const json_t *why;
    size_t i;

    write_sentences(report, out);
    write_figures(report, out);
    buffer_print(out, "\n%s\n", drill_report_passed(report) ? "PASSED" : "NOT PASSED");
    if (!drill_report_has_proof_fields(report)) {
        buffer_append_string(out, "  unproven: this report does not show that its faults happened, "
                                  "or that layers worked\n");
    }
    json_array_foreach(json_object_get(report, "why"), i, why)
    {
        if (json_is_string(why)) {
            buffer_print(out, "  %.300s\n", drill_reason_shown(json_string_value(why), &shown));
        }
    }
    if (finding[0] != '\0' && finding[0] != '-') {
        buffer_print(out, "  first finding: %.300s\n", finding);
    }
}

void drill_report_text(const json_t *report, struct buffer *out)
{
    write_title(report, out);
    write_steps(report, out);
    write_results(report, out);
}

void drill_report_print(const json_t *report)
{
    size_t width = terminal_columns(STDOUT_FILENO);
    struct buffer text;

    buffer_init(&text, (size_t)1 << 22);
    write_title(report, &text);
    if (width > 0 && width < STEPS_WIDTH) {
        fputs(buffer_string(&text), stdout);
        buffer_clear(&text);
        print_steps(report);
    } else {
        write_steps(report, &text);
    }
    write_results(report, &text);
    fputs(buffer_string(&text), stdout);
    buffer_release(&text);
}
