#include "cli/config/people.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* Warn once of each string in value that is neither a user nor a group. */
static void check_names(json_t *users, const json_t *value, const char *place)
{
    const char *name = json_string_value(value);
    size_t i;

    if (name != NULL && json_object_get(users, name) == NULL) {
        char here[ACCOUNT_NAME_PLAIN_MAX + 1];
        bool is_here;

        (void)account_name_from_outside(bytes_of_string(name), here);
        is_here = json_object_get(users, here) != NULL;
        fprintf(stderr, "warning: %s names '%s', but there is no such %s%s%s\n", place, name,
                strncmp(name, SUBJECT_GROUP, strlen(SUBJECT_GROUP)) == 0 ? "group" : "user",
                is_here ? ": write " : "", is_here ? here : "");
        json_object_set_new(users, name, json_true());
    }
    for (i = 0; i < json_array_size(value); i++) {
        check_names(users, json_array_get(value, i), place);
    }
}

static void walk(json_t *users, const json_t *value)
{
    json_t *member, *group;
    const char *key, *name;
    char place[160];
    size_t i;

    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        if (strcmp(key, "groups") == 0) {
            json_object_foreach(member, name, group)
            {
                snprintf(place, sizeof place, "group %.64s", name);
                check_names(users, group, place);
            }
        } else if (strcmp(key, "users") == 0 || strcmp(key, "reporter") == 0 ||
                   strcmp(key, "reporters") == 0) {
            check_names(users, member, key);
        } else {
            walk(users, member);
        }
    }
    json_array_foreach((json_t *)(uintptr_t)value, i, member)
    {
        walk(users, member);
    }
}

/* Add the names of a list that the server returns, with a prefix. False: no answer. */
static bool add_names(const struct cli_client *client, const char *path, const char *list,
                      const char *prefix, json_t *names)
{
    const struct cli_call call = {.method = "GET", .path = path, .is_repeated = true};
    struct cli_reply reply;
    bool is_known = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;
    json_t *item;
    char text[160];
    size_t i;

    json_array_foreach(is_known ? json_object_get(reply.body, list) : NULL, i, item)
    {
        const char *name = json_member_string(item, "name");

        if (name != NULL) {
            snprintf(text, sizeof text, "%s%s", prefix, name);
            json_object_set_new(names, text, json_true());
        }
    }
    cli_reply_release(&reply);
    return is_known;
}

void cli_pipeline_check_people(const struct cli_client *client, const json_t *document)
{
    json_t *names = json_object();

    if (add_names(client, "/api/v1/users", "users", "", names) &&
        add_names(client, "/api/v1/groups", "groups", "group:", names)) {
        walk(names, document);
    }
    json_decref(names);
}
