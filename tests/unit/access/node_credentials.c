/* What counts as a client's user and password. */

#include "node/access/credentials.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/account_name.h"
#include "tests/lib/test.h"

static enum error read_header(const char *header, struct credentials *out)
{
    return credentials_read(bytes_of_string(header), out);
}

static void test_credentials__are_read_with_any_padding(void **)
{
    static const char *const headers[] = {"Basic YW5uOnB3", "basic  YW5uOnB3", "BASIC YW5uOnB3=="};
    struct credentials given;

    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        assert_int_equal(read_header(headers[i], &given), OK);
        assert_true(bytes_equal_string(given.user, "ann"));
        assert_true(bytes_equal_string(given.password, "pw"));
        credentials_release(&given);
    }
}

static void test_credentials__empty_ones_are_none(void **)
{
    struct credentials given;

    assert_int_equal(read_header("", &given), ERROR_NOT_FOUND);
    assert_int_equal(read_header("Basic Og==", &given), ERROR_NOT_FOUND);
}

static void test_credentials__malformed_ones_are_refused(void **)
{
    static const char *const headers[] = {
        "Basic",           "Basic ",           "Bearer YW5uOnB3", "Basic YW5u", "Basic YW5uOnB3A",
        "Basic YW5uOnB3 ", "Basic YW5uOnB3\n", "Basic YW5uOi8_",  "Basic OnB3", "Basic YW5uOg=="};
    struct credentials given;

    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        assert_int_equal(read_header(headers[i], &given), ERROR_UNAUTHORIZED);
    }
}

static void test_credentials__have_a_greatest_size(void **)
{
    static uint8_t text[CREDENTIALS_MAX + 1];
    struct credentials given;
    struct buffer header;

    memset(text, 'p', sizeof text);
    memcpy(text, "ann:", 4);
    buffer_init(&header, sizeof text * 2);
    for (size_t excess = 0; excess < 2; excess++) {
        buffer_clear(&header);
        buffer_append_string(&header, "Basic ");
        base64_encode(bytes_of(text, CREDENTIALS_MAX + excess), &header);
        assert_int_equal(credentials_read(buffer_view(&header), &given),
                         excess == 0 ? OK : ERROR_UNAUTHORIZED);
        credentials_release(&given);
    }
    buffer_release(&header);
}

static void test_credentials__given_apart_have_the_same_limits(void **)
{
    static uint8_t text[CREDENTIALS_TOKEN_MAX];
    static const struct {
        const char *name, *start;
        size_t user_size, password_size;
        enum error error;
    } rows[] = {
        {"no user", "", 0, 1, ERROR_UNAUTHORIZED},
        {"no password", "", 1, 0, ERROR_UNAUTHORIZED},
        {"the longest user", "", ACCOUNT_TYPED_MAX, 1, OK},
        {"a longer user", "", ACCOUNT_TYPED_MAX + 1, 1, ERROR_UNAUTHORIZED},
        {"a colon in the user", "a:", 3, 1, ERROR_UNAUTHORIZED},
        {"a colon in the password", "a:", 1, 3, OK},
        {"the longest password", "", 1, CREDENTIALS_MAX - 2, OK},
        {"a longer password", "", 1, CREDENTIALS_MAX - 1, ERROR_UNAUTHORIZED},
        {"the longest token", "eyJ", 1, CREDENTIALS_TOKEN_MAX - 2, OK},
        {"a longer token", "eyJ", 1, CREDENTIALS_TOKEN_MAX - 1, ERROR_UNAUTHORIZED},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes user = bytes_of(text, rows[i].user_size);
        struct bytes password = bytes_of(text, rows[i].password_size);
        struct credentials given = {.user = BYTES_NONE};
        enum error error;

        memset(text, 'p', sizeof text);
        memcpy(text, rows[i].start, strlen(rows[i].start));
        error = credentials_set(user, password, &given);
        if (error != rows[i].error || (error == OK && !bytes_equal(given.password, password))) {
            fail_msg("%s", rows[i].name);
        }
        credentials_release(&given);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_credentials__are_read_with_any_padding),
        cmocka_unit_test(test_credentials__empty_ones_are_none),
        cmocka_unit_test(test_credentials__malformed_ones_are_refused),
        cmocka_unit_test(test_credentials__have_a_greatest_size),
        cmocka_unit_test(test_credentials__given_apart_have_the_same_limits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
