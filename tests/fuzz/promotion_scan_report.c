/* Fuzz target: stored scan reports. Input: a blob, or details in the former form. */

#include "base/assert.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_finding(const struct scan_finding *finding)
{
    CHECK(finding->severity < SEVERITIES);
    CHECK(scan_finding_has_id(finding, scan_finding_name(finding)));
    SCAN_TEXT_FOR_EACH (purl, finding->package->purls) {
        CHECK(strncmp(purl, "pkg:", 4) != 0 ||
              scan_package_matches(finding->package, purl, DOUBT_INCLUDES));
    }
    json_decref(scan_texts_json(finding->package->paths));
    json_decref(scan_texts_joined(finding->fixed));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct scan_report *report = scan_report_open(bytes_of(data, size));
    json_t *set = json_object();

    for (size_t i = 0; report != NULL && i < report->n_findings; i++) {
        check_finding(&report->findings[i]);
        scan_set_put(set, &report->findings[i], SAME_VERSION, json_true());
        CHECK(scan_set_find(set, &report->findings[i], SAME_VERSION) != NULL);
    }
    json_decref(set);
    scan_report_close(report);
    return 0;
}
