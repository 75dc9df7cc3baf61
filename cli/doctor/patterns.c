#include "cli/doctor/patterns.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"

#include <inttypes.h>

constexpr unsigned SHOWN_MAX =
    30; /* Leaves room for other findings. The answer has the problems first. */

void patterns_find(const json_t *answer, struct findings *out)
{
    int64_t n_more = json_member_int(answer, "omitted", 0);
    const json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(answer, "patterns"), i, entry)
    {
        const char *setting = cli_text(entry, "setting"), *message = cli_text(entry, "message");

        if (i >= SHOWN_MAX) {
            n_more++;
        } else if (json_is_true(json_object_get(entry, "protective")) &&
                   json_is_false(json_object_get(entry, "can_match"))) {
            findings_add(out, FINDING_BAD, "patterns", "%s has no effect: %s", setting, message);
            findings_fix(out, "Add the correct pattern, and then remove this one.");
        } else {
            findings_add(out, FINDING_GOOD, "patterns", "%s: %s", setting, message);
        }
    }
    if (n_more > 0) {
        findings_add(out, FINDING_GOOD, "patterns",
                     "%" PRId64
                     " more patterns match no repository: see GET /api/v1/unmatched-patterns",
                     n_more);
    }
}
