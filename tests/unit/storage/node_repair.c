/* The repair: what a node fetches, from whom and when, and what it tells the log about its copies.
 * The node is member 1, and the test plays the other members, the log and the free disk space. */

#include "node/content/repair.h"

#include "node/content/fetch_call.h"
#include "node/content/holder_updates.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "store/blobs/findings.h"
#include "store/catalog/placement.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <string.h>
#include <sys/statvfs.h>

constexpr uint64_t TICK_MS = 250;
constexpr uint64_t WALK_MS = 1000;
constexpr uint64_t RETRY_MS = 5000;
constexpr unsigned QUEUE_MAX = 256;
constexpr unsigned FETCHES_MAX = 16;
constexpr unsigned SIZE = SCRIPTED_NUMBERED_SIZE;
constexpr uint64_t MEBIBYTE = 1024 * 1024;

static struct repair *repair;
static unsigned own_slot; /* Its order is "123". */
static uint64_t free_bytes;

int fstatvfs(int fd, struct statvfs *out)
{
    (void)fd;
    *out = (struct statvfs){.f_frsize = 1, .f_blocks = 1024 * MEBIBYTE, .f_bavail = free_bytes};
    return 0;
}

static void open_repair(const char *members, struct repair_options options)
{
    free_bytes = 1024 * MEBIBYTE;
    scripted_log_open(members);
    own_slot = scripted_slot("123");
    options.worker = &scripted.worker;
    scripted.content.repair = repair = repair_open(&options);
}

static void open_standby(const char *members)
{
    open_repair(members, (struct repair_options){});
    scripted.self.id = 4;
}

/* The close must end all fetches, and begin no other. */
static void close_repair(void)
{
    const size_t n_calls = scripted.n_calls;
    bool is_closed = false;

    repair_close(repair, scripted_closed_cb, &is_closed);
    scripted_log_run(0);
    assert_true(is_closed && scripted.n_calls == n_calls);
    scripted_close();
}

/* --- blobs, by their numbers ------------------------------------------------------------------ */

static const struct digest *digest_at(size_t number)
{
    static struct digest digests[SCRIPTED_NUMBERS];

    digests[number] = scripted_digest(scripted_numbered(number));
    return &digests[number];
}

static void add(size_t number, const char *holders)
{
    scripted_record(scripted_numbered(number), own_slot, holders);
}

static void add_range(size_t first, size_t end, const char *holders)
{
    for (size_t number = first; number < end; number++) {
        add(number, holders);
    }
}

/* The record claims this size, so the blob cannot be served. */
static void add_large(size_t number, uint64_t size, const uint64_t *holders, size_t n)
{
    SCRIPTED_APPLY(command_blob_commit, text_of("ci"), text_of(SCRIPTED_REPOSITORY),
                   digest_at(number), size, own_slot, holders, n, scripted.fixture.time_ms);
}

static bool is_listed(size_t number)
{
    return scripted_holders(scripted_numbered(number)).text[0] == '1';
}

/* Returns the open request for the blob, or NULL. There must not be two. */
static struct call *fetch_of(size_t number)
{
    char text[DIGEST_TEXT_MAX];
    struct call *found = NULL;

    digest_format(digest_at(number), text);
    for (size_t i = 0; i < scripted.n_calls; i++) {
        if (scripted.calls[i].request != NULL && strstr(scripted.calls[i].line, text) != NULL) {
            assert_null(found);
            found = &scripted.calls[i];
        }
    }
    return found;
}

static size_t count_fetches(void)
{
    return strlen(scripted_awaited().text);
}

static void send_start(size_t number, size_t n_bytes)
{
    assert_non_null(fetch_of(number));
    scripted_send(fetch_of(number), 200, bytes_slice(scripted_numbered(number), 0, n_bytes));
}

static void end_fetch(size_t number, unsigned answer)
{
    assert_non_null(fetch_of(number));
    scripted_end(fetch_of(number), answer);
    scripted_settle();
}

static void serve(size_t number)
{
    send_start(number, SIZE);
    end_fetch(number, 200);
}

/* The blob's only holder leaves the node with a part of this size. */
static void interrupt(size_t number, size_t n_bytes)
{
    send_start(number, n_bytes);
    end_fetch(number, CUT);
}

/* Includes the requests that begin meanwhile. */
static void refuse_all(void)
{
    for (size_t i = 0; i < scripted.n_calls; i++) {
        if (scripted.calls[i].request != NULL) {
            scripted_end(&scripted.calls[i], 404);
            scripted_settle();
        }
    }
}

static struct repair_status status_now(void)
{
    struct repair_status status;

    repair_status(repair, &status);
    return status;
}

/* --- what is fetched, and from whom ----------------------------------------------------------- */

static void test_repair__reports_only_the_copies_that_it_has_made(void **)
{
    for (size_t bad = 0; bad < 2; bad++) {
        open_repair("---", (struct repair_options){});
        add_range(0, 2, "2");
        scripted_log_run(TICK_MS);
        assert_false(is_listed(0) || is_listed(1));
        scripted_send(fetch_of(bad), 200, scripted_numbered(9));
        end_fetch(bad, 200);
        serve(1 - bad);
        scripted_log_run(RETRY_MS - 1);
        assert_true(is_listed(1 - bad) && scripted_has_good_file(scripted_numbered(1 - bad)));
        assert_true(!is_listed(bad) && count_fetches() == 0);
        assert_true(status_now().fetched == 1 && status_now().failed == 1);
        scripted_log_run(TICK_MS + 1);
        serve(bad);
        scripted_log_run(0);
        assert_true(is_listed(bad));
        close_repair();
    }
}

static void test_repair__asks_the_holders_in_order_and_those_that_are_down_last(void **)
{
    static const struct {
        const char *name, *order, *holders, *down, *asked;
    } rows[] = {
        {"too few copies", "1234", "24", NULL, "24"},
        {"a move", "1234", "234", NULL, "324"},
        {"the first is down", "1234", "234", "3", "243"},
        {"the second is down", "1234", "234", "2", "342"},
        {"it belongs elsewhere", "2341", "23", NULL, ""},
        {"it is here", "1234", "12", NULL, ""},
        {"it is lost", "1234", "", NULL, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct member_list asked = {""};

        open_repair("----", (struct repair_options){});
        scripted.down = rows[i].down;
        scripted_record(scripted_numbered(0), scripted_slot(rows[i].order), rows[i].holders);
        scripted_pass(TICK_MS);
        refuse_all();
        for (size_t k = 0; k < scripted.n_calls && k < MEMBERS_MAX; k++) {
            asked.text[k] = (char)('0' + scripted.calls[k].member);
        }
        if (strcmp(asked.text, rows[i].asked) != 0) {
            fail_msg("%s: the node asked \"%s\"", rows[i].name, asked.text);
        }
        close_repair();
    }
}

static void test_repair__runs_a_limited_number_of_fetches(void **)
{
    static const struct {
        unsigned option, expected;
    } rows[] = {{0, 4}, {2, 2}, {FETCHES_MAX + 1, FETCHES_MAX}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_repair("---", (struct repair_options){.concurrency = rows[i].option});
        add_range(0, FETCHES_MAX + 2, "2");
        scripted_pass(TICK_MS);
        assert_int_equal(count_fetches(), rows[i].expected);
        close_repair();
    }
}

static void test_repair__fetches_once_what_is_requested_again(void **)
{
    open_repair("---", (struct repair_options){});
    add_range(0, 6, "2");
    scripted_pass(TICK_MS);
    for (size_t i = 0; i < 6; i++) {
        repair_request(repair, digest_at(i));
    }
    scripted_pass(TICK_MS);
    refuse_all();
    assert_int_equal(scripted.n_calls, 6);
    close_repair();
}

static void test_repair__a_walk_that_fills_the_queue_goes_on_where_it_stopped(void **)
{
    open_repair("---", (struct repair_options){});
    add_range(0, QUEUE_MAX + 1, "2");
    scripted_pass(TICK_MS);
    refuse_all();
    assert_int_equal(scripted.n_calls, QUEUE_MAX);
    scripted_pass(TICK_MS);
    refuse_all();
    scripted_pass(RETRY_MS - TICK_MS);
    assert_int_equal(scripted.n_calls, QUEUE_MAX + 1);
    scripted_pass(TICK_MS);
    assert_int_equal(count_fetches(), 4);
    close_repair();
}

/* --- files that are missing ------------------------------------------------------------------- */

static const struct loss {
    const char *name, *order, *holders;
    bool is_note, has_file, expects_disk, is_disk_proved, has_checked_peer;
    bool stays_listed, is_fetched;
} losses[] = {
    {"a reader misses it", "1234", "12", .is_fetched = true},
    {"a peer misses it", "1234", "12", .is_note = true},
    {"it is the last copy", "1234", .holders = "1"},
    {"it belongs elsewhere", "2341", .holders = "123"},
    {"the file is there", "1234", "12", .has_file = true, .stays_listed = true},
    {"the disk may come", "1234", "12", .expects_disk = true, .stays_listed = true,
     .is_fetched = true},
    {"the disk may come, but a peer has all its files", "1234", "12", .expects_disk = true,
     .has_checked_peer = true, .is_fetched = true},
    {"a damaged file shows that the disk is there", "1234", "12", .expects_disk = true,
     .is_disk_proved = true, .is_fetched = true},
};

static void quarantine_a_file(void)
{
    scripted_write_file(text_of("damaged"));
    scripted_damage_file(text_of("damaged"), 0);
    assert_false(scripted_has_good_file(text_of("damaged")));
}

static void test_repair__takes_a_missing_file_out_of_the_log(void **)
{
    for (const struct loss *row = losses; row < losses + sizeof losses / sizeof losses[0]; row++) {
        open_repair("----", (struct repair_options){});
        scripted_record(scripted_numbered(0), scripted_slot(row->order), row->holders);
        if (row->has_file) {
            scripted_write_file(scripted_numbered(0));
        }
        if (row->is_disk_proved) {
            quarantine_a_file();
        }
        scripted_log.status.members[1].has_report = row->has_checked_peer;
        repair_expect_disk(repair, row->expects_disk);
        scripted_pass(TICK_MS); /* The next walk is a second away. */
        (row->is_note ? repair_note_missing : repair_request)(repair, digest_at(0));
        scripted_log_run(TICK_MS);
        if (is_listed(0) != row->stays_listed || (count_fetches() > 0) != row->is_fetched) {
            fail_msg("%s: listed %d, %zu fetches", row->name, is_listed(0), count_fetches());
        }
        close_repair();
    }
}

static void test_repair__does_not_report_the_loss_of_a_file_that_is_back(void **)
{
    for (unsigned back = 0; back < 4; back++) { /* One bit for each of two blobs. */
        open_repair("---", (struct repair_options){});
        add_range(0, 3, "12");
        repair_note_holder(repair, 3, digest_at(2), scripted.fixture.time_ms);
        scripted_pass(TICK_MS);
        repair_note_missing(repair, digest_at(0));
        repair_note_missing(repair, digest_at(1));
        scripted_pass(TICK_MS); /* The losses wait behind the first report. */
        for (size_t i = 0; i < 2; i++) {
            if (back & (1u << i)) {
                scripted_write_file(scripted_numbered(i));
            }
        }
        scripted_log_apply();
        assert_int_equal(scripted_log.n_proposals, back != 3);
        scripted_log_run(0);
        assert_int_equal(is_listed(0) + 2 * is_listed(1), back);
        assert_string_equal(scripted_holders(scripted_numbered(2)).text, "123");
        close_repair();
    }
}

static void test_repair__repeats_what_the_log_has_not_heard(void **)
{
    open_repair("---", (struct repair_options){});
    add(0, "1");
    add(1, "2");
    scripted_pass(TICK_MS);
    serve(1);
    scripted_log_time_out(false);
    repair_note_missing(repair, digest_at(0));
    scripted_pass(TICK_MS);
    scripted_log_time_out(false);
    scripted_log_run(2 * WALK_MS);
    assert_true(!is_listed(0) && is_listed(1) && scripted.n_calls == 1);
    close_repair();
}

static void test_repair__proposes_nothing_while_the_node_stops(void **)
{
    for (int is_stopping = 0; is_stopping <= 1; is_stopping++) {
        open_repair("---", (struct repair_options){});
        add(0, "1");
        repair_note_missing(repair, digest_at(0));
        blob_store_note_missing(scripted.content.blobs, digest_at(0));
        if (is_stopping) {
            repair_stop_proposing(repair);
        }
        scripted_pass(TICK_MS);
        assert_int_equal(scripted_log.n_proposals, is_stopping ? 0 : 2);
        close_repair();
    }
}

static void test_repair__a_close_begins_no_further_report(void **)
{
    bool is_closed = false;

    open_repair("---", (struct repair_options){});
    add(0, "1");
    repair_note_holder(repair, 2, digest_at(0), scripted.fixture.time_ms);
    repair_note_holder(repair, 3, digest_at(0), scripted.fixture.time_ms);
    scripted_pass(TICK_MS);
    repair_close(repair, scripted_closed_cb, &is_closed);
    scripted_log_apply();
    assert_true(is_closed && scripted_log.n_proposals == 0);
    scripted_close();
}

static void test_repair__is_behind_at_half_of_either_queue(void **)
{
    open_repair("---", (struct repair_options){});
    for (size_t i = 0; i < QUEUE_MAX / 2; i++) {
        assert_false(repair_is_behind(repair));
        repair_request(repair, digest_at(i));
    }
    assert_true(repair_is_behind(repair));
    scripted_pass(TICK_MS);
    for (size_t i = 0; i < HOLDER_NOTES_MAX / 2; i++) {
        assert_false(repair_is_behind(repair));
        repair_note_holder(repair, 2, digest_at(i), 0);
    }
    assert_true(repair_is_behind(repair));
    close_repair();
}

/* --- content that was just pushed ------------------------------------------------------------- */

static void test_pushed__waits_a_moment_and_again_for_a_busy_holder(void **)
{
    open_repair("---", (struct repair_options){.interval_ms = 60 * WALK_MS});
    scripted_pass(TICK_MS);
    add_large(0, 8 * MEBIBYTE, IDS(2, 3));
    repair_request_pushed(repair, digest_at(0));
    for (size_t i = 0; i < 2; i++) {
        scripted_pass(REPAIR_AFTER_PUSH_MS - 1);
        assert_null(fetch_of(0));
        scripted_pass(1);
        end_fetch(0, FETCH_LATER);
    }
    assert_int_equal(status_now().failed, 0);
    close_repair();
}

static void stream_an_upload(void)
{
    const struct upload_id id = scripted_upload_id("1");
    struct session *session;
    struct reason why;

    assert_int_equal(session_create(scripted.content.uploads, &id, text_of(SCRIPTED_REPOSITORY),
                                    text_of("ci"), &session, &why),
                     OK);
    assert_int_equal(session_take_room(session, (uint64_t)PIECE_SIZE, &why), OK);
    assert_false(session_checkin(session, &scripted.worker.loop));
}

static void test_pushed__waits_for_uploads_here_unless_it_has_only_one_copy(void **)
{
    open_repair("---", (struct repair_options){});
    add_large(0, 8 * MEBIBYTE, IDS(2, 3));
    add_large(1, 8 * MEBIBYTE, IDS(2, 3));
    site_hold(&scripted.fixture, 3, digest_at(1), false);
    scripted_pass(TICK_MS - 1);
    stream_an_upload();
    scripted_pass(1);
    assert_true(fetch_of(0) == NULL && fetch_of(1) != NULL);
    scripted_pass(RETRY_MS);
    assert_non_null(fetch_of(0));
    close_repair();
}

/* A walk needs an empty queue. */
static void test_pushed__gives_way_to_a_late_walk_but_a_reader_does_not(void **)
{
    open_repair("---", (struct repair_options){});
    add(0, "2");
    scripted_pass(TICK_MS + WALK_MS + RETRY_MS);
    add_range(1, 3, "2");
    repair_request_pushed(repair, digest_at(1));
    repair_request(repair, digest_at(2));
    scripted_pass(REPAIR_AFTER_PUSH_MS);
    assert_null(fetch_of(1));
    assert_non_null(fetch_of(2));
    close_repair();
}

static void test_pushed__does_not_wait_for_a_walk_that_waits_for_moves(void **)
{
    /* The second move is running, or waits in the queue for the rate limit. */
    static const struct repair_options rows[] = {{.concurrency = 2},
                                                 {.concurrency = 1, .move_bytes_per_second = 1}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char first[DIGEST_TEXT_MAX];

        open_repair("----", rows[i]);
        add_range(0, 2, "234");
        scripted_pass(TICK_MS);
        digest_format(digest_at(0), first);
        serve(strstr(scripted.calls[0].line, first) != NULL ? 0 : 1);
        scripted_log_run(WALK_MS + RETRY_MS);
        assert_int_equal(count_fetches(), rows[i].concurrency - 1);
        add(2, "2");
        repair_request_pushed(repair, digest_at(2));
        scripted_pass(REPAIR_AFTER_PUSH_MS + TICK_MS);
        assert_non_null(fetch_of(2));
        close_repair();
    }
}

/* --- moves and rates -------------------------------------------------------------------------- */

static void test_moves__wait_for_repairs_and_come_a_few_at_a_time(void **)
{
    open_repair("----", (struct repair_options){});
    add(0, "2");
    for (size_t i = 1; i <= 3; i++) {
        add_large(i, 16 * MEBIBYTE, IDS(2, 3, 4));
    }
    scripted_pass(TICK_MS);
    assert_int_equal(count_fetches(), 1);
    assert_true(status_now().moving == 3 && status_now().moving_bytes == 48 * MEBIBYTE);
    serve(0);
    scripted_log_run(WALK_MS + TICK_MS);
    assert_int_equal(count_fetches(), 2);
    close_repair();
}

static void test_rates__a_move_has_the_lower_of_both(void **)
{
    enum { SLOW = 1, FAST = 1000 * SIZE };
    static const struct {
        const char *name, *holders;
        uint64_t repairs, moves;
        bool is_paused;
    } rows[] = {
        {"a move without limits", "234", 0, 0, false},
        {"a move below both limits", "234", FAST, FAST, false},
        {"only moves are limited", "234", 0, SLOW, true},
        {"only repairs are limited", "234", SLOW, 0, true},
        {"moves have the lower limit", "234", FAST, SLOW, true},
        {"repairs have the lower limit", "234", SLOW, FAST, true},
        {"a repair ignores the limit of moves", "2", FAST, SLOW, false},
        {"a repair at its limit", "2", SLOW, FAST, true},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_repair("----", (struct repair_options){.bytes_per_second = rows[i].repairs,
                                                    .move_bytes_per_second = rows[i].moves});
        add(0, rows[i].holders);
        scripted_pass(TICK_MS);
        send_start(0, SIZE / 2);
        if (fetch_of(0)->is_paused != rows[i].is_paused) {
            fail_msg("%s: paused is %d", rows[i].name, !rows[i].is_paused);
        }
        close_repair();
    }
}

static void test_rates__all_paused_fetches_go_on(void **)
{
    open_repair("---", (struct repair_options){.bytes_per_second = SIZE / 2});
    for (size_t i = 0; i < 3; i++) {
        add(i, "2");
        repair_request(repair, digest_at(i));
    }
    scripted_pass(TICK_MS);
    end_fetch(0, 404);
    send_start(1, SIZE / 2);
    send_start(2, SIZE / 2);
    scripted_pass(1000);
    assert_true(fetch_of(1)->is_paused && fetch_of(2)->is_paused);
    scripted_pass(1000);
    assert_false(fetch_of(1)->is_paused || fetch_of(2)->is_paused);
    close_repair();
}

/* --- the status ------------------------------------------------------------------------------- */

static void test_status__counts_what_is_still_missing(void **)
{
    open_repair("---", (struct repair_options){});
    add_range(0, 3, "2");
    add(3, "");
    scripted_pass(TICK_MS);
    send_start(0, 1);
    send_start(1, 2);
    interrupt(2, 4);
    scripted_pass(1000);
    assert_true(status_now().missing == 3 && status_now().lost == 1);
    assert_int_equal(status_now().missing_bytes, 3 * SIZE - 7);
    assert_int_equal(status_now().bytes_per_second, 7);
    close_repair();
}

static void test_status__shows_a_write_failure_until_the_copy_is_not_due(void **)
{
    char uploads[128];

    open_repair("---", (struct repair_options){});
    snprintf(uploads, sizeof uploads, "%s/uploads", scripted.directory.path);
    assert_int_equal(rmdir(uploads), 0);
    add(0, "2");
    scripted_pass(TICK_MS);
    serve(0);
    scripted_log_run(2000);
    assert_false(is_listed(0));
    assert_string_not_equal(status_now().write_failure.text, "");
    site_hold(&scripted.fixture, 1, digest_at(0), true);
    scripted_pass(1000);
    assert_string_equal(status_now().write_failure.text, "");
    close_repair();
}

/* --- disk space ------------------------------------------------------------------------------- */

constexpr unsigned FREE_MIN = 1000;

static void test_space__a_fetch_leaves_the_mark_free_beside_the_running_ones(void **)
{
    static const size_t sizes[] = {100, 200, 400};

    for (uint64_t lacking = 0; lacking <= 1; lacking++) {
        open_repair("---", (struct repair_options){.free_min = FREE_MIN});
        for (size_t i = 0; i < 3; i++) {
            add_large(i, sizes[i], IDS(2, 3));
            repair_request(repair, digest_at(i));
        }
        scripted_pass(TICK_MS);
        end_fetch(0, 404);
        end_fetch(0, 404);
        free_bytes = FREE_MIN + 700 - lacking;
        repair_request(repair, digest_at(0));
        scripted_pass(TICK_MS);
        assert_int_equal(count_fetches(), 3 - lacking);
        assert_int_equal(status_now().is_full, lacking);
        close_repair();
    }
}

/* Blob 0 gets a part of 4 bytes, and blob 1 one of 8. */
static void open_with_parts(void)
{
    open_repair("---", (struct repair_options){.free_min = FREE_MIN});
    add_range(0, 2, "2");
    scripted_pass(TICK_MS);
    interrupt(0, 4);
    interrupt(1, 8);
}

static size_t count_parts(void)
{
    return test_directory_count(scripted.directory.path, "uploads");
}

static void test_parts__go_when_their_blob_is_no_longer_due(void **)
{
    for (size_t gone = 0; gone < 2; gone++) {
        open_with_parts();
        site_hold(&scripted.fixture, 2, digest_at(gone), false);
        scripted_pass(RETRY_MS);
        assert_int_equal(count_parts(), 1);
        assert_non_null(fetch_of(1 - gone));
        assert_string_equal(fetch_of(1 - gone)->headers,
                            gone == 0 ? "Range: bytes=8-\n" : "Range: bytes=4-\n");
        close_repair();
    }
}

static void test_parts__give_way_to_pushes_and_to_a_fetch_that_then_fits(void **)
{
    static const struct {
        const char *name;
        uint64_t free_bytes;
        bool has_other_fetch;
        size_t n_parts;
    } rows[] = {
        {"at the mark", FREE_MIN, false, 2},
        {"below the mark", FREE_MIN - 4, false, 1},
        {"far below the mark", FREE_MIN - 5, false, 0},
        {"the fetch fits", FREE_MIN + SIZE, true, 2},
        {"the fetch needs one part", FREE_MIN + SIZE - 4, true, 1},
        {"the fetch needs both parts", FREE_MIN + SIZE - 12, true, 0},
        {"both parts are not enough", FREE_MIN + SIZE - 13, true, 2},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_with_parts();
        free_bytes = rows[i].free_bytes;
        if (rows[i].has_other_fetch) {
            add(2, "2");
            repair_request(repair, digest_at(2));
        }
        scripted_pass(1000);
        if (count_parts() != rows[i].n_parts) {
            fail_msg("%s: %zu parts are left", rows[i].name, count_parts());
        }
        close_repair();
    }
}

/* --- in a standby site, where the node is member 4 -------------------------------------------- */

static void test_standby__new_content_waits_neither_for_fetches_nor_for_failures(void **)
{
    open_standby("---S");
    add_range(0, 3, "2");
    scripted_pass(TICK_MS);
    end_fetch(0, 404);
    add(3, "2");
    scripted_pass(TICK_MS);
    assert_non_null(fetch_of(3));
    end_fetch(1, 404);
    scripted_pass(RETRY_MS - TICK_MS - 1);
    assert_int_equal(scripted.n_calls, 4);
    scripted_pass(1);
    assert_true(fetch_of(0) != NULL && fetch_of(1) == NULL);
    scripted_pass(TICK_MS);
    assert_true(fetch_of(1) != NULL && scripted.n_calls == 6);
    close_repair();
}

static void test_standby__a_move_waits_for_a_running_repair(void **)
{
    struct placement placement;
    unsigned slot = 0;

    open_standby("---SS");
    placement_here(&scripted.worker, &placement);
    while (!placement_wants(&placement, slot, COPIES_DEFAULT, 4)) {
        slot++;
    }
    scripted_record(scripted_numbered(0), slot, "2");
    scripted_record(scripted_numbered(1), slot, "2");
    site_hold(&scripted.fixture, 5, digest_at(1), true);
    scripted_pass(2 * TICK_MS);
    assert_null(fetch_of(1));
    serve(0);
    scripted_log_run(2 * TICK_MS);
    assert_int_equal(fetch_of(1)->member, 5);
    close_repair();
}

static void test_standby__interrupted_fetches_come_before_the_backlog(void **)
{
    open_standby("---S");
    for (size_t i = 0; i < 2; i++) { /* A walk reaches this slot last. */
        scripted_record(scripted_numbered(i), PLACEMENT_SLOTS - 1, "2");
    }
    scripted_pass(TICK_MS);
    interrupt(0, 4);
    interrupt(1, 8);
    scripted_pass(RETRY_MS - 1);
    add_range(2, 2 + FETCHES_MAX, "2");
    scripted_pass(1);
    assert_true(fetch_of(0) != NULL && fetch_of(1) != NULL && count_fetches() == FETCHES_MAX);
    close_repair();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_repair__reports_only_the_copies_that_it_has_made),
        cmocka_unit_test(test_repair__asks_the_holders_in_order_and_those_that_are_down_last),
        cmocka_unit_test(test_repair__runs_a_limited_number_of_fetches),
        cmocka_unit_test(test_repair__fetches_once_what_is_requested_again),
        cmocka_unit_test(test_repair__a_walk_that_fills_the_queue_goes_on_where_it_stopped),
        cmocka_unit_test(test_repair__takes_a_missing_file_out_of_the_log),
        cmocka_unit_test(test_repair__does_not_report_the_loss_of_a_file_that_is_back),
        cmocka_unit_test(test_repair__repeats_what_the_log_has_not_heard),
        cmocka_unit_test(test_repair__proposes_nothing_while_the_node_stops),
        cmocka_unit_test(test_repair__a_close_begins_no_further_report),
        cmocka_unit_test(test_repair__is_behind_at_half_of_either_queue),
        cmocka_unit_test(test_pushed__waits_a_moment_and_again_for_a_busy_holder),
        cmocka_unit_test(test_pushed__waits_for_uploads_here_unless_it_has_only_one_copy),
        cmocka_unit_test(test_pushed__gives_way_to_a_late_walk_but_a_reader_does_not),
        cmocka_unit_test(test_pushed__does_not_wait_for_a_walk_that_waits_for_moves),
        cmocka_unit_test(test_moves__wait_for_repairs_and_come_a_few_at_a_time),
        cmocka_unit_test(test_rates__a_move_has_the_lower_of_both),
        cmocka_unit_test(test_rates__all_paused_fetches_go_on),
        cmocka_unit_test(test_status__counts_what_is_still_missing),
        cmocka_unit_test(test_status__shows_a_write_failure_until_the_copy_is_not_due),
        cmocka_unit_test(test_space__a_fetch_leaves_the_mark_free_beside_the_running_ones),
        cmocka_unit_test(test_parts__go_when_their_blob_is_no_longer_due),
        cmocka_unit_test(test_parts__give_way_to_pushes_and_to_a_fetch_that_then_fits),
        cmocka_unit_test(test_standby__new_content_waits_neither_for_fetches_nor_for_failures),
        cmocka_unit_test(test_standby__a_move_waits_for_a_running_repair),
        cmocka_unit_test(test_standby__interrupted_fetches_come_before_the_backlog),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
