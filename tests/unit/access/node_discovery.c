#include "base/bytes.h"
#include "node/cluster/discovery.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

/* Other versions derive the same values. These were computed with Python's hmac. */
#define SECRET     "8f3a1c77d2e94b60a5f1c0de4477aa19"
#define NONCE      "0011"
#define ID         "0123456789abcdef0123456789abcdef"
#define OTHER_ID   "1123456789abcdef0123456789abcdef"
#define PROOF      "2f75554d4ac63128b8f39931af650c5ca270c1949e1d7a4e224e11d2c5663ee6"
#define INVITATION "a84b859bfe36c49389e0b487a4fe97bd"

struct claim {
    const char *secret, *nonce, *name, *cluster, *ca, *proof;
};

static struct discovered judge(const struct claim *claim)
{
    struct discovered peer;
    char text[512];

    snprintf(
        text, sizeof text,
        "{\"state\":\"member\",\"name\":\"%s\",\"cluster\":\"%s\",\"ca\":\"%s\",\"proof\":\"%s\"}",
        claim->name, claim->cluster, claim->ca, claim->proof);
    discovery_judge(bytes_of_string(text), claim->nonce, claim->secret, &peer);
    return peer;
}

static void test_proof__gives_the_token(void **)
{
    const struct discovered peer =
        judge(&(struct claim){SECRET, NONCE, "node-1", ID, ID ID, PROOF});

    assert_true(peer.is_proven);
    assert_string_equal(peer.name, "node-1");
    assert_string_equal(peer.token, "caisson-join-1." ID "." ID ID "." INVITATION);
}

static void test_proof__covers_every_part(void **)
{
    static const struct claim claims[] = {
        {OTHER_ID, NONCE, "node-1", ID, ID ID, PROOF},
        {NULL, NONCE, "node-1", ID, ID ID, PROOF},
        {SECRET, "0012", "node-1", ID, ID ID, PROOF},
        {SECRET, "001", "1node-1", ID, ID ID, PROOF},
        {SECRET, NONCE, "node-2", ID, ID ID, PROOF},
        {SECRET, NONCE, "node-1", OTHER_ID, ID ID, PROOF},
        {SECRET, NONCE, "node-1", ID, ID OTHER_ID, PROOF},
        {SECRET, NONCE, "node-1", ID, "", PROOF},
        {SECRET, NONCE, "node-1", ID, ID ID, ""},
        {SECRET, NONCE, "node-1", ID, ID ID, PROOF "00"},
    };

    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        const struct discovered peer = judge(&claims[i]);

        assert_int_equal(peer.state, PEER_MEMBER);
        assert_false(peer.is_proven);
        assert_string_equal(peer.token, "");
    }
}

static void test_answer__only_a_clear_one_means_empty(void **)
{
    static const char *const unclear[] = {
        "",
        "[]",
        "{}",
        "{\"state\":\"empty\"}",
        "{\"state\":\"empty\",\"name\":\"\"}",
        "{\"state\":\"empty\",\"name\":\"a\\u001b[2J\"}",
        "{\"state\":\"stopped\",\"name\":\"a\"}",
        "{\"state\":\"later\",\"name\":\"a\"}",
        "{\"state\":\"member\",\"name\":\"a\",\"cluster\":\"00\"}",
    };
    struct discovered peer;

    for (size_t i = 0; i < sizeof unclear / sizeof unclear[0]; i++) {
        discovery_judge(bytes_of_string(unclear[i]), NONCE, SECRET, &peer);
        assert_int_equal(peer.state, PEER_SILENT);
        assert_string_not_equal(peer.why.text, "");
    }
    discovery_judge(BYTES_LITERAL("{\"state\":\"empty\",\"name\":\"a\"}"), NONCE, SECRET, &peer);
    assert_int_equal(peer.state, PEER_EMPTY);
}

static void test_secret__is_one_long_word(void **)
{
    char text[SHARED_SECRET_MAX + 1];
    struct reason why;

    memset(text, 'x', sizeof text);
    assert_int_equal(shared_secret_check(bytes_of(text, 31), &why), ERROR_INVALID);
    assert_int_equal(shared_secret_check(bytes_of(text, 32), &why), OK);
    assert_int_equal(shared_secret_check(bytes_of(text, 256), &why), OK);
    assert_int_equal(shared_secret_check(bytes_of(text, 257), &why), ERROR_INVALID);
    assert_int_equal(shared_secret_check(BYTES_LITERAL(" " SECRET "\t"), &why), OK);
    assert_int_equal(shared_secret_check(BYTES_LITERAL(SECRET "\nx"), &why), ERROR_INVALID);
    assert_int_equal(shared_secret_check(BYTES_LITERAL(SECRET "\0x"), &why), ERROR_INVALID);
    assert_null(strstr(why.text, SECRET));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_proof__gives_the_token),
        cmocka_unit_test(test_proof__covers_every_part),
        cmocka_unit_test(test_answer__only_a_clear_one_means_empty),
        cmocka_unit_test(test_secret__is_one_long_word),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
