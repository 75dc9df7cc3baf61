/* Messages: what gates store, and the sentences that are written from it. */

#include "base/json.h"
#include "promotion/views/view.h"
#include "promotion/wording/message.h"
#include "promotion/wording/migrations/former_wordings.h"
#include "promotion/wording/sentence.h"
#include "promotion/wording/template.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/seeds.h"

#include <stdlib.h>

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define PUSH(...)       (void)query_push(fixture, (struct query_manifest){__VA_ARGS__})

static const char *shown(const char *written)
{
    static char text[SENTENCE_SIZE];

    return sentence_write(bytes_of_string(written), text, sizeof text);
}

static const char *sentence_of(struct message message)
{
    char written[MESSAGE_SIZE];

    message_write(written, sizeof written, message);
    return shown(written);
}

static void test_sentence__formats_each_kind_of_value(void **)
{
    const struct digest digest = digest_of_text("web");

    assert_string_equal(sentence_of(MESSAGE(SAY_CHECKS_PASSED, 1)), "1 check passed");
    assert_string_equal(sentence_of(MESSAGE(SAY_CHECKS_PASSED, 2)), "2 checks passed");
    assert_string_equal(sentence_of(MESSAGE(SAY_OLDEST, 90'000)), "the oldest image is 1m30s old");
    assert_string_equal(sentence_of(MESSAGE(SAY_IMAGE, "dev/web", "")), "dev/web");
    assert_string_equal(
        sentence_of(MESSAGE(SAY_PLATFORM, MESSAGE(SAY_IMAGE, "dev/web", "1.0"), "linux/arm64")),
        "dev/web 1.0 (linux/arm64)");
    query_expect_named(sentence_of(MESSAGE(SAY_WINDOW_OPENS, 86'400'000)), "1970-01-02T00:00:00");
    query_expect_named(sentence_of(MESSAGE(SAY_SIZES, 2048, 1024)), "2.0 KiB");
    query_expect_digest(sentence_of(MESSAGE(SAY_SOURCE_WITHDRAWN, "dev/web", &digest)), &digest);
    assert_string_equal(sentence_of(MESSAGE(SAY_NOTHING)), "");
}

static void test_sentence__quotes_what_users_wrote_unchanged(void **)
{
    static const char *const reasons[] = {"nobody signed it", "{1} and {2:time}", "100%s",
                                          "\x1eSAY_ANSWERED",
                                          "\x1f"
                                          "3:abc"};
    char expected[100];

    for (size_t i = 0; i < COUNT(reasons); i++) {
        snprintf(expected, sizeof expected, "frozen by ann: %s", reasons[i]);
        assert_string_equal(sentence_of(MESSAGE(SAY_FROZEN, "ann", reasons[i])), expected);
    }
}

static void test_sentence__of_an_unknown_code_has_its_values(void **)
{
    json_t *gate = json_pack("{s:[[s, s, i]]}", "detail", "SAY_FROM_A_LATER_RELEASE", "dev/web", 3);

    sentence_restore_gate(gate);
    assert_string_equal(json_member_string(gate, "detail"), "SAY_FROM_A_LATER_RELEASE dev/web 3");
    json_decref(gate);
}

/* A template with a wrong placeholder would stop the node that first needs it. */
static void test_table__has_a_whole_sentence_for_each_code(void **)
{
    for (enum message_code code = SAY_NOTHING + 1; code < MESSAGE_CODES_N; code++) {
        const char *sentence = sentence_of(MESSAGE(code, 1, 2, 3, 4, 5, 6));

        assert_true(sentence[0] != '\0' && strpbrk(sentence, "{}") == NULL);
        assert_false(bytes_ends_with(text_of(sentence), text_of("...")));
        assert_null(strchr(template_sentences.find(&template_sentences, code), '\x1e'));
    }
}

/* Members of 0.11 must get the same bytes. Never change this digest. */
static void test_former_wordings__are_frozen(void **)
{
    char text[DIGEST_TEXT_MAX];
    struct digest digest;
    struct buffer all;

    buffer_init(&all, 1 << 20);
    for (const struct former_wording *row = former_wordings; row->code != SAY_NOTHING; row++) {
        buffer_print(&all, "%u %d %s\n", row->below, row->is_for_first_promotions, row->template);
    }
    digest_of(DIGEST_SHA256, buffer_view(&all), &digest);
    digest_format(&digest, text);
    assert_string_equal(text,
                        "sha256:b119e86f0d19b0d68307176eec559280f30bf208a22284947a23c97bc3895f55");
    buffer_release(&all);
}

/* --- random messages -------------------------------------------------------------------------- */

static void write_random(unsigned *seed, unsigned depth, char *out, size_t size)
{
    static const char *const pieces[] = {"a",
                                         "\x1e",
                                         "\x1d",
                                         "\x1f"
                                         "9:",
                                         ":",
                                         "{1}",
                                         "é",
                                         "; "};

    out[0] = '\0';
    for (int n = 1 + rand_r(seed) % 2; n > 0; n--) {
        char inner[MESSAGE_SIZE] = "", text[80] = "";

        for (int k = rand_r(seed) % 6; k > 0; k--) {
            snprintf(text + strlen(text), sizeof text - strlen(text), "%s",
                     pieces[(size_t)rand_r(seed) % COUNT(pieces)]);
        }
        if (depth > 0) {
            write_random(seed, depth - 1, inner, sizeof inner);
        }
        message_append(out, size,
                       MESSAGE((enum message_code)(1 + rand_r(seed) % (MESSAGE_CODES_N - 1)), text,
                               message_quote(inner), (unsigned)rand_r(seed), "d", 5, text));
    }
}

static void test_random__a_stored_message_has_the_same_sentence(void **)
{
    for (unsigned i = 0; i < SEEDS_OF(600); i++) {
        char written[MESSAGE_SIZE];
        unsigned seed = i;
        json_t *gate;

        write_random(&seed, i % 3, written, sizeof written);
        gate = json_pack("{s:o}", "detail", message_to_json(text_of(written)));
        sentence_restore_gate(gate);
        assert_string_equal(json_member_string(gate, "detail"), shown(written));
        json_decref(gate);
    }
}

static void test_random__a_message_can_be_cut_anywhere(void **)
{
    for (unsigned i = 0; i < SEEDS_OF(300); i++) {
        char written[MESSAGE_SIZE];
        unsigned seed = i;

        write_random(&seed, 2, written, sizeof written);
        for (size_t size = strlen(written); size > 0; size--) {
            json_t *sentence = sentence_json(bytes_of(written, size));

            assert_true(json_is_string(sentence));
            json_decref(sentence);
        }
    }
}

/* --- in the state ----------------------------------------------------------------------------- */

#define SMALL "'type':'shape','maxLayers':1"

static const struct query three = {
    .images = {"dev/shop/api:2.1", "dev/shop/cart:3.0", "dev/shop/web:1.4+1.4.2+stable"}};

static void test_result__names_each_image_that_fails(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct gate_outcome outcome;

    PUSH("api", "dev/shop/api", "2.1", .layers = "abc");
    PUSH("cart", "dev/shop/cart", "3.0", .layers = "a");
    PUSH("web", .tag = "1.4", .layers = "ab");
    query_guard(fixture, SMALL);
    outcome = query_decide(fixture, three);
    query_expect_code("two of three", outcome, "TOO_MANY_LAYERS");
    query_expect_named(outcome.text, "dev/shop/api 2.1 has 3 layers");
    query_expect_named(outcome.text, "dev/shop/web 1.4.2 has 2 layers");
    assert_null(strstr(outcome.text, "cart"));
    /* Those who may see only one of the images must not read this text. */
    assert_int_equal(outcome.item_number, 0);
}

/* Returns the stored results of the gates of a commit. The caller frees them. */
static char *commit_web(struct catalog_fixture *fixture, json_t **view)
{
    struct promotion promotion;
    struct catalog_txn txn;
    char *stored;

    PUSH("web", .tag = "1.0", .layers = "a");
    query_guard(fixture, SMALL);
    assert_int_equal(shop_create(fixture, "A", "prod", QUERY_WEB, "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    promotion = shop_load(fixture, "A");
    stored = bytes_to_string(promotion.gates);
    catalog_read(fixture->catalog, &txn);
    *view = view_promotion(&txn, &promotion, NULL);
    view_reword_former_gates(&txn, &promotion, *view);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return stored;
}

static void test_commit__stores_codes_and_shows_sentences(void **)
{
    for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
        struct catalog_fixture fixture;
        const json_t *gates;
        json_t *view;
        char *stored;

        shop_open_at(&fixture, level);
        stored = commit_web(&fixture, &view);
        query_expect_named(stored, level == LEVEL_12
                                       ? "\"detail\":[[\"SAY_SHAPES\",1]]"
                                       : "\"detail\":\"1 image is of the shape that is wanted\"");
        gates = json_object_get(view, "gates");
        assert_string_equal(
            json_member_string(json_array_get(gates, json_array_size(gates) - 1), "detail"),
            "1 image is of the required shape");
        json_decref(view);
        free(stored);
        fixture_release(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sentence__formats_each_kind_of_value),
        cmocka_unit_test(test_sentence__quotes_what_users_wrote_unchanged),
        cmocka_unit_test(test_sentence__of_an_unknown_code_has_its_values),
        cmocka_unit_test(test_table__has_a_whole_sentence_for_each_code),
        cmocka_unit_test(test_former_wordings__are_frozen),
        cmocka_unit_test(test_random__a_stored_message_has_the_same_sentence),
        cmocka_unit_test(test_random__a_message_can_be_cut_anywhere),
        SHOP_TEST(test_result__names_each_image_that_fails),
        cmocka_unit_test(test_commit__stores_codes_and_shows_sentences),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
