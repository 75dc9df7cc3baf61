/* settings.put, quota.put, and what repositories use. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/cached/quota_room.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static enum error set_quota(struct catalog_fixture *fixture, const char *glob, uint64_t max_bytes,
                            uint64_t max_tags)
{
    const struct quota quota = {.max_bytes = max_bytes, .max_tags = max_tags};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_quota_put(&command, &id, text_of("admin"), text_of(glob), &quota);
    return fixture_apply(fixture, &command);
}

static struct quota quota_of(struct catalog_fixture *fixture, const char *glob)
{
    struct catalog_txn txn;
    struct quota quota;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_quota(&txn, text_of(glob), &quota), OK);
    catalog_read_end(&txn);
    return quota;
}

static struct usage usage_of(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    struct usage usage;

    catalog_read(fixture->catalog, &txn);
    catalog_usage(&txn, text_of(repository), &usage);
    catalog_read_end(&txn);
    return usage;
}

static void test_quota__content_counts_once_in_a_repository(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(set_quota(&fixture, "dev/**", 100, 10), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(quota_of(&fixture, "dev/**").used.bytes, 10);
    assert_int_equal(fixture_blob(&fixture, "dev/b", "0123456789"), OK);
    assert_int_equal(fixture_blob(&fixture, "prod/b", "0123456789"), OK);
    assert_int_equal(quota_of(&fixture, "dev/**").used.bytes, 20);
    assert_int_equal(usage_of(&fixture, "dev/a").bytes, 10);
    fixture_end(&fixture);
}

static void test_quota__what_grows_past_it_is_refused_and_leaves_no_trace(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(set_quota(&fixture, "dev/**", 15, QUOTA_NONE), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "abcdef"), ERROR_DENIED);
    assert_non_null(strstr(fixture.result.why.text, "dev/** is 15 bytes"));
    assert_non_null(strstr(fixture.result.why.text, "16"));
    assert_int_equal(quota_of(&fixture, "dev/**").used.bytes, 10);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK); /* Counts nothing. */
    assert_int_equal(fixture_blob(&fixture, "dev/a", "abcde"), OK);
    assert_int_equal(fixture_blob(&fixture, "other/a", "abcdef"), OK);
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "abcde"), OK);
    assert_int_equal(quota_of(&fixture, "dev/**").used.bytes, 10);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "edcba"), OK);
    fixture_end(&fixture);
}

static void test_quota__the_narrowest_of_several_refuses(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(set_quota(&fixture, "**", 1000, QUOTA_NONE), OK);
    assert_int_equal(set_quota(&fixture, "dev/*", 5, QUOTA_NONE), OK);
    assert_int_equal(set_quota(&fixture, "zzz/**", 1, QUOTA_NONE), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), ERROR_DENIED);
    assert_int_equal(fixture_blob(&fixture, "dev/a/b", "0123456789"), OK);
    assert_int_equal(quota_of(&fixture, "**").used.bytes, 10);
    assert_int_equal(quota_of(&fixture, "dev/*").used.bytes, 0);
    fixture_end(&fixture);
}

static void test_quota__tags_are_counted_and_given_back(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest image;
    struct usage before;

    fixture_init(&fixture);
    assert_int_equal(set_quota(&fixture, "dev/a", QUOTA_NONE, 1), OK);
    image = fixture_image(&fixture, "dev/a", "one", "1.0");
    before = usage_of(&fixture, "dev/a");
    assert_int_equal(before.tags, 1);
    assert_int_equal(before.bytes,
                     strlen("one") + strlen("config of one") + strlen("layer of one"));
    {
        struct manifest_put put = fixture_put_of("dev/a", "one");
        struct bytes tags[] = {text_of("2.0")};

        put.tags = tags;
        put.n_tags = 1;
        assert_int_equal(fixture_put(&fixture, &put), ERROR_DENIED);
        assert_non_null(strstr(fixture.result.why.text, "1 tags"));
    }
    command = fixture_command();
    id = fixture_id(&fixture);
    command_manifest_delete(&command, &id, text_of("ci"), text_of("dev/a"), &image);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(usage_of(&fixture, "dev/a").tags, 0);
    assert_int_equal(usage_of(&fixture, "dev/a").bytes, before.bytes - strlen("one"));
    assert_int_equal(quota_of(&fixture, "dev/a").used.tags, 0);
    fixture_end(&fixture);
}

static void test_quota__what_is_over_already_may_stay_and_shrink(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "9876543210"), OK);
    assert_int_equal(set_quota(&fixture, "dev/a", 5, 0), OK);
    assert_int_equal(quota_of(&fixture, "dev/a").used.bytes, 20);
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), ERROR_DENIED);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_quota_delete(&command, &id, text_of("admin"), text_of("dev/a"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_quota_delete(&command, &id, text_of("admin"), text_of("dev/a"));
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

static void raise_level(struct catalog_fixture *fixture)
{
    const struct member_record member = {.id = 1,
                                         .name = text_of("node-1"),
                                         .raft_address = text_of("127.0.0.1:1"),
                                         .data_address = text_of("127.0.0.1:2"),
                                         .client_address = text_of("127.0.0.1:3")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_member_put(&command, &id, text_of("node/1"), &member, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_member_announce(&command, &id, text_of("node/1"), 1, QUOTA_NAMED_LEVEL, text_of("1.0"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static enum error room_for(struct catalog_fixture *fixture, const char *repository,
                           const struct digest *digest, uint64_t size)
{
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_quota_room(&txn, text_of(repository), digest, size, 0, &why);
    catalog_read_end(&txn);
    return error;
}

static enum error room(struct catalog_fixture *fixture, const char *repository, uint64_t size)
{
    const struct digest digest = digest_of_text("content that is new");

    return room_for(fixture, repository, &digest, size);
}

/* A client that tells the digest at the end may be sending what is there. */
static void test_quota__content_without_a_digest_may_be_there(void **)
{
    const struct digest there = digest_of_text("0123456789");
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(set_quota(&fixture, "dev/**", 10, QUOTA_NONE), OK);
    assert_int_equal(room_for(&fixture, "dev/a", &there, 10), OK);
    assert_int_equal(room(&fixture, "dev/a", 10), ERROR_DENIED);
    assert_int_equal(room_for(&fixture, "dev/a", NULL, 10), OK);
    assert_int_equal(room_for(&fixture, "dev/a", NULL, 11), ERROR_DENIED);
    assert_int_equal(room_for(&fixture, "dev/b", NULL, 10), ERROR_DENIED);
    fixture_end(&fixture);
}

static void test_quota__what_no_manifest_names_does_not_count(void **)
{
    const uint64_t size = strlen("one") + strlen("config of one") + strlen("layer of one");
    struct catalog_fixture fixture;
    struct manifest_put put = fixture_put_of("dev/a", "two!");
    struct reference reference = {REFERENCE_LAYER,
                                  digest_of_text("layer of two"),
                                  strlen("layer of two"),
                                  false,
                                  "",
                                  0,
                                  false};
    struct buffer command;
    struct command_id id;
    struct digest image;

    fixture_init(&fixture);
    raise_level(&fixture);
    assert_int_equal(set_quota(&fixture, "dev/**", size, QUOTA_NONE), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/b", "of a push that was given up"), OK);
    image = fixture_image(&fixture, "dev/a", "one", "1.0");
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer of two"), OK);
    assert_int_equal(room(&fixture, "dev/a", 1), ERROR_DENIED);
    put.references = &reference;
    put.n_references = 1;
    assert_int_equal(fixture_put(&fixture, &put), ERROR_DENIED);
    assert_non_null(strstr(fixture.result.why.text, "would raise the usage to 44"));
    command = fixture_command();
    id = fixture_id(&fixture);
    command_manifest_delete(&command, &id, text_of("ci"), text_of("dev/a"), &image);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(room(&fixture, "dev/a", size), OK);
    assert_int_equal(room(&fixture, "dev/a", size + 1), ERROR_DENIED);
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(room(&fixture, "dev/a", size - 16), OK);
    assert_int_equal(room(&fixture, "dev/a", size - 15), ERROR_DENIED);
    fixture_end(&fixture);
}

static void expect_unnamed(struct catalog_fixture *fixture, const char *repository, uint64_t bytes)
{
    assert_int_equal(usage_of(fixture, repository).unnamed, bytes);
    assert_int_equal(quota_of(fixture, "**").used.unnamed, bytes);
}

/* The sums follow each grace period, and a quota that is set later begins with them. What was
 * pushed before the level counts until it is pushed again. */
static void test_quota__unnamed_bytes_are_counted_with_the_leases(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest image;

    fixture_init(&fixture);
    assert_int_equal(set_quota(&fixture, "**", 1000, QUOTA_NONE), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "old"), OK);
    expect_unnamed(&fixture, "dev/a", 0);
    raise_level(&fixture);
    expect_unnamed(&fixture, "dev/a", 0);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "old"), OK);
    expect_unnamed(&fixture, "dev/a", 3);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "old"), OK);
    expect_unnamed(&fixture, "dev/a", 3);
    image = fixture_image(&fixture, "dev/a", "one", "1.0");
    expect_unnamed(&fixture, "dev/a", 3);
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "old"), OK);
    expect_unnamed(&fixture, "dev/a", 0);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_manifest_delete(&command, &id, text_of("ci"), text_of("dev/a"), &image);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    expect_unnamed(&fixture, "dev/a", strlen("config of one") + strlen("layer of one"));
    assert_int_equal(set_quota(&fixture, "dev/**", 1, QUOTA_NONE), OK);
    assert_int_equal(quota_of(&fixture, "dev/**").used.unnamed,
                     strlen("config of one") + strlen("layer of one"));
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "config of one"), OK);
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "layer of one"), OK);
    expect_unnamed(&fixture, "dev/a", 0);
    assert_int_equal(usage_of(&fixture, "dev/a").bytes, 0);
    fixture_end(&fixture);
}

constexpr unsigned MANY = 1000;

static void expect_sums(struct catalog_fixture *fixture, uint64_t bytes, uint64_t unnamed)
{
    static const char *const globs[] = {"**", "dev/*", "dev/a"};

    assert_int_equal(usage_of(fixture, "dev/a").bytes, bytes);
    assert_int_equal(usage_of(fixture, "dev/a").unnamed, unnamed);
    for (size_t i = 0; i < sizeof globs / sizeof globs[0]; i++) {
        assert_int_equal(quota_of(fixture, globs[i]).used.bytes, bytes);
        assert_int_equal(quota_of(fixture, globs[i]).used.unnamed, unnamed);
    }
    assert_int_equal(quota_of(fixture, "prod/**").used.bytes, 0);
}

/* One layer is in another image, too, and one is there twice. */
static void test_quota__many_references_of_a_manifest_are_summed(void **)
{
    static struct reference references[MANY + 1];
    const uint64_t one = strlen("one") + strlen("config of one") + strlen("layer of one");
    struct catalog_fixture fixture;
    struct manifest_put put = fixture_put_of("dev/a", "many");
    uint64_t layers = 0;

    fixture_init(&fixture);
    raise_level(&fixture);
    fixture_image(&fixture, "dev/a", "one", "1.0");
    for (size_t i = 0; i < MANY; i++) {
        char layer[32] = "layer of one";

        if (i > 0) {
            snprintf(layer, sizeof layer, "layer %zu", i);
            layers += strlen(layer);
        }
        assert_int_equal(fixture_blob(&fixture, "dev/a", layer), OK);
        references[i] = (struct reference){
            REFERENCE_LAYER, digest_of_text(layer), strlen(layer), false, "", 0, false};
    }
    references[MANY] = references[1];
    put.references = references;
    put.n_references = MANY + 1;
    assert_int_equal(set_quota(&fixture, "**", QUOTA_NONE, QUOTA_NONE), OK);
    assert_int_equal(set_quota(&fixture, "dev/*", one + layers + 3, QUOTA_NONE), OK);
    assert_int_equal(set_quota(&fixture, "dev/a", QUOTA_NONE, 1), OK);
    assert_int_equal(set_quota(&fixture, "prod/**", 0, 0), OK);
    expect_sums(&fixture, one + layers, layers);
    assert_int_equal(fixture_put(&fixture, &put), ERROR_DENIED);
    expect_sums(&fixture, one + layers, layers);
    assert_int_equal(set_quota(&fixture, "dev/*", one + layers + 4, QUOTA_NONE), OK);
    assert_int_equal(fixture_put(&fixture, &put), OK);
    expect_sums(&fixture, one + layers + 4, 0);
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/a", &put.digest), OK);
    expect_sums(&fixture, one + layers, layers);
    fixture_end(&fixture);
}

/* Content that no repository has any more has a grace period, too, which is not of the pattern. */
static void test_quota__of_all_repositories(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    raise_level(&fixture);
    assert_int_equal(set_quota(&fixture, "**", 5, QUOTA_NONE), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "gone"), OK);
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "gone"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "0123456789"), OK);
    assert_int_equal(quota_of(&fixture, "**").used.bytes, 10);
    fixture_end(&fixture);
}

/* One that was over its limit of tags before is not in the way of bytes. */
static void test_quota__each_limit_refuses_what_grows_past_it(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    raise_level(&fixture);
    fixture_image(&fixture, "dev/a", "one", "1.0");
    assert_int_equal(set_quota(&fixture, "dev/**", 30, 0), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "more"), OK);
    assert_int_equal(set_quota(&fixture, "dev/a", 5, QUOTA_NONE), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "and more"), ERROR_DENIED);
    assert_non_null(strstr(fixture.result.why.text, "dev/a is 5 bytes"));
    fixture_end(&fixture);
}

/* --- settings --------------------------------------------------------------------------------- */

static enum error set(struct catalog_fixture *fixture, const char *glob, unsigned copies,
                      unsigned quorum)
{
    const struct replication_setting setting = {copies, quorum};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_settings_put(&command, &id, text_of("admin"), text_of(glob), &setting);
    return fixture_apply(fixture, &command);
}

static unsigned quorum_of(struct catalog_fixture *fixture, const char *repository)
{
    struct replication_setting setting;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_setting(&txn, text_of(repository), &setting);
    catalog_read_end(&txn);
    return setting.write_quorum;
}

static void test_settings__the_longest_pattern_that_matches_holds(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(quorum_of(&fixture, "dev/a"), 2);
    assert_int_equal(set(&fixture, "dev/**", 3, 1), OK);
    assert_int_equal(set(&fixture, "dev/keep/**", 3, 2), OK);
    assert_int_equal(quorum_of(&fixture, ""), 2);
    assert_int_equal(quorum_of(&fixture, "prod/a"), 2);
    assert_int_equal(quorum_of(&fixture, "dev/a"), 1);
    assert_int_equal(quorum_of(&fixture, "dev/keep/a"), 2);
    assert_int_equal(set(&fixture, "dev/keep/**", 0, 0), OK);
    assert_int_equal(quorum_of(&fixture, "dev/keep/a"), 1);
    assert_int_equal(set(&fixture, "dev/keep/**", 0, 0), ERROR_NOT_FOUND);
    assert_int_equal(set(&fixture, "dev/**", 3, 2), OK);
    assert_int_equal(set(&fixture, "", 1, 1), OK);
    assert_int_equal(quorum_of(&fixture, "prod/a"), 1);
    assert_int_equal(quorum_of(&fixture, "dev/a"), 2);
    fixture_end(&fixture);
}

static bool is_recounting(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    bool is_due;

    catalog_read(fixture->catalog, &txn);
    is_due = catalog_copies_are_due(&txn);
    catalog_read_end(&txn);
    return is_due;
}

static void test_settings__an_exact_name_protects_more_than_a_pattern(void **)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_11);
    assert_int_equal(set(&fixture, "shop/**", 1, 1), OK);
    assert_int_equal(set(&fixture, "shop/ui", 3, 2), OK);
    assert_int_equal(set(&fixture, "shop/d*", 3, 2), OK);
    assert_int_equal(set(&fixture, "pay/**", 3, 2), OK);
    assert_int_equal(set(&fixture, "pay/a", 1, 1), OK);
    id = fixture_id(&fixture);
    command_blob_copies(&command, &id, text_of("node/x"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_false(is_recounting(&fixture));
    assert_int_equal(quorum_of(&fixture, "shop/ui"), 1);

    fixture_set_level(&fixture, LEVEL_12);
    assert_true(is_recounting(&fixture));
    assert_int_equal(quorum_of(&fixture, "shop/ui"), 2);
    assert_int_equal(quorum_of(&fixture, "shop/db"), 2);
    assert_int_equal(quorum_of(&fixture, "shop/api"), 1);
    assert_int_equal(quorum_of(&fixture, "pay/a"), 2); /* The upgrade takes no copies away. */
    fixture_end(&fixture);
}

static void test_settings__what_cannot_be_kept_is_refused(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(set(&fixture, "", 2, 3), ERROR_INVALID);
    assert_int_equal(set(&fixture, "", 10, 2), ERROR_INVALID);
    assert_int_equal(set(&fixture, "", 3, 0), ERROR_INVALID);
    assert_int_equal(set(&fixture, "dev/**", 2, 3), ERROR_INVALID);
    assert_int_equal(set(&fixture, "", 3, 3), ERROR_INVALID);
    assert_non_null(strstr(fixture.result.why.text, "add nodes first"));
    fixture_end(&fixture);
}

static void test_settings__a_small_cluster_does_what_it_can(void **)
{
    const struct replication_setting setting = {3, 2};

    assert_int_equal(setting_for_members(setting, 1).copies, 1);
    assert_int_equal(setting_for_members(setting, 1).write_quorum, 1);
    assert_int_equal(setting_for_members(setting, 5).copies, 3);
    assert_int_equal(setting_for_members(setting, 5).write_quorum, 2);
}

/* --- copies of content that repositories share ------------------------------------------------ */

static unsigned copies_of(struct catalog_fixture *fixture, const char *content)
{
    struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    catalog_read_end(&txn);
    return blob.copies;
}

/* As the leader does it after settings changed. */
static void recount(struct catalog_fixture *fixture)
{
    bool is_due = true;

    while (is_due) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);
        struct catalog_txn txn;

        command_blob_copies(&command, &id, text_of("node/1"));
        assert_int_equal(fixture_apply(fixture, &command), OK);
        catalog_read(fixture->catalog, &txn);
        is_due = catalog_copies_are_due(&txn);
        catalog_read_end(&txn);
    }
}

static void check_copies(unsigned level)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct digest digest = digest_of_text("shared");
    struct command_id id;

    fixture_init(&fixture);
    if (level > LEVEL_FIRST) {
        fixture_set_level(&fixture, level);
    }
    assert_int_equal(fixture_blob(&fixture, "scratch/a", "old"), OK);
    assert_int_equal(set(&fixture, "scratch/**", 1, 1), OK);
    assert_int_equal(set(&fixture, "gold/**", 5, 2), OK);
    assert_int_equal(copies_of(&fixture, "old"), 0); /* Not counted anew yet. */
    recount(&fixture);
    assert_int_equal(copies_of(&fixture, "old"), 1);
    assert_int_equal(fixture_blob(&fixture, "scratch/a", "shared"), OK);
    assert_int_equal(copies_of(&fixture, "shared"), 1);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "shared"), OK);
    assert_int_equal(copies_of(&fixture, "shared"), 0);
    assert_int_equal(fixture_blob(&fixture, "gold/a", "shared"), OK);
    assert_int_equal(copies_of(&fixture, "shared"), 5);
    id = fixture_id(&fixture);
    command_blob_unlink(&command, &id, text_of("ci"), text_of("gold/a"), &digest);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(copies_of(&fixture, "shared"), 0);
    assert_int_equal(set(&fixture, "scratch/**", 0, 0), OK);
    recount(&fixture);
    assert_int_equal(copies_of(&fixture, "old"), 0);
    fixture_end(&fixture);
}

static void test_copies__the_repository_that_wants_most_holds(void **)
{
    check_copies(LEVEL_FIRST);
    check_copies(LEVEL_5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_quota__content_counts_once_in_a_repository),
        cmocka_unit_test(test_quota__what_grows_past_it_is_refused_and_leaves_no_trace),
        cmocka_unit_test(test_quota__the_narrowest_of_several_refuses),
        cmocka_unit_test(test_quota__tags_are_counted_and_given_back),
        cmocka_unit_test(test_quota__what_is_over_already_may_stay_and_shrink),
        cmocka_unit_test(test_quota__what_no_manifest_names_does_not_count),
        cmocka_unit_test(test_quota__unnamed_bytes_are_counted_with_the_leases),
        cmocka_unit_test(test_quota__many_references_of_a_manifest_are_summed),
        cmocka_unit_test(test_quota__content_without_a_digest_may_be_there),
        cmocka_unit_test(test_quota__of_all_repositories),
        cmocka_unit_test(test_quota__each_limit_refuses_what_grows_past_it),
        cmocka_unit_test(test_settings__the_longest_pattern_that_matches_holds),
        cmocka_unit_test(test_settings__an_exact_name_protects_more_than_a_pattern),
        cmocka_unit_test(test_settings__what_cannot_be_kept_is_refused),
        cmocka_unit_test(test_settings__a_small_cluster_does_what_it_can),
        cmocka_unit_test(test_copies__the_repository_that_wants_most_holds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
