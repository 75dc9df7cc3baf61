/* What retention rules and ends of tags remove, and how it comes back. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/retention/expire.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "tests/lib/nested_fixture.h"
#include "tests/lib/release_story.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/retention_fixture.h"

#define HUB           "hub/library/web"
#define SIGNATURE_TAG "sha256-0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef.sig"

/* --- rules ------------------------------------------------------------------------------------ */

static void test_retention__keeps_the_newest(void **state)
{
    struct catalog_fixture *fixture = *state;

    push_many(fixture, 40);
    put_rule(fixture, "builds", "dev/**", "b*", (struct retention_rule){.newest = 5});
    push(fixture, "release"); /* Not the rule's: it neither counts nor goes. */
    assert_int_equal(retention_run(fixture), 35);
    assert_false(has_tag(fixture, WEB, "b9"));
    assert_false(has_tag(fixture, WEB, "b35"));
    assert_true(has_tag(fixture, WEB, "b36"));
    assert_true(has_tag(fixture, WEB, "b40"));
    assert_true(has_tag(fixture, WEB, "release"));
    assert_int_equal(retention_run(fixture), 0);
}

/* A dry run's next page names a rule of a repository, which may have lost its rules since. */
static void test_retention__resumes_only_in_its_repository(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    static struct found_tags found;

    push_many(fixture, 3);
    put_rule(fixture, "builds", WEB, "*", (struct retention_rule){.newest = 1});
    retention_plan_seek(&plan, text_of("dev/shop/api"), 1, text_of("b1"));
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(found.n, 2);
    retention_plan_release(&plan);
}

/* Pushing the same image again moves no tag, and yet somebody just needed it. */
static void test_retention__counts_a_repeated_push(void **state)
{
    struct catalog_fixture *fixture = *state;

    push_many(fixture, 4);
    push(fixture, "b1");
    put_rule(fixture, "builds", "dev/**", "*", (struct retention_rule){.newest = 2});
    assert_int_equal(retention_run(fixture), 2);
    assert_true(has_tag(fixture, WEB, "b1"));
    assert_true(has_tag(fixture, WEB, "b4"));
}

static void test_retention__keeps_what_is_young_or_was_pulled(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct content_name pulled = {.repository = text_of(WEB)};
    struct buffer command;
    struct command_id id;

    pulled.digest = push(fixture, "pulled");
    push(fixture, "old");
    fixture->time_ms += 20 * DAY_MS;
    push(fixture, "young");
    put_rule(fixture, "times", "dev/**", "*",
             (struct retention_rule){.within_ms = 5 * DAY_MS, .pulled_ms = 10 * DAY_MS});
    command = fixture_command();
    id = fixture_id(fixture);
    command_remote_used(&command, &id, text_of("node/1"), fixture->time_ms, &pulled, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(retention_run(fixture), 1);
    assert_false(has_tag(fixture, WEB, "old"));
    fixture->time_ms += 9 * DAY_MS;
    assert_int_equal(retention_run(fixture), 0); /* "young" was pushed, if never pulled. */
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(retention_run(fixture), 2);
}

static void test_retention__keeps_an_index_whose_platform_was_pulled(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct content_name platform = {text_of(WEB), nested_digest(0)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    assert_int_equal(nested_chain(fixture, WEB, 1), OK);
    put_rule(fixture, "used", "dev/**", "*", (struct retention_rule){.pulled_ms = 10 * DAY_MS});
    fixture->time_ms += 20 * DAY_MS;
    command_remote_used(&command, &id, text_of("node/1"), fixture->time_ms, &platform, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(retention_run(fixture), 0);
    fixture->time_ms += 11 * DAY_MS;
    assert_int_equal(retention_run(fixture), 1);
}

/* --- at the same moment ----------------------------------------------------------------------- */

/* Between the leader's look and its entry. */
static void test_retention__judges_again_when_it_is_applied(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    static struct found_tags found;
    struct digest leased;

    leased = push(fixture, "leased");
    push(fixture, "moved");
    push(fixture, "promoted");
    push(fixture, "goes");
    keep_one(fixture);
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(found.n, 4);
    lease(fixture, &leased, 0);
    fixture_image(fixture, WEB, "another image", "moved");
    assert_int_equal(shop_create(fixture, "A", "test", WEB, "promoted").status, OK);
    assert_int_equal(retention_found(fixture, &plan, &found), 1);
    assert_false(has_tag(fixture, WEB, "goes"));
    retention_plan_release(&plan);
}

/* The newest tag was deleted, or the rule is another one: what was to go may be needed. */
static void test_retention__removes_nothing_on_an_old_look(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    static struct found_tags found;

    push_many(fixture, 3);
    keep_one(fixture);
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(delete_tag(fixture, WEB, "newest"), OK);
    assert_int_equal(retention_found(fixture, &plan, &found), 0);
    retention_plan_release(&plan);
    plan = (struct retention_plan){.repository_size = 0};
    assert_true(look(fixture, &plan, &found));
    put_rule(fixture, "strict", "**", "*", (struct retention_rule){.newest = 3});
    assert_int_equal(retention_found(fixture, &plan, &found), 0);
    retention_plan_release(&plan);
}

/* --- ends, and the way back ------------------------------------------------------------------- */

static void test_end__comes(void **state)
{
    struct catalog_fixture *fixture = *state;

    push(fixture, "pr-1");
    assert_int_equal(expire_tag(fixture, WEB, "pr-1", NULL, DAY_MS), OK);
    assert_int_equal(retention_end(fixture, "pr-1"), 0);
    fixture->time_ms += DAY_MS;
    assert_int_equal(retention_end(fixture, "pr-1"), 1);
    assert_false(has_tag(fixture, WEB, "pr-1"));
}

static void test_end__is_lifted_by_a_promotion(void **state)
{
    struct catalog_fixture *fixture = *state;

    push(fixture, "pr-1");
    assert_int_equal(expire_tag(fixture, WEB, "pr-1", NULL, DAY_MS), OK);
    assert_int_equal(shop_create(fixture, "A", "test", WEB, "pr-1").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(end_of(fixture, WEB, "pr-1"), 0);
    /* Also one that a later push of the same image has set. */
    assert_int_equal(expire_tag(fixture, WEB, "pr-1", NULL, 1), OK);
    fixture->time_ms += DAY_MS;
    assert_int_equal(retention_end(fixture, "pr-1"), 0);
    assert_int_equal(end_of(fixture, WEB, "pr-1"), 0);
}

static void expire_manifest(struct catalog_fixture *fixture, const struct digest *digest,
                            uint64_t expected)
{
    const struct content_name name = {text_of(WEB), *digest};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct unpacker in;

    command_manifest_expire(&command, &id, text_of("caisson"), UINT64_MAX, &name, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    unpack_start(&in, fixture->result.body);
    assert_int_equal(unpack_uint(&in), expected);
}

/* The image of a removed tag stays for a time, and then goes although untagged ones stay for ever,
 * with its signature. */
static void test_retired__can_come_back_for_a_while(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "old"), signature;

    assert_int_equal(shop_attach(fixture, WEB, "signature", &image, &signature), OK);
    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 1);
    fixture->time_ms += UNDO_MS / 2;
    expire_manifest(fixture, &image, 0);
    assert_int_equal(undelete(fixture, WEB, "old", &image), OK);
    assert_true(has_tag(fixture, WEB, "old"));
    push(fixture, "newer");
    assert_int_equal(retention_run(fixture), 2);
    fixture->time_ms += UNDO_MS;
    expire_manifest(fixture, &image, 1);
    fixture->time_ms += GRACE_DEFAULT_MS;
    expire_manifest(fixture, &signature, 1);
    assert_false(shop_has_manifest(fixture, WEB, &signature));
}

/* By its digest, as one that people deleted; also when it has gone for good meanwhile. */
static void test_retired__comes_back_with_its_tags(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "old");

    fixture_image(fixture, WEB, "old", "older");
    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 2);
    assert_int_equal(undelete(fixture, WEB, "", &image), OK);
    assert_true(has_tag(fixture, WEB, "old"));
    assert_true(has_tag(fixture, WEB, "older"));
    push(fixture, "newer");
    assert_int_equal(retention_run(fixture), 3);
    fixture->time_ms += UNDO_MS + 1;
    expire_manifest(fixture, &image, 1);
    assert_int_equal(undelete(fixture, WEB, "", &image), OK);
    assert_true(has_tag(fixture, WEB, "old"));
    assert_true(has_tag(fixture, WEB, "older"));
}

static void test_retired__tag_keeps_its_undo_period_when_another_goes(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "v1.0.0");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_untagged_lifetime_put(&command, &id, text_of("alice"), BYTES_NONE, 2 * HOUR_MS);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    fixture_image(fixture, WEB, "v1.0.0", "latest");
    push(fixture, "v2");
    assert_int_equal(put_rule_of(fixture, "versions", WEB, "v*", NULL,
                                 &(struct retention_rule){.newest = 1, .undo_ms = 30 * DAY_MS}),
                     OK);
    assert_int_equal(retention_run(fixture), 1);
    fixture_image(fixture, WEB, "v2", "latest");
    fixture->time_ms += 29 * DAY_MS;
    expire_manifest(fixture, &image, 0);
    fixture->time_ms += 2 * DAY_MS;
    expire_manifest(fixture, &image, 1);
}

/* Only for the images of that rule, and from LEVEL_10 on. */
static void test_retired__follows_a_shorter_undo_period(void **)
{
    for (unsigned level = LEVEL_9; level <= LEVEL_10; level++) {
        const struct retention_rule month = {.newest = 1, .undo_ms = 30 * DAY_MS};
        struct catalog_fixture fixture;
        struct digest build, version, both;

        shop_open_at(&fixture, level);
        build = push(&fixture, "b1");
        fixture_image(&fixture, WEB, "b1", "b2");
        version = push(&fixture, "v1");
        both = push(&fixture, "v2");
        fixture_image(&fixture, WEB, "v2", "b3");
        push(&fixture, "b4");
        push(&fixture, "v3");
        put_rule(&fixture, "builds", WEB, "b*", month);
        put_rule(&fixture, "versions", WEB, "v*", month);
        assert_int_equal(retention_run(&fixture), 5);
        put_rule(&fixture, "builds", WEB, "b*",
                 (struct retention_rule){.newest = 1, .undo_ms = 2 * DAY_MS});
        fixture.time_ms += DAY_MS;
        expire_manifest(&fixture, &build, 0);
        fixture.time_ms += 2 * DAY_MS;
        expire_manifest(&fixture, &build, level == LEVEL_10);
        expire_manifest(&fixture, &version, 0);
        expire_manifest(&fixture, &both, 0);
        fixture_end(&fixture);
    }
}

/* Also with one that gives it no tag. */
static void test_retired__ends_with_another_push(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "old");

    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 1);
    fixture_image(fixture, WEB, "old", NULL);
    fixture->time_ms += 2 * UNDO_MS;
    expire_manifest(fixture, &image, 0);
}

/* Also one that came after the tag went. */
static void test_retired__stays_under_a_hold(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "old");

    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 1);
    fixture->time_ms += UNDO_MS;
    put_hold(fixture, "Q", (struct hold){.kind = HOLD_QUARANTINE, .digest = image});
    expire_manifest(fixture, &image, 0);
    fixture->time_ms += 2 * DAY_MS;
    expire_manifest(fixture, &image, 1);
}

/* --- why -------------------------------------------------------------------------------------- */

static struct retention_reason explain(struct catalog_fixture *fixture, const char *tag)
{
    struct retention_reason reason;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(retention_explain(&txn, text_of(WEB), text_of(tag), fixture->time_ms, &reason),
                     OK);
    catalog_read_end(&txn);
    return reason;
}

static void test_why__names_the_rule_and_the_reason(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest runs = push(fixture, "runs");
    struct retention_reason reason;

    push(fixture, "goes");
    reason = explain(fixture, "goes");
    assert_true(reason.stays && reason.rule[0] == '\0');
    keep_one(fixture);
    lease(fixture, &runs, 0);
    reason = explain(fixture, "goes");
    assert_false(reason.stays);
    assert_string_equal(reason.rule, "strict");
    reason = explain(fixture, "newest");
    assert_true(reason.stays);
    assert_non_null(strstr(reason.why.text, "newest 1"));
    reason = explain(fixture, "runs");
    assert_true(reason.stays);
    assert_non_null(strstr(reason.why.text, "cluster/eu"));
}

static void test_why__a_protection_outlasts_the_rule_and_the_expiry(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "pr-1");

    put_rule(fixture, "young", "dev/**", "*", (struct retention_rule){.within_ms = DAY_MS});
    assert_int_equal(expire_tag(fixture, WEB, "pr-1", NULL, HOUR_MS), OK);
    assert_int_not_equal(explain(fixture, "pr-1").until_ms, 0);
    put_hold(fixture, "Q", (struct hold){.kind = HOLD_QUARANTINE, .digest = image});
    assert_int_equal(explain(fixture, "pr-1").until_ms, 0);
    assert_non_null(strstr(explain(fixture, "pr-1").why.text, "incident 7"));
}

static void test_why__has_a_sentence_of_its_own_for_each_cause(void **state)
{
    static const char *const tags[][2] = {{"other/web", "1.0"},
                                          {"other/web", SIGNATURE_TAG},
                                          {"test/shop/web", "1.0"},
                                          {HUB, "1.0"},
                                          {WEB, "1.0"},
                                          {WEB, "newest"}};
    struct retention_reason reasons[sizeof tags / sizeof *tags];
    struct catalog_fixture *fixture = *state;
    struct catalog_txn txn;

    fixture_image(fixture, "other/web", "image", "1.0");
    fixture_image(fixture, "other/web", "signature", SIGNATURE_TAG);
    shop_promote_to_test(fixture, "A", "promoted", "1.0");
    assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
    (void)cache_one(fixture, HUB, "cached", "1.0");
    push(fixture, "1.0");
    push(fixture, "newest");
    put_rule(fixture, "strict", "dev/**", "*", (struct retention_rule){.newest = 1});
    catalog_read(fixture->catalog, &txn);
    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++) {
        assert_int_equal(retention_explain(&txn, text_of(tags[i][0]), text_of(tags[i][1]),
                                           fixture->time_ms, &reasons[i]),
                         OK);
        assert_string_not_equal(reasons[i].why.text, "");
        for (size_t k = 0; k < i; k++) {
            assert_string_not_equal(reasons[i].why.text, reasons[k].why.text);
        }
    }
    catalog_read_end(&txn);
}

/* --- the walk --------------------------------------------------------------------------------- */

static bool list_tag(void *data, struct bytes tag, const struct digest *)
{
    buffer_print(data, BYTES_FMT " ", BYTES_ARG(tag));
    return true;
}

/* The tags that the rest of the walk removes. A '|' follows each of its steps. */
static void assert_walk(struct catalog_fixture *fixture, struct retention_plan *plan,
                        const char *only, const char *expected)
{
    struct catalog_txn txn;
    struct buffer tags;

    buffer_init(&tags, 1024);
    catalog_read(fixture->catalog, &txn);
    while (retention_plan_next(&txn, fixture->time_ms, text_of(only), plan, list_tag, &tags)) {
        buffer_print(&tags, "|");
    }
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&tags), expected);
    buffer_release(&tags);
    retention_plan_release(plan);
}

static void test_walk__applies_each_rule_or_the_one_that_is_named(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    struct catalog_txn txn;
    struct buffer tags;

    push_many(fixture, 2);
    push(fixture, "v1");
    push(fixture, "v2");
    put_rule(fixture, "builds", WEB, "b*", (struct retention_rule){.newest = 1});
    put_rule(fixture, "versions", WEB, "v*", (struct retention_rule){.newest = 1});
    assert_walk(fixture, &plan, "", "b1 |v1 |");
    assert_walk(fixture, &plan, "builds", "b1 |");
    assert_walk(fixture, &plan, "versions", "v1 |");
    buffer_init(&tags, 1024);
    catalog_read(fixture->catalog, &txn);
    retention_plan_repository(&txn, fixture->time_ms, text_of(WEB), &plan, list_tag, &tags);
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&tags), "b1 v1 ");
    buffer_release(&tags);
    retention_plan_release(&plan);
}

/* It passes over repositories in which its rules can remove nothing. */
static void test_walk__pauses_after_the_repositories_that_it_has_judged(void **state)
{
    struct catalog_fixture *fixture = *state;

    fixture_image(fixture, "base/os", "os", "1");
    fixture_image(fixture, "dev/shop/api", "api", "1");
    fixture_image(fixture, "tools/lint", "lint", "1");
    push_many(fixture, 2);
    put_rule(fixture, "base", "base/**", "*", (struct retention_rule){.keeps_all = true});
    put_rule(fixture, "dev", "dev/**", "*", (struct retention_rule){.newest = 1});
    put_rule(fixture, "tools", "tools/**", "*", (struct retention_rule){.newest = 1});
    assert_walk(fixture, &(struct retention_plan){.repositories_max = 1}, "", "|b1 |||");
    assert_walk(fixture, &(struct retention_plan){.repositories_max = 1}, "dev", "|b1 ||");
}

static void test_walk__continues_after_its_place_unless_the_rule_has_changed(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {.repository_size = 0};
    static struct found_tags found;

    push_many(fixture, 4);
    put_rule(fixture, "builds", WEB, "*", (struct retention_rule){.newest = 1});
    retention_plan_seek(&plan, text_of(WEB), 1, text_of("b1"));
    assert_walk(fixture, &plan, "", "b2 b3 |");
    assert_true(look(fixture, &plan, &found));
    retention_plan_resume(&plan);
    put_rule(fixture, "builds", WEB, "*", (struct retention_rule){.newest = 3});
    assert_walk(fixture, &plan, "", "b1 |");
}

/* --- the collection of untagged images -------------------------------------------------------- */

static void limit_untagged(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_untagged_lifetime_put(&command, &id, text_of("admin"), BYTES_NONE, HOUR_MS);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    fixture->time_ms += DAY_MS;
}

static void test_collection__counts_all_images_and_audits_the_promoted_ones(void **)
{
    struct story *story = story_tell(NULL, "a/, !b/");
    struct audit_record record;
    struct collected collected;
    struct catalog_txn txn;
    size_t n_audited = 0;

    limit_untagged(&story->fixture);
    assert_int_equal(expire_all(&story->fixture), 3);
    catalog_read(story->fixture.catalog, &txn);
    catalog_collected(&txn, &collected);
    assert_int_equal(collected.manifests, 3);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n_audited += bytes_equal_string(record.kind, "manifest.collected");
    }
    assert_int_equal(n_audited, 1);
    catalog_read_end(&txn);
    story_end(story);
}

/* Each reference costs apply an update. */
static void test_collection__takes_fewer_images_at_once_if_they_are_large(void **state)
{
    static struct reference layers[900];
    struct catalog_fixture *fixture = *state;
    struct content_name names[EXPIRE_BATCH];
    struct table_key place = {.size = 0};
    struct catalog_txn txn;

    assert_int_equal(fixture_blob(fixture, WEB, "layer"), OK);
    for (size_t i = 0; i < sizeof layers / sizeof *layers; i++) {
        layers[i] = (struct reference){REFERENCE_LAYER, digest_of_text("layer"), strlen("layer")};
    }
    for (char name = 'a'; name <= 'd'; name++) {
        struct manifest_put put = fixture_put_of(WEB, (char[]){name, '\0'});

        put.references = layers;
        put.n_references = sizeof layers / sizeof *layers;
        assert_int_equal(fixture_put(fixture, &put), OK);
    }
    limit_untagged(fixture);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(expire_search(&txn, fixture->time_ms, &place, names), 2);
    assert_int_not_equal(place.size, 0);
    catalog_read_end(&txn);
    assert_int_equal(expire_all(fixture), 4);
}

static void test_collection__at_level_8_takes_attachments_only_with_retired_images(void **)
{
    for (unsigned is_retired = 0; is_retired < 2; is_retired++) {
        struct story *story = story_tell(NULL, "level 8: =open, ^a/old, ^b/new, $a");
        struct catalog_fixture *fixture = &story->fixture;
        struct catalog_txn txn;
        size_t n_tags = 0;
        struct bytes tag;

        if (is_retired) {
            put_rule(fixture, "strict", "test/**", "*", (struct retention_rule){.newest = 1});
            assert_int_equal(retention_run(fixture), 1);
        } else {
            story_play(story, "~old");
        }
        limit_untagged(fixture);
        assert_int_not_equal(expire_all(fixture), 0);
        catalog_read(fixture->catalog, &txn);
        TAG_FOR_EACH (tag, &txn, release_repository("test"), BYTES_NONE) {
            n_tags++;
        }
        catalog_read_end(&txn);
        assert_int_equal(n_tags, is_retired ? 1 : 2);
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RETENTION_TEST(test_retention__keeps_the_newest),
        RETENTION_TEST(test_retention__resumes_only_in_its_repository),
        RETENTION_TEST(test_retention__counts_a_repeated_push),
        RETENTION_TEST(test_retention__keeps_what_is_young_or_was_pulled),
        RETENTION_TEST(test_retention__keeps_an_index_whose_platform_was_pulled),
        RETENTION_TEST(test_retention__judges_again_when_it_is_applied),
        RETENTION_TEST(test_retention__removes_nothing_on_an_old_look),
        RETENTION_TEST(test_end__comes),
        RETENTION_TEST(test_end__is_lifted_by_a_promotion),
        RETENTION_TEST(test_retired__can_come_back_for_a_while),
        RETENTION_TEST(test_retired__comes_back_with_its_tags),
        RETENTION_TEST(test_retired__tag_keeps_its_undo_period_when_another_goes),
        cmocka_unit_test(test_retired__follows_a_shorter_undo_period),
        RETENTION_TEST(test_retired__ends_with_another_push),
        RETENTION_TEST(test_retired__stays_under_a_hold),
        RETENTION_TEST(test_why__names_the_rule_and_the_reason),
        RETENTION_TEST(test_why__a_protection_outlasts_the_rule_and_the_expiry),
        RETENTION_TEST(test_why__has_a_sentence_of_its_own_for_each_cause),
        RETENTION_TEST(test_walk__applies_each_rule_or_the_one_that_is_named),
        RETENTION_TEST(test_walk__pauses_after_the_repositories_that_it_has_judged),
        RETENTION_TEST(test_walk__continues_after_its_place_unless_the_rule_has_changed),
        cmocka_unit_test(test_collection__counts_all_images_and_audits_the_promoted_ones),
        RETENTION_TEST(test_collection__takes_fewer_images_at_once_if_they_are_large),
        cmocka_unit_test(test_collection__at_level_8_takes_attachments_only_with_retired_images),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
