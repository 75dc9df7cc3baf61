/* What entries of the log and messages between members look like, whole and damaged. */

#include "base/bytes.h"
#include "base/error.h"
#include "raft/envelope.h"
#include "raft/peer_message.h"
#include "tests/lib/test.h"

static void test_envelope__gives_back_what_went_in_and_refuses_the_rest(void **)
{
    struct envelope in = {.time_ms = 1234, .n = 2}, out;
    struct buffer bytes;

    in.commands[0] = BYTES_LITERAL("one");
    in.commands[1] = BYTES_LITERAL("");
    buffer_init(&bytes, ENVELOPE_SIZE_MAX);
    envelope_encode(&bytes, &in);
    assert_int_equal(bytes.size % 8, 0);
    assert_int_equal(envelope_decode(buffer_view(&bytes), &out), OK);
    assert_int_equal(out.time_ms, 1234);
    assert_int_equal(out.n, 2);
    assert_true(bytes_equal_string(out.commands[0], "one"));
    assert_int_equal(out.commands[1].size, 0);
    for (size_t n = 0; n < 16; n++) {
        assert_int_not_equal(envelope_decode(bytes_of(bytes.data, n), &out), OK);
    }
    bytes.data[4] = 2;
    assert_int_equal(envelope_decode(buffer_view(&bytes), &out), ERROR_UNSUPPORTED);
    bytes.data[4] = 1;
    bytes.data[8] = 0xdd; /* An array of 32-bit length. */
    assert_int_not_equal(envelope_decode(buffer_view(&bytes), &out), OK);
    buffer_release(&bytes);
}

static void test_peer_message__cut_bytes_are_refused(void **)
{
    struct peer_message in = {.number = 1, .term = 70000, .status = ERROR_FULL}, out;
    struct buffer bytes;

    in.bytes = BYTES_LITERAL("command");
    buffer_init(&bytes, 4096);
    peer_message_encode(&bytes, &in);
    assert_int_equal(peer_message_decode(buffer_view(&bytes), &out), OK);
    assert_int_equal(out.term, 70000);
    assert_int_equal(out.status, ERROR_FULL);
    assert_true(bytes_equal_string(out.bytes, "command"));
    for (size_t n = 0; n < bytes.size; n++) {
        assert_int_equal(peer_message_decode(bytes_of(bytes.data, n), &out), ERROR_INVALID);
    }
    buffer_release(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_envelope__gives_back_what_went_in_and_refuses_the_rest),
        cmocka_unit_test(test_peer_message__cut_bytes_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
