/* What a node tells the log about its copies: the files of small content, and the queue of other
 * news. The node is member 1, and the test plays the log. */

#include "node/content/flusher.h"
#include "node/content/holder_updates.h"

#include "base/durable.h"
#include "store/blobs/place.h"
#include "store/catalog/content/unfiled.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <errno.h>
#include <string.h>

constexpr unsigned TICK_MS = 100;

/* --- the files of small content --------------------------------------------------------------- */

static struct flusher *flusher;
static bool is_closed;

static void open_flusher(const char *members)
{
    scripted_log_open(members);
    is_closed = false;
    flusher = flusher_open(&scripted.worker);
}

static void close_flusher(void)
{
    flusher_close(flusher, scripted_closed_cb, &is_closed);
    if (scripted_log.read != NULL) {
        scripted_log_answer_read(OK);
    }
    scripted_settle();
    assert_true(is_closed && scripted_log.n_proposals == 0);
    scripted_close();
}

static void push(struct bytes content, const char *order)
{
    const struct digest digest = scripted_digest(content);

    SCRIPTED_APPLY(command_blob_commit_content, text_of("ci"), text_of(SCRIPTED_REPOSITORY),
                   &digest, scripted_slot(order), content);
}

/* Afterwards the files are written, and the report waits for the log. */
static void begin_round(void)
{
    scripted_pass(TICK_MS);
    scripted_log_answer_read(OK);
}

/* The log lists this node exactly if it has the file. */
static bool is_filed(struct bytes content)
{
    bool has_file = scripted_has_good_file(content);

    assert_string_equal(scripted_holders(content).text, has_file ? "1" : "");
    return has_file;
}

static void expect_next_round_after(uint64_t ms)
{
    scripted_pass(ms - 1);
    assert_null(scripted_log.read);
    scripted_pass(1);
    assert_non_null(scripted_log.read);
}

static void test_flusher__files_what_belongs_here(void **)
{
    open_flusher("----");
    scripted_pass(TICK_MS);
    assert_null(scripted_log.read);
    push(text_of("first"), "1");
    push(text_of("the third of three"), "231");
    push(text_of("for the others"), "2341");
    begin_round();
    scripted_log_apply();
    assert_true(is_filed(text_of("first")));
    assert_true(is_filed(text_of("the third of three")));
    assert_false(is_filed(text_of("for the others")));
    assert_int_equal(scripted.n_unwritten, 0);
    expect_next_round_after(TICK_MS);
    close_flusher();
}

/* Puts a file in the place of the blob's directory. */
static void block_directory(struct bytes content)
{
    char path[256], *name;

    scripted_file_path(content, path);
    *strrchr(path, '/') = '\0';
    assert_true(rmdir(path) == 0 || errno == ENOENT);
    name = strrchr(path, '/');
    *name++ = '\0';
    assert_int_equal(durable_write(path, name, 0600, text_of("no directory"), NULL), OK);
}

static void test_flusher__reports_no_file_that_it_could_not_write(void **)
{
    static const char *const contents[] = {"one", "another"};

    for (size_t bad = 0; bad < 2; bad++) {
        const struct digest digest = digest_of_text(contents[bad]);

        open_flusher("---");
        push(text_of(contents[0]), "1");
        push(text_of(contents[1]), "1");
        block_directory(text_of(contents[bad]));
        begin_round();
        scripted_log_apply();
        assert_false(is_filed(text_of(contents[bad])));
        assert_true(is_filed(text_of(contents[1 - bad])));
        assert_true(scripted.n_unwritten == 1 && digest_equal(&scripted.unwritten, &digest));
        close_flusher();
    }
}

static void test_flusher__writes_nothing_on_a_full_disk_or_from_a_stale_catalog(void **)
{
    open_flusher("---");
    push(text_of("small"), "1");
    scripted_pass(TICK_MS);
    scripted_log_answer_read(ERROR_UNAVAILABLE);
    assert_false(is_filed(text_of("small")));
    scripted_fill_disk();
    begin_round();
    assert_true(scripted_log.n_proposals == 0 && scripted.n_unwritten == 0);
    assert_false(is_filed(text_of("small")));
    close_flusher();
}

/* The log drops the bytes only when it applies a report. */
static void test_flusher__reminds_the_log_if_a_third_member_is_late(void **)
{
    const struct digest digest = digest_of_text("small");

    open_flusher("---");
    push(text_of("small"), "1");
    site_hold(&scripted.fixture, 1, &digest, true);
    site_hold(&scripted.fixture, 2, &digest, true);
    begin_round();
    assert_int_equal(scripted_log.n_proposals, 0);
    scripted.fixture.time_ms += UNFILED_WAIT_MS;
    begin_round();
    assert_false(scripted_has_good_file(text_of("small"))); /* A holder writes nothing again. */
    push(text_of("pushed meanwhile"), "1");
    scripted_log_apply();
    expect_next_round_after(500);
    close_flusher();
}

static void test_flusher__repeats_a_lost_report_and_pauses_after_a_refused_one(void **)
{
    open_flusher("---");
    push(text_of("small"), "1");
    begin_round();
    scripted_log_time_out(false);
    scripted_pass(TICK_MS);
    assert_int_equal(site_remove_member(&scripted.fixture, 1), OK);
    scripted_log_apply();
    expect_next_round_after(1000);
    close_flusher();
}

static void test_flusher__a_round_has_eight_mebibytes_and_the_next_follows_at_once(void **)
{
    const size_t n = 8 * 1024 * 1024 / UNFILED_SIZE_MAX + 1;
    size_t n_filed = 0;

    open_flusher("---");
    for (size_t i = 0; i < n; i++) {
        push(scripted_content(UNFILED_SIZE_MAX - i, NULL), "1");
    }
    begin_round();
    scripted_log_apply();
    for (size_t i = 0; i < n; i++) {
        n_filed += is_filed(scripted_content(UNFILED_SIZE_MAX - i, NULL));
    }
    assert_int_equal(n_filed, n - 1);
    scripted_pass(TICK_MS);
    assert_non_null(scripted_log.read);
    close_flusher();
}

static void test_flusher__proposes_nothing_while_the_node_stops(void **)
{
    open_flusher("---");
    push(text_of("small"), "1");
    scripted_pass(TICK_MS);
    scripted.self.is_draining = true;
    scripted_log_answer_read(OK);
    scripted_pass(TICK_MS);
    assert_true(scripted_log.n_proposals == 0 && scripted_log.read == NULL);
    close_flusher();
}

static void test_flusher__a_close_waits_for_one_report_and_begins_no_other(void **)
{
    open_flusher("---");
    for (size_t i = 0; i < 257; i++) { /* One more than a report holds. */
        push(scripted_content(2 + i, NULL), "1");
    }
    begin_round();
    flusher_close(flusher, scripted_closed_cb, &is_closed);
    scripted_settle();
    assert_false(is_closed);
    scripted_log_apply();
    assert_true(is_closed && scripted_log.n_proposals == 0);
    scripted_close();
}

/* --- the queue of news ------------------------------------------------------------------------ */

static struct holder_updates updates;

static void add(uint64_t member, const char *content, bool is_present, uint64_t as_of_ms)
{
    const struct digest digest = digest_of_text(content);

    holder_updates_add(&updates, member, &digest, is_present, as_of_ms);
}

/* Takes at most two notes. Each letter of contents is the content of one blob. */
static void expect_batch(uint64_t member, const char *contents, bool is_present, uint64_t as_of_ms)
{
    uint64_t found_member = 0, found_ms = 0;
    bool found_is_present = !is_present;
    struct digest digests[8];

    assert_int_equal(
        holder_updates_take(&updates, 2, &found_member, &found_is_present, &found_ms, digests),
        strlen(contents));
    assert_int_equal(found_member, member);
    assert_int_equal(found_is_present, is_present);
    assert_int_equal(found_ms, as_of_ms);
    for (size_t i = 0; contents[i] != '\0'; i++) {
        const struct digest digest = scripted_digest(bytes_of(&contents[i], 1));

        assert_true(digest_equal(&digests[i], &digest));
    }
}

static void test_updates__a_batch_has_one_member_one_kind_and_the_oldest_time(void **)
{
    holder_updates_init(&updates);
    add(1, "a", true, 20);
    add(2, "b", true, 5);
    add(1, "c", true, 10);
    add(1, "d", true, 30);
    add(1, "d", false, 40);
    add(1, "d", true, 50);
    expect_batch(1, "ac", true, 10);
    holder_updates_done(&updates, true);
    expect_batch(2, "b", true, 5);
    holder_updates_done(&updates, true);
    for (uint64_t as_of_ms = 30; as_of_ms <= 50; as_of_ms += 10) {
        expect_batch(1, "d", as_of_ms != 40, as_of_ms);
        holder_updates_done(&updates, true);
    }
    assert_int_equal(holder_updates_count(&updates), 0);
    holder_updates_release(&updates);
}

static void test_updates__only_a_loss_is_kept_if_the_log_was_not_told(void **)
{
    holder_updates_init(&updates);
    add(1, "a", true, 10);
    add(1, "b", false, 20);
    expect_batch(1, "a", true, 10);
    holder_updates_done(&updates, false);
    expect_batch(1, "b", false, 20);
    holder_updates_done(&updates, false);
    assert_int_equal(holder_updates_count(&updates), 1);
    expect_batch(1, "b", false, 20);
    holder_updates_release(&updates);
}

static void test_updates__are_dropped_beyond_the_limit(void **)
{
    holder_updates_init(&updates);
    for (size_t i = 0; i <= HOLDER_NOTES_MAX; i++) {
        add(1, "a", true, 10);
    }
    assert_int_equal(holder_updates_count(&updates), HOLDER_NOTES_MAX);
    holder_updates_release(&updates);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_flusher__files_what_belongs_here),
        cmocka_unit_test(test_flusher__reports_no_file_that_it_could_not_write),
        cmocka_unit_test(test_flusher__writes_nothing_on_a_full_disk_or_from_a_stale_catalog),
        cmocka_unit_test(test_flusher__reminds_the_log_if_a_third_member_is_late),
        cmocka_unit_test(test_flusher__repeats_a_lost_report_and_pauses_after_a_refused_one),
        cmocka_unit_test(test_flusher__a_round_has_eight_mebibytes_and_the_next_follows_at_once),
        cmocka_unit_test(test_flusher__proposes_nothing_while_the_node_stops),
        cmocka_unit_test(test_flusher__a_close_waits_for_one_report_and_begins_no_other),
        cmocka_unit_test(test_updates__a_batch_has_one_member_one_kind_and_the_oldest_time),
        cmocka_unit_test(test_updates__only_a_loss_is_kept_if_the_log_was_not_told),
        cmocka_unit_test(test_updates__are_dropped_beyond_the_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
