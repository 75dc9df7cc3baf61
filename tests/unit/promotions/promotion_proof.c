/* Proofs of replication in the replicated state: what is asked, which statements count, what the
 * gate "replicated" makes of them. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/promotion.h"
#include "promotion/record/proof.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/promotion_fixture.h"

#include <inttypes.h>

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define WEB             "dev/shop/web"

static uint8_t key[SIGNATURE_KEY_SIZE];
static const uint8_t challenge[PROOF_CHALLENGE_SIZE] = {0xab};

static void make_key(struct catalog_fixture *fixture)
{
    uint8_t public_key[SIGNATURE_KEY_SIZE];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    signature_make_key(key, public_key);
    command_signing_key_put(&command, &id, text_of("node/1"), bytes_of(key, sizeof key),
                            bytes_of(public_key, sizeof public_key));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static enum error ask(struct catalog_fixture *fixture, const char *name, const struct digest *root)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_proof_ask(&command, &id, text_of("ci"), shop_id(name, memory), text_of(WEB), root,
                      bytes_of(challenge, sizeof challenge));
    return fixture_apply(fixture, &command);
}

/* A statement of the member; verified: the bits, in hex. */
static enum error answer(struct catalog_fixture *fixture, const char *name, uint64_t member,
                         const char *verified, const char *first_of_challenge)
{
    char memory[PROMOTION_ID_SIZE + 1], document[1024], closure[DIGEST_TEXT_MAX] = "";
    struct bytes proof_id = shop_id(name, memory);
    uint8_t signature[SIGNATURE_SIZE];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;
    struct proof proof;

    catalog_read(fixture->catalog, &txn);
    if (proof_find(&txn, proof_id, &proof) == OK) {
        digest_format(&proof.closure, closure);
    }
    catalog_read_end(&txn);
    snprintf(document, sizeof document,
             "{\"challenge\":\"%s%062d\",\"closure\":\"%s\",\"node\":\"%016" PRIx64
             "\",\"proof\":\"%s\",\"verified\":\"%s\"}",
             first_of_challenge, 0, closure, member, memory, verified);
    signature_sign(key, text_of(document), signature);
    command_proof_answer(&command, &id, member, proof_id, text_of(document),
                         bytes_of(signature, sizeof signature));
    return fixture_apply(fixture, &command);
}

static size_t copies(struct catalog_fixture *fixture, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct catalog_txn txn;
    struct proof proof;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(proof_find(&txn, shop_id(name, memory), &proof), OK);
    n = proof_copies(&txn, &proof, proof.time_ms);
    catalog_read_end(&txn);
    return n;
}

static void test_proof__only_right_answers_count(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, WEB, "web", "1.0"), other = digest_of_text("none");

    make_key(fixture);
    assert_int_equal(ask(fixture, "a", &other), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(ask(fixture, "a", &image), OK);
    assert_int_equal(ask(fixture, "a", &image), ERROR_EXISTS);
    assert_int_equal(copies(fixture, "a"), 0);
    assert_int_equal(answer(fixture, "b", 1, "e0", "ab"), ERROR_INVALID);
    assert_int_equal(answer(fixture, "a", 1, "e0", "ac"), ERROR_INVALID); /* Another challenge. */
    assert_int_equal(answer(fixture, "a", 1, "e000", "ab"), ERROR_INVALID);
    assert_int_equal(answer(fixture, "a", 1, "xx", "ab"), ERROR_INVALID);
    assert_int_equal(answer(fixture, "a", 9, "e0", "ab"), ERROR_DENIED);
    assert_int_equal(answer(fixture, "a", 1, "e0", "ab"), OK);
    assert_int_equal(answer(fixture, "a", 1, "e0", "ab"), ERROR_EXISTS);
    assert_int_equal(copies(fixture, "a"), 1);
    assert_int_equal(answer(fixture, "a", 2, "e0", "ab"), OK);
    assert_int_equal(copies(fixture, "a"), 2);
    key[0] ^= 1; /* Another key than the cluster's. */
    assert_int_equal(ask(fixture, "c", &image), OK);
    assert_int_equal(answer(fixture, "c", 1, "e0", "ab"), ERROR_DENIED);
}

/* A copy that is taken back is not proven any more, even once it is there again. */
static void test_proof__goes_with_the_copy(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, WEB, "web", "1.0");

    make_key(fixture);
    assert_int_equal(ask(fixture, "a", &image), OK);
    assert_int_equal(answer(fixture, "a", 1, "e0", "ab"), OK);
    assert_int_equal(answer(fixture, "a", 2, "e0", "ab"), OK);
    for (int present = 0; present <= 1; present++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        command_blob_holders(&command, &id, 2, &image, 1, present == 1, fixture->time_ms);
        assert_int_equal(fixture_apply(fixture, &command), OK);
        assert_int_equal(copies(fixture, "a"), 1);
    }
}

static const char *gate_says(struct catalog_fixture *fixture)
{
    static struct shop_result result;
    char name[16];

    snprintf(name, sizeof name, "%u", (unsigned)fixture->index);
    assert_int_equal(shop_create_anew(fixture, name, "prod", WEB, "1.0").status, OK);
    result = shop_commit(fixture, name);
    return result.code;
}

static void test_proof__the_gate_asks_for_it(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, WEB, "web", "1.0");

    make_key(fixture);
    assert_int_equal(
        shop_pipeline(fixture, "shop",
                      "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
                      "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
                      "\"from\":\"dev\",\"gates\":[{\"id\":\"g\",\"type\":\"replicated\","
                      "\"nodes\":2,\"verify\":\"rehash\",\"verifiedWithin\":\"1h\"}]}]}"),
        OK);
    assert_string_equal(gate_says(fixture), "REPLICAS_UNPROVEN");
    assert_int_equal(ask(fixture, "a", &image), OK);
    assert_int_equal(answer(fixture, "a", 1, "e0", "ab"), OK);
    /* One of the copies at node 2 was damaged: its bit is not set. */
    assert_int_equal(answer(fixture, "a", 2, "a0", "ab"), OK);
    assert_string_equal(gate_says(fixture), "REPLICAS_UNPROVEN");
    assert_int_equal(ask(fixture, "b", &image), OK);
    assert_int_equal(answer(fixture, "b", 2, "e0", "ab"), OK);
    assert_string_equal(gate_says(fixture), "");
    fixture->time_ms += 2 * HOUR_MS;
    assert_string_equal(gate_says(fixture), "REPLICAS_UNPROVEN");
}

static void test_proof__the_newest_are_kept(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, WEB, "web", "1.0");
    struct proof proof;
    struct catalog_txn txn;
    size_t n = 0;

    make_key(fixture);
    for (unsigned i = 0; i < PROOFS_KEPT + 3; i++) {
        char name[8];

        snprintf(name, sizeof name, "%04u", i);
        assert_int_equal(ask(fixture, name, &image), OK);
        assert_int_equal(answer(fixture, name, 1, "e0", "ab"), OK);
        assert_int_equal(answer(fixture, name, 2, "e0", "ab"), OK);
    }
    catalog_read(fixture->catalog, &txn);
    PROOF_FOR_EACH (proof, &txn) {
        n++;
    }
    assert_int_equal(n, PROOFS_KEPT);
    assert_int_equal(table_count(&txn, TABLE_PROOFS), 3 * PROOFS_KEPT);
    catalog_read_end(&txn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_proof__only_right_answers_count),
        SHOP_TEST(test_proof__goes_with_the_copy),
        SHOP_TEST(test_proof__the_gate_asks_for_it),
        SHOP_TEST(test_proof__the_newest_are_kept),
    };

    return cmocka_run_group_tests_name("promotion/proof", tests, NULL, NULL);
}
