/* Nested indexes in promotions and retention, before and from LEVEL_8. */

#include "promotion/record/image_walk.h"
#include "store/catalog/replay.h"
#include "tests/lib/nested_fixture.h"
#include "tests/lib/retention_fixture.h"

static void raise_level(struct catalog_fixture *fixture, unsigned level)
{
    shop_announce(fixture, 1, level);
    shop_announce(fixture, 2, level);
}

static void begin(struct catalog_fixture *fixture, unsigned level, unsigned depth)
{
    shop_open_at(fixture, LEVEL_7);
    assert_int_equal(nested_chain(fixture, WEB, depth), OK);
    raise_level(fixture, level);
}

static void count_manifest(void *data, const struct image_manifest *)
{
    ++*(unsigned *)data;
}

static void test_gates__see_the_depth_of_their_level(void **)
{
    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        unsigned limit = level == LEVEL_8 ? 8 : 3;
        struct catalog_fixture fixture;
        struct catalog_txn txn;

        begin(&fixture, level, 9);
        catalog_read(fixture.catalog, &txn);
        for (unsigned depth = 0; depth <= 9; depth++) {
            struct digest root = nested_digest(depth);
            unsigned n_walked = 0, n_searched = 0;

            assert_int_equal(image_walk(&txn, text_of(WEB), &root, count_manifest, &n_walked),
                             depth <= limit);
            assert_int_equal(image_search(&txn, text_of(WEB), &root, count_manifest, &n_searched),
                             depth <= limit || level < LEVEL_8);
            assert_int_equal(n_walked, 1 + (depth < limit ? depth : limit));
            assert_int_equal(n_searched, n_walked);
        }
        catalog_read_end(&txn);
        fixture_end(&fixture);
    }
}

static void test_promotion__a_shortcut_does_not_hide_the_depth(void **)
{
    static const unsigned children[] = {0, 8};

    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        struct catalog_fixture fixture;

        begin(&fixture, LEVEL_7, 8);
        assert_int_equal(nested_put(&fixture, WEB, 9, children, 2, "deep"), OK);
        raise_level(&fixture, level);
        assert_int_equal(shop_create(&fixture, "A", "test", WEB, "nested").error, OK);
        assert_int_equal(shop_commit(&fixture, "A").status, OK);
        assert_int_equal(shop_create(&fixture, "B", "test", WEB, "deep").error,
                         level == LEVEL_8 ? ERROR_TOO_LARGE : OK);
        fixture_end(&fixture);
    }
}

static void test_size__a_partly_read_image_allows_no_growth(void **)
{
    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, LEVEL_7);
        nested_beyond_limit(&fixture, WEB);
        assert_int_equal(shop_gate(&fixture, "\"type\":\"soak\",\"min\":\"1h\""), OK);
        fixture.time_ms += 2 * HOUR_MS;
        assert_int_equal(shop_create(&fixture, "A", "prod", WEB, "deep").error, OK);
        assert_string_equal(shop_commit(&fixture, "A").code, "");
        raise_level(&fixture, level);
        assert_int_equal(shop_gate(&fixture, "\"type\":\"size\",\"maxGrowthVsCurrent\":\"20%\""),
                         OK);
        fixture_image(&fixture, WEB, "a much larger image", "deep");
        assert_int_equal(shop_create(&fixture, "B", "prod", WEB, "deep").error, OK);
        assert_string_equal(shop_commit(&fixture, "B").code, level == LEVEL_8 ? "IMAGE_GREW" : "");
        fixture_end(&fixture);
    }
}

static void test_approvals__anybody_may_have_built_an_unread_part(void **)
{
    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, LEVEL_7);
        nested_beyond_limit(&fixture, WEB);
        assert_int_equal(
            shop_gate(&fixture,
                      "\"type\":\"approvals\",\"rules\":[{\"users\":[\"alice\"],\"min\":1}]"),
            OK);
        assert_int_equal(shop_create(&fixture, "A", "prod", WEB, "deep").error, OK);
        raise_level(&fixture, level);
        assert_int_equal(shop_decide(&fixture, "alice", "A", true).status,
                         level == LEVEL_8 ? ERROR_NOT_ELIGIBLE : OK);
        fixture_end(&fixture);
    }
}

enum guard { LEASE_ON_IMAGE, LEASE_ON_INDEX, HOLD_ON_IMAGE, LEASE_ELSEWHERE };

/* Does a strict rule keep all tags of the chain? */
static bool is_kept(unsigned level, unsigned depth, enum guard guard)
{
    struct digest digest = nested_digest(guard == LEASE_ON_INDEX ? depth : 0);
    struct catalog_fixture fixture;
    uint64_t n_removed;

    begin(&fixture, level, depth);
    if (guard == LEASE_ON_INDEX) {
        fixture_image(&fixture, WEB, "0", "platform");
    } else if (guard == LEASE_ELSEWHERE) {
        digest = push(&fixture, "other");
    }
    keep_one(&fixture);
    if (guard == HOLD_ON_IMAGE) {
        put_hold(&fixture, "Q", (struct hold){.kind = HOLD_QUARANTINE, .digest = digest});
    } else {
        lease(&fixture, &digest, 0);
    }
    n_removed = retention_run(&fixture);
    fixture_end(&fixture);
    return n_removed == 0;
}

static void test_retention__leases_and_holds_reach_every_level(void **)
{
    for (enum guard guard = LEASE_ON_IMAGE; guard <= HOLD_ON_IMAGE; guard++) {
        unsigned old_limit = guard == HOLD_ON_IMAGE ? 2 : 1;

        assert_true(is_kept(LEVEL_7, old_limit, guard));
        assert_false(is_kept(LEVEL_7, old_limit + 1, guard));
        assert_true(is_kept(LEVEL_8, 8, guard));
        assert_true(is_kept(LEVEL_8, 12, guard));
    }
    assert_false(is_kept(LEVEL_8, 8, LEASE_ELSEWHERE));
    assert_true(is_kept(LEVEL_8, 9, LEASE_ELSEWHERE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gates__see_the_depth_of_their_level),
        cmocka_unit_test(test_promotion__a_shortcut_does_not_hide_the_depth),
        cmocka_unit_test(test_size__a_partly_read_image_allows_no_growth),
        cmocka_unit_test(test_approvals__anybody_may_have_built_an_unread_part),
        cmocka_unit_test(test_retention__leases_and_holds_reach_every_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
