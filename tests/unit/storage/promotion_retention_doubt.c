/* What stays from level 12 on because no rule covers it beyond doubt. promotion_retention_random.c
 * tries the combinations; these are the limits, the races and the explanations. */

#include "store/catalog/content/pulls.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "tests/lib/retention_fixture.h"

#include <string.h>

#define NEWEST(n) ((struct retention_rule){.newest = (n)})
#define ALL       ((struct retention_rule){.keeps_all = true})

static void pull(struct catalog_fixture *fixture, struct digest digest)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_used(&command, &id, text_of("node/1"), fixture->time_ms,
                        &(struct content_name){text_of(WEB), digest}, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct retention_reason why_in(struct catalog_fixture *fixture, const char *repository,
                                      const char *tag)
{
    struct retention_reason reason;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(
        retention_explain(&txn, text_of(repository), text_of(tag), fixture->time_ms, &reason), OK);
    catalog_read_end(&txn);
    return reason;
}

static void assert_stays(struct catalog_fixture *fixture, const char *tag, const char *word)
{
    struct retention_reason reason = why_in(fixture, WEB, tag);

    assert_true(reason.stays);
    assert_non_null(strstr(reason.why.text, word));
}

static void delete_rule(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_retention_rule_delete(&command, &id, text_of("ann"), text_of(name));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
}

/* --- pulls and channels ----------------------------------------------------------------------- */

/* Another pull may have followed the recorded one for twelve hours. */
static void test_pull__keeps_for_seven_days_after_its_latest_time(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, "b1");
    uint64_t until_ms = fixture->time_ms + 7 * DAY_MS + 12 * HOUR_MS;

    pull(fixture, image);
    keep_one(fixture);
    assert_stays(fixture, "b1", "pulled");
    assert_int_equal(why_in(fixture, WEB, "b1").until_ms, until_ms);
    fixture->time_ms = until_ms - 1;
    assert_int_equal(retention_run(fixture), 0);
    fixture->time_ms = until_ms;
    assert_int_equal(retention_run(fixture), 1);
}

static void test_pull__keeps_a_tag_that_has_moved_since(void **state)
{
    struct catalog_fixture *fixture = *state;

    pull(fixture, push(fixture, "pr-1"));
    push(fixture, "pr-2");
    fixture_image(fixture, WEB, "second build", "pr-1");
    fixture_image(fixture, WEB, "another build", "pr-2");
    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 1);
    assert_true(has_tag(fixture, WEB, "pr-1"));
}

/* Between the leader's search and its entry. */
static void test_apply__spares_what_was_pulled_or_tagged_meanwhile(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {};
    static struct found_tags found;
    struct digest pulled = push(fixture, "b1");

    push(fixture, "b2");
    push(fixture, "edge");
    push(fixture, "latest");
    push(fixture, "stable");
    keep_one(fixture);
    put_rule(fixture, "releases", "**", "v*", ALL);
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(found.n, 5);
    pull(fixture, pulled);
    fixture_image(fixture, WEB, "latest", "b3");
    fixture_image(fixture, WEB, "stable", "v1.0.0");
    assert_int_equal(retention_found(fixture, &plan, &found), 2);
    assert_false(has_tag(fixture, WEB, "b2") || has_tag(fixture, WEB, "edge"));
    assert_stays(fixture, "stable", "v1.0.0");
    retention_plan_release(&plan);
}

static void test_apply__spares_the_channel_of_a_version_that_stays_after_all(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct retention_plan plan = {};
    static struct found_tags found;

    push(fixture, "1.4.2");
    fixture_image(fixture, WEB, "1.4.2", "1.4");
    push(fixture, "1.5.0");
    fixture_image(fixture, WEB, "1.5.0", "1.5");
    put_rule(fixture, "rule", "**", "*", (struct retention_rule){.versions = 1});
    assert_true(look(fixture, &plan, &found));
    assert_int_equal(found.n, 2);
    assert_int_equal(delete_tag(fixture, WEB, "1.5.0"), OK);
    assert_int_equal(retention_found(fixture, &plan, &found), 0);
    retention_plan_release(&plan);
}

static void test_channel__is_also_any_name_that_has_moved(void **state)
{
    struct catalog_fixture *fixture = *state;

    push(fixture, "eu-1");
    fixture_image(fixture, WEB, "newest", "eu-1");
    fixture_image(fixture, WEB, "newest", "eu-2");
    keep_one(fixture);
    assert_int_equal(retention_run(fixture), 1);
    assert_stays(fixture, "eu-1", "channel");
}

/* --- several rules ---------------------------------------------------------------------------- */

static void test_rules__one_that_keeps_all_need_not_name_a_stage(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_promote_to_test(fixture, "A", "promoted", "v1.0.0");
    assert_int_equal(put_rule_of(fixture, "few", "test/**", "*", "test", &NEWEST(1)), OK);
    assert_int_equal(put_rule_of(fixture, "releases", "**", "v*", "prod", &ALL), OK);
    assert_string_equal(why_in(fixture, "test/shop/web", "v1.0.0").rule, "few");
    put_rule(fixture, "releases", "**", "v*", ALL);
    assert_string_equal(why_in(fixture, "test/shop/web", "v1.0.0").rule, "releases");
}

static void test_rules__that_are_equally_specific_both_keep(void **state)
{
    struct catalog_fixture *fixture = *state;

    push_many(fixture, 4);
    put_rule(fixture, "few", "dev/shop/**", "*", NEWEST(1));
    put_rule(fixture, "many", "dev/shop/*", "*", NEWEST(3));
    assert_int_equal(retention_run(fixture), 1);
    assert_stays(fixture, "b2", "many");
}

static void test_upgrade__hands_no_tag_to_a_stricter_rule_until_one_is_changed(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    push_many(&fixture, 4);
    put_rule(&fixture, "exact", WEB, "*", NEWEST(1));
    put_rule(&fixture, "long", "dev/shop/web**", "*", NEWEST(3));
    upgrade(&fixture);
    assert_int_equal(retention_run(&fixture), 1);
    assert_stays(&fixture, "b2", "long");
    put_rule(&fixture, "exact", WEB, "*", NEWEST(2));
    assert_int_equal(retention_run(&fixture), 1);
    fixture_end(&fixture);
}

/* --- labels ----------------------------------------------------------------------------------- */

static void push_with_label(struct catalog_fixture *fixture, const char *tag)
{
    struct digest image = push(fixture, tag);

    assert_int_equal(expire_tag(fixture, WEB, tag, &image, DAY_MS), OK);
}

static void test_label__ends_with_its_rule_and_a_stated_expiry_does_not(void **state)
{
    struct catalog_fixture *fixture = *state;

    put_rule(fixture, "builds", "**", "*", NEWEST(9));
    push_with_label(fixture, "b1");
    push_with_label(fixture, "b2");
    assert_int_equal(expire_tag(fixture, WEB, "b2", NULL, DAY_MS), OK);
    pull(fixture, digest_of_text("b2"));
    assert_int_not_equal(why_in(fixture, WEB, "b1").end_ms, 0);
    delete_rule(fixture, "builds");
    assert_int_equal(why_in(fixture, WEB, "b1").end_ms, 0);
    fixture->time_ms += DAY_MS;
    assert_int_equal(retention_end(fixture, "b1"), 0);
    assert_int_equal(end_of(fixture, WEB, "b1"), 0);
    assert_int_equal(retention_end(fixture, "b2"), 1);
}

static void test_label__waits_for_a_pull_and_for_the_image_of_a_channel(void **state)
{
    struct catalog_fixture *fixture = *state;

    put_rule(fixture, "builds", "**", "*", NEWEST(9));
    push_with_label(fixture, "b1");
    push_with_label(fixture, "latest");
    fixture_image(fixture, WEB, "latest", "b2");
    pull(fixture, digest_of_text("b1"));
    fixture->time_ms += DAY_MS;
    assert_int_equal(retention_end(fixture, "b1") + retention_end(fixture, "latest"), 0);
    assert_int_equal(delete_tag(fixture, WEB, "b2"), OK);
    fixture->time_ms += 7 * DAY_MS;
    assert_int_equal(retention_end(fixture, "b1") + retention_end(fixture, "latest"), 2);
}

static void test_upgrade__takes_an_expiry_for_a_label_unless_the_image_has_none(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    push_with_label(&fixture, "b1");
    push_with_label(&fixture, "pr-1");
    push(&fixture, "b2");
    assert_int_equal(expire_tag(&fixture, WEB, "b2", NULL, DAY_MS), OK);
    upgrade(&fixture);
    put_rule(&fixture, "builds", "**", "pr-*", NEWEST(9));
    fixture.time_ms += DAY_MS;
    assert_int_equal(retention_end(&fixture, "b1"), 0);
    assert_int_equal(retention_end(&fixture, "pr-1"), 1);
    assert_int_equal(retention_end_in(&fixture, WEB, "b2", true), 1);
    fixture_end(&fixture);
}

/* --- limits for untagged images --------------------------------------------------------------- */

static uint64_t limit_after(struct catalog_fixture *fixture, const char *glob, uint64_t kept_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;

    command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of(glob), kept_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    catalog_read(fixture->catalog, &txn);
    kept_ms = untagged_limit(&txn, text_of("shop/ui"), NULL);
    catalog_read_end(&txn);
    return kept_ms;
}

static void test_untagged__an_exact_name_keeps_longer_than_a_pattern(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    (void)limit_after(&fixture, "shop/**", 2 * DAY_MS);
    assert_int_equal(limit_after(&fixture, "shop/ui", 0), 2 * DAY_MS);
    upgrade(&fixture);
    assert_int_equal(limit_after(&fixture, "shop/ui", 0), 0);
    assert_int_equal(limit_after(&fixture, "shop/ui", 9 * DAY_MS), 9 * DAY_MS);
    assert_int_equal(limit_after(&fixture, "shop/ui", DAY_MS), 2 * DAY_MS);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RETENTION_TEST(test_pull__keeps_for_seven_days_after_its_latest_time),
        RETENTION_TEST(test_pull__keeps_a_tag_that_has_moved_since),
        RETENTION_TEST(test_apply__spares_what_was_pulled_or_tagged_meanwhile),
        RETENTION_TEST(test_apply__spares_the_channel_of_a_version_that_stays_after_all),
        RETENTION_TEST(test_channel__is_also_any_name_that_has_moved),
        RETENTION_TEST(test_rules__one_that_keeps_all_need_not_name_a_stage),
        RETENTION_TEST(test_rules__that_are_equally_specific_both_keep),
        cmocka_unit_test(test_upgrade__hands_no_tag_to_a_stricter_rule_until_one_is_changed),
        RETENTION_TEST(test_label__ends_with_its_rule_and_a_stated_expiry_does_not),
        RETENTION_TEST(test_label__waits_for_a_pull_and_for_the_image_of_a_channel),
        cmocka_unit_test(test_upgrade__takes_an_expiry_for_a_label_unless_the_image_has_none),
        cmocka_unit_test(test_untagged__an_exact_name_keeps_longer_than_a_pattern),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
