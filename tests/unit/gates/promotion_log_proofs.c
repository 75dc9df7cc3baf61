/* Properties of inclusion proofs and checkpoints: each right one verifies, and no changed one. */

#include "base/json.h"
#include "promotion/evidence/log_proof.h"
#include "tests/lib/log_fixture.h"

#define BODY   BYTES_LITERAL("body")
#define LOG_ID BYTES_LITERAL("the log")

static bool includes(const json_t *proof)
{
    struct tree_head head;

    return log_proof_includes(proof, BODY, &head);
}

static void check_place(unsigned index, unsigned size)
{
    json_t *proof = log_fixture_proof(BODY, index, size), *path = json_object_get(proof, "hashes");
    struct tree_head head;

    assert_true(includes(proof));
    assert_false(log_proof_includes(proof, BYTES_LITERAL("other"), &head));
    for (unsigned other = 0; other <= 2 * size; other++) {
        json_object_set_new(proof, "logIndex", json_sprintf("%u", other));
        assert_int_equal(includes(proof), other == index);
    }
    json_object_set_new(proof, "logIndex", json_string("-1"));
    assert_false(includes(proof));
    json_object_set_new(proof, "logIndex", json_sprintf("%u", index));
    json_array_append(path, json_object_get(proof, "rootHash"));
    assert_false(includes(proof));
    json_array_remove(path, json_array_size(path) - 1);
    json_array_remove(path, 0);
    assert_int_equal(includes(proof), size == 1);
    json_decref(proof);
}

static void test_proof__holds_only_for_its_entry_and_place(void **)
{
    for (unsigned size = 1; size <= 20; size++) {
        for (unsigned index = 0; index < size; index++) {
            check_place(index, size);
        }
    }
}

static void test_checkpoint__no_change_of_its_signed_lines_verifies(void **)
{
    json_t *proof = log_fixture_proof(BODY, 2, 5);
    struct checkpoint checkpoint;
    struct public_key key;
    struct bytes text;
    unsigned seed = 117;
    size_t signed_size;

    assert_int_equal(public_key_open(EVP_EC_gen("P-256"), NULL, &key, NULL), OK);
    log_fixture_checkpoint(proof, key.key, LOG_ID);
    text = json_member_bytes(json_object_get(proof, "checkpoint"), "envelope");
    assert_true(checkpoint_read(text, &checkpoint));
    assert_int_equal(checkpoint.head.size, 5);
    assert_true(checkpoint_is_signed(&checkpoint, LOG_ID, &key));
    assert_false(checkpoint_is_signed(&checkpoint, BYTES_LITERAL("thy log"), &key));
    signed_size = checkpoint.note.size;
    /* Without the origin, which is the first line. */
    assert_false(checkpoint_read(bytes_slice(text, 11, text.size - 11), &checkpoint));
    for (size_t i = 0; i < text.size; i++) {
        assert_false(checkpoint_read(bytes_slice(text, 0, i), &checkpoint) &&
                     checkpoint_is_signed(&checkpoint, LOG_ID, &key));
    }
    for (size_t i = 0; i < 500; i++) {
        char *changed = bytes_to_string(text);

        changed[i % (signed_size + 1)] ^= (char)(1 + rand_r(&seed) % 127);
        assert_false(checkpoint_read(bytes_of(changed, text.size), &checkpoint) &&
                     checkpoint_is_signed(&checkpoint, LOG_ID, &key));
        free(changed);
    }
    public_key_release(&key);
    json_decref(proof);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_proof__holds_only_for_its_entry_and_place),
        cmocka_unit_test(test_checkpoint__no_change_of_its_signed_lines_verifies),
    };

    return cmocka_run_group_tests_name("promotion/log_proofs", tests, NULL, NULL);
}
