#include "node/api/forms/form.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/byte_size.h"
#include "base/text/user_value.h"
#include "promotion/gates/gate_kinds.h"

#include <string.h>

const char *form_api_name(const struct form_field *field)
{
    return field->api != NULL ? field->api : field->name;
}

const struct form_field *form_field_find(const struct form_field *fields, const char *key)
{
    for (; fields->name != NULL; fields++) {
        if (strcmp(fields->name, key) == 0 || strcmp(form_api_name(fields), key) == 0) {
            return fields;
        }
    }
    return NULL;
}

bool form_gate_has(const char *type, const struct form_field *field)
{
    const char *const *members;
    const char *name;

    for (size_t i = 0; type != NULL && (name = gate_type_at(i, &members)) != NULL; i++) {
        if (strcmp(name, type) == 0) {
            return name_is_listed(form_api_name(field), members) ||
                   name_is_listed(form_api_name(field), gate_common_members);
        }
    }
    return true;
}

/* --- what both directions share --------------------------------------------------------------- */

struct translation {
    json_t *(*object)(struct translation *translation, const struct form_field *fields,
                      const json_t *object);
    const struct form_kind *kind;
    enum error error;
    struct reason *why;
};

/* A new value, in which the objects of the field are translated. */
static json_t *translate_objects(struct translation *translation, const struct form_field *field,
                                 json_t *value)
{
    bool is_list = field->type == FORM_OBJECTS && json_is_array(value);
    json_t *out, *item;
    const char *key;
    size_t i;

    if (field->type == FORM_OBJECT) {
        return translation->object(translation, field->fields, value);
    }
    if (!is_list && !(field->type == FORM_NAMED && json_is_object(value))) {
        return json_incref(value);
    }
    out = is_list ? json_array() : json_object();
    json_array_foreach(value, i, item)
    {
        json_array_append_new(out, translation->object(translation, field->fields, item));
    }
    json_object_foreach(value, key, item)
    {
        json_object_set_new(out, key, translation->object(translation, field->fields, item));
    }
    return out;
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool takes_types(const struct form_field *field)
{
    return field->is_typed || field->type == FORM_NUMBER || field->type == FORM_BOOL ||
           field->type == FORM_DURATION || field->type == FORM_NUMBER_OR_DURATION ||
           field->type == FORM_SIZE;
}

static void spell_booleans(json_t *written, json_t *typed)
{
    const char *key;
    json_t *value;

    json_object_foreach(typed, key, value)
    {
        if (json_is_boolean(value)) {
            json_object_set_new(written, key, json_string(json_is_true(value) ? "true" : "false"));
        }
    }
}

void form_convert_scalars(const struct form_field *fields, json_t *written, const json_t *typed)
{
    for (const struct form_field *field = fields; field->name != NULL; field++) {
        json_t *value = json_object_get(written, field->name), *item;
        json_t *other = json_object_get(typed, field->name);
        const char *name;
        size_t i;

        if (value != NULL && takes_types(field)) {
            json_object_set(written, field->name, other);
        } else if (field->has_json_texts) {
            spell_booleans(value, other);
        } else if (value != NULL && field->type == FORM_OBJECT) {
            form_convert_scalars(field->fields, value, other);
        } else if (field->type == FORM_OBJECTS) {
            json_array_foreach(value, i, item)
            {
                form_convert_scalars(field->fields, item, json_array_get(other, i));
            }
        } else if (field->type == FORM_NAMED) {
            json_object_foreach(value, name, item)
            {
                form_convert_scalars(field->fields, item, json_object_get(other, name));
            }
        }
    }
}

json_t *form_grant_read(struct bytes grant)
{
    const char *text = (const char *)grant.data, *end = text + grant.size;
    const char *colon = memchr(text, ':', grant.size);
    json_t *actions;

    if (colon == NULL || colon == text || colon + 1 == end) {
        return NULL;
    }
    actions = json_array();
    while (text < colon) {
        const char *comma = memchr(text, ',', (size_t)(colon - text));
        size_t size = (size_t)((comma != NULL ? comma : colon) - text);

        if (json_array_append_new(actions, json_stringn(text, size)) != 0) {
            json_decref(actions);
            return NULL;
        }
        text += size + 1;
    }
    return json_pack("{s:s%, s:o}", "repositories", colon + 1, (size_t)(end - colon - 1), "actions",
                     actions);
}

static json_t *read_grant(struct translation *translation, const char *key, json_t *grant)
{
    json_t *out = json_is_string(grant) ? form_grant_read(json_bytes(grant)) : json_incref(grant);

    if (out == NULL) {
        translation->error = fail(translation->why, ERROR_INVALID,
                                  "%s: \"%.64s\" is not ACTIONS:PATTERN; between [ and ], write it "
                                  "in quotes: \"pull,push:dev/**\"",
                                  key, json_string_value(grant));
    }
    return out != NULL ? out : json_null();
}

static json_t *text_of(json_t *value,
                       struct bytes (*rewrite)(struct bytes, char[USER_VALUE_TEXT_MAX]))
{
    char rewritten[USER_VALUE_TEXT_MAX];

    return json_is_string(value) ? json_of_text(rewrite(json_bytes(value), rewritten))
                                 : json_incref(value);
}

json_t *form_value_read(const struct form_kind *kind, const struct form_field *field, json_t *value)
{
    uint64_t number;
    bool is_true;

    if (field->read != NULL) {
        return field->read(value);
    }
    switch (field->type) {
    case FORM_TEXT:
        return kind->is_verbatim ? json_incref(value) : user_text_read(value);
    case FORM_TEXTS:
    case FORM_GRANTS:
        return field->keeps_one_text ? json_copy(value) : user_list_read(value);
    case FORM_NUMBER:
        return bytes_to_uint(json_bytes(value), &number) == OK && number <= INT64_MAX
                   ? json_integer((json_int_t)number)
                   : json_incref(value);
    case FORM_BOOL:
        return user_bool_parse(json_bytes(value), &is_true, NULL) == OK ? json_boolean(is_true)
                                                                        : json_incref(value);
    case FORM_DURATION:
    case FORM_NUMBER_OR_DURATION:
        return text_of(value, user_duration_rewrite);
    case FORM_SIZE:
        return text_of(value, user_size_rewrite);
    default:
        return json_incref(value);
    }
}

static json_t *read_value(struct translation *translation, const struct form_field *field,
                          json_t *value)
{
    json_t *out;

    if (field->fields != NULL) {
        return translate_objects(translation, field, value);
    }
    out = form_value_read(translation->kind, field, value);
    for (size_t i = 0; field->type == FORM_GRANTS && i < json_array_size(out); i++) {
        json_array_set_new(out, i, read_grant(translation, field->name, json_array_get(out, i)));
    }
    return out;
}

static json_t *read_object(struct translation *translation, const struct form_field *fields,
                           const json_t *object)
{
    json_t *out, *value;
    const char *key;

    if (!json_is_object(object)) {
        return json_deep_copy(object);
    }
    out = json_object();
    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        const struct form_field *field = form_field_find(fields, key);

        if (field == NULL) {
            json_object_set(out, key, value);
        } else if (json_object_get(out, form_api_name(field)) != NULL) {
            translation->error = fail(translation->why, ERROR_INVALID,
                                      "%s and %s mean the same: specify only %s", field->name,
                                      form_api_name(field), field->name);
        } else {
            json_object_set_new(out, form_api_name(field), read_value(translation, field, value));
        }
    }
    if (fields == form_gate_fields) {
        form_gate_read_periods(out);
    }
    return out;
}

enum error form_read(const struct form_kind *kind, const json_t *document, json_t **out,
                     struct reason *why)
{
    struct translation translation = {read_object, kind, OK, why};

    *out = read_object(&translation, kind->fields, document);
    if (translation.error != OK) {
        json_decref(*out);
        *out = NULL;
    } else if (bytes_equal_string(json_member_bytes(*out, "kind"), kind->noun)) {
        json_object_del(*out, "kind");
    }
    return translation.error;
}

/* --- writing ---------------------------------------------------------------------------------- */

static json_t *write_grant(json_t *grant)
{
    const json_t *actions = json_object_get(grant, "actions");
    const char *pattern = json_member_string(grant, "repositories");
    struct buffer text;
    json_t *out = NULL;

    buffer_init(&text, 4096);
    for (size_t i = 0; i < json_array_size(actions); i++) {
        buffer_print(&text, "%s" BYTES_FMT, i > 0 ? "," : "",
                     BYTES_ARG(json_bytes(json_array_get(actions, i))));
    }
    if (pattern != NULL && text.size > 0 && buffer_status(&text) == OK) {
        out = json_sprintf("%s:%s", buffer_string(&text), pattern);
    }
    buffer_release(&text);
    return out != NULL ? out : json_incref(grant);
}

/* In the largest unit that loses nothing. */
static json_t *write_size(json_t *value)
{
    static const struct {
        const char *name;
        uint64_t bytes;
    } units[] = {{"TiB", 1ull << 40}, {"TB", 1000000000000}, {"GiB", 1u << 30}, {"GB", 1000000000},
                 {"MiB", 1u << 20},   {"MB", 1000000},       {"KiB", 1024},     {"kB", 1000}};
    uint64_t size = json_integer_value(value) > 0 ? (uint64_t)json_integer_value(value) : 0;
    struct reason unused;

    if (json_is_string(value) &&
        byte_size_parse(json_bytes(value), INT64_MAX, &size, &unused) != OK) {
        size = 0;
    }
    for (size_t i = 0; size > 0 && i < sizeof units / sizeof units[0]; i++) {
        if (size % units[i].bytes == 0) {
            return json_sprintf("%llu%s", (unsigned long long)(size / units[i].bytes),
                                units[i].name);
        }
    }
    return json_incref(value);
}

static json_t *write_value(struct translation *translation, const struct form_field *field,
                           json_t *value)
{
    json_t *out;

    if (field->type == FORM_SIZE && !translation->kind->is_verbatim) {
        return write_size(value);
    }
    if (field->type != FORM_GRANTS) {
        return translate_objects(translation, field, value);
    }
    out = json_copy(value);
    for (size_t i = 0; i < json_array_size(out); i++) {
        json_array_set_new(out, i, write_grant(json_array_get(out, i)));
    }
    return out;
}

json_t *form_usual(const struct form_field *field)
{
    return field->usual != NULL ? json_loads(field->usual, JSON_DECODE_ANY, NULL) : NULL;
}

bool form_is_usual(const struct form_field *field, const json_t *object, const json_t *value)
{
    json_t *usual = form_usual(field);
    bool is = json_equal(usual, value) &&
              (field->unless == NULL || json_object_get(object, field->unless) == NULL);

    json_decref(usual);
    return is;
}

static json_t *write_object(struct translation *translation, const struct form_field *fields,
                            const json_t *object)
{
    json_t *out, *value;
    const char *key;

    if (!json_is_object(object)) {
        return json_deep_copy(object);
    }
    out = json_object();
    for (const struct form_field *field = fields; field->name != NULL; field++) {
        value = json_object_get(object, form_api_name(field));
        if (value == NULL || field->type == FORM_SHOWN ||
            (json_is_null(value) && !translation->kind->is_verbatim)) {
            continue;
        }
        value = write_value(translation, field, value);
        if (!form_is_usual(field, object, value)) {
            json_object_set(out, field->name, value);
        }
        json_decref(value);
    }
    /* What only a newer server knows. */
    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        if (form_field_find(fields, key) == NULL) {
            json_object_set(out, key, value);
        }
    }
    return out;
}

json_t *form_write(const struct form_kind *kind, const json_t *object)
{
    struct translation translation = {write_object, kind};

    return write_object(&translation, kind->fields, object);
}

json_t *form_describe(const struct form_field *fields)
{
    static const char *const types[FORM_SHOWN] = {
        [FORM_TEXT] = "text",       [FORM_TEXTS] = "texts",       [FORM_NUMBER] = "number",
        [FORM_BOOL] = "bool",       [FORM_DURATION] = "duration", [FORM_NUMBER_OR_DURATION] = "any",
        [FORM_SIZE] = "size",       [FORM_GRANTS] = "grants",     [FORM_OBJECT] = "object",
        [FORM_OBJECTS] = "objects", [FORM_NAMED] = "named",       [FORM_ANY] = "any"};
    json_t *out = json_array();

    for (const struct form_field *field = fields; field->name != NULL; field++) {
        if (field->type != FORM_SHOWN) {
            json_array_append_new(
                out,
                json_pack("{s:s, s:s, s:s, s:s, s:o*, s:s*, s:o*}", "name", field->name, "api",
                          form_api_name(field), "type", types[field->type], "about", field->about,
                          "default", form_usual(field), "words", field->words, "fields",
                          field->fields != NULL ? form_describe(field->fields) : NULL));
        }
    }
    return out;
}

/* --- sentences -------------------------------------------------------------------------------- */

/* The name of the field at any depth that has this one in the API; NULL: none. */
static const char *new_word(const struct form_field *fields, struct bytes word)
{
    const char *found = NULL;

    for (const struct form_field *field = fields; field->name != NULL && found == NULL; field++) {
        if (field->api != NULL && bytes_equal_string(word, field->api)) {
            /* In a sentence, "pipeline" is the noun, and not the key of its name. */
            found = field != form_pipeline_fields ? field->name : NULL;
        } else if (field->fields != NULL && field->fields != fields) {
            found = new_word(field->fields, word);
        }
    }
    return found;
}

const char *form_pipeline_spelling(const char *key)
{
    const char *name = new_word(form_pipeline_fields, bytes_of_string(key));

    return name != NULL ? name : key;
}
