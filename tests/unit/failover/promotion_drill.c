/* Results of failover drills in the replicated state: what is taken, what a gate makes of it. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/drill_result.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/signing_key_fixture.h"
#include "tests/lib/site_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

static const uint8_t other_key[SIGNATURE_KEY_SIZE] = {7};

static void make_key(struct catalog_fixture *fixture, uint8_t private_key[SIGNATURE_KEY_SIZE])
{
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_put, private_key), OK);
}

static enum error record(struct catalog_fixture *fixture, const char *name,
                         const uint8_t key[SIGNATURE_KEY_SIZE], const char *document)
{
    char memory[PROMOTION_ID_SIZE + 1];
    uint8_t signature[SIGNATURE_SIZE];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    signature_sign(key, text_of(document), signature);
    command_drill_result(&command, &id, text_of("admin"), shop_id(name, memory), text_of(document),
                         bytes_of(signature, sizeof signature));
    return fixture_apply(fixture, &command);
}

#define HERE              "\"cluster\":\"0123456789abcdef0123456789abcdef\","
#define ELSEWHERE(passed) RESULT_OF("\"cluster\":\"f\",\"proven\":true,", #passed, "0", "90")
#define RESULT(passed, lost, gap) RESULT_OF(HERE "\"proven\":true,", #passed, #lost, #gap)
#define UNPROVEN                  RESULT_OF(HERE, "true", "0", "90")
#define RESULT_OF(proof, passed, lost, gap)                                                        \
    "{" proof "\"lost\":" lost ",\"not_linearizable\":0,\"passed\":" passed ",\"stale\":0,"        \
    "\"steps\":[{\"kind\":\"pause\",\"read_gap_ms\":5,\"write_gap_ms\":" gap "},"                  \
    "{\"kind\":\"pause\",\"read_gap_ms\":50,\"write_gap_ms\":10}]}"

static void test_drill__the_first_key_stays_and_only_its_signatures_are_taken(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t first[SIGNATURE_KEY_SIZE], second[SIGNATURE_KEY_SIZE];

    assert_int_equal(record(fixture, "a", other_key, RESULT(true, 0, 20)), ERROR_DENIED);
    make_key(fixture, first);
    make_key(fixture, second);
    assert_int_equal(record(fixture, "a", second, RESULT(true, 0, 20)), ERROR_DENIED);
    assert_int_equal(record(fixture, "a", first, RESULT(true, 0, 20)), OK);
    assert_int_equal(record(fixture, "a", first, RESULT(true, 0, 20)), ERROR_EXISTS);
}

static void test_signing_key__counts_from_its_rotation_until_it_is_forgotten(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t first[SIGNATURE_KEY_SIZE], lost[SIGNATURE_KEY_SIZE], next[SIGNATURE_KEY_SIZE];
    uint8_t unused[SIGNATURE_KEY_SIZE], last[SIGNATURE_KEY_SIZE];
    const char *result = RESULT(true, 0, 20);

    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, unused),
                     ERROR_CONFLICT);
    make_key(fixture, first);
    assert_int_equal(fixture_forget_signing_keys(fixture), ERROR_NOT_FOUND);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_prepare, lost), OK);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_prepare, next), OK);
    assert_int_equal(record(fixture, "a", next, result), ERROR_DENIED);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, unused), OK);
    assert_int_equal(record(fixture, "a", lost, result), ERROR_DENIED);
    assert_int_equal(record(fixture, "a", unused, result), ERROR_DENIED);
    assert_int_equal(record(fixture, "a", next, result), OK);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, last), OK);
    assert_int_equal(record(fixture, "b", first, result), OK);
    assert_int_equal(record(fixture, "c", next, result), OK);
    assert_int_equal(fixture_forget_signing_keys(fixture), OK);
    assert_int_equal(record(fixture, "d", first, result), ERROR_DENIED);
    assert_int_equal(record(fixture, "d", next, result), ERROR_DENIED);
    assert_int_equal(record(fixture, "d", last, result), OK);
    assert_int_equal(record(fixture, "a", last, result), ERROR_EXISTS);
}

static void test_signing_key__has_a_limit_of_former_keys(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];

    make_key(fixture, key);
    for (unsigned i = 0; i < FORMER_SIGNING_KEYS_MAX; i++) {
        assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, key), OK);
    }
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, key), ERROR_CONFLICT);
    assert_int_equal(fixture_forget_signing_keys(fixture), OK);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, key), OK);
}

static void test_signing_key__cannot_be_replaced_below_its_level(void **)
{
    struct catalog_fixture fixture;
    uint8_t key[SIGNATURE_KEY_SIZE];

    shop_open_at(&fixture, LEVEL_9 - 1);
    make_key(&fixture, key);
    assert_int_equal(fixture_signing_key(&fixture, command_signing_key_prepare, key),
                     ERROR_UNSUPPORTED);
    assert_int_equal(fixture_signing_key(&fixture, command_signing_key_rotate, key),
                     ERROR_UNSUPPORTED);
    assert_int_equal(fixture_forget_signing_keys(&fixture), ERROR_UNSUPPORTED);
    fixture_end(&fixture);
}

static void test_drill__the_worst_of_a_kind_is_kept(void **state)
{
    struct catalog_fixture *fixture = *state;
    char memory[PROMOTION_ID_SIZE + 1];
    uint8_t key[SIGNATURE_KEY_SIZE];
    struct drill_record drill;
    struct signing_key public_key;
    struct catalog_txn txn;

    make_key(fixture, key);
    assert_int_equal(record(fixture, "a", key, RESULT(true, 0, 20)), OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(drill_find(&txn, shop_id("a", memory), &drill), OK);
    assert_true(drill.is_passed);
    assert_int_equal(drill.n_facts, 1);
    assert_int_equal(drill.facts[0].write_gap_ms, 20);
    assert_int_equal(drill.facts[0].read_gap_ms, 50);
    assert_int_equal(signing_key_find(&txn, &public_key), OK);
    assert_true(signature_is_valid(public_key.public_key, drill.document, drill.signature));
    assert_false(signature_is_valid(public_key.public_key,
                                    bytes_slice(drill.document, 1, drill.document.size),
                                    drill.signature));
    catalog_read_end(&txn);
}

static void test_drill__what_says_too_little_is_refused(void **state)
{
    struct catalog_fixture *fixture = *state;
    static const char *const documents[] = {
        "{}",
        "[]",
        "x",
        "{\"passed\":true,\"steps\":[]}",
        "{\"passed\":true,\"lost\":0,\"stale\":0,\"not_linearizable\":0,\"steps\":[{}]}",
        "{\"passed\":true,\"lost\":-1,\"stale\":0,\"not_linearizable\":0,\"steps\":[{\"kind\":"
        "\"a\","
        "\"write_gap_ms\":1,\"read_gap_ms\":1}]}"};
    uint8_t key[SIGNATURE_KEY_SIZE];

    make_key(fixture, key);
    for (size_t i = 0; i < sizeof documents / sizeof documents[0]; i++) {
        assert_int_equal(record(fixture, "a", key, documents[i]), ERROR_INVALID);
    }
}

static void test_drill__the_newest_hundred_are_kept(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];
    struct catalog_txn txn;
    char memory[PROMOTION_ID_SIZE + 1], name[16];
    struct drill_record drill;
    size_t n = 0;

    make_key(fixture, key);
    for (unsigned i = 0; i < DRILLS_KEPT + 5; i++) {
        snprintf(name, sizeof name, "%04u", i);
        assert_int_equal(record(fixture, name, key, RESULT(true, 0, 20)), OK);
    }
    catalog_read(fixture->catalog, &txn);
    DRILL_FOR_EACH (drill, &txn) {
        n++;
    }
    assert_int_equal(n, DRILLS_KEPT);
    assert_int_equal(drill_find(&txn, shop_id("0004", memory), &drill), ERROR_NOT_FOUND);
    assert_int_equal(drill_find(&txn, shop_id("0005", memory), &drill), OK);
    catalog_read_end(&txn);
}

static void guard_pauses(struct catalog_fixture *fixture)
{
    assert_int_equal(shop_gate(fixture, "\"type\":\"drill\",\"kinds\":[\"pause\"],"
                                        "\"maxAge\":\"2h\",\"maxWriteGap\":\"100ms\""),
                     OK);
}

static const char *attempt(struct catalog_fixture *fixture, const char *id)
{
    static struct shop_result result;

    result = shop_create_anew(fixture, id, "prod", "dev/shop/web", "1.0");
    assert_int_equal(result.status, OK);
    result = shop_commit(fixture, id);
    return result.code;
}

static void test_gate_drill__wants_one_that_is_fresh_passed_and_quick(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];
    struct manifest_put put = fixture_put_of("dev/shop/web", "image");
    struct bytes tag = text_of("1.0");

    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    guard_pauses(fixture);
    make_key(fixture, key);
    assert_string_equal(attempt(fixture, "1"), "DRILL_MISSING");
    assert_int_equal(record(fixture, "a", key, RESULT(true, 0, 200)), OK);
    assert_string_equal(attempt(fixture, "2"), "DRILL_TOO_SLOW");
    assert_int_equal(record(fixture, "b", key, RESULT(true, 0, 90)), OK);
    fixture->time_ms += 2 * HOUR_MS + 1;
    assert_string_equal(attempt(fixture, "3"), "DRILL_TOO_OLD");
    /* Its word that it passed does not count when it lost something. */
    assert_int_equal(record(fixture, "c", key, RESULT(true, 1, 90)), OK);
    assert_string_equal(attempt(fixture, "4"), "DRILL_FAILED");
    /* The newest decides, also by an id that sorts before. */
    assert_int_equal(record(fixture, "B", key, RESULT(true, 0, 90)), OK);
    assert_string_equal(attempt(fixture, "5"), "");
}

static int setup_before_proofs(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_7);
    return 0;
}

static void test_gate_drill__wants_proof_and_knows_hangs_from_its_level_on(void **state)
{
    static const char *const hangs =
        "\"type\":\"drill\",\"kinds\":[\"hang-disk\"],\"maxAge\":\"2h\"";
    static const char *const zone = "\"type\":\"drill\",\"kinds\":[\"zone\"],\"maxAge\":\"2h\"";
    static const char *const sites =
        "\"type\":\"drill\",\"kinds\":[\"standby\",\"switch-over\"],\"maxAge\":\"2h\"";
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];
    struct manifest_put put = fixture_put_of("dev/shop/web", "image");
    struct bytes tag = text_of("1.0");

    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    assert_int_equal(shop_gate(fixture, sites), ERROR_INVALID);
    assert_int_equal(shop_gate(fixture, hangs), ERROR_INVALID);
    assert_int_equal(shop_gate(fixture, zone), ERROR_INVALID);
    guard_pauses(fixture);
    make_key(fixture, key);
    assert_int_equal(record(fixture, "a", key, UNPROVEN), OK);
    assert_string_equal(attempt(fixture, "1"), "");
    shop_announce(fixture, 1, LEVEL_8);
    shop_announce(fixture, 2, LEVEL_8);
    put = fixture_put_of("dev/shop/web", "next");
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    assert_string_equal(attempt(fixture, "2"), "DRILL_UNPROVEN");
    assert_int_equal(record(fixture, "b", key, RESULT(true, 0, 90)), OK);
    assert_string_equal(attempt(fixture, "3"), "");
    assert_int_equal(shop_gate(fixture, hangs), OK);
    assert_int_equal(shop_gate(fixture, zone), OK);
    assert_int_equal(shop_gate(fixture, sites), OK);
}

static void push(struct catalog_fixture *fixture, const char *content)
{
    struct manifest_put put = fixture_put_of("dev/shop/web", content);
    struct bytes tag = text_of("1.0");

    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
}

static void test_gate_drill__ignores_other_clusters_from_its_level_on(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];

    push(fixture, "image");
    guard_pauses(fixture);
    make_key(fixture, key);
    assert_int_equal(record(fixture, "a", key, ELSEWHERE(true)), OK);
    assert_string_equal(attempt(fixture, "1"), "");
    shop_announce(fixture, 1, LEVEL_8);
    shop_announce(fixture, 2, LEVEL_8);
    push(fixture, "next");
    assert_string_equal(attempt(fixture, "2"), "DRILL_MISSING");
    assert_int_equal(record(fixture, "b", key, RESULT(true, 0, 90)), OK);
    assert_int_equal(record(fixture, "c", key, ELSEWHERE(false)), OK);
    assert_string_equal(attempt(fixture, "3"), "");
}

static const char *attempt_rollback(struct catalog_fixture *fixture, const char *name)
{
    static struct shop_result result;
    struct promotion_request_item item = {.source = text_of("prod/shop/web"),
                                          .tag = text_of("0.9")};
    const struct promotion_request request = {.kind = KIND_ROLLBACK,
                                              .pipeline = text_of("shop"),
                                              .to = text_of("prod"),
                                              .items = &item,
                                              .n_items = 1};
    struct digest hash = digest_of_text(name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_create(&command, &id, text_of("admin"), shop_id(name, memory), &request,
                             text_of("an incident"), &hash);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    result = shop_commit(fixture, name);
    return result.code;
}

/* As shop_gate(), in a stage that lists the gate for rollbacks. */
static void guard_rollbacks_too(struct catalog_fixture *fixture, const char *gate)
{
    char document[1024];

    snprintf(document, sizeof document,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[{\"id\":\"g\",%s}],\"rollback\":{\"gates\":[\"g\"]}}]}",
             gate);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
}

static void test_gates__that_a_take_over_closes_still_allow_a_rollback(void **)
{
    /* The cluster has two nodes, an empty standby site, and only a drill of another cluster. */
    static const struct {
        const char *gate, *promotion, *rollback;
    } rows[] = {
        {"\"type\":\"drill\",\"kinds\":[\"pause\"],\"maxAge\":\"2h\"", "DRILL_MISSING", ""},
        {"\"type\":\"drill\",\"kinds\":[\"handover\"],\"maxAge\":\"2h\"", "DRILL_MISSING",
         "DRILL_MISSING"},
        {"\"type\":\"replicated\",\"sites\":[\"main\",\"dr\"]", "SITE_BEHIND", ""},
        {"\"type\":\"replicated\",\"sites\":[\"gone\"]", "SITE_BEHIND", ""},
        {"\"type\":\"replicated\",\"nodes\":3", "REPLICAS_MISSING", ""},
        {"\"type\":\"replicated\",\"nodes\":3,\"verify\":\"rehash\"", "REPLICAS_MISSING",
         "REPLICAS_UNPROVEN"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_fixture fixture;
        uint8_t key[SIGNATURE_KEY_SIZE];

        shop_open(&fixture);
        assert_int_equal(shop_gate(&fixture, "\"type\":\"replicated\",\"nodes\":1"), OK);
        (void)fixture_image(&fixture, "dev/shop/web", "old", "0.9");
        assert_int_equal(shop_create(&fixture, "0", "prod", "dev/shop/web", "0.9").status, OK);
        assert_string_equal(shop_commit(&fixture, "0").code, "");
        push(&fixture, "bad");
        assert_string_equal(attempt(&fixture, "1"), "");
        make_key(&fixture, key);
        assert_int_equal(record(&fixture, "a", key, ELSEWHERE(true)), OK);
        assert_int_equal(site_create(&fixture, "dr", 0), OK);
        guard_rollbacks_too(&fixture, rows[i].gate);
        push(&fixture, "next");
        assert_string_equal(attempt(&fixture, "2"), rows[i].promotion);
        assert_string_equal(attempt_rollback(&fixture, "3"), rows[i].rollback);
        fixture_end(&fixture);
    }
}

#define REHEARSAL_OF(site)                                                                         \
    "{" HERE "\"proven\":true,\"lost\":0,\"not_linearizable\":0,\"passed\":true,\"stale\":0,"      \
    "\"steps\":[{\"kind\":\"standby\",\"site\":\"" site                                            \
    "\",\"read_gap_ms\":5,\"write_gap_ms\":5}]}"

static void test_gate_drill__wants_a_rehearsal_of_the_current_standby_site(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];

    push(fixture, "image");
    make_key(fixture, key);
    assert_int_equal(
        shop_gate(fixture, "\"type\":\"drill\",\"kinds\":[\"standby\"],\"maxAge\":\"2h\""), OK);
    assert_int_equal(record(fixture, "a", key, REHEARSAL_OF("main")), OK);
    assert_string_equal(attempt(fixture, "1"), "DRILL_MISSING");
    assert_int_equal(site_create(fixture, "dr", 0), OK);
    assert_string_equal(attempt(fixture, "2"), "DRILL_MISSING");
    assert_int_equal(record(fixture, "b", key, REHEARSAL_OF("dr")), OK);
    assert_string_equal(attempt(fixture, "3"), "");
}

#define QUICK_AND_SLOW                                                                             \
    "{" HERE "\"proven\":true,\"lost\":0,\"not_linearizable\":0,\"passed\":true,\"stale\":0,"      \
    "\"steps\":[{\"kind\":\"handover\",\"read_gap_ms\":5,\"write_gap_ms\":100},"                   \
    "{\"kind\":\"pause\",\"read_gap_ms\":5,\"write_gap_ms\":101}]}"
#define OF_KINDS(kinds, gap)                                                                       \
    "'type':'drill','maxAge':'2h','maxWriteGap':'" gap "','kinds':[" kinds "]"

static void test_gate_drill__judges_each_kind_by_its_own_steps(void **state)
{
    static const struct {
        const char *gate, *code, *named;
    } rows[] = {
        {OF_KINDS("'handover'", "100ms"), "", "drill handover within"},
        {OF_KINDS("'handover','pause'", "101ms"), "", "drills handover and pause within"},
        {OF_KINDS("'handover','pause'", "100ms"), "DRILL_TOO_SLOW", "pause"},
        {OF_KINDS("'pause','handover'", "100ms"), "DRILL_TOO_SLOW", "pause"},
        {OF_KINDS("'pause','partition'", "100ms"), "DRILL_TOO_SLOW", "pause"},
    };
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];

    push(fixture, "image");
    make_key(fixture, key);
    assert_int_equal(record(fixture, "a", key, QUICK_AND_SLOW), OK);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct gate_outcome outcome;

        query_guard(fixture, rows[i].gate);
        outcome = query_web(fixture);
        query_expect_code(rows[i].gate, outcome, rows[i].code);
        query_expect_named(outcome.text, rows[i].named);
    }
}

static void test_gate_drill__takes_no_rehearsal_without_a_standby_site(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint8_t key[SIGNATURE_KEY_SIZE];

    push(fixture, "image");
    make_key(fixture, key);
    query_guard(fixture, OF_KINDS("'standby'", "1s"));
    assert_int_equal(record(fixture, "a", key, REHEARSAL_OF("")), OK);
    query_expect_code("no site", query_web(fixture), "DRILL_MISSING");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            test_signing_key__counts_from_its_rotation_until_it_is_forgotten, shop_setup,
            shop_teardown),
        cmocka_unit_test_setup_teardown(test_signing_key__has_a_limit_of_former_keys, shop_setup,
                                        shop_teardown),
        cmocka_unit_test(test_signing_key__cannot_be_replaced_below_its_level),
        SHOP_TEST(test_drill__the_first_key_stays_and_only_its_signatures_are_taken),
        SHOP_TEST(test_drill__the_worst_of_a_kind_is_kept),
        SHOP_TEST(test_drill__what_says_too_little_is_refused),
        SHOP_TEST(test_drill__the_newest_hundred_are_kept),
        SHOP_TEST(test_gate_drill__wants_one_that_is_fresh_passed_and_quick),
        cmocka_unit_test(test_gates__that_a_take_over_closes_still_allow_a_rollback),
        SHOP_TEST(test_gate_drill__wants_a_rehearsal_of_the_current_standby_site),
        cmocka_unit_test_setup_teardown(
            test_gate_drill__wants_proof_and_knows_hangs_from_its_level_on, setup_before_proofs,
            shop_teardown),
        cmocka_unit_test_setup_teardown(test_gate_drill__ignores_other_clusters_from_its_level_on,
                                        setup_before_proofs, shop_teardown),
        SHOP_TEST(test_gate_drill__judges_each_kind_by_its_own_steps),
        SHOP_TEST(test_gate_drill__takes_no_rehearsal_without_a_standby_site),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
