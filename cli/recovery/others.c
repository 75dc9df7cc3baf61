#include "cli/recovery/others.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/report.h"

constexpr int NAMES_MAX = 1100;

void cli_recovery_print_others(const json_t *report)
{
    const char *objection = json_member_string(report, "objection");
    const json_t *member;
    char names[NAMES_MAX];
    size_t i;

    json_array_foreach(json_object_get(report, "unasked"), i, member)
    {
        cli_line("%s could not be asked, and may have newer changes (%s).",
                 cli_text(member, "node"), cli_text(member, "why"));
    }
    cli_join(json_object_get(report, "to_fence"), ", ", names, sizeof names);
    if (names[0] != '\0') {
        cli_line("These old nodes still run, and the new cluster shuts them down for good when it "
                 "starts: %s. Bring them back with `caisson cluster join --keep-content`.",
                 names);
    }
    if (objection != NULL) {
        cli_line("WARNING: %s.", objection);
    }
}
