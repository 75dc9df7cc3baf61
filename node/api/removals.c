#include "node/api/removals.h"

#include "base/json.h"
#include "node/api/forms/form.h"
#include "store/catalog/name.h"

#include <stdio.h>

struct settling {
    struct reason update; /* The command that changes the setting, without options. */
    struct bytes unset;
    struct reason *why;
};

static bool is_unset(struct bytes unset, const char *key)
{
    while (unset.size > 0) {
        ptrdiff_t comma = bytes_find(unset, ',');
        size_t size = comma >= 0 ? (size_t)comma : unset.size;

        if (bytes_equal_string(bytes_slice(unset, 0, size), key)) {
            return true;
        }
        unset = comma >= 0 ? bytes_slice(unset, size + 1, unset.size) : BYTES_NONE;
    }
    return false;
}

static bool has_content(const json_t *value)
{
    return json_array_size(value) > 0 || json_object_size(value) > 0 ||
           json_string_length(value) > 0;
}

static bool is_omitted(const json_t *value)
{
    return value == NULL || json_is_null(value);
}

/* "" does not remain when a line is deleted: it is how a file says that it wants none. */
static bool is_taken_away(const struct form_field *field, const json_t *stored, const json_t *value)
{
    if (is_omitted(value)) {
        return (has_content(stored) || json_is_boolean(stored)) &&
               !form_is_usual(field, NULL, stored);
    }
    return has_content(stored) && json_is_array(value) && json_array_size(value) == 0;
}

static enum error refuse(const struct settling *settling, const struct form_field *field,
                         const json_t *stored)
{
    const char *option = field->option != NULL ? field->option : field->name;
    bool is_on = json_is_true(stored);

    if (json_is_boolean(stored)) {
        return fail(
            settling->why, ERROR_INVALID,
            "omitting %s would lift a restriction: state `%s: %s` to keep it, or lift it on "
            "purpose with `%s: %s` or `%s --%s %s`",
            field->name, field->name, is_on ? "true" : "false", field->name,
            is_on ? "false" : "true", settling->update.text, option, is_on ? "no" : "yes");
    }
    return fail(settling->why, ERROR_INVALID,
                "without a value, %s would no longer restrict or protect anything: give it one, or "
                "remove it on purpose with `%s --unset %s` (in the API: ?unset=%s)",
                field->name, settling->update.text, option, form_api_name(field));
}

/* Each entry of the mapping is a restriction of its own, and {} says that none is wanted. */
static enum error check_entries(const struct settling *settling, const struct form_field *field,
                                json_t *stored, const json_t *wanted)
{
    const char *entry;
    json_t *old;

    if (json_is_object(wanted) && json_object_size(wanted) == 0) {
        return OK;
    }
    json_object_foreach(stored, entry, old)
    {
        char key[2 * NAME_MAX_SIZE];

        snprintf(key, sizeof key, "%s.%s", form_api_name(field), entry);
        if (!has_content(json_object_get(wanted, entry)) && !is_unset(settling->unset, key)) {
            return field->refuse_entry(settling->update.text, entry, settling->why);
        }
    }
    return OK;
}

static enum error settle(const struct settling *settling, const struct form_field *fields,
                         const json_t *stored, json_t *wanted)
{
    enum error error = OK;

    for (const struct form_field *field = fields; field->name != NULL && error == OK; field++) {
        const char *key = form_api_name(field);
        json_t *old = json_object_get(stored, key), *value = json_object_get(wanted, key);

        if (old == NULL || is_unset(settling->unset, key)) {
            continue;
        }
        if (field->absent == FORM_ABSENT_KEPT && is_omitted(value)) {
            json_object_set(wanted, key, old);
        } else if (field->refuse_entry != NULL && json_is_object(old)) {
            error = check_entries(settling, field, old, value);
        } else if (field->absent == FORM_ABSENT_ALL && is_taken_away(field, old, value)) {
            error = refuse(settling, field, old);
        } else if (field->type == FORM_OBJECT && (is_omitted(value) || json_is_object(value))) {
            json_t *inner = is_omitted(value) ? json_object() : json_copy(value);

            error = settle(settling, field->fields, old, inner);
            if (json_object_size(inner) > 0) {
                json_object_set(wanted, key, inner);
            }
            json_decref(inner);
        }
    }
    return error;
}

enum error removals_settle(const struct form_kind *kind, const json_t *stored, json_t *wanted,
                           struct bytes unset, struct reason *why)
{
    struct settling settling = {.unset = unset, .why = why};
    struct bytes name = kind->is_single ? BYTES_NONE
                                        : json_member_bytes(stored, form_api_name(kind->fields));

    if (kind->is_verbatim || !json_is_object(wanted)) {
        return OK;
    }
    reason_set(&settling.update, "caisson %s update%s" BYTES_FMT, kind->noun,
               name.size > 0 ? " " : "", BYTES_ARG(name));
    return settle(&settling, kind->fields, stored, wanted);
}

static bool has_restrictions(const struct form_field *fields)
{
    for (const struct form_field *field = fields; field->name != NULL; field++) {
        if (field->absent == FORM_ABSENT_ALL ||
            (field->type == FORM_OBJECT && has_restrictions(field->fields))) {
            return true;
        }
    }
    return false;
}

bool removals_concern(const struct form_kind *kind)
{
    return has_restrictions(kind->fields);
}
