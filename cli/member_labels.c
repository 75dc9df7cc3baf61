#include "cli/member_labels.h"

#include "base/json.h"
#include "cli/answers.h"

#include <string.h>

bool cli_members_have_labels(const json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (json_member_string(member, "zone") != NULL ||
            json_member_int(member, "weight", 1) > 1 ||
            (json_is_false(json_object_get(member, "votes")) && !cli_member_is_standby(member))) {
            return true;
        }
    }
    return false;
}

bool cli_member_is_standby(const json_t *member)
{
    return json_is_true(json_object_get(member, "standby"));
}

bool cli_member_is_storage(const json_t *member)
{
    return !cli_member_is_standby(member) && json_is_false(json_object_get(member, "votes")) &&
           strcmp(cli_text(member, "role"), "learner") == 0;
}
