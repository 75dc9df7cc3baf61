/* The pure parts of the client for buckets: signatures, XML, answers and credentials. */

#include "node/s3/answer.h"
#include "node/s3/keys.h"
#include "node/s3/sign.h"
#include "node/s3/xml.h"
#include "tests/lib/test.h"

#include <stdio.h>

#define REFUSAL(code) "<Error><Code>" code "</Code><Message>no</Message></Error>"

static struct s3_answer answer;
static struct reason why;

static enum s3_result judge(enum s3_operation operation, unsigned status, const char *body)
{
    s3_answer_release(&answer);
    return s3_answer_read(&(struct s3_reply){.operation = operation,
                                             .key = "p/k",
                                             .status = status,
                                             .body = bytes_of_string(body),
                                             .region = ""},
                          &answer, &why);
}

static int release(void **)
{
    s3_answer_release(&answer);
    return 0;
}

static void test_sign__gives_the_signatures_of_amazons_examples(void **)
{
    static const struct sign_keys keys = {"AKIAIOSFODNN7EXAMPLE",
                                          "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""};
    struct s3_place place = {.endpoint = "https://s3.amazonaws.com:443/",
                             .region = "us-east-1",
                             .name = "examplebucket"};
    struct sign_request request = {.place = &place,
                                   .keys = &keys,
                                   .wall_ms = UINT64_C(1369353600000),
                                   .method = "GET",
                                   .key = "test.txt",
                                   .query = "",
                                   .range = "bytes=0-9"};
    struct buffer url, headers;

    buffer_init(&url, SIGN_TEXT_MAX);
    buffer_init(&headers, SIGN_TEXT_MAX);
    sign_headers(&request, &url, &headers);
    assert_string_equal(buffer_string(&url), "https://examplebucket.s3.amazonaws.com/test.txt");
    assert_non_null(strstr(buffer_string(&headers),
                           "=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41\n"));
    sign_link(&request, 86400, &url);
    assert_non_null(strstr(buffer_string(&url),
                           "=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404"));
    buffer_release(&url);
    buffer_release(&headers);
}

static bool accept_cb(void *data, const char *path, const char *text)
{
    (void)data, (void)path, (void)text;
    return true;
}

static enum error read_repeated(const char *start, const char *middle, size_t n, const char *end)
{
    struct buffer text;
    enum error error;

    buffer_init(&text, 2 * XML_SIZE_MAX);
    buffer_append_string(&text, start);
    for (size_t i = 0; i < n; i++) {
        buffer_append_string(&text, middle);
    }
    buffer_append_string(&text, end);
    error = xml_read(buffer_view(&text), accept_cb, NULL);
    buffer_release(&text);
    return error;
}

static void test_xml__refuses_entities_and_what_is_huge(void **)
{
    assert_int_equal(read_repeated(" \n<?xml version='1.0'?><a>", "&amp;", XML_TEXT_MAX, "</a>"),
                     OK);
    assert_int_equal(read_repeated("<a>", "x", XML_TEXT_MAX + 1, "</a>"), ERROR_INVALID);
    assert_int_equal(read_repeated("<a>", "<b>12345678</b>", XML_SIZE_MAX / 15, "</a>   "),
                     ERROR_INVALID);
    assert_int_equal(read_repeated("", "<a>", 100000, ""), ERROR_INVALID);
    assert_int_equal(read_repeated("<", "a", XML_PATH_MAX + 1, "/>"), ERROR_INVALID);
    assert_int_equal(read_repeated("<!DOCTYPE a [<!ENTITY b 'c'>]><a>", "&b;", 1, "</a>"),
                     ERROR_INVALID);
    assert_int_equal(read_repeated("<!DOCTYPE a SYSTEM 'a.dtd'><a/>", "", 0, ""), ERROR_INVALID);
}

static void test_answer__only_the_code_no_such_key_means_that(void **)
{
    static const struct {
        enum s3_operation operation;
        unsigned status;
        const char *body;
        enum s3_result result;
    } cases[] = {
        {S3_GET, 404, REFUSAL("NoSuchKey"), S3_NO_KEY},
        {S3_GET, 404, "", S3_BARE_404},
        {S3_GET, 404, "<Error><Code>NoSuchKey</Code>", S3_BARE_404},
        {S3_GET, 404, "<html>NoSuchKey</html>", S3_BARE_404},
        {S3_GET, 404, REFUSAL("NoSuchBucket"), S3_BARE_404},
        {S3_GET, 503, REFUSAL("NoSuchKey"), S3_UNAVAILABLE},
        {S3_GET, 403, REFUSAL("InvalidObjectState"), S3_REFUSED},
        {S3_GET, 403, REFUSAL("RequestTimeTooSkewed"), S3_WRONG_CLOCK},
        {S3_GET, 301, "", S3_WRONG_REGION},
        {S3_GET, 429, "", S3_UNAVAILABLE},
        {S3_PUT, 400, REFUSAL("RequestTimeout"), S3_UNAVAILABLE},
        {S3_PUT, 400, REFUSAL("BadDigest"), S3_WRONG_MD5},
        {S3_PUT, 307, "", S3_REFUSED},
        {S3_DELETE, 404, REFUSAL("NoSuchKey"), S3_OK},
        {S3_DELETE, 404, REFUSAL("NoSuchBucket"), S3_BARE_404},
        {S3_ABORT, 404, REFUSAL("NoSuchUpload"), S3_OK},
        {S3_COMPLETE, 404, REFUSAL("NoSuchUpload"), S3_NO_UPLOAD},
        {S3_COMPLETE, 200, "  " REFUSAL("InternalError"), S3_UNAVAILABLE},
        {S3_COMPLETE, 200, "  ", S3_UNAVAILABLE},
        {S3_BEGIN, 200, "<InitiateMultipartUploadResult/>", S3_UNAVAILABLE},
        {S3_LIST, 200, "<html></html>", S3_UNAVAILABLE},
        {S3_LIST, 200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
         S3_UNAVAILABLE},
        {S3_PUT, 200, "", S3_UNAVAILABLE}, /* No ETag. */
        {S3_DELETE, 200, "<html></html>", S3_UNAVAILABLE},
        {S3_LIFECYCLE, 404, "", S3_OK},
        {S3_LIFECYCLE, 404, REFUSAL("NoSuchLifecycleConfiguration"), S3_OK},
        {S3_LIFECYCLE, 404, "<html></html>", S3_BARE_404},
        {S3_LIFECYCLE, 501, REFUSAL("NotImplemented"), S3_REFUSED},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (judge(cases[i].operation, cases[i].status, cases[i].body) != cases[i].result) {
            fail_msg("case %zu: %s", i, why.text);
        }
    }
    judge(S3_GET, 403, "<Error><Code>A</Code><Message>b&#10;c</Message></Error>");
    assert_string_equal(why.text, "it responded with status 403 A, with the message: b?c");
}

static void test_answer__every_key_survives_a_list_and_no_part_of_one_passes(void **)
{
    struct buffer text;

    buffer_init(&text, 1024);
    for (int byte = 1; byte < 256; byte++) {
        char key[] = {'%', (char)byte, '4', '1', '\0'};

        buffer_clear(&text);
        buffer_append_string(&text, "<ListBucketResult><Contents><Key>");
        sign_escape(&text, key);
        buffer_append_string(
            &text,
            "</Key><Size>7</Size></Contents><EncodingType>url</EncodingType></ListBucketResult>");
        assert_int_equal(judge(S3_LIST, 200, buffer_string(&text)), S3_OK);
        assert_int_equal(answer.n_entries, 1);
        assert_string_equal(answer.entries[0].key, key);
        assert_int_equal(answer.entries[0].size, 7);
        text.data[(size_t)byte % text.size] = '\0';
        assert_int_equal(judge(S3_LIST, 200, buffer_string(&text)), S3_UNAVAILABLE);
    }
    buffer_release(&text);
}

static void test_answer__has_only_the_uploads_of_the_exact_key(void **)
{
    assert_int_equal(
        judge(S3_UPLOADS, 200,
              "<ListMultipartUploadsResult><Upload><Key>p/k2</Key><UploadId>a</UploadId></Upload>"
              "<Upload><Key>p/k</Key><UploadId>b</UploadId></Upload></ListMultipartUploadsResult>"),
        S3_OK);
    assert_int_equal(answer.n_entries, 1);
    assert_string_equal(answer.entries[0].upload, "b");
}

static bool rule_counts(const char *status, const char *prefix, const char *action)
{
    char text[400];

    snprintf(text, sizeof text,
             "<LifecycleConfiguration><Rule><Status>%s</Status><Filter><Prefix>%s</Prefix></"
             "Filter>%s</Rule></LifecycleConfiguration>",
             status, prefix, action);
    assert_int_equal(judge(S3_LIFECYCLE, 200, text), S3_OK);
    return answer.is_set;
}

static bool filter_counts(const char *filter)
{
    char text[400];

    snprintf(text, sizeof text,
             "<LifecycleConfiguration><Rule><Filter>%s</Filter><Expiration><Days>9</Days>"
             "</Expiration></Rule></LifecycleConfiguration>",
             filter);
    assert_int_equal(judge(S3_LIFECYCLE, 200, text), S3_OK);
    return answer.is_set;
}

static bool googles_rule_counts(const char *action, const char *condition)
{
    char text[400];

    snprintf(text, sizeof text,
             "<LifecycleConfiguration><Rule><Action>%s</Action><Condition><Age>9</Age>%s"
             "</Condition></Rule></LifecycleConfiguration>",
             action, condition);
    assert_int_equal(judge(S3_LIFECYCLE, 200, text), S3_OK);
    return answer.is_set;
}

static void test_answer__tells_of_rules_that_take_objects_away(void **)
{
    static const char expire[] = "<Expiration><Days>9</Days></Expiration>";

    assert_true(rule_counts("Enabled", "", expire));
    assert_true(rule_counts("Enabled", "p/k/blobs",
                            "<Transition><StorageClass>GLACIER</StorageClass></Transition>"));
    assert_false(rule_counts("Enabled", "logs/", expire));
    assert_false(rule_counts("Disabled", "", expire));
    assert_false(rule_counts("Enabled", "", "<AbortIncompleteMultipartUpload/>"));
    assert_false(filter_counts("<Tag><Key>a</Key><Value>b</Value></Tag>"));
    assert_false(filter_counts("<And><Prefix>p/</Prefix><Tag><Key>a</Key></Tag></And>"));
    assert_true(filter_counts("<And><Prefix>p/</Prefix><Tag/></And>"));
    assert_true(googles_rule_counts("<Delete/>", ""));
    assert_true(googles_rule_counts(
        "<Delete/>", "<MatchesPrefix><Prefix>p/</Prefix><Prefix>q/</Prefix></MatchesPrefix>"));
    assert_false(
        googles_rule_counts("<Delete/>", "<MatchesPrefix><Prefix>q/</Prefix></MatchesPrefix>"));
    assert_false(googles_rule_counts("<Delete/>", "<IsLive>false</IsLive>"));
    assert_false(googles_rule_counts("<SetStorageClass>ARCHIVE</SetStorageClass>", ""));
}

/* Returns the secret for the bucket b at https://new, or "" if the file is refused. */
static const char *secret_in(const char *file)
{
    static const struct s3_place place = {.endpoint = "https://new", .name = "b"};
    static struct s3_keys keys;

    return s3_keys_of_lines(bytes_of_string(file), &place, &keys, &why) == OK ? keys.keys.secret
                                                                              : "";
}

static void test_keys__of_a_file_are_chosen_by_the_place(void **)
{
    assert_string_equal(secret_in("a:new https://new/\r\na:old"), "new");
    assert_string_equal(secret_in("a:new https://new/\ra:old\r"), "new");
    assert_string_equal(secret_in("a:old\na:other https://new.example\na:c https://new/c"), "old");
    assert_string_equal(secret_in("a:b https://new/b\na:new https://new"), "b");
    assert_string_equal(secret_in("a:other https://other"), "");
    assert_string_equal(secret_in("a:one\na:two"), "");
    assert_string_equal(secret_in("a:old\na:new new"), "");
}

static void test_keys__may_have_stray_spaces_but_no_quotes(void **)
{
    assert_string_equal(secret_in(" \n\n a: b \t\r\n  \n"), "b");
    assert_string_equal(secret_in("a:old \na:new \t https://new "), "new");
    assert_string_equal(secret_in(" \n"), "");
    assert_string_equal(secret_in("\"a:b\""), "");
    assert_non_null(strstr(why.text, "in quotes"));
    assert_string_equal(secret_in("{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\"}"), "");
    assert_non_null(strstr(why.text, "JSON"));
}

static void test_keys__are_whole_and_fit_into_headers(void **)
{
    struct s3_keys keys;

    assert_string_equal(secret_in("a:b:c"), "b:c");
    assert_string_equal(secret_in("a:"), "");
    assert_int_equal(strncmp(why.text, "it must hold", 12), 0);
    assert_string_equal(secret_in("a\nb:c"), "");
    assert_int_equal(
        s3_keys_of_json(BYTES_LITERAL("{\"Version\":1,\"AccessKeyId\":\"a\",\"SecretAccessKey\":"
                                      "\"b\",\"Expiration\":\"1970-01-01T00:00:01Z\"}"),
                        &keys, &why),
        OK);
    assert_int_equal(keys.end_wall_ms, 1000);
    assert_int_equal(
        s3_keys_of_json(
            BYTES_LITERAL(
                "{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\",\"Token\":\"c\\r\\nd: e\"}"),
            &keys, &why),
        ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sign__gives_the_signatures_of_amazons_examples),
        cmocka_unit_test(test_xml__refuses_entities_and_what_is_huge),
        cmocka_unit_test(test_answer__only_the_code_no_such_key_means_that),
        cmocka_unit_test(test_answer__every_key_survives_a_list_and_no_part_of_one_passes),
        cmocka_unit_test(test_answer__has_only_the_uploads_of_the_exact_key),
        cmocka_unit_test(test_answer__tells_of_rules_that_take_objects_away),
        cmocka_unit_test(test_keys__of_a_file_are_chosen_by_the_place),
        cmocka_unit_test(test_keys__may_have_stray_spaces_but_no_quotes),
        cmocka_unit_test(test_keys__are_whole_and_fit_into_headers),
    };

    return cmocka_run_group_tests(tests, NULL, release);
}
