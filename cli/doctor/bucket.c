#include "cli/doctor/bucket.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <inttypes.h>
#include <string.h>

#define NAMES_MAX 4096

static const struct condition {
    const char *name;
    enum finding_level level;
    const char *what, *fix;
} conditions[] = {
    {"up", FINDING_GOOD, "answers", NULL},
    {"down", FINDING_BAD, "is down: layers that no disk has cannot be pulled",
     "caisson bucket show at that node says why, and caisson bucket test tries it from all."},
    {"unowned", FINDING_BAD, "has no owner.json: nothing is written, deleted or evicted",
     "If it was emptied or moved, put its objects back. Then: caisson bucket take-over."},
    {"foreign", FINDING_SOON, "belongs to another cluster: this one only reads, so its disks fill",
     "If the other cluster is gone for good: caisson bucket take-over."},
    {"expiring", FINDING_SOON, "will soon be out of reach: the credentials cannot be renewed",
     "That node's log says why, and so does caisson bucket show there."},
    {"read-only", FINDING_SOON, "is set to read-only: new content stays on the disks",
     "To end this: caisson bucket update --read-only no."},
    {"failing", FINDING_SOON, "fails writes or deletes",
     "caisson bucket show at that node says why, and caisson bucket test tries it from all."},
};

/* Append the names of the members with this condition, and return their number. */
static size_t name_members(const json_t *bucket, const char *condition, struct buffer *out)
{
    const json_t *member;
    size_t i, n = 0;

    json_array_foreach(json_object_get(bucket, "members"), i, member)
    {
        if (strcmp(cli_text(member, "condition"), condition) == 0) {
            buffer_print(out, "%s%s", n++ > 0 ? ", " : "", cli_text(member, "name"));
        }
    }
    return n;
}

static void find_condition(const json_t *bucket, const struct condition *condition,
                           struct findings *out)
{
    int64_t waiting = json_member_int(bucket, "waiting_bytes", 0);
    struct buffer names;
    bool is_of_all;
    size_t n;

    buffer_init(&names, NAMES_MAX);
    n = name_members(bucket, condition->name, &names);
    is_of_all = n == json_array_size(json_object_get(bucket, "members"));
    if (is_of_all ? strcmp(cli_text(bucket, "condition"), condition->name) == 0 : n > 0) {
        findings_add(out, condition->level, "bucket", "%s%s%sthe bucket %s%s%s",
                     is_of_all ? "" : "for ", is_of_all ? "" : buffer_string(&names),
                     is_of_all ? "" : ", ", condition->what,
                     waiting > 0 ? "; not written yet: " : "",
                     waiting > 0 ? CLI_SIZE((uint64_t)waiting) : "");
        if (condition->fix != NULL) {
            findings_fix(out, "%s", condition->fix);
        }
    }
    buffer_release(&names);
}

void bucket_print_members(const json_t *cluster)
{
    const json_t *bucket = json_object_get(cluster, "bucket");

    for (size_t i = 0; i < sizeof conditions / sizeof conditions[0]; i++) {
        struct buffer names;

        buffer_init(&names, NAMES_MAX);
        if (name_members(bucket, conditions[i].name, &names) > 0) {
            cli_line("  %s for %s", conditions[i].name, buffer_string(&names));
        }
        buffer_release(&names);
    }
}

void bucket_find(const json_t *cluster, struct findings *out)
{
    const json_t *bucket = json_object_get(cluster, "bucket");
    int64_t missing = json_member_int(bucket, "missing_objects", 0);

    for (size_t i = 0; bucket != NULL && i < sizeof conditions / sizeof conditions[0]; i++) {
        find_condition(bucket, &conditions[i], out);
    }
    if (missing > 0) {
        findings_add(out, FINDING_BAD, "bucket", "the bucket has lost %" PRId64 " object%s",
                     missing, missing == 1 ? "" : "s");
        findings_fix(out, "What a disk has is written again. Put the others back and run caisson "
                          "bucket verify, or push their images again.");
    }
}
