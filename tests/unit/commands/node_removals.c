/* Every list of every kind of settings states what its absence means, and is treated so. */

#include "node/api/forms/form.h"
#include "node/api/removals.h"
#include "tests/lib/catalog_fixture.h"

/* A new setting that has the value in the field, and outer around it unless that is NULL. */
static json_t *setting_with(const struct form_field *outer, const struct form_field *field,
                            const char *value)
{
    json_t *object = json_pack("{s:o*}", form_api_name(field),
                               value != NULL ? json_loads(value, JSON_DECODE_ANY, NULL) : NULL);

    return outer != NULL ? json_pack("{s:o}", form_api_name(outer), object) : object;
}

/* expected NULL: the change is refused. */
static void check(const struct form_kind *kind, json_t *stored, json_t *wanted, const char *unset,
                  json_t *expected)
{
    struct reason why;

    assert_int_equal(removals_settle(kind, stored, wanted, bytes_of_string(unset), &why),
                     expected != NULL ? OK : ERROR_INVALID);
    assert_true(expected == NULL || json_equal(wanted, expected));
    json_decref(wanted);
    json_decref(expected);
}

static void check_field(const struct form_kind *kind, const struct form_field *outer,
                        const struct form_field *field)
{
#define WITH(value) setting_with(outer, field, value)
    json_t *stored = WITH("[\"a\", \"b\"]"), *none = WITH("[]");
    bool is_all = field->absent == FORM_ABSENT_ALL;

    check(kind, stored, WITH("[\"b\"]"), "", WITH("[\"b\"]"));
    check(kind, stored, WITH("[]"), "other", is_all ? NULL : WITH("[]"));
    check(kind, stored, WITH("null"), "", is_all ? NULL : json_incref(stored));
    check(kind, stored, json_object(), "", is_all ? NULL : json_incref(stored));
    check(kind, stored, WITH(NULL), form_api_name(field), WITH(NULL));
    check(kind, none, WITH("[]"), "", WITH("[]"));
    check(kind, NULL, WITH("[]"), "", WITH("[]"));
    json_decref(stored);
    json_decref(none);
#undef WITH
}

static void check_fields(const struct form_kind *kind, const struct form_field *outer)
{
    for (const struct form_field *field = outer != NULL ? outer->fields : kind->fields;
         field->name != NULL; field++) {
        bool is_list = field->type == FORM_TEXTS || field->type == FORM_GRANTS ||
                       field->type == FORM_OBJECTS || field->type == FORM_NAMED ||
                       field->type == FORM_ANY;

        if (field->type == FORM_OBJECT) {
            assert_null(outer);
            check_fields(kind, field);
        } else if (field->absent == FORM_ABSENT_ALL || field->absent == FORM_ABSENT_KEPT) {
            check_field(kind, outer, field);
        } else if (is_list && field->absent == FORM_ABSENT_UNSTATED) {
            fail_msg("%s.%s: state what it means to leave it out", kind->noun, field->name);
        }
    }
}

static void test_removals__no_list_is_forgotten(void **)
{
    FORM_KIND_FOR_EACH (kind) {
        if (!kind->is_verbatim) {
            check_fields(kind, NULL);
        }
    }
}

static void test_removals__a_stored_default_may_be_omitted_but_not_emptied(void **)
{
    const struct form_kind *kind = form_kind_find("scanner");
    json_t *stored = json_pack("{s:[s]}", "repositories", "**");

    check(kind, stored, json_object(), "", json_object());
    check(kind, stored, json_pack("{s:[]}", "repositories"), "", NULL);
    check(kind, stored, json_pack("{s:[]}", "repositories"), "key,repositories",
          json_pack("{s:[]}", "repositories"));
    json_decref(stored);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_removals__no_list_is_forgotten),
        cmocka_unit_test(test_removals__a_stored_default_may_be_omitted_but_not_emptied),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
