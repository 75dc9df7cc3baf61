#include "cli/doctor/withdrawn.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"

constexpr size_t SHOWN_MAX = 10; /* Leaves room for other findings. The problems come first. */

static enum finding_level level_of(const json_t *image)
{
    return json_is_true(json_object_get(image, "is_urgent")) ? FINDING_SOON : FINDING_GOOD;
}

static void report_image(const json_t *image, struct findings *out)
{
    const json_t *channels = json_object_get(image, "channels");
    const json_t *listed = json_object_get(image, "listed");
    const char *repository = cli_text(image, "repository");
    const char *name = cli_text_or(image, "name", cli_text(image, "digest"));
    char mark = cli_text(image, "name")[0] != '\0' ? ':' : '@';
    bool is_served = json_array_size(channels) > 0;
    char tags[FINDING_TEXT_MAX / 2];

    cli_join(is_served ? channels : listed, ", ", tags, sizeof tags);
    findings_add(out, level_of(image), "withdrawals", "%s%c%s is withdrawn, but %s: %s", repository,
                 mark, name,
                 is_served ? "these channels still serve it" : "these tags are still listed", tags);
    if (json_array_size(listed) > 0) {
        findings_fix(out, "To %s, run: caisson image withdraw %s%c%s",
                     is_served ? "move them and hide its tags"
                               : "hide them from tools such as Flux",
                     repository, mark, name);
    } else { /* It was withdrawn by today's rules, which found no earlier release. */
        findings_fix(out,
                     "Promote another release with --tag %s, or run: caisson image withdraw %s%c%s "
                     "--delete-tags",
                     json_string_value(json_array_get(channels, 0)), repository, mark, name);
    }
    if (level_of(image) == FINDING_GOOD) {
        findings_mark_note(out);
    }
}

void withdrawn_tags_find(const json_t *answer, struct findings *out)
{
    const json_t *images = json_object_get(answer, "images");
    bool is_migrating = json_is_true(json_object_get(answer, "is_migrating"));

    for (size_t i = 0; i < json_array_size(images) && i < SHOWN_MAX; i++) {
        report_image(json_array_get(images, i), out);
    }
    if (json_array_size(images) > SHOWN_MAX) {
        findings_add(
            out, level_of(json_array_get(images, SHOWN_MAX)), "withdrawals",
            "further withdrawn images with such tags: %lld; see GET /api/v1/withdrawn-tags",
            (long long)json_member_int(answer, "count", 0) - (long long)SHOWN_MAX);
    }
    if (is_migrating || !json_is_false(json_object_get(answer, "is_cut"))) {
        findings_add(out, FINDING_SOON, "withdrawals",
                     "not all withdrawn images were checked, because %s",
                     is_migrating ? "the upgrade is still recording earlier releases"
                                  : "that would take too long");
        if (is_migrating) {
            findings_fix(out, "Run caisson doctor again in a few minutes.");
        }
        findings_mark_skipped(out);
    }
}
