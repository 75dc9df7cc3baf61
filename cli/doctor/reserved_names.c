#include "cli/doctor/reserved_names.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"

constexpr size_t SHOWN_MAX = 10; /* Leaves room for other findings. */

void reserved_names_find(const json_t *answer, struct findings *out)
{
    const json_t *list = json_object_get(answer, "reserved");
    size_t n = json_array_size(list);

    for (size_t i = 0; i < n && i < SHOWN_MAX; i++) {
        const json_t *entry = json_array_get(list, i);
        const char *name = cli_text_or(entry, "name", "?");

        findings_add(out, FINDING_SOON, "stage",
                     "%s looks like a part of stage %s of pipeline %s, but its images have passed "
                     "no gate, and it accepts no more pushes",
                     name, cli_text_or(entry, "stage", "?"), cli_text_or(entry, "pipeline", "?"));
        findings_fix(out, "Delete it, add it to a stage, or run: caisson repository rename %s NAME",
                     name);
    }
    if (n > SHOWN_MAX) {
        findings_add(out, FINDING_SOON, "stage", "further repositories with reserved names: %zu",
                     n - SHOWN_MAX);
        findings_fix(out, "GET /api/v1/overlaps lists them.");
    }
}
