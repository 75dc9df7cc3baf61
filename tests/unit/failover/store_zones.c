/* Zones, weights and votes: the order of a slot, and what apply accepts as a push. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "tests/lib/site_fixture.h"

#include <string.h>

#define ZONE(name) ((struct label_change){.has_zone = true, .zone = name})
#define NO_VOTE    ((struct label_change){.votes = VOTES_NO})

/* One member for each letter of zones, where '-' is no zone. weights has a digit for each. */
static struct placement layout(const char *zones, const char *weights)
{
    struct member_record members[MEMBERS_MAX];
    char names[MEMBERS_MAX][32];
    struct placement placement;
    size_t n = strlen(zones);

    for (size_t i = 0; i < n; i++) {
        snprintf(names[i], sizeof names[i], "node-%zu", i + 1);
        members[i] = (struct member_record){.id = i + 1, .name = text_of(names[i])};
        members[i].labels.zone = bytes_of(&zones[i], zones[i] != '-');
        members[i].labels.weight = weights != NULL ? (unsigned)(weights[i] - '0') : 0;
    }
    placement_make(members, n, NULL, 0, &placement);
    return placement;
}

static uint64_t hash_of_orders(const struct placement *placement)
{
    uint64_t rank[MEMBERS_MAX], hash = 0;

    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        size_t n = placement_rank(placement, slot, rank);

        for (size_t i = 0; i < n; i++) {
            hash = hash * 31 + rank[i];
        }
    }
    return hash;
}

/* The number is that of the orders before members had labels. Another one would move content. */
static void test_zones__without_labels_nothing_moves(void **)
{
    const struct placement plain = layout("-----", NULL), apart = layout("abcde", "11111"),
                           together = layout("aaaaa", NULL);

    assert_int_equal(hash_of_orders(&plain), 0x298799d999d5c0d8u);
    assert_int_equal(hash_of_orders(&apart), hash_of_orders(&plain));
    assert_int_equal(hash_of_orders(&together), hash_of_orders(&plain));
}

static void test_zones__the_first_copies_are_in_different_zones(void **)
{
    static const char *const layouts[] = {"aabbcc", "aaaabc", "aab--", "abcabcabcabcabca"};

    for (size_t i = 0; i < sizeof layouts / sizeof layouts[0]; i++) {
        const struct placement placement = layout(layouts[i], "9112345678912345");
        uint64_t rank[MEMBERS_MAX];

        for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
            assert_int_equal(placement_rank(&placement, slot, rank), placement.n);
            assert_int_equal(placement_zones_of(&placement, rank, 3), 3);
            assert_int_equal(placement_count_members(&placement, rank, placement.n), placement.n);
        }
    }
}

static void test_zones__shares_follow_the_weights(void **)
{
    const struct placement placement = layout("aabbcc", "141414");
    unsigned slots[MEMBERS_MAX];

    placement_count_slots(&placement, 3, slots);
    for (size_t i = 0; i < placement.n; i++) {
        unsigned percent = 100 * slots[i] / PLACEMENT_SLOTS, wanted = i % 2 == 0 ? 20 : 80;

        assert_in_range(percent, wanted - 3, wanted + 3);
    }
}

static void test_zones__a_heavier_member_only_gains(void **)
{
    const struct placement before = layout("aabbcc", "111111"), after = layout("aabbcc", "311111");

    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        for (uint64_t id = 2; id <= 6; id++) {
            assert_true(placement_wants(&before, slot, 3, id) ||
                        !placement_wants(&after, slot, 3, id));
        }
    }
}

/* --- in the log ------------------------------------------------------------------------------- */

/* The members 1 and 2 are in zone a, and 3 is in b. */
static void form(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_8);
    assert_int_equal(site_update_member(fixture, 1, ZONE("a")), OK);
    site_join(fixture, 2, ZONE("a"));
    site_join(fixture, 3, ZONE("b"));
}

static enum error push_small(struct catalog_fixture *fixture, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_blob_commit_content(&command, &id, text_of("ci"), text_of("dev/a"), &digest, SITE_SLOT,
                                text_of(content));
    return fixture_apply(fixture, &command);
}

static bool is_unfiled(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_blob(&txn, digest, &blob), OK);
    catalog_read_end(&txn);
    return blob.is_unfiled;
}

static void test_zones__a_push_needs_two_of_three(void **)
{
    struct catalog_fixture fixture;

    form(&fixture);
    assert_int_equal(site_push(&fixture, "with two zones", IDS(1, 2)), OK);
    assert_int_equal(site_join_only(&fixture, 4, ZONE("c")), OK);
    assert_int_equal(site_push(&fixture, "beside a join that has not ended", IDS(1, 2)), OK);
    site_join(&fixture, 4, ZONE("c"));
    assert_int_equal(site_push(&fixture, "with three", IDS(1, 2)), ERROR_UNAVAILABLE);
    assert_non_null(strstr(fixture.result.why.text, "two zones"));
    assert_int_equal(site_push(&fixture, "with three", IDS(1, 4)), OK);
    fixture_end(&fixture);
}

static void test_zones__the_log_counts_only_without_a_zone_with_a_majority(void **)
{
    const struct digest digest = digest_of_text("small");
    struct catalog_fixture fixture;

    form(&fixture);
    site_join(&fixture, 4, ZONE("c"));
    assert_int_equal(push_small(&fixture, "small"), OK);
    /* Two files in one zone are no reason to drop the bytes, however long the others take. */
    site_hold(&fixture, 1, &digest, true);
    fixture.time_ms += 60000;
    site_hold(&fixture, 2, &digest, true);
    assert_true(is_unfiled(&fixture, &digest));
    site_hold(&fixture, 3, &digest, true);
    assert_false(is_unfiled(&fixture, &digest));
    assert_int_equal(site_update_member(&fixture, 4, NO_VOTE), OK);
    assert_int_equal(push_small(&fixture, "other"), ERROR_UNAVAILABLE);
    fixture_end(&fixture);
}

static void test_votes__one_voter_is_one_copy_and_the_last(void **)
{
    struct catalog_fixture fixture;

    form(&fixture);
    assert_int_equal(site_update_member(&fixture, 2, NO_VOTE), OK);
    assert_int_equal(push_small(&fixture, "two voters"), OK);
    assert_int_equal(site_update_member(&fixture, 3, NO_VOTE), OK);
    assert_int_equal(push_small(&fixture, "one voter"), ERROR_UNAVAILABLE);
    assert_int_equal(site_update_member(&fixture, 1, NO_VOTE), ERROR_DENIED);
    assert_int_equal(site_remove_member(&fixture, 1), ERROR_DENIED);
    assert_int_equal(site_join_only(&fixture, 101, NO_VOTE), ERROR_DENIED);
    fixture_end(&fixture);
}

static void test_labels__stay_with_the_name(void **)
{
    struct catalog_fixture fixture;
    struct member_record member;
    struct catalog_txn txn;

    form(&fixture);
    assert_int_equal(site_update_member(&fixture, 3, NO_VOTE), OK);
    site_join(&fixture, 3, ZONE("elsewhere")); /* It only announces its addresses. */
    site_join(&fixture, 103, (struct label_change){.weight = 4});
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_member(&txn, 103, &member), OK);
    assert_true(bytes_equal_string(member.labels.zone, "b") && member.labels.is_nonvoting);
    assert_int_equal(member_weight(&member.labels), 4);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_labels__need_their_level_and_valid_values(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_8 - 1);
    assert_int_equal(site_join_only(&fixture, 2, ZONE("a")), ERROR_INVALID);
    assert_int_equal(site_update_member(&fixture, 1, ZONE("a")), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_8);
    assert_int_equal(site_update_member(&fixture, 1, ZONE("a\"b")), ERROR_INVALID);
    assert_int_equal(site_update_member(&fixture, 1, (struct label_change){.weight = 101}),
                     ERROR_INVALID);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_zones__without_labels_nothing_moves),
        cmocka_unit_test(test_zones__the_first_copies_are_in_different_zones),
        cmocka_unit_test(test_zones__shares_follow_the_weights),
        cmocka_unit_test(test_zones__a_heavier_member_only_gains),
        cmocka_unit_test(test_zones__a_push_needs_two_of_three),
        cmocka_unit_test(test_zones__the_log_counts_only_without_a_zone_with_a_majority),
        cmocka_unit_test(test_votes__one_voter_is_one_copy_and_the_last),
        cmocka_unit_test(test_labels__stay_with_the_name),
        cmocka_unit_test(test_labels__need_their_level_and_valid_values),
    };

    return cmocka_run_group_tests_name("store/zones", tests, NULL, NULL);
}
