#include "cli/doctor/bucket.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"

#include <inttypes.h>
#include <string.h>

static const struct {
    const char *condition;
    enum finding_level level;
    const char *what, *fix;
} conditions[] = {
    {"up", FINDING_GOOD, "answers", NULL},
    {"down", FINDING_BAD, "is down: layers that no disk has cannot be pulled",
     "caisson bucket show says why, and caisson bucket test tries it from every node."},
    {"unowned", FINDING_BAD, "has no owner.json: nothing is written, deleted or evicted",
     "If it was emptied or moved, put its objects back. Then: caisson bucket take-over."},
    {"foreign", FINDING_SOON, "belongs to another cluster: this one only reads, so its disks fill",
     "If the other cluster is gone for good: caisson bucket take-over."},
    {"read-only", FINDING_SOON, "is set to read-only: new content stays on the disks",
     "To end this: caisson bucket update --read-only no."},
    {"failing", FINDING_SOON, "fails writes or deletes",
     "caisson bucket show says why, and caisson bucket test tries it from every node."},
};

void bucket_find(const json_t *cluster, struct findings *out)
{
    const json_t *bucket = json_object_get(cluster, "bucket");
    int64_t missing = json_member_int(bucket, "missing_objects", 0);
    int64_t waiting = json_member_int(bucket, "waiting_bytes", 0);

    for (size_t i = 0; bucket != NULL && i < sizeof conditions / sizeof conditions[0]; i++) {
        if (strcmp(cli_text(bucket, "condition"), conditions[i].condition) != 0) {
            continue;
        }
        findings_add(out, conditions[i].level, "bucket", "the bucket %s%s%s", conditions[i].what,
                     waiting > 0 ? "; not written yet: " : "",
                     waiting > 0 ? CLI_SIZE((uint64_t)waiting) : "");
        if (conditions[i].fix != NULL) {
            findings_fix(out, "%s", conditions[i].fix);
        }
    }
    if (missing > 0) {
        findings_add(out, FINDING_BAD, "bucket", "the bucket has lost %" PRId64 " object%s",
                     missing, missing == 1 ? "" : "s");
        findings_fix(out, "What a disk has is written again. Put the others back and run caisson "
                          "bucket verify, or push their images again.");
    }
}
