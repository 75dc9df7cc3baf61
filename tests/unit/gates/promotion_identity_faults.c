/* A new identity may not match more certificates than people expect, or none. */

#include "promotion/pipelines/signer_faults.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define GITHUB   "'root':'sigstore','issuer':'https://token.actions.githubusercontent.com'"
#define CIRCLE   "'root':'sigstore','issuer':'https://oidc.circleci.com/org/1'"
#define OWN      GITHUB ",'subject':'https://github.com/acme/shop/"
#define OF_MAIN  "'repository':'acme/shop','ref':'refs/heads/main'"
#define GOOD     "'good':{" GITHUB "," OF_MAIN "}"
#define REVOKED  GITHUB ",'revoked':true,'subject':'https://github.com/acme/shop/"
#define WORKFLOW ".github/workflows/build.yml"

static void test_new_identity__matches_neither_too_much_nor_nothing(void **)
{
    static const struct {
        const char *identity, *refusal; /* NULL: none. */
    } rows[] = {
        {GITHUB ",'owner':'acme','ref':'**'"},
        {GITHUB ",'owner':'acme'", "any branch"},
        {GITHUB ",'subject':'**','ref':'refs/heads/main'", "anybody's repository"},
        {GITHUB ",'subject':'https://github.com/acme*/**'", "anybody's repository"},
        {GITHUB ",'subject':'**','repository':'**'"},
        {GITHUB ",'subject':'https://github.com/acme/**'"},
        {"'root':'sigstore','issuer':'https://gitlab.com','subject':'**'", "anybody's repository"},
        {"'root':'sigstore','issuer':'https://gitlab.acme.example','subject':'*@acme.example'"},
        {"'root':'ca','issuer':'x','subject':'https://git/a/b/" WORKFLOW "@1'", "a commit"},
        {"'root':'ca','issuer':'x','subject':'https://git/a/b//.gitlab-ci.yml@1'", "a commit"},
        {OWN WORKFLOW "@1a2b3c'," OF_MAIN},
        {OWN WORKFLOW "@*'," OF_MAIN},
        {OWN WORKFLOW "@refs/tags/v1.*'"},
        {OWN WORKFLOW "@main'", "not a full name"},
        {OWN WORKFLOW "'", "ends with its workflow and ref"},
        {GITHUB ",'subject':'acme/shop/**'", "is a URL"},
        {GITHUB ",'repository':['acme/shop','git.example/acme/shop'],'ref':'**'",
         "repository can never"},
        {GITHUB ",'repository':'git@github.com:acme/shop','revoked':true", "repository can never"},
        {GITHUB ",'repository':'https://github.com/acme/shop@main','revoked':true",
         "repository can never"},
        {GITHUB ",'owner':'github.com/acme','revoked':true", "owner can never"},
        {GITHUB ",'owner':'https://github.com/acme','ref':'*'", "ref can never"},
        {OWN "**','trigger':'psuh'", "trigger can never"},
        {OWN "**','trigger':['push','Pull-Request']", "trigger can never"},
        {OWN "**','trigger':['push','push*','workflow_job','pull_request_queue']"},
        {"'root':'sigstore','issuer':'https://gitlab.com','repository':'a/"
         "b','ref':'**','trigger':'shedule'",
         "trigger can never"},
        {CIRCLE ",'repository':'acme/shop'"},
        {CIRCLE ",'owner':'acme','revoked':true", "CircleCI"},
        {"'root':'ca','x509Subject':{'CN':'ci'}", "add O"},
        {"'root':'ca','x509Subject':{'CN':'ci'},'revoked':true"},
        {"'root':'sigstore','x509Subject':{'O':'Acme'}"},
        {"'root':'sigstore','issuer':'https://login.example/','subject':'ann@*'"},
        {"'root':'ca','subject':'ann@acme.example'"},
        {"'root':'sigstore','subject':'**','revoked':true", "add issuer"},
        {"'root':'ca'," OF_MAIN, "add issuer"},
        {"'root':'sigstore','issuer':'https://gitlab.com/'," OF_MAIN, "with a slash"},
        {REVOKED "**'"},
        {REVOKED "**/*'"},
        {REVOKED WORKFLOW "@refs/tags/v*'"},
        {REVOKED WORKFLOW "@1a2b3c'"},
        {REVOKED "*'", "write **"},
        {REVOKED WORKFLOW "@*'", "write **"},
        {REVOKED ".*'", "regular expression"},
        {REVOKED "x$'", "regular expression"},
        {REVOKED "[^/]'", "regular expression"},
    };
    char text[1000];

    for (size_t i = 0; i < 2 * sizeof rows / sizeof rows[0]; i++) {
        const char *wanted = rows[i / 2].refusal;
        struct reason why = {""};
        json_t *document;

        snprintf(text, sizeof text,
                 "{'roots':{'ca':{},'sigstore':{'trustedRoot':{'tlogs':[{}]}}},'identities':{%s'ci'"
                 ":{%s}%s}}",
                 i % 2 == 0 ? "" : GOOD ",", rows[i / 2].identity, i % 2 == 0 ? "," GOOD : "");
        document = quoted_json(text);
        if (signer_faults_check(document, NULL, &why) != (wanted != NULL ? ERROR_INVALID : OK) ||
            (wanted != NULL && strstr(why.text, wanted) == NULL)) {
            fail_msg("%s: %s", rows[i / 2].identity, why.text);
        }
        assert_int_equal(signer_faults_check(document, document, &why), OK);
        json_decref(document);
    }
}

static void test_stored_identity__can_be_revoked_but_not_restored(void **)
{
    json_t *stored = quoted_json("{'identities':{'ci':{" OWN "*'}}}");
    json_t *revoked = quoted_json("{'identities':{'ci':{" REVOKED "*'}}}");
    struct reason why;

    assert_int_equal(signer_faults_check(revoked, stored, &why), OK);
    assert_int_equal(signer_faults_check(stored, revoked, &why), ERROR_INVALID);
    json_decref(stored);
    json_decref(revoked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_identity__matches_neither_too_much_nor_nothing),
        cmocka_unit_test(test_stored_identity__can_be_revoked_but_not_restored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
