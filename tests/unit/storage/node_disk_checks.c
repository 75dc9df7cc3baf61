/* The two jobs that compare a node's disk with the log: the file watch and the scrub. A copy that
 * the log lists, but that is missing or damaged, must reach the repair. */

#include "node/content/upkeep/file_watch.h"
#include "node/content/upkeep/scrub.h"

#include "base/clock.h"
#include "node/content/repair.h"
#include "node/content/upkeep/scrub_state.h"
#include "node/core/control/site_link.h"
#include "store/blobs/findings.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/log_count.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

constexpr uint64_t SECOND_MS = 1000;
constexpr uint64_t MINUTE_MS = 60 * SECOND_MS;
constexpr uint64_t HOUR_MS = 60 * MINUTE_MS;
constexpr size_t KIB = 1024;
constexpr size_t MIB = 1024 * KIB;

static struct file_watch *watch;
static struct scrub *scrub;

/* --- in place of the rest of the node --------------------------------------------------------- */

static struct surroundings {
    bool is_repair_behind, may_serve_stale;
    /* What the watch has told the repair. */
    struct file_findings findings;
    bool expects_disk;
} around;

bool repair_is_behind(struct repair *)
{
    return around.is_repair_behind;
}

void repair_note_findings(struct repair *, struct file_findings findings)
{
    around.findings = findings;
}

void repair_expect_disk(struct repair *, bool is_expected)
{
    around.expects_disk = is_expected;
}

bool site_link_allows_stale(const struct site_link *, uint64_t *age_ms)
{
    *age_ms = 0;
    return around.may_serve_stale;
}

/* Lets this time pass, and answers each read of the log within 50 ms. */
static void run_for(uint64_t ms)
{
    for (uint64_t passed_ms = 0; passed_ms < ms; passed_ms += 50) {
        scripted_pass(50);
        if (scripted_log.read != NULL) {
            scripted_log_answer_read(scripted_log.status.has_quorum ? OK : ERROR_UNAVAILABLE);
        }
    }
}

/* --- content ---------------------------------------------------------------------------------- */

/* Texts in the order of their digests, which is the order of both jobs. */
static const char *const texts[] = {"d", "f", "c", "b", "e", "a"};

static struct bytes blob(size_t i)
{
    return text_of(texts[i]);
}

static void set_held(size_t i, bool is_held)
{
    const struct digest digest = scripted_digest(blob(i));

    site_hold(&scripted.fixture, scripted.self.id, &digest, is_held);
}

/* The letters describe one blob each: the node has a good ('g') or a damaged ('d') file, the file
 * is missing ('m'), or only another member ('o') holds the blob. */
static void open_node(const char *blobs)
{
    scripted_log_open("--");
    around = (struct surroundings){};
    for (size_t i = 0; blobs[i] != '\0'; i++) {
        assert_int_equal(fixture_blob(&scripted.fixture, SCRIPTED_REPOSITORY, texts[i]), OK);
        if (blobs[i] == 'g' || blobs[i] == 'd') {
            scripted_write_file(blob(i));
        }
        if (blobs[i] == 'd') {
            scripted_damage_file(blob(i), 0);
        } else if (blobs[i] == 'o') {
            set_held(i, false);
        }
    }
}

/* Takes the findings of the blob store, as letters like those of open_node(), with '-' for none. */
static const char *take_findings(void)
{
    static char letters[COUNT(texts) + 1];
    struct blob_finding found[BLOB_FINDINGS_MAX];
    size_t n = blob_store_findings(scripted.content.blobs, found);

    for (size_t i = 0; i < COUNT(texts); i++) {
        const struct digest digest = scripted_digest(blob(i));

        letters[i] = '-';
        for (size_t k = 0; k < n; k++) {
            if (digest_equal(&found[k].digest, &digest)) {
                letters[i] = found[k].is_missing ? 'm' : 'd';
            }
        }
    }
    return letters;
}

/* --- the file watch --------------------------------------------------------------------------- */

static void open_watch(const char *blobs)
{
    open_node(blobs);
    watch = file_watch_open(&scripted.worker, scripted.content.repair);
}

static void close_watch(void)
{
    bool is_closed = false;

    file_watch_close(watch, scripted_closed_cb, &is_closed);
    run_for(100);
    assert_true(is_closed);
    scripted_close();
}

static void test_watch__reports_missing_files_until_they_are_back(void **)
{
    open_watch("mgom");
    assert_int_equal(log_count_during(run_for, 100), 1);
    assert_false(around.findings.is_unchecked);
    assert_int_equal(around.findings.n_missing, 2);
    assert_int_equal(scripted.n_repairs, 2);
    assert_string_equal(take_findings(), "m--m--");

    scripted_write_file(blob(0));
    assert_int_equal(log_count_during(run_for, 10 * SECOND_MS), 0);
    assert_int_equal(around.findings.n_missing, 1);
    assert_true(around.expects_disk);
    assert_string_equal(take_findings(), "------");

    scripted_write_file(blob(3));
    assert_int_equal(log_count_during(run_for, 10 * SECOND_MS), 1);
    assert_int_equal(around.findings.n_missing, 0);
    assert_false(around.expects_disk);
    close_watch();
}

static void test_watch__needs_a_current_catalog_unless_the_site_may_be_stale(void **)
{
    static const struct {
        const char *name;
        bool lacks_quorum, may_serve_stale, is_unchecked;
    } rows[] = {
        {"a quorum", false, false, false},
        {"no quorum", true, false, true},
        {"a standby site without a quorum", true, true, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        open_watch("g");
        scripted_log.status.has_quorum = !rows[i].lacks_quorum;
        around.may_serve_stale = rows[i].may_serve_stale;
        run_for(SECOND_MS);
        EXPECT(rows[i].name, around.findings.is_unchecked, rows[i].is_unchecked);
        scripted_log.status.has_quorum = true;
        run_for(SECOND_MS);
        EXPECT(rows[i].name, around.findings.is_unchecked, false);
        close_watch();
    }
}

static void test_watch__keeps_its_findings_while_the_repair_is_behind(void **)
{
    open_watch("mgm");
    around.is_repair_behind = true;
    run_for(SECOND_MS);
    assert_int_equal(scripted.n_repairs, 0);
    assert_true(around.findings.is_unchecked);
    assert_int_equal(around.findings.n_missing, 2);
    around.is_repair_behind = false;
    run_for(100);
    assert_int_equal(scripted.n_repairs, 2);
    assert_int_equal(around.findings.n_missing, 2);
    close_watch();
}

static void test_watch__notices_a_deleted_directory_and_restores_it(void **)
{
    char path[256];

    open_watch("g");
    run_for(SECOND_MS);
    scripted_file_path(blob(0), path);
    assert_int_equal(unlink(path), 0);
    *strrchr(path, '/') = '\0';
    assert_int_equal(rmdir(path), 0);
    run_for(MINUTE_MS);
    assert_int_equal(around.findings.n_missing, 1);
    assert_int_equal(access(path, W_OK), 0);
    close_watch();
}

/* --- the scrub -------------------------------------------------------------------------------- */

static void open_scrub(uint64_t bytes_per_second)
{
    scrub_open(&(struct scrub_options){.worker = &scripted.worker,
                                       .repair = scripted.content.repair,
                                       .directory = scripted.directory.path,
                                       .bytes_per_second = bytes_per_second,
                                       .interval_ms = 10 * HOUR_MS},
               &scrub);
}

static void stop_scrub(void)
{
    bool is_closed = false;

    scrub_close(scrub, scripted_closed_cb, &is_closed);
    run_for(100);
    assert_true(is_closed);
}

static void close_scrub(void)
{
    stop_scrub();
    scripted_close();
}

static struct scrub_status scrubbed(void)
{
    struct scrub_status status;

    scrub_status(scrub, &status);
    return status;
}

static void run_pass(void)
{
    scrub_start(scrub, 0);
    run_for(SECOND_MS);
    assert_false(scrubbed().is_running);
}

static void store_large_blob(size_t size)
{
    const struct bytes content = scripted_content(size, NULL);

    scripted_record(content, 0, "12");
    scripted_write_file(content);
}

static void test_scrub__finds_each_bad_copy_that_the_log_lists_here(void **)
{
    static const struct {
        const char *blobs, *findings;
        unsigned n_read, n_bad, n_missing;
    } rows[] = {
        {"dogmgo", "d--m--", 4, 1, 1},
        {"omgogd", "-m---d", 4, 1, 1},
        {"gg", "------", 2, 0, 0},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        open_node(rows[i].blobs);
        open_scrub(0);
        run_pass();
        assert_string_equal(take_findings(), rows[i].findings);
        EXPECT(rows[i].blobs, scrubbed().pass.blobs, rows[i].n_read);
        EXPECT(rows[i].blobs, scrubbed().pass.bad, rows[i].n_bad);
        EXPECT(rows[i].blobs, scrubbed().pass.missing, rows[i].n_missing);
        EXPECT(rows[i].blobs, scripted.n_repairs, rows[i].n_bad + rows[i].n_missing);
        close_scrub();
    }
}

static void expect_healed(const char *when, unsigned in_last_pass, unsigned in_this_pass)
{
    run_for(2 * SECOND_MS);
    EXPECT(when, scrubbed().last.healed, in_last_pass);
    EXPECT(when, scrubbed().pass.healed, in_this_pass);
}

static void test_scrub__a_copy_is_healed_once_the_disk_and_the_log_have_it(void **)
{
    open_node("mmm");
    open_scrub(0);
    run_pass();
    expect_healed("only the log has the copies", 0, 0);
    set_held(1, false);
    scripted_write_file(blob(1));
    expect_healed("only the disk has the second", 0, 0);
    set_held(1, true);
    expect_healed("both have the second", 0, 1);
    run_pass();
    scripted_write_file(blob(2));
    expect_healed("two passes have missed the third", 2, 1);
    run_pass();
    scripted_write_file(blob(0));
    expect_healed("three passes have missed the first", 2, 1);
    close_scrub();
}

static void test_scrub__begins_by_itself_after_the_interval_if_it_has_a_rate(void **)
{
    static const struct {
        const char *name;
        uint64_t rate;
        int age_hours; /* Since the last pass began. */
        bool begins;
    } rows[] = {
        {"within the interval", MIB, 9, false},
        {"after the interval", MIB, 11, true},
        {"the clock was set back", MIB, -1, true},
        {"no rate", 0, 11, false},
    };

    open_node("g");
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct scrub_state saved = {.pass.started_ms = clock_wall_ms() -
                                                             (uint64_t)rows[i].age_hours * HOUR_MS};

        assert_int_equal(scrub_state_save(scripted.directory.path, &saved, NULL), OK);
        open_scrub(rows[i].rate);
        run_for(SECOND_MS);
        EXPECT(rows[i].name, scrubbed().pass.blobs, rows[i].begins);
        stop_scrub();
    }
    scripted_close();
}

static void test_scrub__reads_at_its_rate_in_bounded_steps(void **)
{
    open_node("");
    store_large_blob(5 * MIB);
    open_scrub(0);
    scrub_set_rate(scrub, MIB);
    run_for(500 + 2 * SECOND_MS);
    assert_in_range(scrubbed().pass.bytes, 2 * MIB, 3 * MIB);
    scrub_start(scrub, 0);
    run_for(500);
    assert_int_equal(scrubbed().pass.bytes, 5 * MIB);

    scrub_start(scrub, 100 * MIB);
    for (unsigned i = 0; i < 100 && !scrubbed().is_running; i++) {
        scripted_pass(10);
    }
    assert_int_equal(scrubbed().pass.bytes, 4 * MIB);
    close_scrub();
}

static void test_scrub__continues_a_pass_at_its_rate_after_a_restart(void **)
{
    const uint64_t slow_rate = 512; /* A small blob takes eight seconds. */

    open_node("gggggg");
    open_scrub(0);
    scrub_start(scrub, slow_rate);
    run_for(2 * SCRUB_SAVE_MS);
    stop_scrub();
    open_scrub(MIB);
    assert_true(scrubbed().is_running);
    assert_in_range(scrubbed().pass.blobs, 1, 3);
    assert_int_equal(scrubbed().bytes_per_second, slow_rate);
    scrub_start(scrub, 0);
    run_for(SECOND_MS);
    assert_int_equal(scrubbed().pass.blobs, 6);
    close_scrub();
}

static void test_scrub__reads_nothing_more_while_it_closes(void **)
{
    open_node("md");
    open_scrub(0);
    scrub_start(scrub, 0);
    scripted_pass(SECOND_MS);
    assert_non_null(scripted_log.read);
    stop_scrub();
    assert_string_equal(take_findings(), "m-----");
    scripted_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_watch__reports_missing_files_until_they_are_back),
        cmocka_unit_test(test_watch__needs_a_current_catalog_unless_the_site_may_be_stale),
        cmocka_unit_test(test_watch__keeps_its_findings_while_the_repair_is_behind),
        cmocka_unit_test(test_watch__notices_a_deleted_directory_and_restores_it),
        cmocka_unit_test(test_scrub__finds_each_bad_copy_that_the_log_lists_here),
        cmocka_unit_test(test_scrub__a_copy_is_healed_once_the_disk_and_the_log_have_it),
        cmocka_unit_test(test_scrub__begins_by_itself_after_the_interval_if_it_has_a_rate),
        cmocka_unit_test(test_scrub__reads_at_its_rate_in_bounded_steps),
        cmocka_unit_test(test_scrub__continues_a_pass_at_its_rate_after_a_restart),
        cmocka_unit_test(test_scrub__reads_nothing_more_while_it_closes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
