/* remote.used, remote.evict, and the room that remotes make for quotas. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/history.h"
#include "store/catalog/cached/quota_room.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#define WEB "hub/library/web"

/* Choose up to four images, and evict them. */
static struct evict_result evict(struct catalog_fixture *fixture, const struct eviction_goal *goal,
                                 size_t n_expected)
{
    struct eviction images[4];
    struct evict_result result;
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_evictions(&txn, text_of("hub"), goal, images, 4);
    catalog_read_end(&txn);
    assert_int_equal(n, n_expected);
    command = fixture_command();
    id = fixture_id(fixture);
    command_remote_evict(&command, &id, text_of("node/1"), images, n);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(evict_result_read(fixture->result.body, &result), OK);
    return result;
}

static void lease(struct catalog_fixture *fixture, const struct digest *digest)
{
    const struct lease lease = {
        .repository = text_of(WEB), .digest = *digest, .holder = text_of("cluster/prod")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_lease_put(&command, &id, text_of("ops"), &lease);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_evict__takes_what_was_not_pulled_for_longest(void **)
{
    struct eviction_goal goal = {.bytes = 1, .now_ms = 1};
    struct catalog_fixture fixture;
    struct evict_result result;
    struct digest one, two, three;

    remote_fixture_init(&fixture);
    one = cache_one(&fixture, WEB, "one", "1");
    two = cache_one(&fixture, WEB, "two", "2");
    three = cache_one(&fixture, WEB, "three", "3");
    pull(&fixture, WEB, &one);
    result = evict(&fixture, &goal, 1);
    assert_int_equal(result.images, 1);
    assert_int_equal(result.tags, 1);
    assert_int_equal(result.bytes, strlen("two") + strlen("layer of two"));
    assert_int_equal(fixture_manifest(&fixture, WEB, &two), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, WEB, &one), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &three), OK);
    assert_false(has_link(&fixture, WEB, "layer of two"));
    /* By age: all that was pulled before the first one was pulled again. */
    goal = (struct eviction_goal){.before_ms = fixture.time_ms, .now_ms = 1};
    result = evict(&fixture, &goal, 2);
    assert_int_equal(result.images, 2);
    fixture_end(&fixture);
}

/* Content that no other repository has leaves the disks at once. */
static void test_evict__drops_only_what_nobody_else_has(void **)
{
    const struct eviction_goal all = {.before_ms = UINT64_MAX, .now_ms = 1};
    const struct digest own = digest_of_text("layer of one"), shared = digest_of_text("base");
    const struct cached_parts parts = {
        .manifest = "two", .layers = {"base"}, .here = {"base"}, .tag = "2"};
    struct catalog_fixture fixture;
    struct blob_record blob;
    struct catalog_txn txn;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "one", "1");
    assert_int_equal(cache_parts(&fixture, WEB, &parts), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "base"), OK);
    assert_int_equal(evict(&fixture, &all, 2).blobs, 2);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &own, &blob), ERROR_BLOB_UNKNOWN);
    assert_int_equal(catalog_blob(&txn, &shared, &blob), OK);
    assert_false(blob.is_replaceable);
    assert_int_equal(catalog_repository_exists(&txn, text_of(WEB)), ERROR_REPOSITORY_UNKNOWN);
    catalog_read_end(&txn);
    assert_true(has_link(&fixture, "dev/web", "base"));
    fixture_end(&fixture);
}

/* The next pull of a tag that went would bring what it names upstream by then. */
static void test_evict__spares_tags_of_a_frozen_remote(void **)
{
    const struct eviction_goal all = {.before_ms = UINT64_MAX, .now_ms = 1};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest one;

    remote_fixture_init(&fixture);
    one = cache_one(&fixture, WEB, "one", "1");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_freeze(&command, &id, text_of("ann"), text_of("hub"), true, text_of(""));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    (void)evict(&fixture, &all, 0);
    assert_int_equal(fixture_manifest(&fixture, WEB, &one), OK);
    fixture_end(&fixture);
}

/* An index goes with its platforms and signatures; a platform that another index names stays. */
static void test_evict__an_image_goes_as_a_whole(void **)
{
    const struct cached_parts parts[] = {
        {.manifest = "amd64", .layers = {"a"}, .here = {"a"}},
        {.manifest = "arm64", .layers = {"b"}, .here = {"b"}},
        {.manifest = "old", .images = {"amd64", "arm64", "s390x"}, .tag = "1"},
        {.manifest = "signature", .layers = {"s"}, .here = {"s"}, .subject = "old"},
        {.manifest = "new", .images = {"arm64"}, .tag = "2"}};
    const struct eviction_goal goal = {.bytes = 1, .now_ms = 1};
    struct cached_parts cosign = {.manifest = "cosign", .layers = {"c"}, .here = {"c"}};
    const struct digest old = digest_of_text("old");
    struct catalog_fixture fixture;
    char tag[DIGEST_TEXT_MAX + 8], digest[DIGEST_TEXT_MAX];
    struct evict_result result;

    remote_fixture_init(&fixture);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        assert_int_equal(cache_parts(&fixture, WEB, &parts[i]), OK);
    }
    digest_format(&old, digest);
    digest[strlen("sha256")] = '-';
    snprintf(tag, sizeof tag, "%s.sig", digest);
    cosign.tag = tag;
    assert_int_equal(cache_parts(&fixture, WEB, &cosign), OK);
    result = evict(&fixture, &goal, 1);
    assert_int_equal(result.manifests, 4); /* old, amd64, signature, cosign. */
    assert_int_equal(result.blobs, 3);
    assert_false(has_link(&fixture, WEB, "a") || has_link(&fixture, WEB, "s") ||
                 has_link(&fixture, WEB, "c"));
    assert_true(has_link(&fixture, WEB, "b"));
    fixture_end(&fixture);
}

static void test_evict__skips_what_is_in_use(void **)
{
    struct eviction chosen = {.name_size = strlen(WEB)};
    const struct eviction_goal all = {.before_ms = UINT64_MAX, .now_ms = 1};
    struct catalog_fixture fixture;
    struct evict_result result;
    struct digest run, pulled;
    struct buffer command;
    struct command_id id;

    remote_fixture_init(&fixture);
    run = cache_one(&fixture, WEB, "run", "1");
    pulled = cache_one(&fixture, WEB, "pulled", "2");
    lease(&fixture, &run);
    /* Pulled after the leader chose it. */
    memcpy(chosen.name, WEB, strlen(WEB));
    chosen.digest = pulled;
    chosen.pulled_ms = fixture.time_ms;
    pull(&fixture, WEB, &pulled);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_evict(&command, &id, text_of("node/1"), &chosen, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(evict_result_read(fixture.result.body, &result), OK);
    assert_int_equal(result.images, 0);
    assert_int_equal(evict(&fixture, &all, 1).images, 1);
    assert_int_equal(fixture_manifest(&fixture, WEB, &run), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &pulled), ERROR_MANIFEST_UNKNOWN);
    fixture_end(&fixture);
}

static uint64_t intervals_n(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_TAG_INTERVALS);
    catalog_read_end(&txn);
    return n;
}

/* What a tag named stays known for a while after the image left. */
static void test_evict__history_goes_later(void **)
{
    const struct eviction_goal goal = {.bytes = 1, .now_ms = 1};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    fixture.time_ms += HISTORY_KEPT_MS;
    (void)cache_one(&fixture, WEB, "one", "1");
    (void)cache_one(&fixture, WEB, "two", "1");
    (void)cache_one(&fixture, WEB, "three", "1");
    (void)evict(&fixture, &goal, 1);
    assert_int_equal(intervals_n(&fixture), 3);
    fixture.time_ms += HISTORY_KEPT_MS;
    (void)evict(&fixture, &goal, 1);
    assert_int_equal(intervals_n(&fixture), 1);
    (void)evict(&fixture, &goal, 1); /* This one had the tag until now. */
    assert_int_equal(intervals_n(&fixture), 1);
    fixture_end(&fixture);
}

static void test_evict__touches_no_other_repository(void **)
{
    struct eviction chosen = {.name_size = strlen("dev/web"), .pulled_ms = UINT64_MAX};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    remote_fixture_init(&fixture);
    chosen.digest = fixture_image(&fixture, "dev/web", "mine", "1");
    memcpy(chosen.name, "dev/web", strlen("dev/web"));
    pull(&fixture, "dev/web", &chosen.digest);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_evict(&command, &id, text_of("node/1"), &chosen, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(fixture_manifest(&fixture, "dev/web", &chosen.digest), OK);
    fixture_end(&fixture);
}

static uint64_t last_pull(struct catalog_fixture *fixture, const char *repository,
                          const struct digest *digest)
{
    struct catalog_txn txn;
    uint64_t time_ms;

    catalog_read(fixture->catalog, &txn);
    time_ms = catalog_last_pull(&txn, text_of(repository), digest);
    catalog_read_end(&txn);
    return time_ms;
}

static void test_pulls__are_known_of_all_images(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct digest image, none = digest_of_text("none");
    uint64_t time_ms;

    remote_fixture_init(&fixture);
    image = fixture_image(&fixture, "dev/web", "mine", "1");
    assert_int_equal(last_pull(&fixture, "dev/web", &image), 0);
    pull(&fixture, "dev/web", &image);
    time_ms = fixture.time_ms;
    assert_int_equal(last_pull(&fixture, "dev/web", &image), time_ms);
    pull(&fixture, "dev/web", &none); /* Gone meanwhile. */
    assert_int_equal(last_pull(&fixture, "dev/web", &none), 0);
    assert_int_equal(last_pull(&fixture, "dev/web", &image), time_ms);
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/web", &image), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_PULLS) + table_count(&txn, TABLE_PULL_ORDER), 0);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void set_quota(struct catalog_fixture *fixture, const char *glob, uint64_t max_bytes)
{
    const struct quota quota = {.max_bytes = max_bytes, .max_tags = QUOTA_NONE};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_quota_put(&command, &id, text_of("admin"), text_of(glob), &quota);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_quota__a_remote_evicts(void **)
{
    const struct cached_parts large = {.manifest = "large",
                                       .layers = {"more than the quota has room for"},
                                       .here = {"more than the quota has room for"}};
    struct catalog_fixture fixture;
    struct digest one, two, three;

    remote_fixture_init(&fixture);
    set_quota(&fixture, "hub/**", 32);
    one = cache_one(&fixture, WEB, "one", "1"); /* 15 bytes each. */
    two = cache_one(&fixture, WEB, "two", "2");
    pull(&fixture, WEB, &one);
    three = cache_one(&fixture, WEB, "six", "3");
    assert_int_equal(fixture_manifest(&fixture, WEB, &one), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &two), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, WEB, &three), OK);
    assert_int_equal(cache_parts(&fixture, WEB, &large), ERROR_DENIED);
    assert_int_equal(fixture_manifest(&fixture, WEB, &one), OK); /* Nothing was done. */
    fixture_end(&fixture);
}

/* A push finds room under a quota that it shares with a remote. */
static void test_quota__a_cache_costs_no_push_its_place(void **)
{
    const struct digest new = digest_of_text("something new");
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct reason why;
    struct digest one;

    remote_fixture_init(&fixture);
    set_quota(&fixture, "**", 40);
    one = cache_one(&fixture, WEB, "one", "1");
    (void)cache_one(&fixture, WEB, "two", "2");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_quota_room(&txn, text_of("dev/web"), &new, 40, 0, &why), OK);
    assert_int_equal(catalog_quota_room(&txn, text_of("dev/web"), &new, 41, 0, &why), ERROR_DENIED);
    catalog_read_end(&txn);
    /* 4 + 14 + 13 bytes. */
    (void)fixture_image(&fixture, "dev/web", "mine", "1");
    assert_int_equal(fixture_manifest(&fixture, WEB, &one), ERROR_REPOSITORY_UNKNOWN);
    fixture_end(&fixture);
}

static void fill_with_small_images(struct catalog_fixture *fixture)
{
    char name[32];

    for (unsigned i = 0; i < EVICT_IMAGES_MAX + 40; i++) {
        snprintf(name, sizeof name, "image %u", i);
        (void)cache_one(fixture, WEB, name, NULL);
    }
}

/* One command evicts so many images at most; the next one goes on from there. */
static void test_quota__makes_room_in_steps(void **)
{
    struct catalog_fixture fixture;
    struct evict_result result;

    remote_fixture_init(&fixture);
    fill_with_small_images(&fixture);
    set_quota(&fixture, "**", 40);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "mine"), ERROR_CANCELED);
    assert_non_null(strstr(fixture.result.why.text, "try again"));
    assert_false(has_link(&fixture, "dev/web", "mine"));
    assert_int_equal(fixture_blob(&fixture, "dev/web", "mine"), OK);
    result = evict(&fixture, &(struct eviction_goal){.before_ms = UINT64_MAX, .now_ms = 1}, 1);
    assert_int_equal(result.images, 1); /* No more went than had to. */
    fixture_end(&fixture);
}

static enum error room_for(struct catalog_fixture *fixture, uint64_t size)
{
    const struct digest new = digest_of_text("something new");
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_quota_room(&txn, text_of("dev/web"), &new, size, fixture->time_ms, &why);
    catalog_read_end(&txn);
    return error;
}

static void test_quota__what_stays_is_no_room(void **)
{
    const struct cached_parts parts[] = {
        {.manifest = "one", .layers = {"base"}, .here = {"base"}},
        {.manifest = "index", .images = {"one"}},
        {.manifest = "sig", .subject = "index"},
        {.manifest = "two", .layers = {"base", "own"}, .here = {"base", "own"}, .tag = "2"},
        {.manifest = "untagged", .layers = {"base"}}};
    const struct digest index = digest_of_text("index");
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    remote_fixture_init(&fixture);
    set_quota(&fixture, "**", 40);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        assert_int_equal(cache_parts(&fixture, WEB, &parts[i]), OK);
    }
    assert_int_equal(room_for(&fixture, 40), OK);
    lease(&fixture, &index); /* With its platform, layer and signature: 15 bytes. */
    assert_int_equal(room_for(&fixture, 25), OK);
    assert_int_equal(room_for(&fixture, 26), ERROR_DENIED);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_freeze(&command, &id, text_of("ann"), text_of("hub"), true, text_of(""));
    assert_int_equal(fixture_apply(&fixture, &command), OK); /* 6 more: "base" counts once. */
    assert_int_equal(room_for(&fixture, 19), OK);
    assert_int_equal(room_for(&fixture, 20), ERROR_DENIED);
    fixture_end(&fixture);
}

/* Older levels evicted all they could, step by step, and then refused. */
static void test_quota__a_push_that_never_fits_evicts_nothing(void **)
{
    const struct digest first = digest_of_text("image 0");

    for (unsigned level = LEVEL_7 - 1; level <= LEVEL_7; level++) {
        bool is_old = level < LEVEL_7;
        struct catalog_fixture fixture;
        struct digest leased;

        remote_fixture_init(&fixture);
        fixture_set_level(&fixture, level);
        fill_with_small_images(&fixture);
        leased = cache_one(&fixture, WEB, "more than the quota allows", NULL);
        lease(&fixture, &leased);
        set_quota(&fixture, "**", 40);
        assert_int_equal(fixture_blob(&fixture, "dev/web", "mine"),
                         is_old ? ERROR_CANCELED : ERROR_DENIED);
        assert_int_equal(fixture_manifest(&fixture, WEB, &first),
                         is_old ? ERROR_MANIFEST_UNKNOWN : OK);
        fixture_end(&fixture);
    }
}

static void test_quota__nor_does_one_that_another_quota_refuses(void **)
{
    const struct manifest_put put = fixture_put_of("dev/web", "mine");
    const struct digest first = digest_of_text("image 0");
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    fill_with_small_images(&fixture);
    set_quota(&fixture, "**", 40);
    set_quota(&fixture, "dev/**", 3);
    assert_int_equal(fixture_put(&fixture, &put), ERROR_DENIED);
    assert_int_equal(fixture_manifest(&fixture, WEB, &first), OK);
    set_quota(&fixture, "dev/**", 4);
    assert_int_equal(fixture_put(&fixture, &put), ERROR_CANCELED);
    assert_int_equal(fixture_put(&fixture, &put), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_evict__takes_what_was_not_pulled_for_longest),
        cmocka_unit_test(test_evict__drops_only_what_nobody_else_has),
        cmocka_unit_test(test_evict__spares_tags_of_a_frozen_remote),
        cmocka_unit_test(test_evict__an_image_goes_as_a_whole),
        cmocka_unit_test(test_evict__skips_what_is_in_use),
        cmocka_unit_test(test_evict__history_goes_later),
        cmocka_unit_test(test_evict__touches_no_other_repository),
        cmocka_unit_test(test_pulls__are_known_of_all_images),
        cmocka_unit_test(test_quota__a_remote_evicts),
        cmocka_unit_test(test_quota__a_cache_costs_no_push_its_place),
        cmocka_unit_test(test_quota__makes_room_in_steps),
        cmocka_unit_test(test_quota__what_stays_is_no_room),
        cmocka_unit_test(test_quota__a_push_that_never_fits_evicts_nothing),
        cmocka_unit_test(test_quota__nor_does_one_that_another_quota_refuses),
    };

    return cmocka_run_group_tests_name("store/evictions", tests, NULL, NULL);
}
