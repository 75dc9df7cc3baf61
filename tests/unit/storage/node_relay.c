/* An upload on its way to other members: which ones get it, and when their bytes count. The node
 * is member 1, and the test plays the client and the other members. */

#include "node/content/relay.h"
#include "node/content/relay_targets.h"

#include "base/clock.h"
#include "base/piece.h"
#include "node/content/uploads.h"
#include "store/blobs/upload.h"
#include "store/catalog/departure.h"
#include "tests/lib/scripted_log.h"

#include <string.h>

constexpr unsigned PIECES_WHEN_FULL = RELAY_FULL / PIECE_SIZE;
constexpr size_t REPLACED_FROM = 16 * 1024 * 1024;

static struct session *session;
static struct relay *relay;
static struct bytes content; /* The client sends a beginning of it. */
static bool is_done;

static void ignore_cb(void *)
{
}

static void done_cb(void *)
{
    assert_false(is_done);
    is_done = true;
}

static void open_session(const char *order)
{
    const struct upload_id id = scripted_upload_id(order);

    assert_int_equal(session_create(scripted.content.uploads, &id, text_of(SCRIPTED_REPOSITORY),
                                    text_of("ci"), &session, NULL),
                     OK);
}

/* Three members, and an upload of at most this size for the targets 2 and 3. */
static void open_upload(size_t size)
{
    scripted_open("---");
    content = scripted_content(size, NULL);
    scripted_log.status.n_members = 0;
    open_session("123");
    relay_choose(&scripted.worker, session, true);
}

static void close_upload(void)
{
    session->state = SESSION_SPENT;
    relay_checkin(&scripted.worker, session);
    scripted_close();
}

static void start_request(bool has_body, bool is_last)
{
    static const struct relay_events events = {ignore_cb, ignore_cb};

    is_done = false;
    relay = relay_start(&scripted.worker, session, has_body, is_last, &events, NULL);
}

/* Appends the next bytes to the upload's file, and returns them. */
static struct bytes store(size_t size)
{
    const size_t offset = (size_t)upload_size(session->upload);
    const struct bytes bytes = bytes_slice(content, offset, size);

    assert_int_equal(upload_append_now(session->upload, bytes, NULL), OK);
    return bytes;
}

static void send_piece(size_t size)
{
    struct piece *piece = NULL;

    assert_int_equal(piece_fill(&piece, store(size)).size, 0);
    relay_write(relay, piece);
    piece_release(piece);
    relay_note_stored(relay);
    scripted_settle();
}

static void finish_request(void)
{
    relay_finish(relay, done_cb, NULL);
    scripted_settle();
}

/* The member reads its request to the end, must have got exactly these bytes, and accepts them. */
static void accept_bytes(uint64_t member, size_t from, size_t to)
{
    const struct call *call = scripted_call(member);
    char query[40];

    while (!call->is_complete) {
        assert_in_range(call->body.size - call->n_taken, 1, RELAY_FULL + PIECE_SIZE);
        scripted_take(member);
        scripted_settle();
    }
    snprintf(query, sizeof query, "?offset=%zu&", from);
    assert_non_null(strstr(call->line, query));
    assert_true(bytes_equal(buffer_view(&call->body), bytes_slice(content, from, to - from)));
    scripted_answer(member, 202);
    scripted_settle();
}

static struct member_list live_targets(void)
{
    uint64_t ids[UPLOAD_TARGETS_MAX];
    size_t n = 0;

    for (size_t i = 0; i < session->n_targets; i++) {
        if (session->targets[i].is_alive) {
            ids[n++] = session->targets[i].member;
        }
    }
    return scripted_list(ids, n);
}

static uint64_t rate_of(uint64_t member)
{
    return slow_members_rate(&scripted.content.slow, member, clock_monotonic_ms());
}

/* --- choosing targets ------------------------------------------------------------------------- */

struct choice {
    const char *name, *members, *order, *targets;
    size_t n_vacant;
    bool is_for_all;
    struct replication_setting setting;
    const char *down;
    uint64_t leaving, departing;
    struct {
        uint64_t member, rate;
    } slow[2];
};

static void check_choice(const struct choice *row)
{
    scripted_open(row->members);
    scripted.down = row->down;
    scripted_log.status.n_members = 1;
    scripted_log.status.members[0] =
        (struct member_status){.member.id = row->leaving, .is_leaving = true};
    if (row->setting.copies > 0) {
        scripted_set_replication(row->setting);
    }
    if (row->departing != 0) {
        SCRIPTED_APPLY(command_member_depart, text_of("admin"), row->departing);
    }
    for (size_t i = 0; i < 2 && row->slow[i].member != 0; i++) {
        slow_members_note(&scripted.content.slow, row->slow[i].member, row->slow[i].rate,
                          clock_monotonic_ms());
    }
    open_session(row->order);
    relay_choose(&scripted.worker, session, row->is_for_all);
    if (strcmp(live_targets().text, row->targets) != 0 || session->n_vacant != row->n_vacant) {
        fail_msg("%s: \"%s\", and %zu vacant", row->name, live_targets().text, session->n_vacant);
    }
    close_upload();
}

static void test_targets__are_the_best_members_that_a_quorum_needs(void **)
{
    static const struct choice choices[] = {
        {"the next in the ring", "---", "213", "3"},
        {"all that should have it", "----", "2314", "23", .is_for_all = true},
        {"this node's copy counts although it belongs elsewhere", "----", "2341", "2"},
        {"but not if all are wanted", "----", "2341", "234", .is_for_all = true},
        {"a single copy belongs here", "---", "123", "", .setting = {1, 1}},
        {"a single copy belongs elsewhere", "---", "321", "3", .setting = {1, 1}},
        {"the first is down", "---", "123", "3", .down = "2"},
        {"all are down", "---", "123", "", 1, .down = "23"},
        {"the first is stopping", "---", "123", "3", .leaving = 2},
        {"the last is stopping", "---", "123", "2", 1, true, .leaving = 3},
        {"the first departs", "---", "123", "3", .departing = 2},
        {"the last departs", "---", "123", "2", 1, true, .departing = 3},
        {"the first was slow", "---", "123", "3", .slow = {{2, 1000}}},
        {"the first was faster", "---", "123", "2", .slow = {{2, 2000}, {3, 1000}}},
        {"the last was faster", "---", "123", "3", .slow = {{2, 1000}, {3, 2000}}},
        {"a second zone comes first", "aab", "312", "3"},
        {"but not if it has just failed", "aab", "312", "2", .slow = {{3, 0}}},
        {"a failure in this zone changes nothing", "aab", "312", "3", .slow = {{2, 0}}},
        {"a required zone comes first anyway", "aabc", "1342", "3", .slow = {{3, 0}, {4, 0}}},
    };

    for (size_t i = 0; i < sizeof choices / sizeof choices[0]; i++) {
        check_choice(&choices[i]);
    }
}

static void test_targets__that_are_alive_are_told_when_the_upload_fails(void **)
{
    for (size_t dead = 0; dead < 2; dead++) {
        open_upload(2);
        session->targets[dead].is_alive = false;
        close_upload();
        assert_string_equal(scripted.forgotten.text, dead == 0 ? "3" : "2");
    }
}

/* --- which bytes count ------------------------------------------------------------------------ */

static void test_relay__each_request_continues_where_the_last_one_ended(void **)
{
    open_upload(30);
    for (size_t offset = 0; offset < 30; offset += 15) {
        start_request(true, false);
        send_piece(10);
        send_piece(5);
        finish_request();
        accept_bytes(2, offset, offset + 15);
        assert_false(is_done);
        assert_int_equal(session->targets[1].size, offset);
        accept_bytes(3, offset, offset + 15);
        assert_true(is_done);
    }
    assert_true(session->targets[0].size == 30 && session->targets[1].size == 30);
    start_request(false, true);
    assert_null(relay);
    close_upload();
}

static void test_relay__a_piece_does_not_wait_for_this_disk(void **)
{
    struct piece *piece = NULL;

    open_upload(10);
    start_request(true, true);
    assert_int_equal(piece_fill(&piece, content).size, 0);
    relay_write(relay, piece);
    piece_release(piece);
    assert_true(bytes_equal(buffer_view(&scripted_call(2)->body), content));
    assert_true(bytes_equal(buffer_view(&scripted_call(3)->body), content));
    relay_abort(relay);
    close_upload();
}

static void test_relay__only_status_202_after_the_end_confirms_the_bytes(void **)
{
    static const struct {
        unsigned answer;
        bool is_early, is_avoided;
    } cases[] = {
        {202, true, false},  {200, false, false}, {201, false, false},
        {404, false, false}, {409, true, false},  {500, false, true},
        {507, true, true},   {CUT, false, true},  {NO_CONNECTION, true, true},
    };

    for (size_t i = 0; i < 2 * (sizeof cases / sizeof cases[0]); i++) {
        const uint64_t bad = 2 + i % 2, good = 3 - i % 2;
        const unsigned answer = cases[i / 2].answer;

        open_upload(20);
        start_request(true, false);
        send_piece(10);
        if (cases[i / 2].is_early) {
            scripted_answer(bad, answer);
            finish_request();
        } else {
            finish_request();
            scripted_answer(bad, answer);
        }
        accept_bytes(good, 0, 10);
        if (!is_done || session->targets[bad - 2].is_alive || session->targets[bad - 2].size != 0 ||
            session->n_vacant != 1 || (rate_of(bad) == 0) != cases[i / 2].is_avoided) {
            fail_msg("the answer %u of member %u", answer, (unsigned)bad);
        }
        assert_string_equal(scripted.forgotten.text, scripted_list(&bad, 1).text);
        start_request(true, true);
        assert_string_equal(scripted_awaited().text, scripted_list(&good, 1).text);
        relay_abort(relay);
        close_upload();
    }
}

static void test_relay__a_request_that_is_cut_confirms_nothing(void **)
{
    open_upload(10);
    start_request(true, true);
    send_piece(10);
    finish_request();
    relay_abort(relay);
    scripted_settle();
    assert_string_equal(scripted_awaited().text, "");
    assert_string_equal(live_targets().text, "23");
    assert_true(!is_done && session->targets[0].size == 0 && session->targets[1].size == 0);
    close_upload();
}

static void test_relay__ends_from_the_loop_if_all_targets_were_dropped(void **)
{
    open_upload(10);
    start_request(true, true);
    send_piece(10);
    scripted_answer(2, CUT);
    scripted_answer(3, CUT);
    relay_finish(relay, done_cb, NULL);
    assert_false(is_done);
    scripted_pass(0);
    assert_true(is_done);
    close_upload();
}

/* --- targets that are behind ------------------------------------------------------------------ */

static void test_relay__a_target_catches_up_from_the_file_in_the_last_request(void **)
{
    const size_t size = 2 * RELAY_FULL + 7;
    size_t n_descriptors;

    open_upload(size);
    (void)store(size);
    session->targets[0].size = size;
    session->targets[1].size = 5;
    n_descriptors = scripted_count_descriptors();
    start_request(false, false);
    finish_request();
    accept_bytes(2, size, size);
    accept_bytes(3, 5, 5);
    assert_int_equal(session->targets[1].size, 5);
    start_request(false, true);
    finish_request();
    accept_bytes(2, size, size);
    accept_bytes(3, 5, size);
    assert_true(is_done && session->targets[1].size == size);
    assert_int_equal(scripted_count_descriptors(), n_descriptors);
    close_upload();
}

static void test_relay__a_file_that_has_lost_bytes_drops_the_target(void **)
{
    int fd;

    open_upload(10);
    (void)store(10);
    session->targets[0].is_alive = false;
    fd = upload_share(session->upload);
    assert_int_equal(ftruncate(fd, 9), 0);
    assert_int_equal(close(fd), 0);
    start_request(false, true);
    assert_string_equal(scripted_awaited().text, "3");
    finish_request();
    assert_true(is_done);
    assert_string_equal(live_targets().text, "");
    close_upload();
}

static void test_relay__a_stalled_target_falls_behind_and_is_then_dropped(void **)
{
    for (uint64_t stalled = 2; stalled <= 3; stalled++) {
        const uint64_t other = 5 - stalled;

        open_upload(RELAY_FULL + PIECE_SIZE);
        start_request(true, true);
        for (size_t i = 0; i < PIECES_WHEN_FULL; i++) {
            assert_false(relay_is_full(relay));
            send_piece(PIECE_SIZE);
            scripted_take(other);
        }
        scripted_pass(900);
        assert_true(relay_is_full(relay));
        scripted_pass(100); /* From now on, the client may send one piece in each tick. */
        assert_false(relay_is_full(relay));
        send_piece(PIECE_SIZE);
        assert_true(relay_is_full(relay));
        scripted_pass(100);
        assert_false(relay_is_full(relay));
        scripted_pass(RELAY_SILENT_MS - 1200);
        assert_string_equal(live_targets().text, "23");
        scripted_pass(100);
        assert_string_equal(live_targets().text, scripted_list(&other, 1).text);
        assert_true(session->n_vacant == 1 && rate_of(stalled) == 0);
        finish_request();
        accept_bytes(other, 0, content.size);
        assert_true(is_done);
        close_upload();
    }
}

static void test_relay__a_target_that_keeps_the_client_waiting_for_a_second_is_slow(void **)
{
    open_upload(10);
    start_request(true, true);
    send_piece(10);
    finish_request();
    scripted_pass(900);
    accept_bytes(2, 0, 10);
    scripted_pass(100);
    accept_bytes(3, 0, 10);
    assert_true(rate_of(2) == UINT64_MAX && rate_of(3) < UINT64_MAX);
    close_upload();
}

static void test_relay__a_large_upload_replaces_a_dropped_target(void **)
{
    open_upload(REPLACED_FROM + 1);
    (void)store(REPLACED_FROM - 1);
    session->targets[0].size = session->targets[1].size = REPLACED_FROM - 1;
    start_request(true, true);
    scripted_answer(3, 409);
    send_piece(1);
    assert_string_equal(live_targets().text, "2");
    send_piece(1);
    assert_string_equal(live_targets().text, "23");
    /* The member has forgotten the upload, and would refuse its old id. */
    assert_string_equal(session->targets[1].id.text, session->uuid);
    assert_string_not_equal(session->targets[2].id.text, session->uuid);
    assert_non_null(strstr(scripted_call(3)->line, session->targets[2].id.text));
    finish_request();
    accept_bytes(2, REPLACED_FROM - 1, content.size);
    accept_bytes(3, 0, content.size);
    assert_true(is_done && session->targets[2].size == content.size);
    close_upload();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_targets__are_the_best_members_that_a_quorum_needs),
        cmocka_unit_test(test_targets__that_are_alive_are_told_when_the_upload_fails),
        cmocka_unit_test(test_relay__each_request_continues_where_the_last_one_ended),
        cmocka_unit_test(test_relay__only_status_202_after_the_end_confirms_the_bytes),
        cmocka_unit_test(test_relay__a_request_that_is_cut_confirms_nothing),
        cmocka_unit_test(test_relay__ends_from_the_loop_if_all_targets_were_dropped),
        cmocka_unit_test(test_relay__a_target_catches_up_from_the_file_in_the_last_request),
        cmocka_unit_test(test_relay__a_file_that_has_lost_bytes_drops_the_target),
        cmocka_unit_test(test_relay__a_stalled_target_falls_behind_and_is_then_dropped),
        cmocka_unit_test(test_relay__a_target_that_keeps_the_client_waiting_for_a_second_is_slow),
        cmocka_unit_test(test_relay__a_large_upload_replaces_a_dropped_target),
        cmocka_unit_test(test_relay__a_piece_does_not_wait_for_this_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
