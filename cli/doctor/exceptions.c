#include "cli/doctor/exceptions.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"

#include <string.h>

void exceptions_find(const json_t *answer, struct findings *out)
{
    const json_t *exception, *first = NULL;
    size_t i, n = 0;

    json_array_foreach(json_object_get(answer, "exceptions"), i, exception)
    {
        if (strcmp(cli_text(exception, "state"), "expiring") != 0) {
            continue;
        }
        if (n++ == 0 || strcmp(cli_text(exception, "until"), cli_text(first, "until")) < 0) {
            first = exception;
        }
    }
    if (n > 0) {
        findings_add(out, FINDING_SOON, "exceptions",
                     "%zu %s within 7 days; the next is %s, on %.10s", n,
                     n == 1 ? "exception expires" : "exceptions expire", cli_text(first, "name"),
                     cli_text(first, "until"));
        findings_fix(out, "Promote fixed images and delete the exception, or extend it with "
                          "caisson exception update.");
    }
}
