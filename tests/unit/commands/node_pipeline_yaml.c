/* The text of a pipeline keeps every key that the tables of fields have. */

#include "base/json.h"
#include "node/api/forms/form.h"
#include "node/api/forms/pipeline_yaml.h"
#include "promotion/gates/gate_kinds.h"
#include "tests/lib/test.h"

#include <string.h>

static json_t *object_with_all(const struct form_field *fields, const char *gate_type);

/* A gate of each type. */
static json_t *all_gates(void)
{
    json_t *gates = json_array();
    const char *const *members;
    const char *type;

    for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
        json_array_append_new(gates, object_with_all(form_gate_fields, type));
    }
    return gates;
}

/* Its texts are numbers or booleans to YAML, unless they are quoted. */
static json_t *value_for(const struct form_field *field, const char *gate_type)
{
    switch (field->type) {
    case FORM_TEXTS:
        return json_pack("[s, s]", "007", "no");
    case FORM_NUMBER:
    case FORM_SIZE:
        return json_integer(7);
    case FORM_BOOL:
        return json_false();
    case FORM_DURATION:
    case FORM_NUMBER_OR_DURATION:
        return json_string("90m");
    case FORM_OBJECT:
        return object_with_all(field->fields, NULL);
    case FORM_NAMED:
        return json_pack("{s:o}", "true", object_with_all(field->fields, NULL));
    case FORM_ANY:
        return field->is_typed ? json_pack("[f, s]", 0.5, "1") : json_pack("[s]", "1.10");
    case FORM_OBJECTS:
        if (field->fields != form_gate_fields) {
            return json_pack("[o]", object_with_all(field->fields, NULL));
        }
        return gate_type == NULL ? all_gates()
                                 : json_pack("[o]", object_with_all(form_gate_fields, "soak"));
    default:
        return json_string("1.10");
    }
}

static json_t *object_with_all(const struct form_field *fields, const char *gate_type)
{
    json_t *object = json_object();

    for (const struct form_field *field = fields; field->name != NULL; field++) {
        if (form_gate_has(gate_type, field) && strcmp(field->name, "trusted_root_file") != 0) {
            json_object_set_new(object, form_api_name(field), value_for(field, gate_type));
        }
    }
    if (gate_type != NULL) {
        json_object_set_new(object, "type", json_string(gate_type));
    }
    return object;
}

static void test_pipeline_yaml__keeps_every_key(void **)
{
    json_t *document = object_with_all(form_pipeline_fields, NULL), *back;
    json_t *text = pipeline_yaml_write(json_member_bytes(document, "pipeline"), document,
                                       json_member_bytes(document, "owner"));
    struct reason why = {""};

    if (pipeline_yaml_read(json_bytes(text), &back, &why) != OK || !json_equal(document, back)) {
        fail_msg("this reads differently:\n%s(%s)", json_string_value(text), why.text);
    }
    json_decref(back);
    json_decref(text);
    json_decref(document);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pipeline_yaml__keeps_every_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
