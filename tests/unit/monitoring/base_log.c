/* Log lines: what others wrote into a message cannot end its line or begin another. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static FILE *log_file;

/* From here on stderr is a file without a name. */
static void log_begin(void)
{
    log_file = tmpfile();
    assert_non_null(log_file);
    assert_true(dup2(fileno(log_file), STDERR_FILENO) >= 0);
}

/* The only line since then, to be released. */
static json_t *log_end(int saved)
{
    char text[16384] = "";
    struct reason why;
    json_t *line;
    size_t size;

    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    rewind(log_file);
    size = fread(text, 1, sizeof text - 1, log_file);
    fclose(log_file);
    assert_true(size > 0);
    assert_ptr_equal(strchr(text, '\n'), text + size - 1);
    assert_int_equal(json_parse(bytes_of(text, size), sizeof text, &line, &why), OK);
    return line;
}

static void test_log__a_line_is_one_object_whatever_is_in_it(void **)
{
    static const struct {
        const char *message, *logged;
    } cases[] = {
        {"plain", "plain"},
        {"a\n{\"level\":\"error\"}\r\n", "a\n{\"level\":\"error\"}\r\n"},
        {"\"}\\ \x01\x1b[2J\x7f", "\"}\\ \x01\x1b[2J\x7f"},
        {"\xc3\xa4 \xff\xc3", "\xc3\xa4 \xef\xbf\xbd\xef\xbf\xbd"},
    };
    int saved = dup(STDERR_FILENO);

    log_setup(LOG_LEVEL_INFO, "node \"1\"");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *line;

        log_begin();
        LOG_DEBUG("not written");
        LOG_WARN("%s", cases[i].message);
        line = log_end(saved);
        assert_string_equal(json_member_string(line, "msg"), cases[i].logged);
        assert_string_equal(json_member_string(line, "level"), "warn");
        assert_string_equal(json_member_string(line, "node"), "node \"1\"");
        json_decref(line);
    }
    close(saved);
}

static void test_log__as_text_a_line_cannot_steer_a_terminal(void **)
{
    static const char expected[] = " warning: a?b?[2J \xc3\xa4 ?c\n";
    int saved = dup(STDERR_FILENO);
    char text[200] = "";
    size_t size;

    log_set_text(true);
    log_begin();
    LOG_WARN("a\nb\x1b[2J \xc3\xa4 \xc2\x9b"
             "c");
    log_set_text(false);
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    rewind(log_file);
    size = fread(text, 1, sizeof text - 1, log_file);
    fclose(log_file);
    assert_int_equal(size, 8 + strlen(expected));
    assert_int_equal(strspn(text, "0123456789:"), 8);
    assert_string_equal(text + 8, expected);
    close(saved);
}

/* Each byte of it takes six when escaped. */
static void test_log__a_long_message_is_cut(void **)
{
    int saved = dup(STDERR_FILENO);
    char message[5000];
    json_t *line;

    memset(message, 1, sizeof message - 1);
    message[sizeof message - 1] = '\0';
    log_begin();
    LOG_ERROR("%s", message);
    line = log_end(saved);
    assert_int_equal(strlen(json_member_string(line, "msg")), 2047);
    json_decref(line);
    close(saved);
}

static void test_log_origin__takes_what_can_stand_in_a_header(void **)
{
    static const char *const bad[] = {"", "a b", "a\r\nb", "a\"", "\xc3\xa4"};
    char longest[LOG_ORIGIN_MAX + 2];
    struct log_origin origin;

    memset(longest, 'a', sizeof longest);
    assert_true(log_origin_read(bytes_of(longest, LOG_ORIGIN_MAX), &origin));
    assert_int_equal(strlen(origin.id), LOG_ORIGIN_MAX);
    assert_false(log_origin_read(bytes_of(longest, LOG_ORIGIN_MAX + 1), &origin));
    assert_true(log_origin_read(BYTES_LITERAL("0af3-A.b_c"), &origin));
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(log_origin_read(bytes_of_string(bad[i]), &origin));
    }
    assert_string_equal(origin.id, "0af3-A.b_c");
}

static void test_log_origin__keeps_the_address_without_its_port(void **)
{
    static const char *const good[][2] = {
        {"192.0.2.7:5000", "192.0.2.7"},          {"192.0.2.7", "192.0.2.7"},
        {"[2001:db8::7]:5000", "2001:db8::7"},    {"2001:db8::7", "2001:db8::7"},
        {"[::ffff:192.0.2.7]:5000", "192.0.2.7"}, {"::1", "::1"}};
    static const char *const bad[] = {"", "(gone)", "[", "localhost:80", "1.2.3.4\n", ":80"};
    struct log_origin origin = log_origin_none;

    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_true(log_origin_read_address(bytes_of_string(good[i][0]), &origin));
        assert_string_equal(origin.address, good[i][1]);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(log_origin_read_address(bytes_of_string(bad[i]), &origin));
    }
    assert_string_equal(origin.address, "::1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_log__a_line_is_one_object_whatever_is_in_it),
        cmocka_unit_test(test_log__as_text_a_line_cannot_steer_a_terminal),
        cmocka_unit_test(test_log__a_long_message_is_cut),
        cmocka_unit_test(test_log_origin__takes_what_can_stand_in_a_header),
        cmocka_unit_test(test_log_origin__keeps_the_address_without_its_port),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
