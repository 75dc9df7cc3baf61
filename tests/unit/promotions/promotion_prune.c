/* Pruning old history: what goes, what stays, and what is said about the rest. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/import.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/statuses.h"
#include "promotion/releases/environment.h"
#include "promotion/retention/expire.h"
#include "promotion/retention/prune.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/prune_marks.h"
#include "tests/lib/prune_fixture.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/release_story.h"

#include <stdio.h>

#define PROD "prod/shop/web"
#define PIPELINE(tags)                                                                             \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"gates\":[{\"id\":\"e2e\",\"type\":\"size\",\"maxImage\":\"1MB\"}],"                         \
    "\"tags\":{\"keepRevisions\":2" tags "}}]}"
#define ONLY_DEV "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"}]}"
#define VERSIONS ",\"version\":\"numbers\",\"channels\":[\"stable\"]"

/* --- a team at work --------------------------------------------------------------------------- */

/* Remove the manifests and the content that nothing keeps. */
static void collect(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct content_name names[EXPIRE_MAX];
    struct untagged untagged;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    UNTAGGED_FOR_EACH (untagged, &txn, BYTES_NONE) {
        assert_true(n < EXPIRE_MAX);
        names[n++] =
            (struct content_name){.repository = untagged.repository, .digest = untagged.digest};
    }
    command_manifest_expire(&command, &id, text_of("caisson"), UINT64_MAX, names, n);
    catalog_read_end(&txn);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    fixture->time_ms += 2 * HOUR_MS;
    command = fixture_command();
    id = fixture_id(fixture);
    command_collection_release(&command, &id, text_of("admin"), UINT64_MAX);
    (void)fixture_apply(fixture, &command); /* Earlier levels refuse it, and need none. */
    command = fixture_command();
    id = fixture_id(fixture);
    command_collect(&command, &id, text_of("caisson"), UINT64_MAX, COLLECT_MAX);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void report(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_status_put_in(&command, &id, text_of("ci"), BYTES_NONE, digest, text_of("e2e"),
                          STATUS_SUCCESS, text_of("https://ci.example.com/1"), text_of("passed"),
                          0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* An image of one layer. Unlike fixture_image(), it can follow collections of long ago. */
static struct digest push_now(struct catalog_fixture *fixture, const char *repository,
                              const char *name, const char *tag)
{
    struct manifest_put put = fixture_put_of(repository, name);
    struct reference layer = {REFERENCE_LAYER, {}, 1000, false, "", 0, false};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct bytes tags[] = {text_of(tag)};

    digest_of(DIGEST_SHA256, bytes_of(put.digest.raw, 32), &layer.digest);
    command_blob_commit(&command, &id, text_of("ci"), put.repository, &layer.digest, layer.size, 0,
                        put.holders, put.n_holders, fixture->time_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    put.references = &layer;
    put.n_references = 1;
    put.tags = tags;
    put.n_tags = 1;
    put.as_of_ms = fixture->time_ms;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

/* Push the image of this name and promote it as that tag; the promotion has the image's name. */
static struct digest promote(struct catalog_fixture *fixture, const char *name, const char *tag)
{
    struct digest digest = push_now(fixture, WEB, name, tag);

    assert_int_equal(shop_create_as(fixture, "ci", name, "prod", WEB, tag, name).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
    return digest;
}

/* A day with one release, which retention and the collection follow. */
static void release(struct catalog_fixture *fixture, unsigned number, const char *tag)
{
    struct digest digest;
    char name[16];

    snprintf(name, sizeof name, "%04u-", number);
    digest = promote(fixture, name, tag);
    report(fixture, &digest);
    (void)retention_run(fixture);
    collect(fixture);
    fixture->time_ms += DAY_MS - 2 * HOUR_MS;
}

/* Releases 1 to n as "stable"; then all is old, and only the last three images exist. */
static void release_long_ago(struct catalog_fixture *fixture, unsigned n)
{
    for (unsigned i = 1; i <= n; i++) {
        release(fixture, i, "stable");
    }
    collect(fixture);
    collect(fixture);
    fixture->time_ms += 2 * MONTH_MS;
}

static void start_team(struct catalog_fixture *fixture, const char *pipeline)
{
    const struct retention_rule newest = {.newest = 2};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    assert_int_equal(shop_pipeline(fixture, "shop", pipeline), OK);
    command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of(""), HOUR_MS);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(put_rule_of(fixture, "prod", "prod/**", "*", "prod", &newest), OK);
    put_rule(fixture, "dev", "dev/**", "*", newest);
    assert_int_equal(keep_history(fixture, MONTH_MS, MONTH_MS, MONTH_MS), OK);
}

static int team_setup(void **state)
{
    shop_setup(state);
    start_team(*state, PIPELINE(""));
    return 0;
}

/* --- looking ---------------------------------------------------------------------------------- */

static bool has_promotion(struct catalog_fixture *fixture, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion promotion;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = promotion_load(&txn, shop_id(name, memory), &promotion);
    catalog_read_end(&txn);
    if (error == OK) {
        promotion_destroy(&promotion);
    }
    return error == OK;
}

static size_t count_intervals(struct catalog_fixture *fixture, const char *repository)
{
    struct tag_interval interval;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    INTERVAL_FOR_EACH (interval, &txn, text_of(repository), BYTES_NONE) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

struct size {
    size_t records, bytes; /* bytes counts both keys and values. */
};

/* All tables but those that keep a fixed number of the latest records, or of days. */
static struct size catalog_size(struct catalog_fixture *fixture)
{
    struct size size = {};
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    for (unsigned table = 0; table < TABLE_N; table++) {
        if (table == TABLE_COMMANDS || table == TABLE_COMMAND_ORDER ||
            table == TABLE_PROMOTION_KEYS || table == TABLE_EVENTS || table == TABLE_STATISTICS) {
            continue;
        }
        TABLE_FOR_EACH (row, &txn, (enum table)table) {
            size.records++;
            size.bytes += row.key.size + row.value.size;
        }
    }
    catalog_read_end(&txn);
    return size;
}

constexpr unsigned MEASURED = 60; /* Releases. */

/* What MEASURED releases add for good, once the first months are over. */
static struct size growth(struct catalog_fixture *fixture)
{
    enum { FIRST = 100 };
    struct size before = {}, after;
    char tag[16];

    for (unsigned i = 1; i <= FIRST + MEASURED; i++) {
        snprintf(tag, sizeof tag, "1.%u", 100 + i);
        release(fixture, i, tag);
        (void)prune_all(fixture);
        before = i == FIRST ? catalog_size(fixture) : before;
    }
    after = catalog_size(fixture);
    return (struct size){after.records - before.records, after.bytes - before.bytes};
}

/* --- size ------------------------------------------------------------------------------------- */

static void test_prune__the_catalog_levels_off(void **state)
{
    const struct size more = growth(*state);

    assert_int_equal(more.records, 0);
    assert_in_range(more.bytes / MEASURED, 0, 10); /* Numbers get longer. */
}

static void test_prune__nothing_by_default(void **state)
{
    assert_int_equal(keep_history(*state, 0, 0, 0), OK);
    assert_in_range(growth(*state).bytes / MEASURED, 2000, 10000);
    assert_int_equal(prune_at(*state, UINT64_MAX, &(struct prune_place){}), 0);
}

static void test_prune__a_version_stays_one_image(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", PIPELINE(VERSIONS)), OK);
    assert_int_equal(growth(fixture).records, MEASURED);
    assert_false(has_tag(fixture, PROD, "1.105"));
    push_now(fixture, WEB, "another", "1.105");
    assert_int_equal(shop_create(fixture, "again", "prod", WEB, "1.105").error, ERROR_CONFLICT);
}

/* --- the settings ----------------------------------------------------------------------------- */

static void test_prune__each_part_has_its_own_time(void **state)
{
    struct catalog_fixture *fixture = *state;

    release_long_ago(fixture, 8);
    assert_int_equal(keep_history(fixture, HISTORY_UNCHANGED, 0, 12 * MONTH_MS), OK);
    assert_int_not_equal(prune_all(fixture), 0);
    assert_int_equal(count_intervals(fixture, PROD), 8);
    assert_int_equal(keep_history(fixture, 0, MONTH_MS, HISTORY_UNCHANGED), OK);
    assert_int_not_equal(prune_all(fixture), 0);
    assert_int_equal(count_intervals(fixture, PROD), 4);
    assert_true(has_promotion(fixture, "0002-"));
}

static void test_prune__never_what_is_fresh(void **state)
{
    struct catalog_fixture *fixture = *state;

    for (unsigned i = 1; i <= 25; i++) {
        release(fixture, i, "stable");
    }
    assert_int_equal(keep_history(fixture, MONTH_MS - 1, 0, 0), ERROR_INVALID);
    assert_int_equal(keep_history(fixture, 0, 0, UINT64_MAX - 1), ERROR_INVALID);
    for (uint64_t kind = 0; kind < 8; kind++) { /* Whatever time and place a leader names. */
        assert_int_equal(prune_at(fixture, UINT64_MAX, &(struct prune_place){.kind = kind}), 0);
    }
    fixture->time_ms += 12 * MONTH_MS; /* A jump of the clock, which the leader does not trust. */
    assert_int_equal(prune_at(fixture, fixture->time_ms - 12 * MONTH_MS, &(struct prune_place){}),
                     0);
}

/* --- the audit trail -------------------------------------------------------------------------- */

static void test_prune__the_trail_stays_one_chain(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest previous = {};
    struct audit_record record;
    struct catalog_txn txn;
    uint64_t number = 0;

    release_long_ago(fixture, 80);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH_BACK (record, &txn, 0) {
        previous = record.previous;
        number = record.number;
        break;
    }
    catalog_read_end(&txn);
    assert_true(number > PRUNE_WORK_MAX);
    (void)prune_all(fixture); /* All but the newest. */
    assert_int_equal(keep_history(fixture, 2 * MONTH_MS, HISTORY_UNCHANGED, HISTORY_UNCHANGED), OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_prune_mark(&txn, HISTORY_AUDIT, BYTES_NONE).n, number - 1);
    assert_int_equal(audit_last_before(&txn, 1), number - 1);
    assert_int_equal(audit_last_before(&txn, fixture->time_ms - DAY_MS), number);
    assert_int_equal(table_count(&txn, TABLE_AUDIT), 2);
    AUDIT_FOR_EACH (record, &txn, 0) {
        assert_int_equal(record.number, number++);
        assert_true(digest_equal(&record.previous, &previous));
        digest_of(DIGEST_SHA256, record.packed, &previous);
    }
    assert_true(bytes_equal_string(record.kind, "setting.changed"));
    assert_true(bytes_equal_string(record.object, "history audit"));
    catalog_read_end(&txn);
}

/* --- what stays ------------------------------------------------------------------------------- */

static void test_prune__keeps_promotions_that_are_needed(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest waiting = push_now(fixture, WEB, "waits", "next");

    assert_int_equal(shop_create(fixture, "open", "prod", WEB, "next").status, OK);
    assert_int_equal(fixture_delete_manifest(fixture, WEB, &waiting), OK);
    release_long_ago(fixture, 8);
    (void)prune_all(fixture);
    assert_int_equal(shop_state(fixture, "open"), PROMOTION_OPEN);
    assert_false(has_promotion(fixture, "0004-"));
    assert_true(has_promotion(fixture, "0005-")); /* The revision before the next. */
    assert_true(has_promotion(fixture, "0006-")); /* Its image is kept for a rollback. */
    assert_true(has_promotion(fixture, "0008-"));
    assert_int_equal(shop_create_as(fixture, "ci", "0004-", "prod", WEB, "stable", "0004-").error,
                     ERROR_IDEMPOTENCY);
    assert_int_equal(prune_all(fixture), 0);
}

static bool has_blob(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_there;

    catalog_read(fixture->catalog, &txn);
    is_there = catalog_blob(&txn, digest, &blob) == OK;
    catalog_read_end(&txn);
    return is_there;
}

static void test_prune__releases_the_findings_that_a_promotion_kept(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = runnable_image(fixture, WEB, "scanned", "stable"), findings;

    scanner_cover(fixture, "**");
    assert_int_equal(
        evidence_guard(fixture, SCANNER_KEYS, GATE("vulnerabilities", ",\"max\":{\"high\":1}")),
        OK);
    assert_int_equal(shop_create(fixture, "A", "prod", WEB, "stable").status, OK);
    findings = scanner_hand_in_blob(fixture, &image, HIGH("\"CVE-1 libssl3\""));
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(shop_pipeline(fixture, "shop", PIPELINE("")), OK);
    release_long_ago(fixture, 6);
    collect(fixture);
    assert_false(has_blob(fixture, &image));
    assert_true(has_promotion(fixture, "A"));
    assert_true(has_blob(fixture, &findings));

    (void)prune_all(fixture);
    assert_false(has_promotion(fixture, "A"));
    collect(fixture);
    assert_false(has_blob(fixture, &findings));
}

static void test_prune__keeps_the_tags_of_an_image_that_can_return(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest digest = promote(fixture, "one", "1.0");

    assert_int_equal(fixture_delete_manifest(fixture, WEB, &digest), OK);
    fixture->time_ms += 2 * MONTH_MS;
    (void)prune_all(fixture);
    assert_int_equal(count_intervals(fixture, WEB), 1);
    assert_int_equal(undelete(fixture, WEB, "1.0", &digest), OK);
}

static void test_prune__a_repository_that_had_images_takes_no_import(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest digest = promote(fixture, "one", "1.0");
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    assert_int_equal(fixture_delete_manifest(fixture, WEB, &digest), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", ONLY_DEV), OK);
    assert_int_equal(fixture_delete_manifest(fixture, PROD, &digest), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", PIPELINE("")), OK);
    for (int i = 0; i < 3; i++) {
        fixture->time_ms += MONTH_MS;
        collect(fixture);
    }
    (void)prune_all(fixture);
    assert_int_equal(count_intervals(fixture, PROD), 0);
    push_now(fixture, "old/web", "other", "2.0");
    command_stage_import(&command, &id, text_of("admin"), shop_id("i", memory),
                         &(struct import_request){text_of("old/web"), text_of(PROD)});
    assert_int_equal(fixture_apply(fixture, &command), ERROR_EXISTS);
}

/* --- questions about the past ----------------------------------------------------------------- */

static void test_prune__earlier_times_are_right_or_refused(void **state)
{
    enum { N = 10 };
    struct catalog_fixture *fixture = *state;
    struct environment_instant at[N + 1], instant;
    struct environment_part part = {.stage = NULL};
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct reason why;

    for (unsigned i = 1; i <= N; i++) {
        release(fixture, i, "stable");
        at[i] = (struct environment_instant){.time_ms = i % 2 == 0 ? fixture->time_ms : 0,
                                             .index = fixture->index};
    }
    release_long_ago(fixture, 0);
    (void)prune_all(fixture);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, &why), OK);
    part.stage = pipeline_stage(pipeline, text_of("prod"));
    for (unsigned i = 1; i <= N; i++) {
        bool has_image = i > N - 3, has_revision = i > N - 4;
        bool had_tag = environment_had_tag(&txn, text_of(PROD), text_of("stable"), &at[i]);

        part.instant = at[i];
        assert_int_equal(environment_check_kept(&txn, &part, &why),
                         has_image ? OK : ERROR_NOT_FOUND);
        assert_true(had_tag || (!has_image && environment_lost_tag(&txn, text_of(PROD),
                                                                   text_of("stable"), &at[i])));
        assert_int_equal(environment_of_revision(&txn, pipeline, part.stage, i, &instant, &why),
                         has_revision ? OK : ERROR_NOT_FOUND);
        assert_int_equal(environment_revision(&txn, pipeline, part.stage, &at[i]),
                         i > N - 5 ? i : ENVIRONMENT_REVISION_UNKNOWN);
    }
    part = (struct environment_part){part.stage, at[2], .only = text_of("prod/shop/other")};
    assert_int_equal(environment_check_kept(&txn, &part, &why), OK);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
}

static void test_prune__the_mark_follows_a_new_name(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;

    release_long_ago(fixture, 8);
    (void)prune_all(fixture);
    command_repository_rename(&command, &id, text_of("admin"), text_of(WEB),
                              text_of("dev/shop/site"), 0, &(struct digest){});
    assert_int_equal(fixture_apply(fixture, &command), OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_prune_mark(&txn, HISTORY_TAGS, text_of(WEB)).n, 0);
    assert_int_equal(catalog_prune_mark(&txn, HISTORY_TAGS, text_of("dev/shop/site")).n, 4);
    catalog_read_end(&txn);
}

/* --- each kind of record ---------------------------------------------------------------------- */

static uint64_t count_records(struct catalog_fixture *fixture, enum table table)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, table);
    catalog_read_end(&txn);
    return n;
}

/* The image "c" is deleted too, because a promotion also stays if the next one is needed. */
static void test_prune__keeps_a_set_while_any_of_its_images_exists(void **)
{
    static const struct {
        const char *deletions;
        bool stays;
    } rows[] = {{"#api:a", true}, {"#b", true}, {"#api:a, #b", false}};

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct story *story = story_tell(NULL, "api:a&b");
        const struct release_result set = story->last;

        report(&story->fixture, story_image(story, "b"));
        story_play(story, "c, d, #c");
        story_play(story, rows[i].deletions);
        story_play(story, "=forget");
        assert_int_equal(has_promotion(&story->fixture, set.name), rows[i].stays);
        assert_int_equal(count_records(&story->fixture, TABLE_CANDIDATES), 1 + rows[i].stays);
        assert_int_equal(count_records(&story->fixture, TABLE_STATUSES),
                         has_blob(&story->fixture, &story->digests[1]));
        story_end(story);
    }
}

static void test_prune__keeps_a_deleted_tag_only_if_it_was_a_version(void **)
{
    struct story *story = story_tell(",\"tags\":{\"version\":\"*\"}", "a/1.0, $a, b/1.1, #a");
    struct catalog_txn txn;
    struct tag_record record;
    struct digest signature = {};
    struct bytes tag;

    catalog_read(story->fixture.catalog, &txn);
    TAG_RECORD_FOR_EACH (tag, record, &txn, release_repository("test")) {
        signature = bytes_equal_string(tag, "1.1") ? signature : record.digest;
    }
    catalog_read_end(&txn);
    story_play(story, "=open");
    assert_int_equal(fixture_delete_manifest(&story->fixture, "test/shop/web", &signature), OK);
    story_play(story, "=close, =forget");
    assert_int_equal(count_intervals(&story->fixture, "test/shop/web"), 2);
    story_end(story);
}

/* The repository belongs to no pipeline. */
static void test_prune__keeps_the_tags_of_a_lost_image_for_their_lifetime(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push_now(fixture, "tools/lint", "lint", "1.0");

    fixture->time_ms += 2 * MONTH_MS; /* The lifetime counts from the deletion. */
    assert_int_equal(fixture_delete_manifest(fixture, "tools/lint", &image), OK);
    fixture->time_ms += DAY_MS;
    collect(fixture);
    collect(fixture);
    assert_false(has_blob(fixture, &image));
    fixture->time_ms += MONTH_MS - 2 * DAY_MS;
    (void)prune_all(fixture);
    assert_int_equal(count_intervals(fixture, "tools/lint"), 1);
    fixture->time_ms += DAY_MS;
    (void)prune_all(fixture);
    assert_int_equal(count_intervals(fixture, "tools/lint"), 0);
}

static void test_prune__waits_while_a_history_moves_to_a_new_name(void **)
{
    struct story *story = story_tell(NULL, "=open, ^a/b{5001}");
    struct catalog_fixture *fixture = &story->fixture;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    story_play(story, "#a, #a, #a, #a, #a, #a, ^c/1.0"); /* Each deletion takes 1,000 tags. */
    command_repository_rename(&command, &id, text_of("admin"), text_of("test/shop/web"),
                              text_of("test/shop/site"), 0, NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    story_play(story, "=forget");
    assert_int_equal(count_records(fixture, TABLE_TAG_INTERVALS), 5002);
    command = fixture_command();
    id = fixture_id(fixture);
    command_history_move(&command, &id, text_of("caisson"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(prune_all(fixture), 5001);
    story_end(story);
}

static void test_prune__counts_each_part_and_reads_none_that_is_kept_for_ever(void **)
{
    struct story *story = story_tell(NULL, "a/1.0, ^a/b{300}");
    struct catalog_txn txn;

    catalog_read(story->fixture.catalog, &txn);
    assert_int_equal(history_count(&txn, HISTORY_TAGS), 301);
    assert_int_equal(history_count(&txn, HISTORY_AUDIT), table_count(&txn, TABLE_AUDIT));
    assert_int_equal(prune_search(&txn, story->fixture.time_ms, &(struct prune_place){}),
                     PRUNE_END);
    catalog_read_end(&txn);
    story_end(story);
}

static void test_prune__a_malformed_command_removes_nothing(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint64_t n = count_records(fixture, TABLE_AUDIT);

    fixture->time_ms += 2 * MONTH_MS;
    command_begin(&command, COMMAND_HISTORY_PRUNE, &id, text_of("caisson"));
    pack_array(&command, 3);
    pack_uint(&command, UINT64_MAX);
    pack_uint(&command, 0);
    pack_uint(&command, 0); /* Instead of a key. */
    assert_int_equal(fixture_apply(fixture, &command), ERROR_INVALID);
    assert_int_equal(count_records(fixture, TABLE_AUDIT), n);
    assert_int_not_equal(prune_all(fixture), 0);
}

#define PRUNE_TEST(name) cmocka_unit_test_setup_teardown(name, team_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PRUNE_TEST(test_prune__the_catalog_levels_off),
        PRUNE_TEST(test_prune__nothing_by_default),
        PRUNE_TEST(test_prune__a_version_stays_one_image),
        PRUNE_TEST(test_prune__each_part_has_its_own_time),
        PRUNE_TEST(test_prune__never_what_is_fresh),
        PRUNE_TEST(test_prune__the_trail_stays_one_chain),
        PRUNE_TEST(test_prune__keeps_promotions_that_are_needed),
        PRUNE_TEST(test_prune__releases_the_findings_that_a_promotion_kept),
        PRUNE_TEST(test_prune__keeps_the_tags_of_an_image_that_can_return),
        PRUNE_TEST(test_prune__a_repository_that_had_images_takes_no_import),
        PRUNE_TEST(test_prune__earlier_times_are_right_or_refused),
        PRUNE_TEST(test_prune__the_mark_follows_a_new_name),
        cmocka_unit_test(test_prune__keeps_a_set_while_any_of_its_images_exists),
        cmocka_unit_test(test_prune__keeps_a_deleted_tag_only_if_it_was_a_version),
        PRUNE_TEST(test_prune__keeps_the_tags_of_a_lost_image_for_their_lifetime),
        cmocka_unit_test(test_prune__waits_while_a_history_moves_to_a_new_name),
        cmocka_unit_test(test_prune__counts_each_part_and_reads_none_that_is_kept_for_ever),
        PRUNE_TEST(test_prune__a_malformed_command_removes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
