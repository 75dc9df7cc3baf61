#include "promotion/scans/migrations/former_result.h"

#include "base/assert.h"
#include "base/json.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/reports/migrations/former_report.h"
#include "promotion/reports/scan_report.h"

void former_result_make(struct scan_reduced *result)
{
    json_t *details = json_copy(result->summary);

    json_object_del(details, "time");
    json_object_del(details, "dbTime");
    former_report_write(buffer_view(&result->report), SCAN_REPORT_MAX, details);
    buffer_release(&result->report);
    buffer_init(&result->report, SCAN_REPORT_MAX);
    json_write(&result->report, details);
    CHECK(buffer_status(&result->report) == OK);
    digest_of(DIGEST_SHA256, buffer_view(&result->report), &result->digest);
    json_object_del(result->summary, "report");
    json_object_del(result->summary, "listsPackages");
    json_decref(details);
}
