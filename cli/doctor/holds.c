#include "cli/doctor/holds.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"

#include <string.h>

void rollback_holds_find(const json_t *answer, struct findings *out)
{
    const json_t *hold, *oldest = NULL;
    const char *repository;
    size_t i, n = 0;

    json_array_foreach(json_object_get(answer, "holds"), i, hold)
    {
        if (strcmp(cli_text(hold, "kind"), "automatic") == 0 && n++ == 0) {
            oldest = hold;
        }
    }
    if (n == 0) {
        return;
    }
    repository = cli_text(oldest, "repositories");
    findings_add(out, FINDING_GOOD, "holds",
                 "automatic promotions to %s are held after a rollback; to resume them, run "
                 "caisson hold delete %s%s",
                 repository[0] != '\0' ? repository : cli_text(oldest, "stage"),
                 cli_text(oldest, "id"), n > 1 ? "; caisson hold list shows further holds" : "");
}
