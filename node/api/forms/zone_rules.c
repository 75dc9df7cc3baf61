#include "node/api/forms/zone_rules.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/field_name.h"
#include "base/text/time_zone.h"
#include "node/api/forms/time_zone_file.h"
#include "store/catalog/level.h"

#include <stdlib.h>
#include <string.h>

#define ZONES "/usr/share/zoneinfo"
constexpr size_t FILE_MAX = 64 * 1024;

static enum error no_zone(const char *name, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                "this node has no time zone \"%.64s\" (such as Europe/Zurich): install tzdata "
                "there, or give its %s",
                name, field_name("tzRule"));
}

static enum error find_zone(const char *name, char rule[static TIME_ZONE_RULE_MAX + 1],
                            struct time_zone *zone, struct reason *why)
{
    struct buffer file;
    bool is_read;

    if (name[0] == '/' || strstr(name, "..") != NULL || strlen(name) > 64 ||
        name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/")] !=
            '\0') {
        return no_zone(name, why);
    }
    is_read = durable_read(ZONES, name, FILE_MAX, &file, NULL) == OK &&
              time_zone_file_read(buffer_view(&file), rule, zone);
    buffer_release(&file);
    return is_read ? OK : no_zone(name, why);
}

static json_t *exceptions_json(const struct time_zone *zone)
{
    json_t *list = json_array();

    for (size_t i = 0; i < zone->n_exceptions; i++) {
        const struct time_zone_exception *one = &zone->exceptions[i];

        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o}", "since", json_of_time(one->since_ms), "until",
                            json_of_time(one->until_ms), "offset",
                            json_sprintf("%c%02d:%02d", one->offset < 0 ? '-' : '+',
                                         abs(one->offset) / 60, abs(one->offset) % 60)));
    }
    return list;
}

static enum error add_to(json_t *gate, unsigned level, struct reason *why)
{
    const char *type = json_is_object(gate) ? json_member_string(gate, "type") : NULL;
    const char *name = type != NULL ? json_member_string(gate, "tz") : NULL;
    char rule[TIME_ZONE_RULE_MAX + 1];
    struct time_zone zone;
    enum error error;

    if (name == NULL || strcmp(type, "window") != 0 || json_object_get(gate, "tzRule") != NULL) {
        return OK;
    }
    error = find_zone(name, rule, &zone, why);
    if (error != OK) {
        return error;
    }
    json_object_set_new(gate, "tzRule", json_string(rule));
    json_object_del(gate, "tzExceptions"); /* They belonged to the former rule. */
    if (zone.n_exceptions > 0 && level >= LEVEL_12) {
        json_object_set_new(gate, "tzExceptions", exceptions_json(&zone));
    }
    return OK;
}

enum error zone_rules_add(json_t *document, unsigned level, struct reason *why)
{
    const json_t *stages = json_object_get(document, "stages"), *stage;
    json_t *gate, *part;
    enum error error = OK;
    size_t i, k, n;

    json_array_foreach(stages, i, stage)
    {
        json_array_foreach(json_object_get(stage, "gates"), k, gate)
        {
            error = error == OK ? add_to(gate, level, why) : error;
            json_array_foreach(json_object_get(gate, "gates"), n, part)
            {
                error = error == OK ? add_to(part, level, why) : error;
            }
        }
    }
    return error;
}

static void warn_of_gates(const json_t *stage, const json_t *gates, json_t *warnings)
{
    const json_t *gate;
    size_t i;

    json_array_foreach(gates, i, gate)
    {
        const char *name = json_member_string(gate, "tz");
        const char *stated = json_member_string(gate, "tzRule");
        char rule[TIME_ZONE_RULE_MAX + 1];
        struct time_zone zone;

        if (name != NULL && stated != NULL && find_zone(name, rule, &zone, NULL) == OK &&
            strcmp(rule, stated) != 0) {
            json_array_append_new(
                warnings,
                json_sprintf("stage " BYTES_FMT ", gate " BYTES_FMT
                             ": %s is not the current rule of %s: remove it to use that "
                             "time zone",
                             BYTES_ARG(json_member_bytes(stage, "name")),
                             BYTES_ARG(json_member_bytes(gate, "id")), field_name("tzRule"), name));
        }
        warn_of_gates(stage, json_object_get(gate, "gates"), warnings);
    }
}

void zone_rules_warn(const json_t *document, json_t *warnings)
{
    const json_t *stage;
    size_t i;

    json_array_foreach(json_object_get(document, "stages"), i, stage)
    {
        warn_of_gates(stage, json_object_get(stage, "gates"), warnings);
    }
}
