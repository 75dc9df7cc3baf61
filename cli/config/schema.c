#include "cli/config/schema.h"

#include "node/api/forms/form.h"
#include "promotion/gates/gate_kinds.h"

#include <string.h>

#define DURATION "^(0|([0-9]+(y|w|d|h|m|s|ms))+)$"

static json_t *object_schema(const struct form_field *fields, const char *gate_type);

static json_t *words_of(const char *words)
{
    json_t *list = json_array();

    while (*words != '\0') {
        size_t size = strcspn(words, " ");

        json_array_append_new(list, json_stringn(words, size));
        words += size + (words[size] == ' ');
    }
    return list;
}

static json_t *items_schema(const struct form_field *field)
{
    return field->fields == form_gate_fields ? json_pack("{s:s}", "$ref", "#/definitions/gate")
                                             : object_schema(field->fields, NULL);
}

static json_t *type_schema(const struct form_field *field)
{
    switch (field->type) {
    case FORM_TEXT: /* An editor takes the name 007 for a number. */
        return json_pack("{s:[sss]}", "type", "string", "number", "boolean");
    case FORM_TEXTS:
        return json_pack("{s:[ssss], s:{s:[sss]}}", "type", "array", "string", "number", "boolean",
                         "items", "type", "string", "number", "boolean");
    case FORM_NUMBER:
        return json_pack("{s:s}", "type", "integer");
    case FORM_BOOL:
        return json_pack("{s:[bbss]}", "enum", true, false, "yes", "no");
    case FORM_DURATION:
        return json_pack("{s:[ss], s:s, s:i}", "type", "string", "integer", "pattern", DURATION,
                         "maximum", 0);
    case FORM_SIZE:
        return json_pack("{s:[ss]}", "type", "string", "integer");
    case FORM_GRANTS:
        return json_pack("{s:[ss], s:{s:s, s:s}}", "type", "array", "string", "items", "type",
                         "string", "pattern", "^[^:]+:.");
    case FORM_OBJECT:
        return items_schema(field);
    case FORM_OBJECTS:
        return json_pack("{s:s, s:o}", "type", "array", "items", items_schema(field));
    case FORM_NAMED:
        return json_pack("{s:s, s:o}", "type", "object", "additionalProperties",
                         items_schema(field));
    case FORM_NUMBER_OR_DURATION:
    case FORM_ANY:
    case FORM_SHOWN:
        break;
    }
    return json_object();
}

static json_t *field_schema(const struct form_field *field)
{
    json_t *schema = type_schema(field);

    if (field->words != NULL && field->type == FORM_TEXT) {
        json_object_set_new(schema, "enum", words_of(field->words));
    } else if (field->words != NULL) {
        schema = json_pack("{s:[o, {s:o}]}", "anyOf", schema, "enum", words_of(field->words));
    }
    json_object_set_new(schema, "description", json_string(field->about));
    if (field->usual != NULL) {
        json_object_set_new(schema, "default", json_loads(field->usual, JSON_DECODE_ANY, NULL));
    }
    return schema;
}

/* gate_type: NULL unless the fields are those of gates. */
static json_t *object_schema(const struct form_field *fields, const char *gate_type)
{
    json_t *properties = json_object();

    for (const struct form_field *field = fields; field->name != NULL; field++) {
        if (field->type != FORM_SHOWN && form_gate_has(gate_type, field)) {
            json_object_set_new(properties, field->name, field_schema(field));
        }
    }
    return json_pack("{s:s, s:o, s:b}", "type", "object", "properties", properties,
                     "additionalProperties", 0);
}

/* An object whose member `key` decides what else it has. Editors complete "if" better than
 * "oneOf", and report only the mistakes of the case that applies. */
static json_t *choice_schema(const char *key)
{
    return json_pack("{s:s, s:[s], s:{s:{s:[]}}, s:[]}", "type", "object", "required", key,
                     "properties", key, "enum", "allOf");
}

static void add_case(json_t *choice, const char *key, const char *value, json_t *schema_taken)
{
    json_t *values = json_object_get(json_object_get(choice, "properties"), key);

    json_array_append_new(json_object_get(values, "enum"), json_string(value));
    json_array_append_new(json_object_get(choice, "allOf"),
                          json_pack("{s:{s:[s], s:{s:{s:s}}}, s:o}", "if", "required", key,
                                    "properties", key, "const", value, "then", schema_taken));
}

static json_t *gate_schema(void)
{
    json_t *choice = choice_schema("type");
    const char *const *members;
    const char *type;

    json_array_append_new(json_object_get(choice, "required"), json_string("id"));
    for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
        add_case(choice, "type", type, object_schema(form_gate_fields, type));
    }
    return choice;
}

json_t *config_schema(void)
{
    json_t *choice = choice_schema("kind");
    json_t *whole = json_pack("{s:s, s:s}", "$schema", "http://json-schema.org/draft-07/schema#",
                              "title", "Settings of Caisson");

    FORM_KIND_FOR_EACH (kind) {
        json_t *schema;

        if (form_kind_find(kind->noun) != kind) {
            continue;
        }
        schema = object_schema(kind->fields, NULL);
        json_object_set_new(json_object_get(schema, "properties"), "kind",
                            json_pack("{s:s}", "description", kind->about));
        if (!kind->may_lack_name && kind->always == NULL) {
            json_object_set_new(schema, "required", json_pack("[s]", "name"));
        }
        add_case(choice, "kind", kind->noun, schema);
    }
    json_object_update_new(whole, choice);
    json_object_set_new(whole, "definitions", json_pack("{s:o}", "gate", gate_schema()));
    return whole;
}
