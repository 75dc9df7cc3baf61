#include "node/core/secret_file.h"
#include "node/events/webhook_sign.h"
#include "tests/lib/directory.h"
#include "tests/lib/test.h"

/* HMAC-SHA256 of "msg_1.1700000000.{"a":1}", by another implementation. */
#define TEXT    "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
#define DECODED "v1,hVsFLpmw4Ib/Xm0eZLt3KqYBZdt0U8gdGeuz0EsGv78="
#define RAW     "v1,oGkssAB71Qnhg31yEIzgX3DNqHzj3LWCIZTwvHhhNoQ="
#define PLAIN   "v1,YRnW8GUafoFEUHNlER+IPNuExS5WbiCwknW0vjZ6bE4="

static struct test_directory scratch;

static int make_room(void **)
{
    test_directory_make(&scratch);
    return 0;
}

static int remove_room(void **)
{
    test_directory_remove(&scratch);
    return 0;
}

static enum error read_saved(const char *content, size_t size, struct webhook_secret *out,
                             struct reason *why)
{
    char path[100];
    struct file_copy copy = {};
    enum error error;
    FILE *file;

    snprintf(path, sizeof path, "%s/hook", scratch.path);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(content, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
    copy.error = secret_file_read(scratch.path, "hook", WEBHOOK_SECRET_MAX, &copy.text, &copy.why);
    error = webhook_secret_parse(&copy, "hook", out, why);
    file_copy_release(&copy);
    return error;
}

static void assert_signs(const char *content, const char *wanted)
{
    char header[WEBHOOK_SIGNATURE_MAX];
    struct webhook_secret secret;
    struct reason why = {""};

    assert_int_equal(read_saved(content, strlen(content), &secret, &why), OK);
    webhook_sign(&secret, "msg_1", 1700000000, BYTES_LITERAL("{\"a\":1}"), header);
    assert_string_equal(header, wanted);
    webhook_secret_release(&secret);
}

static void test_webhook_sign__as_the_libraries_read_secrets(void **)
{
    assert_signs("whsec_" TEXT, DECODED);
    assert_signs("whsec_" TEXT "==\n", DECODED);
    /* Whoever uses the text itself as the key is served as well. */
    assert_signs(TEXT, RAW " " DECODED);
    assert_signs("a secret, as it stands", PLAIN);
    assert_signs("a secret, as it stands \n\t \n", PLAIN);
}

static void test_webhook_sign__as_people_save_secrets(void **)
{
    assert_signs("\xef\xbb\xbfwhsec_" TEXT "\r\n", DECODED);
    assert_signs("\"whsec_" TEXT "\" \n", DECODED);
    assert_signs(TEXT "\r\n\r\n", RAW " " DECODED);
    assert_signs("a secret, as it stands\r\n", PLAIN);
}

static void test_webhook_sign__says_what_is_wrong_with_a_secret(void **)
{
    static const struct {
        struct bytes content;
        const char *word;
    } cases[] = {{BYTES_LITERAL("\xff\xfew\0h"), "UTF-16"},
                 {BYTES_LITERAL("w\0h\0"), "lacks its byte-order mark"},
                 {BYTES_LITERAL("\n"), "empty"},
                 {BYTES_LITERAL(""), "empty"},
                 {BYTES_LITERAL("whsec_"), "whsec_"},
                 {BYTES_LITERAL("whsec_a secret"), "base64"}};
    struct webhook_secret secret;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why = {""};

        assert_int_equal(
            read_saved((const char *)cases[i].content.data, cases[i].content.size, &secret, &why),
            ERROR_INVALID);
        assert_non_null(strstr(why.text, cases[i].word));
        webhook_secret_release(&secret);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_webhook_sign__as_the_libraries_read_secrets, make_room,
                                        remove_room),
        cmocka_unit_test_setup_teardown(test_webhook_sign__as_people_save_secrets, make_room,
                                        remove_room),
        cmocka_unit_test_setup_teardown(test_webhook_sign__says_what_is_wrong_with_a_secret,
                                        make_room, remove_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
