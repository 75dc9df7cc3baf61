#include "cli/doctor/leases.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"

void lease_holders_find(const json_t *answer, struct findings *out)
{
    const json_t *holder, *first = NULL;
    size_t i, n = 0;

    json_array_foreach(json_object_get(answer, "holders"), i, holder)
    {
        if (json_is_true(json_object_get(holder, "silent")) && n++ == 0) {
            first = holder;
        }
    }
    if (n == 0) {
        return;
    }
    findings_add(out, FINDING_SOON, "leases",
                 "the lease holder %s has completed no sync since %s: its leases are kept, but "
                 "images that it has started since then may have none",
                 cli_text(first, "holder"), cli_text(first, "last_sync"));
    findings_fix(out,
                 "Check the job that runs caisson lease sync as %s. If its images no longer run, "
                 "use caisson lease forget %s --account %s.%s",
                 cli_text(first, "account"), cli_text(first, "holder"), cli_text(first, "account"),
                 n > 1 ? " caisson lease list --holders shows further silent holders." : "");
}
