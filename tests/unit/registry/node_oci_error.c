#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/http/error.h"
#include "node/http/error_reason.h"
#include "tests/lib/test.h"

static void test_oci_error__every_error_has_a_status_and_the_codes_are_the_specification_s(void **)
{
    static const char *const codes[] = {
        "BLOB_UNKNOWN",          "BLOB_UPLOAD_INVALID", "BLOB_UPLOAD_UNKNOWN", "DIGEST_INVALID",
        "MANIFEST_BLOB_UNKNOWN", "MANIFEST_INVALID",    "MANIFEST_UNKNOWN",    "NAME_INVALID",
        "NAME_UNKNOWN",          "SIZE_INVALID",        "UNAUTHORIZED",        "DENIED",
        "UNSUPPORTED",           "TOOMANYREQUESTS"};
    unsigned error;
    size_t i;

    for (i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        assert_non_null(oci_error_hint(codes[i]));
    }
    assert_null(oci_error_hint("UNAVAILABLE"));
    for (error = OK + 1; error < ERROR_N; error++) {
        struct oci_error oci = oci_error_of((enum error)error, true);

        assert_int_equal(reason_code_parse(bytes_of_string(reason_code_name(oci.reason))),
                         oci.reason);
        assert_true(http_status_text(oci.status)[0] != '\0');
        assert_int_equal(oci.status, oci_error_of((enum error)error, false).status);
        for (i = 0; oci.status < 500 && i < sizeof codes / sizeof codes[0]; i++) {
            if (strcmp(codes[i], oci.code) == 0) {
                break;
            }
        }
        if (i == sizeof codes / sizeof codes[0]) {
            fail_msg("%s is not a code of the specification", oci.code);
        }
    }
    assert_int_equal(oci_error_of(ERROR_PROMOTION_ONLY, true).status, 403);
    assert_int_equal(oci_error_of(ERROR_UNAVAILABLE, true).status, 503);
    assert_string_equal(oci_error_of(ERROR_GATE, false).code, "GATE_FAILED");
}

static void test_oci_error__body(void **)
{
    json_t *value = oci_error_body("DENIED", REASON_NONE, "no", json_pack("{s:i}", "a", 1));
    struct buffer out;

    buffer_init(&out, 1000);
    json_write(&out, value);
    assert_string_equal(buffer_string(&out), "{\"errors\":[{\"code\":\"DENIED\",\"detail\":{\"a\":"
                                             "1,\"reason\":\"DENIED\"},\"message\":\"no\"}]}");
    json_decref(value);
    value = oci_error_body("DENIED", REASON_NONE, "\xff", NULL);
    assert_non_null(value);
    json_decref(value);
    buffer_release(&out);
}

static void test_oci_error__a_sentence_is_no_reason(void **)
{
    json_t *error = json_pack("{s:s, s:s}", "code", "DENIED", "message", "D is quarantined: bad");

    assert_int_equal(error_reason_of(error), REASON_NONE);
    oci_error_add_reason(error, REASON_NONE);
    assert_int_equal(error_reason_of(error), REASON_DENIED);
    json_object_set_new(error, "detail", json_pack("{s:s}", "reason", "OF_A_LATER_RELEASE"));
    assert_int_equal(error_reason_of(error), REASON_NONE);
    json_object_set_new(error, "detail",
                        json_pack("{s:s, s:s}", "plan_hash", "", "reason", "QUARANTINED"));
    assert_int_equal(error_reason_of(error), REASON_NONE);
    assert_int_equal(error_reason_of_body(BYTES_NONE), REASON_NONE);
    json_decref(error);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            test_oci_error__every_error_has_a_status_and_the_codes_are_the_specification_s),
        cmocka_unit_test(test_oci_error__body),
        cmocka_unit_test(test_oci_error__a_sentence_is_no_reason),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
