#include "cli/pattern_note.h"

#include "base/json.h"
#include "cli/report.h"

#include <stdio.h>

void cli_print_pattern_note(const json_t *note)
{
    static json_t *printed;
    const char *message = json_member_string(note, "message");

    if (message == NULL || json_object_get(printed, message) != NULL ||
        !json_is_true(json_object_get(note, "warning"))) {
        return;
    }
    printed = printed != NULL ? printed : json_object();
    json_object_set_new(printed, message, json_true());
    (void)fflush(stdout);
    cli_note("warning: %s", message);
}
