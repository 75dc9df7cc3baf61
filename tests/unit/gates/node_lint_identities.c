/* Warnings about identities that match more certificates than people expect, or none. */

#include "node/api/lint_identities.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define GITHUB   "'root':'sigstore','issuer':'https://token.actions.githubusercontent.com'"
#define OF_MAIN  "'repository':'acme/shop','ref':'refs/heads/main'"
#define GOOD     "'good':{" GITHUB "," OF_MAIN "}"
#define REVOKED  GITHUB ",'revoked':true,'subject':'https://github.com/acme/shop/"
#define WORKFLOW ".github/workflows/build.yml"

static void test_lint__names_identities_that_match_too_much_or_nothing(void **)
{
    static const struct {
        const char *identity, *warning; /* NULL: none. */
    } rows[] = {
        {GITHUB ",'owner':'acme','ref':'**'"},
        {GITHUB ",'owner':'acme'", "any branch"},
        {GITHUB ",'subject':'**','ref':'refs/heads/main'", "a fork"},
        {"'root':'sigstore','issuer':'https://gitlab.com','subject':'**'", "a fork"},
        {"'root':'ca','issuer':'x','subject':'https://git/a/b/" WORKFLOW "@1'", "a fork"},
        {"'root':'ca','issuer':'x','subject':'https://git/a/b//.gitlab-ci.yml@1'", "a fork"},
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
        const char *wanted = rows[i / 2].warning, *said;
        json_t *document, *warnings = json_array();

        snprintf(text, sizeof text,
                 "{'roots':{'ca':{},'sigstore':{'trustedRoot':{}}},'identities':{%s'ci':{%s}%s}}",
                 i % 2 == 0 ? "" : GOOD ",", rows[i / 2].identity, i % 2 == 0 ? "," GOOD : "");
        document = quoted_json(text);
        lint_identities(document, warnings);
        said = json_string_value(json_array_get(warnings, 0));
        if (json_array_size(warnings) != (wanted != NULL) ||
            (wanted != NULL && (said == NULL || strstr(said, wanted) == NULL))) {
            fail_msg("%s: %s", rows[i / 2].identity, said != NULL ? said : "no warning");
        }
        json_decref(document);
        json_decref(warnings);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lint__names_identities_that_match_too_much_or_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
