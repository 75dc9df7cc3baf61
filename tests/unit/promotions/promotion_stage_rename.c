/* What follows a stage's repositories when a new document gives the stage another name. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/changes/policy_warnings.h"
#include "promotion/holds/holds.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/revisions.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

#include <stdio.h>

#define WEB "dev/shop/web"
#define STAGE(name, repos)                                                                         \
    ",{\"name\":\"" name "\",\"repos\":\"" repos "\",\"write\":\"promotion-only\",\"from\":"       \
    "\"dev\"}"
#define STAGES(more)                                                                               \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"}" more "]}"
#define FIRST   STAGES(STAGE("prod", "prod/shop/*") STAGE("us", "us/shop/*"))
#define RENAMED STAGES(STAGE("eu", "prod/shop/*") STAGE("us", "us/shop/*"))
#define SWAPPED STAGES(STAGE("us", "prod/shop/*") STAGE("prod", "us/shop/*"))
#define SPLIT                                                                                      \
    STAGES(STAGE("eu", "prod/shop/a*") STAGE("asia", "prod/shop/w*") STAGE("us", "us/shop/*"))
#define REMOVED STAGES(STAGE("us", "us/shop/*"))

static void request(struct catalog_fixture *fixture, const char *name, const char *stage)
{
    (void)fixture_image(fixture, WEB, name, name);
    assert_int_equal(shop_create(fixture, name, stage, WEB, name).status, OK);
}

/* prod gets the revisions A and B, and us gets C. */
static void begin(struct catalog_fixture *fixture, unsigned level)
{
    static const char *const names[] = {"A", "B", "C"};

    shop_open_at(fixture, level);
    assert_int_equal(shop_pipeline(fixture, "shop", FIRST), OK);
    for (size_t i = 0; i < 3; i++) {
        request(fixture, names[i], i < 2 ? "prod" : "us");
        assert_int_equal(shop_commit(fixture, names[i]).status, OK);
    }
}

static uint64_t revision_of(struct catalog_fixture *fixture, const char *stage)
{
    struct catalog_txn txn;
    uint64_t revision;

    catalog_read(fixture->catalog, &txn);
    revision = promotion_stage_revision(&txn, text_of("shop"), text_of(stage));
    assert_int_equal(promotion_revision_before(&txn, text_of("shop"), text_of(stage), UINT64_MAX),
                     revision);
    catalog_read_end(&txn);
    return revision;
}

/* words is NULL if there must be no warning. */
static void expect_warning(struct catalog_fixture *fixture, const char *document, const char *words)
{
    struct catalog_txn txn;
    json_t *warnings;
    char *text;

    catalog_read(fixture->catalog, &txn);
    warnings = policy_warnings_of_document(&txn, text_of("shop"), text_of(document));
    catalog_read_end(&txn);
    text = json_dumps(warnings, 0);
    if (words == NULL ? text != NULL : text == NULL || strstr(text, words) == NULL) {
        fail_msg("%s: %s", document, text != NULL ? text : "no warning");
    }
    free(text);
    json_decref(warnings);
}

/* The cut of history finds a revision by its promotion, whose stage has the name of that time. */
static void expect_neighbors(struct catalog_fixture *fixture)
{
    struct promotion a = shop_load(fixture, "A"), b = shop_load(fixture, "B");
    struct catalog_txn txn;
    struct bytes next;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(revisions_find_next(&txn, &a, &next), OK);
    assert_true(bytes_equal(next, b.id));
    assert_true(!revisions_end_with(&txn, &a) && revisions_end_with(&txn, &b));
    catalog_read_end(&txn);
    promotion_destroy(&a);
    promotion_destroy(&b);
}

static void test_stage_rename__revisions_follow_the_repositories(void **)
{
    static const struct {
        const char *first, *second; /* Documents; the first may be NULL. */
        const char *warning;        /* The warning that the second document causes. */
        uint64_t prod, eu, us;
        unsigned level;
    } rows[] = {
        {NULL, RENAMED, "renamed to eu", 0, 2, 1},
        {NULL, RENAMED, "export its report first", 2, 0, 1, LEVEL_8},
        {NULL, SWAPPED, "renamed to us", 1, 0, 2},
        {RENAMED, FIRST, "renamed to prod", 2, 0, 1},
        {NULL, STAGES(STAGE("eu", "prod/shop/*") STAGE("prod", "new/shop/*")), "of stage us", 0, 2,
         1},
        {NULL, STAGES(STAGE("eu", "prod/*/web") STAGE("us", "us/shop/*")), "renamed to eu", 0, 2,
         1},
        {NULL, STAGES(STAGE("prod", "new/shop/*") STAGE("us", "us/shop/*")), NULL, 2, 0, 1},
        {NULL, SPLIT, "takes over the revisions of stage prod", 2, 0, 1},
        {REMOVED, FIRST, NULL, 2, 0, 1},
        {REMOVED, STAGES(STAGE("prod", "us/shop/*")), "are replaced by those of stage us", 1, 0, 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_fixture fixture;

        begin(&fixture, rows[i].level);
        if (rows[i].first != NULL) {
            assert_int_equal(shop_pipeline(&fixture, "shop", rows[i].first), OK);
        }
        expect_warning(&fixture, rows[i].second, rows[i].warning);
        assert_int_equal(shop_pipeline(&fixture, "shop", rows[i].second), OK);
        if (revision_of(&fixture, "prod") != rows[i].prod ||
            revision_of(&fixture, "eu") != rows[i].eu ||
            revision_of(&fixture, "us") != rows[i].us) {
            fail_msg("row %zu has other revisions", i);
        }
        expect_neighbors(&fixture);
        fixture_release(&fixture);
    }
}

static void freeze(struct catalog_fixture *fixture, const char *pipeline)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_hold_put(&command, &id, text_of("admin"),
                     &(struct hold){.id = shop_id("F", memory),
                                    .kind = HOLD_FREEZE,
                                    .pipeline = text_of(pipeline),
                                    .stage = text_of("prod"),
                                    .reason = text_of("holidays")});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_stage_rename__a_freeze_never_ends_silently(void **)
{
    static const struct {
        const char *pipeline; /* The pipeline for which prod is frozen. */
        const char *document;
        enum error error;
        const char *frozen; /* The stage that refuses a promotion afterwards. */
    } rows[] = {
        {"shop", RENAMED, OK, "eu"},
        {"shop", SWAPPED, OK, "us"},
        {"shop", SPLIT, ERROR_CONFLICT, "prod"},
        {"", RENAMED, ERROR_CONFLICT, "prod"},
        {"", STAGES(STAGE("prod", "prod/shop/*") STAGE("eu", "us/shop/*")), OK, "prod"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_fixture fixture;

        begin(&fixture, SHOP_LEVEL_OWN);
        freeze(&fixture, rows[i].pipeline);
        expect_warning(&fixture, REMOVED, "has an active freeze");
        assert_int_equal(shop_pipeline(&fixture, "shop", rows[i].document), rows[i].error);
        request(&fixture, "D", rows[i].frozen);
        assert_string_equal(shop_commit(&fixture, "D").code, "FROZEN");
        fixture_release(&fixture);
    }
}

static void test_stage_rename__an_open_promotion_keeps_its_repositories(void **)
{
    struct catalog_fixture fixture;
    struct digest digest;

    begin(&fixture, SHOP_LEVEL_OWN);
    request(&fixture, "D", "prod");
    assert_int_equal(shop_pipeline(&fixture, "shop", SWAPPED), OK);
    assert_string_equal(shop_commit(&fixture, "D").code, "POLICY_CHANGED");
    assert_int_equal(shop_commit(&fixture, "D").status, OK);
    assert_int_equal(shop_tag(&fixture, "prod/shop/web", "D", &digest), OK);
    assert_int_equal(revision_of(&fixture, "us"), 3);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stage_rename__revisions_follow_the_repositories),
        cmocka_unit_test(test_stage_rename__a_freeze_never_ends_silently),
        cmocka_unit_test(test_stage_rename__an_open_promotion_keeps_its_repositories),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
