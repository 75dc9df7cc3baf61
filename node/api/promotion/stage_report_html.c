/* The readable form of a stage's report. Users wrote much of its text, so every value reaches the
 * document through add_text(), and none becomes an attribute or a link. */

#include "node/api/promotion/stage_report.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"
#include "promotion/reports/severity.h"

#include <string.h>

/* The coverage is known last, but shown first. */
static const char head[] =
    "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
    "<meta http-equiv=\"Content-Security-Policy\" "
    "content=\"default-src 'none'; style-src 'unsafe-inline'\">"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><style>"
    "body{display:flex;flex-direction:column;max-width:70em;margin:0 auto;padding:1.5em;"
    "color:#16202b;background:#fff;font:15px/1.5 system-ui,sans-serif;overflow-wrap:anywhere}"
    "header{order:-2}footer{order:-1}h2{font-size:1.15em;margin:.8em 0 .4em}"
    "section{border-top:1px solid #c9d2dc;margin-top:1em}"
    "dl{display:grid;grid-template-columns:8em 1fr;gap:.2em 1em;margin:0}"
    "dt{grid-column:1;color:#526170}dd{grid-column:2;margin:0}code{font-size:.85em}"
    "q{white-space:pre-wrap}mark{background:none;color:#b3261e;font-weight:600}"
    "</style>";

/* --- text ------------------------------------------------------------------------------------- */

/* Control characters could reverse or hide the text around them, so they are shown as codes. */
static void add_text(struct buffer *out, struct bytes text)
{
    while (text.size > 0) {
        struct control control = control_find(text);

        for (size_t i = 0; i < control.at; i++) {
            if (strchr("&<>\"'", text.data[i]) != NULL) {
                buffer_print(out, "&#%d;", text.data[i]);
            } else {
                buffer_append_byte(out, text.data[i]);
            }
        }
        if (control.size > 0) {
            buffer_print(out, control.code == '\n' ? "\n" : "\\u%04x", control.code);
        }
        text = bytes_slice(text, control.at + control.size, SIZE_MAX);
    }
}

static void add_value(struct buffer *out, const json_t *value)
{
    if (json_is_string(value)) {
        add_text(out, json_bytes(value));
    } else if (json_is_integer(value)) {
        buffer_print(out, "%lld", (long long)json_integer_value(value));
    } else if (json_is_array(value)) {
        for (size_t i = 0; i < json_array_size(value); i++) {
            buffer_append_string(out, i > 0 ? ", " : "");
            add_value(out, json_array_get(value, i));
        }
    } else {
        buffer_append_string(out, "unknown");
    }
}

/* Append the markup, with the object's member in the place of each {name}. */
static void add(struct buffer *out, const json_t *object, const char *markup)
{
    const char *open;

    while ((open = strchr(markup, '{')) != NULL) {
        size_t size = strcspn(open + 1, "}");

        buffer_append(out, bytes_of(markup, (size_t)(open - markup)));
        add_value(out, json_object_getn(object, open + 1, size));
        markup = open + size + 2;
    }
    buffer_append_string(out, markup);
}

/* The same if the member is a text or a list that is not empty, or a number other than 0. */
static void add_if(struct buffer *out, const json_t *object, const char *key, const char *markup)
{
    const json_t *value = json_object_get(object, key);

    if (json_string_length(value) > 0 || json_array_size(value) > 0 ||
        json_integer_value(value) != 0) {
        add(out, object, markup);
    }
}

static bool is(const json_t *object, const char *key, const char *text)
{
    return bytes_equal_string(json_member_bytes(object, key), text);
}

/* --- the parts of a release ------------------------------------------------------------------- */

static void add_item(struct buffer *out, const json_t *item)
{
    const json_t *tags = json_object_get(item, "tags");

    add(out, item, "<b>{target}</b> <code>{digest}</code> from {repo}");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);

        add(out, tag, "<br>tag <b>{name}</b>");
        add_if(out, tag, "expect", ", previously <code>{expect}</code>");
    }
}

static void add_withdrawn(struct buffer *out, const json_t *image)
{
    add(out, image, "<b>{repository}</b> <code>{digest}</code>");
    add_if(out, image, "version", ", version <b>{version}</b>");
}

static void add_deleted_tag(struct buffer *out, const json_t *tag)
{
    add(out, tag, "<b>{repository}:{tag}</b>, previously <code>{digest}</code>");
}

static void add_plan_note(struct buffer *out, const json_t *decision)
{
    if (!json_is_true(json_object_get(decision, "is_for_this_plan"))) {
        buffer_append_string(out, " <mark>(for an earlier plan, so it did not count)</mark>");
    }
}

static void add_approval(struct buffer *out, const json_t *approval)
{
    add(out, approval,
        is(approval, "decision", "approve") ? "<b>{actor}</b> approved at {time}"
                                            : "<b>{actor}</b> rejected at {time}");
    add_if(out, approval, "comment", ": <q>{comment}</q>");
    add_plan_note(out, approval);
}

static void add_override(struct buffer *out, const json_t *override)
{
    add(out, override, "<b>{actor}</b> overrode <mark>{gates}</mark> at {time}");
    add_if(out, override, "until", ", valid until {until}");
    add(out, override, ": <q>{reason}</q>");
    add_plan_note(out, override);
}

static void add_result(struct buffer *out, const json_t *outcome)
{
    add(out, outcome, is(outcome, "result", "pass") ? "{result}" : "<mark>{result}</mark>");
    add_if(out, outcome, "code", " ({code})");
}

static void add_gate(struct buffer *out, const json_t *gate)
{
    const char *detail = json_member_string(gate, "detail");

    add(out, gate,
        json_equal(json_object_get(gate, "id"), json_object_get(gate, "type"))
            ? "<b>{id}</b>: "
            : "<b>{id}</b> ({type}): ");
    add_result(out, gate);
    if (detail != NULL && detail[0] != '\0') {
        buffer_append_string(out, "<br>");
        add_text(out, bytes_of_string(detail));
    }
}

static void add_check(struct buffer *out, const json_t *check)
{
    const json_t *report = json_object_get(check, "report");

    add(out, check, "<b>{context}</b> of {repository}, for gate {gate}: ");
    if (json_is_object(report)) {
        add(out, report, "{state}, reported by <b>{reporter}</b> at {time}");
        add_if(out, report, "url", " <code>{url}</code>");
        return;
    }
    if (json_is_true(json_object_get(check, "is_replaced"))) {
        buffer_append_string(out,
                             "<mark>the report is unknown, because a later one replaced it</mark>");
    } else if (json_is_true(json_object_get(check, "is_lost"))) {
        buffer_append_string(out, "<mark>the report was removed from the history</mark>");
    } else {
        buffer_append_string(out, "no report is stored");
    }
    add(out, check, "; the gate accepted reports only from {trusted_reporters}");
}

static void add_scan_report(struct buffer *out, const json_t *report)
{
    const json_t *counts = json_object_get(report, "counts");

    add_if(out, report, "scanner", "<br>Scanner {scanner}");
    add_if(out, report, "signer", "<br>Report signed by {signer}");
    add(out, report,
        " (version {tool_version}), scanned at {scanned}, database of {database_time}: ");
    for (size_t i = 0; i < SEVERITIES && json_is_object(counts); i++) {
        buffer_append_string(out, i > 0 ? ", " : "");
        add_value(out, json_object_get(counts, severity_names[i]));
        buffer_print(out, " %s", severity_names[i]);
    }
    buffer_append_string(out, json_is_object(counts) ? "" : "the counts are unknown");
    add_if(out, report, "incomplete", " <mark>incomplete: {incomplete}</mark>");
}

static void add_exception(struct buffer *out, const json_t *exception)
{
    buffer_append_string(out, "<br><mark>Exception</mark>");
    add_if(out, exception, "name", " <b>{name}</b>");
    add_if(out, exception, "id", " for {id}");
    add(out, exception, " ({kind})");
    add_if(out, exception, "author", " by <b>{author}</b>");
    add_if(out, exception, "signer", " signed by <b>{signer}</b>");
    add_if(out, exception, "status", ", status {status}");
    add_if(out, exception, "until", ", valid until {until}");
    add_if(out, exception, "reason", ": <q>{reason}</q>");
}

static void add_scan(struct buffer *out, const json_t *scan)
{
    const json_t *reports = json_object_get(scan, "reports");
    const json_t *exceptions = json_object_get(scan, "exceptions");

    add(out, scan, "<b>{repository}</b>");
    add_if(out, scan, "platform", " ({platform})");
    add(out, scan, " <code>{digest}</code>, for gate {gate}: ");
    if (is(scan, "result", "not_applicable")) {
        buffer_append_string(out, "The gate does not apply to this kind of artifact.");
        return;
    }
    add_result(out, scan);
    if (json_array_size(reports) == 0) {
        /* Only recent reports are listed, although the findings of an old one also fail the gate.
         */
        buffer_append_string(out, is(scan, "code", "SCAN_OUTDATED")
                                      ? "<br>The report was too old, or its time was unreadable."
                                      : "<br>The gate had no recent report.");
    }
    for (size_t i = 0; i < json_array_size(reports); i++) {
        add_scan_report(out, json_array_get(reports, i));
    }
    for (size_t i = 0; i < json_array_size(exceptions); i++) {
        add_exception(out, json_array_get(exceptions, i));
    }
    add_if(out, scan, "exceptions_omitted",
           "<br><mark>Further exceptions that are not listed: {exceptions_omitted}</mark>");
}

static const struct release_part {
    const char *key, *title;
    const char *if_empty; /* NULL: an empty part is left out. */
    void (*add)(struct buffer *out, const json_t *entry);
} release_parts[] = {
    {"items", "Images", "none", add_item},
    {"withdrawn", "Withdrawn", NULL, add_withdrawn},
    {"deleted_tags", "Deleted tags", NULL, add_deleted_tag},
    {"approvals", "Approvals", "none", add_approval},
    {"overrides", "Overrides", "none", add_override},
    {"gates", "Gates", "none were evaluated", add_gate},
    {"checks", "Checks", "none are recorded", add_check},
    {"scans", "Scans", "no scan evidence is recorded", add_scan},
};

static void add_answers(struct buffer *out, json_t *answers)
{
    const char *question;
    json_t *answer;

    buffer_append_string(out, json_object_size(answers) > 0 ? "<dt>Checklist</dt>" : "");
    json_object_foreach(answers, question, answer)
    {
        buffer_append_string(out, "<dd>");
        add_text(out, bytes_of_string(question));
        buffer_append_string(out, ": <q>");
        add_value(out, answer);
        buffer_append_string(out, "</q></dd>");
    }
}

static void add_release(struct buffer *out, const json_t *release)
{
    add(out, release,
        "<section><h2>Revision {revision}: {kind} at {committed}</h2><dl>"
        "<dt>Promotion</dt><dd><code>{id}</code></dd>"
        "<dt>Requested by</dt><dd><b>{requester}</b> at {created}");
    add_if(out, release, "reason", ": <q>{reason}</q>");
    buffer_append_string(out, "</dd>");
    for (size_t i = 0; i < sizeof release_parts / sizeof release_parts[0]; i++) {
        const struct release_part *part = &release_parts[i];
        const json_t *list = json_object_get(release, part->key);

        if (json_array_size(list) == 0 && part->if_empty == NULL) {
            continue;
        }
        buffer_print(out, "<dt>%s</dt>", part->title);
        if (json_array_size(list) == 0) {
            buffer_print(out, "<dd>%s</dd>", part->if_empty);
        }
        for (size_t k = 0; k < json_array_size(list); k++) {
            buffer_append_string(out, "<dd>");
            part->add(out, json_array_get(list, k));
            buffer_append_string(out, "</dd>");
        }
    }
    add_answers(out, json_object_get(release, "answers"));
    buffer_append_string(out, "</dl>");
    if (json_is_true(json_object_get(release, "is_abridged"))) {
        buffer_append_string(out, "<p><mark>This release is abridged: it may have had more images, "
                                  "checks, scans or exceptions than are listed.</mark></p>");
    }
    buffer_append_string(out, "</section>\n");
}

/* --- the document ----------------------------------------------------------------------------- */

static void add_gap(struct buffer *out, const json_t *gap)
{
    add(out, gap,
        "<section><h2><mark>Missing: revisions {first_revision} to {last_revision}</mark></h2><p>");
    buffer_append_string(out,
                         is(gap, "reason", "cut")
                             ? "They were removed from the history, and may be in the period."
                             : "The user who exported the report may not see all their images.");
    buffer_append_string(out, "</p></section>\n");
}

static void add_gate_list(struct buffer *out, const json_t *gates, const char *title)
{
    for (size_t i = 0; i < json_array_size(gates); i++) {
        buffer_append_string(out, i == 0 ? title : "");
        add(out, json_array_get(gates, i), "<dd><b>{id}</b> ({type})</dd>");
    }
}

static void add_change(struct buffer *out, const json_t *change)
{
    const json_t *before = json_object_get(change, "stage_before");
    const json_t *after = json_object_get(change, "stage");

    add(out, change,
        "<section><h2>Version {number} of the pipeline at {time}</h2><dl>"
        "<dt>Put in force by</dt><dd><b>{by}</b></dd>");
    if (json_is_null(json_object_get(change, "agreed"))) {
        buffer_append_string(out, "<dt>Approved by</dt><dd>The audit trail no longer shows whether "
                                  "anybody voted for it.</dd>");
    }
    add_if(out, change, "agreed", "<dt>Approved by</dt><dd><b>{agreed}</b></dd>");
    if (!json_equal(before, after)) {
        add(out, change,
            json_is_null(before) ? "<dt>Stage</dt><dd>added as {stage}</dd>"
            : json_is_null(after)
                ? "<dt>Stage</dt><dd><mark>removed</mark></dd>"
                : "<dt>Stage</dt><dd>renamed from {stage_before} to {stage}</dd>");
    }
    add_gate_list(out, json_object_get(change, "gates_added"), "<dt>Gates added</dt>");
    add_gate_list(out, json_object_get(change, "gates_removed"),
                  "<dt><mark>Gates removed</mark></dt>");
    add_gate_list(out, json_object_get(change, "gates_changed"), "<dt>Gates changed</dt>");
    add_if(out, change, "stage_settings", "<dt>Stage settings</dt><dd>{stage_settings}</dd>");
    add_if(out, change, "pipeline_settings", "<dt>Other settings</dt><dd>{pipeline_settings}</dd>");
    buffer_append_string(out, "</dl></section>\n");
}

static void add_header(struct buffer *out, const json_t *report, struct bytes key)
{
    buffer_append_string(out, head);
    add(out, report,
        "<title>Releases to {stage} of {pipeline}</title></head><body><header>"
        "<h1>Releases to stage {stage} of pipeline {pipeline}</h1><dl>"
        "<dt>Period</dt><dd>from {since} until before {until}</dd>");
    add_if(out, report, "pipeline_created",
           "<dd>The pipeline was created at {pipeline_created}.</dd>");
    add_if(out, report, "repositories", "<dt>Repositories</dt><dd>{repositories}</dd>");
    buffer_append_string(out, "<dt>Revisions</dt><dd>");
    add(out, report,
        json_member_int(report, "first_revision", 0) > json_member_int(report, "last_revision", 0)
            ? "none in this period"
            : "{first_revision} to {last_revision}");
    add(out, report,
        "</dd><dt>Exported</dt><dd>by {created_by} at {created}</dd>"
        "<dt>Cluster</dt><dd><code>{cluster}</code></dd><dt>Signing key</dt><dd><code>");
    for (size_t i = 0; i < key.size; i++) {
        buffer_print(out, "%02x", key.data[i]);
    }
    buffer_append_string(out,
                         "</code></dd></dl><p>This document is not signed. To make it from the "
                         "signed JSON, run <code>caisson stage verify</code> with "
                         "<code>--html</code>. If it has no section &quot;Coverage&quot;, it was "
                         "cut short.</p></header><main>\n");
}

static void add_coverage(struct buffer *out, const json_t *report, const json_t *totals)
{
    const json_t *periods = json_object_get(report, "unguarded");

    buffer_append_string(out, stage_report_is_complete(report, totals)
                                  ? "</main><footer><h2>Coverage: complete</h2>"
                                  : "</main><footer><h2><mark>Coverage: incomplete</mark></h2>");
    buffer_append_string(
        out, json_is_true(json_object_get(totals, "is_complete"))
                 ? "<p>Every release of the period is listed."
                 : "<p>Images may have entered the stage that this report does not list.");
    add(out, totals, "</p><ul><li>Releases in this report: {releases}</li>");
    add_if(out, totals, "pipeline_changes",
           "<li>Changes to the pipeline, listed after the releases: {pipeline_changes}</li>");
    if (stage_report_missing_changes(report, totals) != 0) {
        buffer_append_string(out, "<li>Some changes to the pipeline are not listed.</li>");
    }
    add_if(out, totals, "checks_lost",
           "<li>Checks whose reporter and link are no longer known: {checks_lost}</li>");
    add_if(out, totals, "cut", "<li>Removed from the history: {cut}</li>");
    add_if(out, totals, "hidden", "<li>Hidden from the user who exported it: {hidden}</li>");
    for (size_t i = 0; i < json_array_size(periods); i++) {
        add(out, json_array_get(periods, i), "<li>From {since} until {until}, ");
        buffer_print(out, "%s.</li>", stage_report_describe_period(json_array_get(periods, i)));
    }
    add_if(out, totals, "abridged", "<li>Listed, but abridged: {abridged}</li>");
    buffer_append_string(out, "</ul></footer></body></html>\n");
}

void stage_report_html(const json_t *page, struct bytes key, struct buffer *out)
{
    const json_t *releases = json_object_get(page, "releases"),
                 *gaps = json_object_get(page, "gaps");
    const json_t *changes = json_object_get(page, "pipeline_changes");
    size_t i = 0, k = 0;

    if (json_member_int(page, "page", 0) == 1) {
        add_header(out, json_object_get(page, "report"), key);
    }
    while (i < json_array_size(releases) || k < json_array_size(gaps)) {
        const json_t *release = json_array_get(releases, i), *gap = json_array_get(gaps, k);

        if (gap == NULL || (release != NULL && json_member_int(release, "revision", 0) <
                                                   json_member_int(gap, "first_revision", 0))) {
            add_release(out, release);
            i++;
        } else {
            add_gap(out, gap);
            k++;
        }
    }
    for (i = 0; i < json_array_size(changes); i++) {
        add_change(out, json_array_get(changes, i));
    }
    if (json_object_get(page, "totals") != NULL) {
        add_coverage(out, json_object_get(page, "report"), json_object_get(page, "totals"));
    }
}
