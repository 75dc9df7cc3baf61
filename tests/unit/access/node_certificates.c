/* Logins by client certificates: who vouches for one, which rule it fits, and for how long that is
 * known. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/issuers/certificates.h"
#include "node/access/issuers/issuer.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/certificates.h"

#define CLUSTER "0123456789abcdef0123456789abcdef"
#define URI_1   "caisson://" CLUSTER "/node/0000000000000001"
#define URI_2   "caisson://" CLUSTER "/node/0000000000000002"

struct place {
    struct catalog_fixture fixture;
    struct test_ca ca, other_ca;
    struct test_identity one, two;
};

static void put_issuer(struct place *place, const char *name, const struct test_ca *ca)
{
    struct identity_provider source = {.name = text_of(name), .kind = PROVIDER_ISSUER};
    struct buffer command = fixture_command(), settings;
    struct command_id id = fixture_id(&place->fixture);
    json_t *body = json_pack("{s:s}", "certificate_ca", buffer_string(&ca->certificate));
    struct reason why;

    buffer_init(&settings, PROVIDER_SETTINGS_SIZE);
    assert_int_equal(certificate_issuer_settings(body, &settings, &why), OK);
    source.settings = buffer_view(&settings);
    command_provider_put(&command, &id, text_of("admin"), &source);
    place->fixture.time_ms += 1000;
    assert_int_equal(fixture_apply(&place->fixture, &command), OK);
    buffer_release(&settings);
    json_decref(body);
}

static void put_rule(struct place *place, const char *name, const char *issuer, const char *claims)
{
    static const uint8_t none[] = {0x90};
    const struct trust_rule rule = {.name = text_of(name),
                                    .issuer = text_of(issuer),
                                    .claims = text_of(claims),
                                    .life_ms = 3600000};
    const struct user_record user = {.bindings = bytes_of(none, sizeof none)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&place->fixture);

    command_trust_put(&command, &id, text_of("admin"), &rule, &user);
    place->fixture.time_ms += 1000;
    assert_int_equal(fixture_apply(&place->fixture, &command), OK);
}

static void start(struct place *place)
{
    fixture_init(&place->fixture);
    place->fixture.time_ms = clock_wall_ms();
    fixture_set_level(&place->fixture, LEVEL_4);
    test_ca_make(&place->ca, CLUSTER);
    test_ca_make(&place->other_ca, CLUSTER);
    test_identity_make(&place->one, &place->ca, CLUSTER, 1);
    test_identity_make(&place->two, &place->ca, CLUSTER, 2);
}

static void end(struct place *place)
{
    test_identity_release(&place->one);
    test_identity_release(&place->two);
    test_ca_release(&place->ca);
    test_ca_release(&place->other_ca);
    fixture_release(&place->fixture);
}

static bool check(struct place *place, struct certificate_login *login,
                  const struct test_identity *client, uint64_t now_ms)
{
    struct catalog_txn txn;
    bool is_right;

    catalog_read(place->fixture.catalog, &txn);
    is_right = certificate_login_check(login, &txn, buffer_view(&client->certificate), now_ms);
    assert_true(certificate_login_counts(login, &txn, now_ms));
    catalog_read_end(&txn);
    assert_true(is_right == (login->user[0] != '\0'));
    assert_true(is_right == (login->why.text[0] == '\0'));
    return is_right;
}

static bool counts(struct place *place, const struct certificate_login *login, uint64_t now_ms)
{
    struct catalog_txn txn;
    bool does;

    catalog_read(place->fixture.catalog, &txn);
    does = certificate_login_counts(login, &txn, now_ms);
    catalog_read_end(&txn);
    return does;
}

static void assert_refused(struct place *place, const struct test_identity *client,
                           const char *words)
{
    struct certificate_login login = {.user = ""};

    assert_false(check(place, &login, client, clock_wall_ms()));
    if (strstr(login.why.text, words) == NULL) {
        fail_msg("\"%s\" does not say \"%s\"", login.why.text, words);
    }
}

static void test_certificates__log_in_by_the_rule_for_their_uri(void **)
{
    struct certificate_login login = {.user = ""};
    struct place place;

    start(&place);
    assert_refused(&place, &place.one, "no certificate issuer");
    put_issuer(&place, "aside", &place.other_ca);
    assert_refused(&place, &place.one, "not signed by a trusted CA");
    put_issuer(&place, "mesh", &place.ca);
    assert_refused(&place, &place.one, "trust rules of mesh matches");
    put_rule(&place, "web", "mesh", "{\"uri\":\"" URI_1 "\"}");
    put_rule(&place, "shop", "aside", "{\"uri\":\"" URI_2 "\"}");
    assert_true(check(&place, &login, &place.one, clock_wall_ms()));
    assert_string_equal(login.user, "web");
    assert_refused(&place, &place.two, URI_1); /* Its rule is another issuer's. */
    /* Two issuers vouch for it, and only the later one has a rule. */
    put_issuer(&place, "zone", &place.ca);
    put_rule(&place, "late", "zone", "{\"uri\":\"" URI_2 "\"}");
    assert_true(check(&place, &login, &place.two, clock_wall_ms()));
    assert_string_equal(login.user, "late");
    end(&place);
}

static void test_certificates__what_is_known_ends_with_its_reasons(void **)
{
    static const char claims[] = "{\"uri\":\"" URI_1 "\"}";
    struct certificate_login login = {.user = ""};
    struct place place;
    uint64_t now_ms;

    start(&place);
    now_ms = clock_wall_ms();
    put_issuer(&place, "mesh", &place.ca);
    put_rule(&place, "web", "mesh", claims);
    assert_true(check(&place, &login, &place.one, now_ms));
    assert_true(counts(&place, &login, now_ms + CERTIFICATE_CHECK_MS - 1));
    assert_false(counts(&place, &login, now_ms + CERTIFICATE_CHECK_MS));
    put_rule(&place, "web", "mesh", "{\"uri\":\"" URI_2 "\"}");
    assert_false(counts(&place, &login, now_ms));
    put_rule(&place, "web", "mesh", claims);
    assert_true(check(&place, &login, &place.one, now_ms));
    put_issuer(&place, "mesh", &place.other_ca);
    assert_false(counts(&place, &login, now_ms));
    assert_refused(&place, &place.one, "not signed by a trusted CA");
    /* So does a refusal. */
    assert_false(check(&place, &login, &place.one, now_ms));
    assert_false(counts(&place, &login, now_ms + CERTIFICATE_CHECK_MS));
    put_issuer(&place, "mesh", &place.ca);
    assert_false(counts(&place, &login, now_ms));
    put_rule(&place, "web", "mesh", "{\"uri\":\"" URI_2 "\"}");
    assert_false(check(&place, &login, &place.one, now_ms));
    put_rule(&place, "web", "mesh", claims);
    assert_false(counts(&place, &login, now_ms));
    end(&place);
}

static void test_certificates__an_issuer_signs_these_or_tokens(void **)
{
    static const struct {
        const char *more; /* Beside certificate_ca. */
        enum error error;
    } cases[] = {{"{}", OK},
                 {"{\"name\":\"mesh\"}", OK},
                 {"{\"url\":\"https://a.example\"}", ERROR_INVALID},
                 {"{\"client_secret\":\"x\"}", ERROR_INVALID},
                 {"{\"certificate_ca\":\"none\"}", ERROR_INVALID},
                 {"{\"certificate_ca\":7}", ERROR_INVALID}};
    struct identity_provider source = {.name = text_of("mesh"), .kind = PROVIDER_ISSUER};
    struct buffer authorities;
    struct issuer issuer;
    struct test_ca ca;

    test_ca_make(&ca, CLUSTER);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *body = json_loads(cases[i].more, 0, NULL), *given;
        struct buffer settings;
        struct reason why;

        given = json_pack("{s:s}", "certificate_ca", buffer_string(&ca.certificate));
        assert_int_equal(json_object_update_missing(body, given), 0);
        buffer_init(&settings, PROVIDER_SETTINGS_SIZE);
        if (certificate_issuer_settings(body, &settings, &why) != cases[i].error) {
            fail_msg("%s", cases[i].more);
        }
        if (cases[i].error == OK) {
            source.settings = buffer_view(&settings);
            assert_false(issuer_open(&source, &issuer)); /* It has no tokens. */
            assert_true(certificate_issuer_open(&source, &authorities));
            assert_string_equal(buffer_string(&authorities), buffer_string(&ca.certificate));
            buffer_release(&authorities);
        }
        buffer_release(&settings);
        json_decref(given);
        json_decref(body);
    }
    source.settings = BYTES_LITERAL("{\"url\":\"https://a.example\",\"audience\":\"us\"}");
    assert_false(certificate_issuer_open(&source, &authorities));
    buffer_release(&authorities);
    test_ca_release(&ca);
}

static void test_certificates__a_rule_names_the_uri(void **)
{
    static const struct {
        const char *claims;
        enum error error;
    } cases[] = {{"{\"uri\":\"spiffe://example.org/web\"}", OK},
                 {"{\"uri\":\"spiffe://example.org/*\"}", ERROR_INVALID},
                 {"{\"uri\":\"\"}", ERROR_INVALID},
                 {"{\"sub\":\"spiffe://example.org/web\"}", ERROR_INVALID},
                 {"{\"uri\":\"spiffe://example.org/web\",\"ref\":\"x\"}", ERROR_INVALID},
                 {"{}", ERROR_INVALID}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *claims = json_loads(cases[i].claims, 0, NULL);
        struct reason why;

        if (certificate_claims_check(claims, &why) != cases[i].error) {
            fail_msg("%s", cases[i].claims);
        }
        json_decref(claims);
    }
}

static void test_certificates__a_result_does_not_count_before_its_time(void **)
{
    struct certificate_login login = {.user = ""};
    struct place place;
    uint64_t now_ms;

    start(&place);
    now_ms = clock_wall_ms();
    put_issuer(&place, "mesh", &place.ca);
    put_rule(&place, "web", "mesh", "{\"uri\":\"" URI_1 "\"}");
    assert_true(check(&place, &login, &place.one, now_ms));
    assert_true(counts(&place, &login, now_ms - CERTIFICATE_CHECK_MS));
    assert_false(counts(&place, &login, now_ms - CERTIFICATE_CHECK_MS - 1));
    end(&place);
}

static void test_certificates__the_reason_is_that_of_their_own_issuer(void **)
{
    struct certificate_login alone = {.user = ""}, among_others = {.user = ""};
    struct place place;
    uint64_t expired_ms;

    start(&place);
    expired_ms = clock_wall_ms() + 20ull * 365 * 24 * 3600 * 1000;
    put_issuer(&place, "mesh", &place.ca);
    assert_false(check(&place, &alone, &place.one, expired_ms));
    put_issuer(&place, "aside", &place.other_ca);
    put_issuer(&place, "zone", &place.other_ca);
    assert_false(check(&place, &among_others, &place.one, expired_ms));
    assert_string_equal(among_others.why.text, alone.why.text);
    end(&place);
}

static void test_certificates__the_authorities_of_all_issuers_are_listed(void **)
{
    struct buffer authorities;
    struct catalog_txn txn;
    struct place place;

    start(&place);
    put_issuer(&place, "aside", &place.other_ca);
    put_issuer(&place, "mesh", &place.ca);
    buffer_init(&authorities, PROVIDER_SETTINGS_SIZE);
    catalog_read(place.fixture.catalog, &txn);
    certificate_authorities(&txn, &authorities);
    catalog_read_end(&txn);
    assert_non_null(strstr(buffer_string(&authorities), buffer_string(&place.ca.certificate)));
    assert_non_null(
        strstr(buffer_string(&authorities), buffer_string(&place.other_ca.certificate)));
    buffer_release(&authorities);
    end(&place);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_certificates__log_in_by_the_rule_for_their_uri),
        cmocka_unit_test(test_certificates__what_is_known_ends_with_its_reasons),
        cmocka_unit_test(test_certificates__an_issuer_signs_these_or_tokens),
        cmocka_unit_test(test_certificates__a_rule_names_the_uri),
        cmocka_unit_test(test_certificates__a_result_does_not_count_before_its_time),
        cmocka_unit_test(test_certificates__the_reason_is_that_of_their_own_issuer),
        cmocka_unit_test(test_certificates__the_authorities_of_all_issuers_are_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
