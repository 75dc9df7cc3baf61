/* What is collected and when: gc.collect, grace periods, drops, and claims that came too late. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/grace_watch.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/content_fixture.h"

constexpr unsigned GRACE_MS = 10000;
/* What a grant lasts: half as long again. */
constexpr unsigned GRANT_MS = GRACE_MS + GRACE_MS / 2;

static void begin(struct catalog_fixture *fixture)
{
    const struct collection_setting setting = {GRACE_MS};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_collection_put(&command, &id, text_of("admin"), &setting);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct collect_result collect(struct catalog_fixture *fixture, uint64_t after_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct collect_result collected;

    fixture->time_ms += after_ms;
    command_collect(&command, &id, text_of("node/1"), UINT64_MAX, COLLECT_MAX);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(collect_result_read(fixture->result.body, &collected), OK);
    return collected;
}

static bool has_blob(struct catalog_fixture *fixture, const char *content)
{
    struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;
    bool has;

    catalog_read(fixture->catalog, &txn);
    has = catalog_blob(&txn, &digest, &blob) == OK;
    catalog_read_end(&txn);
    return has;
}

static enum error commit_as_of(struct catalog_fixture *fixture, const char *content,
                               uint64_t as_of_ms)
{
    static const uint64_t holders[] = {1, 2};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(content);

    command_blob_commit(&command, &id, text_of("ci"), text_of("dev/a"), &digest, strlen(content), 0,
                        holders, 2, as_of_ms);
    return fixture_apply(fixture, &command);
}

/* False: it is gone. */
static bool renew(struct catalog_fixture *fixture, const char *repository, const char *content)
{
    const struct content_name name = {text_of(repository), digest_of_text(content)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_grace_renew(&command, &id, text_of("ci"), &name, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    return !grace_renew_missed(fixture->result.body);
}

/* A finished upload without a manifest goes when its grace period is over, and not before. */
static void test_upload_without_manifest(void **)
{
    struct catalog_fixture fixture;
    struct collect_result collected;
    char hash[65];

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
    collected = collect(&fixture, GRACE_MS);
    assert_int_equal(collected.graces, 0);
    assert_true(has_blob(&fixture, "layer"));
    collected = collect(&fixture, GRANT_MS - GRACE_MS);
    assert_int_equal(collected.links, 1);
    assert_int_equal(collected.blobs, 1);
    assert_int_equal(collected.bytes, strlen("layer"));
    assert_false(has_blob(&fixture, "layer"));
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

/* What a manifest names stays for ever; after its deletion for a grace period, then all of it goes.
 */
static void test_image(void **)
{
    struct catalog_fixture fixture;
    struct collect_result collected;
    struct digest image;
    char hash[65];

    fixture_init(&fixture);
    begin(&fixture);
    image = fixture_image(&fixture, "dev/a", "image", "v1");
    assert_int_equal(collect(&fixture, 100 * GRANT_MS).graces, 0);
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/a", &image), OK);
    assert_int_equal(collect(&fixture, GRACE_MS).graces, 0);
    collected = collect(&fixture, GRANT_MS);
    assert_int_equal(collected.blobs, 3);
    assert_false(has_blob(&fixture, "image"));
    assert_false(has_blob(&fixture, "layer of image"));
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

/* Some clients push a manifest as a blob first: nothing of it stays behind. */
static void test_manifest_pushed_as_blob(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "image"), OK);
    image = fixture_image(&fixture, "dev/a", "image", "v1");
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/a", &image), OK);
    assert_int_equal(collect(&fixture, GRACE_MS).graces, 0);
    assert_int_equal(collect(&fixture, GRANT_MS).blobs, 3);
    assert_false(has_blob(&fixture, "image"));
    fixture_release(&fixture);
}

/* The same bytes are a manifest and, of another manifest, the config: who asks whether the manifest
 * is there does not end the link that the other one needs. */
static void test_manifest_that_is_a_config(void **)
{
    const struct digest inner = digest_of_text("inner");
    const struct reference reference = {REFERENCE_CONFIG, inner, strlen("inner"), false, "", 0, 0};
    struct catalog_fixture fixture;
    struct manifest_put put = fixture_put_of("dev/a", "outer");
    struct catalog_txn txn;

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "inner"), OK);
    (void)fixture_image(&fixture, "dev/a", "inner", "v1");
    put.references = &reference;
    put.n_references = 1;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_true(renew(&fixture, "dev/a", "inner"));
    assert_int_equal(collect(&fixture, 10 * GRANT_MS).links, 0);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_link(&txn, text_of("dev/a"), &inner), OK);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

/* A layer that another repository needs stays, and goes from the one that does not. */
static void test_shared_layer(void **)
{
    struct digest layer = digest_of_text("layer of image");
    struct catalog_fixture fixture;
    struct collect_result collected;
    struct catalog_txn txn;
    struct digest image;

    fixture_init(&fixture);
    begin(&fixture);
    image = fixture_image(&fixture, "dev/a", "image", "v1");
    fixture_image(&fixture, "dev/b", "image", "v1");
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/a", &image), OK);
    collected = collect(&fixture, 2 * GRANT_MS);
    assert_int_equal(collected.links, 2);
    assert_int_equal(collected.blobs, 0);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_link(&txn, text_of("dev/a"), &layer), ERROR_BLOB_UNKNOWN);
    assert_int_equal(catalog_link(&txn, text_of("dev/b"), &layer), OK);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

/* HEAD said yes: from then on it is there for another grace period. */
static void test_renewal(void **)
{
    struct digest layer = digest_of_text("layer");
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_false(catalog_grace_is_short(&txn, text_of("dev/a"), &layer, fixture.time_ms));
    assert_true(
        catalog_grace_is_short(&txn, text_of("dev/a"), &layer, fixture.time_ms + GRANT_MS - 1));
    catalog_read_end(&txn);
    fixture.time_ms += GRANT_MS - 100;
    assert_true(renew(&fixture, "dev/a", "layer"));
    assert_int_equal(collect(&fixture, GRACE_MS).graces, 0);
    assert_int_equal(collect(&fixture, GRANT_MS).blobs, 1);
    /* Nothing comes back by a renewal. */
    assert_false(renew(&fixture, "dev/a", "layer"));
    assert_false(has_blob(&fixture, "layer"));
    fixture_release(&fixture);
}

static size_t drops_after(struct catalog_fixture *fixture, uint64_t time_ms)
{
    const struct drop after = {.time_ms = time_ms};
    struct drop drop;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    DROP_FOR_EACH (drop, &txn, &after) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

/* A push that found the old generation's files and whose entry comes after the drop is refused; the
 * next one makes a new generation. */
static void test_generations(void **)
{
    struct catalog_fixture fixture;
    struct blob_record first, second;
    struct digest layer = digest_of_text("layer");
    struct catalog_txn txn;
    uint64_t before_ms;

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(commit_as_of(&fixture, "layer", fixture.time_ms), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &layer, &first), OK);
    catalog_read_end(&txn);
    before_ms = fixture.time_ms;
    assert_int_equal(collect(&fixture, GRANT_MS).blobs, 1);
    assert_int_equal(drops_after(&fixture, 0), 1);
    assert_int_equal(commit_as_of(&fixture, "layer", before_ms), ERROR_UNAVAILABLE);
    assert_false(has_blob(&fixture, "layer"));
    assert_int_equal(commit_as_of(&fixture, "layer", fixture.time_ms - 10), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &layer, &second), OK);
    catalog_read_end(&txn);
    assert_true(second.generation > first.generation);
    /* The old files are still to be removed wherever they are. */
    assert_int_equal(drops_after(&fixture, 0), 1);
    fixture_release(&fixture);
}

/* The list of drops ends, and a claim from before what it holds is refused. */
static void test_forgotten_drops(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(commit_as_of(&fixture, "layer", 0), OK);
    assert_int_equal(collect(&fixture, GRANT_MS).blobs, 1);
    collect(&fixture, DROPS_KEPT_MS);
    assert_int_equal(drops_after(&fixture, 0), 0);
    assert_int_equal(commit_as_of(&fixture, "other", 5), ERROR_UNAVAILABLE);
    assert_int_equal(commit_as_of(&fixture, "other", fixture.time_ms), OK);
    /* Known since before then: whoever holds it holds it. */
    assert_int_equal(commit_as_of(&fixture, "other", fixture.time_ms), OK);
    fixture_release(&fixture);
}

/* Files without a record are listed as dropped; what has one is not touched. */
static void test_unknown(void **)
{
    struct digest digests[] = {digest_of_text("left over"), digest_of_text("layer")};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
    id = fixture_id(&fixture);
    command = fixture_command();
    command_drop_unknown(&command, &id, text_of("node/1"), digests, 2);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(drops_after(&fixture, 0), 1);
    assert_true(has_blob(&fixture, "layer"));
    fixture_release(&fixture);
}

constexpr uint64_t LOG_MS = 1795392000000; /* The log's time when the steady clock began. */
constexpr unsigned JUMP_MS = 24 * 3600 * 1000;
constexpr unsigned LOOK_MS = 500;

/* Looks until then, with an entry before each, at a log that is ahead by jump_ms. */
static uint64_t watch_until(struct grace_watch *watch, uint64_t from_ms, uint64_t end_ms,
                            uint64_t jump_ms)
{
    for (; from_ms <= end_ms; from_ms += LOOK_MS) {
        grace_watch_poll(watch, from_ms, LOG_MS + jump_ms + from_ms, LOG_MS + jump_ms + from_ms,
                         GRACE_MS);
    }
    return grace_watch_end(watch, end_ms);
}

/* A member that was just started vouches for nothing that was promised before; one that saw the log
 * for a grace period does, whoever led. */
static void test_watch_of_a_start(void **)
{
    struct grace_watch watch = {};
    uint64_t begin_ms = 1000;

    assert_int_equal(watch_until(&watch, begin_ms, begin_ms + GRACE_MS - LOOK_MS, 0), 0);
    assert_int_equal(grace_watch_wait(&watch, begin_ms + GRACE_MS - LOOK_MS, GRACE_MS, LOG_MS),
                     LOOK_MS);
    assert_int_equal(watch_until(&watch, begin_ms + GRACE_MS, begin_ms + GRACE_MS, 0),
                     LOG_MS + begin_ms + GRACE_MS);
    assert_int_equal(grace_watch_wait(&watch, begin_ms + GRACE_MS, GRACE_MS, LOG_MS), 0);
}

/* The log's time jumps by a day: all grace periods end at once by it. None is taken that began less
 * than a grace period ago; then, with no jump after it, the new time holds. */
static void test_watch_of_a_jump(void **)
{
    struct grace_watch watch = {};
    uint64_t jump_ms = 1000 + 10 * GRACE_MS, granted_ms = jump_ms - LOOK_MS, now_ms, end_ms;

    assert_int_equal(watch_until(&watch, 1000, granted_ms, 0), LOG_MS + granted_ms);
    for (now_ms = jump_ms; now_ms < granted_ms + GRACE_MS; now_ms += LOOK_MS) {
        end_ms = watch_until(&watch, now_ms, now_ms, JUMP_MS);
        assert_true(end_ms < LOG_MS + granted_ms + GRANT_MS);
        /* How long it says that it will take is how long it takes. */
        assert_in_range(now_ms + grace_watch_wait(&watch, now_ms, GRACE_MS, LOG_MS + JUMP_MS),
                        granted_ms + GRACE_MS, jump_ms + GRANT_MS + LOOK_MS);
    }
    end_ms = watch_until(&watch, now_ms, jump_ms + GRANT_MS + LOOK_MS, JUMP_MS);
    assert_int_equal(end_ms, LOG_MS + JUMP_MS + jump_ms + GRANT_MS + LOOK_MS);
}

/* Nothing is written for a day, and the next entry is of another time: a grace period that began in
 * the same look counts by the time from before. */
static void test_watch_of_a_quiet_log(void **)
{
    struct grace_watch watch = {};
    uint64_t now_ms, last_ms = 1000 + 2 * GRACE_MS, end_ms = last_ms + 10 * GRACE_MS;

    (void)watch_until(&watch, 1000, last_ms, 0);
    for (now_ms = last_ms; now_ms < end_ms; now_ms += LOOK_MS) {
        grace_watch_poll(&watch, now_ms, LOG_MS + last_ms, LOG_MS + now_ms, GRACE_MS);
        assert_int_equal(grace_watch_end(&watch, now_ms), LOG_MS + now_ms);
    }
    assert_int_equal(watch_until(&watch, end_ms, end_ms, JUMP_MS), LOG_MS + end_ms);
}

/* Grace periods that the proposer does not vouch for stay, whatever the entry's time says. */
static void test_collect_by(void **)
{
    struct catalog_fixture fixture;
    struct collect_result result;
    struct collected last;
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    uint64_t end_ms;

    fixture_init(&fixture);
    begin(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
    end_ms = fixture.time_ms + GRANT_MS;
    for (int is_over = 0; is_over < 2; is_over++) {
        fixture.time_ms += JUMP_MS;
        command = fixture_command();
        id = fixture_id(&fixture);
        command_collect(&command, &id, text_of("node/1"), end_ms - 1 + (uint64_t)is_over, 10);
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        assert_int_equal(collect_result_read(fixture.result.body, &result), OK);
        assert_int_equal(result.blobs, is_over);
    }
    catalog_read(fixture.catalog, &txn);
    catalog_collected(&txn, &last);
    catalog_read_end(&txn);
    assert_int_equal(last.blobs, 1);
    assert_int_equal(last.bytes, strlen("layer"));
    assert_int_equal(last.began_ms, fixture.time_ms);
    fixture_release(&fixture);
}

/* An upload to another repository is about to finish, and has found that the content exists. So the
 * content must outlive its last link, which nobody has renewed. */
static void test_collect__keeps_content_whose_own_grace_period_runs(void **)
{
    static const unsigned levels[] = {LEVEL_FIRST, LEVEL_9, LEVEL_10};

    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        struct catalog_fixture fixture;
        struct collect_result collected;

        fixture_init(&fixture);
        fixture_set_level(&fixture, levels[i]);
        begin(&fixture);
        assert_int_equal(fixture_blob(&fixture, "dev/a", "needed"), OK);
        assert_int_equal(fixture_blob(&fixture, "dev/a", "abandoned"), OK);
        fixture.time_ms += GRACE_MS;
        assert_true(renew(&fixture, "", "needed"));
        collected = collect(&fixture, GRACE_MS);
        if (collected.links != 2 || !has_blob(&fixture, "needed") ||
            has_blob(&fixture, "abandoned")) {
            fail_msg("level %u: the wrong content was collected", levels[i]);
        }
        assert_int_equal(collect(&fixture, GRACE_MS).blobs, 1);
        assert_false(renew(&fixture, "", "needed"));
        fixture_end(&fixture);
    }
}

static uint64_t grace_end_of(struct catalog_fixture *fixture, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct catalog_txn txn;
    uint64_t until_ms;

    catalog_read(fixture->catalog, &txn);
    until_ms = catalog_grace_until(&txn, text_of("dev/a"), &digest);
    catalog_read_end(&txn);
    return until_ms;
}

/* A client was told that the manifest exists, and is about to push an index that lists it. */
static void test_renewal__gives_a_manifest_a_grace_period(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    begin(&fixture);
    (void)fixture_image(&fixture, "dev/a", "image", NULL);
    assert_int_equal(grace_end_of(&fixture, "image"), 0);
    assert_true(renew(&fixture, "dev/a", "image"));
    assert_true(grace_end_of(&fixture, "image") >= fixture.time_ms + GRACE_MS);
    assert_true(renew(&fixture, "dev/a", "layer of image"));
    assert_int_equal(grace_end_of(&fixture, "layer of image"), 0);
    /* The ends of that period and of the layer's own one take nothing from the image. */
    assert_true(renew(&fixture, "", "layer of image"));
    assert_int_equal(collect(&fixture, GRANT_MS).graces, 2);
    assert_true(has_blob(&fixture, "image"));
    assert_true(has_blob(&fixture, "layer of image"));
    fixture_end(&fixture);
}

/* A member that was cut off may have missed the deletion of the image. */
static void test_renewal__is_needed_for_the_layer_of_an_image_in_an_old_view(void **)
{
    const struct digest layer = digest_of_text("layer of image");
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    uint64_t limit_ms;

    fixture_init(&fixture);
    begin(&fixture);
    (void)fixture_image(&fixture, "dev/a", "image", "v1");
    limit_ms = fixture.time_ms + GRACE_MS / 2;
    catalog_read(fixture.catalog, &txn);
    assert_false(catalog_grace_is_short(&txn, text_of("dev/a"), &layer, limit_ms));
    assert_true(catalog_grace_is_short(&txn, text_of("dev/a"), &layer, limit_ms + 1));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_drops__list_each_digest_once_and_can_be_read_in_pages(void **)
{
    const struct digest digests[] = {digest_of_text("one"), digest_of_text("two")};
    struct drop drop, place = {.time_ms = 0};
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    for (int round = 0; round < 2; round++) {
        MUST(command_drop_unknown, ADMIN, digests, 2);
        assert_int_equal(drops_after(&fixture, 0), 2);
    }
    catalog_read(fixture.catalog, &txn);
    for (size_t left = 2; left > 0; left--) {
        struct drop first = {.time_ms = 0};
        size_t n = 0;

        DROP_FOR_EACH (drop, &txn, &place) {
            first = n++ == 0 ? drop : first;
        }
        assert_int_equal(n, left);
        assert_int_equal(first.time_ms, fixture.time_ms);
        place = first;
    }
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_commands__keep_their_limits(void **)
{
    static const uint64_t ten_years_ms = 3650ull * 24 * 3600 * 1000;
    const struct {
        const char *name;
        struct collection_setting setting;
        enum error error;
    } rows[] = {
        {"too short", {GRACE_MIN_MS - 1}, ERROR_INVALID},
        {"the shortest", {GRACE_MIN_MS}, OK},
        {"the longest", {ten_years_ms}, OK},
        {"too long", {ten_years_ms + 1}, ERROR_INVALID},
    };
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    for (size_t i = 0; i < COUNT(rows); i++) {
        EXPECT(rows[i].name, RUN(command_collection_put, ADMIN, &rows[i].setting), rows[i].error);
    }
    MUST(command_collect, ADMIN, UINT64_MAX, COLLECT_MAX);
    assert_int_equal(RUN(command_collect, ADMIN, UINT64_MAX, COLLECT_MAX + 1), ERROR_INVALID);
    fixture_end(&fixture);
}

/* A negative end would wrap around, and confirm every grace period. */
static void test_watch__confirms_nothing_before_the_log_began(void **)
{
    const uint64_t began_ms = 10 * GRACE_MS;
    struct grace_watch watch = {};

    for (uint64_t log_ms = 1; log_ms <= 2 * GRACE_MS + 1; log_ms += LOOK_MS) {
        grace_watch_poll(&watch, began_ms + log_ms, log_ms, log_ms, GRACE_MS);
    }
    assert_int_equal(grace_watch_end(&watch, began_ms + 2 * GRACE_MS), 2 * GRACE_MS);
    assert_int_equal(grace_watch_end(&watch, began_ms - 1), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_upload_without_manifest),
        cmocka_unit_test(test_image),
        cmocka_unit_test(test_manifest_pushed_as_blob),
        cmocka_unit_test(test_manifest_that_is_a_config),
        cmocka_unit_test(test_shared_layer),
        cmocka_unit_test(test_renewal),
        cmocka_unit_test(test_generations),
        cmocka_unit_test(test_forgotten_drops),
        cmocka_unit_test(test_unknown),
        cmocka_unit_test(test_watch_of_a_start),
        cmocka_unit_test(test_watch_of_a_jump),
        cmocka_unit_test(test_watch_of_a_quiet_log),
        cmocka_unit_test(test_collect_by),
        cmocka_unit_test(test_collect__keeps_content_whose_own_grace_period_runs),
        cmocka_unit_test(test_renewal__gives_a_manifest_a_grace_period),
        cmocka_unit_test(test_renewal__is_needed_for_the_layer_of_an_image_in_an_old_view),
        cmocka_unit_test(test_drops__list_each_digest_once_and_can_be_read_in_pages),
        cmocka_unit_test(test_commands__keep_their_limits),
        cmocka_unit_test(test_watch__confirms_nothing_before_the_log_began),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
