/* Retention rules: what is taken, and which one decides about a tag. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/keep_fixture.h"

#include <stdio.h>

static void begin(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_6);
}

/* The name of the rule that decides; "": none. */
static const char *rule_of(struct catalog_fixture *fixture, const char *repository, const char *tag)
{
    static char name[RETENTION_RULE_NAME_MAX + 1];
    static struct retention_scope scope;
    const struct retention_rule *rule;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    keep_scope_read(&txn, text_of(repository), NULL, &scope);
    rule = keep_scope_rule(&scope, text_of(tag), &(struct digest){});
    snprintf(name, sizeof name, BYTES_FMT,
             BYTES_ARG(rule != NULL ? rule->name : BYTES_LITERAL("")));
    catalog_read_end(&txn);
    return name;
}

static void test_rules__the_most_specific_one_decides(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture);
    assert_string_equal(rule_of(&fixture, "dev/web", "1.0"), "");
    put_rule(&fixture, "all", "**", "*", (struct retention_rule){.newest = 10});
    put_rule(&fixture, "dev", "dev/**", "*", (struct retention_rule){.newest = 5});
    put_rule(&fixture, "pulls", "dev/**", "pr-*", (struct retention_rule){.newest = 1});
    put_rule(&fixture, "web", "dev/web", "release-*", (struct retention_rule){.keeps_all = true});
    assert_string_equal(rule_of(&fixture, "test/web", "1.0"), "all");
    assert_string_equal(rule_of(&fixture, "dev/api", "1.0"), "dev");
    assert_string_equal(rule_of(&fixture, "dev/api", "pr-1"), "pulls");
    assert_string_equal(rule_of(&fixture, "dev/web", "pr-1"), "pulls");
    assert_string_equal(rule_of(&fixture, "dev/web", "release-1"), "web");
    fixture_end(&fixture);
}

/* Both patterns have seven characters, and the wider rule has the first name. */
static void test_rules__asterisks_do_not_make_a_pattern_specific(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture);
    fixture_set_level(&fixture, LEVEL_12);
    put_rule(&fixture, "few", "shop/**", "*", (struct retention_rule){.newest = 1});
    put_rule(&fixture, "ui", "shop/ui", "*", (struct retention_rule){.keeps_all = true});
    put_rule(&fixture, "many", "shop/db", "*", (struct retention_rule){.newest = 50});
    assert_string_equal(rule_of(&fixture, "shop/ui", "1.0"), "ui");
    assert_string_equal(rule_of(&fixture, "shop/db", "1.0"), "many");
    assert_string_equal(rule_of(&fixture, "shop/api", "1.0"), "few");
    put_rule(&fixture, "releases", "**", "v*", (struct retention_rule){.keeps_all = true});
    assert_string_equal(rule_of(&fixture, "shop/db", "v1"), "releases");
    fixture_end(&fixture);
}

/* Set the write rule of a stage, as pipeline.put does. */
static void apply_stage(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    const struct bytes pattern = text_of("prod/**"), stage = text_of("prod");
    const enum write_mode mode = WRITE_PROMOTION_ONLY;

    (void)unpack_uint(body);
    catalog_set_rules(context->txn, text_of("shop"), &pattern, &stage, &mode, 1);
}

#define KIND_STAGE ((enum command_kind)903)
static const struct command_row stage_rows[] = {{KIND_STAGE, "test.stage", apply_stage, 0, NULL}};

static void test_rules__reach_a_stage_only_by_its_name(void **)
{
    const struct retention_rule keep = {.newest = 1};
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;

    fixture_init(&fixture);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, stage_rows, 1);
    fixture_open(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    id = fixture_id(&fixture);
    command_begin(&command, KIND_STAGE, &id, text_of("ann"));
    pack_uint(&command, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    put_rule(&fixture, "all", "**", "*", keep);
    assert_string_equal(rule_of(&fixture, "prod/web", "1.0"), "");
    assert_int_equal(put_rule_of(&fixture, "stage", "**", "*", "prod", &keep), OK);
    assert_string_equal(rule_of(&fixture, "prod/web", "1.0"), "stage");
    assert_string_equal(rule_of(&fixture, "dev/web", "1.0"), "all");
    fixture_end(&fixture);
}

static void test_rules__that_would_remove_everything_are_refused(void **)
{
    const struct retention_rule nothing = {.newest = 0}, many = {.newest = KEEP_COUNT_MAX + 1};
    const struct retention_rule good = {.newest = 1};
    struct catalog_fixture fixture;

    begin(&fixture);
    assert_int_equal(put_rule_of(&fixture, "a", "**", "*", NULL, &nothing), ERROR_INVALID);
    assert_non_null(strstr(fixture.result.why.text, "would remove everything"));
    assert_int_equal(put_rule_of(&fixture, "a", "**", "*", NULL, &many), ERROR_INVALID);
    assert_int_equal(put_rule_of(&fixture, "A b", "**", "*", NULL, &good), ERROR_INVALID);
    assert_int_equal(put_rule_of(&fixture, "a", NULL, "*", NULL, &good), ERROR_INVALID);
    assert_int_equal(put_rule_of(&fixture, "a", "**", "", NULL, &good), ERROR_INVALID);
    assert_string_equal(rule_of(&fixture, "dev/web", "1.0"), "");
    fixture_end(&fixture);
}

static void test_rules__are_removed_by_name(void **)
{
    struct catalog_fixture fixture;
    enum error expected[] = {OK, ERROR_NOT_FOUND};

    begin(&fixture);
    put_rule(&fixture, "dev", "dev/**", "*", (struct retention_rule){.newest = 5});
    for (size_t i = 0; i < 2; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        command_retention_rule_delete(&command, &id, text_of("ann"), text_of("dev"));
        assert_int_equal(fixture_apply(&fixture, &command), expected[i]);
    }
    assert_string_equal(rule_of(&fixture, "dev/web", "1.0"), "");
    fixture_end(&fixture);
}

static void test_rules__wait_for_all_members(void **)
{
    const struct retention_rule keep = {.newest = 1};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_5);
    assert_int_equal(put_rule_of(&fixture, "a", "**", "*", NULL, &keep), ERROR_UNSUPPORTED);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rules__the_most_specific_one_decides),
        cmocka_unit_test(test_rules__asterisks_do_not_make_a_pattern_specific),
        cmocka_unit_test(test_rules__reach_a_stage_only_by_its_name),
        cmocka_unit_test(test_rules__that_would_remove_everything_are_refused),
        cmocka_unit_test(test_rules__are_removed_by_name),
        cmocka_unit_test(test_rules__wait_for_all_members),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
