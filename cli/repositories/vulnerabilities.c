#include "cli/repositories/vulnerabilities.h"

#include "base/json.h"
#include "cli/table.h"
#include "promotion/evidence/severity.h"

#include <stdbool.h>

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

const char *cli_vulnerabilities_gap(const json_t *scan)
{
    const json_t *reports = json_object_get(scan, "reports");
    bool is_waiting = json_member_int(scan, "waiting", 0) > 0;

    if (json_array_size(reports) == 0) {
        return has_some(scan, "failures") ? "the scan failed"
               : is_waiting               ? "not scanned yet"
                                          : "no verified report";
    }
    if (count_empty(reports) == json_array_size(reports)) {
        return "no packages that the scanner knows";
    }
    if (has_some(scan, "unscanned") || json_is_true(json_object_get(scan, "is_cut")) ||
        count_empty(reports) > 0) {
        return "the reports do not cover all of it";
    }
    return has_some(scan, "failures") ? "the last scan failed"
           : is_waiting               ? "not all scanners are done"
                                      : NULL;
}

static void counts_cell(struct cli_table *table, const json_t *counts, bool is_read,
                        const char *gap)
{
    json_t *parts = json_array();

    for (size_t i = 0; i < SEVERITIES; i++) {
        long long n = json_member_int(counts, severity_names[i], 0);

        if (n > 0) {
            json_array_append_new(parts, json_sprintf("%lld %s", n, severity_names[i]));
        }
    }
    if (json_array_size(parts) == 0 && is_read) {
        json_array_append_new(parts, json_string("none reported"));
    }
    if (gap != NULL) {
        json_array_append_new(parts, json_sprintf("%s%s", is_read ? "but " : "", gap));
    }
    cli_cell_list(table, parts);
    json_decref(parts);
}

void cli_cell_vulnerabilities(struct cli_table *table, const json_t *scan)
{
    const json_t *reports = json_object_get(scan, "reports");

    counts_cell(table, json_object_get(scan, "counts"),
                count_empty(reports) < json_array_size(reports), cli_vulnerabilities_gap(scan));
}

void cli_cell_report(struct cli_table *table, const json_t *report)
{
    bool is_read = json_member_string(report, "nothing") == NULL;

    counts_cell(table, json_object_get(report, "counts"), is_read,
                is_read ? NULL : "no known packages");
}

void cli_vulnerabilities_print(const json_t *list, size_t most)
{
    struct cli_column columns[] = {
        {"VULNERABILITY", "vulnerability"},
        {"SEVERITY", "severity"},
        {"PACKAGE", "package", .blank = "-"},
        {"VERSION", "version", .blank = "-"},
        {"FIXED IN", "fixed_in", .blank = "-"},
        {0},
        {0},
    };
    struct cli_table table;

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (has_some(json_array_get(list, i), "platforms")) {
            columns[5] =
                (struct cli_column){"PLATFORMS", "platforms", cli_cell_words, .blank = "all"};
        }
    }
    cli_table_open(&table, columns);
    for (size_t i = 0; i < json_array_size(list) && i < most; i++) {
        cli_table_row(&table, columns, json_array_get(list, i));
    }
    cli_table_print(&table);
}
