/* What a node says about its own files: its statement for a proof, the search for missing files,
 * and the report of bad ones. The node is member 1, and the test plays the log. */

#include "node/content/damage_report.h"
#include "node/content/missing_files.h"
#include "node/content/upkeep/prover.h"

#include "node/http/handler/cluster_key.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/proof.h"
#include "store/blobs/findings.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/unfiled.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <jansson.h>
#include <string.h>
#include <sys/syscall.h>

constexpr uint64_t POLL_MS = 500;
#define PROOF_ID "01J00000000000000000000001"

enum file { GOOD, MISSING, DAMAGED, TRUNCATED, UNLISTED, FILE_KINDS };

static const char *const file_names[] = {"good", "missing", "damaged", "truncated", "unlisted"};

/* The record lists this node, unless the file is UNLISTED. */
static void add_blob(struct bytes content, enum file file)
{
    char path[256];

    scripted_record(content, 0, file == UNLISTED ? "23" : "123");
    if (file != MISSING) {
        scripted_write_file(content);
    }
    if (file == DAMAGED) {
        scripted_damage_file(content, content.size - 1);
    }
    if (file == TRUNCATED) {
        scripted_file_path(content, path);
        assert_int_equal(truncate(path, (off_t)content.size - 1), 0);
    }
}

/* --- proofs ----------------------------------------------------------------------------------- */

static struct prover *prover;
static bool is_prover_closed;

/* The real one would link the HTTP server. */
void key_command(struct buffer *out, struct bytes actor, key_encoder encode)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    const struct command_id id = fixture_id(&scripted.fixture);

    signature_make_key(private_key, public_key);
    encode(out, &id, actor, bytes_of(private_key, sizeof private_key),
           bytes_of(public_key, sizeof public_key));
}

static void open_prover(void)
{
    scripted_log_open("---");
    prover = prover_open(&scripted.worker, scripted.content.repair);
}

static void begin_close(void)
{
    is_prover_closed = false;
    prover_close(prover, scripted_closed_cb, &is_prover_closed);
}

static void close_prover(void)
{
    begin_close();
    scripted_settle();
    assert_true(is_prover_closed);
    scripted_close();
}

/* Pushes an image with these layers, whose manifest only the other members hold. */
static void ask_for_proof(const struct bytes *layers, size_t n)
{
    static const uint8_t challenge[PROOF_CHALLENGE_SIZE] = {1};
    static const uint64_t holders[] = {2, 3};
    struct manifest_put put = fixture_put_of(SCRIPTED_REPOSITORY, "manifest");
    struct reference references[PROOF_DAMAGED_MAX + 1];

    for (size_t i = 0; i < n; i++) {
        references[i] = (struct reference){
            .kind = REFERENCE_LAYER, .digest = scripted_digest(layers[i]), .size = layers[i].size};
    }
    put.references = references;
    put.n_references = n;
    put.holders = holders;
    assert_int_equal(fixture_put(&scripted.fixture, &put), OK);
    SCRIPTED_APPLY(command_proof_ask, text_of("ci"), text_of(PROOF_ID),
                   text_of(SCRIPTED_REPOSITORY), &put.digest,
                   bytes_of(challenge, sizeof challenge));
}

static void ask_for_good_layer(void)
{
    const struct bytes layer = scripted_numbered(0);

    add_blob(layer, GOOD);
    ask_for_proof(&layer, 1);
}

static bool is_proven(struct bytes content)
{
    const struct digest digest = scripted_digest(content);
    struct catalog_txn txn;
    size_t n;

    catalog_read(scripted.fixture.catalog, &txn);
    n = catalog_proven_copies(&txn, &digest, 1);
    catalog_read_end(&txn);
    return n > 0;
}

/* The numbers in this node's statement, which must exist. */
static void expect_statement(size_t n_blobs, size_t n_bytes, size_t n_damaged)
{
    struct proof_statement statement;
    struct catalog_txn txn;
    json_t *json = NULL;

    catalog_read(scripted.fixture.catalog, &txn);
    PROOF_STATEMENT_FOR_EACH (statement, &txn, text_of(PROOF_ID)) {
        json = json_loadb((const char *)statement.document.data, statement.document.size, 0, NULL);
    }
    catalog_read_end(&txn);
    assert_non_null(json);
    assert_int_equal(json_integer_value(json_object_get(json, "blobs")), n_blobs);
    assert_int_equal(json_integer_value(json_object_get(json, "bytes")), n_bytes);
    assert_int_equal(json_array_size(json_object_get(json, "damaged")), n_damaged);
    json_decref(json);
}

static void test_prover__proves_only_good_files_and_has_bad_ones_repaired(void **)
{
    const struct bytes layers[] = {scripted_numbered(0), scripted_numbered(1)};

    for (enum file file = GOOD; file < FILE_KINDS; file++) {
        for (size_t odd = 0; odd < 2; odd++) {
            const size_t n_good = file == GOOD ? 2 : 1, n_bad = file != GOOD && file != UNLISTED;

            open_prover();
            add_blob(layers[odd], file);
            add_blob(layers[1 - odd], GOOD);
            ask_for_proof(layers, 2);
            scripted_log_run(POLL_MS);
            if (is_proven(layers[odd]) != (file == GOOD) || !is_proven(layers[1 - odd]) ||
                scripted.n_repairs != n_bad) {
                fail_msg("layer %zu is %s: %u repairs", odd, file_names[file], scripted.n_repairs);
            }
            expect_statement(n_good, n_good * SCRIPTED_NUMBERED_SIZE, n_bad);
            scripted_pass(2 * POLL_MS);
            assert_int_equal(scripted_log.n_proposals, 0);
            close_prover();
        }
    }
}

static void test_prover__reads_a_large_file_to_its_end(void **)
{
    for (int is_good = 0; is_good <= 1; is_good++) {
        struct bytes layer;

        open_prover();
        layer = scripted_content(4 * 1024 * 1024 + 1, NULL);
        add_blob(layer, is_good ? GOOD : DAMAGED);
        ask_for_proof(&layer, 1);
        scripted_log_run(POLL_MS);
        assert_int_equal(is_proven(layer), is_good);
        expect_statement((size_t)is_good, is_good ? layer.size : 0, !is_good);
        close_prover();
    }
}

static void test_prover__names_a_limited_number_of_bad_files_but_repairs_all(void **)
{
    struct bytes layers[PROOF_DAMAGED_MAX + 1];

    open_prover();
    for (size_t i = 0; i <= PROOF_DAMAGED_MAX; i++) {
        layers[i] = scripted_numbered(i);
        add_blob(layers[i], MISSING);
    }
    ask_for_proof(layers, PROOF_DAMAGED_MAX + 1);
    scripted_log_run(POLL_MS);
    expect_statement(0, 0, PROOF_DAMAGED_MAX);
    assert_int_equal(scripted.n_repairs, PROOF_DAMAGED_MAX + 1);
    close_prover();
}

static void test_prover__waits_a_while_for_the_files_of_small_content(void **)
{
    const struct bytes layer = scripted_numbered(0);
    const struct digest digest = scripted_digest(layer);

    open_prover();
    SCRIPTED_APPLY(command_blob_commit_content, text_of("ci"), text_of(SCRIPTED_REPOSITORY),
                   &digest, 0, layer);
    ask_for_proof(&layer, 1);
    scripted.fixture.time_ms += 2 * (uint64_t)UNFILED_WAIT_MS;
    scripted_pass(POLL_MS);
    assert_int_equal(scripted_log.n_proposals, 0);
    scripted.fixture.time_ms++;
    scripted_log_run(POLL_MS);
    expect_statement(0, 0, 0);
    close_prover();
}

static void test_prover__repeats_an_unheard_statement_while_it_is_wanted(void **)
{
    static const struct {
        const char *name;
        bool is_applied;
        uint64_t later_ms;
        size_t n_proposals;
    } rows[] = {
        {"it was lost", false, 0, 1},
        {"it was applied", true, 0, 0},
        {"the proof is closed", false, (uint64_t)PROOF_OPEN_MS, 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_prover();
        ask_for_good_layer();
        scripted_pass(POLL_MS);
        scripted_log_apply(); /* The cluster's first key. */
        scripted_log_time_out(rows[i].is_applied);
        scripted.fixture.time_ms += rows[i].later_ms;
        scripted_pass(POLL_MS);
        if (scripted_log.n_proposals != rows[i].n_proposals) {
            fail_msg("%s: %zu proposals", rows[i].name, scripted_log.n_proposals);
        }
        scripted_log_run(0);
        assert_int_equal(is_proven(scripted_numbered(0)), rows[i].later_ms == 0);
        close_prover();
    }
}

static void test_prover__states_nothing_after_a_close(void **)
{
    open_prover();
    ask_for_good_layer();
    scripted.interrupt_work = begin_close;
    scripted_pass(POLL_MS);
    assert_true(is_prover_closed && scripted_log.n_proposals == 0);
    scripted_close();
}

/* --- the search for missing files ------------------------------------------------------------- */

static struct missing_files search;
/* If set, the node gives this copy up when it next looks for a file. */
static const struct digest *given_up;

int fstatat(int directory, const char *path, struct stat *out, int flags)
{
    const struct digest *digest = given_up;

    if (digest != NULL) {
        given_up = NULL;
        site_hold(&scripted.fixture, 1, digest, false);
    }
    return (int)syscall(SYS_newfstatat, directory, path, out, flags);
}

static void begin_search(bool is_running)
{
    memset(&search, 0, sizeof search);
    search.catalog = scripted.fixture.catalog;
    search.member = 1;
    search.blobs = is_running ? scripted.content.blobs : NULL;
    search.directory = scripted.directory.path;
}

static void check_search(enum file file, size_t odd, bool is_running)
{
    const struct digest digest = scripted_digest(scripted_numbered(odd));
    const size_t n = file == MISSING || file == TRUNCATED; /* It reads no file of the right size. */

    scripted_log_open("---");
    add_blob(scripted_numbered(odd), file);
    add_blob(scripted_numbered(1 - odd), GOOD);
    scripted_record(scripted_numbered(2), 0, "23");
    begin_search(is_running);
    missing_files_find(&search);
    if (search.n != n || (n > 0 && !digest_equal(&search.digests[0], &digest))) {
        fail_msg("blob %zu is %s: %zu are found", odd, file_names[file], search.n);
    }
    assert_int_equal(search.cursor.algorithm, 0);
    assert_int_equal(blob_store_quarantined(scripted.content.blobs),
                     is_running && file == TRUNCATED);
    scripted_close();
}

static void test_search__finds_listed_files_that_are_absent_or_have_another_size(void **)
{
    for (enum file file = MISSING; file < FILE_KINDS; file++) {
        for (size_t odd = 0; odd < 2; odd++) {
            check_search(file, odd, true);
            check_search(file, odd, false);
        }
    }
}

static void test_search__believes_the_digest_of_a_file_rather_than_its_recorded_size(void **)
{
    const struct digest digest = scripted_digest(scripted_numbered(0));

    scripted_log_open("---");
    SCRIPTED_APPLY(command_blob_commit, text_of("ci"), text_of(SCRIPTED_REPOSITORY), &digest,
                   SCRIPTED_NUMBERED_SIZE + 1, 0, IDS(1, 2), scripted.fixture.time_ms);
    scripted_write_file(scripted_numbered(0));
    begin_search(true);
    missing_files_find(&search);
    assert_true(search.n == 0 && scripted_has_good_file(scripted_numbered(0)));
    scripted_close();
}

static void test_search__leaves_out_a_copy_that_is_given_up_meanwhile(void **)
{
    const struct digest digests[] = {scripted_digest(scripted_numbered(0)),
                                     scripted_digest(scripted_numbered(1))};

    for (size_t gone = 0; gone < 2; gone++) {
        scripted_log_open("---");
        add_blob(scripted_numbered(0), MISSING);
        add_blob(scripted_numbered(1), MISSING);
        begin_search(false);
        given_up = &digests[gone];
        missing_files_find(&search);
        assert_true(search.n == 1 && digest_equal(&search.digests[0], &digests[1 - gone]));
        scripted_close();
    }
}

static void test_search__goes_through_the_catalog_in_pages(void **)
{
    scripted_log_open("---");
    for (size_t i = 0; i <= MISSING_FILES_PAGE; i++) {
        add_blob(scripted_numbered(i), MISSING);
    }
    begin_search(false);
    missing_files_find(&search);
    assert_true(search.n == MISSING_FILES_PAGE && search.cursor.algorithm != 0);
    missing_files_find(&search);
    assert_true(search.n == 1 && search.cursor.algorithm == 0);
    scripted_close();
}

/* --- the report of bad files ------------------------------------------------------------------ */

static size_t count_audit_records(const char *kind)
{
    struct audit_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(scripted.fixture.catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal(record.kind, text_of(kind));
    }
    catalog_read_end(&txn);
    return n;
}

static void test_damage_report__records_each_finding_once(void **)
{
    const struct digest digest = scripted_digest(scripted_numbered(1));

    for (int is_applied = 0; is_applied <= 1; is_applied++) {
        struct damage_report report;
        struct periodic job;
        bool is_closed = false;

        scripted_log_open("---");
        periodic_open(&job, JOB_REPAIR, &scripted.worker, NULL, NULL);
        damage_report_init(&report, &scripted.worker, &job);
        add_blob(scripted_numbered(0), DAMAGED);
        add_blob(scripted_numbered(1), MISSING);
        assert_false(scripted_has_good_file(scripted_numbered(0)));
        blob_store_note_missing(scripted.content.blobs, &digest);
        damage_report_tick(&report);
        damage_report_tick(&report);
        scripted_log_time_out(is_applied);
        damage_report_tick(&report);
        scripted_log_apply();
        damage_report_tick(&report);
        assert_int_equal(scripted_log.n_proposals, 0);
        assert_int_equal(count_audit_records("copy.damaged"), 1);
        assert_int_equal(count_audit_records("copy.missing"), 1);
        periodic_close(&job, scripted_closed_cb, &is_closed);
        scripted_close();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_prover__proves_only_good_files_and_has_bad_ones_repaired),
        cmocka_unit_test(test_prover__reads_a_large_file_to_its_end),
        cmocka_unit_test(test_prover__names_a_limited_number_of_bad_files_but_repairs_all),
        cmocka_unit_test(test_prover__waits_a_while_for_the_files_of_small_content),
        cmocka_unit_test(test_prover__repeats_an_unheard_statement_while_it_is_wanted),
        cmocka_unit_test(test_prover__states_nothing_after_a_close),
        cmocka_unit_test(test_search__finds_listed_files_that_are_absent_or_have_another_size),
        cmocka_unit_test(test_search__believes_the_digest_of_a_file_rather_than_its_recorded_size),
        cmocka_unit_test(test_search__leaves_out_a_copy_that_is_given_up_meanwhile),
        cmocka_unit_test(test_search__goes_through_the_catalog_in_pages),
        cmocka_unit_test(test_damage_report__records_each_finding_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
