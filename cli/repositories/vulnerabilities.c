#include "cli/repositories/vulnerabilities.h"

#include "base/bytes.h"
#include "base/escape.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/finding_labels.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/severity.h"

constexpr unsigned ABSENT_NAMED = 30; /* Platforms that one message names. */

int cli_vulnerabilities_fetch_rest(const struct cli_client *client, const char *path, json_t *scan)
{
    int code = CLI_OK;

    while (code == CLI_OK && json_member_string(scan, "last") != NULL) {
        json_t *answer = NULL, *page;
        struct buffer next;

        buffer_init(&next, CLI_URL_MAX);
        buffer_append_string(&next, path);
        escape_parameter(&next, "last", json_member_string(scan, "last"));
        code = cli_fetch(client, &(struct cli_call){.method = "GET", .path = buffer_string(&next)},
                         &answer);
        page = json_object_get(answer, "vulnerabilities");
        json_array_extend(json_object_get(scan, "list"), json_object_get(page, "list"));
        json_object_set(scan, "last",
                        json_array_size(json_object_get(page, "list")) > 0
                            ? json_object_get(page, "last")
                            : json_null());
        json_decref(answer);
        buffer_release(&next);
    }
    json_object_del(scan, "last");
    return code;
}

int64_t cli_vulnerabilities_unlisted(const json_t *scan)
{
    int64_t n = -(int64_t)json_array_size(json_object_get(scan, "list"));

    for (size_t i = 0; i < SEVERITIES; i++) {
        n += json_member_int(json_object_get(scan, "counts"), severity_names[i], 0);
    }
    return n > 0 ? n : 0;
}

static bool has_too_large(const json_t *reports)
{
    for (size_t i = 0; i < json_array_size(reports); i++) {
        if (json_is_true(json_object_get(json_array_get(reports, i), "is_too_large"))) {
            return true;
        }
    }
    return false;
}

static bool has_some(const json_t *object, const char *key)
{
    return json_array_size(json_object_get(object, key)) > 0;
}

static size_t count_empty(const json_t *reports)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(reports); i++) {
        n += json_member_string(json_array_get(reports, i), "nothing") != NULL;
    }
    return n;
}

/* The set of gaps in all reports. One that only a later version knows has the bit SCAN_GAP_N. */
static unsigned gaps_in(const json_t *reports)
{
    const json_t *report, *entry;
    unsigned gaps = 0;
    size_t i, k;

    json_array_foreach(reports, i, report)
    {
        json_array_foreach(json_object_get(report, "incomplete"), k, entry)
        {
            enum scan_gap gap;

            gaps |= SCAN_GAP_BIT(
                scan_gap_parse(json_member_bytes(entry, "reason"), &gap) ? gap : SCAN_GAP_N);
        }
    }
    return gaps;
}

/* As cli_vulnerabilities_gap(), but without the gaps that the reports name themselves. */
static const char *missing_part(const json_t *scan)
{
    const json_t *reports = json_object_get(scan, "reports");
    bool is_waiting = json_member_int(scan, "waiting", 0) > 0;
    bool is_unverified = json_member_int(scan, "unverified", 0) > 0;

    if (has_some(scan, "refused")) {
        return "the newest report was refused";
    }
    if (json_array_size(reports) == 0) {
        return has_some(scan, "failures") ? "the scan failed"
               : is_waiting               ? "not scanned yet"
               : is_unverified            ? "no report is verified yet"
                                          : "no verified report";
    }
    if (has_too_large(reports)) {
        return "a report is too large to read";
    }
    if (count_empty(reports) == json_array_size(reports)) {
        return "no packages that the scanner knows";
    }
    if (json_is_true(json_object_get(scan, "is_unreadable"))) {
        return "some findings could not be read";
    }
    if (has_some(scan, "absent")) {
        return "not all platforms are scanned";
    }
    if (has_some(scan, "unscanned") || json_is_true(json_object_get(scan, "is_cut")) ||
        count_empty(reports) > 0) {
        return "the reports do not cover all of it";
    }
    return has_some(scan, "failures") ? "the last scan failed"
           : is_waiting               ? "not all scanners are done"
           : is_unverified            ? "not all attachments are verified yet"
                                      : NULL;
}

const char *cli_vulnerabilities_gap(const json_t *scan)
{
    const char *missing = missing_part(scan);

    return missing == NULL && gaps_in(json_object_get(scan, "reports")) != 0
               ? "the scan is incomplete"
               : missing;
}

bool cli_vulnerabilities_are_only_old(const json_t *scan)
{
    return missing_part(scan) == NULL &&
           gaps_in(json_object_get(scan, "reports")) == SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER);
}

bool cli_vulnerabilities_note_absent(const json_t *scan)
{
    const json_t *absent = json_object_get(scan, "absent");
    struct buffer names;

    if (json_array_size(absent) == 0) {
        return false;
    }
    buffer_init(&names, (size_t)(ABSENT_NAMED + 1) * 256);
    for (size_t i = 0; i < json_array_size(absent) && i < ABSENT_NAMED; i++) {
        const char *name = json_string_value(json_array_get(absent, i));

        buffer_print(&names, "%s%.200s", i > 0 ? ", " : "", name != NULL ? name : "?");
    }
    if (json_array_size(absent) > ABSENT_NAMED) {
        buffer_print(&names, " and %zu more", json_array_size(absent) - ABSENT_NAMED);
    }
    cli_note(
        "these platforms are not scanned, because the repository does not have them: " BYTES_FMT,
        BYTES_ARG(buffer_view(&names)));
    cli_note("a remote fetches a platform when you pull it, as with `docker pull --platform`, or "
             "promote the image; it is then scanned");
    buffer_release(&names);
    return true;
}

static void counts_cell(struct cli_table *table, const json_t *counts, const char *gap)
{
    json_t *parts = json_array();

    for (size_t i = 0; i < SEVERITIES; i++) {
        long long n = json_member_int(counts, severity_names[i], 0);

        if (n > 0) {
            json_array_append_new(parts, json_sprintf("%lld %s", n, severity_names[i]));
        }
    }
    if (json_array_size(parts) == 0 && gap == NULL) {
        json_array_append_new(parts, json_string("none reported"));
    }
    if (gap != NULL) {
        json_array_append_new(parts,
                              json_sprintf("%s%s", json_array_size(parts) > 0 ? "but " : "", gap));
    }
    cli_cell_list(table, parts);
    json_decref(parts);
}

void cli_cell_vulnerabilities(struct cli_table *table, const json_t *scan)
{
    counts_cell(table, json_object_get(scan, "counts"), cli_vulnerabilities_gap(scan));
}

void cli_cell_report(struct cli_table *table, const json_t *report)
{
    bool is_incomplete = bytes_equal_string(json_member_bytes(report, "outcome"), "incomplete");

    counts_cell(table, json_object_get(report, "counts"),
                json_is_true(json_object_get(report, "is_too_large")) ? "too large to read"
                : json_member_string(report, "nothing") != NULL       ? "no known packages"
                : is_incomplete                                       ? "incomplete"
                                                                      : NULL);
}

struct cli_column cli_exception_column(const json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        if (json_object_get(json_array_get(findings, i), "exception") != NULL) {
            return (struct cli_column){"EXCEPTION UNTIL", "until", cli_cell_time, .in = "exception",
                                       .absent = "-"};
        }
    }
    return (struct cli_column){};
}

void cli_vulnerabilities_print(const json_t *findings, size_t most)
{
    json_t *list = cli_findings_labeled(findings);
    struct cli_column columns[] = {
        {"VULNERABILITY", "vulnerability"},
        {"SEVERITY", "severity"},
        {"PACKAGE", "package", .blank = "-"},
        {"VERSION", "version", .blank = "-", .is_minor = true},
        {"FIXED IN", "fixed_in", .blank = "-"},
        {},
        {},
        {},
    };
    struct cli_table table;

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (has_some(json_array_get(list, i), "platforms")) {
            columns[5] =
                (struct cli_column){"PLATFORMS", "platforms", cli_cell_words, .blank = "all"};
        }
    }
    columns[columns[5].heading != NULL ? 6 : 5] = cli_exception_column(list);
    cli_table_open(&table, columns);
    for (size_t i = 0; i < json_array_size(list) && i < most; i++) {
        cli_table_row(&table, columns, json_array_get(list, i));
    }
    cli_table_print(&table);
    json_decref(list);
}
