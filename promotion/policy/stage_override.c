#include "promotion/policy/stage_override.h"

#include "base/error.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/replay.h"

#include <stdio.h>

constexpr uint64_t TTL_DEFAULT_MS = 3600 * 1000;
constexpr uint64_t TTL_MAX_MS = 24 * 3600 * 1000;

static enum error check_people(const struct people_rule *people, const char *place,
                               struct reason *why)
{
    if (people->users == NULL) {
        return fail(
            why, ERROR_INVALID,
            "%s: specify who can override: a group or a list of users, of whom \"min\" must agree",
            place);
    }
    if (people->min < 2) {
        return fail(why, ERROR_INVALID, "%s: min must be 2 or more: an override needs two people",
                    place);
    }
    return OK;
}

enum error stage_override_parse(const json_t *object, const json_t *document, unsigned level,
                                struct stage *out, struct reason *why)
{
    static const char *const allowed[] = {"group", "users", "min", "ttl", NULL};
    static const char *const newer[] = {"freezes", NULL};
    char place[PIPELINE_NAME_MAX + 32];
    enum error error;

    if (object == NULL) {
        return OK;
    }
    snprintf(place, sizeof place, "stage %s, override", out->name);
    out->override_ms = TTL_DEFAULT_MS;
    error = document_check_members(object, place, allowed, level >= LEVEL_8 ? newer : NULL, why);
    if (error == OK) {
        error = document_bool(object, place, "freezes", &out->overrides_freezes, why);
    }
    if (error == OK) {
        error = people_parse(object, place, document, &out->override, why);
    }
    if (error == OK) {
        error = check_people(&out->override, place, why);
    }
    if (error == OK) {
        error = pipeline_duration(level, object, place, "ttl", &out->override_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == OK && (out->override_ms == 0 || out->override_ms > TTL_MAX_MS)) {
        error =
            fail(why, ERROR_INVALID, "%s: ttl must be greater than zero and at most 24h", place);
    }
    return error;
}
