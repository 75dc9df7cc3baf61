/* The form of files: its tables agree with the parsers, and its translation loses nothing. */

#include "base/json.h"
#include "base/text/field_name.h"
#include "node/api/config/kinds.h"
#include "node/api/forms/form.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "tests/lib/catalog_fixture.h"

#include <ctype.h>
#include <string.h>

static void test_forms__every_kind_of_settings_has_one(void **state)
{
    size_t n = 0;

    (void)state;
    FORM_KIND_FOR_EACH (kind) {
        assert_true(n < setting_kinds_n);
        assert_string_equal(kind->list, setting_kinds[n].name);
        assert_string_equal(form_api_name(kind->fields), setting_kinds[n].key);
        n++;
    }
    assert_int_equal(n, setting_kinds_n);
}

static void test_forms__gates_have_the_fields_of_their_parsers(void **state)
{
    const char *const *members;

    (void)state;
    for (size_t i = 0; gate_type_at(i, &members) != NULL; i++) {
        for (; *members != NULL; members++) {
            if (form_field_find(form_gate_fields, *members) == NULL) {
                fail_msg("form_gate_fields lacks %s", *members);
            }
        }
    }
    for (const struct form_field *field = form_gate_fields; field->name != NULL; field++) {
        bool is_used = false;
        const char *type;

        for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
            is_used = is_used || form_gate_has(type, field);
        }
        if (!is_used) {
            fail_msg("no gate has %s", field->name);
        }
    }
}

/* An object with every field, in the new words or in those of the API. The user's data in it looks
 * like fields. */
static json_t *every_field(const struct form_field *fields, bool is_new, int depth)
{
    json_t *object = json_object();

    for (const struct form_field *field = fields; field->name != NULL; field++) {
        json_t *value = field->fields != NULL && depth > 0
                            ? every_field(field->fields, is_new, depth - 1)
                            : json_object();

        for (const char *c = field->name; *c != '\0'; c++) {
            assert_false(isupper((unsigned char)*c));
        }
        if (field->type == FORM_OBJECTS) {
            value = json_pack("[o]", value);
        } else if (field->type == FORM_NAMED) {
            value = json_pack("{s:o}", "not_after", value);
        } else if (field->type != FORM_OBJECT) {
            json_object_update_new(value, json_pack("{s:i, s:i}", "max_age", 1, "maxAge", 2));
        }
        json_object_set_new(object, is_new ? field->name : form_api_name(field), value);
    }
    return object;
}

static void test_forms__both_spellings_are_one_pipeline(void **state)
{
    const struct form_kind *kind = form_kind_find("pipeline");
    json_t *documents[] = {every_field(kind->fields, false, 5), every_field(kind->fields, true, 5)};
    json_t *written = form_write(kind, documents[0]), *read;
    struct reason why;

    (void)state;
    assert_true(json_equal(written, documents[1]));
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(form_read(kind, documents[i], &read, &why), OK);
        assert_true(json_equal(read, documents[0]));
        json_decref(read);
    }
    json_object_set_new(written, "pipeline", json_string("twice"));
    assert_int_equal(form_read(kind, written, &read, &why), ERROR_INVALID);
    json_decref(written);
    json_decref(documents[0]);
    json_decref(documents[1]);
}

static void test_forms__sentences_get_the_new_words(void **state)
{
    const struct bytes document =
        BYTES_LITERAL("{\"pipeline\":\"shop\",\"stages\":[{\"name\":\"repos\"},{\"name\":\"b\"}]}");
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    struct pipeline *pipeline;
    struct reason why;

    (void)state;
    assert_int_equal(pipeline_parse(document, BYTES_NONE, &pipeline, &why), ERROR_INVALID);
    assert_string_equal(why.text, "stage repos: repositories is missing");
    field_spelling_use(previous);
    assert_int_equal(pipeline_parse(document, BYTES_NONE, &pipeline, &why), ERROR_INVALID);
    assert_string_equal(why.text, "stage repos: repos is missing");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms__every_kind_of_settings_has_one),
        cmocka_unit_test(test_forms__gates_have_the_fields_of_their_parsers),
        cmocka_unit_test(test_forms__both_spellings_are_one_pipeline),
        cmocka_unit_test(test_forms__sentences_get_the_new_words),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
