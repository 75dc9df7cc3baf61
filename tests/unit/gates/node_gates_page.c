/* The page of gates has a section for each type, with an example and all its settings as files
 * spell them. tests/cluster/gates/test_gate_examples.py checks the examples. */

#include "base/bytes.h"
#include "node/api/forms/form.h"
#include "promotion/gates/gate_kind.h"
#include "tests/lib/manual.h"

#define PAGE "docs/reference/gates.md"

static const struct gate_kind *const kinds[] = {
#define X(name) &gate_kind_##name,
    GATE_KIND_LIST(X)
#undef X
};

static bool is_among(const char *const *members, const struct form_field *field)
{
    for (; *members != NULL; members++) {
        if (strcmp(*members, field->api != NULL ? field->api : field->name) == 0) {
            return true;
        }
    }
    return false;
}

/* As code in the text, or as a key in an example. */
static void expect_setting(struct bytes section, const char *type, const char *name)
{
    char key[80];

    snprintf(key, sizeof key, "%s:", name);
    if (!manual_names(section, name) && !manual_has(section, key)) {
        fail_msg(PAGE ": the section %s lacks the setting %s", type, name);
    }
}

/* The gates about evidence share a table of settings. */
static bool is_shared(const struct buffer *page, const struct gate_kind *kind, const char *name)
{
    char row[80];

    snprintf(row, sizeof row, "\n| `%s` |", name);
    return kind->is_about_evidence && manual_has(manual_section(page, "\n## Evidence\n"), row);
}

static void expect_section(const struct buffer *page, const struct gate_kind *kind)
{
    char heading[80], example[80];
    struct bytes section;

    snprintf(heading, sizeof heading, "\n## %s\n", kind->name);
    snprintf(example, sizeof example, "type: %s", kind->name);
    if (strstr(buffer_string(page), heading) == NULL) {
        fail_msg(PAGE ": the type %s has no section", kind->name);
    }
    section = manual_section(page, heading);
    if (!manual_has(section, example)) {
        fail_msg(PAGE ": the section %s has no example", kind->name);
    }
    for (const struct form_field *field = form_gate_fields; field->name != NULL; field++) {
        const struct form_field *inner = field->fields != form_gate_fields ? field->fields : NULL;

        if (!is_among(kind->members, field) || is_shared(page, kind, field->name)) {
            continue;
        }
        expect_setting(section, kind->name, field->name);
        for (; inner != NULL && inner->name != NULL; inner++) {
            expect_setting(section, kind->name, inner->name);
        }
    }
}

static void test_gates_page__has_a_section_for_each_type(void **)
{
    struct buffer page;

    manual_read(PAGE, &page);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        expect_section(&page, kinds[i]);
    }
    buffer_release(&page);
}

static void test_gates_page__lists_those_that_syncs_skip(void **)
{
    struct buffer page;
    struct bytes skipped;

    manual_read(PAGE, &page);
    skipped = manual_section(&page, "\nA [sync](");
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (manual_names(skipped, kinds[i]->name) != kinds[i]->is_about_newness) {
            fail_msg(PAGE ": wrong about whether syncs skip %s", kinds[i]->name);
        }
    }
    buffer_release(&page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gates_page__has_a_section_for_each_type),
        cmocka_unit_test(test_gates_page__lists_those_that_syncs_skip),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
