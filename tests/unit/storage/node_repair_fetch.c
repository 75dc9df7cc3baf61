/* The fetch of one missing blob: it succeeds exactly if the node then has a good file. The node is
 * member 1, and the test plays the holders and the bucket. */

#include "node/content/repair_fetch.h"

#include "node/content/fetch_call.h"
#include "node/content/repair_parts.h"
#include "node/content/transfer_rate.h"
#include "store/blobs/upload.h"
#include "tests/lib/scripted_log.h"

#include <string.h>

#define CONTENT "ten bytes."
#define WRONG   "TEN BYTES."

static struct repair_fetch fetch;
static struct repair_parts parts;
static struct transfer_limit limit;
static struct cold_fetch *download;
static struct {
    unsigned n;
    enum error error;
} result;

static void fetched_cb(struct repair_fetch *, enum error error, uint64_t bytes)
{
    (void)bytes;
    result.n++;
    result.error = error;
}

static void download_start(struct worker *, struct cold_fetch *request)
{
    download = request;
}

static bool is_wanted(const struct repair_fetch *)
{
    return true;
}

static void open_node(void)
{
    static struct cold cold = {.fetch = download_start};

    scripted_log_open("---");
    scripted.content.cold = &cold;
    limit = (struct transfer_limit){};
    fetch = (struct repair_fetch){.limit = &limit, .parts = &parts, .is_wanted = is_wanted};
    download = NULL;
    result.n = 0;
}

static void close_node(void)
{
    repair_parts_free(&parts, UINT64_MAX, NULL);
    scripted_close();
}

static void start(struct bytes content, const char *holders)
{
    const struct digest digest = scripted_digest(content);
    uint64_t ids[MEMBERS_MAX];
    size_t n = scripted_ids(holders, ids);

    result.n = 0;
    fetch.size = content.size;
    repair_fetch_start(&fetch, &scripted.worker, &digest, ids, n, fetched_cb);
}

/* --- sources and their answers ---------------------------------------------------------------- */

enum bucket_play { NO_OBJECT, UNUSED, GIVES, FAILS, GIVES_NO_FILE };

struct step {
    uint64_t member;
    unsigned status;
    const char *body;
    bool is_cut;
    const char *headers; /* What the request must have. */
};

#define FROM_4   .headers = "Range: bytes=4-\n"
#define CAN_WAIT .headers = FETCH_CAN_WAIT_HEADER ": 1\n"

static const struct fetch_case {
    const char *name, *holders;
    struct step steps[3]; /* The node must ask exactly these. */
    const char *part;     /* What an earlier fetch has received. */
    bool has_file, is_file_damaged, can_wait;
    enum bucket_play bucket;
    enum error error;
    bool is_put_off;
    uint64_t part_after;
} fetch_cases[] = {
    {"the first holder gives it", "23", .steps = {{2, 200, .body = CONTENT}}},
    {"the first holder lacks it", "32",
     .steps = {{3, 404, .body = "unknown"}, {2, 200, .body = CONTENT}}},
    {"no holder has it", "23", .steps = {{2, 404, .body = ""}, {3, 500, .body = CONTENT}},
     .error = ERROR_PEER},
    {"the first copy is wrong", "23",
     .steps = {{2, 200, .body = WRONG}, {3, 200, .body = CONTENT}}},
    {"both copies are wrong", "23", .steps = {{2, 200, .body = WRONG}, {3, 200, .body = WRONG}},
     .error = ERROR_DIGEST},
    {"the first copy is too short", "23",
     .steps = {{2, 200, .body = "ten "}, {3, 200, .body = CONTENT}}},
    {"surplus bytes are not stored", "2",
     .steps = {{2, 200, CONTENT " And more.", .is_cut = true}}},
    {"a cut after the last byte", "23", .steps = {{2, 200, CONTENT, .is_cut = true}}},
    {"the next holder gives the rest", "23",
     .steps = {{2, 200, "ten ", .is_cut = true}, {3, 206, "bytes.", FROM_4}}},
    {"the next holder ignores the range", "23",
     .steps = {{2, 200, "ten ", .is_cut = true}, {3, 200, CONTENT, FROM_4}}, .error = ERROR_PEER,
     .part_after = 4},
    {"a range that nobody asked for", "2", .steps = {{2, 206, .body = CONTENT}},
     .error = ERROR_PEER},
    {"an earlier part is continued", "2", {{2, 206, "bytes.", FROM_4}}, .part = "ten "},
    {"a wrong part is not the holder's fault",
     "2",
     {{2, 206, "bytes.", FROM_4}, {2, 200, .body = CONTENT}},
     .part = "TEN "},
    {"the file is here", "23", .has_file = true},
    {"the file here is damaged",
     "2",
     {{2, 200, .body = CONTENT}},
     .has_file = true,
     .is_file_damaged = true},
    {"the file here is damaged, and no holder has it",
     "2",
     {{2, 404, .body = ""}},
     .has_file = true,
     .is_file_damaged = true,
     .error = ERROR_PEER},
    {"a busy holder puts it off",
     "23",
     {{2, FETCH_LATER, "", CAN_WAIT}},
     .can_wait = true,
     .error = ERROR_BUSY,
     .is_put_off = true},
    {"only the first request can wait",
     "23",
     {{2, 404, "", CAN_WAIT}, {3, 200, .body = CONTENT}},
     .can_wait = true},
    {"what cannot wait is not put off", "23",
     .steps = {{2, FETCH_LATER, .body = ""}, {3, 200, .body = CONTENT}}},
    {"holders come before the bucket", "2", {{2, 200, .body = CONTENT}}, .bucket = UNUSED},
    {"the bucket comes after the holders",
     "2",
     {{2, 200, "ten ", .is_cut = true}},
     .bucket = GIVES},
    {"only the bucket has it", "", .bucket = GIVES},
    {"the bucket fails", "", .bucket = FAILS, .error = ERROR_UNAVAILABLE},
    {"the download is no file yet", "", .bucket = GIVES_NO_FILE, .error = ERROR_BUSY,
     .is_put_off = true},
};

static void leave_part(const char *text)
{
    const struct digest digest = digest_of_text(CONTENT);
    struct upload *upload = upload_create(scripted.content.blobs);

    assert_int_equal(upload_append_now(upload, text_of(text), NULL), OK);
    repair_parts_keep(&parts, &digest, upload);
}

static void play_step(const char *name, const struct step *step)
{
    struct call *call;

    if (strcmp(scripted_awaited().text, scripted_list(&step->member, 1).text) != 0) {
        fail_msg("%s: the node waits for \"%s\"", name, scripted_awaited().text);
    }
    call = scripted_call(step->member);
    if (strcmp(call->headers, step->headers != NULL ? step->headers : "") != 0) {
        fail_msg("%s: the request has the headers \"%s\"", name, call->headers);
    }
    scripted_send(call, step->status, text_of(step->body));
    assert_int_equal(call->is_canceled, strlen(step->body) > strlen(CONTENT));
    scripted_end(call, step->is_cut ? CUT : step->status);
    scripted_settle();
}

static void play_bucket(const struct fetch_case *row)
{
    if ((download != NULL) != (row->bucket >= GIVES)) {
        fail_msg("%s: the bucket was %sasked", row->name, download != NULL ? "" : "not ");
    }
    if (row->bucket == GIVES) {
        scripted_write_file(text_of(CONTENT));
    }
    if (download != NULL) {
        download->cb(download, row->bucket == FAILS ? ERROR_UNAVAILABLE : OK);
        scripted_settle();
    }
}

static void check_fetch(const struct fetch_case *row)
{
    open_node();
    if (row->part != NULL) {
        leave_part(row->part);
    }
    if (row->has_file) {
        scripted_write_file(text_of(CONTENT));
    }
    if (row->is_file_damaged) {
        scripted_damage_file(text_of(CONTENT), 0);
    }
    fetch.can_wait = row->can_wait;
    fetch.has_object = row->bucket != NO_OBJECT;
    start(text_of(CONTENT), row->holders);
    scripted_settle();
    for (const struct step *step = row->steps; step->member != 0; step++) {
        play_step(row->name, step);
    }
    play_bucket(row);
    if (result.n != 1 || result.error != row->error || fetch.is_put_off != row->is_put_off ||
        scripted_has_good_file(text_of(CONTENT)) != (row->error == OK) ||
        repair_parts_bytes(&parts, NULL) != row->part_after) {
        fail_msg("%s: %u results, the last is \"%s\"", row->name, result.n,
                 error_text(result.error));
    }
    assert_string_equal(fetch.write_failure.text, "");
    close_node();
}

static void test_fetch__succeeds_only_with_a_good_file(void **)
{
    for (size_t i = 0; i < sizeof fetch_cases / sizeof fetch_cases[0]; i++) {
        check_fetch(&fetch_cases[i]);
    }
}

/* --- large content ---------------------------------------------------------------------------- */

/* Sends the pieces from first to before end, as member 2. */
static void send_pieces(struct bytes content, unsigned status, size_t first, size_t end)
{
    scripted_send(
        scripted_call(2), status,
        bytes_slice(content, first * (size_t)PIECE_SIZE, (end - first) * (size_t)PIECE_SIZE));
}

static void test_fetch__goes_on_while_interrupted_transfers_make_progress(void **)
{
    struct bytes content;

    open_node();
    content = scripted_content(3 * (size_t)PIECE_SIZE, NULL);
    start(content, "2");
    for (size_t i = 0; i < 3; i++) {
        scripted_settle();
        send_pieces(content, i == 0 ? 200 : 206, i, i + 1);
        scripted_answer(2, TIMED_OUT);
    }
    scripted_settle();
    assert_true(result.n == 1 && result.error == OK && scripted_has_good_file(content));
    close_node();
}

static void test_fetch__pauses_for_the_disk_and_for_the_rate(void **)
{
    struct bytes content;

    open_node();
    content = scripted_content(5 * (size_t)PIECE_SIZE, NULL);
    start(content, "2");
    scripted_settle();
    send_pieces(content, 200, 0, 3);
    assert_false(scripted_call(2)->is_paused);
    send_pieces(content, 200, 3, 4);
    assert_true(scripted_call(2)->is_paused);
    scripted_settle();
    assert_false(scripted_call(2)->is_paused);

    limit.bytes_per_second = PIECE_SIZE;
    send_pieces(content, 200, 4, 5);
    scripted_pass(1000 - TRANSFER_AHEAD_MS);
    repair_fetch_resume(&fetch);
    assert_true(scripted_call(2)->is_paused);
    scripted_pass(1);
    repair_fetch_resume(&fetch);
    assert_false(scripted_call(2)->is_paused);
    scripted_answer(2, 200);
    scripted_settle();
    assert_true(result.n == 1 && result.error == OK && scripted_has_good_file(content));
    close_node();
}

/* --- early ends ------------------------------------------------------------------------------- */

static void test_fetch__ends_at_once_if_the_disk_fails(void **)
{
    char uploads[128];

    open_node();
    snprintf(uploads, sizeof uploads, "%s/uploads", scripted.directory.path);
    assert_int_equal(rmdir(uploads), 0);
    start(scripted_content(2 * (size_t)PIECE_SIZE, NULL), "23");
    scripted_settle();
    send_pieces(scripted_content(2 * (size_t)PIECE_SIZE, NULL), 200, 0, 1);
    scripted_settle();
    assert_true(result.n == 1 && result.error != OK && fetch.write_failure.text[0] != '\0');
    assert_true(scripted.n_calls == 1 && parts.n == 0);
    close_node();
}

static void test_fetch__asks_nobody_else_and_keeps_no_part_after_a_cancel(void **)
{
    for (size_t n_asked = 0; n_asked <= 1; n_asked++) {
        open_node();
        fetch.has_object = true;
        start(text_of(CONTENT), "2");
        if (n_asked > 0) {
            scripted_settle();
            scripted_send(scripted_call(2), 200, text_of("ten "));
        }
        repair_fetch_cancel(&fetch);
        scripted_settle();
        assert_true(result.n == 1 && result.error != OK);
        assert_true(scripted.n_calls == n_asked && download == NULL && parts.n == 0);
        close_node();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fetch__succeeds_only_with_a_good_file),
        cmocka_unit_test(test_fetch__goes_on_while_interrupted_transfers_make_progress),
        cmocka_unit_test(test_fetch__pauses_for_the_disk_and_for_the_rate),
        cmocka_unit_test(test_fetch__ends_at_once_if_the_disk_fails),
        cmocka_unit_test(test_fetch__asks_nobody_else_and_keeps_no_part_after_a_cancel),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
