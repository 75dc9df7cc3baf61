#include "node/api/forms/form.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "promotion/gates/gate_kinds.h"

#include <stdio.h>
#include <string.h>

constexpr int FIELDS_MAX = 128;
constexpr int PLACE_MAX = 200;

/* One walk through a document. */
struct check {
    const struct form_kind *kind;
    struct form_place *empty; /* Not NULL: look only for empty values, and put the first here. */
    bool is_for_types;        /* Look only at the types of gates. */
    struct reason *why;
};

static enum error check_object(const struct check *check, const struct form_field *fields,
                               const json_t *object, const char *place);

static bool belongs(const struct form_field *fields, const struct form_field *field,
                    const json_t *object)
{
    return fields != form_gate_fields || form_gate_has(json_member_string(object, "type"), field);
}

static enum error refuse_key(const struct form_field *fields, const json_t *object,
                             const char *place, const char *key, struct reason *why)
{
    const char *names[FIELDS_MAX + 1] = {NULL}, *meant;
    struct buffer all;
    size_t n = 0;

    buffer_init(&all, 4096);
    for (const struct form_field *field = fields; field->name != NULL && n < FIELDS_MAX; field++) {
        if (field->type != FORM_SHOWN && belongs(fields, field, object)) {
            buffer_print(&all, "%s%s", n > 0 ? ", " : "", field->name);
            names[n++] = field->name;
        }
    }
    meant = nearest_name(key, names, NULL);
    if (meant != NULL) {
        reason_set(why, "%s: unknown key; did you mean %s?", place, meant);
    } else {
        reason_set(why, "%s: unknown key; the valid keys are: %s", place, buffer_string(&all));
    }
    buffer_release(&all);
    return ERROR_INVALID;
}

static bool is_word(const struct form_field *field, const json_t *value)
{
    return field->words != NULL && bytes_equal_string(json_bytes(value), field->words);
}

static bool are_texts(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!json_is_string(json_array_get(list, i))) {
            return false;
        }
    }
    return json_is_array(list);
}

/* What the value should be instead; NULL: it fits. */
static const char *expected(const struct form_field *field, const json_t *value)
{
    const unsigned any_length = DURATION_OR_ZERO | DURATION_CENTURY;
    struct reason unused;
    uint64_t number;

    switch (field->type) {
    case FORM_TEXT:
        return json_is_string(value)  ? NULL
               : json_is_array(value) ? "one string, not a list"
                                      : "a string: put it in quotes";
    case FORM_TEXTS:
        return are_texts(value) ? NULL : "a list of strings";
    case FORM_NUMBER:
        return json_is_integer(value) ? NULL : "a whole number";
    case FORM_BOOL:
        return json_is_boolean(value) ? NULL : "true or false";
    case FORM_DURATION:
        return (json_is_integer(value) && json_integer_value(value) == 0) ||
                       duration_parse_as(json_bytes(value), any_length, &number, &unused) == OK
                   ? NULL
                   : "a duration with its unit, such as 90s, 12h or 30d";
    case FORM_SIZE:
        return json_is_integer(value) ||
                       byte_size_parse(json_bytes(value), INT64_MAX, &number, &unused) == OK
                   ? NULL
                   : "a size such as 500MB or 20GiB";
    case FORM_GRANTS:
        return json_is_array(value) ? NULL : "a list such as [\"pull:lib/**\"]";
    case FORM_OBJECT:
        return json_is_object(value) ? NULL : "a mapping of keys to values";
    case FORM_NUMBER_OR_DURATION:
    case FORM_OBJECTS:
    case FORM_NAMED:
    case FORM_ANY:
    case FORM_SHOWN:
        break;
    }
    return NULL;
}

/* --- the types of gates ----------------------------------------------------------------------- */

/* Words that people use for a gate, and that no spelling correction would lead to its type. */
static const char *type_by_meaning(const char *word)
{
    static const struct {
        const char *type;
        const char *const words[8];
    } meanings[] = {
        {"status", {"check", "checks", "ci", "test", "tests", "e2e"}},
        {"approvals", {"review", "reviews", "manual", "approve", "sign-off"}},
        {"vulnerabilities", {"scan", "scans", "cve", "cves", "trivy", "grype", "security"}},
        {"signature", {"signed", "signing", "cosign", "notation", "sigstore"}},
        {"soak", {"wait", "delay", "bake", "timer"}},
        {"window", {"schedule", "time", "hours", "calendar"}},
        {"provenance", {"slsa"}},
        {"annotations", {"label", "labels"}},
        {"version", {"semver"}},
        {"webhook", {"http"}},
        {"any", {"or", "one-of"}},
    };

    for (size_t i = 0; i < sizeof meanings / sizeof meanings[0]; i++) {
        if (name_is_listed(word, meanings[i].words)) {
            return meanings[i].type;
        }
    }
    return NULL;
}

static enum error check_gate_type(const json_t *gate, const char *place, struct reason *why)
{
    const char *type = json_member_string(gate, "type"), *types[FIELDS_MAX + 1] = {NULL}, *meant;
    const char *const *members;
    struct buffer all;

    for (size_t i = 0; i < FIELDS_MAX; i++) {
        types[i] = gate_type_at(i, &members);
    }
    if (!json_is_object(gate) || (type != NULL && name_is_listed(type, types))) {
        return OK;
    }
    type = type != NULL ? type : "";
    meant = type_by_meaning(type);
    meant = meant != NULL ? meant : nearest_name(type, types, NULL);
    if (meant != NULL) {
        return fail(why, ERROR_INVALID, "%s: unknown type \"%.64s\"; did you mean %s?", place, type,
                    meant);
    }
    buffer_init(&all, 4096);
    for (size_t i = 0; types[i] != NULL; i++) {
        buffer_print(&all, "%s%s", i > 0 ? ", " : "", types[i]);
    }
    if (type[0] == '\0') {
        reason_set(why, "%s: set type to one of: %s", place, buffer_string(&all));
    } else {
        reason_set(why, "%s: unknown type \"%.64s\"; the valid types are: %s", place, type,
                   buffer_string(&all));
    }
    buffer_release(&all);
    return ERROR_INVALID;
}

/* --- empty values ----------------------------------------------------------------------------- */

static bool is_blank(const json_t *value)
{
    return json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0);
}

static bool is_empty(const json_t *value)
{
    return is_blank(value) || (json_is_array(value) && json_array_size(value) == 0) ||
           (json_is_object(value) && json_object_size(value) == 0);
}

/* How a file says "none" for the field. */
static const char *none_of(const struct form_field *field)
{
    if (field->type == FORM_TEXT) {
        return "\"\"";
    }
    return field->type == FORM_TEXTS || field->type == FORM_GRANTS || field->type == FORM_OBJECTS
               ? "[]"
               : "{}";
}

static bool may_be_empty(const struct form_field *field, const json_t *value)
{
    return (field->empty == FORM_EMPTY_EXPLICIT && !json_is_null(value)) ||
           (field->empty == FORM_EMPTY_TEXT && json_is_string(value));
}

/* Entries of lists, and the values of mappings whose keys are the user's data. */
static enum error check_entries(const struct check *check, const struct form_field *field,
                                json_t *value, const char *place)
{
    const char *key;
    json_t *entry;

    for (size_t i = 0; i < json_array_size(value); i++) {
        if (is_blank(json_array_get(value, i))) {
            *check->empty = (struct form_place){value, NULL, i};
            return fail(check->why, ERROR_INVALID,
                        "%s[%zu]: must not be empty; give this entry a value, or remove it", place,
                        i + 1);
        }
    }
    json_object_foreach(field->type != FORM_OBJECT ? value : NULL, key, entry)
    {
        if (json_is_null(entry)) {
            *check->empty = (struct form_place){value, key, 0};
            return fail(check->why, ERROR_INVALID,
                        "%s.%.64s: must not be empty; give it a value, or remove the key", place,
                        key);
        }
    }
    return OK;
}

static enum error check_empty(const struct check *check, const struct form_field *field,
                              struct form_place at, const char *place)
{
    json_t *value = json_object_get(at.parent, at.key);
    bool is_none_usual = field->usual != NULL && strcmp(field->usual, none_of(field)) == 0;

    if (field->type == FORM_SHOWN || field->empty == FORM_EMPTY_HARMLESS) {
        return OK;
    }
    if (!is_empty(value) || may_be_empty(field, value)) {
        return check_entries(check, field, value, place);
    }
    *check->empty = at;
    if (field->empty == FORM_EMPTY_EXPLICIT && field->type != FORM_ANY) {
        return fail(check->why, ERROR_INVALID,
                    "%s: must not be empty; give it a value, or write %s%s", place, none_of(field),
                    is_none_usual && field->absent != FORM_ABSENT_KEPT
                        ? ", which is the same as leaving the key out"
                        : " if that is what you mean");
    }
    if (field->usual != NULL && !is_none_usual) {
        return fail(
            check->why, ERROR_INVALID,
            "%s: must not be empty; give it a value, or remove the key to use the default, %s",
            place, field->usual);
    }
    return fail(check->why, ERROR_INVALID,
                "%s: must not be empty; give it a value, or remove the key if you mean to omit it",
                place);
}

/* --- the walk --------------------------------------------------------------------------------- */

static enum error check_objects(const struct check *check, const struct form_field *field,
                                json_t *value, const char *place)
{
    char inner[PLACE_MAX];
    enum error error = OK;
    const char *name;
    json_t *item;

    if (field->type == FORM_OBJECT) {
        return check_object(check, field->fields, value, place);
    }
    for (size_t i = 0; field->type == FORM_OBJECTS && i < json_array_size(value); i++) {
        item = json_array_get(value, i);
        name = json_member_string(item, json_object_get(item, "id") != NULL ? "id" : "name");
        if (name != NULL) {
            snprintf(inner, sizeof inner, "%.130s[%.64s]", place, name);
        } else {
            snprintf(inner, sizeof inner, "%.130s[%zu]", place, i + 1);
        }
        error = error != OK ? error : check_object(check, field->fields, item, inner);
    }
    json_object_foreach(field->type == FORM_NAMED ? value : NULL, name, item)
    {
        snprintf(inner, sizeof inner, "%.130s.%.64s", place, name);
        error = error != OK ? error : check_object(check, field->fields, item, inner);
    }
    return error;
}

static enum error check_type(const struct check *check, const struct form_field *field,
                             json_t *value, const char *place)
{
    json_t *read = form_value_read(check->kind, field, value);
    const char *wanted = check->kind->is_verbatim || json_is_null(read) || is_word(field, read)
                             ? NULL
                             : expected(field, read);

    json_decref(read);
    return wanted == NULL ? OK
                          : fail(check->why, ERROR_INVALID, "%s: this must be %s", place, wanted);
}

static enum error check_object(const struct check *check, const struct form_field *fields,
                               const json_t *object, const char *place)
{
    const char *key;
    json_t *value;

    if (check->is_for_types && fields == form_gate_fields &&
        check_gate_type(object, place, check->why) != OK) {
        return ERROR_INVALID;
    }
    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        const struct form_field *field = form_field_find(fields, key);
        bool is_known = field != NULL && belongs(fields, field, object);
        char inner[PLACE_MAX];
        enum error error = OK;

        if ((fields == check->kind->fields && strcmp(key, "kind") == 0) ||
            (!is_known && (check->empty != NULL || check->is_for_types))) {
            continue;
        }
        snprintf(inner, sizeof inner, "%.130s%s%.64s", place, place[0] != '\0' ? "." : "", key);
        if (!is_known) {
            return refuse_key(fields, object, inner, key, check->why);
        }
        if (check->empty != NULL) {
            error = check_empty(check, field, (struct form_place){object, key, 0}, inner);
        } else if (!check->is_for_types) {
            error = strcmp(key, field->name) == 0
                        ? check_type(check, field, value, inner)
                        : fail(check->why, ERROR_INVALID,
                               "%s: only the API has this key; in a file, write %s", inner,
                               field->name);
        }
        if (error != OK || check_objects(check, field, value, inner) != OK) {
            return ERROR_INVALID;
        }
    }
    return OK;
}

enum error form_check_gate_types(const struct form_kind *kind, const json_t *document,
                                 struct reason *why)
{
    const struct check check = {.kind = kind, .is_for_types = true, .why = why};

    return check_object(&check, kind->fields, document, "");
}

enum error form_check(const struct form_kind *kind, const json_t *document, struct reason *why)
{
    return check_object(&(struct check){.kind = kind, .why = why}, kind->fields, document, "");
}

enum error form_check_empty(const struct form_kind *kind, const json_t *document,
                            struct form_place *at, struct reason *why)
{
    const struct check check = {.kind = kind, .empty = at, .why = why};

    return check_object(&check, kind->fields, document, "");
}
