#include "cli/doctor/keys.h"

#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "store/catalog/access/robots.h"

#include <string.h>

/* The keys that end soon or have expired, and the first of them to end. */
struct ending {
    size_t n;
    const char *name, *expires;
};

static bool ends_soon(const json_t *key)
{
    return json_is_true(json_object_get(key, "ends_soon"));
}

static void ending_add(struct ending *ending, const json_t *named, const json_t *key)
{
    const char *expires = cli_text_or(key, "expires", "?");

    if (ending->n++ == 0 || strcmp(expires, ending->expires) < 0) {
        ending->name = cli_text_or(named, "name", "?");
        ending->expires = expires;
    }
}

void robot_keys_find(const json_t *answer, struct findings *out)
{
    struct ending ending = {0, "", ""}, expired = {0, "", ""}, demoted = {0, "", ""};
    json_t *robot;
    size_t i;

    json_array_foreach(json_object_get(answer, "robots"), i, robot)
    {
        const json_t *keys = json_object_get(robot, "keys");
        const json_t *newest = json_array_get(keys, json_array_size(keys) - 1);

        if (strcmp(cli_text(newest, "name"), ROBOT_KEY_NONE) == 0) {
            continue;
        }
        if (json_is_false(json_object_get(newest, "valid"))) {
            ending_add(&expired, robot, newest);
        } else if (json_is_true(json_object_get(newest, "pull_only"))) {
            ending_add(&demoted, robot, newest);
        } else if (ends_soon(newest)) {
            ending_add(&ending, robot, newest);
        }
    }
    if (expired.n > 0) {
        findings_add(out, FINDING_SOON, "keys",
                     "%zu key%s expired, starting with the key of the robot %s on %s", expired.n,
                     expired.n == 1 ? " has" : "s have", expired.name, expired.expires);
        findings_fix(out,
                     "Create a new key with caisson robot rotate %s, or delete the robot if it is "
                     "no longer used. caisson robot list shows all keys.",
                     expired.name);
    }
    if (demoted.n > 0) {
        findings_add(out, FINDING_SOON, "keys",
                     "%zu robot%s can no longer write, such as %s: the account that received the "
                     "key no longer leads the team",
                     demoted.n, demoted.n == 1 ? "" : "s", demoted.name);
        findings_fix(out,
                     "caisson robot list marks such keys as pull only. A lead replaces one with "
                     "caisson robot rotate %s.",
                     demoted.name);
    }
    if (ending.n > 0) {
        findings_add(out, FINDING_SOON, "keys",
                     "%zu key%s soon, starting with the key of the robot %s on %s", ending.n,
                     ending.n == 1 ? " ends" : "s end", ending.name, ending.expires);
        findings_fix(out,
                     "caisson robot list marks them; caisson robot rotate %s creates a new key.",
                     ending.name);
    }
}

void person_keys_find(const json_t *answer, struct findings *out)
{
    struct ending ending = {0, "", ""};
    json_t *key;
    size_t i;

    json_array_foreach(json_object_get(answer, "keys"), i, key)
    {
        if (ends_soon(key)) {
            ending_add(&ending, key, key);
        }
    }
    if (ending.n > 0) {
        findings_add(out, FINDING_SOON, "keys", "%zu personal key%s soon, starting with %s on %s",
                     ending.n, ending.n == 1 ? " ends" : "s end", ending.name, ending.expires);
        findings_fix(out, "caisson key list marks them. Their owners can create new keys with "
                          "caisson login or caisson key create.");
    }
}
