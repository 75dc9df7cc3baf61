/* What a mirror takes of a registry and when, and receipts of other clusters. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/http/handler/envelope.h"
#include "node/remotes/images/image_platforms.h"
#include "node/remotes/mirrors/choose.h"
#include "node/remotes/mirrors/receipt.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* --- tags ------------------------------------------------------------------------------------- */

/* The tags that are chosen, with spaces between. */
static void expect_tags(const char *rules, const char *list, const char *expected)
{
    struct mirror_settings settings;
    struct reason why = {""};
    char json[512], text[512] = "";
    struct tag_choice choice;
    json_t *tags = json_loads(list, 0, NULL);

    snprintf(json, sizeof json, "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"tags\":%s}",
             rules);
    if (mirror_settings_read(bytes_of_string(json), &settings, &why) != OK) {
        fail_msg("%s: %s", json, why.text);
    }
    assert_non_null(tags);
    choose_tags(&settings, tags, &choice);
    for (size_t i = 0; i < choice.n; i++) {
        size_t used = strlen(text);

        snprintf(text + used, sizeof text - used, "%s" BYTES_FMT, i > 0 ? " " : "",
                 BYTES_ARG(choice.tags[i]));
    }
    assert_string_equal(text, expected);
    assert_false(choice.is_cut);
    json_decref(tags);
    mirror_settings_release(&settings);
}

static void test_tags__by_pattern_and_version(void **)
{
    static const char list[] =
        "[\"1.10.0\",\"1.9.1\",\"1.9.1-rc.1\",\"2.0\",\"latest\",\"no tag\",\"sha-1f2e3d\","
        "\"sha256-0000000000000000000000000000000000000000000000000000000000000000.sig\","
        "\"v1.2.3\"]";

    expect_tags("{}", list, "1.10.0 1.9.1 1.9.1-rc.1 2.0 latest sha-1f2e3d v1.2.3");
    expect_tags("{\"match\":[\"1.*\",\"latest\"]}", list, "1.10.0 1.9.1 1.9.1-rc.1 latest");
    expect_tags("{\"match\":[\"#.#.#\"]}", list, "1.10.0 1.9.1");
    expect_tags("{\"match\":[\"1.*\"],\"deny\":[\"*-rc*\"]}", list, "1.10.0 1.9.1");
    expect_tags("{\"newest\":3}", list, "2.0 1.10.0 1.9.1");
    expect_tags("{\"newest\":9,\"deny\":[\"2*\"]}", list, "1.10.0 1.9.1 v1.2.3 1.9.1-rc.1");
    expect_tags("{\"newest\":3}", "[]", "");
    expect_tags("{\"newest\":3}", "[\"1.5.0\",\"1.6.0\",\"4711\",\"4712\"]", "1.6.0 1.5.0 4712");
    expect_tags("{\"from\":\"1.9.1\"}", list, "1.10.0 1.9.1 2.0");
    expect_tags("{\"from\":\"v1.10\",\"newest\":5}", list, "2.0 1.10.0");
}

#define ZEROS "sha256-0000000000000000000000000000000000000000000000000000000000000000"

static void test_tags__of_receipts_are_all_chosen(void **)
{
    expect_tags("{\"newest\":3}", "[\"" ZEROS ".att\"]", ZEROS ".att");
    expect_tags("{}", "[\"" ZEROS ".att\",\"" ZEROS ".sig\"]", "");
    expect_tags("{}", "[\"" ZEROS ".att\",\"1.0\"]", "1.0");
}

static void test_tags__variants_and_pre_releases(void **)
{
    static const char list[] =
        "[\"16.6\",\"16.6-alpine\",\"16.6-bookworm\",\"17.2\",\"17.2-alpine\",\"17.2-bookworm\","
        "\"18.0-rc.1\",\"18.0-rc.1-alpine\",\"4815162\",\"9.6\",\"9.6-alpine\",\"alpine\"]";

    expect_tags("{\"newest\":2}", list, "17.2 16.6");
    expect_tags("{\"match\":[\"*-alpine\"],\"newest\":2}", list, "17.2-alpine 16.6-alpine");
    expect_tags("{\"match\":[\"#.#\",\"*-alpine\",\"*-rc.#\"],\"newest\":1}", list,
                "17.2 17.2-alpine 18.0-rc.1");
    expect_tags("{\"match\":[\"16.*\",\"17.*\"],\"newest\":1}", list, "17.2");
    expect_tags("{\"match\":[\"*-bookworm\"],\"from\":\"17\"}", list, "17.2-bookworm");
    expect_tags("{\"newest\":2}", "[\"v1.0.1\",\"v1.30.2-k3s1\",\"v1.31.0-k3s1\"]",
                "v1.31.0-k3s1 v1.30.2-k3s1");
}

static void test_repositories__the_namespace_of_all_patterns(void **)
{
    static const char *const rows[][3] = {
        {"a/b/**", "other/named", "a/b"}, {"a/b/*", "a/b/c/*", "a/b"}, {"a/b/*", "a/bc/*", "a"},
        {"a/b*/c", "a/b*/d", "a"},        {"a/**", "ab/**", ""},       {"*/a", "a/*", ""}};
    char namespace[REMOTE_TEXT_MAX + 1];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct mirror_settings settings = {.repositories = {{rows[i][0], rows[i][1]}, 2}};

        assert_string_equal(choose_namespace(&settings, namespace), rows[i][2]);
    }
}

static void test_repositories__what_is_left_out_is_named(void **)
{
    const struct mirror_settings settings = {.remote = BYTES_LITERAL("up"),
                                             .repositories = {{"team/**", "web/*"}, 2}};
    static const struct {
        const char *list, *words;
        size_t n;
    } cases[] = {
        {"[\"other\",\"team/a\",\"web/b\"]", "", 2},
        {"[\"team/a\"]", "web/* matches no repository", 1},
        {"[\"team/Upper\",\"team/a\",\"web/b\"]", "team/Upper is skipped", 2},
    };
    struct remote_settings remote;

    remote_settings_default(&remote);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *list = json_loads(cases[i].list, 0, NULL);
        struct reason why = {""};
        struct buffer names;
        size_t n;

        buffer_init(&names, 1024);
        assert_int_equal(choose_repositories(&settings, &remote, list, &names, &n, &why) == OK,
                         i == 0);
        assert_non_null(strstr(why.text, cases[i].words));
        assert_int_equal(n, cases[i].n);
        buffer_release(&names);
        json_decref(list);
    }
}

static void test_tags__more_than_a_mirror_can_have(void **)
{
    const struct mirror_settings settings = {.newest = 0};
    json_t *tags = json_array();
    struct tag_choice choice;

    for (unsigned i = 0; i <= MIRROR_TAGS_MAX; i++) {
        json_array_append_new(tags, json_sprintf("t%u", i));
    }
    choose_tags(&settings, tags, &choice);
    assert_int_equal(choice.n, MIRROR_TAGS_MAX);
    assert_true(choice.is_cut);
    json_decref(tags);
}

/* --- platforms -------------------------------------------------------------------------------- */

static void test_platforms__of_an_index(void **)
{
    static const struct remote_names two = {{"linux/amd64", "linux/arm/v7"}, 2};
    static const char index[] =
        "[{\"digest\":\"sha256:a\",\"platform\":{\"os\":\"linux\",\"architecture\":\"amd64\"}},"
        "{\"digest\":\"sha256:b\",\"platform\":{\"os\":\"linux\",\"architecture\":\"arm\","
        "\"variant\":\"v7\"}},"
        "{\"digest\":\"sha256:c\",\"platform\":{\"os\":\"linux\",\"architecture\":\"arm\","
        "\"variant\":\"v6\"}},"
        "{\"digest\":\"sha256:d\",\"platform\":{\"os\":\"windows\",\"architecture\":\"amd64\"}},"
        "{\"digest\":\"sha256:e\",\"platform\":{\"os\":\"unknown\",\"architecture\":\"unknown\"},"
        "\"annotations\":{\"vnd.docker.reference.digest\":\"sha256:a\"}},"
        "{\"digest\":\"sha256:f\",\"platform\":{\"os\":\"unknown\",\"architecture\":\"unknown\"},"
        "\"annotations\":{\"vnd.docker.reference.digest\":\"sha256:d\"}},"
        "{\"digest\":\"sha256:0\"}]";
    static const bool expected[] = {true, true, false, false, true, false, true};
    json_t *manifests = json_loads(index, 0, NULL);

    assert_int_equal(json_array_size(manifests), sizeof expected / sizeof expected[0]);
    for (size_t i = 0; i < json_array_size(manifests); i++) {
        assert_int_equal(platform_is_wanted(&two, manifests, i), expected[i]);
    }
    json_decref(manifests);
}

static void test_platforms__in_another_spelling(void **)
{
    static const struct remote_names one = {{"linux/arm64/v8"}, 1};
    json_t *manifests =
        json_pack("[{s:{s:s, s:s}}]", "platform", "os", "linux", "architecture", "arm64");

    assert_true(platform_is_wanted(&one, manifests, 0));
    json_decref(manifests);
}

/* --- times ------------------------------------------------------------------------------------ */

constexpr uint64_t HOUR_MS = 3600 * 1000;

static void test_syncs__come_when_they_are_due(void **)
{
    const struct mirror_settings settings = {.every_ms = 6 * HOUR_MS};
    struct mirrored record = {.repository = BYTES_LITERAL("hub/web")};
    struct mirror_state mirror = {.asked_ms = 0};
    uint64_t begin_ms = 100 * HOUR_MS;

    assert_int_equal(next_sync_ms(&settings, &mirror, &record), 0);
    record.synced_ms = begin_ms;
    assert_in_range(next_sync_ms(&settings, &mirror, &record), begin_ms + 5 * HOUR_MS,
                    begin_ms + 6 * HOUR_MS);
    record.trouble = BYTES_LITERAL("the registry is down");
    assert_in_range(next_sync_ms(&settings, &mirror, &record), begin_ms + 1,
                    begin_ms + HOUR_MS / 6);
    mirror.asked_ms = begin_ms + 1;
    assert_int_equal(next_sync_ms(&settings, &mirror, &record), 0);
}

static void test_syncs__ask_for_attachments_once_an_hour(void **)
{
    struct mirrored record = {.whole_ms = 0};
    struct mirror_state mirror = {.asked_ms = 0};

    assert_true(next_sync_is_whole(&mirror, &record, HOUR_MS));
    record.whole_ms = HOUR_MS;
    assert_false(next_sync_is_whole(&mirror, &record, 2 * HOUR_MS - 1));
    assert_true(next_sync_is_whole(&mirror, &record, 2 * HOUR_MS));
    mirror.asked_ms = HOUR_MS;
    assert_true(next_sync_is_whole(&mirror, &record, HOUR_MS + 1));
}

/* --- receipts --------------------------------------------------------------------------------- */

#define HEX "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

/* The envelope of a statement of this type, as text. */
static void write_receipt(const char *type, struct buffer *out)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    const struct signing_key key = {bytes_of(private_key, sizeof private_key),
                                    bytes_of(public_key, sizeof public_key)};
    json_t *envelope;

    signature_make_key(private_key, public_key);
    envelope = envelope_sign(json_pack("{s:[{s:s, s:{s:s}}], s:s, s:{s:s}}", "subject", "name",
                                       "prod/web", "digest", "sha256", HEX, "predicateType", type,
                                       "predicate", "id", "01ABC"),
                             &key);
    assert_non_null(envelope);
    json_write(out, envelope);
    json_decref(envelope);
}

static void test_receipt__says_what_was_signed(void **)
{
    struct digest images[2];
    struct read_receipt receipt;
    struct reason why = {""};
    char digest[DIGEST_TEXT_MAX];
    struct buffer text;

    buffer_init(&text, 8192);
    write_receipt("urn:caisson:promotion:v1", &text);
    assert_int_equal(receipt_read(buffer_view(&text), &receipt, &why), OK);
    assert_string_equal(json_member_string(receipt.promotion, "id"), "01ABC");
    assert_int_equal(strlen(receipt.key), 2 * SIGNATURE_KEY_SIZE);
    assert_int_equal(receipt_images(&receipt, images, 2), 1);
    digest_format(&images[0], digest);
    assert_string_equal(digest, "sha256:" HEX);
    json_decref(receipt.statement);
    buffer_release(&text);
}

static void test_receipt__no_byte_can_be_changed(void **)
{
    struct read_receipt receipt;
    struct buffer text;
    struct reason why;

    buffer_init(&text, 8192);
    write_receipt("urn:caisson:promotion:v1", &text);
    for (size_t i = 0; i < text.size; i++) {
        uint8_t was = text.data[i];

        text.data[i] = was == 'x' ? 'y' : 'x';
        assert_int_equal(receipt_read(buffer_view(&text), &receipt, &why), ERROR_INVALID);
        assert_null(receipt.statement);
        text.data[i] = was;
    }
    buffer_clear(&text);
    write_receipt("urn:caisson:export:v1", &text); /* Signed, but something else. */
    assert_int_equal(receipt_read(buffer_view(&text), &receipt, &why), ERROR_INVALID);
    assert_int_equal(receipt_read(BYTES_LITERAL("{}"), &receipt, &why), ERROR_INVALID);
    buffer_release(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tags__by_pattern_and_version),
        cmocka_unit_test(test_tags__of_receipts_are_all_chosen),
        cmocka_unit_test(test_tags__variants_and_pre_releases),
        cmocka_unit_test(test_repositories__the_namespace_of_all_patterns),
        cmocka_unit_test(test_repositories__what_is_left_out_is_named),
        cmocka_unit_test(test_tags__more_than_a_mirror_can_have),
        cmocka_unit_test(test_platforms__of_an_index),
        cmocka_unit_test(test_platforms__in_another_spelling),
        cmocka_unit_test(test_syncs__come_when_they_are_due),
        cmocka_unit_test(test_syncs__ask_for_attachments_once_an_hour),
        cmocka_unit_test(test_receipt__says_what_was_signed),
        cmocka_unit_test(test_receipt__no_byte_can_be_changed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
