/* Which webhooks the leader has to call, and which of their answers count. */

#include "promotion/evaluation/webhook.h"
#include "promotion/gates/webhook.h"
#include "store/catalog/replay.h"
#include "tests/lib/audit_fixture.h"
#include "tests/lib/registry_scan_fixture.h"

constexpr uint64_t MINUTE_MS = 60 * 1000;

/* The secret of each webhook has the name of its gate. */
#define HOOK(id, more)                                                                             \
    "{\"id\":\"" id "\",\"type\":\"webhook\",\"url\":\"https://gates.example/\",\"secret\":\"" id  \
    "\"" more "}"
#define PASSES         "{\"id\":\"s\",\"type\":\"size\",\"maxImage\":\"1GB\"}"
#define WAITS          "{\"id\":\"t\",\"type\":\"soak\",\"min\":\"1h\"}"
#define ANY(id, parts) "{\"id\":\"" id "\",\"type\":\"any\",\"gates\":[" parts "]}"
#define NESTED         PASSES "," HOOK("a", "") "," ANY("e", WAITS "," HOOK("b", ""))

/* Promotion A waits at these gates. */
static struct digest request(struct catalog_fixture *fixture, const char *gates)
{
    struct digest image = runnable_image(fixture, "dev/shop/web", "web", "1.0");

    guard(fixture, gates);
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    return image;
}

static struct digest plan_of(struct catalog_fixture *fixture)
{
    struct promotion promotion = shop_load(fixture, "A");
    struct digest plan = promotion.plan_hash;

    promotion_destroy(&promotion);
    return plan;
}

static enum error answer_about(struct catalog_fixture *fixture, const char *gate,
                               struct digest plan, enum webhook_answer_state state,
                               struct bytes text)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_webhook_answer(&command, &id, text_of("caisson"), shop_id("A", memory), text_of(gate),
                           &plan, state, text);
    return fixture_apply(fixture, &command);
}

static enum error answer(struct catalog_fixture *fixture, const char *gate,
                         enum webhook_answer_state state)
{
    return answer_about(fixture, gate, plan_of(fixture), state, text_of("text"));
}

struct calls {
    char gates[8]; /* Their ids, which have one letter each. */
    size_t n, max;
    char id[WEBHOOK_ID_SIZE + 1]; /* The id of the request to the gate "a". */
};

static bool note_call(void *data, const struct gate *gate, const struct webhook_settings *settings)
{
    struct calls *calls = data;

    assert_string_equal(settings->secret, gate->id);
    calls->gates[calls->n++] = gate->id[0];
    return calls->n < calls->max;
}

static struct calls some_calls(struct catalog_fixture *fixture, size_t max)
{
    struct promotion promotion = shop_load(fixture, "A");
    struct calls calls = {.max = max};
    struct pipeline *pipeline;
    struct catalog_txn txn;
    bool is_wanted;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, promotion.pipeline, &pipeline, NULL), OK);
    is_wanted = webhook_wanted(&txn, pipeline_stage(pipeline, promotion.to), &promotion,
                               fixture->time_ms, note_call, &calls);
    webhook_id(&txn, &promotion, "a", calls.id);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    assert_int_equal(is_wanted, calls.n > 0);
    return calls;
}

static void assert_calls(struct catalog_fixture *fixture, const char *gates)
{
    struct calls calls = some_calls(fixture, SIZE_MAX);

    assert_string_equal(calls.gates, gates);
}

static void test_webhook__each_gate_and_part_gets_its_own_call(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)request(fixture, NESTED);
    assert_calls(fixture, "ab");
    assert_int_equal(some_calls(fixture, 1).n, 1);
    assert_int_equal(answer(fixture, "s", WEBHOOK_APPROVED), ERROR_NOT_FOUND);
    assert_int_equal(answer(fixture, "e", WEBHOOK_APPROVED), ERROR_NOT_FOUND);
    assert_int_equal(answer(fixture, "b", WEBHOOK_APPROVED), OK);
    assert_calls(fixture, "a");
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_GATE);
    assert_int_equal(answer(fixture, "a", WEBHOOK_APPROVED), OK);
    assert_calls(fixture, "");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

static void test_webhook__a_gate_that_does_not_apply_is_not_called(void **state)
{
    (void)request(*state, HOOK("a", ",\"appliesTo\":[\"chart\"]") "," HOOK("b", ""));
    assert_calls(*state, "b");
}

static void test_webhook__an_answer_counts_until_its_time_is_over(void **)
{
    static const struct {
        const char *name;
        enum webhook_answer_state first;
        unsigned minutes;
        const char *calls;
        enum error approval; /* The result of an approval that comes next. */
        const char *code;    /* Why the commit is refused after that. */
    } rows[] = {
        {"a rejection stands", WEBHOOK_REJECTED, 29, "", ERROR_CONFLICT, "WEBHOOK_REJECTED"},
        {"a rejection expires", WEBHOOK_REJECTED, 30, "a", OK, ""},
        {"an approval stands", WEBHOOK_APPROVED, 29, "", ERROR_CONFLICT, ""},
        {"an approval expires", WEBHOOK_APPROVED, 30, "a", OK, ""},
        {"a callback in time", WEBHOOK_ASKED, 9, "", OK, ""},
        {"a late callback", WEBHOOK_ASKED, 10, "", ERROR_CONFLICT, "WEBHOOK_SILENT"},
        {"the pause after a failure", WEBHOOK_FAILED, 0, "", OK, ""},
        {"the end of that pause", WEBHOOK_FAILED, 1, "a", OK, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_fixture fixture;
        struct shop_result commit;
        struct calls calls;
        enum error approval;

        shop_open(&fixture);
        (void)request(&fixture, HOOK("a", ",\"answer\":\"callback\",\"deadline\":\"10m\","
                                          "\"cacheFor\":\"30m\""));
        assert_int_equal(answer(&fixture, "a", rows[i].first), OK);
        fixture.time_ms += rows[i].minutes * MINUTE_MS;
        calls = some_calls(&fixture, SIZE_MAX);
        approval = answer(&fixture, "a", WEBHOOK_APPROVED);
        commit = shop_commit(&fixture, "A");
        if (strcmp(calls.gates, rows[i].calls) != 0 || approval != rows[i].approval ||
            strcmp(commit.code, rows[i].code) != 0) {
            fail_msg("%s: calls \"%s\", approval %d, code \"%s\"", rows[i].name, calls.gates,
                     (int)approval, commit.code);
        }
        fixture_release(&fixture);
    }
}

static void test_webhook__a_new_plan_needs_a_new_answer(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, HOOK("a", "")), old = plan_of(fixture), attached;

    assert_int_equal(answer(fixture, "a", WEBHOOK_APPROVED), OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "sbom", &image, &attached), OK);
    assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
    assert_calls(fixture, "a");
    assert_int_equal(answer_about(fixture, "a", old, WEBHOOK_APPROVED, text_of("")),
                     ERROR_CONFLICT);
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_GATE);
    assert_int_equal(answer(fixture, "a", WEBHOOK_APPROVED), OK);
    assert_int_equal(answer_about(fixture, "a", old, WEBHOOK_REJECTED, text_of("")),
                     ERROR_CONFLICT);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

/* Returns true if the next request has another id than the one before, which it replaces. */
static bool has_new_id(struct catalog_fixture *fixture, struct calls *before)
{
    struct calls now = some_calls(fixture, SIZE_MAX);
    bool is_new = strcmp(now.id, before->id) != 0;

    *before = now;
    return is_new;
}

static void test_webhook__the_id_of_a_request_survives_its_retries(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, HOOK("a", ",\"cacheFor\":\"30m\"")), attached;
    struct calls last = some_calls(fixture, SIZE_MAX);

    assert_int_equal(answer(fixture, "a", WEBHOOK_FAILED), OK);
    assert_false(has_new_id(fixture, &last));
    assert_int_equal(answer(fixture, "a", WEBHOOK_APPROVED), OK);
    fixture->time_ms += 30 * MINUTE_MS;
    assert_true(has_new_id(fixture, &last));
    assert_int_equal(answer(fixture, "a", WEBHOOK_FAILED), OK);
    assert_false(has_new_id(fixture, &last));
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "sbom", &image, &attached), OK);
    assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
    assert_true(has_new_id(fixture, &last));
    assert_int_equal(answer(fixture, "a", WEBHOOK_FAILED), OK);
    assert_false(has_new_id(fixture, &last));
}

static void test_webhook__the_audit_trail_has_a_series_of_failures_once(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)request(fixture, HOOK("a", ""));
    assert_int_equal(answer(fixture, "a", WEBHOOK_FAILED), OK);
    assert_int_equal(answer(fixture, "a", WEBHOOK_FAILED), OK);
    assert_int_equal(answer(fixture, "a", WEBHOOK_REJECTED), OK);
    assert_int_equal(audited_count(fixture, "webhook.failed"), 1);
    assert_int_equal(audited_count(fixture, "webhook.rejected"), 1);
}

static void test_webhook__an_answer_needs_a_known_state_and_a_plan(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)request(fixture, HOOK("a", ""));
    assert_int_equal(answer(fixture, "a", (enum webhook_answer_state)0), ERROR_INVALID);
    assert_int_equal(answer(fixture, "a", (enum webhook_answer_state)(WEBHOOK_FAILED + 1)),
                     ERROR_INVALID);
    assert_int_equal(answer_about(fixture, "a", (struct digest){}, WEBHOOK_APPROVED, text_of("")),
                     ERROR_INVALID);
    assert_calls(fixture, "a");
}

static void test_webhook__a_text_is_cut_to_what_the_level_takes(void **)
{
    static const struct {
        unsigned level;
        size_t max;
    } rows[] = {{LEVEL_6, WEBHOOK_TEXT_BEFORE}, {LEVEL_7, WEBHOOK_TEXT_MAX}};
    char text[WEBHOOK_TEXT_MAX + 1], memory[WEBHOOK_TEXT_MAX + 1];

    memset(text, 'x', sizeof text);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct bytes full = bytes_of(text, rows[i].max), over = bytes_of(text, full.size + 1);
        struct catalog_fixture fixture;

        shop_open_at(&fixture, rows[i].level);
        (void)request(&fixture, HOOK("a", ""));
        assert_true(bytes_equal(webhook_text_fit(fixture.catalog, full, memory), full));
        assert_int_equal(answer_about(&fixture, "a", plan_of(&fixture), WEBHOOK_APPROVED, over),
                         ERROR_INVALID);
        assert_int_equal(answer_about(&fixture, "a", plan_of(&fixture), WEBHOOK_APPROVED,
                                      webhook_text_fit(fixture.catalog, over, memory)),
                         OK);
        fixture_release(&fixture);
    }
}

static bool is_of_gate(struct catalog_fixture *fixture, const char *secret)
{
    struct catalog_txn txn;
    struct reason why;
    bool is_so;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(webhook_secret_is_of_gate(&txn, text_of(secret), &is_so, &why), OK);
    catalog_read_end(&txn);
    return is_so;
}

static void test_webhook__the_secret_of_every_gate_and_part_is_known(void **state)
{
    guard(*state, NESTED);
    assert_true(is_of_gate(*state, "a"));
    assert_true(is_of_gate(*state, "b"));
    assert_false(is_of_gate(*state, "e"));
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_webhook__each_gate_and_part_gets_its_own_call),
        SHOP_TEST(test_webhook__a_gate_that_does_not_apply_is_not_called),
        cmocka_unit_test(test_webhook__an_answer_counts_until_its_time_is_over),
        SHOP_TEST(test_webhook__a_new_plan_needs_a_new_answer),
        SHOP_TEST(test_webhook__the_id_of_a_request_survives_its_retries),
        SHOP_TEST(test_webhook__the_audit_trail_has_a_series_of_failures_once),
        SHOP_TEST(test_webhook__an_answer_needs_a_known_state_and_a_plan),
        cmocka_unit_test(test_webhook__a_text_is_cut_to_what_the_level_takes),
        SHOP_TEST(test_webhook__the_secret_of_every_gate_and_part_is_known),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
