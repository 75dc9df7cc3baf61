/* When a node deletes a surplus copy: only after the other copies were read and the log has
 * released this one. The node is member 1, and the test plays the log and the confirmations. */

#include "node/content/upkeep/copy_trimmer.h"

#include "node/content/confirmation.h"
#include "node/content/copy_time.h"
#include "store/blobs/marks.h"
#include "store/catalog/content/wanted_copies.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <string.h>

constexpr unsigned POLL_MS = 1000;
constexpr unsigned PAUSE_MS = 250; /* The longest pause of a job after a proposal. */
constexpr unsigned AT_ONCE = 4;

static struct copy_trimmer *trimmer;
static bool is_closed;
static unsigned surplus_slot; /* Its content belongs on the members 2, 3 and 4. */

/* --- in place of the confirmations ------------------------------------------------------------ */

static struct confirmation {
    struct confirmation_options options;
    bool is_open, is_canceled;
} confirmations[2 * RELEASE_BATCH];
static size_t n_begun, n_open;

struct confirmation *confirmation_start(const struct confirmation_options *options)
{
    assert_true(options->goal == CONFIRM_EXIT && options->exit == COPY_RELEASE);
    assert_true(options->member == 1 && !options->is_quick);
    assert_true(n_begun < sizeof confirmations / sizeof confirmations[0]);
    confirmations[n_begun] = (struct confirmation){.options = *options, .is_open = true};
    n_open++;
    return &confirmations[n_begun++];
}

void confirmation_cancel(struct confirmation *confirmation)
{
    confirmation->is_canceled = true;
}

/* holders lists the members whose copies were read. With NULL, the confirmation fails. */
static void end_confirmation(struct confirmation *confirmation, const char *holders)
{
    struct copy_evidence evidence = {};

    evidence.n_holders = scripted_ids(holders, evidence.holders);
    confirmation->is_open = false;
    n_open--;
    confirmation->options.cb(confirmation->options.data, holders != NULL ? &evidence : NULL,
                             &(struct reason){.text = "the script says so"});
}

static void confirm(size_t number, const char *holders)
{
    const struct digest digest = scripted_digest(scripted_numbered(number));

    for (size_t i = 0; i < n_begun; i++) {
        if (confirmations[i].is_open && digest_equal(&confirmations[i].options.digest, &digest)) {
            end_confirmation(&confirmations[i], holders);
            return;
        }
    }
    fail_msg("blob %zu is not being confirmed", number);
}

/* --- the node --------------------------------------------------------------------------------- */

static void open_trimmer(void)
{
    scripted_log_open("-----");
    surplus_slot = scripted_slot("234");
    n_begun = n_open = 0;
    trimmer = copy_trimmer_open(&scripted.worker, scripted.content.repair);
}

/* The node catches up with the log, and then begins its first batch. */
static void catch_up(void)
{
    scripted_pass(POLL_MS);
    scripted_log_answer_read(OK);
    scripted_pass(POLL_MS);
}

static void begin_close(void)
{
    is_closed = false;
    copy_trimmer_close(trimmer, scripted_closed_cb, &is_closed);
}

/* The close must cancel all confirmations, and begin no other. */
static void close_trimmer(void)
{
    begin_close();
    for (size_t i = 0; i < n_begun; i++) {
        if (confirmations[i].is_open) {
            assert_true(confirmations[i].is_canceled);
            end_confirmation(&confirmations[i], NULL);
        }
    }
    scripted_settle();
    assert_true(is_closed);
    scripted_close();
}

static void add_surplus(size_t number)
{
    scripted_write_file(scripted_numbered(number));
    scripted_record(scripted_numbered(number), surplus_slot, "12345");
}

static bool has_file(size_t number)
{
    return scripted_has_good_file(scripted_numbered(number));
}

static bool is_listed(size_t number)
{
    return scripted_holders(scripted_numbered(number)).text[0] == '1';
}

static void release_in_log(size_t number, uint64_t member)
{
    const struct digest digest = scripted_digest(scripted_numbered(number));
    const struct copy_evidence evidence = {.holders = {2, 3, 4}, .n_holders = 3};

    SCRIPTED_APPLY(command_blob_release_confirmed, member, &digest, &evidence, 1);
}

/* A push of the same content does this to a file that it finds. */
static void claim_file(size_t number)
{
    const struct digest digest = scripted_digest(scripted_numbered(number));

    (void)copy_time_begin(&scripted.worker);
    assert_int_equal(blob_claim(scripted.content.blobs, &digest, NULL), OK);
}

static void begin_recount(void)
{
    SCRIPTED_APPLY(command_settings_put, text_of("admin"), text_of("other/*"),
                   &(struct replication_setting){5, 2, STORE_DISK});
}

/* --- one batch -------------------------------------------------------------------------------- */

static const struct fate {
    const char *name;
    const char *evidence;
    bool loses_holder; /* Before the log applies the release. */
    bool is_claimed;   /* After it. */
    bool is_damaged;
    bool keeps_file, stays_listed, is_reported;
} fates[] = {
    {"released", .evidence = "234"},
    {"unconfirmed", .evidence = NULL, .keeps_file = true, .stays_listed = true},
    {"one copy unread", .evidence = "235", .keeps_file = true, .stays_listed = true},
    {"another copy lost", "234", .loses_holder = true, .keeps_file = true, .stays_listed = true},
    {"pushed again", "234", .is_claimed = true, .keeps_file = true, .is_reported = true},
    {"pushed again and damaged", "234", .is_claimed = true, .is_damaged = true},
};

static void run_batch(const struct fate *const pair[2])
{
    catch_up();
    confirm(0, pair[0]->evidence);
    confirm(1, pair[1]->evidence);
    scripted_settle();
    for (size_t i = 0; i < 2; i++) {
        const struct digest digest = scripted_digest(scripted_numbered(i));

        assert_true(has_file(i));
        if (pair[i]->loses_holder) {
            site_hold(&scripted.fixture, 3, &digest, false);
        }
    }
    scripted_log_apply();
    for (size_t i = 0; i < 2; i++) {
        if (pair[i]->is_claimed) {
            claim_file(i);
        }
        if (pair[i]->is_damaged) {
            scripted_damage_file(scripted_numbered(i), 0);
        }
    }
    scripted_pass(PAUSE_MS);
}

static void check_batch(const struct fate *first, const struct fate *second)
{
    const struct fate *const pair[] = {first, second};

    open_trimmer();
    add_surplus(0);
    add_surplus(1);
    run_batch(pair);
    for (size_t i = 0; i < 2; i++) {
        const struct digest digest = scripted_digest(scripted_numbered(i));
        const bool is_reported = digest_equal(&scripted.last_noted, &digest);

        if (has_file(i) != pair[i]->keeps_file || is_listed(i) != pair[i]->stays_listed ||
            is_reported != pair[i]->is_reported) {
            fail_msg("%s, %s: blob %zu: file %d, listed %d, reported %d", first->name, second->name,
                     i, has_file(i), is_listed(i), is_reported);
        }
    }
    assert_string_equal(scripted.noted.text, first->is_reported || second->is_reported ? "1" : "");
    close_trimmer();
}

static void test_trimmer__decides_for_each_copy_of_a_batch_by_itself(void **)
{
    for (size_t i = 0; i < sizeof fates / sizeof fates[0]; i++) {
        check_batch(&fates[0], &fates[i]);
        check_batch(&fates[i], &fates[0]);
    }
}

static void test_trimmer__leaves_copies_that_are_needed(void **)
{
    open_trimmer();
    scripted_record(scripted_numbered(0), scripted_slot("1"), "12345");
    scripted_record(scripted_numbered(1), surplus_slot, "1235");
    catch_up();
    assert_int_equal(n_begun, 0);
    add_surplus(2);
    scripted_pass(POLL_MS);
    assert_int_equal(n_begun, 1);
    confirm(2, NULL);
    assert_int_equal(scripted_log.n_proposals, 0);
    close_trimmer();
}

static void test_trimmer__asks_the_log_after_an_unknown_outcome(void **)
{
    for (int is_applied = 0; is_applied <= 1; is_applied++) {
        open_trimmer();
        add_surplus(0);
        catch_up();
        confirm(0, "234");
        scripted_log_time_out(is_applied);
        scripted_pass(POLL_MS);
        scripted_log_answer_read(ERROR_UNAVAILABLE);
        scripted_pass(POLL_MS);
        assert_true(has_file(0));
        scripted_log_answer_read(OK);
        scripted_pass(0);
        assert_int_equal(has_file(0), !is_applied);
        close_trimmer();
    }
}

static void test_trimmer__goes_on_at_once_after_it_removed_a_file(void **)
{
    open_trimmer();
    add_surplus(0);
    catch_up();
    add_surplus(1);
    confirm(0, "234");
    scripted_log_run(PAUSE_MS);
    assert_int_equal(n_open, 1);
    close_trimmer();
}

/* --- files that were left behind -------------------------------------------------------------- */

/* That run may have told a push that it has the copy. The log can release it again. */
static void test_sweep__reports_a_copy_that_was_released_before_the_start(void **)
{
    open_trimmer();
    add_surplus(0);
    release_in_log(0, 1);
    catch_up();
    assert_true(has_file(0));
    assert_string_equal(scripted.noted.text, "1");
    close_trimmer();
}

static void test_sweep__removes_only_what_this_node_released(void **)
{
    enum { BY_OTHER, BY_BOTH, BY_NOBODY, HELD_AGAIN, N };
    const struct digest held_again = scripted_digest(scripted_numbered(HELD_AGAIN));

    open_trimmer();
    copy_time_caught_up(&scripted.worker); /* The releases are from this run. */
    for (size_t i = 0; i < N; i++) {
        add_surplus(i);
    }
    release_in_log(BY_OTHER, 5);
    release_in_log(BY_BOTH, 5);
    claim_file(BY_BOTH);
    release_in_log(BY_BOTH, 1);
    release_in_log(HELD_AGAIN, 1);
    SCRIPTED_APPLY(command_blob_holders, 1, &held_again, 1, true, scripted.fixture.time_ms + 1);
    catch_up();
    for (size_t i = 0; i < N; i++) {
        assert_int_equal(has_file(i), i != BY_BOTH);
    }
    assert_string_equal(scripted.noted.text, "");
    close_trimmer();
}

static void test_sweep__goes_beyond_one_batch(void **)
{
    struct digest last = {};
    size_t last_number = 0;

    open_trimmer();
    copy_time_caught_up(&scripted.worker);
    for (size_t i = 0; i < RELEASE_BATCH + 20; i++) {
        const struct digest digest = scripted_digest(scripted_numbered(i));

        scripted_record(scripted_numbered(i), surplus_slot, "12345");
        release_in_log(i, 1);
        if (memcmp(digest.raw, last.raw, digest.size) > 0) {
            last = digest;
            last_number = i;
        }
    }
    scripted_write_file(scripted_numbered(last_number));
    catch_up();
    assert_false(has_file(last_number));
    close_trimmer();
}

/* --- failures and limits ---------------------------------------------------------------------- */

static void test_trimmer__passes_over_an_unconfirmed_copy_for_a_growing_time(void **)
{
    static const uint64_t delays_s[] = {1, 2, 4, 8, 16, 32, 60, 60};
    const struct digest digest = scripted_digest(scripted_numbered(0));

    open_trimmer();
    add_surplus(0);
    catch_up();
    for (size_t i = 0; i < sizeof delays_s / sizeof delays_s[0]; i++) {
        confirm(0, NULL);
        scripted_pass(delays_s[i] * 1000 - 1);
        assert_true(n_open == 0 && copy_trimmer_is_delayed(trimmer, &digest, 0));
        assert_false(copy_trimmer_is_delayed(trimmer, &digest, 7)); /* A new object ends it. */
        scripted_pass(1);
        assert_false(copy_trimmer_is_delayed(trimmer, &digest, 0));
        scripted_pass(POLL_MS);
    }
    close_trimmer();
}

static void test_trimmer__pauses_after_a_failed_batch_and_then_tries_the_other_copies(void **)
{
    open_trimmer();
    for (size_t i = 0; i <= RELEASE_BATCH; i++) {
        scripted_record(scripted_numbered(i), surplus_slot, "12345");
    }
    catch_up();
    assert_int_equal(n_open, AT_ONCE);
    for (size_t i = 0; i < n_begun; i++) {
        end_confirmation(&confirmations[i], NULL);
    }
    scripted_pass(5 * POLL_MS); /* Each failure adds 20 ms to the pause. */
    assert_int_equal(n_begun, RELEASE_BATCH);
    scripted_pass(POLL_MS);
    assert_int_equal(n_begun, RELEASE_BATCH + 1);
    close_trimmer();
}

static void test_trimmer__a_slow_batch_begins_no_more_confirmations(void **)
{
    open_trimmer();
    for (size_t i = 0; i < AT_ONCE + 2; i++) {
        scripted_record(scripted_numbered(i), surplus_slot, "12345");
    }
    catch_up();
    scripted_pass(1999);
    end_confirmation(&confirmations[0], "234");
    scripted_pass(1);
    end_confirmation(&confirmations[1], "234");
    assert_int_equal(n_begun, AT_ONCE + 1);
    close_trimmer();
}

/* --- times at which no copy is given up ------------------------------------------------------- */

static void begin_stop(void)
{
    scripted.self.is_stopping = true;
}

static bool offer(size_t number)
{
    const struct digest digest = scripted_digest(scripted_numbered(number));

    return copy_trimmer_offer(trimmer, &digest, 1);
}

static void test_trimmer__gives_up_nothing_during_a_stop_or_a_recount(void **)
{
    static void (*const obstacles[])(void) = {begin_stop, begin_recount};

    for (size_t i = 0; i < sizeof obstacles / sizeof obstacles[0]; i++) {
        open_trimmer();
        add_surplus(0);
        catch_up();
        obstacles[i]();
        confirm(0, "234");
        scripted_pass(3 * POLL_MS);
        assert_false(offer(0));
        assert_true(n_open == 0 && scripted_log.n_proposals == 0);
        close_trimmer();
    }
}

static void test_trimmer__the_leader_ends_a_recount_and_then_gives_up_copies(void **)
{
    open_trimmer();
    scripted_log.status.role = ROLE_LEADER;
    add_surplus(0);
    begin_recount();
    catch_up();
    assert_true(n_open == 0 && scripted_log.n_proposals == 1);
    scripted_log_run(POLL_MS);
    assert_int_equal(n_open, 1);
    close_trimmer();
}

static void test_trimmer__does_not_catch_up_during_a_stop(void **)
{
    open_trimmer();
    begin_stop();
    scripted_pass(2 * POLL_MS);
    assert_null(scripted_log.read);
    close_trimmer();
}

static void test_close__ends_a_batch_that_is_being_confirmed(void **)
{
    open_trimmer();
    for (size_t i = 0; i <= AT_ONCE; i++) {
        add_surplus(i);
    }
    catch_up();
    close_trimmer();
    assert_int_equal(n_begun, AT_ONCE);
}

static void test_close__leaves_a_released_file_to_the_next_start(void **)
{
    open_trimmer();
    add_surplus(0);
    catch_up();
    confirm(0, "234");
    begin_close();
    scripted_log_run(0);
    assert_true(is_closed && has_file(0) && !is_listed(0));
    trimmer = copy_trimmer_open(&scripted.worker, scripted.content.repair);
    catch_up();
    assert_false(has_file(0));
    close_trimmer();
}

/* The repair may be gone by then. */
static void test_close__reports_no_file_to_the_repair(void **)
{
    open_trimmer();
    add_surplus(0);
    release_in_log(0, 1);
    claim_file(0);
    scripted.interrupt_work = begin_close;
    catch_up();
    assert_true(is_closed && has_file(0));
    assert_string_equal(scripted.noted.text, "");
    scripted_close();
}

static void test_offer__is_refused_during_a_batch_and_the_pause_after_it(void **)
{
    open_trimmer();
    catch_up();
    add_surplus(0);
    assert_true(offer(0));
    assert_true(copy_trimmer_is_busy(trimmer));
    assert_false(offer(0));
    confirm(0, NULL);
    assert_false(offer(0));
    scripted_pass(20);
    assert_true(offer(0));
    confirm(0, "234");
    scripted_log_run(PAUSE_MS);
    assert_false(has_file(0) || copy_trimmer_is_busy(trimmer));
    close_trimmer();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_trimmer__decides_for_each_copy_of_a_batch_by_itself),
        cmocka_unit_test(test_trimmer__leaves_copies_that_are_needed),
        cmocka_unit_test(test_trimmer__asks_the_log_after_an_unknown_outcome),
        cmocka_unit_test(test_trimmer__goes_on_at_once_after_it_removed_a_file),
        cmocka_unit_test(test_sweep__removes_only_what_this_node_released),
        cmocka_unit_test(test_sweep__goes_beyond_one_batch),
        cmocka_unit_test(test_sweep__reports_a_copy_that_was_released_before_the_start),
        cmocka_unit_test(test_trimmer__passes_over_an_unconfirmed_copy_for_a_growing_time),
        cmocka_unit_test(test_trimmer__pauses_after_a_failed_batch_and_then_tries_the_other_copies),
        cmocka_unit_test(test_trimmer__a_slow_batch_begins_no_more_confirmations),
        cmocka_unit_test(test_trimmer__gives_up_nothing_during_a_stop_or_a_recount),
        cmocka_unit_test(test_trimmer__the_leader_ends_a_recount_and_then_gives_up_copies),
        cmocka_unit_test(test_trimmer__does_not_catch_up_during_a_stop),
        cmocka_unit_test(test_close__ends_a_batch_that_is_being_confirmed),
        cmocka_unit_test(test_close__leaves_a_released_file_to_the_next_start),
        cmocka_unit_test(test_close__reports_no_file_to_the_repair),
        cmocka_unit_test(test_offer__is_refused_during_a_batch_and_the_pause_after_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
