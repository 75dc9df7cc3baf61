#include "base/base64.h"
#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/capped.h"
#include "base/crc32c.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "tests/lib/test.h"

static void test_buffer__append_over_the_limit_is_remembered(void **)
{
    struct buffer buffer;

    buffer_init(&buffer, 8);
    buffer_append_string(&buffer, "12345678");
    assert_int_equal(buffer_status(&buffer), OK);
    buffer_append_byte(&buffer, '9');
    assert_int_equal(buffer_status(&buffer), ERROR_TOO_LARGE);
    assert_string_equal(buffer_string(&buffer), "12345678");
    buffer_clear(&buffer);
    buffer_print(&buffer, "%d-%s", 12, "ab");
    assert_string_equal(buffer_string(&buffer), "12-ab");
    buffer_release(&buffer);
}

static void test_bytes_to_uint__refuses_signs_and_overflow(void **)
{
    uint64_t value;

    assert_int_equal(bytes_to_uint(BYTES_LITERAL("18446744073709551615"), &value), OK);
    assert_true(value == UINT64_MAX);
    assert_int_equal(bytes_to_uint(BYTES_LITERAL("18446744073709551616"), &value), ERROR_RANGE);
    assert_int_equal(bytes_to_uint(BYTES_LITERAL("+5"), &value), ERROR_INVALID);
    assert_int_equal(bytes_to_uint(BYTES_LITERAL(""), &value), ERROR_INVALID);
}

/* Long ones are summed in three runs at once: the same as byte by byte. */
static void test_crc32c__of_long_bytes_is_that_of_their_bytes(void **)
{
    static uint8_t data[20000];
    size_t i, offset, size;

    for (i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)(i * i * 31 + i / 7);
    }
    for (offset = 0; offset < 9; offset++) {
        for (size = 1; size < sizeof data - offset; size += size < 300 ? 1 : 1229) {
            uint32_t crc = 0;

            for (i = 0; i < size; i++) {
                crc = crc32c_extend(crc, bytes_of(data + offset + i, 1));
            }
            assert_int_equal(crc32c(bytes_of(data + offset, size)), crc);
        }
    }
}

static void test_crc32c__known_answer_and_extend(void **)
{
    assert_int_equal(crc32c(BYTES_LITERAL("123456789")), 0xe3069283);
    assert_int_equal(crc32c_extend(crc32c(BYTES_LITERAL("1234")), BYTES_LITERAL("56789")),
                     0xe3069283);
}

static void test_digest__parse_is_exact(void **)
{
    static const char *const bad[] = {
        "",
        "sha256:",
        "sha256",
        ":ab",
        "sha256:E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855",
        "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b85",
        "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b8555",
        "SHA256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"};
    struct digest digest, parsed;
    char text[DIGEST_TEXT_MAX];

    digest_of(DIGEST_SHA256, BYTES_LITERAL(""), &digest);
    digest_format(&digest, text);
    assert_string_equal(text,
                        "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    assert_int_equal(digest_parse(bytes_of_string(text), &parsed), OK);
    assert_true(digest_equal(&digest, &parsed));
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(digest_parse(bytes_of_string(bad[i]), &parsed), ERROR_INVALID);
    }
    assert_int_equal(digest_parse(BYTES_LITERAL("blake3:abcd"), &parsed), ERROR_UNSUPPORTED);
    digest_of(DIGEST_SHA512, BYTES_LITERAL("x"), &digest);
    digest_format(&digest, text);
    assert_int_equal(digest_parse(bytes_of_string(text), &parsed), OK);
    assert_true(digest_equal(&digest, &parsed));
}

static void test_hex__has_one_text_for_a_value(void **)
{
    static const struct bytes wrong[] = {BYTES_LITERAL("00ff1"), BYTES_LITERAL("00ff1g"),
                                         BYTES_LITERAL("00FF1a"), BYTES_LITERAL("00ff1a1b")};
    uint8_t bytes[3];
    uint64_t number;
    char text[7];

    assert_true(hex_parse(BYTES_LITERAL("00ff1a"), bytes, sizeof bytes));
    assert_memory_equal(bytes, "\0\xff\x1a", 3);
    hex_format(bytes_of(bytes, sizeof bytes), text);
    assert_string_equal(text, "00ff1a");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(hex_parse(wrong[i], bytes, sizeof bytes));
    }
    assert_true(hex_parse_u64(BYTES_LITERAL("0123456789abcdef"), &number));
    assert_true(number == 0x0123456789abcdef);
    assert_false(hex_parse_u64(BYTES_LITERAL("123456789abcdef"), &number));
}

static void test_capped_add__never_wraps_around(void **)
{
    assert_int_equal(capped_add(2, 3), 5);
    assert_int_equal(capped_add(UINT64_MAX - 2, 1), UINT64_MAX - 1);
    assert_int_equal(capped_add(capped_add(INT64_MAX, INT64_MAX), 3), UINT64_MAX);
}

static void test_pack__round_trip(void **)
{
    struct buffer out;
    struct unpacker in;
    struct digest digest, back;

    buffer_init(&out, 4096);
    digest_of(DIGEST_SHA256, BYTES_LITERAL("a"), &digest);
    pack_array(&out, 7);
    pack_uint(&out, 1u << 20);
    pack_bool(&out, true);
    pack_text(&out, "hello");
    pack_bin(&out, BYTES_LITERAL("\0\1"));
    pack_digest(&out, &digest);
    pack_nil(&out);
    pack_array(&out, 2);
    pack_text(&out, "k");
    pack_uint(&out, 1);
    assert_int_equal(buffer_status(&out), OK);
    unpack_start(&in, buffer_view(&out));
    unpack_array_of(&in, 7);
    assert_int_equal(unpack_uint(&in), 1u << 20);
    assert_true(unpack_bool(&in));
    assert_true(bytes_equal_string(unpack_string(&in, 5), "hello"));
    assert_int_equal(unpack_bin(&in, 2).size, 2);
    unpack_digest(&in, &back);
    assert_true(digest_equal(&digest, &back));
    assert_true(unpack_nil(&in));
    unpack_skip(&in);
    assert_int_equal(unpack_end(&in), OK);
    buffer_release(&out);
}

static void test_unpack_uint8__refuses_a_larger_number(void **)
{
    struct unpacker in;

    unpack_start(&in, BYTES_LITERAL("\xcc\xff\xcd\x01\x01")); /* 255 and 257. */
    assert_int_equal(unpack_uint8(&in), 255);
    assert_int_equal(unpack_status(&in), OK);
    assert_int_equal(unpack_uint8(&in), 0);
    assert_int_equal(unpack_status(&in), ERROR_INVALID);
}

static void test_unpack__hostile_counts_are_refused(void **)
{
    static const struct bytes hostile[] = {
        BYTES_LITERAL("\xdd\xff\xff\xff\xff"), BYTES_LITERAL("\x81\x01\x01"),
        BYTES_LITERAL("\xc6\xff\xff\xff\xff"), BYTES_LITERAL("\xdb\x00\x00"),
        BYTES_LITERAL("\xcb\0\0\0\0\0\0\0\0"), BYTES_LITERAL("")};
    uint8_t deep[64];
    struct unpacker in;

    for (size_t i = 0; i < sizeof hostile / sizeof hostile[0]; i++) {
        unpack_start(&in, hostile[i]);
        unpack_skip(&in);
        assert_int_equal(unpack_end(&in), ERROR_INVALID);
        assert_int_equal(unpack_array(&in), 0);
    }
    memset(deep, 0x91, sizeof deep);
    unpack_start(&in, bytes_of(deep, sizeof deep));
    unpack_skip(&in);
    assert_int_equal(unpack_status(&in), ERROR_INVALID);
}

static void test_json__limits_and_escapes(void **)
{
    struct reason why;
    struct buffer out;
    char deep[101];
    json_t *value;

    memset(deep, '[', 100);
    deep[100] = '\0';
    assert_int_equal(json_parse(bytes_of_string(deep), 1000, &value, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "deeper"));
    assert_int_equal(json_parse(BYTES_LITERAL("{\"a\":1,\"a\":2}"), 1000, &value, &why),
                     ERROR_INVALID);
    assert_int_equal(json_parse(BYTES_LITERAL("{} x"), 1000, &value, &why), ERROR_INVALID);
    assert_int_equal(json_parse(BYTES_LITERAL("{}"), 1, &value, &why), ERROR_TOO_LARGE);
    assert_int_equal(json_parse(BYTES_LITERAL("\xff\xfe{\0}\0"), 1000, &value, &why),
                     ERROR_INVALID);
    assert_non_null(strstr(why.text, "UTF-16"));
    assert_int_equal(json_parse(BYTES_LITERAL("{\"b\":[1,2],\"a\":\"x\"}"), 1000, &value, &why),
                     OK);
    buffer_init(&out, 1000);
    json_write(&out, value);
    assert_string_equal(buffer_string(&out), "{\"a\":\"x\",\"b\":[1,2]}");
    json_decref(value);
    buffer_clear(&out);
    json_escape(&out, BYTES_LITERAL("a\"\\\n\x1b\xff\xc3\xa9"));
    assert_string_equal(buffer_string(&out), "\"a\\\"\\\\\\u000a\\u001b\\ufffd\xc3\xa9\"");
    buffer_release(&out);
}

/* What is written of a document that another tool wrote; NULL: it is refused. */
static void expect_foreign(struct bytes text, const char *wanted)
{
    struct reason why = {""};
    struct buffer out;
    json_t *value;
    enum error error = json_parse_foreign(text, 1000, 10, &value, &why);

    assert_int_equal(error == OK, wanted != NULL);
    if (error == OK) {
        buffer_init(&out, 1000);
        json_write(&out, value);
        assert_string_equal(buffer_string(&out), wanted);
        buffer_release(&out);
        json_decref(value);
    }
}

static void test_json__all_that_the_rfc_allows_is_taken(void **)
{
    expect_foreign(BYTES_LITERAL("[\"a\\u0000b\\\\u0000\"]"), "[\"a\xef\xbf\xbd"
                                                              "b\\\\u0000\"]");
    expect_foreign(BYTES_LITERAL("[\"\\ud83d\\ude00 \\ud83d \\ude00\"]"),
                   "[\"\xf0\x9f\x98\x80 \xef\xbf\xbd \xef\xbf\xbd\"]");
    expect_foreign(BYTES_LITERAL("[9223372036854775807,-1,1.5e3,\"12345678901234567890123\"]"),
                   "[9223372036854775807,-1,1500.0,\"12345678901234567890123\"]");
    expect_foreign(BYTES_LITERAL("[20000000000000000000000]"), "[2e22]");
    expect_foreign(BYTES_LITERAL("[-9223372036854775808,-9223372036854775809]"),
                   "[-9223372036854775808,-9.2233720368547758e18]");
    expect_foreign(BYTES_LITERAL("[1e999, -1.5E+400 ,1e-999]"), "[1e308,-1e308,0.0]");
    expect_foreign(BYTES_LITERAL("[1.e999]"), NULL);
    expect_foreign(BYTES_LITERAL("[01e999]"), NULL);
    expect_foreign(BYTES_LITERAL("[012345678901234567890]"), NULL);
    expect_foreign(BYTES_LITERAL("\xef\xbb\xbf{}"), "{}");
    expect_foreign(BYTES_LITERAL("\xef\xbb\xbf"), NULL);
    expect_foreign(BYTES_LITERAL("[\"\\ud83d"), NULL);
    expect_foreign(BYTES_LITERAL("[\"\\"), NULL);
    expect_foreign(BYTES_LITERAL("[1,2,3,4,5,6,7,8,9,10,11,12]"), NULL);
}

static void test_sha256__of_parts_is_that_of_the_whole(void **)
{
    static const char text[] =
        "parts of any size, empty ones among them, are hashed as if they were one; "
        "this is longer than one block of the algorithm, and than two of them.";
    struct digest whole;
    uint8_t found[SHA256_SIZE];
    size_t i;

    digest_of(DIGEST_SHA256, BYTES_LITERAL(text), &whole);
    for (i = 0; i < sizeof text; i++) {
        struct bytes parts[] = {bytes_of(text, i), BYTES_NONE,
                                bytes_of(text + i, sizeof text - 1 - i)};

        sha256_of(parts, 3, found);
        assert_memory_equal(found, whole.raw, sizeof found);
    }
    digest_of(DIGEST_SHA256, BYTES_NONE, &whole);
    sha256_of(NULL, 0, found);
    assert_memory_equal(found, whole.raw, sizeof found);
}

static void test_base64__is_strict(void **)
{
    static const char *const bad[] = {
        "A", "AA", "AA=", "AB==", "A A=", "AA==\n", "_w==", "AAA=A", "===="};
    struct buffer out;

    buffer_init(&out, 4);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        buffer_clear(&out);
        assert_int_equal(base64_decode(bytes_of_string(bad[i]), BASE64_STANDARD, &out),
                         ERROR_INVALID);
    }
    buffer_clear(&out);
    assert_int_equal(base64_decode(BYTES_LITERAL("/w=="), BASE64_STANDARD, &out), OK);
    assert_int_equal(base64_decode(BYTES_LITERAL("_w"), BASE64_URL, &out), OK);
    assert_int_equal(base64_decode(BYTES_LITERAL("-/AA"), BASE64_EITHER, &out), ERROR_INVALID);
    assert_int_equal(base64_decode(BYTES_LITERAL("AAAAAAAA"), BASE64_EITHER, &out),
                     ERROR_TOO_LARGE);
    buffer_release(&out);
}

static void test_base64__each_encoding_is_what_its_strict_form_reads(void **)
{
    const uint8_t data[] = {0xfb, 0xff, 0xbf, 0xfb, 0xef, 0xff, 0}; /* It needs digits 62 and 63. */

    for (size_t size = 0; size <= sizeof data; size++) {
        for (enum base64_form form = BASE64_STANDARD; form <= BASE64_URL; form++) {
            struct buffer text, decoded;

            buffer_init(&text, 16);
            buffer_init(&decoded, 16);
            (form == BASE64_URL ? base64_encode_url : base64_encode)(bytes_of(data, size), &text);
            assert_int_equal(base64_decode(buffer_view(&text), form, &decoded), OK);
            assert_true(bytes_equal(buffer_view(&decoded), bytes_of(data, size)));
            buffer_release(&text);
            buffer_release(&decoded);
        }
    }
}

static void test_base64__of_a_login_is_read_loosely(void **)
{
    static const char *const good[] = {"QTpi", "QTpiYw==", "QTpiYw", "QTpiYw=", "QTpiYx=====", ""};
    static const char *const bad[] = {"QTpiY", "QTpi Yw==", "QTpi\n", "QT=pi", "-_pi", "_w=="};
    struct buffer out;

    buffer_init(&out, 4);
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        buffer_clear(&out);
        assert_int_equal(base64_decode(bytes_of_string(good[i]), BASE64_LOOSE, &out), OK);
        assert_memory_equal(buffer_string(&out), "A:bc", out.size);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        buffer_clear(&out);
        assert_int_equal(base64_decode(bytes_of_string(bad[i]), BASE64_LOOSE, &out), ERROR_INVALID);
    }
    buffer_release(&out);
}

static void test_buffer_reserve__leaves_an_empty_string(void **)
{
    struct buffer buffer;

    buffer_init(&buffer, 1000);
    buffer_reserve(&buffer, 500);
    memset(buffer.data + 1, 'x', 499);
    assert_string_equal(buffer_string(&buffer), "");
    buffer_release(&buffer);
}

static void test_buffer_set_size__keeps_the_content_a_string(void **)
{
    struct buffer buffer;

    buffer_init(&buffer, 6);
    buffer_set_size(&buffer, 0); /* It has no memory yet. */
    assert_string_equal(buffer_string(&buffer), "");
    buffer_reserve(&buffer, 6);
    memcpy(buffer.data, "abcdefg", 7);
    buffer_set_size(&buffer, 6);
    assert_string_equal(buffer_string(&buffer), "abcdef");
    buffer_set_size(&buffer, 2);
    assert_string_equal(buffer_string(&buffer), "ab");
    buffer_append_string(&buffer, "x");
    assert_true(bytes_equal_string(buffer_view(&buffer), "abx"));
    buffer_release(&buffer);
}

static void test_bytes_trim__takes_blanks_off_both_ends_only(void **)
{
    assert_true(bytes_equal_string(bytes_trim(BYTES_LITERAL("\t a b\r \t")), "a b\r"));
    assert_int_equal(bytes_trim(BYTES_LITERAL(" \t ")).size, 0);
    assert_int_equal(bytes_trim(BYTES_NONE).size, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_buffer_reserve__leaves_an_empty_string),
        cmocka_unit_test(test_buffer_set_size__keeps_the_content_a_string),
        cmocka_unit_test(test_buffer__append_over_the_limit_is_remembered),
        cmocka_unit_test(test_bytes_trim__takes_blanks_off_both_ends_only),
        cmocka_unit_test(test_bytes_to_uint__refuses_signs_and_overflow),
        cmocka_unit_test(test_crc32c__known_answer_and_extend),
        cmocka_unit_test(test_crc32c__of_long_bytes_is_that_of_their_bytes),
        cmocka_unit_test(test_digest__parse_is_exact),
        cmocka_unit_test(test_sha256__of_parts_is_that_of_the_whole),
        cmocka_unit_test(test_hex__has_one_text_for_a_value),
        cmocka_unit_test(test_base64__is_strict),
        cmocka_unit_test(test_base64__each_encoding_is_what_its_strict_form_reads),
        cmocka_unit_test(test_base64__of_a_login_is_read_loosely),
        cmocka_unit_test(test_capped_add__never_wraps_around),
        cmocka_unit_test(test_pack__round_trip),
        cmocka_unit_test(test_unpack_uint8__refuses_a_larger_number),
        cmocka_unit_test(test_unpack__hostile_counts_are_refused),
        cmocka_unit_test(test_json__limits_and_escapes),
        cmocka_unit_test(test_json__all_that_the_rfc_allows_is_taken),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
