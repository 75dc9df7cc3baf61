/* The quarantines of a followed site, as holds here. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/holds/followed_holds.h"
#include "promotion/holds/holds.h"
#include "promotion/machine/command_table.h"
#include "promotion/views/view.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#include <limits.h>

#define WEB "hub/library/web"

static void site_init(struct catalog_fixture *site)
{
    fixture_init(site);
    catalog_close(site->catalog);
    fixture_add_rows(site, promotion_commands, promotion_commands_n);
    fixture_open(site);
    fixture_set_level(site, LEVEL_7);
    assert_int_equal(put_remote(site, "hub", HUB_SETTINGS), OK);
}

static struct hold quarantine_of(const char *content)
{
    return (struct hold){.id = text_of("01234567890123456789012345"),
                         .kind = HOLD_QUARANTINE,
                         .digest = digest_of_text(content),
                         .blocks_pull = true,
                         .reason = text_of("a backdoor"),
                         .actor = text_of("admin")};
}

static json_t *listing(const char *content)
{
    const struct hold hold = quarantine_of(content);

    return json_pack("{s:[o]}", "holds", view_hold(NULL, &hold));
}

/* Take over the answer, which was requested at asked_ms. */
static enum error follow_at(struct catalog_fixture *site, json_t *answer_taken, uint64_t asked_ms)
{
    const struct hold_follower follower = {"hub", WEB, asked_ms};
    struct catalog_txn txn;
    struct buffer changes;
    struct reason why;
    enum error error;

    buffer_init(&changes, HOLD_CHANGES_MAX * sizeof(struct hold_change));
    catalog_read(site->catalog, &txn);
    error = followed_holds_compare(&txn, &follower, answer_taken, &changes, &why);
    catalog_read_end(&txn);
    for (size_t at = 0; at < changes.size; at += sizeof(struct hold_change)) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(site);
        struct hold_change change;

        memcpy(&change, changes.data + at, sizeof change);
        command_hold_change(&command, &id, &follower, &change);
        assert_int_equal(fixture_apply(site, &command), OK);
    }
    buffer_release(&changes);
    json_decref(answer_taken);
    return error;
}

static enum error follow(struct catalog_fixture *site, json_t *answer_taken)
{
    return follow_at(site, answer_taken, site->time_ms + 1);
}

static bool is_blocked(struct catalog_fixture *site, const char *repository, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct catalog_txn txn;
    struct hold hold;
    bool is_allowed;

    catalog_read(site->catalog, &txn);
    is_allowed = hold_allows_pull(&txn, text_of(repository), &digest, NULL, site->time_ms, &hold);
    catalog_read_end(&txn);
    return !is_allowed;
}

static json_t *holds_of(struct catalog_fixture *site)
{
    json_t *holds = json_array();
    struct hold hold;
    struct catalog_txn txn;

    catalog_read(site->catalog, &txn);
    HOLD_FOR_EACH (hold, &txn, site->time_ms) {
        json_array_append_new(holds, view_hold(&txn, &hold));
    }
    catalog_read_end(&txn);
    return json_pack("{s:o}", "holds", holds);
}

static void test_follow__only_what_came_from_there_is_blocked_everywhere(void **)
{
    struct catalog_fixture site;

    site_init(&site);
    assert_int_equal(follow(&site, listing("one")), OK);
    assert_true(is_blocked(&site, WEB, "one"));
    assert_false(is_blocked(&site, "prod/web", "one"));
    (void)cache_one(&site, WEB, "one", "1");
    assert_int_equal(follow(&site, listing("one")), OK);
    assert_true(is_blocked(&site, "prod/web", "one"));
    assert_int_equal(follow(&site, json_pack("{s:[]}", "holds")), OK);
    assert_false(is_blocked(&site, WEB, "one"));
    fixture_end(&site);
}

static void test_follow__a_team_blocks_only_copies_of_its_repositories(void **)
{
    struct hold hold = quarantine_of("one");
    struct catalog_fixture site;

    site_init(&site);
    (void)cache_one(&site, WEB, "one", "1");
    hold.is_of_team = true;
    hold.repositories = text_of("library/**");
    assert_int_equal(follow(&site, json_pack("{s:[o]}", "holds", view_hold(NULL, &hold))), OK);
    assert_true(is_blocked(&site, WEB, "one"));
    assert_false(is_blocked(&site, "hub/other/web", "one"));
    assert_false(is_blocked(&site, "prod/web", "one"));
    fixture_end(&site);
}

static enum error put_numbered(struct catalog_fixture *site, struct hold hold, unsigned number)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(site);
    char name[PROMOTION_ID_SIZE + 1];

    snprintf(name, sizeof name, "%026u", number);
    hold.id = bytes_of_string(name);
    command_hold_put(&command, &id, hold.actor, &hold);
    return fixture_apply(site, &command);
}

static void test_team_holds__need_their_level_and_leave_room(void **)
{
    struct hold hold = quarantine_of("one");
    struct catalog_fixture site;
    char actor[16];

    site_init(&site);
    hold.is_of_team = true;
    assert_int_equal(put_numbered(&site, hold, 0), ERROR_INVALID);
    fixture_set_level(&site, LEVEL_9);
    for (unsigned i = 0; i < TEAM_HOLDS_MAX; i++) {
        if (i == ACCOUNT_HOLDS_MAX) {
            assert_int_equal(put_numbered(&site, hold, i), ERROR_TOO_LARGE);
        }
        snprintf(actor, sizeof actor, "lead-%u", i / ACCOUNT_HOLDS_MAX);
        hold.actor = bytes_of_string(actor);
        assert_int_equal(put_numbered(&site, hold, i), OK);
    }
    hold.actor = text_of("another");
    assert_int_equal(put_numbered(&site, hold, TEAM_HOLDS_MAX), ERROR_TOO_LARGE);
    assert_int_equal(put_numbered(&site, quarantine_of("one"), TEAM_HOLDS_MAX), OK);
    fixture_end(&site);
}

static void test_follow__platforms_of_an_index_that_never_came(void **)
{
    const struct digest platform = digest_of_text("one");
    json_t *answer = listing("index");
    struct catalog_fixture site;

    site_init(&site);
    (void)cache_one(&site, WEB, "one", "1");
    json_object_set_new(json_array_get(json_object_get(answer, "holds"), 0), "platforms",
                        json_pack("[o]", json_of_digest(&platform)));
    assert_int_equal(follow(&site, answer), OK);
    assert_true(is_blocked(&site, "prod/web", "one"));
    assert_int_equal(follow(&site, json_pack("{s:[]}", "holds")), OK);
    assert_false(is_blocked(&site, "prod/web", "one"));
    fixture_end(&site);
}

static void test_follow__old_and_malformed_lists_lift_nothing(void **)
{
    static const char *const malformed[] = {"[]",
                                            "{}",
                                            "{\"holds\": {}}",
                                            "{\"holds\": [7]}",
                                            "{\"holds\": [{\"kind\": \"quarantine\"}]}",
                                            "{\"holds\": [], \"hidden\": 1}",
                                            "{\"holds\": [], \"hidden\": [{\"fingerprint\": 1}]}"};
    struct catalog_fixture site;

    site_init(&site);
    assert_int_equal(follow(&site, listing("one")), OK);
    assert_int_equal(follow_at(&site, json_pack("{s:[]}", "holds"), site.time_ms - 1), OK);
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++) {
        assert_int_equal(follow(&site, json_loads(malformed[i], 0, NULL)), ERROR_INVALID);
    }
    assert_true(is_blocked(&site, WEB, "one"));
    fixture_end(&site);
}

static void test_follow__hidden_quarantines_count_for_known_digests(void **)
{
    const struct hold listed = quarantine_of("one"), layer = quarantine_of("layer of two");
    struct catalog_fixture site;

    site_init(&site);
    (void)cache_one(&site, WEB, "two", "2");
    assert_int_equal(follow(&site, listing("one")), OK);
    assert_int_equal(follow(&site, json_pack("{s:[], s:[o, o]}", "holds", "hidden",
                                             view_hidden_hold(&listed), view_hidden_hold(&layer))),
                     OK);
    assert_true(is_blocked(&site, WEB, "one") && is_blocked(&site, WEB, "layer of two"));
    fixture_end(&site);
}

static void test_follow__sites_that_follow_each_other_let_it_end(void **)
{
    const struct hold hold = quarantine_of("one");
    struct buffer command = fixture_command();
    struct catalog_fixture first, second;
    struct command_id id;

    site_init(&first);
    site_init(&second);
    id = fixture_id(&first);
    command_hold_put(&command, &id, hold.actor, &hold);
    assert_int_equal(fixture_apply(&first, &command), OK);
    for (unsigned round = 0; round < 4; round++) {
        if (round == 2) {
            assert_true(is_blocked(&first, WEB, "one") && is_blocked(&second, WEB, "one"));
            command = fixture_command();
            id = fixture_id(&first);
            command_hold_lift(&command, &id, hold.actor, hold.id, text_of(""));
            assert_int_equal(fixture_apply(&first, &command), OK);
        }
        assert_int_equal(follow(&second, holds_of(&first)), OK);
        assert_int_equal(follow(&first, holds_of(&second)), OK);
    }
    assert_false(is_blocked(&first, WEB, "one") || is_blocked(&second, WEB, "one"));
    fixture_end(&first);
    fixture_end(&second);
}

static void test_follow__room_is_left_for_own_holds(void **)
{
    json_t *holds = json_array();
    struct catalog_fixture site;
    char name[16];

    site_init(&site);
    for (unsigned i = 0; i < HOLDS_MAX; i++) {
        struct hold hold;

        snprintf(name, sizeof name, "%u", i);
        hold = quarantine_of(name);
        json_array_append_new(holds, view_hold(NULL, &hold));
    }
    assert_int_equal(follow(&site, json_pack("{s:o}", "holds", holds)), ERROR_TOO_LARGE);
    assert_true(is_blocked(&site, WEB, "0"));
    assert_false(is_blocked(&site, WEB, name));
    fixture_end(&site);
}

/* The followed site sets and lifts quarantines, and sometimes becomes another cluster that has lost
 * some of them. Its answers may also be incomplete, or come from a node that names no cluster. */
static void test_follow__only_a_lift_in_the_same_history_ends_a_quarantine(void **)
{
    static const char *const images[] = {"a", "b", "c", "d"};

    for (unsigned seed = 1; seed <= 20; seed++) {
        unsigned random = seed, cluster = 1, is_there = 0, copied_from[4] = {};
        struct catalog_fixture site;

        site_init(&site);
        fixture_set_level(&site, LEVEL_9);
        for (unsigned step = 0; step < 40; step++) {
            unsigned kind = step == 0 ? 9 : (unsigned)rand_r(&random) % 10;
            bool is_complete = kind != 1, names_cluster = kind != 2, has_lost = false;
            json_t *holds = json_array();
            enum error error;

            cluster += kind == 0;
            is_there ^= 1u << ((unsigned)rand_r(&random) % 4);
            for (unsigned i = 0; i < 4; i++) {
                const struct hold hold = quarantine_of(images[i]);

                /* UINT_MAX: it was copied without a cluster, and is lifted as in version 0.8. */
                if (is_there & 1u << i) {
                    json_array_append_new(holds, view_hold(NULL, &hold));
                    copied_from[i] = names_cluster         ? cluster
                                     : copied_from[i] == 0 ? UINT_MAX
                                                           : copied_from[i];
                } else if (is_complete && (copied_from[i] == UINT_MAX ||
                                           (names_cluster && copied_from[i] == cluster))) {
                    copied_from[i] = 0;
                }
                has_lost |= is_complete && copied_from[i] != 0 && !(is_there & 1u << i);
            }
            error = follow(&site, json_pack("{s:o, s:b, s:o*}", "holds", holds, "is_complete",
                                            is_complete, "cluster",
                                            names_cluster ? json_sprintf("%032u", cluster) : NULL));
            assert_int_equal(error, has_lost ? ERROR_CONFLICT : OK);
            for (unsigned i = 0; i < 4; i++) {
                assert_int_equal(is_blocked(&site, WEB, images[i]), copied_from[i] != 0);
            }
        }
        fixture_end(&site);
    }
}

/* This site knows the platforms of an index that it has, and needs no list of them. */
static void test_follow__platforms_of_an_index_that_is_here_are_not_taken_on_trust(void **)
{
    const struct digest other = digest_of_text("other");
    json_t *answer = listing("one");
    struct catalog_fixture site;

    site_init(&site);
    (void)cache_one(&site, WEB, "one", "1");
    json_object_set_new(json_array_get(json_object_get(answer, "holds"), 0), "platforms",
                        json_pack("[o]", json_of_digest(&other)));
    assert_int_equal(follow(&site, answer), OK);
    assert_true(is_blocked(&site, WEB, "one"));
    assert_false(is_blocked(&site, WEB, "other"));
    fixture_end(&site);
}

static void test_follow__a_quarantine_passes_through_two_sites_and_no_more(void **)
{
    struct catalog_fixture sites[3];

    for (size_t i = 0; i < 3; i++) {
        site_init(&sites[i]);
        assert_int_equal(follow(&sites[i], i == 0 ? listing("one") : holds_of(&sites[i - 1])), OK);
        assert_int_equal(is_blocked(&sites[i], WEB, "one"), i < 2);
    }
    for (size_t i = 0; i < 3; i++) {
        fixture_end(&sites[i]);
    }
}

static void test_follow__a_pattern_that_does_not_fit_covers_the_whole_remote(void **)
{
    const size_t longest = NAME_MAX_SIZE - strlen("hub/");
    char pattern[NAME_MAX_SIZE];

    memset(pattern, 'a', sizeof pattern);
    for (size_t size = longest; size <= longest + 1; size++) {
        struct hold hold = quarantine_of("one");
        struct catalog_fixture site;

        site_init(&site);
        hold.is_of_team = true;
        hold.repositories = bytes_of(pattern, size);
        assert_int_equal(follow(&site, json_pack("{s:[o]}", "holds", view_hold(NULL, &hold))), OK);
        assert_int_equal(is_blocked(&site, WEB, "one"), size > longest);
        assert_false(is_blocked(&site, "prod/web", "one"));
        fixture_end(&site);
    }
}

static void test_follow__each_quarantine_keeps_its_mode_and_freezes_stay_behind(void **)
{
    const struct hold freeze = {.id = text_of("01234567890123456789012345"),
                                .kind = HOLD_FREEZE,
                                .reason = text_of("holidays"),
                                .actor = text_of("admin")};
    struct hold mild = quarantine_of("one"), strict = quarantine_of("two");
    struct catalog_fixture site;
    json_t *here;

    site_init(&site);
    mild.blocks_pull = false;
    assert_int_equal(follow(&site, json_pack("{s:[o, o, o]}", "holds", view_hold(NULL, &freeze),
                                             view_hold(NULL, &mild), view_hold(NULL, &strict))),
                     OK);
    assert_false(is_blocked(&site, WEB, "one"));
    assert_true(is_blocked(&site, WEB, "two"));
    here = holds_of(&site);
    assert_int_equal(json_array_size(json_object_get(here, "holds")), 2);
    json_decref(here);
    fixture_end(&site);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_follow__only_what_came_from_there_is_blocked_everywhere),
        cmocka_unit_test(test_follow__a_team_blocks_only_copies_of_its_repositories),
        cmocka_unit_test(test_team_holds__need_their_level_and_leave_room),
        cmocka_unit_test(test_follow__platforms_of_an_index_that_never_came),
        cmocka_unit_test(test_follow__old_and_malformed_lists_lift_nothing),
        cmocka_unit_test(test_follow__hidden_quarantines_count_for_known_digests),
        cmocka_unit_test(test_follow__sites_that_follow_each_other_let_it_end),
        cmocka_unit_test(test_follow__only_a_lift_in_the_same_history_ends_a_quarantine),
        cmocka_unit_test(test_follow__room_is_left_for_own_holds),
        cmocka_unit_test(test_follow__platforms_of_an_index_that_is_here_are_not_taken_on_trust),
        cmocka_unit_test(test_follow__a_quarantine_passes_through_two_sites_and_no_more),
        cmocka_unit_test(test_follow__a_pattern_that_does_not_fit_covers_the_whole_remote),
        cmocka_unit_test(test_follow__each_quarantine_keeps_its_mode_and_freezes_stay_behind),
    };

    return cmocka_run_group_tests_name("promotion/followed_holds", tests, NULL, NULL);
}
