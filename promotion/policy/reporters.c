#include "promotion/policy/reporters.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/policy/policy.h"

#include <string.h>

bool reporters_include(const json_t *reporters, struct bytes reporter)
{
    for (size_t i = 0; i < json_array_size(reporters); i++) {
        if (reporters_include(json_array_get(reporters, i), reporter)) {
            return true;
        }
    }
    return json_is_string(reporters) && bytes_equal(reporter, json_bytes(reporters));
}

/* Gates can be parts of other gates, so this searches at every depth. */
static size_t count_in(json_t *part, struct bytes context, struct bytes reporter)
{
    size_t n = bytes_equal(json_member_bytes(part, "name"), context) &&
               (reporters_include(json_object_get(part, "reporter"), reporter) ||
                reporters_include(json_object_get(part, "reporters"), reporter));
    const char *key;
    json_t *member;

    for (size_t i = 0; i < json_array_size(part); i++) {
        n += count_in(json_array_get(part, i), context, reporter);
    }
    json_object_foreach(part, key, member)
    {
        n += count_in(member, context, reporter);
    }
    return n;
}

size_t reporters_count_gates(const struct policy_record *policy, struct bytes stage,
                             struct bytes context, struct bytes reporter)
{
    json_t *document = NULL, *stages, *part;
    size_t n;

    /* The search saves parsing most of the documents that lack the name. */
    if (memmem(policy->document.data, policy->document.size, reporter.data, reporter.size) ==
            NULL ||
        json_parse(policy->document, policy->document.size, &document, NULL) != OK) {
        return 0;
    }
    part = stages = json_object_get(document, "stages");
    for (size_t i = 0; i < json_array_size(stages); i++) {
        if (bytes_equal(json_member_bytes(json_array_get(stages, i), "name"), stage)) {
            part = json_array_get(stages, i);
        }
    }
    n = count_in(part, context, reporter);
    json_decref(document);
    return n;
}

static bool has_check(const json_t *gates, struct bytes context)
{
    const json_t *gate, *wanted;
    size_t i, k;

    json_array_foreach(gates, i, gate)
    {
        const char *mode = json_member_string(gate, "mode");

        if (mode != NULL && strcmp(mode, "enforce") != 0) {
            continue;
        }
        json_array_foreach(json_object_get(gate, "contexts"), k, wanted)
        {
            if (bytes_equal(json_member_bytes(wanted, "name"), context)) {
                return true;
            }
        }
        if (has_check(json_object_get(gate, "gates"), context)) {
            return true;
        }
    }
    return false;
}

bool reporters_check_is_repeated(const json_t *pipeline, struct bytes context)
{
    const json_t *stage;
    size_t n = 0, i;

    json_array_foreach(json_object_get(pipeline, "stages"), i, stage)
    {
        n += has_check(json_object_get(stage, "gates"), context);
    }
    return n > 1;
}
