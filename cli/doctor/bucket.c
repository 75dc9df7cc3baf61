#include "cli/doctor/bucket.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"

#include <inttypes.h>
#include <string.h>

constexpr int NAMES_MAX = 4096;
constexpr unsigned IMAGES_NAMED = 3;

static const struct condition {
    const char *name;
    enum finding_level level;
    const char *what, *fix;
    const char *what_for_some; /* In place of what, if another node's bucket is up. */
} conditions[] = {
    {"up", FINDING_GOOD, "answers", NULL},
    {"down", FINDING_BAD, "is down: layers that are not on any disk cannot be pulled",
     "Run caisson bucket show on that node for the cause, or caisson bucket test to test all "
     "nodes.",
     "is down: the other nodes fetch and write its layers"},
    {"unowned", FINDING_BAD, "has no owner.json: nothing is written, deleted or evicted",
     "If it was emptied or moved, restore its objects. Then run caisson bucket take-over."},
    {"foreign", FINDING_SOON,
     "belongs to another cluster: this cluster only reads it, so the disks fill up",
     "If the other cluster is permanently gone, run caisson bucket take-over."},
    {"expiring", FINDING_SOON, "will soon be unreachable: the credentials cannot be renewed",
     "For the cause, see that node's log or run caisson bucket show there."},
    {"read-only", FINDING_SOON, "is set to read-only: new content stays on the disks",
     "To allow writes, run caisson bucket update --read-only no."},
    {"failing", FINDING_SOON, "fails writes or deletes",
     "Run caisson bucket show on that node for the cause, or caisson bucket test to test all "
     "nodes."},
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
    const char *what = condition->what;
    bool is_of_all;
    size_t n;

    buffer_init(&names, NAMES_MAX);
    if (condition->what_for_some != NULL && name_members(bucket, "up", &names) > 0) {
        what = condition->what_for_some;
    }
    buffer_clear(&names);
    n = name_members(bucket, condition->name, &names);
    is_of_all = n == json_array_size(json_object_get(bucket, "members"));
    if (is_of_all ? strcmp(cli_text(bucket, "condition"), condition->name) == 0 : n > 0) {
        findings_add(out, condition->level, "bucket", "%s%s%sthe bucket %s%s%s",
                     is_of_all ? "" : "for ", is_of_all ? "" : buffer_string(&names),
                     is_of_all ? "" : ", ", what, waiting > 0 ? "; not written yet: " : "",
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
    int64_t unreadable = json_member_int(bucket, "unreadable_objects", 0);
    int64_t missing = json_member_int(bucket, "missing_objects", 0) - unreadable;

    for (size_t i = 0; bucket != NULL && i < sizeof conditions / sizeof conditions[0]; i++) {
        find_condition(bucket, &conditions[i], out);
    }
    if (missing > 0) {
        findings_add(out, FINDING_BAD, "bucket", "the bucket has lost %" PRId64 " object%s",
                     missing, missing == 1 ? "" : "s");
        findings_fix(out, "Objects with a copy on a disk are uploaded again, but only after hours "
                          "if three new objects were also lost: check the bucket and its proxy. "
                          "Restore the other objects and run caisson bucket verify, push their "
                          "images again, or run caisson backup repair PLACE.");
    }
    if (unreadable > 0) {
        findings_add(out, FINDING_BAD, "bucket", "%" PRId64 " object%s in the bucket %s unreadable",
                     unreadable, cli_plural(unreadable), unreadable == 1 ? "is" : "are");
        findings_fix(out, "caisson status lists the keys and reasons. " BUCKET_UNREADABLE_REMEDY);
    }
    if (strcmp(cli_text(bucket, "lifecycle"), "rule_found") == 0) {
        findings_add(out, FINDING_SOON, "bucket", BUCKET_LIFECYCLE_RULE);
        findings_fix(out,
                     "Remove the rule, or layers will be lost. Then run caisson bucket verify.");
    }
}

void bucket_find_lifecycle(const json_t *cluster, struct findings *out)
{
    const char *finding = cli_text(json_object_get(cluster, "bucket"), "lifecycle");

    if (strcmp(finding, "unchecked") == 0) {
        findings_add(out, FINDING_SOON, "bucket",
                     "the last verification could not check whether a lifecycle rule expires or "
                     "archives objects");
        findings_fix(out, "Allow the key to read the rules (s3:GetLifecycleConfiguration), then "
                          "run caisson bucket verify, which shows the cause.");
    } else if (strcmp(finding, "none") == 0) {
        findings_add(
            out, FINDING_GOOD, "bucket",
            "the last verification found no lifecycle rule that expires or archives objects");
    }
}

void lost_images_report(const json_t *lost, struct findings *out)
{
    const json_t *images = json_object_get(lost, "images");
    size_t n = json_array_size(images);
    struct buffer names;

    if (n == 0) {
        return;
    }
    buffer_init(&names, NAMES_MAX);
    for (size_t i = 0; i < n && i < IMAGES_NAMED; i++) {
        const json_t *image = json_array_get(images, i);
        const char *tag = json_string_value(json_array_get(json_object_get(image, "tags"), 0));

        buffer_print(&names, "%s%s%c%s", i > 0 ? ", " : "", cli_text(image, "repository"),
                     tag != NULL ? ':' : '@', tag != NULL ? tag : cli_text(image, "digest"));
    }
    findings_add(out, FINDING_BAD, "content", "these images cannot be pulled: %s%s",
                 buffer_string(&names),
                 n > IMAGES_NAMED ? ", and more, which caisson status lists" : "");
    findings_fix(out, "Push them again. " LOST_PUSH_NOTE);
    buffer_release(&names);
}
