#include "cli/drill/report.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"
#include "cli/answers.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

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

static void write_steps(const json_t *report, struct buffer *out)
{
    bool is_new = drill_report_has_proof_fields(report);
    const json_t *step;
    size_t i;

    buffer_print(out, "\n%-16s %-14s %-24s %10s %10s %8s %9s  %s\n", "DRILL", "NODE", "LEADER",
                 "WRITE GAP", "READ GAP", "ERRORS", "EXPECTED", "OBSERVED");
    json_array_foreach(json_object_get(report, "steps"), i, step)
    {
        char leader[140], zone[70];

        snprintf(zone, sizeof zone, "zone %.64s", cli_text(step, "zone"));
        snprintf(leader, sizeof leader, "%.64s -> %.64s", cli_text_or(step, "leader_before", "-"),
                 cli_text_or(step, "leader_after", "-"));
        buffer_print(out,
                     "%-16.40s %-14.64s %-24s %7" PRId64 " ms %7" PRId64 " ms %8" PRId64
                     " %9" PRId64 "  %.20s\n",
                     cli_text_or(step, "kind", "-"),
                     json_object_get(step, "zone") != NULL ? zone : cli_text_or(step, "node", "-"),
                     leader, json_member_int(step, "write_gap_ms", 0),
                     json_member_int(step, "read_gap_ms", 0),
                     json_member_int(step, is_new ? "unexpected_errors" : "errors", 0),
                     json_member_int(step, "expected_errors", 0),
                     cli_text_or(step, "observed", is_new ? "NO" : "unknown"));
    }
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
    const char *name;

    buffer_append_byte(out, '\n');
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

void drill_report_text(const json_t *report, struct buffer *out)
{
    const char *finding = cli_text(report, "finding");
    struct reason shown;
    const json_t *why;
    size_t i;

    buffer_print(
        out,
        "Failover drill %.40s\nCluster %.40s, %zu nodes, started %.40s, %" PRId64 ".%" PRId64
        " s\n",
        cli_text_or(report, "id", cli_text_or(report, "run", "-")),
        cli_text_or(report, "cluster", "-"), json_array_size(json_object_get(report, "nodes")),
        cli_text_or(report, "started", "-"), json_member_int(report, "duration_ms", 0) / 1000,
        json_member_int(report, "duration_ms", 0) / 100 % 10);
    write_steps(report, out);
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
