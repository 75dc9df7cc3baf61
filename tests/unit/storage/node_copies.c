/* Which copies acknowledge a push: whom a node asks, which answers it counts, and when it reports.
 * The node is member 1 unless a case names another, and the test plays the other members. */

#include "node/content/copies.h"
#include "node/content/copy_send.h"
#include "node/content/copy_time.h"
#include "node/content/replicate.h"
#include "node/content/wanted_copies.h"

#include "base/clock.h"
#include "store/blobs/upload.h"
#include "store/catalog/departure.h"
#include "store/catalog/placement.h"
#include "tests/lib/scripted_log.h"
#include "tests/lib/site_fixture.h"

#include <inttypes.h>
#include <string.h>

constexpr unsigned SMALL = 100;
constexpr int WAIT = 0; /* In place of a member: the answer is the milliseconds that pass. */

enum source {
    UPLOAD,         /* A client's upload in a file. */
    SMALL_UPLOAD,   /* A client's upload in memory. */
    MANIFEST,       /* Bytes in memory whose digest this node has computed. */
    STORED_ALREADY, /* This node has the blob. */
    MISSING_FILE,   /* The caller believes so, but the file is gone. */
};

struct step {
    uint64_t member;
    unsigned answer;
    const char *awaited; /* The members that the node waits for afterwards. */
};

/* The node must report after the last step, and no sooner. */
struct push {
    const char *name;
    /* The cluster. By default it has three members in the order "123", and wants three copies. */
    const char *members, *order, *down, *slow;
    struct replication_setting setting;
    uint64_t self, departing;
    bool is_disk_full;
    bool is_disk_slow; /* This node's copy is finished only in a WAIT, or after all steps. */
    /* The content. */
    enum source source;
    size_t size;
    const char *known, *staged;
    bool has_other_bytes; /* The upload does not have the digest that its client names. */
    /* What happens. */
    const char *asked;
    struct step steps[5];
    enum error error;
    const char *holders;
};

static struct report {
    unsigned n;
    enum error error;
    struct member_list holders;
    struct reason why;
} report;

static void report_cb(void *, enum error error, const uint64_t *holders, size_t n_holders,
                      const struct reason *why)
{
    report = (struct report){report.n + 1, error, scripted_list(holders, n_holders), *why};
}

static void expect_list(const char *name, const char *what, struct member_list found,
                        const char *expected)
{
    if (strcmp(found.text, expected) != 0) {
        fail_msg("%s: %s are \"%s\", not \"%s\"", name, what, found.text, expected);
    }
}

static void open_cluster(const struct push *push)
{
    uint64_t slow[MEMBERS_MAX];

    scripted_log_open(push->members != NULL ? push->members : "---");
    scripted.self.id = push->self != 0 ? push->self : 1;
    scripted.down = push->down;
    for (size_t n = scripted_ids(push->slow, slow); n > 0; n--) {
        slow_members_note(&scripted.content.slow, slow[n - 1], 0, clock_monotonic_ms());
    }
    if (push->setting.copies > 0) {
        scripted_set_replication(push->setting);
    }
    if (push->departing != 0) {
        SCRIPTED_APPLY(command_member_depart, text_of("admin"), push->departing);
    }
    if (push->is_disk_full) {
        scripted_fill_disk();
    }
    report = (struct report){};
}

static const char *staged_id(uint64_t member)
{
    static const char *const ids[] = {"", "at-1", "at-2", "at-3", "at-4"};

    return ids[member];
}

/* Returns the upload, if the source is one. */
static struct upload *start_copies(const struct push *push, struct bytes *content)
{
    const char *order = push->order != NULL ? push->order : "123", *staged_ids[MEMBERS_MAX];
    const struct upload_id id = scripted_upload_id(order);
    uint64_t staged[MEMBERS_MAX];
    struct copies_options options = {.repository = text_of(SCRIPTED_REPOSITORY),
                                     .uuid = push->source == MANIFEST ? NULL : id.text,
                                     .staged = staged,
                                     .staged_ids = staged_ids,
                                     .n_staged = scripted_ids(push->staged, staged)};

    *content = scripted_content(push->size > 0 ? push->size : SMALL, order);
    options.digest = scripted_digest(*content);
    for (size_t i = 0; i < options.n_staged; i++) {
        staged_ids[i] = staged_id(staged[i]);
    }
    if (push->known != NULL) {
        scripted_record(*content, scripted_slot(order), push->known);
    }
    if (push->source == UPLOAD) {
        options.upload = upload_create(scripted.content.blobs);
        assert_int_equal(upload_append_now(options.upload,
                                           push->has_other_bytes ? text_of("other") : *content,
                                           NULL),
                         OK);
    } else if (push->source == STORED_ALREADY) {
        scripted_write_file(*content);
    } else if (push->source != MISSING_FILE) {
        options.content = push->has_other_bytes ? text_of("other") : *content;
    }
    copies_start(&scripted.worker, &options, report_cb, NULL);
    return options.upload;
}

/* A member is asked to commit its own upload, or gets exactly the content. */
static void check_request(const struct call *call, struct bytes content)
{
    const struct digest digest = scripted_digest(content);
    char text[DIGEST_TEXT_MAX], line[sizeof call->line];

    digest_format(&digest, text);
    if (strncmp(call->line, "POST", 4) == 0) {
        snprintf(line, sizeof line, "POST /internal/v1/uploads/%s/commit?digest=%s",
                 staged_id(call->member), text);
    } else {
        snprintf(line, sizeof line, "PUT /internal/v1/blobs/%s", text);
        assert_true(call->is_complete && bytes_equal(buffer_view(&call->body), content));
    }
    assert_string_equal(call->line, line);
    snprintf(line, sizeof line, LOG_TIME_HEADER ": %" PRIu64 "\n", scripted.fixture.time_ms);
    assert_string_equal(call->headers, line);
}

/* Copies that finish after the report are told to the repair, and start no others. */
static void finish_late_copies(const char *name)
{
    const struct member_list late = scripted_awaited();
    uint64_t ids[MEMBERS_MAX];

    for (size_t i = 0, n = scripted_ids(late.text, ids); i < n; i++) {
        scripted_answer(ids[i], 201);
    }
    expect_list(name, "the late holders", scripted.noted, late.text);
    assert_int_equal(report.n, 1);
}

static void run_push(const struct push *push)
{
    struct upload *upload;
    struct bytes content;

    open_cluster(push);
    upload = start_copies(push, &content);
    assert_int_equal(report.n, 0);
    if (!push->is_disk_slow) {
        scripted_settle();
    }
    expect_list(push->name, "the members asked first", scripted_awaited(), push->asked);
    for (const struct step *step = push->steps; step->awaited != NULL; step++) {
        if (report.n > 0) {
            fail_msg("%s: it reports before step %d", push->name, (int)(step - push->steps) + 1);
        }
        if (step->member == WAIT) {
            scripted_pass(step->answer);
        } else {
            check_request(scripted_call(step->member), content);
            scripted_answer(step->member, step->answer);
        }
        if (!push->is_disk_slow) {
            scripted_settle();
        }
        expect_list(push->name, "the awaited members", scripted_awaited(), step->awaited);
    }
    scripted_settle();
    if (report.n != 1 || report.error != push->error) {
        fail_msg("%s: %u reports, with \"%s\"", push->name, report.n, error_text(report.error));
    }
    expect_list(push->name, "the holders", report.holders, push->holders);
    assert_int_equal(scripted_has_good_file(content),
                     strchr(push->holders, (int)('0' + scripted.self.id)) != NULL);
    finish_late_copies(push->name);
    if (upload != NULL) {
        upload_discard(upload, NULL);
    }
    scripted_close();
}

#define RUN_PUSHES(pushes)                                                                         \
    for (size_t row = 0; row < sizeof(pushes) / sizeof(pushes)[0]; row++) {                        \
        run_push(&(pushes)[row]);                                                                  \
    }

/* --- which answers count ---------------------------------------------------------------------- */

static void test_copies__only_status_201_is_a_copy(void **)
{
    static const unsigned others[] = {NO_CONNECTION, CUT, TIMED_OUT, 200, 202, 204,
                                      307,           400, 404,       409, 500, 503};

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        const unsigned other = others[i];
        char name[32];
        const struct push pushes[] = {
            {name, "--", "12", .staged = "2", .asked = "2",
             .steps = {{2, other, "2"}, {2, other, "2"}, {2, other, ""}},
             .error = ERROR_UNAVAILABLE, .holders = "1"},
            {name, "--", "12", .staged = "2", .asked = "2",
             .steps = {{2, other, "2"}, {2, other, "2"}, {2, 201, ""}}, .holders = "12"},
        };

        snprintf(name, sizeof name, "the answer %u", other);
        RUN_PUSHES(pushes);
    }
}

static void test_copies__a_push_waits_for_its_write_quorum(void **)
{
    static const struct push pushes[] = {
        {"the first member has the bytes", .staged = "2", .asked = "2", .steps = {{2, 201, ""}},
         .holders = "12"},
        {"the last member has the bytes", .staged = "3", .asked = "3", .steps = {{3, 201, ""}},
         .holders = "13"},
        {"both have the bytes", .staged = "23", .asked = "23", .steps = {{3, 201, "2"}},
         .holders = "13"},
        {"one of both refuses", .staged = "23", .asked = "23",
         .steps = {{2, 404, "3"}, {3, 201, ""}}, .holders = "13"},
        {"nobody has the bytes", .asked = "2", .steps = {{2, 201, ""}}, .holders = "12"},
        {"nothing is sent before this node has verified the upload", .staged = "2",
         .is_disk_slow = true, .asked = "2", .steps = {{2, 404, ""}, {WAIT, 0, "2"}, {2, 201, ""}},
         .holders = "12"},
        {"a quorum of three", .setting = {3, 3}, .staged = "2", .asked = "23",
         .steps = {{2, 201, "3"}, {3, 201, ""}}, .holders = "123"},
        {"a quorum of three, of which one is full", .setting = {3, 3}, .asked = "23",
         .steps = {{3, 507, "2"}, {2, 201, ""}}, .error = ERROR_FULL, .holders = "12"},
        {"a quorum of one", .setting = {3, 1}, .asked = "", .holders = "1"},
        {"a cluster of one", "-", "1", .asked = "", .holders = "1"},
        {"a manifest goes to all at once", .source = MANIFEST, .asked = "23",
         .steps = {{3, 201, "2"}}, .holders = "13"},
        {"the others are faster than this disk", .source = MANIFEST, .is_disk_slow = true,
         .asked = "23", .steps = {{2, 201, "3"}, {3, 201, ""}}, .holders = "123"},
        {"this disk is full", .source = MANIFEST, .is_disk_full = true, .asked = "23",
         .steps = {{2, 201, "3"}, {3, 201, ""}}, .holders = "23"},
        {"two disks are full", .source = MANIFEST, .is_disk_full = true, .asked = "23",
         .steps = {{2, 201, "3"}, {3, 507, ""}}, .error = ERROR_FULL, .holders = "2"},
        {"the blob is here", .source = STORED_ALREADY, .asked = "2", .steps = {{2, 201, ""}},
         .holders = "12"},
        {"its file is gone", .source = MISSING_FILE, .asked = "", .error = ERROR_UNAVAILABLE,
         .holders = ""},
        {"a copy in the standby site does not count", "--S", "12", .self = 3, .asked = "12",
         .steps = {{1, 201, "2"}, {2, 201, ""}}, .holders = "123"},
    };

    RUN_PUSHES(pushes);
}

static void test_copies__known_holders_count_once_the_bytes_are_compared(void **)
{
    static const struct push pushes[] = {
        {"the first is known", .known = "2", .asked = "", .holders = "1"},
        {"the last is known", .known = "3", .asked = "", .holders = "1"},
        {"a known holder is down", .known = "2", .down = "2", .asked = "3", .steps = {{3, 201, ""}},
         .holders = "13"},
        {"this node is known", .known = "1", .asked = "2", .steps = {{2, 201, ""}},
         .holders = "12"},
        {"a known holder that has the upload must commit it", .known = "2", .staged = "2",
         .asked = "2", .steps = {{2, 404, "2"}, {2, 201, ""}}, .holders = "12"},
        {"other bytes", .known = "23", .has_other_bytes = true, .asked = "", .error = ERROR_DIGEST,
         .holders = ""},
        {"other bytes in memory", .source = SMALL_UPLOAD, .known = "23", .has_other_bytes = true,
         .asked = "", .error = ERROR_DIGEST, .holders = ""},
        {"other bytes here, although enough members commit", .staged = "23",
         .has_other_bytes = true, .is_disk_slow = true, .asked = "23",
         .steps = {{2, 201, "3"}, {3, 201, ""}}, .error = ERROR_DIGEST, .holders = "23"},
        {"other bytes are refused without waiting", .staged = "2", .has_other_bytes = true,
         .asked = "2", .error = ERROR_DIGEST, .holders = ""},
        {"nobody can compare them", .source = SMALL_UPLOAD, .known = "23", .is_disk_full = true,
         .asked = "", .error = ERROR_FULL, .holders = ""},
        {"another member compares them", "----", "1234", .setting = {2, 2}, .source = SMALL_UPLOAD,
         .known = "23", .is_disk_full = true, .asked = "4", .steps = {{4, 201, ""}},
         .holders = "4"},
        {"a manifest needs no comparison", .source = MANIFEST, .known = "23", .is_disk_full = true,
         .asked = "", .holders = ""},
    };

    RUN_PUSHES(pushes);
}

static void test_copies__three_zones_require_copies_in_two(void **)
{
    static const struct push pushes[] = {
        {"a copy in this zone is not enough", "aabc", "1342", .staged = "2", .asked = "23",
         .steps = {{2, 201, "3"}, {3, 201, ""}}, .holders = "123"},
        {"a known copy in this zone is not enough", "aabc", "1342", .known = "2", .asked = "3",
         .steps = {{3, 201, ""}}, .holders = "13"},
        {"a copy in another zone is enough", "aabc", "1342", .staged = "4", .asked = "4",
         .steps = {{4, 201, ""}}, .holders = "14"},
        {"the other zones are full", "aabc", "1342", .staged = "2", .asked = "23",
         .steps = {{2, 201, "3"}, {3, 507, "4"}, {4, 507, ""}}, .error = ERROR_FULL,
         .holders = "12"},
        {"another zone comes first", "aabc", "2341", .asked = "3", .steps = {{3, 201, ""}},
         .holders = "13"},
        {"this node's coming copy counts for its zone", "aabc", "3142", .setting = {2, 2},
         .source = MANIFEST, .asked = "3", .steps = {{3, 201, ""}}, .holders = "13"},
        {"two zones are not required", "aab", "132", .staged = "2", .asked = "2",
         .steps = {{2, 201, ""}}, .holders = "12"},
        {"two zones are only preferred", "aab", "231", .asked = "3",
         .steps = {{3, 507, "2"}, {2, 201, ""}}, .holders = "12"},
    };

    RUN_PUSHES(pushes);
}

/* --- whom it asks ----------------------------------------------------------------------------- */

static void test_copies__members_that_failed_are_asked_last(void **)
{
    static const struct push pushes[] = {
        {"the first is down", .down = "2", .asked = "3", .steps = {{3, 507, "2"}, {2, 201, ""}},
         .holders = "12"},
        {"the last is down", .down = "3", .asked = "2", .steps = {{2, 201, ""}}, .holders = "12"},
        {"the first has stalled an upload", .slow = "2", .asked = "3", .steps = {{3, 201, ""}},
         .holders = "13"},
        {"each gets two tries", .asked = "2",
         .steps = {{2, CUT, "3"}, {3, CUT, "2"}, {2, CUT, "3"}, {3, CUT, ""}},
         .error = ERROR_UNAVAILABLE, .holders = "1"},
        {"a full one gets one try", .asked = "2", .steps = {{2, 507, "3"}, {3, 507, ""}},
         .error = ERROR_FULL, .holders = "1"},
    };

    RUN_PUSHES(pushes);
}

static void test_copies__a_node_stores_foreign_content_only_if_it_must(void **)
{
    static const struct push pushes[] = {
        {"all that should store it have it", "----", "2341", .staged = "234", .asked = "234",
         .steps = {{2, 201, "34"}, {4, 201, "3"}}, .holders = "24"},
        {"two of them fail", "----", "2341", .staged = "234", .asked = "234",
         .steps = {{2, 404, "34"}, {3, 404, "4"}, {4, 201, ""}}, .holders = "14"},
        {"one of them lacks it", "----", "2341", .staged = "23", .asked = "23",
         .steps = {{2, 201, "3"}}, .holders = "12"},
        {"this node should store it", "----", "2314", .staged = "234", .asked = "234",
         .steps = {{2, 201, "34"}}, .holders = "12"},
        {"a manifest goes to all that should store it", "----", "2341", .source = MANIFEST,
         .asked = "234", .steps = {{2, 201, "34"}}, .holders = "12"},
        {"and to no others", "----", "2314", .source = MANIFEST, .asked = "23",
         .steps = {{2, 201, "3"}}, .holders = "12"},
    };

    RUN_PUSHES(pushes);
}

static void test_copies__more_members_are_asked_if_the_first_are_slow(void **)
{
    static const struct push pushes[] = {
        {"a small upload goes to all", .source = SMALL_UPLOAD, .size = COPIES_AT_ONCE,
         .asked = "23", .steps = {{2, 201, "3"}}, .holders = "12"},
        {"a larger one goes to one first", .source = SMALL_UPLOAD, .size = COPIES_AT_ONCE + 1,
         .asked = "2", .steps = {{WAIT, 199, "2"}, {WAIT, 1, "23"}, {3, 201, "2"}},
         .holders = "13"},
        {"a witness gets nothing", "--W", .source = MANIFEST, .asked = "2",
         .steps = {{WAIT, 999, "2"}, {2, 201, ""}}, .holders = "12"},
        {"a witness stands in after a second", "--W", .source = MANIFEST, .asked = "2",
         .steps = {{WAIT, 1000, "23"}, {3, 201, "2"}}, .holders = "13"},
    };

    RUN_PUSHES(pushes);
}

static void test_copies__a_departing_member_is_the_last_resort(void **)
{
    static const struct push pushes[] = {
        {"it is asked last", .departing = 2, .asked = "3", .steps = {{3, 201, ""}},
         .holders = "13"},
        {"its copy does not end the wait", .departing = 2, .staged = "2", .asked = "23",
         .steps = {{2, 201, "3"}, {3, 201, ""}}, .holders = "123"},
        {"nor does that of the last member", .departing = 3, .staged = "3", .asked = "32",
         .steps = {{3, 201, "2"}, {2, 201, ""}}, .holders = "123"},
        {"nor does that of this node", .departing = 1, .asked = "23",
         .steps = {{2, 201, "3"}, {3, 201, ""}}, .holders = "123"},
        {"it counts if the others fail", .departing = 2, .staged = "2", .asked = "23",
         .steps = {{2, 201, "3"}, {3, 507, ""}}, .holders = "12"},
        {"it counts at once if the others are down", .departing = 2, .down = "3", .asked = "2",
         .steps = {{2, 201, ""}}, .holders = "12"},
        {"in the standby site it changes nothing", "---S", .self = 4, .departing = 4, .asked = "12",
         .steps = {{1, 201, "2"}, {2, 201, ""}}, .holders = "124"},
    };

    RUN_PUSHES(pushes);
}

static void test_copies__a_refusal_counts_the_copies_or_names_the_zone(void **)
{
    run_push(&(struct push){"copies", "--", "12", .asked = "2", .steps = {{2, 507, ""}},
                            .error = ERROR_FULL, .holders = "1"});
    assert_non_null(strstr(report.why.text, "1 of the 2"));
    run_push(&(struct push){"zones", "aabc", "1342", .known = "2", .asked = "3",
                            .steps = {{3, 507, "4"}, {4, 507, ""}}, .error = ERROR_FULL,
                            .holders = "1"});
    assert_non_null(strstr(report.why.text, "zone"));
}

/* --- limits of memory ------------------------------------------------------------------------- */

static void test_copies__late_ones_are_given_up_beyond_the_limit(void **)
{
    const struct push push = {.source = MANIFEST};
    struct bytes content;

    for (uint64_t fast = 2; fast <= 3; fast++) {
        open_cluster(&push);
        scripted.content.late_bytes = COPIES_LATE_MAX - SMALL;
        assert_null(start_copies(&push, &content));
        scripted_answer(fast, 201);
        scripted_settle();
        assert_true(report.n == 1 && report.error == OK);
        assert_string_equal(scripted_awaited().text, "");
        assert_string_equal(scripted.noted.text, "");
        scripted.content.late_bytes -= COPIES_LATE_MAX - SMALL;
        scripted_close();
    }
}

static void test_copies__are_many_by_number_or_by_size(void **)
{
    struct content content = {.copies_pending = COPIES_MANY - 1,
                              .copies_bytes = COPIES_MANY_BYTES - 1};
    const struct worker worker = {.content = &content};

    assert_false(copies_are_many(&worker));
    content.copies_pending++;
    assert_true(copies_are_many(&worker));
    content.copies_pending--;
    content.copies_bytes++;
    assert_true(copies_are_many(&worker));
}

/* --- sending one copy ------------------------------------------------------------------------- */

constexpr unsigned SEND_PIECE = 256 * 1024;

static struct copy_send sending;

static void sent_cb(struct copy_send *, enum error error, const struct reason *why)
{
    report_cb(NULL, error, NULL, 0, why);
}

/* source is BYTES_NONE for the file. */
static void start_sending(struct bytes content, struct bytes source)
{
    const struct digest digest = scripted_digest(content);

    report = (struct report){};
    copy_send_start(&sending, &scripted.worker, 2, &digest, source, sent_cb);
}

static void test_send__a_file_is_read_as_the_member_takes_it(void **)
{
    static const size_t sizes[] = {0, 1, SEND_PIECE, SEND_PIECE + 1, 3 * SEND_PIECE};

    scripted_open("--");
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        const struct bytes content = sizes[i] > 0 ? scripted_content(sizes[i], NULL) : text_of("");
        size_t n_descriptors;

        scripted_write_file(content);
        n_descriptors = scripted_count_descriptors();
        start_sending(content, BYTES_NONE);
        for (size_t taken = 0; taken < content.size; taken += SEND_PIECE) {
            scripted_settle();
            assert_in_range(scripted_call(2)->body.size - taken, 1, SEND_PIECE);
            scripted_take(2);
            scripted_take(2); /* This may come again while a piece is read. */
        }
        scripted_settle();
        check_request(scripted_call(2), content);
        scripted_answer(2, 201);
        assert_true(report.n == 1 && report.error == OK);
        assert_int_equal(scripted_count_descriptors(), n_descriptors);
    }
    scripted_close();
}

static void test_send__a_file_that_is_missing_or_shrinks_is_no_copy(void **)
{
    struct bytes content;
    char path[256];

    scripted_open("--");
    content = scripted_content(2 * SEND_PIECE, NULL);
    start_sending(content, BYTES_NONE);
    scripted_settle();
    assert_true(report.n == 1 && report.error != OK);

    scripted_write_file(content);
    start_sending(content, BYTES_NONE);
    scripted_settle();
    scripted_file_path(content, path);
    assert_int_equal(truncate(path, SEND_PIECE), 0);
    scripted_take(2);
    scripted_settle();
    assert_true(report.n == 1 && report.error != OK);
    scripted_close();
}

static void test_send__ends_only_after_its_read_of_the_file(void **)
{
    const struct bytes content = BYTES_LITERAL("refused at once");

    scripted_open("--");
    scripted_write_file(content);
    start_sending(content, BYTES_NONE);
    scripted_answer(2, 507);
    assert_int_equal(report.n, 0);
    scripted_settle();
    assert_true(report.n == 1 && report.error == ERROR_FULL);
    scripted_close();
}

static void test_send__large_content_gets_a_connection_of_its_own(void **)
{
    scripted_open("--");
    for (size_t size = 64 * 1024; size <= 64 * 1024 + 1; size++) {
        const struct bytes content = scripted_content(size, NULL);

        start_sending(content, content);
        assert_int_equal(scripted_call(2)->is_large, size > 64 * 1024);
        scripted_answer(2, 201);
    }
    scripted_close();
}

/* --- manifests that the log knows ------------------------------------------------------------- */

static void replicated_cb(struct replicate *request, enum error error, const struct reason *why)
{
    report_cb(NULL, error, request->holders, request->n_holders, why);
}

static void start_replicating(struct replicate *request, struct bytes content)
{
    const struct digest digest = scripted_digest(content);

    replicate_start(&scripted.worker, request, text_of(SCRIPTED_REPOSITORY), &digest, content,
                    replicated_cb);
}

static void test_replicate__relies_only_on_enough_live_holders(void **)
{
    enum file { NO_FILE, GOOD_FILE, DAMAGED_FILE };
    static const struct {
        const char *name, *members, *known;
        uint64_t self, removed;
        enum file file;
        bool is_known;
        const char *asked, *holders;
        unsigned n_repairs;
    } cases[] = {
        {"two others", "---", "23", 1, 0, NO_FILE, true, "", ""},
        {"two others and this node", "---", "123", 1, 0, GOOD_FILE, true, "", "1"},
        {"two others and this node, which is last", "---", "123", 3, 0, GOOD_FILE, true, "", "3"},
        {"one other and this node", "---", "12", 1, 0, GOOD_FILE, false, "", "1"},
        {"one other and this node, which is last", "---", "12", 2, 0, GOOD_FILE, false, "", "2"},
        {"only this node", "---", "1", 1, 0, GOOD_FILE, false, "23", "12"},
        {"only one other", "---", "2", 1, 0, NO_FILE, false, "3", "1"},
        {"one of two has left", "----", "24", 1, 4, NO_FILE, false, "3", "1"},
        {"two in one of three zones", "abbc", "23", 1, 0, NO_FILE, false, "", "1"},
        {"the file here is gone", "---", "12", 1, 0, NO_FILE, false, "3", "1", 1},
        {"the file here is damaged", "---", "123", 1, 0, DAMAGED_FILE, true, "", "1", 1},
    };
    const struct bytes content = BYTES_LITERAL("a manifest");

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *name = cases[i].name;
        struct replicate request;

        open_cluster(&(struct push){.members = cases[i].members, .self = cases[i].self});
        scripted_record(content, scripted_slot("12"), cases[i].known);
        if (cases[i].removed != 0) {
            SCRIPTED_APPLY(command_member_remove, text_of("admin"), cases[i].removed, UINT64_MAX);
        }
        if (cases[i].file != NO_FILE) {
            scripted_write_file(content);
        }
        if (cases[i].file == DAMAGED_FILE) {
            scripted_damage_file(content, 0);
        }
        start_replicating(&request, content);
        scripted_settle();
        expect_list(name, "the members asked", scripted_awaited(), cases[i].asked);
        for (const char *member = cases[i].asked; *member != '\0'; member++) {
            scripted_answer((uint64_t)(*member - '0'), 201);
        }
        if (request.is_known != cases[i].is_known || scripted.n_repairs != cases[i].n_repairs) {
            fail_msg("%s: is_known is %d, with %u repairs", name, request.is_known,
                     scripted.n_repairs);
        }
        assert_true(report.n == 1 && report.error == OK);
        expect_list(name, "the holders", report.holders, cases[i].holders);
        assert_int_equal(scripted_has_good_file(content), cases[i].holders[0] != '\0');
        scripted_close();
    }
}

static void test_replicate__a_new_copy_is_reported_if_the_proposal_names_no_holders(void **)
{
    const struct bytes content = BYTES_LITERAL("a manifest");
    struct replicate request;

    open_cluster(&(struct push){});
    scripted_record(content, 0, "123");
    start_replicating(&request, content);
    scripted_settle();
    assert_true(request.is_known && report.n == 1 && report.error == OK);
    assert_string_equal(scripted.noted.text, "1");
    scripted_close();
}

static void test_replicate__a_lost_file_that_cannot_be_replaced_is_no_copy(void **)
{
    const struct bytes content = BYTES_LITERAL("a manifest");
    struct replicate request;

    open_cluster(&(struct push){.members = "--", .is_disk_full = true});
    scripted_record(content, 0, "12");
    start_replicating(&request, content);
    scripted_settle();
    assert_true(!request.is_known && report.n == 1 && report.error == ERROR_FULL);
    assert_string_equal(report.holders.text, "");
    scripted_close();
}

static void test_replicate__checks_share_a_few_jobs_of_the_pool(void **)
{
    static const char *const contents[] = {"a", "a", "b", "c", "d", "e", "f"};
    static const unsigned jobs[] = {1, 1, 2, 3, 4, 4, 4};
    struct replicate requests[7];

    open_cluster(&(struct push){});
    for (size_t i = 0; i < 7; i++) {
        scripted_record(text_of(contents[i]), 0, "23");
        start_replicating(&requests[i], text_of(contents[i]));
        assert_int_equal(scripted.content.held.jobs, jobs[i]);
    }
    scripted_settle();
    assert_int_equal(report.n, 7);
    scripted_close();
}

/* --- where copies belong ---------------------------------------------------------------------- */

static void test_setting__is_limited_to_the_members_that_can_store(void **)
{
    static const struct {
        const char *members;
        struct replication_setting given, expected;
    } cases[] = {
        {"-", {3, 2}, {1, 1}},   {"--", {3, 2}, {2, 2}},  {"----", {3, 2}, {3, 2}},
        {"--W", {3, 2}, {2, 2}}, {"--S", {3, 2}, {2, 2}},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct replication_setting found;

        open_cluster(&(struct push){.members = cases[i].members, .setting = cases[i].given});
        found = replication_setting_of(&scripted.worker, text_of(SCRIPTED_REPOSITORY));
        if (found.copies != cases[i].expected.copies ||
            found.write_quorum != cases[i].expected.write_quorum) {
            fail_msg("%s: %u copies, quorum %u", cases[i].members, found.copies,
                     found.write_quorum);
        }
        scripted_close();
    }
}

static void test_setting__a_push_does_not_wait_for_a_newcomer(void **)
{
    struct replication_setting found;

    scripted_open("-");
    assert_int_equal(site_join_only(&scripted.fixture, 2, (struct label_change){}), OK);
    found = replication_setting_of(&scripted.worker, BYTES_NONE);
    assert_true(found.copies == 2 && found.write_quorum == 1);
    scripted_close();
}

static void test_is_held_here__needs_this_node_among_the_holders(void **)
{
    const struct digest digest = digest_of_text("blob");

    scripted_open("---");
    assert_false(is_held_here(&scripted.worker, &digest));
    scripted_record(text_of("blob"), 0, "23");
    for (scripted.self.id = 1; scripted.self.id <= 3; scripted.self.id++) {
        assert_int_equal(is_held_here(&scripted.worker, &digest), scripted.self.id != 1);
    }
    scripted_close();
}

static void test_members_beside__walks_the_ring_and_then_the_rest(void **)
{
    static const struct {
        const char *order;
        int direction;
        uint64_t expected[3];
    } cases[] = {
        {"1234", 1, {2, 3, 4}},  {"1234", -1, {3, 2, 4}}, {"2134", 1, {3, 2, 4}},
        {"2134", -1, {2, 3, 4}}, {"2314", 1, {2, 3, 4}},  {"2341", 1, {2, 3, 4}},
    };
    struct placement placement;

    scripted_open("----");
    placement_now(&scripted.worker, &placement);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t found[MEMBERS_MAX];
        size_t n = members_beside(&scripted.worker, &placement, scripted_slot(cases[i].order), 3,
                                  cases[i].direction, found);

        if (n != 3 || memcmp(found, cases[i].expected, sizeof cases[i].expected) != 0) {
            fail_msg("order %s, direction %d", cases[i].order, cases[i].direction);
        }
    }
    scripted_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_copies__only_status_201_is_a_copy),
        cmocka_unit_test(test_copies__a_push_waits_for_its_write_quorum),
        cmocka_unit_test(test_copies__known_holders_count_once_the_bytes_are_compared),
        cmocka_unit_test(test_copies__three_zones_require_copies_in_two),
        cmocka_unit_test(test_copies__members_that_failed_are_asked_last),
        cmocka_unit_test(test_copies__a_node_stores_foreign_content_only_if_it_must),
        cmocka_unit_test(test_copies__more_members_are_asked_if_the_first_are_slow),
        cmocka_unit_test(test_copies__a_departing_member_is_the_last_resort),
        cmocka_unit_test(test_copies__a_refusal_counts_the_copies_or_names_the_zone),
        cmocka_unit_test(test_copies__late_ones_are_given_up_beyond_the_limit),
        cmocka_unit_test(test_copies__are_many_by_number_or_by_size),
        cmocka_unit_test(test_send__a_file_is_read_as_the_member_takes_it),
        cmocka_unit_test(test_send__a_file_that_is_missing_or_shrinks_is_no_copy),
        cmocka_unit_test(test_send__ends_only_after_its_read_of_the_file),
        cmocka_unit_test(test_send__large_content_gets_a_connection_of_its_own),
        cmocka_unit_test(test_replicate__relies_only_on_enough_live_holders),
        cmocka_unit_test(test_replicate__checks_share_a_few_jobs_of_the_pool),
        cmocka_unit_test(test_setting__is_limited_to_the_members_that_can_store),
        cmocka_unit_test(test_setting__a_push_does_not_wait_for_a_newcomer),
        cmocka_unit_test(test_members_beside__walks_the_ring_and_then_the_rest),
        cmocka_unit_test(test_replicate__a_new_copy_is_reported_if_the_proposal_names_no_holders),
        cmocka_unit_test(test_replicate__a_lost_file_that_cannot_be_replaced_is_no_copy),
        cmocka_unit_test(test_is_held_here__needs_this_node_among_the_holders),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
