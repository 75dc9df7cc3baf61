/* The walk through an image, and the limit on nested indexes in the commands of store/. */

#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/freeable.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/replay.h"
#include "tests/lib/nested_fixture.h"
#include "tests/lib/remote_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WEB    "dev/web"
#define CACHED "hub/library/web"

static void begin(struct catalog_fixture *fixture, unsigned level)
{
    remote_fixture_init(fixture);
    fixture_set_level(fixture, level);
}

struct walked {
    size_t n;
    enum error error;
    bool has_missing;
};

static struct walked walk(struct catalog_fixture *fixture, unsigned number, unsigned flags)
{
    struct digest root = nested_digest(number);
    struct walked walked = {.n = 0};
    struct image_cursor cursor;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    image_cursor_open(&cursor, &txn, text_of(WEB), &root, flags);
    while (image_cursor_next(&cursor)) {
        walked.n++;
    }
    walked.error = image_cursor_close(&cursor, NULL);
    walked.has_missing = cursor.has_missing;
    catalog_read_end(&txn);
    return walked;
}

static void assert_too_deep(const struct catalog_fixture *fixture, enum error error)
{
    assert_int_equal(error, ERROR_TOO_LARGE);
    assert_non_null(strstr(fixture->result.why.text, "8 levels"));
}

static void test_push__a_refused_index_leaves_nothing(void **)
{
    struct digest ninth = nested_digest(9);
    struct catalog_fixture fixture;

    begin(&fixture, LEVEL_8);
    assert_int_equal(nested_chain(&fixture, WEB, 8), OK);
    assert_too_deep(&fixture, nested_chain(&fixture, WEB, 9));
    assert_int_equal(fixture_manifest(&fixture, WEB, &ninth), ERROR_MANIFEST_UNKNOWN);
    fixture_end(&fixture);
}

static void test_push__an_older_deep_index_can_be_pushed_again(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, LEVEL_7);
    assert_int_equal(nested_chain(&fixture, WEB, 12), OK);
    fixture_set_level(&fixture, LEVEL_8);
    assert_int_equal(nested_chain(&fixture, WEB, 12), OK);
    assert_too_deep(&fixture, nested_chain(&fixture, WEB, 13));
    assert_int_equal(walk(&fixture, 12, 0).error, ERROR_TOO_LARGE);
    fixture_end(&fixture);
}

/* 1,000 to the power of 8 paths lead to the image. */
static void test_cursor__shared_children_are_read_once(void **)
{
    struct catalog_fixture fixture;
    unsigned children[1000];

    begin(&fixture, LEVEL_8);
    assert_int_equal(nested_chain(&fixture, WEB, 0), OK);
    for (unsigned level = 1; level <= 8; level++) {
        for (size_t i = 0; i < 1000; i++) {
            children[i] = level - 1;
        }
        assert_int_equal(nested_put(&fixture, WEB, level, children, 1000, NULL), OK);
    }
    assert_int_equal(walk(&fixture, 8, 0).n, 9);
    assert_int_equal(walk(&fixture, 8, 0).error, OK);
    assert_int_equal(walk(&fixture, 1, IMAGE_EVERY_PATH).n, 1001);
    assert_int_equal(walk(&fixture, 8, IMAGE_EVERY_PATH).error, ERROR_TOO_LARGE);
    fixture_end(&fixture);
}

static void test_cursor__a_referrer_may_list_its_subject_and_have_gaps(void **)
{
    const struct reference children[] = {{REFERENCE_MANIFEST, nested_digest(1)},
                                         {REFERENCE_MANIFEST, digest_of_text("missing")}};
    struct manifest_put put = fixture_put_of(WEB, "referrer");
    struct catalog_fixture fixture;
    struct walked walked;

    begin(&fixture, LEVEL_8);
    assert_int_equal(nested_chain(&fixture, WEB, 1), OK);
    put.media_type = text_of(INDEX_TYPE);
    put.subject = nested_digest(1);
    put.references = children;
    put.n_references = 2;
    put.allow_missing = true;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    walked = walk(&fixture, 1, 0);
    assert_true(walked.n == 2 && walked.error == OK && !walked.has_missing);
    walked = walk(&fixture, 1, IMAGE_WITH_REFERRERS);
    assert_true(walked.n == 3 && walked.error == OK && walked.has_missing);
    fixture_end(&fixture);
}

/* Compare a random graph with a model of each manifest's height and descendants. Returns the number
 * of indexes that were too deep. */
static unsigned check_graph(unsigned seed, unsigned level)
{
    unsigned heights[64] = {}, n = 1, n_deep = 0;
    uint64_t reached[64] = {1};
    struct catalog_fixture fixture;

    begin(&fixture, level);
    assert_int_equal(nested_chain(&fixture, WEB, 0), OK);
    for (unsigned round = 1; round < 64; round++) {
        unsigned children[4], n_children = 1 + (unsigned)rand_r(&seed) % 4;
        struct walked walked;
        bool is_refused;

        heights[n] = 0;
        reached[n] = UINT64_C(1) << n;
        for (unsigned i = 0; i < n_children; i++) {
            unsigned child = children[i] = (unsigned)rand_r(&seed) % n;

            heights[n] = heights[child] >= heights[n] ? heights[child] + 1 : heights[n];
            reached[n] |= reached[child];
        }
        n_deep += heights[n] > IMAGE_DEPTH_MAX;
        is_refused = heights[n] > IMAGE_DEPTH_MAX && level >= LEVEL_8;
        assert_int_equal(nested_put(&fixture, WEB, n, children, n_children, NULL),
                         is_refused ? ERROR_TOO_LARGE : OK);
        if (is_refused) {
            continue;
        }
        walked = walk(&fixture, n, 0);
        if (walked.error == OK) {
            assert_int_equal(walked.n, __builtin_popcountll(reached[n]));
        } else {
            assert_true(heights[n] > IMAGE_DEPTH_MAX);
        }
        n++;
    }
    fixture_end(&fixture);
    return n_deep;
}

static void test_property__a_walk_is_complete_or_says_so(void **)
{
    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        unsigned n_deep = 0;

        for (unsigned seed = 1; seed <= 20; seed++) {
            n_deep += check_graph(seed, level);
        }
        assert_true(n_deep > 20);
    }
}

static void test_restore__has_the_limit_of_its_level(void **)
{
    static const struct {
        unsigned level, depth, n_deleted;
        enum error error;
    } cases[] = {
        {LEVEL_7, 4, 5, OK},     {LEVEL_7, 5, 6, ERROR_MANIFEST_UNKNOWN},
        {LEVEL_7, 9, 1, OK},     {LEVEL_8, 8, 9, OK},
        {LEVEL_8, 9, 10, OK},    {LEVEL_8, 9, 1, OK},
        {LEVEL_8, 100, 101, OK}, {LEVEL_8, 101, 102, ERROR_TOO_LARGE},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct digest root = nested_digest(cases[i].depth);
        struct buffer command = fixture_command();
        struct catalog_fixture fixture;
        struct command_id id;

        begin(&fixture, LEVEL_7);
        assert_int_equal(nested_chain(&fixture, WEB, cases[i].depth), OK);
        fixture_set_level(&fixture, cases[i].level);
        for (unsigned k = 0; k < cases[i].n_deleted; k++) {
            struct digest digest = nested_digest(cases[i].depth - k);

            assert_int_equal(fixture_delete_manifest(&fixture, WEB, &digest), OK);
        }
        id = fixture_id(&fixture);
        command_undelete(&command, &id, text_of("ci"), text_of(WEB), BYTES_NONE, &root);
        assert_int_equal(fixture_apply(&fixture, &command), cases[i].error);
        assert_int_equal(walk(&fixture, cases[i].depth, 0).has_missing, cases[i].error != OK);
        fixture_end(&fixture);
    }
}

/* Cache the manifests "0" to depth, of one byte each, from the bottom up. */
static enum error cache_chain(struct catalog_fixture *fixture, unsigned depth)
{
    enum error error = OK;

    for (unsigned i = 0; i <= depth && error == OK; i++) {
        const char name[] = {(char)('0' + i), '\0'}, child[] = {(char)('0' + i - 1), '\0'};

        error =
            cache_parts(fixture, CACHED,
                        &(struct cached_parts){.manifest = name, .images = {i > 0 ? child : NULL}});
    }
    return error;
}

static void test_remote__has_the_same_limit(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, LEVEL_8);
    assert_int_equal(cache_chain(&fixture, 8), OK);
    assert_too_deep(&fixture, cache_chain(&fixture, 9));
    fixture_end(&fixture);
}

static void test_eviction__takes_a_deep_image_whole_and_no_other(void **)
{
    for (unsigned depth = 8; depth <= 9; depth++) {
        const struct eviction_goal goal = {.bytes = depth + 1, .now_ms = 1};
        struct buffer command = fixture_command();
        struct catalog_fixture fixture;
        struct evict_result result;
        struct eviction images[2];
        struct catalog_txn txn;
        struct command_id id;

        begin(&fixture, LEVEL_7);
        assert_int_equal(cache_chain(&fixture, depth), OK);
        fixture_set_level(&fixture, LEVEL_8);
        cache_one(&fixture, CACHED, "newer", NULL);
        catalog_read(fixture.catalog, &txn);
        assert_int_equal(catalog_evictions(&txn, text_of("hub"), &goal, images, 2), 1);
        catalog_read_end(&txn);
        id = fixture_id(&fixture);
        command_remote_evict(&command, &id, text_of("node/1"), images, 1);
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        assert_int_equal(evict_result_read(fixture.result.body, &result), OK);
        assert_int_equal(result.manifests, depth + 1);
        fixture_end(&fixture);
    }
}

/* The room in a repository with a leased chain, and 5 bytes that may be evicted. */
static uint64_t room_beside_lease(unsigned level, unsigned depth)
{
    const struct lease lease = {
        .repository = text_of(CACHED), .digest = nested_digest(depth), .holder = text_of("prod")};
    struct buffer command = fixture_command();
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct command_id id;
    struct usage room;

    begin(&fixture, LEVEL_7);
    assert_int_equal(cache_chain(&fixture, depth), OK);
    assert_int_equal(cache_parts(&fixture, CACHED, &(struct cached_parts){.manifest = "other"}),
                     OK);
    fixture_set_level(&fixture, level);
    id = fixture_id(&fixture);
    command_lease_put(&command, &id, text_of("ops"), &lease);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    catalog_read(fixture.catalog, &txn);
    room = freeable_usage(&txn, text_of("**"), NULL, fixture.time_ms);
    catalog_read_end(&txn);
    fixture_end(&fixture);
    return room.bytes;
}

static void test_quota__a_partial_walk_promises_no_room(void **)
{
    assert_int_equal(room_beside_lease(LEVEL_7, 7), 5);
    assert_int_equal(room_beside_lease(LEVEL_7, 8), 6);
    assert_int_equal(room_beside_lease(LEVEL_8, 8), 5);
    assert_int_equal(room_beside_lease(LEVEL_8, 9), 0);
}

/* The room in a repository with one image, while a manifest arrives that names a part of it. */
static uint64_t room_beside_arrival(const char *repository, enum reference_kind kind,
                                    const char *content)
{
    const struct reference reference = {.kind = kind, .digest = digest_of_text(content)};
    const struct arrival arrival = {text_of(repository), &reference, 1};
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct usage room;

    begin(&fixture, LEVEL_8);
    (void)cache_one(&fixture, CACHED, "one", "v1");
    catalog_read(fixture.catalog, &txn);
    room = freeable_usage(&txn, text_of("**"), &arrival, fixture.time_ms);
    catalog_read_end(&txn);
    fixture_end(&fixture);
    return room.bytes;
}

static void test_quota__what_an_arriving_manifest_names_is_no_room(void **)
{
    const size_t manifest = strlen("one"), layer = strlen("layer of one");

    assert_int_equal(room_beside_arrival(WEB, REFERENCE_LAYER, "layer of one"), manifest + layer);
    assert_int_equal(room_beside_arrival(CACHED, REFERENCE_LAYER, "layer of one"), manifest);
    assert_int_equal(room_beside_arrival(CACHED, REFERENCE_MANIFEST, "one"), 0);
}

static void test_digest_set__does_not_contain_a_digest_of_zeros(void **)
{
    struct digest digest = nested_digest(0);
    struct digest_set set = {};

    assert_true(digest_set_add(&set, &digest));
    memset(digest.raw, 0, sizeof digest.raw);
    assert_false(digest_set_has(&set, &digest));
    digest_set_release(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_push__a_refused_index_leaves_nothing),
        cmocka_unit_test(test_push__an_older_deep_index_can_be_pushed_again),
        cmocka_unit_test(test_cursor__shared_children_are_read_once),
        cmocka_unit_test(test_cursor__a_referrer_may_list_its_subject_and_have_gaps),
        cmocka_unit_test(test_property__a_walk_is_complete_or_says_so),
        cmocka_unit_test(test_restore__has_the_limit_of_its_level),
        cmocka_unit_test(test_remote__has_the_same_limit),
        cmocka_unit_test(test_eviction__takes_a_deep_image_whole_and_no_other),
        cmocka_unit_test(test_quota__a_partial_walk_promises_no_room),
        cmocka_unit_test(test_quota__what_an_arriving_manifest_names_is_no_room),
        cmocka_unit_test(test_digest_set__does_not_contain_a_digest_of_zeros),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
