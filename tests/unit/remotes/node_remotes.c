/* Tags of another registry through three nodes (tests/lib/blob_cluster.h): one lookup for all
 * of them, and what clients get when the registry fails (tests/lib/fake_upstream.h). */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/remotes/remote_settings.h"
#include "tests/lib/remote_cluster.h"

/* --- tags and manifests ----------------------------------------------------------------------- */

static void test_tag__is_asked_once_for_all_nodes(void **)
{
    struct image image;
    struct tag_record tag;
    struct catalog_txn txn;

    image_put(&image, "1", 1000);
    for (unsigned i = 0; i < 3 * NODES; i++) {
        expect_tag(i % NODES, &image, true);
    }
    assert_int_equal(fake_asked(UPSTREAM_TAG), 1);
    assert_int_equal(fake_asked(UPSTREAM_MANIFEST), 0); /* Whoever only looks costs no pull. */
    for (unsigned i = 0; i < 2 * NODES; i++) {
        expect_manifest(i % NODES, TAG_TARGET, &image);
    }
    assert_int_equal(fake_asked(UPSTREAM_TAG), 1);
    assert_int_equal(fake_asked(UPSTREAM_MANIFEST), 1);
    catalog_read(cluster.catalog, &txn); /* One entry brought both. */
    assert_int_equal(catalog_tag(&txn, BYTES_LITERAL(WEB), BYTES_LITERAL("1"), &tag), OK);
    catalog_read_end(&txn);
    free(image.data);
}

static void test_tag__moves_when_it_is_not_believed_any_more(void **)
{
    struct image old, new;

    put_hub(FRESH_MS, REMOTE_FOR_EVER);
    image_put(&old, "1", 1000);
    expect_manifest(0, TAG_TARGET, &old);
    image_put(&new, "1", 2000);
    usleep(2 * FRESH_MS * 1000);
    for (unsigned i = 0; i < NODES; i++) {
        expect_tag(i, &new, true);
        expect_manifest(i, TAG_TARGET, &new);
    }
    fake_set_mood(true, false, 0);
    {
        char target[300];

        snprintf(target, sizeof target, "/cached/" WEB "/manifests/%s", old.digest);
        expect_manifest(1, target, &old); /* By digest the old one is still there. */
    }
    free(old.data);
    free(new.data);
}

static void answer_soon(void *)
{
    usleep(500 * 1000);
    fake_set_mood(false, false, 0);
}

static void test_tag__cached_one_outlives_its_registry(void **)
{
    struct image image;
    uint64_t begun_ms;
    uv_thread_t thread;

    put_hub(FRESH_MS, REMOTE_FOR_EVER);
    image_put(&image, "1", 1000);
    expect_manifest(0, TAG_TARGET, &image);
    fake_set_mood(true, false, 0);
    usleep(2 * FRESH_MS * 1000);
    for (unsigned i = 0; i < NODES; i++) {
        expect_tag(i, &image, false);
        expect_manifest(i, TAG_TARGET, &image);
    }
    fake_set_mood(false, true, 0); /* It takes the lookup and says nothing. */
    usleep(2500 * 1000);           /* Until nobody believes the last answer. */
    begun_ms = clock_monotonic_ms();
    expect_tag(0, &image, false);
    expect_tag(1, &image, false);
    assert_in_range(clock_monotonic_ms() - begun_ms, 0, 2 * 3200);
    drop_image(&image); /* Nobody is told of it any more, while its registry still says nothing. */
    assert_int_equal(uv_thread_create(&thread, answer_soon, NULL), 0);
    assert_int_not_equal(ask_status(0, "HEAD", TAG_TARGET, NULL, BYTES_NONE), 200);
    assert_int_equal(uv_thread_join(&thread), 0);
    free(image.data);
}

static void test_tag__unknown_only_if_the_registry_says_so(void **)
{
    const char *target = "/cached/" WEB "/manifests/2";

    fake_set_mood(true, false, 0);
    for (unsigned i = 0; i < NODES; i++) {
        assert_int_equal(ask_status(i, "HEAD", target, NULL, BYTES_NONE), 503);
    }
    fake_set_mood(false, false, 0);
    for (unsigned i = 0; i < 3 * NODES; i++) {
        assert_int_equal(ask_status(i % NODES, "GET", target, NULL, BYTES_NONE), 404);
    }
    /* One for each node at most while it was down, and one for all afterwards. */
    assert_in_range(fake_asked(UPSTREAM_TAG), 2, NODES + 1);
    assert_int_equal(ask_status(0, "GET", "/cached/other/web/manifests/1", NULL, BYTES_NONE), 404);
}

static void test_tag__stays_for_a_while_when_it_is_deleted(void **)
{
    struct image image;
    struct catalog_txn txn;
    uint64_t gone_ms = 0;

    put_hub(FRESH_MS, REMOTE_FOR_EVER);
    image_put(&image, "1", 1000);
    expect_manifest(0, TAG_TARGET, &image);
    fake_remove("library/web", "1");
    usleep(2 * FRESH_MS * 1000);
    expect_tag(1, &image, false);
    for (int i = 0; i < POLLS_MAX && gone_ms == 0; i++) { /* The log learns it a little later. */
        catalog_read(cluster.catalog, &txn);
        gone_ms = catalog_tag_gone(&txn, BYTES_LITERAL(WEB), BYTES_LITERAL("1"));
        catalog_read_end(&txn);
        usleep(1000);
    }
    assert_true(gone_ms > 0);
    free(image.data);
}

static void test_offline__asks_nothing(void **)
{
    struct remote_settings settings;
    struct image image;

    image_put(&image, "1", 1000);
    expect_manifest(0, TAG_TARGET, &image);
    remote_settings_default(&settings);
    settings.upstream = "https://registry.test";
    settings.is_offline = true;
    put_settings(&settings);
    for (unsigned i = 0; i < NODES; i++) {
        expect_tag(i, &image, true);
        assert_int_equal(ask_status(i, "GET", "/cached/" WEB "/manifests/2", NULL, BYTES_NONE),
                         404);
        assert_int_equal(ask_status(i, "GET", image.layer_target, NULL, BYTES_NONE), 404);
    }
    assert_int_equal(fake_asked(UPSTREAM_TAG), 1);
    assert_int_equal(fake_asked(UPSTREAM_BLOB), 0);
    free(image.data);
}

static void test_manifest__is_served_without_a_quorum(void **)
{
    struct image image;
    struct answer answer;

    image_put(&image, "1", 1000);
    set_quorum(false);
    expect_manifest(0, TAG_TARGET, &image);
    ask(0, "GET", image.layer_target, NULL, BYTES_NONE, &answer);
    assert_int_equal(answer.status, 200); /* Its size is known by the manifest that was served. */
    assert_true(bytes_equal(buffer_view(&answer.body), image.layer));
    buffer_release(&answer.body);
    set_quorum(true);
    free(image.data);
}

/* --- lists ------------------------------------------------------------------------------------ */

static void expect_body(unsigned node, const char *target, const char *body)
{
    struct answer answer;

    ask(node, "GET", target, NULL, BYTES_NONE, &answer);
    assert_int_equal(answer.status, 200);
    assert_string_equal(buffer_string(&answer.body), body);
    buffer_release(&answer.body);
}

static void test_lists__are_never_empty_because_of_a_failure(void **)
{
    char target[300];
    struct image image;

    image_put(&image, "1", 1000);
    fake_put("library/web", "10", IMAGE_TYPE, bytes_of_string(image.manifest));
    fake_put("library/web", "0.9", IMAGE_TYPE, bytes_of_string(image.manifest));
    snprintf(target, sizeof target, "/cached/" WEB "/referrers/%s", image.digest);
    fake_set_mood(true, false, 0);
    assert_int_equal(ask_status(0, "GET", "/cached/" WEB "/tags", NULL, BYTES_NONE), 503);
    assert_int_equal(ask_status(0, "GET", target, NULL, BYTES_NONE), 503);
    fake_set_mood(false, false, 0);
    expect_body(1, "/cached/" WEB "/tags", "[\"0.9\",\"1\",\"10\"]");
    expect_body(2, "/cached/" WEB "/tags", "[\"0.9\",\"1\",\"10\"]");
    assert_in_range(fake_asked(UPSTREAM_TAGS), 2, 3);
    free(image.data);
}

/* --- uses and room ---------------------------------------------------------------------------- */

static uint64_t last_pull(const struct digest *digest)
{
    struct catalog_txn txn;
    uint64_t pulled_ms;

    catalog_read(cluster.catalog, &txn);
    pulled_ms = catalog_last_pull(&txn, BYTES_LITERAL(WEB), digest);
    catalog_read_end(&txn);
    return pulled_ms;
}

static void test_uses__the_log_learns_of_pulls_and_evicts_the_rest(void **)
{
    struct manifest_record manifest;
    struct catalog_txn txn;
    struct digest digest;
    struct image image;
    uint64_t first_ms;
    enum error error = OK;

    image_put(&image, "1", 5000);
    digest_of(DIGEST_SHA256, bytes_of_string(image.manifest), &digest);
    expect_manifest(0, TAG_TARGET, &image);
    first_ms = last_pull(&digest);
    assert_true(first_ms > 0);
    expect_manifest(0, TAG_TARGET, &image);
    for (int i = 0; i < POLLS_MAX && last_pull(&digest) == first_ms; i++) {
        usleep(10000);
    }
    assert_true(last_pull(&digest) > first_ms);
    put_hub(60000, 1000);
    pthread_mutex_lock(&cluster.lock);
    cluster.status.role = ROLE_LEADER;
    pthread_mutex_unlock(&cluster.lock);
    for (int i = 0; i < POLLS_MAX && error == OK; i++) {
        usleep(10000);
        catalog_read(cluster.catalog, &txn);
        error = catalog_manifest(&txn, BYTES_LITERAL(WEB), &digest, &manifest);
        catalog_read_end(&txn);
    }
    assert_int_not_equal(error, OK);
    free(image.data);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, remotes_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_tag__is_asked_once_for_all_nodes),
        TEST(test_tag__moves_when_it_is_not_believed_any_more),
        TEST(test_tag__cached_one_outlives_its_registry),
        TEST(test_tag__unknown_only_if_the_registry_says_so),
        TEST(test_tag__stays_for_a_while_when_it_is_deleted),
        TEST(test_offline__asks_nothing),
        TEST(test_manifest__is_served_without_a_quorum),
        TEST(test_lists__are_never_empty_because_of_a_failure),
        TEST(test_uses__the_log_learns_of_pulls_and_evicts_the_rest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
