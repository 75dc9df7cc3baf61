/* Parts of node/remotes/ that need no node: content that arrives while others read it, answers that
 * members send each other, and digests for which other content came. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "node/download/growing_file.h"
#include "node/download/wrong.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* --- flows ------------------------------------------------------------------------------------ */

struct fixture {
    uv_loop_t loop;
    struct mailbox mailbox;
    struct growing_file *growing;
    struct growing_file_reader readers[2];
    unsigned n_woken;
};

static int growing_file_setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);

    assert_int_equal(uv_loop_init(&fixture->loop), 0);
    mailbox_init(&fixture->mailbox, &fixture->loop);
    fixture->growing = growing_file_create(100);
    *state = fixture;
    return 0;
}

static int growing_file_teardown(void **state)
{
    struct fixture *fixture = *state;

    growing_file_release(fixture->growing);
    mailbox_close(&fixture->mailbox, NULL);
    assert_int_equal(uv_run(&fixture->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&fixture->loop), 0);
    free(fixture);
    return 0;
}

static void woken_cb(struct growing_file_reader *reader)
{
    struct fixture *fixture = reader->data;

    fixture->n_woken++;
}

static void wait_at(struct fixture *fixture, size_t reader, uint64_t offset)
{
    fixture->readers[reader].data = fixture;
    growing_file_wait(fixture->growing, &fixture->readers[reader], offset, &fixture->mailbox,
                      woken_cb);
}

static unsigned count_woken(struct fixture *fixture)
{
    unsigned n;

    uv_run(&fixture->loop, UV_RUN_NOWAIT);
    n = fixture->n_woken;
    fixture->n_woken = 0;
    return n;
}

static void open_file(struct fixture *fixture)
{
    int fd = memfd_create("flow", MFD_CLOEXEC);

    assert_true(fd >= 0);
    growing_file_open(fixture->growing, fd);
}

static void test_growing_file__wakes_those_for_whom_there_is_more(void **state)
{
    struct fixture *fixture = *state;
    uint64_t readable;

    assert_false(growing_file_is_open(fixture->growing));
    assert_int_equal(growing_file_poll(fixture->growing, &readable, NULL), OK);
    assert_int_equal(readable, 0);
    wait_at(fixture, 0, 0);
    wait_at(fixture, 1, 50);
    assert_int_equal(count_woken(fixture), 0);
    open_file(fixture);
    growing_file_advance(fixture->growing, 50);
    assert_int_equal(count_woken(fixture), 1);  /* The other one has read these. */
    growing_file_advance(fixture->growing, 40); /* Never fewer. */
    assert_int_equal(growing_file_poll(fixture->growing, &readable, NULL), OK);
    assert_int_equal(readable, 50);
    growing_file_advance(fixture->growing, 51);
    assert_int_equal(count_woken(fixture), 1);
    wait_at(fixture, 0, 10); /* There already: the callback still comes later. */
    assert_int_equal(fixture->n_woken, 0);
    assert_int_equal(count_woken(fixture), 1);
}

static void test_growing_file__stirs_those_who_want_it(void **state)
{
    struct fixture *fixture = *state;

    fixture->readers[1].is_stirred = true;
    wait_at(fixture, 0, 0);
    wait_at(fixture, 1, 0);
    growing_file_notify(fixture->growing);
    assert_int_equal(count_woken(fixture), 1);
    growing_file_notify(fixture->growing);
    assert_int_equal(count_woken(fixture), 0); /* It does not wait any more. */
    growing_file_break(fixture->growing, ERROR_UNAVAILABLE, &(struct reason){"over"});
    assert_int_equal(count_woken(fixture), 1);
}

static void test_growing_file__failure_ends_all_waits(void **state)
{
    struct fixture *fixture = *state;
    struct reason why = {""};
    uint64_t readable;

    open_file(fixture);
    growing_file_advance(fixture->growing, 99);
    wait_at(fixture, 0, 99);
    wait_at(fixture, 1, 99);
    growing_file_break(fixture->growing, ERROR_DIGEST, &(struct reason){"other content"});
    growing_file_break(fixture->growing, ERROR_IO, &(struct reason){"too late"});
    assert_int_equal(count_woken(fixture), 2);
    assert_int_equal(growing_file_poll(fixture->growing, &readable, &why), ERROR_DIGEST);
    assert_int_equal(readable, 0); /* No byte of it leaves any more. */
    assert_string_equal(why.text, "other content");
}

static void test_growing_file__complete_content_cannot_fail(void **state)
{
    struct fixture *fixture = *state;
    uint64_t readable;

    open_file(fixture);
    growing_file_advance(fixture->growing, 100);
    growing_file_break(fixture->growing, ERROR_IO, &(struct reason){"the log is away"});
    assert_int_equal(growing_file_poll(fixture->growing, &readable, NULL), OK);
    assert_int_equal(readable, 100);
    growing_file_consume(fixture->growing, 70);
    growing_file_consume(fixture->growing, 30);
    assert_int_equal(growing_file_consumed(fixture->growing), 70);
}

/* --- answers ---------------------------------------------------------------------------------- */

static void test_answer__goes_to_another_member(void **)
{
    struct remote_answer *answer = remote_answer_make(), *copy;
    struct buffer bytes;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("a manifest"), &answer->digest);
    answer->size = 10;
    answer->fresh_for_ms = 60000;
    snprintf(answer->media_type, sizeof answer->media_type, "%s",
             "application/vnd.oci.image.index.v1+json");
    remote_answer_warn(answer, "hub: \"not\" confirmed\r\nsince %s", "noon");
    assert_string_equal(answer->warning, "299 - \"hub:  not  confirmed  since noon\"");
    buffer_append_string(&answer->content, "a manifest");
    buffer_init(&bytes, 4096);
    remote_answer_write(&bytes, answer, 15000);
    assert_int_equal(remote_answer_read(buffer_view(&bytes), &copy), OK);
    assert_int_equal(copy->error, OK);
    assert_true(digest_equal(&copy->digest, &answer->digest));
    assert_int_equal(copy->size, 10);
    assert_int_equal(copy->fresh_for_ms, 45000); /* All members stop at the same time. */
    assert_string_equal(copy->media_type, answer->media_type);
    assert_string_equal(copy->warning, answer->warning);
    assert_string_equal(buffer_string(&copy->content), "a manifest");
    remote_answer_release(copy);
    buffer_clear(&bytes);
    remote_answer_write(&bytes, answer, 90000);
    assert_int_equal(remote_answer_read(buffer_view(&bytes), &copy), OK);
    assert_int_equal(copy->fresh_for_ms, 0);
    remote_answer_release(copy);
    remote_answer_release(answer);
    buffer_release(&bytes);
}

static void test_answer__refusals_and_nonsense(void **)
{
    struct remote_answer *answer =
        remote_answer_fail(ERROR_UNAVAILABLE, &(struct reason){"hub: down"}, 30);
    struct remote_answer *copy;
    struct buffer bytes;

    buffer_init(&bytes, 4096);
    remote_answer_write(&bytes, answer, 0);
    assert_int_equal(remote_answer_read(buffer_view(&bytes), &copy), OK);
    assert_int_equal(copy->error, ERROR_UNAVAILABLE);
    assert_string_equal(copy->why.text, "hub: down");
    assert_int_equal(copy->retry_s, 30);
    assert_int_equal(copy->digest.algorithm, 0);
    remote_answer_release(copy);
    for (size_t size = 0; size < bytes.size; size++) { /* Cut anywhere. */
        assert_int_equal(remote_answer_read(bytes_slice(buffer_view(&bytes), 0, size), &copy),
                         ERROR_INVALID);
    }
    buffer_release(&bytes);
    remote_answer_release(answer);
}

static void test_lookup__names(void **)
{
    enum remote_lookup kind;

    for (unsigned i = REMOTE_ASK_TAG; i <= REMOTE_ASK_BLOB; i++) {
        const char *name = remote_lookup_name((enum remote_lookup)i);

        assert_true(remote_lookup_read(bytes_of_string(name), &kind));
        assert_int_equal(kind, i);
    }
    assert_false(remote_lookup_read(BYTES_LITERAL("tagged"), &kind));
    assert_false(remote_lookup_read(BYTES_LITERAL(""), &kind));
}

/* --- wrong digests ---------------------------------------------------------------------------- */

static struct digest numbered(unsigned number)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, bytes_of(&number, sizeof number), &digest);
    return digest;
}

static void test_wrong__one_more_try_from_the_start(void **)
{
    struct wrong_digests wrong = {};
    struct digest digest = numbered(0), other = numbered(1);

    assert_true(wrong_allows(&wrong, &digest, 500, 1000));
    wrong_note(&wrong, &digest, 1000);
    assert_false(wrong_allows(&wrong, &digest, 500, 1001)); /* A good end to a bad beginning. */
    assert_true(wrong_allows(&wrong, &digest, 0, 1001));
    assert_true(wrong_allows(&wrong, &other, 500, 1001));
    wrong_note(&wrong, &digest, 2000);
    assert_false(wrong_allows(&wrong, &digest, 0, 2001));
    assert_true(wrong_allows(&wrong, &digest, 0, 2000 + WRONG_MS));
    wrong_note(&wrong, &digest, 2000 + WRONG_MS); /* Long after: the first again. */
    assert_true(wrong_allows(&wrong, &digest, 0, 2001 + WRONG_MS));
}

static void test_wrong__the_oldest_is_forgotten(void **)
{
    struct wrong_digests wrong = {};

    for (unsigned i = 0; i <= WRONG_MAX; i++) {
        struct digest digest = numbered(i);

        wrong_note(&wrong, &digest, 1000 + i);
    }
    for (unsigned i = 0; i <= WRONG_MAX; i++) {
        struct digest digest = numbered(i);

        assert_int_equal(wrong_allows(&wrong, &digest, 1, 1100), i == 0);
    }
}

#define GROWING_FILE_TEST(name)                                                                    \
    cmocka_unit_test_setup_teardown(name, growing_file_setup, growing_file_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        GROWING_FILE_TEST(test_growing_file__wakes_those_for_whom_there_is_more),
        GROWING_FILE_TEST(test_growing_file__stirs_those_who_want_it),
        GROWING_FILE_TEST(test_growing_file__failure_ends_all_waits),
        GROWING_FILE_TEST(test_growing_file__complete_content_cannot_fail),
        cmocka_unit_test(test_answer__goes_to_another_member),
        cmocka_unit_test(test_answer__refusals_and_nonsense),
        cmocka_unit_test(test_lookup__names),
        cmocka_unit_test(test_wrong__one_more_try_from_the_start),
        cmocka_unit_test(test_wrong__the_oldest_is_forgotten),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
