/* What stays although a retention rule wants it gone. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/retention/protection.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "tests/lib/nested_fixture.h"
#include "tests/lib/release_story.h"
#include "tests/lib/retention_fixture.h"

#include <stdio.h>

#define NEW_WEB "dev/shop/site"

static void test_protection__what_runs(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest runs = push(fixture, "runs");

    push(fixture, "stopped");
    keep_one(fixture);
    lease(fixture, &runs, fixture->time_ms + DAY_MS);
    assert_int_equal(retention_run(fixture), 1);
    assert_true(has_tag(fixture, WEB, "runs"));
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(retention_run(fixture), 1);
}

/* With the tag "all"; returns its platform. */
static struct digest push_index(struct catalog_fixture *fixture)
{
    struct digest platform = fixture_image(fixture, WEB, "platform", NULL);
    struct reference child = {
        REFERENCE_MANIFEST, platform, strlen("platform"), false, "linux/amd64", 0, false};
    struct manifest_put put = fixture_put_of(WEB, "index");
    struct bytes tag = text_of("all");

    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return platform;
}

/* Nodes know an image by the manifest of their platform. */
static void test_protection__an_index_of_which_a_platform_runs(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest platform = push_index(fixture);

    keep_one(fixture);
    lease(fixture, &platform, 0);
    assert_int_equal(retention_run(fixture), 0);
    assert_true(has_tag(fixture, WEB, "all"));
}

/* And the other way round: a lease on the index keeps the tags of its platforms. */
static void test_protection__a_platform_of_which_the_index_runs(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest index;

    push_index(fixture);
    fixture_image(fixture, WEB, "platform", "all-amd64");
    push(fixture, "other");
    keep_one(fixture);
    assert_int_equal(fixture_tag(fixture, WEB, "all", &index), OK);
    lease(fixture, &index, fixture->time_ms + DAY_MS);
    assert_int_equal(retention_run(fixture), 1);
    assert_false(has_tag(fixture, WEB, "other"));
    assert_true(has_tag(fixture, WEB, "all-amd64"));
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(retention_run(fixture), 2);
}

static void test_protection__what_a_later_stage_has(void **state)
{
    struct catalog_fixture *fixture = *state;

    push(fixture, "promoted");
    assert_int_equal(shop_create(fixture, "A", "test", WEB, "promoted").status, OK);
    push(fixture, "waits");
    assert_int_equal(shop_create(fixture, "B", "test", WEB, "waits").status, OK);
    push(fixture, "neither");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 1);
    assert_true(has_tag(fixture, WEB, "promoted"));
    assert_true(has_tag(fixture, WEB, "waits")); /* Its promotion is open. */
    assert_true(has_tag(fixture, "test/shop/web", "promoted"));
}

/* The stage has it by a name that the repository's new one does not lead to. */
static void test_protection__what_a_later_stage_has_since_an_earlier_name(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command;
    struct command_id id;

    push(fixture, "promoted");
    assert_int_equal(shop_create(fixture, "A", "test", WEB, "promoted").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    keep_one(fixture);
    command = fixture_command();
    id = fixture_id(fixture);
    command_repository_rename(&command, &id, text_of("admin"), text_of(WEB), text_of(NEW_WEB), 0,
                              NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(retention_run(fixture), 0);
    assert_true(has_tag(fixture, NEW_WEB, "promoted"));
}

#define KEEPS_TWO                                                                                  \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"tags\":{\"keepRevisions\":2}}]}"

static void test_protection__what_a_stage_can_be_rolled_back_to(void **state)
{
    static const char *const tags[] = {"1.0", "1.1", "1.2", "1.3"};
    static const char *const others[] = {"2.0", "2.1"};
    const struct retention_rule keep = {.newest = 1};
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", KEEPS_TWO), OK);
    for (size_t i = 0; i < 4; i++) {
        push(fixture, tags[i]);
        assert_int_equal(shop_create(fixture, tags[i], "prod", WEB, tags[i]).status, OK);
        assert_int_equal(shop_commit(fixture, tags[i]).status, OK);
    }
    /* Promotions to other repositories of the stage do not count. */
    for (size_t i = 0; i < 2; i++) {
        fixture->time_ms += HOUR_MS;
        fixture_image(fixture, "dev/shop/api", others[i], others[i]);
        assert_int_equal(shop_create(fixture, others[i], "prod", "dev/shop/api", others[i]).status,
                         OK);
        assert_int_equal(shop_commit(fixture, others[i]).status, OK);
    }
    put_rule(fixture, "all", "**", "*", keep);
    assert_int_equal(retention_run(fixture), 0); /* It does not name the stage. */
    assert_int_equal(put_rule_of(fixture, "stage", "prod/**", "*", "prod", &keep), OK);
    assert_int_equal(retention_run(fixture), 1);
    assert_false(has_tag(fixture, "prod/shop/web", "1.0"));
    assert_true(has_tag(fixture, "prod/shop/web", "1.1"));
    assert_true(has_tag(fixture, "prod/shop/web", "1.2"));
    assert_true(has_tag(fixture, "prod/shop/web", "1.3"));
}

static uint64_t count_leases(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_LEASES);
    catalog_read_end(&txn);
    return n;
}

static void delete_pipeline(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_delete(&command, &id, text_of("admin"), text_of(name));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_protection__no_rollback_in_a_deleted_pipeline(void **state)
{
    static const char *const images[] = {"A", "B", "C"};
    static const char other[] =
        "{\"stages\":[{\"name\":\"dev\",\"repos\":\"other/*\",\"write\":\"open\"}]}";
    struct catalog_fixture *fixture = *state;
    struct digest image;

    assert_int_equal(shop_pipeline(fixture, "shop", KEEPS_TWO), OK);
    assert_int_equal(shop_pipeline(fixture, "other", other), OK);
    for (size_t i = 0; i < 3; i++) {
        image = fixture_image(fixture, WEB, images[i], "latest");
        assert_int_equal(shop_create(fixture, images[i], "prod", WEB, "latest").status, OK);
        assert_int_equal(shop_commit(fixture, images[i]).status, OK);
    }
    lease(fixture, &image, 0);
    delete_pipeline(fixture, "other");
    assert_int_equal(count_leases(fixture), 3);
    delete_pipeline(fixture, "shop");
    assert_int_equal(count_leases(fixture), 1); /* The lease. */
}

#define HAS_STABLE                                                                                 \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"tags\":{\"version\":\"numbers\",\"channels\":[\"stable\"],\"keepRevisions\":0}}]}"

static void test_protection__a_channel_and_its_image(void **state)
{
    static const char *const tags[] = {"stable", "1.0", "1.1", "1.2"};
    static const char *const images[] = {"first", "first", "second", "third"};
    const struct retention_rule keep = {.newest = 1};
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", HAS_STABLE), OK);
    for (size_t i = 0; i < 4; i++) {
        fixture->time_ms += HOUR_MS;
        fixture_image(fixture, WEB, images[i], tags[i]);
        assert_int_equal(shop_create(fixture, tags[i], "prod", WEB, tags[i]).status, OK);
        assert_int_equal(shop_commit(fixture, tags[i]).status, OK);
    }
    assert_int_equal(put_rule_of(fixture, "stage", "prod/**", "*", "prod", &keep), OK);
    assert_int_equal(retention_run(fixture), 1);
    assert_true(has_tag(fixture, "prod/shop/web", "stable"));
    assert_true(has_tag(fixture, "prod/shop/web", "1.0"));
    assert_false(has_tag(fixture, "prod/shop/web", "1.1"));
}

static void test_protection__what_is_under_a_hold(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest bad = push(fixture, "bad");

    push(fixture, "good");
    keep_one(fixture);
    put_hold(fixture, "Q", (struct hold){.kind = HOLD_QUARANTINE, .digest = bad});
    assert_int_equal(retention_run(fixture), 1);
    assert_true(has_tag(fixture, WEB, "bad"));
    push(fixture, "newer");
    put_hold(fixture, "F", (struct hold){.kind = HOLD_FREEZE, .repositories = text_of("dev/**")});
    assert_int_equal(retention_run(fixture), 0);
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(retention_run(fixture), 2);
}

static void test_protection__an_index_with_a_layer_under_a_hold(void **state)
{
    struct catalog_fixture *fixture = *state;

    push_index(fixture);
    keep_one(fixture);
    put_hold(fixture, "Q",
             (struct hold){.kind = HOLD_QUARANTINE, .digest = digest_of_text("layer of platform")});
    assert_int_equal(retention_run(fixture), 0);
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(retention_run(fixture), 1);
}

static void test_protection__what_is_in_a_read_only_repository(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command;
    struct command_id id;

    push(fixture, "old");
    keep_one(fixture);
    command = fixture_command();
    id = fixture_id(fixture);
    command_read_only_put(&command, &id, text_of("admin"), text_of("dev/**"), text_of(""));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(retention_run(fixture), 0);
    assert_true(has_tag(fixture, WEB, "old"));
    command = fixture_command();
    id = fixture_id(fixture);
    command_read_only_delete(&command, &id, text_of("admin"), text_of("dev/**"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(retention_run(fixture), 1);
}

static void test_protection__signatures_with_their_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "signed");
    char text[DIGEST_TEXT_MAX], tag[DIGEST_TEXT_MAX + 8];

    digest_format(&image, text);
    snprintf(tag, sizeof tag, "sha256-%s.sig", text + strlen("sha256:"));
    fixture_image(fixture, WEB, "signature", tag);
    put_rule(fixture, "strict", "**", "*", (struct retention_rule){.newest = 1});
    assert_int_equal(retention_run(fixture), 0);
    assert_true(has_tag(fixture, WEB, tag));
}

/* --- when a search reaches its limit, the image stays ----------------------------------------- */

static enum keep_reason protection_of(struct catalog_fixture *fixture, const char *repository,
                                      const char *image)
{
    const struct digest digest = digest_of_text(image);
    struct protection protection;
    enum keep_reason reason;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    protection_open(&txn, text_of(repository), fixture->time_ms, &protection);
    reason = protection_find(&protection, BYTES_NONE, &digest, NULL);
    protection_close(&protection);
    catalog_read_end(&txn);
    return reason;
}

/* Holds are in the order of their ids. */
static void test_protection__names_the_first_of_two_holds_that_covers_an_index(void **)
{
    static const struct {
        const char *first, *second; /* What is in quarantine; NULL: the hold is a freeze. */
        const char *named;
    } rows[] = {
        {"other", "another", NULL},
        {"other", "platform", "quarantine"},
        {"platform", "other", "quarantine"},
        {"other", "layer of platform", "quarantine"},
        {"other", "index", "quarantine"},
        {"other", NULL, "freeze"},
        {"layer of platform", NULL, "quarantine"},
        {NULL, "platform", "freeze"},
    };
    const struct digest index = digest_of_text("index");

    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *const held[] = {rows[i].first, rows[i].second};
        struct catalog_fixture fixture;
        struct protection protection;
        struct reason why = {""};
        struct catalog_txn txn;

        shop_open(&fixture);
        push_index(&fixture);
        for (size_t k = 0; k < COUNT(held); k++) {
            put_hold(&fixture, k == 0 ? "A" : "B",
                     held[k] != NULL
                         ? (struct hold){.kind = HOLD_QUARANTINE, .digest = digest_of_text(held[k])}
                         : (struct hold){.kind = HOLD_FREEZE, .repositories = text_of("dev/**")});
        }
        catalog_read(fixture.catalog, &txn);
        protection_open(&txn, text_of(WEB), fixture.time_ms, &protection);
        assert_int_equal(protection_find(&protection, BYTES_NONE, &index, &why),
                         rows[i].named != NULL ? KEEP_REASON_HOLD : KEEP_REASON_NONE);
        assert_true(rows[i].named == NULL || strstr(why.text, rows[i].named) != NULL);
        protection_close(&protection);
        catalog_read_end(&txn);
        fixture_release(&fixture);
    }
}

static void test_protection__what_is_too_deep_to_search_for_leases(void **)
{
    const struct digest deep = nested_digest(9);
    struct catalog_fixture fixture;
    struct digest other;

    shop_open_at(&fixture, LEVEL_7);
    nested_beyond_limit(&fixture, WEB);
    release_upgrade(&fixture);
    other = push(&fixture, "other");
    push(&fixture, "plain");
    (void)push_index(&fixture);
    assert_int_equal(protection_of(&fixture, WEB, "9"), KEEP_REASON_NONE);
    lease(&fixture, &other, 0);
    assert_int_equal(protection_of(&fixture, WEB, "9"), KEEP_REASON_HOLD);
    assert_int_equal(protection_of(&fixture, WEB, "platform"), KEEP_REASON_NONE);
    lease(&fixture, &deep, 0);
    assert_int_equal(protection_of(&fixture, WEB, "platform"), KEEP_REASON_HOLD);
    assert_int_equal(protection_of(&fixture, WEB, "plain"), KEEP_REASON_NONE);
    fixture_end(&fixture);
}

static void test_protection__what_is_in_too_many_repositories_to_search(void **state)
{
    struct catalog_fixture *fixture = *state;
    char repository[32];

    for (unsigned i = 1; i <= 1000; i++) {
        struct manifest_put put;

        snprintf(repository, sizeof repository, "dev/shop/s%u", i);
        put = fixture_put_of(repository, "base");
        fixture->is_followed = i < 999;
        assert_int_equal(fixture_put(fixture, &put), OK);
        if (i >= 999) {
            assert_int_equal(protection_of(fixture, repository, "base"),
                             i == 999 ? KEEP_REASON_NONE : KEEP_REASON_STAGE);
        }
    }
}

/* The image has lost its only tag, so only that tag's lease keeps it. */
static void test_protection__a_revision_from_before_the_upgrade(void **)
{
    struct story *story = story_tell(",\"tags\":{\"keepRevisions\":2}", "level 8: a/1.0, b/1.0");

    shop_announce(&story->fixture, 1, LEVEL_10);
    shop_announce(&story->fixture, 2, LEVEL_10);
    story_play(story, "=migrate");
    assert_int_equal(protection_of(&story->fixture, "test/shop/web", "a"), KEEP_REASON_REVISION);
    story_play(story, "1.1, 1.2");
    assert_int_equal(protection_of(&story->fixture, "test/shop/web", "a"), KEEP_REASON_NONE);
    story_end(story);
}

/* Leases are sorted by their holders, and that of the ended revision begins with "revision/". */
static void test_protection__a_lease_beside_one_that_has_ended(void **)
{
    static const char *const holders[] = {"cluster/eu", "staging"};

    for (size_t i = 0; i < COUNT(holders); i++) {
        struct story *story =
            story_tell(",\"tags\":{\"keepRevisions\":2}", "a/1.0, b/1.0, 1.1, 1.2");
        const struct lease lease = {.repository = text_of("test/shop/web"),
                                    .holder = text_of(holders[i]),
                                    .digest = digest_of_text("a")};
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&story->fixture);

        assert_int_equal(protection_of(&story->fixture, "test/shop/web", "a"), KEEP_REASON_NONE);
        command_lease_put(&command, &id, text_of("cd"), &lease);
        assert_int_equal(fixture_apply(&story->fixture, &command), OK);
        assert_row_equal(holders[i], protection_of(&story->fixture, "test/shop/web", "a"),
                         KEEP_REASON_LEASE);
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RETENTION_TEST(test_protection__what_runs),
        RETENTION_TEST(test_protection__an_index_of_which_a_platform_runs),
        RETENTION_TEST(test_protection__a_platform_of_which_the_index_runs),
        RETENTION_TEST(test_protection__what_a_later_stage_has),
        RETENTION_TEST(test_protection__what_a_later_stage_has_since_an_earlier_name),
        RETENTION_TEST(test_protection__what_a_stage_can_be_rolled_back_to),
        RETENTION_TEST(test_protection__no_rollback_in_a_deleted_pipeline),
        RETENTION_TEST(test_protection__a_channel_and_its_image),
        RETENTION_TEST(test_protection__what_is_under_a_hold),
        RETENTION_TEST(test_protection__an_index_with_a_layer_under_a_hold),
        cmocka_unit_test(test_protection__names_the_first_of_two_holds_that_covers_an_index),
        RETENTION_TEST(test_protection__what_is_in_a_read_only_repository),
        RETENTION_TEST(test_protection__signatures_with_their_image),
        cmocka_unit_test(test_protection__what_is_too_deep_to_search_for_leases),
        RETENTION_TEST(test_protection__what_is_in_too_many_repositories_to_search),
        cmocka_unit_test(test_protection__a_revision_from_before_the_upgrade),
        cmocka_unit_test(test_protection__a_lease_beside_one_that_has_ended),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
