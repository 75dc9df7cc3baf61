/* Fuzz target: the readers of scan reports. Input: the JSON of a scanner. */

#include "base/assert.h"
#include "base/json.h"
#include "promotion/evidence/report.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A blob can be opened, and has the findings that its summary counts. */
static void check_blob(struct bytes blob, const json_t *summary)
{
    struct scan_report *report = scan_report_open(blob);
    size_t counts[SEVERITIES][2] = {};

    CHECK(report != NULL);
    for (size_t i = 0; i < report->n_findings; i++) {
        counts[report->findings[i].severity][report->findings[i].is_fixable]++;
    }
    for (size_t i = 0; i < SEVERITIES; i++) {
        CHECK(counts[i][false] == scan_summary_count(summary, i, false));
        CHECK(counts[i][true] == scan_summary_count(summary, i, true));
    }
    scan_report_close(report);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct scan_builder builder;
    json_t *result, *summary;
    struct buffer blob;

    if (json_parse(bytes_of(data, size), size, &result, NULL) != OK) {
        return 0;
    }
    summary = json_object();
    scan_builder_open(&builder);
    report_vulnerabilities(result, result, &builder, summary);
    if (scan_builder_close(&builder, &blob, summary, NULL) == OK) {
        check_blob(buffer_view(&blob), summary);
    }
    buffer_release(&blob);
    json_decref(summary);
    json_decref(result);
    return 0;
}
