/* The texts of gates are whole, but stay as they were while older members may store them, too. */

#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/views/view.h"
#include "store/catalog/replay.h"
#include "tests/lib/finding_fixture.h"

#define REMEDY "; add one to identities if it may sign"

/* Text of this many bytes, in words. */
static const char *words(size_t size)
{
    static char text[4096];

    for (size_t i = 0; i < size; i++) {
        text[i] = i % 8 == 7 ? ' ' : 'w';
    }
    text[size] = '\0';
    return text;
}

/* The outcome of a signature gate in an "any", for a signature with the longest refusal. */
static struct gate_outcome refuse_signature(struct catalog_fixture *fixture, struct reason *refusal)
{
    struct digest image = fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    struct evidence_refused refused = {.refusal = {.code = "IDENTITY_UNTRUSTED"}};
    struct evidence_facts facts = {.refused = &refused, .n_refused = 1};
    struct finding_record record = {text_of("shop"), {}, image, {}, &facts};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    guard(fixture, "{\"id\":\"g\",\"type\":\"any\",\"gates\":[{\"id\":\"a\",\"type\":\"signature\"}"
                   ",{\"id\":\"b\",\"type\":\"signature\"}]}");
    snprintf(refusal->text, sizeof refusal->text, "%.460s" REMEDY, words(460));
    refused.refusal.why = *refusal;
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "signature", &image, &refused.evidence),
                     OK);
    record.trust = evidence_trust(fixture);
    record.evidence = refused.evidence;
    command_evidence_record(&command, &id, text_of("caisson"), &record);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    return evidence_ask(fixture, "g");
}

static void test_reasons__keep_the_remedy_of_a_refused_signature(void **state)
{
    struct promotion promotion = {.state = PROMOTION_OPEN};
    struct evaluation evaluation = {.n_gates = 1};
    struct reason refusal;
    json_t *summary;

    evaluation.gates[0] = refuse_signature(*state, &refusal);
    evaluation.code = evaluation.gates[0].code;
    assert_true(bytes_ends_with(text_of(evaluation.gates[0].text), text_of(refusal.text)));
    summary = view_summary(&promotion, &evaluation);
    assert_non_null(strstr(json_string_value(summary), refusal.text));
    assert_non_null(strstr(json_string_value(summary), evaluation.gates[0].next));
    json_decref(summary);
}

static void test_reasons__are_cut_as_older_members_cut_them(void **)
{
    struct catalog_fixture fixture;
    struct gate_outcome outcome;
    struct reason refusal;
    const char *quoted;

    shop_open_at(&fixture, LEVEL_7 - 1);
    outcome = refuse_signature(&fixture, &refusal);
    quoted = strstr(outcome.text, "does not count: ");
    assert_non_null(quoted);
    assert_string_equal(quoted + strlen("does not count: "), words(140));
    fixture_release(&fixture);
}

/* Longer than the comments of people, which the record keeps in the same place. */
static void expect_long_reason(struct catalog_fixture *fixture, const char *end)
{
    struct promotion promotion;
    json_t *text;
    char gate[4096];

    snprintf(gate, sizeof gate,
             "{\"id\":\"g\",\"type\":\"annotations\",\"require\":{\"a\":\"%.3000s\"}}",
             words(3000));
    guard(fixture, gate);
    (void)fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_GATE);
    promotion = shop_load(fixture, "A");
    assert_in_range(promotion.text.size, PROMOTION_REFUSAL_MAX - 16, PROMOTION_REFUSAL_MAX);
    text = view_stored_text(&promotion);
    assert_true(bytes_ends_with(json_bytes(text), text_of(end)));
    json_decref(text);
    promotion_destroy(&promotion);
}

static void test_reasons__a_long_one_is_stored_and_its_cut_is_marked(void **state)
{
    struct catalog_fixture old;

    expect_long_reason(*state, "...");
    shop_open_at(&old, LEVEL_11);
    expect_long_reason(&old, " wwwwwww ...");
    fixture_release(&old);
}

static void test_letters__a_cut_leaves_characters_whole(void **)
{
    char full[] = "ab\xc3\xa4\xc3\xa4z", fits[8] = "ab cd";

    letters_mark_cut(full, sizeof full);
    assert_string_equal(full, "ab\xc3\xa4...");
    memcpy(full, "a\xc3\xa4\xc3\xa4yz", sizeof full);
    letters_mark_cut(full, sizeof full);
    assert_string_equal(full, "a\xc3\xa4...");
    letters_mark_cut(fits, sizeof fits);
    assert_string_equal(fits, "ab cd");
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_reasons__keep_the_remedy_of_a_refused_signature),
        cmocka_unit_test(test_reasons__are_cut_as_older_members_cut_them),
        SHOP_TEST(test_reasons__a_long_one_is_stored_and_its_cut_is_marked),
        cmocka_unit_test(test_letters__a_cut_leaves_characters_whole),
    };

    return cmocka_run_group_tests_name("promotion/reasons", tests, NULL, NULL);
}
