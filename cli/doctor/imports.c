#include "cli/doctor/imports.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"

void import_copies_find(const json_t *answer, struct findings *out)
{
    const json_t *list = json_object_get(answer, "repositories");
    const char *first = cli_text(json_array_get(list, 0), "name");

    if (json_array_size(list) == 0) {
        return;
    }
    findings_add(out, FINDING_GOOD, "import", "an import has temporary copies in %s%s", first,
                 json_array_size(list) > 1 ? " and other repositories" : "");
    findings_mark_note(out);
    findings_fix(out,
                 "To finish it, run it again. If it was rejected, has expired or is no longer "
                 "wanted, run: caisson repository delete %s",
                 first);
}
