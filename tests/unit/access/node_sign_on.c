/* Which ID tokens leave something out that the issuer's userinfo endpoint may tell, and how an
 * issuer's refusals are quoted. */

#include "base/controls.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/refusal.h"
#include "node/access/issuers/sign_on_claims.h"
#include "tests/lib/access_fixture.h"

#include <jansson.h>
#include <string.h>

static void test_sign_on__asks_for_what_an_id_token_leaves_out(void **)
{
    static const struct {
        const char *claims;
        bool is_thin;
    } cases[] = {
        {"{\"sub\":\"7\"}", true},
        {"{\"sub\":\"7\",\"preferred_username\":\"uma\"}", true},
        {"{\"sub\":\"7\",\"groups\":[\"a\"]}", true},
        {"{\"sub\":\"7\",\"groups\":[],\"preferred_username\":\"uma\"}", false},
        {"{\"sub\":\"7\",\"groups\":\"a\",\"email\":\"uma@example.com\"}", true},
        {"{\"groups\":\"a\",\"email\":\"uma@example.com\",\"email_verified\":true}", false},
        {"{\"groups\":null,\"preferred_username\":\"uma\"}", true},
        {"{\"sub\":\"7\",\"groups_direct\":[],\"preferred_username\":\"uma\"}", true},
        {"{\"sub\":\"7\",\"roles\":[\"a\"],\"preferred_username\":\"uma\"}", true},
        /* Entra ID has them, and would send them nowhere. */
        {"{\"sub\":\"7\",\"preferred_username\":\"uma\",\"_claim_names\":{\"groups\":\"src1\"}}",
         false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *claims = json_loads(cases[i].claims, 0, NULL);

        assert_non_null(claims);
        if (sign_on_claims_are_thin(&(struct issuer){.url = "https://sso.example"}, claims) !=
            cases[i].is_thin) {
            fail_msg("%s", cases[i].claims);
        }
        json_decref(claims);
    }
}

static void test_sign_on__an_address_keeps_its_own_decision(void **)
{
    static const struct {
        const char *claims, *userinfo;
    } cases[] = {
        {"{\"sub\":\"7\",\"email\":\"\"}",
         "{\"sub\":\"7\",\"email\":\"a@b\",\"email_verified\":false}"},
        {"{\"sub\":\"7\",\"email_verified\":true}",
         "{\"sub\":\"7\",\"email\":\"a@b\",\"email_verified\":false}"},
        {"{\"sub\":\"7\",\"email\":\"a@b\"}",
         "{\"sub\":\"7\",\"email\":\"a@b\",\"email_verified\":false}"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *claims = json_loads(cases[i].claims, 0, NULL);
        json_t *userinfo = json_loads(cases[i].userinfo, 0, NULL);

        assert_true(sign_on_claims_add(claims, userinfo));
        assert_string_equal(json_string_value(json_object_get(claims, "email")), "a@b");
        assert_true(json_is_false(json_object_get(claims, "email_verified")));
        json_decref(userinfo);
        json_decref(claims);
    }
}

/* Wherever a secret, a line's end or a cut falls, the quote is one short line without the secret.
 */
static void test_sign_on__quotes_are_safe(void **)
{
    static const char *const secrets[] = {"", "s3cr3t-s3cr3t", NULL};

    for (int at = 0; at < 600; at++) {
        json_t *body = json_pack("{s:s, s:o}", "error", "invalid_client", "error_description",
                                 json_sprintf("%*s\033\303\244%s\nTrace", at, "", secrets[1]));
        struct reason words;

        refusal_words(body, "", secrets, &words);
        assert_int_equal(strncmp(words.text, "invalid_client: ", 16), 0);
        assert_int_equal(control_find(bytes_of_string(words.text)).size, 0);
        assert_true(strlen(words.text) < 300);
        assert_null(strstr(words.text, "s3"));
        assert_null(strstr(words.text, "Trace"));
        json_decref(body);
    }
}

static void test_sign_on__userinfo_fills_gaps_only_for_the_same_person(void **)
{
    json_t *claims = access_json("{'sub':'7','name':'uma','groups':null,'realm':{'id':1}}");
    json_t *other = access_json("{'sub':'8','groups':['admins']}");
    json_t *own = access_json("{'sub':'7','name':'x','groups':['a'],'realm':{'id':2,'roles':[]}}");
    json_t *expected =
        access_json("{'sub':'7','name':'uma','groups':['a'],'realm':{'id':1,'roles':[]}}");

    assert_false(sign_on_claims_add(claims, other));
    assert_true(sign_on_claims_add(claims, own));
    assert_true(json_equal(claims, expected));
    json_decref(claims);
    json_decref(other);
    json_decref(own);
    json_decref(expected);
}

/* Only a refusal of the person may end that person's access. */
static void test_sign_on__a_refusal_is_an_outage_our_fault_or_the_persons(void **)
{
    static const struct {
        unsigned status;
        const char *code;
        enum failure_kind kind;
    } rows[] = {
        {500, "invalid_grant", FAILURE_SILENT},
        {429, "", FAILURE_SILENT},
        {408, "", FAILURE_SILENT},
        {400, "temporarily_unavailable", FAILURE_SILENT},
        {400, "server_error", FAILURE_SILENT},
        {404, "", FAILURE_SETUP},
        {400, "invalid_client", FAILURE_SETUP},
        {400, "unauthorized_client", FAILURE_SETUP},
        {400, "unsupported_grant_type", FAILURE_SETUP},
        {401, "access_denied", FAILURE_SETUP},
        {401, "invalid_grant", FAILURE_PERSON},
        {400, "invalid_grant", FAILURE_PERSON},
        {403, "access_denied", FAILURE_PERSON},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (refusal_kind(rows[i].status, bytes_of_string(rows[i].code)) != rows[i].kind) {
            fail_msg("%u %s", rows[i].status, rows[i].code);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sign_on__asks_for_what_an_id_token_leaves_out),
        cmocka_unit_test(test_sign_on__an_address_keeps_its_own_decision),
        cmocka_unit_test(test_sign_on__quotes_are_safe),
        cmocka_unit_test(test_sign_on__userinfo_fills_gaps_only_for_the_same_person),
        cmocka_unit_test(test_sign_on__a_refusal_is_an_outage_our_fault_or_the_persons),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
