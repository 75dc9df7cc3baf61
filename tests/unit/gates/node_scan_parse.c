#include "base/bytes.h"
#include "base/error.h"
#include "node/api/lists/scan_parse.h"
#include "promotion/evidence/scan_blobs.h"
#include "tests/lib/test.h"

#include <string.h>

#define SAMPLE                                                                                     \
    "{\"a\":[\"CVE-1 x\",\"\"],\"b\":{\"c\":[],\"d\":{}},\"e\":[0,10,123456789,true,false,null]}"

/* Returns whether the text is valid. */
static bool check_same(struct bytes text)
{
    json_t *expected = NULL, *value = scan_parse(text);
    bool is_valid = scan_findings_parse(text, &expected) == OK;

    assert_true(is_valid ? json_equal(value, expected) : value == NULL);
    json_decref(value);
    json_decref(is_valid ? expected : NULL);
    return is_valid;
}

static void test_scan_parse__agrees_with_jansson(void **)
{
    static const char *const valid[] = {SAMPLE, "{\"a\":\"\\u00e4\\\"\xc3\xa4\"}",
                                        "{\"a\":[12345678901,-1,1.5, 1e3]}",
                                        "{\"a\":[[[[[[[[[[[[1]]]]]]]]]]]]}"};
    char text[] = SAMPLE;

    for (size_t i = 0; i < sizeof valid / sizeof valid[0]; i++) {
        assert_true(check_same(bytes_of_string(valid[i])));
    }
    assert_false(check_same(BYTES_LITERAL("{\"a\":1,\"a\":2}")));
    assert_false(check_same(BYTES_LITERAL("{}{}")));
    for (size_t i = 0; i < strlen(SAMPLE); i++) {
        assert_false(check_same(bytes_of(text, i)));
        for (unsigned c = 0; c < 256; c++) {
            text[i] = (char)c;
            (void)check_same(bytes_of(text, strlen(SAMPLE)));
        }
        text[i] = SAMPLE[i];
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_scan_parse__agrees_with_jansson)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
