/* The evidence on which a copy is given up or a member is removed: only what was just read counts.
 * The node is member 1 unless a case names another, and the test plays the others and the bucket.
 */

#include "node/content/confirmation.h"
#include "node/content/copy_check.h"
#include "node/content/last_copy.h"
#include "node/content/removal_check.h"

#include "node/content/cold.h"
#include "node/core/control/troubles.h"
#include "store/blobs/chunk_sums.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/bucket_record.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/scripted_log.h"

#include <string.h>

#define CONTENT BYTES_LITERAL("ten bytes.")
constexpr unsigned OBJECT = 10;

enum file { GOOD_FILE, NO_FILE, DAMAGED_FILE };

static struct verdict {
    unsigned n;
    bool is_met;
    struct member_list holders;
    uint64_t object;
} verdict;

static void confirmed_cb(void *, const struct copy_evidence *evidence, const struct reason *)
{
    verdict.n++;
    verdict.is_met = evidence != NULL;
    if (evidence != NULL) {
        verdict.holders = scripted_list(evidence->holders, evidence->n_holders);
        verdict.object = evidence->object;
    }
}

static struct confirmation *confirm(struct bytes content, struct confirmation_options options)
{
    verdict = (struct verdict){};
    options.worker = &scripted.worker;
    options.digest = scripted_digest(content);
    options.cb = confirmed_cb;
    return confirmation_start(&options);
}

static void make_file(struct bytes content, enum file file)
{
    if (file != NO_FILE) {
        scripted_write_file(content);
    }
    if (file == DAMAGED_FILE) {
        scripted_damage_file(content, content.size - 1);
    }
}

/* --- holders ---------------------------------------------------------------------------------- */

struct holder_case {
    const char *name;
    const char *members; /* All of them hold the content, and member 1 is the last to need it. */
    struct confirmation_options options; /* The copy of member 1 is to go, by default. */
    const char *down, *silent;
    uint64_t self;
    enum file file;
    /* The node must ask exactly these members, one after the other. */
    struct {
        uint64_t member;
        unsigned answer;
    } steps[5];
    const char *evidence; /* NULL: the goal is not met. */
    const char *silent_after;
};

static void run_holder_case(const struct holder_case *row)
{
    const char *holders = strlen(row->members) == 3 ? "123" : "1234";
    struct confirmation_options options = row->options;
    struct confirmation *confirmation;
    struct silent_members silent;

    scripted_open(row->members);
    scripted.self.id = row->self != 0 ? row->self : 1;
    scripted.down = row->down;
    scripted_record(CONTENT, scripted_slot(holders + 1), holders);
    make_file(CONTENT, row->file);
    silent.n = scripted_ids(row->silent, silent.ids);
    options.silent = &silent;
    options.member = options.member != 0 ? options.member : 1;
    confirmation = confirm(CONTENT, options);
    scripted_settle();
    for (size_t i = 0; row->steps[i].member != 0; i++) {
        if (verdict.n > 0 || confirmation_awaited(confirmation) != row->steps[i].member) {
            fail_msg("%s: step %zu asks \"%s\"", row->name, i + 1, scripted_awaited().text);
        }
        scripted_answer(row->steps[i].member, row->steps[i].answer);
        scripted_settle();
    }
    if (verdict.n != 1 || verdict.is_met != (row->evidence != NULL) ||
        (verdict.is_met && strcmp(verdict.holders.text, row->evidence) != 0) ||
        strcmp(scripted_list(silent.ids, silent.n).text,
               row->silent_after != NULL ? row->silent_after : "") != 0) {
        fail_msg("%s: %u verdicts, met %d, by \"%s\", with \"%s\" silent", row->name, verdict.n,
                 verdict.is_met, verdict.holders.text, scripted_list(silent.ids, silent.n).text);
    }
    scripted_close();
}

#define RUN_HOLDER_CASES(cases)                                                                    \
    for (size_t row = 0; row < sizeof(cases) / sizeof(cases)[0]; row++) {                          \
        run_holder_case(&(cases)[row]);                                                            \
    }

static void test_exit__needs_enough_holders_that_have_read_their_files(void **)
{
    static const struct holder_case cases[] = {
        {"a release",
         "----",
         {.exit = COPY_RELEASE},
         .steps = {{2, 204}, {3, 204}, {4, 204}},
         .evidence = "234"},
        {"a release, the first is bad", "----", {.exit = COPY_RELEASE}, .steps = {{2, 500}}},
        {"a release, the last is bad",
         "----",
         {.exit = COPY_RELEASE},
         .steps = {{2, 204}, {3, 204}, {4, 500}}},
        {"a removal",
         "----",
         {.exit = COPY_REMOVAL},
         .steps = {{2, 204}, {3, 204}},
         .evidence = "23"},
        {"a removal, the first is bad",
         "----",
         {.exit = COPY_REMOVAL},
         .steps = {{2, 500}, {3, 204}, {4, 204}},
         .evidence = "34"},
        {"a removal, two are bad",
         "----",
         {.exit = COPY_REMOVAL},
         .steps = {{2, 204}, {3, 500}, {4, 500}}},
        {"a write-off", "---", {.exit = COPY_WRITE_OFF}, .steps = {{2, 204}}, .evidence = "2"},
        {"a write-off, both are bad",
         "---",
         {.exit = COPY_WRITE_OFF},
         .steps = {{2, 500}, {3, 500}}},
        {"this node's file is good",
         "---",
         {.member = 3, .exit = COPY_REMOVAL},
         .steps = {{2, 204}},
         .evidence = "12"},
        {"this node's file is gone", "---", {.member = 3, .exit = COPY_REMOVAL}, .file = NO_FILE},
        {"this node's file is damaged",
         "---",
         {.member = 3, .exit = COPY_REMOVAL},
         .file = DAMAGED_FILE},
    };

    RUN_HOLDER_CASES(cases);
}

static void test_holder__only_status_204_is_a_good_copy(void **)
{
    static const unsigned others[] = {NO_CONNECTION, CUT, TIMED_OUT, 200, 201, 400, 404, 500, 503};

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        char name[32];

        snprintf(name, sizeof name, "the answer %u", others[i]);
        run_holder_case(&(struct holder_case){name,
                                              "---",
                                              {.exit = COPY_WRITE_OFF},
                                              .steps = {{2, others[i]}, {3, 204}},
                                              .evidence = "3",
                                              .silent_after = others[i] < 200 ? "2" : ""});
    }
}

static void test_holder__is_asked_for_a_quick_check_only_if_that_is_enough(void **)
{
    scripted_open("--");
    scripted_record(CONTENT, 0, "2");
    for (int is_quick = 0; is_quick < 2; is_quick++) {
        (void)confirm(CONTENT, (struct confirmation_options){.goal = CONFIRM_FILE,
                                                             .is_quick = is_quick == 1});
        scripted_settle();
        assert_string_equal(strrchr(scripted_call(2)->line, '/'),
                            is_quick ? "/check?quick=10" : "/check?quick=0");
        scripted_answer(2, 204);
        scripted_settle();
    }
    scripted_close();
}

static void test_holder__that_is_down_is_asked_last_or_not_at_all(void **)
{
    static const struct holder_case cases[] = {
        {"the first is down",
         "---",
         {.exit = COPY_WRITE_OFF},
         .down = "2",
         .steps = {{3, 500}, {2, 204}},
         .evidence = "2"},
        {"the last is down",
         "---",
         {.exit = COPY_WRITE_OFF},
         .down = "3",
         .steps = {{2, 500}, {3, 204}},
         .evidence = "3"},
        {"a release does not wait",
         "----",
         {.exit = COPY_RELEASE},
         .down = "3",
         .silent_after = "3"},
        {"it was silent before",
         "---",
         {.exit = COPY_WRITE_OFF},
         .silent = "2",
         .steps = {{3, 204}},
         .evidence = "3",
         .silent_after = "2"},
    };

    RUN_HOLDER_CASES(cases);
}

static void test_file__this_node_reads_its_own_first(void **)
{
    static const struct holder_case cases[] = {
        {"it is the first holder", "---", {.goal = CONFIRM_FILE}, .evidence = "1"},
        {"it is the last holder", "---", {.goal = CONFIRM_FILE}, .self = 3, .evidence = "3"},
        {"its file is damaged",
         "---",
         {.goal = CONFIRM_FILE},
         .file = DAMAGED_FILE,
         .down = "2",
         .steps = {{3, 500}, {2, 204}},
         .evidence = "2"},
        {"nobody has a file",
         "---",
         {.goal = CONFIRM_FILE},
         .file = NO_FILE,
         .steps = {{2, 500}, {3, 500}}},
    };

    RUN_HOLDER_CASES(cases);
}

static void test_confirmation__collected_content_may_go_but_has_no_copy(void **)
{
    scripted_open("--");
    for (enum confirmation_goal goal = CONFIRM_EXIT; goal <= CONFIRM_OBJECT; goal++) {
        (void)confirm(CONTENT, (struct confirmation_options){.goal = goal, .member = 1});
        scripted_settle();
        assert_int_equal(verdict.n, 1);
        assert_int_equal(verdict.is_met, goal == CONFIRM_EXIT);
    }
    scripted_close();
}

static void test_confirmation__ends_without_evidence_if_it_is_canceled(void **)
{
    static const struct confirmation_options options = {.goal = CONFIRM_FILE};
    static const unsigned answers[] = {0, 204, 404}; /* What came just before; 0: nothing. */

    scripted_open("---");
    scripted_record(CONTENT, 0, "23");
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        struct confirmation *confirmation = confirm(CONTENT, options);

        scripted_settle();
        if (answers[i] != 0) {
            scripted_answer(2, answers[i]);
        }
        confirmation_cancel(confirmation);
        scripted_settle();
        assert_true(verdict.n == 1 && !verdict.is_met);
    }
    scripted.is_closing = true;
    (void)confirm(CONTENT, options);
    scripted_settle();
    assert_true(verdict.n == 1 && !verdict.is_met);
    scripted_close();
}

/* --- the object in the bucket ----------------------------------------------------------------- */

enum sample { NOT_ASKED, SAME_BYTES, OTHER_BYTES, NO_SAMPLE };

static struct cold_sample *bucket_question;
static unsigned n_wrong_objects;

static void bucket_sample(struct worker *, struct cold_sample *sample)
{
    bucket_question = sample;
}

static void bucket_note_wrong(struct worker *, const struct digest *, uint64_t object)
{
    assert_int_equal(object, OBJECT);
    n_wrong_objects++;
}

/* Three members, of which only the first has the content, and an object. */
static struct bytes open_with_object(const char *order)
{
    static struct cold cold = {.sample = bucket_sample, .note_wrong = bucket_note_wrong};
    const struct bucket_record bucket = {.name = text_of("images"),
                                         .prefix = text_of("a"),
                                         .endpoint = text_of("http://bucket.invalid"),
                                         .region = text_of("eu")};
    struct object_name name = {.number = OBJECT};
    struct bytes content;

    scripted_open("---");
    scripted.content.cold = &cold;
    bucket_question = NULL;
    n_wrong_objects = 0;
    SCRIPTED_APPLY(command_bucket_put, text_of("admin"), &bucket, false);
    scripted_set_replication((struct replication_setting){3, 2, STORE_BUCKET});
    content = scripted_content(OBJECT_SMALL_MAX + 1, order);
    scripted_record(content, 0, "1");
    name.digest = scripted_digest(content);
    SCRIPTED_APPLY(command_bucket_begin, 1, &name, 1);
    SCRIPTED_APPLY(command_bucket_stored, 1, &name, 1);
    return content;
}

static struct digest hash_of_sample(struct bytes content, enum sample sample)
{
    return scripted_digest(
        sample == SAME_BYTES
            ? bytes_slice(content, (size_t)cold_sample_offset(content.size), content.size)
            : CONTENT);
}

struct object_case {
    const char *name, *order, *down;
    enum file file;
    bool is_quick;
    struct {
        uint64_t member; /* 0: no other member is asked. */
        unsigned answer;
        enum sample sample;
        bool is_unchecked;
    } reader;
    enum sample bucket;
    bool is_met;
    unsigned n_wrong;
};

static void answer_as_reader(const struct object_case *row, struct bytes content)
{
    const struct digest hash = hash_of_sample(content, row->reader.sample);
    struct call *call = scripted_call(row->reader.member);
    char text[DIGEST_TEXT_MAX];

    digest_format(&hash, text);
    assert_int_equal(strstr(call->line, "&quick=1") != NULL, row->is_quick);
    call->answer_headers[0] = COLD_SAMPLE_HEADER;
    call->answer_headers[1] = row->reader.sample == NO_SAMPLE ? "" : text;
    call->answer_headers[2] = COLD_CHECKED_HEADER;
    call->answer_headers[3] = row->reader.is_unchecked ? "" : "1";
    scripted_answer(row->reader.member, row->reader.answer);
    scripted_settle();
}

static void run_object_case(const struct object_case *row)
{
    const struct bytes content = open_with_object(row->order);

    scripted.down = row->down;
    make_file(content, row->file);
    (void)confirm(content, (struct confirmation_options){
                               .member = 1, .exit = COPY_RELEASE, .is_quick = row->is_quick});
    scripted_settle();
    if (row->reader.member != 0) {
        answer_as_reader(row, content);
    }
    if ((bucket_question != NULL) != (row->bucket != NOT_ASKED)) {
        fail_msg("%s: the bucket is %s", row->name, bucket_question ? "asked" : "not asked");
    }
    if (bucket_question != NULL) {
        bucket_question->hash = hash_of_sample(content, row->bucket);
        bucket_question->cb(bucket_question, row->bucket == NO_SAMPLE ? ERROR_NOT_FOUND : OK);
        scripted_settle();
    }
    if (verdict.n != 1 || verdict.is_met != row->is_met || n_wrong_objects != row->n_wrong) {
        fail_msg("%s: %u verdicts, met %d, %u wrong objects", row->name, verdict.n, verdict.is_met,
                 n_wrong_objects);
    }
    assert_int_equal(verdict.object, row->is_met ? OBJECT : 0);
    scripted_close();
}

static void test_object__counts_only_if_its_sample_is_that_of_the_file(void **)
{
    static const struct object_case cases[] = {
        {"the same bytes", "1", .bucket = SAME_BYTES, .is_met = true},
        {"other bytes", "1", .bucket = OTHER_BYTES, .n_wrong = 1},
        {"no object", "1", .bucket = NO_SAMPLE},
        {"the file is the bad one", "1", .file = DAMAGED_FILE, .bucket = SAME_BYTES},
        {"no file to compare with", "1", .file = NO_FILE, .bucket = SAME_BYTES, .is_met = true},
        {"neither file nor object", "1", .file = NO_FILE, .bucket = NO_SAMPLE},
        {"a reader has the same bytes", "2", .reader = {2, 204, SAME_BYTES}, .is_met = true},
        {"the first reader is down", "23", "2", .reader = {3, 204, SAME_BYTES}, .is_met = true},
        {"this node is the next reader", "21", "2", .bucket = SAME_BYTES, .is_met = true},
        {"also if others avoid it", "213", "21", .bucket = SAME_BYTES, .is_met = true},
        {"a reader has other bytes", "2", .reader = {2, 204, OTHER_BYTES}, .bucket = NO_SAMPLE},
        {"a reader fails", "2", .reader = {2, 500, SAME_BYTES}, .bucket = NO_SAMPLE},
        {"a reader is cut", "2", .reader = {2, CUT, SAME_BYTES}, .bucket = SAME_BYTES,
         .is_met = true},
        {"a reader sends no hash", "2", .file = NO_FILE, .reader = {2, 204, NO_SAMPLE},
         .bucket = NO_SAMPLE},
        {"a reader has not checked the digest", "2", .reader = {2, 204, SAME_BYTES, true},
         .bucket = NO_SAMPLE},
        {"a quick check does not need that", "2", .is_quick = true,
         .reader = {2, 204, SAME_BYTES, true}, .is_met = true},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        run_object_case(&cases[i]);
    }
}

static void test_object__is_evidence_without_any_holder(void **)
{
    const struct bytes content = open_with_object("1");

    (void)confirm(content, (struct confirmation_options){.goal = CONFIRM_OBJECT});
    scripted_settle();
    assert_non_null(bucket_question);
    bucket_question->cb(bucket_question, OK);
    scripted_settle();
    assert_true(verdict.is_met && verdict.object == OBJECT);
    scripted_close();
}

/* A node without access to the bucket cannot read the object, whatever the record says. */
static void test_object__that_cannot_be_asked_for_is_no_evidence(void **)
{
    const struct bytes content = open_with_object("1");

    scripted.content.cold = NULL;
    scripted_write_file(content);
    (void)confirm(content, (struct confirmation_options){.member = 1, .exit = COPY_RELEASE});
    scripted_settle();
    assert_true(verdict.n == 1 && !verdict.is_met);
    scripted_close();
}

static void test_object__is_not_read_for_a_canceled_confirmation(void **)
{
    const struct bytes content = open_with_object("2");
    struct confirmation *confirmation =
        confirm(content, (struct confirmation_options){.goal = CONFIRM_OBJECT});

    scripted_settle();
    confirmation_cancel(confirmation);
    scripted_settle();
    assert_true(verdict.n == 1 && !verdict.is_met && bucket_question == NULL);
    scripted_close();
}

/* --- this node's file ------------------------------------------------------------------------- */

constexpr unsigned LARGE = 4 * CHUNK_SIZE + 1; /* More than one step of a check. */

static bool is_check_wanted;
static enum error check_result;

static bool is_check_wanted_cb(struct copy_check *)
{
    return is_check_wanted;
}

static void checked_cb(struct copy_check *, enum error error)
{
    check_result = error;
}

static void test_check__reads_all_of_a_file_or_only_its_end(void **)
{
    static const struct {
        const char *name;
        uint64_t quick_size;
        size_t damaged_at; /* 0: nowhere. */
        bool is_given_up;
        enum error error;
    } cases[] = {
        {"a good file", 0, 0, false, OK},
        {"damage at the start", 0, 1, false, ERROR_CORRUPT},
        {"damage at the end", 0, LARGE - 1, false, ERROR_CORRUPT},
        {"a check that is given up", 0, 0, true, ERROR_CANCELED},
        {"a quick check does not read the start", LARGE, 1, false, OK},
        /* The file is in quarantine when the full check begins. */
        {"a quick check reads the end", LARGE, LARGE - 1, false, ERROR_NOT_FOUND},
        {"another size leads to a full check", LARGE + 1, 1, false, ERROR_CORRUPT},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct copy_check check = {.worker = &scripted.worker,
                                   .quick_size = cases[i].quick_size,
                                   .is_wanted = is_check_wanted_cb,
                                   .cb = checked_cb};
        struct bytes content;

        scripted_open("-");
        content = scripted_content(LARGE, NULL);
        scripted_write_file(content);
        if (cases[i].damaged_at > 0) {
            scripted_damage_file(content, cases[i].damaged_at);
        }
        check.digest = scripted_digest(content);
        is_check_wanted = !cases[i].is_given_up;
        check_result = ERROR_BUSY;
        copy_check_start(&check);
        scripted_settle();
        if (check_result != cases[i].error ||
            scripted.n_repairs != (check_result != OK && check_result != ERROR_CANCELED)) {
            fail_msg("%s: %s, %u repairs", cases[i].name, error_text(check_result),
                     scripted.n_repairs);
        }
        scripted_close();
    }
}

/* --- the removal of a member ------------------------------------------------------------------ */

constexpr unsigned BLOBS = 20;
constexpr unsigned BLOBS_AT_ONCE = 16;

static struct removal {
    bool is_given_up;
    unsigned n_ends;
    enum error error;
} removal;

static bool is_removal_wanted_cb(void *)
{
    return !removal.is_given_up;
}

static void removal_checked_cb(void *, enum error error, const struct reason *)
{
    removal.n_ends++;
    removal.error = error;
}

static void check_removal(bool is_down, uint64_t until_ms)
{
    removal = (struct removal){};
    removal_check_start(&(struct removal_check_options){.worker = &scripted.worker,
                                                        .member = 1,
                                                        .is_down = is_down,
                                                        .until_ms = until_ms,
                                                        .is_wanted = is_removal_wanted_cb,
                                                        .cb = removal_checked_cb});
    scripted_settle();
}

/* Two members that both hold BLOBS blobs, of which the first is to be removed. */
static void open_removal(void)
{
    scripted_open("--");
    for (size_t i = 0; i < BLOBS; i++) {
        scripted_record(scripted_content(2 + i, NULL), 0, "12");
    }
    check_removal(false, UINT64_MAX);
    assert_int_equal(strlen(scripted_awaited().text), BLOBS_AT_ONCE);
}

/* The other member answers until the check ends, and cannot read the blob of one question. */
static void answer_removal(size_t bad_one)
{
    for (size_t i = 0; removal.n_ends == 0; i++) {
        scripted_answer(2, i == bad_one ? 500 : 204);
        scripted_settle();
    }
}

static void test_removal__one_blob_without_another_copy_refuses_it(void **)
{
    static const size_t bad_ones[] = {0, BLOBS - 1, BLOBS};

    for (size_t i = 0; i < sizeof bad_ones / sizeof bad_ones[0]; i++) {
        open_removal();
        answer_removal(bad_ones[i]);
        assert_int_equal(scripted.n_calls, BLOBS);
        assert_int_equal(removal.error, bad_ones[i] < BLOBS ? ERROR_BUSY : OK);
        scripted_close();
    }
}

static void test_removal__a_check_that_is_given_up_does_not_allow_it(void **)
{
    open_removal();
    removal.is_given_up = true;
    answer_removal(BLOBS);
    assert_int_equal(scripted.n_calls, BLOBS_AT_ONCE);
    assert_int_equal(removal.error, ERROR_CANCELED);
    scripted_close();
}

static void test_removal__a_late_check_is_quick_and_ends_at_a_bad_copy(void **)
{
    open_removal();
    scripted_pass(20001);
    answer_removal(1);
    assert_int_equal(scripted.n_calls, BLOBS_AT_ONCE + 1);
    assert_non_null(strstr(scripted.calls[BLOBS_AT_ONCE - 1].line, "?quick=0"));
    assert_null(strstr(scripted.calls[BLOBS_AT_ONCE].line, "?quick=0"));
    assert_int_equal(removal.error, ERROR_BUSY);
    scripted_close();
}

static void test_removal__concerns_what_the_member_held_until_then(void **)
{
    uint64_t before_ms;

    scripted_open("---");
    scripted_record(text_of("held by another"), 0, "2");
    before_ms = scripted.fixture.time_ms;
    scripted_record(CONTENT, 0, "12");
    check_removal(false, before_ms);
    assert_true(removal.n_ends == 1 && removal.error == OK);
    check_removal(false, scripted.fixture.time_ms);
    assert_true(removal.n_ends == 1 && removal.error == ERROR_BUSY);
    check_removal(true, scripted.fixture.time_ms); /* One copy is enough for a write-off. */
    answer_removal(BLOBS);
    assert_int_equal(removal.error, OK);
    scripted_close();
}

/* --- the last copy ---------------------------------------------------------------------------- */

static void test_last_copy__only_a_holder_that_has_found_its_files_rules_it_out(void **)
{
    static const struct {
        const char *name, *holders;
        uint64_t member; /* The only one in the status besides this node. */
        bool is_connected, has_report;
        uint64_t troubles;
        bool may_be_last;
    } cases[] = {
        {"the first other holder is well", "123", 2, true, true, 0, false},
        {"the last holder is well", "123", 3, true, true, 0, false},
        {"the member holds nothing", "12", 3, true, true, 0, true},
        {"it is not connected", "12", 2, false, true, 0, true},
        {"it has not reported", "12", 2, true, false, 0, true},
        {"it has not looked", "12", 2, true, true, TROUBLE_BLOBS_UNCHECKED, true},
        {"it lacks files", "12", 2, true, true, TROUBLE_BLOBS_MISSING, true},
    };
    const struct digest digest = scripted_digest(CONTENT);

    scripted_open("---");
    scripted_log.status.n_members = 2;
    scripted_log.status.members[0] =
        (struct member_status){.member.id = 1, .connected = true, .has_report = true};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        scripted_record(CONTENT, 0, cases[i].holders);
        scripted_log.status.members[1] = (struct member_status){.member.id = cases[i].member,
                                                                .connected = cases[i].is_connected,
                                                                .has_report = cases[i].has_report,
                                                                .troubles = cases[i].troubles};
        if (may_be_last_copy(&scripted.worker, &digest) != cases[i].may_be_last) {
            fail_msg("%s", cases[i].name);
        }
    }
    scripted_close();
}

static void test_last_copy__is_none_of_content_that_needs_no_holder(void **)
{
    const struct digest stored = scripted_digest(open_with_object(NULL)),
                        small = scripted_digest(CONTENT);
    struct digest cached;

    assert_false(may_be_last_copy(&scripted.worker, &stored));
    assert_false(may_be_last_copy(&scripted.worker, &small)); /* The catalog does not know it. */
    SCRIPTED_APPLY(command_blob_commit_content, text_of("ci"), text_of(SCRIPTED_REPOSITORY), &small,
                   0, CONTENT);
    assert_false(may_be_last_copy(&scripted.worker, &small));
    assert_int_equal(put_remote(&scripted.fixture, "hub", HUB_SETTINGS), OK);
    cached = cache_one(&scripted.fixture, "hub/web", "cached", NULL);
    assert_false(may_be_last_copy(&scripted.worker, &cached));
    scripted_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_exit__needs_enough_holders_that_have_read_their_files),
        cmocka_unit_test(test_holder__only_status_204_is_a_good_copy),
        cmocka_unit_test(test_holder__is_asked_for_a_quick_check_only_if_that_is_enough),
        cmocka_unit_test(test_holder__that_is_down_is_asked_last_or_not_at_all),
        cmocka_unit_test(test_file__this_node_reads_its_own_first),
        cmocka_unit_test(test_confirmation__collected_content_may_go_but_has_no_copy),
        cmocka_unit_test(test_confirmation__ends_without_evidence_if_it_is_canceled),
        cmocka_unit_test(test_object__counts_only_if_its_sample_is_that_of_the_file),
        cmocka_unit_test(test_object__is_evidence_without_any_holder),
        cmocka_unit_test(test_object__is_not_read_for_a_canceled_confirmation),
        cmocka_unit_test(test_check__reads_all_of_a_file_or_only_its_end),
        cmocka_unit_test(test_removal__one_blob_without_another_copy_refuses_it),
        cmocka_unit_test(test_removal__a_check_that_is_given_up_does_not_allow_it),
        cmocka_unit_test(test_removal__a_late_check_is_quick_and_ends_at_a_bad_copy),
        cmocka_unit_test(test_removal__concerns_what_the_member_held_until_then),
        cmocka_unit_test(test_last_copy__only_a_holder_that_has_found_its_files_rules_it_out),
        cmocka_unit_test(test_last_copy__is_none_of_content_that_needs_no_holder),
        cmocka_unit_test(test_object__that_cannot_be_asked_for_is_no_evidence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
