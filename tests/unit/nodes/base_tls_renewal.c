#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_chain.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_expect.h"
#include "base/tls/tls_names.h"
#include "base/tls/tls_openssl.h"
#include "base/tls/tls_session.h"
#include "base/tls/tls_signature.h"
#include "tests/lib/certificates.h"
#include "tests/lib/test.h"
#include "tests/lib/tls_pair.h"

#include <openssl/ssl.h>

/* Certificates between nodes end, and CAs are replaced. */

#define CLUSTER "0123456789abcdef0123456789abcdef"
constexpr uint64_t YEAR_MS = 366ull * 24 * 3600 * 1000;

/* Three CAs, each in the place of the one before, and what vouches for the later two. */
struct generations {
    struct test_ca cas[3];
    struct buffer bridges[3]; /* [i]: by cas[i - 1]; the first is empty. */
};

static void generations_make(struct generations *made)
{
    test_ca_make(&made->cas[0], CLUSTER);
    buffer_init(&made->bridges[0], 16384);
    for (int i = 1; i < 3; i++) {
        struct test_ca *next = &made->cas[i];

        buffer_init(&next->certificate, 16384);
        buffer_init(&next->key, 16384);
        buffer_init(&made->bridges[i], 16384);
        assert_int_equal(tls_make_next_ca(buffer_view(&made->cas[i - 1].certificate),
                                          buffer_view(&made->cas[i - 1].key), &next->certificate,
                                          &next->key, &made->bridges[i], NULL),
                         OK);
    }
}

static void generations_release(struct generations *made)
{
    for (int i = 0; i < 3; i++) {
        test_ca_release(&made->cas[i]);
        buffer_release(&made->bridges[i]);
    }
}

/* A node with a certificate of the CA number of, which trusts that one and those from oldest on. */
static struct tls_context *node(const struct generations *made, enum tls_role role, uint64_t id,
                                int of, int oldest)
{
    struct test_identity identity;
    struct test_ca trusted;
    struct tls_context *context;

    test_identity_make(&identity, &made->cas[of], CLUSTER, id);
    buffer_init(&trusted.certificate, 65536);
    buffer_init(&trusted.key, 1);
    for (int i = of; i > 0 && i > oldest; i--) {
        buffer_append(&identity.certificate, buffer_view(&made->bridges[i]));
    }
    for (int i = of; i >= oldest; i--) {
        buffer_append(&trusted.certificate, buffer_view(&made->cas[i].certificate));
    }
    context = test_context(role, &identity, &trusted, CLUSTER);
    test_ca_release(&trusted);
    test_identity_release(&identity);
    return context;
}

static void assert_meet(struct tls_context *one, struct tls_context *other, bool do_they)
{
    struct tls_context *sides[] = {one, other};

    for (int i = 0; i < 2; i++) {
        struct pair pair;

        pair_open(&pair, sides[i], sides[1 - i]);
        if (do_they && !(pair.client.established && pair.server.established)) {
            fail_msg("client: %s; server: %s", pair.client.why.text, pair.server.why.text);
        }
        assert_true((pair.client.established && pair.server.established) == do_they);
        pair_close(&pair);
    }
}

static void test_renewal__a_node_that_missed_it_meets_the_others(void **)
{
    struct generations made;
    struct tls_context *away, *once, *twice, *strict;

    generations_make(&made);
    away = node(&made, TLS_PEER, 1, 0, 0);   /* Knows the first CA alone. */
    once = node(&made, TLS_PEER, 2, 1, 0);   /* Was away for the second change. */
    twice = node(&made, TLS_PEER, 3, 2, 0);  /* Has seen both. */
    strict = node(&made, TLS_PEER, 4, 2, 2); /* The former ones were given up. */
    assert_meet(away, once, true);
    assert_meet(away, twice, true);
    assert_meet(once, twice, true);
    assert_meet(strict, twice, true);
    assert_meet(strict, away, false);
    assert_meet(strict, once, false);
    tls_context_release(strict);
    tls_context_release(twice);
    tls_context_release(once);
    tls_context_release(away);
    generations_release(&made);
}

static void test_renewal__a_token_of_before_still_leads_in(void **)
{
    struct tls_expected expected = {.cluster = CLUSTER, .is_pinned = true};
    struct tls_context *joining, *server;
    struct generations made;
    struct pair pair;

    generations_make(&made);
    joining = node(&made, TLS_PEER, 9, 0, 0);
    SSL_CTX_free(joining->ssl); /* As libcurl makes it: see base_tls.c. */
    joining->ssl = SSL_CTX_new(TLS_client_method());
    assert_non_null(joining->ssl);
    assert_int_equal(
        tls_certificate_sha256(buffer_view(&made.cas[0].certificate), expected.ca_sha256, NULL),
        OK);
    tls_expect_node(joining->ssl, &expected);
    for (int oldest = 0; oldest < 3; oldest++) {
        server = node(&made, TLS_PEER_GREET, 1, 2, oldest);
        pair_open(&pair, joining, server);
        assert_true(pair.client.established == (oldest == 0));
        pair_close(&pair);
        tls_context_release(server);
    }
    tls_context_release(joining);
    generations_release(&made);
}

static void test_renewal__time_passes_by_the_clusters_clock(void **)
{
    uint64_t now_ms = clock_wall_ms();
    struct tls_context *one, *two, *fresh;
    struct generations made;
    struct pair pair;

    generations_make(&made);
    one = node(&made, TLS_PEER, 1, 0, 0);
    two = node(&made, TLS_PEER, 2, 0, 0);
    assert_meet(one, two, true);
    tls_clock_set(now_ms + 6 * YEAR_MS);
    pair_open(&pair, one, two);
    assert_false(pair.client.established);
    assert_says(&pair.client, "expired");
    pair_close(&pair);
    /* Both get new ones by the same CA, whose own time is over, too, in twelve years. */
    for (unsigned years = 6; years <= 12; years += 6) {
        tls_clock_set(now_ms + years * YEAR_MS);
        fresh = node(&made, TLS_PEER, 1, 0, 0);
        tls_context_renew(one, fresh);
        fresh = node(&made, TLS_PEER, 2, 0, 0);
        tls_context_renew(two, fresh);
        assert_meet(one, two, true);
    }
    tls_clock_set(now_ms); /* It was a mistake: the certificates are of the future. */
    assert_meet(one, two, true);
    tls_clock_set(1000); /* A machine whose clock begins anew at each start. */
    assert_meet(one, two, true);
    tls_clock_set(0);
    tls_context_release(two);
    tls_context_release(one);
    generations_release(&made);
}

static void test_renewal__an_open_session_goes_on(void **)
{
    struct tls_context *one, *two;
    struct generations made;
    struct pair pair;

    generations_make(&made);
    one = node(&made, TLS_PEER, 1, 0, 0);
    two = node(&made, TLS_PEER, 2, 0, 0);
    pair_open(&pair, one, two);
    assert_true(pair.client.established && pair.server.established);
    tls_context_renew(one, node(&made, TLS_PEER, 1, 2, 2));
    tls_context_renew(two, node(&made, TLS_PEER, 2, 2, 2));
    assert_int_equal(
        tls_session_encrypt(pair.client.session, BYTES_LITERAL("on"), &pair.client.out, NULL), OK);
    side_step(&pair.server, &pair.client.out);
    assert_string_equal(buffer_string(&pair.server.plain), "on");
    pair_close(&pair);
    assert_meet(one, two, true);
    tls_context_release(two);
    tls_context_release(one);
    generations_release(&made);
}

static void test_period__says_how_much_is_left(void **)
{
    static const struct tls_period period = {1000, 2000};
    struct generations made;
    struct tls_period read;
    uint64_t now_ms = clock_wall_ms();

    assert_false(tls_period_has_begun(&period, 999999));
    assert_true(tls_period_has_begun(&period, 1000000));
    assert_false(tls_period_has_ended(&period, 2000000));
    assert_true(tls_period_has_ended(&period, 2001000));
    assert_int_equal(tls_period_left(&period, 0), 100);
    assert_int_equal(tls_period_left(&period, 1000000), 100);
    assert_int_equal(tls_period_left(&period, 1500000), 50);
    assert_int_equal(tls_period_left(&period, 1501000), 49);
    assert_int_equal(tls_period_left(&period, 2000000), 0);
    assert_int_equal(tls_period_left(&period, 9000000), 0);
    assert_false(tls_period_ends_soon(&period, 1830000));
    assert_true(tls_period_ends_soon(&period, 1840000));
    assert_true(tls_period_ends_soon(&period, 9000000));
    generations_make(&made);
    assert_int_equal(tls_certificate_period(buffer_view(&made.cas[1].certificate), &read, NULL),
                     OK);
    assert_true(tls_period_has_begun(&read, now_ms));
    assert_int_equal(tls_period_left(&read, now_ms), 99);
    assert_true(tls_period_left(&read, now_ms + 5 * YEAR_MS) <= 50);
    assert_int_equal(tls_certificate_period(BYTES_LITERAL("x"), &read, NULL), ERROR_INVALID);
    assert_int_equal(tls_period_left(&read, now_ms), 0);
    generations_release(&made);
}

static void test_check_identity__takes_any_of_the_cas(void **)
{
    struct test_identity identity;
    struct generations made;
    struct buffer cas;
    uint8_t sha256[32];

    generations_make(&made);
    test_identity_make(&identity, &made.cas[0], CLUSTER, 1);
    buffer_init(&cas, 65536);
    buffer_append(&cas, buffer_view(&made.cas[1].certificate));
    assert_int_equal(tls_check_identity(buffer_view(&identity.certificate),
                                        buffer_view(&identity.key), buffer_view(&cas), NULL),
                     ERROR_INVALID);
    assert_int_equal(tls_certificate_sha256(buffer_view(&made.cas[0].certificate), sha256, NULL),
                     OK);
    assert_false(tls_authorities_have(buffer_view(&cas), sha256));
    buffer_append(&cas, buffer_view(&made.cas[0].certificate));
    assert_int_equal(tls_check_identity(buffer_view(&identity.certificate),
                                        buffer_view(&identity.key), buffer_view(&cas), NULL),
                     OK);
    assert_true(tls_authorities_have(buffer_view(&cas), sha256));
    buffer_release(&cas);
    test_identity_release(&identity);
    generations_release(&made);
}

static bool is_accepted(struct bytes key, const struct test_ca *trusted, struct bytes newer,
                        struct bytes older)
{
    struct buffer signature, bridges;
    bool is_signed;

    buffer_init(&signature, 4096);
    buffer_init(&bridges, 65536);
    buffer_append(&bridges, newer);
    buffer_append(&bridges, older);
    assert_int_equal(tls_sign_text(key, BYTES_LITERAL("text"), &signature, NULL), OK);
    is_signed = tls_text_is_signed(buffer_view(&trusted->certificate), buffer_view(&bridges),
                                   BYTES_LITERAL("text"), buffer_view(&signature));
    buffer_release(&signature);
    buffer_release(&bridges);
    return is_signed;
}

static void test_signature__counts_only_along_unbroken_bridges(void **)
{
    struct test_identity member;
    struct generations made;

    generations_make(&made);
    for (int trusted = 0; trusted < 3; trusted++) {
        for (int signer = 0; signer < 3; signer++) {
            for (int given = 0; given < 4; given++) { /* Bit i: the bridge from CA i to the next. */
                int needed = (1 << signer) - (1 << trusted);

                assert_int_equal(is_accepted(buffer_view(&made.cas[signer].key), &made.cas[trusted],
                                             buffer_view(&made.bridges[given & 2]),
                                             buffer_view(&made.bridges[given & 1])),
                                 signer >= trusted && (given & needed) == needed);
            }
        }
    }
    test_identity_make(&member, &made.cas[0], CLUSTER, 1);
    assert_false(is_accepted(buffer_view(&member.key), &made.cas[0],
                             buffer_view(&member.certificate), BYTES_NONE));
    test_identity_release(&member);
    generations_release(&made);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_renewal__a_node_that_missed_it_meets_the_others),
        cmocka_unit_test(test_renewal__a_token_of_before_still_leads_in),
        cmocka_unit_test(test_renewal__time_passes_by_the_clusters_clock),
        cmocka_unit_test(test_renewal__an_open_session_goes_on),
        cmocka_unit_test(test_period__says_how_much_is_left),
        cmocka_unit_test(test_check_identity__takes_any_of_the_cas),
        cmocka_unit_test(test_signature__counts_only_along_unbroken_bridges),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
