/* remote.manifest, remote.tag, remote.listed and remote.drop: what a remote has from its upstream.
 */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/level.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#define WEB "hub/library/web"

static enum error tell_tag(struct catalog_fixture *fixture, const char *tag, const char *manifest,
                           uint64_t gone_ms)
{
    struct cached_tag_update news = {
        .repository = text_of(WEB), .tag = text_of(tag), .gone_ms = gone_ms};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    if (manifest != NULL) {
        news.digest = digest_of_text(manifest);
    }
    command_remote_tag(&command, &id, text_of("node/1"), &news);
    return fixture_apply(fixture, &command);
}

static enum error freeze(struct catalog_fixture *fixture, bool is_frozen)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_freeze(&command, &id, text_of("ann"), text_of("hub"), is_frozen, text_of(""));
    return fixture_apply(fixture, &command);
}

static enum error drop(struct catalog_fixture *fixture, const char *content, bool is_allowed)
{
    const struct remote_drop drop = {text_of("hub"), digest_of_text(content), is_allowed,
                                     text_of("stolen key")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_drop(&command, &id, text_of("ann"), &drop);
    return fixture_apply(fixture, &command);
}

static void assert_tag(struct catalog_fixture *fixture, const char *tag, const char *manifest)
{
    const struct digest wanted = digest_of_text(manifest);
    struct digest digest;

    assert_int_equal(fixture_tag(fixture, WEB, tag, &digest), OK);
    assert_true(digest_equal(&digest, &wanted));
}

/* An index comes with the one platform that was pulled, and the rest may come later. */
static void test_cached__references_may_be_missing(void **)
{
    const struct cached_parts image = {
        .manifest = "amd64", .layers = {"base", "app"}, .here = {"base"}};
    const struct cached_parts index = {
        .manifest = "index", .images = {"amd64", "arm64"}, .tag = "1"};
    const struct cached_parts rest = {
        .manifest = "amd64", .layers = {"base", "app"}, .here = {"app"}};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    assert_int_equal(cache_parts(&fixture, WEB, &image), OK);
    assert_int_equal(cache_parts(&fixture, WEB, &index), OK);
    assert_tag(&fixture, "1", "index");
    assert_true(has_link(&fixture, WEB, "base"));
    assert_false(has_link(&fixture, WEB, "app"));
    assert_int_equal(cache_parts(&fixture, WEB, &rest), OK);
    assert_true(has_link(&fixture, WEB, "app"));
    fixture_end(&fixture);
}

/* The remote is the author of what it brings, whoever proposed or asked. */
static void test_cached__comes_in_the_name_of_the_remote(void **)
{
    struct manifest_record manifest;
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct tag_record tag;
    struct digest image;

    remote_fixture_init(&fixture);
    image = cache_one(&fixture, WEB, "web", "1");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_manifest(&txn, text_of(WEB), &image, &manifest), OK);
    assert_true(bytes_equal_string(manifest.pusher, "remote/hub"));
    assert_int_equal(catalog_tag(&txn, text_of(WEB), text_of("1"), &tag), OK);
    assert_true(bytes_equal_string(tag.actor, "remote/hub"));
    assert_int_equal(catalog_last_pull(&txn, text_of(WEB), &image), fixture.time_ms);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_cached__blobs_belong_to_a_manifest(void **)
{
    const struct cached_parts stray = {.manifest = "web", .layers = {"app"}, .here = {"secret"}};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/own", "secret"), OK);
    assert_int_equal(cache_parts(&fixture, WEB, &stray), OK);
    assert_false(has_link(&fixture, WEB, "secret"));
    assert_int_equal(cache_parts(&fixture, "dev/own", &stray), ERROR_NOT_FOUND);
    assert_int_equal(cache_parts(&fixture, "Not/a name", &stray), ERROR_INVALID);
    fixture_end(&fixture);
}

/* A manifest may name a blob that is private here: that gives no right to it. */
static void test_cached__links_without_a_download_only_what_the_remote_has(void **)
{
    const struct cached_parts names = {.manifest = "names", .layers = {"secret", "layer of web"}};
    struct cached_blob blob = {digest_of_text("secret"), strlen("secret"), NULL, 0};
    struct cached_image image = {
        .repository = text_of("hub/library/other"), .blobs = &blob, .n_blobs = 1};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "web", "1");
    assert_int_equal(fixture_blob(&fixture, "dev/own", "secret"), OK);
    assert_int_equal(cache_parts(&fixture, "hub/library/other", &names), OK);
    image.as_of_ms = fixture.time_ms;
    assert_int_equal(cache_image(&fixture, &image), ERROR_BLOB_UNKNOWN);
    blob = (struct cached_blob){digest_of_text("layer of web"), strlen("layer of web"), NULL, 0};
    assert_int_equal(cache_image(&fixture, &image), OK);
    assert_true(has_link(&fixture, "hub/library/other", "layer of web"));
    fixture_end(&fixture);
}

static void test_cached__a_refused_entry_leaves_nothing(void **)
{
    const uint64_t nobody[] = {77};
    struct cached_blob blob = {digest_of_text("app"), strlen("app"), nobody, 1};
    const struct cached_parts parts = {.manifest = "web", .layers = {"app"}};
    struct catalog_fixture fixture;
    struct made_manifest made;
    struct cached_image image = {.repository = text_of(WEB),
                                 .manifests = &made,
                                 .n_manifests = 1,
                                 .blobs = &blob,
                                 .n_blobs = 1};
    struct buffer packed;

    remote_fixture_init(&fixture);
    made = made_of(&parts, &packed);
    made.as_of_ms = image.as_of_ms = fixture.time_ms;
    assert_int_equal(cache_image(&fixture, &image), ERROR_UNAVAILABLE); /* Nobody has the blob. */
    assert_int_equal(fixture_manifest(&fixture, WEB, &made.digest), ERROR_REPOSITORY_UNKNOWN);
    buffer_release(&packed);
    fixture_end(&fixture);
}

static void test_cached_tag__moves_to_what_is_here(void **)
{
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "one", "latest");
    (void)cache_one(&fixture, WEB, "two", NULL);
    assert_int_equal(tell_tag(&fixture, "latest", "three", 0), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(tell_tag(&fixture, "latest", "two", 0), OK);
    assert_tag(&fixture, "latest", "two");
    assert_int_equal(tell_tag(&fixture, "new", "one", 0), OK);
    assert_tag(&fixture, "new", "one");
    assert_int_equal(tell_tag(&fixture, "not a tag", "one", 0), ERROR_INVALID);
    fixture_end(&fixture);
}

struct gone_list {
    char text[256];
};

static struct gone_list gone_tags(struct catalog_fixture *fixture)
{
    struct gone_list list = {""};
    struct gone_tag gone;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    GONE_TAG_FOR_EACH (gone, &txn, text_of("hub"), NULL) {
        size_t size = strlen(list.text);

        snprintf(list.text + size, sizeof list.text - size, BYTES_FMT ":" BYTES_FMT "@%llu ",
                 BYTES_ARG(gone.repository), BYTES_ARG(gone.tag), (unsigned long long)gone.gone_ms);
    }
    catalog_read_end(&txn);
    return list;
}

static void test_cached_tag__stays_while_its_upstream_lacks_it(void **)
{
    struct catalog_fixture fixture;
    struct digest digest;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "one", "1");
    (void)cache_one(&fixture, WEB, "two", "2");
    assert_int_equal(tell_tag(&fixture, "3", NULL, 500), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(tell_tag(&fixture, "1", NULL, 500), OK);
    assert_int_equal(tell_tag(&fixture, "1", NULL, 600), OK); /* The first time counts. */
    assert_int_equal(tell_tag(&fixture, "2", NULL, 700), OK);
    assert_string_equal(gone_tags(&fixture).text, WEB ":1@500 " WEB ":2@700 ");
    assert_tag(&fixture, "1", "one");
    assert_int_equal(tell_tag(&fixture, "1", "one", 0), OK); /* It is back. */
    assert_string_equal(gone_tags(&fixture).text, WEB ":2@700 ");
    assert_int_equal(tell_tag(&fixture, "2", NULL, 0), OK); /* For good. */
    assert_int_equal(fixture_tag(&fixture, WEB, "2", &digest), ERROR_MANIFEST_UNKNOWN);
    assert_string_equal(gone_tags(&fixture).text, "");
    fixture_end(&fixture);
}

static void test_cached_tag__stands_still_while_frozen(void **)
{
    const struct cached_parts moved = {.manifest = "two", .tag = "latest"};
    const struct cached_parts new_tag = {.manifest = "two", .tag = "2"};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "one", "latest");
    assert_int_equal(freeze(&fixture, true), OK);
    assert_int_equal(cache_parts(&fixture, WEB, &moved), ERROR_CONFLICT);
    assert_int_equal(cache_parts(&fixture, WEB, &new_tag), OK);
    assert_int_equal(tell_tag(&fixture, "latest", "two", 0), ERROR_CONFLICT);
    assert_int_equal(tell_tag(&fixture, "latest", "one", 0), OK);
    assert_int_equal(tell_tag(&fixture, "latest", NULL, 0), ERROR_CONFLICT);
    assert_tag(&fixture, "latest", "one");
    assert_int_equal(freeze(&fixture, false), OK);
    assert_int_equal(tell_tag(&fixture, "latest", "two", 0), OK);
    assert_tag(&fixture, "latest", "two");
    fixture_end(&fixture);
}

static enum error tell_listed(struct catalog_fixture *fixture, const char *tag, bool is_listed)
{
    const struct listed_tag tags[] = {{text_of("not-cached"), false}, {text_of(tag), is_listed}};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_listed(&command, &id, text_of("node/1"), text_of(WEB), tags, 2);
    return fixture_apply(fixture, &command);
}

/* No other tag may have a record. */
static void assert_unlisted(struct catalog_fixture *fixture, const char *tag, bool is_unlisted)
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(tag_is_unlisted(&txn, text_of(WEB), text_of(tag)), is_unlisted);
    assert_int_equal(repository_has_unlisted_tags(&txn, text_of(WEB)), is_unlisted);
    assert_false(repository_has_unlisted_tags(&txn, text_of("hub/library/we")));
    assert_int_equal(table_count(&txn, TABLE_UNLISTED_TAGS), is_unlisted);
    catalog_read_end(&txn);
}

static void test_unlisted__follows_the_upstream_unless_frozen(void **)
{
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_12);
    (void)cache_one(&fixture, WEB, "one", "1");
    assert_int_equal(tell_listed(&fixture, "1", false), OK);
    assert_int_equal(tell_tag(&fixture, "1", "one", 0), OK); /* A pull confirms the tag. */
    assert_unlisted(&fixture, "1", true);
    assert_int_equal(tell_listed(&fixture, "no tag", true), ERROR_INVALID);
    assert_int_equal(freeze(&fixture, true), OK);
    assert_int_equal(tell_listed(&fixture, "1", true), ERROR_CONFLICT);
    assert_unlisted(&fixture, "1", true);
    assert_int_equal(freeze(&fixture, false), OK);
    assert_int_equal(tell_listed(&fixture, "1", true), OK);
    assert_unlisted(&fixture, "1", false);
    fixture_end(&fixture);
}

static void test_unlisted__ends_when_the_tag_moves_or_goes(void **)
{
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_12);
    (void)cache_one(&fixture, WEB, "one", "1");
    assert_int_equal(tell_listed(&fixture, "1", false), OK);
    (void)cache_one(&fixture, WEB, "two", "1");
    assert_unlisted(&fixture, "1", false);
    assert_int_equal(tell_listed(&fixture, "1", false), OK);
    assert_unlisted(&fixture, "1", true);
    assert_int_equal(drop(&fixture, "two", false), OK);
    assert_unlisted(&fixture, "1", false);
    fixture_end(&fixture);
}

static void test_blocked__goes_everywhere_and_stays_out(void **)
{
    const struct cached_parts bad = {.manifest = "bad", .tag = "1"};
    const struct cached_parts layer = {
        .manifest = "good", .layers = {"layer of bad"}, .here = {"layer of bad"}};
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct blocked blocked;
    struct digest digest;

    remote_fixture_init(&fixture);
    digest = cache_one(&fixture, WEB, "bad", "1");
    (void)cache_one(&fixture, "hub/library/copy", "bad", "latest");
    assert_int_equal(drop(&fixture, "bad", false), OK);
    assert_false(remote_drop_has_more(&fixture.result));
    assert_int_equal(fixture_manifest(&fixture, WEB, &digest), ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, "hub/library/copy", &digest),
                     ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(cache_parts(&fixture, WEB, &bad), ERROR_DENIED);
    catalog_read(fixture.catalog, &txn);
    assert_true(catalog_remote_blocks(&txn, text_of("hub"), &digest, &blocked));
    assert_true(bytes_equal_string(blocked.actor, "ann"));
    assert_true(bytes_equal_string(blocked.why, "stolen key"));
    assert_false(catalog_remote_blocks(&txn, text_of("quay"), &digest, NULL));
    catalog_read_end(&txn);
    assert_int_equal(drop(&fixture, "bad", true), OK);
    assert_int_equal(drop(&fixture, "bad", true), ERROR_NOT_FOUND);
    assert_int_equal(cache_parts(&fixture, WEB, &bad), OK);
    /* A layer, too. */
    assert_int_equal(cache_parts(&fixture, WEB, &layer), OK);
    assert_int_equal(drop(&fixture, "layer of bad", false), OK);
    assert_false(has_link(&fixture, WEB, "layer of bad"));
    assert_int_equal(cache_parts(&fixture, WEB, &layer), ERROR_DENIED);
    fixture_end(&fixture);
}

static struct replication_count count(struct catalog_fixture *fixture)
{
    struct replication_count count;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_count_replication(&txn, 3, &count);
    catalog_read_end(&txn);
    return count;
}

static void lose(struct catalog_fixture *fixture, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_blob_holders(&command, &id, 1, &digest, 1, false, fixture->time_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* What the upstream has is not lost without a copy, unless somebody pushed it, too. */
static void test_cached__is_not_lost_without_a_copy(void **)
{
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "web", "1");
    lose(&fixture, "layer of web");
    assert_int_equal(count(&fixture).lost, 0);
    assert_int_equal(count(&fixture).under_replicated, 0);
    assert_int_equal(count(&fixture).blobs, 2);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "layer of web"), OK);
    assert_int_equal(count(&fixture).lost, 0);
    lose(&fixture, "layer of web");
    assert_int_equal(count(&fixture).lost, 1);
    assert_int_equal(fixture_unlink(&fixture, "dev/web", "layer of web"), OK);
    assert_int_equal(count(&fixture).lost, 0);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cached__references_may_be_missing),
        cmocka_unit_test(test_cached__comes_in_the_name_of_the_remote),
        cmocka_unit_test(test_cached__blobs_belong_to_a_manifest),
        cmocka_unit_test(test_cached__links_without_a_download_only_what_the_remote_has),
        cmocka_unit_test(test_cached__a_refused_entry_leaves_nothing),
        cmocka_unit_test(test_cached_tag__moves_to_what_is_here),
        cmocka_unit_test(test_cached_tag__stays_while_its_upstream_lacks_it),
        cmocka_unit_test(test_cached_tag__stands_still_while_frozen),
        cmocka_unit_test(test_unlisted__follows_the_upstream_unless_frozen),
        cmocka_unit_test(test_unlisted__ends_when_the_tag_moves_or_goes),
        cmocka_unit_test(test_blocked__goes_everywhere_and_stays_out),
        cmocka_unit_test(test_cached__is_not_lost_without_a_copy),
    };

    return cmocka_run_group_tests_name("store/cached", tests, NULL, NULL);
}
