/* Before a promotion commits, one holder of each of its blobs must show a readable file. The node
 * is member 1, and the test plays the other members. */

#include "node/content/pull_check.h"

#include "base/pack.h"
#include "node/content/cold.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/storage.h"
#include "store/blobs/chunk_sums.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <string.h>

constexpr unsigned ENTRIES_MAX = 512;
constexpr unsigned GOOD_COPY = 204;
constexpr unsigned BAD_COPY = 500;

static struct catalog_fixture *const fixture = &scripted.fixture;

/* A promotion of two images that is ready. */
static struct {
    struct promotion promotion;
    struct promotion_item items[2];
    struct closure_entry entries[2][ENTRIES_MAX];
    struct evaluation evaluation;
} plan;

static struct pull_check *check; /* NULL after its callback. */

/* What the check wants to propose. */
struct verdict {
    bool is_commit;
    char code[64], text[PROMOTION_TEXT_MAX + 1]; /* Both are empty unless it is a note. */
};
static struct verdict outcome;

/* --- in place of the rest of the node --------------------------------------------------------- */

static struct cold_sample *bucket_question;

static void ask_bucket(struct worker *, struct cold_sample *sample)
{
    assert_null(bucket_question);
    bucket_question = sample;
}

/* --- the check -------------------------------------------------------------------------------- */

/* A commit must name the plan that was checked. */
static struct verdict propose(void)
{
    struct buffer command = fixture_command();
    struct verdict verdict = {};
    struct unpacker in;
    struct digest hash;

    if (pull_check_command(check, ADMIN, &command)) {
        unpack_start(&in, buffer_view(&command));
        for (size_t n_fields = unpack_array(&in); n_fields > 1; n_fields--) {
            unpack_skip(&in);
        }
        verdict.is_commit = unpack_array(&in) == 2;
        assert_true(bytes_equal(unpack_string(&in, SIZE_MAX), plan.promotion.id));
        if (verdict.is_commit) {
            unpack_digest(&in, &hash);
            assert_true(digest_equal(&hash, &plan.promotion.plan_hash));
        } else {
            const struct bytes code = unpack_string(&in, SIZE_MAX);
            const struct bytes text = unpack_string(&in, SIZE_MAX);

            snprintf(verdict.code, sizeof verdict.code, BYTES_FMT, BYTES_ARG(code));
            snprintf(verdict.text, sizeof verdict.text, BYTES_FMT, BYTES_ARG(text));
        }
    }
    buffer_release(&command);
    return verdict;
}

static void checked_cb(void *)
{
    outcome = propose();
    check = NULL;
}

static void start_check(void)
{
    struct catalog_txn txn;

    outcome = (struct verdict){};
    catalog_read(fixture->catalog, &txn);
    check = pull_check_make(&scripted.worker, &txn, &plan.promotion, &plan.evaluation);
    catalog_read_end(&txn);
    if (check != NULL) {
        pull_check_start(check, checked_cb, NULL);
    }
}

/* Runs a whole check, in which all other members give this answer. */
static void run_check(unsigned answer)
{
    start_check();
    scripted_settle();
    while (check != NULL) {
        scripted_answer((uint64_t)(scripted_awaited().text[0] - '0'), answer);
        scripted_settle();
    }
}

static bool names_digest(const char *text, const struct digest *digest)
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(digest, hex);
    hex[12] = '\0';
    return strstr(text, hex) != NULL;
}

/* --- the promotion ---------------------------------------------------------------------------- */

static void clear_plan(void)
{
    memset(&plan, 0, sizeof plan);
    plan.promotion = (struct promotion){.id = text_of("A"),
                                        .pipeline = text_of("none"),
                                        .plan_hash = digest_of_text("plan"),
                                        .items = plan.items,
                                        .n_items = COUNT(plan.items)};
    for (size_t i = 0; i < COUNT(plan.items); i++) {
        plan.items[i].target = text_of(SCRIPTED_REPOSITORY);
        plan.items[i].closure.entries = plan.entries[i];
    }
    plan.evaluation.result = EVALUATION_READY;
}

static void open_node(void)
{
    scripted_log_open("----");
    clear_plan();
}

/* Its members are 1 and 2. */
static void use_catalog_of_shop(unsigned level)
{
    fixture_release(fixture);
    shop_open_at(fixture, level);
    scripted.worker.catalog = fixture->catalog;
}

static void add_entry(size_t image, struct bytes content)
{
    plan.entries[image][plan.items[image].closure.n++].digest = scripted_digest(content);
}

static void add_blob(size_t image, struct bytes content, const char *holders)
{
    scripted_record(content, 0, holders);
    add_entry(image, content);
}

/* --- files ------------------------------------------------------------------------------------ */

static void test_files__one_bad_blob_anywhere_in_any_image_prevents_the_commit(void **)
{
    enum { BLOBS = 4 };

    open_node();
    for (size_t i = 0; i < BLOBS; i++) {
        add_blob(i / 2, scripted_numbered(i), "1");
        scripted_write_file(scripted_numbered(i));
    }
    for (size_t i = 0; i < 2 * BLOBS; i++) {
        const struct bytes bad = scripted_numbered(i / 2);
        const struct digest digest = scripted_digest(bad);
        char path[256], row[32];

        snprintf(row, sizeof row, "blob %zu is %s", i / 2, i % 2 == 0 ? "missing" : "damaged");
        scripted_file_path(bad, path);
        if (i % 2 == 0) {
            assert_int_equal(unlink(path), 0);
        } else {
            scripted_damage_file(bad, bad.size - 1);
        }
        run_check(BAD_COPY);
        EXPECT(row, strcmp(outcome.code, STORAGE_CODE_UNCONFIRMED), 0);
        EXPECT(row, names_digest(outcome.text, &digest), true);
        scripted_write_file(bad);
        run_check(BAD_COPY);
        EXPECT(row, outcome.is_commit, true);
    }
    scripted_close();
}

static void test_files__other_holders_are_asked_once_for_what_this_node_lacks(void **)
{
    open_node();
    add_blob(0, scripted_numbered(0), "12");
    scripted_write_file(scripted_numbered(0));
    add_blob(0, scripted_numbered(1), "2");
    add_entry(1, scripted_numbered(1));
    scripted_write_file(scripted_numbered(1)); /* The log does not list this copy. */
    add_blob(1, scripted_numbered(2), "3");
    start_check();
    assert_false(pull_check_has_passed(check));
    assert_non_null(strstr(propose().text, "node-1"));
    scripted_settle();
    assert_string_equal(scripted_awaited().text, "23");
    scripted_answer(2, GOOD_COPY);
    scripted_settle();
    assert_false(pull_check_has_passed(check));
    scripted_answer(3, GOOD_COPY);
    scripted_settle();
    assert_true(outcome.is_commit);
    scripted_close();
}

/* To bound its work, the check compares only the first 128 MiB with their sums. */
static void test_files__after_the_first_128_mib_need_only_their_size_and_a_last_byte(void **)
{
    const struct bytes damaged = scripted_numbered(0), cut = scripted_numbered(1);
    const size_t n_large = 128 * 1024 * 1024 / CHUNK_SIZE;
    const struct digest cut_digest = scripted_digest(cut);
    char path[256];

    open_node();
    for (size_t i = 0; i < n_large; i++) { /* Only member 2 really has these. */
        const struct digest digest = scripted_digest(scripted_numbered(2 + i));

        SCRIPTED_APPLY(command_blob_commit, ADMIN, text_of(SCRIPTED_REPOSITORY), &digest,
                       CHUNK_SIZE, 0, IDS(1, 2), fixture->time_ms);
        add_entry(0, scripted_numbered(2 + i));
    }
    add_blob(1, damaged, "1");
    scripted_write_file(damaged);
    scripted_damage_file(damaged, 0);
    run_check(GOOD_COPY);
    assert_true(outcome.is_commit);

    add_blob(1, cut, "1");
    scripted_write_file(cut);
    scripted_file_path(cut, path);
    assert_int_equal(truncate(path, (off_t)cut.size - 1), 0);
    run_check(GOOD_COPY);
    assert_true(names_digest(outcome.text, &cut_digest));
    assert_int_equal(access(path, F_OK), -1); /* It is in quarantine now. */
    run_check(GOOD_COPY);
    assert_true(names_digest(outcome.text, &cut_digest));
    scripted_close();
}

static void test_note__names_the_silent_members_in_order_and_is_not_repeated(void **)
{
    struct verdict note;
    const char *second, *third, *fourth;

    open_node();
    add_blob(0, scripted_numbered(0), "4");
    add_blob(0, scripted_numbered(1), "3");
    add_blob(1, scripted_numbered(2), "2");
    start_check();
    scripted_settle();
    scripted_answer(3, TIMED_OUT);
    scripted_settle();
    note = propose();
    second = strstr(note.text, "node-2");
    third = strstr(note.text, "node-3");
    fourth = strstr(note.text, "node-4");
    assert_true(second != NULL && third > second && fourth > third);
    assert_string_equal(propose().code, "");
    scripted_answer(2, TIMED_OUT);
    scripted_answer(4, TIMED_OUT);
    scripted_settle();

    plan.promotion.code = text_of(note.code);
    plan.promotion.text = text_of(note.text);
    run_check(TIMED_OUT);
    assert_false(outcome.is_commit);
    assert_string_equal(outcome.code, "");
    scripted_close();
}

static void test_cancel__ends_every_question_without_a_commit(void **)
{
    open_node();
    for (size_t i = 0; i < 10; i++) {
        add_blob(0, scripted_numbered(i), "2");
    }
    start_check();
    scripted_settle();
    pull_check_cancel(check);
    scripted_settle();
    assert_null(check);
    assert_string_equal(outcome.code, STORAGE_CODE_UNCONFIRMED);
    scripted_close();
}

static void test_start__checks_every_promotion_that_a_commit_could_complete(void **)
{
    static const struct {
        const char *name;
        unsigned level;
        enum evaluation_result result;
        bool is_unconfirmed, is_checked;
    } rows[] = {
        {"ready", LEVEL_10, EVALUATION_READY, false, true},
        {"waiting", LEVEL_10, EVALUATION_WAITING, false, false},
        {"waiting for this check", LEVEL_10, EVALUATION_WAITING, true, true},
        {"blocked", LEVEL_10, EVALUATION_BLOCKED, false, false},
        {"a changed plan", LEVEL_8, EVALUATION_CHANGED, false, false},
    };

    open_node();
    for (size_t i = 0; i < COUNT(rows); i++) {
        use_catalog_of_shop(rows[i].level);
        plan.evaluation.result = rows[i].result;
        plan.evaluation.is_unconfirmed = rows[i].is_unconfirmed;
        start_check();
        EXPECT(rows[i].name, check != NULL, rows[i].is_checked);
        scripted_settle();
    }
    scripted_close();
}

/* --- scan findings ---------------------------------------------------------------------------- */

static void test_findings__that_the_receipt_keeps_need_a_readable_copy(void **)
{
    struct digest findings;

    open_node();
    use_catalog_of_shop(LEVEL_10);
    scanner_cover(fixture, "**");
    assert_int_equal(
        evidence_guard(fixture, SCANNER_KEYS, GATE("vulnerabilities", ",\"max\":{\"high\":0}")),
        OK);
    plan.items[0].root = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    plan.items[0].source = text_of("dev/shop/web");
    plan.items[0].target = text_of("prod/shop/web");
    plan.promotion.n_items = 1;
    plan.promotion.pipeline = text_of("shop");
    plan.promotion.from = text_of("dev");
    plan.promotion.to = text_of("prod");
    plan.promotion.kind = text_of(promotion_kind_name(KIND_PROMOTE));
    findings = scanner_hand_in_blob(fixture, &plan.items[0].root, HIGH(""));
    run_check(BAD_COPY);
    assert_true(names_digest(outcome.text, &findings));
    run_check(GOOD_COPY);
    assert_true(outcome.is_commit);
    scripted_close();
}

/* --- the bucket ------------------------------------------------------------------------------- */

/* Adds a layer that member 2 has, and the bucket too. The target already has it. */
static struct digest add_layer_with_object(void)
{
    static struct cold cold = {.sample = ask_bucket};
    const struct bucket_record bucket = {.name = text_of("images"),
                                         .prefix = text_of("a"),
                                         .endpoint = text_of("http://bucket.invalid"),
                                         .region = text_of("eu")};
    const struct bytes content = scripted_content(OBJECT_SMALL_MAX + 1, NULL);
    const struct object_name name = {.digest = scripted_digest(content), .number = 10};

    scripted.content.cold = &cold;
    SCRIPTED_APPLY(command_bucket_put, ADMIN, &bucket, false);
    scripted_set_replication((struct replication_setting){3, 2, STORE_BUCKET});
    add_blob(0, content, "2");
    SCRIPTED_APPLY(command_bucket_begin, 2, &name, 1);
    SCRIPTED_APPLY(command_bucket_stored, 2, &name, 1);
    return name.digest;
}

static void test_object__replaces_a_file_only_if_a_sync_finds_it_in_the_target(void **)
{
    static const struct {
        const char *name, *target;
        enum promotion_kind kind;
        bool commits;
    } rows[] = {
        {"a promotion", SCRIPTED_REPOSITORY, KIND_PROMOTE, false},
        {"a sync of a new layer", "prod/a", KIND_SYNC, false},
        {"a sync of a layer that is there", SCRIPTED_REPOSITORY, KIND_SYNC, true},
    };

    open_node();
    add_layer_with_object();
    for (size_t i = 0; i < COUNT(rows); i++) {
        plan.promotion.kind = text_of(promotion_kind_name(rows[i].kind));
        plan.items[0].target = text_of(rows[i].target);
        run_check(BAD_COPY);
        EXPECT(rows[i].name, outcome.is_commit, rows[i].commits);
    }
    scripted_close();
}

static void test_object__that_is_being_fetched_gives_a_note_but_never_a_commit(void **)
{
    static const enum error answers[] = {ERROR_TIMEOUT, OK};
    struct digest layer;

    open_node();
    layer = add_layer_with_object();
    site_hold(fixture, 2, &layer, false);
    plan.evaluation = (struct evaluation){.result = EVALUATION_WAITING, .awaits_bucket = true};
    for (size_t i = 0; i < COUNT(answers); i++) {
        bucket_question = NULL;
        start_check();
        scripted_settle();
        while (bucket_question == NULL) { /* Another member may read the object for all. */
            scripted_answer((uint64_t)(scripted_awaited().text[0] - '0'), NO_CONNECTION);
            scripted_settle();
        }
        bucket_question->cb(bucket_question, answers[i]);
        scripted_settle();
        assert_null(check);
        assert_false(outcome.is_commit);
        assert_string_equal(outcome.code, answers[i] == OK ? "" : STORAGE_CODE_DELAYED);
        assert_int_equal(strstr(outcome.text, "bucket") != NULL, answers[i] != OK);
    }
    scripted_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_files__one_bad_blob_anywhere_in_any_image_prevents_the_commit),
        cmocka_unit_test(test_files__other_holders_are_asked_once_for_what_this_node_lacks),
        cmocka_unit_test(test_files__after_the_first_128_mib_need_only_their_size_and_a_last_byte),
        cmocka_unit_test(test_note__names_the_silent_members_in_order_and_is_not_repeated),
        cmocka_unit_test(test_cancel__ends_every_question_without_a_commit),
        cmocka_unit_test(test_start__checks_every_promotion_that_a_commit_could_complete),
        cmocka_unit_test(test_findings__that_the_receipt_keeps_need_a_readable_copy),
        cmocka_unit_test(test_object__replaces_a_file_only_if_a_sync_finds_it_in_the_target),
        cmocka_unit_test(test_object__that_is_being_fetched_gives_a_note_but_never_a_commit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
