#include "node/api/forms/zone_rules.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/field_name.h"
#include "base/text/time_zone.h"

#include <string.h>

/* The last line of a file of the time zone database (RFC 8536) has the rule for the future. */

#define ZONES "/usr/share/zoneinfo"
constexpr size_t FILE_MAX = 64 * 1024;

static enum error no_zone(const char *name, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                "this node has no time zone \"%.64s\" (such as Europe/Zurich): install tzdata "
                "there, or give its %s",
                name, field_name("tzRule"));
}

static enum error find_rule(const char *name, char rule[TIME_ZONE_RULE_MAX + 1], struct reason *why)
{
    struct buffer file;
    struct bytes text;
    size_t from;
    enum error error;

    if (name[0] == '/' || strstr(name, "..") != NULL || strlen(name) > 64 ||
        name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/")] !=
            '\0') {
        return no_zone(name, why);
    }
    error = durable_read(ZONES, name, FILE_MAX, &file, NULL);
    text = buffer_view(&file);
    if (error == OK && text.size > 2 && bytes_starts_with(text, BYTES_LITERAL("TZif")) &&
        text.data[text.size - 1] == '\n') {
        for (from = text.size - 1; from > 0 && text.data[from - 1] != '\n'; from--) {
        }
        text = bytes_slice(text, from, text.size - 1 - from);
        if (text.size > 0 && text.size <= TIME_ZONE_RULE_MAX) {
            memcpy(rule, text.data, text.size);
            rule[text.size] = '\0';
            buffer_release(&file);
            return OK;
        }
    }
    buffer_release(&file);
    return no_zone(name, why);
}

static enum error add_to(json_t *gate, struct reason *why)
{
    const char *type = json_is_object(gate) ? json_member_string(gate, "type") : NULL;
    const char *name = type != NULL ? json_member_string(gate, "tz") : NULL;
    char rule[TIME_ZONE_RULE_MAX + 1];
    enum error error;

    if (name == NULL || strcmp(type, "window") != 0 || json_object_get(gate, "tzRule") != NULL) {
        return OK;
    }
    error = find_rule(name, rule, why);
    if (error == OK) {
        json_object_set_new(gate, "tzRule", json_string(rule));
    }
    return error;
}

enum error zone_rules_add(json_t *document, struct reason *why)
{
    const json_t *stages = json_object_get(document, "stages"), *stage;
    json_t *gate, *part;
    enum error error = OK;
    size_t i, k, n;

    json_array_foreach(stages, i, stage)
    {
        json_array_foreach(json_object_get(stage, "gates"), k, gate)
        {
            error = error == OK ? add_to(gate, why) : error;
            json_array_foreach(json_object_get(gate, "gates"), n, part)
            {
                error = error == OK ? add_to(part, why) : error;
            }
        }
    }
    return error;
}
